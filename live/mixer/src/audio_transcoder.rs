//! Audio transcoder (`stoa-mixer opus`): AAC or surround Opus to stereo Opus, for WebRTC viewers.
//!
//! Reads [`Unit`]s from standard input and writes each [`Frame`] of Opus, on the stream's own
//! timeline, with its audio level (RFC 6464).

use std::{
    collections::VecDeque,
    io::{Read, Write},
};

use anyhow::Context as _;
use ffmpeg_next::{Dictionary, Packet, codec, decoder, frame::Audio as Block};
use live_core::{
    aac,
    media::{AudioCodec, AudioConfig, Frame, Time, Unit},
    mix::{RATE_HZ, Sample},
    worker_protocol::{self, FromMixer},
};
use proto::media::MediaKind;

use crate::{opus_decoder::StereoDecoder, phone::level_of, pipe, resample::Resampler};

/// Samples in 20 ms.
const OPUS_SAMPLES: usize = 960;
/// Longest packet libopus makes of them.
const OPUS_BYTES_MAX: usize = 1_275;
/// What AAC of a live stream usually has is not worth more.
const OPUS_RATE: i32 = 96_000;
/// Times of publishers are whole milliseconds and jump about: only beyond this does audio follow
/// them, in samples.
const DRIFT_MAX: u64 = 4_800;

/// Transcodes until the input ends.
///
/// # Errors
/// The node uses another protocol or is gone, or a codec cannot be opened.
pub(crate) fn run(from: impl Read, to: impl Write) -> anyhow::Result<()> {
    let mut transcoder = None;
    pipe::serve(from, to, |unread, out| {
        while let Some(unit) = worker_protocol::read::<Unit>(unread)? {
            match (unit, &mut transcoder) {
                (Unit::Audio(config), _) => transcoder = Some(AudioTranscoder::open(&config)?),
                (Unit::Frame(frame), Some(transcoder)) if frame.kind == MediaKind::Audio => {
                    transcoder.take(&frame, out)?;
                }
                (Unit::Video(_) | Unit::Frame(_) | Unit::Data(_), _) => {}
            }
        }
        Ok(())
    })
}

/// Transcodes one stream's audio.
struct AudioTranscoder {
    decoder: SourceDecoder,
    encoder: opus::Encoder,
    /// Where the first waiting sample lies on the timeline.
    first: u64,
    waiting: VecDeque<Sample>,
}

impl AudioTranscoder {
    fn open(config: &AudioConfig) -> anyhow::Result<Self> {
        let decoder = match config.codec {
            AudioCodec::Aac => SourceDecoder::Aac(AacDecoder::open(config)?),
            AudioCodec::Opus => SourceDecoder::Opus(StereoDecoder::open(&config.record)?),
        };
        let mut encoder =
            opus::Encoder::new(RATE_HZ, opus::Channels::Stereo, opus::Application::Audio)?;
        encoder.set_bitrate(opus::Bitrate::Bits(OPUS_RATE))?;
        Ok(Self { decoder, encoder, first: 0, waiting: VecDeque::new() })
    }

    /// Takes a frame, and appends what makes whole packets. One that cannot be decoded is left out.
    fn take(&mut self, frame: &Frame, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let mut decoded = Vec::new();
        match &mut self.decoder {
            SourceDecoder::Aac(decoder) => decoder.decode(&frame.data, &mut decoded)?,
            SourceDecoder::Opus(decoder) => decoder.decode(&frame.data, &mut decoded),
        }
        if decoded.is_empty() {
            return Ok(());
        }

        self.place(frame.pts.as_ticks(RATE_HZ));
        self.waiting.extend(decoded);
        while self.waiting.len() >= OPUS_SAMPLES {
            let samples: Vec<Sample> = self.waiting.drain(..OPUS_SAMPLES).collect();
            let data = self.encoder.encode_vec_float(samples.as_flattened(), OPUS_BYTES_MAX)?;
            let at = Time::from_ticks(self.first, RATE_HZ);
            self.first += OPUS_SAMPLES as u64;
            let kind = MediaKind::Audio;
            let frame = Frame { kind, dts: at, pts: at, keyframe: true, data: data.into() };
            let message = (FromMixer::Opus(frame), level_of(samples.as_flattened()));
            worker_protocol::write(&message, out)?;
        }
        Ok(())
    }

    /// The next samples are heard at `at`: where the timeline jumps, audio does too.
    fn place(&mut self, at: u64) {
        let expected = self.first + self.waiting.len() as u64;
        if expected.abs_diff(at) > DRIFT_MAX {
            self.waiting.clear();
            self.first = at;
        }
    }
}

/// Decodes the stream's own audio into two channels at 48 kHz.
enum SourceDecoder {
    Aac(AacDecoder),
    Opus(StereoDecoder),
}

struct AacDecoder {
    record: bytes::Bytes,
    decoder: decoder::Audio,
    decoded: Block,
    resampler: Resampler,
}

impl AacDecoder {
    fn open(config: &AudioConfig) -> anyhow::Result<Self> {
        let decoder = codec::Context::new().decoder().open_as_with("aac", Dictionary::new())?;
        Ok(Self {
            record: config.record.clone(),
            decoder: decoder.audio()?,
            decoded: Block::empty(),
            resampler: Resampler::default(),
        })
    }

    /// Appends the samples of a frame; none if it is damaged.
    fn decode(&mut self, frame: &[u8], out: &mut Vec<Sample>) -> anyhow::Result<()> {
        // The decoder learns how the stream is coded from the header of each frame.
        let head = aac::adts(&self.record, frame.len()).context("unsupported AAC configuration")?;
        if let Err(error) = self.decoder.send_packet(&Packet::copy(&[&head[..], frame].concat())) {
            tracing::debug!(%error, "corrupt audio frame");
            return Ok(());
        }
        while self.decoder.receive_frame(&mut self.decoded).is_ok() {
            self.resampler.run(&self.decoded, out)?;
        }
        Ok(())
    }
}
