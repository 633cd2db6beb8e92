//! Thread types. A thread is a message, its root, with the replies that name it in their options.

use alloc::boxed::Box;

use proto::{
    im::id::{ConversationId, Sequence, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::model::message::Message;

/// What every member sees of a thread that has replies.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ThreadSummary {
    /// How many replies it has. Recalled ones count; deleted and expired ones do not.
    pub replies: u32,
    /// The newest reply.
    pub last_seq: Sequence,
    /// When it was committed.
    pub last_at: LogTime,
    /// Who sent it.
    pub last_sender: UserId,
}

/// A thread as one user sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ThreadView {
    pub conversation: ConversationId,
    /// The sequence number of its root.
    pub root: Sequence,
    /// The root, if the user sees it.
    pub message: Option<Box<Message>>,
    /// `None` before the first reply.
    pub summary: Option<ThreadSummary>,
    /// The user has read the replies up to here.
    pub read: Sequence,
    /// How many replies of others the user has not read and still can.
    pub unread: u64,
    /// Whether the user follows it.
    pub following: bool,
    /// In a private conversation, the peer has read the replies up to here.
    pub peer_read: Sequence,
}

/// A place in a list of threads, which descends by their newest replies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadListCursor {
    /// When the reply was committed.
    pub last_at: LogTime,
    pub conversation: ConversationId,
    /// Its sequence number.
    pub last_seq: Sequence,
}
