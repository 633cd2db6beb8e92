//! Import of friends, groups and, in the form of feature levels below 5, messages. Each row
//! succeeds or is refused independently; a refused row writes nothing. Imported messages and joins
//! are history, so users are not notified of them.

use proto::{
    im::{ConversationId, Pair, Reject, Sequence, UserId, reject::Part},
    level::Rule,
    store::{Batch, View},
    time::LogTime,
};

use crate::{
    actor::{VerifiedActor, existing},
    check, content, expiry, group,
    idempotency::{self, CompletedRequest},
    key,
    message::{append_imported, open_private, private_head},
    model::{
        ChatReply, Head, Message, MessageOptions,
        command::{ImportedMessage, NewFriendship, OldChannel, OldGroup, Send},
        event::ImportResult,
        limit::{IMPORT_MAX, LABEL_BYTES_MAX},
        message::Mentions,
    },
    relation,
    tx::{self, Tx},
};

/// About how many rows one import writes for the members of its open channels.
const CHANNEL_ROWS_AT_ONCE_MAX: usize = 6_000;

fn outcome(done: Result<ImportResult, Reject>) -> ImportResult {
    done.unwrap_or_else(ImportResult::Refused)
}

/// Keeps imports from bringing back what a person wrote who is being erased.
pub fn mark_erased(user: &UserId, batch: &mut Batch) {
    batch.put(key::erased(user).into_bytes(), tx::encode(&()));
}

/// Whether a person has been erased, or is being erased.
#[must_use]
pub fn is_erased(rows: &dyn View, user: &UserId) -> bool {
    rows.get(key::erased(user).bytes()).is_some()
}

/// Makes friends of pairs.
pub(crate) fn friends(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    friends: &[NewFriendship],
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    check::within(Part::List, friends.len(), IMPORT_MAX)?;
    Ok(ChatReply::Imported(friends.iter().map(|new| outcome(friend(tx, new))).collect()))
}

fn friend(tx: &mut Tx<'_>, new: &NewFriendship) -> Result<ImportResult, Reject> {
    if new.user == new.peer {
        return Err(Reject::Oneself);
    }
    for user in [&new.user, &new.peer] {
        existing(tx, user)?;
    }
    for words in [&new.remark, &new.peer_remark, &new.source] {
        check::within(Part::Name, words.len(), LABEL_BYTES_MAX)?;
    }
    let since = tx.past(new.since);
    let (one, other) = ((&new.user, &*new.remark), (&new.peer, &*new.peer_remark));
    let made = relation::import_friendship(tx, one, other, &new.source, since)?;
    Ok(if made { ImportResult::Created } else { ImportResult::Exists })
}

/// Makes groups.
pub(crate) fn groups(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    groups: &[OldGroup],
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    let rows = groups.iter().map(|old| old.new.members.len() + 1).sum();
    check::within(Part::List, rows, IMPORT_MAX)?;
    Ok(ChatReply::Imported(
        groups.iter().map(|old| outcome(group::import_group(tx, old))).collect(),
    ))
}

/// Makes channels.
pub(crate) fn channels(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    channels: &[OldChannel],
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    let rows = channels.iter().map(|old| old.new.members.len() + 1).sum();
    check::within(Part::List, rows, IMPORT_MAX)?;

    let budget = CHANNEL_ROWS_AT_ONCE_MAX / channels.len().max(1);
    let results = channels.iter().map(|old| outcome(group::import_channel(tx, old, budget)));
    Ok(ChatReply::Imported(results.collect()))
}

/// A conversation that messages are brought into.
struct Target<'a> {
    conversation: &'a ConversationId,
    head: Head,
    /// When its last message was sent.
    last_at: LogTime,
    /// It opens with the first message that is not refused.
    opens: Option<&'a Pair>,
}

impl<'a> Target<'a> {
    fn new(tx: &Tx<'_>, conversation: &'a ConversationId) -> Result<Self, Reject> {
        if let Some(head) = tx.read(&key::head(conversation)) {
            let last: Option<Message> = tx.read(&key::message(conversation, head.head));
            let last_at = last.map_or(LogTime(0), |last| last.at);
            return Ok(Self { conversation, head, last_at, opens: None });
        }
        match conversation {
            ConversationId::Private(pair) => {
                for user in [pair.low(), pair.high()] {
                    existing(tx, user)?;
                }
                let head = private_head(tx);
                Ok(Self { conversation, head, last_at: LogTime(0), opens: Some(pair) })
            }
            ConversationId::Group(group) => Err(Reject::GroupNotFound { group: group.clone() }),
        }
    }
}

