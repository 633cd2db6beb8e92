//! What tasks mean for the publication of assets. The log publishes an asset by itself when the
//! tasks that it awaits are done, so both ends of the wait are part of a task's own changes.

use std::collections::BTreeSet;

use media_library::{AssetRecord, Change, stop_publication as stop};
use media_model::{Fault, FaultKind, info::MediaInfo, task::TaskState};
use proto::error::NodeError;
use state_library::{
    library::{PublicationChange, PublishWhen, TaskOutcome},
    tasks::NewTask,
};

use crate::{
    rules::{
        protection,
        spec::TaskSpec,
        status::{TaskStatus, has_ended},
    },
    service::Tasks,
    store::{self, StoredTask},
};

/// Why a replacement stops if viewers would see more of it than of the old video.
const SHOWS_MORE: &str = "viewers got the old video only watermarked or otherwise processed; \
                          process this one too, and publish it";
/// Why an upload stops whose orchestration protects only an edit. Its uploader knows only its id.
const LEFT_OPEN: &str = "its orchestration protects only the assets that it makes; use those, or \
                         publish this one as it was uploaded";

impl Tasks {
    /// The changes by which an asset that becomes ready awaits the `tasks` that it starts: those
    /// that protect it, or all if it asks for that or is a replacement. `target` is the asset that
    /// it replaces.
    pub(crate) async fn waits(
        &self,
        record: &AssetRecord,
        target: Option<&AssetRecord>,
        tasks: &[NewTask],
    ) -> Result<Vec<Change>, NodeError> {
        let awaits_all = record.publish_when == PublishWhen::AfterTasks || target.is_some();
        let mut changes = Vec::new();
        let mut specs = Vec::new();
        for task in tasks {
            let spec: TaskSpec = store::parse(&task.spec.json)?;
            let status: TaskStatus = store::parse(&task.status.json)?;

            if status.state() == TaskState::Failed {
                if awaits_all || self.was_to_protect(record, &spec).await {
                    let task = &task.id;
                    let fault = status.steps.iter().find_map(|step| step.fault.as_ref());
                    let cause = fault.map_or("", |fault| &fault.message);
                    changes.push(stop(&format!("its task {task} could not be started: {cause}")));
                }
            } else if awaits_all || spec.protections(None).next().is_some() {
                changes.push(PublicationChange::Await(task.id.clone()));
            }
            specs.push(spec);
        }

        if let Some(old) = target
            && self.shows_more(&specs, old).await?
        {
            changes.push(stop(SHOWS_MORE));
        }
        if target.is_none() && is_left_open(record, &specs) {
            changes.push(stop(LEFT_OPEN));
        }
        let asset = &record.asset.id;
        let of_asset = |change| Change::Publication { asset: asset.clone(), change };
        Ok(changes.into_iter().map(of_asset).collect())
    }

    /// Whether a replacement with these `tasks` shows what the `old` video hides.
    async fn shows_more(&self, tasks: &[TaskSpec], old: &AssetRecord) -> Result<bool, NodeError> {
        let drawn = old.watermarks(&self.context.access.get().secrets);
        if drawn.in_original && !protection::draw_watermarks(tasks) {
            return Ok(true);
        }
        Ok(old.hides_original()
            && !protection::protect_like(tasks, &old.descriptions(), &self.history(old).await?))
    }

    /// Whether a task's asset is a pending replacement whose tasks no longer protect it enough,
    /// because the old video has been marked since they began.
    async fn has_fallen_behind(&self, task: &StoredTask) -> Result<bool, NodeError> {
        let library = &self.parts.library;
        let Some(id) = &task.status.asset else { return Ok(false) };
        let Ok(record) = library.record(id).await else { return Ok(false) };
        let (Some(target), Some(publication)) = (&record.asset.replaces, &record.asset.publication)
        else {
            return Ok(false);
        };
        if publication.fault.is_some() || !publication.tasks.contains(&task.id) {
            return Ok(false);
        }

        let history = self.history(&record).await?;
        let mut specs = Vec::from_iter(history.into_values().map(|(spec, _)| spec));
        for awaited in &publication.tasks {
            specs.push(self.load(awaited).await?.spec);
        }
        self.shows_more(&specs, &library.record(target).await?).await
    }

