//! The process of an edge: its start, its drain and its stop. It opens no data folder and no mesh.

use std::{net::SocketAddr, sync::Arc, time::Duration};

use anyhow::Context as _;
use cluster_http::{Clock, Error, part::Routes, rate_limit::RequestLimiter};
use cluster_tls::Tls;
use gateway::EdgeHealth;
use live_origin::{
    Hls, StreamRegistry,
    edge::Uplink,
    hls,
    registry::{self, StreamError},
    rtmp::RtmpServer,
    supervisor::TranscoderPool,
};
use live_service::{EdgeHost, edges::start_playback};
use platform_runtime::spawn;
use proto::error::{ErrorCode, NodeError};
use tokio::{
    net::TcpListener,
    signal::unix::{SignalKind, signal},
    sync::watch,
    time::{sleep, timeout},
};

use crate::{config::Config, failure, media, signals::StopSignals, systemd, telemetry, turn};

/// Interval for looking whether the last viewer has left a draining edge.
const DRAIN_CHECK_EVERY: Duration = Duration::from_millis(250);

/// Runs an edge until a stop signal. It starts without an upstream, and is ready once it has one.
///
/// # Errors
/// A port is taken, or the system refuses threads or sockets.
pub(crate) async fn serve(config: Config) -> anyhow::Result<()> {
    let signals = StopSignals::new()?;
    // Hooks that renew certificates send it, and it must not end the edge.
    let _hangups = signal(SignalKind::hangup())?;
    let http_listener = listen(config.http()).await?;
    let rtmp_listener = crate::live::listeners::open_rtmp(&config).await?;

    let live = crate::live::settings(&config)?;
    let mixer = live_service::worker(&live.worker);
    let aac_transcoders = TranscoderPool::new(mixer.as_deref(), registry::AAC_TRANSCODERS_MAX);
    let streams = registry::Config { is_edge: true, aac_transcoders, ..live.streams };
    let registry = StreamRegistry::new(streams);
    let hls = Hls::new(registry.clone(), hls::Config { always: false, ..live.hls });

    let addresses = crate::addresses::for_media(&config);
    let sfu_shard::Shards { handles: shards, events, threads, tcp_handoff: tcp, .. } =
        media::start_shards(&config, &addresses)?;
    let playback = start_playback(&registry, mixer.as_deref(), live.transcoders, &shards, events);

    let http = config.http_settings();
    let tls = Tls::from_files(crate::tls::settings(&config)?).await?;
    let (_no_other_nodes, routes) = watch::channel(Vec::new());
    let (_turn, ice) =
        turn::start(&config, &addresses, routes, tcp, Clock::system(), &tls, http.handoff.clone())
            .await?;

    let rtmp = RtmpServer::new(registry.clone(), live.rtmp_per_address);
    crate::live::listeners::start_rtmps(&config, &tls, &rtmp).await?;
    if let Some(listener) = rtmp_listener {
        spawn::task(rtmp.serve(listener));
    }

    let settings = config.edge.uplink_settings(telemetry::version())?;
    let uplink =
        Uplink::start(settings, &registry, &hls).context("reading trusted certificates")?;
    let routes = live_origin::http::router(registry.clone(), hls.clone())
        .merge(uplink.router())
        .merge(telemetry::edge_metrics(shards.clone(), registry.clone())?);
    let limiter = RequestLimiter::new(http.limits);
    let health = health(uplink.clone(), registry);
    let whep = EdgeHost { playback, limiter, ice, health: Arc::clone(&health) }.routes();
    let routes = Routes { files: Some(hls.files()), ..whep }.with_protocol(routes, &[]);
    let mut server = spawn::task(gateway::serve_edge(&http, routes, health, http_listener));

    tracing::info!(http = %config.http(), ?addresses, "serving as an edge");
    for warning in config.warnings() {
        // No finding: an edge has no status, and says it at each start.
        tracing::warn!("{warning}");
    }
    if mixer.is_none() {
        // No finding: an edge has no status, and says it at each start.
        tracing::warn!(
            "stoa-mixer is not installed, so WebRTC viewers get no audio of RTMP and SRT \
             encoders: install it on this edge, and restart"
        );
    }
    systemd::listening();

    tokio::select! {
        () = drain(&uplink, Duration::from_secs(config.drain_s), signals) => {}
        error = failure::of_task("the HTTP server", &mut server) => return Err(error),
        error = failure::of_media(&threads) => return Err(error),
    }
    media::stop_shards(&shards, threads).await?;
    tracing::info!("stopped");
    Ok(())
}

async fn listen(address: SocketAddr) -> anyhow::Result<TcpListener> {
    TcpListener::bind(address).await.with_context(|| format!("listening on {address}"))
}

fn health(uplink: Uplink, registry: StreamRegistry) -> EdgeHealth {
    Arc::new(move || {
        if uplink.is_draining() {
            return Err(Error::Draining);
        }
        if registry.is_cut_off() {
            return Err(NodeError::new(ErrorCode::NodeOverloaded, StreamError::NoUpstream).into());
        }
        Ok(())
    })
}

/// Waits for the signal to stop, then for the viewers to go; a second signal ends the wait.
async fn drain(uplink: &Uplink, within: Duration, mut signals: StopSignals) {
    signals.next().await;
    uplink.begin_drain();
    systemd::stopping(within);
    tracing::info!(seconds = within.as_secs(), "draining: waiting for viewers to leave");

    let empty = async {
        while uplink.has_viewers() {
            sleep(DRAIN_CHECK_EVERY).await;
        }
    };
    tokio::select! {
        _ = timeout(within, empty) => {}
        () = signals.next() => tracing::info!("second signal: stopping now"),
    }
}
