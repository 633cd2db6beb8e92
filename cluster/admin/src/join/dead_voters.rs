//! The replacement of a voter that stays dead by a standby.
//!
//! The dead voter loses its vote first, so no step needs more running voters than before, and the
//! next leader fills a vote that was left free. It stays a member with its files, as a standby. So
//! its return changes nothing, and a node that comes and goes moves a vote only once.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use cluster_raft::{Role, Status};
use futures_util::future::join_all;
use proto::id::NodeId;
use tokio::time::Instant;

use crate::join::voters::Voters;

/// Looking for a successor takes a second and asks every standby.
const TRY_AGAIN_AFTER: Duration = Duration::from_secs(5);

/// `None` is the region of the nodes that name none.
type Regions = BTreeMap<NodeId, Option<String>>;

/// Watches the voters, and replaces dead ones while this node leads.
pub(crate) struct DeadVoterWatch {
    dead_after: Duration,
    /// Every node keeps these, because the voter that dies may be the leader.
    regions: Regions,
    /// The nodes that have told their region over their present link.
    surveyed: BTreeSet<NodeId>,
    silences: Silences,
    next_try_at: Instant,
    /// The dead voter of which the log has said that it has no successor.
    warned_of: Option<NodeId>,
}

impl DeadVoterWatch {
    pub(crate) fn new(node: NodeId, region: Option<String>, dead_after: Duration) -> Self {
        Self {
            dead_after,
            regions: Regions::from([(node, region)]),
            surveyed: BTreeSet::from([node]),
            silences: Silences::default(),
            next_try_at: Instant::now(),
            warned_of: None,
        }
    }

    /// Looks at the voters once, and replaces at most one.
    pub(crate) async fn look(&mut self, voters: &Voters) {
        let Voters { cluster, log, .. } = voters;
        self.survey_regions(voters).await;
        if !log.is_leader() || !log.has_leader() || cluster.members().len() == 1 {
            // Time without a quorum does not count: its end is when the dead are coming back.
            self.silences = Silences::default();
            return;
        }

        let status = cluster.status();
        let reachable = log.reachable();
        let now = Instant::now();
        let replicated = |node| cluster.last_replicated(node).filter(|_| reachable.contains(&node));
        let others = voters_of(&status).filter(|node| *node != status.node);
        let progress = others.map(|node| (node, replicated(node)));
        self.silences.observe(now, status.term, status.last, progress);

        let dead = self.silences.longer_than(self.dead_after, now);
        if dead.is_empty() {
            self.warned_of = None;
        } else if now >= self.next_try_at && status.joint.is_none() {
            self.next_try_at = now + TRY_AGAIN_AFTER;
            if let Err(error) = self.replace_one(voters, &status, &dead).await {
                // Finding: unreachable.
                tracing::warn!(%error, "a dead voter was not replaced; trying again");
            }
        }
    }

    /// A region changes only with a restart, so each link is asked once.
    async fn survey_regions(&mut self, Voters { cluster, log, .. }: &Voters) {
        let reachable = log.reachable();
        self.surveyed.retain(|node| reachable.contains(node));
        // A cluster without regions is spared the questions.
        if self.regions.values().all(Option::is_none) {
            return;
        }

        let mesh = &cluster.mesh();
        let asked = reachable.difference(&self.surveyed).map(|node| async move {
            Some((*node, crate::process::site_report_of(mesh, *node).await?.site.region))
        });
        for (node, region) in join_all(asked).await.into_iter().flatten() {
            self.surveyed.insert(node);
            self.regions.insert(node, region);
        }
    }

    async fn replace_one(
        &mut self,
        voters: &Voters,
        status: &Status,
        dead: &[NodeId],
    ) -> anyhow::Result<()> {
        if !voters.has_standbys().await? {
            return Ok(());
        }

        let mesh = voters.cluster.mesh();
        let mut candidates = voters.candidates().await?;
        for node in candidates.clone().into_keys() {
            // One that drains, is being removed or stands aside would be the next to replace.
            let report = crate::process::site_report_of(&mesh, node).await;
            if !report.is_some_and(|report| report.is_ready) {
                candidates.remove(&node);
            }
        }

        let voting: Vec<NodeId> = voters_of(status).collect();
        let with_successor =
            |dead: &NodeId| Some((*dead, successor(*dead, &voting, &candidates, &self.regions)?));
        if let Some((dead, standby)) = dead.iter().find_map(with_successor) {
            voters.replace(dead, standby).await?;
            metrics::counter!("stoa_cluster_voters_replaced_total").increment(1);
            // No finding: it is mended.
            tracing::warn!(dead = dead.0, node = standby.0, "a standby has replaced a dead voter");
        } else if self.warned_of != dead.first().copied() {
            self.warned_of = dead.first().copied();
            // Finding: unreachable.
            tracing::warn!(
                dead = self.warned_of.map(|node| node.0),
                "a dead voter keeps its vote: no standby is ready, near, and in a region that would not gain the majority"
            );
        }
        Ok(())
    }
}

fn voters_of(status: &Status) -> impl Iterator<Item = NodeId> {
    status.nodes.iter().filter(|(_, (_, role))| *role == Role::Voter).map(|(node, _)| *node)
}

