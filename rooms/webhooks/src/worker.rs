//! The delivery job of one receiver: reads its queues, sends their entries, and acknowledges them.

use std::{sync::Arc, time::Duration};

use cluster_log::{
    LogClient, Subscription, Update,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use platform_outbound::delivery::{self, Acks, Change, Turn, TurnEnd};
use proto::{error::NodeError, id::RoomName};
use state_machine::{
    jobs::Job,
    outbox::{self, Ack, Delivery, Outbox, OutboxCommand, OutboxEvent, ReceiverId},
};
use tokio_util::sync::CancellationToken;

use crate::{
    counters::Counters,
    endpoint::{Answer, Endpoints},
    set_aside::SetAsideSender,
};

/// Most entries of one turn, and so the most of a room that a takeover repeats.
pub(crate) const TURN_ENTRIES_MAX: usize = 64;
/// How long followers leave a new receiver to the leader, which may have older events to import.
const LEADERS_HEAD_START: Duration = Duration::from_secs(3);
/// The failure of a room that is logged as a warning, about half a minute after its first.
const WARN_AT_FAILURES: u32 = 10;

/// Delivers from the cluster's outbox.
#[derive(Clone)]
pub(crate) struct DeliveryWorker {
    pub(crate) log: LogClient,
    pub(crate) endpoints: Arc<Endpoints>,
    pub(crate) counters: Arc<Counters>,
}

impl DeliveryWorker {
    pub(crate) fn start(&self) -> Runner {
        Runner::start(&self.log, Arc::new(self.clone()))
    }
}

impl Worker for DeliveryWorker {
    type Kind = Delivery;

    fn can_run(&self, _: &str, receiver: &ReceiverId) -> bool {
        let log = &self.log;
        let is_new =
            |job: &Job| job.attempts == 0 && log.log_time() < job.created_at + LEADERS_HEAD_START;
        self.endpoints.ids().any(|own| own == *receiver)
            && (log.is_leader() || !log.state().jobs.get(&receiver.job()).is_some_and(is_new))
    }

    async fn run(&self, attempt: Attempt<Delivery>) -> AttemptEnd<Delivery> {
        if let Some((_, config)) =
            self.endpoints.archive_receiver().filter(|(id, _)| *id == attempt.spec)
        {
            let failure = attempt
                .cancel
                .run_until_cancelled(self.endpoints.archive.run(&attempt, &config))
                .await;
            return failure.map_or(AttemptEnd::Release, AttemptEnd::Retry);
        }

        let (receiver, cancel) = (attempt.spec, &attempt.cancel);
        let sender = Sender { worker: self.clone(), receiver, cancel: cancel.clone() };
        let set_aside = SetAsideSender { worker: self, receiver };
        let ended = tokio::select! {
            ended = delivery::deliver(sender, self.log.subscribe(), cancel) => ended,
            never = set_aside.keep_trying(&attempt) => match never {},
        };
        ended.map_or_else(AttemptEnd::Retry, |()| AttemptEnd::Release)
    }
}

/// One lease of a receiver.
struct Sender {
    worker: DeliveryWorker,
    receiver: ReceiverId,
    cancel: CancellationToken,
}

impl delivery::Outbox for Sender {
    type Queue = RoomName;
    type Ack = Ack;
    type Changes = Subscription<Outbox>;

    const ACKS_MAX: usize = 1_024;

    async fn queues(&self) -> Result<Vec<RoomName>, NodeError> {
        let receiver = self.receiver;
        self.worker.log.read(move |rows| outbox::queues(rows, receiver)).await
    }

    async fn changed(&self, updates: &mut Self::Changes) -> Change<RoomName> {
        let Update::Events { events, .. } = updates.next().await else { return Change::Gap };
        let rooms = events.into_iter().filter_map(|event| match event {
            OutboxEvent::Queued(receiver, room) if receiver == self.receiver => Some(room),
            _ => None,
        });
        Change::Queued(rooms.collect())
    }

    async fn acknowledge(&self, acks: Vec<Ack>) -> bool {
        let command = OutboxCommand::Acknowledge { receiver: self.receiver, acks };
        self.worker.log.submit_until_applied::<Outbox>(&command).await.is_ok()
    }

    async fn take_turn(&self, turn: &Turn<RoomName>, acks: &Acks<Ack>) -> TurnEnd {
        let DeliveryWorker { log, endpoints, counters, .. } = &self.worker;
        let (receiver, room) = (self.receiver, turn.queue.clone());
        if turn.failures == WARN_AT_FAILURES {
            // Finding: webhookFailing.
            tracing::warn!(job = receiver.job().name, %room, "a webhook keeps failing; retrying");
        }
        let limit = if turn.failures == 0 { TURN_ENTRIES_MAX } else { 1 };
        let Ok(entries) = log.read(move |rows| outbox::front(rows, receiver, &room, limit)).await
        else {
            return TurnEnd::Failed;
        };
        let (mut end, mut dropped, mut last_ack) = (TurnEnd::Empty, 0_u32, None);
        for entry in entries {
            if self.cancel.is_cancelled() {
                break;
            }
            dropped = dropped.saturating_add(entry.dropped_before);
            let is_accepted = match endpoints.send(log, receiver, &entry.webhook, dropped).await {
                None => true,
                Some(answer @ (Answer::Accepted | Answer::Refused)) => {
                    let is_accepted = answer == Answer::Accepted;
                    counters.add_answer(is_accepted);
                    dropped = if is_accepted { 0 } else { dropped.saturating_add(1) };
                    is_accepted
                }
                Some(Answer::Error(_)) => {
                    let set_aside = SetAsideSender { worker: &self.worker, receiver };
                    end = set_aside.look_past(entry, turn.failures).await;
                    break;
                }
                Some(Answer::Failed) => {
                    end = TurnEnd::Failed;
                    break;
                }
            };
            last_ack = Some(acks.push(Ack { sequence: entry.sequence, is_accepted }).await);
            end = TurnEnd::Answered;
        }
        match last_ack {
            Some(applied) => applied.await.map_or(TurnEnd::Failed, |()| end),
            None => end,
        }
    }
}
