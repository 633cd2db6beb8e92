//! QUIC transport (RFC 9000) with mutual TLS: one connection per pair of nodes, and a second for
//! snapshots and media.
//!
//! Both sides authenticate their node id by certificate, and the node table decides membership.
//! Congestion control is BBR: at 2 % packet loss the default delivers a tenth of what is sent.

use std::{
    collections::BTreeMap,
    io,
    net::SocketAddr,
    sync::{Arc, Mutex, MutexGuard, PoisonError, Weak},
    time::Duration,
};

use futures_util::future::BoxFuture;
use proto::id::NodeId;
use quinn::{
    ClientConfig, Connection, ConnectionError, Endpoint, IdleTimeout, ServerConfig,
    TransportConfig, VarInt,
    congestion::BbrConfig,
    crypto::rustls::{QuicClientConfig, QuicServerConfig},
};
use rustls::{
    RootCertStore,
    client::verify_server_name,
    pki_types::{CertificateDer, ServerName},
    server::{ParsedCertificate, WebPkiClientVerifier},
};
use tokio::{
    sync::{mpsc, watch},
    time::{sleep, timeout},
};

use super::{
    ConnectionClass, INCOMING_MAX, Incoming, LinkError, Peers, Stream, Transport,
    failures::{DialFailures, Refusals, reason},
    memory, pki,
};
use crate::clock;

const ALPN: &[u8] = b"stoa/1";
/// Idle timeout. A shorter one mistakes a busy node for a dead one; a longer one keeps a dead
/// node's users online.
const IDLE_MAX: Duration = Duration::from_millis(2_500);
const KEEP_ALIVE: Duration = Duration::from_millis(500);
/// Nodes without a link are dialled this often.
const MESH_EVERY: Duration = Duration::from_millis(500);
/// Dialling, and waiting for a dialler to say who it is.
const HELLO_TIMEOUT: Duration = Duration::from_secs(2);
/// Bytes of one stream, and of one connection, that the other side may send ahead.
const STREAM_WINDOW: u32 = 8 << 20;
const CONNECTION_WINDOW: u32 = 32 << 20;
const STREAMS_MAX: u32 = 1024;
/// A node that was removed is disconnected after this long.
const REMOVED_STAYS: Duration = Duration::from_secs(1);
/// A connection that the peer closes within this time counts as refused.
const REFUSED_WITHIN: Duration = Duration::from_secs(1);

/// Why links cannot be set up.
#[derive(Debug, thiserror::Error)]
pub enum QuicError {
    /// The port cannot be had.
    #[error("node links on {address}")]
    Bind {
        /// The address.
        address: SocketAddr,
        /// The underlying error.
        #[source]
        source: io::Error,
    },
    /// The certificates do not fit together.
    #[error("certificates of node links")]
    Certificates(#[source] Box<dyn std::error::Error + Send + Sync>),
}

fn certificates<E: std::error::Error + Send + Sync + 'static>(error: E) -> QuicError {
    QuicError::Certificates(Box::new(error))
}

/// Held while dialling.
type DialPermit = Arc<tokio::sync::Mutex<()>>;

struct Links {
    me: NodeId,
    /// `None` when it was closed: the port is free then.
    endpoint: Mutex<Option<Endpoint>>,
    client: ClientConfig,
    incoming: mpsc::Sender<(NodeId, Stream)>,
    nodes: Mutex<BTreeMap<NodeId, String>>,
    connections: Mutex<BTreeMap<(NodeId, ConnectionClass), Connection>>,
    /// One node is dialled once at a time; one that does not answer holds up no other.
    dialling: Mutex<BTreeMap<(NodeId, ConnectionClass), DialPermit>>,
    up: watch::Sender<Peers>,
    /// Connections that live, of each node.
    lives: Mutex<LiveConnections>,
    /// Nodes that were not reached.
    troubles: Mutex<DialFailures>,
    refusals: Mutex<Refusals>,
}

/// Connections to nodes that live, so that the last one's end is noticed.
#[derive(Default)]
struct LiveConnections {
    begun: u64,
    of: BTreeMap<NodeId, usize>,
}

/// QUIC links of one node.
pub struct QuicTransport {
    links: Arc<Links>,
    address: SocketAddr,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

impl QuicTransport {
    /// Listens on an address and accepts members of the cluster.
    ///
    /// # Errors
    /// [`QuicError`].
    pub fn listen(
        me: NodeId,
        address: SocketAddr,
        identity: &pki::Identity,
    ) -> Result<(Self, Incoming), QuicError> {
        let (server, client) = configs(identity)?;
        let bind = |source| QuicError::Bind { address, source };
        let endpoint = Endpoint::server(server, address).map_err(bind)?;
        let address = endpoint.local_addr().map_err(bind)?;
        let (sender, incoming) = mpsc::channel(INCOMING_MAX);
        let links = Arc::new(Links {
            me,
            endpoint: Mutex::new(Some(endpoint.clone())),
            client,
            incoming: sender,
            nodes: Mutex::default(),
            connections: Mutex::default(),
            dialling: Mutex::default(),
            up: watch::Sender::default(),
            lives: Mutex::default(),
            troubles: Mutex::default(),
            refusals: Mutex::default(),
        });
        tokio::spawn(Arc::clone(&links).accept(endpoint));
        tokio::spawn(maintain_mesh(Arc::downgrade(&links)));
        Ok((Self { links, address }, incoming))
    }

