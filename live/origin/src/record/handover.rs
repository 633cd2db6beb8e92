//! Finished files that wait for the media library, durably.
//!
//! Each has a note, written before the file gets its last name: a crash in between leaves a growing
//! file, whose repair writes the same note again. Where the file system allows it, a hard link
//! keeps the bytes even if the recording is deleted at once. Where it does not, a file that the
//! catalog takes stays in the folder under a hidden name.

use std::{
    fs::{self, File},
    io::{self, Write as _},
    os::unix::fs::MetadataExt as _,
    path::{Path, PathBuf},
    sync::Arc,
};

use platform_files::disk::remove;
use serde::{Deserialize, Serialize};

use super::{Label, RecordedFile, RecordingSource, Recordings, RecordingsInner};

/// The extension of a note whose file still waits.
const WAITING: &str = "waiting";
/// The extension of a note whose file was taken.
const TAKEN: &str = "taken";
/// The extension of a note that is being written.
const DRAFT: &str = "draft";
/// The extension of the hard link.
const MEDIA: &str = "mp4";

/// A finished file. It is listed until it is [forgotten](Self::forget), also after restarts.
#[derive(Clone, Debug)]
pub struct Handover {
    /// The file, with its source.
    pub file: RecordedFile,
    /// Where its bytes are; `None`: they were taken, or deleted.
    pub path: Option<PathBuf>,
    note: PathBuf,
    /// The place for its bytes in the folder of recordings.
    hidden: PathBuf,
    id: u64,
}

/// A note, as JSON.
#[derive(Default, Serialize, Deserialize)]
struct Note {
    #[serde(flatten)]
    file: RecordedFile,
    /// The file's id in the catalog; 0 without one.
    #[serde(default)]
    id: u64,
}

impl Handover {
    /// Records that its bytes are no longer needed.
    ///
    /// # Errors
    /// The disk failed.
    pub async fn mark_taken(&mut self) -> io::Result<()> {
        let taken = self.note.with_extension(TAKEN);
        tokio::fs::rename(&self.note, &taken).await?;
        (self.note, self.path) = (taken, None);
        remove(&self.hidden).await?;
        remove(&self.note.with_extension(MEDIA)).await
    }

    /// Takes it off the list.
    ///
    /// # Errors
    /// The disk failed.
    pub async fn forget(&self) -> io::Result<()> {
        remove(&self.hidden).await?;
        remove(&self.note.with_extension(MEDIA)).await?;
        remove(&self.note).await
    }
}

impl Recordings {
    /// The files that were handed over, oldest first.
    ///
    /// # Errors
    /// The disk failed.
    pub async fn handovers(&self) -> io::Result<Vec<Handover>> {
        let mut all = self.blocking(RecordingsInner::handovers).await?;
        let Some(catalog) = self.shared.catalog() else { return Ok(all) };

        // Of a writer and its mirror, the catalog decides which one the library hears from.
        let is_decided = |handover: &Handover| {
            let label = Label::read(&self.shared.config.folder.join(&handover.file.name));
            label.is_none_or(|label| label.id != handover.id)
        };
        all.retain(is_decided);
        for handover in all.iter_mut().filter(|handover| handover.path.is_some()) {
            if catalog.is_delivered_elsewhere(handover.id).await? {
                handover.mark_taken().await?;
            }
        }
        Ok(all)
    }

    /// Ends when a file was handed over since the last call.
    pub async fn until_handover(&self) {
        self.shared.handed_over.notified().await;
    }

    /// Whether this node has an unfinished file of a source. Its handover precedes `false`.
    #[must_use]
    pub fn is_writing(&self, source: &RecordingSource) -> bool {
        let writing = self.shared.writing.lock();
        writing.iter().any(|open| open.upgrade().is_some_and(|open| *open == *source))
    }
}

impl RecordingsInner {
    /// The source counts as being written while the result lives.
    pub(super) fn begin_writing(&self, source: &RecordingSource) -> Arc<RecordingSource> {
        let source = Arc::new(source.clone());
        let mut writing = self.writing.lock();
        writing.retain(|open| open.strong_count() > 0);
        writing.push(Arc::downgrade(&source));
        source
    }

    /// Hands over a whole file that is still at `growing`. Joined files have no stream, and are
    /// left out. A failure does not harm the recording.
    pub(super) fn hand_over(&self, growing: &Path, file: RecordedFile, id: u64) {
        let folder = self.config.handover.as_ref().filter(|_| file.source.stream.is_some());
        let note = Note { file, id };
        match folder.map(|folder| write_note(folder, growing, &note)) {
            None => {}
            Some(Ok(())) => self.handed_over.notify_one(),
            Some(Err(error)) => {
                // No finding: it concerns one file.
                tracing::warn!(name = note.file.name, %error, "a recording cannot enter the library");
            }
        }
    }

    /// Hides a file that is about to leave the folder, if the library waits for it there.
    pub(super) fn keep_for_library(&self, name: &str) -> io::Result<()> {
        if name.ends_with(".jpg") {
            return Ok(());
        }
        let path = self.config.folder.join(name);
        match self.handovers()?.iter().find(|handover| handover.path.as_ref() == Some(&path)) {
            Some(handover) => fs::rename(&path, &handover.hidden),
            None => Ok(()),
        }
    }

    fn handovers(&self) -> io::Result<Vec<Handover>> {
        let Some(folder) = self.config.handover.as_ref().filter(|folder| folder.is_dir()) else {
            return Ok(Vec::new());
        };
        // With it, no note is ahead of its file's name.
        let _naming = self.naming.lock();
        let mut all = Vec::new();
        for entry in fs::read_dir(folder)? {
            let note = entry?.path();
            let is_waiting = match note.extension().and_then(|extension| extension.to_str()) {
                Some(WAITING) => true,
                Some(TAKEN) => false,
                Some(MEDIA) if note.with_extension(WAITING).exists() => continue,
                // A crash left it behind.
                _ => {
                    super::queue::remove_file(&note)?;
                    continue;
                }
            };
            let text = match fs::read(&note) {
                // The library has taken it meanwhile.
                Err(error) if error.kind() == io::ErrorKind::NotFound => continue,
                text => text?,
            };
            let Note { file, id } = serde_json::from_slice(&text).unwrap_or_default();
            let stem = note.file_stem().unwrap_or_default().to_string_lossy();
            let hidden = self.config.folder.join(format!(".{stem}.{MEDIA}"));
            let places =
                [note.with_extension(MEDIA), hidden.clone(), self.config.folder.join(&file.name)];
            let path = places.into_iter().find(|place| is_waiting && place.is_file());
            all.push(Handover { file, path, note, hidden, id });
        }
        all.sort_by_key(|handover| handover.file.began_at);
        Ok(all)
    }
}

fn write_note(folder: &Path, growing: &Path, note: &Note) -> io::Result<()> {
    fs::create_dir_all(folder)?;
    let stem = folder.join(format!("{}-{}", note.file.began_at.0, fs::metadata(growing)?.ino()));
    // The folder may be on another file system.
    let _ = fs::hard_link(growing, stem.with_extension(MEDIA));
    let mut draft = File::create(stem.with_extension(DRAFT))?;
    draft.write_all(&serde_json::to_vec(note)?)?;
    draft.sync_data()?;
    fs::rename(stem.with_extension(DRAFT), stem.with_extension(WAITING))?;
    File::open(folder)?.sync_all()
}
