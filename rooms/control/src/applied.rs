//! Makes this node's sessions and media follow the replicated log.
//!
//! A *participant* is an entry in a room's replicated roster, which every node has. Its *session*
//! exists only at the node that the client is connected to, with a WebRTC *peer* on a *shard* (a
//! media thread). Both go by the participant's *sid*, which is new after each join and each *move*
//! to another room. A *migration* to another node keeps it.
//!
//! The control loop never edits a room. It submits a command with a [`Continuation`], which says
//! what to do with the result, and receives [`Update`]s in log order:
//!
//! | update | arrives at | effect |
//! |---|---|---|
//! | `Events` of a command | every node | notify sessions; start and stop media; drop sessions |
//! | `Done`, after the events | the submitter | run the continuation, or pass on the refusal |
//! | `Gap`: events were lost | a node that fell behind | all its clients must join again |
//!
//! **The roster decides, and sessions follow.** A session opens only for a participant that the
//! roster has at this node, and goes when that participant does. `self.rooms()` is never ahead of
//! the command whose events are handled. The order of updates is [`cluster_log::Subscription`]'s.
//!
//! ```text
//! Ann joins at node 1, and a moderator removes her at node 2:
//!
//! update                      node 1                            node 2
//! Events: ParticipantJoined   notifies the room's sessions      notifies the room's sessions
//! Done: Join                  opens her session, answers her
//! Events: ParticipantLeft     notifies, and drops her session   notifies
//! Done: Call                                                    answers the moderator
//! ```
//!
//! Of the methods in other files, `drop_session` closes a session and tells its client, and
//! `end_session` also submits the participant's departure; its last argument asks the client to
//! join again. Both, like `notify`, do nothing for a sid without a session here. The `reconcile_`
//! methods make what sessions receive match the subscriptions in the roster. `self.calls` shares
//! the open rooms with chat, whereas a `Call` is a request to the admin API.

use std::collections::VecDeque;

use cluster_log::{SubmitError, Update};
use proto::{
    application::ApplicationRefusal,
    error::ErrorCode,
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::{Delivery, Mid},
    room::{
        LeaveReason, Participant, ParticipantState, Publication, Reject, RoomCommand, RoomEvent,
        command::{ParticipantAction, RoomAction},
        event::EventKind,
    },
    time::LogTime,
};
use rooms_signal::{
    livekit::{
        data,
        reserved::{SERVER_TOPIC_PREFIX, is_server_topic},
    },
    node_api::{JoinedSession, Leave, NodeError, Reply, SessionEvent},
};
use sfu_shard::api::ShardCommand;
use state_machine::rooms::{RoomDomainEvent, Rooms};

use super::{
    Continuation, Control, InjectedTrackSender, ingress, media,
    other_nodes::DataMessage,
    session::{Activation, Downlink, LocalParticipant, Uplink},
    session_commands::UnansweredCommands,
};

/// Media must be up this long after the join. Shorter cuts off slow networks, longer keeps ghosts.
const ACTIVATE_AFTER_MAX: std::time::Duration = std::time::Duration::from_secs(60);

impl Control {
    pub(super) fn on_update(&mut self, update: Update<Rooms, Continuation>) {
        match update {
            Update::Events { events, is_local } => {
                // A move is a departure and a join. The session follows when both are handled.
                let moves = self.local_moves(&events);
                // The end of breakout rooms moves an ingress, and then dismisses it by its new sid.
                let mut dismissals = Vec::new();
                for event in events {
                    if !moves.is_empty() && matches!(event, RoomDomainEvent::Dismissed(_)) {
                        dismissals.push(event);
                    } else {
                        self.on_domain_event(event, is_local);
                    }
                }

                for moving in moves {
                    self.arrive(moving);
                }
                for event in dismissals {
                    self.on_domain_event(event, is_local);
                }
            }
            Update::Done(then, Ok(())) => self.run_continuation(then),
            Update::Done(then, Err(error)) => {
                if let SubmitError::Rejected(Reject::Application(ApplicationRefusal::Limit(
                    reached,
                ))) = &error
                {
                    cluster_log::count_limit_refusal(reached);
                }
                self.refuse(then, error.into());
            }
            Update::Gap => self.on_gap(),
        }
    }

