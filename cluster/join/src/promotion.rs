//! The leader's part of a join: learner, removal of the node that had the address before, voter.
//!
//! The predecessor leaves only after the new node has caught up at its address, and before that
//! node votes. So no step needs more running voters than the cluster needed before.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use cluster::{ChangeError, ClusterHandle, Member, Nodes, Role};
use log_client::LogClient;
use proto::id::NodeId;
use state::joins::{self, Admission, Command, Joins};
use tokio::{task::JoinHandle, time::sleep};

use crate::address::is_same;

const LOOK_EVERY: Duration = Duration::from_millis(500);

/// What follows once a new node has caught up.
#[derive(Debug, PartialEq, Eq)]
enum Step {
    /// The link to the predecessor has not timed out yet, or that node still runs.
    Wait,
    Remove(NodeId),
    Promote,
    Finish,
}

/// Works on each admission in a task of its own, so that a dead node holds up no other.
pub(crate) async fn run(cluster: ClusterHandle, log: LogClient) {
    let mut tasks = BTreeMap::<NodeId, JoinHandle<()>>::new();
    loop {
        sleep(LOOK_EVERY).await;
        tasks.retain(|_, task| !task.is_finished());
        if !log.is_leader() {
            continue;
        }
        for admission in log.read(joins::admissions).await.unwrap_or_default() {
            let (node, cluster, log) = (admission.node, cluster.clone(), log.clone());
            tasks.entry(node).or_insert_with(|| {
                tokio::spawn(async move {
                    if let Err(error) = advance(&cluster, &log, &admission).await {
                        tracing::debug!(node = node.0, %error, "join not yet complete");
                    }
                })
            });
        }
    }
}

async fn advance(
    cluster: &ClusterHandle,
    log: &LogClient,
    admission: &Admission,
) -> anyhow::Result<()> {
    // A new leader's rows may be stale.
    log.linearizable().await?;
    if !log.read(joins::admissions).await?.contains(admission) {
        return Ok(());
    }
    let (node, claim) = (admission.node, &admission.claim);
    let member = Member { address: claim.address.clone(), http: claim.http.clone() };
    let next = || next_step(node, &claim.address, &cluster.status().nodes, &log.reachable());
    while next() != Step::Finish {
        match cluster.add(node, member.clone(), Role::Learner).await {
            // An operator has removed it.
            Err(ChangeError::IdUsed(_)) => break,
            caught_up => caught_up?,
        }
        match next() {
            Step::Wait => return Ok(()),
            Step::Remove(old) => {
                cluster.remove(old).await?;
                tracing::info!(
                    node = node.0,
                    old = old.0,
                    "a new node replaces the one at its address"
                );
            }
            Step::Promote => cluster.add(node, member.clone(), Role::Voter).await?,
            Step::Finish => {}
        }
    }
    log.submit::<Joins>(&Command::Finish(node)).await?;
    Ok(())
}

fn next_step(node: NodeId, address: &str, nodes: &Nodes, reachable: &BTreeSet<NodeId>) -> Step {
    // At another address, an operator has taken over by `stoa cluster add`.
    if nodes
        .get(&node)
        .is_some_and(|(member, role)| *role == Role::Voter || member.address != address)
    {
        return Step::Finish;
    }
    match nodes.range(..node).find(|(_, (member, _))| is_same(&member.address, address)) {
        Some((old, _)) if reachable.contains(old) => Step::Wait,
        Some((old, _)) => Step::Remove(*old),
        None => Step::Promote,
    }
}

#[cfg(test)]
mod tests {
    use super::{Member, NodeId, Role, Step, next_step};

    #[test]
    fn only_an_unreachable_node_at_the_same_address_is_replaced() {
        let (voter, learner) = (Role::Voter, Role::Learner);
        for (old, reachable, new, step) in [
            ("A:1", 2, ("a:1", learner), Step::Remove(NodeId(1))),
            ("a:1", 1, ("a:1", learner), Step::Wait),
            ("b:1", 2, ("a:1", learner), Step::Promote),
            ("b:1", 2, ("a:1", voter), Step::Finish),
            ("a:1", 2, ("c:1", learner), Step::Finish),
        ] {
            let nodes = [(1, (old, voter)), (2, new)].map(|(id, (address, role))| {
                (NodeId(id), (Member { address: address.into(), ..Member::default() }, role))
            });
            assert_eq!(
                next_step(NodeId(2), "a:1", &nodes.into(), &[NodeId(reachable)].into()),
                step
            );
        }
    }
}
