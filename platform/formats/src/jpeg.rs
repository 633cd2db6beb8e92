//! JPEG (ITU-T T.81, annex B).
//!
//! Of the application segments only JFIF's header, the ICC profile and Adobe's colour transform
//! stay. Everything after the end marker goes: motion photos keep a video there.

use std::ops::Range;

use crate::{Damage, Error, Inspection, MediaType, Orientation, Size, exif, source::Source};

const EOI: u8 = 0xD9;
const SOS: u8 = 0xDA;
const APP0: u8 = 0xE0;
const APP1: u8 = 0xE1;
const APP2: u8 = 0xE2;
const APP14: u8 = 0xEE;
const APP15: u8 = 0xEF;
const COM: u8 = 0xFE;

pub(crate) fn inspect(source: &mut Source<'_>) -> Result<Inspection, Error> {
    let mut found = Inspection::of(MediaType::Jpeg);
    let (mut at, mut is_in_scan, mut has_scan) = (2, false, false);
    while let Some((start, marker)) = next_marker(source, at)? {
        if !is_in_scan {
            found.edits.remove(at..start)?;
        }
        if marker == EOI {
            (at, is_in_scan) = (start + 2, false);
            break;
        }
        let length = source.peek(start + 2)?.map_or(0, u16::from_be_bytes);
        let end = start + 2 + u64::from(length);
        if length < 2 || end > source.end {
            (at, is_in_scan) = (start, false);
            break;
        }
        on_segment(source, &mut found, marker, start..end)?;
        (at, is_in_scan) = (end, marker == SOS);
        has_scan |= is_in_scan;
    }
    if !has_scan || found.stored_size.is_none() {
        return Err(Damage::Missing("image data").into());
    }
    if !is_in_scan {
        found.edits.remove(at..source.end)?;
    }
    Ok(found)
}

/// The next marker that starts a segment or ends the image, with its offset.
fn next_marker(source: &mut Source<'_>, mut at: u64) -> Result<Option<(u64, u8)>, Error> {
    while let Some(start) = source.find(at..source.end, |byte| byte == 0xFF)? {
        match source.peek(start + 1)? {
            // Stuffing, reserved codes, restarts and fill bytes are part of a scan.
            Some([0..0xC0 | 0xD0..=0xD8 | 0xFF]) => at = start + 1,
            Some([marker]) => return Ok(Some((start, marker))),
            None => break,
        }
    }
    Ok(None)
}

fn on_segment(
    source: &mut Source<'_>,
    found: &mut Inspection,
    marker: u8,
    segment: Range<u64>,
) -> Result<(), Error> {
    let body = source.start_of(segment.start + 4..segment.end)?;
    match (marker, body) {
        (0xC0..=0xC3 | 0xC5..=0xC7 | 0xC9..=0xCB | 0xCD..=0xCF, &[_, h1, h0, w1, w0, ..])
            if found.stored_size.is_none() =>
        {
            let side = |bytes| u32::from(u16::from_be_bytes(bytes));
            found.stored_size = Size::new(side([w1, w0]), side([h1, h0]));
            found.is_progressive = marker & 3 == 2;
            Ok(())
        }
        (APP0, _) if body.starts_with(b"JFIF\0") && body.len() >= 14 => {
            // Version and density stay; the thumbnail gets the size 0 by 0.
            let header = body.get(..12).unwrap_or_default();
            let plain = [&[0xFF, APP0, 0, 16], header, &[0, 0]].concat();
            found.edits.replace(source, segment, &plain)
        }
        (APP1, _)
            if body.starts_with(exif::PREFIX) && found.orientation == Orientation::default() =>
        {
            found.orientation = exif::orientation(body);
            found.edits.replace(source, segment, &exif_segment(found.orientation))
        }
        (APP2, _) if body.starts_with(b"ICC_PROFILE\0") => Ok(()),
        (APP14, _) if body.starts_with(b"Adobe") => Ok(()),
        (APP0..=APP15 | 0xF0..=0xF6 | COM, _) => found.edits.remove(segment),
        _ => Ok(()),
    }
}

/// A segment with the orientation alone; empty if none is needed.
fn exif_segment(orientation: Orientation) -> Vec<u8> {
    let Some(tiff) = exif::with_only(orientation) else { return Vec::new() };
    let length = u16::try_from(2 + exif::PREFIX.len() + tiff.len()).unwrap_or_default();
    [&[0xFF, APP1], &length.to_be_bytes(), exif::PREFIX, &tiff].concat()
}
