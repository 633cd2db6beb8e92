//! The leader's part of a join: learner, voter, and the removal of the node that had the address
//! before.
//!
//! The predecessor loses its vote only after the new node has caught up at its address, and before
//! that node votes. So no step needs more running voters than the cluster needed before. It stays a
//! member for a while, since it may only be restarting at another address with its files.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use anyhow::ensure;
use cluster_raft::{ChangeError, Member, Nodes, Role};
use platform_runtime::spawn;
use proto::id::NodeId;
use state_cluster::joins::{self, Admission, JoinCommand, Joins};
use tokio::{
    task::JoinHandle,
    time::{Instant, sleep, sleep_until},
};

use crate::join::{
    address::is_same,
    dead_voters::DeadVoterWatch,
    voters::{self, Voters, VotersTurn},
};

const LOOK_EVERY: Duration = Duration::from_millis(500);
/// A single node without admissions looks this often, unless its log grows.
const IDLE_LOOK_EVERY: Duration = Duration::from_secs(60);

/// The next thing to do for a new node that has caught up.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    /// The predecessor or an absent voter may still run or come back, or the new node is gone.
    Wait,
    Demote(NodeId),
    /// For the new node, or a predecessor that has come back elsewhere.
    Promote(NodeId),
    Remove(NodeId),
    Finish,
}

/// A join, as the leader has followed it. The next leader starts over.
struct Join {
    node: NodeId,
    /// Where the new node was admitted. It may have moved or left since.
    admitted_at: String,
    replace_after: Duration,
    /// For how long the new node has had a link and its predecessor, or a voter, none.
    absent_for: Duration,
    /// The predecessor that this join took the vote from.
    demoted: Option<NodeId>,
    /// The number of voters before that; 0 until then.
    voters_before: usize,
    /// The nodes for which no vote was free, or which never vote.
    unpromoted: BTreeSet<NodeId>,
}

/// Works on each admission in a task of its own, so that a dead node holds up no other.
pub(crate) async fn run(
    voters: Arc<Voters>,
    replace_after: Duration,
    mut dead_voters: Option<DeadVoterWatch>,
) {
    let Voters { cluster, log, .. } = &*voters;
    let mut tasks = BTreeMap::<NodeId, JoinHandle<()>>::new();
    // Until this entry is applied, the rows have neither admissions nor standbys.
    let mut idle_until = None;
    loop {
        sleep_until(log.next_tick(LOOK_EVERY)).await;
        tasks.retain(|_, task| !task.is_finished());
        if let Some(dead_voters) = &mut dead_voters {
            dead_voters.look(&voters).await;
        }
        if !log.is_leader() {
            continue;
        }

        // Before the rows are read, so that no later entry is missed.
        let next_entry = cluster.last_applied().map_or(0, |index| index.saturating_add(1));
        if idle_until == Some(next_entry) && cluster.members().len() > 1 {
            continue;
        }

        let read = log.read(|rows| (joins::admissions(rows), joins::standbys(rows))).await;
        let Ok((admissions, standbys)) = read else { continue };
        let has_no_admissions = admissions.is_empty();
        idle_until = (has_no_admissions && standbys.is_empty()).then_some(next_entry);
        for admission in admissions {
            let node = admission.node;
            let voters = Arc::clone(&voters);
            tasks.entry(node).or_insert_with(|| {
                spawn::task(async move {
                    if let Err(error) = advance(&voters, &admission, replace_after).await {
                        tracing::debug!(node = node.0, %error, "join not yet complete");
                    }
                })
            });
        }
        if let Err(error) = voters.refill().await {
            tracing::debug!(%error, "free vote not yet given to a standby");
        } else if has_no_admissions && cluster.members().len() == 1 {
            // Admissions, standbys and members all come by the log.
            let _idle = cluster.applied(next_entry, Instant::now() + IDLE_LOOK_EVERY).await;
        }
    }
}

async fn advance(
    voters: &Voters,
    admission: &Admission,
    replace_after: Duration,
) -> anyhow::Result<()> {
    let Voters { cluster, log, .. } = voters;
    // A new leader's rows may be stale.
    log.linearizable().await?;
    if !log.read(joins::admissions).await?.contains(admission) {
        return Ok(());
    }

    let Admission { node, claim } = admission;
    let claimed = Member { address: claim.address.clone(), http: claim.http.clone() };
    let member = cluster.status().nodes.remove(node).map_or(claimed, |(member, _)| member);
    match cluster.add(*node, member, Role::Learner).await {
        // An operator has removed it, and its predecessor may still be listed.
        Err(ChangeError::IdUsed(_)) => {}
        caught_up => caught_up?,
    }

    let join = Join {
        node: *node,
        admitted_at: claim.address.clone(),
        replace_after,
        absent_for: Duration::ZERO,
        demoted: None,
        voters_before: 0,
        unpromoted: BTreeSet::new(),
    };
    join.complete(voters).await?;
    log.submit::<Joins>(&JoinCommand::Finish(*node)).await?;
    Ok(())
}

