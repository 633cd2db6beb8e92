//! The HTTP server of an edge: a node's listener and middleware, with probes as its only own
//! routes. It has neither API keys nor a log.

use std::sync::Arc;

use axum::{
    Router,
    extract::{Request, State},
    middleware::{self, Next},
    response::Response,
    routing::get,
};
use cluster_http::{Clock, Error, part::Routes};
use futures_util::future::BoxFuture;
use ipnet::IpNet;
use proto::error::{ErrorCode, NodeError};
use tokio::net::TcpListener;

use crate::{
    Config, listen,
    peers::{self, TrustedProxies},
    server,
};

/// Tells whether an edge is ready for new viewers, or why not.
pub type EdgeHealth = Arc<dyn Fn() -> Result<(), Error> + Send + Sync>;

/// Serves the probes and the protocols of `routes` until the future is dropped. It uses the limits
/// and the settings for proxies of `config`.
pub fn serve_edge(
    config: &Config,
    routes: Routes,
    health: EdgeHealth,
    listener: TcpListener,
) -> BoxFuture<'static, ()> {
    let listed: Arc<[IpNet]> = config.metrics_addresses.as_slice().into();
    let protocols = routes.protocols.router.clone();
    let router = Router::new()
        .route("/healthz", get(async || "ok"))
        .route("/readyz", get(move || std::future::ready(health().map(|()| "ready"))))
        .merge(protocols.layer(middleware::from_fn_with_state(listed, guard_metrics)))
        .fallback(async || not_found("this is an edge, which only plays streams: ask a node"));

    let services = listen::Services {
        router: server::with_layers(router, config, &routes),
        files: routes.files,
        clock: Clock::system(),
        proxies: TrustedProxies::of(config),
        handoff: config.handoff.clone(),
    };
    let never: BoxFuture<'static, ()> = Box::pin(std::future::pending());
    Box::pin(listen::serve(listener, services, config.limits, never))
}

/// An edge can verify no token, so the ways that need one on a node are closed.
async fn guard_metrics(
    State(listed): State<Arc<[IpNet]>>,
    request: Request,
    next: Next,
) -> Result<Response, Error> {
    if request.uri().path() == "/metrics" && !peers::may_read_metrics(&request, &listed) {
        return Err(not_found(
            "an edge serves /metrics only on its plain HTTP port, to its own machine and to metrics_addresses",
        ));
    }
    Ok(next.run(request).await)
}

fn not_found(message: &str) -> Error {
    NodeError::new(ErrorCode::NotFound, message).into()
}
