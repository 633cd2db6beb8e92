//! The registration of this node's receivers, and the way of its events into the outbox.
//!
//! The cluster stores an event only for the receivers that are registered, and the log says which
//! those were. So until its own are, the leader keeps their events in an outbox in its memory, and
//! then imports them ahead of what the cluster has stored meanwhile. Delivery begins after that. A
//! reload that changes the receivers begins this again.

use std::{collections::VecDeque, ops::ControlFlow, sync::Arc, time::Duration};

use cluster_log::{LogClient, Subscription, Update, jobs::Runner};
use platform_runtime::conditions::{Condition, MINUTE};
use state_machine::outbox::{
    self, Ack, Entry, Outbox, OutboxCommand, OutboxEvent, ReceiverId, Webhook,
};
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::{
    archive,
    counters::Counters,
    endpoint::{Endpoints, Receivers},
    mint,
    worker::DeliveryWorker,
};

/// Most webhooks in one command.
const BATCH_MAX: usize = 256;
/// The most bytes of a command with several webhooks, well below what the log takes.
const BATCH_BYTES_MAX: usize = 256 << 10;
/// How often a node checks that its receivers were not forgotten while it was cut off.
const CHECK_EVERY: Duration = Duration::from_secs(5);

const DROPPED: Condition = Condition::new(
    "webhooksDropped",
    "Check the receivers.",
    "/docs/calls/webhooks.html#if-it-does-not-work",
);
const UNREGISTERED: Condition = Condition::new(
    "webhookUnregistered",
    "Remove receivers that are no longer used.",
    "/docs/calls/webhooks.html#if-it-does-not-work",
)
.after(MINUTE);

/// What the node hands to its [`Intake`].
pub(crate) enum Message {
    Webhook(Box<Webhook>),
    /// Is answered once all earlier events are in the outbox.
    Flush(oneshot::Sender<()>),
}

pub(crate) struct Intake {
    worker: DeliveryWorker,
    updates: Subscription<Outbox>,
    reloads: watch::Receiver<Arc<Receivers>>,
    messages: mpsc::Receiver<Message>,
    /// Taken from `messages`, and in no outbox yet.
    unsubmitted: VecDeque<Webhook>,
    /// The log in memory, until it is imported.
    local: Option<LogClient>,
    /// Runs the jobs of delivery, once the receivers are registered.
    runner: Option<Runner>,
}

impl Intake {
    pub(crate) fn new(
        log: &LogClient,
        endpoints: &Arc<Endpoints>,
        counters: &Arc<Counters>,
        messages: mpsc::Receiver<Message>,
    ) -> Self {
        let (updates, reloads) = (log.subscribe(), endpoints.receivers.subscribe());
        let (endpoints, counters) = (Arc::clone(endpoints), Arc::clone(counters));
        let worker = DeliveryWorker { log: log.clone(), endpoints, counters };
        let unsubmitted = VecDeque::new();
        let mut intake =
            Self { worker, updates, reloads, messages, unsubmitted, local: None, runner: None };
        intake.register_in_memory();
        intake
    }

    pub(crate) async fn run(mut self, stop: CancellationToken) {
        while stop.run_until_cancelled(self.serve_until_reload()).await.is_some() {
            self.stop_delivery().await;
            self.register_in_memory();
        }
        self.stop_delivery().await;
        self.count_abandoned().await;
    }

    fn register_in_memory(&mut self) {
        let DeliveryWorker { log, endpoints, .. } = &self.worker;
        if endpoints.ids().next().is_some() {
            register(self.local.get_or_insert_with(|| log.node_local()), endpoints);
        }
    }

    async fn stop_delivery(&mut self) {
        if let Some(runner) = self.runner.take() {
            runner.stop().await;
        }
    }

    async fn serve_until_reload(&mut self) {
        if let Some(local) = self.local.clone() {
            if self.register_in_cluster(&local).await.is_break() {
                return;
            }
            for receiver in self.worker.endpoints.ids() {
                self.import(&local, receiver).await;
            }
            self.local = None;
        }
        self.runner = Some(self.worker.start());
        self.serve().await;
    }

    /// Continues when the receivers are registered, and `local` has all that happened before.
    /// Breaks when they have changed.
    async fn register_in_cluster(&mut self, local: &LogClient) -> ControlFlow<()> {
        let log = self.worker.log.clone();
        let registrations = self.worker.endpoints.registrations();
        let mut registered = std::pin::pin!(async {
            for registration in &registrations {
                // `serve` tries again.
                let _ = log.submit_until_applied::<Outbox>(registration).await;
            }
        });
        let mut local_updates = local.subscribe::<Outbox>();
        loop {
            tokio::select! {
                biased;
                _ = self.reloads.changed() => return ControlFlow::Break(()),
                () = &mut registered => break,
                update = local_updates.next() => self.count_dropped(&update),
                update = self.updates.next() => self.on_update(update),
            }
        }
        while let Some(update) = self.updates.try_next() {
            self.on_update(update);
        }
        while let Some(update) = local_updates.try_next() {
            self.count_dropped(&update);
        }
        ControlFlow::Continue(())
    }

