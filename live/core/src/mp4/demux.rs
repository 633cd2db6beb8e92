//! The interface to a reader of any MP4 file. The media library, which indexes such files for its
//! players, has the reader.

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
}

/// Makes the demuxer of a file with so many bytes.
pub type OpenDemuxer = fn(u64) -> Box<dyn FileDemuxer>;

/// Why a file cannot be played as a stream.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{0}")]
pub struct UnplayableFile(pub String);
