//! What lies beside the manual below `/docs`: the API reference, and the `.proto` files.

use axum::{
    Router,
    extract::Path,
    http::{HeaderMap, Method},
    response::{Redirect, Response},
    routing::get,
};
use cluster_http::Error;
use im_core::wire::pb::PROTO_FILES;

use super::page;

pub(super) fn router() -> Router {
    Router::new()
        .route("/docs/api/", get(|| async { Redirect::temporary("/docs/api") }))
        .route("/docs/api", get(reference))
        .route("/docs/proto/", get(proto_paths))
        .route("/docs/proto/{*path}", get(proto_file))
}

async fn reference(headers: HeaderMap) -> Result<Response, Error> {
    page::answer(&Method::GET, &headers, "reference.html").await.ok_or(Error::NotFound)
}

/// The path of each file, one a line.
async fn proto_paths() -> String {
    PROTO_FILES.iter().map(|(path, _)| format!("{path}\n")).collect()
}

async fn proto_file(Path(path): Path<String>) -> Result<&'static str, Error> {
    let file = PROTO_FILES.iter().find(|(known, _)| *known == path);
    file.map(|(_, text)| *text).ok_or(Error::NotFound)
}
