//! The server API: calls become commands, answers are read from the state after them.

use std::time::Duration;

use gateway_core::{
    auth::LEEWAY_S,
    node_api::{Answer, Call, NodeError, Reply, SessionEvent},
};
use proto::{
    error::{ErrorCode, Retry},
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    level::Level,
    room::{
        Command, LeaveReason, Reject,
        command::{Action, ParticipantAction, RevokedTokens, TokenDates},
    },
    time::LogTime,
};

use super::{Continuation, Control, other_nodes::DataMessage};
use crate::mint;

/// Retry delay after a failed readiness check.
const READY_RETRY_AFTER: Duration = Duration::from_secs(1);

/// What to answer once the command is applied.
#[derive(Debug)]
pub(super) enum PendingAnswer {
    /// That it is done.
    Done,
    /// The room.
    Room(RoomName),
    /// The participant.
    Participant(RoomName, Identity),
    /// The track, after its owner was notified.
    Muted { room: RoomName, track: TrackSid, muted: bool },
    /// The participant, after a second change that belongs to the first.
    Twice(Box<Command>, RoomName, Identity),
}

impl Control {
    pub(super) fn on_call(&self, call: Call, reply: Reply<Answer>) {
        match call {
            Call::Ready => {
                let _ = reply.send(self.readiness());
            }
            Call::CheckToken { room, identity, token } => {
                let checked = self.check_token(&room, &identity, Some(&token));
                let _ = reply.send(checked.map(|()| Answer::Done));
            }
            Call::ListRooms { names } => {
                let rooms = self.rooms().rooms();
                let listed = rooms.filter(|room| names.is_empty() || names.contains(&room.name));
                let _ = reply.send(Ok(Answer::Rooms(listed.collect())));
            }
            Call::ListParticipants { room } => {
                let _ = reply.send(Ok(self.participants_of(&room)));
            }
            Call::Participant { room, identity } => {
                let _ = reply.send(self.participant_of(&room, &identity));
            }
            Call::SendData { room, delivery, to, to_sids, payload } => {
                let _ = reply.send(self.send_from_outside(DataMessage {
                    room,
                    delivery,
                    to,
                    to_sids,
                    payload,
                }));
            }
            Call::MoveParticipant { room, identity, destination } => {
                self.move_participant(&room, &identity, destination, reply);
            }
            Call::RemoveParticipant { room, identity, revoke_before_s } => {
                self.remove(room, identity, revoke_before_s, reply);
            }
            call => self.on_changing_call(call, reply),
        }
    }

    /// Revokes tokens first, so that the removed participant cannot rejoin. At level 0 the log
    /// refuses the revocation, and the participant is only removed.
    fn remove(
        &self,
        room: RoomName,
        identity: Identity,
        revoke_before_s: Option<u64>,
        reply: Reply<Answer>,
    ) {
        let found = self.rooms().participant(&room, &identity);
        let joined_at = found.map(|participant| participant.joined_at);
        let tokens = match (revoke_before_s, joined_at) {
            (Some(issued_before_s), _) => {
                Some(RevokedTokens { issued_before_s, undated_until_s: u64::MAX })
            }
            (None, Some(joined_at)) => Some(until_removal(joined_at, self.now())),
            (None, None) => None,
        };
        if let Some(tokens) = tokens {
            let action = Action::Revoke { identity: identity.clone(), tokens };
            let command = Command { room: room.clone(), action };
            if joined_at.is_none() {
                self.submit(&command, call_then(PendingAnswer::Done, reply));
                return;
            }
            self.submit(&command, Continuation::None);
        }
        let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
        self.submit(&of_participant(room, identity, action), call_then(PendingAnswer::Done, reply));
    }

    fn on_changing_call(&self, call: Call, reply: Reply<Answer>) {
        let Some((command, then)) = room_call(call) else { return };
        if let PendingAnswer::Twice(second, room, identity) = then {
            let then = call_then(PendingAnswer::Participant(room, identity), reply);
            if self.log.level() >= Level::JOBS {
                return self.submit_both([command, *second], then);
            }
            self.submit(&command, Continuation::None);
            self.submit(&second, then);
            return;
        }
        self.submit(&command, call_then(then, reply));
    }

    /// Revokes a removed participant's token, and similar ones, if it has no issue time. Only the
    /// hosting node knows the token.
    pub(super) fn revoke_undated(&self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get(sid) else { return };
        let Some(TokenDates { issued_at_s: None, expires_at_s }) = session.token else { return };
        let tokens = RevokedTokens { issued_before_s: 0, undated_until_s: expires_at_s };
        let action = Action::Revoke { identity: session.identity.clone(), tokens };
        let command = Command { room: session.room.clone(), action };
        self.submit(&command, Continuation::None);
    }

