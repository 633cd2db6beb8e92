//! Sequence parameter set (SPS) parser (ITU-T H.264 7.3.2.1.1 and annex E).
//!
//! It is more lenient than the crate `h264-reader`, which refuses a set for stray bytes at its end,
//! or for usability information that is cut off or out of range. Cameras send such sets.

use super::Rbsp;

/// Largest accepted width or height: level 6.2 ends at 16 864 pixels.
const SIDE_MAX: u32 = 16_864;
/// Longest sequence parameter set that is read; real ones have 10 to 100 bytes.
const SPS_BYTES_MAX: usize = 1_024;
/// The profiles that state a chroma format, bit depths and scaling lists.
const HIGH_PROFILES: [u8; 13] = [100, 110, 122, 244, 44, 83, 86, 118, 128, 138, 139, 134, 135];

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
        let mut bits = Rbsp::new(nal, 1);
        let start = SpsStart::read(&mut bits)?;
        let (width, height) = start.cropped_size(&mut bits)?;
        let reorder_max = if start.order == OrderCount::AsDecoded || start.profile == 66 {
            Some(0)
        } else if bits.flag()? {
            reorder_max(&mut bits)
        } else {
            None
        };

        let SpsStart { profile, constraints, level, chroma, .. } = start;
        let depth = |code: u32| u8::try_from(code).ok().filter(|more| *more <= 6).map(|n| n + 8);
        let [luma_bits, chroma_bits] = start.depth_codes.map(depth);
        Some(Self {
            profile,
            constraints,
            level,
            width,
            height,
            chroma,
            luma_bits: luma_bits?,
            chroma_bits: chroma_bits?,
            reorder_max,
        })
    }
}

/// A sequence parameter set up to `frame_mbs_only_flag`: all that slice headers depend on. Only
/// the fields that decide what follows them are checked for their range.
#[derive(Clone, Copy, Debug)]
pub struct SpsStart {
    /// seq_parameter_set_id.
    pub id: u32,
    /// chroma_format_idc, 0..=3.
    pub chroma: u8,
    /// Whether the three colour planes of 4:4:4 are coded apart.
    pub has_separate_planes: bool,
    /// The length of a slice's frame_num.
    pub frame_number_bits: u32,
    /// How slices code their picture order count.
    pub order: OrderCount,
    /// Whether pictures may be fields.
    pub has_fields: bool,
    profile: u8,
    constraints: u8,
    level: u8,
    /// The bit depths of luma and chroma, less 8.
    depth_codes: [u32; 2],
    /// Width and height in macroblocks, less 1.
    size_codes: [u32; 2],
}

/// How slices code their picture order count.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OrderCount {
    /// Type 0: by so many of its low bits.
    LowBits(u32),
    /// Type 1: by their distance from a cycle.
    Deltas,
    /// Type 1 with distances that are always zero, and left out.
    Cycle,
    /// Type 2: pictures are shown in the order of their decoding.
    AsDecoded,
}

impl SpsStart {
    /// Reads from behind the header of the NAL unit. `None`: it is damaged.
    pub fn read(bits: &mut Rbsp<'_>) -> Option<Self> {
        let [_, profile, constraints, level] = bits.bits(24)?.to_be_bytes();
        let id = bits.ue()?;

        let is_high = HIGH_PROFILES.contains(&profile);
        let chroma = if is_high { u8::try_from(bits.ue_max(3)?).ok()? } else { 1 };
        let has_separate_planes = bits.flag_if(chroma == 3)?;
        let depth_codes = if is_high { [bits.ue()?, bits.ue()?] } else { [0, 0] };
        bits.flag_if(is_high)?;
        if bits.flag_if(is_high)? {
            skip_scaling_matrix(bits, if chroma == 3 { 12 } else { 8 })?;
        }

        let frame_number_bits = bits.ue()?.saturating_add(4);
        let order = order_count(bits)?;
        bits.ue()?;
        bits.flag()?;
        let size_codes = [bits.ue()?, bits.ue()?];
        let has_fields = !bits.flag()?;
        Some(Self {
            id,
            chroma,
            has_separate_planes,
            frame_number_bits,
            order,
            has_fields,
            profile,
            constraints,
            level,
            depth_codes,
            size_codes,
        })
    }

