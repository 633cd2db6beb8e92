//! How far the sender has come: what is settled, what is claimed beyond that, and what waits for a
//! retry.

use alloc::{format, string::String, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    im::{ConversationId, Sequence, UserId},
    level::Rule,
    store::View,
    time::LogTime,
};
use serde::{Deserialize, Serialize};
use serde_json::json;
use state_machine::{Table, Transaction};

use super::{Kind, Push, TargetId, key_after, targets};
use crate::callbacks;

/// Most entries of each list of a [`Settlement`].
pub const SETTLED_ROWS_MAX: usize = 500;
/// Most claims that are kept. Pushes of an older one would be repeated with sound.
const CLAIMS_MAX: u64 = 1_024;

/// Under the empty key.
const PROGRESS: Table<Progress> = Table::of::<Push>(4);
/// By number: when it was made, and its pages.
const CLAIMS: Table<(LogTime, Vec<ClaimedPage>)> = Table::of::<Push>(5);
/// By user and device.
const RETRIES: Table<Retry> = Table::of::<Push>(6);

#[derive(Clone, Copy, Default, Serialize, Deserialize)]
struct Progress {
    settled: LogTime,
    /// The number of the oldest claim that is kept.
    first_claim: u64,
    next_claim: u64,
}

/// A range of a conversation's members who may have been told of its messages.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct ClaimedPage {
    pub conversation: ConversationId,
    /// The last of the messages.
    pub up_to: Sequence,
    /// The first member.
    pub first: UserId,
    /// The last member.
    pub last: UserId,
}

/// A target that has missed pushes. What it gets instead follows from the state at the retry.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Retry {
    pub id: TargetId,
    /// It has missed what came from this time on.
    pub since: LogTime,
    /// Its service wants no request before this time.
    pub not_before: LogTime,
}

/// A push that failed for good.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Failure {
    pub id: TargetId,
    /// The target's kind.
    pub kind: Kind,
    /// The service's reason, without the address.
    pub cause: String,
    /// The address is invalid: the target is removed, unless it was registered after this time.
    pub gone_since: Option<LogTime>,
}

/// What came of pushes.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settlement {
    /// Everything before this time is sent, needed no push, was given up, or waits for a retry.
    pub before: LogTime,
    /// Retries that are new or changed.
    pub retries: Vec<Retry>,
    /// Targets that wait no longer.
    pub recovered: Vec<TargetId>,
    /// Pushes that failed for good.
    pub failures: Vec<Failure>,
    /// APNs targets of the other environment, and whether that is the sandbox.
    pub environments: Vec<(TargetId, bool)>,
}

/// The time before which nothing needs a push any more, except for [`retries`].
#[must_use]
pub fn settled(rows: &dyn View) -> LogTime {
    progress(rows).settled
}

/// What was claimed and is not settled.
#[must_use]
pub fn claims(rows: &dyn View) -> Vec<ClaimedPage> {
    CLAIMS.list(rows, &[], usize::MAX).into_iter().flat_map(|(_, pages)| pages).collect()
}

/// The retry that a target waits for.
#[must_use]
pub fn retry(rows: &dyn View, id: &TargetId) -> Option<Retry> {
    RETRIES.get(rows, &id.key())
}

/// A page of all retries.
#[must_use]
pub fn retries(rows: &dyn View, after: Option<&TargetId>, limit: usize) -> Vec<Retry> {
    RETRIES.page(rows, &[], &key_after(after.map(TargetId::key)), limit)
}

fn progress(rows: &dyn View) -> Progress {
    PROGRESS.get(rows, &[]).unwrap_or_default()
}

/// Nothing from before the first target is pushed.
pub(super) fn begin(tx: &mut Transaction<'_>) {
    PROGRESS.put(tx, &[], &Progress { settled: tx.at, ..progress(tx) });
}

pub(super) fn claim(tx: &mut Transaction<'_>, pages: Vec<ClaimedPage>) {
    if pages.is_empty() {
        return;
    }
    let mut progress = progress(tx);
    CLAIMS.put(tx, &progress.next_claim.to_be_bytes(), &(tx.at, pages));
    progress.next_claim += 1;
    if progress.next_claim - progress.first_claim > CLAIMS_MAX {
        drop_first_claim(tx, &mut progress);
    }
    PROGRESS.put(tx, &[], &progress);
}

pub(super) fn settle(tx: &mut Transaction<'_>, settlement: Settlement) -> Result<(), NodeError> {
    let Settlement { before, retries, recovered, failures, environments } = settlement;
    let lengths = [retries.len(), recovered.len(), failures.len(), environments.len()];
    if lengths.iter().any(|length| *length > SETTLED_ROWS_MAX) {
        let message = format!("a settlement has more than {SETTLED_ROWS_MAX} rows of one kind");
        return Err(NodeError::new(ErrorCode::TooMany, message));
    }
    advance(tx, before);
    for retry in retries {
        if targets::target(tx, &retry.id).is_some() {
            RETRIES.put(tx, &retry.id.key(), &retry);
        }
    }
    recovered.iter().for_each(|id| remove_retry(tx, id));
    failures.iter().for_each(|failure| fail(tx, failure));
    environments.iter().for_each(|(id, is_sandbox)| targets::set_sandbox(tx, id, *is_sandbox));
    Ok(())
}

pub(super) fn remove_retry(tx: &mut Transaction<'_>, id: &TargetId) {
    RETRIES.remove(tx, &id.key());
}

/// A claim is about messages that came before it, so it is void once its time is settled.
fn advance(tx: &mut Transaction<'_>, before: LogTime) {
    let mut progress = progress(tx);
    if tx.level.has(Rule::TimeReset) && progress.settled > tx.at {
        // Log time was set back.
        progress.settled = before;
    }
    progress.settled = progress.settled.max(before);
    while CLAIMS.get(tx, &progress.first_claim.to_be_bytes()).is_some_and(|(at, _)| at < before) {
        drop_first_claim(tx, &mut progress);
    }
    PROGRESS.put(tx, &[], &progress);
}

fn drop_first_claim(tx: &mut Transaction<'_>, progress: &mut Progress) {
    CLAIMS.remove(tx, &progress.first_claim.to_be_bytes());
    progress.first_claim += 1;
}

fn fail(tx: &mut Transaction<'_>, failure: &Failure) {
    let Failure { id, kind, cause, gone_since } = failure;
    let Some(target) = targets::target(tx, id) else { return };
    let is_removed = gone_since.is_some_and(|since| target.registered_at <= since);
    if is_removed {
        targets::remove(tx, id);
    }
    let (device, kind) = (&id.device, kind.name());
    let fields =
        || json!({ "device": device, "provider": kind, "cause": cause, "removed": is_removed });
    callbacks::report(tx, callbacks::Kind::PushFailed, Some(&id.user), fields);
}
