//! Jobs: work under an epoch lease, with attempts, back-off, a deadline and a result.
//!
//! A node claims a queued job in the log before it does any of it. The leader releases the leases
//! of nodes that it cannot reach, so leases need no renewal and an idle cluster writes nothing.
//! Every report carries its epoch, which fences off earlier holders.

mod model;
mod table;
#[cfg(test)]
mod tests;

use alloc::{boxed::Box, format, string::String, vec, vec::Vec};

use proto::{
    backoff::Backoff,
    error::{ErrorCode, NodeError},
    id::NodeId,
    lease::Lease,
    level::Rule,
    time::LogTime,
};

pub use self::{
    model::{
        AttemptReport, Job, JobAction, JobCommand, JobId, JobKind, JobPolicy, JobStatus, create,
        put, remove,
    },
    table::JobTable,
};
use crate::{
    Domain, Growth, State, Table, Tick, Transaction,
    application_sweep::{ROWS_EACH, Sweep},
    endings::{self, Thing},
    key,
};

/// Most jobs of one kind, finished ones included.
pub const JOBS_OF_KIND_MAX: usize = 65_536;
/// The same without [`Rule::MoreJobs`].
pub(crate) const JOBS_OF_KIND_LEGACY_MAX: usize = 4_096;
/// Jobs that are released or expired in one tick at most.
const DUE_MAX: usize = 4_096;
/// The largest spec, checkpoint or output.
pub const VALUE_BYTES_MAX: usize = 256 << 10;
/// Errors are cut to this length.
const ERROR_BYTES_MAX: usize = 1_024;

const JOBS: Table<Job> = Table::of::<Jobs>(0);
/// The last epoch that was given, under the empty key.
const EPOCH: Table<u64> = Table::of::<Jobs>(1);

/// A domain whose objects run on one node at a time, under a [`Lease`].
pub trait Leased: Domain {
    /// Names an object.
    type Id: Clone + Send;
    /// Selects the objects that one service runs.
    type Scope: Copy + Send;

    /// The leases that a node holds.
    fn leases(
        state: &State,
        scope: Self::Scope,
        node: NodeId,
    ) -> impl Iterator<Item = (&Self::Id, Lease)>;
    /// The command that takes a lease which has the epoch `instead_of`, or is free.
    fn claim(id: Self::Id, node: NodeId, instead_of: Option<u64>) -> Self::Command;
    /// The command that gives a lease up.
    fn release(id: Self::Id, epoch: u64) -> Self::Command;
}

/// The job domain.
pub struct Jobs;

impl Domain for Jobs {
    const TAG: u8 = 4;
    const TRACE_NAME: &'static str = "state::jobs::Jobs";
    type Command = JobCommand;
    /// The job before the command.
    type Output = Option<Box<Job>>;
    type Reject = NodeError;
    /// A job that changed.
    type Event = JobId;

    fn apply(tx: &mut Transaction<'_>, command: JobCommand) -> Result<Self::Output, NodeError> {
        let JobCommand { job: id, action } = command;
        let before = tx.state().jobs.get(&id).cloned();
        // Whoever puts a paused job again takes it over.
        let is_paused = tx.state().withdrawn_keys.has_paused(|| id.thing());
        let after = match (action, before.clone()) {
            (JobAction::Put { spec, replace, .. }, Some(job))
                if !job.is_finished() && (!replace || (job.spec == spec && !is_paused)) =>
            {
                Some(job)
            }
            (JobAction::Put { spec, policy, .. }, _) => {
                let job = queue(tx, &id, spec, policy)?;
                // The jobs that other domains queue on the side, such as webhooks, are nobody's.
                if tx.command_tag == Some(Self::TAG) {
                    endings::note(tx, &id.thing());
                }
                Some(job)
            }
            (JobAction::Remove, _) | (_, None) => None,
            (JobAction::Claim { node, instead_of }, Some(job)) => {
                Some(claim(tx, job, node, instead_of))
            }
            (JobAction::Report { epoch, report }, Some(job)) => {
                Some(on_report(tx.at, job, epoch, report)?)
            }
            (JobAction::Expire, Some(job)) => expire(tx.at, job),
        };
        if after != before {
            write(tx, id, after);
        }
        Ok(before.map(Box::new))
    }

    fn follow_pause(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::Job { kind, name } = thing {
            tx.emit::<Self>(vec![JobId { kind: kind.clone(), name: name.clone() }]);
        }
    }

    fn follow_ending(tx: &mut Transaction<'_>, thing: &Thing) {
        if let Thing::Job { kind, name } = thing {
            write(tx, JobId { kind: kind.clone(), name: name.clone() }, None);
        }
    }

    fn due(tick: &Tick<'_>) -> Vec<JobCommand> {
        let jobs = &tick.state.jobs;
        let lost_nodes = jobs.holders().filter(|node| !tick.reachable.contains(node));
        let releases = lost_nodes
            .flat_map(|node| jobs.all_held_by(node))
            .filter(|job| !is_expired(job, tick.now))
            .filter_map(|job| Some(Self::release(job.id.clone(), job.lease()?.epoch)));

        let expire = |id: &JobId| JobCommand { job: id.clone(), action: JobAction::Expire };
        releases.chain(jobs.expired(tick.now).map(expire)).take(DUE_MAX).collect()
    }

    fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
        let application = sweep.application;
        sweep.visit(tx, &JOBS, |tx, _, job| {
            if !job.belongs_to(application) {
                return 0;
            }
            write(tx, job.id, None);
            ROWS_EACH
        });
    }
}

