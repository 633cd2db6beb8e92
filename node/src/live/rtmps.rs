//! The RTMPS listener, which serves the certificate of `[tls]`.

use std::net::SocketAddr;

use anyhow::Context as _;
use conditions::Condition;
use live_origin::rtmp::RtmpServer;
use platform_tls::Tls;
use tokio::net::TcpListener;

use crate::config::Config;

/// The port after RTMP's, which other servers use too.
const USUAL_PORT: u16 = 1936;

const RTMPS_OFF: Condition = Condition::new(
    "rtmpsOff",
    "Set live.rtmps_port to a free port, or to 0.",
    "/docs/streaming/inputs.html#if-it-does-not-work",
);

/// Where RTMPS listens; `None`: it is off.
pub(crate) fn address(config: &Config) -> Option<SocketAddr> {
    let port = match config.live.rtmps_port {
        Some(port) => port,
        // The certificate is for TURN alone.
        None if config.tls.port == 0 => 0,
        None if config.has_usual_ports() => USUAL_PORT,
        // The mesh has this number on UDP, so a node's range of ports stays as wide as it was.
        None => config.links().port(),
    };

    (config.tls.is_enabled() && port != 0).then(|| SocketAddr::new(crate::tls::bind(config), port))
}

/// Opens the listener, if RTMPS is on.
///
/// # Errors
/// The port that `live.rtmps_port` names cannot be bound.
pub(crate) async fn start(config: &Config, tls: &Tls, rtmp: &RtmpServer) -> anyhow::Result<()> {
    let Some((address, server_config)) = address(config).zip(tls.server_config()) else {
        return Ok(());
    };

    let listener = match TcpListener::bind(address).await {
        // Nobody asked for this port, and a node must go on starting beside the program that has
        // it.
        Err(error) if config.live.rtmps_port.is_none() => {
            tracing::warn!(%address, %error, "RTMPS is off; set live.rtmps_port to a free port or to 0");
            RTMPS_OFF.raise("", format_args!("RTMPS cannot listen on {address}: {error}"));
            return Ok(());
        }
        bound => bound.with_context(|| format!("listening on {address} (live.rtmps_port)"))?,
    };

    tracing::info!(%address, "listening for RTMPS");
    spawn::task(rtmp.serve_tls(listener, server_config));
    Ok(())
}
