//! TCP accept loop, with limits on connection count, header size and header read time.

use std::{convert::Infallible, future::Future, sync::Arc, time::Duration};

use axum::{
    Router,
    body::{Body, HttpBody as _},
    http::{
        HeaderValue,
        header::{ACCESS_CONTROL_ALLOW_ORIGIN, CONTENT_LENGTH, STRICT_TRANSPORT_SECURITY},
    },
    response::{IntoResponse as _, Response},
};
use bytes::Bytes;
use cluster_http::{
    Clock,
    client_address::ClientAddress,
    files::Files,
    handoff::{self, Handoff, Origin, Stream, Transport},
    path_prefix,
    rate_limit::Limits,
};
use futures_util::{StreamExt as _, TryFutureExt as _, future::Either};
use hyper::{body::Incoming, server::conn::http1, service::service_fn};
use hyper_util::rt::{TokioIo, TokioTimer};
use platform_runtime::{
    descriptors,
    descriptors::{RequestClaim, SendTimeout, TimedSocket},
    spawn,
};
use socket2::SockRef;
use tokio::{
    net::{TcpListener, TcpStream},
    sync::Semaphore,
    time::timeout,
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};
use tower::ServiceExt as _;

use crate::{
    downloads, http2,
    long_headers::{ExtractedTokens, LongHeaderStream},
    peers::TrustedProxies,
    sendfile::PrefixedStream,
    unread_body::BodyWatch,
};

/// Bytes of a connection's read buffer, and so of a request's head without a long token: join
/// requests travel in the URL.
const HEAD_BYTES_MAX: usize = 128 * 1024;
/// Connections that may wait to be accepted. Clients come by thousands when another server fails,
/// and tokio asks for only 128.
const BACKLOG: i32 = 4_096;
/// Open requests are given this long when the listener closes.
const DRAIN_AFTER_MAX: Duration = Duration::from_secs(10);
/// These take no claim of descriptors: a supervisor would kill a busy node that refused them.
const PROBE_PATHS: [&str; 3] = ["/healthz", "/readyz", "/metrics"];

/// The services behind the listener.
#[derive(Clone)]
pub(crate) struct Services {
    pub(crate) router: Router,
    /// The `sendfile` fast path.
    pub(crate) files: Option<Files>,
    /// For the fast path's `Date` header.
    pub(crate) clock: Clock,
    /// The peers that may name the client and the path prefix.
    pub(crate) proxies: TrustedProxies,
    pub(crate) handoff: Handoff,
}

enum Accepted {
    Tcp(TcpStream),
    /// By another listener or node.
    Elsewhere(Box<dyn Stream>, Origin, SendTimeout),
}

/// Serves `services` on `listener` until `shutdown` is ready, then lets open requests end.
pub(crate) async fn serve(
    listener: TcpListener,
    services: Services,
    limits: Limits,
    shutdown: impl Future<Output = ()>,
) {
    if let Err(error) = SockRef::from(&listener).listen(BACKLOG) {
        tracing::debug!(%error, "the backlog stays as it is");
    }

    let permits = Arc::new(Semaphore::new(limits.connections_max));
    let (open, closing) = (TaskTracker::new(), CancellationToken::new());
    let mut shutdown = std::pin::pin!(shutdown);
    loop {
        let (socket, address) = tokio::select! {
            (tcp, from) = descriptors::accept(&listener, "HTTP") => (Accepted::Tcp(tcp), from),
            Some((stream, from, origin, send_timeout)) = services.handoff.receive() => {
                (Accepted::Elsewhere(stream, origin, send_timeout), from)
            }
            () = &mut shutdown => break,
        };
        let Ok(permit) = Arc::clone(&permits).try_acquire_owned() else {
            // Closing at once is a clearer signal to load balancers than waiting.
            metrics::counter!("stoa_gateway_connections_refused_total").increment(1);
            continue;
        };
        let (services, closing) = (services.clone(), closing.clone());
        open.spawn(spawn::boxed(async move {
            let served = match socket {
                Accepted::Tcp(socket) => {
                    let is_proxy = services.proxies.contains(address.ip());
                    let peer = ClientAddress { address, is_proxy };
                    serve_connection(socket, peer, services, limits, closing).await
                }
                Accepted::Elsewhere(stream, origin, send_timeout) => {
                    let peer = ClientAddress { address, is_proxy: false };
                    let socket = (stream, send_timeout);
                    serve_http(socket, peer, Some(origin), services.router, limits, closing).await
                }
            };
            if let Err(error) = served {
                tracing::debug!(%address, %error, "connection failed");
            }
            drop(permit);
        }));
    }
    drop(listener);
    closing.cancel();
    open.close();
    if timeout(DRAIN_AFTER_MAX, open.wait()).await.is_err() {
        // No finding: the node is stopping.
        tracing::warn!("shutdown interrupted open requests");
    }
}

