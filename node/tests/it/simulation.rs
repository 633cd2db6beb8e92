//! The simulation itself: what all other tests here rely on.

use jsonwebtoken::{EncodingKey, Header};
use serde_json::json;

use crate::harness::{
    Answer, ChatSocket, DAY, SECOND, StandIn, now_ms, pass, private_conversation, simulate, skip,
    until,
};

#[test]
fn two_users_chat_and_a_day_passes_for_their_messages_and_tokens() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let yesterdays = ada.with_token(&ada.token().unwrap());
        let sent_at = async || {
            let sent = ChatSocket::connect(&ada, "phone").await.send("bob", "hello").await;
            sent["at"].as_str().unwrap().parse::<u64>().unwrap()
        };

        let bobs_phone = ChatSocket::connect(&bob, "phone").await;
        let first = sent_at().await;
        let pushed = bobs_phone.push("message", |_| true).await;
        assert_eq!(pushed["message"]["content"]["text"]["text"], "hello");
        yesterdays.get("/v1/conversations").ok().await;

        skip(DAY).await;
        assert_eq!((sent_at().await - first) / 1_000, DAY.as_secs());
        assert_eq!(yesterdays.get("/v1/conversations").await.status, 401);
    });
}

#[test]
fn a_node_has_no_development_key_and_no_open_sign_up() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let claims = json!({ "iss": "devkey", "nodeAdmin": true, "exp": now_ms() / 1_000 + 600 });
        let secret = EncodingKey::from_secret(b"secret").unwrap();
        let developer = jsonwebtoken::encode(&Header::default(), &claims, &secret).unwrap();
        assert_eq!(node.anonymous().with_token(&developer).get("/v1/nodes").await.status, 401);

        let account = json!({ "user": "ada", "password": "password of ada" });
        assert_eq!(node.anonymous().post("/v1/accounts", account).await.status, 403);
    });
}

#[test]
fn writes_and_calls_of_other_servers_take_next_to_no_time() {
    simulate(async |world| {
        let backend = StandIn::start(|_| Answer::json(json!({ "allow": true }))).await;
        let before = json!([{ "url": backend.url(), "kinds": ["message"] }]);
        let node = world.node(json!({ "callbacks": { "before": before } })).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let phone = ChatSocket::connect(&ada, "phone").await;

        let began_at = now_ms();
        phone.send("bob", "hello").await;
        assert_eq!(backend.calls().len(), 1);
        // The log gathers writes for a millisecond. The next timer of an idle node is much further.
        assert!(now_ms() - began_at < 10, "{} ms", now_ms() - began_at);
    });
}

#[test]
fn a_node_starts_again_with_its_data() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        ChatSocket::connect(&ada, "phone").await.send("bob", "hello").await;

        node.restart().await;
        let path = format!("/v1/conversations/{}/messages", private_conversation("ada", "bob"));
        assert_eq!(bob.get(&path).ok().await["messages"][0]["content"]["text"]["text"], "hello");
    });
}

#[test]
fn three_nodes_go_on_without_their_leader_which_then_catches_up() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        let [ada, bob] = first.enroll(["ada", "bob"]).await;
        let bobs_phone = ChatSocket::connect(&bob.at(&third), "phone").await;

        first.cut_off(true);
        pass(5 * SECOND).await;
        assert_eq!(first.anonymous().get("/readyz").await.status, 503);
        ChatSocket::connect(&ada.at(&second), "phone").await.send("bob", "hello").await;
        bobs_phone.push("message", |push| push["message"]["sender"] == "ada").await;

        first.cut_off(false);
        let path = format!("/v1/conversations/{}/messages", private_conversation("ada", "bob"));
        let page = until("the first node to answer", async || {
            Some(bob.get(&path).await).filter(|response| response.status == 200)
        });
        assert_eq!(page.await.json["messages"][0]["content"]["text"]["text"], "hello");
    });
}
