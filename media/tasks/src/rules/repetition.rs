//! The steps that give a replacement what tasks had made of the old video.
//!
//! Each result that the asset still has is made again by the step that made it, all in one task. A
//! result of another result waits for that one's step. A step is left out if an orchestration does
//! its job, if its parameters fit only the old video, or if its input is not made again. The log
//! keeps what was made from a person's tracks, and names whatever is still missing.
//!
//! Steps and orchestrations are older than the asset's [`PresentProtection`], so that goes before
//! what they say.

use std::collections::BTreeMap;

use media_library::{DrawnWatermarks, unpublished_files};
use media_model::{
    asset::{AssetFile, FileRole},
    location::MediaOutput,
    step::{ErasedBox, Sprites, Step},
    task::FileNames,
    track,
};

use super::{
    plan::{STEPS_MAX, check_step},
    spec::{StepSpec, TaskSpec},
    status::TaskStatus,
};

/// The tasks that made an asset's files, by id, as far as they are kept.
pub(crate) type History = BTreeMap<String, (TaskSpec, TaskStatus)>;

/// How an asset is protected when it gets a replacement. The default changes no task.
#[derive(Debug, Default)]
pub(crate) struct PresentProtection {
    pub(crate) watermarks: DrawnWatermarks,
    pub(crate) is_encrypted: bool,
    /// The orchestration that the asset had.
    pub(crate) old_orchestration: Option<u32>,
    /// The one that the replacement names. Its watermarks count, and its encryption if it is new.
    pub(crate) named_orchestration: Option<u32>,
}

impl PresentProtection {
    /// Has a task of the replacement draw the asset's watermarks, and leave its encryption alone.
    pub(crate) fn carry_into(&self, task: &mut TaskSpec) {
        let is_named =
            task.orchestration.is_some() && task.orchestration == self.named_orchestration;
        let is_new = is_named && task.orchestration != self.old_orchestration;
        let mut pictures = task.steps.iter().filter_map(StepSpec::picture);
        let has_own_watermarks = is_named && pictures.any(|it| !it.watermarks.is_empty());

        let steps = task.steps.iter().map(|step| {
            let mut carried = step.clone();
            if stays(task, step) && !has_own_watermarks {
                self.draw(task, &mut carried);
            }
            // Only renditions are encrypted in the library.
            if let Step::Adaptive(adaptive) = &mut carried.step
                && stays(task, step)
                && self.is_encrypted
                && !is_new
            {
                adaptive.encryption = None;
            }
            carried
        });
        task.steps = steps.collect();
    }

    /// Gives a step of `task` the watermarks that its result has in the asset.
    fn draw(&self, task: &TaskSpec, step: &mut StepSpec) {
        let mut chain = std::iter::successors(Some(&*step), |later| task.predecessor(later));
        let is_unmarked = !chain.any(StepSpec::has_watermarks);
        let DrawnWatermarks { renditions, played, .. } = &self.watermarks;

        let mut marked = step.step.clone();
        match &mut marked {
            Step::Adaptive(it) if !renditions.is_empty() => {
                it.picture.watermarks.clone_from(renditions);
            }
            // Another task's renditions may come too late for them.
            Step::Snapshots(it) if is_unmarked => it.watermarks.clone_from(renditions),
            Step::Transcode(it) if it.play && is_unmarked => {
                it.picture.watermarks.clone_from(played);
            }
            _ => return,
        }
        // Video that is only copied takes no watermarks.
        if check_step(&marked, None).is_ok() {
            step.step = marked;
        }
    }
}

/// Whether the results of a step go to the asset that its task reads.
fn stays(task: &TaskSpec, step: &StepSpec) -> bool {
    step.export().is_none() && task.origin(step).is_none()
}

/// A step for a replacement.
#[derive(Debug)]
pub(crate) struct RepeatedStep {
    pub(crate) spec: StepSpec,
    /// Whether the task that it repeats is forgotten, and its parameters with it.
    pub(crate) has_lost_parameters: bool,
}

