//! Every documented answer of every service, and what it leads to.

use std::time::Duration;

use proto::time::LogTime;
use serde_json::json;

use super::NOW;
use crate::providers::{
    Outcome::{self, Accepted, Rejected},
    Provider, Report, apns, fcm,
    http::{
        Answer,
        Verdict::{Done, Retry},
        parse_retry_after,
    },
    web, webhook,
};

const GONE: Outcome = Outcome::GONE;
const LATER: Outcome = Outcome::LATER;

fn answer(status: u16, body: &str) -> Answer {
    Answer { status, retry_after: None, body: body.into() }
}

const fn alarm(minutes: u64) -> Outcome {
    Outcome::Alarm { after: Duration::from_mins(minutes) }
}

#[test]
fn every_answer_of_web_push_is_classified() {
    let mismatch = r#"{"reason":"VapidPkHashMismatch"}"#;
    let google = "the VAPID credentials in the authorization header do not correspond to the ..";
    for (status, body, knows_key, verdict) in [
        (200, "", false, Done(Accepted)),
        (201, "", false, Done(Accepted)),
        (202, "", false, Done(Accepted)),
        (301, "", true, Done(Rejected)),
        (404, "", false, Done(GONE)),
        (410, "", false, Done(GONE)),
        (400, mismatch, true, Done(GONE)),
        (403, google, true, Done(GONE)),
        (401, r#"{"message":"VAPID public key mismatch"}"#, true, Done(GONE)),
        (400, mismatch, false, Done(alarm(60))),
        (400, "", true, Done(alarm(60))),
        (401, "", true, Done(alarm(60))),
        (403, r#"{"reason":"BadJwtToken"}"#, true, Done(alarm(60))),
        (413, "", true, Retry(web::answer::WithoutText, Rejected)),
        (429, "", true, Done(LATER)),
        (500, "", true, Done(LATER)),
        (507, "", true, Done(LATER)),
    ] {
        let found = web::answer::classify(&answer(status, body), knows_key);
        assert_eq!(found, verdict, "{status} {body}");
    }
}

#[test]
fn every_answer_of_apns_is_classified() {
    use apns::answer::{Refusal, Remedy, classify};
    let gone_since = Outcome::Gone { since: Some(LogTime(5)) };
    for (status, reason, verdict) in [
        (200, "", Done(Accepted)),
        (410, "Unregistered", Done(gone_since)),
        (410, "ExpiredToken", Done(gone_since)),
        (400, "BadDeviceToken", Retry(Remedy::OtherEnvironment, GONE)),
        (400, "DeviceTokenNotForTopic", Done(GONE)),
        (400, "BadCollapseId", Retry(Remedy::WithoutText, Rejected)),
        (413, "PayloadTooLarge", Retry(Remedy::WithoutText, Rejected)),
        (403, "ExpiredProviderToken", Retry(Remedy::NewToken, alarm(5))),
        (403, "InvalidProviderToken", Done(alarm(5))),
        (403, "BadEnvironmentKeyInToken", Done(alarm(5))),
        (403, "BadEnvironmentKeyIdInToken", Done(alarm(5))),
        (429, "TooManyProviderTokenUpdates", Done(alarm(5))),
        (429, "TooManyRequests", Done(LATER)),
        (500, "InternalServerError", Done(LATER)),
        (503, "Shutdown", Done(LATER)),
    ] {
        let answer = answer(status, &json!({ "reason": reason, "timestamp": 5 }).to_string());
        assert_eq!(classify(&answer, &Refusal::of(&answer)), verdict, "{status} {reason}");
    }
}

#[test]
fn every_answer_of_fcm_is_classified() {
    use fcm::answer::{Refusal, Remedy, classify};
    let code = |code: &str| json!({ "errorCode": code });
    let field = |field: &str| json!({ "fieldViolations": [{ "field": field }] });
    let (malformed, invalid) = ("The registration token is not valid", code("INVALID_ARGUMENT"));
    let in_a_minute = Outcome::Later { after: Some(Duration::from_mins(1)) };
    for (status, detail, message, verdict) in [
        (200, json!({}), "", Done(Accepted)),
        (401, code("THIRD_PARTY_AUTH_ERROR"), "", Done(Rejected)),
        (404, code("UNREGISTERED"), "", Done(GONE)),
        (404, json!({}), "no such project", Done(alarm(5))),
        (403, code("SENDER_ID_MISMATCH"), "", Done(GONE)),
        (403, json!({}), "permission denied", Done(alarm(5))),
        (400, invalid.clone(), malformed, Done(GONE)),
        (400, field("message.token"), "", Done(GONE)),
        (400, invalid, "Message is too big", Retry(Remedy::WithoutText, Rejected)),
        (400, field("message.android.ttl"), "", Retry(Remedy::WithoutText, Rejected)),
        (401, json!({}), "", Retry(Remedy::NewToken, alarm(5))),
        (429, code("QUOTA_EXCEEDED"), "", Done(in_a_minute)),
        (500, code("INTERNAL"), "", Done(LATER)),
        (503, code("UNAVAILABLE"), "", Done(LATER)),
    ] {
        let body = json!({ "error": { "message": message, "details": [detail] } }).to_string();
        let answer = answer(status, &body);
        assert_eq!(classify(&answer, &Refusal::of(&answer)), verdict, "{status} {body}");
    }
}

#[test]
fn a_refused_service_account_is_an_alarm_and_a_busy_token_service_is_not() {
    let granted = |status, body| fcm::oauth::granted(&answer(status, body));
    let token = granted(200, r#"{"access_token":"t","expires_in":60}"#);
    assert_eq!(token, Ok(("t".to_owned(), Duration::from_mins(1))));
    let refused = granted(400, r#"{"error":"invalid_grant"}"#).unwrap_err();
    assert_eq!((refused.outcome, &*refused.reason), (alarm(5), "no access token: invalid_grant"));
    assert_eq!(granted(200, "<html>").unwrap_err().outcome, alarm(5));
    assert_eq!(granted(503, "").unwrap_err().outcome, LATER);
}

#[test]
fn the_webhook_answers_for_each_push_of_a_batch() {
    use webhook::answer::{Exceptions, classify};
    let outcomes = |status, body| {
        let answer = answer(status, body);
        ["a", "b", "c"].map(|id| classify(&answer, &Exceptions::of(&answer), id).outcome)
    };
    assert_eq!(outcomes(200, r#"{"gone":["a"],"later":["c"]}"#), [GONE, Accepted, LATER]);
    assert_eq!(outcomes(200, r#"{"gone":["b"],"later":null}"#), [Accepted, GONE, Accepted]);
    assert_eq!(outcomes(200, "OK"), [Accepted; 3]);
    assert_eq!(outcomes(503, r#"{"gone":["a"]}"#), [LATER; 3]);
    assert_eq!(outcomes(410, ""), [alarm(1); 3]);
}

#[test]
fn retry_after_is_read_as_seconds_or_a_date_and_bounded() {
    let seconds = |value| parse_retry_after(value, NOW).map(|wait| wait.as_secs());
    assert_eq!(seconds("120"), Some(120));
    assert_eq!(seconds("Fri, 15 Jan 2027 08:01:30 GMT"), Some(90));
    assert_eq!(seconds("Thu, 01 Jan 1970 00:00:00 GMT"), Some(1));
    assert_eq!(seconds("18446744073709551615"), Some(86_400));
    assert_eq!([seconds("soon"), seconds("-1"), seconds("")], [None; 3]);
}

#[test]
fn backoff_doubles_up_to_five_minutes() {
    let seconds =
        |provider: Provider| [1, 2, 3, 10, u32::MAX].map(|n| provider.backoff(n).as_secs());
    assert_eq!(seconds(Provider::Apns), [1, 2, 4, 300, 300]);
    assert_eq!(seconds(Provider::Fcm), [10, 20, 40, 300, 300]);
}

#[test]
fn a_reason_is_short_and_repeats_no_address() {
    let reason = |text: &str| Report::new(GONE, None, text).reason;
    assert_eq!(reason(&format!("no\r\nsuch /push/abc or {}", "f".repeat(64))), "no such .. or ..");
    assert_eq!(reason(&"word ".repeat(1_000)).len(), 120);
}
