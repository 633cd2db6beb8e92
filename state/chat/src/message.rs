//! Sending a message: who may, which sequence number it gets, and what its sender has then read.
//!
//! A conversation's [`Head`] has the number of its last message (`head`), and a running total of
//! the messages that count as unread (`counted`). Each [`Member`] has a read cursor (`read`), and
//! that total at the cursor (`read_counted`). The unread count derives from the difference, so a
//! send need not write a row for each recipient. A reply in a thread takes its number from the same
//! sequence, but moves its sender's cursor in the thread, and not the one in the conversation.
//!
//! # Invariants
//! - Sequence numbers start at 1 and rise by one. A refused send takes none: [`Tx`] drops its
//!   writes.
//! - A sender's client key stores one message in a conversation. For at least a week, a repetition
//!   gets the first number and time, whatever its content.
//! - A send that says what its sender had seen ([`SendTiming`]) marks no later message of another
//!   user as read. The sender's own message may then lie after the cursor, and is taken off their
//!   unread count.
//!
//! # Example
//! Ada has read up to 7, and writes a message while offline. It arrives with "seen up to 7":
//!
//! ```text
//! stored meanwhile      her message   her cursor   unread for her
//! nothing               8             8            0
//! 8, a system message   9             9            0
//! 8, from Bob           9             7            1, which is Bob's
//! ```

use alloc::{boxed::Box, collections::BTreeMap, vec::Vec};

use proto::{
    im::{
        Account, ClientKey, ConversationId, GroupId, Reject, Role, Sequence, UserId,
        account::{AccountState, Allowed},
        id::Pair,
        reject::LimitKind,
    },
    level::Rule,
    store::View,
    time::LogTime,
};

use crate::{
    actor::VerifiedActor,
    check, content,
    conversation::counted_at,
    expiry::{self, ExpiryTask},
    guard::last_seen,
    idempotency::{self, CompletedRequest},
    key,
    model::{
        Body, ChatEvent, ChatReply, Content, GroupKind, Head, Member, Message, MessageOptions,
        UserConversation,
        command::{Seen, Send},
        conversation::Entity,
        limit::CONVERSATIONS_MAX,
        message::SystemMessage,
    },
    mute::{is_banned, muted_until},
    own_unread::OwnUnread,
    slow_mode,
    thread::{OpenThread, is_counted},
    tx::{self, Tx},
};

/// The most unseen messages that a send examines to move its sender's cursor past them. It bounds
/// the rows that a send reads.
const UNSEEN_SCAN_MAX: u64 = 16;

/// When a message was written, which decides how far sending it moves its sender's read cursor.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum SendTiming {
    /// The request does not say what its sender had seen, or the feature level lacks
    /// [`Rule::RequestGuards`]. Sending then marks everything as read.
    Now,
    /// The sender had seen the messages in `seen`. Those stored after `as_of` do not count, since a
    /// restore from a backup gives known numbers to other messages.
    Seen { seen: Seen, as_of: Option<LogTime> },
    /// The server sends the message at a time that its sender chose, so the cursor stays.
    Scheduled,
}

