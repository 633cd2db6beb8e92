//! The section `[library.sources]`.

use std::{collections::BTreeSet, fmt, path::PathBuf};

use media_model::FieldError;
use platform_files::{Addressing, Bucket, S3};
use serde::{Deserialize, Serialize};

const NAME_BYTES_MAX: usize = 64;
/// Longer times were meant as milliseconds.
const FETCH_S_MAX: u64 = 86_400;
const SETTLE_S_MAX: u64 = 900;

/// The section `[library.sources]`.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub struct Config {
    /// The size of the largest file that is read from a URL, a bucket or a folder.
    pub bytes_max: u64,
    /// The longest time that the download of a URL may take, from 1 to 86400 seconds.
    pub fetch_s_max: u64,
    /// The seconds for which a folder's file must be unchanged before it is listed, at most 900.
    pub settle_s: u64,
    /// The folders that tasks may read, write and watch. Every node that names a folder must see
    /// the same files there.
    pub folders: Vec<FolderConfig>,
    /// The S3 buckets that tasks may read, write and watch.
    pub buckets: Vec<BucketConfig>,
}

/// An entry of `[[library.sources.folders]]`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct FolderConfig {
    /// The name that requests use, of 1 to 64 letters, digits, `-`, `_` or `.`. It is required,
    /// and unique among folders and buckets.
    pub name: String,
    /// The folder's absolute path. It is required.
    pub path: PathBuf,
    /// The API keys that may use the folder. Empty allows all but those of applications.
    pub keys: Vec<String>,
    /// Whether writing to the folder is refused.
    pub read_only: bool,
}

/// An entry of `[[library.sources.buckets]]`.
#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub struct BucketConfig {
    /// The name that requests use, of 1 to 64 letters, digits, `-`, `_` or `.`. It is required,
    /// and unique among folders and buckets.
    pub name: String,
    /// The store's URL, such as `https://s3.example.org`. Empty means Amazon's for the region.
    pub endpoint: String,
    /// Where requests name the bucket: `path`, `host` or `auto`, as in
    /// `library.storage.store.addressing`.
    pub addressing: Addressing,
    /// The bucket's region. Many stores take any.
    pub region: String,
    /// The bucket's name in the store. Empty means the same as `name`.
    pub bucket: String,
    /// The folder in the bucket outside of which callers see nothing. Empty means the whole
    /// bucket.
    pub folder: String,
    /// The id of the access key. Empty means the key of the `AWS_` variables, or the role of the
    /// pod, container or machine.
    pub access_key: String,
    /// The secret of the access key. Set both or neither.
    pub secret_key: String,
    /// The API keys that may use the bucket. Empty allows all but those of applications.
    pub keys: Vec<String>,
    /// Whether writing to the bucket is refused.
    pub read_only: bool,
}

impl Config {
    /// Checks the section.
    ///
    /// # Errors
    /// Names the key within the section, and the cause.
    pub fn check(&self) -> Result<(), FieldError> {
        for (key, value, range) in [
            ("bytes_max", self.bytes_max, 1..=1 << 50),
            ("fetch_s_max", self.fetch_s_max, 1..=FETCH_S_MAX),
            ("settle_s", self.settle_s, 0..=SETTLE_S_MAX),
        ] {
            if !range.contains(&value) {
                let cause = format!("must be {} to {}", range.start(), range.end());
                return Err(FieldError::new(key, cause));
            }
        }
        let mut names = BTreeSet::new();
        for (place, folder) in self.folders.iter().enumerate() {
            let key = |key| format!("folders[{place}].{key}");
            check_name(&folder.name, &mut names)
                .map_err(|cause| FieldError::new(key("name"), cause))?;
            if !folder.path.is_absolute() {
                return Err(FieldError::new(key("path"), "must be an absolute path"));
            }
        }
        for (place, bucket) in self.buckets.iter().enumerate() {
            let key = format!("buckets[{place}]");
            let named = check_name(&bucket.name, &mut names);
            named.map_err(|cause| FieldError::new("name", cause).within(&key))?;
            bucket.open().map_err(|error| error.within(&key))?;
        }
        Ok(())
    }
}

fn check_name<'a>(name: &'a str, taken: &mut BTreeSet<&'a str>) -> Result<(), &'static str> {
    let is_plain = name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-_.".contains(&byte));
    if !is_plain || !(1..=NAME_BYTES_MAX).contains(&name.len()) {
        return Err("must be 1 to 64 letters, digits, -, _ or .");
    }
    if taken.insert(name) { Ok(()) } else { Err("is the name of another folder or bucket") }
}

impl BucketConfig {
    /// The same with the bucket's name filled in.
    pub(crate) fn complete(&self) -> Self {
        let bucket = if self.bucket.is_empty() { &self.name } else { &self.bucket };
        Self { bucket: bucket.clone(), ..self.clone() }
    }

    pub(crate) fn open(&self) -> Result<Bucket, FieldError> {
        let Self { endpoint, region, bucket, folder, access_key, secret_key, .. } = self.complete();
        if !endpoint.is_empty() && crate::sources::http::parse(&endpoint).is_err() {
            return Err(FieldError::new("endpoint", "must begin with https:// or http://"));
        }
        if access_key.is_empty() != secret_key.is_empty() {
            return Err(FieldError::new("access_key", "and secret_key belong together"));
        }
        let s3 = S3 {
            endpoint,
            addressing: self.addressing,
            region,
            bucket,
            folder,
            access_key,
            secret_key,
            keep: false,
        };
        Bucket::open(&s3).map(Bucket::with_exact_keys).map_err(|error| FieldError::new("", error))
    }
}

/// Omits the secret.
impl fmt::Debug for BucketConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("BucketConfig").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Default for Config {
    fn default() -> Self {
        Self {
            bytes_max: 50 << 30,
            fetch_s_max: 6 * 3_600,
            settle_s: 5,
            folders: Vec::new(),
            buckets: Vec::new(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::{BucketConfig, Config, FolderConfig};

    #[test]
    fn a_mistake_is_refused_by_its_key() {
        let usual = Config::default;
        let folder = |name: &str, path: &str| FolderConfig {
            name: name.into(),
            path: path.into(),
            ..FolderConfig::default()
        };
        let bare = BucketConfig {
            name: "b".into(),
            endpoint: "s3.example.org".into(),
            ..BucketConfig::default()
        };
        assert!(Config { folders: vec![folder("in", "/srv")], ..usual() }.check().is_ok());
        for (config, key) in [
            (Config { settle_s: 5_000, ..usual() }, "settle_s"),
            (Config { folders: vec![folder("in", "srv")], ..usual() }, "folders[0].path"),
            (
                Config { folders: vec![folder("in", "/a"), folder("in", "/b")], ..usual() },
                "folders[1].name",
            ),
            (Config { buckets: vec![bare], ..usual() }, "buckets[0].endpoint"),
        ] {
            assert_eq!(config.check().unwrap_err().field, key);
        }
    }
}
