//! Calls in conversations.

use serde_json::{Value, json};

use super::support::{column, refusal, school, string};
use crate::harness::{ChatSocket, Client, SECOND, SignalSocket, claims_of, now_ms, pass, simulate};

const PRIVATE_CALL: &str = "/v1/conversations/c:pupil:teacher/call";

/// What a device knows of the call a second later.
async fn call_at(device: &ChatSocket) -> Value {
    pass(SECOND).await;
    let call = device.pushes("call").pop().unwrap();
    json!([call["state"], call["ringing"], call["video"], call["caller"]])
}

#[test]
fn a_call_rings_on_the_devices_of_all_nodes_one_answers_and_it_ends_with_its_room() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        let [teacher, pupil, _, outsider] = school(&first).await;
        let phone = ChatSocket::connect(&pupil.at(&second), "phone").await;
        let laptop = ChatSocket::connect(&pupil.at(&third), "laptop").await;
        let join = |user: &Client| user.post(&format!("{PRIVATE_CALL}/join"), Value::Null);

        let started = teacher.post(PRIVATE_CALL, json!({ "video": true })).ok().await;
        for device in [&phone, &laptop] {
            // JSON leaves the default out, which is `CHAT_CALL_STATE_CALLING`.
            let ringing = json!([null, true, true, "teacher"]);
            assert_eq!(call_at(device).await, ringing);
        }
        let ringing = pupil.get("/v1/ringing").ok().await;
        assert_eq!(column(&ringing["calls"], "conversation"), json!(["c:pupil:teacher"]));
        assert_eq!(refusal(join(&outsider)).await, "ConversationNotFound");

        let answer = async |node, device: &str| {
            let path = format!("{PRIVATE_CALL}/answer");
            pupil.at(node).post(&path, json!({ "device": device })).await
        };
        let mut answers: [_; 2] =
            tokio::join!(answer(&second, "phone"), answer(&third, "laptop")).into();
        answers.sort_by_key(|response| response.status);
        let [winner, loser] = answers;
        assert_eq!(loser.json["name"], "RequestNotFound");
        for device in [&phone, &laptop] {
            let answered = json!(["CHAT_CALL_STATE_ANSWERED", null, true, "teacher"]);
            assert_eq!(call_at(device).await, answered);
        }

        let room = string(&started["room"]);
        let token = string(&winner.json["token"]);
        let claims = claims_of(token);
        let grant = json!([claims["sub"], claims["video"]["room"], claims["video"]["roomAdmin"]]);
        assert_eq!(grant, json!(["pupil", room, null]));
        let _caller = SignalSocket::join(&first, string(&started["token"])).await;
        let _callee = SignalSocket::join(&second, token).await;

        first.room_admin(room).twirp("RoomService/DeleteRoom", json!({ "room": room })).ok().await;
        assert_eq!(call_at(&phone).await[0], "CHAT_CALL_STATE_ENDED");
        let page = teacher.get("/v1/conversations/c:pupil:teacher/messages").ok().await;
        assert_eq!(column(&page["messages"], "content/custom/summary"), json!(["Call ended"]));
        assert_eq!(refusal(join(&pupil)).await, "NotFound");
    });
}

#[test]
fn blocks_and_mutes_hold_for_calls() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [teacher, pupil, parent, _] = school(&node).await;
        let path = "/v1/conversations/g:class/call";

        parent.put("/v1/blocks/teacher", json!({})).ok().await;
        let to_parent = teacher.post("/v1/conversations/c:parent:teacher/call", json!({}));
        assert_eq!(refusal(to_parent).await, "Blocked");

        let mute = json!({ "until": now_ms() + 3_600_000 });
        teacher.put("/v1/groups/class/mutes/pupil", mute).ok().await;
        assert_eq!(refusal(pupil.post(path, json!({}))).await, "Muted");

        teacher.post(path, json!({})).ok().await;
        assert_eq!(parent.get("/v1/ringing").ok().await, json!({}));
        let access = pupil.post(&format!("{path}/answer"), json!({ "device": "phone" })).ok().await;
        assert_eq!(claims_of(string(&access["token"]))["video"]["canPublish"], false);
    });
}

#[test]
fn an_operator_turns_calls_off() {
    simulate(async |world| {
        let node = world.node(json!({ "chat": { "calls_disabled": true } })).await;
        let [teacher, _] = node.enroll(["teacher", "pupil"]).await;
        assert_eq!(refusal(teacher.post(PRIVATE_CALL, json!({}))).await, "UnsupportedRequest");
    });
}

#[test]
fn a_call_that_is_repeated_with_its_key_does_not_ring_again_on_any_node() {
    simulate(async |world| {
        let [first, second, _] = world.cluster(json!({})).await;
        let [teacher, pupil, ..] = school(&first).await;
        let call = |node| {
            teacher.at(node).post(PRIVATE_CALL, json!({})).header("idempotency-key", "calling")
        };
        let decline =
            |node| pupil.at(node).delete(PRIVATE_CALL).header("idempotency-key", "declining");

        let started = call(&first).ok().await;
        let declined = decline(&first).ok().await;
        assert_eq!(call(&first).ok().await, started);
        assert_eq!(refusal(call(&second)).await, "NotFound");

        let next = teacher.post(PRIVATE_CALL, json!({})).ok().await;
        assert_eq!(next["call"]["seq"], "2");
        assert_eq!(refusal(call(&second)).await, "NotFound");
        assert_eq!(decline(&second).ok().await, declined);

        let answer = |node| {
            let path = format!("{PRIVATE_CALL}/answer");
            let answer = pupil.at(node).post(&path, json!({ "device": "phone" }));
            answer.header("idempotency-key", "answering")
        };
        assert_eq!(answer(&first).ok().await["room"], next["room"]);
        assert_eq!(answer(&second).ok().await["room"], next["room"]);
    });
}