/// One connection until it ends or becomes a socket.
async fn serve_connection(
    socket: TcpStream,
    peer: ClientAddress,
    Services { router, files, clock, .. }: Services,
    limits: Limits,
    closing: CancellationToken,
) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    // Signal frames are small and wait for nothing.
    if let Err(error) = socket.set_nodelay(true) {
        tracing::debug!(address = %peer.address, %error, "socket option refused");
    }
    // What is not taken in time is seen by the kernel alone: it holds the bytes.
    let socket = TimedSocket::new(socket, limits.send_timeout);
    let send_timeout = socket.send_timeout().clone();
    let socket = match files {
        Some(files) => {
            let rules = (&clock, &limits);
            match crate::sendfile::serve(&files, socket, peer, rules, &closing).await? {
                Some(begun) => begun,
                None => return Ok(()),
            }
        }
        None => PrefixedStream::new(socket, Bytes::new()),
    };
    serve_http((Box::new(socket), send_timeout), peer, None, router, limits, closing).await
}

/// HTTP on any stream.
async fn serve_http(
    (socket, send_timeout): (Box<dyn Stream>, SendTimeout),
    peer: ClientAddress,
    origin: Option<Origin>,
    router: Router,
    limits: Limits,
    closing: CancellationToken,
) -> Result<(), Box<dyn std::error::Error + Send + Sync>> {
    if let Some(Origin::Listener(Transport::Tls { is_http2: true, .. })) = origin {
        let handle = move |request: hyper::Request<Incoming>| {
            let send_timeout = send_timeout.clone();
            // Other streams do not restore it, as a download may go on. Each has its own watch.
            route(request.map(Body::new), peer, origin, router.clone()).inspect_ok(
                move |response| {
                    if downloads::is_download(response) {
                        send_timeout.extend(limits.download_timeout);
                    }
                },
            )
        };
        let timeouts = (limits.send_timeout, limits.download_timeout);
        // Boxed, or every HTTP/1 connection would be as large.
        return Ok(Box::pin(http2::serve(socket, handle, timeouts, closing)).await?);
    }
    let tokens = ExtractedTokens::default();
    let socket = LongHeaderStream::new(socket, tokens.clone());
    let download_timeout = limits.download_timeout;
    let service = service_fn(move |request: hyper::Request<Incoming>| {
        let send_timeout = send_timeout.clone();
        let mut request = request.map(Body::new);
        let held = tokens.restore(request.headers_mut());
        request.extensions_mut().insert(held);

        let body = BodyWatch::attach(&mut request);
        route(request, peer, origin, router.clone()).and_then(move |mut response| async move {
            downloads::adjust_timeout(&send_timeout, &response, download_timeout);
            if let Some(body) = body {
                body.settle(&mut response).await;
            }
            Ok(response)
        })
    });
    let connection = http1::Builder::new()
        .timer(TokioTimer::new())
        .header_read_timeout(limits.request_after_max)
        .max_buf_size(HEAD_BYTES_MAX)
        .serve_connection(TokioIo::new(socket), service)
        .with_upgrades();
    let mut connection = std::pin::pin!(connection);
    tokio::select! {
        ended = connection.as_mut() => return Ok(ended?),
        () = closing.cancelled() => connection.as_mut().graceful_shutdown(),
    }
    Ok(connection.await?)
}

