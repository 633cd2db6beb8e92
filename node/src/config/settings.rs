//! Configuration keys and their defaults.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr},
    path::PathBuf,
    time::Duration,
};

use live_core::url_signing::Network;
use live_origin::record::S3;
use platform_auth::KeyHistory;
use proto::{level::Level, unit::Bitrate};
use serde::{Deserialize, Serialize};
use sfu_shard::api::Timeouts;

use super::{PORT_BASE, timeouts::TimeoutsConfig};
use crate::limits::ChatLimits;

/// Everything an operator can set.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Config {
    /// Development mode: known key, loopback, faults on request, tokens for the demo page.
    pub(crate) dev: bool,
    /// Where the node keeps its files.
    pub(crate) data: PathBuf,
    /// HTTP port; every other port keeps its distance to it.
    pub(crate) port_base: u16,
    /// Address the HTTP and media ports listen on.
    pub(crate) bind: IpAddr,
    /// Whether a proxy stands in front of the HTTP port and says in `X-Forwarded-For` where
    /// requests come from.
    pub(crate) behind_proxy: bool,
    /// The path under which clients reach the node, such as `/stoa`; empty: the root.
    pub(crate) path_prefix: String,
    /// API keys and their secrets.
    pub(crate) keys: BTreeMap<String, String>,
    /// A file with more of them, relative to the configuration file.
    pub(crate) keys_file: PathBuf,
    /// The grants that API keys may sign, for those that are limited.
    pub(crate) key_grants: BTreeMap<String, Vec<String>>,
    /// Media.
    pub(crate) rtc: Rtc,
    /// HTTPS and certificates.
    pub(crate) tls: platform_tls::Config,
    /// The embedded TURN server.
    pub(crate) turn: sfu_turn::Config,
    /// Defaults of rooms.
    pub(crate) room: Room,
    /// Chat.
    pub(crate) chat: Chat,
    /// Offline push.
    pub(crate) push: notify_push::Config,
    /// Callbacks of chat.
    pub(crate) callbacks: notify_callbacks::Config,
    /// Files in chat.
    pub(crate) files: im_files::Config,
    /// Copies of stored files, assets and recordings.
    pub(crate) storage: storage_store::Config,
    /// SMS.
    pub(crate) sms: notify_sms::Config,
    /// The media library.
    pub(crate) library: crate::library::LibraryConfig,
    /// Media processing.
    pub(crate) media: crate::library::MediaConfig,
    /// Live streams.
    pub(crate) live: Live,
    /// Rooms sent out as streams.
    pub(crate) egress: EgressConfig,
    /// Webhook receivers.
    pub(crate) webhook: Webhook,
    /// The nodes that keep the state together.
    pub(crate) cluster: cluster_join::Settings,
    /// Limits of the HTTP endpoints.
    pub(crate) limit: Limit,
    /// Timeouts for nodes, clients and viewers.
    pub(crate) timeouts: TimeoutsConfig,
    /// Logging.
    pub(crate) log: Log,
    /// Traces.
    pub(crate) otlp: platform_traces::Config,
    /// How long a stopping node waits for its participants to leave or change nodes, in seconds.
    pub(crate) drain_s: u64,
    /// Makes the node act as a program that knows no higher feature level. For tests.
    pub(crate) level_max: Level,
    /// Where it was read from; not a key.
    #[serde(skip)]
    pub(crate) source: super::Source,
    /// The API keys behind derived secrets; not a key.
    #[serde(skip)]
    pub(crate) key_history: KeyHistory,
    /// The program's version; not a key.
    #[serde(skip)]
    pub(crate) program: String,
    /// `--skip-entry`; not a key.
    #[serde(skip)]
    pub(crate) skip_entries: Vec<u64>,
    /// `--skip-command`; not a key.
    #[serde(skip)]
    pub(crate) skip_commands: Vec<cluster_raft::CommandName>,
}

/// Media settings.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Rtc {
    /// Media threads; 0: one per core.
    pub(crate) shards: u8,
    /// Address the media ports listen on, if not `bind`. In development mode media listens on
    /// every address, because a browser with a network does not pair its addresses with
    /// loopback alone.
    pub(crate) bind: Option<IpAddr>,
    /// Addresses announced to clients as ICE candidates; empty: the bound address, or the
    /// machine's own.
    pub(crate) node_ips: Vec<IpAddr>,
    /// Whether media over TCP is turned off.
    pub(crate) tcp_disabled: bool,
    /// STUN and TURN servers for clients, such as `turn:turn.example.org`.
    pub(crate) ice_servers: Vec<IceServer>,
    /// Codecs offered, by media type; empty: all that are forwarded.
    pub(crate) codecs: Vec<String>,
    /// Seconds without media after which a track counts as interrupted.
    pub(crate) track_timeout_s: u64,
    /// Seconds without any packet after which a participant is removed.
    pub(crate) participant_timeout_s: u64,
    /// Bits a second; reliable data broadcasts do not wait for a client that takes
    /// less. 0: they wait for each.
    pub(crate) slow_data_bps: u32,
    /// Where other nodes send media, one address for each shard; empty: the media ports.
    pub(crate) relay_addresses: Vec<std::net::SocketAddr>,
}

