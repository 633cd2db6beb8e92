//! A mute covers every way to put words before a group.

use serde_json::{Value, json};

use super::support::{MOMENT, column, refusal, string};
use crate::harness::{ChatSocket, Client, Node, Request, now_ms, pass, simulate, text};

const MESSAGES: &str = "/v1/conversations/g:family/messages";

/// Ada's private group, in which every member may edit, and the path of a message of Bob.
async fn family(node: &Node) -> ([Client; 3], String) {
    let [ada, bob, cleo] = node.enroll(["ada", "bob", "cleo"]).await;
    ada.post("/v1/groups", json!({ "id": "family", "members": ["bob", "cleo"] })).ok().await;
    let sent = bob.post(MESSAGES, json!({ "content": text("hello") })).ok().await;
    let message = format!("{MESSAGES}/{}", string(&sent["seq"]));
    ([ada, bob, cleo], message)
}

fn ways_to_say(user: &Client, message: &str, words: &str) -> [Request; 9] {
    [
        user.post(MESSAGES, json!({ "content": text(words) })),
        user.put(message, json!({ "content": text(words) })),
        user.post(&format!("{message}/reactions"), json!({ "reaction": words })),
        user.put(&format!("{message}/pin"), Value::Null),
        user.patch("/v1/groups/family", json!({ "name": words })),
        user.patch("/v1/groups/family/members/bob", json!({ "card": words })),
        user.patch("/v1/groups/family/members/bob", json!({ "custom": { "say": words } })),
        user.put("/v1/groups/family/attributes/say", json!({ "value": words })),
        user.post(&format!("/v1/groups/family/counters/{words}"), json!({ "add": 1 })),
    ]
}

#[test]
fn a_muted_member_has_no_way_to_write_but_may_vote_and_take_words_back() {
    for (path, mute) in [("mutes/bob", "until"), ("mute", "on")] {
        simulate(async move |world| {
            let node = world.node(super::support::unlimited()).await;
            let ([ada, bob, _], message) = family(&node).await;
            for request in ways_to_say(&bob, &message, "early") {
                request.ok().await;
            }

            let value = if mute == "on" { json!(true) } else { json!(now_ms() + 600_000) };
            ada.put(&format!("/v1/groups/family/{path}"), json!({ mute: value })).ok().await;
            for request in ways_to_say(&bob, &message, "spam") {
                assert_eq!(refusal(request).await, "Muted");
            }

            let unreact = json!({ "reaction": "early", "remove": true });
            bob.post(&format!("{message}/reactions"), unreact).ok().await;
            bob.patch("/v1/groups/family/members/bob", json!({ "card": "" })).ok().await;
            bob.post("/v1/groups/family/counters/early", json!({ "add": 1 })).ok().await;
            bob.post(&format!("{message}/withdraw"), json!({})).ok().await;
        });
    }
}

#[test]
fn a_muted_member_is_not_shown_as_typing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let ([ada, bob, cleo], _) = family(&node).await;
        ada.put("/v1/groups/family/mutes/bob", json!({ "until": now_ms() + 600_000 })).ok().await;
        let reader = ChatSocket::connect(&ada, "phone").await;

        for user in [&bob, &cleo] {
            let typist = ChatSocket::connect(user, "phone").await;
            typist.tell(json!({ "typing": { "conversation": "g:family", "typing": true } })).await;
            pass(MOMENT).await;
        }
        reader.push("typing", |push| push["user"] == "cleo").await;
        assert_eq!(column(&reader.pushes("typing").into(), "user"), json!(["cleo"]));
    });
}
