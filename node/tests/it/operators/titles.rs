//! The titles that operators see in place of ids.

use serde_json::{Value, json};

use super::{add_operator, installer, read_audit_log, sign_in};
use crate::harness::{SECOND, SignalSocket, claims_of, pass, simulate};

#[test]
fn the_console_and_the_audit_log_have_the_present_titles_of_rooms_groups_and_people() {
    simulate(async |world| {
        let node = world.node(json!({ "meetings": { "owners": "all" } })).await;
        let [ada] = node.enroll(["ada"]).await;
        let group = json!({ "id": "class-7b", "name": "Class 7b" });
        ada.post("/v1/groups", group).ok().await;
        let owned = ada.post("/v1/owned-rooms", json!({ "title": "Maths" })).ok().await;
        let room = owned["room"].as_str().unwrap();
        let own_path = format!("/v1/owned-rooms/{room}");

        let host = ada.post(&format!("{own_path}/token"), Value::Null).ok().await;
        let _host = SignalSocket::join(&node, host["token"].as_str().unwrap()).await;
        let admin = node.room_admin(room);
        let open = json!({ "waitingRoom": false });
        admin.patch(&format!("/v1/rooms/{room}/admission"), open).ok().await;
        let code = json!({ "code": owned["code"] });
        let link = node.anonymous().post("/v1/short-links/open", code).ok().await;
        let bearer = node.anonymous().with_token(link["token"].as_str().unwrap());
        let knock = json!({ "name": "Bob", "device": "the secret of a phone" });
        let entry = bearer.post(&format!("/v1/rooms/{room}/knock"), knock).ok().await;
        let token = entry["token"].as_str().unwrap();
        let guest = claims_of(token)["sub"].as_str().unwrap().to_owned();
        let _guest = SignalSocket::join(&node, token).await;
        let removal = json!({ "room": room, "identity": guest });
        admin.twirp("RoomService/RemoveParticipant", removal).ok().await;
        pass(SECOND).await;

        add_operator(&node, "it", "viewer").await;
        let viewer = sign_in(&node, "it").await;
        let path = format!("/v1/titles?room={room}&room=hall&group=class-7b&person={guest}");
        let expected = json!([
            { "kind": "room", "id": room, "title": "Maths" },
            { "kind": "group", "id": "class-7b", "title": "Class 7b" },
            { "kind": "person", "id": guest, "title": "Bob" },
        ]);
        assert_eq!(viewer.get(&path).ok().await["titles"], expected);
        let groups = viewer.get("/v1/titles?groupsOf=ada&groupsOf=nobody").ok().await;
        let of_ada = json!([{ "kind": "groupsOf", "id": "ada", "title": "Class 7b" }]);
        assert_eq!(groups["titles"], of_ada);
        assert_eq!(ada.get(&path).await.status, 403);
        let too_many = format!("/v1/titles?{}", "room=hall&".repeat(201));
        assert_eq!(installer(&node).get(&too_many).await.status, 400);

        ada.patch(&own_path, json!({ "title": "Algebra" })).ok().await;
        assert_eq!(read_audit_log(&node, "text=maths").await, Vec::<Value>::new());
        let found = read_audit_log(&node, "text=algebra").await;
        assert_eq!(found[0]["action"], "RoomService/RemoveParticipant");
        assert_eq!(found[0]["titles"], json!({ room: "Algebra", guest: "Bob" }));
    });
}
