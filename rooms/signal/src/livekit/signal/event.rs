//! Signalling handlers for node events.

use livekit_protocol as pb;
use pb::{
    leave_request::Action,
    request_response::{Reason, Request as Echo},
    signal_response::Message as Response,
};
use platform_auth::Description;
use proto::{
    error::ErrorCode,
    id::{ParticipantSid, TrackSid},
    media::{Codec, ConnectionQuality, Delivery, MediaKind, Quality},
    room::{LeaveReason, Participant, Publication},
};

use super::{
    DEPARTED_MAX, Moment, SelfInfo, Signal, SignalOutput, SocketState, request::reason_of,
};
use crate::{
    livekit::{convert, data, roster_frames, sdp},
    node_api::{
        Leave, Moved, NodeError, RosterUpdate, Section, SessionEvent, SessionMessage, Speaker,
    },
};

/// Protocol number from which clients follow into another room.
const PROTOCOL_MOVES: i32 = 16;
/// Protocol number from which clients want to hear of success too.
const PROTOCOL_HEARS_SUCCESS: i32 = 15;

impl Signal {
    pub(super) fn on_event(&mut self, now: Moment, event: SessionEvent) {
        match event {
            SessionEvent::Answer { request, sdp, sections } => {
                self.send_answer(request, sdp, &sections);
            }
            SessionEvent::Offer { sdp, sections } => self.send_offer(sdp, &sections),
            SessionEvent::SectionsNeeded { audio, video } => {
                let needed = pb::MediaSectionsRequirement { num_audios: audio, num_videos: video };
                self.send(Response::MediaSectionsRequirement(needed));
            }
            SessionEvent::NegotiationRefused { request, refusal } => {
                self.on_negotiation_refused(request, &refusal);
            }
            SessionEvent::Published { cid, publication } => self.on_published(cid, &publication),
            SessionEvent::PublishRefused { cid, refusal } => self.on_publish_refused(&cid, refusal),
            SessionEvent::Unpublished { track } => self.on_unpublished(&track),
            SessionEvent::Muted { track, muted } => {
                self.send(Response::Mute(pb::MuteTrackRequest { sid: track.to_string(), muted }));
            }
            SessionEvent::OwnParticipant(participant) => self.on_own_participant(now, &participant),
            SessionEvent::Roster(changes) => self.on_roster(&changes),
            SessionEvent::Room(room) => self.send_frame(roster_frames::room_update(&room)),
            SessionEvent::Permission(participant) => {
                self.me.permission = participant.permission.clone();
                self.me.description = Description::of(&participant);
                self.on_own_participant(now, &participant);
                self.refresh_soon(now);
            }
            SessionEvent::Speakers(speakers) => self.on_speakers(&speakers),
            SessionEvent::Quality(qualities) => self.on_quality(qualities),
            SessionEvent::StreamState(states) => self.on_stream_states(states),
            SessionEvent::FirstSubscriber { track } => {
                let track_sid = track.to_string();
                self.send(Response::TrackSubscribed(pb::TrackSubscribed { track_sid }));
            }
            SessionEvent::SubscribedQuality { track, codec, quality_max } => {
                self.on_subscribed_quality(&track, codec, quality_max);
            }
            SessionEvent::Access { publisher, track, allowed } => {
                let update = pb::SubscriptionPermissionUpdate {
                    participant_sid: publisher.to_string(),
                    track_sid: track.to_string(),
                    allowed,
                };
                self.send(Response::SubscriptionPermissionUpdate(update));
            }
            SessionEvent::SubscriptionRefused { track, refusal } => {
                self.on_subscription_refused(&track, &refusal);
            }
            SessionEvent::Updated { request, result } => self.on_updated(request, result),
            SessionEvent::DataFromClient { delivery, payload } => self.on_data(delivery, &payload),
            SessionEvent::DataTrackRefused { handle, refusal } => {
                self.on_data_track_refused(handle, &refusal);
            }
            SessionEvent::DataTracksReceived(tracks) => self.on_data_tracks_received(&tracks),
            SessionEvent::Moved(moved) => self.on_moved(now, *moved),
            SessionEvent::SimulcastSsrcs(ssrcs) => self.on_simulcast_ssrcs(now, ssrcs),
            SessionEvent::HandOver => self.on_hand_over(),
            SessionEvent::Leave(leave) => self.on_leave(&leave),
        }
    }

