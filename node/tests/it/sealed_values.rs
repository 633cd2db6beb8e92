//! What is stored under a secret of the configuration still opens after that secret has changed.
//! The tests of SMS have the same for phone numbers.

use serde_json::{Value, json};

use crate::{
    chat::support::assert_says,
    harness::{Node, SECOND, pass, secret_of, simulate},
};

async fn restart_with(node: &Node, config: Value) {
    pass(5 * SECOND).await;
    node.write_config(config);
    node.restart().await;
    pass(5 * SECOND).await;
}

/// Makes an encrypted asset, and returns its path. An asset whose encryption does not open is not
/// shown.
async fn encrypted_asset(node: &Node) -> String {
    let backend = node.anonymous().with_claims(json!({ "library": "admin" }));
    let asset = backend.post("/v1/assets", json!({ "name": "Draft" })).ok().await;
    let path = format!("/v1/assets/{}/encryption", asset["id"].as_str().unwrap());
    backend.put(&path, json!({ "scheme": "aes128" })).ok().await;
    path
}

async fn scheme_of(node: &Node, path: &str) -> Value {
    let backend = node.anonymous().with_claims(json!({ "library": "admin" }));
    backend.get(path).ok().await["scheme"].take()
}

fn with_secret(section: &str, name: &str) -> Value {
    json!({ section: { "secret": secret_of(&format!("key-of-{name}")) } })
}

#[test]
fn the_encryption_of_assets_outlasts_every_change_of_the_secrets() {
    simulate(async |world| {
        let node = world.node(with_secret("chat", "first")).await;
        let mut assets = Vec::new();
        for config in [
            with_secret("chat", "second"),
            with_secret("library", "third"),
            with_secret("library", "fourth"),
            json!({}),
        ] {
            assets.push(encrypted_asset(&node).await);
            restart_with(&node, config).await;
            for asset in &assets {
                assert_eq!(scheme_of(&node, asset).await, "aes128");
            }
        }
    });
}

#[test]
fn what_the_only_key_has_sealed_opens_after_another_is_added() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let asset = encrypted_asset(&node).await;

        let keys = json!({ "ops": secret_of("key-of-ops") });
        restart_with(&node, json!({ "keys": keys })).await;
        assert_eq!(scheme_of(&node, &asset).await, "aes128");
    });
}

#[test]
fn before_the_level_is_raised_a_node_holds_the_earlier_secret_and_warns() {
    simulate(async |world| {
        let at_level_6 = |name: &str| {
            let mut config = with_secret("chat", name);
            config["level_max"] = 6.into();
            config
        };
        let node = world.node(at_level_6("first")).await;
        let asset = encrypted_asset(&node).await;

        let reload = node.reload(at_level_6("second")).await;
        assert_says(
            &reload["warnings"][0],
            "The earlier chat.secret is only in this node's memory",
        );
        assert_eq!(scheme_of(&node, &asset).await, "aes128");
    });
}

#[test]
fn the_password_of_a_trunk_outlasts_a_change_of_the_telephones_secret() {
    simulate(async |world| {
        let with_telephone = |name: &str| {
            let mut config = with_secret("sip", name);
            config["sip"]["spoken_prompts"] = false.into();
            config["egress"] = json!({ "worker": world.folder().join("no-mixer") });
            config
        };
        let node = world.node(with_telephone("first")).await;
        let backend = node.anonymous().with_claims(json!({ "sip": { "admin": true } }));
        let trunk = json!({ "authUsername": "carrier", "authPassword": "k3Zq8Lw0-carrier" });
        let made = backend.twirp("SIP/CreateSIPInboundTrunk", json!({ "trunk": trunk })).ok().await;

        restart_with(&node, with_telephone("second")).await;
        // An update is refused if the password that it leaves as it is cannot be opened.
        let update = json!({ "sipTrunkId": made["sip_trunk_id"], "update": { "name": "Office" } });
        backend.twirp("SIP/UpdateSIPInboundTrunk", update).ok().await;
    });
}

#[test]
fn the_key_of_an_ingress_outlasts_a_new_secret_of_its_api_key() {
    simulate(async |world| {
        let node =
            world.node(json!({ "keys": { "key-of-studio": secret_of("key-of-studio") } })).await;
        let grants = json!({ "video": { "ingressAdmin": true } });
        let mut of_studio = grants.clone();
        of_studio["iss"] = "key-of-studio".into();
        let ingress = json!({ "inputType": "WHIP_INPUT", "roomName": "hall", "participantIdentity": "camera" });
        let studio = node.anonymous().with_claims(of_studio);
        let made = studio.twirp("Ingress/CreateIngress", ingress).ok().await;
        assert_ne!(made["stream_key"].as_str().unwrap(), "");

        restart_with(&node, json!({ "keys": { "key-of-studio": secret_of("key-of-next") } })).await;
        let backend = node.anonymous().with_claims(grants);
        let listed = backend.twirp("Ingress/ListIngress", json!({})).ok().await;
        assert_eq!(listed["items"][0]["stream_key"], made["stream_key"]);
    });
}
