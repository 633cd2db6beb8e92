//! Attempts: claims, the carriers' answers, and when a message is tried again.
//!
//! A text that certainly did not leave is tried again until it expires. One that may have left is
//! sent at most once more: a code when its receipt is overdue, anything else only when a receipt
//! says that it failed. A call that may have left is never made again.

use alloc::{string::String, vec::Vec};
use core::time::Duration;

use proto::{backoff::Backoff, store::View};
use state_machine::{State, Transaction, usage, usage_table::Meter};

use super::{
    Answer, Attempt, AttemptId, Cause, Claim, Decision, Dispatch, Fallback, Kind, Message,
    MessageId, Outcome, Part, Progress, carriers, catalog, counters,
    messages::{self, CLAIMS, KEEP_FOR},
    opt_outs, queue, receipts,
    rows::EXPIRE_MAX,
};

/// Most attempts that are kept with a message.
const ATTEMPTS_MAX: usize = 12;
/// How often an SMS may leave.
const DEPARTURES_MAX: usize = 2;
/// How often a call may leave. Each one rings, and is paid for.
const CALL_DEPARTURES_MAX: usize = 1;
/// The pause before unreachable carriers are tried again; it doubles with each attempt.
const BACKOFF: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(5));
/// What counts as a quick delivery.
const QUICK: Duration = Duration::from_secs(10);

/// Applies a decision; `true` if the holder is to submit the message.
pub(super) fn decide(tx: &mut Transaction<'_>, epoch: u64, decision: Decision) -> bool {
    match decision {
        Decision::Claim(claim) => {
            let id = claim.attempt.message;
            messages::update(tx, id, |tx, message| on_claim(tx, message, epoch, claim))
                == Some(true)
        }
        Decision::GiveUp(id, cause) => {
            messages::update(tx, id, |tx, message| {
                if message.due_at.is_some() {
                    queue::give_up(tx, message, cause);
                }
            });
            false
        }
    }
}

fn on_claim(tx: &mut Transaction<'_>, message: &mut Message, epoch: u64, claim: Claim) -> bool {
    if message.due_at.is_none() || message.next_attempt() != claim.attempt {
        // The holder repeats a command whose outcome it did not learn.
        let earlier = message.attempt(claim.attempt.number);
        return earlier.is_some_and(|it| it.epoch == epoch && it.progress == Progress::Claimed);
    }
    if let Some(cause) = obstacle(tx, message, &claim) {
        queue::give_up(tx, message, cause);
        return false;
    }
    let may_resend =
        message.category.kind == Kind::Code && message.departures() + 1 < departures_max(message);
    let attempt = Attempt {
        number: claim.attempt.number,
        carrier: claim.carrier,
        epoch,
        claimed_at: tx.at,
        updated_at: tx.at,
        progress: Progress::Claimed,
        error: String::new(),
        billed_parts: claim.billed_parts,
        cost: claim.charge.cost,
        parts: Vec::new(),
        has_receipts: claim.has_receipts,
        fallback: claim.fallback,
        resend_at: may_resend.then_some(tx.at + claim.resend_after),
    };
    counters::charge(tx, message, &attempt);
    if message.attempts.len() >= ATTEMPTS_MAX {
        drop_oldest_attempt(message);
    }
    message.attempts.push(attempt);
    message.due_at = None;
    true
}

const fn departures_max(message: &Message) -> usize {
    if message.category.is_call() { CALL_DEPARTURES_MAX } else { DEPARTURES_MAX }
}

/// What has come to forbid a message while it waited.
fn obstacle(tx: &Transaction<'_>, message: &Message, claim: &Claim) -> Option<Cause> {
    if message.expires_at <= tx.at {
        Some(Cause::Expired)
    } else if opt_outs::forbids(tx, message.category.kind, message.to.number) {
        Some(Cause::OptedOut)
    } else if catalog::is_refused(tx, message) {
        Some(Cause::Unapproved)
    } else if !counters::fits(tx, tx.at, message.to.country, claim.charge, (0, 0)) {
        Some(Cause::Budget)
    } else {
        None
    }
}

