//! Embedded static files of the web pages.

use std::{borrow::Cow, collections::BTreeMap, io::Read as _, sync::LazyLock};

use axum::{
    http::{HeaderMap, HeaderValue, Method, StatusCode, header},
    response::{IntoResponse, Response},
};
use bytes::Bytes;
use flate2::{Compression, bufread::GzEncoder};
use platform_runtime::spawn;
use rust_embed::RustEmbed;
use tokio::sync::OnceCell;

use super::encoding::{self, Encoding};

/// Names with a hash may be kept for a year, which is as long as caches go.
const IMMUTABLE: HeaderValue = HeaderValue::from_static("public, max-age=31536000, immutable");
/// Other names are asked for again each time, by their tag.
pub(super) const ASK_AGAIN: HeaderValue = HeaderValue::from_static("no-cache");
/// Length of the hash in a built file's name.
const NAME_HASH_LEN: usize = 8;

#[derive(RustEmbed)]
#[folder = "pages"]
struct Pages;

/// One slot for each embedded file. Gzip is quick enough to make on first use; Brotli is not, and
/// comes with the files.
static GZIPPED: LazyLock<BTreeMap<Cow<'static, str>, OnceCell<Option<Bytes>>>> =
    LazyLock::new(|| Pages::iter().map(|path| (path, OnceCell::new())).collect());

/// Answers with a file in the best encoding the client takes; `None` when there is none or the
/// method is not for files.
pub(super) async fn answer(method: &Method, headers: &HeaderMap, path: &str) -> Option<Response> {
    if method != Method::GET && method != Method::HEAD {
        return None;
    }
    let plain = Pages::get(path)?.metadata;
    let (body, encoding) = best_encoded(path, headers).await?;
    let tag = tag(&plain.sha256_hash(), encoding);
    let known = headers.get(header::IF_NONE_MATCH).is_some_and(|tags| names(tags, &tag));
    let cache = if has_hash(path) { IMMUTABLE } else { ASK_AGAIN };
    let vary = HeaderValue::from_static("accept-encoding");
    let tags = [(header::ETAG, tag), (header::CACHE_CONTROL, cache), (header::VARY, vary)];
    if known {
        return Some((StatusCode::NOT_MODIFIED, tags).into_response());
    }
    let kind = media_type(plain.mimetype());
    let mut response = (tags, [(header::CONTENT_TYPE, kind)], body).into_response();
    let coding = encoding.name().map(HeaderValue::from_static);
    response.headers_mut().extend(coding.map(|name| (header::CONTENT_ENCODING, name)));
    Some(response)
}

/// A page with further elements in its head. It is about a kilobyte, and is sent as it is.
pub(super) fn with_head(path: &str, elements: &str) -> Option<Response> {
    let built = embedded(path)?;
    let page =
        String::from_utf8_lossy(&built).replacen("</head>", &format!("{elements}</head>"), 1);
    let headers =
        [(header::CONTENT_TYPE, media_type("text/html")), (header::CACHE_CONTROL, ASK_AGAIN)];
    Some((headers, page).into_response())
}

async fn best_encoded(path: &str, headers: &HeaderMap) -> Option<(Bytes, Encoding)> {
    for encoding in encoding::accepted(headers) {
        let body = match encoding {
            Encoding::Brotli => embedded(&format!("{path}.br")),
            Encoding::Gzip => GZIPPED.get(path)?.get_or_init(|| gzip(path)).await.clone(),
            Encoding::Identity => embedded(path),
        };
        if let Some(body) = body {
            return Some((body, encoding));
        }
    }
    None
}

fn embedded(path: &str) -> Option<Bytes> {
    Pages::get(path).map(|file| Bytes::from_owner(file.data))
}

/// `None`: it would not be smaller.
async fn gzip(path: &str) -> Option<Bytes> {
    let plain = embedded(path)?;
    let compress = move || {
        let mut gzipped = Vec::new();
        GzEncoder::new(&*plain, Compression::best()).read_to_end(&mut gzipped).ok()?;
        (gzipped.len() < plain.len()).then(|| gzipped.into())
    };
    spawn::blocking(compress).await.ok()?
}

/// The answer of a page to other methods than GET and HEAD. It is good, because health checks use
/// them.
pub(super) fn running() -> Response {
    ([(header::CACHE_CONTROL, ASK_AGAIN)], "Stoa is running.\n").into_response()
}

fn tag(hash: &[u8; 32], encoding: Encoding) -> HeaderValue {
    let digits: String = hash.iter().take(16).map(|byte| format!("{byte:02x}")).collect();
    let tag = format!("\"{digits}{}\"", encoding.name().unwrap_or_default());
    HeaderValue::from_str(&tag).unwrap_or(HeaderValue::from_static("\"\""))
}

/// Whether `If-None-Match` names a tag (RFC 9110 13.1.2, weak comparison).
pub(super) fn names(tags: &HeaderValue, tag: &HeaderValue) -> bool {
    let (Ok(tags), Ok(tag)) = (tags.to_str(), tag.to_str()) else { return false };
    tags.split(',').map(|t| t.trim().trim_start_matches("W/")).any(|t| t == "*" || t == tag)
}

/// Whether a name is like `page-3KZ2WXYZ.js`.
pub(super) fn has_hash(path: &str) -> bool {
    let name = path.rsplit('/').next().unwrap_or(path);
    let stem = name.split_once('.').map_or(name, |(stem, _)| stem);
    let Some((_, hash)) = stem.rsplit_once('-') else { return false };
    hash.len() == NAME_HASH_LEN
        && hash.bytes().all(|b| b.is_ascii_uppercase() || b.is_ascii_digit())
}

fn media_type(guessed: &str) -> HeaderValue {
    let text = guessed.starts_with("text/");
    let full = if text { format!("{guessed}; charset=utf-8") } else { guessed.to_owned() };
    HeaderValue::from_str(&full).unwrap_or(HeaderValue::from_static("application/octet-stream"))
}
