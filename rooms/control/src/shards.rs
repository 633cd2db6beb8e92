//! Handlers for media thread events.

use std::{collections::BTreeMap, time::Duration};

use bytes::Bytes;
use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, ParticipantSid, PeerId, RoomName, ShardId, TrackKey, TrackSid},
    media::{Codec, ConnectionQuality, Delivery},
    room::{LeaveReason, command::ParticipantAction},
};
use rooms_signal::node_api::{Section, SessionEvent, Speaker};
use sfu_shard::{
    Flow,
    api::{ShardCommand, ShardEvent, SpeakerChange},
};

use super::{Continuation, Control, other_nodes::DataMessage, session::Activation};

/// A client that hangs up says so by signalling and closes its media, and either may arrive first.
/// Others must learn the true reason: an agent ends its talk only after a good-bye.
const GOOD_BYE_WITHIN: Duration = Duration::from_secs(1);

impl Control {
    pub(super) fn on_shard_event(&mut self, shard: ShardId, event: ShardEvent) {
        match event {
            ShardEvent::Answer { peer, request, sdp, sections } => {
                let sections = self.sections(sections);
                self.notify_peer(peer, SessionEvent::Answer { request, sdp, sections });
            }
            ShardEvent::Offer { peer, sdp, sections } => {
                let sections = self.sections(sections);
                self.notify_peer(peer, SessionEvent::Offer { sdp, sections });
            }
            ShardEvent::Refused { peer, request, error } => {
                tracing::info!(%peer, ?request, %error, "negotiation refused");
                let refusal = Self::negotiation_refused(&error);
                self.notify_peer(peer, SessionEvent::NegotiationRefused { request, refusal });
            }
            ShardEvent::SectionsNeeded { peer, audio, video } => {
                self.notify_peer(peer, SessionEvent::SectionsNeeded { audio, video });
            }
            ShardEvent::Connected { peer, pc } => self.on_connected(peer, pc),
            ShardEvent::Disconnected { peer, pc } => {
                tracing::info!(%peer, ?pc, "media path lost");
            }
            ShardEvent::Failed { peer, error } => self.on_failed(peer, &error),
            ShardEvent::Data { peer, delivery, payload, flow } => {
                if delivery == Delivery::Reliable {
                    self.count_by(peer, flow);
                }
                self.notify_peer(peer, SessionEvent::DataFromClient { delivery, payload });
            }
            ShardEvent::MediaStarted { track, quality: _, codec } => {
                self.announce_codec(track, codec);
                self.on_media_started(track, codec);
            }
            ShardEvent::SimulcastSsrcs { peer, ssrcs } => {
                self.notify_peer(peer, SessionEvent::SimulcastSsrcs(ssrcs));
            }
            ShardEvent::CodecMissing { peer, track, codec } => {
                self.on_codec_missing(peer, track, codec);
            }
            ShardEvent::Speakers { mut changes } => {
                // A track may have migrated since.
                changes.retain(|change| !self.index.origins.contains_key(&change.track));
                self.on_speakers(&changes);
                self.send_speakers(changes.iter().map(|change| change.track));
            }
            ShardEvent::Relay(event) => self.on_relay_event(shard, event),
            ShardEvent::WantedLayers { track, quality_max } => self.on_wanted(track, quality_max),
            ShardEvent::StreamState { peer, track, paused } => {
                if let Some(track) = self.index.tracks.get(&track) {
                    let states = vec![(track.publisher.clone(), track.sid.clone(), paused)];
                    self.notify_peer(peer, SessionEvent::StreamState(states));
                }
            }
            ShardEvent::TrackTimeout { track, is_silent } => {
                self.on_track_timeout(track, is_silent);
            }
            // An injected track sends its next key frame by itself.
            ShardEvent::InjectedKeyframeRequest { track: _ } => {}
            ShardEvent::Subscribed { peer: _, track } => self.on_subscribed(track),
            ShardEvent::Measured(measurements) => self.record_measurements(&measurements),
            ShardEvent::Quality { peer, quality, score } => self.on_quality(peer, quality, score),
        }
    }

    /// A client's transport has ended. Most clients just close it when they leave.
    fn on_failed(&mut self, peer: PeerId, error: &sfu_shard::Error) {
        let Some(sid) = self.index.peers.get(&peer).cloned() else {
            tracing::debug!(%peer, %error, "media connection of a closed session ended");
            return;
        };
        let until = self.now() + GOOD_BYE_WITHIN;
        if let Some(session) = self.sessions.get_mut(&sid) {
            let (room, identity) = (&session.room, &session.identity);
            if matches!(error, sfu_shard::Error::Closed) {
                tracing::info!(%room, %identity, participant = %sid, "client closed its media connection");
                session.activation = Activation::Closed { until };
                return;
            }
            tracing::warn!(%room, %identity, participant = %sid, %error, "media connection failed");
        }
        self.end_session(&sid, LeaveReason::MediaFailed, true);
    }

