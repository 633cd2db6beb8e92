//! Taps: the egress workers' view of rooms, and their only interface to the control loop.
//!
//! A worker attaches with a tap; it gets packets from the shards and always the latest [`Scene`].

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use proto::{
    egress::selection::is_recordable,
    grant::ParticipantKind,
    id::{Identity, RoomName, TrackKey, TrackSid},
    media::{MediaKind, Quality, Source, TrackInfo},
    room::{Participant, Publication},
};
use rooms_signal::livekit::reserved::BOARD_TRACK;
use sfu_shard::api::{ShardCommand, TapBurst, TapId};
use tokio::sync::{mpsc, watch};

use super::Control;

/// A request from an egress worker.
#[derive(Debug)]
pub enum TapRequest {
    /// Shows a room from here on, until the scene's receiver is dropped.
    Attach {
        /// Chosen by the caller; never reused.
        tap: TapId,
        room: RoomName,
        /// Receives the room's participants and tracks.
        scene: watch::Sender<Scene>,
        /// Where packets go.
        packets: mpsc::Sender<TapBurst>,
    },
    /// As [`Self::Attach`], for a participant without a peer, such as a telephone. Its scene has
    /// the audio that it is subscribed to.
    Listen {
        tap: TapId,
        room: RoomName,
        listener: Listener,
        scene: watch::Sender<Scene>,
        packets: mpsc::Sender<TapBurst>,
    },
    /// As [`Self::Attach`], for the players of participants. Its scene has only these tracks, and
    /// their publishers learn that they have a subscriber.
    Follow {
        tap: TapId,
        room: RoomName,
        tracks: BTreeSet<TrackSid>,
        scene: watch::Sender<Scene>,
        packets: mpsc::Sender<TapBurst>,
    },
    /// Which encodings of a track are of use.
    View {
        /// The requesting tap.
        tap: TapId,
        track: TrackKey,
        /// The largest; `None`: none.
        quality_max: Option<Quality>,
    },
    /// A key frame is needed.
    Keyframe {
        track: TrackKey,
        /// Of which encoding.
        quality: Quality,
    },
}

/// A participant who hears its room through a tap.
#[derive(Debug)]
pub struct Listener {
    pub identity: Identity,
    /// Without this it gets only data, and is nobody's subscriber yet.
    pub hears: bool,
    /// Receives the data messages that are for it. It misses those that find the queue full.
    pub data: mpsc::Sender<Bytes>,
}

/// The participants and tracks that an egress sees.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Scene {
    /// Names of those who publish something.
    pub members: BTreeMap<Identity, String>,
    /// What they publish.
    pub tracks: BTreeMap<TrackKey, TrackInfo>,
    /// What callers know those tracks by.
    pub sids: BTreeMap<TrackKey, TrackSid>,
    /// The members that are agents.
    pub agents: BTreeSet<Identity>,
    /// The track that shows the whiteboard.
    pub board: Option<TrackKey>,
}

/// The attached workers.
#[derive(Default)]
pub(super) struct Taps {
    watchers: BTreeMap<TapId, Watcher>,
    /// Rooms in which something happened.
    changed: BTreeSet<RoomName>,
}

/// A worker attached to a room.
struct Watcher {
    room: RoomName,
    scene: watch::Sender<Scene>,
    /// Tracks its tap has, each with the largest encoding it takes.
    tracks: BTreeMap<TrackKey, Option<Quality>>,
    listener: Option<Listener>,
    /// The only tracks that it gets; `None`: all.
    followed: Option<BTreeSet<TrackSid>>,
}

impl Watcher {
    const fn new(room: RoomName, scene: watch::Sender<Scene>) -> Self {
        Self { room, scene, tracks: BTreeMap::new(), listener: None, followed: None }
    }

    /// The part of its room's scene that it gets.
    fn part_of(&self, whole: &Scene) -> Scene {
        let mut scene = whole.clone();
        if let Some(followed) = &self.followed {
            let Scene { members, tracks, sids, .. } = &mut scene;
            sids.retain(|_, sid| followed.contains(sid));
            tracks.retain(|track, _| sids.contains_key(track));
            members.retain(|identity, _| tracks.values().any(|track| track.identity == *identity));
        }
        scene
    }
}

impl Taps {
    pub(super) fn watches(&self, room: &RoomName) -> bool {
        self.watchers.values().any(|watcher| watcher.room == *room)
    }

