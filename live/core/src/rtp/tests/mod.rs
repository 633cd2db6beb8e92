//! RTP round-trip tests: packetizer, impaired network, receiver.

mod layers;
mod order;
mod sync;
mod timestamps;

use bytes::Bytes;
use proto::{
    id::TrackKey,
    media::{Codec, Quality, RtpTime, SeqNo},
    time::Instant,
};

use super::{Receiver, ReceiverEvent, SenderClocks};
use crate::worker_protocol::{Packet, SenderClock};

/// A packet that holds a whole frame: audio, or a key frame of VP8 of so many pixels, with `tag` at
/// its end.
fn packet(codec: Codec, seq: u64, time: u32, arrived_us: u64, tag: u64) -> Packet {
    let mut payload = match codec {
        Codec::Vp8 => vec![0x10, 0x10, 0, 0, 0x9D, 0x01, 0x2A, 0x40, 0x01, 0xB4, 0x00],
        _ => vec![0xFC],
    };
    payload.extend_from_slice(&tag.to_be_bytes());
    Packet {
        track: TrackKey(1),
        quality: Quality::Low,
        seq: SeqNo(seq),
        time: RtpTime(time),
        marker: codec == Codec::Vp8,
        codec,
        arrived_us,
        sender_clock: None,
        payload: Bytes::from(payload),
    }
}

/// The tag at the end of a frame.
fn tag(data: &[u8]) -> u64 {
    u64::from_be_bytes(*data.last_chunk().unwrap())
}

/// Tags and times of the frames that are ready.
fn frames(receiver: &mut Receiver, now: Instant) -> Vec<(u64, Instant)> {
    let received = std::iter::from_fn(|| receiver.poll(now));
    let frame = |received| match received {
        ReceiverEvent::Frame { frame, play_at } => Some((tag(&frame.data), play_at)),
        _ => None,
    };
    received.filter_map(frame).collect()
}

#[test]
fn silence_of_a_sender_that_saves_bandwidth_is_no_loss() {
    let (mut receiver, mut clocks) = (Receiver::new(), SenderClocks::new());
    let mut lost = Vec::new();
    // Two packets in a row, then 380 ms of nothing.
    for seq in 0..40 {
        let ms = seq / 2 * 400 + seq % 2 * 20;
        let now = Instant(ms * 1_000);
        let time = u32::try_from(ms * 48).unwrap();
        receiver.push(now, &mut clocks, &packet(Codec::Opus, seq, time, now.0, ms));
        while let Some(received) = receiver.poll(now) {
            match received {
                ReceiverEvent::Frame { play_at, .. } => {
                    assert_eq!(play_at, now + clocks.delay(), "it is played in its place");
                }
                ReceiverEvent::Audio { .. } => assert_eq!(seq, 0),
                other => lost.push(other),
            }
        }
    }
    assert_eq!(lost, []);
}

#[test]
fn a_missing_packet_is_waited_for_until_the_next_is_due() {
    let (mut receiver, mut clocks) = (Receiver::new(), SenderClocks::new());
    for seq in [0, 1, 3, 4] {
        let now = Instant(seq * 20_000);
        let time = u32::try_from(seq * 960).unwrap();
        receiver.push(now, &mut clocks, &packet(Codec::Opus, seq, time, now.0, seq));
        let ready = frames(&mut receiver, now).len();
        assert_eq!(ready, usize::from(seq < 2), "{seq}");
    }
    let due = receiver.next_at().unwrap();
    assert_eq!(due, Instant(60_000 + 60_000 - 20_000), "the delay less the time to decode");
    assert_eq!(receiver.poll(Instant(due.0 - 1)), None);
    assert_eq!(receiver.poll(due), Some(ReceiverEvent::Lost { packets: 1 }));
    assert_eq!(frames(&mut receiver, due).len(), 2);
    receiver.push(due, &mut clocks, &packet(Codec::Opus, 2, 1920, due.0, 2));
    assert_eq!(receiver.poll(due), None, "too late is too late");
    assert_eq!(receiver.next_at(), None);
}

#[test]
fn a_stream_that_starts_over_is_followed() {
    let (mut receiver, mut clocks) = (Receiver::new(), SenderClocks::new());
    let mut got = 0;
    // Far back, far ahead, and a little back, as after a change of the sender's stream.
    for (from, time) in [(50_000, 5), (100, 4_000_000_000), (900_000, 77), (899_000, 1_000_000)] {
        for number in 0..100 {
            let now = Instant(got * 20_000);
            let time = u32::try_from(number * 960).unwrap().wrapping_add(time);
            let packet = packet(Codec::Opus, from + number, time, now.0, got);
            receiver.push(now, &mut clocks, &packet);
            for (_, play_at) in frames(&mut receiver, now) {
                assert!(play_at.since(now).as_millis() <= 100, "{play_at:?} at {now:?}");
            }
            got += 1;
        }
        assert!(receiver.next_at().is_none(), "nothing waits after {from}");
    }
}

/// The pair of clocks of a report.
fn clock(wallclock_us: u64, time: u32) -> Option<SenderClock> {
    Some(SenderClock { wallclock_us, time: RtpTime(time) })
}
