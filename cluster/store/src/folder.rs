//! The folder of a collection on this node, which is created with its first file.
//!
//! | path | content |
//! |---|---|
//! | `stored/XX/NAME` | a copy of a part; `XX` is its object's shard |
//! | `sums/XX/NAME` | the sums of the blocks of a large copy; made again if they are missing |
//! | `orphans/NAME` | a copy that the log does not know, modified when it was set aside |
//! | `damaged/NAME` | a copy with a wrong checksum, until a sound one is here |
//! | `uploads/` | incomplete uploads |
//! | `scratch/` | work in progress; emptied at every start |
//! | `node` | the id of the node whose folder this is |
//! | `cluster` | the id of the cluster whose folder this is |

use std::{
    io::{self, Write as _},
    ops::Range,
    os::unix::fs::{FileExt as _, MetadataExt as _},
    path::{Path, PathBuf},
    str::FromStr,
};

use platform_files::{
    checked::{BlockSums, UNSUMMED_BYTES_MAX},
    disk,
};
use platform_runtime::{conditions::Condition, spawn};
use proto::id::NodeId;
use state_cluster::objects::{Collection, Object, ObjectId, Part, PartName};
use tokio::fs::{self, File};

use crate::{VolumeSettings, config::VolumeKeys, disk_watch::DiskWatch};

/// With so many reads that hang, further ones are refused: each would take a thread for ever.
const HANGING_READS_MAX: usize = 16;

const FOLDER_SHARED: Condition = Condition::new(
    "folderShared",
    "Give each node a folder of its own.",
    "/docs/operating/storage.html#store-files-on-another-disk",
);

/// A folder's device and inode, which are the same under every path that it is mounted at.
pub(crate) type FolderId = (u64, u64);

/// Why a folder cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum FolderError {
    /// It cannot be written.
    #[error("{key} {} cannot be used: {cause}", folder.display())]
    Unusable {
        /// The key that names it.
        key: &'static str,
        folder: PathBuf,
        /// The system's error.
        cause: io::Error,
    },
    /// Its file `node`, which is given, names no node.
    #[error(
        "{} is damaged: delete it, or if nodes share this folder, write the id of its owner into it",
        .0.display()
    )]
    DamagedMarker(PathBuf),
    /// It holds the files of backups.
    #[error("{key} {} is part of a location of backups: give the node a folder of its own", folder.display())]
    OfBackups {
        /// The key that names it.
        key: &'static str,
        folder: PathBuf,
    },
    /// It is new, although this node has stored files.
    #[error(
        "{key} {path} has none of the files that this node has stored: mount its volume, or move the files there. If they are gone, create the empty file {path}/node",
        path = folder.display()
    )]
    Unmounted {
        /// The key that names it.
        key: &'static str,
        folder: PathBuf,
    },
    /// A process with this node's id uses it.
    #[error("{key} {} is in use by a clone of this node: give each a folder of its own", folder.display())]
    InUse {
        /// The key that names it.
        key: &'static str,
        folder: PathBuf,
    },
    /// Another node uses it.
    #[error(
        "{key} belongs to node {owner}: give each node a folder of its own, or delete {} if that node is gone",
        marker.display()
    )]
    Shared {
        /// The key that names it.
        key: &'static str,
        /// The file that says so.
        marker: PathBuf,
        /// The node that it names.
        owner: u16,
    },
}

/// The paths of the folder, and its copies.
#[derive(Debug)]
pub(crate) struct Folder {
    root: PathBuf,
    reads: DiskWatch,
    writes: DiskWatch,
    /// Its marker, locked, if the folder is outside the data folder and so may be a clone's too.
    lock: Option<std::fs::File>,
}

impl Folder {
    /// `locked` has the folders that this node has locked so far: released versions let two
    /// collections share one.
    pub(crate) fn open(
        collection: Collection,
        settings: &VolumeSettings,
        node: NodeId,
        locked: &mut Vec<FolderId>,
    ) -> Result<Self, FolderError> {
        let mut folder = Self::at(settings.folder.clone());
        if !settings.is_folder_configured && !folder.root.exists() {
            return Ok(folder);
        }

        let key = VolumeKeys::of(collection).folder;
        if is_part_of_backups(&folder.root) {
            return Err(FolderError::OfBackups { key, folder: folder.root });
        }

        folder = Self::at(own_folder(collection, settings, node));
        if folder.claim(key, node).is_err() {
            // A node that started at the same moment may have been quicker.
            folder = Self::at(own_folder(collection, settings, node));
            folder.claim(key, node)?;
        }
        if folder.root != settings.folder {
            tracing::warn!(copies = ?folder.root, "{key} is or was shared: give each node its own");
            FOLDER_SHARED.raise(key, format_args!("{key} is or was shared with another node"));
        }

        let id = folder.root.metadata().ok().map(|found| (found.dev(), found.ino()));
        if let Some(id) = id.filter(|id| settings.is_folder_configured && !locked.contains(id)) {
            folder.lock_marker(key)?;
            locked.push(id);
        }

        if let Err(error) = std::fs::remove_dir_all(folder.scratch())
            && error.kind() != io::ErrorKind::NotFound
        {
            // No finding: it only takes space.
            tracing::warn!(%error, "the scratch folder of files cannot be emptied");
        }
        Ok(folder)
    }

