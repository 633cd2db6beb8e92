//! The delivery loop of one receiver: at least once, and in order for each of its queues.
//!
//! It decides when a queue has its turn, and gathers acknowledgements. An [`Outbox`] knows the
//! rows, the requests, and what an answer means.

use std::{sync::Arc, time::Duration};

use proto::error::NodeError;
use tokio::{
    sync::{mpsc, oneshot},
    task::JoinSet,
    time::{Instant, sleep, sleep_until, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::schedule::Schedule;
pub use crate::schedule::{Turn, TurnEnd};

/// The pause between two batches, in which acknowledgements gather.
const ACK_PAUSE: Duration = Duration::from_millis(10);
/// Requests in flight at a handover get this long, so that they need not be repeated.
const FINISH_WITHIN: Duration = Duration::from_secs(1);

/// The stored queues of one receiver, and the way to it.
pub trait Outbox: Send + Sync + 'static {
    /// The name of a queue: a room, or a conversation.
    type Queue: Clone + Ord + Send + Sync + 'static;
    /// Takes entries out of their queue.
    type Ack: Send + 'static;
    /// What [`Self::changed`] listens to.
    type Changes: Send;

    /// Most acknowledgements in one batch. Turns wait when as many are queued.
    const ACKS_MAX: usize;

    /// Whether no turn may begin for now.
    fn is_paused(&self) -> bool {
        false
    }

    /// Every queue that has entries.
    fn queues(&self) -> impl Future<Output = Result<Vec<Self::Queue>, NodeError>> + Send;

    /// Waits for the next change, also of [`Self::is_paused`]. Must be cancel safe.
    fn changed(
        &self,
        changes: &mut Self::Changes,
    ) -> impl Future<Output = Change<Self::Queue>> + Send;

    /// Sends the first entries of a queue. It ends when the answered ones have left the rows, so
    /// the next turn needs no cursor, and sees what has expired or was imported meanwhile.
    fn take_turn(
        &self,
        turn: &Turn<Self::Queue>,
        acks: &Acks<Self::Ack>,
    ) -> impl Future<Output = TurnEnd> + Send;

    /// Stores acknowledgements, and returns whether they were applied.
    fn acknowledge(&self, acks: Vec<Self::Ack>) -> impl Future<Output = bool> + Send;
}

/// What happened to an [`Outbox`].
#[derive(Debug)]
pub enum Change<Q> {
    /// These queues got entries. There may be none.
    Queued(Vec<Q>),
    /// Changes were missed.
    Gap,
    /// This node delivers to the receiver no longer.
    Removed,
}

/// Where turns put their acknowledgements.
#[derive(Debug)]
pub struct Acks<A>(mpsc::Sender<(A, oneshot::Sender<()>)>);

impl<A> Acks<A> {
    /// Queues an acknowledgement. The result resolves when that is applied, and fails if it is not.
    pub async fn push(&self, ack: A) -> oneshot::Receiver<()> {
        let (done, applied) = oneshot::channel();
        // A failure drops `done`.
        let _ = self.0.send((ack, done)).await;
        applied
    }
}

/// Delivers until it is cancelled, or the receiver is removed.
///
/// # Errors
/// The queues could not be read, or a turn panicked.
pub async fn deliver<O: Outbox>(
    outbox: O,
    changes: O::Changes,
    cancel: &CancellationToken,
) -> Result<(), String> {
    let outbox = Arc::new(outbox);
    let (acks, mut pending) = mpsc::channel(O::ACKS_MAX);
    let sending = run_turns(&outbox, changes, Arc::new(Acks(acks)), cancel);

    // This ends after the last turn, which holds the channel open.
    let acknowledging = async {
        let mut batch = Vec::new();
        while pending.recv_many(&mut batch, O::ACKS_MAX).await > 0 {
            let (acks, waiters): (Vec<_>, Vec<_>) = batch.drain(..).unzip();
            if outbox.acknowledge(acks).await {
                waiters.into_iter().for_each(|done| _ = done.send(()));
            }
            sleep(ACK_PAUSE).await;
        }
    };
    tokio::join!(sending, acknowledging).0
}

async fn run_turns<O: Outbox>(
    outbox: &Arc<O>,
    mut changes: O::Changes,
    acks: Arc<Acks<O::Ack>>,
    cancel: &CancellationToken,
) -> Result<(), String> {
    let mut schedule = Schedule::new(Instant::now());
    let mut turns = JoinSet::new();
    let mut has_gap = true;

    while !cancel.is_cancelled() {
        if std::mem::take(&mut has_gap) {
            let queues = outbox.queues().await.map_err(|error| error.message)?;
            queues.into_iter().for_each(|queue| schedule.wake(queue));
        }

        let is_active = !outbox.is_paused();
        while is_active && let Some(turn) = schedule.begin(Instant::now()) {
            let outbox = Arc::clone(outbox);
            let acks = Arc::clone(&acks);
            turns.spawn(async move { (outbox.take_turn(&turn, &acks).await, turn) });
        }

        let retry_at = schedule.retry_at().filter(|_| is_active);
        tokio::select! {
            change = outbox.changed(&mut changes) => match change {
                Change::Queued(queues) => queues.into_iter().for_each(|queue| schedule.wake(queue)),
                Change::Gap => has_gap = true,
                Change::Removed => break,
            },
            Some(ended) = turns.join_next() => {
                let (end, turn) = ended.map_err(|error| error.to_string())?;
                schedule.end(turn, end, Instant::now());
            }
            () = sleep_until(retry_at.unwrap_or_else(Instant::now)), if retry_at.is_some() => {}
            () = cancel.cancelled() => {}
        }
    }

    let _ = timeout(FINISH_WITHIN, turns.join_all()).await;
    Ok(())
}
