//! The calls of the server API that need this node's sessions, and those that read rooms.

use std::time::Duration;

use platform_auth::LEEWAY_S;
use proto::{
    error::{ErrorCode, Retry},
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    room::{
        LeaveReason, Reject, RoomCommand,
        command::{ParticipantAction, RevokedTokens, RoomAction, TokenDates},
    },
    time::LogTime,
};
use rooms_signal::node_api::{AdminAnswer, AdminCall, NodeError, Reply, SessionEvent};

use super::{Continuation, Control, other_nodes::DataMessage};

/// Retry delay after a failed readiness check.
const READY_RETRY_AFTER: Duration = Duration::from_secs(1);

/// What to answer once the command is applied.
#[derive(Debug)]
pub(super) enum PendingAnswer {
    /// That it is done.
    Done,
    /// That it is done, if these tokens are revoked by then.
    Revoked(RoomName, Identity, RevokedTokens),
    /// That the participant is not found, if these tokens are revoked by then.
    RevokedAbsent(RoomName, Identity, RevokedTokens),
    /// The track, after its owner was notified.
    Muted { room: RoomName, track: TrackSid, muted: bool },
}

impl Control {
    pub(super) fn on_call(&mut self, call: AdminCall, reply: Reply<AdminAnswer>) {
        match call {
            AdminCall::CatchUp => {
                self.drain_log();
                let _ = reply.send(Ok(AdminAnswer::Done));
            }
            AdminCall::Ready => {
                let _ = reply.send(self.readiness());
            }
            // For reads the handler has waited for the log, whose events this loop may not have
            // handled yet.
            AdminCall::ListRooms { names } => {
                let state = self.log.state();
                let rooms = state.rooms.rooms();
                let listed = rooms.filter(|room| names.is_empty() || names.contains(&room.name));
                let shown = listed.map(|room| state.show_room(room));
                let _ = reply.send(Ok(AdminAnswer::Rooms(shown.collect())));
            }
            AdminCall::ListParticipants { room } => {
                let _ = reply.send(Ok(self.participants_of(&room)));
            }
            AdminCall::Participant { room, identity } => {
                let _ = reply.send(participant_of(&self.log.state().rooms, &room, &identity));
            }
            AdminCall::SendData { room, delivery, to, to_sids, payload } => {
                let _ = reply.send(self.send_from_outside(DataMessage {
                    room,
                    delivery,
                    to,
                    to_sids,
                    payload,
                }));
            }
            AdminCall::MoveParticipant { room, identity, destination } => {
                self.drain_log();
                self.move_participant(&room, &identity, destination, reply);
            }
            AdminCall::ForwardParticipant { room, identity, destination } => {
                self.forward_participant(room, identity, destination, reply);
            }
            AdminCall::RemoveParticipant { room, identity, revoke_before_s } => {
                // A join whose events still wait here would keep its token.
                self.drain_log();
                let room = self.room_within_meeting(room, &identity, revoke_before_s.is_some());
                self.remove(room, identity, revoke_before_s, reply);
            }
            AdminCall::MuteTrack { room, identity, track, muted } => {
                let action = ParticipantAction::SetMuted { track: track.clone(), muted };
                let command = of_participant(room.clone(), identity, action);
                self.submit(
                    &command,
                    call_then(PendingAnswer::Muted { room, track, muted }, reply),
                );
            }
        }
    }

    /// The room itself, unless somebody is only in another room of its meeting. A revocation is
    /// meant for the person, so for that a forwarded copy does not count.
    fn room_within_meeting(&self, room: RoomName, identity: &Identity, revokes: bool) -> RoomName {
        // A rehearsal may refuse a removal before this loop has seen the move that overtook it.
        let state = self.log.state();
        let found = state.rooms.participant(&room, identity);
        let is_there = found.is_some_and(|who| !revokes || !who.kind.is_forwarded());
        if is_there {
            return room;
        }
        let elsewhere = state.meeting(&room).sessions(identity).next();
        elsewhere.map_or_else(|| room.clone(), |(other, _)| other.clone())
    }

