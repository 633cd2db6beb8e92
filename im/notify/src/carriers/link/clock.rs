//! The only source of time and randomness of the carriers.

use std::time::Duration;

use tokio::time::Instant;

/// Counts from the start of a link.
#[derive(Clone, Copy)]
pub(super) struct Clock(Instant);

impl Clock {
    pub(super) fn start() -> Self {
        Self(Instant::now())
    }

    pub(super) fn now(self) -> Duration {
        self.0.elapsed()
    }

    pub(super) async fn sleep_until(self, at: Duration) {
        tokio::time::sleep(at.saturating_sub(self.now())).await;
    }
}

pub(super) fn wall_time() -> jiff::Timestamp {
    jiff::Timestamp::now()
}

/// Where a link starts to number long texts, so that a phone does not mix their parts with those
/// that the previous link left incomplete.
pub(crate) fn first_reference() -> u8 {
    let mut byte = [0];
    aws_lc_rs::rand::fill(&mut byte).map_or(0, |()| u8::from_be_bytes(byte))
}
