//! The sockets of LiveKit's protocol as the OpenAPI document lists them.

use cluster_http::endpoint::{Anonymous, Content, Endpoint, OperationSpec, Right};
use serde_json::{Map, Value, json};

const JOINER: Right<Anonymous> =
    Anonymous::token_in_handler("roomJoin in a token that names a room and an identity");

/// The routes of `join`.
pub(crate) const SIGNALLING: &[Endpoint<Anonymous>] = &[
    Endpoint::get(
        "/rtc",
        JOINER,
        "Joins a room over LiveKit's signalling WebSocket. Further parameters describe the client.",
    )
    .names_in_token()
    .query(&["access_token", "protocol", "auto_subscribe", "reconnect", "sid"])
    .amend(as_socket),
    Endpoint::get(
        "/rtc/v1",
        JOINER,
        "Joins a room over LiveKit's signalling WebSocket, with one peer connection.",
    )
    .names_in_token()
    .query(&["access_token", "join_request"])
    .amend(as_socket),
    Endpoint::get(
        "/rtc/validate",
        JOINER,
        "Says why a join at /rtc is refused, which a browser cannot see of a WebSocket.",
    )
    .names_in_token()
    .query(&["access_token"])
    .returns(Content::Bytes("text/plain"))
    .amend(refuse_in_text),
    Endpoint::get("/rtc/v1/validate", JOINER, "Says why a join at /rtc/v1 is refused.")
        .names_in_token()
        .query(&["access_token", "join_request"])
        .returns(Content::Bytes("text/plain"))
        .amend(refuse_in_text),
];

/// The route of `agents`.
pub(crate) const AGENT_SOCKET: Endpoint<Anonymous> = Endpoint::get(
    "/agent",
    Anonymous::token_in_handler("agent for all rooms, by a key that may sign roomJoin"),
    "Registers an agent worker over LiveKit's WebSocket for workers, and offers it jobs.",
)
.names_in_token()
.query(&["access_token"])
.amend(as_socket);

fn as_socket(spec: &OperationSpec, operation: &mut Map<String, Value>) {
    let upgraded = json!({ "101": { "description": "The connection is a WebSocket now." } });
    operation.insert("responses".to_owned(), upgraded);
    refuse_in_text(spec, operation);
}

fn refuse_in_text(_: &OperationSpec, operation: &mut Map<String, Value>) {
    let refusal = json!({
        "description": "Refused. The text says why, and ends with the error's code in brackets.",
        "content": { "text/plain": { "schema": { "type": "string" } } },
    });
    if let Some(Value::Object(responses)) = operation.get_mut("responses") {
        responses.insert("default".to_owned(), refusal);
    }
}