    /// Revokes tokens first, so that the removed participant cannot rejoin. If they cannot be
    /// revoked, it is removed all the same, and the answer is an error. Somebody who has left loses
    /// their tokens too.
    fn remove(
        &self,
        room: RoomName,
        identity: Identity,
        revoke_before_s: Option<u64>,
        reply: Reply<AdminAnswer>,
    ) {
        let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
        let leave = of_participant(room.clone(), identity.clone(), action);
        let state = self.log.state();
        let found = state.rooms.participant(&room, &identity);
        let tokens = match (revoke_before_s, found) {
            (Some(issued_before_s), _) => {
                RevokedTokens { issued_before_s, undated_until_s: u64::MAX }
            }
            (None, Some(participant)) if !participant.kind.is_forwarded() => {
                until_removal(participant.joined_at, self.now())
                    .union(self.undated_tokens(&participant.sid).unwrap_or_default())
            }
            // A forwarded participant came without a token.
            (None, Some(_)) => return self.submit(&leave, call_then(PendingAnswer::Done, reply)),
            (None, None) => {
                return self.revoke_absent(room, identity, RevokedTokens::default(), reply);
            }
        };

        let allowed = self.rooms().may_revoke(self.now(), self.log.level(), &room, &identity);
        let action = RoomAction::Revoke { identity: identity.clone(), tokens };
        let revoke = RoomCommand { room: room.clone(), action };
        let then = PendingAnswer::Revoked(room, identity, tokens);
        match (found, allowed) {
            // A move between the two would leave somebody connected whose tokens are revoked.
            (Some(_), Ok(())) => self.submit_both([revoke, leave], call_then(then, reply)),
            (Some(_), Err(_)) => self.submit(&leave, call_then(then, reply)),
            (None, Ok(())) => self.submit(&revoke, call_then(then, reply)),
            (None, Err(reject)) => {
                let _ = reply.send(Err(revocation_refused(reject)));
            }
        }
    }

    /// Revokes the tokens of somebody who is not in the meeting: `known`, and those that a removal
    /// during their last visit would have revoked.
    fn revoke_absent(
        &self,
        room: RoomName,
        identity: Identity,
        known: RevokedTokens,
        reply: Reply<AdminAnswer>,
    ) {
        // This loop may not have handled their departure yet.
        let leaving = self.rooms().participant(&room, &identity).map(|who| who.joined_at);
        let joined_at = leaving.or_else(|| self.past_sessions.last_join(&room, &identity));
        // Some back ends remove each identity before its join. They must not use up the revocations
        // that real removals need.
        let is_stranger = joined_at.is_none() && known == RevokedTokens::default();
        if is_stranger && !self.rooms().has_spare_revocations(self.now(), self.log.level(), &room) {
            let mut refusal = self.not_found(room, identity);
            refusal.message.push_str("; no token was revoked, so pass revoke_token_ts for that");
            let _ = reply.send(Err(refusal));
            return;
        }

        let joined_by = joined_at.unwrap_or_default().max(self.past_sessions.unknown_until());
        let tokens = RevokedTokens {
            undated_until_s: self.past_sessions.undated_until_s(&room, &identity),
            ..until_removal(joined_by, self.now())
        };
        let tokens = tokens.union(known);

        if let Err(reject) = self.rooms().may_revoke(self.now(), self.log.level(), &room, &identity)
        {
            let _ = reply.send(Err(revocation_refused(reject)));
            return;
        }
        let action = RoomAction::Revoke { identity: identity.clone(), tokens };
        let revoke = RoomCommand { room: room.clone(), action };
        self.submit(
            &revoke,
            call_then(PendingAnswer::RevokedAbsent(room, identity, tokens), reply),
        );
    }

    /// The answer about somebody who is not in a room, which may be closed.
    fn not_found(&self, room: RoomName, identity: Identity) -> NodeError {
        let is_open = self.rooms().room(&room).is_some();
        NodeError::from(if is_open {
            Reject::ParticipantNotFound { identity }
        } else {
            Reject::RoomNotFound { room }
        })
    }

