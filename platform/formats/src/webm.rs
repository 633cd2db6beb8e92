//! WebM (RFC 8794 and RFC 9559). Audio and video stay. The blocks of other tracks, tags,
//! attachments, chapters, names and the date are voided in place.

use std::{collections::BTreeSet, ops::Range};

use crate::{
    Damage, Error, Inspection, MediaType, Size,
    inspection::Subtitles,
    source::{Source, big_endian},
};

const DOC_TYPE: u64 = 0x4282;
const SEGMENT: u64 = 0x1853_8067;
const INFO: u64 = 0x1549_A966;
const TITLE: u64 = 0x7BA9;
const DATE: u64 = 0x4461;
const TRACKS: u64 = 0x1654_AE6B;
const TRACK: u64 = 0xAE;
const TRACK_NUMBER: u64 = 0xD7;
const TRACK_TYPE: u64 = 0x83;
const TRACK_NAME: u64 = 0x536E;
const VIDEO: u64 = 0xE0;
const PIXEL_WIDTH: u64 = 0xB0;
const PIXEL_HEIGHT: u64 = 0xBA;
const DISPLAY_WIDTH: u64 = 0x54B0;
const DISPLAY_HEIGHT: u64 = 0x54BA;
const CLUSTER: u64 = 0x1F43_B675;
const SIMPLE_BLOCK: u64 = 0xA3;
const BLOCK_GROUP: u64 = 0xA0;
const BLOCK: u64 = 0xA1;
const CHAPTERS: u64 = 0x1043_A770;
const TAGS: u64 = 0x1254_C367;
const ATTACHMENTS: u64 = 0x1941_A469;
const VOID: u8 = 0xEC;
/// The types of the tracks that stay: video and audio.
const KEPT_TRACKS: [u64; 2] = [1, 2];
const SUBTITLE_TRACK: u64 = 17;
/// Tracks that go.
const REMOVED_TRACKS_MAX: usize = 1_024;

struct Element {
    id: u64,
    /// Empty if the size is unknown, as recorders write it: the children then follow as siblings.
    body: Range<u64>,
}

pub(crate) fn inspect(source: &mut Source<'_>) -> Result<Inspection, Error> {
    let header = element_at(source, 0)?.ok_or(Damage::Truncated)?;
    let doc_type = child(source, header.body.clone(), DOC_TYPE)?.unwrap_or_default();
    if !source.start_of(doc_type)?.starts_with(b"webm") {
        return Ok(Inspection::of(MediaType::Unknown));
    }
    inspect_matroska(source, Subtitles::Removed)
}

/// The same, whatever the type of the document is.
pub(crate) fn inspect_matroska(
    source: &mut Source<'_>,
    subtitles: Subtitles,
) -> Result<Inspection, Error> {
    let header = element_at(source, 0)?.ok_or(Damage::Truncated)?;
    let mut found = Inspection::of(MediaType::WebmAudio);
    let (mut at, mut has_track) = (header.body.end, false);
    let mut removed = BTreeSet::new();
    while let Some(Element { id, body }) = element_at(source, at)? {
        let start = at;
        let has_blocks_to_remove = id == CLUSTER && !removed.is_empty();
        let is_entered = matches!(id, SEGMENT | INFO | TRACKS | TRACK) || has_blocks_to_remove;
        at = if is_entered { body.start } else { body.end };

        match id {
            TRACK => {
                has_track = true;
                let kind = number(source, body.clone(), TRACK_TYPE)?;
                let is_kept_subtitle = subtitles == Subtitles::Kept && kind == Some(SUBTITLE_TRACK);
                if !is_kept_subtitle && kind.is_some_and(|kind| !KEPT_TRACKS.contains(&kind)) {
                    removed.extend(number(source, body, TRACK_NUMBER)?);
                }
                if removed.len() > REMOVED_TRACKS_MAX {
                    return Err(Damage::TooManyParts.into());
                }
            }
            VIDEO => {
                found.media_type = MediaType::Webm;
                found.stored_size = size(source, body)?;
            }
            SIMPLE_BLOCK | BLOCK_GROUP if !removed.is_empty() => {
                let track = track_of(source, id, body.clone())?;
                if track.is_some_and(|track| removed.contains(&track)) {
                    // Like that of `Void`, their id has one byte.
                    found.edits.replace(source, start..start + 1, &[VOID])?;
                    found.edits.zero(source, body)?;
                }
            }
            TITLE | DATE | TRACK_NAME => found.edits.zero(source, body)?,
            TAGS | ATTACHMENTS | CHAPTERS => void(source, &mut found, body)?,
            _ => {}
        }
    }
    if has_track { Ok(found) } else { Err(Damage::Missing("track").into()) }
}

