//! The rate limits of sockets and of REST.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::support::{beside_a_talk, connect_request, number, online, send};
use crate::harness::{ChatSocket, SECOND, SignalSocket, join_token, pass, simulate};

/// Sends `count` messages at once, and returns the errors.
async fn flood(socket: &ChatSocket, count: usize) -> Vec<Value> {
    let replies = join_all((0..count).map(|_| socket.ask(send("bob", "flood")))).await;
    replies.into_iter().filter_map(Result::err).collect()
}

#[test]
fn who_floods_is_refused_with_a_time_to_wait_and_then_sent_away() {
    simulate(async |world| {
        beside_a_talk(world, async |node| {
            let [eve] = online(node, ["eve"]).await;

            let errors = flood(&eve, 30).await;
            assert_eq!(errors.len(), 10);
            for error in errors {
                assert_eq!(error["name"], "RateLimited");
                assert!(number(&error["retryAfterMs"]) > 0, "{error}");
            }

            let pings: Value = (100..160).map(|rid| json!({ "rid": rid, "ping": {} })).collect();
            for _ in 0..5 {
                eve.tell(json!({ "batch": { "frames": pings } })).await;
            }
            assert_eq!(eve.closed().await, 4429);
        })
        .await;
    });
}

#[test]
fn the_bounds_of_a_socket_are_configuration() {
    simulate(async |world| {
        let limits = json!({ "frame_bytes": 8_192, "sends_per_second": 1, "sends_burst": 3 });
        let node = world.node(json!({ "chat": { "limits": limits } })).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let phone = ChatSocket::open(&ada).await;

        let told = phone.ok(connect_request(&ada)).await["limits"].take();
        let names = ["frameBytes", "sendsBurst", "sendsPerSecond", "framesPerSecond"];
        assert_eq!(names.map(|name| number(&told[name])), [8_192, 3, 1, 20]);

        assert_eq!(flood(&phone, 6).await.len(), 3);
        pass(SECOND).await;
        assert_eq!(flood(&phone, 6).await.len(), 5);

        pass(SECOND).await;
        phone.tell(send("bob", &"x".repeat(10_000))).await;
        assert!([1006, 1009].contains(&phone.closed().await));
        assert_eq!(ada.get("/v1/conversations/c:ada:bob/messages").ok().await["head"], "4");
        assert_eq!(node.anonymous().get("/healthz").await.status, 200);
    });
}

#[test]
fn the_rates_of_rest_requests_and_of_logins_are_configuration() {
    simulate(async |world| {
        let limits = json!({ "rest_per_second": 1, "logins_per_minute": 2 });
        let node = world.node(json!({ "chat": { "limits": limits } })).await;
        let [ada] = node.enroll(["ada"]).await;

        for status in [200, 200, 200, 200, 429] {
            assert_eq!(ada.get("/v1/account").await.status, status);
        }
        pass(SECOND).await;
        ada.get("/v1/account").ok().await;

        let guess = json!({ "user": "ada", "password": "wrong", "device": "laptop" });
        assert_eq!(node.backend().post("/v1/sessions", guess.clone()).await.status, 400);
        for status in [401, 401, 429] {
            assert_eq!(node.anonymous().post("/v1/sessions", guess.clone()).await.status, status);
        }
    });
}

#[test]
fn one_guest_and_the_guests_of_one_address_leave_sockets_to_others() {
    simulate(async |world| {
        let node = world.node(json!({ "limit": { "sockets_max": 130 } })).await;
        let open = async |identity: &str, address: &str| {
            let client = node.anonymous().with_address(address);
            let request = connect_request(&client.with_token(&join_token("hall", identity)));
            (ChatSocket::open(&client).await, request)
        };
        let connect = async |identity, address| {
            let (socket, request) = open(identity, address).await;
            socket.ok(request).await;
            socket
        };

        let mut sockets = join_all((0..64).map(|_| connect("eve", "192.0.2.1"))).await;
        sockets.push(connect("ada", "192.0.2.1").await);
        for (identity, address) in [("eve", "192.0.2.2"), ("bob", "192.0.2.1")] {
            let (socket, request) = open(identity, address).await;
            socket.tell(request).await;
            assert_eq!(socket.closed().await, 4429);
        }
        assert_eq!(node.metric("stoa_im_sockets_refused_total", &[]).await, 2);
        connect("bob", "192.0.2.2").await;

        drop(sockets);
        pass(SECOND).await;
        connect("eve", "192.0.2.1").await;
    });
}

#[test]
fn the_calls_and_the_chat_of_a_links_guests_count_against_one_share() {
    simulate(async |world| {
        let node = world.node(json!({ "limit": { "sockets_max": 4 } })).await;
        let bearer = |answer: Value| node.anonymous().with_token(answer["token"].as_str().unwrap());
        let admin = node.room_admin("hall");
        let link = admin.post("/v1/rooms/hall/invite-links", json!({ "role": "host" })).ok().await;
        let link = bearer(link);
        let knock = async |name: &str| {
            let body = json!({ "name": name, "device": format!("the secret of {name}'s phone") });
            bearer(link.post("/v1/rooms/hall/knock", body).ok().await)
        };

        let eve = knock("Eve").await;
        let _call = SignalSocket::open(&eve).await.unwrap();
        let chat = ChatSocket::open(&node.anonymous()).await;
        chat.ok(connect_request(&eve)).await;

        let bob = knock("Bob").await;
        assert_eq!(SignalSocket::open(&bob).await.err().expect("a refusal").status, 503);
        let _elsewhere = SignalSocket::open(&bob.with_address("192.0.2.77")).await.unwrap();
        let _of_backend = SignalSocket::join(&node, &join_token("yard", "ada")).await;
    });
}
