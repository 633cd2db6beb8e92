//! VP9 depacketizer (RFC 9628), with its spatial layers as one superframe.

use std::sync::Arc;

use bytes::{BufMut, Bytes, BytesMut};
use proto::bits::Bits;

use super::{AssembledFrame, byte, bytes, renew};
use crate::media::{VideoCodec, VideoConfig};

/// Spatial layers of one picture; a superframe holds 8.
const LAYERS_MAX: usize = 8;

/// Pixels of a frame up to which a level goes, and the level ten times (VP9 levels, annex A).
const LEVELS: [(u64, u8); 9] = [
    (36_864, 10),
    (73_728, 11),
    (122_880, 20),
    (245_760, 21),
    (552_960, 30),
    (983_040, 31),
    (2_228_224, 40),
    (8_912_896, 50),
    (35_651_584, 60),
];

#[derive(Clone, Debug, Default)]
pub(super) struct Vp9 {
    data: BytesMut,
    /// Bytes of each layer.
    layers: Vec<usize>,
    config: Option<Arc<VideoConfig>>,
}

impl Vp9 {
    pub(super) fn take(&mut self, payload: &[u8], begins: bool) -> Option<()> {
        let (starts, body) = descriptor(payload)?;
        if begins && !starts {
            return None;
        }
        if starts {
            if self.layers.len() >= LAYERS_MAX {
                return None;
            }
            self.layers.push(0);
        }
        *self.layers.last_mut()? += body.len();
        self.data.extend_from_slice(body);
        Some(())
    }

    pub(super) fn end(&mut self) -> Option<AssembledFrame> {
        let mut data = self.data.split();
        let layers = std::mem::take(&mut self.layers);
        let head = Head::read(&data)?;
        if let Head::Key { profile, depth, chroma, mut size } = head {
            // Each layer is larger than the one below it, and only the last is seen.
            let mut rest = &data[..];
            for layer in &layers {
                if let Some(Head::Key { size: larger, .. }) = Head::read(bytes(&mut rest, *layer)?)
                {
                    size = larger;
                }
            }
            renew(&mut self.config, config((profile, depth, chroma), size));
        }
        if layers.len() > 1 {
            index(&mut data, &layers);
        }
        let keyframe = matches!(head, Head::Key { .. });
        Some((keyframe, data.freeze(), Arc::clone(self.config.as_ref()?)))
    }

    pub(super) fn clear(&mut self) {
        self.data.clear();
        self.layers.clear();
    }
}

/// Whether a layer's frame starts here, and what is behind the payload descriptor (section 4.2).
fn descriptor(mut rest: &[u8]) -> Option<(bool, &[u8])> {
    let fields = byte(&mut rest)?;
    let flexible = fields & 0x10 != 0;
    if fields & 0x80 != 0 && byte(&mut rest)? & 0x80 != 0 {
        byte(&mut rest)?;
    }
    if fields & 0x20 != 0 {
        bytes(&mut rest, if flexible { 1 } else { 2 })?;
    }
    if flexible && fields & 0x40 != 0 {
        // At most three references; the lowest bit says whether another follows.
        let more = (0..3).try_fold(true, |more, _| Some(more && byte(&mut rest)? & 1 != 0))?;
        if more {
            return None;
        }
    }
    if fields & 0x02 != 0 {
        let structure = byte(&mut rest)?;
        if structure & 0x10 != 0 {
            bytes(&mut rest, usize::from((structure >> 5) + 1) * 4)?;
        }
        if structure & 0x08 != 0 {
            for _ in 0..byte(&mut rest)? {
                let picture_id = byte(&mut rest)?;
                bytes(&mut rest, usize::from(picture_id >> 2 & 3))?;
            }
        }
    }
    Some((fields & 0x08 != 0, rest))
}

/// What the head of a frame says (VP9 bitstream specification 6.2).
#[derive(Clone, Copy, Debug)]
enum Head {
    Key { profile: u8, depth: u8, chroma: u8, size: (u32, u32) },
    Other,
}

impl Head {
    fn read(data: &[u8]) -> Option<Self> {
        let mut bits = Bits::new(data);
        if bits.bits(2)? != 2 {
            return None;
        }
        let profile = bits.byte(1)? | bits.byte(1)? << 1;
        if profile == 3 {
            bits.bit()?;
        }
        // An old frame shown again, or one that needs others.
        if bits.bit()? || bits.bit()? {
            return Some(Self::Other);
        }
        bits.skip(2)?;
        if bits.bits(24)? != 0x49_83_42 {
            return None;
        }
        let depth = match (profile >= 2).then(|| bits.bit()) {
            None => 8,
            Some(twelve) => 10 + 2 * u8::from(twelve?),
        };
        let (rgb, odd) = (bits.bits(3)? == 7, profile & 1 == 1);
        if !rgb {
            bits.bit()?;
        }
        // Chroma subsampling. 1: 4:2:0, 2: 4:2:2, 3: 4:4:4.
        let chroma = match (rgb, odd) {
            (true, _) => 3,
            (false, false) => 1,
            (false, true) if bits.bit()? => 2,
            (false, true) => 3,
        };
        if odd {
            bits.skip(if rgb { 1 } else { 2 })?;
        }
        let size = (bits.bits(16)? + 1, bits.bits(16)? + 1);
        Some(Self::Key { profile, depth, chroma, size })
    }
}

/// The body of `vpcC` (VP codec ISO media file format binding 2.2).
fn config((profile, depth, chroma): (u8, u8, u8), (width, height): (u32, u32)) -> VideoConfig {
    let pixels = u64::from(width) * u64::from(height);
    let level = LEVELS.iter().find(|(most, _)| pixels <= *most).map_or(62, |(_, level)| *level);
    // Version and flags; how colours are meant is not said.
    let record = [1, 0, 0, 0, profile, level, depth << 4 | chroma << 1, 2, 2, 2, 0, 0];
    VideoConfig { codec: VideoCodec::Vp9, record: Bytes::copy_from_slice(&record), width, height }
}

/// Appends the index of a superframe (annex B), by which decoders find its layers.
fn index(data: &mut BytesMut, layers: &[usize]) {
    let count = u8::try_from(layers.len()).unwrap_or(1).clamp(1, 8);
    // Sizes of 4 bytes each.
    let marker = 0xC0 | 3 << 3 | (count - 1);
    data.put_u8(marker);
    for layer in layers {
        data.put_u32_le(u32::try_from(*layer).unwrap_or(0));
    }
    data.put_u8(marker);
}
