//! Where backups are kept. A *key* is a file's path within a location.

use std::{
    collections::BTreeMap,
    fs,
    io::{self, Read},
    path::{Path, PathBuf},
};

use anyhow::{Context as _, bail, ensure};
use axum::body::Bytes;
use futures_util::{StreamExt as _, stream::BoxStream};
use platform_files::{Bucket, S3, disk};
use tokio::runtime::Handle;

use super::local_file::LocalFile;

/// In a folder, where files lie until they are whole.
pub(super) const PARTIAL: &str = ".partial";

/// A folder, or a prefix in a bucket.
#[derive(Clone)]
pub(super) enum Location {
    Folder(PathBuf),
    Bucket(Bucket),
}

impl Location {
    /// Takes `s3://BUCKET/PREFIX` or a path. The store and its keys are in the `AWS_` variables.
    pub(super) fn parse(given: &Path) -> anyhow::Result<Self> {
        let text = given.to_string_lossy();
        if !is_url(given) {
            return Ok(Self::Folder(given.into()));
        }

        let s3 = parse_s3(&text, |name| std::env::var(name).ok().filter(|set| !set.is_empty()))?;
        let bucket = Bucket::open(&s3).with_context(|| format!("opening {text}"))?;
        Ok(Self::Bucket(bucket.with_exact_keys()))
    }

    /// The path or URL of a key, for the operator.
    pub(super) fn show(&self, key: &str) -> String {
        match self {
            Self::Folder(folder) => folder.join(key).display().to_string(),
            Self::Bucket(bucket) => bucket.location(key),
        }
    }

    /// The keys below a folder, at any depth, with their sizes.
    pub(super) async fn list(&self, below: &str) -> anyhow::Result<BTreeMap<String, u64>> {
        let listed = match self {
            Self::Folder(folder) => list_folder(folder, below),
            Self::Bucket(bucket) => {
                let files = bucket.list(below, "", usize::MAX).await;
                files.map(|files| files.into_iter().map(|file| (file.name, file.bytes)).collect())
            }
        };
        listed.with_context(|| format!("listing {}", self.show(below)))
    }

    /// A reader that blocks, and so must not be used on the reactor.
    pub(super) async fn open(&self, key: &str) -> io::Result<Box<dyn Read + Send>> {
        match self {
            Self::Folder(folder) => Ok(Box::new(fs::File::open(folder.join(key))?)),
            Self::Bucket(bucket) => {
                let pieces = bucket.read(key, 0, bucket.len(key).await?).boxed();
                Ok(Box::new(Download { runtime: Handle::current(), pieces, piece: Bytes::new() }))
            }
        }
    }

    /// A file to write, which [`Self::put`] then takes.
    pub(super) fn stage(&self, key: &str) -> io::Result<LocalFile> {
        match self {
            Self::Folder(folder) => {
                Ok(LocalFile::Partial(folder.join(PARTIAL).join(key.replace('/', "-"))))
            }
            Self::Bucket(_) => LocalFile::anonymous(),
        }
    }

    /// Stores a staged file durably. It appears whole or not at all.
    pub(super) async fn put(&self, key: &str, staged: &LocalFile) -> anyhow::Result<()> {
        let stored = async {
            let file = tokio::fs::File::open(staged.path()).await?;
            match self {
                Self::Folder(folder) => {
                    file.sync_all().await?;
                    move_into_place(staged.path(), &folder.join(key)).await
                }
                Self::Bucket(bucket) => bucket.put(key, file).await,
            }
        };
        stored.await.with_context(|| format!("writing {}", self.show(key)))
    }

    /// As [`Self::put`], for a list or a checksum.
    pub(super) async fn put_bytes(&self, key: &str, bytes: &[u8]) -> anyhow::Result<()> {
        let staged = self.stage(key)?;
        fs::write(staged.path(), bytes).with_context(|| format!("writing {}", self.show(key)))?;
        self.put(key, &staged).await
    }

    /// Deletes a file durably, if it is there.
    pub(super) async fn delete(&self, key: &str) -> anyhow::Result<()> {
        let deleted = match self {
            Self::Folder(folder) => remove_durably(&folder.join(key)).await,
            Self::Bucket(bucket) => bucket.delete(key).await,
        };
        deleted.with_context(|| format!("deleting {}", self.show(key)))
    }
}

/// Whether a path begins like `s3://…`, `sftp://…` or `host:…`. Nobody means a folder by that.
pub(super) fn is_url(given: &Path) -> bool {
    let text = given.to_string_lossy();
    let first = text.split('/').next().unwrap_or_default();
    first.split_once(':').is_some_and(|(before, after)| {
        // A name may have a time of day, whose minutes are no port.
        let digits = after.bytes().take_while(u8::is_ascii_digit).count();
        let has_hour = before.ends_with(|letter: char| letter.is_ascii_digit());
        let is_host = before == "s3" || before.contains(['@', '.']);
        is_host || !has_hour || digits != 2
    })
}

