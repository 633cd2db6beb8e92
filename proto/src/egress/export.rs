//! Exports: the outputs of an egress that lie at a path of the caller's choice.
//!
//! An egress is recorded in pieces, which survive their node. When it has ended, its file and its
//! segments are made of those pieces, and take their place. Images are stored as they are taken,
//! and segments also while the egress runs.

use alloc::{format, string::String, vec::Vec};
use core::time::Duration;

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::File;
use crate::{time::LogTime, utc::Utc};

/// Longest path, in bytes. S3 takes keys of 1024, and suffixes follow.
pub const PATH_BYTES_MAX: usize = 900;
/// An export that is not done so long after the end of its egress has failed. The egress is kept a
/// little longer, so that callers learn of it.
pub const EXPORT_TIMEOUT: Duration = Duration::from_mins(50);
/// A path takes so many characters of a variable's value.
const VALUE_CHARS_MAX: usize = 128;

/// The exports of an egress. Their paths have variables in braces until the egress starts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exports {
    /// The recording as one file.
    pub file: Option<FileExport>,
    /// The recording as HLS.
    pub segments: Option<SegmentExport>,
    /// The screenshots.
    pub images: Option<ImageExport>,
}

/// A recording as one file.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileExport {
    /// A bucket of the nodes' configuration; `None`: the cluster's own store, which has no
    /// folders.
    pub bucket: Option<String>,
    /// The key, without an extension.
    pub path: String,
    /// The container. MP4 takes its place if it cannot hold what was recorded.
    pub container: Container,
}

/// The containers of exported files.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Container {
    /// Fragmented MP4, with any codecs.
    Mp4,
    /// Ogg, with Opus alone (RFC 7845).
    Ogg,
    /// WebM, with VP8 or VP9 alone.
    WebM,
    /// MP3, which is transcoded from a recording of AAC alone.
    Mp3,
}

/// A recording as a playlist with segments of fragmented MP4.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SegmentExport {
    /// A bucket of the nodes' configuration.
    pub bucket: String,
    /// The key of the playlist, with its extension.
    pub playlist: String,
    /// What the keys of segments begin with, from the playlist's folder.
    pub prefix: String,
    /// What follows it.
    pub suffix: Suffix,
    /// A segment ends at the first key frame after this long.
    pub duration: Duration,
    /// How many were written. The stored layout of an egress's outputs has no place for it.
    pub count: u32,
    /// The key of a playlist of only the latest segments, in the same folder.
    pub live_playlist: Option<String>,
}

/// Screenshots as objects of a bucket.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImageExport {
    /// A bucket of the nodes' configuration.
    pub bucket: String,
    /// What their keys begin with.
    pub prefix: String,
    /// What follows it.
    pub suffix: Suffix,
}

/// What tells the files of a series apart.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Suffix {
    /// `_00000`, `_00001` and so on.
    Index,
    /// The time, as in `_20261217055737123`.
    Timestamp,
    /// Nothing: each file replaces the one before.
    Overwrite,
}

/// What was made of a recording.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Exported {
    /// The pieces that it has, and that are no longer needed.
    pub pieces: Vec<File>,
    /// The files, and the playlist with the size of all its segments.
    pub files: Vec<File>,
    /// The number of segments.
    pub segments: u32,
}

/// Why a recording was not exported. Its pieces stay, as ordinary recordings.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum ExportFault {
    /// There is no piece.
    #[error("nothing was recorded before the egress ended")]
    Empty,
    /// A piece is deleted, lost or damaged, or there are more than an egress remembers.
    #[error("a piece of the recording is missing; the others are kept as recordings")]
    Incomplete,
    /// Trying again would not help.
    #[error(
        "the bucket does not exist or refuses the node's keys; the pieces are kept as recordings"
    )]
    Refused,
    /// See [`EXPORT_TIMEOUT`].
    #[error("the file could not be stored within 50 minutes; the pieces are kept as recordings")]
    TimedOut,
}

impl Exports {
    /// Whether any of them is made of the recording.
    #[must_use]
    pub const fn needs_recording(&self) -> bool {
        self.file.is_some() || self.segments.is_some()
    }

    /// Whether there are none.
    #[must_use]
    pub const fn is_empty(&self) -> bool {
        !self.needs_recording() && self.images.is_none()
    }

    /// The buckets that the recording goes to.
    pub fn buckets(&self) -> impl Iterator<Item = &String> {
        let of_file = self.file.iter().filter_map(|file| file.bucket.as_ref());
        of_file.chain(self.segments.iter().map(|segments| &segments.bucket))
    }

