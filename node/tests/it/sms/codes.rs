//! Login codes: their limits, their way to the phone, and what must stay secret.

use std::{fs, path::Path};

use serde_json::{Value, json};

use super::{
    Carrier, NUMBER, RATE_LIMITED, RESEND_AFTER, config, enter_code, error_code, from_phone,
    message_with_status, messages_to, node_with_carrier, other_code_than, receive_code,
    request_code, send_test, sign_up,
};
use crate::harness::{MINUTE, Response, SECOND, pass, simulate, skip};

#[test]
fn known_and_unknown_numbers_get_the_same_bytes() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        sign_up(&node, &carrier, NUMBER, "bob").await;
        pass(RESEND_AFTER).await;

        let all_that_is_seen = async |number| {
            let requested = request_code(&node, number, json!({})).await;
            pass(SECOND).await;
            let text = carrier.texts_to(number).pop().unwrap();
            let guess = json!({ "code": other_code_than(&text.code()) });
            let guessed = enter_code(&node, number, guess).await;

            assert_eq!([requested.status, guessed.status], [200, 401]);
            (comparable(&requested), text.words.replace(&text.code(), ""), comparable(&guessed))
        };
        assert_eq!(all_that_is_seen(NUMBER).await, all_that_is_seen("+4915120010002").await);
    });
}

/// The names of a response's headers, and its body without the request's id.
fn comparable(response: &Response) -> (Vec<String>, String) {
    let names = response.headers.keys().map(ToString::to_string).collect();
    let id = response.json["request_id"].as_str();
    (names, id.map_or_else(|| response.text(), |id| response.text().replace(id, "")))
}

#[test]
fn an_address_gets_five_codes_in_ten_minutes() {
    simulate(async |world| {
        let (node, _carrier) = node_with_carrier(world, json!({})).await;
        let request = |address, last_digit| {
            let body = from_phone(&format!("+491512004000{last_digit}"), json!({}));
            node.anonymous().with_address(address).post("/v1/sms/codes", body)
        };

        for last_digit in 0..5 {
            request("2001:db8:1::1", last_digit).ok().await;
        }
        assert_eq!(error_code(request("2001:db8:1::1", 5)).await, RATE_LIMITED);
        request("2001:db8:2::1", 6).ok().await;

        skip(10 * MINUTE - SECOND).await;
        assert_eq!(error_code(request("2001:db8:1::1", 5)).await, RATE_LIMITED);
        pass(2 * SECOND).await;
        request("2001:db8:1::1", 5).ok().await;
    });
}

#[test]
fn a_closed_country_gets_no_code() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        assert_eq!(error_code(request_code(&node, "+18765550143", json!({}))).await, 6107);

        pass(MINUTE).await;
        assert_eq!(carrier.texts(), []);
    });
}

#[test]
fn a_code_without_a_receipt_is_sent_once_more_by_the_next_carrier_after_twenty_seconds() {
    simulate(async |world| {
        let first = Carrier::of_texts("first").await;
        let second = Carrier::of_texts("second").await;
        let node = world.node(config(&[&first, &second], json!({}))).await;

        let lost = first.text_after(NUMBER, request_code(&node, NUMBER, json!({}))).await;
        let repeated = second.text_to(NUMBER).await;
        assert_eq!(repeated.code(), lost.code());
        assert_eq!((repeated.at_ms - lost.at_ms) / 1_000, 20);

        pass(MINUTE).await;
        assert_eq!([first.texts().len(), second.texts().len()], [1, 1]);
        let statistics = node.backend().get("/v1/sms/statistics").ok().await;
        let row = &statistics["rows"][0];
        assert_eq!(json!([row["carrier"], row["overdue"]]), json!(["first", 1]));
    });
}

