use media_model::{
    FaultKind,
    info::{AudioStream, MediaInfo, VideoStream},
    json,
    step::{AudioCodec, Container, VideoCodec},
    unit::Seconds,
};
use serde::de::DeserializeOwned;
use serde_json::{Value, json};

use super::{
    ass,
    assembly::{Target, Track},
    cover,
    frame::Size,
    ladder::Ladder,
    part::Part,
    picture::{Picture, upright},
    sprites::Sheets,
    stills::Shots,
    video::Rate,
};
use crate::input::{Source, Timeline, Traits};

pub(super) fn source(width: u32, height: u32, seconds: f64) -> Source {
    let video = VideoStream {
        codec: "h264".into(),
        pixel_format: "yuv420p".into(),
        width,
        height,
        frame_rate: 25.0,
        bitrate_kbps: 3_000,
        ..VideoStream::default()
    };
    let audio = AudioStream {
        index: 1,
        codec: "aac".into(),
        sample_rate: 48_000,
        channels: 2,
        ..AudioStream::default()
    };
    let info = MediaInfo {
        container: "mov".into(),
        duration: Seconds(seconds),
        video: vec![video],
        audio: vec![audio],
        ..MediaInfo::default()
    };
    Source::new(format!("in{width}"), info)
}

fn read<T: DeserializeOwned>(value: Value) -> T {
    json::read(&value).unwrap()
}

fn ladder(parameters: Value, width: u32, height: u32) -> String {
    let ladder = Ladder::new(&read(parameters), &source(width, height, 60.0)).unwrap();
    let rungs = ladder.renditions.iter();
    let rungs = rungs.map(|it| format!("{}@{}", it.framing.size, it.bitrate_kbps.unwrap()));
    rungs.collect::<Vec<_>>().join(" ")
}

#[test]
fn the_ladder_never_has_more_pixels_or_bits_than_the_input() {
    let usual = |width, height| ladder(json!({}), width, height);
    assert_eq!(
        usual(3840, 2160),
        "1920:1080@3000 1280:720@2500 854:480@1200 640:360@700 426:240@350"
    );
    assert_eq!(usual(720, 1280), "720:1280@2500 480:854@1200 360:640@700 240:426@350");
    assert!(usual(1920, 800).starts_with("1920:800@3000 1280:534@2500"));
    assert!(usual(1600, 900).starts_with("1600:900@3000 1280:720@2500"));
    assert!(usual(1366, 768).starts_with("1280:720@2500"));
    assert_eq!(usual(321, 181), "320:180@350");
    let given = json!({"renditions": [{"height": 90}, {"height": 720}, {"height": 1080}]});
    assert_eq!(ladder(given, 320, 180), "320:180@3000 160:90@3000");
}

#[test]
fn renditions_whose_key_frames_differ_are_refused() {
    let ladder = Ladder::new(&read(json!({})), &source(640, 360, 4.0)).unwrap();
    let list = "#tb 0: 1/100\n#tb 1: 1/1000\n0, -8, 0, 4, 9, 0x1\n1, 0, 0, 40, 9, 0x1\n\
        0, 0, 4, 4, 9, 0x1, F=0x0\n0, 192, 200, 4, 9, 0x1\n";
    assert_eq!(ladder.check_alignment(&format!("{list}1, 2000, 2000, 40, 9, 0x1")), Ok(2.0));
    assert!(ladder.check_alignment(&format!("{list}1, 2040, 2040, 40, 9, 0x1")).is_err());
}

#[test]
fn frame_rates_are_kept_exactly_or_brought_to_a_usual_one_up_to_sixty() {
    let rate = |frame_rate| Rate::of(&VideoStream { frame_rate, ..VideoStream::default() });
    assert_eq!(rate(30_000.0 / 1_001.0).to_string(), "30000/1001");
    let rates = [29.87, 12.5, 120.0, 100.0, 60.4, 0.0].map(|given| rate(given).frames(10.0));
    assert_eq!(rates, [300, 125, 600, 500, 600, 250]);
    let varying = [3.21, 14.9, 26.3, 41.7].map(|average| rate(average).frames(1.0));
    assert_eq!(varying, [30, 15, 30, 60]);
}