    /// Whether the orchestration of a task that was refused may have been meant to protect.
    async fn was_to_protect(&self, record: &AssetRecord, refused: &TaskSpec) -> bool {
        let Some(number) = refused.orchestration else { return false };
        let orchestration = self.orchestration(&record.scope, number).await;
        orchestration.is_ok_and(|it| it.steps.iter().any(protection::may_protect))
    }

    /// The changes that tell the assets which may await a task of its end, or of its restart.
    pub(crate) async fn reports(&self, before: &TaskStatus, task: &StoredTask) -> Vec<Change> {
        let StoredTask { spec, status, .. } = task;
        if has_ended(before.state()) == has_ended(status.state()) || spec.is_preparation() {
            return Vec::new();
        }

        let mut outcome = protection::outcome(spec, status);
        if outcome == TaskOutcome::Done {
            match self.has_fallen_behind(task).await {
                Ok(false) => {}
                Ok(true) => outcome = TaskOutcome::Failed(fault_json(SHOWS_MORE)),
                Err(error) => outcome = TaskOutcome::Failed(fault_json(&error.message)),
            }
        }

        let results = status.steps.iter().filter_map(|step| step.files.first()?.asset.as_ref());
        let assets: BTreeSet<_> = results.chain(&status.asset).chain(&status.made_asset).collect();
        let report = |asset: &String| Change::Publication {
            asset: asset.clone(),
            change: PublicationChange::Report { task: task.id.clone(), outcome: outcome.clone() },
        };
        assets.into_iter().map(report).collect()
    }

    /// The change that refuses a step's results if the video of its task's asset is replaced from
    /// now on. They would show the old video.
    pub(crate) async fn same_video(&self, task: &StoredTask) -> Option<Change> {
        let asset = task.status.asset.clone()?;

        let count = self.parts.library.record(&asset).await.ok()?.asset.replacements();
        Some(Change::Publication { asset, change: PublicationChange::RequireReplacements(count) })
    }
}

/// The change by which a new `asset` of a task awaits that task, if that is to protect it. `origin`
/// is as [`TaskSpec::origin`] gives it.
pub(crate) fn wait_of_result(
    task: &StoredTask,
    origin: Option<usize>,
    asset: &str,
) -> Option<Change> {
    task.spec.protections(origin).next()?;
    let change = PublicationChange::Await(task.id.clone());
    Some(Change::Publication { asset: asset.into(), change })
}

/// Whether viewers would get a new asset without the protection that its `tasks` give only to what
/// they make of it.
fn is_left_open(record: &AssetRecord, tasks: &[TaskSpec]) -> bool {
    let protects_more = |task: &TaskSpec| {
        let mut steps = task.protections_of_results_only();
        steps.any(|step| task.makes_version(step) || record.encryption.is_none())
    };
    record.publish_when != PublishWhen::Manual
        && tasks.iter().all(|task| task.protections(None).next().is_none())
        && tasks.iter().any(protects_more)
}

/// The change that stops the replacement `record`, which `info` describes, if it is another kind of
/// media than its `target`. A file that was picked by mistake would delete the video.
pub(crate) fn mismatch(
    record: &AssetRecord,
    info: &MediaInfo,
    target: &AssetRecord,
) -> Option<Change> {
    let old = kind_of_media(target.asset.info.as_ref()?);
    let new = kind_of_media(info);
    let cause =
        format!("it is {new}, and would replace {old}; upload another file, or publish it anyway");
    let asset = record.asset.id.clone();
    (new != old).then(|| Change::Publication { asset, change: stop(&cause) })
}

fn kind_of_media(info: &MediaInfo) -> &'static str {
    if info.is_image() {
        "an image"
    } else if matches!(info.container.as_str(), "gif" | "apng") {
        "an animated image"
    } else if info.video.is_empty() {
        "audio"
    } else {
        "a video"
    }
}

fn fault_json(cause: &str) -> String {
    serde_json::json!(Fault::new(FaultKind::InvalidParameter, cause)).to_string()
}

#[cfg(test)]
mod tests {
    use media_model::{info::VideoStream, unit::Seconds};

    use super::{MediaInfo, kind_of_media};

    #[test]
    fn an_animated_image_is_no_video() {
        let moving = |container: &str| MediaInfo {
            container: container.into(),
            duration: Seconds(1.0),
            video: vec![VideoStream::default()],
            ..MediaInfo::default()
        };
        let kinds = ["gif", "apng", "mov"].map(|container| kind_of_media(&moving(container)));
        assert_eq!(kinds, ["an animated image", "an animated image", "a video"]);
    }
}
