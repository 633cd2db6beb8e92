//! Handlers for applied log commands and their events.

use gateway::node_api::{Joined, Leave, NodeError, Reply, SessionEvent};
use proto::{
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::Mid,
    room::{
        Command, Event, LeaveReason, Participant, ParticipantState, Publication,
        command::{Action, ParticipantAction},
        event::EventKind,
    },
    time::LogTime,
};
use sfu_shard::api::Command as ShardCommand;

use super::{
    Continuation, Control, Feeds, Replica, ingress, media, refusal_of,
    session::{Activation, Downlink, Session, Uplink},
    silence::as_seen,
};
use crate::replica::{Applied, Happened};

/// Media must be up this long after the join. Shorter cuts off slow networks, longer keeps ghosts.
const ACTIVATE_AFTER_MAX: std::time::Duration = std::time::Duration::from_secs(60);

/// Most egress commands queued for a retry.
const UNHEARD_MAX: usize = 1_024;

impl<R: Replica> Control<R> {
    pub(super) fn on_happened(&mut self, happened: Happened) {
        match happened {
            Happened::Applied(applied) => self.on_applied(applied),
            Happened::Mixed { ticket, result } => self.on_mixed(ticket, result),
            Happened::Ingress { ticket, result } => self.on_ingressed(ticket, result),
            Happened::Refused { ticket, refusal } => {
                if let Some(then) = self.waiting.remove(&ticket) {
                    self.refuse(then, refusal);
                }
            }
            Happened::Restored => self.on_restored(),
        }
    }

    /// Handles a log gap: the skipped events cannot be delivered, so sessions rejoin for a fresh
    /// view.
    fn on_restored(&mut self) {
        tracing::warn!("log gap after snapshot; restarting all sessions");
        let sessions: Vec<ParticipantSid> = self.sessions.keys().cloned().collect();
        for sid in sessions {
            self.end_session(&sid, LeaveReason::SignalLost, true);
        }
        self.tell_calls();
        self.hold_mixes();
        self.plan_ingresses();
    }

    fn on_applied(&mut self, applied: Applied) {
        let foreign = applied.ticket.is_none();
        let then = applied.ticket.and_then(|ticket| self.waiting.remove(&ticket));
        let result = applied.result.map(|events| {
            self.tell_back_ends(&events);
            for event in events {
                self.on_event(event, foreign);
            }
        });
        self.on_mix_events(applied.mixes);
        self.on_ingress_events(applied.ingresses);
        let then = then.unwrap_or(Continuation::None);
        match result {
            Ok(()) => self.go_on(applied.at, then),
            Err(reject) => self.refuse(then, refusal_of(&reject)),
        }
    }

    /// The command of a continuation was applied.
    pub(super) fn go_on(&mut self, at: LogTime, then: Continuation) {
        match then {
            Continuation::None | Continuation::Publish { .. } | Continuation::Insist { .. } => {}
            Continuation::Join { join, sid, reply, feeds } => {
                self.open_session(at, *join, (sid, reply), feeds);
            }
            Continuation::Update { session, request } => {
                self.tell(&session, SessionEvent::Updated { request, result: Ok(()) });
            }
            Continuation::Call { then, reply } => {
                let answer = self.answer(then);
                let _ = reply.send(answer);
            }
            Continuation::Move { moving, reply } => self.enter(*moving, reply),
            Continuation::Moved { moving, reply } => self.arrive(*moving, reply),
            Continuation::Mix { mix, reply } => {
                let _ = reply.send(self.mix_of(&mix));
            }
            Continuation::Ingress { ingress, reply } => {
                let _ = reply.send(Ok(self.ingress_of(&ingress)));
            }
        }
    }

    /// The command of a continuation was refused, by the state machine or on its way there.
    pub(super) fn refuse(&mut self, then: Continuation, refusal: NodeError) {
        match then {
            Continuation::None => {}
            Continuation::Insist { command } => {
                if self.stage.unheard.len() < UNHEARD_MAX {
                    self.stage.unheard.push(*command);
                }
            }
            Continuation::Join { reply, .. } => {
                let _ = reply.send(Err(refusal));
            }
            Continuation::Update { session, request } => {
                self.tell(&session, SessionEvent::Updated { request, result: Err(refusal) });
            }
            Continuation::Publish { session, mid, cid } => {
                self.unbind(&session, mid);
                self.tell(&session, SessionEvent::PublishRefused { cid, refusal });
            }
            Continuation::Call { reply, .. }
            | Continuation::Move { reply, .. }
            | Continuation::Mix { reply, .. }
            | Continuation::Ingress { reply, .. } => {
                let _ = reply.send(Err(refusal));
            }
            Continuation::Moved { moving, reply } => self.strand(&moving, reply, refusal),
        }
    }

