//! The API keys and applications that the cluster stores, and the keys of files beside them.

use std::fs;

use jsonwebtoken::{EncodingKey, Header};
use serde_json::{Value, json};

use super::{NAME_NOT_OWNED, SHOP, signer, two_applications};
use crate::{
    chat::support::{assert_says, column},
    findings::finding,
    harness::{
        API_KEY, API_SECRET, Answer, Client, DAY, Node, SECOND, StandIn, now_ms, pass, secret_of,
        simulate, skip, until,
    },
    operators::{add_operator, sign_in},
};

/// A key as the answer that made or rotated it has it.
#[derive(Clone)]
pub(crate) struct Key(pub(crate) Value);

impl Key {
    /// Makes an application, and returns its first key.
    pub(crate) async fn of_new_application(node: &Node, body: Value) -> Self {
        Self(node.operator().post("/v1/applications", body).ok().await["key"].take())
    }

    pub(crate) async fn create(node: &Node, body: Value) -> Self {
        Self(node.operator().post("/v1/keys", body).ok().await)
    }

    pub(crate) fn path(&self) -> String {
        format!("/v1/keys/{}", self.0["name"].as_str().unwrap())
    }

    pub(crate) async fn rotate(&self, node: &Node, body: Value) -> Self {
        Self(node.operator().post(&format!("{}/rotate", self.path()), body).ok().await)
    }

    pub(crate) fn sign(&self, mut claims: Value) -> String {
        claims["iss"] = self.0["name"].clone();
        claims["exp"] = (now_ms() / 1_000 + 600).into();
        let secret =
            EncodingKey::from_secret(self.0["secret"].as_str().unwrap().as_bytes()).unwrap();
        jsonwebtoken::encode(&Header::default(), &claims, &secret).unwrap()
    }

    pub(crate) fn backend(&self, node: &Node) -> Client {
        let video = json!({ "roomCreate": true, "roomList": true, "roomRecord": true });
        node.anonymous().with_token(&self.sign(json!({ "imAdmin": true, "video": video })))
    }

    async fn status_at(&self, node: &Node) -> u16 {
        self.backend(node).get("/v1/accounts").await.status
    }
}

async fn listed(node: &Node, name: &Value) -> Value {
    let list = node.operator().get("/v1/keys").ok().await;
    list["keys"].as_array().unwrap().iter().find(|key| key["name"] == *name).unwrap().clone()
}

async fn warnings(operator: &Client) -> String {
    operator.get("/v1/nodes").ok().await["warnings"].to_string()
}

/// A configuration whose only key is not the usual one, and an operator with that key.
pub(super) fn with_other_key(node: &Node) -> (Value, Client) {
    let config = json!({
        "keys": { API_KEY: null, "key-of-heir": secret_of("key-of-heir") },
        "key_grants": { "key-of-heir": ["all"] },
    });
    let claims =
        json!({ "iss": "key-of-heir", "nodeAdmin": true, "video": { "roomRecord": true } });
    (config, node.anonymous().with_claims(claims))
}

#[test]
fn a_key_is_made_limited_rotated_and_revoked_at_once_on_all_nodes() {
    simulate(async |world| {
        let [one, two, three] = world.cluster(json!({})).await;
        let first = Key::of_new_application(&two, json!({ "name": "shop" })).await;
        let backend = first.backend(&three);
        backend.post("/v1/accounts", json!({ "user": "shop--ada" })).ok().await;
        let foreign = backend.post("/v1/accounts", json!({ "user": "ada" }));
        assert_eq!(foreign.refused().await, NAME_NOT_OWNED);

        let _lost = first.rotate(&one, json!({})).await;
        let second = first.rotate(&three, json!({ "overlapSeconds": 3_600 })).await;
        assert_eq!([first.status_at(&one).await, second.status_at(&two).await], [200, 200]);
        skip(DAY).await;
        assert_eq!([first.status_at(&one).await, second.status_at(&two).await], [401, 200]);

        one.operator().patch(&second.path(), json!({ "grants": ["roomJoin"] })).ok().await;
        assert_eq!(second.status_at(&two).await, 403);
        one.operator().patch(&second.path(), json!({ "grants": ["all"] })).ok().await;
        assert_eq!(second.status_at(&three).await, 200);

        two.operator().delete(&second.path()).ok().await;
        for node in [&one, &two, &three] {
            assert_eq!(second.status_at(node).await, 401);
        }
        let again = json!({ "name": second.0["name"], "application": "shop" });
        assert_eq!(one.operator().post("/v1/keys", again).await.json["name"], "NameTaken");
    });
}

