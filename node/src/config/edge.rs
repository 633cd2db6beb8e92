//! The configuration of an edge: the section `[edge]`, and some of a node's keys.

use std::{net::IpAddr, path::PathBuf};

use anyhow::{Context as _, bail, ensure};
use live_origin::edge::{UplinkSettings, wire::NAME_BYTES_MAX};
use serde::{Deserialize, Serialize};

use super::{Config, Flags, changes::is_among};

/// The key of edges in development mode.
pub(super) const DEV_KEY: &str = "secret";

/// The keys and sections that an edge reads. It refuses the others: an operator who restricts
/// `live.play` on an edge must learn that this has no effect.
const READ_BY_EDGES: &[&str] = &[
    "behind_proxy",
    "bind",
    // It is not read, but the image sets it.
    "data",
    "drain_s",
    "edge",
    "egress.worker",
    "limit.joins_per_second",
    "live.applications",
    "live.opus_transcoders",
    "live.rtmp_per_address",
    "live.rtmp_port",
    "live.rtmps_port",
    "live.streams_max",
    "live.viewers_max",
    "live.whep_transcoders",
    "log",
    "metrics_addresses",
    "path_prefix",
    "port_base",
    "rtc",
    "timeouts",
    "tls.bind",
    "tls.certificate",
    "tls.hsts_s",
    "tls.key",
    "tls.port",
    "trusted_proxies",
    "turn",
];

/// The section `[edge]`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct EdgeConfig {
    /// The HTTP URLs of nodes, of other edges or of their load balancers. The edge uses the first
    /// that is ready. The flag is `--upstream`.
    pub(crate) upstreams: Vec<String>,
    /// One of the cluster's `live.edge_keys`. In development mode, empty means `secret`.
    pub(crate) key: String,
    /// The edge's name in the console, of at most 128 bytes. Empty means the machine's name. The
    /// flag is `--name`.
    pub(crate) name: String,
}

/// The flags of `stoa edge`.
#[derive(Debug, clap::Args)]
pub(crate) struct EdgeFlags {
    /// URL of a node or of another edge; repeat it for failover, the preferred one first.
    #[arg(long, value_name = "URL")]
    upstream: Vec<String>,
    /// Configuration file (TOML).
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    /// The edge's name in the console [default: the machine's].
    #[arg(long)]
    name: Option<String>,
    /// Development mode: the key that a node with --dev accepts, loopback only.
    #[arg(long)]
    dev: bool,
    /// HTTP port; every other port keeps its distance to it [default: 7880].
    #[arg(long)]
    port_base: Option<u16>,
    /// Address to listen on [default: 0.0.0.0; 127.0.0.1 with --dev].
    #[arg(long)]
    bind: Option<IpAddr>,
    /// Check the configuration without starting the edge.
    #[arg(long)]
    pub(crate) check: bool,
}

impl Config {
    /// Reads the configuration of an edge.
    ///
    /// # Errors
    /// As [`Self::load`], or a key is only for nodes.
    pub(crate) fn for_edge(flags: EdgeFlags) -> anyhow::Result<Self> {
        let EdgeFlags { upstream, config: file, name, dev, port_base, bind, .. } = flags;
        let flags = Flags { dev, port_base, bind, ..Flags::default() };
        let mut config = Self::read(file.as_deref(), flags)?;

        // Nodes and edges may share their variables, and an edge orders no certificate.
        if let Some(domain) = config.domain.take() {
            config.tls.domains.retain(|name| name != domain.as_str());
        }

        let mut unset = Self::default();
        unset.override_by(Flags { dev: config.dev, ..Flags::default() });
        let mut unread = unset.changes(&config)?;
        // An edge redirects nothing, and may be told so.
        unread.retain(|key| key != "tls.redirect_port" || config.tls.redirect_port != 0);
        unread.retain(|key| !is_among(key, READ_BY_EDGES));
        ensure!(
            unread.is_empty(),
            "an edge does not read {}: that is for nodes",
            unread.join(", ")
        );
        config.tls.redirect_port = 0;

        let edge = &mut config.edge;
        if !upstream.is_empty() {
            edge.upstreams = upstream;
        }
        if let Some(name) = name {
            edge.name = name;
        }
        if edge.key.is_empty() && config.dev {
            DEV_KEY.clone_into(&mut edge.key);
        }

        config.edge.uplink_settings("")?;
        config.check_values()?;
        Ok(config)
    }

