//! The ISO base media file format (ISO/IEC 14496-12): MP4, QuickTime, HEIC and AVIF.
//!
//! These files are full of offsets, so nothing moves: a box that goes becomes a `free` box of
//! zeros. Only what follows the last box that stays is cut off.

mod boxes;
mod heif;
mod heif_image;
mod items;
mod media_data;
mod movie;
mod samples;

pub use self::heif_image::{CodePoints, HeifCodec, HeifImage, HeifLayer, HeifTile};
use self::{
    boxes::{IsoBox, children},
    items::Items,
    media_data::MediaData,
};
use crate::{Damage, Error, Inspection, Kind, MediaType, inspection::Subtitles, source::Source};

/// Movie headers of one file. Editors may leave an earlier one behind.
const MOVIES_MAX: usize = 8;
/// The top-level boxes that players need.
const KEPT: [&[u8; 4]; 8] =
    [b"ftyp", b"moov", b"mdat", b"moof", b"mfra", b"sidx", b"styp", b"ssix"];

/// The type by the brands in a file's first bytes. [`inspect`] tells audio from video.
pub(crate) fn media_type(head: &[u8]) -> Option<MediaType> {
    let ([size, name, major, _, compatible @ ..], _) = head.as_chunks::<4>() else { return None };
    if matches!(name, b"moov" | b"mdat" | b"wide") {
        return Some(MediaType::QuickTime);
    }
    // Canon's raw photos are compatible with MP4, and useless without their metadata.
    if name != b"ftyp" || major == b"crx " {
        return None;
    }
    let count = (u32::from_be_bytes(*size) as usize / 4).saturating_sub(4);
    let brands = || std::iter::once(major).chain(compatible.iter().take(count));
    if brands().any(|brand| matches!(brand, b"avif" | b"avis")) {
        return Some(MediaType::Avif);
    }
    brands().find_map(|brand| match brand {
        b"heic" | b"heix" | b"hevc" | b"mif1" | b"msf1" => Some(MediaType::Heic),
        b"qt  " => Some(MediaType::QuickTime),
        [b'i', b's', b'o', _] | [b'm', b'p', b'4', _] | [b'M', b'4', ..] | [b'3', b'g', ..] => {
            Some(MediaType::Mp4)
        }
        _ => None,
    })
}

pub(crate) fn inspect(
    source: &mut Source<'_>,
    media_type: MediaType,
    subtitles: Subtitles,
) -> Result<Inspection, Error> {
    let mut found = Inspection::of(media_type);
    let is_image = media_type.kind() == Kind::Image;
    let is_kept = |part: &IsoBox| KEPT.contains(&&part.name) || is_image && part.is(b"meta");
    let mut top = children(source, 0..source.end)?;
    top.truncate(top.iter().rposition(is_kept).map_or(0, |last| last + 1));
    // Without the whole header, metadata in `mdat` cannot be found.
    if top.iter().any(|part| part.is_cut && matches!(&part.name, b"moov" | b"meta")) {
        return Err(Damage::Truncated.into());
    }
    for part in top.iter().filter(|part| !is_kept(part)) {
        part.blank(source, &mut found.edits)?;
    }
    let data = MediaData(top.iter().filter(|part| part.is(b"mdat")).cloned().collect());
    let movies: Vec<_> = top.iter().filter(|part| part.is(b"moov")).collect();
    if !is_image && movies.is_empty() {
        return Err(Damage::Missing("movie header").into());
    }
    if movies.len() > MOVIES_MAX {
        return Err(Damage::TooManyParts.into());
    }
    for moov in movies {
        movie::inspect(source, &mut found, moov, &top, &data, subtitles)?;
    }
    if is_image {
        found.is_animated = found.duration_ms.take().is_some();
        let items = Items::read(source, &top)?;
        heif::inspect(source, &mut found, &items, &data)?;
    }
    found.edits.remove(top.last().map_or(0, |last| last.body.end)..source.end)?;
    Ok(found)
}