#[test]
fn numbers_texts_and_codes_are_neither_on_disk_nor_in_the_log_and_the_list_hides_codes() {
    simulate(async |world| {
        world.log_also(
            "im_notify=trace,gateway=debug,im_server=debug,platform_http=debug,cluster_http=debug",
        );
        let keys = json!({ "codes": { "host": "chat.example.com" } });
        let (node, carrier) = node_with_carrier(world, keys).await;
        sign_up(&node, &carrier, NUMBER, "erin").await;
        node.backend().post("/v1/sms/opt-outs", json!({ "number": NUMBER })).ok().await;

        let listed = messages_to(&node, NUMBER).await.remove(0);
        message_with_status(&node, listed["id"].as_str().unwrap(), "delivered").await;
        assert_eq!(listed["text"], Value::Null);

        node.stop().await;
        let kept = text_of_files(&node.data()) + &world.log();
        assert!(kept.contains("erin"));
        let text = carrier.text_to(NUMBER).await;
        for secret in ["15120010001", "is your verification", &format!("#{}", text.code())] {
            assert!(format!("{} {}", text.to, text.words).contains(secret), "{secret}");
            assert!(!kept.contains(secret), "{secret}");
        }
    });
}

/// What all files in and below a folder hold.
fn text_of_files(folder: &Path) -> String {
    let mut text = String::new();
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        if path.is_dir() {
            text += &text_of_files(&path);
        } else if path.is_file() {
            text += &String::from_utf8_lossy(&fs::read(path).unwrap());
        }
    }
    text
}

#[test]
fn in_development_mode_the_code_can_be_read_in_the_list() {
    simulate(async |world| {
        let node = world.node(json!({ "dev": true, "rtc": { "bind": "127.0.0.1" } })).await;
        let number = "+12025550143";
        assert_eq!(node.anonymous().get("/v1/sms/codes").ok().await["dev"], true);

        request_code(&node, number, json!({})).ok().await;
        let listed = messages_to(&node, number).await.remove(0);
        let message = message_with_status(&node, listed["id"].as_str().unwrap(), "delivered").await;
        let code = message["text"].as_str().unwrap().split(' ').next();

        let login = enter_code(&node, number, json!({ "code": code })).ok().await;
        assert_eq!(login["created"], true);
    });
}

#[test]
fn codes_need_a_carrier_and_the_secret() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        assert_eq!(node.anonymous().get("/v1/sms/codes").ok().await, json!({}));
        assert_eq!(node.backend().get("/v1/sms/status").ok().await, json!({}));
        assert_eq!(error_code(send_test(&node, NUMBER)).await, 6101);

        let carrier = Carrier::of_texts("only").await;
        node.write_config(config(&[&carrier], json!({ "secret": null })));
        let refusal = node.operator().post("/v1/config/reload", Value::Null).await.text();
        assert!(refusal.contains("sms.secret is missing"), "{refusal}");

        node.write_config(config(&[&carrier], json!({})));
        node.restart().await;
        receive_code(&node, &carrier, NUMBER).await;
    });
}

#[test]
fn an_account_keeps_its_number_when_the_secret_is_changed() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        sign_up(&node, &carrier, NUMBER, "ada").await;
        pass(RESEND_AFTER).await;

        let secret = "another secret of more than thirty-two characters";
        node.write_config(config(&[&carrier], json!({ "secret": secret })));
        node.restart().await;
        let code = receive_code(&node, &carrier, NUMBER).await;
        let login = enter_code(&node, NUMBER, json!({ "code": code })).ok().await;
        assert_eq!(login["tokens"]["user"], "ada");

        let warnings = node.operator().get("/v1/nodes").ok().await["warnings"].to_string();
        assert!(warnings.contains("sms.secret has changed"), "{warnings}");
    });
}

#[test]
fn a_login_page_learns_of_open_sign_up_without_a_carrier() {
    simulate(async |world| {
        let node = world.node(json!({ "chat": { "sign_up": true } })).await;
        assert_eq!(node.anonymous().get("/v1/sms/codes").ok().await, json!({ "signUp": true }));
    });
}

#[test]
fn a_code_opens_no_closed_sign_up() {
    simulate(async |world| {
        let carrier = Carrier::of_texts("only").await;
        let node = world.node(json!({ "sms": config(&[&carrier], json!({}))["sms"] })).await;
        let code = json!({ "code": receive_code(&node, &carrier, NUMBER).await });
        assert_eq!(error_code(enter_code(&node, NUMBER, code.clone())).await, 3041);

        node.enroll(["ada"]).await;
        node.backend().put("/v1/phone?as=ada", json!({ "number": NUMBER })).ok().await;
        assert_eq!(enter_code(&node, NUMBER, code).ok().await["tokens"]["user"], "ada");
    });
}
