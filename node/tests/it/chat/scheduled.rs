//! Messages that the server sends at a set time.

use std::time::Duration;

use serde_json::{Value, json};

use super::support::{
    ADA_AND_BOB, assert_says, number, online, pushed, rows, send, table, text_of, texts,
};
use crate::harness::{
    Answer, Call, Client, DAY, HOUR, MINUTE, SECOND, StandIn, now_ms, pass, simulate, text,
};

/// The request that schedules a text to Bob.
fn schedule(words: &str, ahead: Duration) -> Value {
    let mut request = send("bob", words);
    request["at"] = (now_ms() + u64::try_from(ahead.as_millis()).unwrap()).into();
    request
}

async fn list(user: &Client) -> Value {
    user.get("/v1/scheduled").ok().await["messages"].take()
}

#[test]
fn a_message_is_reviewed_when_it_is_scheduled_and_arrives_at_its_time_like_any_other() {
    simulate(async |world| {
        let soften = |call: &Call| match text_of(&call.json).as_str() {
            Some("rude") => Answer::json(json!({ "content": text("kind") })),
            _ => Answer::status(204),
        };
        let backend = StandIn::start(soften).await;
        let before = json!([{ "url": backend.url(), "kinds": ["message"] }]);
        let after = json!([{ "url": backend.url(), "events": ["message_sent"] }]);
        let node = world.node(json!({ "callbacks": { "before": before, "after": after } })).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;

        let mut wanted = schedule("rude", 90 * SECOND);
        let unwanted = schedule("never", 91 * SECOND);
        let cmid = wanted["send"]["cmid"].clone();
        ada.ok(json!({ "schedule": wanted })).await;
        ada.ok(json!({ "schedule": unwanted })).await;
        ada.push("changed", |change| change["entity"] == "ENTITY_SCHEDULED").await;
        let listed = ada.ok(json!({ "scheduledList": {} })).await;
        assert_eq!(texts(&listed["messages"]), json!(["kind", "never"]));
        let question = backend.call("the question", |call| call.json["cmid"] == cmid).await;
        assert_eq!(number(&question.json["scheduledAt"]), wanted["at"]);

        ada.ok(json!({ "scheduledCancel": { "cmid": unwanted["send"]["cmid"] } })).await;
        wanted["at"] = (now_ms() + 60_000).into();
        ada.ok(json!({ "schedule": wanted })).await;
        pass(MINUTE - SECOND).await;
        assert_eq!(pushed(&bob, ADA_AND_BOB), json!([]));
        pass(2 * SECOND).await;
        let fields = ["seq", "sender", "cmid", "content/text/text"];
        assert_eq!(table(&pushed(&bob, ADA_AND_BOB), &fields), json!([["1", "ada", cmid, "kind"]]));
        assert_eq!(list(&node.user("ada")).await, Value::Null);

        let told = backend.call("the event", |call| call.json["event"] == "events").await;
        assert_eq!(table(&told.json["events"], &["user", "scheduled"]), json!([["ada", true]]));

        pass(MINUTE).await;
        let said = texts(&pushed(&bob, ADA_AND_BOB));
        assert_eq!(said, json!(["kind"]), "the former times send nothing");
    });
}

#[test]
fn a_message_that_is_refused_at_its_time_stays_listed_with_the_reason() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        bob.put("/v1/blocks/ada", json!({})).ok().await;
        ada.post("/v1/scheduled", schedule("hello", MINUTE)).ok().await;

        pass(MINUTE - SECOND).await;
        assert_eq!(list(&ada).await[0]["failure"], Value::Null);
        pass(2 * SECOND).await;
        let refused = list(&ada).await[0].take();
        assert_eq!(refused["failure"]["name"], "Blocked");

        ada.post("/v1/scheduled/cancel", json!({ "cmid": refused["cmid"] })).ok().await;
        assert_eq!(list(&ada).await, Value::Null);
    });
}

#[test]
fn a_time_that_is_missing_in_seconds_or_over_a_year_ahead_is_refused() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let mut in_seconds = send("bob", "x");
        in_seconds["at"] = (now_ms() / 1_000).into();

        for request in [send("bob", "x"), in_seconds, schedule("x", 400 * DAY)] {
            let problem = ada.post("/v1/scheduled", request).await.json;
            assert_says(&problem["detail"], "at: ");
        }
    });
}

#[test]
fn the_message_after_a_hundred_scheduled_ones_is_refused_before_the_log() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let add = || node.backend().post("/v1/scheduled?as=ada", schedule("x", HOUR));
        let screened_out = async || node.metric("stoa_log_commands_screened_out_total", &[]).await;
        for _ in 0..100 {
            add().ok().await;
        }

        let before = screened_out().await;
        assert_says(&add().await.json["detail"], "scheduled messages");
        assert_eq!(screened_out().await, before + 1);
        assert_eq!(node.metric("stoa_im_scheduled_refused_total", &[]).await, 1);
        assert_eq!(rows(&list(&ada).await).len(), 100);
    });
}
