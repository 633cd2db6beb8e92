//! Finds where shots begin: hard cuts, fades through black, and dissolves. Pure.
//!
//! The detector holds the frames of about three seconds. It judges a frame as a cut once the frames
//! around it are there, and later as the middle of a dissolve, once the cuts around it are known.

use std::{cell::OnceCell, collections::VecDeque, ops::Range, sync::Arc};

use crate::scenes::thumbnail::Thumbnail;

/// The frames that are held, however close their times are.
const FRAMES_MAX: usize = 1_024;
/// The changes of the frames within this time are the motion from which a cut must stand out.
const NEIGHBOURS_MS: u32 = 250;
/// Where frames are rare, so many to each side are neighbours too, if they are within a second.
const NEIGHBOURS_MIN: usize = 3;
/// A picture that is back within this time was only interrupted, as by a flash.
const FLASH_MS: u32 = 360;
/// The frames of that time that are compared.
const FLASH_FRAMES_MAX: usize = 10;
/// The least jump of brightness that is a flash, and the likeness of the pictures around it.
const FLASH_BRIGHTNESS_MIN: f64 = 15.0;
const FLASH_LIKENESS_MIN: f64 = 0.6;
/// A smaller difference of two frames is noise, or a change of some words.
const CHANGE_MIN: f64 = 5.0;
/// A cut changes so many times more than its neighbours do, or brings so many times more novelty.
const CHANGE_FACTOR: f64 = 2.5;
const NOVELTY_FACTOR: f64 = 3.0;
/// Fine patterns that move by a fraction of a pixel have nearly this novelty.
const NOVELTY_MIN: f64 = 0.28;
/// Frames that correlate better have the same composition.
const CORRELATION_MAX: f64 = 0.85;
/// So great a difference of chroma is a cut even then, as between two title cards.
const COLOUR_CHANGE_MIN: f64 = 60.0;
/// A change of light accounts for this share of the difference of two frames.
const LIGHT_SHARE_MIN: f64 = 0.85;
/// Of the middle of a dissolve: its detail relative to that of the ends, which is ideally 0.5, its
/// [`Thumbnail::blend_error`], and their sum.
const DISSOLVE_DETAIL_MAX: f64 = 0.8;
const DISSOLVE_ERROR_MAX: f64 = 0.6;
const DISSOLVE_MISFIT_MAX: f64 = 1.2;
/// Of the ends of a dissolve.
const DISSOLVE_CHANGE_MIN: f64 = 8.0;
const DISSOLVE_LIKENESS_MAX: f64 = 0.75;
/// Half the lengths of dissolves that are tried. A longer one is found by its middle.
const DISSOLVE_REACHES_MS: [u32; 4] = [200, 360, 600, REACH_MS];
const REACH_MS: u32 = 960;
/// The interval at which frames are tried as the middle of a dissolve.
const DISSOLVE_STEP_MS: u32 = 70;
/// Gradual transitions that are closer than this are one.
const GRADUAL_APART_MS: u32 = 1_200;
/// A fade through black divides more than any cut.
const FADE_STRENGTH: f64 = 1_000.0;

/// Where a part may begin.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Boundary {
    /// Of the first frame after a cut, or of the middle of a transition, in milliseconds.
    pub(crate) time: u32,
    /// Where not all can stay, the stronger do. Of shots: how much they differ.
    pub(crate) strength: f64,
}

#[derive(Debug)]
struct Frame {
    time: u32,
    thumbnail: Arc<Thumbnail>,
    /// Its difference from the frame before.
    change: f64,
    /// See [`ShotDetector::novelty`], which costs far more than all else, and is seldom needed.
    novelty: OnceCell<f64>,
    is_cut: bool,
}

#[derive(Clone, Copy, Debug)]
struct Dissolve {
    boundary: Boundary,
    /// The least is at its middle.
    misfit: f64,
}

/// Takes the frames of a video in their order.
#[derive(Debug, Default)]
pub(crate) struct ShotDetector {
    frames: VecDeque<Frame>,
    /// The index of the next frame to judge as a cut.
    next_cut: usize,
    /// The same for dissolves, and the time before which none is tried.
    next_dissolve: usize,
    next_dissolve_time: u32,
    /// Since when the picture is black, if it has faded to that.
    faded_at: Option<u32>,
    /// Cuts and fades.
    boundaries: Vec<Boundary>,
    dissolves: Vec<Dissolve>,
}

impl ShotDetector {
    /// A frame that is no later than the one before is never displayed, and is ignored.
    pub(crate) fn push(&mut self, time: u32, thumbnail: Arc<Thumbnail>) {
        let mut frame =
            Frame { time, thumbnail, change: 0.0, novelty: OnceCell::new(), is_cut: false };
        if let Some(previous) = self.frames.back() {
            if time <= previous.time {
                return;
            }
            frame.change = previous.thumbnail.difference(&frame.thumbnail);
        }

        self.frames.push_back(frame);
        self.judge_until(time);
    }

