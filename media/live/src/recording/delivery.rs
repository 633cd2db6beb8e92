//! Takes a recorded file into the library, and exports it from there by a task.
//!
//! Every id follows from the file, so a delivery that was cut off can be repeated.

use std::{path::Path, time::Duration};

use live_core::utc::Utc;
use media_library::{
    Change,
    api::{Exemption, Permit, id},
};
use media_model::{
    Fault,
    asset::{AssetFile, AssetSource, AssetState, FileRole, NewAsset},
    audience::AUDIENCE_FILE,
    info::MediaInfo,
    live::{Record, RecordFormat},
    location::{MediaInput, MediaOutput, ObjectPath},
    step::StepKind,
    task::{NewStep, NewTask},
    unit::{Seconds, Timestamp},
};
use proto::{egress::model::is_off_air, recorded_file::RecordedFile};
use serde_json::{Map, Value, json};

use crate::{
    LiveFile, LiveRecord, LiveRecorded, LiveTask, audience,
    recording::{
        Purpose,
        names::{self, Variables},
        passages::{self, PIECE_KEPT_FOR},
        withholding,
    },
    task::{
        job::Spec,
        node::{self, Node, fault},
        notes::Notes,
    },
};

/// How often an asset that is being prepared is looked at.
const LOOK_EVERY: Duration = Duration::from_millis(250);
const SEGMENT: Seconds = Seconds(30.0);
/// A last piece that is shorter than this has no passage.
const PIECE_MS_MIN: u32 = 1_000;
/// The hexadecimal digits of `{rand}`.
const RAND_DIGITS: usize = 10;

pub(crate) struct Delivery<'a> {
    node: &'a Node,
    spec: &'a Spec,
    purpose: Purpose,
    recorded: &'a RecordedFile,
    /// Whether it is the first file of its task.
    is_first: bool,
    asset: String,
}

impl<'a> Delivery<'a> {
    pub(crate) fn new(
        node: &'a Node,
        spec: &'a Spec,
        purpose: Purpose,
        epoch: u64,
        recorded: &'a RecordedFile,
        is_first: bool,
    ) -> Self {
        let name = format!("{}{}", recorded.name, purpose.suffix());
        // A task's id comes back with its idempotency key, once the task is forgotten.
        let created_at = spec.task.created_at.0.to_be_bytes();
        let parts = [spec.task.id.as_bytes(), &created_at, &epoch.to_be_bytes(), name.as_bytes()];
        Self { node, spec, purpose, recorded, is_first, asset: id::derived("AS", &parts) }
    }

    /// Delivers and announces the file.
    ///
    /// # Errors
    /// It may succeed later. A failed export is no error: the file says so.
    pub(crate) async fn run(&self, path: &Path) -> Result<LiveFile, Fault> {
        self.store(path).await?;
        let (began, ms) = (self.recorded.began_at.0, self.recorded.duration_ms);
        let mut file = LiveFile {
            asset: Some(self.asset.clone()),
            bytes: self.recorded.bytes,
            duration: Seconds(f64::from(ms) / 1_000.0),
            started_at: Timestamp(began),
            finished_at: Timestamp(began.saturating_add(ms.into())),
            ..LiveFile::default()
        };
        if let (Some(asked), Some(record)) = (&self.spec.task.record, &self.spec.record)
            && let Some(MediaOutput::Export(_)) = asked.output
        {
            match self.export(asked, record).await? {
                Ok(object) => {
                    self.node
                        .library
                        .commit(vec![Change::Delete { asset: self.asset.clone() }])
                        .await?;
                    (file.asset, file.object) = (None, Some(object));
                }
                Err(fault) => file.fault = Some(Fault { log: Vec::new(), ..fault }),
            }
        }
        let LiveTask { id: task, stream, context, labels, .. } = self.spec.task.clone();
        let body = LiveRecorded { task, stream, context, labels, file };
        self.node.announce(self.spec, node::RECORDED, &body).await;
        Ok(body.file)
    }

    /// Starts the task of a piece, and leaves it to the attempt's journal. If that has ended, it
    /// waits for the passages itself.
    ///
    /// # Errors
    /// It may succeed later.
    pub(crate) async fn run_piece(&self, path: &Path, notes: Option<&Notes>) -> Result<(), Fault> {
        if self.recorded.duration_ms < PIECE_MS_MIN {
            return Ok(());
        }
        self.store(path).await?;
        let piece = passages::begin(self.node, self.spec, &self.asset, self.recorded).await?;

        if let Some(notes) = notes
            && notes.hand_over(piece.clone()).await
        {
            return Ok(());
        }
        let found = passages::outcome(self.node, self.spec, piece).await;
        passages::conclude(self.node, self.spec, &found).await;
        Ok(())
    }

    fn start_time(&self) -> String {
        Utc::from_unix_ms(self.recorded.began_at.0).compact()
    }

