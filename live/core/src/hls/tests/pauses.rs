//! Video that pauses while its audio goes on.

use std::ops::Range;

use proptest::prelude::*;
use proto::media::MediaKind;

use super::{Segmenter, Settings, WALL_MS, rules::Watcher};
use crate::{
    media::{Time, Unit},
    mp4::tests::{self, audio_config, video_config},
    rtp::opus_config,
    unplayable::TrackChange,
};

/// The headers of the NAL units of an IDR picture, and of any other.
const IDR: u8 = 0x65;
const NOT_IDR: u8 = 0x41;

/// Audio, and video whose key frames are a slice with this header.
fn stream_of(keyframe: u8, seconds: u64, gop: u64) -> Vec<Unit> {
    let mut units = tests::stream(seconds, 25, gop);
    for unit in &mut units {
        if let Unit::Frame(frame) = unit
            && frame.kind == MediaKind::Video
            && frame.keyframe
        {
            frame.data = vec![0, 0, 0, 2, keyframe, 0x80].into();
        }
    }
    units
}

fn stream(seconds: u64, gop: u64) -> Vec<Unit> {
    stream_of(IDR, seconds, gop)
}

/// Leaves out the frames of a kind in a span of milliseconds.
fn without(mut units: Vec<Unit>, kind: MediaKind, pause_ms: Range<u64>) -> Vec<Unit> {
    let pause = Time::from_ms(pause_ms.start)..Time::from_ms(pause_ms.end);
    units.retain(
        |unit| !matches!(unit, Unit::Frame(it) if it.kind == kind && pause.contains(&it.dts)),
    );
    units
}

/// Keeps only the frames of video at multiples of a time.
fn with_video_every(mut units: Vec<Unit>, step_us: u64) -> Vec<Unit> {
    units.retain(|unit| match unit {
        Unit::Frame(it) if it.kind == MediaKind::Video => it.dts.0.is_multiple_of(step_us),
        _ => true,
    });
    units
}

/// Adds configurations before the first frame from a time on.
fn announce(units: &mut Vec<Unit>, at_ms: u64, configs: &[Unit]) {
    let is_after = |unit: &Unit| matches!(unit, Unit::Frame(it) if it.dts >= Time::from_ms(at_ms));
    let at = units.iter().position(is_after).unwrap();
    units.splice(at..at, configs.iter().cloned());
}

/// Sends units in real time, and checks every playlist.
fn segment(units: Vec<Unit>) -> Segmenter {
    let window = std::time::Duration::from_secs(120);
    let mut segmenter = Segmenter::new(Settings { window, ..Settings::default() }, WALL_MS);
    let mut watcher = Watcher::default();
    let mut wall_ms = WALL_MS;
    for unit in units {
        if let Unit::Frame(frame) = &unit {
            wall_ms = WALL_MS + frame.dts.0 / 1_000;
        }
        let before = segmenter.edge().segment;
        segmenter.push(unit, wall_ms);
        if segmenter.edge().segment != before {
            watcher.check(&segmenter);
        }
    }
    segmenter.end(wall_ms);
    watcher.check(&segmenter);
    segmenter
}

/// The second at which the first segment without a video track begins.
fn video_leaves_at(segmenter: &Segmenter) -> Option<u64> {
    let first = segmenter.segments.iter().find(|segment| segment.init.tracks.video.is_none());
    first.map(|segment| segment.begins.0 / 1_000_000)
}

#[test]
fn a_key_frame_stands_in_for_the_video_until_the_next_one() {
    let mut segmenter = segment(without(stream(20, 50), MediaKind::Video, 5_000..13_000));
    assert!(!segmenter.playlist("").unwrap().contains("#EXT-X-DISCONTINUITY\n"));

    // The frames from 13 to 14 s depend on missing ones. One repeat follows the last frame, and
    // the others come each second from 5 to 13 s.
    assert_eq!(segmenter.take_dropped().frames, 25);
    let mut watcher = Watcher::default();
    watcher.check(&segmenter);
    assert_eq!(watcher.samples(&segmenter)[0], 125 + 10 + 150);
}

#[test]
fn video_that_comes_back_seconds_behind_its_audio_replaces_the_repeats() {
    let mut units = without(stream(30, 50), MediaKind::Video, 5_000..14_000);
    units.sort_by_key(|unit| match unit {
        Unit::Frame(it) if it.kind == MediaKind::Video && it.dts.as_ms() >= 5_000 => {
            it.dts.as_ms() + 3_000
        }
        Unit::Frame(it) => it.dts.as_ms(),
        _ => 0,
    });
    let mut segmenter = segment(units);
    assert_eq!((video_leaves_at(&segmenter), segmenter.take_dropped().frames), (None, 0));
}

#[test]
fn video_that_stays_away_for_a_minute_leaves_and_its_picture_does_not_come_back() {
    // What comes after the pause has no key frame.
    let segmenter = segment(without(stream(90, 5_000), MediaKind::Video, 5_000..80_000));
    assert_eq!(video_leaves_at(&segmenter), Some(69));
    assert!(segmenter.segments.back().unwrap().init.tracks.video.is_none());
}

#[test]
fn neither_the_picture_of_a_call_nor_one_that_is_no_intra_picture_is_repeated() {
    let mut of_call = stream(20, 50);
    of_call[1] = Unit::Audio(opus_config().into());
    for units in [of_call, stream_of(NOT_IDR, 20, 50)] {
        let segmenter = segment(without(units, MediaKind::Video, 5_000..14_000));
        assert!(video_leaves_at(&segmenter).is_some());
    }
}

