//! Blocks what was recorded of a blocked stream, and keeps the snapshots that offended.
//!
//! The task blocks the assets that exist. Those that come later are blocked in the command that
//! creates them, for as long as the stream's ban lasts. Parts and highlights are made by a task of
//! the library, and are blocked before they are announced.

use std::{collections::BTreeSet, time::Duration};

use live_service::control::review_block;
use media_library::{
    Change, Search,
    api::{Exemption, MediaContext, Permit, Scope, id},
};
use media_model::{
    Fault, FaultKind,
    asset::{AssetFile, AssetSource, NewAsset},
    review::{Finding, ReviewReport, ScoredLabel, Verdict},
    unit::Timestamp,
};
use proto::error::ErrorCode;
use state_machine::jobs::JobKind as _;

use crate::{
    LivePassages, LiveTask, audience,
    recording::passages,
    task::{
        job::{LiveJob, Spec},
        node::{Node, fault},
    },
};

/// The open recordings, and the assets of each library, that a block looks at.
const ASSETS_MAX: usize = 200;
/// How often a blocking is tried.
pub(crate) const TRIES_MAX: u32 = 30;
const RETRY_AFTER: Duration = Duration::from_secs(1);

/// What a ban says of an offence: its score and its label.
pub(crate) fn reason(offence: Option<&ScoredLabel>) -> String {
    offence.map(|it| format!("{:.2} {}", it.score, it.label)).unwrap_or_default()
}

/// The change that blocks a new recording of a stream, if a review has banned that.
pub(crate) async fn of_stream(
    context: &MediaContext,
    stream: &str,
    asset: &str,
) -> Result<Option<Change>, Fault> {
    let stream = stream.into();
    let reason = context.log.read(move |rows| review_block(rows, stream)).await?;
    Ok(reason.map(|reason| {
        let offence = reason.split_once(' ').and_then(|(score, label)| {
            Some(ScoredLabel { label: label.into(), score: score.parse().ok()? })
        });
        judgement(asset, Verdict::Block, offence.as_ref())
    }))
}

/// Blocks the passages of a piece, if a review has banned their stream. Of their piece they inherit
/// only a hold, which a review of other frames than the offending one would lift.
pub(crate) async fn block_passages(node: &Node, spec: &Spec, found: &LivePassages) {
    if spec.task.url.is_some() {
        return;
    }

    for tries in 1..=TRIES_MAX {
        match try_to_block_passages(node, found).await {
            Ok(()) => return,
            Err(fault) if tries == TRIES_MAX => {
                tracing::error!(
                    stream = found.stream,
                    %fault,
                    "a blocked stream's parts may play"
                );
            }
            Err(_) => tokio::time::sleep(RETRY_AFTER).await,
        }
    }
}

async fn try_to_block_passages(node: &Node, found: &LivePassages) -> Result<(), Fault> {
    for asset in found.assets().collect::<BTreeSet<_>>() {
        let Some(block) = of_stream(&node.context, &found.stream, asset).await? else { break };
        commit_unless_deleted(node, block).await?;
    }
    Ok(())
}

/// Blocks what was made of a task's stream since the task was created. A repetition is harmless.
/// `blocked` remembers the assets that need none, since a task on a URL goes on after its block.
pub(crate) async fn block_recordings(
    node: &Node,
    spec: &Spec,
    live: &LiveTask,
    blocked: &mut BTreeSet<String>,
) -> Result<(), Fault> {
    node.context.log.linearizable().await?;
    let mut assets = results_of(node, &spec.scope, live).await?;
    if live.url.is_none() {
        assets.extend(recordings_of(node, spec).await?);
        for (scope, other) in beside(node, live) {
            assets.extend(results_of(node, &scope, &other).await?);
        }
    }

    let offence = live.reviewed.as_ref().and_then(|state| state.offence.as_ref());
    blocked.retain(|asset| assets.contains(asset));
    for asset in assets {
        if !blocked.contains(&asset) {
            commit_unless_deleted(node, judgement(&asset, Verdict::Block, offence)).await?;
            blocked.insert(asset);
        }
    }
    Ok(())
}

/// Changes go one by one, since a list fails as a whole if one of its assets has been deleted.
async fn commit_unless_deleted(node: &Node, change: Change) -> Result<(), Fault> {
    match node.library.commit(vec![change]).await {
        Err(error) if error.code != ErrorCode::AssetNotFound => Err(error.into()),
        Ok(()) | Err(_) => Ok(()),
    }
}

