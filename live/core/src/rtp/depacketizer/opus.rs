//! Opus depacketizer (RFC 7587), with optional RED (RFC 2198).

use std::sync::Arc;

use bytes::{Buf, Bytes};
use proto::media::{Codec, RtpTime};

use super::{Config, DepacketizedFrame};
use crate::{
    media::{AudioCodec, AudioConfig},
    worker_protocol::Packet,
};

/// Frames in one packet; browsers send up to three.
const BLOCKS_MAX: usize = 8;

/// Version, two channels, nothing to skip, 48 kHz, no gain (RFC 7845 section 5.1). A packet with
/// one channel is decoded into two.
const HEAD: &[u8] = b"OpusHead\x01\x02\x00\x00\x80\xBB\x00\x00\x00\x00\x00";

/// How all audio over WebRTC is coded.
#[must_use]
pub const fn config() -> AudioConfig {
    let record = Bytes::from_static(HEAD);
    AudioConfig { codec: AudioCodec::Opus, record, rate_hz: 48_000, channels: 2 }
}

#[derive(Clone, Debug)]
pub(in crate::rtp) struct Opus {
    pub(super) codec: Codec,
    config: Arc<AudioConfig>,
    /// Time of the newest frame.
    newest: Option<RtpTime>,
}

impl Opus {
    pub(super) fn new(codec: Codec) -> Self {
        Self { codec, config: Arc::new(config()), newest: None }
    }

    pub(super) fn push(&mut self, packet: &Packet, out: &mut Vec<DepacketizedFrame>) {
        if self.codec != Codec::OpusRed {
            return self.frame(packet.time, 0, packet.payload.clone(), out);
        }
        let Some((blocks, mut rest)) = blocks(&packet.payload) else { return };
        for (age, len) in blocks {
            let len = len.unwrap_or(rest.len());
            if len > rest.len() {
                return;
            }
            let data = rest.split_to(len);
            self.frame(packet.time, age, data, out);
        }
    }

    /// Gives a frame out that is newer than all before it.
    fn frame(&mut self, time: RtpTime, age: u32, data: Bytes, out: &mut Vec<DepacketizedFrame>) {
        let captured = time.wrapping_add(age.wrapping_neg());
        // What is old and unknown at the very beginning was not missed.
        let known = match self.newest {
            None => age > 0,
            Some(newest) => age > 0 && captured.distance_from(newest) <= 0,
        };
        if data.is_empty() || known {
            return;
        }
        self.newest = Some(captured);
        let config = Config::Audio(Arc::clone(&self.config));
        out.push(DepacketizedFrame { keyframe: true, data, config, age });
    }
}

/// Age in ticks and length of a block; the last has no length.
type Block = (u32, Option<usize>);

/// The blocks of a packet, and what is behind their headers (RFC 2198 section 3).
fn blocks(payload: &Bytes) -> Option<(Vec<Block>, Bytes)> {
    let mut rest = payload.clone();
    let mut blocks = Vec::new();
    while rest.first()? & 0x80 != 0 {
        if rest.len() < 4 || blocks.len() >= BLOCKS_MAX {
            return None;
        }
        let head = rest.get_u32();
        let len = usize::try_from(head & 0x3FF).ok()?;
        blocks.push((head >> 10 & 0x3FFF, Some(len)));
    }
    rest.advance(1);
    blocks.push((0, None));
    Some((blocks, rest))
}
