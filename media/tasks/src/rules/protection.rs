//! The steps that an asset's publication waits for.
//!
//! A step *protects* an asset if viewers get less once it is done: it encrypts the playback, or
//! makes the version that they get in place of the original.

use media_library::unpublished_files;
use media_model::{
    Fault,
    asset::{Asset, AssetFile, FileRole},
    location::{MediaInput, MediaOutput},
    publication::PublicationState,
    step::{PictureFilters, Step, StepKind},
    task::{NewStep, TaskState},
};
use state_library::library::TaskOutcome;

use super::{
    presets::OWN_NUMBER_MIN,
    repetition::{History, recipe},
    spec::{StepSpec, TaskSpec},
    status::{TaskStatus, has_ended},
};

impl StepSpec {
    /// What it changes in the frames of a video.
    pub(crate) fn picture(&self) -> Option<&PictureFilters> {
        match &self.step {
            Step::Transcode(transcode) => Some(&transcode.picture),
            Step::Adaptive(adaptive) => Some(&adaptive.picture),
            _ => None,
        }
    }

    pub(crate) fn picture_mut(&mut self) -> Option<&mut PictureFilters> {
        match &mut self.step {
            Step::Transcode(transcode) => Some(&mut transcode.picture),
            Step::Adaptive(adaptive) => Some(&mut adaptive.picture),
            _ => None,
        }
    }

    /// Whether its result becomes the played transcode of an asset.
    pub(crate) fn plays(&self) -> bool {
        self.export().is_none() && matches!(&self.step, Step::Transcode(it) if it.play)
    }

    /// Whether it makes images of a video for an asset's viewers.
    pub(crate) const fn makes_images(&self) -> bool {
        matches!(self.output, MediaOutput::Library)
            && matches!(self.step, Step::Sprites(_) | Step::Snapshots(_) | Step::Preview(_))
    }

    /// Whether it draws watermarks, on a video or on snapshots.
    pub(crate) fn has_watermarks(&self) -> bool {
        matches!(&self.step, Step::Snapshots(it) if !it.watermarks.is_empty())
            || self.picture().is_some_and(|it| !it.watermarks.is_empty())
    }

    /// Whether it adds watermarks to a video, or hides parts of it.
    pub(crate) fn marks(&self) -> bool {
        self.picture().is_some_and(|it| !it.watermarks.is_empty() || !it.erase.is_empty())
    }
}

impl TaskSpec {
    /// The step whose result becomes the asset that gets the files of `step`. `None`: they go to
    /// the asset of the task's input.
    pub(crate) fn origin(&self, step: &StepSpec) -> Option<usize> {
        let index = step.predecessor()?;
        let earlier = self.steps.get(index)?;
        let makes_asset = earlier.export().is_some()
            || matches!(earlier.step, Step::Edit(_) | Step::Split(_) | Step::Highlights(_));
        if makes_asset { Some(index) } else { self.origin(earlier) }
    }

    /// Whether viewers get the result of `step` in place of the original.
    pub(crate) fn makes_version(&self, step: &StepSpec) -> bool {
        let mut chain = std::iter::successors(Some(step), |later| self.predecessor(later));
        match &step.step {
            _ if step.export().is_some() => false,
            Step::Transcode(transcode) => transcode.play,
            Step::Adaptive(_) => chain.any(StepSpec::marks),
            _ => false,
        }
    }

    /// Whether `step` waits for the end of `other`, to read the version which that makes their
    /// asset play. Viewers would get nothing that it made of the original.
    pub(crate) fn awaits_version(&self, step: &StepSpec, other: &StepSpec) -> bool {
        let follows_edit = self.predecessor(step).is_some_and(|earlier| {
            matches!(earlier.step, Step::Edit(_)) && earlier.export().is_none()
        });
        let reads_input = step.input_step.is_none();

        let reads_version = if other.plays() {
            let is_for_viewers = step.makes_images()
                || (matches!(step.step, Step::Adaptive(_)) && step.export().is_none());
            let reads_asset = reads_input && matches!(self.input, MediaInput::Asset(_));
            is_for_viewers && (reads_asset || follows_edit)
        } else {
            self.makes_version(other) && step.makes_images() && (reads_input || follows_edit)
        };
        reads_version && self.origin(step) == self.origin(other)
    }

    /// The steps of an orchestration that protect new assets, if none protects its input.
    pub(crate) fn protections_of_results_only(&self) -> impl Iterator<Item = &StepSpec> {
        let is_open = self.orchestration.is_some() && self.protections(None).next().is_none();
        self.steps.iter().filter(move |step| is_open && self.protects(step))
    }

