//! The length of slice segment headers (ITU-T H.265 section 7.3.6).

use std::collections::BTreeMap;

use live_core::h264::Rbsp;

use super::{
    Unit,
    hevc_sets::{self, Picture, Sequence, index_bits, reference_set},
};
use crate::boxes::Fields;

/// Types of NAL units (table 7-1).
const SPS: u8 = 33;
const PPS: u8 = 34;
/// Slice types.
const B: u32 = 0;
const P: u32 = 1;

#[derive(Default)]
pub(super) struct Parser {
    sequences: BTreeMap<u32, Sequence>,
    pictures: BTreeMap<u32, Picture>,
}

/// The parameter sets of a slice.
#[derive(Clone, Copy)]
struct Slice<'a> {
    sequence: &'a Sequence,
    picture: &'a Picture,
}

impl Parser {
    /// From an `hvcC` record; with the size of the lengths before NAL units.
    pub(super) fn new(record: &[u8]) -> Option<(Self, u8)> {
        let (mut parser, mut fields) = (Self::default(), Fields(record.get(21..)?));
        let length_bytes = (fields.u8()? & 3) + 1;
        for _ in 0..fields.u8()? {
            fields.u8()?;
            for _ in 0..fields.u16()? {
                let length = fields.u16()?;
                parser.read(fields.take(length.into())?);
            }
        }
        Some((parser, length_bytes))
    }

    /// The transfer characteristics that a sequence parameter set states.
    pub(super) fn transfer(&self) -> Option<u32> {
        self.sequences.values().find_map(|sequence| sequence.transfer)
    }

    pub(super) fn read(&mut self, unit: &[u8]) -> Unit {
        let Some(&[first, second]) = unit.first_chunk() else { return Unit::Other };
        let is_base_layer = first & 1 == 0 && second >> 3 == 0;
        let mut bits = Rbsp::new(unit, 2);
        match (first >> 1 & 0x3F, is_base_layer) {
            (kind @ 0..=31, true) => {
                return Unit::Slice(self.header(&mut bits, kind).map(|()| bits.bytes_read()));
            }
            (0..=31, false) => return Unit::Slice(None),
            (SPS, true) => self.sequences.extend(hevc_sets::sequence(&mut bits)),
            (PPS, true) => self.pictures.extend(hevc_sets::picture(&mut bits)),
            _ => {}
        }
        Unit::Other
    }

    fn header(&self, bits: &mut Rbsp<'_>, kind: u8) -> Option<()> {
        let is_first = bits.flag()?;
        bits.flag_if(matches!(kind, 16..=23))?;
        let picture = self.pictures.get(&bits.ue()?)?;
        let sequence = self.sequences.get(&picture.sequence)?;
        let is_dependent = bits.flag_if(!is_first && picture.has_dependent_slices)?;
        bits.skip(if is_first { 0 } else { sequence.address_bits })?;
        if !is_dependent {
            Slice { sequence, picture }.skip_independent(bits, matches!(kind, 19 | 20))?;
        }
        let entry_points = if picture.has_entry_points { bits.ue_max(1 << 16)? } else { 0 };
        if entry_points > 0 {
            let width = bits.ue_max(31)? + 1;
            bits.skip(entry_points * width)?;
        }
        if picture.has_header_extension {
            let bytes = bits.ue_max(256)?;
            bits.skip(8 * bytes)?;
        }
        // The alignment to a byte begins with a set bit.
        bits.flag()?.then_some(())
    }
}

impl Slice<'_> {
    /// The fields that a dependent slice segment inherits.
    fn skip_independent(self, bits: &mut Rbsp<'_>, is_idr: bool) -> Option<()> {
        let Self { sequence, picture } = self;
        bits.skip(picture.extra_bits)?;
        let kind = bits.ue_max(2)?;
        bits.skip(
            u32::from(picture.has_output_flag) + 2 * u32::from(sequence.has_separate_planes),
        )?;
        let used = if is_idr { 0 } else { self.used_references(bits)? };
        let has_temporal_vectors = bits.flag_if(!is_idr && sequence.has_temporal_vectors)?;
        let has_luma_offsets = bits.flag_if(sequence.has_sample_offsets)?;
        let has_chroma_offsets =
            bits.flag_if(sequence.has_sample_offsets && sequence.has_chroma)?;
        if matches!(kind, P | B) {
            self.skip_prediction(bits, kind == B, used, has_temporal_vectors)?;
        }
        bits.skip_codes(if picture.has_chroma_offsets { 3 } else { 1 })?;
        bits.flag_if(picture.has_chroma_offset_list)?;
        let mut is_deblocked = !picture.is_deblocking_disabled;
        if bits.flag_if(picture.can_override_deblocking)? {
            is_deblocked = !bits.flag()?;
            bits.skip_codes_if(is_deblocked, 2)?;
        }
        let is_filtered = has_luma_offsets || has_chroma_offsets || is_deblocked;
        bits.flag_if(picture.filters_across_slices && is_filtered).map(drop)
    }

    /// Reads the order count and the reference picture sets; returns `NumPicTotalCurr`.
    fn used_references(self, bits: &mut Rbsp<'_>) -> Option<usize> {
        let Sequence { order_bits, short_term, long_term, .. } = self.sequence;
        bits.skip(*order_bits)?;
        let set = if bits.flag()? {
            choose(bits, short_term)?.clone()
        } else {
            reference_set(bits, short_term, true)?
        };
        let mut used = set.iter().filter(|(_, is_used)| *is_used).count();
        let Some(long_term) = long_term else { return Some(used) };
        let known = if long_term.is_empty() { 0 } else { bits.ue_max(32)? };
        for position in 0..known + bits.ue_max(32)? {
            let is_used = if position < known {
                *choose(bits, long_term)?
            } else {
                bits.skip(*order_bits).and_then(|()| bits.flag())?
            };
            used += usize::from(is_used);
            bits.skip_flagged_codes(1)?;
        }
        Some(used)
    }

    /// The fields of P and B slices.
    fn skip_prediction(
        self,
        bits: &mut Rbsp<'_>,
        is_b: bool,
        used: usize,
        has_temporal_vectors: bool,
    ) -> Option<()> {
        let Self { sequence, picture } = self;
        let references = bits.reference_counts(picture.references, 1 + usize::from(is_b))?;
        for count in &references {
            if bits.flag_if(picture.has_list_modification && used > 1)? {
                bits.skip(count * index_bits(used))?;
            }
        }
        bits.skip(u32::from(is_b) + u32::from(picture.has_cabac_init))?;
        if has_temporal_vectors {
            let is_second_list = is_b && !bits.flag()?;
            bits.skip_codes_if(*references.get(usize::from(is_second_list))? > 1, 1)?;
        }
        if *picture.is_weighted.get(usize::from(is_b))? {
            bits.skip_codes(1 + u32::from(sequence.has_chroma))?;
            for count in references {
                let luma = bits.bits(count)?.count_ones();
                let chroma = bits.bits(if sequence.has_chroma { count } else { 0 })?.count_ones();
                bits.skip_codes(2 * luma + 4 * chroma)?;
            }
        }
        bits.skip_codes(1)
    }
}

/// The item whose index comes next.
fn choose<'a, T>(bits: &mut Rbsp<'_>, items: &'a [T]) -> Option<&'a T> {
    items.get(usize::try_from(bits.bits(index_bits(items.len()))?).ok()?)
}
