//! Access units, wherever PES packets and segments cut them and whichever have timestamps.

use proto::media::MediaKind;

use super::{
    Outcome,
    muxer::{
        AAC, AUDIO, FRAME_TICKS, H264, IDR, INTER, Muxer, SETS, VIDEO, adts, from_bits, pes,
        picture, sized_pes,
    },
};
use crate::{
    h264,
    ts::{Demuxer, Losses},
};

const DELIMITER: [u8; 6] = [0, 0, 0, 1, 9, 0xF0];
const PPS: [u8; 8] = [0, 0, 0, 1, 0x68, 0xCE, 0x3C, 0x80];
/// The beginning of a slice that is not the first of its picture.
const LATER_SLICE: [u8; 2] = [0x41, 0x46];

fn at_frame(number: u64) -> Option<(u64, u64)> {
    Some((number * FRAME_TICKS, number * FRAME_TICKS))
}

/// When the frames are decoded and shown, in frame periods from the first one's decoding.
fn times(outcome: &Outcome) -> Vec<(u64, u64)> {
    let frames = outcome.frames(MediaKind::Video);
    let periods = |at: crate::media::Time| (at.since(frames[0].dts) + 1_000) / 40_000;
    frames.iter().map(|frame| (periods(frame.dts), periods(frame.pts))).collect()
}

/// The sets of Main profile with fields and an order count of four bits.
fn interlaced_sets() -> Vec<u8> {
    let sps = from_bits("1 1 1 1 011 0 00100 010 0 0 1 0 0 1");
    [&[0, 0, 0, 1, 0x67, 77, 0x40, 30][..], &sps, &PPS].concat()
}

/// A slice for [`interlaced_sets`]. `structure` has the flags of a field and of its parity.
fn slice(is_idr: bool, frame_number: u8, structure: &str, order: u8) -> Vec<u8> {
    let (header, idr_id) = if is_idr { (0x65, "1") } else { (0x41, "") };
    let bits = from_bits(&format!("1 1 1 {frame_number:04b} {structure} {idr_id} {order:04b} 1"));
    [&DELIMITER[..], &[0, 0, 1, header], &bits, &[0x80]].concat()
}

/// The pictures that come out before the end of the stream, if so many frame periods of audio
/// follow.
fn pictures_before_the_end(muxer: &mut Muxer, periods: u64) -> Vec<u8> {
    for number in 0..periods {
        muxer.write(AUDIO, &sized_pes(number * FRAME_TICKS, &adts(0, 9)));
    }
    let mut demuxer = Demuxer::default();
    demuxer.handle_input(&muxer.bytes()).unwrap();
    let demuxed = std::iter::from_fn(|| demuxer.poll()).collect();
    Outcome { demuxed, losses: demuxer.take_losses(), dropped_track: None }.video()
}

#[test]
fn the_last_picture_before_a_pause_comes_out_after_a_second_of_audio() {
    for (periods, expected) in [(24, &[0][..]), (27, &[0, 1]), (90, &[0, 1])] {
        let mut muxer = Muxer::with(&[H264, AAC]);
        muxer.frames(0..2);
        assert_eq!(pictures_before_the_end(&mut muxer, periods), expected);

        muxer.frames(2..4);
        let outcome = Outcome::of(&muxer.bytes());
        assert_eq!(times(&outcome), [(0, 0), (1, 1), (2, 2), (3, 3)]);
        assert_eq!(outcome.losses, Losses::default());
    }
}

#[test]
fn a_picture_that_fills_its_last_packet_waits_for_three_seconds_of_audio() {
    for (periods, expected) in [(70, &[][..]), (80, &[0])] {
        let mut muxer = Muxer::with(&[H264, AAC]);
        muxer.write(VIDEO, &pes(at_frame(0), &picture(&SETS, IDR, 0, 400))[..368]);
        assert_eq!(pictures_before_the_end(&mut muxer, periods), expected);
    }
}

