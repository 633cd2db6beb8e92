//! Accounts that come by a link, under a name for which the server vouches.

use serde_json::{Value, json};

use super::{HALL, LinkBearer, manage, present, string};
use crate::{
    applications::{SHOP, keys::Key},
    harness::{
        Client, Node, Request, SECOND, SignalSocket, claims_of, host_token, pass, secret_of,
        simulate, until,
    },
};

const NAME: &str = "Ada King";

/// Makes the account `ada`, and logs her in on a device.
async fn log_in(node: &Node, device: &str) -> Client {
    let account = json!({ "user": "ada", "profile": { "name": NAME } });
    let _may_exist = node.backend().post("/v1/accounts", account).await;
    let login = json!({ "user": "ada", "device": device });
    let login = node.backend().post("/v1/sessions", login).ok().await;
    node.anonymous().with_token(string(&login["accessToken"]))
}

fn knock(account: &Client, link: &str) -> Request {
    account.post("/v1/rooms/hall/knock/verified", json!({ "link": link }))
}

async fn name_in_call(account: &Client, link: &str) -> Value {
    let answer = knock(account, link).ok().await;
    claims_of(string(&answer["token"]))["name"].clone()
}

async fn decide(node: &Node, knocked: &Value, is_admitted: bool) {
    let path = format!("visitors/{}", string(&knocked["identity"]));
    manage(node, "PATCH", &path, json!({ "admitted": is_admitted })).await;
}

/// As pages tell it.
fn is_marked(person: &Value) -> bool {
    string(&person["identity"]).starts_with("guest-.")
}

#[test]
fn an_account_is_one_marked_person_on_every_device_and_a_guest_of_its_name_has_no_mark() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _teacher = SignalSocket::join(&node, &host_token(HALL, "teacher")).await;
        manage(&node, "PATCH", "admission", json!({ "waitingRoom": true })).await;
        let [namesake] = LinkBearer::invite(&node, "guest", [NAME]).await;
        let phone = log_in(&node, "phone").await;
        let laptop = log_in(&node, "laptop").await;

        let ada = knock(&phone, &namesake.link).ok().await;
        let guest = namesake.knock(&node).await;
        assert_eq!(ada["state"], "waiting");
        assert!(is_marked(&ada) && !is_marked(&guest));
        let waiting = manage(&node, "GET", "admission", Value::Null).await["waiting"].take();
        let waiting = waiting.as_array().unwrap();
        assert_eq!(waiting.len(), 2);
        assert!(waiting.contains(&json!({ "identity": ada["identity"], "name": NAME })));

        decide(&node, &ada, true).await;
        let admitted = knock(&laptop, &namesake.link).ok().await;
        let socket = SignalSocket::join(&node, string(&admitted["token"])).await;
        assert_eq!(socket.participant()["identity"], ada["identity"]);
        assert_eq!(socket.participant()["name"], NAME);
        assert_eq!(namesake.knock(&node).await["state"], "waiting");

        decide(&node, &ada, false).await;
        assert_eq!(knock(&phone, &namesake.link).ok().await["state"], "removed");
    });
}

#[test]
fn nobody_changes_a_verified_name_but_its_bearer_still_raises_a_hand() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [bearer] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        let ada = knock(&log_in(&node, "phone").await, &bearer.link).ok().await;
        let socket = SignalSocket::join(&node, string(&ada["token"])).await;
        let update = async |id: u32, name: &str| {
            let change =
                json!({ "requestId": id, "name": name, "attributes": { "stoa.hand": "1" } });
            socket.say(json!({ "updateMetadata": change }));
            socket.told("requestResponse", |answer| answer["requestId"] == id).await["reason"]
                .take()
        };
        assert_eq!(update(1, "Teacher").await, "NOT_ALLOWED");
        assert_eq!(update(2, NAME).await, Value::Null);

        let rename = json!({ "room": HALL, "identity": ada["identity"], "name": "Teacher" });
        let renamed = node.room_admin(HALL).twirp("RoomService/UpdateParticipant", rename).await;
        assert_eq!(renamed.status, 403);
        assert_eq!(present(&node, HALL, "name").await, [NAME]);
    });
}

