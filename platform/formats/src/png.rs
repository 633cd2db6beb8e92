//! PNG and APNG (W3C PNG, third edition). Only chunks that affect how the image looks stay.

use std::{collections::BTreeMap, ops::Range};

use crate::{Damage, Error, Inspection, MediaType, Orientation, Size, exif, source::Source};

pub(crate) const SIGNATURE: &[u8] = b"\x89PNG\r\n\x1A\n";

/// The ancillary chunks that stay: transparency, colour, density and animation.
const KEPT: [&[u8; 4]; 14] = [
    b"tRNS", b"cHRM", b"gAMA", b"iCCP", b"sBIT", b"sRGB", b"cICP", b"mDCV", b"cLLI", b"bKGD",
    b"pHYs", b"acTL", b"fcTL", b"fdAT",
];

pub(crate) fn inspect(source: &mut Source<'_>) -> Result<Inspection, Error> {
    let mut found = Inspection::of(MediaType::Png);
    let (mut at, mut has_pixels) = (SIGNATURE.len() as u64, false);
    let mut colour = ColourChunks::default();
    while let Some([l3, l2, l1, l0, name @ ..]) = source.peek::<8>(at)? {
        let length = u64::from(u32::from_be_bytes([l3, l2, l1, l0]));
        let chunk = at..source.end.min(at + 12 + length);
        if !has_pixels {
            colour.add(source, name, chunk.clone())?;
        }
        match &name {
            b"IHDR" if length == 13 => {
                found.stored_size = Size::new(source.u32(at + 8)?, source.u32(at + 12)?);
            }
            b"acTL" if length == 8 => found.is_animated = source.u32(at + 8)? > 1,
            b"IDAT" => has_pixels = true,
            // Browsers ignore an orientation that follows the pixels.
            b"eXIf" if !has_pixels && found.orientation == Orientation::default() => {
                found.orientation = exif::orientation(source.start_of(at + 8..chunk.end)?);
                found.edits.replace(source, chunk.clone(), &exif_chunk(found.orientation))?;
            }
            [b'A'..=b'Z', ..] => {}
            name if KEPT.contains(&name) => {}
            _ => found.edits.remove(chunk.clone())?,
        }
        at = chunk.end;
        if &name == b"IEND" {
            break;
        }
    }
    if !has_pixels || found.stored_size.is_none() {
        return Err(Damage::Missing("image data").into());
    }
    found.edits.remove(at..source.end)?;
    found.png_colour_chunks = colour.unless_implied();
    Ok(found)
}

/// The chunks that describe colours without a profile (section 11.3.2).
#[derive(Default)]
struct ColourChunks {
    /// Each whole, by name.
    chunks: BTreeMap<[u8; 4], Vec<u8>>,
    /// Whether `iCCP` or `sRGB` overrides `gAMA` and `cHRM`.
    has_profile: bool,
    is_hdr: bool,
    differs_from_srgb: bool,
}

impl ColourChunks {
    fn add(
        &mut self,
        source: &mut Source<'_>,
        name: [u8; 4],
        chunk: Range<u64>,
    ) -> Result<(), Error> {
        // In hundred thousandths: the gamma, and the white point and primaries.
        const SRGB_GAMMA: [u32; 1] = [45_455];
        const SRGB_COLOURS: [u32; 8] =
            [31_270, 32_900, 64_000, 33_000, 30_000, 60_000, 15_000, 6_000];

        self.has_profile |= matches!(&name, b"iCCP" | b"sRGB");
        if !matches!(&name, b"gAMA" | b"cHRM" | b"cICP") {
            return Ok(());
        }
        let body = source.start_of(chunk.start + 8..chunk.end.saturating_sub(4))?;
        let differs_from = |srgb: &[u32]| {
            let numbers = body.as_chunks().0.iter().map(|bytes| u32::from_be_bytes(*bytes));
            numbers.zip(srgb).any(|(number, srgb)| number.abs_diff(*srgb) > 500)
        };
        self.differs_from_srgb |= match (&name, body) {
            (b"gAMA", _) => differs_from(&SRGB_GAMMA),
            (b"cHRM", _) => differs_from(&SRGB_COLOURS),
            (_, code_points) => !code_points.starts_with(&[1, 13]),
        };
        // The transfer functions PQ and HLG, for which a profile is only a fallback.
        self.is_hdr |= matches!((&name, body), (b"cICP", [_, 16 | 18, ..]));
        if body.len() <= size_of_val(&SRGB_COLOURS) {
            self.chunks.insert(name, png_chunk(name, body));
        }
        Ok(())
    }

    /// The chunks, unless sRGB or a profile says the same.
    fn unless_implied(self) -> Vec<u8> {
        let is_needed = self.is_hdr || self.differs_from_srgb && !self.has_profile;
        self.chunks.into_values().filter(|_| is_needed).flatten().collect()
    }
}

/// A chunk with the orientation alone; empty if none is needed.
fn exif_chunk(orientation: Orientation) -> Vec<u8> {
    exif::with_only(orientation).map(|tiff| png_chunk(*b"eXIf", &tiff)).unwrap_or_default()
}

/// A PNG chunk with its length and checksum. The `body` is shorter than 2 GiB.
pub fn png_chunk(name: [u8; 4], body: &[u8]) -> Vec<u8> {
    let length = u32::try_from(body.len()).unwrap_or_default();
    let named = [name.as_slice(), body].concat();
    [&length.to_be_bytes(), named.as_slice(), &crc32fast::hash(&named).to_be_bytes()].concat()
}
