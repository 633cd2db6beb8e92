//! FLV video tags (FLV specification E.4.3, Enhanced RTMP v2 "Enhanced Video").

use bytes::{Buf, BufMut, Bytes};

use super::read::{FlvError, ModEx, one_track, read_mod_ex};
use crate::media::{Frame, VideoCodec};

/// Frame types in the first byte.
const KEY: u8 = 1;
const INTER: u8 = 2;
/// A command frame, which carries no video.
const COMMAND: u8 = 5;

/// Packet types of Enhanced RTMP.
const SEQUENCE_START: u8 = 0;
const CODED_FRAMES: u8 = 1;
/// As before, but shown when decoded: there is no offset.
const CODED_FRAMES_X: u8 = 3;
const MULTITRACK: u8 = 6;

/// What a video tag holds.
#[derive(Debug)]
pub(super) enum VideoTag {
    Config { codec: VideoCodec, record: Bytes },
    Frame { codec: VideoCodec, keyframe: bool, offset_ms: i32, offset_us: u64, data: Bytes },
}

pub(super) const fn fourcc(codec: VideoCodec) -> [u8; 4] {
    match codec {
        VideoCodec::H264 => *b"avc1",
        VideoCodec::Hevc => *b"hvc1",
        VideoCodec::Av1 => *b"av01",
        VideoCodec::Vp8 => *b"vp08",
        VideoCodec::Vp9 => *b"vp09",
    }
}

/// Writes the tag header that precedes a configuration record.
pub(super) fn put_config_head(out: &mut &mut [u8], codec: VideoCodec) {
    if codec == VideoCodec::H264 {
        out.put_slice(&[KEY << 4 | 7, 0, 0, 0, 0]);
    } else {
        out.put_u8(0x80 | KEY << 4 | SEQUENCE_START);
        out.put_slice(&fourcc(codec));
    }
}

/// Writes the tag header that precedes a video frame.
pub(super) fn put_head(out: &mut &mut [u8], codec: VideoCodec, frame: &Frame) {
    let kind = if frame.keyframe { KEY } else { INTER } << 4;
    // The difference of what is written, not what is left of the exact one: both are rounded down.
    let offset = frame.pts.as_ms().saturating_sub(frame.dts.as_ms()).min(0x7F_FFFF);
    match codec {
        VideoCodec::H264 => {
            out.put_slice(&[kind | 7, 1]);
            out.put_uint(offset, 3);
        }
        VideoCodec::Hevc if offset > 0 => {
            out.put_u8(0x80 | kind | CODED_FRAMES);
            out.put_slice(&fourcc(codec));
            out.put_uint(offset, 3);
        }
        VideoCodec::Hevc => {
            out.put_u8(0x80 | kind | CODED_FRAMES_X);
            out.put_slice(&fourcc(codec));
        }
        VideoCodec::Av1 | VideoCodec::Vp8 | VideoCodec::Vp9 => {
            out.put_u8(0x80 | kind | CODED_FRAMES);
            out.put_slice(&fourcc(codec));
        }
    }
}

/// Reads the body of a video tag. `None`: there is nothing in it for us.
pub(super) fn read(mut body: Bytes) -> Result<Option<VideoTag>, FlvError> {
    if body.is_empty() {
        return Ok(None);
    }
    let first = body.get_u8();
    let (frame_type, low) = (first >> 4 & 7, first & 0xF);
    if first & 0x80 != 0 {
        return read_enhanced(body, frame_type, low);
    }
    if frame_type == COMMAND {
        return Ok(None);
    }
    let codec = match low {
        7 => VideoCodec::H264,
        // Not in any specification, but sent by many encoders and read by many players.
        12 => VideoCodec::Hevc,
        other => return Err(FlvError::VideoCodec(other.into())),
    };
    let packet_type = body.try_get_u8().map_err(|_| FlvError::Short)?;
    let offset_ms = offset(&mut body)?;
    Ok(match packet_type {
        0 => Some(VideoTag::Config { codec, record: body }),
        1 => {
            let keyframe = frame_type == KEY;
            Some(VideoTag::Frame { codec, keyframe, offset_ms, offset_us: 0, data: body })
        }
        _ => None,
    })
}

fn read_enhanced(
    mut body: Bytes,
    frame_type: u8,
    packet_type: u8,
) -> Result<Option<VideoTag>, FlvError> {
    // It has one byte, and no codec.
    if frame_type == COMMAND {
        return Ok(None);
    }
    let ModEx { mut packet_type, offset_us } = read_mod_ex(&mut body, packet_type)?;
    let fourcc = if packet_type == MULTITRACK {
        let Some(track) = one_track(&mut body)? else { return Ok(None) };
        packet_type = track.packet_type;
        track.fourcc
    } else {
        body.try_get_u32().map_err(|_| FlvError::Short)?.to_be_bytes()
    };
    let codec = match &fourcc {
        b"avc1" => VideoCodec::H264,
        b"hvc1" => VideoCodec::Hevc,
        b"av01" => VideoCodec::Av1,
        b"vp08" => VideoCodec::Vp8,
        b"vp09" => VideoCodec::Vp9,
        other => return Err(FlvError::VideoCodec(u32::from_be_bytes(*other))),
    };
    let ordered = matches!(codec, VideoCodec::H264 | VideoCodec::Hevc);
    let offset_ms = match packet_type {
        SEQUENCE_START => return Ok(Some(VideoTag::Config { codec, record: body })),
        CODED_FRAMES if ordered => offset(&mut body)?,
        CODED_FRAMES | CODED_FRAMES_X => 0,
        // The end, colours, and configurations for MPEG-TS.
        _ => return Ok(None),
    };
    let keyframe = frame_type == KEY;
    Ok(Some(VideoTag::Frame { codec, keyframe, offset_ms, offset_us, data: body }))
}

/// The composition time offset (PTS - DTS) in milliseconds: signed, 24 bits.
fn offset(body: &mut Bytes) -> Result<i32, FlvError> {
    // `Buf::try_get_int` does not extend the sign.
    let high = body.try_get_i8().map_err(|_| FlvError::Short)?;
    let low = body.try_get_u16().map_err(|_| FlvError::Short)?;
    Ok(i32::from(high) * 0x1_0000 + i32::from(low))
}