    /// Where it listens.
    #[must_use]
    pub const fn address(&self) -> SocketAddr {
        self.address
    }
}

fn configs(identity: &pki::Identity) -> Result<(ServerConfig, ClientConfig), QuicError> {
    let provider = Arc::new(rustls::crypto::aws_lc_rs::default_provider());
    let mut roots = RootCertStore::empty();
    roots.add(identity.authority.clone()).map_err(certificates)?;
    let roots = Arc::new(roots);
    let chain = vec![identity.certificate.clone()];
    let verifier =
        WebPkiClientVerifier::builder_with_provider(Arc::clone(&roots), Arc::clone(&provider))
            .build()
            .map_err(certificates)?;
    let mut server = rustls::ServerConfig::builder_with_provider(Arc::clone(&provider))
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(certificates)?
        .with_client_cert_verifier(verifier)
        .with_single_cert(chain.clone(), identity.key.clone_key())
        .map_err(certificates)?;
    server.alpn_protocols = vec![ALPN.to_vec()];
    let mut client = rustls::ClientConfig::builder_with_provider(provider)
        .with_protocol_versions(&[&rustls::version::TLS13])
        .map_err(certificates)?
        .with_root_certificates(roots)
        .with_client_auth_cert(chain, identity.key.clone_key())
        .map_err(certificates)?;
    client.alpn_protocols = vec![ALPN.to_vec()];
    let transport = Arc::new(transport_config());
    let server = QuicServerConfig::try_from(server).map_err(certificates)?;
    let mut server = ServerConfig::with_crypto(Arc::new(server));
    server.transport_config(Arc::clone(&transport));
    let client = QuicClientConfig::try_from(client).map_err(certificates)?;
    let mut client = ClientConfig::new(Arc::new(client));
    client.transport_config(transport);
    Ok((server, client))
}

fn transport_config() -> TransportConfig {
    let mut config = TransportConfig::default();
    config
        .max_idle_timeout(IdleTimeout::try_from(IDLE_MAX).ok())
        .keep_alive_interval(Some(KEEP_ALIVE))
        .stream_receive_window(VarInt::from_u32(STREAM_WINDOW))
        .receive_window(VarInt::from_u32(CONNECTION_WINDOW))
        .send_window(u64::from(CONNECTION_WINDOW))
        .max_concurrent_bidi_streams(VarInt::from_u32(STREAMS_MAX))
        .max_concurrent_uni_streams(VarInt::from_u32(4))
        .congestion_controller_factory(Arc::new(BbrConfig::default()));
    config
}

/// Links nodes that have nothing to say to each other as well: each must notice when another is
/// gone.
async fn maintain_mesh(links: Weak<Links>) {
    loop {
        sleep(MESH_EVERY).await;
        let Some(links) = links.upgrade() else { return };
        if lock(&links.endpoint).is_none() {
            return;
        }
        let missing: Vec<NodeId> = {
            let (nodes, up) = (lock(&links.nodes), links.up.borrow());
            // The smaller id dials; the other one helps if that does not get through.
            nodes
                .keys()
                .filter(|node| **node != links.me && !up.contains_key(node))
                .copied()
                .collect()
        };
        for node in missing {
            let links = Arc::clone(&links);
            tokio::spawn(async move {
                if links.me > node {
                    sleep(MESH_EVERY).await;
                }
                // A node that is down: the next round dials again.
                let _unreachable = links.connect(node, ConnectionClass::Main).await;
            });
        }
    }
}

/// The first bytes of a connection: who dials, and for which lane.
fn hello(me: NodeId, lane: ConnectionClass) -> [u8; 3] {
    let [low, high] = me.0.to_le_bytes();
    [low, high, u8::from(lane == ConnectionClass::Bulk)]
}

impl Links {
    async fn accept(self: Arc<Self>, endpoint: Endpoint) {
        while let Some(dialled) = endpoint.accept().await {
            let links = Arc::clone(&self);
            tokio::spawn(async move {
                let remote = dialled.remote_address();
                let (reason, may_pass) = match timeout(HELLO_TIMEOUT, links.greet(dialled)).await {
                    Ok(Ok((node, lane, connection))) => {
                        return links.serve(node, lane, connection).await;
                    }
                    Ok(Err(refused)) => refused,
                    Err(_) => ("node connection timed out".to_owned(), true),
                };
                let now = clock::instant();
                let tries = lock(&links.refusals).count(now, remote.ip(), &reason, may_pass);
                if let Some(tries) = tries {
                    tracing::warn!(%remote, reason, tries, "a node link was refused");
                }
            });
        }
    }

