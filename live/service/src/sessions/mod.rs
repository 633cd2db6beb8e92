//! Reports this node's publishers to the log, which makes sessions and webhooks of them.
//!
//! Events wait in the registry's queue while a report is in flight, and go together in the next. So
//! publishing never waits for the log, and a thousand encoders that reconnect at once cost a few
//! entries.
//!
//! Codemap: `encoders` the encoder behind a failover's input, on any node.

mod encoders;
#[cfg(test)]
mod tests;

use std::time::Duration;

use cluster_log::{LogClient, Subscription, Update};
use cluster_mesh::Mesh;
use futures_util::future::join_all;
use live_core::{failover, gop_cache::SILENT_FOR_MAX};
use live_origin::{
    StreamRegistry,
    registry::{Eviction, PublisherChange, PublisherEvent, PublisherEvents, PublisherStatus},
};
use platform_runtime::spawn;
use proto::id::StreamName;
use state_streams::stream_sessions::{
    Change, ChangeKind, EndReason, Feed, REPORT_EVERY, ReportId, StreamSessionCommand,
    StreamSessions, Vacancy, Video,
};
use tokio::time::{Instant, MissedTickBehavior, interval, sleep, timeout};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

use self::encoders::Encoders;
use crate::{
    mint,
    viewers::{self, DepartureReporter},
};

/// Most changes of one report, which is then at most 400 KB.
const CHANGES_MAX: usize = 256;
/// Between two reports, however fast encoders come and go.
const REPORT_GAP_MIN: Duration = Duration::from_millis(50);
/// Back-off after the log has refused a report.
const RETRY_AFTER: Duration = Duration::from_millis(250);
/// How long a stopping node waits for the log.
const STOP_WITHIN: Duration = Duration::from_secs(1);
/// Interval for looking for silent publishers, and for peaks of viewers.
const CHECK_EVERY: Duration = Duration::from_millis(500);

/// This node's reports of its publishers and its viewers.
pub(crate) struct StreamReports {
    tasks: TaskTracker,
    stop: CancellationToken,
}

impl StreamReports {
    /// Starts the reports of sessions and viewers.
    pub(crate) fn start(log: &LogClient, mesh: &Mesh, registry: &StreamRegistry) -> Self {
        let tasks = TaskTracker::new();
        let stop = CancellationToken::new();
        let encoders = Encoders::start(mesh, registry);

        tasks.spawn(spawn::boxed(run(log.clone(), registry.clone(), encoders, stop.clone())));
        tasks.spawn(spawn::boxed(viewers::count(
            log.clone(),
            mesh.clone(),
            registry.clone(),
            stop.clone(),
        )));
        tasks.close();
        Self { tasks, stop }
    }

    /// Also reports the viewers who leave.
    pub(crate) fn with_departures(self, departures: DepartureReporter) -> Self {
        self.tasks.spawn(spawn::boxed(departures.run(self.stop.clone())));
        self
    }

    /// Reports what is left, and waits a moment for the log.
    pub(crate) async fn stop(&self) {
        self.stop.cancel();
        if timeout(STOP_WITHIN, self.tasks.wait()).await.is_err() {
            // No finding: the node is stopping.
            tracing::warn!("the last events and viewers of streams did not reach the log");
        }
    }
}

async fn run(
    log: LogClient,
    registry: StreamRegistry,
    encoders: Encoders,
    stop: CancellationToken,
) {
    let Some(events) = registry.subscribe_publishers() else { return };

    let watching = stop.run_until_cancelled(watch_publishers(&registry, log.subscribe()));
    let id = mint::first_report_id(log.node());
    let reporter = SessionReporter { log, registry: registry.clone(), encoders, events, id };
    tokio::join!(watching, reporter.run(&stop));
}

/// Causes the events that no publisher causes by itself. Never ends.
async fn watch_publishers(registry: &StreamRegistry, mut updates: Subscription<StreamSessions>) {
    let mut checks = interval(CHECK_EVERY);
    checks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let mut changes = registry.changes();
    let mut is_idle = false;
    loop {
        tokio::select! {
            _ = checks.tick(), if !is_idle => {
                // First, so that a publisher that comes meanwhile is not missed.
                changes.mark_unchanged();
                registry.check_publishers();
                is_idle = registry.published().is_empty();
            }
            Ok(()) = changes.changed(), if is_idle => {
                is_idle = false;
                checks.reset();
            }
            update = updates.next() => match update {
                Update::Events { events, .. } => {
                    for Vacancy(stream) in events {
                        registry.repeat_publisher(&stream);
                    }
                }
                Update::Gap => registry.repeat_publishers(),
            },
        }
    }
}

