//! The agent service of a node: one task between its workers' sockets, the log and the other nodes.

use std::{collections::BTreeMap, time::Duration};

use cluster_log::{LogClient, Subscription, Update};
use cluster_mesh::{Channel, Mesh};
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
};
use state_calls::agents::{
    AgentCommand, AgentEvent, AgentTable, Agents, Job, JobAction, JobKey, Pool, Status,
    WorkerSocket, check_pool,
};
use tokio::{
    sync::{mpsc, oneshot},
    time::{Instant, MissedTickBehavior},
};

use crate::agent_workers::{
    counters,
    directory::{Directory, PeerMessage},
    host::{Effect, HostedWorker, Order, Report},
    scheduler::Scheduler,
    worker::Worker,
};

/// Most workers of one node. Their list fits into one message to the other nodes.
const WORKERS_MAX: usize = 1_024;
/// Requests that wait for the task; further sockets wait with theirs.
const REQUESTS_MAX: usize = 1_024;
/// Orders that wait for one socket; a worker that is further behind is disconnected.
const ORDERS_MAX: usize = 4_096;
const TICK: Duration = Duration::from_millis(500);
/// The leader forgets a pool that has had no worker for this long. Workers stop reconnecting after
/// two minutes.
const POOL_KEPT_FOR: Duration = Duration::from_mins(5);

/// The way to a node's agent service. Cheap to clone.
#[derive(Clone, Debug)]
pub struct AgentService {
    requests: mpsc::Sender<Request>,
}

/// A socket's end of a registered worker.
#[derive(Debug)]
pub struct Connection {
    worker: String,
    requests: mpsc::Sender<Request>,
    orders: mpsc::Receiver<Order>,
}

enum Request {
    Register(Worker, mpsc::Sender<Order>, oneshot::Sender<Result<(), NodeError>>),
    Report(String, Report),
    Close { worker: String, by_worker: bool },
    List(oneshot::Sender<Vec<Worker>>),
}

impl AgentService {
    /// Starts the task, which ends with the last handle and connection.
    #[must_use]
    pub fn start(log: LogClient, mesh: Mesh) -> Self {
        counters::register();

        let (requests, queue) = mpsc::channel(REQUESTS_MAX);
        let updates = log.subscribe::<Agents>();
        let service = Service {
            log,
            mesh,
            hosted: BTreeMap::new(),
            directory: Directory::default(),
            scheduler: Scheduler::default(),
            vacant_pools: BTreeMap::new(),
            is_idle: false,
        };
        spawn::task(service.run(queue, updates));
        Self { requests }
    }

    /// Registers a worker of this node.
    ///
    /// # Errors
    /// Its names are invalid, a limit is reached, or the node is stopping.
    pub async fn register(&self, worker: Worker) -> Result<Connection, NodeError> {
        let id = worker.id.clone();
        let (sender, orders) = mpsc::channel(ORDERS_MAX);
        self.ask(|reply| Request::Register(worker, sender, reply)).await??;
        Ok(Connection { worker: id, requests: self.requests.clone(), orders })
    }

    /// The workers of all nodes that this one hears from.
    ///
    /// # Errors
    /// The node is stopping.
    pub async fn workers(&self) -> Result<Vec<Worker>, NodeError> {
        self.ask(Request::List).await
    }

    async fn ask<T>(
        &self,
        request: impl FnOnce(oneshot::Sender<T>) -> Request,
    ) -> Result<T, NodeError> {
        let (reply, answer) = oneshot::channel();
        // A failure drops `reply`.
        let _ = self.requests.send(request(reply)).await;
        answer.await.map_err(|_| ErrorCode::NodeDraining.into())
    }
}

impl Connection {
    /// The next order; `None` when the service has given the worker up. Cancel safe.
    pub async fn next_order(&mut self) -> Option<Order> {
        self.orders.recv().await
    }

    /// Passes on what the worker says.
    pub async fn report(&self, report: Report) {
        // If the task has ended, so have the orders.
        let _ = self.requests.send(Request::Report(self.worker.clone(), report)).await;
    }

    /// Ends the registration. `by_worker` says that the worker's side broke off, so that it may be
    /// dead.
    pub async fn close(self, by_worker: bool) {
        let _ = self.requests.send(Request::Close { worker: self.worker, by_worker }).await;
    }
}

struct Service {
    log: LogClient,
    mesh: Mesh,
    /// This node's workers with the queues of their sockets, by id.
    hosted: BTreeMap<String, (HostedWorker, mpsc::Sender<Order>)>,
    directory: Directory,
    scheduler: Scheduler,
    /// On the leader, the pools without workers, and since when they have none.
    vacant_pools: BTreeMap<Pool, Instant>,
    /// The last tick found nothing to look after. Then there are none until something happens.
    is_idle: bool,
}

