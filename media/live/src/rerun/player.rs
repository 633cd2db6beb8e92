//! Runs the job of a rerun: publishes what its reader brings, in real time.

use std::{future::pending, mem, time::Duration};

use cluster_log::{
    LogClient,
    jobs::{Attempt, AttemptEnd, Worker},
};
use live_core::{
    failover::Input,
    media::{Frame, Time, Unit},
};
use live_origin::{
    StreamRegistry,
    registry::{Eviction, Publisher, PublisherSource, StreamError},
};
use media_library::Library;
use proto::{id::StreamName, time::LogTime};
use state_machine::jobs::{Job, JobId};
use state_streams::stream_sessions;
use tokio::{
    sync::{Semaphore, mpsc, watch},
    time::{Instant, sleep, sleep_until, timeout},
};

use super::{
    job::{FileIndex, RerunJob, RerunReport, RerunSpec},
    reader::{RerunPiece, RerunReader, fault_of, files_of},
};

/// Reruns that one node plays at once. Each holds the index of a file, of up to 32 MiB.
const PLAYING_MAX: usize = 64;
/// Pieces that are read ahead: about four seconds.
const AHEAD_MAX: usize = 8;
/// How long the last frame of a file is shown.
const LAST_FRAME_US: u64 = 40_000;
/// Between two reports, however short the files are.
const REPORT_GAP_MIN: Duration = Duration::from_secs(1);
/// Between two checks whether the asset on air may still be shown.
const CHECK_EVERY: Duration = Duration::from_secs(2);
/// The pause behind an asset that was cut off. It covers frames that are decoded before their time.
const CUT_GAP: Duration = Duration::from_millis(250);

/// Plays this node's reruns.
pub(super) struct RerunPlayer {
    log: LogClient,
    registry: StreamRegistry,
    library: Library,
    slots: Semaphore,
}

/// When the frames of one file are due.
#[derive(Clone, Copy)]
struct FileClock {
    /// When the first frame was due, and its `dts`.
    started_at: Instant,
    first: Time,
    /// The latest `dts` and `pts`.
    decoded: Time,
    shown: Time,
}

impl RerunPlayer {
    pub(super) fn new(log: &LogClient, registry: StreamRegistry, library: Library) -> Self {
        Self { log: log.clone(), registry, library, slots: Semaphore::new(PLAYING_MAX) }
    }

    async fn acquire(&self, stream: &str) -> Result<Publisher, StreamError> {
        self.registry.check_source(&StreamName::from(stream))?;
        let publisher = self.registry.acquire(&Input::Rerun.of_stream(stream)).await?;
        Ok(publisher.with_source(PublisherSource::RERUN))
    }

    /// Whether a stream is on air without audio.
    fn is_mute(&self, stream: &str) -> bool {
        let mut show = None;
        let _ = self.log.view(&mut |rows| show = stream_sessions::session(rows, stream));
        show.is_some_and(|show| show.end_reason().is_none() && show.feed.audio.is_none())
    }

    /// Plays from where the last attempt would be by now, to the end.
    async fn play(
        &self,
        attempt: &Attempt<RerunJob>,
        spec: &RerunSpec,
        publisher: &Publisher,
    ) -> AttemptEnd<RerunJob> {
        let needs_audio = !self.is_mute(&attempt.name);
        publisher.until_read().await;
        let earlier = attempt.checkpoint.as_ref();
        let mut first = earlier.map_or_else(FileIndex::default, |report| report.file);
        let mut from_ms = earlier.map_or(0, |it| self.log.now().0.saturating_sub(it.began_at.0));
        let skipped = earlier.and_then(|report| report.skipped.clone());

        let (reports, unsaved) = watch::channel(None);
        let playing = async {
            loop {
                let (pieces, ahead) = mpsc::channel(AHEAD_MAX);
                let reader = RerunReader { library: &self.library, spec, needs_audio, pieces };
                let from = Time::from_ms(mem::take(&mut from_ms));
                let reading = async move {
                    reader.read(first, from).await.map_err(|fault| AttemptEnd::Retry(fault.message))
                };
                let publishing =
                    self.publish(attempt.epoch, publisher, ahead, &reports, skipped.clone());
                // What was read ahead is dropped. The next reader is refused the asset too, and so
                // reports and skips it.
                first = tokio::select! {
                    played = async { tokio::try_join!(reading, publishing) } => break played,
                    file = self.until_withdrawn(spec, reports.subscribe()) => file,
                };
                sleep(CUT_GAP).await;
                publisher.splice(CUT_GAP, false);
            }
        };
        let played = tokio::select! {
            played = playing => played,
            () = save(attempt, unsaved) => return AttemptEnd::Release,
        };
        match played {
            Ok(((), None)) => AttemptEnd::Done(()),
            Ok(((), Some(skipped))) => AttemptEnd::GiveUp(skipped),
            Err(end) => end,
        }
    }

