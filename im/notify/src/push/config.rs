//! What the dispatcher takes from the section `[push]`.

use std::time::Duration;

use crate::providers::{Config, Preview};

/// The part of the configuration that decides who is told what, and when.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    pub(crate) preview: Preview,
    pub(crate) delay: Duration,
    pub(crate) active_delay: Duration,
    pub(crate) group_interval: Duration,
    pub(crate) ttl: Duration,
}

impl Config {
    pub(crate) const fn policy(&self) -> Policy {
        Policy {
            preview: self.preview,
            delay: Duration::from_millis(self.delay_ms),
            active_delay: Duration::from_secs(self.active_delay_s),
            group_interval: Duration::from_secs(self.group_interval_s),
            ttl: Duration::from_secs(self.ttl_s),
        }
    }
}
