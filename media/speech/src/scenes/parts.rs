//! From boundaries to parts that cover a video, within limits of length and number. Pure.

use std::{collections::BTreeSet, ops::Range};

use crate::scenes::{landmarks::Landmarks, number::length, shots::Boundary};

/// What parts must keep to.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) length_ms_min: u32,
    /// At least twice the least, so that a long part can always be divided.
    pub(crate) length_ms_max: u32,
    /// No fewer than the video needs at the greatest length.
    pub(crate) count_max: usize,
}

/// The parts of a video.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Division {
    /// In milliseconds, without gap or overlap.
    pub(crate) parts: Vec<Range<u32>>,
    /// The boundaries that were left out only because there would have been too many parts.
    pub(crate) surplus: usize,
}

/// Divides a video at its boundaries. Where not all can stay, the stronger ones do.
pub(crate) fn divide(
    boundaries: &[Boundary],
    end: u32,
    limits: Limits,
    landmarks: &Landmarks,
) -> Division {
    let mut strongest: Vec<_> = boundaries.iter().filter(|it| it.time < end).collect();
    strongest.sort_by(|one, other| other.strength.total_cmp(&one.strength));

    let pieces = |part: Range<u32>| length(&part).div_ceil(limits.length_ms_max) as usize;
    let mut edges = BTreeSet::from([0, end]);
    let mut count = pieces(0..end);
    let mut surplus = 0;
    for Boundary { time, .. } in strongest {
        let before = edges.range(..=time).next_back().copied().unwrap_or(0);
        let after = edges.range(time..).next().copied().unwrap_or(end);
        if (time - before).min(after - time) < limits.length_ms_min {
            continue;
        }

        let more = pieces(before..*time) + pieces(*time..after) - pieces(before..after);
        if count + more > limits.count_max {
            surplus += 1;
        } else {
            count += more;
            edges.insert(*time);
        }
    }

    let whole = edges.iter().zip(edges.iter().skip(1)).map(|(start, end)| *start..*end);
    Division { parts: whole.flat_map(|part| shorten(part, limits, landmarks)).collect(), surplus }
}

/// Divides a part into as few as are short enough, of about the same length.
pub(crate) fn shorten(part: Range<u32>, limits: Limits, landmarks: &Landmarks) -> Vec<Range<u32>> {
    let Limits { length_ms_min: min, length_ms_max: max, .. } = limits;
    let Range { mut start, end } = part;
    let mut pieces = Vec::new();
    for following in (1..(end - start).div_ceil(max)).rev() {
        let even = (end - start) / (following + 1);
        let earliest = (start + min.max(even / 2)).max(end.saturating_sub(following * max));
        let latest = (start + max).min(end - following * min.max(even / 2));

        let edge = landmarks.snap(start + even, earliest..=latest);
        pieces.push(start..edge);
        start = edge;
    }
    pieces.push(start..end);
    pieces
}
