//! Recordings in the bucket of `live.store`. They have no rows, so a backup lists them itself.
//!
//! `rows/TIME.uploaded` is that list, as JSON. `uploaded/KEY` is one version of a recording.

use std::time::Duration;

use anyhow::Context as _;
use reqwest::Method;
use serde::{Deserialize, Serialize};
use storage_io::Bucket;

use super::{
    encoding::{Encoded, Encoding, checksum_text},
    fetch::{self, Cause, Copied},
    reader::{Flaw, Reader, SharedFile},
    restore::{cannot_restore, lacks_bucket, to_bucket},
    warn,
    writer::Writer,
};
use crate::{
    client::Client,
    export_key,
    model::{UploadedPage, UploadedRecording},
    output::{Progress, quantity},
};

pub(super) const UPLOADED: &str = "uploaded";
/// The time for one page of the list, which may take the node many requests to the bucket.
const LISTED_WITHIN: Duration = Duration::from_mins(10);

/// The recordings of the bucket that one backup has.
#[derive(Default, Serialize, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(super) struct UploadedRecordings {
    pub(super) recordings: Vec<UploadedRecording>,
    /// A sentence for each recording, in the bucket or in a node's folder, that the backup lacks.
    /// Its rows do not show these, so a later check could not find them.
    pub(super) omissions: Vec<String>,
    /// Tells a backup that has lost its manifest from one of 0.3.0, which never had one.
    #[serde(default)]
    pub(super) has_manifest: bool,
}

impl UploadedRecordings {
    /// The list of a new backup.
    pub(super) fn new() -> Self {
        Self { has_manifest: true, ..Self::default() }
    }

    pub(super) fn parse(json: &[u8]) -> Result<Self, Flaw> {
        serde_json::from_slice(json).map_err(|error| Flaw::Unreadable(error.into()))
    }

    /// Lists the bucket, and copies what the location lacks.
    pub(super) async fn fetch(
        &mut self,
        target: &Client,
        writer: &Writer<'_>,
        copied: &mut Copied,
    ) -> anyhow::Result<()> {
        let progress = Progress::default();
        let mut after = Some(String::new());
        let mut skipped = 0;

        while let Some(last) = after {
            // A bucket that cannot be listed must not cost the backup of everything else.
            let page = match page_after(target, &last).await {
                Ok(page) => page,
                Err(error) => {
                    let omission = format!("the bucket of recordings was not listed: {error:#}");
                    self.omissions.push(omission);
                    break;
                }
            };
            after = page.next;
            skipped += page.skipped.unwrap_or(0);

            for recording in page.recordings.into_iter().chain(page.exports) {
                let saved = quantity(self.recordings.len(), "recording");
                progress.update(&format!("{saved} of the bucket"));
                match copy(target, writer, &recording, copied).await? {
                    Ok(()) => self.recordings.push(recording),
                    Err(Cause::Deleted) => {}
                    Err(cause) => {
                        self.omissions.push(format!("{} in the bucket: {cause}", recording.name));
                    }
                }
            }
        }

        drop(progress);
        // This is no omission, because the files may be another program's.
        if skipped > 0 {
            warn(&format!(
                "this backup leaves out {} in folders of the bucket, because live.store.folder is empty. Outputs of egresses there need a backup of their own",
                quantity(skipped, "media file")
            ));
        }
        Ok(())
    }

    /// Such as ", and 3 recordings of the bucket"; empty if there are none.
    pub(super) fn as_clause(&self) -> String {
        match self.recordings.len() {
            0 => String::new(),
            count => format!(", and {} of the bucket", quantity(count, "recording")),
        }
    }

    pub(super) fn shared_files(&self, encoding: &Encoding) -> impl Iterator<Item = SharedFile> {
        self.recordings.iter().map(|recording| shared_file(recording, encoding))
    }

    /// Puts those into the bucket that it lacks, and returns a line for each that the backup lacks.
    pub(super) async fn restore(
        &self,
        reader: &Reader,
        bucket: Option<&Bucket>,
    ) -> anyhow::Result<Vec<String>> {
        let mut faults = self.omissions.clone();
        let bucket = bucket.map(Bucket::with_exact_names);
        for recording in &self.recordings {
            let Some(bucket) = &bucket else {
                faults.push(lacks_bucket(&recording.name, "live.store"));
                continue;
            };
            // A recording that is there may be a longer version, or a later one of that name.
            let found = bucket.len_if_visible(&recording.name).await;
            if let Some(bytes) = found.with_context(|| format!("restoring {}", recording.name))? {
                if bytes < recording.bytes {
                    warn(&format!(
                        "{} is shorter than in the backup, and was left as it is. If it is damaged, delete it and restore again into an empty data folder",
                        bucket.location(&recording.name)
                    ));
                }
                continue;
            }

            let file = shared_file(recording, &reader.encoding);
            if let Err(flaw) = to_bucket(reader, &file, bucket, &recording.name).await? {
                let shown = format!("{} ({})", reader.location.show(&file.key), recording.name);
                faults.push(cannot_restore(&shown, &flaw));
            }
        }
        Ok(faults)
    }
}

/// Each version of a recording has a file of its own, since older backups may list another.
pub(super) fn shared_file(recording: &UploadedRecording, encoding: &Encoding) -> SharedFile {
    let UploadedRecording { name, bytes, tag } = recording;
    let version = checksum_text(format!("{name}\n{bytes}\n{tag}").as_bytes());
    SharedFile { key: encoding.key(&format!("{UPLOADED}/{version}")), content: None }
}

/// Whether [`shared_file`] gives such names.
pub(super) fn is_recording_name(name: &str) -> bool {
    hex::decode(name).is_ok_and(|checksum| checksum.len() == 32)
}

async fn page_after(target: &Client, last: &str) -> anyhow::Result<UploadedPage> {
    let path = format!("/v1/storage/uploaded?after={last}");
    let answer = target.ask(Method::GET, &path, None, Some(LISTED_WITHIN)).await?;
    Ok(serde_json::from_slice(&answer.bytes().await?)?)
}

/// The outer error is of the location, and ends the backup.
async fn copy(
    target: &Client,
    writer: &Writer<'_>,
    recording: &UploadedRecording,
    copied: &mut Copied,
) -> anyhow::Result<Result<(), Cause>> {
    let file = shared_file(recording, writer.encoder.encoding());
    if writer.has(&file, recording.bytes) {
        return Ok(Ok(()));
    }

    let route = format!("/v1/storage/uploaded/{}", export_key::encode(&recording.name));
    let pieces = match fetch::request(target, &route).await {
        Ok(answer) => fetch::pieces(answer),
        Err(cause) => return Ok(Err(cause)),
    };
    let judge = |arrived: &Encoded| {
        if arrived.content_bytes == recording.bytes {
            Ok(())
        } else if export_key::is_rewritten(&recording.name) {
            // The listed version is gone, and a running egress must not fail the backup.
            Err(Cause::Deleted)
        } else {
            Err(Cause::Failed("it changed during the backup".into()))
        }
    };
    Ok(writer.store(&file, pieces, judge).await?.inspect(|()| copied.add(recording.bytes)))
}
