//! Tests of reordering, duplication and loss, with frames of all sizes.

use std::collections::BTreeSet;

use bytes::{Bytes, BytesMut};
use proptest::prelude::*;
use proto::{
    id::TrackKey,
    media::{Codec, MediaKind, Quality},
    time::Instant,
};

use crate::{
    h264,
    media::{Frame, Time, Unit, VideoCodec, VideoConfig},
    rtp::{Packetizer, Receiver, ReceiverEvent, SenderClocks},
    worker_protocol::Packet,
};

/// Parameter sets of 642x358 pixels by x264.
const SPS: [u8; 23] = [
    0x67, 0x42, 0xC0, 0x1E, 0xDA, 0x02, 0x90, 0xBF, 0x88, 0x9B, 0x01, 0x10, 0x00, 0x00, 0x03, 0x00,
    0x10, 0x00, 0x00, 0x03, 0x03, 0xC0, 0xF1,
];
const PPS: [u8; 4] = [0x68, 0xCE, 0x0F, 0xC8];

fn config(codec: Codec) -> VideoConfig {
    if codec == Codec::H264 {
        return h264::video_config(&SPS, &PPS).unwrap();
    }
    VideoConfig { codec: VideoCodec::Vp8, record: Bytes::new(), width: 320, height: 180 }
}

/// A frame of about `len` bytes; every tenth is a key frame. No two are equal, however short.
fn frame(codec: Codec, number: u64, len: usize) -> Frame {
    let keyframe = number.is_multiple_of(10);
    let body: Vec<u8> = (number..).map(|byte| (byte % 251) as u8).take(len + 1).collect();
    let data = if codec == Codec::H264 {
        let mut data = BytesMut::new();
        let head = [if keyframe { 0x65 } else { 0x41 }, 0x88];
        h264::push(&mut data, &[&head[..], &body].concat());
        // A second slice.
        h264::push(&mut data, &[head[0], 0x08, 1, 2, 3]);
        data.freeze()
    } else {
        let head = [u8::from(!keyframe), 0, 0, 0x9D, 0x01, 0x2A, 0x40, 0x01, 0xB4, 0x00];
        Bytes::from([&head[..], &body].concat())
    };
    let time = Time::from_ms(number * 33);
    Frame { kind: MediaKind::Video, dts: time, pts: time, keyframe, data }
}

fn packets(codec: Codec, frames: &[Frame]) -> Vec<Packet> {
    let mut packetizer = Packetizer::new(MediaKind::Video);
    let mut packed = Vec::new();
    packetizer.push(&Unit::Video(config(codec).into()), &mut packed);
    for frame in frames {
        packetizer.push(&Unit::Frame(frame.clone()), &mut packed);
    }
    let packet = |packed: crate::rtp::PacketizedPayload| {
        assert!(packed.payload.len() <= 1_200);
        Packet {
            track: TrackKey(1),
            quality: Quality::Low,
            seq: packed.seq,
            time: packed.time,
            marker: packed.marker,
            codec: packed.codec,
            arrived_us: packed.pts.0,
            sender_clock: None,
            payload: Bytes::from_owner(packed.payload),
        }
    };
    packed.into_iter().map(packet).collect()
}

/// What happens to each packet: lost, twice, and how many packets later it comes.
type Fate = (bool, bool, usize);

fn fates(loss: f64) -> impl Strategy<Value = Vec<Fate>> {
    let fate = (prop::bool::weighted(loss), prop::bool::weighted(0.1), 0..4_usize);
    prop::collection::vec(fate, 64)
}

/// What comes out in the end.
fn receive(packets: &[Packet], fates: &[Fate]) -> (Vec<ReceiverEvent>, usize) {
    let mut sent: Vec<(usize, &Packet)> = Vec::new();
    let mut lost = 0;
    for (number, packet) in packets.iter().enumerate() {
        let (is_lost, twice, later) = fates[number % fates.len()];
        // The first packet must arrive first: the receiver cannot know of an earlier one.
        let later = if number == 0 { 0 } else { later + 1 };
        if is_lost && number > 0 {
            lost += 1;
            continue;
        }
        sent.extend((0..=usize::from(twice)).map(|again| (number + later + 2 * again, packet)));
    }
    sent.sort_by_key(|(place, _)| *place);
    let (mut receiver, mut clocks) = (Receiver::new(), SenderClocks::new());
    let mut out = Vec::new();
    let mut now = Instant(0);
    for (_, packet) in sent {
        now = now.max(Instant(packet.arrived_us));
        receiver.push(now, &mut clocks, packet);
        out.extend(std::iter::from_fn(|| receiver.poll(now)));
    }
    now = Instant(now.0 + 400_000);
    out.extend(std::iter::from_fn(|| receiver.poll(now)));
    (out, lost)
}

fn codecs() -> impl Strategy<Value = Codec> {
    prop_oneof![Just(Codec::H264), Just(Codec::Vp8)]
}

proptest! {
    #[test]
    fn every_frame_comes_back_as_it_was_and_in_order(
        codec in codecs(),
        lens in prop::collection::vec(0..5_000_usize, 1..40),
        fates in fates(0.0),
    ) {
        let frames: Vec<Frame> = (0..).zip(lens).map(|(n, len)| frame(codec, n, len)).collect();
        let (received, _) = receive(&packets(codec, &frames), &fates);
        let expected = config(codec);
        let Some(ReceiverEvent::Video { config }) = received.first() else {
            panic!("{:?}", received.first());
        };
        prop_assert_eq!(&**config, &expected);
        let mut got = Vec::new();
        for received in &received[1..] {
            let ReceiverEvent::Frame { frame, .. } = received else { panic!("{received:?}") };
            got.push((frame.keyframe, frame.data.clone()));
        }
        let sent: Vec<_> = frames.into_iter().map(|frame| (frame.keyframe, frame.data)).collect();
        prop_assert_eq!(got, sent);
    }

    #[test]
    fn what_comes_after_a_loss_can_be_decoded(
        codec in codecs(),
        lens in prop::collection::vec(0..5_000_usize, 30..60),
        fates in fates(0.05),
    ) {
        let frames: Vec<Frame> = (0..).zip(lens).map(|(n, len)| frame(codec, n, len)).collect();
        let (received, lost) = receive(&packets(codec, &frames), &fates);
        let mut expected = None;
        let mut reported = 0;
        let mut asked = BTreeSet::new();
        for received in received {
            match received {
                ReceiverEvent::Frame { frame: got, .. } => {
                    let number = frames.iter().position(|frame| frame.data == got.data).unwrap();
                    prop_assert!(got.keyframe || expected == Some(number), "{number} cannot be decoded");
                    prop_assert!(expected.is_none_or(|expected| number >= expected));
                    expected = Some(number + 1);
                }
                ReceiverEvent::Lost { packets } => reported += packets as usize,
                ReceiverEvent::NeedKeyframe { quality } => {
                    asked.insert(quality);
                }
                ReceiverEvent::Video { .. } | ReceiverEvent::Audio { .. } => {}
            }
        }
        prop_assert!(reported <= lost, "{reported} of {lost}");
    }
}
