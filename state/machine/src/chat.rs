//! The chat domain. Its rules are in the crate `state-chat`.

use alloc::{collections::BTreeSet, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::NodeError,
    id::RoomName,
    im::{
        Account, Actor, Answer, ChatAction, ChatCommand, ChatEvent, ChatReply, ConversationId,
        LiveChatAction, LiveChatId, Query, QueryKind, Reject, Sequence, UserId,
        command::AccountAction, limit::EXPIRE_ROWS_MAX,
    },
    level::Rule,
    room::{self, event::EventKind},
    store::View,
    time::LogTime,
};
use serde::{Serialize, de::DeserializeOwned};
use state_chat::{ChatRows, KeyedRequest};

use crate::{
    Domain, Tick, Transaction,
    application_sweep::{ROWS_EACH, Sweep, first_text},
    chat_restore,
    endings::{self, Thing},
    jobs::{self, JobKind, JobPolicy, Jobs},
};

/// Accounts, relations, groups and conversations.
pub struct Chat;

/// An accepted chat command, for [`Domain::follow_chat`].
pub struct ChatChange<'a> {
    pub command: &'a ChatCommand,
    pub reply: &'a ChatReply,
    pub events: &'a [ChatEvent],
}

/// The job of ending the live chat of a room that closed, named by the room. It is no rule of the
/// state, because the configuration says whether calls have live chats.
pub struct EndLiveChat;

impl JobKind for EndLiveChat {
    const KIND: &'static str = "end_live_chat";
    type Spec = ();
    type Checkpoint = ();
    type Output = ();
}

impl Domain for Chat {
    const TAG: u8 = 1;
    const TRACE_NAME: &'static str = "state::chat::Chat";
    type Command = ChatCommand;
    type Output = ChatReply;
    type Reject = Reject;
    type Event = ChatEvent;

    fn apply(tx: &mut Transaction<'_>, command: ChatCommand) -> Result<ChatReply, Reject> {
        let applications = tx.state().applications.clone();
        let withdrawn = tx.state().withdrawn_keys.clone();
        let refusal = |user: &UserId, key| {
            if applications.is_shut_out(user.as_str()) {
                return Some(Reject::ApplicationSuspended);
            }
            let thing = || Thing::ScheduledMessage(user.clone(), key);
            withdrawn.has_paused(thing).then_some(Reject::SessionEnded)
        };
        let output = state_chat::apply_with_refusals(
            tx.rows, tx.at, tx.level, &refusal, &command, tx.batch,
        )?;
        // One `Expire` brings only some of a large community's members into a channel.
        let is_join = |event: &ChatEvent| matches!(event, ChatEvent::Joined { .. });
        if matches!(command.action, ChatAction::Expire { .. }) && output.events.iter().any(is_join)
        {
            tx.wake_leader();
        }
        if tx.level.has(Rule::ChatFollowers) {
            let command = ChatCommand { action: command.action.split_guard().1, ..command };
            let change =
                ChatChange { command: &command, reply: &output.reply, events: &output.events };
            tx.domains.iter().for_each(|domain| (domain.follow_chat)(tx, &change));
        }
        // Many messages are scheduled for the same full hour, and one `Expire` sends only some.
        let is_scheduling = |event: &ChatEvent| {
            matches!(event, ChatEvent::Scheduled { .. } | ChatEvent::Unscheduled { .. })
        };
        if output.events.iter().any(is_scheduling) {
            tx.wake_leader();
        }
        tx.emit::<Self>(output.events);
        Ok(output.reply)
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        let closed = events.iter().filter(|event| matches!(event.kind, EventKind::RoomClosed(..)));
        for event in closed {
            end_live_chat(tx, &event.room);
        }
    }

    /// The rules in `state-chat` know no makers, so those of their things are noted here.
    fn follow_chat(tx: &mut Transaction<'_>, change: &ChatChange<'_>) {
        for event in change.events {
            match event {
                ChatEvent::SessionEnded { user, session, .. } => {
                    endings::forget(tx, &Thing::Login(user.clone(), *session));
                }
                ChatEvent::Scheduled { user, send } => {
                    endings::note(tx, &Thing::ScheduledMessage(user.clone(), send.key));
                }
                ChatEvent::Unscheduled { user, key } => {
                    endings::forget(tx, &Thing::ScheduledMessage(user.clone(), *key));
                }
                _ => {}
            }
        }
        if let ChatAction::Account { user, action: AccountAction::Login(login) } =
            &change.command.action
        {
            endings::note(tx, &Thing::Login(user.clone(), login.session));
        }
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::Login(user, session) = thing {
            let action = AccountAction::Logout { session: *session };
            let action = ChatAction::Account { user: user.clone(), action };
            let actor = Actor::Backend { user: None };
            let _account_is_gone = Self::apply(tx, ChatCommand { actor, action });
        } else if let Thing::ScheduledMessage(user, key) = thing {
            let events =
                state_chat::fail_scheduled(tx.rows, tx.at, tx.level, (user, *key), tx.batch);
            follow_housekeeping(tx, &events);
            tx.emit::<Self>(events);
        }
    }