    /// Answers a call whose command was refused. A removal follows somebody whom another node has
    /// meanwhile moved within the meeting, and revokes the tokens of somebody who has just left.
    pub(super) fn refuse_call(
        &self,
        then: PendingAnswer,
        reply: Reply<AdminAnswer>,
        refusal: NodeError,
    ) {
        // Another removal has taken the room's last revocation.
        if let PendingAnswer::Revoked(room, identity, _) = &then
            && refusal.code == ErrorCode::TooManyRevocations
            && self.rooms().participant(room, identity).is_some()
        {
            let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
            let leave = of_participant(room.clone(), identity.clone(), action);
            return self.submit(&leave, call_then(then, reply));
        }
        if let PendingAnswer::Revoked(room, identity, tokens) = then
            && matches!(refusal.code, ErrorCode::ParticipantNotFound | ErrorCode::RoomNotFound)
        {
            let other = self.room_within_meeting(room.clone(), &identity, true);
            let has_callers_date = tokens.undated_until_s == u64::MAX;
            let is_absent = self.log.state().rooms.participant(&room, &identity).is_none();
            if other != room || (has_callers_date && is_absent) {
                let revoke_before_s = has_callers_date.then_some(tokens.issued_before_s);
                return self.remove(other, identity, revoke_before_s, reply);
            }
            if is_absent {
                return self.revoke_absent(room, identity, tokens, reply);
            }
        }
        let _ = reply.send(Err(refusal));
    }

    /// Refuses to acknowledge a revocation that is not in the state.
    fn check_revoked(
        &self,
        room: &RoomName,
        identity: &Identity,
        tokens: RevokedTokens,
    ) -> Result<(), NodeError> {
        let revoked = self.rooms().revoked_tokens(room, identity);
        if revoked.union(tokens) == revoked {
            return Ok(());
        }
        self.rooms()
            .may_revoke(self.now(), self.log.level(), room, identity)
            .map_err(revocation_refused)?;
        let message = "the tokens were not revoked; repeat the call with revoke_token_ts";
        Err(NodeError::new(ErrorCode::OutcomeUnknown, message))
    }

    /// Revokes a removed participant's undated tokens, if the removal came through another node.
    pub(super) fn revoke_undated(&self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get(sid) else { return };
        let Some(tokens) = self.undated_tokens(sid) else { return };
        self.extend_revocation(&session.room, &session.identity, tokens);
    }

    /// Extends a revocation to the undated tokens with which its subject has been at this node.
    pub(super) fn revoke_undated_of_past(&self, room: &RoomName, identity: &Identity) {
        let undated_until_s = self.past_sessions.undated_until_s(room, identity);
        let tokens = RevokedTokens { issued_before_s: 0, undated_until_s };
        self.extend_revocation(room, identity, tokens);
    }

    /// Remembers the undated token of a session that ends, for a removal that comes later.
    pub(super) fn remember_undated(&mut self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get(sid) else { return };
        let Some(RevokedTokens { undated_until_s, .. }) = self.undated_tokens(sid) else { return };
        self.past_sessions.add(&session.room, &session.identity, LogTime(0), undated_until_s);
    }

    fn extend_revocation(&self, room: &RoomName, identity: &Identity, tokens: RevokedTokens) {
        let revoked = self.rooms().revoked_tokens(room, identity);
        if revoked.union(tokens) != revoked {
            let action = RoomAction::Revoke { identity: identity.clone(), tokens };
            self.submit(&RoomCommand { room: room.clone(), action }, Continuation::None);
        }
    }

    /// A participant's token and those that expire earlier, if it has no issue time. Only the
    /// hosting node knows the token.
    fn undated_tokens(&self, sid: &ParticipantSid) -> Option<RevokedTokens> {
        let TokenDates { issued_at_s, expires_at_s } = self.sessions.get(sid)?.token?;
        let tokens = RevokedTokens { issued_before_s: 0, undated_until_s: expires_at_s };
        issued_at_s.is_none().then_some(tokens)
    }

