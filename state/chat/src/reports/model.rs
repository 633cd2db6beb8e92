//! Rows and commands of reports. Their encodings are stored.

use alloc::{boxed::Box, string::String, vec::Vec};

use proto::{
    im::{ConversationId, GroupId, Profile, Sequence, UserId},
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::{
    KeyedRequest,
    files::FileId,
    model::{Actor, Body},
};

/// A user's report of a message, or of another user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Report {
    /// Ascending from 1.
    pub id: u64,
    /// Who reports.
    pub reporter: UserId,
    /// What is wrong.
    pub reason: Reason,
    /// The reporter's own words; may be empty.
    pub comment: String,
    pub reported_at: LogTime,
    /// Who is reported, or sent the message.
    pub accused: UserId,
    /// What the reporter saw.
    pub subject: Subject,
    /// The files that it holds.
    pub files: Vec<FileId>,
}

/// The copy that a report keeps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Subject {
    /// A message.
    Message(Box<ReportedMessage>),
    /// A user's profile, as far as the reporter may see it.
    Profile(Box<Profile>),
}

/// A message as it was when it was reported.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ReportedMessage {
    pub conversation: ConversationId,
    /// Its place there.
    pub seq: Sequence,
    /// When it was sent.
    pub sent_at: LogTime,
    /// Its content, or how its sender had removed it by then.
    pub body: Body,
    /// The application's data beside the content.
    pub data: String,
    /// How many [earlier forms](super::earlier_forms) it had.
    pub edits: u16,
}

/// What a user says about a message.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Complaint {
    pub reporter: UserId,
    /// The message's conversation.
    pub conversation: ConversationId,
    /// The message.
    pub seq: Sequence,
    /// What is wrong with it.
    pub reason: Reason,
    /// The user's own words; may be empty.
    pub comment: String,
}

/// What a user says about another user.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct UserComplaint {
    pub reporter: UserId,
    /// The other one.
    pub accused: UserId,
    /// What is wrong.
    pub reason: Reason,
    /// The user's own words; may be empty.
    pub comment: String,
}

/// Why something is reported.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Reason {
    /// None of the others.
    Other,
    /// Advertising or fraud.
    Spam,
    /// Insults, threats or harassment.
    Abuse,
    /// Content that is against the law.
    Illegal,
}

/// Where a user's messages are removed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Scope {
    /// In the group of the reported message; for a channel, in its community.
    Group,
    /// In all conversations.
    Everywhere,
}

/// A change of the queue.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ReportCommand {
    /// Adds a report. The same user's report of the same content again changes nothing.
    Report(Complaint),
    /// Closes a report.
    Review {
        /// The report.
        id: u64,
        /// Also deletes the message for everyone, and closes its other reports.
        deletes_message: bool,
    },
    /// Removes reports that are older than [`KEPT_FOR`](super::KEPT_FOR).
    Expire,
    /// Adds a report of a user. The same user's report of the same profile again changes nothing.
    ReportUser(UserComplaint),
    /// Closes a report, begins to remove all that the accused has written, and closes the other
    /// reports of those messages.
    RemoveMessages {
        /// The report.
        id: u64,
        scope: Scope,
    },
    /// Another command, unless this request has succeeded before.
    Once(KeyedRequest, Box<Self>),
    /// The decision of a group's administrator about a report in that group's queue.
    ReviewInGroup {
        /// An administrator, the owner, or a back end.
        actor: Actor,
        group: GroupId,
        /// The report.
        id: u64,
        verdict: GroupVerdict,
    },
}

/// What a group's administrator decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum GroupVerdict {
    /// The message stays.
    Dismiss,
    /// The message is deleted for everyone.
    DeleteMessage,
    /// All that its sender has written in the group, or in its community, is removed.
    RemoveMessages,
}

impl Report {
    /// The message, unless it is a report of a user.
    #[must_use]
    pub const fn message(&self) -> Option<&ReportedMessage> {
        match &self.subject {
            Subject::Message(message) => Some(message),
            Subject::Profile(_) => None,
        }
    }
}

impl Reason {
    /// Its name in callbacks.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Other => "other",
            Self::Spam => "spam",
            Self::Abuse => "abuse",
            Self::Illegal => "illegal",
        }
    }
}
