//! Relation queries: friends, requests, blocks and follows. Expired requests are omitted.

use proto::im::{Reject, UserId};

use super::Reader;
use crate::{
    key::{self, table},
    message,
    model::{
        Answer, Friend, FriendRequest, QueryKind,
        query::{Page, PageOf},
        relation::{FriendGroups, Relation},
    },
};

pub(super) fn answer(reader: &Reader<'_>, ask: &QueryKind) -> Result<Answer, Reject> {
    let rows = |table, user: &UserId| reader.only(user).map(|()| key::of_user(table, user));
    match ask {
        QueryKind::Relation { user, peer } => {
            reader.only(user)?;
            Ok(Answer::Relation(alloc::boxed::Box::new(relation(reader, user, peer))))
        }
        QueryKind::Blockers { user, peers } => {
            reader.backend_only()?;
            let blockers = peers.iter().filter(|peer| !reader.shows_activity(peer, user));
            Ok(Answer::Blockers(blockers.cloned().collect()))
        }
        QueryKind::MayMessage { user, peer } => {
            reader.backend_only()?;
            let account = reader.read(&key::account(peer));
            let takes = |account| message::check_contact(reader.view, user, peer, &account).is_ok();
            Ok(Answer::MayMessage(account.is_some_and(takes)))
        }
        QueryKind::Friends(user, page) => {
            let mut friends: Page<UserId, Friend> = reader.users(&rows(table::FRIEND, user)?, page);
            let groups = friend_groups(reader, user);
            for (_, friend) in &mut friends.rows {
                hide_gone(friend, &groups);
            }
            Ok(Answer::Friends(friends))
        }
        QueryKind::FriendGroups(user) => {
            reader.only(user)?;
            Ok(Answer::FriendGroups(friend_groups(reader, user)))
        }
        QueryKind::RequestsIn(user, page) => {
            Ok(Answer::Requests(requests(reader, &rows(table::REQUEST_IN, user)?, page)))
        }
        QueryKind::RequestsOut(user, page) => {
            Ok(Answer::Requests(requests(reader, &rows(table::REQUEST_OUT, user)?, page)))
        }
        QueryKind::Blocks(user, page) => {
            Ok(Answer::Blocks(reader.users(&rows(table::BLOCK, user)?, page)))
        }
        QueryKind::Following(user, page) => {
            Ok(Answer::Follows(reader.users(&rows(table::FOLLOWING, user)?, page)))
        }
        QueryKind::Followers(user, page) => {
            Ok(Answer::Follows(reader.users(&rows(table::FOLLOWER, user)?, page)))
        }
        _ => Err(Reject::NotPermitted),
    }
}

/// An account's friend groups.
pub(super) fn friend_groups(reader: &Reader<'_>, user: &UserId) -> FriendGroups {
    reader.read(&key::friend_groups(user)).unwrap_or_default()
}

/// Takes numbers of groups that are gone from a friend.
pub(super) fn hide_gone(friend: &mut Friend, groups: &FriendGroups) {
    friend.groups.retain(|number| groups.names.contains_key(number));
}

fn requests(
    reader: &Reader<'_>,
    prefix: &[u8],
    page: &PageOf<UserId>,
) -> Page<UserId, FriendRequest> {
    let mut found: Page<UserId, FriendRequest> = reader.users(prefix, page);
    found.rows.retain(|(_, request)| request.expires_at > reader.at);
    found
}

fn relation(reader: &Reader<'_>, user: &UserId, peer: &UserId) -> Relation {
    let live = |request: &FriendRequest| request.expires_at > reader.at;
    let mut friend: Option<Friend> = reader.read(&key::friend(user, peer));
    if let Some(friend) = &mut friend {
        hide_gone(friend, &friend_groups(reader, user));
    }
    Relation {
        friend,
        blocked: reader.read(&key::block(user, peer)),
        following: reader.read(&key::following(user, peer)),
        follower: reader.read(&key::follower(user, peer)),
        asked_by_peer: reader.read(&key::request_in(user, peer)).filter(live),
        asked_by_owner: reader.read(&key::request_out(user, peer)).filter(live),
    }
}
