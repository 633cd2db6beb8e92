//! The one place that decides whether a gap in a source's timestamps is a pause or a jump.
//!
//! # Model
//!
//! A source stamps its frames in *source time*, which may begin anywhere and change at any moment.
//! Everything behind a [`Timeline`] sees *stream time*. Each track, audio and video, has a *clock*:
//! the offset from one to the other. Tracks that share a clock are in sync.
//!
//! - In a **pause**, time has really passed. The clock stays, and the gap is part of the stream.
//! - At a **jump**, only the numbers have changed. A new clock closes the gap.
//!
//! Sources decide nothing. They pass their timestamps on, and *mark* a track where their protocol
//! announces a discontinuity. The first rule that holds for a frame gives its `Verdict`:
//!
//! | the frame | verdict |
//! |---|---|
//! | belongs to the clock to which the other track has jumped | follow that track |
//! | is marked, and steps back at all, or ahead of the stream by over 1 s | jump |
//! | shows that the last jump was one wrong timestamp | undo that jump |
//! | steps back by up to 1 s, or ahead by up to 10 s more than has passed | stay: a pause at most |
//! | fits the other track's clock | follow that track |
//! | any other | jump |
//!
//! A track is unmarked, or marked until it changes its clock or has gone on for 2 s. So a mark may
//! overtake frames that a demuxer or a transcoder holds, and one without a jump changes nothing.
//!
//! In a file or a playlist, one track may reach an unmarked jump seconds before the other, which
//! then cannot follow. If both land at the same source time, the first pauses and takes the clock
//! of the second.
//!
//! Invariants: stream time never goes back within a track, and tracks that jump together stay in
//! sync. Later stages therefore take every gap for a pause.
//!
//! # Example
//!
//! An advertisement that counts from 0 is spliced into a programme. Times are in seconds.
//!
//! ```text
//! track  source time  verdict  clock  stream time
//! video  500.00       stay     -490   10.00
//! audio  500.02       stay     -490   10.02
//! video    0.00       jump     +10.04 10.04   one frame after the last
//! audio    0.01       follow   +10.04 10.05   still 0.01 after the video
//! video    3.00       stay     +10.04 13.04   a pause
//! ```

use std::time::Duration;

use proto::{media::MediaKind, time::Instant};

use crate::media::{Demuxed, Frame, Time, Unit};

/// How far timestamps may be off without meaning anything, in microseconds: encoders round, and
/// some state when frames are shown instead of when they are decoded.
const TOLERANCE_US: u64 = 1_000_000;
/// The longest pause that is believed although no time has passed, and the furthest that two tracks
/// of one clock are apart, in microseconds.
const PAUSE_US_MAX: u64 = 10_000_000;
/// Audio is never reordered, so it is out of sync if it goes back by more microseconds than this.
const AUDIO_BACK_US_MAX: u64 = 200_000;
/// Muxers, demuxers and transcoders give frames out when the next ones begin, and so hold the last
/// ones through a whole pause. Those are at most so many microseconds of a track.
const HELD_MEDIA_US_MAX: u64 = 2_000_000;
/// The most by which one track of a part may be longer than the other, in microseconds.
const OVERHANG_US_MAX: i128 = 60_000_000;

/// Moves the frames of one source from source time to stream time.
#[derive(Clone, Debug)]
pub struct Timeline {
    /// The stream time of the first frame.
    begins: Time,
    /// The source time that is put there, if it is not that of the frame that comes first.
    earliest: Option<Time>,
    audio: Option<Track>,
    video: Option<Track>,
    /// The latest stream time of either track.
    latest: Time,
    pause_us_max: u64,
}

/// Which clock a frame is read by.
#[derive(Clone, Copy, Debug)]
enum Verdict {
    /// The track's own.
    Stay,
    /// The one that the track had before its last frame.
    Undo(Clock),
    /// The other track's.
    Follow(Clock),
    /// A new one, which puts the frame at this stream time.
    Jump(Time),
}

/// Stream time less source time, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Clock(i128);

/// The audio or the video, from its first frame on.
#[derive(Clone, Copy, Debug)]
struct Track {
    clock: Clock,
    /// The source time of its first frame after its latest jump.
    first_stamp: Time,
    /// The source times of the last frame and of the one before.
    last_stamp: Time,
    previous_stamp: Time,
    /// The stream time of the last frame, and how long after the one before that is.
    placed: Time,
    step_us: u64,
    came_at: Instant,
    /// For how long the last frame was held on its way, and how much of the track was held with
    /// it.
    held_us: u64,
    held_media_us: u64,
    /// If the last frame changed the clock: the clock and the source time of the frame before.
    before_jump: Option<(Clock, Time)>,
    /// The clock that both tracks shared when this one last jumped away from the other.
    left_clock: Option<Clock>,
    /// For how much more of the track its mark holds; `None`: it is unmarked.
    marked_for_us: Option<u64>,
}