/// Makes room, sparing refusals if possible: routing goes by them.
fn drop_oldest_attempt(message: &mut Message) {
    let oldest = |is_spare: fn(&Attempt) -> bool| message.attempts.iter().position(is_spare);
    let unreachable = oldest(|attempt| attempt.progress == Progress::Failed(Cause::Unreachable));
    if let Some(index) = unreachable.or_else(|| oldest(|attempt| !attempt.may_have_left())) {
        message.attempts.remove(index);
    }
}

pub(super) fn on_answer(tx: &mut Transaction<'_>, answer: Answer) {
    let Answer { attempt: id, outcome, ids, error } = answer;
    let early = messages::update(tx, id.message, |tx, message| {
        let attempt = message.attempt_mut(id.number)?;
        // A holder that lost its lease may still learn the answer.
        let is_late = attempt.progress == Progress::Unconfirmed && outcome != Outcome::Unknown;
        if attempt.progress != Progress::Claimed && !is_late {
            return None;
        }
        attempt.error = error;
        attempt.parts = ids.iter().map(|id| Part { id: id.clone(), receipt_id: None }).collect();
        let carrier = attempt.carrier.clone();
        if outcome == Outcome::Accepted {
            // SMS belong to no application.
            usage::count(tx, "", Meter::SmsParts, attempt.billed_parts.into());
        }
        match outcome {
            Outcome::Accepted => on_accepted(tx, message, id.number),
            Outcome::Unknown => on_unanswered(tx, message, id.number),
            Outcome::NotSent(cause) => on_not_sent(tx, message, id.number, cause),
        }
        (!matches!(outcome, Outcome::NotSent(_))).then_some(carrier)
    });
    if let Some(carrier) = early.flatten() {
        receipts::on_ids_known(tx, &carrier, id, &ids);
    }
}

/// Sets an attempt's progress, and returns it as it is then.
fn advance(
    tx: &Transaction<'_>,
    message: &mut Message,
    number: u32,
    progress: Progress,
) -> Option<Attempt> {
    let attempt = message.attempt_mut(number)?;
    (attempt.progress, attempt.updated_at) = (progress, tx.at);
    let awaits_receipt = attempt.has_receipts && attempt.fallback == Fallback::Untried;
    match progress {
        Progress::Claimed | Progress::Unconfirmed => {}
        Progress::Accepted if awaits_receipt => {}
        Progress::Accepted | Progress::Delivered | Progress::Failed(_) => attempt.resend_at = None,
    }
    Some(attempt.clone())
}

fn on_accepted(tx: &mut Transaction<'_>, message: &mut Message, number: u32) {
    let Some(attempt) = advance(tx, message, number, Progress::Accepted) else { return };
    counters::update(tx, message, Some(&attempt), |counters| counters.accepted += 1);
    if !attempt.has_receipts {
        carriers::observe(tx, &attempt.carrier, message.to.country, true);
    }
}

fn on_unanswered(tx: &mut Transaction<'_>, message: &mut Message, number: u32) {
    if let Some(attempt) = message.attempt_mut(number) {
        attempt.parts.push(Part::default());
    }
    let Some(attempt) = advance(tx, message, number, Progress::Unconfirmed) else { return };
    counters::update(tx, message, Some(&attempt), |counters| counters.unanswered += 1);
    carriers::observe(tx, &attempt.carrier, message.to.country, false);
}

fn on_not_sent(tx: &mut Transaction<'_>, message: &mut Message, number: u32, cause: Cause) {
    let Some(attempt) = advance(tx, message, number, Progress::Failed(cause)) else { return };
    counters::refund(tx, message, &attempt);
    if let Some(attempt) = message.attempt_mut(number) {
        (attempt.cost, attempt.parts) = (0, Vec::new());
    }
    count_failure(tx, message, &attempt, cause);
    let backoff = BACKOFF.delay(number);
    match (cause, attempt.fallback) {
        (Cause::Unreachable | Cause::Rejected, Fallback::Untried) => {
            requeue(tx, message, number, Duration::ZERO);
        }
        (Cause::Unreachable, _) | (Cause::Rejected, Fallback::Tried) => {
            requeue(tx, message, number, backoff);
        }
        _ => {}
    }
}

