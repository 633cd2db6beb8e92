//! HLS segmenter: cuts a stream into fMP4 segments (RFC 8216) and their low-latency parts
//! (draft-pantos-hls-rfc8216bis), and keeps a sliding window of them in memory.
//!
//! ```text
//! open ------> listed ------------> retired --------------------> gone
//! grows part   whole, and named     in no new playlist, but
//! by part      by the playlist      served for another 15 s
//! ```
//!
//! The window is at least three target durations. If it is set to zero, retired segments go at
//! once. [`Settings::bytes_max`] overrides both the window and the 15 s.
//!
//! Cuts fall before a frame, and go by the stream's timestamps, never by the clock.
//!
//! - A segment ends at the first key frame from 7/8 of [`Settings::segment`] on. Without one it
//!   ends at any frame, about 0.45 s beyond the target duration (the first segment: at
//!   [`Settings::segment_max`]), or once it has a quarter of [`Settings::bytes_max`].
//! - A part ends before it would outgrow [`PART_US`], 350 ms. If a segment had frames more than
//!   [`STEP_US_MAX`] apart, the next one offers no parts, unless audio comes more often by then.
//! - When the tracks change or the stream starts over, the segment ends at once, and the next
//!   follows a discontinuity.
//!
//! Invariants: segments are numbered without gaps, and a file name never stands for other bytes.
//! A playlist's *target duration* must not change (RFC 8216 6.2.1), so the first segment fixes it.
//! That segment also decides whether the stream can have parts.
//!
//! # Example
//!
//! With the default settings, 30 frames a second and a key frame every 2 s, a segment lasts 2 s in
//! six parts of 333 ms, and the target duration is 2 s. The window of 60 s lists 30 segments. If a
//! key frame is left out, the segment is cut after about 2.45 s, which still rounds to 2, and the
//! next begins without one. The files are named:
//!
//! ```text
//! {session}-1.mp4      the first init segment
//! {session}-700.m4s    segment 700, once it is whole
//! {session}-700.0.m4s  its first part
//! ```

use std::{collections::VecDeque, ops::Range, sync::Arc, time::Duration};

use bytes::Bytes;
use proto::media::MediaKind;

use super::{
    LiveEdge, PART_US, PART_US_MIN, RETIRED_US, STEP_US_MAX, Settings,
    frame_rate::FrameRate,
    segment::{InitSection, Part, Segment},
    still_picture::StillPicture,
    us,
};
use crate::{
    dropped::{DropCause, Dropped},
    media::{Frame, Time, Unit},
    mp4::{Fragmenter, InterleavedUnit, Interleaver, Mp4Error, Purpose, Tracks},
    orientation::Orientation,
    parameter_sets::changed_config,
    silence::PauseFiller,
    unplayable::TrackChange,
};

/// Segments are numbered from the seconds since this moment (2026), in milliseconds since 1970: a
/// restarted segmenter continues with higher numbers, as players expect, without persistent state.
const NUMBERS_SINCE_MS: u64 = 1_767_225_600_000;
/// A part ends before a frame that would make it longer than this. The margin is for publishers
/// that round times to milliseconds.
const PART_CUT_US: u64 = PART_US - 2_000;
/// A segment is cut before it exceeds the target duration by this much. Its duration must round to
/// no more than the target (RFC 8216 4.3.3.1), and the margin lets it end at a video frame.
const OVERRUN_CUT_US: u64 = 450_000;
/// The most a playlist says a segment lasts beyond its target.
const OVERRUN_US_MAX: u64 = 499_000;
/// A change of the tracks is told of for this much of the stream, in microseconds.
const CHANGE_TOLD_US: u64 = 30_000_000;

