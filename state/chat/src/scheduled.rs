//! Scheduled messages. Housekeeping sends each when it is due, in the command that removes it, so
//! it is sent once whichever node leads.

use alloc::{boxed::Box, vec::Vec};

use proto::{
    im::{ClientKey, ConversationId, Reject, Sequence, UserId, reject::LimitKind},
    level::Rule,
    store::View,
    time::LogTime,
};

use crate::{
    actor::{VerifiedActor, existing},
    check, content,
    expiry::{self, ExpiryTask},
    idempotency::{self, CompletedRequest},
    key::{self, table},
    message::{self, SendTiming},
    model::{
        Body, ChatEvent, ChatReply, Entity,
        command::{ScheduledMessage, Send},
        limit::{SCHEDULE_AHEAD_MAX, SCHEDULE_FAILURE_KEPT, SCHEDULED_MAX},
    },
    request_key::{self, Outcome},
    thread_cursor,
    tx::{self, Tx},
};

/// About how many rows it takes to send or remove one.
pub(crate) const ROWS_EACH: usize = 12;

/// Schedules a message, or replaces the one with its key.
pub(crate) fn schedule(
    tx: &mut Tx<'_>,
    actor: &VerifiedActor,
    send: &Send,
    at: LogTime,
) -> Result<ChatReply, Reject> {
    let user = actor.user()?;
    match idempotency::find(tx, &send.conversation, user, send.key) {
        None if request_key::is_scheduled_sent(tx, user, send.key) => {
            return Err(Reject::AlreadySent);
        }
        None => {}
        Some(CompletedRequest::Sent { seq, .. }) => {
            let is_done = !tx.level.has(Rule::ScheduledOnce) || is_sent_as(tx, seq, send, at);
            return if is_done { Ok(ChatReply::Done) } else { Err(Reject::AlreadySent) };
        }
        Some(CompletedRequest::Counted { .. }) => return Err(Reject::KeyUsed),
    }

    content::check(&send.content)?;
    content::check_options(&send.options)?;
    check_destination(tx, actor, &send.conversation)?;
    if at > tx.at + SCHEDULE_AHEAD_MAX {
        return Err(Reject::TooFarAhead);
    }

    // A member's message must not outlast the membership, whoever scheduled it.
    let is_outside = !tx.has(&key::member(&send.conversation, user));
    let scheduled = ScheduledMessage {
        send: send.clone(),
        at: at.max(tx.at),
        by_backend: actor.backend || (actor.may_send_from_outside && is_outside),
        failure: None,
    };
    match tx.read(&key::scheduled(user, send.key)) {
        Some(before) if before == scheduled => return Ok(ChatReply::Done),
        Some(before) => expiry::unschedule(tx, due(&before), &task(user, send.key)),
        None => check::at_most(LimitKind::Scheduled, keys(tx, user).len() + 1, SCHEDULED_MAX)?,
    }

    store(tx, user, &scheduled);
    tx.emit(ChatEvent::Scheduled { user: user.clone(), send: Box::new(scheduled.send) });
    Ok(ChatReply::Done)
}

/// Whether the message `seq` is what a request asks for, which is then a mere repetition.
fn is_sent_as(tx: &Tx<'_>, seq: Sequence, send: &Send, at: LogTime) -> bool {
    tx.read(&key::message(&send.conversation, seq)).is_some_and(|sent| {
        let has_content = matches!(&sent.body, Body::Content(content) if *content == send.content);
        has_content && sent.options == send.options && at <= sent.at
    })
}

/// Refuses a wrong address at once. Blocks, contact rules and mutes count when the time comes.
fn check_destination(
    tx: &Tx<'_>,
    actor: &VerifiedActor,
    conversation: &ConversationId,
) -> Result<(), Reject> {
    let user = actor.user()?;
    match conversation {
        ConversationId::Private(pair) => {
            existing(tx, pair.other(user).ok_or(Reject::ConversationNotFound)?).map(drop)
        }
        ConversationId::Group(group) if !tx.has(&key::head(conversation)) => {
            Err(Reject::GroupNotFound { group: group.clone() })
        }
        ConversationId::Group(_)
            if actor.may_send_from_outside || tx.has(&key::member(conversation, user)) =>
        {
            Ok(())
        }
        ConversationId::Group(_) => Err(Reject::NotMember { user: user.clone() }),
    }
}

