//! The changes of subscriptions, and their limits.

use alloc::{format, sync::Arc, vec};

use proto::error::{ErrorCode, NodeError};
use state_machine::{
    Domain as _, Transaction,
    callback_table::{Delivery, REGISTRY, Subscription, SubscriptionId, Subscriptions, Terms},
    jobs::{self, JobPolicy, Jobs},
};

use super::{CallbackQueueEvent, Callbacks};

/// Most subscriptions of a cluster.
pub const SUBSCRIPTIONS_MAX: usize = 8;
/// Most subscriptions of all applications, beside those.
pub const SUBSCRIPTIONS_OF_APPLICATIONS_MAX: usize = 56;

pub(super) fn subscribe(tx: &mut Transaction<'_>, terms: Terms) -> Result<(), NodeError> {
    let Subscriptions { last_id, active, removed } = &*tx.state().callbacks;
    if let Some(old) = tx.state().callbacks.named(&terms.name) {
        let is_paused = old.is_paused && old.terms.url_digest == terms.url_digest;
        replace(tx, Subscription { id: old.id, terms, is_paused });
        return Ok(());
    }
    let is_shared = |terms: &Terms| application_of(&terms.name).is_none();
    let alike = active.iter().filter(|other| is_shared(&other.terms) == is_shared(&terms)).count();
    let limit =
        if is_shared(&terms) { SUBSCRIPTIONS_MAX } else { SUBSCRIPTIONS_OF_APPLICATIONS_MAX };
    if alike + removed.len() >= limit {
        let message = format!("the cluster has {limit} callback subscriptions already");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    // From the time, so that a rebuilt cluster does not repeat the ids of events.
    let id = SubscriptionId(tx.at.0.max(last_id.0.saturating_add(1)));
    Jobs::apply(tx, jobs::put::<Delivery>(&terms.name, &id, JobPolicy::default()))?;
    update(tx, |registry| {
        registry.last_id = id;
        registry.active.push(Subscription { id, terms, is_paused: false });
    });
    Ok(())
}

pub(super) fn unsubscribe(tx: &mut Transaction<'_>, id: SubscriptionId) {
    let Some(old) = tx.state().callbacks.get(id) else { return };
    // Removing a job cannot fail.
    let _ = Jobs::apply(tx, jobs::remove::<Delivery>(&old.terms.name));
    update(tx, |registry| {
        registry.active.retain(|one| one.id != id);
        registry.removed.push(id);
    });
    tx.wake_leader();
}

pub(super) fn set_paused(tx: &mut Transaction<'_>, id: SubscriptionId, is_paused: bool) {
    if let Some(old) = tx.state().callbacks.get(id).cloned() {
        replace(tx, Subscription { is_paused, ..old });
    }
}

/// Forgets a removed subscription, whose rows are gone.
pub(super) fn forget(tx: &mut Transaction<'_>, id: SubscriptionId) {
    update(tx, |registry| registry.removed.retain(|removed| *removed != id));
}

/// The application of an address, whose name is then `APPLICATION:NAME`.
#[must_use]
pub fn application_of(address: &str) -> Option<&str> {
    address.split_once(':').map(|(application, _)| application)
}

fn replace(tx: &mut Transaction<'_>, new: Subscription) {
    update(tx, |registry| {
        if let Some(old) = registry.active.iter_mut().find(|old| old.id == new.id) {
            *old = new;
        }
    });
}

fn update(tx: &mut Transaction<'_>, change: impl FnOnce(&mut Subscriptions)) {
    let mut registry = Subscriptions::clone(&tx.state().callbacks);
    change(&mut registry);
    if registry != *tx.state().callbacks {
        REGISTRY.put(tx, &[], &registry);
        tx.state_mut().callbacks = Arc::new(registry);
        tx.emit::<Callbacks>(vec![CallbackQueueEvent::SubscriptionsChanged]);
    }
}
