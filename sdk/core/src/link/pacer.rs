//! Keeps a socket's frames within the server's rate limits, so that none is refused.

use std::time::Duration;

use crate::{pb, pb::client_frame::Body, time::Timer};

/// The server's default, for one that does not announce it.
const PULLS_BURST_DEFAULT: u32 = 40;

/// Who waits for a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Urgency {
    /// The user: an action, or something on the screen.
    Foreground,
    /// Nobody. It leaves a quarter of each burst, and of the requests in flight, to the user.
    Background,
}

/// The limit that a frame counts against, besides that of all frames.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum RateClass {
    Send,
    Pull,
    Other,
}

impl RateClass {
    pub(crate) const fn of(body: &Body) -> Self {
        match body {
            Body::Send(_) | Body::Schedule(_) => Self::Send,
            Body::Pull(_)
            | Body::Sync(_)
            | Body::RevisionsGet(_)
            | Body::ConversationList(_)
            | Body::ThreadList(_)
            | Body::ScheduledList(_)
            | Body::Search(_) => Self::Pull,
            _ => Self::Other,
        }
    }
}

/// The three rate limits of a socket.
#[derive(Debug)]
pub(super) struct Pacer {
    frames: Bucket,
    sends: Bucket,
    pulls: Bucket,
}

impl Pacer {
    pub(super) fn new(limits: &pb::Limits) -> Self {
        let pulls_burst = Some(limits.pulls_burst).filter(|burst| *burst > 0);
        Self {
            frames: Bucket::new(limits.frames_per_second, limits.frames_burst),
            sends: Bucket::new(limits.sends_per_second, limits.sends_burst),
            pulls: Bucket::new(limits.pulls_per_second, pulls_burst.unwrap_or(PULLS_BURST_DEFAULT)),
        }
    }

    /// Whether a frame may go now. If not, the timer knows when.
    pub(super) fn allows(&self, timer: &mut Timer, class: RateClass, urgency: Urgency) -> bool {
        let of_class = match class {
            RateClass::Send => self.sends.ready_at(urgency),
            RateClass::Pull => self.pulls.ready_at(urgency),
            RateClass::Other => Duration::ZERO,
        };
        timer.is_due(self.frames.ready_at(urgency).max(of_class))
    }

    /// Counts a frame.
    pub(super) fn take(&mut self, now: Duration, class: RateClass) {
        self.frames.take(now);
        match class {
            RateClass::Send => self.sends.take(now),
            RateClass::Pull => self.pulls.take(now),
            RateClass::Other => {}
        }
    }
}

/// A token bucket, kept as the time at which it is full again.
#[derive(Debug)]
struct Bucket {
    interval: Duration,
    burst: u32,
    full_at: Duration,
}

impl Bucket {
    /// A rate of 0 is no limit.
    fn new(per_second: u32, burst: u32) -> Self {
        // The network bunches frames, and acknowledgements do not wait, so a tenth is kept free.
        let burst = (burst - burst / 10).max(1);
        let interval = Duration::from_secs(1).checked_div(per_second).unwrap_or_default();
        Self { interval, burst, full_at: Duration::ZERO }
    }

    fn ready_at(&self, urgency: Urgency) -> Duration {
        let reserve = match urgency {
            Urgency::Foreground => 0,
            Urgency::Background => self.burst / 4,
        };
        self.full_at.saturating_sub(self.interval * (self.burst - reserve - 1))
    }

    fn take(&mut self, now: Duration) {
        self.full_at = self.full_at.max(now) + self.interval;
    }
}
