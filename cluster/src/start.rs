//! Node startup: opens the stores, connects the links, and starts raft and its tasks.

use std::{
    collections::BTreeMap,
    io,
    net::SocketAddr,
    path::PathBuf,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
    time::Duration,
};

use futures_util::future::BoxFuture;
use openraft::{async_runtime::watch::WatchReceiver, vote::RaftLeaderId};
use proto::id::NodeId;
use tokio::{
    sync::{Mutex, mpsc, watch},
    task::JoinSet,
    time::{MissedTickBehavior, interval},
};

use crate::{
    LogEvents, StateMachine, clock,
    error::{StartError, error_chain},
    handle::{ClusterHandle, ClusterInner, ClusterTasks},
    link::{
        Connect, Incoming, Transport, channel::Channels, memory::MemoryNetwork, pki::Identity,
        quic::QuicTransport,
    },
    log::{self, Log},
    log_time::ClusterClock,
    member::{Member, Role},
    membership::{self, MembershipManager},
    owner,
    pending_proposals::{Leadership, PendingProposals, WEIGHT_MAX},
    proposer::Proposer,
    raft::{
        self, Raft, Timing,
        log_store::LogStore,
        machine::{self, ApplierParts, MachineHost},
        network::Network,
        serve::Server,
        snapshot::{Header, Snapshots},
    },
    report,
    rpc::{RpcClient, node_id},
    store::{self, Flusher, Store},
    watches::{self, ClusterWatches},
};

/// Maximum number of queued event batches; beyond it the apply thread blocks.
const EVENTS_MAX: usize = 256;
/// How often the log's size is looked at.
const KEEP_EVERY: Duration = Duration::from_secs(1);
/// How often it is looked whether consensus still runs.
const LOOK_EVERY: Duration = Duration::from_millis(50);

/// Where a new node comes from. A node with data goes on with what it has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Start {
    /// It is the first of a new cluster.
    Bootstrap,
    /// It waits until a cluster adds it.
    Join,
}

/// How nodes reach each other.
#[derive(Clone)]
pub enum LinkConfig {
    /// Not at all: a single node.
    Alone,
    /// Over QUIC.
    Quic {
        /// Where to listen.
        listen: SocketAddr,
        /// The node's TLS identity.
        identity: Box<Identity>,
    },
    /// In memory, for tests.
    Memory(MemoryNetwork),
    /// By other means, for simulations.
    Through(Arc<dyn Connect>),
}

/// A node's configuration.
#[derive(Clone)]
pub struct Config {
    /// This node's id. Never given out twice in a cluster.
    pub node: NodeId,
    /// Its data.
    pub dir: PathBuf,
    /// Where others find it; used when it is the first.
    pub member: Member,
    /// Where it comes from.
    pub start: Start,
    /// How nodes reach each other.
    pub link: LinkConfig,
    /// How quickly a dead leader is replaced.
    pub timing: Timing,
    /// A command without an outcome by then is refused or unknown.
    pub propose_timeout: Duration,
    /// A snapshot is taken when the log has grown by this.
    pub snapshot_after_bytes: u64,
    /// Sizes of the log.
    pub log: log::Options,
    /// Sizes of the store.
    pub store: store::Options,
}

impl Config {
    /// A single node with the usual sizes.
    #[must_use]
    pub fn alone(node: NodeId, dir: PathBuf) -> Self {
        Self {
            node,
            dir,
            member: Member::default(),
            start: Start::Bootstrap,
            link: LinkConfig::Alone,
            timing: Timing::default(),
            propose_timeout: Duration::from_secs(5),
            snapshot_after_bytes: 1 << 30,
            log: log::Options::default(),
            store: store::Options::default(),
        }
    }
}

/// What is open on disk.
struct OpenStores {
    log: Log,
    store: Store,
    snapshots: Snapshots,
    /// The rows are rebuilt.
    is_remade: bool,
}