/// Makes an asset of a snapshot that offended, which no viewer gets, and returns its id.
pub(crate) async fn keep_evidence(
    node: &Node,
    spec: &Spec,
    at: Timestamp,
    jpeg: &[u8],
    offence: Option<&ScoredLabel>,
) -> Result<String, Fault> {
    let task = &spec.task;
    let asset = id::derived("AS", &[task.id.as_bytes(), b"evidence", &at.0.to_be_bytes()]);
    let blob = audience::file::store(&node.library, jpeg).await?;
    let file = AssetFile {
        id: id::derived("FI", &[asset.as_bytes()]),
        name: format!("{}_{}.jpg", task.stream, at.0 / 1_000),
        media_type: "image/jpeg".into(),
        ..AssetFile::default()
    };
    let name = format!("{} review", task.stream);
    let new = NewAsset { name, context: task.id.clone(), ..NewAsset::default() };

    let scope = spec.scope.clone();
    let permit = Permit::exempt(Exemption::UnderWay);
    let changes = vec![
        Change::Create { id: asset.clone(), scope, asset: new, source: AssetSource::Task, permit },
        Change::AddFile { asset: asset.clone(), file, blob },
        judgement(&asset, Verdict::Block, offence),
        Change::Uploaded { asset: asset.clone() },
    ];
    node.library.commit(changes).await?;
    Ok(asset)
}

fn judgement(asset: &str, verdict: Verdict, offence: Option<&ScoredLabel>) -> Change {
    let finding = |ScoredLabel { label, score }: &ScoredLabel| Finding {
        verdict,
        label: label.clone(),
        score: *score,
        ..Finding::default()
    };
    let findings = offence.map(finding).into_iter().collect();
    let report = ReviewReport { verdict, findings, ..ReviewReport::default() };
    Change::Review { asset: asset.into(), report, task: None, is_whole: false }
}

/// The open recordings of a task's stream, and its recordings and clips since the task began.
async fn recordings_of(node: &Node, spec: &Spec) -> Result<BTreeSet<String>, Fault> {
    let stream = &spec.task.stream;
    let open = node.library.open_recordings(Some(stream.clone()), ASSETS_MAX).await?;
    let mut assets: BTreeSet<String> = open.into_iter().map(|record| record.asset.id).collect();

    let from = spec.task.created_at.to_string();
    let limit = ASSETS_MAX.to_string();
    let search = Search::read([("stream", &**stream), ("from", &*from), ("limit", &*limit)]);
    let search = search.map_err(|error| Fault::new(FaultKind::InvalidParameter, error))?;

    // An egress's recording is in the library of its key.
    let separate = node.context.access.get().separate_keys.clone();
    let mut scopes: Vec<Scope> = separate.iter().map(|key| node.context.scope(key)).collect();
    scopes.extend([Scope::default(), node.context.scope_of_stream(stream, "")]);
    scopes.dedup_by(|one, other| one.library == other.library);
    for scope in scopes {
        let found = node.library.search(&scope, search.clone()).await?;
        assets.extend(found.assets.into_iter().map(|asset| asset.id));
    }
    Ok(assets)
}

/// The other tasks that have read the same stream of the cluster during this one.
fn beside(node: &Node, live: &LiveTask) -> Vec<(Scope, LiveTask)> {
    let state = node.context.log.state();
    let others = state.jobs.of_kind(LiveJob::KIND).filter_map(|job| {
        let spec = Spec::of(job).filter(|spec| spec.task.stream == live.stream)?;
        let other = spec.describe(job, node.context.now());
        let overlaps = other.finished_at.is_none_or(|end| end >= live.created_at);
        (overlaps && other.url.is_none() && other.id != live.id).then_some((spec.scope, other))
    });
    others.collect()
}

/// The assets that a task lists: recordings, snapshots, pieces, and the passages of those.
async fn results_of(
    node: &Node,
    scope: &Scope,
    live: &LiveTask,
) -> Result<BTreeSet<String>, Fault> {
    let files = live.files.iter().filter_map(|file| file.asset.clone());
    let snapshots = live.last_snapshot.iter().filter_map(|snapshot| snapshot.asset.clone());
    let mut assets: BTreeSet<String> = files.chain(snapshots).collect();

    for found in passages::read(node, scope, live).await.map_err(fault)? {
        assets.extend(found.assets().chain([&found.piece.asset]).cloned());
    }
    Ok(assets)
}
