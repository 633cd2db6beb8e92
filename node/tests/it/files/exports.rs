//! The export of a person: what it has, who gets it, and when it ends.

use std::{
    collections::BTreeMap,
    fs,
    io::{Cursor, read_to_string},
    path::Path,
};

use futures_util::future::join_all;
use proto::level::Level;
use serde_json::{Value, json};
use state_calls::admissions::verified_identity;
use zip::ZipArchive;

use super::{describe, download, start, upload};
use crate::{
    chat::support::{holder, log_in, refusal},
    harness::{
        ChatSocket, Client, HOUR, MINUTE, Node, SECOND, SignalSocket, join_token, new_cmid, now_ms,
        pass, simulate, skip, text, until, within,
    },
};

const EXPORT: &str = "/v1/accounts/ada/export";
const PRIVATE: &str = "c:ada:bob";
/// Everything that others write has this word.
const FOREIGN: &str = "foreign";

/// The entries of a ZIP file, by name.
struct Entries(BTreeMap<String, String>);

impl Entries {
    async fn of(node: &Node, export: &Value) -> Self {
        let response = download(node, &export["url"]).await;
        assert_eq!(response.header("content-type"), Some("application/zip"), "{export}");
        assert_eq!(export["bytes"], response.body.len().to_string());

        let mut archive = ZipArchive::new(Cursor::new(response.body)).unwrap();
        let entries = (0..archive.len()).map(|index| {
            let entry = archive.by_index(index).unwrap();
            let name = String::from_utf8(entry.name_raw().to_vec()).unwrap();
            (name, read_to_string(entry).unwrap())
        });
        Self(entries.collect())
    }

    /// Some fields of each line of an entry.
    fn table(&self, name: &str, pointers: &[&str]) -> Value {
        let lines = self.0[name].lines().map(|line| serde_json::from_str::<Value>(line).unwrap());
        let cells = |line: Value| -> Value {
            pointers.iter().map(|at| line.pointer(at).cloned().unwrap_or_default()).collect()
        };
        lines.map(cells).collect()
    }
}

fn roomy() -> Value {
    json!({ "files": { "limits": { "reserve_bytes": 1_000_000 } } })
}

async fn until_state(caller: &Client, state: &str) -> Value {
    let look = async || Some(caller.get(EXPORT).await.json).filter(|it| it["state"] == state);
    until(&format!("an export that is {state}"), look).await
}

async fn export(caller: &Client) -> Value {
    caller.post(EXPORT, Value::Null).ok().await;
    until_state(caller, "ready").await
}

/// Whether any file below a folder is a ZIP file.
fn has_archive(folder: &Path) -> bool {
    let mut paths = fs::read_dir(folder).into_iter().flatten().flatten().map(|entry| entry.path());
    paths.any(|path| has_archive(&path) || fs::read(path).is_ok_and(|it| it.starts_with(b"PK")))
}

async fn until_no_archive(nodes: &[Node]) {
    let is_gone = || !nodes.iter().any(|node| has_archive(&node.data().join("files")));
    until("the ZIP file to leave the disks", async || is_gone().then_some(())).await;
}

/// Ada and Bob write in a private chat with a thread, and in a group that she then leaves.
async fn talk(ada: &ChatSocket, bob: &ChatSocket) {
    let react = |seq: &str, reaction: &str| json!({ "react": { "conversation": PRIVATE, "seq": seq, "reaction": reaction } });
    let mut reply = ChatSocket::send_request(PRIVATE, text("mark in a thread"));
    reply["send"]["options"] = json!({ "thread": "2" });
    let merged = json!({ "merged": { "title": "mark above", "items": [{ "text": FOREIGN }] } });

    ada.send("bob", "mark at first").await;
    bob.send("ada", FOREIGN).await;
    ada.ok(json!({ "edit": { "conversation": PRIVATE, "seq": "1", "content": text("mark") } }))
        .await;
    ada.ok(reply).await;
    ada.ok(ChatSocket::send_request(PRIVATE, merged)).await;
    ada.send("bob", "recalled").await;
    ada.ok(json!({ "withdraw": { "conversation": PRIVATE, "seq": "5" } })).await;

    bob.ok(react("1", FOREIGN)).await;
    ada.ok(react("2", "+1")).await;
    ada.ok(react("2", "wow")).await;
    ada.ok(json!({ "conversationSet": { "conversation": PRIVATE, "draft": "mark unsent" } })).await;
    bob.ok(json!({ "friendRequest": { "user": "ada", "message": FOREIGN } })).await;

    bob.ok(json!({ "groupCreate": { "id": "club", "name": FOREIGN, "members": ["ada"] } })).await;
    ada.send("g:club", "mark in a group").await;
    ada.ok(json!({ "groupLeave": { "group": "club" } })).await;
}

