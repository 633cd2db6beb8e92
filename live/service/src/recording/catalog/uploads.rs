//! Uploads from the catalog to the bucket of `live.store`.
//!
//! The node that added a file uploads it. When that node is out of reach, another one claims it.

use std::{io, time::Duration};

use cluster_log::Update;
use live_origin::record::{FileRetention, Recordings, retry_name};
use platform_files::{Bucket, Creation};
use proto::{level::Rule, recorded_file::RecordedFile};
use rooms_webhooks::WebhookKind;
use state_cluster::objects;
use state_machine::blobs;
use state_streams::recordings::{
    self, CatalogEntry, FileKind, Outcome, RecordingCommand, RecordingEvent, Upload,
};
use tokio::{sync::Notify, time::timeout};

use super::{ClusterCatalog, retention};

/// The pause after a round, unless a file is added.
const RETRY_AFTER: Duration = Duration::from_secs(5);
/// Entries that are read at once.
const PAGE_ENTRIES: usize = 256;
/// Failures after which a round ends: the bucket is down, and not one file at fault.
const FAILURES_MAX: usize = 8;

struct Uploader<'a> {
    catalog: &'a ClusterCatalog,
    bucket: &'a Bucket,
    keep: bool,
    retention: FileRetention,
}

/// Ends at once without a bucket.
pub(super) async fn run(catalog: &ClusterCatalog, recordings: &Recordings) {
    let Some(bucket) = recordings.bucket() else { return };
    let keep = recordings.config().store.as_ref().is_some_and(|store| store.keep);
    let uploader = Uploader { catalog, bucket, keep, retention: recordings.config().retention };
    let due = Notify::new();

    let mut updates = catalog.log.subscribe::<recordings::Recordings>();
    let follow = async {
        loop {
            let Update::Events { events, .. } = updates.next().await else { continue };
            if events.contains(&RecordingEvent::Uploaded) {
                recordings.on_bucket_changed();
            }
            if events.contains(&RecordingEvent::UploadDue(catalog.log.node())) {
                due.notify_one();
            }
        }
    };
    let upload = async {
        loop {
            for kind in FileKind::ALL {
                uploader.upload_pending(kind).await;
            }
            let _ = timeout(RETRY_AFTER, due.notified()).await;
        }
    };
    tokio::select! {
        () = follow => {}
        () = upload => {}
    }
}

impl Uploader<'_> {
    async fn upload_pending(&self, kind: FileKind) {
        let mut after: Option<CatalogEntry> = None;
        let mut failures = 0;
        while self.catalog.log.has_leader() {
            let page = self.catalog.rows(move |rows| {
                recordings::pending_uploads(rows, kind, after.as_ref(), PAGE_ENTRIES)
            });
            let page = page.await.unwrap_or_default();
            let Some(last) = page.last() else { return };
            after = Some(last.clone());

            for entry in page {
                let name = entry.file.name.clone();
                let Err(error) = self.upload_if_due(entry).await else { continue };
                metrics::counter!("stoa_recording_upload_failures_total").increment(1);
                // Finding: bucketFailing.
                tracing::warn!(name, %error, "S3 upload failed; will retry");
                failures += 1;
                if failures == FAILURES_MAX {
                    return;
                }
            }
        }
    }

    /// Uploads a file if it is this node's, or that of no node in reach.
    async fn upload_if_due(&self, entry: CatalogEntry) -> io::Result<()> {
        let log = &self.catalog.log;
        let Upload::Pending { node: holder, overwrites } = entry.upload else { return Ok(()) };
        if self.catalog.awaits_export(&entry.file.source) {
            return Ok(());
        }
        let node = log.node();
        let is_present = |other| log.reachable().contains(&other) && log.members().contains(&other);
        if holder.is_some_and(|holder| holder != node && is_present(holder)) {
            return Ok(());
        }

        // The page may be old by now. A deleted file has no row, and a lost one no bytes.
        let blob = entry.blob.clone();
        let row = self.catalog.rows(move |rows| {
            blobs::get(rows, &blob)
                .filter(|row| row.references > 0 && !objects::is_lost(rows, &blob))
        });
        let Some(row) = row.await? else { return Ok(()) };

        if holder != Some(node) {
            let claim =
                RecordingCommand::ClaimUpload { file: entry.version(), node, instead_of: holder };
            if self.catalog.submit(&claim).await? != Outcome::Done {
                return Ok(());
            }
        }

        let name = &entry.file.name;
        let file = self.catalog.open_blob(&entry.blob).await?;
        let creation = if overwrites {
            self.bucket.put(name, file).await.map(|()| Creation::Created)?
        } else {
            self.bucket.put_new(name, file, &row.sha256).await?
        };

        // Nothing in the bucket is ever replaced. The next round uploads it under its new name.
        let Some(to) = retry_name(creation, name, &row.sha256, log.now().0) else {
            return self.on_uploaded(entry).await;
        };
        self.catalog.submit(&RecordingCommand::Rename { file: entry.version(), to }).await.map(drop)
    }

    async fn on_uploaded(&self, entry: CatalogEntry) -> io::Result<()> {
        let name = &entry.file.name;
        let location = self.bucket.location(name);
        let expires = retention::period(self.retention, FileKind::of(name)).is_some()
            && self.catalog.log.level().has(Rule::BucketRetention);
        let file = entry.version();
        let uploaded = if expires {
            RecordingCommand::UploadedToExpire { file, location: location.clone(), keep: self.keep }
        } else {
            RecordingCommand::Uploaded { file, location: location.clone(), keep: self.keep }
        };
        match self.catalog.submit(&uploaded).await? {
            // The deletion was acknowledged while the upload was under way.
            Outcome::Deleted => self.bucket.delete_after_challenge(name).await?,
            Outcome::Done => {
                tracing::info!(name, location, "recording uploaded to S3");
                let file = RecordedFile { location, ..entry.file };
                self.catalog.webhooks.notify_recording(WebhookKind::RecordingStored, &file);
            }
            Outcome::Unchanged | Outcome::Listed(_) | Outcome::Extended(_) => {}
        }
        Ok(())
    }
}
