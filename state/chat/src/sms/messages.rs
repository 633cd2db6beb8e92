//! The rows of messages. Every change goes through one function, which keeps the queue, the index
//! of claims and the timers in step with them.

use alloc::{string::ToString as _, vec, vec::Vec};
use core::time::Duration;

use proto::{store::View, time::LogTime};
use serde_json::{Value, json};
use state_machine::{Table, Transaction};

use super::{
    AttemptId, Digest, Message, MessageId, Origin, Progress, Sms, SmsEvent, Status, calls, queue,
    receipts,
    rows::{self, Number, Timer, table},
};
use crate::callbacks;

/// How long a message is kept after it was due.
pub const KEEP_FOR: Duration = Duration::from_hours(30 * 24);

/// Newest first.
const MESSAGES: Table<Message> = table(Number::Messages);
/// By the recipient's suffix, newest first.
const BY_SUFFIX: Table<MessageId> = table(Number::MessagesBySuffix);
/// The attempts that await an answer, by the epoch of their holder.
pub(super) const CLAIMS: Table<(u64, AttemptId)> = table(Number::Claims);

/// A message.
#[must_use]
pub fn get(rows: &dyn View, id: MessageId) -> Option<Message> {
    MESSAGES.get(rows, &id.key())
}

/// At most `limit` messages older than `after`, newest first. With a `suffix`, only those to
/// numbers that end in it.
#[must_use]
pub fn page(
    rows: &dyn View,
    suffix: Option<Digest>,
    after: Option<MessageId>,
    limit: usize,
) -> Vec<Message> {
    let from = after.map_or(MessageId(u64::MAX), |id| MessageId(id.0.saturating_sub(1)));
    let Some(suffix) = suffix else { return MESSAGES.page(rows, &[], &from.key(), limit) };
    let ids = BY_SUFFIX.page(rows, &suffix.0, &suffix_key(suffix, from), limit);
    ids.into_iter().filter_map(|id| get(rows, id)).collect()
}

pub(super) fn insert(tx: &mut Transaction<'_>, message: &Message) {
    BY_SUFFIX.put(tx, &suffix_key(message.to.suffix, message.id), &message.id);
    store(tx, message);
    on_new_status(tx, message);
}

/// Changes a message, if it exists. `change` must not call this again for the same message.
pub(super) fn update<T>(
    tx: &mut Transaction<'_>,
    id: MessageId,
    change: impl FnOnce(&mut Transaction<'_>, &mut Message) -> T,
) -> Option<T> {
    let before = get(tx, id)?;
    let mut after = before.clone();
    let result = change(tx, &mut after);
    unindex(tx, &before);
    store(tx, &after);
    if after.status() != before.status() {
        on_new_status(tx, &after);
    }
    Some(result)
}

pub(super) fn remove(tx: &mut Transaction<'_>, message: &Message) {
    unindex(tx, message);
    receipts::forget_parts(tx, message);
    calls::forget(tx, message);
    BY_SUFFIX.remove(tx, &suffix_key(message.to.suffix, message.id));
    MESSAGES.remove(tx, &message.id.key());
}

fn store(tx: &mut Transaction<'_>, message: &Message) {
    MESSAGES.put(tx, &message.id.key(), message);
    Timer::Message(message.id).set(tx, deadline(message));
    claims(message).for_each(|claim| CLAIMS.put(tx, &claim_key(claim), &claim));
    if let Some(entry) = queue::Entry::of(message) {
        queue::QUEUE.put(tx, &entry.key(), &entry);
        rows::update_totals(tx, |totals| totals.queued = totals.queued.saturating_add(1));
    }
}

fn unindex(tx: &mut Transaction<'_>, message: &Message) {
    Timer::Message(message.id).clear(tx, deadline(message));
    claims(message).for_each(|claim| CLAIMS.remove(tx, &claim_key(claim)));
    if let Some(entry) = queue::Entry::of(message) {
        queue::QUEUE.remove(tx, &entry.key());
        rows::update_totals(tx, |totals| totals.queued = totals.queued.saturating_sub(1));
    }
}

fn on_new_status(tx: &mut Transaction<'_>, message: &Message) {
    let status = message.status();
    tx.emit::<Sms>(vec![SmsEvent::Changed(status)]);
    let is_at_rest = !matches!(status, Status::Waiting | Status::Claimed);
    if is_at_rest && message.origin == Origin::Backend {
        let duration_s = calls::duration_s(tx, message.id);
        let body = || report(message, status, duration_s);
        callbacks::report(tx, callbacks::Kind::SmsReport, None, body);
    }
    if let Status::Failed(cause) = status {
        calls::on_failed(tx, message, cause);
    }
}

/// What the back end is told.
fn report(message: &Message, status: Status, duration_s: Option<u32>) -> Value {
    let last = message.attempts.last();
    let mut report = json!({
        "sms": message.id.to_string(),
        "status": status.name(),
        "cause": status.cause(),
        "reference": message.reference,
        "carrier": last.map(|attempt| &attempt.carrier),
        "error": last.map(|attempt| &attempt.error).filter(|error| !error.is_empty()),
    });

    if let Some(fields) = report.as_object_mut().filter(|_| message.category.is_call()) {
        fields.insert("channel".into(), json!(message.category.channel));
        fields.insert("durationS".into(), json!(duration_s));
    }
    report
}

/// When the message next changes by itself.
fn deadline(message: &Message) -> LogTime {
    let resend_at = message.attempts.last().and_then(|attempt| attempt.resend_at);
    let expires_at = message.due_at.map(|_| message.expires_at);
    expires_at.or(resend_at).unwrap_or(message.send_at + KEEP_FOR)
}

fn claims(message: &Message) -> impl Iterator<Item = (u64, AttemptId)> {
    let claimed = message.attempts.iter().filter(|attempt| attempt.progress == Progress::Claimed);
    claimed
        .map(|attempt| (attempt.epoch, AttemptId { message: message.id, number: attempt.number }))
}

fn claim_key((epoch, attempt): (u64, AttemptId)) -> Vec<u8> {
    [&epoch.to_be_bytes()[..], &attempt.message.key(), &attempt.number.to_be_bytes()].concat()
}

fn suffix_key(suffix: Digest, id: MessageId) -> Vec<u8> {
    [&suffix.0[..], &id.key()].concat()
}
