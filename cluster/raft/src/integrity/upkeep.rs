//! Upkeep of a running node's files: the scrub, mending what it or a reader finds, and giving space
//! back.

use std::{
    fs::{self, File},
    io::{self, BufReader},
    path::PathBuf,
    sync::Arc,
    time::Duration,
};

use openraft::async_runtime::watch::WatchReceiver;
use platform_runtime::{background, spawn};
use proto::id::NodeId;
use tokio::{
    sync::{Mutex, watch},
    time::{sleep, timeout},
};

use crate::{
    condition::{
        NodeCondition, cluster_id,
        fault::DataFault,
        room::{DiskRoom, sled_file_bytes},
    },
    error::error_chain,
    file::remove_dir_if_there,
    kept_backups,
    log::quarantine_path,
    owner,
    raft::{
        Raft,
        snapshot::{Snapshots, inspect},
        types::LogId,
    },
    store::{Store, StoreError},
};

/// How long raft may take for each of its steps.
const STEP_WITHIN: Duration = Duration::from_secs(60);
/// How long the end of the log usually takes to be applied, at most.
const COMMIT_WITHIN: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(50);
/// The space of removed files is back by then, unless something still reads them.
const FREED_WITHIN: Duration = Duration::from_secs(10);
const MEND_AGAIN_AFTER: Duration = Duration::from_secs(60);
const PURGE_AGAIN_AFTER: Duration = Duration::from_secs(10);
/// On a full disk, a log of this size is purged without waiting for its usual size.
const EARLY_PURGE_BYTES_MIN: u64 = 8 << 20;

/// Why a scrub or a compaction did not finish.
#[derive(Debug, thiserror::Error)]
pub enum UpkeepError {
    /// The rows are damaged, or their disk failed. Damaged rows stop the node, and are rebuilt at
    /// its next start.
    #[error(transparent)]
    Store(#[from] StoreError),
    /// The disk failed.
    #[error(transparent)]
    Io(#[from] io::Error),
    /// A new file must be written before the old one goes, and does not fit.
    #[error("the disk has {} MiB free, which is too little for a copy of {} MiB of rows and the log's reserve", .free_bytes >> 20, .row_bytes.div_ceil(1 << 20))]
    NoRoom {
        free_bytes: u64,
        /// What would be copied.
        row_bytes: u64,
    },
    /// Raft did not take a step in time.
    #[error("{0}")]
    Stalled(&'static str),
}

/// What a scrub of a node's log, snapshot and rows has done.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ScrubReport {
    /// The size of the files that it read.
    pub bytes: u64,
    /// The damage that it found, mended or not.
    pub faults: Vec<DataFault>,
}

/// A step of [`crate::ClusterHandle::reclaim_space`], in their order.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ReclaimStep {
    /// The segments of messages become one.
    MergeSegments,
    /// All other rows are copied into a new file.
    RewriteRows,
    /// A snapshot is written, and the log before it removed.
    PurgeLog,
    /// An old copy of the rows is removed: the backup from before a raise of the feature level.
    RemoveBackup(PathBuf),
}

/// Maintains one node's files, one job at a time.
pub(crate) struct Upkeep {
    pub(crate) node: NodeId,
    pub(crate) raft: Raft,
    pub(crate) store: Store,
    pub(crate) snapshots: Snapshots,
    pub(crate) condition: Arc<NodeCondition>,
    pub(crate) applied: watch::Receiver<Option<u64>>,
    pub(crate) failed: watch::Sender<bool>,
    pub(crate) turn: Mutex<()>,
}

impl Upkeep {
    /// Mends what the sending of a snapshot or of entries has met, and purges the log of a full
    /// disk.
    pub(crate) async fn mend_when_found(self: Arc<Self>) {
        loop {
            self.condition.upkeep_wanted.notified().await;
            loop {
                let is_mended = self.mend_found().await;
                let is_purged = self.purge_if_short().await;
                if is_mended && is_purged {
                    break;
                }
                sleep(if is_mended { PURGE_AGAIN_AFTER } else { MEND_AGAIN_AFTER }).await;
            }
        }
    }

    /// Returns whether no damage is left.
    async fn mend_found(&self) -> bool {
        let _turn = self.turn.lock().await;
        let entry = self.condition.log.damaged_entry();
        if let Some(entry) =
            entry.as_ref().filter(|entry| Some(entry.index) > *self.applied.borrow())
        {
            // No snapshot can replace it. The log is marked, so the next start mends it.
            let path = entry.path.display();
            // No finding: the node stops.
            tracing::error!(%path, "a log entry that is not applied yet is damaged; stopping the node");
            self.failed.send_replace(true);
            return true;
        }

        let in_log = entry.map(|entry| {
            format!("entry {} in {} is unreadable", entry.index, entry.path.display())
        });
        let faults = self.mend(in_log, self.snapshots.damage()).await;
        !faults.iter().any(DataFault::is_critical)
    }

