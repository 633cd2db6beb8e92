//! `relations.jsonl`: friends, requests, blocks and follows.

use im_core::wire::pb;
use proto::{error::NodeError, im::UserId, store::View};
use serde_json::json;
use state_chat::{
    ChatRows,
    model::{QueryKind, Response, query::PageOf},
};

use crate::export::{
    json::{ask, with_fields},
    pages::{PAGE_ROWS, Page, Pages},
};

type Listing = fn(UserId, PageOf<UserId>) -> QueryKind;

const RECEIVED_REQUEST: &str = "receivedRequest";
const BLOCK: &str = "block";
const FOLLOWING: &str = "following";
const KINDS: [(&str, Listing); 6] = [
    ("friend", QueryKind::Friends),
    ("sentRequest", QueryKind::RequestsOut),
    (RECEIVED_REQUEST, QueryKind::RequestsIn),
    (BLOCK, QueryKind::Blocks),
    (FOLLOWING, QueryKind::Following),
    ("follower", QueryKind::Followers),
];

pub(crate) async fn write(pages: &mut Pages) -> Result<(), NodeError> {
    pages.archive.start("relations.jsonl", None).await?;
    for (kind, listing) in KINDS {
        pages.append_all(move |rows, user, after| page(rows, user, (kind, listing), after)).await?;
    }
    Ok(())
}

fn page(
    rows: &dyn View,
    user: &UserId,
    (kind, listing): (&str, Listing),
    after: Option<UserId>,
) -> Page<UserId> {
    let line =
        |peer: &str, since: u64| json!({ "kind": kind, "user": peer, "since": since.to_string() });
    let of_friend = |friend: &pb::Friend| {
        let fields = json!({ "remark": friend.remark, "groups": friend.groups });
        with_fields(line(&friend.user, friend.since), fields)
    };
    let of_request = |request: &pb::FriendRequestInfo| {
        let pb::FriendRequestInfo { user: peer, at, message, remark, source, .. } = request;
        // Its words are those of the other.
        if kind == RECEIVED_REQUEST {
            return line(peer, *at);
        }
        with_fields(
            line(peer, *at),
            json!({ "message": message, "remark": remark, "source": source }),
        )
    };
    // Clients are not told since when.
    let of_peer = |peer: &String| {
        let since = match kind {
            BLOCK => ChatRows::blocked_since,
            FOLLOWING => ChatRows::following_since,
            _ => ChatRows::follower_since,
        };
        Some(line(peer, since(ChatRows(rows), user, &peer.parse().ok()?)?.0))
    };

    let (lines, next) = match ask(rows, listing(user.clone(), PageOf { after, limit: PAGE_ROWS })) {
        Some(Response::Friends(page)) => (page.friends.iter().map(of_friend).collect(), page.next),
        Some(Response::FriendRequests(page)) => {
            (page.requests.iter().map(of_request).collect(), page.next)
        }
        Some(Response::Users(page)) => (page.users.iter().filter_map(of_peer).collect(), page.next),
        _ => (Vec::new(), String::new()),
    };
    Page { lines, next: next.parse().ok() }
}
