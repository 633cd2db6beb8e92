//! The sections of applications: their faults, sign-up, adopting, removing and deleting.

use std::fs;

use live_core::utc::Utc;
use serde_json::{Value, json};

use super::{NAME_NOT_OWNED, SHOP, two_applications};
use crate::{
    chat::support::{assert_says, column, table},
    harness::{
        API_KEY, API_SECRET, Answer, ChatSocket, Client, Node, SECOND, SignalSocket, StandIn,
        join_token, now_ms, pass, secret_of, simulate, skip_to_today, text, until,
    },
};

async fn assert_invalid(node: &Node, config: Value, cause: &str) {
    node.write_config(config);
    let refusal = node.operator().post("/v1/config/reload", Value::Null).await.json;
    assert_eq!(refusal["name"], "ConfigInvalid", "{cause}: {refusal}");
    assert_says(&refusal["detail"], cause);
}

async fn accounts(backend: &Client) -> Value {
    column(&backend.get("/v1/accounts").ok().await["accounts"], "user")
}

async fn until_warned(node: &Node, part: &str) {
    until("the warning", async || {
        let status = node.operator().get("/v1/nodes").ok().await;
        status["warnings"].to_string().contains(part).then_some(())
    })
    .await;
}

async fn until_shop_is_served(node: &Node) {
    until("the application", async || {
        (SHOP.backend(node).get("/v1/accounts").await.status == 200).then_some(())
    })
    .await;
}

#[test]
fn a_faulty_section_is_refused_with_its_cause() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        let receiver = json!([{ "application": "wiki", "url": "http://wiki.invalid/" }]);

        for (path, value, cause) in [
            ("applications.Wiki.keys", json!([]), "applications.Wiki: a name has"),
            ("applications.shop.keys", Value::Null, "at least one API key"),
            ("applications.shop.keys", json!(["none"]), "keys[0] is not the name of a key"),
            ("applications.shop.keys", json!(["key-of-blog"]), "keys[0] is listed twice"),
            ("applications.wiki.keys", json!([API_KEY]), "must stay outside"),
            ("applications.shop.sub_app_id", json!(0), "sub_app_id is 0"),
            ("applications.shop.webhook_urls", json!(["shop"]), "shop.webhook_urls[0]"),
            ("applications.shop.limits.stream", json!(1), "applications.shop.limits.streams?"),
            ("keys.key-of-shop", json!(API_SECRET), "has the same secret"),
            ("key_grants.key-of-shop", json!(["nodeAdmin"]), "has nodeAdmin in key_grants"),
            ("library.separate_keys", json!(["key-of-shop"]), "is in library.separate_keys"),
            ("webhook.api_key", json!("key-of-shop"), "must be a key outside"),
        ] {
            let mut config = two_applications();
            *path.split('.').fold(&mut config, |section, key| &mut section[key]) = value;
            assert_invalid(&node, config, cause).await;
        }

        let mut config = two_applications();
        config["callbacks"] = json!({ "after": receiver });
        node.reload(config).await;
        until_warned(&node, "the application wiki, which does not exist").await;
    });
}

#[test]
fn a_prefix_that_is_in_use_is_taken_over_only_with_adopt() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let mut config = json!({});
        SHOP.configure(&mut config);

        let hall = json!({ "name": "shop--hall" });
        node.room_admin("shop--hall").twirp("RoomService/CreateRoom", hall).ok().await;
        assert_invalid(&node, config.clone(), "the room \"shop--hall\"").await;
        node.enroll(["shop--ada", "shopper"]).await;
        assert_invalid(&node, config.clone(), "the account \"shop--ada\"").await;
        assert_eq!(SHOP.backend(&node).get("/v1/accounts").await.status, 401);

        config["applications"]["shop"]["adopt"] = true.into();
        node.reload(config.clone()).await;
        assert_eq!(accounts(&SHOP.backend(&node)).await, json!(["shop--ada"]));

        config["applications"]["shop"]["adopt"] = false.into();
        node.reload(config).await;
    });
}

