//! HTTP connections that another listener accepted, such as the port shared with TURN.

use std::{net::SocketAddr, sync::Arc};

use tokio::{
    io::{AsyncRead, AsyncWrite},
    sync::{Mutex, mpsc},
};

/// Connections that wait for the accept loop.
const WAITING_MAX: usize = 1_024;

pub(crate) trait Stream: AsyncRead + AsyncWrite + Send + Unpin {}

impl<T: AsyncRead + AsyncWrite + Send + Unpin> Stream for T {}

/// Who accepted a connection. Its requests carry this as an extension.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Origin {
    /// Another listener of this node, with its URL scheme.
    Listener(&'static str),
    /// Another node's gateway.
    Node,
}

/// A plain or decrypted stream, its client, and its origin.
type Connection = (Box<dyn Stream>, SocketAddr, Origin);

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
    /// Hands over a connection that comes straight from `client`, by the `scheme` `http` or
    /// `https`. Closes it and returns `false` if the queue is full.
    #[must_use]
    pub fn send(
        &self,
        stream: impl AsyncRead + AsyncWrite + Send + Unpin + 'static,
        client: SocketAddr,
        scheme: &'static str,
    ) -> bool {
        self.send_from(Box::new(stream), client, Origin::Listener(scheme))
    }

    pub(crate) fn send_from(
        &self,
        stream: Box<dyn Stream>,
        client: SocketAddr,
        origin: Origin,
    ) -> bool {
        self.sender.try_send((stream, client, origin)).is_ok()
    }

    pub(crate) async fn receive(&self) -> Option<Connection> {
        self.receiver.lock().await.recv().await
    }
}
