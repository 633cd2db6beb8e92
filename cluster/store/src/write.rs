//! From this node's copy of a new object to all its copies, and from another node's copy to this
//! node's.

use std::{io, sync::Arc};

use platform_files::disk;
use proto::{error::NodeError, id::NodeId};
use state_cluster::objects::{Object, ObjectId, Part, Record};
use tokio::fs::File;

use crate::{
    Operation, RemovalHold, Volume,
    peers::{self, StoreRequest, Urgency},
    placement::ClusterView,
};

/// What becomes of a new object that no further node takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Redundancy {
    /// It is refused: its sender still has it, and tries again.
    Required,
    /// It is stored with fewer copies, and repaired later: there is no other source.
    Eventual,
}

/// Where a new object is. Keep this until the row that lists it is committed.
#[derive(Debug)]
pub struct Placement {
    /// The nodes that have it.
    pub nodes: Vec<NodeId>,
    /// A removal must wait for the row of an object that only this node has.
    _hold: Option<RemovalHold>,
}

impl Volume {
    /// Has other nodes copy a new object from this one: as many as are wanted, or all that are in
    /// reach. A node that stands aside counts as out of reach.
    ///
    /// # Errors
    /// Redundancy is required, and too few of the nodes in reach took a copy.
    pub async fn replicate(
        self: &Arc<Self>,
        id: &ObjectId,
        parts: &[Part],
        redundancy: Redundancy,
    ) -> Result<Placement, NodeError> {
        let view = self.view();
        let mut nodes = vec![view.own];

        let staying = view.targets(id.shard(), &[]);
        let leaving = view.leaving.intersection(&view.reachable).copied();
        let leaving: Vec<NodeId> = leaving.filter(|node| *node != view.own).collect();
        let candidates = [staying.as_slice(), &leaving].concat();
        let required = view.wanted().min(1 + candidates.len());

        let wanted = view.wanted() + usize::from(!view.stays(view.own));
        let mut copied = self.copy_to(&view, staying, &mut nodes, wanted, id, parts).await;
        if view.has_enough(&nodes) {
            // A node that is being removed must not be listed for ever more objects.
            nodes.retain(|node| view.stays(*node));
        } else {
            // Its copy does not count, but is better than none.
            copied =
                copied.and(self.copy_to(&view, leaving, &mut nodes, required, id, parts).await);
        }

        if redundancy == Redundancy::Required
            && nodes.len() < required
            && !self.do_others_stand_aside(&candidates, &nodes).await
        {
            copied?;
            // One target failed, and the next took its turn.
            return Err(self.fail(
                id,
                Operation::Copy,
                &io::Error::other("too few nodes took a copy"),
            ));
        }

        self.prepare_sums(id, parts);
        let hold = (nodes == [view.own]).then(|| self.node.departures.writing.take());
        Ok(Placement { nodes, _hold: hold })
    }

    /// Whether all `candidates` that are no `holders` say that they stand aside.
    async fn do_others_stand_aside(&self, candidates: &[NodeId], holders: &[NodeId]) -> bool {
        let others = candidates.iter().copied().filter(|node| !holders.contains(node)).collect();
        let reports = self.node.ask_others(&others, &StoreRequest::Report).await;
        others.iter().all(|node| {
            reports.get(node).is_some_and(|report| report.stands_aside.contains(&self.collection))
        })
    }

    /// Adds `targets` that take a copy to `nodes`, until those are `enough`.
    async fn copy_to(
        &self,
        view: &ClusterView,
        mut targets: Vec<NodeId>,
        nodes: &mut Vec<NodeId>,
        enough: usize,
        id: &ObjectId,
        parts: &[Part],
    ) -> Result<(), NodeError> {
        while nodes.len() < enough && !targets.is_empty() {
            view.prefer_other_regions(&mut targets, nodes);
            let copied = peers::copy(self, &mut targets, id, parts, Urgency::Upload).await;
            nodes.push(copied.map_err(|error| self.fail(id, Operation::Copy, &error))?);
        }
        Ok(())
    }

    /// Puts this node's copy of an object into the bucket.
    ///
    /// # Errors
    /// There is no bucket, or it does not take the object.
    pub async fn upload(&self, id: &ObjectId, parts: &[Part]) -> Result<(), NodeError> {
        let put_all = async {
            for part in parts {
                let name = id.part(part.variant);
                let copy = File::open(self.folder.copy(&name)).await?;
                self.require_bucket()?.put(&name.to_string(), copy).await?;
            }
            Ok(())
        };
        put_all.await.map_err(|error| self.fail(id, Operation::Copy, &error))
    }

    /// Makes this node's copy of an object from those of others, unless it has a sound one.
    /// `ResourceBusy` says nothing of the others' copies: this node stands aside.
    pub(crate) async fn take_copy(self: &Arc<Self>, object: &Object) -> io::Result<()> {
        if let Some(reason) = self.reason_to_stand_aside() {
            let refusal = format!("it takes no copies: {reason}");
            return Err(io::Error::new(io::ErrorKind::ResourceBusy, refusal));
        }

        let _only_one = self.locks.lock(&object.id).await;
        // A row may be about to list it.
        self.agenda.forget_spare(&object.id);

        for part in &object.parts {
            if self.verify(&object.id, part, u64::MAX).await? {
                continue;
            }
            let path = self.folder.create_temporary().await?;
            let name = object.id.part(part.variant);
            let sums = match self.download(object, part, &path).await {
                Ok(sums) => sums,
                Err(_) if self.folder.put_back_if_sound(&name, part).await => continue,
                Err(error) => return Err(error),
            };

            let kept = self.folder.keep(&path, &name).await;
            disk::remove(&path).await?;
            kept?;
            self.folder.keep_sums(&name, part.bytes, &sums).await;
        }

        // The event of a deletion may have come before the copy.
        if matches!(self.record(&object.id).await, Ok(Record::Deleted)) {
            self.remove_unless_foreign(&object.id).await?;
        }
        Ok(())
    }
}
