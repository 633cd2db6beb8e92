//! `ffmpeg` on a desktop: the encoder, and snapshots.
//!
//! It needs the sockets of the display and of the audio server, so it is no sandboxed worker. It
//! runs as the browser's user, and reads only raw pixels and samples.

use std::time::Duration;

use live_core::{flv::Demuxer, media::Unit};
use media_model::{Fault, unit::Timestamp};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    time::timeout,
};

use super::{
    Desktop,
    desktop::{AUDIO_SOURCE, Process},
};
use crate::pages::request::Format;

const PICTURE_WITHIN: Duration = Duration::from_secs(10);
const PICTURE_BYTES_MAX: u64 = 8 << 20;
/// A frame reaches the display up to this long after the page has drawn it, whereas audio is
/// stamped with the time at which it is played. Audio is delayed by as much, since early audio
/// disturbs more than late.
const DISPLAY_LAG_MS: u64 = 40;
const READ_BYTES: usize = 64 << 10;

/// One run of the encoder: H.264 at a constant frame rate, and AAC. Dropping it kills it.
#[derive(Debug)]
pub(crate) struct Encoder {
    process: Process,
    demuxer: Demuxer,
    buffer: Vec<u8>,
}

impl Encoder {
    /// The next unit; `None`: it has exited. Cancel safe.
    pub(crate) async fn next(&mut self) -> Option<Unit> {
        loop {
            if let Some(unit) = self.demuxer.poll_unit().ok()? {
                return Some(unit);
            }
            self.buffer.clear();
            let read = self.process.child.stdout.as_mut()?.read_buf(&mut self.buffer).await;
            read.ok().filter(|bytes| *bytes > 0)?;
            self.demuxer.handle_input(&self.buffer);
        }
    }

    /// Asks it to deliver what it has captured, and to exit.
    pub(crate) async fn quit(&mut self) {
        if let Some(mut stdin) = self.process.child.stdin.take() {
            let _has_exited = stdin.write_all(b"q").await;
        }
    }

    /// Why it has exited by itself.
    pub(crate) async fn fault(mut self) -> Fault {
        explain(&mut self.process, "the encoder has exited").await
    }
}

impl Drop for Encoder {
    fn drop(&mut self) {
        let _has_exited = self.process.child.start_kill();
    }
}

impl Desktop {
    pub(crate) fn encoder(&self, now: Timestamp) -> Result<Encoder, Fault> {
        let Format { frame_rate: rate, video_kbps, audio_kbps, key_frames_every, .. } = self.format;
        // Both inputs are stamped by the wall clock. Keeping that, less the same offset, keeps them
        // in step however long each takes to open.
        let origin_ms = (now.0 / 1_000).saturating_sub(60) * 1_000;
        let [audio, video] = [origin_ms.saturating_sub(DISPLAY_LAG_MS), origin_ms]
            .map(|origin_ms| format!("-itsoffset -{origin_ms}ms -probesize 32"));
        // Frames are moved to the middle of their slots, where jitter does not repeat or drop them.
        // The first is grabbed while the input opens, and would be repeated until the second comes.
        let slots = format!(
            "setpts=PTS-STARTPTS+round(STARTPTS*TB*{rate})/({rate}*TB),trim=start_frame=1,fps={rate}"
        );
        let arguments = format!(
            "-hide_banner -nostats -loglevel warning -copyts \
             {audio} -thread_queue_size 512 -f pulse -fragment_size 3840 -i {AUDIO_SOURCE} \
             {video} -thread_queue_size 16 -framerate {rate} {} \
             -filter_threads 1 -vf scale=out_color_matrix=bt709:flags=fast_bilinear,format=yuv420p,{slots} \
             -fps_mode passthrough -c:v libx264 -preset superfast -tune zerolatency -crf 21 \
             -maxrate {video_kbps}k -bufsize {}k -g {key_frames_every} -sc_threshold 0 \
             -colorspace bt709 -color_primaries bt709 -color_trc bt709 \
             -af aresample=async=1:min_hard_comp=0.04 -c:a aac -aac_coder fast -b:a {audio_kbps}k \
             -flush_packets 1 -flvflags no_duration_filesize -f flv pipe:1",
            self.screen(),
            video_kbps * 2,
        );
        let process = self.spawn(&self.programs.ffmpeg, arguments.split(' '))?;
        Ok(Encoder { process, demuxer: Demuxer::default(), buffer: Vec::with_capacity(READ_BYTES) })
    }

    /// What the display shows, as a JPEG.
    pub(crate) async fn picture(&self) -> Result<Vec<u8>, Fault> {
        let arguments = format!(
            "-nostdin -loglevel error -probesize 32 {} -frames:v 1 -pix_fmt yuvj420p -q:v 4 \
             -f mjpeg pipe:1",
            self.screen()
        );
        let mut process = self.spawn(&self.programs.ffmpeg, arguments.split(' '))?;
        let mut jpeg = Vec::new();
        if let Some(stdout) = process.child.stdout.take() {
            let mut stdout = stdout.take(PICTURE_BYTES_MAX);
            if !matches!(timeout(PICTURE_WITHIN, stdout.read_to_end(&mut jpeg)).await, Ok(Ok(1..)))
            {
                let _has_exited = process.child.start_kill();
                return Err(explain(&mut process, "no picture could be taken").await);
            }
        }
        Ok(jpeg)
    }

    fn screen(&self) -> String {
        let Format { width, height, .. } = self.format;
        format!("-f x11grab -draw_mouse 0 -video_size {width}x{height} -i {}", self.display)
    }
}

/// The fault of an `ffmpeg` that has exited. One that refuses its command is not started again.
async fn explain(ffmpeg: &mut Process, message: &str) -> Fault {
    let fault = ffmpeg.fault(message).await;
    media_sandbox::refused_command(&fault.log).unwrap_or(fault)
}