    fn protects(&self, step: &StepSpec) -> bool {
        self.makes_version(step) || (step.export().is_none() && step.encryption().is_some())
    }

    /// The steps that protect the asset of this [`Self::origin`].
    pub(crate) fn protections(&self, origin: Option<usize>) -> impl Iterator<Item = &StepSpec> {
        self.steps.iter().filter(move |step| self.protects(step) && self.origin(step) == origin)
    }
}

/// What `tasks` change in the frames of the versions that they make for their input's viewers.
fn pictures_of_versions(tasks: &[TaskSpec]) -> Vec<&PictureFilters> {
    let mut pictures = Vec::new();
    for task in tasks {
        for version in task.protections(None).filter(|step| task.makes_version(step)) {
            let chain = std::iter::successors(Some(version), |later| task.predecessor(later));
            pictures.extend(chain.filter_map(StepSpec::picture));
        }
    }
    pictures
}

/// Whether `tasks` give their input's viewers a version with watermarks.
pub(crate) fn draw_watermarks(tasks: &[TaskSpec]) -> bool {
    pictures_of_versions(tasks).iter().any(|picture| !picture.watermarks.is_empty())
}

/// Whether `tasks` give a new video a version with each kind of marks that viewers get in the `old`
/// files. A watermark is no substitute for hidden faces, nor is one erased box for another that
/// the old files' `history` names. Nothing is a substitute for boxes that are no longer known.
pub(crate) fn protect_like(tasks: &[TaskSpec], old: &[&AssetFile], history: &History) -> bool {
    let pictures = pictures_of_versions(tasks);
    let watermarks = draw_watermarks(tasks);
    let erases = pictures.iter().any(|picture| !picture.erase.is_empty());

    let boxes = Vec::from_iter(pictures.iter().flat_map(|picture| &picture.erase));
    let keeps_boxes = |played: &AssetFile| {
        let source = |file: &&AssetFile| {
            old.iter().copied().find(|it| file.made_from.as_ref() == Some(&it.id))
        };
        let descent = Vec::from_iter(std::iter::successors(Some(played), source).take(old.len()));
        let has_unknown_boxes = |file: &&AssetFile| {
            let is_forgotten = file.task.as_ref().is_some_and(|task| !history.contains_key(task));
            let has_lost_source = file.made_from.is_some() && source(file).is_none();
            file.erased && (is_forgotten || has_lost_source)
        };
        if descent.iter().any(has_unknown_boxes) {
            return false;
        }

        let mut steps = descent.iter().filter_map(|file| recipe(file, history, tasks));
        steps.all(|(_, step)| {
            step.picture().is_none_or(|picture| picture.erase.iter().all(|it| boxes.contains(&it)))
        })
    };

    let hidden = unpublished_files(old);
    let mut played = old.iter().filter(|file| {
        let plays = file.role == FileRole::Rendition || file.pinned;
        plays && !file.has_own_timeline() && !hidden.contains(&file.id)
    });
    !pictures.is_empty()
        && played.all(|file| {
            (watermarks || !file.watermarked) && (erases || !file.erased) && keeps_boxes(file)
        })
}

/// Whether the assets that a task cuts from `source` are drafts, because viewers do not get that. A
/// source that is withheld only on account of this task does not count: the task says itself how
/// its results are protected.
pub(crate) fn is_draft(source: &Asset, task: &str, spec: &TaskSpec) -> bool {
    let Some(publication) = &source.publication else { return false };
    match publication.state {
        PublicationState::Published => false,
        _ if publication.manual => true,
        PublicationState::Stopped => spec.protections_of_results_only().next().is_none(),
        // A replacement awaits all its tasks, whatever they do.
        PublicationState::Pending => source.replaces.is_none() && publication.tasks != [task],
    }
}

/// Whether a step that cannot be planned may have been meant to protect. The preset templates do
/// not.
pub(crate) fn may_protect(step: &NewStep) -> bool {
    let is_named = |key: &String| {
        let names = ["encryption", "picture", "play"];
        names.iter().any(|name| media_model::json::is_same_name(key, name))
    };
    matches!(step.kind, StepKind::Transcode | StepKind::Adaptive)
        && (step.template.is_some_and(|number| number >= OWN_NUMBER_MIN)
            || step.parameters.keys().any(is_named))
}

