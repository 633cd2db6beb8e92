//! The regions of the nodes, which each says in its report.
//!
//! A node's region is remembered while it is down. One that this node has never heard from has
//! none, and `placement` moves no copy because of it.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use parking_lot::Mutex;
use proto::{backoff::Backoff, id::NodeId};
use tokio::{sync::Notify, time::sleep};

use crate::{Store, peers::StoreRequest, placement::RegionMap};

/// The pause before a linked node that has not answered is asked again.
const RETRIES: Backoff = Backoff::new(Duration::from_secs(1), Duration::from_mins(10));

/// What this node knows of regions.
#[derive(Default)]
pub(crate) struct Regions {
    known: Mutex<RegionMap>,
    /// Linked nodes that have not reported since the links changed.
    unheard: Mutex<BTreeSet<NodeId>>,
    has_started: Notify,
}

impl Regions {
    pub(crate) fn known(&self) -> RegionMap {
        Arc::clone(&self.known.lock())
    }

    pub(crate) fn set(&self, node: NodeId, region: Option<&String>) {
        self.unheard.lock().remove(&node);

        let mut known = self.known.lock();
        if known.get(&node) != region {
            let known = Arc::make_mut(&mut known);
            known.remove(&node);
            known.extend(region.map(|region| (node, region.clone())));
        }
    }

    /// A node is linked long before its store answers. Its first request shows that it does.
    pub(crate) fn on_request(&self, from: NodeId) {
        if self.unheard.lock().contains(&from) {
            self.has_started.notify_one();
        }
    }
}

/// Asks the linked nodes whenever the links change, because a node may have restarted in another
/// region. Ends with the mesh.
pub(crate) async fn learn(store: Store) {
    let regions = &store.0.node.regions;
    let mut links = store.0.node.mesh.peers();

    loop {
        let linked = links.borrow_and_update().keys().copied().collect();
        *regions.unheard.lock() = linked;

        tokio::select! {
            changed = links.changed() => if changed.is_err() { return },
            () = ask_unheard(&store) => if links.changed().await.is_err() { return },
        }
    }
}

async fn ask_unheard(store: &Store) {
    let regions = &store.0.node.regions;
    for retries in 0.. {
        let unheard = regions.unheard.lock().clone();
        store.0.node.ask_others(&unheard, &StoreRequest::Report).await;
        if regions.unheard.lock().is_empty() {
            return;
        }

        tokio::select! {
            () = sleep(RETRIES.delay(retries)) => {}
            () = regions.has_started.notified() => {}
        }
    }
}
