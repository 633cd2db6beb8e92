//! What SMS carriers send: PDUs of SMPP and CMPP, and HTTP callbacks.

use std::sync::LazyLock;

use im_notify::carriers::{CallbackRequest, Carrier, CarrierConfig, Protocol, Report};

const SECRET: &str = "0123456789abcdef";

fn carrier(protocol: Protocol, url: &str) -> Option<Carrier> {
    let is_http = url.starts_with("http");
    let for_http = |value: &str| if is_http { value.to_owned() } else { String::new() };
    let config = CarrierConfig {
        name: "fuzz".into(),
        protocol: Some(protocol),
        url: url.into(),
        username: "901234".into(),
        password: SECRET.into(),
        callback_url: for_http("https://stoa.test/callback"),
        callback_secret: for_http(SECRET),
        ..CarrierConfig::default()
    };
    let carrier = Carrier::new(&config);
    assert!(carrier.is_ok(), "{carrier:?}");
    carrier.ok()
}

/// The bytes of one connection, read as SMPP and as both versions of CMPP. Nothing is dialled.
pub fn pdus(data: &[u8]) {
    static CARRIERS: LazyLock<[Option<Carrier>; 3]> = LazyLock::new(|| {
        [
            carrier(Protocol::Smpp, "smpp://carrier.test"),
            carrier(Protocol::Cmpp2, "cmpp://carrier.test"),
            carrier(Protocol::Cmpp3, "cmpp://carrier.test"),
        ]
    });
    for carrier in CARRIERS.iter().flatten() {
        carrier.replay(data).iter().for_each(check);
    }
}

/// A query, a line break and a body. With the token they are read; unsigned they are refused.
pub fn callback(data: &[u8]) {
    static CARRIERS: LazyLock<[Option<Carrier>; 2]> = LazyLock::new(|| {
        [Protocol::Kannel, Protocol::Twilio].map(|preset| carrier(preset, "http://carrier.test"))
    });
    let [Some(kannel), Some(twilio)] = &*CARRIERS else { return };
    let mut lines = data.splitn(2, |&byte| byte == b'\n');
    let line = String::from_utf8_lossy(lines.next().unwrap_or_default());
    let (query, body) = (&format!("{line}&token={SECRET}"), lines.next().unwrap_or_default());
    let request = CallbackRequest { query, body, signature: &line };
    kannel.parse_callback(&request).iter().flatten().for_each(check);
    assert!(twilio.parse_callback(&request).is_err());
}

/// What is stored of a receipt is short and printable.
fn check(report: &Report) {
    let Report::Receipt(receipt) = report else { return };
    for field in [&receipt.id, &receipt.reference, &receipt.to, &receipt.cause] {
        assert!(field.len() <= 64 && field.chars().all(|c| matches!(c, ' '..='~')));
    }
}