    /// The boundaries in the order of time.
    pub(crate) fn finish(mut self) -> Vec<Boundary> {
        self.judge_until(u32::MAX);

        // The two ramps of a fade are dissolves with black.
        let fades = self.boundaries.iter().filter(|it| it.strength >= FADE_STRENGTH);
        let fades: Vec<_> = fades.map(|fade| fade.time).collect();
        let is_apart = |dissolve: &Boundary| {
            let next = fades.partition_point(|fade| fade + GRADUAL_APART_MS <= dissolve.time);
            fades.get(next).is_none_or(|fade| fade.abs_diff(dissolve.time) >= GRADUAL_APART_MS)
        };

        let mut boundaries = self.boundaries;
        boundaries.extend(self.dissolves.iter().map(|it| it.boundary).filter(is_apart));
        boundaries.sort_by_key(|boundary| boundary.time);
        boundaries
    }

    fn judge_until(&mut self, now: u32) {
        let is_due = |frames: &VecDeque<Frame>, index: usize, wait_ms: u32| {
            let is_crowded = frames.len() > index + FRAMES_MAX / 2;
            frames.get(index).is_some_and(|frame| now - frame.time >= wait_ms || is_crowded)
        };
        while is_due(&self.frames, self.next_cut, REACH_MS) {
            self.judge_cut(self.next_cut);
            self.next_cut += 1;
        }
        while is_due(&self.frames, self.next_dissolve, 2 * REACH_MS) {
            self.judge_dissolve(self.next_dissolve);
            self.next_dissolve += 1;
        }

        while let (Some(second), Some(due)) =
            (self.frames.get(1), self.frames.get(self.next_dissolve))
            && self.next_dissolve > 1
            && (second.time + REACH_MS <= due.time || self.frames.len() > FRAMES_MAX)
        {
            self.frames.pop_front();
            self.next_cut -= 1;
            self.next_dissolve -= 1;
        }
    }

    fn judge_cut(&mut self, index: usize) {
        let before = index.checked_sub(1).and_then(|index| self.frames.get(index));
        let (Some(before), Some(frame)) = (before, self.frames.get(index)) else { return };
        let is_cut = self.stands_out(index, before, frame) && !self.is_flash(before, frame);
        let Frame { time, change, .. } = *frame;

        match (before.thumbnail.is_black(), frame.thumbnail.is_black()) {
            (false, true) => self.faded_at = (!is_cut).then_some(time),
            (true, false) => {
                // A fade that ends or begins with a cut has its boundary there.
                if let Some(since) = self.faded_at.take().filter(|_| !is_cut) {
                    self.push_fade(since..time);
                }
            }
            _ => {}
        }
        if is_cut {
            self.boundaries.push(Boundary { time, strength: change });
        }
        if let Some(frame) = self.frames.get_mut(index) {
            frame.is_cut = is_cut;
        }
    }

    /// A black frame or two are a dropout.
    fn push_fade(&mut self, black: Range<u32>) {
        let is_dropout = self
            .between(black.start..black.start + 1)
            .any(|frame| frame.change > 4.0 * CHANGE_MIN && black.end - black.start < FLASH_MS);
        let middle = black.start.midpoint(black.end);
        let time = self.between(middle..black.end + 1).next().map_or(middle, |frame| frame.time);
        if !is_dropout {
            self.boundaries.push(Boundary { time, strength: FADE_STRENGTH });
        }
    }

    /// Whether a frame changes far more than its neighbours do, and not just its light.
    fn stands_out(&self, index: usize, before: &Frame, frame: &Frame) -> bool {
        if frame.change < CHANGE_MIN {
            return false;
        }
        let is_neighbour = |(at, other): &(usize, &Frame)| {
            let reach = if at.abs_diff(index) <= NEIGHBOURS_MIN { REACH_MS } else { NEIGHBOURS_MS };
            *at != index && other.time.abs_diff(frame.time) <= reach
        };
        // The two greatest may be a flash, or another cut.
        let usual = |measure: &dyn Fn(usize, &Frame) -> f64| {
            let neighbours = self.frames.iter().enumerate().filter(is_neighbour);
            let mut values: Vec<_> = neighbours.map(|(at, other)| measure(at, other)).collect();
            values.sort_by(|one, other| other.total_cmp(one));
            values.get(2).copied().unwrap_or(0.0)
        };
        let usual_change = usual(&|_, other| other.change);
        if frame.change <= usual_change {
            return false;
        }
        let novelty = self.novelty(index);

        let [old, new] = [&before.thumbnail, &frame.thumbnail];
        let luma_change = old.luma_difference(new);
        let is_recoloured = frame.change - luma_change >= COLOUR_CHANGE_MIN;
        let jumps = frame.change >= CHANGE_FACTOR * usual_change
            && (is_recoloured || old.correlation(new) < CORRELATION_MAX);

        // Amid fast motion every frame changes much, but only a cut brings something new. Beside
        // black, the faintest step of a fade would be new.
        let is_new = novelty >= NOVELTY_MIN
            && novelty >= NOVELTY_FACTOR * usual(&|at, _| self.novelty(at))
            && !old.is_black()
            && !new.is_black();

        let brightening = (new.brightness - old.brightness).abs();
        let is_light =
            novelty < NOVELTY_MIN && brightening >= LIGHT_SHARE_MIN * luma_change && !is_recoloured;
        (jumps || is_new) && !is_light
    }

