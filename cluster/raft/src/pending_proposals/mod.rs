//! Pending proposals. Each completes exactly once: applied here, refused, or unknown.
//!
//! A batch is sent for one leadership and accepted only in that leadership. So once an entry of a
//! later leadership is applied here, an unapplied batch of an earlier one never will be, and can
//! safely be resent.

#[cfg(test)]
mod tests;

use std::{
    collections::BTreeMap,
    sync::atomic::{AtomicUsize, Ordering},
};

use bytes::Bytes;
use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Notify, Semaphore},
    time::Instant,
};

use crate::{clock, latency::LatencyHistogram};

/// A batch's proposing node, that node's incarnation, and the batch number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct BatchId {
    pub(crate) node: u16,
    pub(crate) incarnation: u64,
    pub(crate) batch: u64,
}

/// What proposals without an outcome may weigh; a command weighs one and its KiB.
pub(crate) const WEIGHT_MAX: usize = 65_536;

/// One node's time as the leader. Later ones are greater.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(crate) struct Leadership {
    pub(crate) term: u64,
    pub(crate) node: u64,
}

/// Commands proposed together.
pub(crate) struct Proposal {
    pub(crate) tags: Vec<u64>,
    /// As [`crate::raft::CommandBatch::encode`] writes it.
    pub(crate) batch: Bytes,
    pub(crate) weight: usize,
    /// When its first command was proposed.
    pub(crate) at: Instant,
    pub(crate) until: Instant,
    /// To whom it was sent; `None` when it is certainly in no log.
    pub(crate) sent: Option<Leadership>,
}

/// The pending proposals of this incarnation, by number.
pub(crate) struct PendingProposals {
    node: u16,
    incarnation: u64,
    proposals: Mutex<BTreeMap<u64, Proposal>>,
    pub(crate) room: Semaphore,
    pub(crate) times: LatencyHistogram,
    /// See [`crate::pacing::Backlog::expected`].
    expected: AtomicUsize,
    /// Signals that a proposal completed or may be resent, or that no more commands are expected.
    pub(crate) changed: Notify,
}

impl PendingProposals {
    pub(crate) fn new(node: u16, incarnation: u64) -> Self {
        Self {
            node,
            incarnation,
            proposals: Mutex::default(),
            room: Semaphore::new(WEIGHT_MAX),
            times: LatencyHistogram::default(),
            expected: AtomicUsize::new(0),
            changed: Notify::new(),
        }
    }

    pub(crate) const fn batch_id(&self, batch: u64) -> BatchId {
        BatchId { node: self.node, incarnation: self.incarnation, batch }
    }

    fn get(&self) -> MutexGuard<'_, BTreeMap<u64, Proposal>> {
        self.proposals.lock()
    }

    pub(crate) fn insert(&self, number: u64, proposal: Proposal) {
        self.expected.store(0, Ordering::Release);
        self.get().insert(number, proposal);
    }

    /// How many commands may yet come from those who were answered since the last proposal.
    pub(crate) fn expected(&self) -> usize {
        self.expected.load(Ordering::Acquire)
    }

    /// A command was queued. Only the last that is expected wakes a proposer that pauses.
    pub(crate) fn on_queued(&self) {
        let count_down = |expected: usize| expected.checked_sub(1);
        if self.expected.try_update(Ordering::AcqRel, Ordering::Acquire, count_down) == Ok(1) {
            self.changed.notify_one();
        }
    }

    /// Completes a proposal; returns its tags unless it is already complete or belongs to another
    /// node or incarnation.
    pub(crate) fn complete(&self, origin: BatchId) -> Option<Vec<u64>> {
        if origin.node != self.node || origin.incarnation != self.incarnation {
            return None;
        }
        let mut proposals = self.get();
        let proposal = proposals.remove(&origin.batch)?;
        // Under the lock, so that a task that sees the batch settled also expects its callers.
        self.expected.fetch_add(proposal.tags.len(), Ordering::AcqRel);
        drop(proposals);

        let took = clock::instant().saturating_duration_since(proposal.at);
        self.times.record(took, proposal.tags.len());
        self.room.add_permits(proposal.weight);
        self.changed.notify_one();
        Some(proposal.tags)
    }

    /// An entry of `leadership` was applied: what was sent to earlier leaders and is not applied is
    /// lost.
    pub(crate) fn on_leader_change(&self, leadership: Leadership) {
        let mut lost = false;
        for proposal in self.get().values_mut() {
            if proposal.sent.is_some_and(|sent| sent < leadership) {
                proposal.sent = None;
                lost = true;
            }
        }
        if lost {
            self.changed.notify_one();
        }
    }

    /// The leader certainly did not take it.
    pub(crate) fn refused(&self, number: u64, by: Leadership) {
        if let Some(proposal) = self.get().get_mut(&number)
            && proposal.sent == Some(by)
        {
            proposal.sent = None;
        }
    }

    /// The next batch to send to a leader, which counts as sent from now on. None while batches of
    /// an earlier leadership have no outcome, so that order is kept, or while `max` are with
    /// the leader.
    pub(crate) fn next_for(&self, leadership: Leadership, max: usize) -> Option<(u64, Bytes)> {
        let mut proposals = self.get();
        let mut sent = 0;
        for (number, proposal) in proposals.iter_mut() {
            match proposal.sent {
                Some(to) if to == leadership => sent += 1,
                Some(_) => return None,
                None if sent < max => {
                    proposal.sent = Some(leadership);
                    return Some((*number, proposal.batch.clone()));
                }
                None => return None,
            }
        }
        None
    }

    /// Whether every batch has its outcome.
    pub(crate) fn is_settled(&self) -> bool {
        self.get().is_empty()
    }

    /// Whether another batch would only wait here.
    pub(crate) fn is_full(&self, max: usize) -> bool {
        self.get().len() >= max
    }

    /// Ends what has waited too long; returns tags and whether they are certainly in no log.
    pub(crate) fn expire(&self, now: Instant) -> Vec<(Vec<u64>, bool)> {
        let mut expired = Vec::new();
        let mut proposals = self.get();
        while let Some(oldest) = proposals.first_entry().filter(|oldest| oldest.get().until <= now)
        {
            let proposal = oldest.remove();
            self.room.add_permits(proposal.weight);
            expired.push((proposal.tags, proposal.sent.is_none()));
        }
        expired
    }
}
