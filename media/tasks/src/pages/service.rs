//! The service as a node and the other services see it.

use std::{
    io,
    net::SocketAddr,
    sync::{Arc, Weak},
    time::Duration,
};

use cluster_log::jobs::Runner;
use cluster_mesh::Channel;
use live_service::web_egress::WebEgresses;
use media_library::api::{Endpoints, Error, LibraryCaller, MediaContext, Scope};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::error::ErrorCode;
use tokio::{sync::Semaphore, time::timeout};
use tokio_util::task::{AbortOnDropHandle, TaskTracker};

use crate::pages::{
    Config, NewPageRecording, PageAction, PageRecording,
    guard::Guard,
    host::{Call, Host, Parts, Reply},
    peers,
    refusals::Limit,
    rest,
};

/// How long a stopping node waits for its last pieces to be stored.
const STORED_WITHIN: Duration = Duration::from_secs(5);

/// The service on one node. Cheap to clone.
#[derive(Clone)]
pub struct Pages {
    pub(crate) host: Arc<Host>,
    runner: Runner,
    _peers: Arc<AbortOnDropHandle<()>>,
}

impl Pages {
    /// Starts it. `http` is where the node serves its own pages.
    ///
    /// # Errors
    /// The configuration cannot be used.
    pub fn start(
        config: &Config,
        context: &MediaContext,
        parts: Parts,
        http: SocketAddr,
    ) -> io::Result<Self> {
        Limit::register();
        metrics::gauge!("stoa_pages_active").set(0.0);
        metrics::counter!("stoa_pages_browser_exits_total").increment(0);
        let allowed = config.hosts().map_err(io::Error::other)?;
        let host = Arc::new(Host {
            config: config.clone(),
            context: context.clone(),
            parts,
            guard: Arc::new(Guard { allowed, own: http, access: context.access.clone() }),
            places: Semaphore::new(config.places()),
            running: Mutex::default(),
            writers: TaskTracker::new(),
        });
        let peers = peers::serve(Arc::clone(&host), context.mesh.incoming_streams(Channel::Pages));
        let runner = Runner::start(&context.log, Arc::clone(&host));
        Ok(Self { host, runner, _peers: Arc::new(AbortOnDropHandle::new(spawn::task(peers))) })
    }

    /// What serves web egress to the server API, for as long as this service runs.
    #[must_use]
    pub fn web_egresses(&self) -> Weak<dyn WebEgresses> {
        let host: Weak<Host> = Arc::downgrade(&self.host);
        host
    }

    /// Its REST API.
    #[must_use]
    pub fn endpoints(&self) -> Endpoints<()> {
        rest::endpoints(self)
    }

    /// Starts a recording with an id from `media_library::api::id`. If it exists, it is returned,
    /// with `false`.
    ///
    /// # Errors
    /// A field is wrong, an address is private, or no node has the programs and the room.
    pub async fn create(
        &self,
        caller: &LibraryCaller,
        id: &str,
        page: NewPageRecording,
    ) -> Result<(PageRecording, bool), Error> {
        let (row, is_new) =
            self.host.create(caller.bearer(), caller.scope(), id, page, None).await?;
        Ok((row.page, is_new))
    }

    /// A recording of the caller's library.
    ///
    /// # Errors
    /// There is none.
    pub async fn page(&self, scope: &Scope, id: &str) -> Result<PageRecording, Error> {
        Ok(self.host.current(self.host.find(scope, id).await?).await.page)
    }

    /// Pauses, resumes, refreshes or stops it. The change is in the log when this returns.
    ///
    /// # Errors
    /// There is none, or no node runs it. Stopping it again is no error.
    pub async fn control(
        &self,
        scope: &Scope,
        id: &str,
        action: PageAction,
    ) -> Result<PageRecording, Error> {
        Ok(self.host.change(scope, id, Call::Act(action)).await?.page)
    }

    /// What its page shows, as a JPEG.
    pub(crate) async fn picture(&self, scope: &Scope, id: &str) -> Result<Vec<u8>, Error> {
        match self.host.call_holder(scope, id, Call::Picture).await? {
            Reply::Picture(jpeg) => Ok(jpeg),
            Reply::Row(_) | Reply::Invalid(_) | Reply::Absent => Err(ErrorCode::Internal.into()),
        }
    }

    /// Stores what is recorded, and leaves the pages to other nodes.
    pub async fn stop(&self) {
        self.runner.stop().await;
        self.host.writers.close();
        if timeout(STORED_WITHIN, self.host.writers.wait()).await.is_err() {
            // No finding: the node is stopping.
            tracing::warn!("the last pieces of page recordings were not stored in time");
        }
    }
}