fn open(config: &Config) -> Result<OpenStores, StartError> {
    // The log's lock keeps a second process out of everything.
    let log = Log::open(&config.dir.join("log"), config.log)?;
    let (store, damage) = Store::open(&config.dir.join("store"), config.store)?;
    if let Some(damage) = damage {
        tracing::warn!(%damage, "row store quarantined");
    }
    let header = store.read(machine::header)?;
    owner::claim(&config.dir, config.node, only_member(&header))?;
    let snapshots = Snapshots::open(&config.dir.join("snapshot"))?;
    // A node that died after it took a snapshot's rows and before it kept the file: consensus will
    // begin the log behind these rows, so there must be a snapshot that reaches as far.
    let applied = header.last.map(|last| last.index);
    let known = log.bounds().1.map(|last| last.index).max(*snapshots.subscribe().borrow());
    if applied > known {
        snapshots.build(&store)?;
    }
    let is_remade = applied.is_none() && known.is_some();
    if is_remade {
        tracing::info!(
            entries = known,
            "row store is empty; rebuilding it from snapshot and log before serving"
        );
    }
    Ok(OpenStores { log, store, snapshots, is_remade })
}

fn only_member(header: &Header) -> Option<NodeId> {
    let mut members = header.membership.nodes().map(|(node, _)| node_id(*node));
    members.next().filter(|_| members.next().is_none())
}

fn connect(config: &Config) -> Result<(Arc<dyn Transport>, Incoming), StartError> {
    Ok(match &config.link {
        LinkConfig::Alone => {
            let (transport, incoming) = MemoryNetwork::default().connect(config.node);
            (Arc::new(transport), incoming)
        }
        LinkConfig::Memory(network) => {
            let (transport, incoming) = network.connect(config.node);
            (Arc::new(transport), incoming)
        }
        LinkConfig::Through(means) => means.connect(config.node),
        LinkConfig::Quic { listen, identity } => {
            let (transport, incoming) = QuicTransport::listen(config.node, *listen, identity)?;
            (Arc::new(transport), incoming)
        }
    })
}

async fn open_off_the_reactor(config: Config) -> Result<OpenStores, StartError> {
    tokio::task::spawn_blocking(move || open(&config)).await.map_err(io::Error::other)?
}

fn start_flusher(store: &Store, failed: watch::Sender<bool>) -> io::Result<Flusher> {
    store.start_flusher(move |error| {
        let error = error_chain(&error);
        tracing::error!(error, "row store write failed; stopping the node");
        failed.send_replace(true);
    })
}

/// Reads the log and brings the machine to what was committed; nothing runs yet.
///
/// The future is boxed because the body of an `async fn` is compiled where it is awaited: all of
/// openraft would be compiled again in every crate that calls [`start`].
fn build_raft(
    config: &Config,
    links: &Arc<RpcClient>,
    log: &Log,
    host: MachineHost,
) -> BoxFuture<'static, Result<Raft, StartError>> {
    let id = u64::from(config.node.0);
    let network = Network { links: Arc::clone(links) };
    let (timing, log) = (config.timing, LogStore::new(log.clone()));
    Box::pin(async move { Ok(Raft::build(id, raft::config(timing)?, network, log, host).await?) })
}