#[test]
fn a_track_that_leaves_or_begins_late_is_told_of_for_half_a_minute() {
    let change = |keyframe, seconds, kind, pause_ms| {
        segment(without(stream_of(keyframe, seconds, 50), kind, pause_ms)).track_change()
    };
    let (video, audio) = (MediaKind::Video, MediaKind::Audio);
    assert_eq!(change(IDR, 20, video, 5_000..20_000), None, "a key frame stands in");
    assert_eq!(change(NOT_IDR, 20, video, 5_000..20_000), Some(TrackChange::VideoLeft));
    assert_eq!(change(IDR, 30, audio, 0..15_000), Some(TrackChange::Joined));
    assert_eq!(change(NOT_IDR, 50, video, 5_000..50_000), None);
}

#[test]
fn the_picture_of_a_call_is_not_repeated_when_its_opus_has_become_aac() {
    let window = std::time::Duration::from_secs(120);
    let mut segmenter = Segmenter::new(Settings { window, ..Settings::default() }, WALL_MS);
    segmenter.set_from_call(true);
    for unit in without(stream(20, 50), MediaKind::Video, 5_000..14_000) {
        segmenter.push(unit, WALL_MS);
    }
    assert!(video_leaves_at(&segmenter).is_some());
}

#[test]
fn only_a_publisher_who_announces_the_same_video_gets_the_picture_of_the_one_before() {
    let audio = Unit::Audio(audio_config());
    for (configs, keeps_video) in [
        (vec![Unit::Video(video_config(1280)), audio.clone()], true),
        (vec![Unit::Video(video_config(640)), audio.clone()], false),
        (vec![audio], false),
    ] {
        let mut units = without(stream(20, 50), MediaKind::Video, 5_000..14_000);
        announce(&mut units, 5_000, &configs);
        assert_eq!(video_leaves_at(&segment(units)).is_none(), keeps_video, "{configs:?}");
    }
}

#[test]
fn video_that_always_pauses_is_repeated_only_until_that_is_known() {
    let mut segmenter = segment(with_video_every(stream(60, 300), 6_000_000));
    assert_eq!((video_leaves_at(&segmenter), segmenter.take_dropped().frames), (None, 1));
}

#[test]
fn one_gap_of_both_tracks_takes_no_segments_parts() {
    let units = without(stream(12, 50), MediaKind::Video, 3_800..4_000);
    let segmenter = segment(without(units, MediaKind::Audio, 3_800..4_000));
    assert!(segmenter.segments.iter().all(|segment| segment.offers_parts));
}

#[test]
fn short_holes_in_the_audio_are_filled_also_around_a_discontinuity() {
    let samples = |units| {
        let (segmenter, mut watcher) = (segment(units), Watcher::default());
        watcher.check(&segmenter);
        watcher.samples(&segmenter)
    };
    let whole = samples(stream(12, 50));
    assert_eq!(samples(without(stream(12, 50), MediaKind::Audio, 4_900..5_100)), whole);

    let mut units = without(stream(12, 50), MediaKind::Audio, 5_900..6_150);
    announce(&mut units, 6_000, &[Unit::Video(video_config(640)), Unit::Audio(audio_config())]);
    assert_eq!(samples(units), whole);
}

#[test]
fn repeats_do_not_run_far_ahead_of_the_clock() {
    let window = std::time::Duration::from_secs(120);
    let mut segmenter = Segmenter::new(Settings { window, ..Settings::default() }, WALL_MS);
    for unit in without(stream(60, 50), MediaKind::Video, 5_000..60_000) {
        segmenter.push(unit, WALL_MS);
    }
    assert_eq!(video_leaves_at(&segmenter), Some(39));
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 40, ..ProptestConfig::default() })]

    /// Browsers stop at a segment whose tracks differ.
    #[test]
    fn no_outage_of_up_to_25_seconds_takes_the_video_out_of_the_segments(
        gop in 10_u64..300,
        from_ms in 1_000_u64..8_000,
        audio_away_ms in prop_oneof![Just(0), 0_u64..8_000],
        video_away_ms in 8_000_u64..25_000,
    ) {
        let units = without(stream(40, gop), MediaKind::Video, from_ms..from_ms + video_away_ms);
        let units = without(units, MediaKind::Audio, from_ms..from_ms + audio_away_ms);
        prop_assert_eq!(video_leaves_at(&segment(units)), None);
    }

    /// hls.js passes a hole in the video only at some places of a segment.
    #[test]
    fn a_pause_of_the_video_leaves_no_hole_in_it(
        from_ms in 3_000_u64..5_000,
        away_ms in 300_u64..9_000,
        step_us in prop::sample::select(vec![40_000, 200_000, 1_000_000]),
    ) {
        // Slides have gone out with their usual length before a short pause shows.
        let away_ms = if step_us == 1_000_000 { away_ms + 5_000 } else { away_ms };
        let units = with_video_every(stream(20, 50), step_us);
        let segmenter = segment(without(units, MediaKind::Video, from_ms..from_ms + away_ms));
        let mut watcher = Watcher::default();
        watcher.check(&segmenter);
        let hole_ms = watcher.longest_hole_in_video(&segmenter) / 90;
        prop_assert!(hole_ms <= 40, "{} ms", hole_ms);
    }
}
