//! The one store of bytes: chat's files, the library's files, recordings and screenshots, on the
//! disks of several nodes or in S3.
//!
//! An object never changes. The log has a row for each (`state_cluster::objects`); this crate moves
//! the bytes, keeps the number of their copies, and knows how many lack one. Any node reads any
//! object. Routes, rights and quotas belong to its users.
//!
//! Invariants: a row is committed before any byte of its object is written, so bytes without a row
//! are not in use; a copy is synced before a row lists it; only a member of the cluster counts as a
//! holder; a spare copy goes only after the holders have verified theirs; bytes are verified as
//! they are read; nothing is deleted under another cluster's stamp, or by a possible clone.
//!
//! Codemap: `config`; `volume` a collection on this node, with its `folder`, its `space`, a
//! `disk_watch`, an `object_lock` and its `failures`; `write` and `read` move bytes, `blobs` adds
//! the rows of the library and of recordings, `file_domain` those of chat; `known_parts` caches
//! rows; `local_copy` verifies ranges, and `verify` whole copies, in shared `checks`; `placement`
//! decides, without I/O, where copies belong, by the nodes' `regions` and `presence`; `upkeep`
//! repairs, scrubs and deletes by an `agenda`, where the `stamps` and the `machine` allow it;
//! `census` counts, `status` gathers the counts into a `report`; `departure` hands a node's copies
//! over; `readiness` what a node waits for after its start; `own_volumes` a folder that is missing,
//! hangs or is full; `peers` the store's requests between nodes, `transfers` their progress;
//! [`peer_protocol`] how they and uploads travel.

mod agenda;
mod blobs;
mod census;
mod checks;
mod config;
mod departure;
mod disk_watch;
mod failures;
mod file_domain;
mod folder;
mod known_parts;
mod local_copy;
mod machine;
mod object_lock;
mod own_volumes;
pub mod peer_protocol;
mod peers;
mod placement;
mod presence;
mod read;
mod readiness;
mod regions;
mod report;
mod space;
mod stamps;
mod status;
mod transfers;
mod upkeep;
mod verify;
mod volume;
mod write;

use std::{path::PathBuf, sync::Arc};

use cluster_log::LogClient;
use cluster_mesh::Mesh;
use platform_files::OwnCluster;
use proto::id::NodeId;
pub use state_cluster::objects::{Collection, Object, ObjectId, Part, PartName};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub use self::{
    blobs::{Blob, BlobStore},
    config::{Config, Settings, VolumeSettings},
    departure::{HandOver, RemovalHold},
    failures::{Failure, Operation},
    file_domain::FileDomain,
    folder::{FolderError, copy_path, is_part_of_backups, own_folder, stems_in},
    local_copy::CachedCopy,
    own_volumes::{AT_RESERVE, refuse_unmounted},
    peers::FilesRequest,
    report::{CollectionStatus, LostObject, NodeReport, NodeStatus, Status},
    space::Reservation,
    stamps::{TakenOver, find_stamp},
    volume::Volume,
    write::{Placement, Redundancy},
};
use self::{
    census::CensusCache, config::ScrubSettings, departure::Departures, machine::Machine,
    peer_protocol::Peers, presence::Presence, readiness::Awaited, regions::Regions,
    stamps::StampedBucket, upkeep::ScrubProgress,
};

/// Rows that are read at once.
const PAGE_ROWS: usize = 500;

/// The store on one node. Cheap to clone.
#[derive(Clone)]
pub struct Store(Arc<Shared>);

/// What the store's requests and tasks share.
struct Shared {
    node: Arc<LocalNode>,
    files: Arc<Volume>,
    library: Arc<Volume>,
    recordings: Arc<Volume>,
    buckets: Vec<StampedBucket>,
    census: CensusCache,
    awaited: Awaited,
    scrub: ScrubSettings,
    scrub_progress: ScrubProgress,
    /// The node's data folder.
    data: PathBuf,
    upkeep: TaskTracker,
    stopping: CancellationToken,
}

