//! GOP cache: a stream's latest frames, starting at a key frame.
//!
//! Frames are grouped into chunks that are serialised once and sent to thousands of viewers. A
//! viewer is only a [`ViewerCursor`] and has no queue. One that falls behind the cache skips to the
//! newest key frame.

mod aac_preference;
mod chunk;
mod picture;
mod unit_reader;

use std::{collections::VecDeque, sync::Arc, time::Duration};

pub use aac_preference::AacPreference;
pub use chunk::GopChunk;
use proto::{media::MediaKind, time::Instant};
pub use unit_reader::{NewUnits, UnitReader};

use self::{chunk::OpenChunk, picture::PictureTracker};
pub use crate::{ingest::IngestFault, player_audio::PlayerAudio};
use crate::{
    ingest::{Ingest, IngestEvent},
    media::{AudioConfig, Frame, Time, Unit, VideoConfig},
    rates::{RateMeter, Rates},
};

/// Most that one stream keeps: a GOP of 10 s at 10 Mbit/s.
pub const KEPT_BYTES_MAX: usize = 16 * 1024 * 1024;
/// Audio and video of this long stay kept also when a newer key frame is there, for viewers whose
/// network pauses. It is longer than a stream may wait for its other kind before it begins, and
/// then comes all at once: recordings have that, too.
pub const KEPT_FOR: Duration = Duration::from_secs(5);
/// What comes at once, as after a stall of the publisher's network, stays for [`KEPT_FOR`] from its
/// arrival, because no reader has had the time to take it. It is at most this much of the stream.
const BURST_MAX: Duration = Duration::from_secs(40);
/// This long after the publisher is interrupted, new viewers find the stream ended; current viewers
/// wait as long.
pub const BROKEN_FOR_MAX: Duration = Duration::from_secs(7);
/// The name of a stream whose push was interrupted stays its own for this long.
pub const RESERVED_FOR: Duration = Duration::from_secs(3600);
/// How long a frame lasts of which nothing is known: a 25th of a second.
const FRAME: Duration = Duration::from_millis(40);
/// A publisher that was silent for this long can be replaced by another.
pub const SILENT_FOR_MAX: Duration = Duration::from_secs(5);

/// A viewer's read position.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ViewerCursor {
    /// Index of the next chunk, counted from the stream's first; `None`: the viewer has not begun.
    next: Option<u64>,
    /// Index of the chunk from which on configurations are known.
    knows: u64,
    /// A reader that must not skip starts here, or at the first cached position after it; `None`:
    /// at the newest key frame.
    from: Option<u64>,
}

impl ViewerCursor {
    /// A viewer that has seen nothing.
    pub const START: Self = Self { next: None, knows: u64::MAX, from: None };
    /// A reader that starts at the oldest cached chunk.
    pub const ALL: Self = Self { from: Some(0), ..Self::START };
}

/// What there is for a viewer.
#[derive(Clone, Debug)]
pub enum CursorRead {
    /// The next piece; `skipped`: something before it was left out, because the viewer was late.
    Chunk {
        /// The piece.
        chunk: Arc<GopChunk>,
        /// Whether something was left out.
        skipped: bool,
    },
    /// Nothing yet.
    Nothing,
    /// The stream has ended.
    Ended,
}

/// The state of the stream's publisher.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum PublishState {
    /// A publisher is active.
    Live,
    /// The publisher disconnected without ending the stream.
    Interrupted { since: Instant },
    /// The publisher said that this is the end.
    Ended { since: Instant },
}

/// The GOP cache of one stream.
#[derive(Debug)]
pub struct GopCache {
    life: PublishState,
    /// Longest chunk, in microseconds of the stream's time.
    chunk_us: u64,
    /// Each with the time at which its last frame arrived.
    chunks: VecDeque<(Instant, Arc<GopChunk>)>,
    /// Index of the first chunk kept.
    first: u64,
    /// Index of the first chunk since the latest interruption: earlier ones would only give a new
    /// viewer a gap.
    unbroken: u64,
    bytes: usize,
    /// The frames of all chunks so far.
    frames: u64,
    open: OpenChunk,
    /// How the kinds are coded that come now.
    video: Option<Arc<VideoConfig>>,
    audio: Option<Arc<AudioConfig>>,
    /// The configurations of the former publisher, until the next one's first frame.
    former: Vec<Unit>,
    ingest: Ingest,
    picture: PictureTracker,
    /// How far the stream is, and how far it was when the open chunk began.
    latest: Option<Time>,
    opened: Time,
    heard_at: Instant,
    opus: unit_reader::Opus,
    /// Whether what comes now is a failover's slate.
    is_slate: bool,
    rate_meter: RateMeter,
}

