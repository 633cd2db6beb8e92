//! Worker main loop: receives, decodes, composites, mixes and encodes.
//!
//! It is clock-driven, so output continues regardless of input.

mod audio_input;
mod audio_mixer;
mod layer_requests;
mod video_input;
mod video_output;

use std::{
    collections::BTreeMap,
    ops::ControlFlow,
    rc::Rc,
    sync::mpsc::{Receiver, RecvTimeoutError},
    time::Duration,
};

use anyhow::bail;
use live_core::{
    mix::{MixParticipants, Scene},
    rtp::SenderClocks,
    worker_protocol::{FromMixer, Packet, ToMixer, WorkerStats},
};
use proto::{
    egress::EgressSpec,
    id::{Identity, TrackKey},
    media::{MediaKind, TrackInfo},
    time::Instant,
};

use self::{
    audio_mixer::AudioMixer, layer_requests::LayerRequests, video_input::VideoInput,
    video_output::VideoOutput,
};
use crate::{clock, image::Images, interlude::Interlude, pipe::NodeSender, text::Fonts};

/// Messages that are taken before the clock is looked at again.
const AT_ONCE_MAX: usize = 512;
/// Interval of active speaker detection and layer requests.
const LISTEN_EVERY: Duration = Duration::from_millis(100);
/// Interval of statistics reports to the node.
const STATS_INTERVAL: Duration = Duration::from_secs(1);

/// Mixes until the node says stop, or says no more.
///
/// # Errors
/// An encoder cannot be opened or fails: the node starts another worker.
pub(crate) fn run(
    messages: &Receiver<ToMixer>,
    out: &NodeSender,
    fonts: Fonts,
) -> anyhow::Result<()> {
    let mut images = Images::default();
    let spec = loop {
        match messages.recv() {
            Ok(ToMixer::Image { name, file }) => images.take(name, &file, out),
            Ok(ToMixer::Spec(spec)) => break *spec,
            Ok(_) => bail!("the first message must be the egress spec"),
            Err(_) => return Ok(()),
        }
    };
    let mut worker = Worker::start(spec, images, fonts, out.clone())?;
    while worker.receive(messages).is_continue() {
        worker.run(clock::now())?;
    }
    worker.finish()
}

struct Worker {
    spec: EgressSpec,
    out: NodeSender,
    participants: MixParticipants,
    /// Whose user data the output carries.
    host: Option<Identity>,
    board: Option<TrackKey>,
    scene: Scene,
    interlude: Interlude,
    /// Participants or the specification changed since the scene was arranged.
    is_stale: bool,
    clocks: BTreeMap<Identity, SenderClocks>,
    cameras: BTreeMap<TrackKey, VideoInput>,
    listener: AudioMixer,
    views: LayerRequests,
    images: Images,
    screen: Option<VideoOutput>,
    stats: WorkerStats,
    next: Next,
}

/// When what is done now and then is done next.
struct Next {
    listen: Instant,
    stats: Instant,
}

impl Worker {
    fn start(
        spec: EgressSpec,
        images: Images,
        fonts: Fonts,
        out: NodeSender,
    ) -> anyhow::Result<Self> {
        let now = clock::now();
        let screen =
            spec.video.map(|video| VideoOutput::start(video, now, Rc::new(fonts), out.clone()));
        let screen = screen.transpose()?;
        let heard_from = screen.as_ref().map_or(now, VideoOutput::audio_began);
        let listener = AudioMixer::start(&spec, heard_from, out.clone())?;
        Ok(Self {
            spec,
            out,
            participants: MixParticipants::default(),
            host: None,
            board: None,
            scene: Scene::default(),
            interlude: Interlude::default(),
            is_stale: true,
            clocks: BTreeMap::new(),
            cameras: BTreeMap::new(),
            listener,
            views: LayerRequests::default(),
            images,
            screen,
            stats: WorkerStats::default(),
            next: Next { listen: now, stats: now + STATS_INTERVAL },
        })
    }

    /// Takes messages until something is due.
    fn receive(&mut self, messages: &Receiver<ToMixer>) -> ControlFlow<()> {
        let frame = self.screen.as_ref().map_or(Instant(u64::MAX), VideoOutput::due_at);
        let wait = frame.min(self.listener.due_at()).since(clock::now());
        let first = match messages.recv_timeout(wait) {
            Ok(message) => message,
            Err(RecvTimeoutError::Timeout) => return ControlFlow::Continue(()),
            Err(RecvTimeoutError::Disconnected) => return ControlFlow::Break(()),
        };
        let now = clock::now();
        let more = std::iter::from_fn(|| messages.try_recv().ok()).take(AT_ONCE_MAX);
        std::iter::once(first).chain(more).try_for_each(|message| self.take(now, message))
    }

    fn take(&mut self, now: Instant, message: ToMixer) -> ControlFlow<()> {
        match message {
            ToMixer::Rtp(packet) => self.take_packet(now, &packet),
            ToMixer::Spec(spec) => {
                self.spec = *spec;
                self.images.keep(|name| self.spec.canvas.images().any(|shown| shown == name));
                self.is_stale = true;
            }
            ToMixer::Image { name, file } => {
                self.images.take(name, &file, &self.out);
                self.is_stale = true;
            }
            ToMixer::Member { identity, name } => {
                self.participants.enter(&identity, &name);
                self.is_stale = true;
            }
            ToMixer::Left { identity } => {
                self.clocks.remove(&identity);
                for track in self.participants.leave(&identity) {
                    self.end(now, track);
                }
            }
            ToMixer::Track(info) => {
                if info.muted {
                    self.end(now, info.track);
                }
                self.participants.publish(info);
                self.is_stale = true;
            }
            ToMixer::TrackEnded { track } => {
                self.participants.unpublish(track);
                self.end(now, track);
            }
            ToMixer::Opus { wanted } => self.listener.want_opus(wanted),
            ToMixer::Channel { track, channel } => {
                let audio = self.listener.audio_mut();
                audio.retain_channels(|track| self.participants.track(track).is_some());
                audio.set_channel(track, channel);
            }
            ToMixer::Roles(roles) => {
                self.participants.set_order(roles.order);
                self.host = roles.host;
                self.is_stale = true;
            }
            ToMixer::Board { track } => self.board = Some(track),
            ToMixer::Stop => return ControlFlow::Break(()),
        }
        ControlFlow::Continue(())
    }

