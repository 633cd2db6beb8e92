//! Tests of FLV muxing and demuxing.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use proptest::prelude::*;
use proto::media::MediaKind;

use super::{Context, Demuxer, FlvError, Reader, header, metadata, put_tag};
use crate::{
    aac, amf, h264,
    media::{
        AudioCodec, AudioConfig, Demuxed, Frame, LegacyAudio, LegacyCodec, PcmFormat, Time, Unit,
        VideoCodec, VideoConfig,
    },
    orientation::Orientation,
};

const SPS: [u8; 26] = [
    0x67, 0x42, 0xC0, 0x1E, 0xDA, 0x02, 0x90, 0xBF, 0x88, 0x9B, 0x01, 0x10, 0, 0, 3, 0, 0x10, 0, 0,
    3, 3, 0xC0, 0xF1, 0x62, 0xEA, 0,
];
const PPS: [u8; 4] = [0x68, 0xCE, 0x0F, 0xC8];

fn video(codec: VideoCodec) -> VideoConfig {
    match codec {
        VideoCodec::H264 => h264::video_config(&SPS[..25], &PPS).unwrap(),
        VideoCodec::Vp8 => VideoConfig { codec, record: Bytes::new(), width: 0, height: 0 },
        _ => VideoConfig { codec, record: Bytes::from_static(&[7; 9]), width: 0, height: 0 },
    }
}

fn audio(codec: AudioCodec) -> AudioConfig {
    match codec {
        AudioCodec::Aac => aac::config(44_100, 2).unwrap(),
        AudioCodec::Opus => AudioConfig {
            codec,
            record: Bytes::from_static(b"OpusHead\x01\x02\x00\x00\x80\xBB\x00\x00\x00\x00\x00"),
            rate_hz: 48_000,
            channels: 2,
        },
    }
}

fn frame(kind: MediaKind, dts_ms: u64, later_ms: u64, keyframe: bool) -> Unit {
    let data = Bytes::from_static(&[0, 0, 0, 2, 0x41, 0x9A]);
    let (dts, pts) = (Time::from_ms(dts_ms), Time::from_ms(dts_ms + later_ms));
    Unit::Frame(Frame { kind, dts, pts, keyframe, data })
}

fn written(units: &[Unit]) -> BytesMut {
    let mut out = BytesMut::from(&header(true, true)[..]);
    let mut context = Context::default();
    for unit in units {
        context = context.after(unit);
        put_tag(&mut out, unit, context);
    }
    out
}

fn read(parts: &[&[u8]]) -> Vec<Unit> {
    let (mut demuxer, mut units) = (Demuxer::default(), Vec::new());
    for part in parts {
        demuxer.handle_input(part);
        while let Some(unit) = demuxer.poll_unit().unwrap() {
            units.push(unit);
        }
    }
    units
}

fn stream(codec: VideoCodec, audio_part: AudioCodec) -> Vec<Unit> {
    // Only H.264 and HEVC have frames that are shown later than they are decoded.
    let later = if matches!(codec, VideoCodec::H264 | VideoCodec::Hevc) { 66 } else { 0 };
    vec![
        Unit::Video(Arc::new(video(codec))),
        Unit::Audio(Arc::new(audio(audio_part))),
        frame(MediaKind::Video, 0, later, true),
        frame(MediaKind::Audio, 0, 0, true),
        frame(MediaKind::Audio, 21, 0, true),
        frame(MediaKind::Video, 33, 0, false),
    ]
}

#[test]
fn every_codec_is_read_back_as_it_was_written() {
    use AudioCodec::{Aac, Opus};
    use VideoCodec::{Av1, H264, Hevc, Vp8, Vp9};
    for (codec, audio) in [(H264, Aac), (Hevc, Opus), (Av1, Opus), (Vp8, Opus), (Vp9, Aac)] {
        let units = stream(codec, audio);
        assert_eq!(read(&[&written(&units)]), units, "{codec:?} {audio:?}");
    }
}

