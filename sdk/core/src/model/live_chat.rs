//! Live chats, which are not stored.

use super::{Content, Failure, Priority};
use crate::pb;

/// A live chat that the application shows.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LiveChat {
    /// Whether the user is in it.
    pub state: LiveChatState,
    /// The newest 200 messages, the oldest first.
    pub messages: Vec<LiveMessage>,
    /// The likes so far.
    pub likes: u64,
    /// How many sessions are in it.
    pub audience: u64,
    /// The message that a host or the back end has pinned. Its `offset` is 0.
    pub pinned: Option<LiveMessage>,
}

/// Whether the user is in a live chat.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum LiveChatState {
    /// Not yet, or not since the connection broke.
    #[default]
    Joining,
    /// The user is in it.
    Joined,
    /// It has ended for everybody.
    Ended,
    /// A moderator removed the user.
    Removed,
    /// The server does not let the user in.
    Refused {
        /// Its reason.
        failure: Failure,
    },
}

/// A message of a live chat.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LiveMessage {
    /// Its place, ascending.
    pub offset: u64,
    /// An account, or the identity of a guest.
    pub sender: String,
    /// The name of a guest.
    pub name: String,
    /// When it was sent.
    pub at: u64,
    /// What it holds.
    pub content: Content,
    /// How urgent it is.
    pub priority: Priority,
    /// Whether the sender has no account.
    pub guest: bool,
    /// Whether it is from the back end.
    pub system: bool,
    /// Whether the sender was a host of the call or the stream. Only the server sets it.
    pub host: bool,
}

impl From<pb::LiveMessage> for LiveMessage {
    fn from(message: pb::LiveMessage) -> Self {
        Self {
            priority: message.priority().into(),
            offset: message.offset,
            sender: message.sender,
            name: message.name,
            at: message.at,
            content: message.content.into(),
            guest: message.guest,
            system: message.system,
            host: message.host,
        }
    }
}
