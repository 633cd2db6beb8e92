//! Recording file writer, with a sidecar file that names the source for crash recovery.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Write as _},
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use live_core::record::{Finalization, PARTIAL_SUFFIX, Step};

use super::{Event, Listed, Shared, Subject};

/// Suffix of the sidecar file that names a recording's source.
pub(super) const LABEL: &str = ".of";

/// At most one file at a time.
#[derive(Debug, Default)]
pub(super) struct Disk {
    open: Option<Open>,
}

#[derive(Debug)]
struct Open {
    file: Arc<File>,
    path: PathBuf,
    bytes: u64,
}

impl Disk {
    pub(super) fn follow(
        &mut self,
        shared: &Shared,
        subject: &Subject,
        step: Step,
    ) -> io::Result<()> {
        match step {
            Step::Open(name) => {
                let open = Open::begin(shared, &name)?;
                // It is a convenience: the recording is worth more.
                if let Ok(text) = serde_json::to_vec(subject) {
                    let _ = fs::write(label(&open.path), text);
                }
                self.open = Some(open);
                shared.tell(Event::FileOpened { subject: subject.clone() });
            }
            Step::Write(bytes) => {
                let Some(open) = &mut self.open else { return Ok(()) };
                (&*open.file).write_all(&bytes)?;
                open.bytes += bytes.len() as u64;
                metrics::counter!("stoa_recording_written_bytes_total")
                    .increment(bytes.len() as u64);
            }
            Step::Close(ending) => {
                let Some(open) = &self.open else { return Ok(()) };
                let file = finish(shared, &open.file, &open.path, open.bytes, &ending)?;
                self.open = None;
                tell(shared, subject, file);
            }
        }
        Ok(())
    }

    /// Starts an fsync without waiting for it.
    pub(super) fn sync(&self) {
        if let Some(file) = self.open.as_ref().map(|open| Arc::clone(&open.file)) {
            tokio::task::spawn_blocking(move || {
                if let Err(error) = file.sync_data() {
                    tracing::error!(%error, "recording fsync failed");
                }
            });
        }
    }

    /// Nothing can be written any more: keeps what there is.
    pub(super) fn give_up(&mut self, shared: &Shared, subject: &Subject) {
        let Some(open) = self.open.take() else { return };
        match shared.mend(&open.path) {
            Ok(Some(file)) => tell(shared, subject, file),
            Ok(None) => {}
            Err(error) => {
                tracing::error!(%error, "recording left unfinished until the next start");
            }
        }
    }
}

impl Open {
    /// Makes the file. One of the same name that is still written stays.
    fn begin(shared: &Shared, name: &str) -> io::Result<Self> {
        let stem = name.strip_suffix(PARTIAL_SUFFIX).unwrap_or(name);
        let (stem, ending) = stem.rsplit_once('.').unwrap_or((stem, "mp4"));
        let mut path = shared.config.folder.join(name);
        let mut number = 2;
        loop {
            match OpenOptions::new().read(true).write(true).create_new(true).open(&path) {
                Ok(file) => return Ok(Self { file: Arc::new(file), path, bytes: 0 }),
                Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                    path = shared
                        .config
                        .folder
                        .join(format!("{stem}-{number}.{ending}{PARTIAL_SUFFIX}"));
                    number += 1;
                }
                Err(error) => return Err(error),
            }
        }
    }
}

/// Finishes a file that is whole up to `bytes`. The index is a convenience: a full disk may refuse
/// it.
pub(super) fn finish(
    shared: &Shared,
    file: &File,
    path: &Path,
    bytes: u64,
    ending: &Finalization,
) -> io::Result<Listed> {
    let mut len = bytes + ending.index.len() as u64;
    file.write_all_at(&ending.lasts_ms.to_be_bytes(), ending.lasts_at)?;
    if file.write_all_at(&ending.index, bytes).is_err() {
        file.set_len(bytes)?;
        len = bytes;
    }
    file.sync_data()?;
    let name = shared.settle(path, &ending.name)?;
    // Concatenated files have no sidecar.
    let _ = fs::remove_file(label(path));
    // The rename is durable once the directory is synced.
    File::open(&shared.config.folder)?.sync_all()?;
    Ok(Listed { name, bytes: len, began_s: ending.began_s, lasts_ms: ending.lasts_ms })
}

/// The sidecar path of the unfinished file at `path`.
fn label(path: &Path) -> PathBuf {
    let mut label = path.as_os_str().to_owned();
    label.push(LABEL);
    label.into()
}

/// The source of a truncated file; empty without a sidecar.
pub(super) fn labelled(path: &Path) -> Subject {
    let text = fs::read(label(path)).unwrap_or_default();
    serde_json::from_slice(&text).unwrap_or_default()
}

/// Reports that a file is finished.
pub(super) fn tell(shared: &Shared, subject: &Subject, file: Listed) {
    let Listed { name, bytes, lasts_ms, .. } = &file;
    tracing::info!(?subject, name, bytes, lasts_ms, "a recording is finished");
    shared.remember(subject, &file);
    shared.tell(Event::FileClosed { subject: subject.clone(), file });
    shared.finished.notify_one();
}
