//! The edge's end: it fills a registry from one upstream at a time.
//!
//! Codemap: this file holds what the tasks share; `upstream` HTTP and WebSockets to one URL;
//! `failover` chooses the upstream; `link` follows it and reports to it; `pull` copies one stream;
//! `requests` asks for HLS files and verdicts.

mod failover;
mod link;
mod pull;
mod requests;
mod upstream;

use std::{
    fmt,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    time::Duration,
};

use axum::Router;
use platform_runtime::spawn;
use tokio::sync::{Semaphore, watch};

use self::upstream::Upstream;
pub use self::upstream::{UpstreamUrl, UpstreamUrlError};
use crate::{
    Hls, StreamRegistry,
    edge::{EdgeServer, wire::EdgeId},
};

/// Most pulls that connect at once. A failover moves all, and many edges share a listener's
/// backlog.
const CONNECTING_MAX: usize = 512;
/// Most requests for HLS files in flight, each on a connection; further ones wait. A low-latency
/// stream holds about two.
const HLS_REQUESTS_MAX: usize = 16_384;
/// The same for verdicts, which must not wait behind those.
const QUESTIONS_MAX: usize = 1_024;
/// The pause before anything that has failed is tried again.
const RETRY_AFTER: Duration = Duration::from_millis(250);

/// Who an edge is, and where it pulls from. It holds a secret, and so is not `Debug`.
pub struct UplinkSettings {
    /// In the order of preference.
    pub upstreams: Vec<UpstreamUrl>,
    /// One of the cluster's keys for edges.
    pub key: String,
    /// The edge's name, for operators.
    pub name: String,
    /// The program's version.
    pub version: String,
}

/// An edge's connection to its cluster. Cheap to clone.
#[derive(Clone)]
pub struct Uplink(Arc<UplinkState>);

struct UplinkState {
    id: EdgeId,
    name: String,
    version: String,
    upstreams: Vec<Arc<Upstream>>,
    registry: StreamRegistry,
    /// Serves the edges behind this one.
    server: EdgeServer,
    /// Where pulls and requests go, which begin again at each notification. It outlasts its link
    /// by some seconds; `None`: the edge is cut off.
    route: watch::Sender<Option<Route>>,
    is_upstream_ready: AtomicBool,
    reviews_viewers: AtomicBool,
    is_draining: AtomicBool,
    connecting: Semaphore,
    hls_requests: Semaphore,
    questions: Semaphore,
}

/// The upstream in use, and this edge's tier behind it.
#[derive(Clone)]
struct Route {
    upstream: Arc<Upstream>,
    tier: usize,
}

impl Uplink {
    /// Begins to fill the registry of an edge. Must be called within a runtime.
    ///
    /// # Errors
    /// The system's certificates cannot be read.
    pub fn start(
        settings: UplinkSettings,
        registry: &StreamRegistry,
        hls: &Hls,
    ) -> reqwest::Result<Self> {
        let uplink = Self(Arc::new(UplinkState {
            id: EdgeId(rand::random()),
            name: settings.name,
            version: settings.version,
            upstreams: Upstream::all(settings.upstreams, &settings.key)?,
            registry: registry.clone(),
            server: EdgeServer::unlinked(registry, hls),
            route: watch::Sender::new(None),
            is_upstream_ready: AtomicBool::new(false),
            reviews_viewers: AtomicBool::new(false),
            is_draining: AtomicBool::new(false),
            connecting: Semaphore::new(CONNECTING_MAX),
            hls_requests: Semaphore::new(HLS_REQUESTS_MAX),
            questions: Semaphore::new(QUESTIONS_MAX),
        }));

        registry.set_back_end(uplink.0.clone());
        hls.set_remote_origins(uplink.0.clone());
        spawn::task(pull::pull_all(Arc::clone(&uplink.0), registry.remote_pulls()));
        spawn::task(failover::stay_linked(Arc::clone(&uplink.0)));
        Ok(uplink)
    }

    /// The routes for the edges behind this one.
    pub fn router(&self) -> Router {
        let uplink = self.clone();
        self.0.server.router(Arc::new(move || {
            let is_upstream_ready = uplink.0.is_upstream_ready.load(Ordering::Relaxed);
            Box::pin(std::future::ready(is_upstream_ready && !uplink.is_draining()))
        }))
    }

    /// Asks the edges behind this one to take another upstream.
    pub fn begin_drain(&self) {
        self.0.is_draining.store(true, Ordering::Relaxed);
    }

    /// Whether [`Self::begin_drain`] was called.
    #[must_use]
    pub fn is_draining(&self) -> bool {
        self.0.is_draining.load(Ordering::Relaxed)
    }

    /// Whether anybody watches through this edge, here or at an edge behind it.
    #[must_use]
    pub fn has_viewers(&self) -> bool {
        self.0.registry.list().iter().any(|stream| stream.viewers > 0)
            || self.0.server.edges().iter().any(|edge| edge.viewers > 0)
    }
}

impl fmt::Debug for Uplink {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Uplink").field("id", &self.0.id).finish_non_exhaustive()
    }
}
