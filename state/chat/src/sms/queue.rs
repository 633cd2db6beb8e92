//! The queue: admission of messages, and what the holder finds due.
//!
//! It has a lane for each category and country, so that a slow carrier holds up only its own
//! traffic.

use alloc::{collections::BTreeMap, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    store::{View, after_prefix},
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::{
    Category, Cause, Country, Digest, Dispatch, Kind, Message, MessageId, NewMessage, Origin,
    Refusal, Status,
    calls::{self, CodeCall},
    counters,
    limits::{self, Scope, Window},
    messages, opt_outs,
    rows::{self, ExpiringTable, Number, table},
};

/// Most messages that are waiting or scheduled. Codes are not held to it: their limits bound them.
pub const QUEUE_MAX: u32 = 200_000;
/// Most messages of one batch.
pub const BATCH_MAX: usize = 200;
/// How long the key of a batch is remembered.
const KEY_KEPT_FOR: Duration = Duration::from_hours(24);

type Results = Vec<Result<MessageId, Refusal>>;

/// By lane, time and id.
pub(super) const QUEUE: Table<Entry> = table(Number::Queue);
/// By idempotency key: the request and its results.
const BATCHES: ExpiringTable<(Digest, Results)> = ExpiringTable::new(Number::Batches);

/// The messages of one request of a back end.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Batch {
    /// Its idempotency key, and the request that the key stands for.
    pub key: Option<(Digest, Digest)>,
    /// At most [`BATCH_MAX`].
    pub messages: Vec<NewMessage>,
    /// The same text goes to a number once in this time.
    pub repeat_after: Duration,
    /// The limits of a number, for codes.
    pub code_windows: Vec<Window>,
}

/// A message in the queue. Entries sort by urgency.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Entry {
    /// Its kind and channel.
    pub category: Category,
    /// When it is due.
    pub due_at: LogTime,
    pub id: MessageId,
    pub country: Country,
}

impl Entry {
    pub(super) fn of(message: &Message) -> Option<Self> {
        let Message { category, id, to, .. } = *message;
        message.due_at.map(|due_at| Self { category, due_at, id, country: to.country })
    }

    pub(super) fn key(self) -> Vec<u8> {
        [&self.lane()[..], &self.due_at.0.to_be_bytes(), &self.id.0.to_be_bytes()].concat()
    }

    fn lane(self) -> [u8; 3] {
        let [first, second] = self.country.0;
        [self.category.key(), first, second]
    }
}

/// The first `limit` entries of every lane, due or not, by urgency.
#[must_use]
pub fn fronts(rows: &dyn View, limit: usize) -> Vec<Entry> {
    let (mut entries, mut from) = (Vec::new(), Vec::new());
    while let Some(first) = QUEUE.page(rows, &[], &from, 1).pop() {
        entries.extend(QUEUE.list(rows, &first.lane(), limit));
        from = after_prefix(&first.lane());
    }
    entries.sort_unstable();
    entries
}

/// How many messages are waiting or scheduled.
#[must_use]
pub fn length(rows: &dyn View) -> u32 {
    rows::totals(rows).queued
}

pub(super) fn send(
    tx: &mut Transaction<'_>,
    batch: Batch,
    calls: Vec<Option<CodeCall>>,
) -> Result<Results, NodeError> {
    if batch.messages.len() > BATCH_MAX {
        return Err(ErrorCode::RequestTooLarge.into());
    }
    if let Some((key, request)) = batch.key
        && let Some((earlier, results)) = BATCHES.get(tx, tx.at, &key.0)
    {
        return if earlier == request { Ok(results) } else { Err(ErrorCode::KeyReused.into()) };
    }
    let repeats = [Window { count: 1, span: batch.repeat_after }];
    let mut planned = Planned::default();
    let mut calls = calls.into_iter();
    let admit = |message: NewMessage| {
        let call = calls.next().flatten();
        let is_code = message.category.kind == Kind::Code;
        let code_windows = if is_code { &batch.code_windows[..] } else { &[] };
        let limits = [
            (Scope::Repetition, message.content, &repeats[..]),
            (Scope::Number, message.to.number, code_windows),
        ];
        limits::check(tx, tx.at, &limits)?;
        if let Some(call) = &call {
            call.check(tx, tx.at)?;
        }
        planned.check(tx, tx.at, &message)?;

        limits::count(tx, &limits);
        let id = push(tx, Origin::Backend, message);
        if let Some(call) = call {
            call.admit(tx, id);
        }
        Ok(id)
    };
    let results: Results = batch.messages.into_iter().map(admit).collect();
    // A request that had no effect may be repeated with its key.
    if let Some((key, request)) = batch.key.filter(|_| results.iter().any(Result::is_ok)) {
        BATCHES.put(tx, &key.0, (request, results.clone()), tx.at + KEY_KEPT_FOR);
    }
    Ok(results)
}

