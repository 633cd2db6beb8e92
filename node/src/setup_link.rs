//! `stoa operator setup-link`: the link that makes the first operator.

use std::{
    io::Write as _,
    net::SocketAddr,
    path::{Path, PathBuf},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use cluster_admin::{Client, say};
use cluster_http::Clock;
use cluster_operators::{SETUP_LINK_LIFETIME, setup_secret};
use reqwest::{Method, Url};
use serde_json::Value;

use crate::{
    addresses,
    cli::reached_here,
    clock::log_time,
    config::{Config, files::LOCAL_FILE},
    invite::parse_url,
};

/// An installation does not wait longer for a node that may not be there.
const ANSWER_WITHIN: Duration = Duration::from_secs(3);
const HOURS: u64 = SETUP_LINK_LIFETIME.as_secs() / 3_600;
const ASK_EVERY: Duration = Duration::from_millis(500);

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

    let public = args.url.clone().map(String::from).or_else(|| console_url(&config));
    say(link(&config, public.as_deref())?.as_str())?;

    let mut hints = std::io::stderr();
    writeln!(hints, "The link makes the first operator. It works once, within {HOURS} hours.")?;
    if public.is_none() && !config.dev {
        writeln!(hints, "Behind NAT, as in most clouds, put the public address into it.")?;
        writeln!(hints, "Until the node has TLS, passwords travel unencrypted, and browsers on")?;
        writeln!(hints, "other machines allow no camera: set domain in the configuration.")?;
    }
    Ok(())
}

/// For `stoa serve --init`: says where to go on, once the node serves.
pub(crate) async fn print_when_serving(config: Config) -> anyhow::Result<()> {
    let had_operator = loop {
        match had_operator(&config).await {
            Some(answer) => break answer,
            None => tokio::time::sleep(ASK_EVERY).await,
        }
    };
    let mut link = link(&config, console_url(&config).as_deref())?;
    if had_operator {
        link.set_fragment(None);
        return say(&format!("Stoa runs. Its console is at {link}"));
    }

    let invitation =
        format!("Stoa runs. Open this link within {HOURS} hours to make the first operator:");
    ["", &invitation, "", &format!("    {link}"), ""].into_iter().try_for_each(say)?;
    match config.source.file.as_ref().filter(|file| file.ends_with(LOCAL_FILE) && has_keys(file)) {
        Some(file) => {
            let file = std::path::absolute(file)?;
            say(&format!("The API key for your back end is in {}.", file.display()))
        }
        None => Ok(()),
    }
}

fn has_keys(file: &Path) -> bool {
    std::fs::read_to_string(file).is_ok_and(|text| text.lines().any(|line| line == "[keys]"))
}

fn link(config: &Config, public: Option<&str>) -> anyhow::Result<Url> {
    let secret = setup_secret(&config.key_settings().keys(), log_time().as_secs());
    let secret = secret.context("no API key may sign nodeAdmin")?;
    let mut link = parse_url(public.unwrap_or(&own_address(config).to_string()))?;
    let given_path = link.path().trim_end_matches('/').trim_end_matches("/console");
    let prefix = if given_path.is_empty() { config.path_prefix()? } else { given_path };
    link.set_path(&format!("{prefix}/console"));
    // Browsers do not send the fragment, so the secret is in no access log.
    link.set_fragment(Some(&format!("setup={secret}")));
    Ok(link)
}

/// A certificate's first name may be another site's, so the node's own URL goes before it.
fn console_url(config: &Config) -> Option<String> {
    let has_name = config.domain.is_some() || !config.tls.domains.is_empty();
    let local = || format!("http://localhost:{}", config.http().port());
    (config.own_https_url().filter(|_| !has_name))
        .or_else(|| config.https_url())
        .or_else(|| addresses::advertises_loopback(config).then(local))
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
    // The field is left out while it is false.
    Some(methods.get("hadOperator").is_some_and(|had| had == true))
}