impl Service {
    async fn run(
        mut self,
        mut requests: mpsc::Receiver<Request>,
        mut updates: Subscription<Agents>,
    ) {
        let mut messages = self.mesh.subscribe_channel(Channel::Agents);
        let mut ticks = tokio::time::interval(TICK);
        ticks.set_missed_tick_behavior(MissedTickBehavior::Delay);
        loop {
            tokio::select! {
                request = requests.recv() => match request {
                    Some(request) => self.on_request(request),
                    None => return,
                },
                update = updates.next() => self.on_update(update),
                Some((node, frame)) = messages.recv() => match postcard::from_bytes(&frame) {
                    Ok(message) => self.on_message(node, message),
                    // No finding: it concerns one message.
                    Err(error) => tracing::warn!(%error, "malformed message about agents"),
                },
                _ = ticks.tick(), if !self.is_idle => self.on_tick(),
            }
            // One plan for all that has come meanwhile.
            for _ in 0..REQUESTS_MAX {
                match (updates.try_next(), requests.try_recv().ok()) {
                    (None, None) => break,
                    (update, request) => {
                        update.into_iter().for_each(|update| self.on_update(update));
                        request.into_iter().for_each(|request| self.on_request(request));
                    }
                }
            }
            self.carry_out_effects();
            self.make_offers();
            self.carry_out_effects();
        }
    }

    fn on_request(&mut self, request: Request) {
        self.is_idle = false;
        match request {
            Request::Register(worker, orders, reply) => {
                let _ = reply.send(self.register(worker, orders));
            }
            Request::Report(worker, report) => {
                if let Some((hosted, _)) = self.hosted.get_mut(&worker) {
                    hosted.handle_report(Instant::now(), &self.log.state().agents, report);
                }
            }
            Request::Close { worker, by_worker } => self.unregister(&worker, by_worker),
            Request::List(reply) => {
                let _ = reply.send(self.workers().cloned().collect());
            }
        }
    }

    fn on_update(&mut self, update: Update<Agents>) {
        self.is_idle = false;
        // The next tick makes up for a gap.
        let Update::Events { events, .. } = update else { return };
        let state = self.log.state();
        for event in events {
            match event {
                AgentEvent::JobChanged(job) => {
                    for (hosted, _) in self.hosted.values_mut() {
                        hosted.reconcile(Instant::now(), &state.agents, &job.id);
                    }
                }
                AgentEvent::JobsRefused(room) => {
                    counters::refusals("jobs").increment(1);
                    tracing::warn!(%room, "agent jobs were not created: a limit of jobs is reached");
                }
                AgentEvent::DispatchesChanged => {}
            }
        }
    }

    fn on_message(&mut self, node: NodeId, message: PeerMessage) {
        self.is_idle = false;
        match message {
            PeerMessage::Workers(workers) => self.directory.set(Instant::now(), node, workers),
            PeerMessage::Offer { job, worker } => match self.hosted.get_mut(&worker) {
                Some((hosted, _)) => {
                    hosted.handle_offer(Instant::now(), &self.log.state().agents, node, job);
                }
                None => self.send(node, PeerMessage::Declined { job, worker }),
            },
            PeerMessage::Declined { job, worker } => self.scheduler.handle_declined(&job, &worker),
        }
    }

    fn on_tick(&mut self) {
        let now = Instant::now();
        let state = self.log.state();
        let agents = &state.agents;

        self.directory.expire(now);
        for (hosted, _) in self.hosted.values_mut() {
            hosted.handle_tick(now, agents);
        }
        if !self.hosted.is_empty() {
            self.publish_workers();
        }
        if self.log.has_leader() {
            self.release_strays(agents);
            self.add_pools(agents);
        }
        self.remove_vacant_pools(now, agents);
        self.record_gauges(agents);
        self.is_idle = agents.is_empty() && self.hosted.is_empty() && self.directory.is_empty();
    }

    fn register(&mut self, worker: Worker, orders: mpsc::Sender<Order>) -> Result<(), NodeError> {
        if self.hosted.len() >= WORKERS_MAX {
            counters::refusals("workers").increment(1);
            let message = format!("the node has {WORKERS_MAX} workers already");
            return Err(NodeError::new(ErrorCode::TooMany, message));
        }
        let state = self.log.state();
        check_pool(&state.agents, &worker.pool).inspect_err(|error| {
            if error.code == ErrorCode::TooMany {
                counters::refusals("pools").increment(1);
            }
        })?;

        if !state.agents.has_pool(&worker.pool) {
            self.submit(&AgentCommand::AddPool(worker.pool.clone()));
        }
        self.hosted.insert(worker.id.clone(), (HostedWorker::new(worker), orders));
        self.publish_workers();
        Ok(())
    }

    fn unregister(&mut self, worker: &str, by_worker: bool) {
        let Some((mut hosted, _)) = self.hosted.remove(worker) else { return };
        hosted.handle_closed(by_worker);
        // First, so that the leader does not offer it the jobs that it gives up.
        self.publish_workers();
        for effect in hosted.take_effects() {
            self.carry_out(worker, effect);
        }
    }

