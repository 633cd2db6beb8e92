//! Remote tracks: publications of other nodes. One gets a key and a home shard when it is first
//! needed here, and is then subscribed and tapped like a local one. It keeps the key, and so its
//! subscriptions, when its publisher migrates.

use proto::{
    id::{NodeId, RoomName, ShardId, TrackKey, TrackSid},
    room::Participant,
};
use sfu_shard::api::{RelayCommand, ShardCommand};

use super::wire::{BackupStream, Message, TrackRequest};
use crate::{Control, Track, media::spec_of};

impl Control {
    /// A publication's key; `None` while its media cannot be had here.
    pub(crate) fn track_key(&mut self, room: &RoomName, sid: &TrackSid) -> Option<TrackKey> {
        if let Some(key) = self.index.keys.get(sid) {
            return Some(*key);
        }
        let rooms = &self.updates.state().rooms;
        let (owner, publication) = rooms.track(room, sid)?;
        let source = rooms.rooms_of(room, &owner.sid).next()?;
        let node = Some(owner.node).filter(|node| self.relay.links.contains_key(node))?;
        let key = self.ids.next_track();
        let home = self.home_for(room, key);
        self.shard(home, ShardCommand::RelayTrack { track: key, node, spec: spec_of(publication) });
        self.index.tracks.insert(key, Track::new(sid, source, &owner.sid, home));
        self.index.keys.insert(sid.clone(), key);
        self.index.origins.insert(key, node);
        Some(key)
    }

    /// Spreads a room's remote tracks over the shards of its local sessions.
    fn home_for(&self, room: &RoomName, key: TrackKey) -> ShardId {
        let session = self.index.rooms.get(room).and_then(|sessions| {
            let turn = usize::try_from(key.0).ok()?.checked_rem(sessions.len())?;
            self.sessions.get(sessions.values().nth(turn)?)
        });
        session.map_or_else(|| self.least_loaded_shard(), |session| session.shard)
    }

    /// The key of a track that is published on this node.
    pub(crate) fn local_key(&self, sid: &TrackSid) -> Option<TrackKey> {
        self.index.keys.get(sid).copied().filter(|key| !self.index.origins.contains_key(key))
    }

    /// Takes a migrated participant's tracks from its new node. If that is this one, they stay as
    /// they are until its new peer publishes them.
    pub(crate) fn relay_tracks_of(&mut self, room: &RoomName, participant: &Participant) {
        let node = participant.node;
        for (sid, publication) in &participant.publications {
            self.relay.forget(sid);
            if node != self.log.node()
                && let Some(key) = self.index.keys.get(sid).copied()
                && let Some(track) = self.index.tracks.get_mut(&key)
            {
                track.audience.clear();
                track.is_subscription_reported = false;
                let (home, spec) = (track.home, spec_of(publication));
                self.index.origins.insert(key, node);
                self.shard(home, ShardCommand::RelayTrack { track: key, node, spec });
                self.end_speech(key);
            }
            self.refresh_remote_track(room, sid);
            self.reconcile_audience(room, sid);
        }
    }

    /// Makes a remote track a local one, after a peer of `home` has published it.
    pub(crate) fn take_over_track(&mut self, key: TrackKey, home: ShardId) {
        self.end_speech(key);
        self.index.origins.remove(&key);
        let Some(track) = self.index.tracks.get_mut(&key) else { return };
        if std::mem::replace(&mut track.home, home) != home {
            for handle in &self.shards {
                self.shard(handle.shard, ShardCommand::MoveTrack { track: key, home });
            }
            self.repeat_taps(key);
        }
    }

    /// Releases the remote tracks of rooms without a session or an egress here.
    pub(super) fn prune_remote_tracks(&mut self) {
        let is_unused = |track: &&Track| {
            let mut rooms = self.rooms().rooms_of(&track.room, &track.publisher);
            !rooms.any(|room| self.index.rooms.contains_key(room) || self.taps.watches(room))
        };
        let unused = self.remote_tracks().filter(is_unused);
        for sid in unused.map(|track| track.sid.clone()).collect::<Vec<_>>() {
            self.release_track(&sid);
        }
    }

