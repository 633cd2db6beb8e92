//! The configuration section `[cluster]`, and the flags that override it.

use std::{
    fmt, fs,
    net::{IpAddr, SocketAddr},
    path::{Path, PathBuf},
    str::FromStr,
    time::Duration,
};

use anyhow::{Context as _, anyhow, ensure};
use axum::http::Uri;
use cluster_raft::{Advertised, Config, LevelOptions, Member, Timing};
use proto::id::NodeId;
use serde::{Deserialize, Serialize};

use crate::{
    Coordinates, Site,
    join::{
        address::{find_own, parse_address},
        credential::{SharedSecret, Token},
        protocol::URL_BYTES_MAX,
    },
};

/// The default of `cluster.replace_after_s`: enough for a restart on another machine.
const REPLACE_AFTER_S: u32 = 45;
/// The default of `cluster.dead_voter_after_s`: enough for a machine to reboot.
const DEAD_VOTER_AFTER_S: u32 = 600;
/// Below this, the pause of an election or a restart would move votes.
const DEAD_VOTER_AFTER_S_MIN: u32 = 5;
/// The default of `cluster.voters`: two may fail, and a write waits for three disks.
const VOTERS: u16 = 5;
/// As long as the value of a Kubernetes label.
const REGION_BYTES_MAX: usize = 63;

/// How a node takes part in a cluster. An empty text or path means none.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Settings {
    /// The node's id, which must never be used for another node. Unset means the id on its disk,
    /// or else one that the cluster assigns, or 1 for a first node.
    pub node: Option<u16>,
    /// The folder with this node's certificate, as made by `stoa cluster init`. It does not go
    /// with a token or a secret, which get the certificate from the cluster.
    pub certificates: PathBuf,
    /// The UDP port on which the node listens for other nodes. Unset means `port_base` + 10.
    pub port: Option<std::num::NonZeroU16>,
    /// Where other nodes reach this one over UDP, as `host:port`. Empty means the address that it
    /// listens on.
    pub address: String,
    /// The URL at which clients reach this node when another one sends them here, such as
    /// `https://b.example.org`. Empty means the address that it listens on.
    pub http: String,
    /// The name of this node's region, such as `eu-central`: up to 63 letters, digits, dots,
    /// hyphens and underscores. Clients are told it when they join a call.
    pub region: String,
    /// The URL of this node, or of its region's load balancer, that `/v1/nearest` tells anybody
    /// who asks. It needs `cluster.region`. Empty means that the node is not listed.
    public_url: String,
    /// The node's latitude in degrees, from -90 (south) to 90, for its distance to clients.
    latitude: Option<f64>,
    /// The node's longitude in degrees, from -180 (west) to 180.
    longitude: Option<f64>,
    /// Whether a new node waits for `stoa cluster add` instead of founding a cluster. It needs
    /// `cluster.certificates`.
    pub join: bool,
    /// The number of voters up to which joining nodes get a vote. Further nodes follow the log,
    /// and take over the vote of a voter that is removed. The leader's value counts. Unset means
    /// 5.
    voters: Option<u16>,
    /// Whether this node joins as one that never votes and does not get the CA's key. It needs a
    /// join token.
    pub(crate) learner: bool,
    /// The longest round trip, in milliseconds up to 300, at which a joining node or a standby
    /// gets a vote; 0 allows 60 ms. Elections are at least as slow as that distance needs, and
    /// adapt to a longer one by themselves. Give all voters the same value.
    round_trip_ms: u16,
    /// The hours for which all nodes must have known a feature level before the cluster raises it.
    /// Unset means 24, or 0 in development mode.
    pub level_after_h: Option<u32>,
    /// The seconds for which a member may come back before a new node takes its place. Unset means
    /// 45.
    replace_after_s: Option<u32>,
    /// The seconds for which a voter must be dead before a standby takes its vote, at least 5. The
    /// leader's value counts. Unset means 600, and 0 means never.
    dead_voter_after_s: Option<u32>,
    /// The memory in MiB, at least 1, in which the node keeps the database's rows and the end of
    /// the log. With less, more reads go to the disk. Unset means 160.
    cache_mib: Option<u16>,
    /// The `host:port` addresses of other nodes: of any members when joining with a token, and of
    /// all nodes with the shared secret. A node that has joined searches there for members that
    /// have moved. The flag is `--join`.
    peers: Vec<String>,
    /// A join token from `stoa cluster token`. It needs `cluster.peers`.
    token: Redacted,
    /// A file that holds the join token. The flag is `--token-file`.
    token_file: PathBuf,
    /// A secret of at least 32 bytes that all of `cluster.peers` share, with which they form a
    /// cluster without a token.
    secret: Redacted,
    /// A file that holds the shared secret.
    secret_file: PathBuf,
}

