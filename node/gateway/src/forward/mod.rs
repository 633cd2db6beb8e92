//! Forwarding of HTTP requests and WebSockets to the node that hosts their session.
//!
//! Each request has its own mesh stream. The sender writes the client's address, the receiver
//! acknowledges it, and HTTP/1.1 follows. The request is untouched until that acknowledgement, so
//! the caller can still serve it locally. The receiver checks tokens and limits as for any client.

#[cfg(test)]
mod tests;
mod upstream;

use std::{
    collections::BTreeMap,
    fmt,
    net::SocketAddr,
    sync::{Arc, OnceLock},
    time::Duration,
};

use axum::http::Extensions;
use cluster_http::{
    client_address,
    handoff::{Handoff, Origin},
};
use cluster_mesh::{Channel, Mesh, NodeStream};
use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    task::JoinSet,
    time::timeout,
};

pub(crate) use self::upstream::Upstream;

/// Open requests and sockets to one node. Live streams and snapshots need the rest of the
/// connection's 1 024 streams.
const STREAMS_MAX: usize = 512;
/// Incoming streams that have not named their client yet.
const HANDSHAKES_MAX: usize = 1_024;
/// The time they have for it.
const HANDSHAKE_WITHIN: Duration = Duration::from_secs(5);
/// The time a live node needs to acknowledge a stream, without the network. A killed node looks
/// connected for much longer.
const ACKNOWLEDGE_WITHIN: Duration = Duration::from_millis(150);
/// Two for the QUIC handshake, if there is no connection yet, and one for the acknowledgement.
const ROUND_TRIPS: u32 = 3;

/// Why a request was not forwarded.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(crate) enum ForwardError {
    #[error("the request is for this node, or was already forwarded")]
    Refused,
    #[error("the node does not answer forwarded requests")]
    Unreachable,
    #[error("too many forwarded requests are open")]
    Full,
}

impl ForwardError {
    fn count(&self) {
        count(match self {
            Self::Refused => "refused",
            Self::Unreachable => "unreachable",
            Self::Full => "full",
        });
    }
}

fn count(outcome: &'static str) {
    metrics::counter!("stoa_gateway_forwards_total", "outcome" => outcome).increment(1);
}

/// Whether another node forwarded a request. No header can claim this.
pub(crate) fn is_forwarded(extensions: &Extensions) -> bool {
    matches!(extensions.get(), Some(Origin::Node))
}

/// The way to and from the other nodes' gateways.
#[derive(Default)]
pub(crate) struct Forwarder {
    mesh: OnceLock<Mesh>,
    /// Only nodes that were connected get an entry.
    permits: Mutex<BTreeMap<NodeId, Arc<Semaphore>>>,
}

impl fmt::Debug for Forwarder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Forwarder").finish_non_exhaustive()
    }
}

impl Forwarder {
    /// Sets the mesh; the first one stays.
    pub(crate) fn attach(&self, mesh: Mesh) {
        self.mesh.get_or_init(|| mesh);
    }

    /// Opens a stream for the request with these extensions, and gives up early. Cancel-safe.
    pub(crate) async fn connect(
        &self,
        node: NodeId,
        request: &Extensions,
    ) -> Result<Upstream, ForwardError> {
        let round_trip = self.mesh.get().and_then(|mesh| mesh.round_trip(node));
        let patience = ACKNOWLEDGE_WITHIN + round_trip.unwrap_or_default() * ROUND_TRIPS;
        self.connect_within(node, request, patience).await
    }

    /// As [`Self::connect`], with the caller's timeout.
    pub(crate) async fn connect_within(
        &self,
        node: NodeId,
        request: &Extensions,
        patience: Duration,
    ) -> Result<Upstream, ForwardError> {
        let opened = timeout(patience, self.open(node, request)).await;
        opened.unwrap_or(Err(ForwardError::Unreachable)).inspect_err(ForwardError::count)
    }

    async fn open(&self, node: NodeId, request: &Extensions) -> Result<Upstream, ForwardError> {
        let mesh = self.mesh.get().filter(|mesh| mesh.node() != node && !is_forwarded(request));
        let mesh = mesh.ok_or(ForwardError::Refused)?;
        if !mesh.peers().borrow().contains_key(&node) {
            return Err(ForwardError::Unreachable);
        }
        let permit = self.permit(node).ok_or(ForwardError::Full)?;
        let handshake = async {
            let mut stream = mesh.open_stream(node, Channel::ForwardedHttp).await.ok()?;
            stream.send(&client_address::address(request)).await.ok()?;
            // A program that does not know the channel closes the stream.
            stream.receive::<bool>().await.ok()??.then_some(stream)
        };
        Ok(Upstream::new(handshake.await.ok_or(ForwardError::Unreachable)?, permit))
    }

    fn permit(&self, node: NodeId) -> Option<OwnedSemaphorePermit> {
        let mut permits = self.permits.lock();
        let permits = permits.entry(node).or_insert_with(|| Arc::new(Semaphore::new(STREAMS_MAX)));
        Arc::clone(permits).try_acquire_owned().ok()
    }

    /// Passes other nodes' streams to the accept loop until `shutdown` is ready.
    pub(crate) async fn accept_until(
        &self,
        handoff: &Handoff,
        mut shutdown: impl Future<Output = ()> + Unpin,
    ) {
        let Some(mesh) = self.mesh.get() else { return shutdown.await };
        let mut incoming = mesh.incoming_streams(Channel::ForwardedHttp);
        let mut handshakes = JoinSet::new();
        loop {
            tokio::select! {
                () = &mut shutdown => return,
                Some(_) = handshakes.join_next() => {}
                Some((_, stream)) = incoming.recv() => if handshakes.len() < HANDSHAKES_MAX {
                    handshakes.spawn(timeout(HANDSHAKE_WITHIN, accept(stream, handoff.clone())));
                } else {
                    ForwardError::Full.count();
                }
            }
        }
    }
}

async fn accept(mut stream: NodeStream, handoff: Handoff) {
    let Ok(Some(client)) = stream.receive().await else { return };
    if stream.send(&true).await.is_ok()
        && !handoff.send_from(Box::new(stream.into_io()), SocketAddr::new(client, 0), Origin::Node)
    {
        ForwardError::Full.count();
    }
}
