//! Invite links, and what hosts decide about their bearers.

use serde_json::{Value, json};

use super::{HALL, LinkBearer, manage, present, refusal, string};
use crate::harness::{Node, SECOND, SignalSocket, claims_of, join_token, pass, simulate, until};

async fn decide(node: &Node, identity: &Value, decision: Value) {
    manage(node, "PATCH", &format!("visitors/{}", string(identity)), decision).await;
}

async fn may_speak(node: &Node, identity: &Value) -> bool {
    let who = json!({ "room": HALL, "identity": identity });
    let participant = node.room_admin(HALL).twirp("RoomService/GetParticipant", who).ok().await;
    let sources = participant["permission"]["canPublishSources"].as_array();
    sources.is_none_or(|sources| sources.contains(&json!("MICROPHONE")))
}

#[test]
fn a_link_expires_on_the_second() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let brief = json!({ "role": "host", "validFor": 120 });
        let link = manage(&node, "POST", "invite-links", brief).await;
        let teacher = LinkBearer { link: string(&link["token"]).to_owned(), name: "teacher" };

        pass(119 * SECOND).await;
        assert_eq!(teacher.knock(&node).await["state"], "admitted");
        pass(SECOND).await;
        let refusal = teacher.request(&node, false).await;
        assert!(string(&refusal.json["detail"]).contains("expired"), "{refusal:?}");
    });
}

#[test]
fn a_host_who_is_not_in_the_call_cannot_prolong_their_link() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let brief = json!({ "role": "host", "validFor": 120 });
        let link = manage(&node, "POST", "invite-links", brief).await;
        let teacher = LinkBearer { link: string(&link["token"]).to_owned(), name: "teacher" };
        let host = node.anonymous().with_token(string(&teacher.knock(&node).await["token"]));

        let next = host.post("/v1/rooms/hall/invite-links", json!({ "role": "host" })).ok().await;
        assert_eq!(next["expiresAt"], link["expiresAt"]);
    });
}

#[test]
fn a_host_of_a_link_can_neither_hide_nor_get_a_new_name_past_a_permission() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let link = manage(&node, "POST", "invite-links", json!({ "role": "host" })).await;
        let bearer = node.anonymous().with_token(string(&link["token"]));
        let knock = async |name: &str| {
            let knock = json!({ "name": name, "device": "the secret of one device" });
            bearer.post("/v1/rooms/hall/knock", knock).ok().await
        };
        let admitted = knock("Bob").await;
        let _visit = SignalSocket::join(&node, string(&admitted["token"])).await;

        let host = node.anonymous().with_token(string(&admitted["token"]));
        for (hidden, status) in [(true, 401), (false, 200)] {
            let permission = json!({ "canSubscribe": true, "hidden": hidden });
            let update = json!({ "room": "hall", "identity": admitted["identity"], "permission": permission });
            assert_eq!(host.twirp("RoomService/UpdateParticipant", update).await.status, status);
        }
        let name_at_knock =
            async || claims_of(string(&knock("Rude words").await["token"]))["name"].take();
        assert_eq!(name_at_knock().await, "Bob");

        let rename = json!({ "room": "hall", "identity": admitted["identity"], "name": "Guest" });
        node.room_admin("hall").twirp("RoomService/UpdateParticipant", rename).ok().await;
        assert_eq!(name_at_knock().await, "Guest");
        let again = SignalSocket::join(&node, string(&admitted["token"])).await;
        assert_eq!(again.participant()["name"], "Guest");
    });
}

#[test]
fn a_token_ends_with_the_expiry_of_its_link_unless_its_holder_has_joined() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let link = manage(&node, "POST", "invite-links", json!({ "validFor": 5 })).await;
        let bearer = |name| LinkBearer { link: string(&link["token"]).to_owned(), name };
        let used = bearer("pupil-1").knock(&node).await;
        let unused = bearer("pupil-2").knock(&node).await;
        // Visits count only while the room is open.
        let _stays = bearer("pupil-3").enter(&node).await;
        SignalSocket::join(&node, string(&used["token"])).await.leave("CLIENT_INITIATED").await;

        pass(70 * SECOND).await;
        assert_eq!(refusal(&node, string(&unused["token"])).await, "TokenExpired");
        SignalSocket::join(&node, string(&used["token"])).await;
    });
}

#[test]
fn a_mute_outlasts_a_new_token_from_the_same_link() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [pupil] = LinkBearer::invite(&node, "guest", ["pupil-1"]).await;
        let first_visit = pupil.enter(&node).await;
        let identity = &first_visit.participant()["identity"];

        decide(&node, identity, json!({ "muted": true })).await;
        assert!(!may_speak(&node, identity).await);
        let _second_visit = pupil.enter(&node).await;
        assert!(!may_speak(&node, identity).await);

        decide(&node, identity, json!({ "muted": false })).await;
        assert!(may_speak(&node, identity).await);
    });
}

#[test]
fn a_removal_outlasts_a_new_token_from_the_same_link_until_a_host_admits_again() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [pupil] = LinkBearer::invite(&node, "guest", ["pupil-1"]).await;
        let earlier = pupil.knock(&node).await;
        let identity = &earlier["identity"];
        let visit = pupil.enter(&node).await;

        decide(&node, identity, json!({ "admitted": false })).await;
        visit.told("leave", |_| true).await;
        assert_eq!(pupil.knock(&node).await, json!({ "state": "removed", "identity": identity }));
        assert_eq!(refusal(&node, string(&earlier["token"])).await, "TokenExpired");

        decide(&node, identity, json!({ "admitted": true })).await;
        pupil.enter(&node).await;
    });
}