#[test]
fn at_level_6_a_key_that_leaves_its_section_stays_confined() {
    simulate(async |world| {
        let mut config = two_applications();
        config["level_max"] = 6.into();
        let node = world.node(config.clone()).await;
        let [ada, _] = node.enroll(["ada", "shop--bob"]).await;
        let backend = SHOP.backend(&node);

        config["keys"]["key-of-heir"] = secret_of("key-of-heir").into();
        config["applications"]["shop"]["keys"] = json!(["key-of-heir"]);
        node.reload(config.clone()).await;
        assert_eq!(accounts(&backend).await, json!(["shop--bob"]));

        config["applications"]["shop"] = Value::Null;
        node.reload(config).await;
        node.restart().await;
        assert_eq!(accounts(&backend).await, json!(["shop--bob"]));
        assert_eq!(ada.get("/v1/friends/shop--bob").refused().await, NAME_NOT_OWNED);
        let list = node.operator().get("/v1/applications").ok().await;
        let states = table(&list["applications"], &["name", "removed"]);
        assert_eq!(states, json!([["blog", false], ["shop", true]]));
    });
}

#[test]
fn only_its_own_section_opens_an_application_to_sign_up() {
    simulate(async |world| {
        for (is_cluster_open, refused) in [(false, "ada"), (true, "blog--ada")] {
            let mut config = two_applications();
            config["chat"]["sign_up"] = is_cluster_open.into();
            config["applications"]["shop"]["sign_up"] = true.into();
            let visitor = world.node(config).await.anonymous();
            let sign_up = |user: &str| {
                visitor.post("/v1/accounts", json!({ "user": user, "password": "password of ada" }))
            };

            assert_eq!(sign_up(refused).refused().await, (403, 3041));
            sign_up("shop--ada").ok().await;
        }
    });
}

#[test]
fn no_group_mixes_applications_by_adoption_or_by_a_key_of_the_cluster() {
    simulate(async |world| {
        let mut config = two_applications();
        let node = world.node(config.clone()).await;
        let [ada, _] = node.enroll(["ada", "mall--bob"]).await;
        ada.post("/v1/groups", json!({ "id": "staff", "name": "Staff", "members": ["mall--bob"] }))
            .ok()
            .await;

        super::Application("mall").configure(&mut config);
        config["applications"]["mall"]["adopt"] = true.into();
        assert_invalid(&node, config.clone(), "mall--bob is in the group staff").await;

        ada.post("/v1/groups/staff/members/remove", json!({ "users": ["mall--bob"] })).ok().await;
        node.reload(config).await;
        let members = json!({ "members": [{ "user": "mall--bob" }] });
        let import = node.backend().post("/v1/groups/staff/members/import", members);
        assert_eq!(import.refused().await, NAME_NOT_OWNED);
    });
}

#[test]
fn a_new_application_ends_the_subscriptions_of_users_outside() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let [ada, bob] = node.enroll(["ada", "shop--bob"]).await;
        let outside = ChatSocket::connect(&ada, "phone").await;
        let inside = ChatSocket::connect(&bob, "phone").await;
        outside.ok(json!({ "presenceSubscribe": { "users": ["shop--bob"] } })).await;
        for socket in [&outside, &inside] {
            socket.ok(json!({ "liveJoin": { "room": "shop--stage" } })).await;
        }

        let mut config = json!({});
        SHOP.configure(&mut config);
        config["applications"]["shop"]["adopt"] = true.into();
        node.reload(config).await;
        pass(SECOND).await;
        inside.ok(json!({ "presenceSet": { "status": "STATUS_BUSY", "text": "private" } })).await;
        inside
            .ok(json!({ "liveSend": { "room": "shop--stage", "content": text("private") } }))
            .await;
        pass(5 * SECOND).await;

        let has_heard =
            |socket: &ChatSocket| json!(socket.unasked_frames()).to_string().contains("private");
        assert_eq!([&outside, &inside].map(has_heard), [false, true]);
    });
}

#[test]
fn a_reload_that_leaves_the_operator_only_a_confined_key_is_refused() {
    simulate(async |world| {
        let mut config = two_applications();
        let node = world.node(config.clone()).await;
        node.reload(config.clone()).await;

        config["applications"]["shop"]["keys"] = json!([API_KEY]);
        assert_invalid(&node, config, "the key key-of-shop stays confined").await;
    });
}

