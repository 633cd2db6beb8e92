//! The rule that video in MPEG-TS begins each frame with an access unit delimiter (ITU-T H.222.0,
//! 2.14.1 and 2.17.1). FFmpeg's listing does not show NAL units.

const PACKET_BYTES: usize = 188;
const SYNC: u8 = 0x47;

/// Whether most frames in these packets of a transport stream lack their delimiter. `codec` is
/// FFmpeg's name for that of its video.
#[must_use]
pub fn lacks_delimiters(mut bytes: &[u8], codec: &str) -> bool {
    let is_delimiter: fn(u8) -> bool = match codec {
        "h264" => |header| header & 0x1f == 9,
        "hevc" => |header| (header >> 1) & 0x3f == 35,
        _ => return false,
    };
    let (mut with, mut without) = (0_usize, 0_usize);
    while let Some(packet) = bytes.first_chunk::<PACKET_BYTES>() {
        let is_packet = packet.starts_with(&[SYNC]);
        match first_nal_header(packet).filter(|_| is_packet).map(is_delimiter) {
            Some(true) => with += 1,
            Some(false) => without += 1,
            None => {}
        }
        bytes = bytes.get(if is_packet { PACKET_BYTES } else { 1 }..).unwrap_or_default();
    }
    without > with
}

/// Of the video PES packet that begins here, if one does and its payload begins with a NAL unit.
fn first_nal_header(packet: &[u8]) -> Option<u8> {
    let [_, flags, _, control, rest @ ..] = packet else { return None };
    let (is_start, has_adaptation) = (flags & 0x40 != 0, control & 0x20 != 0);
    let payload = if has_adaptation { rest.get(1 + usize::from(*rest.first()?)..)? } else { rest };
    let [0, 0, 1, 0xe0..=0xef, _, _, _, _, header_bytes, rest @ ..] = payload else { return None };
    match rest.get(usize::from(*header_bytes)..).filter(|_| is_start)? {
        [0, 0, 1, header, ..] | [0, 0, 0, 1, header, ..] => Some(*header),
        _ => None,
    }
}
