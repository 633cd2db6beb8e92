//! Tests of the GOP cache.

use std::{sync::Arc, time::Duration};

use bytes::Bytes;
use proptest::prelude::*;
use proto::{media::MediaKind, time::Instant};

use super::{
    BROKEN_FOR_MAX, CursorRead, GopCache, GopChunk, KEPT_BYTES_MAX, PlayerAudio, RESERVED_FOR,
    SILENT_FOR_MAX, UnitReader, ViewerCursor,
};
use crate::media::{AudioCodec, AudioConfig, Frame, Time, Unit, VideoCodec, VideoConfig};

const BEGAN: Instant = Instant(1_000_000_000);

fn log() -> GopCache {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    log.push(BEGAN, video_config(640));
    log.push(BEGAN, audio_config());
    log
}

fn video_config(width: u32) -> Unit {
    let record = Bytes::from_static(&[1, 66, 0, 31, 255, 225, 0, 0, 1, 0, 0]);
    Unit::Video(Arc::new(VideoConfig { codec: VideoCodec::H264, record, width, height: 360 }))
}

fn audio_config() -> Unit {
    let record = Bytes::from_static(&[0x11, 0x90]);
    let (rate_hz, channels) = (48_000, 2);
    Unit::Audio(Arc::new(AudioConfig { codec: AudioCodec::Aac, record, rate_hz, channels }))
}

fn frame(kind: MediaKind, ms: u64, keyframe: bool, len: usize) -> Unit {
    let at = Time::from_ms(ms);
    Unit::Frame(Frame { kind, dts: at, pts: at, keyframe, data: vec![0; len].into() })
}

/// Frames every 40 ms, a key frame every second, with audio. All arrive at once.
fn run(log: &mut GopCache, from_ms: u64, until_ms: u64) {
    run_arriving(log, from_ms, until_ms, |_| 0);
}

/// The same frames; `arrives_ms` says when.
fn run_arriving(log: &mut GopCache, from_ms: u64, until_ms: u64, arrives_ms: impl Fn(u64) -> u64) {
    for ms in (from_ms..until_ms).step_by(40) {
        let now = BEGAN + Duration::from_millis(arrives_ms(ms));
        log.push(now, frame(MediaKind::Video, ms, ms % 1_000 == 0, 1_000));
        log.push(now, frame(MediaKind::Audio, ms, true, 100));
    }
}

/// Everything there is for a viewer, and whether something was skipped.
fn read_all(log: &GopCache, cursor: &mut ViewerCursor) -> (Vec<Arc<GopChunk>>, bool) {
    let (mut chunks, mut any) = (Vec::new(), false);
    while let CursorRead::Chunk { chunk, skipped } = log.read(BEGAN, cursor) {
        chunks.push(chunk);
        any |= skipped;
    }
    (chunks, any)
}

fn times(chunks: &[Arc<GopChunk>]) -> Vec<u64> {
    let frames = chunks.iter().flat_map(|chunk| chunk.units()).filter_map(|unit| match unit {
        Unit::Frame(frame) if frame.kind == MediaKind::Video => Some(frame.dts.as_ms()),
        Unit::Frame(_) | Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => None,
    });
    frames.collect()
}

fn is_ended(read: &CursorRead) -> bool {
    matches!(read, CursorRead::Ended)
}

#[test]
fn a_viewer_begins_with_the_configuration_and_the_newest_key_frame() {
    let mut log = log();
    run(&mut log, 0, 2_600);
    let (chunks, skipped) = read_all(&log, &mut ViewerCursor::START.clone());
    let head = chunks[0].units();
    assert!(matches!(head, [Unit::Video(_), Unit::Audio(_)]), "{head:?}");
    assert_eq!(times(&chunks)[..3], [2_000, 2_040, 2_080]);
    assert!(!skipped);
}

#[test]
fn a_viewer_that_keeps_up_sees_every_picture_once() {
    let mut log = log();
    let (mut cursor, mut seen) = (ViewerCursor::START, Vec::new());
    for second in 0..20 {
        run(&mut log, second * 1_000, (second + 1) * 1_000);
        let (chunks, skipped) = read_all(&log, &mut cursor);
        assert!(!skipped);
        seen.extend(times(&chunks));
    }
    let all: Vec<u64> = (0..20_000).step_by(40).collect();
    assert_eq!(seen, all[..seen.len()]);
    assert!(all.len() - seen.len() <= 3, "only what is still being filled may be missing");
}