#[test]
fn a_request_that_could_give_a_key_more_than_was_meant_is_refused() {
    simulate(async |world| {
        let node = world.node(two_applications()).await;
        for (body, cause) in [
            (json!({}), "name the application"),
            (json!({ "application": "shop", "cluster": true }), "name the application"),
            (json!({ "application": "shpo" }), "no such application"),
            (json!({ "cluster": true, "grant": ["roomList"] }), "no such field"),
            (json!({ "cluster": true, "grants": "roomList" }), "a list of texts"),
            (json!({ "cluster": true, "grants": ["list"] }), "is none of"),
            (json!({ "application": "shop", "grants": ["nodeAdmin"] }), "nodeAdmin"),
            (json!({ "cluster": true, "name": "key-of-shop" }), "the files have a key"),
            (json!({ "cluster": true, "name": "stoa.im" }), "a name has"),
        ] {
            assert_says(&node.operator().post("/v1/keys", body).await.json["detail"], cause);
        }
        assert_eq!(SHOP.backend(&node).get("/v1/keys").await.status, 403);

        let limits = json!({ "name": "wiki", "limits": { "stream": 1 } });
        let refusal = node.operator().post("/v1/applications", limits).await;
        assert_says(&refusal.json["detail"], "limits.stream");
        let refusal =
            node.operator().patch("/v1/applications/shop", json!({ "signUp": true })).await;
        assert_says(&refusal.json["detail"], "[applications.shop]");
    });
}

#[test]
fn no_secret_is_in_a_list_a_backup_or_the_log_and_a_use_is_remembered() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let url = "https://hooks.invalid/a-secret-path";
        let key =
            Key::of_new_application(&node, json!({ "name": "shop", "webhookUrls": [url] })).await;
        assert_eq!(listed(&node, &key.0["name"]).await["lastUsedAt"], Value::Null);
        assert_eq!(key.status_at(&node).await, 200);
        node.operator().delete(&key.path()).ok().await;
        node.restart().await;
        assert!(listed(&node, &key.0["name"]).await["lastUsedAt"].is_u64());

        let mut seen = world.log();
        for path in ["/v1/keys", "/v1/audit-log", "/v1/backup"] {
            seen += &String::from_utf8_lossy(&node.operator().get(path).await.body);
        }
        assert!(seen.contains(key.0["name"].as_str().unwrap()));
        for secret in [key.0["secret"].as_str().unwrap(), API_SECRET, "a-secret-path"] {
            assert!(!seen.contains(secret), "{secret}");
        }
    });
}

#[test]
fn stored_keys_outlast_the_keys_of_the_files_and_a_node_without_a_way_to_them_destroys_nothing() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let key = Key::of_new_application(&node, json!({ "name": "shop" })).await;
        let (other, heir) = with_other_key(&node);
        let restart_without_copy = async |config: &Value| {
            node.stop().await;
            let _ = fs::remove_file(node.data().join("master.key"));
            node.write_config(config.clone());
            node.restart().await;
            pass(15 * SECOND).await;
        };

        // As after a restore with other keys.
        restart_without_copy(&other).await;
        assert_eq!(key.status_at(&node).await, 401);
        assert!(warnings(&heir).await.contains("master key"));
        restart_without_copy(&json!({})).await;
        assert_eq!(key.status_at(&node).await, 200);
        assert!(!warnings(&node.operator()).await.contains("master key"));

        node.write_config(other.clone());
        node.restart().await;
        assert_eq!(key.status_at(&node).await, 200, "by the node's own copy");
        restart_without_copy(&other).await;
        assert_eq!(key.status_at(&node).await, 200, "by the new key's wrap");

        restart_without_copy(&json!({})).await;
        assert_eq!(key.status_at(&node).await, 401, "the replaced key opens nothing any more");
        let discard =
            || node.operator().post("/v1/cluster/rotate-seed", json!({ "discardKeys": true }));
        discard().ok().await;
        assert_eq!(listed(&node, &key.0["name"]).await["state"], "revoked");
        let new = Key::create(&node, json!({ "application": "shop" })).await;
        assert_eq!(new.status_at(&node).await, 200);
        assert_eq!(discard().await.status, 400);
    });
}

#[test]
fn a_key_of_the_files_is_rotated_or_revoked_for_all_nodes_unless_the_cluster_needs_it() {
    simulate(async |world| {
        let [one, two, _] = world.cluster(two_applications()).await;
        let of_file = |name: &str| Key(json!({ "name": name, "secret": secret_of(name) }));
        let (shop, blog) = (of_file("key-of-shop"), of_file("key-of-blog"));

        let rotated = shop.rotate(&one, json!({ "overlapSeconds": 0 })).await;
        assert_eq!([shop.status_at(&two).await, rotated.status_at(&two).await], [401, 200]);
        let foreign = rotated.backend(&two).get("/v1/accounts/blog--eve");
        assert_eq!(foreign.refused().await, NAME_NOT_OWNED);

        one.operator().delete(&blog.path()).ok().await;
        two.restart().await;
        assert_eq!(blog.status_at(&two).await, 401);
        assert!(warnings(&two.operator()).await.contains("key-of-blog is revoked"));

        let own = of_file(API_KEY).path();
        assert_eq!(one.operator().delete(&own).await.status, 412);
        assert_eq!(one.operator().post(&format!("{own}/rotate"), json!({})).await.status, 412);
    });
}