/// Cancels a scheduled message. An unknown key is no error, since the request may be a repetition.
pub(crate) fn cancel(tx: &mut Tx<'_>, user: &UserId, key: ClientKey) -> Result<ChatReply, Reject> {
    if request_key::is_scheduled_sent(tx, user, key) {
        return Err(Reject::AlreadySent);
    }
    remove(tx, user, key);
    Ok(ChatReply::Done)
}

/// Removes a user's scheduled message, if there is one with this key.
pub(crate) fn remove(tx: &mut Tx<'_>, user: &UserId, key: ClientKey) {
    let Some(scheduled) = tx.read(&key::scheduled(user, key)) else { return };
    expiry::unschedule(tx, due(&scheduled), &task(user, key));
    tx.remove(key::scheduled(user, key));
    tx.changed(user, Entity::Scheduled);
    tx.emit(ChatEvent::Unscheduled { user: user.clone(), key });
}

/// Sends a message whose time has come, or drops one whose refusal was listed for long enough.
/// Returns about how many rows that took.
pub(crate) fn on_due(tx: &mut Tx<'_>, user: &UserId, key: ClientKey) -> usize {
    let waiting = tx.read(&key::scheduled(user, key)).filter(|it| it.failure.is_none());
    let Some(scheduled) = waiting else {
        remove(tx, user, key);
        return ROWS_EACH;
    };

    // In a thread, each who is mentioned gets a cursor.
    let rows = ROWS_EACH + thread_cursor::ROWS_EACH * scheduled.send.options.mentions.users.len();
    let sent = tx.attempt(|tx| {
        if let Some(reject) = (tx.refusal)(user, key) {
            return Err(reject);
        }
        let sender = VerifiedActor::without_token(tx, user, scheduled.by_backend)?;
        message::send(tx, &sender, &scheduled.send, SendTiming::Scheduled)
    });
    match sent {
        Ok(_) => {
            remove(tx, user, key);
            if tx.level.has(Rule::ScheduledOnce) {
                request_key::remember(tx, user, key, &Outcome::ScheduledSent);
            }
        }
        Err(reject) => fail(tx, user, scheduled, reject),
    }
    rows
}

/// Fails a waiting message before its time, because what has scheduled it has lost its rights.
pub(crate) fn fail_early(tx: &mut Tx<'_>, user: &UserId, key: ClientKey) {
    let waiting = tx.read(&key::scheduled(user, key)).filter(|it| it.failure.is_none());
    let Some(scheduled) = waiting else { return };
    expiry::unschedule(tx, due(&scheduled), &task(user, key));
    // A failure is kept from its time on, and counts towards the user's limit meanwhile.
    let at = scheduled.at.min(tx.at);
    fail(tx, user, ScheduledMessage { at, ..scheduled }, Reject::SessionEnded);
}

/// Keeps a message as failed, so that its sender learns of it and still has its text.
fn fail(tx: &mut Tx<'_>, user: &UserId, scheduled: ScheduledMessage, reject: Reject) {
    let (key, conversation) = (scheduled.send.key, scheduled.send.conversation.clone());
    store(tx, user, &ScheduledMessage { failure: Some(reject.clone()), ..scheduled });
    tx.emit(ChatEvent::ScheduleFailed { user: user.clone(), key, conversation, reject });
}

/// The keys of a user's scheduled messages.
pub(crate) fn keys(view: &dyn View, user: &UserId) -> Vec<ClientKey> {
    tx::keys(view, &key::of_user(table::SCHEDULED, user), SCHEDULED_MAX, |rest| rest.client_key())
}

/// A user's scheduled messages, in the order in which they are sent.
pub(crate) fn list(view: &dyn View, user: &UserId) -> Vec<ScheduledMessage> {
    let read = |key| tx::read(view, &key::scheduled(user, key));
    let mut messages: Vec<ScheduledMessage> =
        keys(view, user).into_iter().filter_map(read).collect();
    messages.sort_by_key(|scheduled| scheduled.at);
    messages
}

fn store(tx: &mut Tx<'_>, user: &UserId, scheduled: &ScheduledMessage) {
    tx.put(key::scheduled(user, scheduled.send.key), scheduled);
    expiry::schedule(tx, due(scheduled), &task(user, scheduled.send.key));
    tx.changed(user, Entity::Scheduled);
}

/// When housekeeping looks at it.
pub(crate) fn due(scheduled: &ScheduledMessage) -> LogTime {
    match scheduled.failure {
        None => scheduled.at,
        Some(_) => scheduled.at + SCHEDULE_FAILURE_KEPT,
    }
}

pub(crate) fn task(user: &UserId, key: ClientKey) -> ExpiryTask {
    ExpiryTask::Scheduled { user: user.clone(), key }
}
