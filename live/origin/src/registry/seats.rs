//! The external viewers that have a connection, so that they can be found and disconnected.

use std::{
    collections::BTreeMap,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use live_core::url_signing::Network;
use proto::{id::StreamName, time::Instant};
use tokio::{sync::Notify, time::timeout};

use super::{Grant, Moderation, StreamRegistry, ViewerId};

/// The viewers of one node, by stream and number.
#[derive(Default)]
pub(super) struct Seats {
    occupants: BTreeMap<(StreamName, u64), Arc<Occupant>>,
    last_number: u64,
}

/// Who a viewer is, and whether it was disconnected.
struct Occupant {
    address: Option<Network>,
    label: Option<Arc<str>>,
    is_evicted: AtomicBool,
    evicted: Notify,
}

/// One viewer's entry, which is removed on drop.
pub(super) struct Seat {
    registry: StreamRegistry,
    key: (StreamName, u64),
    occupant: Arc<Occupant>,
    /// The end of the lifetime that the back end allowed.
    ends_at: Option<Instant>,
}

impl Seat {
    /// Whether the viewer must leave. Called for every chunk, so it takes no lock.
    pub(super) fn is_over(&self, now: Instant) -> bool {
        self.occupant.is_evicted.load(Ordering::Relaxed) || self.ends_at.is_some_and(|at| now >= at)
    }

    /// Ends when the viewer must leave.
    pub(super) async fn over(&self) {
        let evicted = self.occupant.evicted.notified();
        match self.ends_at {
            Some(at) => _ = timeout(at.since(self.registry.shared.clock.now()), evicted).await,
            None => evicted.await,
        }
    }
}

impl Drop for Seat {
    fn drop(&mut self) {
        self.registry.shared.admission.seats.lock().occupants.remove(&self.key);
    }
}

impl StreamRegistry {
    /// Disconnects some viewers of a stream on this node, or all for `None`. The back end is asked
    /// again about those who watch by HLS.
    pub fn disconnect_viewers(&self, stream: &StreamName, viewer: Option<&ViewerId>) {
        self.shared.admission.hls_answers.lock().forget(stream, viewer);
        self.evict_viewers(stream, viewer);
        self.notify_edges(Moderation::Disconnected(stream.clone(), viewer.cloned()));
    }

    /// Ends the connections of some viewers of a stream, or of all for `None`.
    pub(super) fn evict_viewers(&self, stream: &StreamName, viewer: Option<&ViewerId>) {
        let seats = self.shared.admission.seats.lock();
        let of_stream = (stream.clone(), 0)..=(stream.clone(), u64::MAX);
        for (_, occupant) in seats.occupants.range(of_stream) {
            let is_meant = viewer
                .is_none_or(|viewer| viewer.matches(occupant.address, occupant.label.as_deref()));
            if is_meant && !occupant.is_evicted.swap(true, Ordering::Relaxed) {
                occupant.evicted.notify_one();
                metrics::counter!("stoa_live_viewers_disconnected_total").increment(1);
            }
        }
        drop(seats);

        // Viewers of chunks wait for nothing but the stream.
        if let Some(stream) = self.shared.streams.read().get(stream) {
            stream.announce();
        }
    }

    pub(super) fn seat(
        &self,
        stream: &StreamName,
        address: Option<Network>,
        grant: &Grant,
    ) -> Seat {
        let occupant = Arc::new(Occupant {
            address,
            label: grant.viewer.clone(),
            is_evicted: AtomicBool::new(false),
            evicted: Notify::new(),
        });

        let mut seats = self.shared.admission.seats.lock();
        seats.last_number += 1;
        let key = (stream.clone(), seats.last_number);
        seats.occupants.insert(key.clone(), Arc::clone(&occupant));
        drop(seats);

        let ends_at = grant.lifetime.map(|lifetime| self.shared.clock.now() + lifetime);
        Seat { registry: self.clone(), key, occupant, ends_at }
    }
}