    /// Handles a log gap: the skipped events cannot be delivered, so sessions rejoin for a fresh
    /// view.
    fn on_gap(&mut self) {
        // No finding: the clients connect again.
        tracing::warn!("gap in the log events; restarting all sessions");
        let sessions: Vec<ParticipantSid> = self.sessions.keys().cloned().collect();
        for sid in sessions {
            self.end_session(&sid, LeaveReason::SignalLost, true);
        }

        self.past_sessions.miss_until(self.now());

        // What else was derived from events is rebuilt from the state.
        self.notifications.forget_rosters();
        self.reset_remote_tracks();
        self.data_tracks.touch_all();
        self.publish_open_rooms();
    }

    fn on_domain_event(&mut self, event: RoomDomainEvent, is_local: bool) {
        match event {
            // This calls `on_event` for each, except for those about forwarded participants.
            RoomDomainEvent::Changed(events) => self.on_changes(events, !is_local),
            RoomDomainEvent::RightsChanged { meeting, bearer } => {
                self.calls.rights_changed(&meeting, bearer);
            }
            // Clients see in the room whether it is recorded or streamed.
            RoomDomainEvent::EgressChanged(room) => {
                if let Some(room) = self.rooms().room(&room) {
                    self.notifications.room(room);
                }
            }
            // The ingress behind this participant was changed or deleted.
            RoomDomainEvent::Dismissed(sid) => self.end_session(&sid, LeaveReason::Removed, false),
            RoomDomainEvent::MutedAgain { owner, track } => {
                // The node that was called tells its own session when it answers.
                if !is_local {
                    self.notify(&owner, SessionEvent::Muted { track, muted: true });
                }
            }
            RoomDomainEvent::Announced { room, event, json } => {
                let topic = format!("{SERVER_TOPIC_PREFIX}{event}");
                debug_assert!(is_server_topic(&topic), "clients could forge {topic}: reserve it");
                let payload = data::from_server(&topic, json.as_bytes());

                // Every node gets the event, and serves its own sessions. No recipients means all.
                let (delivery, to, to_sids) = (Delivery::Reliable, Vec::new(), Vec::new());
                self.send_here(&DataMessage { room, delivery, to, to_sids, payload }, None);
            }
        }
    }

    /// The command of a continuation was applied.
    fn run_continuation(&mut self, then: Continuation) {
        match then {
            // The events have told of the success. These matter only after a refusal.
            Continuation::None
            | Continuation::Publish { .. }
            | Continuation::Restrict { .. }
            | Continuation::DataTrack { .. }
            | Continuation::DataSubscription => {}
            // A session keeps its commands with their continuations, to repeat them after a move.
            Continuation::OfSession { session, number } => {
                if let Some(then) = self.take_continuation(&session, number) {
                    self.run_continuation(then);
                }
            }
            Continuation::Join { join, sid, reply, feeds } => {
                self.open_session(self.now(), *join, (sid, reply), feeds);
            }
            Continuation::Update { session, request } => {
                self.notify(&session, SessionEvent::Updated { request, result: Ok(()) });
            }
            Continuation::Migrate { migration, reply } => self.on_migrated(*migration, reply),
            Continuation::Call { then, reply } => {
                let answer = self.answer(then);
                let _ = reply.send(answer);
            }
        }
    }

