//! The headers and body of a request to APNs.

use proto::time::LogTime;
use serde_json::{Map, Value, json};

use crate::providers::{
    Action, ApnsTarget, Notification,
    content::{Content, Size},
};

/// Longest body. VoIP pushes may have 5 120 bytes.
pub(crate) const BODY_BYTES_MAX: usize = 4_096;

/// What a push is made from.
#[derive(Clone, Copy)]
pub(crate) struct Payload<'a> {
    pub(crate) to: &'a ApnsTarget,
    pub(crate) push: &'a Notification,
    /// Whether it goes to PushKit.
    pub(crate) is_voip: bool,
    pub(crate) localize: bool,
}

impl Payload<'_> {
    pub(crate) fn device_token(&self) -> &str {
        if self.is_voip { &self.to.voip_token } else { &self.to.token }
    }

    /// All headers but `authorization`.
    pub(crate) fn headers(&self, now: LogTime) -> Vec<(&'static str, String)> {
        let suffix = if self.is_voip { ".voip" } else { "" };
        let mut headers = delivery_headers(self.push, self.is_voip, now);
        headers.push(("apns-topic", format!("{}{suffix}", self.to.topic)));
        headers.push(("apns-id", self.push.uuid()));
        headers
    }

    pub(crate) fn body(&self, size: Size) -> Vec<u8> {
        size.fit(BODY_BYTES_MAX, |size| {
            let content = Content::new(self.push, size);
            let aps =
                if self.is_voip { Map::new() } else { aps(self.push, &content, self.localize) };
            json!({ "aps": aps, "stoa": content.data }).to_string().into_bytes()
        })
    }
}

/// The headers that say how Apple delivers a push, also one that FCM passes on.
pub(crate) fn delivery_headers(
    push: &Notification,
    is_voip: bool,
    now: LogTime,
) -> Vec<(&'static str, String)> {
    let (push_type, priority) = match push.action {
        _ if is_voip => ("voip", "10"),
        Action::Alert(_) | Action::Ring(_) => ("alert", "10"),
        // A badge makes it an alert for Apple, and is set even if the app is not woken.
        Action::Withdraw if push.badge.is_none() => ("background", "5"),
        Action::Replace(_) | Action::Withdraw | Action::Badge => ("alert", "5"),
    };
    let mut headers = vec![
        ("apns-push-type", push_type.to_owned()),
        ("apns-priority", priority.to_owned()),
        ("apns-expiration", (now.as_secs() + push.ttl_secs()).to_string()),
    ];
    let topic = push.topic().filter(|_| push.action.alert().is_some());
    headers.extend(topic.map(|topic| ("apns-collapse-id", topic.to_owned())));
    headers
}

/// The dictionary from which iOS draws the notification and sets the badge.
pub(crate) fn aps(
    push: &Notification,
    content: &Content<'_>,
    localize: bool,
) -> Map<String, Value> {
    let shown = |level: &str| {
        vec![
            ("alert", alert(content, localize)),
            ("thread-id", push.collapse.as_str().into()),
            ("mutable-content", 1.into()),
            ("interruption-level", level.into()),
        ]
    };
    let sound = vec![("sound", "default".into())];
    let mut fields = match push.action {
        Action::Alert(_) => [shown("active"), sound].concat(),
        Action::Ring(_) => [shown("time-sensitive"), sound].concat(),
        Action::Replace(_) => shown("passive"),
        Action::Withdraw => vec![("content-available", 1.into())],
        Action::Badge => Vec::new(),
    };
    fields.extend(push.badge.map(|badge| ("badge", badge.into())));
    fields.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
}

fn alert(Content { title, body, data }: &Content<'_>, localize: bool) -> Value {
    if !localize {
        return json!({ "title": title, "body": body });
    }
    let event = json!(data.event).as_str().unwrap_or_default().to_ascii_uppercase();
    let key = format!("STOA_{event}{}", if data.text.is_empty() { "" } else { "_TEXT" });
    let arguments = [&data.sender_name, &data.text, &data.count.unwrap_or(1).to_string()];
    if data.sender_name.is_empty() && data.group_name.is_empty() {
        json!({ "loc-key": key, "loc-args": arguments })
    } else {
        json!({ "title": title, "loc-key": key, "loc-args": arguments })
    }
}
