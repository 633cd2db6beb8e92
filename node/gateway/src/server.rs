//! HTTP server: all routes and their shared middleware.

use std::{future::Future, io, sync::Arc, time::Duration};

use axum::{
    Router,
    extract::{DefaultBodyLimit, Request, State},
    http::{
        HeaderValue, Method, StatusCode,
        header::{self, ACCESS_CONTROL_ALLOW_ORIGIN as ALLOW_ORIGIN},
    },
    middleware::{self, Next},
    response::{IntoResponse, Response},
};
use cluster_http::{
    ApiState, Error,
    endpoint::{Anonymous, Content, Endpoint},
    part::{Hooks, Routes},
    path_prefix::{self, with_path},
    proxy_faults,
    rate_limit::Limits,
    rest::UploadPath,
};
use futures_util::future::BoxFuture;
use tokio::{net::TcpListener, time::timeout};
use tower_http::cors::{AllowHeaders, Any, CorsLayer};

use crate::{
    Config, catch_up,
    forward::MeshForwarder,
    listen,
    peers::{self, TrustedProxies},
    request_id::assign_request_id,
    rest,
    state::{GatewayParts, GatewayState},
    twirp, web,
};

/// Browsers may remember for a day what cross-origin requests are allowed.
const CORS_AGE_MAX: Duration = Duration::from_secs(86_400);

/// The node serves it, behind [`guard_metrics`].
const METRICS: Endpoint<Anonymous> = Endpoint::get(
    "/metrics",
    Anonymous::proof_in_handler(
        "nodeAdmin, unless the request comes straight to the plain HTTP port, from the node's machine or from metrics_addresses",
    ),
    "Returns the node's metrics in the text format of Prometheus.",
)
.returns(Content::Bytes("text/plain"));

/// The HTTP server of a node.
#[derive(Clone)]
pub struct Gateway {
    shared: GatewayState,
    forwarder: Arc<MeshForwarder>,
    routes: Routes,
}

impl Gateway {
    /// A server for the `routes` of a node's parts. `api` is the state that their handlers share.
    #[must_use]
    pub fn new(
        config: Config,
        api: ApiState,
        forwarder: Arc<MeshForwarder>,
        routes: Routes,
    ) -> Self {
        let hooks = routes.hooks.clone();
        let routes = twirp::routes(&api, &routes).merge(routes);
        Self {
            shared: GatewayState(Arc::new(GatewayParts { api, config, hooks })),
            forwarder,
            routes,
        }
    }

    /// Every route and those of `metrics`, with their layers.
    pub fn router(&self, metrics: Router) -> Router {
        let shared = &self.shared;
        let Routes { mut rest, protocols, .. } = self.routes.clone();
        // Only the REST API answers a wrong method with a problem, so the probes stay outside it.
        let protocols = protocols.merge(web::endpoints(shared.clone())).describe(METRICS);
        rest.operations.extend(protocols.operations);

        let router =
            protocols.router.merge(web::router(shared)).merge(rest::router(shared, rest)).merge(
                metrics.layer(middleware::from_fn_with_state(shared.clone(), guard_metrics)),
            );
        crate::route_log::write(&router);

        let router = shared.hooks.iter().fold(router, |router, hooks| hooks.guard(router));
        with_layers(catch_up::layer(router, shared.api.log.clone()), &shared.config, &self.routes)
    }

    /// Serves every route and those of `metrics` until `shutdown` is ready.
    ///
    /// # Errors
    /// When the listener is not open.
    pub async fn serve(
        &self,
        listener: TcpListener,
        metrics: Router,
        shutdown: impl Future<Output = ()> + Send + 'static,
    ) -> io::Result<()> {
        let address = listener.local_addr()?;
        tracing::info!(%address, "HTTP server started");
        self.serve_boxed(listener, metrics, Box::pin(shutdown)).await;
        tracing::info!(%address, "HTTP server stopped");
        Ok(())
    }

