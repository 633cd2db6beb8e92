//! Agents: programs that workers start for rooms.
//!
//! A [`Dispatch`] is a room's request for an agent by name. For each [`Pool`] of workers with that
//! name it yields a [`Job`], for the room or for each person. The log holds the pools, dispatches
//! and jobs; workers and their load are soft state of `rooms-routes`. A worker gets a job's token
//! only after the log has assigned the job to it, so no job runs twice.
//!
//! These jobs are not those of [`state_machine::jobs`]: they run outside the nodes, and outlive the
//! node that assigned them.
//!
//! Codemap: `dispatches` their commands and limits; `creation` which jobs a room needs; `lifecycle`
//! assignment, end and restart of a job; `room_events` what joins and departures mean for jobs;
//! `dialled_rooms` where none starts again; `webhooks`.

mod creation;
mod dialled_rooms;
mod dispatches;
mod lifecycle;
mod room_events;
#[cfg(test)]
mod tests;
mod webhooks;

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{Identity, NodeId, RoomName, RoomSid},
    media::PlayoutDelay,
    room::{self, RoomSettings, model::NAME_BYTES_MAX},
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, Tick, Transaction, agent_table, application_sweep::Sweep, check_size,
    standing_table,
};
pub use state_machine::{
    agent_model::{
        Assignment, Dispatch, DispatchSpec, JOIN_WITHIN, Job, JobKey, JobType, Outcome, Pool,
        Presence, REJOIN_WITHIN, RestartPolicy, Status, WorkerSocket,
    },
    agent_table::AgentTable,
};

pub use self::{
    creation::id_from,
    dispatches::{check_specs, missing_specs},
};

/// Most pools of a cluster.
pub const POOLS_MAX: usize = 1_024;
/// Most jobs of a cluster, ended ones of open rooms included.
pub const JOBS_MAX: usize = 65_536;
/// Most jobs of one room.
pub const JOBS_OF_ROOM_MAX: usize = 1_024;
/// Most jobs of a room and its breakout rooms, with `Rule::MeetingQuotas`.
pub const JOBS_OF_MEETING_MAX: usize = JOBS_MAX / 8;
/// Most dispatches of one room, without that of the unnamed agent.
pub const DISPATCHES_OF_ROOM_MAX: usize = 32;
/// Most bytes of metadata and attributes in all dispatches of one room, which share a row.
pub const DISPATCH_BYTES_OF_ROOM_MAX: usize = 768 << 10;
/// The same for a room and its breakout rooms, with `Rule::MeetingQuotas`.
pub const DISPATCH_BYTES_OF_MEETING_MAX: usize = 8 << 20;
/// A job is not restarted after this many failures in a row.
pub const ATTEMPTS_MAX: u32 = 5;
/// The longest name of a deployment.
const DEPLOYMENT_BYTES_MAX: usize = 64;
/// Commands of one tick at most, so that a lost node does not hold up calls.
const DUE_MAX: usize = 256;

/// A command about agents. Applied twice in a row, each has the effect of one.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum AgentCommand {
    /// Adds a dispatch to a room.
    CreateDispatch {
        room: RoomName,
        /// Opens it if necessary; `None`: it must be open.
        opening: Option<Opening>,
        /// The id of the dispatch.
        id: String,
        /// What it asks for.
        spec: DispatchSpec,
    },
    /// Adds the dispatches whose agents a room has not asked for yet. In a room that this command
    /// opens, they replace the dispatch of the unnamed agent.
    EnsureDispatches {
        room: RoomName,
        /// Opens it if necessary; `None`: it must be open.
        opening: Option<Opening>,
        /// What they ask for.
        specs: Vec<DispatchSpec>,
    },
    /// Deletes a dispatch and cancels its jobs.
    DeleteDispatch { room: RoomName, id: String },
    /// Makes a pool known, with jobs for the rooms that are open.
    AddPool(Pool),
    /// Forgets a pool that has no workers, and the jobs that wait for it. Their dispatches stay.
    RemovePool(Pool),
    /// Changes a job, if it exists and is in a state that allows the change.
    Job(JobKey, JobAction),
}

/// What a room is opened with.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Opening {
    pub sid: RoomSid,
    pub settings: RoomSettings,
    /// Its playout delay, which encoded settings lack.
    pub playout_delay: Option<PlayoutDelay>,
}

/// A change of a job.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum JobAction {
    /// Gives a waiting job to the worker that accepted it.
    Assign {
        worker: String,
        /// The node of its socket.
        node: NodeId,
        /// The identity that it chose for the agent.
        identity: Identity,
    },
    /// Lets a job wait again whose assignment did not reach its worker. That is no failure.
    Release { worker: String },
    /// Notes the new socket of a running job's worker, if the former one is gone.
    Reattach {
        /// The worker's new id.
        worker: String,
        /// The node of its socket.
        node: NodeId,
    },
    /// Notes that the socket of a running job's worker is gone.
    Detach {
        worker: String,
        /// The worker's side broke off; see [`WorkerSocket`].
        by_worker: bool,
    },
    /// Ends a job as a worker says: any worker while it waits, and else its own.
    Finish {
        worker: String,
        /// How it ended.
        outcome: Outcome,
    },
    /// Ends a job whose agent is overdue.
    Expire,
}

