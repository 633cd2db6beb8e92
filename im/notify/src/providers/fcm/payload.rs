//! The body of a request to FCM. For Android it is a data message, which the app draws:
//! notification messages are collapsed and throttled by the service. A token does not tell its
//! system, so every message also has the `apns` block, without which iOS draws nothing.

use std::collections::BTreeMap;

use proto::time::LogTime;
use serde_json::{Map, Value, json};

use crate::providers::{
    Notification, apns,
    content::{Content, Size},
};

/// Longest request. The service's limit of 4 096 bytes counts less: what reaches the device.
pub(crate) const BODY_BYTES_MAX: usize = 4_096;

/// `localize` is the setting of APNs.
pub(crate) fn body(
    token: &str,
    push: &Notification,
    size: Size,
    localize: bool,
    now: LogTime,
) -> Vec<u8> {
    // Android lowers the priority of apps whose urgent messages show nothing.
    let priority = if push.action.alert().is_some() { "HIGH" } else { "NORMAL" };
    let android = json!({ "priority": priority, "ttl": format!("{}s", push.ttl_secs()) });
    let headers = BTreeMap::from_iter(apns::payload::delivery_headers(push, false, now));

    size.fit(BODY_BYTES_MAX, |size| {
        let content = Content::new(push, size);
        let aps = apns::payload::aps(push, &content, localize);
        let message = json!({
            "token": token,
            "android": android,
            "apns": { "headers": headers, "payload": { "aps": aps } },
            "data": data(push, content),
        });
        json!({ "message": message }).to_string().into_bytes()
    })
}

/// All values are strings; those that are something else are written as JSON.
fn data(push: &Notification, Content { title, body, data }: Content<'_>) -> Map<String, Value> {
    let Value::Object(mut fields) = json!(data) else {
        return Map::new();
    };
    for value in fields.values_mut().filter(|value| !value.is_string()) {
        *value = value.to_string().into();
    }
    if push.action.alert().is_some() {
        // `expo-notifications` shows `message`, and replaces the notification with the same `tag`.
        let shown =
            [("title", &title), ("body", &body), ("message", &body), ("tag", &push.collapse)];
        fields.extend(shown.map(|(key, text)| (key.to_owned(), text.as_str().into())));
    }
    fields
}
