//! The earlier forms of reported messages.
//!
//! All are kept, since a sender could bury the one that matters under any smaller number. The
//! reports of a message share them, so they take no more room than they did in the conversation.

use alloc::{string::ToString as _, vec::Vec};

use proto::store::View;
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, key};

use super::{ReportedMessage, Reports};
use crate::model::message::Edit;

/// By message and number.
const FORMS: Table<Edit> = Table::of::<Reports>(6);
/// By message.
const FORM_COUNTS: Table<FormCount> = Table::of::<Reports>(7);

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct FormCount {
    /// The rows in `FORMS`.
    forms: u16,
    /// The reports that show some of them.
    reports: u32,
}

/// What a message held before each edit up to its report, the oldest first.
#[must_use]
pub fn earlier_forms(rows: &dyn View, message: &ReportedMessage) -> Vec<Edit> {
    FORMS.list(rows, &message_key(message), message.edits.into())
}

/// Whether the message was edited since any waiting report of it.
pub(super) fn has_new_form(rows: &dyn View, message: &ReportedMessage) -> bool {
    message.edits > FORM_COUNTS.get(rows, &message_key(message)).unwrap_or_default().forms
}

/// Keeps the earlier forms for one more report.
pub(super) fn keep(tx: &mut Transaction<'_>, message: &ReportedMessage, edits: &[Edit]) {
    if message.edits == 0 {
        return;
    }

    let before = FORM_COUNTS.get(tx, &message_key(message)).unwrap_or_default();
    for (number, edit) in (0..message.edits).zip(edits).skip(before.forms.into()) {
        FORMS.put(tx, &form_key(message, number), edit);
    }
    let count = FormCount { forms: before.forms.max(message.edits), reports: before.reports + 1 };
    FORM_COUNTS.put(tx, &message_key(message), &count);
}

/// Undoes [`keep`]. The forms go with their last report.
pub(super) fn release(tx: &mut Transaction<'_>, message: &ReportedMessage) {
    let key = message_key(message);
    let Some(count) = FORM_COUNTS.get(tx, &key).filter(|_| message.edits > 0) else { return };
    if count.reports > 1 {
        return FORM_COUNTS.put(tx, &key, &FormCount { reports: count.reports - 1, ..count });
    }

    FORM_COUNTS.remove(tx, &key);
    for number in 0..count.forms {
        FORMS.remove(tx, &form_key(message, number));
    }
}

/// With its time, since a group's id may be used again.
fn message_key(message: &ReportedMessage) -> Vec<u8> {
    let ReportedMessage { conversation, seq, sent_at, .. } = message;
    key(&[&conversation.to_string(), &seq.0.to_string(), &sent_at.0.to_string()])
}

fn form_key(message: &ReportedMessage, number: u16) -> Vec<u8> {
    [message_key(message).as_slice(), &number.to_be_bytes()].concat()
}
