//! Whether a file has the times of its asset. Only then can it stand for the whole.

pub use crate::file::Timeline;
use crate::{
    file::{AssetFile, FileRole},
    info::MediaInfo,
    step::Transcode,
    unit::Seconds,
};

/// A file whose length differs from its asset's by more seconds does not show all of it.
pub const DURATION_ERROR_S_MAX: f64 = 1.0;
/// An `end` so many seconds before the input's cuts nothing off: people round the length.
const ROUNDING_S_MAX: f64 = 0.1;

impl Timeline {
    /// That of a file among the `files` of an asset that holds `whole`.
    #[must_use]
    pub fn of(file: &AssetFile, files: &[&AssetFile], whole: Option<&MediaInfo>) -> Self {
        if let Some(timeline) = file.timeline {
            return timeline;
        }

        let is_whole = match file.role {
            // A recording is in pieces until they are joined.
            FileRole::Original => files.iter().filter(|it| it.role == file.role).count() <= 1,
            // Those of version 0.3.0 tell it only by their length.
            FileRole::Transcode | FileRole::Rendition => {
                file.info.as_ref().zip(whole).is_none_or(|(own, whole)| {
                    (own.duration.0 - whole.duration.0).abs() <= DURATION_ERROR_S_MAX
                })
            }
            FileRole::Main
            | FileRole::Subtitles
            | FileRole::Chapters
            | FileRole::Audio
            | FileRole::Report => true,
            FileRole::Cover
            | FileRole::Snapshot
            | FileRole::Sprite
            | FileRole::SpriteIndex
            | FileRole::Preview
            | FileRole::Evidence => false,
        };
        if is_whole { Self::Asset } else { Self::Own }
    }
}

impl AssetFile {
    /// Whether it states that its times are not its asset's.
    #[must_use]
    pub fn has_own_timeline(&self) -> bool {
        self.timeline == Some(Timeline::Own)
    }
}

impl Transcode {
    /// Whether its result has the times of an input of this duration.
    #[must_use]
    pub fn keeps_times(&self, duration: Seconds) -> bool {
        self.start.is_none_or(|start| start.0 <= 0.0)
            && self.end.is_none_or(|end| end.0 >= duration.0 - ROUNDING_S_MAX)
            && self.head.is_empty()
            && self.tail.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{AssetFile, FileRole, MediaInfo, Seconds, Timeline, Transcode};
    use crate::json;

    #[test]
    fn a_transcode_keeps_the_times_unless_it_cuts_or_joins() {
        for (given, is_kept) in [
            (json!({}), true),
            (json!({"start": 0, "end": 6}), true),
            (json!({"start": 0.9}), false),
            (json!({"end": 5}), false),
            (json!({"head": [{"asset": "AS_1"}]}), false),
            (json!({"tail": [{"asset": "AS_1"}]}), false),
        ] {
            let transcode: Transcode = json::read(&given).unwrap();
            assert_eq!(transcode.keeps_times(Seconds(6.02)), is_kept, "{given}");
        }
    }

    #[test]
    fn a_file_that_states_no_timeline_is_judged_by_its_role_and_length() {
        let lasting = |seconds| MediaInfo { duration: Seconds(seconds), ..MediaInfo::default() };
        let file = |role, seconds, timeline| AssetFile {
            role,
            info: Some(lasting(seconds)),
            timeline,
            ..AssetFile::default()
        };
        let original = file(FileRole::Original, 6.0, None);
        let of = |file: AssetFile| Timeline::of(&file, &[&original, &file], Some(&lasting(6.0)));

        assert_eq!(of(file(FileRole::Transcode, 6.1, None)), Timeline::Asset);
        assert_eq!(of(file(FileRole::Transcode, 3.0, None)), Timeline::Own);
        assert_eq!(of(file(FileRole::Transcode, 6.0, Some(Timeline::Own))), Timeline::Own);
        assert_eq!(of(file(FileRole::Transcode, 3.0, Some(Timeline::Asset))), Timeline::Asset);
        assert_eq!(of(file(FileRole::Preview, 6.0, None)), Timeline::Own);
        assert_eq!(of(file(FileRole::Original, 6.0, None)), Timeline::Own);
        assert_eq!(Timeline::of(&original, &[&original], None), Timeline::Asset);
    }
}
