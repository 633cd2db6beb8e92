//! `stoa-mixer`: the egress worker that mixes one room into one stream.
//!
//! A node starts one for each composited egress and speaks [`live_core::worker_protocol`] with it:
//! [`ToMixer`](live_core::worker_protocol::ToMixer) on standard input,
//! [`FromMixer`](live_core::worker_protocol::FromMixer) on standard output, logs on standard error.
//! It ends when its input does.
//!
//! Started as `stoa-mixer opus` it transcodes one stream's audio instead, see [`audio_transcoder`];
//! as `stoa-mixer pictures` its video, see [`video_transcoder`]; as `stoa-mixer still` it makes a
//! JPEG of one key frame; as `stoa-mixer thumb` thumbnails of an uploaded file, see [`thumbnail`];
//! as `stoa-mixer aac` AAC of a camera's audio, see [`aac_transcoder`]; as `stoa-mixer mp3` the MP3
//! file of a recording, see [`mp3_transcoder`]; as `stoa-mixer opus-to-aac` AAC of a stream's Opus,
//! see [`opus_to_aac`]; as `stoa-mixer phone` the audio of telephone calls, see [`phone`].
//!
//! Before it reads a byte it drops all privileges that it does not need, see [`sandbox`].
//!
//! Three threads: one reads, one encodes video, and [`worker`] does the rest by the clock. The
//! mixing logic is in `live_core::mix`.

mod aac_transcoder;
mod appearance;
mod audio_transcoder;
mod clock;
mod compositor;
mod decode;
mod encode;
mod g711;
mod image;
mod interlude;
mod mp3_transcoder;
mod opus_decoder;
mod opus_to_aac;
mod overlays;
mod phone;
mod pipe;
mod resample;
mod right_to_left;
mod sandbox;
mod sei;
mod text;
mod thumbnail;
mod upright;
mod video_transcoder;
mod worker;

use std::{io, sync::mpsc, thread};

use anyhow::{Context as _, anyhow};
use live_core::media::Time;

use self::text::Fonts;

/// Messages from the node that wait while the worker is busy: a second of 50 participants. Then the
/// pipe fills, and the node sees it.
const MESSAGES_MAX: usize = 4_096;

fn main() -> anyhow::Result<()> {
    tracing_subscriber::fmt().with_writer(io::stderr).with_ansi(false).init();
    ffmpeg_next::init().context("cannot start the codecs")?;
    ffmpeg_next::log::set_level(ffmpeg_next::log::Level::Fatal);
    let mode = std::env::args().nth(1).unwrap_or_default();
    if mode == "thumb" {
        let file = thumbnail::prepare()?;
        enter_sandbox()?;
        return thumbnail::run(file, std::env::args().skip(2), io::stdout().lock());
    }
    if mode == "mp3" {
        let bits_per_second = std::env::args().nth(2).unwrap_or_default().parse()?;
        let recording = mp3_transcoder::prepare()?;
        enter_sandbox()?;
        let out = io::BufWriter::new(io::stdout().lock());
        return mp3_transcoder::run(recording, bits_per_second, out);
    }
    if mode == "aac" {
        enter_sandbox()?;
        return aac_transcoder::run(io::stdin().lock(), io::stdout().lock());
    }
    if mode == "phone" {
        enter_sandbox()?;
        return phone::run(io::stdin().lock(), io::stdout().lock());
    }
    if mode == "opus-to-aac" {
        enter_sandbox()?;
        return opus_to_aac::run(io::stdin().lock(), io::stdout().lock());
    }
    // Files can only be opened before entering the sandbox.
    let fonts = Fonts::open();
    enter_sandbox()?;
    if mode == "opus" {
        return audio_transcoder::run(io::stdin().lock(), io::stdout().lock());
    }
    if mode == "still" {
        return video_transcoder::still(io::stdin().lock(), io::stdout().lock());
    }
    let (out, sent) = pipe::outlet();
    let writer = thread::spawn(move || pipe::write(io::stdout().lock(), &sent));
    if mode == "pictures" {
        let from_us = std::env::args().nth(2).map_or(Ok(0), |text| text.parse())?;
        video_transcoder::run(io::stdin().lock(), &out, Time(from_us))?;
    } else {
        let (received, messages) = mpsc::sync_channel(MESSAGES_MAX);
        thread::spawn(move || {
            if let Err(error) = pipe::read(io::stdin().lock(), &received) {
                tracing::error!(%error, "unreadable message from the node");
            }
        });
        worker::run(&messages, &out, fonts)?;
    }
    drop(out);
    writer.join().map_err(|_| anyhow!("the writer is gone"))?.context("cannot write to the node")
}

/// Fails only if the sandbox is both unavailable and required.
fn enter_sandbox() -> anyhow::Result<()> {
    if let Err(error) = sandbox::enter() {
        if sandbox::is_required(std::env::var("MIXER_SANDBOX").ok().as_deref()) {
            tracing::error!("sandbox unavailable, so no media is decoded: {error:#}");
            return Err(error);
        }
        tracing::error!("sandbox unavailable, untrusted media is decoded unconfined: {error:#}");
    }
    Ok(())
}
