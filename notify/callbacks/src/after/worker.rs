//! The delivery job of one subscription: reads its queues, sends their events, acknowledges them.

use std::{sync::Arc, time::Duration};

use platform_log::{
    LogClient, Update,
    jobs::{Attempt, AttemptEnd, Worker},
};
use platform_outbound::schedule::{Schedule, Turn, TurnEnd};
use proto::error::NodeError;
use state_machine::callbacks::{
    self, Ack, BATCH_EVENTS_MAX, Callbacks, Command, Delivery, Event, SubscriptionId,
};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};
use tokio_util::sync::CancellationToken;

use super::{
    Outcome,
    batch::{Batch, Reader},
    receivers::{Receivers, Refusal},
};

/// Most acknowledgements in one command: one for each turn.
const ACKS_MAX: usize = 64;
/// The pause between two commands, in which acknowledgements gather.
const ACK_PAUSE: Duration = Duration::from_millis(10);
/// Requests under way at a handover get this long, so that they need not be repeated.
const FINISH_WITHIN: Duration = Duration::from_secs(1);
/// Entries of one read, when the queues are looked up.
const SCAN_ENTRIES_MAX: usize = 4_096;
/// The failure of a queue that is logged as a warning, about half a minute after its first.
const WARN_AT_FAILURES: u32 = 10;

/// An acknowledgement, and who waits for it to be applied.
type PendingAck = (Ack, oneshot::Sender<()>);

impl Worker for Receivers {
    type Kind = Delivery;

    fn can_run(&self, name: &str, _: &SubscriptionId) -> bool {
        self.url(name).is_some()
    }

    async fn run(&self, attempt: Attempt<Delivery>) -> AttemptEnd<Delivery> {
        let Attempt { name, spec: id, cancel, log, .. } = attempt;
        let (acks, pending) = mpsc::channel(ACKS_MAX);
        let sender = Arc::new(Sender { receivers: self.clone(), name, id, acks });
        match tokio::join!(sender.run(cancel), acknowledge(&log, id, pending)).0 {
            Ok(()) => AttemptEnd::Release,
            Err(cause) => AttemptEnd::Retry(cause),
        }
    }
}

/// One lease of a subscription.
struct Sender {
    receivers: Receivers,
    name: String,
    id: SubscriptionId,
    acks: mpsc::Sender<PendingAck>,
}

impl Sender {
    fn log(&self) -> &LogClient {
        &self.receivers.client.log
    }

    /// Ends when it is cancelled, or the address leaves the configuration.
    async fn run(self: Arc<Self>, cancel: CancellationToken) -> Result<(), String> {
        let mut updates = self.log().subscribe::<Callbacks>();
        let mut reloads = self.receivers.addresses.subscribe();
        let (mut schedule, mut turns) = (Schedule::new(Instant::now()), JoinSet::new());
        let mut has_gap = true;
        while !cancel.is_cancelled() && self.receivers.url(&self.name).is_some() {
            if std::mem::take(&mut has_gap) {
                self.wake_all(&mut schedule).await.map_err(|error| error.message)?;
            }
            let is_active =
                self.log().state().callbacks.get(self.id).is_some_and(|own| !own.is_paused);
            while is_active && let Some(turn) = schedule.begin(Instant::now()) {
                let sender = Arc::clone(&self);
                turns.spawn(async move { (sender.take_turn(&turn).await, turn) });
            }
            let retry_at = schedule.retry_at().filter(|_| is_active);
            tokio::select! {
                update = updates.next() => match update {
                    Update::Events { events, .. } => self.on_events(&mut schedule, events),
                    Update::Gap => has_gap = true,
                },
                Some(ended) = turns.join_next() => {
                    let (end, turn) = ended.map_err(|error| error.to_string())?;
                    schedule.end(turn, end, Instant::now());
                }
                () = sleep_until(retry_at.unwrap_or_else(Instant::now)), if retry_at.is_some() => {}
                _ = reloads.changed() => {}
                () = cancel.cancelled() => {}
            }
        }
        let _ = timeout(FINISH_WITHIN, turns.join_all()).await;
        Ok(())
    }

