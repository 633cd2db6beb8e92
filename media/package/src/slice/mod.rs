//! Finds the slice data in frames of H.264 and HEVC. All else stays clear, because players parse it
//! before they decrypt (ISO/IEC 23001-7 section 9.5.2.2).

mod h264;
mod hevc;
mod hevc_sets;

use std::ops::Range;

use crate::{PackageError, Track};

/// What stays clear of a slice whose header is damaged or uses a rare tool. Software decoders
/// accept any length that covers the header.
const UNKNOWN_HEADER_BYTES: usize = 64;
/// Slices of a frame that are distinguished, far above any level's limit. The last takes in the
/// rest.
const SLICES_MAX: usize = 4_096;

/// What a NAL unit is.
enum Unit {
    /// A slice, with the length of its NAL unit header and slice header if they can be read.
    Slice(Option<usize>),
    Other,
}

/// Follows the parameter sets of a stream.
pub(crate) struct SliceFinder {
    /// Of the length before each NAL unit, 1..=4.
    length_bytes: usize,
    codec: Codec,
}

enum Codec {
    H264(h264::Parser),
    Hevc(hevc::Parser),
}

impl SliceFinder {
    pub(crate) fn new(track: &Track) -> Result<Self, PackageError> {
        let found = if let Some(record) = track.entry.visual_box(b"avcC") {
            h264::Parser::new(record).map(|(parser, length)| (Codec::H264(parser), length))
        } else if let Some(record) = track.entry.visual_box(b"hvcC") {
            hevc::Parser::new(record).map(|(parser, length)| (Codec::Hevc(parser), length))
        } else {
            return Err(PackageError::Unsupported("cenc and cbcs of AV1 and VP9; use aes128"));
        };
        let (codec, length_bytes) = found.ok_or(PackageError::Damaged("decoder configuration"))?;
        Ok(Self { length_bytes: length_bytes.into(), codec })
    }

    /// The transfer characteristics that the parameter sets state, by ITU-T H.273.
    pub(crate) fn transfer(&self) -> Option<u32> {
        match &self.codec {
            Codec::H264(parser) => parser.transfer(),
            Codec::Hevc(parser) => parser.transfer(),
        }
    }

    /// The ranges of a frame that follow its slice headers.
    pub(crate) fn slice_data(&mut self, frame: &[u8]) -> Vec<Range<usize>> {
        let (mut ranges, mut at) = (Vec::new(), 0);
        while let Some(prefix) = frame.get(at..at + self.length_bytes) {
            let length = prefix.iter().fold(0, |sum, byte| sum << 8 | usize::from(*byte));
            let start = at + self.length_bytes;
            let unit = frame.get(start..start.saturating_add(length));
            let Some(unit) = unit.filter(|_| ranges.len() < SLICES_MAX) else {
                ranges.push(start..frame.len());
                break;
            };
            at = start + length;
            let kind = match &mut self.codec {
                Codec::H264(parser) => parser.read(unit),
                Codec::Hevc(parser) => parser.read(unit),
            };
            if let Unit::Slice(header) = kind {
                ranges.push(at.min(start + header.unwrap_or(UNKNOWN_HEADER_BYTES))..at);
            }
        }
        ranges
    }
}
