//! Ingress: while a live stream is published to this node, a participant publishes it into a room.
//!
//! The log supplies the targets. Each active stream gets a worker, which joins, sends and
//! leaves like a client.
//!
//! Codemap: `targets`; `keys` of encoders; `worker` one stream into one room; this file starts the
//! workers.

mod keys;
mod targets;
#[cfg(test)]
mod tests;
mod worker;

use std::{collections::BTreeMap, sync::Arc};

use cluster_log::LogClient;
use live_core::failover::Input;
use live_origin::{StreamRegistry, registry::PublisherSource};
use platform_runtime::spawn;
use proto::id::IngressId;
use rooms_control::IngressRequest;
use sfu_shard::ShardHandle;
use state_machine::{egress::Egresses, ingress::Ingresses};
use tokio::{
    sync::{Notify, mpsc, watch},
    task::JoinHandle,
};

pub(crate) use self::worker::{camera, microphone};
use self::{
    keys::IngressKeys,
    targets::{IngressTarget, IngressTargets},
    worker::IngressWorker,
};
use crate::{live_to_rtp::Transcoders, reporter::Reporter};

/// State shared by all ingress workers.
struct IngressContext {
    registry: StreamRegistry,
    keys: Arc<IngressKeys>,
    transcoders: Transcoders,
    shards: Vec<ShardHandle>,
    asks: mpsc::Sender<IngressRequest>,
    log: LogClient,
    reports: Reporter<Ingresses>,
}

/// A worker and the publisher it follows.
struct RunningIngress {
    plan: IngressTarget,
    /// The publisher's number, as the stream registry counts them.
    push: usize,
    task: JoinHandle<()>,
}

impl IngressContext {
    /// Whether an ingress could bring its own room's egress back into the room, directly or by
    /// another show's call. It then reads the stream's encoder, which is how the hosts of shows
    /// stay in a call that is on air.
    fn would_feed_back(&self, plan: &IngressTarget) -> bool {
        let state = self.log.state();
        let is_joined = state.egresses.egresses().any(|egress| egress.joins(&plan.stream));
        let mut running = state.egresses.of_room(&plan.guest.room).filter(|egress| egress.runs());
        // Until its next key frame, the encoder still publishes under the stream's name. The
        // ingress follows it at once, and so is back in the room before the call is on air.
        let is_encoder = |source| source != PublisherSource::EGRESS;
        let is_staying = self.registry.source_of(&plan.stream).is_some_and(is_encoder)
            && self.registry.encoder_of(&plan.stream).is_none();
        running.any(|egress| egress.stream == plan.stream || (egress.spec.joins_show && is_joined))
            && !is_staying
    }
}

/// Starts the ingress service, whose participants send `asks` to the control loop.
pub(crate) fn start(
    log: &LogClient,
    registry: StreamRegistry,
    transcoders: Transcoders,
    shards: &[ShardHandle],
    asks: mpsc::Sender<IngressRequest>,
) {
    let (shards, reports) = (shards.to_vec(), Reporter::start(log));
    let keys = IngressKeys::start(log, &registry);
    let shared =
        IngressContext { registry, keys, transcoders, shards, asks, log: log.clone(), reports };
    spawn::task(run(Arc::new(shared), targets::follow(log.subscribe())));
}

async fn run(shared: Arc<IngressContext>, mut plans: watch::Receiver<IngressTargets>) {
    let mut changes = shared.registry.changes();
    let mut berths: BTreeMap<IngressId, RunningIngress> = BTreeMap::new();
    let ends = Arc::new(Notify::new());
    let mut egresses = shared.log.subscribe::<Egresses>();
    // The plans that the workers follow, each with the name that it reads.
    let resolved = watch::Sender::new(IngressTargets::new());
    loop {
        changes.mark_unchanged();
        let mut wanted = plans.borrow_and_update().clone();
        shared.keys.update(&shared.registry, &wanted);
        for plan in wanted.values_mut().filter(|plan| shared.would_feed_back(plan)) {
            let encoder = shared.registry.encoder_of(&plan.stream).unwrap_or(Input::Primary);
            plan.stream = encoder.of_stream(plan.stream.as_str());
        }
        if *resolved.borrow() != wanted {
            resolved.send_replace(wanted.clone());
        }

        berths.retain(|id, berth| {
            let push = shared.registry.publisher_of(&berth.plan.stream);
            if !berth.task.is_finished() {
                // The worker follows a new publisher too.
                berth.push = push.unwrap_or(berth.push);
            }
            // A removed ingress does not rejoin until its stream is republished.
            let is_over = berth.task.is_finished() && push != Some(berth.push);
            wanted.get(id) == Some(&berth.plan) && !is_over
        });
        for (id, plan) in &wanted {
            let Some(push) = shared.registry.publisher_of(&plan.stream) else { continue };
            berths.entry(id.clone()).or_insert_with(|| {
                let carrier =
                    IngressWorker::new(Arc::clone(&shared), resolved.subscribe(), id, plan);
                let ends = Arc::clone(&ends);
                let task = spawn::task(async move {
                    carrier.run().await;
                    ends.notify_one();
                });
                RunningIngress { plan: plan.clone(), push, task }
            });
        }
        tokio::select! {
            changed = plans.changed() => if changed.is_err() { return },
            _ = changes.changed() => {}
            () = ends.notified() => {}
            _ = egresses.next() => {}
        }
    }
}
