//! Idempotency keys: the result for a client key is retained for a while, so that a retry has no
//! second effect. Keys are stored in time buckets; the current and previous ones are searched,
//! older ones are dropped whole.

use proto::{
    im::{
        UserId,
        id::{ClientKey, ConversationId, Sequence},
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    key::{self, Key, table},
    model::limit::KEYS_KEPT,
    scan::Scan,
    tx::Tx,
};

/// What was done for a key.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum CompletedRequest {
    /// A message was sent.
    Sent { seq: Sequence, at: LogTime },
    /// A counter was counted to this.
    Counted { value: i64 },
}

/// The bucket of a time.
pub(crate) fn bucket(at: LogTime) -> u64 {
    at.0 / u64::try_from(KEYS_KEPT.as_millis()).unwrap_or(u64::MAX)
}

/// What was done for a key, if it is known.
pub(crate) fn find(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    user: &UserId,
    key: ClientKey,
) -> Option<CompletedRequest> {
    let bucket = bucket(tx.at);
    let look = |bucket| tx.read(&key::completed_request(bucket, conversation, user, key));
    look(bucket).or_else(|| bucket.checked_sub(1).and_then(look))
}

/// Remembers what was done for a key.
pub(crate) fn remember(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    user: &UserId,
    key: ClientKey,
    done: &CompletedRequest,
) {
    tx.put(key::completed_request(bucket(tx.at), conversation, user, key), done);
}

/// When the keys of a bucket are forgotten.
pub(crate) fn forgotten_at(bucket: u64) -> LogTime {
    let length = u64::try_from(KEYS_KEPT.as_millis()).unwrap_or(u64::MAX);
    LogTime(bucket.saturating_add(2).saturating_mul(length))
}

/// Forgets up to `budget` keys whose time is over; returns how many.
pub(crate) fn forget(tx: &mut Tx<'_>, budget: usize) -> usize {
    let oldest_kept = bucket(tx.at).saturating_sub(1);
    let prefix = Key::of(table::DONE).bytes();
    let outdated = Scan::new(tx, prefix.as_slice()).below(oldest_kept);
    let keys = outdated.keys(budget, |rest| Some([prefix.as_slice(), rest.raw()].concat()));
    let forgotten = keys.len();
    keys.into_iter().for_each(|key| tx.remove_key(key));
    forgotten
}
