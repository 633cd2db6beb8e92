//! The rules of new groups, and changes in binary frames, in which some clients leave out zeros.

use futures_util::{SinkExt as _, StreamExt as _};
use im_core::wire::pb;
use prost::Message as _;
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::Message;

use super::support::{connect_request, online, school, unlimited};
use crate::harness::{Client, simulate, within};

/// Sends a request in protobuf, with exactly the fields that it has in JSON.
async fn send_binary(user: &Client, request: Value) {
    let mut socket = user.websocket("/im/v1/ws", Some("stoa.im.v1.pb")).await.unwrap();
    for (rid, body) in [(1, connect_request(user)), (2, request)] {
        let frame = pb::ClientFrame { rid, ..serde_json::from_value(body).unwrap() };
        socket.send(Message::binary(frame.encode_to_vec())).await.unwrap();

        loop {
            let message = within("a response", socket.next()).await.unwrap().unwrap();
            let frame = pb::ServerFrame::decode(message.into_data()).unwrap();
            let frames = match frame.body {
                Some(pb::server_frame::Body::Batch(batch)) => batch.frames,
                _ => vec![frame],
            };
            if let Some(response) = frames.iter().find(|frame| frame.rid == rid) {
                assert!(
                    !matches!(response.body, Some(pb::server_frame::Body::Error(_))),
                    "{response:?}"
                );
                break;
            }
        }
    }
}

#[test]
fn a_new_group_has_the_rules_of_its_kind_that_it_does_not_name() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada] = node.enroll(["ada"]).await;
        let group =
            |id| json!({ "id": id, "kind": "GROUP_KIND_PUBLIC", "rules": { "membersMax": 50 } });
        let mut imported = group("imported");
        imported["owner"] = "ada".into();

        ada.post("/v1/groups", group("created")).ok().await;
        node.backend().post("/v1/groups/import", json!({ "groups": [imported] })).ok().await;
        send_binary(&ada, json!({ "groupCreate": group("binary") })).await;

        let rules = json!({ "join": "JOIN_RULE_APPROVAL", "invite": "INVITE_RULE_ADMINS", "membersMax": 50 });
        for id in ["created", "imported", "binary"] {
            assert_eq!(ada.get(&format!("/v1/groups/{id}")).ok().await["rules"], rules, "{id}");
        }
    });
}

#[test]
fn an_older_client_sets_a_rule_to_zero_only_by_a_copy_of_the_rules_without_it() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let [teacher, ..] = school(&node).await;
        let all = json!({
            "join": "JOIN_RULE_APPROVAL", "invite": "INVITE_RULE_ADMINS", "membersMax": 50,
            "openHistory": true, "retentionMs": "86400000",
        });
        let after = async |rules: &Value, has_presence: bool| {
            teacher.put("/v1/groups/class/rules", json!({ "rules": all })).ok().await;
            let set = json!({ "group": "class", "rules": rules, "hasPresence": has_presence });
            send_binary(&teacher, json!({ "groupRulesSet": set })).await;
            teacher.get("/v1/groups/class").ok().await["rules"].take()
        };

        for (rule, value) in all.as_object().unwrap() {
            let mut expected = all.clone();
            // That is also how such a client closes the history of a group whose other rules are
            // zero.
            expected
                .as_object_mut()
                .unwrap()
                .retain(|own, _| rule != "membersMax" || own != "openHistory");
            assert_eq!(after(&json!({ rule: value }), false).await, expected, "only {rule}");
        }
        for rule in ["join", "invite", "openHistory", "retentionMs"] {
            let mut copy = all.clone();
            copy.as_object_mut().unwrap().remove(rule);
            assert_eq!(after(&copy, false).await, copy, "without {rule}");
            assert_eq!(after(&copy, true).await, all, "without {rule}, from a newer client");
        }
    });
}

#[test]
fn an_older_client_changes_one_contact_rule_and_keeps_a_field_private() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada] = node.enroll(["ada"]).await;
        let set = async |rules: Value| {
            send_binary(&ada, json!({ "contactRulesSet": { "rules": rules } })).await;
            ada.get("/v1/account").ok().await["rules"].take()
        };
        let invitations = json!({ "invitations": "ALLOWED_NOBODY" });
        set(json!({ "messages": "ALLOWED_FRIENDS" })).await;
        assert_eq!(set(invitations.clone()).await["messages"], "ALLOWED_FRIENDS");
        assert_eq!(set(invitations.clone()).await, invitations);

        let private = |value| json!({ "value": value, "visibility": "VISIBILITY_PRIVATE" });
        for (field, stored) in [
            (private("1"), private("1")),
            (json!({ "value": "2" }), private("2")),
            (json!({ "visibility": "VISIBILITY_PRIVATE" }), Value::Null),
        ] {
            send_binary(&ada, json!({ "profileSet": { "custom": { "phone": field } } })).await;
            assert_eq!(
                ada.get("/v1/profiles").ok().await["profiles"][0]["custom"]["phone"],
                stored
            );
        }
    });
}

#[test]
fn a_new_status_keeps_the_text() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada] = online(&node, ["ada"]).await;

        ada.ok(json!({ "presenceSet": { "status": "STATUS_BUSY", "text": "at work" } })).await;
        ada.ok(json!({ "presenceSet": { "status": "STATUS_AWAY" } })).await;
        let away =
            ada.push("presence", |push| push["presences"][0]["status"] == "STATUS_AWAY").await;
        assert_eq!(away["presences"][0]["text"], "at work");
    });
}
