//! The replicated log of this node: raft from `cluster-raft` below, the typed client above.

use std::{
    collections::BTreeSet,
    net::IpAddr,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use cluster_admin::join::{JoinService, Local};
use cluster_log::{Dispatcher, Log, LogClient, LogEvent, Outcome, Replica};
use cluster_raft::{ClusterHandle, Event, Member, ProposeError, Start, StateMachine, Unreadable};
use futures_util::future::BoxFuture;
use im_search::{Feed, Index};
use platform_runtime::{conditions::Condition, spawn};
use proto::{
    cluster::ClusterIdentity,
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    level::Level,
    store::{Batch, View},
    time::LogTime,
};
use tokio::{task::JoinHandle, time::Instant};

use crate::{config::Config, host::SimulatedCluster};

/// A refused client that may try again waits this long.
const RETRY_AFTER: Duration = Duration::from_millis(500);
/// How often a node without peers looks whether its cluster has grown.
const MEMBERS_LOOK_EVERY: Duration = Duration::from_secs(2);

/// A log that runs.
pub(crate) struct StartedLog {
    pub(crate) cluster: ClusterHandle,
    pub(crate) log: LogClient,
    pub(crate) join: JoinService,
    /// The task that hands the log's events to their submitters and subscribers.
    pub(crate) dispatcher: JoinHandle<()>,
    /// Whether the node began with the data of a cluster that had not reached the floor.
    pub(crate) has_old_data: bool,
}

/// Starts the log. A new node with peers first waits until it has joined or founded a cluster.
///
/// # Errors
/// The data directory is in use, damaged, of another node or of a later program; a port is
/// taken; the cluster refuses the token; or a node without data finds signs of its cluster.
pub(crate) async fn start(
    config: &Config,
    addresses: &[IpAddr],
    index: &Index,
    simulation: Option<SimulatedCluster>,
) -> anyhow::Result<StartedLog> {
    let local = local(config, addresses);
    let feed = (!config.chat.search_index_disabled).then(|| index.feed());
    let is_new = !cluster_raft::has_data(&local.dir)?;
    let accepts_lost_log = config.accepts_lost_log;
    let storage = config.store_settings()?;
    let mut config =
        cluster_raft::Config { accepts_lost_log, ..cluster_admin::join::prepare(&local).await? };
    if let Some(simulation) = &simulation {
        simulation.adapt(&mut config);
    }

    match config.start {
        Start::Bootstrap if is_new => {
            refuse_founding_on_stored_files(&storage).await?;
            if simulation.is_none() {
                cluster_admin::join::refuse_founding_if_called(&local).await?;
            }
        }
        Start::Join if is_new => cluster_admin::join::forget_calls(&local)?,
        Start::Bootstrap | Start::Join => {}
    }

    let replica = Replica::new(state_registry::DOMAINS);
    let dispatcher = Dispatcher::of(&replica);
    let (cluster, mut events) = cluster_raft::start(config, Domains { replica, feed }).await?;
    let log = LogClient::new(Arc::new(RaftLog(cluster.clone())), Arc::clone(&dispatcher));
    let dispatcher = spawn::task(async move {
        while let Some(round) = events.next_batch().await {
            dispatcher.dispatch(round.into_iter().map(log_event));
        }
        dispatcher.close();
    });
    if local.settings.lacks_peers() && cluster.quic().is_some() {
        spawn::task(report_missing_peers(cluster.clone()));
    }
    // A node that still waits to be added has a folder, but no data of a cluster.
    let has_old_data = !is_new && cluster.is_below_floor() && !cluster.members().is_empty();
    let join = JoinService::start(local, is_new, cluster.clone(), log.clone()).await?;
    Ok(StartedLog { cluster, log, join, dispatcher, has_old_data })
}

/// A node that has lost its log must not serve an empty cluster in the place of its own.
async fn refuse_founding_on_stored_files(storage: &cluster_store::Settings) -> anyhow::Result<()> {
    let Some(stamp) = cluster_store::find_stamp(storage).await else { return Ok(()) };
    anyhow::bail!(
        "this node has no data, but {stamp} shows that a cluster keeps its files there, so it founds no other. Mount its data folder, let it join, or restore a backup. If it is meant to be a new cluster, give it an empty folder for its files"
    )
}

/// Raises [`PEERS_MISSING`] whenever the cluster has another member.
async fn report_missing_peers(cluster: ClusterHandle) {
    let node = cluster.node();
    let text = "Without cluster.peers, it could not rejoin if it lost its data";
    loop {
        let has_others = cluster.members().iter().any(|member| *member != node);
        PEERS_MISSING.set("", has_others.then_some(text));
        tokio::time::sleep_until(cluster.next_tick(MEMBERS_LOOK_EVERY)).await;
    }
}

/// This node before it has an id. `addresses` are those of its media.
pub(crate) fn local(config: &Config, addresses: &[IpAddr]) -> Local {
    Local {
        settings: config.cluster.clone(),
        dir: directory(&config.data),
        mesh: config.links(),
        http: config.http(),
        machine_ip: crate::addresses::for_mesh(config, addresses),
        level: config.level_options(),
    }
}

/// The directory of the log within the node's.
pub(crate) fn directory(data: &Path) -> PathBuf {
    data.join("cluster")
}

/// Where others find this node, if the configuration says all about it.
pub(crate) fn member(config: &Config) -> Member {
    config.cluster.member(config.links(), config.http())
}

const PEERS_MISSING: Condition = Condition::new(
    "peersMissing",
    "List the other nodes in its cluster.peers, and restart it.",
    "/docs/operating/cluster.html#add-a-node-with-a-join-token",
);

/// A restore that was meant in earnest may have become a trial by its configuration.
const TRIAL: Condition = Condition::new(
    "trial",
    "To go live, back the trial up to a new location, and restore that with --no-trial.",
    "/docs/reference/operating.html#trials",
);

struct Domains {
    replica: Replica,
    /// Tells the search index which messages were written.
    feed: Option<Feed>,
}

impl StateMachine for Domains {
    type Outcome = Outcome;

    fn restore(&mut self, rows: &dyn View) -> Result<(), Unreadable> {
        // Before any service sees these rows, also on a node that gets them by joining.
        if state_cluster::backups::is_trial(rows) {
            tracing::info!("this is the trial of a restore: nothing leaves the cluster");
            platform_outbound::trial::begin();
            TRIAL.raise("", "This cluster is the trial of a restore, and reaches nobody outside");
        }
        if let Some(feed) = &mut self.feed {
            feed.on_restored();
        }
        self.replica.restore(rows).map_err(|error| Unreadable(error.to_string()))
    }

    fn apply(
        &mut self,
        rows: &dyn View,
        at: LogTime,
        level: Level,
        command: &[u8],
        batch: &mut Batch,
    ) -> Result<Outcome, Unreadable> {
        let outcome = self.replica.apply(rows, at, level, command, batch);
        let outcome = outcome.map_err(|error| Unreadable(error.to_string()))?;
        if let Some(feed) = &mut self.feed {
            feed.on_applied(at, batch);
        }
        Ok(outcome)
    }

    fn on_visible(&mut self, at: LogTime) {
        if let Some(feed) = &mut self.feed {
            feed.on_visible(at);
        }
    }
}

struct RaftLog(ClusterHandle);

impl Log for RaftLog {
    fn propose(&self, id: u64, command: Bytes) -> Result<(), NodeError> {
        self.0.try_propose(id, command).map_err(refusal)
    }

    fn view(&self, look: &mut dyn FnMut(&dyn View)) -> Result<(), NodeError> {
        self.0.read(look).map_err(|error| {
            // A store stops at shutdown, or after a failure that is logged already.
            if !matches!(error, cluster_raft::store::StoreError::Stopped) {
                // No finding: the node stops.
                tracing::error!(%error, "the replicated state is unreadable");
            }
            refusal(ProposeError::Stopping)
        })
    }

    fn linearizable(&self) -> BoxFuture<'_, Result<(), NodeError>> {
        Box::pin(async { self.0.linearizable().await.map_err(refusal) })
    }

    fn node(&self) -> NodeId {
        self.0.node()
    }

    fn now(&self) -> LogTime {
        self.0.now()
    }

    fn log_time(&self) -> LogTime {
        self.0.log_time()
    }

    fn log_time_at(&self, wall: LogTime) -> LogTime {
        self.0.log_time_at(wall)
    }

    fn next_tick(&self, period: Duration) -> Instant {
        self.0.next_tick(period)
    }

    fn level(&self) -> Level {
        self.0.level()
    }

    fn level_obstacle(&self) -> String {
        self.0.level_obstacle()
    }

    fn is_leader(&self) -> bool {
        self.0.leader() == Some(self.0.node())
    }

    fn has_leader(&self) -> bool {
        self.0.has_leader()
    }

    fn entries_to_catch_up(&self) -> u64 {
        self.0.entries_to_catch_up()
    }

    fn cluster(&self) -> Option<ClusterIdentity> {
        self.0.identity()
    }

    fn reason_to_stand_aside(&self) -> Option<String> {
        self.0.reason_to_stand_aside().map(|fault| fault.to_string())
    }

    fn is_out_of_space(&self) -> bool {
        self.0.is_out_of_space()
    }

    fn expects_panics(&self) -> bool {
        self.0.skips_commands()
    }

    fn reachable(&self) -> BTreeSet<NodeId> {
        self.0.mesh().peers().borrow().keys().copied().chain([self.0.node()]).collect()
    }

    fn members(&self) -> BTreeSet<NodeId> {
        self.0.members()
    }

    fn voter_count(&self) -> usize {
        self.0.voter_count()
    }
}

fn log_event(event: Event<Outcome>) -> LogEvent {
    match event {
        Event::Applied(applied) => LogEvent::Applied { id: applied.tag, outcome: applied.outcome },
        Event::Refused { tag, refusal: error } => {
            LogEvent::Refused { id: tag, error: refusal(error) }
        }
        Event::Restored { .. } => LogEvent::Restored,
    }
}

fn refusal(error: ProposeError) -> NodeError {
    let code = match error {
        ProposeError::TooLarge { .. } => return NodeError::new(ErrorCode::RequestTooLarge, error),
        ProposeError::Stopping => ErrorCode::NodeDraining,
        ProposeError::NoLeader | ProposeError::Fenced => ErrorCode::NoLeader,
        ProposeError::Unknown => ErrorCode::OutcomeUnknown,
        ProposeError::Overloaded => ErrorCode::NodeOverloaded,
    };
    NodeError { code, message: error.to_string(), retry: Retry::After(RETRY_AFTER) }
}
