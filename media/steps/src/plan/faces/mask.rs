//! What is erased to hide faces: a coarse black and white video, with a frame for each sample.
//!
//! It errs towards hiding: a single sighting counts, and a face stays hidden while the detector
//! loses it. But little is carried into another scene, and what would hide much of the frame needs
//! more evidence.

use std::{io, ops::Range};

use media_model::step::{EraseMethod, ErasedBox};
use media_sandbox::faces::Face;

use super::{
    Sightings, Sought,
    track::{self, Track, UNSEEN_S_MAX},
};
use crate::{
    input::BOUNDS,
    number::whole,
    plan::{
        command::{Chain, FfmpegCommand, enable},
        frame::{AVERAGING, Size},
    },
};

/// The cells of the mask along the frame's longer side.
const CELLS: u32 = 160;
/// How long a face is hidden before it is first seen and after it is last, in seconds.
const HOLD_S: f64 = 0.5;
/// How much of that reaches beyond a cut, which may be a change of light.
const HOLD_BEYOND_CUT_S: f64 = 0.2;
/// Cuts that are no further apart are the beginning and the end of a flash, in seconds.
const FLASH_S_MAX: f64 = 0.5;
/// A track counts if its score reaches this once, and then so do its doubtful sightings.
const SCORE_MIN: f64 = 3.0;
/// Hands and lights pass for large faces for a moment. So a track with a side above this share of
/// the frame's shorter one must reach that score so many times, or the clear score once, or have
/// so many sightings in all.
const LARGE_SIDE: f64 = 0.25;
const LARGE_SIGHTINGS_MIN: usize = 3;
const CLEAR_SCORE: f64 = 6.0;
const LARGE_TRACK_MIN: usize = 5;
/// A change of light looks like a cut. So a face goes on across one if it moves by no more than so
/// many of its sides, and so many more in each second.
const ACROSS_CUT: f64 = 0.5;
const ACROSS_CUT_PER_S: f64 = 1.0;
/// What is left of the largest face is about so many patches across.
const PATCHES: f64 = 3.0;

/// An area that is hidden from one sample up to another.
#[derive(Clone, Debug)]
pub(super) struct Cover {
    pub(super) samples: Range<usize>,
    /// Left, top, right and bottom, in pixels.
    pub(super) area: [f64; 4],
}

/// The cuts that are no flashes, in order.
struct Scenes(Vec<f64>);

impl Scenes {
    fn of(seen: &Sightings) -> Self {
        let bursts = seen.cuts.chunk_by(|one, next| next - one <= FLASH_S_MAX);
        Self(bursts.filter(|burst| burst.len() == 1).flatten().copied().collect())
    }

    /// The scene that has this time.
    fn at(&self, seconds: f64) -> Range<f64> {
        let (before, after) = self.0.split_at(self.0.partition_point(|cut| *cut <= seconds));
        before.last().copied().unwrap_or(0.0)..after.first().copied().unwrap_or(f64::INFINITY)
    }

    fn are_in_one(&self, seen: &Sightings, from: usize, to: usize) -> bool {
        seen.seconds_of(to) < self.at(seen.seconds_of(from)).end
    }
}

/// The file of a mask, and how the frames are changed where it is white.
#[derive(Clone, Debug)]
pub(crate) struct Mask {
    file: String,
    erased: ErasedBox,
    sought: Sought,
    frame: Size,
    grid: Size,
    start: f64,
    rate: u32,
    /// The side of a patch, in pixels.
    patch: f64,
    /// How often a face appears in the item's time.
    pub(crate) face_count: usize,
    /// For how many seconds of that time more than half of the frame is hidden.
    mostly_hidden: f64,
}

impl Mask {
    /// Writes the mask of the faces that `erased` means to `out`, which is to become `file`.
    pub(crate) fn write(
        seen: &Sightings,
        erased: &ErasedBox,
        file: String,
        out: &mut impl io::Write,
    ) -> io::Result<Self> {
        let frame = seen.frame;
        let grid = frame.times(frame.factor_into(Size(CELLS, CELLS)));
        let tracks = tracks(seen, erased);
        let is_in_time = |sample: usize| {
            let time = seen.start + seen.seconds_of(sample);
            erased.start.is_none_or(|it| it.0 <= time) && erased.end.is_none_or(|it| time <= it.0)
        };

        let mut waiting = covers(seen, &tracks).into_iter().peekable();
        let mut shown = Vec::<Cover>::new();
        let mut mostly_hidden = 0;
        for sample in 0..seen.samples.len() {
            shown.extend(std::iter::from_fn(|| waiting.next_if(|it| it.samples.start <= sample)));
            shown.retain(|cover| cover.samples.end > sample);
            let bits = draw(&shown, frame, grid);
            out.write_all(&bits)?;

            let cells: u32 = bits.iter().map(|byte| byte.count_ones()).sum();
            mostly_hidden += usize::from(2 * cells > grid.0 * grid.1 && is_in_time(sample));
        }

        let largest = tracks.iter().flatten().map(|(_, face)| face.side).fold(0.0, f64::max);
        let appears = |track: &&Track| track.iter().any(|(sample, _)| is_in_time(*sample));
        Ok(Self {
            file,
            erased: erased.clone(),
            sought: seen.sought,
            frame,
            grid,
            start: seen.start,
            rate: seen.rate,
            patch: (largest / PATCHES).max(8.0),
            face_count: tracks.iter().filter(appears).count(),
            mostly_hidden: seen.seconds_of(mostly_hidden),
        })
    }

