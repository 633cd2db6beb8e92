//! Threads, by the socket and by REST.

use serde_json::{Value, json};

use super::support::{number, online, refusal, rows, send_with, string, table, text_of, texts};
use crate::harness::{ChatSocket, simulate};

const TEAM: &str = "g:team";

/// The unread messages of the conversation itself, and those of the followed threads.
async fn unread(device: &ChatSocket) -> [u64; 2] {
    let state = device.ok(json!({ "conversationGet": { "conversation": TEAM } })).await;
    [number(&state["unread"]), number(&state["threadUnread"])]
}

#[test]
fn a_reply_reaches_everybody_and_is_unread_only_for_those_who_follow_its_thread() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob, cyd] = online(&node, ["ada", "bob", "cyd"]).await;
        ada.ok(json!({ "groupCreate": { "id": "team", "members": ["bob", "cyd"] } })).await;
        let root = ada.send(TEAM, "Lunch?").await["seq"].take();
        cyd.ok(json!({ "read": { "conversation": TEAM, "seq": root } })).await;
        let revision = cyd.ok(json!({ "pull": { "conversation": TEAM } })).await["revision"].take();

        let reply = bob.ok(send_with(TEAM, "Noon", json!({ "thread": root }))).await["seq"].take();
        let push = cyd.push("message", |push| push["message"]["seq"] == reply).await;
        assert_eq!(push["message"]["options"]["thread"], root);
        cyd.push("hint", |hint| hint["changed"] == true).await;
        let revised =
            cyd.ok(json!({ "revisionsGet": { "conversation": TEAM, "after": revision } })).await;
        let summary = table(&revised["messages"], &["seq", "thread/replies", "thread/lastSender"]);
        assert_eq!(summary, json!([[root, 1, "bob"]]));
        let replies = cyd.ok(json!({ "pull": { "conversation": TEAM, "thread": root } })).await;
        assert_eq!(texts(&replies["messages"]), json!(["Noon"]));

        assert_eq!(unread(&ada).await, [0, 1]);
        assert_eq!(unread(&cyd).await, [0, 0]);
        cyd.ok(json!({ "threadFollow": { "conversation": TEAM, "root": root } })).await;
        assert_eq!(unread(&cyd).await, [0, 1]);

        let synced = ada.ok(json!({ "sync": { "fromNow": true } })).await;
        let position = json!({ "userSeq": synced["userSeq"], "heads": synced["heads"] });
        ada.ok(json!({ "read": { "conversation": TEAM, "thread": root, "seq": reply } })).await;
        let changes = ada.ok(json!({ "sync": position })).await["changes"].take();
        let change = rows(&changes).iter().find(|change| change["entity"] == "ENTITY_THREAD");
        let thread = &change.unwrap()["thread"];
        let state = json!([thread["read"], thread["unread"], thread["following"]]);
        assert_eq!(state, json!([reply, null, true]));
        assert_eq!(text_of(&thread["message"]), "Lunch?");

        let nested = bob.refused(send_with(TEAM, "x", json!({ "thread": reply }))).await;
        let advice = format!(
            "thread: message {} is a reply; name the root of its thread, {}",
            string(&reply),
            string(&root)
        );
        assert_eq!(nested["message"], advice);
    });
}

#[test]
fn threads_are_listed_read_and_followed_by_rest() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob, outsider] = node.enroll(["ada", "bob", "outsider"]).await;
        let path = "/v1/conversations/c:ada:bob";
        let said = [("one", None), ("two", None), ("about two", Some(2)), ("about one", Some(1))];
        for (words, thread) in said {
            let mut request = send_with("bob", words, json!({ "thread": thread }));
            ada.post("/v1/messages", request["send"].take()).ok().await;
        }

        let first = bob.get("/v1/threads?limit=1").ok().await;
        let second = bob.get(&format!("/v1/threads?after={}", string(&first["next"]))).ok().await;
        assert_eq!(table(&first["threads"], &["root", "unread"]), json!([["1", "1"]]));
        assert_eq!(table(&second["threads"], &["root", "unread"]), json!([["2", "1"]]));
        let replies = node.backend().get(&format!("{path}/messages?thread=2")).ok().await;
        assert_eq!(texts(&replies["messages"]), json!(["about two"]));

        bob.put(&format!("{path}/read"), json!({ "thread": 1, "seq": 4 })).ok().await;
        bob.delete(&format!("{path}/threads/2/follow")).ok().await;
        assert_eq!(bob.get(&format!("{path}/threads/1")).ok().await["read"], "4");
        assert_eq!(bob.get(path).ok().await["threadUnread"], Value::Null);
        let all = bob.get("/v1/threads?conversation=c:ada:bob").ok().await;
        assert_eq!(rows(&all["threads"]).len(), 2);

        let prying = outsider.get(&format!("{path}/threads/1"));
        assert_eq!(refusal(prying).await, "ConversationNotFound");
    });
}

#[test]
fn the_receipts_of_a_reply_follow_the_cursor_of_its_thread() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        let talk = "c:ada:bob";
        let root = ada.send(talk, "Lunch?").await["seq"].take();
        let reply = bob.ok(send_with(talk, "Noon", json!({ "thread": root }))).await["seq"].take();
        let receipts = json!({ "receiptsGet": { "conversation": talk, "seq": reply } });

        ada.ok(json!({ "read": { "conversation": talk, "seq": reply } })).await;
        assert_eq!(bob.ok(receipts.clone()).await, json!({ "delivered": ["ada"] }));
        assert_eq!(ada.ok(json!({ "unreadGet": {} })).await, json!({ "threadUnread": "1" }));

        ada.ok(json!({ "read": { "conversation": talk, "thread": root, "seq": reply } })).await;
        assert_eq!(bob.ok(receipts).await, json!({ "read": ["ada"] }));
        assert_eq!(bob.push("receipt", |push| push["thread"] == root).await["threadRead"], reply);
        let thread = bob.ok(json!({ "threadGet": { "conversation": talk, "root": root } })).await;
        assert_eq!(thread["peerRead"], reply);
    });
}
