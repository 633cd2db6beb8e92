//! Which node has rid its files of which erasures.
//!
//! Erasures are numbered as they end, so one number for each node says how far it is.

use alloc::{collections::BTreeSet, vec, vec::Vec};

use proto::{id::NodeId, im::UserId, store::View};
use serde_json::json;
use state_machine::{
    Table, Transaction,
    erasure_table::{ERASURES, PURGES, UNPURGED, Unpurged, of_user, purged_by},
};

use super::{Erasure, Erasures, ROWS_MAX};
use crate::{callbacks, callbacks::Kind};

/// The number of the last erasure that has ended, under the empty key.
const LAST_ERASED: Table<u64> = Table::of::<Erasures>(2);

/// What a compaction that begins now reports in
/// [`ErasureCommand::Purged`](super::ErasureCommand::Purged).
#[must_use]
pub fn last_erased(rows: &dyn View) -> u64 {
    LAST_ERASED.get(rows, &[]).unwrap_or(0)
}

/// Whether any erasure waits for any node.
#[must_use]
pub fn is_purge_pending(rows: &dyn View) -> bool {
    !UNPURGED.list(rows, &[], 1).is_empty()
}

/// Those of the `members` for which an erasure waits.
#[must_use]
pub fn nodes_awaited(
    rows: &dyn View,
    erasure: &Erasure,
    members: &BTreeSet<NodeId>,
) -> Vec<NodeId> {
    let number = erasure.number.filter(|_| erasure.purged_at.is_none()).unwrap_or(0);
    members.iter().copied().filter(|node| purged_by(rows, *node) < number).collect()
}

/// Whether [`ErasureCommand::Settle`](super::ErasureCommand::Settle) would change anything.
#[must_use]
pub fn can_settle(rows: &dyn View, members: &BTreeSet<NodeId>) -> bool {
    let oldest = UNPURGED.list(rows, &[], 1).pop();
    oldest.is_some_and(|oldest| oldest.number <= purged_by_all(rows, members))
}

pub(super) fn on_erased(tx: &mut Transaction<'_>, user: &UserId) {
    let Some(erasure) = of_user(tx, user) else { return };
    let number = last_erased(tx) + 1;
    let erased_at = tx.at;

    let erasure = Erasure { erased_at: Some(erased_at), number: Some(number), ..erasure };
    ERASURES.put(tx, user.as_str().as_bytes(), &erasure);
    UNPURGED.put(tx, &number.to_be_bytes(), &Unpurged { number, user: user.clone(), erased_at });
    LAST_ERASED.put(tx, &[], &number);

    callbacks::report(tx, Kind::AccountErased, Some(user), || json!({}));
    tx.emit::<Erasures>(vec![()]);
}

pub(super) fn record(tx: &mut Transaction<'_>, node: NodeId, up_to: u64) {
    let up_to = up_to.min(last_erased(tx));
    if up_to > purged_by(tx, node) {
        PURGES.put(tx, &node.0.to_be_bytes(), &up_to);
    }
}

pub(super) fn settle(tx: &mut Transaction<'_>, members: &BTreeSet<NodeId>) {
    let up_to = purged_by_all(tx, members);
    let oldest = UNPURGED.list(tx, &[], ROWS_MAX);

    for Unpurged { number, user, .. } in oldest.into_iter().filter(|one| one.number <= up_to) {
        UNPURGED.remove(tx, &number.to_be_bytes());
        let Some(erasure) = of_user(tx, &user) else { continue };
        let erasure = Erasure { purged_at: Some(tx.at), ..erasure };
        ERASURES.put(tx, user.as_str().as_bytes(), &erasure);
        callbacks::report(tx, Kind::AccountPurged, Some(&user), || json!({}));
    }
}

fn purged_by_all(rows: &dyn View, members: &BTreeSet<NodeId>) -> u64 {
    members.iter().map(|node| purged_by(rows, *node)).min().unwrap_or(0)
}
