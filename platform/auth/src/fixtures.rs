//! The API key and the time of tests, also of those in other crates.

use crate::Keys;

/// The API key.
pub const KEY: &str = "devkey";
const SECRET: &str = "a secret of more than thirty-two bytes";
/// The time tests begin at.
pub const NOW_S: u64 = 1_800_000_000;

/// That key alone.
pub fn keys() -> Keys {
    [(KEY, SECRET)].into_iter().collect()
}
