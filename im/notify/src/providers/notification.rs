//! What a device is told, whatever the provider.

use std::time::Duration;

use serde::{Deserialize, Serialize};

/// Most entries of [`Notification::closed`] that are sent.
pub const CLOSED_MAX: usize = 16;

/// One push to one device. Texts of any length are cut to what the provider takes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Notification {
    /// Names this push in the provider's records. The same for a repetition.
    pub id: [u8; 16],
    /// The recipient. Only the webhook carries it.
    pub user: String,
    /// The recipient's device. Only the webhook carries it.
    pub device: String,
    /// What the device does.
    pub action: Action,
    /// How much of an alert is revealed.
    pub preview: Preview,
    /// A notification replaces the one with the same id. At most 32 characters of base64url.
    pub collapse: String,
    /// How long the provider keeps it for a device that is away. Calls: 30 s at most.
    pub ttl: Duration,
    /// The number on the app's icon; 0 removes it, and `None` leaves it.
    pub badge: Option<u32>,
    /// Collapse ids of notifications that the device removes. The first [`CLOSED_MAX`] count.
    pub closed: Vec<String>,
}

/// What a device does with a push.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Action {
    /// Shows a notification, with sound.
    Alert(Alert),
    /// Shows or replaces one silently.
    Replace(Alert),
    /// Rings. On iOS by a VoIP push, if the target has a token for those.
    Ring(Alert),
    /// Removes the notifications `collapse` and `closed`, and sets the badge. On iOS it wakes the
    /// app, which Apple allows two or three times an hour. Browsers cannot do it.
    Withdraw,
    /// Only sets the badge, which iOS does without waking the app. Browsers cannot do it.
    Badge,
}

/// What a notification is about. Empty texts are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Alert {
    /// What happened.
    pub event: Event,
    /// The conversation's id as the recipient's client knows it, which a click opens.
    pub conversation: String,
    /// The newest message's sequence, or 0.
    pub sequence: u64,
    /// The root of its thread, if that message is a reply.
    pub thread: Option<u64>,
    /// How many unread messages it stands for.
    pub count: u32,
    /// The user id of who wrote, asks or calls.
    pub sender: String,
    /// That user's display name.
    pub sender_name: String,
    /// The URL of that user's picture.
    pub avatar: String,
    /// The group's name. Empty for a private conversation.
    pub group_name: String,
    /// The id of the community, if the group is a channel.
    pub community: String,
    /// That community's name.
    pub community_title: String,
    /// The message's text or caption, or a request's note.
    pub text: String,
    /// The call that rings, or has ended.
    pub call: Option<Call>,
}

/// A call. The app needs all of it to answer, so [`Preview`] does not apply.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Call {
    /// Names it, for example by its room.
    pub id: String,
    /// Whether it has video.
    pub video: bool,
    /// For the app; never cut, so at most about 1 kB.
    pub data: String,
}

/// What happened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "snake_case")]
pub enum Event {
    /// A text, or a message of a kind without a phrase of its own.
    #[default]
    Message,
    /// A message that mentions or answers the recipient.
    Mention,
    /// A picture.
    Image,
    /// A voice message.
    Voice,
    /// A video.
    Video,
    /// A document.
    File,
    /// A place.
    Location,
    /// The message that was shown has been recalled.
    Recalled,
    /// A friend request.
    FriendRequest,
    /// An invitation to a group.
    Invitation,
    /// A call.
    Call,
    /// A call that rang has ended. Sent as [`Action::Replace`], it stops the ringing.
    MissedCall,
    /// [`Alert::count`] messages came during quiet hours.
    Summary,
    /// An operator's test. It is sent even while an alarm holds other pushes back.
    Test,
    /// The live stream with the title [`Alert::group_name`] has begun. For browsers only.
    StreamStarted,
}

/// How much a notification reveals, in ascending order: the lower of two settings is their `min`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Preview {
    /// Only that something came. Apple and Google do not learn the conversation either.
    None,
    /// Who wrote, and where.
    Sender,
    /// The text too.
    #[default]
    Full,
}

impl Action {
    /// What is shown, if anything.
    #[must_use]
    pub const fn alert(&self) -> Option<&Alert> {
        match self {
            Self::Alert(alert) | Self::Replace(alert) | Self::Ring(alert) => Some(alert),
            Self::Withdraw | Self::Badge => None,
        }
    }

    /// Its name in payloads.
    #[must_use]
    pub const fn name(&self) -> &'static str {
        match self {
            Self::Alert(_) => "alert",
            Self::Replace(_) => "replace",
            Self::Ring(_) => "ring",
            Self::Withdraw => "withdraw",
            Self::Badge => "badge",
        }
    }
}

impl Notification {
    /// The time to live in seconds: at least 1, which Safari wants, and at most FCM's four weeks.
    pub(crate) fn ttl_secs(&self) -> u64 {
        let most = if matches!(self.action, Action::Ring(_)) { 30 } else { 28 * 86_400 };
        self.ttl.as_secs().clamp(1, most)
    }

    /// The collapse id, if every service takes it as one (RFC 8030, 5.4).
    pub(crate) fn topic(&self) -> Option<&str> {
        let is_base64url = |byte: u8| byte.is_ascii_alphanumeric() || b"-_".contains(&byte);
        let id = self.collapse.as_str();
        ((1..=32).contains(&id.len()) && id.bytes().all(is_base64url)).then_some(id)
    }

    pub(crate) fn is_test(&self) -> bool {
        self.action.alert().is_some_and(|alert| alert.event == Event::Test)
    }

    /// The id as a UUID.
    pub(crate) fn uuid(&self) -> String {
        let mut text = format!("{:032x}", u128::from_be_bytes(self.id));
        for at in [20, 16, 12, 8] {
            text.insert(at, '-');
        }
        text
    }
}
