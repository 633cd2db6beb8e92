//! Gateway configuration.

use std::{fmt::Debug, sync::Arc, time::Duration};

use cluster_http::{handoff::Handoff, rate_limit::Limits};
pub use im_core::wire::pb::ConfigReload;
use live_core::url_signing::Network;
pub use live_service::routes::LiveConfig;
use platform_auth::{Keys, Reloadable};
use proto::{error::NodeError, media::Codec, time::LogTime};
use rooms_signal::node_api::{Reply, RoomPolicy};
use tokio::sync::mpsc;

/// Gateway configuration. Everything has a default except the keys, without which no client is
/// admitted.
#[derive(Clone, Debug)]
pub struct Config {
    /// API keys whose tokens are accepted.
    pub keys: Keys,
    /// Faults may be simulated and the pages' own tokens issued.
    pub dev: bool,
    /// Sent to clients; empty if there are no regions.
    pub region: String,
    /// Names this node to clients and in logs, such as `ND_0`.
    pub node: String,
    /// TURN and STUN servers that clients should use besides the node itself.
    pub ice_servers: Vec<IceServer>,
    /// The embedded TURN server, if it is on.
    pub turn: Option<Arc<dyn TurnIssuer>>,
    /// Connections from other listeners.
    pub handoff: Handoff,
    /// The queue to the task that reloads the configuration.
    pub reloads: Option<mpsc::Sender<ReloadRequest>>,
    /// What `/readyz` answers until the node has finished its start. Requests are served
    /// meanwhile.
    pub reason_to_wait: Reloadable<Option<NodeError>>,
    /// Codecs that may be published.
    pub codecs: Vec<Codec>,
    /// Defaults and rules of rooms.
    pub rooms: Reloadable<RoomPolicy>,
    /// A participant whose signalling broke is kept for this long. Longer keeps ghosts, shorter
    /// breaks calls in tunnels.
    pub resume_after_max: Duration,
    /// Clients whose `User-Agent` contains one of these use two peer connections.
    pub dual_pc_agents: Vec<String>,
    /// The client's address is taken from the last entry of `X-Forwarded-For`, if the request
    /// comes from this machine or from one of [`Self::trusted_proxies`].
    pub behind_proxy: bool,
    /// The proxies on other machines.
    pub trusted_proxies: Vec<Network>,
    /// The other machines that read `/metrics` without a token.
    pub metrics_addresses: Vec<Network>,
    /// The path under which clients reach the node, without a final slash; empty: the root.
    pub path_prefix: Arc<str>,
    /// The name, logo and colour of the pages.
    pub brand: Reloadable<crate::Brand>,
    /// The origins that may show messages and calls in a frame.
    pub embed: Reloadable<crate::EmbedOrigins>,
    /// What is served at `/docs/`.
    pub manual: crate::Manual,
    /// Egress and live streaming.
    pub live: LiveConfig,
    /// Rate and resource limits at the start; [`cluster_http::ApiState::set_limits`] changes
    /// some.
    pub limits: Limits,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            keys: Keys::default(),
            dev: false,
            region: String::new(),
            node: "ND_0".to_owned(),
            ice_servers: Vec::new(),
            turn: None,
            handoff: Handoff::default(),
            reloads: None,
            reason_to_wait: Reloadable::default(),
            codecs: vec![
                Codec::Opus,
                Codec::OpusRed,
                Codec::Vp8,
                Codec::H264,
                Codec::Vp9,
                Codec::Av1,
            ],
            rooms: Reloadable::default(),
            resume_after_max: Duration::from_secs(15),
            dual_pc_agents: Vec::new(),
            behind_proxy: false,
            trusted_proxies: Vec::new(),
            metrics_addresses: Vec::new(),
            path_prefix: Arc::default(),
            brand: Reloadable::default(),
            embed: Reloadable::default(),
            manual: |_| None,
            live: LiveConfig::default(),
            limits: Limits::default(),
        }
    }
}

/// An operator's request to read the configuration again.
#[derive(Debug)]
pub struct ReloadRequest {
    /// The operator's name, for the log.
    pub by: String,
    /// Takes the result.
    pub reply: Reply<ConfigReload>,
}

/// The source of credentials for the embedded TURN server.
pub trait TurnIssuer: Debug + Send + Sync {
    /// The server with fresh credentials. All those of one identity in a room share a quota.
    fn issue(&self, room: &str, identity: &str, now: LogTime) -> IceServer;
}

/// A TURN or STUN server.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct IceServer {
    /// Its URLs, such as `turn:example.org:3478?transport=udp`.
    pub urls: Vec<String>,
    /// User name for TURN.
    pub username: String,
    /// Secret for TURN.
    pub credential: String,
}
