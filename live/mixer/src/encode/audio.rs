//! Audio encoders: AAC or Opus for the stream, and beside AAC also Opus for WebRTC viewers.

use std::{collections::VecDeque, sync::Arc};

use anyhow::Context as _;
use bytes::Bytes;
use ffmpeg_next::{
    ChannelLayout, Dictionary, Packet, Rational, codec, encoder,
    frame::Audio as Block,
    util::format::{Sample as Format, sample::Type},
};
use live_core::{
    aac,
    media::{Frame, Time, Unit},
    mix::{RATE_HZ, Sample},
    rtp::opus_config,
    worker_protocol::FromMixer,
};
use proto::{
    egress::{AudioCoding, AudioSpec},
    media::MediaKind,
    unit::Bitrate,
};

use crate::pipe::NodeSender;

/// Samples in a frame of AAC-LC.
const AAC_SAMPLES: usize = 1_024;
/// From here on FFmpeg's quick search for quantisers is as good as its thorough one, for half of
/// the time.
const AAC_QUICK_FROM: Bitrate = Bitrate::from_kbps(96);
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
struct SampleBuffer {
    /// Where the first sample lies on the timeline.
    first: u64,
    samples: VecDeque<Sample>,
}

impl SampleBuffer {
    fn add(&mut self, first: u64, audio: &[Sample]) {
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
    fn take<const N: usize>(&mut self) -> Option<(u64, Vec<Sample>)> {
        let first = self.first;
        self.samples.get(N - 1)?;
        self.first += N as u64;
        Some((first, self.samples.drain(..N).collect()))
    }
}

/// Both encoders.
pub(crate) struct AudioEncoders {
    coding: AudioCoding,
    aac: encoder::audio::Encoder,
    for_aac: SampleBuffer,
    block: Block,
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
        let channels = spec.channels.clamp(1, 2);
        let layout = if channels == 1 { ChannelLayout::MONO } else { ChannelLayout::STEREO };
        let format = Format::F32(Type::Planar);
        let codec = encoder::find_by_name("aac").context("FFmpeg has no AAC encoder")?;
        let mut audio = codec::Context::new_with_codec(codec).encoder().audio()?;
        audio.set_rate(RATE_HZ.cast_signed());
        audio.set_format(format);
        audio.set_channel_layout(layout);
        audio.set_bit_rate(usize::try_from(spec.bitrate.as_bps())?);
        audio.set_time_base(Rational(1, RATE_HZ.cast_signed()));
        let coder = if spec.bitrate >= AAC_QUICK_FROM { "fast" } else { "twoloop" };
        let mut block = Block::new(format, AAC_SAMPLES, layout);
        block.set_rate(RATE_HZ);
        let mut opus =
            opus::Encoder::new(RATE_HZ, opus::Channels::Stereo, opus::Application::Audio)?;
        let opus_rate = match coding {
            AudioCoding::Opus => i32::try_from(spec.bitrate.as_bps())?,
            AudioCoding::Aac | AudioCoding::Omitted => OPUS_RATE,
        };
        opus.set_bitrate(opus::Bitrate::Bits(opus_rate))?;
        opus.set_complexity(OPUS_COMPLEXITY)?;

        let config = match coding {
            AudioCoding::Aac => {
                Some(aac::config(RATE_HZ, channels).context("unsupported AAC configuration")?)
            }
            AudioCoding::Opus => Some(opus_config()),
            AudioCoding::Omitted => None,
        };
        if let Some(config) = config {
            out.send(FromMixer::Unit(Unit::Audio(Arc::new(config))));
        }
        Ok(Self {
            coding,
            aac: audio.open_with(Dictionary::from_iter([("aac_coder", coder)]))?,
            for_aac: SampleBuffer::default(),
            block,
            opus,
            for_opus: SampleBuffer::default(),
            wants_opus: false,
            out,
        })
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
        self.for_aac.add(first, audio);
        while let Some((first, samples)) = self.for_aac.take::<AAC_SAMPLES>() {
            fill(&mut self.block, &samples);
            self.block.set_pts(i64::try_from(first).ok());
            self.aac.send_frame(&self.block).context("cannot encode audio")?;
            unread += self.emit_aac();
        }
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
    pub(crate) fn finish(mut self) -> anyhow::Result<()> {
        self.aac.send_eof()?;
        self.emit_aac();
        Ok(())
    }

    fn emit_aac(&mut self) -> u32 {
        let mut packet = Packet::empty();
        let mut unread = 0;
        while self.aac.receive_packet(&mut packet).is_ok() {
            // The first packet lies before the beginning: it only prepares the decoder.
            let first = packet.pts().and_then(|pts| u64::try_from(pts).ok());
            if let (Some(first), Some(data)) = (first, packet.data()) {
                let unit = Unit::Frame(frame(first, Bytes::copy_from_slice(data)));
                unread += u32::from(!self.out.try_send(FromMixer::Unit(unit)));
            }
        }
        unread
    }
}

/// Puts samples into the encoder's block, one plane for each channel; one channel is the mean of
/// both.
fn fill(block: &mut Block, samples: &[Sample]) {
    if block.planes() == 1 {
        let plane = block.plane_mut::<f32>(0);
        plane.iter_mut().zip(samples).for_each(|(to, [left, right])| *to = (left + right) / 2.0);
        return;
    }
    let (left, right): (Vec<f32>, Vec<f32>) =
        samples.iter().map(|[left, right]| (*left, *right)).unzip();
    for (plane, samples) in [left, right].iter().enumerate() {
        block.plane_mut::<f32>(plane).copy_from_slice(samples);
    }
}

fn frame(first: u64, data: Bytes) -> Frame {
    let time = Time::from_ticks(first, RATE_HZ);
    Frame { kind: MediaKind::Audio, dts: time, pts: time, keyframe: true, data }
}
