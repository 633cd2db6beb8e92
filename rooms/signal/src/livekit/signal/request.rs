//! Signalling handlers for client requests.

use std::collections::{BTreeMap, BTreeSet};

use livekit_protocol as pb;
use pb::{
    leave_request::Action,
    request_response::{Reason, Request as Echo},
    signal_request::Message as Request,
    signal_response::Message as Response,
    simulate_scenario::Scenario,
};
use proto::{
    error::ErrorCode,
    id::{Identity, ParticipantSid, TrackSid},
    media::{Quality, SDP_BYTES_MAX, ViewSettings},
    room::{
        LeaveReason,
        model::{Audience, TrackAccess},
    },
};

use super::{Moment, ResumeFault, Signal, SignalOutput, UPDATES_MAX};
use crate::{
    livekit::{convert, negotiate::AnnounceOutcome, reserved, sdp},
    node_api::{Pc, PublishIntent, SessionMessage, Simulation},
};

impl Signal {
    #[expect(deprecated, reason = "old requests are known, to be ignored")]
    pub(super) fn on_request(&mut self, now: Moment, request: Request) {
        match request {
            Request::Offer(offer) => self.on_offer(offer),
            Request::Answer(answer) => self.on_answer(answer),
            Request::Trickle(trickle) => self.on_trickle(&trickle),
            Request::AddTrack(track) => self.on_add_track(track),
            Request::Mute(mute) => self.on_mute(mute),
            Request::Subscription(subscription) => self.on_subscription(&subscription),
            Request::TrackSetting(settings) => self.on_track_setting(&settings),
            Request::Leave(leave) => {
                self.send_to_node(SessionMessage::Leave { reason: leave_reason(&leave) });
                self.end();
            }
            Request::SubscriptionPermission(permission) => {
                let (audience, by_session) = audience(permission);
                self.send_to_node(SessionMessage::SetAudience { audience, by_session });
            }
            Request::SyncState(state) => self.on_sync_state(&state),
            Request::Simulate(scenario) => self.on_simulate(scenario),
            Request::Ping(_) => self.send(Response::Pong(wall_ms(now))),
            Request::PingReq(ping) => self.on_ping(now, &ping),
            Request::UpdateMetadata(update) => self.on_update_metadata(update),
            Request::UpdateAudioTrack(update) => self.on_update_audio_track(update),
            Request::PublishDataTrackRequest(request) => self.on_publish_data_track(request),
            Request::UnpublishDataTrackRequest(request) => self.on_unpublish_data_track(request),
            Request::UpdateDataSubscription(request) => self.on_data_subscription(request),
            Request::StoreDataBlobRequest(request) => self.on_store_data_blob(request),
            Request::GetDataBlobRequest(request) => self.on_get_data_blob(request),
            // Published video dimensions are read from key frames, not taken from the client.
            Request::UpdateLayers(_) | Request::UpdateVideoTrack(_) => {}
        }
    }

    fn on_ping(&mut self, now: Moment, ping: &pb::Ping) {
        let pong = pb::Pong { last_ping_timestamp: ping.timestamp, timestamp: wall_ms(now) };
        self.send(Response::PongResp(pong));
        // A client ignores a request that comes while it is still publishing the track.
        self.request_backups();
    }

    pub(super) fn request_backups(&mut self) {
        for request in self.uplink.backup_requests() {
            self.send(Response::SubscribedAudioCodecUpdate(request));
        }
    }

    fn on_offer(&mut self, offer: pb::SessionDescription) {
        if offer.sdp.len() > SDP_BYTES_MAX {
            return self.refuse_large_description(offer.sdp.len());
        }
        let (sending, next) = self.uplink.offered(sdp::sending(&offer.sdp));
        let codecs = self.uplink.preferred_codecs();
        let sdp = sdp::without_codecs(offer.sdp, &self.profile.unpublishable);
        self.send_to_node(SessionMessage::Offer { request: offer.id, sdp, sending, codecs });
        self.publish(next);
    }

    fn on_answer(&mut self, answer: pb::SessionDescription) {
        if answer.sdp.len() > SDP_BYTES_MAX {
            return self.refuse_large_description(answer.sdp.len());
        }
        self.send_to_node(SessionMessage::Answer { sdp: answer.sdp });
    }

    /// Ends the session, and tells the client why. A reconnect would bring the same description.
    fn refuse_large_description(&mut self, bytes: usize) {
        let message =
            format!("the session description has {bytes} bytes, and may have {SDP_BYTES_MAX}");
        tracing::warn!(participant = %self.me.sid, refusal = message, "negotiation refused");
        self.respond(0, Reason::LimitExceeded, &message, None);
        self.send_to_node(SessionMessage::Leave { reason: LeaveReason::MediaFailed });
        self.leave(pb::DisconnectReason::MediaFailure, Action::Disconnect);
    }

