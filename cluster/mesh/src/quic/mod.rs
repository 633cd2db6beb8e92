//! QUIC transport (RFC 9000) with mutual TLS: one connection per pair of nodes, and a second for
//! snapshots and media.
//!
//! Both sides authenticate their node id by certificate and pinned key, and the node table decides
//! membership. An address proves nothing, so a node is also dialled where it was last seen.
//! Congestion control is BBR: at 2 % packet loss the default delivers a tenth of what is sent.

mod callers;
mod config;
mod dial;
mod failures;
mod introduction;
pub mod join;
mod pins;
mod socket;

use std::{
    collections::{BTreeMap, HashMap},
    net::{IpAddr, SocketAddr},
    ops::RangeInclusive,
    sync::{Arc, OnceLock, Weak, atomic::AtomicBool},
    time::Duration,
};

use futures_util::future::BoxFuture;
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::{cluster::ClusterId, id::NodeId, level::Level};
use quinn::{ClientConfig, Connection, ConnectionError, Endpoint, ReadExactError, VarInt};
use tokio::{
    sync::{mpsc, oneshot, watch},
    time::{sleep, timeout},
};

pub use self::{
    callers::listen_for_members,
    config::{QuicError, check_identity},
    pins::PinnedKeys,
};
use self::{
    config::{BULK_STREAMS_MAX, Configs, configs, is_certified, negotiated_level},
    dial::canonical,
    failures::{DialFailures, OTHER_AUTHORITY, Refusals, reason},
    introduction::{Conflicts, Introduction, LinkedProcess},
    pins::{OTHER_KEY, is_pinned},
};
use crate::{
    clock,
    conflict::LinkConflict,
    memory, pki,
    transport::{
        ConnectionClass, INCOMING_MAX, Incoming, LinkError, NOT_A_MEMBER, Peers, Stream, Transport,
    },
};

/// Nodes without a link are dialled this often.
const MESH_EVERY: Duration = Duration::from_millis(500);
/// Dialling, and waiting for a dialler to say who it is.
const HELLO_TIMEOUT: Duration = Duration::from_secs(2);
/// A node that was removed is disconnected after this long.
const REMOVED_STAYS: Duration = Duration::from_secs(1);
/// A connection that the peer closes within this time counts as refused.
const REFUSED_WITHIN: Duration = Duration::from_secs(1);

/// Held while dialling.
type DialPermit = Arc<tokio::sync::Mutex<()>>;

struct Bound {
    endpoint: Endpoint,
    client: ClientConfig,
    prober: ClientConfig,
    identity: pki::Identity,
}

struct Links {
    me: NodeId,
    /// `None` before the port is opened and after it is closed.
    bound: Mutex<Option<Bound>>,
    /// Whether the port has ever been opened.
    was_bound: watch::Sender<bool>,
    joins: OnceLock<join::Acceptor>,
    /// Answers the members of the cluster that this one was restored from.
    predecessors: OnceLock<join::Acceptor>,
    /// From the floor or the cluster's higher feature level to this program's highest.
    levels: watch::Sender<RangeInclusive<Level>>,
    incoming: mpsc::Sender<(NodeId, Stream)>,
    nodes: Mutex<BTreeMap<NodeId, String>>,
    pinned_keys: watch::Sender<PinnedKeys>,
    /// Wakes [`maintain_mesh`] when a link has ended, or the table has changed.
    link_wanted: watch::Sender<()>,
    /// Where each node last proved its certificate.
    last_seen: Mutex<HashMap<NodeId, SocketAddr>>,
    /// Where each node was last dialled.
    dialled_at: Mutex<HashMap<NodeId, Vec<SocketAddr>>>,
    connections: Mutex<BTreeMap<(NodeId, ConnectionClass), Connection>>,
    /// One node is dialled once at a time; one that does not answer holds up no other.
    dialling: Mutex<BTreeMap<(NodeId, ConnectionClass), DialPermit>>,
    up: watch::Sender<Peers>,
    /// Connections that live, of each node.
    lives: Mutex<LiveConnections>,
    /// Nodes that were not reached.
    troubles: Mutex<DialFailures>,
    refusals: Mutex<Refusals>,
    introduction: Mutex<Introduction>,
    processes: Mutex<HashMap<NodeId, LinkedProcess>>,
    conflicts: Mutex<Conflicts>,
    /// Has the port for a while if the transport is not bound; see [`callers`].
    unbound_endpoint: Mutex<Option<Endpoint>>,
    /// See [`QuicTransport::watch_for_callers`].
    early_caller: Mutex<Option<oneshot::Sender<SocketAddr>>>,
    /// See [`QuicTransport::expect_old_cluster`].
    expects_old_cluster: AtomicBool,
}