/// The steps for the replacement of an asset with these `files`, oldest first. It also starts the
/// `orchestrated` tasks.
pub(crate) fn plan(
    files: &[&AssetFile],
    history: &History,
    orchestrated: &[TaskSpec],
) -> Vec<RepeatedStep> {
    let played = files.iter().rfind(|file| file.role == FileRole::Transcode && file.pinned);
    let mut steps = Vec::new();
    let mut step_of_maker = BTreeMap::new();
    let mut step_of_file = BTreeMap::new();

    for file in in_use(files) {
        let Some((place, mut step)) = recipe(file, history, orchestrated) else { continue };
        let maker = (&file.task, place, step.step.kind());
        if let Some(&index) = step_of_maker.get(&maker) {
            step_of_file.insert(&file.id, index);
            continue;
        }

        // The asset keeps its encryption, and a request may have changed what it plays.
        match &mut step.step {
            Step::Adaptive(adaptive) => adaptive.encryption = None,
            Step::Transcode(transcode) => {
                transcode.encryption = None;
                transcode.play = played.is_some_and(|played| played.id == file.id);
            }
            _ => {}
        }

        let source = file.sources.first().or(file.made_from.as_ref());
        step.input_step = source.and_then(|id| step_of_file.get(id)).copied();
        let has_input = source.is_none() || step.input_step.is_some();
        let is_wanted = fits_any_video(&step) && !has_rival(&step, orchestrated);
        if has_input
            && is_wanted
            && steps.len() < STEPS_MAX
            && let Ok(index) = u32::try_from(steps.len())
        {
            step_of_maker.insert(maker, index);
            step_of_file.insert(&file.id, index);
            let is_known = file.task.as_ref().is_some_and(|task| history.contains_key(task));
            steps.push(RepeatedStep { spec: step, has_lost_parameters: !is_known });
        }
    }
    steps
}

/// The files that have the asset's times, and have not yielded to others.
fn in_use<'a>(files: &[&'a AssetFile]) -> impl Iterator<Item = &'a AssetFile> {
    let hidden = unpublished_files(files);
    let offered = track::offered_subtitles(files);
    let whole = files.iter().copied().filter(|file| !file.has_own_timeline());
    whole.filter(move |file| match file.role {
        FileRole::Transcode => true,
        FileRole::Subtitles => offered.iter().any(|other| other.id == file.id),
        _ => !hidden.contains(&file.id),
    })
}

/// The step that made a file, with its place in its task. `None`: it is unknown, or its
/// orchestration runs anyway.
pub(super) fn recipe(
    file: &AssetFile,
    history: &History,
    orchestrated: &[TaskSpec],
) -> Option<(usize, StepSpec)> {
    let Some((spec, status)) = history.get(file.task.as_ref()?) else {
        return Some((0, usual_step(file)?));
    };
    let runs_anyway = |number| orchestrated.iter().any(|task| task.orchestration == Some(number));
    if spec.orchestration.is_some_and(runs_anyway) {
        return None;
    }

    let mut made = status.steps.iter().map(|step| &step.files);
    let place = made.position(|made| made.iter().any(|it| it.file.as_ref() == Some(&file.id)))?;
    Some((place, spec.steps.get(place)?.clone()))
}

/// Tasks are forgotten after a month. Renditions and sprites then get the usual parameters and a
/// warning, but nobody knows any more what was erased.
fn usual_step(file: &AssetFile) -> Option<StepSpec> {
    let step = match file.role {
        FileRole::Rendition if !file.erased => Step::Adaptive(Box::default()),
        FileRole::Sprite => Step::Sprites(Sprites::default()),
        _ => return None,
    };
    let names = FileNames::default();
    Some(StepSpec { step, template: None, input_step: None, output: MediaOutput::Library, names })
}

/// A box that was placed by hand may miss what it is to hide, and a replacement has no tracks to
/// burn in or to mix.
fn fits_any_video(step: &StepSpec) -> bool {
    let is_found = |it: &ErasedBox| it.is_search() && it.start.is_none() && it.end.is_none();
    let has_general_picture = step
        .picture()
        .is_none_or(|picture| picture.subtitles.is_none() && picture.erase.iter().all(is_found));

    match step.step {
        Step::Transcode(_) => has_general_picture && !step.step.concerns_tracks(),
        Step::Adaptive(_) => has_general_picture,
        Step::Snapshots(_)
        | Step::Sprites(_)
        | Step::Preview(_)
        | Step::Subtitles(_)
        | Step::Translate(_)
        | Step::Summary(_)
        | Step::Dub(_) => true,
        Step::Probe
        | Step::Prepare
        | Step::Edit(_)
        | Step::Inspect(_)
        | Step::Split(_)
        | Step::Highlights(_)
        | Step::Review(_) => false,
    }
}

