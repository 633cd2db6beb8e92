//! Guarded actions: a request that comes twice takes effect once, and one that comes late means
//! only the messages that its client knew.

use proto::{
    im::{ConversationId, Reject, Sequence},
    time::LogTime,
};

use crate::{
    actor::VerifiedActor,
    conversation, key,
    message::SendTiming,
    model::{
        ChatAction, ChatReply, Head,
        command::{ConversationAction, Guard, Seen},
    },
    request_key::{self, Outcome},
    tx::Tx,
};

/// Applies an action under the conditions of its guard.
pub(crate) fn act(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    guard: &Guard,
    action: &ChatAction,
) -> Result<ChatReply, Reject> {
    let Some((user, request)) = actor.by().zip(guard.key) else {
        return act_on_known(tx, actor, guard, action);
    };
    if let Some(reply) = request_key::first_reply(tx, user, request)? {
        return Ok(reply);
    }

    let reply = act_on_known(tx, actor, guard, action)?;
    let outcome = Outcome::Replied { digest: request.digest, reply: reply.clone() };
    request_key::remember(tx, user, request.key, &outcome);
    Ok(reply)
}

/// Keeps an action to the messages that its client knew.
fn act_on_known(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    guard: &Guard,
    action: &ChatAction,
) -> Result<ChatReply, Reject> {
    if let Some(as_of) = guard.as_of {
        check_named(tx, actor, action, as_of)?;
    }

    match (action, guard.seen, guard.as_of) {
        (ChatAction::Send(_), Some(seen), as_of) => {
            crate::act(tx, actor, action, SendTiming::Seen { seen, as_of })
        }
        (ChatAction::Conversation { conversation, action }, _, Some(as_of)) => {
            let mut action = action.clone();
            if let ConversationAction::Read { seq }
            | ConversationAction::Delivered { seq }
            | ConversationAction::ReadThread { seq, .. } = &mut action
                && let Some(head) = tx.read(&key::head(conversation))
            {
                *seq = last_stored_by(tx, conversation, &head, *seq, as_of);
            }
            conversation::act(tx, actor, conversation, &action, Some(as_of))
        }
        _ => crate::act(tx, actor, action, SendTiming::Now),
    }
}

/// Refuses an action that names a message which was not there at a time.
fn check_named(
    tx: &Tx<'_>,
    actor: &VerifiedActor,
    action: &ChatAction,
    as_of: LogTime,
) -> Result<(), Reject> {
    let Some((conversation, seq)) = newest_named(action) else { return Ok(()) };

    // Outsiders get the action's own refusal, which tells nothing about the messages.
    let is_member = actor.by().is_some_and(|user| tx.has(&key::member(conversation, user)));
    let Some(head) = tx.read(&key::head(conversation)).filter(|_| is_member) else { return Ok(()) };

    let is_later = tx.read(&key::message(conversation, seq)).is_some_and(|it| it.at > as_of);
    if is_later || seq > head.head { Err(Reject::MessageNotFound { seq }) } else { Ok(()) }
}

/// The newest message that an action names, other than as a cursor. If that one was there at a
/// time, so were all before it.
fn newest_named(action: &ChatAction) -> Option<(&ConversationId, Sequence)> {
    match action {
        ChatAction::Message { conversation, seq, .. } => Some((conversation, *seq)),
        ChatAction::Send(send) | ChatAction::Schedule { send, .. } => {
            Some((&send.conversation, send.options.reply_to.max(send.options.thread)?))
        }
        ChatAction::Conversation { conversation, action } => match action {
            ConversationAction::HideMessages { seqs } => Some((conversation, *seqs.last()?)),
            ConversationAction::ReadThread { root, .. }
            | ConversationAction::FollowThread { root, .. } => Some((conversation, *root)),
            _ => None,
        },
        _ => None,
    }
}

/// The last message that a sender had seen, whose cursor is at `read`.
pub(crate) fn last_seen(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    read: Sequence,
    seen: Seen,
    as_of: Option<LogTime>,
) -> Sequence {
    let last = match (seen, as_of) {
        (Seen::UpTo(seq), _) if seq <= read => read,
        (Seen::UpTo(seq), Some(as_of)) => last_stored_by(tx, conversation, head, seq, as_of),
        // It is of a history that a restore has undone.
        (Seen::UpTo(seq), None) if seq > head.head => Sequence(0),
        (Seen::UpTo(seq), None) => seq,
        (Seen::Until(time), _) => last_stored_by(tx, conversation, head, head.head, time),
    };
    last.max(read)
}

/// The last message up to `seq` that was stored by a time.
pub(crate) fn last_stored_by(
    tx: &Tx<'_>,
    conversation: &ConversationId,
    head: &Head,
    seq: Sequence,
    time: LogTime,
) -> Sequence {
    // What retention has removed is older than all that is kept.
    let is_in_time = |seq| {
        tx.read(&key::message(conversation, Sequence(seq))).is_none_or(|found| found.at <= time)
    };
    let mut late = seq.min(head.head).0;
    if head.said_at <= time || is_in_time(late) {
        return Sequence(late);
    }

    let mut in_time = head.first.previous().0;
    while late - in_time > 1 {
        let middle = in_time.midpoint(late);
        if is_in_time(middle) {
            in_time = middle;
        } else {
            late = middle;
        }
    }
    Sequence(in_time)
}
