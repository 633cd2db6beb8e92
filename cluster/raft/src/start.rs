//! Node startup: opens the stores, connects the links, and starts raft and its tasks.

use std::{
    collections::BTreeMap,
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use futures_util::future::BoxFuture;
use mesh::{Incoming, Mesh, QuicTransport, RpcClient, Transport};
use openraft::{async_runtime::watch::WatchReceiver, vote::RaftLeaderId};
use proto::{id::NodeId, level::Level};
use tokio::{
    sync::{Mutex, mpsc, watch},
    task::JoinSet,
};

use crate::{
    LogEvents, StateMachine,
    addresses::AddressTracker,
    clock,
    compaction::Compaction,
    config::{Config, LinkConfig, Start},
    distance::Distances,
    error::{StartError, error_chain},
    group_commit::GroupCommit,
    handle::{ClusterHandle, ClusterInner, ClusterTasks, close_log},
    level::{self, LevelRow, LocalLevel},
    log::Log,
    log_time::ClusterClock,
    maintenance,
    member::{Role, node_id},
    membership::{self, MembershipManager},
    owner,
    pending_proposals::{Leadership, PendingProposals, WEIGHT_MAX},
    proposer::Proposer,
    raft::{
        self, Raft,
        log_store::LogStore,
        machine::{self, ApplierParts, MachineHost},
        network::{Network, ServerMetrics},
        snapshot::{Header, Snapshots},
    },
    report,
    server::Server,
    single_node,
    store::{Flusher, Store},
    upgrade::Upgrader,
    watches::{self, CatchUp, ClusterWatches},
};

/// Maximum number of queued event batches; beyond it the apply thread blocks.
const EVENTS_MAX: usize = 256;

/// What is open on disk.
struct OpenStores {
    log: Log,
    store: Store,
    snapshots: Snapshots,
    /// The rows are rebuilt.
    is_remade: bool,
    /// The level of the rows.
    level: Level,
}

impl OpenStores {
    /// Releases the locks after a failed start. Dropping would leave that to the log's thread.
    async fn close(self) {
        self.store.close();
        let _failed = close_log(&self.log).await;
    }
}

fn open(config: &Config) -> Result<OpenStores, StartError> {
    // Before the log: recovery would cut off records that it does not know.
    level::check(level::marked(&config.dir)?, config.level.highest)?;
    // The log's lock keeps a second process out of everything.
    let log = Log::open_on(config.time, &config.dir.join("log"), config.log)?;
    open_rows(config, log.clone()).inspect_err(|_| drop(log.close_and_wait()))
}

fn open_rows(config: &Config, log: Log) -> Result<OpenStores, StartError> {
    let (store, damage) = Store::open(&config.dir.join("store"), config.store)?;
    if let Some(damage) = damage {
        tracing::warn!(%damage, "row store quarantined");
    }
    let level = store.read(LevelRow::read)?.level;
    level::check(level, config.level.highest)?;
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
    Ok(OpenStores { log, store, snapshots, is_remade, level })
}

fn only_member(header: &Header) -> Option<NodeId> {
    let mut members = header.membership.nodes().map(|(node, _)| node_id(*node));
    members.next().filter(|_| members.next().is_none())
}

/// A transport, the same as QUIC if it is that, and its incoming streams.
type Connected = (Arc<dyn Transport>, Option<Arc<QuicTransport>>, Incoming);

fn connect(config: &Config, level: Level) -> Result<Connected, StartError> {
    let levels = level..=config.level.highest;
    let (quic, incoming) = match &config.link {
        LinkConfig::Memory(network) => {
            let (transport, incoming) = network.connect(config.node);
            return Ok((Arc::new(transport), None, incoming));
        }
        LinkConfig::Through(means) => {
            let (transport, incoming) = means.connect(config.node);
            return Ok((transport, None, incoming));
        }
        LinkConfig::Alone => QuicTransport::unbound(config.node, levels),
        LinkConfig::Quic { listen, identity } => {
            QuicTransport::listen(config.node, *listen, identity, levels)?
        }
    };
    let quic = Arc::new(quic);
    Ok((quic.clone(), Some(quic), incoming))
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
    log: LogStore,
    host: MachineHost,
) -> BoxFuture<'static, Result<Raft, StartError>> {
    let id = u64::from(config.node.0);
    let metrics = ServerMetrics::default();
    let network = Network { links: Arc::clone(links), metrics: Arc::clone(&metrics) };
    let timing = config.timing;
    Box::pin(async move {
        let raft = Raft::build(id, raft::config(timing)?, network, log, host).await?;
        metrics.get_or_init(|| raft.server_metrics());
        Ok(raft)
    })
}