    /// What to know of it before the result is published.
    pub(crate) fn warning(&self) -> Option<String> {
        if self.face_count == 0 {
            return Some(format!("no {} was found, so nothing was erased", self.sought.noun()));
        }
        let seconds = self.mostly_hidden;
        (seconds > 0.0).then(|| format!("more than half of the frame is hidden for {seconds:.1} s"))
    }

    /// Hides the faces in frames that have the input's size and times. The mask's last frame holds
    /// for as long as the video's last one is repeated.
    pub(crate) fn apply(&self, command: &mut FfmpegCommand, video: Chain) -> Chain {
        let Self { file, erased, frame, grid: Size(columns, rows), start, rate, patch, .. } = self;
        let input = command.own_input(&format!(
            "{BOUNDS} -f rawvideo -pixel_format monob -video_size {columns}x{rows} \
             -framerate {rate} -i {file}"
        ));
        let mask = Chain::of(input, 0).then(format_args!(
            "settb=AVTB,setpts=PTS+round({:.6}/TB),format=gray,scale={frame}:flags=neighbor",
            start - 1e-3
        ));
        let patches = frame.times(patch.recip());
        let enlarge = match erased.method() {
            EraseMethod::Mosaic => format!("scale={frame}:flags=neighbor"),
            EraseMethod::Blur | EraseMethod::Fill => format!("scale={frame}:flags=bicubic"),
        };
        let (all, hidden) = command.fork(video);
        let hidden = hidden.then(format_args!("scale={patches}:flags={AVERAGING},{enlarge}"));
        let hidden = command.merge([hidden.then("format=yuva420p"), mask], "alphamerge");
        command
            .merge([all, hidden], format_args!("overlay=0:0{}", enable(erased.start, erased.end)))
    }
}

/// Those of the faces whose middle is in the box, if there is one.
pub(crate) fn tracks(seen: &Sightings, erased: &ErasedBox) -> Vec<Track> {
    let Size(width, height) = seen.frame;
    let spans = [(erased.x, erased.width, width), (erased.y, erased.height, height)];
    let is_inside = |face: &&Face| {
        spans.iter().zip(face.middle).all(|((start, length, side), at)| {
            let (start, length) = (f64::from(start.of(*side)), f64::from(length.of(*side)));
            length <= 0.0 || (start..=start + length).contains(&at.clamp(0.0, f64::from(*side)))
        })
    };
    let inside = |faces: &Vec<Face>| faces.iter().filter(is_inside).copied().collect();
    let samples: Vec<_> = seen.samples.iter().map(inside).collect();
    let linked = track::link(&samples, seen.samples_in(UNSEEN_S_MAX));

    let scenes = Scenes::of(seen);
    let faces = linked.iter().filter(|track| is_face(track, seen.frame));
    let in_scenes =
        faces.flat_map(|track| track.chunk_by(|one, next| goes_on(seen, &scenes, one, next)));
    in_scenes.map(<[_]>::to_vec).collect()
}

/// Whether two sightings that follow each other in a track are of one face.
fn goes_on(
    seen: &Sightings,
    scenes: &Scenes,
    (from, one): &(usize, Face),
    (to, next): &(usize, Face),
) -> bool {
    let [x, y] = one.middle;
    let [next_x, next_y] = next.middle;
    let reach = ACROSS_CUT_PER_S.mul_add(seen.seconds_of(to - from), ACROSS_CUT) * one.side;
    scenes.are_in_one(seen, *from, *to) || (x - next_x).hypot(y - next_y) <= reach
}

fn is_face(track: &[(usize, Face)], frame: Size) -> bool {
    let mut likely = track.iter().map(|(_, face)| face).filter(|face| face.score >= SCORE_MIN);
    let is_long = track.len() >= LARGE_TRACK_MIN;
    likely.clone().count() >= LARGE_SIGHTINGS_MIN
        || likely.any(|face| is_long || !is_large(face, frame) || face.score >= CLEAR_SCORE)
}

fn is_large(face: &Face, frame: Size) -> bool {
    face.side > LARGE_SIDE * f64::from(frame.0.min(frame.1))
}