/// Connections to nodes that live, so that the last one's end is noticed.
#[derive(Default)]
struct LiveConnections {
    begun: u64,
    of: HashMap<NodeId, usize>,
}

/// QUIC links of one node.
pub struct QuicTransport {
    links: Arc<Links>,
}

impl QuicTransport {
    /// Listens on an address and accepts members of the cluster that know one of `levels`.
    ///
    /// # Errors
    /// [`QuicError`].
    pub fn listen(
        me: NodeId,
        address: SocketAddr,
        identity: &pki::Identity,
        levels: RangeInclusive<Level>,
    ) -> Result<(Self, Incoming), QuicError> {
        let (transport, incoming) = Self::unbound(me, levels);
        transport.bind(address, identity)?;
        Ok((transport, incoming))
    }

    /// A transport without a port, which reaches only its own node until [`Self::bind`].
    #[must_use]
    pub fn unbound(me: NodeId, levels: RangeInclusive<Level>) -> (Self, Incoming) {
        let (sender, incoming) = mpsc::channel(INCOMING_MAX);
        let links = Arc::new(Links {
            me,
            bound: Mutex::default(),
            was_bound: watch::Sender::new(false),
            joins: OnceLock::new(),
            predecessors: OnceLock::new(),
            levels: watch::Sender::new(levels),
            incoming: sender,
            nodes: Mutex::default(),
            pinned_keys: watch::Sender::default(),
            link_wanted: watch::Sender::default(),
            last_seen: Mutex::default(),
            dialled_at: Mutex::default(),
            connections: Mutex::default(),
            dialling: Mutex::default(),
            up: watch::Sender::default(),
            lives: Mutex::default(),
            troubles: Mutex::default(),
            refusals: Mutex::default(),
            introduction: Mutex::new(Introduction { incarnation: rand::random(), cluster: None }),
            processes: Mutex::default(),
            conflicts: Mutex::default(),
            unbound_endpoint: Mutex::default(),
            early_caller: Mutex::default(),
            expects_old_cluster: AtomicBool::new(false),
        });
        (Self { links }, incoming)
    }

    /// Opens the port of an unbound transport.
    ///
    /// # Errors
    /// [`QuicError`].
    pub fn bind(&self, address: SocketAddr, identity: &pki::Identity) -> Result<(), QuicError> {
        // Borrowed to the end, so that no raise of the level is missed.
        let levels = self.links.levels.borrow();
        let Configs { server, client, prober } = configs(identity, &levels)?;

        // Held throughout, so that each call meets either the watch or the links.
        let mut bound = self.links.bound.lock();
        let watching = self.links.unbound_endpoint.lock().take();
        let endpoint = if let Some(endpoint) = watching {
            endpoint
        } else {
            let bind = |source| QuicError::Bind { address, source };
            let endpoint = socket::endpoint(server.clone(), address).map_err(bind)?;
            spawn::task(Arc::clone(&self.links).accept(endpoint.clone()));
            endpoint
        };
        endpoint.set_server_config(Some(server));
        *bound = Some(Bound { endpoint, client, prober, identity: identity.clone() });
        drop(bound);

        self.links.was_bound.send_replace(true);
        spawn::task(maintain_mesh(Arc::downgrade(&self.links), self.links.link_wanted.subscribe()));
        Ok(())
    }