#[test]
fn a_viewer_that_is_late_goes_on_at_the_newest_key_frame() {
    let mut log = log();
    run(&mut log, 0, 1_000);
    let mut cursor = ViewerCursor::START;
    read_all(&log, &mut cursor);
    run_arriving(&mut log, 1_000, 20_400, |ms| ms);
    let (chunks, skipped) = read_all(&log, &mut cursor);
    assert!(skipped);
    assert!(matches!(chunks[0].units()[0], Unit::Video(_)));
    assert_eq!(times(&chunks)[0], 20_000);
}

proptest! {
    /// The publisher stalls, and then sends all that it has held back.
    #[test]
    fn a_reader_that_is_less_than_five_seconds_late_misses_nothing_of_a_burst(
        stall_s in 0_u64..31,
        late_s in 0_u64..5,
    ) {
        let (mut log, mut cursor) = (log(), ViewerCursor::START);
        run_arriving(&mut log, 0, 1_000, |ms| ms);
        let mut seen = times(&read_all(&log, &mut cursor).0);

        let (resumes_ms, until_ms) = ((1 + stall_s) * 1_000, (1 + stall_s + late_s) * 1_000);
        run_arriving(&mut log, 1_000, until_ms, |ms| ms.max(resumes_ms));
        log.on_ended(BEGAN + Duration::from_millis(until_ms));
        seen.extend(times(&read_all(&log, &mut cursor).0));

        prop_assert_eq!(seen, (0..until_ms).step_by(40).collect::<Vec<_>>());
    }
}

#[test]
fn a_burst_is_kept_up_to_forty_seconds_of_it_and_for_five_seconds() {
    let oldest_s =
        |log: &GopCache| times(&read_all(log, &mut ViewerCursor::ALL.clone()).0)[0] / 1_000;
    let mut log = log();

    run(&mut log, 0, 100_500);
    assert_eq!(oldest_s(&log), 61);

    run_arriving(&mut log, 100_520, 106_500, |ms| ms - 100_500);
    assert_eq!(oldest_s(&log), 102);
}

#[test]
fn what_is_kept_is_bounded_even_without_key_frames() {
    let mut log = log();
    log.push(BEGAN, frame(MediaKind::Video, 0, true, 1_000));
    for ms in (40..40_000).step_by(40) {
        log.push(BEGAN, frame(MediaKind::Video, ms, false, 100_000));
        assert!(log.bytes <= KEPT_BYTES_MAX + 300_000);
    }
    assert!(matches!(log.read(BEGAN, &mut ViewerCursor::START.clone()), CursorRead::Nothing));
}

#[test]
fn audio_alone_can_be_begun_anywhere() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    log.push(BEGAN, audio_config());
    for ms in (0..1_000).step_by(20) {
        log.push(BEGAN, frame(MediaKind::Audio, ms, true, 100));
    }
    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    assert!(matches!(chunks[0].units(), [Unit::Audio(_)]));
    assert_eq!(chunks.len(), 2);
}

#[test]
fn a_new_configuration_reaches_those_who_watch() {
    let mut log = log();
    run(&mut log, 0, 1_000);
    let mut cursor = ViewerCursor::START;
    read_all(&log, &mut cursor);
    log.push(BEGAN, video_config(1_280));
    run(&mut log, 1_000, 1_200);
    let (chunks, _) = read_all(&log, &mut cursor);
    let units: Vec<&Unit> = chunks.iter().flat_map(|chunk| chunk.units()).collect();
    let config = units.iter().position(|unit| **unit == video_config(1_280)).unwrap();
    let first = units.iter().position(|u| **u == frame(MediaKind::Video, 1_000, true, 1_000));
    assert_eq!(first, Some(config + 1));
}

#[test]
fn the_timeline_goes_on_when_a_publisher_comes_back() {
    let mut log = log();
    run(&mut log, 50_000, 51_000);
    let broken_at = BEGAN + Duration::from_secs(1);
    log.on_interrupted(broken_at);
    assert!(log.is_silent(broken_at));
    log.on_resumed(broken_at + Duration::from_secs(2));
    log.push(BEGAN, video_config(640));
    run(&mut log, 7_000, 7_400);
    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    assert_eq!(times(&chunks)[0], 960 + 2_000);
}

