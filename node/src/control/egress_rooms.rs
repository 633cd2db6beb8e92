//! The egress workers' view of rooms, and their only interface to the control loop.
//!
//! A worker attaches with a tap; it gets packets from the shards and always the latest [`Scene`].
//! It sees only this node's participants: media does not cross nodes.

use std::collections::{BTreeMap, BTreeSet};

use live_core::worker_protocol::TrackInfo;
use proto::{
    egress::{
        Command, Egress, File, PushState, Thumbnails,
        command::{Action, EgressHealth},
    },
    grant::ParticipantKind,
    id::{EgressId, Identity, RoomName, TrackKey},
    media::{MediaKind, Quality},
    room::{Participant, Publication},
};
use sfu_shard::api::{Command as ShardCommand, TapBurst, TapId};
use tokio::sync::{mpsc, watch};

use super::{Control, Replica};

/// The egresses that this node is to run, and those that ended while it did.
pub(crate) type AssignedEgresses = BTreeMap<EgressId, Egress>;

/// The control loop's ends of the queues to egress workers.
pub(crate) struct EgressQueues {
    /// Whether the mixer program is available.
    pub(crate) has_worker: bool,
    /// The egresses to run.
    pub(crate) assigned: watch::Sender<AssignedEgresses>,
    /// The workers' requests.
    pub(crate) requests: mpsc::Receiver<WorkerRequest>,
}

/// A request from an egress worker.
#[derive(Debug)]
pub(crate) enum WorkerRequest {
    /// Shows a room from here on, until the scene's receiver is dropped.
    Attach {
        /// Chosen by the caller; never reused.
        tap: TapId,
        /// Which room.
        room: RoomName,
        /// Receives the room's participants and tracks.
        scene: watch::Sender<Scene>,
        /// Where packets go.
        packets: mpsc::Sender<TapBurst>,
    },
    /// Which encodings of a track are of use.
    View {
        /// The requesting tap.
        tap: TapId,
        /// Which track.
        track: TrackKey,
        /// The largest; `None`: none.
        quality_max: Option<Quality>,
    },
    /// A key frame is needed.
    Keyframe {
        /// Of which track.
        track: TrackKey,
        /// Of which encoding.
        quality: Quality,
    },
    /// The health of a local egress.
    Report {
        /// The egress.
        egress: EgressId,
        /// Under which epoch it is held.
        epoch: u64,
        /// Its health.
        health: EgressHealth,
        /// The version of the spec that `pushes` is about.
        version: u32,
        /// How each of its targets is.
        pushes: Vec<PushState>,
    },
    /// The canvas images that an egress lacks on this node.
    MissingImages {
        /// The egress.
        egress: EgressId,
        /// Under which epoch it is held.
        epoch: u64,
        /// The names of all missing images.
        images: Vec<String>,
    },
    /// A file of a local egress was created, changed or moved.
    File {
        /// The egress.
        egress: EgressId,
        /// Its previously reported name.
        was: String,
        /// The file.
        file: Box<File>,
    },
    /// A local egress will produce no more files.
    FilesDone {
        /// The egress.
        egress: EgressId,
        /// The thumbnails taken.
        thumbnails: Thumbnails,
    },
}

/// The participants and tracks that an egress sees.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct Scene {
    /// Names of those who publish something here.
    pub(crate) members: BTreeMap<Identity, String>,
    /// What they publish.
    pub(crate) tracks: BTreeMap<TrackKey, TrackInfo>,
}

/// Attached workers and this node's assigned egresses.
pub(super) struct EgressRooms {
    pub(super) is_possible: bool,
    pub(super) is_closing: bool,
    /// No leader is known: other nodes may take over the local egresses.
    pub(super) is_cut_off: bool,
    /// What was held under this epoch or an earlier one was given up, until the log says
    /// otherwise.
    pub(super) released_epoch: u64,
    pub(super) held: watch::Sender<AssignedEgresses>,
    /// Egress commands that the log did not accept; resubmitted on the next tick.
    pub(super) retries: Vec<Command>,
    taps: BTreeMap<TapId, Watcher>,
    /// Rooms in which something happened.
    changed: BTreeSet<RoomName>,
}

/// A worker attached to a room.
struct Watcher {
    room: RoomName,
    scene: watch::Sender<Scene>,
    /// Tracks its tap has.
    tracks: BTreeSet<TrackKey>,
}

impl EgressRooms {
    pub(super) fn new(is_possible: bool, held: watch::Sender<AssignedEgresses>) -> Self {
        let (taps, changed) = (BTreeMap::new(), BTreeSet::new());
        let (is_closing, is_cut_off, released_epoch) = (false, true, 0);
        let retries = Vec::new();
        Self { is_possible, is_closing, is_cut_off, released_epoch, held, retries, taps, changed }
    }