    fn unbind(&mut self, session: &ParticipantSid, mid: Mid) {
        if let Some(session) = self.sessions.get_mut(session) {
            session.uplink.bound.remove(&mid);
        }
    }

    /// The participant is in the room: gives it a peer, answers the gateway, and subscribes it.
    fn open_session(
        &mut self,
        at: LogTime,
        join: gateway::node_api::Join,
        (sid, reply): (ParticipantSid, Reply<Joined>),
        feeds: Feeds,
    ) {
        let state = self.replica.state();
        let found = state.participant(&join.room, &join.identity).filter(|p| p.sid == sid);
        let (Some(participant), Some(room)) = (found.cloned(), state.room(&join.room)) else {
            // Replaced or removed before it was opened; the gateway sees the reply dropped.
            return;
        };
        // The token may have been revoked while the join was on its way through the log.
        if let Err(refusal) = self.check_token(&join.room, &join.identity, join.token.as_ref()) {
            let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
            let (identity, sid) = (join.identity, Some(sid));
            let action = Action::Participant { identity, sid, action };
            self.submit(&Command { room: join.room, action }, Continuation::None);
            let _ = reply.send(Err(refusal));
            return;
        }
        let (room, others) = (self.told(room), self.visible_others(&join.room, &sid));
        let shard = self.least_loaded_shard();
        let config = feeds.is_none().then(|| media::peer_config(&join));
        let (peer, is_fed) = (self.open_peer(shard, config), feeds.is_some());
        let session = Session {
            room: join.room.clone(),
            identity: join.identity.clone(),
            sid: sid.clone(),
            peer,
            shard,
            dual: !join.single_pc,
            activation: Activation::Waiting { until: at + ACTIVATE_AFTER_MAX },
            events: join.events,
            token: join.token,
            uplink: if is_fed { ingress::uplink() } else { Uplink::default() },
            downlink: Downlink::default(),
            feeds,
        };
        tracing::info!(room = %session.room, identity = %session.identity, participant = %sid, %peer, shard = shard.0, "session opened");
        self.index.peers.insert(peer, sid.clone());
        let room_index = self.index.rooms.entry(join.room).or_default();
        room_index.insert(join.identity, sid.clone());
        self.sessions.insert(sid.clone(), session);
        if reply.send(Ok(Joined { participant, room, others })).is_err() {
            self.end_session(&sid, LeaveReason::SignalLost, false);
            return;
        }
        if is_fed {
            // It came because it has something to send.
            self.submit_for(&sid, ParticipantAction::Activate, Continuation::None);
        }
        self.reconcile_all_subscriptions(&sid);
    }

    /// The participants in a room that `except` may see.
    pub(super) fn visible_others(
        &self,
        room: &RoomName,
        except: &ParticipantSid,
    ) -> Vec<Participant> {
        let all = self.replica.state().participants(room);
        let visible = all.filter(|p| p.sid != *except && !p.permission.hidden);
        visible.map(|p| as_seen(p, except, &self.news.silent)).collect()
    }

