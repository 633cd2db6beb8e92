//! The `moov` box. Tracks of audio and video stay, with the boxes that players need; dates and
//! all else are blanked.

use std::collections::BTreeSet;

use super::{
    boxes::{IsoBox, children},
    media_data::{CHUNKS_MAX, MediaData},
    samples,
};
use crate::{
    Damage, Error, Inspection, Kind, MediaType, Orientation, Size, edits::Edits,
    inspection::Subtitles, source::Source,
};

/// Boxes between `moov` and a sample table: `trak`, `mdia`, `minf`, `stbl`.
const DEPTH_MAX: u8 = 4;
/// The tracks that stay: video, audio, image sequences, and their transparency or depth.
const KEPT_HANDLERS: [&[u8; 4]; 5] = [b"vide", b"soun", b"m1a ", b"pict", b"auxv"];
const SUBTITLE_HANDLERS: [&[u8; 4]; 5] = [b"sbtl", b"subt", b"text", b"clcp", b"subp"];
/// The boxes that stay as they are: of the movie, of tracks, of their media, and sample tables.
const KEPT_BOXES: [&[u8; 4]; 39] = [
    b"mvex", b"iods", b"pssh", b"cmov", b"ctab", b"edts", b"tapt", b"trgr", b"load", b"hdlr",
    b"elng", b"vmhd", b"smhd", b"nmhd", b"sthd", b"gmhd", b"hmhd", b"dinf", b"stsd", b"stts",
    b"ctts", b"cslg", b"stsc", b"stsz", b"stz2", b"stco", b"co64", b"stss", b"stps", b"stsh",
    b"sdtp", b"padb", b"stdp", b"sbgp", b"sgpd", b"subs", b"saiz", b"saio", b"senc",
];
/// The references between tracks that decoding needs. Others lead to tracks that go.
const KEPT_REFERENCES: [&[u8; 4]; 7] =
    [b"auxl", b"prem", b"thmb", b"vdep", b"sbas", b"scal", b"fall"];

/// `top` has the file's top-level boxes.
pub(super) fn inspect(
    source: &mut Source<'_>,
    found: &mut Inspection,
    moov: &IsoBox,
    top: &[IsoBox],
    data: &MediaData,
    subtitles: Subtitles,
) -> Result<(), Error> {
    let parts = children(source, moov.body.clone())?;
    let mvex = parts.iter().find(|part| part.is(b"mvex"));
    let mut tracks = Tracks::default();
    for part in &parts {
        match &part.name {
            // The header does not count the time of fragments.
            b"mvhd" if mvex.is_none() => found.duration_ms = duration_ms(source, part)?,
            b"trak" => {
                let is_kept = tracks.add(source, part, subtitles)?;
                // Fragments name their tracks, so there only the samples can go.
                if !is_kept && mvex.is_none() {
                    part.blank(source, &mut found.edits)?;
                    continue;
                }
            }
            _ => {}
        }
        clean(source, &mut found.edits, part, DEPTH_MAX)?;
    }

    match tracks.video {
        Some(trak) => read_geometry(source, found, trak)?,
        None if found.media_type.kind() == Kind::Video => found.media_type = MediaType::M4a,
        None => {}
    }

    let mut removed = Vec::new();
    let mut removed_ids = BTreeSet::new();
    for trak in &tracks.removed {
        removed.extend(samples::chunks(source, trak)?.ranges);
        if removed.len() > CHUNKS_MAX {
            return Err(Damage::TooManyParts.into());
        }
        removed_ids.extend(track_id(source, trak)?);
    }
    if let Some(mvex) = mvex.filter(|_| !removed_ids.is_empty()) {
        removed.extend(samples::fragment_runs(source, top, mvex, |id| removed_ids.contains(&id))?);
    }

    // Only if these tracks are all that points into `mdat` is the rest of it unused.
    let headers = top.iter().filter(|part| matches!(&part.name, b"moov" | b"moof")).take(2);
    let is_movie = found.media_type.kind() != Kind::Image && !tracks.kept.is_empty();
    let is_alone = is_movie && mvex.is_none() && headers.count() == 1;
    let unused = if is_alone { data.unused(source, &tracks.kept, &removed)? } else { None };
    data.zero(source, &mut found.edits, unused.unwrap_or(removed))
}