#[test]
fn a_removed_applications_recordings_do_not_play_without_its_callback() {
    simulate(async |world| {
        skip_to_today().await;
        let paywall = StandIn::start(|_| Answer::json(json!({ "allow": true }))).await;
        let without_shop = json!({ "live": { "play": { "keys": [secret_of("viewers")] } } });
        let mut config = without_shop.clone();
        SHOP.configure(&mut config);
        config["callbacks"]["before"] =
            json!([{ "url": paywall.url(), "kinds": ["play"], "application": "shop" }]);
        let node = world.node(config).await;

        let [start, end] = [120_000, 60_000].map(|ms| Utc::from_unix_ms(now_ms() - ms).compact());
        let name = format!("shop--show_{start}_{end}.mp4");
        fs::write(node.data().join("recordings").join(name), "a paid show").unwrap();
        pass(5 * SECOND).await;

        // The cluster's key makes the link, so it does not end with the application's key.
        let claims = json!({ "nodeAdmin": true, "video": { "roomRecord": true } });
        let back_end = node.anonymous().with_claims(claims);
        let spec = json!({ "recordedSince": now_ms() / 1_000 - 3_600 });
        let links = back_end.post("/v1/streams/shop--show/links", spec).ok().await;
        let (_, query) = links["watchUrl"].as_str().unwrap().split_once('?').unwrap();
        let status = async |viewer: &str| {
            let path = format!("/live/shop--show/recorded/{start}.mp4?{query}&user={viewer}");
            node.anonymous().get(&path).await.status
        };
        assert_eq!(status("ada").await, 200);
        paywall.answer(|_| Answer::json(json!({ "allow": false })));
        assert_eq!(status("eve").await, 403);

        node.write_config(without_shop);
        node.restart().await;
        pass(5 * SECOND).await;
        assert_ne!(status("eve").await, 200, "the recording plays without its paywall");
    });
}

#[test]
fn a_removed_application_is_suspended_until_it_returns() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        SHOP.enroll(&node, ["ada"]).await;
        // The cluster's key signs her tokens, so only the application can end them.
        let ada = node.user("shop--ada");
        let socket = ChatSocket::connect(&ada, "phone").await;
        let call = SignalSocket::join(&node, &join_token("shop--hall", "ada")).await;

        node.reload(json!({})).await;
        assert_eq!(socket.closed().await, 4423);
        call.closed().await;
        node.restart().await;
        assert_eq!(ada.get("/v1/conversations").refused().await, (403, 1074));
        let list = node.operator().get("/v1/applications").ok().await;
        assert_eq!(column(&list["applications"], "state"), json!(["suspended", "suspended"]));
        let resume = node.operator().patch("/v1/applications/shop", json!({ "suspended": false }));
        assert_says(&resume.await.json["detail"], "back into the files");

        node.operator().patch("/v1/applications/blog", json!({ "suspended": true })).ok().await;
        node.reload(two_applications()).await;
        ada.get("/v1/conversations").ok().await;
        let list = node.operator().get("/v1/applications").ok().await;
        assert_eq!(column(&list["applications"], "state"), json!(["suspended", "active"]));
    });
}

#[test]
fn at_level_6_a_login_gets_no_room_token_once_its_application_is_removed() {
    simulate(async |world| {
        let mut config = two_applications();
        config["level_max"] = 6.into();
        let node = world.node(config).await;
        SHOP.enroll(&node, ["ada"]).await;
        let login = json!({ "user": "shop--ada", "device": "phone" });
        let login = SHOP.backend(&node).post("/v1/sessions", login).ok().await;
        let ada = node.anonymous().with_token(login["accessToken"].as_str().unwrap());
        let room = ada.post("/v1/owned-rooms", Value::Null).ok().await;
        let path = format!("/v1/owned-rooms/{}/token", room["room"].as_str().unwrap());
        ada.post(&path, Value::Null).ok().await;

        node.reload(json!({ "level_max": 6, "meetings": { "owners": "all" } })).await;
        assert_eq!(ada.post(&path, Value::Null).refused().await, (403, 3007));
        let opened = node.anonymous().post("/v1/short-links/open", json!({ "code": room["code"] }));
        assert_eq!(opened.await.status, 404);
    });
}

#[test]
fn a_returning_node_leaves_an_application_pending_whose_prefix_was_taken_meanwhile() {
    simulate(async |world| {
        let [leader, _, returning] = world.cluster(json!({})).await;
        returning.stop().await;
        leader.enroll(["blog--ada"]).await;

        let mut config = two_applications();
        returning.write_config(config.clone());
        returning.restart().await;
        until_warned(&returning, "blog--ada").await;
        until_shop_is_served(&returning).await;
        until_warned(&returning, "shop counts as removed").await;
        let list = leader.operator().get("/v1/applications").ok().await;
        assert_eq!(column(&list["applications"], "name"), json!(["shop"]));
        let blog = super::BLOG.backend(&returning);
        assert_eq!(blog.get("/v1/accounts").await.json["name"], "FeatureNotYet");

        config["applications"]["blog"]["adopt"] = true.into();
        let reload = returning.reload(config).await;
        assert!(!reload["warnings"].to_string().contains("pending"), "{reload}");
        assert_eq!(accounts(&blog).await, json!(["blog--ada"]));
    });
}

