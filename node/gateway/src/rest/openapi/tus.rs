//! The headers and bodies of tus 1.0.0, by which files and assets are uploaded.

use serde_json::{Map, Value, json};

use super::{OperationSpec, bytes_body, described, parameter};

const CHUNK_TYPE: &str = "application/offset+octet-stream";

/// Adds what tus prescribes for the method to the description of a route that speaks it.
pub(super) fn describe(route: &OperationSpec, operation: &mut Map<String, Value>) {
    if !route.headers.iter().any(|(name, _)| *name == "Tus-Resumable") {
        return;
    }

    let (sent, answered, has_chunk): (&[&str], &[&str], bool) = match route.method {
        "POST" if !route.path.ends_with('}') => (
            &["Upload-Length", "Upload-Defer-Length", "Upload-Metadata", "Upload-Checksum"],
            &["Location", "Upload-Offset"],
            true,
        ),
        "PATCH" => {
            (&["Upload-Offset", "Upload-Length", "Upload-Checksum"], &["Upload-Offset"], true)
        }
        "HEAD" => (&[], &["Upload-Offset", "Upload-Length"], false),
        _ => return,
    };

    if let Some(Value::Array(parameters)) = operation.get_mut("parameters") {
        parameters.extend(sent.iter().map(|name| {
            let (schema, text) = header(name);
            described(parameter(name, "header", false, &schema), text)
        }));
    }
    if has_chunk {
        operation.insert("requestBody".to_owned(), bytes_body(CHUNK_TYPE));
    }

    let success = operation.get_mut("responses").and_then(|responses| responses.get_mut("2XX"));
    if let Some(Value::Object(success)) = success {
        let headers = answered.iter().map(|name| {
            let (schema, text) = header(name);
            ((*name).to_owned(), json!({ "description": text, "schema": schema }))
        });
        success.insert("headers".to_owned(), Value::Object(headers.collect()));
    }
}

/// A header's schema and meaning.
fn header(name: &str) -> (Value, &'static str) {
    let bytes = json!({ "type": "integer", "format": "int64", "minimum": 0 });
    let text = json!({ "type": "string" });
    match name {
        "Upload-Length" => {
            (bytes, "The size of the whole file. A creation needs it, unless it is deferred.")
        }
        "Upload-Offset" => (bytes, "How many bytes the upload has. Each appended chunk needs it."),
        "Upload-Defer-Length" => {
            (json!({ "type": "integer", "enum": [1] }), "A later chunk brings Upload-Length.")
        }
        "Upload-Metadata" => {
            (text, "Pairs such as `filename YS50eHQ=`, with values in base64, separated by commas.")
        }
        "Upload-Checksum" => (text, "`sha1` or `sha256`, a space, and the body's hash in base64."),
        _ => (text, "The upload's address, whose last segment is its id."),
    }
}
