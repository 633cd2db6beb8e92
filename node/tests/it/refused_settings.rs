//! Settings that would let anybody in: a new node and a reload refuse them, and a node that has
//! data starts without them.

use serde_json::{Value, json};

use crate::{
    applications::keys::Key,
    chat::support::assert_says,
    findings::finding,
    harness::{Answer, MINUTE, StandIn, pass, secret_of, simulate},
};

const EXAMPLE: &str = "the output of openssl rand -hex 32";

/// Such configurations, each with a part of its refusal.
fn open_configurations() -> [(Value, &'static str); 6] {
    let shared = json!({ "keys": [secret_of("key-of-streams")] });
    [
        (json!({ "keys": { "shop": EXAMPLE } }), "is an example from the manual"),
        (json!({ "keys": { "shop": "changeme" } }), "is in many examples"),
        (json!({ "keys": { "path_prefix": "/stoa" } }), "path_prefix stands among the API keys"),
        (json!({ "chat": { "secret": "hunter2" } }), "chat.secret has 7 bytes"),
        (
            json!({ "live": { "push": { "keys": ["${PUSH_KEY}"] } } }),
            "live.push.keys is a template",
        ),
        (json!({ "live": { "push": shared, "play": shared } }), "share a key"),
    ]
}

#[test]
fn a_new_node_does_not_start_with_a_setting_that_lets_anybody_in() {
    for (config, cause) in open_configurations() {
        simulate(async move |world| {
            let error = world.failed_start(config).await;
            assert!(error.contains(cause), "{error}");
        });
    }
}

#[test]
fn a_reload_adds_no_setting_that_lets_anybody_in() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        for (config, cause) in open_configurations() {
            node.write_config(config);
            let refusal = node.operator().post("/v1/config/reload", Value::Null).await;
            assert_says(&refusal.json["detail"], cause);
        }
    });
}

#[test]
fn a_node_with_data_starts_without_a_guessable_key_and_reports_it_until_it_is_replaced() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let status_with = async |secret: &str| {
            let key = Key(json!({ "name": "shop", "secret": secret }));
            key.backend(&node).get("/v1/accounts").await.status
        };
        let weak = json!({ "keys": { "shop": "changeme" } });
        node.write_config(weak.clone());
        node.restart().await;
        assert_eq!(status_with("changeme").await, 401);

        // A reload, as for a new certificate, is not held up by it.
        node.reload(weak).await;
        assert_eq!(status_with("changeme").await, 401);
        let found = finding(&node, "settingRefused").await.unwrap();
        assert_eq!(found["severity"], "critical");
        assert_says(&found["text"], r#"API key "shop" is in many examples"#);

        let secret = secret_of("key-of-shop");
        node.reload(json!({ "keys": { "shop": secret } })).await;
        assert_eq!(status_with(&secret).await, 200);
        assert_eq!(finding(&node, "settingRefused").await, None);
    });
}

#[test]
fn a_node_starts_although_its_signing_key_is_refused_and_its_webhooks_wait_for_a_new_secret() {
    simulate(async |world| {
        let receiver = StandIn::start(|_| Answer::status(200)).await;
        let with_secret = |secret: &str| {
            json!({
                "keys": { "signer": secret },
                "webhook": { "urls": [receiver.url()], "api_key": "signer" },
                "callbacks": { "api_key": "signer" },
                "push": { "webhook": { "url": receiver.url(), "api_key": "signer" } },
            })
        };
        let node = world.node(json!({})).await;
        node.write_config(with_secret("changeme"));
        node.restart().await;
        let lobby = json!({ "name": "lobby" });
        node.room_admin("lobby").twirp("RoomService/CreateRoom", lobby).ok().await;
        pass(MINUTE).await;
        assert!(receiver.calls().is_empty());

        node.reload(with_secret(&secret_of("key-of-signer"))).await;
        pass(2 * MINUTE).await;
        assert_eq!(receiver.calls()[0].json["event"], "room_started");
    });
}
