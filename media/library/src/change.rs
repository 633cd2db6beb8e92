//! Changes of the library, and the commands that they become.

use std::collections::BTreeSet;

use media_model::{
    Fault, FaultKind, FieldError,
    asset::{AssetFile, AssetSource, AssetState, FileRole, NewAsset},
    encryption::Encryption,
    info::MediaInfo,
    publication::PublishWhen,
    review::{ClassifierReview, ReviewDecision, ReviewReport, Verdict},
    unit::Timestamp,
};
use proto::{
    error::{ErrorCode, NodeError},
    level::Rule,
    time::LogTime,
};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_library::{
    library as rows,
    library::{
        AssetAction, Details, Field, Judgement, NewFile, Probe, PublicationChange, PublicationPlan,
        ReviewChange, Stage,
    },
};

use crate::{
    api::{MediaContext, Permit, Scope},
    blobs::Blob,
    details,
    record::{DrawnWatermarks, ENCRYPTION_SEAL, WATERMARKS_SEAL, unreadable},
};

/// A change of the library. `asset` is an asset's id, unless it says otherwise.
#[derive(Clone, Debug)]
pub enum Change {
    /// A new asset, in the state `uploading`. Without a change for two days it expires there.
    Create { id: String, scope: Scope, asset: NewAsset, source: AssetSource, permit: Permit },
    /// As [`Self::Create`], for the recording of a live stream.
    CreateRecording {
        id: String,
        scope: Scope,
        asset: NewAsset,
        source: AssetSource,
        stream: String,
        permit: Permit,
    },
    /// Refuses the whole list with `AssetNotReady` unless the asset is in this state.
    RequireState { asset: String, state: AssetState },
    /// Refuses the whole list with `VersionChanged` unless the asset has this version.
    RequireVersion { asset: String, version: u64 },
    /// Changes what callers say of the asset.
    Edit { asset: String, edit: AssetEdit },
    /// Its upload goes on: the two days begin again.
    Touch { asset: String },
    /// A file whose id the caller chose; size and checksum are the blob's. A `cover` becomes the
    /// asset's if it has none.
    AddFile { asset: String, file: AssetFile, blob: Blob },
    /// What a probe found out about a file that is stored already.
    DescribeFile { asset: String, file: String, info: MediaInfo, playable: bool },
    /// Replaces the description of a file.
    EditFile { asset: String, file: AssetFile },
    /// Removes a file, if the asset has it.
    RemoveFile { asset: String, file: String },
    /// All originals are there: `uploading` or `failed` becomes `preparing`.
    Uploaded { asset: String },
    /// It plays.
    Ready { asset: String, info: MediaInfo },
    /// It cannot be made playable. A ready asset stays ready.
    Fail { asset: String, fault: Fault },
    /// Sets how its playback is encrypted.
    Encrypt { asset: String, encryption: Option<Encryption> },
    /// Deletes it with its files, if it exists.
    Delete { asset: String },
    /// Records what the classifier found. Unless it saw the whole video, it can only make the
    /// verdict more severe.
    Review { asset: String, report: ReviewReport, task: Option<String>, is_whole: bool },
    /// An asset that this list creates is made `from` another. It is held if that one is held or
    /// blocked, and takes over a person's block.
    InheritReview { asset: String, from: String },
    /// Notes that a task has made it of these live streams, whose bans then cover it. Without
    /// `Rule::AssetsShowStreams` it does nothing.
    ShowStreams { asset: String, streams: BTreeSet<String> },
    /// Records the decision of a person, who has sent it with an API `key`.
    Decide { asset: String, verdict: Verdict, note: String, key: String },
    /// Withdraws it.
    WithdrawDecision { asset: String },
    /// Changes whether viewers get it.
    Publication { asset: String, change: PublicationChange },
    /// Records what was drawn on the version that viewers now get.
    Watermark { asset: String, watermarks: DrawnWatermarks },
}

/// The change after which only a request publishes an asset. The caller reads the `cause`.
#[must_use]
pub fn stop_publication(cause: &str) -> PublicationChange {
    let fault = Fault::new(FaultKind::InvalidParameter, cause);
    PublicationChange::Stop(serde_json::json!(fault).to_string())
}

/// Changes of an asset. Absent fields stay; `null` or an empty text removes a value.
#[derive(Clone, Debug, Default, PartialEq, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
pub struct AssetEdit {
    /// Up to 255 characters.
    pub name: Option<String>,
    /// Up to 2000 characters.
    pub description: Option<String>,
    /// The id of a category.
    pub category: Option<String>,
    /// Replaces all tags.
    pub tags: Option<Vec<String>>,
    /// Up to 250 characters, repeated in events.
    pub context: Option<String>,
    /// The id of one of its images.
    pub cover: Option<String>,
    /// When it is deleted: a time such as 2027-01-31T12:00:00Z, a date, or a Unix time.
    pub expires_at: Option<String>,
}

