//! What a notification says after its preview level is applied and its texts are cut.

use serde::Serialize;
use unicode_segmentation::UnicodeSegmentation as _;

use crate::providers::{Alert, CLOSED_MAX, Call, Event, Notification, Preview};

/// Longest name in a notification, in bytes.
const NAME_BYTES_MAX: usize = 100;
/// Longest URL of a picture, in bytes. A longer one is left out.
const AVATAR_BYTES_MAX: usize = 400;

/// How much is sent.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Size {
    /// More text than a lock screen shows.
    Whole,
    /// One line of text, and no picture.
    Short,
    /// No text, and no community's name: for a service that refused more.
    Bare,
}

/// A notification in words, and as data for the app.
pub(crate) struct Content<'a> {
    /// Empty if nothing is shown.
    pub(crate) title: String,
    pub(crate) body: String,
    pub(crate) data: Data<'a>,
}

/// The fields that apps get from every provider.
#[derive(Default, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct Data<'a> {
    action: &'static str,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) event: Option<Event>,
    collapse: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    badge: Option<u32>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    closed: &'a [String],
    #[serde(skip_serializing_if = "str::is_empty")]
    pub(crate) conversation: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    sequence: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    thread: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) count: Option<u32>,
    #[serde(skip_serializing_if = "str::is_empty")]
    sender: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub(crate) sender_name: String,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub(crate) avatar: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub(crate) group_name: String,
    #[serde(skip_serializing_if = "str::is_empty")]
    community: &'a str,
    #[serde(skip_serializing_if = "str::is_empty")]
    community_title: String,
    #[serde(skip_serializing_if = "str::is_empty")]
    pub(crate) text: String,
    #[serde(skip_serializing_if = "Option::is_none")]
    call: Option<&'a Call>,
}

impl Size {
    /// The payload that `build` makes at the largest size, from this one down, within `bytes_max`.
    pub(crate) fn fit(self, bytes_max: usize, build: impl Fn(Self) -> Vec<u8>) -> Vec<u8> {
        let payload = build(self);
        match self {
            Self::Whole if payload.len() > bytes_max => Self::Short.fit(bytes_max, build),
            Self::Short if payload.len() > bytes_max => build(Self::Bare),
            Self::Whole | Self::Short | Self::Bare => payload,
        }
    }

    const fn text_bytes_max(self) -> usize {
        match self {
            Self::Whole => 600,
            Self::Short => 120,
            Self::Bare => 0,
        }
    }
}

impl<'a> Content<'a> {
    pub(crate) fn new(push: &'a Notification, size: Size) -> Self {
        let mut data = Data {
            action: push.action.name(),
            collapse: &push.collapse,
            badge: push.badge,
            closed: push.closed.get(..CLOSED_MAX).unwrap_or(&push.closed),
            ..Data::default()
        };
        let Some(alert) = push.action.alert() else {
            return Self { title: String::new(), body: String::new(), data };
        };
        data.reveal(alert, push.preview, size);
        Self { title: data.title(), body: data.body(), data }
    }
}

impl<'a> Data<'a> {
    fn reveal(&mut self, alert: &'a Alert, preview: Preview, size: Size) {
        self.event = Some(if preview == Preview::Full { alert.event } else { vague(alert.event) });
        self.count = Some(alert.count).filter(|count| *count > 0);
        self.call = alert.call.as_ref();
        if preview >= Preview::Sender {
            let name =
                if alert.sender_name.is_empty() { &alert.sender } else { &alert.sender_name };
            self.conversation = &alert.conversation;
            self.sequence = Some(alert.sequence).filter(|sequence| *sequence > 0);
            self.thread = alert.thread;
            self.sender = &alert.sender;
            self.sender_name = cut(name, NAME_BYTES_MAX);
            self.group_name = cut(&alert.group_name, NAME_BYTES_MAX);
            self.community = &alert.community;
            if size != Size::Bare {
                self.community_title = cut(&alert.community_title, NAME_BYTES_MAX);
            }
            if size == Size::Whole && alert.avatar.len() <= AVATAR_BYTES_MAX {
                self.avatar = &alert.avatar;
            }
        }
        if preview == Preview::Full && alert.event != Event::Recalled {
            self.text = cut(&alert.text, size.text_bytes_max());
        }
    }

    fn title(&self) -> String {
        if !self.community_title.is_empty() {
            return format!("{} · {}", self.group_name, self.community_title);
        }
        let name = [&self.group_name, &self.sender_name].into_iter().find(|name| !name.is_empty());
        let untitled = if self.event == Some(Event::StreamStarted) { "Live" } else { "Messages" };
        name.map_or_else(|| untitled.to_owned(), Clone::clone)
    }

    fn body(&self) -> String {
        let (event, count) = (self.event.unwrap_or_default(), self.count.unwrap_or(1));
        let says = match (event, self.text.as_str()) {
            (Event::Message | Event::Summary, "") if count > 1 => {
                return format!("{count} new messages");
            }
            (_, "") => phrase(event).to_owned(),
            (Event::Message | Event::Mention | Event::Summary | Event::Test, text) => text.into(),
            (_, text) => format!("{}: {text}", phrase(event)),
        };
        let is_in_group = !self.group_name.is_empty() && !self.sender_name.is_empty();
        let says = if is_in_group { format!("{}: {says}", self.sender_name) } else { says };
        if count > 1 { format!("{says} (+{} more)", count - 1) } else { says }
    }
}

/// The event without the kind of a message's content.
const fn vague(event: Event) -> Event {
    match event {
        Event::Image | Event::Voice | Event::Video | Event::File | Event::Location => {
            Event::Message
        }
        other => other,
    }
}

const fn phrase(event: Event) -> &'static str {
    match event {
        Event::Message | Event::Summary => "New message",
        Event::Mention => "Mentioned you",
        Event::Image => "Picture",
        Event::Voice => "Voice message",
        Event::Video => "Video",
        Event::File => "File",
        Event::Location => "Location",
        Event::Recalled => "Message recalled",
        Event::FriendRequest => "Friend request",
        Event::Invitation => "Invitation to a group",
        Event::Call => "Incoming call",
        Event::MissedCall => "Missed call",
        Event::Test => "Test notification",
        Event::StreamStarted => "The stream has begun.",
    }
}

/// One line of at most `bytes_max` bytes, with an ellipsis if something is missing. It ends
/// between grapheme clusters, so that no flag, joined emoji or accented letter loses a part.
fn cut(text: &str, bytes_max: usize) -> String {
    let text = text.trim();
    let line = |text: &str| text.replace(char::is_control, " ");
    if text.len() <= bytes_max {
        return line(text);
    }

    let starts = text.grapheme_indices(true).map(|(start, _)| start);
    let end = starts.take_while(|start| start + '…'.len_utf8() <= bytes_max).last();
    end.and_then(|end| text.get(..end)).map(|start| line(start) + "…").unwrap_or_default()
}
