//! Red envelopes in live chats: an amount that a back end holds, shared out among those who claim
//! it. The log orders the claims, so each share is given once, whichever nodes fail.
//!
//! Codemap: `model` rows and commands; this file the rules.

mod model;
#[cfg(test)]
mod tests;

use alloc::{boxed::Box, collections::BTreeSet, format, string::ToString as _, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    im::{LiveChatId, UserId},
    room::RoomEvent,
    store::View,
    time::LogTime,
};
use serde_json::json;
use state_machine::{
    Domain, Growth, Table, Tick, Transaction,
    application_sweep::{SWEPT_ROWS_MAX, Sweep},
    key,
};

pub use self::model::{Envelope, EnvelopeCommand, EnvelopeId, Output, Share, Terms};
use crate::{
    audience::{Person, Restrictions, Words, chats_of_ended_calls, check_id, check_range},
    callbacks,
    callbacks::Kind,
};

/// Most open envelopes of a live chat.
pub const OPEN_MAX: usize = 20;
/// Most shares of an envelope.
pub const SHARES_MAX: u64 = 10_000;
/// The highest amount, which is still exact in JavaScript.
pub const AMOUNT_MAX: u64 = 1_000_000_000_000_000;
/// The longest time for which an envelope is open, in milliseconds: a day.
pub const LASTS_MS_MAX: u64 = 86_400_000;
/// How long an envelope that has ended can be asked for. Its callbacks are dropped far earlier.
pub const KEPT_FOR: Duration = Duration::from_hours(24 * 30);
/// Most envelopes or shares that one command ends or forgets.
const EXPIRED_MAX: usize = 500;

/// By id.
const ENVELOPES: Table<Envelope> = Table::of::<Envelopes>(0);
/// By id.
const OPEN: Table<EnvelopeId> = Table::of::<Envelopes>(1);
/// By [`deadline`] and id.
const DEADLINES: Table<EnvelopeId> = Table::of::<Envelopes>(2);
/// By id and number.
const SHARES: Table<Share> = Table::of::<Envelopes>(3);
/// By id and person: the number of the share.
const CLAIMERS: Table<u32> = Table::of::<Envelopes>(4);

/// The domain of red envelopes.
pub struct Envelopes;

impl Domain for Envelopes {
    const TAG: u8 = 51;
    const TRACE_NAME: &'static str = "state::envelopes::Envelopes";
    type Command = EnvelopeCommand;
    type Output = Output;
    type Reject = NodeError;
    /// An envelope that has opened or ended.
    type Event = Envelope;

    fn apply(tx: &mut Transaction<'_>, command: EnvelopeCommand) -> Result<Output, NodeError> {
        let envelope = match command {
            EnvelopeCommand::Create(id, terms, words) => create(tx, id, *terms, words)?,
            EnvelopeCommand::Claim { id, claimer, luck } => {
                return claim(tx, &id, claimer, luck).map(Output::Share);
            }
            EnvelopeCommand::Close(id) => {
                let envelope = existing(tx, &id)?;
                if envelope.ended_at.is_some() { envelope } else { end(tx, envelope) }
            }
            EnvelopeCommand::Expire => {
                expire(tx);
                return Ok(Output::Done);
            }
        };
        Ok(Output::Envelope(Box::new(envelope)))
    }

    /// An envelope is for the people of one call. The back end refunds its rest.
    fn follow(tx: &mut Transaction<'_>, events: &[RoomEvent]) {
        for room in chats_of_ended_calls(tx.level, events) {
            for envelope in open_in(tx, &room) {
                end(tx, envelope);
            }
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<EnvelopeCommand> {
        next_due(tick.rows, tick.now).map_or_else(Vec::new, |_| vec![EnvelopeCommand::Expire])
    }

    /// The ids in shares stay, since the back end owes them money.
    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        ENVELOPES.visit_page(tx, from, |tx, key, envelope| {
            if envelope.terms.sender.as_ref().is_some_and(|sender| sender.is_among(people)) {
                ENVELOPES.put(tx, key, &Envelope { words: Words::default(), ..envelope });
            }
        })
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit(tx, &ENVELOPES, |tx, key, envelope| {
            if !application.owns(envelope.id.room.as_str()) {
                return 0;
            }
            OPEN.remove(tx, key);
            1 + forget(tx, &envelope, SWEPT_ROWS_MAX)
        });
    }
}

impl Growth for EnvelopeCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Create(..) => true,
            Self::Claim { .. } | Self::Close(_) | Self::Expire => false,
        }
    }
}

