//! Recordings in the bucket of `live.store`. They have no rows, so a backup lists them itself.
//!
//! `rows/TIME.uploaded` is that list, as JSON. `uploaded/KEY` is one version of a recording, and
//! `uploaded/KEY.sha256` its checksum, which is written last.

use std::{
    collections::BTreeSet,
    io,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, bail};
use futures_util::stream;
use reqwest::Method;
use serde::{Deserialize, Serialize};
use storage_io::{Bucket, disk};
use tokio::{fs, io::AsyncWriteExt as _};

use super::{
    fetch::{self, Cause, Copied},
    folder::{Folder, entries, move_into_place},
};
use crate::{
    client::Client,
    model::{UploadedPage, UploadedRecording},
    output::{Progress, quantity},
};

const LIST_EXTENSION: &str = "uploaded";
const CHECKSUM_EXTENSION: &str = "sha256";
/// A checksum in hexadecimal. A shorter file was cut off while it was written.
const CHECKSUM_BYTES: u64 = 64;
/// The time for one page of the list, which may take the node many requests to the bucket.
const LISTED_WITHIN: Duration = Duration::from_mins(10);

/// The recordings of the bucket that one backup has.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct UploadedRecordings {
    recordings: Vec<UploadedRecording>,
    /// A sentence for each recording, in the bucket or in a node's folder, that the backup lacks.
    /// Its rows do not show these, so a later check could not find them.
    pub(super) omissions: Vec<String>,
}

impl UploadedRecordings {
    /// Copies those that the folder lacks.
    pub(super) async fn fetch(
        target: &Client,
        folder: &Folder,
        copied: &mut Copied,
    ) -> anyhow::Result<Self> {
        let progress = Progress::default();
        let mut saved = Vec::new();
        let mut omissions = Vec::new();
        let mut after = Some(String::new());

        while let Some(last) = after {
            // A bucket that cannot be listed must not cost the backup of everything else.
            let page = match page_after(target, &last).await {
                Ok(page) => page,
                Err(error) => {
                    omissions.push(format!("the bucket of recordings was not listed: {error:#}"));
                    break;
                }
            };
            after = page.next;

            for recording in page.recordings {
                progress.update(&format!("{} of the bucket", quantity(saved.len(), "recording")));
                match copy(target, folder, &recording, copied).await? {
                    Ok(()) => saved.push(recording),
                    Err(Cause::Deleted) => {}
                    Err(cause) => {
                        omissions.push(format!("{} in the bucket: {cause}", recording.name));
                    }
                }
            }
        }
        Ok(Self { recordings: saved, omissions })
    }

    /// Those of the backup with these rows.
    pub(super) fn read(rows: &Path) -> anyhow::Result<Self> {
        let list = list_path(rows);
        let reading = || format!("reading {}", list.display());
        let json = std::fs::read(&list).with_context(reading)?;
        serde_json::from_slice(&json).with_context(reading)
    }

    /// Stands in for a list that cannot be read.
    pub(super) fn unreadable(error: &anyhow::Error) -> Self {
        Self { recordings: Vec::new(), omissions: vec![format!("{error:#}")] }
    }

    /// Writes the list of the backup with these rows, durably.
    pub(super) async fn write(&self, rows: &Path) -> anyhow::Result<()> {
        Ok(write_synced(&list_path(rows), &serde_json::to_vec(self)?).await?)
    }

    /// Such as ", and 3 recordings of the bucket"; empty if there are none.
    pub(super) fn as_clause(&self) -> String {
        match self.recordings.len() {
            0 => String::new(),
            count => format!(", and {} of the bucket", quantity(count, "recording")),
        }
    }

    /// A line for each recording that is missing or has a wrong checksum.
    pub(super) async fn verify(&self, folder: &Folder) -> anyhow::Result<Vec<String>> {
        let mut faults = self.omissions.clone();
        for recording in &self.recordings {
            faults.extend(fault_of(&path_of(folder, recording).await?, recording).await);
        }
        Ok(faults)
    }

