//! Signalling client for Janus' VideoRoom plugin, by its WebSocket API
//! (janus.conf.meetecho.com/docs: "JSON APIs", "VideoRoom plugin").

use std::time::Duration;

use anyhow::{Context as _, Result, bail};
use futures_util::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use tokio::{
    select,
    time::{interval, sleep, timeout},
};
use tokio_tungstenite::tungstenite::Message;

use super::{
    ParticipantSession,
    websocket::{Connection, Socket},
};
use crate::{
    clock,
    media::{client::Sections, pool::ClientSlot},
};

/// The first room's number. Numbers below are taken by the rooms of its example configuration.
const ROOM_FIRST: u32 = 10_000;
/// An answer is given up after this long.
const PATIENCE: Duration = Duration::from_secs(20);
/// A session ends without a sign of life in a minute.
const ALIVE_EVERY: Duration = Duration::from_secs(20);
/// Polling interval for publishers that join late.
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// The room is there already.
const ROOM_EXISTS: u64 = 427;
/// No publisher has this id.
const NO_SUCH_FEED: u64 = 428;

/// A session with a handle in it.
struct Handle {
    socket: Socket,
    session: u64,
    handle: u64,
    asked: u64,
}

/// Is in a room until it is time to leave.
pub(super) async fn attend(visit: &ParticipantSession) -> Result<()> {
    let began = clock::since_beginning(clock::instant());
    let connection = Connection::reach(visit.url()?).await?;
    let mut setup = visit.setup(began, connection.ip);
    let (crew, publishes) = (&visit.shared.crew, visit.person.publishes);
    // Publishers offer, and receive on another connection, which this does not open; the server
    // offers to viewers.
    (setup.has_channels, setup.sections) = (false, Sections::default());
    let (place, offer) = crew.open(setup).await?;
    let done = async {
        let socket =
            connection.enter("/", ("sec-websocket-protocol", "janus-protocol".into())).await?;
        let mut handle = Handle::open(socket).await?;
        let room = ROOM_FIRST + visit.person.room;
        handle.make_room(room).await?;
        if publishes {
            let offer = offer.context("nothing to offer")?;
            let body = json!({ "request": "joinandconfigure", "ptype": "publisher", "room": room, "id": visit.person.number });
            let (_, sdp) = handle.ask(body, Some(("offer", offer))).await?;
            let sdp = sdp.context("no answer in the answer")?;
            crew.with(place, move |client, _| client.on_answer(&sdp)).await??;
        } else {
            handle.watch(visit, place, room).await?;
        }
        handle.stay(visit).await
    };
    let done = done.await;
    visit.close(place).await?;
    done
}

impl Handle {
    async fn open(socket: Socket) -> Result<Self> {
        let mut handle = Self { socket, session: 0, handle: 0, asked: 0 };
        let id = |answer: Value| {
            answer.pointer("/data/id").and_then(Value::as_u64).context("an answer without an id")
        };
        handle.session = id(handle.send(json!({ "janus": "create" })).await?)?;
        let attach = json!({ "janus": "attach", "plugin": "janus.plugin.videoroom" });
        handle.handle = id(handle.send(attach).await?)?;
        Ok(handle)
    }

    /// Makes a room that does not limit what is sent, unless it exists.
    async fn make_room(&mut self, room: u32) -> Result<()> {
        let body = json!({ "request": "create", "room": room, "publishers": 1_000, "bitrate": 0, "videocodec": "vp8", "audiocodec": "opus" });
        let (response, _) = self.ask(body, None).await?;
        match response.get("error_code").and_then(Value::as_u64) {
            None | Some(ROOM_EXISTS) => Ok(()),
            Some(_) => bail!("no room: {response}"),
        }
    }

