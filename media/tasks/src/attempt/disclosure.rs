//! What a step's results show although its source keeps it from viewers. That is a warning.

use std::collections::BTreeSet;

use media_library::{AssetRecord, Change, Marks, superseded_files};
use media_model::{Fault, location::MediaInput, step::Step, task::TaskState};

use super::{Attempt, input::Input};
use crate::rules::{
    spec::{StepSpec, TaskSpec},
    status::{StepProducts, TaskStatus},
};

/// The files of assets that a step shows outside of those assets.
#[derive(Default)]
pub(super) struct Disclosure {
    /// The ids of each one's asset and its own.
    files: BTreeSet<(String, String)>,
    /// The assets of its heads and tails, unless the step encrypts its result.
    joined: BTreeSet<String>,
    /// Whether the step has watermarks or erasures of its own.
    has_marks: bool,
    /// The step of its task that was still to replace its input when it began.
    unfinished_play: Option<usize>,
}

impl Disclosure {
    /// Of a step that reads `input`, and the `further` inputs that its parameters name.
    /// `status` is its task's when it began.
    pub(super) fn of(
        (spec, status): (&TaskSpec, &TaskStatus),
        step: &StepSpec,
        input: &Input,
        further: &[(MediaInput, Input)],
    ) -> Self {
        let own = leaves_asset(step).then_some(input);
        let inputs = further.iter().map(|(_, input)| input).chain(own);
        let files = inputs.filter_map(|it| it.asset.clone().zip(it.file_id.clone())).collect();

        let is_joined = |named| match &step.step {
            Step::Transcode(it) if it.encryption.is_none() => {
                it.head.contains(named) || it.tail.contains(named)
            }
            _ => false,
        };
        let joined = further.iter().filter(|(named, _)| is_joined(named));
        let joined = joined.filter_map(|(_, input)| input.asset.clone()).collect();
        let unfinished_play = unfinished_play(spec, status, step);
        Self { files, joined, has_marks: step.marks(), unfinished_play }
    }

    /// As the assets are now: they may have changed during hours of encoding.
    pub(super) async fn warnings(
        &self,
        attempt: &Attempt,
        made: &StepProducts,
        changes: &[Change],
    ) -> Result<BTreeSet<String>, Fault> {
        let early = self.unfinished_play.map(|play| {
            format!(
                "the results lack the changes of step {play}, which had not ended when this step \
                 began; name that as its inputStep"
            )
        });
        let mut warnings = BTreeSet::from_iter(early);
        if self.files.is_empty() {
            return Ok(warnings);
        }

        attempt.tasks.until_current().await?;
        let library = &attempt.tasks.parts.library;
        let is_encrypted = match made.files.first().and_then(|file| file.asset.as_ref()) {
            Some(owner) => library.record(owner).await.is_ok_and(|it| it.encryption.is_some()),
            None => false,
        };
        let passes_watermarks = changes.iter().any(|it| matches!(it, Change::Watermark { .. }));
        for (asset, file) in &self.files {
            let Ok(record) = library.record(asset).await else { continue };
            let has_erasures = Marks::published(&record.descriptions()).erasures;
            if is_hidden(&record, file) {
                warnings.insert(format!(
                    "the results may show what {asset} hides: they are not made from the \
                     transcode that it plays by now"
                ));
            } else if !self.has_marks
                && (has_erasures || !passes_watermarks)
                && record.file(file).is_some_and(|it| record.is_superseded(it))
            {
                warnings.insert(format!(
                    "the results lack the watermarks or erasures of the renditions that {asset} plays"
                ));
            }
            if self.joined.contains(asset) && record.encryption.is_some() && !is_encrypted {
                warnings
                    .insert(format!("{asset} is encrypted, but the result shows it unencrypted"));
            }
        }
        Ok(warnings)
    }
}

/// Whether a step shows its input's picture in new assets or in an export. Among the files of the
/// input's own asset, the played version supersedes what it must.
const fn leaves_asset(step: &StepSpec) -> bool {
    match &step.step {
        Step::Edit(_) => true,
        Step::Split(split) => !split.list_only,
        Step::Highlights(highlights) => !highlights.list_only,
        Step::Transcode(_)
        | Step::Adaptive(_)
        | Step::Snapshots(_)
        | Step::Sprites(_)
        | Step::Preview(_) => step.export().is_some(),
        Step::Probe
        | Step::Prepare
        | Step::Subtitles(_)
        | Step::Inspect(_)
        | Step::Translate(_)
        | Step::Summary(_)
        | Step::Dub(_)
        | Step::Review(_) => false,
    }
}

/// The open step with `play` that reads the task's input, if `step` shows that input elsewhere.
/// Which of the two ends first is chance.
fn unfinished_play(spec: &TaskSpec, status: &TaskStatus, step: &StepSpec) -> Option<usize> {
    if step.input_step.is_some() || !leaves_asset(step) {
        return None;
    }
    spec.steps.iter().zip(&status.steps).position(|(other, status)| {
        let plays = matches!(&other.step, Step::Transcode(transcode) if transcode.play);
        let is_open = matches!(status.state, TaskState::Waiting | TaskState::Running);
        plays && is_open && other.input_step.is_none()
    })
}

/// Whether an asset plays a version in place of a file, which may have been deleted since.
fn is_hidden(record: &AssetRecord, file: &str) -> bool {
    record.played_version().is_some()
        && (record.file(file).is_none() || superseded_files(&record.descriptions()).contains(file))
}

#[cfg(test)]
mod tests {
    use media_model::step::StepKind;
    use proto::time::LogTime;
    use serde_json::json;

    use super::{MediaInput, Step, StepSpec, TaskSpec, TaskState, TaskStatus, unfinished_play};

    #[test]
    fn parts_beside_an_open_step_with_play_lack_its_changes() {
        let task = |kind, parameters| {
            TaskSpec::plain(
                MediaInput::Asset("AS_1".into()),
                Step::read(kind, &parameters).unwrap(),
            )
        };
        let spec = task(StepKind::Transcode, json!({"play": true}));
        let mut status = TaskStatus::new(&spec, LogTime(0));
        let split = task(StepKind::Split, json!({})).steps.remove(0);
        assert_eq!(unfinished_play(&spec, &status, &split), Some(0));

        let list = task(StepKind::Split, json!({"listOnly": true})).steps.remove(0);
        let chained = StepSpec { input_step: Some(0), ..split.clone() };
        assert_eq!([list, chained].map(|it| unfinished_play(&spec, &status, &it)), [None; 2]);

        status.steps[0].state = TaskState::Done;
        assert_eq!(unfinished_play(&spec, &status, &split), None);
    }
}
