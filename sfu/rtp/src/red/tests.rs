//! Round-trip tests of RED.

use proptest::prelude::*;

use super::*;

#[test]
fn a_payload_of_a_browser_is_taken_apart() {
    // Opus as 111, one packet of 20 ms earlier repeated.
    let payload = [0x80 | 111, 0x0f, 0x00, 0x03, 111, 1, 2, 3, 9, 9];
    let blocks = read(&payload).unwrap();
    assert_eq!(blocks.repeated(), 1);
    let blocks: Vec<_> = blocks.collect();
    let older = Block { payload_type: 111, ticks_back: 960, payload: &[1, 2, 3] };
    assert_eq!(blocks, [older, Block { payload_type: 111, ticks_back: 0, payload: &[9, 9] }]);
}

#[test]
fn a_payload_that_promises_too_much_is_refused() {
    assert_eq!(read(&[0x80 | 111, 0x0f, 0x00, 0x03, 111, 1, 2]).err(), Some(Malformed));
    assert_eq!(read(&[0x80 | 111, 0x0f, 0x00]).err(), Some(Malformed));
    assert_eq!(read(&[]).err(), Some(Malformed));
    assert_eq!(read(&[0x80; 200]).err(), Some(Malformed));
}

proptest! {
    #[test]
    fn what_fits_is_repeated(
        primary in prop::collection::vec(any::<u8>(), 0..50),
        older in prop::collection::vec((0..20_000_u32, prop::collection::vec(any::<u8>(), 0..1_100)), 0..12),
    ) {
        let mut out = vec![7];
        write(&mut out, 111, &primary, older.iter().map(|(ticks, payload)| (*ticks, &payload[..])));
        let mut blocks: Vec<_> = read(&out[1..]).unwrap().map(|b| (b.ticks_back, b.payload)).collect();
        prop_assert_eq!(blocks.pop(), Some((0, &primary[..])));
        let fits = |(ticks, payload): &(u32, &[u8])| {
            (1..1 << 14).contains(ticks) && (1..1_024).contains(&payload.len())
        };
        let expected = older.iter().map(|(ticks, payload)| (*ticks, &payload[..]));
        prop_assert_eq!(blocks, expected.filter(fits).take(DEPTH_MAX).collect::<Vec<_>>());
    }

    #[test]
    fn any_bytes_are_taken_apart_or_refused(bytes in prop::collection::vec(any::<u8>(), 0..100)) {
        if let Ok(blocks) = read(&bytes) {
            let repeated = blocks.repeated();
            prop_assert_eq!(blocks.count(), repeated + 1);
        }
    }
}
