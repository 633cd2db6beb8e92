//! Where a track's samples are (ISO/IEC 14496-12, sections 8.7 and 8.8).

use std::{collections::BTreeMap, ops::Range};

use super::boxes::{IsoBox, children};
use crate::{Damage, Error, source::Source};

/// Entries in one table, or runs in all fragments: over two hours at 30 samples a second.
const ENTRIES_MAX: u64 = 1 << 18;

/// The chunks of a track.
#[derive(Default)]
pub(super) struct Chunks {
    pub(super) ranges: Vec<Range<u64>>,
    /// Whether the tables exist and agree, so that the chunks are all that the track needs.
    pub(super) is_complete: bool,
    /// Whether all samples have one size. For audio, QuickTime then names no size in bytes.
    pub(super) has_common_size: bool,
}

/// Reads the sample tables of a track.
pub(super) fn chunks(source: &mut Source<'_>, trak: &IsoBox) -> Result<Chunks, Error> {
    let Some(stbl) = trak.descendant(source, &[b"mdia", b"minf", b"stbl"])? else {
        return Ok(Chunks::default());
    };
    let Some(stsz) = stbl.descendant(source, &[b"stsz"])? else { return Ok(Chunks::default()) };
    let mut offsets = table(source, &stbl, b"stco", 4, 1)?;
    offsets.extend(table(source, &stbl, b"co64", 8, 1)?);
    let runs = table(source, &stbl, b"stsc", 4, 3)?;

    let mut sizes = stsz.fields(source)?;
    let common_size = sizes.number(source, 4)?;
    let mut samples_left = sizes.number(source, 4)?;
    let mut is_complete = !offsets.is_empty();

    let mut runs = runs.as_chunks().0.iter().peekable();
    let mut samples_per_chunk = 0;
    let mut ranges = Vec::new();
    for (offset, number) in offsets.into_iter().zip(1..) {
        while let Some([_, count, _]) = runs.next_if(|[first, _, _]| *first <= number) {
            samples_per_chunk = *count;
        }
        let samples = samples_per_chunk.min(samples_left);
        is_complete &= samples == samples_per_chunk;
        samples_left -= samples;

        let length = match common_size {
            0 => (0..samples).map(|_| sizes.number(source, 4)).sum::<Result<u64, Error>>()?,
            size => samples * size,
        };
        ranges.push(offset..offset.saturating_add(length));
    }

    // `saio` points to further data, such as the vectors of encrypted samples.
    is_complete &= samples_left == 0 && stbl.descendant(source, &[b"saio"])?.is_none();
    Ok(Chunks { ranges, is_complete, has_common_size: common_size != 0 })
}

/// The samples in all fragments of the tracks that are `wanted`.
pub(super) fn fragment_runs(
    source: &mut Source<'_>,
    top: &[IsoBox],
    mvex: &IsoBox,
    wanted: impl Fn(u64) -> bool,
) -> Result<Vec<Range<u64>>, Error> {
    let defaults = default_sizes(source, mvex)?;
    let mut ranges = Vec::new();
    for moof in top.iter().filter(|part| part.is(b"moof") && !part.is_cut) {
        let mut at = moof.start;
        for traf in children(source, moof.body.clone())?.iter().filter(|part| part.is(b"traf")) {
            let header = FragmentHeader::read(source, moof, traf, at, &defaults)?;
            at = header.base;
            for trun in children(source, traf.body.clone())?.iter().filter(|part| part.is(b"trun"))
            {
                let run = header.run(source, trun, at)?;
                at = run.end;
                ranges.extend(wanted(header.track).then_some(run));
            }
        }
        if ranges.len() as u64 > ENTRIES_MAX {
            return Err(Damage::TooManyParts.into());
        }
    }
    Ok(ranges)
}

