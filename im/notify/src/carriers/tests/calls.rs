//! Carriers that read texts out.

use std::collections::BTreeMap;

use serde_json::{Value, json};

use super::{carrier, config};
use crate::carriers::{
    CallbackRequest, Carrier, ReceiptState, Report, Submission, VoiceConfig, http::Api, speech,
};

const SECRET: &str = "0123456789abcdef";

fn twilio() -> Value {
    json!({ "channel": "voice", "sender": "+15005550006" })
}

fn template() -> Value {
    json!({
        "channel": "voice",
        "callback_url": "https://stoa.test/back",
        "callback_secret": SECRET,
        "voice": { "repeat": 3 },
        "http": {
            "body": r#"{"to": "{to}", "say": "{text}", "in": "{language}", "max": {time_limit_s}}"#,
            "receipt_id_field": "id",
            "receipt_state_field": "state",
            "receipt_duration_field": "seconds",
            "delivered_states": ["completed"],
            "busy_states": ["busy"],
            "no_answer_states": ["timeout"],
            "failed_states": ["failed"],
        },
    })
}

fn body(protocol: &str, keys: Value, text: &str) -> String {
    let submission =
        Submission { language: "de".into(), ..Submission::new("m1", "+493012345678", text) };
    let part = Api::new(&config(protocol, keys)).unwrap().split(&submission).unwrap().remove(0);
    assert_eq!(part.cost, 1);
    part.request.body.clone()
}

fn twilio_form(text: &str) -> BTreeMap<String, String> {
    url::form_urlencoded::parse(body("twilio", twilio(), text).as_bytes()).into_owned().collect()
}

#[test]
fn a_text_cannot_leave_its_place_in_the_markup_or_the_form() {
    let form = twilio_form("</Say><Dial>1</Dial>&To=+1\u{0}\u{ffff}ü");
    let expected = "<Response><Pause length=\"1\"/><Say language=\"de-DE\" loop=\"2\">\
        &lt;/Say&gt;&lt;Dial&gt;1&lt;/Dial&gt;&amp;To=+1  ü</Say></Response>";
    assert_eq!(form["Twiml"], expected);
    assert_eq!([&form["To"], &form["Timeout"], &form["TimeLimit"]], ["+493012345678", "30", "90"]);
}

#[test]
fn twilio_gets_the_nearest_locale_that_it_speaks() {
    for (tag, locale) in [
        ("de-AT", "de-AT"),
        ("de-CH", "de-DE"),
        ("es-419", "es-ES"),
        ("zh-Hans-CN", "zh-CN"),
        ("zh-Hant-TW", "zh-TW"),
        ("cy-GB", "cy-GB"),
    ] {
        let submission = Submission { language: tag.into(), ..Submission::new("m1", "+1", "Hi") };
        let twiml = speech::twiml(&submission, &VoiceConfig::default());
        assert!(twiml.contains(&format!("language=\"{locale}\"")), "{tag}: {twiml}");
    }
}

#[test]
fn the_longest_text_is_one_call_within_twilios_limit() {
    assert!(twilio_form(&"\"".repeat(500))["Twiml"].len() <= 4000);
}

#[test]
fn a_template_gets_the_text_as_often_as_it_is_to_be_heard() {
    let sent: Value = serde_json::from_str(&body("http", template(), "1, 2.")).unwrap();
    let expected =
        json!({ "to": "+493012345678", "say": "1, 2.\n1, 2.\n1, 2.", "in": "de", "max": 90 });
    assert_eq!(sent, expected);
}

#[test]
fn a_receipt_tells_how_a_call_ended() {
    let carrier = carrier("http", template());
    let query = &format!("token={SECRET}");
    for (body, expected) in [
        ("id=1&state=completed&seconds=12.4", ReceiptState::Answered { seconds: Some(12) }),
        ("id=1&state=completed&seconds=-1", ReceiptState::Answered { seconds: None }),
        ("id=1&state=completed", ReceiptState::Answered { seconds: None }),
        ("id=1&state=busy", ReceiptState::Busy),
        ("id=1&state=timeout", ReceiptState::NoAnswer),
        ("id=1&state=failed", ReceiptState::Failed),
        ("id=1&state=ringing", ReceiptState::Pending),
    ] {
        let request = CallbackRequest { query, body: body.as_bytes(), signature: "" };
        let reports = carrier.parse_callback(&request).unwrap();
        assert!(matches!(&reports[..], [Report::Receipt(it)] if it.state == expected), "{body}");
    }
}

#[test]
fn an_invalid_key_of_calls_is_named_with_its_cause() {
    let spoken = json!({ "http": { "body": r#"{"to": "{to}", "x": "{twiml}"}"# } });
    let endless = json!({ "channel": "voice", "sender": "+1500", "voice": { "repeat": 0 } });
    for (protocol, keys, expected) in [
        ("smpp", json!({ "channel": "voice" }), "channel can be voice only"),
        ("kannel", json!({ "channel": "voice" }), "channel can be voice only"),
        ("twilio", json!({ "channel": "voice", "sender": "Stoa" }), "sender must be the number"),
        ("twilio", json!({ "voice": { "repeat": 3 } }), "voice needs channel"),
        ("twilio", endless, "voice.repeat must be from 1 to 5"),
        ("http", spoken, "channel must be voice"),
    ] {
        let error = Carrier::new(&config(protocol, keys)).unwrap_err().to_string();
        assert!(error.contains(expected), "{error}");
    }
}
