//! Backup and restore of the recordings that nodes have uploaded to the S3 bucket of `live.store`.
//!
//! A backup finds other files through the cluster's rows. These recordings have no rows, so it
//! lists and downloads them through a node. Screenshots and the outputs of egresses (*exports*)
//! count as recordings here. The *location*, the folder or bucket that holds the backups, gets:
//!
//! ```text
//! rows/TIME.uploaded   one backup's list of recordings and omissions, as JSON
//! uploaded/KEY         one version of a recording, shared by all backups that list it
//! ```
//!
//! # Invariants
//! - A recording that the node lists is copied, or is named in an *omission*. Left out silently are
//!   only one that was deleted since, and a `.m3u8` or `.jpeg` whose size has changed. A backup
//!   with omissions is still stored, but its command fails with "not whole", and prunes nothing.
//! - Trouble with the node or the recordings' bucket is an omission. Only an error of the location
//!   aborts the backup.
//! - A restore never replaces a recording in the bucket, and stops if it cannot tell.
//!
//! # Example
//! ```text
//!           the bucket has               downloaded   the backup lists
//! Monday    a.mp4, b.mp4 (5 MB)          both         a.mp4, b.mp4 (5 MB)
//! Tuesday   a.mp4, b.mp4 (grown, 8 MB)   b.mp4        a.mp4, b.mp4 (8 MB)
//! ```
//!
//! The location then has three versions. If `a.mp4` is deleted and Monday's backup is restored,
//! `a.mp4` is uploaded again, and `b.mp4` keeps its 8 MB.

use std::time::Duration;

use anyhow::Context as _;
use platform_files::{Bucket, Presence};
use reqwest::Method;

use super::{
    download::{self, Cause},
    encoding::Encoded,
    fetch::Copied,
    reader::{Reader, cannot_restore},
    to_bucket::{lacks_bucket, to_bucket},
    uploaded_list::{UploadedRecordings, shared_file},
    warn,
    writer::Writer,
};
use crate::{
    client::Client,
    export_key,
    model::{UploadedPage, UploadedRecording},
    output::{Progress, quantity},
};

/// How long a page of the listing may take. The node may need many requests to the bucket for it.
const PAGE_TIMEOUT: Duration = Duration::from_mins(10);

impl UploadedRecordings {
    /// Fills this list from the bucket, and copies the versions that the location lacks. `copied`
    /// counts those downloads. With `skips_other_folders`, the media in folders that no egress is
    /// known to have used is another program's. Fails only if the location cannot be written.
    pub(super) async fn back_up(
        &mut self,
        node: &Client,
        writer: &Writer<'_>,
        skips_other_folders: bool,
        copied: &mut Copied,
    ) -> anyhow::Result<()> {
        let progress = Progress::default();
        let mut next_cursor = Some(String::new());
        let mut skipped = 0;

        while let Some(cursor) = next_cursor {
            // A bucket that cannot be listed must not cost the backup of everything else.
            let page = match list_page(node, &cursor).await {
                Ok(page) => page,
                Err(error) => {
                    let omission = format!("the bucket of recordings was not listed: {error:#}");
                    self.omissions.push(omission);
                    break;
                }
            };
            next_cursor = page.next;
            skipped += page.skipped.unwrap_or(0);

            for recording in page.recordings.into_iter().chain(page.exports) {
                let saved = quantity(self.recordings.len(), "recording");
                progress.update(&format!("{saved} of the bucket"));
                match copy_recording(node, writer, &recording, copied).await? {
                    Ok(()) => self.recordings.push(recording),
                    // A version that has gone since the listing is no omission.
                    Err(Cause::Deleted) => {}
                    Err(cause) => {
                        self.omissions.push(format!("{} in the bucket: {cause}", recording.name));
                    }
                }
            }
        }

        drop(progress);

        // Unless the store has a folder of its own, the node skips media files in folders that no
        // egress is known to have used. Only the operator can tell whose they are.
        if skipped > 0 && !skips_other_folders {
            self.omissions.push(format!(
                "this backup leaves out {} in folders of the bucket that no egress has used since feature level 6. If the whole bucket is this cluster's, set live.store.folder to \"/\". If they are another program's, add --skip-other-folders",
                quantity(skipped, "media file")
            ));
        }
        Ok(())
    }

    /// Uploads the listed recordings that `bucket` lacks. `None`: `live.store` is not configured.
    ///
    /// Returns the faults, which fail a restore without `--force`: the backup's omissions, and a
    /// line for each recording that has no bucket to go to, or whose file is needed but missing or
    /// damaged. A bucket that does not answer is an error even with `--force`, since it may hold a
    /// newer recording.
    pub(super) async fn restore(
        &self,
        reader: &Reader,
        bucket: Option<&Bucket>,
    ) -> anyhow::Result<Vec<String>> {
        let mut faults = self.omissions.clone();
        for recording in &self.recordings {
            let Some(bucket) = bucket else {
                faults.push(lacks_bucket(&recording.name, "live.store"));
                continue;
            };
            let (bucket, name) = bucket.locate(&recording.name);

            // A recording that is there may be a longer version, or a later one of that name.
            let presence = bucket.presence(name).await;
            let presence = presence.with_context(|| format!("restoring {}", recording.name))?;
            if let Presence::Present(bytes) = presence {
                if bytes < recording.bytes {
                    warn(&format!(
                        "{} is shorter than in the backup, and was left as it is. If it is damaged, delete it and restore again into an empty data folder",
                        bucket.location(name)
                    ));
                }
                continue;
            }

            let file = shared_file(recording, &reader.encoding);
            if let Err(flaw) = to_bucket(reader, &file, &bucket, name, presence).await? {
                let shown = format!("{} ({})", reader.location.show(&file.key), recording.name);
                faults.push(cannot_restore(&shown, &flaw));
            }
        }
        Ok(faults)
    }
}

/// The page of the bucket's listing after `cursor`, which is empty for the first page. The node
/// makes cursors that need no escaping.
async fn list_page(node: &Client, cursor: &str) -> anyhow::Result<UploadedPage> {
    let path = format!("/v1/storage/uploaded?after={cursor}");
    let response = node.ask(Method::GET, &path, None, Some(PAGE_TIMEOUT)).await?;
    Ok(serde_json::from_slice(&response.bytes().await?)?)
}

/// Downloads a recording into the location, unless that has this version. The inner error says why
/// this recording was not copied. The outer error is the location's, and aborts the backup.
async fn copy_recording(
    node: &Client,
    writer: &Writer<'_>,
    recording: &UploadedRecording,
    copied: &mut Copied,
) -> anyhow::Result<Result<(), Cause>> {
    let file = shared_file(recording, writer.encoder.encoding());
    if writer.has(&file, recording.bytes) {
        return Ok(Ok(()));
    }

    let route = format!("/v1/storage/uploaded/{}", export_key::encode(&recording.name));
    let pieces = match download::request(node, &route).await {
        Ok(response) => download::pieces(response),
        Err(cause) => return Ok(Err(cause)),
    };

    // A listing has no checksum of the content, so only the size is compared.
    let check_size = |arrived: &Encoded| {
        if arrived.content_bytes == recording.bytes {
            Ok(())
        } else if export_key::is_rewritten(&recording.name) {
            // A running egress keeps rewriting its `.m3u8` and `.jpeg` files, which must not fail
            // the backup. The listed version is gone, so the file is left out.
            Err(Cause::Deleted)
        } else {
            Err(Cause::Failed("it changed during the backup".into()))
        }
    };
    Ok(writer.store(&file, pieces, check_size).await?.inspect(|()| copied.add(recording.bytes)))
}
