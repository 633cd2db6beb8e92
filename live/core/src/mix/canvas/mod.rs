//! Compositing canvas and drawing primitives.
//!
//! The format is 8-bit planar YUV 4:2:0 in BT.601 limited range. WebRTC cameras send the same, so
//! most frames are copied without conversion.

mod crop;
mod logo;

pub use crop::Crop;
pub use logo::place_logo;
use proto::egress::Colour;

use super::Area;

/// Chroma subsampling of each plane, as a shift.
const SHIFTS: [u32; 3] = [0, 1, 1];

/// One borrowed plane of a frame.
#[derive(Clone, Copy, Debug)]
pub struct Plane<'a> {
    /// Its rows, one after another.
    pub bytes: &'a [u8],
    /// From one row to the next, in bytes.
    pub stride: usize,
}

/// A borrowed frame, such as one in a decoder's memory.
#[derive(Clone, Copy, Debug)]
pub struct FrameView<'a> {
    /// Y, Cb and Cr.
    pub planes: [Plane<'a>; 3],
}

/// An alpha mask, such as a line of text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Mask {
    /// Pixels in a row.
    pub width: u32,
    /// 0 covers nothing, 255 all; row by row.
    pub coverage: Vec<u8>,
}

impl Mask {
    /// Rows.
    #[must_use]
    pub fn height(&self) -> u32 {
        u32::try_from(self.coverage.len()).unwrap_or(0) / self.width.max(1)
    }

    /// Scales the opacity to `percent`.
    pub fn fade(&mut self, percent: u8) {
        for cover in &mut self.coverage {
            *cover = mix(0, *cover, u8::try_from(u32::from(percent) * 255 / 100).unwrap_or(255));
        }
    }

    /// The rows that a plane has, of which it takes every pixel that it has.
    fn rows(&self, shift: u32) -> impl Iterator<Item = &[u8]> {
        self.coverage.chunks(self.width.max(1) as usize).step_by(1 << shift)
    }
}

/// An image with alpha, such as a logo.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ImageOverlay {
    /// The colour planes.
    pub image: VideoFrame,
    /// The opacity of each pixel.
    pub alpha: Mask,
}

impl ImageOverlay {
    /// From an image that was premultiplied by alpha before scaling: otherwise the colours of
    /// transparent pixels would bleed into its edges.
    #[must_use]
    pub fn from_premultiplied(mut image: VideoFrame, alpha: Mask) -> Self {
        for plane in 0..SHIFTS.len() {
            let (shift, black) = (shift(plane), if plane == 0 { 16 } else { 128 });
            let (bytes, stride) = image.plane_mut(plane);
            for (row, covers) in bytes.chunks_mut(stride.max(1)).zip(alpha.rows(shift)) {
                for (pixel, cover) in row.iter_mut().zip(covers.iter().step_by(1 << shift)) {
                    let colour = (i32::from(*pixel) - black) * 255 / i32::from(*cover).max(1);
                    *pixel = u8::try_from((colour + black).clamp(0, 255)).unwrap_or(u8::MAX);
                }
            }
        }
        Self { image, alpha }
    }

    /// What lies in an area of it.
    #[must_use]
    pub fn part(&self, area: &Area) -> Self {
        let (from, to) = (area.x as usize, (area.x + area.width) as usize);
        let rows = self.alpha.rows(0).skip(area.y as usize).take(area.height as usize);
        let coverage = rows.flat_map(|row| row.get(from..to).unwrap_or_default()).copied();
        let alpha = Mask { width: area.width, coverage: coverage.collect() };
        Self { image: VideoFrame::of(&self.image.view(), area), alpha }
    }
}

/// An owned frame.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct VideoFrame {
    width: u32,
    planes: [Vec<u8>; 3],
}

impl VideoFrame {
    /// A black frame of even sides.
    #[must_use]
    pub fn new(width: u32, height: u32) -> Self {
        let size = |shift: u32| ((width >> shift) * (height >> shift)) as usize;
        let [black, grey, _] = yuv(Colour::default());
        Self { width, planes: [vec![black; size(0)], vec![grey; size(1)], vec![grey; size(1)]] }
    }

    /// Borrows the frame.
    #[must_use]
    pub fn view(&self) -> FrameView<'_> {
        let stride = |shift: u32| (self.width >> shift) as usize;
        let [luma, blue, red] = &self.planes;
        let plane = |bytes, shift| Plane { bytes, stride: stride(shift) };
        FrameView { planes: [plane(luma, 0), plane(blue, 1), plane(red, 1)] }
    }

    /// What lies in an area of another frame, such as to be copied back later.
    #[must_use]
    pub fn of(view: &FrameView<'_>, area: &Area) -> Self {
        let mut out = Self::new(area.width, area.height);
        out.copy(view, (area.x, area.y), &Area { x: 0, y: 0, ..*area });
        out
    }
}

