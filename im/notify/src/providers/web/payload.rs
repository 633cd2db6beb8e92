//! The plaintext and headers of a Web Push message. The plaintext has the declarative form (W3C
//! Push API), which Safari shows without a service worker.

use serde_json::{Value, json};

use crate::providers::{
    Action, Alert, Event, Notification,
    content::{Content, Size},
};

/// Longest plaintext before padding. Firefox on Android takes bodies of 2 744 bytes.
pub(crate) const PLAINTEXT_BYTES_MAX: usize = 2_560;

pub(crate) fn plaintext(push: &Notification, page: &str, size: Size) -> Vec<u8> {
    size.fit(PLAINTEXT_BYTES_MAX, |size| message(push, page, size).to_string().into_bytes())
}

/// All headers but `Authorization` (RFC 8030, 5).
pub(crate) fn headers(push: &Notification) -> Vec<(&'static str, String)> {
    let is_urgent = matches!(push.action, Action::Alert(_) | Action::Ring(_));
    let mut headers = vec![
        ("content-type", "application/octet-stream".to_owned()),
        ("content-encoding", "aes128gcm".to_owned()),
        ("ttl", push.ttl_secs().to_string()),
        ("urgency", if is_urgent { "high" } else { "normal" }.to_owned()),
    ];
    headers.extend(push.topic().map(|topic| ("topic", topic.to_owned())));
    headers
}

fn message(push: &Notification, page: &str, size: Size) -> Value {
    let mut content = Content::new(push, size);
    let Some(alert) = push.action.alert() else {
        return json!({ "data": content.data });
    };
    // The service cannot read it, and a click needs it.
    content.data.conversation = &alert.conversation;
    let is_silent = matches!(push.action, Action::Replace(_));
    let mut message = json!({
        "web_push": 8030,
        "mutable": true,
        "notification": {
            "title": content.title,
            "body": content.body,
            "navigate": navigate(page, alert),
            "tag": push.collapse,
            "silent": is_silent,
            "renotify": !is_silent && !push.collapse.is_empty(),
            "requireInteraction": matches!(push.action, Action::Ring(_)),
            "data": content.data,
        },
    });
    // WebKit reads the badge inside the notification, the specification beside it.
    for place in ["/notification", ""] {
        if let (Some(badge), Some(Value::Object(fields))) = (push.badge, message.pointer_mut(place))
        {
            fields.insert("app_badge".to_owned(), badge.into());
        }
    }
    message
}

/// What a click opens: a stream's page as it is, or else the route of the messages page.
fn navigate(page: &str, Alert { event, conversation, .. }: &Alert) -> String {
    let page = if page.is_empty() { "/" } else { page };
    if *event == Event::StreamStarted {
        return page.to_owned();
    }

    let id: String = url::form_urlencoded::byte_serialize(conversation.as_bytes()).collect();
    let separator = if id.is_empty() { "" } else { "/" };
    format!("{page}#messages{separator}{}", id.replace('+', "%20"))
}
