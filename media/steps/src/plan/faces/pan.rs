//! The path of a crop that follows faces. Each scene is planned alone, so it jumps at cuts.
//!
//! For two faces the crop is made of two panes, one above the other. They adjoin in scenes with one
//! face, so that the filters are the same throughout.

use std::{fmt::Write as _, ops::Range};

use media_model::step::FaceFollowing;
use media_sandbox::faces::Face;

use super::{
    Sightings,
    track::{self, Track, UNSEEN_S_MAX},
};
use crate::plan::{
    command::{Chain, FfmpegCommand},
    frame::Size,
};

/// The smoothing unless it is given.
const SMOOTHING: f64 = 0.5;
/// How far the greatest smoothing looks back and ahead, in seconds.
const SMOOTHING_S_MAX: f64 = 1.5;
/// A face may move by this share of the crop's sides before the crop does.
const SLACK: f64 = 0.1;
/// Where a face is put, as shares of the crop's width and height.
const PLACE: [f64; 2] = [0.5, 0.45];
/// A face that is seen for less, and in less than half of its scene, is taken for an error.
const SEEN_S_MIN: f64 = 0.6;
/// So is one whose score never reaches this.
const SCORE_MIN: f64 = 6.0;
/// Of faces that are seen for so many seconds, the largest is the main one.
const ESTABLISHED_S: f64 = 3.0;
/// A second face is shown if it has this share of the first one's size.
const SECOND_SIZE_MIN: f64 = 0.6;
/// The share of a pane's height that a face may have.
const FACE_IN_PANE_MAX: f64 = 0.7;

/// The left and the top of a pane, in pixels.
type Corner = [f64; 2];

/// The filters that crop along a path.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Pan {
    pub(super) pane: Size,
    panes: u32,
    /// Seconds that are averaged on each side of a sample.
    smoothing_s: f64,
}

/// From `at` seconds of the input on, a pane moves from `corner` by `speed` a second.
#[derive(Clone, Copy, Debug)]
pub(super) struct Move {
    pub(super) at: f64,
    pub(super) corner: Corner,
    pub(super) speed: [f64; 2],
}

impl Pan {
    /// The largest crop of `frame` with the proportions of `result`.
    pub(crate) fn new(
        follow: FaceFollowing,
        smoothing: Option<f64>,
        frame: Size,
        result: Size,
    ) -> Self {
        let Size(width, height) = result.times(result.factor_into(frame));
        let panes = if follow == FaceFollowing::TwoFaces && frame.1 >= 4 { 2 } else { 1 };
        let even = |side: u32| (side & !1).max(side.min(1));
        let pane = Size(even(width.min(frame.0)), even(height.min(frame.1) / panes));
        Self { pane, panes, smoothing_s: smoothing.unwrap_or(SMOOTHING) * SMOOTHING_S_MAX }
    }

    /// Of the cropped frames.
    pub(crate) const fn size(&self) -> Size {
        Size(self.pane.0, self.pane.1 * self.panes)
    }

    /// Crops frames that have the input's size and times, as the [`Self::scripts`] say.
    pub(crate) fn apply(&self, command: &mut FfmpegCommand, video: Chain) -> Chain {
        let copies = command.split(video, self.panes as usize).into_iter().enumerate();
        let panes = copies.map(|(index, copy)| {
            let name = name(index);
            copy.then(format_args!("sendcmd=f={name},crop@{name}={}:exact=1", self.pane))
        });
        command.merge(panes, if self.panes == 1 { "null" } else { "vstack" })
    }

    /// For each pane, the name and the text of a file for FFmpeg's `sendcmd`.
    pub(crate) fn scripts(&self, seen: &Sightings) -> Vec<(String, String)> {
        let script = |(index, moves): (usize, Vec<Move>)| {
            let (name, mut text) = (name(index), String::new());
            for Move { at, corner: [x, y], speed: [across, down] } in moves {
                let _ = writeln!(
                    text,
                    "{at:.4} crop@{name} x {x:.1}{across:+.1}*(t-{at:.4}), \
                     crop@{name} y {y:.1}{down:+.1}*(t-{at:.4});"
                );
            }
            (name, text)
        };
        self.moves(seen).into_iter().enumerate().map(script).collect()
    }

