//! The messages of back ends: rights, routing, budgets, opt-outs and schedules.

use std::time::Duration;

use axum::{Json, http::StatusCode, response::IntoResponse as _};
use serde_json::{Value, json};

use super::{
    BUDGET_SPENT, Carrier, NUMBER, OPTED_OUT, approve, config, error_code, message_with_status,
    node_with_carrier, opt_outs_of, send, send_test,
};
use crate::harness::{Answer, MINUTE, SECOND, now_ms, pass, simulate, skip};

const DAY_MS: u64 = 86_400_000;

fn next_midnight_ms() -> u64 {
    now_ms().next_multiple_of(DAY_MS)
}

#[test]
fn only_back_ends_reach_what_is_not_about_codes_and_ones_own_number() {
    simulate(async |world| {
        let (node, _carrier) = node_with_carrier(world, json!({})).await;
        let [eve] = node.enroll(["eve"]).await;
        let api = node.anonymous().get("/v1/openapi.json").ok().await;
        let mut guarded = api["paths"].as_object().unwrap().clone();
        guarded.retain(|path, _| {
            let is_open = path.starts_with("/v1/sms/codes") || path.starts_with("/v1/sms/carriers");
            path.starts_with("/v1/sms/") && !is_open
        });
        assert!(guarded.len() >= 14);

        for (path, operations) in guarded {
            for method in operations.as_object().unwrap().keys() {
                let path = path.replace("{id}", "x");
                let response = eve.request(&method.to_uppercase(), &path, Value::Null).await;
                assert_eq!(response.status, 403, "{method} {path}");
            }
        }
    });
}

#[test]
fn the_next_carrier_takes_over_on_an_error_of_the_carrier_not_of_the_number() {
    simulate(async |world| {
        let cheap = Carrier::of_texts("cheap").await;
        let dear = Carrier::of_texts("dear").await;
        let routes =
            json!([{ "carrier": "dear", "price": 0.07 }, { "carrier": "cheap", "price": 0.05 }]);
        let node = world.node(config(&[&dear, &cheap], json!({ "routes": routes }))).await;
        approve(&node, "note", json!({ "kind": "notice", "text": "A note." })).await;
        cheap.server.answer(|call| {
            let error = if call.json["to"] == NUMBER { "bad_sender" } else { "bad_number" };
            Answer::with((StatusCode::BAD_REQUEST, Json(json!({ "error": error }))).into_response())
        });

        let moved = send(&node, json!({ "to": [NUMBER], "template": "note" })).await;
        dear.text_to(NUMBER).await.report(&node, "delivered").await;
        let message = message_with_status(&node, &moved, "delivered").await;
        let attempts = message["attempts"].as_array().unwrap().iter();
        let causes: Value = attempts.map(|one| json!([one["carrier"], one["cause"]])).collect();
        assert_eq!(causes, json!([["cheap", "rejected"], ["dear", null]]));

        let invalid = send(&node, json!({ "to": ["+4915110000004"], "template": "note" })).await;
        assert_eq!(message_with_status(&node, &invalid, "failed").await["cause"], "invalid_number");
        pass(MINUTE).await;
        assert_eq!(dear.texts_to("+4915110000004"), []);
    });
}

#[test]
fn a_countrys_budget_warns_at_half_and_refuses_what_would_exceed_it_until_midnight() {
    simulate(async |world| {
        let keys = json!({
            "countries": ["FR"],
            "budgets": [{ "country": "FR", "daily": 0.15 }],
            "routes": [{ "carrier": "only", "price": 0.07 }],
        });
        let (node, carrier) = node_with_carrier(world, keys).await;
        let [first, second, third] = ["+33612345671", "+33612345672", "+33612345673"];
        let has_warned = || {
            let is_warning = |line: &str| line.contains("half of today's SMS budget");
            world.log().lines().any(|line| is_warning(line) && line.contains("FR"))
        };

        for (number, is_half_spent) in [(first, false), (second, true)] {
            carrier.text_after(number, send_test(&node, number)).await;
            pass(5 * SECOND).await;
            assert_eq!(has_warned(), is_half_spent);
        }

        let until_midnight_ms = next_midnight_ms() - now_ms();
        let refusal = send_test(&node, third).await;
        assert_eq!((refusal.status, &refusal.json["code"]), (429, &json!(BUDGET_SPENT)));
        let wait_ms = refusal.json["retry"]["after_ms"].as_u64().unwrap();
        assert!(wait_ms.abs_diff(until_midnight_ms) < 1_000, "{wait_ms}");
        assert_eq!(node.metric("stoa_sms_refused_total", &[("reason", "budget")]).await, 1);

        let spent = json!({ "country": "FR", "spentMicros": "140000", "limitMicros": "150000" });
        assert_eq!(node.backend().get("/v1/sms/budgets").ok().await["budgets"][1], spent);

        skip(Duration::from_millis(wait_ms) - MINUTE).await;
        assert_eq!(error_code(send_test(&node, third)).await, BUDGET_SPENT);
        pass(MINUTE).await;
        carrier.text_after(third, send_test(&node, third)).await;
    });
}

