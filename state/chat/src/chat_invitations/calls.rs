//! Calls in conversations. A conversation has at most one, which rings for its members and lasts as
//! long as somebody is in its room.
//!
//! A call begins with a message of the caller, so whatever stops a message stops a call: blocks,
//! contact rules, mutes and the back end's review. Its end is written into that message.

use alloc::{
    boxed::Box,
    collections::{BTreeMap, BTreeSet},
    string::ToString as _,
    vec,
    vec::Vec,
};
use core::time::Duration;

use proto::{
    application::without_prefix,
    error::{ErrorCode, NodeError},
    id::RoomName,
    im::{ConversationId, DeviceId, Reject, Sequence, UserId},
    room,
    room::{LeaveReason, event::EventKind},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{Domain as _, Table, Tick, Transaction, application_sweep::Sweep, key};

use super::{ChatInvitations, callers};
pub use crate::call_message::{MESSAGE_KIND, Outcome, message_content};
use crate::{
    ChatRows,
    domain::Chat,
    model,
    model::{Actor, command::MessageAction, message::RemovalReason},
};

/// What the names of calls' rooms begin with.
pub const ROOM_PREFIX: &str = "call-";
/// In a larger group a call rings for nobody, and its message is pushed instead.
pub const RINGING_MEMBERS_MAX: u32 = 32;
/// How long a call rings. Afterwards its room is looked at this often.
pub const RINGS_FOR: Duration = Duration::from_secs(45);
/// Most calls that a user is told of, and most that one tick looks at.
const LISTED_MAX: usize = 100;

/// By conversation.
const CALLS: Table<Call> = Table::of::<ChatInvitations>(0);
/// By room.
const ROOMS: Table<ConversationId> = Table::of::<ChatInvitations>(1);
/// By the user for whom it rings, and conversation.
const RINGING: Table<ConversationId> = Table::of::<ChatInvitations>(2);
/// By the time of the next check, and conversation.
const CHECKS: Table<(LogTime, ConversationId)> = Table::of::<ChatInvitations>(3);

/// A call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Call {
    /// Where it takes place.
    pub conversation: ConversationId,
    /// Its message.
    pub seq: Sequence,
    pub room: RoomName,
    /// Who began it.
    pub caller: UserId,
    /// Whether it begins with cameras on.
    pub is_video: bool,
    /// For whom it rings.
    pub ringing: BTreeSet<UserId>,
    /// The device on which each user answered the ringing.
    pub answers: BTreeMap<UserId, DeviceId>,
    /// When the first user other than the caller came.
    pub answered_at: Option<LogTime>,
    /// When the ringing ends, or the room is looked at next.
    pub check_at: LogTime,
    /// How it ended. Such a call is no longer stored.
    pub outcome: Option<Outcome>,
}

/// A change of a conversation's call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ChatCallCommand {
    pub conversation: ConversationId,
    /// The change.
    pub action: ChatCallAction,
}

/// What a user, or time, does to a call.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ChatCallAction {
    /// Begins a call, or joins the one that began meanwhile.
    Start {
        /// The caller.
        user: UserId,
        /// The message that the caller has just sent.
        seq: Sequence,
        /// A new name that begins with [`ROOM_PREFIX`], after the prefix of an application.
        room: RoomName,
        /// Whether it begins with cameras on.
        is_video: bool,
    },
    /// Answers the ringing. Of a user's devices, only the first succeeds.
    Answer { user: UserId, device: DeviceId },
    /// Joins, whether or not it rings for the user.
    Join(UserId),
    /// Declines the ringing. The caller cancels a call that nobody has answered.
    Decline(UserId),
    /// Ends the ringing, and a call whose room is empty, if it is time to.
    Check,
}

/// A call began, changed or ended.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChatCallEvent {
    /// The call now.
    pub call: Call,
    /// For whom it began to ring.
    pub rung: Vec<UserId>,
    /// Who answered or declined it.
    pub settled: Vec<UserId>,
    /// For whom it stopped ringing without their doing.
    pub missed: Vec<UserId>,
}

/// The call of a conversation.
#[must_use]
pub fn of_conversation(rows: &dyn View, conversation: &ConversationId) -> Option<Call> {
    CALLS.get(rows, &key(&[&conversation.to_string()]))
}

/// The calls that ring for a user.
#[must_use]
pub fn ringing_for(rows: &dyn View, user: &UserId) -> Vec<Call> {
    let conversations = RINGING.list(rows, &key(&[user.as_str()]), LISTED_MAX);
    let calls = conversations.iter().filter_map(|conversation| of_conversation(rows, conversation));
    calls.filter(|call| check_member(rows, &call.conversation, user).is_ok()).collect()
}

