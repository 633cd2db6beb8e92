//! Node startup: opens the data folder, connects the links, and starts raft and its tasks.

use std::{
    collections::BTreeMap,
    io,
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering},
    },
};

use cluster_mesh::{Incoming, Mesh, QuicTransport, RpcClient, Transport};
use futures_util::future::BoxFuture;
use openraft::{async_runtime::watch::WatchReceiver, vote::RaftLeaderId};
use platform_runtime::spawn;
use proto::level::Level;
use tokio::sync::{Mutex, mpsc, watch};

use crate::{
    Event, LogEvents, StateMachine,
    addresses::AddressTracker,
    clock,
    compaction::Compaction,
    condition::{NodeCondition, fault::DataFault, recovery::Recovery},
    config::{Config, LinkConfig, Start},
    distance::Distances,
    election::Elections,
    error::{StartError, error_chain},
    group_commit::GroupCommit,
    handle::{ClusterHandle, ClusterInner, ClusterTasks, close_log},
    histories::Histories,
    integrity::{
        checkup::Checkups,
        disk,
        folder::{self, OpenFolder},
        upkeep::Upkeep,
    },
    level::LocalLevel,
    log_time::ClusterClock,
    maintenance,
    member::Role,
    membership::{self, MembershipManager},
    pending_proposals::{Leadership, PendingProposals, WEIGHT_MAX},
    proposer::Proposer,
    raft::{
        self, Raft,
        log_store::LogStore,
        machine::{self, ApplierParts, MachineHost},
        network::{Network, ServerMetrics},
    },
    report,
    server::Server,
    store::{Flusher, Store},
    upgrade::Upgrader,
    vital_tasks::VitalTasks,
    watches::{self, CatchUp, ClusterWatches},
};

/// Maximum number of queued event batches; beyond it the apply thread blocks.
const EVENTS_MAX: usize = 256;

/// Releases the locks after a failed start. Dropping would leave that to the log's thread.
async fn close(folder: OpenFolder) {
    folder.store.close();
    let _failed = close_log(&folder.log).await;
}

/// A transport, the same as QUIC if it is that, and its incoming streams.
type Connected = (Arc<dyn Transport>, Option<Arc<QuicTransport>>, Incoming);

