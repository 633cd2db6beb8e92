//! Channels in a community, which clients see as ordinary groups.

use serde_json::{Value, json};

use super::support::{column, received, refusal, rows, table, unlimited};
use crate::harness::{ChatSocket, simulate, text, until};

const CHANNELS: &str = "/v1/groups/town/channels";

fn town() -> Value {
    json!({ "id": "town", "kind": "GROUP_KIND_COMMUNITY", "members": ["bob"] })
}

#[test]
fn a_channel_is_made_used_renamed_and_deleted_through_several_nodes() {
    simulate(async |world| {
        let [first, second, third] = world.cluster(unlimited()).await;
        let [ada, bob, eve] = first.enroll(["ada", "bob", "eve"]).await;
        ada.post("/v1/groups", town()).ok().await;
        let adas_phone = ChatSocket::connect(&ada.at(&second), "phone").await;
        let bobs_phone = ChatSocket::connect(&bob.at(&third), "phone").await;

        let news = json!({ "group": "town", "id": "news", "name": "News" });
        let news = adas_phone.ok(json!({ "channelCreate": news })).await;
        assert_eq!((&news["community"], &news["members"]), (&json!("town"), &json!(2)));
        adas_phone.send("g:news", "hello").await;
        received(&bobs_phone, "g:news", 1).await;

        first.backend().post(CHANNELS, json!({ "id": "staff", "private": true })).ok().await;
        ada.patch("/v1/groups/news", json!({ "name": "Notices" })).ok().await;
        let list = ada.get(CHANNELS).ok().await;
        let expected = json!([["Notices", null], [null, true]]);
        assert_eq!(table(&list["groups"], &["name", "private"]), expected);
        let all = first.backend().get("/v1/groups").ok().await;
        assert_eq!(column(&all["groups"], "community"), json!(["town", "town", null]));
        let list = bobs_phone.ok(json!({ "channelList": { "group": "town" } })).await;
        assert_eq!(column(&list["groups"], "id"), json!(["news"]));
        assert_eq!(refusal(eve.get(CHANNELS)).await, "NotMember");
        assert_eq!(refusal(bob.post(CHANNELS, json!({}))).await, "ChatNotPermitted");
        let with_members = ada.post(CHANNELS, json!({ "members": ["bob"] }));
        assert_eq!(refusal(with_members).await, "MalformedRequest");

        ada.post("/v1/groups/town/members/remove", json!({ "users": ["bob"] })).ok().await;
        let history = bob.at(&third).get("/v1/conversations/g:news/messages");
        assert_eq!(refusal(history).await, "ConversationNotFound");
        ada.delete("/v1/groups/news").ok().await;
        assert_eq!(column(&ada.get(CHANNELS).ok().await["groups"], "id"), json!(["staff"]));
    });
}

#[test]
fn an_imported_community_is_discovered_and_searched_and_bans_a_member() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let [ada, bob, eve] = node.enroll(["ada", "bob", "eve"]).await;
        let groups = json!({ "groups": [
            { "id": "news", "community": "town" },
            { "id": "staff", "community": "town", "owner": "bob" },
            { "id": "town", "kind": "GROUP_KIND_COMMUNITY", "name": "Old Town", "owner": "ada",
              "members": ["bob"] },
        ] });
        let imported = node.backend().post("/v1/groups/import", groups).ok().await;
        assert_eq!(column(&imported["rows"], "outcome"), json!(["created", "refused", "created"]));
        let news = bob.get("/v1/conversations/g:news").ok().await;
        assert_eq!([&news["community"], &news["communityTitle"]], ["town", "Old Town"]);

        ada.put("/v1/groups/town/rules", json!({ "rules": { "discoverable": true } })).ok().await;
        let found = eve.get("/v1/communities?query=town+ol").ok().await;
        assert_eq!(table(&found["groups"], &["id", "members"]), json!([["town", 2]]));

        let first = ada.get("/v1/groups/news/members?query=a&limit=1").ok().await;
        assert_eq!(column(&first["members"], "user"), json!(["ada"]));
        let next = first["next"].as_str().unwrap();
        let rest = ada.get(&format!("/v1/groups/news/members?query=a&after={next}")).ok().await;
        assert_eq!(rest, json!({}));

        // Only those who may remove a disabled member find them.
        ada.post("/v1/groups/town/members", json!({ "users": ["eve"] })).ok().await;
        let search = "/v1/groups/town/members?query=eve";
        assert_eq!(column(&bob.get(search).ok().await["members"], "user"), json!(["eve"]));
        node.backend().patch("/v1/accounts/eve/state", json!({ "disabled": true })).ok().await;
        assert_eq!(bob.get(search).ok().await, json!({}));
        assert_eq!(column(&ada.get(search).ok().await["members"], "user"), json!(["eve"]));

        let messages = "/v1/conversations/g:news/messages";
        bob.post(messages, json!({ "content": text("spam") })).ok().await;
        let hits = ada.get("/v1/search?words=spam&community=town").ok().await;
        assert_eq!(column(&hits["messages"], "conversation"), json!(["g:news"]));
        ada.put("/v1/groups/town/bans/bob", json!({})).ok().await;
        assert_eq!(refusal(bob.get(messages)).await, "ConversationNotFound");
    });
}

#[test]
fn removing_all_that_a_user_wrote_in_a_community_reaches_its_channels() {
    simulate(async |world| {
        let node = world.node(unlimited()).await;
        let [ada, bob] = node.enroll(["ada", "bob"]).await;
        ada.post("/v1/groups", town()).ok().await;
        ada.post(CHANNELS, json!({ "id": "news" })).ok().await;
        let messages = "/v1/conversations/g:news/messages";
        bob.post(messages, json!({ "content": text("spam") })).ok().await;

        ada.delete("/v1/groups/town/members/bob/messages").ok().await;
        until("the spam to go", async || {
            let page = ada.get(messages).ok().await;
            rows(&page["messages"])[0]["content"].is_null().then_some(())
        })
        .await;
    });
}
