//! Leases: the right of one node to run a job.

use serde::{Deserialize, Serialize};

use crate::{id::NodeId, time::LogTime};

/// The node that runs a job or an egress.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Lease {
    pub node: NodeId,
    /// Fencing token, greater than all earlier epochs of its domain: reports under an older one
    /// are ignored.
    pub epoch: u64,
    pub since: LogTime,
}