    /// Acts on what a command of this node or, if `foreign`, of another one did.
    fn on_event(&mut self, event: Event, foreign: bool) {
        let room = event.room;
        self.stage.touch(&room);
        match event.kind {
            EventKind::RoomOpened(opened) => {
                tracing::info!(%room, sid = %opened.sid, "room opened");
                self.calls.opened(&room);
            }
            EventKind::RoomChanged(changed) => self.news.room(changed),
            EventKind::RoomClosed(closed, reason) => {
                tracing::info!(%room, sid = %closed.sid, ?reason, "room closed");
                self.calls.closed(&room);
                self.news.forget(&room);
            }
            EventKind::ParticipantJoined(participant) => {
                self.look_for_split(&room, &participant);
                self.news.participant(&room, participant);
            }
            EventKind::ParticipantChanged(participant) => {
                self.on_participant_changed(&room, participant);
            }
            EventKind::ParticipantLeft(participant, reason) => {
                self.on_participant_left(&room, participant, reason);
            }
            EventKind::TrackPublished(_, publication) => {
                self.on_track_published(&room, &publication)
            }
            EventKind::TrackChanged(owner, publication) => {
                let owner = self.session_of(&room, &owner).filter(|_| foreign);
                if let Some(owner) = owner {
                    // A moderator called another node. Nothing else changes a participant's tracks
                    // from there.
                    let (track, muted) = (publication.sid.clone(), publication.muted);
                    self.tell(&owner, SessionEvent::Muted { track, muted });
                }
                let key = self.index.keys.get(&publication.sid).copied();
                if let Some(home) = key.and_then(|key| self.index.tracks.get(&key)).map(|t| t.home)
                    && let Some(track) = key
                {
                    self.shard(home, ShardCommand::Mute { track, muted: publication.muted });
                }
            }
            EventKind::TrackUnpublished(identity, publication) => {
                self.on_track_unpublished(&room, &identity, publication);
            }
            EventKind::SubscriptionsChanged { subscriber, tracks } => {
                self.on_subscriptions_changed(&room, &subscriber, tracks);
            }
            EventKind::AccessChanged { publisher, subscriber, track, allowed } => {
                if let Some(sid) = self.session_of(&room, &subscriber) {
                    self.tell(&sid, SessionEvent::Access { publisher, track, allowed });
                }
            }
            EventKind::TokensRevoked(identity) => {
                tracing::info!(%room, %identity, "tokens revoked");
            }
            EventKind::ParticipantActivated(_) | EventKind::RevocationEnded(..) => {}
        }
    }

    /// The local session of an identity.
    fn session_of(&self, room: &RoomName, identity: &Identity) -> Option<ParticipantSid> {
        self.index.rooms.get(room)?.get(identity).cloned()
    }

    fn on_subscriptions_changed(
        &mut self,
        room: &RoomName,
        subscriber: &Identity,
        tracks: Vec<TrackSid>,
    ) {
        let Some(sid) = self.session_of(room, subscriber) else { return };
        if tracks.is_empty() {
            self.reconcile_all_subscriptions(&sid);
        }
        for track in tracks {
            self.reconcile_subscription(&sid, &track);
        }
    }

    fn on_track_unpublished(
        &mut self,
        room: &RoomName,
        publisher: &Identity,
        publication: Publication,
    ) {
        let sid = self.session_of(room, publisher);
        let bound = sid.filter(|sid| {
            let session = self.sessions.get(sid);
            session.is_some_and(|s| s.uplink.mid_of(&publication.sid).is_some())
        });
        self.stop_track(&publication.sid);
        if let Some(sid) = bound {
            self.tell(&sid, SessionEvent::Unpublished { track: publication.sid });
        }
    }

    fn on_participant_changed(&mut self, room: &RoomName, participant: Participant) {
        if let Some(session) = self.sessions.get_mut(&participant.sid) {
            let came_up = participant.state == ParticipantState::Active
                && session.activation != Activation::Active;
            if came_up {
                session.activation = Activation::Active;
            }
            if self.news.permission_changed(&participant) {
                self.tell(&participant.sid, SessionEvent::Permission(participant.clone()));
            }
        }
        self.news.participant(room, participant);
    }

    fn on_participant_left(&mut self, room: &RoomName, gone: Participant, reason: LeaveReason) {
        let sid = gone.sid.clone();
        if reason == LeaveReason::Removed {
            self.calls.removed(room, &gone.identity);
            self.revoke_undated(&sid);
        }
        self.news.left(room, gone, reason);
        if reason != LeaveReason::Moved && self.sessions.contains_key(&sid) {
            // A participant still hosted here was removed while this node was unreachable: it must
            // rejoin.
            let rejoin = reason == LeaveReason::NodeLost;
            self.drop_session(&sid, Some(Leave { reason, rejoin }));
        }
    }

    fn on_track_published(&mut self, room: &RoomName, publication: &Publication) {
        let owner = self.replica.state().track(room, &publication.sid).map(|(p, _)| p.sid.clone());
        let Some(owner) = owner else { return };
        let mid = self.sessions.get(&owner).and_then(|s| s.uplink.mid_of(&publication.sid));
        if let Some(mid) = mid {
            self.start_track(&owner, publication, mid);
        }
        self.reconcile_audience(room, &publication.sid);
    }
}
