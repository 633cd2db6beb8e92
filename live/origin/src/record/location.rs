//! Where a recording is, and its bytes from there.
//!
//! A file moves from the folder to the catalog, and from there to the bucket. Every search goes in
//! that order, so that it cannot miss a file that moves meanwhile.

use std::{fs::File, io, ops::Range, pin::pin, sync::Arc};

use futures_util::{StreamExt as _, TryStreamExt as _};
use platform_files::{Bucket, disk};
use tokio::io::AsyncWriteExt as _;

use super::{Catalog, Pieces, RecordingsInner, RemoteFile, StoredFile, files::JOINING};

/// Where a file is.
#[derive(Clone, Debug)]
pub(super) enum Location {
    /// In this node's folder, finished or growing.
    Folder(String),
    /// In the catalog.
    Stored(StoredFile),
    /// Growing on another node.
    Remote(RemoteFile),
    /// In the bucket.
    Bucket(String),
}

impl Location {
    /// The file's name.
    pub(super) fn name(&self) -> &str {
        match self {
            Self::Folder(name) | Self::Bucket(name) => name,
            Self::Stored(stored) => &stored.file.name,
            Self::Remote(remote) => &remote.name,
        }
    }
}

impl RecordingsInner {
    /// Where the finished file with this name is. The bucket is not asked whether it has it.
    pub(super) async fn find(&self, name: &str) -> io::Result<Location> {
        let is_here = tokio::fs::try_exists(self.config.folder.join(name)).await?;
        let stored = match self.catalog() {
            Some(catalog) => catalog.find(name).await?,
            None => None,
        };
        // A file in the folder whose name the catalog has is the same, or is about to be renamed.
        match stored {
            Some(stored) => Ok(Location::Stored(stored)),
            None if is_here => Ok(Location::Folder(name.to_owned())),
            None => self.bucket().map(|_| Location::Bucket(name.to_owned())),
        }
    }

    /// The length of a file.
    pub(super) async fn len(&self, location: &Location) -> io::Result<u64> {
        match location {
            Location::Folder(name) => {
                Ok(tokio::fs::metadata(self.config.folder.join(name)).await?.len())
            }
            Location::Stored(stored) => Ok(stored.file.bytes),
            Location::Remote(remote) => self.required_catalog()?.remote_len(remote).await,
            Location::Bucket(name) => self.bucket()?.len(name).await,
        }
    }

    /// A range of a file.
    pub(super) async fn read(&self, location: &Location, range: Range<u64>) -> io::Result<Pieces> {
        let name = match location {
            Location::Folder(name) => {
                let file = tokio::fs::File::open(self.config.folder.join(name)).await?;
                return Ok(disk::read(file, range).await?.boxed());
            }
            Location::Remote(remote) => {
                return Ok(self.required_catalog()?.read_remote(remote, range));
            }
            Location::Stored(stored) => {
                match self.required_catalog()?.read(stored, range.clone()).await {
                    Err(_) if stored.is_uploaded && self.store.is_some() => &stored.file.name,
                    pieces => return pieces,
                }
            }
            Location::Bucket(name) => name,
        };
        Ok(self.bucket()?.read(name, range.start, range.end).boxed())
    }

    /// A small range of a file, in memory.
    pub(super) async fn read_whole(
        &self,
        location: &Location,
        range: Range<u64>,
    ) -> io::Result<Vec<u8>> {
        let pieces: Vec<_> = self.read(location, range).await?.try_collect().await?;
        Ok(pieces.concat())
    }

    /// A file to read from this node's disk.
    pub(super) async fn open(&self, location: &Location) -> io::Result<File> {
        match location {
            Location::Folder(name) => {
                Ok(tokio::fs::File::open(self.config.folder.join(name)).await?.into_std().await)
            }
            Location::Stored(stored) => self.required_catalog()?.open(stored).await,
            Location::Remote(_) | Location::Bucket(_) => self.fetch(location).await,
        }
    }

    /// Copies a file into one without a name: whatever happens, it is gone once it is closed.
    async fn fetch(&self, location: &Location) -> io::Result<File> {
        let len = self.len(location).await?;
        let _room = self.config.reserve.take(len)?;

        let claim = self.claims.claim(&format!(".fetched{JOINING}")).await;
        let path = self.config.folder.join(&claim.name);
        let mut options = tokio::fs::OpenOptions::new();
        let options = options.read(true).write(true).create(true).truncate(true);
        let mut file = options.open(&path).await?;
        tokio::fs::remove_file(&path).await?;
        drop(claim);

        let mut pieces = pin!(self.read(location, 0..len).await?);
        while let Some(piece) = pieces.try_next().await? {
            file.write_all(&piece).await?;
        }
        file.flush().await?;
        Ok(file.into_std().await)
    }

    pub(super) fn required_catalog(&self) -> io::Result<Arc<dyn Catalog>> {
        self.catalog().ok_or_else(|| io::ErrorKind::NotFound.into())
    }

    fn bucket(&self) -> io::Result<&Bucket> {
        self.store.as_ref().ok_or_else(|| io::ErrorKind::NotFound.into())
    }
}

/// Runs a search and its read once more if the file has moved between the two.
pub(super) async fn retry_if_moved<T, F: Future<Output = io::Result<T>>>(
    attempt: impl Fn() -> F,
) -> io::Result<T> {
    match attempt().await {
        Err(error) if error.kind() == io::ErrorKind::NotFound => {}
        found => return found,
    }
    attempt().await
}
