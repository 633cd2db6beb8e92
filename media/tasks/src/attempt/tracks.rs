//! Which of an asset's files those of a step replace, and which tracks go before its own. Pure.

use media_model::{
    asset::{AssetFile, FileRole},
    step::Step,
    track::{self, TrackMethod, TrackOrigin},
};

/// How a step made a file of subtitles.
pub(super) fn method(step: &Step, file: &AssetFile) -> Option<TrackMethod> {
    let Step::Subtitles(transcribe) = step else { return None };
    let method = if transcribe.translate || file.is_translation() {
        TrackMethod::Translation
    } else if transcribe.finds_text() {
        TrackMethod::Picture
    } else {
        TrackMethod::Speech
    };
    (file.role == FileRole::Subtitles).then_some(method)
}

/// Whether the asset's other files bear on a new one.
pub(super) fn has_rivals(file: &AssetFile) -> bool {
    file.is_track() || replaces(file, file)
}

/// An asset has one set of renditions, one of sprites, and one summary in each language. A machine
/// replaces only a machine's tracks, and none that is pinned.
pub(super) fn replaces(new: &AssetFile, old: &AssetFile) -> bool {
    let is_of_machines = [new, old].iter().all(|it| it.track_origin() == TrackOrigin::Machine);
    let has_same_language = !new.language.is_empty() && old.language == new.language;
    // Its language may have been detected wrongly.
    let is_same_transcript = old.method == new.method
        && matches!(new.method, Some(TrackMethod::Speech | TrackMethod::Picture))
        && old.task != new.task;

    new.role == old.role
        && match new.role {
            FileRole::Rendition | FileRole::Sprite | FileRole::SpriteIndex => true,
            FileRole::Subtitles | FileRole::Chapters => {
                is_of_machines && !old.pinned && (has_same_language || is_same_transcript)
            }
            FileRole::Report => has_same_language,
            _ => false,
        }
}

/// What the caller should know when `new` files join the `old` ones of an asset.
pub(super) fn warnings(old: &[&AssetFile], new: &[&AssetFile]) -> Vec<String> {
    let (replaced, kept): (Vec<&AssetFile>, Vec<&AssetFile>) =
        old.iter().partition(|old| new.iter().any(|new| replaces(new, old)));
    let all: Vec<_> = kept.iter().chain(new).copied().collect();
    let offered = track::offered_subtitles(&all);

    let mut warnings = Vec::new();
    for file in new {
        let language = file.track_language();
        let (subject, shown) = match file.role {
            FileRole::Subtitles => {
                let shown = offered.iter().copied().find(|it| it.track_language() == language);
                (format!("subtitles in {language}"), shown)
            }
            FileRole::Chapters => ("chapters".into(), track::chosen_chapters(&all)),
            _ => continue,
        };
        let Some(shown) = shown.filter(|shown| shown.id != file.id) else { continue };
        let reason = match shown.track_origin() {
            _ if shown.pinned => "are pinned",
            TrackOrigin::Person => "were uploaded",
            TrackOrigin::File => "came with the video",
            TrackOrigin::Machine => continue,
        };
        warnings.push(format!("the {subject} are stored, but viewers keep those that {reason}"));
    }

    let is_gone = |old: &&&AssetFile| new.iter().all(|new| new.language != old.language);
    let transcripts = replaced.iter().filter(|old| old.role == FileRole::Subtitles);
    for old in transcripts.filter(is_gone) {
        let stale = if kept.iter().any(|it| it.is_translation()) {
            ", but earlier translations stay"
        } else {
            ""
        };
        warnings.push(format!("the transcript in {} is replaced{stale}", old.track_language()));
    }
    warnings
}

#[cfg(test)]
mod tests {
    use super::{AssetFile, FileRole, TrackMethod, TrackOrigin, replaces, warnings};

    fn transcript(task: &str, language: &str) -> AssetFile {
        AssetFile {
            id: task.into(),
            role: FileRole::Subtitles,
            language: language.into(),
            method: Some(TrackMethod::Speech),
            task: Some(task.into()),
            ..AssetFile::default()
        }
    }

    #[test]
    fn a_transcript_replaces_the_earlier_one_of_any_language_but_no_translation() {
        let new = transcript("second", "en");
        let wrong = transcript("first", "cy");
        let german = AssetFile { method: Some(TrackMethod::Translation), ..transcript("x", "de") };

        assert!(replaces(&new, &wrong) && !replaces(&new, &german));
        assert_eq!(
            warnings(&[&wrong, &german], &[&new]),
            ["the transcript in cy is replaced, but earlier translations stay"]
        );
    }

    #[test]
    fn a_task_displaces_neither_a_persons_work_nor_their_choice() {
        let new = transcript("second", "en");
        let old = || transcript("first", "en");
        for (kept, reason) in [
            (AssetFile { origin: Some(TrackOrigin::Person), ..old() }, "were uploaded"),
            (AssetFile { origin: Some(TrackOrigin::File), ..old() }, "came with the video"),
            (AssetFile { pinned: true, ..old() }, "are pinned"),
        ] {
            assert!(!replaces(&new, &kept));
            assert!(warnings(&[&kept], &[&new]).concat().ends_with(reason));
        }
        assert!(replaces(&new, &old()) && warnings(&[&old()], &[&new]).is_empty());
    }
}
