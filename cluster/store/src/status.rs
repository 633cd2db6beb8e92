//! Gathers the state of the store in the whole cluster, and makes this node's report.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use futures_util::future::join_all;
use proto::{error::NodeError, id::NodeId};
use state_cluster::objects::{self, Collection, ObjectId};
use tokio::time::timeout;

use crate::{
    Failure, LocalNode, Store,
    census::{Amount, view_among},
    peers::{self, StoreRequest},
    report::{LostObject, NodeReport, NodeStatus, Status},
};

/// The time for another node's report, and for catching up with the log.
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// Lost objects that a status lists.
const LOST_LISTED_MAX: usize = 100;
/// Failures in a node's report.
const FAILURES_REPORTED_MAX: usize = 5;

impl Store {
    /// The store in the whole cluster. Of the linked nodes only the `answering` ones count as in
    /// reach.
    ///
    /// # Errors
    /// The rows cannot be read.
    pub async fn status(&self, answering: &BTreeSet<NodeId>) -> Result<Status, NodeError> {
        let log = &self.0.node.log;
        // A node that ends a repair after its report has changed the rows before they are read.
        let reports = self.ask_all(answering, &StoreRequest::Report);
        let (mut reports, foreign_buckets) = tokio::join!(reports, self.foreign_buckets());
        if log.has_leader() {
            // Without a leader, this node's rows are the best there is.
            let _is_behind = timeout(ANSWER_WITHIN, log.linearizable()).await;
        }

        let census = self.0.census.fresh(log).await?;
        let count = |volume: &crate::Volume| census.status(volume, &view_among(volume, answering));
        let collections = self.volumes().into_iter().map(|volume| count(volume)).collect();

        let describe = |node: NodeId| {
            let mut held = Amount::default();
            census.on_node(node).for_each(|(_, _, amount)| held.add(amount));
            let report = reports.remove(&node);
            NodeStatus { node: node.0, objects: held.objects, bytes: held.bytes, report }
        };
        let nodes = log.members().into_iter().map(describe).collect();

        let losses = log.read(|rows| objects::losses(rows, LOST_LISTED_MAX)).await?;
        let lost = losses.into_iter().filter_map(|loss| {
            let object: ObjectId = loss.object.parse().ok()?;
            let collection = object.collection();
            Some(LostObject { object, collection, since: loss.since, assets: loss.assets })
        });
        Ok(Status { collections, nodes, lost: lost.collect(), foreign_buckets })
    }

    /// Has the `answering` nodes check their copies of one object, or of all, against their
    /// checksums now. Returns the nodes that have begun.
    pub async fn scrub(&self, answering: &BTreeSet<NodeId>, only: Option<ObjectId>) -> Vec<NodeId> {
        let request = only.map_or(StoreRequest::Scrub, StoreRequest::Suspect);
        self.ask_all(answering, &request).await.into_keys().collect()
    }

    /// The reports of this node and of those `nodes` that answer a request.
    pub(crate) async fn ask_all(
        &self,
        nodes: &BTreeSet<NodeId>,
        request: &StoreRequest,
    ) -> BTreeMap<NodeId, NodeReport> {
        let local = &self.0.node;
        let mut reports = local.ask_others(nodes, request).await;
        reports.insert(local.id, self.handle(request).await);
        reports
    }

    /// Does what a request asks of this node, and reports.
    pub(crate) async fn handle(&self, request: &StoreRequest) -> NodeReport {
        match request {
            StoreRequest::Report => {}
            StoreRequest::Leaving(node) => self.on_leaving(*node),
            StoreRequest::Removing(is_removing) => {
                self.0.node.departures.removal.send_replace(*is_removing);
            }
            StoreRequest::Suspect(id) => self.volume(id.collection()).agenda.suspect(id),
            StoreRequest::Replacing(nodes) => self.0.node.presence.give_up_on(nodes),
            StoreRequest::Scrub => self.0.scrub_progress.request(),
            StoreRequest::TakeOver => {
                let stamps = join_all(self.volumes().map(|volume| volume.take_folder_over()));
                let _shows_in_report = timeout(ANSWER_WITHIN, stamps).await;
            }
        }
        self.report().await
    }

    async fn report(&self) -> NodeReport {
        let volumes = self.volumes();
        let rooms = join_all(volumes.map(|volume| volume.space.room())).await;
        let rooms = Collection::ALL.into_iter().zip(rooms);
        let standing_aside =
            volumes.iter().filter(|volume| volume.reason_to_stand_aside().is_some());
        let foreign = volumes.iter().filter(|volume| *volume.is_folder_foreign.lock());

        let mut failures: Vec<Failure> =
            volumes.iter().flat_map(|volume| volume.failures()).collect();
        failures.sort_by_key(|failure| failure.at);
        failures.drain(..failures.len().saturating_sub(FAILURES_REPORTED_MAX));

        // The scrub notes what it finds missing before it ends, so it is asked first.
        let scrubbing = self.0.scrub_progress.is_scrubbing();
        NodeReport {
            room_bytes: rooms.filter_map(|(collection, room)| Some((collection, room?))).collect(),
            copies: volumes.iter().map(|volume| (volume.collection, volume.copies())).collect(),
            awaits: self.0.awaited.get(),
            checking: volumes.iter().any(|volume| volume.agenda.is_checking()),
            missing: volumes.iter().map(|volume| volume.agenda.missing()).sum(),
            not_in_bucket: volumes
                .iter()
                .map(|volume| volume.agenda.not_in_bucket().len() as u64)
                .sum(),
            damaged_in_bucket: volumes
                .iter()
                .map(|volume| volume.agenda.damaged_in_bucket().len() as u64)
                .sum(),
            unreadable: self.0.scrub_progress.unreadable(),
            unsaved: self.0.node.departures.unsaved.count(),
            writing: self.0.node.departures.writing.count(),
            scrubbing,
            scrub_interrupted: self.0.scrub_progress.is_interrupted(),
            scrubbed_at: self.0.scrub_progress.finished_at(),
            failures,
            region: self.0.node.regions.known().get(&self.0.node.id).cloned(),
            stands_aside: standing_aside.map(|volume| volume.collection).collect(),
            foreign_folders: foreign
                .map(|volume| volume.folder.stamp().display().to_string())
                .collect(),
        }
    }
}

impl LocalNode {
    /// The reports of those `nodes` but this one that answer a request.
    pub(crate) async fn ask_others(
        &self,
        nodes: &BTreeSet<NodeId>,
        request: &StoreRequest,
    ) -> BTreeMap<NodeId, NodeReport> {
        let ask = |node: NodeId| async move {
            let report = timeout(ANSWER_WITHIN, peers::ask(&self.peers, node, request)).await;
            let report = report.ok()?.ok()?;
            self.regions.set(node, report.region.as_ref());
            Some((node, report))
        };

        let others = nodes.iter().copied().filter(|node| *node != self.id);
        join_all(others.map(ask)).await.into_iter().flatten().collect()
    }
}
