use super::Dice;
use crate::scenes::{
    landmarks::Landmarks,
    number::length,
    parts::{Limits, divide},
    shots::Boundary,
};

const ANY: Limits = Limits { length_ms_min: 1_000, length_ms_max: u32::MAX, count_max: 200 };

fn starts(boundaries: &[(u32, f64)], limits: Limits, landmarks: &Landmarks) -> Vec<u32> {
    let boundary = |&(time, strength): &(u32, f64)| Boundary { time, strength };
    let boundaries: Vec<_> = boundaries.iter().map(boundary).collect();
    divide(&boundaries, 30_000, limits, landmarks).parts.iter().map(|part| part.start).collect()
}

#[test]
fn the_weaker_boundary_gives_way_to_the_least_length_and_to_the_most_parts() {
    let boundaries = [(400, 9.0), (5_000, 1.0), (5_500, 3.0), (20_000, 2.0), (29_500, 9.0)];
    let none = Landmarks::default();
    assert_eq!(starts(&boundaries, ANY, &none), [0, 5_500, 20_000]);
    assert_eq!(starts(&boundaries, Limits { count_max: 2, ..ANY }, &none), [0, 5_500]);
}

#[test]
fn a_long_part_is_divided_at_a_cut_else_in_a_pause_else_evenly() {
    let limits = Limits { length_ms_max: 20_000, ..ANY };
    let mut landmarks = Landmarks::default();
    assert_eq!(starts(&[], limits, &landmarks), [0, 15_000]);

    landmarks.pauses = vec![2_000..3_000, 17_000..18_000];
    assert_eq!(starts(&[], limits, &landmarks), [0, 17_150]);
    landmarks.cuts = vec![11_000, 25_000];
    assert_eq!(starts(&[], limits, &landmarks), [0, 11_000]);
}

#[test]
fn any_parts_cover_their_video_within_all_limits() {
    for seed in 0..500 {
        let mut dice = Dice(seed);
        let end = 1 + dice.below(300_000);
        let length_ms_min = 200 + dice.below(10_000);
        let length_ms_max = 2 * length_ms_min + dice.below(30_000);
        let count_max = (end.div_ceil(length_ms_max) + dice.below(20)) as usize;
        let mut cuts: Vec<_> = (0..dice.below(60)).map(|_| dice.below(end + 500)).collect();
        cuts.sort_unstable();
        let boundaries: Vec<_> =
            cuts.iter().map(|time| Boundary { time: *time, strength: dice.roll() }).collect();

        let landmarks = Landmarks { cuts, pauses: Vec::new(), frame_rate: 29.97 };
        let limits = Limits { length_ms_min, length_ms_max, count_max };
        let parts = divide(&boundaries, end, limits, &landmarks).parts;

        assert!(parts.len() <= count_max, "{seed}");
        assert_eq!([parts[0].start, parts[parts.len() - 1].end], [0, end], "{seed}");
        assert!(parts.windows(2).all(|pair| pair[0].end == pair[1].start), "{seed}");
        let lengths = length_ms_min.min(end)..=length_ms_max;
        assert!(parts.iter().all(|part| lengths.contains(&length(part))), "{seed}");
    }
}
