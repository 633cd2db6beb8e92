//! Tokens after a removal from a room, and after the end of all sessions.

use std::time::Duration;

use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use super::{announce, sequences::string, texts_of, validate};
use crate::harness::{
    Answer, ChatSocket, Node, SignalSocket, StandIn, host_token, now_ms, pass, sign, simulate,
    until,
};

/// A host's token that does not say when it was issued.
fn undated_host_token(identity: &str) -> String {
    let video = json!({ "room": "hall", "roomJoin": true, "roomAdmin": true });
    sign(json!({ "sub": identity, "video": video }))
}

async fn remove(node: &Node, identity: &str) {
    let participant = json!({ "room": "hall", "identity": identity });
    node.room_admin("hall").twirp("RoomService/RemoveParticipant", participant).ok().await;
}

/// The room token of somebody who comes by a new link.
async fn token_by_link(node: &Node, role: &str) -> String {
    let link = node.room_admin("hall").post("/v1/rooms/hall/invite-links", json!({ "role": role }));
    let bearer = node.anonymous().with_token(&string(&link.ok().await["token"]));
    let knock = json!({ "device": "the secret of a device" });
    let answer = bearer.post("/v1/rooms/hall/knock", knock).ok().await;
    string(&answer["token"])
}

/// Has a host invite the viewer, and reads the invitation of this number in the live chat.
async fn invite(node: &Node, room: &str, host_token: &str, number: usize) -> Value {
    let host = node.anonymous().with_token(host_token);
    host.post(&format!("/v1/rooms/{room}/invitations"), json!({ "identity": "viewer" })).ok().await;

    let data = until("the invitation in the live chat", async || {
        let chat = node.backend().get(&format!("/v1/rooms/{room}/live")).ok().await;
        STANDARD.decode(chat["messages"][number]["content"]["custom"]["data"].as_str()?).ok()
    });
    serde_json::from_slice::<Value>(&data.await).unwrap()["invitation"].take()
}

#[test]
fn a_host_who_rejoined_with_a_refreshed_token_loses_that_and_the_undated_original() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let original = undated_host_token("mallory");
        let first_visit = SignalSocket::join(&node, &original).await;
        let refreshed = first_visit.told("refreshToken", |_| true).await;
        let refreshed = refreshed.as_str().unwrap();
        let _second_visit = SignalSocket::join(&node, refreshed).await;

        remove(&node, "mallory").await;
        for token in [&original, refreshed] {
            let refusal = node.anonymous().with_token(token).get("/v1/rooms/hall/ingress").await;
            assert_eq!(refusal.json["name"], "TokenExpired");
        }
    });
}

#[test]
fn a_removed_host_knows_no_key_that_works_and_loses_an_egress_that_they_added_a_target_to() {
    simulate(async |world| {
        let egress = json!({ "worker": "/bin/true", "private_networks": true });
        let node = world.node(json!({ "egress": egress })).await;
        let token = undated_host_token("mallory");
        let _mallory = SignalSocket::join(&node, &token).await;
        let _ada = SignalSocket::join(&node, &undated_host_token("ada")).await;
        let host = node.anonymous().with_token(&token);
        let back_end = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));

        let [ingresses, egress] = ["ingress", "egress"].map(|it| format!("/v1/rooms/hall/{it}"));
        let others = back_end.post(&ingresses, json!({ "input": "whip" })).ok().await;
        let own = host.post(&ingresses, json!({ "input": "whip" })).ok().await;
        for (made, key) in [(&own, &own["streamKey"]), (&others, &Value::Null)] {
            let shown = host.get(&format!("{ingresses}/{}", string(&made["id"]))).ok().await;
            assert_eq!(shown["streamKey"], *key);
        }
        let listed = host.twirp("Ingress/ListIngress", json!({})).await.text();
        assert!(listed.contains(&string(&own["streamKey"])), "{listed}");
        assert!(!listed.contains(&string(&others["streamKey"])), "{listed}");

        let platform = StandIn::start(|_: &_| Answer::status(404)).await;
        let url = format!("{}/live/key", platform.url().replace("http", "rtmp"));
        back_end.post(&egress, json!({ "identity": "ada", "transcode": false })).ok().await;
        host.patch(&egress, json!({ "targets": [url] })).ok().await;

        remove(&node, "mallory").await;
        assert_eq!(back_end.get(&egress).ok().await["state"], "ended");
        assert_eq!(back_end.get(&ingresses).ok().await["ingresses"], json!([others]));
    });
}

