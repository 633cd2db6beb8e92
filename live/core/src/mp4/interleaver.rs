//! Interleaver: orders audio and video by time and detects discontinuities.

use std::collections::VecDeque;

use proto::media::MediaKind;

use super::Tracks;
use crate::media::{Frame, Time, Unit};

/// Audio and video of one moment may come this far apart, in microseconds; what is configured and
/// stays away longer is left out.
const SETTLE_US: u64 = 4_000_000;
/// Segments have at most so much audio before their first video, in microseconds: players pass over
/// a short hole. What is longer is a piece of its own.
const LEAD_US_MAX: u64 = 500_000;
/// A reader that joins between key frames waits for the next one, this long at most, in
/// microseconds.
const KEYFRAME_US_MAX: u64 = 10_000_000;
/// Frames wait this long, in microseconds, for earlier ones of the other kind, beyond how late that
/// kind usually is.
const PATIENCE_US: u64 = 200_000;
/// No kind is believed to be later than this, in microseconds.
const LATE_US_MAX: u64 = 10_000_000;
/// Times of a kind that go back further than this, in microseconds, are a discontinuity.
const BACK_US_MAX: u64 = 1_000_000;
/// In segments, a longer pause of all or of one kind, in microseconds, is a discontinuity, if the
/// stream does not always pause like that.
const GAP_US_MAX: u64 = 5_000_000;
/// Most frames that wait.
const PENDING_MAX: usize = 2_048;
/// Most bytes that wait.
const PENDING_BYTES_MAX: usize = 16 * 1024 * 1024;

/// What comes out of an [`Interleaver`].
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum InterleavedUnit {
    /// What follows is coded like this, and begins with a key frame. It does not go on from what
    /// was before.
    Begin(Tracks),
    /// The next frame. Times do not decrease, but for a frame that came later than any before.
    Frame(Frame),
}

/// What frames are ordered for.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Purpose {
    /// Files, which hold all frames at their times: pauses are part of them.
    #[default]
    Files,
    /// Segments for players, which stand still where a track has a hole.
    Segments,
}

/// Orders the units of a stream.
#[derive(Debug, Default)]
pub struct Interleaver {
    purpose: Purpose,
    /// The latest configurations.
    configs: Tracks,
    /// What runs; `None` until it is known what comes.
    running: Option<Tracks>,
    /// When that began; what is older comes too late.
    began: Time,
    video: TrackQueue,
    audio: TrackQueue,
    /// Video comes, but no frame to begin with has come yet.
    awaits_keyframe: bool,
    /// Something ran before.
    has_run: bool,
    /// Nothing has, and video came first: audio from before it belongs to what is not wanted.
    cuts_audio: bool,
    /// When the frames that are waited with began.
    settling_since: Option<Time>,
    latest: Option<Time>,
    /// How long after the one before the latest frame was, in microseconds.
    pause_us: Option<u64>,
    out: VecDeque<InterleavedUnit>,
}

/// State of the audio or the video track.
#[derive(Debug, Default)]
struct TrackQueue {
    waiting: VecDeque<Frame>,
    /// Its configuration was repeated since the last frame.
    is_repeated: bool,
    /// It came once, and does not any more.
    has_stopped: bool,
    /// Its latest frame, how long after the one before, and how far the stream was when it came.
    last: Option<Time>,
    pause_us: u64,
    stream_was: Time,
    /// How far its frames are behind the stream, at most.
    late_us: u64,
}

impl Interleaver {
    /// For a stream that nothing has come of.
    #[must_use]
    pub fn new(purpose: Purpose) -> Self {
        Self { purpose, ..Self::default() }
    }

    /// Takes a unit in; [`Interleaver::pop`] says what follows.
    pub fn push(&mut self, unit: Unit) {
        match unit {
            Unit::Video(config) => {
                let is_same = self.configs.video.as_ref() == Some(&config);
                self.configure(MediaKind::Video, is_same);
                self.configs.video = Some(config);
            }
            Unit::Audio(config) => {
                let is_same = self.configs.audio.as_ref() == Some(&config);
                self.configure(MediaKind::Audio, is_same);
                self.configs.audio = Some(config);
            }
            Unit::Frame(frame) => self.push_frame(frame),
            Unit::Data(_) => return,
        }
        if self.running.is_none() {
            self.detect_tracks(false);
        }
        self.release(false);
    }

    /// The next thing in order, if it is known.
    pub fn pop(&mut self) -> Option<InterleavedUnit> {
        self.out.pop_front()
    }

    /// Nothing comes for a while, or ever: releases everything that waits. Afterwards something new
    /// may begin.
    pub fn finish(&mut self) {
        if self.running.is_none() {
            self.detect_tracks(true);
        }
        self.renew();
        self.forget();
    }

