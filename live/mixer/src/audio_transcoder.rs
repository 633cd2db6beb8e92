//! Audio transcoder (`stoa-mixer opus`): AAC to Opus, for WebRTC viewers.
//!
//! Reads [`Unit`]s from standard input and writes [`FromMixer::Opus`], on the stream's own
//! timeline.

use std::{
    collections::VecDeque,
    io::{Read, Write},
};

use anyhow::{Context as _, bail};
use bytes::BytesMut;
use ffmpeg_next::{Dictionary, Packet, codec, decoder, frame::Audio as Block};
use live_core::{
    aac,
    media::{AudioCodec, AudioConfig, Frame, Time, Unit},
    mix::{RATE_HZ, Sample},
    worker_protocol::{self, FromMixer},
};
use proto::media::MediaKind;

use crate::resample::Resampler;

/// How much is read at once.
const READ_BYTES: usize = 64 * 1024;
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
pub(crate) fn run(mut from: impl Read, mut to: impl Write) -> anyhow::Result<()> {
    let (mut buffer, mut chunk) = (BytesMut::new(), vec![0; READ_BYTES]);
    let mut out = Vec::new();
    let mut transcoder = None;
    loop {
        let count = from.read(&mut chunk)?;
        if count == 0 {
            return Ok(());
        }
        buffer.extend_from_slice(chunk.get(..count).unwrap_or_default());
        while let Some(unit) = worker_protocol::read::<Unit>(&mut buffer)? {
            match (unit, &mut transcoder) {
                (Unit::Audio(config), _) => transcoder = Some(AudioTranscoder::open(&config)?),
                (Unit::Frame(frame), Some(transcoder)) if frame.kind == MediaKind::Audio => {
                    transcoder.take(&frame, &mut out)?;
                }
                (Unit::Video(_) | Unit::Frame(_) | Unit::Data(_), _) => {}
            }
        }
        if !out.is_empty() {
            to.write_all(&out)?;
            to.flush()?;
            out.clear();
        }
    }
}

/// Transcodes one stream's audio.
struct AudioTranscoder {
    record: bytes::Bytes,
    decoder: decoder::Audio,
    decoded: Block,
    resampler: Resampler,
    encoder: opus::Encoder,
    /// Where the first waiting sample lies on the timeline.
    first: u64,
    waiting: VecDeque<Sample>,
}

impl AudioTranscoder {
    fn open(config: &AudioConfig) -> anyhow::Result<Self> {
        if config.codec != AudioCodec::Aac {
            bail!("only AAC can be transcoded");
        }
        let decoder = codec::Context::new().decoder().open_as_with("aac", Dictionary::new())?;
        let mut encoder =
            opus::Encoder::new(RATE_HZ, opus::Channels::Stereo, opus::Application::Audio)?;
        encoder.set_bitrate(opus::Bitrate::Bits(OPUS_RATE))?;
        Ok(Self {
            record: config.record.clone(),
            decoder: decoder.audio()?,
            decoded: Block::empty(),
            resampler: Resampler::default(),
            encoder,
            first: 0,
            waiting: VecDeque::new(),
        })
    }

    /// Takes a frame, and appends what makes whole packets. One that cannot be decoded is left out.
    fn take(&mut self, frame: &Frame, out: &mut Vec<u8>) -> anyhow::Result<()> {
        // The decoder learns how the stream is coded from the header of each frame.
        let head =
            aac::adts(&self.record, frame.data.len()).context("unsupported AAC configuration")?;
        let packet = Packet::copy(&[&head[..], &frame.data].concat());
        if let Err(error) = self.decoder.send_packet(&packet) {
            tracing::debug!(%error, "corrupt audio frame");
            return Ok(());
        }
        self.place(frame.pts.as_ticks(RATE_HZ));
        while self.decoder.receive_frame(&mut self.decoded).is_ok() {
            self.resampler.run(&self.decoded, &mut self.waiting)?;
        }
        while self.waiting.len() >= OPUS_SAMPLES {
            let samples: Vec<Sample> = self.waiting.drain(..OPUS_SAMPLES).collect();
            let data = self.encoder.encode_vec_float(samples.as_flattened(), OPUS_BYTES_MAX)?;
            let at = Time::from_ticks(self.first, RATE_HZ);
            self.first += OPUS_SAMPLES as u64;
            let kind = MediaKind::Audio;
            let frame = Frame { kind, dts: at, pts: at, keyframe: true, data: data.into() };
            worker_protocol::write(&FromMixer::Opus(frame), out)?;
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
