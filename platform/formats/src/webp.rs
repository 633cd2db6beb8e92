//! WebP (RFC 9649, section 2). Pixels, animation and the ICC profile stay.
//!
//! So does the orientation, but it is not reported: Chromium and Firefox show a WebP as stored, and
//! its thumbnails must look the same.

use std::{io::Cursor, ops::Range};

use crate::{
    Damage, Error, Inspection, MediaType, Orientation, Region, Size, exif, source::Source,
};

const HEADER_BYTES: u64 = 12;
/// Flags of the `VP8X` chunk.
const HAS_PROFILE: u8 = 0x20;
const HAS_ALPHA: u8 = 0x10;
const HAS_EXIF: u8 = 0x08;
const HAS_XMP: u8 = 0x04;

pub(crate) fn inspect(source: &mut Source<'_>) -> Result<Inspection, Error> {
    let mut found = Inspection::of(MediaType::Webp);
    let declared = u64::from(u32::from_le_bytes(source.array(4)?));
    let end = source.end.min(8 + declared);
    let (mut at, mut kept_bytes, mut frames) = (HEADER_BYTES, 4, 0_u64);
    let mut orientation = Orientation::default();
    while let Some((name, chunk)) = chunk_at(source, at..end)? {
        let body = source.start_of(at + 8..chunk.end)?;
        at = chunk.end;
        match &name {
            b"VP8X" | b"VP8 " | b"VP8L" | b"ALPH" | b"ICCP" | b"ANIM" | b"ANMF" => {
                found.stored_size = found.stored_size.or_else(|| size(name, body));
                frames += u64::from(matches!(&name, b"VP8 " | b"VP8L" | b"ANMF"));
                kept_bytes += chunk.end - chunk.start;
            }
            b"EXIF" if orientation == Orientation::default() => {
                orientation = exif::orientation(body);
                let tiff = exif::with_only(orientation);
                let plain = tiff.map(|tiff| with_header(*b"EXIF", &tiff)).unwrap_or_default();
                kept_bytes += plain.len() as u64;
                found.edits.replace(source, chunk, &plain)?;
            }
            _ => found.edits.remove(chunk)?,
        }
    }
    if frames == 0 || found.stored_size.is_none() {
        return Err(Damage::Missing("image data").into());
    }
    found.is_animated = frames > 1;
    found.edits.remove(at..source.end)?;
    correct_header(source, &mut found, kept_bytes, orientation)?;
    Ok(found)
}

/// Makes the file's length and flags agree with the chunks that stay.
fn correct_header(
    source: &mut Source<'_>,
    found: &mut Inspection,
    kept: u64,
    orientation: Orientation,
) -> Result<(), Error> {
    let length = u32::try_from(kept).map_err(|_| Damage::Invalid("length"))?;
    found.edits.replace(source, 4..8, &length.to_le_bytes())?;
    if source.has(HEADER_BYTES, b"VP8X\x0A\0\0\0")? {
        let [flags] = source.array(20)?;
        let exif = if orientation == Orientation::default() { 0 } else { HAS_EXIF };
        found.edits.replace(source, 20..21, &[flags & !(HAS_EXIF | HAS_XMP) | exif])?;
    }
    Ok(())
}

type Chunk = ([u8; 4], Range<u64>);

/// The name and extent, with header and padding, of the chunk at the start of `within`.
fn chunk_at(source: &mut Source<'_>, within: Range<u64>) -> Result<Option<Chunk>, Error> {
    if within.start + 8 > within.end {
        return Ok(None);
    }
    let [name @ .., l0, l1, l2, l3] = source.array::<8>(within.start)?;
    let length = u64::from(u32::from_le_bytes([l0, l1, l2, l3])).next_multiple_of(2);
    Ok(Some((name, within.start..within.end.min(within.start + 8 + length))))
}

fn size(name: [u8; 4], body: &[u8]) -> Option<Size> {
    const SIDE: u32 = 0x3FFF;
    match (&name, body) {
        (b"VP8X", &[_, _, _, _, w0, w1, w2, h0, h1, h2, ..]) => {
            let side = |bytes| u32::from_le_bytes(bytes) + 1;
            Size::new(side([w0, w1, w2, 0]), side([h0, h1, h2, 0]))
        }
        (b"VP8 ", [_, _, _, 0x9D, 0x01, 0x2A, sides @ ..]) => {
            let sides = u32::from_le_bytes(*sides.first_chunk()?);
            Size::new(sides & SIDE, sides >> 16 & SIDE)
        }
        (b"VP8L", [0x2F, sides @ ..]) => {
            let sides = u32::from_le_bytes(*sides.first_chunk()?);
            Size::new((sides & SIDE) + 1, (sides >> 14 & SIDE) + 1)
        }
        _ => None,
    }
}

fn with_header(name: [u8; 4], body: &[u8]) -> Vec<u8> {
    [&name, &u32::try_from(body.len()).unwrap_or(u32::MAX).to_le_bytes(), body].concat()
}

/// The first frame of an animated WebP as a still WebP, for decoders that know no animation, and
/// its place on the transparent canvas. `None` if the file has no such frame.
pub fn first_webp_frame(file: &[u8]) -> Option<(Vec<u8>, Region)> {
    let mut cursor = Cursor::new(file);
    let mut source = Source::new(&mut cursor).ok()?;
    let mut at = HEADER_BYTES;
    let mut profile: &[u8] = &[];
    let frame = loop {
        let (name, chunk) = chunk_at(&mut source, at..file.len() as u64).ok()??;
        let bytes = file.get(usize::try_from(at).ok()?..usize::try_from(chunk.end).ok()?)?;
        match &name {
            b"ICCP" => profile = bytes,
            b"ANMF" => break bytes.get(8..)?,
            _ => {}
        }
        at = chunk.end;
    };

    // The frame's position, size and timing, then the chunks of a still image.
    let (description, pixels) = frame.split_at_checked(16)?;
    let numbers = description.as_chunks::<3>().0.first_chunk::<4>()?;
    let [x, y, last_column, last_row] = numbers.map(|[a, b, c]| u32::from_le_bytes([a, b, c, 0]));
    let region = Region { x: 2 * x, y: 2 * y, size: Size::new(last_column + 1, last_row + 1)? };

    let alpha_flag = if pixels.starts_with(b"ALPH") { HAS_ALPHA } else { 0 };
    let profile_flag = if profile.is_empty() { 0 } else { HAS_PROFILE };
    let flags = [alpha_flag | profile_flag, 0, 0, 0];
    let header = with_header(*b"VP8X", &[&flags, description.get(6..12)?].concat());
    let still = with_header(*b"RIFF", &[b"WEBP", header.as_slice(), profile, pixels].concat());
    Some((still, region))
}
