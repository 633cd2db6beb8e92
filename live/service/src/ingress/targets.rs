//! The ingresses of the replicated state, for whichever node has their stream.

use std::collections::BTreeMap;

use platform_log::{Subscription, Update};
use proto::{
    id::{IngressId, StreamName},
    ingress::{EventKind, Ingress, IngressEvent, IngressParticipant, Input, StreamKey},
};
use state_machine::{State, ingress::Ingresses};
use tokio::sync::watch;

/// Every enabled ingress.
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
                    events.iter().for_each(|one| on_event(&targets, one));
                }
                Update::Gap => _ = targets.send_replace(all(updates.state())),
            }
        }
    });
    watched
}

fn on_event(
    targets: &watch::Sender<IngressTargets>,
    IngressEvent { kind: what, ingress, .. }: &IngressEvent,
) {
    let (id, room, state) = (&ingress.id, &ingress.guest.room, &ingress.state);
    tracing::info!(ingress = %id, %room, ?what, ?state, "ingress");
    let target = target_of(ingress).filter(|_| *what != EventKind::Deleted);
    targets.send_if_modified(|targets| match target {
        Some(target) => targets.insert(id.clone(), target.clone()) != Some(target),
        None => targets.remove(id).is_some(),
    });
}

pub(super) fn all(state: &State) -> IngressTargets {
    state.ingresses.ingresses().filter_map(|one| Some((one.id.clone(), target_of(one)?))).collect()
}

fn target_of(ingress: &Ingress) -> Option<IngressTarget> {
    let has_lost_access =
        matches!(ingress.input, Input::ViewedStream { .. }) && ingress.is_finished();
    let stream = ingress.stream().filter(|_| ingress.guest.enabled && !has_lost_access)?;
    // A changed target joins again, and the room never sees the label.
    let guest = IngressParticipant { label: String::new(), ..ingress.guest.clone() };
    Some(IngressTarget { stream, key: ingress.key().cloned(), guest })
}
