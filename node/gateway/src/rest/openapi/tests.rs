//! Tests of the OpenAPI document.

use serde_json::Value;

use super::{document, operation_id, topics::topic_of};
use crate::testing;

async fn served_document() -> Value {
    let url = testing::serve(testing::config()).await.url;
    let response = reqwest::get(format!("{url}/v1/openapi.json")).await.unwrap();
    serde_json::from_slice(&response.bytes().await.unwrap()).unwrap()
}

#[tokio::test]
async fn the_document_names_only_what_it_defines() {
    let document = served_document().await;
    let text = document.to_string();
    assert!(document["paths"].as_object().unwrap().len() > 40);
    let schemas = document["components"]["schemas"].as_object().unwrap();
    let mut left = text.as_str();
    while let Some((_, rest)) = left.split_once("#/components/schemas/") {
        let name = rest.split('"').next().unwrap();
        assert!(schemas.contains_key(name), "{name} is not defined");
        left = rest;
    }
}

#[tokio::test]
async fn numbers_of_64_bits_are_strings_as_proto3_json_writes_them() {
    let schemas = &served_document().await["components"]["schemas"];
    assert_eq!(schemas["Message"]["properties"]["seq"]["type"], Value::from("string"));
    assert_eq!(schemas["Message"]["properties"]["cmid"]["contentEncoding"], Value::from("base64"));
    let reactions = &schemas["Message"]["properties"]["reactions"];
    assert_eq!(reactions["additionalProperties"]["type"], Value::from("integer"));
}

#[test]
fn an_operation_is_named_by_what_it_does_to_which_thing() {
    for (method, path, name) in [
        ("GET", "/v1/groups/{group}/members", "listGroupMembers"),
        ("GET", "/v1/categories/{id}", "getCategory"),
        ("POST", "/v1/sms/opt-outs", "createSmsOptOut"),
        ("POST", "/v1/pages/{id}/pause", "pausePage"),
        ("POST", "/v1/groups/{group}/members/import", "importGroupMembers"),
        ("GET", "/v1/rooms/{room}/egress", "getRoomEgress"),
        ("GET", "/v1/rooms/{room}/egress/{id}", "getRoomEgressById"),
        ("POST", "/v1/sessions", "logIn"),
        ("POST", "/twirp/livekit.Egress/StopEgress", "livekitStopEgress"),
    ] {
        assert_eq!(operation_id(method, path), name);
    }
}

#[test]
fn a_path_has_the_topic_with_the_longest_prefix_of_whole_segments() {
    for (path, topic) in [
        ("/v1/rooms/{room}/egress/{id}", Some("Egress")),
        ("/v1/assets/{id}", Some("Assets")),
        ("/v1/assets/{id}/play", Some("Playback and encryption")),
        ("/v1/assets/{id}/played", Some("Tracks and versions")),
        ("/v1/assets-of-tomorrow", None),
    ] {
        assert_eq!(topic_of(path), topic, "{path}");
    }
}

#[test]
fn the_first_sentence_of_a_route_is_its_summary_and_the_others_begin_its_description() {
    let document =
        document(&im_server::rest::endpoints().operations, proto_chat::JSON_SCHEMAS, &[]);
    let send = &document["paths"]["/v1/messages"]["post"];
    assert_eq!(send["summary"], "Sends a message.");
    assert!(send["description"].as_str().unwrap().starts_with("Repeated with the same cmid"));
}

#[tokio::test]
async fn an_operation_has_the_bodies_of_its_handler_and_its_right_and_errors() {
    let document = served_document().await;
    let pin = &document["paths"]["/v1/rooms/{room}/notes/{id}"]["put"];
    let schema = |body: &Value| body["content"]["application/json"]["schema"]["$ref"].clone();
    assert_eq!(schema(&pin["requestBody"]), "#/components/schemas/NoteSpec");
    assert_eq!(schema(&pin["responses"]["200"]), "#/components/schemas/Note");
    assert_eq!(pin["x-right"][0], "roomAdmin for the room");
    assert_eq!(pin["x-errors"][0]["code"], 2001);
    assert_eq!(
        pin["description"],
        "Needs roomAdmin for the room. Its errors include RoomNotFound, FieldLength, TooMany."
    );
}

#[test]
fn a_route_of_chats_table_has_the_fields_of_its_message_as_parameters() {
    let document =
        document(&im_server::rest::endpoints().operations, proto_chat::JSON_SCHEMAS, &[]);
    let names = |operation: &Value| -> Vec<Value> {
        let parameters = operation["parameters"].as_array().unwrap();
        parameters.iter().map(|parameter| parameter["name"].clone()).collect()
    };

    let profiles = &document["paths"]["/v1/profiles"]["get"];
    assert_eq!(names(profiles), ["users", "as"]);
    assert_eq!(profiles["parameters"][0]["explode"], false);

    let block = &document["paths"]["/v1/blocks/{user}"]["put"];
    assert_eq!(names(block), ["user", "as", "Idempotency-Key", "noCallbacks", "context"]);
    assert_eq!(block["requestBody"]["required"], false);
}

#[tokio::test]
async fn a_response_in_plain_text_is_a_string_and_no_file() {
    let document = served_document().await;
    let alive = &document["paths"]["/healthz"]["get"]["responses"]["2XX"];
    assert_eq!(alive["content"]["text/plain"]["schema"], serde_json::json!({ "type": "string" }));
}

#[tokio::test]
async fn the_protocols_of_others_are_described_with_their_own_refusals() {
    let document = served_document().await;
    for (method, path, media_type) in [
        ("get", "/rtc", "text/plain"),
        ("get", "/rtc/validate", "text/plain"),
        ("post", "/twirp/livekit.RoomService/CreateRoom", "application/json"),
        ("post", "/whip/{room}", "application/problem+json"),
    ] {
        let refusal = &document["paths"][path][method]["responses"]["default"];
        assert!(refusal["content"][media_type].is_object(), "{path}");
    }
}
