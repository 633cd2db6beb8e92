//! Rooms that accounts own. `rights::meeting::owned` has what ends their tokens and links.

use serde_json::{Value, json};

use super::string;
use crate::harness::{
    Client, DAY, MINUTE, Node, Request, SignalSocket, claims_of, host_token, pass, simulate, skip,
    until,
};

const ROOMS: &str = "/v1/owned-rooms";

fn owners(policy: &str) -> Value {
    json!({ "meetings": { "owners": policy }, "egress": { "worker": "/bin/true" } })
}

fn open(client: &Client, code: &str) -> Request {
    client.post("/v1/short-links/open", json!({ "code": code }))
}

fn path(room: &Value, rest: &str) -> String {
    format!("{ROOMS}/{}{rest}", string(&room["room"]))
}

async fn owner_token(owner: &Client, room: &Value) -> String {
    string(&owner.post(&path(room, "/token"), Value::Null).ok().await["token"]).to_owned()
}

/// Opens the short link and knocks, always as the same guest.
async fn knock(node: &Node, room: &Value) -> Value {
    let link = open(&node.anonymous(), string(&room["code"])).ok().await;
    let guest = node.anonymous().with_token(string(&link["token"]));
    let knock = json!({ "name": "Bob", "device": "the secret of a phone" });
    guest.post(&format!("/v1/rooms/{}/knock", string(&link["room"])), knock).ok().await
}

async fn close(node: &Node, room: &str) {
    node.room_admin(room).twirp("RoomService/DeleteRoom", json!({ "room": room })).ok().await;
}

async fn recordings(client: &Client, path: &str) -> Vec<String> {
    let list = client.get(path).ok().await;
    list["recordings"].as_array().unwrap().iter().map(|one| string(&one["id"]).into()).collect()
}

#[test]
fn only_marked_accounts_own_rooms_until_the_operator_says_otherwise() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        assert_eq!(ada.get(ROOMS).ok().await["mayOwn"], false);
        assert_eq!(ada.post(ROOMS, Value::Null).refused().await, (403, 3007));
        assert_eq!(ada.put("/v1/room-owners/ada", Value::Null).refused().await, (403, 1006));
        assert_eq!(node.backend().put("/v1/room-owners/eve", Value::Null).refused().await.1, 3001);
        node.backend().put("/v1/room-owners/ada", Value::Null).ok().await;
        let of_ada = ada.post(ROOMS, Value::Null).ok().await;

        let may_own = async |client: &Client, wanted: bool| {
            let has_changed =
                async || (client.get(ROOMS).ok().await["mayOwn"] == wanted).then_some(());
            until("the policy to change", has_changed).await;
        };
        node.reload(owners("all")).await;
        may_own(&bob, true).await;
        let of_bob = bob.post(ROOMS, Value::Null).ok().await;
        let socket = SignalSocket::join(&node, &owner_token(&bob, &of_bob).await).await;

        node.reload(owners("marked")).await;
        socket.told("leave", |_| true).await;
        assert_eq!(open(&bob, string(&of_bob["code"])).await.status, 404);
        assert_eq!(open(&bob, string(&of_ada["code"])).await.status, 200);

        node.write_config(owners("none"));
        node.restart().await;
        may_own(&ada, false).await;
        assert_eq!(ada.get(&path(&of_ada, "")).ok().await["suspended"], true);
    });
}

#[test]
fn a_room_is_made_once_and_only_its_owner_changes_it_or_sees_its_link() {
    simulate(async |world| {
        let [one, two, _] = world.cluster(owners("all")).await;
        let [ada, bob] = one.enroll(["ada", "bob"]).await;
        let create =
            |client: &Client| client.post(ROOMS, Value::Null).header("idempotency-key", "1");
        let room = create(&ada).ok().await;
        assert_eq!(create(&ada.at(&two)).ok().await["room"], room["room"]);
        assert_eq!(room["title"], "ada");
        assert_eq!(room["url"], format!("{}/m/{}", one.url(), string(&room["code"])));

        let rename = |client: &Client, title: &str| {
            client.patch(&path(&room, ""), json!({ "title": title }))
        };
        assert_eq!(rename(&ada, " 四年级\r\n 数学 ").ok().await["title"], "四年级 数学");
        assert_eq!(rename(&ada, " ").refused().await.1, 3030);
        assert_eq!(ada.patch(&path(&room, ""), json!({ "name": "x" })).refused().await.1, 1010);
        for request in [
            rename(&bob, "mine"),
            bob.get(&path(&room, "")),
            bob.get(&path(&room, "/calendar")),
            bob.get(&path(&room, "/recordings")),
            bob.post(&path(&room, "/token"), Value::Null),
            bob.post(&path(&room, "/link"), Value::Null),
            bob.delete(&path(&room, "")),
        ] {
            assert_eq!(request.refused().await, (404, 2001));
        }
        assert_eq!(bob.get(ROOMS).ok().await["rooms"], json!([]));

        let typed = string(&room["code"]).replace('-', " ").to_uppercase();
        assert_eq!(open(&two.anonymous(), &typed).ok().await["title"], "四年级 数学");
        let listed = two.backend().get(ROOMS).await;
        assert_eq!(listed.json["rooms"][0]["owner"], "ada");
        assert!(!listed.text().contains(string(&room["code"])));
    });
}

