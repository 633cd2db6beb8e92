//! The rules, on made-up measurements and packets.

use media_model::{
    info::{AudioStream, VideoStream},
    inspection::{Finding, Inspect, InspectionReport, Severity},
    json,
};
use serde_json::{Value, json};

use crate::inspect::{
    Detector, Packet, ProbeReader, Score, Tracks, check,
    file::abridged,
    picture::{Picture, PictureRules},
    presets,
};

const AAC_S: f64 = 1_024.0 / 48_000.0;

fn detector(parameters: &Value) -> Detector {
    let mut detector = Detector::new(&json::read(parameters).unwrap()).unwrap();
    let video = VideoStream { codec: "h264".into(), ..VideoStream::default() };
    let audio =
        AudioStream { index: 1, codec: "aac".into(), sample_rate: 48_000, ..Default::default() };
    let tracks = Tracks { container: "mov".into(), video: Some(video), audio: Some(audio) };
    detector.begin_worker(tracks, Vec::new(), 0.0);
    detector
}

fn ended(mut detector: Detector) -> Vec<Finding> {
    detector.finish();
    std::iter::from_fn(|| detector.poll()).filter(|finding| finding.end.is_some()).collect()
}

/// The findings as `Name start-end`, in whole seconds.
fn summary(detector: Detector) -> Vec<String> {
    let told = |it: Finding| format!("{} {:.0}-{:.0}", it.name, it.start.0, it.end.unwrap().0);
    ended(detector).into_iter().map(told).collect()
}

fn sound_picture() -> Picture {
    Picture {
        size: [640.0, 360.0],
        luma_min: 16.0,
        luma_mean: 120.0,
        luma_max: 235.0,
        spread: 150.0,
        difference: 8.0,
        edge_width: 4.0,
        block_steps: 5.0,
        noise: 0.5,
        inside_black: [0.0, 0.0, 1.0, 1.0],
        inside_white: [0.0, 0.0, 1.0, 1.0],
    }
}

/// The findings in 20 s of pictures, which `change` makes of sound ones.
fn of_pictures(parameters: &Value, change: impl Fn(f64, &mut Picture)) -> Vec<String> {
    let (mut detector, mut rules) = (detector(parameters), PictureRules::default());
    for at in (0..40).map(|sample| f64::from(sample) / 2.0) {
        let mut picture = sound_picture();
        change(at, &mut picture);
        rules.judge(at, &picture, &mut detector.episodes);
    }
    summary(detector)
}

/// 20 s of sound packets, in order.
fn packets() -> Vec<Packet> {
    let track = |is_video, step: f64| {
        let times = (0..).map(move |index| f64::from(index) * step).take_while(|dts| *dts < 20.0);
        times.map(move |dts| Packet {
            is_video,
            dts,
            pts: dts,
            bytes: 500,
            is_key: true,
            ..Packet::default()
        })
    };
    let mut all: Vec<_> = track(true, 0.04).chain(track(false, AAC_S)).collect();
    all.sort_by(|one, other| one.dts.total_cmp(&other.dts));
    all
}

/// The findings in those packets, after `change`; `false` leaves one out.
fn of_packets(parameters: &Value, change: impl Fn(&mut Packet) -> bool) -> Vec<String> {
    let mut detector = detector(parameters);
    for mut packet in packets() {
        if change(&mut packet) {
            detector.handle_live_packet(packet);
        }
    }
    summary(detector)
}

fn shift(packet: &mut Packet, is_shifted: bool, by: f64) -> bool {
    if is_shifted {
        (packet.dts, packet.pts) = (packet.dts + by, packet.pts + by);
    }
    true
}

#[test]
fn a_black_picture_is_not_also_frozen_dark_and_edged_even_where_it_is_allowed() {
    let black = |at, picture: &mut Picture| {
        if (3.0..16.0).contains(&at) {
            (picture.luma_mean, picture.luma_max, picture.spread) = (16.0, 17.0, 0.0);
            (picture.difference, picture.edge_width) = (0.0, f64::NAN);
            picture.inside_black = [1.0, 1.0, 0.0, 0.0];
        }
    };
    assert_eq!(of_pictures(&json!({}), black), ["SolidColorScreen 3-16"]);
    let allowed = json!({ "checks": [{ "name": "SolidColorScreen", "enabled": false }] });
    assert_eq!(of_pictures(&allowed, black), [""; 0]);
}