impl GopCache {
    /// The cache of a newly published stream. Chunks hold about `chunk` of it: longer costs
    /// latency, shorter costs a write more a viewer.
    #[must_use]
    pub fn new(now: Instant, chunk: Duration) -> Self {
        Self {
            life: PublishState::Live,
            chunk_us: u64::try_from(chunk.as_micros()).unwrap_or(u64::MAX),
            chunks: VecDeque::new(),
            first: 0,
            unbroken: 0,
            bytes: 0,
            frames: 0,
            open: OpenChunk::default(),
            video: None,
            audio: None,
            former: Vec::new(),
            ingest: Ingest::new(Time(0)),
            picture: PictureTracker::default(),
            latest: None,
            opened: Time(0),
            heard_at: now,
            opus: unit_reader::Opus::default(),
            is_slate: false,
            rate_meter: RateMeter::default(),
        }
    }

    /// Takes a unit in. `true`: there is something new to read.
    pub fn push(&mut self, now: Instant, unit: Unit) -> bool {
        if !matches!(unit, Unit::Data(_)) {
            self.heard_at = now;
        }
        match &unit {
            Unit::Frame(frame) => {
                self.rate_meter.record(now, frame);
                self.former.clear();
            }
            // mpegts.js stops for good at a hole before other configurations.
            Unit::Video(_) | Unit::Audio(_)
                if !self.former.is_empty() && !self.former.contains(&unit) =>
            {
                self.ingest.begin_at(self.after_latest(FRAME));
            }
            Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => {}
        }
        self.ingest.push(now, unit);
        self.take_ingested()
    }

    /// The publisher says that the timestamps of a track are about to change.
    pub const fn mark_discontinuity(&mut self, kind: MediaKind) {
        self.ingest.mark_discontinuity(kind);
    }

    /// What was recently wrong with the latest publisher's frames.
    #[must_use]
    pub fn ingest_fault(&self) -> Option<IngestFault> {
        self.ingest.fault()
    }

    /// Whether video has come for long, and no key frame yet: no output has a picture.
    #[must_use]
    pub const fn lacks_keyframe(&self) -> bool {
        self.picture.lacks_keyframe()
    }

    /// Width and height of the video in its own pixels, once it is upright.
    #[must_use]
    pub fn upright_size(&self) -> Option<(u32, u32)> {
        self.configs().0.map(|it| self.picture.orientation().upright_size((it.width, it.height)))
    }

    /// Width and height of the video as it is shown: upright, and in square pixels.
    #[must_use]
    pub fn display_size(&self) -> Option<(u32, u32)> {
        Some(self.picture.orientation().upright_size(self.configs().0?.display_size()))
    }

    /// The rates at which the latest publisher's frames arrive.
    #[must_use]
    pub fn rates(&self, now: Instant) -> Rates {
        self.rate_meter.rates(now)
    }

    /// The oldest chunk that has frames from this number on.
    #[must_use]
    pub fn chunk_from(&self, frame: u64) -> Option<Arc<GopChunk>> {
        let at = self.chunks.partition_point(|(_, chunk)| chunk.frames().end <= frame);
        self.chunks.get(at).map(|(_, chunk)| Arc::clone(chunk))
    }

    /// Gives a chunk the AAC rendition of its Opus, for [`PlayerAudio::Transcoded`].
    pub fn set_aac(&mut self, chunk: &Arc<GopChunk>, frames: Vec<Frame>) {
        let before = chunk.bytes();
        chunk.set_aac(frames);
        if self.chunk_from(chunk.frames().start).is_some_and(|kept| Arc::ptr_eq(&kept, chunk)) {
            self.bytes += chunk.bytes() - before;
        }
    }

    fn take_ingested(&mut self) -> bool {
        let mut sealed = false;
        while let Some(ingested) = self.ingest.poll() {
            sealed |= match ingested {
                IngestEvent::Unit(unit) => self.take(unit),
                IngestEvent::Stopped(kind) => self.stop(kind),
            };
        }
        sealed
    }

    fn take(&mut self, unit: Unit) -> bool {
        match unit {
            Unit::Video(config) => {
                let sealed = self.seal();
                self.video = Some(Arc::clone(&config));
                self.open.push(Unit::Video(config));
                sealed
            }
            Unit::Audio(config) => {
                self.audio = Some(Arc::clone(&config));
                self.open.push(Unit::Audio(config));
                false
            }
            Unit::Frame(frame) => self.push_frame(frame),
            Unit::Data(values) => {
                self.open.push_data(values);
                false
            }
        }
    }

    /// A track has stopped: viewers that start from here on do not get its configuration.
    fn stop(&mut self, kind: MediaKind) -> bool {
        let sealed = self.seal();
        match kind {
            MediaKind::Video => self.video = None,
            MediaKind::Audio => self.audio = None,
        }
        self.open = OpenChunk::after(self.video.clone(), self.audio.clone());
        sealed
    }