/// Whether an orchestration makes a result of which an asset has only one. Its own would not do
/// for one that is made from a transcode, because the tasks end in any order.
fn has_rival(step: &StepSpec, orchestrated: &[TaskSpec]) -> bool {
    let is_rival = |other: &StepSpec| match (&step.step, &other.step) {
        (Step::Transcode(own), Step::Transcode(other)) => own.play && other.play,
        (Step::Adaptive(_), Step::Adaptive(_)) | (Step::Sprites(_), Step::Sprites(_)) => {
            step.input_step.is_none()
        }
        (Step::Subtitles(_), Step::Subtitles(_)) => true,
        _ => false,
    };
    orchestrated.iter().any(|task| task.steps.iter().filter(|it| stays(task, it)).any(is_rival))
}

#[cfg(test)]
mod tests {
    use media_model::{
        location::MediaInput,
        step::{StepKind, Watermark},
        task::StepFile,
    };
    use proto::time::LogTime;
    use serde_json::{Value, json};

    use super::{
        AssetFile, DrawnWatermarks, FileRole, History, PresentProtection, Step, TaskSpec,
        TaskStatus, plan,
    };

    /// An asset of which each file was made by a task of its own.
    #[derive(Default)]
    struct Lecture {
        files: Vec<AssetFile>,
        history: History,
    }

    fn task(kind: StepKind, parameters: &Value) -> TaskSpec {
        TaskSpec::plain(MediaInput::Asset("AS".into()), Step::read(kind, parameters).unwrap())
    }

    impl Lecture {
        fn make(&mut self, id: &str, role: FileRole, spec: TaskSpec) -> &mut AssetFile {
            let mut status = TaskStatus::new(&spec, LogTime(0));
            status.steps[0].files.push(StepFile { file: Some(id.into()), ..StepFile::default() });
            self.history.insert(id.into(), (spec, status));

            let task = Some(id.into());
            self.files.push(AssetFile { id: id.into(), role, task, ..AssetFile::default() });
            self.files.last_mut().unwrap()
        }

        fn repeated(&self, orchestrated: &[TaskSpec]) -> Vec<(Step, Option<u32>)> {
            let steps = plan(&Vec::from_iter(&self.files), &self.history, orchestrated);
            steps.into_iter().map(|it| (it.spec.step, it.spec.input_step)).collect()
        }
    }

    fn text(text: &str) -> Vec<Watermark> {
        vec![Watermark { text: Some(text.into()), ..Watermark::default() }]
    }

    fn step(kind: StepKind, parameters: &Value) -> Step {
        Step::read(kind, parameters).unwrap()
    }

    #[test]
    fn results_of_separate_tasks_are_made_again_in_the_order_of_their_descent() {
        let faces = json!({"picture": {"erase": [{"faces": true}]}});
        let ladder = json!({"renditions": [{"height": 360}]});
        let encrypted = json!({"renditions": [{"height": 360}], "encryption": {}});
        let mut lecture = Lecture::default();
        lecture.make("early", FileRole::Sprite, task(StepKind::Sprites, &json!({})));
        lecture.make("hidden", FileRole::Transcode, task(StepKind::Transcode, &faces)).pinned =
            true;
        let rendition =
            lecture.make("360p", FileRole::Rendition, task(StepKind::Adaptive, &encrypted));
        rendition.made_from = Some("hidden".into());

        let played = json!({"picture": {"erase": [{"faces": true}]}, "play": true});
        assert_eq!(
            lecture.repeated(&[]),
            [
                (step(StepKind::Transcode, &played), None),
                (step(StepKind::Adaptive, &ladder), Some(0))
            ]
        );
        assert_eq!(lecture.repeated(&[task(StepKind::Adaptive, &json!({}))]).len(), 2);
    }

    #[test]
    fn the_assets_watermarks_and_encryption_go_before_those_of_its_orchestration() {
        let present = PresentProtection {
            watermarks: DrawnWatermarks { renditions: text("new"), ..DrawnWatermarks::default() },
            is_encrypted: true,
            old_orchestration: Some(1),
            named_orchestration: Some(2),
        };
        let carried = |number, parameters: &Value| {
            let mut spec = task(StepKind::Adaptive, parameters);
            spec.orchestration = Some(number);
            present.carry_into(&mut spec);
            spec.steps.remove(0).step
        };
        let old = json!({"picture": {"watermarks": [{"text": "old"}]}, "encryption": {}});
        let new = step(StepKind::Adaptive, &json!({"picture": {"watermarks": [{"text": "new"}]}}));

        assert_eq!(carried(1, &old), new);
        assert_eq!(carried(1, &json!({})), new);
        assert_eq!(carried(2, &json!({})), new);
        assert_eq!(carried(2, &old), step(StepKind::Adaptive, &old));
    }

