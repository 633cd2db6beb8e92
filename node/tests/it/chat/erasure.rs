//! Erasing a person from all routes and all disks, and removing all that a user wrote.

use std::{fs, path::Path};

use serde_json::{Value, json};

use super::support::{column, refusal, rows, school, string};
use crate::{
    files::{create, upload},
    harness::{
        Answer, ChatSocket, Client, HOUR, MINUTE, Node, SignalSocket, StandIn, join_claims, pass,
        sign, simulate, skip, text, until,
    },
};

/// In all that the pupil leaves behind, and in nothing else.
const MARK: &str = "qwjzpupilvxk";
const KEPT: &str = "qwjzteachervxk";
const PRIVATE: &str = "/v1/conversations/c:pupil:teacher";
const CLASS: &str = "/v1/conversations/g:class";
const ERASE: &str = "/v1/accounts/pupil?erase=true";

fn config(backend: &StandIn) -> Value {
    json!({
        "files": { "limits": { "reserve_bytes": 1_000_000 } },
        "callbacks": { "after": [{ "url": backend.url() }] },
    })
}

async fn say(user: &Client, conversation: &str, message: Value) -> String {
    string(&user.post(&format!("{conversation}/messages"), message).ok().await["seq"]).to_owned()
}

/// The pupil writes in private, in a thread and in a group that they then leave, edits, reacts,
/// uploads, is reported and takes a call. Returns the link to the file.
async fn leave_traces(node: &Node, teacher: &Client, pupil: &Client) -> String {
    let marked = json!({ "content": text(MARK), "options": { "data": MARK } });
    pupil.patch("/v1/profile", json!({ "name": MARK })).ok().await;
    let edited = say(pupil, PRIVATE, marked.clone()).await;
    let edit = json!({ "content": text(&format!("{MARK} again")) });
    pupil.put(&format!("{PRIVATE}/messages/{edited}"), edit).ok().await;
    pupil.patch(PRIVATE, json!({ "draft": MARK })).ok().await;

    let root = say(teacher, CLASS, json!({ "content": text(KEPT) })).await;
    say(pupil, CLASS, json!({ "content": text(MARK), "options": { "thread": root } })).await;
    let reaction = json!({ "reaction": MARK });
    pupil.post(&format!("{CLASS}/messages/{root}/reactions"), reaction).ok().await;
    let reported = say(pupil, CLASS, marked).await;
    let report = json!({ "conversation": "g:class", "seq": reported });
    teacher.post("/v1/reports", report).ok().await;
    pupil.post("/v1/groups/class/leave", Value::Null).ok().await;

    let file = upload(pupil, MARK, MARK.as_bytes()).await;
    say(pupil, PRIVATE, json!({ "content": { "file": { "file": { "id": file.id } } } })).await;
    create(pupil, MARK, 100).await;

    let mut claims = join_claims("lesson", "pupil");
    claims["name"] = MARK.into();
    SignalSocket::join(node, &sign(claims)).await.leave("CLIENT_INITIATED").await;
    file.url
}

/// The routes whose answers have the mark.
async fn routes_with_mark(node: &Node, teacher: &Client) -> Vec<String> {
    let calls = node.operator().get("/v1/history/calls").ok().await;
    // A call goes with its last session.
    let call = calls["calls"][0]["id"].as_str();
    let sessions = call.map(|id| (node.operator(), format!("/v1/history/calls/{id}/sessions")));
    let of_teacher = [
        format!("{PRIVATE}/messages"),
        format!("{PRIVATE}/messages/1/edits"),
        format!("{PRIVATE}/revisions"),
        format!("{CLASS}/messages"),
        format!("/v1/search?words={MARK}"),
        "/v1/conversations".to_owned(),
        "/v1/profiles?users=pupil".to_owned(),
    ];
    let of_backend = ["/v1/reports", "/v1/files"].map(|path| (node.backend(), path.to_owned()));
    let asked = of_teacher.map(|path| (teacher.at(node), path)).into_iter().chain(of_backend);

    let mut routes = Vec::new();
    for (client, path) in asked.chain(sessions) {
        if client.get(&path).await.text().contains(MARK) {
            routes.push(path);
        }
    }
    routes
}

fn files_with(folder: &Path, word: &str) -> Vec<String> {
    let paths = fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path());
    let has_word = |bytes: Vec<u8>| String::from_utf8_lossy(&bytes).contains(word);
    paths
        .flat_map(|path| match fs::read(&path) {
            Ok(bytes) => has_word(bytes).then(|| path.display().to_string()).into_iter().collect(),
            Err(_) => files_with(&path, word),
        })
        .collect()
}