    /// The command of a continuation was refused, by the state machine or on its way there.
    pub(super) fn refuse(&mut self, then: Continuation, refusal: NodeError) {
        match then {
            Continuation::None => {}
            Continuation::OfSession { session, number } => {
                // Commands are tried against the latest state before they enter the log, so this
                // refusal can overtake the event that moves or ends the session. The command then
                // stays with the session, which repeats it if it was moved.
                let is_gone = matches!(
                    refusal.code,
                    ErrorCode::ParticipantNotFound | ErrorCode::RoomNotFound
                );
                if !is_gone && let Some(then) = self.take_continuation(&session, number) {
                    self.refuse(then, refusal);
                }
            }
            Continuation::Join { reply, .. } | Continuation::Migrate { reply, .. } => {
                let _ = reply.send(Err(refusal));
            }
            Continuation::Update { session, request } => {
                self.notify(&session, SessionEvent::Updated { request, result: Err(refusal) });
            }
            Continuation::Restrict { session, request } => {
                self.on_restriction_refused(&session, request, refusal.code);
            }
            Continuation::Publish { session, mid, cid } => {
                self.unbind(&session, mid);
                self.notify(&session, SessionEvent::PublishRefused { cid, refusal });
            }
            Continuation::DataTrack { session, handle } => {
                self.notify(&session, SessionEvent::DataTrackRefused { handle, refusal });
            }
            // The protocol has no message for this refusal.
            Continuation::DataSubscription => {
                metrics::counter!("stoa_data_tracks_refused_total", "why" => "subscriptions")
                    .increment(1);
            }
            Continuation::Call { then, reply } => self.refuse_call(then, reply, refusal),
        }
    }

    /// Frees the SDP media section that was reserved for a track.
    fn unbind(&mut self, session: &ParticipantSid, mid: Mid) {
        if let Some(session) = self.sessions.get_mut(session) {
            session.uplink.bound.remove(&mid);
        }
    }

    /// The participant is in the room: gives it a peer, answers the handler, and subscribes it.
    ///
    /// With `feeds`, the node itself injects the session's media, as for an ingress, and there is
    /// no WebRTC connection to wait for.
    pub(super) fn open_session(
        &mut self,
        at: LogTime,
        join: rooms_signal::node_api::Join,
        (sid, reply): (ParticipantSid, Reply<JoinedSession>),
        feeds: InjectedTrackSender,
    ) {
        let state = self.rooms();
        let found = state.participant(&join.room, &join.identity);
        let found = found.filter(|who| who.sid == sid && who.node == self.log.node());
        let (Some(participant), Some(room)) = (found.cloned(), state.room(&join.room)) else {
            // Replaced, removed or migrated before it was opened; the handler sees the reply
            // dropped.
            return;
        };

        // The token may have been revoked while the join was on its way through the log.
        if let Err(refusal) = self.check_entry(&join) {
            let action = ParticipantAction::Leave { reason: LeaveReason::Removed };
            let (identity, sid) = (join.identity, Some(sid));
            let action = RoomAction::Participant { identity, sid, action };
            self.submit(&RoomCommand { room: join.room, action }, Continuation::None);
            let _ = reply.send(Err(refusal));
            return;
        }

        let room = self.updates.state().show_room(room);
        let others = self.visible_others(&room, &join.identity);
        let shard = self.least_loaded_shard();
        let config = feeds.is_none().then(|| media::peer_config(&join));
        let peer = self.open_peer(shard, config, &join.device);
        let is_injected = feeds.is_some();
        let session = LocalParticipant {
            room: join.room.clone(),
            identity: join.identity.clone(),
            sid: sid.clone(),
            former_sids: VecDeque::new(),
            unanswered: UnansweredCommands::default(),
            device: join.device,
            peer,
            shard,
            dual: !join.single_pc,
            activation: Activation::Waiting { until: at + ACTIVATE_AFTER_MAX },
            negotiated_at: None,
            has_connected: is_injected,
            events: join.events,
            held_events: Vec::new(),
            awaits_step: false,
            token: join.token,
            uplink: if is_injected { ingress::uplink() } else { Uplink::default() },
            downlink: Downlink::default(),
            feeds,
        };
        tracing::info!(room = %session.room, identity = %session.identity, participant = %sid, %peer, shard = shard.0, "session opened");

        self.index.peers.insert(peer, sid.clone());
        *self.index.shard_loads.entry(shard).or_default() += 1;
        self.data_tracks.touch(&join.room);
        let room_index = self.index.rooms.entry(join.room).or_default();
        room_index.insert(join.identity, sid.clone());
        self.sessions.insert(sid.clone(), session);
        self.record_device(&sid);

        // The client may have gone while its join was in the log.
        if reply.send(Ok(JoinedSession { participant, room, others })).is_err() {
            self.end_session(&sid, LeaveReason::SignalLost, false);
            return;
        }
        if is_injected {
            // No connection will come up and activate it.
            self.submit_for(&sid, ParticipantAction::Activate, Continuation::None);
        }
        self.apply_playout_delay(&sid);
        self.reconcile_all_subscriptions(&sid);
    }

