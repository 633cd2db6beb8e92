//! Audio mixer: decodes all audio inputs and encodes their mix.

use std::collections::{BTreeMap, btree_map::Entry};

use live_core::{
    mix::{AudioClock, AudioMix},
    rtp::SenderClocks,
    worker_protocol::Packet,
};
use proto::{egress::EgressSpec, id::TrackKey, time::Instant};

use super::audio_input::AudioInput;
use crate::{encode::AudioEncoders, pipe::NodeSender};

/// Samples that are mixed at once: 10 ms.
const BLOCK: usize = 480;

pub(super) struct AudioMixer {
    microphones: BTreeMap<TrackKey, AudioInput>,
    audio: AudioMix,
    samples: AudioClock,
    encoders: AudioEncoders,
}

impl AudioMixer {
    /// Opens the encoders; the timeline began at `began`.
    pub(super) fn start(
        spec: &EgressSpec,
        began: Instant,
        out: NodeSender,
    ) -> anyhow::Result<Self> {
        Ok(Self {
            microphones: BTreeMap::new(),
            audio: AudioMix::default(),
            samples: AudioClock::new(began, BLOCK as u64),
            encoders: AudioEncoders::start(&spec.audio, spec.audio_coding, out)?,
        })
    }

    /// Enables or disables Opus output.
    pub(super) const fn want_opus(&mut self, wanted: bool) {
        self.encoders.want_opus(wanted);
    }

    pub(super) const fn audio_mut(&mut self) -> &mut AudioMix {
        &mut self.audio
    }

    /// When the next samples are mixed.
    pub(super) fn due_at(&self) -> Instant {
        self.samples.due_at()
    }

    pub(super) fn microphones(&self) -> usize {
        self.microphones.len()
    }

    pub(super) fn loudness(&self, track: TrackKey) -> u32 {
        self.audio.loudness(track)
    }

    pub(super) fn take(&mut self, now: Instant, clocks: &mut SenderClocks, packet: &Packet) {
        let microphone = match self.microphones.entry(packet.track) {
            Entry::Occupied(known) => known.into_mut(),
            Entry::Vacant(free) => match AudioInput::new() {
                Ok(opened) => free.insert(opened),
                Err(error) => return tracing::error!(%error, "cannot open audio decoder"),
            },
        };
        microphone.push(now, clocks, packet);
    }

    /// Nothing more comes of a track.
    pub(super) fn end(&mut self, track: TrackKey) {
        self.microphones.remove(&track);
        self.audio.end(track);
    }

    /// Decodes incoming audio and mixes the blocks that are due. While `is_early` (before the first
    /// video frame), the mix is not sent.
    pub(super) fn mix(
        &mut self,
        now: Instant,
        is_early: bool,
        lost: &mut u32,
    ) -> anyhow::Result<()> {
        let audio = &mut self.audio;
        for (track, microphone) in &mut self.microphones {
            microphone.run(now, &self.samples, lost, |at, samples| audio.push(*track, at, samples));
        }
        while let Some(first) = self.samples.take(now) {
            let mut block = [[0.0; 2]; BLOCK];
            self.audio.mix(i64::try_from(first).unwrap_or(i64::MAX), &mut block);
            if is_early {
                continue;
            }
            let unread = self.encoders.encode(first, &block)?;
            if unread > 0 {
                tracing::warn!(unread, "node does not read output; dropping audio");
            }
        }
        Ok(())
    }

    /// Sends what is in the encoders.
    pub(super) fn finish(self) -> anyhow::Result<()> {
        self.encoders.finish()
    }
}