    /// Those of each pane. The first is at the start.
    pub(super) fn moves(&self, seen: &Sightings) -> Vec<Vec<Move>> {
        let mut all = vec![Vec::<Move>::new(); self.panes as usize];
        for (begins, samples) in scenes(seen) {
            let faces = seen.samples.get(samples.clone()).unwrap_or_default();
            for (moves, path) in all.iter_mut().zip(self.paths(seen, faces)) {
                let first = path.first().map(|corner| (begins, *corner, *corner));
                let nexts = path.iter().skip(1).chain(path.last());
                let steps = samples.clone().zip(&path).zip(nexts);
                let steps = steps.map(|((at, from), to)| (seen.seconds_of(at), *from, *to));
                for (at, corner @ [x, y], [to_x, to_y]) in first.into_iter().chain(steps) {
                    let speed = [to_x - x, to_y - y].map(|way| way * f64::from(seen.rate));
                    let next = Move { at: seen.start + at, corner, speed };
                    if !moves.last().is_some_and(|last| last.rests_like(&next)) {
                        moves.push(next);
                    }
                }
            }
        }
        all
    }

    /// The corners of each pane at the samples of one scene.
    fn paths(&self, seen: &Sightings, samples: &[Vec<Face>]) -> Vec<Vec<Corner>> {
        let leading = leading(seen, samples);
        let pairs: Vec<_> = leading.iter().map(|faces| self.pair(faces)).collect();
        if 2 * pairs.iter().flatten().count() > pairs.len() {
            let left = pairs.iter().map(|pair| pair.map(|(left, _)| left)).collect();
            let right = pairs.iter().map(|pair| pair.map(|(_, right)| right)).collect();
            let path = |faces| self.path(seen, &held(faces, usize::MAX), self.pane);
            return vec![path(left), path(right)];
        }
        let main = leading.iter().map(|[main, _]| *main).collect();
        let path = self.path(seen, &held(main, seen.samples_in(UNSEEN_S_MAX)), self.size());
        let lowered =
            |pane| path.iter().map(|[x, y]| [*x, y + f64::from(pane * self.pane.1)]).collect();
        (0..self.panes).map(lowered).collect()
    }

    /// The left and the right face, if each needs a pane and fits into one.
    fn pair(&self, faces: &[Option<Face>; 2]) -> Option<(Face, Face)> {
        let [Some(main), Some(second)] = *faces else { return None };
        let ([x, _], [second_x, _]) = (main.middle, second.middle);
        let is_pair = self.panes == 2
            && second.side >= SECOND_SIZE_MIN * main.side
            && main.side.max(second.side) <= FACE_IN_PANE_MAX * f64::from(self.pane.1)
            && (x - second_x).abs() + second.side / 2.0 > f64::from(self.pane.0) / 2.0;
        is_pair.then_some(if x < second_x { (main, second) } else { (second, main) })
    }

    /// The corners of a crop that shows a face, or the middle of the frame where there is none.
    fn path(&self, seen: &Sightings, faces: &[Option<Face>], crop: Size) -> Vec<Corner> {
        let axis = |whole: u32, side: u32, place: f64, of: fn(&Face) -> f64| {
            let (room, side) = (f64::from(whole.saturating_sub(side)), f64::from(side));
            let aim = |face: &Face| (of(face) - place * side).clamp(0.0, room);
            let aims = faces.iter().map(|face| face.as_ref().map(aim));
            smoothed(&steadied(aims, room / 2.0, SLACK * side), seen.samples_in(self.smoothing_s))
        };
        let [across, down] = PLACE;
        let xs = axis(seen.frame.0, crop.0, across, |Face { middle: [x, _], .. }| *x);
        let ys = axis(seen.frame.1, crop.1, down, |Face { middle: [_, y], .. }| *y);
        xs.into_iter().zip(ys).map(Into::into).collect()
    }
}

