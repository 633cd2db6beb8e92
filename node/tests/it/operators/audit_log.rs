//! The audit log: what it tells, what it keeps out, and what it costs.

use futures_util::future::join_all;
use serde_json::{Value, json};

use super::{add_operator, installer, read_audit_log, sign_in, try_password};
use crate::harness::{
    API_KEY, Client, MINUTE, Node, SECOND, now_ms, pass, private_conversation, simulate, text,
};

/// Makes the accounts that [`night_shift`] needs, and returns a time after that.
async fn prepare(node: &Node) -> u64 {
    node.enroll(["pupil-1", "pupil-2"]).await;
    add_operator(node, "night", "moderator").await;
    pass(SECOND).await;
    now_ms()
}

/// A moderator, a back end, a host and the installer act, look and send a message.
async fn night_shift(node: &Node) {
    let night = sign_in(node, "night").await;
    let with_grants = |sub: &str, video: Value| {
        node.anonymous().with_claims(json!({ "sub": sub, "video": video }))
    };
    let app = with_grants("app", json!({ "roomCreate": true }));
    let teacher =
        with_grants("teacher", json!({ "room": "hall", "roomJoin": true, "roomAdmin": true }));
    // The escaped dot must get past neither roles nor audit log.
    let call = |caller: &Client, method: &str, fields: Value| {
        caller.post(&format!("/twirp/livekit%2ERoomService/{method}"), fields)
    };

    call(&app, "CreateRoom", json!({ "name": "hall", "metadata": "private words" })).ok().await;
    let mute = json!({ "room": "hall", "identity": "pupil-1", "track_sid": "TR_1", "muted": true });
    call(&teacher, "MutePublishedTrack", mute).await;
    call(&night, "ListRooms", json!({})).ok().await;
    let message = json!({ "user": "pupil-2", "content": text("private words") });
    node.backend().post("/v1/messages?as=pupil-1", message).ok().await;
    night.patch("/v1/accounts/pupil-1/state?key=private", json!({ "disabled": true })).ok().await;
    call(&night, "DeleteRoom", json!({ "room": "hall" })).ok().await;
    night.delete("/v1/nodes/3").await;
    installer(node).get("/v1/backup").ok().await;
}

/// Entries as lines, the oldest first.
fn lines(entries: &[Value]) -> Vec<String> {
    let fields = ["actor", "kind", "action", "target", "outcome"];
    let line = |entry: &Value| fields.map(|name| entry[name].as_str().unwrap_or("")).join(" | ");
    entries.iter().rev().map(line).collect()
}

#[test]
fn another_node_tells_who_did_what_after_five_seconds_without_looks_or_traffic() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(json!({})).await;
        let since = format!("since={}", prepare(&first).await);
        night_shift(&second).await;

        pass(4 * SECOND).await;
        assert_eq!(lines(&read_audit_log(&third, &since).await), [""; 0]);
        pass(2 * SECOND).await;
        let entries = read_audit_log(&third, &since).await;
        let expected = [
            "night | operator | POST /v1/console/session |  | done",
            "app | backend | RoomService/CreateRoom | room=hall | done",
            "teacher | host | RoomService/MutePublishedTrack | room=hall identity=pupil-1 track=TR_1 muted=true | failed",
            "night | operator | PATCH /v1/accounts/{user}/state | user=pupil-1 disabled=true | done",
            "night | operator | RoomService/DeleteRoom | room=hall | done",
            "night | operator | DELETE /v1/nodes/{node} | node=3 | denied",
            "installer | token | GET /v1/backup |  | done",
        ];
        assert_eq!(lines(&entries), expected);

        assert!(entries.iter().all(|entry| entry["node"] == 2));
        assert_eq!(entries[0]["key"], API_KEY);
        let denied = ["role", "address", "status"].map(|name| &entries[1][name]);
        assert_eq!(json!(denied), json!(["moderator", "192.0.2.1", 403]));
    });
}

#[test]
fn neither_the_audit_log_nor_the_log_has_bodies_or_secrets() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        prepare(&node).await;
        try_password(&node, "a-password-in-the-wrong-field", "night").refused().await;
        night_shift(&node).await;

        let everything =
            json!(read_audit_log(&node, "limit=1000").await).to_string() + &world.log();
        assert!(everything.contains("action of an operator"));
        for secret in ["private words", "key=private", "password of", "wrong-field", "stoa_op_"] {
            assert!(!everything.contains(secret), "{secret}");
        }
    });
}