async fn erasure_when(node: &Node, test: impl Fn(&Value) -> bool) -> Value {
    let look = async || Some(node.backend().get("/v1/erasures/pupil").await.json).filter(&test);
    until("the erasure to be as expected", look).await
}

#[test]
fn an_erased_person_is_in_no_answer_and_once_purged_in_no_file_of_three_nodes() {
    simulate(async |world| {
        let backend = StandIn::start(|_| Answer::status(204)).await;
        let nodes = world.cluster(config(&backend)).await;
        let [first, second, third] = &nodes;
        let [teacher, pupil, ..] = school(first).await;
        let link = leave_traces(first, &teacher, &pupil).await;
        assert_eq!(routes_with_mark(second, &teacher).await.len(), 10);

        // A node that is down has a copy that it once found damaged.
        pass(MINUTE).await;
        third.stop().await;
        let damaged = third.data().join("files/damaged");
        let copy = files_with(&first.data().join("files/stored"), MARK).pop().unwrap();
        fs::create_dir_all(&damaged).unwrap();
        fs::copy(&copy, damaged.join(Path::new(&copy).file_name().unwrap())).unwrap();

        let socket = ChatSocket::connect(&teacher, "phone").await;
        assert_eq!(pupil.at(second).delete(ERASE).ok().await["erasure"]["user"], "pupil");
        let erased = erasure_when(second, |erasure| erasure["state"] == "erased").await;
        assert_eq!(erased["waitsFor"], json!([1, 2, 3]));
        assert_eq!(routes_with_mark(second, &teacher).await, [""; 0]);
        assert_eq!(first.anonymous().get(&link).await.status, 404);
        assert_eq!(
            column(&json!(socket.pushes("hint")), "conversation"),
            json!(["c:pupil:teacher", "g:class"])
        );
        assert_eq!(socket.pushes("messageChanged"), [Value::Null; 0]);

        skip(HOUR * 12).await;
        let waiting = erasure_when(first, |erasure| erasure["waitsFor"] == json!([3])).await;
        assert_eq!(waiting["state"], "erased");
        third.restart().await;
        erasure_when(first, |erasure| erasure["state"] == "purged").await;
        for node in &nodes {
            assert_eq!(files_with(&node.data(), MARK), [""; 0]);
            assert_ne!(files_with(&node.data(), KEPT), [""; 0]);
        }
        assert!(!world.log().contains(MARK));

        backend.call("the purge", |call| call.json.to_string().contains("account_purged")).await;
        let calls = backend.calls();
        let events = calls.iter().flat_map(|call| rows(&call.json["events"]));
        let mut names: Vec<&str> = events.map(|event| string(&event["event"])).collect();
        names.retain(|name| name.starts_with("account_"));
        names.dedup();
        assert_eq!(names, ["account_deleted", "account_erased", "account_purged"]);
    });
}

#[test]
fn a_compaction_that_an_operator_asks_for_purges_at_once() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        school(&node).await;
        node.backend().delete("/v1/accounts/pupil").ok().await;
        assert_eq!(node.backend().get("/v1/erasures/pupil").await.status, 404);

        node.backend().delete(ERASE).ok().await;
        erasure_when(&node, |erasure| erasure["state"] == "erased").await;
        assert_eq!(node.operator().post("/v1/nodes/1/compact", Value::Null).await.status, 202);
        let purged = erasure_when(&node, |erasure| erasure["state"] == "purged").await;
        assert_eq!(node.backend().delete(ERASE).ok().await["erasure"], purged);

        node.backend().delete("/v1/accounts/parent?erase=true").ok().await;
        let page = node.backend().get("/v1/erasures?limit=1").ok().await;
        assert_eq!([&page["erasures"][0]["user"], &page["next"]], ["parent", "parent"]);
        let rest = node.backend().get("/v1/erasures?after=parent").ok().await;
        assert_eq!(rest, json!({ "erasures": [purged] }));
    });
}

