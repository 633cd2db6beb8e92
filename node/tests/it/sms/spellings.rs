//! Phones whose numbers have several spellings.

use serde_json::{Value, json};

use super::{
    Carrier, OPTED_OUT, PHONE_NUMBER_TAKEN, RESEND_AFTER, enter_code, error_code,
    node_with_carrier, opt_outs_of, request_code, send_test, visitor,
};
use crate::harness::{Node, pass, simulate};

fn in_argentina() -> Value {
    json!({ "countries": ["*"], "default_country": "AR" })
}

/// A phone behind a carrier.
struct Phone<'a> {
    node: &'a Node,
    carrier: &'a Carrier,
    e164: &'a str,
}

impl Phone<'_> {
    /// Requests a code in one spelling and enters it in another. A new account gets the id `user`.
    async fn log_in(&self, requested: &str, entered: &str, user: &str) -> Value {
        pass(RESEND_AFTER).await;
        let request = request_code(self.node, requested, json!({}));
        let code = self.carrier.text_after(self.e164, request).await.code();
        let login = enter_code(self.node, entered, json!({ "code": code, "user": user }));
        login.ok().await["tokens"].take()
    }
}

#[test]
fn a_number_is_taken_in_every_spelling_and_its_owner_can_give_it_up() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, in_argentina()).await;
        let e164 = "+5491123456789";
        let phone = Phone { node: &node, carrier: &carrier, e164 };
        phone.log_in("11 2345-6789", "11 2345-6789", "first").await;

        node.enroll(["other"]).await;
        let bind = node.backend().put("/v1/phone?as=other", json!({ "number": e164 }));
        assert_eq!(error_code(bind).await, PHONE_NUMBER_TAKEN);

        let tokens = phone.log_in("011 15-2345-6789", "011 15-2345-6789", "ignored").await;
        assert_eq!(tokens["user"], "first");
        let owner = visitor(&node).with_token(tokens["accessToken"].as_str().unwrap());
        pass(RESEND_AFTER).await;
        let confirm = owner.post("/v1/sms/codes", json!({ "purpose": "confirm" }));
        let code = carrier.text_after(e164, confirm).await.code();
        owner.post("/v1/phone/unbind", json!({ "oldCode": code })).ok().await;

        assert_eq!(phone.log_in(e164, e164, "next").await["user"], "next");
    });
}

#[test]
fn a_new_phone_has_one_account_and_one_opt_out_however_its_number_is_written() {
    simulate(async |world| {
        let (node, carrier) = node_with_carrier(world, in_argentina()).await;
        let e164 = "+5493512345678";
        let phone = Phone { node: &node, carrier: &carrier, e164 };

        phone.log_in("351 234-5678", e164, "one").await;
        assert_eq!(
            phone.log_in("0351 15-234-5678", "0351 15-234-5678", "two").await["user"],
            "one"
        );

        carrier.pass_on_reply(&node, "+543512345678", "STOP").await;
        assert_eq!(opt_outs_of(&node, e164).await.len(), 1);
        assert_eq!(error_code(send_test(&node, e164)).await, OPTED_OUT);

        carrier.pass_on_reply(&node, e164, "START").await;
        assert_eq!(opt_outs_of(&node, e164).await.len(), 0);
    });
}
