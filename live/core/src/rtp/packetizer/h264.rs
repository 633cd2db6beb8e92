//! H.264 packetizer, packetization mode 1 (RFC 6184).

use std::sync::Arc;

use bytes::Bytes;

use super::PAYLOAD_BYTES_MAX;
use crate::{
    h264::{AUD, Config, nal_type, nals},
    media::Frame,
};

/// A packet of several NAL units, and a part of one.
const STAP_A: u8 = 24;
const FU_A: u8 = 28;

#[derive(Clone, Debug)]
pub(super) struct H264 {
    /// Parameter sets; sent with each key frame, so that viewers may come at any.
    sets: Vec<Bytes>,
}

impl H264 {
    /// `None`: there are no parameter sets in the record.
    pub(super) fn new(record: &Bytes) -> Option<Self> {
        let Config { sps, pps, .. } = Config::read(record)?;
        Some(Self { sets: [sps, pps].concat() })
    }

    pub(super) fn payloads(&self, frame: &Frame) -> Vec<Arc<[u8]>> {
        let mut out = Vec::new();
        if frame.keyframe {
            self.put_sets(&mut out);
        }
        for nal in nals(&frame.data) {
            // Delimiters are for streams without packets.
            if !matches!(nal_type(nal), 0 | AUD) {
                put(nal, &mut out);
            }
        }
        out
    }

    /// All parameter sets in one packet where they fit, as they nearly always do: with them a key
    /// frame is known from its first packet.
    fn put_sets(&self, out: &mut Vec<Arc<[u8]>>) {
        let len = 1 + self.sets.iter().map(|set| 2 + set.len()).sum::<usize>();
        if len > PAYLOAD_BYTES_MAX {
            return self.sets.iter().for_each(|set| put(set, out));
        }
        let important = self.sets.iter().map(|set| set.first().map_or(0, |head| head & 0x60)).max();
        let mut payload = vec![STAP_A | important.unwrap_or(0)];
        for set in &self.sets {
            payload.extend_from_slice(&u16::try_from(set.len()).unwrap_or(0).to_be_bytes());
            payload.extend_from_slice(set);
        }
        out.push(payload.into());
    }
}

/// A NAL unit, whole or in parts.
fn put(nal: &[u8], out: &mut Vec<Arc<[u8]>>) {
    if nal.len() <= PAYLOAD_BYTES_MAX {
        return out.push(nal.into());
    }
    let Some((head, body)) = nal.split_first() else { return };
    let parts = body.chunks(PAYLOAD_BYTES_MAX - 2);
    let last = parts.len();
    for (number, part) in (1..).zip(parts) {
        let (first, last) = (u8::from(number == 1), u8::from(number == last));
        let place = first << 7 | last << 6 | head & 0x1F;
        out.push([&[head & 0xE0 | FU_A, place], part].concat().into());
    }
}
