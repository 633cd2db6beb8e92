//! The ledger against the log: what a device promised has arrived, once and in order.

use std::collections::BTreeMap;

use sdk_core::{
    ids::Cmid,
    model::Content,
    record::{ChangeOutcome, SendOutcome, Stored},
};

use super::truth;
use crate::{
    Chat, DeviceName, Rule, Violation, device::Device, environment::Environment, ledger::Promise,
};

pub(super) fn check(outside: &Environment, device: &Device) -> Result<(), Violation> {
    let name = device.name;
    let Stored { outgoing, changes, .. } = device.store.load()?;

    let waiting = outgoing.iter().find(|own| !matches!(own.outcome, Some(SendOutcome::Failed(_))));
    Rule::Settles.check(waiting.is_none(), || format!("the outbox of {name} holds {waiting:?}"))?;
    let waiting = changes.iter().find(|own| !matches!(own.outcome, Some(ChangeOutcome::Failed(_))));
    Rule::Settles.check(waiting.is_none(), || format!("the outbox of {name} holds {waiting:?}"))?;

    let failed: Vec<Vec<u8>> = outgoing.into_iter().map(|record| record.cmid).collect();
    check_promises(outside, name, device.user, &failed)
}

/// `failed` has the `cmid` of each message that the device shows as refused.
pub(super) fn check_promises(
    outside: &Environment,
    name: DeviceName,
    user: &str,
    failed: &[Vec<u8>],
) -> Result<(), Violation> {
    let promises = outside.ledger.promises.iter().filter(|(own, _)| *own == name);
    let promises: Vec<&Promise> = promises.map(|(_, promise)| promise).collect();
    let is_discarded = |cmid: &Cmid| {
        promises.iter().any(|promise| matches!(promise, Promise::Discard(own) if own == cmid))
    };

    // Messages are found by their text, since a `cmid` that changes is among the possible faults.
    let mut stored: BTreeMap<(String, String), Vec<u64>> = BTreeMap::new();
    for (chat, message) in outside.server.log.messages() {
        let word = Content::from(message.content).plain_text();
        stored.entry((chat, word)).or_default().push(message.seq);
    }

    check_changes(outside, name, &promises)?;

    let mut newest: BTreeMap<Chat, u64> = BTreeMap::new();
    for promise in &promises {
        if let Promise::Read { chat, seq } = promise {
            let state = truth::conversation(outside, user, chat)?;
            let is_read = state.is_none_or(|state| state.read >= *seq);
            Rule::NothingLost.check(is_read, || format!("{name} read {chat} up to {seq}"))?;
        }

        let Promise::Send { chat, cmid, word } = promise else { continue };
        let places = stored.remove(&((*chat).to_owned(), word.clone())).unwrap_or_default();
        let evidence = || format!("{word} of {name} is at {places:?} in {chat}");
        Rule::NothingDoubled.check(places.len() <= 1, evidence)?;
        if is_discarded(cmid) {
            continue;
        }

        let is_shown_as_failed = failed.iter().any(|own| own == cmid);
        Rule::NothingLost.check(is_shown_as_failed || places.len() == 1, evidence)?;
        if let Some(seq) =
            places.first().filter(|_| !outside.ledger.refused.contains(cmid.as_slice()))
        {
            let before = newest.insert(chat, *seq);
            Rule::InOrder.check(before < Some(*seq), evidence)?;
        }
    }
    Ok(())
}

/// Each change has reached the server, and no request has had its effect twice.
fn check_changes(
    outside: &Environment,
    name: DeviceName,
    promises: &[&Promise],
) -> Result<(), Violation> {
    let effects = &outside.server.log.effects;
    let doubled = effects.iter().find(|(_, count)| **count > 1);
    Rule::NothingDoubled.check(doubled.is_none(), || format!("key and effects: {doubled:?}"))?;

    for (place, promise) in promises.iter().enumerate() {
        let Promise::Change { chat, seq, key, .. } = promise else { continue };
        let is_released = promises.iter().skip(place + 1).any(|later| match later {
            Promise::Discard(own) => own == key,
            Promise::Change { chat: own_chat, seq: own_seq, is_recall, .. } => {
                *is_recall && own_chat == chat && own_seq == seq
            }
            Promise::Send { .. } | Promise::Read { .. } => false,
        });
        Rule::NothingLost.check(is_released || effects.contains_key(key), || {
            format!("the change of {seq} in {chat} by {name} has not arrived")
        })?;
    }
    Ok(())
}
