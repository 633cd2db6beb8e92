//! What is wrong with this node now, and what raft may therefore let it do.
//!
//! Codemap: `fault` what can be wrong, in words; `cluster_id` whose data it is; `recovery` a node
//! that has lost its log; `sums` the comparison of rows; `room` free space; `checkup` what nodes
//! tell each other. The checks that fill it in are in [`crate::integrity`].

pub(crate) mod checkup;
pub(crate) mod cluster_id;
pub(crate) mod fault;
pub(crate) mod recovery;
pub(crate) mod room;
pub(crate) mod sums;

use std::{
    collections::VecDeque,
    io,
    net::SocketAddr,
    path::{Path, PathBuf},
    sync::{
        Arc, OnceLock,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use cluster_mesh::Transport;
use parking_lot::Mutex;
use proto::{
    cluster::{ClusterId, ClusterIdentity},
    id::NodeId,
};
use tokio::{sync::Notify, time::Instant};

use self::{
    fault::DataFault,
    recovery::{EmptyStart, Marker, Recovery},
    room::DiskRoom,
    sums::{RecentSums, SumAt},
};
use crate::{
    clock::{self, Ticks},
    election_timer::SavedVote,
    file::write_durably,
    lineage::Lineage,
    log::{EntryId, Log, Vote},
};

/// What is over stays in the status for this long, so that an operator sees it in the morning.
const REMEMBERED_FOR: Duration = Duration::from_hours(24);
const REMEMBERED_MAX: usize = 16;
/// A sync takes milliseconds, and on an overloaded disk a second or two.
const HUNG_AFTER: Duration = Duration::from_secs(5);
/// A node of another history stands for election more often than this.
const OTHER_HISTORY_SHOWN_FOR: Duration = Duration::from_secs(15);
/// While somebody asks whether the node is ready, an idle log tries its disk this often.
const PROBE_EVERY: Duration = Duration::from_secs(5);
/// While this file exists, the node is a [`DataFault::EmptyFounder`]. A restart must not end that:
/// the node has data by then, and its old peers may have given up calling.
pub const EMPTY_FOUNDER_FILE: &str = "called-as-member";
/// While this file exists, the node is [`DataFault::Replaced`], also if its successor is down.
const REPLACED_FILE: &str = "replaced-by-restore";

/// The findings of all checks of one node.
pub(crate) struct NodeCondition {
    pub(crate) dir: PathBuf,
    pub(crate) log: Log,
    pub(crate) transport: Arc<dyn Transport>,
    /// This process began by discarding its rows. If the new ones differ too, that is no cure.
    pub(crate) was_discarded: bool,
    /// When the checks run, with the node's other periodic tasks.
    pub(crate) ticks: Ticks,
    /// Notifies its waiters when this node has answered a heartbeat.
    pub(crate) heartbeat_answered: Notify,
    /// Wakes the upkeep when a damaged snapshot or entry was met, or the disk has filled.
    pub(crate) upkeep_wanted: Notify,
    /// Outside the lock, because every new message asks.
    is_out_of_space: AtomicBool,
    /// Why the node takes no writes until an operator deletes a file. Every proposal asks.
    fence: OnceLock<DataFault>,
    pub(crate) state: Mutex<Findings>,
}

pub(crate) struct Findings {
    past: VecDeque<(Instant, DataFault)>,
    /// What the last upkeep could not mend.
    pub(crate) unmended: Vec<DataFault>,
    pub(crate) recovery: Recovery,
    pub(crate) empty_start: Option<EmptyStart>,
    pub(crate) lost_by_cluster: Option<DataFault>,
    /// The node that last showed another history, while neither has a majority.
    other_history: Option<(Instant, NodeId)>,
    /// As in the rows after the last of `sums`.
    pub(crate) lineage: Arc<Lineage>,
    /// As in the visible rows. It is kept here, so that asking for it needs no disk.
    pub(crate) identity: Option<ClusterIdentity>,
    pub(crate) rows_differ: Option<DataFault>,
    pub(crate) sums: RecentSums,
    pub(crate) room: Option<DiskRoom>,
    pub(crate) saved_vote: SavedVote,
    probed_at: Option<Instant>,
}

impl NodeCondition {
    pub(crate) fn new(
        dir: PathBuf,
        log: Log,
        transport: Arc<dyn Transport>,
        marker: Marker,
    ) -> Self {
        let recovery = match marker {
            Marker::Absent | Marker::LostByCluster => Recovery::Done,
            Marker::Recovering | Marker::Discard => Recovery::AsksWitnesses,
        };
        let committed = log.committed().map_or(0, |id| id.index);
        let findings = Findings {
            past: VecDeque::new(),
            unmended: Vec::new(),
            recovery,
            empty_start: (marker == Marker::Absent && log.vote().is_none())
                .then_some(EmptyStart::Unheard),
            lost_by_cluster: (marker == Marker::LostByCluster)
                .then_some(DataFault::LostByCluster { committed }),
            other_history: None,
            lineage: Arc::default(),
            identity: None,
            rows_differ: None,
            sums: RecentSums::default(),
            room: None,
            saved_vote: SavedVote::default(),
            probed_at: None,
        };
        Self {
            fence: read_fence(&dir).map_or_else(OnceLock::new, OnceLock::from),
            dir,
            log,
            transport,
            was_discarded: false,
            ticks: Ticks::from_now(),
            heartbeat_answered: Notify::new(),
            upkeep_wanted: Notify::new(),
            is_out_of_space: AtomicBool::new(false),
            state: Mutex::new(findings),
        }
    }

    /// Has the folder, the log and the links say whose they are. It may block.
    pub(crate) fn claim(&self, cluster: ClusterId) -> io::Result<()> {
        if self.log.cluster().is_none() {
            cluster_id::write_file(&self.dir, cluster)?;
        }
        self.transport.require_cluster(cluster);
        self.log.claim(cluster)
    }

    pub(crate) fn on_applied(&self, sum: SumAt, lineage: Arc<Lineage>) {
        let mut state = self.state.lock();
        state.sums.push(sum);
        state.lineage = lineage;
    }

    /// Takes the node out of service for good, with the last copy of entries up to `committed`.
    pub(crate) fn on_lost_by_cluster(&self, committed: u64) {
        let fault = DataFault::LostByCluster { committed };
        let before = self.state.lock().lost_by_cluster.replace(fault.clone());
        if before.is_none() {
            // Finding: dataFault.
            tracing::error!(kind = fault.kind(), "{fault}");
        }
    }

    pub(crate) fn is_lost_by_cluster(&self) -> bool {
        self.state.lock().lost_by_cluster.is_some()
    }

    /// Takes a node that has just founded its cluster out of service for good. It blocks.
    pub(crate) fn on_called_as_member(&self, caller: SocketAddr) {
        let marker = self.dir.join(EMPTY_FOUNDER_FILE);
        let fault = DataFault::EmptyFounder { marker: marker.clone() };
        self.set_fence(fault, &marker, &caller.to_string());
    }

    /// Takes the node out of service for good, since a restored cluster is at `address`. It blocks.
    pub(crate) fn on_replaced(&self, address: &str) {
        let marker = self.dir.join(REPLACED_FILE);
        self.set_fence(DataFault::Replaced { marker: marker.clone() }, &marker, address);
    }

    fn set_fence(&self, fault: DataFault, marker: &Path, peer: &str) {
        let fault = self.fence.get_or_init(|| fault);
        let error = write_durably(marker, format!("{peer}\n").as_bytes()).err();
        // Finding: dataFault.
        tracing::error!(
            kind = fault.kind(),
            peer,
            error = error.map(|error| error.to_string()),
            "{fault}"
        );
    }

    pub(crate) fn fence(&self) -> Option<DataFault> {
        self.fence.get().cloned()
    }

    pub(crate) fn on_other_history(&self, node: NodeId) {
        let (now, mut state) = (clock::instant(), self.state.lock());
        if state.two_histories(now).is_none() {
            let fault = DataFault::TwoHistories { node };
            // Finding: dataFault.
            tracing::error!(kind = fault.kind(), "{fault}");
        }
        state.other_history = Some((now, node));
    }

    /// Logs something that is over, and keeps it in the status for a day.
    pub(crate) fn remember(&self, fault: DataFault) {
        let mut state = self.state.lock();
        let known = state.past.len();
        state.past.retain(|(_, earlier)| *earlier != fault);
        if state.past.len() == known {
            // Finding: dataFault.
            tracing::warn!(kind = fault.kind(), "{fault}");
        }

        if state.past.len() == REMEMBERED_MAX {
            state.past.pop_front();
        }
        state.past.push_back((clock::instant(), fault));
    }

    pub(crate) fn recovery(&self) -> Recovery {
        self.state.lock().recovery
    }

    /// False while its log may be incomplete, or is of another history than the cluster's.
    pub(crate) fn may_stand_for_election(&self) -> bool {
        let state = self.state.lock();
        state.recovery == Recovery::Done && state.lost_by_cluster.is_none()
    }

    /// Whether the node has started with an empty folder, and has not caught up since.
    pub(crate) fn is_behind_after_empty_start(&self) -> bool {
        let (vote, (_, last)) = (self.log.vote(), self.log.bounds());
        self.state.lock().empty_start.is_some_and(|start| start.is_behind(vote, last))
    }

    pub(crate) fn is_empty_and_unheard(&self) -> bool {
        let is_unheard = self.state.lock().empty_start == Some(EmptyStart::Unheard);
        is_unheard && self.log.vote().is_none()
    }

    /// Notes how far the first leader of an empty node has committed.
    pub(crate) fn on_leader_request(&self, committed: Option<EntryId>) {
        if self.state.lock().empty_start == Some(EmptyStart::Unheard) {
            let heard = self.log.vote().is_none().then_some(EmptyStart::Heard(committed));
            self.state.lock().empty_start = heard;
        }
    }

    /// Whether raft may see a leader's request, which names these entries.
    ///
    /// A leader has every committed entry, and terms only rise along a log. So an entry of a later
    /// term at or before a committed one shows that the majority has lost writes. Raft would erase
    /// the last copy of them. With `Rule::Lineage`, [`crate::lineage`] finds that first.
    pub(crate) fn admits_leader(
        &self,
        vote: Vote,
        mut entries: impl Iterator<Item = EntryId>,
    ) -> bool {
        // Its answers would never come, and the leader could not purge the entries that wait.
        if self.hung_disk().is_some() {
            return false;
        }

        let (own_vote, committed) = (self.log.vote(), self.log.committed());
        let state = self.state.lock();
        if state.lost_by_cluster.is_some() || !state.recovery.admits_leader(vote) {
            return false;
        }

        // Raft refuses a deposed leader by itself, and that may have any entries.
        let committed = committed.max(state.sums.applied()).filter(|_| Some(vote) >= own_vote);
        let Some(committed) = committed else { return true };
        if !entries.any(|id| id.index <= committed.index && id > committed) {
            return true;
        }

        drop(state);
        self.on_lost_by_cluster(committed.index);
        false
    }

    pub(crate) fn is_out_of_space(&self) -> bool {
        self.is_out_of_space.load(Ordering::Relaxed)
    }

    pub(crate) fn set_out_of_space(&self, is_out: bool) {
        match (self.is_out_of_space.swap(is_out, Ordering::Relaxed), is_out) {
            // Finding: dataFault.
            (false, true) => tracing::error!("the disks are full; new messages are refused"),
            (true, false) => tracing::info!("the disks have room; new messages are taken again"),
            _ => {}
        }
    }

    pub(crate) fn hung_disk(&self) -> Option<DataFault> {
        let stalled_for = self.log.stalled_for();
        (stalled_for >= HUNG_AFTER)
            .then_some(DataFault::DiskHangs { seconds: stalled_for.as_secs() })
    }

    /// Why this node must neither serve nor lead.
    pub(crate) fn reason_to_stand_aside(&self) -> Option<DataFault> {
        let hung = self.hung_disk();
        let state = self.state.lock();
        let is_outvoted =
            |fault: &DataFault| matches!(fault, DataFault::RowsDiffer { is_outvoted: true, .. });
        hung.or_else(|| self.fence())
            .or_else(|| state.lost_by_cluster.clone())
            .or_else(|| state.recovering())
            .or_else(|| state.rows_differ.clone().filter(is_outvoted))
    }

    /// Has an idle log try its disk, unless it did lately.
    pub(crate) fn probe_disk(&self) {
        let now = clock::instant();
        let mut state = self.state.lock();
        if state.probed_at.is_none_or(|at| now >= at + PROBE_EVERY) {
            state.probed_at = Some(now);
            self.log.probe();
        }
    }

    pub(crate) fn faults(&self) -> Vec<DataFault> {
        let (hung, conflicts) = (self.hung_disk(), self.transport.conflicts());
        let now = clock::instant();
        let state = self.state.lock();

        let full = state.room.filter(|room| room.is_short()).map(|room| DataFault::DiskFull {
            free_bytes: room.free_bytes,
            needed_bytes: room.needed_bytes,
            is_refusing: self.is_out_of_space(),
        });
        let present = [
            hung,
            self.fence(),
            state.lost_by_cluster.clone().or_else(|| state.two_histories(now)),
            state.rows_differ.clone(),
            full,
            state.recovering(),
        ];
        let past = state.past.iter().filter(|(at, _)| now < *at + REMEMBERED_FOR);

        (present.into_iter().flatten())
            .chain(state.unmended.iter().cloned())
            .chain(conflicts.into_iter().map(DataFault::Link))
            .chain(past.map(|(_, fault)| fault.clone()))
            .collect()
    }
}

/// The fence that an earlier process has left in the folder.
fn read_fence(dir: &Path) -> Option<DataFault> {
    let find = |name: &str| Some(dir.join(name)).filter(|marker| marker.exists());
    let founder = find(EMPTY_FOUNDER_FILE).map(|marker| DataFault::EmptyFounder { marker });
    founder.or_else(|| find(REPLACED_FILE).map(|marker| DataFault::Replaced { marker }))
}

impl Findings {
    fn two_histories(&self, now: Instant) -> Option<DataFault> {
        let (_, node) = self.other_history.filter(|(at, _)| now < *at + OTHER_HISTORY_SHOWN_FOR)?;
        Some(DataFault::TwoHistories { node })
    }

    const fn recovering(&self) -> Option<DataFault> {
        match self.recovery {
            Recovery::Done => None,
            Recovery::AsksWitnesses => Some(DataFault::Recovering { is_catching_up: false }),
            Recovery::CatchesUp(_) => Some(DataFault::Recovering { is_catching_up: true }),
        }
    }
}
