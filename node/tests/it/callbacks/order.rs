//! Messages that wait for their review: their order, their sockets and their repetitions.

use futures_util::future::join_all;
use serde_json::json;
use tokio::time::Instant;

use super::support::{moderate, questions, reviewed_by};
use crate::{
    chat::support::{ADA_AND_BOB, MOMENT, online, pushed, received, send, table, text_of, texts},
    harness::{Answer, Call, ChatSocket, MINUTE, SECOND, pass, simulate, text},
};

#[test]
fn a_senders_messages_keep_their_order_behind_a_slow_callback_while_all_others_pass() {
    simulate(async |world| {
        let slow_once = |call: &Call| match text_of(&call.json).as_str() {
            Some("slow") => Answer::status(204).after(4 * SECOND),
            _ => moderate(call),
        };
        let (node, backend) = reviewed_by(world, slow_once).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        let names: [String; 50] = std::array::from_fn(|index| format!("other{index}"));
        let others = online(&node, names.each_ref().map(String::as_str)).await;

        let recall = json!({ "withdraw": { "conversation": ADA_AND_BOB, "seq": "2" } });
        let requests = [send("bob", "slow"), send("bob", "spam"), send("bob", "fast"), recall];
        let held = join_all(requests.map(|request| ada.ask(request)));
        let meanwhile = async {
            pass(SECOND).await;
            assert_eq!(backend.calls().len(), 3, "all three are asked about at once");

            let began = Instant::now();
            join_all(others.iter().map(|other| other.send("bob", "passing"))).await;
            ada.send("other0", "elsewhere").await;
            assert!(began.elapsed() < MOMENT);
            assert_eq!(pushed(&bob, ADA_AND_BOB), json!([]));
        };
        let (replies, ()) = tokio::join!(held, meanwhile);

        let [slow, spam, fast, recall] = replies.try_into().unwrap();
        assert_eq!(slow.unwrap()["seq"], "1");
        assert_eq!(spam.unwrap_err()["name"], "CallbackRefused");
        assert_eq!(fast.unwrap()["seq"], "2");
        recall.unwrap();
        assert_eq!(texts(&received(&bob, ADA_AND_BOB, 2).await), json!(["slow", "fast"]));
    });
}

#[test]
fn a_message_under_review_is_stored_although_its_socket_closes() {
    simulate(async |world| {
        let (node, backend) = reviewed_by(world, |_| Answer::status(204).after(4 * SECOND)).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;

        ada.tell(send("bob", "goodbye")).await;
        backend.call("the question", |_| true).await;
        drop(ada);
        assert_eq!(pushed(&bob, ADA_AND_BOB), json!([]));
        assert_eq!(texts(&received(&bob, ADA_AND_BOB, 1).await), json!(["goodbye"]));
    });
}

#[test]
fn the_same_cmid_is_one_call_and_one_text_under_review_when_stored_and_after_a_restart() {
    simulate(async |world| {
        let mut count = 0;
        let numbered = move |_: &Call| {
            count += 1;
            Answer::json(json!({ "content": text(&format!("call {count}")) })).after(SECOND)
        };
        let (node, backend) = reviewed_by(world, numbered).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let phone = ChatSocket::connect(&ada, "phone").await;
        let request = send("bob", "call");
        let mut reworded = request.clone();
        reworded["send"]["content"] = text("another text");

        let mut replies = join_all([phone.ok(request.clone()), phone.ok(request.clone())]).await;
        replies.push(phone.ok(reworded).await);
        node.restart().await;
        replies.push(ada.post("/v1/messages", request["send"].clone()).ok().await);

        let expected = json!([["1", null], ["1", true], ["1", true], ["1", true]]);
        assert_eq!(table(&replies.into(), &["seq", "duplicate"]), expected);
        assert_eq!(texts(&questions(&backend)), json!(["call"]));
        let page = bob.get("/v1/conversations/c:ada:bob/messages").ok().await;
        assert_eq!(texts(&page["messages"]), json!(["call 1"]));
    });
}

#[test]
fn a_refusal_is_remembered_for_a_minute() {
    simulate(async |world| {
        let (node, backend) = reviewed_by(world, moderate).await;
        let [ada, _] = online(&node, ["ada", "bob"]).await;
        let request = send("bob", "spam");
        ada.refused(request.clone()).await;

        pass(MINUTE - SECOND).await;
        ada.refused(request.clone()).await;
        assert_eq!(backend.calls().len(), 1);

        pass(SECOND).await;
        ada.refused(request).await;
        assert_eq!(backend.calls().len(), 2);
    });
}
