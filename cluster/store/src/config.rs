//! The section `[storage]`, and what the store is started with.

use std::{path::PathBuf, time::Duration};

use platform_files::Bucket;
use serde::{Deserialize, Serialize};
use state_cluster::objects::Collection;

/// The row of a file in chat lists no more nodes.
const COPIES_MAX: usize = state_machine::chat_files::NODES_MAX;
/// Two nodes cannot write while one is down, but a second copy still saves the files.
const COPIES_USUAL_MIN: usize = 2;
/// Longer times were meant as milliseconds.
const LOST_AFTER_S_MAX: u64 = 7 * 86_400;
const SCRUB_DAYS_MAX: u32 = 366;
/// Less was meant as kilobytes or megabytes.
const SCRUB_BYTES_PER_S_MIN: u64 = 100_000;

/// The section `[storage]`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// How many nodes keep an object if the cluster has so many, from 1 to 4. Unset means that
    /// objects survive as many failures as the voters do: 2 copies with up to four voters, 3 with
    /// five or six, and 4 with more.
    pub copies: Option<usize>,
    /// The seconds after which an unreachable node's copies are replaced, from 1 to 604800.
    pub node_lost_after_s: u64,
    /// The days between two checks of a node's files against their checksums, at most 366. With 0
    /// they are checked only on request.
    pub scrub_days: u32,
    /// How many bytes a node reads in a second for those checks, at least 100000.
    pub scrub_bytes_per_s: u64,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key and the cause.
    pub fn check(&self) -> Result<(), String> {
        if self.copies.is_some_and(|copies| !(1..=COPIES_MAX).contains(&copies)) {
            return Err(format!("storage.copies must be 1 to {COPIES_MAX}"));
        }
        if !(1..=LOST_AFTER_S_MAX).contains(&self.node_lost_after_s) {
            return Err(format!("storage.node_lost_after_s must be 1 to {LOST_AFTER_S_MAX}"));
        }
        if self.scrub_days > SCRUB_DAYS_MAX {
            return Err(format!("storage.scrub_days must be 0 to {SCRUB_DAYS_MAX}"));
        }
        if self.scrub_bytes_per_s < SCRUB_BYTES_PER_S_MIN {
            let min = SCRUB_BYTES_PER_S_MIN;
            return Err(format!("storage.scrub_bytes_per_s must be at least {min}"));
        }
        Ok(())
    }

    pub(crate) fn scrub(&self) -> ScrubSettings {
        let every = Duration::from_hours(24) * self.scrub_days;
        ScrubSettings {
            every: Some(every).filter(|every| !every.is_zero()),
            bytes_per_s: self.scrub_bytes_per_s,
        }
    }
}

impl Default for Config {
    fn default() -> Self {
        Self { copies: None, node_lost_after_s: 600, scrub_days: 14, scrub_bytes_per_s: 32 << 20 }
    }
}

/// The default number of copies: one more than the failures that so many voters survive.
pub(crate) fn copies_for(voters: usize) -> usize {
    voters.div_ceil(2).clamp(COPIES_USUAL_MIN, COPIES_MAX)
}

/// What the store is started with.
#[derive(Clone, Debug)]
pub struct Settings {
    /// The node's data folder.
    pub data: PathBuf,
    /// The section `[storage]`.
    pub config: Config,
    /// Where chat's files are.
    pub files: VolumeSettings,
    /// Where the library's files are.
    pub library: VolumeSettings,
    /// Where recordings and screenshots are.
    pub recordings: VolumeSettings,
    /// The bucket that finished recordings are uploaded to. The store only keeps its stamp.
    pub uploaded_recordings: Option<Bucket>,
    /// This node's region.
    pub region: Option<String>,
}

impl Settings {
    /// Those of one collection.
    #[must_use]
    pub const fn volume(&self, collection: Collection) -> &VolumeSettings {
        match collection {
            Collection::Files => &self.files,
            Collection::Library => &self.library,
            Collection::Recordings => &self.recordings,
        }
    }
}

/// Where and how a collection is kept.
#[derive(Clone, Debug)]
pub struct VolumeSettings {
    /// The folder that this node alone uses for it.
    pub folder: PathBuf,
    /// Whether the operator named that folder. It is then created and tried at the start.
    pub is_folder_configured: bool,
    /// Disk space that it leaves free, so that the log goes on.
    pub reserve_bytes: u64,
    /// On how many nodes an object is. `None` follows the number of voters.
    pub copies: Option<usize>,
    /// The absence after which a node's copies are replaced.
    pub lost_after: Duration,
    /// Where new objects go instead of the disks.
    pub bucket: Option<Bucket>,
}

impl VolumeSettings {
    /// A collection on disks, as `[storage]` says. Its folder is the `configured` one, or if that
    /// is empty the `usual` one.
    #[must_use]
    pub fn new(config: &Config, configured: PathBuf, usual: PathBuf, reserve_bytes: u64) -> Self {
        let is_folder_configured = !configured.as_os_str().is_empty();
        Self {
            folder: if is_folder_configured { configured } else { usual },
            is_folder_configured,
            reserve_bytes,
            copies: config.copies,
            lost_after: Duration::from_secs(config.node_lost_after_s),
            bucket: None,
        }
    }
}

/// How copies are checked against their checksums.
#[derive(Clone, Copy, Debug)]
pub(crate) struct ScrubSettings {
    /// `None`: only on request.
    pub(crate) every: Option<Duration>,
    pub(crate) bytes_per_s: u64,
}

/// The keys that set a collection's folder, reserve and bucket, for messages.
pub(crate) struct VolumeKeys {
    pub(crate) folder: &'static str,
    pub(crate) reserve: &'static str,
    pub(crate) bucket: &'static str,
}

impl VolumeKeys {
    pub(crate) const fn of(collection: Collection) -> Self {
        match collection {
            Collection::Files => Self {
                folder: "files.folder",
                reserve: "files.limits.reserve_bytes",
                bucket: "files.store",
            },
            Collection::Library => Self {
                folder: "library.storage.folder",
                reserve: "library.storage.reserve_bytes",
                bucket: "library.storage.store",
            },
            Collection::Recordings => Self {
                folder: "live.recordings",
                reserve: "live.reserve_bytes",
                bucket: "live.store",
            },
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Config, copies_for};

    #[test]
    fn objects_survive_the_failures_that_the_voters_survive() {
        assert_eq!([1, 2, 3, 4, 5, 6, 7, 9].map(copies_for), [2, 2, 2, 2, 3, 3, 4, 4]);
    }

    #[test]
    fn a_mistake_is_refused_by_its_key() {
        let usual = Config::default();
        assert_eq!(usual.check(), Ok(()));

        for (config, key) in [
            (Config { copies: Some(0), ..usual }, "storage.copies "),
            (Config { node_lost_after_s: 3_600_000, ..usual }, "storage.node_lost_after_s "),
            (Config { scrub_days: 1_209_600, ..usual }, "storage.scrub_days "),
            (Config { scrub_bytes_per_s: 50, ..usual }, "storage.scrub_bytes_per_s "),
        ] {
            assert!(config.check().unwrap_err().starts_with(key), "{key}");
        }
    }
}
