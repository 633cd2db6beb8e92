//! Frames, requests and bodies that are wrong harm only themselves.

use bytes::Bytes;
use futures_util::{SinkExt as _, StreamExt as _};
use prost::encoding;
use serde_json::{Value, json};
use tokio::time::Instant;
use tokio_tungstenite::tungstenite::Message;

use super::support::{
    ADA_AND_BOB, assert_says, assert_unharmed, beside_a_talk, connect_request, number, online,
    send, string,
};
use crate::harness::{ChatSocket, Client, new_cmid, now_ms, simulate, text, within};

const JSON: &str = "stoa.im.v1.json";
const PROTOBUF: &str = "stoa.im.v1.pb";

/// The frame `connect`, by the field numbers of `im.proto`.
fn connect_frame(user: &Client, subprotocol: &str) -> Message {
    if subprotocol == JSON {
        let mut frame = connect_request(user);
        frame["rid"] = 1.into();
        return Message::text(frame.to_string());
    }

    let mut connect = Vec::new();
    encoding::string::encode(1, &user.token().unwrap(), &mut connect);
    encoding::string::encode(2, &"phone".to_owned(), &mut connect);
    let mut frame = Vec::new();
    encoding::uint32::encode(1, &1, &mut frame);
    encoding::bytes::encode(10, &connect, &mut frame);
    Message::binary(frame)
}

/// Connects and sends a frame. Returns the close code, or `None` if the connection just ends.
async fn close_code_after(user: &Client, subprotocol: &str, frame: Message) -> Option<u16> {
    let mut socket = user.websocket("/im/v1/ws", Some(subprotocol)).await.unwrap();
    socket.send(connect_frame(user, subprotocol)).await.unwrap();
    let connected = socket.next().await.unwrap().unwrap().into_data();
    assert!(String::from_utf8_lossy(&connected).contains("eve"), "{connected:?}");

    socket.send(frame).await.unwrap();
    within("the socket to close", async {
        loop {
            if let Message::Close(close) = socket.next().await?.ok()? {
                return close.map(|close| close.code.into());
            }
        }
    })
    .await
}

