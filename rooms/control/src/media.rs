//! Commands towards the media threads.

use std::{collections::BTreeSet, sync::Arc};

use proto::{
    id::{ParticipantSid, PeerId, RoomName, ShardId, TrackKey, TrackSid},
    media::{Codec, MediaKind, Mid, Source},
    room::{Device, Publication},
};
use sfu_shard::{
    api::{PeerConfig, PeerMode, ShardCommand, TrackNames, TrackSpec},
    sdp,
};

use super::{Control, Track, client_rules};

/// Bytes of a stream's name beside its publisher's in `a=msid`, which takes 64 (RFC 8830 section
/// 2).
const STREAM_NAME_MAX: usize = 32;

impl Control {
    /// Hands a command to a shard. A full queue is counted and logged: the shard is overloaded or
    /// gone.
    pub(super) fn shard(&self, shard: ShardId, command: ShardCommand) {
        self.try_shard(shard, command);
    }

    /// Like [`Self::shard`], and returns whether the shard took the command.
    pub(super) fn try_shard(&self, shard: ShardId, command: ShardCommand) -> bool {
        let handle = self.shards.get(usize::from(shard.0));
        let is_sent = handle.is_some_and(|handle| handle.send(command).is_ok());
        if !is_sent {
            metrics::counter!("stoa_shard_commands_refused_total").increment(1);
            // Finding: overloaded.
            tracing::warn!(shard = shard.0, "media thread queue full; command dropped");
        }
        is_sent
    }

    /// The shard with the fewest sessions, so that cores fill evenly.
    pub(super) fn least_loaded_shard(&self) -> ShardId {
        let load = |shard: ShardId| self.index.shard_loads.get(&shard).copied().unwrap_or(0);
        self.shards
            .iter()
            .map(|handle| handle.shard)
            .min_by_key(|shard| load(*shard))
            .unwrap_or_default()
    }

    /// Opens a peer; without a configuration it is one in name only.
    pub(super) fn open_peer(
        &mut self,
        shard: ShardId,
        config: Option<PeerConfig>,
        device: &Device,
    ) -> PeerId {
        let peer = PeerId(self.ids.peer);
        self.ids.peer += 1;
        if let Some(config) = config {
            self.shard(shard, ShardCommand::Open { peer, config });
            if client_rules::needs_unused_sections(device) {
                self.shard(shard, ShardCommand::AvoidUsedSections { peer });
            }
        }
        peer
    }

    pub(super) fn close_peer(&self, shard: ShardId, peer: PeerId) {
        self.shard(shard, ShardCommand::Close { peer });
    }

    /// Gives a publication of a local session its key and notifies its shard. After a migration it
    /// keeps the key that it had as a remote track.
    pub(super) fn start_track(
        &mut self,
        publisher: &ParticipantSid,
        publication: &Publication,
        mid: Mid,
    ) {
        let Some(session) = self.sessions.get(publisher) else {
            return;
        };
        if self.local_key(&publication.sid).is_some() {
            return;
        }
        let remote = self.index.keys.get(&publication.sid).copied();
        let key = remote.unwrap_or_else(|| self.ids.next_track());
        let room = session.room.clone();
        let track = Track::new(&publication.sid, &room, publisher, session.shard);
        if session.feeds.is_some() {
            self.start_injected_track(key, &track, publication);
        } else {
            let (peer, spec) = (session.peer, spec_of(publication));
            self.shard(session.shard, ShardCommand::Publish { peer, mid, track: key, spec });
        }
        if remote.is_some() {
            self.take_over_track(key, track.home);
        } else {
            self.index.tracks.insert(key, track);
            self.index.keys.insert(publication.sid.clone(), key);
        }
        self.set_silent(&room, &publication.sid, false);
        for room in self.updates.state().rooms.rooms_of(&room, publisher) {
            self.taps.touch(room);
        }
        self.reconcile_audience(&room, &publication.sid);
    }

    /// Ends a publication in the media plane; its subscriptions end with it.
    pub(super) fn stop_track(&mut self, sid: &TrackSid) {
        self.notifications.silent.remove(sid);
        self.relay.forget(sid);
        self.release_track(sid);
    }

