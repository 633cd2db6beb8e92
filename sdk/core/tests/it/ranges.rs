//! Ranges against a set of single numbers, for every subset of a small history.

use sdk_core::{SeqRange, SeqRanges};

const LAST: u64 = 7;

/// The numbers whose bits are set, as ranges.
fn ranges_of(bits: u64) -> SeqRanges {
    let mut ranges = SeqRanges::default();
    for seq in (1..=LAST).filter(|seq| has(bits, *seq)) {
        ranges.insert(seq, seq);
    }
    ranges
}

fn has(bits: u64, seq: u64) -> bool {
    bits >> seq & 1 == 1
}

fn cases() -> impl Iterator<Item = (u64, u64, u64)> {
    let spans = || (1..=LAST).flat_map(|low| (0..=LAST).map(move |high| (low, high)));
    (0..1 << LAST).flat_map(move |bits| spans().map(move |(low, high)| (bits << 1, low, high)))
}

#[test]
fn an_inserted_range_joins_those_that_it_touches() {
    for (bits, low, high) in cases() {
        let mut ranges = ranges_of(bits);
        ranges.insert(low, high);

        for seq in 0..=LAST + 1 {
            assert_eq!(ranges.contains(seq), has(bits, seq) || (low..=high).contains(&seq));
        }
        assert!(ranges.as_slice().windows(2).all(|pair| pair[0].high + 1 < pair[1].low));
    }
}

#[test]
fn trimming_keeps_exactly_what_follows() {
    for (bits, first, _) in cases() {
        let mut ranges = ranges_of(bits);
        ranges.remove_before(first);

        assert_eq!(ranges, ranges_of(bits >> first << first));
    }
}

#[test]
fn the_newest_gap_is_the_last_run_of_missing_numbers() {
    for (bits, low, high) in cases() {
        let missing = (low..=high).rev().skip_while(|seq| has(bits, *seq));
        let run: Vec<u64> = missing.take_while(|seq| !has(bits, *seq)).collect();
        let expected = run.last().map(|low| SeqRange { low: *low, high: run[0] });

        assert_eq!(ranges_of(bits).newest_gap(low, high), expected, "{bits:b} {low} {high}");
    }
}
