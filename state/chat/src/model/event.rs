//! Chat command output: the reply to the caller, and events for connected clients.
//!
//! Every node sees the events of every command, in log order. A node delivers `Message`,
//! `MessageChanged` and `Receipt` of a private conversation to the sockets of its two users, and of
//! a group to its members who are connected there: it learns a user's groups when the user connects
//! (`QueryKind::Memberships`) and keeps up with `Joined`, `Left` and `Dismissed`. `Changed` and
//! `SessionEnded` go to the sockets of the user they name.

use alloc::{boxed::Box, string::String, vec::Vec};

use proto::{
    im::{
        account::AccountState,
        id::{ClientKey, ConversationId, DeviceId, GroupId, Sequence, SessionId, UserId, UserSeq},
        live_chat::{LiveChatId, LiveChatLease},
        reject::Reject,
    },
    time::LogTime,
};
use serde::{Deserialize, Serialize};

use crate::model::{command::Send, conversation::Entity, message::Message};

/// What came of a command that was not refused.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CommandOutput {
    /// For the caller.
    pub reply: ChatReply,
    /// Events for the affected users, in order.
    pub events: Vec<ChatEvent>,
}

/// The answer to the caller.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChatReply {
    /// It is so.
    Done,
    /// The message was assigned a sequence number.
    Sent {
        /// The sequence number.
        seq: Sequence,
        /// When it was committed.
        at: LogTime,
        /// It had it already: the key was known.
        duplicate: bool,
    },
    /// What became of each account of an import, in order.
    Imported(Vec<ImportResult>),
    /// The device is logged in.
    LoggedIn {
        /// The login.
        session: SessionId,
        /// The epoch for its tokens.
        epoch: u32,
    },
    /// The refresh token was changed.
    Refreshed {
        /// The epoch for new tokens.
        epoch: u32,
    },
    /// The refresh token had been used before: it is presumed stolen, and the login was ended.
    Reused,
    /// What became of a request, to a friend or to a group.
    Request(RequestOutcome),
    /// The friend group's number.
    FriendGroup(u16),
    /// The result of adding or removing members.
    Members {
        /// How many could.
        done: u32,
        /// The users that failed, with reasons.
        failed: Vec<(UserId, Reject)>,
    },
    /// The attribute's new version; 0 when it was removed.
    Attribute { version: u64 },
    /// The counter's new value.
    Counter { value: i64 },
    /// The conversation's new revision.
    Revised { revision: u64 },
    /// Housekeeping: how many rows were touched.
    Expired {
        /// The row count.
        rows: u32,
    },
    /// The live chat's current lease, if any.
    Live(Option<LiveChatLease>),
}

/// What became of one row of an import. Variants are append-only.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ImportResult {
    /// It was made.
    Created,
    /// It existed and was left as it is.
    Exists,
    /// It was refused.
    Refused(Reject),
    /// The message was assigned a sequence number.
    Placed {
        /// The sequence number.
        seq: Sequence,
        /// It had it before.
        known: bool,
    },
    /// The group was created, but some members could not be added.
    Without {
        /// The users that failed, with reasons.
        failed: Vec<(UserId, Reject)>,
    },
    /// The group existed, and some members still could not be added.
    ExistsWithout {
        /// The users that failed, with reasons.
        failed: Vec<(UserId, Reject)>,
    },
    /// The message was refused, and its place in the conversation is kept for it.
    RefusedInPlace {
        /// The sequence number that it will have.
        seq: Sequence,
        /// The reason.
        reject: Reject,
    },
}

/// What became of a request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum RequestOutcome {
    /// It waits for an answer.
    Waits,
    /// They are friends, or the user is in.
    Accepted,
}

/// Why a login ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum SessionEnd {
    /// It logged out, or was logged out by its owner or an administrator.
    LoggedOut,
    /// Another login took its place.
    Replaced,
    /// All were ended.
    Revoked,
    /// An old refresh token of it was used: it is presumed stolen.
    Reused,
    /// The account was disabled.
    Disabled,
    /// The account was deleted.
    Deleted,
}

/// Which part of a group changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum GroupPart {
    /// Its profile, its rules, its owner, or whether all are muted.
    Info,
    /// A user's role, card, fields or mute. Coming and going is said by `Joined` and `Left`.
    Members,
    /// Bans.
    Bans,
    /// Pending join requests.
    Requests,
    /// Attributes.
    Attributes,
    /// Counters.
    Counters,
    /// Pinned messages.
    Pins,
}

