//! Raft snapshot files: built while the state machine runs, transferred verbatim, and used to
//! rebuild the rows.

use std::{
    fs::{self, File},
    io::{self, BufReader, Read, Seek},
    path::{Path, PathBuf},
    sync::Arc,
};

use openraft::{RaftSnapshotBuilder, Snapshot};
use parking_lot::Mutex;
use platform_runtime::{background, spawn};
use proto::{
    cluster::{ClusterId, ClusterIdentity},
    level::Level,
    store::{Batch, Memory, space},
};
use serde::{Deserialize, Serialize};
use tokio::sync::watch;

use super::{
    machine,
    types::{LogId, SnapshotMeta, StoredMembership, Types},
};
use crate::{
    condition::cluster_id,
    copy_writer::CopyWriter,
    error::error_chain,
    file::{Unfinished, remove_file_if_there, rename_durably, sync_dir, uncache},
    level::{LevelRow, MARKER_PREFIX},
    member::Member,
    store::{RowTotals, Store, StoreError, TotalsCheck, row_file::FrameReader},
};

/// What stands at the front of a snapshot.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(crate) struct Header {
    pub(crate) last: Option<LogId>,
    pub(crate) membership: StoredMembership,
    /// The last log time, in milliseconds since the Unix epoch.
    pub(crate) at: u64,
}

impl Header {
    pub(crate) fn meta(&self) -> SnapshotMeta {
        SnapshotMeta { last_log_id: self.last, last_membership: self.membership.clone() }
    }
}

/// A snapshot on disk.
#[derive(Clone, Debug)]
pub(crate) struct SnapshotFile {
    pub(crate) path: PathBuf,
}

/// What a whole file of rows has proved to be.
pub(crate) struct Inspected {
    pub(crate) header: Header,
    pub(crate) level: Level,
    pub(crate) identity: Option<ClusterIdentity>,
    pub(crate) totals: RowTotals,
}

/// Reads a snapshot or a backup to its end, and compares its rows with their sum.
pub(crate) fn inspect(from: impl Read) -> Result<Inspected, StoreError> {
    let (mut reader, header) = FrameReader::begin::<Header>(from)?;
    let mut check = TotalsCheck::default();
    let mut own_rows = Memory::default();
    while let Some(rows) = reader.rows()? {
        for (key, value) in &rows {
            value.iter().for_each(|value| check.row(key, value));
        }
        own_rows.write(cluster_rows(rows));
    }

    // No checksum covers the magic.
    if LevelRow::read(&own_rows).level != reader.level {
        return Err(StoreError::Format);
    }
    let identity = cluster_id::read(&own_rows);
    Ok(Inspected { header, level: reader.level, identity, totals: check.finish()? })
}

/// The header and the cluster of a file. The cluster's own rows are the first.
fn peek(file: File) -> io::Result<(Header, Option<ClusterId>)> {
    let (mut reader, header) = FrameReader::begin(BufReader::new(file))?;
    let mut own_rows = Memory::default();
    own_rows.write(cluster_rows(reader.rows()?.unwrap_or_default()));
    Ok((header, cluster_id::read(&own_rows).map(|identity| identity.id)))
}

fn cluster_rows(rows: Vec<(&[u8], Option<&[u8]>)>) -> Batch {
    let mut batch = Batch::new();
    for (key, value) in rows.into_iter().filter(|(key, _)| key.first() == Some(&space::CLUSTER)) {
        batch.put(key.to_vec(), value.unwrap_or_default().to_vec());
    }
    batch
}

/// The folder of snapshots. It holds one, and what is being built or received.
#[derive(Clone, Debug)]
pub(crate) struct Snapshots {
    dir: PathBuf,
    cluster_at_start: Option<ClusterId>,
    /// What the snapshot there is reaches to.
    kept: watch::Sender<Option<u64>>,
    /// The reactor reads it, so it is never held while the disk is used.
    current: Arc<Mutex<Current>>,
    /// Held while the file is replaced or opened.
    replacing: Arc<Mutex<()>>,
    /// Held while a snapshot is built.
    building: Arc<Mutex<()>>,
}

/// What is known of the current snapshot. Raft is answered from here, so damage cannot stop it.
#[derive(Debug, Default)]
struct Current {
    header: Option<Header>,
    /// What is wrong with the file.
    damage: Option<String>,
    /// Counts the files.
    number: u64,
    /// Raft gets this one when it asks for a new one.
    is_reused: bool,
}