    /// Boxed so that the HTTP server is compiled here, and not in each caller of [`Self::serve`].
    fn serve_boxed(
        &self,
        listener: TcpListener,
        metrics: Router,
        shutdown: BoxFuture<'static, ()>,
    ) -> BoxFuture<'_, ()> {
        let config = &self.shared.config;
        let services = listen::Services {
            router: self.router(metrics),
            files: self.routes.files.clone(),
            clock: self.shared.api.clock.clone(),
            proxies: TrustedProxies::of(config),
            handoff: config.handoff.clone(),
        };
        let shutdown = self.forwarder.accept_until(&config.handoff, shutdown);
        Box::pin(listen::serve(listener, services, config.limits, shutdown))
    }
}

/// Puts a router behind the middleware of all requests, as `routes` adjusts that. A router's own
/// layers run after it has matched the path, so paths are normalised in front of an outer one.
pub(crate) fn with_layers(router: Router, config: &Config, routes: &Routes) -> Router {
    let Limits { body_bytes_max, request_after_max, .. } = config.limits;
    let uploads: Arc<[UploadPath]> = routes.rest.uploads.as_slice().into();
    let hooks: AllHooks = routes.hooks.as_slice().into();
    let time_limit = TimeLimit {
        after_max: request_after_max,
        uploads: Arc::clone(&uploads),
        untimed: routes.untimed.as_slice().into(),
    };
    let prefix = path_prefix::Settings {
        configured: Arc::clone(&config.path_prefix),
        behind_proxy: config.behind_proxy,
    };
    let proxy = proxy_faults::ProxyWatch::new(config.keys.clone(), config.behind_proxy);

    Router::new()
        .fallback_service(crate::request_span::layer(router))
        .layer(DefaultBodyLimit::max(body_bytes_max))
        .layer(middleware::from_fn_with_state(time_limit, enforce_timeout))
        .layer(middleware::map_request(route_tencent_action))
        .layer(middleware::from_fn(assign_request_id))
        .layer(middleware::map_request(normalise_path))
        .layer(cors())
        .layer(middleware::from_fn_with_state(hooks, run_hooks))
        .layer(middleware::from_fn_with_state(uploads, complete))
        .layer(middleware::from_fn_with_state(prefix, path_prefix::serve))
        .layer(middleware::map_request_with_state(proxy, proxy_faults::notice))
}

type AllHooks = Arc<[Arc<dyn Hooks>]>;

/// Lets the parts rewrite a request, and add headers to the response to an `OPTIONS`.
async fn run_hooks(State(hooks): State<AllHooks>, request: Request, next: Next) -> Response {
    let request = hooks.iter().fold(request, |request, hooks| hooks.rewrite(request));
    let is_asked = request.method() == Method::OPTIONS
        && !request.headers().contains_key(header::ACCESS_CONTROL_REQUEST_METHOD);
    let links = is_asked.then(|| hooks.iter().find_map(|hooks| hooks.options(&request))).flatten();

    let mut response = next.run(request).await;
    if let Some(links) = links {
        response.headers_mut().extend(links);
        response.headers_mut().insert(header::ACCESS_CONTROL_EXPOSE_HEADERS, header::LINK.into());
    }
    response
}

/// Any origin: tokens, not cookies, give rights here. The layer is outermost, so errors carry the
/// headers too. Headers are mirrored, because `*` does not cover `Authorization` (Fetch standard,
/// CORS protocol).
fn cors() -> CorsLayer {
    CorsLayer::new()
        .allow_origin(Any)
        .allow_methods(Any)
        .allow_headers(AllowHeaders::mirror_request())
        .expose_headers(Any)
        .max_age(CORS_AGE_MAX)
}