impl Change {
    /// Appends what it does to `changes`.
    pub(crate) fn encode(
        self,
        context: &MediaContext,
        changes: &mut Vec<rows::Change>,
    ) -> Result<(), NodeError> {
        let (asset, action) = match self {
            Self::Create { id, scope, asset, source, .. } => {
                let plan = plan(context, &asset)?;
                let action = create(context, scope, asset, source, String::new())?;
                changes.extend(creation(&id, action, plan));
                return Ok(());
            }
            Self::CreateRecording { id, scope, asset, source, stream, .. } => {
                let plan = plan(context, &asset)?;
                let action = create(context, scope, asset, source, stream)?;
                changes.extend(creation(&id, action, plan));
                return Ok(());
            }
            Self::RequireState { asset, state } => (asset, AssetAction::RequireStage(stage(state))),
            Self::RequireVersion { asset, version } => {
                (asset, AssetAction::RequireVersion(version))
            }
            Self::Edit { asset, edit } => {
                let set =
                    |field| rows::Change { asset: asset.clone(), action: AssetAction::Set(field) };
                changes.extend(edit.fields(context).map_err(refusal)?.into_iter().map(set));
                return Ok(());
            }
            Self::Touch { asset } => (asset, AssetAction::Touch),
            Self::AddFile { asset, file, blob } => (asset, add_file(file, blob)?),
            Self::DescribeFile { asset, file, info, playable } => {
                let probe = Probe { info: json(&info)?, is_playable: playable };
                (asset, AssetAction::DescribeFile { file, probe })
            }
            Self::EditFile { asset, file } => {
                (asset, AssetAction::EditFile { json: json(&file)?, file: file.id })
            }
            Self::RemoveFile { asset, file } => (asset, AssetAction::RemoveFile(file)),
            Self::Uploaded { asset } => (asset, AssetAction::Uploaded),
            Self::Ready { asset, info } => {
                let duration_ms = info.duration.duration().as_millis().try_into().unwrap_or(0);
                (asset, AssetAction::Ready { info: json(&info)?, duration_ms })
            }
            Self::Fail { asset, fault } => (asset, AssetAction::Fail(json(&fault)?)),
            Self::Encrypt { asset, encryption } => {
                (asset, AssetAction::Set(Field::Encryption(sealed(context, encryption.as_ref())?)))
            }
            Self::Delete { asset } => (asset, AssetAction::Delete),
            Self::Review { asset, report, task, is_whole } => {
                let verdict = report.verdict;
                let shown = ClassifierReview { report, task, ..ClassifierReview::default() };
                let judgement = judgement(verdict, &shown)?;
                (asset, AssetAction::Review(ReviewChange::Classify { judgement, is_whole }))
            }
            Self::InheritReview { asset, from } => {
                (asset, AssetAction::Review(ReviewChange::Inherit(from)))
            }
            Self::ShowStreams { .. } if !context.log.level().has(Rule::AssetsShowStreams) => {
                return Ok(());
            }
            Self::ShowStreams { asset, streams } => (asset, AssetAction::ShowStreams(streams)),
            Self::Decide { asset, verdict, note, key } => (asset, decide(verdict, note, key)?),
            Self::Publication { asset, change } => (asset, AssetAction::Publication(change)),
            Self::Watermark { asset, watermarks } => (asset, watermark(context, &watermarks)?),
            Self::WithdrawDecision { asset } => {
                (asset, AssetAction::Review(ReviewChange::Decide(None)))
            }
        };
        changes.push(rows::Change { asset, action });
        Ok(())
    }
}

impl AssetEdit {
    fn fields(self, context: &MediaContext) -> Result<Vec<Field>, FieldError> {
        let expiry = |text: String| -> Result<_, FieldError> {
            let Some(text) = details::reference(&text) else { return Ok(None) };
            let at = text.parse().map_err(|cause| FieldError::new("expiresAt", cause))?;
            details::check_expiry(at, context.now())?;
            Ok(Some(deadline(context, at)))
        };
        let fields = [
            self.name.map(|name| details::name(&name).map(Field::Name)),
            self.description.map(|text| details::description(text).map(Field::Description)),
            self.category.map(|id| Ok(Field::Category(details::reference(&id)))),
            self.tags.map(|tags| details::tags(&tags).map(Field::Tags)),
            self.context.map(|text| details::context(text).map(Field::Context)),
            self.cover.map(|id| Ok(Field::Cover(details::reference(&id)))),
            self.expires_at.map(|text| expiry(text).map(Field::ExpiresAt)),
        ];
        fields.into_iter().flatten().collect()
    }
}

pub(crate) const fn stage(state: AssetState) -> Stage {
    match state {
        AssetState::Uploading => Stage::Uploading,
        AssetState::Preparing => Stage::Preparing,
        AssetState::Ready => Stage::Ready,
        AssetState::Failed => Stage::Failed,
    }
}

