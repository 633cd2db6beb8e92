//! Opus in a transport stream, by the draft of ETSI that FFmpeg and GStreamer follow: each packet
//! stands behind a control header.

use std::sync::Arc;

use bytes::Bytes;

use super::audio::{AudioPacket, FrameStart, may_begin_with};
use crate::{
    media::{AudioCodec, AudioConfig},
    mp4::opus_samples,
};

const RATE_HZ: u32 = 48_000;
/// Flags of the control header.
const START_TRIM: u8 = 0x10;
const END_TRIM: u8 = 0x08;
const EXTENSION: u8 = 0x04;
/// Most bytes that state a length: 120 ms of the largest frames need 30.
const LENGTH_BYTES_MAX: usize = 32;

/// The configuration of mono or stereo (RFC 7845 5.1). Nothing is skipped at its start, since the
/// timestamps say when each sample is heard.
pub(super) fn config(channels: u8) -> AudioConfig {
    let record = [&b"OpusHead"[..], &[1, channels, 0, 0], &RATE_HZ.to_le_bytes(), &[0, 0, 0]];
    AudioConfig {
        codec: AudioCodec::Opus,
        record: record.concat().into(),
        rate_hz: RATE_HZ,
        channels,
    }
}

pub(super) fn frame_start(bytes: &[u8]) -> FrameStart {
    let length_bytes = bytes.iter().skip(2).take_while(|byte| **byte == 0xFF);
    if !may_begin_with(bytes, 0x7FE0, 0xFFE0) || length_bytes.count() >= LENGTH_BYTES_MAX {
        return FrameStart::No;
    }
    match read_header(bytes) {
        Some((header_len, len)) if header_len + len <= bytes.len() => {
            FrameStart::Whole(header_len + len)
        }
        Some(_) | None => FrameStart::Cut,
    }
}

/// Reads a whole frame. `None`: its packet is empty.
pub(super) fn read(frame: &Bytes, config: &Arc<AudioConfig>) -> Option<AudioPacket> {
    let (header_len, _) = read_header(frame).filter(|(_, len)| *len > 0)?;
    let data = frame.slice(header_len..);
    Some(AudioPacket { config: Arc::clone(config), samples: opus_samples(&data), data })
}

/// The lengths of the control header and of the packet. `None`: the bytes end too early to tell.
fn read_header(bytes: &[u8]) -> Option<(usize, usize)> {
    let [_, flags, rest @ ..] = bytes else { return None };
    let length_bytes = rest.get(..=rest.iter().position(|byte| *byte != 0xFF)?)?;
    let len = length_bytes.iter().map(|byte| usize::from(*byte)).sum();

    let trims = usize::from(flags & START_TRIM != 0) + usize::from(flags & END_TRIM != 0);
    let mut header_len = 2 + length_bytes.len() + 2 * trims;
    if flags & EXTENSION != 0 {
        header_len += 1 + usize::from(*bytes.get(header_len)?);
    }
    Some((header_len, len))
}
