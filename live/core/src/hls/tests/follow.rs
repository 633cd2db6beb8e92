//! Tests of the HLS playlist reader.

use std::time::Duration;

use proto::{media::MediaKind, time::Instant};

use crate::{
    hls::{MediaPlaylist, PlaylistReader},
    media::Time,
};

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
fn frames_go_on_at_their_pace_and_a_stall_is_not_made_up_for() {
    let mut follower = PlaylistReader::default();
    let mut due = |now_ms: u64, ms| {
        follower.due(Instant(now_ms * 1_000), MediaKind::Video, Time::from_ms(ms)).0 / 1_000
    };
    assert_eq!([due(50, 7_000), due(50, 7_040), due(50, 9_000)], [1_050, 1_090, 3_050]);
    assert_eq!(due(3_500, 9_040), 3_090, "a little late");
    assert_eq!([due(9_000, 9_080), due(9_000, 9_120)], [10_000, 10_040]);
    assert_eq!(due(10_000, 60_000), 11_000, "a jump");
    assert_eq!([due(13_000, 0), due(14_000, 40)], [14_000, 14_040], "a restart");
}

#[test]
fn slides_that_trail_their_audio_do_not_slow_it_down() {
    for trailing_ms in [0, 1_500, 6_000, 60_000] {
        let (mut reader, mut now) = (PlaylistReader::default(), Instant(0));
        for ms in (100_000..=120_000).step_by(20) {
            now = now.max(reader.due(now, MediaKind::Audio, Time::from_ms(ms)));
            if ms % 2_000 == 0 {
                now = now.max(reader.due(now, MediaKind::Video, Time::from_ms(ms - trailing_ms)));
            }
        }
        assert_eq!(now, Instant(21_000_000), "{trailing_ms} ms");
    }
}

#[test]
fn two_tracks_keep_their_pace_however_far_apart_they_are() {
    for audio_from_ms in [40_000, 89_000, 95_000, 100_000, 105_000, 111_000, 160_000] {
        let (mut reader, mut now) = (PlaylistReader::default(), Instant(0));
        let mut forward = |from_ms: u64, until_ms: u64| {
            for ms in (from_ms..until_ms).step_by(40) {
                now = now.max(reader.due(now, MediaKind::Video, Time::from_ms(100_000 + ms)));
                now = now.max(reader.due(now, MediaKind::Audio, Time::from_ms(audio_from_ms + ms)));
            }
            now
        };

        let settled = forward(0, 1_000);
        let took = forward(1_000, 21_000).since(settled);
        assert_eq!(took, Duration::from_secs(20), "audio from {audio_from_ms} ms");
    }
}

#[test]
fn a_track_keeps_its_pace_after_the_other_has_ended_before_a_restart() {
    for (ended, goes_on) in
        [(MediaKind::Video, MediaKind::Audio), (MediaKind::Audio, MediaKind::Video)]
    {
        let mut reader = PlaylistReader::default();
        let mut now = reader.due(Instant(0), ended, Time::from_ms(1_000_000));
        for ms in (2_000..=22_000).step_by(20) {
            now = now.max(reader.due(now, goes_on, Time::from_ms(ms)));
        }
        assert_eq!(now, Instant(21_000_000), "{goes_on:?}");
    }
}

#[test]
fn a_late_audio_rendition_catches_up_with_the_video() {
    let mut video = PlaylistReader::default();
    video.due(Instant(0), MediaKind::Video, Time::from_ms(60_000));

    let audio = |ms| video.due_beside(Instant(7_000_000), Time::from_ms(ms)).map(|due| due.0);
    assert_eq!(audio(62_000), Some(3_000_000), "4 s late");
    assert_eq!(audio(67_000), Some(8_000_000));
    assert_eq!([audio(0), audio(600_000)], [None, None], "another timeline");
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