#[test]
fn a_stored_key_is_refused_where_a_section_takes_it_for_its_own() {
    simulate(async |world| {
        let mut config = json!({ "keys": { "key-of-shop": secret_of("key-of-shop") } });
        let node = world.node(config.clone()).await;
        let grants = json!({ "grants": ["imAdmin"] });
        node.operator().patch("/v1/keys/key-of-shop", grants).ok().await;

        SHOP.configure(&mut config);
        node.write_config(config);
        let refusal = node.operator().post("/v1/config/reload", Value::Null).await;
        assert_says(&refusal.json["detail"], "for another owner");
        node.restart().await;
        assert_eq!(SHOP.backend(&node).get("/v1/accounts").await.status, 401);
        assert!(warnings(&node.operator()).await.contains("key-of-shop is refused"));
    });
}

#[test]
fn a_node_with_a_mistyped_key_cannot_discard_the_keys_that_the_others_can_open() {
    simulate(async |world| {
        let [.., mistyped] = world.cluster(json!({})).await;
        let (other, heir) = with_other_key(&mistyped);
        mistyped.stop().await;
        let _ = fs::remove_file(mistyped.data().join("master.key"));
        mistyped.write_config(other);
        mistyped.restart().await;

        let refusal = heir.post("/v1/cluster/rotate-seed", json!({ "discardKeys": true })).await;
        assert_says(&refusal.json["detail"], "can open the stored keys");
    });
}

#[test]
fn a_key_beside_applications_has_no_rights_until_it_is_declared() {
    simulate(async |world| {
        let mut config = two_applications();
        let node = world.node(config.clone()).await;
        let acme = Key(json!({ "name": "acme", "secret": secret_of("key-of-acme") }));
        config["keys"]["acme"] = acme.0["secret"].clone();
        node.write_config(config.clone());
        let refusal = node.operator().post("/v1/config/reload", Value::Null).await;
        assert_says(&refusal.json["detail"], "keys.acme: beside applications it must be declared");

        // The cluster remembers which of the two undeclared keys is the operator's.
        node.restart().await;
        pass(5 * SECOND).await;
        assert_eq!(acme.status_at(&node).await, 401);
        let found = finding(&node, "keyUndeclared").await.unwrap();
        assert_eq!(found["severity"], "critical");
        assert_says(&found["text"], "The API key acme has no rights");

        // Being the only key that is left declares nothing.
        let mut alone = config.clone();
        alone["keys"][API_KEY] = Value::Null;
        node.write_config(alone);
        let refusal = node.operator().post("/v1/config/reload", Value::Null).await;
        assert_says(&refusal.json["detail"], "keys.acme: beside applications it must be declared");

        config["key_grants"] = json!({ "acme": ["all"] });
        config["keys"]["ops"] = secret_of("key-of-ops").into();
        config["key_grants"]["ops"] = json!(["all"]);
        config["applications"]["blog"]["limits"] = json!({ "streams": 2 });
        node.reload(config).await;
        pass(5 * SECOND).await;
        assert_eq!(acme.status_at(&node).await, 200);
        assert_eq!(finding(&node, "keyUndeclared").await, None);
        let entries = node.operator().get("/v1/audit-log?text=keys.ops").ok().await;
        let targets = column(&entries["entries"], "target");
        let changes = "applications.blog.limits.streams=2, key_grants.acme added, \
                       key_grants.ops added, keys.ops added";
        assert_eq!(targets, json!([changes]));
    });
}

#[test]
fn a_new_node_does_not_start_with_an_undeclared_key_beside_applications() {
    simulate(async |world| {
        let mut config = two_applications();
        config["keys"]["acme"] = secret_of("key-of-acme").into();
        let error = world.failed_start(config).await;
        assert!(error.contains("The API key acme has no rights"), "{error}");
    });
}

#[test]
fn the_first_application_waits_until_the_keys_of_the_files_are_declared() {
    simulate(async |world| {
        let mut config = json!({ "keys": { "acme": secret_of("key-of-acme") } });
        let node = world.node(config.clone()).await;
        let refusal = node.operator().post("/v1/applications", json!({ "name": "shop" })).await;
        assert_says(&refusal.json["detail"], "The API key acme has no rights");

        config["key_grants"] = json!({ "acme": ["roomJoin"] });
        node.reload(config).await;
        Key::of_new_application(&node, json!({ "name": "shop" })).await;
    });
}

