//! Who may register a worker, and how.

use futures_util::{SinkExt as _, StreamExt as _};
use serde_json::{Value, json};
use tokio_tungstenite::tungstenite::Message;

use super::{
    HALL, string,
    worker::{decode, encode, open, worker_token},
};
use crate::harness::{join_claims, sign, simulate};

#[test]
fn only_a_token_with_the_grant_agent_for_all_rooms_registers_a_worker() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let lister = sign(json!({ "video": { "roomList": true } }));
        let mut agent = join_claims(HALL, "bot");
        agent["video"]["agent"] = true.into();

        for token in ["nonsense", &lister, &sign(agent)] {
            assert_eq!(open(&node, token).await.unwrap_err().status, 401);
        }
        assert_eq!(node.anonymous().get("/agent").await.status, 404);
        assert_eq!(node.room_admin(HALL).get("/v1/agents").await.json["name"], "GrantMissing");
    });
}

#[test]
fn a_worker_with_a_wrong_deployment_is_told_so() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let mut socket = open(&node, &worker_token()).await.unwrap();

        socket.send(encode(json!({ "register": { "deployment": "my staging" } }))).await.unwrap();
        let answer = socket.next().await.unwrap().unwrap();
        let Message::Close(Some(close)) = &answer else { panic!("it was accepted: {answer:?}") };
        assert!(close.reason.starts_with("deployment"), "{close}");
    });
}

#[test]
fn a_worker_may_ping_before_it_registers_and_is_answered_in_its_encoding() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let mut socket = open(&node, &worker_token()).await.unwrap();
        let mut exchange = async |frame: Message| {
            socket.send(frame).await.unwrap();
            socket.next().await.unwrap().unwrap()
        };

        let pong = exchange(encode(json!({ "ping": { "timestamp": 7 } }))).await;
        assert_eq!(decode(&pong.into_data())["pong"]["lastTimestamp"], "7");

        let registration = json!({ "register": { "agentName": "tutor" } });
        let answer = exchange(Message::text(registration.to_string())).await;
        assert!(answer.is_text());
        let answer: Value = serde_json::from_slice(&answer.into_data()).unwrap();
        let letters = string(&answer["register"]["workerId"]).strip_prefix("AW_").unwrap();
        assert!(letters.len() == 12 && letters.chars().all(char::is_alphanumeric), "{letters}");
    });
}