/// Appends a user's message to the conversation.
pub(crate) fn send(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    send: &Send,
    timing: SendTiming,
) -> Result<ChatReply, Reject> {
    let user = actor.user()?;
    let conversation = &send.conversation;

    // Before any check: a repetition gets its first answer even if the sender is muted by now.
    match idempotency::find(tx, conversation, user, send.key) {
        None => {}
        Some(CompletedRequest::Sent { seq, at }) => {
            return Ok(ChatReply::Sent { seq, at, duplicate: true });
        }
        // The key was used for another kind of request.
        Some(CompletedRequest::Counted { .. }) => return Err(Reject::KeyUsed),
    }

    content::check(&send.content)?;
    content::check_options(&send.options)?;
    let (mut head, member) = match conversation {
        ConversationId::Private(pair) => authorize_private(tx, actor, pair, conversation)?,
        ConversationId::Group(_) => authorize_group(tx, actor, conversation, &send.options)?,
    };

    // A quoted message need only have existed. A thread's root must be visible to the sender.
    if let Some(quoted) = send.options.reply_to {
        let was_assigned = quoted > Sequence(0) && quoted <= head.head;
        if !was_assigned {
            return Err(Reject::MessageNotFound { seq: quoted });
        }
    }
    let first = member.as_ref().map_or(Sequence(0), |member| member.visible_from);
    let thread = send.options.thread.map(|root| OpenThread::new(tx, conversation, root, first));
    let thread = thread.transpose()?;
    thread.as_ref().map_or(Ok(()), OpenThread::check_takes_replies)?;

    // Last, so that nobody waits for a message that would then be refused for another reason.
    if let Some(group) = conversation.group() {
        slow_mode::take_turn(tx, actor, group, member.as_ref())?;
    }

    let seq = head.head.next();
    let envelope = MessageEnvelope {
        sender: Some(user.clone()),
        key: send.key,
        options: send.options.clone(),
    };
    let read = match (&thread, &member) {
        (Some(thread), _) => thread.cursor_after_reply(tx, &head, user, timing),
        (None, Some(member)) => cursor_after_send(tx, conversation, &head, user, member, timing),
        // A sender who is no member has no cursor.
        (None, None) => seq,
    };
    let sender_read = (read < seq).then_some(read);
    append(tx, conversation, &mut head, envelope, send.content.clone(), sender_read);

    // Housekeeping adds a community's members to its channels in the background. So a sender who is
    // no member yet may still get a cursor before this message.
    let is_channel = |group| tx.has(&key::channel(group));
    let may_join_later = member.is_none() && conversation.group().is_some_and(is_channel);
    let may_be_blocked = conversation.group().is_some() && tx.level.has(Rule::BlockedNotUnread);
    if sender_read.is_some() || timing == SendTiming::Scheduled || may_join_later || may_be_blocked
    {
        exempt_from_own_unread(tx, &head, user, send);
    }

    if let Some(thread) = thread {
        thread.add_reply(tx, &mut head, user, &send.options, read);
    } else {
        index_mentions(tx, conversation, seq, &send.options);
        if let Some(member) = member.filter(|_| timing != SendTiming::Scheduled) {
            move_sender_cursor(tx, conversation, &head, user, member, read);
        }
    }
    tx.put(key::head(conversation), &head);

    let at = tx.at;
    idempotency::remember(tx, conversation, user, send.key, &CompletedRequest::Sent { seq, at });
    Ok(ChatReply::Sent { seq, at, duplicate: false })
}

/// Keeps the head's last message out of the unread counts of its sender and of their blockers.
fn exempt_from_own_unread(tx: &mut Tx<'_>, head: &Head, sender: &UserId, send: &Send) {
    let Send { conversation, options, .. } = send;
    if !tx.level.has(Rule::SendReadsSeen) {
        tx.put(key::sent_later(conversation, sender, head.head), &());
    } else if is_counted(head, options) {
        OwnUnread { conversation, sender, thread: options.thread }.add(tx, head.head);
    }
}

/// A member's read cursor after sending the message that follows `head`.
///
/// With [`SendTiming::Seen`], the cursor reaches the new message if only the sender's own messages,
/// system messages and replies in threads are unseen, and at most [`UNSEEN_SCAN_MAX`] of them.
/// Otherwise it stops at the last message seen. It never moves back.
fn cursor_after_send(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    sender: &UserId,
    member: &Member,
    timing: SendTiming,
) -> Sequence {
    let seq = head.head.next();
    let read = match timing {
        SendTiming::Now => return seq,
        SendTiming::Scheduled => return member.read,
        SendTiming::Seen { seen, as_of } => {
            last_seen(tx, conversation, head, member.read, seen, as_of)
        }
    };

    let must_stay_unread = |between| {
        tx.read(&key::message(conversation, Sequence(between))).is_some_and(|message| {
            message.options.thread.is_none() && message.sender.is_some_and(|other| other != *sender)
        })
    };
    let mut unseen = read.next().0..seq.0;
    let is_too_far = unseen.end - unseen.start > UNSEEN_SCAN_MAX;
    if is_too_far || unseen.any(must_stay_unread) { read } else { seq }
}

/// Advances to `read` the read and delivery cursors of the member who sent the head's last message.
fn move_sender_cursor(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    sender: &UserId,
    mut member: Member,
    read: Sequence,
) {
    if read > member.read {
        member.read = read;
        member.read_counted = counted_at(tx, conversation, head, read);
        member.delivered = member.delivered.max(read);
        tx.put(key::member(conversation, sender), &member);
    }

    // Older clients take their own message for a read mark. An entry in the sender's change log
    // makes them sync, and learn the true cursor.
    if read < head.head {
        tx.changed(sender, Entity::Conversation(conversation.clone()));
    }
}

/// Checks that the actor may write to a private conversation, which the first message opens.
/// Returns the head and the sender's membership.
fn authorize_private(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    pair: &Pair,
    conversation: &ConversationId,
) -> Result<(Head, Option<Member>), Reject> {
    let user = actor.user()?;
    let peer = pair.other(user).ok_or(Reject::ConversationNotFound)?;
    check_peer(tx, actor, user, peer)?;
    match tx.read(&key::head(conversation)) {
        Some(head) => Ok((head, tx.read(&key::member(conversation, user)))),
        None => {
            let now = tx.at;
            let member = open_private(tx, pair, conversation, now)?;
            Ok((private_head(tx), Some(member)))
        }
    }
}

