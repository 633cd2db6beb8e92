//! Who can download a file that was sent, and when that ends.

use serde_json::{Value, json};

use super::{File, describe, download, start, upload};
use crate::{
    chat::support::refusal,
    harness::{ChatSocket, Client, Request, SECOND, pass, simulate, text},
};

fn send(sender: &Client, conversation: &str, file: &File) -> Request {
    let message = json!({ "content": { "file": { "file": { "id": file.id } } } });
    sender.post(&format!("/v1/conversations/{conversation}/messages"), message)
}

/// The link in the only file message that a user sees in a conversation.
async fn link_in(reader: &Client, conversation: &str) -> Value {
    let page = reader.get(&format!("/v1/conversations/{conversation}/messages")).ok().await;
    let mut messages = page["messages"].as_array().unwrap().iter();
    messages.find_map(|message| message.pointer("/content/file/file/url")).unwrap().clone()
}

/// Tries every request that turns a file's id into a link.
async fn assert_closed_to(user: &Client, name: &str, file: &File) {
    assert_eq!(refusal(user.get(&format!("/v1/files/{}", file.id))).await, "FileNotFound");
    assert_eq!(user.post("/v1/files/lookup", json!({ "ids": [file.id] })).ok().await, json!({}));
    assert_eq!(refusal(send(user, &format!("c:ada:{name}"), file)).await, "FileNotFound");

    let avatar = format!("stoa:{}", file.id);
    let profile = user.patch("/v1/profile", json!({ "avatar": avatar }));
    assert_eq!(refusal(profile).await, "FileNotFound");
    let group = user.post("/v1/groups", json!({ "id": "own", "avatar": avatar }));
    assert_eq!(refusal(group).await, "FileNotFound");
}

#[test]
fn a_recall_ends_the_recipients_access_while_other_messages_keep_the_file() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob, cleo] = node.enroll(["ada", "bob", "cleo"]).await;
        let file = upload(&ada, "pay.txt", b"payslip").await;
        send(&ada, "c:ada:bob", &file).ok().await;
        send(&ada, "c:ada:cleo", &file).ok().await;
        let of_bob =
            [link_in(&bob, "c:ada:bob").await, describe(&bob, &file.id).await["url"].take()];
        assert_eq!(download(&node, &of_bob[0]).await.text(), "payslip");

        let recall = json!({ "how": "GONE_HOW_RECALLED" });
        ada.post("/v1/conversations/c:ada:bob/messages/1/withdraw", recall).ok().await;
        for link in &of_bob {
            assert_eq!(download(&node, link).await.json["name"], "LinkInvalid");
        }
        assert_closed_to(&bob, "bob", &file).await;

        assert_eq!(download(&node, &link_in(&cleo, "c:ada:cleo").await).await.text(), "payslip");
        for reader in [&ada, &cleo] {
            let link = describe(reader, &file.id).await["url"].take();
            assert_eq!(download(&node, &link).await.text(), "payslip");
        }
    });
}

#[test]
fn a_device_is_told_to_fetch_a_message_whose_link_ended_with_a_forwarded_copy() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob, _] = node.enroll(["ada", "bob", "cleo"]).await;
        let file = upload(&ada, "plan.txt", b"plan").await;
        send(&ada, "c:ada:bob", &file).ok().await;
        send(&bob, "c:bob:cleo", &file).ok().await;
        let phone = ChatSocket::connect(&ada, "phone").await;
        let stored = link_in(&ada, "c:ada:bob").await;

        let recall = json!({ "how": "GONE_HOW_RECALLED" });
        bob.post("/v1/conversations/c:bob:cleo/messages/1/withdraw", recall).ok().await;
        let hint = phone.push("hint", |hint| hint["conversation"] == "c:ada:bob").await;
        assert_eq!(hint["changed"], true);

        let changed = phone.ok(json!({ "revisionsGet": { "conversation": "c:ada:bob" } })).await;
        let fresh = &changed["messages"][0]["content"]["file"]["file"]["url"];
        assert_eq!(download(&node, &stored).await.status, 403);
        assert_eq!(download(&node, fresh).await.text(), "plan");
    });
}

#[test]
fn a_groups_file_opens_only_to_the_members_who_see_its_message() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob, cleo, late] = node.enroll(["ada", "bob", "cleo", "late"]).await;
        ada.post("/v1/groups", json!({ "id": "team", "members": ["bob", "cleo"] })).ok().await;
        let file = upload(&ada, "plan.txt", b"plan").await;
        send(&ada, "g:team", &file).ok().await;
        describe(&cleo, &file.id).await;

        ada.post("/v1/groups/team/members", json!({ "users": ["late"] })).ok().await;
        ada.post("/v1/groups/team/members/remove", json!({ "users": ["cleo"] })).ok().await;
        assert_closed_to(&late, "late", &file).await;
        assert_closed_to(&cleo, "cleo", &file).await;

        send(&bob, "c:bob:late", &file).ok().await;
        let link = describe(&late, &file.id).await["url"].take();
        assert_eq!(download(&node, &link).await.text(), "plan");

        node.backend().delete("/v1/groups/team").ok().await;
        pass(5 * SECOND).await;
        assert_eq!(download(&node, &link).await.status, 403);
    });
}

