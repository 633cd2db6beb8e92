//! GIF (GIF89a, sections 17 to 27). Of the extensions, timing, looping and the ICC profile stay.

use crate::{Error, Inspection, MediaType, Size, source::Source};

const EXTENSION: u8 = 0x21;
const IMAGE: u8 = 0x2C;
const TRAILER: u8 = 0x3B;

/// How the extensions that stay begin: with their label and, of applications, their name.
const KEPT: [&[u8]; 4] =
    [b"\xF9", b"\xFF\x0BNETSCAPE2.0", b"\xFF\x0BANIMEXTS1.0", b"\xFF\x0BICCRGBG1012"];

pub(crate) fn inspect(source: &mut Source<'_>) -> Result<Inspection, Error> {
    let mut found = Inspection::of(MediaType::Gif);
    let [w0, w1, h0, h1, flags, _, _] = source.array(6)?;
    let side = |bytes| u32::from(u16::from_le_bytes(bytes));
    found.stored_size = Size::new(side([w0, w1]), side([h0, h1]));
    let (mut at, mut has_frame) = (13 + palette_bytes(flags), false);
    loop {
        match source.peek(at)? {
            Some([IMAGE]) => {
                found.is_animated = std::mem::replace(&mut has_frame, true);
                let [flags] = source.peek(at + 9)?.unwrap_or_default();
                at = end_of_blocks(source, at + 11 + palette_bytes(flags))?;
            }
            Some([EXTENSION]) => {
                let start = source.start_of(at + 1..at + 14)?;
                let is_kept = KEPT.iter().any(|kept| start.starts_with(kept));
                let end = end_of_blocks(source, at + 2)?;
                if !is_kept {
                    found.edits.remove(at..end)?;
                }
                at = end;
            }
            // Some encoders leave a zero between blocks.
            Some([0]) => at += 1,
            Some(_) => {
                found.edits.replace(source, at..source.end, &[TRAILER])?;
                return Ok(found);
            }
            None => return Ok(found),
        }
    }
}

const fn palette_bytes(flags: u8) -> u64 {
    if flags & 0x80 == 0 { 0 } else { 6 << (flags & 7) }
}

/// Where the sub-blocks that start at `at` end, or else the file.
fn end_of_blocks(source: &mut Source<'_>, mut at: u64) -> Result<u64, Error> {
    while let Some([length]) = source.peek(at)? {
        at += 1 + u64::from(length);
        if length == 0 {
            break;
        }
    }
    Ok(at.min(source.end))
}
