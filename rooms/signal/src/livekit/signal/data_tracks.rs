//! Signalling of data tracks. Requests are checked here in the client's order, before they cost an
//! entry in the log, and are answered when an update of the participant shows their effect.

use std::collections::BTreeMap;

use livekit_protocol as pb;
use pb::{
    request_response::{Reason, Request as Echo},
    signal_response::Message as Response,
};
use proto::{
    id::TrackSid,
    room::{
        DataTrack, DataTrackSpec, Participant,
        data_track::{DATA_SUBSCRIPTIONS_MAX, DATA_TRACKS_MAX},
        model::NAME_BYTES_MAX,
    },
};

use super::{Signal, request::reason_of};
use crate::{
    livekit::data_track::{self, Refusal},
    node_api::{DataTrackMessage, NodeError, ReceivedDataTrack, SessionMessage},
};

/// One of the client's own data tracks.
#[derive(Debug)]
pub(super) enum OwnDataTrack {
    /// The client waits for the answer to this request.
    Requested(pb::PublishDataTrackRequest),
    /// The room has it.
    Published(DataTrack),
    /// It follows its publisher into another room, which the client does not notice.
    Moving(DataTrack),
    /// The client has asked to end it.
    Ending(pb::DataTrackInfo),
}

impl OwnDataTrack {
    /// The name that it keeps other tracks from having.
    fn name(&self) -> Option<&str> {
        match self {
            Self::Requested(request) => Some(&request.name),
            Self::Published(track) | Self::Moving(track) => Some(&track.spec.name),
            Self::Ending(_) => None,
        }
    }

    fn into_info(self) -> pb::DataTrackInfo {
        match self {
            Self::Requested(pb::PublishDataTrackRequest { pub_handle, name, .. }) => {
                pb::DataTrackInfo { pub_handle, name, ..pb::DataTrackInfo::default() }
            }
            Self::Published(track) | Self::Moving(track) => data_track::info(&track),
            Self::Ending(info) => info,
        }
    }
}

impl Signal {
    pub(super) fn on_publish_data_track(&mut self, request: pb::PublishDataTrackRequest) {
        match self.check_data_track(&request) {
            Ok(spec) => {
                self.data_tracks.insert(spec.handle, OwnDataTrack::Requested(request));
                self.submit_data_track(None, spec);
            }
            Err((reason, message)) => self.refuse_data_track(request, reason, message),
        }
    }

    fn check_data_track(
        &self,
        request: &pb::PublishDataTrackRequest,
    ) -> Result<DataTrackSpec, Refusal> {
        if !self.me.permission.can_publish_data {
            return Err((Reason::NotAllowed, "publishing data is not permitted"));
        }
        let spec = data_track::spec(request.clone())?;
        if self.data_tracks.contains_key(&spec.handle) {
            return Err((Reason::DuplicateHandle, "another data track has this pub_handle"));
        }
        if self.data_tracks.values().any(|track| track.name() == Some(spec.name.as_str())) {
            return Err((Reason::DuplicateName, "another data track has this name"));
        }
        if self.data_tracks.len() >= DATA_TRACKS_MAX {
            return Err((Reason::LimitExceeded, "a participant may publish 64 data tracks"));
        }
        Ok(spec)
    }

    pub(super) fn on_unpublish_data_track(&mut self, request: pb::UnpublishDataTrackRequest) {
        let handle = u16::try_from(request.pub_handle).ok();
        let Some((handle, track)) =
            handle.and_then(|handle| self.data_tracks.remove_entry(&handle))
        else {
            let echo = Echo::UnpublishDataTrack(request);
            return self.respond(0, Reason::NotFound, "no such data track of yours", echo);
        };
        match track {
            OwnDataTrack::Ending(_) => {}
            _ => self.send_data_track_message(DataTrackMessage::Unpublish { handle }),
        }
        self.data_tracks.insert(handle, OwnDataTrack::Ending(track.into_info()));
    }

    pub(super) fn on_data_subscription(&mut self, request: pb::UpdateDataSubscription) {
        if request.updates.len() > DATA_SUBSCRIPTIONS_MAX {
            return count_refusal("subscriptions");
        }
        let choices: BTreeMap<TrackSid, bool> = request
            .updates
            .into_iter()
            .filter(|update| update.track_sid.len() <= NAME_BYTES_MAX)
            .map(|update| (update.track_sid.into(), update.subscribe))
            .collect();
        if !choices.is_empty() {
            self.send_data_track_message(DataTrackMessage::SetSubscribed(choices));
        }
    }

    /// Tells a resuming client of its tracks that ended while it was away.
    pub(super) fn sync_data_tracks(&mut self, state: &pb::SyncState) {
        let published = state.publish_data_tracks.iter().take(DATA_TRACKS_MAX);
        for info in published.filter_map(|track| track.info.as_ref()) {
            let handle = u16::try_from(info.pub_handle);
            if !handle.is_ok_and(|handle| self.data_tracks.contains_key(&handle)) {
                self.send_data_track_ended(info.clone());
            }
        }
        if let Some(subscription) = &state.data_subscription {
            self.on_data_subscription(subscription.clone());
        }
    }

