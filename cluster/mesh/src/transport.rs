//! Node transport: ordered bidirectional byte streams, opened by either side, over QUIC or in
//! memory.

use std::{collections::BTreeMap, convert::Infallible, io, net::IpAddr, sync::Arc, time::Duration};

use futures_util::future::BoxFuture;
use postcard::{DeserializerError, SerializerError, UnexpectedEnd};
use proto::{cluster::ClusterId, id::NodeId, level::Level};
use tokio::{
    io::{AsyncRead, AsyncWrite},
    sync::{mpsc, watch},
};

use crate::conflict::LinkConflict;

/// Maximum number of incoming streams not yet accepted.
pub(crate) const INCOMING_MAX: usize = 1024;

/// Which connection a stream goes over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ConnectionClass {
    /// Everything that must be quick.
    Main,
    /// Snapshots and media, which would hold up the others.
    Bulk,
}

/// Both directions of a stream.
pub struct Stream {
    /// Towards the other node. Shutting it down ends the direction.
    pub writing: Box<dyn AsyncWrite + Send + Unpin>,
    /// From the other node.
    pub reading: Box<dyn AsyncRead + Send + Unpin>,
}

/// Why a stream cannot be opened or broke.
#[derive(Debug, thiserror::Error)]
pub enum LinkError {
    /// No address is known for the node.
    #[error("node {} is not a member", .0.0)]
    UnknownNode(NodeId),
    /// The connection does not come up.
    #[error("node {} cannot be reached: {reason}", .node.0)]
    Unreachable {
        node: NodeId,
        /// What the transport said.
        reason: String,
    },
    /// The stream broke.
    #[error("a stream broke")]
    Broken(#[from] io::Error),
    /// A message cannot be read or written, for this reason.
    #[error("a message is malformed: {0}")]
    Malformed(String),
    /// No answer came in time.
    #[error("request timed out")]
    Timeout,
}

impl From<DeserializerError<UnexpectedEnd, Infallible>> for LinkError {
    fn from(error: DeserializerError<UnexpectedEnd, Infallible>) -> Self {
        Self::Malformed(format!("{error:?}"))
    }
}

impl From<SerializerError<Infallible, Infallible>> for LinkError {
    fn from(error: SerializerError<Infallible, Infallible>) -> Self {
        Self::Malformed(format!("{error:?}"))
    }
}

pub(crate) const TOO_OLD: &str = "one of the two programs is too old for the other, or for the cluster's feature level. Upgrade the older one. If it is more than one release behind, stop all nodes, install the new program on each, and start them again";

/// Why a node closes the link of one that its membership lacks.
pub(crate) const NOT_A_MEMBER: &str = "it is not a member";

impl LinkError {
    /// Whether the two nodes have no feature level in common.
    #[must_use]
    pub fn is_too_old(&self) -> bool {
        matches!(self, Self::Unreachable { reason, .. } if reason == TOO_OLD)
    }
}

/// The connected nodes. A node's number changes whenever a new connection takes over: it may have
/// restarted in between.
pub type Peers = BTreeMap<NodeId, u64>;

/// Opens streams to nodes, by whatever means.
pub trait Transport: Send + Sync + 'static {
    /// Opens a stream to a node; a node reaches itself, too.
    fn open(&self, node: NodeId, lane: ConnectionClass)
    -> BoxFuture<'_, Result<Stream, LinkError>>;

    /// Says where nodes are, and thereby who may connect. Empty means that this is not known yet.
    fn set_nodes(&self, nodes: BTreeMap<NodeId, String>);

    /// Refuses and disconnects nodes whose program does not reach a feature level. A transport
    /// within one process has no such nodes.
    fn require_level(&self, _level: Level) {}

    /// Refuses nodes that have the data of another cluster from now on.
    fn require_cluster(&self, _cluster: ClusterId) {}

    /// The clones and foreign nodes that were refused in the last seconds.
    fn conflicts(&self) -> Vec<LinkConflict> {
        Vec::new()
    }

    /// Which nodes a link is up to.
    fn peers(&self) -> watch::Receiver<Peers>;

    /// Why a node was not reached the last time, if the transport knows.
    fn last_error(&self, _node: NodeId) -> Option<String> {
        None
    }

    /// Whether a node refused the last link because its membership lacks this node.
    fn is_unknown_to(&self, node: NodeId) -> bool {
        self.last_error(node).is_some_and(|reason| reason.ends_with(NOT_A_MEMBER))
    }

    /// The IP address of a connected node, if the transport has one.
    fn remote_ip(&self, _node: NodeId) -> Option<IpAddr> {
        None
    }

    /// The round-trip time to a connected node, if the transport measures it.
    fn round_trip(&self, _node: NodeId) -> Option<Duration> {
        None
    }

    /// Ends every connection.
    fn close(&self) -> BoxFuture<'_, ()>;
}

/// Connects nodes by means of its own, such as a network that is simulated.
pub trait Connect: Send + Sync + 'static {
    /// Connects a node: what it opens streams with, and the streams that others open to it.
    fn connect(&self, node: NodeId) -> (Arc<dyn Transport>, Incoming);
}

/// Streams opened by others, with who opened them.
pub type Incoming = mpsc::Receiver<(NodeId, Stream)>;
