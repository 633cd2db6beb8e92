//! Moving a participant to another room: it leaves one and enters the other, keeps its connections,
//! and publishes the same tracks again under the same sids.
//!
//! Both halves are one transaction, which any node may submit and the hosting node follows.

use std::collections::BTreeMap;

use proto::{
    id::{Identity, ParticipantSid, RoomName},
    media::Mid,
    room::{
        LeaveReason, Participant, Publication, Reject, RoomCommand, RoomEvent,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
    },
};
use rooms_signal::node_api::{AdminAnswer, Moved, Reply, SessionEvent, SessionMessage};
use state_machine::rooms::RoomDomainEvent;

use super::{
    Continuation, Control,
    calls::PendingAnswer,
    other_nodes::DataMessage,
    session::{Activation, LocalParticipant, PublishedSection},
};
use crate::mint;

/// A session answers to the sids of this many moves, of which its signalling task may not have
/// heard yet.
const FORMER_SIDS_MAX: usize = 8;

/// A participant between two rooms.
#[derive(Debug)]
pub(super) struct MoveState {
    from: ParticipantSid,
    to: RoomName,
    participant: Participant,
    /// Its bound sections, each with its publication unless that is still on its way to the log.
    sections: Vec<(Mid, PublishedSection, Option<Publication>)>,
}

impl Control {
    pub(super) fn move_participant(
        &self,
        room: &RoomName,
        identity: &Identity,
        to: RoomName,
        reply: Reply<AdminAnswer>,
    ) {
        let Some(leaving) = self.rooms().participant(room, identity) else {
            let missing = Reject::ParticipantNotFound { identity: identity.clone() };
            let _ = reply.send(Err(missing.into()));
            return;
        };
        if *room == to {
            let _ = reply.send(Ok(AdminAnswer::Done));
            return;
        }
        let action = ParticipantAction::Leave { reason: LeaveReason::Moved };
        let (identity, sid) = (identity.clone(), Some(leaving.sid.clone()));
        let leave = RoomCommand {
            room: room.clone(),
            action: RoomAction::Participant { identity, sid, action },
        };
        let (sid, publications) = (mint::participant_sid(), BTreeMap::new());
        let arriving = Participant { sid, publications, ..leaving.clone() };
        let then = Continuation::Call { then: PendingAnswer::Done, reply };
        self.submit_both([leave, self.join_command(to, arriving)], then);
    }

    /// The moves of local sessions among the events of a command. The end of breakout rooms can
    /// have many, each a departure and then a join.
    pub(super) fn local_moves(&self, events: &[RoomDomainEvent]) -> Vec<MoveState> {
        let changes = events.iter().filter_map(|event| match event {
            RoomDomainEvent::Changed(events) => Some(events),
            _ => None,
        });
        let mut moves = Vec::new();
        let mut under_way = None;
        for event in changes.flatten() {
            match &event.kind {
                EventKind::ParticipantLeft(who, LeaveReason::Moved) if !who.kind.is_forwarded() => {
                    under_way = Some(who);
                }
                EventKind::ParticipantJoined(arriving) => {
                    if let Some(leaving) = under_way.take() {
                        moves.extend(self.move_state(leaving, &event.room, arriving));
                    }
                }
                _ => {}
            }
        }
        moves
    }

    /// Keeps a client that is being moved from hearing that its tracks have ended in the old room:
    /// SDKs would stop its camera and microphone.
    pub(super) fn unbind_tracks_of_moved(&mut self, events: &[RoomEvent]) {
        for event in events {
            if let EventKind::ParticipantLeft(leaving, LeaveReason::Moved) = &event.kind
                && let Some(session) = self.sessions.get_mut(&leaving.sid)
                // A forwarded copy has the same sid.
                && session.room == event.room
            {
                session.uplink.bound.clear();
            }
        }
    }

    /// Notes what a local session publishes, before leaving ends it.
    fn move_state(
        &self,
        leaving: &Participant,
        to: &RoomName,
        arriving: &Participant,
    ) -> Option<MoveState> {
        let bound = self.sessions.get(&leaving.sid)?.uplink.bound.iter();
        let sections = bound.map(|(mid, bound)| {
            (*mid, bound.clone(), leaving.publications.get(&bound.track).cloned())
        });
        Some(MoveState {
            from: leaving.sid.clone(),
            to: to.clone(),
            participant: arriving.clone(),
            sections: sections.collect(),
        })
    }