proptest! {
    #[test]
    fn any_split_of_the_bytes_gives_the_same_units(cuts in prop::collection::vec(0_usize..300, 0..6)) {
        let units = stream(VideoCodec::H264, AudioCodec::Aac);
        let bytes = written(&units);
        let mut cuts: Vec<_> = cuts.into_iter().map(|cut| cut.min(bytes.len())).collect();
        cuts.extend([0, bytes.len()]);
        cuts.sort_unstable();
        let parts: Vec<_> = cuts.windows(2).map(|cut| &bytes[cut[0]..cut[1]]).collect();
        prop_assert_eq!(read(&parts), units);
    }

    #[test]
    fn no_body_upsets_the_reader(
        first in prop::sample::select(vec![0x17_u8, 0xAF, 0x90, 0x91, 0x95, 0x97, 0x80, 0x86, 0x87]),
        rest in prop::collection::vec(any::<u8>(), 0..60),
    ) {
        let body = Bytes::from([vec![first], rest].concat());
        for kind in [MediaKind::Audio, MediaKind::Video] {
            let _ = Reader::default().read(kind, 0, body.clone());
        }
    }
}

#[test]
fn time_goes_on_where_timestamps_wrap() {
    let mut reader = Reader::default();
    let mut at = |timestamp: u32| {
        let body = Bytes::from_static(&[0xAF, 1, 0]);
        match reader.read(MediaKind::Audio, timestamp, body) {
            Ok(Some(Demuxed::Unit(Unit::Frame(frame)))) => frame.dts.as_ms(),
            other => panic!("{other:?}"),
        }
    };
    assert_eq!([at(40), at(20)], [40, 20]);
    assert_eq!([at(2_000_000_000), at(4_000_000_000)], [2_000_000_000, 4_000_000_000]);
    // 2^32 - 1 is followed by 0, and what was a little earlier still comes.
    assert_eq!(
        [at(4_294_967_295), at(9), at(4_294_967_290)],
        [4_294_967_295, 4_294_967_305, 4_294_967_290]
    );
}

/// Reads H.264 from a tag that is not marked as a key frame.
fn unmarked(reader: &mut Reader, timestamp: u32, offset_ms: i32, data: &[u8]) -> Frame {
    let body = [&[0x27_u8, 1][..], &offset_ms.to_be_bytes()[1..], data].concat();
    match reader.read(MediaKind::Video, timestamp, body.into()) {
        Ok(Some(Demuxed::Unit(Unit::Frame(frame)))) => frame,
        other => panic!("{other:?}"),
    }
}

#[test]
fn negative_offsets_keep_the_presentation_times() {
    let mut reader = Reader::default();
    let sent = [(0, 0), (40, 40), (80, -40), (120, 40), (160, -40), (200, -9_000)];
    let times = sent.map(|(timestamp, offset_ms)| {
        let frame = unmarked(&mut reader, timestamp, offset_ms, &[0, 0, 0, 2, 0x41, 0x9A]);
        (frame.dts.as_ms(), frame.pts.as_ms())
    });
    assert_eq!(times, [(0, 0), (40, 80), (40, 40), (80, 160), (120, 120), (160, 200)]);
}

#[test]
fn start_codes_become_lengths() {
    let sent = [0, 0, 0, 1, 9, 0xF0, 0, 0, 1, 0x41, 0x9A];
    let frame = unmarked(&mut Reader::default(), 0, 0, &sent);
    assert_eq!(frame.data[..], [0, 0, 0, 2, 9, 0xF0, 0, 0, 0, 2, 0x41, 0x9A]);
}

#[test]
fn an_idr_picture_is_a_key_frame_whatever_its_tag_says() {
    let mut reader = Reader::default();
    assert!(unmarked(&mut reader, 0, 0, &[0, 0, 0, 2, 0x65, 0x88]).keyframe);
    assert!(!unmarked(&mut reader, 0, 0, &[0, 0, 0, 2, 0x65, 0x08]).keyframe, "a later slice");
}

