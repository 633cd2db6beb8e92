//! A worker of this node: its offers and its jobs, kept in step with the replicated state.
//!
//! It does no I/O. Each command is repeated with every tick until the state shows its effect, so a
//! command may be lost.

use std::{collections::BTreeMap, time::Duration};

use platform_auth::Description;
use proto::id::{Identity, NodeId};
use state_calls::agents::{AgentTable, Job, JobAction, JobKey, Outcome, WorkerSocket};
use tokio::time::Instant;

use crate::agent_workers::{counters, worker::Worker};

/// A worker has this long to answer an offer.
pub(crate) const ANSWER_WITHIN: Duration = Duration::from_secs(10);
/// Python's workers forget a job 7.5 s after they have accepted it.
const ASSIGN_WITHIN: Duration = Duration::from_secs(7);

/// What a worker says.
#[derive(Clone, Debug, PartialEq)]
pub enum Report {
    /// Its state.
    Load {
        /// From 0 to 1.
        load: f32,
        /// Whether it refuses new jobs; `None`: as before.
        is_full: Option<bool>,
    },
    /// It takes the job that it was offered.
    Accepted {
        /// The job's id.
        job: String,
        /// The agent's identity.
        identity: Identity,
        /// The agent's name, metadata and attributes.
        description: Description,
    },
    /// It leaves the job to other workers.
    Declined {
        /// The job's id.
        job: String,
    },
    /// A job that it runs or was offered is over.
    Finished {
        /// The job's id.
        job: String,
        /// How it ended.
        outcome: Outcome,
    },
    /// The ids of the jobs that it got over an earlier socket, and still runs.
    Running(Vec<String>),
}

/// What a worker is to be told.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Order {
    /// Asks whether it takes a job.
    Offer(JobKey),
    /// Gives it the job, with a token for an agent of this description.
    Assign(JobKey, Description),
    /// Ends the job of this id.
    Terminate(String),
}

/// What the service is to do for a worker.
#[derive(Debug)]
pub(crate) enum Effect {
    Order(Order),
    Submit(JobKey, JobAction),
    /// Tells the node that made an offer that it has come to nothing.
    Decline(NodeId, JobKey),
}

/// A worker of this node.
#[derive(Debug)]
pub(crate) struct HostedWorker {
    pub(crate) worker: Worker,
    /// By job id. The scheduler bounds the offers, and the replicated state the rest.
    jobs: BTreeMap<String, (JobKey, Stage)>,
    effects: Vec<Effect>,
}

/// How far a job has come with this worker.
#[derive(Debug)]
enum Stage {
    /// The leader offers it, but this node has not applied the entry that made it.
    Unknown {
        leader: NodeId,
        until: Instant,
    },
    Offered {
        leader: NodeId,
        until: Instant,
    },
    /// The assignment is on its way through the log.
    Accepted {
        until: Instant,
        identity: Identity,
        description: Description,
    },
    Running,
    /// The outcome is on its way through the log.
    Finished(Outcome),
}

impl HostedWorker {
    pub(crate) const fn new(worker: Worker) -> Self {
        Self { worker, jobs: BTreeMap::new(), effects: Vec::new() }
    }

    pub(crate) fn handle_offer(
        &mut self,
        now: Instant,
        agents: &AgentTable,
        leader: NodeId,
        job: JobKey,
    ) {
        // A new leader repeats the offers that are open.
        let id = job.id.clone();
        let stage = Stage::Unknown { leader, until: now + ANSWER_WITHIN };
        self.jobs.entry(id.clone()).or_insert((job, stage));
        self.reconcile(now, agents, &id);
    }

    pub(crate) fn handle_report(&mut self, now: Instant, agents: &AgentTable, report: Report) {
        match report {
            Report::Load { load, is_full } => {
                self.worker.load = load;
                self.worker.is_full = is_full.unwrap_or(self.worker.is_full);
            }
            Report::Accepted { job, identity, description } => {
                if let Some((_, stage @ Stage::Offered { .. })) = self.jobs.get_mut(&job) {
                    counters::offers("accepted").increment(1);
                    *stage = Stage::Accepted { until: now + ASSIGN_WITHIN, identity, description };
                    self.reconcile(now, agents, &job);
                }
            }
            Report::Declined { job } => {
                if let Some((key, Stage::Offered { leader, .. })) = self.jobs.get(&job) {
                    counters::offers("declined").increment(1);
                    self.effects.push(Effect::Decline(*leader, key.clone()));
                    self.jobs.remove(&job);
                }
            }
            Report::Finished { job, outcome } => {
                if let Some((_, stage @ (Stage::Offered { .. } | Stage::Running))) =
                    self.jobs.get_mut(&job)
                {
                    *stage = Stage::Finished(outcome);
                    self.reconcile(now, agents, &job);
                }
            }
            Report::Running(ids) => self.on_running(now, agents, ids),
        }
    }

