//! Settings and targets in the REST API.

use serde_json::{Value, json};

use super::Pair;
use crate::harness::{Request, simulate};

const SETTINGS: &str = "/v1/push/settings";
const PHONE: &str = "/v1/push/targets/phone";

/// Checks the name of a request's error, and that the response has these words.
async fn check_refusal(request: Request, name: &str, words: &str) {
    let response = request.await;
    let is_expected = response.json["name"] == name && response.text().contains(words);
    assert!(is_expected, "not {name} with {words:?}: {}", response.text());
}

#[test]
fn settings_are_read_as_people_write_them() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [bob] = node.enroll(["bob"]).await;
        let period = json!({ "days": ["Friday", "sat"], "start": "7:30", "end": "24:00" });
        let quiet_hours = json!({ "timeZone": "america/new york", "periods": [period] });

        let change = json!({ "quietHours": quiet_hours, "smsLastResort": true });
        let expected = json!({
            "enabled": true,
            "preview": "PUSH_PREVIEW_ALL",
            "mentionsWhenMuted": true,
            "mentionsWhenQuiet": false,
            "callsWhenQuiet": false,
            "smsLastResort": true,
            "quietHours": {
                "timeZone": "America/New_York",
                "periods": [{ "days": ["fri", "sat"], "start": "07:30", "end": "00:00" }],
            },
        });
        assert_eq!(bob.patch(SETTINGS, change).ok().await, expected);
    });
}

#[test]
fn wrong_settings_name_their_field() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [bob] = node.enroll(["bob"]).await;
        let period = |period| json!({ "quietHours": { "timeZone": "UTC", "periods": [period] } });

        for (change, cause) in [
            (json!({ "quietHours": { "timeZone": "Berlin" } }), "timeZone"),
            (period(json!({ "start": "22:00", "end": "7" })), "periods[0].end"),
            (period(json!({ "start": "22:00", "end": "07:00", "days": ["s"] })), "periods[0].days"),
            (json!({ "mute": true }), "none of enabled"),
        ] {
            check_refusal(bob.patch(SETTINGS, change), "MalformedRequest", cause).await;
        }
    });
}

#[test]
fn a_subscription_is_registered_as_a_browser_gives_it_and_wrong_requests_name_their_cause() {
    simulate(async |world| {
        let Pair { node, services, bob, .. } = Pair::start(world).await;
        let phone = bob.with_claims(json!({ "sub": "bob", "im": true, "did": "phone" }));
        let backend = node.backend();
        let mut subscription = services.web_device("PUSH_KIND_WEB_PUSH").target;
        let kind = subscription.as_object_mut().unwrap().remove("kind").unwrap();
        subscription["expirationTime"] = Value::Null;

        assert_eq!(phone.put(PHONE, subscription.clone()).ok().await["kind"], kind);
        phone.delete(PHONE).ok().await;

        for (target, cause) in [
            (json!({ "token": "abc" }), "kind is missing"),
            (json!({ "kind": "PUSH_KIND_APNS", "token": "abc" }), "token is not"),
            (json!({ "endpoint": subscription["endpoint"], "keys": {} }), "keys.p256dh"),
        ] {
            check_refusal(phone.put(PHONE, target), "PushTargetInvalid", cause).await;
        }
        for (request, name, cause) in [
            (phone.put("/v1/push/targets/laptop", subscription.clone()), "ChatNotPermitted", ""),
            (backend.put(&format!("{PHONE}?as=nobody"), subscription), "AccountNotFound", ""),
            (phone.get(PHONE), "PushTargetNotFound", ""),
            (backend.get("/v1/push/targets"), "MalformedRequest", "parameter as"),
            (phone.get("/v1/push/status"), "GrantMissing", ""),
            (phone.post("/v1/push/test", json!({ "user": "ada" })), "GrantMissing", ""),
            (phone.post("/v1/push/test", json!({})), "PushTargetNotFound", ""),
            (phone.post("/v1/push/calls", json!({ "user": "ada" })), "FieldLength", "call"),
        ] {
            check_refusal(request, name, cause).await;
        }
    });
}
