//! Recordings whose stream is interrupted. Their files stay open for the encoder's return, so the
//! media library gets a finished copy.

use std::{
    fs::{self, File},
    io::{self, Read as _},
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use live_core::record::Finalization;
use tokio::sync::broadcast;
use tokio_util::sync::CancellationToken;

use super::{DiskReserve, RecordedFile, RecordingSource, Recordings, files::JOINING};

/// An unfinished file whose stream is gone, and may come back.
#[derive(Debug)]
pub struct Interruption {
    /// The file as it will be finished unless the stream comes back.
    pub file: RecordedFile,
    /// Fires when the stream is back, or the file is finished.
    pub over: CancellationToken,
    growing: PathBuf,
    /// The bytes of `growing` so far.
    bytes: u64,
    ending: Finalization,
    copy: PathBuf,
    is_copied: AtomicBool,
    reserve: DiskReserve,
}

impl Interruption {
    pub(super) fn new(
        source: RecordingSource,
        growing: &Path,
        bytes: u64,
        ending: Finalization,
        reserve: DiskReserve,
    ) -> Self {
        let Finalization { name, index, began_s, lasts_ms, .. } = &ending;
        let file = RecordedFile::new(name.clone(), bytes + index.len() as u64, *began_s, *lasts_ms);
        let mut copy = growing.as_os_str().to_owned();
        copy.push(format!(".{bytes}{JOINING}"));
        Self {
            file: RecordedFile { source, ..file },
            over: CancellationToken::new(),
            growing: growing.to_owned(),
            bytes,
            ending,
            copy: copy.into(),
            is_copied: AtomicBool::new(false),
            reserve,
        }
    }

    /// Writes a copy with the bytes that the finished file will have, and returns its path. The
    /// copy lasts until the interruption is over.
    ///
    /// # Errors
    /// The disk is full or failed, or the file was finished meanwhile.
    pub async fn finished_copy(self: &Arc<Self>) -> io::Result<PathBuf> {
        let this = Arc::clone(self);
        spawn::blocking(move || this.write_copy()).await.map_err(io::Error::other)??;
        Ok(self.copy.clone())
    }

    fn write_copy(&self) -> io::Result<()> {
        let _room = self.reserve.take(self.file.bytes)?;
        let mut copy = File::create_new(&self.copy)?;
        io::copy(&mut File::open(&self.growing)?.take(self.bytes), &mut copy)?;
        copy.write_all_at(&self.ending.lasts_ms.to_be_bytes(), self.ending.lasts_at)?;
        copy.write_all_at(&self.ending.index, self.bytes)?;
        copy.sync_data()?;
        self.is_copied.store(true, Ordering::Release);
        Ok(())
    }

    /// Puts the copy in place of the finished file, which has the same bytes, so that the recording
    /// shares them with the library. A failure only costs space.
    pub(super) fn replace(&self, finished: &Path) {
        if self.is_copied.load(Ordering::Acquire) {
            let _ = fs::rename(&self.copy, finished);
        }
    }
}

impl Drop for Interruption {
    fn drop(&mut self) {
        // What stays is removed at the next start.
        let _ = fs::remove_file(&self.copy);
    }
}

impl Recordings {
    /// The interruptions from now on.
    #[must_use]
    pub fn interruptions(&self) -> broadcast::Receiver<Arc<Interruption>> {
        self.shared.interruptions.subscribe()
    }
}
