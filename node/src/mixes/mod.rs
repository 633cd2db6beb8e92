//! Egress service: one supervised worker for each egress assigned to this node.
//!
//! `control` decides the assignment and receives health reports. A crashed worker is restarted at
//! once; its stream keeps its name, viewers and timeline.
//!
//! Codemap: `supervisor` one egress from start to end; `worker_link` messages to a `worker` process
//! or a `passthrough`, which forwards tracks unchanged; `images` logos and backgrounds; `pushes`
//! push targets; `recording`; `streams` the gateway's view of live streams.

mod images;
mod keeper;
mod kept;
mod line;
mod passing;
mod pushes;
mod streams;
#[cfg(test)]
mod tests;
mod worker;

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

use self::keeper::Keeper;
pub(crate) use self::{line::packet_of, streams::Streams};
use crate::control::{Ask, Held, Mixing};

/// Capacity of the workers' request queue to the control loop.
const ASKS_MAX: usize = 1_024;
/// The worker's name beside this program.
const WORKER: &str = "stoa-mixer";

/// What every supervisor needs.
pub(super) struct Shared {
    /// The program that mixes, if there is one.
    worker: Option<PathBuf>,
    /// The folder of egress images.
    images: PathBuf,
    /// Where streams go.
    hub: StreamRegistry,
    /// Records them.
    recordings: Recordings,
    /// Sends them on; `None`: the system's certificates cannot be read.
    pusher: Option<Pusher>,
    asks: mpsc::Sender<Ask>,
    taps: AtomicU64,
}

impl Shared {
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
    hub: StreamRegistry,
    recordings: Recordings,
) -> (Mixing, mpsc::Sender<Ask>) {
    let (held_out, held) = watch::channel(Held::new());
    let (asks_out, asks) = mpsc::channel(ASKS_MAX);
    let others = asks_out.clone();
    let is_possible = worker.is_some();
    let dialer = Dialer::new().inspect_err(|error| {
        tracing::error!(%error, "egress pushes are unavailable");
    });
    let pusher = dialer.ok().map(|dialer| Pusher::new(hub.clone(), dialer));
    let taps = AtomicU64::new(0);
    let shared = Shared { worker, images, hub, recordings, pusher, asks: asks_out, taps };
    tokio::spawn(run(Arc::new(shared), held));
    (Mixing { is_possible, held: held_out, asks }, others)
}

/// Gives every held egress a supervisor. They end by themselves.
async fn run(shared: Arc<Shared>, mut held: watch::Receiver<Held>) {
    let mut keepers: BTreeMap<(EgressId, u64), JoinHandle<()>> = BTreeMap::new();
    loop {
        keepers.retain(|_, keeper| !keeper.is_finished());
        let mixes = held.borrow_and_update().clone();
        let can = |mix: &&Egress| shared.worker.is_some() || mix.spec.passthrough.is_some();
        for mix in mixes.values().filter(|mix| mix.runs()).filter(can) {
            let Some(holder) = mix.holder else { continue };
            let keeper = || Keeper::new(Arc::clone(&shared), held.clone(), mix, holder);
            let name = (mix.id.clone(), holder.epoch);
            keepers.entry(name).or_insert_with(|| tokio::spawn(keeper().run()));
        }
        metrics::gauge!("stoa_egress_active")
            .set(f64::from(u32::try_from(keepers.len()).unwrap_or(0)));
        if held.changed().await.is_err() {
            return;
        }
    }
}
