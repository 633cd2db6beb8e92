use std::sync::Arc;

use serde_json::{Value, json};

use super::{carrier, config};
use crate::carriers::{
    CallbackError, CallbackRequest, Fault, ReceiptState, Report, Submission,
    http::{Api, Request},
    queue::Answer,
};

const TOKEN: &str = "token=0123456789abcdef";

fn template() -> Value {
    json!({
        "url": "https://carrier.test/{template}?to={to}",
        "callback_url": "https://stoa.test/back",
        "callback_secret": "0123456789abcdef",
        "number_errors": [33],
        "retry_errors": ["BUSY"],
        "http": {
            "headers": ["X-Key: {password} {param.2}"],
            "body": r#"{"sms":{"text":"{text}","back":"{callback}"},"more":{}}"#,
            "id_field": "/data/id",
            "error_field": "code",
            "success_codes": [0],
            "callback_list_field": "/results",
            "receipt_id_field": "id",
            "receipt_state_field": "/status/name",
            "delivered_states": ["delivered"],
            "failed_states": ["expired"],
            "from_field": "from",
            "text_field": "text",
        },
    })
}

fn request(text: &str) -> (Api, Arc<Request>) {
    let api = Api::new(&config("http", template())).unwrap();
    let submission = Submission {
        template: "a/b".into(),
        parameters: vec![String::new(), "x\r\ny".into()],
        ..Submission::new("m1", "+4915112345678", text)
    };
    let request = api.split(&submission).unwrap().remove(0).request;
    (api, request)
}

#[test]
fn values_are_escaped_for_where_they_stand_and_not_expanded_again() {
    let text = "\"{password}\"\n\\ 😀";
    let (_, request) = request(text);
    assert_eq!(request.url.as_str(), "https://carrier.test/a%2Fb?to=%2B4915112345678");
    assert_eq!(request.headers["x-key"], "s3cret x  y");
    let back = format!("https://stoa.test/back?reference=m1&{TOKEN}");
    let expected = json!({ "sms": { "text": text, "back": back }, "more": {} });
    assert_eq!(serde_json::from_str::<Value>(&request.body).unwrap(), expected);
}

#[test]
fn status_and_error_code_decide_what_became_of_a_text() {
    let (api, request) = request("hi");
    for (status, body, expected) in [
        (200, "\u{feff}{\"code\":0,\"data\":{\"id\":17}}", "17"),
        (202, "code=0", "m1"),
        (200, r#"{"code":33}"#, "number"),
        (200, r#"{"code":34}"#, "carrier"),
        (200, r#"{"code":"busy"}"#, "throttled"),
        (200, "<html>", "missing"),
        (302, "", "carrier"),
        (401, "", "carrier"),
        (429, "", "throttled"),
        (503, "", "not sent"),
        (504, "", "missing"),
    ] {
        let answer = api.read_response(&request, status, body.as_bytes());
        let kind = match &answer {
            Answer::Accepted { id } => id,
            Answer::Refused { fault: Fault::Number, .. } => "number",
            Answer::Refused { fault: Fault::Carrier, .. } => "carrier",
            Answer::Throttled { .. } => "throttled",
            Answer::NotSent { .. } => "not sent",
            Answer::Missing { .. } => "missing",
        };
        assert_eq!(kind, expected, "{status} {body}");
    }
}

#[test]
fn a_callback_needs_the_token_and_may_hold_a_list() {
    let carrier = carrier("http", template());
    let body = json!({ "results": [
        { "id": 17, "status": { "name": "DELIVERED" } },
        { "id": 18, "status": { "name": "queued" } },
        { "from": "4915112345678", "text": "STOP" },
    ] })
    .to_string();
    let parse = |query, body: &str| {
        carrier.parse_callback(&CallbackRequest { query, body: body.as_bytes(), signature: "" })
    };
    let reports = parse(TOKEN, &body).unwrap();
    let [Report::Receipt(first), Report::Receipt(second), Report::Inbound(third)] = &reports[..]
    else {
        panic!("{reports:?}")
    };
    assert_eq!((first.id.as_str(), first.state), ("17", ReceiptState::Delivered));
    assert_eq!((second.state, third.from.as_str()), (ReceiptState::Pending, "+4915112345678"));
    for query in ["", "token=", "token=0123456789abcdeF"] {
        assert_eq!(parse(query, &body), Err(CallbackError::Forged));
    }
    assert_eq!(parse(TOKEN, "{}"), Err(CallbackError::Malformed));
}

#[test]
fn a_carrier_without_a_callback_url_takes_no_callback() {
    let request = CallbackRequest { query: "token=&reference=m1&status=1", ..Default::default() };
    for protocol in ["kannel", "twilio", "smpp"] {
        let refused = carrier(protocol, json!({})).parse_callback(&request);
        assert_eq!(refused, Err(CallbackError::Forged));
    }
}
