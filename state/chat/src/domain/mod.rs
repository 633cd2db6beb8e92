//! The chat domain, which applies the rules of this crate within a transaction.

mod growth;
mod restore;

use alloc::{collections::BTreeSet, string::String, vec, vec::Vec};
use core::any::Any;

use proto::{
    error::NodeError,
    im::{ConversationId, LiveChatAction, LiveChatId, Reject, Sequence, UserId},
    level::Rule,
    room,
    room::event::EventKind,
    store::View,
    time::LogTime,
};
use serde::{Serialize, de::DeserializeOwned};
use state_machine::{
    Domain, Tick, Transaction,
    application_sweep::{ROWS_EACH, Sweep, first_text},
    chat_table::{AccountEvent, end_live_chat},
    endings,
    endings::Thing,
};

use crate::{
    KeyedRequest,
    model::{
        Actor, Answer, ChatAction, ChatCommand, ChatEvent, ChatReply, Query, QueryKind,
        command::AccountAction, limit::EXPIRE_ROWS_MAX,
    },
};

/// Accounts, relations, groups and conversations.
pub struct Chat;

/// An accepted chat command, with what came of it.
pub struct ChatChange {
    pub command: ChatCommand,
    pub reply: ChatReply,
    pub events: Vec<ChatEvent>,
}

impl ChatChange {
    /// The change that [`Domain::follow_chat`] is called with.
    #[must_use]
    #[expect(clippy::expect_used, reason = "only `announce` calls the followers")]
    pub fn of(change: &dyn Any) -> &Self {
        change.downcast_ref().expect("followers are called with a chat change")
    }

    /// Has the domains follow it.
    fn announce(&self, tx: &mut Transaction<'_>) {
        let of_account = |event: &ChatEvent| match event {
            ChatEvent::AccountChanged { user, state, .. } => {
                Some(AccountEvent::Changed { user: user.clone(), state: *state })
            }
            ChatEvent::SessionEnded { user, session, .. } => {
                Some(AccountEvent::LoginEnded { user: user.clone(), session: *session })
            }
            _ => None,
        };
        let accounts = Vec::from_iter(self.events.iter().filter_map(of_account));
        tx.announce_chat_change(self, &accounts);
    }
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
        let output =
            crate::apply_with_refusals(tx.rows, tx.at, tx.level, &refusal, &command, tx.batch)?;
        // One `Expire` brings only some of a large community's members into a channel.
        let is_join = |event: &ChatEvent| matches!(event, ChatEvent::Joined { .. });
        if matches!(command.action, ChatAction::Expire { .. }) && output.events.iter().any(is_join)
        {
            tx.wake_leader();
        }
        let command = ChatCommand { action: command.action.split_guard().1, ..command };
        let change = ChatChange { command, reply: output.reply, events: output.events };
        if tx.level.has(Rule::ChatFollowers) {
            change.announce(tx);
        }
        // Many messages are scheduled for the same full hour, and one `Expire` sends only some.
        let is_scheduling = |event: &ChatEvent| {
            matches!(event, ChatEvent::Scheduled { .. } | ChatEvent::Unscheduled { .. })
        };
        if change.events.iter().any(is_scheduling) {
            tx.wake_leader();
        }
        tx.emit::<Self>(change.events);
        Ok(change.reply)
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        let closed = events.iter().filter(|event| matches!(event.kind, EventKind::RoomClosed(..)));
        for event in closed {
            end_live_chat(tx, &event.room);
        }
    }

    /// Chat's rules know no makers, so those of their things are noted here.
    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        for event in &change.events {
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
            let events = crate::fail_scheduled(tx.rows, tx.at, tx.level, (user, *key), tx.batch);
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
        crate::restore::needs_row(key)
    }

    fn repeat_withdrawals(tx: &mut Transaction<'_>, later: &dyn View) -> Vec<String> {
        // Accounts come last, since a disabled one can neither block nor become an owner.
        let groups = restore::repeat_in_groups(tx, later);
        let blocks = restore::repeat_blocks(tx, later);
        [restore::repeat_for_accounts(tx, later), groups, blocks].concat()
    }

    fn due(tick: &Tick<'_>) -> Vec<ChatCommand> {
        if is_housekeeping_due(tick.rows, tick.now) { vec![housekeeping()] } else { Vec::new() }
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit_bytes(tx, &crate::LIVE_CHAT_ROWS, &mut |tx, key, _| {
            let name = first_text(key.strip_suffix(&[0]).unwrap_or(key));
            let room = LiveChatId::try_from(name).ok().filter(|_| application.owns(name));
            let Some(room) = room else { return 0 };
            let action = ChatAction::Live { room, action: LiveChatAction::End { epoch: None } };
            let actor = Actor::Backend { user: None };
            let _cannot_fail = Self::apply(tx, ChatCommand { actor, action });
            ROWS_EACH
        });

        for prefix in crate::prefixes_of_remains(application, tx.at) {
            sweep.visit_bytes(tx, &prefix, &mut |tx, rest, row| {
                let key = [prefix.as_slice(), rest].concat();
                let is_remains = crate::is_remains(tx, application, &key, row);
                if is_remains {
                    crate::remove_remains(tx.rows, key, tx.batch);
                }
                usize::from(is_remains)
            });
        }
    }
}

/// Has devices fetch messages again. Their content is unchanged, so no domain follows this.
pub fn refresh_messages(
    tx: &mut Transaction<'_>,
    conversation: &ConversationId,
    seqs: &[Sequence],
) {
    let events = crate::refresh_messages(tx.rows, tx.at, tx.level, (conversation, seqs), tx.batch);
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
    ChatChange { command: housekeeping(), reply: ChatReply::Done, events: events.to_vec() }
        .announce(tx);
}

fn is_housekeeping_due(rows: &dyn View, at: LogTime) -> bool {
    let next = crate::query(rows, at, &Query { viewer: None, kind: QueryKind::NextDue });
    matches!(next, Ok(Answer::NextDue(Some(due))) if due <= at)
}

fn housekeeping() -> ChatCommand {
    let rows = u32::try_from(EXPIRE_ROWS_MAX).unwrap_or(u32::MAX);
    ChatCommand { actor: Actor::Backend { user: None }, action: ChatAction::Expire { rows } }
}