    /// Takes over the tracks of a session that another node hosted. The client may still wait for
    /// that node's answer about one.
    pub(super) fn restore_data_tracks(&mut self, me: &Participant, state: &pb::SyncState) {
        for track in me.data_tracks.values() {
            let mut known =
                state.publish_data_tracks.iter().filter_map(|known| known.info.as_ref());
            if !known.any(|info| info.sid == track.sid.as_str()) {
                self.send_data_track_published(track);
            }
            self.data_tracks.insert(track.spec.handle, OwnDataTrack::Published(track.clone()));
        }
    }

    /// Answers the requests that have taken effect, and reports tracks that a moderator has ended.
    pub(super) fn reconcile_data_tracks(&mut self, me: &Participant) {
        let mut in_room: BTreeMap<u16, &DataTrack> =
            me.data_tracks.values().map(|track| (track.spec.handle, track)).collect();
        for (handle, own) in std::mem::take(&mut self.data_tracks) {
            let own = match (own, in_room.remove(&handle)) {
                (OwnDataTrack::Requested(_), Some(track)) => {
                    self.send_data_track_published(track);
                    OwnDataTrack::Published(track.clone())
                }
                (OwnDataTrack::Moving(_), Some(track)) => OwnDataTrack::Published(track.clone()),
                (own @ (OwnDataTrack::Published(_) | OwnDataTrack::Ending(_)), None) => {
                    self.send_data_track_ended(own.into_info());
                    continue;
                }
                (own, _) => own,
            };
            self.data_tracks.insert(handle, own);
        }

        // A command that timed out may be applied after all, when the client has given it up.
        for handle in in_room.into_keys() {
            self.send_data_track_message(DataTrackMessage::Unpublish { handle });
        }
    }

    /// Publishes the client's tracks again in the room that it was moved to.
    pub(super) fn move_data_tracks(&mut self) {
        for (handle, own) in std::mem::take(&mut self.data_tracks) {
            match own {
                OwnDataTrack::Requested(request) => self.on_publish_data_track(request),
                OwnDataTrack::Published(track) | OwnDataTrack::Moving(track) => {
                    self.submit_data_track(Some(track.sid.clone()), track.spec.clone());
                    self.data_tracks.insert(handle, OwnDataTrack::Moving(track));
                }
                OwnDataTrack::Ending(info) => self.send_data_track_ended(info),
            }
        }
        self.subscribe_to_data_tracks();
    }

    /// Asks for all data tracks of the room, if the client joined with that option.
    pub(super) fn subscribe_to_data_tracks(&mut self) {
        if self.profile.auto_subscribe_data_tracks {
            self.send_data_track_message(DataTrackMessage::SubscribeToAll);
        }
    }

    /// A track that the log could not end is ended for the client, which then sends no more. The
    /// next update of the participant ends it in the room.
    pub(super) fn on_data_track_refused(&mut self, handle: u16, refusal: &NodeError) {
        match self.data_tracks.remove(&handle) {
            Some(OwnDataTrack::Requested(request)) => {
                self.refuse_data_track(request, reason_of(refusal.code), &refusal.message);
            }
            Some(own) => self.send_data_track_ended(own.into_info()),
            None => {}
        }
    }

    pub(super) fn on_data_tracks_received(&mut self, tracks: &[ReceivedDataTrack]) {
        let handles = tracks.iter().map(|track| {
            let published = pb::data_track_subscriber_handles::PublishedDataTrack {
                publisher_identity: track.identity.to_string(),
                publisher_sid: track.publisher.to_string(),
                track_sid: track.sid.to_string(),
            };
            (u32::from(track.handle), published)
        });
        let handles = pb::DataTrackSubscriberHandles { sub_handles: handles.collect() };
        self.send(Response::DataTrackSubscriberHandles(handles));
    }

    fn submit_data_track(&mut self, sid: Option<TrackSid>, spec: DataTrackSpec) {
        self.send_data_track_message(DataTrackMessage::Publish { sid, spec: Box::new(spec) });
    }

    fn send_data_track_message(&mut self, message: DataTrackMessage) {
        self.send_to_node(SessionMessage::DataTracks(message));
    }

    fn send_data_track_published(&mut self, track: &DataTrack) {
        let response = pb::PublishDataTrackResponse { info: Some(data_track::info(track)) };
        self.send(Response::PublishDataTrackResponse(response));
    }

    fn send_data_track_ended(&mut self, info: pb::DataTrackInfo) {
        let response = pb::UnpublishDataTrackResponse { info: Some(info) };
        self.send(Response::UnpublishDataTrackResponse(response));
    }

    fn refuse_data_track(
        &mut self,
        request: pb::PublishDataTrackRequest,
        reason: Reason,
        why: &str,
    ) {
        count_refusal(match reason {
            Reason::NotAllowed => "permission",
            Reason::LimitExceeded => "limit",
            Reason::UnclassifiedError => "log",
            _ => "invalid",
        });
        self.respond(0, reason, why, Echo::PublishDataTrack(request));
    }
}

fn count_refusal(why: &'static str) {
    metrics::counter!("stoa_data_tracks_refused_total", "why" => why).increment(1);
}
