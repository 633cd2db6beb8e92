//! Heartbeats and elections: when this node sends the first, and stands or votes in the second.
//!
//! openraft fixes its timeouts at the start, and takes one number for two things: how soon a silent
//! leader is replaced, which should be short, and how long a vote may take, which a slow disk or a
//! long link makes long. So openraft gets only generous upper bounds ([`crate::raft::config`]), its
//! tick stays off, and this module keeps the real timers. `election_timer` has their rules.
//!
//! No safety rests on these timers. They only keep a node from disturbing a leader that works, or
//! an election that is under way.

use std::{sync::Arc, time::Duration};

use cluster_mesh::Mesh;
use openraft::{
    Instant as _, ServerState,
    async_runtime::watch::WatchReceiver,
    errors::{Fatal, RaftError},
    raft::{TransferLeaderRequest, VoteRequest, VoteResponse},
};
use tokio::time::{Instant, timeout_at};

use crate::{
    clock,
    condition::NodeCondition,
    election_timer::{Candidacy, LastVote, Timing, round_trip_to_majority},
    member::node_id,
    raft::{
        Raft, Types,
        types::{RaftVote, log_id_of, stored_vote},
    },
    single_node::is_single,
    watches::leads_a_majority_within,
};

/// No node has this id.
const NOBODY: u64 = u64::MAX;

/// The timers of one node.
pub(crate) struct Elections {
    pub(crate) raft: Raft,
    pub(crate) mesh: Mesh,
    pub(crate) condition: Arc<NodeCondition>,
    /// The quickest timing. Long links slow it.
    pub(crate) configured: Timing,
}

impl Elections {
    /// Sends heartbeats or stands for election, until raft stops.
    pub(crate) async fn run(self: Arc<Self>) {
        let mut metrics = self.raft.server_metrics();
        let mut candidacy = Candidacy::new(clock::instant(), rand::random());
        loop {
            let (state, is_single, is_voter) = {
                let metrics = metrics.borrow_and_update();
                // A voter whose removal is not committed yet may be the only one that can win.
                let voters = metrics.membership_config.voter_ids();
                let mut voters = voters.chain(metrics.committed_membership_config.voter_ids());
                (metrics.state, is_single(&metrics), voters.any(|voter| voter == metrics.id))
            };

            let wakes_at = match state {
                ServerState::Leader if !is_single => self.beat().await.map(Some),
                ServerState::Leader => Ok(None),
                _ if is_voter => self.stand_if_due(&mut candidacy).await.map(Some),
                _ => Ok(None),
            };
            let changed = match wakes_at {
                Ok(Some(at)) => timeout_at(at, metrics.changed()).await.unwrap_or(Ok(())),
                Ok(None) => metrics.changed().await,
                Err(_stopped) => return,
            };
            if changed.is_err() {
                return;
            }
        }
    }

    /// Sends a heartbeat, and returns the time of the next.
    async fn beat(&self) -> Result<Instant, Fatal<Types>> {
        self.raft.trigger().heartbeat().await?;
        Ok(self.condition.ticks.next(self.configured.between_heartbeats()))
    }

    /// Asks for pre-votes if the time has come, and returns when to look again.
    async fn stand_if_due(&self, candidacy: &mut Candidacy) -> Result<Instant, Fatal<Types>> {
        let (vote, last_vote) = self.last_vote().await?;
        let (now, timing) = (clock::instant(), self.timing());
        if candidacy.due_at(last_vote, timing) <= now {
            *candidacy = Candidacy::new(now, rand::random());
            if self.condition.may_stand_for_election() {
                // openraft starts no pre-vote within its own, long lease of the last leader. A
                // handover ends that lease, and one to nobody does nothing else.
                let handover = TransferLeaderRequest::new(vote, NOBODY, None);
                let _accepted = self.raft.handle_transfer_leader(handover).await?;
                self.raft.trigger().elect(true).await?;
            }
        }
        Ok(candidacy.due_at(last_vote, timing))
    }

    /// Says whether this node would vote for a candidate. It changes nothing.
    pub(crate) async fn pre_vote(
        &self,
        request: &VoteRequest<Types>,
    ) -> Result<VoteResponse<Types>, Fatal<Types>> {
        let (vote, last_vote) = self.last_vote().await?;
        let last = self.condition.log.bounds().1.map(log_id_of);
        let is_granted = last_vote.quiet_until(self.timing()) <= clock::instant()
            && !self.holds_lease()
            && request.last_log_id >= last
            && stored_vote(&request.vote) >= stored_vote(&vote);
        Ok(VoteResponse::new(vote, last, is_granted))
    }

    /// Answers a candidate, once a vote for it is on the disk.
    pub(crate) async fn vote(
        &self,
        request: VoteRequest<Types>,
    ) -> Result<VoteResponse<Types>, RaftError<Types>> {
        let (vote, last_vote) = self.last_vote().await?;
        let follows =
            last_vote.is_for_leader && clock::instant() < last_vote.quiet_until(self.timing());
        if !request.leadership_transfer && (follows || self.holds_lease()) {
            let last = self.condition.log.bounds().1.map(log_id_of);
            return Ok(VoteResponse::new(vote, last, false));
        }
        // The lease was checked here, and this flag has openraft leave out its own.
        self.raft.vote(VoteRequest { leadership_transfer: true, ..request }).await
    }

    /// Whether this node leads, and a majority has answered it so lately that it elects no other.
    pub(crate) fn holds_lease(&self) -> bool {
        self.raft.is_leader() && leads_a_majority_within(&self.raft, self.timing().lease())
    }

    /// The timing for the links as they are now.
    fn timing(&self) -> Timing {
        let voters: Vec<_> = self.raft.voter_ids().map(node_id).collect();
        let others = voters.iter().filter(|voter| **voter != self.mesh.node());
        let round_trips = others.filter_map(|voter| self.mesh.round_trip(*voter)).collect();
        self.configured.adapted_to(round_trip_to_majority(round_trips, voters.len()))
    }

    /// It waits while raft is saving a vote.
    async fn last_vote(&self) -> Result<(RaftVote, LastVote), Fatal<Types>> {
        let (vote, renewed_at) = self
            .raft
            .with_raft_state(|state| (*state.vote_ref(), state.vote_last_modified()))
            .await?;
        let age = renewed_at.map_or(Duration::ZERO, |at| at.elapsed());
        let renewed_at: Instant = clock::instant() - age;
        let saved = self.condition.state.lock().saved_vote;
        Ok((vote, LastVote { is_for_leader: vote.committed, renewed_at, saved }))
    }
}
