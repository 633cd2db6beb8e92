//! Signs on the links that a node is not who it should be.

use std::{fmt, net::SocketAddr};

use proto::id::NodeId;

/// A link that was refused because of whose data is behind it. It reads as advice to an operator.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum LinkConflict {
    /// A second process claims the id of a node that is linked.
    Duplicate {
        node: NodeId,
        /// Where the second process is.
        address: SocketAddr,
    },
    /// Another node is linked to another process with this node's id.
    RefusedAsDuplicate {
        /// The node that refused this one.
        by: NodeId,
    },
    /// A node has a certificate of this cluster, and the data of another.
    OtherCluster {
        /// The id that it claims.
        node: NodeId,
        address: SocketAddr,
    },
    /// Somebody keeps calling a single node as a member, or a restored one from a public address.
    UnknownCaller {
        /// Where the calls come from.
        address: SocketAddr,
    },
    /// This cluster was restored, and a node on a private network calls as if it were a member.
    OldCluster {
        /// Where the calls come from.
        address: SocketAddr,
    },
}

impl fmt::Display for LinkConflict {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Duplicate { node, address } => write!(
                f,
                "Node {} runs twice, and the one at {address} is refused. Stop that one, and give it an empty data folder if it is to join.",
                node.0
            ),
            Self::RefusedAsDuplicate { by } => write!(
                f,
                "Node {} is linked to another process with this node's id, so this one is a clone. Stop it, and give it an empty data folder if it is to join.",
                by.0
            ),
            Self::OtherCluster { node, address } => write!(
                f,
                "Node {} at {address} has the data of another cluster, and is refused. Stop the node whose data folder is wrong, and give it the right one.",
                node.0
            ),
            Self::UnknownCaller { address } => write!(
                f,
                "This node does not know the node at {address}, which calls it as a member. If this node has started without its data folder, stop it and mount that. Otherwise stop the caller."
            ),
            Self::OldCluster { address } => write!(
                f,
                "This cluster was restored, and a node at {address} that is not its member calls it as one. If that is a node of the old cluster, it may take writes that this cluster never gets. Take it out of the load balancer, and stop and disable it."
            ),
        }
    }
}
