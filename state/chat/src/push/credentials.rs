//! What all nodes must share to speak to push services.

use alloc::vec::Vec;

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction};

use super::Push;

/// Under the empty key. It is not sealed, because subscriptions are bound to it and must outlive
/// every secret that operators rotate.
const SEED: Table<[u8; 32]> = Table::of::<Push>(7);
/// Under the empty key.
const APNS_TOKEN: Table<SealedToken> = Table::of::<Push>(8);

/// A provider token that only nodes with the cluster's secret can read.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SealedToken {
    /// When it was signed.
    pub issued_at: LogTime,
    /// The ciphertext.
    pub sealed: Vec<u8>,
}

/// The random bytes from which the VAPID key and collapse ids are made.
#[must_use]
pub fn seed(rows: &dyn View) -> Option<[u8; 32]> {
    SEED.get(rows, &[])
}

/// The APNs token that was kept last.
#[must_use]
pub fn apns_token(rows: &dyn View) -> Option<SealedToken> {
    APNS_TOKEN.get(rows, &[])
}

pub(super) fn set_seed(tx: &mut Transaction<'_>, bytes: [u8; 32]) {
    if seed(tx).is_none() {
        SEED.put(tx, &[], &bytes);
    }
}

pub(super) fn keep_token(tx: &mut Transaction<'_>, token: &SealedToken) {
    APNS_TOKEN.put(tx, &[], token);
}
