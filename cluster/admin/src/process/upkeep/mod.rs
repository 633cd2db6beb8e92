//! Upkeep of a node's own files: the scrub reads them all, and a compaction rids them of what was
//! deleted. Both outlast a request, so a node is asked to begin, and then how far it is. Only one
//! node of a cluster works at a time, because both load its disk, and damaged rows stop it.
//!
//! Codemap: `model` the JSON; `schedule` the periodic scrub; `purge` the compaction that follows an
//! erasure. The store scrubs the copies of stored files by itself.

pub(crate) mod model;
mod purge;
mod schedule;

use std::{
    fs, io,
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use anyhow::Context as _;
use cluster_log::LogClient;
use cluster_raft::{ClusterHandle, DataFault, ReclaimStep, ScrubReport};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::time::LogTime;
use tokio::sync::mpsc;

use self::{
    model::{UpkeepOutcome, UpkeepRefusal, UpkeepRun, UpkeepStatus, UpkeepTask},
    schedule::ScrubSchedule,
};
use crate::{Process, process::faults::describe};

/// Steps of a compaction that wait to be noted. It has about four.
const STEPS_QUEUED_MAX: usize = 16;
/// The unit of `st_blocks`.
const BLOCK_BYTES: u64 = 512;

/// Some files that a node keeps beside its log, its rows and the stored files.
pub trait NodeFiles: Send + Sync {
    /// What they are, such as "the search index".
    fn name(&self) -> &'static str;

    /// Reads them all, and mends what it can.
    fn scrub(&self) -> BoxFuture<'_, anyhow::Result<ScrubReport>>;

    /// Rids them of the text of deleted messages; `None` if they never have any.
    fn erase_deleted(&self) -> Option<BoxFuture<'_, anyhow::Result<()>>> {
        None
    }
}

/// Removes what is left of the deleted files of chat.
pub type EraseFiles = Box<dyn Fn() -> BoxFuture<'static, io::Result<()>> + Send + Sync>;

/// What a node's upkeep looks after.
pub struct UpkeepSettings {
    /// The data folder.
    pub data: PathBuf,
    /// The folder of the log and the rows in it.
    pub cluster_folder: PathBuf,
    /// `None`: only on request.
    pub scrub_every: Option<Duration>,
    /// All other files.
    pub files: Vec<Arc<dyn NodeFiles>>,
    /// For the files of chat, which the store scrubs.
    pub erase_files: EraseFiles,
    /// How soon after an erasure the node is to have compacted its files.
    pub purge_within: Duration,
}

/// The scrubs and compactions of this node.
pub struct Upkeep {
    cluster: ClusterHandle,
    log: LogClient,
    process: Arc<Process>,
    cluster_folder: PathBuf,
    files: Vec<Arc<dyn NodeFiles>>,
    erase_files: EraseFiles,
    schedule: ScrubSchedule,
    is_purge_due: AtomicBool,
    run: Mutex<Option<UpkeepRun>>,
}

impl Upkeep {
    /// Until it is dropped, it scrubs and purges when that is due, and answers other nodes through
    /// `process`.
    #[must_use]
    pub fn start(
        settings: UpkeepSettings,
        cluster: ClusterHandle,
        log: &LogClient,
        process: Arc<Process>,
    ) -> Arc<Self> {
        let UpkeepSettings { data, cluster_folder, scrub_every, files, erase_files, purge_within } =
            settings;
        let upkeep = Arc::new(Self {
            cluster,
            log: log.clone(),
            process,
            cluster_folder,
            files,
            erase_files,
            schedule: ScrubSchedule::new(&data, scrub_every),
            is_purge_due: AtomicBool::new(false),
            run: Mutex::default(),
        });

        upkeep.process.attach_upkeep(&upkeep);
        spawn::task(purge::purge_when_due(Arc::downgrade(&upkeep), log.subscribe(), purge_within));
        if scrub_every.is_some() {
            spawn::task(schedule::scrub_when_due(Arc::downgrade(&upkeep)));
        }
        upkeep
    }

    pub(crate) fn status(&self) -> UpkeepStatus {
        UpkeepStatus {
            run: self.run.lock().clone(),
            is_scrub_due: self.schedule.is_due(self.cluster.now()),
            is_purge_due: self.is_purge_due.load(Ordering::Relaxed),
            obstacle: self.obstacle(),
        }
    }

    /// Begins a run, which goes on whatever becomes of the caller.
    pub(crate) fn begin(
        self: Arc<Self>,
        task: UpkeepTask,
        by: &str,
    ) -> Result<UpkeepRun, UpkeepRefusal> {
        let run = self.claim(task, by)?;
        spawn::task(self.work(task, run.started_at));
        Ok(run)
    }

    /// Notes a run as the current one. The caller has it done by [`Self::work`].
    fn claim(&self, task: UpkeepTask, by: &str) -> Result<UpkeepRun, UpkeepRefusal> {
        if let Some(obstacle) = self.obstacle() {
            return Err(UpkeepRefusal::Obstacle(obstacle));
        }

        let started_at = self.cluster.now();
        let run = UpkeepRun { task, started_at, steps: Vec::new(), outcome: None };
        let mut current = self.run.lock();
        if let Some(current) = current.as_ref().filter(|current| current.outcome.is_none()) {
            return Err(UpkeepRefusal::Busy(current.task));
        }
        *current = Some(run.clone());
        drop(current);

        tracing::info!(by, "the {task} of this node's files begins");
        Ok(run)
    }

