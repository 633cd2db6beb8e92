//! The body of a request to the push webhook.

use proto::time::LogTime;
use serde_json::{Value, json};

use crate::providers::{
    Kind, Notification,
    content::{Content, Size},
};

/// One push of a batch.
pub(crate) fn entry(kind: Kind, token: &str, push: &Notification) -> Value {
    let Content { title, body, data } = Content::new(push, Size::Whole);
    json!({
        "id": push.uuid(),
        "kind": kind.name(),
        "token": token,
        "user": push.user,
        "device": push.device,
        "title": title,
        "body": body,
        "ttl": push.ttl_secs(),
        "data": data,
    })
}

/// A batch, in the envelope that receivers of other webhooks expect.
pub(crate) fn body(id: u64, entries: &[&Value], now: LogTime) -> Vec<u8> {
    let (id, created_at) = (format!("EV_{id:016x}"), now.as_secs().to_string());
    let event = json!({ "event": "push", "id": id, "createdAt": created_at, "pushes": entries });
    event.to_string().into_bytes()
}