    fn push_frame(&mut self, mut frame: Frame) -> bool {
        if let Some(video) = self.video.as_ref().filter(|_| frame.kind == MediaKind::Video) {
            self.picture.on_frame(video.codec, &mut frame);
        }

        let begins = frame.keyframe && (frame.kind == MediaKind::Video || self.video.is_none());
        let mut sealed = false;
        if begins && frame.kind == MediaKind::Video && self.open.has_frames() {
            sealed = self.seal();
        }
        if begins {
            self.open.begin();
        }
        let step_us = self.latest.map_or(0, |latest| frame.dts.since(latest));
        let latest = self.latest.map_or(frame.dts, |latest| latest.max(frame.dts));
        self.latest = Some(latest);
        if !self.open.has_frames() {
            self.opened = latest;
        }
        self.open.push(Unit::Frame(frame));
        // Frames that come more rarely than chunks do not wait for each other.
        if latest.since(self.opened).max(step_us) >= self.chunk_us {
            sealed |= self.seal();
        }
        sealed
    }

    /// Ends the open chunk, if there is anything in it.
    fn seal(&mut self) -> bool {
        let Some(chunk) = self.open.seal(self.latest.unwrap_or_default()) else { return false };
        let chunk = chunk.numbered_from(self.frames);
        self.frames = chunk.frames().end;
        self.bytes += chunk.bytes();
        self.chunks.push_back((self.heard_at, Arc::new(chunk.of_slate(self.is_slate))));
        self.open = OpenChunk::after(self.video.clone(), self.audio.clone());
        self.evict();
        true
    }

    /// Evicts chunks that no viewer starts from and few still need.
    fn evict(&mut self) {
        while let Some((came_at, oldest)) = self.chunks.front() {
            // It lasts until the next one comes, which may take its time.
            let age = self.chunks.get(1).map_or(Duration::ZERO, |(_, next)| self.since(next));
            let was_readable = self.heard_at.since(*came_at) > KEPT_FOR;
            let is_old = age > if was_readable { KEPT_FOR } else { BURST_MAX };
            let has_newer_start = || self.chunks.iter().skip(1).any(|(_, chunk)| chunk.is_start());
            if !(is_old && has_newer_start()) && self.bytes <= KEPT_BYTES_MAX {
                return;
            }
            self.bytes = self.bytes.saturating_sub(oldest.bytes());
            self.chunks.pop_front();
            self.first += 1;
        }
    }

    /// The next piece for a viewer.
    pub fn read(&self, now: Instant, cursor: &mut ViewerCursor) -> CursorRead {
        let (at, skipped) = match cursor.next {
            Some(next) if next >= self.first => (Some(next), false),
            // Late, or new.
            late => (self.start_for(cursor), late.is_some()),
        };
        let Some(at) = at.filter(|at| *at < self.end()) else {
            return if self.is_over(now) { CursorRead::Ended } else { CursorRead::Nothing };
        };
        let Some(chunk) = self.chunk(at) else { return CursorRead::Nothing };
        // A viewer that starts or skipped needs the configurations, as a separate chunk.
        if cursor.next != Some(at) && cursor.knows != at {
            *cursor = ViewerCursor { next: Some(at), knows: at, ..*cursor };
            if let Some(head) = chunk.head() {
                return CursorRead::Chunk { chunk: Arc::clone(head), skipped };
            }
        }
        *cursor = ViewerCursor { next: Some(at + 1), knows: at, ..*cursor };
        CursorRead::Chunk { chunk: Arc::clone(chunk), skipped }
    }

    /// A cursor that misses nothing from now on. It starts at the newest key frame, or at the start
    /// of the stream if there is none yet.
    #[must_use]
    pub fn from_now(&self) -> ViewerCursor {
        ViewerCursor {
            from: Some(self.newest_start().unwrap_or(self.unbroken)),
            ..ViewerCursor::START
        }
    }

    /// The number of frames in all chunks so far.
    #[must_use]
    pub const fn frame_count(&self) -> u64 {
        self.frames
    }

    /// How much of the stream has come since a chunk.
    #[must_use]
    pub fn since(&self, chunk: &GopChunk) -> Duration {
        Duration::from_micros(self.latest.unwrap_or_default().since(chunk.until()))
    }

    /// The chunk at which a new or lagging reader starts.
    fn start_for(&self, cursor: &ViewerCursor) -> Option<u64> {
        let Some(from) = cursor.from else { return self.newest_start() };
        // The stream itself begins with all that is needed, also where audio comes before the first
        // key frame.
        let begins = from.max(self.unbroken);
        let is_whole = begins == self.unbroken && self.first <= begins && begins < self.end();
        let is_start = |at: &u64| self.chunk(*at).is_some_and(|chunk| chunk.is_start());
        let next = || (begins.max(self.first)..self.end()).find(is_start);
        if is_whole { Some(begins) } else { next() }
    }