    /// How much of a frame's change neither a move of the camera nor light explains, from 0 to 1.
    fn novelty(&self, index: usize) -> f64 {
        let before = index.checked_sub(1).and_then(|index| self.frames.get(index));
        let frame = self.frames.get(index).filter(|frame| frame.change >= CHANGE_MIN);
        let (Some(before), Some(frame)) = (before, frame) else { return 0.0 };
        *frame.novelty.get_or_init(|| 1.0 - before.thumbnail.likeness(&frame.thumbnail))
    }

    /// Whether a picture from shortly before a frame is back shortly after it.
    fn is_flash(&self, before: &Frame, frame: &Frame) -> bool {
        let some = |time: Range<u32>| -> Vec<&Thumbnail> {
            let step = self.between(time.clone()).count().div_ceil(FLASH_FRAMES_MAX).max(1);
            self.between(time).step_by(step).map(|frame| &*frame.thumbnail).collect()
        };
        let earlier = some(frame.time.saturating_sub(FLASH_MS + 1)..before.time);
        let later = some(frame.time + 1..frame.time + FLASH_MS);
        let [old, new] = [&*before.thumbnail, &*frame.thumbnail];

        let is_same = |one: &Thumbnail, other| one.difference(other) < frame.change / 2.0;
        let mut olds = earlier.iter().chain([&old]);
        if olds.any(|old| later.iter().chain([&new]).any(|new| is_same(old, new))) {
            return true;
        }

        // A moving camera brings back the brightness, and the picture only at another place.
        let jump = (new.brightness - old.brightness).abs();
        let is_alike = |one: &Thumbnail, other: &Thumbnail| {
            (one.brightness - other.brightness).abs() < jump / 3.0
                && one.likeness(other) > FLASH_LIKENESS_MIN
        };
        jump >= FLASH_BRIGHTNESS_MIN
            && (later.iter().any(|it| is_alike(old, it))
                || earlier.iter().any(|it| is_alike(new, it)))
    }

    fn judge_dissolve(&mut self, index: usize) {
        let Some(middle) = self.frames.get(index).filter(|it| it.time >= self.next_dissolve_time)
        else {
            return;
        };
        self.next_dissolve_time = middle.time + DISSOLVE_STEP_MS;

        let fits = DISSOLVE_REACHES_MS.iter().filter_map(|reach| self.dissolve(middle, *reach));
        let Some(found) = fits.min_by(|one, other| one.misfit.total_cmp(&other.misfit)) else {
            return;
        };
        match self.dissolves.last_mut() {
            Some(last) if found.boundary.time - last.boundary.time < GRADUAL_APART_MS => {
                *last = if found.misfit < last.misfit { found } else { *last };
            }
            _ => self.dissolves.push(found),
        }
    }

    /// Amid a dissolve a frame is the blend of two unlike pictures, and so has half their detail.
    /// Motion keeps the detail, and the blur of a fast move is no blend.
    fn dissolve(&self, middle: &Frame, reach_ms: u32) -> Option<Dissolve> {
        let time = middle.time.checked_sub(reach_ms)?..middle.time + reach_ms + 1;
        let before = &self.between(time.clone()).next()?.thumbnail;
        let after = &self.between(time.clone()).next_back()?.thumbnail;
        let detail = middle.thumbnail.detail / (before.detail.midpoint(after.detail) + 1e-6);
        if detail >= DISSOLVE_DETAIL_MAX {
            return None;
        }

        let strength = before.difference(after);
        // A flash at one end would make any frame look like a blend.
        let interrupts = |it: &Frame| it.is_cut || it.change > strength / 2.0;
        let is_gradual = !self.between(time.clone()).skip(1).any(interrupts)
            && !self.between(time).any(|frame| frame.thumbnail.is_black());

        let error = middle.thumbnail.blend_error(before, after);
        let misfit = detail + error;
        let fits = is_gradual
            && strength >= DISSOLVE_CHANGE_MIN
            && error < DISSOLVE_ERROR_MAX
            && misfit < DISSOLVE_MISFIT_MAX
            && !before.differs_by_overlay(after)
            && before.likeness(after) < DISSOLVE_LIKENESS_MAX;
        fits.then_some(Dissolve { boundary: Boundary { time: middle.time, strength }, misfit })
    }

    fn between(&self, time: Range<u32>) -> impl DoubleEndedIterator<Item = &Frame> {
        let first = self.frames.partition_point(|frame| frame.time < time.start);
        let end = self.frames.partition_point(|frame| frame.time < time.end);
        self.frames.range(first..end.max(first))
    }
}