    /// All their paths.
    pub fn paths(&self) -> impl Iterator<Item = &String> {
        let file = self.file.iter().map(|file| &file.path);
        let segments = self
            .segments
            .iter()
            .flat_map(|it| [&it.playlist, &it.prefix].into_iter().chain(&it.live_playlist));
        file.chain(segments).chain(self.images.iter().map(|images| &images.prefix))
    }

    /// Whether the file, the segments or a playlist of both have one path in a bucket.
    #[must_use]
    pub fn share_recording_path(&self, other: &Self) -> bool {
        let files = self.file.as_ref().zip(other.file.as_ref());
        let segments = self.segments.as_ref().zip(other.segments.as_ref());

        files.is_some_and(|(own, other)| own.bucket.is_some() && own == other)
            || segments.is_some_and(|(own, other)| {
                let shares_path = own.playlist == other.playlist
                    || own.key(&own.prefix) == other.key(&other.prefix)
                    || (own.live_playlist.is_some() && own.live_playlist == other.live_playlist);
                own.bucket == other.bucket && shares_path
            })
    }

    /// Appends a variable to the paths that lack it, so that the egresses which are made of one
    /// template do not replace each other's files.
    pub fn keep_apart_by(&mut self, variable: &str) {
        if let Some(file) = self.file.as_mut().filter(|file| !file.path.contains(variable)) {
            file.path = format!("{}-{variable}", file.path);
        }
        let Some(SegmentExport { playlist, prefix, live_playlist, .. }) = &mut self.segments else {
            return;
        };
        if !prefix.contains(variable) && !playlist.trim_end_matches(|c| c != '/').contains(variable)
        {
            *prefix = format!("{prefix}-{variable}");
        }
        for playlist in live_playlist.iter_mut().chain([playlist]) {
            if !playlist.contains(variable) {
                *playlist = format!("{}-{variable}.m3u8", playlist.trim_end_matches(".m3u8"));
            }
        }
    }

    /// Like [`Self::bind`], for a name that may be too long. Such names often differ only at their
    /// end, so a hash stands for what is cut.
    pub fn bind_name(&mut self, variable: &str, name: &str) {
        if name.chars().count() > VALUE_CHARS_MAX {
            self.bind_with_hash(variable, name);
        } else {
            self.bind(variable, name);
        }
    }

    /// Like [`Self::bind`], but the value ends with the FNV-1a hash of the whole name.
    pub fn bind_with_hash(&mut self, variable: &str, name: &str) {
        const OFFSET_BASIS: u64 = 0xcbf2_9ce4_8422_2325;
        const PRIME: u64 = 0x0100_0000_01b3;

        let mix = |hash: u64, byte: u8| (hash ^ u64::from(byte)).wrapping_mul(PRIME);
        let suffix = format!("-{:016x}", name.bytes().fold(OFFSET_BASIS, mix));
        let head: String = name.chars().take(VALUE_CHARS_MAX - suffix.len()).collect();
        self.bind(variable, &format!("{head}{suffix}"));
    }

    /// Puts a value in place of `{variable}`. Whatever it is, it stays within its folder.
    pub fn bind(&mut self, variable: &str, value: &str) {
        let value = path_value(value);
        let variable = format!("{{{variable}}}");

        let file = self.file.iter_mut().map(|file| &mut file.path);
        let segments = self.segments.iter_mut().flat_map(|it| {
            [&mut it.playlist, &mut it.prefix].into_iter().chain(&mut it.live_playlist)
        });
        let images = self.images.iter_mut().map(|images| &mut images.prefix);
        for path in file.chain(segments).chain(images) {
            *path = path.replace(&variable, &value);
        }
    }
}

impl FileExport {
    /// The key of the file in a container. Pieces that are coded differently cannot be one file,
    /// and those after the first have a `number` from 2 on.
    #[must_use]
    pub fn key(&self, container: Container, number: usize) -> String {
        let extension = container.extension();
        match number {
            0 | 1 => format!("{}.{extension}", self.path),
            number => format!("{}-{number}.{extension}", self.path),
        }
    }
}

impl SegmentExport {
    /// The path of a piece's init segment, from the playlist's folder.
    ///
    /// A `later` piece than the first is named by its start, and counts its segments from 0. So
    /// their keys do not depend on how much of an earlier piece is known, which changes when the
    /// piece of a dead node is recovered.
    #[must_use]
    pub fn init_path(&self, later: Option<LogTime>) -> String {
        let piece = later.map_or_else(|| "_0".into(), |start| Suffix::Timestamp.text(0, start));
        format!("{}_init{piece}.mp4", self.prefix)
    }