/// What a task means for an asset that awaits it. Only a protecting step keeps it unpublished: a
/// lecture whose subtitles have failed is still worth watching.
pub(crate) fn outcome(spec: &TaskSpec, status: &TaskStatus) -> TaskOutcome {
    if !has_ended(status.state()) {
        return TaskOutcome::Open;
    }

    let mut steps = spec.steps.iter().zip(&status.steps).enumerate();
    let missing =
        steps.find(|(_, (step, status))| spec.protects(step) && status.state != TaskState::Done);
    let Some((index, (_, step))) = missing else { return TaskOutcome::Done };

    let cause = step.fault.clone().unwrap_or_else(Fault::cancelled);
    let message = format!("step {index} has not protected the video: {cause}");
    TaskOutcome::Failed(serde_json::json!(Fault::new(cause.kind, message)).to_string())
}

#[cfg(test)]
mod tests {
    use media_model::{
        location::{MediaInput, MediaOutput, ObjectPath},
        task::StepFile,
    };
    use proto::time::LogTime;
    use serde_json::{Value, json};

    use super::{
        Asset, AssetFile, FileRole, History, PublicationState, Step, StepKind, StepSpec,
        TaskOutcome, TaskSpec, TaskState, TaskStatus, is_draft, outcome, protect_like,
    };

    fn task(steps: &[(StepKind, Value, Option<u32>)]) -> TaskSpec {
        let plain = TaskSpec::plain(MediaInput::Asset("AS_1".into()), Step::Probe);
        let steps = steps.iter().map(|(kind, parameters, input_step)| StepSpec {
            step: Step::read(*kind, parameters).unwrap(),
            input_step: *input_step,
            ..plain.steps[0].clone()
        });
        TaskSpec { steps: steps.collect(), ..plain.clone() }
    }

    #[test]
    fn only_a_step_that_changes_what_viewers_get_protects() {
        let watermark = json!({"picture": {"watermarks": [{"text": "Course"}]}});
        for (kind, parameters, protects) in [
            (StepKind::Adaptive, json!({}), false),
            (StepKind::Adaptive, json!({"encryption": {}}), true),
            (StepKind::Adaptive, watermark.clone(), true),
            (StepKind::Adaptive, json!({"picture": {"erase": [{"faces": true}]}}), true),
            (StepKind::Transcode, watermark, false),
            (StepKind::Transcode, json!({"play": true}), true),
        ] {
            let mut spec = task(&[(kind, parameters.clone(), None)]);
            assert_eq!(spec.protections(None).count(), usize::from(protects), "{parameters}");

            let folder = ObjectPath { location: "out".into(), path: "/".into() };
            spec.steps[0].output = MediaOutput::Export(folder);
            assert_eq!(spec.protections(None).count(), 0, "{parameters}");
        }
    }

    #[test]
    fn renditions_of_a_watermarked_transcode_protect() {
        let spec = task(&[
            (StepKind::Transcode, json!({"picture": {"watermarks": [{"text": "Course"}]}}), None),
            (StepKind::Adaptive, json!({}), Some(0)),
        ]);
        assert_eq!(Vec::from_iter(spec.protections(None)), [&spec.steps[1]]);
    }

    #[test]
    fn a_replacement_needs_each_kind_of_marks_that_the_old_video_has() {
        let adaptive = |picture| task(&[(StepKind::Adaptive, json!({ "picture": picture }), None)]);
        let watermark = || adaptive(json!({"watermarks": [{"text": "Course"}]}));
        let erase = || adaptive(json!({"erase": [{"faces": true}]}));
        let role = FileRole::Transcode;
        let played = AssetFile { role, pinned: true, ..AssetFile::default() };
        let erased = AssetFile { erased: true, ..played.clone() };
        let both = AssetFile { watermarked: true, ..erased.clone() };
        let protect_like = |tasks: &[_], old: &[&_]| protect_like(tasks, old, &History::new());

        assert!(!protect_like(&[adaptive(json!({}))], &[&played]));
        assert!(protect_like(&[watermark()], &[&played]));
        assert!(!protect_like(&[watermark()], &[&erased]));
        assert!(protect_like(&[erase()], &[&erased]));
        assert!(!protect_like(&[erase()], &[&both]));
    }

    #[test]
    fn hidden_faces_are_no_substitute_for_a_box_that_a_person_has_added() {
        let erasing = |it| {
            task(&[(StepKind::Transcode, json!({"picture": {"erase": [it]}, "play": true}), None)])
        };
        let faces = || erasing(json!({"faces": true}));
        let corner = || erasing(json!({"width": "10%", "height": "10%"}));

        let mut status = TaskStatus::new(&corner(), LogTime(0));
        status.steps[0].files.push(StepFile { file: Some("boxed".into()), ..StepFile::default() });
        let history = History::from([("TK".into(), (corner(), status))]);
        let erased = AssetFile { role: FileRole::Transcode, erased: true, ..AssetFile::default() };
        let boxed = AssetFile { id: "boxed".into(), task: Some("TK".into()), ..erased.clone() };
        let played = AssetFile { pinned: true, made_from: Some("boxed".into()), ..erased };

        assert!(!protect_like(&[faces()], &[&boxed, &played], &history));
        assert!(protect_like(&[faces(), corner()], &[&boxed, &played], &history));

        assert!(!protect_like(&[faces()], &[&boxed, &played], &History::new()), "after a month");
        assert!(!protect_like(&[faces()], &[&played], &history), "the source is deleted");
    }

