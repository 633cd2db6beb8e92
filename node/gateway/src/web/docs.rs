//! What lies beside the manual below `/docs`: the API reference, and the `.proto` files.

use axum::{
    Router,
    extract::{Path, State},
    http::{HeaderMap, Method},
    response::{Redirect, Response},
    routing::get,
};
use cluster_http::Error;

use super::page;
use crate::config::Schema;

pub(super) fn router(schema: Schema) -> Router {
    Router::new()
        .route("/docs/api/", get(|| async { Redirect::temporary("/docs/api") }))
        .route("/docs/api", get(reference))
        .route("/docs/proto/", get(proto_paths))
        .route("/docs/proto/{*path}", get(proto_file))
        .with_state(schema)
}

async fn reference(headers: HeaderMap) -> Result<Response, Error> {
    page::answer(&Method::GET, &headers, "reference.html").await.ok_or(Error::NotFound)
}

/// The path of each file, one a line.
async fn proto_paths(State(schema): State<Schema>) -> String {
    schema.files.iter().map(|(path, _)| format!("{path}\n")).collect()
}

async fn proto_file(
    State(schema): State<Schema>,
    Path(path): Path<String>,
) -> Result<&'static str, Error> {
    let file = schema.files.iter().find(|(known, _)| *known == path);
    file.map(|(_, text)| *text).ok_or(Error::NotFound)
}
