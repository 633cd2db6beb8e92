//! Track timeout: detection of publishers that stop sending, and that resume.
//!
//! The rule depends on the track. An enabled camera sends frames continuously, so their absence is
//! a timeout. A static screen share, audio with DTX and video without viewers may stop while all is
//! well: these time out only when nothing at all arrives from the publisher.

use core::time::Duration;

use proto::time::Instant;

/// Observed and expected activity of a track.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct TrackActivity {
    /// When any packet last arrived from its publisher.
    pub(crate) heard_at: Instant,
    /// When its last packet came; `None`: none ever did.
    pub(crate) packet_at: Option<Instant>,
    pub(crate) muted: bool,
    /// It must send continuously: a camera whose video is wanted.
    pub(crate) is_steady: bool,
}

/// Timeout state of a track.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum TrackTimeout {
    /// It is not required to send.
    #[default]
    Resting,
    /// It has had to send since then.
    Due { since: Instant },
    /// Nothing at all arrives from the publisher; any packet ends the timeout.
    Gone { since: Instant },
    /// Only its video stopped; only video ends the timeout.
    Stopped { since: Instant },
}

impl TrackTimeout {
    /// Returns the state after checking the activity. `after`: the timeout.
    #[must_use]
    pub(crate) fn on_check(self, now: Instant, after: Duration, signs: &TrackActivity) -> Self {
        let Some(packet_at) = signs.packet_at.filter(|_| !signs.muted) else {
            return Self::Resting;
        };
        let is_gone = now.since(signs.heard_at) >= after;
        match self {
            Self::Gone { since } if signs.heard_at <= since => self,
            Self::Stopped { since } if packet_at <= since => self,
            _ if is_gone => Self::Gone { since: now },
            _ if !signs.is_steady => Self::Resting,
            Self::Due { since } if now.since(since.max(packet_at)) >= after => {
                Self::Stopped { since: now }
            }
            Self::Due { .. } => self,
            Self::Resting | Self::Gone { .. } | Self::Stopped { .. } => Self::Due { since: now },
        }
    }

    /// Whether the track is to be reported as timed out.
    pub(crate) const fn is_timed_out(self) -> bool {
        matches!(self, Self::Gone { .. } | Self::Stopped { .. })
    }
}

#[cfg(test)]
mod tests;
