//! The egresses that the log assigns to this node.

use std::collections::BTreeMap;

use cluster_log::{LogClient, Update, jobs::LeaseKeeper};
use platform_runtime::conditions::Condition;
use proto::{
    egress::{Egress, EgressEvent, EgressState, EndReason},
    id::EgressId,
};
use state_machine::{State, egress::Egresses, path_claims::PathClaims};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

const NOT_STARTED: Condition = Condition::new(
    "egressNotStarted",
    "Raise egress.active_per_key: an API key runs at most that many egresses, and a meeting half. Otherwise check the egress's options.",
    "/docs/reference/calls.html#automatic-egress",
);

/// The egresses that this node is to run, and those that ended while it did.
pub(super) type AssignedEgresses = BTreeMap<EgressId, Egress>;

/// Keeps `assigned` up to date until `stop`, and then releases this node's leases.
pub(super) fn follow(
    log: LogClient,
    assigned: watch::Sender<AssignedEgresses>,
    stop: CancellationToken,
) -> impl Future<Output = ()> {
    // Before the task runs: a lease that is given from now on is not in doubt.
    let mut updates = log.subscribe::<Egresses>();
    let mut keeper = LeaseKeeper::<Egresses>::new(log.clone(), ());
    let mut idle_ticks = log.idle_ticks();
    let refusals = metrics::counter!("stoa_egress_automatic_refused_total");
    refusals.increment(0);
    let mut claims = log.subscribe::<PathClaims>();
    let evictions = metrics::counter!("stoa_path_claims_evicted_total");
    evictions.increment(0);

    async move {
        loop {
            // In a cluster the leader may assign an egress to a node that is cut off.
            let is_idle = keeper.is_idle() && log.is_alone();
            tokio::select! {
                update = updates.next() => if let Update::Events { events, is_local } = update {
                    events.iter().for_each(log_event);
                    // Every node has the events, and the one whose command caused them counts.
                    if is_local {
                        for refused in events.iter().filter(is_refusal) {
                            refusals.increment(1);
                            report_refusal(&refused.egress);
                        }
                    }
                },
                claim = claims.next() => if let Update::Events { events, is_local: true } = claim {
                    evictions.increment(events.len() as u64);
                },
                () = keeper.tick(), if !is_idle => {}
                _ = idle_ticks.tick(), if is_idle => {}
                () = stop.cancelled() => break,
            }
            assigned.send_if_modified(|assigned| refresh(assigned, updates.state(), &keeper));
        }
        assigned.send_replace(AssignedEgresses::new());
        keeper.release_all().await;
    }
}

/// Returns whether anything changed.
fn refresh(assigned: &mut AssignedEgresses, state: &State, keeper: &LeaseKeeper<Egresses>) -> bool {
    let is_assigned = |egress: &&Egress| {
        if egress.runs() {
            egress.holder.is_some_and(|lease| keeper.holds(lease))
        } else {
            assigned.contains_key(&egress.id)
        }
    };
    let current = || state.egresses.egresses().filter(is_assigned);
    if current().eq(assigned.values()) {
        return false;
    }
    *assigned = current().map(|egress| (egress.id.clone(), egress.clone())).collect();
    true
}

fn is_refusal(event: &&EgressEvent) -> bool {
    event.egress.state == EgressState::Ended(EndReason::NotStarted)
}

/// No request fails for it, and no list keeps it.
fn report_refusal(Egress { id, room, .. }: &Egress) {
    let cause = "a limit is reached, or an option is out of range";
    // Finding: egressNotStarted.
    tracing::warn!(egress = %id, %room, cause, "an automatic egress is not started");
    NOT_STARTED.occurred("", format_args!("An automatic egress of {room} did not start: {cause}"));
}

fn log_event(EgressEvent { kind: what, egress }: &EgressEvent) {
    let Egress { id, room, stream, state, .. } = egress;
    tracing::info!(egress = %id, %room, %stream, ?what, ?state, "egress changed");
}