#[test]
fn a_picture_whose_end_may_be_outstanding_waits_through_a_pause() {
    let [first, second] = [picture(&SETS, IDR, 0, 9), picture(&DELIMITER, INTER, 1, 400)];

    let mut unfinished = Muxer::with(&[H264, AAC]);
    unfinished.video(0, &first);
    unfinished.write(VIDEO, &sized_pes(FRAME_TICKS, &second)[..184]);
    assert_eq!(pictures_before_the_end(&mut unfinished, 90), [0]);

    let stream = [first, second, picture(&DELIMITER, INTER, 2, 400)].concat();
    let mut cut_anywhere = Muxer::with(&[H264, AAC]);
    for (number, part) in (0..).zip([0..45, 45..300, 300..700]) {
        cut_anywhere.video(number, &stream[part]);
    }
    assert_eq!(pictures_before_the_end(&mut cut_anywhere, 90), [0, 1]);
}

#[test]
fn frames_are_the_same_wherever_their_packets_are_cut() {
    for delimiter in [&DELIMITER[..], &[]] {
        // The second frame has a parameter set between its slices.
        let units = [
            picture(&[delimiter, &SETS].concat(), IDR, 0, 9),
            [picture(delimiter, INTER, 1, 9), picture(&PPS, LATER_SLICE, 1, 9)].concat(),
            picture(&[delimiter, &PPS].concat(), INTER, 2, 9),
            picture(delimiter, INTER, 3, 9),
        ];
        let mut aligned = Muxer::with(&[H264]);
        (0..).zip(&units).for_each(|(number, unit)| aligned.video(number, unit));
        let expected = Outcome::of(&aligned.bytes());
        assert_eq!(expected.video(), [0, 1, 2, 3]);

        let stream = units.concat();
        let starts: Vec<usize> = (0..units.len()).map(|at| units[..at].concat().len()).collect();
        for len in 1..stream.len() {
            let mut muxer = Muxer::with(&[H264]);
            for (index, part) in stream.chunks(len).enumerate() {
                let first = (0..).zip(&starts).find(|(_, start)| *start / len == index);
                muxer.write(VIDEO, &pes(first.and_then(|(number, _)| at_frame(number)), part));
            }
            let outcome = Outcome::of(&muxer.bytes());
            assert_eq!(outcome.demuxed, expected.demuxed, "packets of {len} bytes");
            assert_eq!(outcome.losses, Losses::default());
        }
    }
}

#[test]
fn a_frame_and_its_packet_may_go_on_in_the_next_segment() {
    let mut muxer = Muxer::with(&[H264]);
    muxer.write(VIDEO, &sized_pes(0, &picture(&SETS, IDR, 0, 400)));
    muxer.frames(1..3);

    let mut demuxer = Demuxer::default();
    for packet in &muxer.packets {
        demuxer.handle_input(packet).unwrap();
        demuxer.end_segment().unwrap();
    }
    assert_eq!(Outcome::at_end(&mut demuxer).demuxed, Outcome::of(&muxer.bytes()).demuxed);
}

#[test]
fn a_frame_leaves_with_the_delimiter_behind_it_which_may_end_its_own_packet() {
    let mut muxer = Muxer::with(&[H264]);
    muxer.video(0, &[&picture(&SETS, IDR, 0, 9)[..], &DELIMITER].concat());
    muxer.video(7, &[&picture(&[], INTER, 7, 9)[..], &DELIMITER].concat());

    let mut demuxer = Demuxer::default();
    demuxer.handle_input(&muxer.bytes()).unwrap();
    let demuxed = std::iter::from_fn(|| demuxer.poll()).collect();
    let outcome = Outcome { demuxed, losses: Losses::default(), dropped_track: None };
    assert_eq!(times(&outcome), [(0, 0), (7, 7)]);
}

