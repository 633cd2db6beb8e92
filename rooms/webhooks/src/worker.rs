//! The delivery job of one receiver: reads its queues, sends their entries, and acknowledges them.

use std::{sync::Arc, time::Duration};

use platform_log::{
    LogClient, Update,
    jobs::{Attempt, AttemptEnd, Runner, Worker},
};
use platform_outbound::schedule::{Schedule, Turn, TurnEnd};
use proto::id::RoomName;
use state_machine::{
    jobs::Job,
    outbox::{self, Ack, Command, Delivery, Entry, Event, Outbox, ReceiverId},
};
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    counters::Counters,
    endpoint::{Answer, Endpoints},
};

/// Most entries of one turn, and so the most of a room that a takeover repeats.
const TURN_ENTRIES_MAX: usize = 64;
/// Most acknowledgements in one command. Turns wait when as many are queued.
const ACKS_MAX: usize = 1_024;
/// The pause between two commands, in which acknowledgements gather.
const ACK_PAUSE: Duration = Duration::from_millis(10);
/// Requests under way at a handover get this long, so that they need not be repeated.
const FINISH_WITHIN: Duration = Duration::from_secs(1);
/// How long followers leave a new receiver to the leader, which may have older events to import.
const LEADERS_HEAD_START: Duration = Duration::from_secs(3);
/// The failure of a room that is logged as a warning, about half a minute after its first.
const WARN_AT_FAILURES: u32 = 10;

/// An acknowledgement, and who waits for it to be applied.
type PendingAck = (Ack, oneshot::Sender<()>);

/// Delivers from the outbox of one log.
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
        let Attempt { spec: receiver, cancel, .. } = attempt;
        let (acks, pending) = mpsc::channel(ACKS_MAX);
        let sender = Arc::new(Sender { worker: self.clone(), receiver, acks, cancel });
        tokio::join!(sender.run(), acknowledge(&self.log, receiver, pending)).0
    }
}

/// One lease of a receiver.
struct Sender {
    worker: DeliveryWorker,
    receiver: ReceiverId,
    acks: mpsc::Sender<PendingAck>,
    cancel: CancellationToken,
}

impl Sender {
    async fn run(self: Arc<Self>) -> AttemptEnd<Delivery> {
        let (log, receiver) = (&self.worker.log, self.receiver);
        let mut updates = log.subscribe::<Outbox>();
        let (mut schedule, mut turns) = (Schedule::new(Instant::now()), JoinSet::new());
        let mut has_gap = true;
        while !self.cancel.is_cancelled() {
            if std::mem::take(&mut has_gap) {
                match log.read(move |rows| outbox::queues(rows, receiver)).await {
                    Ok(rooms) => rooms.into_iter().for_each(|room| schedule.wake(room)),
                    Err(error) => return AttemptEnd::Retry(error.message),
                }
            }
            while let Some(turn) = schedule.begin(Instant::now()) {
                let sender = Arc::clone(&self);
                turns.spawn(async move { (sender.take_turn(&turn).await, turn) });
            }
            let retry_at = schedule.retry_at();
            tokio::select! {
                update = updates.next() => match update {
                    Update::Events { events, .. } => self.wake(&mut schedule, events),
                    Update::Gap => has_gap = true,
                },
                Some(ended) = turns.join_next() => match ended {
                    Ok((end, turn)) => schedule.end(turn, end, Instant::now()),
                    Err(error) => return AttemptEnd::Retry(error.to_string()),
                },
                () = sleep_until(retry_at.unwrap_or_else(Instant::now)), if retry_at.is_some() => {}
                () = self.cancel.cancelled() => {}
            }
        }
        let _ = timeout(FINISH_WITHIN, turns.join_all()).await;
        AttemptEnd::Release
    }

    fn wake(&self, schedule: &mut Schedule<RoomName>, events: Vec<Event>) {
        for event in events {
            if let Event::Queued(receiver, room) = event
                && receiver == self.receiver
            {
                schedule.wake(room);
            }
        }
    }

    /// Sends the first entries of a queue. It ends when the answered ones have left the rows, so
    /// the next turn needs no cursor, and sees what has expired or was imported meanwhile.
    async fn take_turn(&self, turn: &Turn<RoomName>) -> TurnEnd {
        let DeliveryWorker { log, endpoints, counters } = &self.worker;
        let (receiver, room) = (self.receiver, turn.queue.clone());
        if turn.failures == WARN_AT_FAILURES {
            tracing::warn!(job = receiver.job().name, %room, "a webhook keeps failing; retrying");
        }
        let limit = if turn.failures == 0 { TURN_ENTRIES_MAX } else { 1 };
        let Ok(entries) = log.read(move |rows| outbox::front(rows, receiver, &room, limit)).await
        else {
            return TurnEnd::Failed;
        };
        let (mut end, mut dropped, mut last_ack) = (TurnEnd::Empty, 0_u32, None);
        for Entry { sequence, dropped_before, webhook } in entries {
            if self.cancel.is_cancelled() {
                break;
            }
            dropped = dropped.saturating_add(dropped_before);
            let answer = endpoints.send(receiver, &webhook, dropped, log.now()).await;
            if answer == Answer::Failed {
                end = TurnEnd::Failed;
                break;
            }
            let is_accepted = answer == Answer::Accepted;
            counters.add_answer(is_accepted);
            dropped = if is_accepted { 0 } else { dropped.saturating_add(1) };
            let (done, applied) = oneshot::channel();
            // A failure drops `done`.
            let _ = self.acks.send((Ack { sequence, is_accepted }, done)).await;
            (end, last_ack) = (TurnEnd::Answered, Some(applied));
        }
        match last_ack {
            Some(applied) => applied.await.map_or(TurnEnd::Failed, |()| end),
            None => end,
        }
    }
}

/// Submits acknowledgements in batches, until every turn has ended.
async fn acknowledge(
    log: &LogClient,
    receiver: ReceiverId,
    mut pending: mpsc::Receiver<PendingAck>,
) {
    let mut batch = Vec::new();
    while pending.recv_many(&mut batch, ACKS_MAX).await > 0 {
        let (acks, waiters): (Vec<_>, Vec<_>) = batch.drain(..).unzip();
        let command = Command::Acknowledge { receiver, acks };
        if log.submit_until_applied::<Outbox>(&command).await.is_ok() {
            waiters.into_iter().for_each(|done| _ = done.send(()));
        }
        sleep(ACK_PAUSE).await;
    }
}
