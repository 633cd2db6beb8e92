//! The decoded audio in the workspace.

use std::{
    fs::File,
    io::{self, BufReader, Read as _, Seek as _, SeekFrom},
    ops::Range,
    path::PathBuf,
};

use media_model::{Fault, FaultKind};
use media_sandbox::{Program, Workspace};
use media_steps::StepWork;
use platform_runtime::spawn;

use crate::{
    pcm::{BYTES_PER_MS, SAMPLE_RATE, wav_header},
    silence::{self, Batch, FRAME_MS},
    voice::{Voice, VoiceMeter},
};

const NAME: &str = "speech.pcm";
/// A day: 2.8 GB on disk, and 17 MB of measurements in memory.
const DURATION_S_MAX: u32 = 86_400;

/// The first audio stream of a step's source.
#[derive(Debug)]
pub(crate) struct Audio(PathBuf);

impl Audio {
    /// Decodes it. Gaps in its time stamps become silence, so that times stay the video's.
    pub(crate) async fn decode(work: &StepWork<'_>, share: Range<f64>) -> Result<Self, Fault> {
        let info = &work.source.info;
        let Some(stream) = info.audio.first() else {
            return Err(Fault::new(FaultKind::NoAudio, "subtitles need audio; the input has none"));
        };
        if info.duration.0 > f64::from(DURATION_S_MAX) {
            return Err(Fault::new(FaultKind::TooLong, "subtitles are made for at most 24 hours"));
        }
        let output = format!(
            "-map 0:{} -af {} -ar {SAMPLE_RATE} -ac 1 -t {DURATION_S_MAX} -f s16le {NAME}",
            stream.index,
            work.source.audio_gap_filters()
        );
        let mut arguments = work.source.arguments();
        arguments.extend(output.split(' ').map(String::from));
        let duration = info.duration.duration();
        work.workspace.run(&Program { duration, share, ..Program::ffmpeg(arguments) }).await?;
        Ok(Self(work.workspace.path(NAME)))
    }

    /// The level and the pitch of each of its frames. A day takes minutes, so this stops early if
    /// the work is cancelled.
    pub(crate) async fn measure(&self, workspace: &Workspace) -> io::Result<(Vec<u16>, Voice)> {
        let path = self.0.clone();
        let cancel = workspace.cancel().clone();
        spawn::blocking(move || {
            let mut file = BufReader::with_capacity(1 << 20, File::open(path)?);
            let (mut frame, mut levels) = ([0; (FRAME_MS * BYTES_PER_MS) as usize], Vec::new());
            let mut meter = VoiceMeter::new();

            let frames = 0..file.get_ref().metadata()?.len() / frame.len() as u64;
            for _ in frames.take_while(|_| !cancel.is_cancelled()) {
                file.read_exact(&mut frame)?;
                levels.push(silence::level(&frame));
                meter.push(&frame);
            }
            Ok((levels, meter.finish()))
        })
        .await?
    }

    /// A batch as a WAV file.
    pub(crate) async fn wav(&self, batch: &Batch) -> io::Result<Vec<u8>> {
        let (path, spans) = (self.0.clone(), batch.0.clone());
        let mut wav = wav_header(batch.duration_ms() * BYTES_PER_MS);
        spawn::blocking(move || {
            let (mut file, bytes) =
                (File::open(path)?, |ms| u64::from(ms) * u64::from(BYTES_PER_MS));
            for span in spans {
                file.seek(SeekFrom::Start(bytes(span.start)))?;
                file.by_ref().take(bytes(span.end - span.start)).read_to_end(&mut wav)?;
            }
            Ok(wav)
        })
        .await?
    }
}
