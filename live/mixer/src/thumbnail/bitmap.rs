//! RGBA pixels: converted from a decoded frame, scaled and turned upright.

use ffmpeg_next::{
    Error,
    frame::Video as RawFrame,
    software::scaling::{Context as Scaler, Flags},
    util::format::Pixel,
};
use platform_formats::{CodePoints, Orientation, Size};

use super::colour;

/// Pixels of a frame with transparency that is copied at its full size, to be scaled without
/// fringes. In a larger one they are too thin to see.
const COPIED_PIXELS_MAX: u64 = 12 << 20;
/// The chroma of grey.
const NEUTRAL: u8 = 128;

/// An image in rows without padding.
#[derive(Clone)]
pub(super) struct Bitmap {
    pub(super) size: Size,
    pub(super) pixels: Vec<[u8; 4]>,
}

impl Bitmap {
    /// Scales a frame of any format to `size`.
    pub(super) fn of(frame: &RawFrame, colours: CodePoints, size: Size) -> Result<Self, Error> {
        let format = colour::format_name(frame);
        let components = frame.format().descriptor().map_or(0, |format| format.nb_components());
        let has_alpha = matches!(components, 2 | 4) || format == "pal8";
        let whole = Size { width: frame.width(), height: frame.height() };

        if has_alpha && whole.pixels() <= COPIED_PIXELS_MAX {
            Self::by_scaler(frame, whole)?.scaled(size)
        } else if format.starts_with("yuv") && !has_alpha {
            Self::of_ycbcr(frame, colours, size)
        } else if format.starts_with("gray") {
            Self::of_luma(frame, colours, size)
        } else {
            Self::by_scaler(frame, size)
        }
    }

    /// Scales the first plane of a frame to `size`, as grey.
    pub(super) fn of_luma(
        frame: &RawFrame,
        colours: CodePoints,
        size: Size,
    ) -> Result<Self, Error> {
        let planes = scale(frame, planar_format(frame), size)?;
        let colours = CodePoints { matrix: colour::MATRIX_BT709, ..colours };
        let pixels =
            samples::<1>(&planes, 0).map(|[y]| colour::to_rgba(colours, [y, NEUTRAL, NEUTRAL]));
        Ok(Self { size, pixels: pixels.collect() })
    }

    fn of_ycbcr(frame: &RawFrame, mut colours: CodePoints, size: Size) -> Result<Self, Error> {
        // RGB is never subsampled, but some encoders leave the matrix at its number, zero.
        if colours.matrix == 0 && !colour::format_name(frame).contains("444") {
            colours.matrix = colour::UNSPECIFIED;
        }
        let planes = scale(frame, planar_format(frame), size)?;
        let [y, u, v] = [0, 1, 2].map(|plane| samples::<1>(&planes, plane));
        let pixels = y.zip(u).zip(v).map(|(([y], [u]), [v])| colour::to_rgba(colours, [y, u, v]));
        Ok(Self { size, pixels: pixels.collect() })
    }

    fn by_scaler(frame: &RawFrame, size: Size) -> Result<Self, Error> {
        Ok(Self { size, pixels: samples(&scale(frame, Pixel::RGBA, size)?, 0).collect() })
    }

    pub(super) fn transparent(size: Size) -> Self {
        Self { size, pixels: vec![[0; 4]; size.width as usize * size.height as usize] }
    }

    pub(super) fn scaled(&self, size: Size) -> Result<Self, Error> {
        if size == self.size {
            return Ok(self.clone());
        }
        if self.is_opaque() {
            return Self::by_scaler(&self.to_frame(), size);
        }

        // Weighted by alpha, the hidden colour of transparent pixels does not bleed into edges.
        let mut weighted = self.clone();
        weighted.map_colours(|value, alpha| (value * alpha + 127) / 255);
        let mut scaled = Self::by_scaler(&weighted.to_frame(), size)?;
        scaled.divide_by_alpha();
        Ok(scaled)
    }

    /// Turns premultiplied colours into plain ones.
    pub(super) fn divide_by_alpha(&mut self) {
        self.map_colours(|value, alpha| (value * 255 + alpha / 2).checked_div(alpha).unwrap_or(0));
    }

