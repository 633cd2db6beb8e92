//! Tests of the HLS playlist reader.

use std::time::Duration;

use crate::hls::{MediaPlaylist, PlaylistReader};

#[test]
fn each_segment_is_fetched_once_and_who_is_far_behind_begins_again() {
    let mut follower = PlaylistReader::default();
    let mut new = |first: u64, count: u64| {
        let segments = (0..count).map(|nth| format!("{}", first.wrapping_add(nth))).collect();
        let media = MediaPlaylist { target: Duration::from_secs(2), first, segments, ended: false };
        follower.take(&media).join(" ")
    };
    assert_eq!(new(10, 5), "13 14", "near the end");
    assert_eq!(new(10, 5), "");
    assert_eq!(new(12, 5), "15 16");
    assert_eq!(new(11, 5), "", "a cache's older copy");
    assert_eq!(new(0, 0), "", "an empty playlist keeps the position");
    assert_eq!(new(13, 5), "17");
    assert_eq!(new(100, 3), "101 102");
    assert_eq!(new(0, 1), "0", "the server was started anew");
    // Input from a malicious server.
    assert_eq!(new(u64::MAX, 1), format!("{}", u64::MAX));
    assert_eq!(new(0, 100), "98 99");
}

#[test]
fn a_later_attempt_repeats_nothing_and_begins_near_the_end() {
    let segments = ["10", "11", "12", "13"].map(String::from).into();
    let media = MediaPlaylist { target: Duration::from_secs(2), first: 10, segments, ended: true };

    for (next, expected) in [(14, ""), (13, "13"), (10, "12 13"), (500, "12 13")] {
        let mut reader = PlaylistReader::default();
        reader.resume(Some(next));
        assert_eq!(reader.take(&media).join(" "), expected, "{next}");
    }
}
