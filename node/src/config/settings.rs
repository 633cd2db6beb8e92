//! Configuration keys and their defaults.

use std::{
    collections::BTreeMap,
    net::{IpAddr, Ipv4Addr},
    num::NonZeroU16,
    path::PathBuf,
    time::Duration,
};

use applications::Keyring;
use im_notify::sms::SecretText;
use live_core::url_signing::Network;
use live_origin::record::S3;
use proto::{level::Level, unit::Bitrate};
use serde::{Deserialize, Serialize};
use sfu_shard::api::Timeouts;

use super::{Domain, PORT_BASE, timeouts::TimeoutsConfig};
use crate::limits::ChatLimits;

/// Everything an operator can set.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Config {
    /// Development mode, also set by `--dev`. It adds the API key `devkey` with the secret
    /// `secret`, binds HTTP to loopback, gives the demo page tokens, and lets clients provoke
    /// faults with `simulateScenario`. Never use it on a node that others can reach.
    pub(crate) dev: bool,
    /// The folder in which the node keeps its state and files. The flag is `--data`.
    pub(crate) data: PathBuf,
    /// The name at which clients reach the node, such as `meet.example.org`. The node orders a
    /// certificate for it, unless `[tls]` has one or `behind_proxy` is set, and the links that
    /// commands print have it. A node behind NAT advertises the name's addresses for media, unless
    /// `rtc.node_ips` or `rtc.stun_servers` is set.
    pub(crate) domain: Option<Domain>,
    /// The HTTP port, from 1 to 65503. The other ports keep their distance to it, unless their own
    /// keys are set. The flag is `--port-base`.
    pub(crate) port_base: u16,
    /// The address that the node listens on; `::` means IPv4 and IPv6. The flag is `--bind`;
    /// without it, development mode always takes `127.0.0.1`.
    pub(crate) bind: IpAddr,
    /// Whether the node trusts the last entry of `X-Forwarded-For`, and `X-Forwarded-Prefix`, on
    /// its HTTP port. It does so only for requests from its own machine and from
    /// `trusted_proxies`.
    pub(crate) behind_proxy: bool,
    /// The addresses and networks of the proxies and load balancers on other machines, such as
    /// `10.0.0.5` or `10.0.0.0/24`. It needs `behind_proxy`.
    pub(crate) trusted_proxies: Vec<Network>,
    /// The addresses and networks that may read [`/metrics`](../operating/monitoring.md) on the
    /// HTTP port without a token, as the node's own machine may.
    pub(crate) metrics_addresses: Vec<Network>,
    /// The path under which clients reach the node, such as `/stoa`. It must not begin like one of
    /// the node's own paths. Empty means the root.
    pub(crate) path_prefix: String,
    /// The API keys, as `name = "secret"`. A node needs at least one, and all nodes need the same.
    /// A secret that is well known or has fewer than 16 bytes is refused, and one below 32 bytes
    /// causes a warning. `STOA_KEYS` adds keys as lines of `name: secret`.
    pub(crate) keys: BTreeMap<String, String>,
    /// A file with more API keys, as lines of `name = "secret"` or `name: secret`. The path is
    /// relative to the configuration file.
    pub(crate) keys_file: PathBuf,
    /// The grants that an API key may sign, as `name = ["roomJoin", "im"]`. A key that is not
    /// listed may sign all of them, unless it is in `library.separate_keys`. Beside applications,
    /// it has no rights unless an application lists it or it is the cluster's only key.
    pub(crate) key_grants: BTreeMap<String, Vec<String>>,
    /// An [application](../operating/applications.md), which owns the names that begin with
    /// `NAME--`. Give all nodes the same sections.
    pub(crate) applications: BTreeMap<String, applications::ApplicationConfig>,
    /// The [name, logo and colour](../operating/console.md#name-logo-and-colour) of the pages.
    /// Give all nodes the same section.
    pub(crate) brand: gateway::BrandConfig,
    /// The sites that may [embed messages and calls](../guides/embed.md). Give all nodes the same
    /// section.
    pub(crate) embed: gateway::EmbedConfig,
    /// The media of [calls](../calls/rooms.md): threads, addresses, codecs and timeouts.
    pub(crate) rtc: Rtc,
    /// [HTTPS](../operating/tls.md) is on if a certificate or domains are given. A reload applies
    /// changes to new connections, but turning HTTPS on or off needs a restart.
    pub(crate) tls: cluster_tls::Config,
    /// The embedded [TURN server](../operating/turn.md) is on if one of its ports is set.
    pub(crate) turn: sfu_turn::Config,
    /// The defaults of [rooms](../calls/rooms.md). A reload applies them to new requests and
    /// rooms.
    pub(crate) room: Room,
    /// [Accounts](../chat/accounts.md) and the chat of calls.
    pub(crate) chat: Chat,
    /// [Push notifications](../chat/push.md) for users who are away. Give all nodes the same
    /// section.
    pub(crate) push: im_notify::push::Config,
    /// [Callbacks](../chat/callbacks.md) from chat to your back end. Give all nodes the same
    /// section: a node without it asks nobody.
    pub(crate) callbacks: im_notify::callbacks::Config,
    /// The [files](../chat/files.md) that users send in chat.
    pub(crate) files: im_server::files::Config,
    /// How a cluster [keeps copies](../operating/storage.md) of chat's files, assets and
    /// recordings.
    pub(crate) storage: cluster_store::Config,
    /// [SMS](../chat/sms.md). Give all nodes the same section. Prices and budgets share one unit
    /// of your choice.
    pub(crate) sms: im_notify::sms::Config,
    /// The [media library](../library/assets.md).
    pub(crate) library: super::library::LibraryConfig,
    /// The workers that [process media](../library/processing.md) on this node.
    pub(crate) media: super::library::MediaConfig,
    /// [Live streams](../streaming/streams.md) and their [recordings](../streaming/recording.md).
    pub(crate) live: Live,
    /// Makes a process an [edge](../streaming/edges.md). Only `stoa edge` takes these keys.
    pub(crate) edge: super::edge::EdgeConfig,
    /// [Egress](../calls/egress.md) sends a room out as a live stream.
    pub(crate) egress: EgressConfig,
    /// The [telephone](../calls/telephone.md) is on if `sip.secret` is set. Give all nodes the
    /// same section.
    pub(crate) sip: phone_service::SipConfig,
    /// The [history of calls](../calls/history.md). The leader's values hold for the cluster, so
    /// give all nodes the same.
    pub(crate) history: super::history::History,
    /// [Rooms that accounts own](../calls/owned-rooms.md). The leader's values hold for the
    /// cluster, so give all nodes the same.
    pub(crate) meetings: meetings::MeetingsConfig,
    /// [Webhooks](../calls/webhooks.md) report the events of rooms and streams.
    pub(crate) webhook: Webhook,
    /// How the node takes part in a [cluster](../operating/cluster.md). A single node needs none
    /// of these keys.
    pub(crate) cluster: cluster_admin::join::Settings,
    /// [Operators](../operating/operators.md) sign in to the console, and an audit log records who
    /// did what. Give all nodes the same section.
    pub(crate) operators: cluster_operators::OperatorsConfig,
    /// Limits of the HTTP port. A reload applies them to new requests and connections.
    pub(crate) limit: Limit,
    /// How long the node waits before it takes a peer for gone. Each timeout is from 1 to 600
    /// seconds.
    pub(crate) timeouts: TimeoutsConfig,
    /// What the node logs.
    pub(crate) log: Log,
    /// The export of [traces](../operating/monitoring.md) to an OpenTelemetry collector.
    pub(crate) otlp: platform_telemetry::traces::Config,
    /// The longest time, in seconds, that a stopping node waits for its participants to leave or
    /// to move to another node. In development mode it does not wait.
    pub(crate) drain_s: u64,
    /// The highest feature level that the node admits to knowing. Lower it by one to test a node
    /// as if it were the previous release. A lower value is refused.
    pub(crate) level_max: Level,
    /// Where it was read from; not a key.
    #[serde(skip)]
    pub(crate) source: super::Source,
    /// What the node signs and seals with; not a key.
    #[serde(skip)]
    pub(crate) keyring: Keyring,
    /// The defects with which the node runs, as sentences; not a key.
    #[serde(skip)]
    pub(crate) defects: Vec<String>,
    /// The program's version; not a key.
    #[serde(skip)]
    pub(crate) program: String,
    /// What was found out about its public address at the start; not a key.
    #[serde(skip)]
    pub(crate) public: PublicAddresses,
    /// `--skip-entry`; not a key.
    #[serde(skip)]
    pub(crate) skip_entries: Vec<u64>,
    /// `--skip-command`; not a key.
    #[serde(skip)]
    pub(crate) skip_commands: Vec<cluster_raft::CommandName>,
    /// `--accept-lost-log`; not a key.
    #[serde(skip)]
    pub(crate) accepts_lost_log: bool,
}