#[test]
fn a_removed_viewer_stays_a_viewer_and_returns_only_by_a_new_invitation() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let host = undated_host_token("ada");
        let _ada = SignalSocket::join(&node, &host).await;
        let pass = sign(json!({ "sub": "viewer", "watches": true, "video": { "room": "hall" } }));
        let viewer = node.anonymous().with_token(&pass);
        let accept = |invitation: &Value| {
            viewer.post("/v1/rooms/hall/invitations/accept", json!({ "invitation": invitation }))
        };

        let first = invite(&node, "hall", &host, 0).await;
        let admission = accept(&first).ok().await;
        let token = admission["token"].as_str().unwrap();
        let _in_call = SignalSocket::join(&node, token).await;
        let second = invite(&node, "hall", &host, 1).await;

        remove(&node, "viewer").await;
        assert_eq!(validate(&node, token).await, 401);
        for invitation in [&first, &second] {
            assert_eq!(accept(invitation).await.json["name"], "TokenExpired");
        }

        let admission = accept(&invite(&node, "hall", &host, 2).await).ok().await;
        assert_eq!(validate(&node, admission["token"].as_str().unwrap()).await, 200);
    });
}

#[test]
fn a_guest_who_is_moved_in_after_a_removal_can_reconnect_until_the_next_removal() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let link = node.room_admin("lobby").post("/v1/rooms/lobby/invite-links", json!({}));
        let guest = node.anonymous().with_token(&string(&link.ok().await["token"]));
        let knock = json!({ "device": "the secret of a device" });
        let answer = guest.post("/v1/rooms/lobby/knock", knock).ok().await;
        let identity = string(&answer["identity"]);
        let video = json!({ "roomAdmin": true, "room": "lobby", "destinationRoom": "hall" });
        let backend = node.anonymous().with_claims(json!({ "sub": "backend", "video": video }));

        let mut removed_tokens: Vec<String> = Vec::new();
        for _ in 0..2 {
            let tab = SignalSocket::join(&node, &string(&answer["token"])).await;
            let request =
                json!({ "room": "lobby", "identity": identity, "destinationRoom": "hall" });
            backend.twirp("RoomService/MoveParticipant", request).ok().await;
            let token = string(&tab.told("roomMoved", |_| true).await["token"]);
            assert_eq!(validate(&node, &token).await, 200);
            for removed in &removed_tokens {
                assert_eq!(validate(&node, removed).await, 401);
            }

            remove(&node, &identity).await;
            assert_eq!(validate(&node, &token).await, 401);
            removed_tokens.push(token);
            // Tokens are dated in whole seconds.
            pass(Duration::from_secs(2)).await;
        }
    });
}

#[test]
fn a_token_from_the_link_of_a_spared_host_ends_when_the_room_closes() {
    const LINKS: &str = "/v1/rooms/hall/invite-links";
    async fn knock(node: &Node, link: &Value) -> String {
        let bearer = node.anonymous().with_token(&string(&link["token"]));
        let knock = json!({ "device": "the secret of a device" });
        let answer = bearer.post("/v1/rooms/hall/knock", knock).ok().await;
        string(&answer["token"])
    }

    simulate(async |world| {
        let node = world.node(json!({})).await;
        let backend = node.room_admin("hall");
        let hosts_link = backend.post(LINKS, json!({ "role": "host" })).ok().await;
        let hosts_token = knock(&node, &hosts_link).await;
        let _tab = SignalSocket::join(&node, &hosts_token).await;
        let host = node.anonymous().with_token(&hosts_token);
        let own_link = host.post(LINKS, json!({})).ok().await;

        backend.delete("/v1/rooms/hall/invite-links/host").ok().await;
        let token = knock(&node, &own_link).await;
        assert_eq!(validate(&node, &token).await, 200);

        backend.twirp("RoomService/DeleteRoom", json!({ "room": "hall" })).ok().await;
        assert_eq!(validate(&node, &token).await, 401);
    });
}