#[test]
fn renditions_are_larger_than_the_input_only_as_far_as_it_is_upscaled() {
    let upscaled = |upscale: Value, width, height| {
        ladder(json!({"picture": {"enhance": {"upscale": upscale}}}), width, height)
    };
    assert!(upscaled(json!({}), 640, 360).starts_with("1280:720@2500 854:480@1200"));
    assert!(upscaled(json!({"height": 1080}), 640, 360).starts_with("1920:1080@4500 1280:720"));
    assert!(upscaled(json!({"height": 240}), 640, 360).starts_with("640:360@700 426:240"));
    assert!(upscaled(json!({}), 1920, 1080).starts_with("3840:2160@6000 1920:1080@3000"));
}

#[test]
fn preparing_copies_what_browsers_play_unless_the_pieces_differ() {
    let (mut first, other) = (source(640, 360, 4.0), source(320, 180, 4.0));
    first.info.audio[0].codec = "opus".into();
    let alone = Target::playable(&[Part::whole(&first)]).unwrap();
    assert_eq!(alone.video, Track::Copy(VideoCodec::H264));
    assert!(matches!(alone.audio, Track::Encode(plan) if plan.codec == AudioCodec::Aac));
    let joined = Target::playable(&[Part::whole(&first), Part::whole(&other)]).unwrap();
    assert!(matches!(joined.video, Track::Encode(plan) if plan.framing.size == Size(640, 360)));
    first.info.video[0].pixel_format = "yuv422p10le".into();
    assert!(!Target::playable(&[Part::whole(&first)]).unwrap().copies());
    assert_eq!(Target::copy(&[Part::whole(&other)], Container::Webm), None);
}

#[test]
fn a_recording_gets_the_largest_size_of_its_main_orientation() {
    let pieces = [source(180, 320, 30.0), source(1280, 720, 35.0), source(540, 960, 10.0)];
    let plan = |pieces: &[Source]| {
        let parts: Vec<_> = pieces.iter().map(Part::whole).collect();
        let target = Target::encoded_for_browsers(&parts).unwrap();
        let Track::Encode(plan) = target.video else { panic!("{target:?}") };
        plan.framing.size
    };
    assert_eq!(plan(&pieces), Size(540, 960));
    assert_eq!(plan(&pieces[..2]), Size(1280, 720));
    assert_eq!(plan(&pieces[..1]), Size(180, 320));
}

#[test]
fn preparing_encodes_the_tracks_at_which_players_would_stall() {
    let copied = |traits| {
        let source = Source { traits, ..source(640, 360, 60.0) };
        let Target { video, audio, .. } = Target::playable(&[Part::whole(&source)]).unwrap();
        (matches!(video, Track::Copy(_)), matches!(audio, Track::Copy(_)))
    };
    let usual = Traits::default();
    assert_eq!(copied(Traits { audio_shortfall: 2.0, ..usual }), (true, true));
    assert_eq!(copied(Traits { audio_shortfall: 40.0, ..usual }), (true, false));
    assert_eq!(copied(Traits { has_custom_channels: true, ..usual }), (true, false));
    assert_eq!(copied(Traits { video_shortfall: 40.0, ..usual }), (false, false));
    assert_eq!(copied(Traits { timeline: Timeline::Edited, ..usual }), (false, false));
}

#[test]
fn a_step_that_does_not_suit_its_input_gets_a_named_fault() {
    let mut silent = source(640, 360, 4.0);
    silent.info.audio.clear();
    let fault = |parameters| Target::transcode(&read(parameters), &silent).unwrap_err();
    assert_eq!(fault(json!({"container": "mp3"})).kind, FaultKind::NoAudio);
    let copy = fault(json!({"container": "webm", "video": {"codec": "copy"}}));
    assert_eq!(copy.message, "video.codec: h264 cannot be copied into webm");
    let late = Part::between(&silent, Some(Seconds(4.0)), None).unwrap_err();
    assert_eq!(late.message, "start: the input ends at 4.000 s");
    let many = Shots::new(&read(json!({"interval": "1ms"})), &silent).unwrap_err();
    assert_eq!(many.kind, FaultKind::InvalidParameter);
    let erase: Vec<_> = read(json!([{"x": 640, "width": 9, "height": 9}]));
    let target = Target::transcode(&read(json!({})), &silent).unwrap();
    let outside =
        target.convert(&Part::whole(&silent), &Picture { erase: &erase, ..Picture::default() });
    assert_eq!(outside.unwrap_err().message, "picture.erase[0]: it is outside the frame");
}

