//! The push of last resort: chat messages that may become an SMS if they stay unread.
//!
//! Only private messages and mentions by name are noted, and only for users who have a number and
//! asked for this. The holder judges them later, because quiet hours need a table of time zones.

use alloc::{boxed::Box, string::ToString as _, vec, vec::Vec};
use core::time::Duration;

use proto::{
    im::{ConversationId, Sequence, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Transaction, key};

use super::{
    Dispatch, NewMessage, Origin, Sms, SmsEvent,
    limits::{self, Scope, Window},
    phones::{self, Phone},
    queue::{self, Planned},
    rows::{ExpiringTable, Number},
};
use crate::{
    ChatRows,
    model::{Body, Message},
    push,
};

/// One SMS a day. A message older than that causes none.
const DAILY: Window = Window { count: 1, span: Duration::from_hours(24) };

/// By user and conversation.
const UNREAD: ExpiringTable<Unread> = ExpiringTable::new(Number::Unread);
/// The same rows by the start of their wait.
const BY_TIME: ExpiringTable<Unread> = ExpiringTable::new(Number::UnreadByTime);

/// A conversation in which a user has something unread.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Unread {
    pub user: UserId,
    pub conversation: ConversationId,
    /// The latest message for the user.
    pub seq: Sequence,
    /// When the first of them came, or when the holder last put it off.
    pub waits_since: LogTime,
    /// When it is forgotten.
    pub expires_at: LogTime,
}

impl Unread {
    /// The user's number, if an SMS is due but for quiet hours.
    #[must_use]
    pub fn phone_to_remind(&self, rows: &dyn View, now: LogTime) -> Option<Phone> {
        let is_due = push::settings(rows, &self.user).sms_last_resort
            && self.is_unread(rows)
            && !push::has_working_target(rows, &self.user, now);
        phones::of_user(rows, &self.user).filter(|_| is_due)
    }

    fn is_unread(&self, rows: &dyn View) -> bool {
        let (chat, conversation) = (ChatRows(rows), &self.conversation);
        // The recipient of a first private message may have no cursor yet.
        let member = chat.member(conversation, &self.user);
        let is_behind =
            member.map_or_else(|| conversation.pair().is_some(), |it| it.read < self.seq);
        let message = chat.message(conversation, self.seq);
        is_behind && message.is_some_and(|message| matches!(message.body, Body::Content(_)))
    }

    fn key(&self) -> Vec<u8> {
        key(&[self.user.as_str(), &self.conversation.to_string()])
    }

    fn time_key(&self) -> Vec<u8> {
        [&self.waits_since.0.to_be_bytes()[..], &self.key()].concat()
    }
}

/// What the holder makes of an [`Unread`] that has waited long enough.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Verdict {
    /// This SMS tells of it, unless the user had one today.
    Send(Box<NewMessage>),
    /// It waits again, because of quiet hours.
    Later,
    /// It needs no SMS.
    Drop,
}

/// The `limit` rows that have waited longest.
#[must_use]
pub fn oldest(rows: &dyn View, limit: usize) -> Vec<Unread> {
    BY_TIME.page(rows, &[], &[], limit)
}

/// Costs one lookup for a private message or a mentioned user, and none before SMS is used: the
/// first number creates the job.
pub(super) fn on_message(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    message: &Message,
) {
    let Some(sender) = message.sender.as_ref() else { return };
    if !message.may_count() || message.options.no_push || Dispatch::job(tx.state()).is_none() {
        return;
    }
    let peer = conversation.pair().and_then(|pair| pair.other(sender));
    let mentioned = message.options.mentions.users.iter().filter(|_| peer.is_none());
    for user in peer.into_iter().chain(mentioned).filter(|user| *user != sender) {
        if phones::of_user(tx, user).is_some() && wants_reminder(tx, user, conversation) {
            note(tx, user, conversation, message.seq);
        }
    }
}

fn wants_reminder(tx: &Transaction<'_>, user: &UserId, conversation: &ConversationId) -> bool {
    let settings = push::settings(tx, user);
    let is_muted = tx.at < ChatRows(tx).muted_until(user, conversation, tx.level);
    let breaks_through = conversation.pair().is_none() && settings.mentions_when_muted;
    settings.sms_last_resort && (!is_muted || breaks_through)
}

fn note(tx: &mut Transaction<'_>, user: &UserId, conversation: &ConversationId, seq: Sequence) {
    let (user, conversation) = (user.clone(), conversation.clone());
    let mut unread =
        Unread { user, conversation, seq, waits_since: tx.at, expires_at: tx.at + DAILY.span };
    if let Some(earlier) = take(tx, &unread).filter(|earlier| earlier.is_unread(tx)) {
        unread.waits_since = earlier.waits_since;
    }
    put(tx, unread);
    tx.emit::<Sms>(vec![SmsEvent::Unread]);
}

pub(super) fn judge(tx: &mut Transaction<'_>, seen: &Unread, verdict: Verdict) {
    let present = UNREAD.get(tx, tx.at, &seen.key());
    if present.is_some_and(|present| present.waits_since != seen.waits_since) {
        return;
    }
    BY_TIME.remove(tx, &seen.time_key());
    let Some(unread) = take(tx, seen) else { return };
    match verdict {
        Verdict::Send(message) => remind(tx, &unread, *message),
        Verdict::Later => put(tx, Unread { waits_since: tx.at, ..unread }),
        Verdict::Drop => {}
    }
}

fn remind(tx: &mut Transaction<'_>, unread: &Unread, message: NewMessage) {
    let limit = [(Scope::LastResort, message.to.number, &[DAILY][..])];
    let phone = unread.phone_to_remind(tx, tx.at);
    if phone.is_some_and(|phone| phone.number == message.to.number)
        && limits::check(tx, tx.at, &limit).is_ok()
        && Planned::default().check(tx, tx.at, &message).is_ok()
    {
        limits::count(tx, &limit);
        queue::push(tx, Origin::Account, message);
    }
}

/// Removes the stored row of the same user and conversation.
fn take(tx: &mut Transaction<'_>, like: &Unread) -> Option<Unread> {
    let stored = UNREAD.get(tx, tx.at, &like.key())?;
    UNREAD.remove(tx, &stored.key());
    BY_TIME.remove(tx, &stored.time_key());
    Some(stored)
}

fn put(tx: &mut Transaction<'_>, unread: Unread) {
    let until = unread.expires_at;
    BY_TIME.put(tx, &unread.time_key(), unread.clone(), until);
    UNREAD.put(tx, &unread.key(), unread, until);
}
