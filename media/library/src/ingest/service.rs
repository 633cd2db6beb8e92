//! What the routes and the tasks of a node share.

use std::{
    fs::File,
    ops::Deref,
    path::Path,
    sync::{Arc, OnceLock},
};

use axum::extract::FromRef;
use cluster_mesh::Channel;
use cluster_store::peer_protocol::Peers;
use futures_util::future::BoxFuture;
use platform_files::tus::Uploads;
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError};
use tokio_util::sync::CancellationToken;

use crate::{
    Library,
    api::{Error, MediaContext, Scope},
    blobs::Blobs,
    ingest::{
        Config,
        active_upload::{ActiveUploads, from_tus},
        limits::{UploadKind, UploadLimits},
        progress::Board,
    },
    sources::Sources,
};

/// Finds an orchestration by its number.
type LookUp = Box<dyn Fn(Scope, u32) -> BoxFuture<'static, Result<(), Error>> + Send + Sync>;

/// The parts of the service.
pub(crate) struct Service {
    pub(crate) config: Config,
    pub(crate) context: MediaContext,
    pub(crate) library: Library,
    pub(crate) blobs: Blobs,
    pub(crate) sources: Sources,
    pub(crate) peers: Peers,
    /// The bytes of resumable uploads, by asset.
    pub(crate) uploads: Uploads,
    /// What this node knows of them between their chunks.
    pub(crate) active_uploads: ActiveUploads,
    /// The bodies of `PUT`s, by asset.
    pub(crate) bodies: Uploads,
    pub(crate) progress: Board,
    pub(crate) orchestrations: OnceLock<LookUp>,
    pub(crate) stopping: CancellationToken,
}

/// The state of the handlers.
#[derive(Clone)]
pub(crate) struct Api(pub(crate) Arc<Service>);

impl Service {
    pub(crate) fn new(
        config: &Config,
        context: &MediaContext,
        library: &Library,
        blobs: &Blobs,
        sources: &Sources,
    ) -> Self {
        Self {
            config: *config,
            context: context.clone(),
            library: library.clone(),
            blobs: blobs.clone(),
            sources: sources.clone(),
            peers: Peers::new(context.mesh.clone(), Channel::Ingest),
            uploads: Uploads::new(blobs.uploads_folder()),
            active_uploads: ActiveUploads::default(),
            bodies: Uploads::new(blobs.scratch_folder()),
            progress: Board::default(),
            orchestrations: OnceLock::new(),
            stopping: CancellationToken::new(),
        }
    }

    /// Runs a task until the service stops.
    pub(crate) fn spawn(&self, task: impl Future<Output = ()> + Send + 'static) {
        spawn::task(self.stopping.clone().run_until_cancelled_owned(task));
    }

    /// Refuses the length of an upload that is too large or empty.
    pub(crate) fn check_length(&self, length: u64, limits: UploadLimits) -> Result<(), Error> {
        let max = limits.bytes_max(self.config.bytes_max);
        if length > max {
            let message = format!("the file has {length} bytes, and may have {max}");
            return Err(NodeError::new(ErrorCode::FileTooLarge, message).into());
        }
        if length == 0 { Err(Error::Malformed("the file is empty")) } else { Ok(()) }
    }
}

impl Deref for Api {
    type Target = Service;

    fn deref(&self) -> &Service {
        &self.0
    }
}

impl FromRef<Api> for MediaContext {
    fn from_ref(api: &Api) -> Self {
        api.context.clone()
    }
}

/// Refuses a complete file that is not of the kind which its limits name.
pub(crate) async fn check_kind(path: &Path, limits: UploadLimits) -> Result<(), Error> {
    let Some(wanted) = limits.kind else { return Ok(()) };
    let path = path.to_owned();
    let found = spawn::blocking(move || UploadKind::of(&mut File::open(path)?));
    Ok(wanted.require(found.await.map_err(|_| Error::Internal)?.map_err(from_tus)?)?)
}