/// The segments and parts of one stream, from which its playlists are rendered.
#[derive(Debug)]
pub struct Segmenter {
    pub(super) settings: Settings,
    /// The prefix of all file names. It holds the start time, so that a restart reuses no name.
    pub(super) session: String,
    /// What `session` begins with.
    pub(super) secret: String,
    muxer: SegmentMuxer,
    /// Whole segments, oldest first: the retired ones, then the listed ones.
    pub(super) segments: VecDeque<Segment>,
    /// How many of `segments` are retired.
    pub(super) retired: usize,
    pub(super) open: Option<Segment>,
    /// Where the open part begins, which is where the last one ended.
    part_begins: Time,
    rate: FrameRate,
    pub(super) next_number: u64,
    /// The next segment follows a discontinuity.
    discontinuity: bool,
    /// `EXT-X-DISCONTINUITY-SEQUENCE`: starts at the first segment's number, and counts the
    /// discontinuities that have left the playlist.
    pub(super) discontinuity_sequence: u64,
    /// `EXT-X-TARGETDURATION`, in seconds; `None` until the first segment is whole.
    pub(super) target_s: Option<u64>,
    /// Whether the stream can have parts at all; `None` until the first segment is whole.
    pub(super) has_parts: Option<bool>,
    /// A moment of the stream and its wall time in milliseconds since 1970.
    anchor: Option<(Time, u64)>,
    /// For a rendition, the wall time of its first segment, which must be the same as its
    /// source's.
    pub(super) first_wall_ms: Option<u64>,
    /// The highest bitrate of any segment so far.
    pub(super) peak_bps: u64,
    /// The latest change of the tracks, and where the segments before it end.
    track_change: Option<(TrackChange, Time)>,
    ended: bool,
}

/// The stages from units to fMP4 fragments, in the order of the fields. The first two fill pauses
/// of the audio with silence and of the video with a key frame, since hls.js stops at a hole.
#[derive(Debug)]
struct SegmentMuxer {
    pauses: PauseFiller,
    still: StillPicture,
    interleaver: Interleaver,
    /// The current tracks and their init segment; `None` before the first, and during a `fault`.
    init: Option<Arc<InitSection>>,
    /// How many init segments were written, which numbers their files.
    init_count: u32,
    /// What the matrix of the init segment says.
    orientation: Orientation,
    fragmenter: Option<Fragmenter>,
    /// Why no init segment can be written for the current tracks. Frames are dropped meanwhile.
    fault: Option<Mp4Error>,
    dropped: Dropped,
}

/// The result of looking up a file name.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum File {
    /// The file's bytes, which never change.
    Ready(Bytes),
    /// The part that is being written, which playlists hint at. Ask again at the next [`LiveEdge`].
    Soon,
    /// Any other name: unknown, evicted, or of a segment that is not whole yet.
    Gone,
}

impl Segmenter {
    /// For a stream that begins at `wall_ms`, in milliseconds since 1970.
    #[must_use]
    pub fn new(settings: Settings, wall_ms: u64) -> Self {
        let first = wall_ms.saturating_sub(NUMBERS_SINCE_MS) / 1_000;
        Self {
            settings,
            session: format!("{wall_ms:x}"),
            secret: String::new(),
            muxer: SegmentMuxer::new(),
            segments: VecDeque::new(),
            retired: 0,
            open: None,
            part_begins: Time(0),
            rate: FrameRate::default(),
            next_number: first,
            discontinuity: false,
            discontinuity_sequence: first,
            target_s: None,
            has_parts: None,
            anchor: None,
            first_wall_ms: None,
            peak_bps: 0,
            track_change: None,
            ended: false,
        }
    }

    /// Puts a random number into all file names. Caches keep files beyond their broadcast, and give
    /// them to any viewer of the stream's name who can guess theirs.
    #[must_use]
    pub fn with_secret(mut self, secret: u64) -> Self {
        self.secret = format!("{secret:016x}");
        self.session.insert_str(0, &self.secret);
        self
    }

    /// Takes the next unit, which arrived at `wall_ms`. Returns whether the live edge has moved.
    pub fn push(&mut self, unit: Unit, wall_ms: u64) -> bool {
        let before = self.edge();
        if !self.ended {
            self.muxer.push(unit, wall_ms);
            self.drain_interleaver(wall_ms);
        }
        self.edge() != before
    }

    /// Sets the retention window. Zero: only what a playlist needs, for an unwatched stream.
    pub const fn set_window(&mut self, window: Duration) {
        self.settings.window = window;
    }

    /// Says whether the next units may be a participant's own, whose camera must leave no image.
    pub const fn set_from_call(&mut self, is_from_call: bool) {
        self.muxer.still.was_opus_of_call = is_from_call;
    }

