//! What a node tells the others about its log, rows and disk.

use proto::id::NodeId;
use serde::{Deserialize, Serialize};

use super::sums::SumAt;
use crate::log::{EntryId, Vote};

/// A node's answer. It crosses the mesh between different programs, so new fields come last.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(crate) struct Checkup {
    pub(crate) vote: Option<Vote>,
    pub(crate) last: Option<EntryId>,
    /// The voters, or the old and the new ones during a change.
    pub(crate) voters: Vec<Vec<NodeId>>,
    pub(crate) is_recovering: bool,
    pub(crate) is_short_of_space: bool,
    pub(crate) sums: Vec<SumAt>,
}