/// What the nodes' agent services act on.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum AgentEvent {
    /// A job was made, changed or removed.
    JobChanged(JobKey),
    /// The dispatches of a room changed.
    DispatchesChanged,
    /// Jobs were not made, because the cluster, the meeting or the room has as many as it may.
    JobsRefused(RoomName),
}

/// The agent domain.
pub struct Agents;

impl Domain for Agents {
    const TAG: u8 = agent_table::TAG;
    const TRACE_NAME: &'static str = "state::agents::Agents";
    type Command = AgentCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = AgentEvent;

    fn apply(tx: &mut Transaction<'_>, command: AgentCommand) -> Result<(), NodeError> {
        match command {
            AgentCommand::CreateDispatch { room, opening, id, spec } => {
                dispatches::create(tx, &room, opening, id, spec)
            }
            AgentCommand::EnsureDispatches { room, opening, specs } => {
                dispatches::ensure(tx, &room, opening, specs)
            }
            AgentCommand::DeleteDispatch { room, id } => dispatches::delete(tx, &room, &id),
            AgentCommand::AddPool(pool) => add_pool(tx, pool),
            AgentCommand::RemovePool(pool) => {
                remove_pool(tx, &pool);
                Ok(())
            }
            AgentCommand::Job(key, action) => lifecycle::apply(tx, &key, action),
        }
    }

    fn follow(tx: &mut Transaction<'_>, events: &[room::RoomEvent]) {
        if !tx.state().agents.is_empty() {
            room_events::follow(tx, events);
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<AgentCommand> {
        let due = |job: &Job| {
            if job.is_expired(tick.now) {
                return Some(AgentCommand::Job(job.key.clone(), JobAction::Expire));
            }
            let lost = job.running().filter(|assignment| {
                assignment.socket == WorkerSocket::Open
                    && !tick.reachable.contains(&assignment.node)
            })?;
            let detach = JobAction::Detach { worker: lost.worker.clone(), by_worker: false };
            Some(AgentCommand::Job(job.key.clone(), detach))
        };
        tick.state.agents.jobs().filter_map(due).take(DUE_MAX).collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        sweep.remove_owned(
            tx,
            &agent_table::POOLS,
            |pool| &pool.namespace,
            |tx, _, pool| remove_pool(tx, &pool),
        );
        sweep.remove_owned(
            tx,
            &agent_table::DISPATCHES,
            |row| row.room.as_str(),
            |tx, _, row| agent_table::remove_dispatches(tx, &row.room),
        );
    }
}

impl Growth for AgentCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

/// Checks that workers of a pool may register.
///
/// # Errors
/// A name is invalid, or the pool is new and there are [`POOLS_MAX`] others.
pub fn check_pool(agents: &AgentTable, pool: &Pool) -> Result<(), NodeError> {
    check_agent(&pool.agent_name, &pool.deployment)?;
    check_size("namespace", pool.namespace.len(), NAME_BYTES_MAX)?;
    if !agents.has_pool(pool) && agents.pools().count() >= POOLS_MAX {
        let message = format!("workers of {POOLS_MAX} other agents are registered");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    Ok(())
}

fn add_pool(tx: &mut Transaction<'_>, pool: Pool) -> Result<(), NodeError> {
    check_pool(&tx.state().agents, &pool)?;
    if tx.state().agents.has_pool(&pool) {
        return Ok(());
    }

    agent_table::put_pool(tx, pool);
    let rooms: Vec<RoomName> = tx.state().rooms.names().cloned().collect();
    for room in &rooms {
        creation::create_missing(tx, room, None);
    }
    Ok(())
}

fn remove_pool(tx: &mut Transaction<'_>, pool: &Pool) {
    let waiting = tx.state().agents.waiting().filter(|job| job.pool == *pool);
    let waiting: Vec<JobKey> = waiting.map(|job| job.key.clone()).collect();
    for key in &waiting {
        remove_job(tx, key);
    }
    agent_table::remove_pool(tx, pool);
}

fn put_job(tx: &mut Transaction<'_>, job: Job) {
    tx.emit::<Agents>(vec![AgentEvent::JobChanged(job.key.clone())]);
    if !matches!(job.status, Status::Waiting { .. } | Status::Running(_)) {
        standing_table::announce_change(tx, &job.key.room, None);
    }
    agent_table::put_job(tx, job);
}

fn remove_job(tx: &mut Transaction<'_>, key: &JobKey) {
    tx.emit::<Agents>(vec![AgentEvent::JobChanged(key.clone())]);
    standing_table::announce_change(tx, &key.room, None);
    agent_table::remove_job(tx, key);
}

/// Copies of the jobs of a room that `matches` selects.
fn select_jobs(tx: &Transaction<'_>, room: &RoomName, matches: impl Fn(&Job) -> bool) -> Vec<Job> {
    tx.state().agents.jobs_of(room).filter(|job| matches(job)).cloned().collect()
}

/// The rule for deployments is LiveKit's.
fn check_agent(agent_name: &str, deployment: &str) -> Result<(), NodeError> {
    check_size("agent_name", agent_name.len(), NAME_BYTES_MAX)?;
    check_size("deployment", deployment.len(), DEPLOYMENT_BYTES_MAX)?;
    if deployment.contains(|letter: char| letter == '_' || letter.is_whitespace()) {
        let message = "deployment may contain neither an underscore nor white space";
        return Err(NodeError::new(ErrorCode::MalformedRequest, message));
    }
    Ok(())
}
