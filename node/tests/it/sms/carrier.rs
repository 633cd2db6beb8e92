//! A carrier with an HTTP API, and the phones behind it.

use serde_json::{Value, json};

use crate::harness::{Answer, Call, Node, Request, StandIn, until};

/// The address that nodes are told to have. Receipts go to the node that a test names instead.
const PUBLIC_URL: &str = "https://stoa.test";
const CALLBACK_SECRET: &str = "the-secret-of-the-callback";
const CODE_DIGITS: usize = 6;

/// It accepts every text, and sends a receipt only when a test says so.
pub(super) struct Carrier {
    pub(super) server: StandIn,
    name: &'static str,
    makes_calls: bool,
}

/// An SMS, or the words of a call.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Text {
    /// When the carrier got it, in milliseconds since the Unix epoch.
    pub(super) at_ms: u64,
    pub(super) to: String,
    pub(super) words: String,
    /// The whole call as TwiML; empty for an SMS.
    pub(super) twiml: String,
    receipt_path: String,
}

impl Carrier {
    pub(super) async fn of_texts(name: &'static str) -> Self {
        let server = StandIn::start(|_| Answer::json(json!({}))).await;
        Self { server, name, makes_calls: false }
    }

    pub(super) async fn of_calls(name: &'static str) -> Self {
        Self { makes_calls: true, ..Self::of_texts(name).await }
    }

    /// Its table of `[[sms.carriers]]`. The error `bad_number` blames the number.
    pub(super) fn table(&self) -> Value {
        let twiml = if self.makes_calls { "{twiml}" } else { "" };
        let body =
            json!({ "to": "{to}", "text": "{text}", "twiml": twiml, "notify": "{callback}" });
        json!({
            "name": self.name,
            "protocol": "http",
            "channel": if self.makes_calls { "voice" } else { "sms" },
            "url": self.server.url(),
            "callback_url": format!("{PUBLIC_URL}{}", self.callback_path()),
            "callback_secret": CALLBACK_SECRET,
            "number_errors": ["bad_number"],
            "voice": if self.makes_calls { json!({ "repeat": 1 }) } else { json!({}) },
            "http": {
                "body": body.to_string(),
                "error_field": "error",
                "receipt_state_field": "state",
                "delivered_states": ["delivered"],
                "failed_states": ["failed"],
                "from_field": "from",
                "text_field": "text",
            },
        })
    }

    /// All texts so far, the first one first.
    pub(super) fn texts(&self) -> Vec<Text> {
        self.server.calls().iter().map(Text::of).collect()
    }

    pub(super) fn texts_to(&self, number: &str) -> Vec<Text> {
        self.texts().into_iter().filter(|text| text.to == number).collect()
    }

    /// The first text to a number, whether it has arrived or is still to come.
    pub(super) async fn text_to(&self, number: &str) -> Text {
        self.nth_text_to(number, 0).await
    }

    /// Sends a request that must succeed, and waits for the next text to a number.
    pub(super) async fn text_after(&self, number: &str, request: Request) -> Text {
        let earlier = self.texts_to(number).len();
        request.ok().await;
        self.nth_text_to(number, earlier).await
    }

    /// Tells a node that a phone has sent these words.
    pub(super) async fn pass_on_reply(&self, node: &Node, from: &str, words: &str) {
        let path = format!("{}?token={CALLBACK_SECRET}", self.callback_path());
        node.anonymous().post(&path, json!({ "from": from, "text": words })).ok().await;
    }

    async fn nth_text_to(&self, number: &str, index: usize) -> Text {
        let what = format!("text {} to {number} by the carrier {}", index + 1, self.name);
        until(&what, async || self.texts_to(number).into_iter().nth(index)).await
    }

    fn callback_path(&self) -> String {
        format!("/v1/sms/carriers/{}/callback", self.name)
    }
}

impl Text {
    fn of(call: &Call) -> Self {
        let field = |name| call.json[name].as_str().unwrap().to_owned();
        Self {
            at_ms: call.at_ms,
            to: field("to"),
            words: field("text"),
            twiml: field("twiml"),
            receipt_path: field("notify").strip_prefix(PUBLIC_URL).unwrap().to_owned(),
        }
    }

    /// The code in an SMS.
    pub(super) fn code(&self) -> String {
        let mut numbers = self.words.split(|sign: char| !sign.is_ascii_digit());
        numbers.find(|number| number.len() == CODE_DIGITS).unwrap().to_owned()
    }

    /// Sends its receipt to a node, with the state `delivered` or `failed`.
    pub(super) async fn report(&self, node: &Node, state: &str) {
        node.anonymous().post(&self.receipt_path, json!({ "state": state })).ok().await;
    }
}
