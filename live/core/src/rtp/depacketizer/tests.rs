//! Tests of the RTP depacketizers.

use bytes::Bytes;
use proto::{
    id::TrackKey,
    media::{Codec, Quality, RtpTime, SeqNo},
};

use super::{Config, DepacketizedFrame, Depacketizer};
use crate::{media::VideoCodec, worker_protocol::Packet};

fn bytes(hex: &str) -> Vec<u8> {
    let digits: Vec<u8> = hex.bytes().filter(u8::is_ascii_hexdigit).collect();
    let pair = |pair: &[u8]| u8::from_str_radix(std::str::from_utf8(pair).unwrap(), 16).unwrap();
    digits.chunks(2).map(pair).collect()
}

fn packet(codec: Codec, time: u32, marker: bool, payload: &[u8]) -> Packet {
    Packet {
        track: TrackKey(1),
        quality: Quality::Low,
        seq: SeqNo(0),
        time: RtpTime(time),
        marker,
        codec,
        arrived_us: 0,
        sender_clock: None,
        payload: Bytes::copy_from_slice(payload),
    }
}

/// What comes of payloads of one frame.
fn video_frame(
    unpacker: &mut Depacketizer,
    codec: Codec,
    time: u32,
    payloads: &[&[u8]],
) -> Vec<DepacketizedFrame> {
    let mut out = Vec::new();
    for (number, payload) in (1..).zip(payloads) {
        unpacker.push(&packet(codec, time, number == payloads.len(), payload), &mut out);
    }
    out
}

#[track_caller]
fn one(frames: Vec<DepacketizedFrame>) -> (DepacketizedFrame, crate::media::VideoConfig) {
    let [frame] = &frames[..] else { panic!("{} frames", frames.len()) };
    let Config::Video(config) = &frame.config else { panic!("{frame:?}") };
    (frame.clone(), (**config).clone())
}

/// Heads of key frames that libvpx made of 322x178 pixels, and the records that FFmpeg wrote for
/// them.
const VP9: [(&str, &str); 3] = [
    ("824983420014100b163038241c19700002607fd5f9be8fe7", "01000000000b820202020000"),
    ("92498342000a08058b171c120e0cb80001187fd5f9be87e7", "01000000020ba20202020000"),
    ("a24983420002820162c5870483832e0000727fd1f93c7712", "01000000010b860202020000"),
];

#[test]
fn vp9_is_put_together_and_described_as_others_do() {
    for (head, record) in VP9 {
        let frame = bytes(head);
        let mut unpacker = Depacketizer::new(Codec::Vp9);
        // Picture id of 15 bits, layers and a scalability structure in the first packet.
        let first = [&bytes("aa 8123 00 05 18 0142 00b2 01 04 01")[..], &frame[..10]].concat();
        let second = [&bytes("a4 8123 00 05")[..], &frame[10..]].concat();
        let (unpacked, config) = one(video_frame(&mut unpacker, Codec::Vp9, 7, &[&first, &second]));
        assert!(unpacked.keyframe);
        assert_eq!(unpacked.data, frame);
        assert_eq!((config.codec, config.width, config.height), (VideoCodec::Vp9, 322, 178));
        assert_eq!(config.record, bytes(record));
        // Flexible mode with two references, a frame that needs others.
        let next = bytes("fc 8124 20 03 02 86004092");
        let (unpacked, _) = one(video_frame(&mut unpacker, Codec::Vp9, 8, &[&next]));
        assert!(!unpacked.keyframe);
        assert_eq!(unpacked.data, bytes("86004092"));
    }
}

#[test]
fn spatial_layers_of_vp9_become_a_superframe() {
    let frame = bytes(VP9[0].0);
    let lower = [&bytes("2c 00 05")[..], &frame].concat();
    let upper = bytes("2c 02 05 86004092");
    let mut unpacker = Depacketizer::new(Codec::Vp9);
    let (unpacked, _) = one(video_frame(&mut unpacker, Codec::Vp9, 7, &[&lower, &upper]));
    let index = bytes("d9 18000000 04000000 d9");
    assert_eq!(unpacked.data, [&frame[..], &bytes("86004092"), &index].concat());
}

