//! Calls at the port of a node that has no links.
//!
//! A node that has lost its data folder would found another cluster. Only the calls of its old
//! peers show that, so it listens for them before it founds, and for a while afterwards. A call
//! counts once its address is validated (RFC 9000, 8.1) and it offers the protocol of links, so
//! forged packets and port scanners cause nothing.
//!
//! A member may pause for over a second between two packets of its calls. So it also *knocks* ten
//! times a second. A knock proves nothing, and only makes the node wait for the call.

use std::{
    net::{IpAddr, SocketAddr, UdpSocket},
    sync::{Arc, Weak, atomic::Ordering},
    time::Duration,
};

use futures_util::{StreamExt as _, stream::FuturesUnordered};
use platform_runtime::spawn;
use proto::id::NodeId;
use quinn::{Endpoint, Incoming};
use tokio::{
    sync::oneshot,
    time::{sleep, timeout},
};

use super::{HELLO_TIMEOUT, Links, MESH_EVERY, QuicTransport, dial::canonical, join, socket};
use crate::{clock, conflict::LinkConflict};

/// The port is closed when nobody has called for this long. Members dial twice a second, but a
/// stale ARP entry keeps them from a replaced machine for up to a minute.
const QUIET_AFTER: Duration = Duration::from_mins(2);
/// A member calls within this time, also if its old link must time out first.
const CALLS_WITHIN: Duration = Duration::from_secs(5);
/// Too short for a QUIC packet, so a running node drops it.
const KNOCK: &[u8] = b"stoa?";
const KNOCKS_PER_ROUND: u32 = 5;
/// Calls that are identified at once before the founding.
const CALLS_MAX: usize = 64;
/// The part of a datagram that shows whether it begins a join.
const HEADER_BYTES: usize = 32;

/// The first member of any cluster that calls at `address`. It returns after `patience` if nobody
/// knocks, and at once if another program has the port. The port is free again afterwards.
pub async fn listen_for_members(address: SocketAddr, patience: Duration) -> Option<SocketAddr> {
    let socket = tokio::net::UdpSocket::bind(address).await.ok()?;
    timeout(patience, until_knock(&socket)).await.ok()?;
    drop(socket);

    let endpoint = socket::endpoint(join::stranger_config().ok()?, address).ok()?;
    let caller = timeout(CALLS_WITHIN, first_caller(&endpoint)).await;
    endpoint.close(0_u32.into(), b"it is starting");
    drop(endpoint);
    join::until_free(address).await;
    caller.ok().flatten()
}

/// Waits for a datagram that does not begin a join. It need not be a knock: a member whose link
/// to this node's last process has not timed out yet sends none.
async fn until_knock(socket: &tokio::net::UdpSocket) {
    let mut datagram = [0; HEADER_BYTES];
    while socket.recv(&mut datagram).await.is_ok() {
        // The connection id follows the flags, the version and its own length (RFC 9000, 17.2).
        if !join::is_marked(&datagram[6..]) {
            return;
        }
        datagram.fill(0);
    }
}

async fn first_caller(endpoint: &Endpoint) -> Option<SocketAddr> {
    let mut calls = FuturesUnordered::new();
    loop {
        tokio::select! {
            incoming = endpoint.accept(), if calls.len() < CALLS_MAX => calls.push(identify(incoming?)),
            Some(caller) = calls.next() => if caller.is_some() {
                return caller;
            },
        }
    }
}

/// The address of a member that calls an endpoint with [`join::stranger_config`]. A node that asks
/// to join is no member.
async fn identify(incoming: Incoming) -> Option<SocketAddr> {
    if join::is_marked(&incoming.orig_dst_cid()) {
        incoming.ignore();
        return None;
    }
    if !incoming.remote_address_validated() {
        let _retried_before = incoming.retry();
        return None;
    }

    let address = canonical(incoming.remote_address());
    let mut connecting = incoming.accept().ok()?;
    timeout(HELLO_TIMEOUT, connecting.handshake_data()).await.ok()?.ok().map(|_| address)
}

