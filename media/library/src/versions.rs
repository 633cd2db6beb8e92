//! A transcode that an asset plays in place of its original, such as one with hidden faces. Pure.
//!
//! The original stays. Viewers get only the video, audio and images that descend from it.

use std::collections::BTreeSet;

use media_model::{
    asset::{AssetFile, FileRole},
    info::MediaInfo,
    timeline::DURATION_ERROR_S_MAX,
};

/// Checks that a transcode can stand for the `asset`, and returns what viewers then miss.
///
/// # Errors
/// Why it cannot.
pub fn check_version(asset: &MediaInfo, version: &AssetFile) -> Result<Option<String>, String> {
    let info = version.info.as_ref().filter(|_| version.role == FileRole::Transcode);
    let Some(info) = info.filter(|_| version.playable) else {
        return Err("an asset plays only a transcode in MP4, with H.264 or HEVC and AAC".into());
    };
    if info.video.is_empty() && !asset.video.is_empty() {
        return Err("the transcode lacks the asset's video".into());
    }
    if version.has_own_timeline() {
        let cause = "it was cut, or has a head or tail";
        return Err(format!("the asset's tracks would not fit the transcode: {cause}"));
    }
    let seconds = info.duration.0;
    let whole = asset.duration.0;
    if (seconds - whole).abs() > DURATION_ERROR_S_MAX {
        return Err(format!("the transcode lasts {seconds:.1} s, and the asset {whole:.1} s"));
    }

    let kept = info.audio.len();
    let all = asset.audio.len();
    Ok((kept < all).then(|| format!("viewers get {kept} of the asset's {all} audio tracks")))
}

/// The transcode that is played, among an asset's files, oldest first.
pub(crate) fn played<'a>(files: &[&'a AssetFile]) -> Option<&'a AssetFile> {
    files.iter().copied().rfind(|file| file.role == FileRole::Transcode && file.pinned)
}

/// The ids of the files that show what the played transcode may hide.
#[must_use]
pub fn superseded(files: &[&AssetFile]) -> BTreeSet<String> {
    let Some(version) = played(files) else { return BTreeSet::new() };
    let mut descendants = BTreeSet::from([&version.id]);
    for file in files {
        if file.made_from.as_ref().is_some_and(|source| descendants.contains(source)) {
            descendants.insert(&file.id);
        }
    }

    let others = files.iter().filter(|file| shows_video(file) && !descendants.contains(&file.id));
    others.map(|file| file.id.clone()).collect()
}

/// Whether viewers would go on getting a transcode through this file when the original plays again.
pub(crate) fn streams_transcode(file: &AssetFile) -> bool {
    matches!(file.role, FileRole::Rendition | FileRole::Sprite | FileRole::SpriteIndex)
        && file.made_from.is_some()
        && !file.has_own_timeline()
}

const fn shows_video(file: &AssetFile) -> bool {
    match file.role {
        FileRole::Original
        | FileRole::Main
        | FileRole::Rendition
        | FileRole::Transcode
        | FileRole::Snapshot
        | FileRole::Sprite
        | FileRole::SpriteIndex
        | FileRole::Preview => true,
        // One that was uploaded is a person's choice.
        FileRole::Cover => file.task.is_some(),
        FileRole::Subtitles | FileRole::Chapters | FileRole::Report | FileRole::Evidence => false,
    }
}

#[cfg(test)]
mod tests {
    use media_model::timeline::Timeline;

    use super::{AssetFile, FileRole, MediaInfo, check_version, streams_transcode, superseded};

    #[test]
    fn a_transcode_with_times_of_its_own_is_not_played_whatever_its_length() {
        let info = MediaInfo::default();
        let version = |timeline| AssetFile {
            role: FileRole::Transcode,
            playable: true,
            info: Some(info.clone()),
            timeline: Some(timeline),
            ..AssetFile::default()
        };

        assert_eq!(check_version(&info, &version(Timeline::Asset)), Ok(None));
        assert!(check_version(&info, &version(Timeline::Own)).unwrap_err().contains("was cut"));
    }

    #[test]
    fn only_what_descends_from_the_played_transcode_stays() {
        let file = |id: &str, role, made_from: Option<&str>| AssetFile {
            id: id.into(),
            role,
            made_from: made_from.map(String::from),
            task: Some("TK".into()),
            ..AssetFile::default()
        };
        let mut files = [
            file("original", FileRole::Original, None),
            file("erased", FileRole::Transcode, None),
            file("small", FileRole::Transcode, Some("erased")),
            file("sheet", FileRole::Sprite, Some("small")),
            file("late", FileRole::Rendition, None),
            file("cover", FileRole::Cover, None),
            AssetFile { task: None, ..file("poster", FileRole::Cover, None) },
            file("words", FileRole::Subtitles, None),
        ];
        assert!(superseded(&files.each_ref()).is_empty());

        files[1].pinned = true;
        assert_eq!(Vec::from_iter(superseded(&files.each_ref())), ["cover", "late", "original"]);

        let doomed = files.iter().filter(|file| streams_transcode(file));
        assert_eq!(doomed.map(|file| file.id.as_str()).collect::<Vec<_>>(), ["sheet"]);
    }
}
