//! HTTP playback endpoints: `/live/{stream}.flv`, `/live/{stream}.m3u8` and the files it lists.

use axum::{
    Router,
    body::Body,
    extract::{Path, Request, State},
    response::{IntoResponse, Response},
    routing::get,
};
use platform_http::files::FileResponse;

use crate::{Error, Hls, StreamRegistry, flv, hls, request::StreamRequest};

/// Routes for HTTP playback.
pub fn router(registry: StreamRegistry, hls: Hls) -> Router {
    Router::new()
        .route("/live/{file}", get(by_extension))
        .route("/live/{stream}/{file}", get(of_stream))
        .route("/live/{stream}/{rendition}/{file}", get(of_rendition))
        .with_state((registry, hls))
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

async fn of_rendition(
    State((_, hls)): State<(StreamRegistry, Hls)>,
    Path((stream, rendition, file)): Path<(String, String, String)>,
    request: Request,
) -> Response {
    let asked = StreamRequest::of(request.into_parts().0);
    answer(hls::rendition_file(&hls, &stream, &rendition, &file, &asked).await)
}

fn answer(found: Result<FileResponse, Error>) -> Response {
    hls::with_cors(found).response.map(Body::from)
}
