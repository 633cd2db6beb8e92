//! Tests of H.264 parsing.

use bytes::{Bytes, BytesMut};
use proptest::prelude::*;

use super::{
    Config, PPS, SPS, Sps, annex_b, nal_type, nals, push, read_config, relength, video_config,
};

/// Heads of streams that x264 made of 642x358 pixels at 30 frames a second, and of 1920x1080
/// interlaced 4:2:2 at 10 bits.
const BASELINE: &str = "000000016742c01eda0290bf889b0110000003001000000303c0f162ea0000000168ce0fc8";
const MAIN: &str = "00000001674d401eeca05217f1136022000003000200000300781e2c5b2c0000000168ef8fc8";
const HIGH: &str = "000000016764001eacd940a42fe226c044000003000400000300f03c58b6580000000168ef8fcb";
const INTERLACED: &str =
    "00000001677a0028b6cd94078044fcb80880000003008000001e0f8b16cb0000000168fba3cb22c0";

fn bytes(hex: &str) -> Vec<u8> {
    hex.as_bytes()
        .chunks(2)
        .map(|pair| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap())
        .collect()
}

fn sets(head: &str) -> (Vec<u8>, Vec<u8>) {
    let head = bytes(head);
    let found: Vec<&[u8]> = annex_b(&head).collect();
    let [sps, pps] = found[..] else { panic!("{} NAL units", found.len()) };
    assert_eq!((nal_type(sps), nal_type(pps)), (SPS, PPS));
    (sps.to_vec(), pps.to_vec())
}

#[test]
fn the_size_is_read_from_what_x264_writes() {
    for (head, profile, width, height, reorder_max) in [
        (BASELINE, 66, 642, 358, Some(0)),
        (MAIN, 77, 642, 358, Some(2)),
        (HIGH, 100, 642, 358, Some(2)),
        (INTERLACED, 122, 1920, 1080, Some(2)),
    ] {
        let sps = Sps::read(&sets(head).0).unwrap();
        assert_eq!((sps.profile, sps.width, sps.height), (profile, width, height));
        assert_eq!(sps.reorder_max, reorder_max, "profile {profile}");
    }
    let sps = Sps::read(&sets(INTERLACED).0).unwrap();
    assert_eq!((sps.chroma, sps.luma_bits, sps.chroma_bits), (2, 10, 10));
}

#[test]
fn scaling_lists_order_cycles_and_every_part_of_the_usability_information_are_passed_over() {
    // Put together field by field, since x264 writes neither such lists nor a cycle.
    let set = bytes(
        "6764001fad84628148e0afffffffffffffffea323214802802ddff80020001fa848804\
         d3800000030080000019690c01f4007d400fa003eabdef83b42c590b",
    );
    let sps = Sps::read(&set).unwrap();
    assert_eq!((sps.width, sps.height, sps.reorder_max), (1280, 720, Some(3)));
}

#[test]
fn a_flaw_behind_the_size_loses_no_stream() {
    let (sps, _) = sets(HIGH);
    let with_stray_byte = [&sps[..], &[0x55]].concat();
    let cut_in_its_timing = &sps[..16];
    for (flawed, reorder_max) in [(&with_stray_byte[..], Some(2)), (cut_in_its_timing, None)] {
        let read = Sps::read(flawed).unwrap();
        assert_eq!((read.width, read.height, read.reorder_max), (642, 358, reorder_max));
    }
}

#[test]
fn the_record_is_the_one_ffmpeg_writes() {
    for (head, record) in [
        (
            BASELINE,
            "0142c01effe100196742c01eda0290bf889b0110000003001000000303c0f162ea01000468ce0fc8",
        ),
        (
            HIGH,
            "0164001effe1001b6764001eacd940a42fe226c044000003000400000300f03c58b65801000468ef8fcbfdf8f800",
        ),
    ] {
        let (sps, pps) = sets(head);
        let config = video_config(&sps, &pps).unwrap();
        assert_eq!(config.record[..], bytes(record));
        assert_eq!((config.width, config.height), (642, 358));
        let read = Config::read(&config.record).unwrap();
        assert_eq!(
            (read.length_bytes, &read.sps[0][..], &read.pps[0][..]),
            (4, &sps[..], &pps[..])
        );
        assert_eq!(read_config(config.record.clone()), Some(config));
    }
}

#[test]
fn a_frame_with_short_lengths_gets_long_ones() {
    assert_eq!(relength(&[0, 2, 65, 1, 0, 1, 65], 2)[..], [0, 0, 0, 2, 65, 1, 0, 0, 0, 1, 65]);
}

#[test]
fn a_length_beyond_the_frame_ends_it() {
    assert_eq!(nals(&[0, 0, 0, 1, 65, 0, 0, 0, 9, 65]).collect::<Vec<_>>(), [&[65]]);
}

proptest! {
    #[test]
    fn nal_units_survive_both_framings(
        units in prop::collection::vec(prop::collection::vec(1_u8.., 1..40), 0..8),
    ) {
        let (mut frame, mut stream) = (BytesMut::new(), Vec::new());
        for unit in &units {
            push(&mut frame, unit);
            stream.extend_from_slice(&[0, 0, 0, 1]);
            stream.extend_from_slice(unit);
        }
        prop_assert_eq!(nals(&frame).collect::<Vec<_>>(), units.clone());
        prop_assert_eq!(annex_b(&stream).collect::<Vec<_>>(), units);
    }

    #[test]
    fn no_bytes_upset_the_readers(mut data in prop::collection::vec(any::<u8>(), 0..200)) {
        let _ = read_config(Bytes::from(data.clone()));
        if let Some(first) = data.first_mut() {
            *first = SPS;
        }
        let _ = Sps::read(&data);
    }
}
