//! Runs a task on the node that holds its lease, from the wait for its stream to its last event.

use std::{collections::BTreeSet, sync::Arc, time::Duration};

use cluster_log::jobs::{Attempt, AttemptEnd, Worker};
use futures_util::future::join_all;
use live_core::media::Unit;
use live_origin::Dialer;
use live_service::pull::PullProgress;
use media_model::{Fault, FaultKind, inspection::Inspect, unit::Timestamp};
use media_steps::inspect::Detector;
use state_machine::jobs::{self, Job, JobId, Jobs};
use tokio::{sync::Semaphore, time::Instant};
use tokio_util::sync::CancellationToken;

use crate::{
    captions::{AudioFeed, CaptionScreen, Captioner},
    input::{
        feed::Feed,
        reconnects::Reconnects,
        source::{End, Reader, Source},
    },
    inspection::{Feeder, Inspection},
    recording::{Purpose, Recorder},
    review::Reviewing,
    service::journal::Journal,
    snapshots::Snapshotter,
    task::{
        job::{EndRequest, LiveJob, Progress, Spec},
        node::Node,
        notes::{Note, Notes},
    },
    watermark::Watermarker,
};

/// The tasks that one node runs.
const RUNNING_MAX: usize = 64;
/// The reviews of `[media.stream_review]` that it runs beside them.
const CONFIGURED_MAX: usize = 256;
/// Its inspections, watermarks and captions, each of which decodes a stream.
const DECODERS_MAX: usize = 16;
/// After a takeover the stream's publisher may need this long to reach another node.
const TAKEOVER_PATIENCE: Duration = Duration::from_secs(30);
/// How often an attempt looks for a request to end.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// The time that a worker gets for what waits when the stream ends.
const DECODE_REST_WITHIN: Duration = Duration::from_secs(120);

pub(crate) struct LiveWorker {
    node: Arc<Node>,
    running: Semaphore,
    configured: Semaphore,
    decoders: Semaphore,
}

impl LiveWorker {
    pub(crate) fn new(node: Arc<Node>) -> Self {
        let (running, decoders) = (Semaphore::new(RUNNING_MAX), Semaphore::new(DECODERS_MAX));
        Self { node, running, configured: Semaphore::new(CONFIGURED_MAX), decoders }
    }

    /// Callers' tasks cannot crowd out the operator's reviews.
    const fn slots_for(&self, spec: &Spec) -> &Semaphore {
        if spec.is_configured { &self.configured } else { &self.running }
    }

    fn is_to_end(&self, id: &str) -> bool {
        self.node.context.log.state().jobs.get(&JobId::of::<EndRequest>(id)).is_some()
    }

    /// Reads the stream while the journal keeps up with it.
    async fn work(&self, journal: &mut Journal<'_>, was_reading: bool) -> Result<(), Fault> {
        let (Journal { attempt, spec, .. }, (notes, noted)) = (&*journal, Notes::new());
        let (attempt, spec, has_begun) = (*attempt, *spec, journal.progress.began.is_some());
        let snapshots = journal.progress.snapshots_taken();
        let stop = attempt.cancel.child_token();
        let run = Run { node: &self.node, attempt, spec, notes, stop: stop.clone(), was_reading };
        let watching = async {
            while !self.is_to_end(&attempt.name) {
                tokio::time::sleep(LOOK_EVERY).await;
            }
            stop.cancel();
            std::future::pending().await
        };
        let working =
            async { tokio::join!(run.run(has_begun, snapshots), Box::pin(journal.keep(noted))).0 };
        tokio::select! {
            biased;
            never = watching => never,
            ended = working => ended,
        }
    }
}

impl Worker for LiveWorker {
    type Kind = LiveJob;

    fn can_run(&self, id: &str, spec: &String) -> bool {
        let suits = |spec: Spec| {
            self.slots_for(&spec).available_permits() > 0
                && self.decoders.available_permits() >= spec.decoders().into()
                && self.node.require_tools(&spec).is_ok()
        };
        self.is_to_end(id) || serde_json::from_str(spec).is_ok_and(suits)
    }

    /// A task that is being ended must run to do so.
    fn works_for(&self, job: &Job) -> Option<String> {
        Spec::of(job).filter(|_| !self.is_to_end(&job.id.name)).map(|spec| spec.scope.library)
    }

    async fn run(&self, attempt: Attempt<LiveJob>) -> AttemptEnd<LiveJob> {
        let Ok(spec) = serde_json::from_str::<Spec>(&attempt.spec) else {
            return AttemptEnd::GiveUp("the task cannot be read".into());
        };
        let progress = Progress::read(attempt.checkpoint.as_deref());
        let was_reading = progress.is_reading;
        let progress = Progress { is_reading: false, ..progress };
        let mut journal = Journal {
            node: &self.node,
            attempt: &attempt,
            spec: &spec,
            progress,
            saved_at: 0.0,
            blocked: BTreeSet::new(),
        };
        let mut ended = Ok(());
        if journal.progress.finished_at.is_none() && !self.is_to_end(&attempt.name) {
            let (Ok(_running), Ok(_decoders)) = (
                self.slots_for(&spec).try_acquire(),
                self.decoders.try_acquire_many(spec.decoders().into()),
            ) else {
                return AttemptEnd::Release;
            };
            ended = Box::pin(self.work(&mut journal, was_reading)).await;
        }
        if attempt.cancel.is_cancelled() || !Box::pin(journal.finish(ended.err())).await {
            return AttemptEnd::Release;
        }
        if self.is_to_end(&attempt.name) {
            let forget = jobs::remove::<EndRequest>(&attempt.name);
            let _expires_anyway = attempt.log.submit::<Jobs>(&forget).await;
        }
        AttemptEnd::Done(())
    }
}

