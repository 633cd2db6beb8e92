//! Codes and notices that are read out in a call.

use serde_json::{Value, json};

use super::{
    BUDGET_SPENT, Carrier, NUMBER, OPTED_OUT, PHONE_NUMBER_INVALID, RATE_LIMITED, approve, config,
    enter_code, error_code, from_phone, message_with_status, messages_to, request_code, send,
};
use crate::harness::{MINUTE, Node, SECOND, World, pass, simulate, skip};

/// A node with a carrier of SMS, and one of calls at four times the price.
struct VoiceNode<'a> {
    world: &'a World,
    node: Node,
    texts: Carrier,
    calls: Carrier,
}

impl<'a> VoiceNode<'a> {
    async fn start(world: &'a World) -> Self {
        world.log_also("im_notify::sms=trace,im_notify::carriers=trace");
        let texts = Carrier::of_texts("texts").await;
        let calls = Carrier::of_calls("calls").await;
        let keys = json!({
            "countries": ["DE", "FR"],
            "budgets": [{ "country": "FR", "daily": 10 }],
            "routes": [{ "carrier": "calls", "price": 4 }],
        });
        let node = world.node(config(&[&texts, &calls], keys)).await;

        let note = json!({ "kind": "notice", "channel": "voice", "text": "A note." });
        approve(&node, "spoken", note).await;
        approve(&node, "written", json!({ "kind": "notice", "text": "A note." })).await;
        Self { world, node, texts, calls }
    }

    /// Checks that a number's only call tells a code that logs in, and that the node shows nowhere.
    async fn log_in_by_only_call(&self, number: &str) {
        let words = self.calls.text_to(number).await.words;
        let code: String = words.chars().filter(char::is_ascii_digit).take(6).collect();
        assert!(words.contains(&spelled(&code)), "{words}");
        enter_code(&self.node, number, json!({ "code": code })).ok().await;

        pass(MINUTE + SECOND).await;
        assert_eq!(self.calls.texts_to(number).len(), 1);

        let shown = json!(messages_to(&self.node, number).await).to_string() + &self.world.log();
        let mut numbers = shown.split(|sign: char| !sign.is_ascii_digit() && sign != '.');
        assert!(numbers.all(|number| number.trim_end_matches('.') != code));
        assert!(!shown.replace("%2C%20", ", ").contains(&spelled(&code)));
    }
}

/// A code as it is spoken, digit by digit.
fn spelled(code: &str) -> String {
    code.chars().map(String::from).collect::<Vec<_>>().join(", ")
}

fn by_call() -> Value {
    json!({ "channel": "voice" })
}

