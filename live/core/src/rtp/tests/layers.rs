//! Tests of simulcast layer switching.

use std::sync::Arc;

use proto::{
    media::{Codec, Quality},
    time::Instant,
};

use super::packet;
use crate::{
    media::VideoConfig,
    rtp::{Receiver, ReceiverEvent, SenderClocks},
    worker_protocol::Packet,
};

/// A publisher with up to three encodings that sends key frames only when it is asked.
#[derive(Default)]
struct Publisher {
    seqs: [u64; 3],
    /// Which encodings are sent.
    sends: Vec<Quality>,
    asked: Vec<Quality>,
    frame: u64,
}

impl Publisher {
    fn frame(&mut self) -> (Instant, Vec<Packet>) {
        self.frame += 1;
        let now = Instant(self.frame * 33_000);
        let time = u32::try_from(self.frame * 2_970).unwrap();
        let packets = self.sends.iter().map(|quality| {
            let seq = &mut self.seqs[quality.index()];
            *seq += 1;
            let mut packet = packet(Codec::Vp8, *seq, time, now.0, self.frame);
            let mut payload = packet.payload.to_vec();
            // Each encoding is twice as wide as the one below.
            payload[8] = 1 << quality.index();
            if *seq > 1 && !self.asked.contains(quality) {
                payload[1] |= 1;
            }
            packet.payload = payload.into();
            packet.quality = *quality;
            packet
        });
        let packets = packets.collect();
        self.asked.clear();
        (now, packets)
    }
}

struct Call {
    publisher: Publisher,
    receiver: Receiver,
    clocks: SenderClocks,
    config: Option<Arc<VideoConfig>>,
    requests: usize,
}

impl Call {
    fn new(sends: &[Quality]) -> Self {
        Self {
            publisher: Publisher { sends: sends.to_vec(), ..Publisher::default() },
            receiver: Receiver::new(),
            clocks: SenderClocks::new(),
            config: None,
            requests: 0,
        }
    }

    /// Sends so many frames; returns how many came out at most one frame apart, and the width of
    /// the last.
    fn run(&mut self, frames: usize) -> (usize, u32) {
        let mut shown = 0;
        for _ in 0..frames {
            let (now, packets) = self.publisher.frame();
            for packet in packets {
                self.receiver.push(now, &mut self.clocks, &packet);
            }
            while let Some(received) = self.receiver.poll(now) {
                match received {
                    ReceiverEvent::Frame { .. } => shown += 1,
                    ReceiverEvent::Video { config } => self.config = Some(config),
                    ReceiverEvent::NeedKeyframe { quality } => {
                        self.requests += 1;
                        self.publisher.asked.push(quality);
                    }
                    ReceiverEvent::Lost { .. } | ReceiverEvent::Audio { .. } => {
                        panic!("{received:?}")
                    }
                }
            }
        }
        (shown, self.config.as_ref().map_or(0, |config| config.width))
    }
}

#[test]
fn the_largest_encoding_that_is_wanted_is_shown() {
    let mut call = Call::new(&Quality::ALL);
    assert_eq!(call.run(30).1, 0x440, "the largest");
    assert_eq!(call.requests, 0, "it began with a key frame");
    call.receiver.prefer(Quality::Low);
    let (shown, width) = call.run(30);
    assert_eq!((call.receiver.quality(), width), (Some(Quality::Low), 0x140));
    assert!(shown >= 30, "the picture does not stop for it: {shown}");
    assert_eq!(call.requests, 1);
    // The node sends no more than that, and later more again.
    call.publisher.sends = vec![Quality::Low];
    assert_eq!(call.run(60), (60, 0x140));
    call.receiver.prefer(Quality::Medium);
    call.publisher.sends = vec![Quality::Low, Quality::Medium];
    let (shown, width) = call.run(30);
    assert!(shown >= 30 && width == 0x240, "{shown} {width:x}");
    assert_eq!(call.requests, 2);
}

#[test]
fn an_encoding_that_ends_is_replaced_and_one_that_is_paused_is_not_asked_for() {
    let mut call = Call::new(&Quality::ALL);
    call.run(30);
    call.publisher.sends = vec![Quality::Low];
    let (shown, width) = call.run(60);
    assert!(shown >= 25 && width == 0x140, "{shown} {width:x}");
    let requests = call.requests;
    call.publisher.sends.clear();
    call.run(300);
    assert_eq!(call.requests, requests);
}
