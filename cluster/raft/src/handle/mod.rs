//! Cluster handle: the API for proposals, reads and membership.

mod addresses;
mod integrity;
mod level;

use std::{
    io::{self, Write},
    path::PathBuf,
    sync::{Arc, atomic::AtomicBool},
    time::Duration,
};

use bytes::Bytes;
use cluster_mesh::{Mesh, QuicTransport, RpcClient, Service};
use platform_runtime::spawn;
use proto::{id::NodeId, store::View, time::LogTime};
use tokio::{
    sync::{Mutex, mpsc, oneshot, watch},
    time::{Instant, timeout_at},
};

use crate::{
    ProposeError,
    addresses::AddressBook,
    clock,
    integrity::{checkup::Checkups, upkeep::Upkeep},
    log::Log,
    log_time::ClusterClock,
    member::{Member, Role, node_id},
    membership::{Change, ChangeError, MembershipManager},
    pending_proposals::{Leadership, PendingProposals, WEIGHT_MAX},
    proposer::QueuedCommand,
    queue_worker::WorkerHandle,
    raft::{Raft, machine, snapshot::Snapshots, types::LogId},
    read_index::{Freshness, read_index},
    store::{Flusher, Store, StoreError},
    upgrade::Upgrader,
    vital_tasks::VitalTasks,
    watches::ClusterWatches,
};

/// The largest command.
pub const COMMAND_BYTES_MAX: usize = 1 << 20;
/// How long a request waits for a leader.
const LEADER_WAIT: Duration = Duration::from_secs(5);
/// One call to the leader; a membership change waits for a node to catch up.
const READ_INDEX_TIMEOUT: Duration = Duration::from_secs(1);
const CHANGE_TIMEOUT: Duration = Duration::from_secs(600);
/// Longer than the leader tries to commit a reset of log time.
const RESET_TIMEOUT: Duration = Duration::from_secs(15);

/// Tasks and threads to stop at shutdown.
pub(crate) struct ClusterTasks {
    pub(crate) tasks: VitalTasks,
    pub(crate) applier: WorkerHandle,
    pub(crate) flusher: Flusher,
}

impl ClusterTasks {
    /// Ends them and closes the store. Raft must have stopped.
    pub(crate) async fn stop(mut self, store: Store, flush: bool) {
        self.tasks.shutdown().await;
        let Self { applier, flusher, .. } = self;
        let ended = spawn::blocking(move || {
            applier.join();
            if flush {
                flusher.stop();
            } else {
                flusher.abandon();
            }
            store.close();
        });
        let _panicked = ended.await;
    }
}

pub(crate) struct ClusterInner {
    pub(crate) node: NodeId,
    pub(crate) raft: Raft,
    pub(crate) log: Log,
    pub(crate) store: Store,
    pub(crate) links: Arc<RpcClient>,
    pub(crate) mesh: Mesh,
    pub(crate) quic: Option<Arc<QuicTransport>>,
    pub(crate) addresses: Arc<AddressBook>,
    pub(crate) upgrader: Arc<Upgrader>,
    pub(crate) pending: Arc<PendingProposals>,
    pub(crate) propose_timeout: Duration,
    pub(crate) seen: ClusterWatches,
    pub(crate) administrator: MembershipManager,
    pub(crate) snapshots: Snapshots,
    pub(crate) stopping: AtomicBool,
    pub(crate) running: Mutex<Option<ClusterTasks>>,
    pub(crate) clock: Arc<ClusterClock>,
    pub(crate) upkeep: Arc<Upkeep>,
    pub(crate) checkups: Arc<Checkups>,
}

/// The cluster as one node sees it. Cheap to clone.
#[derive(Clone)]
pub struct ClusterHandle {
    pub(crate) shared: Arc<ClusterInner>,
    pub(crate) proposals: mpsc::Sender<QueuedCommand>,
}

/// What a command weighs, see [`WEIGHT_MAX`].
fn weight(command: &Bytes) -> u32 {
    u32::try_from(command.len() / 1024).unwrap_or(u32::MAX).saturating_add(1)
}

impl ClusterHandle {
    fn proposed(&self, tag: u64, command: Bytes) -> Result<(QueuedCommand, u32), ProposeError> {
        if command.len() > COMMAND_BYTES_MAX {
            return Err(ProposeError::TooLarge { bytes: command.len(), limit: COMMAND_BYTES_MAX });
        }
        if self.shared.stopping.load(std::sync::atomic::Ordering::Acquire) {
            return Err(ProposeError::Stopping);
        }
        if self.shared.upkeep.condition.fence().is_some() {
            return Err(ProposeError::Fenced);
        }
        let weight = weight(&command);
        let at = clock::instant();
        let until = at + self.shared.propose_timeout;
        let size = usize::try_from(weight).unwrap_or(WEIGHT_MAX);
        Ok((QueuedCommand { tag, command, weight: size, at, until }, weight))
    }

