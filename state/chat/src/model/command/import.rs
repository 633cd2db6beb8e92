//! Import records from another system, with their original timestamps. Future timestamps are capped
//! at log time.

use alloc::{
    boxed::Box,
    collections::{BTreeMap, BTreeSet},
    string::String,
    vec::Vec,
};

use proto::{
    im::id::{ClientKey, GroupId, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use super::{NewChannel, NewGroup};
use crate::model::message::{Content, Edit, MessageOptions};

/// Two who were friends elsewhere.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct NewFriendship {
    pub user: UserId,
    /// The other.
    pub peer: UserId,
    /// What `user` calls `peer`.
    pub remark: String,
    /// What `peer` calls `user`.
    pub peer_remark: String,
    /// Where they met, as the application says.
    pub source: String,
    /// Since when; `LogTime(0)`: now.
    pub since: LogTime,
}

/// A group that was elsewhere. It is made with its owner and those of `new.members` who can be;
/// nothing is said in it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldGroup {
    pub group: GroupId,
    pub owner: UserId,
    pub new: NewGroup,
    /// Since when; `LogTime(0)`: now.
    pub created_at: LogTime,
}

/// A channel that was elsewhere. The owner of its community owns it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct OldChannel {
    pub channel: GroupId,
    pub new: NewChannel,
    /// Since when; `LogTime(0)`: now.
    pub created_at: LogTime,
}

/// A message that was sent elsewhere.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ImportedMessage {
    pub sender: UserId,
    /// Its key: known, the message is left as it is.
    pub key: ClientKey,
    /// When; not before the conversation's last message.
    pub at: LogTime,
    /// What it holds.
    pub content: Content,
    /// How it travelled. It never counts as unread and has no end.
    pub options: MessageOptions,
}

/// A row of a conversation's history.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum HistoryRow {
    /// A message, and what happened to it.
    Message(Box<ImportedMessage>, MessageExtras),
    /// A message that could not be read. Its place is kept, as for one that is refused.
    Unreadable {
        key: ClientKey,
        /// Its time, or if that is unknown the next message's.
        at: LogTime,
    },
}

impl HistoryRow {
    /// The message's key and time.
    #[must_use]
    pub fn key_and_time(&self) -> (ClientKey, LogTime) {
        match self {
            Self::Message(message, _) => (message.key, message.at),
            Self::Unreadable { key, at } => (*key, *at),
        }
    }

    /// How many earlier forms and users' reactions it has.
    #[must_use]
    pub fn extras_count(&self) -> usize {
        let Self::Message(_, extras) = self else { return 0 };
        extras.earlier_forms.len() + extras.reactions.values().map(BTreeSet::len).sum::<usize>()
    }
}

/// What happened to an imported message after it was sent.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct MessageExtras {
    /// What it held before each edit, the oldest first.
    pub earlier_forms: Vec<Edit>,
    /// Who gave each reaction.
    pub reactions: BTreeMap<String, BTreeSet<UserId>>,
    /// Whether it is pinned.
    pub pinned: bool,
}
