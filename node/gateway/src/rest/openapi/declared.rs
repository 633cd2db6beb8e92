//! The OpenAPI operation of a declared route.

use cluster_http::endpoint::{Content, OperationSpec, RightSpec};
use proto::error::ErrorCode;
use serde_json::{Map, Value, json};

use super::{key_parameter, parameter, path_parameters, refusal, tag, tus};

/// The operation. The schemas of its bodies are added to `schemas`.
pub(super) fn describe(spec: &OperationSpec, schemas: &mut Map<String, Value>) -> Value {
    let mut operation = Map::new();
    let mut set = |name: &str, value: Value| operation.insert(name.to_owned(), value);
    set("tags", json!([tag(spec.path)]));
    let (summary, details) = split_summary(spec.summary);
    set("summary", summary.into());
    set("parameters", parameters(spec).into());
    set("responses", responses(spec, schemas));

    if let Some(content) = spec.request.describe(schemas) {
        let body = match spec.request {
            Content::Bytes(_) => json!({ "content": content }),
            _ => json!({ "required": true, "content": content }),
        };
        set("requestBody", body);
    }
    if !spec.right.needs_token {
        set("security", json!([{}, { "bearer": [] }]));
    }

    if spec.names.is_some() {
        set("x-open-to-applications", true.into());
    }
    let needs = needs(spec.right);
    let sentences: Vec<String> =
        [needs_sentence(&needs), errors_sentence(spec.errors)].into_iter().flatten().collect();
    let description = format!("{details}\n\n{}", sentences.join(" "));
    if !description.trim().is_empty() {
        set("description", description.trim().into());
    }
    if !needs.is_empty() {
        set("x-right", needs.into());
    }
    if !spec.errors.is_empty() {
        set("x-errors", spec.errors.iter().map(|code| error(*code)).collect());
    }

    tus::describe(spec, &mut operation);
    if let Some(amend) = spec.amendment {
        amend(spec, &mut operation);
    }
    operation.into()
}

/// The first sentence of a route's summary, which lists show, and the sentences after it.
fn split_summary(summary: &str) -> (&str, &str) {
    summary.find(". ").map_or((summary, ""), |period| summary.split_at(period + 1))
}

fn parameters(spec: &OperationSpec) -> Vec<Value> {
    let mut parameters = path_parameters(spec.path);
    let text = |name: &&str| parameter(name, "query", false, &json!({ "type": "string" }));
    parameters.extend(spec.query.iter().map(text));
    for (name, description) in spec.right.query {
        let mut described = text(name);
        if let Value::Object(fields) = &mut described {
            fields.insert("description".to_owned(), (*description).into());
        }
        parameters.push(described);
    }
    for (name, value) in spec.headers {
        let schema = json!({ "type": "string", "enum": [value] });
        parameters.push(parameter(name, "header", true, &schema));
    }
    if spec.is_idempotent_by_key {
        parameters.push(key_parameter());
    }
    parameters
}

fn responses(spec: &OperationSpec, schemas: &mut Map<String, Value>) -> Value {
    let mut done = match spec.response.describe(schemas) {
        Some(content) => json!({ "description": "Done.", "content": content }),
        None => json!({ "description": "Done." }),
    };

    // The answer's schema names its type in generated clients, so `erasure` is added beside it.
    if spec.query.contains(&"erase")
        && let Some(Value::Object(schema)) = done.pointer_mut("/content/application~1json/schema")
    {
        let deletion = json!([{ "$ref": "#/components/schemas/AccountDeletion" }]);
        schema.insert("allOf".to_owned(), deletion);
    }

    // A generated Python client fails on text that is declared as a file.
    if let Some(Value::Object(schema)) = done.pointer_mut("/content/text~1plain/schema") {
        schema.remove("format");
    }

    match spec.response {
        // Some answer 202 while they work on, which a client must not read as the default.
        _ if spec.creates => json!({ "201": done, "2XX": done, "default": refusal() }),
        Content::None | Content::Bytes(_) => json!({ "2XX": done, "default": refusal() }),
        Content::Message(_) | Content::Json(_) => json!({ "200": done, "default": refusal() }),
    }
}

/// All that a caller needs.
fn needs(right: RightSpec) -> Vec<&'static str> {
    [right.before_handler, right.in_handler].into_iter().flatten().collect()
}

fn needs_sentence(needs: &[&str]) -> Option<String> {
    (!needs.is_empty()).then(|| format!("Needs {}.", needs.join(", and ")))
}

fn errors_sentence(codes: &[ErrorCode]) -> Option<String> {
    let names: Vec<&str> = codes.iter().map(|code| code.name()).collect();
    (!names.is_empty()).then(|| format!("Its errors include {}.", names.join(", ")))
}

fn error(code: ErrorCode) -> Value {
    json!({ "code": code.number(), "name": code.name() })
}
