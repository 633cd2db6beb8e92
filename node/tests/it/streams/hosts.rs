//! What tells a host from a viewer in a live chat, and how hosts keep order: slow mode, pins, and
//! mutes and bans that are listed and last.

use serde_json::{Value, json};

use super::{ChatSeat, string};
use crate::harness::{
    ChatSocket, Client, HOUR, MINUTE, Node, SECOND, SignalSocket, host_token, join_token, now_ms,
    pass, simulate, skip, text, until,
};

const ROOM: &str = "stoa.stream.show";
const MUTES_AND_BANS: &str = "/v1/rooms/stoa.stream.show/live/mutes-and-bans";
const DELETIONS: &str = "/v1/rooms/stoa.stream.show/live/deletions";
const PIN: &str = "/v1/rooms/stoa.stream.show/live/pin";
const SLOW_MODE: &str = "/v1/rooms/stoa.stream.show/live/slow-mode";

fn config() -> Value {
    json!({ "live": { "play": { "open": true } } })
}

fn host_of(node: &Node, stream: &str) -> Client {
    let video = json!({ "roomAdmin": true, "room": format!("stoa.stream.{stream}") });
    node.anonymous().with_claims(json!({ "sub": "host", "video": video }))
}

async fn open_chat(node: &Node) -> Client {
    let host = host_of(node, "show");
    host.put("/v1/streams/show/details", json!({ "chat": true })).ok().await;
    pass(SECOND).await;
    host
}

async fn get_pass(client: &Client, name: &str) -> Value {
    client.post("/v1/streams/show/pass", json!({ "name": name })).ok().await
}

/// A viewer who presents the token of `bearer` beside a pass.
async fn seat_with_token(node: &Node, name: &str, bearer: &Client) -> ChatSeat {
    let seat = ChatSeat::with_pass(node, &get_pass(&node.anonymous(), name).await).await;
    seat.socket.ok(json!({ "liveJoin": { "room": ROOM, "token": bearer.token() } })).await;
    seat
}

fn send(words: &str) -> Value {
    json!({ "liveSend": { "room": ROOM, "content": text(words) } })
}

/// The texts in a seat that are marked as a host's.
fn marked(seat: &ChatSeat) -> Value {
    let of_hosts = seat.messages().into_iter().filter(|message| message["host"] == true);
    of_hosts.map(|message| message["content"]["text"]["text"].clone()).collect()
}

#[test]
fn only_a_token_of_this_streams_host_marks_a_message_and_a_failover_keeps_the_mark() {
    simulate(async |world| {
        let [first, second, _third] = world.cluster(config()).await;
        let token = open_chat(&first).await;
        let host = seat_with_token(&first, "Ada", &token).await;
        let of_other_stream = seat_with_token(&second, "Ada", &host_of(&second, "other")).await;
        let with_pass = seat_with_token(&second, "Ada", &host.client).await;

        host.say("real").await;
        of_other_stream.say("other stream").await;
        with_pass.say("pass").await;
        let forged =
            json!({ "liveSend": { "room": ROOM, "content": text("forged"), "host": true } });
        let _refused_or_unmarked = with_pass.socket.ask(forged).await;
        pass(SECOND).await;
        assert_eq!(marked(&with_pass), json!(["real"]));

        let epoch = with_pass.joined["state"]["epoch"].clone();
        first.stop().await;
        with_pass.socket.push("live", |batch| batch["epoch"] != epoch).await;
        let late = ChatSeat::with_pass(&second, &get_pass(&second.anonymous(), "").await).await;
        assert_eq!(marked(&late), json!(["real"]));
    });
}