impl Default for Timeline {
    /// Leaves room before the first frame for a track that comes later and begins earlier.
    fn default() -> Self {
        Self::new(Time(PAUSE_US_MAX))
    }
}

impl Timeline {
    pub(crate) const fn new(begins: Time) -> Self {
        Self {
            begins,
            earliest: None,
            audio: None,
            video: None,
            latest: begins,
            pause_us_max: PAUSE_US_MAX,
        }
    }

    /// Takes unmarked steps of up to this length for pauses, if it is more than 10 s. Where frames
    /// come in long segments, their arrival cannot prove a pause.
    pub fn allow_pauses_of(&mut self, length: Duration) {
        self.pause_us_max = micros(length).max(PAUSE_US_MAX);
    }

    /// Marks a track: its source says that the timestamps are about to change.
    pub const fn mark(&mut self, kind: MediaKind) {
        if let Some(track) = self.track_mut(kind) {
            track.marked_for_us = Some(HELD_MEDIA_US_MAX);
        }
    }

    /// Moves a piece of a live source, which came `now`, to stream time. A discontinuity marks its
    /// track, and must not be passed on.
    pub fn retime(&mut self, now: Instant, demuxed: &mut Demuxed) {
        match demuxed {
            Demuxed::Unit(Unit::Frame(frame)) => self.retime_frame(now, frame),
            Demuxed::LegacyAudio(audio) if !audio.data.is_empty() => {
                audio.pts = self.place(now, MediaKind::Audio, audio.pts);
            }
            Demuxed::Discontinuity(kind) => self.mark(*kind),
            Demuxed::Unit(_) | Demuxed::LegacyAudio(_) => {}
        }
    }

    /// As [`Self::retime`], for a file or a playlist, which comes as fast as it is read and is
    /// paced afterwards. Each frame counts as having come when the stream reached it.
    pub fn retime_unpaced(&mut self, demuxed: &mut Demuxed) {
        self.retime(Instant(self.latest.0), demuxed);

        let reached_at = Instant(self.latest.0);
        if let Some(track) = self.track_mut(demuxed.kind())
            && demuxed.dts().is_some()
        {
            track.came_at = reached_at;
            self.rejoin(demuxed.kind());
        }
    }

    /// Gives the other track the clock of one that has just made the same jump, but later. A live
    /// source is left alone: its tracks may restart their clocks one by one, yet be in sync.
    fn rejoin(&mut self, kind: MediaKind) {
        let (track, other) = match kind {
            MediaKind::Audio => (self.audio, &mut self.video),
            MediaKind::Video => (self.video, &mut self.audio),
        };
        if let (Some(track), Some(other)) = (track, other)
            && let Some((former, _)) = track.before_jump
            && other.left_clock == Some(former)
            && other.clock != former
            && track.first_stamp.0.abs_diff(other.first_stamp.0) <= TOLERANCE_US
            && (1..=OVERHANG_US_MAX).contains(&(track.clock.0 - other.clock.0))
        {
            other.clock = track.clock;
        }
    }

    pub(crate) fn retime_frame(&mut self, now: Instant, frame: &mut Frame) {
        let shown_after_us = frame.pts.since(frame.dts);
        frame.dts = self.place(now, frame.kind, frame.dts);
        frame.pts = Time(frame.dts.0.saturating_add(shown_after_us));
    }

    /// Lets the stream begin with the earliest of the first frames, which have these source times.
    pub(crate) fn begin(&mut self, mut stamps: impl Iterator<Item = Time>) {
        let Some(first) = stamps.next() else { return };
        let near = stamps.filter(|stamp| stamp.0.abs_diff(first.0) <= PAUSE_US_MAX);
        self.earliest = Some(near.fold(first, Time::min));
    }

    /// The latest stream time.
    pub(crate) const fn latest(&self) -> Time {
        self.latest
    }

    /// Whether a track's last frame had to be placed noticeably later than its clock says.
    pub(crate) fn is_out_of_sync(&self, kind: MediaKind) -> bool {
        let late_us_max = match kind {
            MediaKind::Audio => AUDIO_BACK_US_MAX,
            MediaKind::Video => TOLERANCE_US,
        };
        let late_us = |track: Track| track.placed.since(track.clock.read(track.last_stamp));
        self.tracks(kind).0.is_some_and(|track| late_us(track) > late_us_max)
    }

