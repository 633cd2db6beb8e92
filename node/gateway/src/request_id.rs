//! The id by which an operator finds a failed request in the log.

use axum::{
    extract::Request,
    http::{Method, header},
    middleware::Next,
    response::Response,
};
use bytes::Bytes;
use cluster_http::{Error, error::Problem};

/// Gives each request that fails an id, which is in the log and in the error's body.
pub(crate) async fn assign_request_id(request: Request, next: Next) -> Response {
    let method = request.method().clone();
    let uri = request.uri().clone();
    with_request_id(next.run(request).await, &method, uri.path())
}

/// Logs an error under a new id, and writes that into its body. Other responses stay as they are.
pub(crate) fn with_request_id<B: From<Bytes>>(
    response: Response<B>,
    method: &Method,
    path: &str,
) -> Response<B> {
    let Some(Problem(error)) = response.extensions().get::<Problem>().cloned() else {
        return response;
    };

    // The rest of a short link is its secret, also when it was mistyped.
    let path = crate::web::short_link_folder(path).unwrap_or(path);
    let id = format!("rq_{:016x}", rand::random::<u64>());
    if matches!(*error, Error::Internal) {
        tracing::error!(request_id = id, %method, path, %error, "request failed");
    } else {
        tracing::debug!(request_id = id, %method, path, %error, "request refused");
    }

    // Only the body is replaced: the router may have added headers, such as `Allow`.
    let (mut head, _) = response.into_parts();
    head.headers.remove(header::CONTENT_LENGTH);
    Response::from_parts(head, error.problem(&id).into())
}
