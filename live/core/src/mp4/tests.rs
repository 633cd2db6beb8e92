//! MP4 tests: synthetic streams, with the boxes read back by an independent library.

use std::sync::Arc;

use bytes::Bytes;
use proptest::prelude::*;
use proto::media::MediaKind;
use shiguredo_mp4::{
    Decode, Encode as _,
    boxes::{MfraBox, MoofBox, MoovBox},
};

use super::{
    AUDIO_TRACK, Fragmenter, Index, InterleavedUnit, Interleaver, Mp4Error, Purpose, Tracks,
    VIDEO_TRACK,
    read::{BoxWalker, FileSection, ReadError},
};
use crate::{
    dropped::DropCause,
    media::{AudioCodec, AudioConfig, Frame, Time, Unit, VideoCodec, VideoConfig},
};

/// An `avcC` of constrained baseline, level 3.1.
pub(crate) const AVCC: &[u8] = &[
    1, 0x42, 0xC0, 0x1F, 0xFF, 0xE1, 0, 4, 0x67, 0x42, 0xC0, 0x1F, 1, 0, 4, 0x68, 0xCE, 0x3C, 0x80,
];

pub(crate) fn video_config(width: u32) -> Arc<VideoConfig> {
    let record = Bytes::from_static(AVCC);
    Arc::new(VideoConfig { codec: VideoCodec::H264, record, width, height: 720 })
}

pub(crate) fn audio_config() -> Arc<AudioConfig> {
    let record = Bytes::from_static(&[0x11, 0x90]);
    Arc::new(AudioConfig { codec: AudioCodec::Aac, record, rate_hz: 48_000, channels: 2 })
}

pub(crate) fn tracks(video: bool, audio: bool) -> Tracks {
    Tracks { video: video.then(|| video_config(1280)), audio: audio.then(audio_config) }
}

pub(crate) fn video_frame(us: u64, keyframe: bool) -> Frame {
    let data =
        Bytes::from(vec![if keyframe { 0x65 } else { 0x41 }; if keyframe { 900 } else { 90 }]);
    Frame { kind: MediaKind::Video, dts: Time(us), pts: Time(us), keyframe, data }
}

pub(crate) fn audio_part(us: u64) -> Frame {
    let data = Bytes::from_static(&[0x21; 40]);
    Frame { kind: MediaKind::Audio, dts: Time(us), pts: Time(us), keyframe: true, data }
}

/// Audio and video of `seconds`, as a publisher that counts milliseconds sends them.
pub(crate) fn stream(seconds: u64, fps: u64, gop: u64) -> Vec<Unit> {
    let ms = |us: u64| us / 1_000 * 1_000;
    let video_frames =
        (0..seconds * fps).map(|i| video_frame(ms(i * 1_000_000 / fps), i % gop == 0));
    let audio_frames =
        (0..seconds * 48_000 / 1_024).map(|i| audio_part(ms(i * 1_024_000_000 / 48_000)));
    let mut frames: Vec<Frame> = video_frames.chain(audio_frames).collect();
    frames.sort_by_key(|frame| frame.dts);
    let configs = [Unit::Video(video_config(1280)), Unit::Audio(audio_config())];
    configs.into_iter().chain(frames.into_iter().map(Unit::Frame)).collect()
}

/// Every piece of a file, and where the last whole one ends.
pub(crate) fn pieces(file: &[u8]) -> (Vec<FileSection>, u64, Result<(), ReadError>) {
    let (mut walk, mut pieces) = (BoxWalker::new(file.len() as u64), Vec::new());
    while let Some((at, len)) = walk.wants() {
        let at = usize::try_from(at).unwrap();
        match walk.on_bytes(&file[at..at + len]) {
            Ok(piece) => pieces.extend(piece),
            Err(error) => return (pieces, walk.whole(), Err(error)),
        }
    }
    (pieces, walk.whole(), Ok(()))
}

