//! Read handles of a stream: chunk by chunk for viewers, frame by frame for forwarders.

use std::{
    borrow::Cow,
    fmt,
    ops::Range,
    sync::{Arc, atomic::Ordering},
    time::Duration,
};

use bytes::Bytes;
use live_core::{
    dropped::{DropCause, Dropped},
    gop_cache::{
        AacPreference, BROKEN_FOR_MAX, CursorRead, GopChunk, NewUnits, PlayerAudio, UnitReader,
        ViewerCursor,
    },
    media::Unit,
    unplayable::{Players, Unplayable},
    url_signing::Protocol,
};
use proto::id::StreamName;
use tokio::{sync::watch, time::timeout};

use super::{
    Output, StreamRegistry, aac_rendition::AacRendition, audience::CountedViewer, seats::Seat,
    stream::Stream, tenure::Tenure, unplayable_report::UnplayableReport,
};

/// What a stream is read for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ReaderKind {
    /// A viewer, included in the viewer counts.
    Watch,
    /// Serves viewers that are counted separately.
    Serve,
    /// Sends it to an edge, which keeps a copy alive as a viewer does.
    Edge,
    /// A task on any node, which keeps a copy alive too.
    Task,
    /// Work done once for each stream, such as recording or forwarding. Only on its origin node.
    Keep,
}

impl ReaderKind {
    /// Whether a stream is not for it: another node's, by now.
    fn excludes(self, stream: &Stream) -> bool {
        self == Self::Keep && stream.is_copy()
    }
}

/// A viewer of one stream, or an internal component that reads it as one.
pub struct Viewer {
    registry: StreamRegistry,
    stream: Arc<Stream>,
    cursor: ViewerCursor,
    news: watch::Receiver<u64>,
    /// The number of the frame that should come next, and those that did not.
    next_frame: Option<u64>,
    dropped: Dropped,
    behind: Duration,
    /// Whether it needs AAC in place of Opus, and that rendition once there was Opus.
    needs_aac: bool,
    aac_rendition: Option<Arc<AacRendition>>,
    aac_preference: AacPreference,
    /// Whether the next chunk has come, and waits for its AAC.
    awaits_aac: bool,
    /// Set if it reads for players.
    unplayable: Option<UnplayableReport>,
    purpose: ReaderKind,
    /// Set for an external client, which can be disconnected.
    seat: Option<Seat>,
    /// Counts an external client under its protocol until drop.
    counted: Option<CountedViewer>,
}

impl Viewer {
    pub(super) fn new(registry: StreamRegistry, stream: Arc<Stream>, purpose: ReaderKind) -> Self {
        if purpose == ReaderKind::Task {
            stream.holders.fetch_add(1, Ordering::Relaxed);
        }
        let news = stream.updates.subscribe();
        let (cursor, behind) = (ViewerCursor::START, Duration::ZERO);
        Self {
            registry,
            stream,
            cursor,
            news,
            next_frame: None,
            dropped: Dropped::default(),
            behind,
            needs_aac: false,
            aac_rendition: None,
            aac_preference: AacPreference::default(),
            awaits_aac: false,
            unplayable: None,
            purpose,
            seat: None,
            counted: None,
        }
    }

    pub(super) fn with_seat(mut self, seat: Seat, protocol: Protocol) -> Self {
        seat.begin_watching();
        self.seat = Some(seat);
        self.counted = Some(CountedViewer::new(Arc::clone(&self.stream), protocol));
        if matches!(protocol, Protocol::Flv | Protocol::Rtmp | Protocol::Rtmps) {
            self.judge_for(Output::Flv, Players::Flv { knows_vp8: false });
        }
        self
    }

    /// Counts the bytes of a chunk as sent to this viewer, and returns them for writing.
    pub(crate) fn metered(&mut self, chunk: &Bytes) -> Bytes {
        if let Some(counted) = &mut self.counted {
            counted.note_chunk(chunk.len());
        }
        chunk.clone()
    }

    /// The name of the stream that it reads.
    #[must_use]
    pub fn name(&self) -> &StreamName {
        &self.stream.name
    }

    /// Ends when it is disconnected or its lifetime is over. It is for a viewer that gets the media
    /// another way; [`Self::next`] ends then by itself.
    pub async fn evicted(&self) {
        match &self.seat {
            Some(seat) => seat.over().await,
            None => std::future::pending().await,
        }
    }

