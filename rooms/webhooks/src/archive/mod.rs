//! The archive: a receiver that is a bucket or folder, and gets its events as JSON Lines.
//!
//! An entry leaves the outbox only after its object is written. While writing fails, the job's
//! checkpoint says why, for the cluster's status, and the job is offered to the other nodes.
//!
//! Codemap: `config`; `objects` their names and content.

mod config;
mod objects;

use std::{pin::Pin, sync::OnceLock, time::Duration};

use cluster_log::{LogClient, jobs::Attempt};
use state_machine::outbox::{self, Ack, Delivery, Entry, Outbox, OutboxCommand, ReceiverId};
use tokio::time::{sleep, timeout};
use tokio_util::sync::CancellationToken;

pub use self::config::ArchiveConfig;
use self::objects::{Object, objects};

/// The events of one object. When so many wait, they are written before the interval is over.
const EVENTS_MAX: usize = 4_096;
/// The acknowledgements of one command.
const ACKS_MAX: usize = 1_024;
/// How often the outbox is looked at.
const POLL: Duration = Duration::from_millis(500);
/// The same while the node stops.
const POLL_DRAINING: Duration = Duration::from_millis(20);
/// How long one object may take, with the retries of a bucket's client.
const WRITE_WITHIN: Duration = Duration::from_secs(60);

/// An object for the archive.
#[derive(Debug)]
pub struct ArchiveObject {
    /// The name of its bucket or folder.
    pub location: String,
    pub path: String,
    /// JSON Lines.
    pub content: Vec<u8>,
}

/// Writes an object whole, or says why not.
pub(crate) type Writer = Box<dyn Fn(ArchiveObject) -> Writing + Send + Sync>;
type Writing = Pin<Box<dyn Future<Output = Result<(), String>> + Send>>;

/// What this node writes an archive with, if it has one.
#[derive(Default)]
pub(crate) struct Archive {
    /// Buckets are opened later than webhooks start.
    writer: OnceLock<Writer>,
    /// The node stops: events are written without waiting for more.
    pub(crate) draining: CancellationToken,
}

impl Archive {
    pub(crate) fn write_with(&self, writer: Writer) {
        metrics::counter!("stoa_event_archive_events_total").increment(0);
        metrics::counter!("stoa_event_archive_failures_total").increment(0);
        metrics::gauge!("stoa_event_archive_waiting").set(0.0);
        self.writer.get_or_init(|| writer);
    }

    /// Writes a receiver's entries until that fails, and says why.
    pub(crate) async fn run(&self, attempt: &Attempt<Delivery>, config: &ArchiveConfig) -> String {
        let mut reported = attempt.checkpoint.clone().flatten();
        loop {
            let written = self.write_next(attempt, config).await;
            let failure = written.err().map(|cause| format!("events cannot be archived: {cause}"));
            if failure != reported && attempt.save(&failure).await.is_ok() {
                reported.clone_from(&failure);
            }

            if let Some(failure) = failure {
                metrics::counter!("stoa_event_archive_failures_total").increment(1);
                // Finding: eventsWaiting.
                tracing::warn!(failure, "the event archive fails; retrying");
                return failure;
            }
        }
    }

    /// Waits until entries are due, and writes them.
    async fn write_next(
        &self,
        attempt: &Attempt<Delivery>,
        config: &ArchiveConfig,
    ) -> Result<(), String> {
        let (log, receiver) = (&attempt.log, attempt.spec);
        let writer = loop {
            match self.writer.get() {
                Some(writer) if self.is_due(log, receiver, config).await => break writer,
                _ => sleep(if self.draining.is_cancelled() { POLL_DRAINING } else { POLL }).await,
            }
        };

        let entries = log.read(move |rows| outbox::oldest(rows, receiver, EVENTS_MAX)).await;
        let entries = entries.map_err(|error| error.to_string())?;
        for Object { path, lines, acks } in objects(&config.path, &entries) {
            let object = ArchiveObject { location: config.location.clone(), path, content: lines };
            let written = timeout(WRITE_WITHIN, writer(object)).await;
            written.map_err(|_| format!("{} does not answer", config.location))??;

            let count = acks.iter().filter(|ack| ack.is_accepted).count();
            metrics::counter!("stoa_event_archive_events_total").increment(count as u64);
            acknowledge(log, receiver, &acks).await?;
        }
        Ok(())
    }

    async fn is_due(&self, log: &LogClient, receiver: ReceiverId, config: &ArchiveConfig) -> bool {
        let look = log.read(move |rows| {
            (outbox::backlog(rows, receiver), outbox::oldest(rows, receiver, 1).pop())
        });
        let Ok((backlog, Some(Entry { webhook, .. }))) = look.await else { return false };

        // Events with much metadata must not fill the outbox while the interval passes.
        let is_full =
            backlog.entries >= EVENTS_MAX as u64 || backlog.bytes >= outbox::QUEUE_MAX.bytes / 8;
        // After a step of the clock, an event may seem to be of the future.
        let age_ms = log.now().0.abs_diff(webhook.created_at.0);
        is_full || age_ms >= config.interval_s * 1_000 || self.draining.is_cancelled()
    }
}

async fn acknowledge(log: &LogClient, receiver: ReceiverId, acks: &[Ack]) -> Result<(), String> {
    for acks in acks.chunks(ACKS_MAX) {
        let command = OutboxCommand::Acknowledge { receiver, acks: acks.to_vec() };
        log.submit_until_applied::<Outbox>(&command).await.map_err(|error| error.to_string())?;
    }
    Ok(())
}

/// Measures what waits in the cluster's outbox for this node's archive.
pub(crate) async fn measure(log: &LogClient, receiver: ReceiverId) {
    if let Ok(backlog) = log.read(move |rows| outbox::backlog(rows, receiver)).await {
        metrics::gauge!("stoa_event_archive_waiting").set(backlog.entries as f64);
    }
}