/// The part of an attempt that reads the stream.
struct Run<'a> {
    node: &'a Arc<Node>,
    attempt: &'a Attempt<LiveJob>,
    spec: &'a Spec,
    notes: Notes,
    /// Fires when the task is to end, or the attempt is cancelled.
    stop: CancellationToken,
    /// Whether the attempt before this one ended while it read the source.
    was_reading: bool,
}

/// What a run makes of the stream, across its connections.
struct Outputs<'a> {
    snapshots: Option<Snapshotter<'a>>,
    watermark: Option<Watermarker<'a>>,
    captions: Option<Captioner<'a>>,
    review: Option<Reviewing<'a>>,
}

impl Run<'_> {
    /// `has_begun`: an earlier attempt has read the stream, and has taken so many `snapshots`.
    async fn run(self, has_begun: bool, snapshots: u64) -> Result<(), Fault> {
        let (source, cancel) = (self.source()?, &self.attempt.cancel);
        let screen = self.spec.burnt_in_language().map(|_| CaptionScreen::default());
        let outputs = Outputs {
            snapshots: Snapshotter::new(self.node, self.spec, snapshots, &self.notes, cancel)
                .await?,
            watermark: Watermarker::new(self.node, self.spec, screen.as_ref(), cancel).await?,
            captions: Captioner::new(self.node, self.spec, &self.notes, screen.as_ref(), cancel),
            review: Reviewing::new(self.node, self.spec, &self.notes, &self.stop),
        };
        let mut recorders = Vec::new();
        for purpose in [Purpose::Files, Purpose::Pieces] {
            let (epoch, notes) = (self.attempt.epoch, self.notes.clone());
            let recorder = Recorder::start(self.node, self.spec, purpose, epoch, !has_begun, notes);
            recorders.extend(recorder.await?);
        }
        let reading = Box::pin(async {
            let followed = self.follow(&source, &outputs, &mut recorders, has_begun).await;
            let finished = join_all(recorders.into_iter().map(Recorder::finish)).await;
            finished.into_iter().fold(followed, Result::and)
        });
        match &outputs.captions {
            Some(captioner) => captioner.write_during(reading).await,
            None => reading.await,
        }
    }

    fn source(&self) -> Result<Source, Fault> {
        let locked = || {
            let cause = "the task was sealed with a secret that this node does not have";
            Fault::new(FaultKind::SourceRefused, cause)
        };
        Ok(match self.spec.secrets(&self.node.context).ok_or_else(locked)?.url {
            Some(text) => {
                let url =
                    text.parse().map_err(|cause| Fault::new(FaultKind::SourceRefused, cause))?;
                Source::Url {
                    url,
                    text,
                    dialer: Dialer::default(),
                    progress: PullProgress::default(),
                }
            }
            None => Source::Stream(self.spec.task.stream.as_str().into()),
        })
    }

    /// Reads the stream, and again whenever it comes back in time.
    async fn follow(
        &self,
        source: &Source,
        outputs: &Outputs<'_>,
        recorders: &mut [Recorder],
        mut has_begun: bool,
    ) -> Result<(), Fault> {
        let resume_within = self.spec.resume_within.duration();
        let waited = Duration::try_from_secs_f64(self.now()).unwrap_or_default();
        let mut patience = match has_begun {
            true => resume_within.max(TAKEOVER_PATIENCE),
            false => self.spec.start_within.duration().saturating_sub(waited),
        };
        let mut reconnects = Reconnects::default();
        // Only the lost node knew whether the source at a URL had more.
        let mut is_cut_short = self.was_reading && matches!(source, Source::Url { .. });
        let mut starts_over = has_begun && matches!(source, Source::Url { .. });
        loop {
            let reader = match self.stop.run_until_cancelled(source.open(self.node, patience)).await
            {
                None => return Ok(()),
                Some(Ok(reader)) => reader,
                Some(Err(_)) if has_begun && !is_cut_short && !source.has_unread() => break,
                Some(Err(fault)) if has_begun => return Err(fault),
                Some(Err(fault)) => {
                    self.report(|detector| {
                        detector.handle_open_failure(self.now(), &fault.message);
                    });
                    return Err(fault);
                }
            };
            is_cut_short = false;
            if std::mem::take(&mut starts_over) {
                self.notes.offer(Note::StartedOver);
            }
            self.notes.offer(Note::Reading(true));
            let opened_at = Instant::now();
            let Some(end) = Box::pin(self.read(reader, outputs, recorders)).await? else {
                return Ok(());
            };
            (has_begun, patience) = (true, resume_within);
            if matches!(source, Source::Url { .. }) {
                if patience.is_zero() && matches!(end, End::Over) {
                    break;
                }
                reconnects.handle_end(end, opened_at.elapsed())?;
            }
            if !patience.is_zero() {
                self.notes.offer(Note::Reading(false));
            }
            // A source that ends at once is not asked again at once.
            tokio::time::sleep(LOOK_EVERY).await;
        }
        self.report(|detector| detector.handle_stream_end(self.now()));
        Ok(())
    }

    /// Reads one connection to its end. `None`: it was stopped.
    async fn read(
        &self,
        reader: Reader,
        outputs: &Outputs<'_>,
        recorders: &mut [Recorder],
    ) -> Result<Option<End>, Fault> {
        let workspace = self.node.sandbox.workspace(self.attempt.cancel.clone())?;
        let detector = self.spec.inspect.as_ref().map(detector).transpose()?;
        let inspection = detector.map(|detector| Inspection::new(detector, &self.notes));
        let (mut feeder, decoding) = inspection.as_ref().map(|it| it.start(&workspace)).unzip();
        let (mut key_frames, taking) = outputs.snapshots.as_ref().map(Snapshotter::start).unzip();
        let (mut unmarked, marking) = outputs.watermark.as_ref().map(Watermarker::start).unzip();
        let (mut audio, cutting) = outputs.captions.as_ref().map(Captioner::start).unzip();
        let (mut to_review, reviewing) = outputs.review.as_ref().map(Reviewing::start).unzip();
        let mut workers = std::pin::pin!(async {
            tokio::try_join!(
                or_done(decoding),
                or_done(taking),
                or_done(marking),
                or_done(cutting),
                or_done(reviewing)
            )
            .map(drop)
        });
        let has_workers = self.spec.needs_ffmpeg();
        let feed = |unit: Unit, behind: Duration| {
            let behind_ms = behind.as_millis().try_into().unwrap_or(0);
            let at = || Timestamp(self.node.context.now().0.saturating_sub(behind_ms));
            key_frames.iter_mut().chain(&mut to_review).for_each(|frames| frames.push(&unit, at));
            unmarked.iter_mut().for_each(|feed| feed.push(unit.clone()));
            audio.iter_mut().for_each(|feed| feed.push(&unit, || self.spec.seconds_at(at())));
            if let Some(feeder) = &mut feeder {
                feeder.push(unit, || self.spec.seconds_at(at()));
            }
        };
        let keeping_time = async {
            match &inspection {
                Some(inspection) => inspection.keep_time().await,
                None => std::future::pending().await,
            }
        };
        let end = tokio::select! {
            biased;
            failed = &mut workers, if has_workers => return failed.map(|()| None),
            end = self.pass_on(reader, recorders, feed) => end,
            never = keeping_time => match never {},
        };
        drop((key_frames, to_review));
        feeder.into_iter().for_each(Feeder::finish);
        unmarked.into_iter().for_each(Feed::finish);
        audio.into_iter().for_each(AudioFeed::finish);
        let _rest_is_lost = tokio::time::timeout(DECODE_REST_WITHIN, workers).await;
        inspection.iter().for_each(|inspection| inspection.with(Detector::finish));
        Ok(end)
    }

    async fn pass_on(
        &self,
        mut reader: Reader,
        recorders: &mut [Recorder],
        mut feed: impl FnMut(Unit, Duration),
    ) -> Option<End> {
        let end = loop {
            let unit = match self.stop.run_until_cancelled(reader.next()).await {
                Some(Ok(unit)) => unit,
                ended => break ended.and_then(Result::err),
            };
            for recorder in &mut *recorders {
                recorder.push(unit.clone()).await;
            }
            feed(unit, reader.behind());
            tokio::task::consume_budget().await;
        };
        recorders.iter_mut().for_each(Recorder::interrupt);
        end
    }

    /// Reports a fact about the stream as a whole, if the task inspects it.
    fn report(&self, fact: impl FnOnce(&mut Detector)) {
        if let Some(Ok(detector)) = self.spec.inspect.as_ref().map(detector) {
            Inspection::new(detector, &self.notes).with(fact);
        }
    }

    /// The task's time.
    fn now(&self) -> f64 {
        self.spec.seconds_at(self.node.context.now())
    }
}

/// The work is boxed: an unoptimised build has several copies of a future in each caller's frame,
/// and those of all workers overflow the stack.
fn or_done(
    work: Option<impl Future<Output = Result<(), Fault>>>,
) -> impl Future<Output = Result<(), Fault>> {
    let work = work.map(Box::pin);
    async move {
        match work {
            Some(work) => work.await,
            None => Ok(()),
        }
    }
}

fn detector(inspect: &Inspect) -> Result<Detector, Fault> {
    Detector::new(inspect).map_err(|error| Fault::new(FaultKind::InvalidParameter, error))
}
