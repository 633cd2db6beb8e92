//! A/V synchronisation (lip sync): capture and playout times of a sender's tracks.
//!
//! The latest sender report maps RTP time to the sender's wall clock, and the minimum recent
//! transit time maps that to the local clock. Audio and video share a path, so its delay cancels
//! out between them. Video that consistently seems to take much longer is distrusted, because
//! browsers backdate it. Before the first report, and when reports are wrong, a track is timed by
//! arrival. Corrections are slewed slowly enough to be inaudible; errors too large for that are
//! stepped.
//!
//! That is for a mixer, which plays what it decodes. Frames that are passed on get `timestamps`
//! instead, which do not depend on the path.

mod media_time;
mod target_delay;
mod timeline;
mod timestamps;
mod windowed_min;

use std::time::Duration;

use proto::{media::MediaKind, time::Instant};

use self::{target_delay::TargetDelay, timestamps::SharedTimeline, windowed_min::WindowedMin};
pub(super) use self::{timeline::Timeline, timestamps::Timestamper};
use crate::worker_protocol::Packet;

/// Clocks are not believed beyond this, so that sums of them have room: 2 000 years.
const CLOCK_MAX: i64 = 1 << 56;

/// Audio may be played this much faster or slower, in microseconds a second: not heard.
const SLEW_AUDIO: i64 = 5_000;

/// A clock that differs by more than this has been reset.
const CLOCK_JUMP: i64 = 5_000_000;

/// Nothing comes so much earlier than everything before it: RTP time jumped ahead.
const EARLY_MAX: i64 = 200_000;

/// Behind by more than the longest delay: of no use.
const LATE_MAX: i64 = 400_000;

/// When everything of a sender was late for so long, the path delay has increased.
const LATE_FOR: i64 = 500_000;

/// A time of an [`Instant`], for differences that may be negative.
fn signed(us: u64) -> i64 {
    i64::try_from(us).map_or(CLOCK_MAX, |us| us.min(CLOCK_MAX))
}

/// The clocks of one sender, shared by the receivers of all its tracks.
#[derive(Clone, Debug, Default)]
pub struct SenderClocks {
    /// From the node's clock to ours.
    node: WindowedMin,
    /// From the sender's wall clock to ours, by the packets that were quickest.
    transit: WindowedMin,
    /// The same by audio packets alone.
    audio: WindowedMin,
    late_since: Option<i64>,
    /// By how much the audio is played later than it should be, as of then.
    held: i64,
    held_at: i64,
    delay: TargetDelay,
    timestamps: SharedTimeline,
}

impl SenderClocks {
    /// Clocks of which nothing is known.
    #[must_use]
    pub fn new() -> Self {
        Self::default()
    }

    /// The clocks of another sender, whose timestamps go on from this one's.
    #[must_use]
    pub fn for_next_sender(&self) -> Self {
        Self { timestamps: self.timestamps.continued(), ..Self::default() }
    }

    /// How long after its capture (and the minimum transit time) everything of this sender is
    /// played: 60..=300 ms.
    #[must_use]
    pub fn delay(&self) -> Duration {
        Duration::from_micros(self.delay.us().unsigned_abs())
    }

    /// When a packet arrived, on our clock.
    pub(super) fn arrival(&mut self, now: Instant, arrived_us: u64) -> i64 {
        let (now, arrived) = (signed(now.0), signed(arrived_us));
        arrived + self.node.add(now, now - arrived)
    }

    /// The timestamp of a packet, by the timestamper of its encoding. `is_newest`: no packet with a
    /// higher number has come.
    pub(super) fn timestamp(
        &mut self,
        timestamper: &mut Option<Timestamper>,
        packet: &Packet,
        is_newest: bool,
    ) -> i64 {
        let timestamper = timestamper.get_or_insert_with(|| Timestamper::new(packet.codec.kind()));
        timestamper.stamp(&mut self.timestamps, packet, is_newest)
    }

    /// Takes notice of how late a whole frame came. What no delay would help says nothing about the
    /// delay.
    pub(super) fn on_late(&mut self, at: i64, late: i64) {
        if late <= LATE_MAX {
            self.delay.add(at, late);
        }
    }

    /// From the sender's wall clock to ours.
    fn offset(&self) -> i64 {
        self.transit.get().unwrap_or(0)
    }

    /// Extra delay that video needs to match the delayed audio.
    fn held(&mut self, at: i64) -> i64 {
        slew_towards(&mut self.held, 0, &mut self.held_at, at, SLEW_AUDIO);
        self.held
    }

    /// Takes notice of a packet that arrived `at` and was captured at `wall` by its sender's clock;
    /// `fresh`: by a report that is new. `false`: the report is not of this clock.
    fn observe(&mut self, at: i64, wall: i64, fresh: bool, kind: MediaKind) -> bool {
        let way = at - wall;
        let known = self.transit.get().filter(|least| (way - least).abs() <= CLOCK_JUMP);
        let Some(least) = known else {
            let begins = fresh || self.transit.get().is_none();
            if begins {
                self.restart(at, way, kind);
            }
            return begins;
        };
        if !fresh && way < least - EARLY_MAX {
            return false;
        }
        if way - least <= LATE_MAX {
            self.late_since = None;
        } else if at - *self.late_since.get_or_insert(at) > LATE_FOR {
            self.restart(at, way, kind);
        }
        self.add(at, way, kind);
        true
    }

    fn restart(&mut self, at: i64, way: i64, kind: MediaKind) {
        (self.transit, self.audio) = (WindowedMin::default(), WindowedMin::default());
        self.add(at, way, kind);
        self.late_since = None;
    }

    fn add(&mut self, at: i64, way: i64, kind: MediaKind) {
        self.transit.add(at, way);
        if kind == MediaKind::Audio {
            self.audio.add(at, way);
        }
    }
}

/// Moves a value towards its target, by so many microseconds a second at most.
fn slew_towards(value: &mut i64, target: i64, moved_at: &mut i64, at: i64, slew: i64) {
    let step = (at - *moved_at).clamp(0, 1_000_000) * slew / 1_000_000;
    // Less than a microsecond is kept for the next time.
    if step > 0 || *value == target {
        *moved_at = at;
        *value += (target - *value).clamp(-step, step);
    }
}