/// Starts a node. Entries that were committed before and are replayed now are not shown as events:
/// read the state.
///
/// # Errors
/// [`StartError`].
pub async fn start<M: StateMachine>(
    config: Config,
    machine: M,
) -> Result<(ClusterHandle, LogEvents<M::Outcome>), StartError> {
    let OpenStores { log, store, snapshots, is_remade } =
        open_off_the_reactor(config.clone()).await?;
    let (transport, incoming) = connect(&config)?;
    let links = Arc::new(RpcClient { transport });
    let channels = Arc::new(Channels::new(Arc::clone(&links)));
    let pending = Arc::new(PendingProposals::new(config.node.0, clock::incarnation()));
    let (events, received) = mpsc::channel(EVENTS_MAX);
    let (applied, applied_seen) = watch::channel(None);
    let (failed, failed_seen) = watch::channel(false);
    let live = Arc::new(AtomicBool::new(false));
    let surroundings = ApplierParts {
        store: store.clone(),
        snapshots: snapshots.clone(),
        pending: Arc::clone(&pending),
        events: events.clone(),
        applied,
        live: Arc::clone(&live),
    };
    let started = tokio::task::spawn_blocking(move || machine::start(machine, surroundings));
    let (host, applier) = started.await.map_err(io::Error::other)??;
    let flusher = start_flusher(&store, failed.clone())?;
    let raft = build_raft(&config, &links, &log, host).await?;
    if is_remade {
        tracing::info!("row store rebuilt");
    }
    live.store(true, Ordering::Release);
    raft.run();
    let (proposals, queue) = mpsc::channel(WEIGHT_MAX);
    let mut tasks = JoinSet::new();
    let seen = observe(&mut tasks, (&raft, &links), &config, (applied_seen, failed_seen));
    let leader = seen.leader.clone();
    let (pending_here, links_here) = (Arc::clone(&pending), Arc::clone(&links));
    let proposer = Proposer { queue, pending: pending_here, links: links_here, leader, events };
    tasks.spawn(proposer.run());
    let clock = Arc::new(ClusterClock::new());
    let administrator = MembershipManager::new(raft.clone(), store.clone());
    let server = Server {
        raft: raft.clone(),
        snapshots: snapshots.clone(),
        channels: Arc::clone(&channels),
        administrator: administrator.clone(),
        received: Arc::default(),
        clock: Arc::clone(&clock),
    };
    spawn_maintenance(&mut tasks, &raft, &log, &config, failed);
    spawn_server(&mut tasks, server, incoming, &links, config.node);
    let shared = ClusterInner {
        node: config.node,
        raft,
        log,
        store,
        links,
        channels,
        pending,
        propose_timeout: config.propose_timeout,
        seen,
        administrator,
        snapshots,
        stopping: AtomicBool::new(false),
        running: Mutex::new(Some(ClusterTasks { tasks, applier, flusher })),
        clock,
    };
    let handle = ClusterHandle { shared: Arc::new(shared), proposals };
    begin(&handle, &config).await?;
    Ok((handle, LogEvents::new(received)))
}

/// Starts log compaction, and the task that reports a failure of raft.
fn spawn_maintenance(
    tasks: &mut JoinSet<()>,
    raft: &Raft,
    log: &Log,
    config: &Config,
    failed: watch::Sender<bool>,
) {
    tasks.spawn(watch_for_failure(raft.clone(), failed));
    tasks.spawn(run_compaction(raft.clone(), log.clone(), config.snapshot_after_bytes));
}

/// Starts the tasks that talk to other nodes: requests, channels, membership and clock.
fn spawn_server(
    tasks: &mut JoinSet<()>,
    server: Server,
    incoming: Incoming,
    links: &Arc<RpcClient>,
    node: NodeId,
) {
    tasks.spawn(Arc::clone(&server.channels).follow(links.transport.peers()));
    tasks.spawn(server.administrator.clone().finish_changes());
    let (clock, raft) = (Arc::clone(&server.clock), server.raft.clone());
    tasks.spawn(clock.run_sync(node.0.into(), raft, Arc::clone(links)));
    tasks.spawn(server.run(incoming));
}

/// Starts the tasks that track and log leadership.
fn observe(
    tasks: &mut JoinSet<()>,
    (raft, links): (&Raft, &Arc<RpcClient>),
    config: &Config,
    (applied, failed): (watch::Receiver<Option<u64>>, watch::Receiver<bool>),
) -> ClusterWatches {
    let (leader_out, leader) = watch::channel(None);
    let (confirmed_out, confirmed) = watch::channel(None);
    let leader_changes = Arc::new(AtomicU64::new(0));
    let changes = Arc::clone(&leader_changes);
    let (raft, links) = (raft.clone(), Arc::clone(links));
    tasks.spawn(follow(raft.clone(), Arc::clone(&links), leader_out, changes));
    let me = u64::from(config.node.0);
    tasks.spawn(watches::confirm(me, Arc::clone(&links), leader.clone(), confirmed_out));
    tasks.spawn(report::run(
        (config.node, config.dir.clone()),
        raft,
        links,
        leader.clone(),
        confirmed.clone(),
    ));
    ClusterWatches { applied, leader, confirmed, failed, leader_changes }
}