#[test]
fn a_publisher_that_is_coded_differently_follows_without_a_hole() {
    let mut log = log();
    run(&mut log, 0, 1_000);
    log.on_interrupted(BEGAN);
    log.on_resumed(BEGAN + Duration::from_secs(2));
    log.push(BEGAN, audio_config());
    log.push(BEGAN, video_config(320));
    run(&mut log, 7_000, 7_400);
    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    assert!((961..=1_000).contains(&times(&chunks)[0]), "{:?}", times(&chunks));
}

#[test]
fn who_comes_after_a_break_sees_nothing_from_before_it() {
    let mut log = log();
    run(&mut log, 0, 1_000);
    let mut known = ViewerCursor::START;
    read_all(&log, &mut known);
    log.on_interrupted(BEGAN);
    read_all(&log, &mut known);
    let mut new = ViewerCursor::START;
    assert!(matches!(log.read(BEGAN, &mut new), CursorRead::Nothing));
    log.on_resumed(BEGAN + Duration::from_secs(3));
    log.push(BEGAN, audio_config());
    assert!(matches!(log.read(BEGAN, &mut new), CursorRead::Nothing));
    log.push(BEGAN, video_config(640));
    run(&mut log, 0, 400);
    for cursor in [&mut known, &mut new] {
        assert_eq!(times(&read_all(&log, cursor).0)[0], 960 + 3_000);
    }
}

#[test]
fn those_who_come_long_after_a_break_hear_that_it_has_ended() {
    let mut log = log();
    run(&mut log, 0, 1_000);
    let mut cursor = ViewerCursor::START;
    read_all(&log, &mut cursor);
    log.on_interrupted(BEGAN);
    read_all(&log, &mut cursor);
    let before = BEGAN + (BROKEN_FOR_MAX - Duration::from_millis(1));
    assert!(matches!(log.read(before, &mut cursor), CursorRead::Nothing));
    assert!(is_ended(&log.read(BEGAN + BROKEN_FOR_MAX, &mut cursor)));
    assert!(!log.is_expired(BEGAN + BROKEN_FOR_MAX));
    assert!(log.is_expired(BEGAN + RESERVED_FOR));
}

#[test]
fn a_publisher_that_says_good_bye_ends_the_live_at_once() {
    let mut log = log();
    run(&mut log, 0, 1_000);
    let mut cursor = ViewerCursor::START;
    read_all(&log, &mut cursor);
    log.on_ended(BEGAN);
    read_all(&log, &mut cursor);
    assert!(is_ended(&log.read(BEGAN, &mut cursor)));
}

#[test]
fn a_silent_publisher_makes_way() {
    let log = log();
    assert!(!log.is_silent(BEGAN + Duration::from_secs(1)));
    assert!(log.is_silent(BEGAN + SILENT_FOR_MAX));
}

#[test]
fn who_begins_is_told_everything_at_once_even_if_audio_was_announced_long_before_the_picture() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    log.push(BEGAN, audio_config());
    log.push(BEGAN, video_config(640));
    run(&mut log, 0, 400);
    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    assert_eq!(chunks[0].units()[..2], [video_config(640), audio_config()]);
}

#[test]
fn frames_are_written_in_the_way_of_their_codec() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    let record = Bytes::from_static(&[1, 2, 3]);
    let config = VideoConfig { codec: VideoCodec::Av1, record, width: 640, height: 360 };
    log.push(BEGAN, Unit::Video(Arc::new(config)));
    run(&mut log, 0, 2_400);
    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    let tag = &chunks[1].flv(PlayerAudio::Any)[..16];
    // A key frame at 2000 ms, and the letters of Enhanced RTMP.
    assert_eq!((tag[0], &tag[4..8], &tag[11..]), (9, &[0, 7, 0xD0, 0][..], &b"\x91av01"[..]));
}

