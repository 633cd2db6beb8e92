//! `relations.jsonl`: friends, requests, blocks and follows.

use proto::{error::NodeError, im::UserId, store::View};
use serde_json::{Value, json};
use state_chat::model::{Answer, QueryKind, query, query::PageOf};

use crate::export::{
    json::{ask, time, with_fields},
    pages::{PAGE_ROWS, Page, Pages},
};

type Listing = fn(UserId, PageOf<UserId>) -> QueryKind;

const RECEIVED_REQUEST: &str = "receivedRequest";
const KINDS: [(&str, Listing); 6] = [
    ("friend", QueryKind::Friends),
    ("sentRequest", QueryKind::RequestsOut),
    (RECEIVED_REQUEST, QueryKind::RequestsIn),
    ("block", QueryKind::Blocks),
    ("following", QueryKind::Following),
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
    match ask(rows, listing(user.clone(), PageOf { after, limit: PAGE_ROWS })) {
        Some(Answer::Friends(page)) => lines(kind, &page, |friend| {
            json!({
                "since": time(friend.since),
                "remark": friend.remark,
                "groups": friend.groups,
            })
        }),
        // Its words are those of the other.
        Some(Answer::Requests(page)) if kind == RECEIVED_REQUEST => {
            lines(kind, &page, |request| json!({ "since": time(request.at) }))
        }
        Some(Answer::Requests(page)) => lines(kind, &page, |request| {
            json!({
                "since": time(request.at),
                "message": request.message,
                "remark": request.remark,
                "source": request.source,
            })
        }),
        Some(Answer::Blocks(page)) => lines(kind, &page, |it| json!({ "since": time(it.since) })),
        Some(Answer::Follows(page)) => lines(kind, &page, |it| json!({ "since": time(it.since) })),
        _ => Page { lines: Vec::new(), next: None },
    }
}

fn lines<Row>(
    kind: &str,
    page: &query::Page<UserId, Row>,
    fields: impl Fn(&Row) -> Value,
) -> Page<UserId> {
    let line = |(peer, row): &(UserId, Row)| {
        with_fields(json!({ "kind": kind, "user": peer.as_str() }), fields(row))
    };
    let next = page.rows.last().filter(|_| page.more).map(|(peer, _)| peer.clone());
    Page { lines: page.rows.iter().map(line).collect(), next }
}
