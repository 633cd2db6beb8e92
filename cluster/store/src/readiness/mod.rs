//! What a node waits for after its start, so that the next node may go once this one is ready.
//!
//! Objects may lack a copy because this node's predecessor took its disk along, or because they
//! were written while this node was down. The usual repair makes those copies. This module only
//! hurries it, and says when it is done:
//!
//! - A new node may stand for any member that it does not reach, whatever their addresses. So it
//!   has all nodes give up on the copies of those members, without the usual ten minutes.
//! - Only what repair can do now is awaited. That leaves out an object without a copy in reach, and
//!   one for which no further member has room.
//! - At most half of the nodes in reach wait, so that a load balancer always has nodes to use.
//! - A node waits once, and not for a repair that has stalled. The status still counts what lacks.

mod backlog;
#[cfg(test)]
mod tests;

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use parking_lot::Mutex;
use proto::{error::NodeError, id::NodeId};
use tokio::time::{Instant, sleep};

use self::backlog::{Backlog, Patience, may_wait};
use crate::{NodeReport, Store, census::Census, peers::StoreRequest};

/// The shortest pause between two counts.
const LOOK_EVERY: Duration = Duration::from_millis(250);
/// A count reads all rows of objects, so the pause is also so many times as long as the last count.
const PAUSE_TIMES: u32 = 4;
/// A node may have caught up before it has all its links. For so long, any member may yet appear.
const LINKED_WITHIN: Duration = Duration::from_secs(5);

/// For how many objects this node waits: zero before its first count, and `None` when it is done.
pub(crate) struct Awaited(Mutex<Option<u64>>);

impl Awaited {
    pub(crate) const fn new() -> Self {
        Self(Mutex::new(Some(0)))
    }

    pub(crate) fn get(&self) -> Option<u64> {
        *self.0.lock()
    }

    fn set(&self, objects: Option<u64>) {
        *self.0.lock() = objects;
    }
}

impl Store {
    /// Returns when no stored object lacks a copy that the cluster can make now. Until then,
    /// `explain` gets what is missing. `is_new` says that this node has just joined.
    pub async fn until_replicated(&self, is_new: bool, explain: impl Fn(String) + Send + Sync) {
        let log = &self.0.node.log;
        let mut patience = Patience::new(Instant::now());
        let mut caught_up_at: Option<Instant> = None;

        while !log.members().iter().eq([&self.0.node.id]) {
            // Without the newest rows and members, nothing would seem to lack.
            if log.linearizable().await.is_err() || !log.members().contains(&self.0.node.id) {
                sleep(LOOK_EVERY).await;
                continue;
            }
            let is_linking =
                caught_up_at.get_or_insert_with(Instant::now).elapsed() < LINKED_WITHIN;
            let Ok((backlog, reports, took)) = self.look(is_new, is_linking).await else {
                sleep(LOOK_EVERY).await;
                continue;
            };

            let in_reach = log.members().intersection(&log.reachable()).copied().collect();
            if backlog.objects() == 0 || !may_wait(self.0.node.id, &in_reach, &reports) {
                break;
            }
            if patience.is_over(&backlog, Instant::now()) {
                tracing::info!(%backlog, "repair has stalled; the node no longer waits for it");
                break;
            }

            self.0.awaited.set(Some(backlog.objects()));
            explain(match self.latest_copy_failure(&reports) {
                Some((node, failure)) => {
                    format!("{backlog}; a copy by node {} failed: {}", node.0, failure.reason)
                }
                None => backlog.to_string(),
            });
            sleep(LOOK_EVERY.max(took * PAUSE_TIMES)).await;
        }
        self.0.awaited.set(None);
    }

    /// What is left to do, what the members in reach report, and how long the count took.
    async fn look(
        &self,
        is_new: bool,
        is_linking: bool,
    ) -> Result<(Backlog, BTreeMap<NodeId, NodeReport>, Duration), NodeError> {
        let log = &self.0.node.log;
        let reachable = log.reachable();
        let (in_reach, away): (BTreeSet<NodeId>, BTreeSet<NodeId>) =
            log.members().into_iter().partition(|node| reachable.contains(node));

        let mut request = StoreRequest::Report;
        if is_new && !away.is_empty() {
            self.0.node.presence.give_up_on(&away);
            request = StoreRequest::Replacing(away);
        }

        // A first sweep begins a moment after the rows have an object, so perhaps after the report.
        let has_begun = self.volumes().map(|volume| volume.agenda.has_begun());
        // Reports come first: what has left them is in the rows afterwards.
        let mut reports = self.ask_all(&in_reach, &request).await;
        log.linearizable().await?;
        let began_at = Instant::now();
        let census = Census::take(log).await?;
        let took = began_at.elapsed();

        let mut backlog = Backlog::default();
        for (volume, has_begun) in self.volumes().into_iter().zip(has_begun) {
            let is_listed = census.on_node(volume.node.id).any(|(of, ..)| of == volume.collection);
            if let Some(own) = reports.get_mut(&volume.node.id) {
                own.checking |= is_listed && !has_begun;
            }

            let mut view = volume.view();
            if is_linking {
                view.reachable.clone_from(&view.members);
            }
            let groups = census.on_disks(volume.collection);
            backlog.add_lacking(volume.collection, view, groups, &reports);
        }
        if let Some(own) = reports.get_mut(&self.0.node.id) {
            // A node that recovers from an empty disk stands aside, and vouches for no copy yet.
            own.checking |= !std::mem::take(&mut own.stands_aside).is_empty();
        }
        for (node, report) in &reports {
            let listed = census.on_node(*node).map(|(_, _, amount)| amount.objects).sum();
            backlog.add_unconfirmed(report, listed);
        }
        Ok((backlog, reports, took))
    }
}
