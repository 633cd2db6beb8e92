//! Static web pages, the manual, the API reference, and health checks.
//!
//! `cargo xtask pages` builds `web/` into `node/gateway/pages`, which is embedded. Files with a
//! hash in their name are immutable and may be cached forever; all others are revalidated by ETag.

mod brand;
mod docs;
mod encoding;
mod frames;
mod manual;
mod page;
mod previews;
#[cfg(test)]
mod tests;

use std::time::Duration;

use axum::{
    Router,
    extract::State,
    http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header},
    middleware::{from_fn_with_state, map_response},
    response::{IntoResponse, Redirect, Response},
    routing::any,
};
use cluster_http::{
    Error,
    endpoint::{Anonymous, ApiRequest, Content, Endpoint, Endpoints, Unread},
};
use proto::error::ErrorCode;

pub use self::{
    brand::{Brand, BrandConfig, BrandError},
    frames::{EmbedConfig, EmbedError, EmbedOrigins},
    manual::{Manual, ManualFile},
};
use crate::state::GatewayState;

/// The node must answer a readiness probe within this. Longer hides a stuck node, shorter flaps
/// under load.
const READY_AFTER_MAX: Duration = Duration::from_secs(2);

/// Content Security Policy: what pages may load and where they may connect to. Styles set from
/// scripts need `unsafe-inline`; scripts do not. Background blur and noise suppression are
/// WebAssembly. `frame-ancestors` comes last, so that the pages for frames can add to it.
const CONTENT_POLICY: &str = "default-src 'self'; script-src 'self' 'wasm-unsafe-eval'; \
    connect-src 'self' ws: wss:; img-src 'self' data: blob:; \
    media-src 'self' blob: mediastream:; worker-src 'self' blob:; style-src 'self' 'unsafe-inline'; \
    object-src 'none'; base-uri 'none'; form-action 'self'; frame-ancestors 'self'";

/// For the console and the player. As [`CONTENT_POLICY`], but they may ask other nodes, and play
/// from a cache under another name, and connect to no socket. `frame-ancestors` is added.
const PLAYBACK_POLICY: &str = "default-src 'self'; connect-src 'self' http: https:; \
    img-src 'self' data: blob: http: https:; media-src 'self' blob: http: https:; worker-src 'self' blob:; \
    style-src 'self' 'unsafe-inline'; object-src 'none'; base-uri 'none'; form-action 'self'";

/// Permissions Policy: browser features allowed for our pages, but not for embedded ones.
const PERMISSIONS: &str = "camera=(self), microphone=(self), display-capture=(self), \
    speaker-selection=(self), screen-wake-lock=(self), autoplay=(self), fullscreen=(self), picture-in-picture=(self)";

const HEALTH: Endpoint<Anonymous> =
    Endpoint::get("/healthz", Anonymous::PUBLIC, "Answers ok while the process is alive.")
        .returns(Content::Bytes("text/plain"));
const READINESS: Endpoint<Anonymous> =
    Endpoint::get("/readyz", Anonymous::PUBLIC, "Answers ready while the node takes new sessions.")
        .returns(Content::Bytes("text/plain"))
        .errors(&[ErrorCode::NodeDraining]);

/// The health answers.
pub(crate) fn endpoints(shared: GatewayState) -> Endpoints<()> {
    Endpoints::default().serve(HEALTH, healthz).serve(READINESS, readyz).with_state(shared)
}

/// Routes of the pages.
pub(crate) fn router(shared: &GatewayState) -> Router {
    let meeting = any(previews::meeting).with_state(shared.clone());
    let watch = any(previews::watch).with_state(shared.clone());
    let branded = from_fn_with_state(shared.config.brand.clone(), brand::apply);
    let pages = Router::new()
        .route("/", any(index))
        .route("/m/{code}", meeting.clone())
        .route("/r/{code}", meeting)
        .route("/{*path}", any(asset))
        .merge(docs::router(shared.config.schema))
        .layer(branded.clone())
        .layer(map_response(guard));
    // The manual is about Stoa, whatever the service's brand.
    let manual = manual::router(shared.config.manual).layer(map_response(guard));
    let console = Router::new()
        .route("/console", any(console))
        // Relative, so that it holds under any path prefix.
        .route("/console/", any(async || Redirect::permanent("../console")))
        .layer(branded.clone())
        .layer(map_response(guard_console));
    let frames = frames::router(&shared.config.embed).layer(branded.clone());
    let watch = Router::new()
        .route("/watch/{stream}", watch.clone())
        .route("/s/{code}", watch)
        .layer(branded)
        .layer(map_response(guard_watch));
    console.merge(frames).merge(watch).merge(manual).merge(pages)
}

async fn index(method: Method, headers: HeaderMap) -> Response {
    page::answer(&method, &headers, "index.html").await.unwrap_or_else(page::running)
}

