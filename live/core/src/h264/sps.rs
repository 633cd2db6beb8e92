//! Sequence parameter set (SPS) parser (ITU-T H.264 7.3.2.1.1 and annex E).

use proto::bits::Bits;

/// Largest accepted width or height: level 6.2 ends at 16 864 pixels.
const SIDE_MAX: u32 = 16_864;
/// Longest sequence parameter set that is read; real ones have 10 to 100 bytes.
const SPS_BYTES_MAX: usize = 1_024;

/// A sequence parameter set, as far as a server must know it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Sps {
    /// profile_idc: 66 baseline, 77 main, 100 high.
    pub profile: u8,
    /// The constraint flags, as they stand behind the profile.
    pub constraints: u8,
    /// level_idc: ten times the level.
    pub level: u8,
    /// Pixels, without what is cropped.
    pub width: u32,
    /// Pixels, without what is cropped.
    pub height: u32,
    /// chroma_format_idc: 0 grey, 1 for 4:2:0, 2 for 4:2:2, 3 for 4:4:4.
    pub chroma: u8,
    /// Luma bit depth, 8..=14.
    pub luma_bits: u8,
    /// Chroma bit depth, 8..=14.
    pub chroma_bits: u8,
    /// How many frames may be decoded before one that is shown earlier: 0 means no B frames need
    /// reordering. `None`: not said.
    pub reorder_max: Option<u8>,
}

impl Sps {
    /// Reads the NAL unit, its first byte included. `None`: it is no sequence parameter set, or its
    /// dimensions are invalid.
    #[must_use]
    pub fn read(nal: &[u8]) -> Option<Self> {
        if super::nal_type(nal) != super::SPS || nal.len() > SPS_BYTES_MAX {
            return None;
        }
        let payload = unescape(nal.get(1..)?);
        let mut bits = Bits::new(&payload);
        let (profile, constraints, level) = (bits.byte(8)?, bits.byte(8)?, bits.byte(8)?);
        bits.ue()?;
        let format = Format::read(&mut bits, profile)?;
        bits.ue()?;
        let shown_as_decoded = order_count(&mut bits)?;
        bits.ue()?;
        bits.bit()?;
        let (width, height) = size(&mut bits, &format)?;
        let reorder_max = if shown_as_decoded || profile == 66 {
            Some(0)
        } else if bits.bit()? {
            reorder_max(&mut bits)
        } else {
            None
        };
        let Format { chroma, luma_bits, chroma_bits, .. } = format;
        Some(Self {
            profile,
            constraints,
            level,
            width,
            height,
            chroma,
            luma_bits,
            chroma_bits,
            reorder_max,
        })
    }
}

/// How samples are laid out.
struct Format {
    chroma: u8,
    planes_apart: bool,
    luma_bits: u8,
    chroma_bits: u8,
}

impl Format {
    fn read(bits: &mut Bits<'_>, profile: u8) -> Option<Self> {
        let mut format = Self { chroma: 1, planes_apart: false, luma_bits: 8, chroma_bits: 8 };
        let high = [100, 110, 122, 244, 44, 83, 86, 118, 128, 138, 139, 134, 135];
        if !high.contains(&profile) {
            return Some(format);
        }
        format.chroma = u8::try_from(bits.ue()?).ok().filter(|chroma| *chroma <= 3)?;
        format.planes_apart = format.chroma == 3 && bits.bit()?;
        let depth = |code: u32| u8::try_from(code).ok().filter(|more| *more <= 6).map(|n| n + 8);
        format.luma_bits = depth(bits.ue()?)?;
        format.chroma_bits = depth(bits.ue()?)?;
        bits.bit()?;
        if bits.bit()? {
            for list in 0..if format.chroma == 3 { 12 } else { 8 } {
                if bits.bit()? {
                    skip_scaling_list(bits, if list < 6 { 16 } else { 64 })?;
                }
            }
        }
        Some(format)
    }
}

/// 7.3.2.1.1.1.
fn skip_scaling_list(bits: &mut Bits<'_>, len: u8) -> Option<()> {
    let (mut last, mut next) = (8, 8);
    for _ in 0..len {
        if next != 0 {
            next = (last + bits.se()?).rem_euclid(256);
        }
        last = if next == 0 { last } else { next };
    }
    Some(())
}