    /// Authenticates the dialler: its hello, its certificate and the node table must agree. An
    /// error says why it is refused, and whether a restart may be the cause.
    async fn greet(
        &self,
        dialled: quinn::Incoming,
    ) -> Result<(NodeId, ConnectionClass, Connection), (String, bool)> {
        let connection = dialled.await.map_err(|error| (reason(&error), true))?;
        let refuse = |reason: &'static str| {
            connection.close(VarInt::from_u32(1), reason.as_bytes());
            (reason.to_owned(), false)
        };
        let hung_up = |_| ("peer closed the connection".to_owned(), true);
        let mut stream = connection.accept_uni().await.map_err(hung_up)?;
        let mut said = [0; 3];
        let is_said = stream.read_exact(&mut said).await;
        is_said.map_err(|_| ("peer sent no node id".to_owned(), true))?;
        let [low, high, bulk] = said;
        let node = NodeId(u16::from_le_bytes([low, high]));
        let lane = if bulk == 1 { ConnectionClass::Bulk } else { ConnectionClass::Main };
        if !is_certified(&connection, node) {
            return Err(refuse("its certificate is another node's"));
        }
        let is_known = {
            let nodes = lock(&self.nodes);
            // A joining node has no node table yet; the certificate suffices.
            nodes.is_empty() || nodes.contains_key(&node)
        };
        if is_known { Ok((node, lane, connection)) } else { Err(refuse("it is not a member")) }
    }

    /// Takes streams of a connection until it ends. The newest connection is the one used.
    async fn serve(self: Arc<Self>, node: NodeId, lane: ConnectionClass, connection: Connection) {
        lock(&self.connections).insert((node, lane), connection.clone());
        if lane == ConnectionClass::Main {
            self.count(node, true);
        }
        while let Ok((writing, reading)) = connection.accept_bi().await {
            let stream = Stream { writing: Box::new(writing), reading: Box::new(reading) };
            if self.incoming.send((node, stream)).await.is_err() {
                break;
            }
        }
        if lane == ConnectionClass::Main {
            self.count(node, false);
        }
    }

    /// A connection began or ended.
    fn count(&self, node: NodeId, began: bool) {
        let mut lives = lock(&self.lives);
        let of = lives.of.entry(node).or_default();
        *of = if began { *of + 1 } else { of.saturating_sub(1) };
        let is_up = *of > 0;
        lives.begun += u64::from(began);
        let begun = lives.begun;
        self.up.send_modify(|up| {
            if !is_up {
                up.remove(&node);
            } else if began {
                up.insert(node, begun);
            }
        });
    }

    fn alive(&self, key: (NodeId, ConnectionClass)) -> Option<Connection> {
        let mut connections = lock(&self.connections);
        let connection = connections.get(&key)?;
        if connection.close_reason().is_none() {
            return Some(connection.clone());
        }
        connections.remove(&key);
        None
    }

    async fn connect(
        self: &Arc<Self>,
        node: NodeId,
        lane: ConnectionClass,
    ) -> Result<Connection, LinkError> {
        if let Some(connection) = self.alive((node, lane)) {
            return Ok(connection);
        }
        let dialling = Arc::clone(lock(&self.dialling).entry((node, lane)).or_default());
        let dialling = dialling.lock().await;
        if let Some(connection) = self.alive((node, lane)) {
            return Ok(connection);
        }
        let address = lock(&self.nodes).get(&node).cloned();
        let address = address.ok_or(LinkError::UnknownNode(node))?;
        let unreachable = |reason: String| LinkError::Unreachable { node, reason };
        if let Some(reason) = lock(&self.troubles).fresh(clock::instant(), node) {
            return Err(unreachable(reason));
        }
        let dialled = timeout(HELLO_TIMEOUT, self.dial(node, lane, &address)).await;
        let dialled = dialled.unwrap_or_else(|_| Err("no answer".to_owned()));
        let connection = dialled.map_err(|reason| {
            lock(&self.troubles).note(clock::instant(), node, reason.clone());
            unreachable(reason)
        })?;
        lock(&self.connections).insert((node, lane), connection.clone());
        drop(dialling);
        tokio::spawn(Arc::clone(self).serve_dialled(node, lane, connection.clone()));
        Ok(connection)
    }

