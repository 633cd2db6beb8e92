//! Who is notified of what, and when.

use std::time::Duration;

use futures_util::{SinkExt as _, StreamExt as _};
use serde_json::json;
use tokio::{io::DuplexStream, time::timeout};
use tokio_tungstenite::{WebSocketStream, tungstenite::Message};

use super::{CHAT, Device, GROUP, Pair, say, skipped};
use crate::harness::{ChatSocket, MINUTE, SECOND, now_ms, pass, simulate, text};

const DAY_MS: u64 = 86_400_000;

#[test]
fn a_user_at_another_device_has_thirty_seconds_to_read_before_the_push_leaves() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.phone().await;
        let laptop = ChatSocket::connect(&pair.bob, "laptop").await;
        laptop.send(CHAT, "I am here").await;

        let said_at = now_ms();
        let seq = say(&pair.ada, CHAT, "read in time").await;
        say(&pair.ada, GROUP, "overlooked").await;
        pass(29 * SECOND).await;
        laptop.ok(json!({ "read": { "conversation": CHAT, "seq": seq } })).await;

        pass(MINUTE).await;
        assert_eq!(phone.all("text"), json!(["overlooked"]));
        assert_eq!((phone.pushes()[0].at_ms - said_at) / 1_000, 30);
    });
}

#[test]
fn a_mute_lets_only_mentions_through() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.phone().await;
        pair.mute(GROUP).await;

        say(&pair.ada, GROUP, "chatter").await;
        pass(MINUTE).await;
        assert_eq!(skipped(&pair.node, "muted").await, 1);

        let mentioned_at = now_ms();
        let mention = json!({ "content": text("you"), "options": { "mentions": ["bob"] } });
        pair.ada.post(&format!("/v1/conversations/{GROUP}/messages"), mention).ok().await;
        let push = phone.push_with("event", "mention").await;
        assert_eq!((push.at_ms - mentioned_at) / 1_000, 2);
        assert_eq!(phone.all("text"), json!(["you"]));
    });
}

/// Has bob miss two messages and a call in quiet hours, and returns his phone.
async fn miss_in_quiet_hours(pair: &Pair, zone: &str, start: &str, end: &str) -> Device {
    let phone = pair.phone().await;
    let quiet_hours = json!({ "timeZone": zone, "periods": [{ "start": start, "end": end }] });
    pair.bob.patch("/v1/push/settings", json!({ "quietHours": quiet_hours })).ok().await;

    for conversation in [CHAT, GROUP] {
        say(&pair.ada, conversation, "asleep?").await;
    }
    let call = pair.ada.post("/v1/push/calls", json!({ "user": "bob", "call": "room" }));
    assert_eq!(call.ok().await, json!({}));

    pass(MINUTE).await;
    assert_eq!(skipped(&pair.node, "quiet").await, 2);
    assert_eq!(phone.all("event"), json!([]));
    phone
}

#[test]
fn quiet_hours_in_berlin_and_new_york_hold_pushes_and_calls_back_and_end_in_one_summary() {
    // Both end at 12:02 in UTC.
    for (zone, start, end) in
        [("Europe/Berlin", "12:30", "13:02"), ("America/New_York", "22:00", "07:02")]
    {
        simulate(async move |world| {
            let pair = Pair::start(world).await;
            let phone = miss_in_quiet_hours(&pair, zone, start, end).await;

            pass(MINUTE + 10 * SECOND).await;
            assert_eq!(phone.all("event"), json!(["summary"]));
            let summary = phone.push_with("count", 2).await;
            assert_eq!(summary.at_ms % DAY_MS / 1_000, (12 * 60 + 2) * 60);
        });
    }
}

#[test]
fn the_summary_comes_at_once_when_quiet_hours_are_switched_off() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = miss_in_quiet_hours(&pair, "Europe/Berlin", "10:00", "16:00").await;

        pair.bob.patch("/v1/push/settings", json!({ "quietHours": {} })).ok().await;
        pass(SECOND).await;
        assert_eq!([phone.all("event"), phone.all("count")], [json!(["summary"]), json!([2])]);
    });
}

#[test]
fn friend_requests_and_invitations_are_pushed_with_as_little_as_the_user_wants_shown() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.phone().await;
        pair.bob.patch("/v1/push/settings", json!({ "preview": "PUSH_PREVIEW_SENDER" })).ok().await;

        let request = json!({ "user": "bob", "message": "a private note" });
        pair.ada.post("/v1/friends/requests", request).ok().await;
        let push = phone.push_with("event", "friend_request").await;
        assert_eq!(push.data["sender"], "ada");
        assert!(!push.payload.to_string().contains("private note"), "{push:?}");

        let club = json!({ "id": "club", "name": "Club", "members": ["bob"] });
        pair.ada.post("/v1/groups", club).ok().await;
        assert_eq!(phone.push_with("event", "invitation").await.data["groupName"], "Club");
    });
}

#[test]
fn a_phone_whose_network_dies_without_a_word_gets_its_push_although_its_socket_stays() {
    simulate(async |world| {
        let pair = Pair::start(world).await;
        let phone = pair.phone().await;
        let mut app = pair.bob.websocket("/im/v1/ws", Some("stoa.im.v1.json")).await.unwrap();
        let connect = json!({ "token": pair.bob.token(), "device": "phone" });
        app.send(Message::text(json!({ "rid": 1, "connect": connect }).to_string())).await.unwrap();
        listen(&mut app, SECOND).await;

        say(&pair.ada, CHAT, "connected").await;
        listen(&mut app, 6 * SECOND).await;
        assert_eq!(skipped(&pair.node, "connected").await, 1);

        // Two seconds to read the message, and three to answer the ping.
        let said_at = now_ms();
        say(&pair.ada, CHAT, "in a tunnel").await;
        let push = phone.push_with("text", "in a tunnel").await;
        assert_eq!((push.at_ms - said_at) / 1_000, 5);

        listen(&mut app, SECOND).await;
        assert_eq!(phone.all("text"), json!(["in a tunnel"]));
    });
}

/// Reads a socket that must stay open. It answers pings only meanwhile.
async fn listen(socket: &mut WebSocketStream<DuplexStream>, time: Duration) {
    let until_closed = async { while let Some(Ok(_)) = socket.next().await {} };
    assert!(timeout(time, until_closed).await.is_err(), "the socket was closed");
}