    /// A file system without locks gives no protection, and is no reason to refuse.
    fn lock_marker(&mut self, key: &'static str) -> Result<(), FolderError> {
        // NFS locks only files that are open for writing.
        self.lock = std::fs::File::options().append(true).open(self.marker()).ok();
        match self.lock.as_ref().map(std::fs::File::try_lock) {
            Some(Err(std::fs::TryLockError::WouldBlock)) => {
                Err(FolderError::InUse { key, folder: self.root.clone() })
            }
            _ => Ok(()),
        }
    }

    pub(crate) fn at(root: PathBuf) -> Self {
        Self { root, reads: DiskWatch::default(), writes: DiskWatch::default(), lock: None }
    }

    /// Writes a node's id into a marker that has none. Nodes that shared a folder would take one
    /// copy for two, and delete it as a spare.
    fn claim(&self, key: &'static str, node: NodeId) -> Result<(), FolderError> {
        let marker = self.marker();
        let read_or_write = || {
            std::fs::create_dir_all(&self.root)?;
            let mut file = std::fs::File::options().append(true).create(true).open(&marker)?;
            if file.metadata()?.len() == 0 {
                file.write_all(format!("{}\n", node.0).as_bytes())?;
            }
            std::fs::read(&marker)
        };
        let bytes = read_or_write().map_err(|cause| FolderError::Unusable {
            key,
            folder: self.root.clone(),
            cause,
        })?;

        match owner_in(&bytes) {
            Some(owner) if owner == node.0 => Ok(()),
            Some(owner) => Err(FolderError::Shared { key, marker, owner }),
            None => Err(FolderError::DamagedMarker(marker)),
        }
    }

    pub(crate) fn root(&self) -> &Path {
        &self.root
    }

    /// Names the node whose folder this is.
    pub(crate) fn marker(&self) -> PathBuf {
        self.root.join("node")
    }

    pub(crate) fn scratch(&self) -> PathBuf {
        self.root.join("scratch")
    }

    pub(crate) fn orphans(&self) -> PathBuf {
        self.root.join("orphans")
    }

    pub(crate) fn damaged(&self) -> PathBuf {
        self.root.join("damaged")
    }

    pub(crate) fn shard(&self, shard: u8) -> PathBuf {
        shard_path(&self.root, shard)
    }

    pub(crate) fn copy(&self, name: &PartName) -> PathBuf {
        copy_path(&self.root, name)
    }

    pub(crate) fn sums_of_shard(&self, shard: u8) -> PathBuf {
        self.root.join(format!("sums/{shard:02x}"))
    }

    pub(crate) fn sums(&self, name: &PartName) -> PathBuf {
        self.sums_of_shard(name.object.shard()).join(name.to_string())
    }

    pub(crate) fn stamp(&self) -> PathBuf {
        self.root.join("cluster")
    }

    pub(crate) fn orphan(&self, name: &PartName) -> PathBuf {
        self.orphans().join(name.to_string())
    }

    pub(crate) async fn temporary(&self) -> io::Result<PathBuf> {
        let _in_flight = self.writes.begin();
        disk::create_folder(&self.scratch()).await?;
        Ok(self.scratch().join(format!("{:016x}", rand::random::<u64>())))
    }

    /// This node's copy of a part, if it has the right size.
    pub(crate) async fn open_copy(&self, name: &PartName, bytes: u64) -> Option<File> {
        let file = File::open(self.copy(name)).await.ok()?;
        (file.metadata().await.ok()?.len() == bytes).then_some(file)
    }

