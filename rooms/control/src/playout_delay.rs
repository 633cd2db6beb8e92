//! A room's playout delay, on its way into the log and from there to each subscriber.

use proto::{
    id::ParticipantSid,
    room::{RoomCommand, command::RoomAction},
};
use sfu_shard::api::ShardCommand;

use super::{Continuation, Control};

impl Control {
    /// Submits a command that may open a room, together with the playout delay in its settings.
    pub(super) fn submit_opening(&self, command: RoomCommand, then: Continuation) {
        match playout_delay_of(&command) {
            Some(delay) => self.submit_both([command, delay], then),
            None => self.submit(&command, then),
        }
    }

    /// Tells a session's shard the playout delay of its room, unless it is as before. A new session
    /// has none.
    pub(super) fn apply_playout_delay(&mut self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get_mut(sid) else { return };
        let room = self.updates.state().rooms.room(&session.room);
        let delay = room.and_then(|room| room.settings.playout_delay);
        if std::mem::replace(&mut session.downlink.playout_delay, delay) != delay {
            let command = ShardCommand::PlayoutDelay { peer: session.peer, delay };
            let shard = session.shard;
            self.shard(shard, command);
        }
    }
}

fn playout_delay_of(RoomCommand { room, action }: &RoomCommand) -> Option<RoomCommand> {
    let (RoomAction::Forward { room_sid: sid, settings, .. }
    | RoomAction::Join { room_sid: sid, create: Some(settings), .. }) = action
    else {
        return None;
    };
    let action = RoomAction::SetPlayoutDelay { sid: sid.clone(), delay: settings.playout_delay? };
    Some(RoomCommand { room: room.clone(), action })
}
