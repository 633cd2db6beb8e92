//! An outsider gets nothing out of other users' conversations, and changes nothing in them.

use serde_json::{Value, json};

use super::support::{ADA_AND_BOB, assert_unharmed, online, send, string, unlimited};
use crate::harness::{ChatSocket, Node, SECOND, World, pass, simulate, text};

/// Errors that tell no more than that the request is not the caller's to make.
const REFUSALS: [&str; 6] = [
    "ConversationNotFound",
    "NotMember",
    "ChatNotPermitted",
    "MessageNotFound",
    "JoinClosed",
    "MalformedRequest",
];

/// Ada and Bob have secrets in private and in the group `club`. Returns Ada's and Eve's sockets.
async fn secrets(world: &World) -> (Node, ChatSocket, ChatSocket) {
    let node = world.node(unlimited()).await;
    let [ada, _, eve] = online(&node, ["ada", "bob", "eve"]).await;
    let club =
        json!({ "id": "club", "kind": "GROUP_KIND_PRIVATE", "name": "secret", "members": ["bob"] });
    ada.ok(json!({ "groupCreate": club })).await;
    ada.send("bob", "our secret").await;
    ada.send("g:club", "the group's secret").await;
    (node, ada, eve)
}

fn requests_about(conversation: &str, seq: &Value) -> Vec<Value> {
    let whole = json!({ "conversation": conversation });
    let message = json!({ "conversation": conversation, "seq": seq });
    let reaction = json!({ "conversation": conversation, "seq": seq, "reaction": "+1" });
    vec![
        send(conversation, "let me in"),
        json!({ "pull": { "conversation": conversation, "from": "1" } }),
        json!({ "read": message }),
        json!({ "delivered": message }),
        json!({ "edit": { "conversation": conversation, "seq": seq, "content": text("forged") } }),
        json!({ "withdraw": message }),
        json!({ "react": reaction }),
        json!({ "pinMessage": message }),
        json!({ "hideMessages": { "conversation": conversation, "seqs": [seq] } }),
        json!({ "revisionsGet": whole }),
        json!({ "receiptsGet": message }),
        json!({ "cursorsGet": whole }),
        json!({ "reactionsGet": reaction }),
        json!({ "pinsGet": whole }),
        json!({ "mentionsGet": whole }),
        json!({ "editsGet": message }),
        json!({ "conversationGet": whole }),
        json!({ "conversationSet": { "conversation": conversation, "pinned": true } }),
        json!({ "conversationHide": whole }),
        json!({ "search": { "words": "secret", "conversation": conversation } }),
    ]
}

#[test]
fn an_outsider_neither_reads_nor_changes_the_messages_of_others() {
    simulate(async |world| {
        let (_node, ada, eve) = secrets(world).await;

        for conversation in [ADA_AND_BOB, "g:club"] {
            let pull = json!({ "pull": { "conversation": conversation, "from": "1" } });
            let before = ada.ok(pull.clone()).await;
            for request in requests_about(conversation, &before["head"]) {
                let error = eve.refused(request.clone()).await;
                assert!(REFUSALS.contains(&string(&error["name"])), "{request}: {error}");
                assert!(!error.to_string().contains("secret"), "{request}: {error}");
            }
            assert_eq!(ada.ok(pull).await, before);
        }

        assert_eq!(eve.ok(json!({ "search": { "words": "secret" } })).await, json!({}));
        assert_eq!(eve.ok(json!({ "conversationList": {} })).await["conversations"], Value::Null);
        pass(SECOND).await;
        assert!(eve.pushes("message").is_empty() && eve.pushes("hint").is_empty());
        assert_unharmed(&ada);
        assert_unharmed(&eve);
    });
}

#[test]
fn an_outsider_neither_reads_nor_changes_a_private_group() {
    simulate(async |world| {
        let (_node, _, eve) = secrets(world).await;

        for (kind, mut fields) in [
            ("groupMemberList", json!({})),
            ("groupInvite", json!({ "users": ["eve"] })),
            ("groupJoin", json!({})),
            ("groupUpdate", json!({ "name": "mine" })),
            ("groupRemove", json!({ "users": ["bob"] })),
            ("groupDismiss", json!({})),
            ("groupTransfer", json!({ "to": "eve" })),
            ("groupRulesSet", json!({ "rules": {} })),
            ("groupRole", json!({ "user": "eve", "role": "ROLE_ADMIN" })),
            ("groupMute", json!({ "user": "ada", "until": "9999999999999" })),
            ("groupMuteAll", json!({ "on": true })),
            ("groupJoinList", json!({})),
            ("groupBanList", json!({})),
            ("groupAttributesGet", json!({})),
            ("groupAttributeSet", json!({ "key": "k", "value": "v" })),
            ("groupCountersGet", json!({})),
        ] {
            fields["group"] = "club".into();
            eve.refused(json!({ kind: fields })).await;
        }
        assert_unharmed(&eve);
    });
}

#[test]
fn only_a_back_end_speaks_in_the_name_of_others() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [_, _, eve] = node.enroll(["ada", "bob", "eve"]).await;

        let forged = eve.post("/v1/messages?as=ada", send("bob", "in whose name?")["send"].take());
        assert_eq!(forged.ok().await["conversation"], "c:bob:eve");
        assert_eq!(eve.get("/v1/account?as=ada").ok().await["user"], "eve");
    });
}
