//! Matching delivery receipts to the parts that they are about.
//!
//! A receipt is matched by our own reference, by the carrier's id as it is written, or by that id
//! as a number in the other base. One that comes before the answer to its submission waits for it.
//! If that answer is lost, the recipient's number is all that is left to go by.

use alloc::{
    format,
    string::{String, ToString as _},
    vec,
    vec::Vec,
};
use core::time::Duration;

use proto::{store::View, time::LogTime};
use state_machine::{Table, Transaction, key};

use super::{
    Attempt, AttemptId, Delivery, Message, Part, Progress, Receipt, Sms, SmsEvent, attempts, calls,
    carriers,
    messages::{self, CLAIMS},
    rows::{self, EXPIRE_MAX, Number, Timer, table},
};

/// Most receipts that wait for the answer to a submission.
const EARLY_MAX: u32 = 10_000;
/// How long they wait; as long as a carrier may take to answer.
const EARLY_KEPT_FOR: Duration = Duration::from_mins(2);
/// How many of a number's newest messages are searched for one whose answer is lost.
const SEARCHED_MAX: usize = 32;

/// By carrier and canonical id: the attempt, and the part's place in it.
const PARTS: Table<Place> = table(Number::Parts);
/// By carrier and reference or canonical id, with the end of the wait.
const EARLY: Table<(LogTime, Receipt)> = table(Number::EarlyReceipts);

type Place = (AttemptId, usize);

enum Match {
    Open(Place),
    Repeated,
    None,
}

/// An id without what notations differ in: leading zeros, dashes and the case of hex digits.
fn canonical(id: &str) -> String {
    let digits = id.strip_prefix("0x").unwrap_or(id);
    if digits.is_empty() || !digits.bytes().all(|byte| byte.is_ascii_hexdigit() || byte == b'-') {
        return id.into();
    }
    let digits = digits.replace('-', "").to_ascii_lowercase();
    Some(digits.trim_start_matches('0')).filter(|rest| !rest.is_empty()).unwrap_or("0").into()
}

/// The canonical ids that may mean the same as `id`, the likeliest first. The relation is
/// symmetric.
fn notations(id: &str) -> Vec<String> {
    let id = canonical(id);
    let as_hex = id.parse().ok().map(|number: u128| format!("{number:x}"));
    let as_decimal = u128::from_str_radix(&id, 16).ok().map(|number| number.to_string());
    let others = [as_hex, as_decimal].into_iter().flatten().filter(|other| *other != id);
    [id.clone()].into_iter().chain(others).collect()
}

pub(super) fn on_receipt(tx: &mut Transaction<'_>, receipt: Receipt) {
    match find(tx, &receipt, true) {
        Match::None if may_wait(tx) => keep_early(tx, receipt),
        _ => settle(tx, &receipt),
    }
}

/// Indexes an attempt's parts, and applies the receipts that came before their ids were known.
pub(super) fn on_ids_known(
    tx: &mut Transaction<'_>,
    carrier: &str,
    attempt: AttemptId,
    ids: &[String],
) {
    for (index, id) in ids.iter().enumerate() {
        PARTS.put(tx, &key(&[carrier, &canonical(id)]), &(attempt, index));
    }
    if rows::totals(tx).early_receipts == 0 {
        return;
    }
    for name in ids.iter().flat_map(|id| notations(id)).chain([attempt.to_string()]) {
        let key = key(&[carrier, &name]);
        let Some((_, receipt)) = EARLY.get(tx, &key) else { continue };
        if matches!(find(tx, &receipt, true), Match::Open(_)) {
            give_up_waiting(tx, &key);
        }
    }
}

pub(super) fn forget_parts(tx: &mut Transaction<'_>, message: &Message) {
    for attempt in &message.attempts {
        for part in &attempt.parts {
            let key = key(&[&attempt.carrier, &canonical(&part.id)]);
            // Carriers use ids again.
            if PARTS.get(tx, &key).is_some_and(|(owner, _)| owner.message == message.id) {
                PARTS.remove(tx, &key);
            }
        }
    }
}

fn is_any_answer_outstanding(rows: &dyn View) -> bool {
    !CLAIMS.list(rows, &[], 1).is_empty()
}

fn may_wait(rows: &dyn View) -> bool {
    is_any_answer_outstanding(rows) && rows::totals(rows).early_receipts < EARLY_MAX
}

/// Whether receipts wait although no answer is outstanding.
pub(super) fn wait_in_vain(rows: &dyn View) -> bool {
    rows::totals(rows).early_receipts > 0 && !is_any_answer_outstanding(rows)
}

pub(super) fn settle_early(tx: &mut Transaction<'_>) {
    if wait_in_vain(tx) {
        for (_, receipt) in EARLY.list(tx, &[], EXPIRE_MAX) {
            give_up_waiting(tx, &early_key(&receipt));
        }
    }
}

fn early_key(receipt: &Receipt) -> Vec<u8> {
    let name = receipt.reference.map_or_else(|| canonical(&receipt.id), |it| it.to_string());
    key(&[&receipt.carrier, &name])
}