#[test]
fn the_host_of_a_link_revokes_no_tokens_of_the_future() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let token = token_by_link(&node, "host").await;
        let _tab = SignalSocket::join(&node, &token).await;
        let host = node.anonymous().with_token(&token);
        let video = json!({ "room": "hall", "roomJoin": true });
        let issue = || sign(json!({ "sub": "head", "nbf": now_ms() / 1_000, "video": video }));
        let earlier = issue();

        let tomorrow_s = now_ms() / 1_000 + 86_400;
        let removal = json!({ "room": "hall", "identity": "head", "revokeTokenTs": tomorrow_s });
        host.twirp("RoomService/RemoveParticipant", removal).ok().await;
        pass(Duration::from_secs(2)).await;

        assert_eq!(validate(&node, &earlier).await, 401);
        assert_eq!(validate(&node, &issue()).await, 200);
    });
}

#[test]
fn the_guest_of_an_earlier_meeting_gets_nothing_of_a_guarded_one_before_joining_it() {
    for (guard, verdict) in [("waitingRoom", "waiting"), ("locked", "locked")] {
        simulate(async move |world| {
            let node = world.node(json!({})).await;
            let backend = node.room_admin("hall");
            let token = token_by_link(&node, "guest").await;
            let guest = node.anonymous().with_token(&token);
            let _earlier_visit = SignalSocket::join(&node, &token).await;
            backend.twirp("RoomService/DeleteRoom", json!({ "room": "hall" })).ok().await;
            pass(Duration::from_secs(3)).await;

            let _host = SignalSocket::join(&node, &undated_host_token("ada")).await;
            let chat = ChatSocket::connect(&guest, "browser").await;
            backend.patch("/v1/rooms/hall/admission", json!({ guard: true })).ok().await;
            chat.refused(json!({ "liveJoin": { "room": "hall" } })).await;
            for route in ["notes", "board", "breakouts", "audience"] {
                let refusal = guest.get(&format!("/v1/rooms/hall/{route}")).await;
                assert_eq!(refusal.json["name"], "AwaitingAdmission", "{route}");
            }
            assert_eq!(validate(&node, &token).await, 403);

            let answer = guest.post("/v1/rooms/hall/knock", json!({})).ok().await;
            assert_eq!(answer["state"], verdict);
            let visitor = format!("/v1/rooms/hall/visitors/{}", string(&answer["identity"]));
            backend.patch(&visitor, json!({ "admitted": true })).ok().await;
            let visit = SignalSocket::join(&node, &token).await;
            guest.get("/v1/rooms/hall/audience").ok().await;

            // As in a reload.
            visit.leave("CLIENT_INITIATED").await;
            pass(Duration::from_secs(1)).await;
            guest.get("/v1/rooms/hall/audience").ok().await;
        });
    }
}

#[test]
fn a_guest_who_was_let_back_in_gets_nothing_of_a_meeting_that_follows_at_once() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let backend = node.room_admin("hall");
        let first = token_by_link(&node, "guest").await;
        let _visit = SignalSocket::join(&node, &first).await;
        let knock = node.anonymous().with_token(&first).post("/v1/rooms/hall/knock", json!({}));
        let visitor = format!("/v1/rooms/hall/visitors/{}", string(&knock.ok().await["identity"]));
        for admitted in [false, true] {
            backend.patch(&visitor, json!({ "admitted": admitted })).ok().await;
            pass(Duration::from_secs(2)).await;
        }
        let guest = node.anonymous().with_token(&token_by_link(&node, "guest").await);

        backend.twirp("RoomService/DeleteRoom", json!({ "room": "hall" })).ok().await;
        pass(Duration::from_secs(3)).await;
        let _host = SignalSocket::join(&node, &undated_host_token("ada")).await;
        backend.patch("/v1/rooms/hall/admission", json!({ "waitingRoom": true })).ok().await;

        assert_eq!(guest.get("/v1/rooms/hall/notes").await.json["name"], "AwaitingAdmission");
    });
}

