//! Ends uploads that have expired or lost their asset, and removes the bytes that they leave.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cluster_log::{Subscription, Update};
use state_library::library::{self, Library, Stage};
use state_machine::{
    Domain, blobs as rows,
    blobs::{BlobCommand, Blobs, Upload},
};
use tokio::time::sleep;

use crate::{
    api::Error,
    ingest::{
        active_upload::from_tus,
        counters::{Outcome, Way, count_end},
        service::Service,
    },
};

/// The shortest pause between two looks.
const TICK: Duration = Duration::from_secs(1);
/// While there are uploads they are looked at this often at least: the leader may have changed.
const PAUSE_MAX: Duration = Duration::from_secs(30);

/// Never ends, and does nothing while the cluster has no uploads.
pub(crate) async fn keep_tidy(service: Arc<Service>) {
    let log = &service.context.log;
    let (mut uploads, mut assets) = (log.subscribe::<Blobs>(), log.subscribe::<Library>());
    loop {
        let pause = sweep(&service).await.unwrap_or_else(|error| {
            tracing::debug!(%error, "uploads were not compared with their rows");
            Some(TICK)
        });
        // The assets' events are taken also without uploads: each that waits holds a whole state.
        let ends_an_upload = |event: &library::LibraryEvent| {
            pause.is_some() && matches!(event, library::LibraryEvent::Deleted(_))
        };
        tokio::select! {
            () = until(&mut uploads, |event| matches!(event, rows::BlobEvent::Upload(_))) => {}
            () = until(&mut assets, ends_an_upload) => {}
            () = sleep(pause.unwrap_or_default()), if pause.is_some() => {}
        }
        // One sweep serves all that happens meanwhile.
        sleep(TICK / 4).await;
        while uploads.try_next().is_some() || assets.try_next().is_some() {}
    }
}

async fn until<D: Domain>(updates: &mut Subscription<D>, is_wanted: impl Fn(&D::Event) -> bool) {
    while let Update::Events { events, .. } = updates.next().await {
        if events.iter().any(&is_wanted) {
            return;
        }
    }
}

/// Returns the pause before the next one; `None` if there are no uploads.
async fn sweep(service: &Service) -> Result<Option<Duration>, Error> {
    let log = &service.context.log;
    if log.read(rows::usage).await?.is_none() {
        return Ok(None);
    }
    // Listed before the rows are read, since a row comes before its bytes.
    let files = cluster_store::stems_in(service.uploads.folder().into()).await;
    let mut leftovers: BTreeSet<String> = files.map_err(from_tus)?.into_iter().collect();
    leftovers.extend(service.active_uploads.lock().keys().cloned());
    log.linearizable().await?;
    let with_stage = |view: &dyn proto::store::View| -> Vec<(Option<Stage>, Upload)> {
        let stage = |upload: &Upload| library::asset(view, &upload.asset).map(|asset| asset.stage);
        rows::uploads(view).into_iter().map(|upload| (stage(&upload), upload)).collect()
    };
    let mut pause = None;
    for (stage, upload) in log.read(with_stage).await? {
        let is_open = stage == Some(Stage::Uploading) && upload.expires_at > log.log_time();
        if !is_open && log.is_leader() {
            end(service, &upload, stage).await?;
        }
        if upload.node == log.node() {
            leftovers.remove(&upload.asset);
        }
        let left = upload.expires_at.since(log.log_time()).clamp(TICK, PAUSE_MAX);
        pause = Some(left.min(pause.unwrap_or(left)));
    }
    if leftovers.is_empty() || !service.blobs.stamp_folder().await.map_err(from_tus)? {
        return Ok(pause);
    }
    for asset in leftovers.iter().filter(|name| name.starts_with("AS_")) {
        let writer = service.uploads.take_over(asset).await.map_err(from_tus)?;
        service.active_uploads.lock().remove(asset);
        writer.remove().await.map_err(from_tus)?;
    }
    Ok(pause)
}

async fn end(service: &Service, upload: &Upload, stage: Option<Stage>) -> Result<(), Error> {
    if stage == Some(Stage::Uploading) {
        service.delete_incomplete(&upload.asset).await?;
    }
    service
        .context
        .submit::<Blobs>(&BlobCommand::EndUpload { asset: upload.asset.clone() })
        .await?;
    if matches!(stage, None | Some(Stage::Uploading)) {
        count_end(Way::Upload, Outcome::Abandoned);
    }
    Ok(())
}