impl Surface for VideoFrame {
    fn plane_mut(&mut self, plane: usize) -> (&mut [u8], usize) {
        let stride = (self.width >> shift(plane)) as usize;
        (self.planes.get_mut(plane).map(Vec::as_mut_slice).unwrap_or_default(), stride)
    }
}

/// A drawing target: an owned frame, or an encoder's input buffer.
pub trait Surface {
    /// The rows of a plane one after another, and how many bytes lie between the beginnings of two.
    fn plane_mut(&mut self, plane: usize) -> (&mut [u8], usize);

    /// Copies what lies in `view` at `x`, `y` (both even) and to the right and below into an area.
    fn copy(&mut self, view: &FrameView<'_>, (x, y): (u32, u32), to: &Area) {
        for (plane, from) in view.planes.iter().enumerate() {
            let shift = shift(plane);
            let (x, y) = ((x >> shift) as usize, (y >> shift) as usize);
            let source = from.bytes.chunks(from.stride.max(1)).skip(y);
            for (row, source) in rows(self.plane_mut(plane), shift, to).zip(source) {
                if let Some(source) = source.get(x..x + row.len()) {
                    row.copy_from_slice(source);
                }
            }
        }
    }

    /// Fills an area.
    fn fill(&mut self, area: &Area, colour: Colour) {
        for (plane, value) in yuv(colour).into_iter().enumerate() {
            rows(self.plane_mut(plane), shift(plane), area).for_each(|row| row.fill(value));
        }
    }

    /// Darkens an area to two fifths, so that white text can be read on it.
    fn shade(&mut self, area: &Area) {
        for row in rows(self.plane_mut(0), 0, area) {
            row.iter_mut().for_each(|pixel| *pixel = mix(*pixel, 16, 153));
        }
    }

    /// Paints with a colour where `mask` covers, its upper left corner at `x`, `y` (both even).
    fn draw_mask(&mut self, mask: &Mask, (x, y): (u32, u32), colour: Colour) {
        let area = Area { x, y, width: mask.width, height: mask.height() };
        for (plane, value) in yuv(colour).into_iter().enumerate() {
            let shift = shift(plane);
            for (row, covers) in rows(self.plane_mut(plane), shift, &area).zip(mask.rows(shift)) {
                for (pixel, cover) in row.iter_mut().zip(covers.iter().step_by(1 << shift)) {
                    *pixel = mix(*pixel, value, *cover);
                }
            }
        }
    }

    /// Alpha-blends an image, its upper left corner at `x`, `y` (both even).
    fn blend(&mut self, sticker: &ImageOverlay, (x, y): (u32, u32)) {
        let ImageOverlay { image, alpha } = sticker;
        let area = Area { x, y, width: alpha.width, height: alpha.height() };
        for (plane, from) in image.view().planes.into_iter().enumerate() {
            let shift = shift(plane);
            let source = from.bytes.chunks(from.stride.max(1)).zip(alpha.rows(shift));
            for (row, (source, covers)) in rows(self.plane_mut(plane), shift, &area).zip(source) {
                let covers = covers.iter().step_by(1 << shift);
                for ((pixel, over), cover) in row.iter_mut().zip(source).zip(covers) {
                    *pixel = mix(*pixel, *over, *cover);
                }
            }
        }
    }
}

/// The part of each row of a plane that lies in an area; rows that lack a part of it are left out.
fn rows<'a>(
    (bytes, stride): (&'a mut [u8], usize),
    shift: u32,
    area: &Area,
) -> impl Iterator<Item = &'a mut [u8]> + use<'a> {
    let from = (area.x >> shift) as usize;
    let to = from + (area.width >> shift) as usize;
    let rows = bytes.chunks_exact_mut(stride.max(1)).skip((area.y >> shift) as usize);
    rows.take((area.height >> shift) as usize).filter_map(move |row| row.get_mut(from..to))
}

fn shift(plane: usize) -> u32 {
    SHIFTS.get(plane).copied().unwrap_or(0)
}

/// `from` where `cover` is 0, `to` where it is 255.
fn mix(from: u8, to: u8, cover: u8) -> u8 {
    let (from, to, cover) = (u32::from(from), u32::from(to), u32::from(cover));
    u8::try_from((from * (255 - cover) + to * cover + 127) / 255).unwrap_or(u8::MAX)
}

/// A colour by BT.601 in its limited range.
fn yuv(Colour { red, green, blue }: Colour) -> [u8; 3] {
    let (red, green, blue) = (i32::from(red), i32::from(green), i32::from(blue));
    let plane = |r: i32, g: i32, b: i32, base: i32| {
        let value = ((r * red + g * green + b * blue + 128) >> 8) + base;
        u8::try_from(value.clamp(0, 255)).unwrap_or(u8::MAX)
    };
    [plane(66, 129, 25, 16), plane(-38, -74, 112, 128), plane(112, -94, -18, 128)]
}