impl Join {
    async fn complete(mut self, voters: &Voters) -> anyhow::Result<()> {
        loop {
            // In one turn, so that no standby takes the vote between a demotion and a promotion.
            let turn = voters.turn().await;
            ensure!(voters.log.is_leader(), "another node leads");
            let stopped_at = self.take_steps(voters, &turn).await;
            drop(turn);

            match stopped_at {
                Ok(Step::Finish) => return Ok(()),
                Ok(_) => self.absent_for += LOOK_EVERY,
                Err(error) => tracing::debug!(node = self.node.0, %error, "join not yet complete"),
            }
            sleep(LOOK_EVERY).await;
        }
    }

    /// Goes on up to the next [`Step::Wait`] or [`Step::Finish`], and returns that.
    async fn take_steps(&mut self, voters: &Voters, turn: &VotersTurn<'_>) -> anyhow::Result<Step> {
        let Voters { cluster, log, .. } = voters;
        loop {
            ensure!(log.is_leader(), "another node leads");
            let nodes = cluster.status().nodes;
            let reachable = log.reachable();
            if self.is_on_hold(&nodes, &reachable) {
                self.absent_for = Duration::ZERO;
            }

            match self.next_step(&nodes, &reachable) {
                step @ (Step::Finish | Step::Wait) => return Ok(step),
                Step::Demote(old) => {
                    self.demoted = Some(old);
                    self.voters_before = self.voters_before.max(voters::count(&nodes));
                    cluster.demote(old).await?;
                }
                Step::Promote(node) => {
                    let inherits = self.demoted.is_some();
                    let has_waited = self.absent_for >= self.replace_after;
                    let placed = voters.place(turn, node, self.voters_before, inherits, has_waited);
                    let Some(role) = placed.await? else { return Ok(Step::Wait) };
                    if role == Role::Learner {
                        self.unpromoted.insert(node);
                    }
                }
                Step::Remove(old) => {
                    cluster.remove(old).await?;
                    tracing::info!(
                        node = self.node.0,
                        old = old.0,
                        "a new node replaces the one at its address"
                    );
                }
            }
        }
    }

    /// An older member that is listed at the new node's address, a voter if there is one.
    fn predecessor(&self, nodes: &Nodes) -> Option<(NodeId, Role)> {
        let (own, _) = nodes.get(&self.node)?;
        let older = nodes.range(..self.node);
        let there = older.filter(|(_, (member, _))| is_same(&member.address, &own.address));
        let (old, (_, role)) = there.max_by_key(|(_, (_, role))| *role == Role::Voter)?;
        Some((*old, *role))
    }

    /// Whether the predecessor has a link, whose address will change or which will time out. A new
    /// node without a link replaces nobody either: the predecessor may have its address back.
    fn is_on_hold(&self, nodes: &Nodes, reachable: &BTreeSet<NodeId>) -> bool {
        self.predecessor(nodes)
            .is_some_and(|(old, _)| reachable.contains(&old) || !reachable.contains(&self.node))
    }

    fn next_step(&self, nodes: &Nodes, reachable: &BTreeSet<NodeId>) -> Step {
        let awaits_vote = |node: &NodeId| {
            matches!(nodes.get(node), Some((_, Role::Learner))) && !self.unpromoted.contains(node)
        };
        match self.predecessor(nodes) {
            Some(_) if self.is_on_hold(nodes, reachable) => Step::Wait,
            Some((old, Role::Voter)) => Step::Demote(old),
            _ if awaits_vote(&self.node) => Step::Promote(self.node),
            Some((old, _)) if self.absent_for >= self.replace_after => Step::Remove(old),
            Some(_) => Step::Wait,
            None => match self.left_behind(nodes, reachable) {
                Some(old) if self.absent_for >= self.replace_after => Step::Remove(old),
                Some(_) => Step::Wait,
                None => self.demoted.filter(awaits_vote).map_or(Step::Finish, Step::Promote),
            },
        }
    }

