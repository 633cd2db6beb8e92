//! OpenAPI 3.1 document, generated from the endpoints and the schema so that it cannot drift.

use std::sync::{Arc, LazyLock};

use axum::{Router, routing::get};
use bytes::Bytes;
use cluster_http::{
    endpoint::{Anonymous, Content, Endpoint, OperationSpec},
    path_prefix,
    rest::{Schemas, encode, respond},
};
use serde_json::{Map, Value, json};

use self::{examples::Example, operation_id::operation_id};

mod declared;
mod examples;
mod operation_id;
#[cfg(test)]
mod tests;
mod topics;
mod tus;

const DOCUMENT: Endpoint<Anonymous> =
    Endpoint::get("/v1/openapi.json", Anonymous::PUBLIC, "Returns this document.")
        .returns(Content::json::<Map<String, Value>>());

/// Serves the document of `operations`. `messages` has the schemas of the protobuf messages.
pub(super) fn router(
    operations: Vec<OperationSpec>,
    messages: &'static str,
    schemas: Vec<Schemas>,
) -> Router {
    let text = Arc::new(LazyLock::new(move || encode(&document(&operations, messages, &schemas))));
    let serve = move || async move { respond((**text).clone().map(with_server)) };
    Router::new().route(DOCUMENT.operation.path, get(serve))
}

/// Without `servers`, the paths of a document begin at the host's root.
fn with_server(document: Bytes) -> Bytes {
    let prefix = path_prefix::current();
    let Some(members) = document.strip_prefix(b"{").filter(|_| !prefix.is_empty()) else {
        return document;
    };
    let servers = json!([{ "url": &*prefix }]);
    [format!(r#"{{"servers":{servers},"#).as_bytes(), members].concat().into()
}

fn document(operations: &[OperationSpec], messages: &str, more: &[Schemas]) -> Value {
    let examples = Example::all();
    let mut paths = Map::new();
    let mut schemas: Map<_, _> = serde_json::from_str(messages).unwrap_or_default();
    for spec in operations.iter().copied().chain([DOCUMENT.operation]) {
        let mut operation = declared::describe(&spec, &mut schemas);
        let id = operation_id(spec.method, spec.path);
        if let Some(example) = examples.iter().find(|example| example.operation == id) {
            example.add_to(&mut operation);
        }
        if let Value::Object(operation) = &mut operation {
            operation.insert("operationId".to_owned(), id.into());
            operation.insert("x-topic".to_owned(), topics::topic_of(spec.path).into());
        }

        let item = paths.entry(spec.path.to_owned()).or_insert_with(|| json!({}));
        if let Value::Object(item) = item {
            item.insert(spec.method.to_lowercase(), operation);
        }
    }

    schemas.extend(more.iter().flat_map(|make| make()));
    if let Some(Value::Object(members)) =
        schemas.get_mut("Problem").and_then(|problem| problem.get_mut("properties"))
    {
        describe_problem(members);
    }
    json!({
        "openapi": "3.1.0",
        "info": {
            "title": "Stoa",
            "version": "1",
            "description": "Calls, chat, live streams, the media library and the operation of a cluster. Bodies of chat are proto3 JSON of the chat socket's schema.",
            "license": { "name": "Apache-2.0", "identifier": "Apache-2.0" },
        },
        "x-parts": topics::parts(),
        "paths": paths,
        "components": {
            "schemas": schemas,
            "securitySchemes": { "bearer": { "type": "http", "scheme": "bearer", "bearerFormat": "JWT" } },
        },
        "security": [{ "bearer": [] }],
    })
}

/// Problem details are not written as proto3 JSON: names keep their underscores, and what does not
/// apply is null.
fn describe_problem(members: &mut Map<String, Value>) {
    let integer = json!({ "type": "integer", "minimum": 0 });
    let retry = json!({
        "description": "After how many milliseconds, or at which node, the request may succeed. Null: nowhere.",
        "type": ["object", "null"],
        "properties": { "after_ms": integer, "node": integer },
    });
    let known_as = json!({
        "description": "The code that a cloud service has for this error.",
        "type": ["integer", "null"],
    });

    members.remove("requestId");
    members.insert("request_id".to_owned(), json!({ "type": "string" }));
    members.insert("retry".to_owned(), retry);
    members.insert("known_as".to_owned(), known_as);
}

/// The first segment of a path, after its version.
fn tag(path: &str) -> &str {
    // Generated clients name their modules after the tags, which skip `/embed` too.
    let rest = path.strip_prefix("/v1/").or_else(|| path.strip_prefix("/embed/"));
    rest.unwrap_or(path).split('/').find(|segment| !segment.is_empty()).unwrap_or_default()
}

fn refusal() -> Value {
    let schema = json!({ "$ref": "#/components/schemas/Problem" });
    json!({
        "description": "Refused. `code` says why, `retry` when to try again.",
        "content": { "application/problem+json": { "schema": schema } },
    })
}

fn bytes_body(content_type: &str) -> Value {
    json!({ "content": { content_type: { "schema": { "type": "string", "format": "binary" } } } })
}

fn parameter(name: &str, place: &str, required: bool, schema: &Value) -> Value {
    json!({ "name": name, "in": place, "required": required, "schema": schema })
}

fn path_parameters(path: &str) -> Vec<Value> {
    let names = path.split('/').filter_map(|part| part.strip_prefix('{')?.strip_suffix('}'));
    names.map(|name| parameter(name, "path", true, &json!({ "type": "string" }))).collect()
}

fn described(mut parameter: Value, text: &str) -> Value {
    if let Value::Object(parameter) = &mut parameter {
        parameter.insert("description".to_owned(), text.into());
    }
    parameter
}

fn key_parameter() -> Value {
    let schema = json!({ "type": "string", "minLength": 1, "maxLength": 128 });
    let text = "The same request with the same key, within ten minutes and at this node, gets the same response; messages, groups and accounts are never created twice. Reusing the key for another request is refused with 1015.";
    described(parameter("Idempotency-Key", "header", false, &schema), text)
}
