//! Programs and their tables.

use proto::media::MediaKind;

use super::{
    Outcome,
    muxer::{AAC, AUDIO, Entry, H264, MAP, Muxer, adts, pat, pmt, sized_pes},
};
use crate::ts::{Demuxer, DroppedTrack, Losses, TsError, program::PAT_PID, section::checksum};

#[test]
fn the_checksum_is_that_of_mpeg_2() {
    assert_eq!(checksum(b"123456789"), 0x0376_E6E7);
}

#[test]
fn a_map_may_span_packets_and_end_where_the_next_begins() {
    let descriptors = [&[0x80, 200][..], &[7; 200]].concat();
    let map = pmt(1, &[(0x86, 0x200, &descriptors), H264]);
    let (first, rest) = map.split_at(183);
    let pointer = u8::try_from(rest.len()).unwrap();

    let mut muxer = Muxer::default();
    muxer.table(PAT_PID, &pat(&[(0, 0x10), (1, MAP)]));
    muxer.table(MAP, first);
    muxer.packet(MAP, true, &[&[pointer][..], rest, &map[..20]].concat());
    muxer.frames(0..2);
    assert_eq!(Outcome::of(&muxer.bytes()).video(), [0, 1]);
}

#[test]
fn a_damaged_map_is_ignored_and_counted() {
    let mut damaged = pmt(1, &[H264]);
    damaged[14] ^= 4;

    let mut muxer = Muxer::with(&[H264]);
    muxer.frames(0..2);
    muxer.table(MAP, &damaged);
    muxer.frames(2..4);

    let outcome = Outcome::of(&muxer.bytes());
    assert_eq!(outcome.video(), [0, 1, 2, 3]);
    assert_eq!(outcome.losses, Losses { bad_tables: 1, ..Losses::default() });
}

#[test]
fn a_wrong_checksum_is_believed_when_it_is_repeated() {
    let mut map = pmt(1, &[H264]);
    *map.last_mut().unwrap() ^= 1;

    let mut muxer = Muxer::with(&[]);
    muxer.table(MAP, &map);
    muxer.frames(0..5);
    muxer.table(MAP, &map);
    muxer.frames(5..7);
    assert_eq!(Outcome::of(&muxer.bytes()).video(), [5, 6]);
}

#[test]
fn a_new_map_adds_a_track_without_disturbing_the_other() {
    let mut muxer = Muxer::with(&[H264]);
    muxer.frames(0..2);
    muxer.table(MAP, &pmt(1, &[H264, AAC]));
    muxer.write(AUDIO, &sized_pes(0, &adts(9, 50)));
    muxer.frames(2..4);

    let outcome = Outcome::of(&muxer.bytes());
    assert_eq!(outcome.video(), [0, 1, 2, 3]);
    assert_eq!(outcome.numbers(MediaKind::Audio), [9]);
    assert_eq!(outcome.losses, Losses::default());
}

#[test]
fn a_program_is_followed_to_its_new_map_and_others_are_ignored() {
    let mut muxer = Muxer::with(&[AAC]);
    muxer.table(PAT_PID, &pat(&[(2, 0x20), (1, 0x20)]));
    muxer.table(0x20, &[pmt(1, &[H264]), pmt(2, &[AAC])].concat());
    muxer.frames(0..2);
    assert_eq!(Outcome::of(&muxer.bytes()).video(), [0, 1]);
}

#[test]
fn a_track_of_another_codec_is_named() {
    let dropped = |entries: &[Entry<'_>]| Outcome::of(&Muxer::with(entries).bytes()).dropped_track;

    assert_eq!(dropped(&[H264, (0x81, AUDIO, &[])]), Some(DroppedTrack::AudioCodec("AC-3")));
    assert_eq!(
        dropped(&[H264, (6, AUDIO, b"\x05\x04Opus\x7F\x02\x80\x06")]),
        Some(DroppedTrack::AudioCodec("multichannel Opus"))
    );
    assert_eq!(dropped(&[H264, (6, AUDIO, &[])]), Some(DroppedTrack::Unnamed));
    assert_eq!(dropped(&[(2, 0x200, &[]), AAC]), Some(DroppedTrack::VideoCodec("MPEG-2")));
    assert_eq!(dropped(&[H264, (0x81, 0x200, &[]), AAC]), None, "the other audio is carried");
    assert_eq!(dropped(&[H264, (6, 0x200, b"\x05\x04KLVA")]), None, "metadata is no track");
}

#[test]
fn a_stream_with_nothing_to_carry_is_refused() {
    let bytes = Muxer::with(&[(2, 0x200, &[]), (0x81, AUDIO, &[])]).bytes();
    assert_eq!(Demuxer::default().handle_input(&bytes), Err(TsError::Codecs));
}