#[test]
fn browsers_that_have_seen_the_same_pause_share_their_tags() {
    let chunks_of = |again_ms| {
        let mut log = log();
        run_arriving(&mut log, 0, 1_000, |ms| ms);
        // 20 ms are left of a pause, so the next frame is at 1,000 ms.
        log.push(BEGAN + Duration::from_millis(980), frame(MediaKind::Audio, 980, true, 100));
        run_arriving(&mut log, again_ms, again_ms + 1_000, |ms| ms);
        read_all(&log, &mut ViewerCursor::ALL.clone()).0
    };
    let watch = |chunks: &[Arc<GopChunk>]| -> Vec<Bytes> {
        let mut closer = crate::flv::GapCloser::default();
        chunks.iter().map(|chunk| chunk.flv_without_gaps(PlayerAudio::Any, &mut closer)).collect()
    };
    let (paused, steady) = (chunks_of(3_000), chunks_of(1_000));
    let (one, other) = (watch(&paused), watch(&paused));
    // The frames that still wait for their chunk to be full differ.
    let (got, expected) = (one.concat(), watch(&steady).concat());
    assert!(got[..50_000] == expected[..50_000], "the pause has left a trace");

    let own = one.iter().zip(&other).filter(|(one, other)| one.as_ptr() != other.as_ptr());
    assert_eq!(own.count(), 2, "the chunks with the configurations and with the pause");

    // Also more shifts than a chunk keeps are right.
    let last = paused.last().unwrap();
    let ms = |tags: &Bytes| u32::from_be_bytes([tags[7], tags[4], tags[5], tags[6]]);
    for earlier_ms in 0..8 {
        let tags = last.shifted_flv(PlayerAudio::Any, u64::from(earlier_ms) * 1_000);
        assert_eq!(ms(&tags) + earlier_ms, ms(last.flv(PlayerAudio::Any)));
    }
}

#[test]
fn old_players_are_spared_audio_that_they_do_not_know() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    let Unit::Audio(aac) = audio_config() else { unreachable!() };
    let opus = Unit::Audio(Arc::new(AudioConfig { codec: AudioCodec::Opus, ..(*aac).clone() }));
    log.push(BEGAN, video_config(640));
    log.push(BEGAN, opus);
    run(&mut log, 0, 2_400);
    log.push(BEGAN, audio_config());
    run(&mut log, 2_400, 3_400);
    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    for chunk in &chunks {
        let has_opus = chunk
            .flv(PlayerAudio::Any)
            .windows(5)
            .any(|tag| tag == b"\x91Opus" || tag == b"\x90Opus");
        let lengths = [PlayerAudio::Any, PlayerAudio::Aac]
            .map(|audio| (chunk.flv(audio).len(), chunk.rtmp(audio).len()));
        assert_eq!(lengths[0] != lengths[1], has_opus, "{lengths:?}");
    }
    let known = |agent| PlayerAudio::from_user_agent(agent);
    assert_eq!([known("Lavf/59.27.100"), known("VLC/3.0.24 LibVLC/3.0.24")], [PlayerAudio::Aac; 2]);
    assert_eq!([known("Lavf/62.3.100"), known("Mozilla/5.0"), known("")], [PlayerAudio::Any; 3]);
}

fn aac_frames(times_ms: &[u64]) -> Vec<Frame> {
    let aac = |ms: &u64| match frame(MediaKind::Audio, *ms, true, 7) {
        Unit::Frame(frame) => frame,
        other => panic!("{other:?} is no frame"),
    };
    times_ms.iter().map(aac).collect()
}

#[test]
fn an_output_that_prefers_aac_keeps_the_opus_while_there_is_no_transcoder() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    log.push(BEGAN, Unit::Audio(Arc::new(crate::rtp::opus_config())));
    for ms in (0..400).step_by(20) {
        log.push(BEGAN, frame(MediaKind::Audio, ms, true, 100));
    }
    let (chunks, _) = read_all(&log, &mut ViewerCursor::ALL.clone());
    log.set_aac(&chunks[0], aac_frames(&[0]));
    log.set_aac(&chunks[2], aac_frames(&[240]));

    let mut preference = super::AacPreference::default();
    let mut story = Vec::new();
    for chunk in &chunks {
        story.extend(preference.units(chunk).iter().map(|unit| match unit {
            Unit::Audio(config) => config.codec.name(),
            Unit::Frame(frame) if frame.data.len() == 7 => "transcoded",
            _ => "as sent",
        }));
    }
    story.dedup();
    assert_eq!(story, ["aac", "transcoded", "opus", "as sent", "aac", "transcoded"]);
}

