//! Commands and events for media between nodes.
//!
//! The node introduces other nodes, says which of them a track comes from, and carries requests to
//! the track's home there. Shards repeat their demand until it is acknowledged, so the node keeps
//! none and may drop a request that it cannot deliver.

use std::net::SocketAddr;

use proto::id::{NodeId, TrackKey};
pub use sfu_relay::{
    LinkStats, Secret as RelaySecret, VERSION as RELAY_VERSION, VERSION_MIN as RELAY_VERSION_MIN,
};

/// What two nodes have agreed on for the links between their shards.
#[derive(Clone, Debug)]
pub struct RelayConfig {
    /// The same at both nodes. It must never be used for a second introduction.
    pub secret: RelaySecret,
    /// True at exactly one of the two nodes.
    pub is_initiator: bool,
    /// The lower of the two nodes' [`RELAY_VERSION`].
    pub version: u8,
    /// Candidate addresses of each of the other node's shards.
    pub addresses: Vec<Vec<SocketAddr>>,
}

/// A command about another node.
#[derive(Clone, Debug)]
pub enum RelayCommand {
    /// To every shard: introduces the node, replacing an earlier introduction.
    Open(RelayConfig),
    /// To every shard: closes the links. The node's tracks stay, and resume with the next `Open`.
    Close,
    /// To a track's home: a [`RelayEvent::Request`] of the node.
    Request {
        /// The track's key on this node.
        track: TrackKey,
        /// The request, unchanged.
        request: Vec<u8>,
    },
}

/// An event about another node.
#[derive(Clone, Debug)]
pub enum RelayEvent {
    /// Demand or a key frame request, to become a [`RelayCommand::Request`] at the other node.
    Request {
        /// The other node.
        node: NodeId,
        /// The track's key on this node.
        track: TrackKey,
        /// A few opaque bytes.
        request: Vec<u8>,
    },
    /// Statistics of this shard's links to the node: every second, and when one goes up or down.
    Stats {
        /// The other node.
        node: NodeId,
        /// Counts are those since the last such event.
        stats: LinkStats,
    },
}