/// Passes a request to the router, with its client's address and scheme.
fn route(
    mut request: hyper::Request<Body>,
    peer: ClientAddress,
    origin: Option<Origin>,
    router: Router,
) -> impl Future<Output = Result<Response, Infallible>> {
    let is_probe = PROBE_PATHS.contains(&request.uri().path());
    let claim = if is_probe { None } else { RequestClaim::take() };
    if !is_probe && claim.is_none() {
        return Either::Left(std::future::ready(Ok(overloaded())));
    }

    if let Some(origin) = origin {
        request.extensions_mut().insert(origin);
    } else if !peer.is_proxy {
        request.headers_mut().remove(path_prefix::HEADER);
    }
    handoff::mark_scheme(request.headers_mut(), origin);
    let client = peer.client(request.headers());
    request.extensions_mut().insert(client);
    Either::Right(router.oneshot(request).map_ok(move |mut response| {
        if let Some(Origin::Listener(Transport::Tls { hsts_s: age @ 1.., .. })) = origin
            && let Ok(policy) = HeaderValue::try_from(format!("max-age={age}"))
        {
            response.headers_mut().insert(STRICT_TRANSPORT_SECURITY, policy);
        }
        with_claim_for_download(response, claim)
    }))
}

/// A download opens its files while its body is sent, so that keeps the claim. Other bodies are in
/// memory, or are live streams without a length.
fn with_claim_for_download(response: Response, claim: Option<RequestClaim>) -> Response {
    let is_streamed = response.body().size_hint().exact().is_none();
    if !is_streamed || !response.headers().contains_key(CONTENT_LENGTH) {
        return response;
    }

    response.map(|body| {
        Body::from_stream(body.into_data_stream().inspect(move |_| {
            let _held = &claim;
        }))
    })
}

/// The refusal of a request before the middleware, which pages of other origins must be able to
/// read too.
fn overloaded() -> Response {
    ([(ACCESS_CONTROL_ALLOW_ORIGIN, "*")], cluster_http::Error::Overloaded).into_response()
}

#[cfg(test)]
mod tests {
    use std::io;

    use axum::routing::get;
    use futures_util::stream;
    use parking_lot::Mutex;
    use tokio::{io::AsyncWriteExt as _, sync::mpsc};

    use super::*;

    /// Everything expected happens within this.
    const WITHIN: Duration = Duration::from_secs(30);

    #[tokio::test]
    async fn who_never_reads_an_endless_answer_loses_its_connection() {
        let (held, mut gone) = mpsc::channel::<()>(1);
        let held = Mutex::new(Some(held));
        // Gives the sender away with the one answer: it is dropped with it.
        let endless = move || {
            let held = held.lock().take();
            let pieces = stream::unfold(held, |held| async {
                Some((Ok::<_, io::Error>(Bytes::from_static(&[7; 4096])), held))
            });
            std::future::ready(Body::from_stream(pieces))
        };
        let endless = Arc::new(endless);
        let router = Router::new().route("/endless", get(move || endless()));
        let limits = Limits { send_timeout: Duration::from_secs(1), ..Limits::default() };
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let mut viewer = TcpStream::connect(listener.local_addr().unwrap()).await.unwrap();
        let clock = Clock::system();
        let services = Services {
            router,
            files: None,
            clock,
            proxies: TrustedProxies::None,
            handoff: Handoff::default(),
        };
        tokio::spawn(serve(listener, services, limits, std::future::pending()));
        viewer.write_all(b"GET /endless HTTP/1.1\r\nhost: x\r\n\r\n").await.unwrap();
        let ended = timeout(WITHIN, gone.recv()).await.expect("the answer is given up");
        assert_eq!(ended, None);
        drop(viewer);
    }
}
