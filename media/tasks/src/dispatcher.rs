//! Which steps this node runs. It follows the open tasks, claims steps for its free slots, and ends
//! those whose lease is gone. The leader also takes back the steps of lost nodes, and fails those
//! that no node can run.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use bytes::Bytes;
use cluster_log::{Subscription, Update};
use cluster_mesh::Channel;
use futures_util::future::join_all;
use media_model::{Fault, task::WaitReason};
use platform_runtime::{
    conditions::{Condition, MINUTE},
    spawn,
};
use proto::{error::NodeError, id::NodeId, store::View, time::LogTime};
use state_library::{tasks as rows, tasks::TaskEvent};
use state_machine::{application_table::ApplicationTable, applications::Applications};
use tokio::{
    sync::{mpsc, watch},
    task::{Id, JoinSet},
    time::{MissedTickBehavior, interval, timeout},
};
use tokio_util::sync::CancellationToken;

use crate::{
    attempt::{self, Attempt},
    board::{Progress, ProgressReport},
    rules::{
        queue::{ClaimingNode, NodeCapacity, Queue, QueuedTask},
        spec::{Need, Needs},
        status::{Ending, StepLease, has_ended},
    },
    service::Tasks,
    store::{Effects, StoredTask},
};

/// How often progress is reported, and pauses are checked.
const TICK: Duration = Duration::from_millis(500);
/// A node that the leader has not reached for so long has lost its steps.
const LOST_AFTER: Duration = Duration::from_secs(2);
/// How long a stopping node waits for the log to take its steps back.
const RELEASE_WITHIN: Duration = Duration::from_secs(3);
/// The steps that are taken back or failed at once.
const REPAIRS_MAX: usize = 64;

const STEPS_WAITING: Condition = Condition::new(
    "stepsWaiting",
    "Give a node what the steps need, before media.tasks.wait_for_node_s ends them.",
    "/docs/library/tasks.html#if-it-does-not-work",
)
.after(MINUTE);

/// An attempt on this node.
struct RunningAttempt {
    task: String,
    lease: StepLease,
    since: LogTime,
    room: NodeCapacity,
    cancel: CancellationToken,
    progress: watch::Receiver<f64>,
    waiting_for: watch::Receiver<Option<WaitReason>>,
}

/// A change of a step that no attempt makes.
enum Repair {
    TakeBack(StepLease),
    GiveUp(usize, Fault),
}

pub(crate) struct Dispatcher {
    tasks: Tasks,
    changes: Subscription<rows::Tasks>,
    reports: mpsc::Receiver<(NodeId, Bytes)>,
    slots: usize,
    queue: Queue,
    /// The tasks to read again; `None`: all.
    stale: Option<BTreeSet<String>>,
    attempts: JoinSet<()>,
    running: BTreeMap<Id, RunningAttempt>,
    repairs: JoinSet<()>,
    /// What waiting steps need; with a reason if this node lacks it.
    abilities: BTreeMap<Need, Option<String>>,
    /// The nodes with leases that cannot be reached, and since when.
    missing: BTreeMap<NodeId, LogTime>,
    /// The needs that no node meets, and since when.
    unmet: BTreeMap<Needs, LogTime>,
}

pub(crate) fn register_metrics() {
    metrics::gauge!("stoa_media_steps_waiting").set(0.0);
    metrics::gauge!("stoa_media_steps_running").set(0.0);
    attempt::register_metrics();
}

impl Dispatcher {
    pub(crate) fn new(tasks: Tasks) -> Self {
        Self {
            changes: tasks.context.log.subscribe(),
            reports: tasks.context.mesh.subscribe_channel(Channel::Tasks),
            slots: tasks.config.slots(),
            tasks,
            queue: Queue::default(),
            stale: None,
            attempts: JoinSet::new(),
            running: BTreeMap::new(),
            repairs: JoinSet::new(),
            abilities: BTreeMap::new(),
            missing: BTreeMap::new(),
            unmet: BTreeMap::new(),
        }
    }

    pub(crate) async fn run(mut self) {
        let mut ticks = interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        let mut applications = self.tasks.context.log.subscribe::<Applications>();
        loop {
            let has_work = !self.queue.is_empty() || self.is_stale();
            tokio::select! {
                () = self.tasks.stopping.cancelled() => break,
                update = self.changes.next() => self.on_update(update),
                _suspended_or_resumed = applications.next() => self.stale = None,
                Some((node, report)) = self.reports.recv() => {
                    let report = serde_json::from_slice(&report).unwrap_or_default();
                    self.tasks.board.post(node, report);
                    continue;
                }
                Some(ended) = self.attempts.join_next_with_id() => {
                    self.on_attempt_ended(ended.map_or_else(|error| error.id(), |(id, ())| id));
                }
                _ = ticks.tick(), if has_work => self.on_tick(),
            }
            while let Some(update) = self.changes.try_next() {
                self.on_update(update);
            }
            if self.refresh().await.is_ok() {
                self.reconcile();
            }
        }
        self.running.values().for_each(|running| running.cancel.cancel());
        // The leader takes back what is left.
        let _ = timeout(RELEASE_WITHIN, self.attempts.join_all()).await;
    }

