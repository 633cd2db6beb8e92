//! Membership changes: adding, removing and replacing nodes. The leader makes them; any node may
//! request one.
//!
//! A change of voters takes two log entries, and between them decisions need a majority of both the
//! old and the new voters (raft 6, joint consensus). So a change that would leave no quorum is
//! refused before the first entry, and one whose leader died in between is finished by the next
//! leader.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use cluster_mesh::RpcClient;
use openraft::{
    ChangeMembers, RaftMetrics,
    async_runtime::watch::WatchReceiver,
    errors::{ClientWriteError, RaftError},
    metrics::WaitError,
};
use proto::id::NodeId;
use serde::{Deserialize, Serialize};
use tokio::{
    sync::{Mutex, MutexGuard},
    time::{Instant, sleep, timeout},
};

use crate::{
    clock,
    distance::Distances,
    hello,
    level::LocalLevel,
    member::{Member, Nodes, Role, node_id},
    raft::{Raft, Types, machine, types::StoredMembership},
    single_node,
    store::Store,
};

/// A voter that did not answer the leader for this long is not counted on.
const ANSWERED_WITHIN: Duration = Duration::from_secs(2);
/// A new leader has had no responses yet; it waits this long before it refuses a change.
const HEARD_WITHIN: Duration = Duration::from_secs(3);
/// Longer than raft needs for a change that works.
const TURN_WITHIN: Duration = Duration::from_secs(10);
/// A new node must answer within this time..
const REACHED_WITHIN: Duration = Duration::from_secs(15);
/// ..and have caught up within this, or the caller has to ask again. HTTP requests end after 30 s.
const CAUGHT_UP_WITHIN: Duration = Duration::from_secs(20);
const LOOK_EVERY: Duration = Duration::from_millis(100);
/// A leader looks this often whether there is a change to finish.
const FINISH_EVERY: Duration = Duration::from_millis(500);
/// How long a member refuses a leader before that gives way; longer than a pause between dials.
const UNKNOWN_FOR: Duration = Duration::from_secs(3);

/// A membership change.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Change {
    Add { id: u64, member: Member, role: Role },
    Remove { id: u64 },
    HandOver { from: u64 },
    Demote { id: u64 },
}

/// Why a change was not made. Travels between nodes: new reasons come last.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
pub enum ChangeError {
    /// There is no leader now; retry.
    #[error("no leader with a majority is known; try again")]
    NoLeader,
    /// The id was given out before; a node that lost its data needs a new one.
    #[error("node id {0} was used before; choose another")]
    IdUsed(u16),
    /// There is no such node.
    #[error("node {0} is not a member")]
    NotMember(u16),
    /// The cluster would have no voter.
    #[error("the last voter cannot be removed or lose its vote")]
    LastVoter,
    /// No other voter can take over.
    #[error("no other voter is reachable to take over leadership")]
    NobodyElse,
    /// Another change is under way, or consensus refused it.
    #[error("the change was refused: {0}")]
    Refused(String),
    /// The voters that remain would be no majority, and nothing could be written.
    #[error(
        "then only {reached} of the voters {} would be reached, which is no majority: nothing could be written. Start {} first, or remove it instead",
        listed(.voters),
        listed(.missing)
    )]
    NoMajority {
        /// The resulting voters.
        voters: Vec<u16>,
        /// Those of them that are not reached.
        missing: Vec<u16>,
        /// How many are.
        reached: u16,
    },
    /// A new node does not answer. It is listed without a vote.
    #[error(
        "node {node} is not reached at {address}: does it run, with its certificate and cluster.join, and is that UDP port open? It stays listed without a vote: add it again, with another address if that was wrong, or remove it"
    )]
    NotReached {
        node: u16,
        /// Where it was looked for.
        address: String,
    },
    /// A new node has not caught up yet; ask again to go on waiting.
    #[error("node {0} is reachable and still catching up; add it again to keep waiting")]
    CatchesUp(u16),
}

fn listed(nodes: &[u16]) -> String {
    let nodes: Vec<String> = nodes.iter().map(u16::to_string).collect();
    nodes.join(", ")
}

