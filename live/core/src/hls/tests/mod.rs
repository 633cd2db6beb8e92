//! Segmenter tests: every playlist of many kinds of streams is checked for conformance.

mod follow;
mod pace;
mod pauses;
mod read;
mod rules;

use proptest::prelude::*;
use proto::media::MediaKind;

use self::rules::Watcher;
use super::{Availability, BlockingReload, File, LiveEdge, Query, QueryError, Segmenter, Settings};
use crate::{
    media::{Frame, Time, Unit, VideoCodec},
    mp4::tests::{audio_config, audio_part, stream, video_config, video_frame},
    orientation::Orientation,
};

const WALL_MS: u64 = 1_797_487_057_000;

/// Sends units and shows a viewer every playlist.
fn play(segmenter: &mut Segmenter, watcher: &mut Watcher, units: impl IntoIterator<Item = Unit>) {
    for unit in units {
        if segmenter.push(unit, WALL_MS) {
            watcher.check(segmenter);
        }
    }
}

#[test]
fn a_viewer_gets_segments_of_two_seconds_in_parts_of_a_third() {
    let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
    play(&mut segmenter, &mut Watcher::default(), stream(7, 30, 60));
    let first = (WALL_MS - 1_767_225_600_000) / 1_000;
    let session = format!("{WALL_MS:x}");
    let expected = format!(
        "#EXTM3U\n#EXT-X-VERSION:9\n#EXT-X-TARGETDURATION:2\n\
        #EXT-X-SERVER-CONTROL:CAN-BLOCK-RELOAD=YES,PART-HOLD-BACK=1.05000\n#EXT-X-PART-INF:PART-TARGET=0.35000\n\
        #EXT-X-MEDIA-SEQUENCE:{first}\n#EXT-X-DISCONTINUITY-SEQUENCE:{first}\n\
        #EXT-X-MAP:URI=\"{session}-1.mp4?a=b\"\n#EXT-X-PROGRAM-DATE-TIME:2026-12-17T05:57:37.000Z\n\
        #EXT-X-PART:DURATION=0.33300,URI=\"{session}-{first}.0.m4s?a=b\",INDEPENDENT=YES\n"
    );
    let playlist = segmenter.playlist("a=b").unwrap();
    assert!(playlist.starts_with(&expected), "{playlist}\nis not\n{expected}");
    assert_eq!(playlist.matches("#EXTINF:2.00000,").count(), 3);
    let main = segmenter.main_playlist("show", "a=b").unwrap();
    assert!(
        main.contains(
            "CODECS=\"avc1.42c01f,mp4a.40.2\",RESOLUTION=1280x720\nshow/index.m3u8?a=b\n"
        ),
        "{main}"
    );
}

#[test]
fn withdrawn_segments_are_neither_listed_nor_served() {
    let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
    play(&mut segmenter, &mut Watcher::default(), stream(7, 30, 60));
    let (first, end) = (segmenter.numbers().start, segmenter.numbers().end);
    let assert_kept_from = |segmenter: &Segmenter, from: u64| {
        let playlist = segmenter.playlist("").unwrap_or_default();
        for number in first..end {
            let part = format!("{WALL_MS:x}-{number}.0.m4s");
            assert_eq!(playlist.contains(&part), number >= from, "{part} in {playlist}");
            assert_eq!(segmenter.file(&part) != File::Gone, number >= from, "{part}");
        }
    };

    segmenter.withdraw(first + 1);
    assert_kept_from(&segmenter, first + 1);
    // The newest whole segment and the open one stay while the stream runs.
    segmenter.withdraw(end);
    assert_kept_from(&segmenter, end - 2);
    segmenter.end(WALL_MS);
    segmenter.withdraw(end);
    assert_kept_from(&segmenter, end);
}

#[test]
fn the_resolution_of_a_rotated_source_is_that_of_its_upright_picture() {
    let turned = Orientation::from_degrees(90).unwrap();
    let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
    for mut unit in stream(7, 30, 60) {
        if let Unit::Frame(frame) = &mut unit
            && frame.kind == MediaKind::Video
        {
            let picture = vec![0, 0, 0, 2, frame.data[0], 0x88];
            frame.data = turned.declare(VideoCodec::H264, picture.into());
        }
        segmenter.push(unit, WALL_MS);
    }

    let main = segmenter.main_playlist("show", "").unwrap();
    assert!(main.contains("RESOLUTION=720x1280\n"), "{main}");
}