async fn console(method: Method, headers: HeaderMap) -> Response {
    page::answer(&method, &headers, "console.html").await.unwrap_or_else(page::running)
}

/// The player's page, for a frame on pages of these hosts, with `*.` for all below; none: on any
/// page. It reads what to play from its own address.
pub async fn embed_page(uri: &Uri, headers: &HeaderMap, hosts: &[String]) -> Response {
    // Pages name their files by relative paths, and a stream's page lies one folder deeper.
    let file =
        if uri.path().starts_with("/embed/live/") { "embed-live.html" } else { "embed.html" };
    let page = page::answer(&Method::GET, headers, file).await;
    let mut policy = PLAYBACK_POLICY.to_owned();
    if !hosts.is_empty() {
        policy.push_str("; frame-ancestors 'self'");
        policy.extend(hosts.iter().map(|host| format!(" {host}:*")));
    }
    with_origin(guarded(page.unwrap_or_else(page::running), &policy))
}

/// Playback may be for certain pages only. The origin as referrer tells, and hides a signature.
fn with_origin(mut response: Response) -> Response {
    let referrer = HeaderValue::from_static("strict-origin");
    response.headers_mut().insert(header::REFERRER_POLICY, referrer);
    response
}

async fn asset(method: Method, uri: Uri, headers: HeaderMap) -> Result<Response, Error> {
    if let Some(location) = short_link_without_slash(&uri) {
        return Ok((StatusCode::TEMPORARY_REDIRECT, [(header::LOCATION, location)]).into_response());
    }
    let path = decoded(&uri).ok_or(Error::NotFound)?;
    page::answer(&method, &headers, &path).await.ok_or(Error::NotFound)
}

/// The folder of a path that is the short link of a meeting, a recording or a stream.
pub(crate) fn short_link_folder(path: &str) -> Option<&'static str> {
    ["/m/", "/r/", "/s/"].into_iter().find(|folder| path.starts_with(folder))
}

/// Where a short link with a final slash leads, at which the page would not find its files. It is
/// relative, so that it holds under a path prefix.
fn short_link_without_slash(uri: &Uri) -> Option<String> {
    let folder = short_link_folder(uri.path())?;
    let code = uri.path().strip_prefix(folder)?.strip_suffix('/')?;
    let query = uri.query().map(|query| format!("?{query}")).unwrap_or_default();
    (!code.is_empty() && !code.contains('/')).then(|| format!("../{code}{query}"))
}

/// The path without its first slash. Names of built files need no escapes, so escaped paths name
/// none.
fn decoded(uri: &Uri) -> Option<String> {
    let path = uri.path().trim_start_matches('/');
    let plain = !path.contains('%') && !path.split('/').any(|part| part.starts_with('.'));
    (plain && !path.is_empty()).then(|| path.to_owned())
}

/// Headers every page and asset carries.
async fn guard(response: Response) -> Response {
    guarded(response, CONTENT_POLICY)
}

async fn guard_console(response: Response) -> Response {
    with_origin(guarded(response, &format!("{PLAYBACK_POLICY}; frame-ancestors 'none'")))
}

/// Streams may be for players on certain pages only, so requests of this one say where they come
/// from.
async fn guard_watch(response: Response) -> Response {
    let mut response = guarded(response, CONTENT_POLICY);
    let referrer = HeaderValue::from_static("same-origin");
    response.headers_mut().insert(header::REFERRER_POLICY, referrer);
    response
}

fn guarded(mut response: Response, policy: &str) -> Response {
    let headers = response.headers_mut();
    let forbid_all = HeaderValue::from_static("default-src 'none'");
    headers.insert(header::CONTENT_SECURITY_POLICY, policy.parse().unwrap_or(forbid_all));
    let mut set = |name, value| headers.insert(name, HeaderValue::from_static(value));
    set(header::X_CONTENT_TYPE_OPTIONS, "nosniff");
    set(header::REFERRER_POLICY, "no-referrer");
    set(header::HeaderName::from_static("permissions-policy"), PERMISSIONS);
    response
}

/// The process is alive.
async fn healthz(
    _: State<GatewayState>,
    _: ApiRequest<Anonymous, Unread>,
) -> Result<Response, Error> {
    Ok("ok".into_response())
}

/// The node takes new sessions.
async fn readyz(
    State(shared): State<GatewayState>,
    _: ApiRequest<Anonymous, Unread>,
) -> Result<Response, Error> {
    ready(&shared).await?;
    Ok("ready".into_response())
}

async fn ready(shared: &GatewayState) -> Result<(), Error> {
    if shared.api.draining() {
        return Err(Error::Draining);
    }
    for hooks in &shared.hooks {
        let asked = tokio::time::timeout(READY_AFTER_MAX, hooks.readiness());
        asked.await.map_err(|_| Error::Overloaded)??;
    }
    Option::clone(&shared.config.reason_to_wait.get()).map_or(Ok(()), |reason| Err(reason.into()))
}
