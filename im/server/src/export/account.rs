//! `account.json` and `conversations.jsonl`: who the person is, and what they have chosen.

use std::sync::Arc;

use proto::{
    error::NodeError,
    im::{ConversationId, Role, UserId},
    store::View,
};
use serde_json::{Value, json};
use state_chat::{ChatRows, model::QueryKind, to_wire};

use crate::export::{
    json::{ask, leave_out_merged_items, response, time, wire, with_fields},
    pages::{PAGE_ROWS, Pages},
};

/// Reads what another service knows of a person, as fields of `account.json`.
pub type Section = Box<dyn Fn(&dyn View, &UserId) -> Value + Send + Sync>;

pub(crate) async fn write(pages: &mut Pages, sections: &Arc<[Section]>) -> Result<(), NodeError> {
    pages.archive.add("README.txt", include_str!("README.txt").to_owned()).await?;

    let sections = Arc::clone(sections);
    let whole = move |rows: &dyn View, user: &UserId| {
        sections.iter().map(|section| section(rows, user)).fold(account(rows, user), with_fields)
    };
    let account = pages.read(whole).await?;
    pages.archive.add("account.json", format!("{account:#}\n")).await?;

    pages.archive.start("conversations.jsonl", None).await?;
    let all = pages.read(|rows, user| ChatRows(rows).conversations(user)).await?;
    for ids in all.chunks(PAGE_ROWS) {
        let ids = ids.to_vec();
        let page = move |rows: &dyn View, user: &UserId| -> Vec<Value> {
            ids.iter().filter_map(|id| conversation(rows, user, id)).collect()
        };
        let lines = pages.read(page).await?;
        pages.archive.append_lines(&lines).await?;
    }
    Ok(())
}

fn account(rows: &dyn View, user: &UserId) -> Value {
    let told = |kind: fn(UserId) -> QueryKind| response(ask(rows, kind(user.clone())));
    // With the fields that only the person sees.
    let profile =
        ChatRows(rows).profile(user).map(|own| wire(&to_wire::profile(user.as_str(), &own)));

    let mut scheduled = list(told(QueryKind::Scheduled), "messages");
    let contents = scheduled.iter_mut().filter_map(|message| message.get_mut("content"));
    contents.for_each(leave_out_merged_items);

    json!({
        "account": told(QueryKind::Account),
        "profile": profile,
        "devices": list(told(QueryKind::Devices), "devices"),
        "friendGroups": list(told(QueryKind::FriendGroups), "groups"),
        "scheduledMessages": scheduled,
    })
}

fn list(mut response: Value, field: &str) -> Vec<Value> {
    match response.get_mut(field).map(Value::take) {
        Some(Value::Array(items)) => items,
        _ => Vec::new(),
    }
}

/// Without its title and its last message, which others may have written.
fn conversation(rows: &dyn View, user: &UserId, id: &ConversationId) -> Option<Value> {
    let settings = ChatRows(rows).own(user, id)?.settings;
    let member = ChatRows(rows).member(id, user)?;
    let role = match member.role {
        Role::Member => "member",
        Role::Admin => "admin",
        Role::Owner => "owner",
    };

    Some(json!({
        "conversation": id.to_string(),
        "joinedAt": time(member.joined_at),
        "role": role,
        "card": member.card,
        "custom": member.custom,
        "read": member.read.0.to_string(),
        "pinned": settings.pinned,
        "mutedUntil": time(settings.muted_until),
        "marks": settings.marks,
        "folders": settings.folders,
        "draft": settings.draft,
    }))
}