/// Appends messages to a conversation.
pub(crate) fn messages(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    conversation: &ConversationId,
    messages: &[ImportedMessage],
) -> Result<ChatReply, Reject> {
    actor.backend_only()?;
    check::within(Part::List, messages.len(), IMPORT_MAX)?;
    let mut target = Target::new(tx, conversation)?;
    if !tx.level.has(Rule::ImportBackdates)
        && let Some(pair) = target.opens.take()
    {
        // The conversation opens at the present time, even if every message is refused.
        open_private(tx, pair, conversation, tx.at)?;
        tx.put(key::head(conversation), &target.head);
    }
    let before = target.head.head;
    let outcomes = messages.iter().map(|old| outcome(message(tx, &mut target, old))).collect();
    if target.head.head > before {
        if tx.level.has(Rule::ImportMarksRead) {
            read_by_both(tx, conversation, &target.head, before);
        }
        // What came with its old time may be due before anything that was filed.
        expiry::reschedule_trim(tx, conversation, &mut target.head);
        tx.put(key::head(conversation), &target.head);
    }
    Ok(ChatReply::Imported(outcomes))
}

/// A user who had read everything has also read the imported messages, in the source system.
pub(crate) fn read_by_both(
    tx: &mut Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    before: Sequence,
) {
    let Some(pair) = conversation.pair() else { return };
    for user in [pair.low(), pair.high()] {
        let row = key::member(conversation, user);
        if let Some(mut member) = tx.read(&row).filter(|member| member.read >= before) {
            member.read = head.head;
            member.read_counted = head.counted;
            member.delivered = head.head;
            tx.put(row, &member);
        }
    }
}

fn message(
    tx: &mut Tx<'_>,
    target: &mut Target<'_>,
    old: &ImportedMessage,
) -> Result<ImportResult, Reject> {
    let conversation = target.conversation;
    match idempotency::find(tx, conversation, &old.sender, old.key) {
        Some(CompletedRequest::Sent { seq, .. }) => {
            return Ok(ImportResult::Placed { seq, known: true });
        }
        Some(CompletedRequest::Counted { .. }) if !tx.level.has(Rule::ImportRefusesUsedIds) => {
            return Ok(ImportResult::Exists);
        }
        Some(CompletedRequest::Counted { .. }) => return Err(Reject::KeyUsed),
        None => {}
    }
    check_author(tx, conversation, &old.sender)?;
    content::check(&old.content)?;
    content::check_options(&old.options)?;
    if old.options.thread.is_some() {
        return Err(Reject::ContentInvalid);
    }
    let at = tx.past(old.at);
    if at < target.last_at {
        return Err(Reject::OutOfOrder);
    }
    if let Some(answered) = old.options.reply_to
        && (answered == Sequence(0) || answered > target.head.head)
    {
        return Err(Reject::MessageNotFound { seq: answered });
    }
    if let Some(pair) = target.opens {
        open_private(tx, pair, conversation, at)?;
        target.opens = None;
    }
    let send = Send {
        conversation: conversation.clone(),
        key: old.key,
        content: old.content.clone(),
        options: as_history(&old.options),
    };
    let seq = append_imported(tx, &mut target.head, &old.sender, at, send);
    idempotency::remember(
        tx,
        conversation,
        &old.sender,
        old.key,
        &CompletedRequest::Sent { seq, at },
    );
    target.last_at = at;
    Ok(ImportResult::Placed { seq, known: false })
}

/// Refuses who cannot have written in a conversation. An author may have left the group or been
/// deleted, but not erased.
pub(crate) fn check_author(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    user: &UserId,
) -> Result<(), Reject> {
    let is_erased = || tx.level.has(Rule::Erasure) && tx.has(&key::erased(user));
    if tx.account(user).is_none() || is_erased() {
        return Err(Reject::AccountNotFound { user: user.clone() });
    }
    if conversation.pair().is_some_and(|pair| pair.other(user).is_none()) {
        return Err(Reject::NotMember { user: user.clone() });
    }
    Ok(())
}

/// The options of a message that everybody has read in the source system.
pub(crate) fn as_history(options: &MessageOptions) -> MessageOptions {
    MessageOptions {
        no_unread: true,
        no_push: true,
        ttl: None,
        mentions: Mentions::default(),
        ..options.clone()
    }
}
