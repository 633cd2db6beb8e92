//! The AAC rendition of a stream's Opus, for HLS, recordings, and players that know only AAC.
//!
//! One `stoa-mixer opus-to-aac` serves all of them on a node, for as long as one is left. It gets
//! the Opus of each chunk in the cache, from the oldest on, and its answer becomes part of that
//! chunk. Readers wait until a chunk is *released*, so they find audio and video together however
//! late the transcoder began, and share the bytes as others do.
//!
//! While the transcoder is missing or behind, chunks are released at once and without a rendition.

use std::{
    collections::VecDeque,
    mem,
    sync::{
        Arc,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use live_core::{
    gop_cache::GopChunk,
    media::{Frame, Unit},
};
use platform_runtime::spawn;
use tokio::time::{Instant, sleep_until};
use tokio_util::sync::{CancellationToken, DropGuard};

use super::{FaultStage, StreamRegistry, stream::Stream};
use crate::supervisor::{Transcoder, TranscoderFault};

/// Readers wait at most this long for a chunk's answer. After 5 s the cache would evict the chunk.
const ANSWER_WITHIN: Duration = Duration::from_secs(4);
/// Most chunks whose answers are awaited, which is less than a transcoder's queue takes.
const AWAITED_MAX: usize = 32;

/// Keeps the rendition of a stream going.
#[derive(Debug)]
pub(super) struct AacRendition {
    /// The chunks with the frames before this number are released.
    released: Arc<AtomicU64>,
    _stop: DropGuard,
}

impl AacRendition {
    /// The rendition of a stream, which is started unless another reader holds it.
    pub(super) fn of(registry: &StreamRegistry, stream: &Arc<Stream>) -> Arc<Self> {
        let mut held = stream.aac_rendition.lock();
        if let Some(rendition) = held.upgrade() {
            return rendition;
        }

        let stop = CancellationToken::new();
        let released = Arc::default();
        let task = RenditionTask {
            registry: registry.clone(),
            stream: Arc::clone(stream),
            transcoder: Transcoder::new(registry.shared.config.aac_transcoders.clone()),
            taken: 0,
            released: Arc::clone(&released),
            awaited: VecDeque::new(),
            overdue: 0,
            reported: None,
        };
        spawn::task(task.run_until(stop.clone()));

        let rendition = Arc::new(Self { released, _stop: stop.drop_guard() });
        *held = Arc::downgrade(&rendition);
        rendition
    }

    /// Whether a chunk has all the AAC that it will get. The stream announces when that changes.
    pub(super) fn is_released(&self, chunk: &GopChunk) -> bool {
        chunk.frames().is_empty() || chunk.frames().end <= self.released.load(Ordering::Acquire)
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum RenditionFault {
    #[error(transparent)]
    Transcoder(TranscoderFault),
    #[error("stoa-mixer does not keep up")]
    Behind,
}

struct RenditionTask {
    registry: StreamRegistry,
    stream: Arc<Stream>,
    /// Each message has a configuration and then frames, so that none depends on another. It gets
    /// one answer.
    transcoder: Transcoder<Vec<Unit>, Vec<Frame>>,
    /// The number of the first frame that has not been looked at.
    taken: u64,
    released: Arc<AtomicU64>,
    /// The chunks that the next answers belong to, each with when it is released without one.
    awaited: VecDeque<(Instant, Arc<GopChunk>)>,
    /// Answers that will come for chunks which were released without them.
    overdue: usize,
    reported: Option<RenditionFault>,
}

impl RenditionTask {
    async fn run_until(mut self, stop: CancellationToken) {
        stop.run_until_cancelled(self.run()).await;
        self.report(None);
    }

    async fn run(&mut self) {
        let mut updates = self.stream.updates.subscribe();
        loop {
            while let Some(chunk) = self.next_chunk() {
                self.on_chunk(chunk);
            }
            self.report(self.fault());
            self.release();

            let deadline = self.awaited.front().map_or_else(Instant::now, |(until, _)| *until);
            tokio::select! {
                biased;
                answer = self.transcoder.next() => match answer {
                    Some(frames) => self.on_answer(frames),
                    None => self.on_exit(),
                },
                () = sleep_until(deadline), if !self.awaited.is_empty() => {
                    self.overdue += mem::take(&mut self.awaited).len();
                }
                _never_closed = updates.changed() => {}
            }
        }
    }

    fn next_chunk(&self) -> Option<Arc<GopChunk>> {
        let has_room = self.awaited.len() < AWAITED_MAX;
        has_room.then(|| self.stream.cache.read().chunk_from(self.taken))?
    }

    fn on_chunk(&mut self, chunk: Arc<GopChunk>) {
        self.taken = chunk.frames().end;
        if !chunk.has_opus() {
            if self.awaited.is_empty() {
                self.transcoder.stop();
                self.overdue = 0;
            }
            return;
        }
        // An earlier transcoder of this stream may have been here.
        if chunk.has_aac_rendition() {
            return;
        }

        if self.transcoder.is_due() {
            self.transcoder.start(&["opus-to-aac"], &[]);
        }
        let message = chunk.opus_units();
        let is_sent = !message.is_empty() && self.transcoder.push(message);
        if !self.transcoder.is_running() {
            // A process that hangs is ended when it refuses a message.
            self.on_exit();
        }

        if !is_sent {
            self.leave_silent(&chunk);
        } else if self.fault().is_some() {
            self.overdue += 1;
        } else {
            self.awaited.push_back((Instant::now() + ANSWER_WITHIN, chunk));
        }
    }

    fn on_answer(&mut self, frames: Vec<Frame>) {
        if self.overdue > 0 {
            self.overdue -= 1;
        } else if let Some((_, chunk)) = self.awaited.pop_front() {
            self.stream.cache.write().set_aac(&chunk, frames);
        }
    }

    fn on_exit(&mut self) {
        self.overdue = 0;
        for (_, chunk) in mem::take(&mut self.awaited) {
            metrics::counter!("stoa_live_transcoder_frames_dropped_total").increment(1);
            self.leave_silent(&chunk);
        }
    }

    /// A restart leaves a short gap, which disturbs players less than two changes of the codec.
    fn leave_silent(&self, chunk: &Arc<GopChunk>) {
        if self.fault().is_none() {
            self.stream.cache.write().set_aac(chunk, Vec::new());
        }
    }

    fn release(&self) {
        let until = self.awaited.front().map_or(self.taken, |(_, chunk)| chunk.frames().start);
        if self.released.swap(until, Ordering::Release) != until {
            self.stream.announce();
        }
    }

    fn fault(&self) -> Option<RenditionFault> {
        let of_transcoder = self.transcoder.fault().map(RenditionFault::Transcoder);
        of_transcoder.or_else(|| (self.overdue > 0).then_some(RenditionFault::Behind))
    }

    /// A fault is set again and again, because a new publisher clears the stream's.
    fn report(&mut self, fault: Option<RenditionFault>) {
        if mem::replace(&mut self.reported, fault).or(fault).is_some() {
            let reason = fault.map(|it| format!("the Opus audio is not transcoded to AAC: {it}"));
            self.registry.report_fault(&self.stream, FaultStage::Aac, reason);
        }
    }
}

#[cfg(test)]
mod tests {
    use std::{sync::Arc, time::Duration};

    use live_core::{
        gop_cache::PlayerAudio,
        media::{Frame, Time, Unit},
        rtp::opus_config,
    };
    use proto::media::MediaKind;
    use tokio::time::timeout;

    use crate::{StreamRegistry, registry::Config};

    #[tokio::test]
    async fn without_a_mixer_a_reader_that_needs_aac_is_a_fault() {
        let registry = StreamRegistry::new(Config::default());
        let mut faults = registry.subscribe_faults();
        let publisher = registry.publish_as(&"show".into()).unwrap();
        publisher.push(Unit::Audio(Arc::new(opus_config())));
        for dts in [0, 200].map(Time::from_ms) {
            let kind = MediaKind::Audio;
            let data = vec![0xFC].into();
            publisher.push(Unit::Frame(Frame { kind, dts, pts: dts, keyframe: true, data }));
        }

        let mut viewer = registry.watch_as(&"show".into()).unwrap();
        assert_eq!(viewer.ask_for(PlayerAudio::Aac), PlayerAudio::Aac);
        assert!(viewer.next().await.unwrap().has_opus());

        let fault = timeout(Duration::from_secs(30), faults.recv()).await.unwrap().unwrap();
        let expected =
            "the Opus audio is not transcoded to AAC: the program stoa-mixer is not installed";
        assert_eq!((fault.stage.name(), fault.reason.as_str()), ("aac", expected));
    }
}
