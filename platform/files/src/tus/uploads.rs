//! The bytes of incomplete uploads. An upload's offset is the length of its file.
//!
//! An upload has one writer, and a later request takes over: the earlier one is usually a
//! connection that died without a word. It still writes what has arrived and waits in buffers.

use std::{
    collections::HashMap,
    io,
    path::{Path, PathBuf},
    sync::{Arc, Weak},
    time::Duration,
};

use aws_lc_rs::digest::{self, Context};
use bytes::Bytes;
use futures_util::{Stream, StreamExt as _};
use parking_lot::Mutex;
use tokio::{
    fs::{self, File},
    io::AsyncWriteExt as _,
    sync::OwnedMutexGuard,
    time::{Instant, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{Algorithm, Chunk, Error};
use crate::disk;

/// The longest pause within a body.
const PAUSE_MAX: Duration = Duration::from_secs(30);
/// Uploads with a writer at once.
const WRITERS_MAX: usize = 2_048;
/// How long a request waits for the writer before it, which may be storing the complete file.
const TAKEOVER_WITHIN: Duration = Duration::from_secs(20);
/// How long a superseded writer goes on at most, and the pause that ends it before.
const SUPERSEDED_FOR_MAX: Duration = Duration::from_secs(5);
const SUPERSEDED_PAUSE_MAX: Duration = Duration::from_millis(250);
/// Free space is checked after so many bytes.
const CHECK_EVERY_BYTES: u64 = 1 << 20;
/// The extension of the file that holds the offset of a chunk whose checksum is still open.
const UNVERIFIED: &str = "unverified";

/// A folder of incomplete uploads, which is created with the first.
#[derive(Debug)]
pub struct Uploads {
    folder: PathBuf,
    turns: Mutex<HashMap<String, Turn>>,
}

/// The writers of one upload.
#[derive(Debug, Default)]
struct Turn {
    lock: Weak<tokio::sync::Mutex<()>>,
    /// Ends the latest one.
    latest: CancellationToken,
}

/// What a chunk may take.
#[derive(Clone, Copy, Debug)]
pub struct Bounds {
    /// The upload's length, or the most that it may become.
    pub length: u64,
    /// Bytes of the disk that stay free.
    pub reserve: u64,
}

/// The sole right to an upload, until it is dropped.
#[derive(Debug)]
pub struct Writer {
    path: PathBuf,
    superseded: CancellationToken,
    _guard: OwnedMutexGuard<()>,
}

impl Uploads {
    /// The uploads in a folder.
    #[must_use]
    pub fn new(folder: PathBuf) -> Self {
        Self { folder, turns: Mutex::default() }
    }

    /// Where they are. An upload's files have its name as their stem.
    #[must_use]
    pub fn folder(&self) -> &Path {
        &self.folder
    }

    /// Ends the upload's writer, and becomes it. `name` is a file name without a dot.
    ///
    /// # Errors
    /// [`Error::Locked`], [`Error::Busy`].
    pub async fn take_over(&self, name: &str) -> Result<Writer, Error> {
        let superseded = CancellationToken::new();
        let lock = self.enqueue(name, superseded.clone())?;
        let guard = timeout(TAKEOVER_WITHIN, lock.lock_owned()).await.map_err(|_| Error::Locked)?;
        Ok(Writer { path: self.folder.join(name), superseded, _guard: guard })
    }

    fn enqueue(
        &self,
        name: &str,
        latest: CancellationToken,
    ) -> Result<Arc<tokio::sync::Mutex<()>>, Error> {
        let mut turns = self.turns.lock();
        if turns.len() >= WRITERS_MAX {
            turns.retain(|_, turn| turn.lock.strong_count() > 0);
        }
        if turns.len() >= WRITERS_MAX && !turns.contains_key(name) {
            return Err(Error::Busy);
        }
        let turn = turns.entry(name.to_owned()).or_default();
        turn.latest.cancel();
        let lock = turn.lock.upgrade().unwrap_or_default();
        *turn = Turn { lock: Arc::downgrade(&lock), latest };
        Ok(lock)
    }
}

impl Writer {
    /// The upload's file, which exists after [`Self::offset`].
    #[must_use]
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// The bytes that the upload has.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn offset(&self) -> Result<u64, Error> {
        Ok(self.open().await?.metadata().await?.len())
    }

    /// Appends a chunk and syncs it; returns the new offset. Of a body that breaks off, what came
    /// stays, unless it has a checksum. Not cancel-safe.
    ///
    /// # Errors
    /// The chunk does not fit or does not arrive, a later request takes over, or the disk fails.
    pub async fn append(
        &self,
        chunk: &Chunk,
        bounds: Bounds,
        body: impl Stream<Item = io::Result<Bytes>> + Unpin,
    ) -> Result<u64, Error> {
        let mut file = self.open().await?;
        let offset = file.metadata().await?.len();
        if chunk.offset != offset {
            return Err(Error::Offset(offset));
        }
        if offset.saturating_add(chunk.bytes.unwrap_or(0)) > bounds.length {
            return Err(Error::TooLong(bounds.length));
        }
        if chunk.checksum.is_some() {
            fs::write(self.unverified(), offset.to_be_bytes()).await?;
        }
        let written = self.write(&mut file, chunk, bounds, body).await;
        let written = file.flush().await.map_err(Error::from).and(written);
        let is_spoilt = matches!(written, Err(Error::TooLong(_))) || chunk.checksum.is_some();
        if written.is_err() && is_spoilt {
            file.set_len(offset).await?;
        }
        file.sync_data().await?;
        if chunk.checksum.is_some() {
            disk::remove(&self.unverified()).await?;
            disk::sync_parent(&self.path).await?;
        }
        written
    }

    /// Removes the upload's bytes.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn remove(self) -> io::Result<()> {
        disk::remove(&self.path).await?;
        disk::remove(&self.unverified()).await
    }

    async fn write(
        &self,
        file: &mut File,
        chunk: &Chunk,
        bounds: Bounds,
        mut body: impl Stream<Item = io::Result<Bytes>> + Unpin,
    ) -> Result<u64, Error> {
        let mut digest = chunk.checksum.as_ref().map(|checksum| context(checksum.algorithm));
        let (mut offset, mut checked_until) = (chunk.offset, chunk.offset);
        let mut superseded_at = None;
        while let Some(piece) = self.next_piece(&mut body, &mut superseded_at).await? {
            offset += piece.len() as u64;
            if offset > bounds.length {
                return Err(Error::TooLong(bounds.length));
            }
            if offset > checked_until {
                checked_until = offset.saturating_add(CHECK_EVERY_BYTES).min(bounds.length);
                let ahead = checked_until - offset + piece.len() as u64;
                disk::check_space(&self.path, ahead, bounds.reserve).await?;
            }
            digest.iter_mut().for_each(|digest| digest.update(&piece));
            file.write_all(&piece).await?;
        }
        match digest.map(Context::finish).zip(chunk.checksum.as_ref()) {
            Some((digest, checksum)) if digest.as_ref() != checksum.digest => Err(Error::Checksum),
            Some(_) | None => Ok(offset),
        }
    }

    async fn next_piece(
        &self,
        body: &mut (impl Stream<Item = io::Result<Bytes>> + Unpin),
        superseded_at: &mut Option<Instant>,
    ) -> Result<Option<Bytes>, Error> {
        let next = match self.superseded.run_until_cancelled(timeout(PAUSE_MAX, body.next())).await
        {
            Some(next) => next.map_err(|_| Error::BrokenOff)?,
            None if superseded_at.get_or_insert_with(Instant::now).elapsed()
                < SUPERSEDED_FOR_MAX =>
            {
                timeout(SUPERSEDED_PAUSE_MAX, body.next()).await.map_err(|_| Error::Locked)?
            }
            None => return Err(Error::Locked),
        };
        next.transpose().map_err(|_| Error::BrokenOff)
    }

    /// Opens or creates the file, without the unverified chunk that a crash may have left.
    async fn open(&self) -> io::Result<File> {
        if !fs::try_exists(&self.path).await? {
            disk::create_folder(self.path.parent().unwrap_or(&self.path)).await?;
            File::create(&self.path).await?;
            disk::sync_parent(&self.path).await?;
        }
        let file = File::options().append(true).open(&self.path).await?;
        if let Ok(mark) = fs::read(self.unverified()).await {
            let len = file.metadata().await?.len();
            file.set_len(mark.try_into().map_or(len, u64::from_be_bytes).min(len)).await?;
            disk::remove(&self.unverified()).await?;
        }
        Ok(file)
    }

    fn unverified(&self) -> PathBuf {
        self.path.with_extension(UNVERIFIED)
    }
}

fn context(algorithm: Algorithm) -> Context {
    Context::new(match algorithm {
        Algorithm::Sha1 => &digest::SHA1_FOR_LEGACY_USE_ONLY,
        Algorithm::Sha256 => &digest::SHA256,
    })
}
