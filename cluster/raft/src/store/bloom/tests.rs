//! Tests of the Bloom filter.

use super::{BloomFilter, Key};

#[test]
fn what_was_added_is_never_called_absent_and_most_else_is() {
    let filter = BloomFilter::new(true);
    let key = |number: u32| number.to_be_bytes().repeat(5);
    (0..20_000).for_each(|number| filter.add(Key::new(&key(number))));
    assert!((0..20_000).all(|number| !filter.is_absent(Key::new(&key(number)))));
    let is_known = |number: &u32| !filter.is_absent(Key::new(&key(*number)));
    let wrong = (20_000..40_000).filter(is_known).count();
    assert!(wrong < 40, "{wrong} of 20000 absent keys were not known as such");
}

#[test]
fn a_filter_that_has_not_seen_everything_says_nothing() {
    let filter = BloomFilter::new(false);
    assert!(!filter.is_absent(Key::new(b"anything")));
    filter.complete();
    assert!(filter.is_absent(Key::new(b"anything")));
}
