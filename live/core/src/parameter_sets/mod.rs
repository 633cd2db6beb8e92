//! The parameter sets of H.264 and HEVC, which an encoder may change before any picture.
//!
//! Only another codec, size or profile needs a new decoder, and so a new file; all other
//! configurations are [interchangeable](is_interchangeable). A [`SetCarrier`] lets an output go on
//! over those, by putting the sets into the key frames.

mod carrier;
#[cfg(test)]
pub(crate) mod tests;

use std::collections::BTreeMap;

use bytes::{Bytes, BytesMut};
use proto::media::MediaKind;

pub use self::carrier::SetCarrier;
use crate::{
    h264::{self, Rbsp},
    hevc,
    media::{Frame, VideoConfig},
    nal::{NalCodec, NalRole, SetKind},
};

/// Most bytes of the sets that are kept beside the largest; real streams have a few hundred. A set
/// beyond that stays in its frame, so that only viewers who join later lack it.
const KEPT_BYTES_MAX: usize = 4 * 1024;
/// The largest set that is kept: a PPS with a map of slice groups for 4K video fits.
const SET_BYTES_MAX: usize = 16 * 1024;
/// Most PPS that an `avcC` record has room for.
const AVCC_PPS_MAX: usize = 255;

/// Whether a decoder that was opened for one configuration can go on with the other, if the
/// parameter sets are in the frames: codec, size, profile, chroma format and bit depths are equal.
#[must_use]
pub fn is_interchangeable(one: &VideoConfig, other: &VideoConfig) -> bool {
    let format = |config| ParameterSets::of(config)?.format();
    one == other || format(one).is_some_and(|known| Some(known) == format(other))
}

/// The configuration for a file or a segment that begins with a key frame. `None`: the frame is no
/// key frame of video, or its parameter sets change nothing in `config`.
pub(crate) fn changed_config(config: &VideoConfig, frame: &Frame) -> Option<VideoConfig> {
    (frame.kind == MediaKind::Video && frame.keyframe).then_some(())?;
    let codec = NalCodec::of(config.codec)?;
    let (lead, picture) = codec.split_at_picture(&frame.data);
    h264::nals(lead).find(|nal| codec.is_parameter_set(nal))?;

    let before = ParameterSets::of(config)?;
    let mut after = before.clone();
    after.update_from(lead);
    after.activate(h264::nals(picture).next().unwrap_or_default());
    (before != after).then(|| after.config())?
}

/// What a decoder is opened for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct PictureFormat {
    codec: NalCodec,
    size: (u32, u32),
    profile: u8,
    chroma: u8,
    depths: (u8, u8),
}

/// The parameter sets that are in force at one place of a stream.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ParameterSets {
    codec: NalCodec,
    /// By kind and id.
    sets: BTreeMap<(SetKind, u32), Bytes>,
    /// The id of the SPS that pictures use. Several may be known, also of different sizes.
    active_sps: Option<u32>,
}

impl ParameterSets {
    pub(crate) const fn new(codec: NalCodec) -> Self {
        Self { codec, sets: BTreeMap::new(), active_sps: None }
    }

    /// The sets in a configuration's record. `None`: its codec has none, or one is unreadable.
    pub(crate) fn of(config: &VideoConfig) -> Option<Self> {
        let codec = NalCodec::of(config.codec)?;
        let mut known = Self::new(codec);
        let listed = match codec {
            _ if config.record.is_empty() => Vec::new(),
            NalCodec::H264 => {
                let h264::Config { sps, pps, .. } = h264::Config::read(&config.record)?;
                [sps, pps].concat()
            }
            NalCodec::Hevc => {
                let units = hevc::record_units(&config.record)?;
                units.into_iter().map(|unit| config.record.slice_ref(unit)).collect()
            }
        };
        for set in listed.iter().filter(|set| codec.is_parameter_set(set)) {
            known.update(set);
            known.contains(set).then_some(())?;
        }
        Some(known)
    }

    pub(crate) const fn codec(&self) -> NalCodec {
        self.codec
    }

    /// Replaces the set that has the kind and the id of this NAL unit, and ignores other units.
    /// Returns whether anything has changed.
    pub(crate) fn update(&mut self, nal: &[u8]) -> bool {
        let Some(key @ (kind, id)) = self.key(nal) else { return false };
        if self.sets.get(&key).is_some_and(|known| known == nal) {
            return false;
        }
        let others = self.sets.iter().filter(|(other, _)| **other != key);
        let lengths = others.map(|(_, set)| set.len()).chain([nal.len()]);
        let largest = lengths.clone().max().unwrap_or_default();
        if largest > SET_BYTES_MAX || lengths.sum::<usize>() - largest > KEPT_BYTES_MAX {
            // The one that it replaces must not be put before later frames.
            return self.sets.remove(&key).is_some();
        }

        let is_replaced = self.sets.insert(key, Bytes::copy_from_slice(nal)).is_some();
        if kind == SetKind::Sequence {
            self.active_sps.get_or_insert(id);
            if is_replaced && self.codec == NalCodec::Hevc {
                // Decoders refuse a whole record for a PPS that does not fit its SPS any more.
                self.sets.retain(|(kind, _), set| {
                    *kind != SetKind::Picture || sps_id_in(NalCodec::Hevc, set) != Some(id)
                });
            }
        }
        true
    }

