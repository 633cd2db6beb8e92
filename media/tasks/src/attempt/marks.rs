//! Watermarks and erased parts in a step's files, which decide what else viewers get. Pure.
//!
//! No step takes [`Marks`] from viewers. One that would, draws the asset's watermarks too, or fails
//! before it works. Erasures are not carried over, because boxes fit only the frames that they were
//! placed on.

use media_library::{Marks, streamed_version, unpublished_files};
use media_model::{
    Fault, FaultKind,
    asset::{AssetFile, FileRole},
    info::MediaInfo,
    step::{Step, Watermark},
    unit::Timestamp,
};

use crate::rules::{plan, spec::StepSpec};

/// What a step knew of its asset's marks when it began.
#[derive(Default)]
pub(super) struct Outset {
    pub(super) task_created_at: Timestamp,
    /// Those that viewers had, if the step makes a version for them.
    pub(super) marks: Option<Marks>,
    /// The asset's watermarks, if the step draws them for lack of its own.
    pub(super) inherited: Option<Vec<Watermark>>,
}

/// What becomes of a step's files at the commit.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Outcome {
    /// They are kept.
    Keep,
    /// The step is done, but the asset keeps the renditions that it has.
    DropRenditions,
    /// The asset's watermarks changed while the step ran, and its next attempt draws those.
    RunAgain,
}

impl Outset {
    /// Whether `new` renditions would end marks that are younger than their task, which then cannot
    /// have been meant to. Two orchestrations of one upload end in any order.
    pub(super) fn is_overtaken(&self, old: &[&AssetFile], new: &[&AssetFile]) -> bool {
        new.iter().any(|file| file.role == FileRole::Rendition)
            && !lost(old, new).is_empty()
            && streamed_version(old).is_some_and(|it| it.created_at >= self.task_created_at)
    }

    /// Decides on the `new` files of an asset that now has the `old` ones and these `watermarks`.
    /// Fails if they would end marks that viewers have.
    pub(super) fn outcome(
        &self,
        old: &[&AssetFile],
        new: &[&AssetFile],
        watermarks: &[Watermark],
    ) -> Result<Outcome, Fault> {
        let lost = lost(old, new);
        let has_stale_watermarks = self.inherited.as_ref().is_some_and(|it| it != watermarks);
        let was_marked_since = self.marks.is_some_and(|before| before != Marks::published(old));
        let can_restore = lost.watermarks && !lost.erasures && !watermarks.is_empty();

        if has_stale_watermarks || (was_marked_since && can_restore) {
            Ok(Outcome::RunAgain)
        } else if lost.is_empty() {
            Ok(Outcome::Keep)
        } else if self.is_overtaken(old, new) {
            Ok(Outcome::DropRenditions)
        } else {
            Err(refusal(lost))
        }
    }
}

/// Records the marks in one of a step's files: its own, and those of the `source` that it read.
pub(super) fn note(
    step: &StepSpec,
    (source, info): (Option<&AssetFile>, &MediaInfo),
    file: &mut AssetFile,
) {
    if matches!(file.role, FileRole::Transcode | FileRole::Rendition) && !info.video.is_empty() {
        mark(step, source, file);
    } else if step.makes_images() && file.role != FileRole::Original {
        // An image has erasures only by its descent, since the next ones may hide other parts.
        file.watermarked = step.has_watermarks() || source.is_some_and(|it| it.watermarked);
    }
}

fn mark(step: &StepSpec, source: Option<&AssetFile>, file: &mut AssetFile) {
    let Some(picture) = step.picture() else { return };
    file.watermarked = !picture.watermarks.is_empty() || source.is_some_and(|it| it.watermarked);
    file.erased = !picture.erase.is_empty() || source.is_some_and(|it| it.erased);
}