    /// Ends the stream: closes the open segment, however short. Later units are ignored.
    pub fn end(&mut self, wall_ms: u64) {
        self.muxer.interleaver.finish();
        self.drain_interleaver(wall_ms);
        self.close_segment(None);
        self.ended = true;
    }

    /// Drops the whole segments before a number. Until the stream has ended, the newest one stays,
    /// so that players always get a playlist.
    pub fn withdraw(&mut self, before: u64) {
        while self.segments.len() > usize::from(!self.ended) && self.numbers().start < before {
            self.drop_oldest();
        }
    }

    /// The numbers of the segments that are kept, with the open one.
    #[must_use]
    pub fn numbers(&self) -> Range<u64> {
        let oldest = self.segments.front().or(self.open.as_ref());
        oldest.map_or(self.next_number, |oldest| oldest.number)..self.next_number
    }

    /// The newest segment and part, for which blocking playlist requests wait.
    #[must_use]
    pub fn edge(&self) -> LiveEdge {
        let offered = |segment: &Segment| {
            if segment.offers_parts { segment.parts.len() as u64 } else { 0 }
        };
        LiveEdge {
            segment: self.open.as_ref().map_or(self.next_number, |open| open.number),
            parts: self.open.as_ref().map_or(0, offered),
            parts_before: self.segments.back().map_or(0, offered),
            listed: !self.segments.is_empty(),
            ended: self.ended,
        }
    }

    /// Why there are no segments, if the stream's configuration is to blame.
    #[must_use]
    pub const fn fault(&self) -> Option<Mp4Error> {
        self.muxer.fault
    }

    /// The change of the tracks in the last 30 s, if there was one.
    #[must_use]
    pub fn track_change(&self) -> Option<TrackChange> {
        let (change, at) = self.track_change?;
        (self.part_begins.since(at) < CHANGE_TOLD_US).then_some(change)
    }

    /// The frames that were left out since the last call, by cause.
    pub fn take_dropped(&mut self) -> Dropped {
        let mut dropped = std::mem::take(&mut self.muxer.dropped);
        dropped.merge(self.muxer.interleaver.take_dropped());
        dropped
    }

    /// Looks up an init segment, a segment or a part by its file name.
    #[must_use]
    pub fn file(&self, name: &str) -> File {
        let suffix =
            name.strip_prefix(self.session.as_str()).and_then(|rest| rest.strip_prefix('-'));
        let Some(suffix) = suffix else { return File::Gone };

        if suffix.ends_with(".mp4") {
            let segments = self.segments.iter().chain(&self.open).map(|segment| &segment.init);
            let head = segments.chain(&self.muxer.init).find(|init| init.name == name);
            return head.map_or(File::Gone, |init| File::Ready(init.head.bytes.clone()));
        }

        let Some(suffix) = suffix.strip_suffix(".m4s") else { return File::Gone };
        let Some((number, part)) = suffix.split_once('.') else {
            let segment = suffix.parse::<u64>().ok().and_then(|number| self.segment(number));
            return segment.map_or(File::Gone, |segment| File::Ready(segment.bytes.clone()));
        };

        let Ok(number) = number.parse::<u64>() else { return File::Gone };
        let Ok(part) = part.parse::<usize>() else { return File::Gone };
        let open = self.open.as_ref().filter(|open| open.number == number);
        match self.segment(number).or(open).and_then(|segment| segment.parts.get(part)) {
            Some(part) => File::Ready(part.bytes.clone()),
            None if open.is_some_and(|open| open.offers_parts && open.parts.len() == part) => {
                File::Soon
            }
            None => File::Gone,
        }
    }

