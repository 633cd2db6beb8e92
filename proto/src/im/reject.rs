//! Refusals of chat commands and queries. A refusal is a value in the log's result and changes
//! nothing.

use core::{fmt, time::Duration};

use serde::{Deserialize, Serialize};
use thiserror::Error;

use super::id::{GroupId, Sequence, UserId};
use crate::{
    error::{ErrorCode, NodeError},
    time::LogTime,
};

/// What was too long, too large or too many.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum Part {
    /// A name, remark, label or key.
    Name,
    /// An address of a file or image.
    Url,
    /// Words about something.
    About,
    /// A custom field.
    Custom,
    /// A credential hash.
    Credential,
    /// The words of a request.
    Request,
    /// A draft.
    Draft,
    /// A message's content.
    Content,
    /// A message's data beside its content.
    Data,
    /// A reaction.
    Reaction,
    /// An attribute or counter.
    Attribute,
    /// A list in a command.
    List,
    /// A page.
    Page,
    /// The life of a message.
    Ttl,
    /// The interval of a slow mode.
    SlowMode,
}

impl Part {
    /// A human-readable name.
    const fn words(self) -> &'static str {
        match self {
            Self::Name => "a name, remark or label",
            Self::Url => "an address",
            Self::About => "a description",
            Self::Custom => "a custom field",
            Self::Credential => "a credential",
            Self::Request => "the request message",
            Self::Draft => "the draft",
            Self::Content => "the content",
            Self::Data => "the data beside the content",
            Self::Reaction => "the reaction",
            Self::Attribute => "an attribute or counter",
            Self::List => "a list",
            Self::Page => "the page",
            Self::Ttl => "a message's TTL",
            Self::SlowMode => "the slow mode",
        }
    }
}

/// The message for a refused length.
struct LengthError(Part, usize, usize);

impl fmt::Display for LengthError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self(part, length, limit) = self;
        let unit = match part {
            Part::List | Part::Page => "items",
            Part::Ttl | Part::SlowMode => "seconds",
            _ => "bytes",
        };
        match length {
            0 => write!(f, "{} is empty", part.words()),
            _ => write!(f, "{} has {length} {unit}, the limit is {limit}", part.words()),
        }
    }
}

/// The kind of item whose limit was reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub enum LimitKind {
    /// Friends of an account.
    Friends,
    /// Requests that wait.
    Requests,
    /// Blocked accounts.
    Blocks,
    /// Followed accounts.
    Follows,
    /// Friend groups.
    FriendGroups,
    /// Conversations of an account.
    Conversations,
    /// Groups of an account.
    Groups,
    /// Pinned conversations.
    PinnedConversations,
    /// Folders of a conversation.
    Folders,
    /// Members of a group.
    Members,
    /// Administrators of a group.
    Admins,
    /// Custom fields.
    Fields,
    /// Attributes or counters.
    Attributes,
    /// Pinned messages.
    Pins,
    /// Reactions on a message.
    Reactions,
    /// Edits of a message.
    Edits,
    /// Mentioned users.
    Mentions,
    /// Live chats.
    LiveRooms,
    /// Users who are restricted in a live chat.
    LiveMutesAndBans,
    /// Scheduled messages of an account.
    Scheduled,
    /// Channels of a community.
    Channels,
    /// Files of a text.
    Attachments,
}

impl LimitKind {
    /// A human-readable name.
    const fn words(self) -> &'static str {
        match self {
            Self::Friends => "friends",
            Self::Requests => "pending requests",
            Self::Blocks => "blocked accounts",
            Self::Follows => "followed accounts",
            Self::FriendGroups => "friend groups",
            Self::Conversations => "conversations",
            Self::Groups => "groups",
            Self::PinnedConversations => "pinned conversations",
            Self::Folders => "folders",
            Self::Members => "members",
            Self::Admins => "admins",
            Self::Fields => "custom fields",
            Self::Attributes => "attributes or counters",
            Self::Pins => "pinned messages",
            Self::Reactions => "reactions",
            Self::Edits => "edits",
            Self::Mentions => "mentions",
            Self::LiveRooms => "live chats",
            Self::LiveMutesAndBans => "muted or banned users",
            Self::Scheduled => "scheduled messages",
            Self::Channels => "channels",
            Self::Attachments => "attachments",
        }
    }
}