    /// Returns false if the log of a full disk is still to be purged. The room for that may come
    /// back by itself, as at the end of a backup.
    async fn purge_if_short(&self) -> bool {
        let _turn = self.turn.lock().await;
        let log_bytes = self.condition.log.disk_bytes();
        let is_short = self.condition.state.lock().room.is_some_and(DiskRoom::is_short);
        let frees_space = log_bytes + self.snapshots.bytes() > self.store.totals().bytes();
        if is_short
            && frees_space
            && log_bytes >= EARLY_PURGE_BYTES_MIN
            && let Err(error) = self.renew_log().await
        {
            // Finding: dataFault.
            tracing::warn!(error = error_chain(&error), "the log of a full disk was not purged");
            return false;
        }
        true
    }

    /// Reads every file, and mends what is damaged.
    pub(crate) async fn scrub(&self) -> Result<ScrubReport, UpkeepError> {
        let _turn = self.turn.lock().await;
        let bytes =
            self.condition.log.disk_bytes() + self.snapshots.bytes() + self.store.disk_bytes();
        self.condition.state.lock().unmended.clear();

        // The rows come last: if they are damaged, the node stops and needs the other two.
        let (log, snapshots) = (self.condition.log.clone(), self.snapshots.clone());
        let (segment, in_snapshot) = blocking(move || {
            Ok(background::with_low_priority(|| {
                let _noted = snapshots.open_verified(log.cluster());
                (log.find_damaged_segment(), snapshots.damage())
            }))
        })
        .await?;
        let in_log = segment.map(|path| format!("{} is not as it was written", path.display()));
        let mut faults = self.mend(in_log, in_snapshot).await;

        let (condition, node) = (Arc::clone(&self.condition), self.node);
        for fault in blocking(move || check_small_files(&condition, node)).await? {
            self.note(fault.clone());
            faults.push(fault);
        }

        let store = self.store.clone();
        blocking(move || Ok(store.verify_segments()?)).await?;
        self.rewrite_rows().await?;
        Ok(ScrubReport { bytes, faults })
    }

    /// Leaves no file that has a row which was deleted before.
    pub(crate) async fn reclaim_space(
        &self,
        on_step: impl Fn(ReclaimStep),
    ) -> Result<(), UpkeepError> {
        let _turn = self.turn.lock().await;
        let (store, dir) = (self.store.clone(), self.condition.dir.clone());
        blocking(move || {
            store.remove_quarantined()?;
            Ok(remove_dir_if_there(&quarantine_path(&dir.join("log")))?)
        })
        .await?;

        on_step(ReclaimStep::MergeSegments);
        self.check_room(self.store.totals().segments.bytes).await?;
        let store = self.store.clone();
        blocking(move || Ok(store.merge_segments()?)).await?;

        on_step(ReclaimStep::RewriteRows);
        self.rewrite_rows().await?;

        on_step(ReclaimStep::PurgeLog);
        self.renew_log().await?;

        let dir = self.condition.dir.clone();
        for backup in blocking(move || Ok(kept_backups::list(&dir)?)).await? {
            on_step(ReclaimStep::RemoveBackup(backup.clone()));
            // Not in steps, which would cut it short for an operator who is copying it.
            blocking(move || Ok(fs::remove_file(&backup)?)).await?;
        }
        until_freed().await
    }

    /// Answers damage in the log or the snapshot with a new snapshot of the rows.
    async fn mend(&self, in_log: Option<String>, in_snapshot: Option<String>) -> Vec<DataFault> {
        let mended = match (&in_log, &in_snapshot) {
            (None, None) => return Vec::new(),
            (None, Some(_)) => self.renew_snapshot().await.map(drop),
            (Some(_), _) => self.renew_log().await,
        };

        let fault = |what| match &mended {
            Ok(()) => DataFault::Mended { what },
            Err(error) => {
                let remedy = format!(
                    "It stays because {}. Correct that, and run `stoa cluster scrub`.",
                    error_chain(error)
                );
                DataFault::Damaged { what, remedy }
            }
        };
        let faults: Vec<_> = in_log.into_iter().chain(in_snapshot).map(fault).collect();
        faults.iter().cloned().for_each(|fault| self.note(fault));
        faults
    }

    fn note(&self, fault: DataFault) {
        let (DataFault::Mended { what } | DataFault::Damaged { what, .. }) = &fault else { return };
        let is_of_it = |earlier: &DataFault| matches!(earlier, DataFault::Damaged { what: known, .. } if known == what);
        self.condition.state.lock().unmended.retain(|earlier| !is_of_it(earlier));

        if fault.is_critical() {
            // Finding: dataFault.
            tracing::error!(kind = fault.kind(), "{fault}");
            self.condition.state.lock().unmended.push(fault);
        } else {
            self.condition.remember(fault);
        }
    }

    async fn rewrite_rows(&self) -> Result<(), UpkeepError> {
        self.check_room(sled_file_bytes(self.store.totals())).await?;
        let store = self.store.clone();
        blocking(move || Ok(store.rewrite_sled()?)).await
    }

