//! The requests of handlers: joins and signalling messages.

use std::collections::BTreeMap;

use proto::{
    error::ErrorCode,
    grant::{Grant, ParticipantKind},
    id::{Identity, ParticipantSid, RoomName, TrackSid},
    media::{MediaKind, Mid, ViewSettings},
    room::{
        LeaveReason, Participant, Reject, RoomCommand,
        command::{ParticipantAction, RoomAction, TokenDates},
        model::{Audience, TrackAccess},
    },
    unit::Bitrate,
};
use rooms_signal::node_api::{
    ControlLoopRequest, Join, JoinedSession, NodeError, Pc, PublishIntent, Reply, SessionEvent,
    SessionMessage, Simulation,
};
use sfu_shard::api::ShardCommand;

use super::{
    Continuation, Control, InjectedTrackSender,
    session::{PENDING_MAX, PublishedSection, VIEWS_MAX},
};
use crate::mint;

/// Longest reason of the connection library that is repeated to a client.
const REASON_BYTES_MAX: usize = 200;

impl Control {
    pub(super) fn on_request(&mut self, request: ControlLoopRequest) {
        match request {
            ControlLoopRequest::Join { join, reply } => self.on_join(join, reply, None),
            ControlLoopRequest::Migrate { migration, reply } => self.on_migrate(migration, reply),
            ControlLoopRequest::Drain { start_after, reply } => self.on_drain(start_after, reply),
            ControlLoopRequest::Release { session, is_forwarded, reply } => {
                let _ = reply.send(Ok(self.release(session, is_forwarded)));
            }
            ControlLoopRequest::Resync { session, reply } => {
                let _ = reply.send(Ok(self.current_view(&session)));
            }
            ControlLoopRequest::Validate { room, identity, grant, token, reply } => {
                let checked = self.check_token(&room, &identity, Some(&token));
                // The handler may have given up meanwhile; then the reply is dropped.
                let _ = reply.send(checked.and_then(|()| self.check_join(&room, identity, *grant)));
            }
            ControlLoopRequest::Session { session, message } => self.on_message(&session, message),
            ControlLoopRequest::Api { call, reply } => self.on_call(call, reply),
            ControlLoopRequest::Traced { parent, request } => {
                parent.sync_scope(|| self.on_request(*request));
            }
        }
    }

    /// Refuses the revoked token of a removed participant.
    pub(super) fn check_token(
        &self,
        room: &RoomName,
        identity: &Identity,
        token: Option<&TokenDates>,
    ) -> Result<(), NodeError> {
        if !token.is_some_and(|token| self.rooms().is_revoked(room, identity, token)) {
            return Ok(());
        }
        let message = "the participant was removed from the room, and the token revoked";
        Err(NodeError { message: message.to_owned(), ..NodeError::from(ErrorCode::TokenExpired) })
    }

    /// Refuses a join whose token is revoked, and that of a banned ingress. An encoder brings no
    /// token by which the handler could have refused it.
    pub(super) fn check_entry(&self, join: &Join) -> Result<(), NodeError> {
        let is_ingress = join.grant.kind == ParticipantKind::Ingress;
        if is_ingress && self.log.state().is_kept_out(&join.room, &join.identity) {
            return Err(NodeError::from(Reject::KeptOut { identity: join.identity.clone() }));
        }
        self.check_token(&join.room, &join.identity, join.token.as_ref())
    }

    /// Whether a participant could join now.
    fn check_join(
        &self,
        room: &RoomName,
        identity: Identity,
        grant: Grant,
    ) -> Result<(), NodeError> {
        let may_create = self.room_policy.get().auto_create || grant.room_create;
        let newcomer = described(mint::participant_sid(), identity, grant);
        let state = self.rooms();
        state.may_join(room, &newcomer, may_create).map_err(NodeError::from)
    }