#[test]
fn a_prefix_that_erasures_have_freed_is_free_for_a_node_that_was_down() {
    simulate(async |world| {
        let [leader, _, returning] = world.cluster(json!({})).await;
        returning.enroll(["shop--ada", "shop--bob"]).await;
        returning.stop().await;

        leader.backend().delete("/v1/accounts/shop--ada?erase=true").ok().await;
        assert_invalid(&leader, two_applications(), "the account \"shop--bob\"").await;
        leader.backend().delete("/v1/accounts/shop--bob?erase=true").ok().await;

        returning.write_config(two_applications());
        returning.restart().await;
        until_shop_is_served(&returning).await;
    });
}

#[test]
fn a_key_that_is_left_without_its_section_changes_no_secret() {
    simulate(async |world| {
        let mut config = two_applications();
        let [leader, follower, _] = world.cluster(config.clone()).await;
        follower.enroll(["ada"]).await;
        let log_in_across = async || {
            let login = json!({ "user": "ada", "device": "phone" });
            let login = follower.backend().post("/v1/sessions", login).ok().await;
            let ada = leader.anonymous().with_token(login["accessToken"].as_str().unwrap());
            ada.get("/v1/conversations").ok().await;
        };

        config["applications"]["shop"] = Value::Null;
        follower.reload(config).await;
        log_in_across().await;

        follower.restart().await;
        until_warned(&follower, "key-of-shop stays confined").await;
        log_in_across().await;
    });
}

#[test]
fn a_deleted_application_keeps_its_prefix_and_its_data_goes_only_on_request() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        SHOP.enroll(&node, ["ada"]).await;
        let delete = |query: &str| node.operator().delete(&format!("/v1/applications/shop{query}"));
        assert_says(&delete("?erase=true").await.json["detail"], "suspend it first");

        node.reload(json!({})).await;
        assert_says(&delete("").await.json["detail"], "add ?erase=true");
        delete("?erase=true").ok().await;

        let accounts = json!({ "accounts": [{ "user": "shop--new" }] });
        assert_eq!(
            node.backend().post("/v1/accounts/import", accounts).refused().await,
            (403, 1074)
        );
        let again = json!({ "name": "shop", "adopt": true });
        assert_says(&node.operator().post("/v1/applications", again).await.json["detail"], "never");
        node.reload(two_applications()).await;
        until_warned(&node, "shop was deleted").await;
        assert_eq!(SHOP.backend(&node).get("/v1/accounts").refused().await, (403, 1074));
    });
}

#[test]
fn an_application_that_has_left_the_files_moves_into_the_cluster_with_its_keys() {
    simulate(async |world| {
        let mut config = two_applications();
        let node = world.node(config.clone()).await;
        SHOP.enroll(&node, ["ada"]).await;
        let store =
            || node.operator().post("/v1/applications", json!({ "name": "shop", "adopt": true }));
        assert_eq!(store().await.status, 409);

        config["applications"]["shop"] = Value::Null;
        node.reload(config).await;
        store().ok().await;
        pass(5 * SECOND).await;
        assert_eq!(accounts(&SHOP.backend(&node)).await, json!(["shop--ada"]));
        let list = node.operator().get("/v1/applications").ok().await;
        let states = table(&list["applications"], &["source", "removed"]);
        assert_eq!(states, json!([["file", false], ["cluster", false]]));
    });
}

#[test]
fn the_settings_of_a_stream_that_is_not_live_hold_its_prefix() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let video = json!({ "roomCreate": true, "roomList": true, "roomRecord": true });
        let backend = node.anonymous().with_claims(json!({ "library": "admin", "video": video }));
        backend.put("/v1/streams/shop--show/failover", json!({})).ok().await;
        assert_invalid(&node, two_applications(), "the job \"shop--show\"").await;
    });
}

#[test]
fn a_call_in_the_history_holds_its_prefix() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let _ada = SignalSocket::join(&node, &join_token("shop--hall", "ada")).await;
        let hall = json!({ "room": "shop--hall" });
        node.room_admin("shop--hall").twirp("RoomService/DeleteRoom", hall).ok().await;
        pass(5 * SECOND).await;
        assert_invalid(&node, two_applications(), "the earlier call \"shop--hall\"").await;
    });
}
