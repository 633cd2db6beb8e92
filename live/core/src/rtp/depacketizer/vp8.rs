//! VP8 depacketizer (RFC 7741).

use std::sync::Arc;

use bytes::{Bytes, BytesMut};

use super::{AssembledFrame, byte, renew};
use crate::media::{VideoCodec, VideoConfig};

#[derive(Clone, Debug, Default)]
pub(super) struct Vp8 {
    data: BytesMut,
    config: Option<Arc<VideoConfig>>,
}

impl Vp8 {
    pub(super) fn take(&mut self, payload: &[u8], begins: bool) -> Option<()> {
        let (starts, body) = descriptor(payload)?;
        if begins && !starts {
            return None;
        }
        self.data.extend_from_slice(body);
        Some(())
    }

    pub(super) fn end(&mut self) -> Option<AssembledFrame> {
        let data = self.data.split().freeze();
        let keyframe = data.first()? & 1 == 0;
        if keyframe {
            renew(&mut self.config, config(&data)?);
        }
        Some((keyframe, data, Arc::clone(self.config.as_ref()?)))
    }

    pub(super) fn clear(&mut self) {
        self.data.clear();
    }
}

/// Whether a frame starts here, and what is behind the payload descriptor (section 4.2).
fn descriptor(mut rest: &[u8]) -> Option<(bool, &[u8])> {
    let first = byte(&mut rest)?;
    let starts = first & 0x10 != 0 && first & 0x0F == 0;
    if first & 0x80 != 0 {
        let fields = byte(&mut rest)?;
        if fields & 0x80 != 0 && byte(&mut rest)? & 0x80 != 0 {
            byte(&mut rest)?;
        }
        if fields & 0x40 != 0 {
            byte(&mut rest)?;
        }
        if fields & 0x30 != 0 {
            byte(&mut rest)?;
        }
    }
    Some((starts, rest))
}

/// The size, from the head of a key frame (RFC 6386 section 9.1).
fn config(data: &[u8]) -> Option<VideoConfig> {
    let [_, _, _, 0x9D, 0x01, 0x2A, w0, w1, h0, h1] = *data.first_chunk::<10>()? else {
        return None;
    };
    // The two highest bits are a scaling hint.
    let side = |low, high| u32::from(u16::from_le_bytes([low, high]) & 0x3FFF);
    let (width, height) = (side(w0, w1), side(h0, h1));
    Some(VideoConfig { codec: VideoCodec::Vp8, record: Bytes::new(), width, height })
}
