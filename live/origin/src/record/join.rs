//! Concatenation of recordings, wherever they are.

use std::{
    fs::{self, File, OpenOptions},
    io::{self, Read as _, Seek as _, SeekFrom, Write as _},
    path::PathBuf,
    sync::Arc,
};

use live_core::{
    mp4::read::FileSection,
    record::{Mp4Concat, is_name},
};
use tokio::sync::OwnedSemaphorePermit;

use super::{
    Label, RecordedFile, RecordingSource, Recordings, RecordingsInner,
    disk::finish,
    files::{JOINING, walk},
    location::{Location, retry_if_moved},
    queue::Finished,
};

/// Where a node finds a recording.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FilePlace {
    /// On its disk.
    Disk,
    /// In the catalog or the bucket, where any node reads it.
    Store,
}

impl Recordings {
    /// Whether a finished recording is on this node's disk.
    #[must_use]
    pub fn is_on_disk(&self, name: &str) -> bool {
        is_name(name) && self.shared.config.folder.join(name).is_file()
    }

    /// Where a finished recording is, if this node can read it.
    ///
    /// # Errors
    /// The object store does not answer.
    pub async fn locate(&self, name: &str) -> io::Result<Option<FilePlace>> {
        let found = async {
            let location = self.shared.find(name).await?;
            if matches!(location, Location::Folder(_)) {
                return Ok(FilePlace::Disk);
            }
            self.shared.len(&location).await.map(|_| FilePlace::Store)
        };
        match found.await {
            Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(None),
            found => found.map(Some),
        }
    }

    /// Whether this node reads files that are not on its disk.
    #[must_use]
    pub fn reads_shared_files(&self) -> bool {
        self.shared.store.is_some() || self.shared.catalog().is_some()
    }

    /// Joins recordings, in this order, into a new one that is called like `name`. Dropping the
    /// future discards what is half joined.
    ///
    /// # Errors
    /// `NotFound`: one is missing; `InvalidInput` or `InvalidData`: they do not fit together;
    /// `StorageFull`: the result does not fit on the disk; otherwise the disk or the store failed.
    pub async fn join(&self, names: Vec<String>, name: String) -> io::Result<RecordedFile> {
        if !names.iter().chain([&name]).all(|name| is_name(name)) {
            return Err(io::ErrorKind::InvalidInput.into());
        }
        let turn = Arc::clone(&self.shared.joins).acquire_owned().await;
        let turn = turn.map_err(io::Error::other)?;
        let mut joining =
            self.blocking(move |shared| ConcatFile::begin(shared, name, turn)).await?;
        for name in names {
            let open = || async {
                let location = self.find_to_download(&name).await?;
                self.shared.open(&location.ok_or(io::ErrorKind::NotFound)?).await
            };
            let file = retry_if_moved(open).await.map_err(|error| match error.kind() {
                io::ErrorKind::NotFound => {
                    io::Error::new(error.kind(), format!("there is no recording {name}"))
                }
                _ => error,
            })?;
            joining = self.blocking(move |shared| joining.add(shared, &file)).await?;
        }
        let finished = self.blocking(move |shared| joining.end(shared)).await?;
        Ok(self.shared.deliver_joined(finished).await)
    }
}

/// A file that others are appended to. It is thrown away unless it is ended.
struct ConcatFile {
    name: String,
    path: PathBuf,
    out: File,
    joiner: Option<Mp4Concat>,
    /// The next join, which may have the same name, waits until this file is gone.
    _turn: OwnedSemaphorePermit,
}

impl ConcatFile {
    fn begin(
        shared: &RecordingsInner,
        name: String,
        turn: OwnedSemaphorePermit,
    ) -> io::Result<Self> {
        let path = shared.config.folder.join(format!("{name}{JOINING}"));
        let out = OpenOptions::new().read(true).write(true).create_new(true).open(&path)?;
        Ok(Self { name, path, out, joiner: None, _turn: turn })
    }

    fn add(mut self, shared: &RecordingsInner, file: &File) -> io::Result<Self> {
        let _room = shared.config.reserve.take(file.metadata()?.len())?;
        append(&mut self.joiner, file, &mut self.out)?;
        Ok(self)
    }

    fn end(mut self, shared: &RecordingsInner) -> io::Result<Finished> {
        let joiner = self.joiner.take().ok_or(io::ErrorKind::InvalidInput)?;
        let bytes = self.out.metadata()?.len();
        let label = Label { is_joined: true, ..shared.label(RecordingSource::default()) };
        finish(shared, &self.out, &self.path, bytes, &joiner.end(self.name.clone()), label)
    }
}

impl Drop for ConcatFile {
    fn drop(&mut self) {
        // What was ended has another name.
        let _ = fs::remove_file(&self.path);
    }
}

/// Appends a recording to `out`. The first one makes the joiner, and gives its head.
pub(super) fn append(
    joiner: &mut Option<Mp4Concat>,
    file: &File,
    out: &mut File,
) -> io::Result<()> {
    walk(file, |piece| match piece {
        FileSection::Head(head) => {
            if let Some(joiner) = joiner {
                let next = joiner.next(&head);
                return next.map_err(|error| io::Error::new(io::ErrorKind::InvalidInput, error));
            }
            copy(file, 0, head.len, out)?;
            *joiner = Some(Mp4Concat::new(head));
            Ok(())
        }
        FileSection::Fragment { at, len, moof } => {
            let Some(joiner) = joiner else { return Ok(()) };
            let moof = joiner.fragment(moof, len);
            out.write_all(&moof)?;
            copy(file, at + moof.len() as u64, len - moof.len() as u64, out)
        }
    })?;
    Ok(())
}

pub(super) fn copy(mut from: &File, at: u64, len: u64, to: &mut File) -> io::Result<()> {
    from.seek(SeekFrom::Start(at))?;
    let copied = io::copy(&mut from.take(len), to)?;
    if copied == len { Ok(()) } else { Err(io::ErrorKind::UnexpectedEof.into()) }
}