/// Bob calls, and Ada answers.
async fn take_a_call(node: &Node, ada: &Client, bob: &Client) -> Value {
    let call = format!("/v1/conversations/{PRIVATE}/call");
    let started = bob.post(&call, json!({})).ok().await;
    let answered = ada.post(&format!("{call}/answer"), json!({ "device": "phone" })).ok().await;

    let _caller = SignalSocket::join(node, started["token"].as_str().unwrap()).await;
    let callee = SignalSocket::join(node, answered["token"].as_str().unwrap()).await;
    callee.leave("CLIENT_INITIATED").await;
    started["room"].clone()
}

#[test]
fn an_export_has_all_that_its_person_did_and_nobody_elses_words() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(roomy()).await;
        let [ada, bob] = first.enroll(["ada", "bob"]).await;
        let phone = ChatSocket::connect(&ada, "phone").await;
        talk(&phone, &ChatSocket::connect(&bob, "phone").await).await;

        let secret = json!({ "value": "mark for me", "visibility": "VISIBILITY_PRIVATE" });
        phone.ok(json!({ "profileSet": { "name": "Ada", "custom": { "note": secret } } })).await;
        ada.patch("/v1/push/settings", json!({ "enabled": false })).ok().await;
        let file = upload(&ada, "notes.txt", b"mark in a file").await;
        upload(&bob, "other.txt", FOREIGN.as_bytes()).await;
        let report =
            |seq, comment| json!({ "conversation": PRIVATE, "seq": seq, "comment": comment });
        bob.post("/v1/reports", report("1", FOREIGN)).ok().await;
        ada.post("/v1/reports", report("2", "mark to moderators")).ok().await;
        let room = take_a_call(&first, &ada, &bob).await;

        let entries = Entries::of(&third, &export(&second.backend()).await).await;
        let texts = ["/conversation", "/content/text/text", "/earlierVersions/0/content/text/text"];
        let messages = json!([
            [PRIVATE, "mark", "mark at first"],
            [PRIVATE, "mark in a thread", null],
            [PRIVATE, null, null],
            ["g:club", "mark in a group", null],
        ]);
        assert_eq!(entries.table("messages.jsonl", &texts), messages);
        let reactions = entries.table("reactions.jsonl", &["/seq", "/reaction"]);
        assert_eq!(reactions, json!([["2", "+1"], ["2", "wow"]]));
        assert_eq!(entries.table("conversations.jsonl", &["/draft"]), json!([["mark unsent"]]));
        let relations = entries.table("relations.jsonl", &["/kind", "/user"]);
        assert_eq!(relations, json!([["receivedRequest", "bob"]]));
        assert_eq!(entries.table("calls.jsonl", &["/room"]), json!([[room]]));
        let reports = entries.table("reports.jsonl", &["/kind", "/comment", "/content/text/text"]);
        assert_eq!(
            reports,
            json!([["against", null, "mark"], ["made", "mark to moderators", null]])
        );

        let path = format!("files/{}/notes.txt", file.id);
        assert_eq!(entries.table("files.jsonl", &["/path"]), json!([[path]]));
        assert_eq!(entries.0[&path], "mark in a file");
        let account: Value = serde_json::from_str(&entries.0["account.json"]).unwrap();
        assert_eq!(account["profile"]["custom"]["note"], secret);
        assert_eq!(account["pushSettings"]["enabled"], false);

        let own = Entries::of(&first, &export(&ada).await).await;
        assert_eq!(own.table("reports.jsonl", &["/kind"]), json!([["made"]]));
        for (name, content) in entries.0.iter().chain(&own.0) {
            assert!(!content.contains(FOREIGN) && !content.contains("recalled"), "{name}");
        }
    });
}