    fn configure(&mut self, kind: MediaKind, is_same: bool) {
        if is_same {
            self.lane(kind).is_repeated = true;
            return;
        }
        if self.runs(kind) {
            self.renew();
            self.forget();
        }
        self.lane(kind).waiting.clear();
    }

    fn push_frame(&mut self, frame: Frame) {
        let known = match frame.kind {
            MediaKind::Video => self.configs.video.is_some(),
            MediaKind::Audio => self.configs.audio.is_some(),
        };
        if !known {
            return;
        }
        if self.is_discontinuity(&frame) {
            self.renew();
            self.forget();
        }
        if self.joins_or_leaves(&frame) {
            self.renew();
        }
        if self.running.is_some() && frame.dts < self.began {
            return;
        }
        self.cuts_audio |= frame.kind == MediaKind::Video && self.latest.is_none() && !self.has_run;
        self.note(&frame);
        if self.running.is_none() {
            self.settling_since.get_or_insert(frame.dts);
        }
        let starts = self.runs(MediaKind::Video) || !self.video.waiting.is_empty();
        if frame.kind == MediaKind::Video && !starts && !frame.keyframe {
            self.awaits_keyframe |= self.running.is_none();
            return;
        }
        let lane = self.lane(frame.kind);
        lane.waiting.push_back(frame);
        if lane.waiting.len() > PENDING_MAX {
            // Of a kind that waits for its beginning.
            lane.waiting.pop_front();
        }
    }

    /// Whether a frame follows a discontinuity.
    fn is_discontinuity(&mut self, frame: &Frame) -> bool {
        let video_said = std::mem::take(&mut self.video.is_repeated);
        let audio_said = std::mem::take(&mut self.audio.is_repeated);
        let Some(running) = &self.running else { return false };
        // A publisher or reader that begins says how everything is coded; a kind that comes back,
        // only its own.
        let is_said =
            (running.video.is_none() || video_said) && (running.audio.is_none() || audio_said);
        let back = self.lane(frame.kind).last.map_or(0, |last| last.since(frame.dts));
        let ahead = self.latest.map_or(0, |latest| frame.dts.since(latest));
        let is_gap = self.purpose == Purpose::Segments
            && ahead > GAP_US_MAX
            && self.pause_us.is_some_and(|pause_us| ahead > pause_us.saturating_mul(2));
        is_said || back > BACK_US_MAX || is_gap
    }

    /// Whether other kinds run from this frame on: tracks cannot come and go. Video can only begin
    /// with a key frame.
    fn joins_or_leaves(&mut self, frame: &Frame) -> bool {
        self.lane(frame.kind).has_stopped = false;
        let Some(running) = &self.running else { return false };
        let is_start = match frame.kind {
            MediaKind::Video => frame.keyframe,
            MediaKind::Audio => running.video.is_none() || self.has_stopped(MediaKind::Video),
        };
        let joins = match frame.kind {
            MediaKind::Video => {
                running.video.is_none() || !self.audio.waiting.is_empty() && running.audio.is_none()
            }
            MediaKind::Audio => running.audio.is_none(),
        };
        let other = other(frame.kind);
        let leaves = self.has_stopped(other);
        if is_start && leaves {
            self.lane(other).has_stopped = true;
        }
        is_start && (joins || leaves)
    }

    /// Whether a kind that runs has ceased to come.
    fn has_stopped(&self, kind: MediaKind) -> bool {
        let lane = match kind {
            MediaKind::Audio => &self.audio,
            MediaKind::Video => &self.video,
        };
        let silent_us = self.latest.unwrap_or_default().since(lane.stream_was);
        self.purpose == Purpose::Segments
            && self.runs(kind)
            && silent_us > GAP_US_MAX.max(lane.pause_us.saturating_mul(2))
    }

    /// Takes note of when a frame came.
    fn note(&mut self, frame: &Frame) {
        if let Some(latest) = self.latest {
            self.pause_us = Some(frame.dts.since(latest));
        }
        let latest = self.latest.map_or(frame.dts, |latest| latest.max(frame.dts));
        self.latest = Some(latest);
        let lane = self.lane(frame.kind);
        lane.pause_us = lane.last.map_or(0, |last| frame.dts.since(last));
        (lane.last, lane.stream_was) = (Some(frame.dts), latest);
        lane.late_us = lane.late_us.max(latest.since(frame.dts)).min(LATE_US_MAX);
    }

    /// Lets the frames of what ran go out; what comes next is something new. Frames of a kind that
    /// did not run stay: they wait for it.
    fn renew(&mut self) {
        if self.running.is_some() {
            self.release(true);
            self.running = None;
            (self.settling_since, self.awaits_keyframe) = (None, false);
        }
    }

