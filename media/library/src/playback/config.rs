//! The section `[library.play]`.

use std::{fmt, ops::RangeInclusive};

use live_core::url_signing::Network;
use media_model::FieldError;
use serde::{Deserialize, Serialize};

/// The durations that segments may have.
pub(crate) const SEGMENT_SECONDS: RangeInclusive<u32> = 1..=10;
const KEY_BYTES_MIN: usize = 16;
const CACHE_MIB_MAX: usize = 1 << 16;

/// The section `[library.play]`. A reload applies all of it.
#[derive(Clone, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The keys with which back ends sign URLs, each of at least 16 bytes. Stoa's own URLs end
    /// with the first.
    pub keys: Vec<String>,
    /// As `live.play.sign_with_keys`.
    pub sign_with_keys: bool,
    /// Whether URLs work without a signature. In development mode they always do.
    pub open: bool,
    /// The hosts whose pages may play assets or frame the player; `*.example.org` stands for all
    /// hosts below that one. Empty allows all.
    pub referers: Vec<String>,
    /// The addresses and networks that may play, such as `192.0.2.0/24`. Empty allows all.
    pub addresses: Vec<Network>,
    /// The addresses and networks that may not play.
    pub addresses_denied: Vec<Network>,
    /// The length of HLS and DASH segments, from 1 to 10 seconds. Segments begin at key frames, so
    /// they may be longer.
    pub segment_s: u32,
    /// The memory for the indexes of files, from 1 to 65536 MiB. An hour of video with audio takes
    /// 9 MiB.
    pub index_cache_mib: usize,
    /// The memory for recently made segments, at most 512 MiB. With 0, each request makes its own.
    pub segment_cache_mib: usize,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        let is_host = |host: &String| !host.is_empty() && !host.contains(['/', ' ']);
        let rules = [
            (
                "keys",
                self.keys.iter().all(|key| key.len() >= KEY_BYTES_MIN),
                "each must have at least 16 bytes",
            ),
            (
                "referers",
                self.referers.iter().all(is_host),
                "each must be a host such as example.com or *.example.com",
            ),
            ("segment_s", SEGMENT_SECONDS.contains(&self.segment_s), "must be from 1 to 10"),
            (
                "index_cache_mib",
                (1..=CACHE_MIB_MAX).contains(&self.index_cache_mib),
                "must be from 1 to 65536",
            ),
            ("segment_cache_mib", self.segment_cache_mib <= 512, "must be at most 512"),
        ];
        let broken = rules.into_iter().find(|(_, holds, _)| !holds);
        broken.map_or(Ok(()), |(key, _, cause)| Err(FieldError::new(key, cause)))
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            keys: Vec::new(),
            sign_with_keys: false,
            open: false,
            referers: Vec::new(),
            addresses: Vec::new(),
            addresses_denied: Vec::new(),
            segment_s: 4,
            index_cache_mib: 256,
            segment_cache_mib: 64,
        }
    }
}

impl fmt::Debug for Config {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Config").field("open", &self.open).finish_non_exhaustive()
    }
}