    /// Brings all jobs in step with the state.
    pub(crate) fn handle_tick(&mut self, now: Instant, agents: &AgentTable) {
        let ids: Vec<String> = self.jobs.keys().cloned().collect();
        for id in ids {
            self.reconcile(now, agents, &id);
        }
        let running = self.jobs.values().filter(|(_, stage)| matches!(stage, Stage::Running));
        self.worker.jobs = u32::try_from(running.count()).unwrap_or(u32::MAX);
    }

    /// Gives up everything, because the socket is gone.
    pub(crate) fn handle_closed(&mut self, by_worker: bool) {
        for (key, stage) in std::mem::take(&mut self.jobs).into_values() {
            let worker = self.worker.id.clone();
            self.effects.push(match stage {
                Stage::Unknown { leader, .. } | Stage::Offered { leader, .. } => {
                    Effect::Decline(leader, key)
                }
                Stage::Accepted { .. } => Effect::Submit(key, JobAction::Release { worker }),
                Stage::Running => Effect::Submit(key, JobAction::Detach { worker, by_worker }),
                Stage::Finished(outcome) => {
                    Effect::Submit(key, JobAction::Finish { worker, outcome })
                }
            });
        }
    }

    /// Brings one job in step with the state, if it is this worker's.
    pub(crate) fn reconcile(&mut self, now: Instant, agents: &AgentTable, id: &str) {
        let Some((key, stage)) = self.jobs.remove(id) else { return };
        if let Some(stage) = self.advance(now, &key, agents.job(&key), stage) {
            self.jobs.insert(key.id.clone(), (key, stage));
        }
    }

    pub(crate) fn take_effects(&mut self) -> Vec<Effect> {
        std::mem::take(&mut self.effects)
    }

    /// Whether it runs a job or is about to.
    pub(crate) fn has_job(&self, id: &str) -> bool {
        self.jobs.contains_key(id)
    }

    /// The next stage of a job; `None` when this worker is done with it.
    fn advance(
        &mut self,
        now: Instant,
        key: &JobKey,
        job: Option<&Job>,
        stage: Stage,
    ) -> Option<Stage> {
        let is_waiting = job.is_some_and(Job::is_waiting);
        let running = job.and_then(Job::running);
        let is_own = running.is_some_and(|assignment| assignment.worker == self.worker.id);
        let is_detached = running.is_some_and(|assignment| assignment.socket != WorkerSocket::Open);
        let worker = self.worker.id.clone();
        let node = self.worker.node;

        let (effect, next) = match stage {
            Stage::Unknown { leader, until } | Stage::Offered { leader, until } if until <= now => {
                counters::offers("unanswered").increment(1);
                (Effect::Decline(leader, key.clone()), None)
            }
            Stage::Unknown { leader, until } if is_waiting => {
                (Effect::Order(Order::Offer(key.clone())), Some(Stage::Offered { leader, until }))
            }
            Stage::Unknown { .. } => return job.is_none().then_some(stage),
            Stage::Offered { .. } => return is_waiting.then_some(stage),
            // If the assignment is applied after all, the service releases the job.
            Stage::Accepted { until, .. } if until <= now => return None,
            Stage::Accepted { description, .. } if is_own => {
                self.worker.jobs = self.worker.jobs.saturating_add(1);
                (Effect::Order(Order::Assign(key.clone(), description)), Some(Stage::Running))
            }
            Stage::Accepted { ref identity, .. } if is_waiting => {
                let assign = JobAction::Assign { worker, node, identity: identity.clone() };
                (Effect::Submit(key.clone(), assign), Some(stage))
            }
            Stage::Running | Stage::Finished(_) if is_detached => {
                (Effect::Submit(key.clone(), JobAction::Reattach { worker, node }), Some(stage))
            }
            Stage::Running if running.is_none() => {
                (Effect::Order(Order::Terminate(key.id.clone())), None)
            }
            Stage::Finished(ref outcome) if is_own || is_waiting => {
                let finish = JobAction::Finish { worker, outcome: outcome.clone() };
                (Effect::Submit(key.clone(), finish), Some(stage))
            }
            // The state may still name this worker's former socket.
            Stage::Running | Stage::Finished(_) => return running.is_some().then_some(stage),
            Stage::Accepted { .. } => return None,
        };
        self.effects.push(effect);
        next
    }

    /// Takes over the jobs that a worker brings along, and ends those that were given up meanwhile.
    fn on_running(&mut self, now: Instant, agents: &AgentTable, ids: Vec<String>) {
        let of_pool = agents.jobs().filter(|job| job.pool == self.worker.pool);
        let running: BTreeMap<&str, &JobKey> = of_pool
            .filter(|job| job.running().is_some())
            .map(|job| (job.key.id.as_str(), &job.key))
            .collect();
        for id in ids {
            match running.get(id.as_str()) {
                Some(key) => {
                    self.jobs.entry(id.clone()).or_insert_with(|| ((*key).clone(), Stage::Running));
                    self.reconcile(now, agents, &id);
                }
                None => self.effects.push(Effect::Order(Order::Terminate(id))),
            }
        }
    }
}
