//! What the handlers of calls know of the configuration.

use std::{fmt::Debug, sync::Arc, time::Duration};

use platform_auth::Reloadable;
use proto::{media::Codec, time::LogTime};
use rooms_signal::node_api::RoomPolicy;

/// The configuration of calls.
#[derive(Clone, Debug)]
pub struct CallConfig {
    /// Faults may be simulated and the pages' own tokens issued.
    pub dev: bool,
    /// Sent to clients; empty if there are no regions.
    pub region: String,
    /// Names this node to clients and in logs, such as `ND_0`.
    pub node: String,
    /// The STUN and TURN servers that clients are told of.
    pub ice: IceServers,
    /// Codecs that may be published.
    pub codecs: Vec<Codec>,
    /// Defaults and rules of rooms.
    pub rooms: Reloadable<RoomPolicy>,
    /// A participant whose signalling broke is kept for this long. Longer keeps ghosts, shorter
    /// breaks calls in tunnels.
    pub resume_after_max: Duration,
    /// Clients whose `User-Agent` contains one of these use two peer connections.
    pub dual_pc_agents: Vec<String>,
    /// Whether clients reach the node through a proxy.
    pub behind_proxy: bool,
}

impl Default for CallConfig {
    fn default() -> Self {
        Self {
            dev: false,
            region: String::new(),
            node: "ND_0".to_owned(),
            ice: IceServers::default(),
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
        }
    }
}

/// The STUN and TURN servers of a node or an edge.
#[derive(Clone, Debug, Default)]
pub struct IceServers {
    /// Those of the configuration.
    pub listed: Vec<IceServer>,
    /// The embedded TURN server, if it is on.
    pub turn: Option<Arc<dyn TurnIssuer>>,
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