/// An envelope, open or not.
///
/// # Errors
/// `NotFound`.
pub fn existing(rows: &dyn View, id: &EnvelopeId) -> Result<Envelope, NodeError> {
    ENVELOPES.get(rows, &row(id, &[])).ok_or_else(missing)
}

/// The refusal for an envelope that does not exist.
#[must_use]
pub fn missing() -> NodeError {
    NodeError::new(ErrorCode::NotFound, "the live chat has no such envelope")
}

/// The open envelopes of a live chat, the oldest first.
#[must_use]
pub fn open_in(rows: &dyn View, room: &LiveChatId) -> Vec<Envelope> {
    let ids = OPEN.list(rows, &key(&[room.as_str()]), OPEN_MAX);
    let mut open: Vec<Envelope> = ids.iter().filter_map(|id| existing(rows, id).ok()).collect();
    open.sort_by_key(|envelope| envelope.created_at);
    open
}

/// At most `limit` shares whose numbers are above `after`.
#[must_use]
pub fn shares(rows: &dyn View, id: &EnvelopeId, after: u32, limit: usize) -> Vec<Share> {
    SHARES.page(rows, &row(id, &[]), &row(id, &after.saturating_add(1).to_be_bytes()), limit)
}

/// A person's share. It never changes, so a node that is behind may answer with it.
#[must_use]
pub fn share_of(rows: &dyn View, id: &EnvelopeId, claimer: &Person) -> Option<Share> {
    let number = CLAIMERS.get(rows, &row(id, &claimer.key()))?;
    SHARES.get(rows, &row(id, &number.to_be_bytes()))
}

fn create(
    tx: &mut Transaction<'_>,
    id: EnvelopeId,
    terms: Terms,
    words: Words,
) -> Result<Envelope, NodeError> {
    if let Ok(envelope) = existing(tx, &id) {
        let message = format!("the envelope {:?} has other terms", id.name);
        let is_same = envelope.terms == terms;
        return is_same
            .then_some(envelope)
            .ok_or_else(|| NodeError::new(ErrorCode::KeyUsed, message));
    }

    check_id("id", &id.name)?;
    check_range("shares", terms.shares.into(), 1, SHARES_MAX)?;
    check_range("amount", terms.amount, terms.shares.into(), AMOUNT_MAX)?;
    let lasts_ms = u64::try_from(terms.lasts.as_millis()).unwrap_or(u64::MAX);
    check_range("forMs", lasts_ms, 1, LASTS_MS_MAX)?;
    words.check(terms.sender.as_ref())?;
    if let Some(sender) = &terms.sender {
        sender.check(tx, "sender")?;
    }
    if OPEN.list(tx, &key(&[id.room.as_str()]), OPEN_MAX).len() >= OPEN_MAX {
        let message = format!("the live chat has {OPEN_MAX} open envelopes");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }

    let is_of_erased = terms.sender.as_ref().is_some_and(|sender| sender.is_erased(tx));
    let words = if is_of_erased { Words::default() } else { words };
    let rest = terms.amount;
    let envelope =
        Envelope { id, terms, words, created_at: tx.at, claimed: 0, rest, ended_at: None };
    OPEN.put(tx, &row(&envelope.id, &[]), &envelope.id);
    save_and_emit(tx, &envelope);
    Ok(envelope)
}

