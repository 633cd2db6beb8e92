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
    /// The orchestration that starts when one is ready; 0: none.
    pub orchestration: u32,
    /// A file that begins this many hours after its asset starts the next asset.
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
        Self { enabled: true, orchestration: 0, hours: 12 }
    }
}
