//! Subscriptions. They are kept in memory, so that an event without one reads no row.

use alloc::{collections::BTreeSet, format, string::String, sync::Arc, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    store::View,
};
use serde::{Deserialize, Serialize};

use super::{CallbackQueueEvent, Callbacks, Kind};
use crate::{
    Domain as _, Table, Transaction,
    jobs::{self, JobId, JobKind, JobPolicy, Jobs},
};

/// Most subscriptions of a cluster.
pub const SUBSCRIPTIONS_MAX: usize = 8;
/// Most subscriptions of all applications, beside those.
pub const SUBSCRIPTIONS_OF_APPLICATIONS_MAX: usize = 56;

/// All of them, under the empty key.
const REGISTRY: Table<Registry> = Table::of::<Callbacks>(0);

/// The job of delivering a subscription's events, named like it.
pub struct Delivery;

impl JobKind for Delivery {
    const KIND: &'static str = "callbacks";
    type Spec = SubscriptionId;
    type Checkpoint = ();
    type Output = ();
}

/// Names a subscription. A name that is used again gets a new one.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SubscriptionId(pub u64);

/// What a node's configuration says of a subscription.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Terms {
    /// The name of its address.
    pub name: String,
    /// A digest of the URL, which may hold credentials and stays out of the log.
    pub url_digest: u64,
    /// The events that it gets.
    pub kinds: BTreeSet<Kind>,
    /// Older events are dropped.
    pub keep_for: Duration,
    /// With more events, the oldest are dropped.
    pub events_max: u32,
}

/// An address that gets events.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Subscription {
    pub id: SubscriptionId,
    /// What it gets.
    pub terms: Terms,
    /// Its events are kept, but not sent.
    pub is_paused: bool,
}

impl Subscription {
    /// The job that delivers its events.
    #[must_use]
    pub fn job(&self) -> JobId {
        JobId::of::<Delivery>(&self.terms.name)
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
struct Registry {
    last_id: SubscriptionId,
    active: Vec<Subscription>,
    /// Those whose rows are still to be purged.
    removed: Vec<SubscriptionId>,
}

/// Every subscription. A clone shares its contents.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Subscriptions(Arc<Registry>);

impl Subscriptions {
    pub(crate) fn read(rows: &dyn View) -> Self {
        Self(Arc::new(REGISTRY.get(rows, &[]).unwrap_or_default()))
    }

    /// All of them, oldest first.
    #[must_use]
    pub fn all(&self) -> &[Subscription] {
        &self.0.active
    }

    /// The one with an id.
    #[must_use]
    pub fn get(&self, id: SubscriptionId) -> Option<&Subscription> {
        self.all().iter().find(|one| one.id == id)
    }

    /// The one with a name.
    #[must_use]
    pub fn named(&self, name: &str) -> Option<&Subscription> {
        self.all().iter().find(|one| one.terms.name == name)
    }

    /// Whether any gets events of a kind.
    #[must_use]
    pub fn wants(&self, kind: Kind) -> bool {
        self.all().iter().any(|one| one.terms.kinds.contains(&kind))
    }

    pub(super) fn removed(&self) -> &[SubscriptionId] {
        &self.0.removed
    }
}

pub(super) fn subscribe(tx: &mut Transaction<'_>, terms: Terms) -> Result<(), NodeError> {
    let Registry { last_id, active, removed } = &*tx.state().callbacks.0;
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

fn update(tx: &mut Transaction<'_>, change: impl FnOnce(&mut Registry)) {
    let mut registry = Registry::clone(&tx.state().callbacks.0);
    change(&mut registry);
    if registry != *tx.state().callbacks.0 {
        REGISTRY.put(tx, &[], &registry);
        tx.state_mut().callbacks = Subscriptions(Arc::new(registry));
        tx.emit::<Callbacks>(vec![CallbackQueueEvent::SubscriptionsChanged]);
    }
}
