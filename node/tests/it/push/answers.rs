//! What follows from the answers of push services.

use axum::{Json, http::StatusCode, response::IntoResponse as _};
use serde_json::{Value, json};

use super::{CHAT, Pair, PushServices, say, status};
use crate::harness::{Answer, MINUTE, SECOND, StandIn, now_ms, pass, simulate, until};

const WEB_PUSH: &str = "PUSH_KIND_WEB_PUSH";

fn refusal(status: StatusCode, body: Value) -> Answer {
    Answer::with((status, Json(body)).into_response())
}

async fn target(pair: &Pair, device: &str) -> Value {
    pair.bob.get(&format!("/v1/push/targets/{device}")).ok().await
}

#[test]
fn a_target_that_is_gone_is_forgotten_and_reported_to_the_back_end() {
    simulate(async |world| {
        let backend = StandIn::start(|_| Answer::status(204)).await;
        let services = PushServices::start(world).await;
        let mut config = services.config_with_fcm();
        config["callbacks"] =
            json!({ "after": [{ "url": backend.url(), "events": ["push_failed"] }] });
        let pair = Pair::with_config(world, config, services).await;
        let gone = pair.register("gone", pair.services.fcm_device()).await;
        let error =
            json!({ "error": { "code": 404, "details": [{ "errorCode": "UNREGISTERED" }] } });
        gone.answer_next(refusal(StatusCode::NOT_FOUND, error));

        say(&pair.ada, CHAT, "hello").await;
        let call = backend.call("the failure", |call| call.json["events"][0].is_object()).await;
        let fields = ["event", "user", "device", "provider", "removed"];
        let event = fields.map(|name| &call.json["events"][0][name]);
        assert_eq!(json!(event), json!(["push_failed", "bob", "gone", "fcm", true]));
        assert_eq!(pair.bob.get("/v1/push/targets").ok().await, json!({}));
    });
}

#[test]
fn a_busy_service_is_asked_again_when_its_retry_after_says() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let busy = pair.register("busy", pair.services.web_device(WEB_PUSH)).await;
        let later = (StatusCode::TOO_MANY_REQUESTS, [("retry-after", "120")]);
        busy.answer_next(Answer::with(later.into_response()));

        say(&pair.ada, CHAT, "hello").await;
        pass(3 * MINUTE).await;
        let [refused, repeated] = busy.pushes().try_into().unwrap();
        assert_eq!((repeated.at_ms - refused.at_ms) / 1_000, 120);
        assert_eq!(repeated.fields(&["action", "text"]), json!(["alert", "hello"]));
        assert_eq!(target(&pair, "busy").await["failingSince"], Value::Null);
    });
}

#[test]
fn a_push_that_is_too_long_goes_again_without_its_text() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone =
            pair.register("phone", pair.services.web_device("PUSH_KIND_UNIFIED_PUSH")).await;
        phone.answer_next(Answer::status(413));

        say(&pair.ada, CHAT, "hello").await;
        pass(MINUTE).await;
        assert_eq!(phone.all("text"), json!(["hello", null]));
        assert_eq!(target(&pair, "phone").await["failingSince"], Value::Null);
    });
}

#[test]
fn a_token_of_a_development_build_is_found_in_apples_sandbox_and_kept_there() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.register("phone", pair.services.apns_device()).await;
        phone.answer_next(refusal(StatusCode::BAD_REQUEST, json!({ "reason": "BadDeviceToken" })));

        for words in ["hello", "again"] {
            say(&pair.ada, CHAT, words).await;
            pass(MINUTE).await;
        }
        let services: Vec<String> = phone.pushes().into_iter().map(|push| push.service).collect();
        assert_eq!(services, ["apns", "apns-sandbox", "apns-sandbox"]);
        let target = target(&pair, "phone").await;
        assert_eq!(json!([target["sandbox"], target["failingSince"]]), json!([true, null]));
    });
}

#[test]
fn refused_credentials_raise_an_alarm_until_a_new_subscription_gets_the_push() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let refused = pair.register("browser", pair.services.web_device(WEB_PUSH)).await;
        refused.answer_next(Answer::status(401));

        say(&pair.ada, CHAT, "hello").await;
        pass(MINUTE).await;
        assert!(target(&pair, "browser").await["failingSince"].is_string());
        let alarms = status(&pair.node).await["alarms"].take();
        let alarms = alarms.as_array().unwrap().iter();
        let services: Value = alarms.map(|one| json!([one["kind"], one["service"]])).collect();
        assert_eq!(services, json!([[WEB_PUSH, "127.0.0.1"]]));

        let renewed = pair.register("browser", pair.services.web_device(WEB_PUSH)).await;
        pass(SECOND).await;
        assert_eq!(renewed.all("text"), json!(["hello"]));
        assert_eq!(status(&pair.node).await["alarms"], Value::Null);
    });
}

#[test]
fn while_a_provider_is_down_others_go_on_and_then_a_device_gets_one_push_with_the_present_state() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let ios = pair.register("ios", pair.services.apns_device()).await;
        let other = pair.phone().await;

        pair.services.set_apns_down(true);
        for words in ["one", "two", "three"] {
            say(&pair.ada, CHAT, words).await;
            pass(10 * SECOND).await;
        }
        assert_eq!(other.all("text"), json!(["one", "two", "three"]));
        assert!(target(&pair, "ios").await["failingSince"].is_string());

        let refused = ios.pushes().len();
        pair.services.set_apns_down(false);
        until("the retry to end", async || {
            target(&pair, "ios").await["failingSince"].is_null().then_some(())
        })
        .await;
        pass(MINUTE).await;
        let [push] = ios.pushes().split_off(refused).try_into().unwrap();
        assert_eq!(push.fields(&["action", "text", "badge"]), json!(["alert", "three", 3]));
    });
}

#[test]
fn the_status_tells_what_was_sent_and_what_failed_and_a_test_returns_the_providers_answer() {
    simulate(async |world| {
        let pair = Pair::with_fcm(world).await;
        let good = pair.register("good", pair.services.fcm_device()).await;
        let dead = pair.register("dead", pair.services.apns_device()).await;
        let unregistered = json!({ "reason": "Unregistered", "timestamp": now_ms() + 1_000 });
        dead.answer_next(refusal(StatusCode::GONE, unregistered));

        let test = json!({ "user": "bob", "text": "one, two" });
        let deliveries =
            pair.node.backend().post("/v1/push/test", test).ok().await["deliveries"].take();
        let outcome = |one: &Value| json!([one["device"], one["outcome"], one["status"]]);
        let outcomes: Value = deliveries.as_array().unwrap().iter().map(outcome).collect();
        let expected =
            json!([["dead", "PUSH_OUTCOME_GONE", 410], ["good", "PUSH_OUTCOME_ACCEPTED", 200]]);
        assert_eq!(outcomes, expected);
        assert_eq!(good.all("text"), json!(["one, two"]));

        let status = status(&pair.node).await;
        assert_eq!(json!([status["failures"][0], status["recent"][0]]), deliveries);
        assert_eq!(status["failures"][0]["cause"], "Unregistered");
        let mut kinds = status["kinds"].as_array().unwrap().iter();
        assert_eq!(kinds.find(|one| one["kind"] == "PUSH_KIND_FCM").unwrap()["accepted"], "1");

        let targets = pair.bob.get("/v1/push/targets").ok().await;
        let shown = format!("{status} {targets} {}", world.log());
        for device in [good, dead] {
            assert!(!shown.contains(device.token.split_at(20).0), "an address is shown");
        }
    });
}