    /// Puts those into the bucket that it lacks, and returns a line for each that the backup lacks.
    pub(super) async fn restore(
        &self,
        folder: &Folder,
        bucket: Option<&Bucket>,
    ) -> anyhow::Result<Vec<String>> {
        let mut faults = self.omissions.clone();
        for recording in &self.recordings {
            let Some(bucket) = bucket else {
                bail!(
                    "the backup has recordings that were in S3: configure live.store, whose bucket may be a new one"
                );
            };
            // A recording that is there may be a longer version.
            if bucket.len(&recording.name).await.is_ok() {
                continue;
            }

            let path = path_of(folder, recording).await?;
            match fault_of(&path, recording).await {
                Some(fault) => faults.push(fault),
                None => bucket.put(&recording.name, fs::File::open(&path).await?).await?,
            }
        }
        Ok(faults)
    }
}

/// Deletes the recordings that none of the `kept` backups lists, and says how many.
pub(super) async fn prune(folder: &Folder, kept: &[PathBuf]) -> anyhow::Result<usize> {
    let mut needed = BTreeSet::new();
    for rows in kept {
        for recording in &UploadedRecordings::read(rows)?.recordings {
            needed.insert(path_of(folder, recording).await?);
        }
    }

    let mut deleted = 0;
    for path in entries(&folder.uploaded())? {
        if !needed.contains(&path.with_extension("")) {
            deleted += usize::from(path.extension().is_none());
            disk::remove(&path).await?;
        }
    }
    Ok(deleted)
}

/// The list that belongs to a file of rows.
pub(super) fn list_path(rows: &Path) -> PathBuf {
    rows.with_extension(LIST_EXTENSION)
}

async fn page_after(target: &Client, last: &str) -> anyhow::Result<UploadedPage> {
    let path = format!("/v1/storage/uploaded?after={last}");
    let answer = target.ask(Method::GET, &path, None, Some(LISTED_WITHIN)).await?;
    Ok(serde_json::from_slice(&answer.bytes().await?)?)
}

/// The outer error is of the folder's disk, and ends the backup.
async fn copy(
    target: &Client,
    folder: &Folder,
    recording: &UploadedRecording,
    copied: &mut Copied,
) -> anyhow::Result<Result<(), Cause>> {
    let path = path_of(folder, recording).await?;
    let checksum = path.with_extension(CHECKSUM_EXTENSION);
    let has_size = |path: &Path, bytes: u64| path.metadata().is_ok_and(|file| file.len() == bytes);
    if has_size(&checksum, CHECKSUM_BYTES) && has_size(&path, recording.bytes) {
        return Ok(Ok(()));
    }

    let route = format!("/v1/storage/uploaded/{}", recording.name);
    let pieces = match fetch::request(target, &route).await {
        Ok(answer) => fetch::pieces(answer),
        Err(cause) => return Ok(Err(cause)),
    };
    let partial = folder.partial_upload();
    let sha256 = match disk::write_hashed(&partial, pieces).await {
        Err(error) if fetch::is_interruption(&error) => {
            return Ok(Err(Cause::Failed(error.to_string())));
        }
        written => written.with_context(|| format!("writing {}", partial.display()))?,
    };
    if partial.metadata()?.len() != recording.bytes {
        return Ok(Err(Cause::Failed("it changed during the backup".into())));
    }

    move_into_place(&partial, &path).await?;
    write_synced(&checksum, hex::encode(sha256).as_bytes()).await?;
    copied.add(recording.bytes);
    Ok(Ok(()))
}

async fn fault_of(path: &Path, recording: &UploadedRecording) -> Option<String> {
    let expected = fs::read_to_string(path.with_extension(CHECKSUM_EXTENSION)).await.ok();
    let actual = disk::sha256(path).await.ok().map(hex::encode);
    let is_sound = actual.is_some() && actual == expected;
    (!is_sound)
        .then(|| format!("{} ({}): it is missing or damaged", path.display(), recording.name))
}

/// Each version of a recording has a file of its own, since older backups may list another.
async fn path_of(folder: &Folder, recording: &UploadedRecording) -> io::Result<PathBuf> {
    let UploadedRecording { name, bytes, tag } = recording;
    let version = format!("{name}\n{bytes}\n{tag}");
    let key = disk::digest(stream::iter([Ok(version.into())])).await?;
    Ok(folder.uploaded().join(hex::encode(key)))
}

async fn write_synced(path: &Path, bytes: &[u8]) -> io::Result<()> {
    let mut file = fs::File::create(path).await?;
    file.write_all(bytes).await?;
    file.flush().await?;
    file.sync_all().await?;
    disk::sync_parent(path).await
}
