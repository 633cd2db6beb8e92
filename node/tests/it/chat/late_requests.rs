//! Requests that were made offline, or are repeated after a cut.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use super::support::{ADA_AND_BOB, number, online, refusal, rows, school, send, send_with};
use crate::harness::{ChatSocket, Request, SECOND, new_cmid, now_ms, pass, simulate, text};

async fn unread(device: &ChatSocket) -> u64 {
    number(&device.ok(json!({ "unreadGet": {} })).await["messages"])
}

fn with_key(mut request: Value) -> Value {
    request["key"] = new_cmid().into();
    request
}

/// A UUID of version 7, as the released SDKs make them.
fn cmid_of_now() -> String {
    let bits = (u128::from(now_ms()) << 80) | (7 << 76) | (0b10 << 62);
    STANDARD.encode(bits.to_be_bytes())
}

#[test]
fn a_request_with_a_key_takes_effect_once_on_any_node() {
    simulate(async |world| {
        let nodes = world.cluster(json!({})).await;
        let [ada, bob] = online(&nodes[0], ["ada", "bob"]).await;
        for id in ["poll", "left"] {
            bob.ok(json!({ "groupCreate": { "id": id, "members": ["ada"] } })).await;
        }
        let elsewhere = ChatSocket::open(&nodes[1].user("ada")).await;
        let connect = json!({ "token": nodes[1].user("ada").token(), "device": "laptop" });
        assert!(number(&elsewhere.ok(json!({ "connect": connect })).await["featureLevel"]) >= 6);

        for request in [
            json!({ "groupCreate": { "name": "once", "members": ["bob", "nobody"] } }),
            json!({ "groupCount": { "group": "poll", "name": "votes", "add": 1 } }),
            json!({ "groupLeave": { "group": "left" } }),
        ] {
            let request = with_key(request);
            assert_eq!(ada.ok(request.clone()).await, elsewhere.ok(request).await);
        }
        let listed = bob.ok(json!({ "conversationList": {} })).await;
        assert_eq!(rows(&listed["conversations"]).len(), 3);

        let mut block = with_key(json!({ "block": { "user": "bob" } }));
        ada.ok(block.clone()).await;
        block["block"]["unblock"] = true.into();
        assert_eq!(ada.refused(block).await["name"], "KeyUsed");

        for node in &nodes {
            let leave = node.user("ada").post("/v1/groups/poll/leave", json!({}));
            leave.header("idempotency-key", "leaving").ok().await;
        }
    });
}

#[test]
fn a_link_a_report_and_a_removal_with_a_key_take_effect_once_on_any_node() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        let [teacher, ..] = school(&first).await;
        let keyed = |request: Request, key| request.header("idempotency-key", key);
        let spam = json!({ "user": "pupil", "reason": "REPORT_REASON_SPAM" });
        let change_all = async |node| {
            let teacher = teacher.at(node);
            let link = teacher.post("/v1/groups/class/link", json!({}));
            let report = teacher.post("/v1/reports", spam.clone());
            let removal = teacher.delete("/v1/groups/class/members/pupil/messages");
            [
                keyed(link, "link").ok().await,
                keyed(report, "report").ok().await,
                keyed(removal, "removal").ok().await,
            ]
        };

        let responses = change_all(&first).await;
        // A back end's own requests are remembered by the node alone.
        for _ in 0..2 {
            let dismissal = json!({ "deleteMessage": false });
            keyed(first.backend().post("/v1/reports/1/review", dismissal), "review").ok().await;
        }
        pass(SECOND).await;

        // The removal's response has the time up to which it removes.
        assert_eq!(change_all(&first).await, responses);
        assert_eq!(change_all(&second).await, responses);
        assert!(rows(&first.backend().get("/v1/reports").ok().await["reports"]).is_empty());

        let other = teacher.at(&third).delete("/v1/groups/class/link");
        assert_eq!(refusal(keyed(other, "link")).await, "KeyUsed");
    });
}

#[test]
fn a_send_reads_nothing_that_its_sender_had_not_seen() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let bob = ChatSocket::connect(&bob, "phone").await;
        bob.send(ADA_AND_BOB, "see you there").await;
        pass(SECOND).await;
        let mut offline = send(ADA_AND_BOB, "on my way");
        offline["send"]["cmid"] = cmid_of_now().into();
        pass(SECOND).await;
        bob.send(ADA_AND_BOB, "do not come").await;
        bob.send(ADA_AND_BOB, "we have moved").await;

        let ada = ChatSocket::connect(&ada, "phone").await;
        ada.ok(offline).await;
        assert_eq!(unread(&ada).await, 2);

        let relayed = json!({ "user": "bob", "content": text("from her back end") });
        node.backend().post("/v1/messages?as=ada", relayed).ok().await;
        assert_eq!(unread(&ada).await, 2);

        let mut explicit = send(ADA_AND_BOB, "why not?");
        explicit["send"]["seen"] = 2.into();
        let seq = ada.ok(explicit).await["seq"].take();
        assert_eq!(unread(&ada).await, 1);
        let push = bob.push("message", |push| push["message"]["seq"] == seq).await;
        assert_eq!(push["senderRead"], "2");

        ada.send(ADA_AND_BOB, "from a client that says nothing").await;
        assert_eq!(unread(&ada).await, 0);
    });
}

#[test]
fn an_edit_changes_options_but_not_of_a_message_that_is_later_than_it_says() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _bob] = online(&node, ["ada", "bob"]).await;
        let sent = ada.ok(send_with(ADA_AND_BOB, "hello", json!({ "data": "old" }))).await;
        let edit = |as_of: u64, options: Value| {
            let content = text("hello");
            let edit = json!({ "conversation": ADA_AND_BOB, "seq": 1, "content": content, "options": options });
            json!({ "asOf": as_of, "edit": edit })
        };

        let at = number(&sent["at"]);
        let refusal = ada.refused(edit(at - 1, json!({ "data": "new" }))).await;
        assert_eq!(refusal["name"], "MessageNotFound");
        assert_eq!(ada.refused(edit(at, json!({ "ttlMs": 1000 }))).await["code"], 1010);

        ada.ok(edit(at, json!({ "data": "new" }))).await;
        let changed = ada.push("messageChanged", |_| true).await;
        assert_eq!(changed["message"]["options"]["data"], "new");
    });
}
