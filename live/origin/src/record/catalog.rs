//! The cluster's catalog of recordings, as the folder sees it. `live-service` implements it.

use std::{fmt, fs::File, io, ops::Range, path::PathBuf, sync::Arc};

use bytes::Bytes;
use futures_util::{future::BoxFuture, stream::BoxStream};
use live_core::record::Period;
use proto::{id::NodeId, time::LogTime};
use tokio::sync::watch;

use super::{Label, Outline, RecordedFile, RecordingSource};

/// Bytes as they arrive.
pub type Pieces = BoxStream<'static, io::Result<Bytes>>;

/// Keeps something in force until it is dropped.
pub type Guard = Box<dyn Send + Sync>;

type Answer<'a, T> = BoxFuture<'a, io::Result<T>>;

/// The finished files of all nodes, and the files that other nodes are writing.
///
/// An error that a client should see has a [`proto::error::NodeError`] inside.
pub trait Catalog: fmt::Debug + Send + Sync {
    /// Whether the catalog can be changed now.
    fn is_writable(&self) -> bool;

    /// An id for a new file; never 0.
    fn mint_id(&self) -> u64;

    /// Keeps this node from being removed from its cluster.
    fn hold_removal(&self) -> Guard;

    /// Takes note of a file with its first fragment. Must not block.
    fn on_opened(self: Arc<Self>, file: OpenFile);

    /// Whether [`Self::add`] would take a file with this name and id.
    fn has_room<'a>(&'a self, name: &'a str, id: u64) -> Answer<'a, bool>;

    /// Stores, lists and announces a file, and returns its name. A repetition adds nothing.
    fn add(&self, file: QueuedFile) -> Answer<'_, String>;

    /// Whether another node has delivered the recorder's file `id`, and so gives it to the library.
    fn is_delivered_elsewhere(&self, id: u64) -> Answer<'_, bool>;

    /// Whether a stream's ban keeps its past from its viewers too, as that of a review does.
    fn is_blocked<'a>(&'a self, stream: &'a str) -> Answer<'a, bool>;

    /// A stream's latest broadcast, while it runs and for some minutes after its end.
    fn latest_broadcast<'a>(&'a self, stream: &'a str, now_s: u64) -> Answer<'a, Option<Period>>;

    /// Deletes a file.
    fn remove<'a>(&'a self, file: &'a StoredFile) -> Answer<'a, ()>;

    /// Notes that the recorder's file `id` is deleted before it was added.
    fn discard(&self, id: u64) -> Answer<'_, ()>;

    /// The file with this name.
    fn find<'a>(&'a self, name: &'a str) -> Answer<'a, Option<StoredFile>>;

    /// At most `limit` files whose names begin with `prefix` and come after `after`, in order.
    fn list<'a>(
        &'a self,
        prefix: &'a str,
        after: &'a str,
        limit: usize,
    ) -> Answer<'a, Vec<StoredFile>>;

    /// As [`Self::list`] without screenshots, and the files with that prefix that other nodes
    /// write.
    fn list_recordings<'a>(
        &'a self,
        prefix: &'a str,
        after: &'a str,
        limit: usize,
    ) -> Answer<'a, (Vec<StoredFile>, Vec<RemoteFile>)>;

    /// A range of a file. If no copy can be reached, that shows here.
    fn read<'a>(&'a self, file: &'a StoredFile, range: Range<u64>) -> Answer<'a, Pieces>;

    /// A file to read from this node's disk.
    fn open<'a>(&'a self, file: &'a StoredFile) -> Answer<'a, File>;

    /// How long a growing file is by now.
    fn remote_len<'a>(&'a self, file: &'a RemoteFile) -> Answer<'a, u64>;

    /// A range of a growing file.
    fn read_remote(self: Arc<Self>, file: &RemoteFile, range: Range<u64>) -> Pieces;

    /// The boxes of a growing file behind its first `whole` bytes.
    fn remote_outline<'a>(&'a self, file: &'a RemoteFile, whole: u64) -> Answer<'a, Outline>;
}

/// A file in the catalog.
#[derive(Clone, Debug)]
pub struct StoredFile {
    /// Tells files of the same name apart.
    pub id: u64,
    pub file: RecordedFile,
    /// The blob with its bytes.
    pub blob: String,
    /// Whether no node has those bytes.
    pub is_lost: bool,
    /// Whether it is in the bucket too.
    pub is_uploaded: bool,
}

/// A file that another node writes.
#[derive(Clone, Debug)]
pub struct RemoteFile {
    pub id: u64,
    /// The name that it has while it grows.
    pub name: String,
    pub writer: NodeId,
}

/// A finished file in the folder.
#[derive(Debug)]
pub struct QueuedFile {
    pub path: PathBuf,
    /// The file, with its source.
    pub file: RecordedFile,
    /// When it was last written to.
    pub finished_at: LogTime,
    /// `None`: it was announced already, or an operator has put it there.
    pub label: Option<Label>,
    /// Whether it is in the bucket.
    pub is_uploaded: bool,
}

/// A file that this node writes.
#[derive(Debug)]
pub struct OpenFile {
    pub id: u64,
    /// The name that it has while it grows.
    pub name: String,
    /// What is recorded.
    pub source: RecordingSource,
    pub began_at: LogTime,
    /// To be read by position.
    pub file: Arc<File>,
    /// Closes when the file has left the folder, or stays there for good.
    pub progress: watch::Receiver<Progress>,
}

/// How far a file is written.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Progress {
    /// The end of its last whole fragment.
    pub bytes: u64,
    /// Whether no fragment follows.
    pub is_finished: bool,
}

type Reserve = dyn Fn(u64) -> io::Result<Guard> + Send + Sync;

/// Keeps writers from using up a disk. The default allows everything.
#[derive(Clone, Default)]
pub struct DiskReserve(Option<Arc<Reserve>>);

impl DiskReserve {
    /// `reserve` promises room for so many bytes until its result is dropped, or refuses.
    pub fn new<R, E>(reserve: impl Fn(u64) -> Result<R, E> + Send + Sync + 'static) -> Self
    where
        R: Send + Sync + 'static,
        E: std::error::Error + Send + Sync + 'static,
    {
        Self(Some(Arc::new(move |bytes| match reserve(bytes) {
            Ok(room) => Ok(Box::new(room) as Guard),
            Err(refusal) => Err(io::Error::new(io::ErrorKind::StorageFull, refusal)),
        })))
    }

    /// Room for bytes that are about to be written.
    pub(super) fn take(&self, bytes: u64) -> io::Result<Option<Guard>> {
        self.0.as_ref().map(|reserve| reserve(bytes)).transpose()
    }
}

impl fmt::Debug for DiskReserve {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("DiskReserve")
    }
}