/// A file like those that a step will give viewers, if it gives them any. It reads `source`, which
/// is the transcode `made_from` or descends from that.
pub(super) fn expected(
    step: &StepSpec,
    source: Option<&AssetFile>,
    made_from: Option<String>,
) -> Option<AssetFile> {
    let (role, pinned) = match &step.step {
        _ if step.plays() => (FileRole::Transcode, true),
        Step::Adaptive(_) if step.export().is_none() => (FileRole::Rendition, false),
        _ => return None,
    };
    let mut file = AssetFile { role, pinned, made_from, ..AssetFile::default() };
    mark(step, source, &mut file);
    Some(file)
}

/// The marks that viewers lose when `new` files join the `old` ones of an asset.
pub(super) fn lost(old: &[&AssetFile], new: &[&AssetFile]) -> Marks {
    Marks::lost(old, &[old, new].concat())
}

/// Whether a step's renditions would lack the `watermarks` that the present ones have on top of the
/// played transcode. [`lost`] misses that if this `source` has watermarks too.
pub(super) fn omits_upper_watermarks(
    step: &StepSpec,
    source: Option<&AssetFile>,
    watermarks: &[Watermark],
) -> bool {
    matches!(step.step, Step::Adaptive(_))
        && !step.has_watermarks()
        && !watermarks.is_empty()
        && source.is_some_and(|it| it.pinned)
}

/// The warning for a step that draws watermarks over those of a played transcode. Elsewhere, new
/// watermarks replace the old ones.
pub(super) fn overlay_warning(step: &StepSpec, source: Option<&AssetFile>) -> Option<String> {
    let warning = "the played transcode's watermarks stay beneath those of this step; to replace \
                   them, run a transcode with play on the original file";
    let is_overlay = step.picture().is_some_and(|it| !it.watermarks.is_empty())
        && source.is_some_and(|it| it.pinned && it.watermarked);
    is_overlay.then(|| warning.into())
}

/// The step with the asset's `watermarks`, if its results would lack them. `None`: it runs as it
/// is. `lost` is what its [`expected`] file takes from viewers.
pub(super) fn restore(
    step: &StepSpec,
    lost: Marks,
    watermarks: Vec<Watermark>,
) -> Result<Option<StepSpec>, Fault> {
    if lost.is_empty() {
        return Ok(None);
    }

    let mut marked = step.clone();
    let can_draw = !lost.erasures && !watermarks.is_empty();
    marked.picture_mut().ok_or_else(|| refusal(lost))?.watermarks = watermarks;
    // Video that is only copied takes no watermarks.
    if can_draw && plan::check_step(&marked.step, None).is_ok() {
        Ok(Some(marked))
    } else {
        Err(refusal(lost))
    }
}

/// The fault of a step whose results would take the `lost` marks from viewers.
fn refusal(lost: Marks) -> Fault {
    let advice = "give them in picture, or end them by DELETE /v1/assets/{id}/played";
    let cause = format_args!("viewers would get the video without its {lost}; {advice}");
    Fault::new(FaultKind::InvalidParameter, cause)
}

/// Whether viewers stream the `new` files once those have joined the `old` ones of an asset.
pub(super) fn are_streamed(old: &[&AssetFile], new: &[&AssetFile]) -> bool {
    streamed_version(&[old, new].concat()).is_some_and(|it| new.iter().any(|new| new.id == it.id))
}

