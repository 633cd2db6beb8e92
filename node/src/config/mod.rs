//! Configuration: defaults, then a TOML file, then `STOA_*` environment variables, then flags.
//! Later wins.
//!
//! An unknown key is an error: a typo must not silently run with a default.
//!
//! Every setting takes one way: `files` and `environment` (with `literal`) read the sources,
//! `layers` lays them over the defaults in one tree of values, and `reader` fills the structs from
//! that tree. The structs are large, and are compiled again for each further deserializer.
//!
//! Codemap: `settings` the keys, and `library` those of the media library; `values` the spellings
//! of times, sizes and ports; `unknown_keys` what a wrong key may have meant; `listeners` the
//! ports; `domain` what follows from a name; `livekit` LiveKit's keys; `secrets` which can be
//! guessed; `open_access` the settings that would let anybody in.

mod application_sections;
mod changes;
mod domain;
mod edge;
mod environment;
pub(crate) mod files;
mod filter;
mod history;
mod key_lines;
mod layers;
pub(crate) mod library;
mod listeners;
mod literal;
pub(crate) mod livekit;
mod named_files;
mod nesting;
mod open_access;
mod reader;
#[cfg(test)]
mod reference;
mod secrets;
mod services;
mod settings;
mod stun_servers;
mod timeouts;
mod unknown_keys;
pub(crate) mod values;

use std::{
    ffi::OsString,
    net::{IpAddr, Ipv4Addr},
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context, bail};
use live_core::srt::PASSPHRASE_BYTES;
use proto::level::Level;
use rustix::fs::{Access, access};
use serde_json::Map;

pub(crate) use self::{
    domain::Domain,
    edge::EdgeFlags,
    filter::Filter,
    listeners::{Listener, Transport},
    settings::{AccessConfig, Config, Live, Log, PublicAddresses},
};
use self::{environment::Variable, layers::Layers, named_files::FileDigests};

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
    pub(crate) join: cluster_admin::join::JoinFlags,
    /// The system chooses the ports that follow from `port_base`, for nodes that share a process.
    #[arg(skip)]
    pub(crate) free_ports: bool,
    /// Settings that stand in for the defaults, so that the file and the variables override them.
    #[arg(skip)]
    pub(crate) defaults: Map<String, serde_json::Value>,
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
    /// The names of the API keys in `STOA_KEYS`.
    environment_keys: Vec<String>,
    /// What the files held that its keys name.
    digests: FileDigests,
    /// The API keys whose limits stand in `keys_file`, where they have no effect.
    limited_in_vain: Vec<String>,
    /// The sealing secrets as they were written, if the node runs without some of them.
    closed_secrets: Vec<applications::KeptSetting>,
}