    /// Housekeeping removes the rest: the rows of deleted accounts and of dismissed groups, and the
    /// reactions to emptied messages. This does all of it that was due at the first call.
    fn erase(tx: &mut Transaction<'_>, _: &BTreeSet<UserId>, from: &[u8]) -> Option<Vec<u8>> {
        let until = <[u8; 8]>::try_from(from).map_or(tx.at, |at| LogTime(u64::from_be_bytes(at)));
        if !is_housekeeping_due(tx, until) {
            return None;
        }
        let _cannot_fail = Self::apply(tx, housekeeping());
        Some(until.0.to_be_bytes().to_vec())
    }

    fn shows_withdrawals(key: &[u8]) -> bool {
        state_chat::restore::needs_row(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        // Accounts come last, since a disabled one can neither block nor become an owner.
        let groups = chat_restore::repeat_in_groups(tx, later);
        let blocks = chat_restore::repeat_blocks(tx, later);
        [chat_restore::repeat_for_accounts(tx, later), groups, blocks].concat()
    }

    fn due(tick: &Tick<'_>) -> Vec<ChatCommand> {
        if is_housekeeping_due(tick.rows, tick.now) { vec![housekeeping()] } else { Vec::new() }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit_bytes(tx, &state_chat::LIVE_CHAT_ROWS, &mut |tx, key, _| {
            let name = first_text(key.strip_suffix(&[0]).unwrap_or(key));
            let room = LiveChatId::try_from(name).ok().filter(|_| application.owns(name));
            let Some(room) = room else { return 0 };
            let action = ChatAction::Live { room, action: LiveChatAction::End { epoch: None } };
            let actor = Actor::Backend { user: None };
            let _cannot_fail = Self::apply(tx, ChatCommand { actor, action });
            ROWS_EACH
        });

        for prefix in state_chat::prefixes_of_remains(application, tx.at) {
            sweep.visit_bytes(tx, &prefix, &mut |tx, rest, row| {
                let key = [prefix.as_slice(), rest].concat();
                let is_remains = state_chat::is_remains(tx, application, &key, row);
                if is_remains {
                    state_chat::remove_remains(tx.rows, key, tx.batch);
                }
                usize::from(is_remains)
            });
        }
    }
}

/// The account of a user, against which the tokens that came from it are checked.
#[must_use]
pub fn account(rows: &dyn View, user: &UserId) -> Option<Account> {
    ChatRows(rows).account(user)
}

/// Queues the [end](EndLiveChat) of a room's live chat, and returns whether it has one.
pub fn end_live_chat(tx: &mut Transaction<'_>, room: &RoomName) -> bool {
    let chat = LiveChatId::try_from(room.as_str());
    let has_chat = tx.level.has(Rule::LiveChatEndJob)
        && chat.is_ok_and(|chat| state_chat::has_live_chat(tx, &chat));
    if has_chat {
        let policy = JobPolicy { keep_for: Duration::ZERO, ..JobPolicy::default() };
        // Beyond the job limit, the live chat ends when its last member leaves.
        let _ = Jobs::apply(tx, jobs::put::<EndLiveChat>(room.as_str(), &(), policy));
    }
    has_chat
}

/// Has devices fetch messages again. Their content is unchanged, so no domain follows this.
pub fn refresh_messages(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    seqs: &[Sequence],
) {
    let events =
        state_chat::refresh_messages(tx.rows, tx.at, tx.level, (conversation, seqs), tx.batch);
    tx.emit::<Chat>(events);
}

/// Runs `apply` unless a request has succeeded before, and returns the output of the first time.
///
/// # Errors
/// Those of `apply`, or the key was used for another request.
pub fn apply_once<T: Serialize + DeserializeOwned>(
    tx: &mut Transaction<'_>,
    request: &KeyedRequest,
    apply: impl FnOnce(&mut Transaction<'_>) -> Result<T, NodeError>,
) -> Result<T, NodeError> {
    if let Some(output) = request.first_output(tx)? {
        return Ok(output);
    }

    let output = apply(tx)?;
    let events = request.remember(tx.rows, tx.at, &output, tx.batch);
    tx.emit::<Chat>(events);
    Ok(output)
}

/// Has the domains follow changes that no chat command has made, as if housekeeping had.
pub fn follow_housekeeping(tx: &mut Transaction<'_>, events: &[ChatEvent]) {
    let command = housekeeping();
    let change = ChatChange { command: &command, reply: &ChatReply::Done, events };
    tx.domains.iter().for_each(|domain| (domain.follow_chat)(tx, &change));
}

fn is_housekeeping_due(rows: &dyn View, at: LogTime) -> bool {
    let next = state_chat::query(rows, at, &Query { viewer: None, kind: QueryKind::NextDue });
    matches!(next, Ok(Answer::NextDue(Some(due))) if due <= at)
}

fn housekeeping() -> ChatCommand {
    let rows = u32::try_from(EXPIRE_ROWS_MAX).unwrap_or(u32::MAX);
    ChatCommand { actor: Actor::Backend { user: None }, action: ChatAction::Expire { rows } }
}
