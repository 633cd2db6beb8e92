//! Conversion of a live stream to RTP for media threads: video unchanged or transcoded, audio as
//! Opus, each with its capture time.
//!
//! Codemap: `compatibility` the codec check; `transcoder` the worker process; this file converts
//! one stream.

mod compatibility;
mod transcoder;

use std::{
    num::NonZero,
    path::{Path, PathBuf},
    sync::Arc,
    time::Duration,
};

use bytes::Bytes;
use live_core::{
    gop_cache::NewUnits,
    media::{AudioCodec, AudioConfig, Unit},
    rtp::{PacketizedPayload, Packetizer},
    worker_protocol::FromMixer,
};
use live_origin::{
    registry::FrameReader,
    supervisor::{RestartPolicy, Supervisor},
};
use proto::{
    backoff::Backoff,
    id::{StreamName, TrackKey},
    ingress::IngressFault,
    media::{Codec, MediaKind},
};
use sfu_shard::api::{Command, InjectedPacket};
use tokio::{sync::Semaphore, time::Instant};

pub(crate) use self::compatibility::State;
use self::{
    compatibility::StreamCodecs,
    transcoder::{TranscodeKind, TranscoderProcess},
};

/// Streams whose audio is transcoded at once: each is a process. Further ones are sent without
/// audio.
const TRANSCODERS_MAX: usize = 64;
/// A publisher that can send Opus does so this soon after it is requested.
const OPUS_WITHIN: Duration = Duration::from_millis(300);
/// Pause before a worker is asked for, after the publisher's last Opus or after a refusal.
const RESTART_AFTER: Duration = Duration::from_secs(2);
/// Restarts of an audio worker that died. A video worker is not restarted.
const RESTARTS: RestartPolicy = RestartPolicy {
    backoff: Backoff::new(Duration::from_millis(100), RESTART_AFTER),
    steady_after: RESTART_AFTER,
};
/// Packets handed over at once; a large key frame is several of these.
const PACKETS_MAX: usize = 256;
/// Most frames that a video worker is given from before its start. It is half of its queue.
const BACKLOG_MAX: usize = 32;

/// Transcodes audio and video for all streams of a node. Cheap to clone.
#[derive(Clone, Debug)]
pub(crate) struct Transcoders {
    /// The program that does it, if there is one.
    worker: Option<Arc<Path>>,
    audio: Arc<Semaphore>,
    /// As many as there are processors: each takes a good part of one.
    video: Arc<Semaphore>,
}

impl Transcoders {
    pub(crate) fn new(worker: Option<PathBuf>) -> Self {
        let processors = std::thread::available_parallelism().map_or(1, NonZero::get);
        let [audio, video] =
            [TRANSCODERS_MAX, processors].map(|permits| Arc::new(Semaphore::new(permits)));
        Self { worker: worker.map(Arc::from), audio, video }
    }

    /// Starts a worker; `None`: there is none, or there are too many.
    fn start(&self, work: TranscodeKind) -> Option<TranscoderProcess> {
        let worker = self.worker.as_ref()?;
        let permits = match work {
            TranscodeKind::Audio => &self.audio,
            TranscodeKind::Video => &self.video,
        };
        let Ok(permit) = Arc::clone(permits).try_acquire_owned() else {
            metrics::counter!("stoa_live_transcoders_refused_total").increment(1);
            return None;
        };
        let started = TranscoderProcess::start(worker, work, permit);
        let started = started.inspect_err(|error| {
            tracing::error!(%error, worker = %worker.display(), "transcoder failed to start");
        });
        started.ok()
    }
}

/// One stream.
pub(crate) struct RtpSource {
    stream: StreamName,
    transcoders: Transcoders,
    video_format: Packetizer,
    audio: Packetizer,
    coding: StreamCodecs,
    transcoder: Option<TranscoderProcess>,
    /// The worker is not started before.
    recode_at: Instant,
    supervisor: Supervisor,
    painter: VideoTranscode,
    /// When the stream's time was 0, by the quickest frame so far: no frame seems to come from the
    /// future, and video and audio are played together.
    began_at: Option<std::time::Instant>,
}

/// Transcoding of video that cannot be sent unchanged.
#[derive(Default)]
struct VideoTranscode {
    is_wanted: bool,
    transcoder: Option<TranscoderProcess>,
    /// Something has come of it.
    is_live: bool,
    /// The frames from the last key frame on, while there is no worker and they are few. B-frames
    /// show only after some frames, and the next key frame may be ten seconds away.
    backlog: Vec<Unit>,
}