/// Makes changes while this node leads.
#[derive(Clone)]
pub(crate) struct MembershipManager {
    raft: Raft,
    store: Store,
    links: Arc<RpcClient>,
    level: Arc<LocalLevel>,
    pub(crate) distances: Arc<Distances>,
    /// Held by the change that is being made.
    turn: Arc<Mutex<()>>,
}

/// The members in a membership.
pub(crate) fn nodes(membership: &StoredMembership) -> Nodes {
    let voters: BTreeSet<u64> = membership.voter_ids().collect();
    membership
        .nodes()
        .map(|(id, member)| {
            let role = if voters.contains(id) { Role::Voter } else { Role::Learner };
            (node_id(*id), (member.clone(), role))
        })
        .collect()
}

/// The old and new voters during joint consensus; `None` otherwise.
pub(crate) fn joint(membership: &StoredMembership) -> Option<(Vec<NodeId>, Vec<NodeId>)> {
    let named = |voters: &BTreeSet<u64>| voters.iter().copied().map(node_id).collect();
    match &membership.membership().get_joint_config()[..] {
        [from, .., to] => Some((named(from), named(to))),
        [_] | [] => None,
    }
}

/// Refuses voters of whom too few are reached to decide anything.
fn check_majority(voters: &BTreeSet<u64>, reached: &BTreeSet<u64>) -> Result<(), ChangeError> {
    let there = voters.intersection(reached).count();
    if there * 2 > voters.len() {
        return Ok(());
    }
    let named = |nodes: &mut dyn Iterator<Item = &u64>| nodes.map(|id| node_id(*id).0).collect();
    Err(ChangeError::NoMajority {
        voters: named(&mut voters.iter()),
        missing: named(&mut voters.difference(reached)),
        reached: u16::try_from(there).unwrap_or(u16::MAX),
    })
}

pub(crate) fn refused(error: RaftError<Types, ClientWriteError<Types>>) -> ChangeError {
    match error {
        RaftError::APIError(
            ClientWriteError::ForwardToLeader(_) | ClientWriteError::LogEntryDiscarded(_),
        ) => ChangeError::NoLeader,
        other => ChangeError::Refused(other.to_string()),
    }
}

impl MembershipManager {
    pub(crate) fn new(
        raft: Raft,
        store: Store,
        links: Arc<RpcClient>,
        level: Arc<LocalLevel>,
        distances: Arc<Distances>,
    ) -> Self {
        Self { raft, store, links, level, distances, turn: Arc::default() }
    }

    /// Waits for as long as this node leads a cluster without other members.
    pub(crate) async fn park_while_single(&self) {
        single_node::park(&self.raft).await;
    }

    pub(crate) fn membership(&self) -> StoredMembership {
        let metrics = self.raft.metrics();
        let membership = metrics.borrow_watched().membership_config.clone();
        (*membership).clone()
    }

    pub(crate) async fn change(&self, change: Change) -> Result<(), ChangeError> {
        match change {
            Change::Add { id, member, role } => self.add(id, member, role).await,
            Change::Remove { id } => self.remove(id).await,
            Change::HandOver { from } => self.transfer_leadership(from).await,
            Change::Demote { id } => self.demote(id).await,
        }
    }

