//! `reports.jsonl`: the reports that wait for a moderator.

use proto::{error::NodeError, im::UserId, store::View};
use serde_json::{Value, json};
use state_chat::{exports::Requester, model::Body, reports, reports::Report};

use crate::export::{
    json::{own_content, time, with_fields},
    pages::{PAGE_ROWS, Page, Pages},
};

pub(crate) async fn write(pages: &mut Pages, requester: Requester) -> Result<(), NodeError> {
    pages.archive.start("reports.jsonl", None).await?;
    pages.append_all(move |rows, user, after| page(rows, user, requester, after)).await
}

fn page(rows: &dyn View, user: &UserId, requester: Requester, after: Option<u64>) -> Page<u64> {
    let reports = reports::page(rows, after.unwrap_or(0), PAGE_ROWS);
    let next = reports.last().filter(|_| reports.len() == PAGE_ROWS).map(|last| last.id);
    Page { lines: reports.iter().filter_map(|it| line(it, user, requester)).collect(), next }
}

fn line(report: &Report, user: &UserId, requester: Requester) -> Option<Value> {
    let message = report.message();
    let own_part = if report.reporter == *user {
        json!({ "kind": "made", "user": report.accused.as_str(), "comment": report.comment })
    } else if report.accused == *user && requester == Requester::Backend {
        // Not for the person's own export: in a private chat, any report tells who has made it.
        let content = message.and_then(|message| match &message.body {
            Body::Content(content) => Some(own_content(content)),
            Body::Gone { .. } => None,
        });
        json!({ "kind": "against", "content": content })
    } else {
        return None;
    };

    let common = json!({
        "at": time(report.reported_at),
        "reason": report.reason.name(),
        "conversation": message.map(|message| message.conversation.to_string()),
        "seq": message.map(|message| message.seq.0.to_string()),
    });
    Some(with_fields(own_part, common))
}
