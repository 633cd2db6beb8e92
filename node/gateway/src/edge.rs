//! The HTTP server of an edge: a node's listener and middleware, with probes and WHEP as its only
//! routes. It has neither API keys nor a log.

use std::{fmt, sync::Arc};

use axum::{
    Router,
    extract::{Request, State},
    middleware::{self, Next},
    response::Response,
    routing::get,
};
use cluster_http::{Clock, Error, files::Files, rate_limit::RequestLimiter};
use futures_util::future::BoxFuture;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    time::LogTime,
};
use rooms_signal::streams::Playback;
use tokio::net::TcpListener;

use crate::{
    Config, GatewayState, listen,
    peers::{self, TrustedProxies},
    server,
    whip::{self, host::StreamHost},
};

/// Tells whether an edge is ready for new viewers, or why not.
pub type EdgeHealth = Box<dyn Fn() -> Result<(), Error> + Send + Sync>;

/// The HTTP server of an edge.
pub struct EdgeGateway {
    config: Config,
    limiter: RequestLimiter,
    playback: Box<dyn Playback>,
    health: EdgeHealth,
    clock: Clock,
}

impl EdgeGateway {
    /// A server that uses the limits, the ICE servers and the settings for proxies of `config`.
    #[must_use]
    pub fn new(config: Config, playback: Box<dyn Playback>, health: EdgeHealth) -> Self {
        let limiter = RequestLimiter::new(config.limits);
        Self { config, limiter, playback, health, clock: Clock::system() }
    }

    /// Serves its routes, those of `extra`, and `files`, until the future is dropped.
    pub fn serve(
        self,
        listener: TcpListener,
        extra: Router,
        files: Files,
    ) -> BoxFuture<'static, ()> {
        let edge = Arc::new(self);
        let probed = Arc::clone(&edge);
        let routes = Router::new()
            .route("/healthz", get(async || "ok"))
            .route(
                "/readyz",
                get(move || std::future::ready(probed.check_open().map(|()| "ready"))),
            )
            .merge(whip::edge_router(edge.clone()))
            .merge(extra.layer(middleware::from_fn_with_state(Arc::clone(&edge), guard_metrics)))
            .fallback(async || not_found("this is an edge, which only plays streams: ask a node"));

        let services = listen::Services {
            router: server::with_layers(routes, edge.clone(), &[]),
            files: Some(files),
            clock: edge.clock.clone(),
            proxies: TrustedProxies::of(&edge.config),
            handoff: edge.config.handoff.clone(),
        };
        let never: BoxFuture<'static, ()> = Box::pin(std::future::pending());
        Box::pin(listen::serve(listener, services, edge.config.limits, never))
    }
}

/// An edge can verify no token, so the ways that need one on a node are closed.
async fn guard_metrics(
    State(edge): State<Arc<EdgeGateway>>,
    request: Request,
    next: Next,
) -> Result<Response, Error> {
    let listed = &edge.config.metrics_addresses;
    if request.uri().path() == "/metrics" && !peers::may_read_metrics(&request, listed) {
        return Err(not_found(
            "an edge serves /metrics only on its plain HTTP port, to its own machine and to metrics_addresses",
        ));
    }
    Ok(next.run(request).await)
}

fn not_found(message: &str) -> Error {
    NodeError::new(ErrorCode::NotFound, message).into()
}

impl StreamHost for EdgeGateway {
    fn config(&self) -> &Config {
        &self.config
    }

    fn limiter(&self) -> &RequestLimiter {
        &self.limiter
    }

    fn playback(&self) -> Option<&dyn Playback> {
        Some(&*self.playback)
    }

    fn check_open(&self) -> Result<(), Error> {
        (self.health)()
    }

    /// Edges forward no requests, so any id will do.
    fn node(&self) -> NodeId {
        NodeId(u16::MAX)
    }

    fn now(&self) -> LogTime {
        self.clock.now()
    }

    fn with_rooms(&self) -> Option<&GatewayState> {
        None
    }
}

impl fmt::Debug for EdgeGateway {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("EdgeGateway").finish_non_exhaustive()
    }
}
