//! Message types: content, delivery options, edits and removal.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};
use core::time::Duration;

use proto::{
    im::{
        Role,
        id::{ClientKey, Sequence, UserId},
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::model::{options_encoding::StoredOptions, thread::ThreadSummary};

/// A message in its place.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    /// Its sequence number in the conversation.
    pub seq: Sequence,
    /// When it was committed.
    pub at: LogTime,
    /// The sender; `None` for system messages.
    pub sender: Option<UserId>,
    /// The sender's key.
    pub key: ClientKey,
    /// What it holds, or what became of that.
    pub body: Body,
    /// How it travels.
    pub options: MessageOptions,
    /// How many messages of the conversation up to this one count as unread for those who have not
    /// read them.
    pub counted: u64,
    /// The conversation's revision at which the message was last changed; 0 for never.
    pub revision: u64,
    /// How often it was edited.
    pub edits: u16,
    /// When it was last edited.
    pub edited_at: Option<LogTime>,
    /// Reactions and how many gave each.
    pub reactions: BTreeMap<String, u32>,
    /// Whether it is pinned.
    pub pinned: bool,
    /// The thread that it is the root of. Not stored here: queries and events add it.
    #[serde(skip)]
    pub thread: Option<ThreadSummary>,
    /// Those of `reactions` that the viewer gave. Not stored here: queries add them.
    #[serde(skip)]
    pub own_reactions: Vec<String>,
    /// Its sender's read cursor, if sending did not move that up to the message. Not stored: only
    /// the event of a new message has it.
    #[serde(skip)]
    pub sender_read: Option<Sequence>,
}

/// What a message holds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Body {
    /// Its content.
    Content(Content),
    /// Nothing any more.
    Gone {
        how: RemovalReason,
        /// Who did it; `None`: the back end or time.
        by: Option<UserId>,
        at: LogTime,
    },
}

/// Why a message holds nothing any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RemovalReason {
    /// Recalled: users see that something was.
    Recalled,
    /// Deleted for all members: users see nothing.
    Deleted,
    /// Its time was over.
    Expired,
}

/// The content of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Content {
    /// Words.
    Text {
        /// The words.
        text: String,
    },
    /// An image.
    Image {
        file: File,
        /// Its size on the screen.
        preview: Preview,
    },
    /// A voice message.
    Voice {
        file: File,
        /// How long it is.
        duration_ms: u32,
    },
    /// A video.
    Video {
        file: File,
        /// Its size on the screen.
        preview: Preview,
        /// How long it is.
        duration_ms: u32,
    },
    /// Any file.
    File { file: File },
    /// A location.
    Location {
        /// Degrees north, in millionths.
        latitude_e6: i32,
        /// Degrees east, in millionths.
        longitude_e6: i32,
        /// What it is called.
        title: String,
    },
    /// Whatever the application means.
    Custom {
        /// Which kind, for those who look for one.
        kind: String,
        /// The application's bytes.
        data: Vec<u8>,
        /// What to show where it is not understood.
        summary: String,
    },
    /// Several messages as one.
    Merged {
        /// Above them.
        title: String,
        /// The messages, in order.
        items: Vec<MergedItem>,
    },
    /// Something happened in the group. Only the system sends these.
    Tip(SystemMessage),
    /// Words, which may be empty, with files.
    TextWithFiles {
        /// The words.
        text: String,
        /// Empty only in an edit, which then removes the message's files.
        attachments: Vec<Attachment>,
    },
}

impl Content {
    /// The words of a text, with or without files.
    #[must_use]
    pub const fn text(&self) -> Option<&String> {
        match self {
            Self::Text { text } | Self::TextWithFiles { text, .. } => Some(text),
            _ => None,
        }
    }

    /// The files that come with a text.
    #[must_use]
    pub const fn attachments(&self) -> &[Attachment] {
        match self {
            Self::TextWithFiles { attachments, .. } => attachments.as_slice(),
            _ => &[],
        }
    }

    /// This content in the place of another. A plain text takes over the other's attachments, so
    /// that programs that know only the words do not remove the files.
    #[must_use]
    pub fn replacing(self, before: &Self) -> Self {
        match (self, before) {
            (Self::Text { text }, Self::TextWithFiles { attachments, .. }) => {
                Self::TextWithFiles { text, attachments: attachments.clone() }
            }
            (new, _) => new,
        }
    }

    /// Every file that it shows, each with its preview if it is an image or a video.
    pub fn files(&self) -> impl Iterator<Item = (&File, Option<&Preview>)> {
        let single = match self {
            Self::Image { file, preview } | Self::Video { file, preview, .. } => {
                Some((file, Some(preview)))
            }
            Self::Voice { file, .. } | Self::File { file } => Some((file, None)),
            Self::Text { .. }
            | Self::TextWithFiles { .. }
            | Self::Location { .. }
            | Self::Custom { .. }
            | Self::Merged { .. }
            | Self::Tip(_) => None,
        };
        let attached = self.attachments().iter().map(|attachment| match attachment {
            Attachment::Image { file, preview } | Attachment::Video { file, preview, .. } => {
                (file, Some(preview))
            }
            Attachment::File { file } => (file, None),
        });
        single.into_iter().chain(attached)
    }
}

