//! The messages and the call as pages for a frame, and the origins that may frame them.

use axum::{
    Router,
    extract::State,
    http::{HeaderMap, Method, Uri},
    middleware::map_response_with_state,
    response::Response,
    routing::get,
};
use cluster_http::{Error, error::FieldError};
use platform_auth::Reloadable;
use serde::{Deserialize, Serialize};
use url::Url;

use super::{CONTENT_POLICY, guarded, page};

/// Every origin is sent in a header of the page, for which proxies have about 4 KiB.
const ORIGINS_BYTES_MAX: usize = 2_048;
/// What follows the scheme of an entry that stands for all hosts below a domain.
const WILDCARD: &str = "://*.";

/// Which sites may show the messages and calls in a frame.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EmbedConfig {
    /// The origins of the pages that may embed messages and calls, such as
    /// `https://app.example.com`, or `https://*.example.com` for all hosts below a domain. Together
    /// they may have 2,048 bytes. Empty means only the node's own origin.
    pub origins: Vec<String>,
}

/// A checked [`EmbedConfig`].
#[derive(Clone, Debug, Default)]
pub struct EmbedOrigins(Vec<String>);

/// Why `embed.origins` cannot be used.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub enum EmbedError {
    /// An entry is not an origin as browsers write it.
    #[error(
        "embed.origins has {0:?}, which is no origin such as \"https://app.example.com\": \
         write it in lower-case ASCII, without a path, a final slash or the scheme's usual port"
    )]
    NoOrigin(String),
    /// The entries would not fit into a header.
    #[error("embed.origins has more than {ORIGINS_BYTES_MAX} bytes: use https://*.DOMAIN")]
    TooLong,
}

impl EmbedConfig {
    /// Checks the origins.
    ///
    /// # Errors
    /// An entry is no origin, or there are too many.
    pub fn load(&self) -> Result<EmbedOrigins, EmbedError> {
        let is_entry = |entry: &str| is_origin(&entry.replacen(WILDCARD, "://any.", 1));
        if let Some(wrong) = self.origins.iter().find(|entry| !is_entry(entry)) {
            return Err(EmbedError::NoOrigin(wrong.clone()));
        }
        if self.origins.join(" ").len() > ORIGINS_BYTES_MAX {
            return Err(EmbedError::TooLong);
        }
        Ok(EmbedOrigins(self.origins.clone()))
    }
}

impl EmbedOrigins {
    /// Whether each `origin` of a query is listed. Without one, the page speaks to the node's own.
    fn allows_query(&self, query: &str) -> bool {
        let mut pairs = url::form_urlencoded::parse(query.as_bytes());
        pairs.all(|(key, origin)| key != "origin" || self.allows(&origin))
    }

    fn allows(&self, origin: &str) -> bool {
        let matches = |entry: &String| match entry.split_once('*') {
            Some((scheme, domain)) => origin.starts_with(scheme) && origin.ends_with(domain),
            None => entry == origin,
        };
        is_origin(origin) && self.0.iter().any(matches)
    }

    /// That of all pages, whose last directive is `frame-ancestors 'self'`, with these origins.
    fn content_policy(&self) -> String {
        self.0.iter().fold(CONTENT_POLICY.to_owned(), |policy, origin| policy + " " + origin)
    }
}

/// Whether `text` is the serialisation of an origin (RFC 6454 section 6.2) that a Content Security
/// Policy can name. That excludes IPv6 addresses.
fn is_origin(text: &str) -> bool {
    let is_plain = |byte: u8| byte.is_ascii_alphanumeric() || b"-.:/".contains(&byte);
    let is_same = |url: Url| url.origin().ascii_serialization() == text;
    text.starts_with("http") && text.bytes().all(is_plain) && Url::parse(text).is_ok_and(is_same)
}

pub(super) fn router(origins: &Reloadable<EmbedOrigins>) -> Router {
    Router::new()
        .route("/embed/messages", get(frame))
        .route("/embed/call", get(frame))
        .layer(map_response_with_state(origins.clone(), guard))
        .with_state(origins.clone())
}

/// One page for both: it reads from its own address which to show. It speaks only to the `origin`
/// of its query, so that must be listed too, whether or not the browser has the page's policy.
async fn frame(
    State(origins): State<Reloadable<EmbedOrigins>>,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Error> {
    if !origins.get().allows_query(uri.query().unwrap_or_default()) {
        return Err(Error::Field(FieldError::new("origin", "it is not listed in embed.origins")));
    }

    page::answer(&Method::GET, &headers, "frame.html").await.ok_or(Error::NotFound)
}

async fn guard(State(origins): State<Reloadable<EmbedOrigins>>, response: Response) -> Response {
    guarded(response, &origins.get().content_policy())
}

#[cfg(test)]
mod tests {
    use super::{EmbedConfig, EmbedError, EmbedOrigins};

    fn load(origins: &[&str]) -> Result<EmbedOrigins, EmbedError> {
        EmbedConfig { origins: origins.iter().map(|&origin| origin.to_owned()).collect() }.load()
    }

    #[test]
    fn an_origin_is_allowed_only_with_the_scheme_host_and_port_of_an_entry() {
        let origins = load(&["http://localhost:3000", "https://*.example.com"]).unwrap();

        for origin in ["http://localhost:3000", "https://a.example.com", "https://a.b.example.com"]
        {
            assert!(origins.allows(origin), "{origin}");
        }
        for origin in [
            "*",
            "null",
            "http://localhost",
            "https://localhost:3000",
            "https://example.com",
            "https://*.example.com",
            "https://other-example.com",
            "http://a.example.com",
            "https://a.example.com:8443",
            "https://other.test/.example.com",
        ] {
            assert!(!origins.allows(origin), "{origin}");
        }
    }

    #[test]
    fn an_entry_that_no_browser_would_send_is_refused() {
        for entry in [
            "",
            "*",
            "https://*",
            "https://a.*.example.com",
            "app.example.com",
            "ws://app.example.com",
            "https://app.example.com/",
            "https://app.example.com:443",
            "https://App.example.com",
            "https://app.example.com;sandbox",
            "http://[::1]:3000",
        ] {
            assert_eq!(load(&[entry]).unwrap_err(), EmbedError::NoOrigin(entry.to_owned()));
        }
        assert_eq!(load(&["https://app.example.com"; 100]).unwrap_err(), EmbedError::TooLong);
    }

    #[test]
    fn the_policy_lets_only_the_node_and_the_listed_origins_frame_the_page() {
        let policy = |origins| load(origins).unwrap().content_policy();

        assert!(policy(&[]).ends_with("; frame-ancestors 'self'"));
        assert!(policy(&["https://a.test"]).ends_with("; frame-ancestors 'self' https://a.test"));
    }
}
