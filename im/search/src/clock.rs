//! The indexer's only access to the clock.

use std::time::Instant;

#[expect(clippy::disallowed_methods, reason = "the crate's one clock")]
pub(crate) fn now() -> Instant {
    Instant::now()
}
