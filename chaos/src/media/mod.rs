//! Media simulations over impaired links, in virtual time.
//!
//! Codemap: `publisher` and `viewer` the sending and receiving sides of a stock browser; `playout`,
//! `timing` and `audio` its jitter buffers; `subscriber` the SFU's RTP session with such a viewer;
//! `uplink` browser to SFU; `downlink` SFU to browser; `matrix` calls over many paths; `flow`
//! congestion control alone; `bandwidth_limits` bottlenecks; `joins` time to first frame;
//! `node_link` a call across two nodes.

pub mod audio;
pub mod bandwidth_limits;
pub mod downlink;
pub mod flow;
pub mod joins;
pub mod matrix;
pub mod node_link;
pub mod playout;
pub mod publisher;
pub mod subscriber;
pub mod timing;
pub mod uplink;
pub mod viewer;

use core::time::Duration;

use crate::link::{Link, LinkParams};

#[cfg(test)]
mod tests;

/// How long a call is, how much of its beginning is not counted, and of whose end packets are not:
/// they would arrive after it.
pub const CALL: Duration = Duration::from_secs(35);
/// See [`CALL`].
pub const BEGINNING: Duration = Duration::from_secs(5);
/// See [`CALL`].
pub const ENDING: Duration = Duration::from_secs(4);

/// Key frames are not asked for more often, as the SFU's core has it.
pub const KEY_EVERY: Duration = Duration::from_millis(500);

/// A path for a call.
#[derive(Clone, Copy, Debug)]
pub struct Path {
    /// Both directions.
    pub params: LinkParams,
    /// Seed of the random impairments.
    pub seed: u64,
}

impl Path {
    /// The measured round-trip time: jitter counts with its mean.
    #[must_use]
    pub fn round_trip(&self) -> Duration {
        self.params.delay * 2 + self.params.jitter
    }

    /// The links in both directions; their impairments have nothing to do with each other.
    #[must_use]
    pub fn links(&self) -> [Link; 2] {
        [self.seed, self.seed + 1_000].map(|seed| Link::new(self.params, seed))
    }
}

/// Playout quality of a call. Shares are in thousandths.
#[derive(Clone, Copy, Debug, Default)]
pub struct PlayoutStats {
    /// Audio that was not there when it had to be played.
    pub concealed: u64,
    /// Video packets that were not there when they had to be shown.
    pub missing: u64,
    /// Frames per second, of 30.
    pub fps: f64,
    /// Time in which the video was frozen, as browsers count it.
    pub frozen: u64,
    /// How long after its capture a frame is shown, at the median.
    pub took: Duration,
}

/// How a call went.
#[derive(Clone, Copy, Debug, Default)]
pub struct Outcome {
    /// The viewer's playout quality.
    pub playout: PlayoutStats,
    /// Bytes sent for each byte of media.
    pub overhead: f64,
}