    /// A predecessor without a vote or a link, at the address that the new node has left.
    fn left_behind(&self, nodes: &Nodes, reachable: &BTreeSet<NodeId>) -> Option<NodeId> {
        let is_left = |(old, (member, role)): &(&NodeId, &(Member, Role))| {
            *role == Role::Learner
                && !reachable.contains(*old)
                && is_same(&member.address, &self.admitted_at)
        };
        nodes.range(..self.node).find(is_left).map(|(old, _)| *old)
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, Join, Member, NodeId, Nodes, Role, Step};

    const OLD: NodeId = NodeId(1);
    const NEW: NodeId = NodeId(2);

    /// The step for a new node at `a:1`.
    fn step(old: (&str, Role), new: Role, absent_s: u64, is_back: bool) -> Step {
        let reachable: &[NodeId] = if is_back { &[OLD, NEW] } else { &[NEW] };
        step_with(old, new, absent_s, reachable)
    }

    fn step_with(old: (&str, Role), new: Role, absent_s: u64, reachable: &[NodeId]) -> Step {
        let nodes = [(OLD, old), (NEW, ("a:1", new))]
            .map(|(node, (address, role))| (node, (listed_at(address), role)));
        join(absent_s).next_step(&Nodes::from(nodes), &reachable.iter().copied().collect())
    }

    fn listed_at(address: &str) -> Member {
        Member { address: address.into(), ..Member::default() }
    }

    fn join(absent_s: u64) -> Join {
        Join {
            node: NEW,
            admitted_at: "a:1".into(),
            replace_after: Duration::from_secs(45),
            absent_for: Duration::from_secs(absent_s),
            demoted: Some(OLD),
            voters_before: 0,
            unpromoted: [].into(),
        }
    }

    #[test]
    fn a_predecessor_whose_successor_was_removed_comes_back_or_is_removed() {
        let nodes = Nodes::from([(OLD, (listed_at("a:1"), Role::Learner))]);
        assert_eq!(join(44).next_step(&nodes, &[].into()), Step::Wait);
        assert_eq!(join(45).next_step(&nodes, &[].into()), Step::Remove(OLD));
        assert_eq!(join(45).next_step(&nodes, &[OLD].into()), Step::Promote(OLD));

        let under_the_next_leader = Join { demoted: None, ..join(45) };
        assert_eq!(under_the_next_leader.next_step(&nodes, &[].into()), Step::Remove(OLD));
    }

    #[test]
    fn a_new_node_that_gets_no_vote_still_replaces_its_predecessor() {
        let join = Join { unpromoted: [NEW].into(), demoted: None, ..join(45) };
        let mut nodes =
            Nodes::from([OLD, NEW].map(|node| (node, (listed_at("a:1"), Role::Learner))));
        assert_eq!(join.next_step(&nodes, &[NEW].into()), Step::Remove(OLD));

        nodes.remove(&OLD);
        assert_eq!(join.next_step(&nodes, &[NEW].into()), Step::Finish);
    }

    #[test]
    fn a_new_node_that_is_gone_replaces_nobody() {
        assert_eq!(step_with(("a:1", Role::Voter), Role::Learner, 99, &[]), Step::Wait);
        assert_eq!(step_with(("a:1", Role::Learner), Role::Voter, 99, &[]), Step::Wait);
    }

    #[test]
    fn an_unreachable_node_at_the_same_address_loses_its_vote_at_once_and_its_place_later() {
        assert_eq!(step(("A:1", Role::Voter), Role::Learner, 0, false), Step::Demote(OLD));
        assert_eq!(step(("a:1", Role::Learner), Role::Learner, 0, false), Step::Promote(NEW));
        assert_eq!(step(("a:1", Role::Learner), Role::Voter, 44, false), Step::Wait);
        assert_eq!(step(("a:1", Role::Learner), Role::Voter, 45, false), Step::Remove(OLD));
    }

    #[test]
    fn a_node_that_runs_elsewhere_stays_and_gets_its_vote_back() {
        assert_eq!(step(("a:1", Role::Voter), Role::Learner, 99, true), Step::Wait);
        assert_eq!(step(("a:1", Role::Learner), Role::Voter, 99, true), Step::Wait);
        assert_eq!(step(("b:1", Role::Voter), Role::Learner, 99, false), Step::Promote(NEW));
        assert_eq!(step(("b:1", Role::Learner), Role::Voter, 99, false), Step::Promote(OLD));
        assert_eq!(step(("b:1", Role::Voter), Role::Voter, 99, false), Step::Finish);
    }
}
