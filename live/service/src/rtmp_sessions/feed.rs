//! Feeds: one participant's video and audio as H.264 and AAC, made once for all players on a node.

use std::{
    collections::HashMap,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use live_core::{
    aac, amf, flv,
    media::{Frame, Unit, VideoConfig},
    rtp::opus_config,
    worker_protocol::FromMixer,
};
use live_origin::supervisor::{Transcoder, TranscoderFault};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::{
    egress::{EgressSpec, Layout, PassthroughSource, VideoSpec},
    id::TrackKey,
    media::{MediaKind, Quality, Source, TrackInfo},
};
use rooms_control::{Scene, TapRequest};
use sfu_shard::api::{TapBurst, TapId};
use tokio::{
    sync::{mpsc, watch},
    time::{Instant, MissedTickBehavior, interval},
};

use super::{
    Refusal, RtmpSessions,
    player::PlayerQueue,
    quota::{self, QuotaPermit, Quotas, Resource},
    roster::StreamTracks,
    session::PlayerTicket,
    silence::{self, SilenceFiller},
};
use crate::{egress::WorkerLink, live_to_rtp::VideoRoute};

/// Bursts of packets that may wait for a feed.
const BURSTS_MAX: usize = 1_024;
/// Players that may wait to be taken in.
const ARRIVALS_MAX: usize = 64;
/// A feed outlasts its last player by this, so that one that reconnects starts no processes.
const IDLE_MAX: Duration = Duration::from_secs(3);
/// Audio waits this long for the video, because players take what comes first for all there is.
const VIDEO_WITHIN: Duration = Duration::from_secs(3);
/// A player that has lost video waits for a key frame. Each one costs the publisher's bandwidth.
const KEYFRAME_EVERY: Duration = Duration::from_secs(4);
/// A phone gets the largest layer of a camera whose shorter side has no more pixels than this.
const CAMERA_SIDE_MAX: u32 = 540;

/// Egresses count their taps from 0, WHIP from 2^48, and telephones from 2^56.
static NEXT_TAP: AtomicU64 = AtomicU64::new(1 << 57);

/// The running feeds of a node.
#[derive(Default)]
pub(super) struct Feeds(Mutex<HashMap<StreamTracks, FeedEntry>>);

struct FeedEntry {
    arrivals: mpsc::Sender<Player>,
    fault: Option<(MediaKind, TranscoderFault)>,
}

struct Player {
    queue: PlayerQueue,
    ticket: PlayerTicket,
    has_begun: bool,
}

impl Feeds {
    /// Why a stream's players lack video or audio.
    pub(super) fn fault(&self, tracks: &StreamTracks) -> Option<String> {
        let (kind, fault) = self.0.lock().get(tracks)?.fault?;
        let kind = if kind == MediaKind::Video { "video" } else { "audio" };
        Some(format!("the {kind} is not transcoded: {fault}"))
    }
}

/// Adds a player to the feed of a stream. One that must be started counts against `quotas`.
pub(super) fn add_player(
    sessions: &Arc<RtmpSessions>,
    tracks: &StreamTracks,
    quotas: &Quotas,
    ticket: PlayerTicket,
) -> Result<mpsc::Receiver<Unit>, Refusal> {
    let mut feeds = sessions.feeds.0.lock();
    if feeds.get(tracks).is_none_or(|feed| feed.arrivals.is_closed()) {
        let Some(permit) = quotas.take(Resource::Feed) else {
            quota::count_refusal("feeds");
            return Err(Refusal::TooManyFeeds);
        };
        let (arrivals, arrived) = mpsc::channel(ARRIVALS_MAX);
        feeds.insert(tracks.clone(), FeedEntry { arrivals, fault: None });
        spawn::task(Feed::new(sessions, tracks.clone(), quotas.clone(), permit).run(arrived));
    }

    let (queue, units) = PlayerQueue::new();
    let player = Player { queue, ticket, has_begun: false };
    let is_added = feeds.get(tracks).is_some_and(|feed| feed.arrivals.try_send(player).is_ok());
    is_added.then_some(units).ok_or(Refusal::RateLimited)
}

struct Feed {
    sessions: Arc<RtmpSessions>,
    tracks: StreamTracks,
    quotas: Quotas,
    _permit: QuotaPermit,
    tap: TapId,
    /// Its tracks, as the room has them.
    scene: Scene,
    passthrough: WorkerLink,
    /// When the video was first seen unmuted.
    video_since: Option<Instant>,
    video: VideoRoute,
    video_permit: Option<QuotaPermit>,
    video_config: Option<Arc<VideoConfig>>,
    /// Each message has the configuration and then frames.
    aac: Transcoder<Vec<Unit>, Vec<Frame>>,
    silence: SilenceFiller,
    fault: Option<(MediaKind, TranscoderFault)>,
    players: Vec<Player>,
    played_at: Instant,
}

impl Feed {
    fn new(
        sessions: &Arc<RtmpSessions>,
        tracks: StreamTracks,
        quotas: Quotas,
        permit: QuotaPermit,
    ) -> Self {
        let mut passthrough = WorkerLink::passthrough();
        passthrough.send_spec(&EgressSpec {
            layout: Layout::Single { identity: Some(tracks.publisher.clone()) },
            video: Some(VideoSpec { keyframe_every: KEYFRAME_EVERY, ..VideoSpec::default() }),
            passthrough: Some(PassthroughSource::default()),
            ..EgressSpec::default()
        });
        Self {
            sessions: Arc::clone(sessions),
            tracks,
            quotas,
            _permit: permit,
            tap: TapId(NEXT_TAP.fetch_add(1, Ordering::Relaxed)),
            scene: Scene::default(),
            passthrough,
            video_since: None,
            video: VideoRoute::for_h264(sessions.transcoders.clone()),
            video_permit: None,
            video_config: None,
            aac: Transcoder::new(sessions.transcoders.clone()),
            silence: SilenceFiller::default(),
            fault: None,
            players: Vec::new(),
            played_at: Instant::now(),
        }
    }

    async fn run(mut self, mut arrivals: mpsc::Receiver<Player>) {
        let (scene, mut scenes) = watch::channel(Scene::default());
        let (packets, mut bursts) = mpsc::channel(BURSTS_MAX);
        let StreamTracks { room, video, audio, .. } = self.tracks.clone();
        let tracks = video.into_iter().chain(audio).collect();
        self.request(TapRequest::Follow { tap: self.tap, room, tracks, scene, packets }).await;

        let mut ticks = interval(silence::PACKET);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Skip);
        loop {
            tokio::select! {
                Some(player) = arrivals.recv() => self.on_player(player).await,
                Ok(()) = scenes.changed() => self.on_scene(scenes.borrow_and_update().clone()),
                Some(burst) = bursts.recv() => self.on_packets(burst),
                _ = self.passthrough.next_event() => self.drain_passthrough().await,
                Some(unit) = self.video.next_transcoded() => self.broadcast(&unit),
                Some(frames) = self.aac.next() => {
                    frames.into_iter().for_each(|frame| self.broadcast(&Unit::Frame(frame)));
                }
                _ = ticks.tick() => {
                    self.on_tick();
                    if self.played_at.elapsed() >= IDLE_MAX && self.retire(&arrivals) {
                        return;
                    }
                }
            }
        }
    }

    async fn on_player(&mut self, player: Player) {
        self.players.push(player);
        // A transcoder makes key frames of its own, and a new tap asks for one by itself.
        if self.video_config.is_some() && !self.video.wants_transcoding() {
            let video = self.scene.tracks.values().find(|track| track.kind == MediaKind::Video);
            if let Some(TrackInfo { track, .. }) = video {
                let quality = self.quality_of(*track);
                self.request(TapRequest::Keyframe { track: *track, quality }).await;
            }
        }
    }

    fn on_scene(&mut self, mut scene: Scene) {
        self.scene = scene.clone();
        let is_filming = |track: &TrackInfo| track.kind == MediaKind::Video && !track.muted;
        if scene.tracks.values().any(is_filming) {
            self.video_since.get_or_insert_with(Instant::now);
        }

        // A passthrough would hold the audio back for a muted camera, and finds tracks by source.
        scene
            .tracks
            .retain(|_, track| track.kind == MediaKind::Audio || self.video_since.is_some());
        for track in scene.tracks.values_mut() {
            let is_video = track.kind == MediaKind::Video;
            track.source = if is_video { Source::Camera } else { Source::Microphone };
        }
        self.passthrough.send_scene(scene);
    }

    fn on_packets(&mut self, mut burst: TapBurst) {
        let tracks = &self.scene.tracks;
        burst.packets.retain(|packet| tracks.get(&packet.track).is_some_and(|track| !track.muted));
        self.passthrough.send_packets(burst);
    }

    async fn drain_passthrough(&mut self) {
        while let Ok(Some(message)) = self.passthrough.receive() {
            match message {
                FromMixer::Unit(unit) => self.on_unit(unit),
                FromMixer::Keyframe { track, quality } => {
                    self.request(TapRequest::Keyframe { track, quality }).await;
                }
                FromMixer::View { track, quality_max } => {
                    let quality_max = quality_max.map(|_| self.quality_of(track));
                    self.request(TapRequest::View { tap: self.tap, track, quality_max }).await;
                }
                _ => {}
            }
        }
    }

    fn on_unit(&mut self, unit: Unit) {
        if let Unit::Frame(frame) = &unit
            && self.tracks.audio.is_some()
        {
            self.silence.on_frame(Instant::now(), frame);
        }

        let mut unchanged = Vec::new();
        match unit {
            Unit::Video(config) => self.video.on_config(config, &mut unchanged),
            Unit::Frame(frame) if frame.kind == MediaKind::Video => {
                self.video.on_frame(frame, &mut unchanged);
                self.supervise_video();
            }
            Unit::Frame(frame) => self.transcode_audio(frame),
            Unit::Audio(_) | Unit::Data(_) => {}
        }
        unchanged.iter().for_each(|unit| self.broadcast(unit));
    }

    fn supervise_video(&mut self) {
        if self.video.wants_transcoding() && self.video_permit.is_none() {
            self.video_permit = self.quotas.take(Resource::VideoTranscoder);
        }
        if self.video_permit.is_some() {
            self.video.supervise(true);
        }
    }

    fn transcode_audio(&mut self, frame: Frame) {
        if self.aac.is_due() {
            self.aac.start(&["opus-to-aac"], &[]);
        }
        self.aac.push(vec![Unit::Audio(Arc::new(opus_config())), Unit::Frame(frame)]);
    }

    fn broadcast(&mut self, unit: &Unit) {
        if let Unit::Video(config) = unit
            && self.video_config.replace(Arc::clone(config)).as_ref() == Some(config)
        {
            return;
        }
        let expects_video = self.video_since.is_some_and(|at| at.elapsed() < VIDEO_WITHIN);
        if expects_video && self.video_config.is_none() && self.fault.is_none() {
            return;
        }

        let audio = self.tracks.audio.as_ref().map(|_| aac::STEREO);
        for player in self.players.iter_mut().filter(|player| player.ticket.is_valid()) {
            if !std::mem::replace(&mut player.has_begun, true) {
                let metadata = flv::metadata_values(self.video_config.as_deref(), audio.as_ref());
                player.queue.offer(&Unit::Data(amf::write_all(&metadata)));
                let video = self.video_config.clone().map(Unit::Video);
                for config in video.into_iter().chain(audio.clone().map(Arc::new).map(Unit::Audio))
                {
                    player.queue.offer(&config);
                }
            }
            if player.queue.offer(unit) {
                player.ticket.note_progress();
            }
        }
    }

    fn on_tick(&mut self) {
        let now = Instant::now();
        while let Some(frame) = self.silence.poll(now) {
            self.transcode_audio(frame);
        }

        self.players.retain(|player| player.ticket.is_valid() && !player.queue.is_over());
        if !self.players.is_empty() {
            self.played_at = now;
        }
        self.report_fault();
    }

    fn report_fault(&mut self) {
        let is_refused = self.video.wants_transcoding() && self.video_permit.is_none();
        let of_video = if is_refused { Some(TranscoderFault::Limit) } else { self.video.fault() };
        let of_audio = self.aac.fault().map(|fault| (MediaKind::Audio, fault));
        let fault = of_video.map(|fault| (MediaKind::Video, fault)).or(of_audio);
        if std::mem::replace(&mut self.fault, fault) == fault {
            return;
        }

        if is_refused {
            quota::count_refusal("transcoders");
        }
        if let Some(entry) = self.sessions.feeds.0.lock().get_mut(&self.tracks) {
            entry.fault = fault;
        }
    }

    /// Leaves the table, unless a player has just been added. Returns whether it has.
    fn retire(&self, arrivals: &mpsc::Receiver<Player>) -> bool {
        let mut feeds = self.sessions.feeds.0.lock();
        arrivals.is_empty() && feeds.remove(&self.tracks).is_some()
    }

    /// The largest layer of a video that is of use. The text on a screen needs all pixels.
    fn quality_of(&self, track: TrackKey) -> Quality {
        let camera = self.scene.tracks.get(&track).filter(|it| it.source != Source::ScreenShare);
        let layers = camera.map_or(&[][..], |camera| camera.encodings.as_slice());
        let fitting = layers.iter().rfind(|layer| layer.width.min(layer.height) <= CAMERA_SIDE_MAX);
        fitting.or_else(|| layers.first()).map_or(Quality::High, |layer| layer.quality)
    }

    /// Sends a request to the control loop; it is lost only at shutdown.
    async fn request(&self, request: TapRequest) {
        let _ = self.sessions.links.taps.send(request).await;
    }
}