impl Source {
    /// The arguments with which another release checks this configuration.
    pub(crate) fn check_arguments(&self) -> Vec<OsString> {
        let Flags { dev, data, port_base, bind, join: joining, .. } = &self.flags;
        let options: [(&str, Option<OsString>); 6] = [
            ("--config", self.file.clone().map(Into::into)),
            ("--data", data.clone().map(Into::into)),
            ("--port-base", port_base.map(|port| port.to_string().into())),
            ("--bind", bind.map(|ip| ip.to_string().into())),
            ("--join", (!joining.join.is_empty()).then(|| joining.join.join(",").into())),
            ("--token-file", joining.token_file.clone().map(Into::into)),
        ];

        let mut arguments = vec![OsString::from("check")];
        arguments.extend(dev.then(|| "--dev".into()));
        for (name, value) in options {
            arguments.extend(value.into_iter().flat_map(|value| [name.into(), value]));
        }
        arguments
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

    /// As [`Self::load`], for `stoa serve` and `stoa restore`. Where nothing else gives them a key,
    /// they read the file in the working directory. The package's is for the service's user alone.
    pub(crate) fn for_node(file: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        let local = files::usual_file().filter(|file| file.is_relative());
        let mut config = Self::read_or(file, local, flags)?;
        if config.source.file.is_none() && local.is_some() && !config.dev {
            let warning =
                "stoa.toml is not read, because the environment has a key. Name it with --config.";
            config.source.warnings.push(warning.to_owned());
        }
        config.check()?;
        Ok(config)
    }

    /// As [`Self::load`], for a command beside the node. Where nothing else gives it a key, it
    /// reads the package's file, or the one in the working directory.
    pub(crate) fn for_command(file: Option<&Path>, dev: bool) -> anyhow::Result<Self> {
        Self::with_flags(file, Flags { dev, ..Flags::default() })
    }

    /// As [`Self::for_command`], with all flags of a node.
    pub(crate) fn with_flags(file: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        let config = Self::unchecked(file, flags)?;
        config.check()?;
        Ok(config)
    }

    /// As [`Self::with_flags`], for a command that works without a key.
    pub(crate) fn unchecked(file: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        Self::read_or(file, files::usual_file(), flags)
    }

    /// As [`Self::for_command`], for `stoa models`. That needs no key, so that engines can be
    /// installed before a node is configured.
    pub(crate) fn for_models(
        file: Option<&Path>,
        data: Option<PathBuf>,
        dev: bool,
    ) -> anyhow::Result<Self> {
        let config = Self::unchecked(file, Flags { dev, data, ..Flags::default() })?;
        config.media.speech.check().map_err(|error| error.within("media.speech"))?;
        Ok(config)
    }

    /// Reads `usual` if there is neither a `file` nor a key.
    fn read_or(file: Option<&Path>, usual: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        let config = Self::read(file, flags.clone())?;
        if config.source.file.is_none() && config.keys.is_empty() && usual.is_some() {
            return Self::read(usual, flags);
        }
        Ok(config)
    }

    /// Reads just this file and the variables, and does not check the whole.
    pub(crate) fn read(file: Option<&Path>, flags: Flags) -> anyhow::Result<Self> {
        // A variable that a template left empty names no file.
        let file = file.filter(|file| !file.as_os_str().is_empty());
        let written = match file {
            Some(file) => files::parse(&files::read("configuration file", file)?)
                .with_context(|| format!("reading {}", file.display()))?,
            None => Map::new(),
        };
        let mut layers = Layers::new()?;
        layers.add_file(flags.defaults.clone())?;
        layers.add_file(written.clone())?;
        layers.add_variables(&Variable::all())?;

        let mut config = layers.config()?;
        if let Ok(level) = std::env::var("STOA_LOG")
            && !level.trim().is_empty()
        {
            config.log.level = level;
        }
        let mut warnings = Vec::new();
        let mut ignored = Vec::new();
        let mut limited_in_vain = Vec::new();
        if !config.keys_file.as_os_str().is_empty() {
            let folder = file.and_then(Path::parent).unwrap_or_else(|| Path::new(""));
            let keys_file = folder.join(&config.keys_file);
            ignored = files::ignored_beside_keys(&keys_file, [&written.into(), layers.merged()])?;
            if !ignored.is_empty() {
                limited_in_vain = files::limited_beside_keys(&keys_file)?;
            }
            for (key, secret) in files::keys(&keys_file, &mut warnings)? {
                if *config.keys.entry(key.clone()).or_insert_with(|| secret.clone()) != secret {
                    bail!("API key {key:?} has one secret in [keys] and another in keys_file");
                }
            }
        }
        let mut environment_keys = Vec::new();
        if let Ok(keys) = std::env::var("STOA_KEYS") {
            let keys = key_lines::parse(&keys, &mut warnings).context("reading STOA_KEYS")?;
            for (name, secret) in keys {
                warnings.extend(key_lines::insert(&mut config.keys, &name, &secret));
                environment_keys.push(name);
            }
        }
        config.source = Source {
            file: file.map(Path::to_owned),
            flags: flags.clone(),
            warnings,
            ignored,
            environment_keys,
            digests: FileDigests::default(),
            limited_in_vain,
            closed_secrets: Vec::new(),
        };
        config.override_by(flags);
        config.keyring = applications::Keyring::of_files(&config.keys_of_cluster());
        Ok(config)
    }

    /// What works and should not stay as it is, as sentences for operators.
    #[must_use]
    pub(crate) fn warnings(&self) -> Vec<String> {
        let mut warnings = secrets::warnings(self);
        warnings.extend_from_slice(&self.source.warnings);
        warnings.extend(self.certificate_warnings());
        if !self.source.ignored.is_empty() {
            warnings.push(format!(
                "Only [keys] is read from keys_file, so this is ignored there: {}. Settings belong in the configuration file, and API keys below [keys].",
                self.source.ignored.join(", ")
            ));
        }
        // Only an edge has no API keys.
        warnings.extend(self.key_settings().warning().filter(|_| !self.keys.is_empty()));
        warnings.extend(self.log.filter().ok().and_then(|filter| filter.warning));
        if self.sip.is_enabled() && self.sip.port == Some(0) {
            let warning =
                "sip.port is 0 or off, so SIP has a random port. Remove sip.secret to turn it off.";
            warnings.push(warning.to_owned());
        }
        // A bare name is looked up in PATH.
        let worker = &self.egress.worker;
        let is_program = || worker.is_file() && access(worker, Access::EXEC_OK).is_ok();
        if worker.components().count() > 1 && !is_program() {
            warnings.push(format!("egress.worker {} is no program.", worker.display()));
        }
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

    /// Whether `keys_file` has this section, where it has no effect.
    pub(crate) fn ignores_section(&self, name: &str) -> bool {
        self.source.ignored.iter().any(|ignored| ignored == name)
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
        self.imply_certificate();
    }

    fn check(&self) -> anyhow::Result<()> {
        self.check_edge_keys()?;
        if self.keys.is_empty() {
            let remedy = match (&self.source.file, files::usual_file()) {
                (Some(file), _) => &format!("{} needs [keys]; or set", file.display()),
                (None, Some(usual)) => {
                    &format!("no file was read; pass --config {}, set", usual.display())
                }
                (None, None) => "no file was read; run `stoa init`, pass --config FILE, set",
            };
            bail!("no API key is configured: {remedy} STOA_KEYS=\"key: secret\", or use --dev");
        }
        self.check_level_max()?;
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

    fn check_level_max(&self) -> anyhow::Result<()> {
        if self.level_max < Level::FLOOR {
            bail!(
                "level_max is {}, but this program serves only from feature level {} on: remove the key",
                self.level_max,
                Level::FLOOR
            );
        }
        Ok(())
    }

    /// The checks that hold for a node and for an edge.
    fn check_values(&self) -> anyhow::Result<()> {
        secrets::check(self)?;
        self.key_settings().check()?;
        if self.ignores_section("applications") {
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
        self.check_signing_keys()?;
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
        self.check_proxy_settings()?;
        for mime in &self.rtc.codecs {
            if proto::media::Codec::from_mime(mime).is_none() {
                bail!(
                    "rtc.codecs names {mime:?}, which is not forwarded; known are audio/opus, video/VP8, video/H264, video/VP9, video/AV1, video/H265"
                );
            }
        }
        Ok(())
    }

    fn check_proxy_settings(&self) -> anyhow::Result<()> {
        if !self.trusted_proxies.is_empty() && !self.behind_proxy {
            bail!("trusted_proxies needs behind_proxy = true");
        }
        self.path_prefix().map(drop)
    }

    fn check_signing_keys(&self) -> anyhow::Result<()> {
        if !self.webhook.urls.is_empty() && !self.keys.contains_key(&self.webhook.api_key) {
            let names = Vec::from_iter(self.keys.keys().map(String::as_str)).join(", ");
            bail!(
                "webhook.api_key is not the name of a configured key; set it to the one that is to sign webhooks, out of: {names}"
            );
        }
        for (setting, key) in [
            ("callbacks.api_key", &self.callbacks.api_key),
            ("push.webhook.api_key", &self.push.webhook.api_key),
        ] {
            if !key.is_empty() && !self.keys.contains_key(key) {
                bail!("{setting} is not the name of a configured key");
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

    /// The path under which clients reach the node, without a final slash.
    pub(crate) fn path_prefix(&self) -> anyhow::Result<&str> {
        cluster_http::path_prefix::parse_setting(&self.path_prefix)
            .map_err(|fault| anyhow::anyhow!("path_prefix {fault}"))
    }

    /// The folder of backgrounds and logos for egress.
    #[must_use]
    pub(crate) fn images(&self) -> PathBuf {
        match self.egress.images.as_os_str() {
            none if none.is_empty() => self.data.join("images"),
            _ => self.egress.images.clone(),
        }
    }

    /// The node's program and its settings for upgrades.
    #[must_use]
    pub(crate) fn level_options(&self) -> cluster_raft::LevelOptions {
        let usual = cluster_raft::LevelOptions::default();
        let hours = self.cluster.level_after_h.map(|hours| Duration::from_hours(hours.into()));
        cluster_raft::LevelOptions {
            program: self.program.clone(),
            floor: usual.floor,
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

#[cfg(test)]
mod tests;
