//! A collection on this node: its folder, its room and its bucket.

use std::{
    fmt::Display,
    io,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use cluster_mesh::Channel;
use parking_lot::Mutex;
use platform_files::Bucket;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    level::Rule,
};
use state_cluster::objects::{self, Collection, ObjectId, PartName, Record};
use state_machine::{Domain, chat_files::FileCommand};
use tokio::time::timeout;

use crate::{
    Failure, FolderError, LocalNode, Operation, Reservation, VolumeSettings,
    agenda::Agenda,
    checks::Checks,
    config::{VolumeKeys, copies_for},
    failures::{Failures, refusal},
    folder::Folder,
    known_parts::KnownParts,
    object_lock::ObjectLocks,
    peer_protocol::Peers,
    placement::ClusterView,
    space::{Disks, Space},
    transfers::Transfers,
};

/// How long a command waits for a leader.
const APPLIED_WITHIN: Duration = Duration::from_secs(30);
/// A client waits this long for the node that has its upload, and then begins again.
const UPLOAD_LOST_AFTER: Duration = Duration::from_secs(60);
/// The time for a piece from this node's disk, after which the other copies are tried.
pub(crate) const LOCAL_PIECE_WITHIN: Duration = Duration::from_secs(3);

/// A collection on this node.
pub struct Volume {
    pub(crate) collection: Collection,
    pub(crate) node: Arc<LocalNode>,
    pub(crate) folder: Folder,
    pub(crate) space: Space,
    pub(crate) lost_after: Duration,
    pub(crate) peers: Peers,
    pub(crate) locks: ObjectLocks,
    pub(crate) agenda: Agenda,
    pub(crate) checks: Checks,
    pub(crate) known_parts: KnownParts,
    pub(crate) transfers: Transfers,
    pub(crate) is_folder_configured: bool,
    /// Whether the folder was another cluster's when its stamp was last read.
    pub(crate) is_folder_foreign: Mutex<bool>,
    configured_copies: Option<usize>,
    bucket: Option<Bucket>,
    failures: Failures,
}

impl Volume {
    pub(crate) fn open(
        collection: Collection,
        settings: VolumeSettings,
        node: &Arc<LocalNode>,
        disks: &mut Disks,
        locked: &mut Vec<crate::folder::FolderId>,
    ) -> Result<Self, FolderError> {
        let folder = Folder::open(collection, &settings, node.id, locked)?;
        let reserve_key = VolumeKeys::of(collection).reserve;
        let channel = if collection == Collection::Files { Channel::Files } else { Channel::Blobs };

        Ok(Self {
            collection,
            node: Arc::clone(node),
            space: disks.space(folder.root(), settings.reserve_bytes, reserve_key),
            folder,
            lost_after: settings.lost_after,
            peers: Peers::new(node.mesh.clone(), channel),
            locks: ObjectLocks::default(),
            agenda: Agenda::default(),
            checks: Checks::default(),
            known_parts: KnownParts::default(),
            transfers: Transfers::default(),
            is_folder_configured: settings.is_folder_configured,
            is_folder_foreign: Mutex::new(false),
            configured_copies: settings.copies,
            bucket: settings.bucket.map(|bucket| bucket.used_by(node.own_cluster())),
            failures: Failures::default(),
        })
    }

    /// Its folder, which may not exist yet.
    #[must_use]
    pub fn root(&self) -> &Path {
        self.folder.root()
    }

    /// The folder for incomplete uploads.
    #[must_use]
    pub fn uploads_folder(&self) -> PathBuf {
        self.root().join("uploads")
    }

    /// The folder of what does not outlast a restart.
    #[must_use]
    pub fn scratch_folder(&self) -> PathBuf {
        self.folder.scratch()
    }

    /// A fresh path in the scratch folder, where nothing is yet.
    ///
    /// # Errors
    /// The folder cannot be created.
    pub async fn temporary(&self) -> io::Result<PathBuf> {
        self.folder.temporary().await
    }

    /// Where new objects go instead of the disks.
    #[must_use]
    pub const fn bucket(&self) -> Option<&Bucket> {
        self.bucket.as_ref()
    }

    /// The bucket that new objects go to. Without one they stay on the disks.
    #[must_use]
    pub fn writable_bucket(&self) -> Option<&Bucket> {
        self.bucket().filter(|bucket| bucket.is_writable())
    }

    /// Checks that so many more bytes leave the disk's reserve and all reservations free, and keeps
    /// that room from others.
    ///
    /// # Errors
    /// `StorageFull`.
    pub fn reserve(&self, bytes: u64) -> Result<Reservation, NodeError> {
        self.space.reserve(bytes)
    }

    /// The bytes of the disk that stay free.
    #[must_use]
    pub fn reserve_bytes(&self) -> u64 {
        self.space.reserve_bytes()
    }

    /// Changes how many bytes stay free.
    pub fn set_reserve_bytes(&self, bytes: u64) {
        self.space.set_reserve_bytes(bytes);
    }

