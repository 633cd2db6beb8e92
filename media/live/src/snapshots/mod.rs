//! Turns key frames into images with the step `snapshots`, and stores and announces each.
//!
//! Codemap: `sampler` chooses the frames.

mod sampler;

use std::{
    collections::BTreeMap,
    path::PathBuf,
    sync::atomic::{AtomicU64, Ordering},
    time::Duration,
};

use live_core::media::Unit;
use media_library::{
    Change,
    api::{Exemption, Permit, id},
};
use media_model::{
    Fault, FaultKind,
    asset::{AssetFile, AssetSource, FileRole, NewAsset},
    location::{MediaInput, MediaOutput, ObjectPath},
    step::{Snapshots, Step},
    task::FileNames,
    unit::{Position, Seconds, Timestamp},
};
use media_sandbox::Workspace;
use media_steps::{ExportNames, MadeFile, StepWork};
use state_machine::path_claims::PathWriter;
use tokio::sync::{OnceCell, mpsc};
use tokio_util::sync::CancellationToken;

use crate::{
    LiveSnapshot, LiveSnapshotTaken, LiveSnapshots, LiveTask,
    snapshots::sampler::Sampler,
    task::{
        job::Spec,
        node::{self, Node},
        notes::{Note, Notes},
    },
    watermark::images::Images,
};

const NAME: &str = "{taskId}/{streamId}_snapshot_{number}.{format}";
/// Key frames that wait for a worker.
const WAITING_MAX: usize = 8;
/// Snapshots in a row that may fail for a reason that does not pass.
const FAILURES_MAX: u32 = 5;
/// The snapshots of one asset. Further ones begin the next.
const PER_ASSET_MAX: u64 = 1_000;

/// A key frame as an MP4, and when it was live.
pub(crate) type KeyFrame = (Vec<u8>, Timestamp);

pub(crate) struct Snapshotter<'a> {
    node: &'a Node,
    spec: &'a Spec,
    asked: &'a LiveSnapshots,
    interval: Seconds,
    /// Makes the image of an input's first frame.
    step: Step,
    images: Images,
    /// By all attempts.
    taken: AtomicU64,
    /// What follows the names of exported images, once the task has claimed them.
    suffix: OnceCell<String>,
    notes: &'a Notes,
    cancel: &'a CancellationToken,
}

/// Takes the units of one connection.
pub(crate) struct KeyFrames {
    sampler: Sampler,
    queue: mpsc::Sender<KeyFrame>,
}

impl KeyFrames {
    /// The receiver gets a key frame after each `interval`.
    pub(crate) fn new(interval: Duration) -> (Self, mpsc::Receiver<KeyFrame>) {
        let (queue, waiting) = mpsc::channel(WAITING_MAX);
        (Self { sampler: Sampler::new(interval), queue }, waiting)
    }

    /// `at` gives the time at which the unit was live.
    pub(crate) fn push(&mut self, unit: &Unit, at: impl FnOnce() -> Timestamp) {
        if self.sampler.push(unit).is_some_and(|mp4| self.queue.try_send((mp4, at())).is_err()) {
            node::refusals().increment(1);
        }
    }
}

impl<'a> Snapshotter<'a> {
    /// Earlier attempts have `taken` so many. `None`: the task takes no snapshots.
    pub(crate) async fn new(
        node: &'a Node,
        spec: &'a Spec,
        taken: u64,
        notes: &'a Notes,
        cancel: &'a CancellationToken,
    ) -> Result<Option<Self>, Fault> {
        let (Some(asked), Some(snapshots)) = (&spec.task.snapshots, &spec.snapshots) else {
            return Ok(None);
        };
        let images = Images::fetch(node, spec, &snapshots.watermarks).await?;
        let interval = snapshots.interval.map(|it| it.of(Seconds(0.0))).unwrap_or_default();
        let at = vec![Position::At(Seconds(0.0))];
        let step = Step::Snapshots(Snapshots { at, interval: None, ..snapshots.clone() });
        let taken = AtomicU64::new(taken);
        let suffix = OnceCell::new();
        Ok(Some(Self { node, spec, asked, interval, step, images, taken, suffix, notes, cancel }))
    }

    /// The work ends when the key frames are dropped and all their snapshots are stored.
    pub(crate) fn start(&self) -> (KeyFrames, impl Future<Output = Result<(), Fault>>) {
        let (key_frames, waiting) = KeyFrames::new(self.interval.duration());
        (key_frames, self.run(waiting))
    }

    async fn run(&self, mut waiting: mpsc::Receiver<KeyFrame>) -> Result<(), Fault> {
        let mut failures = 0;
        while let Some((mp4, at)) = waiting.recv().await {
            let Err(fault) = self.take(&mp4, at).await else {
                failures = 0;
                continue;
            };
            failures += u32::from(!fault.kind.is_transient());
            if failures == FAILURES_MAX || fault.kind == FaultKind::Cancelled {
                return Err(fault);
            }
            tracing::warn!(task = self.spec.task.id, %fault, "a snapshot of a live task is lost");
        }
        Ok(())
    }

