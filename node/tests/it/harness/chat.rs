//! A client of the chat socket in JSON, written from `docs/chat/protocol.md`.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use base64::{Engine as _, engine::general_purpose::STANDARD};
use futures_util::{SinkExt as _, StreamExt as _};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::{
    io::DuplexStream,
    sync::{mpsc, oneshot},
    time::{Instant, interval_at},
};
use tokio_tungstenite::{WebSocketStream, tungstenite::Message};
use tokio_util::task::AbortOnDropHandle;

use super::{Client, until, within};

/// How often the client acknowledges pushes, which also keeps its socket alive.
const ACK_EVERY: Duration = Duration::from_secs(10);
/// The close code of a connection that ended without a close frame (RFC 6455, 7.4.1).
const ABNORMAL_CLOSURE: u16 = 1006;
const REQUESTS_MAX: usize = 1_024;

/// The body of a response, or that of an `error` frame.
type Reply = Result<Value, Value>;

/// The id that a client gives a new message.
pub(crate) fn new_cmid() -> String {
    STANDARD.encode(rand::random::<[u8; 16]>())
}

/// The content of a text message.
pub(crate) fn text(words: &str) -> Value {
    json!({ "text": { "text": words } })
}

/// The id of the conversation of two users.
pub(crate) fn private_conversation(one: &str, other: &str) -> String {
    format!("c:{}:{}", one.min(other), one.max(other))
}

/// One device's socket. Dropping it breaks the connection without a word.
pub(crate) struct ChatSocket {
    requests: mpsc::Sender<(Value, oneshot::Sender<Reply>)>,
    received: Arc<Mutex<Received>>,
    _connection: AbortOnDropHandle<()>,
}

#[derive(Default)]
struct Received {
    /// Whole frames, in their order.
    pushes: Vec<Value>,
    close_code: Option<u16>,
}

impl ChatSocket {
    /// Opens a socket and connects as the caller's device.
    pub(crate) async fn connect(user: &Client, device: &str) -> Self {
        let socket = Self::open(user).await;
        let connect =
            json!({ "token": user.token(), "device": device, "platform": "PLATFORM_WEB" });
        socket.ok(json!({ "connect": connect })).await;
        socket
    }

    /// Opens a socket and sends nothing yet.
    pub(crate) async fn open(client: &Client) -> Self {
        let socket = client.websocket("/im/v1/ws", Some("stoa.im.v1.json")).await.unwrap();
        let (requests, queue) = mpsc::channel(REQUESTS_MAX);
        let received = Arc::<Mutex<Received>>::default();
        let connection = Connection {
            socket,
            received: Arc::clone(&received),
            waiting: BTreeMap::new(),
            last_rid: 0,
            last_push: 0,
        };
        let task = AbortOnDropHandle::new(tokio::spawn(connection.run(queue)));
        Self { requests, received, _connection: task }
    }

    /// Sends a request such as `{"pull": {..}}`, and waits for its response.
    pub(crate) async fn ask(&self, request: Value) -> Reply {
        let name = format!("the response to {request}");
        let (reply, response) = oneshot::channel();
        let _closed = self.requests.send((request, reply)).await;
        let response = within(&name, response).await;
        response.unwrap_or_else(|_| panic!("the socket closed before {name}"))
    }

    /// Sends a request that has no response, such as `typing`.
    pub(crate) async fn tell(&self, request: Value) {
        self.requests.send((request, oneshot::channel().0)).await.unwrap();
    }

    /// Sends a request that must succeed.
    pub(crate) async fn ok(&self, request: Value) -> Value {
        self.ask(request.clone()).await.unwrap_or_else(|error| panic!("{request}: {error}"))
    }

    /// Sends a request that must fail, and returns the error.
    pub(crate) async fn refused(&self, request: Value) -> Value {
        match self.ask(request.clone()).await {
            Ok(response) => panic!("{request} was not refused: {response}"),
            Err(error) => error,
        }
    }

