//! An HTTP server that stands for one that a node calls: a back end, a carrier or a push service.
//!
//! It listens on the loopback interface, so that the node's real HTTP client takes part, with its
//! timeouts and its address guard. The kernel delivers there at once, and the clock stays paused.

use std::{sync::Arc, time::Duration};

use axum::{
    Router,
    body::to_bytes,
    extract::{Request, State},
    http::{HeaderMap, StatusCode},
    response::{IntoResponse as _, Response},
    serve::ListenerExt as _,
};
use bytes::Bytes;
use parking_lot::Mutex;
use serde_json::Value;
use tokio::net::TcpListener;

use super::{now_ms, pass, until};

/// A running server. Clones are the same server, which ends with its test.
#[derive(Clone)]
pub(crate) struct StandIn {
    url: String,
    calls: Arc<Mutex<Vec<Call>>>,
    handler: Arc<Mutex<Handler>>,
}

type Handler = Box<dyn FnMut(&Call) -> Answer + Send>;

/// A request that a [`StandIn`] has received.
#[derive(Clone, Debug)]
pub(crate) struct Call {
    /// When it arrived, in milliseconds since the Unix epoch.
    pub(crate) at_ms: u64,
    /// With the query.
    pub(crate) path: String,
    pub(crate) headers: HeaderMap,
    pub(crate) body: Bytes,
    /// The body as JSON, or `null` if it is something else.
    pub(crate) json: Value,
}

/// What a [`StandIn`] responds, and when.
pub(crate) struct Answer {
    response: Response,
    delay: Duration,
}

impl Answer {
    /// A response without a body.
    pub(crate) fn status(status: u16) -> Self {
        Self::with(StatusCode::from_u16(status).unwrap().into_response())
    }

    /// A response with the status 200.
    pub(crate) fn json(body: Value) -> Self {
        Self::with(axum::Json(body).into_response())
    }

    /// Any response.
    pub(crate) const fn with(response: Response) -> Self {
        Self { response, delay: Duration::ZERO }
    }

    /// The same response, but later.
    pub(crate) fn after(self, delay: Duration) -> Self {
        Self { delay, ..self }
    }
}

impl StandIn {
    pub(crate) async fn start(handler: impl FnMut(&Call) -> Answer + Send + 'static) -> Self {
        Self::listen(Box::new(handler)).await
    }

    /// Its address, such as `http://127.0.0.1:4711`.
    pub(crate) fn url(&self) -> &str {
        &self.url
    }

    /// Replaces the handler.
    pub(crate) fn answer(&self, handler: impl FnMut(&Call) -> Answer + Send + 'static) {
        *self.handler.lock() = Box::new(handler);
    }

    /// All requests so far, the first one first.
    pub(crate) fn calls(&self) -> Vec<Call> {
        self.calls.lock().clone()
    }

    /// The first request that passes the test, whether it has arrived or is still to come.
    pub(crate) async fn call(&self, what: &str, test: impl Fn(&Call) -> bool) -> Call {
        until(what, async || self.calls.lock().iter().find(|call| test(call)).cloned()).await
    }

    async fn listen(handler: Handler) -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let url = format!("http://{}", listener.local_addr().unwrap());
        let server = Self { url, calls: Arc::default(), handler: Arc::new(Mutex::new(handler)) };

        // Nagle's algorithm waits by the machine's clock.
        let listener = listener.tap_io(|socket| socket.set_nodelay(true).unwrap());
        let routes = Router::new().fallback(serve).with_state(server.clone());
        tokio::spawn(axum::serve(listener, routes).into_future());
        server
    }
}

async fn serve(State(server): State<StandIn>, request: Request) -> Response {
    let (head, body) = request.into_parts();
    let Ok(body) = to_bytes(body, usize::MAX).await else {
        return StatusCode::BAD_REQUEST.into_response();
    };
    let json = serde_json::from_slice(&body).unwrap_or_default();
    let path = head.uri.to_string();
    let call = Call { at_ms: now_ms(), path, headers: head.headers, body, json };

    let Answer { response, delay } = (server.handler.lock())(&call);
    server.calls.lock().push(call);
    if !delay.is_zero() {
        pass(delay).await;
    }
    response
}
