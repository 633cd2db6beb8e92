//! RTMP sessions: participants who push their own media and play that of the others by RTMP, as
//! the mini programs of WeChat do.
//!
//! A session is to such a client what the signalling socket is to an SDK. It lives in the memory of
//! the node that admitted it, and its participant is all that the log knows of it. Its addresses
//! are random keys that end with it, so whatever puts a participant out ends them too. Every key
//! names its node, to which the other nodes relay.
//!
//! Codemap: `routes` the HTTP requests, and `view` their answer; `relay` the way to a session from
//! any node; `session` its task, with its `keys`, its `token` and its `roster`; `ended` its last
//! minute; `uplink` what it pushes, as an ingress would publish it; `feed` one stream for all its
//! players on this node, from a passthrough; `player` the queue of one of them; `silence` what
//! fills pauses; `quota` limits.

mod ended;
mod feed;
mod keys;
mod player;
mod quota;
mod relay;
mod roster;
mod routes;
mod session;
mod silence;
mod token;
mod uplink;
mod view;

use std::{path::PathBuf, sync::Arc};

use cluster_http::ApiState;
use cluster_mesh::Mesh;
use live_origin::{StreamRegistry, supervisor::TranscoderPool};
use rooms_control::{IngressRequest, TapRequest};
use serde::{Deserialize, Serialize};
use sfu_shard::ShardHandle;
use tokio::sync::{Semaphore, mpsc};

use self::{feed::Feeds, keys::KeyTable, quota::QuotaTable};
use crate::{Parts, Settings, egress};

/// How sessions reach the rooms, their media and the other nodes.
#[derive(Clone)]
pub(crate) struct RoomLinks {
    mesh: Mesh,
    shards: Vec<ShardHandle>,
    taps: mpsc::Sender<TapRequest>,
    control: mpsc::Sender<IngressRequest>,
    /// The program that transcodes, if there is one.
    worker: Option<PathBuf>,
    pub(crate) rtmp_port: Option<u16>,
    /// Most transcoders of video; `None`: the default.
    transcoders_max: Option<usize>,
}

/// The RTMP sessions of one node.
pub(crate) struct RtmpSessions {
    api: ApiState,
    links: RoomLinks,
    /// It has no limit of its own: each process belongs to something that a quota counts.
    transcoders: TranscoderPool,
    keys: KeyTable,
    feeds: Feeds,
    quotas: QuotaTable,
    /// One permit for each request or connection that is relayed to another node.
    relays: Arc<Semaphore>,
}

/// Why a request or a connection does not get through to its session.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
enum Refusal {
    #[error("this key or address has ended, or never existed")]
    UnknownKey,
    #[error("the session makes too many requests")]
    RateLimited,
    #[error("the session already has as many players as it may")]
    TooManyPlayers,
    #[error("the node already serves as many streams as it may, to this meeting or to all")]
    TooManyFeeds,
    #[error("the node already relays as many connections as it may")]
    TooManyRelays,
    #[error("the session's node has not answered; try again")]
    NoAnswer,
}

impl RoomLinks {
    pub(crate) fn new(settings: &Settings, parts: &Parts) -> Self {
        let rtmp = parts.rtmp.as_ref().and_then(|listener| listener.local_addr().ok());
        Self {
            mesh: parts.mesh.clone(),
            shards: parts.shards.clone(),
            taps: parts.taps.clone(),
            control: parts.sessions.clone(),
            worker: egress::worker(&settings.worker),
            rtmp_port: rtmp.map(|address| address.port()),
            transcoders_max: settings.call_transcoders,
        }
    }
}

impl RtmpSessions {
    /// Serves the RTMP connections of calls, and those that other nodes relay.
    pub(crate) fn start(api: &ApiState, links: RoomLinks, registry: &StreamRegistry) -> Arc<Self> {
        quota::zero_metrics();
        let sessions = Arc::new(Self {
            api: api.clone(),
            transcoders: TranscoderPool::new(links.worker.as_deref(), usize::MAX),
            keys: KeyTable::new(api.log.node()),
            feeds: Feeds::default(),
            quotas: QuotaTable::new(links.transcoders_max),
            relays: Arc::new(Semaphore::new(relay::RELAYS_MAX)),
            links,
        });
        relay::serve(&sessions, registry);
        sessions
    }
}
