//! FLV muxer.

use bytes::{BufMut, Bytes, BytesMut};
use proto::media::MediaKind;

use super::{Context, SCRIPT, audio, tag_type, video};
use crate::{
    amf::{self, Value},
    media::{AudioCodec, AudioConfig, Unit, VideoCodec, VideoConfig},
};

/// Longest body a tag or RTMP message can have: its length has 24 bits.
const BODY_BYTES_MAX: usize = 0xFF_FFFF;

/// The body of a tag or RTMP message: a few bytes that say what it is, then the bytes of the unit
/// as they are.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Body<'a> {
    /// What it is: the type of the tag or message.
    pub(crate) tag_type: u8,
    /// Milliseconds, modulo 2^32.
    pub(crate) timestamp: u32,
    head: [u8; 8],
    head_len: usize,
    data: &'a Bytes,
}

impl<'a> Body<'a> {
    /// The body of a unit. `None`: it is longer than a tag can be.
    pub(crate) fn new(unit: &'a Unit, context: Context) -> Option<Self> {
        let mut head = [0; 8];
        let mut room = head.as_mut_slice();
        let (tag_type, at, data) = match unit {
            Unit::Video(config) => {
                video::put_config_head(&mut room, config.codec);
                (tag_type(MediaKind::Video), context.at, &config.record)
            }
            Unit::Audio(config) => {
                audio::put_head(&mut room, config.codec, true);
                (tag_type(MediaKind::Audio), context.at, &config.record)
            }
            Unit::Frame(frame) => {
                match frame.kind {
                    MediaKind::Video => video::put_head(&mut room, context.video, frame),
                    MediaKind::Audio => audio::put_head(&mut room, context.audio, false),
                }
                (tag_type(frame.kind), frame.dts, &frame.data)
            }
            Unit::Data(values) => (SCRIPT, context.at, values),
        };
        let head_len = 8 - room.len();
        let timestamp = u32::try_from(at.as_ms() & 0xFFFF_FFFF).unwrap_or_default();
        let body = Self { tag_type, timestamp, head, head_len, data };
        (body.len() <= BODY_BYTES_MAX).then_some(body)
    }

    /// Its bytes, in two parts.
    pub(crate) fn parts(&self) -> [&[u8]; 2] {
        [self.head.get(..self.head_len).unwrap_or_default(), self.data]
    }

    /// Bytes in both parts.
    pub(crate) fn len(&self) -> usize {
        self.head_len + self.data.len()
    }
}

/// The head of a file or HTTP-FLV stream. A player may wait for what is announced here.
#[must_use]
pub fn header(audio: bool, video: bool) -> Bytes {
    let flags = u8::from(audio) << 2 | u8::from(video);
    Bytes::copy_from_slice(&[b'F', b'L', b'V', 1, flags, 0, 0, 0, 9, 0, 0, 0, 0])
}

/// Appends the tag of a unit with the size that stands behind it. `context`: as it is after this
/// unit.
pub fn put_tag(out: &mut BytesMut, unit: &Unit, context: Context) {
    if let Some(body) = Body::new(unit, context) {
        put(out, body.tag_type, body.timestamp, body.parts());
    }
}

/// The `onMetaData` tag with resolution, rates and codecs, sent before the first frame.
#[must_use]
pub fn metadata(video: Option<&VideoConfig>, audio: Option<&AudioConfig>) -> Bytes {
    let mut out = BytesMut::new();
    let values = amf::write_all(&metadata_values(video, audio));
    put(&mut out, SCRIPT, 0, [&values, &[]]);
    out.freeze()
}

/// What the metadata of a stream says: the name `onMetaData`, and a map.
#[must_use]
pub fn metadata_values(video: Option<&VideoConfig>, audio: Option<&AudioConfig>) -> [Value; 2] {
    let mut map = Vec::new();
    if let Some(VideoConfig { codec, width, height, .. }) = video {
        let id = match codec {
            VideoCodec::H264 => 7,
            other => u32::from_be_bytes(video::fourcc(*other)),
        };
        if *width > 0 && *height > 0 {
            map.extend(amf::fields([("width", (*width).into()), ("height", (*height).into())]));
        }
        map.extend(amf::fields([("videocodecid", id.into())]));
    }
    if let Some(AudioConfig { codec, rate_hz, channels, .. }) = audio {
        let id = match codec {
            AudioCodec::Aac => 10,
            AudioCodec::Opus => u32::from_be_bytes(audio::fourcc(*codec)),
        };
        map.extend(amf::fields([
            ("audiocodecid", id.into()),
            ("audiosamplerate", (*rate_hz).into()),
            ("audiosamplesize", 16_u32.into()),
            ("audiochannels", u32::from(*channels).into()),
            ("stereo", (*channels > 1).into()),
        ]));
    }
    map.extend(amf::fields([("encoder", "stoa".into())]));
    ["onMetaData".into(), Value::Map(map)]
}

fn put(out: &mut BytesMut, tag_type: u8, timestamp: u32, parts: [&[u8]; 2]) {
    let len = parts.iter().map(|part| part.len()).sum::<usize>();
    out.reserve(15 + len);
    out.put_u8(tag_type);
    out.put_uint(len as u64, 3);
    let [high, low @ ..] = timestamp.to_be_bytes();
    out.put_slice(&low);
    out.put_u8(high);
    out.put_uint(0, 3);
    parts.iter().for_each(|part| out.put_slice(part));
    out.put_uint(len as u64 + 11, 4);
}
