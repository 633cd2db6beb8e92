//! HTTP/2 connections, with limits on streams, buffers, idleness and stalled responses.
//!
//! Extended CONNECT (RFC 8441) is not offered, so browsers open WebSockets over HTTP/1.1.

use std::{
    cell::Cell,
    convert::Infallible,
    pin::{Pin, pin},
    task::{Context, Poll},
    time::Duration,
};

use axum::{
    body::Body,
    http::{HeaderValue, Method, Request, Uri, Version, header},
    response::Response,
};
use bytes::Bytes;
use cluster_http::handoff::Stream;
use futures_util::TryFutureExt as _;
use hyper::{
    body::{Frame, Incoming, SizeHint},
    rt::Executor,
    server::conn::http2,
    service::service_fn,
};
use hyper_util::rt::{TokioIo, TokioTimer};
use tokio::{
    sync::watch,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::downloads::is_download;

/// Open requests of a connection: the least that RFC 9113 section 6.5.2 recommends.
const STREAMS_MAX: u32 = 100;
/// The decoded headers of a request.
const HEAD_BYTES_MAX: u32 = 128 * 1024;
/// Request bodies that no handler has read yet, per connection.
const RECEIVE_BYTES_MAX: u32 = 512 * 1024;
/// A response is not read further while this much waits, so a slow viewer skips ahead early.
const SEND_BYTES_MAX: usize = 64 * 1024;
/// A connection without requests gets a GOAWAY after this, and as long again to close.
const IDLE_MAX: Duration = Duration::from_secs(60);

tokio::task_local! {
    /// Of the response that this task sends.
    static FLOW: Cell<Flow>;
}

#[derive(Clone, Copy)]
enum Flow {
    /// It waits for its handler.
    Producing,
    /// It waits for the client's flow-control window.
    Sending { patience: Duration },
    /// It did so at the last check already, and has so much time left from then.
    Stalled { patience: Duration },
}

/// Serves a connection. `handle` sees its requests as those of HTTP/1.1.
pub(crate) async fn serve<F>(
    socket: Box<dyn Stream>,
    handle: impl Fn(Request<Incoming>) -> F,
    (send_timeout, download_timeout): (Duration, Duration),
    closing: CancellationToken,
) -> hyper::Result<()>
where
    F: Future<Output = Result<Response, Infallible>> + Send + 'static,
{
    let service = service_fn(move |request: Request<Incoming>| {
        // hyper drops the body of a response to HEAD only in HTTP/1.
        let is_head = request.method() == Method::HEAD;
        handle(as_http1(request)).map_ok(move |response| {
            let patience = if is_download(&response) { download_timeout } else { send_timeout };
            let watch =
                |body| WatchedBody { body: if is_head { Body::empty() } else { body }, patience };
            response.map(watch)
        })
    });
    let streams = Streams { open: watch::Sender::new(0), send_timeout };
    let connection = http2::Builder::new(streams.clone())
        .timer(TokioTimer::new())
        .max_concurrent_streams(STREAMS_MAX)
        .max_header_list_size(HEAD_BYTES_MAX)
        .initial_connection_window_size(RECEIVE_BYTES_MAX)
        .initial_stream_window_size(RECEIVE_BYTES_MAX / 2)
        .max_send_buf_size(SEND_BYTES_MAX)
        .serve_connection(TokioIo::new(socket), service);
    let mut connection = pin!(connection);
    tokio::select! {
        ended = connection.as_mut() => return ended,
        () = closing.cancelled() => {}
        () = streams.until_idle() => {}
    }
    connection.as_mut().graceful_shutdown();
    tokio::select! {
        ended = connection => ended,
        () = streams.until_idle() => Ok(()),
    }
}

/// Moves `:authority` to `Host`, where handlers and other nodes look (RFC 9113 section 8.3.1).
fn as_http1<B>(mut request: Request<B>) -> Request<B> {
    let uri = std::mem::take(request.uri_mut()).into_parts();
    if let Some(Ok(host)) = uri.authority.map(|host| HeaderValue::from_str(host.as_str())) {
        request.headers_mut().insert(header::HOST, host);
    }
    *request.uri_mut() = uri.path_and_query.map(Uri::from).unwrap_or_default();
    *request.version_mut() = Version::HTTP_11;
    request
}

/// The tasks of one connection's streams.
#[derive(Clone)]
struct Streams {
    open: watch::Sender<usize>,
    send_timeout: Duration,
}

impl Streams {
    async fn until_idle(&self) {
        let mut open = self.open.subscribe();
        while timeout(IDLE_MAX, open.changed()).await.is_ok() || *open.borrow() > 0 {}
    }
}

impl<F: Future<Output = ()> + Send + 'static> Executor<F> for Streams {
    fn execute(&self, stream: F) {
        let Self { open, send_timeout } = self.clone();
        open.send_modify(|open| *open += 1);
        tokio::spawn(FLOW.scope(Cell::new(Flow::Producing), async move {
            tokio::select! {
                biased;
                () = stream => {}
                () = until_stalled(send_timeout) => {
                    metrics::counter!("stoa_gateway_requests_slow_total").increment(1);
                }
            }
            open.send_modify(|open| *open -= 1);
        }));
    }
}