pub(super) fn apply(tx: &mut Transaction<'_>, command: ChatCallCommand) -> Result<Call, NodeError> {
    let ChatCallCommand { conversation, action } = command;
    match &action {
        ChatCallAction::Start { user, .. }
        | ChatCallAction::Answer { user, .. }
        | ChatCallAction::Join(user) => {
            check_may_enter(tx, &conversation, user)?;
        }
        ChatCallAction::Decline(user) => check_member(tx, &conversation, user)?,
        ChatCallAction::Check => {}
    }

    let Some(before) = of_conversation(tx, &conversation) else {
        let ChatCallAction::Start { user, seq, room, is_video } = action else {
            return Err(NodeError::new(ErrorCode::NotFound, "the conversation has no call"));
        };
        let call = Call {
            ringing: callees(tx, &conversation, &user),
            conversation,
            seq,
            room,
            caller: user,
            is_video,
            answers: BTreeMap::new(),
            answered_at: None,
            check_at: tx.at + RINGS_FOR,
            outcome: None,
        };
        insert(tx, &call);
        callers::add(tx, &call.conversation, &call.room, &call.caller);
        let rung = call.ringing.iter().cloned().collect();
        let event =
            ChatCallEvent { call: call.clone(), rung, settled: Vec::new(), missed: Vec::new() };
        tx.emit::<ChatInvitations>(vec![event]);
        return Ok(call);
    };

    if let ChatCallAction::Start { seq, .. } = action
        && seq != before.seq
    {
        // Two users called at once, and the call has the first one's message.
        let how = RemovalReason::Deleted;
        change_message(tx, conversation, seq, MessageAction::Withdraw { how });
    }

    let mut call = before.clone();
    match &action {
        ChatCallAction::Answer { user, device } => call.answer(user, device, tx.at)?,
        ChatCallAction::Start { user, .. } | ChatCallAction::Join(user) => call.join(user, tx.at),
        ChatCallAction::Decline(user) => call.decline(user),
        ChatCallAction::Check => call.check(tx.at, is_occupied(tx, &before.room)),
    }
    let actor = match &action {
        ChatCallAction::Start { user, .. } | ChatCallAction::Answer { user, .. } => Some(user),
        ChatCallAction::Join(user) | ChatCallAction::Decline(user) => Some(user),
        ChatCallAction::Check => None,
    };
    replace(tx, &before, &call, actor);
    if let Some(user) = actor.filter(|_| !matches!(action, ChatCallAction::Decline(_))) {
        callers::add(tx, &call.conversation, &call.room, user);
    }
    Ok(call)
}

/// Ends the calls whose last participant has hung up. One who was cut off may come back, so that
/// room waits for its next check.
pub(super) fn follow_rooms(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
    for event in events {
        let is_departure = matches!(
            event.kind,
            EventKind::ParticipantLeft(_, LeaveReason::ClientInitiated) | EventKind::RoomClosed(..)
        );
        let room = &event.room;
        if !is_departure
            || !without_prefix(room.as_str()).starts_with(ROOM_PREFIX)
            || is_occupied(tx, room)
        {
            continue;
        }

        let conversation = ROOMS.get(tx, &key(&[room.as_str()]));
        if let Some(before) = conversation.and_then(|id| of_conversation(tx, &id)) {
            let mut call = before.clone();
            call.end();
            replace(tx, &before, &call, None);
        }
    }
}

pub(super) fn due(tick: &Tick<'_>) -> impl Iterator<Item = ChatCallCommand> {
    let due = CHECKS.due(tick.rows, tick.now, LISTED_MAX).into_iter();
    due.map(|(_, conversation)| ChatCallCommand { conversation, action: ChatCallAction::Check })
}

impl Call {
    fn answer(&mut self, user: &UserId, device: &DeviceId, now: LogTime) -> Result<(), NodeError> {
        if self.answers.get(user) == Some(device) {
            return Ok(());
        }
        if !self.ringing.contains(user) {
            let message = "the call does not ring for the user, or another device has answered";
            return Err(NodeError::new(ErrorCode::RequestNotFound, message));
        }

        self.answers.insert(user.clone(), device.clone());
        self.join(user, now);
        Ok(())
    }

    fn join(&mut self, user: &UserId, now: LogTime) {
        self.ringing.remove(user);
        if *user != self.caller && self.answered_at.is_none() {
            self.answered_at = Some(now);
            // Who answers at the last moment needs time to reach the room.
            if self.ringing.is_empty() {
                self.check_at = now + RINGS_FOR;
            }
        }
    }

    fn decline(&mut self, user: &UserId) {
        if *user == self.caller && self.answered_at.is_none() {
            self.end();
        } else if self.ringing.remove(user) && self.conversation.pair().is_some() {
            self.outcome = Some(Outcome::Declined);
        }
    }

    fn check(&mut self, now: LogTime, is_occupied: bool) {
        if now < self.check_at {
            return;
        }

        // In a group, the caller may wait for those who come later.
        let is_unanswered = self.answered_at.is_none() && self.conversation.pair().is_some();
        if is_unanswered || !is_occupied {
            self.end();
        } else {
            self.ringing.clear();
            self.check_at = now + RINGS_FOR;
        }
    }

