//! Raft replicated log: hosts one state machine on every node, stores its rows, and connects the
//! nodes.
//!
//! It is not a database and knows neither rooms nor messages: commands are bytes, state is ordered
//! rows, and the caller supplies the [`StateMachine`]. A command is proposed on any node, forwarded
//! to the leader in a batch, made durable by a quorum in a checksummed write-ahead log with group
//! commit, and applied by every node in the same order. Each node emits it as an [`Event`]; on the
//! proposing node the event carries its tag, the caller's command id.
//!
//! Guarantees, covered by the tests:
//! - An event with a tag is already durable on a quorum. A command is emitted once on every node,
//!   in the same order.
//! - An error for which [`ProposeError::is_definite`] holds means that the command is in no log and
//!   never will be.
//! - Rows change only between rounds of entries; [`ClusterHandle::read`] sees all of a round or
//!   none of it.
//! - Log, snapshot and rows are checked against each other. A damaged one is mended from the others
//!   or from the peers, and a start that would lose an acknowledged write is refused.
//! - A failed write or fsync stops the node ([`ClusterHandle::failed`]) and is never retried.
//! - An entry that cannot be read whole stops the node too ([`Incompatible`]), as does a panic of
//!   the state machine. Both name the way out.
//!
//! Large files are written, read and removed through the crate `background`.
//!
//! Codemap: `log` write-ahead log and its writer thread; `store` memtables over sled; `raft`
//! openraft adapter, apply thread, snapshots; `proposer` and `pending_proposals` forwarding of
//! commands to the leader, `pacing` when, and `group_commit` their way into its log;
//! `server` requests of other nodes; `read_index` what reads wait for; `level`, `hello` and
//! `upgrade` the feature level and its raise; `membership` membership changes;
//! `addresses` and `location` the members' addresses; `skip` commands that panic; `watches` and
//! `status` cluster status, and `report` its logging; `owner` ownership of the data folder;
//! `start`, `restore` and `handle` the public API; `compaction` when snapshots are taken, and
//! `copy_writer` how much of the disk they may use; `distance` nodes too far away to vote;
//! `election` heartbeats and election timers, and `single_node` their parking; `log_time` the
//! cluster's clock; `queue_worker` where the writer and the applier run, and `vital_tasks` the
//! rest; `integrity` and `condition` damaged, old and foreign data, and sick disks; `lineage` and
//! `histories` two histories of one cluster; `kept_backups` a node's own ways back.

mod addresses;
mod clock;
mod compaction;
mod condition;
mod config;
mod copy_writer;
mod distance;
mod election;
mod election_timer;
mod error;
mod file;
mod group_commit;
mod handle;
mod hello;
mod histories;
mod integrity;
mod kept_backups;
mod latency;
mod level;
mod lineage;
mod location;
pub mod log;
mod log_time;
mod maintenance;
mod member;
mod membership;
mod owner;
mod pacing;
mod pending_proposals;
mod proposer;
mod queue_worker;
mod raft;
mod read_index;
mod report;
mod restore;
mod server;
mod single_node;
mod skip;
mod start;
mod status;
pub mod store;
mod upgrade;
mod vital_tasks;
mod watches;

use std::vec::IntoIter;

use proto::{
    level::Level,
    store::{Batch, View},
    time::LogTime,
};
use tokio::sync::mpsc;

pub use self::{
    clock::TimeSource,
    condition::{EMPTY_FOUNDER_FILE, fault::DataFault},
    config::{Config, LinkConfig, Start},
    election_timer::Timing,
    error::{ProposeError, StartError},
    file::free_bytes,
    handle::{COMMAND_BYTES_MAX, ClusterHandle, LeaderChanges},
    hello::Hello,
    integrity::{
        folder::check_hold,
        upkeep::{ReclaimStep, ScrubReport, UpkeepError},
    },
    latency::{WRITE_BOUNDS_US, WriteLatency},
    level::{Incompatible, LevelOptions, set_hold},
    location::{Advertised, Location, UnreachedAddress},
    member::{Member, Nodes, Role},
    membership::ChangeError,
    owner::{has_data, owner_of},
    raft::machine::highest_used_id,
    report::FREE_BYTES_MIN,
    restore::{
        BackupSummary, Restoring, describe, read_rows, restore, restore_amended, restored_id,
        verify,
    },
    skip::CommandName,
    start::start,
    status::Status,
};

/// Why a state machine cannot read a command or row.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct Unreadable(pub String);

/// A state machine that every node runs alike.
pub trait StateMachine: Send + 'static {
    /// What applying a command gives, besides changed rows.
    type Outcome: Send + 'static;

    /// Loads what the machine keeps in memory, after a start or when a snapshot has replaced the
    /// rows.
    ///
    /// # Errors
    /// A row cannot be read whole: the node stops.
    fn restore(&mut self, view: &dyn View) -> Result<(), Unreadable>;

    /// Applies one command to what `view` shows. Must give the same rows on every node: no clock,
    /// no randomness, no IO. A changed rule applies only from the `level` that brought it.
    ///
    /// # Errors
    /// The command cannot be read whole: the node stops. The machine must be left unchanged.
    fn apply(
        &mut self,
        view: &dyn View,
        at: LogTime,
        level: Level,
        command: &[u8],
        batch: &mut Batch,
    ) -> Result<Self::Outcome, Unreadable>;

    /// Readers now see the restored rows, or those of a round of commands, up to the log time `at`.
    /// No command of the round has been acknowledged by this node yet.
    fn on_visible(&mut self, _at: LogTime) {}
}

/// A command that was applied.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AppliedCommand<O> {
    /// The entry it was in. Several commands share one.
    pub index: u64,
    /// Log time: the leader's clock, and earlier than before only after an operator's reset.
    pub at: LogTime,
    /// The tag it was proposed under, on the node that did, unless it was called unknown before.
    pub tag: Option<u64>,
    /// The state machine's output.
    pub outcome: O,
}

/// What happens, in log order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Event<O> {
    /// A command was applied.
    Applied(AppliedCommand<O>),
    /// A command that was proposed here has no outcome.
    Refused {
        /// The tag it was proposed under.
        tag: u64,
        /// Why, and what to do.
        refusal: ProposeError,
    },
    /// The rows were replaced by those of a snapshot, and commands in between are not shown; or log
    /// time was set back. Read the state.
    Restored {
        /// What the rows have been brought to.
        index: u64,
    },
}

/// The stream of events. A slow receiver applies backpressure to the apply thread.
pub struct LogEvents<O> {
    rounds: mpsc::Receiver<Vec<Event<O>>>,
    round: IntoIter<Event<O>>,
}

impl<O> LogEvents<O> {
    fn new(rounds: mpsc::Receiver<Vec<Event<O>>>) -> Self {
        Self { rounds, round: Vec::new().into_iter() }
    }

    /// The next event; `None` when the node has stopped. Nothing is lost when the future is
    /// dropped.
    pub async fn next(&mut self) -> Option<Event<O>> {
        loop {
            if let Some(event) = self.round.next() {
                return Some(event);
            }
            self.round = self.rounds.recv().await?.into_iter();
        }
    }

    /// The next events of one round, at least one; `None` when the node has stopped.
    pub async fn next_batch(&mut self) -> Option<Vec<Event<O>>> {
        let rest: Vec<_> = self.round.by_ref().collect();
        if rest.is_empty() { self.rounds.recv().await } else { Some(rest) }
    }
}