    /// Takes the sets among NAL units behind their lengths. Returns whether anything has changed.
    pub(crate) fn update_from(&mut self, units: &[u8]) -> bool {
        h264::nals(units).fold(false, |has_changed, nal| self.update(nal) | has_changed)
    }

    /// Learns from the first slice of a key frame which SPS is in use. Returns whether that is
    /// another one.
    pub(crate) fn activate(&mut self, slice: &[u8]) -> bool {
        let pps = self.pps_of(slice);
        let id = pps.and_then(|pps| sps_id_in(self.codec, pps));
        let id = id.filter(|id| self.sets.contains_key(&(SetKind::Sequence, *id)));
        id.is_some_and(|id| self.active_sps.replace(id) != Some(id))
    }

    /// Whether this very set is in force.
    pub(crate) fn contains(&self, nal: &[u8]) -> bool {
        self.key(nal).and_then(|key| self.sets.get(&key)).is_some_and(|known| known == nal)
    }

    /// The SPS and the PPS that a slice refers to.
    pub(crate) fn sets_of(&self, slice: &[u8]) -> Option<(&[u8], &[u8])> {
        let pps = self.pps_of(slice)?;
        let sps = self.sets.get(&(SetKind::Sequence, sps_id_in(self.codec, pps)?))?;
        Some((sps, pps))
    }

    /// All sets as a frame carries them.
    pub(crate) fn to_units(&self) -> Bytes {
        let mut units = BytesMut::new();
        self.sets.values().for_each(|set| h264::push(&mut units, set));
        units.freeze()
    }

    /// The configuration with the SPS in use and the PPS that refer to it. `None`: a kind is
    /// missing.
    pub(crate) fn config(&self) -> Option<VideoConfig> {
        // Some encoders take new ids at each key frame, and some servers refuse a second SPS.
        let sps = vec![self.active_sps()?.clone()];
        let is_usable = |pps: &&Bytes| sps_id_in(self.codec, pps) == self.active_sps;
        let mut pps: Vec<Bytes> =
            self.of_kind(SetKind::Picture).filter(is_usable).cloned().collect();
        match self.codec {
            _ if pps.is_empty() => None,
            NalCodec::H264 => {
                pps.truncate(AVCC_PPS_MAX);
                h264::read_config(h264::Config { length_bytes: 4, sps, pps }.write()?)
            }
            NalCodec::Hevc => {
                let vps: Vec<Bytes> = self.of_kind(SetKind::Video).cloned().collect();
                hevc::video_config(&vps, &sps, &pps)
            }
        }
    }

    fn format(&self) -> Option<PictureFormat> {
        let codec = self.codec;
        Some(match codec {
            NalCodec::H264 => {
                let sps = h264::Sps::read(self.active_sps()?)?;
                let size = (sps.width, sps.height);
                let depths = (sps.luma_bits, sps.chroma_bits);
                PictureFormat { codec, size, profile: sps.profile, chroma: sps.chroma, depths }
            }
            NalCodec::Hevc => {
                let sps = hevc::Sps::read(self.active_sps()?)?;
                let size = (sps.width, sps.height);
                let depths = (sps.luma_depth, sps.chroma_depth);
                PictureFormat { codec, size, profile: sps.profile(), chroma: sps.chroma, depths }
            }
        })
    }

    fn active_sps(&self) -> Option<&Bytes> {
        self.sets.get(&(SetKind::Sequence, self.active_sps?))
    }

    fn of_kind(&self, kind: SetKind) -> impl Iterator<Item = &Bytes> {
        self.sets.range((kind, 0)..=(kind, u32::MAX)).map(|(_, set)| set)
    }

    /// The kind and the id of a parameter set. `None`: it is none, or is unreadable.
    fn key(&self, nal: &[u8]) -> Option<(SetKind, u32)> {
        let NalRole::ParameterSet(kind) = self.codec.role(nal) else { return None };
        let mut bits = Rbsp::new(nal, self.codec.header_bytes());
        let id = match (self.codec, kind) {
            (_, SetKind::Video) => bits.bits(4)?,
            (NalCodec::H264, SetKind::Sequence) => {
                h264::Sps::read(nal)?;
                bits.skip(24)?;
                bits.ue_max(31)?
            }
            (NalCodec::H264, SetKind::Picture) => bits.ue_max(255)?,
            (NalCodec::Hevc, SetKind::Sequence) => hevc::Sps::read(nal)?.number,
            (NalCodec::Hevc, SetKind::Picture) => bits.ue_max(63)?,
        };
        Some((kind, id))
    }

    /// The PPS that a picture's first slice refers to (H.264 7.3.3, H.265 7.3.6.1).
    fn pps_of(&self, slice: &[u8]) -> Option<&[u8]> {
        let mut bits = Rbsp::new(slice, self.codec.header_bytes());
        match self.codec {
            NalCodec::H264 => bits.skip_codes(2)?,
            NalCodec::Hevc => bits.skip(1 + u32::from(hevc::is_random_access(slice)))?,
        }
        self.sets.get(&(SetKind::Picture, bits.ue()?)).map(|pps| &**pps)
    }
}

/// The id of the SPS that a PPS refers to.
fn sps_id_in(codec: NalCodec, pps: &[u8]) -> Option<u32> {
    let mut bits = Rbsp::new(pps, codec.header_bytes());
    bits.skip_codes(1)?;
    bits.ue()
}
