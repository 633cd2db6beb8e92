//! The MP3 file of a recording. A node runs no codec, so `stoa-mixer` makes it.

use std::{io, path::Path};

use platform_runtime::worker::mixer_command;
use proto::unit::Bitrate;
use tokio::fs::File;

/// Transcodes the AAC of the MP4 file at `from` into a new file at `to`.
pub(super) async fn transcode(
    worker: &Path,
    bitrate: Bitrate,
    from: &Path,
    to: &Path,
) -> io::Result<()> {
    let recording = File::open(from).await?.into_std().await;
    let mp3 = File::create(to).await?.into_std().await;

    let mut command = mixer_command(worker);
    command.arg("mp3").arg(bitrate.as_bps().to_string()).stdin(recording).stdout(mp3);
    let ended = command.spawn()?.wait_with_output().await?;
    if ended.status.success() {
        return Ok(());
    }
    let complaint = String::from_utf8_lossy(ended.stderr.trim_ascii());
    // No finding: it concerns one file.
    tracing::error!(status = %ended.status, %complaint, "an MP3 file could not be made");
    Err(io::Error::other("stoa-mixer could not make the MP3 file"))
}
