//! Configuration: defaults, then a TOML file, then `STOA_*` environment variables, then flags.
//! Later wins.
//!
//! An unknown key is an error that names the nearest known one: a typo must not silently run with a
//! default.

mod aliases;
mod application_sections;
mod changes;
mod edge;
mod environment;
mod files;
mod filter;
mod history;
mod key_lines;
mod log_targets;
mod reader;
#[cfg(test)]
mod reference;
mod secrets;
mod services;
mod settings;
mod stun_servers;
mod timeouts;

use std::{
    net::{IpAddr, Ipv4Addr, SocketAddr},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, bail};
use figment::{
    Figment,
    providers::{Format, Serialized, Toml},
    value::{Dict, Value},
};
use live_core::srt::PASSPHRASE_BYTES;

use self::aliases::CurrentKeys;
pub(crate) use self::{
    edge::EdgeFlags,
    filter::Filter,
    settings::{AccessConfig, Config, Live, Log},
};

/// The HTTP port that every other port is counted from.
pub(crate) const PORT_BASE: u16 = 7880;
/// UDP ports reserved for shards below the node-link port.
pub(crate) const SHARDS_MAX: u8 = 8;

/// What flags may override.
#[derive(Clone, Debug, Default, clap::Args)]
pub(crate) struct Flags {
    /// Development mode: key `devkey`, secret `secret`, loopback only.
    #[arg(long)]
    pub(crate) dev: bool,
    /// Directory of the node's files [default: ./stoa-data].
    #[arg(long)]
    pub(crate) data: Option<PathBuf>,
    /// HTTP port; every other port keeps its distance to it [default: 7880].
    #[arg(long)]
    pub(crate) port_base: Option<u16>,
    /// Address to listen on [default: 0.0.0.0; 127.0.0.1 with --dev].
    #[arg(long)]
    pub(crate) bind: Option<IpAddr>,
    #[command(flatten)]
    pub(crate) join: cluster_join::JoinFlags,
    /// The system chooses the ports that follow from `port_base`, for nodes that share a process.
    #[arg(skip)]
    pub(crate) free_ports: bool,
}

/// What a reload reads again.
#[derive(Clone, Debug, Default)]
pub(crate) struct Source {
    pub(crate) file: Option<PathBuf>,
    pub(crate) flags: Flags,
    /// Warnings about how the text was written, which its values no longer show.
    warnings: Vec<String>,
    /// The top-level entries of `keys_file` that have no effect.
    ignored: Vec<String>,
}

impl Source {
    /// Whether this section stands in `keys_file`, where it has no effect.
    pub(crate) fn ignores(&self, section: &str) -> bool {
        self.ignored.iter().any(|name| name == section)
    }
}

impl Config {
    /// Reads the configuration.
    ///
    /// # Errors
    /// The file cannot be read, a key is unknown or has the wrong type, or the whole makes no
    /// sense.
    pub(crate) fn load(file: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        let config = Self::read(file, flags)?;
        config.check()?;
        Ok(config)
    }

    /// As [`Self::load`], for a command beside the node. Where nothing else gives it a key, it
    /// reads the package's file.
    pub(crate) fn for_command(file: Option<&Path>, dev: bool) -> anyhow::Result<Self> {
        Self::with_flags(file, Flags { dev, ..Flags::default() })
    }

    /// As [`Self::for_command`], with all flags of a node.
    pub(crate) fn with_flags(file: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        let config = Self::read(file, flags.clone())?;
        if config.source.file.is_none() && config.keys.is_empty() {
            return Self::load(files::system_file(), flags);
        }
        config.check()?;
        Ok(config)
    }

    /// As [`Self::for_command`], for `stoa models`. That needs no key, so that engines can be
    /// installed before a node is configured.
    pub(crate) fn for_models(
        file: Option<&Path>,
        data: Option<PathBuf>,
        dev: bool,
    ) -> anyhow::Result<Self> {
        let flags = Flags { dev, data, ..Flags::default() };
        let mut config = Self::read(file, flags.clone())?;
        if config.source.file.is_none() && config.keys.is_empty() {
            config = Self::read(files::system_file(), flags)?;
        }
        config.media.speech.check().map_err(|error| error.within("media.speech"))?;
        Ok(config)
    }