#[test]
fn stop_ends_messages_to_a_number_until_start_or_the_back_end_says_otherwise() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({ "default_country": "DE" })).await;
        let backend = node.backend();

        carrier.pass_on_reply(&node, NUMBER, "Stop!").await;
        assert_eq!(error_code(send_test(&node, NUMBER)).await, OPTED_OUT);
        let list = backend.get("/v1/sms/opt-outs").ok().await;
        let opt_outs = list["optOuts"].as_array().unwrap().iter();
        let sources: Value = opt_outs.map(|one| json!([one["number"], one["source"]])).collect();
        assert_eq!(sources, json!([["+49…001", "reply"]]));

        carrier.pass_on_reply(&node, NUMBER, "start").await;
        assert_eq!(opt_outs_of(&node, NUMBER).await, [] as [Value; 0]);

        let added =
            backend.post("/v1/sms/opt-outs", json!({ "number": "0151 20010001" })).ok().await;
        assert_eq!(error_code(send_test(&node, NUMBER)).await, OPTED_OUT);
        backend.delete(&format!("/v1/sms/opt-outs/{}", added["id"].as_str().unwrap())).ok().await;

        let sent = send_test(&node, NUMBER).ok().await;
        carrier.text_to(NUMBER).await.report(&node, "delivered").await;
        message_with_status(&node, sent["id"].as_str().unwrap(), "delivered").await;
    });
}

#[test]
fn a_scheduled_text_leaves_at_its_time_after_a_restart_unless_it_is_cancelled() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        approve(&node, "note", json!({ "kind": "notice", "text": "A note." })).await;
        let at_ms = now_ms() + 60_000;
        let due = send(&node, json!({ "to": [NUMBER], "template": "note", "at": at_ms })).await;
        let unwanted = json!({ "to": ["+4915110000007"], "template": "note", "at": at_ms });
        let unwanted = send(&node, unwanted).await;
        let cancel = |id| node.backend().delete(&format!("/v1/sms/messages/{id}"));

        node.restart().await;
        assert_eq!(cancel(&unwanted).ok().await["cause"], "cancelled");

        let text = carrier.text_to(NUMBER).await;
        assert!((at_ms..at_ms + 1_000).contains(&text.at_ms), "{text:?} instead of at {at_ms}");
        text.report(&node, "delivered").await;
        message_with_status(&node, &due, "delivered").await;
        assert_eq!(error_code(cancel(&due)).await, 3027);

        pass(MINUTE).await;
        assert_eq!(carrier.texts(), [text]);
    });
}

#[test]
fn marketing_waits_for_the_morning_in_its_country() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({ "countries": ["JP"] })).await;
        let sale = json!({ "kind": "marketing", "text": "Sale. Reply STOP to opt out." });
        approve(&node, "sale", sale).await;

        // In Japan it is 21:00 now, and 9:00 at midnight in UTC.
        let opening_ms = next_midnight_ms();
        let id = send(&node, json!({ "to": ["+819012345678"], "template": "sale" })).await;
        skip(Duration::from_millis(opening_ms - now_ms()) - MINUTE).await;
        node.restart().await;
        let message = message_with_status(&node, &id, "scheduled").await;
        assert_eq!(message["sendAt"], opening_ms.to_string());

        let text = carrier.text_to("+819012345678").await;
        assert_eq!(text.at_ms / 1_000, opening_ms / 1_000);
    });
}
