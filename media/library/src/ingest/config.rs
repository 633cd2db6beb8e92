//! The section `[library.ingest]`.

use std::time::Duration;

use media_model::FieldError;
use serde::{Deserialize, Serialize};

/// Half the time for which an asset waits for its original.
const IDLE_S_MAX: u64 = state_library::library::UPLOAD_IDLE_MAX.as_secs() / 2;

/// The section `[library.ingest]`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The size of the largest upload. A larger one gets status 413.
    pub bytes_max: u64,
    /// The seconds without a chunk after which a resumable upload is deleted with its asset, from
    /// 1 to 86400. It is also the longest time that a `PUT` may take.
    pub idle_s: u64,
    /// How many files this node fetches at once. 0 leaves fetching to other nodes.
    pub fetches_max: u16,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        if self.bytes_max == 0 {
            return Err(FieldError::new("bytes_max", "must be at least 1"));
        }
        if !(1..=IDLE_S_MAX).contains(&self.idle_s) {
            return Err(FieldError::new("idle_s", format!("must be 1 to {IDLE_S_MAX} seconds")));
        }
        Ok(())
    }

    pub(crate) const fn idle(&self) -> Duration {
        Duration::from_secs(self.idle_s)
    }
}

impl Default for Config {
    fn default() -> Self {
        Self { bytes_max: 50 << 30, idle_s: IDLE_S_MAX, fetches_max: 8 }
    }
}
