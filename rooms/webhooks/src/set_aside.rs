//! Tells an event that its receiver fails at from an outage, sets it aside, and tries it again.
//!
//! The status alone does not tell them apart: a back end without its database answers 500 too, and
//! then the order must be kept. So an event is set aside only if the receiver takes a later one of
//! its queue, and right after that fails at it once more.

use std::{convert::Infallible, time::Duration};

use cluster_log::{Update, jobs::Attempt};
use platform_outbound::delivery::TurnEnd;
use state_machine::outbox::{
    self, Ack, Delivery, Entry, Outbox, OutboxCommand, OutboxEvent, ReceiverId, Webhook, set_aside,
};

use crate::{
    endpoint::Answer,
    worker::{DeliveryWorker, TURN_ENTRIES_MAX},
};

/// Later events are tried after every so many attempts at the first: after 4 s, then every 25 s.
const LOOK_PAST_EVERY: u32 = 5;
/// Most failing events in a row that are looked past. It bounds the requests during an outage.
const LOOKED_PAST_MAX: usize = 16;
/// How often events that are set aside are tried again.
const ROUND_EVERY: Duration = Duration::from_mins(1);
/// Such a round ends after so many failures, and the next goes on from there.
const ROUND_FAILURES_MAX: usize = 16;
/// The job's checkpoint while something is set aside, which operators are shown.
const WARNING: &str = "events that a webhook receiver fails at are set aside, and listed by \
                       GET /v1/webhooks/set-aside";

/// The part of a receiver's job that deals with events which it fails at.
pub(crate) struct SetAsideSender<'a> {
    pub(crate) worker: &'a DeliveryWorker,
    pub(crate) receiver: ReceiverId,
}