/// What a node behind NAT finds out at its start.
#[derive(Clone, Debug, Default)]
pub(crate) struct PublicAddresses {
    pub(crate) by_stun: Option<IpAddr>,
    /// Those that the machine does not have itself.
    pub(crate) of_domain: Vec<IpAddr>,
}

/// Media settings.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Rtc {
    /// The number of media threads, at most 8. Each has its own UDP port. 0 means one for each
    /// core.
    pub(crate) shards: u8,
    /// The address that the media ports listen on. Unset means the top-level `bind`. In
    /// development mode it means every address, because a browser with a network does not pair
    /// its addresses with loopback alone.
    pub(crate) bind: Option<IpAddr>,
    /// The addresses that clients are told to send media to. Set them behind NAT. Empty means the
    /// bound address, or the machine's own. `STOA_PUBLIC_IP` sets this key too.
    pub(crate) node_ips: Vec<IpAddr>,
    /// Whether clients are also told 127.0.0.1, for a browser that reaches a container by its
    /// published ports. It has no effect once `domain` or `rtc.node_ips` is set.
    pub(crate) advertise_loopback: bool,
    /// The UDP port of the first media thread; the others follow it. Unset means `port_base` + 2.
    pub(crate) udp_port: Option<NonZeroU16>,
    /// The port of media over TCP. 0 turns it off. Unset means `port_base` + 1.
    pub(crate) tcp_port: Option<u16>,
    /// STUN servers, as `HOST:PORT`, that the node asks in turn for its public address when it
    /// starts. The address counts as the last entry of `rtc.node_ips`. If no server answers, the
    /// node does not start. Clients are not told about these servers.
    pub(crate) stun_servers: Vec<String>,
    /// Whether media over TCP is turned off.
    pub(crate) tcp_disabled: bool,
    /// Other STUN and TURN servers that clients are told about.
    pub(crate) ice_servers: Vec<IceServer>,
    /// The codecs that are offered, out of `audio/opus`, `video/VP8`, `video/H264`, `video/VP9`,
    /// `video/AV1` and `video/H265`. Empty means all but H.265, which egress cannot read.
    pub(crate) codecs: Vec<String>,
    /// The seconds without media after which a track appears muted. It must be positive; below 10,
    /// ordinary pauses trigger it.
    pub(crate) track_timeout_s: u64,
    /// The seconds without any packet after which a participant is removed. It must be larger than
    /// `rtc.track_timeout_s`.
    pub(crate) participant_timeout_s: u64,
    /// Broadcasts of reliable data do not wait for a receiver that takes fewer bits a second than
    /// this for 5 seconds. It is disconnected once it is 512 KiB behind, and joins again. With 0
    /// they wait for every receiver.
    pub(crate) slow_data_bps: u32,
    /// Where other nodes send media to this one, with one address for each media thread. Empty
    /// means the media ports.
    pub(crate) relay_addresses: Vec<std::net::SocketAddr>,
}

