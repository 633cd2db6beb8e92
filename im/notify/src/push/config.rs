//! The section `[push]`.

use std::{ops::RangeInclusive, time::Duration};

use serde::{Deserialize, Serialize};

use crate::providers::Preview;

/// The section `[push]`. All nodes should have the same.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The most that a notification reveals: `full` shows the text, `sender` only who wrote, and
    /// `none` only that something came. Users may choose less.
    pub preview: Preview,
    /// The milliseconds that a user has to read a message before it is pushed, at most 60000.
    pub delay_ms: u64,
    /// The seconds that a user has to read a message if another device was used within the last
    /// minute, at most 600.
    pub active_delay_s: u64,
    /// The least time between two updates of a group's unread notification, at most 3600 seconds.
    pub group_interval_s: u64,
    /// How long a notification is kept and retried for a device that is away, from 60 seconds to
    /// 28 days.
    pub ttl_s: u64,
    /// The push services.
    #[serde(flatten)]
    pub providers: crate::providers::Config,
}

/// Why the section is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A number is out of its range.
    #[error("push.{key} must be from {} to {}", range.start(), range.end())]
    Range {
        /// The key, without `push.`.
        key: &'static str,
        /// Its range.
        range: RangeInclusive<u64>,
    },
    /// A provider's key is invalid.
    #[error(transparent)]
    Provider(#[from] crate::providers::ConfigError),
}

/// The part of the configuration that decides who is told what, and when.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Policy {
    pub(crate) preview: Preview,
    pub(crate) delay: Duration,
    pub(crate) active_delay: Duration,
    pub(crate) group_interval: Duration,
    pub(crate) ttl: Duration,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            preview: Preview::Full,
            delay_ms: 2_000,
            active_delay_s: 30,
            group_interval_s: 300,
            ttl_s: 86_400,
            providers: crate::providers::Config::default(),
        }
    }
}

impl Config {
    /// Checks the section, and the files that it names.
    ///
    /// # Errors
    /// Names the key and the cause.
    pub fn check(&self) -> Result<(), ConfigError> {
        for (key, value, range) in [
            ("delay_ms", self.delay_ms, 0..=60_000),
            ("active_delay_s", self.active_delay_s, 0..=600),
            ("group_interval_s", self.group_interval_s, 0..=3_600),
            ("ttl_s", self.ttl_s, 60..=28 * 86_400),
        ] {
            if !range.contains(&value) {
                return Err(ConfigError::Range { key, range });
            }
        }
        Ok(self.providers.check()?)
    }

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