/// What happened.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChatEvent {
    /// A message came. Its sender has read up to it, or up to its `sender_read`.
    Message { conversation: ConversationId, message: Box<Message> },
    /// An existing message was changed.
    MessageChanged {
        conversation: ConversationId,
        /// Its new whole.
        message: Box<Message>,
    },
    /// A user has read, or received, up to somewhere.
    Receipt {
        conversation: ConversationId,
        user: UserId,
        /// Has read up to here.
        read: Sequence,
        /// Has received up to here.
        delivered: Sequence,
    },
    /// A thing of a user has changed.
    Changed {
        user: UserId,
        /// The sequence number in its change log.
        user_seq: UserSeq,
        entity: Entity,
    },
    /// A login has ended: its sockets close.
    SessionEnded {
        user: UserId,
        /// On which device.
        device: DeviceId,
        /// The login.
        session: SessionId,
        reason: SessionEnd,
    },
    /// Tokens of earlier epochs are void, or the account's state changed: sockets of older tokens
    /// close.
    AccountChanged {
        user: UserId,
        /// The new state.
        state: AccountState,
        /// The new epoch.
        epoch: u32,
    },
    /// Members came into a group. Precedes any system message about it.
    Joined { group: GroupId, users: Vec<UserId> },
    /// Members are gone from a group. Follows any system message about it, so that they see it,
    /// too.
    Left {
        group: GroupId,
        users: Vec<UserId>,
        /// By whom they were removed; `None`: left, or the back end.
        by: Option<UserId>,
    },
    /// A group changed.
    GroupChanged {
        group: GroupId,
        /// Which part of it.
        part: GroupPart,
        /// Its new version.
        version: u64,
        /// Whom it concerns, if it is about one.
        user: Option<UserId>,
        /// Which attribute or counter, if it is about one.
        key: Option<String>,
    },
    /// A group was dismissed and has no members any more.
    Dismissed { group: GroupId },
    /// Messages before this one are gone.
    Trimmed {
        conversation: ConversationId,
        /// The first that is kept.
        first: Sequence,
    },
    /// The settings of the installation changed.
    Configured,
    /// A live chat's lease was acquired, by another node or the same one again: state of earlier
    /// epochs is void. With an unchanged epoch: its restrictions changed.
    LiveHeld {
        room: LiveChatId,
        /// The holder and its epoch.
        lease: LiveChatLease,
    },
    /// A live chat is over.
    LiveEnded {
        room: LiveChatId,
        /// What was its epoch.
        epoch: u64,
        /// It was closed explicitly; otherwise it was empty, or its lease expired.
        closed: bool,
    },
    /// A user's profile changed.
    ProfileChanged {
        user: UserId,
        /// The profile's new version.
        version: u64,
    },
    /// A message was scheduled, or replaced the one with its key.
    Scheduled {
        /// Its sender.
        user: UserId,
        /// The message.
        send: Box<Send>,
    },
    /// A scheduled message was removed. If it was sent, its `Message` precedes this.
    Unscheduled {
        /// Its sender.
        user: UserId,
        key: ClientKey,
    },
    /// A user's oldest cursor in a thread made room for a new one.
    ThreadCursorEvicted,
    /// A scheduled message was refused when its time came.
    ScheduleFailed {
        /// Its sender.
        user: UserId,
        key: ClientKey,
        /// Where it was to go.
        conversation: ConversationId,
        /// The reason.
        reject: Reject,
    },
    /// A user has read a thread up to somewhere.
    ThreadRead {
        conversation: ConversationId,
        user: UserId,
        /// The thread's root.
        root: Sequence,
        /// The user's cursor in the thread.
        thread_read: Sequence,
        /// The user's read cursor in the conversation, which has not moved.
        read: Sequence,
        /// The user's delivery cursor, which has not moved.
        delivered: Sequence,
    },
    /// A user's oldest request key made room for a new one before its time.
    RequestKeyEvicted,
    /// Messages were changed at once, as when all that a user wrote is removed. It stands for their
    /// `MessageChanged`, of which clients would get too many.
    MessagesChanged {
        conversation: ConversationId,
        /// Their new wholes.
        messages: Vec<Message>,
    },
}