    async fn store(&self, path: &Path) -> Result<(), Fault> {
        let (library, task, asset) = (&self.node.library, &self.spec.task, &self.asset);
        if library.record(asset).await.is_ok() {
            return Ok(());
        }
        let blob = library.blobs().store(path).await?;
        let name = format!("{}_{}", task.stream, self.start_time());
        let (extension, media_type) = match self.recorded.name.ends_with(".m4a") {
            true => ("m4a", "audio/mp4"),
            false => ("mp4", "video/mp4"),
        };
        let file = AssetFile {
            id: id::derived("FI", &[asset.as_bytes()]),
            role: FileRole::Original,
            name: format!("{name}.{extension}"),
            media_type: media_type.into(),
            created_at: self.node.context.now(),
            ..AssetFile::default()
        };
        // The assets of tasks start no orchestrations.
        let (source, expires_at) = match self.purpose {
            // Such an asset names no stream, so only its source keeps it from the lower roles.
            Purpose::Files if is_off_air(&task.stream) => (AssetSource::Call, None),
            Purpose::Files => (AssetSource::Live, None),
            Purpose::Pieces => {
                (AssetSource::Task, Some((self.node.context.log.now() + PIECE_KEPT_FOR).into()))
            }
        };
        let new = NewAsset { name, context: task.id.clone(), expires_at, ..NewAsset::default() };
        let scope = self.spec.scope.clone();
        let permit = Permit::exempt(Exemption::UnderWay);
        let mut changes = vec![
            Change::Create { id: asset.clone(), scope, asset: new, source, permit },
            Change::AddFile { asset: asset.clone(), file, blob },
        ];
        if task.url.is_none() {
            let streams = [task.stream.clone()].into();
            changes.push(Change::ShowStreams { asset: asset.clone(), streams });
            changes.extend(self.reactions().await?);
            changes.extend(withholding::of_stream(&self.node.context, &task.stream, asset).await?);
        }
        changes.push(Change::Uploaded { asset: asset.clone() });
        Ok(library.commit(changes).await?)
    }

    /// The change that adds the likes and messages of the stream's viewers, if there were any.
    async fn reactions(&self) -> Result<Option<Change>, Fault> {
        let task = &self.spec.task;
        let call = audience::call_of(&self.node.context, &task.stream);
        let name = self.purpose.name(self.spec);
        let whole = audience::whole(self.recorded);
        let timeline = self.node.audience.timeline(&task.stream, call.as_ref(), &name, &whole);
        let Some(timeline) = timeline else { return Ok(None) };
        let added = audience::file::add(&self.node.library, &self.asset, AUDIENCE_FILE, &timeline);
        added.await.map(Some)
    }

    /// The outer error may pass; the inner one is the export's result.
    async fn export(
        &self,
        asked: &LiveRecord,
        record: &Record,
    ) -> Result<Result<ObjectPath, Fault>, Fault> {
        let (tasks, scope) = (&self.node.tasks, &self.spec.scope);
        let info = loop {
            let asset = self.node.library.record(&self.asset).await?.asset;
            match (asset.state, asset.fault) {
                (AssetState::Failed, Some(fault)) => return Ok(Err(fault)),
                (AssetState::Ready | AssetState::Failed, _) => {
                    break asset.info.unwrap_or_default();
                }
                (AssetState::Uploading | AssetState::Preparing, _) => {
                    tokio::time::sleep(LOOK_EVERY).await;
                }
            }
        };
        let variables = Variables {
            task: &self.spec.task.id,
            stream: &self.spec.task.stream,
            definition: asked.template.unwrap_or_default(),
            rand: self.asset.get(self.asset.len() - RAND_DIGITS..).unwrap_or_default(),
            later: (!self.is_first).then(|| self.start_time()),
        };
        let step = NewStep {
            parameters: parameters(record, &info),
            output: asked.output.clone(),
            names: names::resolve(&asked.names, &variables),
            ..NewStep::new(StepKind::Transcode, None)
        };
        let new = NewTask::new(MediaInput::Asset(self.asset.clone()), vec![step]);
        let new = NewTask { context: self.spec.task.id.clone(), ..new };
        let id = id::derived("TK", &[self.asset.as_bytes()]);
        let task = match tasks.create_follow_up(scope, &id, new).await.map_err(fault) {
            Ok((task, _)) => task,
            Err(fault) if fault.kind.is_transient() => return Err(fault),
            Err(fault) => return Ok(Err(fault)),
        };
        let task = tasks.until_ended(scope, task).await.map_err(fault)?;
        let step = task.steps.into_iter().next();
        let object = step.as_ref().and_then(|step| step.files.first()?.object.clone());
        Ok(object.ok_or_else(|| step.and_then(|step| step.fault).unwrap_or_else(Fault::cancelled)))
    }
}

/// Those of the step `transcode`. It copies what players of the format take, and encodes the rest.
fn parameters(record: &Record, info: &MediaInfo) -> Map<String, Value> {
    let video = info.video.iter().all(|video| matches!(video.codec.as_str(), "h264" | "hevc"));
    let audio = info.audio.iter().all(|audio| audio.codec == "aac");
    let codec =
        |is_kept: bool, other: &str| json!({ "codec": if is_kept { "copy" } else { other } });
    let mut parameters = Map::from_iter([
        ("container".into(), json!(record.format)),
        ("video".into(), codec(video, "h264")),
        ("audio".into(), codec(audio, "aac")),
        ("removeVideo".into(), info.video.is_empty().into()),
    ]);
    if record.format == RecordFormat::Hls {
        parameters
            .insert("segmentDuration".into(), json!(record.segment_duration.unwrap_or(SEGMENT)));
    }
    parameters
}
