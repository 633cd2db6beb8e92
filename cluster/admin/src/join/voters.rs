//! The limit on voters: which learner gets a vote, and which stands by for one.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use anyhow::{Context as _, ensure};
use cluster_log::LogClient;
use cluster_raft::{ClusterHandle, Nodes, Role};
use proto::id::NodeId;
use state_cluster::joins::{self, JoinCommand, Joins};
use tokio::{
    sync::{Mutex, MutexGuard},
    task::JoinSet,
    time::sleep,
};

use crate::join::settings::Settings;

/// A standby that needs longer for an entry lags. Its promotion would wait for it, and keep the
/// vote from the others meanwhile.
const REPLICATED_WITHIN: Duration = Duration::from_secs(1);

/// Gives out votes while this node leads.
pub(crate) struct Voters {
    pub(crate) cluster: ClusterHandle,
    pub(crate) log: LogClient,
    voters_max: usize,
    /// Whether a dead voter may lose its vote to another node.
    replaces_dead: bool,
    turn: Mutex<()>,
}

/// The right to count the voters and change them, which one task has at a time.
pub(crate) struct VotersTurn<'a> {
    _held: MutexGuard<'a, ()>,
}

impl Voters {
    pub(crate) fn new(cluster: ClusterHandle, log: LogClient, settings: &Settings) -> Self {
        let voters_max = settings.voters_max();
        let replaces_dead = settings.dead_voter_after().is_some();
        Self { cluster, log, voters_max, replaces_dead, turn: Mutex::default() }
    }