/// Ends an attempt that was accepted or unconfirmed, because the phone has the text.
pub(super) fn on_delivered(tx: &mut Transaction<'_>, message: &mut Message, number: u32) {
    let Some(attempt) = advance(tx, message, number, Progress::Delivered) else { return };
    let is_quick = tx.at.since(message.send_at) <= QUICK;
    counters::update(tx, message, Some(&attempt), |counters| {
        counters.delivered += 1;
        counters.delivered_quickly += u32::from(is_quick);
    });
    carriers::observe(tx, &attempt.carrier, message.to.country, true);
    message.give_up(Cause::Cancelled);
}

/// Ends an attempt that was accepted or unconfirmed, because a receipt says that it failed.
pub(super) fn on_undelivered(
    tx: &mut Transaction<'_>,
    message: &mut Message,
    number: u32,
    cause: Cause,
) {
    let Some(attempt) = advance(tx, message, number, Progress::Failed(cause)) else { return };
    count_failure(tx, message, &attempt, cause);
    let is_worth_another = cause == Cause::Rejected || message.category.kind == Kind::Code;
    if is_worth_another && attempt.fallback == Fallback::Untried {
        requeue(tx, message, number, Duration::ZERO);
    }
}

fn count_failure(tx: &mut Transaction<'_>, message: &Message, attempt: &Attempt, cause: Cause) {
    counters::update(tx, message, Some(attempt), |counters| counters.add_failure(cause));
    if !matches!(cause, Cause::InvalidNumber | Cause::Busy | Cause::NoAnswer) {
        carriers::observe(tx, &attempt.carrier, message.to.country, false);
    }
}

/// Queues a message again after its attempt `number`, unless another has taken over.
fn requeue(tx: &Transaction<'_>, message: &mut Message, number: u32, pause: Duration) {
    let is_last = message.attempts.last().is_some_and(|last| last.number == number);
    if is_last && message.given_up.is_none() && message.departures() < departures_max(message) {
        message.due_at = Some(tx.at + pause);
    }
}

/// Handles the timer of a message.
pub(super) fn on_deadline(tx: &mut Transaction<'_>, id: MessageId) {
    if let Some(message) = messages::get(tx, id).filter(|it| it.send_at + KEEP_FOR <= tx.at) {
        return messages::remove(tx, &message);
    }
    messages::update(tx, id, |tx, message| {
        if message.due_at.is_some() && message.expires_at <= tx.at {
            queue::give_up(tx, message, Cause::Expired);
        } else {
            resend_if_overdue(tx, message);
        }
    });
}

fn resend_if_overdue(tx: &mut Transaction<'_>, message: &mut Message) {
    let Some(attempt) = message.attempts.last_mut() else { return };
    if attempt.resend_at.take_if(|at| *at <= tx.at).is_none() {
        return;
    }
    let attempt = attempt.clone();
    counters::update(tx, message, Some(&attempt), |counters| counters.overdue += 1);
    if attempt.progress == Progress::Accepted {
        carriers::observe(tx, &attempt.carrier, message.to.country, false);
    }
    requeue(tx, message, attempt.number, Duration::ZERO);
}

/// Attempts whose holder has been replaced before it recorded their answers.
pub(super) fn orphans(rows: &dyn View, state: &State, limit: usize) -> Vec<AttemptId> {
    let Some(current) = Dispatch::epoch(state) else { return Vec::new() };
    let claims = CLAIMS.list(rows, &[], limit).into_iter();
    claims.take_while(|(epoch, _)| *epoch < current).map(|(_, attempt)| attempt).collect()
}

pub(super) fn doubt_orphans(tx: &mut Transaction<'_>) {
    for attempt in orphans(tx, tx.state(), EXPIRE_MAX) {
        let error = "the node that submitted it was lost".into();
        on_answer(tx, Answer { attempt, outcome: Outcome::Unknown, ids: Vec::new(), error });
    }
}