#[test]
fn the_aac_rendition_replaces_opus_for_those_who_ask_for_it() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    log.push(BEGAN, video_config(640));
    log.push(BEGAN, Unit::Audio(Arc::new(crate::rtp::opus_config())));
    run(&mut log, 0, 800);
    let first = log.chunk_from(0).unwrap();
    assert!(matches!(first.opus_units()[..], [Unit::Audio(_), Unit::Frame(_), ..]));
    let before = first.units_for(PlayerAudio::Transcoded).len();
    log.set_aac(&first, aac_frames(&[1, 22, 43]));
    let [one, other] = [PlayerAudio::Transcoded; 2].map(|audio| first.units_for(audio));
    assert_eq!((one.len(), one.as_ptr()), (before + 3, other.as_ptr()));

    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    let audio_of = |audio| -> Vec<Unit> {
        let units = chunks.iter().flat_map(|chunk| chunk.units_for(audio).to_vec());
        let is_audio = |unit: &Unit| match unit {
            Unit::Frame(frame) => frame.kind == MediaKind::Audio,
            other => matches!(other, Unit::Audio(_)),
        };
        units.filter(is_audio).collect()
    };
    let times_ms = |units: &[Unit]| -> Vec<u64> {
        let time = |unit: &Unit| if let Unit::Frame(it) = unit { Some(it.dts) } else { None };
        units.iter().filter_map(time).map(Time::as_ms).collect()
    };
    let transcoded = audio_of(PlayerAudio::Transcoded);
    assert_eq!((&transcoded[0], times_ms(&transcoded)), (&audio_config(), vec![1, 22, 43]));
    assert_eq!(audio_of(PlayerAudio::Aac), []);
    assert!(!times_ms(&audio_of(PlayerAudio::Any)).contains(&22));

    let tags: Vec<u8> =
        chunks.iter().flat_map(|it| it.flv(PlayerAudio::Transcoded).to_vec()).collect();
    assert_eq!(tags.windows(2).filter(|head| head == b"\xAF\x01").count(), 3, "tags of AAC");
}

fn ms_of(units: &[Unit]) -> Vec<u64> {
    let frames = units.iter().filter_map(|unit| match unit {
        Unit::Frame(frame) if frame.kind == MediaKind::Video => Some(frame.dts.as_ms()),
        Unit::Frame(_) | Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => None,
    });
    frames.collect()
}

#[test]
fn who_follows_frame_by_frame_gets_each_at_once_and_none_twice() {
    let mut log = log();
    run(&mut log, 0, 1_400);
    let mut tail = UnitReader::default();
    let first = log.follow(BEGAN, &mut tail).unwrap().units;
    assert_eq!(first[..2], [video_config(640), audio_config()]);
    assert_eq!(ms_of(&first), (1_000..1_400).step_by(40).collect::<Vec<_>>());
    for ms in (1_400..9_000).step_by(40) {
        run(&mut log, ms, ms + 40);
        let next = log.follow(BEGAN, &mut tail).unwrap().units;
        assert_eq!((ms_of(&next), next.len()), (vec![ms], 2));
    }
    assert!(log.follow(BEGAN, &mut tail).unwrap().is_empty());
    run_arriving(&mut log, 9_000, 20_400, |ms| ms);
    let late = log.follow(BEGAN, &mut tail).unwrap().units;
    assert_eq!((&late[0], ms_of(&late)[0]), (&video_config(640), 20_000));
    log.on_ended(BEGAN);
    assert_eq!(log.follow(BEGAN, &mut tail), None);
}

#[test]
fn opus_beside_a_stream_is_on_its_timeline_and_bounded() {
    let mut log = log();
    let opus = |ms| match frame(MediaKind::Audio, ms, true, 80) {
        Unit::Frame(frame) => frame,
        Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => unreachable!(),
    };
    log.push_opus(opus(7_000));
    run(&mut log, 7_000, 7_400);
    let mut tail = UnitReader::default();
    assert!(log.follow(BEGAN, &mut tail).unwrap().opus.is_empty(), "there was no timeline yet");
    for ms in (7_000..17_000).step_by(20) {
        log.push_opus(opus(ms));
    }
    let heard = log.follow(BEGAN, &mut tail).unwrap().opus;
    assert_eq!(heard.iter().map(|f| f.pts.as_ms()).max(), Some(9_980));
    assert_eq!(heard.len(), 50);
    log.push_opus(opus(17_000));
    assert_eq!(log.follow(BEGAN, &mut tail).unwrap().opus.len(), 1);

    log.on_ended(BEGAN);
    log.on_resumed(BEGAN);
    let of_next = log.follow(BEGAN, &mut UnitReader::default()).unwrap();
    assert!(of_next.is_empty(), "the next broadcast's first viewer gets nothing of this one");
}

