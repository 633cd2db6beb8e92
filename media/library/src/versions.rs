//! An asset's published version: the files that a viewer's signature opens. Pure.
//!
//! At first that is every file but evidence. Three things narrow it, and the original always stays
//! stored:
//!
//! - A *played* transcode, such as one with hidden faces. Viewers get only the video and images
//!   that descend from it, and later steps read it.
//! - Streamed renditions with *marks*: watermarks, or erased parts. Viewers get no video or image
//!   with fewer marks.
//! - Encryption. Video and audio are then only streamed.
//!
//! [`Marks`] last. Only a request about what the asset plays takes one away, so whatever else
//! changes an asset's videos asks [`Marks::lost`] first.

use std::{collections::BTreeSet, fmt};

use media_model::{
    asset::{Asset, AssetFile, AssetSource, FileRole},
    info::MediaInfo,
    timeline::DURATION_ERROR_S_MAX,
};

use crate::api::id;

/// How viewers get a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Offer {
    /// As it is stored.
    Whole,
    /// Only as encrypted segments.
    Streamed,
    /// Not at all.
    Hidden,
}

impl Offer {
    /// That of a file of the published version.
    pub(crate) const fn of(role: FileRole, is_encrypted: bool) -> Self {
        match role {
            FileRole::Evidence => Self::Hidden,
            _ if is_encrypted && (is_video(role) || matches!(role, FileRole::Audio)) => {
                Self::Streamed
            }
            _ => Self::Whole,
        }
    }
}

/// The kinds of changes by which a video shows less than its original.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Marks {
    /// Something is drawn on it.
    pub watermarks: bool,
    /// Parts of it are hidden.
    pub erasures: bool,
}

impl Marks {
    /// Those of a file.
    #[must_use]
    pub const fn of(file: &AssetFile) -> Self {
        Self { watermarks: file.watermarked, erasures: file.erased }
    }

    /// Those that every video has which viewers get of an asset's `files`, oldest first.
    #[must_use]
    pub fn published(files: &[&AssetFile]) -> Self {
        streamed_version(files).map(Self::of).unwrap_or_default()
    }

    /// Those that viewers lose if an asset's files change from `before` to `after`.
    #[must_use]
    pub fn lost(before: &[&AssetFile], after: &[&AssetFile]) -> Self {
        Self::published(before).without(Self::published(after))
    }

    /// Whether there are none.
    #[must_use]
    pub const fn is_empty(self) -> bool {
        !self.watermarks && !self.erasures
    }

    const fn without(self, other: Self) -> Self {
        Self {
            watermarks: self.watermarks && !other.watermarks,
            erasures: self.erasures && !other.erasures,
        }
    }
}

impl fmt::Display for Marks {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match (self.watermarks, self.erasures) {
            (true, true) => "watermarks and erasures",
            (true, false) => "watermarks",
            (false, true) => "erasures",
            (false, false) => "no marks",
        })
    }
}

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
    let mut hidden = others_than(files, |file| file.id == version.id, shows_video);

    // An earlier dub may have behind its voice the audio that the transcode has removed.
    let has_audio = |file: &AssetFile| file.info.as_ref().is_some_and(|it| !it.audio.is_empty());
    let earlier = || files.iter().take_while(|file| file.id != version.id);
    if !has_audio(version) && earlier().any(|file| is_video(file.role) && has_audio(file)) {
        let dubs = earlier().filter(|file| file.role == FileRole::Audio);
        hidden.extend(dubs.map(|dub| dub.id.clone()));
    }
    hidden
}

/// The ids of the files that are not part of the published version.
#[must_use]
pub fn unpublished(files: &[&AssetFile]) -> BTreeSet<String> {
    let mut hidden = superseded(files);
    let streamed = newest_rendition(files, &hidden);
    let Some(marked) = streamed.filter(|file| is_marked_rendition(file)) else { return hidden };

    let has_marks = |file: &AssetFile| Marks::of(marked).without(Marks::of(file)).is_empty();
    let needs_marks = |file: &AssetFile| {
        let is_audio = file.role == FileRole::Transcode
            && file.info.as_ref().is_some_and(|info| info.video.is_empty());
        !is_audio && shows_video(file)
    };
    hidden.extend(others_than(files, has_marks, needs_marks));
    hidden
}

/// The processed file that HLS and DASH play: the newest rendition, or else the played transcode.
#[must_use]
pub fn streamed_version<'a>(files: &[&'a AssetFile]) -> Option<&'a AssetFile> {
    newest_rendition(files, &superseded(files)).or_else(|| played(files))
}

