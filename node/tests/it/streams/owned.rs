//! Streams that accounts own, and the links of recordings. `rights::meeting::handouts` has what
//! ends their keys and links, and `tests/e2e/live/owned.test.mjs` what needs media.

use serde_json::{Value, json};

use super::string;
use crate::harness::{Client, Node, RtmpConnection, SECOND, SignalSocket, pass, simulate, until};

const STREAMS: &str = "/v1/owned-streams";
const RECORDINGS: &str = "/v1/owned-recordings";

fn owners(policy: &str) -> Value {
    json!({ "meetings": { "owners": policy }, "egress": { "worker": "/bin/true" } })
}

fn path(stream: &Value, rest: &str) -> String {
    format!("{STREAMS}/{}{rest}", string(&stream["stream"]))
}

async fn create(owner: &Client, title: &str) -> Value {
    owner.post(STREAMS, json!({ "title": title })).ok().await
}

async fn push(stream: &Value) -> Result<RtmpConnection, String> {
    let url = format!("{}/{}", string(&stream["server"]), string(&stream["streamKey"]));
    RtmpConnection::push(&url.into()).await
}

async fn stays(encoder: &mut RtmpConnection) -> bool {
    for _ in 0..5 {
        encoder.speak();
        pass(SECOND / 5).await;
    }
    encoder.is_open()
}

async fn open(node: &Node, stream: &Value) -> Value {
    node.anonymous().post("/v1/stream-links/open", json!({ "code": stream["code"] })).ok().await
}

#[test]
fn a_stream_is_made_once_and_only_its_owner_changes_it_or_sees_its_key_and_link() {
    simulate(async |world| {
        let [one, two, _] = world.cluster(owners("all")).await;
        let [ada, bob] = one.enroll(["ada", "bob"]).await;
        let create = |client: &Client| {
            client.post(STREAMS, json!({ "title": "Concert" })).header("idempotency-key", "1")
        };
        let stream = create(&ada).ok().await;
        assert_eq!(create(&ada.at(&two)).ok().await["streamKey"], stream["streamKey"]);
        assert_eq!(stream["url"], format!("{}/s/{}", one.url(), string(&stream["code"])));
        assert_eq!(ada.post(STREAMS, json!({ "title": " " })).refused().await.1, 3030);

        for request in [
            bob.get(&path(&stream, "")),
            bob.patch(&path(&stream, ""), json!({ "record": true })),
            bob.post(&path(&stream, "/key"), Value::Null),
            bob.post(&path(&stream, "/link"), Value::Null),
            bob.put(&path(&stream, "/owner"), json!({ "to": "bob" })),
            bob.delete(&path(&stream, "")),
        ] {
            assert_eq!(request.refused().await, (404, 1013));
        }
        assert_eq!(bob.get(STREAMS).ok().await["streams"], json!([]));
        let listed = two.backend().get(STREAMS).await;
        assert_eq!(listed.json["streams"][0]["owner"], "ada");
        for secret in ["code", "streamKey"] {
            assert!(!listed.text().contains(string(&stream[secret])));
        }

        // The details take only a part of this title.
        let title = "音".repeat(100);
        ada.patch(&path(&stream, ""), json!({ "title": title })).ok().await;
        let opened = open(&two, &stream).await;
        assert_eq!(opened["title"], title);
        let details = format!("/v1/streams/{}/details", string(&stream["stream"]));
        let details = format!("{details}?{}", string(&opened["signature"]));
        assert_eq!(two.anonymous().get(&details).ok().await["title"], "音".repeat(85));

        // A link plays one stream, and publishes none.
        let other = string(&self::create(&bob, "Other").await["stream"]).to_owned();
        let foreign = format!("/v1/streams/{other}/details?{}", string(&opened["signature"]));
        assert_eq!(one.anonymous().get(&foreign).await.status, 403);
        let as_key = format!("{}?{}", string(&stream["stream"]), string(&opened["signature"]));
        assert!(push(&json!({ "server": stream["server"], "streamKey": as_key })).await.is_err());

        ada.delete(&path(&stream, "")).ok().await;
        let recorder = one.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        let has_gone = async || {
            let all = recorder.get("/v1/stream-details").await;
            assert!(all.text().contains("Other"));
            (!all.text().contains('音')).then_some(())
        };
        until("the title to be deleted", has_gone).await;
    });
}

#[test]
fn the_pin_and_slow_mode_of_a_streams_chat_go_with_the_stream() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let stream = create(&ada, "Concert").await;
        let name = string(&stream["stream"]);
        let room = format!("stoa.stream.{name}");
        let live = |rest: &str| format!("/v1/rooms/{room}/live{rest}");
        let host = node.room_admin(&room);
        let backend = node.backend();
        let open_chat =
            || host.put(&format!("/v1/streams/{name}/details"), json!({ "chat": true }));

        open_chat().ok().await;
        backend.put(&live("/slow-mode"), json!({ "seconds": 30 })).ok().await;
        let pin = |words: &str| {
            backend.put(&live("/pin"), json!({ "content": { "text": { "text": words } } }))
        };
        pin("Hat").ok().await;
        assert!(pin(&"x".repeat(4_090)).await.status >= 400);
        pass(SECOND).await;
        assert_eq!(backend.get(&live("")).ok().await["pinned"]["content"]["text"]["text"], "Hat");

        ada.delete(&path(&stream, "")).ok().await;
        let has_ended = async || {
            (backend.get(&live("/mutes-and-bans")).ok().await["slowModeS"] != 30).then_some(())
        };
        until("slow mode to end", has_ended).await;
        open_chat().ok().await;
        backend
            .post(&live("/messages"), json!({ "content": { "text": { "text": "Hi" } } }))
            .ok()
            .await;
        pass(SECOND).await;
        assert_eq!(backend.get(&live("")).ok().await["pinned"], Value::Null);
    });
}

