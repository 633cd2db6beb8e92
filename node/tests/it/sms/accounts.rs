//! The number of an account, and the first password of one that has only a number.

use serde_json::{Value, json};

use super::{
    CODE_WRONG, Carrier, NUMBER, PHONE_NUMBER_TAKEN, RESEND_AFTER, enter_code, error_code,
    messages_to, node_with_carrier, receive_code, request_code, sign_up,
};
use crate::harness::{Client, MINUTE, Request, SECOND, pass, simulate, skip};

/// Has a user request a code, as soon as the number may have another.
async fn code_for(user: &Client, carrier: &Carrier, number: &str, purpose: &str) -> String {
    pass(RESEND_AFTER).await;
    let request = user.post("/v1/sms/codes", json!({ "number": number, "purpose": purpose }));
    carrier.text_after(number, request).await.code()
}

fn set_password(caller: &Client, user: &str, password: &str) -> Request {
    caller.put(&format!("/v1/accounts/{user}/password"), json!({ "newPassword": password }))
}

#[test]
fn a_number_is_bound_by_its_code_and_changed_by_codes_to_both() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        let [old, next, taken] = ["+4915120030001", "+4915120030002", "+4915120030003"];
        let [carol] = node.enroll(["carol"]).await;
        sign_up(&node, &carrier, taken, "dave").await;
        let bind = |body| carol.put("/v1/phone", body);

        assert_eq!(request_code(&node, old, json!({ "purpose": "bind" })).await.status, 401);
        let code = code_for(&carol, &carrier, old, "bind").await;
        assert_eq!(bind(json!({ "number": old, "code": code })).ok().await["number"], "+49…001");

        let code = code_for(&carol, &carrier, next, "bind").await;
        let old_code = code_for(&carol, &carrier, old, "confirm").await;
        assert_eq!(error_code(bind(json!({ "number": next, "code": code }))).await, CODE_WRONG);

        let daves_code = code_for(&carol, &carrier, taken, "bind").await;
        let to_daves = json!({ "number": taken, "code": daves_code, "oldCode": old_code });
        assert_eq!(error_code(bind(to_daves)).await, PHONE_NUMBER_TAKEN);

        let changed = bind(json!({ "number": next, "code": code, "oldCode": old_code })).ok().await;
        assert_eq!(changed["number"], "+49…002");

        let unbind = |code| carol.post("/v1/phone/unbind", json!({ "oldCode": code }));
        assert_eq!(error_code(unbind(old_code)).await, CODE_WRONG);
        unbind(code_for(&carol, &carrier, next, "confirm").await).ok().await;
        assert_eq!(carol.get("/v1/phone").ok().await, json!({}));
    });
}

#[test]
fn a_deleted_account_frees_its_number_and_leaves_no_messages() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        sign_up(&node, &carrier, NUMBER, "dave").await;
        assert_eq!(messages_to(&node, NUMBER).await.len(), 1);

        node.backend().delete("/v1/accounts/dave").ok().await;
        assert_eq!(messages_to(&node, NUMBER).await, [] as [Value; 0]);

        pass(RESEND_AFTER).await;
        let code = receive_code(&node, &carrier, NUMBER).await;
        assert_eq!(enter_code(&node, NUMBER, json!({ "code": code })).ok().await["created"], true);
    });
}

#[test]
fn an_account_made_by_sms_sets_its_first_password_without_an_old_one_but_not_its_second() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        let phone = sign_up(&node, &carrier, NUMBER, "fay").await;
        set_password(&phone, "fay", "the first one").ok().await;

        let login = json!({ "user": "fay", "password": "the first one", "device": "desk" });
        let tokens = node.anonymous().post("/v1/sessions", login).ok().await;
        let desk = phone.with_token(tokens["accessToken"].as_str().unwrap());
        assert_eq!(error_code(set_password(&desk, "fay", "the second one")).await, 3040);
    });
}

#[test]
fn a_back_ends_token_sets_no_first_password() {
    simulate(async |world| {
        let (node, _carrier) = node_with_carrier(world, json!({})).await;
        let [gus] = node.enroll(["gus"]).await;
        let refusal = set_password(&gus, "gus", "the first one").await.text();
        assert!(refusal.contains("only a back end can"), "{refusal}");

        node.backend().put("/v1/phone?as=gus", json!({ "number": NUMBER })).ok().await;
        let refusal = set_password(&gus, "gus", "the first one").await.text();
        assert!(refusal.contains("log in by code"), "{refusal}");
    });
}

#[test]
fn a_first_password_needs_a_login_of_the_last_ten_minutes() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, json!({})).await;
        let ada = sign_up(&node, &carrier, NUMBER, "ada").await;

        // A password that is too short shows whether the request is allowed, and sets nothing.
        skip(10 * MINUTE - SECOND).await;
        assert_eq!(set_password(&ada, "ada", "short").await.json["name"], "PasswordWeak");

        pass(2 * SECOND).await;
        let refusal = set_password(&ada, "ada", "short").await.text();
        assert!(refusal.contains("within 10 minutes"), "{refusal}");
    });
}
