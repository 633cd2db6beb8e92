//! Clips: a span of a running recording as an asset. Each is a job for the node that records.

use std::{io, ops::Range, path::PathBuf, sync::Arc, time::Duration};

use axum::{
    Json,
    extract::{FromRef, State},
};
use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use live_origin::record::{ClipPiece, DiskReserve, Excerpt};
use live_service::LiveService;
use media_library::{
    Change, Library, PublicationChange,
    api::{
        ApiRequest, Created, Demand, Endpoint, Endpoints, Error, Exemption, LibraryCaller,
        LibraryJson, LibraryRequestExt as _, MediaContext, PathParameters, Permit, Scope, id,
        invalid,
    },
    check_new,
};
use media_model::{
    Fault, FaultKind, FieldError,
    asset::{Asset, AssetFile, AssetSource, NewAsset},
    audience::AUDIENCE_FILE,
    unit::{Seconds, Timestamp},
};
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_machine::jobs::{self, JobId, JobKind, JobPolicy, JobStatus, Jobs};

use crate::{
    Audience, audience,
    recorded_assets::{pieces::PIECES_MAX, rules},
    recording::withholding,
};

/// The longest clip.
const SPAN_MAX: Duration = Duration::from_hours(6);
/// Most clips that wait or run in the cluster.
const CLIPS_MAX: usize = 64;
/// How long a clip waits for its node.
const FINISH_WITHIN: Duration = Duration::from_mins(30);
/// How long a result is kept for the request that waits for it.
const KEEP_FOR: Duration = Duration::from_secs(60);
const FAILURES_MAX: u32 = 3;

const CREATE: Endpoint<LibraryCaller> = Endpoint::post(
    "/v1/streams/{stream}/clips",
    LibraryCaller::WRITE,
    "Makes an asset of a span of a stream that is being recorded.",
)
.names_in_path()
.idempotency_key()
.errors(&[
    ErrorCode::StreamNotFound,
    ErrorCode::ProcessingFailed,
    ErrorCode::AssetNotFound,
    ErrorCode::AssetNotReady,
]);

/// A span of a stream that is being recorded: `last`, or `from`.
#[derive(Default, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
struct NewLiveClip {
    /// So much before `to`.
    last: Option<Seconds>,
    /// Its beginning.
    from: Option<Timestamp>,
    /// Its end; absent: now.
    to: Option<Timestamp>,
    /// The asset that it becomes.
    asset: NewAsset,
}

/// A clip. It is named as its asset.
pub(crate) struct ClipJob;

impl JobKind for ClipJob {
    const KIND: &'static str = "clip";
    type Spec = ClipSpec;
    type Checkpoint = ();
    /// Why the request cannot be met.
    type Output = Result<(), String>;
}

#[derive(Serialize, Deserialize)]
pub(crate) struct ClipSpec {
    node: NodeId,
    stream: String,
    span_ms: Range<u64>,
    scope: Scope,
    /// A `NewAsset` as JSON.
    asset: String,
}

/// Cheap to clone.
#[derive(Clone)]
pub(crate) struct Clips {
    context: MediaContext,
    library: Library,
    live: Arc<LiveService>,
    audience: Audience,
    /// Where clips are until they are blobs.
    folder: Arc<PathBuf>,
}

pub(crate) fn endpoints() -> Endpoints<Clips> {
    Endpoints::default().serve(CREATE, create)
}

async fn create(
    State(clips): State<Clips>,
    PathParameters(stream): PathParameters<String>,
    request: ApiRequest<LibraryCaller, LibraryJson<NewLiveClip>>,
) -> Result<Created<Json<Asset>>, Error> {
    let scope = request.caller.scope();
    let mut new = request.body()?;
    let now = clips.context.now();
    let ids = request.new_asset_ids()?;
    let id = clips.library.choose_id(ids).await?;
    let span_ms = new.span_ms(now).map_err(invalid)?;
    check_new(&new.asset, now).map_err(|error| invalid(error.within("asset")))?;
    match clips.library.find(scope, &id).await {
        Err(error) if error.code == ErrorCode::AssetNotFound => {}
        repeated => return Ok(Created(Json(repeated?.asset))),
    }
    clips.context.permit(scope, Demand::Storage)?;

    // The job's row is not sealed.
    if new.asset.encryption.as_ref().is_some_and(|it| it.key.is_some() || it.key_server.is_some()) {
        let cause = "a clip takes no key or keyServer; encrypt it while publish is manual";
        return Err(Error::field("asset.encryption", cause));
    }
    new.asset = clips.library.resolve_new(scope, new.asset).await?;

    let not_recorded =
        || NodeError::new(ErrorCode::StreamNotFound, "the stream is not being recorded");
    let node = clips.recording_node(scope, &stream).ok_or_else(not_recorded)?;
    if new.asset.name.trim().is_empty() {
        new.asset.name = rules::asset_name(&stream, Timestamp(span_ms.start));
    }
    let asset = serde_json::json!(new.asset).to_string();
    clips.run_job(&id, &ClipSpec { node, stream, span_ms, scope: scope.clone(), asset }).await?;
    Ok(Created(Json(clips.library.find(scope, &id).await?.asset)))
}

