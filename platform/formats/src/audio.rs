//! Audio formats that are recognised, and kept as they are.

use crate::{
    Error, MediaType,
    source::{Source, is_riff},
};

/// Bytes that decide the format: the longest ADTS frame, and the start of the next.
const HEAD_BYTES: u64 = 8_193;
const ID3_HEADER_BYTES: u64 = 10;
/// ID3v2 tags in a row that are passed over.
const ID3_TAGS_MAX: usize = 4;

/// The type of an audio file; `None` for any other file.
pub(crate) fn media_type(source: &mut Source<'_>) -> Result<Option<MediaType>, Error> {
    let mut start = 0;
    for _ in 0..ID3_TAGS_MAX {
        start += id3_bytes(source.start_of(start..start + ID3_HEADER_BYTES)?);
    }

    // ID3 tags also precede AAC and FLAC. An MP3 may have padding before its first frame.
    let found = by_signature(source.start_of(start..start + HEAD_BYTES)?);
    Ok(found.or_else(|| (start > 0).then_some(MediaType::Mp3)))
}

/// The length of the ID3v2 tag with this header, or 0 (ID3v2.4.0 main structure, section 3.1).
fn id3_bytes(header: &[u8]) -> u64 {
    const HAS_FOOTER: u8 = 0x10;
    let [b'I', b'D', b'3', 2..=4, 0, flags, size @ ..] = header else { return 0 };
    let body = size.iter().fold(0, |size, byte| size << 7 | u64::from(byte & 0x7F));
    let footer = if flags & HAS_FOOTER == 0 { 0 } else { ID3_HEADER_BYTES };
    ID3_HEADER_BYTES + body + footer
}

fn by_signature(head: &[u8]) -> Option<MediaType> {
    match head {
        // A frame's sync word and layer 3, with a valid bit rate and sample rate.
        [0xFF, 0xE2 | 0xE3 | 0xF2 | 0xF3 | 0xFA | 0xFB, rates @ 0x10..0xF0, ..] => {
            (rates & 0x0C != 0x0C).then_some(MediaType::Mp3)
        }
        [b'O', b'g', b'g', b'S', 0, ..] => {
            let packet = head.get(27 + usize::from(*head.get(26)?)..)?;
            let codecs: [&[u8]; 3] = [b"OpusHead", b"\x01vorbis", b"\x7FFLAC"];
            codecs.iter().any(|codec| packet.starts_with(codec)).then_some(MediaType::Ogg)
        }
        // The first block is the stream's description, and may be the last.
        [b'f', b'L', b'a', b'C', 0x00 | 0x80, ..] => Some(MediaType::Flac),
        _ if head.starts_with(b"#!AMR\n") => Some(MediaType::Amr),
        _ if head.starts_with(b"#!AMR-WB\n") => Some(MediaType::AmrWideband),
        _ if head.starts_with(b"caff\0\x01") => Some(MediaType::Caf),
        _ if is_adts(head) => Some(MediaType::Aac),
        _ => is_riff(head, b"WAVE").then_some(MediaType::Wav),
    }
}

/// Whether two ADTS frames follow each other (ISO/IEC 14496-3, section 1.A.2.2). One sync word is
/// too short to recognise a format by.
fn is_adts(head: &[u8]) -> bool {
    const HEADER_BYTES: usize = 7;
    let &[0xFF, 0xF0 | 0xF1 | 0xF8 | 0xF9, _, high, middle, low, ..] = head else { return false };
    let length = usize::from(high & 3) << 11 | usize::from(middle) << 3 | usize::from(low >> 5);
    length >= HEADER_BYTES && head.get(length..length + 2) == head.get(..2)
}
