//! What a block does to presence and typing, which do not pass the log.

use serde_json::{Value, json};

use crate::harness::{ChatSocket, MINUTE, SECOND, pass, private_conversation, simulate, until};

/// The status of the first user in a list of presences.
fn status_in(list: &Value) -> &str {
    assert!(list["presences"][0].is_object(), "{list}");
    list["presences"][0]["status"].as_str().unwrap_or("STATUS_OFFLINE")
}

#[test]
fn a_blocked_user_sees_the_blocker_offline() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, eve] = node.enroll(["ada", "eve"]).await;
        let adas_phone = ChatSocket::connect(&ada, "phone").await;
        let eves_phone = ChatSocket::connect(&eve, "phone").await;
        let subscribe = json!({ "presenceSubscribe": { "users": ["ada"] } });
        let last_push = || eves_phone.pushes("presence").pop().unwrap();
        until("Ada to be online", async || {
            (status_in(&eves_phone.ok(subscribe.clone()).await) == "STATUS_ONLINE").then_some(())
        })
        .await;

        adas_phone.ok(json!({ "block": { "user": "eve" } })).await;
        pass(5 * SECOND).await;
        assert_eq!(status_in(&last_push()), "STATUS_OFFLINE");
        assert_eq!(status_in(&eves_phone.ok(subscribe).await), "STATUS_OFFLINE");
        assert_eq!(status_in(&eve.get("/v1/presence?users=ada").ok().await), "STATUS_OFFLINE");

        adas_phone.ok(json!({ "block": { "user": "eve", "unblock": true } })).await;
        pass(5 * SECOND).await;
        assert_eq!(status_in(&last_push()), "STATUS_ONLINE");
    });
}

#[test]
fn the_typing_of_a_blocked_user_does_not_arrive() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, eve] = node.enroll(["ada", "eve"]).await;
        let adas_phone = ChatSocket::connect(&ada, "phone").await;
        let eves_phone = ChatSocket::connect(&eve, "phone").await;
        let conversation = private_conversation("ada", "eve");
        let typing =
            |is_typing| json!({ "typing": { "conversation": conversation, "typing": is_typing } });

        adas_phone.ok(json!({ "block": { "user": "eve" } })).await;
        eves_phone.tell(typing(true)).await;
        eves_phone.tell(typing(false)).await;
        pass(MINUTE).await;
        assert_eq!(json!(adas_phone.pushes("typing")), json!([]));

        adas_phone.ok(json!({ "block": { "user": "eve", "unblock": true } })).await;
        eves_phone.tell(typing(true)).await;
        assert_eq!(adas_phone.push("typing", |_| true).await["typing"], true);
    });
}
