//! Packet trailers: metadata that LiveKit's clients append to an encoded video frame. Receivers
//! that do not know them get the frame without. Hot path.
//!
//! A trailer is fields of tag, length and value, then its own length in one byte, then `LKTS`. All
//! but that mark is inverted.

use std::sync::Arc;

use proto::media::{Codec, MediaKind};

const MARK: &[u8; 4] = b"LKTS";

/// Types of the packets that hold several NAL units (RFC 6184 section 5.7.1, RFC 7798 section
/// 4.4.2).
const H264_AGGREGATION: u8 = 24;
const H265_AGGREGATION: u8 = 48;

/// A payload without its trailer; `None` if it does not end with a whole one.
#[must_use]
pub fn strip(codec: Codec, payload: &[u8]) -> Option<Arc<[u8]>> {
    let len = trailer_len(payload).filter(|_| codec.kind() == MediaKind::Video)?;
    let first_unit_at = match (codec, payload.first()?) {
        (Codec::H264, header) if header & 0x1f == H264_AGGREGATION => Some(1),
        (Codec::H265, header) if (header >> 1) & 0x3f == H265_AGGREGATION => Some(2),
        _ => None,
    };

    let mut stripped = Arc::<[u8]>::from(payload.get(..payload.len() - len)?);
    if let Some(first_unit_at) = first_unit_at {
        let (size_at, size) = last_unit(payload, first_unit_at)?;
        let size = u16::try_from(size.checked_sub(len)?).ok()?;
        let field = Arc::get_mut(&mut stripped)?.get_mut(size_at..size_at + 2)?;
        field.copy_from_slice(&size.to_be_bytes());
    }
    Some(stripped)
}

/// The fields must fill the trailer exactly: the mark alone could be a part of the picture.
fn trailer_len(payload: &[u8]) -> Option<usize> {
    let (len, before) = payload.strip_suffix(MARK)?.split_last()?;
    let len = usize::from(!len);
    let start = payload.len().checked_sub(len).filter(|start| *start > 0)?;

    let mut fields = before.get(start..).filter(|fields| !fields.is_empty())?;
    while let [_tag, value_len, rest @ ..] = fields {
        fields = rest.get(usize::from(!value_len)..)?;
    }
    fields.is_empty().then_some(len)
}

/// Where the size of the last NAL unit of an aggregation packet is, and that size.
fn last_unit(payload: &[u8], mut size_at: usize) -> Option<(usize, usize)> {
    loop {
        let size = usize::from(u16::from_be_bytes(*payload.get(size_at..)?.first_chunk()?));
        let end = size_at + 2 + size;
        if end == payload.len() {
            return Some((size_at, size));
        }
        size_at = end;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The frame id 7.
    const TRAILER: [u8; 11] = [!2, !4, !0, !0, !0, !7, !11, b'L', b'K', b'T', b'S'];

    fn stripped(codec: Codec, start: &[u8], end: &[u8]) -> Option<Vec<u8>> {
        strip(codec, &[start, end].concat()).map(|payload| payload.to_vec())
    }

    #[test]
    fn a_trailer_is_cut_off() {
        assert_eq!(stripped(Codec::Vp8, &[0x10, 1, 2], &TRAILER), Some(vec![0x10, 1, 2]));
    }

    #[test]
    fn the_last_unit_of_an_aggregation_packet_gets_its_new_size() {
        let h264 = stripped(Codec::H264, &[24, 0, 1, 0x67, 0, 13, 0x65, 9], &TRAILER);
        assert_eq!(h264, Some(vec![24, 0, 1, 0x67, 0, 2, 0x65, 9]));
        let h265 = stripped(Codec::H265, &[96, 1, 0, 13, 0x26, 1], &TRAILER);
        assert_eq!(h265, Some(vec![96, 1, 0, 2, 0x26, 1]));
    }

    #[test]
    fn what_only_ends_like_a_trailer_stays() {
        assert_eq!(stripped(Codec::Vp8, &[0x10, 1, 2, 3, 4], &TRAILER[2..]), None);
        assert_eq!(stripped(Codec::Vp8, &[0x10], &TRAILER[2..]), None);
        assert_eq!(stripped(Codec::Opus, &[0xf8], &TRAILER), None);
    }
}
