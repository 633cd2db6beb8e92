//! Recording file writer.

use std::{
    fs::{File, OpenOptions},
    io::{self, Write as _},
    os::unix::fs::FileExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use live_core::record::{Finalization, PARTIAL_SUFFIX, Step};
use platform_runtime::spawn;
use proto::time::LogTime;
use tokio::sync::watch;
use tokio_util::sync::DropGuard;

use super::{
    Event, Interruption, Label, OpenFile, Progress, RecordedFile, RecordingSource, RecordingsInner,
    files::{read_head, tagged},
    queue::{Finished, Writing},
};

/// A file begins only with so much room, or a disk at its reserve would get one for each fragment.
const OPENING_ROOM_BYTES: u64 = 4 << 20;
/// The writes of a file with media: its head, and a fragment.
const FIRST_FRAGMENT_WRITES: u64 = 2;

/// At most one file at a time.
#[derive(Debug, Default)]
pub(super) struct Disk {
    open: Option<Open>,
}

#[derive(Debug)]
struct Open {
    file: Arc<File>,
    path: PathBuf,
    label: Label,
    bytes: u64,
    writes: u64,
    /// Since the last write. The guard ends it.
    interruption: Option<(Arc<Interruption>, DropGuard)>,
    writing: Writing,
}

impl Disk {
    pub(super) fn follow(
        &mut self,
        shared: &RecordingsInner,
        subject: &RecordingSource,
        step: Step,
    ) -> io::Result<()> {
        match step {
            Step::Open(name) => {
                self.open = Some(Open::begin(shared, subject, &name)?);
                shared.emit(Event::FileOpened { subject: subject.clone() });
            }
            Step::Write(bytes) => {
                let Some(open) = &mut self.open else { return Ok(()) };
                open.append(shared, &bytes)?;
            }
            Step::Close(ending) => {
                let Some(open) = &self.open else { return Ok(()) };
                let label = open.label.clone();
                let finished = finish(shared, &open.file, &open.path, open.bytes, &ending, label)?;
                if let Some((interruption, _)) = &open.interruption {
                    interruption.replace(&shared.config.folder.join(&finished.file.name));
                }
                if let Some(open) = self.open.take() {
                    open.close(shared, finished);
                }
            }
        }
        Ok(())
    }

    /// Announces that the open file's stream is gone, unless nothing was written since it last was.
    pub(super) fn interrupt(
        &mut self,
        shared: &RecordingsInner,
        subject: &RecordingSource,
        ending: Finalization,
    ) {
        if let Some(open) = self.open.as_mut().filter(|open| open.interruption.is_none()) {
            let new = Arc::new(Interruption::new(
                subject.clone(),
                &open.path,
                open.bytes,
                ending,
                shared.config.reserve.clone(),
            ));
            open.interruption = Some((Arc::clone(&new), new.over.clone().drop_guard()));
            let _has_no_subscriber = shared.interruptions.send(new);
        }
    }

    /// Starts an fsync without waiting for it.
    pub(super) fn sync(&self) {
        if let Some(file) = self.open.as_ref().map(|open| Arc::clone(&open.file)) {
            spawn::blocking(move || {
                if let Err(error) = file.sync_data() {
                    // Finding: recordingFailed, by the failure that is reported.
                    tracing::error!(%error, "recording fsync failed");
                }
            });
        }
    }

    /// Nothing can be written any more: keeps what there is.
    pub(super) fn give_up(&mut self, shared: &RecordingsInner) {
        let Some(open) = self.open.take() else { return };
        match shared.repair(&open.path, open.label.clone()) {
            Ok(Some(finished)) => open.close(shared, finished),
            Ok(None) => {}
            Err(error) => {
                // No finding: the next start finishes this file.
                tracing::error!(%error, "recording left unfinished until the next start");
            }
        }
    }
}

impl Open {
    fn begin(shared: &RecordingsInner, source: &RecordingSource, name: &str) -> io::Result<Self> {
        shared.config.reserve.take(OPENING_ROOM_BYTES)?;
        let (file, path) = create_growing(&shared.config.folder, name)?;
        let label = shared.label(source.clone());
        // The recording is worth more than its label.
        let _ = label.write(&path);

        let progress = watch::Sender::default();
        let writing = Writing { progress, _source: shared.begin_writing(source) };
        let file = Arc::new(file);
        Ok(Self { file, path, label, bytes: 0, writes: 0, interruption: None, writing })
    }

    fn append(&mut self, shared: &RecordingsInner, bytes: &[u8]) -> io::Result<()> {
        let len = bytes.len() as u64;
        self.interruption = None;
        let _room = shared.config.reserve.take(len)?;
        (&*self.file).write_all(bytes)?;
        self.bytes += len;
        self.writes += 1;
        metrics::counter!("stoa_recording_written_bytes_total").increment(len);

        self.writing.progress.send_replace(Progress { bytes: self.bytes, is_finished: false });
        if self.writes == FIRST_FRAGMENT_WRITES {
            self.on_first_fragment(shared)?;
        }
        Ok(())
    }

    /// From here on there is something to lose.
    fn on_first_fragment(&self, shared: &RecordingsInner) -> io::Result<()> {
        let Some(catalog) = shared.config.catalog.clone() else { return Ok(()) };
        let Some(head) = read_head(&self.file)? else { return Ok(()) };

        // After a power failure, the label tells that the file and its mirror are the same.
        let path = self.path.clone();
        spawn::blocking(move || Label::sync(&path));

        let name = self.path.file_name().unwrap_or_default().to_string_lossy().into_owned();
        catalog.on_opened(OpenFile {
            id: self.label.id,
            name,
            source: self.label.source.clone(),
            began_at: LogTime(head.made_s.saturating_mul(1_000)),
            file: Arc::clone(&self.file),
            progress: self.writing.progress.subscribe(),
        });
        Ok(())
    }

    fn close(self, shared: &RecordingsInner, finished: Finished) {
        drop(self.interruption);
        self.writing.progress.send_modify(|progress| progress.is_finished = true);
        shared.deliver(finished, Some(self.writing));
    }
}

/// Makes a growing file. One of the same name that is still written stays.
pub(super) fn create_growing(folder: &Path, name: &str) -> io::Result<(File, PathBuf)> {
    let bare = name.strip_suffix(PARTIAL_SUFFIX).unwrap_or(name);
    let mut path = folder.join(name);
    let mut number = 2;
    loop {
        match OpenOptions::new().read(true).write(true).create_new(true).open(&path) {
            Ok(file) => return Ok((file, path)),
            Err(error) if error.kind() == io::ErrorKind::AlreadyExists => {
                path = folder.join(tagged(bare, &format!("-{number}")) + PARTIAL_SUFFIX);
                number += 1;
            }
            Err(error) => return Err(error),
        }
    }
}

/// Writes the duration and the index of a file that ends with a whole fragment. Blocks.
///
/// # Errors
/// The disk is full or failed.
pub fn finalize(file: &File, ending: &Finalization) -> io::Result<()> {
    file.write_all_at(&ending.lasts_ms.to_be_bytes(), ending.lasts_at)?;
    file.write_all_at(&ending.index, file.metadata()?.len())
}

/// Finishes and names a file of the folder that is whole up to `bytes`. Unlike [`finalize`], it
/// does without the index if a full disk refuses that. The index may use the disk's reserve.
pub(super) fn finish(
    shared: &RecordingsInner,
    file: &File,
    path: &Path,
    bytes: u64,
    ending: &Finalization,
    label: Label,
) -> io::Result<Finished> {
    let mut len = bytes + ending.index.len() as u64;
    file.write_all_at(&ending.lasts_ms.to_be_bytes(), ending.lasts_at)?;
    if file.write_all_at(&ending.index, bytes).is_err() {
        file.set_len(bytes)?;
        len = bytes;
    }
    file.sync_data()?;

    let named = |name: &str| RecordedFile {
        source: label.source.clone(),
        ..RecordedFile::new(name.into(), len, ending.began_s, ending.lasts_ms)
    };
    let hand_over = |name: &str| shared.hand_over(path, named(name), label.id);
    let claim = shared.rename_labelled(path, &ending.name, &label, hand_over)?;
    // The rename is durable once the directory is synced.
    File::open(&shared.config.folder)?.sync_all()?;

    let file = named(&claim.name);
    let RecordedFile { source: subject, name, bytes, duration_ms: lasts_ms, .. } = &file;
    tracing::info!(?subject, name, bytes, lasts_ms, "a recording is finished");
    Ok(Finished { file, label, claim })
}