    fn send_offer(&mut self, sdp: String, sections: &[Section]) {
        self.offers = self.offers.wrapping_add(1);
        let candidates = self.candidates(pb::SignalTarget::Subscriber, &sdp);
        self.send(Response::Offer(description("offer", self.offers, sdp, sections)));
        candidates.into_iter().for_each(|candidate| self.send(candidate));
    }

    fn send_answer(&mut self, request: u32, sdp: String, sections: &[Section]) {
        let candidates = self.candidates(pb::SignalTarget::Publisher, &sdp);
        let sdp = self.uplink.accept_unused(sdp);
        self.send(Response::Answer(description("answer", request, sdp, sections)));
        candidates.into_iter().for_each(|candidate| self.send(candidate));
        self.request_backups();
        let refused = sections.iter().filter(|section| !section.inbound);
        for track in self.uplink.answered(refused.map(|section| section.mid).collect()) {
            self.end_without_codec(track);
        }
    }

    /// Ends a track whose section was refused. `TrackUnpublished` follows, but has no reason.
    fn end_without_codec(&mut self, track: TrackSid) {
        tracing::info!(participant = %self.me.sid, %track, "a track has no codec that is forwarded");
        let message = format!("the track {track} is offered in no codec that this room forwards");
        self.respond(0, Reason::UnsupportedType, &message, None::<Echo>);
        self.send_to_node(SessionMessage::Unpublish { track });
    }