#[test]
fn the_page_of_a_link_that_opens_has_its_title_for_previews() {
    simulate(async |world| {
        let mut config = owners("all");
        config["live"] = json!({ "play": { "keys": ["the key that signs the URLs for playing"] } });
        let node = world.node(config).await;
        let [ada] = node.enroll(["ada"]).await;
        let titled = json!({ "title": "<Maths> & \"more\"" });
        let room = ada.post(ROOMS, titled.clone()).ok().await;
        let stream = ada.post("/v1/owned-streams", titled.clone()).ok().await;
        let back_end = node.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        back_end.put("/v1/streams/show/details", titled).ok().await;

        let meta = r#"<meta property="og:title" content="&lt;Maths> &amp; &quot;more&quot;" />"#;
        let signature = live_core::url_signing::sign(
            "the key that signs the URLs for playing",
            "show",
            4_000_000_000,
        );
        for (link, has_title) in [
            (format!("/m/{}", string(&room["code"])), true),
            (format!("/s/{}", string(&stream["code"])), true),
            (format!("/watch/show?{signature}"), true),
            ("/watch/show".to_owned(), false),
            ("/m/aaa-aaaa-aaa".to_owned(), false),
        ] {
            let page = node.anonymous().get(&link).await.text();
            assert!(page.contains("</head>"), "{link}: {page}");
            assert_eq!(page.contains(meta), has_title, "{link}");
        }
        assert_eq!(node.metric("stoa_short_link_misses_total", &[]).await, 1);
    });
}

#[test]
fn an_address_tries_only_so_many_wrong_codes_and_none_is_logged() {
    simulate(async |world| {
        world.log_also("gateway=debug,meetings=debug");
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, Value::Null).ok().await;
        let code = string(&room["code"]);

        let guest = node.anonymous();
        let preview = json!({ "code": "aaa-aaaa-aaa", "preview": true });
        for status in [404; 60].into_iter().chain([429]) {
            assert_eq!(guest.post("/v1/stream-links/open", preview.clone()).await.status, status);
        }
        for _ in 0..100 {
            open(&guest, code).ok().await;
        }
        for _ in 0..60 {
            assert_eq!(open(&guest, "aaa-aaaa-aaa").refused().await, (404, 1013));
        }
        assert_eq!(open(&guest, code).await.status, 429);
        open(&guest.with_address("192.0.2.9"), code).ok().await;
        assert_eq!(node.metric("stoa_short_link_misses_total", &[]).await, 120);

        assert_eq!(guest.get(&format!("/m/{code}/more")).await.status, 404);
        assert!(world.log().contains("request refused") && !world.log().contains(code));
    });
}

#[test]
fn months_later_the_same_link_leads_into_the_waiting_room_and_the_board_is_there() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, json!({ "title": "Maths" })).ok().await;
        let name = string(&room["room"]);
        let route = |rest: &str| format!("/v1/rooms/{name}/{rest}");

        let token = owner_token(&ada, &room).await;
        let host = node.anonymous().with_token(&token);
        let socket = SignalSocket::join(&node, &token).await;
        let guest = knock(&node, &room).await;
        assert_eq!(guest["state"], "waiting");
        let visitor = route(&format!("visitors/{}", string(&guest["identity"])));
        host.patch(&visitor, json!({ "admitted": true })).ok().await;
        assert_eq!(knock(&node, &room).await["state"], "admitted");

        host.put(&route("board/pages/2"), Value::Null).ok().await;
        host.patch(&route("admission"), json!({ "locked": true })).ok().await;
        let link = host.post(&route("invite-links"), json!({ "validFor": 30 * 86_400 })).ok().await;
        let claims = claims_of(string(&link["token"]));
        assert_eq!(claims["roomTitle"], "Maths");
        assert!(claims["exp"].as_u64() > claims["nbf"].as_u64().map(|nbf| nbf + 29 * 86_400));
        let found = node.operator().get("/v1/history/calls?words=maths").ok().await;
        assert_eq!(found["calls"][0]["title"], "Maths");

        socket.leave("CLIENT_INITIATED").await;
        for time in [MINUTE, 31 * DAY, 31 * DAY, 31 * DAY] {
            skip(time).await;
            pass(MINUTE / 10).await;
        }
        node.restart().await;
        assert_eq!(knock(&node, &room).await["state"], "waiting");
        let token = owner_token(&ada, &room).await;
        let _inside = SignalSocket::join(&node, &token).await;
        let board = node.anonymous().with_token(&token).get(&route("board")).ok().await;
        assert_eq!(board["board"]["pages"][1]["id"], "2");
    });
}

