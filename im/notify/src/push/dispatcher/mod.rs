//! The job: feeds events and time to the [`Holder`], and does what it decides.
//!
//! Codemap: `batch` planning, claiming and sending; `direct` calls and tests; `token` for APNs.

mod avatar;
mod batch;
mod direct;
mod token;

use std::{
    collections::HashMap,
    sync::{
        Arc, Weak,
        atomic::{AtomicU64, Ordering},
    },
    time::Duration,
};

use cluster_log::{
    LogClient, Subscription, Update,
    jobs::{Attempt, AttemptEnd, Worker},
};
use parking_lot::{Mutex, MutexGuard};
use platform_auth::Reloadable;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError, Retry},
    store::{RESTORED_AT_KEY, View},
    time::LogTime,
};
use state_chat::{
    domain::Chat,
    push,
    push::{Dispatch, HolderAction, Push, PushCommand},
};
use state_machine::jobs::Job;
use tokio::{
    sync::Semaphore,
    task::JoinSet,
    time::{MissedTickBehavior, interval, sleep, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::push::{
    counters,
    holder::Holder,
    service::{Clients, Service},
};

/// Events gather this long, so that a message wakes nothing and many rounds share a claim.
const TICK: Duration = Duration::from_millis(200);
/// Most batches under way. One lasts as long as its slowest request.
const BATCHES_MAX: usize = 256;
/// Most pushes between planning and their answer. Planning waits for room.
const PUSHES_MAX: usize = 10_000;
/// Most requests under way.
const REQUESTS_MAX: usize = 1_000;
/// Most reads at once, so that chat's own find a thread and the log's apply its turn.
const READS_MAX: usize = 2;
/// The retries that one read restores.
const RETRIES_PER_READ: usize = 500;
/// At a handover, requests under way get this long, and then the last settlement.
const FINISH_WITHIN: Duration = Duration::from_secs(1);
/// A wall clock that is set back further ends the lease. The holder's timers would all wait that
/// much longer, whereas the next holder sets them again from the rows. A reset of log time ends it
/// too.
const CLOCK_SETBACK_MAX: Duration = Duration::from_secs(5);

/// Tasks whose failure ends the attempt.
type Tasks = JoinSet<Result<(), NodeError>>;

/// Runs the job on this node.
#[derive(Clone)]
pub(crate) struct DispatchWorker {
    pub(crate) service: Service,
    running: Reloadable<Weak<Dispatcher>>,
}

impl DispatchWorker {
    pub(crate) fn new(service: Service) -> Self {
        Self { service, running: Reloadable::default() }
    }

    /// The dispatcher, while this node holds the job.
    pub(crate) fn running(&self) -> Option<Arc<Dispatcher>> {
        self.running.get().upgrade()
    }
}

impl Worker for DispatchWorker {
    type Kind = Dispatch;

    async fn run(&self, attempt: Attempt<Dispatch>) -> AttemptEnd<Dispatch> {
        let cancel = attempt.cancel.clone();
        let ended = run(self, attempt).await;
        self.running.set(Weak::new());
        counters::set_gauges(0, 0);
        match ended {
            Err(error) if !cancel.is_cancelled() => AttemptEnd::Retry(error.message),
            Ok(()) | Err(_) => AttemptEnd::Release,
        }
    }
}

/// One lease.
pub(crate) struct Dispatcher {
    service: Service,
    log: LogClient,
    epoch: u64,
    cancel: CancellationToken,
    holder: Mutex<Holder>,
    /// The log's time at the last claim.
    claimed_at: AtomicU64,
    pushes: Arc<Semaphore>,
    requests: Semaphore,
    reads: Semaphore,
    /// By service, while it has pushes: its share of the requests.
    lanes: Mutex<HashMap<String, Arc<Semaphore>>>,
    /// Held while the APNs token is compared with the stored one.
    token_turn: tokio::sync::Mutex<()>,
}

async fn run(worker: &DispatchWorker, attempt: Attempt<Dispatch>) -> Result<(), NodeError> {
    let DispatchWorker { service, running } = worker;
    // Before the rows are read, so that nothing falls between the two.
    let (mut chat, mut own) = (attempt.log.subscribe::<Chat>(), attempt.log.subscribe::<Push>());
    let (mut ticks, mut reloads) = (interval(TICK), service.config.subscribe());
    ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
    let dispatcher = Arc::new(Dispatcher::take_over(service, attempt).await?);
    running.set(Arc::downgrade(&dispatcher));
    let (mut batches, mut settling) = (Tasks::new(), Tasks::new());
    let log = &dispatcher.log;
    let (mut wall, mut log_time) = (log.now(), log.log_time());
    while wall.since(log.now()).max(log_time.since(log.log_time())) <= CLOCK_SETBACK_MAX {
        (wall, log_time) = (wall.max(log.now()), log_time.max(log.log_time()));
        tokio::select! {
            biased;
            () = dispatcher.cancel.cancelled() => break,
            Ok(()) = reloads.changed() => dispatcher.reload(),
            Some(ended) = batches.join_next() => ended.map_err(|_| ErrorCode::Internal)??,
            Some(ended) = settling.join_next() => ended.map_err(|_| ErrorCode::Internal)??,
            _ = ticks.tick() => {
                dispatcher.take_events(&mut chat, &mut own);
                dispatcher.start_due(&mut batches, &mut settling);
            }
        }
    }
    let _ = timeout(FINISH_WITHIN, batches.join_all()).await;
    let _ = timeout(FINISH_WITHIN, dispatcher.settle_last(settling)).await;
    Ok(())
}

/// The log time at which the cluster's time was last set back, or its rows were restored.
fn reset_at(rows: &dyn View) -> Option<LogTime> {
    Some(LogTime(u64::from_be_bytes(*rows.get(RESTORED_AT_KEY)?.first_chunk()?)))
}

impl Dispatcher {
    async fn take_over(service: &Service, attempt: Attempt<Dispatch>) -> Result<Self, NodeError> {
        let Attempt { log, epoch, cancel, .. } = attempt;
        let read = |rows: &dyn View| (push::settled(rows), push::claims(rows), reset_at(rows));
        let (mut settled, claims, reset_at) = log.read(read).await?;
        if settled > log.log_time() + CLOCK_SETBACK_MAX {
            // Log time was reset, and messages may have come since.
            settled = reset_at.unwrap_or(settled).min(log.log_time());
        }
        let job = Dispatch::job(&log.state()).cloned();
        let since = job.as_ref().and_then(Job::lease).map_or(settled, |lease| lease.since);
        // The holder's timers follow the wall clock, which log time may be ahead of.
        let since = since.min(log.now());
        let mut holder = Holder::new(service.config.get().policy(), settled, claims, since);
        holder.succeeded_at = job.filter(|job| job.attempts > 1).map(|_| since);
        let dispatcher = Self {
            service: service.clone(),
            log,
            epoch,
            cancel,
            holder: Mutex::new(holder),
            claimed_at: AtomicU64::new(0),
            pushes: Arc::new(Semaphore::new(PUSHES_MAX)),
            requests: Semaphore::new(REQUESTS_MAX),
            reads: Semaphore::new(READS_MAX),
            lanes: Mutex::default(),
            token_turn: tokio::sync::Mutex::default(),
        };
        dispatcher.restore_retries().await?;
        Ok(dispatcher)
    }

    async fn restore_retries(&self) -> Result<(), NodeError> {
        let mut after = None;
        loop {
            let read = move |rows: &dyn View| push::retries(rows, after.as_ref(), RETRIES_PER_READ);
            let page = self.read(read).await?;
            let Some(last) = page.last() else { return Ok(()) };
            after = Some(last.id.clone());
            self.holder().restore_retries(page);
        }
    }

    fn take_events(&self, chat: &mut Subscription<Chat>, own: &mut Subscription<Push>) {
        // Read first: the events from before that claim are then among those taken here.
        let claimed_at = LogTime(self.claimed_at.load(Ordering::Acquire));
        let (now, mut holder) = (self.log.now(), self.holder());
        while let Some(update) = chat.try_next() {
            match update {
                Update::Events { events, .. } => {
                    events.into_iter().for_each(|event| holder.handle_chat(event, now));
                }
                Update::Gap => holder.recover(now),
            }
        }
        while let Some(update) = own.try_next() {
            if let Update::Events { events, .. } = update {
                events.into_iter().for_each(|event| holder.handle_push(event, now));
            }
        }
        holder.advance(claimed_at);
        holder.update_gauges(now);
    }

    fn start_due(self: &Arc<Self>, batches: &mut Tasks, settling: &mut Tasks) {
        let (now, mut holder) = (self.log.now(), self.holder());
        while batches.len() < BATCHES_MAX
            && let Some(batch) = holder.poll_batch(now)
        {
            batches.spawn(spawn::boxed(Arc::clone(self).run_batch(batch)));
        }
        // One at a time, since each builds on the one before.
        if settling.is_empty()
            && let Some(settlement) = holder.poll_settlement(now)
        {
            let (this, action) = (Arc::clone(self), HolderAction::Settle(settlement));
            settling.spawn(spawn::boxed(async move { this.submit(action).await.map(drop) }));
        }
    }

    /// Spares the next holder the repetition of what this one has sent.
    async fn settle_last(&self, settling: Tasks) -> Result<(), NodeError> {
        settling.join_all().await.into_iter().collect::<Result<(), _>>()?;
        loop {
            let Some(settlement) = self.holder().settlement() else { return Ok(()) };
            self.submit(HolderAction::Settle(settlement)).await?;
        }
    }

    fn reload(&self) {
        let mut holder = self.holder();
        holder.policy = self.service.config.get().policy();
        holder.retry_all(self.log.now());
    }

    pub(crate) fn holder(&self) -> MutexGuard<'_, Holder> {
        self.holder.lock()
    }

    async fn clients(&self) -> Result<Arc<Clients>, NodeError> {
        self.service.clients().await.map_err(|error| NodeError::new(error.code(), error))
    }

    /// Ends when the command is applied here, and fails if the lease is lost.
    async fn submit(&self, action: HolderAction) -> Result<LogTime, NodeError> {
        let command = PushCommand::Holder { epoch: self.epoch, action };
        Ok(self.log.submit_until_applied::<Push>(&command).await?)
    }

    /// Reads rows, and waits while the node is overloaded.
    async fn read<T: Send + 'static>(
        &self,
        look: impl Fn(&dyn View) -> T + Send + Sync + 'static,
    ) -> Result<T, NodeError> {
        let (look, _turn) = (Arc::new(look), self.reads.acquire().await);
        loop {
            let look = Arc::clone(&look);
            match self.log.read(move |rows| look(rows)).await {
                Err(NodeError { retry: Retry::After(pause), .. }) => sleep(pause).await,
                read => return read,
            }
        }
    }
}
