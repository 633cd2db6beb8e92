//! The upstream's end, which is the same on a node and on an edge.
//!
//! Codemap: this file holds what all connections share; `routes` admits requests; `link` serves an
//! edge's link; `copy` sends it one stream; `inquiries` asks it about viewers.

mod copy;
mod inquiries;
mod link;
mod routes;

use std::{
    collections::{BTreeMap, BTreeSet},
    fmt,
    sync::{Arc, atomic::AtomicU64},
    time::Duration,
};

use futures_util::future::BoxFuture;
use parking_lot::{Mutex, RwLock};
use platform_auth::stream_keys;
use platform_runtime::spawn;
use proto::id::StreamName;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, watch},
    time::sleep,
};

pub use self::inquiries::EDGES_ANSWER_WITHIN;
pub(crate) use self::inquiries::INQUIRIES_MAX;
use self::inquiries::LinkInquiries;
use crate::{
    Hls, StreamRegistry,
    edge::wire::{EdgeId, EdgeStatus},
};

/// Most edges directly behind one server.
const LINKS_MAX: usize = 1_000;
/// Most streams on their way to edges, each with a socket.
const COPIES_MAX: usize = 100_000;
/// Most edges that one server lists. The viewers of further ones count all the same.
const LISTED_MAX: usize = 10_000;
/// Between two lists of streams: they may come and go by hundreds.
const STREAMS_GAP_MIN: Duration = Duration::from_millis(100);

/// Tells whether this server is a good upstream. Edges leave one that is not, if they have another.
pub type Readiness = Arc<dyn Fn() -> BoxFuture<'static, bool> + Send + Sync>;

/// Serves the edges behind a node or an edge. Cheap to clone.
#[derive(Clone)]
pub struct EdgeServer(Arc<ServerState>);

struct ServerState {
    registry: StreamRegistry,
    hls: Hls,
    key_digests: RwLock<Vec<String>>,
    /// The edges from the cluster down to this server; `None`: it is an edge without a link.
    chain: watch::Sender<Option<Vec<EdgeId>>>,
    /// The playable streams. They are kept current only while a link subscribes to them.
    streams: watch::Sender<Arc<BTreeSet<StreamName>>>,
    /// The edges that each link has reported last, by its number.
    edges: Mutex<BTreeMap<u64, Vec<EdgeStatus>>>,
    /// By the number of their link.
    inquiries: Mutex<BTreeMap<u64, Arc<LinkInquiries>>>,
    next_link: AtomicU64,
    links: Capacity,
    copies: Capacity,
}

impl EdgeServer {
    /// A server that admits edges with these keys. Must be called within a runtime.
    #[must_use]
    pub fn for_node(registry: &StreamRegistry, hls: &Hls, keys: &[String]) -> Self {
        let server = Self::unlinked(registry, hls);
        server.set_keys(keys);
        server.set_chain(Some(Vec::new()));
        server
    }

    /// A server that admits nobody until it has keys and a chain.
    pub(crate) fn unlinked(registry: &StreamRegistry, hls: &Hls) -> Self {
        let server = Self(Arc::new(ServerState {
            registry: registry.clone(),
            hls: hls.clone(),
            key_digests: RwLock::default(),
            chain: watch::Sender::new(None),
            streams: watch::Sender::default(),
            edges: Mutex::default(),
            inquiries: Mutex::default(),
            next_link: AtomicU64::new(0),
            links: Capacity::new(LINKS_MAX, metrics::gauge!("stoa_edge_links")),
            copies: Capacity::new(COPIES_MAX, metrics::gauge!("stoa_edge_copies")),
        }));
        for reason in ["key", "limit", "tier"] {
            refusals(reason).increment(0);
        }

        spawn::task(server.clone().follow_streams());
        server
    }

    /// Sets the keys of edges. Connections with any other key end within seconds.
    pub fn set_keys(&self, keys: &[String]) {
        self.set_key_digests(keys.iter().map(|key| stream_keys::digest(key.trim())).collect());
    }

    /// The edges of all tiers behind this server. One that changes its upstream may be there twice.
    #[must_use]
    pub fn edges(&self) -> Vec<EdgeStatus> {
        self.0.edges.lock().values().flatten().take(LISTED_MAX).cloned().collect()
    }

    pub(crate) fn set_key_digests(&self, digests: Vec<String>) {
        *self.0.key_digests.write() = digests;
    }

    /// Says where this edge stands. `None` ends all links to it.
    pub(crate) fn set_chain(&self, chain: Option<Vec<EdgeId>>) {
        self.0.chain.send_replace(chain);
    }

    pub(crate) fn chain(&self) -> Option<Vec<EdgeId>> {
        self.0.chain.borrow().clone()
    }

    /// Digests need no comparison in constant time: a client cannot choose their bytes.
    fn accepts(&self, key_digest: &str) -> bool {
        self.0.key_digests.read().iter().any(|known| known == key_digest)
    }

    /// Lists the streams once for all links.
    async fn follow_streams(self) {
        let mut changes = self.0.registry.playable_changes();
        while changes.changed().await.is_ok() {
            if self.0.streams.receiver_count() > 0 {
                self.refresh_streams();
            }
            sleep(STREAMS_GAP_MIN).await;
        }
    }

    fn refresh_streams(&self) {
        // Listed under the lock, so that an older list cannot replace a newer one.
        self.0.streams.send_if_modified(|streams| {
            let current = Arc::new(self.0.registry.playable());
            std::mem::replace(streams, current) != *streams
        });
    }
}

impl fmt::Debug for EdgeServer {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EdgeServer").finish_non_exhaustive()
    }
}

/// A limit on connections, with the gauge that shows them.
struct Capacity {
    permits: Arc<Semaphore>,
    in_use: metrics::Gauge,
}

/// One connection's part of a [`Capacity`].
struct Permit {
    _permit: OwnedSemaphorePermit,
    in_use: metrics::Gauge,
}

impl Capacity {
    fn new(limit: usize, in_use: metrics::Gauge) -> Self {
        in_use.increment(0);
        Self { permits: Arc::new(Semaphore::new(limit)), in_use }
    }

    fn acquire(&self) -> Result<Permit, platform_http::Error> {
        let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() else {
            refusals("limit").increment(1);
            return Err(platform_http::Error::Overloaded);
        };
        self.in_use.increment(1);
        Ok(Permit { _permit: permit, in_use: self.in_use.clone() })
    }
}

impl Drop for Permit {
    fn drop(&mut self) {
        self.in_use.decrement(1);
    }
}

fn refusals(reason: &'static str) -> metrics::Counter {
    metrics::counter!("stoa_edge_refused_total", "reason" => reason)
}