#[test]
fn the_head_is_what_another_library_writes_and_reads() {
    let head = tracks(true, true).init_segment(1_797_487_057_000).unwrap();
    assert_eq!(head.codecs, "avc1.42c01f,mp4a.40.2");
    let ftyp = usize::from(head.bytes[3]);
    let (moov, _) = MoovBox::decode(&head.bytes[ftyp..]).unwrap();
    assert_eq!(moov.encode_to_vec().unwrap(), &head.bytes[ftyp..]);
    let at = usize::try_from(head.duration_at).unwrap();
    assert_eq!(&head.bytes[at - 8..at - 4], b"mehd");
}

#[test]
fn a_malformed_configuration_is_refused() {
    let mut tracks = tracks(true, false);
    let config =
        VideoConfig { record: Bytes::from_static(&[1, 2, 3]), ..(*video_config(640)).clone() };
    tracks.video = Some(Arc::new(config));
    assert_eq!(tracks.init_segment(0), Err(Mp4Error::Video));
    assert_eq!(Tracks::default().init_segment(0), Err(Mp4Error::Empty));
}

#[test]
fn opus_av1_and_vp9_have_their_names() {
    let opus = b"OpusHead\x01\x02\x38\x01\x80\xBB\0\0\0\0\0";
    let audio = AudioConfig {
        codec: AudioCodec::Opus,
        record: Bytes::from_static(opus),
        ..(*audio_config()).clone()
    };
    let video = |codec, record: &'static [u8]| VideoConfig {
        codec,
        record: Bytes::from_static(record),
        width: 640,
        height: 360,
    };
    for (video, name) in [
        (video(VideoCodec::Av1, &[0x81, 0x04, 0x0C, 0]), "av01.0.04M.08,Opus"),
        (video(VideoCodec::Vp9, &[0, 31, 0x82, 2, 2, 2, 0, 0]), "vp09.00.31.08,Opus"),
        (video(VideoCodec::Vp8, &[]), "vp08.00.00.08,Opus"),
    ] {
        let tracks = Tracks { video: Some(Arc::new(video)), audio: Some(Arc::new(audio.clone())) };
        assert_eq!(tracks.init_segment(0).unwrap().codecs, name);
    }
}

#[test]
fn a_fragment_says_when_each_frame_is_decoded_and_shown() {
    let mut fragmenter = Fragmenter::new(&tracks(true, true), Time(1_000_000));
    // 25 frames a second, of which the second is shown last.
    for (us, shown, keyframe) in [(0, 80, true), (40, 160, false), (80, 120, false)] {
        let mut frame = video_frame(1_000_000 + us * 1_000, keyframe);
        frame.pts = Time(1_000_000 + shown * 1_000);
        fragmenter.push(&frame);
    }
    fragmenter.push(&audio_part(1_000_000));
    fragmenter.push(&audio_part(1_021_000));
    let fragment = fragmenter.cut(Some(&video_frame(1_130_000, true))).unwrap();
    assert!(fragment.independent);

    let (moof, len) = MoofBox::decode(&fragment.bytes).unwrap();
    let [video, audio] = &moof.traf_boxes[..] else { panic!("{moof:?}") };
    assert_eq!((video.tfhd_box.track_id, audio.tfhd_box.track_id), (VIDEO_TRACK, AUDIO_TRACK));
    let run = &video.trun_boxes[0];
    let times: Vec<_> =
        run.samples.iter().map(|s| (s.duration, s.composition_time_offset)).collect();
    let expected = [(3_600, 7_200), (3_600, 10_800), (4_500, 3_600)];
    assert_eq!(times, expected.map(|(lasts, after)| (Some(lasts), Some(after))));
    let first_frame = usize::try_from(run.data_offset.unwrap()).unwrap();
    assert_eq!(first_frame, len + 8, "behind the front of the mdat");
    assert_eq!(fragment.bytes[first_frame], 0x65);
    let first_audio = usize::try_from(audio.trun_boxes[0].data_offset.unwrap()).unwrap();
    assert_eq!(fragment.bytes[first_audio - 1..=first_audio], [0x41, 0x21]);
    assert_eq!(fragment.bytes.len(), first_audio + 80);
}

