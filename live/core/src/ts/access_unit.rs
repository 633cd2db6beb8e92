//! Converts H.264 and HEVC access units from start codes to frames, and keeps their parameter sets.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use crate::{
    h264::{self, Rbsp},
    hevc,
    media::VideoConfig,
};

/// NAL unit types of H.264 (table 7-1) and of HEVC (table 7-1) that no other module needs.
const H264_FILLER: u8 = 12;
const HEVC_DELIMITER: u8 = 35;
const HEVC_FILLER: u8 = 38;
const HEVC_PREFIX_SEI: u8 = 39;
/// The SEI message that marks where decoding can begin, in both codecs (D.1.1 and D.2.1).
const RECOVERY_POINT: u32 = 6;
/// Longer parameter sets are ignored, and H.264 has no numbers for more of them.
const SET_BYTES_MAX: usize = 4_096;
const H264_SPS_MAX: usize = 31;
const H264_PPS_MAX: usize = 255;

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

/// A coded picture, as [`crate::media::Frame`] holds it.
#[derive(Debug)]
pub(super) struct Picture {
    pub(super) data: Bytes,
    pub(super) random_access: RandomAccess,
}

/// Reads the access units of one video stream.
#[derive(Clone, Debug)]
pub(super) struct AccessUnitReader {
    sets: ParameterSets,
    config: Option<Arc<VideoConfig>>,
}

#[derive(Clone, Debug)]
enum ParameterSets {
    H264(h264::Config),
    Hevc(hevc::ParameterSets),
}

/// What a NAL unit means for its access unit.
enum NalRole {
    ParameterSet,
    /// A delimiter or filler, which frames do without.
    Padding,
    Slice(RandomAccess),
    RecoveryPoint,
    Other,
}

impl AccessUnitReader {
    pub(super) const fn h264() -> Self {
        let sets = h264::Config { length_bytes: 4, sps: Vec::new(), pps: Vec::new() };
        Self { sets: ParameterSets::H264(sets), config: None }
    }

    pub(super) fn hevc() -> Self {
        Self { sets: ParameterSets::Hevc(hevc::ParameterSets::default()), config: None }
    }

    /// `None`: there is no slice in it.
    pub(super) fn read(&mut self, access_unit: &[u8]) -> Option<Picture> {
        let mut data = BytesMut::with_capacity(access_unit.len() + 64);
        let mut first_slice = None;
        let mut has_sets = false;
        let mut is_recovery_point = false;

        for nal in h264::annex_b(access_unit) {
            match self.sets.role(nal) {
                NalRole::ParameterSet => {
                    self.sets.update(nal);
                    has_sets = true;
                    continue;
                }
                NalRole::Padding => continue,
                NalRole::Slice(random_access) => first_slice = first_slice.or(Some(random_access)),
                NalRole::RecoveryPoint => is_recovery_point = true,
                NalRole::Other => {}
            }
            h264::push(&mut data, nal);
        }
        if has_sets && let Some(config) = self.sets.config() {
            self.config = Some(Arc::new(config));
        }

        let random_access = match first_slice? {
            by_slice if is_recovery_point => by_slice.max(RandomAccess::Open),
            RandomAccess::Unmarked if !has_sets => RandomAccess::No,
            by_slice => by_slice,
        };
        Some(Picture { data: data.freeze(), random_access })
    }

    /// The configuration by the latest parameter sets.
    pub(super) const fn config(&self) -> Option<&Arc<VideoConfig>> {
        self.config.as_ref()
    }
}

impl ParameterSets {
    fn role(&self, nal: &[u8]) -> NalRole {
        match self {
            Self::H264(_) => match h264::nal_type(nal) {
                h264::SPS | h264::PPS => NalRole::ParameterSet,
                h264::AUD | H264_FILLER => NalRole::Padding,
                h264::IDR => NalRole::Slice(RandomAccess::Closed),
                h264::SLICE if is_intra_slice(nal) => NalRole::Slice(RandomAccess::Unmarked),
                h264::SLICE..h264::IDR => NalRole::Slice(RandomAccess::No),
                h264::SEI if has_recovery_point(Rbsp::new(nal, 1)) => NalRole::RecoveryPoint,
                _ => NalRole::Other,
            },
            Self::Hevc(_) => match hevc::nal_type(nal) {
                hevc::VPS | hevc::SPS | hevc::PPS => NalRole::ParameterSet,
                HEVC_DELIMITER | HEVC_FILLER => NalRole::Padding,
                // IDR pictures, then the other random access pictures, then all other slices.
                19 | 20 => NalRole::Slice(RandomAccess::Closed),
                16..=18 | 21..=23 => NalRole::Slice(RandomAccess::Open),
                0..=15 | 24..=31 => NalRole::Slice(RandomAccess::No),
                HEVC_PREFIX_SEI if has_recovery_point(Rbsp::new(nal, 2)) => NalRole::RecoveryPoint,
                _ => NalRole::Other,
            },
        }
    }

    fn update(&mut self, set: &[u8]) {
        if set.len() > SET_BYTES_MAX {
            return;
        }
        match self {
            Self::H264(sets) => {
                sets.update_parameter_set(set);
                sets.sps.truncate(H264_SPS_MAX);
                sets.pps.truncate(H264_PPS_MAX);
            }
            Self::Hevc(sets) => sets.update(set),
        }
    }

    fn config(&self) -> Option<VideoConfig> {
        match self {
            Self::H264(sets) if sets.pps.is_empty() => None,
            Self::H264(sets) => h264::read_config(sets.write()?),
            Self::Hevc(sets) => sets.config(),
        }
    }
}

/// Whether an H.264 slice has the type I (7.4.3).
fn is_intra_slice(slice: &[u8]) -> bool {
    let mut bits = Rbsp::new(slice, 1);
    bits.skip_codes(1).is_some() && matches!(bits.ue(), Some(2 | 7))
}

/// Whether one of the messages of an SEI unit is a recovery point.
fn has_recovery_point(mut messages: Rbsp<'_>) -> bool {
    while let Some(payload_type) = read_sei_number(&mut messages) {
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
