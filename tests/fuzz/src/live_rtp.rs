//! Fuzz targets for the RTP depacketizer and jitter buffer of mixers and recorders.

use bytes::Bytes;
use live_core::{
    h264,
    media::VideoCodec,
    rtp::{Receiver, ReceiverEvent, SenderClocks},
    worker_protocol::{Packet, SenderClock},
};
use proto::{
    id::TrackKey,
    media::{Codec, Quality, RtpTime, SeqNo},
    time::Instant,
};

const CODECS: [Codec; 6] =
    [Codec::Vp8, Codec::Vp9, Codec::H264, Codec::Av1, Codec::Opus, Codec::OpusRed];

/// Things that one packet brings at most: frames of redundant audio, what was missing, a
/// configuration, a request.
const BROUGHT_MAX: usize = 16;

/// Clocks of ours do not run longer: a thousand years in microseconds.
const NOW_MAX: u64 = 1 << 55;

/// Takes bytes from the front; zeros when they are used up.
fn take<const N: usize>(data: &mut &[u8]) -> [u8; N] {
    let (taken, rest) = data.split_at(N.min(data.len()));
    *data = rest;
    std::array::from_fn(|at| taken.get(at).copied().unwrap_or(0))
}

fn packet(codec: Codec, payload: &[u8]) -> Packet {
    Packet {
        track: TrackKey(1),
        quality: Quality::Low,
        seq: SeqNo(0),
        time: RtpTime(0),
        marker: false,
        codec,
        arrived_us: 0,
        sender_clock: None,
        payload: Bytes::copy_from_slice(payload),
    }
}

/// Payloads of one codec, in order: a byte for the codec, then for each payload flags, its length
/// in two bytes, and itself.
pub fn payloads(mut data: &[u8]) {
    let [codec] = take(&mut data);
    let codec = CODECS[usize::from(codec) % CODECS.len()];
    let (mut receiver, mut clocks) = (Receiver::new(), SenderClocks::new());
    let (mut seq, mut time, mut sent) = (0, 0_u32, 0);
    let mut codec_reported = None;
    while !data.is_empty() {
        let [flags, high, low] = take(&mut data);
        let len = usize::from(u16::from_be_bytes([high, low]) % 1_500).min(data.len());
        let (payload, rest) = data.split_at(len);
        data = rest;
        // Sometimes one is missing, sometimes a frame ends without a marker.
        seq += 1 + u64::from(flags & 0x0E == 0x0E);
        time = time.wrapping_add(u32::from(flags & 0x10 != 0) * 3_000);
        sent += payload.len();
        let mut packet = packet(codec, payload);
        (packet.seq, packet.time, packet.marker) = (SeqNo(seq), RtpTime(time), flags & 1 != 0);
        receiver.push(Instant(0), &mut clocks, &packet);
        // Late enough for nothing to be waited for.
        let now = Instant(10_000_000);
        for received in std::iter::from_fn(|| receiver.poll(now)).take(BROUGHT_MAX) {
            match received {
                ReceiverEvent::Frame { frame, .. } => {
                    assert_eq!(frame.kind, codec.kind());
                    // Sizes in front of units are all that is added.
                    assert!(frame.data.len() <= sent * 9 + 64, "more came out than went in");
                    if codec_reported == Some(VideoCodec::H264) {
                        let nals: usize = h264::nals(&frame.data).map(|nal| nal.len() + 4).sum();
                        assert_eq!(nals, frame.data.len(), "lengths do not fit");
                    }
                }
                ReceiverEvent::Video { config } => codec_reported = Some(config.codec),
                ReceiverEvent::Audio { .. }
                | ReceiverEvent::Lost { .. }
                | ReceiverEvent::NeedKeyframe { .. } => {}
            }
        }
        assert_eq!(receiver.poll(now), None, "one packet brings no end of things");
    }
}

/// Packets in any order, of any time, with any reports: ten bytes for each.
pub fn receiver(mut data: &[u8]) {
    let [codec] = take(&mut data);
    let codec = if codec & 1 == 0 { Codec::Opus } else { Codec::Vp8 };
    let (mut receiver, mut clocks) = (Receiver::new(), SenderClocks::new());
    let (mut now, mut arrived_us) = (Instant(1_000_000), 0_u64);
    let (mut seq, mut time, mut last) = (1_000_000_u64, 0_u32, 0);
    while !data.is_empty() {
        let [kind, step, passed, jump, report, r0, r1, r2, r3, flags] = take(&mut data);
        // Mostly the next packet 20 ms later; sometimes an old one, a jump, or another stream.
        seq = match kind % 16 {
            0 => seq.saturating_sub(u64::from(step)),
            1 => seq.saturating_add(u64::from(step)),
            2 => seq.saturating_add(u64::from(step) << 50),
            3 => u64::from(step),
            _ => seq.saturating_add(1),
        };
        let any = u32::from_be_bytes([r0, r1, r2, r3]);
        time = if jump == 0 { any } else { time.wrapping_add(960) };
        now = Instant(now.0.saturating_add(u64::from(passed) << (kind % 64)).min(NOW_MAX));
        arrived_us = arrived_us.wrapping_add(u64::from(passed) << (jump % 64));
        let head = [0x10, flags & 1, 0, 0, 0x9D, 0x01, 0x2A, 1, 1, 1, 1];
        let mut packet = packet(codec, &head);
        packet.quality = Quality::ALL[usize::from(flags >> 1) % 3];
        (packet.seq, packet.time, packet.marker) = (SeqNo(seq), RtpTime(time), flags & 8 == 0);
        packet.arrived_us = arrived_us;
        packet.sender_clock = (report < 64).then(|| SenderClock {
            wallclock_us: u64::from(any) << (report % 64),
            time: RtpTime(time.wrapping_sub(u32::from(step))),
        });
        receiver.push(now, &mut clocks, &packet);
        if flags & 0x80 != 0 {
            receiver.prefer(Quality::ALL[usize::from(step) % 3]);
            continue;
        }
        while let Some(received) = receiver.poll(now) {
            if let ReceiverEvent::Frame { frame, .. } = received {
                assert!(frame.dts.0 >= last, "time went back");
                last = frame.dts.0;
            }
        }
        assert!(receiver.next_at().is_none_or(|at| at > now), "it wants to be polled for ever");
        assert!((60..=300).contains(&clocks.delay().as_millis()), "{:?}", clocks.delay());
    }
}