/// A server for NAT traversal.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct IceServer {
    /// Its URLs.
    pub(crate) urls: Vec<String>,
    /// User name.
    pub(crate) username: String,
    /// Password.
    pub(crate) credential: String,
    /// Other keys. They cause a warning and no error, because released versions accept them.
    #[serde(flatten)]
    pub(super) unknown: figment::value::Dict,
}

/// Defaults of rooms that do not say otherwise.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Room {
    /// Whether a join opens a room that does not exist.
    pub(crate) auto_create: bool,
    /// Seconds after which a room closes that was never joined.
    pub(crate) empty_timeout_s: u64,
    /// Seconds after which a room closes that its last participant left.
    pub(crate) departure_timeout_s: u64,
    /// Most participants; 0: no limit of its own.
    pub(crate) max_participants: u32,
    /// Whether moderators may unmute another participant's track.
    pub(crate) enable_remote_unmute: bool,
}

/// Chat.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Chat {
    /// Whether users may make accounts by themselves. Always in development mode.
    pub(crate) sign_up: bool,
    /// Signs access tokens of chat, the same on every node; empty: derived from the API keys, so
    /// that changing those ends every access token (log-ins go on with their refresh tokens).
    pub(crate) secret: String,
    /// Whether calls have no live chat of their name.
    pub(crate) live_in_calls_disabled: bool,
    /// Whether any account may join a call's live chat without the call's token.
    pub(crate) live_in_calls_open: bool,
    /// Bounds of what clients may use.
    pub(crate) limits: ChatLimits,
}

/// Live streams.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Live {
    /// Access rules for publishers.
    pub(crate) push: AccessConfig,
    /// Access rules for viewers.
    pub(crate) play: AccessConfig,
    /// RTMP connections that one address may have at once; 0: any number.
    pub(crate) rtmp_per_address: usize,
    /// Seconds that viewers of HLS can go back; 10 to 3600. Held in memory for each stream that is
    /// watched so.
    pub(crate) hls_window_s: u64,
    /// The same of streams without HLS viewers; 0: three segments.
    pub(crate) hls_unwatched_s: u64,
    /// Whether streams may be pulled from this machine and private networks. Always in
    /// development mode.
    pub(crate) pull_private_networks: bool,
    /// Where recordings are; empty: `recordings` in the data folder.
    pub(crate) recordings: PathBuf,
    /// Disk space that they leave free, so that the log goes on.
    pub(crate) reserve_bytes: u64,
    /// The pattern for their names; empty: `{streamId}_{startTime}_{endTime}`.
    pub(crate) recording_names: String,
    /// Days for which finished recordings stay on this node; 0: for good.
    pub(crate) recordings_days: u32,
    /// The same of screenshots.
    pub(crate) screenshots_days: u32,
    /// Where finished recordings are copied to, if a bucket is named.
    pub(crate) store: S3,
}

/// Rooms sent out as streams.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct EgressConfig {
    /// The program that mixes rooms; empty: `stoa-mixer` beside this one, if it is there.
    pub(crate) worker: PathBuf,
    /// Egresses that each API key may run at once.
    pub(crate) active_per_key: u32,
    /// Minutes of egress that each API key may use in 30 days; 0: any number.
    pub(crate) minutes_per_key: u32,
    /// Whether targets may be on this machine and in private networks. Always in development mode.
    pub(crate) private_networks: bool,
    /// The folder of backgrounds and logos; empty: `images` in the data folder.
    pub(crate) images: PathBuf,
}

/// Webhook receivers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Webhook {
    /// Where events are posted.
    pub(crate) urls: Vec<String>,
    /// The API key whose secret signs them.
    pub(crate) api_key: String,
}

