//! Pinned notes.

use serde_json::json;

use crate::harness::simulate;

#[test]
fn the_routes_of_notes_are_in_the_openapi_document() {
    simulate(async |world| {
        let node = world.node(json!({})).await;
        let document = node.anonymous().get("/v1/openapi.json").ok().await;

        let note = document["paths"]["/v1/rooms/{room}/notes/{id}"].as_object().unwrap();
        let mut methods: Vec<&String> = note.keys().collect();
        methods.sort();
        assert_eq!(methods, ["delete", "put"]);
    });
}
