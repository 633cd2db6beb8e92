//! Where each part keeps what people call its things.

use cluster_operators::TitleKind;
use proto::{
    id::{Identity, RoomName},
    im::ConversationId,
    store::View,
};
use state_calls::call_history::{self, CallFilter};
use state_chat::ChatRows;
use state_machine::owned_room_table;
use state_streams::stream_details;

/// The groups that are named for one account.
const GROUPS_MAX: usize = 5;

/// The title of a thing, or the name of a person, unless that is empty or the id itself.
pub(crate) fn title_of(rows: &dyn View, kind: TitleKind, id: &str) -> Option<String> {
    let title = match kind {
        TitleKind::Room => of_room(rows, &id.into()),
        TitleKind::Stream => of_stream(rows, id),
        TitleKind::Group => of_group(rows, id),
        TitleKind::Asset => {
            state_library::library::asset(rows, id).map(|asset| asset.spec.details.name)
        }
        TitleKind::Person => of_person(rows, &id.into()),
        TitleKind::GroupsOf => groups_of(rows, id),
    };
    title.filter(|title| !title.is_empty() && title != id)
}

fn of_room(rows: &dyn View, room: &RoomName) -> Option<String> {
    match stream_details::stream_of(room.as_str()) {
        Some(stream) => of_stream(rows, stream.as_str()),
        None => owned_room_table::stored_title(rows, room),
    }
}

fn of_stream(rows: &dyn View, stream: &str) -> Option<String> {
    stream_details::details(rows, stream).map(|details| details.title)
}

/// `id` may also be that of the group's conversation.
fn of_group(rows: &dyn View, id: &str) -> Option<String> {
    let group = id.strip_prefix("g:").unwrap_or(id).parse().ok()?;
    ChatRows(rows).group(&group).map(|group| group.info.name)
}

fn groups_of(rows: &dyn View, user: &str) -> Option<String> {
    let user = user.parse().ok()?;
    let chat = ChatRows(rows);
    let name_of = |conversation: &ConversationId| {
        let ConversationId::Group(id) = conversation else { return None };
        chat.member(conversation, &user)?;
        let group = chat.group(id).filter(|group| group.dismissed_at.is_none())?;
        Some(group.info.name).filter(|name| !name.is_empty())
    };
    let conversations = chat.conversations(&user);
    let names: Vec<String> = conversations.iter().filter_map(name_of).take(GROUPS_MAX).collect();
    Some(names.join(", "))
}

fn of_person(rows: &dyn View, identity: &Identity) -> Option<String> {
    if !identity.is_minted() {
        let user = identity.as_str().parse().ok()?;
        return ChatRows(rows).profile(&user).map(|profile| profile.name);
    }

    // The bearer of a link has no account, only the name of the last call.
    let filter = CallFilter { identity: Some(identity.clone()), ..CallFilter::default() };
    let call = call_history::calls(rows, &filter, None, 1).items.pop()?;
    let (session, _) = call_history::sessions(rows, &call, Some(identity), None, 1).items.pop()?;
    Some(session.name)
}
