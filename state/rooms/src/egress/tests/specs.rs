//! Tests of egress specs and their versioned encoding.

use alloc::{string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    egress::{
        AudioSpec, Canvas, Corner, EgressSpec, Fit, Layout, Logo, PassthroughSource, Recording,
        Region, Reject, Screenshots, Target, VideoSpec, reject::Fault,
    },
    media::Source,
    unit::Bitrate,
};

use crate::egress::check;

const MINUTE: Duration = Duration::from_mins(1);

fn with(change: impl FnOnce(&mut EgressSpec)) -> Result<(), Reject> {
    let mut spec = EgressSpec { video: Some(VideoSpec::default()), ..EgressSpec::default() };
    change(&mut spec);
    check::spec(&spec)
}

fn video(change: impl FnOnce(&mut VideoSpec)) -> Result<(), Reject> {
    with(|spec| change(spec.video.as_mut().unwrap()))
}

fn region(x: u16, width: u16) -> Region {
    let (identity, source) = (None, Source::Unknown);
    Region { x, y: 0, width, height: 10_000, z: 0, fit: Fit::Cover, identity, source }
}

fn recorded(change: impl FnOnce(&mut Recording)) -> Result<(), Reject> {
    with(|spec| change(spec.recording.get_or_insert_default()))
}

fn logo(change: impl FnOnce(&mut Logo)) -> Result<(), Reject> {
    let image = "logo.png".into();
    let mut logo =
        Logo { image, corner: Corner::BottomRight, width_percent: 100, opacity_percent: 1 };
    change(&mut logo);
    with(|spec| spec.canvas.logo = Some(logo))
}

fn targets(urls: &[&str]) -> Result<(), Reject> {
    with(|spec| spec.targets = urls.iter().map(|url| Target { url: (*url).into() }).collect())
}

#[test]
fn the_defaults_are_allowed_with_and_without_an_image() {
    assert_eq!(with(|_| ()), Ok(()));
    assert_eq!(with(|spec| spec.video = None), Ok(()));
}

#[test]
fn each_part_out_of_range_is_named() {
    let rows: Vec<(Result<(), Reject>, Fault)> = vec![
        (video(|v| v.width = 1_281), Fault::Size),
        (video(|v| v.height = 62), Fault::Size),
        (video(|v| v.fps = 0), Fault::FrameRate),
        (video(|v| v.bitrate = Bitrate::from_kbps(10_001)), Fault::VideoRate),
        (video(|v| v.keyframe_every = Duration::from_secs(6)), Fault::Keyframes),
        (with(|s| s.audio = AudioSpec { channels: 3, ..AudioSpec::default() }), Fault::Audio),
        (
            with(|s| s.canvas = Canvas { watermark: "x".repeat(129), ..Canvas::default() }),
            Fault::Watermark,
        ),
        (with(|s| s.canvas.backdrop = Some("../secret.png".into())), Fault::Image),
        (logo(|logo| logo.image = ".hidden.png".into()), Fault::Image),
        (logo(|logo| logo.width_percent = 0), Fault::Image),
        (logo(|logo| logo.opacity_percent = 101), Fault::Image),
        (with(|s| s.layout = Layout::Custom(Vec::new())), Fault::Boxes),
        (with(|s| s.layout = Layout::Custom(vec![region(1, 10_000)])), Fault::Boxes),
        (with(|s| s.layout = Layout::Custom(vec![region(0, 0)])), Fault::Boxes),
        (with(|s| s.layout = Layout::Custom(vec![region(0, 1); 26])), Fault::Boxes),
        (with(|s| s.layout = Layout::Single { identity: Some("".into()) }), Fault::Id),
        (recorded(|r| r.file_for = Duration::from_secs(59)), Fault::Recording),
        (recorded(|r| r.input_name = "x".repeat(129)), Fault::Recording),
        (recorded(|r| r.names = "../{streamId}".into()), Fault::Recording),
        (with(|s| s.screenshots = Some(Screenshots { every: Duration::ZERO })), Fault::Screenshots),
        (
            with(|s| (s.video, s.screenshots) = (None, Some(Screenshots { every: MINUTE }))),
            Fault::Screenshots,
        ),
        (with(|s| s.passthrough = Some(PassthroughSource::default())), Fault::Passthrough),
        (targets(&["http://a/live/1"]), Fault::Targets),
        (targets(&["rtmp://a"]), Fault::Targets),
        (targets(&["rtmp:///live"]), Fault::Targets),
        (targets(&["rtmp://a/live/1 2"]), Fault::Targets),
        (targets(&["rtmp://a/live/1", "rtmp://a/live/1"]), Fault::Targets),
    ];
    for (result, fault) in rows {
        assert_eq!(result, Err(Reject::SpecInvalid(fault)));
    }
    assert_eq!(targets(&["rtmp://a/live/1", "rtmps://a:443/live/1?key=2"]), Ok(()));
    assert_eq!(with(|s| s.layout = Layout::Custom(vec![region(0, 10_000); 25])), Ok(()));
    assert_eq!(logo(|_| ()), Ok(()));
}