/// Fills an element's body with one `Void`, so that the seek index still finds the element.
fn void(source: &mut Source<'_>, found: &mut Inspection, body: Range<u64>) -> Result<(), Error> {
    let Some(rest) = (body.end - body.start).checked_sub(9) else { return Ok(()) };
    let header = [[VOID].as_slice(), &(1 << 56 | rest).to_be_bytes()].concat();
    found.edits.replace(source, body.start..body.start + 9, &header)?;
    found.edits.zero(source, body.start + 9..body.end)
}

/// The track of a `SimpleBlock` or a `BlockGroup`.
fn track_of(source: &mut Source<'_>, id: u64, body: Range<u64>) -> Result<Option<u64>, Error> {
    let block = if id == BLOCK_GROUP { child(source, body, BLOCK)? } else { Some(body) };
    let Some(block) = block else { return Ok(None) };
    let start = source.start_of(block.start..block.end.min(block.start + 8))?;
    Ok(split_number(start).map(|(track, _)| big_endian(track) & ((1 << (7 * track.len())) - 1)))
}

/// The size in square pixels.
fn size(source: &mut Source<'_>, video: Range<u64>) -> Result<Option<Size>, Error> {
    let mut read = |width, height| -> Result<Option<Size>, Error> {
        let mut side = |id| number(source, video.clone(), id).map(|side| side.unwrap_or(0));
        let [width, height] =
            [side(width)?, side(height)?].map(|side| u32::try_from(side).unwrap_or(0));
        Ok(Size::new(width, height))
    };
    let Some(pixels) = read(PIXEL_WIDTH, PIXEL_HEIGHT)? else { return Ok(None) };
    let Some(display) = read(DISPLAY_WIDTH, DISPLAY_HEIGHT)? else { return Ok(Some(pixels)) };

    // The display size may be in any unit, so only its proportions count.
    let width = u64::from(pixels.height) * u64::from(display.width) / u64::from(display.height);
    Ok(u32::try_from(width).ok().and_then(|width| Size::new(width, pixels.height)))
}

/// The value of the first unsigned integer with this id in `parent`.
fn number(source: &mut Source<'_>, parent: Range<u64>, id: u64) -> Result<Option<u64>, Error> {
    child(source, parent, id)?.map(|body| source.start_of(body).map(big_endian)).transpose()
}

/// The body of the first element with this id in `parent`.
fn child(
    source: &mut Source<'_>,
    mut parent: Range<u64>,
    id: u64,
) -> Result<Option<Range<u64>>, Error> {
    while let Some(element) = element_at(source, parent.start)? {
        if element.body.end > parent.end {
            break;
        }
        if element.id == id {
            return Ok(Some(element.body));
        }
        parent.start = element.body.end;
    }
    Ok(None)
}

fn element_at(source: &mut Source<'_>, at: u64) -> Result<Option<Element>, Error> {
    let end = source.end;
    let bytes = source.start_of(at..at + 16)?;
    let Some((id, rest)) = split_number(bytes) else { return Ok(None) };
    let Some((size, _)) = split_number(rest) else { return Ok(None) };
    let start = at + (id.len() + size.len()) as u64;
    let unknown = (1 << (7 * size.len())) - 1;
    let length = Some(big_endian(size) & unknown).filter(|length| *length != unknown);
    Ok(Some(Element { id: big_endian(id), body: start..end.min(start + length.unwrap_or(0)) }))
}

/// Splits off a variable-size integer, whose leading zeros count its further bytes.
fn split_number(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let first = bytes.first().filter(|first| **first != 0)?;
    bytes.split_at_checked(first.leading_zeros() as usize + 1)
}
