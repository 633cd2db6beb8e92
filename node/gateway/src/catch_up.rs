//! The layer that has a node catch up with the log before it handles a request.
//!
//! Behind a load balancer, a client asks one node about what it has just changed at another. So
//! every route waits, unless it is one of the [`EXEMPTIONS`]. Changes wait too: their handlers
//! check tokens and look things up before they submit a command.

use axum::{
    Router,
    body::Body,
    extract::{MatchedPath, Request, State},
    http::{HeaderName, HeaderValue, Method, StatusCode},
    middleware::{self, Next},
    response::{IntoResponse as _, Response},
};
use cluster_http::Error;
use cluster_log::{Freshness, LogClient};

/// Says why an answer may lack what other nodes have acknowledged.
const STALE_HEADER: HeaderName = HeaderName::from_static("x-stoa-stale");

/// When a route catches up.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum CatchUp {
    /// Before its handler. A node that is behind or stands aside refuses.
    First,
    /// Before its handler, which then runs in any case.
    BestEffort,
    /// When its handler does not find or allow something. The handler then runs again.
    AfterMiss,
    /// Its handler does, before it refuses. A message that is accepted is checked in the log.
    BeforeRefusal,
    /// Its handler does, where it reads replicated state.
    InHandler,
    /// It reads no replicated state, or must answer whatever the state of the cluster is.
    Never,
}

/// The routes that are not [`CatchUp::First`]. The first match counts. A route may begin with its
/// only method, and a star at its end stands for any rest.
const EXEMPTIONS: &[(&str, CatchUp)] = &[
    // Streams are soft state, and their viewers never wait for the log.
    ("/live/*", CatchUp::Never),
    ("/v1/edge/*", CatchUp::Never),
    ("GET /v1/streams/{stream}/details", CatchUp::Never),
    ("POST /v1/streams/{stream}/pass", CatchUp::Never),
    ("GET /v1/rooms/{room}/audience", CatchUp::Never),
    // Stored media.
    ("POST /library/{asset}/licence", CatchUp::BestEffort),
    ("/library/*", CatchUp::AfterMiss),
    ("/v1/files/{file}/{name}", CatchUp::InHandler),
    // Chat messages.
    ("POST /v1/messages", CatchUp::BeforeRefusal),
    ("POST /v1/conversations/{conversation}/messages", CatchUp::BeforeRefusal),
    ("POST /v1/rooms/{room}/live/messages", CatchUp::BeforeRefusal),
    // The key of an ingress may be new.
    ("POST /whip/{room}", CatchUp::BestEffort),
    // Sessions, and the server API, which has an error format of its own.
    ("/whip/*", CatchUp::InHandler),
    ("/whep/*", CatchUp::InHandler),
    ("/rtc*", CatchUp::InHandler),
    ("/agent", CatchUp::InHandler),
    ("/im/v1/ws", CatchUp::InHandler),
    ("/twirp/*", CatchUp::InHandler),
    // Operators need these most at a node that is sick.
    ("/v1/console/*", CatchUp::BestEffort),
    ("/v1/jobs", CatchUp::BestEffort),
    ("GET /v1/backup/locations", CatchUp::BestEffort),
    ("/v1/backup*", CatchUp::InHandler),
    ("/v1/level/*", CatchUp::InHandler),
    ("/v1/nodes*", CatchUp::InHandler),
    ("/v1/storage*", CatchUp::InHandler),
    ("/v1/config/reload", CatchUp::Never),
    ("/v1/figures", CatchUp::Never),
    ("/v1/health", CatchUp::Never),
    ("/healthz", CatchUp::Never),
    ("/readyz", CatchUp::Never),
    ("/metrics", CatchUp::Never),
    // Pages and descriptions.
    ("/", CatchUp::Never),
    ("/{*path}", CatchUp::Never),
    ("/console", CatchUp::Never),
    ("/docs*", CatchUp::Never),
    ("/embed/call", CatchUp::Never),
    ("/embed/messages", CatchUp::Never),
    ("/embed/*", CatchUp::AfterMiss),
    ("/m/{code}", CatchUp::Never),
    ("/r/{code}", CatchUp::Never),
    ("/s/{code}", CatchUp::Never),
    ("/watch/{stream}", CatchUp::Never),
    ("/settings/regions", CatchUp::Never),
    ("/v1/nearest", CatchUp::Never),
    ("/v1/openapi.json", CatchUp::Never),
];