    /// Proposes a command under a tag of the caller's choice, waiting for room. The outcome comes
    /// as an event with the same tag.
    ///
    /// # Errors
    /// The command is too large, or this node takes none; no event follows.
    pub async fn propose(&self, tag: u64, command: Bytes) -> Result<(), ProposeError> {
        let (proposed, weight) = self.proposed(tag, command)?;
        let room = self.shared.pending.room.acquire_many(weight).await;
        room.map_err(|_| ProposeError::Stopping)?.forget();
        self.proposals.send(proposed).await.map_err(|_| ProposeError::Stopping)?;
        self.shared.pending.on_queued();
        Ok(())
    }

    /// Proposes a command if there is room for it.
    ///
    /// # Errors
    /// As [`ClusterHandle::propose`], and [`ProposeError::Overloaded`]; no event follows.
    pub fn try_propose(&self, tag: u64, command: Bytes) -> Result<(), ProposeError> {
        let (proposed, weight) = self.proposed(tag, command)?;
        let room = self.shared.pending.room.try_acquire_many(weight);
        let room = room.map_err(|_| ProposeError::Overloaded)?;
        self.proposals.try_send(proposed).map_err(|_| ProposeError::Overloaded)?;
        room.forget();
        self.shared.pending.on_queued();
        Ok(())
    }

    /// Runs `look` on the local state: a consistent but possibly stale read.
    ///
    /// # Errors
    /// The stored rows are unreadable; the node must stop.
    pub fn read<T>(&self, look: impl FnOnce(&dyn View) -> T) -> Result<T, StoreError> {
        self.shared.store.read(look)
    }

    /// Returns when this node has applied everything that was acknowledged anywhere before the
    /// call.
    ///
    /// # Errors
    /// [`ProposeError::NoLeader`]: no quorum confirmed a leader in time.
    pub async fn linearizable(&self) -> Result<(), ProposeError> {
        let until = clock::instant() + LEADER_WAIT;
        let index =
            timeout_at(until, self.read_index()).await.map_err(|_| ProposeError::NoLeader)??;
        self.applied(index, until).await
    }

    async fn read_index(&self) -> Result<u64, ProposeError> {
        let mut leader = self.shared.seen.leader.clone();
        loop {
            let current = *leader.borrow_and_update();
            let index = match current {
                Some(Leadership { node, .. }) if node_id(node) == self.shared.node => {
                    read_index(&self.shared.raft, Freshness::Linearizable).await
                }
                Some(Leadership { node, .. }) => {
                    let call = self.shared.links.call(
                        node_id(node),
                        Service::ReadIndex,
                        &Freshness::Linearizable,
                        READ_INDEX_TIMEOUT,
                    );
                    call.await.ok().flatten()
                }
                None => None,
            };
            match index {
                Some(index) => return Ok(index),
                None => pause(&mut leader).await?,
            }
        }
    }