/// Writes in the chat of the hall, with time for every node to follow before and after.
async fn write_in_hall(node: &Node, words: &str) {
    pass(Duration::from_secs(1)).await;
    announce(node, "hall", words).await;
    pass(Duration::from_secs(1)).await;
}

#[test]
fn a_guest_reads_only_while_in_the_call_and_gets_what_was_missed_on_entering() {
    simulate(async |world| {
        let [node, other, _] = world.cluster(json!({})).await;
        let _host = SignalSocket::join(&node, &undated_host_token("ada")).await;
        let token = token_by_link(&node, "guest").await;
        let guest = other.anonymous().with_token(&token);
        let join = json!({ "liveJoin": { "room": "hall" } });
        write_in_hall(&node, "before").await;

        let chat = ChatSocket::connect(&guest, "browser").await;
        assert_eq!(chat.ok(join).await["state"]["messages"], Value::Null);
        let visit = SignalSocket::join(&node, &token).await;
        write_in_hall(&node, "during").await;
        guest.get("/v1/rooms/hall/notes").ok().await;

        visit.leave("CLIENT_INITIATED").await;
        write_in_hall(&node, "after").await;
        assert_eq!(texts_of(&chat.pushes("live")), ["before", "during"]);
        let gifts = chat.refused(json!({ "liveGiftsGet": { "room": "hall" } })).await;
        assert_eq!(gifts["name"], "ParticipantNotFound");
        for route in ["notes", "board"] {
            let refusal = guest.get(&format!("/v1/rooms/hall/{route}")).await;
            assert_eq!(refusal.json["name"], "ParticipantNotFound", "{route}");
        }

        // Neither a new knock nor an account helps.
        let [eve] = node.enroll(["eve"]).await;
        let account = ChatSocket::connect(&eve, "phone").await;
        let fresh = token_by_link(&node, "guest").await;
        let joined = account.ok(json!({ "liveJoin": { "room": "hall", "token": fresh } })).await;
        assert_eq!(joined["state"]["messages"], Value::Null);

        let _return = SignalSocket::join(&node, &token).await;
        write_in_hall(&node, "again").await;
        assert_eq!(texts_of(&chat.pushes("live")), ["before", "during", "after", "again"]);
    });
}

#[test]
fn an_invited_viewer_with_a_pass_of_the_back_end_reads_nothing_of_the_next_meeting() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let host = undated_host_token("ada");
        let _ada = SignalSocket::join(&node, &host).await;
        let claims = json!({ "sub": "viewer", "watches": true, "video": { "room": "hall" } });
        let viewer = node.anonymous().with_token(&sign(claims));
        let acceptance = json!({ "invitation": invite(&node, "hall", &host, 0).await });
        let admission = viewer.post("/v1/rooms/hall/invitations/accept", acceptance).ok().await;
        let invited = node.anonymous().with_token(&string(&admission["token"]));

        let backend = node.room_admin("hall");
        backend.twirp("RoomService/DeleteRoom", json!({ "room": "hall" })).ok().await;
        pass(Duration::from_secs(3)).await;
        let _next_meeting = SignalSocket::join(&node, &host).await;
        write_in_hall(&node, "earlier").await;

        let chat = ChatSocket::connect(&invited, "page").await;
        let joined = chat.ok(json!({ "liveJoin": { "room": "hall" } })).await;
        write_in_hall(&node, "later").await;
        assert_eq!(joined["state"]["messages"], Value::Null);
        assert!(chat.pushes("live").is_empty());
        assert_eq!(invited.get("/v1/rooms/hall/notes").await.json["name"], "ParticipantNotFound");
    });
}