    /// Leaves nothing out that comes from now on. Call it before anything is read, as the next.
    #[must_use]
    pub fn from_now(mut self) -> Self {
        self.cursor = self.stream.cache.read().from_now();
        self
    }

    /// Leaves nothing out, not even what came before, as far as it is kept.
    #[must_use]
    pub const fn from_its_beginning(mut self) -> Self {
        self.cursor = ViewerCursor::ALL;
        self
    }

    /// Says which audio its player supports, and returns that which the chunks will have for it.
    pub(crate) fn ask_for(&mut self, supported: PlayerAudio) -> PlayerAudio {
        self.needs_aac = supported != PlayerAudio::Any;
        if self.needs_aac && self.can_get_aac() { PlayerAudio::Transcoded } else { supported }
    }

    /// Whether this node has the program that transcodes Opus.
    pub(crate) fn can_get_aac(&self) -> bool {
        self.registry.shared.config.aac_transcoders.has_program()
    }

    /// Has it report as a fault of the stream what these players cannot show or play.
    pub(crate) fn judge_for(&mut self, output: Output, players: Players) {
        self.unplayable.get_or_insert_with(|| UnplayableReport::new(output, players));
    }

    /// What those players cannot cope with in the present GOP.
    pub(crate) fn unplayable(&self) -> Option<Unplayable> {
        self.unplayable.as_ref()?.found()
    }

    /// Has Opus transcoded to AAC for [`Self::units`], as far as the node can.
    #[must_use]
    pub const fn preferring_aac(mut self) -> Self {
        self.needs_aac = true;
        self
    }

    /// The units of the chunk that it has just read, with the audio that it prefers.
    pub fn units<'a>(&mut self, chunk: &'a GopChunk) -> Cow<'a, [Unit]> {
        if self.needs_aac { self.aac_preference.units(chunk) } else { Cow::Borrowed(chunk.units()) }
    }

    /// Waits for the next piece; `None`: the stream has ended. A viewer that was too late gets the
    /// newest key frame next. Nothing is lost when the returned future is dropped.
    pub async fn next(&mut self) -> Option<Arc<GopChunk>> {
        loop {
            self.news.mark_unchanged();
            match self.look() {
                (CursorRead::Chunk { chunk, .. }, _) => return Some(chunk),
                (CursorRead::Ended, _) => return None,
                // Thousands wait here ten times a second: a timer for each would cost more than the
                // rest.
                (CursorRead::Nothing, true) => {
                    let _ = self.news.changed().await;
                }
                // An interrupted stream ends by timeout, without a notification.
                (CursorRead::Nothing, false) => {
                    let _ = timeout(BROKEN_FOR_MAX, self.news.changed()).await;
                }
            }
        }
    }

    /// The next piece, if it is there already.
    pub fn ready(&mut self) -> Option<Arc<GopChunk>> {
        match self.look() {
            (CursorRead::Chunk { chunk, .. }, _) => Some(chunk),
            (CursorRead::Ended | CursorRead::Nothing, _) => None,
        }
    }

    /// The number behind the last frame that can be read now.
    pub(crate) fn frames_end(&self) -> u64 {
        self.stream.cache.read().frame_count()
    }

    /// The next piece, if the publisher has sent it already. It waits only for the transcoder.
    pub(crate) async fn next_arrived(&mut self) -> Option<Arc<GopChunk>> {
        loop {
            self.news.mark_unchanged();
            let chunk = self.ready();
            if !self.awaits_aac {
                return chunk;
            }
            let _never_closed = self.news.changed().await;
        }
    }

    /// The next read, and whether news is sure to be announced.
    fn look(&mut self) -> (CursorRead, bool) {
        self.awaits_aac = false;
        let now = self.registry.shared.clock.now();
        let is_evicted = self.seat.as_ref().is_some_and(|seat| seat.is_over(now));
        if is_evicted || self.purpose.excludes(&self.stream) {
            return (CursorRead::Ended, false);
        }
        let cache = self.stream.cache.read();
        let mut cursor = self.cursor;
        let (found, is_live) = (cache.read(now, &mut cursor), cache.is_live());
        if let CursorRead::Chunk { chunk, .. } = &found {
            self.behind = cache.since(chunk);
        }
        drop(cache);

        if let CursorRead::Chunk { chunk, .. } = &found
            && self.needs_aac
            && chunk.has_opus()
        {
            let start = || AacRendition::of(&self.registry, &self.stream);
            self.awaits_aac = !self.aac_rendition.get_or_insert_with(start).is_released(chunk);
        }
        if self.awaits_aac {
            return (CursorRead::Nothing, true);
        }

        self.cursor = cursor;
        if let CursorRead::Chunk { skipped: true, .. } = found {
            metrics::counter!("stoa_live_viewer_skips_total").increment(1);
        }
        if let CursorRead::Chunk { chunk, .. } = &found {
            self.count_missed(chunk.frames());
            if let Some(report) = &mut self.unplayable {
                report.on_chunk(&self.registry, &self.stream, chunk);
            }
        }
        (found, is_live)
    }

    fn count_missed(&mut self, frames: &Range<u64>) {
        // Configurations alone have no place among the frames.
        if frames.is_empty() {
            return;
        }
        let expected = self.next_frame.replace(frames.end).unwrap_or(frames.start);
        let missed = frames.start.saturating_sub(expected);
        self.dropped.merge(Dropped { frames: missed, cause: Some(DropCause::Behind) });
        if missed > 0 && self.purpose == ReaderKind::Watch {
            // A slow viewer is no fault of the stream.
            metrics::counter!("stoa_live_frames_dropped_total", "output" => "viewer")
                .increment(missed);
        }
    }

    /// The frames that it has skipped since the last call.
    pub(crate) fn take_dropped(&mut self) -> Dropped {
        std::mem::take(&mut self.dropped)
    }

    /// Whether the stream comes from another node at present.
    pub(crate) fn is_copy(&self) -> bool {
        self.stream.is_copy()
    }

    /// The present broadcast's time on this node.
    #[must_use]
    pub fn tenure(&self) -> Tenure {
        self.stream.arrivals.tenure()
    }

    /// How much more of the stream had come when the latest piece was read.
    #[must_use]
    pub const fn behind(&self) -> Duration {
        self.behind
    }
}

