//! AAC-LC encoder, at the mixer's sample rate.

use anyhow::Context as _;
use bytes::Bytes;
use ffmpeg_next::{
    ChannelLayout, Dictionary, Packet, Rational, codec, encoder,
    frame::Audio as Block,
    util::format::{Sample as Format, sample::Type},
};
use live_core::{
    aac,
    media::{AudioConfig, Frame},
    mix::{RATE_HZ, Sample},
};
use proto::{egress::AudioSpec, unit::Bitrate};

use super::audio::{SampleBuffer, frame};

/// Samples in a frame of AAC-LC.
const FRAME_SAMPLES: usize = 1_024;
/// From here on FFmpeg's quick search for quantisers is as good as its thorough one, for half of
/// the time.
const QUICK_FROM: Bitrate = Bitrate::from_kbps(96);

/// Encodes one track.
pub(crate) struct AacEncoder {
    encoder: encoder::audio::Encoder,
    config: AudioConfig,
    waiting: SampleBuffer,
    block: Block,
}

impl AacEncoder {
    pub(crate) fn open(spec: &AudioSpec) -> anyhow::Result<Self> {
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
        let coder = if spec.bitrate >= QUICK_FROM { "fast" } else { "twoloop" };
        let encoder = audio.open_with(Dictionary::from_iter([("aac_coder", coder)]))?;

        let config = aac::config(RATE_HZ, channels).context("unsupported AAC configuration")?;
        let mut block = Block::new(format, FRAME_SAMPLES, layout);
        block.set_rate(RATE_HZ);
        Ok(Self { encoder, config, waiting: SampleBuffer::default(), block })
    }

    /// The configuration of its frames.
    pub(crate) const fn config(&self) -> &AudioConfig {
        &self.config
    }

    /// Takes the audio from `first` on, in samples of the timeline, and emits whole frames.
    pub(crate) fn encode(
        &mut self,
        first: u64,
        audio: &[Sample],
        mut emit: impl FnMut(Frame),
    ) -> anyhow::Result<()> {
        self.waiting.add(first, audio);
        while let Some((first, samples)) = self.waiting.take::<FRAME_SAMPLES>() {
            fill(&mut self.block, &samples);
            self.block.set_pts(i64::try_from(first).ok());
            self.encoder.send_frame(&self.block).context("cannot encode audio")?;
            self.drain(&mut emit);
        }
        Ok(())
    }

    /// Emits what is in the encoder.
    pub(crate) fn finish(mut self, emit: impl FnMut(Frame)) -> anyhow::Result<()> {
        self.encoder.send_eof()?;
        self.drain(emit);
        Ok(())
    }

    fn drain(&mut self, mut emit: impl FnMut(Frame)) {
        let mut packet = Packet::empty();
        while self.encoder.receive_packet(&mut packet).is_ok() {
            // The first packet lies before the beginning: it only prepares the decoder.
            let first = packet.pts().and_then(|pts| u64::try_from(pts).ok());
            if let (Some(first), Some(data)) = (first, packet.data()) {
                emit(frame(first, Bytes::copy_from_slice(data)));
            }
        }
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
