//! Packed audio (RFC 8216 3.4): AAC preceded by an ID3 tag with its start time.

use bytes::{Buf as _, Bytes};

/// What the tag begins with, and how long its head is (ID3v2.4 section 3.1).
const MAGIC: &[u8] = b"ID3";
const HEAD: usize = 10;
/// Whose frame in the tag has the time: 33 bits of a transport stream's clock in 8 bytes follow.
const OWNER: &[u8] = b"com.apple.streaming.transportStreamTimestamp\0";

/// Whether a segment is of this kind, by its beginning.
pub(super) fn is_packed(segment: &[u8]) -> bool {
    segment.starts_with(MAGIC)
}

/// When a segment begins, in ticks, and its audio. `None`: it does not say when.
pub(super) fn read(mut segment: Bytes) -> Option<(u64, Bytes)> {
    // Seven bits of each byte count.
    let len = segment.get(6..HEAD)?.iter().fold(0, |sum, byte| sum << 7 | usize::from(byte & 0x7F));
    let tag = segment.get(HEAD..HEAD + len)?;
    let owner = tag.windows(OWNER.len()).position(|bytes| bytes == OWNER)?;
    let ticks = u64::from_be_bytes(*tag.get(owner + OWNER.len()..)?.first_chunk()?);
    segment.advance(HEAD + len);
    Some((ticks & ((1 << super::clock::BITS) - 1), segment))
}
