//! The workers of the streams that are sent to this node: one for each, while a node watches.

use std::{
    collections::{BTreeMap, VecDeque},
    sync::Arc,
    time::Duration,
};

use futures_util::future::try_join_all;
use live_core::{
    hls::Variant,
    media::{Time, Unit, VideoCodec, VideoConfig},
    mp4::{Fragmenter, Tracks},
    parameter_sets::{SetCarrier, is_interchangeable},
    sei::UserData,
};
use live_origin::{StreamRegistry, registry::Viewer};
use media_model::{Fault, FaultKind};
use media_sandbox::{Sandbox, Workspace};
use parking_lot::{Mutex, MutexGuard};
use platform_runtime::spawn;
use proto::{id::StreamName, media::MediaKind};
use tokio::{
    io::{AsyncReadExt as _, AsyncWriteExt as _},
    net::unix::pipe,
    process::{ChildStdin, Command},
    time::{Instant, sleep, timeout_at},
};
use tokio_util::sync::CancellationToken;

use crate::renditions::{
    Config, Rung, RungCodec,
    feed::{Feed, Landmark, Message, Subscription},
    ladder::{self, Rendition},
    output::OutputDemuxer,
    timing::Timing,
};

const LOOK_EVERY: Duration = Duration::from_millis(250);
/// A stream whose worker failed has no renditions for this long.
const FAILED_FOR: Duration = Duration::from_secs(30);
/// The source's frame rate is taken from so many intervals, or from the units that may wait for it.
const RATE_INTERVALS: usize = 8;
const AHEAD_MAX: usize = 1_024;
/// All renditions wait for the frame rate, but no longer than this.
const RATE_WAIT_MAX: Duration = Duration::from_secs(1);
const FPS_USUAL: u64 = 30;
/// H.265 gives each frame its share of the bit rate, and a still screen may begin to move.
const FPS_MIN: u64 = 24;
const FPS_MAX: u64 = 120;

enum Making {
    Running(Vec<Rendition>, Arc<Feed>),
    Failed,
}

pub(crate) struct Makers {
    pub(crate) config: Config,
    pub(crate) registry: StreamRegistry,
    pub(crate) sandbox: Sandbox,
    pub(crate) stop: CancellationToken,
    streams: Mutex<BTreeMap<StreamName, Making>>,
}

impl Makers {
    pub(crate) fn new(config: Config, registry: StreamRegistry, sandbox: Sandbox) -> Self {
        metrics::gauge!("stoa_live_renditions_active").set(0.0);
        Self {
            config,
            registry,
            sandbox,
            stop: CancellationToken::new(),
            streams: Mutex::default(),
        }
    }

    /// How many renditions are being made of each stream.
    pub(crate) fn running(&self) -> Vec<(StreamName, usize)> {
        let count = |(stream, making): (&StreamName, &Making)| match making {
            Making::Running(renditions, _) => Some((stream.clone(), renditions.len())),
            Making::Failed => None,
        };
        self.streams().iter().filter_map(count).collect()
    }

    /// What this node makes of a stream, or could begin to.
    pub(crate) fn offered(&self, stream: &StreamName) -> Vec<Variant> {
        self.possible(&self.streams(), stream).into_iter().map(Rendition::variant).collect()
    }

    /// Starts the stream's worker unless it runs.
    pub(crate) fn subscribe(self: &Arc<Self>, stream: &StreamName) -> Option<Subscription> {
        let mut streams = self.streams();
        if let Some(Making::Running(_, feed)) = streams.get(stream) {
            return Some(feed.subscribe());
        }
        let renditions = Some(self.possible(&streams, stream)).filter(|all| !all.is_empty())?;
        let source = self.registry.read_as(stream).ok()?.from_its_beginning();
        let feed = Arc::new(Feed::new());
        let subscription = feed.subscribe();
        streams.insert(stream.clone(), Making::Running(renditions.clone(), Arc::clone(&feed)));
        spawn::task(Arc::clone(self).keep(stream.clone(), source, renditions, feed));
        Some(subscription)
    }

