//! Stalls of the path from a sender, which are left out of the arrival times in our feedback. Hot
//! path.
//!
//! A browser takes every rise of the one-way delay for a queue. On a path that stalls, such as a
//! radio's, it slows down at each stall, until it sends a few small frames a second. The two look
//! different at the receiver: a queue grows by no more than the bottleneck takes for one packet,
//! while a stall adds all its length between two packets. Only such steps are hidden.
//!
//! docs/decisions/0006-losses-that-browsers-hear-of.md has the reasons and the cost.

mod loss_watch;

use std::time::Duration;

use proto::time::Instant;

pub(crate) use self::loss_watch::LossWatch;

/// A path stalls if its delay rises by this much between two packets. Bursts of other traffic at a
/// bottleneck make smaller steps, and senders must see those.
const STALL_MIN: Duration = Duration::from_millis(100);

/// For so long after a stall, steps from [`STEP_MIN`] on count as stalls too. libwebrtc slows down
/// for larger ones.
const STALLING_FOR: Duration = Duration::from_secs(5);
const STEP_MIN: Duration = Duration::from_millis(15);

/// Most delay that is hidden. It bounds a queue that is mistaken for stalls.
const HIDDEN_MAX: Duration = Duration::from_millis(1_250);

/// Delay that never goes away is a new route, or the drift of a clock. It is forgotten by one part
/// of so many of the passing time, a fifth of the least slope that libwebrtc reacts to.
const FORGOTTEN_ONE_IN: u32 = 200;

/// A larger change of the delay is a step of the sender's clock, or its wrap during a silence.
const CHANGE_MAX: Duration = Duration::from_secs(10);

/// Packets whose spacing shows how fast the path is at least. So many can be mistaken for stalls
/// when a path suddenly gets very slow.
const PACES: usize = 4;

/// Nothing is hidden for so long after a packet without a send time.
const BLIND_FOR: Duration = Duration::from_secs(5);

/// The packet that was sent last of those that have arrived.
#[derive(Clone, Copy, Debug)]
struct Newest {
    /// Its `abs-send-time`.
    send_time: u32,
    arrived_at: Instant,
}

/// Divides the growth of one sender's delay into stalls and a queue.
#[derive(Debug, Default)]
pub(crate) struct StallFilter {
    newest: Option<Newest>,
    /// The part of the delay that came in steps, and is hidden.
    stalled: Duration,
    /// The part that came gradually, and is reported.
    queued: Duration,
    stalling_until: Instant,
    blind_until: Instant,
    /// For each of the last packets, the time since the one before it, divided by its bytes.
    paces: [Duration; PACES],
}

impl StallFilter {
    /// Takes a packet of `bytes` with its `abs-send-time`. Returns how long stalls have held it up.
    pub(crate) fn on_packet(
        &mut self,
        now: Instant,
        send_time: Option<u32>,
        bytes: usize,
    ) -> Duration {
        let Some(send_time) = send_time else {
            // It could be the first after a stall, and would give that away.
            *self = Self { blind_until: now + BLIND_FOR, ..Self::default() };
            return Duration::ZERO;
        };
        if now < self.blind_until {
            return Duration::ZERO;
        }

        let packet = Newest { send_time, arrived_at: now };
        let before = *self.newest.get_or_insert(packet);
        let send_gap = time_between(before.send_time, send_time);
        let arrival_gap = now.since(before.arrived_at);

        // A packet that was overtaken says nothing about the path as it is now. After half a wrap
        // of silence, every packet would look like one.
        if send_gap.is_none() && arrival_gap <= CHANGE_MAX {
            return self.stalled;
        }

        if let Some(send_gap) = send_gap.filter(|gap| arrival_gap.abs_diff(*gap) <= CHANGE_MAX) {
            self.on_gaps(now, send_gap, arrival_gap, u32::try_from(bytes).unwrap_or(u32::MAX));
        } else {
            *self = Self::default();
        }

        self.newest = Some(packet);
        self.stalled
    }

    fn on_gaps(&mut self, now: Instant, send_gap: Duration, arrival_gap: Duration, bytes: u32) {
        let forgotten = send_gap / FORGOTTEN_ONE_IN;
        self.stalled = self.stalled.saturating_sub(forgotten);
        self.queued = self.queued.saturating_sub(forgotten);

        if let Some(rise) = arrival_gap.checked_sub(send_gap) {
            // No bottleneck is slower than the packets that it has just let through.
            let pace = self.paces.iter().min().copied().unwrap_or_default();
            let unexplained = arrival_gap.saturating_sub(pace.saturating_mul(bytes));
            self.on_rise(now, rise, rise.min(unexplained));
        } else {
            self.on_fall(send_gap.saturating_sub(arrival_gap));
        }

        self.paces.rotate_right(1);
        if let Some(pace) = self.paces.first_mut() {
            *pace = arrival_gap.checked_div(bytes).unwrap_or_default();
        }
    }

    /// The delay has risen; `step` is the part that a bottleneck does not account for.
    fn on_rise(&mut self, now: Instant, rise: Duration, step: Duration) {
        if step >= STALL_MIN {
            self.stalling_until = now + STALLING_FOR;
        }

        let is_stall = now < self.stalling_until && step >= STEP_MIN;
        let room = if is_stall { HIDDEN_MAX.saturating_sub(self.stalled) } else { Duration::ZERO };
        let hidden = rise.min(room);
        self.stalled += hidden;
        self.queued += rise.saturating_sub(hidden);
    }

    /// The queue goes first. Otherwise noise would add to it with each small rise, and take each
    /// small fall from the stalls: the sender would see a queue that only grows.
    fn on_fall(&mut self, fall: Duration) {
        self.stalled = self.stalled.saturating_sub(fall.saturating_sub(self.queued));
        self.queued = self.queued.saturating_sub(fall);
    }
}

/// The time from one `abs-send-time` to another; `None` if the second is the earlier one. They have
/// 24 bits, of which 18 are the fraction of a second
/// (<https://webrtc.org/experiments/rtp-hdrext/abs-send-time>).
fn time_between(earlier: u32, later: u32) -> Option<Duration> {
    let ticks = u64::from(later.wrapping_sub(earlier) & 0xff_ffff);
    (ticks < 1 << 23).then(|| Duration::from_nanos((ticks * 1_000_000_000) >> 18))
}

#[cfg(test)]
mod tests;