    /// Reads the answer from the state, after the command was applied.
    pub(super) fn answer(&mut self, then: PendingAnswer) -> Result<AdminAnswer, NodeError> {
        match then {
            PendingAnswer::Done => Ok(AdminAnswer::Done),
            PendingAnswer::Revoked(room, identity, tokens) => {
                self.check_revoked(&room, &identity, tokens).map(|()| AdminAnswer::Done)
            }
            PendingAnswer::RevokedAbsent(room, identity, tokens) => {
                self.check_revoked(&room, &identity, tokens)?;
                Err(self.not_found(room, identity))
            }
            PendingAnswer::Muted { room, track, muted } => {
                let found = self.rooms().track(&room, &track);
                let Some((owner, publication)) = found.map(|(o, p)| (o.sid.clone(), p.clone()))
                else {
                    return Err(NodeError::from(Reject::TrackNotFound { track }));
                };
                self.notify(&owner, SessionEvent::Muted { track, muted });
                Ok(AdminAnswer::Track(Box::new(publication)))
            }
        }
    }

    /// A room that is not open has no participants.
    fn participants_of(&self, room: &RoomName) -> AdminAnswer {
        AdminAnswer::Participants(self.log.state().rooms.participants(room).cloned().collect())
    }

    /// Without a leader joins fail, but an election is no reason to send clients elsewhere.
    fn readiness(&self) -> Result<AdminAnswer, NodeError> {
        let sickness = self.log.reason_to_stand_aside();
        let message =
            match (sickness, self.other_nodes.leaderless(), self.log.entries_to_catch_up()) {
                (None, false, 0) => return Ok(AdminAnswer::Done),
                (Some(reason), ..) => {
                    format!("the node stands aside. {}", reason.trim_end_matches('.'))
                }
                (None, false, entries) => {
                    format!("the node is catching up: {entries} log entries to go")
                }
                (None, true, _) => "the node reaches no leader with a quorum".to_owned(),
            };
        let retry = Retry::After(READY_RETRY_AFTER);
        Err(NodeError { code: ErrorCode::NoLeader, message, retry })
    }

    pub(super) fn send_from_outside(
        &mut self,
        data: DataMessage,
    ) -> Result<AdminAnswer, NodeError> {
        if self.rooms().room(&data.room).is_none() {
            return Err(NodeError::from(Reject::RoomNotFound { room: data.room }));
        }
        self.send_here(&data, None);
        self.send_to_nodes(&data);
        Ok(AdminAnswer::Done)
    }
}

/// The tokens of a participant who joined at `joined_at` and is removed now. The one of the join
/// was issued before it, maybe within the same second. One that is issued after the removal may
/// seem older than that, because clocks of issuers may be slow: it must be good.
pub(super) fn until_removal(joined_at: LogTime, now: LogTime) -> RevokedTokens {
    let surely_old_s = now.as_secs().saturating_sub(LEEWAY_S);
    // Log time, by which the join is stamped, can be far ahead of the clocks of issuers.
    let joined_at_s = joined_at.as_secs().min(now.as_secs().saturating_add(LEEWAY_S));
    let issued_before_s = surely_old_s.max(joined_at_s + 1);
    RevokedTokens { issued_before_s, undated_until_s: 0 }
}

fn participant_of(
    rooms: &state_rooms::Rooms,
    room: &RoomName,
    identity: &Identity,
) -> Result<AdminAnswer, NodeError> {
    let found = rooms.participant(room, identity).cloned();
    found
        .map(|p| AdminAnswer::Participant(Box::new(p)))
        .ok_or_else(|| NodeError::from(Reject::ParticipantNotFound { identity: identity.clone() }))
}

fn revocation_refused(reject: Reject) -> NodeError {
    metrics::counter!("stoa_revocations_refused_total").increment(1);
    reject.into()
}

fn call_then(then: PendingAnswer, reply: Reply<AdminAnswer>) -> Continuation {
    Continuation::Call { then, reply }
}

fn of_participant(room: RoomName, identity: Identity, action: ParticipantAction) -> RoomCommand {
    RoomCommand { room, action: RoomAction::Participant { identity, sid: None, action } }
}