#[test]
fn a_co_host_is_marked_while_the_role_lasts() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let token = join_token("hall", "bob");
        let _in_call = SignalSocket::join(&node, &token).await;
        let seat = ChatSeat::join(&node, &token, "hall").await;
        let host = node.anonymous().with_token(&host_token("hall", "ada"));

        for (is_co_host, words) in [(false, "before"), (true, "meanwhile"), (false, "after")] {
            host.patch("/v1/rooms/hall/visitors/bob", json!({ "coHost": is_co_host })).ok().await;
            seat.say(words).await;
            pass(SECOND).await;
        }
        assert_eq!(marked(&seat), json!(["meanwhile"]));
    });
}

#[test]
fn in_a_call_the_hosts_are_marked_and_slow_mode_spares_the_participants() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let host = ChatSeat::join(&node, &host_token("hall", "ada"), "hall").await;
        let guest = ChatSeat::join(&node, &join_token("hall", "bob"), "hall").await;
        host.client.put("/v1/rooms/hall/live/slow-mode", json!({ "seconds": 60 })).ok().await;

        host.say("welcome").await;
        guest.say("one").await;
        guest.say("two").await;
        pass(SECOND).await;
        assert_eq!(marked(&guest), json!(["welcome"]));
    });
}

#[test]
fn slow_mode_holds_for_a_viewer_on_all_nodes_and_after_a_failover_but_not_for_hosts() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(config()).await;
        let token = open_chat(&first).await;
        let host = seat_with_token(&first, "Ada", &token).await;
        let own_pass = get_pass(&second.anonymous(), "Bob").await;
        let tab = ChatSeat::with_pass(&second, &own_pass).await;

        let slow = json!({ "seconds": 120 });
        assert_eq!(tab.client.put(SLOW_MODE, slow.clone()).await.status / 100, 4);
        for wrong in [json!({}), json!({ "seconds": 301 })] {
            assert!(token.put(SLOW_MODE, wrong).await.text().contains("seconds"));
        }
        token.put(SLOW_MODE, slow).ok().await;
        tab.socket.push("live", |batch| batch["slowModeS"] == 120).await;
        let other_tab = ChatSeat::with_pass(&third, &own_pass).await;
        assert_eq!(other_tab.joined["state"]["slowModeS"], 120);

        tab.say("one").await;
        assert_eq!(other_tab.socket.refused(send("two")).await["name"], "LiveSlowMode");
        let ask = json!({ "custom": { "kind": "stoa.ask" } });
        tab.socket.ok(json!({ "liveSend": { "room": ROOM, "content": ask } })).await;
        host.say("one").await;
        host.say("two").await;
        pass(SECOND).await;

        first.stop().await;
        let after_failover = until("another sequencer", async || {
            let error = tab.socket.refused(send("two")).await;
            (error["name"] != "LiveUnavailable").then_some(error)
        });
        assert_eq!(after_failover.await["name"], "LiveSlowMode");
        pass(2 * MINUTE).await;
        other_tab.say("two").await;

        token.at(&second).put(SLOW_MODE, json!({ "seconds": 0 })).ok().await;
        pass(SECOND).await;
        tab.say("three").await;
    });
}

/// The pinned message that a viewer gets who joins now.
async fn pinned_for_newcomer(node: &Node) -> Value {
    pass(SECOND).await;
    let late = ChatSeat::with_pass(node, &get_pass(&node.anonymous(), "").await).await;
    late.joined["state"]["pinned"].clone()
}