/// This node, and what it knows of the others.
struct LocalNode {
    id: NodeId,
    log: LogClient,
    pub(crate) submit_for_file: file_domain::Submit,
    mesh: Mesh,
    /// For requests that move no bytes.
    peers: Peers,
    presence: Presence,
    departures: Departures,
    regions: Regions,
    machine: Arc<Machine>,
}

impl LocalNode {
    fn own_cluster(&self) -> OwnCluster {
        let log = self.log.clone();
        let cluster = OwnCluster::new(move || log.cluster().map(|identity| identity.id));

        let log = self.log.clone();
        let machine = Arc::clone(&self.machine);
        cluster.with_role(move || machine.role(log.members().len()))
    }
}

impl Store {
    /// Opens the folders, and starts to answer other nodes and to keep the copies.
    ///
    /// # Errors
    /// A folder cannot be written, or is another node's.
    pub fn start<F: FileDomain>(
        settings: Settings,
        log: &LogClient,
        mesh: &Mesh,
    ) -> Result<Self, FolderError> {
        let node = Arc::new(LocalNode {
            id: log.node(),
            log: log.clone(),
            submit_for_file: file_domain::submit::<F>,
            mesh: mesh.clone(),
            peers: Peers::new(mesh.clone(), cluster_mesh::Channel::Storage),
            presence: Presence::new(),
            departures: Departures::default(),
            regions: Regions::default(),
            machine: Arc::new(Machine::inspect(&settings.data)),
        });
        node.regions.set(node.id, settings.region.as_ref());

        let buckets =
            [&settings.files.bucket, &settings.library.bucket, &settings.uploaded_recordings];
        let buckets = buckets.into_iter().flatten().cloned();
        let buckets = StampedBucket::all(buckets.map(|bucket| bucket.used_by(node.own_cluster())));

        let mut disks = space::Disks::default();
        let mut locked = Vec::new();
        let mut open =
            |collection, volume| Volume::open(collection, volume, &node, &mut disks, &mut locked);
        let store = Self(Arc::new(Shared {
            files: Arc::new(open(Collection::Files, settings.files)?),
            library: Arc::new(open(Collection::Library, settings.library)?),
            recordings: Arc::new(open(Collection::Recordings, settings.recordings)?),
            buckets,
            census: CensusCache::default(),
            awaited: Awaited::new(),
            scrub: settings.config.scrub(),
            scrub_progress: ScrubProgress::default(),
            data: settings.data,
            upkeep: TaskTracker::new(),
            stopping: CancellationToken::new(),
            node,
        }));

        failures::register_metrics();
        peers::serve(&store);
        upkeep::start::<F>(&store);
        Ok(store)
    }

    /// Ends repair, scrubbing and deletion. Reads are served until the node stops.
    pub async fn stop(&self) {
        self.0.stopping.cancel();
        self.0.upkeep.close();
        self.0.upkeep.wait().await;
    }

    /// A collection on this node.
    #[must_use]
    pub fn volume(&self, collection: Collection) -> &Arc<Volume> {
        match collection {
            Collection::Files => &self.0.files,
            Collection::Library => &self.0.library,
            Collection::Recordings => &self.0.recordings,
        }
    }

    /// The blobs of the library, or of recordings.
    #[must_use]
    pub fn blobs(&self, collection: Collection) -> BlobStore {
        BlobStore::new(Arc::clone(self.volume(collection)))
    }

    /// The other members in reach that may take a copy: those in other regions first, and otherwise
    /// in an order that `seed` varies.
    #[must_use]
    pub fn copy_targets(&self, seed: u8) -> Vec<NodeId> {
        self.0.recordings.view().targets(seed, &[])
    }

    /// For a bucket in which this cluster deletes, so that it heeds the stamp.
    #[must_use]
    pub fn own_cluster(&self) -> OwnCluster {
        self.0.node.own_cluster()
    }

    fn volumes(&self) -> [&Arc<Volume>; 3] {
        Collection::ALL.map(|collection| self.volume(collection))
    }
}

impl std::fmt::Debug for Store {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "store of node {}", self.0.node.id.0)
    }
}
