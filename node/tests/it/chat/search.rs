//! Who finds which messages. The index has a thread with the machine's clock, so its own tests are
//! in `im/search` and in `tests/e2e/chat/search.test.mjs`. A search finds the same without it.

use serde_json::{Value, json};

use super::support::{ADA_AND_BOB, online, rows, string, table};
use crate::harness::{ChatSocket, simulate};

async fn found(device: &ChatSocket, search: Value) -> Value {
    let page = device.ok(json!({ "search": search })).await;
    table(&page["messages"], &["conversation", "message/seq"])
}

#[test]
fn users_find_words_in_what_they_may_read_and_nowhere_else() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob, cyd] = online(&node, ["ada", "bob", "cyd"]).await;
        ada.send("bob", "Shall we meet at the OLD mill?").await;
        bob.send("ada", "at the mill, the old one").await;
        bob.send("cyd", "the old mill, tomorrow").await;
        ada.send("bob", "forget the old mill").await;
        ada.ok(json!({ "withdraw": { "conversation": ADA_AND_BOB, "seq": "3" } })).await;

        let both = json!([[ADA_AND_BOB, "2"], [ADA_AND_BOB, "1"]]);
        assert_eq!(found(&ada, json!({ "words": "old MILL" })).await, both);
        let own = found(&ada, json!({ "words": "mill", "sender": "ada" })).await;
        assert_eq!(own, json!([[ADA_AND_BOB, "1"]]));
        assert_eq!(found(&cyd, json!({ "words": "mill" })).await, json!([["c:bob:cyd", "1"]]));
        assert_eq!(rows(&found(&bob, json!({ "words": "mill" })).await).len(), 3);
        assert_eq!(found(&ada, json!({ "words": "tomorrow" })).await, json!([]));

        for (search, error) in [
            (json!({ "words": "mill", "conversation": ADA_AND_BOB }), "ConversationNotFound"),
            (json!({ "words": " " }), "FieldLength"),
            (json!({ "words": "mill", "after": "nonsense" }), "MalformedRequest"),
        ] {
            assert_eq!(cyd.refused(json!({ "search": search })).await["name"], error);
        }

        let path = "/v1/search?as=bob&words=mill&limit=2";
        let first = node.backend().get(path).ok().await;
        assert_eq!(rows(&first["messages"]).len(), 2);
        let last =
            node.backend().get(&format!("{path}&after={}", string(&first["next"]))).ok().await;
        assert_eq!(rows(&last["messages"]).len(), 1);
        assert_eq!(last["next"], Value::Null);
    });
}

#[test]
fn the_shared_vectors_hold_for_every_kind_of_content() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        ada.post("/v1/groups", json!({ "id": "team", "members": ["bob"] })).ok().await;
        let device = ChatSocket::connect(&ada, "phone").await;

        let vectors = include_str!("../../../../tests/conformance/search-vectors.json");
        let mut vectors: Value = serde_json::from_str(vectors).unwrap();
        let contents: Vec<(String, Value, bool)> =
            serde_json::from_value(vectors["contents"].take()).unwrap();

        for (words, content, is_found) in contents {
            match content.pointer("/tip/value") {
                Some(name) => ada.patch("/v1/groups/team", json!({ "name": name })).ok().await,
                None => device.ok(ChatSocket::send_request("g:team", content.clone())).await,
            };
            let hits = found(&device, json!({ "words": words })).await;
            assert_eq!(hits != json!([]), is_found, "{words} in {content}");
        }
    });
}
