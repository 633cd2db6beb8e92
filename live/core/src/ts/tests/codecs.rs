//! Frames, their configurations and their times.

use proto::media::MediaKind;

use super::{
    Outcome,
    muxer::{
        AAC, AUDIO, FRAME_TICKS, H264, IDR, INTER, INTRA, Muxer, SETS, VIDEO, adts, from_bits, pes,
        picture, sized_pes,
    },
};
use crate::{
    h264,
    media::{Demuxed, Frame, LegacyAudio, LegacyCodec, Unit, VideoCodec},
    ts::{Demuxer, DroppedTrack, Losses, TsError, clock::BITS, video::SKIPPED_FRAMES_MAX},
};

/// An H.264 SEI unit with two bytes of user data and then a recovery point.
const RECOVERY_POINT: [u8; 12] = [0, 0, 1, 6, 5, 2, 6, 6, 6, 1, 0xC4, 0x80];
/// The parameter sets that x265 made for 322x182 pixels.
const HEVC_SETS: &[u8] = b"\0\0\x01\x40\x01\x0c\x01\xff\xff\x01\x60\0\0\x03\0\x90\0\0\x03\0\0\x03\
    \0\x3c\x95\x98\x09\0\0\x01\x42\x01\x01\x01\x60\0\0\x03\0\x90\0\0\x03\0\0\x03\0\x3c\xa0\x0a\x48\
    \x0b\x9c\x95\x96\x56\x69\x24\xca\xf0\x16\x80\x80\0\0\x03\0\x80\0\0\x0c\x84\0\0\x01\x44\x01\xc1\
    \x72\xb4\x62\x40";

/// Milliseconds from the first frame to each.
fn times_ms(frames: &[&Frame]) -> Vec<u64> {
    frames.iter().map(|frame| frame.dts.since(frames[0].dts) / 1_000).collect()
}

fn keyframes(outcome: &Outcome) -> Vec<bool> {
    outcome.frames(MediaKind::Video).iter().map(|frame| frame.keyframe).collect()
}

/// Writes access units in decoding order. Each is shown at the time of its number.
fn reordered(muxer: &mut Muxer, pictures: &[(&[u8], [u8; 2], u8)]) {
    for (index, (prefix, slice, number)) in (0_u64..).zip(pictures) {
        let times = (u64::from(number + 10) * FRAME_TICKS, index * FRAME_TICKS);
        muxer.write(VIDEO, &pes(Some(times), &picture(prefix, *slice, *number, 9)));
    }
}

#[test]
fn both_tracks_are_announced_and_parameter_sets_make_the_configuration() {
    let mut muxer = Muxer::with(&[H264, AAC]);
    muxer.video(0, &picture(&[&[0, 0, 0, 1, 9, 0xF0][..], &SETS].concat(), IDR, 0, 500));

    let outcome = Outcome::of(&muxer.bytes());
    let units: Vec<_> = outcome.demuxed.into_iter().filter_map(Demuxed::into_unit).collect();
    let [Unit::Video(video), Unit::Audio(audio), Unit::Video(config), Unit::Frame(frame)] =
        &units[..]
    else {
        panic!("{units:?}")
    };
    assert!(video.record.is_empty() && audio.record.is_empty());
    assert_eq!((config.width, config.height), (642, 358));
    assert_eq!(h264::nals(&frame.data).map(<[u8]>::len).collect::<Vec<_>>(), [25, 4, 502]);
}

#[test]
fn times_go_on_over_the_wrap_whichever_side_comes_first() {
    let end = 1 << BITS;
    let mut muxer = Muxer::with(&[H264, AAC]);
    muxer.write(AUDIO, &sized_pes(0, &[adts(0, 50), adts(1, 50)].concat()));
    muxer.write(VIDEO, &pes(Some((900, end - 1_800)), &picture(&SETS, IDR, 0, 9)));
    muxer.write(VIDEO, &pes(Some((2_700, 1_800)), &picture(&[], INTER, 1, 9)));

    let outcome = Outcome::of(&muxer.bytes());
    let video = outcome.frames(MediaKind::Video);
    let audio = outcome.frames(MediaKind::Audio);
    assert_eq!(times_ms(&[video[0], audio[0], video[1], audio[1]]), [0, 20, 40, 41]);
    assert_eq!(video[0].pts.since(video[0].dts), 30_000);
}

#[test]
fn a_frame_may_be_split_into_pes_packets_and_a_header_into_transport_packets() {
    let first = pes(Some((0, 0)), &SETS);
    let slice = picture(&[], IDR, 0, 100);

    let mut muxer = Muxer::with(&[H264]);
    muxer.packet(VIDEO, true, &first[..5]);
    muxer.packet(VIDEO, false, &first[5..12]);
    muxer.packet(VIDEO, false, &first[12..]);
    muxer.write(VIDEO, &sized_pes(0, &slice[..50]));
    muxer.write(VIDEO, &pes(None, &slice[50..]));
    muxer.frames(1..2);

    let outcome = Outcome::of(&muxer.bytes());
    assert_eq!(outcome.video(), [0, 1]);
    assert_eq!(outcome.frames(MediaKind::Video)[0].data[SETS.len() + 4..], slice[3..]);
    assert_eq!(outcome.losses, Losses::default());
}