    fn end(&mut self) {
        self.ringing.clear();
        let was_answered = self.answered_at.is_some();
        self.outcome = Some(if was_answered { Outcome::Ended } else { Outcome::Missed });
    }

    fn check_key(&self) -> Vec<u8> {
        [&self.check_at.0.to_be_bytes(), self.conversation.to_string().as_bytes()].concat()
    }
}

fn is_occupied(tx: &Transaction<'_>, room: &RoomName) -> bool {
    tx.state().rooms.room(room).is_some_and(|room| room.participants > 0)
}

fn check_member(rows: &dyn View, id: &ConversationId, user: &UserId) -> Result<(), Reject> {
    ChatRows(rows).member(id, user).map(drop).ok_or(Reject::ConversationNotFound)
}

pub(super) fn check_may_enter(
    rows: &dyn View,
    id: &ConversationId,
    user: &UserId,
) -> Result<(), Reject> {
    check_member(rows, id, user)?;
    let peer = id.pair().and_then(|pair| pair.other(user));
    let is_blocked = peer.is_some_and(|peer| ChatRows(rows).has_blocked(peer, user));
    if is_blocked { Err(Reject::Blocked) } else { Ok(()) }
}

/// For whom a new call rings: the other members, unless they have blocked the caller or muted the
/// group.
fn callees(tx: &Transaction<'_>, id: &ConversationId, caller: &UserId) -> BTreeSet<UserId> {
    let chat = ChatRows(tx);
    if chat.head(id).is_none_or(|head| head.members > RINGING_MEMBERS_MAX) {
        return BTreeSet::new();
    }

    let has_muted =
        |user: &UserId| id.group().is_some() && chat.muted_until(user, id, tx.level) > tx.at;
    let members = chat.members(id, None, RINGING_MEMBERS_MAX as usize).into_iter();
    members
        .filter(|user| user != caller && !chat.has_blocked(user, caller) && !has_muted(user))
        .collect()
}

/// Stores a change that `actor` made, and announces it.
fn replace(tx: &mut Transaction<'_>, before: &Call, call: &Call, actor: Option<&UserId>) {
    if before == call {
        return;
    }

    remove(tx, before);
    match call.outcome {
        None => insert(tx, call),
        Some(outcome) => {
            callers::clear(tx, &call.conversation);
            write_outcome(tx, call, outcome);
        }
    }

    let silenced = before.ringing.difference(&call.ringing).cloned();
    let (settled, missed): (Vec<_>, Vec<_>) = silenced.partition(|user| Some(user) == actor);
    let is_news = call.outcome.is_some() || before.answered_at != call.answered_at;
    if is_news || before.ringing != call.ringing {
        let event = ChatCallEvent { call: call.clone(), rung: Vec::new(), settled, missed };
        tx.emit::<ChatInvitations>(vec![event]);
    }
}

/// Removes an application's calls, which may still ring.
pub(super) fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    sweep.remove_owned(
        tx,
        &CALLS,
        |call| call.room.as_str(),
        |tx, _, call| {
            remove(tx, &call);
            callers::clear(tx, &call.conversation);
        },
    );
}

fn insert(tx: &mut Transaction<'_>, call: &Call) {
    let conversation = call.conversation.to_string();
    CALLS.put(tx, &key(&[&conversation]), call);
    ROOMS.put(tx, &key(&[call.room.as_str()]), &call.conversation);
    CHECKS.put(tx, &call.check_key(), &(call.check_at, call.conversation.clone()));
    for user in &call.ringing {
        RINGING.put(tx, &key(&[user.as_str(), &conversation]), &call.conversation);
    }
}

fn remove(tx: &mut Transaction<'_>, call: &Call) {
    let conversation = call.conversation.to_string();
    CALLS.remove(tx, &key(&[&conversation]));
    ROOMS.remove(tx, &key(&[call.room.as_str()]));
    CHECKS.remove(tx, &call.check_key());
    for user in &call.ringing {
        RINGING.remove(tx, &key(&[user.as_str(), &conversation]));
    }
}

fn write_outcome(tx: &mut Transaction<'_>, call: &Call, outcome: Outcome) {
    let duration = call.answered_at.map_or(Duration::ZERO, |at| tx.at.since(at));
    let content = Box::new(message_content(call.is_video, Some((outcome, duration))));
    change_message(tx, call.conversation.clone(), call.seq, MessageAction::Edit { content });
}

fn change_message(
    tx: &mut Transaction<'_>,
    conversation: ConversationId,
    seq: Sequence,
    action: MessageAction,
) {
    let action = model::ChatAction::Message { conversation, seq, action };
    // The message may have been deleted meanwhile.
    let _ = Chat::apply(tx, model::ChatCommand { actor: Actor::Backend { user: None }, action });
}
