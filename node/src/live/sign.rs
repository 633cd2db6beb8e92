//! `stoa sign`: signed, expiring URLs of a live stream.

use std::{io::Write as _, path::PathBuf, time::Duration};

use clap::Args as ClapArgs;
use live_core::url_signing::{AccessRules, is_name};
use platform_auth::{Token, VideoGrant};
use reqwest::Url;
use serde_json::{Value, json};

use crate::{cli::reached_here, clock::log_time, config::Config, invite::parse_url};

/// A node on this machine answers within this.
const ANSWER_WITHIN: Duration = Duration::from_secs(5);

/// Which stream, and for how long.
#[derive(Debug, ClapArgs)]
pub(crate) struct Args {
    /// The stream's name.
    #[arg(long)]
    stream: String,
    /// Seconds until the addresses expire.
    #[arg(long, default_value_t = 86_400)]
    valid_for: u64,
    /// The Unix time from which on viewers may rewind into recorded broadcasts [default: now].
    #[arg(long)]
    recorded_since: Option<u32>,
    /// The name or address at which the node's plain ports are reached [default: its domain, else
    /// 127.0.0.1].
    #[arg(long)]
    host: Option<String>,
    /// Where browsers reach the node, such as its HTTPS address.
    #[arg(long, value_parser = parse_url, conflicts_with = "host")]
    url: Option<Url>,
    /// Use the development key.
    #[arg(long)]
    dev: bool,
    /// Configuration file with the keys.
    #[arg(long, env = "STOA_CONFIG")]
    config: Option<PathBuf>,
}

/// Prints where to push and where to watch.
///
/// # Errors
/// No key is configured, or no stream can have the name.
pub(crate) async fn print(args: &Args) -> anyhow::Result<()> {
    anyhow::ensure!(
        is_name(&args.stream),
        "a stream's name has 1 to 128 letters, digits, _, - and ."
    );
    let is_url = args.host.as_ref().is_some_and(|host| host.contains("://"));
    anyhow::ensure!(!is_url, "--host takes a name; give a URL to --url");
    let config = Config::for_command(args.config.as_deref(), args.dev)?;
    let (push, play) = signatures(args, &config).await;

    let stream = &args.stream;
    let of_domain = config.https_url().filter(|_| config.domain.is_some() && args.host.is_none());
    let url = args.url.clone().or_else(|| parse_url(&of_domain?).ok());
    let host = url.as_ref().and_then(Url::host_str).or(args.host.as_deref()).unwrap_or("127.0.0.1");
    let base = match &url {
        Some(url) => url.origin().ascii_serialization() + url.path().trim_end_matches('/'),
        None => format!("http://{host}:{}", config.http().port()),
    };

    let mut out = std::io::stdout().lock();
    if let Some(port) = config.rtmp().map(|listener| listener.address.port()) {
        writeln!(out, "push  rtmp://{host}:{port}/live/{stream}?{push}")?;
        writeln!(out, "play  rtmp://{host}:{port}/live/{stream}?{play}")?;
    }
    let label = if config.rtmp().is_some() { "" } else { "play" };
    writeln!(out, "{label:<6}{base}/live/{stream}.flv?{play}")?;
    writeln!(out, "      {base}/live/{stream}.m3u8?{play}")?;
    writeln!(out, "      {base}/watch/{stream}?{play}")?;
    if let Some(port) = config.srt().map(|listener| listener.address.port()) {
        let push = push.replace('&', ",");
        writeln!(out, "srt   srt://{host}:{port}?streamid=live/{stream},{push}")?;
    }

    // Scripts read these lines by their labels and places, so further ones come last, and only
    // `--url` adds a second `push`.
    if url.is_none() {
        if let Some(url) = config.https_url() {
            writeln!(std::io::stderr(), "For URLs with TLS, add --url {url}")?;
        }
    } else if let Some(rtmps) = config.rtmps() {
        writeln!(out, "push  rtmps://{host}:{}/live/{stream}?{push}", rtmps.address.port())?;
    }
    writeln!(out, "whip  {base}/whip/live/{stream}?{push}")?;
    writeln!(out, "whep  {base}/whep/live/{stream}?{play}")?;
    Ok(())
}

/// The queries that publish and play. Those of a running node outlast changes of other keys. The
/// files alone give derived ones, which do not.
async fn signatures(args: &Args, config: &Config) -> (String, String) {
    if let Some(signed) = ask_node(args, config).await {
        return signed;
    }
    let until_s = log_time().as_secs() + args.valid_for;
    let access = super::access(config);
    let sign = |rules: &AccessRules| rules.sign(&args.stream, until_s, None).unwrap_or_default();
    let since_s = args.recorded_since.map_or_else(|| log_time().as_secs(), u64::from);
    (sign(&access.push), access.play.dated(&args.stream, &sign(&access.play), since_s))
}

/// `None`: no node runs here, it refuses, or its streams need no signature.
async fn ask_node(args: &Args, config: &Config) -> Option<(String, String)> {
    let token = Token {
        exp: Some(log_time().as_secs() + 60),
        video: Some(VideoGrant { room_record: Some(true), ..VideoGrant::default() }),
        other: [("nodeAdmin".to_owned(), true.into())].into(),
        ..Token::default()
    };
    let url = format!("http://{}/v1/streams/{}/links", reached_here(config.http()), args.stream);
    let client =
        platform_outbound::client_builder().no_proxy().timeout(ANSWER_WITHIN).build().ok()?;

    let body = match args.recorded_since {
        Some(since_s) => json!({ "validFor": args.valid_for, "recordedSince": since_s }),
        None => json!({ "validFor": args.valid_for }),
    };

    // The cluster may have revoked or rotated a key that is still in the files.
    let mut keys = config.key_settings().keys();
    let answer = loop {
        let request = client.post(&url).bearer_auth(keys.sign(None, &token).ok()?);
        let request = request.header("content-type", "application/json");
        let answer = request.body(body.to_string()).send().await.ok()?;
        if answer.status().is_success() {
            break answer;
        }
        let Some(others) = keys.without_signer_of(&token) else {
            let status = answer.status();
            let note = "so these URLs last only while the keys in the files stay as they are";
            let _ = writeln!(std::io::stderr(), "The node answers {status}, {note}.");
            return None;
        };
        keys = others;
    };
    let links: Value = serde_json::from_slice(&answer.bytes().await.ok()?).ok()?;

    let query = |field: &str| Some(links.get(field)?.as_str()?.split_once('?')?.1.to_owned());
    query("streamKey").zip(query("watchUrl"))
}
