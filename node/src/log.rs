//! The start of this node's log: whether it founds a cluster, joins one, or opens its data.

use std::{
    net::IpAddr,
    path::{Path, PathBuf},
    time::Duration,
};

use cluster_admin::join::{JoinService, Local};
use cluster_log::LogClient;
use cluster_raft::{ClusterHandle, Member, Start};
use im_search::Index;
use platform_runtime::{conditions::Condition, spawn};
use replica::RunningLog;
use tokio::task::JoinHandle;

use crate::{config::Config, host::SimulatedCluster};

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

    let RunningLog { cluster, log, dispatcher } = replica::start(config, feed).await?;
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
