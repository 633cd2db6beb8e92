//! Message link to an egress worker: a mixer process or an in-process passthrough.

use std::{io, path::Path};

use bytes::Bytes;
use live_core::worker_protocol::{FromMixer, Packet, Roles, SenderClock, ToMixer, WireError};
use live_origin::supervisor::{PipeEvent, WorkerProcess};
use proto::{
    egress::{AudioMixing, Egress, EgressSpec, Selection},
    media::MediaKind,
};
use rooms_control::Scene;
use sfu_shard::api::{TapBurst, TapPacket};

use super::{
    passthrough::PassthroughWorker,
    scene::{self, Channels},
};

/// Backlog in bytes above which video is dropped: about a second of four participants.
const VIDEO_BACKLOG_MAX: usize = 512 * 1024;
/// Bytes that may wait before audio is left out as well.
const BACKLOG_MAX: usize = 2 * VIDEO_BACKLOG_MAX;

/// The link to one egress worker.
pub(crate) struct WorkerLink {
    maker: WorkerKind,
    scene: Scene,
    spec: Option<EgressSpec>,
    roles: Roles,
    channels: Channels,
    wants_opus: bool,
}

/// The kind of worker.
enum WorkerKind {
    /// A process that mixes.
    Worker(Box<WorkerProcess>),
    /// Tracks are forwarded without mixing.
    Passthrough(Box<PassthroughWorker>),
}

impl WorkerLink {
    /// Starts the worker for this egress.
    ///
    /// # Errors
    /// The program cannot be started, or there is none.
    pub(super) fn open(worker: Option<&Path>, egress: &Egress) -> io::Result<Self> {
        let maker = match (egress.spec.passthrough, worker) {
            (Some(_), _) => WorkerKind::Passthrough(Box::new(PassthroughWorker::start())),
            (None, Some(worker)) => {
                WorkerKind::Worker(Box::new(WorkerProcess::start(worker, &[], Some(&egress.id))?))
            }
            (None, None) => return Err(io::ErrorKind::NotFound.into()),
        };
        Ok(Self::with_worker(maker, egress.spec.audio_mixing))
    }

    /// Starts a passthrough that belongs to no egress.
    pub(crate) fn passthrough() -> Self {
        let maker = WorkerKind::Passthrough(Box::new(PassthroughWorker::start()));
        Self::with_worker(maker, AudioMixing::Together)
    }

    fn with_worker(maker: WorkerKind, mixing: AudioMixing) -> Self {
        let channels = Channels::new(mixing);
        Self {
            maker,
            scene: Scene::default(),
            spec: None,
            roles: Roles::default(),
            channels,
            wants_opus: false,
        }
    }

    /// Waits for I/O progress. Cancel safe.
    pub(crate) async fn next_event(&mut self) -> PipeEvent {
        match &mut self.maker {
            WorkerKind::Worker(worker) => worker.next_event().await,
            WorkerKind::Passthrough(passing) => passing.next_event().await,
        }
    }

    /// The next message that has come whole.
    ///
    /// # Errors
    /// The worker speaks another protocol version.
    pub(crate) fn receive(&mut self) -> Result<Option<FromMixer>, WireError> {
        match &mut self.maker {
            WorkerKind::Worker(worker) => worker.receive(),
            WorkerKind::Passthrough(passing) => Ok(passing.receive()),
        }
    }

    /// The images that a spec has and the one before it had not. Passthrough workers show none.
    pub(super) fn new_images(&self, spec: &EgressSpec) -> Vec<String> {
        let is_mixed = matches!(self.maker, WorkerKind::Worker(_));
        let before = |name: &str| {
            let known = self.spec.as_ref();
            known.is_some_and(|known| known.canvas.images().any(|other| other == name))
        };
        let names = spec.canvas.images().filter(|name| is_mixed && !before(name));
        names.map(ToOwned::to_owned).collect()
    }

    /// Sends an image, ahead of the spec that uses it.
    pub(super) fn send_image(&mut self, name: String, file: Bytes) {
        self.send(&ToMixer::Image { name, file });
    }

