//! Checkups: what nodes ask each other about their logs, rows and disks, and what follows from it.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use cluster_mesh::{LinkConflict, Mesh, Service};
use futures_util::future::join_all;
use openraft::async_runtime::watch::WatchReceiver;
use platform_runtime::spawn;
use proto::id::NodeId;

use crate::{
    clock,
    condition::{
        NodeCondition,
        checkup::Checkup,
        fault::DataFault,
        recovery::{Floor, Marker, Recovery},
        sums,
    },
    histories::Histories,
    level::LocalLevel,
    log::Vote,
    member::node_id,
    raft::Raft,
    read_index::Freshness,
    single_node,
};

const ANSWER_WITHIN: Duration = Duration::from_secs(2);
const LOOK_EVERY: Duration = Duration::from_millis(500);
/// While entries are applied, the voters are asked this often..
const COMPARE_EVERY: Duration = Duration::from_secs(10);
/// ..and whenever the log has grown by so much, since their disks fill with it.
const ASK_AFTER_BYTES: u64 = 8 << 20;

/// Asks and answers for one node.
pub(crate) struct Checkups {
    pub(crate) raft: Raft,
    pub(crate) mesh: Mesh,
    pub(crate) level: Arc<LocalLevel>,
    pub(crate) condition: Arc<NodeCondition>,
    pub(crate) histories: Histories,
}

impl Checkups {
    pub(crate) fn own(&self) -> Checkup {
        let voters = {
            let metrics = self.raft.metrics();
            let metrics = metrics.borrow_watched();
            let sets = metrics.membership_config.membership().get_joint_config().iter();
            sets.map(|voters| voters.iter().copied().map(node_id).collect()).collect()
        };
        let (vote, (_, last)) = (self.condition.log.vote(), self.condition.log.bounds());

        let state = self.condition.state.lock();
        Checkup {
            vote,
            last,
            voters,
            is_recovering: state.recovery != Recovery::Done,
            is_short_of_space: state.room.is_some_and(|room| room.is_short()),
            // Its entries may have the ids of others, and are no witness against those.
            sums: if state.lost_by_cluster.is_some() { Vec::new() } else { state.sums.to_vec() },
        }
    }

    /// Asks while there is a reason to. An idle cluster has none.
    pub(crate) async fn run(self: Arc<Self>) {
        let mut last_request = (clock::instant(), None, 0);
        loop {
            single_node::park(&self.raft).await;
            self.condition.ticks.wait(LOOK_EVERY).await;
            if self.condition.is_lost_by_cluster() {
                // It compares with nobody, and stays as it is until its operator acts.
                if self.mark(Marker::LostByCluster).await {
                    return;
                }
                continue;
            }
            self.recover().await;

            let (applied, differs, is_short) = {
                let state = self.condition.state.lock();
                let is_short = state.room.is_some_and(|room| room.is_short());
                (state.sums.applied(), state.rows_differ.is_some(), is_short)
            };
            let (now, bytes) = (clock::instant(), self.condition.log.stats().bytes);
            let (asked_at, applied_then, bytes_then) = last_request;

            let is_due = now >= asked_at + COMPARE_EVERY && (differs || applied != applied_then);
            let is_filling = is_short
                || self.condition.is_out_of_space()
                || bytes >= bytes_then + ASK_AFTER_BYTES;
            if is_due || is_filling {
                last_request = (now, applied, bytes);
                self.ask_voters().await;
            }
        }
    }

    /// Compares rows and free space with the other voters.
    pub(crate) async fn ask_voters(&self) {
        let own = self.own();
        let Some(voters) = own.voters.last() else { return };
        let answers = self.ask(|node| voters.contains(&node)).await;

        // A minority of full disks must not stop the cluster, unless the rest is no majority.
        let me = self.mesh.node();
        let linked = self.mesh.peers().borrow().clone();
        let is_short = |node: &&NodeId| {
            let answer = if **node == me { Some(&own) } else { answers.get(*node) };
            answer.is_some_and(|answer| answer.is_short_of_space)
        };
        let is_there = |node: &&NodeId| **node == me || linked.contains_key(*node);
        let with_room = voters.iter().filter(is_there).filter(|node| !is_short(node)).count();
        let is_any_short = voters.iter().any(|node| is_short(&node));
        self.condition.set_out_of_space(is_any_short && with_room * 2 <= voters.len());

        let others = answers.iter().map(|(node, answer)| (*node, answer.sums.as_slice())).collect();
        self.on_comparison(sums::compare(&own.sums, &others, voters.len())).await;
    }

