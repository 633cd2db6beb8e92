//! Group commit at the leader: the batches of several proposers enter the log together.
//!
//! Replicating, syncing and applying cost every node about as many system calls and wake-ups for
//! a group of entries as for one. The proposers of a group also learn their outcomes together, so
//! they stay in step, and their next batches have to wait little for each other.

mod schedule;

use std::sync::{
    Arc,
    atomic::{AtomicBool, Ordering},
};

use bytes::Bytes;
use openraft::{
    errors::{ClientWriteError, ForwardToLeader},
    raft::responder::Responder,
    type_config::alias::WriteResponderOf,
    vote::leader_id_adv::LeaderId,
};
use tokio::{sync::mpsc, time::timeout_at};

use self::schedule::{GROUP_BATCHES_MAX, GroupSchedule};
use crate::{
    clock,
    election::Elections,
    log_time::ClusterClock,
    pending_proposals::Leadership,
    raft::{CommandBatch, Raft, Types},
};

/// A batch on its way from a proposer's stream into the log.
pub(crate) struct Submission {
    /// The only leadership that may take it.
    pub(crate) leadership: Leadership,
    /// As [`CommandBatch::encode`] writes it.
    pub(crate) batch: Bytes,
    /// Set once a batch of the same stream was refused. No later one may overtake that.
    pub(crate) is_refusing: Arc<AtomicBool>,
    pub(crate) responder: WriteResponderOf<Types>,
}

/// The task that writes submissions to the log, in the order of their arrival.
pub(crate) struct GroupCommit {
    raft: Raft,
    elections: Arc<Elections>,
    clock: Arc<ClusterClock>,
    queue: mpsc::Receiver<Submission>,
    schedule: GroupSchedule,
}

impl GroupCommit {
    /// Returns the task, and the sender of its submissions.
    pub(crate) fn new(
        elections: Arc<Elections>,
        clock: Arc<ClusterClock>,
    ) -> (Self, mpsc::Sender<Submission>) {
        let (submissions, queue) = mpsc::channel(GROUP_BATCHES_MAX);
        let raft = elections.raft.clone();
        (Self { raft, elections, clock, queue, schedule: GroupSchedule::default() }, submissions)
    }

    /// Runs until raft stops, or every sender is dropped.
    pub(crate) async fn run(mut self) {
        while let Some(group) = self.next_group().await {
            let _turn = self.clock.turn_to_date().await;
            // A leader that is cut off refuses, so that the proposer knows and can try another.
            let holds_lease = self.elections.holds_lease();
            // openraft makes one append of the writes that it finds in its queue.
            for Submission { leadership, batch, is_refusing, responder } in group {
                if !holds_lease || is_refusing.load(Ordering::Acquire) {
                    is_refusing.store(true, Ordering::Release);
                    let refusal = ClientWriteError::ForwardToLeader(ForwardToLeader::empty());
                    responder.on_complete(Err(refusal));
                    continue;
                }

                let leader = LeaderId { term: leadership.term, node_id: leadership.node };
                let commands = CommandBatch { at: self.clock.log_time(), batch };
                let write = self.raft.write(commands).with_leader(leader).responder(responder);
                if write.await.is_err() {
                    return;
                }
            }
        }
    }

    async fn next_group(&mut self) -> Option<Vec<Submission>> {
        let mut next = Some(self.queue.recv().await?);
        let mut open = self.schedule.open(clock::instant());
        let mut group = Vec::new();

        while let Some(submission) = next {
            // A truncated batch is for those who apply it to report.
            if let Some((origin, commands)) = CommandBatch::decode(&submission.batch) {
                if self.raft.voter_ids().any(|voter| voter == u64::from(origin.node)) {
                    open.add(clock::instant(), origin.node, commands.len());
                } else {
                    open.add_from_learner(commands.len());
                }
            }
            group.push(submission);
            if group.len() >= GROUP_BATCHES_MAX {
                break;
            }

            next = match open.waits_until() {
                Some(until) => timeout_at(until, self.queue.recv()).await.ok().flatten(),
                None => self.queue.try_recv().ok(),
            };
        }
        Some(group)
    }
}
