//! Background and overlays of the canvas, rendered only when their settings change.

use ffmpeg_next::{Error, frame::Video as Decoded};
use live_core::mix::{Area, Crop, ImageOverlay, Mask, Surface as _, VideoFrame, even, place_logo};
use proto::egress::{Canvas, Colour, Fit, Logo};

use crate::{
    compositor::OutputFrame,
    image::{Images, to_overlay},
    text::Fonts,
};

/// Of all text.
pub(crate) const WHITE: Colour = Colour { red: 255, green: 255, blue: 255 };

/// The background and the overlays.
pub(crate) struct Overlays {
    /// The canvas without tiles.
    pub(crate) background: VideoFrame,
    over: Vec<(Overlay, Area)>,
}

/// An overlay above all tiles.
enum Overlay {
    Text(Mask),
    Logo(ImageOverlay),
}

impl Overlays {
    /// Renders them for a canvas of this size; missing images are skipped.
    pub(crate) fn new(size: (u32, u32), canvas: &Canvas, images: &Images, fonts: &Fonts) -> Self {
        let (width, height) = size;
        let whole = Area { x: 0, y: 0, width, height };
        let mut background = VideoFrame::new(width, height);
        background.fill(&whole, canvas.background);
        let mut over = Vec::new();
        let backdrop = canvas.backdrop.as_deref().and_then(|name| images.get(name));
        if let Some(image) = backdrop {
            log(fill(&mut background, &whole, image));
        }
        if let Some(logo) = &canvas.logo
            && let Some(image) = images.get(&logo.image)
        {
            over.extend(log(self::logo(size, logo, image)));
        }
        let line = (height / 24).max(12);
        let text = fonts.line(&canvas.watermark, line, width.saturating_sub(line));
        if text.width > 0 {
            let x = even(width.saturating_sub(text.width + line / 2));
            let area = Area { x, y: even(line / 2), width: text.width, height: text.height() };
            over.push((Overlay::Text(text), area));
        }
        Self { background, over }
    }

    /// Draws the overlays on a frame, which saves the pixels beneath.
    pub(crate) fn cover(&self, sheet: &mut OutputFrame) {
        for (over, area) in &self.over {
            sheet.keep(area);
            match over {
                Overlay::Text(text) => sheet.draw_mask(text, (area.x, area.y), WHITE),
                Overlay::Logo(logo) => sheet.blend(logo, (area.x, area.y)),
            }
        }
    }
}

/// Fills the canvas with an image; what stands out is cut off, unless that would be most of it.
fn fill(ground: &mut VideoFrame, whole: &Area, image: &Decoded) -> Result<(), Error> {
    let cut = Crop::new((image.width(), image.height()), whole, Some(Fit::Cover));
    let scaled = to_overlay(image, (even(cut.width), even(cut.height)))?;
    let seen = Area { x: cut.x, y: cut.y, ..cut.area };
    ground.blend(&scaled.part(&seen), (cut.area.x, cut.area.y));
    Ok(())
}

fn logo(size: (u32, u32), logo: &Logo, image: &Decoded) -> Result<(Overlay, Area), Error> {
    let area = place_logo(size, (image.width(), image.height()), logo);
    let mut sticker = to_overlay(image, (area.width, area.height))?;
    sticker.alpha.fade(logo.opacity_percent);
    Ok((Overlay::Logo(sticker), area))
}

fn log<T>(made: Result<T, Error>) -> Option<T> {
    made.inspect_err(|error| tracing::warn!(%error, "scaling failed")).ok()
}
