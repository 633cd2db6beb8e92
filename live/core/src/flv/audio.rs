//! FLV audio tags (FLV specification E.4.2, Enhanced RTMP v2 "Enhanced Audio").

use bytes::{Buf, BufMut, Bytes};

use super::read::{FlvError, ModEx, one_track, read_mod_ex};
use crate::media::{AudioCodec, LegacyCodec, PcmFormat};

/// AAC, "44 kHz, 16 bits, stereo": what is written there whatever the audio is.
const AAC: u8 = 0xAF;
/// The format that signals that a FourCC follows.
const ENHANCED: u8 = 9;

/// The FourCC of MP3.
const MP3: [u8; 4] = *b".mp3";

/// Packet types of Enhanced RTMP.
const SEQUENCE_START: u8 = 0;
const CODED_FRAMES: u8 = 1;
const MULTITRACK: u8 = 5;

/// What an audio tag holds.
#[derive(Debug)]
pub(super) enum AudioTag {
    Config { codec: AudioCodec, record: Bytes },
    Frame { offset_us: u64, data: Bytes },
    Legacy { codec: LegacyCodec, data: Bytes },
}

/// The codec with a sound format or FourCC, if it is one that is transcoded. G.711 has `pcm`.
pub(super) fn legacy_codec(id: u32, pcm: PcmFormat) -> Option<LegacyCodec> {
    match id {
        2 | 14 => Some(LegacyCodec::Mpeg),
        7 => Some(LegacyCodec::Alaw(pcm)),
        8 => Some(LegacyCodec::Mulaw(pcm)),
        _ => (id.to_be_bytes() == MP3).then_some(LegacyCodec::Mpeg),
    }
}

pub(super) const fn fourcc(codec: AudioCodec) -> [u8; 4] {
    match codec {
        AudioCodec::Aac => *b"mp4a",
        AudioCodec::Opus => *b"Opus",
    }
}

/// Writes the tag header that precedes a configuration record or an audio frame.
pub(super) fn put_head(out: &mut &mut [u8], codec: AudioCodec, config: bool) {
    match codec {
        AudioCodec::Aac => out.put_slice(&[AAC, u8::from(!config)]),
        AudioCodec::Opus => {
            let packet_type = if config { SEQUENCE_START } else { CODED_FRAMES };
            out.put_u8(ENHANCED << 4 | packet_type);
            out.put_slice(&fourcc(codec));
        }
    }
}

/// Reads the body of an audio tag. `None`: there is nothing in it for us. `pcm` is the format
/// that the metadata gives G.711: the tag has no code for its sample rate.
pub(super) fn read(mut body: Bytes, pcm: Option<PcmFormat>) -> Result<Option<AudioTag>, FlvError> {
    if body.is_empty() {
        return Ok(None);
    }
    let first = body.get_u8();
    match first >> 4 {
        10 => {}
        ENHANCED => return read_enhanced(body, first & 0xF),
        other => {
            let of_tag = PcmFormat { channels: 1 + (first & 1), ..PcmFormat::TELEPHONE };
            let codec = legacy_codec(other.into(), pcm.unwrap_or(of_tag));
            let codec = codec.ok_or_else(|| FlvError::AudioCodec(other.into()))?;
            return Ok(Some(AudioTag::Legacy { codec, data: body }));
        }
    }
    if body.is_empty() {
        return Ok(None);
    }
    Ok(match body.get_u8() {
        0 => Some(AudioTag::Config { codec: AudioCodec::Aac, record: body }),
        _ => Some(AudioTag::Frame { offset_us: 0, data: body }),
    })
}

fn read_enhanced(mut body: Bytes, packet_type: u8) -> Result<Option<AudioTag>, FlvError> {
    let ModEx { mut packet_type, offset_us } = read_mod_ex(&mut body, packet_type)?;
    let fourcc = if packet_type == MULTITRACK {
        let Some(track) = one_track(&mut body)? else { return Ok(None) };
        packet_type = track.packet_type;
        track.fourcc
    } else {
        body.try_get_u32().map_err(|_| FlvError::Short)?.to_be_bytes()
    };
    let codec = match &fourcc {
        b"mp4a" => AudioCodec::Aac,
        b"Opus" => AudioCodec::Opus,
        &MP3 => {
            let frames = AudioTag::Legacy { codec: LegacyCodec::Mpeg, data: body };
            return Ok((packet_type == CODED_FRAMES).then_some(frames));
        }
        other => return Err(FlvError::AudioCodec(u32::from_be_bytes(*other))),
    };
    Ok(match packet_type {
        SEQUENCE_START => Some(AudioTag::Config { codec, record: body }),
        CODED_FRAMES => Some(AudioTag::Frame { offset_us, data: body }),
        // Sequence end and multichannel configuration.
        _ => None,
    })
}
