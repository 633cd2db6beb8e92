//! What a block does to presence, typing and read marks.

use serde_json::{Value, json};

use crate::harness::{
    ChatSocket, MINUTE, SECOND, pass, private_conversation, simulate, text, until,
};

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

#[test]
fn typing_and_read_marks_pass_a_block_in_neither_direction_and_still_reach_other_members() {
    simulate(async |world| {
        let [first, second, _third] = world.cluster(json!({})).await;
        let [ada, eve, cyd] = first.enroll(["ada", "eve", "cyd"]).await;
        ada.post("/v1/groups", json!({ "id": "team", "members": ["eve", "cyd"] })).ok().await;
        let adas_phone = ChatSocket::connect(&ada, "phone").await;
        let eves_phone = ChatSocket::connect(&eve.at(&second), "phone").await;
        let cyds_phone = ChatSocket::connect(&cyd, "phone").await;
        let hello = json!({ "content": text("hello") });
        eve.post("/v1/conversations/c:ada:eve/messages", hello.clone()).ok().await;
        pass(SECOND).await;
        let sent = cyd.post("/v1/conversations/g:team/messages", hello).ok().await;
        adas_phone.ok(json!({ "presenceSubscribe": { "users": ["eve"] } })).await;
        pass(5 * SECOND).await;
        let position = eves_phone.ok(json!({ "sync": { "peers": true } })).await["heads"].take();

        adas_phone.ok(json!({ "block": { "user": "eve" } })).await;
        pass(SECOND).await;
        adas_phone.ok(json!({ "read": { "conversation": "c:ada:eve", "seq": 1 } })).await;
        adas_phone.tell(json!({ "typing": { "conversation": "c:ada:eve", "typing": true } })).await;
        for phone in [&adas_phone, &eves_phone] {
            pass(5 * SECOND).await;
            phone.tell(json!({ "typing": { "conversation": "g:team", "typing": true } })).await;
            phone.ok(json!({ "read": { "conversation": "g:team", "seq": sent["seq"] } })).await;
        }
        pass(5 * SECOND).await;

        let is_heard = |phone: &ChatSocket, user: &str| {
            ["typing", "receipt"].map(|kind| phone.pushes(kind).iter().any(|it| it["user"] == user))
        };
        assert_eq!([is_heard(&eves_phone, "ada"), is_heard(&adas_phone, "eve")], [[false; 2]; 2]);
        assert_eq!([is_heard(&cyds_phone, "ada"), is_heard(&cyds_phone, "eve")], [[true; 2]; 2]);
        assert_eq!(status_in(&adas_phone.pushes("presence").pop().unwrap()), "STATUS_OFFLINE");

        let receipts = json!({ "receiptsGet": { "conversation": "g:team", "seq": sent["seq"] } });
        let expected = json!({ "read": ["eve"], "unread": ["ada"] });
        assert_eq!(eves_phone.ok(receipts.clone()).await, expected);
        assert_eq!(cyds_phone.ok(receipts).await, json!({ "read": ["ada", "eve"] }));
        let cursors = eves_phone.ok(json!({ "cursorsGet": { "conversation": "g:team" } })).await;
        assert_eq!(cursors["cursors"][0], json!({ "user": "ada" }));
        let synced = eves_phone.ok(json!({ "sync": { "peers": true, "heads": position } })).await;
        let moved = synced["conversations"].as_array().into_iter().flatten();
        assert_eq!(moved.filter(|it| it["id"] == "c:ada:eve").count(), 0, "{synced}");

        let peer_read =
            async || eve.get("/v1/conversations/c:ada:eve").ok().await["peerRead"].take();
        assert_eq!(peer_read().await, Value::Null);
        adas_phone.ok(json!({ "block": { "user": "eve", "unblock": true } })).await;
        assert_eq!(peer_read().await, "1");
        pass(SECOND).await;
        adas_phone.tell(json!({ "typing": { "conversation": "g:team", "typing": false } })).await;
        eves_phone.push("typing", |push| push["user"] == "ada").await;
    });
}