#[test]
fn a_deletion_that_is_not_understood_or_not_allowed_deletes_nothing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [teacher, pupil, ..] = school(&node).await;

        for query in [
            "Erase=true",
            "erase=true&dryRun=true",
            "erase=false&deleteMessages=true",
            "erase=1",
            "erase",
            "erase=true&erase=false",
        ] {
            let deletion = pupil.delete(&format!("/v1/accounts/pupil?{query}"));
            assert_eq!(refusal(deletion).await, "MalformedRequest", "{query}");
        }
        for (path, body) in [
            ("/v1/accounts/pupil", json!({ "erase": true })),
            ("/v1/accounts/pupil", json!({ "Erase": true })),
            ("/v1/accounts/pupil?erase=false", json!({ "messages": "hard" })),
            (ERASE, json!({ "dryRun": true })),
        ] {
            let deletion = pupil.request("DELETE", path, body);
            assert_eq!(refusal(deletion).await, "MalformedRequest", "{path}");
        }
        assert_eq!(refusal(teacher.delete(ERASE)).await, "ChatNotPermitted");
        for path in ["/v1/erasures", "/v1/erasures/pupil", "/v1/message-removals"] {
            assert_eq!(refusal(teacher.get(path)).await, "GrantMissing");
        }

        pupil.get("/v1/account").ok().await;
        assert_eq!(pupil.delete("/v1/accounts/pupil?erase=false").ok().await, json!({}));
        let unknown_field = json!({ "reason": "moved away" });
        node.backend().request("DELETE", "/v1/accounts/parent?trace=7", unknown_field).ok().await;
        assert_eq!(node.backend().get("/v1/erasures").ok().await, json!({}));
    });
}

#[test]
fn a_back_end_that_acts_as_one_user_manages_no_other_account() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        school(&node).await;
        let backend = node.backend();

        let password = json!({ "newPassword": "correct horse" });
        for (method, path, body) in [
            ("GET", "/v1/accounts/pupil?as=parent", Value::Null),
            ("GET", "/v1/files?user=pupil&as=parent", Value::Null),
            ("PUT", "/v1/accounts/pupil/password?as=parent", password),
            ("POST", "/v1/sessions?as=parent", json!({ "user": "pupil", "device": "phone" })),
            ("DELETE", "/v1/accounts/pupil?as=parent", Value::Null),
            ("DELETE", "/v1/accounts/pupil?erase=true&as=parent", Value::Null),
        ] {
            let request = backend.request(method, path, body);
            assert_eq!(refusal(request).await, "ChatNotPermitted", "{method} {path}");
        }
        backend.delete("/v1/accounts/pupil?erase=true&as=pupil").ok().await;
    });
}

#[test]
fn an_owner_removes_a_spammers_messages_in_the_group_and_the_back_end_everywhere() {
    const IN_CLASS: &str = "/v1/groups/class/members/pupil/messages";
    const EVERYWHERE: &str = "/v1/accounts/pupil/messages";

    simulate(async |world| {
        let backend = StandIn::start(|_| Answer::status(204)).await;
        let node = world.node(config(&backend)).await;
        let [teacher, pupil, parent, _] = school(&node).await;
        for conversation in [CLASS, PRIVATE] {
            say(&pupil, conversation, json!({ "content": text(MARK) })).await;
        }
        let removed_in = async |group: Value| {
            let is_it =
                |event: &Value| event["event"] == "messages_removed" && event["group"] == group;
            backend.call("the removal", |call| rows(&call.json["events"]).iter().any(is_it)).await;
            let found = teacher.get(&format!("/v1/search?words={MARK}")).await.text();
            ["g:class", "c:pupil:teacher"].map(|conversation| !found.contains(conversation))
        };

        assert_eq!(refusal(parent.delete(IN_CLASS)).await, "ChatNotPermitted");
        assert_eq!(
            refusal(parent.get("/v1/message-removals?group=class")).await,
            "ChatNotPermitted"
        );
        assert_eq!(refusal(teacher.delete(EVERYWHERE)).await, "GrantMissing");
        let narrowed = node.backend().delete(&format!("{EVERYWHERE}?group=class"));
        assert_eq!(refusal(narrowed).await, "MalformedRequest");
        let in_body = node.backend().request("DELETE", EVERYWHERE, json!({ "group": "class" }));
        assert_eq!(refusal(in_body).await, "MalformedRequest");

        assert_eq!(teacher.delete(IN_CLASS).ok().await["group"], "class");
        assert_eq!(removed_in(json!("class")).await, [true, false]);
        assert_eq!(teacher.get("/v1/message-removals?group=class").ok().await, json!({}));

        node.backend().delete(EVERYWHERE).ok().await;
        assert_eq!(removed_in(Value::Null).await, [true, true]);
        say(&pupil, CLASS, json!({ "content": text("Sorry") })).await;
    });
}