#[test]
fn av1_gets_sizes_and_the_record_that_others_write() {
    // Sequence headers of libaom (4:4:4 and 4:2:0) and SVT-AV1, with their sizes, and the first
    // bytes of the records FFmpeg wrote.
    for (header, record, size) in [
        ("0a0d200000043d06c4daf92021a004", "81200000", (322, 178)),
        ("0a0b000000043d06c4daf90040", "81000c00", (322, 178)),
        ("0a0b0000002d4cffb3cfbf9004", "81050c00", (1280, 720)),
    ] {
        let header = bytes(header);
        let frame: Vec<u8> = (0..=255).cycle().take(300).collect();
        // As units without sizes: a new sequence; the header behind its length, the frame in three
        // parts.
        let bare = [&[header[0] & !2], &header[2..]].concat();
        let len = u8::try_from(bare.len()).unwrap();
        let first = [&[0x68, len], &bare[..], &[0x30], &frame[..100]].concat();
        let second = [&[0xD0], &frame[100..200]].concat();
        let third = [&[0x90], &frame[200..]].concat();
        let mut unpacker = Depacketizer::new(Codec::Av1);
        let payloads: &[&[u8]] = &[&first, &second, &third];
        let (unpacked, config) = one(video_frame(&mut unpacker, Codec::Av1, 7, payloads));
        assert!(unpacked.keyframe);
        assert_eq!(unpacked.data, [&header[..], &[0x32, 0xAC, 0x02], &frame].concat());
        assert_eq!((config.width, config.height), size);
        assert_eq!(config.record, [&bytes(record)[..], &header].concat());
        let (unpacked, _) = one(video_frame(&mut unpacker, Codec::Av1, 8, &[&[0x10, 0x30, 9, 9]]));
        assert!(!unpacked.keyframe);
        assert_eq!(unpacked.data[..], [0x32, 2, 9, 9]);
        unpacker.lose();
        let lost = video_frame(&mut unpacker, Codec::Av1, 9, &[&[0x10, 0x30, 9, 9]]);
        assert_eq!(lost, [], "nobody knows whether this is all of it");
        assert_eq!(video_frame(&mut unpacker, Codec::Av1, 10, payloads).len(), 1);
    }
}

#[test]
fn a_frame_without_its_first_or_last_part_is_left_out() {
    let key = bytes("10 10 0000 9d012a 4201 b200 0102");
    let mut unpacker = Depacketizer::new(Codec::Vp8);
    let mut out = Vec::new();
    unpacker.push(&packet(Codec::Vp8, 1, false, &key), &mut out);
    unpacker.lose();
    unpacker.push(&packet(Codec::Vp8, 1, true, &[0, 1, 2]), &mut out);
    assert_eq!(out, [], "its middle is missing");
    let (unpacked, config) = one(video_frame(&mut unpacker, Codec::Vp8, 2, &[&key, &[0, 1, 2]]));
    assert_eq!(unpacked.data, [&key[1..], &[1, 2]].concat());
    assert_eq!((config.width, config.height), (322, 178));
    // Without a marker the next frame ends it.
    unpacker.push(&packet(Codec::Vp8, 3, false, &key), &mut out);
    assert_eq!(out, []);
    unpacker.push(&packet(Codec::Vp8, 4, false, &key), &mut out);
    assert_eq!(out.len(), 1);
}

#[test]
fn audio_that_was_lost_comes_with_the_next_packet_if_that_is_redundant() {
    let mut unpacker = Depacketizer::new(Codec::OpusRed);
    let mut out = Vec::new();
    // 960 and 1920 ticks older, of 2 and 1 bytes; then the packet's own.
    let red = |time: u32| {
        let head = |age: u32, len: u32| (0x6F << 24 | 1 << 31 | age << 10 | len).to_be_bytes();
        let tag = u8::try_from(time / 960).unwrap();
        let (old, older) = (tag.wrapping_sub(1), tag.wrapping_sub(2));
        let payload =
            [&head(1920, 2)[..], &head(960, 1), &[0x6F], &[older, older, old, tag, tag]].concat();
        packet(Codec::OpusRed, time, false, &payload)
    };
    unpacker.push(&red(9_600), &mut out);
    unpacker.push(&red(10_560), &mut out);
    unpacker.lose();
    unpacker.push(&red(13_440), &mut out);
    let got: Vec<_> = out.iter().map(|frame| (frame.data.to_vec(), frame.age)).collect();
    let own = |tag| (vec![tag, tag], 0);
    assert_eq!(got, [own(10), own(11), (vec![12, 12], 1920), (vec![13], 960), own(14)]);
}