    /// For each object, whether all its parts are here with the right size.
    ///
    /// # Errors
    /// The disk does not tell. That is no reason to give up a copy.
    pub(crate) async fn has_copies(&self, objects: &[Object]) -> io::Result<Vec<bool>> {
        let sizes_of = |object: &Object| -> Vec<(PathBuf, u64)> {
            let parts = object.parts.iter();
            parts.map(|part| (self.copy(&object.id.part(part.variant)), part.bytes)).collect()
        };
        let expected: Vec<_> = objects.iter().map(sizes_of).collect();

        let compare = move || expected.iter().map(|files| have_sizes(files)).collect();
        spawn::blocking(compare).await?
    }

    /// A range of a copy that is too new for its row to have a checksum. With `bytes`, it must have
    /// that size.
    pub(crate) async fn read_unverified(
        &self,
        name: &PartName,
        bytes: Option<u64>,
        range: Range<u64>,
    ) -> io::Result<Vec<u8>> {
        let path = self.copy(name);
        let read = move || {
            let file = std::fs::File::open(path)?;
            let size = file.metadata()?.len();
            if size < range.end || bytes.is_some_and(|bytes| bytes != size) {
                return Err(io::ErrorKind::UnexpectedEof.into());
            }

            let length = usize::try_from(range.end.saturating_sub(range.start));
            let mut piece = vec![0; length.map_err(io::Error::other)?];
            file.read_exact_at(&mut piece, range.start).map(|()| piece)
        };
        self.read_blocking(read).await
    }

    /// Runs a short read on a blocking thread, unless the disk hangs.
    pub(crate) async fn read_blocking<T: Send + 'static>(
        &self,
        read: impl FnOnce() -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        if self.reads.overdue() >= HANGING_READS_MAX {
            return Err(io::Error::new(io::ErrorKind::TimedOut, "this node's disk hangs"));
        }

        // The thread holds it, because the caller may stop waiting.
        let in_flight = self.reads.begin();
        let watched = move || {
            let _in_flight = in_flight;
            read()
        };
        spawn::blocking(watched).await?
    }

    /// Whether the disk has stopped answering.
    pub(crate) fn hangs(&self) -> bool {
        self.writes.overdue() > 0 || self.reads.overdue() >= HANGING_READS_MAX
    }

    /// Starts a write that changes nothing, so that [`Self::hangs`] knows before an upload waits.
    /// Only one at a time, since each may take a thread for ever.
    pub(crate) fn probe(&self) {
        if !self.writes.is_idle() {
            return;
        }

        let in_flight = self.writes.begin();
        let marker = self.marker();
        drop(spawn::blocking(move || {
            let _in_flight = in_flight;
            // A disk that answers with an error does not hang.
            let file = std::fs::File::options().append(true).open(marker);
            let _answered = file.and_then(|file| file.set_len(file.metadata()?.len()));
        }));
    }

    /// Creates an empty file in the scratch folder. A disk that hangs is noticed by it.
    pub(crate) async fn create_temporary(&self) -> io::Result<PathBuf> {
        let path = self.temporary().await?;
        let _in_flight = self.writes.begin();
        File::create(&path).await.map(|_| path)
    }

    /// Stores the sums of a copy of so many `bytes` if it needs any, and says whether that is done.
    /// They are not synced: wrong ones are made again.
    pub(crate) async fn keep_sums(&self, name: &PartName, bytes: u64, sums: &BlockSums) -> bool {
        let path = self.sums(name);
        if bytes <= UNSUMMED_BYTES_MAX
            || fs::read(&path).await.is_ok_and(|old| old == sums.as_ref())
        {
            return true;
        }

        let write = async {
            if self.hangs() {
                return Err(io::ErrorKind::TimedOut.into());
            }
            fs::create_dir_all(self.sums_of_shard(name.object.shard())).await?;
            self.replace(&path, sums.as_ref()).await?;

            // The object may have been deleted meanwhile.
            if fs::try_exists(self.copy(name)).await? { Ok(()) } else { disk::remove(&path).await }
        };
        let written: io::Result<()> = write.await;
        written.inspect_err(|error| tracing::debug!(%name, %error, "sums were not stored")).is_ok()
    }

    /// Writes a small file, whole or not at all. It is not synced.
    pub(crate) async fn replace(&self, path: &Path, content: &[u8]) -> io::Result<()> {
        let partial = self.create_temporary().await?;
        let replaced = async {
            fs::write(&partial, content).await?;
            fs::rename(&partial, path).await
        };
        let replaced = replaced.await;
        disk::remove(&partial).await.and(replaced)
    }

    /// Writes the marker if it is wrong, and in place: a new file would not have this node's lock.
    pub(crate) async fn mend_marker(&self, node: NodeId) -> io::Result<()> {
        let owner = format!("{}\n", node.0);
        if fs::read(self.marker()).await.is_ok_and(|found| found == owner.as_bytes()) {
            return Ok(());
        }
        fs::write(self.marker(), owner).await
    }

    /// Makes a synced file this node's copy, durably.
    pub(crate) async fn keep(&self, from: &Path, name: &PartName) -> io::Result<()> {
        let _in_flight = self.writes.begin();
        let copy = self.copy(name);
        disk::create_folder(&self.shard(name.object.shard())).await?;
        fs::rename(from, &copy).await?;
        disk::sync_parent(&copy).await?;
        disk::remove(&self.damaged().join(name.to_string())).await
    }

    /// Takes a damaged copy out of use. It is kept, because it may be the last one.
    pub(crate) async fn quarantine(&self, name: &PartName) -> io::Result<()> {
        disk::create_folder(&self.damaged()).await?;
        fs::rename(self.copy(name), self.damaged().join(name.to_string())).await
    }

    /// Undoes [`Self::quarantine`] if the file is sound after all, and says whether it did. An
    /// error of the disk may pass, and a file may have been read while it was being copied in.
    pub(crate) async fn put_back_if_sound(&self, name: &PartName, part: &Part) -> bool {
        let path = self.damaged().join(name.to_string());
        fs::metadata(&path).await.is_ok_and(|file| file.len() == part.bytes)
            && disk::sha256(&path).await.is_ok_and(|sha256| sha256 == part.sha256)
            && self.keep(&path, name).await.is_ok()
    }

    /// Removes all that this node has of an object.
    pub(crate) async fn remove(&self, id: &ObjectId) -> io::Result<()> {
        for variant in id.collection().variants() {
            let name = id.part(*variant);
            disk::remove(&self.copy(&name)).await?;
            disk::remove(&self.sums(&name)).await?;
            disk::remove(&self.orphan(&name)).await?;
            disk::remove(&self.damaged().join(name.to_string())).await?;
        }
        Ok(())
    }
}