    fn is_stale(&self) -> bool {
        self.stale.as_ref().is_none_or(|stale| !stale.is_empty())
    }

    fn on_update(&mut self, update: Update<rows::Tasks>) {
        match (update, &mut self.stale) {
            (Update::Events { events, .. }, Some(stale)) => {
                stale.extend(events.into_iter().filter_map(|event| match event {
                    TaskEvent::Task(id) => Some(id),
                    TaskEvent::Callback(_) | TaskEvent::CallbackDropped => None,
                }));
            }
            _ => self.stale = None,
        }
    }

    fn on_attempt_ended(&mut self, id: Id) {
        if let (Some(running), Some(stale)) = (self.running.remove(&id), &mut self.stale) {
            stale.insert(running.task);
        }
    }

    fn on_tick(&mut self) {
        self.abilities.clear();
        self.learn_abilities();
        self.report();
        while self.repairs.try_join_next().is_some() {}
        if self.repairs.is_empty() && !self.is_stale() && self.is_in_touch() {
            let mut repairs = self.lost_steps();
            repairs.extend(self.hopeless_steps());
            repairs.truncate(REPAIRS_MAX);
            if !repairs.is_empty() {
                self.repairs.spawn(spawn::boxed(repair_all(self.tasks.clone(), repairs)));
            }
        }
    }

    /// Reads the tasks that have changed.
    async fn refresh(&mut self) -> Result<(), NodeError> {
        if !self.is_stale() {
            return Ok(());
        }
        let is_whole = self.stale.is_none();
        let mut ids = self.stale.clone().unwrap_or_else(|| self.queue.tasks().cloned().collect());
        let applications = self.tasks.context.log.state().applications.clone();
        let look = move |view: &dyn View| -> Vec<_> {
            if is_whole {
                ids.extend(rows::open_tasks(view));
            }
            ids.into_iter().map(|id| (summary(view, &applications, &id), id)).collect()
        };
        for (summary, id) in self.tasks.context.log.read(look).await? {
            if summary.is_none() {
                self.tasks.downloads.forget(&id);
            }
            self.queue.set(&id, summary, self.tasks.context.log.log_time());
        }
        self.stale = Some(BTreeSet::new());
        Ok(())
    }

    fn reconcile(&mut self) {
        let running = self.running.values();
        running
            .filter(|it| !self.queue.may_hold(&it.task, it.lease))
            .for_each(|it| it.cancel.cancel());
        self.learn_abilities();
        if self.is_in_touch() && self.tasks.parts.sandbox.admits_work() {
            while self.begin_next().is_some() {}
        }
        metrics::gauge!("stoa_media_steps_waiting").set(self.queue.waiting() as f64);
        metrics::gauge!("stoa_media_steps_running").set(self.running.len() as f64);
    }

    /// Whether this node's view of the tasks is recent, and its commands can be applied.
    fn is_in_touch(&self) -> bool {
        let log = &self.tasks.context.log;
        log.has_leader() && log.entries_to_catch_up() == 0
    }

    fn learn_abilities(&mut self) {
        for need in self.queue.demands() {
            self.abilities.entry(need.clone()).or_insert_with(|| self.tasks.lack(need));
        }
    }

    fn begin_next(&mut self) -> Option<()> {
        let log = &self.tasks.context.log;
        let node = log.node();
        let now = log.log_time();
        let busy: Vec<_> = self.running.values().map(|it| (it.since, it.room)).collect();
        let room = NodeCapacity::of(self.slots, &busy, now)?;
        let reachable = log.reachable();
        let has = |need: &Need| self.abilities.get(need) == Some(&None);
        let (task, lease) = self.queue.next(&ClaimingNode {
            node,
            now,
            room,
            is_idle: busy.is_empty(),
            reachable: &reachable,
            can_run: &|needs| needs.iter().all(has),
            is_outdone: &|needs, wishes| {
                let met = wishes.iter().filter(|wish| has(wish)).count();
                let others = reachable.iter().filter(|other| **other != node);
                met < wishes.len() && self.tasks.board.most_wishes_met(needs, wishes, others) > met
            },
            is_busy_with: &|task, step| {
                self.running.values().any(|it| it.task == task && it.lease.step == step)
            },
        })?;
        let (cancel, (sender, progress)) = (CancellationToken::new(), watch::channel(0.0));
        let (wait_sender, waiting_for) = watch::channel(None);
        let attempt = Attempt {
            tasks: self.tasks.clone(),
            task: task.clone(),
            lease,
            cancel: cancel.clone(),
            progress: sender,
            waiting_for: wait_sender,
            export_suffix: std::sync::OnceLock::new(),
        };
        let id = self.attempts.spawn(spawn::boxed(attempt.run())).id();
        let running =
            RunningAttempt { task, lease, since: now, room, cancel, progress, waiting_for };
        self.running.insert(id, running);
        Some(())
    }