#[test]
fn a_picture_without_its_first_slice_is_no_key_frame() {
    let mut muxer = Muxer::with(&[H264]);
    muxer.video(0, &picture(&SETS, [0x65, 0x42], 0, 9));
    muxer.frames(1..6);
    let outcome = Outcome::of(&muxer.bytes());
    assert_eq!((outcome.video(), outcome.losses.gaps), (vec![5], 0));
}

#[test]
fn a_picture_without_its_first_slice_is_a_gap_within_a_stream() {
    let mut muxer = Muxer::with(&[H264]);
    muxer.frames(0..2);
    muxer.video(2, &picture(&DELIMITER, LATER_SLICE, 2, 9));
    muxer.video(3, &picture(&DELIMITER, INTER, 3, 9));
    muxer.frames(4..6);
    let outcome = Outcome::of(&muxer.bytes());
    assert_eq!((outcome.video(), outcome.losses.gaps), (vec![0, 1, 5], 1));
}

#[test]
fn a_lone_field_is_not_joined_to_the_next_frame_of_its_number() {
    let bottom = slice(false, 1, "1 1", 3);
    let top = slice(false, 1, "1 0", 4);
    let mut unreferenced = bottom.clone();
    unreferenced[DELIMITER.len() + 3] = h264::SLICE;
    let recovery_point = [0, 0, 1, h264::SEI, 6, 1, 0xC4, 0x80];
    let recovering = [&DELIMITER[..], &recovery_point, &top[DELIMITER.len()..]].concat();

    for (lone, next) in [(&unreferenced, &top), (&bottom, &recovering)] {
        let mut muxer = Muxer::with(&[H264]);
        muxer.video(0, &[interlaced_sets(), slice(true, 0, "0", 0)].concat());
        muxer.video(1, lone);
        muxer.video(2, next);
        assert_eq!(Outcome::of(&muxer.bytes()).frames(MediaKind::Video).len(), 3);
    }
}

#[test]
fn two_fields_are_one_frame_and_a_lone_field_is_one_too() {
    let fields = [
        [interlaced_sets(), slice(true, 0, "1 0", 0)].concat(),
        slice(false, 0, "1 1", 1),
        slice(false, 1, "1 0", 2),
        slice(false, 2, "1 1", 5),
        slice(false, 2, "1 0", 4),
        slice(false, 3, "0", 6),
    ];
    let mut muxer = Muxer::with(&[H264]);
    for (half_periods, field) in [0, 1, 2, 4, 5, 6].into_iter().zip(&fields) {
        let ticks = half_periods * FRAME_TICKS / 2;
        muxer.write(VIDEO, &pes(Some((ticks, ticks)), field));
    }

    let outcome = Outcome::of(&muxer.bytes());
    let frames = outcome.frames(MediaKind::Video);
    let units: Vec<_> = frames.iter().map(|frame| h264::nals(&frame.data).count()).collect();
    assert_eq!(units, [4, 1, 2, 1]);
    assert_eq!(times(&outcome), [(0, 0), (1, 1), (2, 2), (3, 3)]);
}

#[test]
fn frames_without_timestamps_are_shown_in_the_order_of_their_counts() {
    // Two GOPs with B-frames. The count wraps in the first.
    let shown = [0_u8, 3, 1, 2, 6, 4, 5, 9, 7, 8, 10, 13, 11, 12];
    let expected: Vec<_> = (0..).zip(shown.map(|at| u64::from(at) + 1)).collect();
    for counts_per_frame in [2, 1] {
        let mut muxer = Muxer::with(&[H264]);
        for ((dts, pts), at) in expected.iter().zip(shown) {
            let unit = slice(at % 10 == 0, 0, "0", at % 10 * counts_per_frame % 16);
            let sets = if at == 0 { interlaced_sets() } else { Vec::new() };
            let times = [0, 4].contains(dts).then_some((pts * FRAME_TICKS, dts * FRAME_TICKS));
            muxer.write(VIDEO, &pes(times, &[sets, unit].concat()));
        }
        assert_eq!(times(&Outcome::of(&muxer.bytes())), expected);
    }
}