    fn forget(&mut self) {
        (self.settling_since, self.latest, self.awaits_keyframe) = (None, None, false);
        self.pause_us = None;
        (self.video, self.audio) = (TrackQueue::default(), TrackQueue::default());
    }

    /// Determines the active tracks from the buffered frames.
    fn detect_tracks(&mut self, now: bool) {
        let Some(since) = self.settling_since else { return };
        let waited = self.latest.unwrap_or_default().since(since);
        let is_there = |lane: &TrackQueue| lane.has_stopped || !lane.waiting.is_empty();
        let complete = (self.configs.video.is_none() || is_there(&self.video))
            && (self.configs.audio.is_none() || is_there(&self.audio));
        let video = &self.video.waiting;
        let patience =
            if self.awaits_keyframe && video.is_empty() { KEYFRAME_US_MAX } else { SETTLE_US };
        if !complete && waited < patience && !now && !self.is_full() {
            return;
        }
        let tracks = Tracks {
            video: self.configs.video.clone().filter(|_| !video.is_empty()),
            // Audio that has only come from before the first key frame goes on, most likely.
            audio: self.configs.audio.clone().filter(|_| !self.audio.waiting.is_empty()),
        };
        if tracks != Tracks::default() {
            self.lead(&tracks);
            let firsts = [self.video.waiting.front(), self.audio.waiting.front()];
            let first = firsts.into_iter().flatten().map(|frame| frame.dts).min();
            self.began = first.unwrap_or_default();
            self.out.push_back(InterleavedUnit::Begin(tracks.clone()));
            self.running = Some(tracks);
            (self.has_run, self.cuts_audio) = (true, false);
        }
    }

    /// Decides on the audio from before the first key frame. Files have room for it.
    fn lead(&mut self, tracks: &Tracks) {
        let Some(first) = self.video.waiting.front().map(|frame| frame.dts) else { return };
        let audio = &mut self.audio.waiting;
        let lead_us = audio.front().map_or(0, |frame| first.since(frame.dts));
        let is_long = self.purpose == Purpose::Segments && lead_us > LEAD_US_MAX;
        if !self.cuts_audio && !is_long {
            return;
        }
        let (lead, rest) = std::mem::take(audio).into_iter().partition(|frame| frame.dts < first);
        *audio = rest;
        // Where something ran, there are segments of that time already.
        if !self.cuts_audio && !self.has_run {
            let lead: VecDeque<Frame> = lead;
            self.out.push_back(InterleavedUnit::Begin(Tracks {
                video: None,
                audio: tracks.audio.clone(),
            }));
            self.out.extend(lead.into_iter().map(InterleavedUnit::Frame));
        }
    }

    fn is_full(&self) -> bool {
        let all = || self.video.waiting.iter().chain(&self.audio.waiting);
        all().count() >= PENDING_MAX
            || all().map(|frame| frame.data.len()).sum::<usize>() >= PENDING_BYTES_MAX
    }

    /// Releases the frames before which none can come any more.
    fn release(&mut self, everything: bool) {
        let both = self.runs(MediaKind::Video) && self.runs(MediaKind::Audio);
        loop {
            let video = self.video.waiting.front().filter(|_| self.runs(MediaKind::Video));
            let audio = self.audio.waiting.front().filter(|_| self.runs(MediaKind::Audio));
            let one_waits = video.is_none() || audio.is_none();
            let next = match (video, audio) {
                (None, None) => return,
                // A cut comes before a video frame: the audio of the same moment belongs behind it.
                (Some(video), Some(audio)) if video.dts > audio.dts => MediaKind::Audio,
                (Some(_), _) => MediaKind::Video,
                (None, Some(_)) => MediaKind::Audio,
            };
            if one_waits && both && !everything && !self.is_full() {
                let patience_us = PATIENCE_US + self.lane(other(next)).late_us;
                let queue = &self.lane(next).waiting;
                let held = queue.front().zip(queue.back());
                if held.is_none_or(|(first, last)| last.dts.since(first.dts) < patience_us) {
                    return;
                }
            }
            let Some(frame) = self.lane(next).waiting.pop_front() else { return };
            self.out.push_back(InterleavedUnit::Frame(frame));
        }
    }

    fn runs(&self, kind: MediaKind) -> bool {
        self.running.as_ref().is_some_and(|running| match kind {
            MediaKind::Audio => running.audio.is_some(),
            MediaKind::Video => running.video.is_some(),
        })
    }

    const fn lane(&mut self, kind: MediaKind) -> &mut TrackQueue {
        match kind {
            MediaKind::Audio => &mut self.audio,
            MediaKind::Video => &mut self.video,
        }
    }
}

const fn other(kind: MediaKind) -> MediaKind {
    match kind {
        MediaKind::Audio => MediaKind::Video,
        MediaKind::Video => MediaKind::Audio,
    }
}