/// The server API only revokes tokens, and the link would give a new one.
#[test]
fn a_link_does_not_undo_a_removal_by_the_server_api() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [pupil] = LinkBearer::invite(&node, "guest", ["pupil-1"]).await;
        let visit = pupil.enter(&node).await;

        let who = json!({ "room": HALL, "identity": visit.participant()["identity"] });
        node.room_admin(HALL).twirp("RoomService/RemoveParticipant", who).ok().await;
        assert_eq!(pupil.knock(&node).await["state"], "removed");
    });
}

#[test]
fn an_admission_holds_on_every_node_and_after_the_loss_of_the_one_that_gave_it() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        manage(&first, "PATCH", "admission", json!({ "waitingRoom": true })).await;
        let [admitted, waiting] =
            LinkBearer::invite(&second, "guest", ["pupil-1", "pupil-2"]).await;

        let answer = admitted.knock(&third).await;
        assert_eq!(answer, json!({ "state": "waiting", "identity": answer["identity"] }));
        assert_eq!(waiting.knock(&first).await["state"], "waiting");
        decide(&first, &answer["identity"], json!({ "admitted": true })).await;
        let ticket = admitted.knock(&second).await["token"].take();
        let _lost_visit = SignalSocket::join(&first, string(&ticket)).await;

        first.cut_off(true);
        until("pupil-1 to be out of the room", async || {
            present(&second, HALL, "name").await.is_empty().then_some(())
        })
        .await;
        let _visit = SignalSocket::join(&third, string(&ticket)).await;
        assert_eq!(waiting.knock(&second).await["state"], "waiting");

        waiting.request(&third, true).ok().await;
        let admission = manage(&second, "GET", "admission", Value::Null).await;
        assert_eq!(admission, json!({ "waitingRoom": true }));
        first.cut_off(false);
    });
}

#[test]
fn a_linked_guest_who_is_put_out_is_gone_and_no_link_brings_them_back() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _teacher = SignalSocket::join(&node, &join_token(HALL, "teacher")).await;
        let _speaker = SignalSocket::join(&node, &join_token("annex", "speaker")).await;
        let back_end = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        let link = json!({ "identity": "teacher", "peerRoom": "annex", "peerIdentity": "speaker" });
        back_end.post("/v1/rooms/hall/links", link.clone()).ok().await;

        let mute = json!({ "muted": true });
        let muted = node.room_admin(HALL).request("PATCH", "/v1/rooms/hall/visitors/speaker", mute);
        assert!(muted.await.text().contains("ParticipantForwarded"));

        decide(&node, &json!("speaker"), json!({ "admitted": false })).await;
        pass(5 * SECOND).await;
        assert_eq!(present(&node, HALL, "identity").await, ["teacher"]);
        assert_eq!(present(&node, "annex", "identity").await, ["speaker"]);
        assert_eq!(back_end.post("/v1/rooms/hall/links", link).await.status, 403);
    });
}

#[test]
fn a_host_whose_link_was_revoked_makes_links_only_in_the_call() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [tutor] = LinkBearer::invite(&node, "host", ["tutor"]).await;
        let token = tutor.knock(&node).await["token"].take();
        let visit = SignalSocket::join(&node, string(&token)).await;
        manage(&node, "DELETE", "invite-links/host", Value::Null).await;

        let host = node.anonymous().with_token(string(&token));
        let make_link = || host.post("/v1/rooms/hall/invite-links", json!({ "role": "host" }));
        assert_eq!(make_link().await.status, 200);
        visit.leave("CLIENT_INITIATED").await;
        assert_eq!(make_link().await.status, 401);
    });
}

#[test]
fn a_guest_who_was_moved_away_and_back_still_ends_with_the_link() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _nurse = SignalSocket::join(&node, &join_token(HALL, "nurse")).await;
        let _doctor = SignalSocket::join(&node, &join_token("annex", "doctor")).await;
        let [patient] = LinkBearer::invite(&node, "guest", ["patient"]).await;
        let visit = patient.enter(&node).await;

        for (from, to) in [(HALL, "annex"), ("annex", HALL)] {
            let video = json!({ "roomAdmin": true, "room": from, "destinationRoom": to });
            let identity = visit.participant()["identity"].take();
            let whereto = json!({ "room": from, "identity": identity, "destinationRoom": to });
            let back_end = node.anonymous().with_claims(json!({ "video": video }));
            back_end.twirp("RoomService/MoveParticipant", whereto).ok().await;
        }
        let back = visit.told("roomMoved", |moved| moved["room"]["name"] == HALL).await;
        visit.leave("CLIENT_INITIATED").await;

        let bearer = node.anonymous().with_token(string(&back["token"]));
        assert_eq!(bearer.get("/v1/rooms/hall/audience").await.status, 200);
        manage(&node, "DELETE", "invite-links/guest", Value::Null).await;
        assert_eq!(bearer.get("/v1/rooms/hall/audience").await.status, 401);
    });
}
