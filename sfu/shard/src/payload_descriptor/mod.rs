//! Payload descriptor parsers of the video codecs: key frames and layers. Bounded and pure.

use proto::media::Codec;
use sfu_core::input::{FrameInfo, Layer, PictureId, Vp8, Vp9};
use sfu_rtp::{outbound::Patch, packet::Templates};

/// NAL unit types of H.264 (RFC 6184 section 5.2): sequence parameter set, and the two wrappers in
/// use.
const NAL_SPS: u8 = 7;
const NAL_STAP_A: u8 = 24;
const NAL_FU_A: u8 = 28;

/// NAL unit types of H.265 (RFC 7798 section 4.4): video parameter set, and aggregation packet.
const H265_VPS: u8 = 32;
const H265_AGGREGATE: u8 = 48;

/// NAL units looked at in one aggregation packet.
const NALS_MAX: usize = 32;

/// Reads what the core needs to know of a payload. What cannot be read is opaque and starts
/// nothing.
#[must_use]
pub fn frame_info(codec: Codec, payload: &[u8]) -> FrameInfo {
    read(codec, payload).0
}

/// Reads what the core needs to know of a payload, and where the fields lie that are rewritten for
/// each subscriber.
#[must_use]
pub fn read(codec: Codec, payload: &[u8]) -> (FrameInfo, DescriptorFields) {
    let opaque = |keyframe| (FrameInfo::Opaque { keyframe }, DescriptorFields::default());
    match codec {
        Codec::Opus | Codec::OpusRed => opaque(true),
        Codec::Vp8 => match vp8(payload) {
            Some((vp8, places)) => (FrameInfo::Vp8(vp8), places),
            None => opaque(false),
        },
        Codec::Vp9 => match vp9(payload) {
            Some((vp9, places)) => (FrameInfo::Vp9(vp9), places),
            None => opaque(false),
        },
        Codec::H264 => opaque(starts_h264_keyframe(payload)),
        Codec::H265 => opaque(starts_h265_keyframe(payload)),
        Codec::Av1 => opaque(starts_av1_keyframe(payload)),
    }
}

/// Reads which layer of a stream of AV1 a packet is of; `keyframe`: its payload begins one. `None`:
/// its dependency descriptor does not say.
#[must_use]
pub fn av1_layer(templates: &mut Templates, descriptor: &[u8], keyframe: bool) -> Option<Layer> {
    let place = templates.read(descriptor)?;
    let start = place.starts && place.spatial == 0;
    Some(Layer {
        keyframe: start && keyframe,
        start,
        end: place.ends,
        switch_up: place.switch_up,
        temporal: place.temporal,
        spatial: place.spatial,
    })
}

/// Where the fields of a payload descriptor lie that must be continuous for a decoder.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct DescriptorFields {
    /// Where the picture id begins, and whether it has two bytes.
    picture_id: Option<(usize, bool)>,
    tl0: Option<usize>,
    /// Where KEYIDX lies, and the bits beside it.
    key_index: Option<(usize, u8)>,
}

impl DescriptorFields {
    /// What has to be written so that the fields have other values; `None` when one is missing or
    /// has another width.
    #[must_use]
    pub fn patch(
        &self,
        picture_id: Option<PictureId>,
        tl0: Option<u8>,
        key_index: Option<u8>,
    ) -> Option<Patch> {
        let mut patch = Patch::NONE;
        match (picture_id, self.picture_id) {
            (None, _) => {}
            (Some(PictureId::Short(id)), Some((at, false))) => patch = patch.with(at, id & 0x7f)?,
            (Some(PictureId::Long(id)), Some((at, true))) => {
                let [high, low] = id.to_be_bytes();
                patch = patch.with(at, high | 0x80)?.with(at + 1, low)?;
            }
            (Some(_), _) => return None,
        }
        if let Some(tl0) = tl0 {
            patch = patch.with(self.tl0?, tl0)?;
        }
        if let Some(key_index) = key_index {
            let (at, beside) = self.key_index?;
            patch = patch.with(at, beside | (key_index & 0x1f))?;
        }
        Some(patch)
    }
}

/// Takes bytes from the front of a payload.
struct Reader<'a> {
    rest: &'a [u8],
    at: usize,
}

impl Reader<'_> {
    fn byte(&mut self) -> Option<u8> {
        let (first, rest) = self.rest.split_first()?;
        self.rest = rest;
        self.at += 1;
        Some(*first)
    }

    /// A picture id of one or two bytes, by its first bit, and where it lies.
    fn picture_id(&mut self) -> Option<(PictureId, (usize, bool))> {
        let at = self.at;
        let first = self.byte()?;
        if first & 0x80 == 0 {
            return Some((PictureId::Short(first), (at, false)));
        }
        let id = u16::from_be_bytes([first & 0x7f, self.byte()?]);
        Some((PictureId::Long(id), (at, true)))
    }
}

