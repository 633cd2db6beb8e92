//! The step `review`.

use media_library::Change;
use media_model::{Fault, asset::Asset, location::MediaInput, review::Verdict, step::Review};
use media_steps::StepWork;
use proto::error::ErrorCode;

use super::{Attempt, input::Input, keep::StepResults};
use crate::{arrivals::review_id, rules::spec::StepSpec, store::StoredTask};

/// Does the step. Its verdict takes effect with its end. `named` is its input as the task names it.
pub(super) async fn perform(
    attempt: &Attempt,
    task: &StoredTask,
    (step, review): (&StepSpec, &Review),
    (named, input): (&MediaInput, &Input),
    work: &StepWork<'_>,
) -> Result<StepResults, Fault> {
    let (report, evidence) =
        media_steps::review::run(&attempt.tasks.parts.classifier, review, work).await?;

    let mut results = StepResults::default();
    let asset = results.target_asset(attempt, task, step, (input, &work.source.info)).await?;
    results.add_files(attempt, &asset, &evidence).await?;

    // One file of an asset says nothing of the others, so it cannot clear the asset. That holds
    // for a played transcode too, because the original may play again.
    let is_whole = !matches!(named, MediaInput::File(_))
        && input.transcode.is_none()
        && !is_outranked(attempt, task, &asset, report.verdict).await?;
    let task = Some(task.id.clone());
    results.effects.library.push(Change::Review { asset, report: report.clone(), task, is_whole });
    results.products.review = Some(report);
    Ok(results)
}

/// Whether an asset has a more severe verdict that nobody meant this task to replace: the task
/// started by itself, or before that verdict. The other run may have taken more snapshots.
async fn is_outranked(
    attempt: &Attempt,
    task: &StoredTask,
    asset: &str,
    verdict: Verdict,
) -> Result<bool, Fault> {
    let Some(asset) = attempt.asset(asset).await? else { return Ok(false) };
    let is_automatic = task.id == review_id(&asset);
    let other = asset.review.and_then(|review| review.classifier);

    Ok(other.is_some_and(|other| {
        other.report.verdict > verdict && (is_automatic || other.at > task.created_at.into())
    }))
}

impl Attempt {
    /// An asset as it is now; `None`: there is none.
    pub(super) async fn asset(&self, id: &str) -> Result<Option<Asset>, Fault> {
        self.tasks.until_current().await?;
        match self.tasks.parts.library.record(id).await {
            Ok(record) => Ok(Some(record.asset)),
            Err(error) if error.code == ErrorCode::AssetNotFound => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}
