//! The length of slice headers (ITU-T H.264 section 7.3.3), and the parameter sets that it depends
//! on.

use std::collections::BTreeMap;

use live_core::h264::{IDR, PPS, Rbsp, SLICE, SPS, nal_type};

use super::Unit;
use crate::boxes::Fields;

/// Slice types, modulo 5.
const P: u32 = 0;
const B: u32 = 1;
const SP: u32 = 3;
const SI: u32 = 4;
/// Profiles whose sequence parameter sets have no chroma format: baseline, main and extended.
const PLAIN_PROFILES: [u32; 3] = [66, 77, 88];

#[derive(Default)]
pub(super) struct Parser {
    sequences: BTreeMap<u32, Sequence>,
    pictures: BTreeMap<u32, Picture>,
}

struct Sequence {
    has_separate_planes: bool,
    has_chroma: bool,
    frame_number_bits: u32,
    order: OrderCount,
    has_fields: bool,
    /// By ITU-T H.273.
    transfer: Option<u32>,
}

/// How slices code their picture order count.
enum OrderCount {
    LowBits(u32),
    Deltas,
    Implied,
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
        let sequence = self.sequences.get(&picture.sequence)?;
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
            OrderCount::Implied => {}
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
            bits.skip_codes(1 + u32::from(sequence.has_chroma))?;
            for _ in 0..references.iter().sum() {
                bits.skip_flagged_codes(2)?;
                let has_chroma_weights = bits.flag_if(sequence.has_chroma)?;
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
    let profile = bits.bits(24)? >> 16;
    let id = bits.ue_max(31)?;
    let (mut chroma, mut has_separate_planes) = (1, false);
    if !PLAIN_PROFILES.contains(&profile) {
        chroma = bits.ue_max(3)?;
        has_separate_planes = bits.flag_if(chroma == 3)?;
        bits.skip_codes(2)?;
        bits.flag()?;
        if bits.flag()? {
            skip_scaling_matrix(bits, if chroma == 3 { 12 } else { 8 })?;
        }
    }
    let frame_number_bits = bits.ue_max(12)? + 4;
    let order = match bits.ue_max(2)? {
        0 => OrderCount::LowBits(bits.ue_max(12)? + 4),
        1 => {
            let is_always_zero = bits.flag()?;
            bits.skip_codes(2)?;
            let cycle = bits.ue_max(255)?;
            bits.skip_codes(cycle)?;
            if is_always_zero { OrderCount::Implied } else { OrderCount::Deltas }
        }
        _ => OrderCount::Implied,
    };
    bits.ue()?;
    bits.flag()?;
    bits.skip_codes(2)?;
    let (has_chroma, has_fields) = (chroma != 0 && !has_separate_planes, !bits.flag()?);
    let transfer = bits
        .skip(u32::from(has_fields) + 1)
        .and_then(|()| bits.skip_flagged_codes(4))
        .and_then(|()| bits.transfer_characteristics());
    let sequence = Sequence {
        has_separate_planes,
        has_chroma,
        frame_number_bits,
        order,
        has_fields,
        transfer,
    };
    Some((id, sequence))
}

/// Each list ends early when its running value reaches 0.
fn skip_scaling_matrix(bits: &mut Rbsp<'_>, lists: u32) -> Option<()> {
    for list in 0..lists {
        let mut left = if !bits.flag()? {
            0
        } else if list < 6 {
            16
        } else {
            64
        };
        let mut scale = 8;
        while left > 0 && scale != 0 {
            let code = bits.ue_max(256)?;
            scale = (scale + if code % 2 == 1 { code.div_ceil(2) } else { 256 - code / 2 }) % 256;
            left -= 1;
        }
    }
    Some(())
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