    /// Replaces each colour channel by a function of it and its pixel's alpha.
    fn map_colours(&mut self, map: impl Fn(u16, u16) -> u16) {
        for [colours @ .., alpha] in &mut self.pixels {
            for value in colours {
                *value = u8::try_from(map((*value).into(), (*alpha).into())).unwrap_or(u8::MAX);
            }
        }
    }

    /// Takes the transparency from a grey image of the same size.
    pub(super) fn set_alpha(&mut self, mask: &Self) {
        for ([.., alpha], [grey, ..]) in self.pixels.iter_mut().zip(&mask.pixels) {
            *alpha = *grey;
        }
    }

    /// Copies `other` to a position, as far as it lies within this image.
    pub(super) fn draw(&mut self, other: &Self, left: i64, top: i64) {
        let outside = |at: i64| usize::try_from(-at).unwrap_or(0);
        let inside = |at: i64| usize::try_from(at).unwrap_or(0);
        let rows = other.pixels.chunks(other.size.width as usize).skip(outside(top));
        let targets = self.pixels.chunks_mut(self.size.width as usize).skip(inside(top));
        for (target, row) in targets.zip(rows) {
            let pairs = target.iter_mut().skip(inside(left)).zip(row.iter().skip(outside(left)));
            pairs.for_each(|(target, pixel)| *target = *pixel);
        }
    }

    pub(super) fn upright(&self, orientation: Orientation) -> Self {
        let size = orientation.upright(self.size);
        let pixel = |x, y| {
            let (x, y) = orientation.stored_position(size, x, y);
            self.pixels.get((y * self.size.width + x) as usize).copied().unwrap_or_default()
        };
        let pixels = (0..size.height).flat_map(|y| (0..size.width).map(move |x| pixel(x, y)));
        Self { size, pixels: pixels.collect() }
    }

    pub(super) fn is_opaque(&self) -> bool {
        // Scaling may round an opaque pixel down.
        self.pixels.iter().all(|[.., alpha]| *alpha >= u8::MAX - 1)
    }

    /// In the format of JPEG. The encoder's own, faster conversion tints the last of an odd number
    /// of columns.
    pub(super) fn to_ycbcr(&self) -> Result<RawFrame, Error> {
        scale(&scale(&self.to_frame(), Pixel::YUVJ444P, self.size)?, Pixel::YUVJ420P, self.size)
    }

    pub(super) fn to_frame(&self) -> RawFrame {
        let mut frame = RawFrame::new(Pixel::RGBA, self.size.width, self.size.height);
        let stride = frame.stride(0);
        let rows = self.pixels.chunks(self.size.width as usize);
        for (into, row) in frame.data_mut(0).chunks_mut(stride).zip(rows) {
            into.iter_mut().zip(row.as_flattened()).for_each(|(into, byte)| *into = *byte);
        }
        frame
    }
}

fn scale(frame: &RawFrame, to: Pixel, size: Size) -> Result<RawFrame, Error> {
    let how = Flags::BICUBIC | Flags::FULL_CHR_H_INT | Flags::ACCURATE_RND;
    let mut scaled = RawFrame::empty();
    Scaler::get(frame.format(), frame.width(), frame.height(), to, size.width, size.height, how)?
        .run(frame, &mut scaled)?;
    Ok(scaled)
}

/// The pixels of a plane that is not subsampled, of `N` bytes each.
fn samples<const N: usize>(frame: &RawFrame, plane: usize) -> impl Iterator<Item = [u8; N]> {
    let rows = frame.data(plane).chunks(frame.stride(plane));
    rows.flat_map(|row| row.as_chunks().0.iter().take(frame.width() as usize).copied())
}

/// The format with full planes of 8 bits to which the scaler converts without changing the range.
fn planar_format(frame: &RawFrame) -> Pixel {
    match colour::format_name(frame) {
        name if name.starts_with("gray") => Pixel::GRAY8,
        name if name.starts_with("yuvj") => Pixel::YUVJ444P,
        _ => Pixel::YUV444P,
    }
}
