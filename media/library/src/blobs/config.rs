//! The section `[library.storage]`.

use std::{
    path::{Path, PathBuf},
    time::Duration,
};

use cluster_store::{Collection, VolumeSettings};
use media_model::FieldError;
use platform_files::{Bucket, S3};
use serde::{Deserialize, Serialize};

/// Most copies of a blob.
const COPIES_MAX: usize = 5;
/// Longer times were meant as milliseconds.
const LOST_AFTER_S_MAX: u64 = 7 * 86_400;

/// The section `[library.storage]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The folder of this node's files. It must not be shared with another node. Empty means
    /// `library` in the data folder.
    pub folder: PathBuf,
    /// How many nodes keep a file if the cluster has so many, from 1 to 5. Give all nodes the same
    /// value. Unset means `storage.copies`.
    pub copies: Option<usize>,
    /// The seconds after which an unreachable node's copies are replaced, from 1 to 604800. Unset
    /// means `storage.node_lost_after_s`.
    pub node_lost_after_s: Option<u64>,
    /// The disk space that the library leaves free, so that the node can still write its state.
    pub reserve_bytes: u64,
    /// The S3 bucket that new files go to instead of the nodes' disks.
    pub store: S3,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        if self.copies.is_some_and(|copies| !(1..=COPIES_MAX).contains(&copies)) {
            return Err(FieldError::new("copies", format_args!("must be 1 to {COPIES_MAX}")));
        }
        if self.node_lost_after_s.is_some_and(|seconds| !(1..=LOST_AFTER_S_MAX).contains(&seconds))
        {
            let cause = format!("must be 1 to {LOST_AFTER_S_MAX} seconds");
            return Err(FieldError::new("node_lost_after_s", cause));
        }
        if self.store.keep {
            return Err(FieldError::new("store.keep", "is only for recordings of live streams"));
        }
        self.bucket().map(drop)
    }

    /// Where and how the store keeps the library, on a node with this `data` folder.
    ///
    /// # Errors
    /// The bucket's settings are invalid.
    pub fn volume(
        &self,
        storage: &cluster_store::Config,
        data: &Path,
    ) -> Result<VolumeSettings, FieldError> {
        let usual_folder = data.join(Collection::Library.name());
        let usual =
            VolumeSettings::new(storage, self.folder.clone(), usual_folder, self.reserve_bytes);

        Ok(VolumeSettings {
            copies: self.copies.or(usual.copies),
            lost_after: self.node_lost_after_s.map_or(usual.lost_after, Duration::from_secs),
            bucket: self.bucket()?,
            ..usual
        })
    }

    fn bucket(&self) -> Result<Option<Bucket>, FieldError> {
        let S3 { bucket, endpoint, access_key, .. } = &self.store;
        if !bucket.is_empty() {
            let bucket = Bucket::open(&self.store);
            return bucket.map(Some).map_err(|error| FieldError::new("store", error));
        }
        if endpoint.is_empty() && access_key.is_empty() {
            return Ok(None);
        }
        Err(FieldError::new("store.bucket", "is missing, although there is an endpoint or a key"))
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            folder: PathBuf::new(),
            copies: None,
            node_lost_after_s: None,
            reserve_bytes: 2 << 30,
            store: S3::default(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{Config, S3};

    #[test]
    fn a_mistake_is_refused_by_its_key() {
        let usual = Config::default;
        assert!(usual().check().is_ok());
        let no_bucket = S3 { endpoint: "https://s3.example.org".into(), ..S3::default() };
        for (config, key) in [
            (Config { copies: Some(0), ..usual() }, "copies"),
            (Config { node_lost_after_s: Some(3_600_000), ..usual() }, "node_lost_after_s"),
            (Config { store: no_bucket, ..usual() }, "store.bucket"),
        ] {
            assert_eq!(config.check().unwrap_err().field, key);
        }
    }
}