#[test]
fn a_name_that_its_user_has_chosen_follows_the_user_id() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [bearer] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        let roster =
            json!({ "accounts": [{ "name": "Ben Berg" }], "passwordSeed": NAME.repeat(2) });
        node.backend().post("/v1/rosters/import", roster).ok().await;
        let ada = log_in(&node, "phone").await;
        let ben = node.user("ben.berg");
        let name_after = async |account: &Client, change: Value| {
            account.patch("/v1/profile", change).ok().await;
            name_in_call(account, &bearer.link).await
        };

        assert_eq!(name_in_call(&ada, &bearer.link).await, NAME);
        assert_eq!(name_after(&ada, json!({ "name": "Ben Berg" })).await, "ada (Ben Berg)");
        assert_eq!(name_after(&ben, json!({ "about": "Chess" })).await, "Ben Berg");
    });
}

#[test]
fn where_people_sign_up_even_the_first_name_follows_the_user_id() {
    simulate(async |world| {
        let node = world.node(json!({ "chat": { "sign_up": true } })).await;
        let [bearer] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        let ada = log_in(&node, "phone").await;
        assert_eq!(name_in_call(&ada, &bearer.link).await, "ada (Ada King)");
    });
}

#[test]
fn the_token_of_an_account_waits_under_no_other_name() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [bearer] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        let ada = knock(&log_in(&node, "phone").await, &bearer.link).ok().await;
        let _teacher = SignalSocket::join(&node, &host_token(HALL, "teacher")).await;
        manage(&node, "PATCH", "admission", json!({ "waitingRoom": true })).await;

        let with_token = node.anonymous().with_token(string(&ada["token"]));
        with_token.post("/v1/rooms/hall/knock", json!({ "name": "Teacher" })).ok().await;
        let admission = manage(&node, "GET", "admission", Value::Null).await;
        assert_eq!(admission["waiting"], json!([{ "identity": ada["identity"], "name": NAME }]));
    });
}

#[test]
fn a_verified_knock_needs_both_a_link_and_an_account_that_hold() {
    simulate(async |world| {
        let mut config = json!({});
        SHOP.configure(&mut config);
        let node = world.node(config).await;
        let [guest] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        let [host] = LinkBearer::invite(&node, "host", ["Eve"]).await;
        let ada = log_in(&node, "phone").await;
        let is_host = async |link: &str| {
            let answer = knock(&ada, link).ok().await;
            claims_of(string(&answer["token"]))["video"]["roomAdmin"] == true
        };
        assert!(is_host(&host.link).await && !is_host(&guest.link).await);

        let elsewhere = ada.post("/v1/rooms/other/knock/verified", json!({ "link": guest.link }));
        assert_eq!(elsewhere.await.status, 403);
        assert_eq!(knock(&ada, &host_token(HALL, "teacher")).await.status, 400);
        assert_eq!(knock(&ada, "no token").await.status, 401);
        manage(&node, "DELETE", "invite-links/host", Value::Null).await;
        assert_eq!(knock(&ada, &host.link).await.status, 401);

        // An application can give its users any name, which means nothing in the rooms of others.
        let shop = SHOP.backend(&node);
        shop.post("/v1/accounts", json!({ "user": "shop--eve" })).ok().await;
        let login = json!({ "user": "shop--eve", "device": "phone" });
        let login = shop.post("/v1/sessions", login).ok().await;
        let eve = node.anonymous().with_token(string(&login["accessToken"]));
        assert_eq!(knock(&eve, &guest.link).refused().await, (403, 1071));

        assert!(knock(&node.anonymous().with_token(&guest.link), &guest.link).await.status >= 401);
        node.backend().patch("/v1/accounts/ada/state", json!({ "disabled": true })).ok().await;
        assert!(matches!(knock(&ada, &guest.link).await.status, 401 | 403));
    });
}

