//! The gateway of a node: its configuration, its listener, and the task that serves it.

use std::time::Duration;

use anyhow::Context as _;
use cluster_http::handoff::Handoff;
use gateway::{
    Gateway,
    config::{ReloadRequest, Schema},
};
use rooms_control::NodeGauges;
use tokio::{
    net::TcpListener,
    sync::{mpsc, watch},
    task::JoinHandle,
};

use crate::{base::Base, telemetry::Metrics};

/// Sockets that are still open after all clients were asked to leave get this long.
const CLOSE_WITHIN: Duration = Duration::from_secs(3);

pub(crate) fn config(
    Base { config, shared, .. }: &Base,
    reloads: mpsc::Sender<ReloadRequest>,
    handoff: Handoff,
) -> gateway::Config {
    gateway::Config {
        keys: shared.keys.clone(),
        reloads: Some(reloads),
        handoff,
        brand: shared.brand.clone(),
        embed: shared.embed.clone(),
        reason_to_wait: shared.reason_to_wait.clone(),
        schema: Schema { json: proto_chat::JSON_SCHEMAS, files: proto_chat::PROTO_FILES },
        ..config.http_settings()
    }
}

/// Opens the listener for HTTP, which it returns, and those for RTMPS and SRT.
pub(crate) async fn listen(
    Base { config, addresses, .. }: &Base,
    tls: &cluster_tls::Tls,
    live: &live_service::LiveService,
    metrics: &Metrics,
) -> anyhow::Result<TcpListener> {
    let http = config.http();
    let listener = TcpListener::bind(http).await.with_context(|| format!("listening on {http}"))?;
    crate::live::listeners::start_rtmps(config, tls, live.rtmp_server()).await?;
    crate::live::listeners::start_srt(config, live).await?;

    tracing::info!(%http, media = ?metrics.media_addresses(), ?addresses, "serving");
    for warning in config.warnings() {
        // Finding: configuration.
        tracing::warn!("{warning}");
    }
    if config.dev {
        let http = crate::cli::reached_here(http);
        tracing::info!("development mode: API key devkey, secret secret; open http://{http}/");
    }
    Ok(listener)
}

/// The task that serves HTTP.
pub(crate) struct HttpServer {
    pub(crate) task: JoinHandle<std::io::Result<()>>,
    stop: watch::Sender<bool>,
}

impl HttpServer {
    pub(crate) fn spawn(gateway: Gateway, listener: TcpListener, metrics: axum::Router) -> Self {
        let (stop, mut stopped) = watch::channel(false);
        let shutdown = async move {
            // An error means that the sender is gone, which is a stop as well.
            let _ = stopped.wait_for(|stopped| *stopped).await;
        };
        let serve = async move { gateway.serve(listener, metrics, shutdown).await };
        Self { task: platform_runtime::spawn::task(serve), stop }
    }

    pub(crate) async fn stop_when_empty(self, mut gauges: watch::Receiver<NodeGauges>) {
        let empty = gauges.wait_for(|gauges| gauges.participants == 0);
        let _ = tokio::time::timeout(CLOSE_WITHIN, empty).await;
        self.stop.send_replace(true);
        if !self.task.is_finished() && tokio::time::timeout(CLOSE_WITHIN, self.task).await.is_err()
        {
            // No finding: the node is stopping.
            tracing::warn!("some sockets did not close in time");
        }
    }
}