    #[test]
    fn a_step_after_an_edit_protects_the_edits_asset_and_not_the_input() {
        let mut spec = task(&[
            (StepKind::Edit, json!({}), None),
            (StepKind::Transcode, json!({}), Some(0)),
            (StepKind::Adaptive, json!({"encryption": {}}), Some(1)),
        ]);
        assert_eq!([None, Some(0)].map(|origin| spec.protections(origin).count()), [0, 1]);

        spec.orchestration = Some(1);
        assert_eq!(Vec::from_iter(spec.protections_of_results_only()), [&spec.steps[2]]);
        spec.steps.push(StepSpec { input_step: None, ..spec.steps[2].clone() });
        assert_eq!(spec.protections_of_results_only().count(), 0);
    }

    #[test]
    fn what_is_cut_from_an_unpublished_asset_is_a_draft_unless_only_its_own_task_is_awaited() {
        use PublicationState::{Pending, Published, Stopped};
        let source = |state, manual, tasks: &[&str]| {
            let publication = json!({
                "state": state, "manual": manual, "tasks": tasks, "replacements": 0,
            });
            Asset {
                publication: media_model::json::read(&publication).unwrap(),
                ..Asset::default()
            }
        };
        let mut spec = task(&[
            (StepKind::Edit, json!({}), None),
            (StepKind::Adaptive, json!({"encryption": {}}), Some(0)),
        ]);

        for (source, expected) in [
            (Asset::default(), false),
            (source(Published, false, &[]), false),
            (source(Pending, false, &["own"]), false),
            (source(Pending, false, &["other", "own"]), true),
            (source(Pending, true, &["own"]), true),
            (source(Stopped, false, &[]), true),
        ] {
            assert_eq!(is_draft(&source, "own", &spec), expected, "{:?}", source.publication);
        }

        spec.orchestration = Some(1);
        assert!(!is_draft(&source(Stopped, false, &[]), "own", &spec));
    }

    #[test]
    fn images_wait_for_the_renditions_that_their_task_marks() {
        let ready = |picture| {
            let spec = task(&[
                (StepKind::Snapshots, json!({}), None),
                (StepKind::Adaptive, json!({ "picture": picture }), None),
            ]);
            [0, 1].map(|index| TaskStatus::new(&spec, LogTime(0)).is_ready(&spec, index))
        };
        assert_eq!(ready(json!({})), [true, true]);
        assert_eq!(ready(json!({"watermarks": [{"text": "Course"}]})), [false, true]);
    }

    #[test]
    fn renditions_and_sprites_wait_for_the_transcode_that_their_task_plays() {
        let spec = task(&[
            (StepKind::Adaptive, json!({}), None),
            (StepKind::Transcode, json!({"play": true}), None),
            (StepKind::Sprites, json!({}), None),
            (StepKind::Subtitles, json!({}), None),
        ]);
        let mut status = TaskStatus::new(&spec, LogTime(0));
        let ready = |status: &TaskStatus| [0, 1, 2, 3].map(|index| status.is_ready(&spec, index));
        assert_eq!(ready(&status), [false, true, false, true]);

        for state in [TaskState::Done, TaskState::Failed] {
            status.steps[1].state = state;
            assert_eq!(ready(&status), [true, false, true, true]);
        }
    }

    #[test]
    fn a_task_publishes_at_its_end_unless_a_protecting_step_is_missing() {
        use TaskState::{Cancelled, Done, Failed, Waiting};
        let spec = task(&[
            (StepKind::Adaptive, json!({"encryption": {}}), None),
            (StepKind::Subtitles, json!({}), None),
        ]);
        let after = |states: [TaskState; 2]| {
            let mut status = TaskStatus::new(&spec, LogTime(0));
            status.steps.iter_mut().zip(states).for_each(|(step, state)| step.state = state);
            outcome(&spec, &status)
        };

        assert_eq!(after([Done, Waiting]), TaskOutcome::Open);
        assert_eq!(after([Done, Failed]), TaskOutcome::Done);
        assert!(matches!(after([Failed, Done]), TaskOutcome::Failed(_)));
        assert!(matches!(after([Cancelled, Done]), TaskOutcome::Failed(_)));
    }
}
