//! Timestamp normalisation: one timeline for a publisher's audio and video across clock jumps.

use proto::{media::MediaKind, time::Instant};

use crate::media::Time;

/// A kind whose time goes back further than this, in microseconds, has another clock from there on.
/// Less is an encoder that rounds, or says when frames are shown.
const BACK_US_MAX: u64 = 1_000_000;
/// So does one that jumps further ahead than this, unless as much time has passed.
const AHEAD_US_MAX: u64 = 10_000_000;
/// Audio and video of one clock are not further apart than this, in microseconds.
const APART_US_MAX: u64 = 10_000_000;
/// Audio is never reordered, so it is out of sync if it goes back by more microseconds than this.
const AUDIO_BACK_US_MAX: u64 = 200_000;
/// Muxers and demuxers give frames out when the next ones begin, and so keep the last ones for a
/// whole pause. Those are at most so many microseconds of the stream.
const KEPT_MEDIA_US_MAX: u64 = 2_000_000;

/// Moves frames from their publisher's clocks to the stream's time.
#[derive(Clone, Debug)]
pub(crate) struct Timeline {
    /// Where the publisher's first frame is put, and its time by the publisher's clock.
    begins: Time,
    first: Option<Time>,
    audio: Option<Clock>,
    video: Option<Clock>,
    latest: Time,
}

/// The clock by which a kind is timed.
#[derive(Clone, Copy, Debug)]
struct Clock {
    /// One moment: as the publisher counts, and as the stream does.
    theirs: Time,
    ours: Time,
    /// The last frame by both, and when it came.
    last_theirs: Time,
    last_ours: Time,
    came_at: Instant,
    /// For how long that frame may have been kept, and how much of the stream was kept with it, in
    /// microseconds.
    kept_us: u64,
    kept_media_us: u64,
    /// How long after the frame before.
    step_us: u64,
    /// The frame before the last, as the publisher counts.
    previous_theirs: Time,
    /// If the last frame began this clock: `theirs` and `ours` of the frame before, by its clock.
    former: Option<(Time, Time)>,
    /// The offset that both kinds had when a jump last parted this one from the other.
    left_offset_us: Option<u64>,
}

impl Timeline {
    pub(super) const fn new(begins: Time) -> Self {
        Self { begins, first: None, audio: None, video: None, latest: begins }
    }

    /// The publisher's first frames have these times: the earliest of them is where it begins.
    pub(super) fn begin(&mut self, mut times: impl Iterator<Item = Time>) {
        let Some(first) = times.next() else { return };
        let near = times.filter(|time| time.0.abs_diff(first.0) <= APART_US_MAX);
        self.first = Some(near.fold(first, Time::min));
    }

    /// The latest time given out.
    pub(crate) const fn latest(&self) -> Time {
        self.latest
    }

    /// When a frame is decoded that came `now`, and that its publisher says is decoded `at`. Does
    /// not go back within a kind.
    pub(super) fn place(&mut self, now: Instant, kind: MediaKind, at: Time) -> Time {
        let clock = match self.clocks(kind) {
            (Some(clock), Some(other)) if clock.has_missed_jump(&other, now, at) => {
                self.begin_clock(now, Some(clock), Some(other), at)
            }
            (Some(clock), _) if clock.goes_on(now, at) || clock.follows_outlier(at) => {
                clock.confirm_or_revert(now, at)
            }
            (before, other) => self.begin_clock(now, before, other, at),
        };
        let ours = clock.read(at).max(clock.last_ours);
        let step_us = ours.since(clock.last_ours).min(BACK_US_MAX);
        let advance_us = ours.since(clock.last_ours);
        let late_us = clock.waited_us(now).saturating_sub(advance_us);
        let was_kept = late_us > BACK_US_MAX && clock.kept_media_us < KEPT_MEDIA_US_MAX;
        let clock = Clock {
            kept_us: if was_kept { late_us } else { 0 },
            // A pause between two frames is no media that was kept.
            kept_media_us: if was_kept && advance_us <= BACK_US_MAX {
                clock.kept_media_us.saturating_add(advance_us)
            } else {
                0
            },
            last_theirs: at,
            last_ours: ours,
            came_at: now,
            step_us,
            previous_theirs: clock.last_theirs,
            ..clock
        };
        match kind {
            MediaKind::Audio => self.audio = Some(clock),
            MediaKind::Video => self.video = Some(clock),
        }
        self.latest = self.latest.max(ours);
        ours
    }

    /// Whether a kind's last frame had to be placed noticeably later than its clock says.
    pub(super) fn is_out_of_sync(&self, kind: MediaKind) -> bool {
        let late_us_max = match kind {
            MediaKind::Audio => AUDIO_BACK_US_MAX,
            MediaKind::Video => BACK_US_MAX,
        };
        let (clock, _) = self.clocks(kind);
        clock
            .is_some_and(|clock| clock.last_ours.since(clock.read(clock.last_theirs)) > late_us_max)
    }