    fn chunk(&self, at: u64) -> Option<&Arc<GopChunk>> {
        let (_, chunk) = self.chunks.get(usize::try_from(at.checked_sub(self.first)?).ok()?)?;
        Some(chunk)
    }

    fn newest_start(&self) -> Option<u64> {
        let from_end = self.chunks.iter().rev().position(|(_, chunk)| chunk.is_start())?;
        let newest = self.first + (self.chunks.len() - 1 - from_end) as u64;
        (newest >= self.unbroken).then_some(newest)
    }

    /// The index that the next chunk gets.
    fn end(&self) -> u64 {
        self.first + self.chunks.len() as u64
    }

    /// Lets viewers have all that has come.
    fn finish(&mut self) {
        self.ingest.finish();
        self.take_ingested();
        self.seal();
    }

    /// The push was interrupted.
    pub fn on_interrupted(&mut self, now: Instant) {
        self.finish();
        self.unbroken = self.end();
        if self.life == PublishState::Live {
            self.life = PublishState::Interrupted { since: now };
        }
    }

    /// The publisher said that this is the end.
    pub fn on_ended(&mut self, now: Instant) {
        self.finish();
        self.life = PublishState::Ended { since: now };
    }

    /// Whether the publisher is gone, or has sent nothing for [`SILENT_FOR_MAX`]. Another
    /// publisher may then take over.
    #[must_use]
    pub fn is_silent(&self, now: Instant) -> bool {
        self.life != PublishState::Live || now.since(self.heard_at) >= SILENT_FOR_MAX
    }

    /// The publisher goes on with another source, whose first frame is `gap` after the latest one.
    /// Its tracks begin together, however they are coded.
    pub fn splice(&mut self, gap: Duration, is_slate: bool) {
        self.finish();
        self.begin_source(gap);
        self.is_slate = is_slate;
    }

    /// Another publisher goes on. The timeline does too: as much of it passes as time did, unless
    /// the publisher is coded differently.
    pub fn on_resumed(&mut self, now: Instant) {
        let since = match self.life {
            PublishState::Live => self.heard_at,
            PublishState::Interrupted { since } | PublishState::Ended { since } => since,
        };
        self.finish();
        self.unbroken = self.end();
        let configs = [self.video.take().map(Unit::Video), self.audio.take().map(Unit::Audio)];
        self.former = configs.into_iter().flatten().collect();
        // A frame's length at least, so that two frames never share a time.
        self.begin_source(now.since(since).max(FRAME));
        (self.life, self.heard_at) = (PublishState::Live, now);
        self.is_slate = false;
        self.rate_meter = RateMeter::default();
    }

    /// Forgets how the stream is coded, and puts the next frame `gap` after the latest.
    fn begin_source(&mut self, gap: Duration) {
        self.ingest = Ingest::new(self.after_latest(gap));
        (self.video, self.audio) = (None, None);
        self.picture = PictureTracker::default();
        self.open = OpenChunk::default();
    }

    /// Whether the publisher has said that this is the end.
    #[must_use]
    pub const fn has_ended(&self) -> bool {
        matches!(self.life, PublishState::Ended { .. })
    }

    fn after_latest(&self, gap: Duration) -> Time {
        let gap_us = u64::try_from(gap.as_micros()).unwrap_or(u64::MAX);
        Time(self.latest.unwrap_or_default().0.saturating_add(gap_us))
    }

    /// Whether the stream has ended for viewers.
    #[must_use]
    pub fn is_over(&self, now: Instant) -> bool {
        match self.life {
            PublishState::Live => false,
            PublishState::Interrupted { since } => now.since(since) >= BROKEN_FOR_MAX,
            PublishState::Ended { .. } => true,
        }
    }

    /// Whether the stream and the reservation of its name have expired.
    #[must_use]
    pub fn is_expired(&self, now: Instant) -> bool {
        match self.life {
            PublishState::Live => false,
            PublishState::Interrupted { since } => now.since(since) >= RESERVED_FOR,
            PublishState::Ended { since } => now.since(since) >= BROKEN_FOR_MAX,
        }
    }

    /// Whether a publisher is active.
    #[must_use]
    pub fn is_live(&self) -> bool {
        self.life == PublishState::Live
    }

    /// How the publisher says that video and audio are coded.
    #[must_use]
    pub const fn configs(&self) -> (Option<&Arc<VideoConfig>>, Option<&Arc<AudioConfig>>) {
        self.ingest.configs()
    }
}

#[cfg(test)]
mod tests;
