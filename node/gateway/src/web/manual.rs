//! The manual at `/docs/`. The program hands in its files, so the gateway embeds none of them.

use axum::{
    Router,
    extract::State,
    http::{HeaderMap, HeaderValue, Method, StatusCode, Uri, header},
    response::{Html, IntoResponse as _, Redirect, Response},
    routing::{any, get},
};
use cluster_http::Error;

use super::{
    encoding::{self, Encoding},
    page,
};

/// The manual's page for an address without one.
const NOT_FOUND_PAGE: &str = "status/404.html";
/// How many folders deep an address may be to get that page, whose links grow with each.
const DEPTH_MAX: usize = 8;

/// Finds the manual's file at a path below `/docs/`.
pub type Manual = fn(&str) -> Option<ManualFile>;

/// A file of the manual.
#[derive(Clone, Copy, Debug)]
pub struct ManualFile {
    /// Its `Content-Type`.
    pub media_type: &'static str,
    /// Changes with its bytes.
    pub hash: u64,
    /// Its bytes.
    pub plain: &'static [u8],
    /// The same in gzip, unless they are compressed already.
    pub gzip: Option<&'static [u8]>,
}

pub(super) fn router(manual: Manual) -> Router {
    Router::new()
        // Pages name each other relative to their folder.
        .route("/docs", get(|| async { Redirect::temporary("/docs/") }))
        .route("/docs/", get(file))
        .route("/docs/{*path}", any(file))
        .with_state(manual)
}

async fn file(
    State(manual): State<Manual>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
) -> Result<Response, Error> {
    let is_read = method == Method::GET || method == Method::HEAD;
    let path = uri.path().strip_prefix("/docs/").filter(|_| is_read).ok_or(Error::NotFound)?;
    let Some(file) = manual(path) else {
        return missing(manual, path, &headers).ok_or(Error::NotFound);
    };

    let best = encoding::accepted(&headers).into_iter().find(|coding| *coding != Encoding::Brotli);
    let (body, coding) = match (file.gzip, best) {
        (Some(gzip), Some(Encoding::Gzip)) => (gzip, Encoding::Gzip.name()),
        _ => (file.plain, None),
    };

    let tag = format!("\"{:016x}{}\"", file.hash, coding.unwrap_or_default());
    let tag = HeaderValue::from_str(&tag).map_err(|_| Error::Internal)?;
    let is_cached = headers.get(header::IF_NONE_MATCH).is_some_and(|tags| page::names(tags, &tag));
    let vary = HeaderValue::from_static("accept-encoding");
    let caching =
        [(header::ETAG, tag), (header::CACHE_CONTROL, page::ASK_AGAIN), (header::VARY, vary)];
    if is_cached {
        return Ok((StatusCode::NOT_MODIFIED, caching).into_response());
    }

    let mut response = (caching, [(header::CONTENT_TYPE, file.media_type)], body).into_response();
    if let Some(coding) = coding {
        response.headers_mut().insert(header::CONTENT_ENCODING, HeaderValue::from_static(coding));
    }
    Ok(response)
}

/// Leads to a folder whose slash was left out, or gives a browser the page that says "not found".
fn missing(manual: Manual, path: &str, headers: &HeaderMap) -> Option<Response> {
    if manual(&format!("{path}/")).is_some() {
        return Some(Redirect::temporary(&format!("/docs/{path}/")).into_response());
    }

    let is_browser = headers.get(header::ACCEPT)?.to_str().ok()?.contains("text/html");
    let depth = path.matches('/').count();
    if !is_browser || depth > DEPTH_MAX {
        return None;
    }

    // Its links are relative, because of path prefixes, and begin one folder below the root.
    let to_root = format!("=\"{}", "../".repeat(depth));
    let html = String::from_utf8_lossy(manual(NOT_FOUND_PAGE)?.plain).replace("=\"../", &to_root);
    Some((StatusCode::NOT_FOUND, Html(html)).into_response())
}