    fn join_command(&self, room: RoomName, participant: Participant) -> RoomCommand {
        let (room_sid, create) = (mint::room_sid(), Some(self.room_policy.get().defaults.clone()));
        RoomCommand {
            room,
            action: RoomAction::Join { room_sid, create, participant: Box::new(participant) },
        }
    }

    /// The participant is in the other room: its session follows, and publishes again.
    pub(super) fn arrive(&mut self, moving: MoveState) {
        let sid = moving.participant.sid.clone();
        if let Some(mut session) = self.sessions.remove(&moving.from) {
            let overtaken = std::mem::take(&mut session.unanswered);
            let has_media = session.has_connected || session.activation == Activation::Active;
            self.adopt(session, &moving, &sid);
            // Without media it keeps the deadline of its join.
            if has_media {
                self.submit_for(&sid, ParticipantAction::Activate, Continuation::None);
            }
            for (mid, section, publication) in moving.sections {
                let cid = section.cid.clone();
                if let Some(session) = self.sessions.get_mut(&sid) {
                    session.uplink.bound.insert(mid, section);
                }
                let Some(publication) = publication else { continue };
                let action = ParticipantAction::publish(publication);
                self.submit_for(
                    &sid,
                    action,
                    Continuation::Publish { session: sid.clone(), mid, cid },
                );
            }
            self.repeat_commands(&sid, overtaken);
            self.apply_playout_delay(&sid);
            self.reconcile_all_subscriptions(&sid);
        }
    }

    /// The present sid of the session that had this one before a move.
    pub(super) fn sid_after_move(&self, former: &ParticipantSid) -> Option<ParticipantSid> {
        let (peer, _) = self.index.former_sids.get(former)?;
        self.index.peers.get(peer).cloned()
    }

    /// Takes a message whose sender has yet to hear of its move.
    pub(super) fn on_message_under_former_sid(
        &mut self,
        former: &ParticipantSid,
        message: SessionMessage,
    ) {
        let Some((_, room)) = self.index.former_sids.get(former) else { return };
        match message {
            // It is meant for the old room, and was allowed by the rights there.
            SessionMessage::Data { delivery, to, to_sids, payload } => {
                let data = DataMessage { room: room.clone(), delivery, to, to_sids, payload };
                let _room_has_closed = self.send_from_outside(data);
            }
            // The handler publishes them again when it hears of the move.
            SessionMessage::DataTracks(_) => {}
            message => {
                if let Some(sid) = self.sid_after_move(former) {
                    self.on_message(&sid, message);
                }
            }
        }
    }

    /// Gives the local session its new room and sid.
    fn adopt(&mut self, mut session: LocalParticipant, moving: &MoveState, sid: &ParticipantSid) {
        self.index.peers.insert(session.peer, sid.clone());
        self.index.former_sids.insert(moving.from.clone(), (session.peer, session.room.clone()));
        session.former_sids.push_back(moving.from.clone());
        if session.former_sids.len() > FORMER_SIDS_MAX
            && let Some(oldest) = session.former_sids.pop_front()
        {
            self.index.former_sids.remove(&oldest);
        }
        if let Some(room) = self.index.rooms.get_mut(&session.room) {
            room.remove(&session.identity);
            if room.is_empty() {
                self.index.rooms.remove(&session.room);
            }
        }
        for track in std::mem::take(&mut session.downlink.tracks) {
            self.notifications.subscriptions -= 1;
            if let Some(track) = self.index.subscribed_key(&session.downlink, &track) {
                let command =
                    sfu_shard::api::ShardCommand::Unsubscribe { peer: session.peer, track };
                self.shard(session.shard, command);
            }
        }
        session.downlink.backups.clear();
        session.downlink.waiting = crate::subscription_limit::WaitingTracks::default();
        session.downlink.views.clear();
        session.uplink.bound.clear();
        session.uplink.heard.clear();
        session.room = moving.to.clone();
        session.sid = sid.clone();
        // Its place in line was that of the old sid.
        session.awaits_step = false;
        let room_index = self.index.rooms.entry(moving.to.clone()).or_default();
        room_index.insert(session.identity.clone(), sid.clone());
        self.sessions.insert(sid.clone(), session);
        self.record_device(sid);
        let state = self.rooms();
        let found = state.participant(&moving.to, &moving.participant.identity).cloned();
        if let (Some(participant), Some(room)) = (found, state.room(&moving.to)) {
            let room = self.updates.state().show_room(room);
            let others = self.visible_others(&room, &participant.identity);
            let moved = Moved { room, participant, others };
            self.notify(sid, SessionEvent::Moved(Box::new(moved)));
        }
    }
}