/// Where a copy of a part lies in the folder of its collection, on a node or in a backup.
#[must_use]
pub fn copy_path(folder: &Path, name: &PartName) -> PathBuf {
    shard_path(folder, name.object.shard()).join(name.to_string())
}

fn shard_path(folder: &Path, shard: u8) -> PathBuf {
    folder.join(format!("stored/{shard:02x}"))
}

fn have_sizes(files: &[(PathBuf, u64)]) -> io::Result<bool> {
    for (path, bytes) in files {
        match std::fs::metadata(path) {
            Ok(metadata) if metadata.len() == *bytes => {}
            Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
            Ok(_) | Err(_) => return Ok(false),
        }
    }
    Ok(true)
}

/// The stems of a folder's file names that are ids, in order. Other names are not ours, and are
/// left alone.
///
/// # Errors
/// The folder exists, and cannot be read.
pub async fn stems_in<Id: FromStr + Ord + Send + 'static>(folder: PathBuf) -> io::Result<Vec<Id>> {
    let list = move || {
        let entries = match std::fs::read_dir(folder) {
            Err(error) if error.kind() == io::ErrorKind::NotFound => return Ok(Vec::new()),
            entries => entries?,
        };
        let id = |path: PathBuf| path.file_stem()?.to_str()?.parse().ok();
        let mut ids: Vec<Id> = entries.filter_map(|entry| id(entry.ok()?.path())).collect();
        ids.sort_unstable();
        ids.dedup();
        Ok(ids)
    };
    spawn::blocking(list).await?
}

/// Where a node keeps its copies of a collection. That is the collection's folder, except that
/// released versions let nodes share the one of recordings: all but its owner use `node-N` in it.
#[must_use]
pub fn own_folder(collection: Collection, settings: &VolumeSettings, node: NodeId) -> PathBuf {
    let root = Folder::at(settings.folder.clone());
    let owner = std::fs::read(root.marker()).ok().and_then(|marker| owner_in(&marker));
    if collection != Collection::Recordings || owner == Some(node.0) {
        return root.root;
    }

    let aside = root.root.join(format!("node-{}", node.0));
    let has_stepped_aside = was_used(&aside);
    // The usual folder is in a node's data folder, where another id is damage.
    let is_anothers = settings.is_folder_configured && owner.is_some();
    if has_stepped_aside || is_anothers { aside } else { root.root }
}

/// Whether no node has used a collection's folder yet.
pub(crate) fn is_unused(collection: Collection, settings: &VolumeSettings, node: NodeId) -> bool {
    !was_used(&settings.folder) && !was_used(&own_folder(collection, settings, node))
}

fn was_used(folder: &Path) -> bool {
    ["node", "stored"].iter().any(|name| folder.join(name).exists())
}