    async fn take(&self, mp4: &[u8], taken_at: Timestamp) -> Result<(), Fault> {
        let workspace = &self.node.sandbox.workspace(self.cancel.clone())?;
        let made = image_of(workspace, mp4, &self.step, &self.images.files).await?;
        let number = self.taken.load(Ordering::Relaxed);
        let bytes = tokio::fs::metadata(&made.path).await?.len();
        let mut snapshot = LiveSnapshot { number, bytes, taken_at, ..LiveSnapshot::default() };
        match &self.asked.output {
            Some(MediaOutput::Export(folder)) => {
                let suffix = self.suffix.get_or_try_init(|| self.claim(folder, &made)).await?;
                let object = snapshot.object.insert(self.object(folder, &made, number, suffix)?);
                snapshot.has_replaced = self.node.sources.exists(object).await?;
                self.node.sources.put(&made.path, object, &made.media_type).await?;
            }
            Some(MediaOutput::Library) | None => self.store(made, &mut snapshot).await?,
        }
        self.taken.store(number + 1, Ordering::Relaxed);
        self.notes.offer(Note::Snapshot(Box::new(snapshot.clone())));
        let LiveTask { id: task, stream, context, labels, .. } = self.spec.task.clone();
        let body = LiveSnapshotTaken { task, stream, context, labels, image: snapshot };
        self.node.announce(self.spec, node::SNAPSHOT, &body).await;
        Ok(())
    }

    /// Claims the path of the first image, which stands for all, and returns the suffix of their
    /// names. It is empty unless another task's images are there.
    async fn claim(&self, folder: &ObjectPath, made: &MadeFile) -> Result<String, Fault> {
        let Spec { task, scope, .. } = self.spec;
        let id = id::derived("", &[task.id.as_bytes()]);
        let writer = PathWriter { id, account: scope.key.clone() };
        let may_replace = !self.is_numbered() || ExportNames::are_literal(&self.asked.names);

        let first = self.object(folder, made, 0, "")?;
        let exists = self.node.sources.exists(&first).await?;
        let paths = std::slice::from_ref(&first);
        let occupied = if exists { paths } else { &[] };

        let is_granted = self.node.tasks.claim_paths(&writer, paths, occupied, may_replace).await?;
        Ok(if is_granted { String::new() } else { media_tasks::suffix_of(&writer) })
    }

    fn pattern(&self) -> &str {
        self.asked.names.main.as_deref().unwrap_or(NAME)
    }

    /// A name without `{number}` is always that of the newest snapshot.
    fn is_numbered(&self) -> bool {
        self.pattern().to_lowercase().contains("{number}")
    }

    fn object(
        &self,
        folder: &ObjectPath,
        made: &MadeFile,
        number: u64,
        suffix: &str,
    ) -> Result<ObjectPath, Fault> {
        let task = &self.spec.task;
        let names = ExportNames {
            patterns: FileNames { main: Some(self.pattern().into()), ..self.asked.names.clone() },
            folder: folder.path.clone(),
            input_name: task.stream.clone(),
            input_format: "live".into(),
            definition: self.asked.template.unwrap_or_default(),
            task_id: task.id.clone(),
            stream_id: task.stream.clone(),
            rand: id::random("").chars().skip(1).take(10).collect(),
            suffix: suffix.into(),
        };
        let path = names.main("snapshot", extension(made), self.is_numbered().then_some(number))?;
        Ok(ObjectPath { path, ..folder.clone() })
    }

    /// Adds it to the task's asset, whose original is its first snapshot.
    async fn store(&self, made: MadeFile, snapshot: &mut LiveSnapshot) -> Result<(), Fault> {
        let (library, Spec { task, scope, .. }) = (&self.node.library, self.spec);
        let series = (snapshot.number / PER_ASSET_MAX).to_be_bytes();
        // A task's id comes back with its idempotency key, once the task is forgotten.
        let created_at = task.created_at.0.to_be_bytes();
        let ids = id::AssetIds::derived(&[task.id.as_bytes(), &created_at, b"snapshots", &series]);
        let asset = library.known_id(ids).await?;
        let blob = library.blobs().store(&made.path).await?;
        let file = AssetFile {
            id: id::random("FI"),
            role: FileRole::Snapshot,
            name: format!("{}_snapshot_{}.{}", task.stream, snapshot.number, extension(&made)),
            media_type: made.media_type,
            info: made.info,
            at: Some(Seconds(self.spec.seconds_at(snapshot.taken_at))),
            ..AssetFile::default()
        };
        (snapshot.asset, snapshot.file) = (Some(asset.clone()), Some(file.id.clone()));
        let mut changes = Vec::new();
        if library.record(&asset).await.is_err() {
            let (name, context) = (format!("{} snapshots", task.stream), task.id.clone());
            let new = NewAsset { name, context, ..NewAsset::default() };
            let (id, role) = (id::derived("FI", &[asset.as_bytes()]), FileRole::Original);
            let original = AssetFile { id, role, at: None, ..file.clone() };
            let (scope, source) = (scope.clone(), AssetSource::Task);
            let permit = Permit::exempt(Exemption::UnderWay);
            changes.extend([
                Change::Create { id: asset.clone(), scope, asset: new, source, permit },
                Change::AddFile { asset: asset.clone(), file: original, blob: blob.clone() },
                Change::Uploaded { asset: asset.clone() },
            ]);
            if task.url.is_none() {
                let streams = [task.stream.clone()].into();
                changes.push(Change::ShowStreams { asset: asset.clone(), streams });
            }
        }
        changes.push(Change::AddFile { asset, file, blob });
        Ok(library.commit(changes).await?)
    }
}

/// Runs a step `snapshots` on a key frame. `inputs` are the images of its watermarks.
pub(crate) async fn image_of(
    workspace: &Workspace,
    mp4: &[u8],
    step: &Step,
    inputs: &BTreeMap<MediaInput, PathBuf>,
) -> Result<MadeFile, Fault> {
    let path = workspace.path("frame.mp4");
    tokio::fs::write(&path, mp4).await?;
    let source = &media_steps::probe(workspace, &path, "source").await?;

    let work = StepWork { workspace, source, pieces: &[], inputs, export: None };
    let made = media_steps::run(step, &work).await?.files.pop();
    made.ok_or_else(|| Fault::new(FaultKind::WorkerDied, "no image was made"))
}

fn extension(made: &MadeFile) -> &str {
    made.name.rsplit('.').next().unwrap_or_default()
}