    /// Hands a data message to the listener of a session without a peer, if it has one.
    pub(super) fn deliver(&self, room: &RoomName, identity: &Identity, payload: &Bytes) {
        let in_room = self.watchers.values().filter(|watcher| watcher.room == *room);
        let mut listeners = in_room.filter_map(|watcher| watcher.listener.as_ref());
        // One that it has replaced may not have been pruned yet.
        let newest = listeners.rfind(|listener| listener.identity == *identity);
        if newest.is_some_and(|listener| listener.data.try_send(payload.clone()).is_err()) {
            metrics::counter!("stoa_sip_dropped_total", "what" => "data").increment(1);
        }
    }

    /// Has every scene built again.
    pub(super) fn touch_all(&mut self) {
        self.changed.extend(self.watchers.values().map(|watcher| watcher.room.clone()));
    }

    /// Takes note that something happened in a room.
    pub(super) fn touch(&mut self, room: &RoomName) {
        if self.watches(room) {
            self.changed.insert(room.clone());
        }
    }
}

impl Control {
    pub(super) fn on_tap_request(&mut self, request: TapRequest) {
        match request {
            TapRequest::Attach { tap, room, scene, packets } => {
                self.attach(tap, Watcher::new(room, scene), &packets);
            }
            TapRequest::Listen { tap, room, listener, scene, packets } => {
                let watcher = Watcher { listener: Some(listener), ..Watcher::new(room, scene) };
                self.attach(tap, watcher, &packets);
            }
            TapRequest::Follow { tap, room, tracks, scene, packets } => {
                let watcher = Watcher { followed: Some(tracks), ..Watcher::new(room, scene) };
                self.attach(tap, watcher, &packets);
            }
            TapRequest::View { tap, track, quality_max } => {
                self.tap_track(tap, track, quality_max);
            }
            TapRequest::Keyframe { track, quality } => {
                if let Some(home) = self.index.tracks.get(&track).map(|track| track.home) {
                    self.shard(home, ShardCommand::TapKeyframe { track, quality });
                }
            }
        }
    }

    fn attach(&mut self, tap: TapId, watcher: Watcher, packets: &mpsc::Sender<TapBurst>) {
        for handle in &self.shards {
            self.shard(handle.shard, ShardCommand::Tap { tap, out: packets.clone() });
        }
        self.taps.changed.insert(watcher.room.clone());
        self.taps.watchers.insert(tap, watcher);
    }

    /// Shows watchers what changed in their rooms since the last time.
    pub(super) fn update_scenes(&mut self) {
        for room in std::mem::take(&mut self.taps.changed) {
            self.update_listeners(&room);
            let shown = self.rooms().tracks(&room).filter(is_shown);
            for sid in shown.map(|(_, track)| track.sid.clone()).collect::<Vec<_>>() {
                self.track_key(&room, &sid);
            }
            let whole = self.scene(&room);
            let mut fresh = Vec::new();
            let is_egress = |watcher: &Watcher| watcher.room == room && watcher.listener.is_none();
            for (tap, watcher) in self.taps.watchers.iter_mut().filter(|(_, w)| is_egress(w)) {
                let scene = watcher.part_of(&whole);
                let is_new = |track: &&TrackInfo| !watcher.tracks.contains_key(&track.track);
                let new = scene.tracks.values().filter(is_new);
                fresh.extend(new.map(|track| (*tap, track.track, first_view(track.kind))));
                watcher.tracks.retain(|track, _| scene.tracks.contains_key(track));
                watcher.scene.send_if_modified(|old| {
                    let is_other = *old != scene;
                    *old = scene;
                    is_other
                });
            }
            for (tap, track, quality) in fresh {
                self.tap_track(tap, track, Some(quality));
                if self.taps.watchers.get(&tap).is_some_and(|watcher| watcher.followed.is_some()) {
                    self.on_subscribed(track);
                }
            }
        }
    }