/// A server for NAT traversal.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct IceServer {
    /// The server's URLs with their scheme, such as `turn:turn.example.org`.
    pub(crate) urls: Vec<String>,
    /// The user name that clients give the server.
    pub(crate) username: String,
    /// The password that clients give the server.
    pub(crate) credential: String,
}

/// Defaults of rooms that do not say otherwise.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Room {
    /// Whether joining a room that does not exist creates it. A token with `roomCreate` always
    /// creates it.
    pub(crate) auto_create: bool,
    /// The seconds after which a room closes if it was never joined.
    pub(crate) empty_timeout_s: u64,
    /// The seconds after which a room closes once its last participant has left.
    pub(crate) departure_timeout_s: u64,
    /// The most participants in a room. 0 means the maximum, which is 10000.
    pub(crate) max_participants: u32,
    /// Whether moderators may unmute another participant's track.
    pub(crate) enable_remote_unmute: bool,
    /// Whether participants may store and fetch [data blobs](../calls/rooms.md#data-blobs).
    pub(crate) enable_data_blobs: bool,
}

/// Chat.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Chat {
    /// Whether users may create their own accounts. In development mode they always may.
    pub(crate) sign_up: bool,
    /// The secret that signs chat's access tokens and the links to its files. It must be the same
    /// on all nodes. If it is empty, it is derived from the API keys, so changing those ends every
    /// access token; log-ins go on with their refresh tokens.
    pub(crate) secret: String,
    /// Whether calls go without a live chat. Their tokens then open no chat socket.
    pub(crate) live_in_calls_disabled: bool,
    /// Whether any account may join a call's live chat without the call's token.
    pub(crate) live_in_calls_open: bool,
    /// Whether users are kept from calling each other in their conversations. Otherwise any
    /// account can get tokens for the rooms of its own calls.
    pub(crate) calls_disabled: bool,
    /// Whether strangers find a user by name who has not chosen otherwise. If unset, only the
    /// accounts of imported rosters find each other.
    pub(crate) findable_by_default: Option<bool>,
    /// Whether this node keeps no index of messages, and deletes the one that it has. Its searches
    /// then find the same messages, but take more time and more pages.
    pub(crate) search_index_disabled: bool,
    /// Within how many hours after a person is [erased](../chat/personal-data.md#the-disks) this
    /// node compacts its files. It begins after half of that time, so 0 means at once.
    pub(crate) purge_within_hours: u32,
    /// Accounts can [log in at an OpenID Connect provider](../chat/oidc.md) if its issuer is
    /// given. Give all nodes the same section.
    pub(crate) oidc: im_server::oidc::AccountOidcConfig,
    /// What clients of chat may use. Each node counts for itself, and a reload applies changes to
    /// new requests and connections. Rates and bursts are from 1 to 1000000. An address is an IPv4
    /// address or an IPv6 /64; set `behind_proxy` behind a proxy, or all users share one.
    pub(crate) limits: ChatLimits,
}