#[test]
fn frames_that_are_none_or_too_large_end_their_own_socket() {
    simulate(async |world| {
        beside_a_talk(world, async |node| {
            let [eve] = node.enroll(["eve"]).await;
            for (subprotocol, frame) in [
                (JSON, Message::text("hello")),
                (JSON, Message::text("[]")),
                (JSON, Message::text(r#"{"rid":7,"send":"#)),
                (JSON, Message::text(r#"{"rid":"x"}"#)),
                (JSON, Message::text("[".repeat(50_000))),
                (JSON, Message::binary(vec![0xff, 0xfe])),
                (PROTOBUF, Message::binary(vec![0x0a, 0xff, 0xff, 0xff, 0xff, 0x7f])),
                (PROTOBUF, Message::binary(vec![0x0b; 5_000])),
                (PROTOBUF, Message::text("text")),
            ] {
                let code = close_code_after(&eve, subprotocol, frame.clone()).await;
                assert_eq!(code, Some(4400), "{subprotocol}: {frame:?}");
            }

            let large = Message::text("x".repeat((64 << 10) + 1));
            assert!(matches!(close_code_after(&eve, JSON, large).await, None | Some(1009)));
        })
        .await;
    });
}

#[test]
fn a_socket_must_begin_with_a_good_connect_within_five_seconds() {
    simulate(async |world| {
        beside_a_talk(world, async |node| {
            let [eve] = node.enroll(["eve"]).await;
            let early = ChatSocket::open(&eve).await;
            early.tell(json!({ "ping": {} })).await;
            assert_eq!(early.closed().await, 4400);

            let began = Instant::now();
            assert_eq!(ChatSocket::open(&eve).await.closed().await, 4408);
            assert_eq!(began.elapsed().as_secs(), 5);

            let token = eve.token().unwrap();
            let (claims, _) = token.rsplit_once('.').unwrap();
            let forger = eve.with_token(&format!("{claims}.{}", "A".repeat(43)));
            let forged = ChatSocket::open(&forger).await;
            forged.tell(connect_request(&forger)).await;
            assert_eq!(forged.closed().await, 4401);
            assert_eq!(forger.get("/v1/account").await.status, 401);
        })
        .await;
    });
}

#[test]
fn requests_that_are_wrong_are_refused_one_by_one_and_the_socket_stays() {
    simulate(async |world| {
        beside_a_talk(world, async |node| {
            let [eve] = online(node, ["eve"]).await;
            let cmid = new_cmid();
            let to = |user: &str, content: Value| {
                json!({ "send": { "user": user, "cmid": cmid, "content": content } })
            };
            let whole = json!({ "conversation": ADA_AND_BOB });
            let theirs = json!({ "conversation": ADA_AND_BOB, "seq": "1" });
            let edit = json!({ "conversation": ADA_AND_BOB, "seq": "1", "content": text("x") });
            let short_cmid = json!({ "user": "ada", "cmid": "AAAA", "content": text("x") });
            let crowd: Value = (0..501).map(|index| format!("u{index}")).collect();

            for (request, error) in [
                (json!({ "pull": whole }), "ConversationNotFound"),
                (json!({ "conversationGet": whole }), "ConversationNotFound"),
                (json!({ "read": theirs }), "ConversationNotFound"),
                (send(ADA_AND_BOB, "x"), "ConversationNotFound"),
                (json!({ "edit": edit }), "ConversationNotFound"),
                (json!({ "withdraw": theirs }), "ConversationNotFound"),
                (json!({ "receiptsGet": theirs }), "ConversationNotFound"),
                (json!({ "pull": { "conversation": "nonsense" } }), "MalformedRequest"),
                (json!({ "send": short_cmid }), "MalformedRequest"),
                (to("ada", json!({})), "MalformedRequest"),
                (to("ada", text(&"x".repeat(17_000))), "FieldLength"),
                (to("nobody", text("x")), "AccountNotFound"),
                (json!({ "friendRequest": { "user": "eve" } }), "Oneself"),
                (json!({ "groupGet": { "group": "none" } }), "GroupNotFound"),
                (json!({ "presenceSubscribe": { "users": crowd } }), "RequestTooLarge"),
                (json!({ "profileSet": { "about": "x".repeat(10_000) } }), "FieldLength"),
            ] {
                assert_eq!(eve.refused(request.clone()).await["name"], error, "{request}");
            }

            eve.tell(json!({ "typing": { "conversation": ADA_AND_BOB, "typing": true } })).await;
            eve.ok(json!({ "ping": {} })).await;
            assert_eq!(eve.ok(to("bob", text("at last"))).await["duplicate"], Value::Null);
            assert_unharmed(&eve);
        })
        .await;
    });
}

#[test]
fn what_would_be_without_effect_is_refused_and_the_message_says_what_was_meant() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = online(&node, ["ada", "bob"]).await;
        ada.send("bob", "hello").await;
        let backend = node.backend();
        let path = |rest: &str| format!("/v1/conversations/c:ada:bob{rest}");

        for (request, field, advice) in [
            (
                backend.patch(&path("?as=ada"), json!({ "pined": true })),
                "pined",
                "did you mean pinned",
            ),
            (backend.get(&path("/messages?as=ada&after=3")), "after: ", "from"),
            (backend.get(&path("/messages?as=ada&form=3")), "form", "did you mean from"),
            (backend.get("/v1/groups?offset=50"), "offset", "after"),
            (backend.put(&path("/read?as=ada&seq=1"), json!({})), "seq: ", "body"),
            (
                backend.patch(&path("?as=ada"), json!({ "archived": true })),
                "archived: ",
                "no such field",
            ),
        ] {
            let response = request.await;
            assert_eq!(response.status, 400, "{field}");
            assert_says(&response.json["detail"], field);
            assert_says(&response.json["detail"], advice);
        }

        let wrong_method = backend.put("/v1/accounts", json!({})).await;
        assert_eq!(wrong_method.status, 405);
        assert_says(&wrong_method.json["detail"], "method");
        let anonymous = node.anonymous().put("/v1/accounts", Value::Null).await;
        assert!(anonymous.header("allow").unwrap().contains("POST"));

        let withdraw = json!({ "conversation": ADA_AND_BOB, "seq": "1", "how": "DELETED" });
        let mute = json!({ "group": "g", "user": "bob", "until": now_ms() / 1_000 + 3_600 });
        for (request, advice) in [
            (json!({ "withdraw": withdraw }), "GONE_HOW_DELETED"),
            (json!({ "groupMute": mute }), "in seconds"),
            (json!({ "pull": { "conversation": "c:bob:ada" } }), "order of their bytes"),
        ] {
            assert_says(&ada.refused(request).await["message"], advice);
        }
        assert_unharmed(&ada);
    });
}

#[test]
fn bodies_and_paths_that_are_none_are_refused_one_by_one() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let deep = format!(r#"{{"accounts":{}{}}}"#, "[".repeat(100_000), "]".repeat(100_000));
        let many = json!({ "accounts": vec![json!({ "user": "x" }); 501] }).to_string();
        let large = format!(r#"{{"accounts":[],"x":"{}"}}"#, "y".repeat(2 << 20));

        for (what, body, status) in [
            ("nothing", Bytes::new(), 400),
            ("not JSON", "{".into(), 400),
            ("a list", "[]".into(), 400),
            ("a number", "17".into(), 400),
            ("not UTF-8", vec![0x7b, 0xff, 0xfe, 0x7d].into(), 400),
            ("of wrong types", r#"{"accounts":{"user":1}}"#.into(), 400),
            ("an unknown key", r#"{"users":[]}"#.into(), 400),
            ("deeper than anything", deep.into(), 400),
            ("too many rows", many.into(), 413),
            ("too large", large.into(), 413),
        ] {
            let import = node.backend().post("/v1/accounts/import", Value::Null);
            let response = import.body("application/json", body).await;
            let problem = &response.json;
            assert_eq!(response.status, status, "{what}: {problem}");
            assert_eq!(response.header("content-type"), Some("application/problem+json"));
            assert!(number(&problem["code"]) > 0 && !string(&problem["name"]).is_empty());
            assert!(!string(&problem["request_id"]).is_empty());
        }

        let long = format!("accounts/{}", "x".repeat(3_000));
        for path in
            ["accounts/%00", "accounts/%ff", &long, "conversations/g:/messages", "groups/%2e%2e%2f"]
        {
            let status = node.backend().get(&format!("/v1/{path}")).await.status;
            assert!((400..500).contains(&status), "{path}: {status}");
        }
        node.enroll(["ada"]).await;
    });
}
