//! Thread types. A thread is a message, its root, with the replies that name it in their options.

use proto::{
    im::id::{ConversationId, Sequence, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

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

/// A place in a list of threads, which descends by their newest replies.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct ThreadListCursor {
    /// When the reply was committed.
    pub last_at: LogTime,
    pub conversation: ConversationId,
    /// Its sequence number.
    pub last_seq: Sequence,
}
