//! HLS segmenter of one stream, shared between its writer task and request handlers.

use std::{
    hash::{BuildHasher as _, RandomState},
    ops::Range,
    sync::atomic::{AtomicBool, AtomicU64, Ordering},
    time::Duration,
};

use bytes::Bytes;
use live_core::{
    dropped::Dropped,
    hls::{File, Follower, LiveEdge, Segmenter, Settings, Variant},
    media::Unit,
    mp4::Mp4Error,
    unplayable::TrackChange,
};
use parking_lot::{Mutex, RwLock};
use proto::time::Instant;
use tokio::sync::watch;

use super::hot_segments::HotSegments;
use crate::{
    clock::{unix_ms, unix_ms_before},
    registry::Tenure,
};

pub(super) struct StreamSegmenter {
    segmenter: RwLock<Segmenter>,
    edge: watch::Sender<LiveEdge>,
    /// Time of the last request, in microseconds of the clock.
    asked_us: AtomicU64,
    /// Time of the latest media, likewise.
    fed_us: AtomicU64,
    was_requested: AtomicBool,
    /// Segments before this number are withdrawn. Renditions have the same numbers.
    withdrawn_before: AtomicU64,
    /// The latest that was asked for.
    playlist: Mutex<Option<SharedPlaylist>>,
    /// Its frequently requested files.
    pub(super) hot_segments: HotSegments,
    /// Once that is over, another broadcast has begun, or players have seen the higher numbers of
    /// another node's segments.
    pub(super) tenure: Tenure,
}

impl StreamSegmenter {
    pub(super) fn new(settings: Settings, tenure: Tenure) -> Self {
        let segmenter =
            Segmenter::new(settings, unix_ms()).with_secret(RandomState::new().hash_one(0));
        Self {
            edge: watch::Sender::new(segmenter.edge()),
            segmenter: RwLock::new(segmenter),
            asked_us: AtomicU64::new(0),
            fed_us: AtomicU64::new(0),
            was_requested: AtomicBool::new(false),
            withdrawn_before: AtomicU64::new(0),
            playlist: Mutex::default(),
            hot_segments: HotSegments::default(),
            tenure,
        }
    }

    pub(super) fn touch(&self, now: Instant) {
        self.asked_us.store(now.0, Ordering::Relaxed);
    }

    pub(super) fn on_request(&self, now: Instant) {
        self.touch(now);
        self.was_requested.store(true, Ordering::Relaxed);
    }

    /// Whether a player has ever asked for it. It also counts as watched while it is new.
    pub(super) fn was_requested(&self) -> bool {
        self.was_requested.load(Ordering::Relaxed)
    }

    pub(super) fn idle_for(&self, now: Instant) -> Duration {
        now.since(Instant(self.asked_us.load(Ordering::Relaxed)))
    }

    pub(super) fn on_fed(&self, now: Instant) {
        self.fed_us.store(now.0, Ordering::Relaxed);
    }

    pub(super) fn unfed_for(&self, now: Instant) -> Duration {
        now.since(Instant(self.fed_us.load(Ordering::Relaxed)))
    }

    pub(super) fn edge(&self) -> LiveEdge {
        *self.edge.borrow()
    }

    pub(super) fn updates(&self) -> watch::Receiver<LiveEdge> {
        self.edge.subscribe()
    }

    /// Takes in what comes next and is `behind` the stream, and keeps this much of it all. Returns
    /// why it cannot be segmented, if it cannot.
    pub(super) fn push(
        &self,
        units: &[Unit],
        behind: Duration,
        window: Duration,
        is_from_call: bool,
    ) -> Option<Mp4Error> {
        let wall_ms = unix_ms_before(behind);
        let mut segmenter = self.segmenter.write();
        segmenter.set_window(window);
        segmenter.set_from_call(is_from_call);
        let mut is_new = false;
        for unit in units {
            is_new |= segmenter.push(unit.clone(), wall_ms);
        }
        let (edge, fault) = (segmenter.edge(), segmenter.fault());
        drop(segmenter);
        if is_new {
            self.edge.send_replace(edge);
        }
        fault
    }

