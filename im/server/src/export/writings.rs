//! `groups.jsonl`, `messages.jsonl` and `reactions.jsonl`: all that the person has written into
//! conversations, also into those that they have left. The scan is that of an erasure.

use std::collections::BTreeMap;

use proto::{
    error::NodeError,
    im::{ConversationId, Sequence, UserId},
    store::View,
    time::LogTime,
};
use serde_json::{Value, json};
use state_chat::{
    ChatRows, Trace, TraceKind, TracePage, TraceScope, TraceSearch, find_traces,
    model::{Body, Message},
    to_wire,
};

use crate::export::{
    json::{leave_out_merged_items, own_content, time, wire, with_fields},
    pages::Pages,
};

/// Traces of one page. A message with all its earlier versions may have nearly a megabyte.
const TRACES_MAX: usize = 32;
/// In the order in which the scan comes to their rows.
const ENTRIES: [&str; 3] = ["groups.jsonl", "messages.jsonl", "reactions.jsonl"];

/// What one read has found.
struct Found {
    /// For each of [`ENTRIES`].
    lines: [Vec<Value>; 3],
    position: Position,
}

/// Where the scan stands.
#[derive(Clone)]
struct Position {
    /// The key of its next row; `None` at the end.
    next: Option<Vec<u8>>,
    /// Several reactions to one message are the same trace several times in a row.
    last: Option<Trace>,
}

pub(crate) async fn write(pages: &mut Pages) -> Result<(), NodeError> {
    let mut position = Position { next: Some(Vec::new()), last: None };
    let mut started = 0;

    while position.next.is_some() {
        let found = pages.read(move |rows, user| read_page(rows, user, position)).await?;
        position = found.position;

        for (index, lines) in found.lines.iter().enumerate() {
            let is_due = !lines.is_empty() || position.next.is_none();
            while is_due && let Some(name) = ENTRIES.get(started).filter(|_| started <= index) {
                pages.archive.start(name, None).await?;
                started += 1;
            }
            pages.archive.append_lines(lines).await?;
        }
    }
    Ok(())
}

fn read_page(rows: &dyn View, user: &UserId, Position { next, mut last }: Position) -> Found {
    let author = BTreeMap::from([(user.clone(), LogTime(u64::MAX))]);
    let from = next.unwrap_or_default();
    let search = TraceSearch { group: None, authors: &author, scope: TraceScope::Writings };
    let TracePage { traces, next } = find_traces(rows, search, &from, TRACES_MAX);

    let (mut groups, mut messages, mut reactions) = (Vec::new(), Vec::new(), Vec::new());
    for trace in traces {
        if last.as_ref() == Some(&trace) {
            continue;
        }

        let id = &trace.conversation;
        match trace.kind {
            TraceKind::Announcement => groups.extend(announcement(rows, id)),
            TraceKind::JoinRequest => groups.extend(join_request(rows, user, id)),
            TraceKind::Message(seq) => messages.extend(message(rows, id, seq)),
            TraceKind::Reactions(seq) => reactions.extend(reactions_to(rows, user, id, seq)),
            // The search leaves these out. The account's files have the person's own.
            TraceKind::FriendRequest
            | TraceKind::Follow
            | TraceKind::Scheduled(_)
            | TraceKind::Card
            | TraceKind::Renaming(_)
            | TraceKind::MadeGroup => {}
        }
        last = Some(trace);
    }
    Found { lines: [groups, messages, reactions], position: Position { next, last } }
}

fn announcement(rows: &dyn View, id: &ConversationId) -> Option<Value> {
    let notice = ChatRows(rows).group(id.group()?)?.info.notice;
    Some(json!({
        "kind": "announcement",
        "conversation": id.to_string(),
        "at": time(notice.at),
        "text": notice.text,
    }))
}

fn join_request(rows: &dyn View, user: &UserId, id: &ConversationId) -> Option<Value> {
    let request = ChatRows(rows).join_request(id.group()?, user)?;
    Some(json!({
        "kind": "joinRequest",
        "conversation": id.to_string(),
        "at": time(request.at),
        "text": request.message,
    }))
}

fn message(rows: &dyn View, id: &ConversationId, seq: Sequence) -> Option<Value> {
    let stored = ChatRows(rows).message(id, seq)?;
    let Body::Content(_) = stored.body else { return None };
    let edits = (stored.edits > 0)
        .then(|| ChatRows(rows).edits(id, seq).ok())
        .flatten()
        .unwrap_or_default();

    // A reaction can be any short text, and is somebody else's.
    let mut line = wire(&to_wire::message(&Message { reactions: BTreeMap::new(), ..stored }));
    line.get_mut("content").into_iter().for_each(leave_out_merged_items);

    let earlier: Vec<Value> = edits
        .iter()
        .map(|edit| json!({ "content": own_content(&edit.content), "until": time(edit.until) }))
        .collect();
    Some(with_fields(line, json!({ "conversation": id.to_string(), "earlierVersions": earlier })))
}

fn reactions_to(rows: &dyn View, user: &UserId, id: &ConversationId, seq: Sequence) -> Vec<Value> {
    let Some(message) = ChatRows(rows).message(id, seq) else { return Vec::new() };
    let line = |(reaction, at): (String, LogTime)| {
        json!({
            "conversation": id.to_string(),
            "seq": seq.0.to_string(),
            "reaction": reaction,
            "at": time(at),
        })
    };
    ChatRows(rows).reactions_of(user, id, &message).into_iter().map(line).collect()
}