#[derive(Clone, Default, Serialize, Deserialize)]
#[serde(transparent)]
struct Redacted(String);

impl fmt::Debug for Redacted {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("<redacted>")
    }
}

/// The flags of `stoa serve` for joining.
#[derive(Clone, Debug, Default, clap::Args)]
pub struct JoinFlags {
    /// Join the cluster of the nodes at these mesh addresses. A node that has joined already
    /// searches there for members that have moved.
    #[arg(long, value_name = "HOST:PORT", value_delimiter = ',')]
    pub join: Vec<String>,
    /// File with a token from `stoa cluster token`; or set STOA_CLUSTER__TOKEN.
    #[arg(long, value_name = "FILE")]
    pub token_file: Option<PathBuf>,
}

impl Settings {
    /// Applies flags.
    pub fn override_by(&mut self, flags: JoinFlags) {
        if !flags.join.is_empty() {
            self.peers = flags.join;
            // A node that is configured to join must not found a cluster of its own.
            self.join |= is_set(&self.certificates);
        }
        if let Some(file) = flags.token_file {
            (self.token, self.token_file) = (Redacted::default(), file);
        }
    }

    /// Checks what does not depend on the node's data.
    ///
    /// # Errors
    /// A key is malformed, or does not go with another.
    pub fn check(&self) -> anyhow::Result<()> {
        let has_certificates = is_set(&self.certificates);
        ensure!(
            !self.join || has_certificates,
            "cluster.join needs cluster.certificates: make them with `stoa cluster init`"
        );
        let has_peers = !self.peers()?.is_empty();
        let (has_token, has_secret) = (self.has_token(), self.secret()?.is_some());
        ensure!(!(has_token && has_secret), "set cluster.token or cluster.secret, not both");
        ensure!(
            has_peers || !(has_token || has_secret),
            "cluster.token and cluster.secret need cluster.peers (or --join)"
        );
        ensure!(
            !(has_certificates && (has_token || has_secret)),
            "cluster.token and cluster.secret get certificates from the cluster: remove cluster.certificates"
        );
        if !self.address.is_empty() {
            parse_address(&self.address).context("cluster.address")?;
        }

        self.site()?;
        ensure!(self.voters != Some(0), "cluster.voters must be at least 1");
        ensure!(self.cache_mib != Some(0), "cluster.cache_mib must be at least 1");
        ensure!(
            !matches!(self.dead_voter_after_s, Some(1..DEAD_VOTER_AFTER_S_MIN)),
            "cluster.dead_voter_after_s must be at least {DEAD_VOTER_AFTER_S_MIN}, or 0 for never"
        );
        let round_trip_ms_max = Timing::ROUND_TRIP_MAX.as_millis();
        ensure!(
            u128::from(self.round_trip_ms) <= round_trip_ms_max,
            "cluster.round_trip_ms must be at most {round_trip_ms_max}: make nodes that are further away learners"
        );
        Ok(())
    }

    /// Whether the settings name other nodes, whose API keys this one then needs.
    #[must_use]
    pub const fn names_others(&self) -> bool {
        self.join || !self.peers.is_empty()
    }

    /// Whether the settings are those of a node that joins a running cluster, and founds none.
    #[must_use]
    pub fn only_joins(&self) -> bool {
        self.names_others() && !self.has_secret()
    }

    /// Whether the node forms its cluster with a shared secret.
    #[must_use]
    pub fn has_secret(&self) -> bool {
        !self.secret.0.is_empty() || is_set(&self.secret_file)
    }

    /// Puts this text in the place of the shared secret, whichever key has given that.
    pub fn replace_secret(&mut self, secret: String) {
        self.secret = Redacted(secret);
        self.secret_file = PathBuf::new();
    }

    /// Whether a member would found a new cluster after losing its data, under a new CA. Its old
    /// peers then have no way to prove that it is one of them.
    #[must_use]
    pub fn lacks_peers(&self) -> bool {
        !self.names_others() && self.certificates().is_none()
    }

