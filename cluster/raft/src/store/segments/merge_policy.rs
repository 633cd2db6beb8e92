//! Which segments are merged next. Pure.
//!
//! Segments of a similar size form a *tier*, and a full tier becomes one segment of the next. So a
//! row is written once for each tier, and a lookup has a few segments of each tier to ask.

use std::ops::Range;

/// A tier is full at so many segments. More make reads dearer, and fewer make writes dearer.
pub(super) const TIER_SEGMENTS: usize = 8;
/// The lowest tier has everything below [`TIER_SEGMENTS`] times this size.
const TIER_UNIT_BYTES: u64 = 32 << 10;
/// All segments are merged when they have a removal for every so many rows. That frees the disk.
const ROWS_PER_REMOVAL: u64 = 4;
/// Fewer removals are not worth a merge.
const REMOVALS_MIN: u64 = 1024;
/// All segments are also merged when half of their bytes are dead, and at least so many. An edit or
/// an expiry leaves dead bytes, and no removal.
const DEAD_BYTES_MIN: u64 = 1 << 20;
/// ..and when the oldest has this age, so that deleted text is gone from them within a week.
pub(super) const AGE_MAX_S: u64 = 7 * 24 * 3_600;
/// A merge begins only if so many times the size of its output is free: the log needs room too.
const ROOM_FACTOR: u64 = 2;

/// What the policy knows of a segment.
#[derive(Clone, Copy, Debug)]
pub(super) struct Candidate {
    pub(super) bytes: u64,
    pub(super) rows: u64,
    pub(super) removals: u64,
    pub(super) age_s: u64,
    pub(super) is_merging: bool,
}

/// The neighbours to merge, of `segments` that have the oldest first. `live_bytes` is the size of
/// the rows that no newer one hides, if it is known.
pub(super) fn next_merge(
    segments: &[Candidate],
    live_bytes: Option<u64>,
    free_bytes: u64,
) -> Option<Range<usize>> {
    let fits = |range: &Range<usize>| {
        let input = segments.get(range.clone()).unwrap_or_default();
        let bytes: u64 = input.iter().map(|segment| segment.bytes).sum();
        let output = live_bytes.filter(|_| input.len() == segments.len()).unwrap_or(bytes);
        output.min(bytes) <= free_bytes / ROOM_FACTOR
    };

    let everything = is_worth_a_full_merge(segments, live_bytes).then_some(0..segments.len());
    let full_tiers = tiers(segments).into_iter().filter(|tier| tier.len() >= TIER_SEGMENTS);
    everything.into_iter().chain(full_tiers).find(fits)
}

fn is_worth_a_full_merge(segments: &[Candidate], live_bytes: Option<u64>) -> bool {
    // A single segment hides nothing.
    let [oldest, _, ..] = segments else { return false };
    if segments.iter().any(|segment| segment.is_merging) {
        return false;
    }

    let total = |of: fn(&Candidate) -> u64| segments.iter().map(of).sum::<u64>();
    let removals_min = REMOVALS_MIN.max(total(|segment| segment.rows) / ROWS_PER_REMOVAL);
    // Files share the beginnings of keys, so this errs low.
    let is_half_dead = live_bytes.is_some_and(|live| {
        total(|segment| segment.bytes).saturating_sub(live) >= live.max(DEAD_BYTES_MIN)
    });
    total(|segment| segment.removals) >= removals_min || is_half_dead || oldest.age_s >= AGE_MAX_S
}

/// The tiers that are newer than every running merge, the newest first. Only neighbours can be
/// merged, so a small segment belongs to the tier of a larger one that came after it.
fn tiers(segments: &[Candidate]) -> Vec<Range<usize>> {
    let mut tiers: Vec<Range<usize>> = Vec::new();
    let mut highest = 0;

    let newest_first = segments.iter().enumerate().rev();
    for (number, segment) in newest_first.take_while(|(_, segment)| !segment.is_merging) {
        let height = (segment.bytes / TIER_UNIT_BYTES).max(1).ilog(TIER_SEGMENTS as u64);
        match tiers.last_mut() {
            Some(tier) if height <= highest => tier.start = number,
            _ => tiers.push(number..number + 1),
        }
        highest = highest.max(height);
    }
    tiers
}

#[cfg(test)]
mod tests {
    use super::{AGE_MAX_S, Candidate, next_merge};

    const MIB: u64 = 1 << 20;

    fn segment(bytes: u64) -> Candidate {
        Candidate { bytes, rows: bytes / 100, removals: 0, age_s: 0, is_merging: false }
    }

    #[test]
    fn thirty_gigabytes_in_flushes_of_a_megabyte_are_written_six_times_into_few_segments() {
        let mut segments = Vec::new();
        let mut written = 0;
        let mut most = 0;

        for _ in 0..32_768 {
            segments.push(segment(MIB));
            written += MIB;
            most = most.max(segments.len());

            while let Some(range) = next_merge(&segments, None, u64::MAX) {
                let bytes = segments[range.clone()].iter().map(|input| input.bytes).sum();
                segments.splice(range, [segment(bytes)]);
                written += bytes;
            }
        }
        assert_eq!((written / (32_768 * MIB), most, segments.len()), (6, 36, 1));
    }

    #[test]
    fn small_segments_are_merged_beside_a_long_merge_and_when_large_ones_have_no_room() {
        let mut segments = [vec![segment(100 * MIB); 8], vec![segment(MIB); 8]].concat();
        assert_eq!(next_merge(&segments, None, 16 * MIB), Some(8..16));
        assert_eq!(next_merge(&segments, None, 15 * MIB), None);
        assert_eq!(next_merge(&segments[..15], None, 1_600 * MIB), Some(0..8));

        segments[..8].iter_mut().for_each(|large| large.is_merging = true);
        assert_eq!(next_merge(&segments, None, u64::MAX), Some(8..16));
        assert_eq!(next_merge(&segments[..15], None, u64::MAX), None);
    }

    #[test]
    fn everything_is_merged_when_a_quarter_of_the_rows_is_removed() {
        let removing = |removals| [segment(1_000_000), Candidate { removals, ..segment(0) }];
        assert_eq!(next_merge(&removing(2_499), None, u64::MAX), None);
        assert_eq!(next_merge(&removing(2_500), None, u64::MAX), Some(0..2));
    }

    #[test]
    fn everything_is_merged_when_half_is_dead_also_on_a_disk_with_room_only_for_the_living() {
        let segments = [segment(90 * MIB), segment(10 * MIB)];
        assert_eq!(next_merge(&segments, Some(51 * MIB), u64::MAX), None);
        assert_eq!(next_merge(&segments, Some(50 * MIB), u64::MAX), Some(0..2));
        assert_eq!(next_merge(&segments, Some(5 * MIB), 10 * MIB), Some(0..2));
        assert_eq!(next_merge(&segments, Some(5 * MIB), 9 * MIB), None);
    }

    #[test]
    fn everything_is_merged_after_a_week_unless_it_is_one_segment() {
        let aged = |age_s| [Candidate { age_s, ..segment(90 * MIB) }, segment(1_000)];
        assert_eq!(next_merge(&aged(AGE_MAX_S - 1), None, u64::MAX), None);
        assert_eq!(next_merge(&aged(AGE_MAX_S), None, u64::MAX), Some(0..2));
        assert_eq!(next_merge(&aged(AGE_MAX_S)[..1], None, u64::MAX), None);
    }
}