#[test]
fn a_code_is_read_out_in_its_language_as_soon_as_its_sms_fails() {
    simulate(async |world| {
        let voice = VoiceNode::start(world).await;
        let VoiceNode { node, texts, calls, .. } = &voice;
        let german = "Ihr Code: {1}, gültig für {2} Minuten.";
        let template = json!({ "kind": "code", "channel": "voice", "text": german });
        approve(node, "voice-code-de", template).await;

        let request = request_code(node, NUMBER, json!({ "language": "de-AT" }));
        let sms = texts.text_after(NUMBER, request).await;
        sms.report(node, "failed").await;

        let call = calls.text_to(NUMBER).await;
        assert!(call.at_ms - sms.at_ms < 1_000);
        assert_eq!(
            call.words,
            format!("Ihr Code: {}, gültig für 5 Minuten.", spelled(&sms.code()))
        );
        assert!(call.twiml.contains(r#"language="de-DE""#), "{}", call.twiml);
        voice.log_in_by_only_call(NUMBER).await;
    });
}

#[test]
fn a_user_who_asks_hears_the_code_of_the_sms_once() {
    simulate(async |world| {
        let voice = VoiceNode::start(world).await;
        let VoiceNode { node, texts, calls, .. } = &voice;
        assert_eq!(node.anonymous().get("/v1/sms/codes").ok().await["voice"], true);
        let sms = texts.text_after(NUMBER, request_code(node, NUMBER, json!({}))).await;
        sms.report(node, "delivered").await;

        assert_eq!(request_code(node, NUMBER, by_call()).ok().await["channel"], "voice");
        assert!(calls.text_to(NUMBER).await.words.contains(&spelled(&sms.code())));
        assert_eq!(error_code(request_code(node, NUMBER, by_call())).await, RATE_LIMITED);
        voice.log_in_by_only_call(NUMBER).await;
    });
}

#[test]
fn a_fixed_line_gets_its_code_in_a_call_and_a_premium_number_none() {
    simulate(async |world| {
        let voice = VoiceNode::start(world).await;
        let fixed = "+493012340002";
        assert_eq!(request_code(&voice.node, fixed, json!({})).ok().await["channel"], "voice");
        let premium = request_code(&voice.node, "+499001234567", by_call());
        assert_eq!(error_code(premium).await, PHONE_NUMBER_INVALID);

        voice.log_in_by_only_call(fixed).await;
        assert_eq!(voice.texts.texts(), []);
    });
}

#[test]
fn calls_keep_to_opt_outs_and_to_the_channel_of_their_template() {
    simulate(async |world| {
        let backend = VoiceNode::start(world).await.node.backend();
        backend.post("/v1/sms/opt-outs", json!({ "number": NUMBER })).ok().await;
        let call = json!({ "to": [NUMBER], "template": "spoken" });
        assert_eq!(error_code(backend.post("/v1/sms/messages", call)).await, OPTED_OUT);

        let call = json!({ "to": ["+4915140030002"], "template": "written", "channel": "voice" });
        assert_eq!(backend.post("/v1/sms/messages", call).await.status, 400);
    });
}

#[test]
fn calls_leave_a_share_of_the_budget_to_sms() {
    simulate(async |world| {
        let VoiceNode { node, texts, .. } = VoiceNode::start(world).await;
        let call = |to| json!({ "to": [to], "template": "spoken" });
        let sms = |to| json!({ "to": [to], "template": "written" });
        for body in [call("+33612340001"), sms("+33612340002")] {
            message_with_status(&node, &send(&node, body).await, "accepted").await;
        }

        // With this call, 9 of 10 would be spent.
        let refused = node.backend().post("/v1/sms/messages", call("+33612340003"));
        assert_eq!(error_code(refused).await, BUDGET_SPENT);
        for to in ["+33612340003", "+33612340004", "+33612340005", "+33612340006"] {
            let id = send(&node, sms(to)).await;
            texts.text_to(to).await.report(&node, "delivered").await;
            message_with_status(&node, &id, "delivered").await;
        }
    });
}

#[test]
fn an_address_gets_five_calls_also_when_it_may_have_more_codes() {
    simulate(async |world| {
        let VoiceNode { node, .. } = VoiceNode::start(world).await;
        let request = |last_digit| {
            let body = from_phone(&format!("+491514004000{last_digit}"), by_call());
            node.anonymous().post("/v1/sms/codes", body)
        };
        for last_digit in 0..5 {
            request(last_digit).ok().await;
        }

        skip(11 * MINUTE).await;
        let refusal = request(5).await;
        assert_eq!(refusal.status, 429);
        assert!(refusal.text().contains("too many calls were requested from this address"));
    });
}

#[test]
fn a_back_ends_own_code_falls_back_to_the_template_that_it_names() {
    simulate(async |world| {
        let VoiceNode { node, texts, calls, .. } = VoiceNode::start(world).await;
        approve(&node, "pin", json!({ "kind": "code", "text": "PIN {1}" })).await;
        let spoken = json!({ "kind": "code", "channel": "voice", "text": "Your PIN is {1}." });
        approve(&node, "pin-call", spoken).await;

        let pin = json!({
            "to": [NUMBER],
            "template": "pin",
            "parameters": ["4711"],
            "fallbackTemplate": "pin-call",
            "reference": "login 7",
        });
        send(&node, pin).await;
        texts.text_to(NUMBER).await.report(&node, "failed").await;
        assert_eq!(calls.text_to(NUMBER).await.words, "Your PIN is 4, 7, 1, 1.");

        let messages = messages_to(&node, NUMBER).await.into_iter();
        let listed: Value = messages.map(|one| json!([one["channel"], one["reference"]])).collect();
        assert_eq!(listed, json!([["voice", "login 7"], [null, "login 7"]]));
    });
}