#[test]
fn a_node_that_has_missed_the_removal_of_a_key_is_a_finding() {
    simulate(async |world| {
        let before = json!({ "keys": { "key-of-old": secret_of("key-of-old") } });
        let [one, two, three] = world.cluster(before).await;
        one.reload(json!({})).await;
        two.reload(json!({})).await;
        pass(20 * SECOND).await;
        let found = warnings(&one.operator()).await;
        assert!(found.contains("Node 3 accepts the API key key-of-old"), "{found}");

        three.reload(json!({})).await;
        pass(10 * SECOND).await;
        assert!(!warnings(&one.operator()).await.contains("key-of-old"));
        assert_eq!(listed(&one, &json!("key-of-old")).await["state"], "removed");
    });
}

#[test]
fn the_target_of_an_operator_outlasts_the_key_that_signed_its_request() {
    simulate(async |world| {
        let heir = json!({ "key-of-heir": secret_of("key-of-heir") });
        let node =
            world.node(json!({ "keys": heir, "egress": { "private_networks": true } })).await;
        add_operator(&node, "ada", "admin").await;
        let ada = sign_in(&node, "ada").await;
        let put = |url: &Value| {
            ada.put("/v1/streams/show/targets", json!({ "targets": [{ "url": url }] }))
        };
        put(&json!("rtmp://127.0.0.1:1/live/a-stream-key")).ok().await;
        let before = ada.get("/v1/streams/show/targets").ok().await;

        ada.delete(&format!("/v1/keys/{API_KEY}")).ok().await;
        let (mut config, _) = with_other_key(&node);
        config["egress"] = json!({ "private_networks": true });
        node.write_config(config);
        node.restart().await;
        pass(5 * SECOND).await;
        assert_eq!(ada.get("/v1/streams/show/targets").ok().await, before);
    });
}

#[test]
fn a_webhook_address_keeps_its_waiting_events_when_an_earlier_one_leaves() {
    simulate(async |world| {
        let failing = StandIn::start(|_| Answer::status(503)).await;
        let sound = StandIn::start(|_| Answer::status(204)).await;
        let node = world.node(json!({})).await;
        let body = json!({ "name": "shop", "webhookUrls": [sound.url(), failing.url()] });
        let backend = Key::of_new_application(&node, body).await.backend(&node);
        pass(5 * SECOND).await;
        backend.twirp("RoomService/CreateRoom", json!({ "name": "shop--hall" })).ok().await;
        sound.call("the event", |_| true).await;
        failing.call("the first attempt", |_| true).await;

        let change = json!({ "webhookUrls": [failing.url()] });
        node.operator().patch("/v1/applications/shop", change).ok().await;
        pass(5 * SECOND).await;
        let refused = failing.calls().len();
        failing.answer(|_| Answer::status(204));
        let next = until("another attempt", async || failing.calls().get(refused).cloned()).await;
        assert_eq!(next.json["event"], "room_started");
    });
}

#[test]
fn waiting_webhooks_go_to_the_corrected_address() {
    simulate(async |world| {
        let wrong = StandIn::start(|_| Answer::status(503)).await;
        let right = StandIn::start(|_| Answer::status(204)).await;
        let node = world.node(json!({})).await;
        let body = json!({ "name": "shop", "webhookUrls": [wrong.url()] });
        let backend = Key::of_new_application(&node, body).await.backend(&node);
        pass(5 * SECOND).await;
        backend.twirp("RoomService/CreateRoom", json!({ "name": "shop--hall" })).ok().await;
        wrong.call("the first attempt", |_| true).await;

        let change = json!({ "webhookUrls": [right.url()] });
        node.operator().patch("/v1/applications/shop", change).ok().await;
        right.call("the event", |call| call.json["event"] == "room_started").await;
    });
}

#[test]
fn webhooks_arrive_whichever_key_of_its_application_a_receiver_knows_and_however_late() {
    simulate(async |world| {
        let receiver = StandIn::start(|_| Answer::status(401)).await;
        let node = world.node(json!({})).await;
        let body = json!({ "name": "shop", "webhookUrls": [receiver.url()] });
        let old = Key::of_new_application(&node, body).await;
        pass(5 * SECOND).await;
        old.backend(&node)
            .twirp("RoomService/CreateRoom", json!({ "name": "shop--hall" }))
            .ok()
            .await;
        receiver.call("the first attempt", |call| signer(call) == old.0["name"]).await;

        let new = Key::create(&node, json!({ "application": "shop" })).await.0["name"].take();
        let known = new.clone();
        receiver.answer(move |call| Answer::status(if signer(call) == known { 204 } else { 401 }));
        let arrived = until("the event", async || {
            receiver.calls().into_iter().find(|call| signer(call) == new)
        });
        assert_eq!(arrived.await.json["event"], "room_started");
    });
}
