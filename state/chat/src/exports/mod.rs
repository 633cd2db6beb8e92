//! Exports of a person's data: who has asked for one, its job, and its ZIP file.
//!
//! A person has at most two: their own, and the back end's. Each attempt of the job writes a file
//! of its own, so a node that has lost the job cannot touch its successor's. An export ends with
//! its time or with the account, and takes job and file along.

#[cfg(test)]
mod tests;

use alloc::{
    boxed::Box,
    collections::BTreeSet,
    format,
    string::{String, ToString as _},
    vec,
    vec::Vec,
};
use core::{any::Any, time::Duration};

use proto::{
    error::{ErrorCode, NodeError, Retry},
    id::NodeId,
    im::{AccountState, UserId},
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use state_machine::{
    Domain, Growth, State, Table, Tick, Transaction, jobs,
    jobs::{Job, JobId, JobKind, JobPolicy, Jobs},
    key, losses,
};

use crate::{
    ChatRows,
    domain::ChatChange,
    files,
    files::{File, FileId, Stored, archives},
    model::ChatEvent,
};

/// How long a file is kept, and how long its preparation may take.
pub const KEPT_FOR: Duration = Duration::from_hours(24);
/// A user may ask once in this time. Not above [`KEPT_FOR`], because only the row remembers.
pub const USER_ASKS_EVERY: Duration = Duration::from_hours(24);
/// The name of every export's file.
pub const FILE_NAME: &str = "export.zip";
/// Attempts that may fail, over about five minutes. A lost node does not count.
const FAILURES_MAX: u32 = 6;
/// Exports that one command deletes.
const EXPIRED_MAX: usize = 100;

/// By [`ExportId::key`].
const EXPORTS: Table<Export> = Table::of::<Exports>(0);
/// By time and [`ExportId::key`].
const EXPIRIES: Table<(LogTime, ExportId)> = Table::of::<Exports>(1);

/// Names an export.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ExportId {
    /// Whose data it has.
    pub user: UserId,
    /// Who has asked for it, and may fetch it.
    pub requester: Requester,
}

/// Who asks for an export.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Requester {
    /// The person, or a back end in their name.
    User,
    /// A back end or an operator.
    Backend,
}

/// An export, from its request to its deletion.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Export {
    /// When it was asked for.
    pub requested_at: LogTime,
    /// When it is deleted.
    pub expires_at: LogTime,
    /// How far it is.
    pub stage: Stage,
}

/// How far an export is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum Stage {
    /// No attempt has begun.
    Requested,
    /// An attempt has begun this file. If the job is over, the export has failed.
    Writing(FileId),
    /// The file is stored.
    Ready(FileId),
}

/// A change of an export. Each may be repeated.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum ExportCommand {
    /// Starts an export instead of the last one, unless that is still being prepared.
    Request(ExportId),
    /// Announces the file of an attempt, and deletes that of the one before.
    Begin {
        id: ExportId,
        /// The epoch of the attempt's lease.
        epoch: u64,
        /// A fresh id.
        file: FileId,
        /// Whether the file goes to S3.
        uses_bucket: bool,
    },
    /// Completes an export, unless a later attempt has begun.
    Finish {
        id: ExportId,
        /// The attempt's file.
        file: FileId,
        /// What is on the disks or in S3 now.
        stored: Box<Stored>,
    },
    /// Deletes some exports whose time is over.
    Expire,
}

/// The job that writes an export's file.
pub struct WriteExport;

impl JobKind for WriteExport {
    const KIND: &'static str = "account_export";
    type Spec = ExportId;
    type Checkpoint = ();
    type Output = ();
}

/// The domain of exports.
pub struct Exports;

impl Domain for Exports {
    const TAG: u8 = 47;
    const TRACE_NAME: &'static str = "state::exports::Exports";
    type Command = ExportCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = ();

