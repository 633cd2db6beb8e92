//! Tests of segments against a map, and of what a crash or a bad disk leaves.

use std::{collections::BTreeMap, fs, path::Path};

use proptest::prelude::*;
use proto::store::{Direction, ScanControl};

use super::{Segments, StoreError, filter::StableHash, merge_policy::TIER_SEGMENTS};

type Row = (Vec<u8>, Vec<u8>);

fn key(number: u16) -> Vec<u8> {
    format!("conversation {:03} message {:02}", number / 100, number % 100).into_bytes()
}

/// Segments, and what they should hold.
struct Compared {
    segments: Segments,
    model: BTreeMap<Vec<u8>, Vec<u8>>,
    last_flush: u64,
}

impl Compared {
    fn new(dir: &Path) -> Self {
        Self { segments: Segments::open(dir, 7, 0).unwrap(), model: BTreeMap::new(), last_flush: 0 }
    }

    /// Each change gives the length of the new value.
    fn flush(&mut self, changes: impl IntoIterator<Item = (u16, Option<usize>)>) {
        let value = |bytes| vec![self.last_flush.to_le_bytes()[0]; bytes];
        let changes = changes.into_iter().map(|(number, bytes)| (key(number), bytes.map(value)));
        let changes: BTreeMap<_, _> = changes.collect();

        let borrowed = changes.iter().map(|(key, value)| (key.as_slice(), value.as_deref()));
        self.segments.append(borrowed).unwrap();
        self.last_flush = self.segments.seal().unwrap();
        self.segments.commit();
        self.segments.merge_if_due(u64::MAX);

        for (key, value) in changes {
            match value {
                Some(value) => self.model.insert(key, value),
                None => self.model.remove(&key),
            };
        }
    }

    fn reopen(self, dir: &Path) -> Self {
        drop(self.segments);
        Self { segments: Segments::open(dir, 7, self.last_flush).unwrap(), ..self }
    }

    fn check(&self, from: u16, to: u16) {
        let range = self.model.range(key(from)..key(to));
        let mut expected: Vec<_> = range.map(|(key, value)| (key.clone(), value.clone())).collect();
        assert!(scan(&self.segments, from, to, Direction::Up).unwrap() == expected);
        expected.reverse();
        assert!(scan(&self.segments, from, to, Direction::Down).unwrap() == expected);

        for key in (from..to).map(key) {
            assert!(self.segments.get(&key).unwrap().as_ref() == self.model.get(&key));
        }
    }
}

fn scan(of: &Segments, from: u16, to: u16, direction: Direction) -> Result<Vec<Row>, StoreError> {
    let mut rows = Vec::new();
    of.scan((&key(from), &key(to)), direction, &mut |key, value| {
        rows.push((key.to_vec(), value.to_vec()));
        ScanControl::Continue
    })?;
    Ok(rows)
}

fn names(dir: &Path) -> Vec<String> {
    let files = fs::read_dir(dir).unwrap();
    let mut names: Vec<_> =
        files.map(|it| it.unwrap().file_name().into_string().unwrap()).collect();
    names.sort();
    names
}

/// Stretches of keys that are written or removed together, some long enough to leave a gap.
fn stretches() -> impl Strategy<Value = Vec<(u16, u16, Option<usize>)>> {
    let start = prop_oneof![Just(0_u16), 0_u16..900];
    let length = prop_oneof![1_u16..4, 200_u16..500];
    let bytes = prop::option::weighted(0.6, prop_oneof![Just(0), 1_usize..40, 900_usize..1_100]);
    prop::collection::vec((start, length, bytes), 0..3)
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 4, ..ProptestConfig::default() })]

    #[test]
    fn segments_show_what_a_map_would_show_while_they_are_merged_and_reopened(
        steps in prop::collection::vec((stretches(), 0_u16..1_400, 0..12), 20..40),
    ) {
        let dir = tempfile::tempdir().unwrap();
        let mut compared = Compared::new(dir.path());

        for (stretches, from, die) in steps {
            compared.flush(stretches.into_iter().flat_map(|(start, length, bytes)| {
                (start..start + length).map(move |number| (number, bytes))
            }));
            if die == 0 {
                compared = compared.reopen(dir.path());
            }
            compared.check(from, from + 40);
            compared.check(0, 400);
        }
        compared.check(0, 1_500);
    }
}

#[test]
fn a_scan_begins_and_ends_at_every_border_of_blocks_and_partitions() {
    let dir = tempfile::tempdir().unwrap();
    let mut compared = Compared::new(dir.path());
    compared.flush((1..400).map(|number| (2 * number, Some(1_500))));
    assert_eq!(compared.segments.shared.segments()[0].top_index.len(), 3);

    (0..810).for_each(|from| compared.check(from, from + 5));
}

#[test]
fn a_filter_passes_all_of_its_keys_and_few_others() {
    let dir = tempfile::tempdir().unwrap();
    let mut compared = Compared::new(dir.path());
    compared.flush((0..20_000).map(|number| (2 * number, Some(10))));

    let segments = compared.segments.shared.segments();
    let passes = |number: &u16| {
        let key = key(*number);
        segments[0].may_have(&key, StableHash::of(&key)).unwrap()
    };
    assert_eq!((0..40_000).step_by(2).filter(passes).count(), 20_000);
    let wrong = (1..40_000).step_by(2).filter(passes).count();
    assert!(wrong < 400, "{wrong} of 20000 absent keys passed");
}

