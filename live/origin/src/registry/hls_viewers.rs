//! The viewers who have no connection, from their first request for a playlist to their last.
//!
//! They are counted by an estimate, which has no limit. This table lists them, and times them.

use std::{
    collections::{BTreeMap, HashMap},
    hash::{BuildHasher as _, RandomState},
    sync::Arc,
};

use live_core::url_signing::{Network, Protocol};
use proto::{id::StreamName, time::Instant};

use super::{
    Departure, LeaveReason, ListedViewer, StreamRegistry, ViewerId, viewer_list::milliseconds,
};
use crate::clock::unix_ms;

/// Most HLS viewers in the table.
const VIEWERS_MAX: usize = 131_072;
/// Most of one stream at one address, so that a client cannot fill the table by changing its name.
const PER_ADDRESS_MAX: usize = 1_024;

/// A viewer's address, and a hash of its user agent and its label.
type PlayerKey = (Option<Network>, u64);

/// The HLS viewers of one node or edge.
#[derive(Default)]
pub(super) struct HlsViewers {
    /// Only those that have players.
    streams: BTreeMap<StreamName, Players>,
    count: usize,
    /// Its random key makes ids.
    hasher: RandomState,
}

/// The HLS viewers of one stream.
#[derive(Default)]
struct Players {
    by_key: BTreeMap<PlayerKey, HlsViewer>,
    per_address: HashMap<Option<Network>, usize>,
}

/// One player.
pub(super) struct HlsViewer {
    id: u64,
    address: Option<Network>,
    label: Option<Arc<str>>,
    since_ms: u64,
    began_at: Instant,
    seen_at: Instant,
}

impl HlsViewer {
    fn is(&self, viewer: Option<&ViewerId>) -> bool {
        viewer.is_none_or(|viewer| viewer.matches(self.address, self.label.as_deref()))
    }

    fn listed(&self) -> ListedViewer {
        ListedViewer {
            id: self.id,
            protocol: Protocol::Hls.name().to_owned(),
            address: self.address,
            label: self.label.as_deref().map(str::to_owned),
            since_ms: self.since_ms,
            edge: None,
        }
    }
}

impl HlsViewers {
    fn record(
        &mut self,
        now: Instant,
        stream: &str,
        who: u64,
        address: Option<Network>,
        label: Option<&Arc<str>>,
    ) {
        let key = (address, self.hasher.hash_one((who, label)));
        if let Some(viewer) = self.streams.get_mut(stream).and_then(|all| all.by_key.get_mut(&key))
        {
            viewer.seen_at = now;
            return;
        }

        let at_address = self.streams.get(stream).and_then(|all| all.per_address.get(&address));
        if self.count >= VIEWERS_MAX || at_address.is_some_and(|count| *count >= PER_ADDRESS_MAX) {
            metrics::counter!("stoa_hls_viewers_unlisted_total").increment(1);
            return;
        }
        let viewer = HlsViewer {
            id: self.hasher.hash_one((stream, key, now.0)),
            address,
            label: label.cloned(),
            since_ms: unix_ms(),
            began_at: now,
            seen_at: now,
        };
        let players = self.streams.entry(stream.into()).or_default();
        players.by_key.insert(key, viewer);
        *players.per_address.entry(address).or_default() += 1;
        self.count += 1;
    }

    /// At most `limit` viewers of a stream, in the order of their ids.
    pub(super) fn list(
        &self,
        stream: &StreamName,
        only: Option<&ViewerId>,
        from: u64,
        limit: usize,
    ) -> Vec<ListedViewer> {
        let all = self.streams.get(stream).into_iter().flat_map(|all| all.by_key.values());
        let mut viewers: Vec<_> = all.filter(|it| it.id >= from && it.is(only)).collect();
        viewers.sort_unstable_by_key(|viewer| viewer.id);
        viewers.into_iter().take(limit).map(HlsViewer::listed).collect()
    }

    /// Takes viewers of all streams out.
    pub(super) fn remove(
        &mut self,
        reason: LeaveReason,
        has_left: impl Fn(&HlsViewer) -> bool,
    ) -> Vec<Departure> {
        let mut departures = Vec::new();
        self.streams.retain(|stream, viewers| {
            departures.extend(viewers.take_out(stream, reason, &has_left));
            !viewers.by_key.is_empty()
        });
        self.count -= departures.len();
        departures
    }

