//! `stoa invite`: a link into a call, for one person, for all guests or for hosts.

use std::{io::Write as _, path::PathBuf};

use anyhow::{Context as _, ensure};
use platform_auth::{
    Token,
    invite_link::{Role, VALID_S_MAX},
};
use proto::room::model::NAME_BYTES_MAX;
use reqwest::Url;

use crate::{cli::reached_here, clock::log_time, config::Config, token::signing_key};

#[derive(Debug, clap::Args)]
pub(crate) struct Args {
    /// The room's name.
    #[arg(value_parser = parse_name)]
    room: String,
    /// The guest's display name [default: the page asks].
    #[arg(long, value_parser = parse_name)]
    name: Option<String>,
    /// Make one link for any number of guests.
    #[arg(long, conflicts_with_all = ["name", "hosts"])]
    guests: bool,
    /// Make one link for any number of hosts, who admit, mute and remove others.
    #[arg(long, conflicts_with = "name")]
    hosts: bool,
    /// Where browsers reach the node [default: its HTTPS address, else localhost].
    #[arg(long, value_parser = parse_url)]
    url: Option<Url>,
    /// Seconds until the link expires.
    #[arg(long, default_value_t = 24 * 3600)]
    valid_for: u32,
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
    let public = args.url.clone().map(String::from).or_else(|| config.https_url());
    let (local, port) = (reached_here(config.http()), config.http().port());
    let mut link = parse_url(&public.clone().unwrap_or_else(|| format!("localhost:{port}")))?;
    // Under a path prefix, the page names its files relative to that folder.
    link.set_path(&format!("{}/", link.path().trim_end_matches('/')));
    let name = args.name.iter().map(|name| ("name", name));
    link.query_pairs_mut().append_pair("room", &args.room).extend_pairs(name);
    // Browsers do not send the fragment, so the page's address leaves no token in access logs.
    let role = args.hosts.then_some(Role::Host).or_else(|| args.guests.then_some(Role::Guest));
    let token = match role {
        Some(role) => shared_token(args, &config, role).await?,
        None => token(args, &config).await?,
    };
    link.set_fragment(Some(&format!("token={token}")));
    writeln!(std::io::stdout(), "{link}")?;
    let mut hints = std::io::stderr();
    let hint = match role {
        None => "The link is for one person. With --guests or --hosts, it is for any number.",
        Some(Role::Guest) => "Any number of guests can use this link.",
        Some(Role::Host) => "Everybody who uses this link is a host, and can invite guests.",
    };
    writeln!(hints, "{hint}")?;
    if public.is_none() && !config.dev && !crate::addresses::advertises_loopback(&config) {
        writeln!(
            hints,
            "Without TLS, cameras work only at localhost. On another computer, first:"
        )?;
        writeln!(hints, "    ssh -L {port}:{local} USER@THIS-SERVER")?;
        writeln!(hints, "Audio and video bypass that tunnel, so the media ports must be open.")?;
    }
    Ok(())
}

/// A token with a random identity: a second join under one identity would replace the first.
async fn token(args: &Args, config: &Config) -> anyhow::Result<String> {
    let mut random = [0; 8];
    aws_lc_rs::rand::fill(&mut random).context("drawing an identity")?;
    let identity = format!("guest-{:016x}", u64::from_le_bytes(random));
    let expiry = log_time().as_secs() + u64::from(args.valid_for);
    let mut token = Token::join(&identity, &args.room, expiry);
    token.name = Some(args.name.as_deref().unwrap_or("Guest").to_owned());
    // The page sets the name that the guest types.
    token.video.get_or_insert_default().can_update_own_metadata = Some(true);
    let key = signing_key(config, None, &token).await?;
    config.key_settings().keys().sign(Some(&key), &token).context("signing the token")
}

/// The token of a link that each bearer exchanges for one of their own.
async fn shared_token(args: &Args, config: &Config, role: Role) -> anyhow::Result<String> {
    let valid_s = u64::from(args.valid_for);
    ensure!(valid_s <= VALID_S_MAX, "--valid-for: such a link lasts {VALID_S_MAX} seconds at most");
    let now_s = log_time().as_secs();
    let keys = config.key_settings().keys();

    // The link's key will sign its bearers' tokens, so it must be one that may.
    let mut sample = Token::join("bearer", &args.room, now_s);
    sample.video.get_or_insert_default().room_admin = Some(role == Role::Host);
    let key = signing_key(config, None, &sample).await.context("finding a key for the link")?;

    let link = role.link(&args.room, now_s, now_s + valid_s);
    keys.sign(Some(&key), &link).context("signing the link")
}

/// Collapses white space, as the page does.
fn parse_name(text: &str) -> anyhow::Result<String> {
    let name = text.split_whitespace().collect::<Vec<_>>().join(" ");
    ensure!((1..=NAME_BYTES_MAX).contains(&name.len()), "a name has 1 to {NAME_BYTES_MAX} bytes");
    Ok(name)
}

/// Without a scheme, a domain means HTTPS, and localhost or an IP address HTTP.
pub(crate) fn parse_url(text: &str) -> anyhow::Result<Url> {
    let text = text.trim();
    if !text.contains("://") {
        let plain = Url::parse(&format!("http://{text}"))?;
        let is_domain = plain.domain().is_some_and(|domain| domain != "localhost");
        return if is_domain { parse_url(&format!("https://{text}")) } else { Ok(plain) };
    }
    // SDKs are given the same address as ws:// or wss://.
    let url = Url::parse(
        &text.strip_prefix("ws").map_or_else(|| text.into(), |rest| format!("http{rest}")),
    )?;
    ensure!(["http", "https"].contains(&url.scheme()), "it must begin with http:// or https://");
    Ok(url)
}