impl SetAsideSender<'_> {
    /// Ends the turn in which the receiver has failed at the `first` entry of a queue, as it did
    /// `failures` times before.
    pub(crate) async fn look_past(&self, first: Entry, failures: u32) -> TurnEnd {
        let is_order_strict = self.worker.endpoints.receivers.get().strict_order;
        if is_order_strict || failures % LOOK_PAST_EVERY != LOOK_PAST_EVERY - 1 {
            return TurnEnd::Failed;
        }

        let Some((accepted, passed)) = self.find_accepted(first).await else {
            return TurnEnd::Failed;
        };
        self.acknowledge(&accepted, true).await;
        for entry in &passed {
            match self.send(&entry.webhook, 0).await {
                Some(Answer::Error(status)) => self.set_aside(entry, status).await,
                Some(Answer::Failed) => return TurnEnd::Failed,
                Some(answer) => self.acknowledge(entry, answer == Answer::Accepted).await,
                None => {}
            }
        }
        TurnEnd::Answered
    }

    /// Sends the entries behind the `first` until one is accepted. Returns that, and those before
    /// it that were not.
    async fn find_accepted(&self, first: Entry) -> Option<(Entry, Vec<Entry>)> {
        let (receiver, webhook) = (self.receiver, first.webhook.clone());
        let (mut dropped, mut seen) = (first.dropped_before, first.sequence);
        let mut passed = vec![first];
        loop {
            let mut entries = self.front(webhook.clone()).await?;
            let has_more = entries.len() == TURN_ENTRIES_MAX;
            entries.retain(|entry| entry.sequence > seen);

            let mut unwanted = Vec::new();
            for entry in entries {
                seen = entry.sequence;
                dropped = dropped.saturating_add(entry.dropped_before);
                match self.send(&entry.webhook, dropped).await {
                    Some(Answer::Accepted) => return Some((entry, passed)),
                    // A refusal may be due to the event that is missing before it.
                    Some(Answer::Error(_) | Answer::Refused) if passed.len() < LOOKED_PAST_MAX => {
                        passed.push(entry);
                    }
                    Some(Answer::Error(_) | Answer::Refused | Answer::Failed) => return None,
                    None => unwanted.push(Ack { sequence: entry.sequence, is_accepted: true }),
                }
            }
            if !has_more || unwanted.is_empty() {
                return None;
            }
            // Events that the receiver does not get would hide the next one that it does.
            self.submit(OutboxCommand::Acknowledge { receiver, acks: unwanted }).await;
        }
    }

    /// The first entries of a webhook's queue, if there is room to set it aside.
    async fn front(&self, webhook: Webhook) -> Option<Vec<Entry>> {
        let receiver = self.receiver;
        let entries = self.worker.log.read(move |rows| {
            let front = || outbox::front(rows, receiver, &webhook.payload.queue, TURN_ENTRIES_MAX);
            set_aside::has_room_for(rows, receiver, &webhook).then(front)
        });
        entries.await.ok()?
    }

    /// Tries the events that are set aside again, and keeps the job's warning true.
    pub(crate) async fn keep_trying(&self, attempt: &Attempt<Delivery>) -> Infallible {
        let (log, receiver) = (&self.worker.log, self.receiver);
        let (mut updates, mut rounds) = (log.subscribe::<Outbox>(), log.ticks(ROUND_EVERY));
        let mut warning = attempt.checkpoint.clone().flatten();
        let mut from = 0;
        loop {
            tokio::select! {
                _ = rounds.tick() => from = self.resend(from, ROUND_FAILURES_MAX).await,
                update = updates.next() => {
                    if let Update::Events { events, .. } = update {
                        if events.contains(&OutboxEvent::ResendAsked) {
                            self.resend(0, usize::MAX).await;
                        } else if !events.contains(&OutboxEvent::SetAsideChanged(receiver)) {
                            continue;
                        }
                    }
                }
            }

            let size = log.read(move |rows| set_aside::size(rows, receiver)).await;
            let due = size.map(|size| (size.entries > 0).then(|| WARNING.to_owned()));
            if let Ok(due) = due
                && due != warning
                && attempt.save(&due).await.is_ok()
            {
                warning = due;
            }
        }
    }

    /// Sends what is set aside, from a sequence number on. Returns where to go on next time.
    async fn resend(&self, mut from: u64, failures_max: usize) -> u64 {
        let DeliveryWorker { log, counters, .. } = self.worker;
        let (receiver, mut failures) = (self.receiver, 0);
        while failures < failures_max {
            let next = log.read(move |rows| set_aside::first_from(rows, receiver, from)).await;
            let Ok(Some(next)) = next else { return 0 };
            let sequence = next.sequence;
            from = sequence + 1;

            match self.send(&next.webhook, 0).await {
                Some(Answer::Error(_)) => {
                    failures += 1;
                    continue;
                }
                Some(Answer::Failed) => break,
                Some(answer) => counters.add_answer(answer == Answer::Accepted),
                None => {}
            }
            self.submit(OutboxCommand::RemoveSetAside { receiver, sequence }).await;
        }
        from
    }

    async fn send(&self, webhook: &Webhook, dropped: u32) -> Option<Answer> {
        self.worker.endpoints.send(&self.worker.log, self.receiver, webhook, dropped).await
    }

    async fn acknowledge(&self, entry: &Entry, is_accepted: bool) {
        self.worker.counters.add_answer(is_accepted);
        let acks = vec![Ack { sequence: entry.sequence, is_accepted }];
        self.submit(OutboxCommand::Acknowledge { receiver: self.receiver, acks }).await;
    }

    async fn set_aside(&self, entry: &Entry, status: u16) {
        let (receiver, sequence) = (self.receiver, entry.sequence);
        let (event, room) = (&entry.webhook.payload.event, &entry.webhook.payload.queue);
        tracing::warn!(job = receiver.job().name, %room, event, status, "a webhook is set aside");
        self.worker.counters.add_set_aside();
        self.submit(OutboxCommand::SetAside { receiver, sequence, status }).await;
    }

    /// If the command is not applied, its event stays where it is, and is sent again.
    async fn submit(&self, command: OutboxCommand) {
        let _ = self.worker.log.submit_until_applied::<Outbox>(&command).await;
    }
}