    fn possible(&self, all: &BTreeMap<StreamName, Making>, stream: &StreamName) -> Vec<Rendition> {
        match all.get(stream) {
            Some(Making::Running(renditions, _)) => return renditions.clone(),
            Some(Making::Failed) => return Vec::new(),
            None => {}
        }
        let running = all.values().filter(|making| matches!(making, Making::Running(..))).count();
        let has_room = self.config.enabled
            && !self.stop.is_cancelled()
            && running < self.config.places()
            && self.sandbox.admits_work()
            && ["ffmpeg", "mkfifo"].iter().all(|program| self.sandbox.find(program).is_ok());
        let info = self.registry.info(stream).filter(|it| has_room && it.live && !it.copied);
        let size = info.and_then(|_| self.registry.display_size(stream));
        let Some((width, height)) = size else { return Vec::new() };
        ladder::below(&self.config.ladder, width, height)
    }

    async fn keep(
        self: Arc<Self>,
        stream: StreamName,
        source: Viewer,
        renditions: Vec<Rendition>,
        feed: Arc<Feed>,
    ) {
        metrics::gauge!("stoa_live_renditions_active").increment(1.0);
        tracing::info!(%stream, renditions = renditions.len(), "renditions started");
        let unwatched = async {
            while feed.has_subscribers() {
                sleep(LOOK_EVERY).await;
            }
        };
        let outcome = tokio::select! {
            () = unwatched => Ok(()),
            () = self.stop.cancelled() => Ok(()),
            outcome = self.make(source, &renditions, &feed) => outcome,
        };
        drop(feed);
        metrics::gauge!("stoa_live_renditions_active").decrement(1.0);
        if let Err(fault) = outcome {
            tracing::warn!(%stream, %fault, log = ?fault.log, "renditions failed");
            self.streams().insert(stream.clone(), Making::Failed);
            sleep(FAILED_FOR).await;
        } else {
            tracing::info!(%stream, "renditions ended");
        }
        self.streams().remove(&stream);
    }

    /// Runs a worker for each configuration that the source's video has, until the source ends.
    async fn make(&self, viewer: Viewer, all: &[Rendition], feed: &Feed) -> Result<(), Fault> {
        let mut source = Source { viewer, ahead: VecDeque::new() };
        while let Some(unit) = source.next().await {
            let Unit::Video(config) = unit else { continue };
            let needs_rate = all.iter().any(|rendition| rendition.rung.codec == RungCodec::H265);
            let fps = if needs_rate { source.frame_rate().await } else { FPS_USUAL };
            let workspace = self.sandbox.workspace(self.stop.clone())?;
            let timings: Vec<Mutex<Timing>> = all.iter().map(|_| Mutex::default()).collect();
            let mut outputs = Vec::new();
            for (rendition, timing) in all.iter().zip(&timings) {
                let pipe = self.open_pipe(&workspace, &rendition.name()).await?;
                outputs.push(read_output(pipe, rendition.rung, timing, feed));
            }
            let mut worker = workspace.spawn(&ladder::program(all, fps))?;
            let input = worker.take_stdin().ok_or_else(Fault::cancelled)?;
            let writing = write_input(&mut source, config, input, &timings, feed);
            tokio::try_join!(writing, worker.wait(|_| {}), try_join_all(outputs))?;
        }
        Ok(())
    }

    /// A named pipe: a worker has only one standard output.
    async fn open_pipe(&self, workspace: &Workspace, name: &str) -> Result<pipe::Receiver, Fault> {
        let path = workspace.path(name);
        Command::new(self.sandbox.find("mkfifo")?).arg(&path).kill_on_drop(true).output().await?;
        Ok(pipe::OpenOptions::new().open_receiver(path)?)
    }

    fn streams(&self) -> MutexGuard<'_, BTreeMap<StreamName, Making>> {
        self.streams.lock()
    }
}

/// A stream, unit by unit.
struct Source {
    viewer: Viewer,
    ahead: VecDeque<Unit>,
}

impl Source {
    async fn next(&mut self) -> Option<Unit> {
        while self.ahead.is_empty() {
            self.ahead.extend(self.viewer.next().await?.units().iter().cloned());
        }
        self.ahead.pop_front()
    }

