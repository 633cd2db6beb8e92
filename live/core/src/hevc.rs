//! Minimal HEVC parsing (ITU-T H.265) for passthrough: resolution and key frame detection.

use crate::h264::Rbsp;

/// Sequence parameter set (table 7-1).
const SPS: u8 = 33;
/// What stands before the parameter sets in a configuration record (ISO/IEC 14496-15 8.3.3.1.2).
const RECORD_HEAD: usize = 22;
/// Longest sequence parameter set that is read, and widest and highest frame that is believed:
/// level 6.2 ends at 16 888 pixels.
const SPS_BYTES_MAX: usize = 2_048;
const SIDE_MAX: u32 = 16_888;

/// Width and height in pixels, from the configuration record `hvcC`. `None`: there is no sequence
/// parameter set in it that can be read.
#[must_use]
pub fn size(record: &[u8]) -> Option<(u32, u32)> {
    let (arrays, mut rest) = record.get(RECORD_HEAD..)?.split_first()?;
    for _ in 0..*arrays {
        let ([kind, high, low], behind) = rest.split_first_chunk::<3>()?;
        rest = behind;
        for _ in 0..u16::from_be_bytes([*high, *low]) {
            let (len, behind) = rest.split_first_chunk::<2>()?;
            let (set, next) = behind.split_at_checked(u16::from_be_bytes(*len).into())?;
            if kind & 0x3F == SPS {
                return sps_size(set);
            }
            rest = next;
        }
    }
    None
}

/// Reads a sequence parameter set up to its size (7.3.2.2.1).
fn sps_size(set: &[u8]) -> Option<(u32, u32)> {
    let mut bits = Rbsp::new(set.get(2..).filter(|set| set.len() <= SPS_BYTES_MAX)?, 0);
    bits.skip(4)?;
    let layers = bits.byte(3)?;
    bits.skip(1)?;
    skip_profile(&mut bits, layers)?;
    bits.ue()?;
    let chroma = bits.ue()?;
    let planes_apart = chroma == 3 && bits.flag()?;
    let side = |bits: &mut Rbsp<'_>| bits.ue().filter(|side| (1..=SIDE_MAX).contains(side));
    let (mut width, mut height) = (side(&mut bits)?, side(&mut bits)?);
    if bits.flag()? {
        let (left, right, top, bottom) = (bits.ue()?, bits.ue()?, bits.ue()?, bits.ue()?);
        let halved = |when: bool| if when && !planes_apart { 2 } else { 1 };
        let (x, y) = (halved(matches!(chroma, 1 | 2)), halved(chroma == 1));
        width = width.checked_sub(left.checked_add(right)?.checked_mul(x)?)?;
        height = height.checked_sub(top.checked_add(bottom)?.checked_mul(y)?)?;
    }
    (width > 0 && height > 0).then_some((width, height))
}

/// Passes over `profile_tier_level` (7.3.3) of a stream with so many temporal layers above the
/// first.
fn skip_profile(bits: &mut Rbsp<'_>, layers: u8) -> Option<()> {
    bits.skip(96)?;
    if layers == 0 {
        return Some(());
    }
    let mut more = 0;
    for _ in 0..layers {
        more += if bits.flag()? { 88 } else { 0 };
        more += if bits.flag()? { 8 } else { 0 };
    }
    bits.skip(u32::from(8 - layers) * 2)?;
    bits.skip(more)
}

/// Whether viewers can start at this frame: any IRAP picture (7.4.2.2), including open-GOP ones.
/// `frame` is its NAL units with 4-byte length prefixes.
#[must_use]
pub fn is_keyframe(frame: &[u8]) -> bool {
    let mut rest = frame;
    while let Some((len, after)) = rest.split_first_chunk::<4>() {
        let len = usize::try_from(u32::from_be_bytes(*len)).unwrap_or(usize::MAX);
        let (unit, next) = after.split_at(len.min(after.len()));
        match unit.first().map(|head| head >> 1 & 0x3f) {
            Some(slice @ 0..=31) => return (16..=23).contains(&slice),
            _ => rest = next,
        }
    }
    false
}

#[cfg(test)]
mod tests {
    use super::{is_keyframe, size};

    /// A frame with NAL units of these types.
    fn frame(kinds: &[u8]) -> Vec<u8> {
        kinds.iter().flat_map(|kind| [0, 0, 0, 3, kind << 1, 1, 0x80]).collect()
    }

    #[test]
    fn a_picture_is_what_its_first_slice_is() {
        // 35 is a delimiter, 39 a message, 1 a trailing picture, 19 and 20 IDR, 21 CRA.
        for (kinds, can_begin) in
            [(&[19][..], true), (&[35, 39, 20], true), (&[39, 21, 21], true), (&[35, 1], false)]
        {
            assert_eq!(is_keyframe(&frame(kinds)), can_begin, "{kinds:?}");
        }
    }

    /// What x265 says of 322x182 pixels: a video and a sequence parameter set.
    const RECORD: &str = "0101600000009000000000003cf000fcfdf8f800000f02a00001001840010c01ffff01600000030090000003000003003c959809a10001002a42010101600000030090000003000003003ca00a480b9c9596566924caf0168080000003008000000c84";

    #[test]
    fn the_size_is_in_the_record() {
        let byte = |at: usize| u8::from_str_radix(&RECORD[at..at + 2], 16).unwrap();
        let record: Vec<u8> = (0..RECORD.len()).step_by(2).map(byte).collect();
        assert_eq!(size(&record), Some((322, 182)));
        for len in 0..record.len() {
            assert_eq!(size(&record[..len]), None, "{len} bytes");
        }
    }

    #[test]
    fn what_is_cut_or_empty_is_no_picture() {
        for bytes in [&[][..], &[0, 0, 0], &[0; 64], &[255; 4], &frame(&[35, 39])] {
            assert!(!is_keyframe(bytes), "{bytes:?}");
        }
    }
}
