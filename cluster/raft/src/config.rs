//! A node's configuration.

use std::{net::SocketAddr, path::PathBuf, sync::Arc, time::Duration};

use cluster_mesh::{Connect, MemoryNetwork, PinnedKeys, pki::Identity};
use proto::{id::NodeId, store::View};

use crate::{Timing, clock::TimeSource, level::LevelOptions, log, member::Member, store};

/// Where a new node comes from. A node with data goes on with what it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// It is the first of a new cluster.
    Bootstrap,
    /// It waits until a cluster adds it.
    Join,
}

/// How nodes reach each other.
#[derive(Clone)]
pub enum LinkConfig {
    /// Not at all: a single node, until [`crate::ClusterHandle::quic`] is bound.
    Alone,
    /// Over QUIC.
    Quic {
        /// Where to listen.
        listen: SocketAddr,
        /// The node's TLS identity.
        identity: Box<Identity>,
    },
    /// In memory, for tests.
    Memory(MemoryNetwork),
    /// By other means, for simulations.
    Through(Arc<dyn Connect>),
}

/// A node's configuration.
#[derive(Clone)]
pub struct Config {
    /// This node's id. Never given out twice in a cluster.
    pub node: NodeId,
    /// Its data.
    pub dir: PathBuf,
    /// Where others find it; used when it is the first.
    pub member: Member,
    /// Where it comes from.
    pub start: Start,
    /// How nodes reach each other.
    pub link: LinkConfig,
    /// Reads the members' keys in the rows, so that the links check them from the start.
    pub pinned_keys: fn(&dyn View) -> PinnedKeys,
    /// Where log time comes from.
    pub time: TimeSource,
    /// How quickly a dead leader is replaced, at best. Long links slow it.
    pub timing: Timing,
    /// A command without an outcome by then is refused or unknown.
    pub propose_timeout: Duration,
    /// A snapshot is taken when the log has grown by this, and by the size of the last one.
    pub snapshot_after_bytes: u64,
    /// Sizes of the log.
    pub log: log::Options,
    /// Sizes of the store.
    pub store: store::Options,
    /// Its program and feature level.
    pub level: LevelOptions,
    /// The operator lets the node go on from its rows, although its log is lost.
    pub accepts_lost_log: bool,
}

impl Config {
    /// A single node with the usual sizes.
    #[must_use]
    pub fn alone(node: NodeId, dir: PathBuf) -> Self {
        Self {
            node,
            dir,
            member: Member::default(),
            start: Start::Bootstrap,
            link: LinkConfig::Alone,
            pinned_keys: |_| PinnedKeys::new(),
            time: TimeSource::Machine,
            timing: Timing::default(),
            propose_timeout: Duration::from_secs(5),
            snapshot_after_bytes: 1 << 30,
            log: log::Options::default(),
            store: store::Options::default(),
            level: LevelOptions::default(),
            accepts_lost_log: false,
        }
    }
}
