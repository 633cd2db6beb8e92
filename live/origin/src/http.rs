//! HTTP playback endpoints: `/live/{stream}.flv`, `/live/{stream}.m3u8` and the files it lists.

use axum::{
    Router,
    body::Body,
    extract::{Path, Request, State},
    response::{IntoResponse, Response},
    routing::get,
};
use platform_http::{
    endpoint::{Anonymous, Endpoint, Endpoints},
    files::FileResponse,
};
use proto::error::ErrorCode;

use crate::{Error, Hls, StreamRegistry, flv, hls, request::StreamRequest};

const STREAM: Endpoint<Anonymous> =
    viewer_route("/live/{file}", "Plays a stream: NAME.flv as HTTP-FLV, and NAME.m3u8 as HLS.");
const FILE: Endpoint<Anonymous> = viewer_route(
    "/live/{stream}/{file}",
    "Returns a playlist, a segment or a part of a stream's HLS.",
);
const RENDITION_FILE: Endpoint<Anonymous> = viewer_route(
    "/live/{stream}/{rendition}/{file}",
    "Returns a playlist, a segment or a part of one rendition of a stream.",
);

/// Describes a route for viewers. Those are served without the typed endpoint, which would cost
/// each segment an allocation.
#[must_use]
pub const fn viewer_route(path: &'static str, summary: &'static str) -> Endpoint<Anonymous> {
    let right =
        Anonymous::proof_in_handler("what the rules for playing ask for, such as a signed URL");
    Endpoint::get(path, right, summary)
        .query(&["txSecret", "txTime"])
        .errors(&[ErrorCode::StreamNotFound, ErrorCode::StreamDenied])
}

/// The descriptions of [`router`].
#[must_use]
pub fn descriptions() -> Endpoints<()> {
    Endpoints::default().describe(STREAM).describe(FILE).describe(RENDITION_FILE)
}

/// Routes for HTTP playback.
pub fn router(registry: StreamRegistry, hls: Hls) -> Router {
    Router::new()
        .route(STREAM.operation.path, get(by_extension))
        .route(FILE.operation.path, get(of_stream))
        .route(RENDITION_FILE.operation.path, get(of_rendition))
        .with_state((registry, hls))
}

async fn by_extension(
    State((registry, hls)): State<(StreamRegistry, Hls)>,
    Path(file): Path<String>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    match file.rsplit_once('.') {
        Some((stream, "flv")) => flv::play(&registry, stream, parts).await,
        Some((stream, "m3u8")) => {
            answer(hls::main_playlist(&hls, stream, &StreamRequest::of(&parts)).await)
        }
        _ => Error::not_found().into_response(),
    }
}

async fn of_stream(
    State((_, hls)): State<(StreamRegistry, Hls)>,
    Path((stream, file)): Path<(String, String)>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    answer(hls::file(&hls, &stream, &file, &StreamRequest::of(&parts)).await)
}

async fn of_rendition(
    State((_, hls)): State<(StreamRegistry, Hls)>,
    Path((stream, rendition, file)): Path<(String, String, String)>,
    request: Request,
) -> Response {
    let (parts, _) = request.into_parts();
    answer(hls::rendition_file(&hls, &stream, &rendition, &file, &StreamRequest::of(&parts)).await)
}

fn answer(found: Result<FileResponse, Error>) -> Response {
    hls::response(found).map(Body::from)
}