    fn read(file: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        let defaults = Figment::from(Serialized::defaults(Self::default()));
        let known: Dict = defaults.extract().context("reading the defaults")?;
        let mut figment = defaults;
        let mut written = Figment::new();
        // A variable that a template left empty names no file.
        let file = file.filter(|file| !file.as_os_str().is_empty());
        if let Some(file) = file {
            // The library's errors do not say why a file is unreadable.
            written = Figment::from(Toml::string(&files::read("configuration file", file)?));
            figment = figment.merge(CurrentKeys(Toml::file_exact(file)));
        }
        figment = figment.merge(CurrentKeys(environment::Variables { known: &known }));
        reject_unknown(&figment, &known)?;
        let mut config: Self = reader::extract(&figment).context("reading the configuration")?;
        if let Ok(level) = std::env::var("STOA_LOG")
            && !level.trim().is_empty()
        {
            config.log.level = level;
        }
        let mut warnings = Vec::new();
        let mut ignored = Vec::new();
        if !config.keys_file.as_os_str().is_empty() {
            let folder = file.and_then(Path::parent).unwrap_or_else(|| Path::new(""));
            let keys_file = folder.join(&config.keys_file);
            ignored = files::ignored_beside_keys(&keys_file, [&written, &figment])?;
            for (key, secret) in files::keys(&keys_file, &mut warnings)? {
                if *config.keys.entry(key.clone()).or_insert_with(|| secret.clone()) != secret {
                    bail!("API key {key:?} has one secret in [keys] and another in keys_file");
                }
            }
        }
        if let Ok(keys) = std::env::var("STOA_KEYS") {
            let keys = key_lines::parse(&keys, &mut warnings).context("reading STOA_KEYS")?;
            for (name, secret) in keys {
                warnings.extend(key_lines::insert(&mut config.keys, &name, &secret));
            }
        }
        config.source =
            Source { file: file.map(Path::to_owned), flags: flags.clone(), warnings, ignored };
        config.override_by(flags);
        config.key_history = config.key_history.with(&config.keys_of_cluster());
        Ok(config)
    }

