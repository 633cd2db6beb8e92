//! MP3 transcoder (`stoa-mixer mp3 BITS_A_SECOND`): the AAC of a recorded MP4 file as an MP3 file.
//!
//! The standard input is the recording, and the standard output gets frames of a constant bitrate.

use std::{
    collections::VecDeque,
    fs::File,
    io::{self, Write},
    os::fd::AsFd as _,
};

use anyhow::{Context as _, ensure};
use ffmpeg_next::{
    ChannelLayout, Dictionary, Error, Packet, Rational, codec, encoder,
    format::{self, context::StreamIo},
    frame::Audio as Block,
    media,
    util::format::{Sample as Format, sample::Type},
};
use live_core::mix::RATE_HZ;

/// Samples in a frame of MPEG-1 layer III.
const FRAME_SAMPLES: usize = 1_152;
/// What the decoder of AAC gives, and the encoder takes.
const FORMAT: Format = Format::F32(Type::Planar);

/// Takes the recording. It is called before the sandbox is entered.
pub(crate) fn prepare() -> io::Result<File> {
    // Calls and streams come first; a process may always lower its priority.
    let _ = rustix::process::nice(5);
    Ok(io::stdin().as_fd().try_clone_to_owned()?.into())
}

/// Transcodes a whole recording.
///
/// # Errors
/// It is no recording of the mixer's audio, FFmpeg lacks LAME, or the output cannot be written.
pub(crate) fn run(recording: File, bits_per_second: usize, out: impl Write) -> anyhow::Result<()> {
    let options = Dictionary::from_iter([("format_whitelist", "mov")]);
    let mut input =
        format::input_from_stream(StreamIo::from_read_seek(recording)?, None, Some(options))?;
    let stream = input.streams().best(media::Type::Audio).context("there is no audio")?;
    let mut decoder = codec::Context::from_parameters(stream.parameters())?.decoder().audio()?;

    let mut encoder = Mp3Encoder::open(bits_per_second, out)?;
    let mut decoded = Block::empty();
    loop {
        let mut packet = Packet::empty();
        match packet.read(&mut input) {
            Err(Error::Eof) => return encoder.finish(),
            read => read.context("cannot read the recording")?,
        }
        decoder.send_packet(&packet).context("cannot decode the recording")?;
        while decoder.receive_frame(&mut decoded).is_ok() {
            encoder.push(&decoded)?;
        }
    }
}

struct Mp3Encoder<W> {
    lame: encoder::audio::Encoder,
    /// The samples of the left and the right channel that are not yet enough for a frame.
    waiting: [VecDeque<f32>; 2],
    samples_sent: i64,
    out: W,
}

impl<W: Write> Mp3Encoder<W> {
    fn open(bits_per_second: usize, out: W) -> anyhow::Result<Self> {
        let codec = encoder::find_by_name("libmp3lame").context("FFmpeg has no MP3 encoder")?;
        let mut audio = codec::Context::new_with_codec(codec).encoder().audio()?;
        audio.set_rate(RATE_HZ.cast_signed());
        audio.set_format(FORMAT);
        audio.set_channel_layout(ChannelLayout::STEREO);
        audio.set_bit_rate(bits_per_second);
        audio.set_time_base(Rational(1, RATE_HZ.cast_signed()));
        let lame = audio.open_with(Dictionary::new())?;
        Ok(Self { lame, waiting: Default::default(), samples_sent: 0, out })
    }

    fn push(&mut self, decoded: &Block) -> anyhow::Result<()> {
        let is_mixed = (decoded.format(), decoded.rate(), decoded.planes()) == (FORMAT, RATE_HZ, 2);
        ensure!(is_mixed, "the recording is not stereo at 48 kHz");
        for (channel, waiting) in self.waiting.iter_mut().enumerate() {
            waiting.extend(decoded.plane::<f32>(channel));
        }
        while self.waiting.iter().all(|waiting| waiting.len() >= FRAME_SAMPLES) {
            self.encode_frame()?;
        }
        Ok(())
    }

    fn finish(mut self) -> anyhow::Result<()> {
        self.encode_frame()?;
        self.lame.send_eof()?;
        self.write_frames()?;
        Ok(self.out.flush()?)
    }

    /// Encodes the next frame. Silence fills it if too few samples wait.
    fn encode_frame(&mut self) -> anyhow::Result<()> {
        let mut block = Block::new(FORMAT, FRAME_SAMPLES, ChannelLayout::STEREO);
        block.set_rate(RATE_HZ);
        block.set_pts(Some(self.samples_sent));
        for (channel, waiting) in self.waiting.iter_mut().enumerate() {
            block.plane_mut::<f32>(channel).fill_with(|| waiting.pop_front().unwrap_or(0.0));
        }
        self.samples_sent += i64::try_from(FRAME_SAMPLES)?;

        self.lame.send_frame(&block).context("cannot encode audio")?;
        Ok(self.write_frames()?)
    }

    fn write_frames(&mut self) -> io::Result<()> {
        let mut packet = Packet::empty();
        while self.lame.receive_packet(&mut packet).is_ok() {
            self.out.write_all(packet.data().unwrap_or_default())?;
        }
        Ok(())
    }
}