    pub(super) fn on_join(
        &self,
        join: Box<Join>,
        reply: Reply<JoinedSession>,
        feeds: InjectedTrackSender,
    ) {
        if let Err(refusal) = self.check_entry(&join) {
            let _ = reply.send(Err(refusal));
            return;
        }
        let sid = mint::participant_sid();
        let participant = Participant {
            joined_at: self.now(),
            node: self.log.node(),
            auto_subscribe: join.auto_subscribe,
            client: proto::room::model::ClientTraits {
                protocol: join.client_protocol,
                capabilities: join.capabilities.clone(),
            },
            ..described(sid.clone(), join.identity.clone(), join.grant.clone())
        };
        let create = join.create.clone().unwrap_or_else(|| self.room_policy.get().defaults.clone());
        let may_create = self.room_policy.get().auto_create || join.grant.room_create;
        let command = RoomCommand {
            room: join.room.clone(),
            action: RoomAction::Join {
                room_sid: mint::room_sid(),
                create: may_create.then_some(create),
                participant: Box::new(participant),
            },
        };
        self.submit_opening(command, Continuation::Join { join, sid, reply, feeds });
    }

    pub(super) fn on_message(&mut self, sid: &ParticipantSid, message: SessionMessage) {
        let Some(session) = self.sessions.get_mut(sid) else {
            return self.on_message_under_former_sid(sid, message);
        };
        if matches!(message, SessionMessage::Offer { .. } | SessionMessage::Answer { .. }) {
            session.negotiated_at.get_or_insert_with(|| self.log.now());
        }
        let (peer, shard) = (session.peer, session.shard);
        match message {
            SessionMessage::Offer { request, sdp, sending, codecs } => {
                self.shard(shard, ShardCommand::Offer { peer, request, sdp, codecs });
                self.on_offered(sid, sending);
            }
            SessionMessage::Answer { sdp } => self.shard(shard, ShardCommand::Answer { peer, sdp }),
            SessionMessage::Candidate { pc, candidate } => {
                let pc = match pc {
                    Pc::Publisher => sfu_shard::api::Pc::Publisher,
                    Pc::Subscriber => sfu_shard::api::Pc::Subscriber,
                };
                self.shard(shard, ShardCommand::Candidate { peer, pc, candidate });
            }
            SessionMessage::Publish(intent) => self.on_publish(sid, *intent),
            SessionMessage::Unpublish { track } => {
                self.submit_for(sid, ParticipantAction::Unpublish { track }, Continuation::None);
            }
            SessionMessage::Mute { track, muted } => self.on_mute(sid, track, muted),
            SessionMessage::Subscribe { tracks, subscribed } => {
                let action = ParticipantAction::SetSubscribed { tracks, subscribed };
                self.submit_for(sid, action, Continuation::None);
            }
            SessionMessage::View { tracks, settings } => self.on_view(sid, tracks, settings),
            SessionMessage::DisableVideoPause => {
                self.shard(shard, ShardCommand::NeverPauseVideo { peer });
            }
            SessionMessage::KeepPacketTrailers => {
                self.shard(shard, ShardCommand::KeepPacketTrailers { peer });
            }
            SessionMessage::NegotiateChannels(channels) => {
                self.shard(shard, ShardCommand::NegotiateChannels { peer, channels });
            }
            SessionMessage::DataTracks(message) => self.on_data_track_message(sid, message),
            SessionMessage::SetAudience { audience, by_session } => {
                self.on_audience(sid, audience, by_session);
            }
            SessionMessage::Update { request, name, metadata, attributes } => {
                let action =
                    ParticipantAction::Update { name, metadata, attributes, by_self: true };
                let then = Continuation::Update { session: sid.clone(), request };
                self.submit_for(sid, action, then);
            }
            SessionMessage::UpdateTrack { track, audio_features } => {
                let action = ParticipantAction::UpdateTrack {
                    track,
                    codec: None,
                    encodings: None,
                    audio_features: Some(audio_features),
                };
                self.submit_for(sid, action, Continuation::None);
            }
            SessionMessage::Data { delivery, to, to_sids, payload } => {
                self.send_data(sid, delivery, (to, to_sids), payload);
            }
            SessionMessage::Resumed => self.on_resumed(sid),
            SessionMessage::Leave { reason } => self.end_session(sid, reason, false),
            SessionMessage::Simulate(simulation) => self.on_simulate(sid, simulation),
        }
    }