impl VideoTranscode {
    fn remember(&mut self, unit: &Unit) {
        match unit {
            Unit::Video(_) => self.backlog.clear(),
            Unit::Frame(frame) if frame.kind == MediaKind::Video => {
                if frame.keyframe || self.backlog.len() == BACKLOG_MAX {
                    self.backlog.clear();
                }
                if frame.keyframe || !self.backlog.is_empty() {
                    self.backlog.push(unit.clone());
                }
            }
            Unit::Audio(_) | Unit::Frame(_) | Unit::Data(_) => {}
        }
    }
}

impl RtpSource {
    pub(crate) fn new(stream: StreamName, transcoders: Transcoders) -> Self {
        let mut audio = Packetizer::new(MediaKind::Audio);
        let (codec, record) = (AudioCodec::Opus, Bytes::new());
        let opus = AudioConfig { codec, record, rate_hz: 48_000, channels: 2 };
        audio.push(&Unit::Audio(Arc::new(opus)), &mut Vec::new());
        Self {
            stream,
            transcoders,
            video_format: Packetizer::new(MediaKind::Video),
            audio,
            coding: StreamCodecs::default(),
            transcoder: None,
            recode_at: Instant::now() + OPUS_WITHIN,
            supervisor: Supervisor::new(RESTARTS, exits()),
            painter: VideoTranscode::default(),
            began_at: None,
        }
    }

    /// Enables transcoding of unsupported video. It takes a good part of a core.
    pub(crate) fn with_video_transcoding(mut self) -> Self {
        self.painter.is_wanted = true;
        self
    }

    /// Waits for what is new, with the stream's audio as Opus where that can be had; `None`: the
    /// stream has ended. Cancel safe.
    pub(crate) async fn next(&mut self, follower: &mut FrameReader) -> Option<NewUnits> {
        let mut fresh = tokio::select! {
            fresh = follower.next() => fresh?,
            made = next_of(&mut self.transcoder) => {
                if made.is_none() {
                    tracing::warn!(stream = %self.stream, "audio transcoder exited");
                    self.supervisor.failed(true);
                    self.transcoder = None;
                }
                return Some(fresh_of(made));
            }
            made = next_of(&mut self.painter.transcoder) => {
                if made.is_none() {
                    tracing::warn!(stream = %self.stream, "video transcoder exited");
                    exits().increment(1);
                    self.painter = VideoTranscode { is_wanted: false, ..VideoTranscode::default() };
                }
                self.painter.is_live |= made.is_some();
                return Some(fresh_of(made));
            }
        };
        for unit in &fresh.units {
            self.coding.learn(unit);
            // Whether there are packets for its codec is known at once.
            if matches!(unit, Unit::Video(_)) && self.painter.transcoder.is_none() {
                self.video_format.push(unit, &mut Vec::new());
            }
        }
        self.transcode_audio(&fresh);
        self.transcode_video(&mut fresh);
        Some(fresh)
    }

    /// Transcodes video if enabled and needed; `fresh` then has no video left.
    fn transcode_video(&mut self, fresh: &mut NewUnits) {
        if self.painter.transcoder.is_none() && self.painter.is_wanted && self.is_unsupported() {
            self.painter.transcoder = self.transcoders.start(TranscodeKind::Video);
            self.painter.is_wanted = self.painter.transcoder.is_some();
            if let (Some(painter), Some(config)) = (&self.painter.transcoder, &self.coding.video) {
                painter.push(&Unit::Video(Arc::clone(config)));
                // A new configuration makes the frames before it useless.
                if !fresh.units.iter().any(|unit| matches!(unit, Unit::Video(_))) {
                    self.painter.backlog.iter().for_each(|unit| painter.push(unit));
                }
            }
            self.painter.backlog.clear();
        }
        let Some(painter) = &self.painter.transcoder else {
            if self.painter.is_wanted {
                fresh.units.iter().for_each(|unit| self.painter.remember(unit));
            }
            return;
        };
        let is_video = |unit: &Unit| match unit {
            Unit::Video(_) => true,
            Unit::Audio(_) | Unit::Data(_) => false,
            Unit::Frame(frame) => frame.kind == MediaKind::Video,
        };
        let (video, others) =
            std::mem::take(&mut fresh.units).into_iter().partition::<Vec<Unit>, _>(is_video);
        video.iter().for_each(|unit| painter.push(unit));
        fresh.units = others;
    }

    /// Whether its video cannot be sent unchanged.
    fn is_unsupported(&self) -> bool {
        let state = self.coding.state(self.video_format.codec().is_some());
        matches!(state, State::Unsupported(IngressFault::Codec | IngressFault::Reordered))
    }