#[test]
fn a_pause_of_the_audio_becomes_silence_in_the_segments_of_its_time() {
    let audio_at = |unit: &Unit| match unit {
        Unit::Frame(frame) if frame.kind == MediaKind::Audio => Some(frame.dts),
        _ => None,
    };
    for pause_ms in [4_000..6_500, 4_000..11_000] {
        let pause = Time::from_ms(pause_ms.start)..Time::from_ms(pause_ms.end);
        let mut units = stream(20, 25, 50);
        let whole = units.iter().filter_map(audio_at).count();
        units.retain(|unit| audio_at(unit).is_none_or(|dts| !pause.contains(&dts)));

        let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
        let mut watcher = Watcher::default();
        for unit in units {
            play(&mut segmenter, &mut watcher, [unit]);
            let [video, audio] = watcher.samples(&segmenter);
            assert!(audio + 10 >= video * whole / 500, "{audio} beside {video} frames of video");
        }
        segmenter.end(WALL_MS);
        watcher.check(&segmenter);

        assert!(!segmenter.playlist("").unwrap().contains("#EXT-X-DISCONTINUITY\n"));
        let [video, audio] = watcher.samples(&segmenter);
        assert!(video == 500 && audio.abs_diff(whole) <= 2, "{video}, and {audio} of {whole}");
    }
}

#[test]
fn without_audio_the_segment_after_a_gap_is_announced_without_parts() {
    let gap = Time::from_ms(4_490)..Time::from_ms(4_550);
    let mut units = stream(7, 25, 50);
    units.retain(|unit| match unit {
        Unit::Frame(frame) => frame.kind == MediaKind::Video && !gap.contains(&frame.dts),
        other => !matches!(other, Unit::Audio(_)),
    });
    let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
    play(&mut segmenter, &mut Watcher::default(), units);

    let playlist = segmenter.playlist("").unwrap();
    assert!(playlist.ends_with(".m4s\n# The next segment has no parts.\n"), "{playlist}");
}

#[test]
fn a_stream_that_ends_early_can_be_watched_to_its_end() {
    let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
    play(&mut segmenter, &mut Watcher::default(), stream(1, 25, 50));
    assert_eq!(segmenter.playlist(""), None);
    segmenter.end(WALL_MS);
    let playlist = segmenter.playlist("").unwrap();
    assert!(playlist.ends_with("#EXT-X-ENDLIST\n"), "{playlist}");
    assert_eq!(playlist.matches("#EXTINF:1.0").count(), 1, "{playlist}");
}

#[test]
fn who_asks_for_what_comes_next_waits_and_who_asks_for_more_is_refused() {
    let edge = LiveEdge { segment: 10, parts: 2, parts_before: 6, listed: true, ended: false };
    let ask = |segment, part| edge.availability(Some(BlockingReload { segment, part }));
    assert_eq!(edge.availability(None), Availability::Now);
    for (answer, segment, part) in [
        (Availability::Now, 9, None),
        (Availability::Wait, 10, None),
        (Availability::Now, 10, Some(1)),
        (Availability::Wait, 10, Some(2)),
        (Availability::TooFar, 10, Some(12)),
        (Availability::Now, 9, Some(5)),
        // The 7th part of a segment of 6 is the first of the next.
        (Availability::Now, 9, Some(6)),
        (Availability::Wait, 11, None),
        (Availability::TooFar, 12, None),
        (Availability::TooFar, u64::MAX, Some(u64::MAX)),
    ] {
        assert_eq!(ask(segment, part), answer, "segment {segment}, part {part:?}");
    }
    let ended = LiveEdge { ended: true, ..edge };
    assert_eq!(
        ended.availability(Some(BlockingReload { segment: 99, part: None })),
        Availability::Now
    );
}

#[test]
fn a_query_is_split_into_what_is_ours_and_what_is_carried_on() {
    let query = Query::parse("txSecret=ab&_HLS_msn=7&_HLS_part=1&_HLS_skip=YES&txTime=5C").unwrap();
    assert_eq!(query.propagated, "txSecret=ab&txTime=5C");
    assert_eq!(query.blocking_reload, Some(BlockingReload { segment: 7, part: Some(1) }));
    assert_eq!(Query::parse("_HLS_part=1"), Err(QueryError::BlockingReload));
    assert_eq!(Query::parse("_HLS_msn=+1"), Err(QueryError::BlockingReload));
    assert_eq!(Query::parse("a=\"\n#EXT-X-ENDLIST"), Err(QueryError::Propagated));
}

#[test]
fn names_that_no_playlist_has_lead_nowhere() {
    let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
    play(&mut segmenter, &mut Watcher::default(), stream(7, 30, 60));
    let session = format!("{WALL_MS:x}");
    for name in
        ["", "-1.mp4", "x-1.mp4", "-.m4s", "-1.m4s", "-1.1.m4s", "-99999999999999999999.m4s"]
    {
        assert_eq!(segmenter.file(&format!("{session}{name}x")), File::Gone);
        assert_eq!(segmenter.file(name), File::Gone);
    }
}

