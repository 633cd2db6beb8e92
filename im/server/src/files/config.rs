//! The section `[files]`.

use std::{
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use cluster_store::{Collection, VolumeSettings};
use platform_files::{Bucket, S3};
use serde::{Deserialize, Serialize};
use state_chat::files::Lifetimes;

const MIB: u64 = 1 << 20;
const DAY_S: u64 = 86_400;
/// Longer times were meant as milliseconds.
const TIME_S_MAX: u64 = 366 * DAY_S;

/// The section `[files]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The folder of this node's files. It must not be shared: a node refuses to start on
    /// another's. Empty means `files` in the data folder.
    pub folder: PathBuf,
    /// The disk space for caching files that other nodes or S3 keep. One file may take a quarter
    /// of it. 0 turns the cache off.
    pub cache_bytes: u64,
    /// The seconds after which an unreachable node's copies of these files are replaced, up to 366
    /// days. Unset means `storage.node_lost_after_s`.
    pub node_lost_after_s: Option<u64>,
    /// The S3 bucket that new files go to instead of the nodes' disks.
    pub store: S3,
    /// The sizes and lifetimes of files. A reload applies changes to new requests.
    pub limits: Limits,
}

/// The section `[files.limits]`.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Limits {
    /// The size of the largest file. 0 turns uploads off.
    pub file_bytes_max: u64,
    /// The size of the largest image or voice message. Larger ones travel as plain files.
    pub media_bytes_max: u64,
    /// How much one account may keep.
    pub quota_bytes: u64,
    /// The disk space that files leave free, so that the node can still write its state.
    pub reserve_bytes: u64,
    /// The seconds that a user has to complete an upload, and again to send the file, from 1
    /// second to 366 days.
    pub unused_s: u64,
    /// The seconds for which a file outlasts its last message, up to 366 days.
    pub unreferenced_s: u64,
}

/// Why the section is invalid.
#[derive(Debug, thiserror::Error)]
pub enum ConfigError {
    /// A time is out of range.
    #[error("files.{key} must be {min} to {TIME_S_MAX} seconds")]
    Time {
        /// Its key.
        key: &'static str,
        /// The shortest.
        min: u64,
    },
    /// The S3 client refuses its settings.
    #[error("files.store is invalid: {0}")]
    Store(io::Error),
    /// Files would stay on disk, although S3 was meant.
    #[error("files.store has an endpoint or a key, but no bucket")]
    BucketMissing,
    /// The key of recordings has no meaning here.
    #[error("files.store.keep is for recordings; files.cache_bytes keeps files on this node")]
    Keep,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key and the cause.
    pub fn check(&self) -> Result<(), ConfigError> {
        for (key, seconds, min) in [
            ("node_lost_after_s", self.node_lost_after_s.unwrap_or(1), 1),
            ("limits.unused_s", self.limits.unused_s, 1),
            ("limits.unreferenced_s", self.limits.unreferenced_s, 0),
        ] {
            if !(min..=TIME_S_MAX).contains(&seconds) {
                return Err(ConfigError::Time { key, min });
            }
        }
        if self.store.keep {
            return Err(ConfigError::Keep);
        }
        self.bucket().map(drop)
    }

    /// Where and how the store keeps chat's files, on a node with this `data` folder.
    ///
    /// # Errors
    /// The bucket's settings are invalid.
    pub fn volume(
        &self,
        storage: &cluster_store::Config,
        data: &Path,
    ) -> Result<VolumeSettings, ConfigError> {
        let usual_folder = data.join(Collection::Files.name());
        let reserve_bytes = self.limits.reserve_bytes;
        let usual = VolumeSettings::new(storage, self.folder.clone(), usual_folder, reserve_bytes);

        Ok(VolumeSettings {
            lost_after: self.node_lost_after_s.map_or(usual.lost_after, Duration::from_secs),
            bucket: self.bucket()?,
            ..usual
        })
    }

    fn bucket(&self) -> Result<Option<Bucket>, ConfigError> {
        let S3 { bucket, endpoint, access_key, .. } = &self.store;
        if !bucket.is_empty() {
            return Bucket::open(&self.store).map(Some).map_err(ConfigError::Store);
        }
        let is_unused = endpoint.is_empty() && access_key.is_empty();
        if is_unused { Ok(None) } else { Err(ConfigError::BucketMissing) }
    }
}

impl Limits {
    pub(crate) const fn lifetimes(&self) -> Lifetimes {
        Lifetimes {
            unused: Duration::from_secs(self.unused_s),
            unreferenced: Duration::from_secs(self.unreferenced_s),
        }
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            folder: PathBuf::new(),
            cache_bytes: 1024 * MIB,
            node_lost_after_s: None,
            store: S3::default(),
            limits: Limits::default(),
        }
    }
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            file_bytes_max: 100 * MIB,
            media_bytes_max: 28 * MIB,
            quota_bytes: 5 * 1024 * MIB,
            reserve_bytes: 512 * MIB,
            unused_s: DAY_S,
            unreferenced_s: DAY_S,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Config, Limits, S3};

    #[test]
    fn a_mistake_is_refused_by_its_key() {
        let usual = Config::default;
        assert!(usual().check().is_ok());
        let in_milliseconds = Limits { unused_s: 86_400_000, ..Limits::default() };
        let no_bucket = S3 { endpoint: "https://s3.example.org".into(), ..S3::default() };
        for (config, key) in [
            (Config { limits: in_milliseconds, ..usual() }, "files.limits.unused_s "),
            (Config { node_lost_after_s: Some(0), ..usual() }, "files.node_lost_after_s "),
            (Config { store: no_bucket, ..usual() }, "files.store "),
        ] {
            assert!(config.check().unwrap_err().to_string().starts_with(key), "{key}");
        }
    }
}
