//! Cluster members and their raft roles.

use std::{collections::BTreeMap, fmt};

use proto::id::NodeId;
use serde::{Deserialize, Serialize};

/// Where a node is reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct Member {
    /// Node links, `host:port` (UDP).
    pub address: String,
    /// The URL of the node's HTTP endpoint; shown to operators and to redirected clients.
    pub http: String,
}

impl fmt::Display for Member {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.address)
    }
}

/// What a node is to the log.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Role {
    /// Counts in elections and commits.
    Voter,
    /// Follows the log only.
    Learner,
}

impl fmt::Display for Role {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::Voter => "voter",
            Self::Learner => "learner",
        })
    }
}

/// Every node of the cluster.
pub type Nodes = BTreeMap<NodeId, (Member, Role)>;

/// Converts a raft node id to a [`NodeId`].
pub(crate) fn node_id(id: u64) -> NodeId {
    NodeId(u16::try_from(id).unwrap_or(u16::MAX))
}
