//! The worker's monotonic clock, its only time source.

use std::{sync::OnceLock, time::Instant as Monotonic};

use proto::time::Instant;

/// Microseconds since the first call.
#[expect(clippy::disallowed_methods, reason = "the one source of time")]
pub(crate) fn now() -> Instant {
    static BEGAN: OnceLock<Monotonic> = OnceLock::new();
    let passed = BEGAN.get_or_init(Monotonic::now).elapsed();
    Instant(u64::try_from(passed.as_micros()).unwrap_or(u64::MAX))
}
