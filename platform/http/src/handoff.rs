//! HTTP connections that another listener accepted: the HTTPS port, or the one shared with TURN.

use std::{net::SocketAddr, sync::Arc};

use axum::http::{HeaderMap, HeaderName, HeaderValue};
use platform_runtime::descriptors::SendTimeout;
use tokio::{
    io::{AsyncRead, AsyncWrite},
    sync::{Mutex, mpsc},
};

/// Connections that wait for the accept loop.
const WAITING_MAX: usize = 1_024;
/// Marks requests that this node decrypted. A client cannot set it.
const TLS_HEADER: HeaderName = HeaderName::from_static("x-stoa-tls");

/// The bytes of a connection, plain or decrypted.
pub trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Who accepted a connection. Its requests carry this as an extension.
#[derive(Clone, Copy, Debug)]
pub enum Origin {
    /// Another listener of this node.
    Listener(Transport),
    /// Another node's gateway.
    Node,
}

/// How a client connected.
#[derive(Clone, Copy, Debug)]
pub enum Transport {
    /// HTTP/1 over TCP.
    Plain,
    /// HTTPS.
    Tls {
        /// Whether ALPN chose HTTP/2.
        is_http2: bool,
        /// The `max-age` of `Strict-Transport-Security`; 0: no such header.
        hsts_s: u32,
    },
}

/// Replaces what a client claims about its scheme with what is known of its connection.
pub fn mark_scheme(headers: &mut HeaderMap, origin: Option<Origin>) {
    let scheme = match origin {
        Some(Origin::Node) => return,
        None => return drop(headers.remove(TLS_HEADER)),
        Some(Origin::Listener(Transport::Plain)) => {
            headers.remove(TLS_HEADER);
            "http"
        }
        Some(Origin::Listener(Transport::Tls { .. })) => {
            headers.insert(TLS_HEADER, HeaderValue::from_static("1"));
            "https"
        }
    };
    headers.insert("x-forwarded-proto", HeaderValue::from_static(scheme));
}

/// Whether a request came over a node's own TLS.
#[must_use]
pub fn is_tls(headers: &HeaderMap) -> bool {
    headers.contains_key(TLS_HEADER)
}

/// A plain or decrypted stream, its client, its origin, and the timeout of its socket.
type Connection = (Box<dyn Stream>, SocketAddr, Origin, SendTimeout);

/// The queue to the gateway's accept loop.
#[derive(Clone, Debug)]
pub struct Handoff {
    sender: mpsc::Sender<Connection>,
    receiver: Arc<Mutex<mpsc::Receiver<Connection>>>,
}

impl Default for Handoff {
    fn default() -> Self {
        let (sender, receiver) = mpsc::channel(WAITING_MAX);
        Self { sender, receiver: Arc::new(Mutex::new(receiver)) }
    }
}

impl Handoff {
    /// Hands over a connection that comes straight from `client`. Closes it and returns `false` if
    /// the queue is full.
    #[must_use]
    pub fn send(
        &self,
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        client: SocketAddr,
        transport: Transport,
        timeout: SendTimeout,
    ) -> bool {
        let origin = Origin::Listener(transport);
        self.sender.try_send((Box::new(stream), client, origin, timeout)).is_ok()
    }

    /// As [`Self::send`], for a connection of any origin that has no socket of its own.
    pub fn send_from(&self, stream: Box<dyn Stream>, client: SocketAddr, origin: Origin) -> bool {
        self.sender.try_send((stream, client, origin, SendTimeout::default())).is_ok()
    }

    /// Waits for the next connection.
    pub async fn receive(&self) -> Option<Connection> {
        self.receiver.lock().await.recv().await
    }
}
