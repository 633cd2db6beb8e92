//! Verified ranges of a copy on this node's disk. Every byte that the store gives out of its folder
//! passes through here, unless the whole copy was verified just before.

use std::{
    io,
    ops::Range,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
};

use bytes::Bytes;
use platform_files::checked::{BlockSums, CheckedFile, SumsSource};
use state_cluster::objects::{Part, PartName};

use crate::{Volume, verify::may_be_damage};

/// A copy that a user of the store has downloaded, and keeps for a while.
#[derive(Debug)]
pub struct CachedCopy {
    path: PathBuf,
    sums: BlockSums,
    has_failed: AtomicBool,
}

impl CachedCopy {
    /// The file at `path`, with the sums that [`Volume::download`] gave.
    #[must_use]
    pub const fn new(path: PathBuf, sums: BlockSums) -> Self {
        Self { path, sums, has_failed: AtomicBool::new(false) }
    }

    /// Whether a read found it damaged or missing, so that it should be dropped.
    #[must_use]
    pub fn has_failed(&self) -> bool {
        self.has_failed.load(Ordering::Relaxed)
    }
}

/// A reader of one copy. It keeps the file open, so that a download outlives a deletion.
pub(crate) struct LocalCopy {
    volume: Arc<Volume>,
    name: PartName,
    part: Part,
    /// `None`: it is the store's own copy.
    cached: Option<Arc<CachedCopy>>,
    sums: SumsSource,
    file: Option<Arc<CheckedFile>>,
}

impl LocalCopy {
    /// The copy in the volume's folder, which may not exist.
    pub(crate) fn stored(volume: &Arc<Volume>, name: PartName, part: Part) -> Self {
        let sums = SumsSource::File(volume.folder.sums(&name));
        Self { volume: Arc::clone(volume), name, part, cached: None, sums, file: None }
    }

    /// Reads from a cache instead.
    pub(crate) fn in_cache(self, cached: Arc<CachedCopy>) -> Self {
        Self { sums: SumsSource::Memory(cached.sums.clone()), cached: Some(cached), ..self }
    }

    /// Reads a range. What lies beyond the part's end is left out.
    ///
    /// # Errors
    /// The copy is missing or damaged, or the disk fails. Its repair has been asked for.
    pub(crate) async fn read(&mut self, range: Range<u64>) -> io::Result<Bytes> {
        let error = match self.read_once(range.clone()).await {
            Ok(bytes) => return Ok(bytes),
            Err(error) => error,
        };
        if let Some(cached) = &self.cached {
            cached.has_failed.store(true, Ordering::Relaxed);
            return Err(error);
        }
        if !may_be_damage(&error) {
            return Err(error);
        }

        // It may be only the sums that are missing or damaged. The whole copy decides.
        self.sums = SumsSource::Memory(self.volume.check_copy(&self.name, &self.part).await?);
        self.file = None;
        self.read_once(range).await.inspect_err(|_| {
            self.volume.checks.forget(&self.name);
            self.volume.agenda.suspect(&self.name.object);
        })
    }

    async fn read_once(&mut self, range: Range<u64>) -> io::Result<Bytes> {
        let folder = &self.volume.folder;
        let path = self
            .cached
            .as_ref()
            .map_or_else(|| folder.copy(&self.name), |cached| cached.path.clone());
        let Part { bytes, sha256, .. } = self.part;
        let sums = self.sums.clone();
        let open = self.file.clone();

        let read = folder.read_blocking(move || {
            let file = match open {
                Some(file) => file,
                None => Arc::new(CheckedFile::open(&path, bytes, sha256, sums)?),
            };
            Ok((file.read(range)?, file))
        });
        let (piece, file) = read.await?;
        self.file = Some(file);
        Ok(piece)
    }
}