#[test]
fn an_export_has_the_calls_under_its_persons_verified_name() {
    simulate(async |world| {
        let node = start(world).await;
        node.enroll(["ada", "bob"]).await;
        for (user, room, role) in
            [("ada", "maths", "guest"), ("bob", "sports", "guest"), ("ada", "music", "host")]
        {
            let identity = verified_identity(role, &room.into(), user, Level::MAX);
            let visit = SignalSocket::join(&node, &join_token(room, identity.as_str())).await;
            visit.leave("CLIENT_INITIATED").await;
        }

        let entries = Entries::of(&node, &export(&node.backend()).await).await;
        assert_eq!(entries.table("calls.jsonl", &["/room"]), json!([["maths"], ["music"]]));
    });
}

#[test]
fn a_user_gets_one_export_a_day_and_it_ends_after_a_day_or_with_an_erasure() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let backend = node.backend();
        assert_eq!(ada.get(EXPORT).refused().await, (404, 1013));
        let unknown = backend.post("/v1/accounts/nobody/export", Value::Null);
        assert_eq!(unknown.refused().await, (404, 3001));

        let own = export(&ada).await;
        for method in ["GET", "POST"] {
            assert_eq!(bob.request(method, EXPORT, Value::Null).refused().await, (403, 3007));
        }
        for (caller, path) in [(&ada, EXPORT), (&backend, &format!("{EXPORT}?as=ada"))] {
            assert_eq!(caller.post(path, Value::Null).refused().await, (429, 1012));
        }
        assert_eq!(backend.get(EXPORT).await.status, 404);
        assert_eq!(backend.get("/v1/files").ok().await, json!({}));

        skip(23 * HOUR).await;
        assert_eq!(download(&node, &own["url"]).await.status, 200);
        skip(HOUR + MINUTE).await;
        assert_eq!(download(&node, &own["url"]).await.status, 403);
        assert_eq!(ada.get(EXPORT).await.status, 404);
        until_no_archive(std::slice::from_ref(&node)).await;

        let exports = [export(&ada).await, export(&backend).await, export(&backend).await];
        backend.delete("/v1/accounts/ada?erase=true").ok().await;
        for export in &exports {
            assert_eq!(download(&node, &export["url"]).await.status, 404);
        }
        assert_eq!(backend.post(EXPORT, Value::Null).refused().await, (404, 3001));
        until_no_archive(&[node]).await;
    });
}

#[test]
fn the_link_of_a_users_export_ends_with_their_login_and_a_back_ends_does_not() {
    simulate(async |world| {
        let node = start(world).await;
        node.enroll(["ada"]).await;
        let backend = node.backend();
        let of_backend = export(&backend).await;
        backend.post(&format!("{EXPORT}?as=ada"), Value::Null).ok().await;
        until_state(&node.user("ada"), "ready").await;
        let as_ada = backend.get(&format!("{EXPORT}?as=ada")).ok().await;

        for (method, path, body) in [
            ("DELETE", "/v1/sessions/current", Value::Null),
            ("DELETE", "/v1/sessions", Value::Null),
            ("PUT", "/v1/accounts/ada/password", json!({ "newPassword": "a long password" })),
            ("PATCH", "/v1/accounts/ada/state", json!({ "disabled": true })),
        ] {
            let ada = holder(&node, &log_in(&node, "ada", "phone").await);
            let own = ada.get(EXPORT).ok().await;
            assert_eq!(download(&node, &own["url"]).await.status, 200, "before {path}");

            let caller = if method == "DELETE" { &ada } else { &backend };
            caller.request(method, path, body).ok().await;
            assert_eq!(download(&node, &own["url"]).await.status, 403, "after {path}");
            let url = own["url"].as_str().unwrap();
            for changed in [url.replace("login=", "other="), url.replace("login=", "by=")] {
                assert_eq!(node.anonymous().get(&changed).await.status, 403, "{changed}");
            }
            for export in [&of_backend, &as_ada] {
                assert_eq!(download(&node, &export["url"]).await.status, 200, "after {path}");
            }
        }
    });
}

#[test]
fn the_id_of_an_exports_file_gives_no_user_another_link() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let own = export(&ada).await;
        let id = own["url"].as_str().unwrap().split('/').nth(3).unwrap();

        for (user, peer) in [(&ada, "bob"), (&bob, "ada")] {
            let message = json!({ "user": peer, "content": { "file": { "file": { "id": id } } } });
            for request in [
                user.get(&format!("/v1/files/{id}")),
                user.patch("/v1/profile", json!({ "avatar": format!("stoa:{id}") })),
                user.post("/v1/messages", message),
            ] {
                assert_eq!(refusal(request).await, "FileNotFound");
            }
        }
    });
}

