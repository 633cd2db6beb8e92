//! Logo placement.

use proto::egress::{Corner, Logo};

use super::Area;
use crate::mix::layout::even;

/// The logo's place on a canvas of `width` times `height` pixels: as wide as it is to be, in its
/// corner, with the aspect ratio of `image`. One that would be higher than the canvas is smaller.
#[must_use]
pub fn place_logo((width, height): (u32, u32), image: (u32, u32), logo: &Logo) -> Area {
    let margin = even((height / 48).max(6));
    let room = |side: u32| even(side.saturating_sub(2 * margin)).max(2);
    let (across, down) = (u64::from(image.0.max(1)), u64::from(image.1.max(1)));
    let wide = (width * u32::from(logo.width_percent) / 100).clamp(2, room(width));
    let tall = u64::from(wide) * down / across;
    let (wide, tall) = match u32::try_from(tall) {
        Ok(tall) if tall <= room(height) => (wide, tall),
        Ok(_) | Err(_) => {
            let wide = u64::from(room(height)) * across / down;
            (u32::try_from(wide).unwrap_or(2), room(height))
        }
    };
    let (wide, tall) = (even(wide).max(2), even(tall).max(2));
    let right = even(width.saturating_sub(wide + margin));
    let bottom = even(height.saturating_sub(tall + margin));
    let (x, y) = match logo.corner {
        Corner::TopLeft => (margin, margin),
        Corner::TopRight => (right, margin),
        Corner::BottomLeft => (margin, bottom),
        Corner::BottomRight => (right, bottom),
    };
    Area { x, y, width: wide, height: tall }
}