/// In the order of their beginnings.
pub(super) fn covers(seen: &Sightings, tracks: &[Track]) -> Vec<Cover> {
    let hold = seen.samples_in(HOLD_S);
    let scenes = Scenes::of(seen);
    let mut covers = Vec::new();
    for track in tracks {
        for (one, next) in track.iter().zip(track.iter().skip(1)) {
            // A lost face need not move evenly, but all the way of a large one is most of a frame.
            if scenes.are_in_one(seen, one.0, next.0) && !is_large(&one.1, seen.frame) {
                covers.push(Cover {
                    samples: one.0..next.0,
                    area: around(seen.sought, &one.1, &next.1),
                });
            } else {
                covers.extend(on_the_way(seen.sought, one, next, hold));
            }
        }
        covers.extend(beyond_ends(seen, &scenes, track, hold));
    }
    covers.sort_by_key(|cover| cover.samples.start);
    covers
}

/// Between two sightings, the part of the way on which a face is within `hold` samples of each.
fn on_the_way(
    sought: Sought,
    &(from, one): &(usize, Face),
    &(to, next): &(usize, Face),
    hold: usize,
) -> impl Iterator<Item = Cover> {
    let larger = Face { side: one.side.max(next.side), ..one };
    let at = move |sample: usize| {
        track::between(&larger, &next, (sample.clamp(from, to) - from) as f64 / (to - from) as f64)
    };
    (from..to).map(move |sample| Cover {
        samples: sample..sample + 1,
        area: around(sought, &at(sample.saturating_sub(hold)), &at(sample + 1 + hold)),
    })
}

/// Before and after a track, hardly beyond its scenes: the face's place, and the way that it has
/// gone if it keeps its speed.
fn beyond_ends(seen: &Sightings, scenes: &Scenes, track: &Track, hold: usize) -> Vec<Cover> {
    let (Some(first), Some(last)) = (track.first(), track.last()) else { return Vec::new() };
    let cover = |(at, face): &(usize, Face), inner: Option<&(usize, Face)>, sample: usize| {
        // A frame of the mask lasts until the next sample.
        let samples_away = if sample < *at { at - sample } else { sample + 1 - at };
        let further = inner.filter(|(then, _)| then != at).map_or(*face, |(then, other)| {
            track::between(face, other, -(samples_away as f64) / at.abs_diff(*then) as f64)
        });
        Cover { samples: sample..sample + 1, area: around(seen.sought, face, &further) }
    };

    // The speed between two neighbouring sightings would be mostly the detector's jitter.
    let after_first = track.iter().find(|(at, _)| *at >= first.0 + hold).or(Some(last));
    let before_last = track.iter().rfind(|(at, _)| at + hold <= last.0).or(Some(first));

    let earliest = scenes.at(seen.seconds_of(first.0)).start - HOLD_BEYOND_CUT_S;
    let latest = scenes.at(seen.seconds_of(last.0)).end + HOLD_BEYOND_CUT_S;
    let before = first.0.saturating_sub(hold)..first.0;
    let before = before.filter(|sample| seen.seconds_of(sample + 1) > earliest);
    let after = (last.0..=last.0 + hold).filter(|sample| seen.seconds_of(*sample) < latest);

    let before = before.map(|sample| cover(first, after_first, sample));
    before.chain(after.map(|sample| cover(last, before_last, sample))).collect()
}

fn around(sought: Sought, one: &Face, other: &Face) -> [f64; 4] {
    let [left, top, right, bottom] = sought.extent();
    let ([x, y], [other_x, other_y]) = (one.middle, other.middle);
    let side = one.side.max(other.side);
    [
        x.min(other_x) - left * side,
        y.min(other_y) - top * side,
        x.max(other_x) + right * side,
        y.max(other_y) + bottom * side,
    ]
}

/// A frame of one bit a cell, with every cell set that an area touches.
fn draw(covers: &[Cover], frame: Size, grid: Size) -> Vec<u8> {
    let cells = |from: f64, to: f64, pixels: u32, cells: u32| {
        let factor = f64::from(cells) / f64::from(pixels);
        whole((from * factor).floor()) as usize..whole((to * factor).ceil()).min(cells) as usize
    };
    let row_bytes = grid.0.div_ceil(8) as usize;
    let mut bits = vec![0; row_bytes * grid.1 as usize];
    for Cover { area: [left, top, right, bottom], .. } in covers {
        let mut pattern = vec![0_u8; row_bytes];
        for column in cells(*left, *right, frame.0, grid.0) {
            pattern.get_mut(column / 8).into_iter().for_each(|it| *it |= 0x80 >> (column % 8));
        }
        let rows = cells(*top, *bottom, frame.1, grid.1);
        for row in bits.chunks_mut(row_bytes).take(rows.end).skip(rows.start) {
            row.iter_mut().zip(&pattern).for_each(|(byte, set)| *byte |= set);
        }
    }
    bits
}
