//! A method of the server API as the OpenAPI document lists it. Its messages are LiveKit's, whose
//! schema the document does not repeat.

use serde_json::{Map, Value, json};

use crate::endpoint::{Anonymous, Content, Endpoint, OperationSpec};

/// A method at its `path`, whose caller `needs` these grants.
#[must_use]
pub const fn method(
    path: &'static str,
    needs: &'static str,
    summary: &'static str,
) -> Endpoint<Anonymous> {
    let message = Content::json::<Map<String, Value>>();
    Endpoint::post(path, Anonymous::token_in_handler(needs), summary)
        .names_in_handler()
        .accepts(message)
        .returns(message)
        .amend(as_twirp)
}

fn as_twirp(_: &OperationSpec, operation: &mut Map<String, Value>) {
    if let Some(Value::Object(body)) = operation.get_mut("requestBody") {
        let text = "The method's request in LiveKit's protocol. It may also be \
                    application/protobuf; the response is written like the request.";
        body.insert("description".to_owned(), text.into());
    }

    let text = json!({ "type": "string" });
    let meta = json!({ "type": "object", "additionalProperties": text });
    let error =
        json!({ "type": "object", "properties": { "code": text, "msg": text, "meta": meta } });
    let refusal = json!({
        "description": "Refused, as a Twirp error. `meta` has the cause's number and name.",
        "content": { "application/json": { "schema": error } },
    });
    if let Some(Value::Object(responses)) = operation.get_mut("responses") {
        responses.insert("default".to_owned(), refusal);
    }
}