#[test]
fn hevc_may_have_start_codes_and_unmarked_key_frames() {
    let body = Bytes::from_static(b"\xA3hvc1\0\0\0\x01\x26\x01\xAF");
    let result = Reader::default().read(MediaKind::Video, 0, body);
    let Ok(Some(Demuxed::Unit(Unit::Frame(frame)))) = result else { panic!("no frame") };
    assert_eq!(frame.data[..], [0, 0, 0, 3, 0x26, 1, 0xAF]);
    assert!(frame.keyframe);
}

#[test]
fn one_track_of_several_is_taken() {
    // Many tracks of one codec: 1 is not ours, 0 is.
    let body = [&[0x80 | 0x10 | 6, 0x11][..], b"av01", &[1, 0, 0, 2, 8, 8], &[0, 0, 0, 3, 1, 2, 3]]
        .concat();
    match Reader::default().read(MediaKind::Video, 0, body.into()) {
        Ok(Some(Demuxed::Unit(Unit::Frame(frame)))) => {
            assert_eq!((&frame.data[..], frame.keyframe), (&[1, 2, 3][..], true));
        }
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_nanosecond_offset_moves_the_frame_within_its_millisecond() {
    // 500 000 ns.
    let body = [&[0x97, 2, 7, 0xA1, 0x20, 0x01][..], b"Opus", &[1]].concat();
    match Reader::default().read(MediaKind::Audio, 20, body.into()) {
        Ok(Some(Demuxed::Unit(Unit::Frame(frame)))) => assert_eq!(frame.pts, Time(20_500)),
        other => panic!("{other:?}"),
    }
}

#[test]
fn a_configuration_that_is_said_later_is_announced() {
    let empty = |kind, head: &'static [u8]| {
        Reader::default()
            .read(kind, 0, Bytes::from_static(head))
            .unwrap()
            .and_then(Demuxed::into_unit)
    };
    let Some(Unit::Audio(audio)) = empty(MediaKind::Audio, &[0xAF, 0]) else { panic!("no audio") };
    assert_eq!((audio.codec, audio.record.len()), (AudioCodec::Aac, 0));
    let video = empty(MediaKind::Video, &[0x17, 0, 0, 0, 0]);
    let Some(Unit::Video(video)) = video else { panic!("no video") };
    assert_eq!((video.codec, video.record.len()), (VideoCodec::H264, 0));
}

#[test]
fn a_command_in_an_enhanced_tag_is_no_frame() {
    let command = Bytes::from_static(&[0xD0, 0]);
    assert_eq!(Reader::default().read(MediaKind::Video, 0, command), Ok(None));
}

#[test]
fn metadata_gives_the_size_where_the_codec_does_not() {
    let (ours, audio_part) = (
        VideoConfig { width: 1280, height: 720, ..video(VideoCodec::Hevc) },
        audio(AudioCodec::Opus),
    );
    let mut bytes = BytesMut::from(&header(true, true)[..]);
    bytes.extend_from_slice(&metadata(Some(&ours), Some(&audio_part)));
    let unit = Unit::Video(Arc::new(ours));
    put_tag(&mut bytes, &unit, Context::default().after(&unit));
    assert_eq!(read(&[&bytes]), [unit]);
}

#[test]
fn what_is_not_supported_is_named() {
    let mut reader = Reader::default();
    let speex =
        |reader: &mut Reader| reader.read(MediaKind::Audio, 0, Bytes::from_static(&[0xB2, 0]));
    assert!((0..100).all(|_| speex(&mut reader) == Ok(None)), "there may be video yet");
    assert_eq!(reader.left_out(), Some(FlvError::AudioCodec(11)));
    assert_eq!(speex(&mut reader), Err(FlvError::AudioCodec(11)));
    let announced = reader.read(MediaKind::Video, 0, Bytes::from_static(&[0x17, 0, 0, 0, 0]));
    assert!(announced.unwrap().is_some() && speex(&mut reader) == Ok(None), "video goes on");
    let sorenson = reader.read(MediaKind::Video, 0, Bytes::from_static(&[0x12, 0]));
    assert_eq!(sorenson, Err(FlvError::VideoCodec(2)));
    let mut demuxer = Demuxer::default();
    demuxer.handle_input(b"RIFF");
    assert_eq!(demuxer.poll_unit(), Err(FlvError::NotFlv));
}

fn legacy_audio(reader: &mut Reader, body: &'static [u8]) -> LegacyAudio {
    match reader.read(MediaKind::Audio, 40, Bytes::from_static(body)) {
        Ok(Some(Demuxed::LegacyAudio(audio))) => audio,
        other => panic!("{other:?}"),
    }
}

#[test]
fn g711_and_mp3_come_beside_the_units() {
    let stereo = PcmFormat { rate_hz: 8_000, channels: 2 };
    for (body, codec) in [
        (&b"\x72abc"[..], LegacyCodec::Alaw(PcmFormat::TELEPHONE)),
        (&b"\x83abc"[..], LegacyCodec::Mulaw(stereo)),
        (&b"\x2Fabc"[..], LegacyCodec::Mpeg),
        (&b"\x91.mp3abc"[..], LegacyCodec::Mpeg),
    ] {
        let mut reader = Reader::default();
        let data = Bytes::from_static(b"abc");
        let expected = LegacyAudio { codec, pts: Time::from_ms(40), data };
        assert_eq!(legacy_audio(&mut reader, body), expected);
        assert_eq!(reader.left_out(), None);
    }
}

#[test]
fn metadata_announces_g711_and_gives_its_sample_rate() {
    for (codec_id, stated_hz, is_announced, rate_hz) in [
        (7_u32, 16_000_u32, true, 16_000),
        (7, 8, true, 8_000),
        (2, 44_100, true, 8_000),
        (10, 44_100, false, 8_000),
    ] {
        let fields = [("audiocodecid", codec_id.into()), ("audiosamplerate", stated_hz.into())];
        let script = amf::write_all(&["onMetaData".into(), amf::Value::Map(amf::fields(fields))]);
        let mut reader = Reader::default();

        assert_eq!(reader.read_script(&script).is_some(), is_announced);
        let format = PcmFormat { rate_hz, channels: 1 };
        assert_eq!(legacy_audio(&mut reader, b"\x72abc").codec, LegacyCodec::Alaw(format));
    }
}

#[test]
fn a_rotation_in_the_metadata_is_declared_in_the_frames() {
    let (quarter, none) = (Orientation::from_degrees(90), None);
    for (field, expected) in [
        (("rotate", "90".into()), quarter),
        (("rotation", amf::Value::Number(-270.0)), quarter),
        (("rotate", "0".into()), none),
        (("rotate", "left".into()), none),
    ] {
        let script = ["onMetaData".into(), amf::Value::Map(amf::fields([field]))];
        let mut reader = Reader::default();
        reader.read_script(&amf::write_all(&script));

        let tag = Bytes::from_static(&[0x17, 1, 0, 0, 0, 0, 0, 0, 3, 0x65, 0x88, 0x84]);
        let read = reader.read(MediaKind::Video, 0, tag).unwrap();
        let Some(Demuxed::Unit(Unit::Frame(frame))) = read else { panic!("{read:?}") };
        assert_eq!(Orientation::declared_in(VideoCodec::H264, &frame.data), expected);
    }
}

#[test]
fn a_rotation_that_the_frames_cannot_declare_is_a_fault() {
    let fault = Some(FlvError::Rotation);
    for (fourcc, degrees, expected) in [
        (b"av01", "90", fault),
        (b"vp09", "180", fault),
        (b"av01", "0", None),
        (b"hvc1", "90", None),
    ] {
        let fields = amf::fields([("rotate", degrees.into())]);
        let mut reader = Reader::default();
        reader.read_script(&amf::write_all(&["onMetaData".into(), amf::Value::Map(fields)]));

        let tag = [&[0x91][..], fourcc, &[0, 0, 0, 0, 0, 0, 3, 0x26, 1, 0xAF]].concat();
        assert!(reader.read(MediaKind::Video, 0, tag.into()).unwrap().is_some());
        assert_eq!(reader.left_out(), expected, "{fourcc:?} by {degrees}");
    }
}
