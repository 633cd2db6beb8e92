//! The slate: frames that were encoded once, and are played in a loop.

use std::sync::Arc;

use proto::{media::MediaKind, time::Instant};

use super::{
    format::{Configs, Format},
    timeline::micros,
};
use crate::media::{Frame, Time, Unit};

/// A shorter lap would make a flood of few frames.
const LAP_US_MIN: u64 = 10_000;

/// A still or a video, encoded like the stream that it stands in for.
#[derive(Debug, PartialEq, Eq)]
pub struct Slate {
    pub(super) configs: Configs,
    /// In decoding order. The first is the key frame at time 0.
    frames: Vec<Frame>,
    /// How long one pass through them lasts, in microseconds.
    lap_us: u64,
}

/// Whether a switcher has a slate to show.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum SlateSupply {
    /// None was asked for, or it cannot be made.
    #[default]
    Missing,
    /// It is being encoded. Viewers wait for it.
    Coming,
    /// It can go on air.
    Ready(Arc<Slate>),
}

/// A slate that is on air.
#[derive(Debug)]
pub(super) struct SlatePlayer {
    pub(super) slate: Arc<Slate>,
    began_at: Instant,
    lap: u64,
    next: usize,
}

impl Slate {
    /// Makes a slate of the units of a clip without B-frames, whose tracks begin at time 0. Its
    /// video, if it has any, sets the length. `None`: it cannot be looped.
    #[must_use]
    pub fn new(units: impl IntoIterator<Item = Unit>) -> Option<Self> {
        let mut configs = Configs::default();
        let mut video = Vec::new();
        let mut audio: Vec<Frame> = Vec::new();
        for unit in units {
            match unit {
                Unit::Video(config) => configs.video = Some(config),
                Unit::Audio(config) => configs.audio = Some(config),
                Unit::Frame(frame) if frame.kind == MediaKind::Video => video.push(frame),
                Unit::Frame(frame) => {
                    // An encoder's priming lies before the beginning, and comes with its time.
                    audio.pop_if(|last| last.dts >= frame.dts);
                    audio.push(frame);
                }
                Unit::Data(_) => {}
            }
        }

        let leading = if configs.video.is_some() { &video } else { &audio };
        let lap_us = leading.last()?.dts.0.saturating_add(step_us(leading));
        let is_start = leading.first().is_some_and(|first| first.keyframe && first.dts == Time(0));
        if !is_start || lap_us < LAP_US_MIN {
            return None;
        }

        // Each lap starts both tracks anew, so they never drift apart.
        let half_step_us = step_us(&audio) / 2;
        audio.retain(|frame| frame.dts.0.saturating_add(half_step_us) < lap_us);
        let mut frames = video;
        frames.append(&mut audio);
        frames.sort_by_key(|frame| frame.dts);
        Some(Self { configs, frames, lap_us })
    }

    /// How it is coded.
    #[must_use]
    pub fn format(&self) -> Format {
        self.configs.format()
    }

    /// The size of its frames.
    #[must_use]
    pub fn bytes(&self) -> usize {
        self.frames.iter().map(|frame| frame.data.len()).sum()
    }
}

impl SlatePlayer {
    pub(super) const fn new(slate: Arc<Slate>, now: Instant) -> Self {
        Self { slate, began_at: now, lap: 0, next: 0 }
    }

    /// The next frame, if it is due.
    pub(super) fn poll_frame(&mut self, now: Instant) -> Option<Frame> {
        let frame = self.slate.frames.get(self.next)?;
        let lap_began_us = self.lap.saturating_mul(self.slate.lap_us);
        let in_lap = |time: Time| Time(lap_began_us.saturating_add(time.0));
        if in_lap(frame.dts).0 > micros(now.since(self.began_at)) {
            return None;
        }

        let frame = Frame { dts: in_lap(frame.dts), pts: in_lap(frame.pts), ..frame.clone() };
        self.next += 1;
        if self.next == self.slate.frames.len() {
            self.lap += 1;
            self.next = 0;
        }
        Some(frame)
    }
}

/// The interval between the last two frames of a track.
fn step_us(frames: &[Frame]) -> u64 {
    frames.last_chunk::<2>().map_or(0, |[before, last]| last.dts.since(before.dts))
}
