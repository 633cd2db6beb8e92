//! The length of slice headers (ITU-T H.264 section 7.3.3), and the parameter sets that it depends
//! on.

use std::collections::BTreeMap;

use live_core::h264::{IDR, OrderCount, PPS, Rbsp, SLICE, SPS, SpsStart, nal_type};

use super::Unit;
use crate::boxes::Fields;

/// Slice types, modulo 5.
const P: u32 = 0;
const B: u32 = 1;
const SP: u32 = 3;
const SI: u32 = 4;

#[derive(Default)]
pub(super) struct Parser {
    sequences: BTreeMap<u32, Sequence>,
    pictures: BTreeMap<u32, Picture>,
}

struct Sequence {
    start: SpsStart,
    /// By ITU-T H.273.
    transfer: Option<u32>,
}

struct Picture {
    sequence: u32,
    is_cabac: bool,
    has_bottom_order: bool,
    references: [u32; 2],
    /// Whether P and B slices have explicit weights.
    is_weighted: [bool; 2],
    has_deblocking_control: bool,
    has_redundant_count: bool,
}

impl Parser {
    /// From an `avcC` record; with the size of the lengths before NAL units. The record of `avc3`
    /// may have no parameter sets.
    pub(super) fn new(record: &[u8]) -> Option<(Self, u8)> {
        let (mut parser, mut fields) = (Self::default(), Fields(record.get(4..)?));
        let length_bytes = (fields.u8()? & 3) + 1;
        for count_mask in [0x1F, 0xFF] {
            for _ in 0..fields.u8()? & count_mask {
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
        let mut bits = Rbsp::new(unit, 1);
        match nal_type(unit) {
            SLICE | IDR => {
                return Unit::Slice(self.header(&mut bits, unit).map(|()| bits.bytes_read()));
            }
            // Data partitions, and slices of further layers or views.
            2..=4 | 19..=21 => return Unit::Slice(None),
            SPS => self.sequences.extend(sequence(&mut bits)),
            PPS => self.pictures.extend(picture(&mut bits)),
            _ => {}
        }
        Unit::Other
    }

    fn header(&self, bits: &mut Rbsp<'_>, unit: &[u8]) -> Option<()> {
        let (is_idr, is_reference) = (nal_type(unit) == IDR, unit.first()? & 0x60 != 0);
        bits.ue()?;
        let kind = bits.ue_max(9)? % 5;
        let picture = self.pictures.get(&bits.ue()?)?;
        let sequence = &self.sequences.get(&picture.sequence)?.start;
        bits.skip(2 * u32::from(sequence.has_separate_planes) + sequence.frame_number_bits)?;
        let is_field = bits.flag_if(sequence.has_fields)?;
        bits.flag_if(is_field)?;
        bits.skip_codes_if(is_idr, 1)?;
        let bottom = u32::from(picture.has_bottom_order && !is_field);
        match sequence.order {
            OrderCount::LowBits(count) => {
                bits.skip(count)?;
                bits.skip_codes(bottom)?;
            }
            OrderCount::Deltas => bits.skip_codes(1 + bottom)?,
            OrderCount::Cycle | OrderCount::AsDecoded => {}
        }
        bits.skip_codes_if(picture.has_redundant_count, 1)?;
        bits.flag_if(kind == B)?;
        let (lists, is_weighted) = match kind {
            P | SP => (1, picture.is_weighted[0]),
            B => (2, picture.is_weighted[1]),
            _ => (0, false),
        };
        let references = bits.reference_counts(picture.references, lists)?;
        (0..lists).try_for_each(|_| skip_list_modification(bits))?;
        if is_weighted {
            let has_chroma = sequence.chroma != 0 && !sequence.has_separate_planes;
            bits.skip_codes(1 + u32::from(has_chroma))?;
            for _ in 0..references.iter().sum() {
                bits.skip_flagged_codes(2)?;
                let has_chroma_weights = bits.flag_if(has_chroma)?;
                bits.skip_codes_if(has_chroma_weights, 4)?;
            }
        }
        if is_reference {
            if is_idr { bits.skip(2)? } else { skip_marking(bits)? }
        }
        bits.skip_codes(u32::from(picture.is_cabac && lists > 0) + 1)?;
        bits.flag_if(kind == SP)?;
        bits.skip_codes_if(matches!(kind, SP | SI), 1)?;
        let is_filtered = picture.has_deblocking_control && bits.ue()? != 1;
        bits.skip_codes_if(is_filtered, 2)
    }
}

/// Section 7.3.3.1, for one list.
fn skip_list_modification(bits: &mut Rbsp<'_>) -> Option<()> {
    if bits.flag()? {
        while bits.ue_max(3)? != 3 {
            bits.ue()?;
        }
    }
    Some(())
}

/// Section 7.3.3.3.
fn skip_marking(bits: &mut Rbsp<'_>) -> Option<()> {
    if !bits.flag()? {
        return Some(());
    }
    loop {
        match bits.ue_max(6)? {
            0 => return Some(()),
            3 => bits.skip_codes(2)?,
            5 => {}
            _ => bits.skip_codes(1)?,
        }
    }
}

/// Section 7.3.2.1.1, with its id.
fn sequence(bits: &mut Rbsp<'_>) -> Option<(u32, Sequence)> {
    let start = SpsStart::read(bits)?;
    let is_order_too_long = matches!(start.order, OrderCount::LowBits(17..));
    if start.id > 31 || start.frame_number_bits > 16 || is_order_too_long {
        return None;
    }

    let transfer = bits
        .skip(u32::from(start.has_fields) + 1)
        .and_then(|()| bits.skip_flagged_codes(4))
        .and_then(|()| bits.transfer_characteristics());
    Some((start.id, Sequence { start, transfer }))
}

/// Section 7.3.2.2, with its id. Slice groups, which no browser decodes, are not read.
fn picture(bits: &mut Rbsp<'_>) -> Option<(u32, Picture)> {
    let (id, sequence) = (bits.ue_max(255)?, bits.ue_max(31)?);
    let (is_cabac, has_bottom_order) = (bits.flag()?, bits.flag()?);
    bits.ue_max(0)?;
    let references = [bits.ue_max(31)? + 1, bits.ue_max(31)? + 1];
    let is_weighted = [bits.flag()?, bits.bits(2)? == 1];
    bits.skip_codes(3)?;
    let (has_deblocking_control, _, has_redundant_count) =
        (bits.flag()?, bits.flag()?, bits.flag()?);
    let picture = Picture {
        sequence,
        is_cabac,
        has_bottom_order,
        references,
        is_weighted,
        has_deblocking_control,
        has_redundant_count,
    };
    Some((id, picture))
}