#[test]
fn key_frames_do_not_end_a_frozen_picture_but_a_new_slide_and_slight_motion_do() {
    let with = |difference: fn(f64) -> f64| {
        of_pictures(&json!({}), |at, picture| picture.difference = difference(at))
    };
    assert_eq!(with(|at| if at % 2.0 < 0.1 { 1.5 } else { 0.0 }), ["FrozenScreen 0-20"]);
    assert_eq!(with(|at| if at % 4.0 < 0.1 { 30.0 } else { 0.0 }), [""; 0]);
    assert_eq!(with(|at| if at % 3.0 < 0.1 { 0.05 } else { 0.6 }), [""; 0]);
}

#[test]
fn a_threshold_and_a_least_duration_of_a_template_replace_the_defaults() {
    let soft = |at, picture: &mut Picture| picture.edge_width = if at < 1.0 { 5.5 } else { 3.0 };
    assert_eq!(of_pictures(&json!({}), soft), [""; 0]);
    let strict = json!({ "checks": [{ "name": "blur", "threshold": "5", "durationMin": "1s" }] });
    assert_eq!(of_pictures(&strict, soft), ["Blur 0-1"]);
}

#[test]
fn each_fault_of_timestamps_gives_one_finding() {
    let with = |change: fn(&mut Packet) -> bool| of_packets(&json!({}), change).join(", ");
    assert_eq!(with(|_| true), "");
    assert_eq!(with(|it| shift(it, it.dts >= 8.0, -8.0)), "TimestampFallback 8-8");
    assert_eq!(with(|it| shift(it, it.dts >= 8.0, 60.0)), "DtsJitter 8-68");
    assert_eq!(with(|it| !it.is_video || !(8.0..9.0).contains(&it.dts)), "VideoDroppingFrames 8-9");
    assert_eq!(with(|it| it.is_video || !(8.0..8.3).contains(&it.dts)), "AudioDroppingFrames 8-8");
    assert_eq!(with(|it| it.is_video || !(8.0..14.0).contains(&it.dts)), "AudioStreamLack 8-14");
    assert_eq!(with(|it| !it.is_video || it.dts < 12.0), "VideoStreamLack 12-20");
    assert_eq!(with(|it| it.is_video || it.dts > 5.0), "AudioStreamLack 0-5");
    assert_eq!(with(|it| shift(it, !it.is_video, -it.dts / 8.0)), "AACDurationDeviation 0-16");
    assert_eq!(
        with(|it| !it.is_video || it.dts < 10.0 || (it.dts + 0.001) % 0.08 < 0.04),
        "FpsJitter 10-12"
    );
    assert_eq!(
        with(|it| shift(it, it.is_video && (8.03..8.05).contains(&it.dts), -0.04)),
        "VideoDuplicatedFrame 8-8"
    );
    let presented = |by: f64| {
        of_packets(&json!({}), |it| {
            it.pts += if it.is_video && (4.0..6.0).contains(&it.dts) { by } else { 0.0 };
            true
        })
    };
    assert_eq!(presented(-0.08), ["PtsLessThanDts 4-6"]);
    assert_eq!(presented(0.2), [""; 0]);
    assert_eq!(presented(5.0), ["PtsJitter 4-6"]);
}

#[test]
fn audio_that_follows_all_of_the_video_is_badly_interleaved_and_not_missing() {
    let (mut detector, mut all) = (detector(&json!({})), packets());
    all.sort_by_key(|packet| !packet.is_video);
    all.into_iter().for_each(|packet| detector.handle_live_packet(packet));
    assert_eq!(summary(detector), ["AVTimestampInterleave 0-15"]);
}

#[test]
fn optional_checks_report_only_where_a_template_names_them() {
    let listed = json!({ "onlyListed": true, "checks": [
        { "name": "VideoBitrateOutofRange", "threshold": 50 }, { "name": "LackAudioRecover" },
    ] });
    let found = of_packets(&listed, |it| it.is_video || it.dts > 5.0);
    assert_eq!(found, ["LackAudioRecover 5-5", "VideoBitrateOutofRange 0-18"]);
}

#[test]
fn a_live_stream_tells_of_missing_audio_and_of_a_stall_while_they_last() {
    let mut detector = detector(&json!({}));
    for packet in packets().into_iter().filter(|it| it.is_video || it.dts < 10.0) {
        detector.handle_live_packet(packet);
    }
    (0..24).for_each(|_| detector.handle_time(0.25));
    let told: Vec<_> = std::iter::from_fn(|| detector.poll()).map(|it| (it.name, it.end)).collect();
    assert_eq!(told, [("AudioStreamLack".into(), None), ("StreamStalled".into(), None)]);
    detector.handle_live_packet(Packet {
        is_video: true,
        dts: 20.0,
        pts: 20.0,
        ..Packet::default()
    });
    assert_eq!(summary(detector), ["StreamStalled 20-26", "AudioStreamLack 10-20"]);
}