    fn report(&self) {
        let progress = self.running.values().map(|running| Progress {
            task: running.task.clone(),
            step: running.lease.step,
            epoch: running.lease.epoch,
            done: *running.progress.borrow(),
            waiting_for: *running.waiting_for.borrow(),
        });
        let lacks =
            self.abilities.iter().filter_map(|(need, why)| Some((need.clone(), why.clone()?)));
        let report = ProgressReport {
            progress: progress.collect(),
            lacks: lacks.collect(),
            yields_to_calls: !self.tasks.parts.sandbox.admits_work(),
        };
        let (log, mesh) = (&self.tasks.context.log, &self.tasks.context.mesh);
        let message = Bytes::from(serde_json::to_vec(&report).unwrap_or_default());
        for node in log.reachable().into_iter().filter(|node| *node != log.node()) {
            // The next report replaces one that is lost.
            let _ = mesh.send(node, Channel::Tasks, message.clone());
        }
        self.tasks.board.post(log.node(), report);
        self.tasks.board.set_preparing(self.queue.preparing().cloned().collect());
    }

    /// The leases of an earlier process of this node and, for the leader, of unreachable nodes.
    fn lost_steps(&mut self) -> Vec<(String, Repair)> {
        let log = &self.tasks.context.log;
        let now = log.log_time();
        let reachable = log.reachable();
        let holders = self.queue.leases().map(|(_, lease)| lease.node);
        let missing = holders.filter(|node| log.is_leader() && !reachable.contains(node));
        self.missing =
            missing.map(|node| (node, self.missing.get(&node).copied().unwrap_or(now))).collect();
        let is_lost = |(task, lease): &(&str, StepLease)| {
            if lease.node == log.node() {
                return !self.running.values().any(|it| it.task == *task && it.lease == *lease);
            }
            self.missing.get(&lease.node).is_some_and(|since| *since + LOST_AFTER <= now)
        };
        let lost = self.queue.leases().filter(is_lost);
        lost.map(|(task, lease)| (task.to_owned(), Repair::TakeBack(lease))).collect()
    }

    /// For the leader: the steps that no node has been able to run for too long.
    fn hopeless_steps(&mut self) -> Vec<(String, Repair)> {
        let log = &self.tasks.context.log;
        let now = log.log_time();
        let reachable = log.reachable();
        let patience = Duration::from_secs(self.tasks.config.wait_for_node_s);
        let (earlier, mut repairs) = (std::mem::take(&mut self.unmet), Vec::new());
        for needs in self.queue.needs().into_iter().filter(|_| log.is_leader()) {
            let Some(fault) = self.tasks.board.obstacle(needs, &reachable) else { continue };
            STEPS_WAITING.occurred("", format_args!("Steps of tasks wait: {}", fault.message));
            let since = earlier.get(needs).copied().unwrap_or_else(|| {
                tracing::warn!(cause = fault.message, "steps of tasks are waiting");
                now
            });
            self.unmet.insert(needs.clone(), since);
            if since + patience <= now {
                let give_up =
                    |(task, step): (&str, _)| (task.into(), Repair::GiveUp(step, fault.clone()));
                repairs.extend(self.queue.needing(needs).take(REPAIRS_MAX).map(give_up));
            }
        }
        repairs
    }
}

/// `None`: the task is not open, or waits for its application to be resumed.
fn summary(view: &dyn View, applications: &ApplicationTable, id: &str) -> Option<QueuedTask> {
    let task = StoredTask::read(view, id).ok().filter(|task| !has_ended(task.status.state()))?;
    if applications.is_shut_out(&task.scope.library) {
        return None;
    }
    Some(QueuedTask::new(
        (&task.scope.key, task.sequence, task.created_at),
        &task.spec,
        &task.status,
    ))
}

/// What fails here is found again at the next tick.
async fn repair_all(tasks: Tasks, repairs: Vec<(String, Repair)>) {
    join_all(repairs.iter().map(|(task, repair)| apply_repair(&tasks, task, repair))).await;
}

async fn apply_repair(tasks: &Tasks, task: &str, repair: &Repair) {
    if let Repair::TakeBack(StepLease { step, node, .. }) = repair {
        tracing::info!(task, step, node = node.0, "a step is taken back from its node");
    }
    let effects = Effects::default();
    let repairing = tasks.change(task, &effects, |spec, status, now| match repair {
        Repair::TakeBack(lease) => status.end(spec, *lease, Ending::Lost, now),
        Repair::GiveUp(step, fault) => status.give_up(spec, *step, fault.clone(), now),
    });
    if let Err(error) = repairing.await {
        tracing::debug!(task, %error, "a step could not be changed");
    }
}