#[test]
fn an_upright_frame_is_as_wide_as_the_input_is_high_or_is_cut_from_it() {
    let size = |parameters| upright(&read(parameters), Size(1920, 1080)).size;
    assert_eq!(size(json!({})), Size(1080, 1920));
    assert_eq!(size(json!({"crop": true})), Size(608, 1080));
    assert_eq!(size(json!({"ratio": "1:1"})), Size(1080, 1080));
}

#[test]
fn cues_of_sprites_begin_at_the_frames_that_were_taken() {
    let source = source(320, 180, 3_600.0);
    let sheets = Sheets::new(&read(json!({"rows": 1, "columns": 2})), &source).unwrap();
    assert!(sheets.command().arguments().join(" ").starts_with("-skip_frame nokey"));
    let times =
        sheets.times("frame:0 pts:0 pts_time:0\nframe:1 pts:13400 x\nframe:2 pts:61000 x\n");
    assert_eq!(
        sheets.index(&times, &["a".into(), "b".into()]),
        "WEBVTT\n\n00:00:00.000 --> 00:00:13.400\na#xywh=0,0,160,90\n\n\
         00:00:13.400 --> 00:01:01.000\na#xywh=160,0,160,90\n\n\
         00:01:01.000 --> 01:00:00.000\nb#xywh=0,0,160,90\n"
    );
}

#[test]
fn the_cover_is_the_first_candidate_that_is_neither_black_nor_blurred() {
    let sample = |pixel: fn(usize) -> u8| (0..192 * 4).map(pixel).collect::<Vec<_>>();
    let (black, blurred) = (
        sample(|at| if at % 9 == 0 { 30 } else { 0 }),
        sample(|at| (at % 192).try_into().unwrap()),
    );
    let sharp = sample(|at| if at % 16 < 8 { 40 } else { 200 });
    assert_eq!(cover::choose(&[black.clone(), blurred, sharp.clone(), sharp]), Some((2, true)));
    assert_eq!(cover::choose(&[Vec::new(), black]), Some((1, false)));
    assert_eq!(cover::choose(&[Vec::new()]), None);
}

#[test]
fn a_text_can_neither_leave_its_line_nor_give_commands() {
    let script = ass::text_script("{\\b1}a\r\nDialogue: b", &read(json!({})), Size(320, 180));
    assert!(script.ends_with("\\pos(0,0)}\\{\\\u{2060}b1\\}a\\NDialogue: b\n"), "{script}");
}

#[test]
fn a_text_without_a_colour_is_outlined_as_faintly_as_it_is_filled() {
    for (mark, style) in [
        (json!({}), "36,&H00FFFFFF,&H00000000,100,100,2\n"),
        (json!({"opacity": 0.2}), "36,&HCCFFFFFF,&HCC000000,100,100,2\n"),
        (json!({"font": {"colour": "#FFFFFF"}}), "36,&H00FFFFFF,&H00000000,100,100,0\n"),
    ] {
        let script = ass::text_script("Stoa", &read(mark), Size(1280, 720));
        assert!(script.contains(style), "{script}");
    }
}

#[test]
fn subtitles_are_read_as_people_save_them_and_get_the_callers_font() {
    let utf16: Vec<u8> = "\u{feff}WEBVTT\r\n".encode_utf16().flat_map(u16::to_le_bytes).collect();
    assert_eq!(ass::read_subtitles(&utf16), Ok(("WEBVTT\n\n".into(), "webvtt")));
    assert_eq!(ass::read_subtitles(b"\xef\xbb\xbf\r\n1\r\n0 --> 1").unwrap().1, "srt");
    assert_eq!(ass::read_subtitles(b"0 --> 1 caf\xe9 noir").unwrap().0, "0 --> 1 café noir\n");
    assert!(ass::read_subtitles(b"#EXTM3U").is_err());
    let script =
        "PlayResY: 288\nFormat: Name, Fontname, Fontsize, PrimaryColour\nStyle: A,B,16,0\n";
    let font = read(json!({"size": 72, "colour": "#ff8000", "opacity": 0.5}));
    assert!(ass::restyle(script, &font, 720).ends_with("Style: A,B,28.80,&H800080FF\n"));
}
