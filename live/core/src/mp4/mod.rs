//! Fragmented MP4 (ISO/IEC 14496-12, CMAF): an init segment for each configuration, then fragments
//! with audio and video.
//!
//! [`Interleaver`] orders a stream's units by time and marks discontinuities;
//! [`Tracks::init_segment`] builds the init segment; [`Fragmenter`] builds the fragments, with
//! timestamps that neither drift nor jump. [`read`] parses files, to concatenate them and to repair
//! truncated ones. A [`FileDemuxer`] plays the files of other writers.

mod audio_timing;
mod demux;
mod fragment;
mod gaps;
mod index;
mod init_segment;
mod interleaver;
pub mod read;

use std::sync::Arc;

pub(crate) use self::{audio_timing::opus_samples, gaps::Gaps, interleaver::MissingVideo};
pub use self::{
    demux::{
        FileDemuxer, Mp4Demuxers, OpenDemuxer, OpenSegmentDemuxer, SegmentDemuxer, UnplayableFile,
    },
    fragment::{Fragment, Fragmenter},
    index::{INDEX_END_BYTES, Index},
    init_segment::InitSegment,
    interleaver::{GAP_US_MAX, InterleavedUnit, Interleaver, Purpose},
};
use crate::{
    media::{AudioConfig, VideoConfig},
    parameter_sets::is_interchangeable,
};

/// The video timescale.
pub const VIDEO_HZ: u32 = 90_000;
/// The video track ID.
pub const VIDEO_TRACK: u32 = 1;
/// The audio track ID.
pub const AUDIO_TRACK: u32 = 2;

/// A stream's codec configurations: one video track, one audio track, or both.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Tracks {
    /// The video configuration.
    pub video: Option<Arc<VideoConfig>>,
    /// The audio configuration.
    pub audio: Option<Arc<AudioConfig>>,
}

impl Tracks {
    /// Whether a file of these tracks can go on with others, given their sets in the frames.
    #[must_use]
    pub fn can_go_on_with(&self, next: &Self) -> bool {
        let is_video_alike = match (&self.video, &next.video) {
            (Some(ours), Some(theirs)) => is_interchangeable(ours, theirs),
            (ours, theirs) => ours == theirs,
        };
        is_video_alike && self.audio == next.audio
    }
}

/// Why a configuration cannot be muxed into MP4.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Mp4Error {
    /// There is neither audio nor video.
    #[error("stream has neither audio nor video")]
    Empty,
    /// The video configuration record is malformed.
    #[error("malformed video configuration")]
    Video,
    /// The audio configuration record is malformed.
    #[error("malformed audio configuration")]
    Audio,
}

/// Appends a box: its length, its name, and what `body` writes.
fn write_box(out: &mut Vec<u8>, name: [u8; 4], body: impl FnOnce(&mut Vec<u8>)) {
    let at = out.len();
    out.extend_from_slice(&[0; 4]);
    out.extend_from_slice(&name);
    body(out);
    let len = u32::try_from(out.len() - at).unwrap_or(u32::MAX);
    if let Some(place) = out.get_mut(at..at + 4) {
        place.copy_from_slice(&len.to_be_bytes());
    }
}

/// Appends big-endian numbers.
fn write_u32s(out: &mut Vec<u8>, numbers: &[u32]) {
    for number in numbers {
        out.extend_from_slice(&number.to_be_bytes());
    }
}

#[cfg(test)]
pub(crate) mod tests;
