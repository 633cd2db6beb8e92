//! How a decoded frame is meant to be seen: its shape and its colours. The scaler heeds neither.

use ffmpeg_next::{
    codec,
    color::{Primaries, Range, Space, TransferCharacteristic},
    frame::Video as RawFrame,
    util::format::Pixel,
};
use live_core::aspect::PixelAspect;

/// Factors have so many bits behind the point.
const FRACTION_BITS: u32 = 12;
const ONE: i32 = 1 << FRACTION_BITS;
/// How much of Cb and Cr goes into Y, Cb and Cr: where the matrix stays, and from BT.709 to BT.601.
const SAME_MATRIX: [[i32; 2]; 3] = [[0, 0], [ONE, 0], [0, ONE]];
const FROM_BT709: [[i32; 2]; 3] = [[407, 785], [4_054, -453], [-297, 4_028]];

/// The size of a frame in square pixels.
pub(crate) fn display_size(frame: &RawFrame) -> (u32, u32) {
    let ratio = frame.aspect_ratio();
    let aspect =
        PixelAspect::new(ratio.numerator().unsigned_abs(), ratio.denominator().unsigned_abs());
    (aspect.display_width(frame.width()).max(2), frame.height())
}

/// Corrects a frame that comes from a decoder. VP8 always has a limited range, but FFmpeg takes its
/// flag for clamping as a full one.
pub(crate) fn correct_range(frame: &mut RawFrame, codec: codec::Id) {
    if codec == codec::Id::VP8 {
        frame.set_color_range(Range::MPEG);
    }
}

/// What the values of YUV stand for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Colours {
    pub(crate) matrix: Space,
    pub(crate) range: Range,
    pub(crate) primaries: Primaries,
    pub(crate) transfer: TransferCharacteristic,
}

impl Colours {
    /// Those of a mix, and of most cameras in calls.
    pub(crate) const BT601: Self = Self {
        matrix: Space::SMPTE170M,
        range: Range::MPEG,
        primaries: Primaries::Unspecified,
        transfer: TransferCharacteristic::Unspecified,
    };

    /// Those of a frame once it is scaled to YUV 4:2:0.
    pub(crate) fn after_scaling(frame: &RawFrame) -> Self {
        // The scaler makes BT.601 of RGB, and limits the range of the formats that name a full one.
        let is_rgb = frame.color_space() == Space::RGB;
        let is_limited = is_rgb
            || matches!(frame.format(), Pixel::YUVJ420P | Pixel::YUVJ422P | Pixel::YUVJ444P)
            || frame.color_range() != Range::JPEG;
        Self {
            matrix: if is_rgb { Space::SMPTE170M } else { frame.color_space() },
            range: if is_limited { Range::MPEG } else { Range::JPEG },
            primaries: frame.color_primaries(),
            transfer: frame.color_transfer_characteristic(),
        }
    }

    /// Whether [`Self::convert_to_bt601`] changes anything.
    pub(crate) fn needs_conversion(self) -> bool {
        self.matrix == Space::BT709 || self.range == Range::JPEG
    }

    /// Brings a frame of YUV 4:2:0 in these colours to the matrix and the range of [`Self::BT601`].
    pub(crate) fn convert_to_bt601(self, frame: &mut RawFrame) {
        if !self.needs_conversion() {
            return;
        }
        let is_full = self.range == Range::JPEG;
        let matrix = if self.matrix == Space::BT709 { FROM_BT709 } else { SAME_MATRIX };
        let [to_luma, to_blue, to_red] =
            matrix.map(|row| row.map(|factor| if is_full { factor * 224 / 255 } else { factor }));
        let (luma_gain, black) = if is_full { (ONE * 219 / 255, 16 * ONE) } else { (ONE, 0) };

        let width = frame.plane_width(1) as usize;
        let luma_rows = frame.height() as usize;
        let mut chroma = vec![[0; 2]; width];
        for row in 0..luma_rows.div_ceil(2) {
            for ([blue, _], value) in chroma.iter_mut().zip(row_mut(frame, 1, row)) {
                *blue = i32::from(*value) - 128;
            }
            for ([_, red], value) in chroma.iter_mut().zip(row_mut(frame, 2, row)) {
                *red = i32::from(*value) - 128;
            }

            for (plane, factors) in [(1, to_blue), (2, to_red)] {
                for (value, pair) in row_mut(frame, plane, row).iter_mut().zip(&chroma) {
                    *value = rounded(128 * ONE + weigh(factors, *pair));
                }
            }
            for luma_row in 2 * row..(2 * row + 2).min(luma_rows) {
                for (values, pair) in row_mut(frame, 0, luma_row).chunks_mut(2).zip(&chroma) {
                    let offset = black + weigh(to_luma, *pair);
                    for value in values {
                        *value = rounded(i32::from(*value) * luma_gain + offset);
                    }
                }
            }
        }
    }
}

/// The plane from the beginning of a row on, as far as its stride.
fn row_mut(frame: &mut RawFrame, plane: usize, row: usize) -> &mut [u8] {
    let stride = frame.stride(plane);
    frame.data_mut(plane).get_mut(row * stride..(row + 1) * stride).unwrap_or_default()
}

const fn weigh([by_blue, by_red]: [i32; 2], [blue, red]: [i32; 2]) -> i32 {
    by_blue * blue + by_red * red
}

fn rounded(value: i32) -> u8 {
    u8::try_from(((value + ONE / 2) >> FRACTION_BITS).max(0)).unwrap_or(u8::MAX)
}

#[cfg(test)]
mod tests {
    use super::{Colours, Pixel, Range, RawFrame, Space, codec, correct_range};

    #[test]
    fn a_full_range_is_believed_of_every_codec_but_vp8() {
        for (id, range) in [(codec::Id::VP8, Range::MPEG), (codec::Id::VP9, Range::JPEG)] {
            let mut frame = RawFrame::new(Pixel::YUV420P, 6, 4);
            frame.set_color_space(Space::BT470BG);
            frame.set_color_range(Range::JPEG);
            correct_range(&mut frame, id);
            assert_eq!(Colours::after_scaling(&frame).range, range);
        }
    }

    #[test]
    fn red_stays_red_whatever_its_matrix_and_range() {
        for (matrix, range, red) in [
            (Space::BT709, Range::MPEG, [63, 102, 240]),
            (Space::BT709, Range::JPEG, [54, 99, 255]),
            (Space::SMPTE170M, Range::JPEG, [76, 85, 255]),
            (Space::Unspecified, Range::Unspecified, [81, 90, 240]),
        ] {
            let mut frame = RawFrame::new(Pixel::YUV420P, 6, 4);
            frame.set_color_space(matrix);
            frame.set_color_range(range);
            (0..3).for_each(|plane| frame.data_mut(plane).fill(red[plane]));

            Colours::after_scaling(&frame).convert_to_bt601(&mut frame);
            for (plane, last_row, last_column, expected) in
                [(0, 3, 5, 81), (1, 1, 2, 90), (2, 1, 2, 240)]
            {
                let value = frame.data(plane)[last_row * frame.stride(plane) + last_column];
                assert!(value.abs_diff(expected) <= 1, "{value} of {matrix:?} in {range:?}");
            }
        }
    }
}