#[test]
fn the_index_is_what_another_library_reads() {
    let mut index = Index::new(true);
    index.push(0, 700);
    index.push(180_000, u64::from(u32::MAX) + 7);
    let again = Index::read(&index.bytes()).unwrap();
    assert_eq!(again.entries(), index.entries());
    assert!(Index::read(&index.bytes()[..40]).is_none() && Index::len_by(&[0; 16]).is_none());
    let bytes = index.bytes();
    let (mfra, len) = MfraBox::decode(&bytes).unwrap();
    assert_eq!((len, mfra.mfro_box.size as usize), (bytes.len(), bytes.len()));
    assert_eq!(mfra.tfra_boxes[0].entries[1].moof_offset, u64::from(u32::MAX) + 7);
}

#[test]
fn audio_and_video_come_out_in_order_and_begin_with_a_key_frame() {
    let mut feed = Interleaver::default();
    feed.push(Unit::Video(video_config(1280)));
    feed.push(Unit::Audio(audio_config()));
    // Joined in the middle of a GOP; audio comes late.
    let joined = [
        video_frame(0, false),
        audio_part(0),
        video_frame(40_000, true),
        video_frame(80_000, false),
    ];
    let late =
        [audio_part(21_000), audio_part(42_000), audio_part(64_000), video_frame(120_000, false)];
    for frame in joined.into_iter().chain(late) {
        feed.push(Unit::Frame(frame));
    }
    assert_eq!(feed.pop(), Some(InterleavedUnit::Begin(tracks(true, true))));
    feed.finish();
    let order: Vec<u64> = std::iter::from_fn(|| feed.pop())
        .map(|fed| {
            if let InterleavedUnit::Frame(frame) = fed {
                frame.dts.as_ms()
            } else {
                panic!("{fed:?}")
            }
        })
        .collect();
    assert_eq!(order, [40, 42, 64, 80, 120]);
}

#[test]
fn a_configured_kind_that_never_comes_is_left_out() {
    let mut feed = Interleaver::default();
    feed.push(Unit::Video(video_config(1280)));
    feed.push(Unit::Audio(audio_config()));
    let begun = (0..200).find_map(|i| {
        feed.push(Unit::Frame(audio_part(i * 21_333)));
        feed.pop()
    });
    assert_eq!(begun, Some(InterleavedUnit::Begin(tracks(false, true))));
}

/// The number of discontinuities, and the times of all frames in milliseconds.
fn fed(feed: &mut Interleaver) -> (usize, Vec<u64>) {
    let (mut begins, mut times) = (0, Vec::new());
    while let Some(fed) = feed.pop() {
        match fed {
            InterleavedUnit::Begin(_) => begins += 1,
            InterleavedUnit::Frame(frame) => times.push(frame.dts.as_ms()),
        }
    }
    (begins, times)
}

#[test]
fn audio_from_before_the_first_video_is_kept() {
    for (purpose, lead_us, begins) in [
        (Purpose::Files, 2_000_000, 1),
        (Purpose::Segments, 2_000_000, 2),
        (Purpose::Segments, 300_000, 1),
    ] {
        let mut feed = Interleaver::new(purpose);
        let units = stream(6, 25, 25).into_iter().filter(|unit| match unit {
            Unit::Frame(frame) => frame.kind == MediaKind::Audio || frame.dts.0 >= lead_us,
            Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => true,
        });
        let mut units: Vec<Unit> = units.collect();
        // The GOP goes on from before: it begins where the camera does.
        let first = units.iter_mut().find_map(|unit| match unit {
            Unit::Frame(frame) if frame.kind == MediaKind::Video => Some(frame),
            _ => None,
        });
        first.unwrap().keyframe = true;
        let frames = units.len() - 2;
        units.into_iter().for_each(|unit| feed.push(unit));
        feed.finish();
        let (begun, times) = fed(&mut feed);
        assert_eq!((begun, times.len()), (begins, frames), "{purpose:?} {lead_us}");
    }
}