    /// Waits until no other change is being made here.
    pub(crate) async fn turn(&self) -> Result<MutexGuard<'_, ()>, ChangeError> {
        let turn = timeout(TURN_WITHIN, self.turn.lock()).await;
        turn.map_err(|_| ChangeError::Refused("another change is under way".to_owned()))
    }

    /// The nodes that answered this leader lately, and itself. `None` when it does not lead.
    fn reached(&self, within: Duration) -> Option<BTreeSet<u64>> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let answered = metrics.heartbeat.as_ref()?.iter().filter(|(_, answered)| {
            answered.as_deref().is_some_and(|at| openraft::Instant::elapsed(at) < within)
        });
        Some(answered.map(|(id, _)| *id).chain([metrics.id]).collect())
    }

    /// Returns when enough of those who would vote are reached.
    async fn keeps_majority(&self, voters: &BTreeSet<u64>) -> Result<(), ChangeError> {
        let began = clock::instant();
        loop {
            // What was answered earlier says nothing: a node may just have died.
            let asked_for = clock::instant() - began;
            let reached = self.reached(asked_for).ok_or(ChangeError::NoLeader)?;
            match check_majority(voters, &reached) {
                Err(_) if asked_for < HEARD_WITHIN => sleep(LOOK_EVERY).await,
                checked => return checked,
            }
        }
    }

    async fn add(&self, id: u64, member: Member, role: Role) -> Result<(), ChangeError> {
        let known = nodes(&self.membership());
        match known.get(&node_id(id)) {
            Some((before, known_as)) => {
                self.move_to(id, before, member.clone()).await?;
                if *known_as == Role::Voter {
                    return Ok(());
                }
            }
            None => {
                let used = self.store.read(|view| machine::is_used(view, id));
                if used.unwrap_or(true) {
                    return Err(ChangeError::IdUsed(node_id(id).0));
                }
                let _turn = self.turn().await?;
                self.check_level(node_id(id), &member).await?;
                self.raft.add_learner(id, member.clone(), false).await.map_err(refused)?;
            }
        }
        self.caught_up(id, &member.address).await?;
        if role == Role::Voter {
            let _turn = self.turn().await?;
            let mut voters: BTreeSet<u64> = self.membership().voter_ids().collect();
            voters.insert(id);
            self.keeps_majority(&voters).await?;
            let voters = ChangeMembers::AddVoterIds(BTreeSet::from([id]));
            self.raft.change_membership(voters, true).await.map_err(refused)?;
        }
        Ok(())
    }

    /// Refuses a newcomer that does not reach the cluster's level, before its id is used up. One
    /// that does not answer is kept out by the links if it turns out too old.
    async fn check_level(&self, node: NodeId, member: &Member) -> Result<(), ChangeError> {
        let level = self.level.get().max(self.level.options.floor);
        let members = || addresses(&nodes(&self.membership()));
        let mut with_newcomer = members();
        with_newcomer.insert(node, member.address.clone());
        self.links.transport.set_nodes(with_newcomer);
        let answer = hello::ask(&self.links, node).await;
        if !answer.map_or_else(|error| error.is_too_old(), |hello| hello.highest < level) {
            return Ok(());
        }
        self.links.transport.set_nodes(members());
        Err(ChangeError::Refused(format!(
            "the program of node {} is too old for the cluster's feature level {level}: upgrade it and add it again",
            node.0
        )))
    }

    /// Changes a node's addresses; omitted ones stay. Links verify certificates, so a wrong address
    /// cannot reach another node.
    async fn move_to(&self, id: u64, before: &Member, to: Member) -> Result<(), ChangeError> {
        let http = if to.http.is_empty() { before.http.clone() } else { to.http };
        let member = Member { http, ..to };
        if member == *before {
            return Ok(());
        }
        let _turn = self.turn().await?;
        let moved = ChangeMembers::SetNodes(BTreeMap::from([(id, member)]));
        self.raft.change_membership(moved, true).await.map_err(refused)?;
        Ok(())
    }

    /// As leader, replaces a member's `stored` addresses, unless another change came first.
    pub(crate) async fn relocate(
        &self,
        node: NodeId,
        stored: &Member,
        actual: &Member,
    ) -> Result<(), ChangeError> {
        self.reached(ANSWERED_WITHIN).ok_or(ChangeError::NoLeader)?;
        let _turn = self.turn().await?;
        let membership = self.membership();
        let is_stored = nodes(&membership).get(&node).is_some_and(|(known, _)| known == stored);
        if !is_stored || joint(&membership).is_some() {
            return Ok(());
        }

        let moved = ChangeMembers::SetNodes(BTreeMap::from([(node.0.into(), actual.clone())]));
        let changed = timeout(TURN_WITHIN, self.raft.change_membership(moved, true)).await;
        changed.map_err(|_| ChangeError::NoLeader)?.map_err(refused)?;
        Ok(())
    }

    /// Returns when a node has everything that was in the log at the time of the call, by snapshot
    /// if it must.
    async fn caught_up(&self, id: u64, address: &str) -> Result<(), ChangeError> {
        let began = clock::instant();
        let goal = self.raft.metrics().borrow_watched().last_log_index;
        let reached = |metrics: &RaftMetrics<Types>| {
            let Some(replication) = &metrics.replication else { return true };
            let matched = replication.get(&id).and_then(Option::as_ref);
            matched.map(|matched| matched.index) >= goal
        };
        loop {
            let wait = self.raft.wait(Some(LOOK_EVERY));
            match wait.metrics(reached, "a node catches up").await {
                Ok(metrics) if metrics.replication.is_some() => return Ok(()),
                Ok(_) | Err(WaitError::ShuttingDown) => return Err(ChangeError::NoLeader),
                Err(WaitError::Timeout(..)) => self.still_waits(id, address, began)?,
            }
        }
    }

    /// Whether there is still something to wait for.
    fn still_waits(&self, id: u64, address: &str, began: Instant) -> Result<(), ChangeError> {
        let answers = self.reached(ANSWERED_WITHIN).ok_or(ChangeError::NoLeader)?.contains(&id);
        // A far learner's answers to heartbeats come too late to count.
        let is_reached = answers || self.distances.far_nodes().contains_key(&node_id(id));
        let waited = clock::instant() - began;
        let (node, address) = (node_id(id).0, address.to_owned());
        match is_reached {
            false if waited >= REACHED_WITHIN => Err(ChangeError::NotReached { node, address }),
            true if waited >= CAUGHT_UP_WITHIN => Err(ChangeError::CatchesUp(node)),
            true | false => Ok(()),
        }
    }

    async fn remove(&self, id: u64) -> Result<(), ChangeError> {
        let _turn = self.turn().await?;
        let known = nodes(&self.membership());
        let Some((_, role)) = known.get(&node_id(id)) else {
            return Err(ChangeError::NotMember(node_id(id).0));
        };
        if *role == Role::Learner {
            let gone = ChangeMembers::RemoveNodes(BTreeSet::from([id]));
            self.raft.change_membership(gone, true).await.map_err(refused)?;
            return Ok(());
        }
        let mut voters: BTreeSet<u64> = self.membership().voter_ids().collect();
        voters.remove(&id);
        if voters.is_empty() {
            return Err(ChangeError::LastVoter);
        }
        self.keeps_majority(&voters).await?;
        let gone = ChangeMembers::RemoveVoters(BTreeSet::from([id]));
        self.raft.change_membership(gone, false).await.map_err(refused)?;
        Ok(())
    }

    async fn demote(&self, id: u64) -> Result<(), ChangeError> {
        let _turn = self.turn().await?;
        let membership = self.membership();
        if !nodes(&membership).contains_key(&node_id(id)) {
            return Err(ChangeError::NotMember(node_id(id).0));
        }
        let mut voters: BTreeSet<u64> = membership.voter_ids().collect();
        if !voters.remove(&id) {
            return Ok(());
        }
        if voters.is_empty() {
            return Err(ChangeError::LastVoter);
        }
        self.keeps_majority(&voters).await?;

        // A leader would go on leading without its vote, so the caller asks its successor.
        let me = self.raft.metrics().borrow_watched().id;
        if id == me {
            self.transfer_leadership(id).await?;
            return Err(ChangeError::NoLeader);
        }
        let demoted = ChangeMembers::RemoveVoters(BTreeSet::from([id]));
        self.raft.change_membership(demoted, true).await.map_err(refused)?;
        Ok(())
    }

    /// While this node leads: finishes changes whose leader died between the two entries. Until
    /// then writes need a majority of both the old and the new voters.
    pub(crate) async fn finish_changes(self, ticks: clock::Ticks) {
        loop {
            single_node::park(&self.raft).await;
            ticks.wait(FINISH_EVERY).await;
            let is_half_made = || {
                let metrics = self.raft.metrics();
                let metrics = metrics.borrow_watched();
                metrics.replication.is_some() && joint(&metrics.membership_config).is_some()
            };
            if !is_half_made() {
                continue;
            }
            let _turn = self.turn.lock().await;
            if !is_half_made() {
                continue;
            }
            // No voter is added or removed: only the second entry remains. The first does not say
            // whether a node that loses its vote was to leave, so it stays as a learner.
            let rest = ChangeMembers::AddVoterIds(BTreeSet::new());
            match self.raft.change_membership(rest, true).await {
                Ok(_) => tracing::info!("interrupted membership change completed"),
                Err(error) => tracing::debug!(%error, "membership change not yet complete"),
            }
        }
    }

    /// A member that was away while this node was added refuses its links, and so cannot learn of
    /// it while it leads. The voter with the lowest id, as a rule the oldest, then takes over.
    /// Leadership only moves down, so it cannot go round.
    pub(crate) async fn yield_if_unknown(self) {
        let mut was_unknown = false;
        loop {
            if !was_unknown {
                single_node::park(&self.raft).await;
            }
            sleep(UNKNOWN_FOR).await;
            let to = self.successor_if_unknown();
            // Twice, since a refusal may be older than this node's term.
            if let Some(to) = to.filter(|_| was_unknown) {
                tracing::info!(to, "a member does not know this node yet; transferring leadership");
                let _stopping = self.raft.trigger().transfer_leader(to).await;
            }
            was_unknown = to.is_some();
        }
    }

    fn successor_if_unknown(&self) -> Option<u64> {
        let (reached, membership) = (self.reached(ANSWERED_WITHIN)?, self.membership());
        let refuses =
            |id| !reached.contains(&id) && self.links.transport.is_unknown_to(node_id(id));
        let me = self.raft.metrics().borrow_watched().id;
        let lowest = membership.voter_ids().filter(|id| *id < me && reached.contains(id)).min();
        lowest.filter(|_| membership.nodes().any(|(id, _)| refuses(*id)))
    }

    /// Hands leadership to the voter that has the most of the log, of those that are reached.
    async fn transfer_leadership(&self, from: u64) -> Result<(), ChangeError> {
        let until = clock::instant() + HEARD_WITHIN;
        let to = loop {
            let Some(reached) = self.reached(ANSWERED_WITHIN) else { return Ok(()) };
            match self.successor(from, &reached) {
                Some(to) => break to,
                None if clock::instant() < until => sleep(LOOK_EVERY).await,
                None => return Err(ChangeError::NobodyElse),
            }
        };
        let handed = self.raft.trigger().transfer_leader(to).await;
        handed.map_err(|error| ChangeError::Refused(error.to_string()))
    }

    fn successor(&self, from: u64, reached: &BTreeSet<u64>) -> Option<u64> {
        let metrics = self.raft.metrics();
        let metrics = metrics.borrow_watched();
        let voters: BTreeSet<u64> = metrics.membership_config.voter_ids().collect();
        let others = metrics.replication.as_ref()?.iter();
        let others =
            others.filter(|(id, _)| **id != from && voters.contains(*id) && reached.contains(*id));
        others
            .max_by_key(|(_, matched)| matched.as_ref().map(|matched| matched.index))
            .map(|(id, _)| *id)
    }
}

