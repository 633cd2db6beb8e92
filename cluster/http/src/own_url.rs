//! The node's URL as a client sees it.

use axum::http::{HeaderMap, header};

/// The address that a request was sent to, with the scheme `http` or `ws` or its secure form; empty
/// when the request does not say.
pub fn own_url(scheme: &str, headers: &HeaderMap) -> String {
    let text = |name: header::HeaderName| headers.get(name).and_then(|value| value.to_str().ok());
    let Some(host) = text(header::HOST) else { return String::new() };
    let proxied = text(header::HeaderName::from_static("x-forwarded-proto"));
    let secure = proxied.is_some_and(|scheme| scheme.eq_ignore_ascii_case("https"))
        || text(header::ORIGIN).is_some_and(|origin| origin.starts_with("https://"));
    let suffix = if secure { "s" } else { "" };
    format!("{scheme}{suffix}://{host}{}", crate::path_prefix::current())
}
