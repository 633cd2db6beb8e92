//! The chat that a stream's details give to its viewers, and how its hosts moderate it.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use live_core::url_signing;
use serde_json::{Value, json};

use super::{PLAY_KEY, SIGNED_UNTIL_S};
use crate::harness::{ChatSocket, Client, Node, Request, SECOND, World, pass, simulate, text};

const ROOM: &str = "stoa.stream.show";
const DELETIONS: &str = "/v1/rooms/stoa.stream.show/live/deletions";
const MUTES_AND_BANS: &str = "/v1/rooms/stoa.stream.show/live/mutes-and-bans";

/// A node whose viewers need a signature.
async fn start(world: &World) -> Node {
    world.node(json!({ "live": { "play": { "keys": [PLAY_KEY] } } })).await
}

fn host_of(node: &Node, stream: &str) -> Client {
    let video = json!({ "roomAdmin": true, "room": format!("stoa.stream.{stream}") });
    node.anonymous().with_claims(json!({ "sub": "host", "video": video }))
}

async fn set_chat(node: &Node, has_chat: bool) {
    host_of(node, "show").put("/v1/streams/show/details", json!({ "chat": has_chat })).ok().await;
}

fn ask_for_pass(node: &Node, name: &str) -> Request {
    let signature = url_signing::sign(PLAY_KEY, "show", SIGNED_UNTIL_S);
    node.anonymous().post(&format!("/v1/streams/show/pass?{signature}"), json!({ "name": name }))
}

fn join() -> Value {
    json!({ "liveJoin": { "room": ROOM } })
}

fn send(content: Value) -> Value {
    json!({ "liveSend": { "room": ROOM, "content": content } })
}

/// A viewer with a pass, who has joined the chat.
struct Viewer {
    identity: Value,
    client: Client,
    socket: ChatSocket,
}

impl Viewer {
    async fn join(node: &Node, name: &str) -> Self {
        let mut pass = ask_for_pass(node, name).ok().await;
        let client = node.anonymous().with_token(pass["token"].as_str().unwrap());
        let socket = ChatSocket::connect(&client, "watch").await;
        socket.ok(join()).await;
        Self { identity: pass["identity"].take(), client, socket }
    }

    /// Sends a message, and leaves the chat a second to pass it on.
    async fn say(&self, content: Value) {
        self.socket.ok(send(content)).await;
        pass(SECOND).await;
    }

    /// The message with these words, which must have been pushed.
    fn heard(&self, words: &str) -> Value {
        let pushes = self.socket.pushes("live");
        let mut messages = pushes.iter().filter_map(|push| push["messages"].as_array()).flatten();
        messages.find(|message| message["content"] == text(words)).unwrap().clone()
    }
}

/// The texts that somebody who joins in a second finds in the chat.
async fn read_by_latecomer(node: &Node) -> Value {
    pass(SECOND).await;
    let joined = Viewer::join(node, "late").await.socket.ok(join()).await;
    let messages = joined["state"]["messages"].as_array().unwrap().iter();
    messages.filter_map(|message| message.pointer("/content/text/text")).cloned().collect()
}

#[test]
fn a_stream_has_a_chat_while_its_details_say_so_and_only_for_its_viewers() {
    simulate(async |world| {
        let node = start(world).await;
        assert_eq!(ask_for_pass(&node, "early").await.status, 404);

        set_chat(&node, true).await;
        let unsigned =
            node.anonymous().post("/v1/streams/show/pass", json!({ "name": "unsigned" }));
        assert_eq!(unsigned.await.status, 403);
        let [outsider] = node.enroll(["outsider"]).await;
        let outsider = ChatSocket::connect(&outsider, "phone").await;
        assert_eq!(outsider.refused(join()).await["name"], "GrantMissing");
        let viewer = Viewer::join(&node, "polite").await;

        set_chat(&node, false).await;
        viewer.socket.push("liveEnded", |_| true).await;
        assert_eq!(viewer.socket.refused(join()).await["name"], "NotFound");
    });
}

#[test]
fn only_the_streams_hosts_delete_one_message_or_all_of_a_viewer() {
    simulate(async |world| {
        let node = start(world).await;
        set_chat(&node, true).await;
        let polite = Viewer::join(&node, "polite").await;
        let rude = Viewer::join(&node, "rude").await;
        polite.say(text("hello")).await;
        rude.say(text("insult")).await;
        rude.say(text("advert")).await;
        polite.heard("advert");

        let all = json!({ "who": rude.identity, "guest": true });
        for other in [&polite.client, &host_of(&node, "other")] {
            let (status, _) = other.post(DELETIONS, all.clone()).refused().await;
            assert!(matches!(status, 401 | 403), "{status}");
        }
        // A viewer's message that looks like a deletion deletes nothing.
        let forged = json!({ "who": polite.identity, "guest": true, "at": 0 });
        let data = STANDARD.encode(forged.to_string());
        rude.say(json!({ "custom": { "kind": "stoa.deleted", "data": data } })).await;

        let one =
            json!({ "who": rude.identity, "guest": true, "at": polite.heard("insult")["at"] });
        host_of(&node, "show").post(DELETIONS, one).ok().await;
        assert_eq!(read_by_latecomer(&node).await, json!(["hello", "advert"]));
        host_of(&node, "show").post(DELETIONS, all).ok().await;
        assert_eq!(read_by_latecomer(&node).await, json!(["hello"]));
    });
}

#[test]
fn only_the_streams_hosts_mute_and_ban_a_viewer_for_as_long_as_they_say() {
    simulate(async |world| {
        let node = start(world).await;
        set_chat(&node, true).await;
        let host = host_of(&node, "show");
        let polite = Viewer::join(&node, "polite").await;
        let rude = Viewer::join(&node, "rude").await;
        let restriction =
            |is_out| json!({ "who": rude.identity, "guest": true, "out": is_out, "forMs": 60_000 });

        for other in [&polite.client, &host_of(&node, "other")] {
            let (status, _) = other.put(MUTES_AND_BANS, restriction(false)).refused().await;
            assert!(matches!(status, 401 | 403), "{status}");
        }

        for (is_out, request, error) in
            [(false, send(text("again")), "Muted"), (true, join(), "Banned")]
        {
            host.put(MUTES_AND_BANS, restriction(is_out)).ok().await;
            assert_eq!(rude.socket.refused(request.clone()).await["name"], error);
            pass(59 * SECOND).await;
            assert_eq!(rude.socket.refused(request.clone()).await["name"], error);
            pass(2 * SECOND).await;
            rude.socket.ok(request).await;
        }
    });
}
