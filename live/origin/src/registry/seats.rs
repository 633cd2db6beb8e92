//! The external viewers that have a connection, so that they can be found and disconnected.

use std::{
    collections::{BTreeMap, BTreeSet},
    hash::{BuildHasher as _, RandomState},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use live_core::url_signing::{AccessRequest, AccessRules, Network, Protocol, SigningKey};
use proto::{id::StreamName, time::Instant};
use tokio::{sync::Notify, time::timeout};

use super::{
    Departure, Grant, LeaveReason, ListedViewer, Moderation, StreamRegistry, ViewerId,
    viewer_list::milliseconds,
};
use crate::clock::unix_ms;

/// The viewers of one node, by stream and id.
#[derive(Default)]
pub(super) struct Seats {
    occupants: BTreeMap<(StreamName, u64), Arc<Occupant>>,
    last_number: u64,
    /// Its random key makes ids of numbers.
    hasher: RandomState,
}

/// Who a viewer is, and whether it was disconnected.
struct Occupant {
    address: Option<Network>,
    label: Option<Arc<str>>,
    protocol: Protocol,
    link: ViewerLink,
    since_ms: u64,
    began_at: Instant,
    /// From its admission, which follows its seating, to its departure.
    is_watching: AtomicBool,
    is_evicted: AtomicBool,
    evicted: Notify,
}

/// What a viewer's URL depends on.
enum ViewerLink {
    /// The key that has signed it for the stream of this name, or none if that needed no signature.
    Rules(StreamName, Option<SigningKey>),
    /// The short link of an owned stream, whose end disconnects all of the stream's viewers.
    ShortLink,
}

/// One viewer's entry, which is removed on drop.
pub(super) struct Seat {
    registry: StreamRegistry,
    key: (StreamName, u64),
    occupant: Arc<Occupant>,
    /// The end of the lifetime that the back end allowed.
    ends_at: Option<Instant>,
}

impl Seats {
    /// At most `limit` viewers of a stream, in the order of their ids.
    pub(super) fn list(
        &self,
        stream: &StreamName,
        only: Option<&ViewerId>,
        from: u64,
        limit: usize,
    ) -> Vec<ListedViewer> {
        let seated = self.occupants.range((stream.clone(), from)..=(stream.clone(), u64::MAX));
        let chosen = seated.filter(|(_, it)| it.is_watching.load(Ordering::Relaxed) && it.is(only));
        chosen.take(limit).map(|((_, id), occupant)| occupant.listed(*id)).collect()
    }

    /// The departures of all viewers, whose connections stay.
    pub(super) fn end_all(&self, now: Instant) -> Vec<Departure> {
        let seated = self.occupants.iter();
        seated.filter_map(|(key, it)| it.depart(key, now, LeaveReason::NodeStopped)).collect()
    }
}

impl ViewerLink {
    /// Whether the rules would admit its signature again, apart from its expiry.
    fn holds(&self, rules: &AccessRules) -> bool {
        let Self::Rules(stream, key) = self else { return true };
        rules.is_open_for(stream.as_str())
            || key.as_ref().is_some_and(|key| rules.accepts_key(stream.as_str(), key))
    }
}

impl Occupant {
    fn is(&self, viewer: Option<&ViewerId>) -> bool {
        viewer.is_none_or(|viewer| viewer.matches(self.address, self.label.as_deref()))
    }

    fn evict(&self) {
        if !self.is_evicted.swap(true, Ordering::Relaxed) {
            self.evicted.notify_one();
            metrics::counter!("stoa_live_viewers_disconnected_total").increment(1);
        }
    }

    fn listed(&self, id: u64) -> ListedViewer {
        ListedViewer {
            id,
            protocol: self.protocol.name().to_owned(),
            address: self.address,
            label: self.label.as_deref().map(str::to_owned),
            since_ms: self.since_ms,
            edge: None,
        }
    }

    /// `None`: it was never admitted, or has departed already.
    fn depart(
        &self,
        (stream, id): &(StreamName, u64),
        now: Instant,
        reason: LeaveReason,
    ) -> Option<Departure> {
        self.is_watching.swap(false, Ordering::Relaxed).then(|| Departure {
            stream: stream.clone(),
            viewer: self.listed(*id),
            watched_ms: milliseconds(now.since(self.began_at)),
            reason,
        })
    }
}

impl Seat {
    /// The viewer is admitted: it is listed, and its departure is reported.
    pub(super) fn begin_watching(&self) {
        self.occupant.is_watching.store(true, Ordering::Relaxed);
    }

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

        let now = self.registry.shared.clock.now();
        let reason = match (self.occupant.is_evicted.load(Ordering::Relaxed), self.is_over(now)) {
            (true, _) => LeaveReason::Disconnected,
            (false, true) => LeaveReason::LifetimeOver,
            (false, false) => LeaveReason::Left,
        };
        self.registry.add_departures(self.occupant.depart(&self.key, now, reason));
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
        for (_, occupant) in seats.occupants.range(of_stream).filter(|(_, it)| it.is(viewer)) {
            occupant.evict();
        }
        drop(seats);

        self.wake_viewers(stream);
        self.evict_hls_viewers(stream, viewer);
    }

    /// Ends the connections of the viewers whose links the present rules refuse.
    pub(super) fn evict_viewers_of_ended_links(&self) {
        let access = self.access();
        let seats = self.shared.admission.seats.lock();
        let ended = seats.occupants.iter().filter(|(_, it)| !it.link.holds(&access.play));
        let mut streams = BTreeSet::new();
        for ((stream, _), occupant) in ended {
            occupant.evict();
            streams.insert(stream.clone());
        }
        drop(seats);

        streams.iter().for_each(|stream| self.wake_viewers(stream));
    }

    /// What the URL of a request depends on. `request` has the stream's name here.
    fn viewer_link(&self, request: &AccessRequest<'_>) -> ViewerLink {
        if self.in_place_of_link_signature(request).is_some() {
            return ViewerLink::ShortLink;
        }
        let key = self.access().play.signing_key(request.stream, request.query);
        ViewerLink::Rules(request.stream.into(), key)
    }

    /// Ends one connection, if it is here.
    pub(super) fn evict_seat(&self, stream: &StreamName, id: u64) -> Option<ListedViewer> {
        let key = (stream.clone(), id);
        let occupant = self.shared.admission.seats.lock().occupants.get(&key).cloned()?;
        occupant.evict();
        self.wake_viewers(stream);
        Some(occupant.listed(id))
    }

    /// Viewers of chunks wait for nothing but the stream.
    fn wake_viewers(&self, stream: &StreamName) {
        if let Some(stream) = self.shared.streams.read().get(stream) {
            stream.announce();
        }
    }

    pub(super) fn seat(
        &self,
        stream: &StreamName,
        request: &AccessRequest<'_>,
        grant: &Grant,
    ) -> Seat {
        let occupant = Arc::new(Occupant {
            address: request.address.map(Network::of_subscriber),
            label: grant.viewer.clone(),
            protocol: request.protocol,
            link: self.viewer_link(request),
            since_ms: unix_ms(),
            began_at: self.shared.clock.now(),
            is_watching: AtomicBool::new(false),
            is_evicted: AtomicBool::new(false),
            evicted: Notify::new(),
        });

        let mut seats = self.shared.admission.seats.lock();
        seats.last_number += 1;
        let key = (stream.clone(), seats.hasher.hash_one(seats.last_number));
        seats.occupants.insert(key.clone(), Arc::clone(&occupant));
        drop(seats);

        let ends_at = grant.lifetime.map(|lifetime| self.shared.clock.now() + lifetime);
        Seat { registry: self.clone(), key, occupant, ends_at }
    }
}