/// What the caller should know of the marks when `new` files join the `old` ones of an asset.
pub(super) fn warnings(old: &[&AssetFile], new: &[&AssetFile]) -> Option<String> {
    let hidden_before = unpublished_files(old);
    let hidden = unpublished_files(&[old, new].concat());
    let loses = |role| {
        let mut files = old.iter().filter(|file| file.role == role && !file.has_own_timeline());
        files.any(|file| hidden.contains(&file.id) && !hidden_before.contains(&file.id))
    };
    let is_played = |file: &&AssetFile| file.role == FileRole::Transcode && file.pinned;
    let is_marked_rendition =
        |file: &&AssetFile| file.role == FileRole::Rendition && !Marks::of(file).is_empty();
    let is_hidden_image = |file: &&AssetFile| {
        matches!(file.role, FileRole::Snapshot | FileRole::Preview) && hidden.contains(&file.id)
    };
    let loses_images =
        [FileRole::Snapshot, FileRole::Preview, FileRole::Sprite].into_iter().any(loses)
            || (loses(FileRole::Cover) && !new.iter().any(|file| file.role == FileRole::Cover));
    let is_marked_transcode = |file: &&AssetFile| {
        file.role == FileRole::Transcode && !Marks::of(file).is_empty() && !file.has_own_timeline()
    };

    let warning = if new.iter().any(is_played)
        && (loses(FileRole::Rendition) || loses(FileRole::Sprite))
    {
        "viewers no longer get the earlier renditions or sprites; run adaptive and sprites again"
    } else if new.iter().any(is_marked_rendition) && loses_images {
        "viewers no longer get the earlier images, which lack the marks; take those again"
    } else if new.iter().any(is_hidden_image) {
        "viewers do not get the new images, which lack the asset's marks; take them from the asset"
    } else if hidden.is_empty() && new.iter().any(is_marked_transcode) {
        "viewers still get the video without this transcode's watermarks or erasures; \
         give watermarks to adaptive, and for erasures set play"
    } else {
        return None;
    };
    Some(warning.into())
}

#[cfg(test)]
mod tests {
    use media_model::{location::MediaInput, step::StepKind};
    use serde_json::{Value, json};

    use super::{
        AssetFile, FileRole, Marks, Outcome, Outset, Step, StepSpec, Timestamp, Watermark,
        expected, lost, restore, unpublished_files, warnings,
    };
    use crate::{attempt::tracks, rules::spec::TaskSpec};

    fn file(id: &str, role: FileRole) -> AssetFile {
        AssetFile { id: id.into(), role, task: Some(id.into()), ..AssetFile::default() }
    }

    fn step(kind: StepKind, parameters: &Value) -> StepSpec {
        let step = Step::read(kind, parameters).unwrap();
        TaskSpec::plain(MediaInput::Asset("AS_1".into()), step).steps.remove(0)
    }

    fn course() -> Vec<Watermark> {
        vec![Watermark { text: Some("Course".into()), ..Watermark::default() }]
    }

    /// The files of an asset after a step that reads the original, or else what the asset plays.
    fn after(files: &[AssetFile], step: &StepSpec, reads_original: bool) -> Option<Vec<AssetFile>> {
        let old = Vec::from_iter(files);
        let source = files.iter().rfind(|file| file.pinned && !reads_original);
        let made = |step| expected(step, source, source.map(|it| it.id.clone())).unwrap();
        let restored = restore(step, lost(&old, &[&made(step)]), course()).ok()?;

        let id = format!("{}+", files.last().unwrap().id);
        let new = AssetFile { id, ..made(restored.as_ref().unwrap_or(step)) };
        let replaced = tracks::replaced(&old, &[&new]);
        Some(files.iter().filter(|it| !replaced.contains(it)).chain([&new]).cloned().collect())
    }

    /// The kinds of marks that all videos have which a signature opens.
    fn seen(files: &[AssetFile]) -> [bool; 2] {
        let hidden = unpublished_files(&Vec::from_iter(files));
        let open = || files.iter().filter(|file| !hidden.contains(&file.id));
        [open().all(|file| file.watermarked), open().all(|file| file.erased)]
    }

    #[test]
    fn no_sequence_of_four_steps_gives_viewers_fewer_marks_than_they_had() {
        let mut steps = Vec::new();
        for picture in
            [json!({}), json!({ "watermarks": course() }), json!({"erase": [{"faces": true}]})]
        {
            steps.push(step(StepKind::Adaptive, &json!({ "picture": picture })));
            steps.push(step(StepKind::Transcode, &json!({"picture": picture, "play": true})));
        }

        let mut assets = vec![vec![file("original", FileRole::Original)]];
        for _ in 0..4 {
            for files in std::mem::take(&mut assets) {
                let [watermarked, erased] = seen(&files);
                for (step, reads_original) in steps.iter().flat_map(|it| [(it, false), (it, true)])
                {
                    let Some(later) = after(&files, step, reads_original) else {
                        assert!(erased, "{step:?} fails on {files:?}");
                        continue;
                    };
                    let [keeps_watermarks, keeps_erasures] = seen(&later);
                    assert!(keeps_watermarks || !watermarked, "{step:?} on {files:?}");
                    assert!(keeps_erasures || !erased, "{step:?} on {files:?}");
                    assets.push(later);
                }
            }
        }
    }