    fn count_by(&mut self, peer: PeerId, flow: Flow) {
        let session = self.index.peers.get(&peer).and_then(|sid| self.sessions.get_mut(sid));
        if let Some(session) = session {
            session.uplink.flow.get_or_insert(flow);
        }
    }

    fn notify_peer(&mut self, peer: PeerId, event: SessionEvent) {
        if let Some(sid) = self.index.peers.get(&peer).cloned() {
            self.notify(&sid, event);
        }
    }

    fn sections(&self, sections: Vec<sfu_shard::api::Section>) -> Vec<Section> {
        let named = |key: TrackKey| {
            self.index.tracks.get(&key).map(|track| (track.publisher.clone(), track.sid.clone()))
        };
        sections
            .into_iter()
            .map(|section| Section {
                mid: section.mid,
                kind: section.kind,
                inbound: section.inbound,
                outbound: section.outbound.and_then(|(key, _)| named(key)),
            })
            .collect()
    }

    fn on_connected(&mut self, peer: PeerId, pc: sfu_shard::api::Pc) {
        let Some(sid) = self.index.peers.get(&peer).cloned() else {
            return;
        };
        tracing::debug!(participant = %sid, ?pc, "media connected");
        let Some(session) = self.sessions.get_mut(&sid) else { return };
        session.has_connected = true;
        self.reachability.on_connected();
        if session.activation != Activation::Active {
            self.submit_for(&sid, ParticipantAction::Activate, Continuation::None);
        }
    }

    fn on_media_started(&mut self, track: TrackKey, codec: Codec) {
        // The log has the codec of a track's first stream.
        if self.index.is_backup(track) {
            return;
        }
        let Some(track) = self.index.tracks.get(&track).cloned() else {
            return;
        };
        let known = self.rooms().track(&track.room, &track.sid);
        if known.is_some_and(|(_, publication)| publication.codec != Some(codec)) {
            let action = ParticipantAction::UpdateTrack {
                track: track.sid,
                codec: Some(codec),
                encodings: None,
                audio_features: None,
            };
            self.submit_for(&track.publisher.clone(), action, Continuation::None);
        }
    }

    fn on_codec_missing(&mut self, peer: PeerId, track: TrackKey, codec: Codec) {
        // The shard may have said so before it heard that the codec changed.
        let current = self.index.tracks.get(&track).and_then(|track| track.codec);
        if current.is_some_and(|current| current != codec) {
            return;
        }
        tracing::info!(%peer, %track, ?codec, "client has not offered the codec of a track");
        if !self.want_backup(track, Some(peer)) {
            self.refuse_subscription(peer, track);
        }
    }

    /// Tells a subscriber that it lacks a track's codec.
    pub(super) fn refuse_subscription(&mut self, peer: PeerId, track: TrackKey) {
        let Some(track) = self.index.tracks.get(&track).map(|track| track.sid.clone()) else {
            return;
        };
        let refusal = NodeError::from(ErrorCode::SdpUnacceptable);
        self.notify_peer(peer, SessionEvent::SubscriptionRefused { track, refusal });
    }

    pub(super) fn on_speakers(&mut self, changes: &[SpeakerChange]) {
        let mut rooms: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for change in changes {
            let Some(track) = self.index.tracks.get_mut(&change.track) else {
                continue;
            };
            track.speaking = change.active.then_some(change.level);
            let track = track.clone();
            let speaker = Speaker {
                sid: track.publisher.clone(),
                level: change.level,
                active: change.active,
            };
            for room in self.rooms().rooms_of(&track.room, &track.publisher) {
                rooms.entry(room.clone()).or_default().push((track.sid.clone(), speaker.clone()));
            }
        }
        for (room, speaking) in rooms {
            let audience = self.local_count(&room);
            for sid in self.local(&room) {
                let Some(session) = self.sessions.get(&sid) else {
                    continue;
                };
                let heard: Vec<Speaker> = speaking
                    .iter()
                    .filter(|(track, who)| {
                        who.sid == sid || session.downlink.tracks.contains(track)
                    })
                    .map(|(_, who)| who.clone())
                    .collect();
                if !heard.is_empty() {
                    self.notify_paced(&sid, SessionEvent::Speakers(heard), audience);
                }
            }
        }
    }

    /// Notifies one session that a track is, or for that session no longer is, an active speaker.
    /// Only changes are broadcast, so a subscriber arriving mid-sentence would otherwise see no
    /// speaker until the next one.
    pub(super) fn notify_speaking(&mut self, to: &ParticipantSid, track: TrackKey, hears: bool) {
        let Some(track) = self.index.tracks.get(&track) else {
            return;
        };
        if let Some(level) = track.speaking {
            let sid = track.publisher.clone();
            let speaker = Speaker { sid, level: if hears { level } else { 0.0 }, active: hears };
            self.notify(to, SessionEvent::Speakers(vec![speaker]));
        }
    }

