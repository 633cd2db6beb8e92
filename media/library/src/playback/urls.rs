//! The URLs below `/library/{asset}/`. Pure.

use std::{fmt, str::FromStr};

use media_model::{
    FaultKind,
    asset::{AssetSource, AssetState, FileRole, PlaybackUrls},
    encryption::DrmSystem,
    publication::PublicationState,
    review::ReviewState,
    track::OfferedTrack,
    unit::Timestamp,
};
use media_package::Protection;
use percent_encoding::{AsciiSet, NON_ALPHANUMERIC, percent_decode_str, utf8_percent_encode};
use proto::error::{ErrorCode, NodeError};

use crate::{
    AssetRecord, StoredFile,
    api::Error,
    playback::{access::Pass, config::SEGMENT_SECONDS, encryption, selection},
};

/// All but what is safe in a path and in `filename*` (RFC 8187).
const ESCAPED: &AsciiSet = &NON_ALPHANUMERIC.remove(b'-').remove(b'.').remove(b'_');

/// The end of URLs without a signature: the last time that one could name.
const NEVER: Timestamp = Timestamp(0xFFFF_FFFF * 1_000);

/// The folder of a track's segments below its file, such as `t0-4s-clear`. With the file, it names
/// all that their bytes depend on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StreamName {
    /// The track's position in the file's index.
    pub(crate) track: usize,
    pub(crate) segment_s: u32,
    protection: String,
}

impl StreamName {
    pub(crate) fn new(track: usize, segment_s: u32, protection: Option<&Protection>) -> Self {
        let short = |protection: &Protection| hex::encode(protection.fingerprint().split_at(8).0);
        Self { track, segment_s, protection: protection.map_or_else(|| "clear".into(), short) }
    }
}

impl fmt::Display for StreamName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "t{}-{}s-{}", self.track, self.segment_s, self.protection)
    }
}

impl FromStr for StreamName {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let read = || {
            let (track, rest) = text.strip_prefix('t')?.split_once('-')?;
            let (seconds, protection) = rest.split_once("s-")?;
            let segment_s =
                seconds.parse().ok().filter(|seconds| SEGMENT_SECONDS.contains(seconds))?;
            Some(Self { track: track.parse().ok()?, segment_s, protection: protection.into() })
        };
        read().ok_or(Error::NotFound)
    }
}

/// A URL with one more parameter.
pub(crate) fn with_parameter(url: &str, parameter: &str) -> String {
    format!("{url}{}{parameter}", if url.contains('?') { '&' } else { '?' })
}

/// A file's name for a path or a header.
pub(crate) fn escaped_name(stored: &StoredFile) -> String {
    match stored.file.name.trim_start_matches('.') {
        "" => "file".into(),
        name => utf8_percent_encode(name, ESCAPED).to_string(),
    }
}

/// The name under which a browser saves a file, for a header. The video of a recording is called
/// like its asset, by title and date, because its files have the random name of a stream.
pub(crate) fn escaped_download_name(record: &AssetRecord, stored: &StoredFile) -> String {
    let is_recording = matches!(record.asset.source, AssetSource::Live | AssetSource::Call);
    let is_same = |other: &StoredFile| other.file.id == stored.file.id;
    let piece = record.originals().position(is_same);
    let number = match piece {
        _ if selection::whole(record).is_some_and(is_same) => String::new(),
        Some(index) => format!(" ({})", index + 1),
        None => return escaped_name(stored),
    };
    let title = record.asset.name.trim_start_matches('.');
    if !is_recording || title.is_empty() || stored.file.media_type != "video/mp4" {
        return escaped_name(stored);
    }

    let name = format!("{}{number}.mp4", title.replace(['/', '\\', ':'], "-"));
    utf8_percent_encode(&name, ESCAPED).to_string()
}

/// The path of a whole file, below its asset.
pub(crate) fn file_path(stored: &StoredFile) -> String {
    format!("{}/{}", stored.file.id, escaped_name(stored))
}

/// The refusal of an asset that has nothing to stream.
pub(crate) fn not_ready(record: &AssetRecord) -> Error {
    if let Some(fault) = record.asset.fault.as_ref().filter(|fault| fault.kind == FaultKind::Lost) {
        return NodeError::from(fault.clone()).into();
    }

    let cause = match record.asset.state {
        AssetState::Uploading => "the asset is still being uploaded",
        AssetState::Preparing => "the asset is still being prepared",
        AssetState::Failed => "the asset has failed; its fault says why",
        AssetState::Ready => "the asset has no video or audio",
    };
    NodeError::new(ErrorCode::AssetNotReady, cause).into()
}

