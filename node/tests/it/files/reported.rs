//! Files that reports hold.

use serde_json::{Value, json};

use super::{describe, download, start, upload};
use crate::{
    chat::support::refusal,
    harness::{DAY, SECOND, pass, simulate, skip, until},
};

const MESSAGES: &str = "/v1/conversations/c:ada:pest/messages";

#[test]
fn a_reported_file_that_its_owner_deletes_opens_only_through_the_report_until_that_is_closed() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, pest] = node.enroll(["ada", "pest"]).await;
        let moderator = node.backend();
        let file = upload(&pest, "threat.txt", b"a threat").await;
        let content = describe(&pest, &file.id).await["content"].take();
        pest.post(MESSAGES, json!({ "content": content })).ok().await;
        ada.post("/v1/reports", json!({ "conversation": "c:ada:pest", "seq": 1 })).ok().await;

        let path = format!("/v1/files/{}", file.id);
        pest.delete(&path).ok().await;
        assert_eq!(refusal(pest.get(&path)).await, "FileNotFound");
        assert_eq!(pest.get("/v1/files").ok().await, json!({}));
        assert_eq!(ada.post("/v1/files/lookup", json!({ "ids": [file.id] })).ok().await, json!({}));
        assert_eq!(download(&node, &Value::from(file.url)).await.status, 404);

        let report = moderator.get("/v1/reports/1").ok().await;
        let link = &report["content"]["file"]["file"]["url"];
        assert_eq!(download(&node, link).await.text(), "a threat");

        moderator.post("/v1/reports/1/review", json!({ "deleteMessage": false })).ok().await;
        assert_eq!(download(&node, link).await.status, 404);
        assert_eq!(pest.get("/v1/files/usage").ok().await["bytes"], Value::Null);
    });
}

#[test]
fn the_report_of_a_user_keeps_a_replaced_profile_with_its_avatar_until_an_erasure() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, pest] = node.enroll(["ada", "pest"]).await;
        let file = upload(&pest, "avatar.txt", b"an insult").await;
        let profile = json!({ "name": "Ada stinks", "avatar": format!("stoa:{}", file.id) });
        pest.patch("/v1/profile", profile).ok().await;
        ada.post("/v1/reports", json!({ "user": "pest" })).ok().await;

        pest.patch("/v1/profile", json!({ "name": "Angel", "avatar": "" })).ok().await;
        skip(2 * DAY).await;
        pass(5 * SECOND).await;
        let moderator = node.backend();
        assert_eq!(refusal(moderator.get(&format!("/v1/files/{}", file.id))).await, "FileNotFound");
        let profile = moderator.get("/v1/reports/1").ok().await["profile"].take();
        assert_eq!(profile["name"], "Ada stinks");
        assert_eq!(download(&node, &profile["avatar"]).await.text(), "an insult");

        moderator.delete("/v1/accounts/pest?erase=true").ok().await;
        let is_empty =
            async || (moderator.get("/v1/reports").ok().await == json!({})).then_some(());
        until("the report to be erased", is_empty).await;
        assert_eq!(download(&node, &profile["avatar"]).await.status, 404);
    });
}