#[test]
fn audio_that_comes_later_than_its_video_is_put_into_its_place() {
    for late_us in [0, 700_000, 1_500_000, 3_500_000] {
        let mut feed = Interleaver::new(Purpose::Segments);
        let came = |unit: &Unit| match unit {
            Unit::Frame(f) if f.kind == MediaKind::Audio => f.dts.0 + late_us,
            Unit::Frame(frame) => frame.dts.0,
            Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => 0,
        };
        let mut units = stream(12, 25, 25);
        let frames = units.len() - 2;
        units.sort_by_key(came);
        units.into_iter().for_each(|unit| feed.push(unit));
        feed.finish();
        let (begins, times) = fed(&mut feed);
        assert_eq!((begins, times.len()), (1, frames), "{late_us} us late");
        assert!(times.is_sorted(), "{late_us} us late");
    }
}

#[test]
fn frames_that_always_come_rarely_are_no_new_beginning_and_a_pause_is_one_for_players_alone() {
    for (times_s, purpose, begins) in [
        (&[0, 6, 12, 18, 24][..], Purpose::Segments, 1),
        (&[0, 1, 2, 12, 13], Purpose::Segments, 2),
        (&[0, 1, 2, 12, 13], Purpose::Files, 1),
    ] {
        let mut feed = Interleaver::new(purpose);
        feed.push(Unit::Video(video_config(1280)));
        times_s.iter().for_each(|s| feed.push(Unit::Frame(video_frame(s * 1_000_000, true))));
        feed.finish();
        assert_eq!(fed(&mut feed), (begins, times_s.iter().map(|s| s * 1_000).collect()));
    }
}

#[test]
fn a_kind_that_stops_leaves_the_segments_but_not_the_file() {
    for (purpose, expected) in [
        (Purpose::Segments, vec![(true, true), (false, true), (true, true)]),
        (Purpose::Files, vec![(true, true)]),
    ] {
        let (mut feed, mut begins) = (Interleaver::new(purpose), Vec::new());
        // No video from the third second to the fifteenth.
        let stopped = 3_000_000..15_000_000;
        for unit in stream(20, 25, 25) {
            match &unit {
                Unit::Frame(f) if f.kind == MediaKind::Video && stopped.contains(&f.dts.0) => {}
                Unit::Frame(_) | Unit::Video(_) | Unit::Audio(_) | Unit::Data(_) => feed.push(unit),
            }
        }
        feed.finish();
        let (mut video, mut audio) = (0, 0);
        while let Some(fed) = feed.pop() {
            match fed {
                InterleavedUnit::Begin(tracks) => {
                    begins.push((tracks.video.is_some(), tracks.audio.is_some()));
                }
                InterleavedUnit::Frame(frame) if frame.kind == MediaKind::Video => video += 1,
                InterleavedUnit::Frame(_) => audio += 1,
            }
        }
        assert_eq!((begins, video), (expected, 8 * 25), "{purpose:?}");
        assert!(audio >= 936, "{audio} of 937 frames of audio: {purpose:?}");
    }
}

#[test]
fn a_configuration_that_is_repeated_for_one_kind_changes_nothing() {
    let mut feed = Interleaver::default();
    for unit in stream(4, 25, 25) {
        if let Unit::Frame(frame) = &unit
            && frame.dts.0 == 2_000_000
        {
            feed.push(Unit::Video(video_config(1280)));
        }
        feed.push(unit);
    }
    feed.finish();
    assert_eq!(fed(&mut feed).0, 1);
}

/// Six seconds with a key frame every two, and a configuration before the first frame at a time.
fn fed_with_change(purpose: Purpose, at_us: u64, config: Unit) -> (Interleaver, usize) {
    let mut units = stream(6, 25, 50);
    let frames = units.len() - 2;
    let at = units.iter().position(|unit| matches!(unit, Unit::Frame(f) if f.dts.0 >= at_us));
    units.insert(at.unwrap(), config);

    let mut feed = Interleaver::new(purpose);
    units.into_iter().for_each(|unit| feed.push(unit));
    feed.finish();
    (feed, frames)
}

