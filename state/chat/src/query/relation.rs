//! Relation queries: friends, requests, blocks and follows. Expired requests are omitted.

use proto::im::{Reject, UserId};
use proto_chat as pb;

use super::{Reader, users};
use crate::{
    key::{self, table},
    model::{
        Block, Follow, FriendRequest, QueryKind, Response, query::PageOf, relation::FriendGroups,
    },
    to_wire,
};

pub(super) fn respond(reader: &Reader<'_>, ask: &QueryKind) -> Result<Response, Reject> {
    let rows = |table, user: &UserId| reader.only(user).map(|()| key::of_user(table, user));
    Ok(match ask {
        QueryKind::Relation { user, peer } => {
            reader.only(user)?;
            Response::Relation(relation(reader, user, peer))
        }
        QueryKind::Friends(user, page) => {
            let page = reader.users(&rows(table::FRIEND, user)?, page);
            let groups = friend_groups(reader, user);
            let friends = page.rows.iter().map(|(peer, row)| to_wire::friend(peer, row, &groups));
            Response::Friends(pb::Friends { friends: friends.collect(), next: page.next() })
        }
        QueryKind::FriendGroups(user) => {
            reader.only(user)?;
            Response::FriendGroups(to_wire::friend_groups(&friend_groups(reader, user)))
        }
        QueryKind::RequestsIn(user, page) => {
            requests(reader, &rows(table::REQUEST_IN, user)?, page)
        }
        QueryKind::RequestsOut(user, page) => {
            requests(reader, &rows(table::REQUEST_OUT, user)?, page)
        }
        QueryKind::Blocks(user, page) => {
            users(&reader.users::<Block>(&rows(table::BLOCK, user)?, page))
        }
        QueryKind::Following(user, page) => {
            users(&reader.users::<Follow>(&rows(table::FOLLOWING, user)?, page))
        }
        QueryKind::Followers(user, page) => {
            users(&reader.users::<Follow>(&rows(table::FOLLOWER, user)?, page))
        }
        _ => return Err(Reject::NotPermitted),
    })
}

/// An account's friend groups.
pub(super) fn friend_groups(reader: &Reader<'_>, user: &UserId) -> FriendGroups {
    reader.read(&key::friend_groups(user)).unwrap_or_default()
}

/// What a user keeps of a friend, if they are friends.
pub(super) fn friend(reader: &Reader<'_>, user: &UserId, peer: &UserId) -> Option<pb::Friend> {
    let friend = reader.read(&key::friend(user, peer))?;
    Some(to_wire::friend(peer, &friend, &friend_groups(reader, user)))
}

fn requests(reader: &Reader<'_>, prefix: &[u8], page: &PageOf<UserId>) -> Response {
    let page = reader.users(prefix, page);
    let requests = page.rows.iter().filter_map(|(peer, request)| pending(reader, peer, request));
    Response::FriendRequests(pb::FriendRequests { requests: requests.collect(), next: page.next() })
}

fn pending(
    reader: &Reader<'_>,
    peer: &UserId,
    request: &FriendRequest,
) -> Option<pb::FriendRequestInfo> {
    (request.expires_at > reader.at).then(|| to_wire::friend_request(peer, request))
}

fn relation(reader: &Reader<'_>, user: &UserId, peer: &UserId) -> pb::Relation {
    let request = |row| pending(reader, peer, &reader.read(&row)?);
    pb::Relation {
        friend: friend(reader, user, peer),
        blocked: reader.has_blocked(user, peer),
        following: reader.read(&key::following(user, peer)).is_some(),
        follower: reader.read(&key::follower(user, peer)).is_some(),
        asked_by_peer: request(key::request_in(user, peer)),
        asked_by_user: request(key::request_out(user, peer)),
    }
}
