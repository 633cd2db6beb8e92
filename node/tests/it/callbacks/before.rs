//! What a back end is asked, what its answer may change, and who may look at its address.

use std::io;

use aws_lc_rs::digest::{SHA256, digest};
use axum::{body::Body, response::Response as HttpResponse};
use base64::{Engine as _, engine::general_purpose::STANDARD};
use futures_util::stream;
use serde_json::{Value, json};

use super::support::{asking, config, failed_calls, moderate, questions, reviewed_by, status};
use crate::{
    chat::support::{
        ADA_AND_BOB, assert_says, online, received, refusal, rows, send, send_with, string, table,
        texts,
    },
    harness::{Answer, ChatSocket, Client, Response, SECOND, StandIn, pass, simulate, text, until},
};

/// Uploads a file by tus. Returns its id, and the response to its bytes.
async fn upload(user: &Client, name: &str, bytes: &'static str) -> (String, Response) {
    let create = user
        .post("/v1/uploads", Value::Null)
        .header("tus-resumable", "1.0.0")
        .header("upload-length", &bytes.len().to_string())
        .header("upload-metadata", &format!("filename {}", STANDARD.encode(name)));
    let path = create.await.header("location").unwrap().to_owned();

    let write = user
        .patch(&path, Value::Null)
        .header("tus-resumable", "1.0.0")
        .header("upload-offset", "0")
        .body("application/offset+octet-stream", bytes);
    (path.rsplit('/').next().unwrap().to_owned(), write.await)
}

/// The first event of a kind that the back end gets.
async fn event(backend: &StandIn, kind: &str) -> Value {
    until(kind, async || {
        let calls = backend.calls();
        let mut events = calls.iter().flat_map(|call| rows(&call.json["events"]));
        events.find(|event| event["event"] == kind).cloned()
    })
    .await
}

#[test]
fn a_back_end_reads_an_upload_before_it_answers_and_a_refused_upload_is_gone() {
    simulate(async |world| {
        let refusing = |_: &_| Answer::json(json!({ "allow": false })).after(SECOND);
        let (node, backend) = reviewed_by(world, refusing).await;
        let [ada] = node.enroll(["ada"]).await;
        let scan = async {
            let question = backend.call("the question", |_| true).await.json;
            assert_eq!(node.anonymous().get(string(&question["url"])).await.text(), "spam");
            question
        };

        let ((_, response), question) = tokio::join!(upload(&ada, "offer.txt", "spam"), scan);
        assert_eq!(response.status, 403);
        assert_eq!(question["user"], "ada");
        assert_eq!(question["sha256"], hex::encode(digest(&SHA256, b"spam")));
        assert_eq!(node.anonymous().get(string(&question["url"])).await.status, 404);
    });
}

#[test]
fn an_upload_is_renamed_and_messages_about_it_carry_working_links() {
    simulate(async |world| {
        let reviewer = StandIn::start(moderate).await;
        let listener = StandIn::start(|_| Answer::status(204)).await;
        let events = ["file_stored", "message_sent", "file_deleted"];
        let mut callbacks = asking(&reviewer, "open");
        callbacks["after"] = json!([{ "url": listener.url(), "events": events }]);
        let node = world.node(config(callbacks)).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;
        pass(SECOND).await;

        let (id, _) = upload(&node.user("ada"), "darn.txt", "minutes").await;
        let path = format!("/v1/files/{id}");
        assert_eq!(node.user("ada").get(&path).ok().await["name"], "****.txt");
        assert_eq!(event(&listener, "file_stored").await["file"], id);

        let content = json!({ "file": { "file": { "id": id, "name": "darn minutes" } } });
        ada.ok(ChatSocket::send_request("bob", content)).await;
        let copies = [
            (questions(&reviewer)[1].take(), "darn minutes"),
            (event(&listener, "message_sent").await["message"].take(), "**** minutes"),
            (received(&bob, ADA_AND_BOB, 1).await[0].take(), "**** minutes"),
        ];
        for (message, name) in copies {
            let file = &message["content"]["file"]["file"];
            assert_eq!(json!([file["id"], file["name"]]), json!([id, name]));
            assert_eq!(node.anonymous().get(string(&file["url"])).await.text(), "minutes");
        }

        node.backend().delete(&path).ok().await;
        let deleted = event(&listener, "file_deleted").await;
        assert_eq!(json!([deleted["file"], deleted["user"]]), json!([id, "ada"]));
    });
}

