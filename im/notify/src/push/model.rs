//! The vocabulary that the planner, the holder's memory and the dispatcher share.

use std::time::Duration;

use proto::{
    im::{ConversationId, Sequence, UserId},
    time::LogTime,
};
use state_chat::{
    ThreadCursor,
    push::{Kind, Target, TargetId},
};

use crate::push::{address, unread::Badge};

/// Something to look at. Equal work that waits is merged.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum PushWork {
    /// New messages and invitations, for all members of a conversation.
    Round(ConversationId),
    /// The same for one member.
    Member(ConversationId, UserId),
    /// Messages that were held back because a group's notification had just been shown.
    Refresh(ConversationId),
    /// A message that was pushed is gone.
    Recall(ConversationId, Sequence),
    /// A user has read what was pushed.
    Withdrawal(ConversationId, UserId),
    /// A user has read what an earlier holder may have pushed. Its `since` is the takeover.
    InheritedWithdrawal(ConversationId, UserId),
    /// What members' devices show of a conversation may be out of date. It sorts after the work
    /// above, whose pushes mostly leave it nothing to do.
    Review(ConversationId),
    /// The same for one member.
    MemberReview(ConversationId, UserId),
    /// A mute of a user has ended, so the badge may have risen.
    MuteEnd(UserId),
    /// A friend request came or went.
    FriendRequest { user: UserId, asker: UserId },
    /// What came during a user's quiet hours.
    Summary(UserId),
    /// What a target has missed while its service failed.
    Retry(TargetId),
    /// Everything, because events were missed.
    Recovery,
}

/// Work, and the time from which on it looks at what happened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PushTask {
    pub(crate) work: PushWork,
    pub(crate) since: LogTime,
}

/// What a device shows at most one notification for.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub(crate) enum Topic {
    Conversation(ConversationId),
    FriendRequest(UserId),
    Summary,
}

/// What a push says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum PushSubject {
    Message(UnreadMessage),
    Invitation(ConversationId),
    /// Of this user.
    FriendRequest(UserId),
    /// Several of the above.
    Summary(Vec<Self>),
    Recall(ConversationId, Sequence),
    /// Shows the same message again, with its present text and count.
    Update(UnreadMessage),
    /// Removes a notification that shows nothing later than this sequence.
    Withdrawal(Topic, Sequence),
    /// Corrects the badge.
    Badge,
}

/// The message that stands for a conversation's unread ones.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct UnreadMessage {
    pub(crate) conversation: ConversationId,
    pub(crate) seq: Sequence,
    /// The root of its thread, if it is a reply.
    pub(crate) thread: Option<Sequence>,
    /// How often it was edited.
    pub(crate) edits: u16,
    /// The user's cursor.
    pub(crate) read: Sequence,
    pub(crate) class: Class,
    /// Its sender gave it low priority.
    pub(crate) is_silent: bool,
}

/// How a message concerns its recipient.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Class {
    /// It is private, or addresses all members.
    Direct,
    /// It mentions or answers the recipient.
    Mention,
    /// Any other of a group. Only the first unread one sounds.
    Group,
    /// As `Group`, but only for devices that show an earlier one.
    Refresh,
}

/// A push that the rows call for. The holder's memory and the device's socket may still prevent it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PushCandidate {
    pub(crate) id: TargetId,
    pub(crate) kind: Kind,
    /// See [`address::service`].
    pub(crate) service: String,
    pub(crate) subject: PushSubject,
    /// That of its task.
    pub(crate) since: LogTime,
}

/// What a device should show according to the rows. The holder compares it with what was sent.
#[derive(Clone, Debug)]
pub(crate) struct Review {
    /// The push that corrects only the badge.
    pub(crate) candidate: PushCandidate,
    pub(crate) badge: Badge,
    /// Whether a higher badge is pushed too. Otherwise it waits for the push of its messages.
    pub(crate) may_raise: bool,
    /// `None` if only the badge is reviewed.
    pub(crate) conversation: Option<ReadState>,
}

/// What a user has left to read in a conversation.
#[derive(Clone, Debug)]
pub(crate) struct ReadState {
    pub(crate) id: ConversationId,
    /// Messages up to here are read, trimmed or hidden with the conversation. `None` if the user
    /// is not in it.
    pub(crate) done_up_to: Option<Sequence>,
    /// Messages up to here are trimmed, cleared or hidden. Unlike reading, that covers replies
    /// too.
    pub(crate) gone_up_to: Sequence,
    /// The user's cursors in its threads, by root.
    pub(crate) threads: Vec<(Sequence, ThreadCursor)>,
    pub(crate) unread: u64,
}

impl PushCandidate {
    pub(crate) fn new(target: &Target, subject: PushSubject, since: LogTime) -> Self {
        let (kind, service) = (target.address.kind(), address::service(&target.address));
        Self { id: target.id.clone(), kind, service, subject, since }
    }
}

impl PushSubject {
    /// The notification that it shows, replaces or removes, and the sequence it is about, or 0.
    pub(crate) fn topic(&self) -> (Topic, Sequence) {
        match self {
            Self::Message(UnreadMessage { conversation, seq, .. })
            | Self::Update(UnreadMessage { conversation, seq, .. })
            | Self::Recall(conversation, seq) => (Topic::Conversation(conversation.clone()), *seq),
            Self::Invitation(group) => (Topic::Conversation(group.clone()), Sequence(0)),
            Self::FriendRequest(asker) => (Topic::FriendRequest(asker.clone()), Sequence(0)),
            Self::Summary(_) | Self::Badge => (Topic::Summary, Sequence(0)),
            Self::Withdrawal(topic, read) => (topic.clone(), *read),
        }
    }

    /// Whether it tells of something new. Only that is retried.
    pub(crate) const fn is_news(&self) -> bool {
        !matches!(self, Self::Recall(..) | Self::Update(_) | Self::Withdrawal(..) | Self::Badge)
    }

    /// Its name for operators.
    pub(crate) const fn name(&self) -> &'static str {
        match self {
            Self::Message(UnreadMessage { class: Class::Mention, .. }) => "mention",
            Self::Message(_) => "message",
            Self::Invitation(_) => "invitation",
            Self::FriendRequest(_) => "friend_request",
            Self::Summary(_) => "summary",
            Self::Recall(..) => "recalled",
            Self::Update(_) => "update",
            Self::Withdrawal(..) => "withdrawal",
            Self::Badge => "badge",
        }
    }
}

/// The time that is `by` before `time`.
pub(crate) fn earlier(time: LogTime, by: Duration) -> LogTime {
    LogTime(time.0.saturating_sub((LogTime(0) + by).0))
}