    /// Takes in what comes next of a rendition of `source`.
    pub(super) fn follow(&self, source: &Self, follower: &mut Follower, unit: Unit) {
        let mut segmenter = self.segmenter.write();
        let source = source.segmenter.read();
        let is_new = follower.push(&mut segmenter, &source, unit, unix_ms());
        let edge = segmenter.edge();
        drop((source, segmenter));
        if is_new {
            self.edge.send_replace(edge);
        }
    }

    /// Why the stream cannot be segmented, if it cannot.
    pub(super) fn fault(&self) -> Option<Mp4Error> {
        self.segmenter.read().fault()
    }

    /// The change of its tracks in the last 30 s, if there was one.
    pub(super) fn track_change(&self) -> Option<TrackChange> {
        self.segmenter.read().track_change()
    }

    /// What was left out since the last call.
    pub(super) fn take_dropped(&self) -> Dropped {
        self.segmenter.write().take_dropped()
    }

    pub(super) fn end(&self) {
        let mut segmenter = self.segmenter.write();
        segmenter.end(unix_ms());
        let edge = segmenter.edge();
        drop(segmenter);
        self.edge.send_replace(edge);
    }

    pub(super) fn numbers(&self) -> Range<u64> {
        self.segmenter.read().numbers()
    }

    pub(super) fn withdrawn_before(&self) -> u64 {
        self.withdrawn_before.load(Ordering::Relaxed)
    }

    pub(super) fn withdraw(&self, before: u64) {
        self.withdrawn_before.fetch_max(before, Ordering::Relaxed);
        if self.numbers().start < before {
            self.segmenter.write().withdraw(before);
            // The live edge has not moved, so nothing else would renew it.
            *self.playlist.lock() = None;
        }
    }

    pub(super) fn file(&self, name: &str) -> File {
        self.segmenter.read().file(name)
    }

    pub(super) fn main_playlist(&self, stream: &str, carried: &str) -> Option<String> {
        let segmenter = self.segmenter.read();
        segmenter.main_playlist(stream, carried)
    }

    pub(super) fn renditions_playlist(&self, all: &[Variant], carried: &str) -> Option<String> {
        let segmenter = self.segmenter.read();
        segmenter.renditions_playlist(all, carried)
    }

    pub(super) fn playlist(&self, carried: &str) -> Option<Bytes> {
        let edge = self.edge();
        let mut playlist = self.playlist.lock();
        if playlist.as_ref().is_none_or(|playlist| playlist.edge != edge) {
            *playlist = SharedPlaylist::of(&self.segmenter.read());
        }
        Some(playlist.as_ref()?.with_query(carried))
    }
}

/// A media playlist that is written once for all viewers, though each may have its own signature.
struct SharedPlaylist {
    /// Its own, which may be newer than the one that was announced.
    edge: LiveEdge,
    /// Without a query.
    text: Bytes,
    /// The offsets in `text` at which a query belongs.
    name_ends: Vec<usize>,
}

impl SharedPlaylist {
    fn of(segmenter: &Segmenter) -> Option<Self> {
        // With this query, the only question marks are pairs that stand behind names.
        let marked = segmenter.playlist("?")?;
        let (mut text, mut name_ends) = (String::with_capacity(marked.len()), Vec::new());
        for piece in marked.split("??") {
            text.push_str(piece);
            name_ends.push(text.len());
        }
        name_ends.pop();
        Some(Self { edge: segmenter.edge(), text: text.into(), name_ends })
    }

    fn with_query(&self, query: &str) -> Bytes {
        if query.is_empty() {
            return self.text.clone();
        }
        let mut text =
            Vec::with_capacity(self.text.len() + self.name_ends.len() * (1 + query.len()));
        let mut from = 0;
        for &end in &self.name_ends {
            text.extend_from_slice(self.text.get(from..end).unwrap_or_default());
            text.push(b'?');
            text.extend_from_slice(query.as_bytes());
            from = end;
        }
        text.extend_from_slice(self.text.get(from..).unwrap_or_default());
        text.into()
    }
}
