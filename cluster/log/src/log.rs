//! The interface to the log below the client, which keeps raft out of the client's users.

use std::{collections::BTreeSet, time::Duration};

use bytes::Bytes;
use futures_util::future::BoxFuture;
use proto::{
    cluster::ClusterIdentity, error::NodeError, id::NodeId, level::Level, store::View,
    time::LogTime,
};
use tokio::time::Instant;

/// A log of encoded commands, and this node's view of its cluster.
pub trait Log: Send + Sync + 'static {
    /// Proposes a command. Exactly one [`crate::LogEvent`] with the id follows.
    ///
    /// # Errors
    /// The command is in no log, and no event follows.
    fn propose(&self, id: u64, command: Bytes) -> Result<(), NodeError>;

    /// Shows this node's rows.
    ///
    /// # Errors
    /// They are unreadable, and the node is stopping.
    fn view(&self, look: &mut dyn FnMut(&dyn View)) -> Result<(), NodeError>;

    /// Ends when this node has applied all that was acknowledged anywhere before the call.
    fn linearizable(&self) -> BoxFuture<'_, Result<(), NodeError>>;

    /// This node.
    fn node(&self) -> NodeId;

    /// The cluster's wall clock, for what is compared with the outside: tokens, signatures, the
    /// times of files, the hour of the day.
    fn now(&self) -> LogTime;

    /// The time that a command would be applied at, for what is stored in rows or compared with
    /// them. It is [`Self::now`], except after a clock that ran ahead was corrected: then it is
    /// ahead, and runs slowly.
    fn log_time(&self) -> LogTime {
        self.now()
    }

    /// The log time at which [`Self::now`] will read `wall`, for a future time that a caller names.
    fn log_time_at(&self, wall: LogTime) -> LogTime {
        wall
    }

    /// When the log next wakes for its own tasks of a period, which must not be zero. It is at most
    /// a period away, and a task that runs then costs an idle node no further wake-up.
    fn next_tick(&self, period: Duration) -> Instant {
        Instant::now() + period
    }

    /// The cluster's feature level, as far as this node has applied the log.
    fn level(&self) -> Level;

    /// What the next level waits for, as a sentence for operators.
    fn level_obstacle(&self) -> String;

    /// Whether this node leads.
    fn is_leader(&self) -> bool;

    /// Whether this node knows a leader that a majority follows.
    fn has_leader(&self) -> bool;

    /// Entries that this node must still apply after its start or an absence, before it is ready.
    fn entries_to_catch_up(&self) -> u64 {
        0
    }

    /// Which cluster this is. `None` until a new node has caught up.
    fn cluster(&self) -> Option<ClusterIdentity> {
        None
    }

    /// Why this node must not be used now, as sentences for operators: its disk hangs, or its data
    /// is not the cluster's. It is then unready, and takes no copies of files.
    fn reason_to_stand_aside(&self) -> Option<String> {
        None
    }

    /// Whether the cluster's disks are full, so that only what frees space should be submitted.
    fn is_out_of_space(&self) -> bool {
        false
    }

    /// Whether a command has panicked in this cluster. Clients and timers may submit it again, so
    /// every command is then rehearsed before it is proposed.
    fn expects_panics(&self) -> bool {
        false
    }

    /// This node and those it has a link to.
    fn reachable(&self) -> BTreeSet<NodeId>;

    /// The voters and learners of the cluster. A removed node may still be reachable.
    fn members(&self) -> BTreeSet<NodeId>;

    /// How many of the members vote.
    fn voter_count(&self) -> usize {
        self.members().len()
    }
}
