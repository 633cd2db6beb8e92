//! Changes to sent messages: recall, deletion, edits, reactions and pins.

use alloc::{boxed::Box, string::String, vec::Vec};

use proto::{
    im::{
        ConversationId, Reject, Role, Sequence, UserId,
        reject::{LimitKind, Part},
    },
    level::Rule,
    time::LogTime,
};

use crate::{
    actor::VerifiedActor,
    check, content,
    expiry::{self, ExpiryTask},
    key::{self, table},
    message,
    model::{
        Body, ChatEvent, ChatReply, Head, Member, Message, MessageOptions,
        command::{MessageAction, OptionsChange},
        event::GroupPart,
        group::Pin,
        limit::{EDITS_MAX, PINS_MAX, REACTION_BYTES_MAX, REACTIONS_MAX, REACTIONS_PER_USER_MAX},
        message::{Content, Edit, RemovalReason},
    },
    reaction::stored_spellings,
    scan::Scan,
    thread::{self, OpenThread},
    thread_cursor,
    tx::{self, Tx},
};

/// A message and who wants to change it.
struct MessageChange<'a> {
    actor: &'a VerifiedActor,
    conversation: &'a ConversationId,
    head: Head,
    member: Option<Member>,
    message: Message,
}

/// Applies an action to a message.
pub(crate) fn act(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    conversation: &ConversationId,
    seq: Sequence,
    action: &MessageAction,
) -> Result<ChatReply, Reject> {
    let mut case = case(tx, actor, conversation, seq)?;
    if !matches!(action, MessageAction::Withdraw { .. }) {
        case.check_not_blocked(tx)?;
    }
    let changed = match action {
        MessageAction::Withdraw { how } => withdraw(tx, &mut case, *how)?,
        MessageAction::Edit { content } => edit(tx, &mut case, content, &OptionsChange::default())?,
        MessageAction::EditWithOptions { content, options } => {
            edit(tx, &mut case, content, options)?
        }
        MessageAction::React { reaction, on } => react(tx, &mut case, reaction, *on)?,
        MessageAction::Pin { on } => pin(tx, &mut case, *on)?,
    };
    if changed {
        revise(tx, conversation, &mut case.head, case.message);
        tx.put(key::head(conversation), &case.head);
    }
    Ok(ChatReply::Revised { revision: case.head.revision })
}

/// The message, if the caller can see it.
fn case<'a>(
    tx: &Tx<'_>,
    actor: &'a VerifiedActor,
    conversation: &'a ConversationId,
    seq: Sequence,
) -> Result<MessageChange<'a>, Reject> {
    let head: Head = tx.read(&key::head(conversation)).ok_or(Reject::ConversationNotFound)?;
    let member = actor.by().and_then(|user| tx.read(&key::member(conversation, user)));
    if !actor.backend {
        let member: &Member = member.as_ref().ok_or(Reject::ConversationNotFound)?;
        if seq < member.visible_from {
            return Err(Reject::MessageNotFound { seq });
        }
    }
    let message = tx.read(&key::message(conversation, seq));
    let message = message.ok_or(Reject::MessageNotFound { seq })?;
    Ok(MessageChange { actor, conversation, head, member, message })
}

impl MessageChange<'_> {
    /// Whether the caller moderates the conversation.
    fn moderates(&self) -> bool {
        let is_admin = self.member.as_ref().is_some_and(|member| member.role >= Role::Admin);
        self.actor.backend || is_admin
    }

    /// Whether the caller sent the message.
    fn is_sender(&self) -> bool {
        self.message.sender.is_some() && self.message.sender.as_ref() == self.actor.by()
    }

    /// Refuses who neither moderates nor sent the message within a time.
    fn check_author(&self, now: LogTime, within: core::time::Duration) -> Result<(), Reject> {
        if self.actor.backend {
            return Ok(());
        }
        if !self.is_sender() {
            return Err(Reject::NotPermitted);
        }
        if now.since(self.message.at) > within { Err(Reject::TooLate) } else { Ok(()) }
    }

    /// Refuses whom the other one of a private conversation blocked.
    fn check_not_blocked(&self, tx: &Tx<'_>) -> Result<(), Reject> {
        let Some((pair, user)) = self.conversation.pair().zip(self.actor.by()) else {
            return Ok(());
        };
        let blocks = |peer| tx.has(&key::block(peer, user));
        let is_blocked = !self.actor.backend && pair.other(user).is_some_and(blocks);
        if is_blocked { Err(Reject::Blocked) } else { Ok(()) }
    }

    /// The content that stands.
    fn content(&self) -> Result<&Content, Reject> {
        match &self.message.body {
            Body::Content(content) => Ok(content),
            Body::Gone { .. } => Err(Reject::MessageNotFound { seq: self.message.seq }),
        }
    }
}

/// Gives a changed message the next revision, and emits an event. The caller writes the head.
pub(crate) fn revise(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    message: Message,
) {
    let message = Box::new(write_revision(tx, conversation, head, message));
    tx.emit(ChatEvent::MessageChanged { conversation: conversation.clone(), message });
}