    /// Waits until the port has been opened.
    pub async fn until_bound(&self) {
        let mut was_bound = self.links.was_bound.subscribe();
        // It cannot fail: the sender lives as long as this transport.
        let _ = was_bound.wait_for(|was_bound| *was_bound).await;
    }

    /// Passes join connections to an acceptor from now on. Only the first call has an effect.
    pub fn accept_joins(&self, acceptor: join::Acceptor) {
        self.links.joins.get_or_init(|| acceptor);
    }

    /// Where it listens, if it does.
    #[must_use]
    pub fn address(&self) -> Option<SocketAddr> {
        self.links.bound.lock().as_ref()?.endpoint.local_addr().ok()
    }
}

/// Links nodes that have nothing to say to each other as well: each must notice when another is
/// gone.
async fn maintain_mesh(links: Weak<Links>, mut link_wanted: watch::Receiver<()>) {
    loop {
        sleep(MESH_EVERY).await;
        let Some(links) = links.upgrade() else { return };
        if links.bound.lock().is_none() {
            return;
        }
        link_wanted.mark_unchanged();
        let missing: Vec<NodeId> = {
            let (nodes, up) = (links.nodes.lock(), links.up.borrow());
            // The smaller id dials; the other one helps if that does not get through.
            nodes
                .keys()
                .filter(|node| **node != links.me && !up.contains_key(node))
                .copied()
                .collect()
        };
        if missing.is_empty() {
            drop(links);
            // If they have been dropped, the next round ends this task.
            let _dropped = link_wanted.changed().await;
            continue;
        }

        spawn::task(callers::knock(links.dialled_addresses(&missing)));
        for node in missing {
            let links = Arc::clone(&links);
            spawn::task(async move {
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
            let is_bound = self.bound.lock().is_some();
            if join::is_for_successor(&dialled) {
                match self.predecessors.get() {
                    Some(predecessors) => predecessors.accept(dialled),
                    None => dialled.refuse(),
                }
            } else if !is_bound {
                spawn::task(Arc::clone(&self).take_call(dialled));
            } else if let Some(joins) = self.joins.get().filter(|_| join::is_join(&dialled)) {
                joins.accept(dialled);
            } else if !dialled.remote_address_validated() && self.notes_unknown_callers() {
                // A forged source address must cause no finding.
                let _retried_before = dialled.retry();
            } else {
                spawn::task(Arc::clone(&self).take_link(dialled));
            }
        }
    }

    async fn take_link(self: Arc<Self>, dialled: quinn::Incoming) {
        let remote = canonical(dialled.remote_address());
        let is_validated = dialled.remote_address_validated();
        let greeted = timeout(HELLO_TIMEOUT, self.greet(dialled)).await;
        let (reason, may_pass) = match greeted {
            Ok(Ok(Some((node, lane, connection)))) => {
                return self.serve(node, lane, connection).await;
            }
            Ok(Ok(None)) => return,
            Ok(Err(refused)) => refused,
            Err(_) => ("node connection timed out".to_owned(), true),
        };

        let tries = self.refusals.lock().count(clock::instant(), remote.ip(), &reason, may_pass);
        if let Some(tries) = tries {
            // Finding: unreachable, if it is a member.
            tracing::warn!(%remote, reason, tries, "a node link was refused");
        }
        if is_validated && reason.starts_with(OTHER_AUTHORITY) {
            self.note_unknown_caller(remote);
        }
    }

    /// Authenticates the dialler: its hello, its certificate and the node table must agree. An
    /// error says why it is refused, and whether a restart may be the cause. `None` is a probe.
    async fn greet(
        &self,
        dialled: quinn::Incoming,
    ) -> Result<Option<(NodeId, ConnectionClass, Connection)>, (String, bool)> {
        let connection = dialled.await.map_err(|error| (reason(&error), true))?;
        let refuse = |reason: &'static str| {
            connection.close(VarInt::from_u32(1), reason.as_bytes());
            (reason.to_owned(), false)
        };
        let hung_up = |_| ("peer closed the connection".to_owned(), true);
        let mut stream = connection.accept_uni().await.map_err(hung_up)?;
        let mut said = [0; 3];
        let is_said = stream.read_exact(&mut said).await;
        if is_said == Err(ReadExactError::FinishedEarly(0)) {
            return Ok(None);
        }
        is_said.map_err(|_| ("peer sent no node id".to_owned(), true))?;
        let [low, high, bulk] = said;
        let node = NodeId(u16::from_le_bytes([low, high]));
        let lane = if bulk == 1 { ConnectionClass::Bulk } else { ConnectionClass::Main };
        if !is_certified(&connection, node) {
            return Err(refuse("its certificate is another node's"));
        }
        if !self.has_pinned_key(&connection, node) {
            return Err(refuse(OTHER_KEY));
        }

        // Before the table is asked: that of another cluster lacks the node anyway.
        let introduction = self.introduce(node, &connection).await.map_err(|why| (why, true))?;
        if !self.admits(&self.nodes.lock(), node) {
            return Err(refuse(NOT_A_MEMBER));
        }
        self.admit_process(node, &connection, introduction).await.map_err(|why| (why, false))?;
        Ok(Some((node, lane, connection)))
    }

    fn is_only_member(&self) -> bool {
        self.nodes.lock().keys().eq([&self.me])
    }

    /// A joining node replays memberships from before its own, which may lack today's leader. Until
    /// the table has this node, the certificate suffices.
    fn admits(&self, nodes: &BTreeMap<NodeId, String>, node: NodeId) -> bool {
        !nodes.contains_key(&self.me) || nodes.contains_key(&node)
    }

    /// Takes streams of a connection until it ends. The newest connection is the one used.
    async fn serve(self: Arc<Self>, node: NodeId, lane: ConnectionClass, connection: Connection) {
        self.connections.lock().insert((node, lane), connection.clone());
        if lane == ConnectionClass::Main {
            self.last_seen.lock().insert(node, canonical(connection.remote_address()));
            self.count(node, true);
        } else {
            connection.set_max_concurrent_bi_streams(BULK_STREAMS_MAX.into());
        }
        let (level, mut levels) = (negotiated_level(&connection), self.levels.subscribe());
        let mut pinned_keys = self.pinned_keys.subscribe();
        tokio::select! {
            biased;
            _ = pinned_keys.wait_for(|keys| !is_pinned(keys, &connection, node)) => {
                connection.close(VarInt::from_u32(1), OTHER_KEY.as_bytes());
            }
            _ = levels.wait_for(|levels| level < Some(*levels.start())) => {
                connection.close(VarInt::from_u32(3), b"the cluster's feature level has risen");
            }
            () = self.accept_streams(node, &connection) => {}
        }
        if lane == ConnectionClass::Main {
            self.count(node, false);
        }
    }

    async fn accept_streams(&self, node: NodeId, connection: &Connection) {
        while let Ok((writing, reading)) = connection.accept_bi().await {
            let stream = Stream { writing: Box::new(writing), reading: Box::new(reading) };
            if self.incoming.send((node, stream)).await.is_err() {
                break;
            }
        }
    }

    /// A connection began or ended.
    fn count(&self, node: NodeId, began: bool) {
        let mut lives = self.lives.lock();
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
        if !is_up {
            self.link_wanted.send_replace(());
        }
    }

    fn alive(&self, key: (NodeId, ConnectionClass)) -> Option<Connection> {
        let mut connections = self.connections.lock();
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
        let dialling = Arc::clone(self.dialling.lock().entry((node, lane)).or_default());
        let dialling = dialling.lock().await;
        if let Some(connection) = self.alive((node, lane)) {
            return Ok(connection);
        }
        let address = self.nodes.lock().get(&node).cloned();
        let address = address.ok_or(LinkError::UnknownNode(node))?;
        let unreachable = |reason: String| LinkError::Unreachable { node, reason };
        if let Some(reason) = self.troubles.lock().fresh(clock::instant(), node) {
            return Err(unreachable(reason));
        }
        let dialled = timeout(HELLO_TIMEOUT, self.dial(node, lane, &address)).await;
        let dialled = dialled.unwrap_or_else(|_| Err("no answer".to_owned()));
        let connection = dialled.map_err(|reason| {
            self.troubles.lock().note(clock::instant(), node, reason.clone());
            unreachable(reason)
        })?;
        self.connections.lock().insert((node, lane), connection.clone());
        drop(dialling);
        spawn::task(Arc::clone(self).serve_dialled(node, lane, connection.clone()));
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
        let was_refused = self.troubles.lock().is_refused(node);
        // It would count as a link for a moment each time it is refused again.
        let is_refused = was_refused && timeout(REFUSED_WITHIN, connection.closed()).await.is_ok();
        if !is_refused {
            Arc::clone(&self).serve(node, lane, connection.clone()).await;
        }
        let now = clock::instant();
        match connection.close_reason() {
            Some(error @ ConnectionError::ApplicationClosed(_)) if now < began + REFUSED_WITHIN => {
                let reason = self.reason_of_refusal(node, &error);
                self.troubles.lock().refused(now, node, reason);
            }
            Some(_) | None => self.troubles.lock().clear(node),
        }
    }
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
        self.links.connections.lock().retain(|(node, _), connection| {
            let stays = self.links.admits(&nodes, *node);
            if !stays {
                let connection = connection.clone();
                spawn::task(async move {
                    sleep(REMOVED_STAYS).await;
                    connection.close(VarInt::from_u32(2), b"removed");
                });
            }
            stays
        });
        self.links.processes.lock().retain(|node, _| self.links.admits(&nodes, *node));
        self.links.last_seen.lock().retain(|node, _| self.links.admits(&nodes, *node));
        self.links.dialled_at.lock().retain(|node, _| nodes.contains_key(node));
        *self.links.nodes.lock() = nodes;
        self.links.link_wanted.send_replace(());
    }

    fn require_level(&self, level: Level) {
        let links = &self.links;
        links.levels.send_if_modified(|levels| {
            if level <= *levels.start() || level > *levels.end() {
                return false;
            }
            *levels = level..=*levels.end();
            // This identity was accepted when the endpoint was made.
            if let Some(bound) = &mut *links.bound.lock()
                && let Ok(Configs { server, client, prober }) = configs(&bound.identity, levels)
            {
                bound.client = client;
                bound.prober = prober;
                bound.endpoint.set_server_config(Some(server));
            }
            true
        });
    }

    fn require_cluster(&self, cluster: ClusterId) {
        self.links.introduction.lock().cluster = Some(cluster);
    }

    fn conflicts(&self) -> Vec<LinkConflict> {
        self.links.conflicts.lock().current(clock::instant())
    }

    fn peers(&self) -> watch::Receiver<Peers> {
        self.links.up.subscribe()
    }

    fn last_error(&self, node: NodeId) -> Option<String> {
        self.links.troubles.lock().last(node)
    }

    fn remote_ip(&self, node: NodeId) -> Option<IpAddr> {
        Some(self.links.remote_address(node)?.ip())
    }

    fn round_trip(&self, node: NodeId) -> Option<Duration> {
        Some(self.links.alive((node, ConnectionClass::Main))?.rtt())
    }

    fn close(&self) -> BoxFuture<'_, ()> {
        Box::pin(async move {
            let bound = self.links.bound.lock().take();
            self.links.stop_watching();
            self.links.connections.lock().clear();
            self.links.processes.lock().clear();
            if let Some(Bound { endpoint, .. }) = bound {
                endpoint.close(VarInt::from_u32(0), b"stopping");
                endpoint.wait_idle().await;
            }
        })
    }
}
