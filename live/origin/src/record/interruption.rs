//! Recordings whose stream is interrupted. Their files stay open for the encoder's return, so the
//! media library gets a finished copy.

use std::{
    fs::{self, File},
    io::{self, Read as _},
    path::{Path, PathBuf},
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use live_core::record::Finalization;
use platform_runtime::spawn;
use tokio::sync::broadcast;
use tokio_util::sync::CancellationToken;

use super::{DiskReserve, RecordedFile, RecordingSource, Recordings, files::JOINING, finalize};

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
    /// copy stays there until the interruption is dropped.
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
        finalize(&copy, &self.ending)?;
        copy.sync_data()?;
        self.is_copied.store(true, Ordering::Release);
        Ok(())
    }

    /// Puts the copy in place of the finished file, which has the same bytes, so that the recording
    /// shares them with the library. A failure only costs space.
    pub(super) fn replace(&self, finished: &Path) {
        if !self.is_copied.load(Ordering::Acquire) {
            return;
        }

        // The copy keeps its own name, by which the library may be storing it right now.
        let link = self.copy.with_extension(format!("link{JOINING}"));
        if fs::hard_link(&self.copy, &link).and_then(|()| fs::rename(&link, finished)).is_err() {
            let _ = fs::remove_file(&link);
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

#[cfg(test)]
mod tests {
    use std::{fs, os::unix::fs::MetadataExt as _, path::Path};

    use super::{DiskReserve, Finalization, Interruption, RecordingSource};

    #[test]
    fn the_copy_stays_readable_when_its_recording_is_finished() {
        let folder = tempfile::tempdir().unwrap();
        let growing = folder.path().join("show.mp4.part");
        let finished = folder.path().join("show.mp4");
        fs::write(&growing, "....media").unwrap();
        let ending = Finalization {
            name: "show.mp4".into(),
            index: "index".into(),
            lasts_at: 0,
            lasts_ms: 7,
            began_s: 0,
        };
        let source = RecordingSource::default();
        let interruption = Interruption::new(source, &growing, 9, ending, DiskReserve::default());
        interruption.write_copy().unwrap();

        fs::rename(&growing, &finished).unwrap();
        interruption.replace(&finished);
        let inode = |path: &Path| fs::metadata(path).unwrap().ino();
        assert_eq!(inode(&interruption.copy), inode(&finished));

        drop(interruption);
        assert_eq!(fs::read(&finished).unwrap(), b"\0\0\0\x07mediaindex");
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 1);
    }
}