    /// Replaces all of the log that there is now by a snapshot.
    async fn renew_log(&self) -> Result<(), UpkeepError> {
        let log = &self.condition.log;
        self.check_room(self.store.totals().bytes()).await?;
        log.roll().await?;

        let last = || log.bounds().1.map(|last| last.index);
        let rolled_at = last();
        // A new leader may take back the end of the log.
        let is_applied = || *self.applied.borrow() >= rolled_at.min(last());
        let committed = || until("the end of the log is not committed", || async { is_applied() });
        // A new leader commits nothing for as long as it looks for its followers at a damaged
        // entry.
        if timeout(COMMIT_WITHIN, committed()).await.is_err() {
            self.purge_applied().await?;
            committed().await?;
        }
        self.purge_applied().await
    }

    /// Replaces the entries that are applied by a snapshot.
    async fn purge_applied(&self) -> Result<(), UpkeepError> {
        let Some(index) = self.renew_snapshot().await? else { return Ok(()) };
        until("a node that lags still reads the log", || async {
            let _stopping = self.raft.trigger().purge_log(index).await;
            reaches(self.raft.metrics().borrow_watched().purged, index)
        })
        .await
    }

    /// Writes a snapshot when no other upkeep makes a copy.
    pub(crate) async fn take_snapshot(&self) -> Result<(), UpkeepError> {
        let _turn = self.turn.lock().await;
        self.renew_snapshot().await.map(drop)
    }

    /// Writes a snapshot, and returns its index. An error in one of raft's own would stop the node.
    async fn renew_snapshot(&self) -> Result<Option<u64>, UpkeepError> {
        self.check_room(self.store.totals().bytes()).await?;
        let (store, snapshots) = (self.store.clone(), self.snapshots.clone());
        let (meta, _) = blocking(move || Ok(snapshots.build_within_reserve(&store)?)).await?;
        let Some(index) = meta.last_log_id.map(|last| last.index) else { return Ok(None) };

        let _reused = self.snapshots.reuse();
        until("raft does not take the snapshot", || async {
            let is_known = reaches(self.raft.metrics().borrow_watched().snapshot, index);
            if !is_known {
                let _stopping = self.raft.trigger().snapshot().await;
            }
            is_known
        })
        .await?;
        Ok(Some(index))
    }

    pub(super) async fn measure_room(&self) -> Result<DiskRoom, UpkeepError> {
        let (dir, store) = (self.condition.dir.clone(), self.store.clone());
        blocking(move || Ok(DiskRoom::measure(&dir, &store)?)).await
    }

    pub(crate) async fn has_room_for_snapshot(&self) -> bool {
        self.check_room(self.store.totals().bytes()).await.is_ok()
    }

    async fn check_room(&self, row_bytes: u64) -> Result<(), UpkeepError> {
        let mut room = self.measure_room().await?;
        if !room.fits_copy_of(row_bytes) {
            until_freed().await?;
            room = self.measure_room().await?;
        }

        let no_room = UpkeepError::NoRoom { free_bytes: room.free_bytes, row_bytes };
        if room.fits_copy_of(row_bytes) { Ok(()) } else { Err(no_room) }
    }
}

/// Checks the files beside the log, the snapshot and the rows, and writes again those that it can.
fn check_small_files(
    condition: &NodeCondition,
    node: NodeId,
) -> Result<Vec<DataFault>, UpkeepError> {
    let dir = &condition.dir;
    let mut rewritten = condition.log.remove_damaged_summaries()?;
    if owner::write(dir, node)? {
        rewritten.push(dir.join(owner::FILE));
    }
    if let Some(cluster) = condition.log.cluster()
        && cluster_id::write_file(dir, cluster)?
    {
        rewritten.push(dir.join(cluster_id::FILE));
    }
    let mended = |path: PathBuf| DataFault::Mended {
        what: format!("{} was wrong or missing", path.display()),
    };
    let mut faults: Vec<_> = rewritten.into_iter().map(mended).collect();

    for path in kept_backups::list(dir)? {
        if let Err(error) = inspect(BufReader::new(File::open(&path)?)) {
            let what = format!("{} is unreadable ({})", path.display(), error_chain(&error));
            let remedy = "The node does not need this backup: delete it.".to_owned();
            faults.push(DataFault::Damaged { what, remedy });
        }
    }
    Ok(faults)
}

fn reaches(id: Option<LogId>, index: u64) -> bool {
    id.is_some_and(|id| id.index >= index)
}

async fn until<F: Future<Output = bool>>(
    otherwise: &'static str,
    is_done: impl Fn() -> F,
) -> Result<(), UpkeepError> {
    let waited = timeout(STEP_WITHIN, async {
        while !is_done().await {
            sleep(LOOK_EVERY).await;
        }
    });
    waited.await.map_err(|_| UpkeepError::Stalled(otherwise))
}

async fn until_freed() -> Result<(), UpkeepError> {
    blocking(|| {
        background::wait_until_freed(FREED_WITHIN);
        Ok(())
    })
    .await
}

async fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> Result<T, UpkeepError> + Send + 'static,
) -> Result<T, UpkeepError> {
    spawn::blocking(work).await.map_err(io::Error::other)?
}
