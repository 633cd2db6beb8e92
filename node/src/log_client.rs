//! Client of the replicated log: starts it and dispatches applied commands to rooms and chat.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use cluster::{ClusterHandle, Event, LinkConfig, LogEvents, Member, Start, link::pki::Identity};
use gateway::node_api::NodeError;
use proto::{
    error::{ErrorCode, Retry},
    id::NodeId,
    im,
    time::LogTime,
};
use tokio::sync::mpsc;

use crate::{
    config::Config,
    domains::{DomainCommand, Domains, Outcome},
};

/// Capacity of the rooms' commit queue; applying blocks when it is full.
const COMMITS_MAX: usize = 4_096;
/// Capacity of chat's queue, in applied batches.
const BATCHES_MAX: usize = 64;
/// Set in the tags of chat, so that both consumers can number their commands from zero.
const CHAT_TAG: u64 = 1 << 63;
/// A refused client that may try again waits this long.
const RETRY_AFTER: std::time::Duration = std::time::Duration::from_millis(500);

/// A log event for the control loop.
#[derive(Debug)]
pub(crate) enum RoomCommit {
    /// A command was applied.
    Applied {
        /// How many there were, this one included.
        count: u64,
        /// When, by the log's clock.
        at: LogTime,
        /// The tag, on the node that proposed it.
        tag: Option<u64>,
        /// The command.
        command: DomainCommand,
    },
    /// A command of this node has no outcome.
    Refused {
        /// The tag it was proposed under.
        tag: u64,
        /// Why, and what to do.
        refusal: NodeError,
    },
    /// The rows were replaced.
    Restored,
}

/// A log event for chat.
#[derive(Debug)]
pub(crate) enum ChatCommit {
    /// A command was applied.
    Applied {
        /// The tag, on the node that proposed it.
        tag: Option<u64>,
        /// The result.
        result: Result<im::CommandOutput, im::Reject>,
    },
    /// A command of this node has no outcome.
    Refused {
        /// The tag it was proposed under.
        tag: u64,
        /// The reason.
        refusal: cluster::ProposeError,
    },
    /// The rows were replaced.
    Restored,
}

/// The tag under which chat proposes its nth command.
pub(crate) const fn chat_tag(count: u64) -> u64 {
    count | CHAT_TAG
}

/// A started log and what comes out of it.
pub(crate) struct LogClient {
    /// The node's cluster.
    pub(crate) log: ClusterHandle,
    /// For the control loop.
    pub(crate) rooms: mpsc::Receiver<RoomCommit>,
    /// For chat, in batches.
    pub(crate) chat: mpsc::Receiver<Vec<ChatCommit>>,
}

/// Starts the log.
///
/// # Errors
/// The data directory is in use, damaged, or of another node; or a port is taken.
pub(crate) async fn start(config: cluster::Config) -> anyhow::Result<LogClient> {
    let (log, events) = cluster::start(config, Domains::default()).await?;
    let (rooms_out, rooms) = mpsc::channel(COMMITS_MAX);
    let (chat_out, chat) = mpsc::channel(BATCHES_MAX);
    tokio::spawn(dispatch(events, rooms_out, chat_out));
    Ok(LogClient { log, rooms, chat })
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
    let alone = cluster::Config::alone(node, directory(&config.data));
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

async fn dispatch(
    mut events: LogEvents<Outcome>,
    rooms: mpsc::Sender<RoomCommit>,
    chat: mpsc::Sender<Vec<ChatCommit>>,
) {
    while let Some(round) = events.next_batch().await {
        let mut for_chat = Vec::new();
        for event in round {
            let Some(news) = dispatch_one(event, &mut for_chat) else { continue };
            // A consumer is gone only when the node is stopping.
            let _ = rooms.send(news).await;
        }
        if !for_chat.is_empty() {
            let _ = chat.send(for_chat).await;
        }
    }
}

/// Adds an event to chat's batch, or returns it for the rooms.
fn dispatch_one(event: Event<Outcome>, for_chat: &mut Vec<ChatCommit>) -> Option<RoomCommit> {
    match event {
        Event::Applied(applied) => match applied.outcome {
            Outcome::RoomDomains { count, command } => {
                let (at, tag) = (applied.at, applied.tag);
                return Some(RoomCommit::Applied { count, at, tag, command });
            }
            Outcome::Chat(result) => {
                let tag = applied.tag.map(|tag| tag & !CHAT_TAG);
                for_chat.push(ChatCommit::Applied { tag, result });
            }
            Outcome::UnknownCommand => tracing::error!(
                index = applied.index,
                "log entry was written by a newer version; upgrade this node"
            ),
        },
        Event::Refused { tag, refusal } if tag & CHAT_TAG != 0 => {
            for_chat.push(ChatCommit::Refused { tag: tag & !CHAT_TAG, refusal });
        }
        Event::Refused { tag, refusal: why } => {
            return Some(RoomCommit::Refused { tag, refusal: refusal(&why) });
        }
        Event::Restored { .. } => {
            for_chat.push(ChatCommit::Restored);
            return Some(RoomCommit::Restored);
        }
    }
    None
}

/// Converts a proposal error into a gateway error.
pub(crate) fn refusal(refusal: &cluster::ProposeError) -> NodeError {
    let code = match refusal {
        cluster::ProposeError::TooLarge { .. } => ErrorCode::RequestTooLarge,
        cluster::ProposeError::Stopping => ErrorCode::NodeDraining,
        cluster::ProposeError::NoLeader => ErrorCode::NoLeader,
        cluster::ProposeError::Unknown => ErrorCode::OutcomeUnknown,
        cluster::ProposeError::Overloaded => ErrorCode::NodeOverloaded,
    };
    let retry = match refusal {
        cluster::ProposeError::TooLarge { .. } => Retry::Never,
        cluster::ProposeError::Stopping
        | cluster::ProposeError::NoLeader
        | cluster::ProposeError::Unknown
        | cluster::ProposeError::Overloaded => Retry::After(RETRY_AFTER),
    };
    NodeError { code, message: refusal.to_string(), retry }
}