/// Starts a node. Entries that were committed before and are replayed now are not shown as events:
/// read the state.
///
/// # Errors
/// [`StartError`]. The folder can be opened again at once.
pub async fn start<M: StateMachine>(
    config: Config,
    machine: M,
) -> Result<(ClusterHandle, LogEvents<M::Outcome>), StartError> {
    let stores = open_off_the_reactor(config.clone()).await?;
    let (transport, quic, incoming) = match connect(&config, stores.level) {
        Ok(connected) => connected,
        Err(error) => {
            stores.close().await;
            return Err(error);
        }
    };
    let mesh = Mesh::new(config.node, Arc::clone(&transport));
    let level = Arc::new(LocalLevel::new(config.level.clone(), config.dir.clone(), transport));
    let explained = |error: StartError| level.incompatible().map_or(error, StartError::from);
    let pending = Arc::new(PendingProposals::new(config.node.0, clock::incarnation()));
    let (events, received) = mpsc::channel(EVENTS_MAX);
    let (applied, applied_seen) = watch::channel(None);
    let clock = Arc::new(ClusterClock::new(config.time));
    let parts = ApplierParts {
        store: stores.store.clone(),
        snapshots: stores.snapshots.clone(),
        pending: Arc::clone(&pending),
        events: events.clone(),
        applied,
        live: Arc::default(),
        level: Arc::clone(&level),
        clock: Arc::clone(&clock),
    };
    let (raft, mut running) = match replay(&config, &stores, &mesh, machine, parts).await {
        Ok(replayed) => replayed,
        Err(error) => {
            mesh.close().await;
            stores.close().await;
            return Err(explained(error));
        }
    };
    let (proposals, queue) = mpsc::channel(WEIGHT_MAX);
    let (tasks, links) = (&mut running.tasks, mesh.rpc());
    let seen = observe(tasks, (&raft, &links), &config, (applied_seen, level.failed.subscribe()));
    let leader = seen.leader.clone();
    tasks.spawn(Proposer { queue, pending: Arc::clone(&pending), links, leader, events }.run());
    let server = spawn_server(tasks, &config, &raft, &stores, &mesh, &level, clock, incoming);
    track_addresses(tasks, &server, quic.clone());
    let shared = ClusterInner {
        node: config.node,
        raft,
        log: stores.log,
        store: stores.store,
        links: mesh.rpc(),
        mesh,
        quic,
        addresses: Arc::clone(&server.addresses),
        upgrader: Arc::clone(&server.upgrader),
        pending,
        propose_timeout: config.propose_timeout,
        seen,
        administrator: server.administrator.clone(),
        snapshots: stores.snapshots,
        stopping: AtomicBool::new(false),
        running: Mutex::new(Some(running)),
        clock: Arc::clone(&server.clock),
    };
    let handle = ClusterHandle { shared: Arc::new(shared), proposals };
    if let Err(error) = begin(&handle, &config).await {
        drop(received);
        let _failed = handle.shutdown().await;
        return Err(explained(error));
    }
    spawn_upgrader(&handle).await;
    Ok((handle, LogEvents::new(received)))
}

async fn spawn_upgrader(handle: &ClusterHandle) {
    if let Some(running) = &mut *handle.shared.running.lock().await {
        running.tasks.spawn(Arc::clone(&handle.shared.upgrader).run());
    }
}

/// Starts the threads, applies what was committed, and lets raft run.
async fn replay<M: StateMachine>(
    config: &Config,
    stores: &OpenStores,
    mesh: &Mesh,
    machine: M,
    parts: ApplierParts<M::Outcome>,
) -> Result<(Raft, ClusterTasks), StartError> {
    let (live, level) = (Arc::clone(&parts.live), Arc::clone(&parts.level));
    let time = config.time;
    let started = tokio::task::spawn_blocking(move || machine::start(time, machine, parts));
    let (host, applier) = started.await.map_err(io::Error::other)??;
    let flusher = start_flusher(&stores.store, level.failed.clone())?;
    let running = ClusterTasks { tasks: JoinSet::new(), applier, flusher };
    let log = LogStore::new(stores.log.clone(), level);
    let raft = match build_raft(config, &mesh.rpc(), log, host).await {
        Ok(raft) => raft,
        Err(error) => {
            running.stop(stores.store.clone(), true).await;
            return Err(error);
        }
    };
    if stores.is_remade {
        tracing::info!("row store rebuilt");
    }
    live.store(true, Ordering::Release);
    raft.run();
    Ok((raft, running))
}

/// Lists the current members but this node, voters first.
fn other_members(me: NodeId, raft: Raft) -> impl Fn() -> Vec<NodeId> {
    move || {
        let nodes = membership::nodes(&raft.server_metrics().borrow_watched().membership_config);
        let mut others: Vec<_> = nodes.into_iter().filter(|(node, _)| *node != me).collect();
        others.sort_by_key(|(_, (_, role))| *role == Role::Learner);
        others.into_iter().map(|(node, _)| node).collect()
    }
}