#[test]
fn errors_in_the_log_get_the_time_of_the_last_frame_and_the_name_of_their_source() {
    let log = "[h264 @ 0xaac0] [error] non-existing PPS 0 referenced\n\
        [Parsed_showinfo_2 @ 0x1] [info] n:   8 pts:   4000 pts_time:4 s:320x180 i:P\n\
        [Parsed_ashowinfo_3 @ 0x2] [info] n:9 pts:3900 channels:2 rate:48000 nb_samples:12000\n\
        [h264 @ 0xaac0] [error] mmco: unref short failure\n\
        [null @ 0xaac0] [error] Application provided invalid, non monotonically increasing dts\n\
        [Parsed_showinfo_2 @ 0x1] [info] n:  18 pts:   9200 pts_time:9.2 s:320x180 i:P\n\
        [vist#0:0/h264 @ 0x3] [dec:h264 @ 0x4] [error] error while decoding MB 3 4\n\
        [Parsed_showinfo_2 @ 0x1] [info] n:  30 pts:  15200 pts_time:15.2 s:320x180 i:P\n\
        [error] Error while decoding stream #0:1: Invalid data found when processing input";
    let read = |parameters| {
        let mut detector = detector(&parameters);
        log.lines().for_each(|line| detector.handle_log(line));
        summary(detector)
    };
    assert_eq!(read(json!({})), ["CrashScreen 9-10", "AudioDecodeFailed 15-16"]);
    assert_eq!(read(json!({ "groups": ["format"] }))[0], "VideoDecodeFailed 9-10");
}

#[test]
fn the_streams_of_a_file_are_checked() {
    let (mut detector, mut reader) = (detector(&json!({})), ProbeReader::new(9.0));
    for line in [
        "packet|stream_index=0|pts_time=0.08|dts_time=N/A|size=10|flags=__",
        "packet|stream_index=0|pts_time=0.12|dts_time=0.0|size=10|flags=K_",
        "packet|stream_index=1|pts_time=0.0|dts_time=0.0|size=10|flags=K_",
        "stream|index=0|codec_tag_string=hev1|sample_aspect_ratio=1:5",
        "stream|index=2|codec_tag_string=tmcd",
        "format|nb_programs=2",
    ] {
        reader.read(line, &mut detector);
    }
    let names: Vec<_> = ended(detector).into_iter().map(|finding| finding.name).collect();
    let expected = "Mp4InvalidCodecFourcc DarOrSarInvalid TimecodeTrackExist TsMultiPrograms \
        VideoFirstFrameNotIdr";
    assert_eq!(names.join(" "), expected);
}

#[test]
fn the_score_weighs_faults_by_their_share_and_a_long_report_keeps_the_worst() {
    let mut detector = detector(&json!({}));
    packets()
        .into_iter()
        .filter(|it| it.is_video || it.dts < 15.0)
        .for_each(|it| detector.handle_live_packet(it));
    detector.handle_open_failure(30.0, "refused");
    let [fatal, lack] = ended(detector).try_into().unwrap();
    let mut score = Score::default();
    score.add(&lack, 20.0);
    assert_eq!((score.of(20.0), score.of(500.0)), (75, 99));
    score.add(&fatal, 20.0);
    assert_eq!(score.of(500.0), 0);

    let findings = std::iter::repeat_n(lack, 99).chain([fatal]).collect();
    let report = abridged(InspectionReport { findings, ..InspectionReport::default() });
    assert_eq!((report.findings.len(), report.findings_omitted), (50, 50));
    assert_eq!(report.findings[49].severity, Severity::Fatal);
}

#[test]
fn presets_are_valid_and_wrong_parameters_are_refused_by_their_field() {
    let checked = |parameters: Value| check(&json::read::<Inspect>(&parameters).unwrap());
    assert!(presets().into_iter().all(|preset| checked(preset.parameters.into()).is_ok()));
    for (parameters, field) in [
        (json!({ "interval": 500 }), "interval"),
        (json!({ "onlyListed": true }), "checks"),
        (json!({ "checks": [{ "name": "Blur" }, { "name": "appletcode" }] }), "checks[1].name"),
        (json!({ "checks": [{ "name": "CrashScreen", "threshold": 1 }] }), "checks[0].threshold"),
    ] {
        assert_eq!(checked(parameters).unwrap_err().field, field);
    }
}