fn newest_rendition<'a>(
    files: &[&'a AssetFile],
    superseded: &BTreeSet<String>,
) -> Option<&'a AssetFile> {
    files.iter().copied().rfind(|file| {
        file.role == FileRole::Rendition
            && !file.has_own_timeline()
            && !superseded.contains(&file.id)
    })
}

/// The marks that viewers would lose with the `doomed` one of an asset's `files`. A rendition goes
/// as if with all of its ladder, so that no two deletions at once can end the marks.
pub(crate) fn lost_with(files: &[&AssetFile], doomed: &AssetFile) -> Marks {
    let ladder = |file: &AssetFile| {
        (file.role == FileRole::Rendition).then(|| (file.task.clone(), file.made_from.clone()))
    };
    let doomed_ladder = ladder(doomed);

    let mut rest = files.to_vec();
    rest.retain(|file| {
        file.id != doomed.id && (doomed_ladder.is_none() || ladder(file) != doomed_ladder)
    });
    Marks::lost(files, &rest)
}

/// The ids of the concerned files that are no root, and descend from none.
fn others_than(
    files: &[&AssetFile],
    is_root: impl Fn(&AssetFile) -> bool,
    is_concerned: impl Fn(&AssetFile) -> bool,
) -> BTreeSet<String> {
    let mut family = BTreeSet::new();
    for file in files {
        if is_root(file) || file.made_from.as_ref().is_some_and(|source| family.contains(source)) {
            family.insert(&file.id);
        }
    }

    let others = files.iter().filter(|file| is_concerned(file) && !family.contains(&file.id));
    others.map(|file| file.id.clone()).collect()
}

/// Whether a rendition keeps viewers from the original.
pub(crate) fn is_marked_rendition(file: &AssetFile) -> bool {
    file.role == FileRole::Rendition && !Marks::of(file).is_empty() && !file.has_own_timeline()
}

/// Whether viewers would go on getting a transcode through this file when the original plays again.
pub(crate) fn streams_transcode(file: &AssetFile) -> bool {
    matches!(file.role, FileRole::Rendition | FileRole::Sprite | FileRole::SpriteIndex)
        && file.made_from.is_some()
        && !file.has_own_timeline()
}

/// Whether a file is a dub that was made for a video which has been replaced since. It has that
/// video's background sound, and names the video as a source after its subtitles.
pub(crate) fn dubs_replaced_video(file: &AssetFile) -> bool {
    file.role == FileRole::Audio && file.sources.len() > 1
}

/// Whether a file is an uploaded video in a format from which playback cannot remove a GPS
/// position, such as AVI or MPEG-TS. Viewers have its conversion.
pub(crate) fn has_lasting_metadata(file: &AssetFile, asset: &Asset) -> bool {
    let Some(info) = file.info.as_ref().filter(|_| file.role == FileRole::Original) else {
        return false;
    };
    let is_harmless = matches!(info.container.as_str(), "mov" | "matroska" | "gif" | "apng");
    // The mirror of an old server answers players of FLV, which play nothing else.
    let is_public = info.container == "flv" && is_mirrored(asset);
    !info.video.is_empty() && !info.is_image() && !is_harmless && !is_public
}

/// The ids of the assets that the mirror makes of a path at the old server.
#[must_use]
pub(crate) fn mirrored_asset_ids(path: &str) -> id::AssetIds {
    id::AssetIds::derived(&[b"mirror", path.as_bytes()])
}

/// Whether an asset has the video that the old server gave to everybody. The mirror describes each
/// of its assets by that video's path, from which the id is derived.
fn is_mirrored(asset: &Asset) -> bool {
    asset.source == AssetSource::Fetch
        && asset.replacements() == 0
        && mirrored_asset_ids(&asset.description).in_order().any(|id| id == asset.id)
}

const fn is_video(role: FileRole) -> bool {
    matches!(role, FileRole::Original | FileRole::Main | FileRole::Rendition | FileRole::Transcode)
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
        // One that was uploaded is a person's choice, and is not probed. A recording that was
        // prepared before its end has got its cover without a task.
        FileRole::Cover => file.task.is_some() || file.info.is_some(),
        FileRole::Subtitles
        | FileRole::Chapters
        | FileRole::Audio
        | FileRole::Report
        | FileRole::Evidence => false,
    }
}

#[cfg(test)]
mod tests {
    use media_model::{
        info::{AudioStream, VideoStream},
        timeline::Timeline,
        unit::Seconds,
    };

