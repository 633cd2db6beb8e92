//! The passes that decode the picture and the audio. Neither is stored: `ffmpeg` writes to a pipe.

use std::{io, ops::Range};

use media_model::{Fault, FaultKind, unit::Seconds};
use media_sandbox::Program;
use media_steps::{Decoding, Source, StepWork};
use platform_runtime::spawn;
use tokio::io::AsyncReadExt as _;

use crate::scenes::{
    number::milliseconds,
    picture::{Picture, PictureMeter},
    sound::{SAMPLE_RATE, Sound, WINDOW_BYTES},
    thumbnail::{FRAME_HEIGHT, FRAME_WIDTH, Thumbnail},
};

/// The lines above each frame, whose first pixels are its time.
const STAMP_LINES: usize = 2;
const STAMP_BYTES: usize = 4;
const LUMA_BYTES: usize = FRAME_WIDTH * (STAMP_LINES + FRAME_HEIGHT);
const FRAME_BYTES: usize = LUMA_BYTES * 3 / 2;
/// The frames or windows that are measured at a time.
const BATCH_RECORDS: usize = 64;

/// The duration of a video in milliseconds.
pub(crate) fn duration(source: &Source) -> Result<u32, Fault> {
    let duration = Some(milliseconds(Seconds(source.duration()))).filter(|ms| *ms > 0);
    let still = || Fault::new(FaultKind::NoVideo, "the input is a still image");
    duration.filter(|_| !source.info.is_image()).ok_or_else(still)
}

/// The average frames a second; 0 without video.
pub(crate) fn frame_rate(source: &Source) -> f64 {
    source.video().map_or(0.0, |video| video.frame_rate)
}

/// Measures every frame of the first video, if there is one.
pub(crate) async fn picture(
    work: &StepWork<'_>,
    share: Range<f64>,
) -> Result<Option<Picture>, Fault> {
    if work.source.video().is_none() {
        return Ok(None);
    }
    let end = duration(work.source)?;

    // Raw video has no timestamps, so each frame carries its own, as pixels. It is rounded up, so
    // that a player which seeks to it shows this frame.
    let stamp = "mod(floor(ceil(max(T,0)*1000-0.01)/pow(256,X)),256)";
    let mut decoding = Decoding::whole(work.source);
    decoding.video(&format!(
        "scale={FRAME_WIDTH}:{FRAME_HEIGHT}:flags=area:out_range=tv,format=yuv420p,\
         split[frame][copy];[copy]crop={STAMP_BYTES}:{STAMP_LINES}:0:0,\
         geq=lum='{stamp}':cb=128:cr=128,pad={FRAME_WIDTH}:{STAMP_LINES}[stamp];\
         [stamp][frame]vstack"
    ))?;
    decoding.output("-fps_mode passthrough -f rawvideo pipe:1");
    let program = decoding.program(share);

    let take = move |meter: &mut PictureMeter, record: &[u8]| {
        if let Some((time, frame)) = read_frame(record).filter(|(time, _)| *time < end) {
            meter.push(time, frame);
        }
    };
    let meter = measure(work, &program, FRAME_BYTES, take).await?;
    let empty = || Fault::new(FaultKind::Truncated, "no frame of the input can be decoded");
    meter.finish(end).ok_or_else(empty).map(Some)
}

/// Measures the first audio, if there is one.
pub(crate) async fn sound(work: &StepWork<'_>, share: Range<f64>) -> Result<Option<Sound>, Fault> {
    if work.source.audio().is_none() {
        return Ok(None);
    }
    let mut decoding = Decoding::whole(work.source);
    decoding.audio("")?;
    decoding.output(&format!("-ar {SAMPLE_RATE} -ac 1 -f s16le pipe:1"));

    let program = decoding.program(share);
    measure(work, &program, WINDOW_BYTES, Sound::push).await.map(Some)
}

/// Gives a meter each whole record that a program writes, on a thread that may block.
async fn measure<Meter: Default + Send + 'static>(
    work: &StepWork<'_>,
    program: &Program,
    record_bytes: usize,
    take: impl Fn(&mut Meter, &[u8]) + Copy + Send + 'static,
) -> Result<Meter, Fault> {
    let mut child = work.workspace.spawn(program)?;
    let stdout = child.take_stdout();
    let measuring = async {
        let mut meter = Meter::default();
        let Some(mut stdout) = stdout else { return Ok(meter) };
        loop {
            let batch_bytes = record_bytes * BATCH_RECORDS;
            let mut batch = Vec::with_capacity(batch_bytes);
            if (&mut stdout).take(batch_bytes as u64).read_to_end(&mut batch).await? == 0 {
                return Ok::<_, Fault>(meter);
            }

            let taking = spawn::blocking(move || {
                batch.chunks_exact(record_bytes).for_each(|record| take(&mut meter, record));
                meter
            });
            meter = taking.await.map_err(io::Error::from)?;
        }
    };

    let (meter, ()) = tokio::try_join!(measuring, child.wait(|_| {}))?;
    Ok(meter)
}

/// The time of a frame in milliseconds, and its picture.
fn read_frame(record: &[u8]) -> Option<(u32, Thumbnail)> {
    let (y, chroma) = record.split_at_checked(LUMA_BYTES)?;
    let (u, v) = chroma.split_at(chroma.len() / 2);
    let luma_stamp = FRAME_WIDTH * STAMP_LINES;
    let chroma_stamp = luma_stamp / 4;

    let frame =
        Thumbnail::new(y.get(luma_stamp..)?, u.get(chroma_stamp..)?, v.get(chroma_stamp..)?);
    Some((u32::from_le_bytes(*y.first_chunk::<STAMP_BYTES>()?), frame))
}
