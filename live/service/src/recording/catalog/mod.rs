//! The recordings of all nodes: rows of `state_streams::recordings`, and blobs of the replicated
//! store.
//!
//! Codemap: `files` adding and reading finished files; `growing` the files that this node writes,
//! and the sending of their fragments; `mirrors` the fragments of other nodes; `recovery` what
//! becomes of those when their writer is gone; `peers` requests between nodes; `uploads` S3;
//! `retention`.

mod files;
mod growing;
mod mirrors;
mod peers;
mod recovery;
mod retention;
mod uploads;

use std::{fmt, io, sync::Arc};

use cluster_log::LogClient;
use cluster_mesh::{Channel, Mesh};
use cluster_store::{BlobStore, Store, peer_protocol::Peers};
use live_origin::record::Recordings;
use platform_runtime::spawn;
use proto::{
    egress::Egress,
    error::{ErrorCode, NodeError},
    recorded_file::RecordingSource,
    store::View,
};
use rooms_webhooks::Webhooks;
use state_cluster::objects::Collection;
use state_streams::recordings::{self, Outcome, RecordingCommand};
use tokio_util::sync::CancellationToken;

use self::{growing::GrowingFiles, mirrors::Mirrors};
use super::PublicAddress;

/// The catalog, on one node.
pub(crate) struct ClusterCatalog {
    pub(super) log: LogClient,
    store: Store,
    pub(super) blobs: BlobStore,
    webhooks: Webhooks,
    pub(super) address: Arc<PublicAddress>,
    has_bucket: bool,
    /// For reads of growing files.
    readers: Peers,
    /// For fragments. They have their own limit, so that viewers cannot hold them up.
    senders: Peers,
    growing: GrowingFiles,
    mirrors: Mirrors,
    stopping: CancellationToken,
}

impl ClusterCatalog {
    pub(crate) fn new(
        log: &LogClient,
        mesh: &Mesh,
        store: &Store,
        webhooks: &Webhooks,
        address: &Arc<PublicAddress>,
        has_bucket: bool,
    ) -> Arc<Self> {
        let catalog = Arc::new(Self {
            log: log.clone(),
            store: store.clone(),
            blobs: store.blobs(Collection::Recordings),
            webhooks: webhooks.clone(),
            address: Arc::clone(address),
            has_bucket,
            readers: Peers::new(mesh.clone(), Channel::Recordings),
            senders: Peers::new(mesh.clone(), Channel::Recordings),
            growing: GrowingFiles::default(),
            mirrors: Mirrors::new(store.volume(Collection::Recordings).root()),
            stopping: CancellationToken::new(),
        });
        peers::serve(&catalog, mesh);
        catalog
    }

    /// Starts recovery, uploads and retention.
    pub(crate) fn start(self: &Arc<Self>, recordings: &Recordings) {
        let catalog = Arc::clone(self);
        let recordings = recordings.clone();
        spawn::task(self.stopping.clone().run_until_cancelled_owned(async move {
            tokio::join!(
                recovery::run(&catalog, &recordings),
                uploads::run(&catalog, &recordings),
                retention::run(&catalog, &recordings),
            );
        }));
    }

    /// Ends what [`Self::start`] began. Other nodes go on with it.
    pub(crate) fn stop(&self) {
        self.stopping.cancel();
    }

    /// Whether the files of a source are pieces of an export, which is yet to replace them.
    fn awaits_export(&self, source: &RecordingSource) -> bool {
        let state = self.log.state();
        let egress = source.egress.as_ref().and_then(|id| state.egresses.egress(id));
        egress.is_some_and(Egress::awaits_export)
    }

    async fn submit(&self, command: &RecordingCommand) -> io::Result<Outcome> {
        let submitted = self.log.submit::<recordings::Recordings>(command).await;
        submitted.map_err(|error| io_error(error.into()))
    }

    /// Reads the rows as this node has them.
    async fn rows<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> io::Result<T> {
        self.log.read(look).await.map_err(io_error)
    }

    /// Reads the rows with all that any node has acknowledged. Without a majority, a node serves
    /// what it knows.
    async fn latest_rows<T: Send + 'static>(
        &self,
        look: impl FnOnce(&dyn View) -> T + Send + 'static,
    ) -> io::Result<T> {
        self.log.try_catch_up().await;
        self.rows(look).await
    }
}

impl fmt::Debug for ClusterCatalog {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "catalog of node {}", self.log.node().0)
    }
}

/// Keeps the error's code for the client.
pub(super) fn io_error(error: NodeError) -> io::Error {
    let kind = match error.code {
        ErrorCode::FileNotFound => io::ErrorKind::NotFound,
        ErrorCode::StorageFull => io::ErrorKind::StorageFull,
        _ => io::ErrorKind::Other,
    };
    io::Error::new(kind, error)
}