fn claim(
    tx: &mut Transaction<'_>,
    id: &EnvelopeId,
    claimer: Person,
    luck: u64,
) -> Result<Share, NodeError> {
    let mut envelope = existing(tx, id)?;
    if let Some(share) = share_of(tx, id, &claimer) {
        return Ok(share);
    }

    claimer.check(tx, "who")?;
    if claimer.is_guest() && !envelope.terms.admits_guests {
        return Err(NodeError::new(ErrorCode::ChatNotPermitted, "only accounts may claim this"));
    }
    Restrictions::read(tx, &id.room, tx.at).check_admitted(&claimer)?;
    if envelope.is_empty() {
        return Err(ErrorCode::EnvelopeEmpty.into());
    }
    if envelope.ended_at.is_some() || envelope.expires_at() <= tx.at {
        return Err(ErrorCode::EnvelopeExpired.into());
    }

    let amount = envelope.next_amount(luck);
    envelope.claimed += 1;
    envelope.rest -= amount;
    let share = Share { number: envelope.claimed, claimer, amount, at: tx.at };
    SHARES.put(tx, &row(id, &share.number.to_be_bytes()), &share);
    CLAIMERS.put(tx, &row(id, &share.claimer.key()), &share.number);
    callbacks::report_in_live_chat(tx, Kind::EnvelopeClaimed, &id.room, || {
        json!({
            "envelope": id.name,
            "number": share.number,
            "who": share.claimer.id(),
            "guest": share.claimer.is_guest(),
            "amount": amount.to_string(),
        })
    });

    if envelope.is_empty() {
        end(tx, envelope);
    } else {
        ENVELOPES.put(tx, &row(id, &[]), &envelope);
    }
    Ok(share)
}

/// Ends an open envelope.
fn end(tx: &mut Transaction<'_>, open: Envelope) -> Envelope {
    OPEN.remove(tx, &row(&open.id, &[]));
    DEADLINES.remove(tx, &deadline_key(&open));
    let envelope = Envelope { ended_at: Some(tx.at), ..open };
    save_and_emit(tx, &envelope);

    callbacks::report_in_live_chat(tx, Kind::EnvelopeEnded, &envelope.id.room, || {
        json!({
            "envelope": envelope.id.name,
            "amount": envelope.terms.amount.to_string(),
            "claimed": envelope.claimed,
            "rest": envelope.rest.to_string(),
        })
    });
    envelope
}

fn save_and_emit(tx: &mut Transaction<'_>, envelope: &Envelope) {
    ENVELOPES.put(tx, &row(&envelope.id, &[]), envelope);
    DEADLINES.put(tx, &deadline_key(envelope), &envelope.id);
    tx.emit::<Envelopes>(vec![envelope.clone()]);
}

fn expire(tx: &mut Transaction<'_>) {
    let mut budget = EXPIRED_MAX;
    while budget > 0 {
        let Some(envelope) = next_due(tx, tx.at) else { return };
        if envelope.ended_at.is_some() {
            budget -= forget(tx, &envelope, budget).max(1);
        } else {
            end(tx, envelope);
            budget -= 1;
        }
    }
    tx.wake_leader();
}

/// Removes up to `limit` shares, and after the last one the envelope. Returns how many shares.
fn forget(tx: &mut Transaction<'_>, envelope: &Envelope, limit: usize) -> usize {
    let id = &envelope.id;
    let page = shares(tx, id, 0, limit);
    for share in &page {
        SHARES.remove(tx, &row(id, &share.number.to_be_bytes()));
        CLAIMERS.remove(tx, &row(id, &share.claimer.key()));
    }

    if page.len() < limit {
        ENVELOPES.remove(tx, &row(id, &[]));
        DEADLINES.remove(tx, &deadline_key(envelope));
    }
    page.len()
}

fn next_due(rows: &dyn View, now: LogTime) -> Option<Envelope> {
    let id = DEADLINES.list(rows, &[], 1).pop()?;
    existing(rows, &id).ok().filter(|envelope| deadline(envelope) <= now)
}

/// When an open envelope ends, and one that has ended is forgotten.
fn deadline(envelope: &Envelope) -> LogTime {
    envelope.ended_at.map_or_else(|| envelope.expires_at(), |ended_at| ended_at + KEPT_FOR)
}

fn deadline_key(envelope: &Envelope) -> Vec<u8> {
    [deadline(envelope).0.to_be_bytes().as_slice(), &row(&envelope.id, &[])].concat()
}

fn row(id: &EnvelopeId, rest: &[u8]) -> Vec<u8> {
    [key(&[id.room.as_str(), &id.name]).as_slice(), rest].concat()
}