/// Access rules for publishing or playing.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AccessConfig {
    /// Keys that sign URLs, the first one those of this node; a second one lets old URLs live on
    /// while keys change. Empty: derived from the API keys, so that nothing is open and `stoa
    /// sign` makes URLs.
    pub(crate) keys: Vec<String>,
    /// Whether URLs need no signature. Always in development mode.
    pub(crate) open: bool,
    /// Hosts whose pages may show streams, `*.example.org` for all below; empty: all.
    pub(crate) referers: Vec<String>,
    /// Addresses and networks that are let in, such as `192.0.2.0/24`; empty: all.
    pub(crate) addresses: Vec<Network>,
    /// Those that are not.
    pub(crate) addresses_denied: Vec<Network>,
}

/// Limits of the HTTP endpoints.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Limit {
    /// Most WebSockets at once.
    pub(crate) sockets_max: usize,
    /// Joins a second from one address.
    pub(crate) joins_per_second: u32,
}

/// Logging.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Log {
    /// A filter such as `info` or `info,sfu_shard=debug`.
    pub(crate) level: String,
    /// One JSON object a line instead of text.
    pub(crate) json: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            dev: false,
            data: PathBuf::from("stoa-data"),
            port_base: PORT_BASE,
            bind: IpAddr::V4(Ipv4Addr::UNSPECIFIED),
            behind_proxy: false,
            path_prefix: String::new(),
            keys: BTreeMap::new(),
            keys_file: PathBuf::new(),
            key_grants: BTreeMap::new(),
            source: super::Source::default(),
            key_history: KeyHistory::default(),
            rtc: Rtc::default(),
            tls: platform_tls::Config::default(),
            turn: sfu_turn::Config::default(),
            room: Room::default(),
            chat: Chat::default(),
            push: notify_push::Config::default(),
            callbacks: notify_callbacks::Config::default(),
            files: im_files::Config::default(),
            storage: storage_store::Config::default(),
            sms: notify_sms::Config::default(),
            library: crate::library::LibraryConfig::default(),
            media: crate::library::MediaConfig::default(),
            live: Live::default(),
            egress: EgressConfig::default(),
            webhook: Webhook::default(),
            cluster: cluster_join::Settings::default(),
            level_max: Level::MAX,
            program: String::new(),
            skip_entries: Vec::new(),
            skip_commands: Vec::new(),
            limit: Limit::default(),
            timeouts: TimeoutsConfig::default(),
            log: Log::default(),
            otlp: platform_traces::Config::default(),
            drain_s: 60,
        }
    }
}

impl Default for Rtc {
    fn default() -> Self {
        let Timeouts { track_timeout, peer_timeout, data_rate_min } = Timeouts::default();
        Self {
            shards: 0,
            bind: None,
            node_ips: Vec::new(),
            tcp_disabled: false,
            ice_servers: Vec::new(),
            codecs: Vec::new(),
            track_timeout_s: track_timeout.as_secs(),
            participant_timeout_s: peer_timeout.as_secs(),
            relay_addresses: Vec::new(),
            slow_data_bps: u32::try_from(data_rate_min.as_bps()).unwrap_or(u32::MAX),
        }
    }
}

impl Rtc {
    /// The timeouts of the media threads.
    #[must_use]
    pub(crate) const fn timeouts(&self) -> Timeouts {
        Timeouts {
            track_timeout: Duration::from_secs(self.track_timeout_s),
            peer_timeout: Duration::from_secs(self.participant_timeout_s),
            data_rate_min: Bitrate::from_bps(self.slow_data_bps as u64),
        }
    }
}

impl Default for Room {
    fn default() -> Self {
        Self {
            auto_create: true,
            empty_timeout_s: 300,
            departure_timeout_s: 20,
            max_participants: 0,
            enable_remote_unmute: false,
        }
    }
}

impl Default for Live {
    fn default() -> Self {
        Self {
            push: AccessConfig::default(),
            play: AccessConfig::default(),
            rtmp_per_address: 1_000,
            hls_window_s: 60,
            hls_unwatched_s: 0,
            pull_private_networks: false,
            recordings: PathBuf::new(),
            reserve_bytes: 1 << 30,
            recording_names: String::new(),
            recordings_days: 0,
            screenshots_days: 0,
            store: S3::default(),
        }
    }
}

impl Default for EgressConfig {
    fn default() -> Self {
        Self {
            worker: PathBuf::new(),
            active_per_key: 100,
            minutes_per_key: 0,
            private_networks: false,
            images: PathBuf::new(),
        }
    }
}

impl Default for Limit {
    fn default() -> Self {
        Self { sockets_max: 20_000, joins_per_second: 200 }
    }
}

impl Default for Log {
    fn default() -> Self {
        Self { level: "info".to_owned(), json: false }
    }
}