#[test]
fn another_node_takes_over_an_export_of_many_pages() {
    simulate(async |world| {
        let nodes = world.cluster(roomy()).await;
        let [ada, _] = nodes[0].enroll(["ada", "bob"]).await;
        let file = upload(&ada, "notes.txt", b"mark").await;
        let content = describe(&ada, &file.id).await["content"].clone();
        let message = |number: u64| {
            let sender = if number.is_multiple_of(2) { "ada" } else { "bob" };
            let at = now_ms() - 1_000 + number;
            json!({ "cmid": new_cmid(), "sender": sender, "at": at, "content": content })
        };
        for hundred in 0..6 {
            let messages: Vec<Value> = (100 * hundred..100 * (hundred + 1)).map(message).collect();
            let path = format!("/v1/conversations/{PRIVATE}/messages/import");
            nodes[0].backend().post(&path, json!({ "messages": messages })).ok().await;
        }

        ada.post(EXPORT, Value::Null).ok().await;
        let is_writing = |node: &&Node| has_archive(&node.data().join("files"));
        // It takes only a few milliseconds, which `until` would pass over.
        let find_writer = async {
            loop {
                match nodes.iter().find(is_writing) {
                    Some(node) => break node,
                    None => pass(SECOND / 1_000).await,
                }
            }
        };
        let writer = within("a node to write the export", find_writer).await;
        writer.cut_off(true);

        let other = nodes.iter().find(|node| node.id() != writer.id()).unwrap();
        let entries = Entries::of(other, &until_state(&ada.at(other), "ready").await).await;
        let seqs: Value = (1..=600).step_by(2).map(|seq| json!([seq.to_string()])).collect();
        assert_eq!(entries.table("messages.jsonl", &["/seq"]), seqs);

        writer.cut_off(false);
        other.backend().delete("/v1/accounts/ada").ok().await;
        until_no_archive(&nodes).await;
    });
}

#[test]
fn exports_that_are_asked_for_together_take_turns_and_one_attempt_each() {
    simulate(async |world| {
        let node = start(world).await;
        let users = ["bob", "cyd", "dan", "eve", "ada"];
        node.import_accounts(&users).await;
        let backend = node.backend();
        let paths = users.map(|user| format!("/v1/accounts/{user}/export"));
        join_all(paths.iter().map(|path| backend.post(path, Value::Null).ok())).await;

        let attempts = async |outcome| {
            let labels = [("kind", "account_export"), ("outcome", outcome)];
            node.metric("stoa_job_attempts_total", &labels).await
        };
        until("five exports", async || (attempts("done").await == 5).then_some(())).await;
        assert_eq!(attempts("released").await + attempts("failed").await, 0);
    });
}

#[test]
fn an_export_without_room_fails_with_its_cause_and_may_be_repeated_at_once() {
    simulate(async |world| {
        let node =
            world.node(json!({ "files": { "limits": { "reserve_bytes": 1_u64 << 60 } } })).await;
        let [ada] = node.enroll(["ada"]).await;
        ada.post(EXPORT, Value::Null).ok().await;
        pass(240 * SECOND).await;

        let failed = until_state(&ada, "failed").await;
        assert!(failed["error"].as_str().unwrap().contains("reserve_bytes"), "{failed}");
        node.reload(roomy()).await;
        export(&ada).await;
    });
}

#[test]
fn an_export_has_the_rooms_that_its_person_owns_without_their_links() {
    simulate(async |world| {
        let node = world.node(roomy()).await;
        let [ada] = node.enroll(["ada"]).await;
        node.backend().put("/v1/room-owners/ada", Value::Null).ok().await;
        let room = ada.post("/v1/owned-rooms", json!({ "title": "Maths" })).ok().await;

        let account = &Entries::of(&node, &export(&ada).await).await.0["account.json"];
        let fields: Value = serde_json::from_str(account).unwrap();
        assert_eq!(fields["ownedRooms"][0]["title"], "Maths");
        assert!(!account.contains(room["code"].as_str().unwrap()));
    });
}