/// A first node makes its cluster; a node that is the only voter leads at once.
async fn begin(handle: &ClusterHandle, config: &Config) -> Result<(), StartError> {
    let raft = &handle.shared.raft;
    let id = u64::from(config.node.0);
    if raft.is_initialized().await? {
        let voters: Vec<u64> = raft.voter_ids().collect();
        if voters != [id] {
            return Ok(());
        }
        raft.trigger().elect(false).await?;
    } else if config.start == Start::Bootstrap {
        let members = BTreeMap::from([(id, config.member.clone())]);
        raft.initialize(members).await.map_err(|error| StartError::Bootstrap(error.to_string()))?;
    } else {
        return Ok(());
    }
    handle.linearizable().await.map_err(|_| StartError::NoLeader)?;
    announce_address(handle, config).await;
    Ok(())
}

/// The only voter says where it is found: it may have been a node by itself until now, without
/// links and without an address, and those who join must reach it.
async fn announce_address(handle: &ClusterHandle, config: &Config) {
    let member = config.member.clone();
    let status = handle.status();
    let known = status.nodes.get(&config.node).map(|(known, _)| known);
    if member.address.is_empty() || known == Some(&member) {
        return;
    }
    if let Err(error) = handle.add(config.node, member, Role::Voter).await {
        tracing::warn!(%error, "this node's address could not be changed");
    }
}

/// Passes membership changes to the transport, and publishes leader changes.
async fn follow(
    raft: Raft,
    links: Arc<RpcClient>,
    leader: watch::Sender<Option<Leadership>>,
    changes: Arc<AtomicU64>,
) {
    let mut metrics = raft.server_metrics();
    let mut last = None;
    loop {
        let (leadership, nodes) = {
            let metrics = metrics.borrow_watched();
            let leader = metrics.vote.leader_id();
            let leadership = Leadership { term: leader.term(), node: *leader.node_id() };
            let leads = metrics.vote.is_committed() && metrics.current_leader.is_some();
            (leads.then_some(leadership), membership::nodes(&metrics.membership_config))
        };
        links.transport.set_nodes(membership::addresses(&nodes));
        if leadership.is_some() && leadership != last {
            // The first one that is known is no change.
            changes.fetch_add(u64::from(last.is_some()), Ordering::Relaxed);
            last = leadership;
        }
        leader.send_if_modified(|known| {
            let changed = *known != leadership;
            *known = leadership;
            changed
        });
        if metrics.changed().await.is_err() {
            return;
        }
    }
}

/// Detects that raft has stopped. Polls, because raft publishes its metrics at every step and each
/// would wake a thread.
async fn watch_for_failure(raft: Raft, failed: watch::Sender<bool>) {
    let metrics = raft.metrics();
    let mut ticks = interval(LOOK_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let error = loop {
        ticks.tick().await;
        if let Err(error) = &metrics.borrow_watched().running_state {
            break error.clone();
        }
    };
    if !matches!(error, openraft::errors::Fatal::Stopped) {
        tracing::error!(%error, "consensus has failed; the node must stop");
        failed.send_replace(true);
    }
}

/// Takes a snapshot when the log has grown, and has a log at rest say how far it is committed.
async fn run_compaction(raft: Raft, log: Log, after_bytes: u64) {
    let mut ticks = interval(KEEP_EVERY);
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let held = log.disk_bytes();
    let mut until = after_bytes.saturating_sub(held);
    let mut noted = None;
    loop {
        ticks.tick().await;
        let committed = log.committed();
        if committed != noted {
            noted = committed;
            log.write_committed();
        }
        let written = log.stats().bytes;
        if written >= until {
            until = written.saturating_add(after_bytes);
            if raft.trigger().snapshot().await.is_err() {
                return;
            }
        }
    }
}
