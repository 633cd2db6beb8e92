//! The chat socket, as a task. Its time limits are the core's.

use std::sync::Arc;

use bytes::Bytes;
use futures_util::{SinkExt as _, StreamExt as _};
use reqwest::{Method, Upgraded, header};
use tokio::{sync::mpsc, task::JoinHandle};
use tokio_tungstenite::{
    WebSocketStream,
    tungstenite::{
        Message,
        handshake::{client::generate_key, derive_accept_key},
        protocol::Role,
    },
};

use crate::{Error, server::Server, tokens::Tokens};

const SUBPROTOCOL: &str = "stoa.im.v1.pb";
/// The server's limits allow far fewer frames at once, so a full queue means a dead socket.
const OUTGOING_MAX: usize = 1_024;
const INCOMING_MAX: usize = 64;

/// What a socket reports.
#[derive(Debug)]
pub(crate) enum SocketEvent {
    Opened,
    Frame(Bytes),
    /// With the close code, if there was one.
    Closed(Option<u16>),
}

/// A socket, which ends when it is dropped.
#[derive(Debug)]
pub(crate) struct Socket {
    pub(crate) events: mpsc::Receiver<SocketEvent>,
    frames: mpsc::Sender<Bytes>,
    task: JoinHandle<()>,
}

impl Socket {
    pub(crate) fn connect(tokens: Arc<Tokens>) -> Self {
        let (report, events) = mpsc::channel(INCOMING_MAX);
        let (frames, outgoing) = mpsc::channel(OUTGOING_MAX);

        let task = tokio::spawn(async move {
            let code = match open(&tokens.server).await {
                Ok(stream) => carry(stream, outgoing, &report).await,
                Err(error) => {
                    tokens.server.note_failure(&error);
                    None
                }
            };
            drop(report.send(SocketEvent::Closed(code)).await);
        });
        Self { events, frames, task }
    }

    pub(crate) fn send(&self, frame: Bytes) {
        if let Err(mpsc::error::TrySendError::Full(_)) = self.frames.try_send(frame) {
            self.task.abort();
        }
    }
}

impl Drop for Socket {
    fn drop(&mut self) {
        self.task.abort();
    }
}

/// The handshake of RFC 6455, section 4.1, by the client that makes all other requests too.
async fn open(server: &Server) -> Result<WebSocketStream<Upgraded>, Error> {
    let key = generate_key();
    let request = server.request(Method::GET, server.url(&["im", "v1", "ws"])).await?;
    let response = request
        .header(header::CONNECTION, "Upgrade")
        .header(header::UPGRADE, "websocket")
        .header(header::SEC_WEBSOCKET_VERSION, "13")
        .header(header::SEC_WEBSOCKET_KEY, &key)
        .header(header::SEC_WEBSOCKET_PROTOCOL, SUBPROTOCOL)
        .send()
        .await?;

    let accept = response.headers().get(header::SEC_WEBSOCKET_ACCEPT);
    if accept.is_none_or(|accept| *accept != derive_accept_key(key.as_bytes())) {
        return Err(Error::unreachable(format!("it responded with {}", response.status())));
    }
    Ok(WebSocketStream::from_raw_socket(response.upgrade().await?, Role::Client, None).await)
}

/// Carries frames in both directions, and returns the close code.
async fn carry(
    stream: WebSocketStream<Upgraded>,
    mut outgoing: mpsc::Receiver<Bytes>,
    report: &mpsc::Sender<SocketEvent>,
) -> Option<u16> {
    report.send(SocketEvent::Opened).await.ok()?;
    let (mut sink, mut source) = stream.split();

    let write = async {
        while let Some(frame) = outgoing.recv().await
            && sink.send(Message::Binary(frame)).await.is_ok()
        {}
        // The close code may still be among the frames to read.
        std::future::pending().await
    };
    let read = async {
        loop {
            match source.next().await?.ok()? {
                Message::Binary(frame) => report.send(SocketEvent::Frame(frame)).await.ok()?,
                Message::Close(close) => return close.map(|close| close.code.into()),
                _ => {}
            }
        }
    };

    tokio::select! {
        code = read => code,
        code = write => code,
    }
}
