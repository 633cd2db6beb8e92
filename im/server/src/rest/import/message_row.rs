//! Reading one row of a history, without the references to other rows.

use cluster_http::Error;
use im_core::{
    requests::{self, time},
    wire::{normalise, pb},
};
use proto::{im::ClientKey, time::LogTime};
use serde_json::{Map, Value};
use state_chat::model::{
    command::{HistoryRow, ImportedMessage, MessageExtras},
    limit::IMPORT_EXTRAS_MAX,
    message::Edit,
};

use super::Row;

/// A message as it was sent, and what happened to it. `has_times`: other rows have a time.
pub(super) fn read(
    row: pb::MessageImport,
    has_times: bool,
    now: LogTime,
) -> Row<(ImportedMessage, MessageExtras)> {
    if has_times && row.at == 0 {
        // It would be the newest of all, and every later row out of order.
        return Err(Error::field("at", "this is missing, and other rows have it"));
    }
    for (field, cmid) in [("replyToCmid", &row.reply_to_cmid), ("threadCmid", &row.thread_cmid)] {
        if !cmid.is_empty() {
            requests::key(field, cmid)?;
        }
    }

    let extras = read_extras(&row, now)?;
    let options = row.options.map(|given| pb::Options { reply_to: None, thread: None, ..given });
    let message = ImportedMessage {
        sender: requests::unchecked_id("sender", &row.sender)?,
        key: requests::key("cmid", &row.cmid)?,
        at: time::past("at", row.at, now)?,
        content: requests::read_content(row.content)?,
        options: requests::read_options(options)?,
    };
    Ok((message, extras))
}

fn read_extras(row: &pb::MessageImport, now: LogTime) -> Row<MessageExtras> {
    let reactions: usize = row.reacted_by.iter().map(|given| given.users.len()).sum();
    if reactions + row.earlier_forms.len().max(1) > IMPORT_EXTRAS_MAX {
        let what = "reactions and earlier forms of one message";
        return Err(Error::TooMany { what, limit: IMPORT_EXTRAS_MAX });
    }

    let mut extras = MessageExtras {
        earlier_forms: read_earlier_forms(row, now)?,
        pinned: row.pinned,
        ..MessageExtras::default()
    };
    for given in &row.reacted_by {
        if given.users.is_empty() {
            return Err(Error::field("reactedBy.users", "this is missing"));
        }
        let users = extras.reactions.entry(given.reaction.clone()).or_default();
        for user in &given.users {
            users.insert(requests::unchecked_id("reactedBy.users", user)?);
        }
    }
    Ok(extras)
}

fn read_earlier_forms(row: &pb::MessageImport, now: LogTime) -> Row<Vec<Edit>> {
    // Clients know an edited message by its earlier forms, so the present one stands in for them.
    let stand_in;
    let (field, given) = if row.earlier_forms.is_empty() && row.edited_at > 0 {
        stand_in = [pb::EditInfo { content: row.content.clone(), until: row.edited_at }];
        ("editedAt", stand_in.as_slice())
    } else {
        ("earlierForms.until", row.earlier_forms.as_slice())
    };

    let mut forms = Vec::with_capacity(given.len());
    let mut since = row.at.max(1);
    for form in given {
        let until = time::past(field, form.until, now)?;
        if until.0 < since {
            return Err(Error::field(field, "this is missing, or before the form was written"));
        }
        since = until.0;
        forms.push(Edit { content: requests::read_content(form.content.clone())?, until });
    }
    Ok(forms)
}

/// For each row, what keeps its place if it cannot be read. A row without a usable time takes that
/// of the next row that has one.
pub(super) fn stand_ins(rows: &[Value], now: LogTime) -> Vec<Option<HistoryRow>> {
    let mut next_time = None;
    let stand_in = |row: &Value| {
        let at = only_field(row, "at").and_then(|read| time::past("at", read.at, now).ok());
        next_time = at.filter(|at| *at > LogTime(0)).or(next_time);
        let key = ClientKey(only_field(row, "cmid")?.cmid.as_ref().try_into().ok()?);
        Some(HistoryRow::Unreadable { key, at: next_time? })
    };
    let mut stand_ins: Vec<_> = rows.iter().rev().map(stand_in).collect();
    stand_ins.reverse();
    stand_ins
}

/// A row as if it had no other field.
fn only_field(row: &Value, field: &str) -> Option<pb::MessageImport> {
    let fields = Map::from_iter([(field.to_owned(), row.get(field)?.clone())]);
    normalise::read(fields, normalise::Transport::Rest).ok()
}
