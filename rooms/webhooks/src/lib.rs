//! Webhooks: the entries of [`state_machine::outbox`] as signed `POST`s that LiveKit's receivers
//! accept.
//!
//! One node at a time delivers to a receiver, under a job's lease: at least once, and in order for
//! each room.
//!
//! Codemap: `intake` registration, and this node's events on their way into an outbox; `worker` the
//! job of one receiver; `set_aside` events that it fails at; `endpoint` sending; `filter` which
//! events; `body` the JSON; `tencent` callbacks in that format; `egress` the receivers that an
//! egress names; `archive` a bucket or folder as a receiver; `counters`; `mint` ids.

mod archive;
mod body;
mod counters;
mod egress;
mod endpoint;
mod filter;
mod intake;
mod mint;
mod set_aside;
mod tencent;
#[cfg(test)]
mod tests;
mod worker;

use std::{sync::Arc, time::Duration};

use cluster_log::LogClient;
use platform_auth::Keys;
use platform_runtime::spawn;
use proto::{
    id::StreamName,
    recorded_file::RecordedFile,
    room::{Participant, Publication, Room},
};
pub use state_machine::outbox::WebhookKind;
use state_machine::{
    jobs::JobKind as _,
    outbox::{self, Delivery, Payload, ReceiverId, Subject},
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{sleep, timeout},
};
use tokio_util::{sync::CancellationToken, task::TaskTracker};

pub use self::{
    archive::{ArchiveConfig, ArchiveObject},
    counters::WebhookCounts,
    endpoint::{Config, Receivers, WebhookError},
    tencent::TencentReceiver,
};
use self::{
    counters::Counters,
    endpoint::Endpoints,
    intake::{Intake, Message},
};

/// Most of this node's own events that wait for the log.
const UNSUBMITTED_MAX: usize = 4_096;
/// How long a starting node waits for a leader to register a new receiver.
const REGISTER_WITHIN: Duration = Duration::from_secs(2);
/// How often a starting or draining node looks at the outbox.
const POLL: Duration = Duration::from_millis(20);

/// This node's part in webhook delivery. Cheap to clone.
#[derive(Clone)]
pub struct Webhooks {
    log: LogClient,
    endpoints: Arc<Endpoints>,
    counters: Arc<Counters>,
    intake: mpsc::Sender<Message>,
    stop: CancellationToken,
    task: TaskTracker,
}

impl Webhooks {
    /// Registers this node's receivers and delivers to them. A node without any starts it too, to
    /// report its events to those of other nodes. Must be called within a runtime.
    ///
    /// # Errors
    /// [`WebhookError`] when an address or the HTTP client is unusable.
    pub fn start(config: Config, keys: Keys, log: &LogClient) -> Result<Self, WebhookError> {
        let (endpoints, counters) = (Arc::new(Endpoints::new(config, keys)?), Arc::default());
        let (sender, messages) = mpsc::channel(UNSUBMITTED_MAX);
        let (stop, task) = (CancellationToken::new(), TaskTracker::new());
        task.spawn(spawn::boxed(
            Intake::new(log, &endpoints, &counters, messages).run(stop.clone()),
        ));
        task.close();
        Ok(Self { log: log.clone(), endpoints, counters, intake: sender, stop, task })
    }

    /// Gives it the means to write to the archive's location. Until then its events wait. `write`
    /// stores an object whole, or says why not.
    pub fn write_archive_with<F>(&self, write: impl Fn(ArchiveObject) -> F + Send + Sync + 'static)
    where
        F: Future<Output = Result<(), String>> + Send + 'static,
    {
        self.endpoints.archive.write_with(Box::new(move |object| Box::pin(write(object))));
    }

    /// Changes this node's receivers. Events that wait for one that stays are kept.
    pub fn set_receivers(&self, receivers: Receivers) {
        if *self.endpoints.receivers.get() != receivers {
            self.endpoints.receivers.set(receivers);
        }
    }

    /// Waits until the cluster stores events for this node's receivers. Without a leader it gives
    /// up after two seconds, and registration goes on in the background.
    pub async fn registered(&self) {
        let registered = async {
            while !self.endpoints.are_registered(&self.log) {
                sleep(POLL).await;
            }
        };
        let _ = timeout(REGISTER_WITHIN, registered).await;
    }

    /// Reports an event of a room that only this node sees. Never blocks.
    pub fn notify(
        &self,
        kind: WebhookKind,
        room: &Room,
        participant: Option<&Participant>,
        track: Option<&Publication>,
    ) {
        let subject = || Subject::room(room, participant, None, track);
        self.report(|| Payload::new(kind, room.name.clone(), subject()));
    }

    /// Reports an event of a recording. Never blocks.
    pub fn notify_recording(&self, kind: WebhookKind, file: &RecordedFile) {
        self.report(|| {
            let state = self.log.state();
            let egress = file.source.egress.as_ref().and_then(|id| state.egresses.egress(id));
            let mut payload = body::recording(kind, file, egress);
            if let Some(egress) = egress {
                payload.subject = Subject::egress(egress, state.room_sid_of_egress(egress));
            }
            payload
        });
    }

    /// Reports a stream's fault. Never blocks.
    pub fn notify_stream_fault(&self, stream: &StreamName, stage: &str, reason: &str) {
        self.report(|| body::stream_fault(stream, stage, reason));
    }

    /// Reports viewers who have left a stream, as a list. Never blocks.
    pub fn notify_viewers_left(&self, stream: &StreamName, viewers: &serde_json::Value) {
        self.report(|| body::viewers_left(stream, viewers));
    }

    /// How this node's deliveries went since the start.
    #[must_use]
    pub fn counts(&self) -> WebhookCounts {
        self.counters.read()
    }

    /// Delivers what this node owes, at most for `within`, and hands its receivers over to other
    /// nodes. What is only in its memory by then is dropped, and later events are ignored.
    pub async fn drain(&self, within: Duration) {
        self.endpoints.archive.draining.cancel();
        if timeout(within, self.until_delivered()).await.is_err() {
            // No finding: the node is stopping.
            tracing::warn!("webhooks were not all delivered before the node stopped");
        }
        self.stop.cancel();
        self.task.wait().await;
    }

    fn report(&self, payload: impl FnOnce() -> Payload) {
        let is_wanted = self.endpoints.ids().next().is_some()
            || self.log.state().jobs.of_kind(Delivery::KIND).next().is_some();
        if is_wanted && !self.stop.is_cancelled() {
            let webhook = Box::new(mint::webhook(self.log.now(), payload()));
            if self.intake.try_send(Message::Webhook(webhook)).is_err() {
                self.counters.add_dropped(1);
            }
        }
    }

    async fn until_delivered(&self) {
        for receiver in self.endpoints.ids() {
            while self.flush().await.is_some() && owes(&self.log, receiver).await {
                sleep(POLL).await;
            }
        }
        self.flush().await;
    }

    /// Waits until the outbox has taken all earlier events; `None` once stopped.
    async fn flush(&self) -> Option<()> {
        let (reply, flushed) = oneshot::channel();
        self.intake.send(Message::Flush(reply)).await.ok()?;
        flushed.await.ok()
    }
}

/// Whether a receiver has entries that this node can deliver and no other does.
async fn owes(log: &LogClient, receiver: ReceiverId) -> bool {
    let lease = log.state().jobs.get(&receiver.job()).and_then(|job| job.lease());
    log.has_leader()
        && lease.is_none_or(|lease| lease.node == log.node())
        && log.read(move |rows| outbox::backlog(rows, receiver).entries).await != Ok(0)
}