/// Knocks at these addresses for one round of dialling.
pub(super) async fn knock(addresses: Vec<SocketAddr>) {
    let open = |address: SocketAddr| Some((UdpSocket::bind(join::any_for(address)).ok()?, address));
    let sockets: Vec<_> = addresses.into_iter().filter_map(open).collect();
    for _ in 0..KNOCKS_PER_ROUND {
        for (socket, address) in &sockets {
            let _lost = socket.set_nonblocking(true).and_then(|()| socket.send_to(KNOCK, address));
        }
        sleep(MESH_EVERY / KNOCKS_PER_ROUND).await;
    }
}

impl QuicTransport {
    /// Notices members that call at `address`, where this transport is not bound yet. It needs a
    /// tokio runtime. The receiver gets the first caller from a private network, if there is one
    /// within two minutes.
    #[must_use]
    pub fn watch_for_callers(&self, address: SocketAddr) -> oneshot::Receiver<SocketAddr> {
        let (early_caller, receiver) = oneshot::channel();
        // A node without links does not need the port, so another program may have it.
        let open = |config| socket::endpoint(config, address).ok();
        let Some(endpoint) = join::stranger_config().ok().and_then(open) else { return receiver };

        *self.links.early_caller.lock() = Some(early_caller);
        *self.links.unbound_endpoint.lock() = Some(endpoint.clone());
        spawn::task(Arc::clone(&self.links).accept(endpoint));
        spawn::task(close_when_quiet(Arc::downgrade(&self.links)));
        receiver
    }

    /// Says that this cluster was restored. The machines of the old one may come back at any time,
    /// so their calls are noticed for as long as this node runs, however many members it has.
    pub fn expect_old_cluster(&self) {
        self.links.expects_old_cluster.store(true, Ordering::Relaxed);
    }

    /// Passes the connections of [`join::Client::connect_to_successor`] to an acceptor from now on.
    /// Only the first call has an effect.
    pub fn accept_predecessors(&self, acceptor: join::Acceptor) {
        self.links.predecessors.get_or_init(|| acceptor);
    }
}

impl Links {
    /// Where these nodes were last dialled.
    pub(super) fn dialled_addresses(&self, nodes: &[NodeId]) -> Vec<SocketAddr> {
        let dialled_at = self.dialled_at.lock();
        nodes.iter().filter_map(|node| dialled_at.get(node)).flatten().copied().collect()
    }

    /// Takes a call while the transport is not bound.
    pub(super) async fn take_call(self: Arc<Self>, incoming: Incoming) {
        let Some(address) = identify(incoming).await else { return };
        self.note_unknown_caller(address);

        // The node may have taken writes by now, so nobody on the internet may stop it.
        if is_on_private_network(address) {
            let _nobody_asks = self.early_caller.lock().take().map(|sender| sender.send(address));
        }
    }

    /// Whether a call without a certificate of this cluster would be a conflict.
    pub(super) fn notes_unknown_callers(&self) -> bool {
        self.expects_old_cluster.load(Ordering::Relaxed) || self.is_only_member()
    }

    /// Notes a call, from a validated address, by a node that has no certificate of this cluster.
    pub(super) fn note_unknown_caller(&self, address: SocketAddr) {
        if self.expects_old_cluster.load(Ordering::Relaxed) {
            // A member fails in the same way when it looks for another at this node's address.
            if !self.last_seen.lock().values().any(|member| *member == address) {
                self.note_conflict(conflict_after_restore(address));
            }
        } else if self.is_only_member() {
            self.note_conflict(LinkConflict::UnknownCaller { address });
        }
    }

    /// Closes the port if the transport is not bound.
    pub(super) fn stop_watching(&self) {
        let endpoint = self.unbound_endpoint.lock().take();
        if let Some(endpoint) = endpoint {
            endpoint.close(0_u32.into(), b"stopping");
        }
    }
}