    /// Acts on what a command of this node or, if `is_remote`, of another one did.
    pub(super) fn on_event(&mut self, event: RoomEvent, is_remote: bool) {
        let room = event.room;
        // Any event may change what egress workers see of the room, and its data tracks' routes.
        self.taps.touch(&room);
        self.data_tracks.touch(&room);

        match event.kind {
            EventKind::RoomOpened(opened) => {
                tracing::info!(%room, sid = %opened.sid, "room opened");
                self.calls.opened(&room);
            }
            EventKind::RoomChanged(changed) => self.notifications.room(changed),
            EventKind::RoomClosed(closed, reason) => {
                tracing::info!(%room, sid = %closed.sid, ?reason, "room closed");
                self.calls.closed(&room);
                self.notifications.forget(&room);
            }
            EventKind::ParticipantJoined(participant) => {
                self.check_split_room(&room, &participant);
                self.notifications.participant(&room, participant);
            }
            EventKind::ParticipantChanged(participant) => {
                self.on_participant_changed(&room, participant);
            }
            // The participant keeps its room and its sid, and is at another node.
            EventKind::ParticipantMigrated(participant, _) => {
                self.relay_tracks_of(&room, &participant);
                self.drop_if_migrated(&participant);
            }
            EventKind::ParticipantLeft(participant, reason) => {
                self.on_participant_left(&room, participant, reason);
            }
            EventKind::TrackPublished(_, publication) => {
                self.on_track_published(&room, &publication);
            }
            EventKind::TrackChanged(owner, publication) => {
                self.on_track_changed(&room, &owner, &publication, is_remote);
            }
            EventKind::TrackUnpublished(identity, publication) => {
                self.on_track_unpublished(&room, &identity, publication);
            }
            EventKind::SubscriptionsChanged { subscriber, tracks } => {
                self.on_subscriptions_changed(&room, &subscriber, tracks);
            }
            EventKind::AccessChanged { publisher, subscriber, track, allowed } => {
                if let Some(sid) = self.session_of(&room, &subscriber) {
                    self.notify(&sid, SessionEvent::Access { publisher, track, allowed });
                }
            }
            EventKind::TokensRevoked(identity) => {
                tracing::info!(%room, %identity, "tokens revoked");
                self.revoke_undated_of_past(&room, &identity);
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
        // An empty list stands for all tracks.
        if tracks.is_empty() {
            self.reconcile_all_subscriptions(&sid);
        }
        for track in tracks {
            self.reconcile_subscription(&sid, &track);
        }
    }

    fn on_track_changed(
        &mut self,
        room: &RoomName,
        owner: &Identity,
        publication: &Publication,
        is_remote: bool,
    ) {
        let muted = publication.muted;
        if let Some(owner) = self.session_of(room, owner).filter(|_| is_remote) {
            // A moderator called another node. Nothing else changes a participant's tracks from
            // there.
            self.notify(&owner, SessionEvent::Muted { track: publication.sid.clone(), muted });
        }

        // A track has a key only while this node's shards carry it.
        let Some(key) = self.index.keys.get(&publication.sid).copied() else { return };
        for key in [key].into_iter().chain(self.index.backup_key(&publication.sid)) {
            if let Some(track) = self.index.tracks.get(&key) {
                self.shard(track.home, ShardCommand::Mute { track: key, muted });
            }
        }
        // Only tracks that are relayed from another node have an origin. The log tells their codec.
        if let Some(codec) = publication.codec.filter(|_| self.index.origins.contains_key(&key)) {
            self.announce_codec(key, codec);
        }
        if publication.uses_backup_codec() {
            self.announce_encodings(key, publication);
        }
    }

    fn on_track_unpublished(
        &mut self,
        room: &RoomName,
        publisher: &Identity,
        publication: Publication,
    ) {
        // A publisher is told only while it has a media section bound to the track. One that is
        // being moved has none: its SDK would stop the camera and the microphone.
        let sid = self.session_of(room, publisher);
        let still_sending = sid.filter(|sid| {
            let session = self.sessions.get(sid);
            session.is_some_and(|session| session.uplink.mid_of(&publication.sid).is_some())
        });

        self.stop_track(&publication.sid);
        if let Some(sid) = still_sending {
            self.notify(&sid, SessionEvent::Unpublished { track: publication.sid });
        }
    }

    fn on_participant_changed(&mut self, room: &RoomName, participant: Participant) {
        if let Some(session) = self.sessions.get_mut(&participant.sid) {
            let came_up = participant.state == ParticipantState::Active
                && matches!(session.activation, Activation::Waiting { .. });
            if came_up {
                session.activation = Activation::Active;
            }
            if self.notifications.permission_changed(&participant) {
                self.notify(&participant.sid, SessionEvent::Permission(participant.clone()));
            }
        }
        self.show_participant(room, participant);
    }

    fn on_participant_left(&mut self, room: &RoomName, gone: Participant, reason: LeaveReason) {
        let sid = gone.sid.clone();
        if reason == LeaveReason::Removed {
            self.calls.removed(room, &gone.identity);
            // A token without an issue time is revoked by its expiry, which only its node knows.
            self.revoke_undated(&sid);
        }
        if !gone.kind.is_forwarded() {
            self.past_sessions.add(room, &gone.identity, gone.joined_at, 0);
        }
        self.drain.forget(&sid);
        // Kept for clients that are migrating, and so miss the notification.
        self.note_departure(room, &gone, reason);
        self.notifications.left(room, gone, reason);

        // The session of a moved participant lives on: `on_update` hands it to `arrive`.
        if reason != LeaveReason::Moved && self.sessions.contains_key(&sid) {
            // `NodeLost` means that the cluster took this node for dead. The client may come back.
            let rejoin = reason == LeaveReason::NodeLost;
            self.drop_session(&sid, Some(Leave { reason, rejoin }));
        }
    }

    /// Starts a track's media. The room's clients see the track in the `ParticipantChanged` that
    /// follows.
    fn on_track_published(&mut self, room: &RoomName, publication: &Publication) {
        let owner = self.rooms().track(room, &publication.sid).map(|(who, _)| who.sid.clone());
        let Some(owner) = owner else { return };

        // A track that no local session sends comes from another node.
        let session = self.sessions.get(&owner);
        let mid = session.and_then(|session| session.uplink.mid_of(&publication.sid));
        if let Some(mid) = mid {
            self.start_track(&owner, publication, mid);
            self.begin_entry_mute(&owner, publication);
        } else {
            // This only shows the track as muted if it has timed out or its node is unreachable.
            self.refresh_remote_track(room, &publication.sid);
            // The first local subscription sets up the relay from that node.
            self.reconcile_audience(room, &publication.sid);
        }
    }
}