/// While it lives, raft gets the current snapshot instead of a new one.
pub(crate) struct ReusedSnapshot(Arc<Mutex<Current>>);

impl Drop for ReusedSnapshot {
    fn drop(&mut self) {
        self.0.lock().is_reused = false;
    }
}

const CURRENT: &str = "current.snapshot";

impl Snapshots {
    /// Opens the folder and removes what was left half done.
    pub(crate) fn open(dir: &Path) -> io::Result<Self> {
        fs::create_dir_all(dir)?;
        for file in fs::read_dir(dir)? {
            let file = file?;
            let name = file.file_name();
            if name != CURRENT && !name.to_string_lossy().starts_with(MARKER_PREFIX) {
                fs::remove_file(file.path())?;
            }
        }

        let path = dir.join(CURRENT);
        let peeked = match File::open(&path) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => None,
            file => Some(peek(file?)),
        };
        let mut current = Current::default();
        let mut cluster_at_start = None;
        match peeked {
            Some(Ok((header, cluster))) => {
                (current.header, cluster_at_start) = (Some(header), cluster);
            }
            Some(Err(error)) => current.damage = Some(damage_of(&path, &error)),
            None => {}
        }

        let kept =
            watch::Sender::new(current.header.as_ref().and_then(|header| header.last).map(index));
        let current = Arc::new(Mutex::new(current));
        Ok(Self {
            dir: dir.to_owned(),
            cluster_at_start,
            kept,
            current,
            replacing: Arc::default(),
            building: Arc::default(),
        })
    }

    /// Changes with the snapshot there is.
    pub(crate) fn subscribe(&self) -> watch::Receiver<Option<u64>> {
        self.kept.subscribe()
    }

    /// Where the current snapshot is, if there is one.
    pub(crate) fn path(&self) -> PathBuf {
        self.dir.join(CURRENT)
    }

    /// The cluster that the snapshot named when the folder was opened.
    pub(crate) const fn cluster_at_start(&self) -> Option<ClusterId> {
        self.cluster_at_start
    }

    pub(crate) fn header(&self) -> Option<Header> {
        self.current.lock().header.clone()
    }

    /// The file and what is wrong with it, if damage has been found.
    pub(crate) fn damage(&self) -> Option<String> {
        self.current.lock().damage.clone()
    }

    /// The size of the current snapshot; 0 if there is none.
    pub(crate) fn bytes(&self) -> u64 {
        fs::metadata(self.path()).map_or(0, |file| file.len())
    }

    /// A name for a snapshot that is being made; unique by `what`.
    pub(crate) fn unfinished(&self, what: &str) -> PathBuf {
        self.dir.join(format!("{what}.tmp"))
    }

    /// The snapshot there is.
    pub(crate) fn current(&self) -> Option<Snapshot<CommittedLeader, u64, Member, SnapshotFile>> {
        Some(Snapshot { meta: self.header()?.meta(), snapshot: SnapshotFile { path: self.path() } })
    }

    /// Reads the current snapshot from the disk, and returns it at its beginning again.
    ///
    /// # Errors
    /// There is none, or it is damaged, which [`Self::damage`] says from then on.
    pub(crate) fn open_verified(&self, cluster: Option<ClusterId>) -> io::Result<File> {
        let (file, header, number) = {
            let _replacing = self.replacing.lock();
            if let Some(damage) = self.damage() {
                return Err(io::Error::other(damage));
            }
            let header = self.header().ok_or(io::ErrorKind::NotFound)?;
            let number = self.current.lock().number;
            (background::open(&self.path()), header, number)
        };

        let damage = match file {
            // Such as too many open files, which says nothing about this one.
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            file => match verified(file, &header, cluster) {
                Ok(file) => return Ok(file),
                Err(error) => damage_of(&self.path(), &error),
            },
        };
        let mut current = self.current.lock();
        if current.number == number {
            current.damage = Some(damage.clone());
        }
        Err(io::Error::other(damage))
    }

    /// Makes a whole, synced file the current snapshot, unless a later one was installed while
    /// this one was built: the log is purged up to that one.
    pub(crate) fn keep(&self, from: &Path, header: &Header) -> io::Result<SnapshotFile> {
        let _replacing = self.replacing.lock();
        let path = self.path();
        if from != path {
            if header.last.map(index) < *self.kept.borrow() {
                background::remove_file(from)?;
                return Ok(SnapshotFile { path });
            }
            rename_durably(from, &path)?;
        }

        let mut current = self.current.lock();
        let number = current.number + 1;
        *current = Current { header: Some(header.clone()), damage: None, number, ..*current };
        self.kept.send_replace(header.last.map(index));
        Ok(SnapshotFile { path })
    }

    /// Deletes the current snapshot. Raft must not be running.
    pub(crate) fn remove(&self) -> io::Result<()> {
        remove_file_if_there(&self.path())?;
        *self.current.lock() = Current::default();
        self.kept.send_replace(None);
        sync_dir(&self.dir)
    }

    /// Builds a snapshot of the store and keeps it.
    pub(crate) fn build(&self, store: &Store) -> Result<(SnapshotMeta, SnapshotFile), StoreError> {
        self.build_by(store, &CopyWriter::without_reserve)
    }

    /// As [`Self::build`], for a snapshot that can wait: it leaves the log its room.
    pub(crate) fn build_within_reserve(
        &self,
        store: &Store,
    ) -> Result<(SnapshotMeta, SnapshotFile), StoreError> {
        self.build_by(store, &|file| CopyWriter::new(file, &self.dir))
    }

    fn build_by(
        &self,
        store: &Store,
        writer_of: &dyn Fn(File) -> CopyWriter,
    ) -> Result<(SnapshotMeta, SnapshotFile), StoreError> {
        let _building = self.building.lock();
        let building = Unfinished::new(self.unfinished("building"));
        let writer = writer_of(File::create(&building.path)?);
        let (writer, header) = store.export(writer, machine::header)?;
        writer.finish()?;
        Ok((header.meta(), self.keep(&building.path, &header)?))
    }

    /// Lets raft learn of a snapshot that it has not asked for.
    pub(crate) fn reuse(&self) -> ReusedSnapshot {
        self.current.lock().is_reused = true;
        ReusedSnapshot(Arc::clone(&self.current))
    }
}

