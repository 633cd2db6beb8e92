//! The places at which a video can be cut without hurting: its cuts and its pauses. Pure.

use std::ops::{Range, RangeInclusive};

use crate::scenes::{
    number::{SECOND, whole},
    picture::Picture,
    sound::Sound,
};

/// What is left of a pause before and after an edge in it.
const PAUSE_MARGIN_MS: u32 = 150;

/// In milliseconds, each list in the order of time.
#[derive(Clone, Debug, Default)]
pub(crate) struct Landmarks {
    pub(crate) cuts: Vec<u32>,
    pub(crate) pauses: Vec<Range<u32>>,
    /// In frames a second; 0: there is no video.
    pub(crate) frame_rate: f64,
}

impl Landmarks {
    pub(crate) fn new(picture: Option<&Picture>, sound: Option<&Sound>, frame_rate: f64) -> Self {
        let boundaries = picture.iter().flat_map(|picture| &picture.boundaries);
        Self {
            cuts: boundaries.map(|boundary| boundary.time).collect(),
            pauses: sound.map(Sound::pauses).unwrap_or_default(),
            frame_rate,
        }
    }

    /// The nearest cut within a window, else the nearest pause, else the nearest frame.
    pub(crate) fn snap(&self, time: u32, window: RangeInclusive<u32>) -> u32 {
        let first = *window.start();
        let last = first.max(*window.end());
        let distance = |place: &u32| place.abs_diff(time);

        let cuts = self.cuts.iter().skip(self.cuts.partition_point(|cut| *cut < first));
        if let Some(cut) = cuts.copied().take_while(|cut| *cut <= last).min_by_key(distance) {
            return cut;
        }

        let pauses = self.pauses.iter().skip(self.pauses.partition_point(|it| it.end < first));
        let quiet = pauses
            .take_while(|pause| pause.start <= last)
            .map(|pause| time.min(pause.end - PAUSE_MARGIN_MS).max(pause.start + PAUSE_MARGIN_MS))
            .filter(|place| window.contains(place))
            .min_by_key(distance);
        self.at_frame(quiet.unwrap_or(time)).clamp(first, last)
    }

    /// Parts that begin at frames have, all together, as many frames as their video.
    pub(crate) fn at_frame(&self, time: u32) -> u32 {
        if self.frame_rate < 10.0 {
            return time;
        }
        let frame_ms = f64::from(SECOND) / self.frame_rate;
        whole((f64::from(time) / frame_ms).round() * frame_ms)
    }
}