#[test]
fn the_viewers_of_a_call_lose_its_chat_while_its_stream_is_banned() {
    simulate(async |world| {
        let node = world.node(json!({ "live": { "play": { "open": true } } })).await;
        let _ada = SignalSocket::join(&node, &undated_host_token("ada")).await;
        let backend = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        let spec = json!({ "identity": "ada", "transcode": false });
        let egress = backend.post("/v1/rooms/hall/egress", spec).ok().await;
        let stream = string(&egress["stream"]);
        let [passes, ban] = ["pass", "ban"].map(|route| format!("/v1/streams/{stream}/{route}"));
        let issued = node.anonymous().post(&passes, json!({})).ok().await;
        let viewer = node.anonymous().with_token(&string(&issued["token"]));
        let join = json!({ "liveJoin": { "room": "hall" } });
        let chat = ChatSocket::connect(&viewer, "page").await;
        chat.ok(join.clone()).await;

        backend.put(&ban, json!({})).ok().await;
        assert_eq!(chat.closed().await, 4401);
        assert_eq!(viewer.post(&passes, json!({})).await.json["name"], "StreamDenied");
        let chat = ChatSocket::connect(&viewer, "page").await;
        assert_eq!(chat.refused(join.clone()).await["name"], "StreamDenied");

        backend.delete(&ban).ok().await;
        chat.ok(join).await;
    });
}

#[test]
fn an_invited_viewer_cannot_return_to_the_breakout_room_that_they_were_moved_out_of() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let backend = node.room_admin("hall");
        let _ada = SignalSocket::join(&node, &undated_host_token("ada")).await;
        let opened = backend.put("/v1/rooms/hall/breakouts", json!({ "titles": ["a"] })).ok().await;
        let room = string(&opened["rooms"][0]["room"]);
        let host = host_token(&room, "bob");
        let _bob = SignalSocket::join(&node, &host).await;

        let pass = sign(json!({ "sub": "viewer", "watches": true, "video": { "room": room } }));
        let viewer = node.anonymous().with_token(&pass);
        let invitation = invite(&node, &room, &host, 0).await;
        let path = format!("/v1/rooms/{room}/invitations/accept");
        let accept = || viewer.post(&path, json!({ "invitation": invitation }));
        let first = string(&accept().ok().await["token"]);
        let visit = SignalSocket::join(&node, &first).await;

        let back = json!({ "room": "hall" });
        backend.put("/v1/rooms/hall/breakouts/participants/viewer", back).ok().await;
        let moved = string(&visit.told("roomMoved", |_| true).await["token"]);
        let second = string(&accept().ok().await["token"]);
        assert_eq!(validate(&node, &moved).await, 200);
        for token in [first, second] {
            assert_eq!(validate(&node, &token).await, 401);
        }
    });
}

#[test]
fn revoking_all_tokens_ends_those_that_the_back_end_signed_and_their_sockets() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["rita"]).await;
        let earlier_s = now_ms() / 1_000 - 9;
        let ritas = ["iat", "nbf"].map(|date| {
            node.anonymous().with_claims(json!({ "sub": "rita", "im": true, date: earlier_s }))
        });
        let phone = ChatSocket::connect(&ritas[0], "phone").await;
        let undated = sign(json!({ "sub": "rita", "im": true }));
        let undated = node.anonymous().with_token(&undated);
        undated.get("/v1/conversations").ok().await;

        node.backend().delete("/v1/sessions?as=rita").ok().await;
        assert_eq!(phone.closed().await, 4401);
        for rita in &ritas {
            assert_eq!(rita.get("/v1/conversations").await.json["name"], "SessionEnded");
        }
        let refusal = undated.get("/v1/conversations").await;
        assert_eq!((refusal.status, &refusal.json["name"]), (401, &json!("SessionEnded")));
        assert!(refusal.text().contains("needs the claim iat"), "{refusal:?}");

        let fresh = json!({ "sub": "rita", "im": true, "iat": now_ms() / 1_000, "nbf": earlier_s });
        node.anonymous().with_claims(fresh).get("/v1/conversations").ok().await;
    });
}
