//! RTMP chunk stream writer.

use bytes::{BufMut, Bytes, BytesMut};

use super::kind;
use crate::{
    amf,
    flv::{self, Body, Context},
    media::{AudioConfig, Unit, VideoConfig},
};

/// Bytes of a message between chunk headers. Most frames fit into one; some old clients allow no
/// more than 65 536.
pub const CHUNK_BYTES: usize = 60_000;
/// What stands in 24 bits when the timestamp follows in 32.
const EXTENDED: u32 = 0xFF_FFFF;

/// A message to be written, its bytes in two parts.
pub(super) struct Outgoing<'a> {
    /// 2..=63.
    pub(super) chunk_stream: u8,
    pub(super) timestamp: u32,
    pub(super) kind: u8,
    pub(super) stream: u32,
    pub(super) parts: [&'a [u8]; 2],
}

/// Appends a message with a whole header (section 5.3.1), and short ones between its chunks.
pub(super) fn put(out: &mut BytesMut, chunk_bytes: usize, message: &Outgoing<'_>) {
    let len = message.parts.iter().map(|part| part.len()).sum::<usize>();
    out.reserve(16 + len + len / chunk_bytes * 5);
    let extended = message.timestamp >= EXTENDED;
    out.put_u8(message.chunk_stream);
    out.put_uint(message.timestamp.min(EXTENDED).into(), 3);
    out.put_uint(len as u64, 3);
    out.put_u8(message.kind);
    out.put_u32_le(message.stream);
    if extended {
        out.put_u32(message.timestamp);
    }
    let mut room = chunk_bytes;
    for mut part in message.parts {
        while !part.is_empty() {
            if room == 0 {
                out.put_u8(0xC0 | message.chunk_stream);
                if extended {
                    out.put_u32(message.timestamp);
                }
                room = chunk_bytes;
            }
            let (now, later) = part.split_at(part.len().min(room));
            out.put_slice(now);
            room -= now.len();
            part = later;
        }
    }
}

/// Appends a unit as any player of [`super::Server`] can read it. `context`: as it is after this
/// unit.
pub fn put_message(out: &mut BytesMut, unit: &Unit, context: Context) {
    put_unit(out, 1, unit, context);
}

/// Appends a unit as message of a stream. What is too long for any message is left out.
pub(super) fn put_unit(out: &mut BytesMut, stream: u32, unit: &Unit, context: Context) {
    let Some(body) = Body::new(unit, context) else { return };
    let kind = body.tag_type;
    let chunk_stream = match kind {
        kind::AUDIO => 4,
        kind::DATA => 5,
        _ => 6,
    };
    let (timestamp, parts) = (body.timestamp, body.parts());
    put(out, CHUNK_BYTES, &Outgoing { chunk_stream, timestamp, kind, stream, parts });
}

/// The `onMetaData` message with resolution, rates and codecs, sent before the first frame.
#[must_use]
pub fn metadata(video: Option<&VideoConfig>, audio: Option<&AudioConfig>) -> Bytes {
    let values = amf::write_all(&flv::metadata_values(video, audio));
    let mut out = BytesMut::new();
    let parts = [&values[..], &[]];
    let message = Outgoing { chunk_stream: 5, timestamp: 0, kind: kind::DATA, stream: 1, parts };
    put(&mut out, CHUNK_BYTES, &message);
    out.freeze()
}
