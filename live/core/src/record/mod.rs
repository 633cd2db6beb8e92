//! Recording logic: file rotation, names and contents.
//!
//! A [`Recorder`] turns a stream's units into [steps](Step) that the caller performs on disk. Files
//! grow by complete fragments of about a second, so a truncated file plays up to the cut;
//! [`Mp4Concat`] finishes it, and concatenates files; [`playlist`] exposes them as HLS.
//! [`OggWriter`], [`WebmWriter`], [`Avc3Writer`] and [`SegmentPlaylist`] make the exports of an
//! egress.

mod avc3;
mod broadcasts;
mod concat;
mod name;
mod ogg;
mod recorder;
mod segment_playlist;
mod vod_playlist;
mod webm;

use std::time::Duration;

use bytes::Bytes;

pub use self::{
    avc3::Avc3Writer,
    broadcasts::{Cutoff, Period, cutoff_by_files},
    concat::{ConcatError, Mp4Concat},
    name::{NameError, Naming, PARTIAL_SUFFIX, TEMPLATE, Template, finished, is_name, started},
    ogg::OggWriter,
    recorder::Recorder,
    segment_playlist::SegmentPlaylist,
    vod_playlist::{PlaylistFile, VodSegment, VodSegmentIndex, playlist},
    webm::WebmWriter,
};

/// When files begin and end.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Rules {
    /// A new file begins with the first key frame after this long.
    pub file_for: Duration,
    /// And before it is larger than this, in bytes.
    pub file_bytes_max: u64,
    /// What may be lost when the machine goes down.
    pub fragment: Duration,
    /// A stream that was interrupted and comes back within this time goes on in the same file,
    /// without a gap.
    pub resume_within: Duration,
    /// Whether only the audio is kept.
    pub audio_only: bool,
}

impl Default for Rules {
    /// 90 minutes, 2 GB, 1 s, 30 s.
    fn default() -> Self {
        Self {
            file_for: Duration::from_secs(90 * 60),
            file_bytes_max: 2_000_000_000,
            fragment: Duration::from_secs(1),
            resume_within: Duration::from_secs(30),
            audio_only: false,
        }
    }
}

/// What to do next on the disk.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Begin a file of this name. Names end with [`PARTIAL_SUFFIX`] until it is finished.
    Open(String),
    /// Append this to it.
    Write(Bytes),
    /// Finish it.
    Close(Finalization),
}

/// How a file is finished.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Finalization {
    /// What it is called from now on.
    pub name: String,
    /// To be appended: where players can seek to.
    pub index: Bytes,
    /// Where its length is to be written.
    pub lasts_at: u64,
    /// Its length in milliseconds: 4 bytes, big-endian.
    pub lasts_ms: u32,
    /// When it began, in seconds since 1970.
    pub began_s: u64,
}

#[cfg(test)]
mod tests;