    /// Forgets all remote tracks after a gap in the log's events: they may have ended or migrated.
    pub(crate) fn reset_remote_tracks(&mut self) {
        for sid in self.remote_tracks().map(|track| track.sid.clone()).collect::<Vec<_>>() {
            self.release_track(&sid);
        }
        self.relay.timed_out.clear();
        self.notifications.silent.retain(|sid| self.index.keys.contains_key(sid));
        for node in self.relay.nodes() {
            self.refresh_tracks_of_node(node);
        }
        self.taps.touch_all();
    }

    fn remote_tracks(&self) -> impl Iterator<Item = &Track> {
        self.index.origins.keys().filter_map(|key| self.index.tracks.get(key))
    }

    pub(super) fn send_request(&mut self, node: NodeId, key: TrackKey, request: Vec<u8>) {
        let Some(track) = self.index.tracks.get(&key) else { return };
        let (room, track) = (track.room.as_str().to_owned(), track.sid.as_str().to_owned());
        let request =
            Some(TrackRequest { room, track, request, is_backup: self.index.is_backup(key) });
        self.relay.send(node, Message { request, ..Message::default() });
    }

    /// A request for a track that is not here yet is dropped: its shard repeats it.
    pub(super) fn on_track_request(&mut self, node: NodeId, request: TrackRequest) {
        let TrackRequest { room, track, request, is_backup } = request;
        let sid = TrackSid::from(track);
        let first = self.local_key(&sid);
        let key = if is_backup { first.and_then(|_| self.index.backup_key(&sid)) } else { first };
        let Some(key) = key else { return };
        let track = self.index.tracks.get_mut(&key);
        let Some(track) = track.filter(|track| track.room.as_str() == room) else { return };
        track.audience.insert(node);
        let (home, command) = (track.home, RelayCommand::Request { track: key, request });
        self.shard(home, ShardCommand::Relay { node, command });
        self.send_statuses([node].into(), &[key]);
    }

    /// Tells a remote track's origin, once, that a subscriber here receives it.
    pub(crate) fn report_subscription(&mut self, key: TrackKey) {
        if let Some(node) = self.index.origins.get(&key)
            && let Some(track) = self.index.tracks.get_mut(&key)
            && !std::mem::replace(&mut track.is_subscription_reported, true)
        {
            let subscribed = Some(track.sid.as_str().to_owned());
            self.relay.send(*node, Message { subscribed, ..Message::default() });
        }
    }

    /// Reports subscriptions to a node again, since its link may have been down the first time.
    pub(super) fn repeat_subscriptions(&mut self, node: NodeId) {
        let of_node = self.index.origins.iter().filter(|(_, origin)| **origin == node);
        let tracks = of_node.filter_map(|(key, _)| self.index.tracks.get(key));
        for track in tracks.filter(|track| track.is_subscription_reported) {
            let subscribed = Some(track.sid.as_str().to_owned());
            self.relay.send(node, Message { subscribed, ..Message::default() });
        }
    }

    /// The other node may have applied the publication before this one, which then has no key yet.
    pub(super) fn on_remote_subscription(&mut self, sid: TrackSid) {
        let known = self.local_key(&sid).and_then(|key| self.index.tracks.get(&key));
        let publisher = known.map(|track| &track.publisher).or_else(|| {
            let mut sessions = self.sessions.values();
            Some(&sessions.find(|session| session.uplink.mid_of(&sid).is_some())?.sid)
        });
        if let Some(publisher) = publisher.cloned() {
            self.notify_first_subscriber(&publisher, sid);
        }
    }

    /// Tells one node, or else all, of a local track's backup stream, if it has one.
    pub(crate) fn report_backup_stream(&mut self, sid: &TrackSid, to: Option<NodeId>) {
        let Some(stream) = self.index.backup_streams.get(sid) else { return };
        let Ok(encodings) = postcard::to_vec(&stream.encodings) else { return };
        let backup_stream = Some(BackupStream { track: sid.as_str().to_owned(), encodings });
        let message = Message { backup_stream, ..Message::default() };
        for node in to.map_or_else(|| self.relay.nodes(), |node| [node].into()) {
            self.relay.send(node, message.clone());
        }
    }

    /// Tells a remote track's origin that a subscriber here lacks its codec.
    pub(crate) fn request_remote_backup(&mut self, key: TrackKey) {
        if let Some(node) = self.index.origins.get(&key)
            && let Some(track) = self.index.tracks.get(&key)
        {
            let codec_missing = Some(track.sid.as_str().to_owned());
            self.relay.send(*node, Message { codec_missing, ..Message::default() });
        }
    }
}