/// Refuses a `peer` that does not exist, or takes no messages from `user`. A back end with its own
/// rights (`actor.backend`) passes these checks.
fn check_peer(
    tx: &Tx<'_>,
    actor: &VerifiedActor,
    user: &UserId,
    peer: &UserId,
) -> Result<(), Reject> {
    let account = tx.account(peer).filter(|account| account.state != AccountState::Deleted);
    let account = account.ok_or_else(|| Reject::AccountNotFound { user: peer.clone() })?;
    if actor.backend {
        return Ok(());
    }

    // Not `AccountDisabled`, which a client would take for the end of its own account.
    if account.state == AccountState::Disabled && tx.level.has(Rule::DisabledTakesNoMessages) {
        return Err(Reject::ContactRefused { user: peer.clone() });
    }
    check_contact(tx, user, peer, &account)
}

/// Refuses `user` if `peer` has blocked them, or if the rules of the peer's `account` exclude them.
pub(crate) fn check_contact(
    rows: &dyn View,
    user: &UserId,
    peer: &UserId,
    account: &Account,
) -> Result<(), Reject> {
    if rows.get(key::block(peer, user).bytes()).is_some() {
        return Err(Reject::Blocked);
    }
    let is_allowed = match account.rules.messages {
        Allowed::Anyone => true,
        Allowed::Friends => rows.get(key::friend(peer, user).bytes()).is_some(),
        Allowed::Nobody => false,
    };
    if is_allowed { Ok(()) } else { Err(Reject::ContactRefused { user: peer.clone() }) }
}

/// Adds a private conversation to both users' lists, unless either list is full. Returns the
/// membership that both start with. The caller writes the head.
pub(crate) fn open_private(
    tx: &mut Tx<'_>,
    pair: &Pair,
    conversation: &ConversationId,
    since: LogTime,
) -> Result<Member, Reject> {
    for user in [pair.low(), pair.high()] {
        let count = tx.account_counts(user).conversations;
        check::room(LimitKind::Conversations, count, CONVERSATIONS_MAX)?;
    }

    let member = Member { joined_at: since, visible_from: Sequence(1), ..Member::default() };
    for user in [pair.low(), pair.high()] {
        tx.put(key::member(conversation, user), &member);
        let list_entry = UserConversation { since, ..UserConversation::default() };
        tx.put(key::own(user, conversation), &list_entry);
        tx.count(user, |counts| counts.conversations += 1);
        tx.changed(user, Entity::Conversation(conversation.clone()));
    }
    Ok(member)
}

/// The head of a private conversation without messages.
pub(crate) fn private_head(tx: &Tx<'_>) -> Head {
    Head { members: 2, counts: true, ..new_head(tx) }
}

/// The head of a conversation without messages.
pub(crate) fn new_head(tx: &Tx<'_>) -> Head {
    let mut head = Head { first: Sequence(1), at: tx.at, said_at: tx.at, ..Head::default() };
    head.retention.keep = tx::settings(tx).retention;
    head
}

/// Checks that the actor may write to a group. Returns the head and the sender's membership, which
/// a back end, or a bot that it sends for, may lack.
fn authorize_group(
    tx: &Tx<'_>,
    actor: &VerifiedActor,
    conversation: &ConversationId,
    options: &MessageOptions,
) -> Result<(Head, Option<Member>), Reject> {
    let user = actor.user()?;
    let head = tx.read(&key::head(conversation));
    let member = tx.read(&key::member(conversation, user));
    let Some(head) = head else {
        return Err(match conversation {
            ConversationId::Group(group) => Reject::GroupNotFound { group: group.clone() },
            ConversationId::Private(_) => Reject::ConversationNotFound,
        });
    };
    if actor.backend {
        return Ok((head, member));
    }

    let role = match (&member, conversation.group()) {
        (Some(member), _) => {
            check_not_muted(tx, &head, member)?;
            member.role
        }
        (None, Some(group)) if actor.may_send_from_outside => {
            check_outsider(tx, group, &head, user)?;
            Role::Member
        }
        (None, _) => return Err(Reject::NotMember { user: user.clone() }),
    };
    if options.mentions.all {
        check_may_mention_all(tx, conversation, role)?;
    }
    Ok((head, member))
}

/// Refuses a role that may not mention all members.
pub(crate) fn check_may_mention_all(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    role: Role,
) -> Result<(), Reject> {
    let is_open = || conversation.group().is_none() || is_private_group(tx, conversation);
    if role > Role::Member || is_open() { Ok(()) } else { Err(Reject::NotPermitted) }
}

