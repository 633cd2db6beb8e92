//! What a community means for its channels: the one place where lists, pushes and searches resolve
//! it. `group::channel` makes and changes the channels.

use alloc::{string::String, vec::Vec};

use proto::{
    im::{ConversationId, GroupId, Reject, UserId},
    store::View,
    time::LogTime,
};

use crate::{
    key::{self, table},
    model::{UserConversation, limit::CHANNELS_MAX},
    tx,
};

/// The community of a group that is a channel.
pub(crate) fn community_of(rows: &dyn View, group: &GroupId) -> Option<GroupId> {
    tx::read(rows, &key::channel(group)).map(|channel| channel.community)
}

/// The channels of a group, by id.
pub(crate) fn channels_of(rows: &dyn View, community: &GroupId) -> Vec<GroupId> {
    let prefix = key::of_group(table::COMMUNITY_CHANNEL, community);
    tx::keys(rows, &prefix, CHANNELS_MAX, |rest| GroupId::try_from(rest.text()?).ok())
}

/// The id and the name of a channel's community.
pub(crate) fn id_and_name(
    rows: &dyn View,
    conversation: &ConversationId,
) -> Option<(GroupId, String)> {
    let community = community_of(rows, conversation.group()?)?;
    let name = tx::read(rows, &key::group(&community))?.info.name;
    Some((community, name))
}

/// Until when a user has muted a conversation, of which they keep `own`. A channel is muted while
/// it or its community is.
pub(crate) fn muted_until(
    rows: &dyn View,
    user: &UserId,
    conversation: &ConversationId,
    own: &UserConversation,
) -> LogTime {
    let community = conversation.group().and_then(|group| community_of(rows, group));
    let of_community =
        community.and_then(|id| tx::read(rows, &key::own(user, &ConversationId::Group(id))));
    own.settings.muted_until.max(of_community.unwrap_or_default().settings.muted_until)
}

/// The conversations of a community and of its channels that a user is in, by id.
pub(crate) fn conversations_of(
    rows: &dyn View,
    community: &GroupId,
    user: &UserId,
) -> Vec<ConversationId> {
    let groups = channels_of(rows, community).into_iter().chain([community.clone()]);
    let mut conversations: Vec<ConversationId> = groups.map(ConversationId::Group).collect();
    conversations.retain(|id| rows.get(key::member(id, user).bytes()).is_some());
    conversations.sort();
    conversations
}

/// Refuses a user for a channel who is not in its community. Other groups take anybody.
pub(crate) fn check_in_community(
    rows: &dyn View,
    group: &GroupId,
    user: &UserId,
) -> Result<(), Reject> {
    let Some(community) = community_of(rows, group) else { return Ok(()) };
    let member = tx::read(rows, &key::member(&ConversationId::Group(community), user));
    member.map(drop).ok_or_else(|| Reject::NotMember { user: user.clone() })
}