#[test]
fn a_disabled_account_loses_its_seat_and_its_token_until_a_host_admits_it_again() {
    for has_left in [false, true] {
        simulate(async move |world| {
            let node = world.node(json!({})).await;
            let _teacher = SignalSocket::join(&node, &host_token(HALL, "teacher")).await;
            let [bob] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
            let ada = knock(&log_in(&node, "phone").await, &bob.link).ok().await;
            let socket = SignalSocket::join(&node, string(&ada["token"])).await;
            if has_left {
                socket.leave("CLIENT_INITIATED").await;
            }
            let set_disabled = async |is_disabled: bool| {
                let state = json!({ "disabled": is_disabled });
                node.backend().patch("/v1/accounts/ada/state", state).ok().await;
            };

            set_disabled(true).await;
            assert_eq!(present(&node, HALL, "identity").await, ["teacher"]);
            socket.closed().await;
            let admission = manage(&node, "GET", "admission", Value::Null).await;
            assert_eq!(admission["denied"][0]["identity"], ada["identity"]);

            set_disabled(false).await;
            decide(&node, &ada, true).await;
            assert_eq!(SignalSocket::refused(&node, string(&ada["token"])).await.status, 401);
            let again = knock(&log_in(&node, "laptop").await, &bob.link).ok().await;
            SignalSocket::join(&node, string(&again["token"])).await;
        });
    }
}

#[test]
fn an_account_that_was_refused_before_the_raise_to_level_7_stays_refused() {
    simulate(async |world| {
        let node = world.node(json!({ "level_max": 6 })).await;
        let [bob] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        manage(&node, "PATCH", "admission", json!({ "waitingRoom": true })).await;
        let ada = log_in(&node, "phone").await;
        let knocked = knock(&ada, &bob.link).ok().await;
        decide(&node, &knocked, false).await;

        node.write_config(json!({}));
        node.restart().await;
        node.operator().post("/v1/level/raise", Value::Null).ok().await;
        let again = knock(&ada, &bob.link).ok().await;
        assert_eq!(again["identity"], knocked["identity"]);
        assert_eq!(again["state"], "denied");
    });
}

#[test]
fn the_token_of_a_room_that_has_closed_ends_with_its_account_or_its_login() {
    for (method, path, body) in [
        ("PATCH", "/v1/accounts/ada/state", json!({ "disabled": true })),
        ("DELETE", "/v1/sessions?as=ada", Value::Null),
        ("DELETE", "/v1/accounts/ada", Value::Null),
    ] {
        simulate(async move |world| {
            let node = world.node(json!({})).await;
            let [bob] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
            let ada = knock(&log_in(&node, "phone").await, &bob.link).ok().await;
            let validate = format!("/rtc/validate?access_token={}", string(&ada["token"]));
            assert_eq!(node.anonymous().get(&validate).await.status, 200);

            node.backend().request(method, path, body.clone()).ok().await;
            assert_eq!(SignalSocket::refused(&node, string(&ada["token"])).await.status, 401);
        });
    }
}

#[test]
fn an_account_loses_its_seat_in_the_meeting_that_it_was_moved_into() {
    for (method, path, body, may_return) in [
        ("PATCH", "/v1/accounts/ada/state", json!({ "disabled": true }), false),
        ("DELETE", "/v1/sessions?as=ada", Value::Null, true),
    ] {
        simulate(async move |world| {
            let node = world.node(json!({})).await;
            let _teacher = SignalSocket::join(&node, &host_token("yard", "teacher")).await;
            let [bob] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
            let ada = knock(&log_in(&node, "phone").await, &bob.link).ok().await;
            let socket = SignalSocket::join(&node, string(&ada["token"])).await;

            let video = json!({ "roomAdmin": true, "room": HALL, "destinationRoom": "yard" });
            let to =
                json!({ "room": HALL, "identity": ada["identity"], "destinationRoom": "yard" });
            let back_end = node.anonymous().with_claims(json!({ "video": video }));
            back_end.twirp("RoomService/MoveParticipant", to).ok().await;
            let moved = socket.told("roomMoved", |_| true).await;

            node.backend().request(method, path, body.clone()).ok().await;
            assert_eq!(present(&node, "yard", "identity").await, ["teacher"]);
            assert_eq!(SignalSocket::refused(&node, string(&moved["token"])).await.status, 401);
            if may_return {
                let again = knock(&log_in(&node, "laptop").await, &bob.link).ok().await;
                SignalSocket::join(&node, string(&again["token"])).await;
            }
        });
    }
}

