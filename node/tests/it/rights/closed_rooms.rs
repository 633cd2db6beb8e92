//! What a room leaves behind when it closes, and what a token opens after its expiry.

use std::time::Duration;

use futures_util::future::{join, join_all};
use serde_json::{Value, json};

use super::{announce, sequences::string, texts_of};
use crate::harness::{
    ChatSocket, Client, Node, SECOND, SignalSocket, host_token, join_claims, now_ms, pass, sign,
    simulate, text,
};

/// Longer than a socket goes without a ping.
const PING: Duration = Duration::from_secs(35);

fn live_join(token: &str) -> Value {
    json!({ "liveJoin": { "room": "hall", "token": token } })
}

async fn delete_room(node: &Node) -> u16 {
    let hall = json!({ "room": "hall" });
    node.room_admin("hall").twirp("RoomService/DeleteRoom", hall).await.status
}

async fn turn_on_waiting_room(node: &Node) {
    let admission = json!({ "waitingRoom": true });
    node.room_admin("hall").patch("/v1/rooms/hall/admission", admission).ok().await;
}

async fn guests_link(node: &Node) -> Client {
    let link =
        node.room_admin("hall").post("/v1/rooms/hall/invite-links", json!({ "role": "guest" }));
    node.anonymous().with_token(&string(&link.ok().await["token"]))
}

async fn knock(link: &Client) -> Value {
    link.post("/v1/rooms/hall/knock", json!({ "device": "the secret of a device" })).ok().await
}

/// The texts that a socket has got, in the answers to its joins and in pushes.
fn all_texts(socket: &ChatSocket, joined: &[Value]) -> Vec<String> {
    let states = joined.iter().map(|joined| joined["state"].clone());
    let batches: Vec<Value> = states.chain(socket.pushes("live")).collect();
    texts_of(&batches).into_iter().map(String::from).collect()
}

#[test]
fn nobody_gets_the_chat_of_a_call_while_its_room_closes() {
    simulate(async |world| {
        let nodes = world.cluster(json!({})).await;
        let [eve] = nodes[0].enroll(["eve"]).await;
        let host = host_token("hall", "ada");
        let _call = SignalSocket::join(&nodes[0], &host).await;
        let mut outsiders = Vec::new();
        let mut hosts = Vec::new();
        for node in &nodes {
            let chat = ChatSocket::connect(&node.anonymous().with_token(&host), "page").await;
            chat.ok(live_join("")).await;
            hosts.push(chat);
            outsiders.push(ChatSocket::connect(&eve.at(node), &node.id().0.to_string()).await);
        }
        announce(&nodes[0], "hall", "private").await;
        pass(SECOND).await;

        // Without a pause, so that no time passes and the requests fall between the log's entries.
        let keep_asking = async |socket: &ChatSocket| {
            let mut joined = Vec::new();
            for _ in 0..20 {
                joined.extend(socket.ask(live_join("")).await.ok());
            }
            joined
        };
        let (status, joined) =
            join(delete_room(&nodes[0]), join_all(outsiders.iter().map(keep_asking))).await;
        assert_eq!(status, 200);

        for (socket, mut joined) in outsiders.iter().zip(joined) {
            pass(SECOND).await;
            joined.push(socket.ok(live_join("")).await);
            assert_eq!(all_texts(socket, &joined), [""; 0]);
        }
    });
}

#[test]
fn a_guest_who_enters_the_next_meeting_at_once_gets_nothing_of_the_last() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _call = SignalSocket::join(&node, &host_token("hall", "ada")).await;
        let token = string(&knock(&guests_link(&node).await).await["token"]);
        let guest = node.anonymous().with_token(&token);
        let early = ChatSocket::connect(&guest, "early").await;
        let late = ChatSocket::connect(&guest, "late").await;
        early.ok(live_join("")).await;
        announce(&node, "hall", "private").await;
        pass(SECOND).await;

        assert_eq!(delete_room(&node).await, 200);
        let (_next, joined) = join(SignalSocket::join(&node, &token), late.ok(live_join(""))).await;
        announce(&node, "hall", "welcome").await;
        pass(SECOND).await;
        assert_eq!(all_texts(&early, &[]), [""; 0]);
        assert_eq!(all_texts(&late, &[joined]), ["welcome"]);
    });
}