    /// Takes note that something happened in a room.
    pub(super) fn touch(&mut self, room: &RoomName) {
        if self.taps.values().any(|watcher| watcher.room == *room) {
            self.changed.insert(room.clone());
        }
    }
}

impl<R: Replica> Control<R> {
    pub(super) fn on_worker_request(&mut self, ask: WorkerRequest) {
        match ask {
            WorkerRequest::Attach { tap, room, scene, packets } => {
                for handle in &self.shards {
                    self.shard(handle.shard, ShardCommand::Tap { tap, out: packets.clone() });
                }
                self.egress_rooms.changed.insert(room.clone());
                let watcher = Watcher { room, scene, tracks: BTreeSet::new() };
                self.egress_rooms.taps.insert(tap, watcher);
            }
            WorkerRequest::View { tap, track, quality_max } => {
                self.tap_track(tap, track, quality_max);
            }
            WorkerRequest::Keyframe { track, quality } => {
                if let Some(home) = self.index.tracks.get(&track).map(|track| track.home) {
                    self.shard(home, ShardCommand::TapKeyframe { track, quality });
                }
            }
            WorkerRequest::Report { egress, epoch, health, version, pushes } => {
                self.report_egress(egress, epoch, health, (version, pushes));
            }
            WorkerRequest::MissingImages { egress, epoch, images } => {
                self.submit_until_accepted(&Command {
                    egress,
                    action: Action::MissingImages { epoch, images },
                });
            }
            WorkerRequest::File { egress, was, file } => {
                self.submit_until_accepted(&Command { egress, action: Action::File { was, file } });
            }
            WorkerRequest::FilesDone { egress, thumbnails } => {
                let node = self.replica.node();
                self.submit_until_accepted(&Command {
                    egress,
                    action: Action::FilesFinished { node, thumbnails },
                });
            }
        }
    }

    /// Shows watchers what changed in their rooms since the last time.
    pub(super) fn update_scenes(&mut self) {
        for room in std::mem::take(&mut self.egress_rooms.changed) {
            let scene = self.scene(&room);
            let mut fresh = Vec::new();
            for (tap, watcher) in self.egress_rooms.taps.iter_mut().filter(|(_, w)| w.room == room)
            {
                let is_new = |track: &&TrackInfo| !watcher.tracks.contains(&track.track);
                let new = scene.tracks.values().filter(is_new);
                fresh.extend(new.map(|track| (*tap, track.track, first_view(track.kind))));
                watcher.tracks = scene.tracks.keys().copied().collect();
                watcher.scene.send_if_modified(|old| {
                    let is_other = *old != scene;
                    old.clone_from(&scene);
                    is_other
                });
            }
            for (tap, track, quality) in fresh {
                self.tap_track(tap, track, Some(quality));
            }
        }
    }

    /// Forgets watchers that are gone.
    pub(super) fn prune_watchers(&mut self) {
        let gone = |watcher: &Watcher| watcher.scene.is_closed();
        let taps = self.egress_rooms.taps.iter().filter(|(_, watcher)| gone(watcher));
        for tap in taps.map(|(tap, _)| *tap).collect::<Vec<TapId>>() {
            self.egress_rooms.taps.remove(&tap);
            for handle in &self.shards {
                self.shard(handle.shard, ShardCommand::Untap { tap });
            }
        }
    }

    fn tap_track(&self, tap: TapId, track: TrackKey, quality_max: Option<Quality>) {
        if let Some(home) = self.index.tracks.get(&track).map(|track| track.home) {
            self.shard(home, ShardCommand::TapTrack { tap, track, quality_max });
        }
    }

    fn scene(&self, room: &RoomName) -> Scene {
        let mut scene = Scene::default();
        for (owner, publication) in self.replica.state().tracks(room).filter(is_shown) {
            let Some(track) = self.index.keys.get(&publication.sid).copied() else { continue };
            let identity = owner.identity.clone();
            let name = if owner.name.is_empty() { identity.as_str() } else { &owner.name };
            scene.members.insert(identity.clone(), name.to_owned());
            let info = TrackInfo {
                track,
                identity,
                kind: publication.kind,
                source: publication.source,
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

/// Excludes hidden participants and end-to-end encrypted tracks.
fn is_shown((owner, publication): &(&Participant, &Publication)) -> bool {
    let is_visible = !owner.permission.hidden && owner.kind != ParticipantKind::Egress;
    is_visible && publication.encryption == 0
}