    fn apply(tx: &mut Transaction<'_>, command: ExportCommand) -> Result<(), NodeError> {
        match command {
            ExportCommand::Request(id) => request(tx, &id),
            ExportCommand::Begin { id, epoch, file, uses_bucket } => {
                let lease = id.job(tx.state()).and_then(Job::lease);
                let lease = lease.filter(|lease| lease.epoch == epoch).ok_or_else(superseded)?;
                begin(tx, &id, file, lease.node, uses_bucket)
            }
            ExportCommand::Finish { id, file, stored } => finish(tx, &id, file, stored),
            ExportCommand::Expire => {
                for (_, id) in EXPIRIES.due(tx, tx.at, EXPIRED_MAX) {
                    delete(tx, &id);
                }
                Ok(())
            }
        }
    }

    fn follow_chat(tx: &mut Transaction<'_>, change: &dyn Any) {
        let change = ChatChange::of(change);
        for event in &change.events {
            if let ChatEvent::AccountChanged { user, state: AccountState::Deleted, .. } = event {
                delete_both(tx, user);
            }
        }
    }

    fn erase(tx: &mut Transaction<'_>, people: &BTreeSet<UserId>, _: &[u8]) -> Option<Vec<u8>> {
        people.iter().for_each(|user| delete_both(tx, user));
        None
    }

    fn due(tick: &Tick<'_>) -> Vec<ExportCommand> {
        if EXPIRIES.has_due(tick.rows, tick.now) { vec![ExportCommand::Expire] } else { Vec::new() }
    }
}

impl Growth for ExportCommand {
    fn adds_data(&self) -> bool {
        match self {
            Self::Request(_) => true,
            Self::Begin { .. } | Self::Finish { .. } | Self::Expire => false,
        }
    }
}

impl ExportId {
    /// Its job, until a while after that has ended.
    #[must_use]
    pub fn job<'a>(&self, state: &'a State) -> Option<&'a Job> {
        state.jobs.get(&JobId::of::<WriteExport>(&self.job_name()))
    }

    fn job_name(&self) -> String {
        match self.requester {
            Requester::User => format!("{} by user", self.user),
            Requester::Backend => format!("{} by backend", self.user),
        }
    }

    fn key(&self) -> Vec<u8> {
        key(&[&self.job_name()])
    }

    fn expiry_key(&self, at: LogTime) -> Vec<u8> {
        [&at.0.to_be_bytes()[..], &self.key()].concat()
    }
}

impl Export {
    /// Its file, if that can be fetched.
    #[must_use]
    pub fn ready_file(&self, rows: &dyn View) -> Option<File> {
        let Stage::Ready(file) = self.stage else { return None };
        files::get(rows, file).filter(|_| !losses::is_lost(rows, &file.to_string()))
    }
}

/// Whether a file is the export of a user who `is_meant`.
#[must_use]
pub fn is_export_of(rows: &dyn View, file: &File, is_meant: &dyn Fn(&UserId) -> bool) -> bool {
    let has_file = |id| get(rows, id).is_some_and(|export| export.stage == Stage::Ready(file.id));
    file.name == FILE_NAME
        && EXPIRIES
            .list(rows, &[], usize::MAX)
            .iter()
            .any(|(_, id)| is_meant(&id.user) && has_file(id))
}

/// An export. It may be past its time.
#[must_use]
pub fn get(rows: &dyn View, id: &ExportId) -> Option<Export> {
    EXPORTS.get(rows, &id.key())
}

fn request(tx: &mut Transaction<'_>, id: &ExportId) -> Result<(), NodeError> {
    let account = ChatRows(tx).account(&id.user);
    if account.is_none_or(|account| account.state == AccountState::Deleted) {
        return Err(ErrorCode::AccountNotFound.into());
    }

    let is_running = id.job(tx.state()).is_some_and(|job| !job.is_finished());
    match get(tx, id).filter(|last| last.expires_at > tx.at) {
        Some(last) if last.ready_file(tx).is_some() => check_interval(tx.at, id, &last)?,
        Some(Export { stage: Stage::Requested | Stage::Writing(_), .. }) if is_running => {
            return Ok(());
        }
        Some(_) | None => {}
    }

    // The last attempt may not have reported its end. With a job removed, there is room for one.
    Jobs::apply(tx, jobs::remove::<WriteExport>(&id.job_name()))?;
    queue_job(tx, id)?;
    delete_result(tx, id);

    let expires_at = tx.at + KEPT_FOR;
    put(tx, id, &Export { requested_at: tx.at, expires_at, stage: Stage::Requested });
    Ok(())
}

