//! Makes a recording play as soon as its stream has ended.
//!
//! The recorder keeps its file open while the encoder may come back, and so the asset stays open
//! too. It gets a copy of that file and is prepared ahead. If nothing follows, these files are the
//! final ones, and players never notice that the asset became ready.
//!
//! A recording that an orchestration will protect is not prepared ahead, so it does not play yet.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use live_origin::record::Interruption;
use media_library::{AssetRecord, Change, StoredFile};
use media_model::{
    Fault, FaultKind,
    asset::{AssetFile, AssetState},
    step::Step,
};
use media_sandbox::{Sandbox, Workspace};
use media_steps::{MadeFile, StepWork};
use media_tasks::Tasks;
use platform_runtime::spawn;
use tokio::{
    sync::{Semaphore, broadcast},
    task::JoinSet,
};

use crate::recorded_assets::{pieces::Pieces, rules};

/// An encoder that reconnects at once costs no copy.
const RECONNECT_WITHIN: Duration = Duration::from_secs(1);
/// Recordings that are copied and prepared at once. Others wait.
const PREPARING_MAX: usize = 4;
/// The label of `stoa_library_refused_total` for interruptions that found the queue full.
const REFUSAL: &str = "recordings";

pub(crate) struct Interruptions {
    pieces: Arc<Pieces>,
    sandbox: Sandbox,
    tasks: Tasks,
    turns: Semaphore,
}

impl Interruptions {
    pub(crate) fn new(pieces: Arc<Pieces>, sandbox: Sandbox, tasks: Tasks) -> Arc<Self> {
        refusals().increment(0);
        Arc::new(Self { pieces, sandbox, tasks, turns: Semaphore::new(PREPARING_MAX) })
    }

    /// Runs until it is dropped. What fails here is done when the recording is over.
    pub(crate) async fn follow(self: Arc<Self>, mut all: broadcast::Receiver<Arc<Interruption>>) {
        let mut running = JoinSet::new();
        loop {
            match all.recv().await {
                Ok(one) if self.pieces.takes(&one.file.source) => {
                    running.spawn(spawn::boxed(Arc::clone(&self).handle(one)));
                }
                Ok(_) => {}
                Err(broadcast::error::RecvError::Lagged(missed)) => refusals().increment(missed),
                Err(broadcast::error::RecvError::Closed) => return,
            }
            while running.try_join_next().is_some() {}
        }
    }

    async fn handle(self: Arc<Self>, interruption: Arc<Interruption>) {
        let waiting = async {
            tokio::time::sleep(RECONNECT_WITHIN).await;
            self.turns.acquire().await
        };
        let Some(_turn) = interruption.over.run_until_cancelled(waiting).await else { return };
        match self.make_playable(&interruption).await {
            Err(fault) if !interruption.over.is_cancelled() => {
                let name = &interruption.file.name;
                tracing::info!(name, %fault, "a recording does not play until it is finished");
            }
            Ok(()) | Err(_) => {}
        }
    }

    async fn make_playable(&self, interruption: &Arc<Interruption>) -> Result<(), Fault> {
        let (Interruption { file, over, .. }, library) = (&**interruption, &self.pieces.library);
        library.blobs().require_room(file.bytes)?;
        let copy = interruption.finished_copy().await?;
        let asset = self.pieces.add_provisional(file, &copy, over).await?;
        let before = library.record(&asset).await?;
        if self.tasks.will_withhold(&before).await? {
            return Ok(());
        }

        let workspace = self.sandbox.workspace(over.child_token())?.short(true);
        let made = self.prepare(&before, &workspace).await?;
        // Callers may have edited the asset meanwhile.
        let now = library.record(&asset).await?;
        if !now.originals().map(|it| &it.file.id).eq(before.originals().map(|it| &it.file.id)) {
            return Ok(());
        }
        let unchanged = vec![
            Change::RequireState { asset: asset.clone(), state: AssetState::Uploading },
            Change::RequireVersion { asset, version: now.asset.version },
        ];
        Ok(library.commit([unchanged, made].concat()).await?)
    }

    /// Does the step `prepare`, and returns the changes that add its results.
    async fn prepare(
        &self,
        record: &AssetRecord,
        workspace: &Workspace,
    ) -> Result<Vec<Change>, Fault> {
        let (blobs, asset) = (self.pieces.library.blobs(), &record.asset.id);
        // Workers must not be able to write to the pieces, which share their bytes with blobs.
        let folder = self.sandbox.workspace(workspace.cancel().clone())?;
        let mut paths = Vec::new();
        for StoredFile { file, blob, .. } in record.originals() {
            let path = folder.path(&file.id);
            blobs.materialise(blob, &path).await?;
            paths.push(path);
        }
        let (Some(first), Some((path, pieces))) = (record.originals().next(), paths.split_first())
        else {
            return Err(Fault::new(FaultKind::NotMedia, "the asset has no original"));
        };
        if !pieces.is_empty() {
            blobs.require_room(record.asset.bytes)?;
        }
        let mut source = media_steps::probe(workspace, path, "source").await?;
        source.is_recording = true;
        let inputs = &BTreeMap::new();
        let work = StepWork { workspace, source: &source, pieces, inputs, export: None };
        let outcome = media_steps::run(&Step::Prepare, &work).await?;
        let mut changes = vec![Change::DescribeFile {
            asset: asset.clone(),
            file: first.file.id.clone(),
            info: source.info,
            playable: outcome.source_is_playable,
        }];
        for MadeFile { path, name, role, media_type, info, playable, .. } in outcome.files {
            let blob = blobs.store(&path).await?;
            let sha256 = blob.sha256.clone();
            let file = AssetFile {
                role,
                name,
                media_type,
                sha256,
                info,
                playable,
                ..AssetFile::default()
            };
            let file = AssetFile { id: rules::provisional_id(asset, &file), ..file };
            changes.push(Change::AddFile { asset: asset.clone(), file, blob });
        }
        Ok(changes)
    }
}

fn refusals() -> metrics::Counter {
    metrics::counter!("stoa_library_refused_total", "reason" => REFUSAL)
}