/// The estimated cost of the messages that one command has admitted.
#[derive(Default)]
pub(super) struct Planned(BTreeMap<Country, u64>);

impl Planned {
    /// Checks what holds for every message, and adds its cost.
    pub(super) fn check(
        &mut self,
        rows: &dyn View,
        now: LogTime,
        message: &NewMessage,
    ) -> Result<(), Refusal> {
        if opt_outs::forbids(rows, message.category.kind, message.to.number) {
            return Err(Refusal::OptedOut);
        }
        if message.category.kind != Kind::Code && length(rows) >= QUEUE_MAX {
            return Err(Refusal::QueueFull);
        }
        let today = counters::Day::of(now);
        if message.send_at.is_some_and(|at| counters::Day::of(at) > today) {
            return Ok(());
        }
        let (country, estimate) = (message.to.country, message.estimate);
        let total = self.0.values().fold(0, |sum: u64, cost| sum.saturating_add(*cost));
        let in_country = self.0.entry(country).or_default();
        if !counters::fits(rows, now, country, estimate, (total, *in_country)) {
            return Err(Refusal::BudgetSpent(today.end().since(now)));
        }
        *in_country = in_country.saturating_add(estimate.cost);
        Ok(())
    }
}

/// Queues a message that was admitted.
pub(super) fn push(tx: &mut Transaction<'_>, origin: Origin, new: NewMessage) -> MessageId {
    Dispatch::ensure(tx);
    let id = MessageId(rows::update_totals(tx, |totals| totals.last_id += 1).last_id);
    let send_at = new.send_at.map_or(tx.at, |at| at.max(tx.at));
    let message = Message {
        id,
        category: new.category,
        origin,
        to: new.to,
        sealed: new.sealed,
        template: new.template,
        signature: new.signature,
        reference: new.reference,
        carrier: new.carrier,
        created_at: tx.at,
        send_at,
        expires_at: send_at + new.valid_for,
        due_at: Some(send_at),
        given_up: None,
        attempts: Vec::new(),
    };
    messages::insert(tx, &message);
    id
}

pub(super) fn cancel(tx: &mut Transaction<'_>, id: MessageId) -> Result<(), NodeError> {
    let missing = || NodeError::new(ErrorCode::NotFound, "there is no such SMS");
    let message = messages::get(tx, id).ok_or_else(missing)?;
    if message.status() == Status::Failed(Cause::Cancelled) {
        return Ok(());
    }
    let has_prevented_call = calls::cancel(tx, id);
    if message.due_at.is_none() && !has_prevented_call {
        return Err(NodeError::new(ErrorCode::TooLate, "the SMS has left the queue"));
    }
    withdraw(tx, id);
    Ok(())
}

/// Prevents further attempts of a message, and the call that stands by for it.
pub(super) fn withdraw(tx: &mut Transaction<'_>, id: MessageId) {
    calls::cancel(tx, id);
    messages::update(tx, id, |tx, message| match message.status() {
        Status::Delivered | Status::Failed(_) => {}
        Status::Waiting => give_up(tx, message, Cause::Cancelled),
        Status::Claimed | Status::Accepted | Status::Unconfirmed => {
            message.give_up(Cause::Cancelled);
        }
    });
}

/// Takes a message out of the queue, and counts it if no attempt is left that could succeed.
pub(super) fn give_up(tx: &mut Transaction<'_>, message: &mut Message, cause: Cause) {
    message.give_up(cause);
    if matches!(message.status(), Status::Failed(_)) {
        counters::update(tx, message, None, |counters| counters.add_failure(cause));
    }
}