fn owner_in(marker: &[u8]) -> Option<u16> {
    String::from_utf8_lossy(marker).lines().next()?.parse().ok()
}

/// Whether backups keep their files in a folder that no node has used yet. A node would take them
/// for its own, and delete those that it does not need.
#[must_use]
pub fn is_part_of_backups(folder: &Path) -> bool {
    let folder = folder.canonicalize().unwrap_or_else(|_| folder.to_owned());
    let mut names = Collection::ALL.map(Collection::name).into_iter().chain(["rows", "uploaded"]);
    let has_usual_name = names.any(|name| folder.ends_with(name));
    let lies_beside_rows = folder.with_file_name("rows").is_dir();
    has_usual_name && lies_beside_rows && !Folder::at(folder).marker().exists()
}

#[cfg(test)]
mod tests {
    use state_machine::chat_files::Variant;

    use super::*;

    #[test]
    fn only_a_configured_folder_of_recordings_may_name_another_node() {
        let root = std::env::temp_dir().join(format!("stoa-{:016x}", rand::random::<u64>()));
        let open = |configured: PathBuf, node| {
            let settings =
                VolumeSettings::new(&crate::Config::default(), configured, root.clone(), 0);
            Folder::open(Collection::Recordings, &settings, NodeId(node), &mut Vec::new())
        };

        open(root.clone(), 3).unwrap();
        assert!(matches!(open(PathBuf::new(), 1), Err(FolderError::Shared { owner: 3, .. })));
        assert_eq!(open(root.clone(), 1).unwrap().root(), root.join("node-1"));
        std::fs::remove_file(root.join("node")).unwrap();
        assert_eq!(open(PathBuf::new(), 1).unwrap().root(), root.join("node-1"));

        // Its copies are found without their marker too.
        std::fs::rename(root.join("node-1/node"), root.join("node-1/stored")).unwrap();
        assert_eq!(open(root.clone(), 1).unwrap().root(), root.join("node-1"));
        // A released version went back to a folder that had lost its owner.
        std::fs::write(root.join("node"), "1\n").unwrap();
        assert_eq!(open(root.clone(), 1).unwrap().root(), root);
        std::fs::remove_dir_all(root).unwrap();
    }

    #[tokio::test]
    async fn a_folder_of_backups_and_one_that_a_clone_uses_are_refused() {
        let root = std::env::temp_dir().join(format!("stoa-{:016x}", rand::random::<u64>()));
        let open = |name: &str, locked: &mut Vec<FolderId>| {
            let config = crate::Config::default();
            let settings = VolumeSettings::new(&config, root.join(name), PathBuf::new(), 0);
            Folder::open(Collection::Files, &settings, NodeId(1), locked)
        };
        for name in ["rows", "files"] {
            std::fs::create_dir_all(root.join(name)).unwrap();
        }
        std::os::unix::fs::symlink(root.join("files"), root.join("link")).unwrap();
        assert!(matches!(open("link", &mut Vec::new()), Err(FolderError::OfBackups { .. })));

        let mut locked = Vec::new();
        let original = open("chat", &mut locked).unwrap();
        open("chat/../chat", &mut locked).unwrap();
        std::fs::write(original.marker(), "damaged").unwrap();
        original.mend_marker(NodeId(1)).await.unwrap();
        assert!(matches!(open("chat", &mut Vec::new()), Err(FolderError::InUse { .. })));
        std::fs::remove_dir_all(root).unwrap();
    }

    #[tokio::test]
    async fn a_copy_that_was_set_aside_comes_back_only_if_it_is_sound() {
        let root = std::env::temp_dir().join(format!("stoa-{:016x}", rand::random::<u64>()));
        let folder = Folder::at(root.clone());
        let name = "a".repeat(32).parse::<ObjectId>().unwrap().part(Variant::Original);
        let written = folder.temporary().await.unwrap();
        fs::write(&written, "sound").await.unwrap();
        let sha256 = disk::sha256(&written).await.unwrap();
        let part = Part { variant: Variant::Original, bytes: 5, sha256 };
        folder.keep(&written, &name).await.unwrap();
        folder.quarantine(&name).await.unwrap();

        assert!(!folder.put_back_if_sound(&name, &Part { sha256: [0; 32], ..part }).await);
        assert!(!folder.copy(&name).exists());
        assert!(folder.put_back_if_sound(&name, &part).await);
        assert_eq!(fs::read(folder.copy(&name)).await.unwrap(), b"sound");
        fs::remove_dir_all(root).await.unwrap();
    }
}