impl Default for Chat {
    fn default() -> Self {
        Self {
            sign_up: false,
            secret: String::new(),
            live_in_calls_disabled: false,
            live_in_calls_open: false,
            calls_disabled: false,
            findable_by_default: None,
            search_index_disabled: false,
            purge_within_hours: 24,
            oidc: im_server::oidc::AccountOidcConfig::default(),
            limits: ChatLimits::default(),
        }
    }
}

/// Live streams.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Live {
    /// Who may publish a stream. A reload applies changes to new connections.
    pub(crate) push: AccessConfig,
    /// Who may watch a stream. A reload applies changes to new requests and connections.
    pub(crate) play: AccessConfig,
    /// The keys with which [edges](../streaming/edges.md) pull streams. Without one, the node
    /// serves no edges. A reload disconnects those whose key is gone. Development mode adds the
    /// key `secret`.
    pub(crate) edge_keys: Vec<String>,
    /// The most streams on this node or edge, from 1 to 100000. It counts those that are published
    /// here, those that are pulled for viewers, and names that are kept for an interrupted
    /// publisher.
    pub(crate) streams_max: usize,
    /// The most RTMP, FLV and WHEP viewers on this node or edge, from 1 to 1000000. As many HLS
    /// requests may wait at once, and the limits on connections grow with it.
    pub(crate) viewers_max: usize,
    /// The most URLs that this node pulls, for streams and ingresses together, from 1 to 65536.
    /// Give all nodes the same value: a new pull is refused when there are so many for each node.
    pub(crate) pulls_max: usize,
    /// The most streams that are recorded on request, from 1 to 65536. The cluster takes so many
    /// for each node, so give all nodes the same value. A node records as many again by
    /// `live.outputs` and by the back end's answers.
    pub(crate) recorded_max: usize,
    /// The most RTMP and RTMPS connections from one IPv4 address or IPv6 /64. Raise it behind a
    /// proxy or a large NAT. 0 means no limit.
    pub(crate) rtmp_per_address: usize,
    /// The TCP port of RTMP. 0 turns it off. If it is not set, the node takes 1935, or `port_base`
    /// + 11 if that was moved, provided that the port is free.
    pub(crate) rtmp_port: Option<u16>,
    /// The TCP port of RTMPS, which uses the address and the certificate of `[tls]`. 0 turns it
    /// off. If it is not set, a node that serves HTTPS takes 1936, or `port_base` + 10 if that
    /// was moved, provided that the port is free.
    pub(crate) rtmps_port: Option<u16>,
    /// The UDP port of SRT. 0 turns it off. If it is not set, the node takes 9000, or `port_base`
    /// + 11 if that was moved, provided that the port is free.
    pub(crate) srt_port: Option<u16>,
    /// The passphrase of 10 to 79 bytes with which every SRT encoder must encrypt. If it is empty,
    /// none may encrypt.
    pub(crate) srt_passphrase: SecretText,
    /// The most SRT connections from one IPv4 address or IPv6 /64. One that was rejected or has
    /// ended counts for three more seconds. 0 means no limit.
    pub(crate) srt_per_address: usize,
    /// The most streams whose video this node transcodes for WHEP viewers at once, because it has
    /// B-frames or unusual pixels, or is neither H.264 nor VP8. The default is one for each core,
    /// and 0 transcodes none.
    pub(crate) whep_transcoders: Option<usize>,
    /// The most streams whose AAC audio this node transcodes to Opus at once, for WHEP viewers and
    /// ingresses. Each takes a process, and further ones have no audio. The default is 64.
    pub(crate) opus_transcoders: Option<usize>,
    /// The most videos that this node transcodes to H.264 at once for mini programs in calls. One
    /// meeting or user gets half of them. The default is four for each core, and 0 transcodes
    /// none.
    pub(crate) call_transcoders: Option<usize>,
    /// How many seconds HLS viewers can go back, from 10 to 3600. The window is held in memory for
    /// each stream that has HLS viewers.
    pub(crate) hls_window_s: u64,
    /// The window of a stream without HLS viewers, in seconds and at most `live.hls_window_s`. 0
    /// means three segments.
    pub(crate) hls_unwatched_s: u64,
    /// Whether streams may be pulled from this machine and from private networks. In development
    /// mode they always may.
    pub(crate) pull_private_networks: bool,
    /// The folder of recordings and screenshots. Empty means `recordings` in the data folder.
    pub(crate) recordings: PathBuf,
    /// The disk space that recordings and screenshots leave free, so that the node can still write
    /// its state.
    pub(crate) reserve_bytes: u64,
    /// The template for the names of recordings. Empty means `{streamId}_{startTime}_{endTime}`.
    pub(crate) recording_names: String,
    /// The days after which finished recordings are deleted from the disks of all nodes, the
    /// library and the bucket of `live.store`, so give all nodes the same value. 0 keeps them
    /// forever.
    pub(crate) recordings_days: u32,
    /// The days after which screenshots are deleted from the disks of all nodes and the bucket of
    /// `live.store`, so give all nodes the same value. 0 keeps them forever.
    pub(crate) screenshots_days: u32,
    /// The S3 bucket that finished recordings are uploaded to.
    pub(crate) store: S3,
    /// Whether the webhook [`stream_viewers_left`](../streaming/events.md#when-viewers-leave)
    /// tells how long each viewer of this node and of its edges has watched. It has their
    /// addresses.
    pub(crate) viewer_events: bool,
    /// The [applications](../streaming/moving.md) beside `live` that encoders and players may use.
    /// The first that matches counts. Give all nodes the same list; edges get it from them.
    pub(crate) applications: Vec<live_core::name_rules::ApplicationRule>,
    /// The streams of encoders and pulls that are [recorded and
    /// forwarded](../streaming/moving.md#recording-and-forwarding) without a request. The first
    /// entry that matches counts. Give all nodes the same list.
    pub(crate) outputs: Vec<live_core::name_rules::OutputRule>,
}

