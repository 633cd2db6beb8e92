//! Per-subscriber and per-subscription (slot) state.

use alloc::vec::Vec;
use core::time::Duration;

use proto::{media::ViewSettings, time::Instant, unit::Bitrate};

use crate::{
    allocator::Allocation, probe_request::ProbeRequest, rewrite::Rewriter, switcher::Switch,
};

/// One subscription.
#[derive(Debug)]
pub(crate) struct Slot {
    pub(crate) subscriber: u32,
    /// Dense id of its track.
    pub(crate) track: u32,
    pub(crate) switch: Switch,
    pub(crate) rewriter: Rewriter,
    pub(crate) view: ViewSettings,
    pub(crate) allocation: Allocation,
    pub(crate) upgrade: UpgradeTimer,
    /// Bandwidth shortage for the lowest encoding.
    pub(crate) shortage: ShortageTimer,
    /// Small bandwidth deficit for the previous allocation.
    pub(crate) overshoot: ShortageTimer,
}

/// Whether bandwidth has been missing.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum ShortageTimer {
    /// It is there.
    #[default]
    None,
    /// It has been missing since then.
    Since(Instant),
}

impl ShortageTimer {
    pub(crate) const fn on_allocation(self, now: Instant, is_short: bool) -> Self {
        match (is_short, self) {
            (false, _) => Self::None,
            (true, Self::None) => Self::Since(now),
            (true, since @ Self::Since(_)) => since,
        }
    }

    /// Whether it is shorter than that, or there is none.
    pub(crate) fn is_within(self, now: Instant, limit: Duration) -> bool {
        match self {
            Self::None => true,
            Self::Since(at) => now.since(at) < limit,
        }
    }
}

/// How long there has been headroom for an upgrade.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum UpgradeTimer {
    /// There is none.
    #[default]
    Level,
    /// Since then.
    Since(Instant),
}

/// One subscriber.
#[derive(Debug, Default)]
pub(crate) struct SubscriberState {
    pub(crate) slots: Vec<u32>,
    /// Its slots whose track has packets in the burst.
    pub(crate) burst: Vec<u32>,
    pub(crate) estimate: Option<Bitrate>,
    /// Its video is never paused for lack of bandwidth.
    pub(crate) never_pause_video: bool,
    pub(crate) reported: Option<(Bitrate, Bitrate)>,
    pub(crate) probe_request: ProbeRequest,
    /// Bytes recently replayed to it from the GOP cache, and when.
    pub(crate) replayed: (u64, Instant),
    /// When its bandwidth was last allocated.
    pub(crate) allocated_at: Option<Instant>,
    /// It is queued for reallocation.
    pub(crate) dirty: bool,
}

impl Slot {
    /// A slot that forwards nothing yet.
    pub(crate) fn new(id: u32, subscriber: u32, track: u32) -> Self {
        // Spread over the lower half of the space, so that the first packets never wrap (SRTP
        // guesses from them).
        let first = (id.wrapping_mul(0x9e37_79b1) >> 17) & 0x7fff;
        Self {
            subscriber,
            track,
            switch: Switch::Paused,
            rewriter: Rewriter::new(u16::try_from(first).unwrap_or(1)),
            view: ViewSettings::default(),
            allocation: Allocation::Idle,
            upgrade: UpgradeTimer::Level,
            shortage: ShortageTimer::None,
            overshoot: ShortageTimer::None,
        }
    }
}