impl Drop for Viewer {
    fn drop(&mut self) {
        if let Some(report) = &self.unplayable {
            report.end(&self.registry, &self.stream);
        }
        if self.purpose == ReaderKind::Watch {
            self.stream.viewers.fetch_sub(1, Ordering::Relaxed);
            self.registry.shared.viewers.fetch_sub(1, Ordering::Relaxed);
        } else if self.purpose == ReaderKind::Task {
            self.stream.holders.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

impl fmt::Debug for Viewer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Viewer").field("stream", &self.stream.name).finish_non_exhaustive()
    }
}

/// Reads a stream frame by frame, to forward it.
pub struct FrameReader {
    registry: StreamRegistry,
    stream: Arc<Stream>,
    tail: UnitReader,
    news: watch::Receiver<()>,
    purpose: ReaderKind,
}

impl FrameReader {
    pub(super) fn new(registry: StreamRegistry, stream: Arc<Stream>, purpose: ReaderKind) -> Self {
        if purpose == ReaderKind::Edge {
            stream.holders.fetch_add(1, Ordering::Relaxed);
        }
        let news = stream.frames.subscribe();
        Self { registry, stream, tail: UnitReader::default(), news, purpose }
    }

    /// Waits for something new; `None`: the stream has ended. Nothing is lost when the returned
    /// future is dropped.
    pub async fn next(&mut self) -> Option<NewUnits> {
        self.next_or_end(true).await
    }

    /// As [`Self::next`], but it does not wait for a publisher that was interrupted.
    pub async fn next_while_published(&mut self) -> Option<NewUnits> {
        self.next_or_end(false).await
    }

    async fn next_or_end(&mut self, awaits_publisher: bool) -> Option<NewUnits> {
        loop {
            self.news.mark_unchanged();
            if self.purpose.excludes(&self.stream) {
                return None;
            }
            // Asked first, so that a publisher's last frames are read.
            let is_over = !awaits_publisher && !self.stream.is_published();
            let now = self.registry.shared.clock.now();
            let fresh = self.stream.cache.read().follow(now, &mut self.tail)?;
            if !fresh.is_empty() {
                return Some(fresh);
            }
            if is_over {
                return None;
            }
            let _ = timeout(BROKEN_FOR_MAX, self.news.changed()).await;
        }
    }
}

impl Drop for FrameReader {
    fn drop(&mut self) {
        if self.purpose == ReaderKind::Edge {
            self.stream.holders.fetch_sub(1, Ordering::Relaxed);
        }
    }
}

impl fmt::Debug for FrameReader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Follower").field("stream", &self.stream.name).finish_non_exhaustive()
    }
}