#[test]
fn a_broadcast_ends_with_its_key_its_stream_and_its_owners_right_but_not_with_its_link() {
    simulate(async |world| {
        let node = world.node(owners("marked")).await;
        let [bob] = node.enroll(["bob"]).await;
        assert_eq!(bob.post(STREAMS, json!({ "title": "Mine" })).refused().await, (403, 3007));
        node.backend().put("/v1/room-owners/bob", Value::Null).ok().await;

        let endings = [
            ("POST", "/v1/owned-streams/STREAM/key?as=USER", Value::Null),
            ("DELETE", "/v1/owned-streams/STREAM", Value::Null),
            ("PUT", "/v1/owned-streams/STREAM/owner", json!({ "to": "bob" })),
            ("DELETE", "/v1/room-owners/USER", Value::Null),
            ("PATCH", "/v1/accounts/USER/state", json!({ "disabled": true })),
            ("DELETE", "/v1/accounts/USER", Value::Null),
            ("DELETE", "/v1/accounts/USER?erase=true", Value::Null),
        ];
        for (number, (method, ending, body)) in endings.into_iter().enumerate() {
            let user = format!("owner-{number}");
            let [owner] = node.enroll([user.as_str()]).await;
            node.backend().put(&format!("/v1/room-owners/{user}"), Value::Null).ok().await;
            let stream = create(&owner, "Concert").await;
            let name = string(&stream["stream"]);
            let mut encoder = push(&stream).await.unwrap();
            assert!(stays(&mut encoder).await);

            let signature = open(&node, &stream).await["signature"].clone();
            let url = format!("{}/{name}?{}", string(&stream["server"]), string(&signature));
            let mut viewer = RtmpConnection::play(&url.into()).await.unwrap();
            assert!(viewer.is_open());
            owner.post(&path(&stream, "/link"), Value::Null).ok().await;
            until("the viewer's eviction", async || (!viewer.is_open()).then_some(())).await;
            assert!(stays(&mut encoder).await);

            let ending = ending.replace("STREAM", name).replace("USER", &user);
            node.backend().request(method, &ending, body).ok().await;
            assert!(!stays(&mut encoder).await, "{ending}");
        }
    });
}

#[test]
fn a_key_outlasts_a_restart_and_follows_the_policy_where_nobody_owns_a_room() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let stream = create(&ada, "Concert").await;

        node.restart().await;
        let stream = ada.get(&path(&stream, "")).ok().await;
        let mut encoder = push(&stream).await.unwrap();
        assert!(stays(&mut encoder).await);

        node.reload(owners("none")).await;
        until("the encoder's eviction", async || (!stays(&mut encoder).await).then_some(())).await;
        assert_eq!(ada.get(&path(&stream, "")).ok().await["suspended"], true);
    });
}

#[test]
fn the_switch_records_a_running_broadcast() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let stream = create(&ada, "Concert").await;
        let recorder = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        let mut encoder = push(&stream).await.unwrap();

        for record in [false, true, false] {
            ada.patch(&path(&stream, ""), json!({ "record": record })).ok().await;
            assert!(stays(&mut encoder).await);
            let running = recorder.get("/v1/recordings/running").await;
            assert_eq!(running.text().contains(string(&stream["stream"])), record);
        }
    });
}

#[test]
fn only_its_owner_finds_or_shares_a_recording_and_a_change_keeps_the_other_limits() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let room = ada.post("/v1/owned-rooms", json!({ "title": "Class 7b" })).ok().await;
        let room = string(&room["room"]);
        let token = ada.post(&format!("/v1/owned-rooms/{room}/token"), Value::Null).ok().await;
        let _inside = SignalSocket::join(&node, string(&token["token"])).await;
        let host = node.anonymous().with_token(string(&token["token"]));
        let spec = json!({ "recording": {}, "onAir": false });
        let egress = host.post(&format!("/v1/rooms/{room}/egress"), spec).ok().await;
        let recording = format!("{RECORDINGS}/{}", string(&egress["id"]));
        let link = format!("{recording}/link");
        let first = async || ada.get(RECORDINGS).ok().await["recordings"].get(0).cloned();
        until("the recording to be listed", first).await;

        let limits = json!({ "expiresAt": "2999-01-01T00:00:00Z", "accountsOnly": true });
        let mut expected = ada.put(&link, limits).ok().await;
        assert_eq!(expected["url"], format!("{}/r/{}", node.url(), string(&expected["code"])));
        expected["download"] = true.into();
        assert_eq!(ada.put(&link, json!({ "download": true })).ok().await, expected);
        let passed = ada.put(&link, json!({ "expiresAt": "2001-01-01" })).await;
        assert!(passed.status == 400 && passed.text().contains("expiresAt"));

        let listed = ada.get(&format!("{RECORDINGS}?title=7B")).ok().await;
        assert_eq!(listed["recordings"][0]["title"], "Class 7b");
        assert_eq!(listed["recordings"][0]["link"], expected);
        for (caller, query) in [(&ada, "title=7c".to_owned()), (&bob, format!("of={room}"))] {
            let listed = caller.get(&format!("{RECORDINGS}?{query}")).ok().await;
            assert_eq!(listed["recordings"], json!([]));
        }
        for request in [
            bob.put(&link, json!({})),
            bob.delete(&link),
            bob.get(&format!("{recording}/play")),
            bob.delete(&recording),
        ] {
            assert_eq!(request.refused().await, (404, 1013));
        }
    });
}
