//! Marked discontinuities and unpaced sources. The tests of `ingest` have the unmarked ones.

use bytes::Bytes;
use proptest::prelude::*;

use super::*;

const VIDEO: MediaKind = MediaKind::Video;
const AUDIO: MediaKind = MediaKind::Audio;

/// The stream time of a frame of a playlist. Both times are in milliseconds.
fn place(timeline: &mut Timeline, kind: MediaKind, stamp_ms: u64) -> u64 {
    let at = Time::from_ms(stamp_ms);
    let frame = Frame { kind, dts: at, pts: at, keyframe: true, data: Bytes::new() };
    let mut demuxed = Unit::Frame(frame).into();
    timeline.retime_unpaced(&mut demuxed);
    demuxed.dts().unwrap().as_ms()
}

/// Plays both tracks, and returns the stream times of their last frames.
fn play(timeline: &mut Timeline, from_ms: u64, length_ms: u64) -> [u64; 2] {
    let stamps = (from_ms..from_ms + length_ms).step_by(40);
    let placed = stamps.map(|stamp| [VIDEO, AUDIO].map(|kind| place(timeline, kind, stamp)));
    placed.fold([0; 2], |_, last| last)
}

/// A timeline that has played from 100 to 102 s, as 0 to 2 s.
fn begun() -> Timeline {
    let mut timeline = Timeline::new(Time(0));
    play(&mut timeline, 100_000, 2_000);
    timeline
}

fn mark(timeline: &mut Timeline) {
    for kind in [VIDEO, AUDIO] {
        timeline.retime_unpaced(&mut Demuxed::Discontinuity(kind));
    }
}

#[test]
fn a_mark_makes_a_jump_of_a_step_that_would_be_a_pause_or_rounding() {
    for (from_ms, unmarked_ms) in [(108_000, 8_960), (101_200, 2_160), (102_000, 2_960)] {
        assert_eq!(play(&mut begun(), from_ms, 1_000), [unmarked_ms; 2]);

        let mut timeline = begun();
        mark(&mut timeline);
        assert_eq!(play(&mut timeline, from_ms, 1_000), [2_960; 2], "from {from_ms}");
    }
}

#[test]
fn a_mark_waits_for_frames_that_it_has_overtaken_and_then_ends() {
    for (overtaken_ms, expected_ms) in [(400, 2_400), (3_000, 11_000)] {
        let mut timeline = begun();
        mark(&mut timeline);
        play(&mut timeline, 102_000, overtaken_ms);
        assert_eq!(play(&mut timeline, 108_000 + overtaken_ms, 40), [expected_ms; 2]);
    }
}

#[test]
fn a_slide_stays_in_its_place_after_a_mark_without_a_jump() {
    let mut timeline = begun();
    mark(&mut timeline);
    for stamp in (102_000..107_000).step_by(40) {
        place(&mut timeline, AUDIO, stamp);
    }
    assert_eq!(place(&mut timeline, VIDEO, 107_000), 7_000);
}

#[test]
fn a_pause_may_be_as_long_as_the_segments_allow() {
    assert_eq!(play(&mut begun(), 117_000, 40), [2_000; 2]);

    let mut timeline = begun();
    timeline.allow_pauses_of(Duration::from_secs(20));
    assert_eq!(play(&mut timeline, 117_000, 40), [17_000; 2]);
}

#[test]
fn a_step_back_in_the_first_second_is_a_jump() {
    let mut timeline = Timeline::new(Time(0));
    play(&mut timeline, 100_000, 400);
    assert_eq!(play(&mut timeline, 97_000, 400), [760; 2]);
}

#[test]
fn one_wrong_timestamp_in_each_track_is_no_common_jump() {
    let mut timeline = Timeline::new(Time(0));
    play(&mut timeline, 0, 4_000);
    place(&mut timeline, AUDIO, 0);
    play(&mut timeline, 4_000, 2_000);
    place(&mut timeline, VIDEO, 0);
    assert_eq!(play(&mut timeline, 6_000, 1_000), [6_960; 2]);
}

#[test]
fn tracks_are_in_sync_after_an_unmarked_advertisement_in_which_one_is_longer() {
    for (shorter, longer) in [(VIDEO, AUDIO), (AUDIO, VIDEO)] {
        let mut timeline = begun();
        play(&mut timeline, 0, 2_000);
        for ms in (0..3_000).step_by(40) {
            place(&mut timeline, shorter, 104_000 + ms);
            place(&mut timeline, longer, 2_000 + ms);
        }
        for stamp in (104_000..107_000).step_by(40) {
            place(&mut timeline, longer, stamp);
        }

        let [video, audio] = play(&mut timeline, 107_000, 1_000);
        assert_eq!(video, audio, "the {longer:?} is longer");
        assert!((10_900..11_100).contains(&video), "{video}");
    }
}

proptest! {
    #[test]
    fn tracks_are_in_sync_after_a_marked_step_of_any_size_however_they_ended(
        longer in prop::sample::select(vec![VIDEO, AUDIO]),
        longer_by_ms in prop_oneof![0_u64..200, 0_u64..8_000],
        from_ms in prop_oneof![101_000_u64..104_000, 0_u64..200_000],
    ) {
        let mut timeline = begun();
        for stamp in (102_000..102_000 + longer_by_ms).step_by(40) {
            place(&mut timeline, longer, stamp);
        }
        mark(&mut timeline);

        let [video, audio] = play(&mut timeline, from_ms, 3_000);
        prop_assert_eq!(video, audio);
        prop_assert!((4_900..6_100).contains(&(video - longer_by_ms)), "{}", video);
    }
}