/// A refusal, with what explains it. Scheduled messages store theirs, so variants are append-only,
/// here and in the types of its fields.
#[derive(Clone, Debug, PartialEq, Eq, Error, Serialize, Deserialize)]
pub enum Reject {
    /// There is no such account, or no longer.
    #[error("account does not exist: {user}")]
    AccountNotFound {
        /// The id asked for.
        user: UserId,
    },
    /// There is an account of that id, or there was one.
    #[error("account id is taken: {user}; that of a deleted account is not given again")]
    AccountExists {
        /// The id asked for.
        user: UserId,
    },
    /// The account is switched off.
    #[error("account is disabled: {user}")]
    AccountDisabled { user: UserId },
    /// The login has ended, or its tokens are void.
    #[error("the session has ended")]
    SessionEnded,
    /// The refresh token is not the device's.
    #[error("the refresh token is not valid")]
    RefreshInvalid,
    /// No acting user: the back end must name one.
    #[error("the action needs an acting user")]
    ActorMissing,
    /// The role, or being who one is, does not allow this.
    #[error("not permitted: the role or the account does not allow this")]
    NotPermitted,
    /// It cannot be done with oneself.
    #[error("not possible with oneself")]
    Oneself,
    /// They are not friends.
    #[error("not a friend: {user}")]
    NotFriends { user: UserId },
    /// No such request waits, or no longer.
    #[error("there is no such request")]
    RequestNotFound,
    /// The account takes no requests, messages or invitations from this one.
    #[error("{user} does not accept this")]
    ContactRefused { user: UserId },
    /// One of them blocked the other.
    #[error("blocked")]
    Blocked,
    /// There is no friend group of that number.
    #[error("there is no such friend group")]
    FriendGroupNotFound,
    /// There is no such group, or no longer.
    #[error("group does not exist: {group}")]
    GroupNotFound {
        /// The id asked for.
        group: GroupId,
    },
    /// There is a group of that id, or there was one.
    #[error("group id is taken: {group}; that of a dismissed group is not given again")]
    GroupExists {
        /// The id asked for.
        group: GroupId,
    },
    /// The account is not a member.
    #[error("{user} is not a member")]
    NotMember { user: UserId },
    /// The account is a member already.
    #[error("{user} is a member")]
    AlreadyMember { user: UserId },
    /// The group does not allow this method of joining.
    #[error("the group does not allow this join method")]
    JoinClosed,
    /// The account is banned from the group.
    #[error("{user} is banned")]
    Banned {
        user: UserId,
        /// Until when; `None`: for ever.
        until: Option<LogTime>,
    },
    /// The member or the whole group is muted.
    #[error("muted until {}", end_of_mute(*until))]
    Muted {
        /// Until when; `LogTime(u64::MAX)`: until it is lifted.
        until: LogTime,
    },
    /// The owner must give the group away first.
    #[error("the owner cannot leave")]
    OwnerStays,
    /// Groups of this kind do not have that.
    #[error("groups of this kind do not have this")]
    KindForbids,
    /// The attribute was changed concurrently.
    #[error("the attribute has version {version}")]
    AttributeChanged {
        /// The version it has; 0: it does not exist.
        version: u64,
    },
    /// A number became too large.
    #[error("the counter would overflow")]
    CounterOverflow,
    /// The client key was used for something else.
    #[error("the client key was used for something else")]
    KeyUsed,
    /// There is no such conversation for the account.
    #[error("there is no such conversation")]
    ConversationNotFound,
    /// There is no such message, or no longer, or not for the account.
    #[error("there is no message {seq}")]
    MessageNotFound {
        /// The sequence number asked for.
        seq: Sequence,
    },
    /// The message may no longer be changed by its sender.
    #[error("the time to change the message is over")]
    TooLate,
    /// A content that users do not send, or that cannot be edited.
    #[error("this content cannot be sent")]
    ContentInvalid,
    /// The group is too large for that.
    #[error("the group has more than {limit} members")]
    GroupTooLarge {
        /// How many it may have.
        limit: u32,
    },
    /// Something has the wrong length.
    #[error("{}", LengthError(*.part, *.bytes, *.limit))]
    Length {
        /// The field.
        part: Part,
        /// Its length in bytes or items.
        bytes: usize,
        /// The largest allowed.
        limit: usize,
    },
    /// There are too many of something.
    #[error("too many {}: the limit is {limit}", what.words())]
    TooMany {
        /// The kind of item.
        what: LimitKind,
        /// How many there may be.
        limit: u32,
    },
    /// An imported message is older than the last one of its conversation.
    #[error("the conversation has a later message")]
    OutOfOrder,
    /// A reply was named as the root of a thread.
    #[error("thread: message {seq} is a reply; name the root of its thread, {root}")]
    NestedThread {
        /// The reply.
        seq: Sequence,
        /// The root of its thread.
        root: Sequence,
    },
    /// A message was scheduled too far ahead.
    #[error("at: a message can be scheduled at most a year ahead")]
    TooFarAhead,
    /// A scheduled message cannot be cancelled or replaced, because it has gone out.
    #[error("the scheduled message has been sent")]
    AlreadySent,
    /// A channel takes this from its community.
    #[error("a channel follows its community in this; do it in {community}")]
    FollowsCommunity { community: GroupId },
    /// A scheduled message fell due while its sender's application was shut out.
    #[error("the sender's application was suspended")]
    ApplicationSuspended,
    /// A user tried to rename or delete an account that a roster has listed.
    #[error("this account comes from a roster; ask the operator to rename or delete it")]
    AccountListed,
    /// The member's last message is more recent than the group's slow mode allows.
    #[error("the group is in slow mode: wait {} s before the next message", wait.as_millis().div_ceil(1_000))]
    SlowMode {
        /// How long it is until the member may write again.
        wait: Duration,
    },
}