    /// Reads the answer from the state, after the command was applied.
    pub(super) fn answer(&mut self, then: PendingAnswer) -> Result<Answer, NodeError> {
        match then {
            PendingAnswer::Done => Ok(Answer::Done),
            PendingAnswer::Room(room) => self
                .rooms()
                .room(&room)
                .map(Answer::Room)
                .ok_or_else(|| NodeError::from(Reject::RoomNotFound { room })),
            PendingAnswer::Participant(room, identity)
            | PendingAnswer::Twice(_, room, identity) => self.participant_of(&room, &identity),
            PendingAnswer::Muted { room, track, muted } => {
                let found = self.rooms().track(&room, &track);
                let Some((owner, publication)) = found.map(|(o, p)| (o.sid.clone(), p.clone()))
                else {
                    return Err(NodeError::from(Reject::TrackNotFound { track }));
                };
                self.notify(&owner, SessionEvent::Muted { track, muted });
                Ok(Answer::Track(Box::new(publication)))
            }
        }
    }

    /// A room that is not open has no participants.
    fn participants_of(&self, room: &RoomName) -> Answer {
        Answer::Participants(self.rooms().participants(room).cloned().collect())
    }

    fn participant_of(&self, room: &RoomName, identity: &Identity) -> Result<Answer, NodeError> {
        let found = self.rooms().participant(room, identity).cloned();
        found.map(|p| Answer::Participant(Box::new(p))).ok_or_else(|| {
            NodeError::from(Reject::ParticipantNotFound { identity: identity.clone() })
        })
    }

    /// Without a leader joins fail, but an election is no reason to send clients elsewhere.
    fn readiness(&self) -> Result<Answer, NodeError> {
        let message = match (self.other_nodes.leaderless(), self.log.entries_to_catch_up()) {
            (false, 0) => return Ok(Answer::Done),
            (false, entries) => format!("the node is catching up: {entries} log entries to go"),
            (true, _) => "the node reaches no leader with a quorum".to_owned(),
        };
        let retry = Retry::After(READY_RETRY_AFTER);
        Err(NodeError { code: ErrorCode::NoLeader, message, retry })
    }

    fn send_from_outside(&self, data: DataMessage) -> Result<Answer, NodeError> {
        if self.rooms().room(&data.room).is_none() {
            return Err(NodeError::from(Reject::RoomNotFound { room: data.room }));
        }
        self.send_here(&data, None);
        self.send_to_nodes(&data);
        Ok(Answer::Done)
    }
}

/// The tokens of a participant who joined at `joined_at` and is removed now. The one of the join
/// was issued before it, maybe within the same second. One that is issued after the removal may
/// seem older than that, because clocks of issuers may be slow: it must be good.
pub(super) fn until_removal(joined_at: LogTime, now: LogTime) -> RevokedTokens {
    let surely_old_s = now.as_secs().saturating_sub(LEEWAY_S);
    let issued_before_s = surely_old_s.max(joined_at.as_secs() + 1);
    RevokedTokens { issued_before_s, undated_until_s: 0 }
}

/// The command of a call about a room as a whole.
fn room_call(call: Call) -> Option<(Command, PendingAnswer)> {
    match call {
        Call::CreateRoom { room, settings } => {
            let action = Action::Create { sid: mint::room_sid(), settings };
            Some((Command { room: room.clone(), action }, PendingAnswer::Room(room)))
        }
        Call::DeleteRoom { room } => {
            Some((Command { room, action: Action::Close }, PendingAnswer::Done))
        }
        Call::UpdateRoomMetadata { room, metadata } => {
            let action = Action::SetMetadata { metadata };
            Some((Command { room: room.clone(), action }, PendingAnswer::Room(room)))
        }
        call => participant_call(call),
    }
}

/// The command of a call about one participant; `None` for calls that change nothing.
fn participant_call(call: Call) -> Option<(Command, PendingAnswer)> {
    match call {
        Call::MuteTrack { room, identity, track, muted } => {
            let action = ParticipantAction::SetMuted { track: track.clone(), muted };
            let then = PendingAnswer::Muted { room: room.clone(), track, muted };
            Some((of_participant(room, identity, action), then))
        }
        Call::UpdateParticipant { room, identity, name, metadata, attributes, permission } => {
            let action = ParticipantAction::Update { name, metadata, attributes, by_self: false };
            let update = of_participant(room.clone(), identity.clone(), action);
            let Some(permission) = permission else {
                return Some((update, PendingAnswer::Participant(room, identity)));
            };
            let action = ParticipantAction::SetPermission { permission };
            let second = of_participant(room.clone(), identity.clone(), action);
            Some((update, PendingAnswer::Twice(Box::new(second), room, identity)))
        }
        Call::UpdateSubscriptions { room, identity, tracks, subscribed } => {
            let action = ParticipantAction::SetSubscribed { tracks, subscribed };
            Some((of_participant(room, identity, action), PendingAnswer::Done))
        }
        Call::CreateRoom { .. }
        | Call::DeleteRoom { .. }
        | Call::UpdateRoomMetadata { .. }
        | Call::Ready
        | Call::CheckToken { .. }
        | Call::ListRooms { .. }
        | Call::ListParticipants { .. }
        | Call::Participant { .. }
        | Call::RemoveParticipant { .. }
        | Call::SendData { .. }
        | Call::MoveParticipant { .. } => None,
    }
}

fn call_then(then: PendingAnswer, reply: Reply<Answer>) -> Continuation {
    Continuation::Call { then, reply }
}

fn of_participant(room: RoomName, identity: Identity, action: ParticipantAction) -> Command {
    Command { room, action: Action::Participant { identity, sid: None, action } }
}
