//! Node and cluster status.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use openraft::async_runtime::watch::WatchReceiver;
use proto::id::NodeId;

use crate::{
    ClusterHandle,
    latency::WriteLatency,
    log::WalStats,
    member::{Nodes, node_id},
    membership,
    store::SegmentStats,
};

/// The status of this node and its cluster.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Status {
    pub node: NodeId,
    /// The leader, if it has a quorum, as far as this node knows.
    pub leader: Option<NodeId>,
    /// The current term.
    pub term: u64,
    /// How often another leader was seen since this node started.
    pub leader_changes: u64,
    /// Every node.
    pub nodes: Nodes,
    /// The old and the new voters while a change of them is half made: until it is finished,
    /// writes need a majority of both.
    pub joint: Option<(Vec<NodeId>, Vec<NodeId>)>,
    /// The last entry here.
    pub last: Option<u64>,
    /// The last entry known to be committed.
    pub committed: Option<u64>,
    /// The last entry that the leader said is committed: this node is behind by what is missing to
    /// it.
    pub committed_by_leader: Option<u64>,
    /// The last entry applied here.
    pub applied: Option<u64>,
    /// What the snapshot here reaches to.
    pub snapshot: Option<u64>,
    /// The last entry that was purged from its log.
    pub purged: Option<u64>,
    /// Bytes of the log and of the store, on disk.
    pub disk_bytes: (u64, u64),
    /// The segments of the store.
    pub segments: SegmentStats,
    /// What the log has written.
    pub log: WalStats,
    /// How long its syncs took.
    pub syncs: WriteLatency,
    /// How long commands of this node took.
    pub writes: WriteLatency,
    /// Messages between nodes that were dropped here.
    pub messages_dropped: u64,
}

impl ClusterHandle {
    /// Whether a change that is proposed now may be expected to be made: a majority follows the
    /// leader that this node knows, or did within the last two seconds.
    #[must_use]
    pub fn has_leader(&self) -> bool {
        self.shared.seen.has_leader(u64::from(self.shared.node.0), &self.shared.raft)
    }

    /// Entries still to apply of those that were committed when this node reached a quorum, after
    /// its start or an absence. Lag under load does not count.
    #[must_use]
    pub fn entries_to_catch_up(&self) -> u64 {
        let seen = &self.shared.seen;
        let target = seen.catch_up.borrow().target;
        target.saturating_sub(seen.applied.borrow().unwrap_or(0))
    }

    /// The last entry applied here. It is cheaper than the whole [`Status`].
    #[must_use]
    pub fn last_applied(&self) -> Option<u64> {
        *self.shared.seen.applied.borrow()
    }

    /// Why a node is not reached, as far as that is known.
    #[must_use]
    pub fn last_link_error(&self, node: NodeId) -> Option<String> {
        self.shared.links.transport.last_error(node)
    }

    /// The nodes that have for a while been too far away to vote with this one, and their round
    /// trips.
    #[must_use]
    pub fn far_nodes(&self) -> BTreeMap<NodeId, Duration> {
        self.shared.administrator.distances.far_nodes()
    }

    /// The round trip to a node that has a link, and is near enough to vote with this one.
    #[must_use]
    pub fn round_trip_if_near(&self, node: NodeId) -> Option<Duration> {
        let round_trip = self.shared.mesh.round_trip(node)?;
        self.is_near(round_trip).then_some(round_trip)
    }

    /// Whether the configuration allows for voters that are so far apart.
    #[must_use]
    pub fn is_near(&self, round_trip: Duration) -> bool {
        self.shared.administrator.distances.is_near(round_trip)
    }

    /// The last entry that a node has confirmed to this one, if this one leads.
    #[must_use]
    pub fn last_replicated(&self, node: NodeId) -> Option<u64> {
        let metrics = self.shared.raft.metrics();
        let metrics = metrics.borrow_watched();
        let matched = metrics.replication.as_ref()?.get(&u64::from(node.0))?;
        matched.as_ref().map(|matched| matched.index)
    }

    /// How many members vote, as far as this node knows.
    #[must_use]
    pub fn voter_count(&self) -> usize {
        let metrics = self.shared.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.voter_ids().count()
    }

    /// The voters and learners, as far as this node knows.
    #[must_use]
    pub fn members(&self) -> BTreeSet<NodeId> {
        let metrics = self.shared.raft.metrics();
        let metrics = metrics.borrow_watched();
        metrics.membership_config.nodes().map(|(id, _)| node_id(*id)).collect()
    }

    /// The current status.
    #[must_use]
    pub fn status(&self) -> Status {
        let shared = &self.shared;
        let is_led = self.has_leader();
        let metrics = shared.raft.metrics();
        let metrics = metrics.borrow_watched();
        Status {
            node: shared.node,
            leader: metrics.current_leader.filter(|_| is_led).map(node_id),
            term: metrics.current_term,
            leader_changes: shared.seen.leader_changes(),
            nodes: membership::nodes(&metrics.membership_config),
            joint: membership::joint(&metrics.membership_config),
            last: metrics.last_log_index,
            committed: metrics.local_committed.map(|id| id.index),
            committed_by_leader: metrics.cluster_committed.map(|id| id.index),
            applied: *shared.seen.applied.borrow(),
            snapshot: metrics.snapshot.map(|id| id.index),
            purged: metrics.purged.map(|id| id.index),
            disk_bytes: (shared.log.disk_bytes(), shared.store.disk_bytes()),
            segments: shared.store.segment_stats(),
            log: shared.log.stats(),
            syncs: shared.log.sync_times(),
            writes: shared.pending.times.read(),
            messages_dropped: shared.mesh.messages_dropped(),
        }
    }
}