impl NewLiveClip {
    fn span_ms(&self, now: Timestamp) -> Result<Range<u64>, FieldError> {
        let Timestamp(to) = self.to.unwrap_or(now).min(now);
        let (field, from) = match (self.last, self.from) {
            (Some(last), None) => {
                ("last", to.saturating_sub(last.duration().as_millis().try_into().unwrap_or(to)))
            }
            (None, Some(Timestamp(from))) => ("from", from),
            _ => return Err(FieldError::new("last", "either last or from is expected")),
        };
        if from < to && Duration::from_millis(to - from) <= SPAN_MAX {
            return Ok(from..to);
        }
        let hours = SPAN_MAX.as_secs() / 3_600;
        Err(FieldError::new(
            field,
            format!("the span must have begun, and last up to {hours} hours"),
        ))
    }
}

impl Clips {
    pub(crate) fn new(
        context: &MediaContext,
        library: &Library,
        live: &Arc<LiveService>,
        audience: &Audience,
    ) -> io::Result<Self> {
        let folder = Arc::new(context.data.join("clips"));
        if folder.try_exists()? {
            std::fs::remove_dir_all(&*folder)?;
        }
        Ok(Self {
            context: context.clone(),
            library: library.clone(),
            live: Arc::clone(live),
            audience: audience.clone(),
            folder,
        })
    }

    /// The node that records a stream for the caller's library.
    fn recording_node(&self, scope: &Scope, stream: &str) -> Option<NodeId> {
        let state = self.context.log.state();
        let mut running = state.egresses.egresses().filter(|egress| egress.runs());
        let egress = running.find(|egress| {
            audience::makes(egress, stream)
                && egress.spec.recording.is_some()
                && self.context.scope_of_stream(stream, &egress.account).library == scope.library
        });
        let is_owner = scope.library == self.context.scope_of_stream(stream, "").library;
        let on_request = || self.live.recording_job(stream).filter(|_| is_owner)?.lease();
        egress.and_then(|egress| egress.holder).or_else(on_request).map(|lease| lease.node)
    }

    /// Queues a clip and waits for its end. It goes on if the caller gives up.
    async fn run_job(&self, id: &str, spec: &ClipSpec) -> Result<(), Error> {
        let log = &self.context.log;
        let unfinished =
            log.state().jobs.of_kind(ClipJob::KIND).filter(|job| !job.is_finished()).count();
        if unfinished >= CLIPS_MAX {
            return Err(Error::TooMany { what: "unfinished clips", limit: CLIPS_MAX });
        }
        let policy = JobPolicy {
            failures_max: FAILURES_MAX,
            deadline: Some(log.log_time() + FINISH_WITHIN),
            keep_for: KEEP_FOR,
            prefer: Some(spec.node),
            ..JobPolicy::default()
        };
        let mut updates = log.subscribe::<Jobs>();
        self.context.submit::<Jobs>(&jobs::create::<ClipJob>(id, spec, policy)).await?;
        loop {
            let job = log.state().jobs.get(&JobId::of::<ClipJob>(id)).cloned();
            let job = job.ok_or(Error::OutcomeUnknown)?;
            if let JobStatus::Finished { result: Err(cause), .. } = &job.status {
                return Err(NodeError::new(ErrorCode::ProcessingFailed, cause).into());
            }
            if let Some(outcome) = job.output::<ClipJob>() {
                return Ok(outcome.map_err(|why| NodeError::new(ErrorCode::MalformedRequest, why))?);
            }
            updates.next().await;
        }
    }

    /// The change that adds the likes and messages during a clip, if there were any.
    async fn reactions(
        &self,
        asset: &str,
        stream: &str,
        excerpts: &[Excerpt],
    ) -> Result<Option<Change>, Fault> {
        let call = audience::call_of(&self.context, stream);
        let timeline = self.audience.timeline(stream, call.as_ref(), stream, excerpts);
        let Some(timeline) = timeline else { return Ok(None) };
        audience::file::add(&self.library, asset, AUDIENCE_FILE, &timeline).await.map(Some)
    }