    /// Takes viewers of one stream out.
    fn disconnect(
        &mut self,
        stream: &StreamName,
        is_meant: impl Fn(&HlsViewer) -> bool,
    ) -> Vec<Departure> {
        let Some(viewers) = self.streams.get_mut(stream) else { return Vec::new() };
        let departures = viewers.take_out(stream, LeaveReason::Disconnected, is_meant);
        if viewers.by_key.is_empty() {
            self.streams.remove(stream);
        }
        self.count -= departures.len();
        departures
    }
}

impl Players {
    fn take_out(
        &mut self,
        stream: &StreamName,
        reason: LeaveReason,
        has_left: impl Fn(&HlsViewer) -> bool,
    ) -> Vec<Departure> {
        let mut departures = Vec::new();
        for (_, viewer) in self.by_key.extract_if(.., |_, viewer| has_left(viewer)) {
            match self.per_address.get_mut(&viewer.address) {
                Some(count) if *count > 1 => *count -= 1,
                Some(_) | None => _ = self.per_address.remove(&viewer.address),
            }
            departures.push(Departure {
                stream: stream.clone(),
                viewer: viewer.listed(),
                watched_ms: milliseconds(viewer.seen_at.since(viewer.began_at)),
                reason,
            });
        }
        departures
    }
}

impl StreamRegistry {
    /// Notes a request for a playlist. `who` is a stable hash of the viewer.
    pub(crate) fn follow_hls_viewer(
        &self,
        stream: &str,
        who: u64,
        address: Option<Network>,
        label: Option<&Arc<str>>,
    ) {
        let now = self.shared.clock.now();
        self.shared.admission.hls_viewers.lock().record(now, stream, who, address, label);
    }

    /// Takes out those who no longer count as viewers either.
    pub(super) fn expire_hls_viewers(&self) {
        let now = self.shared.clock.now();
        let idle_max = self.shared.config.hls_viewer_timeout * 2;
        let has_left = |viewer: &HlsViewer| now.since(viewer.seen_at) >= idle_max;
        let gone = self.shared.admission.hls_viewers.lock().remove(LeaveReason::Left, has_left);
        self.add_departures(gone);
    }

    /// Ends the viewings of some viewers of a stream, or of all for `None`. One that is admitted
    /// again begins another.
    pub(super) fn evict_hls_viewers(&self, stream: &StreamName, viewer: Option<&ViewerId>) {
        let gone = self.shared.admission.hls_viewers.lock().disconnect(stream, |it| it.is(viewer));
        self.add_departures(gone);
    }

    /// Ends one viewing, and has the back end asked again.
    pub(super) fn evict_hls_viewer(&self, stream: &StreamName, id: u64) -> Option<ListedViewer> {
        let admission = &self.shared.admission;
        let gone = admission.hls_viewers.lock().disconnect(stream, |it| it.id == id).pop()?;
        let viewer = gone.viewer.clone();

        admission.hls_answers.lock().forget(stream, viewer.address.map(ViewerId::Address).as_ref());
        self.add_departures([gone]);
        Some(viewer)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_viewer_has_watched_from_its_first_request_to_its_last() {
        let mut viewers = HlsViewers::default();
        for second in 1..=4 {
            viewers.record(Instant(second * 1_000_000), "show", 7, None, None);
        }
        viewers.record(Instant(0), "show", 7, None, Some(&"another ticket".into()));

        let gone = viewers.remove(LeaveReason::Left, |viewer| viewer.label.is_none());
        assert_eq!((gone.len(), gone[0].watched_ms, viewers.count), (1, 3_000, 1));
    }

    #[test]
    fn one_address_cannot_keep_others_out_of_the_list() {
        let mut viewers = HlsViewers::default();
        for who in 0..2 * PER_ADDRESS_MAX as u64 {
            viewers.record(Instant(0), "show", who, "192.0.2.66".parse().ok(), None);
        }
        viewers.record(Instant(0), "show", 0, "192.0.2.1".parse().ok(), None);

        assert_eq!(viewers.list(&"show".into(), None, 0, usize::MAX).len(), PER_ADDRESS_MAX + 1);
    }
}
