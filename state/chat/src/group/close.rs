//! What only a restore does to a group: it takes out any member, the owner and the last one too.
//!
//! The group stays with its messages, until a back end adds members and names an owner.

use alloc::vec::Vec;

use proto::im::{GroupId, UserId};

use super::{GroupContext, member};
use crate::{
    ChatRows,
    actor::VerifiedActor,
    community::{channels_of, community_of},
    key,
    model::{group::JoinRule, limit::PAGE_MAX},
    tx::Tx,
};

/// Takes all members out of a group, and lets nobody join it. Returns who they were.
pub(crate) fn close(tx: &mut Tx<'_>, id: &GroupId) -> Vec<UserId> {
    let backend = VerifiedActor::backend();
    let Ok(mut open) = GroupContext::new(tx, &backend, id) else { return Vec::new() };
    // Its bans may be unknown too. A channel's rules follow its community.
    if !tx.has(&key::channel(id)) {
        open.group.rules.join = JoinRule::Closed;
        open.save(tx);
    }

    let members = ChatRows(tx).members(&open.conversation, None, usize::MAX);
    evict(tx, id, members)
}

/// Takes users out of a group and its channels. Returns them, but for the owner of a channel's
/// community, who stays in it.
pub(crate) fn evict(tx: &mut Tx<'_>, id: &GroupId, mut users: Vec<UserId>) -> Vec<UserId> {
    let community = community_of(tx, id).and_then(|community| tx.read(&key::group(&community)));
    let stays = community.and_then(|community| community.owner);
    users.retain(|user| Some(user) != stays.as_ref());

    evict_from(tx, id, &users);
    for channel in channels_of(tx, id) {
        evict_from(tx, &channel, &users);
    }
    users
}

fn evict_from(tx: &mut Tx<'_>, id: &GroupId, users: &[UserId]) {
    let backend = VerifiedActor::backend();
    let Ok(mut open) = GroupContext::new(tx, &backend, id) else { return };

    // Each event becomes a callback, which names no more users than a removal can.
    for page in users.chunks(PAGE_MAX) {
        let mut left = Vec::new();
        for user in page {
            if let Ok(membership) = open.member_of(tx, user) {
                member::remove_membership(tx, &mut open, user, &membership);
                left.push(user.clone());
            }
        }
        if !left.is_empty() {
            open.note_withdrawal(tx);
            member::announce_departure(tx, &mut open, left, None);
        }
    }
    open.save(tx);
}