    use super::{
        Asset, AssetFile, AssetSource, FileRole, MediaInfo, check_version, has_lasting_metadata,
        lost_with, mirrored_asset_ids, streams_transcode, superseded, unpublished,
    };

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
    fn marked_renditions_leave_viewers_no_video_or_cover_with_fewer_marks() {
        let file = |id: &str, role| AssetFile {
            id: id.into(),
            role,
            task: Some("TK".into()),
            ..AssetFile::default()
        };
        let mut files = [
            file("original", FileRole::Original),
            file("cover", FileRole::Cover),
            file("plain", FileRole::Transcode),
            AssetFile { watermarked: true, ..file("download", FileRole::Transcode) },
            file("720p", FileRole::Rendition),
            AssetFile { made_from: Some("720p".into()), ..file("frame", FileRole::Snapshot) },
            file("words", FileRole::Subtitles),
            AssetFile { info: Some(MediaInfo::default()), ..file("podcast", FileRole::Transcode) },
            file("sheet", FileRole::Sprite),
        ];
        let hidden = |files: &[AssetFile; 9]| Vec::from_iter(unpublished(&files.each_ref()));
        assert!(hidden(&files).is_empty());

        files[4].watermarked = true;
        assert_eq!(hidden(&files), ["cover", "original", "plain", "sheet"]);

        files[4].erased = true;
        assert_eq!(hidden(&files), ["cover", "download", "original", "plain", "sheet"]);

        files[4].timeline = Some(Timeline::Own);
        assert!(hidden(&files).is_empty());
    }

    #[test]
    fn an_original_that_keeps_its_place_is_offered_only_as_the_mirrors_flv() {
        let is_hidden = |container: &str, asset: &Asset| {
            let info = MediaInfo {
                container: container.into(),
                duration: Seconds(1.0),
                video: vec![VideoStream::default()],
                ..MediaInfo::default()
            };
            has_lasting_metadata(&AssetFile { info: Some(info), ..AssetFile::default() }, asset)
        };
        let hidden = |id: String| {
            let description = "talks/old.flv".into();
            let asset = Asset { id, description, source: AssetSource::Fetch, ..Asset::default() };
            ["mov", "avi", "mpegts", "flv"].map(|it| is_hidden(it, &asset))
        };

        assert_eq!(hidden("AS_fetched".into()), [false, true, true, true]);
        for id in mirrored_asset_ids("talks/old.flv").in_order().take(2) {
            assert_eq!(hidden(id), [false, true, true, false]);
        }
    }

    #[test]
    fn a_file_is_not_deleted_if_viewers_would_get_fewer_marks_without_it() {
        let file = |id: &str, role, made_from: &str| AssetFile {
            id: id.into(),
            role,
            made_from: Some(made_from.into()),
            erased: true,
            watermarked: role == FileRole::Rendition,
            ..AssetFile::default()
        };
        let mut files = [
            AssetFile { pinned: true, ..file("played", FileRole::Transcode, "") },
            file("small", FileRole::Transcode, "played"),
            file("download", FileRole::Transcode, "played"),
            file("360p", FileRole::Rendition, "small"),
            file("720p", FileRole::Rendition, "small"),
        ];
        let lost = |files: &[AssetFile; 5]| {
            [1, 2, 3, 4].map(|index| lost_with(&files.each_ref(), &files[index]).to_string())
        };
        assert_eq!(lost(&files), ["watermarks", "no marks", "watermarks", "watermarks"]);

        files[0].watermarked = true;
        assert_eq!(lost(&files), ["no marks"; 4]);
    }

    #[test]
    fn a_played_transcode_hides_an_earlier_dub_only_if_it_removes_the_audio() {
        let hidden = |audio_tracks| {
            let file = |id: &str, role, audio_tracks| AssetFile {
                id: id.into(),
                role,
                pinned: role == FileRole::Transcode,
                info: Some(MediaInfo {
                    audio: vec![AudioStream::default(); audio_tracks],
                    ..MediaInfo::default()
                }),
                ..AssetFile::default()
            };
            let files = [
                file("original", FileRole::Original, 1),
                file("earlier", FileRole::Audio, 1),
                file("played", FileRole::Transcode, audio_tracks),
                file("later", FileRole::Audio, 1),
            ];
            Vec::from_iter(superseded(&files.each_ref()))
        };

        assert_eq!(hidden(1), ["original"]);
        assert_eq!(hidden(0), ["earlier", "original"]);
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
