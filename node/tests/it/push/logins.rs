//! A target ends with its login.

use serde_json::json;

use super::{Pair, PushServices, say};
use crate::harness::{Client, MINUTE, Node, Request, World, pass, simulate};

/// Checks that eve's phone is notified before a request, and not after it.
async fn check_that_pushes_end(world: &World, end: impl FnOnce(&Node, &Client) -> Request) {
    let services = PushServices::start(world).await;
    let mut config = services.config();
    config["chat"] = json!({ "sign_up": true });
    let Pair { node, services, ada, .. } = Pair::with_config(world, config, services).await;

    let mut account = json!({ "user": "eve", "password": "password of eve" });
    node.anonymous().post("/v1/accounts", account.clone()).ok().await;
    account["device"] = "phone".into();
    let tokens = node.anonymous().post("/v1/sessions", account).ok().await;
    let eve = node.anonymous().with_token(tokens["accessToken"].as_str().unwrap());
    let phone = services.webhook_device();
    eve.put("/v1/push/targets/phone", phone.target.clone()).ok().await;
    say(&ada, "c:ada:eve", "before").await;
    phone.push_with("text", "before").await;

    end(&node, &eve).ok().await;
    assert_eq!(node.backend().get("/v1/push/targets?as=eve").ok().await, json!({}));
    // A disabled account takes no messages.
    node.backend().patch("/v1/accounts/eve/state", json!({ "disabled": false })).ok().await;
    say(&ada, "c:ada:eve", "after").await;
    pass(MINUTE).await;
    assert_eq!(phone.all("text"), json!(["before"]));
}

#[test]
fn logging_out_ends_a_devices_pushes() {
    simulate(async |world| {
        check_that_pushes_end(world, |_, eve| eve.delete("/v1/sessions/current")).await;
    });
}

#[test]
fn a_new_password_ends_a_devices_pushes() {
    simulate(async |world| {
        let password = json!({ "newPassword": "another password" });
        let change =
            |node: &Node, _: &Client| node.backend().put("/v1/accounts/eve/password", password);
        check_that_pushes_end(world, change).await;
    });
}

#[test]
fn disabling_an_account_ends_its_devices_pushes() {
    simulate(async |world| {
        let state = json!({ "disabled": true });
        let disable =
            |node: &Node, _: &Client| node.backend().patch("/v1/accounts/eve/state", state);
        check_that_pushes_end(world, disable).await;
    });
}
