//! The upload of an egress's screenshots to the bucket that its request has named.

use std::io;

use bytes::Bytes;
use platform_files::Bucket;
use platform_runtime::spawn;
use proto::{
    egress::{
        Egress, EgressCommand, EgressState, File, Thumbnails, command::EgressAction,
        export::ImageExport,
    },
    id::EgressId,
    time::LogTime,
};
use state_machine::egress::Egresses;
use tokio::{sync::mpsc, task::JoinHandle};

use crate::{buckets::Buckets, path_check::PathCheck, reporter::Reporter};

/// Images that wait for a slow bucket. Further ones are left out.
const WAITING_MAX: usize = 8;

/// Uploads images until it is finished.
pub(crate) struct ImageUploads {
    queue: mpsc::Sender<(u64, LogTime, Bytes)>,
    next_index: u64,
    uploader: JoinHandle<Thumbnails>,
}

struct Uploader {
    egress: EgressId,
    export: ImageExport,
    /// `None`: it is done, and `export` has the final prefix.
    path_check: Option<PathCheck>,
    /// `None`: this node's configuration lacks it.
    bucket: Option<Bucket>,
    reports: Reporter<Egresses>,
    has_failed: bool,
}

impl ImageUploads {
    /// Starts them, if the egress exports images.
    pub(crate) fn start(
        path_check: &PathCheck,
        egress: &Egress,
        buckets: &Buckets,
        reports: &Reporter<Egresses>,
    ) -> Option<Self> {
        let export = egress.spec.exports.images.clone()?;
        // How many an earlier holder took is not known, but it cannot have taken more than this.
        let next_index = if egress.state == EgressState::Starting {
            0
        } else {
            let passed = egress.holder?.since.since(egress.created_at);
            passed.as_secs() / egress.spec.screenshots?.every.as_secs().max(1) + 1
        };

        let uploader = Uploader {
            egress: egress.id.clone(),
            bucket: buckets.get(&export.bucket).cloned(),
            export,
            path_check: Some(path_check.clone()),
            reports: reports.clone(),
            has_failed: false,
        };
        let (queue, images) = mpsc::channel(WAITING_MAX);
        let uploader = spawn::task(uploader.run(next_index, images));
        Some(Self { queue, next_index, uploader })
    }

    /// Queues an image that was taken at a time.
    pub(crate) fn push(&mut self, at: LogTime, jpeg: Bytes) {
        if self.queue.try_send((self.next_index, at, jpeg)).is_err() {
            metrics::counter!("stoa_recording_upload_failures_total").increment(1);
        }
        self.next_index += 1;
    }

    /// Waits for the images in the queue, and returns those that are in the bucket.
    pub(crate) async fn finish(self) -> Thumbnails {
        drop(self.queue);
        self.uploader.await.unwrap_or_default()
    }
}

impl Uploader {
    async fn run(
        mut self,
        mut expected: u64,
        mut images: mpsc::Receiver<(u64, LogTime, Bytes)>,
    ) -> Thumbnails {
        let mut stored = Thumbnails::default();
        while let Some((index, at, jpeg)) = images.recv().await {
            // The queue had no room for those before it.
            if index != expected {
                self.report_loss(at);
            }
            expected = index + 1;

            match self.upload(index, at, jpeg).await {
                Ok(()) => stored = stored.and(Thumbnails { count: 1, first_at: at, last_at: at }),
                Err(error) => {
                    metrics::counter!("stoa_recording_upload_failures_total").increment(1);
                    tracing::warn!(egress = %self.egress, %error, "an image is not in its bucket");
                    self.report_loss(at);
                }
            }
        }
        stored
    }

    async fn upload(&mut self, index: u64, at: LogTime, jpeg: Bytes) -> io::Result<()> {
        let absent = || io::Error::other("this node's configuration lacks the bucket");
        let bucket = self.bucket.as_ref().ok_or_else(absent)?;
        let key_in = |export: &ImageExport| {
            format!("{}{}.jpeg", export.prefix, export.suffix.text(index, at))
        };

        if let Some(check) = &self.path_check {
            let wanted = key_in(&self.export);
            let checked = check.run(&self.export.bucket, bucket, Some((&wanted, &jpeg))).await?;
            if let Some(export) = checked.exports.images {
                self.export = export;
            }
            self.path_check = None;
            if checked.has_stored_image && wanted == key_in(&self.export) {
                return Ok(());
            }
        }
        bucket.put_bytes(&key_in(&self.export), jpeg, "image/jpeg").await
    }

    /// Notes the first loss in the egress's result.
    fn report_loss(&mut self, at: LogTime) {
        if !std::mem::replace(&mut self.has_failed, true) {
            let file = Box::new(File::gap(at.0, at, "an image could not be stored".to_owned()));
            let action = EgressAction::File { was: file.name.clone(), file };
            self.reports.send(EgressCommand { egress: self.egress.clone(), action });
        }
    }
}
