//! Loss recovery policy from path conditions. Copies and FEC are for loss that more packets do not
//! make worse.

use std::time::Duration;

use super::{playout::DELAY_MAX, stream::RED_DEPTH_MAX};

/// Copies of one retransmission lie this far apart, as a share of the round trip and in bounds:
/// losses come in bursts.
const SPACING_PART: u32 = 8;
const SPACING_MIN: Duration = Duration::from_millis(2);
const SPACING_MAX: Duration = Duration::from_millis(20);

/// Proactive copies can be spaced more widely: most loss bursts are shorter than this.
pub(super) const AHEAD_SPACING: Duration = Duration::from_millis(40);

/// Browsers send feedback at least this often.
const FEEDBACK_EVERY: Duration = Duration::from_millis(100);

/// Path conditions for loss recovery.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Path {
    /// Round trip time.
    pub round_trip: Duration,
    /// Share of packets lost, 0.0..=1.0.
    pub loss: f32,
    /// Its queues grow: more packets would make it worse.
    pub is_congested: bool,
}

impl Path {
    /// How often a lost packet is retransmitted at once, if it was `missed` before. One
    /// retransmission in three copies survives 40 % of loss in 94 % of cases, so that one round
    /// trip mostly suffices; for the few others time runs out. A congested path loses more by
    /// copies than they save.
    pub(super) fn copies(&self, missed: u8) -> u32 {
        let (first, more) = match self.loss {
            _ if self.is_congested => return 1,
            loss if loss < 0.08 => (1, 0),
            loss if loss < 0.15 => (2, 0),
            loss if loss < 0.25 => (2, 1),
            _ => (3, 2),
        };
        first + more * u32::from(missed.min(3))
    }

    /// Proactive copies of each video packet, for paths where a NACK takes longer than viewers
    /// wait.
    pub(super) fn proactive_copies(&self) -> u32 {
        match self.loss {
            _ if self.is_congested || self.repairs_take() <= DELAY_MAX => 0,
            loss if loss < 0.15 => 2,
            loss if loss < 0.30 => 3,
            _ => 4,
        }
    }

    /// The time by which feedback on a packet has arrived, unless it was lost.
    pub(super) fn feedback_timeout(&self) -> Duration {
        self.round_trip + FEEDBACK_EVERY
    }

    /// Video packets per FEC packet; half as many for packets that others depend on. Under heavy
    /// loss a group usually loses two, and copies work better.
    pub(super) const fn fec_group_size(&self) -> Option<u16> {
        match self.loss {
            _ if self.is_congested => None,
            loss if loss < 0.01 => None,
            loss if loss < 0.04 => Some(16),
            loss if loss < 0.10 => Some(10),
            loss if loss < 0.25 => Some(8),
            _ => None,
        }
    }

    /// RED depth: earlier packets repeated in each audio packet.
    #[must_use]
    pub const fn red_depth(&self) -> usize {
        match self.loss {
            loss if loss < 0.02 => 0,
            loss if loss < 0.08 => 1,
            loss if loss < 0.20 || self.is_congested => 2,
            loss if loss < 0.45 => 4,
            _ => RED_DEPTH_MAX,
        }
    }

    /// Extra copies of each audio packet for clients without RED (Firefox).
    pub(super) fn audio_copies(&self) -> u32 {
        if self.is_congested { 0 } else { u32::try_from(self.red_depth()).unwrap_or(0) }
    }

    /// How far apart copies are sent.
    pub(super) fn spacing(&self) -> Duration {
        (self.round_trip / SPACING_PART).clamp(SPACING_MIN, SPACING_MAX)
    }
}