    fn on_wanted(&mut self, track: TrackKey, quality_max: Option<proto::media::Quality>) {
        let Some(track) = self.index.tracks.get(&track).cloned() else {
            return;
        };
        let publication = self.rooms().track(&track.room, &track.sid);
        let codec = track.codec.or_else(|| publication.and_then(|(_, found)| found.codec));
        let event = SessionEvent::SubscribedQuality { track: track.sid, codec, quality_max };
        self.notify(&track.publisher, event);
    }

    pub(super) fn on_subscribed(&mut self, track: TrackKey) {
        self.report_subscription(track);
        if let Some(track) = self.index.tracks.get(&track).cloned() {
            self.notify_first_subscriber(&track.publisher, track.sid);
        }
    }

    /// Tells a local publisher, once, that a track has a subscriber.
    pub(super) fn notify_first_subscriber(&mut self, publisher: &ParticipantSid, track: TrackSid) {
        let session = self.sessions.get_mut(publisher);
        if session.is_some_and(|session| session.uplink.heard.insert(track.clone())) {
            self.notify(publisher, SessionEvent::FirstSubscriber { track });
        }
    }

    fn on_quality(&mut self, peer: PeerId, quality: ConnectionQuality, score: f32) {
        let Some(of) = self.index.peers.get(&peer).cloned() else {
            return;
        };
        let Some(session) = self.sessions.get_mut(&of) else {
            return;
        };
        session.uplink.quality = Some((quality, score));
        let (room, identity) = (session.room.clone(), session.identity.clone());
        let tracks = self.tracks_of(&of);
        self.notify_quality(&room, &of, &tracks, quality, score);
        if !tracks.is_empty() {
            self.send_quality(&room, (&identity, &of), quality, score);
        }
    }

    /// Reports a participant's connection quality to itself and the subscribers of its `tracks`.
    pub(super) fn notify_quality(
        &mut self,
        room: &RoomName,
        of: &ParticipantSid,
        tracks: &[TrackSid],
        quality: ConnectionQuality,
        score: f32,
    ) {
        let event = SessionEvent::Quality(vec![(of.clone(), quality, score)]);
        if tracks.is_empty() {
            return self.notify(of, event);
        }

        let sessions = self.local_audience(room, of);
        let audience = sessions.len();
        for sid in sessions {
            let Some(session) = self.sessions.get(&sid) else {
                continue;
            };
            let watches = tracks.iter().any(|track| session.downlink.tracks.contains(track));
            if sid == *of || watches {
                self.notify_paced(&sid, event.clone(), audience);
            }
        }
    }

    fn tracks_of(&self, publisher: &ParticipantSid) -> Vec<TrackSid> {
        let session = self.sessions.get(publisher);
        session
            .map(|s| s.uplink.bound.values().map(|b| b.track.clone()).collect())
            .unwrap_or_default()
    }

    /// Sends a participant's data message to its room.
    pub(super) fn send_data(
        &mut self,
        from: &ParticipantSid,
        delivery: Delivery,
        (to, to_sids): (Vec<Identity>, Vec<ParticipantSid>),
        payload: Bytes,
    ) {
        let Some(session) = self.sessions.get(from) else {
            return;
        };
        // As long as a receiver has not taken it, it counts against what the sender may send.
        let flow = session.uplink.flow.clone().filter(|_| delivery == Delivery::Reliable);
        let payload = match &flow {
            Some(flow) => flow.count(payload),
            None => payload,
        };
        let room = session.room.clone();
        let data = DataMessage { room, delivery, to, to_sids, payload };
        self.send_here(&data, Some(from));
        self.forward_data(&data, flow.as_ref());
    }

    /// Sends a data message to a room's local participants, but not back to its sender.
    pub(super) fn send_here(&mut self, data: &DataMessage, from: Option<&ParticipantSid>) {
        let Some(local) = self.index.rooms.get(&data.room) else { return };
        let mut receivers: Vec<ParticipantSid> = if data.is_broadcast() {
            local.values().cloned().collect()
        } else {
            self.addressees(data).iter().filter_map(|who| local.get(who)).cloned().collect()
        };
        receivers.retain(|sid| Some(sid) != from);

        self.introduce_sender(data, &receivers);
        self.send_to(&receivers, data);
    }

    /// Sends a data message to local sessions, one command per shard.
    fn send_to(&self, receivers: &[ParticipantSid], data: &DataMessage) {
        let mut shards: BTreeMap<ShardId, Vec<PeerId>> = BTreeMap::new();
        for session in receivers.iter().filter_map(|sid| self.sessions.get(sid)) {
            if session.feeds.is_some() {
                self.taps.deliver(&session.room, &session.identity, &data.payload);
            } else {
                shards.entry(session.shard).or_default().push(session.peer);
            }
        }
        for (shard, peers) in shards {
            let (delivery, payload) = (data.delivery, data.payload.clone());
            let is_broadcast = data.is_broadcast();
            self.shard(shard, ShardCommand::Send { peers, delivery, payload, is_broadcast });
        }
    }
}