    /// Gives up the jobs that the state ascribes to this node and no worker here has, as after a
    /// restart.
    fn release_strays(&self, agents: &AgentTable) {
        let node = self.log.node();
        for job in agents.jobs() {
            let here = job.running().filter(|run| run.node == node);
            let Some(assignment) = here.filter(|run| run.socket == WorkerSocket::Open) else {
                continue;
            };
            let worker = &assignment.worker;
            let action = match self.hosted.get(worker) {
                Some((hosted, _)) if hosted.has_job(&job.key.id) => continue,
                Some(_) => JobAction::Release { worker: worker.clone() },
                None => JobAction::Detach { worker: worker.clone(), by_worker: false },
            };
            self.submit(&AgentCommand::Job(job.key.clone(), action));
        }
    }

    /// Repeats an `AddPool` that was lost, or overtaken by the leader's `RemovePool`.
    fn add_pools(&self, agents: &AgentTable) {
        for pool in self.hosted.values().map(|(hosted, _)| &hosted.worker.pool) {
            if !agents.has_pool(pool) && check_pool(agents, pool).is_ok() {
                self.submit(&AgentCommand::AddPool(pool.clone()));
            }
        }
    }

    fn remove_vacant_pools(&mut self, now: Instant, agents: &AgentTable) {
        let before = std::mem::take(&mut self.vacant_pools);
        if !self.log.is_leader() {
            return;
        }
        for pool in agents.pools() {
            if self.workers().any(|worker| worker.pool == *pool) {
                continue;
            }
            let since = before.get(pool).copied().unwrap_or(now);
            if now >= since + POOL_KEPT_FOR {
                self.submit(&AgentCommand::RemovePool(pool.clone()));
            }
            self.vacant_pools.insert(pool.clone(), since);
        }
    }

    fn make_offers(&mut self) {
        if !self.log.is_leader() {
            self.scheduler = Scheduler::default();
            return;
        }

        let state = self.log.state();
        let log_time = self.log.log_time();
        let may_start = |job: &&Job| match job.status {
            // A first attempt must not wait for this clock to catch up with the entry's.
            Status::Waiting { not_before } => not_before <= log_time.max(job.created_at),
            Status::Running(_) | Status::Stopping { .. } | Status::Ended { .. } => false,
        };
        let waiting: Vec<&Job> = state.agents.waiting().filter(may_start).collect();
        let hosted = self.hosted.values().map(|(hosted, _)| &hosted.worker);
        let workers: Vec<&Worker> = hosted.chain(self.directory.workers()).collect();

        let offers = self.scheduler.plan(Instant::now(), &waiting, &workers).into_iter();
        let offers: Vec<(NodeId, JobKey, String)> =
            offers.map(|(job, worker)| (worker.node, job, worker.id.clone())).collect();
        for (node, job, worker) in offers {
            self.send(node, PeerMessage::Offer { job, worker });
        }
    }

    fn carry_out_effects(&mut self) {
        let mut effects = Vec::new();
        for (id, (hosted, _)) in &mut self.hosted {
            effects.extend(hosted.take_effects().into_iter().map(|effect| (id.clone(), effect)));
        }
        for (worker, effect) in effects {
            self.carry_out(&worker, effect);
        }
    }

    fn carry_out(&mut self, worker: &str, effect: Effect) {
        match effect {
            Effect::Submit(job, action) => self.submit(&AgentCommand::Job(job, action)),
            Effect::Decline(leader, job) => {
                self.send(leader, PeerMessage::Declined { job, worker: worker.to_owned() });
            }
            Effect::Order(order) => {
                let Some((_, orders)) = self.hosted.get(worker) else { return };
                // A socket that has ended is followed by its own `Close`.
                if let Err(mpsc::error::TrySendError::Full(_)) = orders.try_send(order) {
                    counters::refusals("orders").increment(1);
                    // No finding: the worker connects again.
                    tracing::warn!(worker, "disconnecting an agent worker that does not read");
                    self.unregister(worker, false);
                }
            }
        }
    }

    /// Whatever is lost is submitted again by a later tick.
    fn submit(&self, command: &AgentCommand) {
        drop(self.log.submit::<Agents>(command));
    }

    fn send(&mut self, node: NodeId, message: PeerMessage) {
        if node == self.log.node() {
            self.on_message(node, message);
        } else {
            message.send(&self.mesh, [node]);
        }
    }

    fn publish_workers(&self) {
        let workers = self.hosted.values().map(|(hosted, _)| hosted.worker.clone()).collect();
        let peers = self.log.reachable().into_iter().filter(|node| *node != self.log.node());
        PeerMessage::Workers(workers).send(&self.mesh, peers);
    }

    fn workers(&self) -> impl Iterator<Item = &Worker> {
        self.hosted.values().map(|(hosted, _)| &hosted.worker).chain(self.directory.workers())
    }

    fn record_gauges(&self, agents: &AgentTable) {
        let unserved = agents.unserved(&self.log.state().applications).count();
        let waiting = agents.waiting().count() + unserved;
        let running = agents.jobs().filter_map(Job::running).count();
        metrics::gauge!("stoa_agent_workers").set(self.hosted.len() as f64);
        metrics::gauge!("stoa_agent_jobs", "state" => "waiting").set(waiting as f64);
        metrics::gauge!("stoa_agent_jobs", "state" => "running").set(running as f64);
    }
}