    /// As [`Self::serve`], and notices when the other node did not want the connection.
    async fn serve_dialled(
        self: Arc<Self>,
        node: NodeId,
        lane: ConnectionClass,
        connection: Connection,
    ) {
        let began = clock::instant();
        let was_refused = lock(&self.troubles).is_refused(node);
        // It would count as a link for a moment each time it is refused again.
        let is_refused = was_refused && timeout(REFUSED_WITHIN, connection.closed()).await.is_ok();
        if !is_refused {
            Arc::clone(&self).serve(node, lane, connection.clone()).await;
        }
        let now = clock::instant();
        match connection.close_reason() {
            Some(error @ ConnectionError::ApplicationClosed(_)) if now < began + REFUSED_WITHIN => {
                lock(&self.troubles).refused(now, node, reason(&error));
            }
            Some(_) | None => lock(&self.troubles).clear(node),
        }
    }

    async fn dial(
        &self,
        node: NodeId,
        lane: ConnectionClass,
        address: &str,
    ) -> Result<Connection, String> {
        let resolved = tokio::net::lookup_host(address).await.map_err(|error| error.to_string())?;
        let mut reason = "the address does not resolve".to_owned();
        for address in resolved {
            match self.dial_address(node, lane, address).await {
                Ok(connection) => return Ok(connection),
                Err(error) => reason = error,
            }
        }
        Err(reason)
    }

    async fn dial_address(
        &self,
        node: NodeId,
        lane: ConnectionClass,
        address: SocketAddr,
    ) -> Result<Connection, String> {
        let name = pki::node_name(node);
        let endpoint = lock(&self.endpoint).clone().ok_or("this node is stopping")?;
        let dialled = endpoint.connect_with(self.client.clone(), address, &name);
        let dialled = dialled.map_err(|error| error.to_string())?;
        let connection = dialled.await.map_err(|error| reason(&error))?;
        let greeted = greet(&connection, hello(self.me, lane)).await;
        match connection.close_reason() {
            Some(error) => Err(reason(&error)),
            None => greeted.map(|()| connection).map_err(|error| error.to_string()),
        }
    }
}

/// Sends the hello and waits for its acknowledgement: the dialler's handshake completes before the
/// peer has verified its certificate, and the peer accepts data only after that.
async fn greet(connection: &Connection, hello: [u8; 3]) -> io::Result<()> {
    let mut stream = connection.open_uni().await?;
    stream.write_all(&hello).await?;
    stream.finish()?;
    stream.stopped().await?;
    Ok(())
}

fn is_certified(connection: &Connection, node: NodeId) -> bool {
    let identity = connection.peer_identity();
    let chain = identity.and_then(|identity| identity.downcast::<Vec<CertificateDer<'_>>>().ok());
    let Some(certificate) = chain.as_ref().and_then(|chain| chain.first()) else { return false };
    let Ok(certificate) = ParsedCertificate::try_from(certificate) else { return false };
    let Ok(name) = ServerName::try_from(pki::node_name(node)) else { return false };
    verify_server_name(&certificate, &name).is_ok()
}

impl Transport for QuicTransport {
    fn open(
        &self,
        node: NodeId,
        lane: ConnectionClass,
    ) -> BoxFuture<'_, Result<Stream, LinkError>> {
        Box::pin(async move {
            let unreachable = |reason: String| LinkError::Unreachable { node, reason };
            if node == self.links.me {
                let (near, far) = memory::pair();
                let sent = self.links.incoming.send((node, far)).await;
                sent.map_err(|_| unreachable("this node is stopping".into()))?;
                return Ok(near);
            }
            let connection = self.links.connect(node, lane).await?;
            let (writing, reading) =
                connection.open_bi().await.map_err(|error| unreachable(error.to_string()))?;
            Ok(Stream { writing: Box::new(writing), reading: Box::new(reading) })
        })
    }

    fn set_nodes(&self, nodes: BTreeMap<NodeId, String>) {
        // A removed node is disconnected, but first receives the responses to its requests.
        lock(&self.links.connections).retain(|(node, _), connection| {
            let stays = nodes.is_empty() || nodes.contains_key(node);
            if !stays {
                let connection = connection.clone();
                tokio::spawn(async move {
                    sleep(REMOVED_STAYS).await;
                    connection.close(VarInt::from_u32(2), b"removed");
                });
            }
            stays
        });
        *lock(&self.links.nodes) = nodes;
    }

    fn peers(&self) -> watch::Receiver<Peers> {
        self.links.up.subscribe()
    }

    fn last_error(&self, node: NodeId) -> Option<String> {
        lock(&self.links.troubles).last(node)
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let endpoint = lock(&self.links.endpoint).take();
            lock(&self.links.connections).clear();
            if let Some(endpoint) = endpoint {
                endpoint.close(VarInt::from_u32(0), b"stopping");
                endpoint.wait_idle().await;
            }
        })
    }
}
