//! Values as the REST API writes them.

use im_core::wire::pb::{self, Json};
use proto::{store::View, time::LogTime};
use serde_json::{Value, json};
use state_chat::{
    model::{Content, Query, QueryKind, Response},
    to_wire,
};

/// Milliseconds since 1970, as a string.
pub(crate) fn time(at: LogTime) -> String {
    at.0.to_string()
}

/// A message of the schema.
pub(crate) fn wire(message: &impl Json) -> Value {
    let bytes = message.to_bytes().unwrap_or_default();
    serde_json::from_slice(&bytes).unwrap_or_default()
}

/// What a back end would be told, whatever has expired by now.
pub(crate) fn ask(rows: &dyn View, kind: QueryKind) -> Option<Response> {
    state_chat::query(rows, LogTime(0), &Query { viewer: None, kind }).ok()?.into_response()
}

/// The message that a response holds.
pub(crate) fn response(body: Option<Response>) -> Value {
    let Value::Object(frame) = wire(&pb::ServerFrame { body, ..pb::ServerFrame::default() }) else {
        return Value::Null;
    };
    frame.into_iter().next().map(|(_, body)| body).unwrap_or_default()
}

/// A content that the person has sent.
pub(crate) fn own_content(content: &Content) -> Value {
    let mut content = wire(&to_wire::content(content));
    leave_out_merged_items(&mut content);
    content
}

/// The items of a merged message are what others have written. Only their number stays.
pub(crate) fn leave_out_merged_items(content: &mut Value) {
    if let Some(Value::Object(merged)) = content.get_mut("merged")
        && let Some(Value::Array(items)) = merged.remove("items")
    {
        merged.insert("itemsLeftOut".into(), json!(items.len()));
    }
}

/// Adds fields to an object.
pub(crate) fn with_fields(mut object: Value, fields: Value) -> Value {
    if let (Value::Object(object), Value::Object(fields)) = (&mut object, fields) {
        object.extend(fields);
    }
    object
}
