use serde_json::json;

use super::{carrier, config};
use crate::carriers::{Carrier, CarrierConfig};

#[test]
fn a_faulty_table_is_refused_by_its_key_and_without_its_secrets() {
    let api = "https://carrier.test/send?to={to}";
    let callback = "https://stoa.test/callback";
    for (protocol, more, key) in [
        ("smpp", json!({ "name": "two words" }), "name"),
        ("smpp", json!({ "protocol": null }), "protocol"),
        ("twilio", json!({ "url": "" }), "url"),
        ("smpp", json!({ "url": "carrier.test:2775" }), "url"),
        ("smpp", json!({ "url": "smpp://ada:s3cret@carrier.test" }), "url"),
        ("smpp", json!({ "url": "smpps://carrier.test" }), "url"),
        ("smpp", json!({ "url": "smpps://carrier.test:1", "ca_file": "absent.pem" }), "ca_file"),
        ("smpp", json!({ "rate": 0 }), "rate"),
        ("smpp", json!({ "timeout_s": 10_000 }), "timeout_s"),
        ("smpp", json!({ "sender": "A very long name" }), "sender"),
        ("smpp", json!({ "retry_errors": ["throttled"] }), "retry_errors"),
        ("smpp", json!({ "callback_url": callback }), "callback_url"),
        ("cmpp2", json!({ "username": "1234567" }), "username"),
        ("cmpp3", json!({ "smpp": { "long_texts": "sar" } }), "smpp"),
        ("kannel", json!({ "url": "carrier.test:13013" }), "url"),
        (
            "kannel",
            json!({ "callback_url": callback, "callback_secret": "s3cret" }),
            "callback_secret",
        ),
        ("twilio", json!({ "callback_url": "/callback" }), "callback_url"),
        ("http", json!({}), "url"),
        ("http", json!({ "url": "https://carrier.test/?to={number}" }), "url"),
        ("http", json!({ "url": api, "http": { "body": "{\"text\": {text}}" } }), "http.body"),
        ("http", json!({ "url": api, "http": { "body": "\"{callback}\"" } }), "callback_url"),
        ("http", json!({ "url": api, "http": { "headers": ["s3cret"] } }), "http.headers"),
        ("http", json!({ "url": api, "http": { "method": "send" } }), "http.method"),
    ] {
        let error = Carrier::new(&config(protocol, more.clone())).unwrap_err();
        assert_eq!(error.key, key, "{more}: {error}");
        assert!(!error.to_string().contains("s3cret"), "{error}");
    }
}

#[test]
fn numbers_may_lack_quotes_but_keys_and_names_must_be_known() {
    let read = config("cmpp2", json!({ "username": 901_234, "retry_errors": [9, "0x0A"] }));
    assert_eq!((read.username.as_str(), read.retry_errors.join(" ")), ("901234", "9 0x0A".into()));
    for table in [json!({ "pasword": "" }), json!({ "smpp": { "long_texts": "split" } })] {
        assert!(serde_json::from_value::<CarrierConfig>(table).is_err());
    }
}

#[test]
fn debug_output_hides_the_password() {
    assert!(!format!("{:?}", carrier("smpp", json!({}))).contains("s3cret"));
}
