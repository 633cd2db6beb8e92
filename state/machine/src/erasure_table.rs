//! Who is erased, and which node owes a purge. The rules are those of the domain of erasures; other
//! domains and the store of bytes read these rows.

use proto::{id::NodeId, im::UserId, store::View, time::LogTime};
use serde::{Deserialize, Serialize};

use crate::Table;

/// The tag of the domain of erasures.
pub const TAG: u8 = 45;

/// By user.
pub const ERASURES: Table<Erasure> = Table::with_tag(TAG, 0);
/// By number.
pub const UNPURGED: Table<Unpurged> = Table::with_tag(TAG, 3);
/// By node: the number of the last erasure that its files are rid of.
pub const PURGES: Table<u64> = Table::with_tag(TAG, 4);

/// The erasure of a person. The row stays for good, since a restore needs it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Erasure {
    pub user: UserId,
    /// When it was asked for.
    pub requested_at: LogTime,
    /// Since when no row has their data.
    pub erased_at: Option<LogTime>,
    /// Since when no member's files have it.
    pub purged_at: Option<LogTime>,
    /// Its place among those that are erased, from 1.
    pub number: Option<u64>,
}

impl Erasure {
    /// Its state, as the API names it.
    #[must_use]
    pub const fn state_name(&self) -> &'static str {
        match (self.erased_at, self.purged_at) {
            (None, _) => "erasing",
            (Some(_), None) => "erased",
            (Some(_), Some(_)) => "purged",
        }
    }
}

/// An erasure that is `erased`.
#[derive(Serialize, Deserialize)]
pub struct Unpurged {
    /// As [`Erasure::number`].
    pub number: u64,
    /// Who was erased.
    pub user: UserId,
    /// As [`Erasure::erased_at`].
    pub erased_at: LogTime,
}

/// The erasure of a person, in whatever state.
#[must_use]
pub fn of_user(rows: &dyn View, user: &UserId) -> Option<Erasure> {
    ERASURES.get(rows, user.as_str().as_bytes())
}

/// When the oldest erasure ended that waits for a node.
#[must_use]
pub fn purge_owed_since(rows: &dyn View, node: NodeId) -> Option<LogTime> {
    let first = purged_by(rows, node).saturating_add(1);
    UNPURGED.page(rows, &[], &first.to_be_bytes(), 1).pop().map(|oldest| oldest.erased_at)
}

/// The number of the last erasure that a node's files are rid of.
#[must_use]
pub fn purged_by(rows: &dyn View, node: NodeId) -> u64 {
    PURGES.get(rows, &node.0.to_be_bytes()).unwrap_or(0)
}