    /// Sends the spec if it changed.
    pub(crate) fn send_spec(&mut self, spec: &EgressSpec) {
        if self.spec.as_ref() != Some(spec) {
            self.send(&ToMixer::Spec(Box::new(spec.clone())));
            self.spec = Some(spec.clone());
        }
    }

    /// Sends the roles if they changed.
    pub(super) fn send_roles(&mut self, roles: Roles) {
        if self.roles != roles {
            self.send(&ToMixer::Roles(roles.clone()));
            self.roles = roles;
        }
    }

    /// Sends the changes in the room.
    pub(crate) fn send_scene(&mut self, mut scene: Scene) {
        if let Some(selection) = self.selection() {
            scene::select(&mut scene, selection);
        }
        let before = std::mem::take(&mut self.scene);
        let gone = before.tracks.keys().filter(|track| !scene.tracks.contains_key(track));
        gone.for_each(|track| self.send(&ToMixer::TrackEnded { track: *track }));
        let left = before.members.keys().filter(|who| !scene.members.contains_key(*who));
        left.for_each(|who| self.send(&ToMixer::Left { identity: who.clone() }));
        for (identity, name) in &scene.members {
            if before.members.get(identity) != Some(name) {
                let (identity, name) = (identity.clone(), name.clone());
                self.send(&ToMixer::Member { identity, name });
            }
        }
        for (key, track) in &scene.tracks {
            if before.tracks.get(key) != Some(track) {
                self.send(&ToMixer::Track(track.clone()));
            }
            if !before.tracks.contains_key(key)
                && let Some(channel) = self.channels.assign(&scene, track)
            {
                self.send(&ToMixer::Channel { track: *key, channel });
            }
        }
        if let Some(track) = scene.board.filter(|_| scene.board != before.board) {
            self.send(&ToMixer::Board { track });
        }
        self.scene = scene;
    }

    /// Sends whether Opus output is needed, if that changed.
    pub(super) fn want_opus(&mut self, wanted: bool) {
        if self.wants_opus != wanted {
            self.send(&ToMixer::Opus { wanted });
            self.wants_opus = wanted;
        }
    }

    /// Passes packets on, as many as the worker keeps up with.
    pub(crate) fn send_packets(&mut self, burst: TapBurst) {
        for packet in burst.packets {
            if self.selection().is_some() && !self.scene.tracks.contains_key(&packet.track) {
                continue;
            }
            let limit = match packet.codec.kind() {
                MediaKind::Video => VIDEO_BACKLOG_MAX,
                MediaKind::Audio => BACKLOG_MAX,
            };
            if matches!(&self.maker, WorkerKind::Worker(worker) if worker.backlog() > limit) {
                metrics::counter!("stoa_egress_worker_packets_dropped_total").increment(1);
                continue;
            }
            self.send(&ToMixer::Rtp(packet_of(packet)));
        }
    }

    /// Asks the worker to end.
    pub(super) fn stop(&mut self) {
        self.send(&ToMixer::Stop);
    }

    /// Ends the worker, one way or the other.
    pub(super) async fn close(self) {
        match self.maker {
            WorkerKind::Worker(worker) => worker.close().await,
            WorkerKind::Passthrough(_) => {}
        }
    }

    fn selection(&self) -> Option<&Selection> {
        self.spec.as_ref()?.selection.as_ref()
    }

    fn send(&mut self, message: &ToMixer) {
        match &mut self.maker {
            WorkerKind::Worker(worker) => worker.send(message),
            WorkerKind::Passthrough(passing) => passing.take(message),
        }
    }
}

/// Converts a tapped packet for the depacketizer.
pub(crate) fn packet_of(packet: TapPacket) -> Packet {
    let clock = packet.sender_clock;
    Packet {
        track: packet.track,
        quality: packet.quality,
        seq: packet.seq,
        time: packet.time,
        marker: packet.marker,
        codec: packet.codec,
        arrived_us: packet.arrived_at.0,
        sender_clock: clock
            .map(|clock| SenderClock { wallclock_us: clock.wallclock_us, time: clock.time }),
        payload: Bytes::from_owner(packet.payload),
    }
}