#[test]
fn video_begins_at_a_recovery_point_without_the_frames_that_lead_it() {
    let open = [&SETS[..], &RECOVERY_POINT].concat();
    let mut muxer = Muxer::with(&[H264]);
    reordered(
        &mut muxer,
        &[
            (&SETS, INTER, 0),
            (&open, INTRA, 3),
            (&[], INTER, 1),
            (&[], INTER, 4),
            (&open, INTER, 6),
            (&[], INTER, 5),
        ],
    );

    let outcome = Outcome::of(&muxer.bytes());
    assert_eq!(outcome.video(), [3, 4, 6, 5]);
    assert_eq!(keyframes(&outcome), [true, false, true, false]);
    assert_eq!(outcome.losses, Losses { frames_dropped: 2, ..Losses::default() });
}

#[test]
fn an_intra_picture_behind_parameter_sets_is_a_key_frame_unless_the_encoder_marks_them() {
    let mut muxer = Muxer::with(&[H264]);
    reordered(
        &mut muxer,
        &[(&SETS, INTRA, 0), (&[], INTRA, 1), (&SETS, IDR, 2), (&SETS, INTRA, 3)],
    );
    assert_eq!(keyframes(&Outcome::of(&muxer.bytes())), [true, false, true, false]);
}

#[test]
fn video_without_key_frames_is_reported() {
    let mut muxer = Muxer::with(&[H264]);
    for index in 0..u64::from(SKIPPED_FRAMES_MAX) {
        muxer.write(VIDEO, &pes(Some((index, index)), &picture(&[], INTER, 1, 9)));
    }
    assert_eq!(Outcome::of(&muxer.bytes()).dropped_track, Some(DroppedTrack::NoKeyframe));

    muxer.frames(5..6);
    assert_eq!(Outcome::of(&muxer.bytes()).dropped_track, None);
}

#[test]
fn hevc_begins_at_a_clean_random_access_picture_without_its_skipped_leading_pictures() {
    let [trailing, leading, clean] = [1_u8, 8, 21].map(|nal_type| [nal_type << 1, 1]);
    let mut muxer = Muxer::with(&[(0x24, VIDEO, &[])]);
    reordered(
        &mut muxer,
        &[(&[], trailing, 0), (HEVC_SETS, clean, 2), (&[], leading, 1), (&[], trailing, 3)],
    );

    let outcome = Outcome::of(&muxer.bytes());
    let Demuxed::Unit(Unit::Video(config)) = &outcome.demuxed[1] else {
        panic!("no configuration")
    };
    assert_eq!((config.codec, config.width, config.height), (VideoCodec::Hevc, 322, 182));
    assert_eq!(outcome.video(), [2, 3]);
    assert_eq!(keyframes(&outcome), [true, false]);
}

#[test]
fn an_aac_frame_may_span_pes_packets() {
    let audio = [adts(0, 50), adts(1, 50), adts(2, 50)].concat();
    for cut in [58, 60, 80] {
        let mut muxer = Muxer::with(&[AAC]);
        muxer.write(AUDIO, &sized_pes(0, &audio[..cut]));
        muxer.write(AUDIO, &sized_pes(9_000, &audio[cut..]));

        let outcome = Outcome::of(&muxer.bytes());
        assert_eq!(outcome.numbers(MediaKind::Audio), [0, 1, 2]);
        assert_eq!(times_ms(&outcome.frames(MediaKind::Audio)), [0, 21, 100]);
    }
}

#[test]
fn aac_is_found_behind_other_bytes_and_reported_if_it_never_is() {
    let mut muxer = Muxer::with(&[AAC]);
    muxer.write(AUDIO, &sized_pes(0, &[7; 90]));
    assert_eq!(Outcome::of(&muxer.bytes()).dropped_track, Some(DroppedTrack::UnreadableAudio));

    muxer.write(AUDIO, &sized_pes(9_000, &[vec![7; 9], adts(1, 50)].concat()));
    let outcome = Outcome::of(&muxer.bytes());
    assert_eq!(outcome.numbers(MediaKind::Audio), [1]);
    assert_eq!(outcome.dropped_track, None);
}

#[test]
fn aac_that_becomes_unreadable_is_reported_until_it_is_readable_again() {
    let mut muxer = Muxer::with(&[AAC]);
    muxer.write(AUDIO, &sized_pes(0, &adts(0, 50)));
    // The channel configuration 0.
    let mut unreadable = adts(1, 1_024);
    unreadable[3] &= 0x3F;
    muxer.write(AUDIO, &sized_pes(1_920, &unreadable));
    assert_eq!(Outcome::of(&muxer.bytes()).dropped_track, None);

    for _ in 0..crate::ts::audio::SKIPPED_BYTES_MAX / 1_024 {
        muxer.write(AUDIO, &sized_pes(3_840, &unreadable));
    }
    assert_eq!(Outcome::of(&muxer.bytes()).dropped_track, Some(DroppedTrack::UnreadableAudio));

    muxer.write(AUDIO, &sized_pes(9_000, &adts(2, 50)));
    assert_eq!(Outcome::of(&muxer.bytes()).dropped_track, None);
}

