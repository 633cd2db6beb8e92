//! `stoa operator setup-link`: the link that makes the first operator.

use std::{io::Write as _, net::SocketAddr, path::PathBuf, time::Duration};

use anyhow::{Context as _, ensure};
use cluster_admin::{Client, say};
use operators::{SETUP_LINK_LIFETIME, setup_secret};
use platform_http::Clock;
use reqwest::{Method, Url};
use serde_json::Value;

use crate::{
    addresses,
    cli::reached_here,
    clock::log_time,
    config::Config,
    invite::{https_url, own_https_url, parse_url},
};

/// An installation does not wait longer for a node that may not be there.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// Where browsers reach the node [default: its HTTPS address, else this machine's address].
    #[arg(long, value_parser = parse_url)]
    url: Option<Url>,
    /// Use the development key.
    #[arg(long)]
    dev: bool,
    /// Configuration file with the keys.
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
}

/// Prints the link on standard output, and hints on standard error.
pub(crate) async fn print(args: &Args) -> anyhow::Result<()> {
    let config = Config::for_command(args.config.as_deref(), args.dev)?;
    ensure!(
        had_operator(&config).await != Some(true),
        "the first operator has been made already: `stoa operator add` adds another, and \
         `stoa operator reset-password` replaces a lost password"
    );

    let secret = setup_secret(&config.key_settings().keys(), log_time().as_secs());
    let secret = secret.context("no API key may sign nodeAdmin")?;
    let public = args.url.clone().map(String::from).or_else(|| console_url(&config));
    let mut link = parse_url(&public.clone().unwrap_or_else(|| own_address(&config).to_string()))?;
    let given_path = link.path().trim_end_matches('/').trim_end_matches("/console");
    let prefix = if given_path.is_empty() { config.path_prefix()? } else { given_path };
    link.set_path(&format!("{prefix}/console"));
    // Browsers do not send the fragment, so the secret is in no access log.
    link.set_fragment(Some(&format!("setup={secret}")));
    say(link.as_str())?;

    let mut hints = std::io::stderr();
    let hours = SETUP_LINK_LIFETIME.as_secs() / 3_600;
    writeln!(hints, "The link makes the first operator. It works once, within {hours} hours.")?;
    if public.is_none() && !config.dev {
        writeln!(hints, "Behind NAT, as in most clouds, put the public address into it.")?;
        writeln!(hints, "Until the node has TLS, passwords travel unencrypted, and browsers on")?;
        writeln!(hints, "other machines allow no camera: set domains in the section [tls].")?;
    }
    Ok(())
}

/// A certificate's first name may be another site's, so the node's own URL goes before it.
fn console_url(config: &Config) -> Option<String> {
    own_https_url(config).filter(|_| config.tls.domains.is_empty()).or_else(|| https_url(config))
}

/// Where other machines most likely reach the node's HTTP port.
fn own_address(config: &Config) -> SocketAddr {
    let listens = config.http();
    if !listens.ip().is_unspecified() {
        return listens;
    }
    let mut advertised = addresses::for_media(config).into_iter();
    let ip = advertised.find(|ip| addresses::has_family(listens.ip(), *ip));
    ip.map_or_else(|| reached_here(listens), |ip| SocketAddr::new(ip, listens.port()))
}

/// What the node on this machine says; `None` if there is none, as during an installation.
async fn had_operator(config: &Config) -> Option<bool> {
    let client = Client {
        url: reached_here(config.http()).to_string(),
        keys: config.key_settings().keys(),
        clock: Clock::new(log_time),
    };
    let answer = client.ask(Method::GET, "/v1/console/sign-in", None, Some(ANSWER_WITHIN)).await;
    let methods: Value = serde_json::from_slice(&answer.ok()?.bytes().await.ok()?).ok()?;
    methods.get("hadOperator")?.as_bool()
}