    fn on_publish(&mut self, sid: &ParticipantSid, intent: PublishIntent) {
        let PublishIntent { cid, mut publication, backup_of } = intent;
        if let Some(backup_of) = backup_of {
            return self.on_backup_announced(sid, &backup_of, cid, publication);
        }

        let Some(session) = self.sessions.get(sid) else {
            return;
        };
        let state = self.rooms();
        let allowed = state.may_publish(&session.room, &session.identity, publication.source);
        let is_within_rules = self.log.state().rules_allow_source(
            &session.room,
            &session.identity,
            publication.source,
        );
        let refused = match allowed {
            Err(reject) => Some(NodeError::from(reject)),
            // Permissions go by the source, so a wrong one would pass video as a microphone.
            Ok(()) if !publication.source.fits(publication.kind) => {
                let message = "the track's source does not fit its kind";
                Some(NodeError::new(ErrorCode::MalformedRequest, message))
            }
            Ok(()) if !is_within_rules => {
                Some(NodeError::new(ErrorCode::NotPermitted, "only hosts may share a screen"))
            }
            Ok(()) if session.uplink.pending.len() >= PENDING_MAX => {
                Some(NodeError::from(ErrorCode::TooManyTracks))
            }
            Ok(()) => None,
        };
        if let Some(refusal) = refused {
            self.notify(sid, SessionEvent::PublishRefused { cid, refusal });
            return;
        }
        publication.sid = mint::track_sid(publication.kind, publication.source);
        self.mute_on_entry(sid, &mut publication);
        if let Some(session) = self.sessions.get_mut(sid) {
            session.uplink.pending.insert(cid.clone(), publication.clone());
        }
        self.notify(sid, SessionEvent::Published { cid, publication });
        self.bind_publications(sid);
    }

    fn on_offered(&mut self, sid: &ParticipantSid, sending: Vec<(Mid, String, MediaKind)>) {
        let Some(session) = self.sessions.get_mut(sid) else {
            return;
        };
        session.uplink.offered =
            sending.into_iter().map(|(mid, cid, kind)| (mid, (cid, kind))).collect();
        session.uplink.prune_backups();
        for (mid, track) in session.uplink.ended() {
            if let Some(session) = self.sessions.get_mut(sid) {
                session.uplink.bound.remove(&mid);
            }
            self.submit_for(sid, ParticipantAction::Unpublish { track }, Continuation::None);
        }
        self.bind_publications(sid);
        self.change_to_backups(sid);
    }

    /// Publishes what has been both announced and offered.
    fn bind_publications(&mut self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get_mut(sid) else {
            return;
        };
        let bindable = session.uplink.bindable();
        for (mid, cid, publication) in bindable {
            if let Some(session) = self.sessions.get_mut(sid) {
                let bound = PublishedSection { track: publication.sid.clone(), cid: cid.clone() };
                session.uplink.bound.insert(mid, bound);
            }
            let action = ParticipantAction::publish(publication);
            let then = Continuation::Publish { session: sid.clone(), mid, cid };
            self.submit_for(sid, action, then);
        }
    }

    fn on_mute(&mut self, sid: &ParticipantSid, track: TrackSid, muted: bool) {
        if self.holds_entry_mute(sid, &track, muted) {
            return;
        }
        // Muted before it was bound: the announcement is changed instead.
        if let Some(session) = self.sessions.get_mut(sid)
            && let Some(pending) = session.uplink.pending.values_mut().find(|p| p.sid == track)
        {
            pending.muted = muted;
            return;
        }
        self.submit_for(sid, ParticipantAction::SetMuted { track, muted }, Continuation::None);
    }