    /// The stream time of a source time that belongs to no frame; `None`: nothing has come yet.
    pub(crate) fn read(&self, kind: MediaKind, stamp: Time) -> Option<Time> {
        let (track, other) = self.tracks(kind);
        track.or(other).map(|track| track.clock.read(stamp))
    }

    /// The stream time of a frame that came `now`.
    fn place(&mut self, now: Instant, kind: MediaKind, stamp: Time) -> Time {
        let (track, other) = self.tracks(kind);
        let mut track = match track {
            Some(track) => track.after(self.judge(&track, other, now, stamp), other, now, stamp),
            None => Track::new(self.first_clock(other, stamp), now, stamp),
        };
        track.advance(now, stamp);

        *self.track_mut(kind) = Some(track);
        self.latest = self.latest.max(track.placed);
        track.placed
    }

    fn first_clock(&self, other: Option<Track>, stamp: Time) -> Clock {
        match other {
            None => Clock::placing(self.earliest.unwrap_or(stamp), self.begins),
            Some(other) if self.is_near(&other, stamp) => other.clock,
            Some(_) => Clock::placing(stamp, self.latest),
        }
    }

    /// The table at the top of this module, row by row.
    fn judge(&self, track: &Track, other: Option<Track>, now: Instant, stamp: Time) -> Verdict {
        let fitting = other.filter(|other| self.fits(other, track, stamp));
        if let Some(other) = fitting.filter(|other| track.has_jumped_with(other, now, stamp)) {
            return Verdict::Follow(other.clock);
        }

        let due = track.next_due(now);
        let is_ahead = track.clock.read(stamp).since(due.max(self.latest)) > TOLERANCE_US;
        if track.marked_for_us.is_some() && (stamp < track.last_stamp || is_ahead) {
            // Behind the longer track, which could not follow if the new part overlapped it.
            let end = |it: Track| Time(it.placed.0.saturating_add(it.step_us.min(track.step_us)));
            return Verdict::Jump(due.max(other.map_or(due, end)));
        }

        let ahead_us_max = self.pause_us_max.saturating_add(track.waited_us(now));
        let goes_on = track.last_stamp.since(stamp) <= TOLERANCE_US
            && stamp.since(track.last_stamp) <= ahead_us_max;
        if goes_on || track.was_dated_ahead(stamp) {
            return track.clock_if_dated_back(due, stamp).map_or(Verdict::Stay, Verdict::Undo);
        }
        fitting.map_or(Verdict::Jump(due), |other| Verdict::Follow(other.clock))
    }

    /// Whether a source time can be of the same clock as the `other` track's last frame.
    const fn is_near(&self, other: &Track, stamp: Time) -> bool {
        stamp.0.abs_diff(other.last_stamp.0) <= self.pause_us_max
    }

    /// Whether the `other` track's clock can read the next frame of a track without a step back.
    fn fits(&self, other: &Track, track: &Track, stamp: Time) -> bool {
        // Clocks are compared, because a step back to before the stream's start would read as 0.
        let back_us = Clock::placing(stamp, track.placed).0 - other.clock.0;
        self.is_near(other, stamp) && back_us <= i128::from(TOLERANCE_US)
    }

    /// The track of a kind, and the other one.
    const fn tracks(&self, kind: MediaKind) -> (Option<Track>, Option<Track>) {
        match kind {
            MediaKind::Audio => (self.audio, self.video),
            MediaKind::Video => (self.video, self.audio),
        }
    }

    const fn track_mut(&mut self, kind: MediaKind) -> &mut Option<Track> {
        match kind {
            MediaKind::Audio => &mut self.audio,
            MediaKind::Video => &mut self.video,
        }
    }
}

impl Clock {
    /// The clock that puts a source time at a stream time.
    fn placing(stamp: Time, at: Time) -> Self {
        Self(i128::from(at.0) - i128::from(stamp.0))
    }

    fn read(self, stamp: Time) -> Time {
        Time(u64::try_from((i128::from(stamp.0) + self.0).max(0)).unwrap_or(u64::MAX))
    }
}

impl Track {
    /// A track that has no past on this clock.
    fn new(clock: Clock, now: Instant, stamp: Time) -> Self {
        Self {
            clock,
            first_stamp: stamp,
            last_stamp: stamp,
            previous_stamp: stamp,
            placed: clock.read(stamp),
            step_us: 0,
            came_at: now,
            held_us: 0,
            held_media_us: 0,
            before_jump: None,
            left_clock: None,
            marked_for_us: None,
        }
    }