fn end_of_mute(until: LogTime) -> impl fmt::Display {
    fmt::from_fn(move |out| match until.0 {
        u64::MAX => out.write_str("it is lifted"),
        millis => write!(out, "{millis}"),
    })
}

impl From<Reject> for NodeError {
    fn from(reject: Reject) -> Self {
        Self::new(reject.code(), reject)
    }
}

impl Reject {
    /// The stable code of this refusal.
    #[must_use]
    pub const fn code(&self) -> ErrorCode {
        match self {
            Self::AccountNotFound { .. } => ErrorCode::AccountNotFound,
            Self::AccountExists { .. } => ErrorCode::AccountExists,
            Self::AccountDisabled { .. } => ErrorCode::AccountDisabled,
            Self::SessionEnded => ErrorCode::SessionEnded,
            Self::RefreshInvalid => ErrorCode::RefreshInvalid,
            Self::ActorMissing => ErrorCode::ActorMissing,
            Self::NotPermitted | Self::AccountListed => ErrorCode::ChatNotPermitted,
            Self::Oneself => ErrorCode::Oneself,
            Self::NotFriends { .. } => ErrorCode::NotFriends,
            Self::RequestNotFound => ErrorCode::RequestNotFound,
            Self::ContactRefused { .. } => ErrorCode::ContactRefused,
            Self::Blocked => ErrorCode::Blocked,
            Self::FriendGroupNotFound => ErrorCode::FriendGroupNotFound,
            Self::GroupNotFound { .. } => ErrorCode::GroupNotFound,
            Self::GroupExists { .. } => ErrorCode::GroupExists,
            Self::NotMember { .. } => ErrorCode::NotMember,
            Self::AlreadyMember { .. } => ErrorCode::AlreadyMember,
            Self::JoinClosed => ErrorCode::JoinClosed,
            Self::Banned { .. } => ErrorCode::Banned,
            Self::Muted { .. } => ErrorCode::Muted,
            Self::SlowMode { .. } => ErrorCode::SlowMode,
            Self::OwnerStays => ErrorCode::OwnerStays,
            Self::KindForbids | Self::FollowsCommunity { .. } => ErrorCode::KindForbids,
            Self::AttributeChanged { .. } => ErrorCode::AttributeChanged,
            Self::CounterOverflow => ErrorCode::CounterOverflow,
            Self::KeyUsed => ErrorCode::KeyUsed,
            Self::ConversationNotFound => ErrorCode::ConversationNotFound,
            Self::MessageNotFound { .. } => ErrorCode::MessageNotFound,
            Self::TooLate => ErrorCode::TooLate,
            Self::ContentInvalid => ErrorCode::ContentInvalid,
            Self::GroupTooLarge { .. } => ErrorCode::GroupTooLarge,
            Self::Length { .. } => ErrorCode::FieldLength,
            Self::TooMany { .. } => ErrorCode::TooMany,
            Self::OutOfOrder => ErrorCode::OutOfOrder,
            Self::AlreadySent => ErrorCode::AlreadySent,
            Self::ApplicationSuspended => ErrorCode::ApplicationSuspended,
            Self::NestedThread { .. } | Self::TooFarAhead => ErrorCode::MalformedRequest,
        }
    }
}