    pub(crate) async fn turn(&self) -> VotersTurn<'_> {
        VotersTurn { _held: self.turn.lock().await }
    }

    /// Makes a learner a voter if there is room and it is near, or else a standby. Returns its role
    /// then. A replacement may fill up to `voters_before`, so that a cluster above the limit
    /// keeps its size. One that `inherits` a vote takes it however far it seems: the cluster
    /// would otherwise lose a voter with each machine that is renewed while it is busy.
    ///
    /// A node that would leave the cluster unable to spare a voter takes the vote of an absent one.
    /// It is ready afterwards, and a rolling replacement then ends the next machine. Until it
    /// `has_waited` for a voter that may only be restarting, it can stay without a role: `None`.
    pub(crate) async fn place(
        &self,
        _turn: &VotersTurn<'_>,
        node: NodeId,
        voters_before: usize,
        inherits: bool,
        has_waited: bool,
    ) -> anyhow::Result<Option<Role>> {
        if self.log.read(move |rows| joins::never_votes(rows, node)).await? {
            return Ok(Some(Role::Learner));
        }

        let is_full = count(&self.cluster.status().nodes) >= self.voters_max.max(voters_before);
        // Two voters can spare neither, so a far third one is better than none.
        let is_needed = inherits || count(&self.cluster.status().nodes) == 2;
        let is_near = is_needed || self.is_newcomer_near(node).await;

        let may_replace = self.replaces_dead && is_near && !inherits;
        let nodes = self.cluster.status().nodes;
        let planned = takeover(&nodes, &self.log.reachable(), node, is_full, has_waited);
        match planned.filter(|_| may_replace) {
            Some(Takeover::Wait) => return Ok(None),
            Some(Takeover::Replace(absent)) => {
                self.move_vote(absent, node).await?;
                tracing::info!(
                    node = node.0,
                    absent = absent.0,
                    "a new node takes an absent voter's vote"
                );
                return Ok(Some(Role::Voter));
            }
            None => {}
        }

        if is_full || !is_near {
            self.log.submit::<Joins>(&JoinCommand::StandBy(node)).await?;
            tracing::info!(
                node = node.0,
                is_full,
                is_near,
                "the node stands by: it gets a vote within cluster.voters and cluster.round_trip_ms"
            );
            return Ok(Some(Role::Learner));
        }

        self.promote(node).await?;
        Ok(Some(Role::Voter))
    }

    /// Gives a free vote to the standby that is nearest to the voters and keeps up with the log.
    /// Forgets standbys that vote or have left.
    pub(crate) async fn refill(&self) -> anyhow::Result<()> {
        let from_leader = |node| self.cluster.round_trip_if_near(node);
        let candidates = match self.next_refill(from_leader).await? {
            Some(Refill::Promote(_)) => self.candidates().await?,
            Some(Refill::Forget(_)) => BTreeMap::new(),
            None => return Ok(()),
        };

        let _turn = self.turn().await;
        // A new leader's rows may be stale.
        self.log.linearizable().await?;
        match self.next_refill(|node| candidates.get(&node).copied()).await? {
            Some(Refill::Forget(node)) => {
                self.log.submit::<Joins>(&JoinCommand::StandDown(node)).await?;
            }
            Some(Refill::Promote(node)) => {
                self.promote(node).await?;
                tracing::info!(node = node.0, "a standby has taken a free vote");
            }
            None => {}
        }
        Ok(())
    }

    /// Makes a dead voter a standby, and gives its vote to another standby.
    pub(crate) async fn replace(&self, dead: NodeId, standby: NodeId) -> anyhow::Result<()> {
        let _turn = self.turn().await;
        // A majority confirms that this node leads, and a new leader's rows may be stale.
        self.log.linearizable().await?;
        let stands_by = self.log.read(joins::standbys).await?.contains(&standby);
        let nodes = self.cluster.status().nodes;
        let has_role = |node, role| nodes.get(&node).is_some_and(|(_, listed)| *listed == role);
        ensure!(self.log.is_leader(), "another node leads");
        ensure!(
            stands_by && has_role(standby, Role::Learner) && has_role(dead, Role::Voter),
            "the members have changed"
        );
        self.move_vote(dead, standby).await
    }

    /// Needs the turn.
    async fn move_vote(&self, dead: NodeId, successor: NodeId) -> anyhow::Result<()> {
        // First, since a learner that is no standby would never vote again. If nothing follows,
        // `refill` forgets it.
        self.log.submit::<Joins>(&JoinCommand::StandBy(dead)).await?;
        self.cluster.demote(dead).await?;
        self.promote(successor).await
    }

    pub(crate) async fn has_standbys(&self) -> anyhow::Result<bool> {
        Ok(!self.log.read(joins::standbys).await?.is_empty())
    }

    /// The standbys that are fit to vote, each with its longest round trip to a voter.
    pub(crate) async fn candidates(&self) -> anyhow::Result<BTreeMap<NodeId, Duration>> {
        let cluster = &self.cluster;
        let status = cluster.status();
        sleep(REPLICATED_WITHIN).await;

        let voters = self.near_voters();
        let is_near = |node: &NodeId| cluster.round_trip_if_near(*node).is_some();
        let mut standbys = self.log.read(joins::standbys).await?;
        standbys.retain(|node| is_near(node) && cluster.last_replicated(*node) >= status.last);

        let mut measurements = JoinSet::new();
        for node in standbys {
            let mesh = cluster.mesh();
            let voters = voters.clone();
            measurements.spawn(async move {
                let round_trips = crate::process::round_trips_between(&mesh, node, &voters).await?;
                let reaches_all = round_trips.len() == voters.len();
                reaches_all.then_some((node, round_trips.into_iter().max()?))
            });
        }
        let measured = measurements.join_all().await.into_iter().flatten();
        Ok(measured.filter(|(_, longest)| cluster.is_near(*longest)).collect())
    }

    /// Only what is measured counts against a new node: it may not have all its links yet.
    async fn is_newcomer_near(&self, node: NodeId) -> bool {
        if self.cluster.round_trip_if_near(node).is_none() {
            return false;
        }

        let mesh = self.cluster.mesh();
        let measured = crate::process::round_trips_between(&mesh, node, &self.near_voters()).await;
        measured.into_iter().flatten().all(|round_trip| self.cluster.is_near(round_trip))
    }

    /// A voter that is dead, or too far even from the leader, must not rule out every candidate.
    fn near_voters(&self) -> Vec<NodeId> {
        let status = self.cluster.status();
        let is_near = |node: &NodeId| {
            *node == status.node || self.cluster.round_trip_if_near(*node).is_some()
        };
        let voters = status.nodes.iter().filter(|(_, (_, role))| *role == Role::Voter);
        voters.map(|(node, _)| *node).filter(is_near).collect()
    }

    async fn next_refill(
        &self,
        round_trip: impl Fn(NodeId) -> Option<Duration>,
    ) -> anyhow::Result<Option<Refill>> {
        let standbys = self.log.read(joins::standbys).await?;
        if standbys.is_empty() {
            return Ok(None);
        }
        Ok(refill(&self.cluster.status().nodes, &standbys, self.voters_max, round_trip))
    }

    async fn promote(&self, node: NodeId) -> anyhow::Result<()> {
        // Another leader counts for itself, and waiting for a dead node would hold up the others.
        ensure!(self.log.is_leader(), "another node leads");
        ensure!(self.log.reachable().contains(&node), "the node has no link");

        let (member, _) = self.cluster.status().nodes.remove(&node).context("it was removed")?;
        Ok(self.cluster.add(node, member, Role::Voter).await?)
    }
}