    /// Takes a track's key away, and with it everything that shards hold of it.
    pub(super) fn release_track(&mut self, sid: &TrackSid) {
        let Some(key) = self.index.keys.remove(sid) else {
            return;
        };
        self.index.origins.remove(&key);
        let Some(track) = self.index.tracks.remove(&key) else {
            return;
        };
        // The home shard knows only the shards that take its packets, not those whose subscribers
        // are paused or still negotiating.
        let mut shards = BTreeSet::from([track.home]);
        let backup = self.index.backup_streams.remove(sid).map(|stream| stream.key);
        if let Some(backup) = backup {
            self.index.origins.remove(&backup);
            shards.extend(self.index.tracks.remove(&backup).map(|stream| stream.home));
        }
        let is_shown = |room: &RoomName| *room == track.room || track.destinations.contains(room);
        for session in self.sessions.values_mut().filter(|session| is_shown(&session.room)) {
            session.downlink.views.remove(sid);
            session.downlink.backups.remove(sid);
            session.downlink.waiting.remove(sid);
            if session.downlink.tracks.remove(sid) {
                shards.insert(session.shard);
                self.notifications.subscriptions -= 1;
            }
        }
        if let Some(publisher) = self.sessions.get_mut(&track.publisher) {
            publisher.uplink.bound.retain(|_, bound| bound.track != *sid);
            publisher.uplink.heard.remove(sid);
        }
        for shard in shards {
            for track in [key].into_iter().chain(backup) {
                self.shard(shard, ShardCommand::Unpublish { track });
            }
        }
    }

    /// Makes what a session receives equal to what the state says it should, for one track.
    pub(super) fn reconcile_subscription(&mut self, subscriber: &ParticipantSid, track: &TrackSid) {
        // A session without a peer receives through a tap, if at all.
        let Some(session) = self.sessions.get(subscriber).filter(|own| own.feeds.is_none()) else {
            return;
        };
        let rooms = self.rooms();
        let wanted = rooms.is_subscribed(&session.room, &session.identity, track)
            && rooms.track(&session.room, track).is_some_and(|(owner, _)| !owner.permission.hidden);
        if wanted == session.downlink.tracks.contains(track) {
            if let Some(session) = self.sessions.get_mut(subscriber) {
                session.downlink.waiting.remove(track);
            }
            return;
        }
        let (peer, shard, room) = (session.peer, session.shard, session.room.clone());
        let subscribed = self.index.subscribed_key(&session.downlink, track);
        if wanted && self.wait_if_full(subscriber, track) {
            return;
        }
        let Some(key) = subscribed.or_else(|| self.track_key(&room, track)) else {
            return;
        };
        if !wanted {
            self.shard(shard, ShardCommand::Unsubscribe { peer, track: key });
            self.forget_subscription(subscriber, track);
            // A former subscriber would never be notified that the speaker stopped.
            self.notify_speaking(subscriber, key, false);
            return;
        }
        self.subscribe(subscriber, track, key);
    }

    /// Has a session receive the stream of a track that has this key.
    pub(super) fn subscribe(
        &mut self,
        subscriber: &ParticipantSid,
        track: &TrackSid,
        key: TrackKey,
    ) {
        let Some(session) = self.sessions.get(subscriber) else {
            return;
        };
        let (peer, shard, room) = (session.peer, session.shard, session.room.clone());
        let shares_streams = !session.dual && client_rules::takes_shared_streams(&session.device);
        let Some((owner, publication)) = self.rooms().track(&room, track) else {
            return;
        };
        let Some((home, codec)) = self.index.tracks.get(&key).map(|t| (t.home, t.codec)) else {
            return;
        };
        // Browsers play tracks of one stream in step. With two connections Firefox learns a track's
        // name from its stream alone.
        let stream = if shares_streams { sync_group(publication) } else { track.as_str() };
        let stream = Arc::from(format!("{}|{stream}", owner.sid));
        let msid = TrackNames { stream, track: Arc::from(track.as_str()) };
        let backup = self.index.backup_streams.get(track).filter(|stream| stream.key == key);
        let spec = backup.map_or_else(|| spec_of(publication), |stream| stream.spec(publication));
        let is_backup = backup.is_some();
        // Until media arrives, the codec that the publisher announced counts.
        let codec = codec.or(publication.codec);
        self.shard(shard, ShardCommand::Subscribe { peer, track: key, home, spec, msid, codec });
        let Some(session) = self.sessions.get_mut(subscriber) else {
            return;
        };
        session.downlink.tracks.insert(track.clone());
        if is_backup {
            session.downlink.backups.insert(track.clone());
        }
        session.downlink.qualities_due.insert(track.clone());
        self.notifications.subscriptions += 1;
        if let Some(track) = self.index.tracks.get_mut(&key).filter(|track| track.room != room) {
            track.destinations.insert(room);
        }
        if let Some(settings) = session.downlink.views.get(track).copied() {
            self.shard(shard, ShardCommand::View { peer, track: key, settings });
        }
        self.notify_speaking(subscriber, key, true);
    }

