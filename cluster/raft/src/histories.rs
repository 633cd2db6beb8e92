//! Compares this node's history with another's, before raft may follow that node or vote for it.
//!
//! Nodes of two histories refuse each other, so raft never sees the contradiction. The majority
//! goes on. A node that meets its leader has the last copy of what was lost, and stands aside.

use std::{io, sync::Arc, time::Duration};

use cluster_mesh::{Mesh, Service};
use parking_lot::Mutex;
use platform_runtime::spawn;
use proto::id::NodeId;
use tokio::time::Instant;

use crate::{
    clock,
    condition::NodeCondition,
    lineage::{History, Lineage, is_same_reign},
    log::{EntryId, Log, Vote},
    member::node_id,
    raft::{
        Raft,
        types::{digest, raft_entry},
    },
    read_index::Freshness,
};

const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// A refused leader goes on sending heartbeats, and is compared again after this time.
const REFUSED_FOR: Duration = Duration::from_secs(1);

/// Asks and answers for one node.
pub(crate) struct Histories {
    raft: Raft,
    mesh: Mesh,
    condition: Arc<NodeCondition>,
    /// With the number of its connection, which no rollback outlasts.
    admitted: Mutex<Option<(Vote, Option<u64>)>>,
    refused: Mutex<Option<(Vote, Instant)>>,
}

impl Histories {
    pub(crate) fn new(raft: Raft, mesh: Mesh, condition: Arc<NodeCondition>) -> Self {
        Self { raft, mesh, condition, admitted: Mutex::default(), refused: Mutex::default() }
    }

    /// Whether raft may see the requests of a leader. It is asked once for each connection.
    pub(crate) async fn admits_leader(&self, vote: Vote) -> bool {
        let leader = node_id(vote.node);
        let link = self.mesh.peers().borrow().get(&leader).copied();
        if *self.admitted.lock() == Some((vote, link)) {
            return true;
        }
        let refused = *self.refused.lock();
        if self.condition.is_lost_by_cluster()
            || self.condition.hung_disk().is_some()
            || refused.is_some_and(|(refused, until)| refused == vote && clock::instant() < until)
        {
            return false;
        }

        let is_shared = self.is_shared_with(leader).await;
        match is_shared {
            Some(true) => *self.admitted.lock() = Some((vote, link)),
            Some(false) => *self.refused.lock() = Some((vote, clock::instant() + REFUSED_FOR)),
            None => {}
        }
        is_shared == Some(true)
    }

    /// Whether a node has the same history, or `None` if it does not say. A fork is reported.
    pub(crate) async fn is_shared_with(&self, node: NodeId) -> Option<bool> {
        // Below the rule's level there is nothing to compare, and the other program may not answer.
        if self.condition.state.lock().lineage.is_empty() {
            return Some(true);
        }

        let mut own = self.own(None).await.ok()?;
        let (rpc, applied) = (self.mesh.rpc(), own.applied?.index);
        let other: History =
            rpc.call(node, Service::Lineage, &applied, ANSWER_WITHIN).await.ok()?;
        if let Some((id, _)) = other.sample {
            let log = self.condition.log.clone();
            own.sample = spawn::blocking(move || sample(&log, id.index)).await.ok()?;
        }
        if !own.has_forked_from(&other) {
            return Some(true);
        }

        // A leader without a majority may itself be the one that has the last copy.
        let confirmed = rpc.call::<Option<u64>>(
            node,
            Service::ReadIndex,
            &Freshness::Linearizable,
            ANSWER_WITHIN,
        );
        if other.is_leader && matches!(confirmed.await, Ok(Some(_))) {
            self.condition.on_lost_by_cluster(applied);
        } else if !other.stands_aside {
            self.condition.on_other_history(node);
        }
        Some(false)
    }

    /// This node's history, with a sample at or before an index.
    pub(crate) async fn own(&self, sample_at: Option<u64>) -> io::Result<History> {
        let (lineage, applied) = {
            let state = self.condition.state.lock();
            (Lineage::clone(&state.lineage), state.sums.applied())
        };
        let log = self.condition.log.clone();
        let (vote, was_leader) = (log.vote(), self.raft.is_leader());
        let read = spawn::blocking(move || read_history(&log, lineage, applied, sample_at));
        let history = read.await.map_err(io::Error::other)??;

        // The log is a leader's only if the node led for all the time in which it was read.
        let is_own = |vote: Vote| vote.committed && node_id(vote.node) == self.mesh.node();
        let is_leader = was_leader && vote.is_some_and(is_own) && self.condition.log.vote() == vote;
        Ok(History {
            vote,
            is_leader,
            stands_aside: self.condition.is_lost_by_cluster(),
            ..history
        })
    }
}

/// Continues the lineage of the rows through the entries that are not applied. It may block.
fn read_history(
    log: &Log,
    mut lineage: Lineage,
    applied: Option<EntryId>,
    sample_at: Option<u64>,
) -> io::Result<History> {
    let last = log.bounds().1.into_iter().chain(applied).max_by_key(|id| id.index);
    let tail = applied.zip(last).filter(|(applied, last)| applied.index < last.index);
    if let Some((applied, last)) = tail.filter(|_| !lineage.is_empty()) {
        let mut index = applied.index;
        while index < last.index {
            let (id, digest) = read(log, index + 1)?;
            lineage.note(id, digest);
            index = if lineage.covers(id) { end_of_reign(log, id, last)? } else { id.index };
        }
        if read(log, last.index)?.0 != last {
            return Err(io::Error::other("a new leader has replaced the entries meanwhile"));
        }
    }

    let sample = sample_at.zip(last).and_then(|(at, last)| sample(log, at.min(last.index)));
    Ok(History { lineage, applied, last, sample, ..History::default() })
}

/// The last index of the reign that has the entry `within`. A lagging node's log can be long, so
/// this bisects.
fn end_of_reign(log: &Log, within: EntryId, last: EntryId) -> io::Result<u64> {
    if is_same_reign(within, last) {
        return Ok(last.index);
    }
    let (mut inside, mut outside) = (within.index, last.index);
    while inside + 1 < outside {
        let middle = inside.midpoint(outside);
        if is_same_reign(within, read(log, middle)?.0) {
            inside = middle;
        } else {
            outside = middle;
        }
    }
    Ok(inside)
}

/// `None` also for an entry that is purged or damaged.
fn sample(log: &Log, index: u64) -> Option<(EntryId, u64)> {
    let (id, digest) = read(log, index).ok()?;
    Some((id, digest?))
}

fn read(log: &Log, index: u64) -> io::Result<(EntryId, Option<u64>)> {
    let entry = log.read(index..index + 1, 0)?.pop().ok_or(io::ErrorKind::NotFound)?;
    Ok((entry.id, digest(&raft_entry(entry).map_err(io::Error::other)?)))
}