    /// The candidates of a connection's first description, once more by themselves: the clients'
    /// own connection test looks for them there alone.
    fn candidates(&mut self, target: pb::SignalTarget, sdp: &str) -> Vec<Response> {
        let target = i32::from(target);
        if !self.trickled.insert(target) {
            return Vec::new();
        }
        let trickle = |candidate_init| {
            Response::Trickle(pb::TrickleRequest { candidate_init, target, r#final: false })
        };
        sdp::candidates(sdp).into_iter().map(trickle).collect()
    }

    /// The protocol has no message for a refused offer; a client without an answer would wait 15 s
    /// and join again.
    fn on_negotiation_refused(&mut self, request: Option<u32>, refusal: &NodeError) {
        tracing::warn!(participant = %self.me.sid, ?request, %refusal, "negotiation refused");
        if request.is_none() && refusal.code == ErrorCode::CandidateMalformed {
            return;
        }
        self.send_to_node(SessionMessage::Leave { reason: LeaveReason::MediaFailed });
        self.leave(pb::DisconnectReason::MediaFailure, Action::Reconnect);
    }

    fn on_published(&mut self, cid: String, publication: &Publication) {
        let is_possible = self.uplink.published(&cid, publication);
        let answer = self.uplink.confirm(cid, convert::track_info(publication));
        self.send(Response::TrackPublished(answer));
        if !is_possible {
            self.end_without_codec(publication.sid.clone());
        }
    }

    fn on_publish_refused(&mut self, cid: &str, refusal: NodeError) {
        let (request, next) = self.uplink.refused(cid);
        let echo = request.map(Echo::AddTrack);
        self.respond(0, reason_of(refusal.code), &refusal.message, echo);
        self.publish(next);
    }

    /// A client that unpublished the track itself is not notified.
    fn on_unpublished(&mut self, track: &TrackSid) {
        let (known, next) = self.uplink.unpublished(track);
        if known {
            let track_sid = track.to_string();
            self.send(Response::TrackUnpublished(pb::TrackUnpublishedResponse { track_sid }));
        }
        self.publish(next);
    }

    fn on_own_participant(&mut self, now: Moment, participant: &Participant) {
        participant.publications.values().for_each(|track| self.uplink.learn(track));
        self.reconcile_data_tracks(participant);
        if !self.me.description.is_of(participant) {
            self.me.description = Description::of(participant);
            self.refresh_soon(now);
        }
        self.update(vec![self.info(participant)]);
    }

    fn on_roster(&mut self, changes: &RosterUpdate) {
        if matches!(self.link, SocketState::Lost { .. }) {
            let departed = changes.departed().filter(|gone| gone.identity != self.me.identity);
            for gone in departed {
                if self.missed.departed.len() >= DEPARTED_MAX {
                    metrics::counter!("stoa_gateway_missed_dropped_total").increment(1);
                    continue;
                }
                self.missed.departed.insert(gone.sid.clone(), gone.clone());
            }
        } else if let Some(frame) = roster_frames::update_for(&self.me.identity, changes) {
            self.send_frame(frame);
        }
    }

    fn update(&mut self, participants: Vec<pb::ParticipantInfo>) {
        if !participants.is_empty() {
            self.send(Response::Update(pb::ParticipantUpdate { participants }));
        }
    }

    fn on_speakers(&mut self, speakers: &[Speaker]) {
        let speakers = speakers
            .iter()
            .map(|speaker| pb::SpeakerInfo {
                sid: speaker.sid.to_string(),
                level: quantised(speaker.level),
                active: speaker.active,
            })
            .collect();
        self.send(Response::SpeakersChanged(pb::SpeakersChanged { speakers }));
    }

    fn on_quality(&mut self, qualities: Vec<(ParticipantSid, ConnectionQuality, f32)>) {
        let updates = qualities
            .into_iter()
            .map(|(sid, quality, score)| pb::ConnectionQualityInfo {
                participant_sid: sid.to_string(),
                quality: convert::connection_quality(quality).into(),
                score,
            })
            .collect();
        self.send(Response::ConnectionQuality(pb::ConnectionQualityUpdate { updates }));
    }

    fn on_stream_states(&mut self, states: Vec<(ParticipantSid, TrackSid, bool)>) {
        let stream_states = states
            .into_iter()
            .map(|(participant, track, paused)| {
                let state = if paused { pb::StreamState::Paused } else { pb::StreamState::Active };
                pb::StreamStateInfo {
                    participant_sid: participant.to_string(),
                    track_sid: track.to_string(),
                    state: state.into(),
                }
            })
            .collect();
        self.send(Response::StreamStateUpdate(pb::StreamStateUpdate { stream_states }));
    }

    #[expect(deprecated, reason = "clients without codec lists read the plain qualities")]
    fn on_subscribed_quality(
        &mut self,
        track: &TrackSid,
        codec: Option<Codec>,
        quality_max: Option<Quality>,
    ) {
        let known = self.uplink.kind_of(track);
        if known.is_some_and(|(kind, _)| kind == MediaKind::Audio) {
            return;
        }

        let mut subscribed_codecs = Vec::new();
        if let Some(codec) = codec.or_else(|| known.and_then(|(_, codec)| codec)) {
            // A browser starts stopped layers again at each answer, and the SDK then repeats only
            // our last update. So that must also name the codec that a backup has replaced.
            let stopped = self.uplink.set_wanted(track, codec, quality_max.is_some());
            subscribed_codecs.push(subscribed_codec(codec, quality_max));
            subscribed_codecs
                .extend(stopped.into_iter().map(|codec| subscribed_codec(codec, None)));
        }
        self.send(Response::SubscribedQualityUpdate(pb::SubscribedQualityUpdate {
            track_sid: track.to_string(),
            subscribed_codecs,
            subscribed_qualities: qualities_up_to(quality_max),
        }));
    }

    fn on_subscription_refused(&mut self, track: &TrackSid, refusal: &NodeError) {
        let err = match refusal.code {
            ErrorCode::TrackNotFound => pb::SubscriptionError::SeTrackNotfound,
            ErrorCode::SdpUnacceptable | ErrorCode::UnsupportedRequest => {
                pb::SubscriptionError::SeCodecUnsupported
            }
            _ => pb::SubscriptionError::SeUnknown,
        };
        self.send(Response::SubscriptionResponse(pb::SubscriptionResponse {
            track_sid: track.to_string(),
            err: err.into(),
        }));
    }

    fn on_updated(&mut self, request: u32, result: Result<(), NodeError>) {
        let Some(update) = self.updates.pending.remove(&request) else { return };
        let id = update.request_id;
        match result {
            Ok(()) if self.profile.protocol < PROTOCOL_HEARS_SUCCESS => {}
            Ok(()) => self.respond(id, Reason::Ok, "", Echo::UpdateMetadata(update)),
            Err(refusal) => {
                let echo = Echo::UpdateMetadata(update);
                self.respond(id, reason_of(refusal.code), &refusal.message, echo);
            }
        }
    }

    fn on_data(&mut self, delivery: Delivery, payload: &[u8]) {
        let why = if !self.me.permission.can_publish_data {
            Some("permission")
        } else if payload.len() > self.profile.data_bytes_max {
            Some("size")
        } else if self.rights.is_chat_closed && data::is_chat(payload) {
            Some("permission")
        } else {
            None
        };
        if let Some(why) = why {
            metrics::counter!("stoa_gateway_data_refused_total", "why" => why).increment(1);
            return;
        }
        let sender = data::Sender {
            sid: &self.me.sid,
            identity: &self.me.identity,
            hidden: self.me.permission.hidden,
            agent: self.me.kind == proto::grant::ParticipantKind::Agent,
        };
        let rewritten = match data::rewrite(payload, delivery, sender) {
            Ok(rewritten) => rewritten,
            Err(error) => {
                metrics::counter!("stoa_gateway_data_refused_total", "why" => "content")
                    .increment(1);
                tracing::debug!(participant = %self.me.sid, %error, "data message dropped");
                return;
            }
        };
        if delivery == Delivery::Reliable && rewritten.sequence > 0 {
            // Replayed after a resume, and already forwarded.
            if rewritten.sequence <= self.data_sequence {
                return;
            }
            self.data_sequence = rewritten.sequence;
        }
        let data::RewrittenPacket { to, to_sids, payload, .. } = rewritten;
        self.send_to_node(SessionMessage::Data { delivery, to, to_sids, payload });
    }

    fn on_moved(&mut self, now: Moment, moved: Moved) {
        self.me = SelfInfo::of(&moved.participant, &moved.room);
        self.uplink.rename(&moved.participant.publications);
        if self.profile.protocol < PROTOCOL_MOVES {
            // The log would take the reason `Moved` for the first half of another move.
            self.send_to_node(SessionMessage::Leave { reason: LeaveReason::SignalLost });
            self.leave(pb::DisconnectReason::Migration, Action::Disconnect);
            return;
        }
        self.profile.token.move_to(&moved.room.name);
        let others = moved.others.iter().filter(|other| self.sees(other));
        let response = pb::RoomMovedResponse {
            room: Some(convert::room(&moved.room)),
            token: String::new(),
            participant: Some(self.info(&moved.participant)),
            other_participants: others.map(|other| convert::participant_info(other)).collect(),
        };
        let publishers = response.other_participants.iter();
        let publishers = publishers.filter(|info| !info.data_tracks.is_empty()).cloned().collect();
        let token = Box::new(self.fresh_token(now));
        let sid = self.me.sid.clone();
        self.outputs.push_back(SignalOutput::Moved { sid, response: Box::new(response), token });
        // The Rust SDK reads data tracks from updates, and not from the move.
        self.update(publishers);
        self.move_data_tracks();
    }

    fn on_leave(&mut self, leave: &Leave) {
        let action = if leave.rejoin { Action::Reconnect } else { Action::Disconnect };
        self.leave(convert::disconnect_reason(leave.reason), action);
    }
}

fn description(kind: &str, id: u32, sdp: String, sections: &[Section]) -> pb::SessionDescription {
    let named = sections.iter().filter_map(|section| {
        let (_, track) = section.outbound.as_ref()?;
        Some((section.mid.to_string(), track.to_string()))
    });
    pb::SessionDescription { r#type: kind.to_owned(), sdp, id, mid_to_track_id: named.collect() }
}

fn subscribed_codec(codec: Codec, quality_max: Option<Quality>) -> pb::SubscribedCodec {
    pb::SubscribedCodec {
        codec: convert::codec_name(codec),
        qualities: qualities_up_to(quality_max),
    }
}

fn qualities_up_to(quality_max: Option<Quality>) -> Vec<pb::SubscribedQuality> {
    let subscribed = |quality: Quality| pb::SubscribedQuality {
        quality: convert::video_quality(quality).into(),
        enabled: quality_max.is_some_and(|max| quality <= max),
    };
    Quality::ALL.map(subscribed).into()
}

/// Loudness in steps of an eighth, upwards, so that small changes are no change.
fn quantised(level: f32) -> f32 {
    (level.clamp(0.0, 1.0) * 8.0).ceil() / 8.0
}
