//! The one way to the findings: this node asks all members, counts the stored objects, and judges.
//! The health, the status and the metric each show a survey, so they cannot disagree.
//!
//! Nothing is surveyed unless somebody asks. A scrape is content with a recent survey, and does not
//! wait for a frozen member, because Prometheus would then take this node for down.

mod notices;

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
    time::Duration,
};

use cluster_mesh::Transport as _;
use cluster_raft::{Hello, Role, Status};
use futures_util::future::join_all;
use platform_runtime::spawn;
use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
};
use state_cluster::joins;
use tokio::time::{Instant, timeout, timeout_at};

use crate::{
    Admin,
    health::verdict::{Facts, FindingCounts, Member, Objects, Verdict, count_findings},
};

/// A frozen node delays each step of the count, and the verdict is most needed then.
pub(crate) const COUNTED_WITHIN: Duration = Duration::from_secs(3);
/// A scrape starts no survey while the last one is younger.
const FRESH_FOR: Duration = Duration::from_secs(20);
/// An older survey is never shown in place of one that is late.
const USABLE_FOR: Duration = Duration::from_mins(3);
/// How long a scrape waits for a survey, if it has a usable one.
const RENEWED_WITHIN: Duration = Duration::from_millis(500);

type Hellos = BTreeMap<NodeId, Hello>;

/// What this node has found out about the cluster, and its verdict.
pub(crate) struct Survey {
    pub(crate) facts: Facts,
    pub(crate) verdict: Verdict,
    /// Its `nodes` are the `members` of the facts, in their order.
    pub(crate) status: Status,
    /// `None`: the objects were not counted in time.
    pub(crate) storage: Option<cluster_store::Status>,
    pub(crate) learners: Learners,
}

/// The kinds of learners, which raft does not tell apart.
#[derive(Default)]
pub(crate) struct Learners {
    pub(crate) standbys: Vec<NodeId>,
    pub(crate) never_voting: BTreeSet<NodeId>,
}

impl Admin {
    /// The findings for a scrape. `None` if no survey has ended lately.
    pub async fn finding_counts(self: &Arc<Self>) -> Option<FindingCounts> {
        let latest = &self.monitor.findings;
        if let Some(counts) = latest.younger_than(FRESH_FOR) {
            return Some(counts);
        }

        if let Ok(renewal) = Arc::clone(&latest.renewal).try_lock_owned() {
            let admin = Arc::clone(self);
            spawn::task(async move {
                admin.survey(COUNTED_WITHIN).await;
                drop(renewal);
            });
        }

        let has_usable = latest.younger_than(USABLE_FOR).is_some();
        let patience = if has_usable { RENEWED_WITHIN } else { COUNTED_WITHIN + RENEWED_WITHIN };
        drop(timeout(patience, latest.renewal.lock()).await);
        latest.younger_than(USABLE_FOR)
    }

    /// Surveys the cluster. What needs the rows is left out after `patience`, which is a finding.
    pub(crate) async fn survey(&self, patience: Duration) -> Survey {
        let deadline = Instant::now() + patience;
        let ids = self.cluster.members();
        let (answers, faults, (hellos, storage), learners, stopped) = tokio::join!(
            join_all(ids.iter().map(|node| self.process.vitals_of(*node))),
            self.process.faults_of(ids.clone()),
            self.count_objects(deadline),
            in_time(deadline, self.learners()),
            in_time(deadline, self.stopped_locations()),
        );
        let mut vitals: BTreeMap<NodeId, _> = ids.into_iter().zip(answers).collect();

        let status = self.cluster.status();
        let peers = self.cluster.mesh().peers().borrow().clone();
        let members = status.nodes.iter().map(|(id, (_, role))| Member {
            node: id.0,
            is_voter: *role == Role::Voter,
            is_linked: *id == status.node || peers.contains_key(id),
            vitals: vitals.remove(id).flatten(),
        });
        let facts = Facts {
            now_s: self.cluster.now().as_secs(),
            node: status.node.0,
            has_leader: status.leader.is_some(),
            is_disowned: self.is_disowned(&status),
            members: members.collect(),
            faults,
            objects: storage.as_ref().map(objects).unwrap_or_default(),
            notices: self.notices(&status, &hellos, &storage, &learners, stopped),
        };

        let verdict = facts.verdict();
        self.monitor.findings.set(count_findings(&verdict.findings));
        let (storage, learners) = (storage.ok(), learners.unwrap_or_default());
        Survey { facts, verdict, status, storage, learners }
    }

    fn is_disowned(&self, status: &Status) -> bool {
        let Some(quic) = self.cluster.quic() else { return false };
        let voters = status.nodes.iter().filter(|(_, (_, role))| *role == Role::Voter);
        let others = voters.map(|(node, _)| *node).filter(|node| *node != status.node);
        others.clone().filter(|node| quic.is_unknown_to(*node)).count() * 2 > others.count()
    }

    /// Only members that answer count as holders: a killed one looks linked for a while.
    async fn count_objects(
        &self,
        deadline: Instant,
    ) -> (Hellos, Result<cluster_store::Status, NodeError>) {
        let hellos = self.cluster.hellos().await;
        let answering = hellos.keys().copied().chain([self.cluster.node()]).collect();

        // A task of its own finishes a slow count, which the next survey then finds done.
        let store = self.store.clone();
        let counting = spawn::task(async move { store.status(&answering).await });
        let counted =
            async { counting.await.map_err(|error| NodeError::new(ErrorCode::Internal, error))? };
        (hellos, in_time(deadline, counted).await)
    }

    async fn learners(&self) -> Result<Learners, NodeError> {
        let mut never_voting = self.cluster.members();
        let read = self.log.read(move |rows| {
            never_voting.retain(|node| joins::never_votes(rows, *node));
            Learners { standbys: joins::standbys(rows), never_voting }
        });
        read.await
    }
}

fn objects(storage: &cluster_store::Status) -> Vec<Objects> {
    let count = |status: &cluster_store::CollectionStatus| Objects {
        collection: status.collection.name(),
        lost: status.lost,
        unavailable: status.unavailable,
        under_replicated: status.under_replicated,
    };
    storage.collections.iter().map(count).collect()
}

async fn in_time<T>(
    deadline: Instant,
    read: impl Future<Output = Result<T, NodeError>>,
) -> Result<T, NodeError> {
    let late = |_| NodeError::new(ErrorCode::NodeOverloaded, "the rows were not read in time");
    timeout_at(deadline, read).await.map_err(late)?
}