    /// The path of the segment with this index in its piece, which begins at a time.
    #[must_use]
    pub fn segment_path(&self, later: Option<LogTime>, index: usize, at: LogTime) -> String {
        let later = later.filter(|_| self.suffix == Suffix::Index);
        let piece = later.map(|start| Suffix::Timestamp.text(0, start)).unwrap_or_default();
        format!("{}{piece}{}.m4s", self.prefix, self.suffix.text(index as u64, at))
    }

    /// The key of such a path.
    #[must_use]
    pub fn key(&self, path: &str) -> String {
        format!("{}{path}", self.playlist.trim_end_matches(|c| c != '/'))
    }
}

impl Container {
    /// All of them.
    pub const ALL: [Self; 4] = [Self::Mp4, Self::Ogg, Self::WebM, Self::Mp3];

    /// The extension of its files, without the dot.
    #[must_use]
    pub const fn extension(self) -> &'static str {
        match self {
            Self::Mp4 => "mp4",
            Self::Ogg => "ogg",
            Self::WebM => "webm",
            Self::Mp3 => "mp3",
        }
    }

    /// The media type of its files.
    #[must_use]
    pub const fn media_type(self) -> &'static str {
        match self {
            Self::Mp4 => "video/mp4",
            Self::Ogg => "audio/ogg",
            Self::WebM => "video/webm",
            Self::Mp3 => "audio/mpeg",
        }
    }
}

impl Suffix {
    /// The suffix of the file with this index, from 0, which begins at a time.
    #[must_use]
    pub fn text(self, index: u64, at: LogTime) -> String {
        match self {
            Self::Index => format!("_{index:05}"),
            Self::Timestamp => format!("_{}", Utc::from_unix_ms(at.0).digits()),
            Self::Overwrite => String::new(),
        }
    }
}

/// A variable's value as a path has it. Different values may come out the same.
#[must_use]
pub fn path_value(value: &str) -> String {
    let is_dots = value.chars().all(|c| c == '.');
    let plain = |c: char| if is_dots || c.is_control() || "/\\{}#".contains(c) { '_' } else { c };
    value.chars().take(VALUE_CHARS_MAX).map(plain).collect()
}

/// Whether a path is a key that stays below its beginning, and has no variable left.
#[must_use]
pub fn is_path(path: &str) -> bool {
    let is_name = |name: &str| !matches!(name, "" | "." | "..");
    let is_plain = |c: char| !c.is_control() && !"\\{}".contains(c);
    // The file list of an egress would take it for a gap.
    let is_like_gap = path.starts_with('#');
    !is_like_gap
        && path.len() <= PATH_BYTES_MAX
        && path.split('/').all(is_name)
        && path.chars().all(is_plain)
}

#[cfg(test)]
mod tests {
    use super::{Container, Exports, FileExport, is_path};

    #[test]
    fn a_value_cannot_leave_its_folder_or_become_a_variable() {
        for (value, path) in [
            ("ada", "calls/ada/talk"),
            ("..", "calls/__/talk"),
            ("../bob", "calls/.._bob/talk"),
            ("{time}\n", "calls/_time__/talk"),
        ] {
            let template = "calls/{who}/talk".into();
            let file = FileExport { bucket: None, path: template, container: Container::Ogg };
            let mut exports = Exports { file: Some(file), ..Exports::default() };
            exports.bind("who", value);
            assert_eq!(exports.paths().next().unwrap(), path);
            assert!(is_path(path));
        }
    }

    #[test]
    fn only_a_name_that_is_cut_gets_a_hash() {
        let path_of = |length: usize| {
            let file = FileExport { bucket: None, path: "{who}".into(), container: Container::Ogg };
            let mut exports = Exports { file: Some(file), ..Exports::default() };
            exports.bind_name("who", &"a".repeat(length));
            exports.file.unwrap().path
        };
        assert_eq!(path_of(128), "a".repeat(128));
        assert_eq!(path_of(129).len(), 128);
        assert_ne!(path_of(129), path_of(130));
    }

    #[test]
    fn files_share_a_path_only_in_one_bucket() {
        let at = |bucket: Option<&str>, path: &str| {
            let bucket = bucket.map(Into::into);
            let file = FileExport { bucket, path: path.into(), container: Container::Mp4 };
            Exports { file: Some(file), ..Exports::default() }
        };
        let own = at(Some("archive"), "last");
        assert!(own.share_recording_path(&own));
        assert!(!own.share_recording_path(&at(Some("archive"), "first")));
        assert!(!own.share_recording_path(&at(Some("other"), "last")));
        assert!(!at(None, "last").share_recording_path(&at(None, "last")));
    }

    #[test]
    fn a_path_has_neither_empty_nor_relative_parts() {
        for path in ["", "/a", "a//b", "a/../b", "a/.", "a/{b}", "#a", "a\\b"] {
            assert!(!is_path(path), "{path}");
        }
    }
}