/// Rooms sent out as streams.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct EgressConfig {
    /// The program that mixes rooms. Empty means `stoa-mixer` beside `stoa`, if it is there.
    pub(crate) worker: PathBuf,
    /// The most egresses that one API key may run at once.
    pub(crate) active_per_key: u32,
    /// The minutes of egress that one API key may use in 30 days. 0 means no limit.
    pub(crate) minutes_per_key: u32,
    /// Whether the targets of streams and egresses, and the webhooks of egresses, may be on this
    /// machine and in private networks. In development mode they always may.
    pub(crate) private_networks: bool,
    /// Whether this node pushes streams, egresses and page recordings to their RTMP targets. If it
    /// is off, `stoa restore` makes a trial, unless it has `--no-trial`.
    pub(crate) push_to_targets: bool,
    /// The folder of backgrounds and logos. Empty means `images` in the data folder.
    pub(crate) images: PathBuf,
    /// Further buckets that a request of the server API may name for its files. They are reached
    /// with the endpoint, region and keys of `live.store`, whose own bucket may always be named.
    pub(crate) buckets: Vec<String>,
}

/// Webhook receivers.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Webhook {
    /// The URLs that events are posted to, at most 64.
    pub(crate) urls: Vec<String>,
    /// The name of the API key whose secret signs the events. It is required if there are URLs.
    pub(crate) api_key: String,
    /// The only [events](../calls/webhooks.md#choosing-events) that the URLs get. Empty means all.
    /// An unknown name is refused. The list of the delivering node counts, so give all nodes the
    /// same list.
    pub(crate) include_events: Vec<String>,
    /// The events that the URLs do not get. Only one of the two lists may be set.
    pub(crate) exclude_events: Vec<String>,
    /// Whether a room's events wait behind one that the receiver fails at, for up to 24 hours.
    /// Otherwise that event is [set aside](../calls/webhooks.md#events-that-are-set-aside).
    pub(crate) strict_order: bool,
    /// The receivers of [callbacks in Tencent Cloud's
    /// format](../streaming/tencent-live.md#callbacks). They count towards the 64 URLs.
    pub(crate) tencent: Vec<rooms_webhooks::TencentReceiver>,
    /// Writes the events to [a bucket or folder](../calls/webhooks.md#events-in-a-bucket).
    pub(crate) archive: rooms_webhooks::ArchiveConfig,
}