/// Has devices fetch messages again whose rows are unchanged, but which are now shown differently.
/// They share one event, since each event becomes a push to every member.
pub(crate) fn refresh(tx: &mut Tx<'_>, conversation: &ConversationId, messages: Vec<Message>) {
    if messages.is_empty() {
        return;
    }
    let Some(mut head) = tx.read(&key::head(conversation)) else { return };

    let revised = |message| write_revision(tx, conversation, &mut head, message);
    let messages = messages.into_iter().map(revised).collect();
    tx.put(key::head(conversation), &head);
    tx.emit(ChatEvent::MessagesChanged { conversation: conversation.clone(), messages });
}

/// Stores a message under the next revision, and returns it as an event carries it.
fn write_revision(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    mut message: Message,
) -> Message {
    if message.revision > 0 {
        tx.remove(key::revision(conversation, message.revision));
    }
    head.revision += 1;
    head.at = tx.at;
    message.revision = head.revision;
    tx.put(key::revision(conversation, head.revision), &message.seq);
    tx.put(key::message(conversation, message.seq), &message);

    message.thread =
        tx.read(&key::thread(conversation, message.seq)).and_then(|thread| thread.summary);
    message
}

fn withdraw(
    tx: &mut Tx<'_>,
    case: &mut MessageChange<'_>,
    how: RemovalReason,
) -> Result<bool, Reject> {
    let settings = tx::settings(tx);
    let within = match how {
        RemovalReason::Recalled => settings.recall_within,
        RemovalReason::Deleted => settings.delete_within,
        RemovalReason::Expired => return Err(Reject::NotPermitted),
    };
    if !case.moderates() {
        case.check_author(tx.at, within)?;
    }
    let is_so = match &case.message.body {
        Body::Content(_) => false,
        // What was recalled may still be deleted, nothing else is more gone than before.
        Body::Gone { how: before, .. } => {
            !(how == RemovalReason::Deleted && *before == RemovalReason::Recalled)
        }
    };
    if is_so {
        return Ok(false);
    }
    let by = case.actor.by().cloned();
    empty(tx, case.conversation, &mut case.head, &mut case.message, (how, by));
    Ok(true)
}

/// Leaves only a message's tombstone, and removes the rows that hang on it. The caller revises it
/// and writes the head. If it is a reply, its root may be revised here.
pub(crate) fn empty(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &mut Head,
    message: &mut Message,
    (how, by): (RemovalReason, Option<UserId>),
) {
    let tombstone = message.tombstone(how, by, tx.at);
    let before = core::mem::replace(message, tombstone);
    if tx.level.has(Rule::BareTombstones) {
        message::unindex_mentions(tx, conversation, &before);
    } else {
        // Earlier levels keep these, and the replay of a log must give the same rows.
        message.options = before.options;
        message.edited_at = before.edited_at;
    }

    if tx.level.has(Rule::UnreadSkipsRemoved) && head.counts && message.may_count() {
        tx.put(key::gone(conversation, message.seq), &());
    }
    thread::on_emptied(tx, conversation, head, message);
    for number in 0..before.edits {
        tx.remove(key::edit(conversation, message.seq, number));
    }
    if !before.reactions.is_empty() {
        let task = ExpiryTask::Reactions { conversation: conversation.clone(), seq: message.seq };
        expiry::schedule(tx, tx.at, &task);
    }
    if before.pinned {
        tx.remove(key::pin(conversation, message.seq));
        emit_pins(tx, conversation, head);
    }
}

fn edit(
    tx: &mut Tx<'_>,
    case: &mut MessageChange<'_>,
    new: &Content,
    change: &OptionsChange,
) -> Result<bool, Reject> {
    case.check_author(tx.at, tx::settings(tx).edit_within)?;
    let new = content::edited(&case.message.body, new);
    content::check(&new)?;
    let before = case.content()?.clone();
    let options = change.applied_to(case.message.options.clone());
    if before == new && options == case.message.options {
        return Ok(false);
    }
    if matches!(before, Content::Tip(_)) {
        return Err(Reject::ContentInvalid);
    }
    if let Some(member) = case.member.as_ref().filter(|_| !case.actor.backend) {
        message::check_not_muted(tx, &case.head, member)?;
        if options.mentions.all && !case.message.options.mentions.all {
            message::check_may_mention_all(tx, case.conversation, member.role)?;
        }
    }
    check::room(LimitKind::Edits, case.message.edits.into(), EDITS_MAX.into())?;
    if options != case.message.options {
        set_options(tx, case, options)?;
    }

    let row = key::edit(case.conversation, case.message.seq, case.message.edits);
    tx.put(row, &Edit { content: before, until: tx.at });
    case.message.edits += 1;
    case.message.edited_at = Some(tx.at);
    case.message.body = Body::Content(new);
    Ok(true)
}

