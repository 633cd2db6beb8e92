//! Each form of a header, and generated files that are cut anywhere.

use proptest::{collection::vec, prelude::*, sample::Index, test_runner::RngSeed};

use super::{BoxHeader, boxes};

fn bodies(file: &[u8]) -> Vec<&[u8]> {
    boxes(file).map(|found| found.body).collect()
}

fn boxed(name: [u8; 4], body: &[u8], has_long_size: bool) -> Vec<u8> {
    let bytes = u32::try_from(body.len()).unwrap();
    if has_long_size {
        [&[0, 0, 0, 1][..], &name, &u64::from(bytes + 16).to_be_bytes(), body].concat()
    } else {
        [&(bytes + 8).to_be_bytes()[..], &name, body].concat()
    }
}

#[test]
fn a_box_of_size_zero_takes_the_rest_of_its_container() {
    let file = b"\0\0\0\x12moov\0\0\0\0freeab\0\0\0\0mdatcde";
    assert_eq!(bodies(file), [&b"\0\0\0\0freeab"[..], b"cde"]);

    let child = boxes(file).next().unwrap().children().next().unwrap();
    assert_eq!((child.header.size, child.body_start, child.body), (None, 16, &b"ab"[..]));
}

#[test]
fn a_box_that_is_smaller_than_its_header_ends_the_list() {
    for header in [
        &b"\0\0\0\x07free"[..],
        b"\0\0\0\x01free\0\0\0\0\0\0\0\x0F",
        b"\0\0\0\x01free\0\0\0\0\0\0\0\0",
    ] {
        assert_eq!(BoxHeader::read(header).unwrap().checked_size(99), None);
        assert!(bodies(&[header, b"\0\0\0\x08free"].concat()).is_empty());
    }
}

#[test]
fn a_box_that_is_cut_off_has_a_size_but_is_not_listed() {
    let file = b"\0\0\0\x01mdat\xFF\xFF\xFF\xFF\xFF\xFF\xFF\xFF";
    assert_eq!(BoxHeader::read(file).unwrap().checked_size(16), Some(u64::MAX));
    assert_eq!(BoxHeader::read(&file[..15]), None);
    assert!(bodies(file).is_empty());
}

#[test]
fn the_extended_type_of_a_uuid_box_is_part_of_its_body() {
    assert_eq!(bodies(b"\0\0\0\x19uuid0123456789abcdef!"), [b"0123456789abcdef!"]);
}

/// Gates with a fixed seed; `PROPTEST_RNG_SEED` makes it a search.
fn config() -> ProptestConfig {
    let mut config = ProptestConfig::default();
    if config.rng_seed == RngSeed::Random {
        config.rng_seed = RngSeed::Fixed(14_496);
    }
    config
}

proptest! {
    #![proptest_config(config())]

    #[test]
    fn children_that_are_cut_anywhere_are_read_up_to_there(
        children in vec((any::<[u8; 4]>(), vec(any::<u8>(), 0..24), any::<bool>()), 0..8),
        cut in any::<Index>(),
        has_long_size in any::<bool>(),
    ) {
        let mut content = Vec::new();
        let mut written = Vec::new();
        for (name, body, has_long_size) in &children {
            content.extend(boxed(*name, body, *has_long_size));
            written.push((content.len(), *name, body.as_slice()));
        }
        content.truncate(cut.index(content.len() + 1));
        written.retain(|(end, ..)| *end <= content.len());

        // A child that is cut off must not reach into what follows its parent.
        let file = [boxed(*b"moov", &content, has_long_size), vec![0; 40]].concat();
        let parent = boxes(&file).next().unwrap();
        let mut read = Vec::new();
        for child in parent.children() {
            prop_assert!(file[child.start..].starts_with(child.whole));
            let end = child.body_start + child.body.len() - parent.body_start;
            read.push((end, child.header.name, child.body));
        }
        prop_assert_eq!(read, written);
    }
}
