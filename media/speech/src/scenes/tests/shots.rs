use super::Dice;
use crate::scenes::{
    number::whole,
    picture::{Picture, PictureMeter},
    thumbnail::{FRAME_HEIGHT, FRAME_WIDTH, Thumbnail},
};

const FRAME_MS: u32 = 40;

/// The luma of a scene of squares, seen from so many pixels to the right.
fn scene(seed: u64, pan: u32) -> Vec<f64> {
    let pixel = |at: usize| {
        let square = (at % FRAME_WIDTH + pan as usize) / 10 * 100 + at / FRAME_WIDTH / 10;
        40.0 + 160.0 * Dice(seed * 1_000_003 + square as u64).roll()
    };
    (0..FRAME_WIDTH * FRAME_HEIGHT).map(pixel).collect()
}

fn plain(luma: f64) -> Vec<f64> {
    vec![luma; FRAME_WIDTH * FRAME_HEIGHT]
}

fn blend(old: &[f64], new: &[f64], share: f64) -> Vec<f64> {
    old.iter().zip(new).map(|(old, new)| old + (new - old) * share.clamp(0.0, 1.0)).collect()
}

fn bytes(luma: &[f64]) -> Vec<u8> {
    luma.iter().map(|it| u8::try_from(whole(*it)).unwrap_or(255)).collect()
}

fn measure(frames: impl Iterator<Item = (u32, Vec<f64>)>, end: u32) -> Picture {
    let grey = [128; FRAME_WIDTH * FRAME_HEIGHT / 4];
    let mut meter = PictureMeter::default();
    for (time, luma) in frames {
        meter.push(time, Thumbnail::new(&bytes(&luma), &grey, &grey));
    }
    meter.finish(end).unwrap()
}

fn video(frame: impl Fn(u32) -> Vec<f64>) -> Picture {
    measure((0..100).map(|index| (index * FRAME_MS, frame(index))), 100 * FRAME_MS)
}

fn boundaries(picture: &Picture) -> Vec<u32> {
    picture.boundaries.iter().map(|boundary| boundary.time).collect()
}

#[test]
fn a_cut_is_found_at_its_frame_in_still_shots_and_amid_fast_pans() {
    for speed in [0, 7] {
        let picture = video(|index| scene(u64::from(index >= 37), index * speed));
        assert_eq!(boundaries(&picture), [37 * FRAME_MS], "{speed}");
    }
}

#[test]
fn flashes_dropouts_and_a_change_of_light_are_no_cuts() {
    let picture = video(|index| match index {
        20..23 => plain(250.0),
        45 => plain(16.0),
        70.. => scene(0, index).iter().map(|luma| luma + 40.0).collect(),
        _ => scene(0, index),
    });
    assert_eq!(boundaries(&picture), [0; 0]);
}

#[test]
fn a_dissolve_and_a_fade_through_black_each_give_one_boundary_near_their_middle() {
    let share = |index: u32| (f64::from(index) - 40.0) / 20.0;
    let dissolve = video(|index| blend(&scene(0, 0), &scene(1, 0), share(index)));
    let fade = video(|index| {
        let light = (share(index) - 0.5).abs() * 2.0 - 0.2;
        blend(&plain(16.0), &scene(u64::from(index > 50), 0), light)
    });

    for found in [boundaries(&dissolve), boundaries(&fade)] {
        assert!(matches!(found[..], [time] if time.abs_diff(2_000) <= 80), "{found:?}");
    }
}

#[test]
fn a_title_that_fades_in_and_out_divides_nothing_and_a_new_shot_between_bars_is_no_title() {
    let is_middle = |at: usize| (40..88).contains(&(at % FRAME_WIDTH));
    let where_it = |shows: &dyn Fn(usize) -> bool, top: Vec<f64>, ground: &[f64]| -> Vec<f64> {
        (0..top.len()).map(|at| if shows(at) { top[at] } else { ground[at] }).collect()
    };
    let calm = blend(&plain(80.0), &scene(0, 0), 0.2);

    let is_stroke = |at: usize| is_middle(at) && at % 8 < 4;
    let titled = where_it(&is_stroke, plain(235.0), &calm);
    let opacity = |index: u32| (f64::from(index.min(99 - index)) - 15.0) / 20.0;
    assert_eq!(boundaries(&video(|index| blend(&calm, &titled, opacity(index)))), [0; 0]);

    let grey = [128; FRAME_WIDTH * FRAME_HEIGHT / 4];
    let thumbnail = |luma: &[f64]| Thumbnail::new(&bytes(luma), &grey, &grey);
    let upright = |luma| thumbnail(&where_it(&is_middle, luma, &plain(16.0)));
    assert!(thumbnail(&calm).differs_by_overlay(&thumbnail(&titled)));
    assert!(!upright(plain(30.0)).differs_by_overlay(&upright(scene(1, 0))));
}

#[test]
fn fading_in_at_the_start_and_out_at_the_end_divides_nothing() {
    let light = |index: u32| f64::from(index.min(99 - index)) / 15.0 - 0.2;
    let picture = video(|index| blend(&plain(16.0), &scene(0, 0), light(index)));
    assert_eq!(boundaries(&picture), [0; 0]);
}

#[test]
fn rare_frames_are_cuts_as_slides_and_none_as_a_pan() {
    let times = [0, 7_003, 9_500, 3_600_000];
    let slides = measure(times.into_iter().map(|time| (time, scene(time.into(), 0))), 3_700_000);
    assert_eq!(boundaries(&slides), times[1..]);
    assert_eq!(slides.motion.len(), 3_700);

    let pan = measure((0..30).map(|index| (index * 200, scene(0, index * 8))), 6_000);
    assert_eq!(boundaries(&pan), [0; 0]);
}

#[test]
fn a_cover_is_neither_black_nor_washed_out() {
    let picture = video(|index| match index {
        ..55 => plain(16.0),
        65..80 => scene(0, 0),
        _ => blend(&plain(120.0), &scene(0, 0), 0.3),
    });
    assert!((2_600..3_200).contains(&picture.cover(&(0..4_000))));
}