/// The number of voters.
pub(crate) fn count(nodes: &Nodes) -> usize {
    nodes.values().filter(|(_, role)| *role == Role::Voter).count()
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Takeover {
    /// The absent voter may only be restarting.
    Wait,
    Replace(NodeId),
}

/// What a `newcomer` does about an absent voter, if the cluster could otherwise spare no voter.
/// With `is_full`, the newcomer would get no vote of its own, and the absent voter would find none
/// free on its return. It therefore keeps its vote until the newcomer `has_waited`.
fn takeover(
    nodes: &Nodes,
    reachable: &BTreeSet<NodeId>,
    newcomer: NodeId,
    is_full: bool,
    has_waited: bool,
) -> Option<Takeover> {
    let voters = nodes.iter().filter(|(_, (_, role))| *role == Role::Voter);
    let absent: Vec<NodeId> =
        voters.map(|(node, _)| *node).filter(|node| !reachable.contains(node)).collect();

    let votes = count(nodes) + usize::from(!is_full);
    let can_spare_one = (absent.len() + 1) * 2 < votes;
    let absent = absent.first().filter(|_| !can_spare_one && reachable.contains(&newcomer))?;
    Some(if is_full && !has_waited { Takeover::Wait } else { Takeover::Replace(*absent) })
}

#[derive(Debug, PartialEq, Eq)]
enum Refill {
    Forget(NodeId),
    Promote(NodeId),
}

/// `round_trip` is `None` for a node that is not fit to vote.
fn refill(
    nodes: &Nodes,
    standbys: &[NodeId],
    voters_max: usize,
    round_trip: impl Fn(NodeId) -> Option<Duration>,
) -> Option<Refill> {
    let is_learner = |node: &NodeId| matches!(nodes.get(node), Some((_, Role::Learner)));
    if let Some(node) = standbys.iter().find(|node| !is_learner(node)) {
        return Some(Refill::Forget(*node));
    }
    if count(nodes) >= voters_max {
        return None;
    }

    let (_, nearest) =
        standbys.iter().filter_map(|node| Some((round_trip(*node)?, *node))).min()?;
    Some(Refill::Promote(nearest))
}

#[cfg(test)]
mod tests {
    use cluster_raft::Member;

    use super::{Duration, NodeId, Refill, Role, Takeover, refill, takeover};

    /// Nodes 1 and 2 vote. Of the learners, 3 is dead, and 5 is nearer than 4.
    fn step(standbys: &[u16], voters_max: usize) -> Option<Refill> {
        let role = |id| if id <= 2 { Role::Voter } else { Role::Learner };
        let nodes = (1..=5).map(|id| (NodeId(id), (Member::default(), role(id)))).collect();
        let standbys: Vec<NodeId> = standbys.iter().copied().map(NodeId).collect();
        let round_trip = |NodeId(id)| (id != 3).then(|| Duration::from_millis(10 - u64::from(id)));
        refill(&nodes, &standbys, voters_max, round_trip)
    }

    #[test]
    fn a_free_vote_goes_to_the_nearest_standby_and_to_no_other_learner() {
        assert_eq!(step(&[3, 4, 5], 3), Some(Refill::Promote(NodeId(5))));
        assert_eq!(step(&[3, 4], 3), Some(Refill::Promote(NodeId(4))));
        assert_eq!(step(&[3], 3), None);
        assert_eq!(step(&[3, 4, 5], 2), None);
    }

    /// The first voters are the absent ones, and node 9 is new.
    fn joining(voters: u16, absent: u16, is_full: bool, has_waited: bool) -> Option<Takeover> {
        let nodes = (1..=voters).map(|id| (NodeId(id), (Member::default(), Role::Voter)));
        let reachable = (absent + 1..=9).map(NodeId).collect();
        takeover(&nodes.collect(), &reachable, NodeId(9), is_full, has_waited)
    }

    #[test]
    fn a_newcomer_takes_an_absent_vote_only_if_the_cluster_could_spare_no_voter() {
        let replaced = |voters, absent, is_full| joining(voters, absent, is_full, true);
        assert_eq!(
            [replaced(3, 1, false), replaced(3, 1, true), replaced(5, 2, true)],
            [Some(Takeover::Replace(NodeId(1))); 3]
        );
        assert_eq!([replaced(1, 0, false), replaced(4, 1, false), replaced(5, 1, true)], [None; 3]);
    }

    #[test]
    fn a_newcomer_waits_for_a_restarting_voter_that_would_not_get_its_vote_back() {
        let at_first = |voters, absent, is_full| joining(voters, absent, is_full, false);
        assert_eq!([at_first(3, 1, true), at_first(5, 2, true)], [Some(Takeover::Wait); 2]);
        assert_eq!([at_first(3, 0, true), at_first(5, 1, true)], [None; 2]);
        assert_eq!(at_first(3, 1, false), Some(Takeover::Replace(NodeId(1))), "a vote stays free");
    }

    #[test]
    fn a_standby_that_votes_or_has_left_is_forgotten() {
        assert_eq!(step(&[2, 4], 2), Some(Refill::Forget(NodeId(2))));
        assert_eq!(step(&[4, 9], 2), Some(Refill::Forget(NodeId(9))));
    }
}
