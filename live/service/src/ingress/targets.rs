//! The ingresses of the replicated state, for whichever node has their stream.

use std::collections::BTreeMap;

use cluster_log::{Subscription, Update};
use platform_runtime::spawn;
use proto::{
    id::{IngressId, StreamName},
    ingress::{EventKind, Ingress, IngressEvent, IngressParticipant, Input, StreamKey},
};
use state_machine::{State, ingress::Ingresses};
use tokio::sync::watch;

/// Every ingress that is enabled and not paused.
pub(super) type IngressTargets = BTreeMap<IngressId, IngressTarget>;

/// A stream that is to be in a room while it is sent.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct IngressTarget {
    pub(super) stream: StreamName,
    /// The stream key, if the ingress has a stream of its own.
    pub(super) key: Option<StreamKey>,
    pub(super) guest: IngressParticipant,
}

/// The targets, kept up to date.
pub(super) fn follow(mut updates: Subscription<Ingresses>) -> watch::Receiver<IngressTargets> {
    let (targets, watched) = watch::channel(all(updates.state()));
    spawn::task(async move {
        while !targets.is_closed() {
            match updates.next().await {
                Update::Events { events, .. } => {
                    events.iter().for_each(|one| on_event(&targets, updates.state(), one));
                }
                Update::Gap => _ = targets.send_replace(all(updates.state())),
            }
        }
    });
    watched
}

fn on_event(
    targets: &watch::Sender<IngressTargets>,
    state: &State,
    IngressEvent { kind: what, ingress, .. }: &IngressEvent,
) {
    let (id, room) = (&ingress.id, &ingress.guest.room);
    tracing::info!(ingress = %id, %room, ?what, state = ?ingress.state, "ingress");
    let target = target_of(state, ingress).filter(|_| *what != EventKind::Deleted);
    targets.send_if_modified(|targets| match target {
        Some(target) => targets.insert(id.clone(), target.clone()) != Some(target),
        None => targets.remove(id).is_some(),
    });
}

pub(super) fn all(state: &State) -> IngressTargets {
    let with_id = |one: &Ingress| Some((one.id.clone(), target_of(state, one)?));
    state.ingresses.ingresses().filter_map(with_id).collect()
}

fn target_of(state: &State, ingress: &Ingress) -> Option<IngressTarget> {
    if state.withdrawn_keys.has_paused_ingress(&ingress.id) {
        return None;
    }
    let has_lost_access =
        matches!(ingress.input, Input::ViewedStream { .. }) && ingress.is_finished();
    let stream = ingress.stream().filter(|_| ingress.guest.enabled && !has_lost_access)?;
    // A changed target joins again, and the room never sees the label.
    let guest = IngressParticipant { label: String::new(), ..ingress.guest.clone() };
    Some(IngressTarget { stream, key: ingress.key().cloned(), guest })
}