fn connect(config: &Config, level: Level) -> Result<Connected, StartError> {
    let levels = level.max(config.level.floor)..=config.level.highest;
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

/// Gives the links the keys that the rows have now. Rows that cannot be read stop the node anyway.
fn pin_keys(config: &Config, folder: &OpenFolder, quic: Option<&QuicTransport>) {
    if let Some(quic) = quic
        && let Ok(keys) = folder.store.read(config.pinned_keys)
    {
        quic.pin_keys(keys);
    }
}

async fn open_off_the_reactor(config: Config) -> Result<OpenFolder, StartError> {
    spawn::blocking(move || folder::open(&config)).await.map_err(io::Error::other)?
}

fn start_flusher(store: &Store, failed: watch::Sender<bool>) -> io::Result<Flusher> {
    store.start_flusher(move |error| {
        let error = error_chain(&error);
        // No finding: the node stops.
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
    network: Network,
    log: LogStore,
    host: MachineHost,
) -> BoxFuture<'static, Result<Raft, StartError>> {
    let id = u64::from(config.node.0);
    let metrics = Arc::clone(&network.metrics);
    Box::pin(async move {
        let raft = Raft::build(id, raft::config()?, network, log, host).await?;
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
    let folder = open_off_the_reactor(config.clone()).await?;
    let (transport, quic, incoming) = match connect(&config, folder.level) {
        Ok(connected) => connected,
        Err(error) => {
            close(folder).await;
            return Err(error);
        }
    };
    pin_keys(&config, &folder, quic.as_deref());
    let mesh = Mesh::new(config.node, Arc::clone(&transport));
    let (events, received) = mpsc::channel(EVENTS_MAX);
    let (parts, clock) = applier_parts(&config, &folder, transport, events);
    let (level, pending) = (Arc::clone(&parts.level), Arc::clone(&parts.pending));
    let condition = Arc::clone(&parts.condition);
    let (events, applied) = (parts.events.clone(), parts.applied.subscribe());
    let explained = |error: StartError| level.incompatible().map_or(error, StartError::from);

    let (raft, mut running) = match replay(&config, &folder, &mesh, machine, parts).await {
        Ok(replayed) => replayed,
        Err(error) => {
            mesh.close().await;
            close(folder).await;
            return Err(explained(error));
        }
    };
    pin_keys(&config, &folder, quic.as_deref());

    let (proposals, queue) = mpsc::channel(WEIGHT_MAX);
    let (tasks, links) = (&mut running.tasks, mesh.rpc());
    let progress = (applied.clone(), level.failed.subscribe());
    let seen = observe(tasks, (&raft, &links), &config, progress, &condition);
    let leader = seen.leader.clone();
    tasks.spawn(Proposer { queue, pending: Arc::clone(&pending), links, leader, events }.run());
    let upkeep = spawn_upkeep(tasks, &config, &raft, &folder, &mesh, (condition, applied)).await;
    let server = spawn_server(tasks, &config, &upkeep, &mesh, &level, clock, incoming);
    track_addresses(tasks, &server, quic.clone());
    let shared = ClusterInner {
        node: config.node,
        raft,
        log: folder.log,
        store: folder.store,
        links: mesh.rpc(),
        mesh,
        quic,
        addresses: Arc::clone(&server.addresses),
        upgrader: Arc::clone(&server.upgrader),
        pending,
        propose_timeout: config.propose_timeout,
        seen,
        administrator: server.administrator.clone(),
        snapshots: folder.snapshots,
        stopping: AtomicBool::new(false),
        running: Mutex::new(Some(running)),
        clock: Arc::clone(&server.clock),
        upkeep,
        checkups: Arc::clone(&server.checkups),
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

/// Makes what the applier shares with the rest of the node.
fn applier_parts<O>(
    config: &Config,
    folder: &OpenFolder,
    transport: Arc<dyn Transport>,
    events: mpsc::Sender<Vec<Event<O>>>,
) -> (ApplierParts<O>, Arc<ClusterClock>) {
    if let Some(cluster) = folder.cluster {
        transport.require_cluster(cluster);
    }
    let (dir, log) = (config.dir.clone(), folder.log.clone());
    let mut condition = NodeCondition::new(dir, log, Arc::clone(&transport), folder.marker);
    condition.was_discarded = folder.was_discarded;
    for what in folder.mended.iter().cloned() {
        condition.remember(DataFault::Mended { what });
    }

    let clock = Arc::new(ClusterClock::new(config.time));
    let follower = Arc::clone(&clock);
    let parts = ApplierParts {
        store: folder.store.clone(),
        snapshots: folder.snapshots.clone(),
        pending: Arc::new(PendingProposals::new(config.node.0, clock::incarnation())),
        events,
        applied: watch::Sender::new(None),
        live: Arc::default(),
        level: Arc::new(LocalLevel::new(config.level.clone(), config.dir.clone(), transport)),
        on_log_time: Box::new(move |at| follower.on_applied(at)),
        condition: Arc::new(condition),
    };
    (parts, clock)
}

async fn spawn_upgrader(handle: &ClusterHandle) {
    if let Some(running) = &mut *handle.shared.running.lock().await {
        running.tasks.spawn(Arc::clone(&handle.shared.upgrader).run());
    }
}

/// Starts the threads, applies what was committed, and lets raft run.
async fn replay<M: StateMachine>(
    config: &Config,
    folder: &OpenFolder,
    mesh: &Mesh,
    machine: M,
    parts: ApplierParts<M::Outcome>,
) -> Result<(Raft, ClusterTasks), StartError> {
    let (live, level) = (Arc::clone(&parts.live), Arc::clone(&parts.level));
    let condition = Arc::clone(&parts.condition);
    let time = config.time;
    let started = spawn::blocking(move || machine::start(time, machine, parts));
    let (host, applier) = started.await.map_err(io::Error::other)??;
    let flusher = start_flusher(&folder.store, level.failed.clone())?;
    let running = ClusterTasks { tasks: VitalTasks::new(level.failed.clone()), applier, flusher };
    let log = LogStore::new(level, Arc::clone(&condition));
    let (links, snapshots) = (mesh.rpc(), folder.snapshots.clone());
    let (metrics, timing) = (ServerMetrics::default(), config.timing);
    let network = Network { links, metrics, snapshots, condition, timing };
    let raft = match build_raft(config, network, log, host).await {
        Ok(raft) => raft,
        Err(error) => {
            running.stop(folder.store.clone(), true).await;
            return Err(error);
        }
    };
    if folder.is_remade {
        tracing::info!("row store rebuilt");
    }
    live.store(true, Ordering::Release);
    raft.run();
    Ok((raft, running))
}

/// Starts the tasks that keep the node's files sound and small.
async fn spawn_upkeep(
    tasks: &mut VitalTasks,
    config: &Config,
    raft: &Raft,
    OpenFolder { log, store, snapshots, .. }: &OpenFolder,
    mesh: &Mesh,
    (condition, applied): (Arc<NodeCondition>, watch::Receiver<Option<u64>>),
) -> Arc<Upkeep> {
    let upkeep = Arc::new(Upkeep {
        node: config.node,
        raft: raft.clone(),
        store: store.clone(),
        snapshots: snapshots.clone(),
        condition,
        applied,
        failed: tasks.failure(),
        turn: Mutex::default(),
    });
    // A node that starts on a full disk must know that before its first request.
    disk::note_room(&upkeep).await;
    tasks.spawn(disk::watch_room(Arc::clone(&upkeep)));
    tasks.spawn(disk::watch_syncs(Arc::clone(&upkeep)));
    tasks.spawn(Arc::clone(&upkeep).mend_when_found());

    let compaction = Compaction {
        raft: raft.clone(),
        log: log.clone(),
        snapshots: snapshots.clone(),
        mesh: mesh.clone(),
        upkeep: Arc::clone(&upkeep),
        after_bytes_min: config.snapshot_after_bytes,
    };
    tasks.spawn(compaction.run());
    tasks.spawn(maintenance::purge_skipped(raft.clone(), config.level.skip_commands.clone()));
    upkeep
}

/// Starts the tasks that talk to other nodes: requests, membership, checkups and clock.
fn spawn_server(
    tasks: &mut VitalTasks,
    config: &Config,
    upkeep: &Upkeep,
    mesh: &Mesh,
    level: &Arc<LocalLevel>,
    clock: Arc<ClusterClock>,
    incoming: Incoming,
) -> Arc<Server> {
    let Upkeep { raft, store, snapshots, condition, .. } = upkeep;
    let distances = Arc::new(Distances::new(config.timing));
    tasks.spawn(Arc::clone(&distances).run(mesh.clone(), raft.clone(), condition.ticks));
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
    let elections = Arc::new(Elections {
        raft: raft.clone(),
        mesh: mesh.clone(),
        condition: Arc::clone(condition),
        configured: config.timing,
    });
    tasks.spawn(Arc::clone(&elections).run());
    tasks.spawn(maintenance::watch_for_failure(raft.clone(), level.failed.clone()));
    let checkups = Arc::new(Checkups {
        raft: raft.clone(),
        mesh: mesh.clone(),
        level: Arc::clone(level),
        condition: Arc::clone(condition),
        histories: Histories::new(raft.clone(), mesh.clone(), Arc::clone(condition)),
    });
    tasks.spawn(Arc::clone(&checkups).run());
    tasks.spawn(disk::yield_while_sick(raft.clone(), Arc::clone(condition), administrator.clone()));
    tasks.spawn(administrator.clone().finish_changes(condition.ticks));
    tasks.spawn(administrator.clone().yield_if_unknown());
    tasks.spawn(Arc::clone(&clock).run_sync(raft.clone(), mesh.rpc()));
    let (group_commit, submissions) = GroupCommit::new(Arc::clone(&elections), Arc::clone(&clock));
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
        checkups,
        elections,
    });
    let serving = Arc::clone(&server);
    let handler = move |service, sender, receiver| serving.serve(service, sender, receiver);
    tasks.spawn(mesh.clone().serve(incoming, handler));
    server
}

/// Starts the tasks that follow members to new addresses. A simulated network has no addresses.
fn track_addresses(tasks: &mut VitalTasks, server: &Server, quic: Option<Arc<QuicTransport>>) {
    let Some(quic) = quic else { return };
    let tracker = AddressTracker {
        me: server.mesh.node(),
        book: Arc::clone(&server.addresses),
        quic,
        links: server.mesh.rpc(),
        administrator: server.administrator.clone(),
        ticks: server.checkups.condition.ticks,
    };
    tasks.spawn(tracker.clone().search());
    tasks.spawn(tracker.track());
}

/// Starts the tasks that track and log leadership.
fn observe(
    tasks: &mut VitalTasks,
    (raft, links): (&Raft, &Arc<RpcClient>),
    config: &Config,
    (applied, failed): (watch::Receiver<Option<u64>>, watch::Receiver<bool>),
    condition: &Arc<NodeCondition>,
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
        Arc::clone(condition),
    ));
    tasks.spawn(report::run(
        (config.node, config.dir.clone()),
        raft,
        links,
        leader.clone(),
        confirmed.clone(),
        condition.ticks,
    ));
    ClusterWatches { applied, leader, confirmed, catch_up, failed, leader_changes }
}

/// A first node makes its cluster; a node that is the only voter leads at once. Both raise the
/// level if they may.
async fn begin(handle: &ClusterHandle, config: &Config) -> Result<(), StartError> {
    let raft = &handle.shared.raft;
    let id = u64::from(config.node.0);
    // An empty folder is no reason to found a cluster if it was emptied to be filled again.
    if handle.shared.upkeep.condition.recovery() != Recovery::Done {
        return Ok(());
    }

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
        return upgrader.name_cluster().await.map_err(|_| StartError::NoLeader);
    }
    if is_founder {
        let first = if upgrader.local.is_held() { config.level.floor } else { highest };
        if first > handle.level() {
            upgrader
                .commit(first)
                .await
                .map_err(|error| StartError::Bootstrap(error.to_string()))?;
        }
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
        // Finding: addressWrong.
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