#[test]
fn removed_rows_are_passed_once_and_a_row_that_returns_among_them_is_seen() {
    let dir = tempfile::tempdir().unwrap();
    let mut compared = Compared::new(dir.path());
    compared.flush((0..5_000).map(|number| (number, Some(100))));
    compared.flush((0..600).map(|number| (number, None)));
    compared.check(0, 700);

    // A scan that still read the first block would fail now.
    let file = dir.path().join("1-1.segment");
    let mut bytes = fs::read(&file).unwrap();
    bytes[50] ^= 1;
    fs::write(&file, bytes).unwrap();
    assert!(scan(&compared.segments, 0, 700, Direction::Down).is_err());

    compared.flush([(300, Some(1))]);
    let rows = scan(&compared.segments, 0, 602, Direction::Up).unwrap();
    let keys: Vec<_> = rows.into_iter().map(|(key, _)| key).collect();
    assert_eq!(keys, [300, 600, 601].map(key));
}

#[test]
fn removed_rows_leave_the_disk() {
    let dir = tempfile::tempdir().unwrap();
    let mut compared = Compared::new(dir.path());
    compared.flush((0..2_000).map(|number| (number, Some(100))));
    compared.flush((0..2_000).map(|number| (number, None)));
    compared.segments.shared.join_merges();

    assert_eq!(names(dir.path()), ["1-2.segment"]);
    assert!(compared.segments.stats().bytes < 100);
    compared.reopen(dir.path()).check(0, 2_000);
}

#[test]
fn a_crash_around_a_merge_loses_no_row_and_brings_back_no_removed_one() {
    let dir = tempfile::tempdir().unwrap();
    let mut compared = Compared::new(dir.path());
    for number in (0..).take(TIER_SEGMENTS - 1) {
        compared.flush([(number, Some(10))]);
    }
    let first = fs::read(dir.path().join("1-1.segment")).unwrap();
    compared.flush([(0, None)]);
    compared.segments.shared.join_merges();
    assert_eq!(names(dir.path()), ["1-8.segment"]);

    // Input that was not deleted, an unfinished output, and a flush that was not committed.
    for name in ["1-1.segment", ".tmp4711", "9-9.segment"] {
        fs::write(dir.path().join(name), &first).unwrap();
    }
    compared.reopen(dir.path()).check(0, 10);
    assert_eq!(names(dir.path()), ["1-8.segment"]);
}

#[test]
fn a_missing_segment_is_noticed_wherever_it_is() {
    for missing in ["1-1.segment", "2-2.segment", "3-3.segment"] {
        let dir = tempfile::tempdir().unwrap();
        let mut compared = Compared::new(dir.path());
        (0..3).for_each(|number| compared.flush([(number, Some(10))]));
        drop(compared);

        fs::remove_file(dir.path().join(missing)).unwrap();
        assert!(
            matches!(Segments::open(dir.path(), 7, 3), Err(StoreError::Segment(_))),
            "{missing}"
        );
    }
}

#[test]
fn a_segment_with_any_byte_changed_or_cut_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    Compared::new(dir.path()).flush([(1, Some(5)), (2, Some(5))]);
    let file = dir.path().join("1-1.segment");
    let bytes = fs::read(&file).unwrap();

    let read_back = |bytes: &[u8]| {
        fs::write(&file, bytes).unwrap();
        Segments::open(dir.path(), 7, 1)?.get(&key(1))
    };
    assert_eq!(read_back(&bytes).unwrap(), Some(vec![0; 5]));
    for at in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[at] ^= 0x10;
        assert!(read_back(&changed).is_err(), "changed at {at}");
        assert!(read_back(&bytes[..at]).is_err(), "cut at {at}");
    }
}

#[test]
fn damage_that_a_merge_meets_is_reported_and_its_input_is_kept() {
    let dir = tempfile::tempdir().unwrap();
    let mut compared = Compared::new(dir.path());
    compared.flush([(0, Some(100))]);
    let file = dir.path().join("1-1.segment");
    let mut bytes = fs::read(&file).unwrap();
    bytes[50] ^= 1;
    fs::write(&file, bytes).unwrap();

    (1..).take(TIER_SEGMENTS - 1).for_each(|number| compared.flush([(number, Some(10))]));
    compared.segments.shared.join_merges();
    assert!(matches!(compared.segments.check(), Err(StoreError::Segment(_))));
    assert_eq!(names(dir.path()).len(), TIER_SEGMENTS);
}

#[test]
fn keys_out_of_order_are_refused() {
    let dir = tempfile::tempdir().unwrap();
    let segments = Segments::open(dir.path(), 7, 0).unwrap();
    let changes = [(&b"b"[..], Some(&b"1"[..])), (b"a", Some(b"2"))];
    assert!(segments.append(changes.into_iter()).is_err());
}