#[test]
fn nobody_signs_up_with_a_sent_file_as_their_avatar() {
    simulate(async |world| {
        let files = json!({ "limits": { "reserve_bytes": 1_000_000 } });
        let node = world.node(json!({ "chat": { "sign_up": true }, "files": files })).await;
        let [ada, _] = node.enroll(["ada", "bob"]).await;
        let file = upload(&ada, "pay.txt", b"payslip").await;
        send(&ada, "c:ada:bob", &file).ok().await;

        let profile = json!({ "avatar": format!("stoa:{}", file.id) });
        let account = json!({ "user": "eve", "password": "a long password", "profile": profile });
        assert_eq!(refusal(node.anonymous().post("/v1/accounts", account)).await, "FileNotFound");
    });
}

/// Tries every request that would make something other than a message's content hold a file.
async fn assert_bob_cannot_hold(bob: &Client, file: &File) {
    let address = format!("stoa:{}", file.id);
    let message = json!({ "user": "cleo", "content": text("hi"), "options": { "data": file.id } });
    bob.post("/v1/groups", json!({ "id": "own" })).ok().await;

    for request in [
        bob.patch("/v1/profile", json!({ "custom": { "note": { "value": file.id } } })),
        bob.patch("/v1/profile", json!({ "avatar": address })),
        bob.post("/v1/groups", json!({ "id": "new", "avatar": address })),
        bob.post("/v1/groups", json!({ "id": "new", "custom": { "note": file.id } })),
        bob.patch("/v1/groups/own", json!({ "avatar": address })),
        bob.post("/v1/messages", message),
    ] {
        assert_eq!(refusal(request).await, "FileNotFound");
    }
}

#[test]
fn a_recipient_does_not_defeat_a_recall_by_naming_the_file() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob, cleo] = node.enroll(["ada", "bob", "cleo"]).await;
        let file = upload(&ada, "pay.txt", b"payslip").await;
        send(&ada, "c:ada:bob", &file).ok().await;
        let link = link_in(&bob, "c:ada:bob").await;
        assert_bob_cannot_hold(&bob, &file).await;

        // Other texts hold nothing.
        let address = format!("stoa:{}", file.id);
        let phone = ChatSocket::connect(&bob, "phone").await;
        phone.send("cleo", &address).await;
        phone.ok(json!({ "profileSet": { "name": address, "about": address } })).await;
        let draft = json!({ "conversation": "c:bob:cleo", "draft": address });
        phone.ok(json!({ "conversationSet": draft })).await;

        let recall = json!({ "how": "GONE_HOW_RECALLED" });
        ada.post("/v1/conversations/c:ada:bob/messages/1/withdraw", recall).ok().await;
        assert_eq!(download(&node, &link).await.status, 403);
        assert_closed_to(&cleo, "cleo", &file).await;
        assert!(describe(&ada, &file.id).await["expiresAt"].is_string());
    });
}

#[test]
fn nobody_keeps_anothers_avatar_or_unsent_file_by_naming_it() {
    for is_avatar in [true, false] {
        simulate(async move |world| {
            let node = start(world).await;
            let [ada, bob, _] = node.enroll(["ada", "bob", "cleo"]).await;
            let file = upload(&ada, "face.txt", b"face").await;
            if is_avatar {
                let profile = json!({ "avatar": format!("stoa:{}", file.id) });
                ada.patch("/v1/profile", profile).ok().await;
            }

            describe(&bob, &file.id).await;
            assert_bob_cannot_hold(&bob, &file).await;
            assert_eq!(refusal(send(&bob, "c:bob:cleo", &file)).await, "FileNotFound");
        });
    }
}

#[test]
fn a_profile_is_saved_again_with_the_file_that_a_back_end_or_another_admin_has_set() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let avatar = format!("stoa:{}", upload(&ada, "logo.txt", b"logo").await.id);
        let profile = json!({ "avatar": avatar });

        let group = json!({ "id": "bob", "kind": "GROUP_KIND_PUBLIC", "members": ["bob"] });
        ada.post("/v1/groups", group).ok().await;
        ada.patch("/v1/groups/bob", profile.clone()).ok().await;
        ada.put("/v1/groups/bob/roles/bob", json!({ "role": "ROLE_ADMIN" })).ok().await;
        bob.patch("/v1/groups/bob", profile.clone()).ok().await;
        assert_eq!(refusal(bob.patch("/v1/profile", profile.clone())).await, "FileNotFound");

        node.backend().patch("/v1/profile?as=bob", profile.clone()).ok().await;
        bob.patch("/v1/profile", profile).ok().await;
        let shown = ada.get("/v1/profiles?users=bob").ok().await;
        assert_eq!(download(&node, &shown["profiles"][0]["avatar"]).await.text(), "logo");
    });
}
