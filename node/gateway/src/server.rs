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
    Clock, Error,
    endpoint::{Anonymous, Content, Endpoint, Endpoints},
    files::Files,
    path_prefix::{self, with_path},
    rate_limit::Limits,
    rest::UploadPath,
};
use cluster_log::LogClient;
use cluster_mesh::Mesh;
use cluster_operators::OperatorService;
use futures_util::future::BoxFuture;
use im_server::Chat;
use rooms_routes::{SlideStore, agent_workers::AgentService};
use rooms_signal::node_api;
use tokio::{net::TcpListener, time::timeout};
use tower_http::cors::{AllowHeaders, Any, CorsLayer};

use crate::{
    Config, GatewayState, app_paths, catch_up, listen, livekit,
    peers::{self, TrustedProxies},
    proxy_faults,
    request_id::assign_request_id,
    rest, web,
    whip::{self, host::StreamHost},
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

/// All HTTP and WebSocket endpoints of a node.
#[derive(Clone, Debug)]
pub struct Gateway {
    shared: GatewayState,
    files: Option<Files>,
    agents: Option<AgentService>,
    operators: Option<OperatorService>,
    short_link_titles: Option<web::ShortLinkTitles>,
    services: Endpoints<()>,
}

impl Gateway {
    /// A gateway that reaches rooms through `requests`, and the replicated state through `log`.
    #[must_use]
    pub fn new(config: Config, requests: node_api::Requests, log: LogClient, clock: Clock) -> Self {
        let shared = GatewayState::new(config, requests, log, clock);
        let services = Endpoints::default();
        Self {
            shared,
            files: None,
            agents: None,
            operators: None,
            short_link_titles: None,
            services,
        }
    }

    /// Adds the REST API of services.
    #[must_use]
    pub fn with_endpoints(self, endpoints: Endpoints<()>) -> Self {
        Self { services: self.services.merge(endpoints), ..self }
    }

    /// Admits operators by their roles, records the audit log, and adds the endpoints of both.
    #[must_use]
    pub fn with_operators(self, operators: OperatorService) -> Self {
        let endpoints = operators.endpoints();
        Self { operators: Some(operators), ..self }.with_endpoints(endpoints)
    }

    /// Adds the slides of whiteboards, and the posters of streams, which are stored like them.
    #[must_use]
    pub fn with_slides(self, store: Arc<dyn SlideStore>) -> Self {
        let posters = live_service::routes::poster_endpoints(
            self.shared.live_api.clone(),
            Arc::clone(&store),
        );
        let slides = rooms_routes::slide_endpoints(self.shared.api.clone(), store);
        self.with_endpoints(slides).with_endpoints(posters)
    }

    /// Puts titles into the pages of short links.
    #[must_use]
    pub fn with_short_link_titles(self, titles: web::ShortLinkTitles) -> Self {
        Self { short_link_titles: Some(titles), ..self }
    }

    /// Adds the `sendfile` fast path.
    #[must_use]
    pub fn with_files(self, files: Files) -> Self {
        Self { files: Some(files), ..self }
    }

    /// Adds chat's socket and REST API.
    #[must_use]
    pub fn with_chat(self, chat: Chat) -> Self {
        self.shared.chat.get_or_init(|| chat);
        self
    }

    /// Lets requests reach sessions that other nodes host, and serves those of other nodes.
    /// Starts the service of agent workers, who serve the rooms of all nodes.
    #[must_use]
    pub fn with_mesh(self, mesh: Mesh) -> Self {
        let agents = AgentService::start(self.shared.log.clone(), mesh.clone());
        self.shared.forwarder.attach(mesh);
        Self { agents: Some(agents), ..self }
    }

    /// The state of its handlers, for [`Chat::new`].
    #[must_use]
    pub const fn state(&self) -> &GatewayState {
        &self.shared
    }

    /// Every route, with its layers.
    pub fn router(&self) -> Router {
        self.router_with(Router::new())
    }

    fn router_with(&self, extra: Router) -> Router {
        let chat = self.shared.chat.get().cloned();
        let workers = self.agents.clone();
        let workers = workers.map(|agents| livekit::agents::router(self.shared.clone(), agents));
        // Only the routes of `rest` answer a wrong method with a problem, so these stay outside it.
        let probes = web::endpoints(self.shared.clone());
        let mut services = self.services.clone().merge(self.protocols());
        services.operations.extend(probes.operations);

        let rest = rest::router(self.shared.clone(), chat.clone(), services, self.agents.clone());
        let routes = Router::new()
            .merge(livekit::join::router(self.shared.clone()))
            .merge(livekit::twirp::router(self.shared.clone()))
            .merge(whip::router(self.shared.clone()))
            .merge(probes.router)
            .merge(web::router(&self.shared, self.short_link_titles.clone()))
            .merge(workers.unwrap_or_default())
            .merge(rest)
            .merge(chat.map(im_server::socket::router).unwrap_or_default())
            .merge(extra.layer(middleware::from_fn_with_state(self.shared.clone(), guard_metrics)));
        crate::route_log::write(&routes);

        let routes = match &self.operators {
            Some(operators) => operators.guard(routes),
            None => routes,
        };
        let routes = catch_up::layer(routes, self.shared.log.clone());
        with_layers(routes, Arc::new(self.shared.clone()), &self.services.uploads)
    }

    /// Describes the routes that speak the protocols of others, and so have routers of their own.
    fn protocols(&self) -> Endpoints<()> {
        let workers = self.agents.as_ref().map(|_| &livekit::openapi::AGENT_SOCKET);
        let routes =
            [livekit::openapi::SIGNALLING, livekit::twirp::openapi::METHODS, whip::openapi::ROUTES];
        let routes = routes.into_iter().flatten().chain(workers).chain([&METRICS]);
        routes.copied().fold(Endpoints::default(), Endpoints::describe)
    }

    /// Serves every route and those of `extra` until `shutdown` is ready.
    ///
    /// # Errors
    /// When the listener is not open.
    pub async fn serve(
        &self,
        listener: TcpListener,
        extra: Router,
        shutdown: impl Future<Output = ()> + Send + 'static,
    ) -> io::Result<()> {
        let address = listener.local_addr()?;
        tracing::info!(%address, "HTTP server started");
        let services = listen::Services {
            router: self.router_with(extra),
            files: self.files.clone(),
            clock: self.shared.clock.clone(),
            proxies: TrustedProxies::of(&self.shared.config),
            handoff: self.shared.config.handoff.clone(),
        };
        serve_boxed(listener, services, self.shared.clone(), Box::pin(shutdown)).await;
        tracing::info!(%address, "HTTP server stopped");
        Ok(())
    }

    /// Refuses new sessions; existing ones stay until the node ends them.
    pub fn begin_drain(&self) {
        self.shared.begin_drain();
    }

    /// Whether [`Self::begin_drain`] was called.
    #[must_use]
    pub fn draining(&self) -> bool {
        self.shared.draining()
    }
}

/// Puts routes behind the middleware of all requests. A router's own layers run after it has
/// matched the path, so paths are normalised in front of an outer one.
pub(crate) fn with_layers(
    routes: Router,
    host: Arc<dyn StreamHost>,
    uploads: &[UploadPath],
) -> Router {
    let config = host.config();
    let Limits { body_bytes_max, request_after_max, .. } = config.limits;
    let uploads: Arc<[UploadPath]> = uploads.into();
    let time_limit = (request_after_max, Arc::clone(&uploads));
    let prefix = path_prefix::Settings {
        configured: Arc::clone(&config.path_prefix),
        behind_proxy: config.behind_proxy,
    };
    let proxy = proxy_faults::ProxyWatch::new(config);

    Router::new()
        .fallback_service(crate::request_span::layer(routes))
        .layer(DefaultBodyLimit::max(body_bytes_max))
        .layer(middleware::from_fn_with_state(time_limit, enforce_timeout))
        .layer(middleware::map_request(route_tencent_action))
        .layer(middleware::from_fn(assign_request_id))
        .layer(middleware::map_request(normalise_path))
        .layer(cors())
        .layer(middleware::from_fn_with_state(Arc::clone(&host), whip::ice_servers::on_options))
        .layer(middleware::map_request_with_state(host, app_paths::resolve))
        .layer(middleware::from_fn_with_state(uploads, complete))
        .layer(middleware::from_fn_with_state(prefix, path_prefix::serve))
        .layer(middleware::map_request_with_state(proxy, proxy_faults::notice))
}

/// Boxed so that the HTTP server is compiled here, and not in each caller of [`Gateway::serve`].
fn serve_boxed(
    listener: TcpListener,
    services: listen::Services,
    shared: GatewayState,
    shutdown: BoxFuture<'static, ()>,
) -> BoxFuture<'static, ()> {
    Box::pin(async move {
        let shutdown = shared.forwarder.accept_until(&shared.config.handoff, shutdown);
        listen::serve(listener, services, shared.config.limits, shutdown).await;
    })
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
    let (is_options, path) = (*request.method() == Method::OPTIONS, request.uri().path());
    let is_asked = is_options && is_for_media(path);
    let upload = uploads.iter().find(|upload| is_options && upload.covers(path));
    let mut response = next.run(request).await;
    if let Some(upload) = upload {
        *response.status_mut() = StatusCode::NO_CONTENT;
        response.headers_mut().extend((upload.describe)());
    }
    if is_asked {
        response = whip::accept_offers(response).await;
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
        shared.authenticator.credentials(request.headers(), None).verify()?.require_node_admin()?;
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
    let mut mended = path.trim_start_matches('/');
    if is_for_media(path) {
        mended = mended.trim_end_matches('/');
    }
    if mended.len() + 1 >= path.len() {
        return request;
    }
    let mended = format!("/{mended}");
    with_path(request, &mended)
}

/// Tencent Cloud's SDKs send every action to `/`, and name it in a header.
async fn route_tencent_action(request: Request) -> Request {
    if request.uri().path() == "/" && request.headers().contains_key("x-tc-action") {
        return with_path(request, cluster_http::rest::ACTIONS_PATH);
    }
    request
}

/// Gives up on a request whose body or answer does not come. Uploads take as long as they take,
/// and so does a backup, which is written whole before it is answered, and a ringing telephone.
async fn enforce_timeout(
    State((after_max, uploads)): State<(Duration, Arc<[UploadPath]>)>,
    request: Request,
    next: Next,
) -> Response {
    let path = request.uri().path();
    let waits_for_phone = livekit::twirp::sip::RINGING_PATHS.contains(&path);
    if path == "/v1/backup" || waits_for_phone || uploads.iter().any(|upload| upload.covers(path)) {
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

    use super::{Arc, Duration, Request, Router, UploadPath, enforce_timeout, middleware, timeout};

    #[tokio::test(start_paused = true)]
    async fn a_backup_outlasts_the_timeout_of_other_requests() {
        let time_limit = (Duration::from_secs(30), Arc::<[UploadPath]>::default());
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