    /// Where the node is.
    ///
    /// # Errors
    /// A key is malformed, or lacks another.
    pub fn site(&self) -> anyhow::Result<Site> {
        let Self { region, public_url, .. } = self;
        let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b".-_".contains(&byte);
        ensure!(
            region.len() <= REGION_BYTES_MAX && region.bytes().all(is_allowed),
            "cluster.region must be up to {REGION_BYTES_MAX} letters, digits, dots, hyphens and underscores"
        );
        if !public_url.is_empty() {
            ensure!(
                is_http_url(public_url) && !public_url.contains(['@', '?', '#']),
                "cluster.public_url must be a URL such as https://eu.example.org, without a password or query"
            );
            ensure!(!region.is_empty(), "cluster.public_url needs cluster.region");
        }

        let coordinates = Coordinates::new(self.latitude, self.longitude);
        let unless_empty = |text: &str| (!text.is_empty()).then(|| text.to_owned());
        Ok(Site {
            region: unless_empty(region),
            public_url: unless_empty(public_url.trim_end_matches('/')),
            coordinates: coordinates.map_err(|cause| anyhow!("cluster.{cause}"))?,
        })
    }

    /// The id of a node that neither its disk nor a cluster gives one.
    #[must_use]
    pub(crate) fn first_id(&self) -> NodeId {
        NodeId(self.node.unwrap_or(1))
    }

    /// The configured addresses, or else those of the listeners.
    #[must_use]
    pub fn member(&self, mesh: SocketAddr, http: SocketAddr) -> Member {
        Member {
            address: or(&self.address, mesh.to_string()),
            http: or(&self.http, format!("http://{http}")),
        }
    }

    /// Whether `cluster.http` is a URL, if it is set.
    #[must_use]
    pub fn has_valid_http(&self) -> bool {
        self.http.is_empty() || is_http_url(&self.http)
    }

    /// The number of voters up to which nodes get a vote.
    #[must_use]
    pub fn voters_max(&self) -> usize {
        self.voters.unwrap_or(VOTERS).into()
    }

    pub(crate) fn timing(&self) -> Timing {
        Timing::for_round_trip(Duration::from_millis(self.round_trip_ms.into()))
    }

    /// Divides `cluster.cache_mib` among the log and the store, in the ratio of their defaults.
    pub(crate) fn size_caches(&self, config: &mut Config) {
        let Some(cache_mib) = self.cache_mib else { return };
        let fifth = (usize::from(cache_mib) << 20) / 5;

        config.log.recent_bytes = fifth;
        config.store.cache_bytes = 2 * fifth;
        config.store.sled_bytes = 2 * fifth as u64;
    }

    pub(crate) fn replace_after(&self) -> Duration {
        Duration::from_secs(self.replace_after_s.unwrap_or(REPLACE_AFTER_S).into())
    }

    /// `None` if dead voters keep their vote.
    pub(crate) fn dead_voter_after(&self) -> Option<Duration> {
        let seconds = self.dead_voter_after_s.unwrap_or(DEAD_VOTER_AFTER_S);
        (seconds > 0).then(|| Duration::from_secs(seconds.into()))
    }

    /// The peers, canonical and sorted.
    pub(crate) fn peers(&self) -> anyhow::Result<Vec<String>> {
        let peers = self.peers.iter().map(|peer| parse_address(peer));
        let mut peers: Vec<String> = peers.collect::<Result<_, _>>().context("cluster.peers")?;
        peers.sort();
        peers.dedup();
        Ok(peers)
    }

    pub(crate) fn certificates(&self) -> Option<&Path> {
        is_set(&self.certificates).then_some(self.certificates.as_path())
    }

    /// Whether it names nodes to form a cluster with, or to join.
    #[must_use]
    pub const fn has_peers(&self) -> bool {
        !self.peers.is_empty()
    }

    /// Whether the node joins a running cluster with a token.
    #[must_use]
    pub fn has_token(&self) -> bool {
        !self.token.0.is_empty() || is_set(&self.token_file)
    }

    pub(crate) fn token(&self) -> anyhow::Result<Option<Token>> {
        ensure!(
            self.token_file.to_string_lossy().parse::<Token>().is_err(),
            "--token-file takes a file, since others can read command lines; or set STOA_CLUSTER__TOKEN"
        );
        read("cluster.token", &self.token, &self.token_file)
    }

    pub(crate) fn secret(&self) -> anyhow::Result<Option<SharedSecret>> {
        read("cluster.secret", &self.secret, &self.secret_file)
    }
}

/// This node before it has an id.
pub struct Local {
    /// Its `[cluster]` section.
    pub settings: Settings,
    /// The folder of its log.
    pub dir: PathBuf,
    /// Where the mesh listens.
    pub mesh: SocketAddr,
    /// Where HTTP listens.
    pub http: SocketAddr,
    /// What it advertises if it listens on all addresses and none is configured.
    pub machine_ip: IpAddr,
    /// Its program and feature levels.
    pub level: LevelOptions,
}

