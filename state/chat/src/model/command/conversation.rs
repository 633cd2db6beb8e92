//! Conversation and message commands.

use alloc::{boxed::Box, collections::BTreeSet, string::String};

use proto::{
    im::{
        id::{ClientKey, ConversationId, Sequence, UserId},
        reject::Reject,
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::model::message::{Content, MessageOptions, RemovalReason};

/// A message to be sent. With an equal key again: answered as before.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Send {
    /// Where to. A private conversation opens with its first message.
    pub conversation: ConversationId,
    /// The client's key.
    pub key: ClientKey,
    /// What it holds.
    pub content: Content,
    /// How it travels.
    pub options: MessageOptions,
}

/// A message that waits for its time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ScheduledMessage {
    /// What will be sent.
    pub send: Send,
    pub at: LogTime,
    /// The back end scheduled it. This lets a sender write to a group without being a member.
    pub by_backend: bool,
    /// Why it was refused when its time came.
    pub failure: Option<Reject>,
}

/// An action on an existing message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum MessageAction {
    /// Takes its content away for all members: `Recalled` or `Deleted`. The sender for a while,
    /// administrators always.
    Withdraw { how: RemovalReason },
    /// Gives it another content. The sender, for a while. The content it has: nothing more happens.
    Edit {
        /// The new content.
        content: Box<Content>,
    },
    /// Adds or removes the acting user's reaction.
    React {
        reaction: String,
        /// Adds it, or removes it.
        on: bool,
    },
    /// Pins it, or no longer. Administrators; in private conversations and groups all members.
    Pin {
        /// Whether it is on.
        on: bool,
    },
    /// As `Edit`, and changes its options too.
    EditWithOptions {
        /// The new content.
        content: Box<Content>,
        /// The options that change.
        options: Box<OptionsChange>,
    },
}

/// The options of a message that an edit changes. Fields that are `None` stay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct OptionsChange {
    /// The mentioned users.
    pub mentions: Option<BTreeSet<UserId>>,
    /// Whether it mentions all members.
    pub mention_all: Option<bool>,
    /// The application's data.
    pub data: Option<String>,
}

impl OptionsChange {
    /// The options after the change.
    #[must_use]
    pub fn applied_to(&self, mut options: MessageOptions) -> MessageOptions {
        if let Some(users) = &self.mentions {
            options.mentions.users.clone_from(users);
        }
        if let Some(all) = self.mention_all {
            options.mentions.all = all;
        }
        if let Some(data) = &self.data {
            options.data.clone_from(data);
        }
        options
    }
}

/// An action on what the acting user keeps of a conversation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ConversationAction {
    /// Has read up to here.
    Read {
        /// The sequence number.
        seq: Sequence,
    },
    /// Has received up to here.
    Delivered {
        /// The sequence number.
        seq: Sequence,
    },
    /// Changes settings.
    Update(Box<SettingsChange>),
    /// Clears everything there is, for this user.
    Clear,
    /// Takes it off the list until something new comes, and clears it if asked to.
    Hide {
        /// Whether it is cleared too.
        clear: bool,
    },
    /// Deletes messages for this user, at most `PAGE_MAX`.
    HideMessages {
        /// The sequence numbers.
        seqs: BTreeSet<Sequence>,
    },
    /// Has read a thread up to here.
    ReadThread {
        /// The thread's root.
        root: Sequence,
        /// The sequence number.
        seq: Sequence,
    },
    /// Follows a thread, or no longer.
    FollowThread {
        /// The thread's root.
        root: Sequence,
        /// Whether it is on.
        on: bool,
    },
}

/// A change of a user's settings of a conversation. Fields that are `None` stay.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct SettingsChange {
    /// Stands on top of the list.
    pub pinned: Option<bool>,
    /// No push until then.
    pub muted_until: Option<LogTime>,
    pub marks: Option<u32>,
    /// What the user began to write.
    pub draft: Option<String>,
    /// The user's folders it is in.
    pub folders: Option<BTreeSet<String>>,
}
