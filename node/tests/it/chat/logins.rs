//! Logins: how they are renewed, and what ends them.

use serde_json::{Value, json};
use tokio::time::Instant;

use super::support::{
    ADA_AND_BOB, MOMENT, assert_unharmed, connect_request, holder, log_in, online, received,
    refresh, send,
};
use crate::harness::{ChatSocket, Node, Request, simulate};

/// Logs Ada in, sends the request that `end` makes of her login, and checks that she is out.
async fn assert_locks_out(node: &Node, end: impl Fn(&Value) -> Request, code: u16, status: u16) {
    node.enroll(["ada"]).await;
    let [bob] = online(node, ["bob"]).await;
    let login = log_in(node, "ada", "phone").await;
    let ada = holder(node, &login);
    let phone = ChatSocket::connect(&ada, "phone").await;
    phone.send("bob", "hello").await;

    let began = Instant::now();
    end(&login).ok().await;
    assert_eq!(phone.closed().await, code);
    assert!(began.elapsed() < MOMENT);
    assert_eq!(phone.pushes("closing")[0]["code"], code, "the reason is told before");

    assert_eq!(ada.post("/v1/messages", send("bob", "again")["send"].take()).await.status, status);
    assert_eq!(ada.get("/v1/account").await.status, status);
    assert_eq!(refresh(node, &login).await.status, status);
    let again = ChatSocket::open(&ada).await;
    again.tell(connect_request(&ada)).await;
    assert_eq!(again.closed().await, code);

    received(&bob, ADA_AND_BOB, 1).await;
    assert_eq!(bob.ok(json!({ "pull": { "conversation": ADA_AND_BOB } })).await["head"], "1");
    assert_unharmed(&bob);
}

async fn enter(node: &Node, device: &str) -> ChatSocket {
    ChatSocket::connect(&holder(node, &log_in(node, "ada", device).await), device).await
}

#[test]
fn a_login_that_is_ended_loses_its_socket_at_once_and_its_tokens_are_worth_nothing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let end = |login: &Value| {
            let session = login["session"].as_str().unwrap();
            holder(&node, login).delete(&format!("/v1/sessions/{session}"))
        };

        assert_locks_out(&node, end, 4401, 401).await;
        enter(&node, "laptop").await;
    });
}

#[test]
fn an_account_that_is_disabled_loses_its_socket_at_once_and_its_tokens_are_worth_nothing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let set_state = |state| node.backend().patch("/v1/accounts/ada/state", state);

        assert_locks_out(&node, |_| set_state(json!({ "disabled": true })), 4403, 403).await;
        set_state(json!({})).ok().await;
        enter(&node, "laptop").await;
    });
}

#[test]
fn two_tabs_that_renew_a_login_at_once_both_stay_in() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["ada"]).await;
        let login = log_in(&node, "ada", "browser").await;

        let (one, other) = tokio::join!(refresh(&node, &login).ok(), refresh(&node, &login).ok());
        assert_eq!(one["refreshToken"], other["refreshToken"]);

        let renewed = [refresh(&node, &one).ok().await, refresh(&node, &other).ok().await];
        for tab in &renewed {
            assert_ne!(tab["refreshToken"], one["refreshToken"]);
            holder(&node, tab).get("/v1/account").ok().await;
        }
    });
}

#[test]
fn the_device_policy_is_a_setting_that_only_a_back_end_changes() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada] = node.enroll(["ada"]).await;
        let change = |settings| node.backend().patch("/v1/settings", settings);
        let mut settings = node.backend().get("/v1/settings").ok().await;
        assert_eq!(settings["devices"], "DEVICE_POLICY_MULTI");
        let earlier = [enter(&node, "one").await, enter(&node, "two").await];

        settings["devices"] = "DEVICE_POLICY_SINGLE".into();
        assert_eq!(change(json!({ "devices": "DEVICE_POLICY_SINGLE" })).ok().await, settings);
        enter(&node, "three").await;
        for device in &earlier {
            assert_eq!(device.closed().await, 4409);
        }

        let by_user = ada.patch("/v1/settings", json!({ "devices": "DEVICE_POLICY_MULTI" }));
        assert_eq!(by_user.await.status, 403);
        assert_eq!(change(json!({ "devices": "DEVICE_POLICY_NONE" })).await.status, 400);
        assert_eq!(change(json!({ "retentionMs": "1" })).await.status, 400);
    });
}