/// A movie's `trak` boxes.
#[derive(Default)]
struct Tracks<'a> {
    /// The first video.
    video: Option<&'a IsoBox>,
    /// With whether each is audio.
    kept: Vec<(&'a IsoBox, bool)>,
    removed: Vec<&'a IsoBox>,
}

impl<'a> Tracks<'a> {
    /// Returns whether the track stays.
    fn add(
        &mut self,
        source: &mut Source<'_>,
        trak: &'a IsoBox,
        subtitles: Subtitles,
    ) -> Result<bool, Error> {
        let handler = handler(source, trak)?;
        let is_kept_subtitle =
            subtitles == Subtitles::Kept && SUBTITLE_HANDLERS.contains(&&handler);
        if !is_kept_subtitle && !KEPT_HANDLERS.contains(&&handler) {
            self.removed.push(trak);
            return Ok(false);
        }
        self.kept.push((trak, matches!(&handler, b"soun" | b"m1a ")));
        if &handler == b"vide" {
            self.video.get_or_insert(trak);
        }
        Ok(true)
    }
}

fn clean(
    source: &mut Source<'_>,
    edits: &mut Edits,
    part: &IsoBox,
    depth: u8,
) -> Result<(), Error> {
    match &part.name {
        b"mvhd" | b"tkhd" | b"mdhd" => {
            let mut fields = part.fields(source)?;
            let created_and_modified = fields.skip(fields.width(8, 1))?;
            edits.zero(source, created_and_modified)
        }
        b"trak" | b"mdia" | b"minf" | b"stbl" if depth > 0 => children(source, part.body.clone())?
            .iter()
            .try_for_each(|child| clean(source, edits, child, depth - 1)),
        b"tref" => {
            let references = children(source, part.body.clone())?;
            let is_needed = references.iter().any(|one| KEPT_REFERENCES.contains(&&one.name));
            if is_needed { Ok(()) } else { part.blank(source, edits) }
        }
        name if KEPT_BOXES.contains(&name) => Ok(()),
        _ => part.blank(source, edits),
    }
}

fn track_id(source: &mut Source<'_>, trak: &IsoBox) -> Result<Option<u64>, Error> {
    let Some(tkhd) = trak.descendant(source, &[b"tkhd"])? else { return Ok(None) };
    let mut fields = tkhd.fields(source)?;
    fields.skip(fields.width(8, 1))?;
    fields.number(source, 4).map(Some)
}

/// What a track holds, such as `vide` or `soun`; zeros if it does not say.
fn handler(source: &mut Source<'_>, trak: &IsoBox) -> Result<[u8; 4], Error> {
    let Some(hdlr) = trak.descendant(source, &[b"mdia", b"hdlr"])? else { return Ok([0; 4]) };
    let mut fields = hdlr.fields(source)?;
    fields.skip(4)?;
    fields.u32(source).map(u32::to_be_bytes)
}

fn duration_ms(source: &mut Source<'_>, mvhd: &IsoBox) -> Result<Option<u32>, Error> {
    let mut fields = mvhd.fields(source)?;
    fields.skip(fields.width(8, 1))?;
    let timescale = fields.number(source, 4)?;
    let duration = fields.number(source, fields.width(4, 1))?;
    let ms = duration.saturating_mul(1_000).checked_div(timescale);
    Ok(ms.and_then(|ms| u32::try_from(ms).ok()).filter(|ms| *ms > 0))
}

/// Reads a video's size and, from the signs in its matrix, its orientation (section 8.3.2).
fn read_geometry(
    source: &mut Source<'_>,
    found: &mut Inspection,
    trak: &IsoBox,
) -> Result<(), Error> {
    let Some(tkhd) = trak.descendant(source, &[b"tkhd"])? else { return Ok(()) };
    let mut fields = tkhd.fields(source)?;
    fields.skip(fields.width(12, 1) + 24)?;
    let mut matrix = [0; 9];
    for value in &mut matrix {
        *value = fields.u32(source)?.cast_signed();
    }
    let [a, b, _, c, d, ..] = matrix;
    let transposes = b.unsigned_abs() > a.unsigned_abs();
    let (x, y) = if transposes { (c, b) } else { (a, d) };
    found.orientation = Orientation { transposes, flips_x: x < 0, flips_y: y < 0 };
    found.stored_size = Size::new(fields.u32(source)? >> 16, fields.u32(source)? >> 16);
    Ok(())
}
