//! Group queries.

use alloc::{boxed::Box, vec::Vec};

use proto::im::{ConversationId, GroupId, Reject, Role};

use super::{Reader, members};
use crate::{
    community,
    group::extra_rules,
    key::{self, Key, Rest, table},
    model::{
        Answer, Group, GroupKind, Head, Member, QueryKind,
        group::{Ban, GroupInfo, JoinRequest},
        query::{GroupView, Page},
    },
};

pub(super) fn answer(reader: &Reader<'_>, ask: &QueryKind) -> Result<Answer, Reject> {
    match ask {
        QueryKind::Group(id) => group(reader, id).map(Box::new).map(Answer::Group),
        QueryKind::Groups(page) => {
            reader.backend_only()?;
            let prefix = Key::of(table::GROUP).bytes();
            let after = page.after.as_ref().map(GroupId::as_str);
            let parse = |rest: &mut Rest<'_>| GroupId::try_from(rest.text()?).ok();
            Ok(Answer::Groups(reader.page(&prefix, after, page.limit, parse)))
        }
        QueryKind::Members(id, page) => {
            let conversation = inside(reader, id, Role::Member)?;
            let prefix = key::of_conversation(table::MEMBER, &conversation);
            Ok(Answer::Members(reader.users(&prefix, page)))
        }
        QueryKind::FindMembers { group, words, page } => {
            // Members search for somebody to write to, administrators also for somebody to remove.
            let finds_disabled = viewer_role(reader, group)? >= Role::Admin;
            members::find(reader, group, words, page, finds_disabled).map(Answer::FoundMembers)
        }
        QueryKind::Member(id, user) => {
            let conversation = inside(reader, id, Role::Member)?;
            let member: Option<Member> = reader.read(&key::member(&conversation, user));
            let member = member.ok_or_else(|| Reject::NotMember { user: user.clone() })?;
            Ok(Answer::Member(Box::new(member)))
        }
        QueryKind::JoinRequests(id, page) => {
            inside(reader, id, Role::Admin)?;
            let prefix = key::of_group(table::JOIN_REQUEST, id);
            let mut found: Page<_, JoinRequest> = reader.users(&prefix, page);
            found.rows.retain(|(_, request)| request.expires_at > reader.at);
            Ok(Answer::JoinRequests(found))
        }
        QueryKind::Bans(id, page) => {
            inside(reader, id, Role::Admin)?;
            let mut found: Page<_, Ban> = reader.users(&key::of_group(table::BAN, id), page);
            found.rows.retain(|(_, ban)| ban.until.is_none_or(|until| until > reader.at));
            Ok(Answer::Bans(found))
        }
        QueryKind::Attributes(id) => {
            inside(reader, id, Role::Member)?;
            Ok(Answer::Attributes(reader.read(&key::attributes(id)).unwrap_or_default()))
        }
        QueryKind::Counters(id) => {
            inside(reader, id, Role::Member)?;
            Ok(Answer::Counters(reader.read(&key::counters(id)).unwrap_or_default()))
        }
        QueryKind::Channels(id) => {
            inside(reader, id, Role::Member)?;
            let ids = community::channels_of(reader.view, id);
            let mut channels: Vec<_> = ids.iter().flat_map(|id| group(reader, id)).collect();
            channels.sort_by_key(|view| view.value.created_at);
            Ok(Answer::Channels(channels))
        }
        _ => Err(Reject::NotPermitted),
    }
}

/// The group, if it was not dismissed. Non-members see what they need to join it, and so nothing
/// of a private group, or of a channel that they cannot join.
pub(super) fn group(reader: &Reader<'_>, id: &GroupId) -> Result<GroupView, Reject> {
    let conversation = ConversationId::Group(id.clone());
    let value: Option<Group> = reader.read(&key::group(id));
    let head: Option<Head> = reader.read(&key::head(&conversation));
    let (Some(mut value), Some(head)) = (value, head) else {
        return Err(Reject::GroupNotFound { group: id.clone() });
    };
    let member = reader.viewer.and_then(|viewer| reader.read(&key::member(&conversation, viewer)));
    let channel = reader.read(&key::channel(id));
    if let Some(viewer) = reader.viewer.filter(|_| member.is_none()) {
        let is_hidden = value.kind == GroupKind::Private
            || channel.as_ref().is_some_and(|channel| channel.is_private)
            || community::check_in_community(reader.view, id, viewer).is_err();
        if is_hidden {
            return Err(Reject::GroupNotFound { group: id.clone() });
        }
        let seen = core::mem::take(&mut value.info);
        value.info = GroupInfo {
            name: seen.name,
            avatar: seen.avatar,
            about: seen.about,
            ..GroupInfo::default()
        };
    }
    let extra_rules = extra_rules::read(reader.view, id);
    Ok(GroupView { group: id.clone(), value, head, member, channel, extra_rules })
}

/// The conversation of a group that the viewer stands in at least so high.
fn inside(reader: &Reader<'_>, id: &GroupId, role: Role) -> Result<ConversationId, Reject> {
    if viewer_role(reader, id)? < role {
        return Err(Reject::NotPermitted);
    }
    Ok(ConversationId::Group(id.clone()))
}

/// The viewer's role in a group. The back end sees what the owner does.
fn viewer_role(reader: &Reader<'_>, id: &GroupId) -> Result<Role, Reject> {
    let conversation = ConversationId::Group(id.clone());
    let not_found = || Reject::GroupNotFound { group: id.clone() };
    let _head: Head = reader.read(&key::head(&conversation)).ok_or_else(not_found)?;
    let Some(viewer) = reader.viewer else { return Ok(Role::Owner) };
    let member: Option<Member> = reader.read(&key::member(&conversation, viewer));
    member.map(|member| member.role).ok_or_else(|| Reject::NotMember { user: viewer.clone() })
}
