//! Join connections: one request and one response, from a node that has no certificate yet.
//!
//! They share the mesh's port and nothing else. The client marks its first connection id, and the
//! mark selects the TLS configuration before the handshake. So links always require a certificate,
//! and a join connection has no way to a mesh service. Authentication is left to the caller.
//! Under a second mark, a member asks a node of another cluster whether that has replaced its own.

#[cfg(test)]
mod tests;
mod tls;

use std::{
    io,
    net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket},
    sync::Arc,
    time::Duration,
};

use platform_runtime::spawn;
use proto::level::Level;
use quinn::{Connection, ConnectionError, Endpoint, Incoming, SendStream, ServerConfig, VarInt};
use tokio::{
    sync::{OwnedSemaphorePermit, Semaphore, mpsc},
    time::{sleep, timeout},
};

use super::{QuicError, config::protocols, failures::reason};
use crate::{pki::Identity, transport::TOO_OLD};

/// The longest request or response.
const MESSAGE_BYTES_MAX: u16 = 8_192;
/// Join connections at once; more are refused, and reported as [`Arrival::Overflow`].
const CONNECTIONS_MAX: usize = 64;
/// For a handshake with its request, and for the delivery of a response.
const STEP_WITHIN: Duration = Duration::from_secs(3);
/// A response may wait for an election and a commit.
const RESPONSE_WITHIN: Duration = Duration::from_secs(15);

/// Keying material that only the two ends of one TLS session have (RFC 8446, 7.5).
#[derive(Clone, Copy, PartialEq, Eq)]
pub struct ChannelBinding(pub [u8; 32]);

impl ChannelBinding {
    fn of(connection: &Connection) -> io::Result<Self> {
        let mut bytes = [0; 32];
        let exported = connection.export_keying_material(&mut bytes, b"EXPORTER-stoa-join", &[]);
        exported.map(|()| Self(bytes)).map_err(|_| io::Error::other("no keying material"))
    }
}

pub(super) fn is_join(incoming: &Incoming) -> bool {
    incoming.orig_dst_cid().starts_with(tls::MARK)
}

pub(super) fn is_for_successor(incoming: &Incoming) -> bool {
    incoming.orig_dst_cid().starts_with(tls::SUCCESSOR_MARK)
}

/// Whether these bytes begin with the first connection id of a connection that is no link.
pub(super) fn is_marked(connection_id: &[u8]) -> bool {
    [tls::MARK, tls::SUCCESSOR_MARK].iter().any(|mark| connection_id.starts_with(*mark))
}

/// The settings of a port that answers links with a self-signed certificate, to learn who calls.
pub(super) fn stranger_config() -> Result<ServerConfig, QuicError> {
    tls::server(None, protocols(&(Level::BASE..=Level::MAX)))
}

/// Returns when a port is free. quinn closes its socket after the last connection has drained, and
/// does not say when.
pub(super) async fn until_free(address: SocketAddr) {
    let free = async {
        while UdpSocket::bind(address).is_err() {
            sleep(Duration::from_millis(10)).await;
        }
    };
    let _taken = timeout(RESPONSE_WITHIN, free).await;
}

/// The local address of a socket that sends to `remote`.
pub(super) fn any_for(remote: SocketAddr) -> SocketAddr {
    let any: IpAddr =
        if remote.is_ipv4() { Ipv4Addr::UNSPECIFIED.into() } else { Ipv6Addr::UNSPECIFIED.into() };
    SocketAddr::new(any, 0)
}

/// What an [`Acceptor`] reports.
pub enum Arrival {
    /// A request to respond to.
    Request(Exchange),
    /// A connection was refused because too many are open.
    Overflow,
}

/// A request of an unauthenticated client.
pub struct Exchange {
    /// The client's address, validated by a QUIC retry.
    pub from: IpAddr,
    /// Identifies the TLS session.
    pub binding: ChannelBinding,
    /// What it sent.
    pub request: Vec<u8>,
    stream: SendStream,
    connection: Connection,
    _permit: OwnedSemaphorePermit,
}

impl Exchange {
    async fn read(
        incoming: Incoming,
        config: Arc<ServerConfig>,
        permit: OwnedSemaphorePermit,
    ) -> io::Result<Self> {
        let from = incoming.remote_address().ip().to_canonical();
        let connection = incoming.accept_with(config)?.await?;
        let (stream, mut reading) = connection.accept_bi().await?;
        let request =
            reading.read_to_end(MESSAGE_BYTES_MAX.into()).await.map_err(io::Error::other)?;
        let binding = ChannelBinding::of(&connection)?;
        Ok(Self { from, binding, request, stream, connection, _permit: permit })
    }

    /// Sends the response. A client that misses it asks again.
    pub async fn respond(mut self, response: &[u8]) {
        let delivered = async {
            if self.stream.write_all(response).await.is_ok() && self.stream.finish().is_ok() {
                self.connection.closed().await;
            }
        };
        let _late = timeout(STEP_WITHIN, delivered).await;
    }
}

/// The server's side of the handshake.
pub struct Acceptor {
    config: Arc<ServerConfig>,
    permits: Arc<Semaphore>,
    arrivals: mpsc::Sender<Arrival>,
}

