//! Egress service: one supervised worker for each egress assigned to this node.
//!
//! The log holds the assignment and takes health reports. A crashed worker is restarted at once;
//! its stream keeps its name, viewers and timeline. An egress whose stream has another source is
//! [an input](live_core::failover) of that stream, and its own targets and recording read the
//! input.
//!
//! Codemap: `assignment` which egresses run here; `task` one egress from start to end;
//! `worker_link` messages to a mixer process or a `passthrough`, which forwards tracks unchanged;
//! `images` logos and backgrounds; `pushes` push targets; `recording`; `scene` the tracks that an
//! egress takes; `rehearsal` when it goes on air in a show.

mod assignment;
mod images;
mod passthrough;
mod pushes;
mod recording;
mod rehearsal;
mod scene;
mod task;
#[cfg(test)]
mod tests;
mod worker_link;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use cluster_log::LogClient;
use live_origin::{Dialer, StreamRegistry, record::Recordings, rtmp::Pusher};
use platform_auth::Keys;
use platform_runtime::spawn;
use proto::{egress::Egress, id::EgressId};
use rooms_control::TapRequest;
use sfu_shard::api::TapId;
use state_machine::egress::Egresses;
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use self::{assignment::AssignedEgresses, task::EgressTask};
pub(crate) use self::{
    pushes::TargetGuard,
    worker_link::{WorkerLink, packet_of},
};
use crate::{buckets::Buckets, reporter::Reporter};

/// The worker's name beside this program.
const WORKER: &str = "stoa-mixer";

/// What every task needs.
pub(super) struct EgressContext {
    /// The program that mixes, if there is one.
    worker: Option<PathBuf>,
    /// The folder of egress images.
    images: PathBuf,
    /// Where streams go.
    registry: StreamRegistry,
    /// Records them.
    recordings: Recordings,
    /// Where exported images and segments go.
    buckets: Buckets,
    /// Sends streams on.
    pusher: Pusher,
    /// They open sealed targets.
    keys: Keys,
    requests: mpsc::Sender<TapRequest>,
    reports: Reporter<Egresses>,
    taps: AtomicU64,
}

impl EgressContext {
    pub(crate) fn new(
        worker: Option<PathBuf>,
        images: PathBuf,
        registry: &StreamRegistry,
        recordings: &Recordings,
        requests: mpsc::Sender<TapRequest>,
        reports: &Reporter<Egresses>,
        guard: &TargetGuard,
        keys: &Keys,
    ) -> Self {
        Self {
            worker,
            images,
            registry: registry.clone(),
            recordings: recordings.clone(),
            buckets: Buckets::default(),
            pusher: Pusher::new(registry.clone(), Dialer::default(), Arc::new(guard.clone())),
            keys: keys.clone(),
            requests,
            reports: reports.clone(),
            taps: AtomicU64::new(0),
        }
    }

    /// The same with buckets for exported images and segments.
    pub(crate) fn with_buckets(self, buckets: &Buckets) -> Self {
        Self { buckets: buckets.clone(), ..self }
    }

    /// What pushes streams to other servers.
    pub(crate) fn pusher(&self) -> Pusher {
        self.pusher.clone()
    }

    /// An id that no tap had.
    fn tap(&self) -> TapId {
        TapId(self.taps.fetch_add(1, Ordering::Relaxed))
    }
}

/// The program that mixes: the configured one, or the one beside this program, if it is there.
#[must_use]
pub fn worker(configured: &Path) -> Option<PathBuf> {
    if !configured.as_os_str().is_empty() {
        return Some(configured.to_owned());
    }
    let beside = std::env::current_exe().ok()?.with_file_name(WORKER);
    beside.is_file().then_some(beside)
}

/// The egresses that run on this node.
pub(crate) struct EgressService {
    stop: CancellationToken,
    tasks: TaskTracker,
}

impl EgressService {
    pub(crate) fn start(log: &LogClient, context: EgressContext) -> Self {
        let (stop, tasks) = (CancellationToken::new(), TaskTracker::new());
        let (assigned, held) = watch::channel(AssignedEgresses::new());
        tasks.spawn(spawn::boxed(assignment::follow(log.clone(), assigned, stop.clone())));
        tasks.spawn(spawn::boxed(run(log.clone(), Arc::new(context), held, tasks.clone())));
        tasks.close();
        Self { stop, tasks }
    }

    /// Releases the egresses to other nodes, and waits for their workers and files.
    pub(crate) async fn stop(&self) {
        self.stop.cancel();
        self.tasks.wait().await;
    }
}

/// Gives every held egress a task. They end by themselves.
async fn run(
    log: LogClient,
    shared: Arc<EgressContext>,
    mut held: watch::Receiver<AssignedEgresses>,
    tracker: TaskTracker,
) {
    let mut tasks: BTreeMap<(EgressId, u64), JoinHandle<()>> = BTreeMap::new();
    loop {
        tasks.retain(|_, task| !task.is_finished());
        let egresses = held.borrow_and_update().clone();
        let can = |egress: &&Egress| shared.worker.is_some() || egress.spec.passthrough.is_some();
        for egress in egresses.values().filter(|egress| egress.runs()).filter(can) {
            let Some(holder) = egress.holder else { continue };
            let task = || EgressTask::new(&log, Arc::clone(&shared), held.clone(), egress, holder);
            let name = (egress.id.clone(), holder.epoch);
            tasks.entry(name).or_insert_with(|| tracker.spawn(spawn::boxed(task().run())));
        }
        metrics::gauge!("stoa_egress_active")
            .set(f64::from(u32::try_from(tasks.len()).unwrap_or(0)));
        if held.changed().await.is_err() {
            return;
        }
    }
}