/// Each track's id and default size of samples (section 8.8.3).
fn default_sizes(source: &mut Source<'_>, mvex: &IsoBox) -> Result<BTreeMap<u64, u64>, Error> {
    let mut sizes = BTreeMap::new();
    for trex in children(source, mvex.body.clone())?.iter().filter(|part| part.is(b"trex")) {
        let mut fields = trex.fields(source)?;
        let track = fields.number(source, 4)?;
        fields.skip(8)?;
        sizes.insert(track, fields.number(source, 4)?);
    }
    Ok(sizes)
}

/// The `tfhd` box (section 8.8.7).
struct FragmentHeader {
    track: u64,
    /// What the offsets of runs count from.
    base: u64,
    sample_size: u64,
}

impl FragmentHeader {
    /// `previous_end` is where the samples of the fragment's preceding track end.
    fn read(
        source: &mut Source<'_>,
        moof: &IsoBox,
        traf: &IsoBox,
        previous_end: u64,
        default_sizes: &BTreeMap<u64, u64>,
    ) -> Result<Self, Error> {
        const BASE_OFFSET: u64 = 0x01;
        const DESCRIPTION: u64 = 0x02;
        const DURATION: u64 = 0x08;
        const SIZE: u64 = 0x10;
        const BASE_IS_MOOF: u64 = 0x02_0000;

        let tfhd = traf.descendant(source, &[b"tfhd"])?.ok_or(Damage::Invalid("fragment"))?;
        let mut fields = tfhd.fields(source)?;
        let track = fields.number(source, 4)?;
        let base = fields.optional(source, BASE_OFFSET, 8)?;
        fields.optional(source, DESCRIPTION, 4)?;
        fields.optional(source, DURATION, 4)?;
        let size = fields.optional(source, SIZE, 4)?;

        let implied = if fields.flags & BASE_IS_MOOF == 0 { previous_end } else { moof.start };
        let sample_size = size.or_else(|| default_sizes.get(&track).copied()).unwrap_or(0);
        Ok(Self { track, base: base.unwrap_or(implied), sample_size })
    }

    /// The samples of a `trun` box, which without an offset begin at `next` (section 8.8.8).
    fn run(&self, source: &mut Source<'_>, trun: &IsoBox, next: u64) -> Result<Range<u64>, Error> {
        const OFFSET: u64 = 0x001;
        const FIRST_FLAGS: u64 = 0x004;
        const DURATION: u64 = 0x100;
        const SIZE: u64 = 0x200;
        const FLAGS: u64 = 0x400;
        const COMPOSITION_OFFSET: u64 = 0x800;

        let mut fields = trun.fields(source)?;
        let samples = fields.number(source, 4)?;
        let start = match fields.flags & OFFSET {
            0 => next,
            _ => self.base.saturating_add_signed(fields.u32(source)?.cast_signed().into()),
        };
        fields.optional(source, FIRST_FLAGS, 4)?;
        if fields.flags & SIZE == 0 {
            return Ok(start..start.saturating_add(samples * self.sample_size));
        }

        let mut end = start;
        for _ in 0..samples {
            fields.optional(source, DURATION, 4)?;
            end = end.saturating_add(fields.number(source, 4)?);
            fields.optional(source, FLAGS, 4)?;
            fields.optional(source, COMPOSITION_OFFSET, 4)?;
        }
        Ok(start..end)
    }
}

/// The numbers of a table, row after row; none if the table is absent.
fn table(
    source: &mut Source<'_>,
    stbl: &IsoBox,
    name: &[u8; 4],
    bytes: u64,
    columns: u64,
) -> Result<Vec<u64>, Error> {
    let Some(table) = stbl.descendant(source, &[name])? else { return Ok(Vec::new()) };
    let mut fields = table.fields(source)?;
    let rows = fields.number(source, 4)?;
    if rows > ENTRIES_MAX {
        return Err(Damage::TooManyParts.into());
    }
    (0..rows * columns).map(|_| fields.number(source, bytes)).collect()
}
