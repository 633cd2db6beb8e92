//! The local file that a download writes, within its limits.

use std::{
    io::SeekFrom,
    ops::Range,
    path::{Path, PathBuf},
    time::Duration,
};

use media_model::{Fault, FaultKind};
use platform_files::disk;
use tokio::{
    fs::File,
    io::{AsyncSeekExt as _, AsyncWriteExt as _},
    sync::watch,
};

/// Free space is checked after so many bytes.
const CHECK_EVERY_BYTES: u64 = 1 << 20;

/// What a download may take.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Limits {
    pub(crate) bytes_max: u64,
    pub(crate) time_max: Duration,
    /// Bytes of the disk that stay free.
    pub(crate) reserve_bytes: u64,
}

/// What a fetched file no longer shows of its source.
#[derive(Clone, Debug, Default)]
pub struct Outline {
    /// Of an HLS source, as they came: the multivariant playlist if there is one, that of the main
    /// rendition, and that of its separate audio.
    pub playlists: Vec<String>,
    /// Where the segments of the main rendition are in the file.
    pub segments: Vec<Range<u64>>,
    /// Why the file does not play as its source does. It can still be inspected.
    pub defect: Option<Fault>,
    /// A warning that the source has further audio tracks, or subtitles.
    pub omission: Option<String>,
}

impl Outline {
    /// Refuses a file of which a part would not play.
    ///
    /// # Errors
    /// A segment held no media, or its timestamps went back.
    pub fn require_whole(&self) -> Result<(), Fault> {
        self.defect.clone().map_or(Ok(()), Err)
    }
}

/// A new file, which is removed unless it is finished.
pub(crate) struct Target {
    file: File,
    path: PathBuf,
    limits: Limits,
    written: u64,
    checked_until: u64,
    is_finished: bool,
    pub(crate) outline: Outline,
}

impl Target {
    pub(crate) async fn create(path: &Path, limits: Limits) -> Result<Self, Fault> {
        // An older file may be a link to a blob, and must not be written through.
        disk::remove(path).await?;
        let (file, path) = (File::create_new(path).await?, path.to_owned());
        let outline = Outline::default();
        Ok(Self { file, path, limits, written: 0, checked_until: 0, is_finished: false, outline })
    }

    pub(crate) const fn written(&self) -> u64 {
        self.written
    }

    /// Refuses a source whose size is known, before any of it is read.
    pub(crate) async fn admit(&self, bytes: u64) -> Result<(), Fault> {
        let Limits { bytes_max, reserve_bytes, .. } = self.limits;
        if bytes > bytes_max {
            let message = format!("the source has {bytes} bytes, and may have {bytes_max}");
            return Err(Fault::new(FaultKind::TooLarge, message));
        }
        Ok(disk::check_space(&self.path, bytes, reserve_bytes).await?)
    }

    pub(crate) async fn write(&mut self, piece: &[u8]) -> Result<(), Fault> {
        let Limits { bytes_max, reserve_bytes, .. } = self.limits;
        self.written += piece.len() as u64;
        if self.written > bytes_max {
            let message = format!("the source has not ended after {bytes_max} bytes");
            return Err(Fault::new(FaultKind::Endless, message));
        }
        if self.written > self.checked_until {
            self.checked_until = self.written + CHECK_EVERY_BYTES;
            disk::check_space(&self.path, piece.len() as u64, reserve_bytes).await?;
        }
        Ok(self.file.write_all(piece).await?)
    }

    /// Discards what was written.
    pub(crate) async fn restart(&mut self) -> Result<(), Fault> {
        (self.written, self.checked_until) = (0, 0);
        self.file.flush().await?;
        self.file.set_len(0).await?;
        self.file.seek(SeekFrom::Start(0)).await?;
        Ok(())
    }

    pub(crate) async fn finish(mut self) -> Result<Outline, Fault> {
        self.file.flush().await?;
        self.is_finished = true;
        Ok(std::mem::take(&mut self.outline))
    }
}

impl Drop for Target {
    fn drop(&mut self) {
        if !self.is_finished {
            let _ = std::fs::remove_file(&self.path);
        }
    }
}

/// Reports that `done` of `all` are there.
pub(crate) fn report(progress: &watch::Sender<f64>, done: u64, all: u64) {
    progress.send_replace((done as f64 / all.max(1) as f64).min(1.0));
}

/// Counts bytes that came from a source.
pub(crate) fn count_received(piece: &[u8]) {
    metrics::counter!("stoa_library_received_bytes_total").increment(piece.len() as u64);
}