#[test]
fn a_recorded_person_whose_tracks_go_out_as_they_are_is_allowed() {
    let spec = |s: &mut EgressSpec| {
        s.recording =
            Some(Recording { names: "{inputName}-{number}".into(), ..Recording::default() });
        s.layout = Layout::Single { identity: Some("ada".into()) };
        s.passthrough = Some(PassthroughSource { source: Source::ScreenShare, alone: true });
    };
    assert_eq!(with(spec), Ok(()));
}

/// Specs are in the log and in rows: what earlier programs wrote must be read.
#[test]
fn specs_from_before_there_were_recordings_are_read() {
    let video = Some(VideoSpec::default());
    let (audio, canvas) = (AudioSpec::default(), Canvas::default());
    let target = vec![Target { url: "rtmp://a/live/1".into() }];
    let layouts = [
        Layout::Grid,
        Layout::Speaker,
        Layout::Screen,
        Layout::Single { identity: Some("ada".into()) },
        Layout::Custom(vec![region(0, 10_000)]),
    ];
    for layout in layouts {
        let around = (canvas.background, canvas.names, &canvas.watermark);
        let before = (&layout, &video, &audio, around, &target);
        // Something follows in every row and command.
        let bytes = postcard::to_vec(&(before, 7_u8)).unwrap();
        let (canvas, targets) = (canvas.clone(), target.clone());
        let spec = EgressSpec { layout, video, audio, canvas, targets, ..EgressSpec::default() };
        assert_eq!(postcard::from_bytes(&bytes), Ok((spec.clone(), 7_u8)));
        let bytes = postcard::to_vec(&spec).unwrap();
        assert_eq!(postcard::from_bytes(&bytes), Ok(spec));
    }
}

/// Programs from before there were images on the canvas share a log with this one while nodes are
/// replaced.
#[test]
fn a_spec_is_written_as_before_unless_its_canvas_has_pictures() {
    let mut spec = EgressSpec::default();
    let first = |spec: &EgressSpec| postcard::to_vec(spec).unwrap()[0];
    assert_eq!(first(&spec), 5);
    spec.canvas.backdrop = Some("hall.jpg".into());
    assert_eq!(first(&spec), 6);
    for spec in [EgressSpec { joins_show: true, ..spec.clone() }, spec] {
        let bytes = postcard::to_vec(&spec).unwrap();
        assert_eq!(postcard::from_bytes(&bytes), Ok(spec));
    }
}

#[test]
fn names_of_streams_are_fit_for_urls_and_files() {
    let is_good = |name: &str| check::stream(&name.into()).is_ok();
    assert!(is_good("a.b-c_1") && is_good(&"x".repeat(128)));
    let long: String = "x".repeat(129);
    for name in ["", "..", ".a", "a/b", "a b", "\u{e4}", "a?b", long.as_str()] {
        assert!(!is_good(name), "{name:?}");
    }
}