    /// Makes a synced file of the scratch folder this node's copy of a part, durably.
    ///
    /// # Errors
    /// The disk fails.
    pub async fn keep(&self, from: &Path, name: &PartName) -> io::Result<()> {
        self.folder.keep(from, name).await
    }

    /// Whether this node has a file for a part, sound or not. `None`: its disk does not tell.
    pub async fn has_copy(&self, name: &PartName) -> Option<bool> {
        let path = self.folder.copy(name);
        let exists = self.folder.read_blocking(move || path.try_exists());
        timeout(LOCAL_PIECE_WITHIN, exists).await.ok()?.ok()
    }

    /// Why this node takes no copies now, as a sentence for operators.
    #[must_use]
    pub fn reason_to_stand_aside(&self) -> Option<String> {
        if self.folder.hangs() {
            return Some(format!("The disk of {} hangs.", self.root().display()));
        }
        self.node.log.reason_to_stand_aside()
    }

    /// Removes all that this node has of an object, and records it if that fails.
    pub async fn remove_copy(&self, id: &ObjectId) {
        self.agenda.set_in_bucket(id, true);
        self.agenda.set_damaged_in_bucket(id, false);
        if let Err(error) = self.remove_unless_foreign(id).await {
            self.record_failure(id, Operation::Delete, &error);
        }
    }

    /// Whether the incomplete uploads at another node are to begin again elsewhere.
    #[must_use]
    pub fn has_lost_uploads(&self, node: NodeId) -> bool {
        self.node.presence.absence(node) >= self.lost_after.min(UPLOAD_LOST_AFTER)
            || !self.node.log.members().contains(&node)
    }

    /// This node's latest failures, the oldest first.
    #[must_use]
    pub fn failures(&self) -> Vec<Failure> {
        self.failures.latest()
    }

    /// What the rows say of an id. Unless this node knows it as stored, it first catches up with
    /// the cluster.
    ///
    /// # Errors
    /// The log does not answer.
    pub async fn find(&self, id: &ObjectId) -> Result<Record, NodeError> {
        if let stored @ Record::Stored(_) = self.record(id).await? {
            return Ok(stored);
        }
        self.node.log.linearizable().await?;
        self.record(id).await
    }

    /// What this node's rows say of an id.
    pub(crate) async fn record(&self, id: &ObjectId) -> Result<Record, NodeError> {
        let id = id.clone();
        self.node.log.read(move |rows| objects::record(rows, &id)).await
    }

    /// On how many nodes an object belongs, if the cluster has so many.
    pub(crate) fn copies(&self) -> usize {
        let log = &self.node.log;
        // Earlier programs keep two, and all objects would lack a copy in the midst of an upgrade.
        let follows_voters = log.level().has(Rule::CopiesFollowVoters);
        let voters = if follows_voters { log.voter_count() } else { 1 };
        self.configured_copies.unwrap_or_else(|| copies_for(voters))
    }

    pub(crate) fn view(&self) -> ClusterView {
        let LocalNode { id: own, log, presence, departures, regions, .. } = &*self.node;
        let members = log.members();
        let reachable = log.reachable();

        let unreachable = members.difference(&reachable).copied();
        let absent = unreachable.filter(|node| presence.is_lost(*node, self.lost_after)).collect();
        let leaving = departures.leaving().intersection(&members).copied().collect();
        let regions = regions.known();
        ClusterView {
            own: *own,
            copies: self.copies(),
            members,
            reachable,
            absent,
            leaving,
            regions,
        }
    }

    pub(crate) fn require_bucket(&self) -> io::Result<&Bucket> {
        let key = VolumeKeys::of(self.collection).bucket;
        let missing = || io::Error::other(format!("it is in S3, and {key} names no bucket"));
        self.bucket().ok_or_else(missing)
    }

    /// Submits an idempotent command, across an election if need be.
    pub(crate) async fn submit<D: Domain<Reject = NodeError>>(
        &self,
        command: &D::Command,
    ) -> Result<(), NodeError> {
        let applied = timeout(APPLIED_WITHIN, self.node.log.submit_until_applied::<D>(command));
        applied.await.map_err(|_| ErrorCode::NoLeader)??;
        Ok(())
    }

    /// As [`Self::submit`], for a file of chat.
    pub(crate) async fn submit_for_file(&self, command: &FileCommand) -> Result<(), NodeError> {
        let applied = timeout(APPLIED_WITHIN, (self.node.submit_for_file)(&self.node.log, command));
        applied.await.map_err(|_| ErrorCode::NoLeader)?
    }

    pub(crate) fn record_failure(&self, id: &ObjectId, operation: Operation, cause: &impl Display) {
        self.failures.record(self.node.log.now(), id, operation, cause);
    }

    /// Records a failure of a disk, a node or S3, and returns what clients may know of it.
    pub(crate) fn fail(&self, id: &ObjectId, operation: Operation, error: &io::Error) -> NodeError {
        self.record_failure(id, operation, error);
        refusal(error)
    }
}
