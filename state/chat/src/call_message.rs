//! The message with which a call in a conversation begins. It is known here because a full disk
//! must not refuse it.

use alloc::format;
use core::time::Duration;

use serde::{Deserialize, Serialize};

use crate::model::Content;

/// The kind of a call's message, whose content is custom.
pub const MESSAGE_KIND: &str = "stoa.call";

/// How a call ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Outcome {
    /// Nobody came.
    Missed,
    /// The other user of a private conversation declined it.
    Declined,
    /// It took place.
    Ended,
}

/// The content of a call's message. `end` is its outcome, and how long it was talked.
#[must_use]
pub fn message_content(is_video: bool, end: Option<(Outcome, Duration)>) -> Content {
    let (outcome, summary) = match end {
        None => ("", if is_video { "Video call" } else { "Call" }),
        Some((Outcome::Missed, _)) => ("missed", "Missed call"),
        Some((Outcome::Declined, _)) => ("declined", "Declined call"),
        Some((Outcome::Ended, _)) => ("ended", "Call ended"),
    };
    let ending = end.map(|(_, duration)| {
        format!(r#","outcome":"{outcome}","durationMs":{}"#, duration.as_millis())
    });
    let data = format!(r#"{{"video":{is_video}{}}}"#, ending.as_deref().unwrap_or(""));
    Content::Custom { kind: MESSAGE_KIND.into(), data: data.into_bytes(), summary: summary.into() }
}
