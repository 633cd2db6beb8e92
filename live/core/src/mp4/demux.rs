//! The interfaces to readers of any MP4, as a file or in segments. The media library, which indexes
//! such files for its players, has the readers.

use std::ops::Range;

use bytes::Bytes;

use crate::media::Unit;

/// Turns a file into a stream, in decoding order. It names the bytes that it needs, and the caller
/// reads them.
pub trait FileDemuxer: Send {
    /// The bytes that it needs next, all within the file; `None`: the stream has ended.
    fn wanted(&self) -> Option<Range<u64>>;

    /// Takes exactly those bytes, and appends the units that they complete.
    ///
    /// # Errors
    /// The file is damaged or too large, or its codecs are not those of a stream.
    fn feed(&mut self, bytes: Bytes, units: &mut Vec<Unit>) -> Result<(), UnplayableFile>;

    /// Why a track is left out, if one is. That is known before the first unit.
    fn left_out(&self) -> Option<&UnplayableFile>;
}

/// Turns the segments that share an initialization segment into a stream, in decoding order.
pub trait SegmentDemuxer: Send {
    /// Appends the units of a whole segment. They keep the source's clock, and count it from where
    /// [`crate::ts::Demuxer`] does, because the renditions of one stream may differ in format.
    ///
    /// # Errors
    /// The segment is damaged or too large.
    fn read(&mut self, segment: &[u8], units: &mut Vec<Unit>) -> Result<(), UnplayableFile>;

    /// Why a track is left out, if one is.
    fn left_out(&self) -> Option<&UnplayableFile>;
}

/// Makes the demuxer of a file with so many bytes.
pub type OpenDemuxer = fn(u64) -> Box<dyn FileDemuxer>;
/// Makes the demuxer of an initialization segment.
pub type OpenSegmentDemuxer = fn(&[u8]) -> Result<Box<dyn SegmentDemuxer>, UnplayableFile>;

/// Makes both kinds of demuxer.
#[derive(Clone, Copy, Debug)]
pub struct Mp4Demuxers {
    pub open_file: OpenDemuxer,
    pub open_segments: OpenSegmentDemuxer,
}

/// Why a file cannot be played as a stream.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct UnplayableFile(pub String);