/// Starts maintenance, and the tasks that talk to other nodes: requests, membership and clock.
fn spawn_server(
    tasks: &mut JoinSet<()>,
    config: &Config,
    raft: &Raft,
    OpenStores { log, store, snapshots, .. }: &OpenStores,
    mesh: &Mesh,
    level: &Arc<LocalLevel>,
    clock: Arc<ClusterClock>,
    incoming: Incoming,
) -> Arc<Server> {
    let distances = Arc::new(Distances::new(config.timing));
    tasks.spawn(Arc::clone(&distances).run(mesh.clone(), raft.clone()));
    let administrator = MembershipManager::new(
        raft.clone(),
        store.clone(),
        mesh.rpc(),
        Arc::clone(level),
        distances,
    );
    let upgrader = Arc::new(Upgrader::new(
        Arc::clone(level),
        raft.clone(),
        store.clone(),
        mesh.clone(),
        administrator.clone(),
        Arc::clone(&clock),
    ));
    tasks.spawn(single_node::switch_tick(raft.clone()));
    tasks.spawn(maintenance::watch_for_failure(raft.clone(), level.failed.clone()));
    let compaction = Compaction {
        raft: raft.clone(),
        log: log.clone(),
        snapshots: snapshots.clone(),
        mesh: mesh.clone(),
        after_bytes_min: config.snapshot_after_bytes,
    };
    tasks.spawn(compaction.run());
    tasks.spawn(maintenance::purge_skipped(raft.clone(), config.level.skip_commands.clone()));
    tasks.spawn(administrator.clone().finish_changes());
    tasks.spawn(administrator.clone().yield_if_unknown());
    tasks.spawn(Arc::clone(&clock).run_sync(other_members(config.node, raft.clone()), mesh.rpc()));
    let (group_commit, submissions) = GroupCommit::new(raft.clone(), Arc::clone(&clock));
    tasks.spawn(group_commit.run());
    let server = Arc::new(Server {
        raft: raft.clone(),
        submissions,
        snapshots: snapshots.clone(),
        upgrader,
        administrator,
        received: AtomicU64::new(0),
        clock,
        mesh: mesh.clone(),
        addresses: Arc::default(),
    });
    let serving = Arc::clone(&server);
    let handler = move |service, sender, receiver| serving.serve(service, sender, receiver);
    tasks.spawn(mesh.clone().serve(incoming, handler));
    server
}

/// Starts the tasks that follow members to new addresses. A simulated network has no addresses.
fn track_addresses(tasks: &mut JoinSet<()>, server: &Server, quic: Option<Arc<QuicTransport>>) {
    let Some(quic) = quic else { return };
    let tracker = AddressTracker {
        me: server.mesh.node(),
        book: Arc::clone(&server.addresses),
        quic,
        links: server.mesh.rpc(),
        administrator: server.administrator.clone(),
    };
    tasks.spawn(tracker.clone().search());
    tasks.spawn(tracker.track());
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
    let (catch_up_out, catch_up) = watch::channel(CatchUp::default());
    tasks.spawn(watches::confirm(
        me,
        raft.clone(),
        Arc::clone(&links),
        leader.clone(),
        confirmed_out,
        catch_up_out,
    ));
    tasks.spawn(report::run(
        (config.node, config.dir.clone()),
        raft,
        links,
        leader.clone(),
        confirmed.clone(),
    ));
    ClusterWatches { applied, leader, confirmed, catch_up, failed, leader_changes }
}

/// A first node makes its cluster; a node that is the only voter leads at once. Both raise the
/// level if they may.
async fn begin(handle: &ClusterHandle, config: &Config) -> Result<(), StartError> {
    let raft = &handle.shared.raft;
    let id = u64::from(config.node.0);
    let is_founder = !raft.is_initialized().await?;
    if !is_founder {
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
    let mut failed = handle.failed();
    tokio::select! {
        led = handle.linearizable() => led.map_err(|_| StartError::NoLeader)?,
        _ = failed.wait_for(|failed| *failed) => return Err(StartError::NoLeader),
    }
    announce_address(handle, config).await;
    let (upgrader, highest) = (&handle.shared.upgrader, config.level.highest);
    if handle.level() >= highest {
        return Ok(());
    }
    if is_founder && !upgrader.local.is_held() {
        upgrader.commit(highest).await.map_err(|error| StartError::Bootstrap(error.to_string()))?;
    } else if upgrader.raise(config.level.raise_after).await.is_err() {
        tracing::info!(level = %handle.level(), reason = upgrader.obstacle(), "the feature level stays");
    }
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
