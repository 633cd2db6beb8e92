//! Which links work, and for how long.

use aws_lc_rs::hmac;
use base64::{Engine as _, engine::general_purpose::URL_SAFE_NO_PAD};
use cluster_http::{Provenance, provenance_to_text};
use serde_json::{Value, json};

use super::{LINK_SECRET, append, create, download, start, tus, upload};
use crate::{
    applications::keys::Key,
    harness::{
        API_KEY, ChatSocket, HOUR, Node, SECOND, now_ms, pass, private_conversation, simulate,
    },
};

const PREFIX: &str = "/v1/files/";

/// A link as the node signs it, with any expiry.
fn signed(id: &str, name: &str, by: Option<&str>, until_s: u64) -> String {
    let key = hmac::Key::new(hmac::HMAC_SHA256, LINK_SECRET.as_bytes());
    let mut mac = hmac::Context::with_key(&key);
    for part in ["file link", id, "original", name, &until_s.to_string()].into_iter().chain(by) {
        mac.update(&(part.len() as u64).to_be_bytes());
        mac.update(part.as_bytes());
    }
    let by = by.map(|by| format!("by={by}&")).unwrap_or_default();
    format!("{PREFIX}{id}/{name}?{by}until={until_s}&sig={}", URL_SAFE_NO_PAD.encode(mac.sign()))
}

async fn assert_invalid(node: &Node, link: &str) {
    let refusal = node.anonymous().get(link).await;
    assert_eq!(
        json!([refusal.status, refusal.json["name"]]),
        json!([403, "LinkInvalid"]),
        "{link}"
    );
}

#[test]
fn a_link_lasts_until_the_end_of_the_next_day_and_no_second_beyond_its_time() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada] = node.enroll(["ada"]).await;
        let file = upload(&ada, "a.txt", b"one").await;
        let now_s = now_ms() / 1_000;

        // The test begins at noon.
        let midnight_s = (now_s / HOUR.as_secs() + 36) * HOUR.as_secs();
        let by = provenance_to_text(&Provenance::of_key(API_KEY));
        assert_eq!(file.url, signed(&file.id, "a.txt", Some(&by), midnight_s));

        let brief = signed(&file.id, "a.txt", None, now_s + 60);
        pass(60 * SECOND).await;
        assert_eq!(node.anonymous().get(&brief).await.text(), "one");
        pass(SECOND).await;
        assert_invalid(&node, &brief).await;
    });
}

#[test]
fn the_links_that_a_socket_gets_end_with_the_key_of_its_token_and_no_others() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let key = Key::create(&node, json!({ "cluster": true })).await;
        let thief = node.anonymous().with_token(&key.sign(json!({ "sub": "bob", "im": true })));
        let of_thief = ChatSocket::connect(&thief, "laptop").await;
        let of_bob = ChatSocket::connect(&bob, "phone").await;

        let (file, conversation) =
            (upload(&ada, "a.txt", b"one").await, private_conversation("ada", "bob"));
        let message = json!({ "content": { "file": { "file": { "id": file.id } } } });
        ada.post(&format!("/v1/conversations/{conversation}/messages"), message).ok().await;
        let link_in = |message: &Value| message["content"]["file"]["file"]["url"].clone();
        let mut links = Vec::new();
        for socket in [&of_thief, &of_bob] {
            links.push(link_in(&socket.push("message", |_| true).await["message"]));
            let page = socket.ok(json!({ "pull": { "conversation": conversation } })).await;
            links.push(link_in(&page["messages"][0]));
        }
        assert_eq!(download(&node, &links[0]).await.text(), "one");

        node.operator().delete(&key.path()).ok().await;
        for (link, status) in links.iter().zip([403, 403, 200, 200]) {
            assert_eq!(download(&node, link).await.status, status, "{link}");
        }
    });
}

#[test]
fn links_that_are_changed_by_a_character_or_for_another_file_or_variant_get_403() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada] = node.enroll(["ada"]).await;
        let one = upload(&ada, "a.txt", b"one").await;
        let other = upload(&ada, "a.txt", b"other").await;
        node.anonymous().get(&one.url).ok().await;

        assert_invalid(&node, &one.url.replace(&one.id, &other.id)).await;
        assert_invalid(&node, &format!("{}&variant=small", one.url)).await;
        assert_invalid(&node, one.url.split('?').next().unwrap()).await;

        let letters = one.url.char_indices().skip(PREFIX.len());
        for (index, letter) in letters.filter(|(_, it)| it.is_alphanumeric() || *it == '_') {
            let mut changed = one.url.clone();
            changed.replace_range(index..=index, if letter == '1' { "2" } else { "1" });
            assert_invalid(&node, &changed).await;
        }
    });
}

#[test]
fn a_link_to_an_incomplete_upload_works_once_it_is_complete_and_termination_then_leaves_the_file() {
    simulate(async |world| {
        let node = start(world).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        let id = create(&ada, "word.txt", 4).await;
        append(&ada, &id, 0, b"so").await;

        let messages = format!("/v1/conversations/{}/messages", private_conversation("ada", "bob"));
        ada.post(&messages, json!({ "content": { "file": { "file": { "id": id } } } })).ok().await;
        let page = bob.get(&messages).ok().await;
        let link = &page["messages"][0]["content"]["file"]["file"]["url"];
        assert_eq!(download(&node, link).await.status, 404);

        append(&ada, &id, 2, b"on").await;
        assert_eq!(tus(&ada, "DELETE", &format!("/v1/uploads/{id}")).await.status, 204);
        assert_eq!(download(&node, link).await.text(), "soon");
    });
}
