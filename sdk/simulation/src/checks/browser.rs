//! A browser against the server. It gets the server's answers as JSON, and compares its views in
//! `web/im/tests/simulated/checks.ts`.

use std::collections::{BTreeMap, BTreeSet};

use sdk_core::pb::{self, client_frame::Body as Request, server_frame::Body as Response};
use serde_json::{Value, json};

use super::{sends, truth};
use crate::{Violation, browser::Browser, environment::Environment, generate::USERS};

/// The receipts of this many of a conversation's newest messages are compared.
const RECEIPTS_MAX: usize = 20;

/// What holds of a browser once all clients have settled.
pub(crate) fn check(
    outside: &Environment,
    browser: &Browser,
    has_titles: bool,
) -> Result<(), Violation> {
    let truth = answers(outside, browser.user)?;
    let mut command = json!({ "kind": "check", "hasTitles": has_titles });
    command.as_object_mut().map(|fields| fields.insert("truth".to_owned(), truth));

    let response = browser.ask(outside, command)?;
    let failed = response.get("failed").cloned().unwrap_or_default();
    let failed: Vec<Vec<u8>> = serde_json::from_value(failed)?;
    sends::check_promises(outside, browser.name, browser.user, &failed)
}

/// All that the server shows to a user.
fn answers(outside: &Environment, user: &str) -> Result<Value, Violation> {
    let list = truth::conversations(outside, user)?;
    let mut ids: BTreeSet<String> = outside.server.log.messages().map(|(id, _)| id).collect();
    ids.extend(list.iter().map(|conversation| conversation.id.clone()));

    let mut chats = Vec::new();
    for id in &ids {
        let Some(conversation) = truth::conversation(outside, user, id)? else { continue };
        let messages = truth::stored_messages(outside, user, id)?;

        let mut receipts = Vec::new();
        for &pb::Message { seq, .. } in messages.iter().rev().take(RECEIPTS_MAX) {
            let query = Request::ReceiptsGet(pb::ReceiptsGet { conversation: id.clone(), seq });
            if let Response::Receipts(lists) = truth::ask(outside, user, query)? {
                receipts.push((seq, lists));
            }
        }

        let mut first_visible = BTreeMap::new();
        for member in USERS {
            let state = truth::conversation(outside, member, id)?;
            first_visible.extend(state.map(|state| (member, state.first_visible)));
        }

        let had_block = |member: &&str| outside.server.log.had_block(user, member);
        let had_block_with: Vec<&str> = first_visible.keys().copied().filter(had_block).collect();
        let threads = truth::threads(outside, user, id)?;
        chats.push(json!({
            "conversation": conversation,
            "messages": messages,
            "threads": threads,
            "receipts": receipts,
            "firstVisible": first_visible,
            "hadBlockWith": had_block_with,
        }));
    }

    let ask = |query| -> Result<pb::ServerFrame, Violation> {
        Ok(pb::ServerFrame { rid: 0, push: 0, body: Some(truth::ask(outside, user, query)?) })
    };
    Ok(json!({
        "list": list.iter().map(|conversation| &conversation.id).collect::<Vec<_>>(),
        "chats": chats,
        "unread": ask(Request::UnreadGet(pb::UnreadGet {}))?,
        "blocks": ask(Request::BlockList(pb::BlockList::default()))?,
        "scheduled": ask(Request::ScheduledList(pb::ScheduledList {}))?,
    }))
}