fn check_interval(now: LogTime, id: &ExportId, last: &Export) -> Result<(), NodeError> {
    let next_at = last.requested_at + USER_ASKS_EVERY;
    if id.requester == Requester::Backend || next_at <= now {
        return Ok(());
    }

    let retry = Retry::After(next_at.since(now));
    let message = "a user may ask for one export a day, and the last one can still be fetched";
    Err(NodeError { retry, ..NodeError::new(ErrorCode::RateLimited, message) })
}

fn queue_job(tx: &mut Transaction<'_>, id: &ExportId) -> Result<(), NodeError> {
    let policy = JobPolicy {
        failures_max: FAILURES_MAX,
        backoff: Duration::from_secs(10),
        backoff_max: Duration::from_mins(3),
        ..JobPolicy::default()
    };
    Jobs::apply(tx, jobs::create::<WriteExport>(&id.job_name(), id, policy)).map(drop)
}

fn begin(
    tx: &mut Transaction<'_>,
    id: &ExportId,
    file: FileId,
    node: NodeId,
    uses_bucket: bool,
) -> Result<(), NodeError> {
    let export = get(tx, id).ok_or_else(superseded)?;
    match export.stage {
        Stage::Requested => {}
        Stage::Writing(earlier) if earlier == file => return Ok(()),
        Stage::Writing(earlier) => archives::delete(tx, earlier),
        Stage::Ready(_) => return Err(superseded()),
    }

    archives::begin(tx, file, FILE_NAME.into(), node, uses_bucket);
    put(tx, id, &Export { stage: Stage::Writing(file), ..export });
    Ok(())
}

fn finish(
    tx: &mut Transaction<'_>,
    id: &ExportId,
    file: FileId,
    stored: Box<Stored>,
) -> Result<(), NodeError> {
    let export = get(tx, id).ok_or_else(superseded)?;
    if export.stage == Stage::Ready(file) {
        return Ok(());
    }
    if export.stage != Stage::Writing(file) || !archives::store(tx, file, stored) {
        return Err(superseded());
    }

    EXPIRIES.remove(tx, &id.expiry_key(export.expires_at));
    let expires_at = tx.at + KEPT_FOR;
    put(tx, id, &Export { expires_at, stage: Stage::Ready(file), ..export });
    Ok(())
}

fn put(tx: &mut Transaction<'_>, id: &ExportId, export: &Export) {
    EXPORTS.put(tx, &id.key(), export);
    EXPIRIES.put(tx, &id.expiry_key(export.expires_at), &(export.expires_at, id.clone()));
}

fn delete_both(tx: &mut Transaction<'_>, user: &UserId) {
    for requester in [Requester::User, Requester::Backend] {
        delete(tx, &ExportId { user: user.clone(), requester });
    }
}

fn delete(tx: &mut Transaction<'_>, id: &ExportId) {
    let _never_refused = Jobs::apply(tx, jobs::remove::<WriteExport>(&id.job_name()));
    delete_result(tx, id);
}

/// Deletes the row and the file.
fn delete_result(tx: &mut Transaction<'_>, id: &ExportId) {
    let Some(export) = get(tx, id) else { return };
    EXPORTS.remove(tx, &id.key());
    EXPIRIES.remove(tx, &id.expiry_key(export.expires_at));
    if let Stage::Writing(file) | Stage::Ready(file) = export.stage {
        archives::delete(tx, file);
    }
}

fn superseded() -> NodeError {
    NodeError::new(
        ErrorCode::NotFound,
        "the export is over, or another attempt has taken its place",
    )
}