#[test]
fn a_host_who_comes_to_an_abandoned_meeting_begins_the_next_one() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, Value::Null).ok().await;
        let route = |rest: &str| format!("/v1/rooms/{}/{rest}", string(&room["room"]));
        let token = owner_token(&ada, &room).await;
        let host = node.anonymous().with_token(&token);
        let begin = async || host.post(&route("meeting"), Value::Null).ok().await;

        // The owner's session lingers, has left an open room, or has left one that has closed.
        for absence in [None, Some(MINUTE / 60), Some(5 * MINUTE)] {
            let of_owner = SignalSocket::join(&node, &token).await;
            let visitor = knock(&node, &room).await["identity"].clone();
            let visitor = route(&format!("visitors/{}", string(&visitor)));
            host.patch(&visitor, json!({ "admitted": true })).ok().await;
            let guest = string(&knock(&node, &room).await["token"]).to_owned();
            let of_guest = SignalSocket::join(&node, &guest).await;
            let refused = node.anonymous().with_token(&guest).post(&route("meeting"), Value::Null);
            assert_eq!(refused.await.status, 403);

            begin().await;
            of_guest.leave("CLIENT_INITIATED").await;
            pass(MINUTE / 60).await;
            if let Some(absence) = absence {
                of_owner.leave("CLIENT_INITIATED").await;
                pass(absence).await;
            }
            assert_eq!(knock(&node, &room).await["state"], "admitted", "{absence:?}");

            begin().await;
            let answer = knock(&node, &room).await;
            assert_eq!(json!([answer["state"], answer["ended"]]), json!(["waiting", null]));
        }

        // A host who has been alone loses nothing by coming from another device.
        let _on_laptop = SignalSocket::join(&node, &token).await;
        host.patch(&route("admission"), json!({ "locked": true })).ok().await;
        begin().await;
        assert_eq!(host.get(&route("admission")).ok().await["locked"], true);
    });
}

#[test]
fn without_a_waiting_room_too_a_meeting_ends_and_no_reconnect_leads_into_the_next() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, Value::Null).ok().await;
        let route = |rest: &str| format!("/v1/rooms/{}/{rest}", string(&room["room"]));
        let token = owner_token(&ada, &room).await;
        let host = node.anonymous().with_token(&token);
        let of_owner = SignalSocket::join(&node, &token).await;
        host.patch(&route("admission"), json!({ "waitingRoom": false })).ok().await;
        let admitted = knock(&node, &room).await;
        let guest = string(&admitted["token"]);
        let of_guest = SignalSocket::join(&node, guest).await;

        let joins = async |token: &str, meeting: &Value| {
            let path = format!("/rtc/validate?protocol=15&meeting={meeting}");
            node.anonymous().with_token(token).get(&path).await.status
        };
        of_guest.leave("CLIENT_INITIATED").await;
        of_owner.leave("CLIENT_INITIATED").await;
        pass(MINUTE / 2).await;
        assert_eq!(joins(guest, &admitted["meeting"]).await, 200);

        host.post(&route("meeting"), Value::Null).ok().await;
        let next = knock(&node, &room).await;
        for token in [guest, &token] {
            assert_eq!(joins(token, &admitted["meeting"]).await, 403);
            assert_eq!(joins(token, &next["meeting"]).await, 200);
        }
        assert_eq!(joins(guest, &json!(-1)).await, 400);
    });
}

#[test]
fn no_other_host_keeps_an_owner_out() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, Value::Null).ok().await;
        let name = string(&room["room"]);
        let socket = SignalSocket::join(&node, &owner_token(&ada, &room).await).await;

        let other_host = node.anonymous().with_token(&host_token(name, "bob"));
        let visitor = format!("/v1/rooms/{name}/visitors/ada");
        other_host.patch(&visitor, json!({ "admitted": false })).ok().await;
        socket.told("leave", |_| true).await;
        SignalSocket::join(&node, &owner_token(&ada, &room).await).await;
    });
}