    /// Sends a text to a user or a conversation, and returns `sent`.
    pub(crate) async fn send(&self, to: &str, words: &str) -> Value {
        self.ok(Self::send_request(to, text(words))).await
    }

    /// The request that sends `content` to a user or a conversation.
    pub(crate) fn send_request(to: &str, content: Value) -> Value {
        let target = if to.contains(':') { "conversation" } else { "user" };
        json!({ "send": { target: to, "cmid": new_cmid(), "content": content } })
    }

    /// The bodies of all pushes of a kind so far.
    pub(crate) fn pushes(&self, kind: &str) -> Vec<Value> {
        self.received.lock().pushes.iter().filter_map(|frame| frame.get(kind)).cloned().collect()
    }

    /// All frames so far that answer no request: pushes, and responses that came unasked or twice.
    pub(crate) fn unasked_frames(&self) -> Vec<Value> {
        self.received.lock().pushes.clone()
    }

    /// The first push of a kind that passes the test, whether it has arrived or is still to come.
    pub(crate) async fn push(&self, kind: &str, test: impl Fn(&Value) -> bool) -> Value {
        let what = format!("a push of the kind {kind}");
        until(&what, async || self.pushes(kind).into_iter().find(&test)).await
    }

    /// The code with which the socket was closed, if it was.
    pub(crate) fn close_code(&self) -> Option<u16> {
        self.received.lock().close_code
    }

    /// Waits until the node closes the socket, and returns the code.
    pub(crate) async fn closed(&self) -> u16 {
        until("the socket to be closed", async || self.close_code()).await
    }
}

/// The task behind a [`ChatSocket`].
struct Connection {
    socket: WebSocketStream<DuplexStream>,
    received: Arc<Mutex<Received>>,
    waiting: BTreeMap<u64, oneshot::Sender<Reply>>,
    last_rid: u64,
    last_push: u64,
}

impl Connection {
    async fn run(mut self, mut requests: mpsc::Receiver<(Value, oneshot::Sender<Reply>)>) {
        let mut acks = interval_at(Instant::now() + ACK_EVERY, ACK_EVERY);
        let close_code = loop {
            tokio::select! {
                Some((request, reply)) = requests.recv() => {
                    self.write(request).await;
                    self.waiting.insert(self.last_rid, reply);
                }
                _ = acks.tick() => self.write(json!({ "ack": { "push": self.last_push } })).await,
                message = self.socket.next() => match message {
                    Some(Ok(Message::Text(frame))) => self.take(serde_json::from_str(&frame).unwrap()),
                    Some(Ok(Message::Close(Some(frame)))) => break frame.code.into(),
                    Some(Ok(_)) => {}
                    Some(Err(_)) | None => break ABNORMAL_CLOSURE,
                },
            }
        };
        self.received.lock().close_code = Some(close_code);
    }

    async fn write(&mut self, mut frame: Value) {
        self.last_rid += 1;
        frame["rid"] = self.last_rid.into();
        // Reading finds out why.
        let _closed = self.socket.send(Message::text(frame.to_string())).await;
    }

    fn take(&mut self, mut frame: Value) {
        if let Some(Value::Array(frames)) = frame.pointer_mut("/batch/frames").map(Value::take) {
            return frames.into_iter().for_each(|frame| self.take(frame));
        }
        let Some(reply) = frame["rid"].as_u64().and_then(|rid| self.waiting.remove(&rid)) else {
            if let Some(number) = frame["push"].as_str() {
                self.last_push = number.parse().unwrap();
            }
            return self.received.lock().pushes.push(frame);
        };

        let Value::Object(fields) = frame else { panic!("a frame is no object") };
        let body = fields.into_iter().find(|(name, _)| name != "rid" && name != "push");
        let (kind, body) = body.expect("a response has a body");
        let _unawaited = reply.send(if kind == "error" { Err(body) } else { Ok(body) });
    }
}