    /// The track with the clock that a verdict gives it.
    fn after(self, verdict: Verdict, other: Option<Self>, now: Instant, stamp: Time) -> Self {
        let clock = match verdict {
            Verdict::Stay => return Self { before_jump: None, ..self },
            Verdict::Undo(clock) => return Self { clock, before_jump: None, ..self },
            Verdict::Follow(clock) => clock,
            Verdict::Jump(at) => Clock::placing(stamp, at),
        };
        let shared = other.map(|other| other.clock).filter(|clock| *clock == self.clock);
        Self {
            placed: self.placed,
            before_jump: Some((self.clock, self.last_stamp)),
            left_clock: shared.or(self.left_clock),
            ..Self::new(clock, now, stamp)
        }
    }

    /// Places the next frame by the track's clock.
    fn advance(&mut self, now: Instant, stamp: Time) {
        let placed = self.clock.read(stamp).max(self.placed);
        let advance_us = placed.since(self.placed);

        let late_us = self.waited_us(now).saturating_sub(advance_us);
        let was_held = late_us > TOLERANCE_US && self.held_media_us < HELD_MEDIA_US_MAX;
        self.held_us = if was_held { late_us } else { 0 };
        // A pause between two frames is no media that was held.
        let is_held_media = was_held && advance_us <= TOLERANCE_US;
        self.held_media_us = if is_held_media { self.held_media_us + advance_us } else { 0 };

        self.step_us = advance_us.min(TOLERANCE_US);
        // A mark that has run out holds for one more frame, which follows the other track if due.
        let remaining_us = self.marked_for_us.filter(|us| *us > 0);
        self.marked_for_us = remaining_us.map(|us| us.saturating_sub(self.step_us));
        self.previous_stamp = self.last_stamp;
        self.last_stamp = stamp;
        self.placed = placed;
        self.came_at = now;
    }

    /// How long ago the last frame was sent, in microseconds.
    fn waited_us(&self, now: Instant) -> u64 {
        micros(now.since(self.came_at)).saturating_add(self.held_us)
    }

    /// The stream time that a frame should have if it comes now.
    fn next_due(&self, now: Instant) -> Time {
        Time(self.placed.0.saturating_add(self.waited_us(now).max(self.step_us)))
    }

    /// Whether a frame comes from behind a jump that the other track has made already.
    fn has_jumped_with(&self, other: &Self, now: Instant, stamp: Time) -> bool {
        let present = other.placed;
        let by_own = self.clock.read(stamp);
        let by_other = other.clock.read(stamp);
        // A frame that was held from before a step back would land in the future.
        let is_from_before =
            stamp >= self.last_stamp && by_other > by_own && by_other.since(present) > TOLERANCE_US;
        if other.left_clock != Some(self.clock) || is_from_before {
            return false;
        }

        let step_us = stamp.since(self.last_stamp);
        let is_usual_step = stamp >= self.last_stamp && step_us <= 2 * self.step_us;
        // A small jump may not show in this track at all, which then follows when its mark ends.
        let ends_mark = self.marked_for_us.is_some_and(|us| us == 0 || !is_usual_step);
        // A track cannot see a jump within its pause, but the other's clock suits the frame better.
        let ends_pause = step_us.max(self.waited_us(now)) > TOLERANCE_US
            && by_other.0.abs_diff(present.0) < by_own.0.abs_diff(present.0);
        ends_mark || ends_pause
    }

    /// Whether only the last frame was dated ahead. A new clock would then keep the track late for
    /// good, while its own is right again once it has reached that date.
    fn was_dated_ahead(&self, stamp: Time) -> bool {
        (1..=TOLERANCE_US).contains(&stamp.since(self.previous_stamp))
            && self.last_stamp.since(stamp) <= PAUSE_US_MAX
    }

    /// The former clock, if only the last frame was dated back. The step forward would otherwise
    /// count as a pause, and keep the track late for good.
    fn clock_if_dated_back(&self, due: Time, stamp: Time) -> Option<Clock> {
        let (clock, former_stamp) = self.before_jump?;
        let is_ahead = self.clock.read(stamp).since(due) > TOLERANCE_US;
        (is_ahead && (1..=TOLERANCE_US).contains(&stamp.since(former_stamp))).then_some(clock)
    }
}

fn micros(duration: Duration) -> u64 {
    u64::try_from(duration.as_micros()).unwrap_or(u64::MAX)
}

#[cfg(test)]
mod tests;