#[test]
fn what_an_encoder_says_between_frames_is_heard_in_its_place_and_bounded() {
    let mut log = log();
    log.push(BEGAN, Unit::Data(Bytes::from_static(b"too early")));
    log.push(BEGAN, frame(MediaKind::Video, 0, true, 10));
    for _ in 0..100 {
        log.push(BEGAN, Unit::Data(vec![7; 1_000].into()));
    }
    run(&mut log, 40, 240);
    let (chunks, _) = read_all(&log, &mut ViewerCursor::START.clone());
    let units = || chunks.iter().flat_map(|chunk| chunk.units());
    assert_eq!(units().filter(|unit| matches!(unit, Unit::Data(_))).count(), 65);
    let place = units().position(|unit| matches!(unit, Unit::Data(_)));
    let first = units().position(|unit| matches!(unit, Unit::Frame(_)));
    assert_eq!(place, first.map(|at| at + 1));
}

#[test]
fn a_recording_has_a_live_from_its_first_frame_on_and_what_runs_from_its_newest_key_frame_on() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    let mut waited = log.from_now();
    log.push(BEGAN, video_config(640));
    log.push(BEGAN, audio_config());
    // The microphone is the first, and the camera comes within the time that is waited for it.
    for ms in (0..1_400).step_by(20) {
        log.push(BEGAN, frame(MediaKind::Audio, ms, true, 100));
    }
    run(&mut log, 1_400, 3_400);
    for cursor in [&mut waited, &mut ViewerCursor::ALL.clone()] {
        let (chunks, skipped) = read_all(&log, cursor);
        let units = || chunks.iter().flat_map(|chunk| chunk.units());
        assert!(!skipped && matches!(chunks[0].units()[..2], [Unit::Video(_), Unit::Audio(_)]));
        assert!(units().any(|unit| *unit == frame(MediaKind::Audio, 0, true, 100)));
        assert_eq!(times(&chunks)[0], 1_400);
    }
    assert_eq!(times(&read_all(&log, &mut log.from_now()).0)[0], 3_000);
    run_arriving(&mut log, 3_400, 20_000, |ms| ms);
    assert_eq!(times(&read_all(&log, &mut ViewerCursor::ALL.clone()).0)[0], 15_000);
}

#[test]
fn frames_that_come_rarely_are_kept_until_somebody_had_them() {
    let mut log = GopCache::new(BEGAN, Duration::from_millis(100));
    let mut cursor = log.from_now();
    log.push(BEGAN, video_config(640));
    let mut seen = Vec::new();
    for second in (0..60).step_by(12) {
        let now = BEGAN + Duration::from_secs(second);
        log.push(now, frame(MediaKind::Video, second * 1_000, true, 1_000));
        seen.extend(times(&read_all(&log, &mut cursor).0));
    }
    assert_eq!(seen, [0, 12_000, 24_000, 36_000, 48_000]);
}

#[test]
fn an_orientation_is_repeated_in_every_frame_until_the_next_idr_picture() {
    use crate::{
        orientation::Orientation,
        parameter_sets::tests::{IDR, INTER, PPS, SPS, config, frame_of},
        unplayable::{Players, Unplayable},
    };

    let turned = Orientation::from_degrees(90).unwrap();
    let first = turned.declare(VideoCodec::H264, frame_of(&[IDR]));
    let pictures = [first, frame_of(&[INTER]), frame_of(&[IDR]), frame_of(&[INTER])];
    let mut log = GopCache::new(BEGAN, Duration::ZERO);
    log.push(BEGAN, Unit::Video(config(SPS, PPS)));
    let mut sizes = Vec::new();
    for (number, data) in (0..).zip(pictures) {
        let (dts, keyframe) = (Time::from_ms(number * 40), number % 2 == 0);
        let frame = Frame { kind: MediaKind::Video, dts, pts: dts, keyframe, data };
        log.push(BEGAN, Unit::Frame(frame));
        sizes.extend(log.display_size());
    }
    assert_eq!(sizes, [(48, 64), (48, 64), (64, 48), (64, 48)]);

    let judged = |frame| Players::Flv { knows_vp8: false }.judge(&log.chunk_from(frame).unwrap());
    let turned = Some(Unplayable::Turned);
    assert_eq!([0, 1, 2, 3].map(judged), [turned, turned, None, None]);
}

#[test]
fn video_without_key_frames_is_noticed_until_one_comes() {
    let mut log = log();
    for second in 1..=13 {
        assert!(!log.lacks_keyframe(), "{second}");
        run(&mut log, second * 1_000 - 960, second * 1_000);
    }
    assert!(log.lacks_keyframe());
    run(&mut log, 13_000, 13_040);
    assert!(!log.lacks_keyframe());
}