/// Access rules for publishing or playing.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct AccessConfig {
    /// The keys with which back ends sign URLs. Stoa's own URLs end with the first. A second one
    /// keeps old URLs valid while you change keys.
    pub(crate) keys: Vec<String>,
    /// Whether the first key alone signs Stoa's own URLs, so that a CDN or a proxy can check them.
    /// They then outlast the revocation of the API key or operator that asked for them.
    pub(crate) sign_with_keys: bool,
    /// Whether URLs work without a signature. In development mode they always do.
    pub(crate) open: bool,
    /// The hosts whose pages are allowed; `*.example.org` stands for all hosts below that one.
    /// Empty allows all.
    pub(crate) referers: Vec<String>,
    /// The addresses and networks that are allowed, such as `192.0.2.0/24` or `2001:db8::/32`.
    /// Empty allows all.
    pub(crate) addresses: Vec<Network>,
    /// The addresses and networks that are refused.
    pub(crate) addresses_denied: Vec<Network>,
}

/// Limits of the HTTP endpoints.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Limit {
    /// The most WebSockets that the node holds at once.
    pub(crate) sockets_max: usize,
    /// The most joins a second from one address.
    pub(crate) joins_per_second: u32,
}

/// Logging.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct Log {
    /// One of `off`, `error`, `warn`, `info`, `debug` and `trace`, or levels by module, such as
    /// `info,sfu_shard=debug`. An unknown level means `info`, with a warning; for a module it is
    /// an error. `STOA_LOG` sets it too.
    pub(crate) level: String,
    /// Whether each line is a JSON object instead of text.
    pub(crate) json: bool,
}