    async fn serve(&mut self) {
        let log = self.worker.log.clone();
        let mut checks = log.ticks(CHECK_EVERY);
        loop {
            tokio::select! {
                biased;
                _ = self.reloads.changed() => return,
                _ = checks.tick() => {
                    self.check_registration();
                    if let Some((receiver, _)) = self.worker.endpoints.archive_receiver() {
                        archive::measure(&log, receiver).await;
                    }
                }
                update = self.updates.next() => self.on_update(update),
                Some(message) = self.messages.recv() => self.on_messages(message).await,
            }
        }
    }

    fn check_registration(&self) {
        let DeliveryWorker { log, endpoints, .. } = &self.worker;
        if !endpoints.are_registered(log) {
            let limit = outbox::RECEIVERS_MAX;
            tracing::warn!(limit, "a webhook receiver is not registered; trying again");
            UNREGISTERED.occurred(
                "",
                format_args!("A webhook receiver gets no events: at most {limit} can"),
            );
            register(log, endpoints);
        }
    }

    /// Every node sees the cluster's events; the leader acts, so that it is done once.
    fn on_update(&self, update: Update<Outbox>) {
        if !self.worker.log.is_leader() {
            return;
        }
        self.count_dropped(&update);
        let (Some(local), Update::Events { events, .. }) = (&self.local, update) else { return };
        for event in events {
            let OutboxEvent::Caused { at, cause, registered } = event else { continue };
            cause.for_each_payload(self.updates.state(), |payload| {
                let (webhooks, except) = (vec![mint::webhook(at, payload)], registered.clone());
                // A log in memory applies it at once.
                drop(local.submit::<Outbox>(&OutboxCommand::Append { webhooks, except }));
            });
        }
    }

    fn count_dropped(&self, update: &Update<Outbox>) {
        let Update::Events { events, .. } = update else { return };
        let count =
            |event: &OutboxEvent| if let OutboxEvent::Dropped(count) = event { *count } else { 0 };
        self.dropped(events.iter().map(count).sum(), "too old, or their queue is full");
    }

    /// Appends the webhooks that wait, one command at a time, so that retries keep their order.
    async fn on_messages(&mut self, first: Message) {
        let waiting = std::iter::from_fn(|| self.messages.try_recv().ok());
        let mut flushes = Vec::new();
        for message in std::iter::once(first).chain(waiting).take(BATCH_MAX) {
            match message {
                Message::Webhook(webhook) => self.unsubmitted.push_back(*webhook),
                Message::Flush(reply) => flushes.push(reply),
            }
        }
        while !self.unsubmitted.is_empty() {
            let count = batch_len(self.unsubmitted.iter());
            let webhooks = self.unsubmitted.iter().take(count).cloned().collect();
            self.submit(&OutboxCommand::Append { webhooks, except: Vec::new() }, count).await;
            self.unsubmitted.drain(..count);
        }
        flushes.into_iter().for_each(|reply| _ = reply.send(()));
    }

    /// Moves a receiver's entries from memory to the cluster.
    async fn import(&self, local: &LogClient, receiver: ReceiverId) {
        while let Ok(mut entries) =
            local.read(move |rows| outbox::oldest(rows, receiver, BATCH_MAX)).await
            && !entries.is_empty()
        {
            let count = batch_len(entries.iter().map(|entry| &entry.webhook));
            entries.truncate(count);
            let moved = |entry: &Entry| Ack { sequence: entry.sequence, is_accepted: true };
            let acks = entries.iter().map(moved).collect();
            self.submit(&OutboxCommand::Import { receiver, entries }, count).await;
            drop(local.submit::<Outbox>(&OutboxCommand::Acknowledge { receiver, acks }));
        }
    }

    /// Submits a command that carries `count` webhooks.
    async fn submit(&self, command: &OutboxCommand, count: usize) {
        if let Err(error) = self.worker.log.submit_until_applied::<Outbox>(command).await {
            self.dropped(count as u64, &error.to_string());
        }
    }

    /// Counts what ends with this process.
    async fn count_abandoned(mut self) {
        let waiting = std::iter::from_fn(|| self.messages.try_recv().ok());
        let waiting = waiting.filter(|message| matches!(message, Message::Webhook(_))).count();
        let mut count = (waiting + self.unsubmitted.len()) as u64;
        if let Some(local) = &self.local {
            for receiver in self.worker.endpoints.ids() {
                let backlog = local.read(move |rows| outbox::backlog(rows, receiver)).await;
                count += backlog.unwrap_or_default().entries;
            }
        }
        self.dropped(count, "the node stops");
    }

    fn dropped(&self, count: u64, reason: &str) {
        if count > 0 {
            self.worker.counters.add_dropped(count);
            tracing::warn!(count, reason, "webhooks dropped");
            DROPPED.occurred("", format_args!("Webhook events were lost: {reason}"));
        }
    }
}

/// How many of the first webhooks go into one command: at least one.
fn batch_len<'a>(webhooks: impl Iterator<Item = &'a Webhook>) -> usize {
    let mut bytes = 0;
    let fitting = webhooks.take_while(|webhook| {
        bytes += webhook.bytes();
        bytes <= BATCH_BYTES_MAX
    });
    fitting.count().max(1)
}

fn register(log: &LogClient, endpoints: &Endpoints) {
    for registration in endpoints.registrations() {
        drop(log.submit::<Outbox>(&registration));
    }
}