    /// Has AAC transcoded, unless the publisher sends Opus as well.
    fn transcode_audio(&mut self, fresh: &NewUnits) {
        let Some(config) = self.coding.aac() else { return self.transcoder = None };
        if !fresh.opus.is_empty() {
            self.coding.has_opus = true;
            self.recode_at = Instant::now() + RESTART_AFTER;
            return self.transcoder = None;
        }
        if let Some(transcoder) = &self.transcoder {
            let is_audio = |unit: &&Unit| match unit {
                Unit::Audio(_) => true,
                Unit::Video(_) | Unit::Data(_) => false,
                Unit::Frame(frame) => frame.kind == MediaKind::Audio,
            };
            return fresh.units.iter().filter(is_audio).for_each(|unit| transcoder.push(unit));
        }
        if Instant::now() < self.recode_at || !self.supervisor.try_start() {
            self.coding.has_opus |= self.transcoders.worker.is_some();
            return;
        }
        let transcoder = self.transcoders.start(TranscodeKind::Audio);
        self.coding.has_opus = transcoder.is_some();
        let Some(transcoder) = transcoder else {
            self.recode_at = Instant::now() + RESTART_AFTER;
            return;
        };
        transcoder.push(&Unit::Audio(config));
        self.transcoder = Some(transcoder);
    }

    /// Makes packets of what is new: video and audio.
    pub(crate) fn take(
        &mut self,
        fresh: &NewUnits,
        now: std::time::Instant,
    ) -> [Vec<InjectedPacket>; 2] {
        let (mut video, mut audio) = (Vec::new(), Vec::new());
        for unit in &fresh.units {
            self.video_format.push(unit, &mut video);
            if self.coding.is_opus() && matches!(unit, Unit::Frame(_)) {
                self.audio.push(unit, &mut audio);
            }
        }
        for frame in &fresh.opus {
            self.audio.push(&Unit::Frame(frame.clone()), &mut audio);
        }
        [video, audio].map(|packed| packed.into_iter().map(|p| self.timestamp(p, now)).collect())
    }

    /// Whether it can be sent, by what has come so far.
    pub(crate) fn state(&self) -> State {
        match &self.painter {
            VideoTranscode { is_live: true, .. } => {
                State::Live { video: true, audio: self.coding.has_audio() }
            }
            VideoTranscode { is_wanted: true, .. } if self.is_unsupported() => State::Starting,
            _ => self.coding.state(self.video_format.codec().is_some()),
        }
    }

    /// The video codec, width and height in pixels; `None`: no sendable video.
    pub(crate) fn video_format(&self) -> Option<(Codec, u32, u32)> {
        let size = self.coding.video.as_ref().map(|config| (config.width, config.height));
        let (width, height) = size.unwrap_or_default();
        self.video_format.codec().map(|codec| (codec, width, height))
    }

    /// Stamps a packet with its capture time.
    fn timestamp(&mut self, packed: PacketizedPayload, now: std::time::Instant) -> InjectedPacket {
        let since = Duration::from_micros(packed.pts.0);
        let began_at = now.checked_sub(since).unwrap_or(now);
        let began_at = self.began_at.map_or(began_at, |before| before.min(began_at));
        self.began_at = Some(began_at);
        let PacketizedPayload { seq, time, marker, codec, payload, .. } = packed;
        InjectedPacket { seq, time, marker, codec, live_at: began_at + since, payload }
    }
}

fn exits() -> metrics::Counter {
    metrics::counter!("stoa_live_transcoder_exits_total")
}

/// What a worker made next; nothing ever comes where there is none.
async fn next_of(transcoder: &mut Option<TranscoderProcess>) -> Option<FromMixer> {
    match transcoder {
        Some(transcoder) => transcoder.next().await,
        None => std::future::pending().await,
    }
}

fn fresh_of(made: Option<FromMixer>) -> NewUnits {
    let mut fresh = NewUnits::default();
    match made {
        Some(FromMixer::Unit(unit)) => fresh.units.push(unit),
        Some(FromMixer::Opus(frame)) => fresh.opus.push(frame),
        _ => {}
    }
    fresh
}

/// Packets of an injected track, in commands that a media thread does not take long over.
pub(crate) fn feed(track: TrackKey, packets: Vec<InjectedPacket>) -> impl Iterator<Item = Command> {
    let mut packets = packets.into_iter().peekable();
    std::iter::from_fn(move || {
        packets.peek()?;
        let packets = packets.by_ref().take(PACKETS_MAX).collect();
        Some(Command::InjectPackets { track, packets })
    })
}