    /// Subscribes to all of the room's publishers as soon as they publish.
    async fn watch(
        &mut self,
        visit: &ParticipantSession,
        place: ClientSlot,
        room: u32,
    ) -> Result<()> {
        let feeds = 1..=visit.shared.args.load.publishers;
        let streams: Vec<Value> = feeds.map(|feed| json!({ "feed": feed })).collect();
        let body =
            json!({ "request": "join", "ptype": "subscriber", "room": room, "streams": streams });
        let deadline = clock::now() + PATIENCE;
        let offer = loop {
            let (response, offer) = self.ask(body.clone(), None).await?;
            if let Some(offer) = offer {
                break offer;
            }
            let code = response.get("error_code").and_then(Value::as_u64);
            if code != Some(NO_SUCH_FEED) || clock::now() >= deadline {
                bail!("nothing to watch: {response}");
            }
            sleep(LOOK_EVERY).await;
        };
        let answer = visit.shared.crew.with(place, move |client, _| client.on_offer(&offer));
        let answer = answer.await??;
        self.ask(json!({ "request": "start", "room": room }), Some(("answer", answer))).await?;
        Ok(())
    }

    /// Stays until it is time to leave.
    async fn stay(&mut self, visit: &ParticipantSession) -> Result<()> {
        let mut alive = interval(ALIVE_EVERY);
        loop {
            select! {
                () = visit.leaves.cancelled() => {
                    self.send(json!({ "janus": "destroy" })).await?;
                    return Ok(self.socket.close(None).await?);
                }
                _ = alive.tick() => { self.send(json!({ "janus": "keepalive" })).await?; }
                response = read(&mut self.socket) => {
                    let response = response?;
                    if let Some("hangup" | "timeout") = response.get("janus").and_then(Value::as_str) {
                        bail!("the server ended it: {response}");
                    }
                }
            }
        }
    }

    /// Asks the plugin; what it says, and the description that came with it.
    async fn ask(
        &mut self,
        body: Value,
        description: Option<(&str, String)>,
    ) -> Result<(Value, Option<String>)> {
        let mut message = json!({ "janus": "message", "body": body });
        if let (Some((kind, sdp)), Some(fields)) = (description, message.as_object_mut()) {
            fields.insert("jsep".into(), json!({ "type": kind, "sdp": sdp, "trickle": false }));
        }
        let mut answer = self.send(message).await?;
        let sdp = answer.pointer("/jsep/sdp").and_then(Value::as_str).map(str::to_owned);
        let response = answer.pointer_mut("/plugindata/data").map(Value::take);
        Ok((response.context("a response without plugin data")?, sdp))
    }

    /// Sends a request and waits for its outcome.
    async fn send(&mut self, mut request: Value) -> Result<Value> {
        self.asked += 1;
        let transaction = self.asked.to_string();
        let fields = request.as_object_mut().context("a request is an object")?;
        fields.insert("transaction".into(), transaction.clone().into());
        for (name, id) in [("session_id", self.session), ("handle_id", self.handle)] {
            if id > 0 {
                fields.insert(name.into(), id.into());
            }
        }
        self.socket.send(Message::text(request.to_string())).await?;
        // Of keepalives there is nothing but the acknowledgement.
        let is_short = request.get("janus").and_then(Value::as_str) == Some("keepalive");
        let outcome = async {
            loop {
                let response = read(&mut self.socket).await?;
                let of = response.get("transaction").and_then(Value::as_str);
                match response.get("janus").and_then(Value::as_str) {
                    _ if of != Some(&transaction) => {}
                    Some("ack") if !is_short => {}
                    Some("error") => bail!("the server refused: {response}"),
                    _ => return Ok(response),
                }
            }
        };
        timeout(PATIENCE, outcome).await.context("no answer in time")?
    }
}

/// The next thing that the server says.
async fn read(socket: &mut Socket) -> Result<Value> {
    loop {
        match socket.next().await.context("the server hung up")?? {
            Message::Text(text) => return Ok(serde_json::from_str(&text)?),
            Message::Close(_) => bail!("the server closed the socket"),
            _ => {}
        }
    }
}