    /// Makes the taps of a room's listeners equal to their subscriptions.
    fn update_listeners(&mut self, room: &RoomName) {
        let in_room = self.taps.watchers.iter().filter(|(_, watcher)| watcher.room == *room);
        let listeners: Vec<(TapId, Identity)> = in_room
            .filter_map(|(tap, watcher)| Some((*tap, watcher.listener.as_ref()?)))
            .filter(|(_, listener)| listener.hears)
            .map(|(tap, listener)| (tap, listener.identity.clone()))
            .collect();

        for (tap, identity) in listeners {
            let mut sids = BTreeMap::new();
            for (_, publication) in self.rooms().subscriptions(room, &identity) {
                if publication.kind == MediaKind::Audio && publication.encryption == 0 {
                    let key = self.track_key(room, &publication.sid);
                    sids.extend(key.map(|key| (key, publication.sid)));
                }
            }

            let Some(watcher) = self.taps.watchers.get_mut(&tap) else { continue };
            let before = std::mem::take(&mut watcher.tracks);
            watcher.tracks = sids.keys().map(|track| (*track, Some(Quality::High))).collect();
            watcher.scene.send_replace(Scene { sids: sids.clone(), ..Scene::default() });
            for track in before.keys().filter(|track| !sids.contains_key(track)) {
                if let Some(home) = self.index.tracks.get(track).map(|track| track.home) {
                    let untap = ShardCommand::TapTrack { tap, track: *track, quality_max: None };
                    self.shard(home, untap);
                }
            }
            for track in sids.into_keys().filter(|track| !before.contains_key(track)) {
                self.tap_track(tap, track, Some(Quality::High));
                // Agents begin to speak when their track has a subscriber.
                self.on_subscribed(track);
            }
        }
    }

    /// Forgets watchers that are gone.
    pub(super) fn prune_watchers(&mut self) {
        let gone = |watcher: &Watcher| watcher.scene.is_closed();
        let taps = self.taps.watchers.iter().filter(|(_, watcher)| gone(watcher));
        for tap in taps.map(|(tap, _)| *tap).collect::<Vec<TapId>>() {
            self.taps.watchers.remove(&tap);
            for handle in &self.shards {
                self.shard(handle.shard, ShardCommand::Untap { tap });
            }
        }
    }

    /// Taps a track again at its new home.
    pub(super) fn repeat_taps(&mut self, track: TrackKey) {
        let watchers = self.taps.watchers.iter();
        let views =
            watchers.filter_map(|(tap, watcher)| Some((*tap, *watcher.tracks.get(&track)?)));
        for (tap, quality_max) in views.collect::<Vec<_>>() {
            self.tap_track(tap, track, quality_max);
        }
    }

    fn tap_track(&mut self, tap: TapId, track: TrackKey, quality_max: Option<Quality>) {
        if let Some(watcher) = self.taps.watchers.get_mut(&tap) {
            watcher.tracks.insert(track, quality_max);
        }
        if let Some(home) = self.index.tracks.get(&track).map(|track| track.home) {
            self.shard(home, ShardCommand::TapTrack { tap, track, quality_max });
        }
    }

    fn scene(&self, room: &RoomName) -> Scene {
        let mut scene = Scene::default();
        for (owner, publication) in self.rooms().tracks(room).filter(is_shown) {
            let Some(track) = self.index.keys.get(&publication.sid).copied() else { continue };
            let identity = owner.identity.clone();
            let name = if owner.name.is_empty() { identity.as_str() } else { &owner.name };
            scene.members.insert(identity.clone(), name.to_owned());
            scene.sids.insert(track, publication.sid.clone());
            if owner.kind.original() == ParticipantKind::Agent {
                scene.agents.insert(identity.clone());
            }
            if is_board(publication) {
                scene.board = Some(track);
            }
            let info = TrackInfo {
                track,
                identity,
                kind: publication.kind,
                source: source_in_mix(publication),
                muted: publication.muted || self.notifications.silent.contains(&publication.sid),
                encodings: publication.encodings.clone(),
            };
            scene.tracks.insert(track, info);
        }
        scene
    }
}

/// What of a new track is tapped before the mixer has said what it needs.
const fn first_view(kind: MediaKind) -> Quality {
    match kind {
        MediaKind::Audio => Quality::High,
        MediaKind::Video => Quality::Low,
    }
}

/// The whiteboard is laid out like a shared screen. It is published without a source, because SDKs
/// would take it for their user's own screen.
fn source_in_mix(publication: &Publication) -> Source {
    match publication.source {
        Source::Unknown if is_board(publication) => Source::ScreenShare,
        source => source,
    }
}

fn is_board(publication: &Publication) -> bool {
    publication.name == BOARD_TRACK && publication.kind == MediaKind::Video
}

/// Excludes hidden participants and end-to-end encrypted tracks.
fn is_shown((owner, publication): &(&Participant, &Publication)) -> bool {
    is_recordable(owner, publication)
}