    /// Where a time of the publisher is that belongs to no frame of the stream; `None`: nothing has
    /// come yet.
    pub(crate) fn read(&self, kind: MediaKind, at: Time) -> Option<Time> {
        let (clock, other) = self.clocks(kind);
        clock.or(other).map(|clock| clock.read(at))
    }

    const fn clocks(&self, kind: MediaKind) -> (Option<Clock>, Option<Clock>) {
        match kind {
            MediaKind::Audio => (self.audio, self.video),
            MediaKind::Video => (self.video, self.audio),
        }
    }

    /// The clock of a kind that begins, or whose clock jumped: that of the other kind if it is the
    /// same one, else one of its own that goes on where time is.
    fn begin_clock(
        &self,
        now: Instant,
        before: Option<Clock>,
        other: Option<Clock>,
        at: Time,
    ) -> Clock {
        let expected = match (before, other) {
            (Some(before), _) => before.expects(now),
            (None, Some(_)) => self.latest,
            (None, None) => self.begins,
        };
        let last_ours = before.map(|clock| clock.last_ours).unwrap_or_default();
        let shared_us = before.map(|clock| clock.offset_us());
        let shared_us = shared_us.filter(|_| shared_us == other.map(|clock| clock.offset_us()));
        let new = |theirs, ours| Clock {
            theirs,
            ours,
            last_theirs: at,
            last_ours,
            came_at: now,
            kept_us: 0,
            kept_media_us: 0,
            step_us: 0,
            previous_theirs: at,
            former: before.map(|clock| (clock.last_theirs, clock.read(clock.last_theirs))),
            left_offset_us: shared_us.or_else(|| before?.left_offset_us),
        };
        let Some(other) = other else {
            return new(self.first.filter(|_| before.is_none()).unwrap_or(at), expected);
        };
        if other.suits(at, last_ours) { new(other.theirs, other.ours) } else { new(at, expected) }
    }
}

impl Clock {
    fn read(&self, at: Time) -> Time {
        Time(self.ours.0.saturating_add(at.0).saturating_sub(self.theirs.0))
    }

    /// Equal for clocks that read alike.
    const fn offset_us(&self) -> u64 {
        self.ours.0.wrapping_sub(self.theirs.0)
    }

    /// How long ago the last frame was sent, in microseconds.
    fn waited_us(&self, now: Instant) -> u64 {
        let since_us = u64::try_from(now.since(self.came_at).as_micros()).unwrap_or(u64::MAX);
        since_us.saturating_add(self.kept_us)
    }

    /// Whether a frame that comes now may have this time.
    fn goes_on(&self, now: Instant, at: Time) -> bool {
        let waited = self.waited_us(now);
        self.last_theirs.since(at) <= BACK_US_MAX
            && at.since(self.last_theirs) <= AHEAD_US_MAX.saturating_add(waited)
    }

    /// Whether a frame of the other kind, whose last one was placed at `last_ours`, can be timed by
    /// this clock.
    fn suits(&self, at: Time, last_ours: Time) -> bool {
        at.0.abs_diff(self.last_theirs.0) <= APART_US_MAX
            && last_ours.since(self.read(at)) <= BACK_US_MAX
    }

    /// Whether a frame ends a gap in which the other kind has met a jump of their clock. A kind
    /// that pauses cannot tell that by itself, but the other's clock puts the frame nearer to the
    /// present.
    fn has_missed_jump(&self, other: &Self, now: Instant, at: Time) -> bool {
        let (own, by_other, present) = (self.read(at), other.read(at), other.last_ours);
        // A frame that was kept from before a step back would land in the future.
        let is_from_before = by_other > own && by_other.since(present) > BACK_US_MAX;
        other.left_offset_us == Some(self.offset_us())
            && at.since(self.last_theirs).max(self.waited_us(now)) > BACK_US_MAX
            && by_other.0.abs_diff(present.0) < own.0.abs_diff(present.0)
            && !is_from_before
            && other.suits(at, self.last_ours)
    }

    /// Whether only the last frame was dated ahead. A new clock would then keep the kind late for
    /// good, while this one is right again once it has reached that date.
    fn follows_outlier(&self, at: Time) -> bool {
        (1..=BACK_US_MAX).contains(&at.since(self.previous_theirs))
            && self.last_theirs.since(at) <= AHEAD_US_MAX
    }

    /// Returns to the former clock if only the frame that began this one was dated back. The step
    /// forward would otherwise count as a pause, and keep the kind late for good.
    fn confirm_or_revert(&self, now: Instant, at: Time) -> Self {
        let jumps_ahead = self.read(at).since(self.expects(now)) > BACK_US_MAX;
        let (theirs, ours) = self
            .former
            .filter(|(theirs, _)| jumps_ahead && (1..=BACK_US_MAX).contains(&at.since(*theirs)))
            .unwrap_or((self.theirs, self.ours));
        Self { theirs, ours, former: None, ..*self }
    }

    /// When the next frame is due, if it comes now.
    fn expects(&self, now: Instant) -> Time {
        let waited = self.waited_us(now);
        Time(self.last_ours.0.saturating_add(waited.max(self.step_us)))
    }
}