fn verified(
    file: io::Result<File>,
    header: &Header,
    cluster: Option<ClusterId>,
) -> Result<File, StoreError> {
    let mut file = file?;
    uncache(&file);
    let found = inspect(BufReader::new(&file))?;

    let is_foreign = found.identity.zip(cluster).is_some_and(|(found, own)| found.id != own);
    if is_foreign || (found.header.last, found.header.at) != (header.last, header.at) {
        return Err(io::Error::other("it was replaced by another").into());
    }
    file.rewind()?;
    Ok(file)
}

fn damage_of(path: &Path, error: &dyn std::error::Error) -> String {
    format!("{} is unreadable ({})", path.display(), error_chain(error))
}

type CommittedLeader = openraft::type_config::alias::CommittedLeaderIdOf<Types>;

const fn index(id: LogId) -> u64 {
    id.index
}

/// Builds snapshots for openraft.
pub(crate) struct Builder {
    pub(crate) store: Store,
    pub(crate) snapshots: Snapshots,
}

impl RaftSnapshotBuilder<Types> for Builder {
    type SnapshotData = SnapshotFile;

    async fn build_snapshot(
        &mut self,
    ) -> Result<Snapshot<CommittedLeader, u64, Member, SnapshotFile>, io::Error> {
        let is_reused = self.snapshots.current.lock().is_reused;
        if let Some(current) = self.snapshots.current().filter(|_| is_reused) {
            return Ok(current);
        }

        let store = self.store.clone();
        let snapshots = self.snapshots.clone();
        let built = spawn::blocking(move || snapshots.build(&store));
        let (meta, snapshot) = built.await.map_err(io::Error::other)?.map_err(io::Error::other)?;
        Ok(Snapshot { meta, snapshot })
    }
}

#[cfg(test)]
mod tests {
    use super::{CURRENT, Header, Snapshots, StoredMembership, fs};
    use crate::{log::EntryId, raft::types::log_id_of};

    #[test]
    fn a_snapshot_that_ends_late_does_not_replace_a_newer_one() {
        let dir = tempfile::tempdir().unwrap();
        let snapshots = Snapshots::open(dir.path()).unwrap();
        for (name, index) in [("installed", 9), ("built", 5)] {
            let path = snapshots.unfinished(name);
            fs::write(&path, name).unwrap();
            let last = Some(log_id_of(EntryId { term: 1, node: 1, index }));
            let header = Header { last, membership: StoredMembership::default(), at: 0 };
            snapshots.keep(&path, &header).unwrap();
        }

        assert_eq!(fs::read_to_string(dir.path().join(CURRENT)).unwrap(), "installed");
        assert_eq!(*snapshots.subscribe().borrow(), Some(9));
    }
}
