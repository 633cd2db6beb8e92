//! The path under which clients reach the node, such as `/stoa` behind a proxy.
//!
//! One layer takes the prefix off a request and puts it onto the response's `Location`. A handler
//! that writes a URL anywhere else begins its path with [`current`].

use std::sync::Arc;

use axum::{
    extract::{Request, State},
    http::{HeaderName, HeaderValue, Uri, header::LOCATION},
    middleware::Next,
    response::{IntoResponse as _, Redirect, Response},
};

use crate::handoff::Origin;

/// The header in which a proxy names the prefix that it has removed.
pub const HEADER: HeaderName = HeaderName::from_static("x-forwarded-prefix");
const PREFIX_BYTES_MAX: usize = 256;
/// The first segments of the node's own paths. Under one of them, a request whose prefix the proxy
/// has removed would lose it a second time.
const RESERVED: [&str; 19] = [
    "assets",
    "console",
    "docs",
    "embed",
    "healthz",
    "im",
    "library",
    "live",
    "metrics",
    "mirror",
    "readyz",
    "rtc",
    "tc3",
    "twirp",
    "v1",
    "watch",
    "whep",
    "whip",
    "player.js",
];

/// Where the prefix of a request comes from.
#[derive(Clone)]
pub struct Settings {
    /// The setting `path_prefix`, without a final slash.
    pub configured: Arc<str>,
    /// Whether `X-Forwarded-Prefix` is trusted on the plain HTTP port. The listener removes it
    /// from the requests of peers that are not trusted proxies.
    pub behind_proxy: bool,
}

tokio::task_local! {
    static PREFIX: Arc<str>;
}

/// The prefix of the request that this task handles, without a final slash. It is empty if there
/// is no prefix or no request.
#[must_use]
pub fn current() -> Arc<str> {
    current_or(&Arc::default())
}

/// As [`current`], with the prefix for URLs that belong to no request.
pub fn current_or(configured: &Arc<str>) -> Arc<str> {
    PREFIX.try_with(Arc::clone).unwrap_or_else(|_| Arc::clone(configured))
}

/// Checks the setting `path_prefix`, and returns it without a final slash.
///
/// # Errors
/// What is wrong with it.
pub fn parse_setting(text: &str) -> Result<&str, &'static str> {
    let prefix = parse(text).ok_or("must be a path such as /stoa, of letters, digits and -._~")?;
    if prefix.split('/').nth(1).is_some_and(|first| RESERVED.contains(&first)) {
        return Err("must not begin like one of the node's own paths");
    }
    Ok(prefix)
}

/// A prefix needs no escapes in a URL, a header, JSON or HTML, and leads to no other host.
fn parse(text: &str) -> Option<&str> {
    let prefix = text.strip_suffix('/').unwrap_or(text);
    let is_segment = |segment: &str| {
        !matches!(segment, "" | "." | "..")
            && segment.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"-._~".contains(&byte))
    };
    let mut segments = prefix.split('/');
    let is_path = segments.next() == Some("") && segments.all(is_segment);
    (is_path && prefix.len() <= PREFIX_BYTES_MAX).then_some(prefix)
}

/// Serves a request under the prefix that a trusted proxy names, or else the configured one.
pub async fn serve(State(settings): State<Settings>, mut request: Request, next: Next) -> Response {
    let configured = &settings.configured;
    let origin = request.extensions().get::<Origin>().copied();
    let is_forwarded = matches!(origin, Some(Origin::Node));
    let is_trusted = is_forwarded || (origin.is_none() && settings.behind_proxy);
    let named = request.headers().get_all(HEADER).iter().next_back().filter(|_| is_trusted);
    let prefix = match named.and_then(|value| parse(value.to_str().ok()?)) {
        Some(named) => Arc::from(named),
        None => {
            // The request may go on to a node that trusts this one.
            request.headers_mut().remove(HEADER);
            Arc::clone(configured)
        }
    };

    if !configured.is_empty()
        && let Some(path) = request.uri().path().strip_prefix(&**configured).map(str::to_owned)
    {
        if path.is_empty() {
            // The start page names its files relative to its folder.
            let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
            return Redirect::permanent(&format!("{prefix}/{query}")).into_response();
        }
        if path.starts_with('/') {
            request = with_path(request, &path);
        }
    }

    let mut response = PREFIX.scope(Arc::clone(&prefix), next.run(request)).await;
    // The node that forwarded a request does this itself.
    if !prefix.is_empty()
        && !is_forwarded
        && let Some(location) = response.headers_mut().get_mut(LOCATION)
        && let Some(prefixed) = prefixed(&prefix, location)
    {
        *location = prefixed;
    }
    response
}

/// The request with another path and the same query.
pub fn with_path(mut request: Request, path: &str) -> Request {
    let query = request.uri().query().map(|query| format!("?{query}")).unwrap_or_default();
    if let Ok(uri) = Uri::try_from(format!("{path}{query}")) {
        *request.uri_mut() = uri;
    }
    request
}

/// `None` for a location that does not begin at this host's root.
fn prefixed(prefix: &str, location: &HeaderValue) -> Option<HeaderValue> {
    let path = location.as_bytes();
    if !path.starts_with(b"/") || path.starts_with(b"//") {
        return None;
    }
    HeaderValue::from_bytes(&[prefix.as_bytes(), path].concat()).ok()
}