/// [`LinkConflict::OldCluster`] is critical, so a caller from the internet must not cause it.
fn conflict_after_restore(address: SocketAddr) -> LinkConflict {
    if is_on_private_network(address) {
        LinkConflict::OldCluster { address }
    } else {
        LinkConflict::UnknownCaller { address }
    }
}

fn is_on_private_network(address: SocketAddr) -> bool {
    match address.ip() {
        // 100.64.0.0/10 (RFC 6598) is the range of many VPNs and pod networks.
        IpAddr::V4(ip) => {
            ip.is_private() || ip.is_loopback() || matches!(ip.octets(), [100, 64..128, ..])
        }
        IpAddr::V6(ip) => ip.is_unique_local() || ip.is_loopback(),
    }
}

async fn close_when_quiet(links: Weak<Links>) {
    loop {
        sleep(QUIET_AFTER).await;
        let Some(links) = links.upgrade() else { return };
        *links.early_caller.lock() = None;

        if links.expects_old_cluster.load(Ordering::Relaxed) {
            return;
        }
        if links.conflicts.lock().current(clock::instant()).is_empty() {
            return links.stop_watching();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{Transport as _, pki};

    const PRIVATE: [&str; 5] =
        ["10.0.0.2:7890", "127.0.0.1:7890", "100.64.0.2:7890", "[fd00::2]:7890", "[::1]:7890"];
    const PUBLIC: [&str; 3] = ["203.0.113.2:7890", "100.128.0.2:7890", "[2001:db8::2]:7890"];
    const PATIENCE: Duration = Duration::from_secs(20);

    fn free_address() -> SocketAddr {
        UdpSocket::bind("127.0.0.1:0").unwrap().local_addr().unwrap()
    }

    /// Node 2 of a cluster whose node 1 is listed at `first`.
    fn member_calling(first: SocketAddr) -> QuicTransport {
        let authority = pki::Authority::generate().unwrap();
        let (certificate, key) = authority.issue(NodeId(2)).unwrap();
        let identity = pki::Identity::from_pem(&authority.certificate, &certificate, &key).unwrap();
        let levels = proto::level::Level::BASE..=proto::level::Level::MAX;
        let (member, _) =
            QuicTransport::listen(NodeId(2), free_address(), &identity, levels).unwrap();
        member.set_nodes([(NodeId(1), first.to_string())].into());
        member
    }

    #[test]
    fn only_a_caller_from_a_private_network_counts_as_the_old_cluster() {
        for address in PRIVATE.map(|address| address.parse().unwrap()) {
            assert_eq!(conflict_after_restore(address), LinkConflict::OldCluster { address });
        }
        for address in PUBLIC.map(|address| address.parse().unwrap()) {
            assert_eq!(conflict_after_restore(address), LinkConflict::UnknownCaller { address });
        }
    }

    #[tokio::test]
    async fn a_member_is_heard_before_the_founding_and_the_port_is_free_afterwards() {
        let address = free_address();
        let member = member_calling(address);
        assert_eq!(listen_for_members(address, PATIENCE).await, member.address());
        UdpSocket::bind(address).unwrap();
    }

    #[tokio::test]
    async fn neither_replayed_packets_of_a_member_nor_a_node_that_asks_to_join_are_a_call() {
        let address = free_address();
        let relay = tokio::net::UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let _member = member_calling(relay.local_addr().unwrap());
        // Like a forger, it passes no answer back.
        let forward = async {
            let mut datagram = [0; 1500];
            while let Ok((length, from)) = relay.recv_from(&mut datagram).await {
                if from != address {
                    relay.send_to(&datagram[..length], address).await.unwrap();
                }
            }
        };
        let ask_to_join =
            async { while join::Client::connect(&address.to_string()).await.is_err() {} };

        tokio::select! {
            biased;
            caller = listen_for_members(address, PATIENCE) => assert_eq!(caller, None),
            () = forward => panic!("the relay has failed"),
            () = ask_to_join => panic!("a join was answered"),
        }
    }
}