#[test]
fn aac_is_found_when_every_pes_packet_is_shorter_than_a_frame() {
    let audio = [adts(0, 50), adts(1, 50), adts(2, 50)].concat();
    let mut muxer = Muxer::with(&[AAC]);
    for (ticks, part) in (0..).zip(audio[10..].chunks(20)) {
        muxer.write(AUDIO, &sized_pes(ticks, part));
    }
    assert_eq!(Outcome::of(&muxer.bytes()).numbers(MediaKind::Audio), [1, 2]);
}

#[test]
fn opus_is_read_behind_its_control_headers() {
    // 20 ms each: one with a trim at its start, one of 300 bytes, and one with an extension.
    let packet = |number: u8, len| [vec![0xF8], vec![0x80 | number; len]].concat();
    let audio = [
        [&[0x7F, 0xF0, 10, 1, 0x38][..], &packet(0, 9)].concat(),
        [&[0x7F, 0xE0, 255, 45][..], &packet(1, 299)].concat(),
        [&[0x7F, 0xE4, 10, 2, 7, 7][..], &packet(2, 9)].concat(),
    ];
    let mut muxer = Muxer::with(&[(6, AUDIO, b"\x05\x04Opus\x7F\x02\x80\x01")]);
    muxer.write(AUDIO, &sized_pes(0, &audio.concat()));

    let outcome = Outcome::of(&muxer.bytes());
    let Demuxed::Unit(Unit::Audio(config)) = &outcome.demuxed[1] else { panic!("no config") };
    let frames = outcome.frames(MediaKind::Audio);
    assert_eq!(config.channels, 1);
    assert_eq!(times_ms(&frames), [0, 20, 40]);
    let packets: Vec<_> = frames.iter().map(|frame| frame.data.to_vec()).collect();
    assert_eq!(packets, [packet(0, 9), packet(1, 299), packet(2, 9)]);
}

#[test]
fn latm_of_version_1_may_have_several_packets_in_a_frame() {
    let record = "00010001 10010000";
    // Version 1 with two subframes and a record of 16 bits, then two packets of one byte.
    let mux = format!("0 1 0 00 11111111 1 000001 0000 000 00 00010000 {record} 000 11111111 0 0");
    let element = from_bits(&format!("{mux} 00000001 10000000 00000001 10000001"));
    let header = [0x56, 0xE0, u8::try_from(element.len()).unwrap()];
    let mut muxer = Muxer::with(&[(0x11, AUDIO, &[])]);
    muxer.write(AUDIO, &sized_pes(0, &[&header[..], &element].concat()));

    let outcome = Outcome::of(&muxer.bytes());
    let Demuxed::Unit(Unit::Audio(config)) = &outcome.demuxed[1] else { panic!("no config") };
    assert_eq!(config.record, from_bits(record));
    assert_eq!(outcome.numbers(MediaKind::Audio), [0, 1]);
    assert_eq!(times_ms(&outcome.frames(MediaKind::Audio)), [0, 21]);
}

#[test]
fn mpeg_audio_is_announced_and_handed_on_as_soon_as_it_is_whole() {
    let mut muxer = Muxer::with(&[(3, AUDIO, &[])]);
    muxer.write(AUDIO, &sized_pes(0, &[7; 400]));

    let mut demuxer = Demuxer::default();
    demuxer.handle_input(&muxer.bytes()).unwrap();
    let announcement = LegacyAudio::announcement(LegacyCodec::Mpeg);
    assert_eq!(demuxer.poll(), Some(Demuxed::LegacyAudio(announcement)));
    let Some(Demuxed::LegacyAudio(audio)) = demuxer.poll() else { panic!("no audio") };
    assert_eq!(audio.data, vec![7_u8; 400]);
}

#[test]
fn packed_audio_begins_when_its_tag_says() {
    let owner = b"com.apple.streaming.transportStreamTimestamp\0";
    let segment = |ticks: u64, audio: &[u8]| {
        let private = [&b"PRIV\0\0\0\x35\0\0"[..], owner, &ticks.to_be_bytes()].concat();
        [&b"ID3\x04\0\0\0\0\0\x3F"[..], &private, audio].concat()
    };
    let audio = [adts(0, 150), adts(1, 150)].concat();

    let mut demuxer = Demuxer::default();
    demuxer.handle_input(&segment(900_000, &audio)).unwrap();
    demuxer.finish().unwrap();
    demuxer.handle_input(&segment(990_000, &audio)).unwrap();
    let outcome = Outcome::at_end(&mut demuxer);
    assert_eq!(times_ms(&outcome.frames(MediaKind::Audio)), [0, 21, 1_000, 1_021]);

    demuxer.handle_input(&segment(0, &[0xFF, 0xFB, 0x90, 0])).unwrap();
    assert_eq!(demuxer.finish(), Err(TsError::PackedCodec), "MP3");
}
