//! System clock access. No other module of this crate reads clocks.

use tokio::time::Instant;

/// Monotonic time, for deadlines.
pub(crate) fn instant() -> Instant {
    Instant::now()
}
