//! The section `[media.tasks]`.

use std::num::NonZero;

use media_model::FieldError;
use serde::{Deserialize, Serialize};

const SLOTS_MAX: usize = 256;

/// The section `[media.tasks]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// Whether this node runs the steps of tasks.
    pub run_steps: bool,
    /// How many steps this node runs at once beside short ones, at most 256. 0 means half its
    /// processors, but from 2 to 8.
    pub slots: usize,
    /// The seconds after which a step fails if no node can run it.
    pub wait_for_node_s: u64,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        if self.slots > SLOTS_MAX {
            return Err(FieldError::new("slots", format_args!("it is at most {SLOTS_MAX}")));
        }
        Ok(())
    }

    pub(crate) fn slots(&self) -> usize {
        let processors = || std::thread::available_parallelism().map_or(1, NonZero::get);
        if self.slots == 0 { (processors() / 2).clamp(2, 8) } else { self.slots }
    }
}

impl Default for Config {
    fn default() -> Self {
        Self { run_steps: true, slots: 0, wait_for_node_s: 300 }
    }
}