    /// What works and should not stay as it is, as sentences for operators.
    #[must_use]
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = secrets::warnings(self);
        warnings.extend_from_slice(&self.source.warnings);
        if !self.source.ignored.is_empty() {
            warnings.push(format!(
                "Only [keys] is read from keys_file, so this is ignored there: {}. Settings belong in the configuration file, and API keys below [keys].",
                self.source.ignored.join(", ")
            ));
        }
        // Only an edge has no API keys.
        warnings.extend(self.key_settings().warning().filter(|_| !self.keys.is_empty()));
        warnings.extend(self.log.filter().ok().and_then(|filter| filter.warning));
        let unknown = self.rtc.ice_servers.iter().flat_map(|server| server.unknown.keys());
        warnings.extend(unknown.map(|key| {
            format!("rtc.ice_servers.{key} is ignored: a server has urls, username and credential.")
        }));
        if self.hides_media() {
            warnings.push(format!(
                "bind is {}, so no other machine reaches the ports of calls, RTMP and SRT. Set rtc.bind for calls, or remove bind and close the HTTP port in a firewall.",
                self.bind
            ));
        }
        if self.data.as_os_str().is_empty() || self.data.starts_with("~") {
            warnings.push(
                "data is empty or begins with ~, so the node's files are in the working directory. Give their full path.".to_owned(),
            );
        }
        warnings
    }

    /// Whether `bind` has taken the media ports to loopback on a node for other machines.
    fn hides_media(&self) -> bool {
        // Nodes with moved ports behind a proxy are usually a trial on one machine.
        let is_public = (self.behind_proxy && self.has_usual_ports())
            || self.rtc.node_ips.iter().any(|ip| !ip.is_loopback());
        is_public && self.bind.is_loopback() && self.rtc.bind.is_none()
    }

    fn override_by(&mut self, flags: Flags) {
        self.dev |= flags.dev;
        if self.dev {
            self.keys.entry("devkey".to_owned()).or_insert_with(|| "secret".to_owned());
            self.bind = IpAddr::V4(Ipv4Addr::LOCALHOST);
            self.rtc.bind.get_or_insert(IpAddr::V4(Ipv4Addr::UNSPECIFIED));
            self.live.edge_keys.push(edge::DEV_KEY.to_owned());
            self.drain_s = 0;
        }
        self.data = flags.data.unwrap_or_else(|| std::mem::take(&mut self.data));
        self.port_base = flags.port_base.unwrap_or(self.port_base);
        self.bind = flags.bind.unwrap_or(self.bind).to_canonical();
        for ip in self.rtc.node_ips.iter_mut().chain(&mut self.rtc.bind) {
            *ip = ip.to_canonical();
        }
        self.cluster.override_by(flags.join);
    }

    fn check(&self) -> anyhow::Result<()> {
        self.check_edge_keys()?;
        if self.keys.is_empty() {
            bail!(
                "no API key is configured: set [keys] in the file, STOA_KEYS=\"key: secret\", or use --dev"
            );
        }
        self.check_values()
    }

    fn check_name_rules(&self) -> anyhow::Result<()> {
        for (index, rule) in self.live.applications.iter().enumerate() {
            rule.check().map_err(|cause| anyhow::anyhow!("live.applications[{index}].{cause}"))?;
        }
        for (index, rule) in self.live.outputs.iter().enumerate() {
            rule.check().map_err(|cause| anyhow::anyhow!("live.outputs[{index}].{cause}"))?;
        }
        Ok(())
    }

    /// The checks that hold for a node and for an edge.
    fn check_values(&self) -> anyhow::Result<()> {
        secrets::check(self)?;
        self.key_settings().check()?;
        if self.source.ignores("applications") {
            bail!("[applications] in keys_file limits no key: move it to the configuration file");
        }
        self.check_applications()?;
        self.log.filter()?;
        if self.port_base == 0 || self.port_base > u16::MAX - 32 {
            bail!("port_base is {}, allowed are 1 to {}", self.port_base, u16::MAX - 32);
        }
        if self.rtc.shards > SHARDS_MAX {
            bail!(
                "rtc.shards is {}, at most {SHARDS_MAX} fit below the node-link port",
                self.rtc.shards
            );
        }
        if self.rtc.track_timeout_s == 0
            || self.rtc.participant_timeout_s <= self.rtc.track_timeout_s
        {
            bail!(
                "rtc.track_timeout_s must be at least 1, and rtc.participant_timeout_s must be larger"
            );
        }
        if !self.webhook.urls.is_empty() && !self.keys.contains_key(&self.webhook.api_key) {
            bail!("webhook.api_key is not the name of a configured key");
        }
        if !self.callbacks.api_key.is_empty() && !self.keys.contains_key(&self.callbacks.api_key) {
            bail!("callbacks.api_key is not the name of a configured key");
        }
        self.chat.limits.check()?;
        self.timeouts.check()?;
        self.storage.check().map_err(anyhow::Error::msg)?;
        self.turn.check()?;
        stun_servers::check(&self.rtc.stun_servers)?;
        self.otlp.check()?;
        self.sip.check()?;
        self.operators.check()?;
        self.chat.oidc.check()?;
        for (key, value, most) in [
            ("streams_max", self.live.streams_max, 100_000),
            ("viewers_max", self.live.viewers_max, 1_000_000),
            ("pulls_max", self.live.pulls_max, 65_536),
            ("recorded_max", self.live.recorded_max, 65_536),
        ] {
            if !(1..=most).contains(&value) {
                bail!("live.{key} is {value}, allowed are 1 to {most}");
            }
        }
        let Live { hls_window_s: window, hls_unwatched_s: unwatched, .. } = self.live;
        if !(10..=3_600).contains(&window) || unwatched > window {
            bail!(
                "live.hls_window_s must be 10 to 3600, and live.hls_unwatched_s no more than that"
            );
        }
        self.check_tls_ports()?;
        let passphrase = &self.live.srt_passphrase.0;
        if !passphrase.is_empty() && !PASSPHRASE_BYTES.contains(&passphrase.len()) {
            bail!("live.srt_passphrase must have 10 to 79 bytes, or be empty");
        }
        self.check_name_rules()?;
        self.cluster.check()?;
        self.path_prefix()?;
        for mime in &self.rtc.codecs {
            if proto::media::Codec::from_mime(mime).is_none() {
                bail!(
                    "rtc.codecs names {mime:?}, which is not forwarded; known are audio/opus, video/VP8, video/H264, video/VP9, video/AV1, video/H265"
                );
            }
        }
        Ok(())
    }

    fn check_tls_ports(&self) -> anyhow::Result<()> {
        let ports =
            [("live.rtmps_port", self.live.rtmps_port), ("sip.tls_port", self.sip.tls_port)];
        for (key, port) in ports {
            if port.is_some_and(|port| port != 0) && !self.tls.is_enabled() {
                bail!("{key} needs a certificate: set tls.domains or tls.certificate");
            }
        }
        Ok(())
    }

    /// A secret that every node of the cluster has: the API keys as one text.
    #[must_use]
    pub(crate) fn shared_secret(&self) -> String {
        self.key_history.secrets().next().unwrap_or_default()
    }

    /// The path under which clients reach the node, without a final slash.
    pub(crate) fn path_prefix(&self) -> anyhow::Result<&str> {
        platform_http::path_prefix::parse_setting(&self.path_prefix)
            .map_err(|fault| anyhow::anyhow!("path_prefix {fault}"))
    }

    /// The port at this distance from `port_base`.
    pub(crate) const fn port(&self, distance: u16) -> u16 {
        if self.source.flags.free_ports { 0 } else { self.port_base + distance }
    }

    /// Whether the ports were not moved, so that protocols may take their well-known ones.
    pub(crate) const fn has_usual_ports(&self) -> bool {
        self.port(0) == PORT_BASE
    }

    /// Where HTTP and WebSocket listen.
    #[must_use]
    pub(crate) const fn http(&self) -> SocketAddr {
        SocketAddr::new(self.bind, self.port(0))
    }

    /// The address the media ports listen on.
    #[must_use]
    pub(crate) const fn media_bind(&self) -> IpAddr {
        match self.rtc.bind {
            Some(bind) => bind,
            None => self.bind,
        }
    }

    /// Where media over TCP listens.
    #[must_use]
    pub(crate) const fn ice_tcp(&self) -> SocketAddr {
        SocketAddr::new(self.media_bind(), self.port(1))
    }

    /// Where a shard's media over UDP listens.
    #[must_use]
    pub(crate) const fn udp(&self, shard: u8) -> SocketAddr {
        SocketAddr::new(self.media_bind(), self.port(2 + shard as u16))
    }

    /// Where RTMP listens: on its well-known port, unless the others were moved.
    #[must_use]
    pub(crate) const fn rtmp(&self) -> SocketAddr {
        let port = if self.has_usual_ports() { 1935 } else { self.port(11) };
        SocketAddr::new(self.bind, port)
    }

    /// The folder of backgrounds and logos for egress.
    #[must_use]
    pub(crate) fn images(&self) -> PathBuf {
        match self.egress.images.as_os_str() {
            none if none.is_empty() => self.data.join("images"),
            _ => self.egress.images.clone(),
        }
    }

    /// Where node links listen.
    #[must_use]
    pub(crate) const fn links(&self) -> SocketAddr {
        SocketAddr::new(self.bind, self.port(10))
    }

    /// The node's program and its settings for upgrades.
    #[must_use]
    pub(crate) fn level_options(&self) -> cluster_raft::LevelOptions {
        let usual = cluster_raft::LevelOptions::default();
        let hours = self.cluster.level_after_h.map(|hours| Duration::from_hours(hours.into()));
        cluster_raft::LevelOptions {
            program: self.program.clone(),
            highest: self.level_max.min(usual.highest),
            raise_after: hours.unwrap_or(if self.dev { Duration::ZERO } else { usual.raise_after }),
            skip_entries: self.skip_entries.clone(),
            skip_commands: self.skip_commands.clone(),
        }
    }

    /// How many media threads to run.
    #[must_use]
    pub(crate) fn shards(&self) -> u8 {
        let cores = std::thread::available_parallelism().map_or(1, usize::from);
        let wanted = if self.rtc.shards == 0 { cores } else { usize::from(self.rtc.shards) };
        u8::try_from(wanted).unwrap_or(SHARDS_MAX).clamp(1, SHARDS_MAX)
    }
}

