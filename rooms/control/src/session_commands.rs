//! A session's commands on their way through the log.
//!
//! They name a room and a sid, so the log refuses those that a move has overtaken. The session
//! keeps each until it is answered, and repeats the unanswered ones in its new room.

use std::collections::VecDeque;

use proto::{
    id::ParticipantSid,
    room::{
        RoomCommand,
        command::{ParticipantAction, RoomAction},
    },
};

use super::{Continuation, Control};

/// The commands of a session that the log has not answered, the oldest first.
#[derive(Debug, Default)]
pub(crate) struct UnansweredCommands {
    last_number: u64,
    commands: VecDeque<(u64, ParticipantAction, Continuation)>,
}

impl Control {
    /// Asks something of the participant of a local session.
    pub(super) fn submit_for(
        &mut self,
        sid: &ParticipantSid,
        action: ParticipantAction,
        mut then: Continuation,
    ) {
        let Some(session) = self.sessions.get_mut(sid) else { return };
        if outlasts_move(&action) {
            let UnansweredCommands { last_number, commands } = &mut session.unanswered;
            *last_number += 1;
            commands.push_back((*last_number, action.clone(), then));
            then = Continuation::OfSession { session: sid.clone(), number: *last_number };
        }

        let (room, identity) = (session.room.clone(), session.identity.clone());
        let action = RoomAction::Participant { identity, sid: Some(sid.clone()), action };
        self.submit(&RoomCommand { room, action }, then);
    }

    /// The continuation of an answered command, unless its session has ended or repeated it.
    pub(super) fn take_continuation(
        &mut self,
        sid: &ParticipantSid,
        number: u64,
    ) -> Option<Continuation> {
        let commands = &mut self.sessions.get_mut(sid)?.unanswered.commands;
        let position = commands.iter().position(|(own, ..)| *own == number)?;
        commands.remove(position).map(|(.., then)| then)
    }

    /// Submits the commands that a move has overtaken again, under the session's new sid.
    pub(super) fn repeat_commands(&mut self, sid: &ParticipantSid, overtaken: UnansweredCommands) {
        for (_, action, mut then) in overtaken.commands {
            if let Continuation::Update { session, .. }
            | Continuation::Restrict { session, .. }
            | Continuation::Publish { session, .. } = &mut then
            {
                session.clone_from(sid);
            }
            self.submit_for(sid, action, then);
        }
    }
}

const fn outlasts_move(action: &ParticipantAction) -> bool {
    match action {
        ParticipantAction::Update { .. }
        | ParticipantAction::SetPermission { .. }
        | ParticipantAction::Publish { .. }
        | ParticipantAction::PublishWithTrailers { .. }
        | ParticipantAction::Unpublish { .. }
        | ParticipantAction::SetMuted { .. }
        | ParticipantAction::UpdateTrack { .. }
        | ParticipantAction::SetAudience { .. } => true,
        // An arrival activates the session, and its signalling task publishes the data tracks
        // again. Subscriptions are to the old room's tracks. A participant whose session
        // has left meanwhile is removed from the new room as an orphan.
        ParticipantAction::Activate
        | ParticipantAction::DataTracks(_)
        | ParticipantAction::SetSubscribed { .. }
        | ParticipantAction::Leave { .. }
        | ParticipantAction::LeaveFrom { .. }
        | ParticipantAction::Migrate { .. } => false,
    }
}
