//! Video compositor: draws each tile's video or name, redrawing only tiles that changed.
//!
//! Buffers go to the encoder without a copy and are then reused: an [`OutputFrame`] remembers its
//! contents.

use std::rc::Rc;

use ffmpeg_next::{
    Error,
    frame::Video as Decoded,
    software::scaling::{Context, Flags},
    util::format::Pixel,
};
use live_core::mix::{Area, Crop, Mask, Scene, Surface, Tile, VideoFrame, even};
use proto::egress::{Canvas, Colour, Fit};

use crate::{
    appearance::{Colours, display_size},
    decode::view,
    image::Images,
    interlude::Still,
    overlays::{Overlays, WHITE},
    text::Fonts,
};

/// Background of the name of a participant without video.
const PLACEHOLDER: Colour = Colour { red: 45, green: 48, blue: 54 };
/// Lower boxes have no room for a name.
const NAMED_HEIGHT_MIN: u32 = 80;

/// A decoded frame and its number: another number is another frame.
pub(crate) type NumberedFrame<'a> = Option<(u64, &'a Decoded)>;

/// A frame for the encoder, and what was painted on it last.
pub(crate) struct OutputFrame {
    /// The frame, in the canvas's format.
    pub(crate) frame: Decoded,
    /// For which arrangement it was painted; 0: for none.
    round: u32,
    /// What each box shows: the frame's number; `None` inside: the name alone. `None`: nothing
    /// yet.
    shown: Vec<Option<Option<u64>>>,
    /// Saved pixels beneath the overlays.
    covered: Vec<(VideoFrame, Area)>,
}

impl OutputFrame {
    /// An empty one of even sides.
    pub(crate) fn new(width: u32, height: u32) -> Self {
        let frame = Decoded::new(Pixel::YUV420P, width, height);
        Self { frame, round: 0, shown: Vec::new(), covered: Vec::new() }
    }

    /// Remembers what is in an area until the output frame is painted on again.
    pub(crate) fn keep(&mut self, area: &Area) {
        let under = view(&self.frame).map(|view| VideoFrame::of(&view, area));
        self.covered.extend(under.map(|under| (under, *area)));
    }

    fn uncover(&mut self) {
        while let Some((under, area)) = self.covered.pop() {
            self.copy(&under.view(), (0, 0), &area);
        }
    }
}

impl Surface for OutputFrame {
    fn plane_mut(&mut self, plane: usize) -> (&mut [u8], usize) {
        let stride = self.frame.stride(plane);
        (self.frame.data_mut(plane), stride)
    }
}

/// Composites a scene into output frames.
pub(crate) struct Compositor {
    size: (u32, u32),
    fonts: Rc<Fonts>,
    surround: Overlays,
    /// What that was made of.
    around: Option<(Canvas, u32)>,
    boxes: Vec<TileState>,
    overlaps: bool,
    /// The scene's version that boxes are for.
    arranged: Option<u32>,
    /// Counts arrangements, from 1.
    round: u32,
}

/// What is kept for a box.
struct TileState {
    name: Mask,
    scaler: Option<Scaler>,
}

impl Compositor {
    /// For a canvas of this size.
    pub(crate) fn new(size: (u32, u32), fonts: Rc<Fonts>) -> Self {
        let surround = Overlays::new(size, &Canvas::default(), &Images::default(), &fonts);
        Self {
            size,
            fonts,
            surround,
            around: None,
            boxes: Vec::new(),
            overlaps: false,
            arranged: None,
            round: 1,
        }
    }

    /// Resets the tiles if the scene, background or overlays changed.
    pub(crate) fn arrange(&mut self, scene: &Scene, canvas: &Canvas, images: &Images) {
        let around = Some((canvas.clone(), images.version));
        if self.around != around {
            self.surround = Overlays::new(self.size, canvas, images, &self.fonts);
            self.around = around;
        } else if self.arranged == Some(scene.version) {
            return;
        }
        self.arranged = Some(scene.version);
        self.round = self.round.wrapping_add(1).max(1);
        self.overlaps = scene.overlaps();
        let name = |tile: &Tile| self.name(tile, canvas.names);
        self.boxes =
            scene.tiles.iter().map(|tile| TileState { name: name(tile), scaler: None }).collect();
    }

