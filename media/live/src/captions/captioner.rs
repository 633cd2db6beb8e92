//! From a stream's audio to its captions. Whatever fails here costs captions, and nothing else.

use std::{
    sync::{Arc, OnceLock},
    time::Duration,
};

use live_core::media::{Time, Unit};
use media_model::{Fault, FaultKind, step::Transcribe, unit::Seconds};
use media_sandbox::{Program, Workspace};
use media_speech::{Cutter, Listener, Phrase, Piece};
use proto::media::MediaKind;
use tokio::{
    io::AsyncReadExt as _,
    process::ChildStdout,
    time::{sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{CaptionScreen, backlog::Backlog};
use crate::{
    LiveCaption,
    input::{
        feed::{Feed, INPUT, Inputs},
        fragments::Head,
    },
    task::{
        job::Spec,
        node::{self, Node},
        notes::{Note, Notes},
    },
};

/// The fragments that wait for the decoder: a minute of the stream.
const WAITING_MAX: usize = 256;
const READ_BYTES: usize = 8 << 10;
/// The time that the engine gets for a piece.
const ANSWER_WITHIN: Duration = Duration::from_secs(30);
/// The time that it gets for its backlog when the task ends.
const REST_WITHIN: Duration = Duration::from_secs(20);
/// The pause after it could not be prepared, which may mean a download.
const PREPARE_AGAIN_AFTER: Duration = Duration::from_secs(60);

pub(crate) struct Captioner<'a> {
    node: &'a Node,
    spec: &'a Spec,
    asked: &'a Transcribe,
    notes: &'a Notes,
    cancel: &'a CancellationToken,
    /// Where the captions are burnt in, if they are.
    screen: Option<&'a CaptionScreen>,
    /// Each with the task's time from which its start counts.
    backlog: Backlog<(f64, Piece)>,
}

/// Takes the units of one connection.
pub(crate) struct AudioFeed {
    feed: Feed,
    /// The task's time less the stream's, from the first frame on.
    shift: Arc<OnceLock<f64>>,
}

impl AudioFeed {
    /// `now` gives the task's time at which the unit was live.
    pub(crate) fn push(&mut self, unit: &Unit, now: impl FnOnce() -> f64) {
        match unit {
            Unit::Frame(frame) if frame.kind == MediaKind::Audio => {
                self.shift.get_or_init(|| now() - seconds(frame.dts));
            }
            Unit::Audio(_) => {}
            Unit::Frame(_) | Unit::Video(_) | Unit::Data(_) => return,
        }
        self.feed.push(unit.clone());
    }

    /// The connection has ended.
    pub(crate) fn finish(self) {
        self.feed.finish();
    }
}

impl<'a> Captioner<'a> {
    /// `None`: the task has no captions.
    pub(crate) fn new(
        node: &'a Node,
        spec: &'a Spec,
        notes: &'a Notes,
        screen: Option<&'a CaptionScreen>,
        cancel: &'a CancellationToken,
    ) -> Option<Self> {
        let asked = spec.captions.as_ref()?;
        Some(Self { node, spec, asked, notes, cancel, screen, backlog: Backlog::new() })
    }

    /// The feed of one connection, and the work that ends when all of it is cut into pieces.
    pub(crate) fn start(&self) -> (AudioFeed, impl Future<Output = Result<(), Fault>>) {
        let ((feed, mut inputs), shift) = (Feed::new(WAITING_MAX), Arc::<OnceLock<f64>>::default());
        let feed = AudioFeed { feed, shift: Arc::clone(&shift) };
        let decoding = async move {
            while let Some(head) = inputs.next_head().await {
                let origin = shift.get().copied().unwrap_or_default() + seconds(head.origin);
                if let Err(fault) = self.decode(&mut inputs, &head, origin).await {
                    self.fail(fault);
                }
            }
            Ok(())
        };
        (feed, decoding)
    }

    /// Runs the engine beside `reading`, across the stream's connections, and then on its backlog.
    pub(crate) async fn write_during<T>(&self, reading: impl Future<Output = T>) -> T {
        let reading = async {
            let _closes = self.backlog.closed.drop_guard_ref();
            reading.await
        };
        let giving_up = async {
            self.backlog.closed.cancelled().await;
            sleep(REST_WITHIN).await;
        };
        let writing = async {
            let mut current = None;
            tokio::select! {
                () = self.write(&mut current) => {}
                () = giving_up => {}
                () = self.cancel.cancelled() => {}
            }
            let rest = std::iter::from_fn(|| self.backlog.pop()).map(|(_, it)| it.duration());
            current.into_iter().chain(rest).for_each(|duration| self.lose(duration, None));
        };
        tokio::join!(reading, writing).0
    }

    /// Gaps in the time stamps become silence, so that times stay the stream's.
    async fn decode(&self, inputs: &mut Inputs, head: &Head, origin: f64) -> Result<(), Fault> {
        let arguments = format!(
            "{INPUT} -loglevel level+warning -map 0:a:0 -af aresample=async=1:first_pts=0 \
             -flush_packets 1 {} pipe:1",
            Cutter::FORMAT
        );
        let program = Program { is_live: true, ..Program::ffmpeg(arguments.split_whitespace()) };
        let workspace = self.workspace()?;
        let mut worker = workspace.spawn(&program)?;
        let samples = worker.take_stdout();
        tokio::try_join!(inputs.run(worker, head, |_| {}), self.cut(samples, origin)).map(drop)
    }

    async fn cut(&self, samples: Option<ChildStdout>, origin: f64) -> Result<(), Fault> {
        let Some(mut samples) = samples else { return Ok(()) };
        let (mut cutter, mut buffer) = (Cutter::default(), Vec::with_capacity(READ_BYTES));
        let queue = |piece| {
            if let Some((_, oldest)) = self.backlog.push((origin, piece)) {
                self.lose(oldest.duration(), None);
            }
        };
        while samples.read_buf(&mut buffer).await? > 0 {
            cutter.push(&buffer).into_iter().for_each(queue);
            buffer.clear();
        }
        cutter.finish().into_iter().for_each(queue);
        Ok(())
    }

    /// Ends when the backlog does. `current` is the duration of the piece that the engine has.
    async fn write(&self, current: &mut Option<Duration>) {
        while let Err(fault) = self.listen(current).await {
            self.fail(fault);
            if self.backlog.closed.run_until_cancelled(sleep(PREPARE_AGAIN_AFTER)).await.is_none() {
                return;
            }
        }
    }

    async fn listen(&self, current: &mut Option<Duration>) -> Result<(), Fault> {
        let workspace = self.workspace()?;
        let listener = self.node.speech.listener(self.asked, &workspace).await?;
        while let Some((origin, piece)) = self.backlog.next().await {
            *current = Some(piece.duration());
            match hear(&listener, &piece).await {
                Ok(phrases) if phrases.is_empty() => {}
                Ok(phrases) => {
                    let captions = phrases.into_iter().map(|it| self.caption(origin, it));
                    let captions: Vec<_> = captions.collect();
                    if let Some(screen) = self.screen {
                        captions.iter().for_each(|caption| screen.push(caption));
                    }
                    self.notes.offer(Note::Captions(captions));
                }
                Err(fault) => self.lose(piece.duration(), Some(fault)),
            }
            *current = None;
        }
        Ok(())
    }

    /// The journal numbers it.
    fn caption(&self, origin: f64, Phrase { time, text, language }: Phrase) -> LiveCaption {
        let [start, end] = [time.start, time.end]
            .map(|time| Seconds(((origin + time.as_secs_f64()).max(0.0) * 1e3).round() / 1e3));
        let (at, language) = (self.spec.time_of(start), language.into());
        LiveCaption { number: 0, start, end, at, language, text }
    }

    fn workspace(&self) -> Result<Workspace, Fault> {
        self.node.sandbox.workspace(self.cancel.clone())
    }

    fn lose(&self, speech: Duration, fault: Option<Fault>) {
        node::refusals().increment(1);
        self.notes.offer(Note::CaptionsLost { speech, fault: fault.map(Box::new) });
    }

    fn fail(&self, fault: Fault) {
        if fault.kind != FaultKind::Cancelled {
            tracing::warn!(task = self.spec.task.id, %fault, "a live task makes no captions");
            self.lose(Duration::ZERO, Some(fault));
        }
    }
}

async fn hear(listener: &Listener<'_>, piece: &Piece) -> Result<Vec<Phrase>, Fault> {
    timeout(ANSWER_WITHIN, listener.hear(piece)).await.map_err(|_| {
        let cause = format!("the speech engine gave no answer within {ANSWER_WITHIN:?}");
        Fault::new(FaultKind::Unreachable, cause)
    })?
}

const fn seconds(time: Time) -> f64 {
    Duration::from_micros(time.0).as_secs_f64()
}
