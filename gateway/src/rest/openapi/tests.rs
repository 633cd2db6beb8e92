//! Tests of the OpenAPI document.

use im_core::wire::pb;
use im_server::rest::fields::kind;
use serde_json::Value;

use super::{Kind, ROUTES, document, operation_id};
use crate::rest::endpoints;

#[test]
fn the_document_names_only_what_it_defines() {
    let document = document(&endpoints().operations, &[]);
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

#[test]
fn every_route_asks_with_a_frame_of_the_schema() {
    for route in ROUTES {
        let frame = format!(r#"{{"{}":{{}}}}"#, route.frame);
        let frame: pb::ClientFrame = serde_json::from_str(&frame).unwrap();
        assert!(frame.body.is_some(), "{} is no frame", route.frame);
        let names = route.path.split('/').filter_map(|part| part.strip_prefix('{'));
        for name in names.map(|name| name.trim_end_matches('}')) {
            assert!(kind(route.request, name).is_some(), "{}: {name}", route.path);
        }
        let fixed = route.fixed;
        assert!(fixed.is_empty() || kind(route.request, fixed) == Some(Kind::Flag), "{fixed}");
    }
}

#[test]
fn fields_are_written_as_their_type_asks() {
    assert_eq!(kind("Pull", "down"), Some(Kind::Flag));
    assert_eq!(kind("Pull", "from"), Some(Kind::Text));
    assert_eq!(kind("ProfileGet", "users"), Some(Kind::List));
    assert_eq!(kind("Send", "content"), None);
    assert_eq!(kind("Pull", "nothing"), None);
}

#[test]
fn numbers_of_64_bits_are_strings_as_proto3_json_writes_them() {
    let schemas = &document(&endpoints().operations, &[])["components"]["schemas"];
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
    ] {
        assert_eq!(operation_id(method, path), name);
    }
}

#[test]
fn an_operation_has_the_bodies_of_its_handler_and_its_right_and_errors() {
    let document = document(&endpoints().operations, &[]);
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
