//! Audio input: from one track's RTP packets to samples on the mix's timeline.

use live_core::{
    mix::{AudioClock, Sample},
    rtp::{Receiver, ReceiverEvent, SenderClocks},
    worker_protocol::Packet,
};
use proto::time::Instant;

use crate::decode::AudioDecoder;

/// One audio track of the mix.
pub(crate) struct AudioInput {
    receiver: Receiver,
    decoder: AudioDecoder,
}

impl AudioInput {
    /// Opens a decoder.
    pub(crate) fn new() -> anyhow::Result<Self> {
        Ok(Self { receiver: Receiver::new(), decoder: AudioDecoder::new()? })
    }

    /// Takes a packet.
    pub(crate) fn push(&mut self, now: Instant, clocks: &mut SenderClocks, packet: &Packet) {
        self.receiver.push(now, clocks, packet);
    }

    /// Decodes what has come and gives it to `hear`, with its place on the timeline; `lost` counts
    /// packets.
    pub(crate) fn run(
        &mut self,
        now: Instant,
        timeline: &AudioClock,
        lost: &mut u32,
        mut hear: impl FnMut(i64, &[Sample]),
    ) {
        while let Some(received) = self.receiver.poll(now) {
            match received {
                ReceiverEvent::Frame { frame, play_at } => {
                    self.decoder.decode(&frame.data, timeline.position(play_at), &mut hear);
                }
                ReceiverEvent::Lost { packets } => {
                    *lost += packets;
                    self.decoder.lose(packets);
                }
                ReceiverEvent::Audio { .. }
                | ReceiverEvent::Video { .. }
                | ReceiverEvent::NeedKeyframe { .. } => {}
            }
        }
    }
}
