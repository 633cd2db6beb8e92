//! Templates: their languages, their cost, and what may be sent with them.

use serde_json::{Value, json};

use super::{NUMBER, approve, error_code, messages_to, node_with_carrier, request_code};
use crate::harness::{now_ms, simulate};

const DAY_MS: u64 = 86_400_000;

fn parcel() -> Value {
    json!({ "kind": "notice", "text": "Parcel {1} is on its way." })
}

#[test]
fn an_approved_template_gives_codes_their_language() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        let german = json!({ "kind": "code", "text": "Dein Code: {1}, {2} Minuten lang." });
        approve(&node, "code-de", german).await;

        let request = request_code(&node, NUMBER, json!({ "language": "de-AT" }));
        let text = carrier.text_after(NUMBER, request).await;
        assert_eq!(text.words, format!("Dein Code: {}, 5 Minuten lang.", text.code()));
    });
}

#[test]
fn a_regional_template_is_chosen_whatever_the_case_of_its_id() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        for (id, word) in
            [("code-zh", "验证码"), ("code-zh-TW", "驗證碼"), ("code-pt_BR", "Código")]
        {
            approve(&node, id, json!({ "kind": "code", "text": format!("{word} {{1}}") })).await;
        }

        for (number, language, word) in [
            ("+4915120051000", "zh-TW", "驗證碼"),
            ("+4915120051001", "zh-Hant-HK", "驗證碼"),
            ("+4915120051002", "zh-CN", "验证码"),
            ("+4915120051003", "pt-br", "Código"),
        ] {
            let request = request_code(&node, number, json!({ "language": language }));
            let text = carrier.text_after(number, request).await;
            assert_eq!(text.words, format!("{word} {}", text.code()), "{language}");
        }
    });
}

#[test]
fn the_response_for_a_template_shows_what_one_character_costs() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let cost_with = async |apostrophe| {
            let text = format!("{{1}}{apostrophe}{}", "s".repeat(159));
            let template = json!({ "kind": "notice", "text": text });
            let saved = node.backend().put("/v1/sms/templates/long", template).ok().await;
            json!([saved["alphabet"], saved["parts"], saved["nonGsmCharacters"]])
        };

        assert_eq!(cost_with("'").await, json!(["gsm", 1, null]));
        assert_eq!(cost_with("’").await, json!(["ucs2", 3, "’"]));
    });
}

#[test]
fn a_template_without_a_kind_with_a_named_variable_or_under_a_reserved_id_is_refused() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        for (id, template) in [
            ("a", json!({ "text": "Hi" })),
            ("a", json!({ "kind": "notice", "text": "Hi {name}" })),
            ("code", parcel()),
        ] {
            let request = node.backend().put(&format!("/v1/sms/templates/{id}"), template.clone());
            assert_eq!(error_code(request).await, 1010, "{id}: {template}");
        }
    });
}

#[test]
fn what_is_unapproved_too_long_forbidden_or_at_a_wrong_time_is_not_sent() {
    simulate(async |world| {
        let (node, _carrier) =
            node_with_carrier(world, json!({ "forbidden_words": ["Casino"] })).await;
        let backend = node.backend();
        approve(&node, "parcel", parcel()).await;
        approve(&node, "long", json!({ "kind": "notice", "text": "x".repeat(490) + "{1}" })).await;
        backend.put("/v1/sms/templates/new", parcel()).ok().await;
        backend.put("/v1/sms/signatures/new", json!({ "text": "New" })).ok().await;
        let send_with = |change: &Value| {
            let mut body = json!({ "to": [NUMBER], "template": "parcel", "parameters": ["1"] });
            body.as_object_mut().unwrap().extend(change.as_object().unwrap().clone());
            backend.post("/v1/sms/messages", body)
        };

        for (change, code) in [
            (json!({ "template": "new" }), 6104),
            (json!({ "template": "none" }), 6104),
            (json!({ "signature": "new" }), 6103),
            (json!({ "parameters": [] }), 6105),
            (json!({ "parameters": ["x".repeat(65)] }), 6105),
            (json!({ "parameters": ["see example.com"] }), 6105),
            (json!({ "template": "long", "parameters": ["x".repeat(11)] }), 6106),
            (json!({ "parameters": ["CASINO"] }), 6111),
            (json!({ "to": vec![NUMBER; 201] }), 1011),
            (json!({ "at": now_ms() / 1_000 + 60 }), 1010),
            (json!({ "at": now_ms() + 7 * DAY_MS + 1_000 }), 1010),
        ] {
            assert_eq!(error_code(send_with(&change)).await, code, "{change}");
        }

        let review = json!({ "status": "refused", "reason": "too vague" });
        backend.post("/v1/sms/templates/new/review", review).ok().await;
        let refusal = send_with(&json!({ "template": "new" })).await.text();
        assert!(refusal.contains("too vague"), "{refusal}");
        assert_eq!(messages_to(&node, NUMBER).await, [] as [Value; 0]);
    });
}
