//! What the routes and the tasks of a node share.

use std::{collections::BTreeMap, path::PathBuf, sync::Arc};

use cluster_http::Error;
use cluster_mesh::Channel;
use cluster_store::{Collection, Store, Volume, peer_protocol::Peers};
use parking_lot::Mutex;
use platform_auth::Reloadable;
use platform_files::tus::Uploads;
use proto::{error::ErrorCode, id::NodeId};
use state_chat::{
    files,
    files::{File, FileCommand, FileId, Part, Tombstone},
};
use state_cluster::objects;
use tokio::sync::Semaphore;
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use crate::{
    ServiceContext,
    files::{Config, Limits, cache::Cache, failures::Failures, intake::Intake},
};

/// Complete uploads that are prepared and copied at once. Others wait, each with its request.
const FINISHING_MAX: usize = 16;

/// The parts of the service.
pub(crate) struct Service {
    pub(crate) context: ServiceContext,
    pub(crate) node: NodeId,
    pub(crate) limits: Reloadable<Limits>,
    pub(crate) volume: Arc<Volume>,
    pub(crate) uploads: Uploads,
    pub(crate) cache: Cache,
    pub(crate) intake: Intake,
    pub(crate) peers: Peers,
    pub(crate) failures: Failures,
    pub(crate) finishing: Semaphore,
    /// The originals that the back end is looking at; at most [`FINISHING_MAX`].
    pub(crate) in_review: Mutex<BTreeMap<FileId, Part>>,
    pub(crate) upkeep: TaskTracker,
    pub(crate) stopping: CancellationToken,
}

impl Service {
    pub(crate) fn new(
        config: &Config,
        context: &ServiceContext,
        store: &Store,
        worker: Option<PathBuf>,
    ) -> Self {
        let volume = Arc::clone(store.volume(Collection::Files));
        Self {
            context: context.clone(),
            node: context.log.node(),
            limits: Reloadable::new(config.limits),
            uploads: Uploads::new(volume.uploads_folder()),
            cache: Cache::new(volume.scratch_folder().join("cache"), config.cache_bytes),
            volume,
            intake: Intake::new(worker),
            peers: Peers::new(context.mesh.clone(), Channel::Files),
            failures: Failures::new(context.log.clone()),
            finishing: Semaphore::new(FINISHING_MAX),
            in_review: Mutex::default(),
            upkeep: TaskTracker::new(),
            stopping: CancellationToken::new(),
        }
    }

    /// A file's row. If this node has none that `is_enough`, it first catches up with the cluster.
    pub(crate) async fn find(
        &self,
        id: FileId,
        is_enough: fn(&File) -> bool,
    ) -> Result<Option<File>, Error> {
        let log = &self.context.log;
        let read = || log.read(move |rows| files::get(rows, id));
        if let Some(file) = read().await?.filter(is_enough) {
            return Ok(Some(file));
        }
        log.linearizable().await?;
        Ok(read().await?)
    }

    pub(crate) async fn tombstone(&self, id: FileId) -> Result<Option<Tombstone>, Error> {
        Ok(self.context.log.read(move |rows| files::tombstone(rows, id)).await?)
    }

    /// Whether a file is known to be deleted.
    pub(crate) async fn is_deleted(&self, id: FileId) -> bool {
        matches!(self.find(id, |_| true).await, Ok(None))
    }

    /// Whether no node has a file's bytes.
    pub(crate) async fn is_lost(&self, id: FileId) -> Result<bool, Error> {
        Ok(self.context.log.read(move |rows| objects::is_lost(rows, &id.to_string())).await?)
    }

    /// Submits a command about one file, and returns its row.
    pub(crate) async fn submit(&self, command: &FileCommand) -> Result<File, Error> {
        let file = self.context.submit::<files::Files>(command).await?;
        file.ok_or_else(|| ErrorCode::FileNotFound.into())
    }
}