    fn obstacle(&self) -> Option<String> {
        let faults = self.cluster.faults();
        let hangs = faults.iter().any(|fault| matches!(fault, DataFault::DiskHangs { .. }));
        hangs.then(|| "its disk hangs".to_owned())
    }

    async fn work(self: Arc<Self>, task: UpkeepTask, started_at: LogTime) {
        // In a task of its own, a panic ends the run too, which would otherwise hold up all nodes.
        let upkeep = Arc::clone(&self);
        let worked = spawn::task(async move {
            match task {
                UpkeepTask::Scrub => upkeep.scrub().await,
                UpkeepTask::Compact => upkeep.compact().await,
            }
        });
        let mut outcome = worked.await.unwrap_or_else(|error| UpkeepOutcome {
            error: Some(error.to_string()),
            ..UpkeepOutcome::default()
        });

        if let Some(error) = &outcome.error {
            // Finding: dataFault, for a scrub. The command shows that of a compaction.
            tracing::warn!(error, "the {task} of this node's files did not finish");
            outcome.stops_node = self.cluster.read(|_| ()).is_err();
        } else {
            tracing::info!("the {task} of this node's files has finished");
        }
        if task == UpkeepTask::Scrub {
            self.process.faults.on_scrub_ended(outcome.error.as_deref());
            match outcome.error {
                None => self.schedule.on_scrubbed(started_at).await,
                Some(_) => self.schedule.on_failed(self.cluster.now()),
            }
            if outcome.faults.iter().any(|fault| fault.kind == "damaged") {
                self.schedule.on_damage_left().await;
            }
        }

        if let Some(run) = self.run.lock().as_mut() {
            run.outcome = Some(outcome);
        }
    }

    fn on_step(&self, step: String) {
        if let Some(run) = self.run.lock().as_mut() {
            run.steps.push(step);
        }
    }

    async fn scrub(&self) -> UpkeepOutcome {
        let mut found = ScrubReport::default();
        let mut errors = Vec::new();
        for files in &self.files {
            self.on_step(format!("reading {}", files.name()));
            match files.scrub().await {
                Ok(report) => add(&mut found, report),
                Err(error) => errors.push(format!("{}: {error:#}", files.name())),
            }
        }
        self.process.faults.on_scrubbed(&found.faults);

        // Last, because damaged rows stop the node. The log remembers its own findings.
        self.on_step("reading the log, the snapshot and the rows".to_owned());
        match self.cluster.scrub().await {
            Ok(report) => add(&mut found, report),
            Err(error) => errors.push(format!("{:#}", anyhow::Error::new(error))),
        }

        UpkeepOutcome {
            read_bytes: found.bytes,
            faults: found.faults.iter().map(describe).collect(),
            error: (!errors.is_empty()).then(|| errors.join("; ")),
            ..UpkeepOutcome::default()
        }
    }

    async fn compact(&self) -> UpkeepOutcome {
        let bytes_before = self.used_bytes().await;
        let compacted = self.purge().await;
        UpkeepOutcome {
            bytes_before,
            bytes_after: self.used_bytes().await,
            error: compacted.err().map(|error| format!("{error:#}")),
            ..UpkeepOutcome::default()
        }
    }

    async fn erase_deleted(&self) -> anyhow::Result<()> {
        let (progress, mut steps) = mpsc::channel(STEPS_QUEUED_MAX);
        let noting = async {
            while let Some(step) = steps.recv().await {
                self.on_step(in_words(&step));
            }
        };
        let (reclaimed, ()) = tokio::join!(self.cluster.reclaim_space(progress), noting);
        reclaimed?;

        // Afterwards, because the node has caught up with all deletions by then.
        for files in &self.files {
            if let Some(erased) = files.erase_deleted() {
                self.on_step(format!("rewriting {}", files.name()));
                erased.await.context(files.name())?;
            }
        }

        self.on_step("removing what is left of deleted files".to_owned());
        (self.erase_files)().await.context("deleted files")
    }

    async fn used_bytes(&self) -> u64 {
        let folder = self.cluster_folder.clone();
        // It fails only while the node stops, which the run's error says.
        spawn::blocking(move || allocated_bytes(&folder)).await.unwrap_or(0)
    }
}

fn add(all: &mut ScrubReport, part: ScrubReport) {
    all.bytes += part.bytes;
    all.faults.extend(part.faults);
}

fn in_words(step: &ReclaimStep) -> String {
    match step {
        ReclaimStep::MergeSegments => "merging the files of messages".to_owned(),
        ReclaimStep::RewriteRows => "rewriting the other rows".to_owned(),
        ReclaimStep::PurgeLog => "writing a snapshot and purging the log".to_owned(),
        ReclaimStep::RemoveBackup(path) => format!("deleting {}", path.display()),
    }
}

/// What a folder takes of its disk. Files that go meanwhile count as empty.
fn allocated_bytes(folder: &Path) -> u64 {
    let entries = fs::read_dir(folder).into_iter().flatten().flatten();
    let sizes = entries.map(|entry| match entry.metadata() {
        Ok(found) if found.is_dir() => allocated_bytes(&entry.path()),
        Ok(found) => found.blocks() * BLOCK_BYTES,
        Err(_) => 0,
    });
    sizes.sum()
}
