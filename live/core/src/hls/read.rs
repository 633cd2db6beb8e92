//! HLS playlist parser (RFC 8216 section 4): the subset needed to pull a live stream.

use std::time::Duration;

use super::Tag;

/// Longest playlist, in bytes: a day of segments.
pub const PLAYLIST_BYTES_MAX: usize = 1024 * 1024;
/// Longest segment that is believed.
const SEGMENT_S_MAX: f64 = 600.0;

/// A playlist. Addresses may be relative to its own.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Playlist {
    /// Where the best of several variants is, and its audio if that is a rendition of its own.
    Multivariant {
        /// The variant.
        stream: String,
        audio: Option<String>,
    },
    /// A stream.
    Media(MediaPlaylist),
}

/// The segments of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MediaPlaylist {
    /// The longest segment.
    pub target: Duration,
    /// The number of the first segment.
    pub first: u64,
    /// Where they are, in order.
    pub segments: Vec<String>,
    /// Nothing more will come.
    pub ended: bool,
}

/// Why a playlist is of no use.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum PlaylistError {
    /// The input is not a playlist.
    #[error("not an HLS playlist")]
    NotHls,
    /// Its segments are encrypted.
    #[error("the stream is encrypted")]
    Encrypted,
    /// Its segments are fragments of MP4.
    #[error("the stream's segments are MP4, only MPEG-TS is read")]
    Mp4,
    /// Its segments are parts of files.
    #[error("the stream's segments are byte ranges, only whole files are read")]
    ByteRanges,
}

/// Reads a playlist.
///
/// # Errors
/// It cannot be followed.
pub fn read_playlist(text: &str) -> Result<Playlist, PlaylistError> {
    let mut lines = text.lines().map(str::trim_end).filter(|line| !line.is_empty());
    if lines.next() != Some("#EXTM3U") {
        return Err(PlaylistError::NotHls);
    }
    let mut media =
        MediaPlaylist { target: Duration::ZERO, first: 0, segments: Vec::new(), ended: false };
    let mut offered = None;
    let mut variants = Vec::new();
    let mut renditions = Vec::new();

    for line in lines {
        let Some(tag) = Tag::read(line) else {
            if line.starts_with('#') {
                continue;
            }
            match offered.take() {
                Some(variant) => variants.push((variant, line)),
                None => media.segments.push(line.to_owned()),
            }
            continue;
        };
        match tag.name {
            "EXT-X-STREAM-INF" => offered = Some(tag),
            "EXT-X-MEDIA" if attribute(tag, "TYPE") == Some("AUDIO") => renditions.push(tag),
            "EXT-X-TARGETDURATION" => {
                let seconds =
                    tag.value.parse::<f64>().ok().filter(|s| (0.0..=SEGMENT_S_MAX).contains(s));
                media.target = Duration::from_secs_f64(seconds.ok_or(PlaylistError::NotHls)?);
            }
            "EXT-X-MEDIA-SEQUENCE" => {
                media.first = tag.value.parse().map_err(|_| PlaylistError::NotHls)?;
            }
            "EXT-X-KEY" if !tag.value.starts_with("METHOD=NONE") => {
                return Err(PlaylistError::Encrypted);
            }
            "EXT-X-MAP" => return Err(PlaylistError::Mp4),
            "EXT-X-BYTERANGE" => return Err(PlaylistError::ByteRanges),
            "EXT-X-ENDLIST" => media.ended = true,
            _ => {}
        }
    }

    // Reversed, so that the first of equal variants wins.
    let best = variants
        .into_iter()
        .rev()
        .max_by_key(|(variant, _)| (!is_audio_only(*variant), bandwidth(*variant)));
    let Some((variant, address)) = best else { return Ok(Playlist::Media(media)) };
    let audio = attribute(variant, "AUDIO").and_then(|group| audio_of(group, &renditions));
    Ok(Playlist::Multivariant { stream: address.to_owned(), audio: audio.map(str::to_owned) })
}

/// Where the audio of a group is (4.3.4.1): its default, or else its first. `None`: with the video.
fn audio_of<'a>(group: &str, renditions: &[Tag<'a>]) -> Option<&'a str> {
    let ours = || renditions.iter().filter(|tag| attribute(**tag, "GROUP-ID") == Some(group));
    let default = ours().find(|tag| attribute(**tag, "DEFAULT") == Some("YES"));
    attribute(*default.or_else(|| ours().next())?, "URI")
}

/// Whether a variant has no resolution, and names only codecs of audio.
fn is_audio_only(variant: Tag<'_>) -> bool {
    let is_audio = |codec: &str| {
        let family = codec.trim().split('.').next().unwrap_or(codec).to_ascii_lowercase();
        matches!(family.as_str(), "mp4a" | "ac-3" | "ec-3" | "ac-4" | "opus" | "flac" | "alac")
    };
    attribute(variant, "RESOLUTION").is_none_or(|size| size == "0x0")
        && attribute(variant, "CODECS").is_some_and(|codecs| codecs.split(',').all(is_audio))
}

/// The bits a second of a variant, 0 if it states none.
fn bandwidth(variant: Tag<'_>) -> u64 {
    attribute(variant, "BANDWIDTH").and_then(|rate| rate.parse().ok()).unwrap_or(0)
}

/// The value of an attribute, without spaces even within its quotes.
fn attribute<'a>(tag: Tag<'a>, name: &str) -> Option<&'a str> {
    tag.attribute(name).map(str::trim)
}
