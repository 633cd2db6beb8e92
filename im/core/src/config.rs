//! Chat configuration.

use std::time::Duration;

pub use platform_auth::secret::Secret;
use proto::id::NodeId;

use crate::open_rooms::OpenRooms;

/// Configuration of chat.
#[derive(Clone, Debug)]
pub struct Config {
    /// Signs access tokens; the same on every node. Without one, tokens of this node end with its
    /// process.
    pub secret: Secret,
    /// Allows self-service sign-up.
    pub sign_up: bool,
    /// How long an access token is good.
    pub access_ttl: Duration,
    /// How long a refresh token is good.
    pub refresh_ttl: Duration,
    /// How long a login to an account of the identity provider lasts, however often it is used.
    pub oidc_session: Duration,
    /// The same, if the provider cannot be asked about the person again.
    pub oidc_unchecked_session: Duration,
    /// A room token also admits to the live chat of the same name, which ends with the room.
    pub live_in_calls: bool,
    /// Any account may join a room's live chat without the room token.
    pub live_in_calls_open: bool,
    /// Users may call each other in their conversations, and get room tokens for that.
    pub calls_in_conversations: bool,
    /// Strangers find a user by name who has not chosen otherwise. `None`: only within rosters.
    pub findable_by_default: Option<bool>,
    /// The open rooms, maintained by the node.
    pub calls: OpenRooms,
    /// How long a user whose last socket broke stays online.
    pub offline_after: Duration,
    /// This node.
    pub node: NodeId,
    /// Bounds of what clients may use.
    pub limits: Limits,
}

impl Config {
    /// The defaults, with a secret.
    #[must_use]
    pub fn new(secret: Secret) -> Self {
        Self {
            secret,
            sign_up: false,
            access_ttl: Duration::from_mins(15),
            refresh_ttl: Duration::from_hours(24 * 30),
            oidc_session: Duration::from_hours(24 * 30),
            oidc_unchecked_session: Duration::from_hours(12),
            live_in_calls: true,
            live_in_calls_open: false,
            calls_in_conversations: true,
            findable_by_default: None,
            calls: OpenRooms::default(),
            offline_after: Duration::from_secs(5),
            node: NodeId::default(),
            limits: Limits::default(),
        }
    }
}

/// Bounds of what one client may use. Each has a counter that rises when it is hit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Limits {
    /// Largest frame of a client, in bytes.
    pub frame_bytes_max: usize,
    /// Frames a second of one socket, on average.
    pub frames_per_second: u32,
    /// Frames of one socket at once.
    pub frames_burst: u32,
    /// Messages a second of one socket, on average.
    pub sends_per_second: u32,
    /// Messages of one socket at once.
    pub sends_burst: u32,
    /// Queries a second of one socket, on average.
    pub pulls_per_second: u32,
    /// Queries of one socket at once.
    pub pulls_burst: u32,
    /// Requests of one socket that wait for the node. Beyond it nothing is read.
    pub in_flight_max: usize,
    /// Refused frames in a row, before the socket is closed.
    pub refused_max: u32,
    /// The first frame has to come within this.
    pub connect_after_max: Duration,
    /// A socket is pinged about this often, and given up after two that are not answered.
    pub ping_every: Duration,
    /// A session whose socket broke waits for its client for this long.
    pub resume_after_max: Duration,
    /// A frame has to be taken by the client's system within this.
    pub write_after_max: Duration,
    /// Bounds of the REST API.
    pub rest: RestLimits,
}

/// Rate limits of the REST API.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RestLimits {
    /// Requests a second of one user.
    pub user_per_second: u32,
    /// Requests a second of all back ends.
    pub backend_per_second: u32,
    /// Logins tried a minute for one account.
    pub logins_per_minute: u32,
    /// Wrong passwords a minute from one address.
    pub failed_logins_per_minute: u32,
    /// Accounts made a minute from one address.
    pub sign_ups_per_minute: u32,
}

impl Default for Limits {
    fn default() -> Self {
        Self {
            frame_bytes_max: 64 * 1024,
            frames_per_second: 20,
            frames_burst: 60,
            sends_per_second: 5,
            sends_burst: 20,
            pulls_per_second: 10,
            pulls_burst: 40,
            in_flight_max: 32,
            refused_max: 200,
            connect_after_max: Duration::from_secs(5),
            ping_every: Duration::from_secs(25),
            resume_after_max: Duration::from_mins(1),
            write_after_max: Duration::from_secs(30),
            rest: RestLimits::default(),
        }
    }
}

impl Default for RestLimits {
    fn default() -> Self {
        Self {
            user_per_second: 20,
            backend_per_second: 2_000,
            logins_per_minute: 10,
            failed_logins_per_minute: 60,
            sign_ups_per_minute: 60,
        }
    }
}