    fn on_trickle(&mut self, trickle: &pb::TrickleRequest) {
        let Ok(candidate) = sdp::parse_candidate(&trickle.candidate_init) else {
            metrics::counter!("stoa_gateway_candidates_malformed_total").increment(1);
            return;
        };
        let subscriber = i32::from(pb::SignalTarget::Subscriber);
        let pc = if trickle.target == subscriber && !self.profile.single_pc {
            Pc::Subscriber
        } else {
            Pc::Publisher
        };
        if !candidate.candidate.is_empty() {
            self.send_to_node(SessionMessage::Candidate { pc, candidate: candidate.candidate });
        }
    }

    fn on_add_track(&mut self, request: pb::AddTrackRequest) {
        let is_host = || self.rights.is_co_host || self.profile.token.grant().room_admin;
        if reserved::is_host_track(&request.name) && !is_host() {
            let message = "name: the whiteboard's track needs roomAdmin";
            self.respond(0, Reason::NotAllowed, message, Echo::AddTrack(request));
            return;
        }

        let (reason, message) = match self.uplink.announce(request.clone()) {
            AnnounceOutcome::Publish(intent) => return self.publish([*intent]),
            AnnounceOutcome::Confirmed(answer) => {
                return self.send(Response::TrackPublished(*answer));
            }
            AnnounceOutcome::Queued => (Reason::Queued, ""),
            AnnounceOutcome::LimitExceeded => {
                (Reason::LimitExceeded, "too many tracks are announced")
            }
            AnnounceOutcome::Unsupported => (Reason::UnsupportedType, "unsupported track type"),
            AnnounceOutcome::Invalid => {
                (Reason::InvalidRequest, "an id is missing, or a name too long")
            }
        };
        self.respond(0, reason, message, Echo::AddTrack(request));
    }

    pub(super) fn publish(&mut self, intents: impl IntoIterator<Item = PublishIntent>) {
        for intent in intents {
            self.send_to_node(SessionMessage::Publish(Box::new(intent)));
        }
    }

    fn on_mute(&mut self, mute: pb::MuteTrackRequest) {
        if self.uplink.owns(&mute.sid) {
            self.send_to_node(SessionMessage::Mute { track: mute.sid.into(), muted: mute.muted });
        } else {
            self.respond(0, Reason::NotFound, "no such track of yours", Echo::Mute(mute));
        }
    }

    fn on_subscription(&mut self, subscription: &pb::UpdateSubscription) {
        let nested = subscription.participant_tracks.iter().flat_map(|p| &p.track_sids);
        let tracks: BTreeSet<TrackSid> =
            subscription.track_sids.iter().chain(nested).map(|sid| sid.as_str().into()).collect();
        if !tracks.is_empty() {
            self.send_to_node(SessionMessage::Subscribe {
                tracks,
                subscribed: subscription.subscribe,
            });
        }
    }

    fn on_track_setting(&mut self, settings: &pb::UpdateTrackSettings) {
        let tracks = settings.track_sids.iter().map(|sid| sid.as_str().into()).collect();
        self.send_to_node(SessionMessage::View { tracks, settings: view(settings) });
    }

    fn on_sync_state(&mut self, state: &pb::SyncState) {
        let published = state.publish_tracks.iter().filter_map(|track| track.track.as_ref());
        for track in published {
            if !self.uplink.owns(&track.sid) {
                self.send_to_node(SessionMessage::Leave { reason: LeaveReason::SignalLost });
                self.leave(pb::DisconnectReason::StateMismatch, Action::Reconnect);
                return;
            }
        }
        if let Some(subscription) = &state.subscription {
            self.on_subscription(subscription);
        }
        self.sync_data_tracks(state);
    }

    fn on_update_metadata(&mut self, update: pb::UpdateParticipantMetadata) {
        if self.updates.pending.len() >= UPDATES_MAX {
            let id = update.request_id;
            self.respond(id, Reason::LimitExceeded, "", Echo::UpdateMetadata(update));
            return;
        }
        // The SDKs repeat the present name with each change of an attribute.
        let is_renamed = !update.name.is_empty() && update.name != self.me.description.name;
        if is_renamed && self.me.identity.is_verified() {
            let id = update.request_id;
            let message = "a verified name cannot be changed";
            self.respond(id, Reason::NotAllowed, message, Echo::UpdateMetadata(update));
            return;
        }

        self.updates.last = self.updates.last.wrapping_add(1);
        let request = self.updates.last;
        let text = |text: &String| (!text.is_empty()).then(|| text.clone());
        let message = SessionMessage::Update {
            request,
            name: text(&update.name),
            metadata: text(&update.metadata),
            attributes: update.attributes.clone().into_iter().collect::<BTreeMap<_, _>>(),
        };
        self.updates.pending.insert(request, update);
        self.send_to_node(message);
    }

    fn on_update_audio_track(&mut self, update: pb::UpdateLocalAudioTrack) {
        if self.uplink.owns(&update.track_sid) {
            let track = update.track_sid.into();
            self.send_to_node(SessionMessage::UpdateTrack {
                track,
                audio_features: update.features,
            });
        } else {
            let echo = Echo::UpdateAudioTrack(update);
            self.respond(0, Reason::NotFound, "no such track of yours", echo);
        }
    }

