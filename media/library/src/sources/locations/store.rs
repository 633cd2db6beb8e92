//! The same operations on a bucket and on a folder.

use std::{
    io::{self, Read as _},
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use futures_util::{StreamExt as _, stream::BoxStream};
use platform_files::{Bucket, disk};
use platform_runtime::spawn;

use super::{
    Entry, OBJECTS_MAX, Skipped,
    folder::{self, Root},
    path::InnerPath,
};

/// Bytes that are copied between two chances to cancel.
const SLICE_BYTES: u64 = 32 << 20;
/// Always the same, because a bucket's key may lack the right to delete.
const WRITE_TEST: &str = ".stoa-write-test";
/// Another task may delete that file, and S3 denies an absent one to keys that may not list.
const WRITE_TESTS_MAX: usize = 3;

/// Where a location's files are.
pub(super) enum Store {
    Bucket(Bucket),
    Folder(PathBuf),
}

impl Store {
    pub(super) async fn describe(&self, path: &InnerPath) -> io::Result<Entry> {
        match self {
            Self::Bucket(bucket) => bucket.describe(&path.to_string()).await,
            Self::Folder(root) => {
                in_folder(root, path, |root, path| folder::describe(&root.read(path)?, path)).await
            }
        }
    }

    /// The first so many `bytes` of a file.
    pub(super) async fn read(
        &self,
        path: &InnerPath,
        bytes: u64,
    ) -> io::Result<BoxStream<'static, io::Result<bytes::Bytes>>> {
        match self {
            Self::Bucket(bucket) => Ok(bucket.read(&path.to_string(), 0, bytes).boxed()),
            Self::Folder(root) => {
                let file = in_folder(root, path, Root::read).await?;
                Ok(disk::read(file.into(), 0..bytes).await?.boxed())
            }
        }
    }

    pub(super) async fn put(
        &self,
        from: tokio::fs::File,
        path: &InnerPath,
        mime: &str,
        reserve_bytes: u64,
    ) -> io::Result<Entry> {
        let (name, folders) = path.names().split_last().ok_or(io::ErrorKind::IsADirectory)?;
        let root = match self {
            Self::Bucket(bucket) => {
                bucket.put_as(&path.to_string(), from, mime).await?;
                return self.describe(path).await;
            }
            Self::Folder(root) => root,
        };

        // The file comes from the node's own disk. A folder on another disk is the operator's to
        // fill.
        let source = from.metadata().await?;
        if tokio::fs::metadata(root).await?.dev() == source.dev() {
            disk::check_space(root, source.len(), reserve_bytes).await?;
        }

        let (name, folders, from) =
            (name.clone(), folders.to_vec(), Arc::new(from.into_std().await));
        let mut draft = in_folder(root, path, move |root, _| root.draft(&folders)).await?;
        loop {
            let from = Arc::clone(&from);
            let copy = move || {
                let copied = io::copy(&mut (&*from).take(SLICE_BYTES), &mut draft.file)?;
                Ok::<_, io::Error>((draft, copied))
            };
            let copied;
            (draft, copied) = spawn::blocking(copy).await??;
            if copied < SLICE_BYTES {
                let path = path.clone();
                return spawn::blocking(move || draft.publish(&name, &path)).await?;
            }
        }
    }

    pub(super) async fn test_write(&self, path: &InnerPath) -> io::Result<()> {
        match self {
            Self::Bucket(bucket) => {
                let name = path.join(WRITE_TEST).ok_or(io::ErrorKind::InvalidFilename)?.to_string();
                // Keys that may not read would replace a file unseen, and fail only afterwards.
                let mut denial = None;
                for _ in 0..WRITE_TESTS_MAX {
                    bucket.put(&name, tokio::fs::File::open("/dev/null").await?).await?;
                    denial = bucket.describe(&name).await.err().filter(Bucket::is_denial);
                    if denial.is_none() {
                        break;
                    }
                }
                let _ = bucket.delete(&name).await;
                denial.map_or(Ok(()), Err)
            }
            Self::Folder(root) => {
                in_folder(root, path, |root, path| root.draft(path.names()).map(drop)).await
            }
        }
    }

    /// `None` if there are too many. A folder's files must have been unchanged since `settled_ms`.
    pub(super) async fn list(
        &self,
        path: &InnerPath,
        settled_ms: u64,
    ) -> io::Result<Option<(Vec<Entry>, Skipped)>> {
        let found = match self {
            Self::Bucket(bucket) => {
                let found = bucket.list(&path.to_string(), "", OBJECTS_MAX + 1).await?;
                Some((found, Skipped::default()))
            }
            Self::Folder(root) => {
                in_folder(root, path, move |root, path| root.list(path, settled_ms)).await?
            }
        };
        Ok(found.filter(|(found, _)| found.len() <= OBJECTS_MAX))
    }
}

/// A root that is missing may be a mount that has not come up, so it is not reported as not found.
async fn in_folder<T: Send + 'static>(
    root: &Path,
    path: &InnerPath,
    work: impl FnOnce(Root, &InnerPath) -> io::Result<T> + Send + 'static,
) -> io::Result<T> {
    let (root, path) = (root.to_owned(), path.clone());
    spawn::blocking(move || work(Root::open(&root).map_err(io::Error::other)?, &path)).await?
}