#[test]
fn a_pin_outlasts_the_only_node_with_an_audience_and_goes_with_its_message_or_sender() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(config()).await;
        let host = open_chat(&first).await.at(&second);
        let early = seat_with_token(&first, "Ada", &host).await;
        let card = json!({ "content": { "custom": { "kind": "product", "summary": "Hat" } } });
        assert_eq!(host.put(PIN, card.clone()).await.status, 403);
        first.backend().put(PIN, card).ok().await;
        early.socket.push("live", |batch| batch["pinned"]["system"] == true).await;

        first.stop().await;
        pass(10 * SECOND).await;
        assert_eq!(pinned_for_newcomer(&third).await["content"]["custom"]["summary"], "Hat");

        let eve = ChatSeat::with_pass(&third, &get_pass(&third.anonymous(), "Eve").await).await;
        let mut said = Vec::new();
        for words in ["one", "two"] {
            eve.say(words).await;
            pass(SECOND).await;
            let newest = eve.messages().pop().unwrap();
            said.push(json!({ "who": newest["sender"], "guest": true, "at": newest["at"] }));
        }
        assert_eq!(eve.client.put(PIN, said[0].clone()).await.status / 100, 4);
        host.put(PIN, said[0].clone()).ok().await;
        host.post(DELETIONS, said[0].clone()).ok().await;
        eve.socket.push("live", |batch| batch["unpinned"] == true).await;
        pass(SECOND).await;
        assert_eq!(host.put(PIN, said[0].clone()).await.status, 404);

        host.put(PIN, said[1].clone()).ok().await;
        host.post(DELETIONS, said[0].clone()).ok().await;
        let mut restriction = json!({ "who": said[1]["who"], "guest": true, "forMs": 60_000 });
        host.put(MUTES_AND_BANS, restriction.clone()).ok().await;
        assert_eq!(pinned_for_newcomer(&second).await["content"], text("two"));
        restriction["out"] = json!(true);
        host.put(MUTES_AND_BANS, restriction).ok().await;
        assert_eq!(pinned_for_newcomer(&second).await, Value::Null);
    });
}

#[test]
fn a_ban_and_slow_mode_outlast_an_empty_chat_a_restart_and_the_viewers_pass() {
    simulate(async |world| {
        let node = world.node(config()).await;
        let host = open_chat(&node).await;
        let old_pass = get_pass(&node.anonymous(), "Eve").await;
        let eve = ChatSeat::with_pass(&node, &old_pass).await;
        eve.say("insult").await;
        pass(SECOND).await;

        let who = &old_pass["identity"];
        let day_ms: u64 = 86_400_000;
        let banned_at = now_ms();
        let ban = json!({ "who": who, "guest": true, "out": true, "forMs": day_ms });
        host.put(MUTES_AND_BANS, ban).ok().await;
        let mute = json!({ "who": "viewer-2", "guest": true, "forMs": 60_000, "name": "Bob" });
        host.put(MUTES_AND_BANS, mute).ok().await;
        host.put(SLOW_MODE, json!({ "seconds": 30 })).ok().await;

        for other in [&eve.client, &host_of(&node, "other")] {
            let (status, _) = other.get(MUTES_AND_BANS).refused().await;
            assert!(matches!(status, 401 | 403), "{status}");
        }
        let listed = host.get(MUTES_AND_BANS).ok().await["restrictions"].take();
        assert_eq!(json!([listed[0]["name"], listed[1]["name"]]), json!(["Eve", "Bob"]));
        assert!(string(&listed[0]["until"]).parse::<u64>().unwrap() >= banned_at + day_ms);

        drop(eve);
        pass(11 * MINUTE).await;
        node.restart().await;
        skip(20 * HOUR).await;
        pass(MINUTE).await;

        let bearer = node.anonymous().with_token(string(&old_pass["token"]));
        let new_pass = get_pass(&bearer, "Not Eve").await;
        let client = node.anonymous().with_token(string(&new_pass["token"]));
        let socket = ChatSocket::connect(&client, "page").await;
        let join = json!({ "liveJoin": { "room": ROOM } });
        assert_eq!(socket.refused(join.clone()).await["name"], "Banned");

        let host = host_of(&node, "show");
        let expected = json!({ "restrictions": [listed[0]], "slowModeS": 30 });
        assert_eq!(host.get(MUTES_AND_BANS).ok().await, expected);
        host.put(MUTES_AND_BANS, json!({ "who": who, "guest": true })).ok().await;
        assert_eq!(socket.ok(join).await["state"]["slowModeS"], 30);
    });
}
