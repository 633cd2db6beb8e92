//! HTTP playback endpoints: `/live/{stream}.flv`, `/live/{stream}.m3u8` and the files it lists.

use std::{
    hash::{DefaultHasher, Hash as _, Hasher as _},
    net::SocketAddr,
};

use axum::{
    Router,
    body::Body,
    extract::{ConnectInfo, Path, Request, State},
    http::{HeaderMap, header, request::Parts},
    response::{IntoResponse, Response},
    routing::get,
};
use live_core::url_signing::{AccessRequest, Action};

use crate::{Error, Hls, StreamRegistry, flv, hls};

/// Routes for HTTP playback.
pub fn router(registry: StreamRegistry, hls: Hls) -> Router {
    Router::new()
        .route("/live/{file}", get(by_extension))
        .route("/live/{stream}/{file}", get(of_stream))
        .with_state((registry, hls))
}

/// A viewer's request, taken apart.
pub(crate) struct StreamRequest {
    pub(crate) parts: Parts,
    pub(crate) address: Option<SocketAddr>,
}

impl StreamRequest {
    pub(crate) fn of(parts: Parts) -> Self {
        let address = parts.extensions.get().map(|ConnectInfo(address)| *address);
        Self { parts, address }
    }

    /// A hash of client address and user agent, most likely unique to the viewer.
    pub(crate) fn viewer_hash(&self) -> u64 {
        let mut hasher = DefaultHasher::new();
        self.address.map(|address| address.ip()).hash(&mut hasher);
        self.user_agent().hash(&mut hasher);
        hasher.finish()
    }

    /// The `User-Agent` header.
    pub(crate) fn user_agent(&self) -> Option<&str> {
        text(&self.parts.headers, &header::USER_AGENT)
    }

    /// The input of the access check.
    pub(crate) fn access_request<'a>(&'a self, stream: &'a str) -> AccessRequest<'a> {
        AccessRequest {
            action: Action::Play,
            stream,
            query: self.parts.uri.query().unwrap_or(""),
            referer: text(&self.parts.headers, &header::REFERER),
            address: self.address.map(|address| address.ip()),
        }
    }
}

/// Chooses the `Cache-Control` value: public if shared caches are allowed, else private.
pub(crate) fn caching(registry: &StreamRegistry, [shared, own]: [&'static str; 2]) -> &'static str {
    if registry.is_cacheable() { shared } else { own }
}

async fn by_extension(
    State((registry, hls)): State<(StreamRegistry, Hls)>,
    Path(file): Path<String>,
    request: Request,
) -> Response {
    let asked = StreamRequest::of(request.into_parts().0);
    match file.rsplit_once('.') {
        Some((stream, "flv")) => flv::play(&registry, stream, asked).await,
        Some((stream, "m3u8")) => answer(hls::main_playlist(&hls, stream, &asked).await),
        _ => Error::not_found().into_response(),
    }
}

async fn of_stream(
    State((_, hls)): State<(StreamRegistry, Hls)>,
    Path((stream, file)): Path<(String, String)>,
    request: Request,
) -> Response {
    let asked = StreamRequest::of(request.into_parts().0);
    answer(hls::file(&hls, &stream, &file, &asked).await)
}

fn answer(found: Result<hls::HlsResource, Error>) -> Response {
    hls::with_cors(found).response.map(Body::from)
}

fn text<'a>(headers: &'a HeaderMap, name: &header::HeaderName) -> Option<&'a str> {
    headers.get(name).and_then(|value| value.to_str().ok())
}
