//! Egress service: one supervised worker for each egress assigned to this node.
//!
//! `control` decides the assignment and receives health reports. A crashed worker is restarted at
//! once; its stream keeps its name, viewers and timeline.
//!
//! Codemap: `supervisor` one egress from start to end; `worker_link` messages to a `worker` process
//! or a `passthrough`, which forwards tracks unchanged; `images` logos and backgrounds; `pushes`
//! push targets; `recording`; `streams` the gateway's view of live streams.

mod images;
mod passthrough;
mod pushes;
mod recording;
mod streams;
mod supervisor;
#[cfg(test)]
mod tests;
mod worker;
mod worker_link;

use std::{
    collections::BTreeMap,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
};

use live_origin::{Dialer, StreamRegistry, record::Recordings, rtmp::Pusher};
use proto::{egress::Egress, id::EgressId};
use sfu_shard::api::TapId;
use tokio::{
    sync::{mpsc, watch},
    task::JoinHandle,
};

use self::supervisor::EgressSupervisor;
pub(crate) use self::{streams::Streams, worker_link::packet_of};
use crate::control::{AssignedEgresses, EgressQueues, WorkerRequest};

/// Capacity of the workers' request queue to the control loop.
const REQUESTS_MAX: usize = 1_024;
/// The worker's name beside this program.
const WORKER: &str = "stoa-mixer";

/// What every supervisor needs.
pub(super) struct EgressContext {
    /// The program that mixes, if there is one.
    worker: Option<PathBuf>,
    /// The folder of egress images.
    images: PathBuf,
    /// Where streams go.
    registry: StreamRegistry,
    /// Records them.
    recordings: Recordings,
    /// Sends them on; `None`: the system's certificates cannot be read.
    pusher: Option<Pusher>,
    asks: mpsc::Sender<WorkerRequest>,
    taps: AtomicU64,
}

impl EgressContext {
    /// An id that no tap had.
    fn tap(&self) -> TapId {
        TapId(self.taps.fetch_add(1, Ordering::Relaxed))
    }
}

/// The program that mixes: the configured one, or the one beside this program, if it is there.
pub(crate) fn worker(configured: &Path) -> Option<PathBuf> {
    if !configured.as_os_str().is_empty() {
        return Some(configured.to_owned());
    }
    let beside = std::env::current_exe().ok()?.with_file_name(WORKER);
    beside.is_file().then_some(beside)
}

/// Starts the egress service. Returns the control loop's ends of the queues and a sender for other
/// egress reports.
pub(crate) fn start(
    worker: Option<PathBuf>,
    images: PathBuf,
    registry: StreamRegistry,
    recordings: Recordings,
) -> (EgressQueues, mpsc::Sender<WorkerRequest>) {
    let (held_out, held) = watch::channel(AssignedEgresses::new());
    let (asks_out, requests) = mpsc::channel(REQUESTS_MAX);
    let others = asks_out.clone();
    let has_worker = worker.is_some();
    let dialer = Dialer::new().inspect_err(|error| {
        tracing::error!(%error, "egress pushes are unavailable");
    });
    let pusher = dialer.ok().map(|dialer| Pusher::new(registry.clone(), dialer));
    let taps = AtomicU64::new(0);
    let shared =
        EgressContext { worker, images, registry, recordings, pusher, asks: asks_out, taps };
    tokio::spawn(run(Arc::new(shared), held));
    (EgressQueues { has_worker, assigned: held_out, requests }, others)
}

/// Gives every held egress a supervisor. They end by themselves.
async fn run(shared: Arc<EgressContext>, mut held: watch::Receiver<AssignedEgresses>) {
    let mut supervisors: BTreeMap<(EgressId, u64), JoinHandle<()>> = BTreeMap::new();
    loop {
        supervisors.retain(|_, supervisor| !supervisor.is_finished());
        let egresses = held.borrow_and_update().clone();
        let can = |egress: &&Egress| shared.worker.is_some() || egress.spec.passthrough.is_some();
        for egress in egresses.values().filter(|egress| egress.runs()).filter(can) {
            let Some(holder) = egress.holder else { continue };
            let supervisor =
                || EgressSupervisor::new(Arc::clone(&shared), held.clone(), egress, holder);
            let name = (egress.id.clone(), holder.epoch);
            supervisors.entry(name).or_insert_with(|| tokio::spawn(supervisor().run()));
        }
        metrics::gauge!("stoa_egress_active")
            .set(f64::from(u32::try_from(supervisors.len()).unwrap_or(0)));
        if held.changed().await.is_err() {
            return;
        }
    }
}
