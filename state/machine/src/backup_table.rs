//! The last backup, which [`State`](crate::State) keeps in memory.

use proto::time::LogTime;
use serde::{Deserialize, Serialize};

use crate::Table;

/// The tag of the domain of backups.
pub const TAG: u8 = 36;
/// One row.
pub const LAST: Table<StoredBackup> = Table::with_tag(TAG, 0);

/// A whole backup, which a leader has confirmed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct StoredBackup {
    /// When it was reported, by the wall clock: monitoring compares it with its own.
    pub at: LogTime,
    /// The last log entry in it.
    pub index: u64,
}