    /// Bytes of media that are kept.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.segments.iter().map(|segment| segment.bytes.len()).sum::<usize>() + self.open_bytes()
    }

    /// Whole segments that playlists name.
    pub(super) fn listed(&self) -> impl Iterator<Item = &Segment> {
        self.segments.iter().skip(self.retired)
    }

    fn segment(&self, number: u64) -> Option<&Segment> {
        let first = self.segments.front()?.number;
        self.segments.get(usize::try_from(number.checked_sub(first)?).ok()?)
    }

    fn open_bytes(&self) -> usize {
        let parts = self.open.iter().flat_map(|open| &open.parts).map(|part| part.bytes.len());
        parts.sum::<usize>() + self.muxer.fragmenter.as_ref().map_or(0, Fragmenter::bytes)
    }

    fn drain_interleaver(&mut self, wall_ms: u64) {
        while let Some(unit) = self.muxer.interleaver.pop() {
            match unit {
                InterleavedUnit::Begin(tracks) => self.begin_tracks(tracks),
                InterleavedUnit::Frame(frame) => self.push_frame(&frame, wall_ms),
            }
        }
    }

    /// Starts over with these tracks, after a discontinuity unless there is no segment yet.
    fn begin_tracks(&mut self, tracks: Tracks) {
        if let Some(fragmenter) = self.muxer.fragmenter.as_mut().filter(|_| self.open.is_some()) {
            fragmenter.pad_audio(self.rate.video.next().unwrap_or_default());
        }
        self.close_segment(None);
        self.discontinuity = !self.segments.is_empty();
        let before = self.segments.back().map(|segment| &segment.init.tracks);
        if let Some(change) = before.and_then(|before| TrackChange::between(before, &tracks)) {
            self.track_change = Some((change, self.part_begins));
        }
        (self.anchor, self.rate) = (None, FrameRate::default());
        if tracks.audio.is_none() {
            // Video-only streams may have sparse frames: parts are offered once the rate is known.
            self.rate.step_us = u64::MAX;
        }

        // Times are those of the stream: segments follow each other on one timeline.
        self.muxer.fragmenter = Some(Fragmenter::for_segments(&tracks, self.discontinuity));
        if self.muxer.init.as_ref().is_none_or(|init| init.tracks != tracks) {
            self.write_init_segment(tracks);
        }
    }

    /// Gives a segment whose key frame has other parameter sets an init segment with those, for
    /// players that read them only there. That needs no discontinuity.
    fn follow_parameter_sets(&mut self, frame: &Frame) -> Option<()> {
        let tracks = &self.muxer.init.as_ref()?.tracks;
        let config = changed_config(tracks.video.as_ref()?, frame)?;
        let tracks = Tracks { video: Some(Arc::new(config)), ..tracks.clone() };
        self.write_init_segment(tracks);
        Some(())
    }

    /// Gives a segment whose video is turned otherwise an init segment that says so.
    fn follow_orientation(&mut self, frame: &Frame) -> Option<()> {
        let tracks = self.muxer.init.as_ref()?.tracks.clone();
        let orientation = tracks.orientation_at(frame, &self.muxer.interleaver);
        self.muxer.orientation = orientation.filter(|it| *it != self.muxer.orientation)?;
        self.write_init_segment(tracks);
        Some(())
    }

    fn write_init_segment(&mut self, tracks: Tracks) {
        self.muxer.init = match tracks.oriented_init_segment(0, self.muxer.orientation) {
            Ok(head) => {
                self.muxer.fault = None;
                self.muxer.init_count += 1;
                let name = format!("{}-{}.mp4", self.session, self.muxer.init_count);
                let orientation = self.muxer.orientation;
                Some(Arc::new(InitSection { name, tracks, head, orientation }))
            }
            Err(fault) => {
                self.muxer.fault = Some(fault);
                None
            }
        };
    }

    fn push_frame(&mut self, frame: &Frame, wall_ms: u64) {
        if self.muxer.init.is_none() {
            return self.muxer.dropped.add(1, DropCause::Unwritable);
        }

        if self.open.is_none() {
            self.open_segment(frame, wall_ms);
        } else if self.is_segment_due(frame) {
            self.close_segment(Some(frame));
            self.open_segment(frame, wall_ms);
        } else if self.is_part_due(frame) {
            self.close_part(Some(frame));
        }

        if let Some(fragmenter) = &mut self.muxer.fragmenter {
            fragmenter.push(frame);
        }
        self.rate.on_frame(frame);
    }

    /// Whether a segment ends before this frame.
    fn is_segment_due(&self, frame: &Frame) -> bool {
        let Some(open) = &self.open else { return false };
        let has_video = open.init.tracks.video.is_some();
        let elapsed_us = frame.dts.since(open.begins);
        let wanted_us = us(self.settings.segment);

        // New parameter sets cut nothing: renditions, which have their own, must cut alike.
        let is_sync_point = frame.keyframe && (frame.kind == MediaKind::Video || !has_video);
        // An eighth of tolerance, or a key frame that rounding made a little early would be missed.
        if is_sync_point && elapsed_us >= wanted_us - wanted_us / 8 {
            return true;
        }

        // No key frame has come in time: cut wherever a limit demands it.
        let limit_us = match self.target_s {
            Some(target_s) => target_s * 1_000_000 + OVERRUN_CUT_US,
            None => us(self.settings.segment_max),
        };
        let (frame_us, grace) = match frame.kind {
            MediaKind::Video => (self.rate.video.us, 0),
            // Prefer cutting at a video frame to cutting at an audio frame.
            MediaKind::Audio => (self.rate.audio.us, if has_video { STEP_US_MAX / 2 } else { 0 }),
        };
        elapsed_us + frame_us > limit_us + grace || self.open_bytes() > self.settings.bytes_max / 4
    }

    /// Whether a part ends before this frame.
    fn is_part_due(&self, frame: &Frame) -> bool {
        let elapsed_us = frame.dts.since(self.part_begins);
        if elapsed_us < PART_US_MIN || !self.open.as_ref().is_some_and(|open| open.offers_parts) {
            return false;
        }
        match frame.kind {
            MediaKind::Video => elapsed_us + self.rate.video.us > PART_CUT_US,
            MediaKind::Audio => {
                // Better to end before a video frame, if one comes in time.
                let video = self.rate.video.next().map(|next| next.since(self.part_begins));
                let video_comes = video.is_some_and(|at| at >= elapsed_us && at <= PART_CUT_US);
                elapsed_us + self.rate.audio.us > PART_CUT_US && !video_comes
            }
        }
    }

    fn open_segment(&mut self, frame: &Frame, wall_ms: u64) {
        self.follow_parameter_sets(frame);
        self.follow_orientation(frame);
        let Some(init) = self.muxer.init.clone() else { return };
        let wall_ms = self.first_wall_ms.take().unwrap_or(wall_ms);
        let (anchor, anchor_ms) = *self.anchor.get_or_insert((frame.dts, wall_ms));

        // A playlist states the wall time wherever it does not follow from the previous segment.
        let before = self.segments.back();
        let dated = before.is_none_or(|before| before.begins.0 + before.us != frame.dts.0);
        self.open = Some(Segment {
            number: self.next_number,
            begins: frame.dts,
            wall_ms: anchor_ms + frame.dts.since(anchor) / 1_000,
            us: 0,
            discontinuity: std::mem::take(&mut self.discontinuity),
            dated,
            init,
            parts: Vec::new(),
            // The first segment is judged when it closes.
            offers_parts: self.has_parts.unwrap_or(true)
                && (self.segments.is_empty() || self.rate.suits_parts(frame.dts)),
            bytes: Bytes::new(),
        });

        self.next_number += 1;
        self.part_begins = frame.dts;
        self.rate.step_us = 0;
    }

    /// Ends the open part before the frame `next`, or without one, where the latest frames end.
    fn close_part(&mut self, next: Option<&Frame>) {
        let (Some(open), Some(fragmenter)) = (&mut self.open, &mut self.muxer.fragmenter) else {
            return;
        };
        let until = next.map_or_else(|| self.rate.ends(), |next| next.dts);

        // Where the video has paused, its last frame lasts until the next, so that there is no
        // hole.
        let is_before_audio = next.is_some_and(|next| next.kind == MediaKind::Audio);
        let next_video = self.muxer.interleaver.next_video().filter(|_| is_before_audio);
        if let Some(fragment) = fragmenter.cut(next_video.or(next)) {
            let us = until.since(self.part_begins);
            open.parts.push(Part { us, independent: fragment.independent, bytes: fragment.bytes });
        }
        self.part_begins = until;
    }

    /// Ends the open segment before the frame `next`, lists it, and moves the window on.
    fn close_segment(&mut self, next: Option<&Frame>) {
        self.close_part(next);
        let Some(mut segment) = self.open.take() else { return };
        if segment.parts.is_empty() {
            // The next segment takes the empty one's place, so that the numbers have no gap.
            (self.next_number, self.discontinuity) = (segment.number, segment.discontinuity);
            return;
        }

        // The first segment fixes the target duration, and no later one may be stated as longer
        // than rounds to it.
        let duration_us = self.part_begins.since(segment.begins);
        let wanted_us = us(self.settings.segment);
        let rounded_s = (duration_us.max(wanted_us) + 500_000) / 1_000_000;
        let target_s = *self.target_s.get_or_insert_with(|| rounded_s.max(1));
        segment.us = duration_us.min(target_s * 1_000_000 + OVERRUN_US_MAX);
        // Excess duration from a stall is in the last part, which is not listed yet.
        if let Some(last) = segment.parts.last_mut() {
            last.us = last.us.saturating_sub(duration_us - segment.us);
        }

        // The first segment is not listed while it grows, so non-conforming parts can be omitted.
        segment.offers_parts &= !self.segments.is_empty() || self.rate.step_us <= STEP_US_MAX;
        // Audio frames come often enough for parts, even if this segment had a gap.
        let can_have_parts = segment.offers_parts || segment.init.tracks.audio.is_some();
        self.has_parts.get_or_insert(can_have_parts);

        segment.join_parts();
        let bits = segment.bytes.len() as u64 * 8;
        // Over 100 ms at least, or a segment of a single key frame would set the peak.
        self.peak_bps = self.peak_bps.max(bits * 1_000_000 / segment.us.max(100_000));
        self.segments.push_back(segment);
        self.evict(target_s);
    }

    /// Retires the segments that have left the window, and frees those beyond the time or byte
    /// limit.
    fn evict(&mut self, target_s: u64) {
        // No playlist is shorter than three target durations (RFC 8216 6.2.2).
        let window_us = us(self.settings.window).max(3_000_000 * target_s);
        let mut listed_us: u64 = self.listed().map(|segment| segment.us).sum();
        while let Some(oldest) = self.segments.get(self.retired)
            && listed_us - oldest.us >= window_us
        {
            listed_us -= oldest.us;
            self.discontinuity_sequence += u64::from(oldest.discontinuity);
            self.retired += 1;
        }

        let listed_from = self.listed().next().map_or(0, |segment| segment.begins.0);
        // No client holds an old playlist of an unwatched stream.
        let keep_us = if self.settings.window.is_zero() { 0 } else { RETIRED_US };
        let is_old = |segment: &Segment| segment.begins.0 + segment.us + keep_us <= listed_from;
        while self.retired > 0 && self.segments.front().is_some_and(is_old) {
            self.segments.pop_front();
            self.retired -= 1;
        }

        // The byte limit overrides both times: it takes listed segments too, all but the newest.
        while self.segments.len() > 1 && self.bytes() > self.settings.bytes_max {
            self.drop_oldest();
        }
    }

    fn drop_oldest(&mut self) {
        let had_break = self.segments.pop_front().is_some_and(|oldest| oldest.discontinuity);
        match self.retired.checked_sub(1) {
            // A retired segment's discontinuity was counted when it left the playlist.
            Some(retired) => self.retired = retired,
            None => self.discontinuity_sequence += u64::from(had_break),
        }
    }
}

impl SegmentMuxer {
    fn new() -> Self {
        Self {
            pauses: PauseFiller::default(),
            still: StillPicture::default(),
            interleaver: Interleaver::new(Purpose::Segments),
            init: None,
            init_count: 0,
            orientation: Orientation::UPRIGHT,
            fragmenter: None,
            fault: None,
            dropped: Dropped::default(),
        }
    }

    fn push(&mut self, unit: Unit, wall_ms: u64) {
        self.interleaver.await_audio(self.pauses.patience_us());
        let mut pass_on = |unit| self.still.push(&mut self.interleaver, unit, wall_ms);
        if self.pauses.admit(&unit, wall_ms, |silence| pass_on(Unit::Frame(silence))) {
            pass_on(unit);
        } else {
            self.dropped.add(1, DropCause::Late);
        }
    }
}