/// Reads a VP8 payload descriptor (RFC 7741 section 4.2); `None` when it is cut or malformed.
fn vp8(payload: &[u8]) -> Option<(Vp8, DescriptorFields)> {
    let mut reader = Reader { rest: payload, at: 0 };
    let mut places = DescriptorFields::default();
    let first = reader.byte()?;
    let start = first & 0x10 != 0 && first & 0x0f == 0;
    let mut vp8 = Vp8 {
        keyframe: false,
        start,
        picture_id: None,
        tl0: None,
        temporal: None,
        sync: false,
        key_index: None,
    };
    if first & 0x80 != 0 {
        let flags = reader.byte()?;
        if flags & 0x80 != 0 {
            let (id, place) = reader.picture_id()?;
            (vp8.picture_id, places.picture_id) = (Some(id), Some(place));
        }
        if flags & 0x40 != 0 {
            places.tl0 = Some(reader.at);
            vp8.tl0 = Some(reader.byte()?);
        }
        if flags & 0x30 != 0 {
            let at = reader.at;
            let byte = reader.byte()?;
            if flags & 0x20 != 0 {
                vp8.temporal = Some(byte >> 6);
                vp8.sync = byte & 0x20 != 0;
            }
            if flags & 0x10 != 0 {
                vp8.key_index = Some(byte & 0x1f);
                places.key_index = Some((at, byte & 0xe0));
            }
        }
    }
    // The frame header's first bit is clear on key frames (RFC 6386 section 9.1).
    let header = reader.byte()?;
    vp8.keyframe = start && header & 1 == 0;
    Some((vp8, places))
}

/// Reads a VP9 payload descriptor (RFC 9628 section 4.2); `None` when it is cut.
fn vp9(payload: &[u8]) -> Option<(Vp9, DescriptorFields)> {
    let mut reader = Reader { rest: payload, at: 0 };
    let mut places = DescriptorFields::default();
    let flags = reader.byte()?;
    let inter = flags & 0x40 != 0;
    let flexible = flags & 0x10 != 0;
    let begins = flags & 0x08 != 0;
    let mut layer = Layer {
        keyframe: false,
        start: false,
        end: flags & 0x04 != 0,
        switch_up: false,
        temporal: 0,
        spatial: 0,
    };
    let (mut picture_id, mut tl0) = (None, None);
    if flags & 0x80 != 0 {
        let (id, place) = reader.picture_id()?;
        (picture_id, places.picture_id) = (Some(id), Some(place));
    }
    if flags & 0x20 != 0 {
        let byte = reader.byte()?;
        layer.temporal = byte >> 5;
        layer.switch_up = byte & 0x10 != 0;
        layer.spatial = byte >> 1 & 7;
        if !flexible {
            places.tl0 = Some(reader.at);
            tl0 = Some(reader.byte()?);
        }
    }
    layer.start = begins && layer.spatial == 0;
    layer.keyframe = layer.start && !inter;
    Some((Vp9 { layer, picture_id, tl0 }, places))
}

/// Whether an H.264 payload (RFC 6184) begins a key frame: it carries a sequence parameter set,
/// which comes before the frame that needs it.
#[must_use]
pub fn starts_h264_keyframe(payload: &[u8]) -> bool {
    let Some((first, rest)) = payload.split_first() else { return false };
    match first & 0x1f {
        NAL_SPS => true,
        NAL_FU_A => rest.first().is_some_and(|fu| fu & 0x80 != 0 && fu & 0x1f == NAL_SPS),
        NAL_STAP_A => aggregated(rest).any(|header| header & 0x1f == NAL_SPS),
        _ => false,
    }
}

/// Whether an H.265 payload (RFC 7798) begins a key frame: it carries a video parameter set, the
/// first of the three sets that come before one.
fn starts_h265_keyframe(payload: &[u8]) -> bool {
    let kind = |header: u8| (header >> 1) & 0x3f;
    let Some(([first, _], rest)) = payload.split_first_chunk::<2>() else { return false };
    match kind(*first) {
        H265_VPS => true,
        H265_AGGREGATE => aggregated(rest).any(|header| kind(header) == H265_VPS),
        _ => false,
    }
}

/// The first byte of each NAL unit in the body of an aggregation packet.
fn aggregated(mut rest: &[u8]) -> impl Iterator<Item = u8> {
    let units = std::iter::from_fn(move || {
        let (len, body) = rest.split_first_chunk()?;
        let (unit, next) = body.split_at_checked(u16::from_be_bytes(*len).into())?;
        rest = next;
        Some(unit)
    });
    units.take(NALS_MAX).filter_map(|unit| unit.first().copied())
}

/// Whether an AV1 payload begins a coded video sequence: the N bit of the aggregation header
/// (AV1 RTP specification 1.0 section 4.4).
#[must_use]
pub fn starts_av1_keyframe(payload: &[u8]) -> bool {
    payload.first().is_some_and(|header| header & 0x08 != 0)
}

#[cfg(test)]
mod tests;
