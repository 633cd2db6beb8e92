//! Capture timeline of one encoding: maps RTP timestamps to the local clock.

use proto::media::MediaKind;

use super::{
    CLOCK_JUMP, LATE_MAX, SLEW_AUDIO, SenderClocks, media_time::ClockRate, slew_towards,
    windowed_min::WindowedMin,
};
use crate::worker_protocol::{Packet, SenderClock};

/// Fastest slew of the video timeline, in microseconds a second: not visible.
const SLEW_VIDEO: i64 = 100_000;

/// What is off by more than this is put right at once: a gap is better than minutes out of step.
const JUMP: i64 = 100_000;

/// Most by which capture-to-send latency of video exceeds that of audio, due to encoding, in
/// microseconds. Any excess in its timestamps is distrusted. libwebrtc permanently backdates frames
/// by up to 300 ms after they briefly reached its encoder late (`clip_bias_us_` in its
/// `rtc_base/timestamp_aligner.cc`). An audio packet is 20 ms old when it is full: with encoders
/// that take 15 to 105 ms, this keeps the A/V offset within 45 ms, which is not noticeable.
const CODING_MAX: i64 = 40_000;

/// Coding seldom takes so much longer than it did before. What looks like it is a clock that was
/// dated back.
const CODING_GROWS: i64 = 20_000;

/// Late for so long while the sender's other tracks are not: this track's clock is wrong. More than
/// what it takes to find that the path delay increased for all.
const LATE_FOR: i64 = 700_000;

/// The timeline of one encoding.
#[derive(Clone, Debug)]
pub(in crate::rtp) struct Timeline {
    kind: MediaKind,
    /// Extended time and arrival of the newest packet.
    newest: Option<(i64, i64)>,
    /// From media time to arrival, by the packets that were quickest.
    transit: WindowedMin,
    basis: Basis,
    /// The last report that was read, believed or not.
    read: Option<SenderClock>,
    /// Our clock at media time 0, as packets are placed; `None` before the first.
    shift: Option<i64>,
    moved_at: i64,
    late_since: Option<i64>,
    /// The least by which video took longer than audio from capture to sending, in any ten
    /// seconds; negative where audio took longer.
    coding: Option<i64>,
}

/// What places packets.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Basis {
    /// Their arrival.
    Arrival,
    /// A report: the sender's wall clock at media time 0.
    Report { zero: i64 },
}

impl Timeline {
    pub(in crate::rtp) fn new(kind: MediaKind) -> Self {
        Self {
            kind,
            newest: None,
            transit: WindowedMin::default(),
            basis: Basis::Arrival,
            read: None,
            shift: None,
            moved_at: 0,
            late_since: None,
            coding: None,
        }
    }

    /// Returns when a packet that arrived `at` was captured.
    pub(in crate::rtp) fn place(
        &mut self,
        at: i64,
        clocks: &mut SenderClocks,
        packet: &Packet,
    ) -> i64 {
        let rate = ClockRate::of(self.kind);
        let ticks = rate.extend(self.newest, packet.time, at);
        let media = rate.us(ticks);
        self.transit.add(at, at - media);
        let fresh = self.read_report(packet.sender_clock, ticks);
        if let Basis::Report { zero } = self.basis
            && !clocks.observe(at, zero + media, fresh, self.kind)
        {
            self.basis = Basis::Arrival;
        }
        if self.newest.is_none_or(|(newest, _)| newest < ticks || newest - ticks > rate.ticks(JUMP))
        {
            self.newest = Some((ticks, at));
        }
        let placed = media + self.follow(at, clocks);
        if self.is_lost(at, at - placed) {
            // Placed by arrival until the sender reports again.
            (self.basis, self.transit, self.shift) =
                (Basis::Arrival, WindowedMin::default(), Some(at - media));
            self.transit.add(at, at - media);
            return at;
        }
        placed
    }

    /// Moves the timeline towards where it should be.
    fn follow(&mut self, at: i64, clocks: &mut SenderClocks) -> i64 {
        let (target, slew) = match (self.basis, self.kind) {
            (Basis::Arrival, MediaKind::Audio) => (self.transit.get().unwrap_or(0), SLEW_AUDIO),
            (Basis::Arrival, MediaKind::Video) => (self.transit.get().unwrap_or(0), SLEW_VIDEO),
            (Basis::Report { zero }, MediaKind::Audio) => (zero + clocks.offset(), SLEW_AUDIO),
            (Basis::Report { zero }, MediaKind::Video) => {
                let dated_back = self.dated_back(zero, clocks);
                (zero + clocks.offset() + dated_back + clocks.held(at), SLEW_VIDEO)
            }
        };
        let mut shift = self.shift.filter(|shift| (target - shift).abs() <= JUMP).unwrap_or(target);
        slew_towards(&mut shift, target, &mut self.moved_at, at, slew);
        self.shift = Some(shift);
        if self.kind == MediaKind::Audio && self.basis != Basis::Arrival {
            (clocks.held, clocks.held_at) = (shift - target, at);
        }
        shift
    }

    /// By how much video frames were captured later than their clock says: not even the quickest
    /// recent ones were coded so slowly.
    fn dated_back(&mut self, zero: i64, clocks: &SenderClocks) -> i64 {
        let Some((way, audio)) = self.transit.get().zip(clocks.audio.get()) else { return 0 };
        let coding = way - zero - audio;
        if self.transit.is_whole() && clocks.audio.is_whole() {
            self.coding = Some(self.coding.map_or(coding, |least| least.min(coding)));
        }
        let believed =
            self.coding.map_or(CODING_MAX, |least| (least + CODING_GROWS).clamp(0, CODING_MAX));
        (coding - believed).max(0)
    }

    /// Whether the track is so late, or late for so long, that its clock must be wrong.
    fn is_lost(&mut self, at: i64, late: i64) -> bool {
        if late <= LATE_MAX {
            self.late_since = None;
            return false;
        }
        let lost = late > CLOCK_JUMP || at - *self.late_since.get_or_insert(at) > LATE_FOR;
        self.late_since = self.late_since.filter(|_| !lost);
        lost
    }

    /// Reads a report that was not read before; `true` when it is believed.
    fn read_report(&mut self, clock: Option<SenderClock>, ticks: i64) -> bool {
        let Some(clock) = clock.filter(|clock| self.read != Some(*clock)) else { return false };
        self.read = Some(clock);
        let Some(zero) = ClockRate::of(self.kind).wall_at_zero(clock, ticks) else { return false };
        self.basis = Basis::Report { zero };
        true
    }
}