impl Move {
    fn rests_like(&self, other: &Self) -> bool {
        let ways = self.corner.iter().zip(other.corner).map(|(one, other)| one - other);
        ways.chain(self.speed).chain(other.speed).all(|way| way.abs() < 0.01)
    }
}

/// Of a pane's script and filter.
fn name(pane: usize) -> String {
    format!("pane{pane}")
}

/// The seconds at which each scene that has samples begins, and its samples.
fn scenes(seen: &Sightings) -> Vec<(f64, Range<usize>)> {
    let first_from = |seconds: f64| {
        let sample = crate::number::whole((seconds * f64::from(seen.rate)).ceil());
        (sample as usize).min(seen.samples.len())
    };
    let starts = std::iter::once(0.0).chain(seen.cuts.iter().copied());
    let ends = seen.cuts.iter().map(|cut| first_from(*cut)).chain([seen.samples.len()]);
    let scenes = starts.zip(ends).map(|(start, end)| (start, first_from(start)..end));
    scenes.filter(|(_, samples)| !samples.is_empty()).collect()
}

/// The main and the second face at each sample. A track has one rank for all its time, so two faces
/// of a size do not take turns.
fn leading(seen: &Sightings, samples: &[Vec<Face>]) -> Vec<[Option<Face>; 2]> {
    let least = seen.samples_in(SEEN_S_MIN).min(samples.len().div_ceil(2));
    let is_face = |track: &Track| {
        track.len() >= least && track.iter().any(|(_, face)| face.score >= SCORE_MIN)
    };
    let rank = |track: &Track| {
        let side = track.iter().map(|(_, face)| face.side).sum::<f64>() / track.len() as f64;
        side * track.len().min(seen.samples_in(ESTABLISHED_S)) as f64
    };
    let tracks = track::link(samples, seen.samples_in(UNSEEN_S_MAX)).into_iter();
    let mut tracks: Vec<_> = tracks.filter(|it| is_face(it)).map(|it| (rank(&it), it)).collect();
    tracks.sort_by(|one, other| one.0.total_cmp(&other.0));
    let mut leading = vec![[None; 2]; samples.len()];
    for (_, track) in &tracks {
        let steps =
            track.iter().zip(track.iter().skip(1)).flat_map(|((from, one), (to, other))| {
                let share = move |at: usize| (at - from) as f64 / (to - from) as f64;
                (*from..*to).map(move |at| (at, track::between(one, other, share(at))))
            });
        for (at, face) in steps.chain(track.last().copied()) {
            if let Some([main, second]) = leading.get_mut(at) {
                *second = main.replace(face);
            }
        }
    }
    leading
}

/// Lets a face stand in for so many samples after it, and then before it, that have none.
fn held(mut faces: Vec<Option<Face>>, samples: usize) -> Vec<Option<Face>> {
    for _direction in 0..2 {
        let mut last = None;
        for (now, face) in faces.iter_mut().enumerate() {
            last = face.map(|face| (now, face)).or(last);
            *face = last.filter(|(at, _)| now - at <= samples).map(|(_, face)| face);
        }
        faces.reverse();
    }
    faces
}

/// Stays until the aim is more than `slack` away, and is at `middle` without one.
fn steadied(aims: impl Iterator<Item = Option<f64>>, middle: f64, slack: f64) -> Vec<f64> {
    let mut rest = None::<f64>;
    let steady = |aim: Option<f64>| {
        rest = aim.map(|aim| rest.filter(|rest| (aim - rest).abs() <= slack).unwrap_or(aim));
        rest.unwrap_or(middle)
    };
    aims.map(steady).collect()
}

/// The mean over `radius` values on each side, in which near ones weigh more.
fn smoothed(values: &[f64], radius: usize) -> Vec<f64> {
    let mean = |at: usize| {
        let weighted = (0..=2 * radius).filter_map(|step| {
            let value = values.get((at + step).saturating_sub(radius)).or_else(|| values.last())?;
            Some(value * (radius + 1 - step.abs_diff(radius)) as f64)
        });
        weighted.sum::<f64>() / (radius + 1).pow(2) as f64
    };
    (0..values.len()).map(mean).collect()
}