impl Local {
    /// The addresses that this node tells the others.
    ///
    /// # Errors
    /// With the shared secret, no entry of the peers is this node's, or more than one.
    pub(crate) async fn advertised(&self) -> anyhow::Result<Advertised> {
        let Self { settings, mesh, .. } = self;
        let address = if !settings.address.is_empty() {
            parse_address(&settings.address).context("cluster.address")?
        } else if settings.secret()?.is_some() {
            find_own(&settings.peers()?, *mesh).await?
        } else {
            return Ok(self.guessed());
        };
        Ok(Advertised { is_address_configured: true, ..self.at(address) })
    }

    /// The addresses of its listeners.
    pub(crate) fn guessed(&self) -> Advertised {
        let ip = if self.mesh.ip().is_unspecified() { self.machine_ip } else { self.mesh.ip() };
        self.at(SocketAddr::new(ip.to_canonical(), self.mesh.port()).to_string())
    }

    fn at(&self, address: String) -> Advertised {
        let (host, _) = address.rsplit_once(':').unwrap_or_default();
        let http = or(&self.settings.http, format!("http://{host}:{}", self.http.port()));
        Advertised {
            member: Member { address, http },
            is_address_configured: false,
            is_http_configured: !self.settings.http.is_empty(),
        }
    }
}

/// The value of `key`, or of the file that `key_file` names.
fn read<T: FromStr<Err = anyhow::Error>>(
    key: &'static str,
    Redacted(text): &Redacted,
    file: &Path,
) -> anyhow::Result<Option<T>> {
    if !is_set(file) {
        return (!text.is_empty()).then(|| text.parse::<T>().context(key)).transpose();
    }
    ensure!(text.is_empty(), "set {key} or {key}_file, not both");
    let named = || format!("{key}_file {}", file.display());
    fs::read_to_string(file).with_context(named)?.parse::<T>().with_context(named).map(Some)
}

fn is_http_url(text: &str) -> bool {
    let has_scheme = |url: Uri| matches!(url.scheme_str(), Some("http" | "https"));
    text.len() <= URL_BYTES_MAX && text.parse().is_ok_and(has_scheme)
}

fn is_set(path: &Path) -> bool {
    !path.as_os_str().is_empty()
}

fn or(text: &str, other: String) -> String {
    if text.is_empty() { other } else { text.to_owned() }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::{Config, NodeId, Settings};

    #[test]
    fn the_caches_add_up_to_their_key_and_to_160_mib_without_it() {
        let sizes = |keys| {
            let mut config = Config::alone(NodeId(1), "data".into());
            serde_json::from_value::<Settings>(keys).unwrap().size_caches(&mut config);
            let Config { log, store, .. } = config;
            [log.recent_bytes as u64, store.cache_bytes as u64, store.sled_bytes]
        };
        assert_eq!(sizes(json!({"cache_mib": 5})), [1 << 20, 2 << 20, 2 << 20]);
        assert_eq!(sizes(json!({"cache_mib": 160})), sizes(json!({})));
    }

    #[test]
    fn a_mistake_is_named_and_no_secret_is_shown() {
        let secret = "hunter2".repeat(5);
        for (keys, expected) in [
            (json!({"secret": secret}), "need cluster.peers"),
            (json!({"peers": ["a"], "secret": "hunter2"}), "cluster.secret: the secret has 7"),
            (json!({"peers": ["a"], "secret": secret, "token": "hunter2"}), "not both"),
            (json!({"peers": ["http://a"]}), "cluster.peers: "),
            (
                json!({"peers": ["a"], "token": "hunter2", "certificates": "c"}),
                "remove cluster.cert",
            ),
            (json!({"address": "0.0.0.0:7890"}), "cluster.address: "),
            (json!({"region": "eu central"}), "cluster.region must be"),
            (json!({"region": "eu", "public_url": "eu.test"}), "cluster.public_url must be"),
            (json!({"public_url": "https://eu.test"}), "needs cluster.region"),
            (json!({"latitude": 50}), "cluster.longitude is missing"),
            (json!({"latitude": 139.7, "longitude": 35.7}), "cluster.latitude must be"),
            (json!({"voters": 0}), "cluster.voters must be at least 1"),
            (json!({"cache_mib": 0}), "cluster.cache_mib must be at least 1"),
            (json!({"dead_voter_after_s": 4}), "cluster.dead_voter_after_s must be at least 5"),
            (json!({"round_trip_ms": 301}), "cluster.round_trip_ms must be at most 300"),
        ] {
            let settings: Settings = serde_json::from_value(keys).unwrap();
            let text = format!("{:#} {settings:?}", settings.check().unwrap_err());
            assert!(text.contains(expected) && !text.contains("hunter2"), "{text}");
        }
    }
}