/// The addresses that links need.
pub(crate) fn addresses(nodes: &Nodes) -> BTreeMap<NodeId, String> {
    nodes.iter().map(|(id, (member, _))| (*id, member.address.clone())).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use super::{ChangeError, check_majority};

    fn check(voters: &[u64], reached: &[u64]) -> Result<(), ChangeError> {
        let set = |nodes: &[u64]| nodes.iter().copied().collect::<BTreeSet<u64>>();
        check_majority(&set(voters), &set(reached))
    }

    #[test]
    fn voters_of_whom_half_are_reached_decide_nothing() {
        for (voters, reached) in [
            (&[1, 2, 3][..], &[1, 2][..]),
            (&[1, 2], &[1, 2, 3]),
            (&[1, 2, 3, 4, 5], &[1, 4, 5]),
            (&[1], &[1]),
        ] {
            assert_eq!(check(voters, reached), Ok(()), "{voters:?} {reached:?}");
        }
        for (voters, reached) in
            [(&[1, 3][..], &[1, 2][..]), (&[1, 2, 3, 4], &[1, 2]), (&[1, 2, 3], &[])]
        {
            assert!(check(voters, reached).is_err(), "{voters:?} {reached:?}");
        }
    }

    #[test]
    fn a_change_that_would_stop_the_cluster_is_refused_in_words() {
        let text = check(&[1, 3], &[1, 2]).unwrap_err().to_string();
        assert!(text.contains("voters 1, 3") && text.contains("Start 3 first"), "{text}");
    }
}
