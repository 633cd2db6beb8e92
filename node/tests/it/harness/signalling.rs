//! A bare client of LiveKit's signalling socket, its tokens, and calls of the server API.
//!
//! The socket carries protobuf. Tests write and read the messages in protobuf's JSON mapping, which
//! leaves out default values. The client has no media, so the node ends its session after a while.

use std::{sync::Arc, time::Duration};

use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use futures_util::{SinkExt as _, StreamExt as _};
use livekit_protocol::{SignalRequest, SignalResponse};
use parking_lot::Mutex;
use prost::Message as _;
use serde_json::{Value, json};
use tokio::{
    io::DuplexStream,
    sync::mpsc,
    time::{Instant, interval_at},
};
use tokio_tungstenite::{WebSocketStream, tungstenite::Message};
use tokio_util::task::AbortOnDropHandle;

use super::{Client, Node, Request, Response, now_ms, sign, until};

/// How often the client pings, as the public SDKs do.
const PING_EVERY: Duration = Duration::from_secs(5);
const REQUESTS_MAX: usize = 1_024;

/// The claims of a participant, dated as the server SDKs do it. A test may add grants to `video`.
pub(crate) fn join_claims(room: &str, identity: &str) -> Value {
    let video = json!({ "roomJoin": true, "room": room });
    json!({ "sub": identity, "name": identity, "nbf": now_ms() / 1_000, "video": video })
}

/// The token of a participant.
pub(crate) fn join_token(room: &str, identity: &str) -> String {
    sign(join_claims(room, identity))
}

/// The token of a participant with the grant `roomAdmin`.
pub(crate) fn host_token(room: &str, identity: &str) -> String {
    let mut claims = join_claims(room, identity);
    claims["video"]["roomAdmin"] = true.into();
    sign(claims)
}

/// The claims of a token, which is not verified.
pub(crate) fn claims_of(token: &str) -> Value {
    let payload = token.split('.').nth(1).unwrap();
    serde_json::from_slice(&URL_SAFE_NO_PAD.decode(payload).unwrap()).unwrap()
}

impl Node {
    /// A back end that creates and lists rooms, and administers one.
    pub(crate) fn room_admin(&self, room: &str) -> Client {
        let video =
            json!({ "roomAdmin": true, "roomCreate": true, "roomList": true, "room": room });
        self.anonymous().with_claims(json!({ "sub": "backend", "video": video }))
    }
}

impl Client {
    /// A call of the server API in JSON, such as `RoomService/CreateRoom`.
    pub(crate) fn twirp(&self, method: &str, fields: Value) -> Request {
        self.post(&format!("/twirp/livekit.{method}"), fields)
    }
}

/// One participant's socket. Dropping it breaks the connection without a word.
pub(crate) struct SignalSocket {
    frames: mpsc::Sender<Message>,
    received: Arc<Mutex<Received>>,
    _connection: AbortOnDropHandle<()>,
}

#[derive(Default)]
struct Received {
    /// Whole responses, in their order.
    responses: Vec<Value>,
    is_closed: bool,
}

impl SignalSocket {
    /// Opens a socket that must be admitted, and waits until it is in its room.
    pub(crate) async fn join(node: &Node, token: &str) -> Self {
        let opened = Self::open(&node.anonymous().with_token(token)).await;
        let socket = opened.unwrap_or_else(|refusal| panic!("no join: {}", refusal.text()));
        socket.told("join", |_| true).await;
        socket
    }

    /// Opens a socket that must be refused, and returns the node's HTTP response.
    pub(crate) async fn refused(node: &Node, token: &str) -> Response {
        let opened = Self::open(&node.anonymous().with_token(token)).await;
        opened.err().unwrap_or_else(|| panic!("{} was admitted", claims_of(token)))
    }

    /// Opens a socket with the caller's token and address.
    pub(crate) async fn open(client: &Client) -> Result<Self, Response> {
        let token = client.token().unwrap_or_default();
        let path = format!("/rtc?access_token={token}&protocol=17&auto_subscribe=1");
        let socket = client.websocket(&path, None).await?;

        let (frames, queue) = mpsc::channel(REQUESTS_MAX);
        let received = Arc::<Mutex<Received>>::default();
        let task = AbortOnDropHandle::new(tokio::spawn(run(socket, queue, Arc::clone(&received))));
        Ok(Self { frames, received, _connection: task })
    }

    /// The participant as it joined.
    pub(crate) fn participant(&self) -> Value {
        self.all("join")[0]["participant"].clone()
    }

    /// Sends a request such as `{"leave": {}}`.
    pub(crate) fn say(&self, request: Value) {
        self.frames.try_send(encode(request)).unwrap();
    }

    /// The bodies of all responses of a kind so far, such as `refreshToken`.
    pub(crate) fn all(&self, kind: &str) -> Vec<Value> {
        let received = self.received.lock();
        received.responses.iter().filter_map(|response| response.get(kind)).cloned().collect()
    }

    /// The first response of a kind that passes the test, whether it has arrived or is to come.
    pub(crate) async fn told(&self, kind: &str, test: impl Fn(&Value) -> bool) -> Value {
        let what = format!("a response of the kind {kind}");
        until(&what, async || self.all(kind).into_iter().find(&test)).await
    }

    /// Says good-bye with a reason such as `CLIENT_INITIATED`, and waits for the session's end.
    pub(crate) async fn leave(&self, reason: &str) {
        self.say(json!({ "leave": { "reason": reason } }));
        self.closed().await;
    }

    pub(crate) fn is_closed(&self) -> bool {
        self.received.lock().is_closed
    }

    /// Waits until the node closes the socket.
    pub(crate) async fn closed(&self) {
        until("the signalling socket to be closed", async || self.is_closed().then_some(())).await;
    }
}

/// The task behind a [`SignalSocket`].
async fn run(
    mut socket: WebSocketStream<DuplexStream>,
    mut frames: mpsc::Receiver<Message>,
    received: Arc<Mutex<Received>>,
) {
    let mut pings = interval_at(Instant::now() + PING_EVERY, PING_EVERY);
    loop {
        let frame = tokio::select! {
            Some(frame) = frames.recv() => frame,
            _ = pings.tick() => encode(json!({ "pingReq": {} })),
            message = socket.next() => match message {
                Some(Ok(Message::Binary(frame))) => {
                    let response = SignalResponse::decode(frame).unwrap();
                    received.lock().responses.push(serde_json::to_value(response).unwrap());
                    continue;
                }
                Some(Ok(Message::Close(_)) | Err(_)) | None => break,
                Some(Ok(_)) => continue,
            },
        };
        // Reading finds out why.
        let _closed = socket.send(frame).await;
    }
    received.lock().is_closed = true;
}

fn encode(request: Value) -> Message {
    let request: SignalRequest = serde_json::from_value(request).unwrap();
    assert!(request.message.is_some(), "the protocol has no such request");
    Message::binary(request.encode_to_vec())
}