    /// Checks a node's keys for edges. An edge must get nothing with which it could write.
    pub(super) fn check_edge_keys(&self) -> anyhow::Result<()> {
        ensure!(
            self.edge == EdgeConfig::default(),
            "[edge] is for `stoa edge`: a node takes the keys of edges as live.edge_keys"
        );

        let live = &self.live;
        let keys = || live.edge_keys.iter().filter(|key| !(self.dev && *key == DEV_KEY));
        for key in keys() {
            check_key("a key of live.edge_keys", key)?;
        }

        let grants_more = |key: &String| {
            let secrets = self.keys.values().chain(&live.push.keys).chain([&self.chat.secret]);
            secrets.map(|secret| secret.trim()).any(|secret| secret == key.trim())
        };
        let others = "is also an API secret, chat.secret or one of live.push.keys";
        if keys().any(grants_more) {
            bail!("a key of live.edge_keys {others}: give edges one of their own");
        }
        if keys().next().is_some() && live.play.keys.iter().any(grants_more) {
            bail!("edges get live.play.keys, and one of those {others}: use different keys");
        }
        Ok(())
    }
}

impl EdgeConfig {
    /// The settings of an edge whose program has this version.
    ///
    /// # Errors
    /// A value is missing or invalid.
    pub(crate) fn uplink_settings(&self, version: &str) -> anyhow::Result<UplinkSettings> {
        ensure!(
            !self.upstreams.is_empty(),
            "no upstream is given: use --upstream or edge.upstreams"
        );
        // The URL is not repeated, because it may have a password.
        let parse = |(url, number): (&String, usize)| {
            url.parse().with_context(|| format!("upstream {number} (edge.upstreams, --upstream)"))
        };
        let upstreams = self.upstreams.iter().zip(1..).map(parse).collect::<Result<_, _>>()?;

        check_key("edge.key (STOA_EDGE__KEY)", &self.key)?;
        ensure!(self.name.len() <= NAME_BYTES_MAX, "edge.name has over {NAME_BYTES_MAX} bytes");
        let name = match self.name.trim() {
            "" => std::fs::read_to_string("/proc/sys/kernel/hostname").unwrap_or_default(),
            name => name.to_owned(),
        };

        let key = self.key.trim().to_owned();
        Ok(UplinkSettings { upstreams, key, name: name.trim().into(), version: version.into() })
    }
}

/// A key travels in an HTTP header. Blanks around it are ignored: files of secrets end in one.
fn check_key(what: &str, key: &str) -> anyhow::Result<()> {
    let key = key.trim();
    ensure!(!key.is_empty(), "{what} is empty; `openssl rand -hex 32` makes a good one");

    let is_printable = key.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
    ensure!(is_printable, "{what} may have only printable ASCII characters");
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::Config;

    #[test]
    fn edges_get_no_key_that_publishes_or_calls_the_api() {
        let check = |edge_keys: &[&str], play_key: &str| {
            let mut config = Config::default();
            config.keys.insert("key".into(), "api".into());
            config.live.push.keys = vec!["push".into()];
            config.live.play.keys = vec![play_key.into()];
            config.live.edge_keys = edge_keys.iter().map(ToString::to_string).collect();
            config.check_edge_keys().map_err(|error| error.to_string())
        };

        assert_eq!(check(&["edge\n"], "play"), Ok(()));
        assert_eq!(check(&[], "push"), Ok(()));
        assert!(check(&["edge"], "push").unwrap_err().starts_with("edges get live.play.keys"));
        assert!(check(&["api\n"], "play").unwrap_err().contains("one of their own"));
        assert!(check(&["schlüssel"], "play").unwrap_err().contains("ASCII"));
    }
}
