//! Converts H.264 and HEVC access units from start codes to frames, and joins pairs of fields.

use std::sync::Arc;

use bytes::BytesMut;

use super::{
    access_unit::AccessUnit,
    clock::Timestamps,
    slice_header::{Field, SliceHeader},
};
use crate::{
    h264::{self, Rbsp},
    hevc,
    media::VideoConfig,
    nal::{NalCodec, NalRole},
    parameter_sets::ParameterSets,
};

const HEVC_PREFIX_SEI: u8 = 39;
/// The SEI message that marks where decoding can begin, in both codecs (D.1.1 and D.2.1).
const RECOVERY_POINT: u32 = 6;

/// How well decoding can begin at a picture, from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum RandomAccess {
    No,
    /// An H.264 intra picture behind parameter sets, which nothing marks as a starting point.
    Unmarked,
    /// A recovery point or the start of an open GOP: later frames that are shown before it may
    /// refer to earlier ones.
    Open,
    /// An IDR picture.
    Closed,
}

/// A coded picture with its parameter sets, as [`crate::media::Frame`] holds it.
#[derive(Clone, Debug)]
pub(super) struct Picture {
    pub(super) data: BytesMut,
    pub(super) random_access: RandomAccess,
    pub(super) header: SliceHeader,
    pub(super) timestamps: Option<Timestamps>,
    /// The sets at its first slice, if decoding may begin there and all kinds have come.
    pub(super) config: Option<Arc<VideoConfig>>,
}

impl Picture {
    /// Reads an access unit, and updates `sets` with its own. `cached_config` is their
    /// configuration until they change. `None`: there is no slice in it.
    pub(super) fn read(
        unit: AccessUnit<'_>,
        sets: &mut ParameterSets,
        cached_config: &mut Option<Arc<VideoConfig>>,
    ) -> Option<Self> {
        let codec = sets.codec();
        let mut data = BytesMut::with_capacity(unit.byte_count() + 64);
        let mut first_slice = None;
        let mut has_sets = false;
        let mut is_recovery_point = false;

        for nal in unit.nals() {
            match codec.role(nal) {
                NalRole::Delimiter | NalRole::Filler => continue,
                NalRole::ParameterSet(_) => {
                    if sets.update(nal) {
                        *cached_config = None;
                    }
                    has_sets = true;
                }
                NalRole::Slice { .. } if first_slice.is_none() => {
                    if sets.activate(nal) {
                        *cached_config = None;
                    }
                    let header = SliceHeader::read(nal, sets).unwrap_or_default();
                    let random_access = match random_access(codec, nal) {
                        by_slice if is_recovery_point => by_slice.max(RandomAccess::Open),
                        RandomAccess::Unmarked if !has_sets => RandomAccess::No,
                        by_slice => by_slice,
                    };
                    let can_begin = random_access != RandomAccess::No;
                    if can_begin && cached_config.is_none() {
                        *cached_config = sets.config().map(Arc::new);
                    }
                    let config = cached_config.as_ref().filter(|_| can_begin).cloned();
                    first_slice = Some((random_access, header, config));
                }
                NalRole::Prefix => is_recovery_point |= has_recovery_point(codec, nal),
                NalRole::Slice { .. } | NalRole::Dependent | NalRole::Other => {}
            }
            h264::push(&mut data, nal);
        }

        let (random_access, header, config) = first_slice?;
        Some(Self { data, random_access, header, timestamps: unit.timestamps, config })
    }

    /// Whether `next` is the other field of the same frame (ITU-T H.264 3.30). MP4 and FLV have
    /// both in one sample.
    pub(super) fn is_completed_by(&self, next: &Self) -> bool {
        let other = |field: Field| Field { is_bottom: !field.is_bottom, ..field };
        let begins_anew = match next.random_access {
            RandomAccess::Closed => true,
            // Both fields of a key frame may be marked.
            RandomAccess::Open => self.random_access < RandomAccess::Open,
            RandomAccess::Unmarked | RandomAccess::No => false,
        };
        !begins_anew
            && self.header.field.is_some_and(|field| next.header.field == Some(other(field)))
    }
}

fn random_access(codec: NalCodec, slice: &[u8]) -> RandomAccess {
    match codec {
        NalCodec::H264 if h264::nal_type(slice) == h264::IDR => RandomAccess::Closed,
        NalCodec::H264 if is_intra_slice(slice) => RandomAccess::Unmarked,
        NalCodec::Hevc if hevc::is_idr(slice) => RandomAccess::Closed,
        NalCodec::Hevc if hevc::is_random_access(slice) => RandomAccess::Open,
        NalCodec::H264 | NalCodec::Hevc => RandomAccess::No,
    }
}

/// Whether an H.264 slice has the type I (7.4.3).
fn is_intra_slice(slice: &[u8]) -> bool {
    let mut bits = Rbsp::new(slice, 1);
    bits.skip_codes(1).is_some() && matches!(bits.ue(), Some(2 | 7))
}

/// Whether it is an SEI unit, and one of its messages is a recovery point.
fn has_recovery_point(codec: NalCodec, nal: &[u8]) -> bool {
    let is_sei = match codec {
        NalCodec::H264 => h264::nal_type(nal) == h264::SEI,
        NalCodec::Hevc => hevc::nal_type(nal) == HEVC_PREFIX_SEI,
    };
    let mut messages = Rbsp::new(nal, codec.header_bytes());
    while is_sei && let Some(payload_type) = read_sei_number(&mut messages) {
        if payload_type == RECOVERY_POINT {
            return true;
        }
        let bits = read_sei_number(&mut messages).and_then(|bytes| bytes.checked_mul(8));
        if bits.and_then(|bits| messages.skip(bits)).is_none() {
            break;
        }
    }
    false
}

/// A type or a size: the sum of bytes up to the first that is not 0xFF.
fn read_sei_number(messages: &mut Rbsp<'_>) -> Option<u32> {
    let mut sum = 0_u32;
    loop {
        let byte = messages.bits(8)?;
        sum = sum.checked_add(byte)?;
        if byte != 0xFF {
            return Some(sum);
        }
    }
}