    /// Wakes every queue that has entries.
    async fn wake_all(&self, schedule: &mut Schedule<String>) -> Result<(), NodeError> {
        let (id, mut next) = (self.id, Some(0));
        while let Some(from) = next {
            let page = self
                .log()
                .read(move |rows| callbacks::waiting(rows, id, from, SCAN_ENTRIES_MAX))
                .await?;
            next = page.get(SCAN_ENTRIES_MAX - 1).map(|last| last.number + 1);
            page.into_iter().for_each(|entry| schedule.wake(entry.queue));
        }
        Ok(())
    }

    fn on_events(&self, schedule: &mut Schedule<String>, events: Vec<Event>) {
        for event in events {
            match event {
                Event::Queued(id, queue) if id == self.id => schedule.wake(queue),
                Event::Dropped(id, count) if id == self.id => Outcome::Dropped.add(count as u64),
                Event::Queued(..) | Event::Dropped(..) | Event::SubscriptionsChanged => {}
            }
        }
    }

    /// Sends the first events of a queue. It ends when they have left the rows, so the next turn
    /// needs no cursor.
    async fn take_turn(&self, turn: &Turn<String>) -> TurnEnd {
        let Batch { request, ack, count } = match self.next_batch(turn).await {
            Ok(Some(batch)) => batch,
            Ok(None) => return TurnEnd::Empty,
            Err(_) => return TurnEnd::Failed,
        };
        let Some(url) = self.receivers.url(&self.name) else { return TurnEnd::Failed };
        if let (_, Err(refusal)) = self.receivers.send(&self.name, &url, request).await {
            Outcome::Failed.add(count);
            self.on_refusal(turn, refusal).await;
            return TurnEnd::Failed;
        }
        Outcome::Delivered.add(count);
        let (done, applied) = oneshot::channel();
        // A failure drops `done`.
        let _ = self.acks.send((ack, done)).await;
        applied.await.map_or(TurnEnd::Failed, |()| TurnEnd::Answered)
    }

    /// After two failures it has one event, so that those before a bad one get through.
    async fn next_batch(&self, turn: &Turn<String>) -> Result<Option<Batch>, NodeError> {
        let limit = if turn.failures < 2 { BATCH_EVENTS_MAX } else { 1 };
        let id = self.id;
        let now = self.log().log_time();
        let (wire, queue) = (self.receivers.wire.clone(), turn.queue.clone());
        self.log().read(move |rows| Reader { rows, now, wire: &wire, id }.batch(queue, limit)).await
    }

    async fn on_refusal(&self, turn: &Turn<String>, refusal: Refusal) {
        let address = &self.name;
        match refusal {
            Refusal::Gone => {
                tracing::warn!(
                    address,
                    "an after-callback answered 410; paused until it is resumed"
                );
                // If this fails, the next 410 repeats it.
                let _ = self.log().submit::<Callbacks>(&Command::SetPaused(self.id, true)).await;
            }
            Refusal::Failed(failure) if turn.failures == WARN_AT_FAILURES => {
                tracing::warn!(address, queue = turn.queue, %failure, "an after-callback keeps failing; retrying");
            }
            Refusal::Failed(_) => {}
        }
    }
}

/// Submits acknowledgements in batches, until every turn has ended.
async fn acknowledge(log: &LogClient, id: SubscriptionId, mut pending: mpsc::Receiver<PendingAck>) {
    let mut batch = Vec::new();
    while pending.recv_many(&mut batch, ACKS_MAX).await > 0 {
        let (acks, waiters): (Vec<_>, Vec<_>) = batch.drain(..).unzip();
        if log.submit_until_applied::<Callbacks>(&Command::Acknowledge(id, acks)).await.is_ok() {
            waiters.into_iter().for_each(|done| _ = done.send(()));
        }
        sleep(ACK_PAUSE).await;
    }
}
