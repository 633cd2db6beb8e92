//! Startup and proposal errors.

use std::{io, path::PathBuf};

use cluster_mesh::QuicError;

use crate::{level::Incompatible, log::LogError, store::StoreError};

/// Why a command has no outcome.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum ProposeError {
    /// It is larger than a command may be. Never send it again.
    #[error("the command has {bytes} bytes, more than {limit}")]
    TooLarge {
        /// The command's size.
        bytes: usize,
        /// The maximum size.
        limit: usize,
    },
    /// Too much has been proposed and has no outcome yet. It is in no log: send it again after a
    /// while.
    #[error("too many commands are waiting")]
    Overloaded,
    /// No leader took it in time. It is in no log: send it again here or elsewhere.
    #[error("no leader was found in time")]
    NoLeader,
    /// A leader took it and no outcome came in time. It may yet be applied: send it again only if
    /// that does no harm.
    #[error("outcome unknown: the command may or may not be committed")]
    Unknown,
    /// This node is stopping. It is in no log: send it to another node.
    #[error("the node is stopping")]
    Stopping,
    /// This node is a [`crate::DataFault::EmptyFounder`] or [`crate::DataFault::Replaced`]. It is
    /// in no log: send it to another node.
    #[error("this node does not have its cluster's data, and takes no writes")]
    Fenced,
}

impl ProposeError {
    /// Whether the command is certainly in no log.
    #[must_use]
    pub const fn is_definite(self) -> bool {
        !matches!(self, Self::Unknown)
    }
}

/// Why a node does not start.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// This program cannot run this data.
    #[error(transparent)]
    Incompatible(#[from] Incompatible),
    /// The log does not open.
    #[error(transparent)]
    Log(#[from] LogError),
    /// The store does not open.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The links do not open.
    #[error(transparent)]
    Link(#[from] QuicError),
    /// The disk failed.
    #[error("node data")]
    Io(#[from] io::Error),
    /// The timing makes no sense.
    #[error("invalid election timing")]
    Timing(#[from] openraft::ConfigError),
    /// Log and state do not fit together, or the disk failed while they were read.
    #[error("raft failed to start: {0}")]
    Consensus(String),
    /// A cluster cannot be made.
    #[error("cluster bootstrap failed: {0}")]
    Bootstrap(String),
    /// The only voter did not become leader.
    #[error("the node did not become leader of its cluster")]
    NoLeader,
    /// The data is another node's.
    #[error(
        "{dir} holds the data of node {owner}, and this is node {node}: start it as node {owner} (cluster.node), or with a folder of its own"
    )]
    OtherNode {
        /// The folder.
        dir: PathBuf,
        /// The node that owns the data.
        owner: u16,
        /// The node being started.
        node: u16,
    },
    /// The data is damaged, and mending it could lose an acknowledged write. A restart does not
    /// help.
    #[error("{what}. {remedy}")]
    Unmendable {
        /// The file, and what is wrong with it.
        what: String,
        /// What the operator can do.
        remedy: &'static str,
    },
    /// A backup is restored into a new folder only.
    #[error("{0} is not empty")]
    NotEmpty(PathBuf),
}

/// Formats an error with its chain of causes, the root cause last.
pub(crate) fn error_chain(error: &dyn std::error::Error) -> String {
    let causes = std::iter::successors(error.source(), |cause| cause.source());
    causes.fold(error.to_string(), |text, cause| format!("{text}: {cause}"))
}

impl<C: openraft::RaftTypeConfig> From<openraft::errors::Fatal<C>> for StartError {
    fn from(error: openraft::errors::Fatal<C>) -> Self {
        Self::Consensus(error.to_string())
    }
}
