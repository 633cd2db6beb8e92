//! Which channels a community has. `group::channel` makes and changes them.

use alloc::vec::Vec;

use proto::{
    im::{ConversationId, GroupId, Reject, UserId, limit::CHANNELS_MAX},
    store::View,
};

use crate::{
    key::{self, table},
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
