//! The library of an application.

use serde_json::json;

use super::{SHOP, two_applications};
use crate::harness::{SECOND, pass, simulate};

#[test]
fn a_full_store_takes_the_repetition_of_a_creation_that_it_has_accepted() {
    simulate(async |world| {
        let mut config = two_applications();
        let node = world.node(config.clone()).await;
        let backend = SHOP.backend(&node);
        let create = |key: &str| {
            backend.post("/v1/assets", json!({ "name": "talk" })).header("idempotency-key", key)
        };
        let asset = create("first").ok().await;

        config["applications"]["shop"]["limits"] = json!({ "stored_bytes": 0 });
        node.reload(config).await;
        pass(SECOND).await;

        assert_eq!(create("second").refused().await, (403, 1073));
        assert_eq!(create("first").ok().await["id"], asset["id"]);
    });
}