#[test]
fn a_file_loses_nothing_when_the_audio_changes_between_key_frames() {
    let mono = Unit::Audio(Arc::new(crate::aac::config(48_000, 1).unwrap()));
    let (mut feed, frames) = fed_with_change(Purpose::Files, 2_500_000, mono);
    let (begins, times) = fed(&mut feed);
    assert_eq!((begins, times.len(), feed.take_dropped().frames), (2, frames, 0));
}

#[test]
fn every_frame_that_is_left_out_is_counted() {
    let mono = Unit::Audio(Arc::new(crate::aac::config(48_000, 1).unwrap()));
    for (purpose, config, cause, count) in [
        (Purpose::Files, Unit::Video(video_config(640)), DropCause::NoKeyframe, 37),
        (Purpose::Segments, mono, DropCause::AudioChange, 70),
    ] {
        let (mut feed, frames) = fed_with_change(purpose, 2_500_000, config);
        let missing = frames - fed(&mut feed).1.len();
        let dropped = feed.take_dropped();
        assert_eq!((dropped.cause, dropped.frames), (Some(cause), missing as u64));
        assert!(missing >= count, "{missing} for {cause:?}");
    }
}

#[test]
fn another_publisher_is_a_new_beginning() {
    let mut feed = Interleaver::default();
    for _ in 0..2 {
        for unit in stream(1, 10, 10) {
            feed.push(unit);
        }
    }
    feed.finish();
    let fed: Vec<InterleavedUnit> = std::iter::from_fn(|| feed.pop()).collect();
    let begins = fed.iter().filter(|fed| matches!(fed, InterleavedUnit::Begin(_))).count();
    assert_eq!((begins, fed.len()), (2, 2 + 2 * (10 + 46)));
}

proptest! {
    #[test]
    fn a_file_cut_anywhere_is_read_up_to_there(cut in 0_usize..40_000) {
        let mut file = tracks(true, true).init_segment(0).unwrap().bytes.to_vec();
        let mut fragmenter = Fragmenter::new(&tracks(true, true), Time(0));
        let mut ends = vec![0, file.len()];
        for unit in stream(8, 25, 25) {
            let Unit::Frame(frame) = unit else { continue };
            if frame.keyframe && frame.kind == MediaKind::Video {
                let fragment = fragmenter.cut(Some(&frame));
                file.extend(fragment.iter().flat_map(|fragment| fragment.bytes.clone()));
                ends.push(file.len());
            }
            fragmenter.push(&frame);
        }
        let cut = cut.min(file.len());
        let (pieces, whole, result) = pieces(&file[..cut]);
        prop_assert_eq!(result, Ok(()));
        let expected = ends.iter().copied().filter(|end| *end <= cut).max().unwrap();
        prop_assert_eq!(whole, expected as u64);
        let fragments = pieces.iter().filter(|piece| matches!(piece, FileSection::Fragment { .. }));
        for (piece, second) in fragments.zip(0..) {
            let FileSection::Fragment { moof, .. } = piece else { unreachable!() };
            let video = moof.tracks()[0];
            prop_assert_eq!((video.begins, video.lasts, video.keyframe), (second * 90_000, 90_000, true));
        }
    }

    #[test]
    fn whatever_stands_in_a_file_is_read_without_a_panic(mut at in prop::collection::vec((0_usize..3_000, any::<u8>()), 0..8)) {
        let mut file = tracks(true, true).init_segment(0).unwrap().bytes.to_vec();
        let mut fragmenter = Fragmenter::new(&tracks(true, true), Time(0));
        stream(1, 25, 25).iter().for_each(|unit| if let Unit::Frame(frame) = unit { fragmenter.push(frame) });
        file.extend(fragmenter.cut(None).unwrap().bytes);
        for (place, value) in at.drain(..) {
            if let Some(byte) = file.get_mut(place) { *byte = value; }
        }
        let _ = pieces(&file);
    }
}