    /// Paints on an output frame what is new to it. `frames` finds what a box is to show.
    pub(crate) fn paint<'a>(
        &mut self,
        scene: &Scene,
        still: Option<Still<'_>>,
        frames: impl Fn(&Tile) -> NumberedFrame<'a>,
        sheet: &mut OutputFrame,
    ) {
        let is_fresh = sheet.round != self.round;
        if is_fresh {
            self.paint_background(still, sheet);
            sheet.round = self.round;
            sheet.covered.clear();
            sheet.shown.clear();
            sheet.shown.resize(scene.tiles.len(), None);
        }
        let number = |tile: &Tile| frames(tile).map(|(number, _)| number);
        let mut pairs = scene.tiles.iter().zip(&sheet.shown);
        let is_new = pairs.any(|(tile, shown)| *shown != Some(number(tile)));
        if !is_fresh && !is_new {
            return;
        }
        sheet.uncover();
        let mut all_shown = std::mem::take(&mut sheet.shown);
        for ((tile, painted), shown) in scene.tiles.iter().zip(&mut self.boxes).zip(&mut all_shown)
        {
            let frame = frames(tile);
            let wanted = Some(frame.map(|(number, _)| number));
            // Boxes that lie over one another are painted together, from the lowest up.
            if *shown != wanted || is_new && self.overlaps {
                match frame {
                    Some(frame) => painted.paint(tile, frame, &self.surround.background, sheet),
                    None => paint_name(&self.fonts, tile, sheet),
                }
                *shown = wanted;
            }
        }
        sheet.shown = all_shown;
        self.surround.cover(sheet);
    }

    fn paint_background(&self, still: Option<Still<'_>>, sheet: &mut OutputFrame) {
        let (width, height) = self.size;
        let area = Area { x: 0, y: 0, width, height };
        let background = &self.surround.background;
        sheet.copy(&background.view(), (0, 0), &area);

        match still {
            Some(Still::Board(frame)) => {
                let identity = "".into();
                let name = String::new();
                let tile =
                    Tile { identity, name, track: None, area, z: 0, fit: Some(Fit::Contain) };
                let mut state = TileState { name: Mask::default(), scaler: None };
                state.paint(&tile, (0, frame), background, sheet);
            }
            Some(Still::PauseSign) => paint_pause_sign(&area, sheet),
            None => {}
        }
    }

    fn name(&self, tile: &Tile, is_wanted: bool) -> Mask {
        let height = even((tile.area.height / 18).max(14));
        let has_room = is_wanted && tile.area.height >= NAMED_HEIGHT_MIN;
        let width = tile.area.width.saturating_sub(height * 2);
        let name = has_room.then(|| self.fonts.line(&tile.name, height, width));
        name.unwrap_or_default()
    }
}

impl TileState {
    /// The frame, and the name over it.
    fn paint(
        &mut self,
        tile: &Tile,
        (number, frame): (u64, &Decoded),
        ground: &VideoFrame,
        sheet: &mut OutputFrame,
    ) {
        let cut = Crop::new(display_size(frame), &tile.area, tile.fit);
        if cut.area != tile.area {
            sheet.copy(&ground.view(), (tile.area.x, tile.area.y), &tile.area);
        }
        let as_it_is = (cut.width, cut.height) == (frame.width(), frame.height())
            && !Colours::after_scaling(frame).needs_conversion();
        if let Some(view) = view(frame).filter(|_| as_it_is) {
            sheet.copy(&view, (cut.x, cut.y), &cut.area);
        } else {
            match Scaler::run(&mut self.scaler, (number, frame), (cut.width, cut.height)) {
                Ok(scaled) => {
                    if let Some(view) = view(scaled) {
                        sheet.copy(&view, (cut.x, cut.y), &cut.area);
                    }
                }
                Err(error) => tracing::warn!(%error, "scaling failed"),
            }
        }
        if self.name.width > 0 {
            let (width, height) = (self.name.width, self.name.height());
            let (margin, bottom) = (even(height / 3), tile.area.y + tile.area.height);
            let label = Area {
                x: tile.area.x,
                y: bottom.saturating_sub(height + margin),
                width: (width + 2 * margin).min(tile.area.width),
                height: height + margin,
            };
            sheet.shade(&label);
            let at = (label.x + margin, label.y + even(margin / 2));
            sheet.draw_mask(&self.name, at, WHITE);
        }
    }
}

/// The name alone, in the middle.
fn paint_name(fonts: &Fonts, tile: &Tile, sheet: &mut OutputFrame) {
    sheet.fill(&tile.area, PLACEHOLDER);
    let height = even((tile.area.height / 8).max(12));
    let text = fonts.line(&tile.name, height, tile.area.width);
    let at = tile.area.centred(text.width, text.height());
    sheet.draw_mask(&text, (at.x, at.y), WHITE);
}

/// Two bars in the middle, which need no translation.
fn paint_pause_sign(area: &Area, sheet: &mut OutputFrame) {
    sheet.fill(area, PLACEHOLDER);
    let width = even(area.width.min(area.height) / 20);
    let sign = area.centred(3 * width, 4 * width);
    for x in [sign.x, sign.x + 2 * width] {
        sheet.fill(&Area { x, width, ..sign }, WHITE);
    }
}