/// The candidate that keeps the voters spread best, and of those the nearest. `candidates` have
/// their longest round trip to a voter.
///
/// No region gains a majority of the votes: the cluster would then no longer survive its loss, even
/// after the dead voter's return.
fn successor(
    dead: NodeId,
    voters: &[NodeId],
    candidates: &BTreeMap<NodeId, Duration>,
    regions: &Regions,
) -> Option<NodeId> {
    let region_of = |node: &NodeId| regions.get(node).and_then(Option::as_deref);
    let is_majority = |votes: usize| votes * 2 > voters.len();

    let ranked = candidates.iter().filter_map(|(candidate, round_trip)| {
        let neighbours = voters.iter().filter(|voter| region_of(voter) == region_of(candidate));
        let votes_before = neighbours.clone().count();
        let votes_after = neighbours.filter(|voter| **voter != dead).count() + 1;

        let gains_majority = is_majority(votes_after) && !is_majority(votes_before);
        (!gains_majority).then_some((votes_after, *round_trip, *candidate))
    });
    ranked.min().map(|(_, _, candidate)| candidate)
}

/// When each voter was last of use to this leader, within one term.
#[derive(Default)]
struct Silences {
    term: u64,
    voters: BTreeMap<NodeId, SignOfLife>,
}

#[derive(Clone, Copy)]
struct SignOfLife {
    at: Instant,
    /// The last entry that the voter had confirmed then.
    replicated: Option<u64>,
}

impl Silences {
    /// Takes each voter's last confirmed entry, which is `None` without a link. A link alone is no
    /// sign of life: a node with a hung disk has one, and so has one that crashes at every start.
    fn observe(
        &mut self,
        now: Instant,
        term: u64,
        last_entry: Option<u64>,
        progress: impl Iterator<Item = (NodeId, Option<u64>)>,
    ) {
        let mut before = std::mem::take(&mut self.voters);
        if std::mem::replace(&mut self.term, term) != term {
            before.clear();
        }

        for (node, replicated) in progress {
            let is_silent = |sign: &SignOfLife| {
                replicated.is_none() || (replicated == sign.replicated && replicated < last_entry)
            };
            let last_sign = before.remove(&node).filter(is_silent);
            self.voters.insert(node, last_sign.unwrap_or(SignOfLife { at: now, replicated }));
        }
    }

    fn longer_than(&self, limit: Duration, now: Instant) -> Vec<NodeId> {
        let silent = self.voters.iter().filter(|(_, sign)| now - sign.at >= limit);
        silent.map(|(node, _)| *node).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::{Duration, Instant, NodeId, Silences, successor};

    /// Whether node 2 is dead after looks that are a minute apart, with a limit of two minutes.
    /// Each look is a term and the node's last entry, of a log that ends at 9.
    fn is_dead(looks: &[(u64, Option<u64>)]) -> bool {
        let mut silences = Silences::default();
        let mut now = Instant::now();
        for (term, replicated) in looks {
            now += Duration::from_mins(1);
            silences.observe(now, *term, Some(9), [(NodeId(2), *replicated)].into_iter());
        }
        silences.longer_than(Duration::from_mins(2), now) == [NodeId(2)]
    }

    #[test]
    fn a_voter_is_dead_after_an_unbroken_silence_under_one_leader() {
        assert!(is_dead(&[(1, Some(9)), (1, None), (1, None)]));
        assert!(!is_dead(&[(1, Some(9)), (1, None)]));
        assert!(!is_dead(&[(1, None), (1, None), (1, Some(9)), (1, None)]));
        assert!(!is_dead(&[(1, None), (1, None), (2, None), (2, None)]));
    }

    #[test]
    fn a_voter_with_a_link_is_dead_only_if_it_takes_no_entries() {
        assert!(is_dead(&[(1, Some(5)), (1, Some(5)), (1, Some(5))]));
        assert!(is_dead(&[(1, Some(5)), (1, None), (1, Some(5))]));
        assert!(!is_dead(&[(1, Some(5)), (1, Some(6)), (1, Some(7))]));
        assert!(!is_dead(&[(1, Some(9)), (1, Some(9)), (1, Some(9))]));
    }

    /// Each letter is a node's region, and `-` is none. The first voter is dead. Standbys have the
    /// ids from 11 on, and the earlier ones are nearer.
    fn chosen(voters: &str, standbys: &str) -> Option<u16> {
        let numbered = |first: u16, letters: &str| -> Vec<_> {
            let regions = letters.chars().map(|letter| (letter != '-').then(|| letter.to_string()));
            (first..).map(NodeId).zip(regions).collect()
        };
        let voters = numbered(1, voters);
        let standbys = numbered(11, standbys);

        let voting: Vec<NodeId> = voters.iter().map(|(node, _)| *node).collect();
        let candidates = standbys
            .iter()
            .map(|(node, _)| (*node, Duration::from_millis(node.0.into())))
            .collect();
        let regions = voters.into_iter().chain(standbys).collect();
        successor(NodeId(1), &voting, &candidates, &regions).map(|node| node.0)
    }

    #[test]
    fn the_successor_is_the_nearest_standby_of_the_region_with_the_fewest_votes() {
        assert_eq!(chosen("---", "--"), Some(11));
        assert_eq!(chosen("---", ""), None);
        assert_eq!(chosen("abc", "baa"), Some(12));
        assert_eq!(chosen("aabbc", "ad"), Some(12));
    }

    #[test]
    fn no_region_gains_a_majority_by_a_replacement() {
        assert_eq!(chosen("abc", "bc"), None);
        assert_eq!(chosen("caabb", "a"), None);
        assert_eq!(chosen("aabbc", "bc"), Some(12));
        assert_eq!(chosen("aab", "ba"), Some(12));
        assert_eq!(chosen("aaa", "a"), Some(11));
    }
}