    /// Reads on through the cropping, and returns width and height in pixels.
    fn cropped_size(&self, bits: &mut Rbsp<'_>) -> Option<(u32, u32)> {
        let pixels = |code: u32| (code < SIDE_MAX / 16).then(|| (code + 1) * 16);
        let fields = if self.has_fields { 2 } else { 1 };
        let mut width = pixels(self.size_codes[0])?;
        let mut height = pixels(self.size_codes[1])? * fields;

        bits.skip(u32::from(self.has_fields) + 1)?;
        if bits.flag()? {
            let [left, right, top, bottom] = [bits.ue()?, bits.ue()?, bits.ue()?, bits.ue()?];
            let step_x = if matches!(self.chroma, 1 | 2) { 2 } else { 1 };
            let step_y = if self.chroma == 1 { 2 * fields } else { fields };
            width = width.checked_sub(left.checked_add(right)?.checked_mul(step_x)?)?;
            height = height.checked_sub(top.checked_add(bottom)?.checked_mul(step_y)?)?;
        }
        (width > 0 && height > 0 && height <= SIDE_MAX).then_some((width, height))
    }
}

/// Section 7.3.2.1.1.1. Each list ends early when its running value reaches 0.
fn skip_scaling_matrix(bits: &mut Rbsp<'_>, lists: u32) -> Option<()> {
    for list in 0..lists {
        let mut left = if list < 6 { 16 } else { 64 };
        let mut scale: u32 = if bits.flag()? { 8 } else { 0 };
        while left > 0 && scale != 0 {
            // A signed code, modulo 256.
            let code = bits.ue()?;
            let delta = if code % 2 == 1 { code.div_ceil(2) } else { (code / 2).wrapping_neg() };
            scale = scale.wrapping_add(delta) % 256;
            left -= 1;
        }
    }
    Some(())
}

fn order_count(bits: &mut Rbsp<'_>) -> Option<OrderCount> {
    match bits.ue_max(2)? {
        0 => Some(OrderCount::LowBits(bits.ue()?.saturating_add(4))),
        1 => {
            let is_always_zero = bits.flag()?;
            bits.skip_codes(2)?;
            let cycle = bits.ue_max(255)?;
            bits.skip_codes(cycle)?;
            Some(if is_always_zero { OrderCount::Cycle } else { OrderCount::Deltas })
        }
        _ => Some(OrderCount::AsDecoded),
    }
}

/// max_num_reorder_frames, which stands at the end of the usability information (E.1.1).
fn reorder_max(bits: &mut Rbsp<'_>) -> Option<u8> {
    if bits.usability_until_transfer()?.is_some() {
        bits.skip(8)?;
    }

    // The place of chroma samples, the timing, and the models of the decoder's buffers.
    bits.skip_flagged_codes(2)?;
    if bits.flag()? {
        bits.skip(65)?;
    }
    let buffers = [skip_buffer_model(bits)?, skip_buffer_model(bits)?];
    bits.skip(u32::from(buffers.contains(&true)) + 1)?;

    let has_restrictions = bits.flag()?;
    has_restrictions.then_some(())?;
    bits.flag()?;
    bits.skip_codes(4)?;
    u8::try_from(bits.ue_max(16)?).ok()
}

/// Skips the HRD parameters (E.1.2); returns whether they were present.
fn skip_buffer_model(bits: &mut Rbsp<'_>) -> Option<bool> {
    if !bits.flag()? {
        return Some(false);
    }
    let buffers = bits.ue_max(31)? + 1;
    bits.skip(8)?;
    for _ in 0..buffers {
        bits.skip_codes(2)?;
        bits.flag()?;
    }
    bits.skip(20)?;
    Some(true)
}
