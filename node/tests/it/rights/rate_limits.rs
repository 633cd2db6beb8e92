//! The limits of passwords, refresh tokens and calls of the server API.

use futures_util::future::join_all;
use serde_json::json;

use super::exchanges::sign_in;
use crate::harness::{Client, Node, Request, SECOND, World, host_token, pass, simulate};

/// Wrong passwords a minute from one network. The default would cost sixty hashes.
const FAILED_LOGINS: usize = 3;
const PASSWORD: &str = "password of carl";

async fn start(world: &World) -> Node {
    let limits = json!({ "failed_logins_per_minute": FAILED_LOGINS });
    world.node(json!({ "chat": { "sign_up": true, "limits": limits } })).await
}

async fn sign_carl_up(node: &Node) {
    let account = json!({ "user": "carl", "password": PASSWORD });
    node.anonymous().post("/v1/accounts", account).ok().await;
}

fn log_in(caller: &Client, address: &str, user: &str, password: &str) -> Request {
    let login = json!({ "user": user, "password": password, "device": "d" });
    caller.with_address(address).post("/v1/sessions", login)
}

/// Sends requests at once, and returns their statuses in rising order.
async fn statuses(requests: impl Iterator<Item = Request>) -> Vec<u16> {
    let responses = join_all(requests.map(Request::into_future)).await;
    let mut statuses: Vec<u16> = responses.iter().map(|response| response.status).collect();
    statuses.sort_unstable();
    statuses
}

#[test]
fn wrong_passwords_are_limited_by_network_and_right_ones_are_not() {
    simulate(async |world| {
        let node = start(world).await;
        let anybody = node.anonymous();
        sign_carl_up(&node).await;
        for _ in 0..=FAILED_LOGINS {
            log_in(&anybody, "2001:db8::1", "carl", PASSWORD).ok().await;
        }

        let guess = |number: usize| {
            log_in(&anybody, &format!("2001:db8::{number}"), &format!("user{number}"), "a guess")
        };
        assert_eq!(statuses((1..=FAILED_LOGINS + 2).map(guess)).await, [401, 401, 401, 429, 429]);
        log_in(&anybody, "2001:db8:0:1::1", "carl", PASSWORD).ok().await;
        log_in(&node.backend(), "2001:db8::1", "carl", "").ok().await;

        // Three a minute are one in twenty seconds.
        pass(19 * SECOND).await;
        assert_eq!(guess(1).await.status, 429);
        pass(2 * SECOND).await;
        assert_eq!(guess(1).await.status, 401);
    });
}

#[test]
fn wrong_old_passwords_are_limited_like_those_of_a_login() {
    simulate(async |world| {
        let node = start(world).await;
        sign_carl_up(&node).await;
        let tokens = log_in(&node.anonymous(), "192.0.2.1", "carl", PASSWORD).ok().await;
        let carl = node.anonymous().with_token(tokens["accessToken"].as_str().unwrap());

        let passwords = json!({ "oldPassword": "a guess", "newPassword": "another password" });
        let change = |_| carl.put("/v1/accounts/carl/password", passwords.clone());
        assert_eq!(statuses((0..=FAILED_LOGINS).map(change)).await, [401, 401, 401, 429]);
    });
}

#[test]
fn a_network_may_try_ten_made_up_refresh_tokens_for_each_wrong_password() {
    simulate(async |world| {
        let node = start(world).await;
        node.enroll(["carl"]).await;
        let refresh = |number: usize| {
            let made_up = json!({ "refreshToken": format!("carl:d:se_{number:016}:x") });
            node.anonymous().post("/v1/sessions/refresh", made_up)
        };

        let allowed = 10 * FAILED_LOGINS;
        let expected = [vec![401; allowed], vec![429; allowed]].concat();
        assert_eq!(statuses((1..=2 * allowed).map(refresh)).await, expected);
    });
}

#[test]
fn a_participants_server_api_calls_are_limited_and_use_up_nobody_elses() {
    simulate(async |world| {
        let node = world.node(json!({ "chat": { "limits": { "rest_per_second": 2 } } })).await;
        let [host, other_host] = ["host", "other host"]
            .map(|identity| node.anonymous().with_token(&host_token("hall", identity)));
        let list = |caller: &Client| {
            caller.twirp("RoomService/ListParticipants", json!({ "room": "hall" }))
        };

        // Ten calls for each REST request, and four seconds' worth at once.
        let expected = [vec![200; 80], vec![429]].concat();
        assert_eq!(statuses((0..=80).map(|_| list(&host))).await, expected);
        list(&node.room_admin("hall")).ok().await;
        list(&other_host).ok().await;

        pass(SECOND).await;
        assert_eq!(statuses((0..=20).map(|_| list(&host))).await, expected[60..]);
    });
}

#[test]
fn an_operator_uses_up_no_chat_requests_of_others() {
    simulate(async |world| {
        let node = world.node(json!({ "chat": { "limits": { "backend_per_second": 1 } } })).await;
        let busy = sign_in(&node, "busy", "admin").await;
        let other = sign_in(&node, "other", "admin").await;

        assert!(statuses((0..10).map(|_| busy.get("/v1/accounts"))).await.contains(&429));
        other.get("/v1/accounts").ok().await;
        node.backend().get("/v1/accounts").ok().await;
    });
}
