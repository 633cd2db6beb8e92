//! What each API key may sign.

use serde_json::json;

use super::validate;
use crate::harness::{API_SECRET, Node, World, sign, simulate};

/// A node with three more keys. They have the usual secret, so that `iss` alone chooses one.
async fn node_with_keys(world: &World) -> Node {
    let config = json!({
        "keys": { "app": API_SECRET, "customer": API_SECRET, "workers": API_SECRET },
        "key_grants": {
            "app": ["roomJoin", "roomAdmin", "library:read"],
            "workers": ["agent", "roomJoin"],
        },
        "library": { "separate_keys": ["customer"] },
    });
    world.node(config).await
}

#[test]
fn the_key_of_a_separate_library_administers_that_but_neither_the_cluster_nor_chat() {
    simulate(async |world| {
        let node = node_with_keys(world).await;
        let claims = json!({ "iss": "customer", "nodeAdmin": true, "imAdmin": true });
        let customer = node.anonymous().with_claims(claims);

        customer.get("/v1/assets").ok().await;
        for (path, grant) in [("/v1/backup", "nodeAdmin"), ("/v1/accounts", "imAdmin")] {
            let refusal = customer.get(path).await;
            let detail =
                format!("permission denied: the API key \"customer\" may not sign {grant}");
            let told = json!([refusal.status, refusal.json["code"], refusal.json["detail"]]);
            assert_eq!(told, json!([403, 1070, detail]));
        }
    });
}

#[test]
fn a_key_with_room_join_lets_an_agent_join_but_registers_a_worker_only_with_the_grant_agent() {
    simulate(async |world| {
        let node = node_with_keys(world).await;
        let connect_worker = async |key: &str| {
            let token = sign(json!({ "iss": key, "video": { "agent": true } }));
            node.anonymous().websocket(&format!("/agent?access_token={token}"), None).await
        };

        assert_eq!(connect_worker("app").await.unwrap_err().status, 403);
        connect_worker("workers").await.unwrap();

        let video = json!({ "room": "hall", "roomJoin": true, "agent": true });
        let agent = sign(json!({ "iss": "app", "sub": "bot", "video": video }));
        assert_eq!(validate(&node, &agent).await, 200);
    });
}