    /// The frames a second of the video that comes next, for which it may have to wait.
    async fn frame_rate(&mut self) -> u64 {
        let video_time = |unit: &Unit| match unit {
            Unit::Frame(frame) if frame.kind == MediaKind::Video => Some(frame.dts),
            _ => None,
        };
        let deadline = Instant::now() + RATE_WAIT_MAX;
        while self.ahead.iter().filter_map(video_time).count() <= RATE_INTERVALS
            && self.ahead.len() < AHEAD_MAX
            && let Ok(Some(chunk)) = timeout_at(deadline, self.viewer.next()).await
        {
            self.ahead.extend(chunk.units().iter().cloned());
        }

        let times: Vec<Time> = self.ahead.iter().filter_map(video_time).collect();
        stated_fps(&times)
    }
}

/// The frame rate that an encoder is told of video whose first frames have these times.
fn stated_fps(times: &[Time]) -> u64 {
    let [first, .., last] = times else { return FPS_USUAL };
    let span_us = last.since(*first);
    let fps = ((times.len() as u64 - 1) * 1_000_000 + span_us / 2).checked_div(span_us);
    fps.map_or(FPS_USUAL, |fps| fps.clamp(FPS_MIN, FPS_MAX))
}

/// Writes the source's video from a key frame on, until it ends or needs another decoder.
async fn write_input(
    source: &mut Source,
    config: Arc<VideoConfig>,
    mut input: ChildStdin,
    timings: &[Mutex<Timing>],
    feed: &Feed,
) -> Result<(), Fault> {
    let mut sets = SetCarrier::default();
    sets.configure(&config);
    let tracks = Tracks { video: Some(Arc::clone(&config)), audio: None };
    let head = tracks.init_segment(0).map_err(|it| Fault::new(FaultKind::Unsupported, it))?;
    let (mut bytes, mut fragmenter) = (Some(head.bytes), None);
    // A worker that takes no more has exited, and its fault says why.
    while input.write_all(&bytes.take().unwrap_or_default()).await.is_ok() {
        let mut frame = match source.next().await {
            Some(Unit::Frame(frame)) if frame.kind == MediaKind::Video => frame,
            Some(Unit::Video(next)) if is_interchangeable(&config, &next) => {
                sets.configure(&next);
                continue;
            }
            Some(Unit::Video(next)) => {
                source.ahead.push_front(Unit::Video(next));
                break;
            }
            Some(_) => continue,
            None => break,
        };
        if frame.keyframe {
            feed.send(Message::Landmark(Landmark::of(&frame)));
            fragmenter.get_or_insert_with(|| Fragmenter::new(&tracks, frame.dts));
        }
        let Some(fragmenter) = &mut fragmenter else { continue };
        let user_data = UserData::of(config.codec, &frame.data);
        for timing in timings {
            timing.lock().on_input(&frame, &user_data);
        }
        sets.carry(&mut frame);
        fragmenter.push(&frame);
        bytes = fragmenter.cut(None).map(|fragment| fragment.bytes);
    }
    Ok(())
}

async fn read_output(
    mut pipe: pipe::Receiver,
    rung: Rung,
    timing: &Mutex<Timing>,
    feed: &Feed,
) -> Result<(), Fault> {
    let codec = match rung.codec {
        RungCodec::H264 => VideoCodec::H264,
        RungCodec::H265 => VideoCodec::Hevc,
    };
    let mut demuxer = OutputDemuxer::new(rung.codec);
    let mut buffer = Vec::with_capacity(64 << 10);
    let mut has_ended = false;
    while !has_ended {
        has_ended = pipe.read_buf(&mut buffer).await? == 0;
        demuxer.handle_input(&buffer)?;
        buffer.clear();
        while let Some(unit) = demuxer.poll()? {
            let unit = match unit {
                Unit::Frame(frame) => {
                    let mut timing = timing.lock();
                    let Some(frame) = timing.on_output(frame, codec) else { continue };
                    Unit::Frame(frame)
                }
                other => other,
            };
            feed.send(Message::Video(rung.height, unit));
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::{Time, stated_fps};

    #[test]
    fn a_slow_beginning_is_not_taken_for_the_frame_rate() {
        let fps = |every_ms: u64| stated_fps(&[0, every_ms, 2 * every_ms].map(Time::from_ms));
        assert_eq!([1_000, 40, 20, 1, 0].map(fps), [24, 25, 50, 120, 30]);
        assert_eq!(stated_fps(&[Time::from_ms(7)]), 30);
    }
}
