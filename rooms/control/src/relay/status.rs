//! Status that the log does not hold, between nodes: active speakers, connection quality and track
//! timeouts. A node is believed only about the participants that the log places there.

use std::collections::{BTreeMap, BTreeSet};

use proto::{
    id::{Identity, NodeId, ParticipantSid, RoomName, TrackKey, TrackSid},
    media::ConnectionQuality,
};
use sfu_shard::api::SpeakerChange;

use super::{
    Link,
    wire::{self, Message, ParticipantQuality, TrackStatus},
};
use crate::Control;

impl Control {
    /// Sends changes of local speakers to the nodes that have requested their tracks.
    pub(crate) fn send_speakers(&mut self, keys: impl IntoIterator<Item = TrackKey>) {
        let mut nodes: BTreeMap<NodeId, Vec<TrackKey>> = BTreeMap::new();
        for key in keys {
            for node in self.index.tracks.get(&key).iter().flat_map(|t| &t.audience) {
                nodes.entry(*node).or_default().push(key);
            }
        }
        for (node, keys) in nodes {
            self.send_statuses([node].into(), &keys);
        }
    }

    pub(super) fn repeat_speakers(&mut self) {
        let speaking = self.index.tracks.iter().filter(|(_, track)| track.speaking.is_some());
        self.send_speakers(speaking.map(|(key, _)| *key).collect::<Vec<_>>());
    }

    /// Tells all nodes that a local track timed out or resumed: any of them may get the next join.
    pub(crate) fn send_timeout(&mut self, key: TrackKey) {
        self.send_statuses(self.relay.nodes(), &[key]);
    }

    /// Sends every local track that has timed out.
    pub(super) fn send_timeouts(&mut self, nodes: BTreeSet<NodeId>) {
        let silent = self.notifications.silent.iter();
        let keys: Vec<TrackKey> = silent.filter_map(|sid| self.local_key(sid)).collect();
        if !keys.is_empty() {
            self.send_statuses(nodes, &keys);
        }
    }

    pub(super) fn send_statuses(&mut self, nodes: BTreeSet<NodeId>, keys: &[TrackKey]) {
        let tracks = keys.iter().filter_map(|key| self.index.tracks.get(key));
        let statuses = tracks.map(|track| TrackStatus {
            room: track.room.as_str().to_owned(),
            track: track.sid.as_str().to_owned(),
            speaking: track.speaking,
            is_timed_out: self.notifications.silent.contains(&track.sid),
            quality: self.publisher_quality(track).map(|(level, _)| wire::encode_quality(level)),
            score: self.publisher_quality(track).map_or(0.0, |(_, score)| score),
        });
        let message = Message { statuses: statuses.collect(), ..Message::default() };
        for node in nodes {
            self.relay.send(node, message.clone());
        }
    }

    pub(super) fn on_track_statuses(&mut self, node: NodeId, statuses: Vec<TrackStatus>) {
        let mut changes = Vec::new();
        for TrackStatus { room, track, speaking, is_timed_out, quality, score } in statuses {
            let (room, sid) = (RoomName::from(room), TrackSid::from(track));
            if self.rooms().track(&room, &sid).is_none_or(|(owner, _)| owner.node != node) {
                continue;
            }
            if let Some(quality) = quality.and_then(wire::decode_quality) {
                self.set_remote_quality(&sid, quality, score);
            }
            if is_timed_out {
                self.relay.timed_out.insert(sid.clone(), node);
            } else {
                self.relay.forget(&sid);
            }
            self.refresh_remote_track(&room, &sid);
            let key = self.index.keys.get(&sid).filter(|key| self.index.origins.contains_key(key));
            changes.extend(key.and_then(|key| self.speaker_change(*key, speaking)));
        }
        self.on_speakers(&changes);
    }

    fn speaker_change(&self, track: TrackKey, speaking: Option<f32>) -> Option<SpeakerChange> {
        let (level, active) = (speaking.unwrap_or(0.0), speaking.is_some());
        let is_changed = self.index.tracks.get(&track)?.speaking != speaking;
        is_changed.then_some(SpeakerChange { track, level, active })
    }

    /// Ends the speech of a track whose origin can no longer report that.
    pub(super) fn end_speech(&mut self, key: TrackKey) {
        self.on_speakers(self.speaker_change(key, None).as_slice());
    }

    /// Shows a remote track as muted while it has timed out or its node is unreachable.
    pub(crate) fn refresh_remote_track(&mut self, room: &RoomName, sid: &TrackSid) {
        let (Some((owner, _)), None) = (self.rooms().track(room, sid), self.local_key(sid)) else {
            return;
        };
        let is_silent = self.relay.timed_out.contains_key(sid)
            || self.relay.links.get(&owner.node).is_some_and(Link::is_unreachable);
        if self.set_silent(room, sid, is_silent)
            && is_silent
            && let Some(key) = self.index.keys.get(sid)
        {
            self.end_speech(*key);
        }
    }

    pub(super) fn refresh_tracks_of_node(&mut self, node: NodeId) {
        let mut tracks = Vec::new();
        for room in self.rooms().names() {
            let there = self.rooms().tracks(room).filter(|(owner, _)| owner.node == node);
            tracks.extend(there.map(|(_, publication)| (room.clone(), publication.sid.clone())));
        }
        for (room, sid) in tracks {
            self.refresh_remote_track(&room, &sid);
        }
    }

    /// Sends a local publisher's connection quality to the other nodes of its rooms.
    pub(crate) fn send_quality(
        &mut self,
        room: &RoomName,
        (identity, sid): (&Identity, &ParticipantSid),
        quality: ConnectionQuality,
        score: f32,
    ) {
        let rooms = self.rooms().rooms_of(room, sid);
        let hosts = rooms.flat_map(|room| self.rooms().hosts(room));
        let nodes: BTreeSet<NodeId> = hosts.map(|(node, _)| node).collect();
        let quality = Some(ParticipantQuality {
            room: room.as_str().to_owned(),
            identity: identity.as_str().to_owned(),
            quality: wire::encode_quality(quality),
            score,
        });
        for node in nodes {
            self.relay.send(node, Message { quality: quality.clone(), ..Message::default() });
        }
    }

    pub(super) fn on_remote_quality(&mut self, node: NodeId, report: ParticipantQuality) {
        let room = RoomName::from(report.room);
        if let Some(publisher) = self.rooms().participant(&room, &report.identity.into())
            && publisher.node == node
            && let Some(quality) = wire::decode_quality(report.quality)
        {
            let tracks: Vec<TrackSid> = publisher.publications.keys().cloned().collect();
            let sid = publisher.sid.clone();
            for track in &tracks {
                self.set_remote_quality(track, quality, report.score);
            }
            self.notify_quality(&room, &sid, &tracks, quality, report.score);
        }
    }
}
