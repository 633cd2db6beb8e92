//! Tests of the memtable.

use proptest::prelude::*;
use proto::store::{Batch, Direction};

use super::{Key, Memtable};

fn key(number: u16) -> Vec<u8> {
    // Some keys are the beginning of others.
    format!("{number:b}").into_bytes()
}

fn step() -> impl Strategy<Value = (Vec<(u16, Option<u8>)>, bool)> {
    let change = (0_u16..600, prop::option::weighted(0.8, any::<u8>()));
    (prop::collection::vec(change, 0..400), any::<bool>())
}

proptest! {
    #[test]
    fn changes_show_what_one_batch_would_show(
        steps in prop::collection::vec(step(), 1..12),
        from in 0_u16..600,
        to in 0_u16..600,
    ) {
        let (mut changes, mut model) = (Memtable::default(), Batch::new());
        for (step, is_asked) in steps {
            let mut batch = Batch::new();
            for (number, value) in step {
                match value {
                    Some(value) => batch.put(key(number), vec![value]),
                    None => batch.remove(key(number)),
                }
            }
            changes.take(batch.clone());
            model.merge(batch);
            if is_asked {
                changes.sort();
                prop_assert!(changes.iter().eq(model.iter()));
            }
        }
        changes.sort();
        prop_assert!(changes.is_sorted());
        prop_assert_eq!(changes.len(), model.len());
        let (from, to) = (key(from), key(to));
        prop_assert!(changes.range(&from, Some(&to), Direction::Up).eq(model.range(&from, &to)));
        let down = changes.range(&from, Some(&to), Direction::Down);
        prop_assert!(down.eq(model.range(&from, &to).rev()));
        for number in 0..600 {
            let key = key(number);
            prop_assert_eq!(changes.change(Key::new(&key)), model.change(&key));
        }
        prop_assert_eq!(changes.iter_unsorted().count(), model.len());
    }
}

#[test]
fn keys_with_one_hash_are_different_rows() {
    let mut changes = Memtable::default();
    for (key, hash) in [(b"a", u64::MAX), (b"b", u64::MAX), (b"c", 0), (b"b", u64::MAX)] {
        let value = u8::try_from(changes.len()).unwrap();
        changes.put(Key { bytes: key, hash }, Some(&[value]));
    }
    let value =
        |bytes: &[u8], hash| changes.change(Key { bytes, hash }).flatten().map(<[u8]>::to_vec);
    assert_eq!(changes.len(), 3);
    assert_eq!(value(b"a", u64::MAX), Some(vec![0]));
    assert_eq!(value(b"b", u64::MAX), Some(vec![3]));
    assert_eq!(value(b"c", 0), Some(vec![2]));
    assert_eq!(value(b"d", u64::MAX), None);
}

#[test]
fn a_row_that_is_replaced_takes_no_more_unless_it_has_grown() {
    let mut changes = Memtable::default();
    let mut put = |bytes: usize| {
        let mut batch = Batch::new();
        batch.put(b"row".to_vec(), vec![0; bytes]);
        changes.take(batch);
        changes.bytes()
    };
    let first = put(1000);
    assert_eq!((put(10), put(1000)), (first, first));
    assert!(put(1001) > first + 1000);
}

#[test]
fn what_was_cleared_shows_nothing_of_what_it_held() {
    let mut changes = Memtable::default();
    let batch = |keys: [&[u8]; 2]| {
        let mut batch = Batch::new();
        keys.into_iter().for_each(|key| batch.put(key.to_vec(), key.to_vec()));
        batch
    };
    changes.take(batch([b"a", b"b"]));
    changes.sort();
    changes.clear();
    assert!(changes.is_empty() && changes.is_sorted());
    changes.take(batch([b"b", b"c"]));
    changes.sort();
    let shown: Vec<_> = changes.iter().map(|(key, _)| key).collect();
    assert_eq!(shown, [b"b", b"c"]);
    assert_eq!(changes.change(Key::new(b"a")), None);
}