    /// Ends with the file on air once its asset is deleted or withheld. It goes by the clock,
    /// because few frames may last for minutes. A cluster without a leader cannot say, and its
    /// shows go on.
    async fn until_withdrawn(
        &self,
        spec: &RerunSpec,
        mut reports: watch::Receiver<Option<RerunReport>>,
    ) -> FileIndex {
        // The sender outlasts this.
        let _first_frame = reports.changed().await;
        loop {
            let on_air = reports.borrow_and_update().as_ref().map(|report| report.file);
            if let Some(file) = on_air
                && let Some(id) = spec.settings.assets.get(file.asset)
                && let Err(refusal) = files_of(&self.library, &spec.scope, id).await
                && !fault_of(refusal).kind.is_transient()
            {
                return file;
            }
            let _next_file = timeout(CHECK_EVERY, reports.changed()).await;
        }
    }

    /// Publishes each frame when it is due. Returns why an asset was skipped, if one was.
    async fn publish(
        &self,
        epoch: u64,
        publisher: &Publisher,
        mut pieces: mpsc::Receiver<RerunPiece>,
        reports: &watch::Sender<Option<RerunReport>>,
        mut skipped: Option<String>,
    ) -> Result<Option<String>, AttemptEnd<RerunJob>> {
        let mut file = FileIndex::default();
        let mut clock: Option<FileClock> = None;
        while let Some(piece) = pieces.recv().await {
            let units = match piece {
                RerunPiece::Units(units) => units,
                RerunPiece::Skipped(reason) => {
                    publisher.set_fault(Some(reason.clone()));
                    skipped = Some(reason);
                    continue;
                }
                RerunPiece::File(next) => {
                    file = next;
                    if let Some(clock) = clock.take() {
                        sleep_until(clock.due(clock.end())).await;
                        let gap = Duration::from_micros(clock.end().since(clock.decoded));
                        publisher.splice(gap, false);
                    }
                    continue;
                }
            };

            for unit in units {
                if let Unit::Frame(frame) = &unit {
                    let clock = clock.get_or_insert_with(|| {
                        let began_at = LogTime(self.log.now().0.saturating_sub(frame.dts.as_ms()));
                        let skipped = skipped.clone();
                        reports.send_replace(Some(RerunReport { epoch, file, began_at, skipped }));
                        FileClock::starting_with(frame)
                    });
                    sleep_until(clock.add(frame)).await;
                }
                if !publisher.push(unit) {
                    return Err(after_eviction(publisher.eviction()));
                }
            }
        }
        Ok(skipped)
    }
}

impl Worker for RerunPlayer {
    type Kind = RerunJob;

    fn can_run(&self, _: &str, spec: &String) -> bool {
        self.slots.available_permits() > 0
            && RerunSpec::parse(spec).is_some_and(|spec| spec.is_due(self.log.now()))
    }

    fn works_for(&self, job: &Job) -> Option<String> {
        Some(job.id.name.clone())
    }

    async fn run(&self, attempt: Attempt<RerunJob>) -> AttemptEnd<RerunJob> {
        let (Some(spec), Ok(_slot)) = (RerunSpec::parse(&attempt.spec), self.slots.try_acquire())
        else {
            return AttemptEnd::Release;
        };
        let publisher = match self.acquire(&attempt.name).await {
            Ok(publisher) => publisher,
            Err(refusal) => return AttemptEnd::Retry(refusal.to_string()),
        };

        let end = attempt.cancel.run_until_cancelled(self.play(&attempt, &spec, &publisher)).await;
        let end = end.unwrap_or(AttemptEnd::Release);
        let is_deleted = self.log.state().jobs.get(&JobId::of::<RerunJob>(&attempt.name)).is_none();
        // Otherwise viewers wait for the next attempt, on any node.
        if is_deleted || matches!(end, AttemptEnd::Done(()) | AttemptEnd::GiveUp(_)) {
            publisher.end();
        }
        end
    }
}

impl FileClock {
    fn starting_with(frame: &Frame) -> Self {
        Self { started_at: Instant::now(), first: frame.dts, decoded: frame.dts, shown: frame.pts }
    }

    /// Takes note of a frame, and returns when it is due.
    fn add(&mut self, frame: &Frame) -> Instant {
        self.decoded = self.decoded.max(frame.dts);
        self.shown = self.shown.max(frame.pts);
        self.due(frame.dts)
    }

    /// When the next file may begin. With B-frames, this one is shown after its last is decoded.
    const fn end(&self) -> Time {
        Time(self.shown.0.saturating_add(LAST_FRAME_US))
    }

    fn due(&self, time: Time) -> Instant {
        self.started_at + Duration::from_micros(time.since(self.first))
    }
}

/// A back end that disconnects a stream's publishers ends its rerun too.
fn after_eviction(eviction: Eviction) -> AttemptEnd<RerunJob> {
    match eviction {
        Eviction::Replaced | Eviction::NodeLeaving | Eviction::Suspended => {
            AttemptEnd::Retry(eviction.to_string())
        }
        Eviction::Disconnected
        | Eviction::Banned
        | Eviction::LifetimeOver
        | Eviction::KeyRemoved => AttemptEnd::GiveUp(eviction.to_string()),
    }
}

/// Saves the reports beside the media, which does not wait for the log. Never ends.
async fn save(attempt: &Attempt<RerunJob>, mut reports: watch::Receiver<Option<RerunReport>>) {
    while reports.changed().await.is_ok() {
        let report = reports.borrow_and_update().clone();
        if let Some(report) = report {
            // Without its lease the attempt is cancelled.
            let _ = attempt.save(&report).await;
        }
        sleep(REPORT_GAP_MIN).await;
    }
    pending::<()>().await;
}
