//! The chat domain. Its rules are in the crate `state-chat`.

use alloc::{vec, vec::Vec};
use core::time::Duration;

use proto::{
    im::{
        Action, Actor, Answer, Command, Event, LiveChatId, Query, QueryKind, Reject, Reply,
        limit::EXPIRE_ROWS_MAX,
    },
    level::Level,
    room::{self, event::EventKind},
};

use crate::{
    DOMAINS, Domain, Tick, Transaction,
    jobs::{self, JobKind, Jobs, Policy},
};

/// Accounts, relations, groups and conversations.
pub struct Chat;

/// An accepted chat command, for [`Domain::follow_chat`].
pub struct ChatChange<'a> {
    /// The command.
    pub command: &'a Command,
    /// Its reply.
    pub reply: &'a Reply,
    /// Its events.
    pub events: &'a [Event],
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
    type Command = Command;
    type Output = Reply;
    type Reject = Reject;
    type Event = Event;

    fn level(command: &Command) -> Level {
        command.action.level()
    }

    fn apply(tx: &mut Transaction<'_>, command: Command) -> Result<Reply, Reject> {
        let output = state_chat::apply_at_level(tx.rows, tx.at, tx.level, &command, tx.batch)?;
        if tx.level >= Level::NOTIFY {
            let change =
                ChatChange { command: &command, reply: &output.reply, events: &output.events };
            DOMAINS.iter().for_each(|domain| (domain.follow_chat)(tx, &change));
        }
        // Many messages are scheduled for the same full hour, and one `Expire` sends only some.
        let is_scheduling =
            |event: &Event| matches!(event, Event::Scheduled { .. } | Event::Unscheduled { .. });
        if output.events.iter().any(is_scheduling) {
            tx.wake_leader();
        }
        tx.emit::<Self>(output.events);
        Ok(output.reply)
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::Event]) {
        let closed = events.iter().filter(|event| matches!(event.kind, EventKind::RoomClosed(..)));
        for room in closed.filter_map(|event| LiveChatId::try_from(event.room.as_str()).ok()) {
            if tx.level >= Level::JOBS && state_chat::has_live_chat(tx, &room) {
                let policy = Policy { keep_for: Duration::ZERO, ..Policy::default() };
                // Beyond the job limit, the live chat ends when its last member leaves.
                let _ = Jobs::apply(tx, jobs::put::<EndLiveChat>(room.as_str(), &(), policy));
            }
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<Command> {
        let query = Query { viewer: None, kind: QueryKind::NextDue };
        let next = state_chat::query(tick.rows, tick.now, &query);
        if !matches!(next, Ok(Answer::NextDue(Some(due))) if due <= tick.now) {
            return Vec::new();
        }
        let rows = u32::try_from(EXPIRE_ROWS_MAX).unwrap_or(u32::MAX);
        vec![Command { actor: Actor::Backend { user: None }, action: Action::Expire { rows } }]
    }
}
