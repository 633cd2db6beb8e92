//! Requests whose body is a file, or a chunk of one.

use std::{io, time::Duration};

use axum::{
    extract::{FromRequestParts, Request},
    http::{header, request::Parts},
    response::Response,
};
use futures_util::{StreamExt as _, TryStreamExt as _, future::BoxFuture};
use platform_http::Error;
use platform_runtime::spawn;
use tokio::time::{Instant, sleep, timeout};

use crate::peer_protocol::Pieces;

/// How long a request waits for its user's rate limit: tus clients give up after a 429.
const THROTTLED_FOR_MAX: Duration = Duration::from_secs(10);
/// How long the body of a refused request is still read. Many clients see the answer only once they
/// have sent it all.
const DRAINED_FOR_MAX: Duration = Duration::from_secs(2);

/// Serves a request with the state `S`, its head and its body.
pub type Handler<S> =
    for<'a> fn(&'a S, &'a mut Parts, &'a mut Pieces) -> BoxFuture<'a, Result<Response, Error>>;

/// Serves a request in a task of its own, because a handler is dropped when its connection breaks.
/// `count` hears the size of each piece of the body.
///
/// # Errors
/// Those of `serve`.
pub async fn detached<S: Send + Sync + 'static>(
    state: S,
    request: Request,
    count: fn(u64),
    serve: Handler<S>,
) -> Result<Response, Error> {
    let (mut parts, body) = request.into_parts();
    let body = body.into_data_stream().inspect_ok(move |piece| count(piece.len() as u64));
    let mut body = body.map_err(io::Error::other).fuse().boxed();
    let served = spawn::task(async move {
        let served = serve(&state, &mut parts, &mut body).await;
        if served.is_err() && !parts.headers.contains_key(header::EXPECT) {
            let drained = body.try_for_each(|_| std::future::ready(Ok(())));
            let _ = timeout(DRAINED_FOR_MAX, drained).await;
        }
        served
    });
    served.await.unwrap_or(Err(Error::Internal))
}

/// Extracts the caller, and waits for a while if it is over its rate limit.
///
/// # Errors
/// Those of the extractor.
pub async fn authenticate<C: FromRequestParts<S, Rejection = Error> + Send, S: Sync>(
    state: &S,
    parts: &mut Parts,
) -> Result<C, Error> {
    let deadline = Instant::now() + THROTTLED_FOR_MAX;
    loop {
        match C::from_request_parts(parts, state).await {
            Err(Error::RateLimited { after }) if Instant::now() + after < deadline => {
                sleep(after).await;
            }
            caller => return caller,
        }
    }
}
