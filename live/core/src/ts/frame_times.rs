//! Times the video frames that come without timestamps. A muxer need only state them every 0.7 s
//! (ISO/IEC 13818-1 2.7.4).
//!
//! Such a frame is decoded one frame period after the one before, and shown where its picture order
//! count puts it. Frames wait only at the start, until two timestamps have told the period.

use std::collections::VecDeque;

use super::{
    Output,
    picture::{Picture, RandomAccess},
    slice_header::PictureOrder,
};
use crate::{media::Time, nal::NalCodec};

/// Most frames that wait for the second timestamp, 0.7 s at 120 a second, and their bytes.
const WAITING_MAX: usize = 84;
const WAITING_BYTES_MAX: usize = 16 * 1024 * 1024;
/// The period if none could be measured, in microseconds.
const USUAL_PERIOD_US: u64 = 40_000;
/// The shortest of so many measured periods counts, so that a pause does not stretch what follows.
const PERIODS_KEPT: usize = 4;

/// A picture with the times of its decoding and its presentation.
#[derive(Clone, Debug)]
pub(super) struct TimedPicture {
    pub(super) picture: Picture,
    pub(super) dts: Time,
    pub(super) pts: Time,
}

/// Gives the frames of one stream their times.
#[derive(Clone, Debug)]
pub(super) struct FrameTimer {
    /// The latest stated decoding time, and the frames that have come since.
    stated: Option<(Time, u64)>,
    periods_us: VecDeque<u64>,
    /// By how much the order count grows from frame to frame.
    counts_per_frame: i64,
    previous: Option<Previous>,
    /// The latest presentation time since the last IDR picture.
    shown_until: Time,
    waiting: Vec<Picture>,
    timed: VecDeque<TimedPicture>,
}

#[derive(Clone, Copy, Debug)]
struct Previous {
    dts: Time,
    pts: Time,
    order: Option<PictureOrder>,
    /// The latest stated presentation time, and how far the order count has got from there.
    /// `None`: the count has begun anew since.
    anchor: Option<(Time, i64)>,
}

impl FrameTimer {
    pub(super) const fn new(codec: NalCodec) -> Self {
        Self {
            stated: None,
            periods_us: VecDeque::new(),
            // H.264 counts fields.
            counts_per_frame: if matches!(codec, NalCodec::H264) { 2 } else { 1 },
            previous: None,
            shown_until: Time(0),
            waiting: Vec::new(),
            timed: VecDeque::new(),
        }
    }

    /// Takes the next frame. `false`: it is dropped, because no time is known yet.
    pub(super) fn push(&mut self, picture: Picture, output: &mut Output) -> bool {
        if let Some(timestamps) = picture.timestamps {
            let (dts, pts) = output.clock.unwrap_times(timestamps);
            self.measure_period(dts);
            self.measure_counts(&picture, pts);
            self.flush();
            self.stated = Some((dts, 0));
            self.pass(picture, Some((dts, pts)));
            return true;
        }

        let Some((_, frames_since)) = &mut self.stated else { return false };
        *frames_since += 1;
        self.waiting.push(picture);
        let bytes: usize = self.waiting.iter().map(|picture| picture.data.len()).sum();
        let is_full = self.waiting.len() >= WAITING_MAX || bytes >= WAITING_BYTES_MAX;
        if is_full && self.periods_us.is_empty() {
            self.periods_us.push_back(USUAL_PERIOD_US);
        }
        if !self.periods_us.is_empty() {
            self.flush();
        }
        true
    }

    /// Times the frames that wait.
    pub(super) fn flush(&mut self) {
        for picture in std::mem::take(&mut self.waiting) {
            self.pass(picture, None);
        }
    }

    /// An unknown number of frames is missing before the next one.
    pub(super) fn on_gap(&mut self) {
        self.flush();
        self.stated = None;
        self.previous = None;
    }

    pub(super) fn poll(&mut self) -> Option<TimedPicture> {
        self.timed.pop_front()
    }

    fn period_us(&self) -> u64 {
        self.periods_us.iter().copied().min().unwrap_or(USUAL_PERIOD_US)
    }

    fn measure_period(&mut self, dts: Time) {
        let Some((stated, frames_since)) = self.stated.filter(|(at, _)| *at < dts) else { return };
        if self.periods_us.len() == PERIODS_KEPT {
            self.periods_us.pop_front();
        }
        self.periods_us.push_back(dts.since(stated) / (frames_since + 1));
    }

    /// Compares the order count with the time since the last stated presentation time.
    fn measure_counts(&mut self, picture: &Picture, pts: Time) {
        let Some(previous) = self.previous else { return };
        let Some((anchor, counts)) = previous.anchor else { return };
        let mut pictures = self.waiting.iter().chain([picture]);
        let counted = pictures.try_fold((previous.order, counts), |(before, sum), it| {
            Some((it.header.order, sum + counts_between(before, it)?))
        });
        let Some((_, counts)) = counted else { return };

        let span_us = pts.0.abs_diff(anchor.0);
        let product = counts.unsigned_abs().saturating_mul(self.period_us());
        match product.saturating_add(span_us / 2).checked_div(span_us) {
            Some(1) => self.counts_per_frame = 1,
            Some(2) => self.counts_per_frame = 2,
            // A pause, or a jump of the clock.
            Some(_) | None => {}
        }
    }

    fn pass(&mut self, picture: Picture, stated: Option<(Time, Time)>) {
        let (dts, pts, anchor) = match (stated, self.previous) {
            (Some((dts, pts)), _) => (dts, pts, Some((pts, 0))),
            (None, Some(previous)) => self.extrapolate(&picture, previous),
            (None, None) => return,
        };
        let has_jumped = self.previous.is_none_or(|previous| dts < previous.dts);
        let begins_anew = has_jumped || picture.random_access == RandomAccess::Closed;
        self.shown_until = if begins_anew { pts } else { self.shown_until.max(pts) };
        self.previous = Some(Previous { dts, pts, order: picture.header.order, anchor });
        self.timed.push_back(TimedPicture { picture, dts, pts });
    }

    /// The decoding time, the presentation time and the anchor of a frame without timestamps.
    fn extrapolate(
        &self,
        picture: &Picture,
        previous: Previous,
    ) -> (Time, Time, Option<(Time, i64)>) {
        let period_us = self.period_us();
        let dts = Time(previous.dts.0.saturating_add(period_us));
        let Some(counts) = counts_between(previous.order, picture) else {
            // It is shown after all that came before it.
            return (dts, Time(self.shown_until.0.saturating_add(period_us)).max(dts), None);
        };

        let period = i64::try_from(period_us).unwrap_or(i64::MAX);
        let later_us = counts.saturating_mul(period) / self.counts_per_frame;
        let pts = Time(previous.pts.0.saturating_add_signed(later_us)).max(dts);
        (dts, pts, previous.anchor.map(|(at, before)| (at, before.saturating_add(counts))))
    }
}

/// How far a picture's order count is ahead of the one before. `None`: it has none, or begins anew.
fn counts_between(before: Option<PictureOrder>, picture: &Picture) -> Option<i64> {
    let order = picture.header.order.filter(|_| picture.random_access != RandomAccess::Closed)?;
    Some(order.since(before?))
}