impl Log {
    /// What is logged.
    ///
    /// # Errors
    /// A module has a level that is none.
    pub(crate) fn filter(&self) -> anyhow::Result<Filter> {
        filter::parse(&self.level)
    }
}

/// Refuses keys that no default knows.
fn reject_unknown(figment: &Figment, known: &Dict) -> anyhow::Result<()> {
    let given: Dict =
        figment.extract().map_err(files::redacted).context("reading the configuration")?;
    let Some((path, nearest)) = unknown_in(&given, known, "") else { return Ok(()) };
    let source = figment.find_metadata(&path).map(|metadata| &*metadata.name);
    let hint = |known: Option<String>| {
        known.map_or_else(String::new, |known| format!("; did you mean {known}?"))
    };
    if source.is_some_and(|source| source.contains("environment")) {
        let variable = environment::variable(&path);
        let meant = in_section(&path, known).or(nearest).map(|known| environment::variable(&known));
        bail!("unknown configuration key {path} (from the variable {variable}){}", hint(meant));
    }

    if let Some(advice) = instead_of_livekit_key(&path) {
        bail!("unknown configuration key {path}; {advice}");
    }

    // `port` is more likely `port_base` cut short than another section's key.
    let is_cut_short = nearest.as_ref().is_some_and(|nearest| nearest.starts_with(&path));
    let meant = if is_cut_short { nearest } else { in_other_section(&path, known).or(nearest) };
    bail!("unknown configuration key {path}{}", hint(meant))
}