/// A file that comes with a text. Its fields are those of the [`Content`] of the same name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Attachment {
    /// An image.
    Image { file: File, preview: Preview },
    /// A video.
    Video { file: File, preview: Preview, duration_ms: u32 },
    /// Any file.
    File { file: File },
}

/// A file somewhere.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct File {
    /// Its address.
    pub url: String,
    pub name: String,
    /// Its media type.
    pub mime: String,
    /// Its size in bytes.
    pub bytes: u64,
    /// A hash of it, as the application makes one; may be empty.
    pub digest: String,
}

/// The preview of an image or video.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Preview {
    /// Width in pixels.
    pub width: u32,
    /// Height in pixels.
    pub height: u32,
    /// Address of a small version; may be empty.
    pub thumbnail: String,
}

/// A message within a merged one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct MergedItem {
    /// Who sent it, as shown.
    pub sender: String,
    pub at: LogTime,
    /// Its content as words.
    pub text: String,
}

/// What happened in a group.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum SystemMessage {
    /// It was made.
    Created {
        /// By whom; `None`: the back end.
        by: Option<UserId>,
    },
    /// Members came.
    Joined {
        /// The first few of the users.
        users: Vec<UserId>,
        /// How many in all.
        count: u32,
        /// The inviter, if any.
        by: Option<UserId>,
    },
    /// A member left.
    Left { user: UserId },
    /// Members were removed.
    Removed {
        /// The first few of the users.
        users: Vec<UserId>,
        /// How many in all.
        count: u32,
        /// By whom; `None`: the back end.
        by: Option<UserId>,
    },
    /// It has another owner.
    OwnerChanged {
        /// The new owner.
        to: UserId,
    },
    /// A member's role changed.
    RoleChanged {
        user: UserId,
        /// The new role.
        role: Role,
    },
    /// It has another name.
    Renamed {
        /// The new name.
        name: String,
        /// By whom; `None`: the back end.
        by: Option<UserId>,
    },
    /// It has another notice.
    NoticeChanged {
        /// By whom; `None`: the back end.
        by: Option<UserId>,
    },
    /// All members were muted or unmuted.
    MutedAll {
        /// Whether it is on.
        on: bool,
        /// By whom; `None`: the back end.
        by: Option<UserId>,
    },
}

/// How urgent a message is, where not all can be delivered.
#[derive(
    Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize,
)]
pub enum Priority {
    /// Dropped first.
    Low,
    /// As usual.
    #[default]
    Normal,
    /// Dropped last.
    High,
}

/// The users a message mentions.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mentions {
    /// All group members; needs permission.
    pub all: bool,
    pub users: BTreeSet<UserId>,
}

/// How a message travels.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "StoredOptions", into = "StoredOptions")]
pub struct MessageOptions {
    /// It does not count as unread.
    pub no_unread: bool,
    /// It is not pushed to those who are away.
    pub no_push: bool,
    /// It asks for a receipt.
    pub wants_receipt: bool,
    /// It expires this long after it was committed.
    pub ttl: Option<Duration>,
    /// The mentioned users.
    pub mentions: Mentions,
    /// How urgent it is.
    pub priority: Priority,
    /// The message it answers.
    pub reply_to: Option<Sequence>,
    /// The root of the thread that it is a reply in.
    pub thread: Option<Sequence>,
    /// The application's words beside the content.
    pub data: String,
}

/// An earlier form of a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Edit {
    /// What it held.
    pub content: Content,
    pub until: LogTime,
}

impl Message {
    /// What is left of it once its content is gone: its place, its sender, and what unread counts
    /// depend on. An option that is not named here goes.
    #[must_use]
    pub fn tombstone(&self, how: RemovalReason, by: Option<UserId>, at: LogTime) -> Self {
        Self {
            seq: self.seq,
            at: self.at,
            sender: self.sender.clone(),
            key: self.key,
            body: Body::Gone { how, by, at },
            options: MessageOptions {
                no_unread: self.options.no_unread,
                thread: self.options.thread,
                ..MessageOptions::default()
            },
            counted: self.counted,
            revision: self.revision,
            thread: self.thread.clone(),
            edits: 0,
            edited_at: None,
            reactions: BTreeMap::new(),
            pinned: false,
            own_reactions: Vec::new(),
            sender_read: None,
        }
    }

    /// Whether it can count as unread in its conversation: true for user messages outside threads
    /// that do not opt out, provided the conversation counts unread messages.
    #[must_use]
    pub const fn may_count(&self) -> bool {
        self.sender.is_some() && !self.options.no_unread && self.options.thread.is_none()
    }
}
