//! The call of a conversation is for those who may be in that conversation.

use serde_json::{Value, json};

use super::validate;
use crate::harness::{Client, Node, SignalSocket, now_ms, simulate};

const CALL: &str = "/v1/conversations/g:team/call";

/// Ada's group, in whose call she waits.
async fn group_with_call(node: &Node) -> ([Client; 3], SignalSocket) {
    let users = node.enroll(["ada", "bob", "cleo"]).await;
    let group = json!({ "id": "team", "name": "Team", "members": ["bob", "cleo"] });
    users[0].post("/v1/groups", group).ok().await;
    let call = users[0].post(CALL, json!({})).ok().await;
    let visit = SignalSocket::join(node, call["token"].as_str().unwrap()).await;
    (users, visit)
}

async fn token_of(user: &Client) -> String {
    let call = user.post(&format!("{CALL}/join"), Value::Null).ok().await;
    call["token"].as_str().unwrap().to_owned()
}

#[test]
fn a_disabled_account_and_a_removed_member_are_out_of_the_call_with_all_their_tokens() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let ([ada, bob, cleo], adas_visit) = group_with_call(&node).await;
        let bobs_visit = SignalSocket::join(&node, &token_of(&bob).await).await;
        let refreshed = bobs_visit.told("refreshToken", |_| true).await;
        let unused = token_of(&cleo).await;

        node.backend().patch("/v1/accounts/bob/state", json!({ "disabled": true })).ok().await;
        bobs_visit.told("leave", |_| true).await;
        assert_eq!(validate(&node, refreshed.as_str().unwrap()).await, 401);
        let no_change = json!({ "disabled": null });
        assert_eq!(node.backend().patch("/v1/accounts/bob/state", no_change).await.status, 400);
        let as_bob = node.backend().post(&format!("{CALL}/join?as=bob"), Value::Null).await;
        assert!(as_bob.json["token"].is_null(), "{as_bob:?}");

        assert_eq!(validate(&node, &unused).await, 200);
        ada.post("/v1/groups/team/members/remove", json!({ "users": ["cleo"] })).ok().await;
        assert_eq!(validate(&node, &unused).await, 401);
        assert!(adas_visit.all("leave").is_empty());

        ada.post("/v1/groups/team/members", json!({ "users": ["cleo"] })).ok().await;
        assert_eq!(validate(&node, &token_of(&cleo).await).await, 200);
        assert_eq!(validate(&node, &unused).await, 401);
    });
}

#[test]
fn a_mute_in_the_group_reaches_the_call_and_earlier_tokens() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let ([ada, bob, _], _adas_visit) = group_with_call(&node).await;
        let earlier = token_of(&bob).await;
        let may_publish = async || {
            let visit = SignalSocket::join(&node, &earlier).await;
            visit.participant()["permission"]["canPublish"] == true
        };
        let mute_until = async |until: u64| {
            ada.put("/v1/groups/team/mutes/bob", json!({ "until": until })).ok().await;
        };

        assert!(may_publish().await);
        mute_until(now_ms() + 60_000).await;
        assert!(!may_publish().await);
        mute_until(0).await;
        assert!(may_publish().await);
    });
}

#[test]
fn the_end_of_a_login_ends_the_call_only_for_a_user_who_entered_by_it() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let (_, _adas_visit) = group_with_call(&node).await;
        let password = json!({ "newPassword": "a long password" });
        node.backend().put("/v1/accounts/bob/password", password).ok().await;
        let log_in = async |device: &str| {
            let login = json!({ "user": "bob", "password": "a long password", "device": device });
            node.anonymous().post("/v1/sessions", login).ok().await
        };
        let log_out = async |login: &Value| {
            let path = format!("/v1/sessions/{}?as=bob", login["session"].as_str().unwrap());
            node.backend().delete(&path).ok().await;
        };
        let (laptop, phone) = (log_in("laptop").await, log_in("phone").await);
        let bob = node.anonymous().with_token(phone["accessToken"].as_str().unwrap());
        let token = token_of(&bob).await;
        let visit = SignalSocket::join(&node, &token).await;

        log_out(&laptop).await;
        assert_eq!(validate(&node, &token).await, 200);
        log_out(&phone).await;
        visit.told("leave", |_| true).await;
        assert_eq!(validate(&node, &token).await, 401);
    });
}

#[test]
fn dismissing_a_group_ends_its_call() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let ([_, bob, _], adas_visit) = group_with_call(&node).await;
        let unused = token_of(&bob).await;

        node.backend().delete("/v1/groups/team").ok().await;
        adas_visit.told("leave", |_| true).await;
        assert_eq!(validate(&node, &unused).await, 401);
    });
}

#[test]
fn a_block_ends_the_private_call_for_whoever_is_blocked() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let call = bob.post("/v1/conversations/c:ada:bob/call", json!({})).ok().await;
        let token = call["token"].as_str().unwrap();
        let visit = SignalSocket::join(&node, token).await;

        ada.put("/v1/blocks/bob", Value::Null).ok().await;
        visit.told("leave", |_| true).await;
        assert_eq!(validate(&node, token).await, 401);
    });
}