/// A client that reads the socket but grants a stream no window escapes the kernel's send timeout.
async fn until_stalled(send_timeout: Duration) {
    loop {
        sleep(send_timeout).await;
        let patience = match FLOW.with(Cell::get) {
            Flow::Producing => continue,
            Flow::Sending { patience } => patience,
            Flow::Stalled { patience } => patience.saturating_sub(send_timeout),
        };
        if patience.is_zero() {
            return;
        }
        FLOW.with(|flow| flow.set(Flow::Stalled { patience }));
    }
}

/// A response body that keeps its task's [`Flow`].
struct WatchedBody {
    body: Body,
    /// How long the client may grant it no window.
    patience: Duration,
}

impl hyper::body::Body for WatchedBody {
    type Data = Bytes;
    type Error = axum::Error;

    fn poll_frame(
        mut self: Pin<&mut Self>,
        context: &mut Context<'_>,
    ) -> Poll<Option<Result<Frame<Bytes>, axum::Error>>> {
        let frame = Pin::new(&mut self.body).poll_frame(context);
        let sending = Flow::Sending { patience: self.patience };
        FLOW.with(|flow| flow.set(if frame.is_ready() { sending } else { Flow::Producing }));
        frame
    }

    fn is_end_stream(&self) -> bool {
        self.body.is_end_stream()
    }

    fn size_hint(&self) -> SizeHint {
        self.body.size_hint()
    }
}

#[cfg(test)]
mod tests {
    use std::future::ready;

    use futures_util::stream;
    use hyper::client::conn::http2::handshake;
    use hyper_util::rt::TokioExecutor;

    use super::*;

    /// Whether the server ends the connection of a client that asks once and reads no body.
    async fn is_closed(body: fn() -> Body) -> bool {
        is_closed_within(IDLE_MAX * 10, move || Response::new(body())).await
    }

    async fn is_closed_within(
        time: Duration,
        respond: impl Fn() -> Response + Send + 'static,
    ) -> bool {
        let (client, server) = tokio::io::duplex(1 << 16);
        let handle = move |_| ready(Ok(respond()));
        let timeouts = (IDLE_MAX, IDLE_MAX * 20);
        let served = serve(Box::new(server), handle, timeouts, CancellationToken::new());
        let served = tokio::spawn(served);
        let (mut sender, connection) =
            handshake(TokioExecutor::new(), TokioIo::new(client)).await.unwrap();
        tokio::spawn(connection);
        let request = Request::get("https://a.test/").body(Body::empty()).unwrap();
        let _response = sender.send_request(request).await.unwrap();
        timeout(time, served).await.is_ok()
    }

    #[tokio::test(start_paused = true)]
    async fn a_download_may_stall_for_longer_but_not_for_ever() {
        let download = || {
            let body = Body::from_stream(stream::repeat(Ok::<_, Infallible>(&[7_u8; 4096][..])));
            Response::builder().header(header::CONTENT_LENGTH, 1_u64 << 30).body(body).unwrap()
        };
        assert!(!is_closed_within(IDLE_MAX * 10, download).await);
        assert!(is_closed_within(IDLE_MAX * 30, download).await);
    }

    #[tokio::test(start_paused = true)]
    async fn idle_and_stalled_clients_are_closed_but_not_one_that_waits_for_us() {
        const PIECE: Result<&[u8], Infallible> = Ok(&[7; 4096]);
        assert!(is_closed(Body::empty).await);
        assert!(is_closed(|| Body::from_stream(stream::repeat(PIECE))).await);
        assert!(
            !is_closed(|| Body::from_stream(stream::pending::<std::io::Result<Bytes>>())).await
        );
    }
}
