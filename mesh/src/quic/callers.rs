//! Calls at the port of a node that has no links.
//!
//! The first node of a cluster that starts without its data folder founds another cluster. Only the
//! calls of its old peers show that, so a node listens for them after its start. It answers
//! nothing. Anybody can send such packets, so only those from a private network in a node's first
//! seconds are passed on to be acted upon. The others cause a finding and no more.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{IpAddr, SocketAddr, UdpSocket},
    sync::{Arc, Weak, atomic::Ordering},
    time::Duration,
};

use tokio::{sync::oneshot, time::sleep};

use super::{Links, QuicTransport, dial::canonical, join};
use crate::{clock, conflict::LinkConflict};

/// The port is closed when nobody has called for this long. Members dial twice a second, but a
/// stale ARP entry keeps them from a replaced machine for up to a minute.
const QUIET_AFTER: Duration = Duration::from_mins(2);
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// Old peers call from the start. Who keeps the port open for longer gains nothing by it.
const EARLY_LOOKS: u32 = 15;
/// Datagrams that are read at one look, and callers that are remembered.
const DATAGRAMS_MAX: usize = 64;
/// A caller is reported after so many looks. A port scanner calls once.
const LOOKS_MIN: u32 = 3;
/// A caller is forgotten after so many looks without it. One that gets no answer backs off, so it
/// is not there at each.
const SILENT_LOOKS_MAX: u32 = 5;
/// A client pads its first datagram to this size (RFC 9000, 14.1).
const INITIAL_BYTES_MIN: usize = 1200;

impl QuicTransport {
    /// Notices members that call at `address`, where this transport is not bound yet. It needs a
    /// tokio runtime. The receiver gets the first caller from a private network, if there is one
    /// within the first seconds.
    #[must_use]
    pub fn watch_for_callers(&self, address: SocketAddr) -> oneshot::Receiver<SocketAddr> {
        let (early_caller, receiver) = oneshot::channel();
        // A node without links does not need the port, so another program may have it.
        let Ok(socket) = UdpSocket::bind(address) else { return receiver };
        if socket.set_nonblocking(true).is_ok() {
            *self.links.unbound_socket.lock() = Some(socket);
            spawn::task(watch(Arc::downgrade(&self.links), early_caller));
        }
        receiver
    }

    /// Says that this cluster was restored. The machines of the old one may come back at any time,
    /// so their calls are noticed for as long as this node runs, however many members it has.
    pub fn expect_old_cluster(&self) {
        self.links.expects_old_cluster.store(true, Ordering::Relaxed);
    }
}

impl Links {
    /// Notes a call by a node that has no certificate of this cluster.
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

/// Tells those who keep calling from stray datagrams.
struct RecentCallers {
    /// How many looks have found each, and the last of them.
    looks: BTreeMap<SocketAddr, (u32, u32)>,
    early_caller: Option<oneshot::Sender<SocketAddr>>,
}

impl RecentCallers {
    /// Counts the `callers` of one look, and leaves those that are to be reported.
    fn on_look(&mut self, look: u32, callers: &mut BTreeSet<SocketAddr>) {
        if look >= EARLY_LOOKS {
            self.early_caller = None;
        }
        self.looks.retain(|_, (_, last)| look - *last <= SILENT_LOOKS_MAX);
        if self.looks.len() > DATAGRAMS_MAX {
            self.looks.clear();
        }

        callers.retain(|address| {
            let (count, last) = self.looks.entry(*address).or_default();
            (*count, *last) = (*count + 1, look);
            *count >= LOOKS_MIN
        });
        if let Some(address) = callers.iter().find(|address| is_on_private_network(**address)) {
            let _nobody_asks = self.early_caller.take().map(|sender| sender.send(*address));
        }
    }
}

async fn watch(links: Weak<Links>, early_caller: oneshot::Sender<SocketAddr>) {
    let mut recent = RecentCallers { looks: BTreeMap::new(), early_caller: Some(early_caller) };
    let mut called_at = clock::instant();
    for look in 0..u32::MAX {
        sleep(LOOK_EVERY).await;
        let Some(links) = links.upgrade() else { return };
        let mut socket = links.unbound_socket.lock();
        let Some(mut callers) = socket.as_ref().map(callers) else { return };

        if !callers.is_empty() || links.expects_old_cluster.load(Ordering::Relaxed) {
            called_at = clock::instant();
        } else if clock::instant() >= called_at + QUIET_AFTER {
            *socket = None;
            return;
        }

        recent.on_look(look, &mut callers);
        for address in callers {
            links.note_unknown_caller(address);
        }
    }
}

/// The senders of the waiting datagrams that begin a link. A node that asks to join is no member.
fn callers(socket: &UdpSocket) -> BTreeSet<SocketAddr> {
    let mut callers = BTreeSet::new();
    let mut datagram = [0; INITIAL_BYTES_MIN];
    for _ in 0..DATAGRAMS_MAX {
        let Ok((length, address)) = socket.recv_from(&mut datagram) else { break };
        // A long header of the type Initial, and version 1 (RFC 9000, 17.2.2).
        let is_initial = matches!(datagram, [first, 0, 0, 0, 1, ..] if first & 0xb0 == 0x80);
        // The destination's connection id follows the version and its own length.
        if is_initial && length == INITIAL_BYTES_MIN && !join::is_marked(&datagram[6..]) {
            callers.insert(canonical(address));
        }
    }
    callers
}

#[cfg(test)]
mod tests {
    use super::*;

    const PRIVATE: [&str; 5] =
        ["10.0.0.2:7890", "127.0.0.1:7890", "100.64.0.2:7890", "[fd00::2]:7890", "[::1]:7890"];
    const PUBLIC: [&str; 3] = ["203.0.113.2:7890", "100.128.0.2:7890", "[2001:db8::2]:7890"];

    /// Whether a caller at these looks is reported at the last, and whether it is passed on.
    fn outcome(address: &str, looks: [u32; 3]) -> (bool, bool) {
        let (sender, mut receiver) = oneshot::channel();
        let mut recent = RecentCallers { looks: BTreeMap::new(), early_caller: Some(sender) };
        let [.., is_reported] = looks.map(|look| {
            let mut callers = BTreeSet::from([address.parse().unwrap()]);
            recent.on_look(look, &mut callers);
            !callers.is_empty()
        });
        (is_reported, receiver.try_recv().is_ok())
    }

    #[test]
    fn only_an_early_caller_from_a_private_network_is_passed_on() {
        for address in PRIVATE {
            assert_eq!(outcome(address, [0, 1, 3]), (true, true), "{address}");
            assert_eq!(outcome(address, [13, 14, 15]), (true, false), "{address}");
        }
        for address in PUBLIC {
            assert_eq!(outcome(address, [0, 1, 3]), (true, false), "{address}");
        }
    }

    #[test]
    fn calls_that_are_far_apart_do_not_add_up() {
        assert_eq!(outcome(PRIVATE[0], [0, 1, 7]), (false, false));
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
    async fn a_node_that_asks_to_join_is_no_caller() {
        let socket = tokio::net::UdpSocket::bind("127.0.0.1:0").await.unwrap();
        let address = socket.local_addr().unwrap().to_string();
        let mut datagram = [0; INITIAL_BYTES_MIN];
        tokio::select! {
            _ = join::Client::connect(&address) => panic!("no datagram has arrived"),
            peeked = socket.peek_from(&mut datagram) => assert_eq!(peeked.unwrap().0, datagram.len()),
        }
        assert_eq!(callers(&socket.into_std().unwrap()), BTreeSet::new());
    }
}