#[test]
fn an_answer_replaces_single_options_but_neither_the_kind_of_content_nor_its_limits() {
    simulate(async |world| {
        let options = json!({ "options": { "no_push": true }, "data": "checked" });
        let backend = StandIn::start(move |_| Answer::json(options.clone())).await;
        let node = world.node(config(asking(&backend, "open"))).await;
        let [ada, bob] = online(&node, ["ada", "bob"]).await;

        ada.ok(send_with("bob", "first", json!({ "noUnread": true }))).await;
        backend.answer(|_| Answer::json(json!({ "content": text(&"x".repeat(100_000)) })));
        assert_eq!(ada.refused(send("bob", "second")).await["name"], "FieldLength");
        backend.answer(|_| Answer::json(json!({ "content": { "custom": { "kind": "card" } } })));
        ada.send("bob", "third").await;

        let messages = received(&bob, ADA_AND_BOB, 2).await;
        assert_eq!(texts(&messages), json!(["first", "third"]));
        let merged = json!({ "noUnread": true, "noPush": true, "data": "checked" });
        assert_eq!(messages[0]["options"], merged);
        assert_says(&failed_calls(&node).await[0]["cause"], "content: it is of another kind");
    });
}

#[test]
fn a_back_end_is_asked_about_its_own_messages_unless_it_says_no_callbacks_which_users_may_not() {
    simulate(async |world| {
        let (node, reviewer) = reviewed_by(world, moderate).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let backend = node.backend();
        let post = |caller: &Client, query: &str, mut body: Value| {
            body["user"] = "bob".into();
            body["content"] = text("spam");
            caller.post(&format!("/v1/messages?as=ada{query}"), body)
        };

        let with_context = post(&backend, "", json!({ "context": "order 7" }));
        assert_eq!(refusal(with_context).await, "CallbackRefused");
        post(&backend, "", json!({ "noCallbacks": true })).ok().await;
        post(&backend, "&noCallbacks=true", json!({})).ok().await;
        assert_eq!(refusal(post(&ada, "", json!({ "noCallbacks": true }))).await, "GrantMissing");

        for (field, value) in [("noCallbacks", "yes".to_owned()), ("context", "é".repeat(1_001))] {
            assert_says(&post(&backend, "", json!({ field: value })).await.json["detail"], field);
        }
        let asked = table(&questions(&reviewer), &["byBackend", "context"]);
        assert_eq!(asked, json!([[true, "order 7"]]));
    });
}

#[test]
fn the_status_and_the_test_are_for_back_ends_only_and_show_no_credentials() {
    simulate(async |world| {
        world.log_also("im_notify::callbacks=trace");
        let backend = StandIn::start(|_| Answer::status(204)).await;
        let url = backend.url().replace("//", "//me:hush@") + "/?key=hush";
        let node =
            world.node(config(json!({ "before": [{ "url": url, "kinds": ["edit"] }] }))).await;
        let [ada] = node.enroll(["ada"]).await;
        let test = |caller: &Client, name: &str| {
            caller.post(&format!("/v1/callbacks/before/{name}/test"), Value::Null)
        };

        assert_eq!(test(&node.backend(), "default").ok().await["outcome"], "allowed");
        backend.answer(|_| {
            let broken = stream::iter([Err::<String, _>(io::Error::other("it breaks off"))]);
            Answer::with(HttpResponse::new(Body::from_stream(broken)))
        });
        assert_eq!(test(&node.backend(), "default").ok().await["outcome"], "failed");

        assert_eq!(test(&node.backend(), "other").await.status, 404);
        assert_eq!(test(&ada, "default").await.status, 403);
        assert_eq!(ada.get("/v1/callbacks").await.status, 403);
        assert!(!status(&node).await.to_string().contains("hush"));
        assert!(!world.log().contains("hush"));
    });
}
