//! The replicated log of this node: raft from `cluster` below, the typed client above.

use std::{
    collections::BTreeSet,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use anyhow::Context as _;
use bytes::Bytes;
use cluster::{
    ClusterHandle, Event, LinkConfig, Member, ProposeError, Start, StateMachine, Unreadable,
};
use futures_util::future::BoxFuture;
use log_client::{Dispatcher, Log, LogClient, LogEvent, Outcome, Replica};
use mesh::pki::Identity;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    level::Level,
    store::{Batch, View},
    time::LogTime,
};

use crate::config::Config;

/// A refused client that may try again waits this long.
const RETRY_AFTER: Duration = Duration::from_millis(500);

/// Starts the log.
///
/// # Errors
/// The data directory is in use, damaged, of another node or of a later program; or a port is
/// taken.
pub(crate) async fn start(config: cluster::Config) -> anyhow::Result<(ClusterHandle, LogClient)> {
    let replica = Replica::default();
    let dispatcher = Dispatcher::of(&replica);
    let (cluster, mut events) = cluster::start(config, Domains(replica)).await?;
    let log = LogClient::new(Arc::new(RaftLog(cluster.clone())), Arc::clone(&dispatcher));
    tokio::spawn(async move {
        while let Some(round) = events.next_batch().await {
            dispatcher.dispatch(round.into_iter().map(log_event));
        }
        dispatcher.close();
    });
    Ok((cluster, log))
}

/// The directory of the log within the node's.
pub(crate) fn directory(data: &Path) -> PathBuf {
    data.join("cluster")
}

/// How this node takes part in the log.
///
/// # Errors
/// Its certificates do not read.
pub(crate) fn config(config: &Config) -> anyhow::Result<cluster::Config> {
    let node = NodeId(config.cluster.node);
    let alone = cluster::Config {
        level: config.level_options(),
        ..cluster::Config::alone(node, directory(&config.data))
    };
    let certificates = &config.cluster.certificates;
    if certificates.as_os_str().is_empty() {
        return Ok(alone);
    }
    let identity = Identity::load(certificates)
        .with_context(|| format!("reading the certificates in {}", certificates.display()))?;
    let listen = config.links();
    Ok(cluster::Config {
        member: member(config),
        start: if config.cluster.join { Start::Join } else { Start::Bootstrap },
        link: LinkConfig::Quic { listen, identity: Box::new(identity) },
        ..alone
    })
}

/// Where others find this node.
pub(crate) fn member(config: &Config) -> Member {
    let or = |text: &str, other: String| if text.is_empty() { other } else { text.to_owned() };
    Member {
        address: or(&config.cluster.address, config.links().to_string()),
        http: or(&config.cluster.http, format!("http://{}", config.http())),
    }
}

struct Domains(Replica);

impl StateMachine for Domains {
    type Outcome = Outcome;

    fn restore(&mut self, rows: &dyn View) -> Result<(), Unreadable> {
        self.0.restore(rows).map_err(|error| Unreadable(error.to_string()))
    }

    fn apply(
        &mut self,
        rows: &dyn View,
        at: LogTime,
        level: Level,
        command: &[u8],
        batch: &mut Batch,
    ) -> Result<Outcome, Unreadable> {
        self.0.apply(rows, at, level, command, batch).map_err(|error| Unreadable(error.to_string()))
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
            if !matches!(error, cluster::store::StoreError::Stopped) {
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

    fn reachable(&self) -> BTreeSet<NodeId> {
        self.0.mesh().peers().borrow().keys().copied().chain([self.0.node()]).collect()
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
        ProposeError::NoLeader => ErrorCode::NoLeader,
        ProposeError::Unknown => ErrorCode::OutcomeUnknown,
        ProposeError::Overloaded => ErrorCode::NodeOverloaded,
    };
    NodeError { code, message: error.to_string(), retry: Retry::After(RETRY_AFTER) }
}
