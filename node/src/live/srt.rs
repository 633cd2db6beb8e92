//! The SRT listener.

use std::net::SocketAddr;

use anyhow::{Context as _, anyhow};
use conditions::Condition;
use live_origin::srt::{self, SrtServer};
use live_service::LiveService;

use crate::config::Config;

/// The port that Tencent Cloud and most examples use.
const USUAL_PORT: u16 = 9000;

const SRT_OFF: Condition = Condition::new(
    "srtOff",
    "Set live.srt_port to a free port, or to 0.",
    "/docs/streaming/srt.html#if-it-does-not-work",
);

/// Where SRT listens; `None`: it is off.
pub(crate) fn address(config: &Config) -> Option<SocketAddr> {
    let port = match config.live.srt_port {
        Some(port) => port,
        None if config.has_usual_ports() => USUAL_PORT,
        // RTMP has this number on TCP, so a node's range of ports stays as wide as it was.
        None => config.rtmp().port(),
    };

    (port != 0).then_some(SocketAddr::new(config.bind, port))
}

/// Opens the listener, if SRT is on. The node's other UDP ports must be bound already.
///
/// # Errors
/// The port that `live.srt_port` names cannot be bound.
pub(crate) async fn start(config: &Config, live: &LiveService) -> anyhow::Result<()> {
    let Some(address) = address(config) else { return Ok(()) };
    let mut secret = [0; 32];
    aws_lc_rs::rand::fill(&mut secret).map_err(|_| anyhow!("the system has no random bytes"))?;
    let settings = srt::Config {
        secret,
        passphrase: Some(config.live.srt_passphrase.0.clone()).filter(|text| !text.is_empty()),
        per_address_max: config.live.srt_per_address,
    };

    let server = match SrtServer::bind(address, live.registry(), settings).await {
        // A node must go on starting beside the program that has a port it was not told to use.
        Err(error) if config.live.srt_port.is_none() => {
            tracing::warn!(%address, %error, "SRT is off; set live.srt_port to a free port or to 0");
            SRT_OFF.raise("", format_args!("SRT cannot listen on {address}: {error}"));
            return Ok(());
        }
        bound => bound.with_context(|| format!("listening on {address} (live.srt_port)"))?,
    };

    tracing::info!(%address, "listening for SRT");
    spawn::task(server.serve());
    Ok(())
}
