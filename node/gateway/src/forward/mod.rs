//! Forwarding of HTTP requests and WebSockets to the node that hosts their session.
//!
//! Each request has its own mesh stream. The sender writes the client's address, the receiver
//! acknowledges it, and HTTP/1.1 follows. The request is untouched until that acknowledgement, so
//! the caller can still serve it locally. The receiver checks tokens and limits as for any client.

#[cfg(test)]
mod tests;
mod upstream;

use std::{collections::BTreeMap, fmt, net::SocketAddr, sync::Arc, time::Duration};

use axum::http::Extensions;
use cluster_http::{
    client_address,
    forward::{ForwardError, Forwarder, Upstream, is_forwarded},
    handoff::{Handoff, Origin},
};
use cluster_mesh::{Channel, Mesh, NodeStream};
use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use proto::id::NodeId;
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore},
    task::JoinSet,
    time::timeout,
};

use self::upstream::MeshUpstream;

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

fn count_error(error: &ForwardError) {
    count(match error {
        ForwardError::Refused => "refused",
        ForwardError::Unreachable => "unreachable",
        ForwardError::Full => "full",
    });
}

fn count(outcome: &'static str) {
    metrics::counter!("stoa_gateway_forwards_total", "outcome" => outcome).increment(1);
}

/// The way to and from the other nodes' gateways.
pub struct MeshForwarder {
    mesh: Mesh,
    /// Only nodes that were connected get an entry.
    permits: Mutex<BTreeMap<NodeId, Arc<Semaphore>>>,
}

impl fmt::Debug for MeshForwarder {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MeshForwarder").finish_non_exhaustive()
    }
}

impl Forwarder for MeshForwarder {
    fn connect<'a>(
        &'a self,
        node: NodeId,
        request: &'a Extensions,
        patience: Option<Duration>,
    ) -> BoxFuture<'a, Result<Box<dyn Upstream>, ForwardError>> {
        let usual =
            || ACKNOWLEDGE_WITHIN + self.mesh.round_trip(node).unwrap_or_default() * ROUND_TRIPS;
        let patience = patience.unwrap_or_else(usual);
        Box::pin(async move {
            let opened = timeout(patience, self.open(node, request)).await;
            opened.unwrap_or(Err(ForwardError::Unreachable)).inspect_err(count_error)
        })
    }
}

impl MeshForwarder {
    /// The forwarder of the node that `mesh` links to the others.
    #[must_use]
    pub fn new(mesh: Mesh) -> Self {
        Self { mesh, permits: Mutex::default() }
    }

    async fn open(
        &self,
        node: NodeId,
        request: &Extensions,
    ) -> Result<Box<dyn Upstream>, ForwardError> {
        let mesh = &self.mesh;
        if mesh.node() == node || is_forwarded(request) {
            return Err(ForwardError::Refused);
        }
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
        let stream = handshake.await.ok_or(ForwardError::Unreachable)?;
        Ok(Box::new(MeshUpstream::new(stream, permit)))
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
        let mut incoming = self.mesh.incoming_streams(Channel::ForwardedHttp);
        let mut handshakes = JoinSet::new();
        loop {
            tokio::select! {
                () = &mut shutdown => return,
                Some(_) = handshakes.join_next() => {}
                Some((_, stream)) = incoming.recv() => if handshakes.len() < HANDSHAKES_MAX {
                    handshakes.spawn(timeout(HANDSHAKE_WITHIN, accept(stream, handoff.clone())));
                } else {
                    count_error(&ForwardError::Full);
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
        count_error(&ForwardError::Full);
    }
}