#[test]
fn a_stream_that_is_too_fat_is_kept_for_a_shorter_time() {
    let settings = Settings { bytes_max: 100_000, ..Settings::default() };
    let mut segmenter = Segmenter::new(settings, WALL_MS);
    for unit in stream(60, 30, 60) {
        segmenter.push(unit, WALL_MS);
        assert!(segmenter.bytes() <= 100_000 + 30_000, "{} bytes", segmenter.bytes());
    }
    assert!(segmenter.playlist("").is_some());
}

#[test]
fn of_a_stream_that_nobody_watches_three_segments_are_kept() {
    let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
    segmenter.set_window(std::time::Duration::ZERO);
    let units = stream(60, 30, 60);
    let size = |unit: &Unit| if let Unit::Frame(frame) = unit { frame.data.len() } else { 0 };
    let sent: usize = units.iter().map(size).sum();
    play(&mut segmenter, &mut Watcher::default(), units);
    assert_eq!(segmenter.playlist("").unwrap().matches("#EXTINF:").count(), 3);
    assert!(segmenter.bytes() < sent / 5, "{} of {sent} bytes", segmenter.bytes());
}

/// A stretch of a stream as some publisher may send it.
#[derive(Clone, Debug)]
struct Stretch {
    seconds: u64,
    /// Frames a second; 0: none.
    fps: u64,
    /// Frames from key frame to key frame.
    gop: u64,
    audio: bool,
    /// Frames are shown this many places later, as with B-frames.
    reordered: u64,
    /// Frames of this many seconds are missing in the middle.
    stalls: u64,
    width: u32,
}

fn stretches() -> impl Strategy<Value = Vec<Stretch>> {
    let stretch =
        (2_u64..25, prop::sample::select(vec![0_u64, 1, 5, 8, 10, 12, 15, 20, 24, 25, 30, 50, 60]));
    let stretch = (
        stretch,
        1_u64..300,
        any::<bool>(),
        0_u64..3,
        0_u64..3,
        prop::sample::select(vec![640, 1280]),
    );
    let stretch = stretch.prop_map(|((seconds, fps), gop, audio, reordered, stalls, width)| {
        Stretch { seconds, fps, gop, audio: audio || fps == 0, reordered, stalls, width }
    });
    prop::collection::vec(stretch, 1..4)
}

fn units(stretches: &[Stretch]) -> Vec<Unit> {
    let (mut units, mut start) = (Vec::new(), 0);
    for stretch in stretches {
        let ms = |us: u64| start + us / 1_000 * 1_000;
        let stall =
            stretch.seconds * 500_000..stretch.seconds * 500_000 + stretch.stalls * 1_000_000;
        let mut frames: Vec<Frame> = Vec::new();
        for i in 0..stretch.seconds * stretch.fps {
            let mut frame = video_frame(ms(i * 1_000_000 / stretch.fps), i % stretch.gop == 0);
            frame.pts = Time(frame.dts.0 + stretch.reordered * 1_000_000 / stretch.fps);
            frames.push(frame);
        }
        frames.retain(|frame| !stall.contains(&(frame.dts.0 - start)));
        if stretch.audio {
            frames.extend(
                (0..stretch.seconds * 48_000 / 1_024)
                    .map(|i| audio_part(ms(i * 1_024_000_000 / 48_000))),
            );
        }
        frames.sort_by_key(|frame| frame.dts);
        if stretch.fps > 0 {
            units.push(Unit::Video(video_config(stretch.width)));
        }
        if stretch.audio {
            units.push(Unit::Audio(audio_config()));
        }
        units.extend(frames.into_iter().map(Unit::Frame));
        start += stretch.seconds * 1_000_000 + 700_000;
    }
    units
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 200, ..ProptestConfig::default() })]

    #[test]
    fn every_playlist_of_every_stream_keeps_the_rules(stretches in stretches(), window in 0_u64..40) {
        let window = std::time::Duration::from_secs(window);
        let mut segmenter = Segmenter::new(Settings { window, ..Settings::default() }, WALL_MS);
        let mut watcher = Watcher::default();
        play(&mut segmenter, &mut watcher, units(&stretches));
        segmenter.end(WALL_MS);
        watcher.check(&segmenter);
        prop_assert!(watcher.has_ended());
    }

    #[test]
    fn no_frame_is_lost_between_segments(fps in 5_u64..61, gop in 1_u64..200) {
        let mut segmenter = Segmenter::new(Settings::default(), WALL_MS);
        let mut watcher = Watcher::default();
        let units = stream(20, fps, gop);
        let sent = |kind| units.iter().filter(|u| matches!(u, Unit::Frame(f) if f.kind == kind)).count();
        let sent = [sent(MediaKind::Video), sent(MediaKind::Audio)];
        play(&mut segmenter, &mut watcher, units);
        segmenter.end(WALL_MS);
        watcher.check(&segmenter);
        prop_assert_eq!(watcher.samples(&segmenter), sent);
    }
}
