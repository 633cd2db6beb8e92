//! Audio encoders: AAC or Opus for the stream, and beside AAC also Opus for WebRTC viewers.

use std::{collections::VecDeque, sync::Arc};

use bytes::Bytes;
use live_core::{
    media::{Frame, Time, Unit},
    mix::{RATE_HZ, Sample},
    rtp::opus_config,
    worker_protocol::FromMixer,
};
use proto::{
    egress::{AudioCoding, AudioSpec},
    media::MediaKind,
};

use super::AacEncoder;
use crate::pipe::NodeSender;

/// Samples in 20 ms of Opus.
const OPUS_SAMPLES: usize = 960;
/// Longest packet libopus makes of them.
const OPUS_BYTES_MAX: usize = 1_275;
/// Opus beyond this is not better for speech and music in two channels.
const OPUS_RATE: i32 = 96_000;
/// Of 10: more costs half as much again and is not heard at this rate.
const OPUS_COMPLEXITY: i32 = 5;

/// Audio that is not yet enough for a frame.
#[derive(Default)]
pub(super) struct SampleBuffer {
    /// Where the first sample lies on the timeline.
    first: u64,
    samples: VecDeque<Sample>,
}

impl SampleBuffer {
    pub(super) fn add(&mut self, first: u64, audio: &[Sample]) {
        // Where the timeline has a gap, what was left before it makes no frame any more.
        if first != self.first + self.samples.len() as u64 {
            self.samples.clear();
        }
        if self.samples.is_empty() {
            self.first = first;
        }
        self.samples.extend(audio);
    }

    /// The next frame's place and audio.
    pub(super) fn take<const N: usize>(&mut self) -> Option<(u64, Vec<Sample>)> {
        let first = self.first;
        self.samples.get(N - 1)?;
        self.first += N as u64;
        Some((first, self.samples.drain(..N).collect()))
    }
}

/// Both encoders.
pub(crate) struct AudioEncoders {
    coding: AudioCoding,
    aac: AacEncoder,
    opus: opus::Encoder,
    for_opus: SampleBuffer,
    wants_opus: bool,
    out: NodeSender,
}

impl AudioEncoders {
    /// Opens the encoders and emits the configuration of the stream's audio.
    pub(crate) fn start(
        spec: &AudioSpec,
        coding: AudioCoding,
        out: NodeSender,
    ) -> anyhow::Result<Self> {
        let aac = AacEncoder::open(spec)?;
        let mut opus =
            opus::Encoder::new(RATE_HZ, opus::Channels::Stereo, opus::Application::Audio)?;
        let opus_rate = match coding {
            AudioCoding::Opus => i32::try_from(spec.bitrate.as_bps())?,
            AudioCoding::Aac | AudioCoding::Omitted => OPUS_RATE,
        };
        opus.set_bitrate(opus::Bitrate::Bits(opus_rate))?;
        opus.set_complexity(OPUS_COMPLEXITY)?;

        let config = match coding {
            AudioCoding::Aac => Some(aac.config().clone()),
            AudioCoding::Opus => Some(opus_config()),
            AudioCoding::Omitted => None,
        };
        if let Some(config) = config {
            out.send(FromMixer::Unit(Unit::Audio(Arc::new(config))));
        }
        Ok(Self { coding, aac, opus, for_opus: SampleBuffer::default(), wants_opus: false, out })
    }

    /// Enables or disables Opus output.
    pub(crate) const fn want_opus(&mut self, wanted: bool) {
        self.wants_opus = wanted;
    }

    /// Takes the audio from `first` on, in samples of the timeline, and sends what makes whole
    /// frames. Returns how many were left out because the node does not read.
    pub(crate) fn encode(&mut self, first: u64, audio: &[Sample]) -> anyhow::Result<u32> {
        match self.coding {
            AudioCoding::Aac if self.wants_opus => {
                Ok(self.encode_aac(first, audio)?
                    + self.encode_opus(first, audio, FromMixer::Opus)?)
            }
            AudioCoding::Aac => self.encode_aac(first, audio),
            AudioCoding::Opus => {
                self.encode_opus(first, audio, |frame| FromMixer::Unit(Unit::Frame(frame)))
            }
            AudioCoding::Omitted => Ok(0),
        }
    }

    fn encode_aac(&mut self, first: u64, audio: &[Sample]) -> anyhow::Result<u32> {
        let mut unread = 0;
        self.aac.encode(first, audio, |frame| {
            unread += u32::from(!self.out.try_send(FromMixer::Unit(Unit::Frame(frame))));
        })?;
        Ok(unread)
    }

    fn encode_opus(
        &mut self,
        first: u64,
        audio: &[Sample],
        message: fn(Frame) -> FromMixer,
    ) -> anyhow::Result<u32> {
        let mut unread = 0;
        self.for_opus.add(first, audio);
        while let Some((first, samples)) = self.for_opus.take::<OPUS_SAMPLES>() {
            let data = self.opus.encode_vec_float(samples.as_flattened(), OPUS_BYTES_MAX)?;
            unread += u32::from(!self.out.try_send(message(frame(first, data.into()))));
        }
        Ok(unread)
    }

    /// Sends what is in the encoder.
    pub(crate) fn finish(self) -> anyhow::Result<()> {
        self.aac.finish(|frame| {
            self.out.try_send(FromMixer::Unit(Unit::Frame(frame)));
        })
    }
}

pub(super) fn frame(first: u64, data: Bytes) -> Frame {
    let time = Time::from_ticks(first, RATE_HZ);
    Frame { kind: MediaKind::Audio, dts: time, pts: time, keyframe: true, data }
}
