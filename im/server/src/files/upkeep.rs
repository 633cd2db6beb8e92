//! Removal of incomplete uploads and cached files whose rows have moved on. The store keeps the
//! copies.

use std::{io, sync::Arc, time::Duration};

use cluster_log::{Subscription, Update};
use cluster_store::stems_in;
use platform_runtime::spawn;
use state_chat::{
    files,
    files::{FileEvent, FileId, Files, Tombstone},
};
use tokio::{sync::Notify, time::timeout};

use crate::files::{
    failures::{Outcome, Step},
    service::Service,
};

/// The folders are compared with the rows this often, whatever happens.
const SWEEP_EVERY: Duration = Duration::from_hours(1);
/// The pause after the log did not answer.
const SWEEP_AGAIN_AFTER: Duration = Duration::from_secs(2);

/// Starts the tasks.
pub(crate) fn start(service: &Arc<Service>) {
    let gap = Arc::new(Notify::new());
    let events = service.context.log.subscribe::<Files>();
    spawn(service, sweep_when_needed(Arc::clone(service), Arc::clone(&gap)));
    spawn(service, follow(Arc::clone(service), events, gap));
}

fn spawn(service: &Service, task: impl Future<Output = ()> + Send + 'static) {
    service.upkeep.spawn(spawn::boxed(service.stopping.clone().run_until_cancelled_owned(task)));
}

/// Acts on each event, and notifies `gap` when some were skipped.
async fn follow(service: Arc<Service>, mut updates: Subscription<Files>, gap: Arc<Notify>) {
    loop {
        let Update::Events { events, is_local } = updates.next().await else {
            gap.notify_one();
            continue;
        };

        for event in events {
            match event {
                FileEvent::Stored(file) => remove_upload(&service, file).await,
                FileEvent::Copied => {}
                FileEvent::Gone(file, tombstone) => {
                    let has_expired = is_local && tombstone == Tombstone::UploadExpired;
                    Outcome::Expired.count(has_expired.into());

                    remove_upload(&service, file).await;
                    if let Err(error) = service.cache.remove(file).await {
                        service.failures.record(file, Step::Delete, &error);
                    }
                }
            }
        }
    }
}

/// Sweeps at the start, after lost events, and hourly.
async fn sweep_when_needed(service: Arc<Service>, gap: Arc<Notify>) {
    loop {
        let swept = sweep(&service).await;
        if let Err(error) = &swept {
            tracing::debug!(%error, "uploads were not compared with their rows");
        }

        let pause = if swept.is_ok() { SWEEP_EVERY } else { SWEEP_AGAIN_AFTER };
        let _is_due = timeout(pause, gap.notified()).await;
    }
}

/// Sweeps, and fails if that leaves the upload of a file that was deleted before.
pub(crate) async fn erase_deleted(service: &Service) -> io::Result<()> {
    let log = &service.context.log;
    let folder = service.volume.uploads_folder();
    let mut deleted: Vec<FileId> = stems_in(folder.clone()).await?;
    log.linearizable().await.map_err(io::Error::other)?;
    let deleted = log.read(move |rows| {
        deleted.retain(|id| files::get(rows, *id).is_none());
        deleted
    });
    let deleted = deleted.await.map_err(io::Error::other)?;

    sweep(service).await?;
    let left: Vec<FileId> = stems_in(folder.clone()).await?;
    let Some(id) = left.iter().find(|id| deleted.contains(id)) else { return Ok(()) };
    Err(io::Error::other(format!("the upload {id} is still in {}", folder.display())))
}

/// Acts on what was deleted, stored or moved while this node did not hear of it.
async fn sweep(service: &Service) -> io::Result<()> {
    let log = &service.context.log;
    let uploads: Vec<FileId> = stems_in(service.volume.uploads_folder()).await?;
    if !uploads.is_empty() {
        log.linearizable().await.map_err(io::Error::other)?;
    }

    // On a log that has never had a file, the node was probably started on the wrong one.
    if !log.read(files::is_used).await.map_err(io::Error::other)? {
        return Ok(());
    }

    let may_delete = !uploads.is_empty() && service.volume.stamp_folder().await?;
    for id in uploads.into_iter().filter(|_| may_delete) {
        let file = log.read(move |rows| files::get(rows, id)).await.map_err(io::Error::other)?;
        if file.and_then(|file| Some(file.upload()?.node)) != Some(service.node) {
            remove_upload(service, id).await;
        }
    }

    for id in stems_in(service.cache.folder().into()).await? {
        if service.is_deleted(id).await {
            service.cache.remove(id).await?;
        }
    }
    Ok(())
}

/// Ends an upload's writer, and removes its bytes. One that is being stored removes them itself.
async fn remove_upload(service: &Service, file: FileId) {
    if let Ok(writer) = service.uploads.take_over(&file.to_string()).await
        && let Err(error) = writer.remove().await
    {
        service.failures.record(file, Step::Delete, &error);
    }
}
