//! The section `[media.pages]`.

use std::{num::NonZero, time::Duration};

use media_model::FieldError;
use serde::{Deserialize, Serialize};

use crate::pages::guard::AllowedHost;

/// The section `[media.pages]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// Whether this node runs browsers.
    pub enabled: bool,
    /// How many pages this node records at once, at most 1000. 0 means one for every two
    /// processors.
    pub recordings_max: usize,
    /// The program of Chromium or Chrome, as a path or a name to find in `PATH`.
    pub browser: String,
    /// The user that the browser runs as if the node runs as root.
    pub user: String,
    /// The private hosts that pages may reach, each as `host`, `host:port` or `*.domain`.
    pub allowed_hosts: Vec<String>,
    /// The seconds that a page has to load, and again to give its start signal, from 1 to 3600.
    pub load_timeout_s: u64,
    /// The longest pause in seconds, from 1 to 86400. A longer one ends the recording.
    pub pause_max_s: u64,
    /// The length in seconds of the pieces that are stored, from 1 to 3600, and so what the death
    /// of a node can cost. A piece is at least 1/200 of the request's `maxDuration`.
    pub piece_s: u64,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            enabled: true,
            recordings_max: 0,
            browser: "chromium".into(),
            user: "nobody".into(),
            allowed_hosts: Vec::new(),
            load_timeout_s: 60,
            pause_max_s: 3_600,
            piece_s: 60,
        }
    }
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        for (key, value, most) in [
            ("load_timeout_s", self.load_timeout_s, 3_600),
            ("pause_max_s", self.pause_max_s, 86_400),
            ("piece_s", self.piece_s, 3_600),
        ] {
            if !(1..=most).contains(&value) {
                return Err(FieldError::new(key, format_args!("must be from 1 to {most}")));
            }
        }
        if self.recordings_max > 1_000 {
            return Err(FieldError::new("recordings_max", "must be at most 1000"));
        }
        for (key, value) in [("browser", &self.browser), ("user", &self.user)] {
            if value.is_empty() {
                return Err(FieldError::new(key, "must not be empty"));
            }
        }
        self.hosts().map(drop)
    }

    pub(crate) fn hosts(&self) -> Result<Vec<AllowedHost>, FieldError> {
        let read = |text: &String| {
            let cause = || format!("{text:?} is none of host, host:port and *.domain");
            AllowedHost::parse(text).ok_or_else(|| FieldError::new("allowed_hosts", cause()))
        };
        self.allowed_hosts.iter().map(read).collect()
    }

    pub(crate) fn places(&self) -> usize {
        let processors = || std::thread::available_parallelism().map_or(1, NonZero::get);
        if self.recordings_max == 0 { (processors() / 2).max(1) } else { self.recordings_max }
    }

    pub(crate) const fn load_timeout(&self) -> Duration {
        Duration::from_secs(self.load_timeout_s)
    }
}
