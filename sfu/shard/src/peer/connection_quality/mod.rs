//! Connection quality from loss, round-trip time and inactivity; and connection timeouts.

use std::time::Duration;

use proto::{media::ConnectionQuality, time::Instant};
use sfu_rtp::session::Health;

/// How often a peer's quality is judged.
const EVALUATE_EVERY: Duration = Duration::from_secs(5);

/// A peer is lost when nothing at all came from it for this long. Clients check their path every
/// few seconds even when they send no media, so this is certain; a false alarm makes some clients
/// start over.
const SILENCE_MAX: Duration = Duration::from_secs(10);

/// A connection that was described must come up within this time. Clients give up after 15 s.
const CONNECT_MAX: Duration = Duration::from_secs(30);

/// Weight of the newest report in the running means, in percent.
const NEWEST_PERCENT: f32 = 40.0;

/// Connectivity history of a connection.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum PathHistory {
    /// It was described then, and has not come up so far.
    Connecting { since: Instant },
    /// It came up once. It may be lost, but clients reconnect.
    Known { heard_at: Instant },
}

impl PathHistory {
    /// Whether to wait no longer. `gone_after`: how long a client may be away.
    pub(crate) fn is_lost(self, now: Instant, gone_after: Duration) -> bool {
        match self {
            Self::Connecting { since } => now.since(since) > CONNECT_MAX,
            Self::Known { heard_at } => now.since(heard_at) >= gone_after,
        }
    }
}

/// Judges a peer's connection over time.
#[derive(Clone, Copy, Debug)]
pub(crate) struct QualityMeter {
    loss: f32,
    rtt_ms: f32,
    judge_at: Instant,
    reported: Option<ConnectionQuality>,
}

impl QualityMeter {
    pub(crate) fn new(now: Instant) -> Self {
        Self { loss: 0.0, rtt_ms: 0.0, judge_at: now + EVALUATE_EVERY, reported: None }
    }

    pub(crate) fn on_health(&mut self, health: &Health) {
        let blend = |old: f32, new: f32| old + (new - old) * NEWEST_PERCENT / 100.0;
        self.loss = blend(self.loss, health.loss.clamp(0.0, 1.0));
        if let Some(rtt) = health.round_trip {
            self.rtt_ms = blend(self.rtt_ms, rtt.as_secs_f32() * 1000.0);
        }
    }

    /// When [`Self::evaluate`] is due.
    pub(crate) fn due_at(&self) -> Instant {
        self.judge_at
    }

    /// Returns quality and score when the quality changed since the last time.
    pub(crate) fn evaluate(
        &mut self,
        now: Instant,
        heard_at: Instant,
    ) -> Option<(ConnectionQuality, f32)> {
        if now < self.judge_at {
            return None;
        }
        self.judge_at = now + EVALUATE_EVERY;
        let score = score(self.loss, self.rtt_ms);
        let quality = if now.since(heard_at) >= SILENCE_MAX {
            ConnectionQuality::Lost
        } else if score >= 4.0 {
            ConnectionQuality::Excellent
        } else if score >= 3.2 {
            ConnectionQuality::Good
        } else {
            ConnectionQuality::Poor
        };
        let changed = self.reported.replace(quality) != Some(quality);
        let score = if quality == ConnectionQuality::Lost { 1.0 } else { score };
        changed.then_some((quality, score))
    }
}

/// A mean opinion score, 1.0..=5.0, after the E-model (ITU-T G.107) reduced to delay and loss.
fn score(loss: f32, rtt_ms: f32) -> f32 {
    let delay_ms = rtt_ms / 2.0 + 20.0;
    let delay = if delay_ms < 160.0 { delay_ms / 40.0 } else { (delay_ms - 120.0) / 10.0 };
    let r = (93.2 - delay - loss * 250.0).clamp(0.0, 100.0);
    (1.0 + 0.035 * r + 0.000_007 * r * (r - 60.0) * (100.0 - r)).clamp(1.0, 5.0)
}

#[cfg(test)]
mod tests;
