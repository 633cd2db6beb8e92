//! The driver of one client's session and relay socket, for any transport.

use std::{future::pending, net::SocketAddr, sync::Arc, time::Duration};

use tokio::{
    sync::mpsc,
    time::{Instant, interval_at},
};

use super::{Shared, count, relay_socket::RelaySocket};
use crate::protocol::{Action, Session, framing::MESSAGE_BYTES_MAX};

/// Packets of one client that wait in each direction.
pub(super) const QUEUE_MAX: usize = 512;
/// How often expiry is checked, and so how long a client without an allocation is kept.
const EXPIRE_EVERY: Duration = Duration::from_secs(10);

/// The way back to a client. It never waits: what does not fit is dropped and counted.
pub(super) trait Downlink {
    fn respond(&self, packet: Vec<u8>);
    fn relay(&self, packet: Vec<u8>);
}

pub(super) struct Client<D> {
    shared: Arc<Shared>,
    session: Session,
    socket: Option<RelaySocket>,
    transport: &'static str,
    downlink: D,
}

impl<D: Downlink> Client<D> {
    pub(super) const fn new(
        shared: Arc<Shared>,
        address: SocketAddr,
        transport: &'static str,
        downlink: D,
    ) -> Self {
        Self { shared, session: Session::new(address), socket: None, transport, downlink }
    }

    pub(super) const fn is_allocated(&self) -> bool {
        self.session.is_allocated()
    }

    /// Runs until `packets` ends, or the allocation does.
    pub(super) async fn run(mut self, mut packets: mpsc::Receiver<Vec<u8>>) {
        let mut buffer = [0; MESSAGE_BYTES_MAX];
        let mut ticks = interval_at(Instant::now() + EXPIRE_EVERY, EXPIRE_EVERY);
        while self.is_allocated() || self.socket.is_none() {
            let datagram = async {
                match &self.socket {
                    Some(socket) => socket.receive(&mut buffer).await,
                    None => pending().await,
                }
            };
            tokio::select! {
                packet = packets.recv() => match packet {
                    Some(packet) => self.on_client(&packet),
                    None => return,
                },
                Ok((length, source)) = datagram => {
                    self.on_peer(source, buffer.get(..length).unwrap_or_default());
                }
                _ = ticks.tick() => {
                    self.session.expire((self.shared.host.clock)());
                    if !self.is_allocated() {
                        return;
                    }
                }
            }
        }
    }

    pub(super) fn on_client(&mut self, packet: &[u8]) {
        let open = |family| {
            let socket = RelaySocket::open(&self.shared, family, self.transport)?;
            Ok(self.socket.insert(socket).address)
        };
        match self.shared.with_context(|context| self.session.on_client(context, packet, open)) {
            Action::Ignore => {}
            Action::Reply(response) => self.downlink.respond(response),
            Action::Relay(target, payload) => {
                if let Some(socket) = &self.socket {
                    socket.send(payload, target);
                }
            }
            Action::Refuse(refusal, response) => {
                count(refusal);
                if let Some(response) = response {
                    self.downlink.respond(response);
                }
            }
        }
    }

    fn on_peer(&mut self, source: SocketAddr, payload: &[u8]) {
        let Some(socket) = &self.socket else { return };
        match self.shared.with_context(|context| self.session.on_peer(context, source, payload)) {
            Ok(packet) => {
                socket.bytes_out.increment(payload.len() as u64);
                self.downlink.relay(packet);
            }
            Err(refusal) => count(refusal),
        }
    }
}
