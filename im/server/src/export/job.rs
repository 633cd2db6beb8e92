//! One attempt at an export: announce its file, write it, store it, and clean up.

use std::{path::Path, sync::Arc};

use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, Worker},
};
use cluster_store::{ObjectId, Redundancy, Volume};
use platform_files::disk;
use proto::error::NodeError;
use state_chat::{
    exports,
    exports::{ExportCommand, ExportId, Exports, Stage, WriteExport},
    files::{FileId, Media, Part, Stored, Variant},
};
use state_cluster::objects::Record;
use tokio::sync::Semaphore;

use crate::export::{
    Section, account,
    archive::{Archive, disk_failure},
    calls,
    pages::Pages,
    relations, reports, uploads, writings,
};

/// Exports that a node writes at once. Each reads every message of the cluster.
const WRITING_MAX: usize = 1;

pub(crate) struct ExportWorker {
    log: LogClient,
    volume: Arc<Volume>,
    sections: Arc<[Section]>,
    turns: Semaphore,
}

impl Worker for ExportWorker {
    type Kind = WriteExport;

    /// A free node claims all that wait, and keeps them: giving some back would repeat their claims
    /// after every export. Later ones go to the other nodes.
    fn can_run(&self, _: &str, id: &ExportId) -> bool {
        let is_claimed = || id.job(&self.log.state()).is_some_and(|job| job.lease().is_some());
        (self.turns.available_permits() > 0 || is_claimed())
            && self.volume.reason_to_stand_aside().is_none()
    }

    async fn run(&self, attempt: Attempt<WriteExport>) -> AttemptEnd<WriteExport> {
        let Some(Ok(_turn)) = attempt.cancel.run_until_cancelled(self.turns.acquire()).await else {
            return AttemptEnd::Release;
        };
        let path = match self.volume.temporary().await {
            Ok(path) => path,
            Err(error) => return AttemptEnd::Retry(disk_failure(error).message),
        };

        let file = FileId(rand::random());
        let work = Box::pin(self.export(&attempt, file, &path));
        let outcome = attempt.cancel.run_until_cancelled(work).await;
        self.clean_up(file, &path).await;

        match outcome {
            Some(Ok(())) => AttemptEnd::Done(()),
            Some(Err(error)) => AttemptEnd::Retry(error.message),
            None => AttemptEnd::Release,
        }
    }
}

impl ExportWorker {
    pub(crate) fn new(log: LogClient, volume: Arc<Volume>, sections: Vec<Section>) -> Self {
        Self { log, volume, sections: sections.into(), turns: Semaphore::new(WRITING_MAX) }
    }

    async fn export(
        &self,
        attempt: &Attempt<WriteExport>,
        file: FileId,
        path: &Path,
    ) -> Result<(), NodeError> {
        let (log, id) = (&self.log, attempt.spec.clone());
        let export = log.read(move |rows| exports::get(rows, &id)).await?;
        if export.is_some_and(|export| matches!(export.stage, Stage::Ready(_))) {
            // The node before was lost just after it had finished.
            return Ok(());
        }

        let (id, epoch) = (attempt.spec.clone(), attempt.epoch);
        let uses_bucket = self.volume.writable_bucket().is_some();
        let begin = ExportCommand::Begin { id: id.clone(), epoch, file, uses_bucket };
        log.submit_until_applied::<Exports>(&begin).await?;

        let part = self.write(attempt, path).await?;
        let object = ObjectId::from(file);
        self.volume.keep(path, &object.part(part.variant)).await.map_err(disk_failure)?;

        let parts = [(&part).into()];
        let placement = if uses_bucket {
            self.volume.upload(&object, &parts).await.map(|()| None)?
        } else {
            Some(self.volume.replicate(&object, &parts, Redundancy::Required).await?)
        };

        let stored = Box::new(Stored {
            uploaded_bytes: part.bytes,
            parts: vec![part],
            media: Media::default(),
            nodes: placement.as_ref().map_or_else(Vec::new, |placement| placement.nodes.clone()),
        });
        Ok(log.submit_until_applied::<Exports>(&ExportCommand::Finish { id, file, stored }).await?)
    }

    /// Writes the ZIP file, and describes it.
    async fn write(&self, attempt: &Attempt<WriteExport>, path: &Path) -> Result<Part, NodeError> {
        let ExportId { user, requester } = attempt.spec.clone();
        let archive = Archive::create(path, Arc::clone(&self.volume), self.log.now()).await?;
        let mut pages = Pages { log: self.log.clone(), user, archive };

        account::write(&mut pages, &self.sections).await?;
        relations::write(&mut pages).await?;
        writings::write(&mut pages).await?;
        reports::write(&mut pages, requester).await?;
        calls::write(&mut pages).await?;
        uploads::write(&mut pages, &self.volume).await?;

        let bytes = pages.archive.finish().await?;
        let sha256 = disk::sha256(path).await.map_err(disk_failure)?;
        Ok(Part { variant: Variant::Original, mime: "application/zip".into(), bytes, sha256 })
    }

    /// Removes what this node need not keep. An export may have been deleted before its bytes
    /// arrived anywhere, and then no event removes them.
    async fn clean_up(&self, file: FileId, path: &Path) {
        if let Err(error) = disk::remove(path).await {
            // No finding: it only takes space.
            tracing::warn!(%error, "an unfinished export stays on disk until the next start");
        }

        let object = ObjectId::from(file);
        match self.volume.find(&object).await {
            Ok(Record::Deleted) => {
                self.volume.remove_copy(&object).await;
                self.volume.remove_from_bucket(&object).await;
            }
            Ok(Record::Stored(stored)) if stored.nodes().is_empty() => {
                self.volume.remove_copy(&object).await;
            }
            Ok(Record::Stored(_) | Record::Writing | Record::Unknown) | Err(_) => {}
        }
    }
}
