//! The delivery job of one subscription: reads its queues, sends their events, acknowledges them.

use std::sync::Arc;

use cluster_log::{
    LogClient, Subscription, Update,
    jobs::{Attempt, AttemptEnd, Worker},
};
use platform_outbound::delivery::{self, Acks, Change, Turn, TurnEnd};
use platform_runtime::conditions::{Condition, MINUTE};
use proto::error::NodeError;
use state_chat::{
    callbacks,
    callbacks::{
        Ack, BATCH_EVENTS_MAX, CallbackCommand, CallbackQueueEvent, Callbacks, Delivery,
        SubscriptionId,
    },
};
use tokio::sync::watch;

use super::{
    Outcome,
    batch::{Batch, Reader},
    receivers::{Receivers, Refusal},
};
use crate::callbacks::config::AfterAddress;

/// Entries of one read, when the queues are looked up.
const SCAN_ENTRIES_MAX: usize = 4_096;
/// The failure of a queue that is logged as a warning, about half a minute after its first.
const WARN_AT_FAILURES: u32 = 10;

const FAILING: Condition = Condition::new(
    "callbackFailing",
    "Mend the back end. Its events are dropped when they get too old.",
    "/docs/chat/callbacks.html#if-it-does-not-work",
)
.after(MINUTE);

impl Worker for Receivers {
    type Kind = Delivery;

    fn can_run(&self, name: &str, _: &SubscriptionId) -> bool {
        self.url(name).is_some()
    }

    async fn run(&self, attempt: Attempt<Delivery>) -> AttemptEnd<Delivery> {
        let Attempt { name, spec: id, cancel, log, .. } = attempt;
        let changes = (log.subscribe(), self.addresses.subscribe());
        // A reload may have come between the claim and the subscription.
        if self.url(&name).is_none() {
            return AttemptEnd::Release;
        }

        let sender = Sender { receivers: self.clone(), name, id };
        let ended = delivery::deliver(sender, changes, &cancel).await;
        ended.map_or_else(AttemptEnd::Retry, |()| AttemptEnd::Release)
    }
}

/// One lease of a subscription.
struct Sender {
    receivers: Receivers,
    name: String,
    id: SubscriptionId,
}

impl delivery::Outbox for Sender {
    type Queue = String;
    type Ack = Ack;
    type Changes = (Subscription<Callbacks>, watch::Receiver<Arc<Vec<AfterAddress>>>);

    /// One for each turn.
    const ACKS_MAX: usize = 64;

    fn is_paused(&self) -> bool {
        self.log().state().callbacks.get(self.id).is_none_or(|own| own.is_paused)
    }

    async fn queues(&self) -> Result<Vec<String>, NodeError> {
        let id = self.id;
        let mut queues = Vec::new();
        let mut next = Some(0);

        while let Some(from) = next {
            let page = self
                .log()
                .read(move |rows| callbacks::waiting(rows, id, from, SCAN_ENTRIES_MAX))
                .await?;
            next = page.get(SCAN_ENTRIES_MAX - 1).map(|last| last.number + 1);
            queues.extend(page.into_iter().map(|entry| entry.queue));
        }
        Ok(queues)
    }

    async fn changed(&self, (updates, reloads): &mut Self::Changes) -> Change<String> {
        tokio::select! {
            update = updates.next() => match update {
                Update::Events { events, .. } => Change::Queued(self.on_events(events)),
                Update::Gap => Change::Gap,
            },
            _ = reloads.changed() => match self.receivers.url(&self.name) {
                Some(_) => Change::Queued(Vec::new()),
                None => Change::Removed,
            },
        }
    }

    async fn acknowledge(&self, acks: Vec<Ack>) -> bool {
        let command = CallbackCommand::Acknowledge(self.id, acks);
        self.log().submit_until_applied::<Callbacks>(&command).await.is_ok()
    }

    async fn take_turn(&self, turn: &Turn<String>, acks: &Acks<Ack>) -> TurnEnd {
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
        FAILING.clear(&self.name);
        let applied = acks.push(ack).await;
        applied.await.map_or(TurnEnd::Failed, |()| TurnEnd::Answered)
    }
}

impl Sender {
    fn log(&self) -> &LogClient {
        &self.receivers.client.log
    }

    /// Counts what was dropped, and returns the queues that got events.
    fn on_events(&self, events: Vec<CallbackQueueEvent>) -> Vec<String> {
        let mut queues = Vec::new();
        for event in events {
            match event {
                CallbackQueueEvent::Queued(id, queue) if id == self.id => queues.push(queue),
                CallbackQueueEvent::Dropped(id, count) if id == self.id => {
                    Outcome::Dropped.add(count as u64);
                }
                CallbackQueueEvent::Queued(..)
                | CallbackQueueEvent::Dropped(..)
                | CallbackQueueEvent::SubscriptionsChanged => {}
            }
        }
        queues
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
        if let Refusal::Failed(failure) = &refusal {
            FAILING.occurred(
                address,
                format_args!("The after-callback {address} keeps failing: {failure}"),
            );
        }
        match refusal {
            Refusal::Gone => {
                // Finding: callbackPaused.
                tracing::warn!(
                    address,
                    "an after-callback answered 410; paused until it is resumed"
                );
                // If this fails, the next 410 repeats it.
                let _ = self
                    .log()
                    .submit::<Callbacks>(&CallbackCommand::SetPaused(self.id, true))
                    .await;
            }
            Refusal::Failed(failure) if turn.failures == WARN_AT_FAILURES => {
                // Finding: callbackFailing.
                tracing::warn!(address, queue = turn.queue, %failure, "an after-callback keeps failing; retrying");
            }
            Refusal::Failed(_) => {}
        }
    }
}