struct SessionReporter {
    log: LogClient,
    registry: StreamRegistry,
    encoders: Encoders,
    events: PublisherEvents,
    /// Of the next report.
    id: ReportId,
}

impl SessionReporter {
    async fn run(mut self, stop: &CancellationToken) {
        // The first report says that the publishers of this node's last run are gone.
        if stop.run_until_cancelled(self.report(Vec::new())).await.is_none() {
            return;
        }

        while !stop.is_cancelled() || !self.events.is_empty() {
            let events = tokio::select! {
                biased;
                events = self.events.next_batch(CHANGES_MAX) => events,
                () = stop.cancelled() => break,
                () = sleep(REPORT_EVERY) => Vec::new(),
            };
            if self.events.take_overflow() {
                self.start_over().await;
            } else if !events.is_empty() || self.has_publishers() {
                self.report(events).await;
            }
            let _ = timeout(REPORT_GAP_MIN, stop.cancelled()).await;
        }

        // A single node has no leader that would notice its stop.
        if self.has_publishers() {
            let _ = self
                .log
                .submit::<StreamSessions>(&StreamSessionCommand::LoseNode(self.id.node))
                .await;
        }
    }

    fn has_publishers(&self) -> bool {
        !self.registry.published().is_empty()
    }

    /// After a loss of events: interrupts this node's sessions, and resumes those that are live.
    async fn start_over(&mut self) {
        while !self.events.is_empty() {
            self.events.next_batch(CHANGES_MAX).await;
        }
        self.id = mint::first_report_id(self.id.node);
        self.registry.repeat_publishers();
        self.report(Vec::new()).await;
    }

    /// Ends when the log has applied the events.
    async fn report(&mut self, events: Vec<PublisherEvent>) {
        let changes = join_all(events.into_iter().map(|event| self.change_of(event))).await;

        loop {
            // The ages grow with each attempt.
            let aged = |(at, change): &(Instant, Change)| {
                let waited_ms = u64::try_from(at.elapsed().as_millis()).unwrap_or(0);
                Change { age_ms: change.age_ms + waited_ms, ..change.clone() }
            };
            let report = StreamSessionCommand::Report {
                id: self.id,
                changes: changes.iter().map(aged).collect(),
            };
            if self.log.submit::<StreamSessions>(&report).await.is_ok() {
                break;
            }
            sleep(RETRY_AFTER).await;
        }
        self.id.sequence += 1;
    }

    /// The change as it was at the time of its event, with that time.
    async fn change_of(&self, event: PublisherEvent) -> (Instant, Change) {
        let PublisherEvent { stream, at, peak_viewers, change } = event;
        let age = if change == PublisherChange::Silent { SILENT_FOR_MAX } else { Duration::ZERO };
        let kind = match change {
            PublisherChange::Live(status) => ChangeKind::live(self.feed_of(&stream, status).await),
            PublisherChange::Silent => ChangeKind::Silent,
            PublisherChange::Lost => ChangeKind::Lost(EndReason::Timeout),
            PublisherChange::Stopped => ChangeKind::Ended(EndReason::Stopped),
            PublisherChange::SlateOver => ChangeKind::Ended(EndReason::Timeout),
            PublisherChange::Evicted(eviction) => after_eviction(eviction),
        };
        (at, Change { stream, age_ms: age.as_secs() * 1_000, peak_viewers, kind })
    }

    async fn feed_of(&self, stream: &StreamName, status: PublisherStatus) -> Feed {
        let source = match status.on_air {
            Some(failover::Source::Input(input)) => {
                self.encoders.source_of(&input.of_stream(stream.as_str())).await
            }
            Some(failover::Source::Slate) | None => status.source.map(encoders::to_stored),
        };
        let video = status.video.map(|(codec, width, height)| Video {
            codec: codec.name().into(),
            width,
            height,
        });

        Feed {
            source,
            input: status.on_air.map(|on_air| on_air.name().into()),
            video,
            audio: status.audio.map(|codec| codec.name().into()),
        }
    }
}

const fn after_eviction(eviction: Eviction) -> ChangeKind {
    match eviction {
        // Viewers wait for the next publisher.
        Eviction::Replaced => ChangeKind::Lost(EndReason::Timeout),
        Eviction::NodeLeaving => ChangeKind::Lost(EndReason::NodeLost),
        Eviction::Disconnected | Eviction::Suspended => ChangeKind::Ended(EndReason::Disconnected),
        Eviction::Banned => ChangeKind::Ended(EndReason::Banned),
        Eviction::LifetimeOver => ChangeKind::Ended(EndReason::LifetimeOver),
        Eviction::KeyRemoved => ChangeKind::Ended(EndReason::KeyRemoved),
    }
}