    /// Nothing more comes of a track.
    fn end(&mut self, now: Instant, track: TrackKey) {
        let last_frame = self.cameras.remove(&track).and_then(VideoInput::into_last_frame);
        if let Some(frame) = last_frame.filter(|_| self.board == Some(track)) {
            self.interlude.keep_board(now, frame);
        }
        self.listener.end(track);
        self.is_stale = true;
    }

    fn take_packet(&mut self, now: Instant, packet: &Packet) {
        let Some(info) = self.participants.track(packet.track).filter(|info| !info.muted) else {
            return;
        };
        let clocks = self.clocks.entry(info.identity.clone()).or_default();
        match info.kind {
            // A track without a video input is not visible.
            MediaKind::Video => {
                if let Some(camera) = self.cameras.get_mut(&packet.track) {
                    camera.push(now, clocks, packet);
                }
            }
            MediaKind::Audio => self.listener.take(now, clocks, packet),
        }
    }

    /// Does everything that is due.
    fn run(&mut self, now: Instant) -> anyhow::Result<()> {
        // Players and recorders take what comes first for all there is: audio alone.
        let is_early = self.screen.as_ref().is_some_and(|screen| !screen.has_begun());
        self.listener.mix(now, is_early, &mut self.stats.packets_lost)?;
        if now >= self.next.listen {
            self.next.listen = now + LISTEN_EVERY;
            self.is_stale |=
                self.participants.update_speaker(now, |track| self.listener.loudness(track));
            self.views.send_changes(now, &self.cameras, &self.out);
        }
        if std::mem::take(&mut self.is_stale) {
            self.arrange(now)?;
            self.views.send_changes(now, &self.cameras, &self.out);
        }
        self.show(now)?;
        if now >= self.next.stats {
            self.next.stats = now + STATS_INTERVAL;
            let inputs = self.cameras.len() + self.listener.microphones();
            self.stats.inputs = u32::try_from(inputs).unwrap_or(u32::MAX);
            let shown = self.scene.tiles.iter().filter_map(|tile| self.cameras.get(&tile.track?));
            let blank = shown.filter(|camera| camera.latest_frame().is_none()).count();
            self.stats.blank_tiles = u32::try_from(blank).unwrap_or(u32::MAX);
            self.out.try_send(FromMixer::Stats(std::mem::take(&mut self.stats)));
        }
        Ok(())
    }

    /// Recomputes the layout and the layers that it needs.
    fn arrange(&mut self, now: Instant) -> anyhow::Result<()> {
        // Whether there is video never changes.
        let (Some(screen), Some(video)) = (&mut self.screen, self.spec.video) else {
            return Ok(());
        };
        screen.change(video)?;
        self.scene.arrange(&self.spec.layout, screen.size(), &self.participants);
        self.interlude.arrange(now, &self.scene, &self.spec);
        screen.arrange(&self.scene, &self.spec.canvas, &self.images);
        screen.set_screenshots(self.spec.screenshots);
        let wanted = self.scene.wanted_layers(&self.participants);
        self.cameras.retain(|track, _| wanted.contains_key(track));
        for (track, quality) in &wanted {
            self.cameras.entry(*track).or_default().prefer(*quality);
        }
        self.views.want(wanted);
        Ok(())
    }

    /// Decodes the frames that are due at the next tick, and when it has come, shows them.
    fn show(&mut self, now: Instant) -> anyhow::Result<()> {
        let Some(screen) = &mut self.screen else { return Ok(()) };
        let until = screen.due_at();
        for (track, camera) in &mut self.cameras {
            if let Some(quality) = camera.run(now, until, &mut self.stats.packets_lost) {
                self.out.try_send(FromMixer::Keyframe { track: *track, quality });
            }
            let user_data = camera.take_user_data();
            let is_host = |info: &TrackInfo| Some(&info.identity) == self.host.as_ref();
            if user_data.bytes() > 0 && self.participants.track(*track).is_some_and(is_host) {
                screen.carry(user_data);
            }
        }
        let (cameras, participants, listener) = (&self.cameras, &self.participants, &self.listener);
        let outcome = screen.run(
            now,
            &self.scene,
            self.interlude.still(),
            |tile| tile.track.and_then(|track| cameras.get(&track)?.latest_frame()),
            |tile| {
                let person = participants.iter().find(|person| person.identity == tile.identity);
                let tracks = person.into_iter().flat_map(|person| &person.tracks);
                tracks.map(|track| listener.loudness(track.track)).max().unwrap_or(0)
            },
        )?;
        self.stats.frames += outcome.encoded;
        self.stats.frames_late += outcome.late;
        Ok(())
    }

    /// Sends what is in the encoders.
    fn finish(self) -> anyhow::Result<()> {
        self.listener.finish()?;
        self.screen.map_or(Ok(()), VideoOutput::finish)
    }
}