    /// Announces a track's codec to the shards: some subscribers may not support it.
    pub(super) fn announce_codec(&mut self, key: TrackKey, codec: Codec) {
        let Some(track) = self.index.tracks.get_mut(&key) else {
            return;
        };
        let before = track.codec.replace(codec);
        if before == Some(codec) {
            return;
        }

        // Audio changes only between Opus and its redundant form.
        let is_changed = before.is_some() && codec.kind() == MediaKind::Video;
        let sid = track.sid.clone();
        let renewed = if is_changed { self.withdraw_for_codec(key, &sid) } else { Vec::new() };
        for handle in &self.shards {
            self.shard(handle.shard, ShardCommand::Codec { track: key, codec });
        }
        for subscriber in renewed {
            self.reconcile_subscription(&subscriber, &sid);
        }
    }

    /// Takes a track from the subscribers that cannot follow a change of its codec. Returns them.
    fn withdraw_for_codec(&mut self, key: TrackKey, track: &TrackSid) -> Vec<ParticipantSid> {
        let mut withdrawn = Vec::new();
        for session in self.sessions.values() {
            if client_rules::needs_new_track_for_codec(&session.device)
                && session.downlink.tracks.contains(track)
            {
                let unsubscribe = ShardCommand::Unsubscribe { peer: session.peer, track: key };
                self.shard(session.shard, unsubscribe);
                withdrawn.push(session.sid.clone());
            }
        }
        for subscriber in &withdrawn {
            self.forget_subscription(subscriber, track);
        }
        withdrawn
    }

    pub(super) fn forget_subscription(&mut self, subscriber: &ParticipantSid, track: &TrackSid) {
        if let Some(session) = self.sessions.get_mut(subscriber)
            && session.downlink.tracks.remove(track)
        {
            session.downlink.backups.remove(track);
            self.notifications.subscriptions -= 1;
        }
    }

    /// Makes everything a session receives equal to what the state says it should.
    pub(super) fn reconcile_all_subscriptions(&mut self, subscriber: &ParticipantSid) {
        let Some(session) = self.sessions.get(subscriber) else {
            return;
        };
        let wanted = self.rooms().subscriptions(&session.room, &session.identity);
        let wanted = wanted.into_iter().map(|(_, publication)| publication.sid);
        let mut tracks: Vec<TrackSid> = wanted.collect();
        tracks.extend(session.downlink.tracks.iter().cloned());
        for track in tracks {
            self.reconcile_subscription(subscriber, &track);
        }
    }

    /// Offers a track to every local session of its rooms that should receive it.
    pub(super) fn reconcile_audience(&mut self, room: &RoomName, track: &TrackSid) {
        let sessions = match self.rooms().track(room, track) {
            Some((owner, _)) => self.local_audience(room, &owner.sid),
            None => self.local(room),
        };
        for sid in sessions {
            self.reconcile_subscription(&sid, track);
        }
    }

    /// The number of a room's local sessions.
    pub(super) fn local_count(&self, room: &RoomName) -> usize {
        self.index.rooms.get(room).map_or(0, |sessions| sessions.len())
    }

    /// The local sessions of a room.
    pub(super) fn local(&self, room: &RoomName) -> Vec<ParticipantSid> {
        self.index.rooms.get(room).map(|room| room.values().cloned().collect()).unwrap_or_default()
    }
}

/// How a session's peer is to be opened.
pub(super) fn peer_config(join: &rooms_signal::node_api::Join) -> PeerConfig {
    PeerConfig {
        mode: if join.single_pc { PeerMode::Single } else { PeerMode::Dual },
        codecs: join.codecs.clone(),
        data: true,
    }
}

/// A track's synchronization group: named by its publisher, or implied by its source.
fn sync_group(publication: &Publication) -> &str {
    // Clients take what begins like a track's id for one.
    let is_usable = |name: &&str| {
        name.len() <= STREAM_NAME_MAX && !name.starts_with("TR") && sdp::is_msid_name(name)
    };
    let named = Some(publication.stream.as_str()).filter(is_usable);
    named.unwrap_or(match publication.source {
        Source::ScreenShare | Source::ScreenShareAudio => "screen",
        Source::Camera | Source::Microphone | Source::Unknown => "camera",
    })
}

pub(super) fn spec_of(publication: &Publication) -> TrackSpec {
    let encodings = match publication.kind {
        MediaKind::Audio => Vec::new(),
        MediaKind::Video => publication.encodings.clone(),
    };
    TrackSpec {
        kind: publication.kind,
        source: publication.source,
        encodings,
        disable_red: publication.disable_red,
        is_encrypted: publication.encryption != 0,
        disable_dtx: publication.disable_dtx,
        stereo: publication.stereo,
        muted: publication.muted,
    }
}