#[test]
fn a_calendar_file_keeps_its_id_and_counts_its_changes() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, Value::Null).ok().await;
        assert_eq!(ada.get(&path(&room, "/calendar")).refused().await, (404, 1013));

        let schedule = json!({
            "start": "2027-03-23T09:00", "durationMinutes": 45, "timeZone": "Europe/Berlin",
            "weekly": true,
        });
        for _ in 0..2 {
            let changed = ada.put(&path(&room, "/schedule"), schedule.clone()).ok().await;
            assert_eq!(changed["schedule"], schedule);
        }
        let replaced = ada.post(&path(&room, "/link"), Value::Null).ok().await;
        let file = ada.get(&path(&room, "/calendar")).await.text();
        for (name, value) in
            [("UID", &room["room"]), ("SEQUENCE", &json!("2")), ("URL", &replaced["url"])]
        {
            assert!(file.contains(&format!("\r\n{name}:{}\r\n", string(value))), "{name}: {file}");
        }

        let opened = open(&node.anonymous(), string(&replaced["code"])).ok().await;
        let after_stamp = |file: &str| file.split_once("SEQUENCE").unwrap().1.to_owned();
        assert_eq!(after_stamp(string(&opened["calendar"])), after_stamp(&file));
    });
}

#[test]
fn a_host_gets_the_recordings_of_their_own_meeting_and_the_owner_gets_all() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, Value::Null).ok().await;
        let name = string(&room["room"]);
        let of_meeting = format!("/v1/rooms/{name}/recordings");

        let mut ids = Vec::new();
        for host in ["bob", "cleo"] {
            let token = host_token(name, host);
            let client = node.anonymous().with_token(&token);
            let _inside = SignalSocket::join(&node, &token).await;
            let egress = format!("/v1/rooms/{name}/egress");
            let started =
                client.post(&egress, json!({ "recording": {}, "onAir": false })).ok().await;
            let id = string(&started["id"]).to_owned();
            let is_listed =
                async || (recordings(&client, &of_meeting).await == [id.clone()]).then_some(());
            until("only this meeting's recording to be listed", is_listed).await;

            let discard = ada.delete(&path(&room, &format!("/recordings/{id}")));
            assert_eq!(discard.refused().await.1, 2005);
            for earlier in &ids {
                let play = client.get(&format!("{of_meeting}/{earlier}/play"));
                assert_eq!(play.refused().await, (404, 1013));
            }
            client.delete(&egress).ok().await;
            close(&node, name).await;
            assert_eq!(client.get(&of_meeting).refused().await.1, 2003);
            ids.insert(0, id);
            pass(MINUTE / 60).await;
        }

        let of_room = path(&room, "/recordings");
        assert_eq!(recordings(&ada, &of_room).await, ids);
        ada.delete(&format!("{of_room}/{}", ids[0])).ok().await;
        assert_eq!(recordings(&ada, &of_room).await, ids[1..]);
    });
}

#[test]
fn a_co_host_gets_no_recording_and_after_the_end_for_all_the_link_leads_back() {
    simulate(async |world| {
        let node = world.node(owners("all")).await;
        let [ada] = node.enroll(["ada"]).await;
        let room = ada.post(ROOMS, Value::Null).ok().await;
        let route = |rest: &str| format!("/v1/rooms/{}/{rest}", string(&room["room"]));
        let token = owner_token(&ada, &room).await;
        let host = node.anonymous().with_token(&token);
        let socket = SignalSocket::join(&node, &token).await;

        let visitor =
            route(&format!("visitors/{}", string(&knock(&node, &room).await["identity"])));
        host.patch(&visitor, json!({ "admitted": true })).ok().await;
        let token = string(&knock(&node, &room).await["token"]).to_owned();
        let guest = node.anonymous().with_token(&token);
        let _of_guest = SignalSocket::join(&node, &token).await;
        host.patch(&visitor, json!({ "coHost": true })).ok().await;

        let spec = json!({ "recording": {}, "onAir": false });
        let id = string(&guest.post(&route("egress"), spec).ok().await["id"]).to_owned();
        let is_listed =
            async || (recordings(&host, &route("recordings")).await == [id.clone()]).then_some(());
        until("the recording to be listed", is_listed).await;
        for rest in ["recordings".to_owned(), format!("recordings/{id}/play")] {
            assert_eq!(guest.get(&route(&rest)).refused().await.1, 2005);
        }
        assert!(!guest.post(&path(&room, "/link"), Value::Null).await.text().contains("/m/"));

        host.delete(&route("meeting")).ok().await;
        socket.told("leave", |_| true).await;
        assert_eq!(knock(&node, &room).await["ended"], true);
        assert_eq!(recordings(&ada, &path(&room, "/recordings")).await, [id]);

        let _back = SignalSocket::join(&node, &owner_token(&ada, &room).await).await;
        let answer = knock(&node, &room).await;
        assert_eq!(json!([answer["state"], answer["ended"]]), json!(["waiting", null]));
        host.patch(&visitor, json!({ "admitted": true })).ok().await;
        let token = string(&knock(&node, &room).await["token"]).to_owned();
        let _of_guest = SignalSocket::join(&node, &token).await;
        assert_eq!(host.get(&route("meeting")).ok().await, json!({ "hosts": ["ada"] }));
    });
}