    #[test]
    fn a_step_that_cannot_draw_the_assets_watermarks_fails() {
        let lost = Marks { watermarks: true, erasures: false };
        let adaptive = step(StepKind::Adaptive, &json!({}));
        let remux = step(StepKind::Transcode, &json!({"video": {"codec": "copy"}, "play": true}));

        let restored = restore(&adaptive, lost, course()).unwrap().unwrap();
        assert_eq!(restored.picture().unwrap().watermarks, course());
        assert!(restore(&remux, lost, course()).is_err());
        assert!(restore(&adaptive, lost, Vec::new()).unwrap_err().message.contains("watermarks"));
    }

    #[test]
    fn renditions_yield_to_younger_marks_and_cannot_end_older_ones() {
        let erased = AssetFile { erased: true, ..file("erased", FileRole::Rendition) };
        let plain = file("plain", FileRole::Rendition);
        let outcome = |task_created_at| {
            let outset = Outset { task_created_at, ..Outset::default() };
            outset.outcome(&[&erased], &[&plain], &[])
        };

        assert_eq!(outcome(erased.created_at).unwrap(), Outcome::DropRenditions);
        assert!(outcome(Timestamp(1)).is_err());
    }

    #[test]
    fn a_step_runs_again_if_its_asset_got_other_watermarks_meanwhile() {
        let marked = |id| AssetFile { watermarked: true, ..file(id, FileRole::Rendition) };
        let outcome = |outset: &Outset, new: AssetFile, watermarks: &[Watermark]| {
            outset.outcome(&[&marked("old")], &[&new], watermarks).unwrap()
        };

        let heir = Outset { inherited: Some(course()), ..Outset::default() };
        assert_eq!(outcome(&heir, marked("new"), &course()), Outcome::Keep);
        assert_eq!(outcome(&heir, marked("new"), &[Watermark::default()]), Outcome::RunAgain);

        let unaware = Outset { marks: Some(Marks::default()), ..Outset::default() };
        let plain = file("plain", FileRole::Rendition);
        assert_eq!(outcome(&unaware, plain, &course()), Outcome::RunAgain);
    }

    #[test]
    fn a_step_warns_if_viewers_get_an_unmarked_video_or_lose_other_results() {
        let original = file("original", FileRole::Original);
        let cover = file("cover", FileRole::Cover);
        let plain = file("plain", FileRole::Rendition);
        let marked = AssetFile { watermarked: true, ..file("marked", FileRole::Rendition) };
        let erased = AssetFile { erased: true, ..file("erased", FileRole::Rendition) };

        let sheet = file("sheet", FileRole::Sprite);
        let frame = file("frame", FileRole::Snapshot);
        let new_cover = file("new cover", FileRole::Cover);

        assert_eq!(warnings(&[&original, &cover, &plain], &[&marked, &new_cover]), None);
        for (image, rendition) in [(&cover, &marked), (&frame, &erased), (&sheet, &marked)] {
            assert!(
                warnings(&[&original, image], &[rendition]).unwrap().contains("earlier images")
            );
        }
        assert!(warnings(&[&original, &marked], &[&frame]).unwrap().contains("new images"));

        let download = AssetFile { watermarked: true, ..file("download", FileRole::Transcode) };
        assert!(warnings(&[&original], &[&download]).unwrap().ends_with("set play"));

        let played = AssetFile { pinned: true, ..download };
        assert_eq!(warnings(&[&original], &[&played]), None);
        assert!(warnings(&[&original, &plain], &[&played]).unwrap().contains("earlier renditions"));
    }
}
