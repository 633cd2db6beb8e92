//! Which of an asset's files are played and given out. Pure.

use std::collections::BTreeMap;

use media_model::{
    asset::{AssetFile, FileRole},
    info::VideoStream,
    track::TrackOrigin,
};
use media_package::manifest::{DubName, Subtitles};

use crate::{AssetRecord, Offer, StoredFile, playback::access::Pass};

/// The files of a role that may stand for the asset, oldest first.
pub(crate) fn with_role(
    record: &AssetRecord,
    role: FileRole,
) -> impl DoubleEndedIterator<Item = &StoredFile> {
    record.files.iter().filter(move |it| it.file.role == role && stands_for(record, it))
}

fn stands_for(record: &AssetRecord, stored: &StoredFile) -> bool {
    !record.is_superseded(stored) && !stored.file.has_own_timeline()
}

/// What HLS and DASH are made of: the newest renditions, or else the whole video, in HEVC too if
/// it came so; and then the dubs.
pub(crate) fn streamed(record: &AssetRecord) -> Vec<&StoredFile> {
    let leader = with_role(record, FileRole::Rendition).next_back().or_else(|| whole(record));
    let mut files = leader.map(|leader| siblings(record, leader)).unwrap_or_default();
    files.extend(leader.and_then(|leader| in_hevc(record, leader)));
    files.extend(leader.map(|_| record.offered_audio()).unwrap_or_default());
    files
}

/// The HEVC that a `main` file is the fallback of.
fn in_hevc<'a>(record: &'a AssetRecord, main: &StoredFile) -> Option<&'a StoredFile> {
    let is_hevc = |stored: &StoredFile| {
        stored.file.playable && video(stored).is_some_and(|video| video.codec == "hevc")
    };
    // Key servers tell renditions apart by their pixels, of which both have the same number.
    let server = record.encryption.as_ref().and_then(|it| it.key_server.as_ref());
    let has_own_keys = server.is_some_and(|server| server.key_per_rendition);
    if main.file.role != FileRole::Main || is_hevc(main) || has_own_keys {
        return None;
    }

    let is_in_pieces = with_role(record, FileRole::Original).count() > 1;
    let original = with_role(record, FileRole::Original).filter(|_| !is_in_pieces);
    // Variants must be alike, and the frames of the fallback are upright.
    let is_upright = |stored: &StoredFile| video(stored).is_some_and(|video| video.rotation == 0);
    let mut files = with_role(record, FileRole::Main).chain(original);
    files.find(|stored| is_hevc(stored) && is_upright(stored))
}

fn video(stored: &StoredFile) -> Option<&VideoStream> {
    stored.file.info.as_ref()?.video.first()
}

/// A file and those that are played with it.
pub(crate) fn siblings<'a>(record: &'a AssetRecord, file: &'a StoredFile) -> Vec<&'a StoredFile> {
    if file.file.role != FileRole::Rendition {
        return vec![file];
    }
    with_role(record, FileRole::Rendition)
        .filter(|other| other.file.task == file.file.task)
        .collect()
}

/// The files of the multivariant playlist that names a file, or named it before newer ones came.
pub(crate) fn presentation_of<'a>(
    record: &'a AssetRecord,
    file: &'a StoredFile,
) -> Vec<&'a StoredFile> {
    let newest = streamed(record);
    let is_newest = newest.iter().any(|other| other.file.id == file.file.id);
    if is_newest { newest } else { siblings(record, file) }
}

/// The video as one file that browsers play. One of several pieces of a recording is not the video.
pub(crate) fn whole(record: &AssetRecord) -> Option<&StoredFile> {
    let mut originals = with_role(record, FileRole::Original);
    let original =
        originals.next().filter(|first| first.file.playable && originals.next().is_none());
    record.played_version().or_else(|| with_role(record, FileRole::Main).next_back()).or(original)
}

/// Whether segments are made of a file. It need not be [`streamed`]: players that began before
/// newer renditions came go on.
pub(crate) fn has_segments(record: &AssetRecord, stored: &StoredFile) -> bool {
    match stored.file.role {
        _ if !stands_for(record, stored) => false,
        FileRole::Main | FileRole::Rendition | FileRole::Audio => true,
        FileRole::Transcode => stored.file.pinned,
        role => role == FileRole::Original && stored.file.playable,
    }
}

/// How long a file plays; 0 for what only accompanies the video.
pub(crate) fn played_ms(stored: &StoredFile) -> u64 {
    let info = stored.file.info.as_ref().filter(|_| is_video(stored.file.role));
    info.map_or(0, |info| info.duration.duration().as_millis().try_into().unwrap_or(0))
}

const fn is_video(role: FileRole) -> bool {
    matches!(role, FileRole::Original | FileRole::Main | FileRole::Rendition | FileRole::Transcode)
}

/// Whether the holder of a signature may have a file as it is.
fn is_given_out(record: &AssetRecord, stored: &StoredFile) -> bool {
    record.offer(stored) == Offer::Whole
}

/// The same for the holder of a pass. A preview also gives evidence.
pub(crate) fn is_given_to(pass: &Pass, record: &AssetRecord, stored: &StoredFile) -> bool {
    let is_media = is_video(stored.file.role) || stored.file.role == FileRole::Audio;
    if is_media && !pass.allows_download() {
        return false;
    }
    is_given_out(record, stored) || (pass.is_preview && stored.file.role == FileRole::Evidence)
}

/// The image that stands for the asset.
pub(crate) fn cover(record: &AssetRecord) -> Option<&StoredFile> {
    record.shown_cover().filter(|stored| is_given_out(record, stored))
}

/// The subtitles that are offered, by language.
pub(crate) fn subtitles(record: &AssetRecord) -> BTreeMap<&str, &StoredFile> {
    let offered = record.offered_subtitles().into_iter();
    offered.map(|stored| (stored.file.track_language(), stored)).collect()
}

/// Subtitles as a manifest lists them.
pub(crate) fn in_manifest(stored: &StoredFile, url: String) -> Subtitles {
    Subtitles {
        language: stored.file.track_language().into(),
        label: stored.file.label.clone(),
        is_automatic: stored.file.track_origin() == TrackOrigin::Machine,
        url,
    }
}

/// How a manifest names a file, if it is a dub.
pub(crate) fn dub_name(file: &AssetFile) -> Option<DubName<'_>> {
    let is_automatic = file.track_origin() == TrackOrigin::Machine;
    (file.role == FileRole::Audio).then_some(DubName { label: &file.label, is_automatic })
}

/// The language that a file was given.
pub(crate) fn language(stored: &StoredFile) -> Option<&str> {
    Some(stored.file.language.as_str()).filter(|language| !language.is_empty())
}
