//! What is kept of the picture of a video: its shots, its motion, and frames for covers. Pure.

use std::{ops::Range, sync::Arc};

use crate::scenes::{
    number::{SECOND, length, percentile, seconds_of, within},
    shots::{Boundary, ShotDetector},
    thumbnail::Thumbnail,
};

/// Motion is measured at this interval, so that it does not depend on the frame rate.
const SAMPLE_MS: u32 = 100;
/// The motion of a second. A cut and a flash together disturb three of its ten samples.
const MOTION_PERCENTILE: usize = 60;
/// A cover keeps this distance from the edges of its passage, where transitions are.
const COVER_MARGIN_MS: u32 = 500;
/// A frame that is darker, brighter or flatter shows nothing.
const COVER_BRIGHTNESS: Range<f64> = 32.0..225.0;
const COVER_CONTRAST_MIN: f64 = 6.0;
/// The motion that halves the quality of a cover, as it blurs the frame at its full size.
const COVER_MOTION: f64 = 8.0;

/// The picture of a video. It takes 24 bytes a second.
#[derive(Clone, Debug, Default)]
pub(crate) struct Picture {
    /// In the order of time.
    pub(crate) boundaries: Vec<Boundary>,
    /// For each second: the usual difference of frames that are a tenth of a second apart.
    pub(crate) motion: Vec<f64>,
    /// The best frame of each second.
    covers: Vec<Sample>,
}

impl Picture {
    /// The time of the frame that stands best for a passage.
    pub(crate) fn cover(&self, passage: &Range<u32>) -> u32 {
        let margin = COVER_MARGIN_MS.min(length(passage) / 4);
        let inner = passage.start + margin..passage.end - margin;
        let candidates = within(&self.covers, seconds_of(&inner)).iter();

        candidates
            .filter(|sample| inner.contains(&sample.time))
            .max_by(|one, other| one.quality.total_cmp(&other.quality))
            .map_or_else(|| passage.start.midpoint(passage.end), |sample| sample.time)
    }
}

#[derive(Clone, Copy, Debug)]
struct Sample {
    time: u32,
    /// As a cover.
    quality: f64,
}

/// Takes the frames of a video in their order.
#[derive(Debug, Default)]
pub(crate) struct PictureMeter {
    detector: ShotDetector,
    picture: Picture,
    /// The latest frame, which is displayed until the next one.
    displayed: Option<Arc<Thumbnail>>,
    sampled: Option<Arc<Thumbnail>>,
    next_sample: u32,
    /// The samples of the current second, each with its motion.
    second: Vec<(Sample, f64)>,
}

impl PictureMeter {
    pub(crate) fn push(&mut self, time: u32, frame: Thumbnail) {
        let frame = Arc::new(frame);
        // A first frame that is late is displayed from the start.
        self.displayed.get_or_insert_with(|| frame.clone());
        self.sample_until(time);
        self.displayed = Some(frame.clone());
        self.detector.push(time, frame);
    }

    /// `None`: there was no frame.
    pub(crate) fn finish(mut self, end: u32) -> Option<Picture> {
        self.displayed.as_ref()?;
        self.sample_until(end);
        self.close_second();
        Some(Picture { boundaries: self.detector.finish(), ..self.picture })
    }

    fn sample_until(&mut self, time: u32) {
        let Some(frame) = self.displayed.clone() else { return };
        while self.next_sample < time {
            let previous = self.sampled.replace(frame.clone());
            let changed = previous.filter(|previous| !Arc::ptr_eq(previous, &frame));
            let motion = changed.map_or(0.0, |previous| previous.difference(&frame));
            let sample = Sample { time: self.next_sample, quality: quality(&frame, motion) };
            self.second.push((sample, motion));

            self.next_sample += SAMPLE_MS;
            if self.next_sample.is_multiple_of(SECOND) {
                self.close_second();
            }
        }
    }

    fn close_second(&mut self) {
        let (samples, motions): (Vec<_>, Vec<_>) = self.second.drain(..).unzip();
        let best = samples.into_iter().max_by(|one, other| one.quality.total_cmp(&other.quality));
        self.picture.covers.extend(best);
        self.picture.motion.extend(percentile(&motions, MOTION_PERCENTILE));
    }
}

/// A frame that shows nothing is chosen only where there is no other.
fn quality(frame: &Thumbnail, motion: f64) -> f64 {
    let shows_something =
        COVER_BRIGHTNESS.contains(&frame.brightness) && frame.contrast >= COVER_CONTRAST_MIN;
    let weight = if shows_something { 1.0 } else { 0.01 };
    weight * frame.sharpness / (1.0 + motion / COVER_MOTION)
}
