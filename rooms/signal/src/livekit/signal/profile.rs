//! The fixed parameters of a session.

use std::time::Duration;

use livekit_protocol as pb;
use platform_auth::Token;
use proto::media::Codec;

use super::{PING_AFTER_MAX_S, PING_EVERY_S};

/// Ping interval and timeout in a cluster, in seconds. A client must notice a hung node before the
/// log removes that node's participants. Hidden tabs in a call still run timers once a second, and
/// a false alarm costs only a resume.
const CLUSTER_PINGS_S: (i32, i32) = (2, 6);

/// A session's fixed server and client parameters.
#[derive(Clone, Debug, Default)]
pub struct Profile {
    /// As sent to the client.
    pub server: pb::ServerInfo,
    /// Servers to reach us by.
    pub ice_servers: Vec<pb::IceServer>,
    /// What this client should not use.
    pub configuration: Option<pb::ClientConfiguration>,
    /// What this client may publish.
    pub codecs: Vec<Codec>,
    /// What it may receive but not publish.
    pub unpublishable: Vec<Codec>,
    /// Faults may be simulated.
    pub dev: bool,
    /// How long the participant is kept without a socket.
    pub resume_after_max: Duration,
    /// One peer connection or two.
    pub single_pc: bool,
    /// The client asked that its subscribed video is never paused.
    pub never_pause_video: bool,
    /// The client wants every data track without asking for it.
    pub auto_subscribe_data_tracks: bool,
    /// The client takes packet trailers off the video frames that it receives.
    pub reads_packet_trailers: bool,
    /// The client's protocol number.
    pub protocol: i32,
    /// Largest data message in bytes.
    pub data_bytes_max: usize,
    /// The token it joined with, from which fresh ones are made.
    pub token: Token,
    /// Whether other nodes can take over.
    pub failover: Failover,
}

/// What the hosts of its meeting allow a session, beyond its token and its permission.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct MeetingRights {
    /// A host has made its participant a co-host.
    pub is_co_host: bool,
    /// A rule keeps it from writing in the chat.
    pub is_chat_closed: bool,
}

/// A session's relation to other nodes.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Failover {
    /// There are none.
    #[default]
    None,
    /// It may go on at another node.
    Possible,
    /// It comes from another node, so its first socket is a resume.
    Migrated,
}

impl Failover {
    /// Ping interval and timeout, in seconds.
    pub(super) const fn pings_s(self) -> (i32, i32) {
        match self {
            Self::None => (PING_EVERY_S, PING_AFTER_MAX_S),
            Self::Possible | Self::Migrated => CLUSTER_PINGS_S,
        }
    }
}
