//! Opens the listeners for encoders: RTMP, RTMPS with the certificate of `[tls]`, and SRT.

use cluster_tls::Tls;
use live_origin::{
    rtmp::RtmpServer,
    srt::{self, SrtServer},
};
use live_service::LiveService;
use platform_runtime::spawn;
use tokio::net::TcpListener;

use crate::config::Config;

/// `None`: RTMP is off.
pub(crate) async fn open_rtmp(config: &Config) -> anyhow::Result<Option<TcpListener>> {
    let Some(rtmp) = config.rtmp() else { return Ok(None) };
    rtmp.opened(TcpListener::bind(rtmp.address).await)
}

pub(crate) async fn start_rtmps(
    config: &Config,
    tls: &Tls,
    server: &RtmpServer,
) -> anyhow::Result<()> {
    if let Some((rtmps, certificate)) = config.rtmps().zip(tls.server_config())
        && let Some(listener) = rtmps.opened(TcpListener::bind(rtmps.address).await)?
    {
        spawn::task(server.serve_tls(listener, certificate));
    }
    Ok(())
}

/// The node's other UDP ports must be bound already.
pub(crate) async fn start_srt(config: &Config, live: &LiveService) -> anyhow::Result<()> {
    let Some(listener) = config.srt() else { return Ok(()) };
    let settings = srt::Config {
        secret: rand::random(),
        passphrase: Some(config.live.srt_passphrase.0.clone()).filter(|text| !text.is_empty()),
        per_address_max: config.live.srt_per_address,
    };

    let bound = SrtServer::bind(listener.address, live.registry(), settings).await;
    if let Some(server) = listener.opened(bound)? {
        spawn::task(server.serve());
    }
    Ok(())
}