/// Advice for those of `livekit.yaml`'s keys whose nearest name would mislead.
fn instead_of_livekit_key(path: &str) -> Option<&'static str> {
    Some(match path {
        "redis" | "psrpc" | "signal_relay" => "remove it, as nodes form a cluster by themselves",
        "prometheus_port" => "/metrics is on the HTTP port",
        "rtc.use_external_ip" => "rtc.stun_servers finds the public address",
        "rtc.turn_servers" => "did you mean rtc.ice_servers?",
        "rtc.port_range_start" | "rtc.port_range_end" => "the media ports follow from port_base",
        _ => return None,
    })
}

/// Where a key belongs that has a right name, unless many sections have that name.
fn in_other_section(path: &str, known: &Dict) -> Option<String> {
    let name = path.rsplit('.').next()?;
    if known.get(name).is_some_and(|value| value.as_dict().is_none()) {
        return Some(format!("{name}, above the first section"));
    }
    let places: Vec<String> = known
        .iter()
        .filter(|(_, value)| value.as_dict().is_some_and(|keys| keys.contains_key(name)))
        .map(|(section, _)| format!("{name} below [{section}]"))
        .collect();
    (1..=3).contains(&places.len()).then(|| places.join(" or "))
}

/// The key that `rtc_shards` was to be: in variables two underscores stand before what is in a
/// section.
fn in_section(key: &str, known: &Dict) -> Option<String> {
    known.iter().find_map(|(section, value)| {
        let (rest, keys) = (key.strip_prefix(section)?.strip_prefix('_')?, value.as_dict()?);
        let within =
            if keys.contains_key(rest) { Some(rest.to_owned()) } else { in_section(rest, keys) };
        within.map(|within| format!("{section}.{within}"))
    })
}

/// The first key that is not known, and the nearest one that is.
fn unknown_in(given: &Dict, known: &Dict, path: &str) -> Option<(String, Option<String>)> {
    let of_any_name = (path == "applications.").then(application_sections::defaults).flatten();
    for (key, value) in given {
        let Some(default) = known.get(key).or(of_any_name.as_ref()) else {
            return Some((
                format!("{path}{key}"),
                nearest(key, known).map(|near| format!("{path}{near}")),
            ));
        };
        // The key names under [keys] and [key_grants] are the operator's own.
        if let (Value::Dict(_, given), Value::Dict(_, known)) = (value, default)
            && (of_any_name.is_some() || !["keys", "key_grants"].contains(&key.as_str()))
        {
            let unknown = unknown_in(given, known, &format!("{path}{key}."));
            if unknown.is_some() {
                return unknown;
            }
        }
    }
    None
}

/// The known key that is most like one that is not: one that goes on where it ends, or the one with
/// the fewest other letters.
fn nearest<'k>(key: &str, known: &'k Dict) -> Option<&'k String> {
    let distance = |known: &&String| {
        (!known.starts_with(key), strsim::damerau_levenshtein(key, known), known.len())
    };
    known.keys().min_by_key(distance)
}

#[cfg(test)]
mod tests;
