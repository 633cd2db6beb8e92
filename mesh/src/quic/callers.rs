//! Calls at the port of a node that has no links.
//!
//! The first node of a cluster that starts without its data folder founds another cluster. Only the
//! calls of its old peers show that, so a node listens for them after its start. It answers
//! nothing, and since anybody can send such packets, they cause a warning and no more.

use std::{
    collections::{BTreeMap, BTreeSet},
    net::{SocketAddr, UdpSocket},
    sync::{Arc, Weak},
    time::Duration,
};

use tokio::time::sleep;

use super::{Links, QuicTransport, dial::canonical};
use crate::{clock, conflict::LinkConflict};

/// The port is closed when nobody has called for this long. Members dial twice a second.
const QUIET_AFTER: Duration = Duration::from_secs(6);
const LOOK_EVERY: Duration = Duration::from_secs(1);
/// Datagrams that are read at one look, and callers that are remembered.
const DATAGRAMS_MAX: usize = 64;
/// A caller is reported after so many looks. A port scanner calls once.
const LOOKS_MIN: u32 = 3;
/// A client pads its first datagram to this size (RFC 9000, 14.1).
const INITIAL_BYTES_MIN: usize = 1200;

impl QuicTransport {
    /// Notices members that call at `address`, where this transport is not bound yet. It needs a
    /// tokio runtime.
    pub fn watch_for_callers(&self, address: SocketAddr) {
        // A node without links does not need the port, so another program may have it.
        let Ok(socket) = UdpSocket::bind(address) else { return };
        if socket.set_nonblocking(true).is_ok() {
            *self.links.unbound_socket.lock() = Some(socket);
            spawn::task(watch(Arc::downgrade(&self.links)));
        }
    }
}

async fn watch(links: Weak<Links>) {
    let mut called_at = clock::instant();
    let mut looks = BTreeMap::<SocketAddr, u32>::new();
    loop {
        sleep(LOOK_EVERY).await;
        let Some(links) = links.upgrade() else { return };
        let mut socket = links.unbound_socket.lock();
        let Some(callers) = socket.as_ref().map(callers) else { return };

        if !callers.is_empty() {
            called_at = clock::instant();
        } else if clock::instant() >= called_at + QUIET_AFTER {
            *socket = None;
            return;
        }

        if looks.len() > DATAGRAMS_MAX {
            looks.clear();
        }
        for address in callers {
            let count = looks.entry(address).or_default();
            *count = LOOKS_MIN.min(*count + 1);
            if *count == LOOKS_MIN {
                links.note_conflict(LinkConflict::UnknownCaller { address });
            }
        }
    }
}

/// The senders of the waiting datagrams that begin a QUIC connection.
fn callers(socket: &UdpSocket) -> BTreeSet<SocketAddr> {
    let mut callers = BTreeSet::new();
    let mut datagram = [0; INITIAL_BYTES_MIN];
    for _ in 0..DATAGRAMS_MAX {
        let Ok((length, address)) = socket.recv_from(&mut datagram) else { break };
        // A long header of the type Initial, and version 1 (RFC 9000, 17.2.2).
        let is_initial = matches!(datagram, [first, 0, 0, 0, 1, ..] if first & 0xb0 == 0x80);
        if is_initial && length == INITIAL_BYTES_MIN {
            callers.insert(canonical(address));
        }
    }
    callers
}