    /// Returns when this node has applied an index.
    ///
    /// # Errors
    /// [`ProposeError::NoLeader`] when it has not by then.
    pub async fn applied(&self, index: u64, until: Instant) -> Result<(), ProposeError> {
        let mut applied = self.shared.seen.applied.clone();
        let reached = applied.wait_for(|applied| applied.is_some_and(|applied| applied >= index));
        match timeout_at(until, reached).await {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) => Err(ProposeError::Stopping),
            Err(_) => Err(ProposeError::NoLeader),
        }
    }

    /// This node.
    #[must_use]
    pub fn node(&self) -> NodeId {
        self.shared.node
    }

    /// The leader, as far as this node knows.
    #[must_use]
    pub fn leader(&self) -> Option<NodeId> {
        self.shared.seen.leader.borrow().map(|leader| node_id(leader.node))
    }

    /// Changes whenever another node leads, or none.
    #[must_use]
    pub fn leader_changes(&self) -> LeaderChanges {
        LeaderChanges { leader: self.shared.seen.leader.clone() }
    }

    /// Becomes true when the disk or consensus has failed: the process must end, and what it holds
    /// is not to be trusted until it has started again.
    #[must_use]
    pub fn failed(&self) -> watch::Receiver<bool> {
        self.shared.seen.failed.clone()
    }

    /// The file in which the log ends, and where: whatever was acknowledged lies before. For
    /// simulations of a power cut.
    #[must_use]
    pub fn log_end(&self) -> Option<(PathBuf, u64)> {
        self.shared.log.end()
    }

    /// Adds a node that was started to join, and returns when it has caught up. A learner becomes a
    /// voter by adding it again.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn add(&self, node: NodeId, member: Member, role: Role) -> Result<(), ChangeError> {
        self.change(Change::Add { id: u64::from(node.0), member, role }).await
    }

    /// Makes a voter a learner.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn demote(&self, node: NodeId) -> Result<(), ChangeError> {
        self.change(Change::Demote { id: u64::from(node.0) }).await
    }

    /// Removes a node. It may not come back under its id.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn remove(&self, node: NodeId) -> Result<(), ChangeError> {
        let is_member = || self.status().nodes.contains_key(&node);
        let was_member = is_member();
        match self.change(Change::Remove { id: u64::from(node.0) }).await {
            // A leader that removes itself may lose its links before it answers. Its successor is
            // then asked for what has been done.
            Err(ChangeError::NotMember(_)) if was_member && !is_member() => Ok(()),
            removed => removed,
        }
    }

    /// Hands leadership over if this node has it, and returns when another node leads.
    ///
    /// # Errors
    /// [`ChangeError`].
    pub async fn drain(&self) -> Result<(), ChangeError> {
        let me = u64::from(self.shared.node.0);
        let mut leader = self.shared.seen.leader.clone();
        let is_mine = |leader: &Option<Leadership>| leader.is_none_or(|leader| leader.node == me);
        if leader.borrow().is_none_or(|leader| leader.node != me) {
            return Ok(());
        }
        self.change_here(Change::HandOver { from: me }).await?;
        let until = clock::instant() + LEADER_WAIT;
        let handed = timeout_at(until, leader.wait_for(|leader| !is_mine(leader))).await;
        match handed {
            Ok(Ok(_)) => Ok(()),
            Ok(Err(_)) | Err(_) => Err(ChangeError::NoLeader),
        }
    }

    /// Makes a membership change as leader. It continues if the caller is cancelled: a
    /// half-finished change can cost the quorum.
    async fn change_here(&self, change: Change) -> Result<(), ChangeError> {
        let administrator = self.shared.administrator.clone();
        let changed = spawn::task(async move { administrator.change(change).await });
        changed.await.unwrap_or(Err(ChangeError::NoLeader))
    }

    async fn change(&self, change: Change) -> Result<(), ChangeError> {
        let mut leader = self.shared.seen.leader.clone();
        let (mut until, mut was_unanswered) = (clock::instant() + LEADER_WAIT, false);
        loop {
            let current = *leader.borrow_and_update();
            let changed = match current {
                Some(Leadership { node, .. }) if node_id(node) == self.shared.node => {
                    self.change_here(change.clone()).await
                }
                Some(Leadership { node, .. }) => {
                    let call = self.shared.links.call(
                        node_id(node),
                        Service::Admin,
                        &change,
                        CHANGE_TIMEOUT,
                    );
                    let answer = call.await;
                    if answer.is_err() && !std::mem::replace(&mut was_unanswered, true) {
                        until = clock::instant() + LEADER_WAIT;
                    }
                    answer.unwrap_or(Err(ChangeError::NoLeader))
                }
                None => Err(ChangeError::NoLeader),
            };
            match changed {
                Err(ChangeError::NoLeader) if clock::instant() < until => {
                    pause(&mut leader).await.map_err(|_| ChangeError::NoLeader)?;
                }
                changed => return changed,
            }
        }
    }

    /// The links to the other nodes.
    #[must_use]
    pub fn mesh(&self) -> Mesh {
        self.shared.mesh.clone()
    }

    /// The transport below the mesh, unless the network is simulated.
    #[must_use]
    pub fn quic(&self) -> Option<&QuicTransport> {
        self.shared.quic.as_deref()
    }

    /// The machine's clock, unless it jumped or most other nodes' clocks differ.
    #[must_use]
    pub fn now(&self) -> LogTime {
        LogTime(self.shared.clock.now())
    }

    /// When this node next wakes for its tasks of a period, which must not be zero.
    #[must_use]
    pub fn next_tick(&self, period: Duration) -> Instant {
        self.shared.upkeep.condition.ticks.next(period)
    }

    /// The time by which this node would stamp entries: [`Self::now`], unless the log is ahead of
    /// that.
    #[must_use]
    pub fn log_time(&self) -> LogTime {
        LogTime(self.shared.clock.log_time())
    }

    /// The log time at which [`Self::now`] will read `wall`.
    #[must_use]
    pub fn log_time_at(&self, wall: LogTime) -> LogTime {
        LogTime(self.shared.clock.log_time_at(wall.0))
    }

    /// Sets log time back to [`Self::now`], and returns by how much. That is zero if it was not
    /// ahead.
    ///
    /// # Errors
    /// There is no leader.
    pub async fn reset_log_time(&self) -> Result<Duration, ChangeError> {
        self.linearizable().await.map_err(|_| ChangeError::NoLeader)?;
        let leader = self.leader().ok_or(ChangeError::NoLeader)?;
        let answer = self.shared.links.call(leader, Service::TimeReset, &(), RESET_TIMEOUT);
        let back = answer.await.unwrap_or(Err(ChangeError::NoLeader))?;
        self.linearizable().await.map_err(|_| ChangeError::NoLeader)?;
        Ok(back)
    }

    /// Writes a backup: the state as this node has applied it. Blocks; call it where blocking is
    /// allowed.
    ///
    /// # Errors
    /// [`StoreError`]; a backup without its end does not restore.
    pub fn snapshot_to(&self, into: impl Write) -> Result<(), StoreError> {
        self.shared.store.export(into, machine::header).map(|_| ())
    }

    /// Builds a snapshot and shortens the log. Happens by itself when the log has grown.
    pub async fn compact(&self) {
        // A failed node says so by `failed`.
        let _failed = self.shared.raft.trigger().snapshot().await;
    }

    /// Purges the log up to the snapshot, including the entries normally kept for lagging
    /// followers.
    pub async fn purge_log(&self) {
        let kept = *self.shared.snapshots.subscribe().borrow();
        let Some(index) = kept else { return };
        let wait = self.shared.raft.wait(Some(LEADER_WAIT));
        let reaches = |id: Option<LogId>| id.is_some_and(|id| id.index >= index);
        // A failed node says so by `failed`.
        let _failed = wait.metrics(|metrics| reaches(metrics.snapshot), "snapshot").await;
        let _failed = self.shared.raft.trigger().purge_log(index).await;
        let _failed = wait.metrics(|metrics| reaches(metrics.purged), "purged").await;
    }

    /// Changes whenever a snapshot was taken or installed: the index it reaches to.
    #[must_use]
    pub fn snapshots(&self) -> watch::Receiver<Option<u64>> {
        self.shared.snapshots.subscribe()
    }

    /// Stops in order: nothing new is taken, everything applied is flushed, files are closed. Keep
    /// receiving events, or drop them, until this returns.
    ///
    /// # Errors
    /// The log's files did not close.
    pub async fn shutdown(&self) -> io::Result<()> {
        self.stop(true).await
    }

    /// Stops at once and leaves on disk what a killed process would leave. For tests.
    pub async fn kill(&self) {
        let _killed = self.stop(false).await;
    }

    async fn stop(&self, flush: bool) -> io::Result<()> {
        self.shared.stopping.store(true, std::sync::atomic::Ordering::Release);
        // Held to the end, so that a second caller also returns only when the folder is free.
        let mut turn = self.shared.running.lock().await;
        let Some(running) = turn.take() else { return close_log(&self.shared.log).await };
        if !flush {
            self.shared.links.transport.close().await;
        }
        // Only a failed node answers otherwise, and it is stopped all the same.
        let _failed = self.shared.raft.shutdown().await;
        self.shared.mesh.close().await;
        running.stop(self.shared.store.clone(), flush).await;
        close_log(&self.shared.log).await
    }
}