    #[test]
    fn naming_the_assets_own_orchestration_draws_its_watermarks_and_keeps_the_encryption() {
        let present = PresentProtection {
            watermarks: DrawnWatermarks { renditions: text("old"), ..DrawnWatermarks::default() },
            is_encrypted: true,
            old_orchestration: Some(1),
            named_orchestration: Some(1),
        };
        let picture = json!({"watermarks": [{"text": "new"}]});
        let mut spec = task(StepKind::Adaptive, &json!({"picture": picture, "encryption": {}}));
        spec.orchestration = Some(1);
        present.carry_into(&mut spec);

        assert_eq!(spec.steps[0].step, step(StepKind::Adaptive, &json!({"picture": picture})));
    }

    #[test]
    fn a_played_transcode_gets_the_watermarks_that_it_had_inherited() {
        let watermarks = DrawnWatermarks { played: text("Course"), ..DrawnWatermarks::default() };
        let present = PresentProtection { watermarks, ..PresentProtection::default() };
        let drawn = |parameters: Value| {
            let mut spec = task(StepKind::Transcode, &parameters);
            present.carry_into(&mut spec);
            spec.steps[0].picture().unwrap().watermarks.clone()
        };

        assert_eq!(drawn(json!({"play": true})), text("Course"));
        assert_eq!(
            drawn(json!({"play": true, "picture": {"watermarks": text("own")}})),
            text("own")
        );
        assert_eq!(drawn(json!({"play": true, "video": {"codec": "copy"}})), []);
        assert_eq!(drawn(json!({})), []);
    }

    #[test]
    fn a_translation_is_made_again_only_with_its_transcript() {
        let german = json!({"targetLanguage": "de"});
        let mut lecture = Lecture::default();
        lecture.make("heard", FileRole::Subtitles, task(StepKind::Subtitles, &json!({})));
        let translation =
            lecture.make("german", FileRole::Subtitles, task(StepKind::Translate, &german));
        translation.language = "de".into();
        translation.sources.push("heard".into());
        assert_eq!(lecture.repeated(&[])[1], (step(StepKind::Translate, &german), Some(0)));

        lecture.files[0].task = None;
        assert_eq!(lecture.repeated(&[]), []);
    }

    #[test]
    fn a_box_that_was_placed_by_hand_is_not_trusted_to_fit() {
        let corner = json!({"picture": {"erase": [{"width": "10%", "height": "10%"}]}});
        let mut lecture = Lecture::default();
        lecture.make("360p", FileRole::Rendition, task(StepKind::Adaptive, &corner));

        assert_eq!(lecture.repeated(&[]), []);
    }

    #[test]
    fn a_forgotten_task_gives_the_usual_ladder_unless_it_erased_or_an_orchestration_makes_one() {
        let usual = task(StepKind::Adaptive, &json!({}));
        let mut lecture = Lecture::default();
        let rendition = lecture.make("360p", FileRole::Rendition, usual.clone()).clone();
        lecture.files.push(AssetFile { id: "720p".into(), ..rendition });
        lecture.history.clear();

        assert_eq!(lecture.repeated(&[]), [(usual.steps[0].step.clone(), None)]);
        assert_eq!(lecture.repeated(&[usual]), []);

        lecture.files.iter_mut().for_each(|file| file.erased = true);
        assert_eq!(lecture.repeated(&[]), []);
    }

    #[test]
    fn a_step_whose_parameters_are_forgotten_warns_of_that_even_after_a_restart() {
        let mut lecture = Lecture::default();
        lecture.make("360p", FileRole::Rendition, task(StepKind::Adaptive, &json!({})));
        lecture.make("sheet", FileRole::Sprite, task(StepKind::Sprites, &json!({})));
        lecture.history.remove("sheet");
        let steps = plan(&Vec::from_iter(&lecture.files), &lecture.history, &[]);
        assert_eq!(Vec::from_iter(steps.iter().map(|it| it.has_lost_parameters)), [false, true]);

        let spec = task(StepKind::Sprites, &json!({}));
        let mut status = TaskStatus::new(&spec, LogTime(0));
        status.steps[0].has_lost_parameters = true;
        status.restart(LogTime(1));
        let shown = crate::rules::view::task("TK", LogTime(0).into(), &spec, &status);
        assert!(shown.steps[0].warnings.concat().contains("default parameters"));
    }
}