/// Adds the headers that every response needs, including those from the CORS layer.
async fn complete(
    State(uploads): State<Arc<[UploadPath]>>,
    request: Request,
    next: Next,
) -> Response {
    let is_read = matches!(*request.method(), Method::GET | Method::HEAD);
    // What is only read may be cached for all origins. Otherwise some clients look for their own.
    let origin = request.headers().get(header::ORIGIN).filter(|_| !is_read).cloned();
    let is_options = *request.method() == Method::OPTIONS;
    let path = request.uri().path();
    let is_asked = is_options && is_for_media(path);
    let upload = uploads.iter().find(|upload| is_options && upload.covers(path));
    let mut response = next.run(request).await;
    if let Some(upload) = upload {
        *response.status_mut() = StatusCode::NO_CONTENT;
        response.headers_mut().extend((upload.describe)());
    }
    if is_asked {
        response.headers_mut().insert("accept-post", HeaderValue::from_static("application/sdp"));
    }
    let status = response.status();
    let headers = response.headers_mut();
    if let Some(origin) = origin.filter(|_| headers.contains_key(ALLOW_ORIGIN)) {
        headers.insert(ALLOW_ORIGIN, origin);
        headers.append(header::VARY, HeaderValue::from_static("origin"));
    }
    if status == StatusCode::UNAUTHORIZED && !headers.contains_key(header::WWW_AUTHENTICATE) {
        headers.insert(header::WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
    }
    response
}

/// `/metrics` needs an operator's token, unless [`peers::may_read_metrics`] lets the request in.
async fn guard_metrics(
    State(shared): State<GatewayState>,
    request: Request,
    next: Next,
) -> Result<Response, Error> {
    let listed = &shared.config.metrics_addresses;
    if request.uri().path() == "/metrics" && !peers::may_read_metrics(&request, listed) {
        shared
            .api
            .authenticator
            .credentials(request.headers(), None)
            .verify()?
            .require_node_admin()?;
    }
    Ok(next.run(request).await)
}

fn is_for_media(path: &str) -> bool {
    path.starts_with("/whip/") || path.starts_with("/whep/")
}

/// Collapses doubled slashes in front of the path: clients append `/rtc` to URLs that end in one.
/// Encoders are given URLs of WHIP and WHEP that end in one.
async fn normalise_path(request: Request) -> Request {
    let path = request.uri().path();
    let mut trimmed = path.trim_start_matches('/');
    if is_for_media(path) {
        trimmed = trimmed.trim_end_matches('/');
    }
    if trimmed.len() + 1 >= path.len() {
        return request;
    }
    let trimmed = format!("/{trimmed}");
    with_path(request, &trimmed)
}

/// Tencent Cloud's SDKs send every action to `/`, and name it in a header.
async fn route_tencent_action(request: Request) -> Request {
    if request.uri().path() == "/" && request.headers().contains_key("x-tc-action") {
        return with_path(request, cluster_http::rest::ACTIONS_PATH);
    }
    request
}

/// How long requests may take, and those that have no limit.
#[derive(Clone, Default)]
struct TimeLimit {
    after_max: Duration,
    uploads: Arc<[UploadPath]>,
    untimed: Arc<[&'static str]>,
}

/// Gives up on a request whose body or answer does not come. Uploads take as long as they take,
/// and so does a backup, which is written whole before it is answered.
async fn enforce_timeout(
    State(TimeLimit { after_max, uploads, untimed }): State<TimeLimit>,
    request: Request,
    next: Next,
) -> Response {
    let path = request.uri().path();
    if path == "/v1/backup"
        || untimed.contains(&path)
        || uploads.iter().any(|upload| upload.covers(path))
    {
        return next.run(request).await;
    }
    match timeout(after_max, next.run(request)).await {
        Ok(response) => response,
        Err(_) => {
            metrics::counter!("stoa_gateway_requests_slow_total").increment(1);
            Error::Overloaded.into_response()
        }
    }
}

#[cfg(test)]
mod tests {
    use axum::body::Body;
    use tower::ServiceExt as _;

    use super::{Duration, Request, Router, TimeLimit, enforce_timeout, middleware, timeout};

    #[tokio::test(start_paused = true)]
    async fn a_backup_outlasts_the_timeout_of_other_requests() {
        let time_limit = TimeLimit { after_max: Duration::from_secs(30), ..TimeLimit::default() };
        let routes = Router::new()
            .fallback(std::future::pending::<()>)
            .layer(middleware::from_fn_with_state(time_limit, enforce_timeout));

        for (path, is_cut_off) in [("/v1/backup", false), ("/v1/nodes", true)] {
            let request = Request::get(path).body(Body::empty()).unwrap();
            let answer = timeout(Duration::from_hours(1), routes.clone().oneshot(request)).await;
            assert_eq!(answer.is_ok(), is_cut_off, "{path}");
        }
    }
}
