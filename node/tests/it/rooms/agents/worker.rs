//! A bare agent worker. Tests write and read its messages in protobuf's JSON mapping.

use std::sync::Arc;

use futures_util::{SinkExt as _, StreamExt as _};
use livekit_protocol::{ServerMessage, WorkerMessage};
use parking_lot::Mutex;
use prost::Message as _;
use serde_json::{Value, json};
use tokio::{io::DuplexStream, sync::mpsc};
use tokio_tungstenite::{WebSocketStream, tungstenite::Message};
use tokio_util::task::AbortOnDropHandle;

use crate::harness::{Node, Response, sign, until};

const MESSAGES_MAX: usize = 64;

/// A registered worker that takes every job. Dropping it breaks the connection without a word.
pub(crate) struct Worker {
    frames: mpsc::Sender<Message>,
    received: Arc<Mutex<Vec<Value>>>,
    _connection: AbortOnDropHandle<()>,
}

pub(super) fn worker_token() -> String {
    sign(json!({ "video": { "agent": true } }))
}

/// Opens the socket of workers, and sends nothing yet.
pub(super) async fn open(
    node: &Node,
    token: &str,
) -> Result<WebSocketStream<DuplexStream>, Response> {
    node.anonymous().websocket(&format!("/agent?access_token={token}"), None).await
}

/// A message such as `{"ping": {}}` as a frame in protobuf.
pub(super) fn encode(message: Value) -> Message {
    let message: WorkerMessage = serde_json::from_value(message).unwrap();
    Message::binary(message.encode_to_vec())
}

/// The message in a frame in protobuf.
pub(super) fn decode(frame: &[u8]) -> Value {
    serde_json::to_value(ServerMessage::decode(frame).unwrap()).unwrap()
}

impl Worker {
    /// Registers for the agent of this name.
    pub(crate) async fn named(node: &Node, agent: &str) -> Self {
        Self::register(node, json!({ "agentName": agent }), json!({})).await
    }

    /// Registers with these fields, and answers each offer with those of `acceptance`.
    pub(super) async fn register(node: &Node, registration: Value, acceptance: Value) -> Self {
        Self::with_token(node, &worker_token(), registration, acceptance).await
    }

    /// As [`Self::register`], with any token.
    pub(crate) async fn with_token(
        node: &Node,
        token: &str,
        registration: Value,
        acceptance: Value,
    ) -> Self {
        let socket = open(node, token).await.unwrap();
        let (frames, queue) = mpsc::channel(MESSAGES_MAX);
        let received = Arc::<Mutex<Vec<Value>>>::default();
        let task = tokio::spawn(run(socket, queue, Arc::clone(&received), acceptance));
        let worker = Self { frames, received, _connection: AbortOnDropHandle::new(task) };

        worker.say(json!({ "register": registration }));
        worker.nth("register", 0).await;
        worker
    }

    pub(super) fn id(&self) -> Value {
        self.all("register")[0]["workerId"].clone()
    }

    pub(super) fn say(&self, message: Value) {
        self.frames.try_send(encode(message)).unwrap();
    }

    /// The bodies of all messages of a kind so far.
    pub(crate) fn all(&self, kind: &str) -> Vec<Value> {
        self.received.lock().iter().filter_map(|message| message.get(kind)).cloned().collect()
    }

    /// Waits for the message of a kind that has this number, from 0.
    pub(crate) async fn nth(&self, kind: &str, number: usize) -> Value {
        let what = format!("the worker's {kind} number {number}");
        until(&what, async || self.all(kind).into_iter().nth(number)).await
    }
}

/// The task behind a [`Worker`].
async fn run(
    mut socket: WebSocketStream<DuplexStream>,
    mut frames: mpsc::Receiver<Message>,
    received: Arc<Mutex<Vec<Value>>>,
    mut acceptance: Value,
) {
    acceptance["available"] = true.into();
    loop {
        let frame = tokio::select! {
            Some(frame) = frames.recv() => frame,
            frame = socket.next() => match frame {
                Some(Ok(Message::Binary(frame))) => {
                    let message = decode(&frame);
                    received.lock().push(message.clone());
                    let Some(offer) = message.get("availability") else { continue };
                    acceptance["jobId"] = offer["job"]["id"].clone();
                    encode(json!({ "availability": acceptance }))
                }
                Some(Ok(_)) => continue,
                Some(Err(_)) | None => return,
            },
        };
        // Reading finds out why.
        let _closed = socket.send(frame).await;
    }
}