    fn on_audience(
        &mut self,
        sid: &ParticipantSid,
        mut audience: Audience,
        by_session: BTreeMap<ParticipantSid, TrackAccess>,
    ) {
        let Some(session) = self.sessions.get_mut(sid) else {
            return;
        };
        session.uplink.audience_request += 1;
        let request = session.uplink.audience_request;
        let room = session.room.clone();

        let mut then = Continuation::None;
        if let Audience::Only(named) = &mut audience {
            let state = self.rooms();
            let whose = |sid: &ParticipantSid| state.identity_of(&room, sid);
            let of = |(sid, access)| Some((whose(&sid)?, access));
            named.extend(by_session.into_iter().filter_map(of));
            then = Continuation::Restrict { session: sid.clone(), request };
        }
        self.submit_for(sid, ParticipantAction::SetAudience { audience }, then);
    }

    /// The protocol cannot report that a list of subscribers is too large. Its publisher relies on
    /// it, so its tracks are closed to all rather than left open.
    pub(super) fn on_restriction_refused(
        &mut self,
        sid: &ParticipantSid,
        request: u64,
        code: ErrorCode,
    ) {
        let is_too_large = matches!(code, ErrorCode::RequestTooLarge | ErrorCode::MetadataTooLarge);
        let latest = self.sessions.get(sid).map(|session| session.uplink.audience_request);
        if is_too_large && latest == Some(request) {
            tracing::info!(participant = %sid, %code, "subscription permissions refused; nobody may subscribe");
            let audience = Audience::Only(BTreeMap::new());
            self.submit_for(sid, ParticipantAction::SetAudience { audience }, Continuation::None);
        }
    }

    fn on_view(&mut self, sid: &ParticipantSid, tracks: Vec<TrackSid>, settings: ViewSettings) {
        let Some(session) = self.sessions.get_mut(sid) else {
            return;
        };
        let (peer, shard) = (session.peer, session.shard);
        let mut known = Vec::new();
        for track in tracks {
            let views = &mut session.downlink.views;
            if views.len() < VIEWS_MAX || views.contains_key(&track) {
                views.insert(track.clone(), settings);
            }
            if session.downlink.tracks.contains(&track) {
                known.extend(self.index.subscribed_key(&session.downlink, &track));
            }
        }
        for track in known {
            self.shard(shard, ShardCommand::View { peer, track, settings });
        }
    }

    fn on_resumed(&mut self, sid: &ParticipantSid) {
        let Some(session) = self.sessions.get(sid) else {
            return;
        };
        let (peer, shard, dual) = (session.peer, session.shard, session.dual);
        if dual {
            self.shard(shard, ShardCommand::Restart { peer });
        }
        self.send_full_state(sid);
        self.repeat_received_data_tracks(sid);
    }

    fn on_simulate(&mut self, sid: &ParticipantSid, simulation: Simulation) {
        let Some(session) = self.sessions.get(sid) else {
            return;
        };
        let (peer, shard, room) = (session.peer, session.shard, session.room.clone());
        match simulation {
            Simulation::Speakers { seconds } => {
                let until = self.now() + std::time::Duration::from_secs(u64::from(seconds));
                self.simulate_speakers(&room, until);
            }
            Simulation::NodeFailure => {
                let action = ParticipantAction::Leave { reason: LeaveReason::SignalLost };
                self.submit_for(sid, action, Continuation::None);
                self.drop_session(sid, None);
            }
            Simulation::SubscriberBandwidth { bps } => {
                let limit = (bps > 0).then(|| Bitrate::from_bps(bps));
                self.shard(shard, ShardCommand::LimitBandwidth { peer, limit });
            }
        }
    }

    pub(super) fn negotiation_refused(error: &sfu_shard::Error) -> NodeError {
        // The library says which line or attribute is wrong.
        let why = std::error::Error::source(error).map(ToString::to_string).unwrap_or_default();
        let end = why.floor_char_boundary(REASON_BYTES_MAX);
        let message = match why.get(..end) {
            None | Some("") => error.to_string(),
            Some(why) => format!("{error}: {why}"),
        };
        NodeError { code: error.code(), message, retry: proto::error::Retry::Never }
    }
}

/// A participant as its token describes it.
fn described(sid: ParticipantSid, identity: Identity, grant: Grant) -> Participant {
    let Grant { name, metadata, attributes, kind, permission, .. } = grant;
    Participant { name, metadata, attributes, kind, permission, ..Participant::new(sid, identity) }
}