impl Growth for JobCommand {
    fn adds_data(&self) -> bool {
        false
    }
}

impl Leased for Jobs {
    type Id = JobId;
    /// A kind.
    type Scope = &'static str;

    fn leases(
        state: &State,
        kind: Self::Scope,
        node: NodeId,
    ) -> impl Iterator<Item = (&JobId, Lease)> {
        state.jobs.held_by(node, kind).filter_map(|job| Some((&job.id, job.lease()?)))
    }

    fn claim(job: JobId, node: NodeId, instead_of: Option<u64>) -> JobCommand {
        JobCommand { job, action: JobAction::Claim { node, instead_of } }
    }

    fn release(job: JobId, epoch: u64) -> JobCommand {
        JobCommand { job, action: JobAction::Report { epoch, report: AttemptReport::Released } }
    }
}

fn queue(
    tx: &Transaction<'_>,
    id: &JobId,
    spec: Vec<u8>,
    policy: JobPolicy,
) -> Result<Job, NodeError> {
    check_size(&spec)?;
    let jobs = &tx.state().jobs;
    let limit =
        if tx.level.has(Rule::MoreJobs) { JOBS_OF_KIND_MAX } else { JOBS_OF_KIND_LEGACY_MAX };
    if jobs.get(id).is_none() && jobs.count(&id.kind) >= limit {
        let message = format!("there are {limit} jobs of the kind {} already", id.kind);
        return Err(NodeError::new(ErrorCode::TooManyJobs, message));
    }
    Ok(Job {
        id: id.clone(),
        policy,
        created_at: tx.at,
        status: JobStatus::Queued { not_before: tx.at },
        attempts: 0,
        failures: 0,
        last_error: None,
        spec,
        checkpoint: None,
    })
}

fn claim(tx: &mut Transaction<'_>, job: Job, node: NodeId, instead_of: Option<u64>) -> Job {
    let is_free = match job.status {
        JobStatus::Queued { .. } => {
            instead_of.is_none() && job.free_from(tx.at).is_some_and(|from| from <= tx.at)
        }
        JobStatus::Running(lease) => instead_of == Some(lease.epoch),
        JobStatus::Finished { .. } => false,
    };
    if !is_free || is_expired(&job, tx.at) {
        return job;
    }
    let epoch = EPOCH.get(tx, &[]).unwrap_or_default() + 1;
    EPOCH.put(tx, &[], &epoch);
    let status = JobStatus::Running(Lease { node, epoch, since: tx.at });
    Job { status, attempts: job.attempts.saturating_add(1), ..job }
}

fn on_report(
    at: LogTime,
    mut job: Job,
    epoch: u64,
    report: AttemptReport,
) -> Result<Job, NodeError> {
    if job.lease().is_none_or(|lease| lease.epoch != epoch) {
        return Ok(job);
    }
    match report {
        AttemptReport::Checkpoint(checkpoint) => {
            check_size(&checkpoint)?;
            job.checkpoint = Some(checkpoint);
        }
        AttemptReport::Released => job.status = JobStatus::Queued { not_before: at },
        AttemptReport::Failed(error) => {
            let (error, policy) = (shortened(error), job.policy);
            let pause = Backoff::new(policy.backoff, policy.backoff_max).delay(job.failures);
            job.failures = job.failures.saturating_add(1);
            job.status = if job.failures < policy.failures_max {
                JobStatus::Queued { not_before: at + pause }
            } else {
                JobStatus::Finished { at, result: Err(error.clone()) }
            };
            job.last_error = Some(error);
        }
        AttemptReport::Finished(result) => {
            // Rejecting an output would leave the job running for ever.
            let checked = |output: Vec<u8>| match check_size(&output) {
                Ok(()) => Ok(output),
                Err(error) => Err(error.message),
            };
            job.status =
                JobStatus::Finished { at, result: result.map_err(shortened).and_then(checked) };
        }
    }
    Ok(job)
}

fn is_expired(job: &Job, now: LogTime) -> bool {
    job.expires_at().is_some_and(|at| at <= now)
}

fn expire(at: LogTime, job: Job) -> Option<Job> {
    if !is_expired(&job, at) {
        return Some(job);
    }
    let status = JobStatus::Finished { at, result: Err("the deadline has passed".into()) };
    (!job.is_finished()).then_some(Job { status, ..job })
}

fn write(tx: &mut Transaction<'_>, id: JobId, job: Option<Job>) {
    if job.as_ref().is_none_or(Job::is_finished) {
        endings::forget(tx, &id.thing());
    }

    let key = key(&[&id.kind, &id.name]);
    if let Some(job) = job {
        JOBS.put(tx, &key, &job);
        tx.state_mut().jobs.insert(job);
    } else {
        JOBS.remove(tx, &key);
        tx.state_mut().jobs.remove(&id);
    }
    tx.emit::<Jobs>(vec![id]);
}

fn check_size(value: &[u8]) -> Result<(), NodeError> {
    if value.len() <= VALUE_BYTES_MAX {
        return Ok(());
    }
    let message = format!("the job has {} bytes, more than {VALUE_BYTES_MAX}", value.len());
    Err(NodeError::new(ErrorCode::RequestTooLarge, message))
}

fn shortened(mut error: String) -> String {
    error.truncate(error.floor_char_boundary(ERROR_BYTES_MAX));
    error
}
