//! What a picture's first slice says of its place among the others (ITU-T H.264 7.3.3, H.265
//! 7.3.6.1).

use crate::{
    h264::{self, OrderCount, Rbsp, SpsStart},
    hevc,
    nal::NalCodec,
    parameter_sets::ParameterSets,
};

/// Most bits of a `frame_num` and of an order count, in both codecs.
const COUNTER_BITS_MAX: u32 = 16;

/// The beginning of a slice header.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SliceHeader {
    /// `None`: the picture is a whole frame.
    pub(super) field: Option<Field>,
    /// `None`: pictures are shown as they are decoded, or their order is coded in a rare way.
    pub(super) order: Option<PictureOrder>,
}

/// One half of an interlaced frame of H.264.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Field {
    pub(super) frame_number: u32,
    pub(super) is_bottom: bool,
    /// `nal_ref_idc` is not 0. Other fields share their number with the next frame.
    pub(super) is_reference: bool,
}

/// The low bits of a picture order count, which grows in the order of presentation.
#[derive(Clone, Copy, Debug)]
pub(super) struct PictureOrder {
    low: u32,
    bits: u32,
}

impl PictureOrder {
    /// How far it is ahead of a picture that was decoded shortly before.
    pub(super) fn since(self, other: Self) -> i64 {
        let period = 1_i64 << self.bits;
        let ahead = (i64::from(self.low) - i64::from(other.low)).rem_euclid(period);
        if ahead > period / 2 { ahead - period } else { ahead }
    }

    fn read(slice: &mut Rbsp<'_>, bits: u32) -> Option<Self> {
        (bits <= COUNTER_BITS_MAX).then_some(())?;
        Some(Self { low: slice.bits(bits)?, bits })
    }
}

impl SliceHeader {
    /// `None`: it is damaged, or its parameter sets have not come.
    pub(super) fn read(slice: &[u8], sets: &ParameterSets) -> Option<Self> {
        let (sps, pps) = sets.sets_of(slice)?;
        match sets.codec() {
            NalCodec::H264 => Self::read_h264(slice, &SpsStart::read(&mut Rbsp::new(sps, 1))?),
            NalCodec::Hevc => Self::read_hevc(slice, &hevc::Sps::read(sps)?, pps),
        }
    }

    fn read_h264(slice: &[u8], sps: &SpsStart) -> Option<Self> {
        let mut bits = Rbsp::new(slice, 1);
        bits.skip_codes(3)?;
        bits.skip(if sps.has_separate_planes { 2 } else { 0 })?;
        let frame_number = bits.bits(sps.frame_number_bits.min(COUNTER_BITS_MAX))?;
        let is_field = bits.flag_if(sps.has_fields)?;
        let is_bottom = bits.flag_if(is_field)?;
        bits.skip_codes_if(h264::nal_type(slice) == h264::IDR, 1)?;

        let order = match sps.order {
            OrderCount::LowBits(count) => PictureOrder::read(&mut bits, count),
            OrderCount::Deltas | OrderCount::Cycle | OrderCount::AsDecoded => None,
        };
        let is_reference = slice.first()? & 0x60 != 0;
        let field = is_field.then_some(Field { frame_number, is_bottom, is_reference });
        Some(Self { field, order })
    }

    fn read_hevc(slice: &[u8], sps: &hevc::Sps, pps: &[u8]) -> Option<Self> {
        let count = sps.order_count_bits?;
        if hevc::is_idr(slice) {
            return Some(Self { field: None, order: Some(PictureOrder { low: 0, bits: count }) });
        }
        let mut pps = Rbsp::new(pps, 2);
        pps.skip_codes(2)?;
        pps.skip(1)?;
        let has_output_flag = pps.flag()?;
        let extra_bits = pps.bits(3)?;

        let mut bits = Rbsp::new(slice, 2);
        bits.skip(1 + u32::from(hevc::is_random_access(slice)))?;
        bits.skip_codes(1)?;
        bits.skip(extra_bits)?;
        bits.skip_codes(1)?;
        bits.flag_if(has_output_flag)?;
        bits.skip(if sps.has_separate_planes { 2 } else { 0 })?;
        Some(Self { field: None, order: PictureOrder::read(&mut bits, count) })
    }
}
