//! The keys of a user's latest requests, with what came of each. Sends have keys of their own, in
//! `idempotency`, which are cheaper and not limited in number.

use alloc::vec::Vec;
use core::time::Duration;

use proto::{
    im::{ClientKey, Reject, UserId},
    level::Rule,
    store::{Batch, View},
    time::LogTime,
};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{
    actor,
    expiry::{self, ExpiryTask},
    key,
    model::{
        ChatEvent, ChatReply,
        command::RequestKey,
        limit::{KEYS_KEPT, REQUEST_KEYS_MAX},
    },
    tx::{self, Tx},
};

/// Housekeeping waits this much longer than it must, so that it comes once a day and not for each
/// key.
const SWEEP_DELAY: Duration = Duration::from_hours(24);
/// How many rows a key has.
const ROWS_EACH: usize = 2;

/// What came of a key.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Outcome {
    /// The request with this digest succeeded.
    Replied { digest: [u8; 8], reply: ChatReply },
    /// The scheduled message with this key was sent.
    ScheduledSent,
    /// The request with this digest succeeded as a command of another domain, with this output.
    Applied { digest: [u8; 8], output: Vec<u8> },
}

/// A user's request that another domain applies, such as a call or a report. Its key is one of the
/// user's keys, and so has their limit and lifetime, and goes with the account.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct KeyedRequest {
    /// In whose name it is made.
    pub user: UserId,
    pub request: RequestKey,
}

impl KeyedRequest {
    /// The output that it had before, if this is a repetition.
    ///
    /// # Errors
    /// The key was used for another request.
    pub fn first_output<T: DeserializeOwned>(&self, view: &dyn View) -> Result<Option<T>, Reject> {
        match tx::read(view, &key::request_key(&self.user, self.request.key)) {
            Some(Outcome::Applied { digest, output }) if digest == self.request.digest => {
                postcard::from_bytes(&output).map(Some).map_err(|_| Reject::KeyUsed)
            }
            Some(_) => Err(Reject::KeyUsed),
            None => Ok(None),
        }
    }

    /// Remembers that it succeeded, unless the account is gone. `output` must hold nobody's words,
    /// since only this user's erasure removes it.
    pub fn remember<T: Serialize>(
        &self,
        view: &dyn View,
        at: LogTime,
        output: &T,
        batch: &mut Batch,
    ) -> Vec<ChatEvent> {
        let mut tx = Tx::new(view, batch, at, Rule::RequestGuards.level());
        if actor::existing(&tx, &self.user).is_ok()
            && let Ok(output) = postcard::to_vec(output)
        {
            let outcome = Outcome::Applied { digest: self.request.digest, output };
            remember(&mut tx, &self.user, self.request.key, &outcome);
        }

        let (written, events) = tx.finish();
        batch.merge(written);
        events
    }
}

/// The numbers of a user's keys, in the order of their use.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct KeyRange {
    oldest: u64,
    next: u64,
}

/// The reply that a request got before, if its key is known.
pub(crate) fn first_reply(
    view: &dyn View,
    user: &UserId,
    request: RequestKey,
) -> Result<Option<ChatReply>, Reject> {
    match tx::read(view, &key::request_key(user, request.key)) {
        Some(Outcome::Replied { digest, reply }) if digest == request.digest => Ok(Some(reply)),
        Some(Outcome::Replied { .. } | Outcome::Applied { .. }) => Err(Reject::KeyUsed),
        // A `cmid` may have been the key of the request that scheduled it, which is judged anew.
        Some(Outcome::ScheduledSent) | None => Ok(None),
    }
}

/// Whether a user's scheduled message with this key was sent lately.
pub(crate) fn is_scheduled_sent(tx: &Tx<'_>, user: &UserId, key: ClientKey) -> bool {
    tx.read(&key::request_key(user, key)) == Some(Outcome::ScheduledSent)
}

/// Remembers what came of a key. The user's oldest key makes room, if need be.
pub(crate) fn remember(tx: &mut Tx<'_>, user: &UserId, key: ClientKey, outcome: &Outcome) {
    let is_known = tx.has(&key::request_key(user, key));
    if !is_known || *outcome == Outcome::ScheduledSent {
        tx.put(key::request_key(user, key), outcome);
    }
    if is_known {
        return;
    }

    let now = tx.at;
    let mut range = tx.read(&key::request_key_range(user)).unwrap_or_default();
    if range.oldest == range.next {
        expiry::schedule(tx, now + KEYS_KEPT + SWEEP_DELAY, &ExpiryTask::RequestKeys(user.clone()));
    } else if range.next - range.oldest >= REQUEST_KEYS_MAX {
        remove_oldest(tx, user, &mut range);
        tx.emit(ChatEvent::RequestKeyEvicted);
    }

    tx.put(key::request_key_order(user, range.next), &(key, now));
    range.next += 1;
    tx.put(key::request_key_range(user), &range);
}

/// Forgets a user's keys whose time is over. Returns how many rows that took, and whether it is
/// done.
pub(crate) fn forget_old(tx: &mut Tx<'_>, user: &UserId, budget: usize) -> (usize, bool) {
    let Some(mut range) = tx.read(&key::request_key_range(user)) else { return (1, true) };
    let mut used = 0;
    while let Some((_, used_at)) = tx.read(&key::request_key_order(user, range.oldest)) {
        let kept_until = used_at + KEYS_KEPT;
        let is_kept = kept_until > tx.at;
        if is_kept {
            expiry::schedule(tx, kept_until + SWEEP_DELAY, &ExpiryTask::RequestKeys(user.clone()));
        }
        if is_kept || used >= budget {
            tx.put(key::request_key_range(user), &range);
            return (used, is_kept);
        }

        remove_oldest(tx, user, &mut range);
        used += ROWS_EACH;
    }

    tx.remove(key::request_key_range(user));
    (used, true)
}

fn remove_oldest(tx: &mut Tx<'_>, user: &UserId, range: &mut KeyRange) {
    let row = key::request_key_order(user, range.oldest);
    if let Some((key, _)) = tx.read(&row) {
        tx.remove(key::request_key(user, key));
    }
    tx.remove(row);
    range.oldest += 1;
}
