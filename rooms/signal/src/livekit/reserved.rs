//! The names that pages trust, and that not every client may therefore use. Pure.

/// The name of the video track in which a host's page shows its room's whiteboard.
pub const BOARD_TRACK: &str = "stoa.board";
/// What the topics of the server's data messages begin with.
pub const SERVER_TOPIC_PREFIX: &str = "stoa.";
/// The events that the server announces. Other topics with its prefix are free: call pages and
/// other clients use some.
const SERVER_EVENTS: [&str; 8] = [
    "board",
    "door_changed",
    "meeting_changed",
    "note_pinned",
    "note_unpinned",
    "polls_changed",
    "private_message",
    "track_stopped",
];

/// Whether no client may send on a topic. Receivers cannot tell the server from a sender who is
/// hidden, or who has just left.
#[must_use]
pub fn is_server_topic(topic: &str) -> bool {
    let event = as_browsers_read(topic).strip_prefix(SERVER_TOPIC_PREFIX);
    event.is_some_and(|event| SERVER_EVENTS.contains(&event))
}

/// Whether the SDKs and their components show what is sent on a topic as chat.
pub(super) fn is_chat_topic(topic: &str) -> bool {
    ["lk.chat", "lk-chat-topic", "lk-chat-update-topic"].contains(&as_browsers_read(topic))
}

/// Whether only hosts may publish a track of this name. It is large in recordings, and has no tile
/// in which the call would notice a wrong picture.
pub(super) fn is_host_track(name: &str) -> bool {
    as_browsers_read(name) == BOARD_TRACK
}

/// Browsers drop a byte order mark when they decode a text.
fn as_browsers_read(text: &str) -> &str {
    text.trim_start_matches('\u{feff}')
}