fn keep_early(tx: &mut Transaction<'_>, receipt: Receipt) {
    let (key, until) = (early_key(&receipt), tx.at + EARLY_KEPT_FOR);
    if EARLY.get(tx, &key).is_some() {
        return count_repeated(tx, &receipt);
    }
    EARLY.put(tx, &key, &(until, receipt));
    Timer::EarlyReceipt(key).set(tx, until);
    rows::update_totals(tx, |totals| totals.early_receipts += 1);
}

/// Takes an early receipt out of its table, and applies or counts it.
pub(super) fn give_up_waiting(tx: &mut Transaction<'_>, key: &[u8]) {
    let Some((until, receipt)) = EARLY.get(tx, key) else { return };
    EARLY.remove(tx, key);
    Timer::EarlyReceipt(key.to_vec()).clear(tx, until);
    rows::update_totals(tx, |totals| {
        totals.early_receipts = totals.early_receipts.saturating_sub(1);
    });
    settle(tx, &receipt);
}

/// Applies a receipt by the best evidence there is, or counts it.
fn settle(tx: &mut Transaction<'_>, receipt: &Receipt) {
    let mut found = find(tx, receipt, true);
    if matches!(found, Match::None) {
        found = find_by_number(tx, receipt);
    }
    if matches!(found, Match::None) {
        // Some carriers name the sender where the recipient belongs.
        found = find(tx, receipt, false);
    }
    match found {
        Match::Open(place) => apply(tx, place, receipt),
        Match::Repeated => count_repeated(tx, receipt),
        Match::None => {
            carriers::update(tx, &receipt.carrier, |state| {
                state.receipts_unmatched = state.receipts_unmatched.saturating_add(1);
            });
            tx.emit::<Sms>(vec![SmsEvent::ReceiptUnmatched]);
        }
    }
}

fn count_repeated(tx: &mut Transaction<'_>, receipt: &Receipt) {
    carriers::update(tx, &receipt.carrier, |state| {
        state.receipts_repeated = state.receipts_repeated.saturating_add(1);
    });
}

/// Looks for the part by reference or id; with `checks_number` only among those to its recipient.
fn find(rows: &dyn View, receipt: &Receipt, checks_number: bool) -> Match {
    let part_at = |place @ (id, index): Place| {
        let message = messages::get(rows, id.message)?;
        let attempt = message.attempt(id.number).filter(|it| it.carrier == receipt.carrier)?;
        let is_for_other = receipt.suffix.is_some_and(|suffix| suffix != message.to.suffix);
        let part = attempt.parts.get(index).filter(|_| !(checks_number && is_for_other))?;
        Some((place, part.clone()))
    };
    let by_id = |id: &String| PARTS.get(rows, &key(&[&receipt.carrier, id]));
    let places = match receipt.reference {
        Some(attempt) => vec![(attempt, 0)],
        None => notations(&receipt.id).iter().filter_map(by_id).collect(),
    };
    choose(receipt, &places.into_iter().filter_map(part_at).collect::<Vec<_>>())
}

/// Looks for the oldest part to the receipt's recipient whose id was never learnt.
fn find_by_number(rows: &dyn View, receipt: &Receipt) -> Match {
    let Some(suffix) = receipt.suffix else { return Match::None };
    let mut parts = Vec::new();
    for message in messages::page(rows, Some(suffix), None, SEARCHED_MAX).iter().rev() {
        for attempt in message.attempts.iter().filter(|it| it.carrier == receipt.carrier) {
            let id = AttemptId { message: message.id, number: attempt.number };
            let nameless = attempt.parts.iter().enumerate().filter(|(_, part)| part.id.is_empty());
            parts.extend(nameless.map(|(index, part)| ((id, index), part.clone())));
        }
    }
    let is_candidate = |part: &Part| part.receipt_id.as_ref().is_none_or(|id| *id == receipt.id);
    parts.retain(|(_, part)| is_candidate(part));
    choose(receipt, &parts)
}

fn choose(receipt: &Receipt, parts: &[(Place, Part)]) -> Match {
    let is_repeated = parts.iter().any(|(_, part)| part.receipt_id.as_ref() == Some(&receipt.id));
    match parts.iter().find(|(_, part)| part.receipt_id.is_none()) {
        Some((place, _)) if !is_repeated => Match::Open(*place),
        _ if parts.is_empty() => Match::None,
        _ => Match::Repeated,
    }
}

fn apply(tx: &mut Transaction<'_>, (id, index): Place, receipt: &Receipt) {
    messages::update(tx, id.message, |tx, message| {
        if let Delivery::Answered { seconds } = receipt.delivery
            && message.category.is_call()
        {
            calls::set_duration(tx, message.id, seconds);
        }

        let attempt = message.attempt_mut(id.number)?;
        attempt.parts.get_mut(index)?.receipt_id = Some(receipt.id.clone());
        if !matches!(attempt.progress, Progress::Accepted | Progress::Unconfirmed) {
            return None;
        }
        match receipt.delivery {
            Delivery::Failed(cause) => {
                attempt.error.clone_from(&receipt.error);
                attempts::on_undelivered(tx, message, id.number, cause);
            }
            Delivery::Delivered | Delivery::Answered { .. } => {
                if has_all_receipts(attempt) {
                    attempts::on_delivered(tx, message, id.number);
                }
            }
        }
        Some(())
    });
}

fn has_all_receipts(attempt: &Attempt) -> bool {
    attempt.parts.iter().all(|part| part.receipt_id.is_some())
}