#[test]
fn a_waiting_room_guards_the_chat_between_meetings() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [eve] = node.enroll(["eve"]).await;
        let socket = ChatSocket::connect(&eve, "phone").await;
        socket.ok(live_join("")).await;
        turn_on_waiting_room(&node).await;

        assert_eq!(socket.push("liveEnded", |_| true).await["removed"], true);
        assert_eq!(socket.refused(live_join("")).await["name"], "GrantMissing");
        let join = live_join(&host_token("hall", "eve"));
        socket.ok(join.clone()).await;
        announce(&node, "hall", "private").await;
        pass(SECOND).await;

        assert_eq!(delete_room(&node).await, 200);
        assert_eq!(socket.ok(join).await["state"]["messages"], Value::Null);
    });
}

#[test]
fn what_was_written_between_meetings_ends_when_the_waiting_room_is_turned_off() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, eve] = node.enroll(["ada", "eve"]).await;
        turn_on_waiting_room(&node).await;
        let host = ChatSocket::connect(&ada, "phone").await;
        host.ok(live_join(&host_token("hall", "ada"))).await;
        announce(&node, "hall", "private").await;
        pass(SECOND).await;
        assert_eq!(all_texts(&host, &[]), ["private"]);

        let admission = json!({ "waitingRoom": false });
        node.room_admin("hall").patch("/v1/rooms/hall/admission", admission).ok().await;
        let stranger = ChatSocket::connect(&eve, "phone").await;
        let joined = stranger.ok(live_join("")).await;
        pass(SECOND).await;
        assert_eq!(all_texts(&stranger, &[joined]), [""; 0]);
    });
}

#[test]
fn deleting_a_room_that_has_closed_by_itself_ends_its_meeting() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        turn_on_waiting_room(&node).await;
        let link = guests_link(&node).await;
        let host = SignalSocket::join(&node, &host_token("hall", "ada")).await;
        let visitor =
            format!("/v1/rooms/hall/visitors/{}", string(&knock(&link).await["identity"]));
        node.room_admin("hall").patch(&visitor, json!({ "admitted": true })).ok().await;
        let token = string(&knock(&link).await["token"]);
        let guest = SignalSocket::join(&node, &token).await;

        guest.leave("CLIENT_INITIATED").await;
        host.leave("CLIENT_INITIATED").await;
        pass(60 * SECOND).await;
        assert_eq!(knock(&link).await["state"], "admitted");
        assert_eq!([delete_room(&node).await, delete_room(&node).await], [200, 404]);

        let _next = SignalSocket::join(&node, &host_token("hall", "ada")).await;
        assert_eq!(knock(&link).await["state"], "waiting");
        assert_eq!(SignalSocket::refused(&node, &token).await.status, 403);
    });
}

#[test]
fn an_expired_room_token_keeps_an_account_in_the_chat_only_during_its_visit() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _host = SignalSocket::join(&node, &host_token("hall", "ada")).await;
        let [ann] = node.enroll(["ann"]).await;
        let mut claims = join_claims("hall", "ann");
        claims["exp"] = (now_ms() / 1_000 + 8).into();
        let token = sign(claims);
        let socket = ChatSocket::connect(&ann, "phone").await;
        socket.ok(live_join(&token)).await;
        let visit = SignalSocket::join(&node, &token).await;

        pass(8 * SECOND + PING).await;
        announce(&node, "hall", "during").await;
        pass(SECOND).await;
        visit.leave("CLIENT_INITIATED").await;
        pass(PING).await;
        announce(&node, "hall", "after").await;
        pass(SECOND).await;

        assert_eq!(all_texts(&socket, &[]), ["during"]);
        assert_eq!(socket.pushes("liveEnded").len(), 1);
    });
}

