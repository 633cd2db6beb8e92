//! Rules over the measurements of single frames.
//!
//! One cause gives one finding: a fault that explains a measurement makes the others unsure.

use crate::inspect::{
    catalogue::Kind,
    episodes::{Episodes, Evidence, Verdict},
};

/// The most that four fifths of a plane's values spread in a picture of one colour.
const SOLID_SPREAD_MAX: f64 = 4.0;
/// Key frames change a still picture by up to this mean difference of luma.
const KEY_FRAME_DIFFERENCE_MAX: f64 = 2.5;
/// A picture with brighter pixels is not dark: it may be white text on black.
const DARK_LUMA_MAX: f64 = 200.0;
/// A picture with darker pixels is not too bright: it may be a document.
const BRIGHT_LUMA_MIN: f64 = 80.0;
/// Less of the picture than this inside the edges is a title or a logo.
const CONTENT_SHARE_MIN: f64 = 0.25;

/// The measurements of a frame. Luma is from 16 to 235.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Picture {
    /// Width and height of the frame.
    pub(crate) size: [f64; 2],
    pub(crate) luma_min: f64,
    pub(crate) luma_mean: f64,
    pub(crate) luma_max: f64,
    /// From the 10th to the 90th percentile, in the plane where that is most.
    pub(crate) spread: f64,
    /// The mean difference of luma from the last frame that was measured.
    pub(crate) difference: f64,
    /// The width of edges in its sharpest quarter, in pixels; NaN without edges.
    pub(crate) edge_width: f64,
    /// How many more of 100 pixels step at the borders of 8 x 8 blocks than elsewhere.
    pub(crate) block_steps: f64,
    /// The standard deviation of noise in its smoothest parts.
    pub(crate) noise: f64,
    /// Left, top, right and bottom of what is inside black edges, from 0 to 1.
    pub(crate) inside_black: [f64; 4],
    /// The same for white edges.
    pub(crate) inside_white: [f64; 4],
}

/// What is remembered from frame to frame.
#[derive(Debug, Default)]
pub(crate) struct PictureRules {
    /// The time of the last frame, if the next can be compared with it.
    last_at: Option<f64>,
}

impl PictureRules {
    /// The next frame is not compared with the last.
    pub(crate) const fn interrupt(&mut self) {
        self.last_at = None;
    }

    pub(crate) fn judge(&mut self, at: f64, picture: &Picture, episodes: &mut Episodes) {
        let limit = |kind| episodes.settings.threshold(kind);
        let time = at..at + episodes.settings.interval;
        let range = picture.luma_max - picture.luma_min;
        let is_solid = picture.spread <= SOLID_SPREAD_MAX && range <= limit(Kind::SolidColorScreen);
        let solid = if is_solid { Verdict::Holds(colour(picture)) } else { Verdict::Clear };
        let dark = Verdict::of(limit(Kind::LowLighting) - picture.luma_mean, 8.0)
            .unless(is_solid || picture.luma_max > DARK_LUMA_MAX);
        let bright = Verdict::of(picture.luma_mean - limit(Kind::HighLighting), 8.0)
            .unless(is_solid || picture.luma_min < BRIGHT_LUMA_MIN);
        let is_washed_out = is_solid || dark.holds() || bright.holds();
        let noise = Verdict::of(picture.noise - limit(Kind::Noise), 2.0).unless(is_solid);
        let blocks =
            Verdict::of(picture.block_steps - limit(Kind::Mosaic), 10.0).unless(is_washed_out);
        let blur = Verdict::of(picture.edge_width - limit(Kind::Blur), 1.0)
            .unless(is_washed_out || blocks.holds());
        let edges = edges(picture, limit(Kind::BlackWhiteEdge)).unless(is_washed_out);
        let frozen = frozen(picture, limit(Kind::FrozenScreen));
        match std::mem::replace(&mut self.last_at, (!is_solid).then_some(at)) {
            Some(since) if !is_solid => episodes.judge(Kind::FrozenScreen, since..time.end, frozen),
            _ => episodes.close(Kind::FrozenScreen),
        }
        for (kind, verdict) in [
            (Kind::SolidColorScreen, solid),
            (Kind::LowLighting, dark),
            (Kind::HighLighting, bright),
            (Kind::Noise, noise),
            (Kind::Mosaic, blocks),
            (Kind::Blur, blur),
            (Kind::BlackWhiteEdge, edges),
        ] {
            episodes.judge(kind, time.clone(), verdict);
        }
    }
}

fn colour(picture: &Picture) -> Evidence {
    Evidence::certain(match picture.luma_mean {
        ..24.0 => "black",
        228.0.. => "white",
        _ => "",
    })
}

fn frozen(picture: &Picture, threshold: f64) -> Verdict {
    // The same motion changes a picture of low contrast less.
    let contrast = ((picture.luma_max - picture.luma_min) / 128.0).min(1.0);
    if picture.difference <= threshold * contrast {
        Verdict::of(threshold - picture.difference, threshold)
    } else {
        Verdict::Clear.unless(picture.difference <= KEY_FRAME_DIFFERENCE_MAX * contrast)
    }
}

/// `threshold` is the width of the widest edge, in percent.
fn edges(picture: &Picture, threshold: f64) -> Verdict {
    let [width, height] = picture.size;
    let of = |([left, top, right, bottom], colour): ([f64; 4], &str)| {
        let widest = left.max(top).max(1.0 - right).max(1.0 - bottom) * 100.0;
        let share = (right - left).max(0.0) * (bottom - top).max(0.0);
        let Verdict::Holds(evidence) = Verdict::of(widest - threshold, threshold) else {
            return None;
        };
        let area = Some([left * width, top * height, right * width, bottom * height].map(pixels));
        (share >= CONTENT_SHARE_MIN).then(|| Evidence { area, detail: colour.into(), ..evidence })
    };
    let insides = [(picture.inside_black, "black"), (picture.inside_white, "white")];
    insides.into_iter().find_map(of).map_or(Verdict::Clear, Verdict::Holds)
}

#[expect(clippy::cast_possible_truncation, reason = "a coordinate in a frame")]
fn pixels(length: f64) -> u32 {
    length.round() as u32
}