impl Default for Config {
    fn default() -> Self {
        Self {
            dev: false,
            data: PathBuf::from("stoa-data"),
            domain: None,
            port_base: PORT_BASE,
            bind: IpAddr::V4(Ipv4Addr::UNSPECIFIED),
            behind_proxy: false,
            trusted_proxies: Vec::new(),
            metrics_addresses: Vec::new(),
            path_prefix: String::new(),
            keys: BTreeMap::new(),
            keys_file: PathBuf::new(),
            key_grants: BTreeMap::new(),
            applications: BTreeMap::new(),
            source: super::Source::default(),
            keyring: Keyring::default(),
            brand: gateway::BrandConfig::default(),
            embed: gateway::EmbedConfig::default(),
            rtc: Rtc::default(),
            tls: cluster_tls::Config::default(),
            turn: sfu_turn::Config::default(),
            room: Room::default(),
            chat: Chat::default(),
            push: im_notify::push::Config::default(),
            callbacks: im_notify::callbacks::Config::default(),
            files: im_server::files::Config::default(),
            storage: cluster_store::Config::default(),
            sms: im_notify::sms::Config::default(),
            library: super::library::LibraryConfig::default(),
            media: super::library::MediaConfig::default(),
            live: Live::default(),
            edge: super::edge::EdgeConfig::default(),
            egress: EgressConfig::default(),
            sip: phone_service::SipConfig::default(),
            history: super::history::History::default(),
            meetings: meetings::MeetingsConfig::default(),
            webhook: Webhook::default(),
            cluster: cluster_admin::join::Settings::default(),
            level_max: Level::MAX,
            defects: Vec::new(),
            program: String::new(),
            public: PublicAddresses::default(),
            skip_entries: Vec::new(),
            accepts_lost_log: false,
            skip_commands: Vec::new(),
            operators: cluster_operators::OperatorsConfig::default(),
            limit: Limit::default(),
            timeouts: TimeoutsConfig::default(),
            log: Log::default(),
            otlp: platform_telemetry::traces::Config::default(),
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
            advertise_loopback: false,
            udp_port: None,
            tcp_port: None,
            stun_servers: Vec::new(),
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
            enable_data_blobs: true,
        }
    }
}

impl Default for Live {
    fn default() -> Self {
        Self {
            push: AccessConfig::default(),
            play: AccessConfig::default(),
            edge_keys: Vec::new(),
            streams_max: 10_000,
            pulls_max: 200,
            recorded_max: 1_000,
            viewers_max: 20_000,
            rtmp_per_address: 1_000,
            rtmp_port: None,
            rtmps_port: None,
            srt_port: None,
            srt_passphrase: SecretText::default(),
            srt_per_address: 100,
            whep_transcoders: None,
            opus_transcoders: None,
            call_transcoders: None,
            hls_window_s: 60,
            hls_unwatched_s: 0,
            pull_private_networks: false,
            recordings: PathBuf::new(),
            reserve_bytes: 1 << 30,
            recording_names: String::new(),
            recordings_days: 0,
            screenshots_days: 0,
            store: S3::default(),
            viewer_events: false,
            applications: Vec::new(),
            outputs: Vec::new(),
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
            push_to_targets: true,
            images: PathBuf::new(),
            buckets: Vec::new(),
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
