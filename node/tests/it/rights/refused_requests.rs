//! What refused requests cost the replicated log.

use std::fs;

use futures_util::future::join_all;
use serde_json::{Value, json};

use crate::harness::{ChatSocket, Node, SignalSocket, join_token, simulate, text};

/// How often a text is in the node's write-ahead log.
fn times_in_log(node: &Node, words: &str) -> usize {
    let files = fs::read_dir(node.data().join("cluster/log")).unwrap();
    let contents = files.map(|file| fs::read(file.unwrap().path()).unwrap());
    contents.map(|bytes| String::from_utf8_lossy(&bytes).matches(words).count()).sum()
}

fn padded(words: &str, bytes: usize) -> String {
    words.to_owned() + &"x".repeat(bytes - words.len())
}

#[test]
fn requests_that_are_too_large_or_carry_a_made_up_refresh_token_do_not_enter_the_log() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let admin = node.room_admin("hall");
        let listener = SignalSocket::join(&node, &join_token("hall", "listener")).await;
        let large = padded("refused-large", 600_000);
        let send = |words: &str| {
            ada.post("/v1/messages", json!({ "user": "bob", "content": text(words) }))
        };

        for request in [
            send(&large),
            admin.put("/v1/rooms/hall/notes/agenda", json!({ "text": large })),
            admin.twirp(
                "RoomService/UpdateRoomMetadata",
                json!({ "room": "hall", "metadata": large }),
            ),
        ] {
            assert_eq!(request.await.status, 400);
        }

        listener.say(json!({ "updateMetadata": { "requestId": 1, "metadata": large[..100_000] } }));
        let response = listener.told("requestResponse", |response| response["requestId"] == 1);
        assert_eq!(response.await["reason"], "NOT_ALLOWED");

        let made_up = json!({ "refreshToken": "refused-large:d:se_0000000000000001:x" });
        node.anonymous().post("/v1/sessions/refresh", made_up).refused().await;

        send(&padded("accepted-large", 10_000)).ok().await;
        assert_eq!(times_in_log(&node, "refused-large"), 0);
        assert_eq!(times_in_log(&node, "accepted-large"), 1);
    });
}

#[test]
fn a_sender_without_permission_costs_one_entry_and_is_admitted_as_soon_as_it_is_allowed() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [eve] = node.enroll(["eve"]).await;
        let phone = ChatSocket::connect(&eve, "phone").await;
        for _ in 0..10 {
            let request = ChatSocket::send_request("newcomer", text("refused-small"));
            assert_eq!(phone.refused(request).await["name"], "AccountNotFound");
        }

        node.enroll(["newcomer"]).await;
        let sent = join_all((0..5).map(|_| phone.send("newcomer", "in order"))).await;
        let numbers: Vec<&Value> = sent.iter().map(|sent| &sent["seq"]).collect();
        assert_eq!(numbers, ["1", "2", "3", "4", "5"]);
        assert_eq!(times_in_log(&node, "refused-small"), 1);
    });
}

#[test]
fn subscription_permissions_that_are_too_large_close_the_tracks_to_all() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let speaker = SignalSocket::join(&node, &join_token("hall", "speaker")).await;
        let permission = |number| {
            let identity = padded(&format!("refused-list-{number}"), 250);
            json!({ "participantIdentity": identity, "allTracks": true })
        };
        let permissions: Vec<Value> = (0..3_000).map(permission).collect();

        speaker.say(json!({ "subscriptionPermission": { "trackPermissions": permissions } }));
        // The change of its audience is the only one that the speaker has.
        let has_changed = |update: &Value| {
            let participant = &update["participants"][0];
            participant["identity"] == "speaker" && participant["version"].as_u64() > Some(1)
        };
        speaker.told("update", has_changed).await;
        assert_eq!(times_in_log(&node, "refused-list"), 0);
    });
}