/// Brings frames of one size and format to another size, in the canvas's format and colours.
struct Scaler {
    context: Context,
    out: Decoded,
    /// The number of the frame that `out` is: each output frame needs it once.
    number: Option<u64>,
}

impl Scaler {
    /// Scales with the scaler in `kept`, or a new one where the frame or the box changed.
    fn run<'a>(
        kept: &'a mut Option<Self>,
        (number, frame): (u64, &Decoded),
        (width, height): (u32, u32),
    ) -> Result<&'a Decoded, Error> {
        let (format, from) = (frame.format(), (frame.width(), frame.height()));
        let fits = |scaler: &Self| {
            let (input, output) = (scaler.context.input(), scaler.context.output());
            (input.format, (input.width, input.height)) == (format, from)
                && (output.width, output.height) == (width, height)
        };
        if !kept.as_ref().is_some_and(fits) {
            let (to, how) = (Pixel::YUV420P, Flags::BILINEAR);
            let context = Context::get(format, from.0, from.1, to, width, height, how)?;
            *kept = Some(Self { context, out: Decoded::empty(), number: None });
        }
        let Some(scaler) = kept else { return Err(Error::Bug) };
        if scaler.number != Some(number) {
            scaler.context.run(frame, &mut scaler.out)?;
            Colours::after_scaling(frame).convert_to_bt601(&mut scaler.out);
            scaler.number = Some(number);
        }
        Ok(&scaler.out)
    }
}

#[cfg(test)]
mod tests {
    use std::rc::Rc;

    use ffmpeg_next::{frame::Video as Decoded, util::format::Pixel};
    use live_core::mix::{Area, MixParticipants, Scene, VideoFrame};
    use proto::{
        egress::{Canvas, Fit, Layout, Region},
        id::TrackKey,
        media::{MediaKind, Source, TrackInfo},
    };

    use super::{Compositor, OutputFrame};
    use crate::{decode::view, image::Images, text::Fonts};

    /// Luma of a pixel.
    fn pixel(frame: &VideoFrame, x: usize, y: usize) -> u8 {
        let plane = frame.view().planes[0];
        plane.bytes[y * plane.stride + x]
    }

    #[test]
    fn the_upper_box_stays_on_top_and_text_is_not_painted_twice() {
        let mut participants = MixParticipants::default();
        for (who, key) in [("below", 1), ("above", 2)] {
            participants.publish(TrackInfo {
                track: TrackKey(key),
                identity: who.into(),
                kind: MediaKind::Video,
                source: Source::Camera,
                muted: false,
                encodings: Vec::new(),
            });
        }
        let region = |side, z| Region {
            x: 0,
            y: 0,
            width: side,
            height: side,
            z,
            fit: Fit::Cover,
            identity: None,
            source: Source::Unknown,
        };
        let layout = Layout::Custom(vec![region(10_000, 0), region(5_000, 1)]);
        let mut scene = Scene::default();
        scene.arrange(&layout, (640, 360), &participants);
        let mut painter = Compositor::new((640, 360), Rc::new(Fonts::open()));
        let canvas = Canvas { names: true, watermark: "Stoa live".into(), ..Canvas::default() };
        painter.arrange(&scene, &canvas, &Images::default());
        let [mut dark, mut light] = [(); 2].map(|()| Decoded::new(Pixel::YUV420P, 320, 180));
        for plane in 0..3 {
            dark.data_mut(plane).fill(60);
            light.data_mut(plane).fill(180);
        }
        let whole = Area { x: 0, y: 0, width: 640, height: 360 };
        let mut seen: Vec<VideoFrame> = Vec::new();
        // Two output frames take turns, as they do between compositor and encoder.
        let mut sheets = [(); 2].map(|()| OutputFrame::new(640, 360));
        for (turn, number) in [1, 1, 2, 2, 2].into_iter().enumerate() {
            let shown = |key: Option<TrackKey>| match key {
                // Only the lower one moves.
                Some(TrackKey(1)) => Some((number, &dark)),
                _ => Some((1, &light)),
            };
            let sheet = &mut sheets[turn % 2];
            painter.paint(&scene, None, |tile| shown(tile.track), sheet);
            seen.push(VideoFrame::of(&view(&sheet.frame).unwrap(), &whole));
        }
        assert_eq!((pixel(&seen[0], 20, 20), pixel(&seen[0], 400, 300)), (180, 60));
        let is_same = seen.windows(2).all(|pair| pair[0] == pair[1]);
        assert!(is_same, "nothing new, nothing else to see");
        let name = (0..120).any(|x| pixel(&seen[0], x, 345) > 150);
        let watermark = (400..640).any(|x| pixel(&seen[0], x, 16) > 150);
        assert!(name && watermark, "a name: {name}, the watermark: {watermark}");
    }
}
