//! Files outside file messages: as avatars, and in custom and merged messages.

use base64::{Engine as _, engine::general_purpose::STANDARD};
use serde_json::{Value, json};

use super::{File, describe, download, start, upload};
use crate::harness::{Node, new_cmid, private_conversation, simulate};

/// How many messages and profiles hold a file. It expires if, and only if, none does.
async fn holders(node: &Node, file: &File) -> u64 {
    let info = describe(&node.backend(), &file.id).await;
    let references = info["references"].as_u64().unwrap_or(0);
    assert_eq!(info.get("expiresAt").is_none(), references > 0, "{info}");
    references
}

#[test]
fn created_and_imported_groups_and_accounts_hold_their_avatars() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada] = node.enroll(["ada"]).await;
        let backend = node.backend();
        let logo = upload(&backend, "file.bin", b"logo").await;
        let avatar = format!("stoa:{}", logo.id);

        let created =
            ada.post("/v1/groups", json!({ "id": "created", "avatar": avatar })).ok().await;
        let group = json!({ "id": "imported", "owner": "ada", "avatar": avatar });
        backend.post("/v1/groups/import", json!({ "groups": [group] })).ok().await;
        let account = json!({ "user": "moved", "profile": { "avatar": avatar } });
        backend.post("/v1/accounts/import", json!({ "accounts": [account] })).ok().await;

        let list = backend.get("/v1/groups").ok().await;
        for group in [&created, &list["groups"][0], &list["groups"][1]] {
            assert_eq!(download(&node, &group["avatar"]).await.text(), "logo");
        }
        assert_eq!(holders(&node, &logo).await, 3);

        for path in ["/v1/groups/created", "/v1/groups/imported", "/v1/accounts/moved"] {
            backend.delete(path).ok().await;
        }
        assert_eq!(holders(&node, &logo).await, 0);
    });
}

#[test]
fn custom_and_merged_messages_hold_the_files_that_they_name_and_arrive_as_they_were_sent() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let scan = upload(&ada, "file.bin", b"scan").await;
        let invoice = STANDARD.encode(json!({ "scan": scan.id }).to_string());
        let item = json!({ "sender": "Ada", "text": format!("[file] stoa:{}", scan.id) });
        let contents = [
            json!({ "custom": { "kind": "invoice", "data": invoice } }),
            json!({ "merged": { "title": "Earlier", "items": [item] } }),
        ];

        let path = format!("/v1/conversations/{}/messages", private_conversation("ada", "bob"));
        for content in &contents {
            ada.post(&path, json!({ "cmid": new_cmid(), "content": content })).ok().await;
        }

        let page = bob.get(&path).ok().await;
        let messages = page["messages"].as_array().unwrap().iter();
        let arrived: Vec<&Value> = messages.map(|message| &message["content"]).collect();
        assert_eq!(json!(arrived), json!(contents));
        assert_eq!(holders(&node, &scan).await, 2);
        assert_eq!(download(&node, &describe(&bob, &scan.id).await["url"]).await.text(), "scan");
    });
}
