//! Picks a file's format by its first bytes.

use std::io::{Read, Seek};

use crate::{
    Error, Inspection, MediaType, audio, gif,
    inspection::Subtitles,
    iso, jpeg, png,
    source::{Source, is_riff},
    webm, webp,
};

/// Bytes that decide whether a file is text.
const HEAD_BYTES: u64 = 8_192;

/// Finds out what `file` is and what has to be removed from it. Memory does not grow with the
/// file's length, and time at most in proportion.
///
/// # Errors
/// [`Error::Damaged`] if it starts like an image or video but its headers cannot be followed; one
/// that is merely cut off in its pixels or samples is accepted. [`Error::Io`] if reading fails.
pub fn inspect(file: &mut (impl Read + Seek)) -> Result<Inspection, Error> {
    inspect_any(&mut Source::new(file)?, Subtitles::Removed)
}

fn inspect_any(source: &mut Source<'_>, subtitles: Subtitles) -> Result<Inspection, Error> {
    let head = source.start_of(0..HEAD_BYTES)?.to_vec();
    let mut found = match head.as_slice() {
        [0xFF, 0xD8, 0xFF, ..] => jpeg::inspect(source)?,
        head if head.starts_with(png::SIGNATURE) => png::inspect(source)?,
        head if is_text(head) => Inspection::of(MediaType::Text),
        [b'G', b'I', b'F', b'8', b'7' | b'9', b'a', ..] => gif::inspect(source)?,
        head if is_riff(head, b"WEBP") => webp::inspect(source)?,
        [0x1A, 0x45, 0xDF, 0xA3, ..] => webm::inspect(source)?,
        head => match iso::media_type(head) {
            Some(media_type) => iso::inspect(source, media_type, subtitles)?,
            None => Inspection::of(audio::media_type(source)?.unwrap_or(MediaType::Unknown)),
        },
    };
    found.edits.sort()?;
    Ok(found)
}

/// As [`inspect`], but any Matroska file counts as WebM, so that its tags are found too, and
/// subtitles stay.
///
/// # Errors
/// As [`inspect`].
pub fn inspect_with_matroska(file: &mut (impl Read + Seek)) -> Result<Inspection, Error> {
    let mut source = Source::new(file)?;
    if !source.has(0, &[0x1A, 0x45, 0xDF, 0xA3])? {
        return inspect_any(&mut source, Subtitles::Kept);
    }

    let mut found = webm::inspect_matroska(&mut source, Subtitles::Kept)?;
    found.edits.sort()?;
    Ok(found)
}

/// Whether this is UTF-8 for people to read: no control characters, markup, script or document.
fn is_text(head: &[u8]) -> bool {
    let is_cut = head.len() as u64 == HEAD_BYTES;
    let is_utf8 = str::from_utf8(head).err().is_none_or(|bad| is_cut && bad.error_len().is_none());
    let is_control = |byte: &u8| matches!(byte, 0..=8 | 0x0E..=0x1A | 0x1C..=0x1F);
    let start = head.strip_prefix("\u{FEFF}".as_bytes()).unwrap_or(head).trim_ascii_start();
    let is_markup = matches!(start, [b'<', b'!' | b'?' | b'a'..=b'z' | b'A'..=b'Z', ..]);
    let others: [&[u8]; 4] = [b"#!", b"%PDF-", b"%!PS", b"{\\rtf"];
    let is_other = others.iter().any(|other| start.starts_with(other));
    is_utf8 && !head.iter().any(is_control) && !is_markup && !is_other
}
