//! The section `[library.recordings]`.

use media_model::FieldError;
use serde::{Deserialize, Serialize};

const HOURS_MAX: u32 = 24;

/// The section `[library.recordings]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// Whether recordings become assets.
    pub enabled: bool,
    /// Whether those that an egress [exports to a bucket](../calls/egress-api.md#buckets) do too.
    /// If not, nothing of such a recording stays on the nodes once it is in the bucket.
    pub exported: bool,
    /// The id of the orchestration that starts when such an asset is ready. 0 means none.
    pub orchestration: u32,
    /// The hours after which a recording goes on in another asset, from its next file. It is from
    /// 1 to 24.
    pub hours: u32,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        if (1..=HOURS_MAX).contains(&self.hours) {
            return Ok(());
        }
        Err(FieldError::new("hours", format!("must be from 1 to {HOURS_MAX}")))
    }
}

impl Default for Config {
    fn default() -> Self {
        Self { enabled: true, exported: true, orchestration: 0, hours: 12 }
    }
}