#[test]
fn the_audit_log_is_filtered_and_paged_and_a_bad_query_names_its_field() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let since = prepare(&node).await;
        night_shift(&node).await;
        let entries = read_audit_log(&node, &format!("since={since}")).await;
        let newest_at: u64 = entries[0]["at"].as_str().unwrap().parse().unwrap();

        assert_eq!(read_audit_log(&node, "actor=night&outcome=denied").await, entries[1..=1]);
        let by_text = format!("text=USER%3Dpupil-1&until={}", newest_at + 1);
        assert_eq!(read_audit_log(&node, &by_text).await, entries[3..=3]);
        let page = installer(&node).get("/v1/audit-log?actor=night&limit=3").ok().await;
        let rest = format!("actor=night&before={}", page["next"].as_str().unwrap());
        assert_eq!(read_audit_log(&node, &rest).await, entries[6..]);

        for query in ["kind=robot", "since=today", "limit=0", "before=1", "outcme=done"] {
            let refusal = installer(&node).get(&format!("/v1/audit-log?{query}")).await;
            let (field, _) = query.split_once('=').unwrap();
            let detail = refusal.json["detail"].as_str().unwrap();
            assert!(detail.contains(&format!("{field}: ")), "{detail}");
        }
    });
}

#[test]
fn the_host_of_a_stream_is_in_the_audit_log_as_a_host() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let video = json!({ "room": "stoa.stream.show", "roomAdmin": true });
        let presenter = node.anonymous().with_claims(json!({ "sub": "presenter", "video": video }));

        let deletion = json!({ "who": "troll", "guest": true });
        presenter.post("/v1/rooms/stoa.stream.show/live/deletions", deletion).ok().await;
        let expected = "presenter | host | POST /v1/rooms/{room}/live/deletions | room=stoa.stream.show who=troll guest=true | done";
        assert_eq!(lines(&read_audit_log(&node, "actor=presenter").await), [expected]);
    });
}

#[test]
fn a_hundred_actions_cost_the_log_a_few_entries_and_outlast_their_nodes_stop() {
    simulate(async |world| {
        let [first, _, third] = world.cluster(json!({})).await;
        let backend = third.anonymous().with_claims(json!({ "video": { "roomRecord": true } }));
        let applied = async |node: &Node| {
            let nodes = installer(node).get("/v1/nodes").ok().await;
            nodes["applied"].as_u64().unwrap()
        };
        let before = applied(&third).await;

        let unban = |number| backend.delete(&format!("/v1/streams/never-{number}/ban"));
        join_all((0..100).map(|number| unban(number).into_future())).await;
        third.stop().await;
        assert_eq!(read_audit_log(&first, "text=stream%3Dnever-&limit=1000").await.len(), 100);
        let cost = applied(&first).await - before;
        assert!(cost < 20, "{cost} entries");

        // The others note that the node is gone, and then the log rests.
        pass(MINUTE / 2).await;
        let at_rest = applied(&first).await;
        pass(MINUTE / 2).await;
        assert_eq!(applied(&first).await, at_rest);
    });
}

/// The targets of the entries that a query finds, the oldest first.
async fn targets(node: &Node, query: &str) -> Vec<String> {
    let entries = read_audit_log(node, query).await;
    entries.iter().rev().map(|entry| entry["target"].as_str().unwrap_or("").to_owned()).collect()
}

#[test]
fn an_entry_tells_what_was_decided_and_whom_it_hit() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        prepare(&node).await;
        let group = json!({ "id": "team", "name": "Team", "members": ["pupil-2"] });
        node.user("pupil-1").post("/v1/groups", group).ok().await;
        let night = sign_in(&node, "night").await;

        night.patch("/v1/rooms/hall/admission", json!({ "waiting_room": true })).await;
        night
            .patch("/v1/rooms/hall/visitors/a%20admitted=true", json!({ "admitted": false }))
            .await;
        night.post("/v1/groups/team/members/remove", json!({ "users": ["pupil-2"] })).ok().await;
        let expected = [
            "",
            "room=hall waitingRoom=true",
            r#"room=hall identity="a admitted=true" admitted=false"#,
            "group=team users=pupil-2",
        ];
        assert_eq!(targets(&node, "actor=night").await, expected);
    });
}

#[test]
fn an_admin_who_reads_messages_is_in_the_audit_log_once_a_minute_and_a_back_end_is_not() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        ada.post("/v1/messages", json!({ "user": "bob", "content": text("marks") })).ok().await;
        add_operator(&node, "lead", "admin").await;
        let lead = sign_in(&node, "lead").await;

        let conversation = private_conversation("ada", "bob");
        let messages = format!("/v1/conversations/{conversation}/messages?as=ada");
        for reader in [&lead, &lead, &node.backend()] {
            reader.get(&messages).ok().await;
        }
        assert_eq!(targets(&node, "text=messages").await.len(), 1);

        pass(MINUTE + SECOND).await;
        lead.get(&messages).ok().await;
        let read = targets(&node, "text=messages&actor=lead").await;
        assert!(
            read.len() == 2 && read.iter().all(|target| target.ends_with(" as=ada")),
            "{read:?}"
        );
    });
}

