//! Scaling and cropping of a frame into a box of another aspect ratio.

use proto::egress::Fit;

use super::Area;
use crate::mix::layout::even;

/// How a frame is scaled and cut for a box.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Crop {
    /// Width of the whole frame once scaled.
    pub width: u32,
    /// Height of the whole frame once scaled.
    pub height: u32,
    /// Left edge of what is seen of it.
    pub x: u32,
    /// Upper edge of what is seen of it.
    pub y: u32,
    /// Where that lies on the canvas.
    pub area: Area,
}

impl Crop {
    /// Fits a frame of `width` times `height` pixels into a box. Without a `fit` it covers the box
    /// unless too much would be cut off: more than about half of its width, for participants sit in
    /// the middle; or two fifths of its height, where their heads are. A shape of which less than a
    /// quarter would be seen never covers: that bounds what is scaled.
    #[must_use]
    pub fn new((width, height): (u32, u32), area: &Area, fit: Option<Fit>) -> Self {
        let (width, height) = (u64::from(width.max(1)), u64::from(height.max(1)));
        let (across, down) = (u64::from(area.width), u64::from(area.height));
        let (wider, taller) = (across * height, down * width);
        let (least, most) = (wider.min(taller), wider.max(taller));
        let fit = match fit {
            _ if least * 4 < most => Fit::Contain,
            // A little less than half, because widths of cameras are rounded.
            None if wider < taller && least * 20 < most * 9 => Fit::Contain,
            None if wider > taller && least * 5 < most * 3 => Fit::Contain,
            None => Fit::Cover,
            Some(fit) => fit,
        };
        let up = |side: u64| even(u32::try_from(side + 1).unwrap_or(2)).max(2);
        let by_width = (wider > taller) == (fit == Fit::Cover);
        let (scaled_width, scaled_height) = if by_width {
            (area.width, up((across * height).div_ceil(width)))
        } else {
            (up((down * width).div_ceil(height)), area.height)
        };
        match fit {
            Fit::Contain => {
                let (width, height) =
                    (scaled_width.min(area.width), scaled_height.min(area.height));
                Self { width, height, x: 0, y: 0, area: area.centred(width, height) }
            }
            Fit::Cover => {
                // A frame that is hardly larger is cut rather than scaled.
                let as_it_is = (width >= across && height >= down)
                    && width * 32 <= u64::from(scaled_width) * 33
                    && height * 32 <= u64::from(scaled_height) * 33;
                let scaled = (scaled_width.max(area.width), scaled_height.max(area.height));
                let (width, height) = match (u32::try_from(width), u32::try_from(height)) {
                    (Ok(width), Ok(height)) if as_it_is => (width, height),
                    _ => scaled,
                };
                let (x, y) = (even((width - area.width) / 2), even((height - area.height) / 2));
                Self { width, height, x, y, area: *area }
            }
        }
    }
}