/// Refuses a sender from outside a group who could not write there as a new member either.
fn check_outsider(tx: &Tx<'_>, group: &GroupId, head: &Head, user: &UserId) -> Result<(), Reject> {
    if let Some(until) = is_banned(tx, group, user) {
        return Err(Reject::Banned { user: user.clone(), until });
    }
    let muted_until = muted_until(tx, group, user, tx.at).unwrap_or_default();
    check_not_muted(tx, head, &Member { muted_until, ..Member::default() })
}

/// Refuses a muted member. Muting the whole group has no end time, and spares the roles above
/// member.
pub(crate) fn check_not_muted(tx: &Tx<'_>, head: &Head, member: &Member) -> Result<(), Reject> {
    if member.muted_until > tx.at {
        return Err(Reject::Muted { until: member.muted_until });
    }
    if head.muted && member.role == Role::Member {
        return Err(Reject::Muted { until: LogTime(u64::MAX) });
    }
    Ok(())
}

/// Whether the conversation is a private group, where every member may mention all, and by default
/// may pin.
pub(crate) fn is_private_group(tx: &Tx<'_>, conversation: &ConversationId) -> bool {
    let group = conversation.group().and_then(|group| tx.read(&key::group(group)));
    group.is_some_and(|group| group.kind == GroupKind::Private)
}

/// Indexes mentions by user. Private conversations have none.
pub(crate) fn index_mentions(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    seq: Sequence,
    options: &MessageOptions,
) {
    if conversation.group().is_none() {
        return;
    }
    if options.mentions.all {
        tx.put(key::mention(conversation, None, seq), &());
    }
    for user in &options.mentions.users {
        tx.put(key::mention(conversation, Some(user), seq), &());
    }
}

/// Takes a message out of the index of mentions.
pub(crate) fn unindex_mentions(tx: &mut Tx<'_>, conversation: &ConversationId, message: &Message) {
    if message.options.mentions.all {
        tx.remove(key::mention(conversation, None, message.seq));
    }
    for user in &message.options.mentions.users {
        tx.remove(key::mention(conversation, Some(user), message.seq));
    }
}

/// The fields of a new message besides its content.
pub(crate) struct MessageEnvelope {
    /// `None` for a system message.
    pub(crate) sender: Option<UserId>,
    pub(crate) key: ClientKey,
    pub(crate) options: MessageOptions,
}

/// Stores the next message, schedules its expiry and the conversation's retention, and emits its
/// event. The caller writes the head.
///
/// `sender_read` is the sender's cursor if that stays before the message. Only the event carries
/// it.
pub(crate) fn append(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    envelope: MessageEnvelope,
    content: Content,
    sender_read: Option<Sequence>,
) {
    let at = tx.at;
    let ttl = envelope.options.ttl;
    let message =
        Message { sender_read, ..store_next(tx, conversation, head, envelope, content, at) };

    if let Some(ttl) = ttl {
        let task = ExpiryTask::Message { conversation: conversation.clone(), seq: message.seq };
        expiry::schedule(tx, at + ttl, &task);
    }
    expiry::begin_trim(tx, conversation, head);
    tx.emit(ChatEvent::Message { conversation: conversation.clone(), message: Box::new(message) });
}

/// Assigns an imported message the next sequence number, without an event. The caller writes the
/// head and handles retention.
pub(crate) fn append_imported(
    tx: &mut Tx<'_>,
    head: &mut Head,
    sender: &UserId,
    at: LogTime,
    send: Send,
) -> Sequence {
    let envelope =
        MessageEnvelope { sender: Some(sender.clone()), key: send.key, options: send.options };
    store_next(tx, &send.conversation, head, envelope, send.content, at).seq
}

/// Writes a message's row under the next sequence number, and advances `head` in memory. `at` is
/// the message's time, which differs from the log's only in an import.
fn store_next(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    envelope: MessageEnvelope,
    content: Content,
    at: LogTime,
) -> Message {
    let seq = head.head.next();
    let mut message = Message {
        seq,
        at,
        sender: envelope.sender,
        key: envelope.key,
        body: Body::Content(content),
        options: envelope.options,
        counted: head.counted,
        revision: 0,
        edits: 0,
        edited_at: None,
        reactions: BTreeMap::new(),
        pinned: false,
        thread: None,
        own_reactions: Vec::new(),
        sender_read: None,
    };
    // System messages, replies in threads and messages with `no_unread` do not count.
    if head.counts && message.may_count() {
        message.counted += 1;
    }

    head.head = seq;
    head.counted = message.counted;
    head.at = tx.at;
    head.said_at = at;
    tx.put(key::message(conversation, seq), &message);
    message
}

/// Posts a system message about a group event.
pub(crate) fn append_system_message(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    notice: SystemMessage,
) {
    let envelope = MessageEnvelope {
        sender: None,
        key: ClientKey::default(),
        options: MessageOptions::default(),
    };
    append(tx, conversation, head, envelope, Content::Tip(notice), None);
}
