//! The one Exif tag that is kept: the orientation (TIFF 6.0, sections 2 and 8).

use crate::Orientation;

/// What precedes the TIFF structure in JPEG, and by mistake in some PNG and WebP files.
pub(crate) const PREFIX: &[u8] = b"Exif\0\0";
const ORIENTATION: u16 = 0x0112;

/// The orientation in Exif data; as stored, if there is none that can be read.
pub(crate) fn orientation(exif: &[u8]) -> Orientation {
    let tiff = exif.strip_prefix(PREFIX).unwrap_or(exif);
    orientation_tag(tiff).map(Orientation::from_exif).unwrap_or_default()
}

fn orientation_tag(tiff: &[u8]) -> Option<u16> {
    let is_big = match tiff.first_chunk()? {
        b"MM\0*" => true,
        b"II*\0" => false,
        _ => return None,
    };
    let short = if is_big { u16::from_be_bytes } else { u16::from_le_bytes };
    let long = if is_big { u32::from_be_bytes } else { u32::from_le_bytes };
    let directory = tiff.get(long(*tiff.get(4..)?.first_chunk()?) as usize..)?;
    let (count, entries) = directory.split_first_chunk()?;
    let mut entries = entries.as_chunks::<12>().0.iter().take(short(*count).into());
    let entry = entries.find(|entry| short([entry[0], entry[1]]) == ORIENTATION)?;
    Some(short([entry[8], entry[9]]))
}

/// A TIFF structure with the orientation alone; `None` if the image is shown as stored.
pub(crate) fn with_only(orientation: Orientation) -> Option<Vec<u8>> {
    const HEADER_AND_ONE_ENTRY: &[u8] = b"MM\0*\0\0\0\x08\0\x01";
    const ONE_SHORT: &[u8] = &[0, 3, 0, 0, 0, 1];
    const PADDING_AND_NO_NEXT: &[u8] = &[0; 6];
    let (tag, value) = (ORIENTATION.to_be_bytes(), orientation.to_exif().to_be_bytes());
    (orientation != Orientation::default())
        .then(|| [HEADER_AND_ONE_ENTRY, &tag, ONE_SHORT, &value, PADDING_AND_NO_NEXT].concat())
}