/// The multivariant playlist of a ready asset that waits for its tasks or its review. Its path
/// stays the same, whichever files those make.
pub(crate) fn awaited_playlist(record: &AssetRecord, pass: &Pass, base: &str) -> Option<String> {
    let asset = &record.asset;
    let awaits_tasks = asset
        .publication
        .as_ref()
        .is_some_and(|it| it.state == PublicationState::Pending && !it.manual);
    let is_held = asset.review.as_ref().is_some_and(|it| matches!(it.state, ReviewState::Held));
    let will_stream = asset.state == AssetState::Ready
        && asset.replaces.is_none()
        && !selection::streamed(record).is_empty();

    ((awaits_tasks || is_held) && will_stream)
        .then(|| format!("{base}/library/{}/index.m3u8{}", asset.id, pass.suffix()))
}

/// Everything that the holder of a pass may fetch. `base` is the node's public URL.
pub(crate) fn playback_urls(
    record: &AssetRecord,
    pass: &Pass,
    base: &str,
) -> Result<PlaybackUrls, Error> {
    pass.check_asset(&record.asset)?;
    let (asset, suffix) = (&record.asset, pass.suffix());
    let streamed = selection::streamed(record);
    if streamed.is_empty() && asset.state != AssetState::Ready {
        return Err(not_ready(record));
    }
    let url = |path: &str| format!("{base}/library/{}/{path}{suffix}", asset.id);
    let manifest = |path: &str| (!streamed.is_empty()).then(|| url(path));
    let file = |stored: &StoredFile| url(&file_path(stored));
    let newest = |role| selection::with_role(record, role).next_back().map(file);
    let is_given_out = |stored: &&StoredFile| selection::is_given_to(pass, record, stored);
    let encryption = record.encryption.as_ref();
    let licence = encryption
        .filter(|encryption| encryption::systems(encryption).contains(&DrmSystem::ClearKey));
    let info = asset.info.as_ref().or_else(|| streamed.first()?.file.info.as_ref());
    let signed_until = pass.until_s.map(|until_s| Timestamp(until_s.saturating_mul(1_000)));
    let subtitles = selection::subtitles(record);
    let chapters = record.chosen_chapters();
    let track = |stored: &StoredFile| OfferedTrack {
        role: stored.file.role,
        language: stored.file.track_language().into(),
        label: stored.file.label.clone(),
        origin: stored.file.track_origin(),
        url: file(stored),
    };
    Ok(PlaybackUrls {
        name: asset.name.clone(),
        duration: info.map(|info| info.duration).unwrap_or_default(),
        token: pass.token.clone(),
        expires_at: signed_until.or(asset.expires_at).unwrap_or(NEVER),
        hls: manifest("index.m3u8"),
        dash: manifest("index.mpd").filter(|_| encryption.is_none_or(encryption::suits_dash)),
        mp4: selection::whole(record).filter(is_given_out).map(file),
        cover: selection::cover(record).map(file),
        sprites: newest(FileRole::SpriteIndex),
        chapters: chapters.map(file),
        preview: newest(FileRole::Preview),
        licence: licence
            .map(|encryption| encryption.key_url.clone().unwrap_or_else(|| url("licence"))),
        tracks: subtitles.values().copied().chain(chapters).map(track).collect(),
        subtitles: subtitles
            .into_iter()
            .map(|(language, stored)| (language.into(), file(stored)))
            .collect(),
        files: record
            .files
            .iter()
            .filter(is_given_out)
            .map(|stored| (stored.file.id.clone(), file(stored)))
            .collect(),
        embed: format!("{base}/embed/{}{suffix}", asset.id),
    })
}

/// The WebVTT of sprites, with signed URLs in place of the names of its sheets.
pub(crate) fn sign_sprites(
    text: &str,
    index: &StoredFile,
    record: &AssetRecord,
    pass: &Pass,
) -> String {
    let signed = |line: &str| {
        let (name, area) = line.trim().split_once("#xywh=")?;
        let decoded = percent_decode_str(name).decode_utf8_lossy();
        // One task may make sprites of the asset and of an excerpt, under the same names.
        let sheets = record.files_of(FileRole::Sprite).filter(|sheet| {
            sheet.file.task == index.file.task && sheet.file.made_from == index.file.made_from
        });
        let sheet =
            sheets.filter(|sheet| sheet.file.name == name || sheet.file.name == decoded).last()?;
        Some(format!("../{}{}#xywh={area}", file_path(sheet), pass.suffix()))
    };
    text.lines().map(|line| signed(line).unwrap_or_else(|| line.into()) + "\n").collect()
}