/// A source's name in the API.
pub(crate) fn source_name(source: AssetSource) -> String {
    serde_json::json!(source).as_str().unwrap_or_default().to_owned()
}

/// When the log deletes an asset that is to expire at a time of the wall clock.
fn deadline(context: &MediaContext, expires_at: Timestamp) -> LogTime {
    context.log.log_time_at(expires_at.into())
}

fn create(
    media: &MediaContext,
    Scope { library, key }: Scope,
    asset: NewAsset,
    source: AssetSource,
    stream: String,
) -> Result<AssetAction, NodeError> {
    let asset = details::tidy(asset).map_err(refusal)?;
    let NewAsset { name, description, category, tags, context, orchestration, .. } = asset;
    let expires_at = asset.expires_at.map(|at| deadline(media, at));
    let task_context = asset.task_context;
    let details = Details { name, description, category, tags, context, expires_at };
    let source = source_name(source);
    let new = rows::NewAsset { library, key, source, stream, orchestration, task_context, details };
    Ok(AssetAction::Create(Box::new(new)))
}

fn creation(
    id: &str,
    create: AssetAction,
    plan: Option<AssetAction>,
) -> impl Iterator<Item = rows::Change> {
    [create].into_iter().chain(plan).map(|action| rows::Change { asset: id.into(), action })
}

/// What a new asset says of its publication, if anything.
fn plan(context: &MediaContext, asset: &NewAsset) -> Result<Option<AssetAction>, NodeError> {
    let when = match asset.publish {
        None => rows::PublishWhen::Protected,
        Some(PublishWhen::AfterTasks) => rows::PublishWhen::AfterTasks,
        Some(PublishWhen::Manual) => rows::PublishWhen::Manual,
    };
    let encryption = sealed(context, asset.encryption.as_deref())?;
    let plan = PublicationPlan { when, replaces: asset.replaces.clone(), encryption };

    let is_needed = plan != PublicationPlan::default();
    Ok(is_needed.then_some(AssetAction::Publication(PublicationChange::Plan(plan))))
}

fn decide(verdict: Verdict, note: String, key: String) -> Result<AssetAction, NodeError> {
    let note = details::note(note).map_err(refusal)?;
    let shown = ReviewDecision { verdict, note, key, ..ReviewDecision::default() };
    Ok(AssetAction::Review(ReviewChange::Decide(Some(judgement(verdict, &shown)?))))
}

fn add_file(
    file: AssetFile,
    Blob { id: blob, bytes, sha256 }: Blob,
) -> Result<AssetAction, NodeError> {
    let file = AssetFile { bytes, sha256, ..file };
    let (json, is_cover) = (json(&file)?, file.role == FileRole::Cover);
    Ok(AssetAction::AddFile(NewFile { id: file.id, blob, bytes, is_cover, json }))
}

/// The log sets the time of what is `shown`.
fn judgement(verdict: Verdict, shown: &impl Serialize) -> Result<Judgement, NodeError> {
    let verdict = match verdict {
        Verdict::Pass => rows::Verdict::Pass,
        Verdict::Mark => rows::Verdict::Mark,
        Verdict::Block => rows::Verdict::Block,
    };
    Ok(Judgement { verdict, json: json(shown)? })
}

/// The changes that hold the assets which `changes` create.
pub(crate) fn holds(changes: &[rows::Change]) -> Vec<rows::Change> {
    let creations = changes.iter().filter(|change| matches!(change.action, AssetAction::Create(_)));
    let hold = |creation: &rows::Change| rows::Change {
        asset: creation.asset.clone(),
        action: AssetAction::Review(ReviewChange::Hold),
    };
    creations.map(hold).collect()
}

fn watermark(
    context: &MediaContext,
    watermarks: &DrawnWatermarks,
) -> Result<AssetAction, NodeError> {
    let drawn = Some(watermarks).filter(|all| **all != DrawnWatermarks::default());
    let sealed = drawn.map(|all| seal(context, WATERMARKS_SEAL, &json(all)?)).transpose()?;
    Ok(AssetAction::Publication(PublicationChange::Watermark(sealed)))
}

fn sealed(
    context: &MediaContext,
    encryption: Option<&Encryption>,
) -> Result<Option<Vec<u8>>, NodeError> {
    encryption.map(|it| seal(context, ENCRYPTION_SEAL, &json(it)?)).transpose()
}

fn seal(context: &MediaContext, purpose: &str, json: &str) -> Result<Vec<u8>, NodeError> {
    let secret = &context.access.get().secrets.current;
    Ok(secret.seal(purpose, json.as_bytes()).ok_or(ErrorCode::Internal)?)
}

fn json(value: &impl Serialize) -> Result<String, NodeError> {
    serde_json::to_string(value).map_err(unreadable)
}

pub(crate) fn refusal(error: FieldError) -> NodeError {
    NodeError::new(ErrorCode::MalformedRequest, error)
}