pub(crate) async fn close_log(log: &Log) -> io::Result<()> {
    let (closed, outcome) = oneshot::channel();
    let done = Box::new(move |outcome| {
        let _gone = closed.send(outcome);
    });
    if log.close(done).await.is_err() {
        return Ok(());
    }
    outcome.await.map_err(io::Error::other)?
}

/// Waits a little, or until another node leads.
async fn pause(leader: &mut watch::Receiver<Option<Leadership>>) -> Result<(), ProposeError> {
    let until = clock::instant() + Duration::from_millis(20);
    match timeout_at(until, leader.changed()).await {
        Ok(Err(_)) => Err(ProposeError::Stopping),
        Ok(Ok(())) | Err(_) => Ok(()),
    }
}

/// A watch on the current leader.
pub struct LeaderChanges {
    leader: watch::Receiver<Option<Leadership>>,
}

impl LeaderChanges {
    /// Returns when a leader is known that `is` accepts; `None` when the node is stopping.
    pub async fn wait_for(&mut self, is: impl Fn(Option<NodeId>) -> bool) -> Option<NodeId> {
        let known = self.leader.wait_for(|leader| is(leader.map(|leader| node_id(leader.node))));
        known.await.ok().and_then(|leader| leader.map(|leader| node_id(leader.node)))
    }
}
