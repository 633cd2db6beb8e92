//! The life of a track on a shard: its beginning, changes of its origin, muting, and its end.

use std::time::Duration;

use proto::{
    id::{ShardId, TrackKey},
    media::Encoding,
};
use sfu_core::{CoreInput, LinkDemand};

use super::{
    ingest::link_id,
    state::{Origin, Shard, Track},
};
use crate::{api::TrackSpec, link::ShardMessage};

/// After a change of origin, a track's former home may send packets for at most this long.
const SETTLED_AFTER: Duration = Duration::from_secs(5);

impl Shard {
    /// Adds a track or changes its origin, and connects the consumers that wait for it.
    pub(super) fn begin_track(&mut self, track: TrackKey, spec: TrackSpec, origin: Origin) {
        let before = self.origin(track);
        let former = before.filter(|before| *before != origin);
        if let Some(former) = former {
            self.detach(track, former);
            self.media.unsettled_until = self.now.us + SETTLED_AFTER;
        }
        if let Origin::Node(node) = origin
            && before != Some(origin)
        {
            self.relay.begin_import(track, node);
        }
        let (announced, muted) = (core_track(&spec, origin.is_local()), spec.muted);
        let fresh = Track::new(spec.clone(), origin);
        let known = self.media.tracks.entry(track).or_insert(fresh);
        (known.spec, known.origin) = (spec, origin);
        // Outputs are drained once, so that the new origin hears only of the new state.
        self.media.core.handle_input(self.now.us, CoreInput::AddTrack { track, spec: announced });
        if origin.is_home() {
            for (shard, demand) in self.media.wants.get(&track).cloned().unwrap_or_default() {
                self.link_shard(shard, track, Some(demand));
            }
            self.tell_wanting_shards(track, || ShardMessage::Muted { track, muted });
        }
        if former.is_some() {
            self.restart_track(track);
        }
        self.process_outputs();
        if origin.is_home() {
            self.link_taps(track, former.is_some());
        }
    }

    /// Takes a track from another shard from now on.
    pub(super) fn move_track(&mut self, track: TrackKey, home: ShardId) {
        let known = self.media.tracks.get(&track).filter(|_| home != self.defaults.shard);
        let Some(Track { spec, subscriptions, .. }) = known.cloned() else { return };
        for (shard, _) in self.media.wants.remove(&track).unwrap_or_default() {
            self.link_shard(shard, track, None);
        }
        self.process_outputs();
        self.unlink_taps(track);
        if subscriptions == 0 {
            self.end_track(track);
        } else {
            self.begin_track(track, spec, Origin::Shard(home));
        }
    }

    /// Has a track's subscribers, also those of other shards, go on with the next key frame of a
    /// new stream.
    pub(super) fn restart_track(&mut self, track: TrackKey) {
        let Some(known) = self.media.tracks.get_mut(&track) else { return };
        known.available = None;
        if known.origin.is_home() {
            for index in 0..self.links.len() {
                self.send_to_shard(index, ShardMessage::Restart { track });
            }
        }
        self.media.gop_cache.forget(track);
        self.drive_core(CoreInput::Restart { track });
    }

    /// Ends a track here and notifies the shards that receive it.
    pub(super) fn end_track(&mut self, track: TrackKey) {
        let Some(known) = self.media.tracks.remove(&track) else { return };
        self.detach(track, known.origin);
        self.media.gop_cache.forget(track);
        for slot in &known.slots {
            self.media.slots.try_remove(slot.0 as usize);
        }
        self.drive_core(CoreInput::RemoveTrack { track });
        if known.subscriptions > 0 {
            let peers: Vec<usize> = self.peers.iter().map(|(index, _)| index).collect();
            for index in peers {
                self.forget_subscription(index, track);
            }
        }
        if known.origin.is_home() {
            self.media.taps.forget(track);
            self.tell_wanting_shards(track, || ShardMessage::Gone { track });
            self.media.wants.remove(&track);
        }
    }

    /// Stops taking a track from an origin.
    pub(super) fn detach(&mut self, track: TrackKey, origin: Origin) {
        self.withdraw_exports(track);
        match origin {
            Origin::Connection(slot) => {
                if let Some(connection) = self.connections.get_mut(slot) {
                    connection.unbind(track);
                }
            }
            Origin::Shard(home) => {
                self.send_to_home(home, ShardMessage::Want { track, demand: None });
            }
            Origin::Node(_) => self.relay.end_import(track),
            Origin::Injected => {}
        }
    }

    pub(super) fn set_encodings(&mut self, track: TrackKey, encodings: Vec<Encoding>) {
        let Some(known) = self.media.tracks.get_mut(&track) else { return };
        known.spec.encodings = encodings;
        let spec = core_track(&known.spec, known.origin.is_local());
        self.drive_core(CoreInput::AddTrack { track, spec });
    }

    pub(super) fn mute(&mut self, track: TrackKey, muted: bool) {
        let Some(known) = self.media.tracks.get_mut(&track) else { return };
        known.spec.muted = muted;
        self.drive_core(CoreInput::Mute { track, muted });
        self.tell_wanting_shards(track, || ShardMessage::Muted { track, muted });
    }

    /// Hands the core another shard's demand; the caller drains its outputs. A local track's
    /// smaller encodings go along, because they cost little and let viewers switch down at
    /// once.
    pub(super) fn link_shard(
        &mut self,
        shard: ShardId,
        track: TrackKey,
        demand: Option<LinkDemand>,
    ) {
        let Some(link) = self.link_to(shard).map(link_id) else { return };
        let input = if self.origin(track).is_some_and(Origin::is_local) {
            CoreInput::Link { link, track, quality_max: demand.map(|demand| demand.quality_max) }
        } else {
            CoreInput::LinkDemand { link, track, demand }
        };
        self.media.core.handle_input(self.now.us, input);
    }

    /// Sends a message to each shard that wants a track.
    pub(super) fn tell_wanting_shards(
        &mut self,
        track: TrackKey,
        message: impl Fn() -> ShardMessage,
    ) {
        for (shard, _) in self.media.wants.get(&track).cloned().unwrap_or_default() {
            if let Some(index) = self.link_to(shard) {
                self.send_to_shard(index, message());
            }
        }
    }
}

/// A track as the core wants to know it.
fn core_track(spec: &TrackSpec, home: bool) -> sfu_core::input::Track {
    let mut encodings = [None; 3];
    for encoding in &spec.encodings {
        if let Some(place) = encodings.get_mut(encoding.quality.index()) {
            *place = Some(*encoding);
        }
    }
    sfu_core::input::Track {
        kind: spec.kind,
        source: spec.source,
        encodings,
        muted: spec.muted,
        home,
    }
}
