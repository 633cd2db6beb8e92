//! Dialling: the handshake with a node at one of its addresses, and probes that ask who is at an
//! address.

use std::{io, net::SocketAddr, time::Duration};

use futures_util::future::{join_all, select_ok};
use proto::id::NodeId;
use quinn::{ClientConfig, Connection, ConnectionError};
use tokio::time::{sleep, timeout};

use super::{
    Bound, HELLO_TIMEOUT, Links, QuicTransport,
    config::{ANY_NODE, is_certified},
    failures::reason,
    hello,
    introduction::RUNS_TWICE,
    pins::OTHER_KEY,
};
use crate::{conflict::LinkConflict, pki, transport::ConnectionClass};

/// The head start of each address over the next (RFC 8305, 5).
const NEXT_ADDRESS_AFTER: Duration = Duration::from_millis(250);
/// How long a name may take to resolve while another address of its node is known.
const RESOLVE_WITHIN: Duration = Duration::from_secs(1);
/// Addresses of one name that are tried. More do not fit into [`HELLO_TIMEOUT`] when they take
/// turns.
const DIALLED_MAX: usize = 6;
/// Addresses of one name that are probed, such as a service's name for all nodes.
const PROBED_MAX: usize = 32;

impl QuicTransport {
    /// The members that answer at `host:port`, as their certificates prove. This node may be one.
    /// They are dialled there from now on, beside their addresses in the node table.
    pub async fn probe(&self, address: &str) -> Vec<NodeId> {
        let resolved = timeout(HELLO_TIMEOUT, resolve(address)).await;
        let resolved = resolved.ok().and_then(Result::ok).unwrap_or_default();
        let probes = resolved.into_iter().take(PROBED_MAX).map(|address| self.links.probe(address));
        join_all(probes).await.into_iter().flatten().collect()
    }

    /// Where the packets of a linked node come from.
    #[must_use]
    pub fn remote_address(&self, node: NodeId) -> Option<SocketAddr> {
        self.links.remote_address(node)
    }
}

impl Links {
    pub(super) fn remote_address(&self, node: NodeId) -> Option<SocketAddr> {
        Some(canonical(self.alive((node, ConnectionClass::Main))?.remote_address()))
    }

    /// Connects to a node at its `listed` address, or else where it was last seen.
    pub(super) async fn dial(
        &self,
        node: NodeId,
        lane: ConnectionClass,
        listed: &str,
    ) -> Result<Connection, String> {
        let name = pki::node_name(node);
        let addresses = self.addresses_of(node, listed).await?;
        self.dialled_at.lock().insert(node, addresses.clone());
        let handshakes = addresses.into_iter().zip(0..).map(|(address, turn)| {
            let name = &name;
            Box::pin(async move {
                if turn > 0 {
                    sleep(NEXT_ADDRESS_AFTER * turn).await;
                }
                let connection = self.handshake(address, name, |bound| &bound.client).await?;
                let is_genuine = self.has_pinned_key(&connection, node);
                is_genuine.then_some(connection).ok_or_else(|| OTHER_KEY.to_owned())
            })
        });
        let (connection, _) = select_ok(handshakes).await?;

        let greeted = async {
            let said = greet(&connection, &hello(self.me, lane)).await;
            said.map_err(|error| error.to_string())?;
            let introduction = self.introduce(node, &connection).await?;
            self.admit_process(node, &connection, introduction).await
        };
        let greeted = greeted.await;
        match connection.close_reason() {
            None | Some(ConnectionError::LocallyClosed) => greeted.map(|()| connection),
            Some(error) => Err(self.reason_of_refusal(node, &error)),
        }
    }

    /// Why a node has closed a connection. It is noted if this node is a clone.
    pub(super) fn reason_of_refusal(&self, node: NodeId, error: &ConnectionError) -> String {
        let reason = reason(error);
        if reason.ends_with(RUNS_TWICE) {
            self.note_conflict(LinkConflict::RefusedAsDuplicate { by: node });
        }
        reason
    }

    /// At least one address.
    async fn addresses_of(&self, node: NodeId, listed: &str) -> Result<Vec<SocketAddr>, String> {
        let last_seen = self.last_seen.lock().get(&node).copied();
        let Some(last_seen) = last_seen else {
            return Ok(resolve(listed).await?.into_iter().take(DIALLED_MAX).collect());
        };

        let resolved = timeout(RESOLVE_WITHIN, resolve(listed)).await;
        let mut addresses = resolved.ok().and_then(Result::ok).unwrap_or_default();
        let turn = if addresses.contains(&last_seen) { 0 } else { addresses.len().min(1) };
        addresses.retain(|address| *address != last_seen);
        addresses.insert(turn, last_seen);
        addresses.truncate(DIALLED_MAX);
        Ok(addresses)
    }

    async fn probe(&self, address: SocketAddr) -> Option<NodeId> {
        let members: Vec<NodeId> = self.nodes.lock().keys().copied().collect();
        let is_linked_there = |node: &&NodeId| self.remote_address(**node) == Some(address);
        if let Some(node) = members.iter().find(is_linked_there) {
            return Some(*node);
        }

        let handshake = self.handshake(address, ANY_NODE, |bound| &bound.prober);
        let connection = timeout(HELLO_TIMEOUT, handshake).await.ok()?.ok()?;
        // An empty hello tells the other side that no link was meant, so that it logs no refusal.
        let _hung_up = timeout(HELLO_TIMEOUT, greet(&connection, &[])).await;

        let is_there = |node: &NodeId| {
            is_certified(&connection, *node) && self.has_pinned_key(&connection, *node)
        };
        let node = members.into_iter().find(is_there)?;
        self.last_seen.lock().insert(node, address);
        Some(node)
    }

    async fn handshake(
        &self,
        address: SocketAddr,
        name: &str,
        config: fn(&Bound) -> &ClientConfig,
    ) -> Result<Connection, String> {
        let dial =
            |bound: &Bound| bound.endpoint.connect_with(config(bound).clone(), address, name);
        let dialled = self.bound.lock().as_ref().map(dial).ok_or("this node's port is closed")?;
        let dialled = dialled.map_err(|error| error.to_string())?;
        dialled.await.map_err(|error| reason(&error))
    }
}

/// At least one address.
async fn resolve(address: &str) -> Result<Vec<SocketAddr>, String> {
    let resolved = tokio::net::lookup_host(address).await.map_err(|error| error.to_string())?;
    let resolved: Vec<SocketAddr> = resolved.map(canonical).collect();
    if resolved.is_empty() {
        return Err("the address does not resolve".to_owned());
    }
    Ok(resolved)
}

/// A socket of both families sees IPv4 addresses mapped into IPv6.
pub(super) fn canonical(mut address: SocketAddr) -> SocketAddr {
    address.set_ip(address.ip().to_canonical());
    address
}

/// Sends the hello and waits for its acknowledgement: the dialler's handshake completes before the
/// peer has verified its certificate, and the peer accepts data only after that.
pub(super) async fn greet(connection: &Connection, hello: &[u8]) -> io::Result<()> {
    let mut stream = connection.open_uni().await?;
    stream.write_all(hello).await?;
    stream.finish()?;
    stream.stopped().await?;
    Ok(())
}