    async fn on_comparison(&self, mut verdict: Option<DataFault>) {
        // The rows of another history differ without being wrong, and must not be discarded.
        if let Some(DataFault::RowsDiffer { nodes, is_outvoted }) = &mut verdict {
            let shared = nodes.iter().map(|node| self.histories.is_shared_with(*node));
            *is_outvoted &= join_all(shared).await.iter().all(|shared| *shared == Some(true));
        }
        let before =
            std::mem::replace(&mut self.condition.state.lock().rows_differ, verdict.clone());
        let Some(fault) = verdict.filter(|fault| before.as_ref() != Some(fault)) else { return };
        // Finding: dataFault.
        tracing::error!(kind = fault.kind(), "{fault}");

        let is_outvoted = matches!(fault, DataFault::RowsDiffer { is_outvoted: true, .. });
        if !is_outvoted || self.condition.was_discarded {
            return;
        }
        if self.mark(Marker::Discard).await {
            // No finding: the node stops.
            tracing::error!("stopping the node; at its next start it takes the rows of the others");
            self.level.failed.send_replace(true);
        }
    }

    /// Writes the folder's marker, and returns whether that worked.
    async fn mark(&self, marker: Marker) -> bool {
        let dir = self.condition.dir.clone();
        let written = spawn::blocking(move || marker.write(&dir)).await;
        let written = written.map_err(std::io::Error::other).flatten();
        written
            .inspect_err(
                // No finding: the node stops.
                |error| tracing::error!(%error, ?marker, "the data folder could not be marked"),
            )
            .is_ok()
    }

    /// Takes the next step of a recovery, if one is under way.
    async fn recover(&self) {
        let next = match self.condition.recovery() {
            Recovery::Done => {
                if !self.is_refused_as_clone() && !self.is_voter_without_data().await {
                    return;
                }
                self.mark(Marker::Recovering).await;
                Recovery::AsksWitnesses
            }
            Recovery::AsksWitnesses => {
                let answers = self.ask(|_| true).await;
                let Some(floor) = Floor::of(self.mesh.node(), &answers) else { return };
                Recovery::CatchesUp(floor)
            }
            Recovery::CatchesUp(floor) => {
                let applied = self.condition.state.lock().sums.applied();
                if !floor.is_reached_by(self.condition.log.vote(), applied) {
                    return;
                }
                if !self.mark(Marker::Absent).await {
                    return;
                }
                tracing::info!("the node has caught up, and votes again");
                Recovery::Done
            }
        };
        let mut state = self.condition.state.lock();
        state.recovery = next;
        state.empty_start = None;
    }

    /// Whether raft may see the requests of a leader, as far as asking that leader tells.
    pub(crate) async fn may_follow(&self, leader: Vote) -> bool {
        self.may_follow_when_empty(leader).await && self.histories.admits_leader(leader).await
    }

    /// False for a node that has started with an empty folder, until a leader whom a majority
    /// confirms does not count it as a voter. A deposed leader could make a majority with a voter
    /// that has forgotten its vote, or not know that it is one.
    async fn may_follow_when_empty(&self, leader: Vote) -> bool {
        if !self.condition.is_empty_and_unheard() {
            return true;
        }

        let rpc = self.mesh.rpc();
        let leader = node_id(leader.node);
        let checkup: Result<Checkup, _> =
            rpc.call(leader, Service::Checkup, &(), ANSWER_WITHIN).await;
        let is_me = |voter: &NodeId| *voter == self.mesh.node();
        if checkup.is_ok_and(|checkup| checkup.voters.iter().flatten().any(is_me)) {
            return false;
        }

        let read_index: Result<Option<u64>, _> =
            rpc.call(leader, Service::ReadIndex, &Freshness::Linearizable, ANSWER_WITHIN).await;
        matches!(read_index, Ok(Some(_)))
    }

    /// Whether the others count a node as a voter that has started with an empty folder.
    async fn is_voter_without_data(&self) -> bool {
        if !self.condition.is_behind_after_empty_start() {
            return false;
        }
        let answers = self.ask(|_| true).await;
        let mut voters = answers.values().flat_map(|answer| answer.voters.iter().flatten());
        // A new node may have caught up and got its vote meanwhile.
        voters.any(|voter| *voter == self.mesh.node())
            && self.condition.is_behind_after_empty_start()
    }

    /// A clone lacks what its original acknowledges meanwhile, which matters once that is gone. An
    /// original that a clone has displaced at one peer still has a leader, and must go on.
    fn is_refused_as_clone(&self) -> bool {
        let is_refusal =
            |conflict: &LinkConflict| matches!(conflict, LinkConflict::RefusedAsDuplicate { .. });
        self.condition.transport.conflicts().iter().any(is_refusal)
            && self.raft.metrics().borrow_watched().cluster_committed.is_none()
    }

    /// The answers of some linked nodes.
    async fn ask(&self, is_wanted: impl Fn(NodeId) -> bool) -> BTreeMap<NodeId, Checkup> {
        let linked = self.mesh.peers().borrow().clone();
        let nodes = linked.into_keys().filter(|node| *node != self.mesh.node() && is_wanted(*node));
        let nodes: Vec<NodeId> = nodes.collect();

        let rpc = self.mesh.rpc();
        let answers =
            nodes.iter().map(|node| rpc.call(*node, Service::Checkup, &(), ANSWER_WITHIN));
        let answers = join_all(answers).await;
        nodes
            .into_iter()
            .zip(answers)
            .filter_map(|(node, answer)| Some((node, answer.ok()?)))
            .collect()
    }
}