/// Skips the picture order count fields; returns whether output order equals decoding order.
fn order_count(bits: &mut Bits<'_>) -> Option<bool> {
    match bits.ue()? {
        0 => bits.ue().map(|_| false),
        1 => {
            bits.bit()?;
            bits.se()?;
            bits.se()?;
            for _ in 0..bits.ue().filter(|frames| *frames <= 255)? {
                bits.se()?;
            }
            Some(false)
        }
        2 => Some(true),
        _ => None,
    }
}

/// Width and height in pixels.
fn size(bits: &mut Bits<'_>, format: &Format) -> Option<(u32, u32)> {
    let blocks = |code: u32| code.checked_add(1).filter(|count| *count <= SIDE_MAX / 16);
    let (across, down) = (blocks(bits.ue()?)?, blocks(bits.ue()?)?);
    let fields = if bits.bit()? { 1 } else { 2 };
    if fields == 2 {
        bits.bit()?;
    }
    bits.bit()?;
    let (mut width, mut height) = (across * 16, down * 16 * fields);
    if bits.bit()? {
        let (left, right, top, bottom) = (bits.ue()?, bits.ue()?, bits.ue()?, bits.ue()?);
        let halved = |when: bool| if when && !format.planes_apart { 2 } else { 1 };
        let (x, y) = (halved(matches!(format.chroma, 1 | 2)), halved(format.chroma == 1) * fields);
        width = width.checked_sub(left.checked_add(right)?.checked_mul(x)?)?;
        height = height.checked_sub(top.checked_add(bottom)?.checked_mul(y)?)?;
    }
    (width > 0 && height > 0 && height <= SIDE_MAX).then_some((width, height))
}

/// max_num_reorder_frames, which stands at the end of the usability information (E.1.1).
fn reorder_max(bits: &mut Bits<'_>) -> Option<u8> {
    if bits.bit()? && bits.bits(8)? == 255 {
        bits.skip(32)?;
    }
    if bits.bit()? {
        bits.bit()?;
    }
    if bits.bit()? {
        bits.skip(4)?;
        if bits.bit()? {
            bits.skip(24)?;
        }
    }
    if bits.bit()? {
        bits.ue()?;
        bits.ue()?;
    }
    if bits.bit()? {
        bits.skip(65)?;
    }
    let buffers = [skip_buffer_model(bits)?, skip_buffer_model(bits)?];
    if buffers.contains(&true) {
        bits.bit()?;
    }
    bits.bit()?;
    if !bits.bit()? {
        return None;
    }
    bits.bit()?;
    for _ in 0..4 {
        bits.ue()?;
    }
    bits.ue().and_then(|frames| u8::try_from(frames).ok()).filter(|frames| *frames <= 16)
}

/// Skips the HRD parameters (E.1.2); returns whether they were present.
fn skip_buffer_model(bits: &mut Bits<'_>) -> Option<bool> {
    if !bits.bit()? {
        return Some(false);
    }
    let buffers = bits.ue().filter(|last| *last <= 31)? + 1;
    bits.skip(8)?;
    for _ in 0..buffers {
        bits.ue()?;
        bits.ue()?;
        bits.bit()?;
    }
    bits.skip(20)?;
    Some(true)
}

/// The payload of a NAL unit of H.264 or HEVC without emulation prevention bytes (ITU-T H.264
/// 7.4.1).
pub(crate) fn unescape(nal: &[u8]) -> Vec<u8> {
    let mut zeros = 0_u8;
    let mut out = Vec::with_capacity(nal.len());
    for &byte in nal {
        if zeros >= 2 && byte == 3 {
            zeros = 0;
            continue;
        }
        zeros = if byte == 0 { zeros.saturating_add(1) } else { 0 };
        out.push(byte);
    }
    out
}

#[cfg(test)]
mod tests {
    use super::unescape;

    #[test]
    fn only_the_guarding_threes_are_taken_out() {
        assert_eq!(unescape(&[0, 0, 3, 1, 0, 0, 3, 0, 0, 3, 3]), [0, 0, 1, 0, 0, 0, 0, 3]);
        assert_eq!(unescape(&[0, 3, 0, 3]), [0, 3, 0, 3]);
    }
}