/// Puts `routes` behind the layer.
pub(crate) fn layer(routes: Router, log: LogClient) -> Router {
    routes.layer(middleware::from_fn_with_state(log, handle))
}

/// Adds the header that marks an answer as stale, unless it is current.
pub(crate) fn mark(mut response: Response, freshness: Freshness) -> Response {
    let reason = match freshness {
        Freshness::Current => return response,
        Freshness::NoLeader => "no-leader",
        Freshness::Behind => "behind",
        Freshness::StandsAside => "stands-aside",
    };
    response.headers_mut().insert(STALE_HEADER, HeaderValue::from_static(reason));
    response
}

async fn handle(State(log): State<LogClient>, request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>();
    match route.map_or(CatchUp::Never, |route| CatchUp::of(request.method(), route.as_str())) {
        CatchUp::First => catch_up_first(&log, request, next).await,
        CatchUp::BestEffort => {
            let freshness = log.try_catch_up().await;
            mark(next.run(request).await, freshness)
        }
        CatchUp::AfterMiss if !log.is_single_node() => repeat_after_miss(&log, request, next).await,
        CatchUp::BeforeRefusal => {
            let response = next.run(request).await;
            let is_stale = response.status().is_client_error() && !log.has_leader();
            if is_stale { mark(response, Freshness::NoLeader) } else { response }
        }
        CatchUp::AfterMiss | CatchUp::InHandler | CatchUp::Never => next.run(request).await,
    }
}

async fn catch_up_first(log: &LogClient, request: Request, next: Next) -> Response {
    match log.catch_up_or_refuse().await {
        Ok(freshness) => mark(next.run(request).await, freshness),
        Err(refusal) => Error::Refused(refusal).into_response(),
    }
}

/// Only for routes that change nothing and read no body.
async fn repeat_after_miss(log: &LogClient, request: Request, next: Next) -> Response {
    let (parts, body) = request.into_parts();
    let response = next.clone().run(Request::from_parts(parts.clone(), body)).await;

    // The asset may be new, or newly released or prepared.
    let misses = [StatusCode::NOT_FOUND, StatusCode::FORBIDDEN, StatusCode::CONFLICT];
    if !misses.contains(&response.status()) {
        return response;
    }
    catch_up_first(log, Request::from_parts(parts, Body::empty()), next).await
}

impl CatchUp {
    fn of(method: &Method, route: &str) -> Self {
        let covers = |exemption: &str| {
            let path = exemption.strip_prefix(method.as_str()).map_or(exemption, str::trim_start);
            path.strip_suffix('*').map_or(path == route, |prefix| route.starts_with(prefix))
        };
        let exemption = EXEMPTIONS.iter().find(|(exemption, _)| covers(exemption));
        exemption.map_or(Self::First, |(_, catch_up)| *catch_up)
    }
}

#[cfg(test)]
mod tests {
    use super::{CatchUp, Method};

    #[test]
    fn an_exemption_covers_only_its_method_and_its_paths() {
        let messages = "/v1/conversations/{conversation}/messages";
        for (method, route, catch_up) in [
            (Method::POST, messages, CatchUp::BeforeRefusal),
            (Method::GET, messages, CatchUp::First),
            (Method::POST, "/v1/conversations/{conversation}/messages/import", CatchUp::First),
            (Method::GET, "/v1/edge/link", CatchUp::Never),
            (Method::GET, "/v1/edges", CatchUp::First),
            (Method::GET, "/{*path}", CatchUp::Never),
            (Method::GET, "/a/new/route", CatchUp::First),
        ] {
            assert_eq!(CatchUp::of(&method, route), catch_up, "{method} {route}");
        }
    }
}
