//! The sequence header (AV1 bitstream specification 5.5), as far as the configuration record needs
//! it.

use bytes::{BufMut, BytesMut};
use proto::bits::Bits;

use crate::media::{VideoCodec, VideoConfig};

/// What is said of the first operating point, and the size.
struct Start {
    level: u8,
    tier: u8,
    size: (u32, u32),
}

/// Makes the configuration of a sequence header: `payload` is what is behind its size, `unit` the
/// whole unit.
pub(super) fn config(payload: &[u8], unit: &[u8]) -> Option<VideoConfig> {
    let mut bits = Bits::new(payload);
    let profile = bits.byte(3)?;
    bits.bit()?;
    let reduced = bits.bit()?;
    let Start { level, tier, size } =
        if reduced { reduced_start(&mut bits)? } else { start(&mut bits)? };
    skip_tools(&mut bits, reduced)?;
    let colours = colours(&mut bits, profile)?;
    // The body of `av1C` (AV1 codec ISO media file format binding 2.3.3).
    let mut record = BytesMut::with_capacity(4 + unit.len());
    record.put_slice(&[0x81, profile << 5 | level, tier << 7 | colours, 0]);
    record.put_slice(unit);
    let (width, height) = size;
    Some(VideoConfig { codec: VideoCodec::Av1, record: record.freeze(), width, height })
}

fn reduced_start(bits: &mut Bits<'_>) -> Option<Start> {
    Some(Start { level: bits.byte(5)?, tier: 0, size: size(bits)? })
}

fn start(bits: &mut Bits<'_>) -> Option<Start> {
    // Bits of the numbers by which a decoder's buffer is timed; `None`: it is not.
    let mut timing = None;
    if bits.bit()? {
        bits.skip(64)?;
        if bits.bit()? {
            bits.ue()?;
        }
        if bits.bit()? {
            timing = Some(usize::from(bits.byte(5)?) + 1);
            bits.skip(42)?;
        }
    }
    let delays = bits.bit()?;
    let mut first = None;
    for _ in 0..=bits.bits(5)? {
        bits.skip(12)?;
        let level = bits.byte(5)?;
        let tier = if level > 7 { bits.byte(1)? } else { 0 };
        first.get_or_insert((level, tier));
        if let Some(len) = timing
            && bits.bit()?
        {
            bits.skip(2 * len + 1)?;
        }
        if delays && bits.bit()? {
            bits.skip(4)?;
        }
    }
    let (level, tier) = first?;
    let size = size(bits)?;
    if bits.bit()? {
        bits.skip(7)?;
    }
    Some(Start { level, tier, size })
}

fn size(bits: &mut Bits<'_>) -> Option<(u32, u32)> {
    let (width, height) = (bits.byte(4)? + 1, bits.byte(4)? + 1);
    Some((bits.bits(width)? + 1, bits.bits(height)? + 1))
}

/// Passes over which tools are in use.
fn skip_tools(bits: &mut Bits<'_>, reduced: bool) -> Option<()> {
    bits.skip(3)?;
    if !reduced {
        bits.skip(4)?;
        let ordered = bits.bit()?;
        if ordered {
            bits.skip(2)?;
        }
        // Screen content tools: chosen for each frame, or here for all.
        let screens = bits.bit()? || bits.bit()?;
        if screens && !bits.bit()? {
            bits.bit()?;
        }
        if ordered {
            bits.skip(3)?;
        }
    }
    bits.skip(3)
}

/// The lower seven bits of the record's third byte (5.5.2).
fn colours(bits: &mut Bits<'_>, profile: u8) -> Option<u8> {
    let high = bits.bit()?;
    let twelve = profile == 2 && high && bits.bit()?;
    let grey = profile != 1 && bits.bit()?;
    let described = if bits.bit()? { Some(bits.bits(24)?) } else { None };
    // BT.709 primaries, sRGB transfer, identity matrix: red, green and blue, nothing left out.
    let rgb = !grey && described == Some(0x01_0D_00);
    if !rgb {
        bits.bit()?;
    }
    let (across, down) = match (grey, rgb, profile) {
        (true, ..) | (false, false, 0) => (true, true),
        (false, true, _) | (false, false, 1) => (false, false),
        _ if twelve => {
            let across = bits.bit()?;
            (across, across && bits.bit()?)
        }
        _ => (true, false),
    };
    let place = if across && down && !grey { bits.byte(2)? } else { 0 };
    let flags = [high, twelve, grey, across, down];
    Some(flags.into_iter().fold(0, |sum, flag| sum << 1 | u8::from(flag)) << 2 | place)
}