#[test]
fn the_seat_and_the_token_of_a_verified_name_end_with_the_key_behind_its_login() {
    for (is_by_login, is_revoked) in [(false, false), (false, true), (true, false), (true, true)] {
        simulate(async move |world| {
            let secret = secret_of("key-of-web");
            let key = Key(json!({ "name": "web", "secret": secret }));
            let node = world.node(json!({ "keys": { "web": secret } })).await;
            let [bob] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
            node.enroll(["ada"]).await;
            let token = if is_by_login {
                let login = json!({ "user": "ada", "device": "phone" });
                let login = key.backend(&node).post("/v1/sessions", login).ok().await;
                string(&login["accessToken"]).to_owned()
            } else {
                key.sign(json!({ "sub": "ada", "im": true }))
            };
            let ada = knock(&node.anonymous().with_token(&token), &bob.link).ok().await;
            let socket = SignalSocket::join(&node, string(&ada["token"])).await;

            if is_revoked {
                node.operator().delete(&key.path()).ok().await;
            } else {
                node.reload(json!({})).await;
            }
            socket.told("leave", |_| true).await;
            assert_eq!(SignalSocket::refused(&node, string(&ada["token"])).await.status, 401);
        });
    }
}

#[test]
fn a_logout_ends_the_call_of_its_own_device_and_of_no_other() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [bob] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        let phone = log_in(&node, "phone").await;
        let laptop = log_in(&node, "laptop").await;
        let ada = knock(&phone, &bob.link).ok().await;
        let socket = SignalSocket::join(&node, string(&ada["token"])).await;

        laptop.delete("/v1/sessions/current").ok().await;
        pass(3 * SECOND).await;
        assert!(!socket.is_closed());

        phone.delete("/v1/sessions/current").ok().await;
        pass(3 * SECOND).await;
        assert!(socket.is_closed());
    });
}

#[test]
fn an_erasure_takes_the_verified_sessions_of_its_account_and_no_others() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [guest] = LinkBearer::invite(&node, "guest", ["Bob"]).await;
        let [host] = LinkBearer::invite(&node, "host", ["Eve"]).await;
        let ada = log_in(&node, "phone").await;
        let [ben] = node.enroll(["ben"]).await;
        let mut sockets = Vec::new();
        for (account, link) in [(&ada, &guest.link), (&ada, &host.link), (&ben, &guest.link)] {
            let answer = knock(account, link).ok().await;
            sockets.push(SignalSocket::join(&node, string(&answer["token"])).await);
        }
        sockets[0].leave("CLIENT_INITIATED").await;
        sockets[2].leave("CLIENT_INITIATED").await;

        node.backend().delete("/v1/accounts/ada?erase=true").ok().await;
        until("the erasure", async || {
            let erasure = node.backend().get("/v1/erasures/ada").ok().await;
            (erasure["state"] != "erasing").then_some(())
        })
        .await;
        let calls = node.operator().get("/v1/history/calls").ok().await;
        let path = format!("/v1/history/calls/{}/sessions", string(&calls["calls"][0]["id"]));
        let history = node.operator().get(&path).ok().await;
        let sessions = history["sessions"].as_array().unwrap();
        assert_eq!(sessions.iter().map(|one| &one["name"]).collect::<Vec<_>>(), ["ben"]);
    });
}