#[test]
fn an_admin_who_asks_for_the_links_or_urls_of_recordings_is_in_the_audit_log() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        node.enroll(["ada"]).await;
        add_operator(&node, "lead", "admin").await;
        let lead = sign_in(&node, "lead").await;

        let paths = [
            "/v1/owned-streams?as=ada",
            "/v1/owned-recordings?as=ada",
            "/v1/owned-recordings/EG_1/play?as=ada",
            "/v1/owned-rooms/hall/recordings/EG_1/play?as=ada",
            "/v1/rooms/hall/recordings/EG_1/play",
        ];
        for path in paths {
            lead.get(path).await;
        }
        assert_eq!(targets(&node, "text=get&actor=lead").await.len(), paths.len());
    });
}

#[test]
fn an_owners_transfers_and_links_to_recordings_are_in_the_audit_log_and_nothing_else_of_theirs() {
    simulate(async |world| {
        let node = world.node(json!({ "meetings": { "owners": "all" } })).await;
        node.enroll(["ada", "bob"]).await;
        let login = node.backend().post("/v1/sessions", json!({ "user": "ada", "device": "desk" }));
        let ada = node.anonymous().with_token(login.ok().await["accessToken"].as_str().unwrap());
        let room = ada.post("/v1/owned-rooms", Value::Null).ok().await;
        let room = room["room"].as_str().unwrap();

        let owner = format!("/v1/owned-rooms/{room}/owner");
        assert_eq!(node.anonymous().put(&owner, json!({ "to": "bob" })).await.status, 401);
        ada.put(&owner, json!({ "to": "bob" })).ok().await;
        ada.put("/v1/owned-recordings/EG_1/link", json!({ "download": true })).await;

        let expected = [
            format!("ada | host | PUT /v1/owned-rooms/{{room}}/owner | room={room} to=bob | done"),
            "ada | host | PUT /v1/owned-recordings/{id}/link | id=EG_1 download=true | failed"
                .into(),
        ];
        assert_eq!(lines(&read_audit_log(&node, "text=owned").await), expected);
    });
}

#[test]
fn the_hosts_of_a_meeting_share_one_limit_whatever_they_call_themselves() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let try_as = async |sub: String, room: &str| {
            let video = json!({ "room": room, "roomJoin": true, "roomAdmin": true });
            let host = node.anonymous().with_claims(json!({ "sub": sub, "video": video }));
            host.post("/twirp/livekit.RoomService/DeleteRoom", json!({ "room": room })).await;
        };
        for number in 0..700 {
            try_as(format!("host-{number}"), "flood").await;
        }
        try_as("teacher".to_owned(), "hall").await;

        assert!(node.metric("stoa_trail_entries_dropped_total", &[]).await > 0);
        assert_eq!(targets(&node, "actor=teacher").await, ["room=hall"]);
    });
}

#[test]
fn exports_erasures_and_removals_are_recorded_and_need_their_roles() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        add_operator(&node, "day", "admin").await;
        prepare(&node).await;
        let (admin, moderator) = (sign_in(&node, "day").await, sign_in(&node, "night").await);

        let actions = [
            ("POST", "/v1/accounts/pupil-1/export"),
            ("GET", "/v1/accounts/pupil-1/export"),
            ("DELETE", "/v1/accounts/pupil-1?erase=true"),
        ];
        moderator.delete("/v1/accounts/pupil-1/messages").ok().await;
        for (method, path) in actions {
            pass(SECOND).await;
            assert_eq!(moderator.request(method, path, Value::Null).refused().await, (403, 1021));
            admin.request(method, path, Value::Null).ok().await;
        }

        let expected = [
            "backend | backend | POST /v1/accounts/import | accounts=2 users=pupil-1,pupil-2 | done",
            "night | operator | DELETE /v1/accounts/{user}/messages | user=pupil-1 | done",
            "day | operator | POST /v1/accounts/{user}/export | user=pupil-1 | done",
            "day | operator | GET /v1/accounts/{user}/export | user=pupil-1 | done",
            "day | operator | DELETE /v1/accounts/{user} | user=pupil-1 erase=true | done",
        ];
        assert_eq!(lines(&read_audit_log(&node, "text=pupil-1&outcome=done").await), expected);
    });
}