/// Gives a message other options. Its mentions then count as if it had been sent with them.
fn set_options(
    tx: &mut Tx<'_>,
    case: &mut MessageChange<'_>,
    options: MessageOptions,
) -> Result<(), Reject> {
    content::check_options(&options)?;
    let MessageChange { conversation, message, .. } = case;
    if let Some((root, sender)) = options.thread.zip(message.sender.as_ref()) {
        let thread = OpenThread::new(tx, conversation, root, Sequence(0))?;
        let added = &options.mentions.users - &message.options.mentions.users;
        thread_cursor::on_mention(tx, &thread, sender, &added, Some(message.seq.previous()));
    } else {
        message::unindex_mentions(tx, conversation, message);
        message::index_mentions(tx, conversation, message.seq, &options);
    }

    message.options = options;
    Ok(())
}

fn react(
    tx: &mut Tx<'_>,
    case: &mut MessageChange<'_>,
    reaction: &String,
    on: bool,
) -> Result<bool, Reject> {
    let user = case.actor.user()?;
    check::filled(Part::Reaction, reaction.len(), REACTION_BYTES_MAX)?;
    // It stands in keys, where a zero byte ends it.
    if reaction.contains('\0') {
        return Err(Reject::ContentInvalid);
    }
    case.content()?;
    if !tx.level.has(Rule::MergedReactions) {
        return set_reaction(tx, case, reaction, on);
    }

    let spellings = stored_spellings(&case.message, reaction);
    let is_own = |spelling: &&String| {
        tx.has(&key::reaction(case.conversation, case.message.seq, spelling, user))
    };
    let own: Vec<&String> = spellings.iter().filter(is_own).collect();
    if on {
        let spelling = own.first().copied().or_else(|| spellings.first()).unwrap_or(reaction);
        return set_reaction(tx, case, spelling, true);
    }

    for spelling in &own {
        set_reaction(tx, case, spelling, false)?;
    }
    Ok(!own.is_empty())
}

/// Adds or removes the caller's reaction in exactly this spelling.
fn set_reaction(
    tx: &mut Tx<'_>,
    case: &mut MessageChange<'_>,
    reaction: &String,
    on: bool,
) -> Result<bool, Reject> {
    let user = case.actor.user()?;
    let (conversation, seq) = (case.conversation, case.message.seq);
    let row = key::reaction(conversation, seq, reaction, user);
    if tx.has(&row) == on {
        return Ok(false);
    }
    let reactions = &mut case.message.reactions;
    if !on {
        tx.remove(row);
        let count = reactions.get(reaction).map_or(0, |count| count.saturating_sub(1));
        if count == 0 {
            reactions.remove(reaction);
        } else {
            reactions.insert(reaction.clone(), count);
        }
        return Ok(true);
    }
    let others = reactions.len() + usize::from(!reactions.contains_key(reaction));
    check::at_most(LimitKind::Reactions, others, REACTIONS_MAX)?;
    let given = |known: &&String| tx.has(&key::reaction(conversation, seq, known, user));
    let own = reactions.keys().filter(given).count();
    check::at_most(LimitKind::Reactions, own + 1, REACTIONS_PER_USER_MAX)?;
    let now = tx.at;
    tx.put(row, &now);
    let count = reactions.entry(reaction.clone()).or_default();
    *count = count.saturating_add(1);
    Ok(true)
}

fn pin(tx: &mut Tx<'_>, case: &mut MessageChange<'_>, on: bool) -> Result<bool, Reject> {
    let conversation = case.conversation;
    let is_open = conversation.group().is_none_or(|group| {
        let members_edit = tx.read(&key::members_edit(group));
        members_edit.unwrap_or_else(|| message::is_private_group(tx, conversation))
    });
    if !case.moderates() && !is_open {
        return Err(Reject::NotPermitted);
    }
    if case.message.pinned == on {
        return Ok(false);
    }
    let row = key::pin(conversation, case.message.seq);
    if on {
        case.content()?;
        check::at_most(LimitKind::Pins, count_pins(tx, conversation) + 1, PINS_MAX)?;
        tx.put(row, &Pin { by: case.actor.by().cloned(), at: tx.at });
    } else {
        tx.remove(row);
    }
    case.message.pinned = on;
    emit_pins(tx, conversation, &mut case.head);
    Ok(true)
}

fn count_pins(tx: &Tx<'_>, conversation: &ConversationId) -> usize {
    Scan::new(tx, key::of_conversation(table::PIN, conversation)).values::<()>(usize::MAX).len()
}

/// Pins of a group are part of it.
fn emit_pins(tx: &mut Tx<'_>, conversation: &ConversationId, head: &mut Head) {
    let Some(group) = conversation.group() else {
        return;
    };
    head.version += 1;
    let (group, version) = (group.clone(), head.version);
    let part = GroupPart::Pins;
    tx.emit(ChatEvent::GroupChanged { group, part, version, user: None, key: None });
}