impl Acceptor {
    /// An acceptor that presents a member's certificate, or else a self-signed one.
    ///
    /// # Errors
    /// [`QuicError::Certificates`].
    pub fn new(identity: Option<&Identity>) -> Result<(Self, mpsc::Receiver<Arrival>), QuicError> {
        let (arrivals, receiver) = mpsc::channel(CONNECTIONS_MAX);
        let permits = Arc::new(Semaphore::new(CONNECTIONS_MAX));
        let config = Arc::new(tls::server(identity, vec![tls::PROTOCOL.to_vec()])?);
        Ok((Self { config, permits, arrivals }, receiver))
    }

    pub(super) fn accept(&self, incoming: Incoming) {
        if !incoming.remote_address_validated() {
            // A forged source address costs no handshake and holds no permit.
            let _retried_before = incoming.retry();
            return;
        }
        let Ok(permit) = Arc::clone(&self.permits).try_acquire_owned() else {
            let _full = self.arrivals.try_send(Arrival::Overflow);
            return incoming.refuse();
        };
        let read = Exchange::read(incoming, Arc::clone(&self.config), permit);
        let arrivals = self.arrivals.clone();
        spawn::task(async move {
            if let Ok(Ok(exchange)) = timeout(STEP_WITHIN, read).await {
                let _stopping = arrivals.send(Arrival::Request(exchange)).await;
            }
        });
    }
}

/// The mesh port of a node that has no certificate: it takes join connections only.
pub struct Listener {
    endpoint: Endpoint,
    address: SocketAddr,
}

impl Listener {
    /// Opens the port.
    ///
    /// # Errors
    /// [`QuicError`].
    pub fn bind(address: SocketAddr) -> Result<(Self, mpsc::Receiver<Arrival>), QuicError> {
        let (acceptor, arrivals) = Acceptor::new(None)?;
        let endpoint = Endpoint::server(ServerConfig::clone(&acceptor.config), address);
        let endpoint = endpoint.map_err(|source| QuicError::Bind { address, source })?;
        let accepting = endpoint.clone();
        spawn::task(async move {
            while let Some(incoming) = accepting.accept().await {
                if is_join(&incoming) { acceptor.accept(incoming) } else { incoming.refuse() }
            }
        });
        Ok((Self { endpoint, address }, arrivals))
    }

    /// Returns when the port is free.
    pub async fn close(self) {
        let address = self.address;
        drop(self);
        until_free(address).await;
    }
}

impl Drop for Listener {
    fn drop(&mut self) {
        self.endpoint.close(VarInt::from_u32(0), b"it is starting");
    }
}

/// A connection to a server that is not authenticated yet.
pub struct Client {
    /// Identifies the TLS session.
    pub binding: ChannelBinding,
    connection: Connection,
}

impl Client {
    /// Connects to `host:port`, at whichever of its addresses answers first.
    ///
    /// # Errors
    /// The name does not resolve, or no node that takes joins answers.
    pub async fn connect(address: &str) -> io::Result<Self> {
        Self::connect_with_mark(address, tls::MARK).await
    }

    /// Connects to a node of a restored cluster at `host:port`.
    ///
    /// # Errors
    /// The name does not resolve, or no such node answers.
    pub async fn connect_to_successor(address: &str) -> io::Result<Self> {
        Self::connect_with_mark(address, tls::SUCCESSOR_MARK).await
    }

    async fn connect_with_mark(address: &str, mark: &[u8; 8]) -> io::Result<Self> {
        let resolved = tokio::net::lookup_host(address).await.into_iter().flatten();
        let dials: Vec<_> = resolved.map(|address| Box::pin(Self::dial(address, mark))).collect();
        if dials.is_empty() {
            return Err(io::Error::other("the name does not resolve"));
        }
        let first = timeout(STEP_WITHIN, futures_util::future::select_ok(dials)).await;
        let silent = "no answer; does the node run, and is this UDP port open?";
        Ok(first.map_err(|_| io::Error::other(silent))??.0)
    }

    async fn dial(address: SocketAddr, mark: &[u8; 8]) -> io::Result<Self> {
        let endpoint = Endpoint::client(any_for(address))?;
        let config = tls::client(mark, tls::PROTOCOL).map_err(io::Error::other)?;
        let dialled =
            endpoint.connect_with(config, address, tls::NAME).map_err(io::Error::other)?;
        let connection = dialled.await.map_err(|error| explained(&error))?;
        Ok(Self { binding: ChannelBinding::of(&connection)?, connection })
    }

    /// The CA certificate (DER) that the server presented, if it has signed the server's.
    #[must_use]
    pub fn authority(&self) -> Option<Vec<u8>> {
        tls::verified_authority(&self.connection)
    }

    /// Sends the request and returns the response.
    ///
    /// # Errors
    /// The connection broke, or no response came in time.
    pub async fn request(self, request: &[u8]) -> io::Result<Vec<u8>> {
        let exchange = async {
            let (mut writing, mut reading) = self.connection.open_bi().await?;
            writing.write_all(request).await?;
            writing.finish()?;
            reading.read_to_end(MESSAGE_BYTES_MAX.into()).await.map_err(io::Error::other)
        };
        timeout(RESPONSE_WITHIN, exchange).await?
    }
}

fn explained(error: &ConnectionError) -> io::Error {
    match reason(error).as_str() {
        TOO_OLD => {
            io::Error::other("it takes no joins: it is starting, lacks the CA key, or is too old")
        }
        other => io::Error::other(other),
    }
}
