//! What a back end is asked about.

use im_core::wire::pb;
use proto::im::{LiveChatId, Profile, UserId};
use state_chat::model::{
    ChatAction, ChatCommand,
    command::{AccountAction, GroupAction, MessageAction, RelationAction},
};

use super::Caption;

/// A kind of request that a back end can review.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReviewKind {
    /// A message to a conversation.
    Message,
    /// New content for one.
    Edit,
    /// Creating or changing a group, inviting to it, or joining it.
    Group,
    /// A friend request, or the answer to one.
    Friend,
    /// A sign-up, or a change of a profile.
    Account,
    /// A complete upload.
    File,
    /// A final caption of a call.
    Caption,
    /// A message to a live chat.
    LiveMessage,
    /// The publisher of a live stream.
    Publish,
    /// A viewer of a live stream.
    Play,
}

impl ReviewKind {
    /// Every kind.
    pub const ALL: [Self; 10] = [
        Self::Message,
        Self::Edit,
        Self::Group,
        Self::Friend,
        Self::Account,
        Self::File,
        Self::Caption,
        Self::LiveMessage,
        Self::Publish,
        Self::Play,
    ];

    /// Its name in the configuration.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Message => "message",
            Self::Edit => "edit",
            Self::Group => "group",
            Self::Friend => "friend",
            Self::Account => "account",
            Self::File => "file",
            Self::Caption => "caption",
            Self::LiveMessage => "live_message",
            Self::Publish => "publish",
            Self::Play => "play",
        }
    }

    pub(crate) const fn of(action: &ChatAction) -> Option<Self> {
        use GroupAction::{
            Create, CreateChannel, CreateWithExtraRules, Invite, Join, JoinByLink, Update,
            UpdateMember,
        };
        use RelationAction::{Accept, Refuse, Request};
        Some(match action {
            ChatAction::Send(_) | ChatAction::Schedule { .. } => Self::Message,
            ChatAction::Message {
                action: MessageAction::Edit { .. } | MessageAction::EditWithOptions { .. },
                ..
            } => Self::Edit,
            ChatAction::Group {
                action:
                    Create(_)
                    | CreateWithExtraRules { .. }
                    | CreateChannel(_)
                    | Update(_)
                    | Invite { .. }
                    | Join { .. }
                    | JoinByLink { .. }
                    | UpdateMember { .. },
                ..
            } => Self::Group,
            ChatAction::Relation { action: Request { .. } | Accept { .. } | Refuse, .. } => {
                Self::Friend
            }
            ChatAction::Account {
                action: AccountAction::UpdateProfile(_) | AccountAction::UpdateProfileKeeping { .. },
                ..
            } => Self::Account,
            _ => return None,
        })
    }
}

/// A request under review.
#[derive(Debug)]
pub enum ReviewSubject<'a> {
    /// A chat command.
    Command(&'a mut ChatCommand),
    /// An account to be created.
    SignUp(&'a mut SignUp),
    /// A complete upload.
    Upload(&'a mut Upload),
    /// A final caption, which its receivers already have.
    Caption(&'a mut Caption),
    /// A message to a live chat.
    LiveMessage(&'a mut LiveMessage),
}

impl ReviewSubject<'_> {
    /// The name by which it belongs to an application; empty if it has none.
    #[must_use]
    pub fn name(&self) -> &str {
        match self {
            Self::Command(command) => {
                let mut first = None;
                command.action.visit_names(&mut |name| first = first.or(Some(name)));
                first.unwrap_or_default()
            }
            Self::SignUp(sign_up) => sign_up.user.as_str(),
            Self::Upload(upload) => upload.user.as_ref().map_or("", UserId::as_str),
            Self::Caption(caption) => &caption.room,
            Self::LiveMessage(message) => message.room.as_str(),
        }
    }

    /// Its kind; `None` for a command that is never reviewed.
    #[must_use]
    pub const fn kind(&self) -> Option<ReviewKind> {
        match self {
            Self::Command(command) => ReviewKind::of(&command.action),
            Self::SignUp(_) => Some(ReviewKind::Account),
            Self::Upload(_) => Some(ReviewKind::File),
            Self::Caption(_) => Some(ReviewKind::Caption),
            Self::LiveMessage(_) => Some(ReviewKind::LiveMessage),
        }
    }
}

/// An account to be created. `Debug` leaves out its phone number.
#[derive(Clone)]
pub struct SignUp {
    pub user: UserId,
    /// Its profile, which the back end may rewrite.
    pub profile: Profile,
    /// The verified number of a sign-up by code, in E.164.
    pub phone: Option<String>,
    /// Whether a back end creates it.
    pub by_backend: bool,
}

impl std::fmt::Debug for SignUp {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("SignUp").field("user", &self.user).finish_non_exhaustive()
    }
}

/// A complete upload.
#[derive(Clone, Debug, Default)]
pub struct Upload {
    /// The file's id.
    pub id: String,
    /// Its owner, unless a back end uploaded it for nobody.
    pub user: Option<UserId>,
    /// Whether a back end uploaded it.
    pub by_backend: bool,
    /// Its name, which the back end may rewrite.
    pub name: String,
    /// Its media type.
    pub mime: String,
    /// Its size.
    pub bytes: u64,
    /// Its SHA-256 in hexadecimal; empty if unknown.
    pub sha256: String,
    /// A link by which the back end can fetch it during the review; empty if there is none.
    pub url: String,
}

/// A member's message to a live chat.
#[derive(Clone, Debug)]
pub struct LiveMessage {
    pub room: LiveChatId,
    /// The message with its sender. The back end may rewrite its content.
    pub message: pb::LiveMessage,
}