    /// Simulated faults, ignored outside `--dev`.
    fn on_simulate(&mut self, simulate: pb::SimulateScenario) {
        let Some(scenario) = simulate.scenario.filter(|_| self.profile.dev) else { return };
        match scenario {
            Scenario::SpeakerUpdate(seconds) => {
                let seconds = u32::try_from(seconds).unwrap_or_default();
                self.send_to_node(SessionMessage::Simulate(Simulation::Speakers { seconds }));
            }
            Scenario::NodeFailure(_) => {
                self.send_to_node(SessionMessage::Simulate(Simulation::NodeFailure));
                self.end();
            }
            Scenario::ServerLeave(_) => {
                self.send_to_node(SessionMessage::Leave { reason: LeaveReason::ServerShutdown });
                self.leave(pb::DisconnectReason::ServerShutdown, Action::Disconnect);
            }
            Scenario::LeaveRequestFullReconnect(_) => {
                self.send_to_node(SessionMessage::Leave { reason: LeaveReason::SignalLost });
                self.leave(pb::DisconnectReason::UnknownReason, Action::Reconnect);
            }
            Scenario::Migration(_) | Scenario::SwitchCandidateProtocol(_) => {
                let leave = super::leave_request(pb::DisconnectReason::Migration, Action::Resume);
                self.send(Response::Leave(leave));
                self.outputs.push_back(SignalOutput::Close);
            }
            Scenario::SubscriberBandwidth(bps) => {
                let bps = u64::try_from(bps).unwrap_or_default();
                self.send_to_node(SessionMessage::Simulate(Simulation::SubscriberBandwidth {
                    bps,
                }));
            }
            Scenario::DisconnectSignalOnResume(_) => {
                self.fault = Some(ResumeFault::AfterReconnect);
            }
            Scenario::DisconnectSignalOnResumeNoMessages(_) => {
                self.fault = Some(ResumeFault::BeforeAnyMessage);
            }
        }
    }

    pub(super) fn respond(
        &mut self,
        request_id: u32,
        reason: Reason,
        message: &str,
        echo: impl Into<Option<Echo>>,
    ) {
        self.send(Response::RequestResponse(pb::RequestResponse {
            request_id,
            reason: reason.into(),
            message: message.to_owned(),
            request: echo.into(),
        }));
    }
}

/// The `RequestResponse` reason for an error code.
pub(super) const fn reason_of(code: ErrorCode) -> Reason {
    match code {
        ErrorCode::RoomNotFound | ErrorCode::ParticipantNotFound | ErrorCode::TrackNotFound => {
            Reason::NotFound
        }
        ErrorCode::NotPermitted | ErrorCode::GrantMissing => Reason::NotAllowed,
        ErrorCode::NameTooLong
        | ErrorCode::MetadataTooLarge
        | ErrorCode::TooManyTracks
        | ErrorCode::RequestTooLarge
        | ErrorCode::DiskFull
        | ErrorCode::RateLimited => Reason::LimitExceeded,
        ErrorCode::UnsupportedRequest => Reason::UnsupportedType,
        ErrorCode::MalformedRequest => Reason::InvalidRequest,
        _ => Reason::UnclassifiedError,
    }
}

/// Allowed subscribers by identity, and those given only by sid, which the node resolves.
fn audience(
    permission: pb::SubscriptionPermission,
) -> (Audience, BTreeMap<ParticipantSid, TrackAccess>) {
    if permission.all_participants {
        return (Audience::All, BTreeMap::new());
    }
    let (mut named, mut by_session) = (BTreeMap::new(), BTreeMap::new());
    for entry in permission.track_permissions {
        let access = if entry.all_tracks {
            TrackAccess::All
        } else {
            TrackAccess::Only(entry.track_sids.into_iter().map(TrackSid::from).collect())
        };
        if !entry.participant_identity.is_empty() {
            named.insert(Identity::from(entry.participant_identity), access);
        } else if !entry.participant_sid.is_empty() {
            by_session.insert(ParticipantSid::from(entry.participant_sid), access);
        }
    }
    (Audience::Only(named), by_session)
}

/// A size, where it is given, decides alone: the quality beside it is then only the wire's default.
fn view(settings: &pb::UpdateTrackSettings) -> ViewSettings {
    let size =
        (settings.width > 0 && settings.height > 0).then_some((settings.width, settings.height));
    let quality = convert::quality(settings.quality);
    ViewSettings {
        quality_max: if size.is_some() { Quality::High } else { quality.unwrap_or(Quality::High) },
        size,
        fps_max: (settings.fps > 0).then_some(settings.fps),
        disabled: settings.disabled || (size.is_none() && quality.is_none()),
        priority: settings.priority,
    }
}

fn wall_ms(now: Moment) -> i64 {
    i64::try_from(now.wall.0).unwrap_or(i64::MAX)
}

/// An agent that leaves because its code failed has not finished its job: it counts as lost.
fn leave_reason(leave: &pb::LeaveRequest) -> LeaveReason {
    if leave.reason == i32::from(pb::DisconnectReason::AgentError) {
        LeaveReason::SignalLost
    } else {
        LeaveReason::ClientInitiated
    }
}