    /// The changes that add the pieces of a clip that begins at `start_ms`. Preparing joins them.
    async fn store(
        &self,
        asset: &str,
        stream: &str,
        start_ms: u64,
        pieces: &[ClipPiece],
    ) -> Result<Vec<Change>, Fault> {
        let mut changes = Vec::new();
        let mut at_ms = 0;
        for (index, ClipPiece { path, excerpts }) in pieces.iter().enumerate() {
            let file = AssetFile {
                id: id::derived("FI", &[asset.as_bytes(), &index.to_be_bytes()]),
                name: rules::piece_name(stream, Timestamp(start_ms + at_ms)),
                media_type: "video/mp4".into(),
                at: (pieces.len() > 1).then_some(Seconds(at_ms as f64 / 1_000.0)),
                ..AssetFile::default()
            };
            let blob = self.library.blobs().store(path).await?;
            changes.push(Change::AddFile { asset: asset.into(), file, blob });
            at_ms += excerpts.iter().map(|it| it.span_ms.end - it.span_ms.start).sum::<u64>();
        }
        Ok(changes)
    }

    async fn make(&self, asset: &str, spec: ClipSpec, folder: PathBuf) -> Result<(), Fault> {
        let ClipSpec { stream, span_ms, scope, .. } = spec;
        let refusal = |cause: &str| Fault::new(FaultKind::InvalidParameter, cause);
        self.library.blobs().require_room(0)?;
        tokio::fs::create_dir_all(&folder).await?;
        let blobs = self.library.blobs().clone();
        let reserve = DiskReserve::new(move |bytes| blobs.reserve(bytes));
        let start_ms = span_ms.start;
        let pieces = self.live.recordings().clip(&stream, span_ms, folder, reserve).await?;
        if pieces.is_empty() {
            return Err(refusal("no file with the default name has this span"));
        }
        if pieces.len() > PIECES_MAX {
            let cause = format!("the coding changes {PIECES_MAX} times; choose a shorter span");
            return Err(refusal(&cause));
        }
        let excerpts: Vec<_> = pieces.iter().flat_map(|piece| piece.excerpts.clone()).collect();
        let reactions = self.reactions(asset, &stream, &excerpts).await?;

        let files = self.store(asset, &stream, start_ms, &pieces).await?;
        // Storing takes a while, and a block in that time finds no asset yet.
        let block = withholding::of_stream(&self.context, &stream, asset).await?;
        let new = serde_json::from_str(&spec.asset).unwrap_or_default();
        let is_of_call = audience::call_of(&self.context, &stream).is_some();
        let source = if is_of_call { AssetSource::Call } else { AssetSource::Live };
        let permit = Permit::exempt(Exemption::UnderWay);
        let mut changes = vec![Change::CreateRecording {
            id: asset.into(),
            scope,
            asset: new,
            source,
            stream,
            permit,
        }];
        changes.extend(files.into_iter().chain(reactions).chain(block));
        let change = PublicationChange::Record(String::new());
        changes.push(Change::Publication { asset: asset.into(), change });
        changes.push(Change::Uploaded { asset: asset.into() });
        self.library.commit(changes).await.map_err(|error| match error.code {
            ErrorCode::CategoryNotFound | ErrorCode::AssetNotFound => refusal(&error.message),
            _ => error.into(),
        })
    }
}

impl Worker for Clips {
    type Kind = ClipJob;

    fn can_run(&self, _: &str, spec: &ClipSpec) -> bool {
        spec.node == self.context.log.node()
    }

    async fn run(&self, attempt: Attempt<ClipJob>) -> AttemptEnd<ClipJob> {
        let Attempt { name, spec, epoch, cancel, .. } = attempt;
        let folder = self.folder.join(format!("{name}-{epoch}"));
        let made = cancel.run_until_cancelled(self.make(&name, spec, folder.clone())).await;
        // What stays is removed at the next start.
        let _ = tokio::fs::remove_dir_all(folder).await;
        match made {
            None => AttemptEnd::Release,
            Some(Err(fault)) if fault.kind.is_transient() => AttemptEnd::Retry(fault.message),
            Some(result) => AttemptEnd::Done(result.map_err(|fault| fault.message)),
        }
    }
}

impl FromRef<Clips> for MediaContext {
    fn from_ref(clips: &Clips) -> Self {
        clips.context.clone()
    }
}
