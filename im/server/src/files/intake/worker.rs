//! Runs `stoa-mixer thumb` and checks its answer.
//!
//! The worker's arguments are the thumbnails' sides, and its standard input is the file, open for
//! reading. It answers with a line of JSON, a [`Report`], followed by the thumbnails' bytes.

use std::{
    fs::File,
    io::{self, Cursor},
    path::Path,
    process::ExitStatus,
    time::Duration,
};

use platform_formats::{MediaType, Size};
use platform_runtime::worker::mixer_command;
use serde::Deserialize;
use tokio::{
    io::{AsyncRead, AsyncReadExt as _},
    time::timeout,
};

use crate::files::intake::Variant;

/// How long a worker may live. It limits its processor time itself, to less; this is for one that
/// hangs, or gets no processor.
const LIFETIME_MAX: Duration = Duration::from_secs(20);
/// Bytes of an answer: two PNGs of noise take 7 MB.
const ANSWER_BYTES_MAX: u64 = 8 << 20;
/// Bytes of a worker's standard error that are logged.
const COMPLAINT_BYTES_MAX: u64 = 512;
/// The length of a blurhash of four by three components.
const BLURHASH_BYTES: usize = 28;

#[derive(Deserialize)]
struct Report {
    size: Option<(u32, u32)>,
    duration_ms: Option<u32>,
    blurhash: Option<String>,
    /// The length of each thumbnail, the smaller first.
    thumbnails: Vec<usize>,
}

/// What a worker found out.
#[derive(Default)]
pub(crate) struct Answer {
    pub(crate) size: Option<Size>,
    pub(crate) duration_ms: Option<u32>,
    pub(crate) blurhash: Option<String>,
    pub(crate) images: Vec<Image>,
}

/// A thumbnail that is not on disk yet.
pub(crate) struct Image {
    pub(crate) variant: Variant,
    pub(crate) media_type: MediaType,
    pub(crate) size: Size,
    pub(crate) bytes: Vec<u8>,
}

/// Why there is no answer.
#[derive(Debug, thiserror::Error)]
pub(crate) enum Failure {
    #[error("cannot run the worker: {0}")]
    Io(#[from] io::Error),
    #[error("the worker did not end in time")]
    Timeout,
    #[error("the worker ended with {status}: {complaint:?}")]
    Ended { status: ExitStatus, complaint: String },
    #[error("the worker's answer is not valid")]
    Invalid,
}

impl Failure {
    /// Warns of what an operator can mend. Anybody can upload a file that does not decode.
    pub(crate) fn log(&self, media_type: MediaType) {
        let media_type = media_type.mime();
        match self {
            Self::Ended { .. } => tracing::info!(media_type, "no thumbnail: {self}"),
            Self::Io(_) | Self::Timeout | Self::Invalid => {
                // No finding: it concerns one file.
                tracing::warn!(media_type, "no thumbnail: {self}");
            }
        }
    }
}

/// Has a new worker look at `input`.
pub(crate) async fn run(program: &Path, input: File) -> Result<Answer, Failure> {
    let sides = Variant::ALL.map(|variant| variant.side().to_string());
    let mut child = mixer_command(program).arg("thumb").args(sides).stdin(input).spawn()?;

    let output = read(child.stdout.take(), ANSWER_BYTES_MAX);
    let complaint = read(child.stderr.take(), COMPLAINT_BYTES_MAX);
    let ended = timeout(LIFETIME_MAX, async { tokio::try_join!(output, complaint, child.wait()) });
    let (output, complaint, status) = ended.await.map_err(|_| Failure::Timeout)??;
    if !status.success() {
        let complaint = String::from_utf8_lossy(complaint.trim_ascii()).into_owned();
        return Err(Failure::Ended { status, complaint });
    }
    parse(&output).ok_or(Failure::Invalid)
}

/// Reads up to `bytes_max` and closes the pipe.
async fn read(pipe: Option<impl AsyncRead + Unpin>, bytes_max: u64) -> io::Result<Vec<u8>> {
    let mut bytes = Vec::new();
    if let Some(pipe) = pipe {
        pipe.take(bytes_max).read_to_end(&mut bytes).await?;
    }
    Ok(bytes)
}

fn parse(output: &[u8]) -> Option<Answer> {
    let (line, mut rest) = output.split_at(output.iter().position(|byte| *byte == b'\n')? + 1);
    let report: Report = serde_json::from_slice(line).ok()?;
    let mut images = Vec::new();
    for (variant, length) in Variant::ALL.into_iter().zip(report.thumbnails) {
        images.push(check_image(variant, rest.split_off(..length)?)?);
    }
    let is_blurhash = |hash: &String| {
        let is_digit =
            |byte: u8| byte.is_ascii_alphanumeric() || b"#$%*+,-.:;=?@[]^_{|}~".contains(&byte);
        hash.len() == BLURHASH_BYTES && hash.bytes().all(is_digit)
    };
    Some(Answer {
        size: report.size.and_then(|(width, height)| Size::new(width, height)),
        duration_ms: report.duration_ms,
        blurhash: report.blurhash.filter(is_blurhash),
        images,
    })
}

/// Accepts a JPEG or PNG that is no larger than its variant.
fn check_image(variant: Variant, bytes: &[u8]) -> Option<Image> {
    let found = platform_formats::inspect(&mut Cursor::new(bytes)).ok()?;
    let size = found.size().filter(|size| size.side() <= variant.side())?;
    let media_type = found.media_type;
    matches!(media_type, MediaType::Jpeg | MediaType::Png).then(|| Image {
        variant,
        media_type,
        size,
        bytes: bytes.to_vec(),
    })
}
