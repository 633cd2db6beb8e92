//! `stoa check`: of a configuration, or of a running node.
//!
//! Codemap: `outside` the steps of a client; `media` its last one; `upgrade_steps` what an
//! upgrade asks of a configuration.

mod media;
mod outside;
mod upgrade_steps;

use std::{io::Write as _, path::PathBuf, time::Duration};

use anyhow::{Context as _, ensure};
use cluster_admin::say;
use reqwest::Url;

use crate::{
    InvalidConfig, addresses,
    cli::reached_here,
    config::{Config, Flags, files},
    defects, invite, models, preflight, reload,
};

/// A container's health check gives up a little later.
const READY_WITHIN: Duration = Duration::from_secs(4);
/// A cluster keeps its earlier secrets only from that level on, and its data may need them.
const REPLACE_AFTER_RAISE: &str = "this node would start without those settings; data may be sealed under a secret, so replace one only when the cluster has feature level 7";

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Configuration file [default: /etc/stoa/stoa.toml or ./stoa.toml, unless the environment has
    /// a key].
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
    /// Try the node at this URL as a client would: its name, HTTPS, the API key, WebSockets and
    /// the media ports. That opens a room for a moment. Exits with 1 if no call could connect.
    #[arg(long, value_parser = invite::parse_url)]
    url: Option<Url>,
    /// Ask whether the node or edge on this machine is ready, and exit with 1 if it is not.
    #[arg(long, conflicts_with = "url")]
    ready: bool,
    /// Check the configuration for a reload, which accepts the refused settings that the running
    /// node already has.
    #[arg(long, conflicts_with_all = ["url", "ready"])]
    reload: bool,
    #[command(flatten)]
    flags: Flags,
}

impl Args {
    pub(crate) fn run(self) -> anyhow::Result<()> {
        let file = self.config.as_deref();
        if self.url.is_none() && !self.ready {
            let config = Config::with_flags(file, self.flags).and_then(reload::checked);
            let check = if self.reload { for_reload } else { on_this_machine };
            let config = config.and_then(check).context(InvalidConfig)?;
            models::print_status(&config)?;
            return report_valid(&config);
        }

        // `stoa serve --init` reads its file also beside a key in the environment.
        let file =
            file.or_else(|| files::usual_file().filter(|usual| self.ready && usual.is_relative()));
        let config = Config::unchecked(file, self.flags)?;
        match self.url {
            Some(url) => crate::runtime()?.block_on(outside::check(url, &config)),
            None => crate::runtime()?.block_on(check_ready(&config)),
        }
    }
}

pub(crate) fn report_valid(config: &Config) -> anyhow::Result<()> {
    for warning in config.warnings() {
        writeln!(std::io::stderr(), "warning: {warning}")?;
    }
    say("the configuration is valid")
}

fn for_reload(config: Config) -> anyhow::Result<Config> {
    preflight::check(&config, &addresses::for_media(&config))?;
    let defects = defects::find(&config);
    defects::refuse(&defects, &defects::of_running_node(&config.data))?;
    for defect in defects {
        writeln!(std::io::stderr(), "warning: {defect}")?;
    }
    Ok(config)
}

fn on_this_machine(config: Config) -> anyhow::Result<Config> {
    if let Some(steps) = upgrade_steps::describe(&config)? {
        // `say` would escape the line breaks.
        steps.split('\n').try_for_each(say)?;
    }
    preflight::check(&config, &addresses::for_media(&config))?;
    let mut defects = defects::find(&config);
    if !config.open_access().is_empty() {
        defects.push(REPLACE_AFTER_RAISE.to_owned());
    }
    defects::refuse(&defects, &[])?;

    // Only the cluster knows whether such a key is revoked, an application's, or its first one.
    for warning in config.key_files().undeclared_in_new_cluster() {
        writeln!(std::io::stderr(), "warning: {warning}")?;
    }
    Ok(config)
}

async fn check_ready(config: &Config) -> anyhow::Result<()> {
    let url = format!("http://{}/readyz", reached_here(config.http()));
    let client = platform_outbound::client_builder().no_proxy().timeout(READY_WITHIN).build()?;
    let answer = client.get(&url).send().await.map_err(|error| outside::unanswered(&error))?;
    ensure!(answer.status().is_success(), "not ready: {}", outside::refusal(answer).await);
    say("ready")
}
