//! The server span of an HTTP request, by OpenTelemetry's semantic conventions.
//!
//! It names the route's template, because paths and queries hold stream keys and tokens.

use axum::{
    Router,
    extract::{MatchedPath, Request},
    middleware::{self, Next},
    response::Response,
};
use platform_telemetry::traces::Span;

const TWIRP: &str = "/twirp/";
/// Prefixes of the routes of the control plane. Media, pages, probes and scrapes have no spans.
const TRACED: [&str; 6] = ["/v1/", TWIRP, "/rtc", "/im/", "/whip/", "/whep/"];
const METHODS: [&str; 6] = ["GET", "HEAD", "POST", "PUT", "PATCH", "DELETE"];

/// Traces the requests of `routes`; adds no layer while traces are off.
pub(crate) fn layer(routes: Router) -> Router {
    if platform_telemetry::traces::is_enabled() {
        routes.layer(middleware::from_fn(trace))
    } else {
        routes
    }
}

async fn trace(mut request: Request, next: Next) -> Response {
    let route = request.extensions().get::<MatchedPath>().cloned();
    let route = route.as_ref().map_or("", MatchedPath::as_str);
    let method = METHODS.into_iter().find(|method| request.method() == method);
    let Some(method) = method.filter(|_| TRACED.iter().any(|prefix| route.starts_with(prefix)))
    else {
        return next.run(request).await;
    };
    let mut span = Span::server(method, request.headers());
    span.rename(format_args!("{method} {route}"));
    span.set("http.request.method", method);
    span.set("http.route", route);
    // A node that the request is forwarded to continues the trace.
    request.headers_mut().extend(span.headers());
    let uri = request.uri().clone();
    let response = span.as_parent().scope(next.run(request)).await;
    let status = response.status();
    span.set_number("http.response.status_code", status.as_u16());
    if status.is_server_error() {
        span.fail(status.as_u16());
    } else if status.is_success() && route.starts_with(TWIRP) {
        // Only now is the path known to be the name of a method.
        span.rename(format_args!("{method} {}", uri.path()));
    }
    response
}