#[test]
fn a_renewal_sets_the_rights_of_a_guest_along_with_its_lifetime() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _host = SignalSocket::join(&node, &host_token("hall", "ada")).await;
        let mut claims = join_claims("hall", "ann");
        claims["exp"] = (now_ms() / 1_000 + 8).into();
        let ann = node.anonymous().with_token(&sign(claims.clone()));
        let viewer = ChatSocket::connect(&ann, "one").await;
        let muted = ChatSocket::connect(&ann, "other").await;
        let renew = |claims: Value| json!({ "renew": { "token": sign(claims) } });
        let send = json!({ "liveSend": { "room": "hall", "content": text("hello") } });
        viewer.ok(live_join("")).await;
        muted.ok(live_join("")).await;

        // The call is not on air.
        viewer
            .refused(renew(json!({ "sub": "ann", "watches": true, "video": { "room": "hall" } })))
            .await;
        claims["exp"] = (now_ms() / 1_000 + 600).into();
        claims["video"]["canPublishData"] = false.into();
        muted.ok(renew(claims)).await;
        assert_eq!(muted.refused(send).await["name"], "GrantMissing");

        pass(PING).await;
        announce(&node, "hall", "later").await;
        pass(SECOND).await;
        assert_eq!(viewer.close_code(), Some(4401));
        assert_eq!(all_texts(&muted, &[]), ["later"]);
    });
}

#[test]
fn a_guest_who_renews_with_a_pass_leaves_with_the_audience() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _host = SignalSocket::join(&node, &host_token("hall", "ada")).await;
        let recorder = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        let on_air = json!({ "onAir": true, "identity": "ada", "transcode": false });
        recorder.post("/v1/rooms/hall/egress", on_air).ok().await;
        let ann = node.anonymous().with_claims(join_claims("hall", "ann"));
        let socket = ChatSocket::connect(&ann, "page").await;
        socket.ok(live_join("")).await;

        let token = sign(json!({ "sub": "ann", "watches": true, "video": { "room": "hall" } }));
        socket.ok(json!({ "renew": { "token": token } })).await;
        pass(SECOND).await;
        announce(&node, "hall", "on air").await;
        pass(SECOND).await;
        recorder.delete("/v1/rooms/hall/egress").ok().await;
        pass(SECOND).await;
        announce(&node, "hall", "private").await;
        pass(SECOND).await;
        assert_eq!(all_texts(&socket, &[]), ["on air"]);
    });
}

#[test]
fn a_listener_whom_a_host_has_let_write_may_still_write_after_a_renewal() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let mut claims = join_claims("hall", "ann");
        claims["video"]["canPublishData"] = false.into();
        let token = sign(claims);
        let _visit = SignalSocket::join(&node, &token).await;
        let socket = ChatSocket::connect(&node.anonymous().with_token(&token), "page").await;
        socket.ok(live_join("")).await;

        let permission = json!({ "canSubscribe": true, "canPublishData": true });
        let update = json!({ "room": "hall", "identity": "ann", "permission": permission });
        node.room_admin("hall").twirp("RoomService/UpdateParticipant", update).ok().await;
        socket.ok(json!({ "renew": { "token": token } })).await;
        socket.ok(json!({ "liveSend": { "room": "hall", "content": text("hello") } })).await;
    });
}

#[test]
fn an_account_with_a_viewers_pass_is_muted_with_it_and_leaves_when_it_expires() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let details = json!({ "title": "Show", "chat": true });
        node.anonymous()
            .with_claims(json!({ "sub": "backend", "video": { "roomRecord": true } }))
            .put("/v1/streams/show/details", details)
            .ok()
            .await;
        let [ann] = node.enroll(["ann"]).await;
        let room = "stoa.stream.show";
        let exp = now_ms() / 1_000 + 2 * PING.as_secs();
        let token =
            sign(json!({ "sub": "ann", "exp": exp, "watches": true, "video": { "room": room } }));
        let socket = ChatSocket::connect(&ann, "phone").await;
        socket.ok(json!({ "liveJoin": { "room": room, "token": token } })).await;

        let mute = json!({ "who": "ann", "guest": true, "forMs": 60_000 });
        node.backend().put(&format!("/v1/rooms/{room}/live/mutes-and-bans"), mute).ok().await;
        let send = json!({ "liveSend": { "room": room, "content": text("hello") } });
        assert_eq!(socket.refused(send).await["name"], "Muted");

        // The chat of a stream outlasts a visit to the room of its name.
        let _visit = SignalSocket::join(&node, &host_token(room, "ada")).await;
        node.room_admin(room).twirp("RoomService/DeleteRoom", json!({ "room": room })).ok().await;
        pass(PING).await;
        assert!(socket.pushes("liveEnded").is_empty());
        pass(2 * PING).await;
        assert_eq!(socket.pushes("liveEnded").len(), 1);
    });
}