fn parse_s3(url: &str, variable: impl Fn(&str) -> Option<String>) -> anyhow::Result<S3> {
    let Some(place) = url.strip_prefix("s3://") else {
        // The rest may hold a password.
        let scheme = url.split(':').next().unwrap_or_default();
        bail!(
            "backups are kept in a folder or at s3://BUCKET/PREFIX, and \"{scheme}:…\" is neither"
        );
    };
    let (bucket, folder) = place.split_once('/').unwrap_or((place, ""));
    let is_letter = |letter: char| letter.is_ascii_alphanumeric() || "-._".contains(letter);
    ensure!(
        !bucket.is_empty() && bucket.chars().all(is_letter),
        "after s3:// comes the name of a bucket; its store and keys belong in the AWS_ variables"
    );

    let first_of = |names: &[&str]| names.iter().find_map(|name| variable(name));
    let endpoint = first_of(&["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL", "AWS_ENDPOINT"]);
    let region = first_of(&["AWS_REGION", "AWS_DEFAULT_REGION"]);
    // A guess could send the backup to another owner's bucket of that name.
    ensure!(
        endpoint.is_some() || region.is_some(),
        "nothing says which store has {url}: set AWS_ENDPOINT_URL, or AWS_REGION for Amazon's"
    );
    Ok(S3 {
        endpoint: endpoint.unwrap_or_default(),
        region: region.unwrap_or_default(),
        bucket: bucket.into(),
        folder: folder.into(),
        ..S3::default()
    })
}

fn list_folder(root: &Path, below: &str) -> io::Result<BTreeMap<String, u64>> {
    let entries = match fs::read_dir(root.join(below)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(BTreeMap::new()),
        entries => entries?,
    };

    let mut files = BTreeMap::new();
    for entry in entries {
        let key = format!("{below}/{}", entry?.file_name().to_string_lossy());
        match root.join(&key).metadata() {
            Ok(metadata) if metadata.is_dir() => files.extend(list_folder(root, &key)?),
            Ok(metadata) => drop(files.insert(key, metadata.len())),
            Err(error) if error.kind() == io::ErrorKind::NotFound => {}
            Err(error) => return Err(error),
        }
    }
    Ok(files)
}

/// Makes a synced file the one at `to`, durably.
pub(super) async fn move_into_place(from: &Path, to: &Path) -> io::Result<()> {
    disk::create_folder(to.parent().unwrap_or(to)).await?;
    tokio::fs::rename(from, to).await?;
    disk::sync_parent(to).await
}

async fn remove_durably(path: &Path) -> io::Result<()> {
    match tokio::fs::remove_file(path).await {
        Ok(()) => disk::sync_parent(path).await,
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        Err(error) => Err(error),
    }
}

/// A file of a bucket as a blocking reader, which is what age and zstd take.
struct Download {
    runtime: Handle,
    pieces: BoxStream<'static, io::Result<Bytes>>,
    piece: Bytes,
}

impl Read for Download {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        while self.piece.is_empty() {
            let Some(piece) = self.runtime.block_on(self.pieces.next()) else {
                // A stream must not be polled after its end.
                self.pieces = futures_util::stream::empty().boxed();
                return Ok(0);
            };
            self.piece = piece?;
        }
        let passed = self.piece.split_to(buffer.len().min(self.piece.len()));
        passed.as_ref().read(buffer)
    }
}

#[cfg(test)]
mod tests {
    use super::{is_url, parse_s3};

    #[test]
    fn what_looks_like_a_url_is_never_a_folder() {
        for url in [
            "s3://b/x",
            "s3:/b",
            "s3:b",
            "S3://b",
            "gs://b",
            "file:///x",
            "nas:/backup",
            "nas:backup",
            "me@nas:a/b",
            "nas1:9000/b",
            "10.0.0.1:80/b",
        ] {
            assert!(is_url(url.as_ref()), "{url}");
        }
        for path in ["backups", "/a/b:/c", "./s3:/b", "at-03:00/x"] {
            assert!(!is_url(path.as_ref()), "{path}");
        }
    }

    #[test]
    fn a_bucket_needs_its_name_and_a_store_that_is_named() {
        let region = |name: &str| (name == "AWS_REGION").then(|| "eu-west-1".to_owned());
        let s3 = parse_s3("s3://safe/of/stoa", region).unwrap();
        assert_eq!([s3.bucket, s3.folder, s3.region], ["safe", "of/stoa", "eu-west-1"]);

        let refusal = |url| parse_s3(url, region).unwrap_err().to_string();
        assert!(refusal("sftp://me:secret@host/x").ends_with("\"sftp:…\" is neither"));
        assert!(refusal("s3://key:secret@safe").contains("the name of a bucket"));
        assert!(refusal("s3://").contains("the name of a bucket"));
        assert!(parse_s3("s3://safe", |_| None).unwrap_err().to_string().contains("AWS_REGION"));
    }
}
