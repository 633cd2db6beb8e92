//! The state of the store in the whole cluster, as operators see it.

use std::{
    collections::{BTreeMap, BTreeSet},
    time::Duration,
};

use futures_util::future::join_all;
use proto::{error::NodeError, id::NodeId, time::LogTime};
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::objects::{self, Collection, ObjectId};
use tokio::time::timeout;

use crate::{
    Failure, LocalNode, Store,
    census::{Amount, view_among},
    peers::{self, StoreRequest},
};

/// The time for another node's report, and for catching up with the log.
const ANSWER_WITHIN: Duration = Duration::from_secs(2);
/// Lost objects that a status lists.
const LOST_LISTED_MAX: usize = 100;
/// Failures in a node's report.
const FAILURES_REPORTED_MAX: usize = 5;

/// The store in the whole cluster.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "StorageStatus")]
pub struct Status {
    /// Each collection.
    pub collections: Vec<CollectionStatus>,
    /// Each member.
    pub nodes: Vec<NodeStatus>,
    /// The first 100 lost objects.
    pub lost: Vec<LostObject>,
    /// A sentence for each bucket whose stamp is another cluster's, or cannot be read or written.
    #[serde(default)]
    pub foreign_buckets: Vec<String>,
}

/// The objects of one collection. Each is counted in at most one of the last five fields.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "StorageCollectionStatus")]
pub struct CollectionStatus {
    #[schemars(with = "String")]
    pub collection: Collection,
    /// The configured number of copies.
    pub copies: usize,
    /// The number of all its objects.
    pub objects: u64,
    /// Their size, without copies.
    pub bytes: u64,
    /// Objects in S3.
    pub in_bucket: u64,
    /// Objects that have all their copies, but in fewer regions than they could.
    #[serde(default)]
    pub sharing_a_region: u64,
    /// Objects that can be read, but have too few copies on members in reach.
    pub under_replicated: u64,
    /// Objects of which no member in reach is known to have a copy.
    pub unavailable: u64,
    /// Objects of which no member has a sound copy.
    pub lost: u64,
}

/// What one member holds.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(rename = "StorageNodeStatus")]
pub struct NodeStatus {
    /// Its id.
    pub node: u16,
    /// The objects that list it.
    pub objects: u64,
    /// Their size.
    pub bytes: u64,
    /// What the node says of its own copies. It is missing if the node does not report.
    pub report: Option<NodeReport>,
}

/// What a node says of its own copies. It crosses the mesh, so new fields need defaults.
#[derive(Clone, Debug, Default, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase", default)]
#[schemars(rename = "StorageNodeReport")]
pub struct NodeReport {
    /// The bytes that it may still write beside its reserve, by collection.
    #[schemars(with = "BTreeMap<String, u64>")]
    pub room_bytes: BTreeMap<Collection, u64>,
    /// The number of copies that it is configured to keep, by collection.
    #[schemars(with = "BTreeMap<String, usize>")]
    pub copies: BTreeMap<Collection, usize>,
    /// After its start, the number of objects whose copies it waits for before it is ready.
    pub awaits: Option<u64>,
    /// It is comparing its disk with the rows, which may list copies that it lacks.
    pub checking: bool,
    /// Listed copies that it lacks, and is fetching.
    pub missing: u64,
    /// Objects that it has found missing from their S3 bucket.
    pub not_in_bucket: u64,
    /// Objects that it has read from their S3 bucket with a wrong size or checksum.
    pub damaged_in_bucket: u64,
    /// Objects whose copies its last scrub could neither verify nor set aside.
    pub unreadable: u64,
    /// Not zero while it has finished recordings that are not in the store yet.
    pub unsaved: u64,
    /// Growing files that only it has, and such objects whose rows are being committed.
    pub writing: u64,
    /// It is checking its copies against their checksums.
    pub scrubbing: bool,
    /// That has broken off, and goes on within ten minutes.
    pub scrub_interrupted: bool,
    /// When it last finished that.
    #[schemars(with = "Option<u64>")]
    pub scrubbed_at: Option<LogTime>,
    /// Its latest failures, the oldest first.
    pub failures: Vec<Failure>,
    pub region: Option<String>,
    /// The collections of which it takes no copies, because a disk hangs or its rows are unsound.
    #[schemars(with = "BTreeSet<String>")]
    pub stands_aside: BTreeSet<Collection>,
    /// The stamps of its folders that are another cluster's.
    pub foreign_folders: BTreeSet<String>,
}

/// An object of which no member has a sound copy.
#[derive(Clone, Debug, Serialize, Deserialize, JsonSchema)]
#[serde(rename_all = "camelCase")]
pub struct LostObject {
    /// Its id; in chat, the file's.
    #[schemars(with = "String")]
    pub object: ObjectId,
    #[schemars(with = "String")]
    pub collection: Collection,
    /// When the loss was noticed.
    #[schemars(with = "u64")]
    pub since: LogTime,
    /// The assets that have failed by it.
    pub assets: Vec<String>,
}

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

impl Status {
    /// What keeps the store from being whole, as sentences for operators.
    #[must_use]
    pub fn warnings(&self) -> Vec<String> {
        let mut warnings = Vec::new();
        if let Some(counts) = self.counts(|collection| collection.under_replicated) {
            warnings.push(format!(
                "Stored objects lack a copy: {counts}. Do not stop or erase another node until they have it."
            ));
        }
        if let Some(counts) = self.counts(|collection| collection.unavailable) {
            warnings.push(format!(
                "Stored objects are on no node in reach: {counts}. Start the nodes that have them."
            ));
        }
        if let Some(counts) = self.counts(|collection| collection.lost) {
            warnings.push(format!(
                "Stored objects are lost: {counts}. `stoa cluster storage` lists them; restore or delete them."
            ));
        }

        for NodeStatus { node, report, .. } in &self.nodes {
            warnings.extend(report.iter().flat_map(|report| report.warnings(*node)));
        }
        warnings
    }

    /// What needs attention although every object is whole, as sentences for operators.
    #[must_use]
    pub fn cautions(&self) -> Vec<String> {
        let mut cautions = self.room_warnings();
        if let Some(counts) = self.counts(|collection| collection.sharing_a_region) {
            cautions.push(format!(
                "Copies of stored files share a region: {counts}. They are moved when a node of another region is in reach and has room."
            ));
        }

        for NodeStatus { node, report, .. } in &self.nodes {
            cautions.extend(report.iter().flat_map(|report| report.cautions(*node)));
        }
        cautions.extend_from_slice(&self.foreign_buckets);
        cautions
    }

    /// A sentence for each node whose disk takes no more of some collection.
    fn room_warnings(&self) -> Vec<String> {
        let warning = |status: &NodeStatus| {
            let rooms = status.report.as_ref()?.room_bytes.iter();
            let full: Vec<&str> = rooms
                .filter(|(_, room)| **room == 0)
                .map(|(collection, _)| collection.name())
                .collect();
            (!full.is_empty()).then(|| {
                format!(
                    "Node {} is at its disk's reserve, and takes no new {}.",
                    status.node,
                    full.join(", ")
                )
            })
        };
        self.nodes.iter().filter_map(warning).collect()
    }

    /// Such as "2 in files, 1 in library"; `None` if all are zero.
    fn counts(&self, count: fn(&CollectionStatus) -> u64) -> Option<String> {
        let affected = self.collections.iter().filter(|status| count(status) > 0);
        let counts: Vec<String> = affected
            .map(|status| format!("{} in {}", count(status), status.collection.name()))
            .collect();
        (!counts.is_empty()).then(|| counts.join(", "))
    }
}

impl NodeReport {
    fn cautions(&self, node: u16) -> Vec<String> {
        let foreign = |stamp: &String| {
            format!(
                "Node {node} deletes nothing in the folder of {stamp}, which is another cluster's. Start the node on that cluster's data, or run `stoa cluster take-over` if that cluster is gone for good."
            )
        };
        let mut cautions: Vec<String> = self.foreign_folders.iter().map(foreign).collect();

        if !self.stands_aside.is_empty() {
            let names: Vec<&str> = self.stands_aside.iter().map(|aside| aside.name()).collect();
            cautions.push(format!(
                "Node {node} takes no copies of {}, because a disk hangs or its rows are unsound.",
                names.join(", ")
            ));
        }
        cautions
    }

    fn warnings(&self, node: u16) -> Vec<String> {
        let Self { missing, not_in_bucket, damaged_in_bucket, unreadable, .. } = self;
        let mut warnings = Vec::new();

        if *missing > 0 {
            warnings.push(format!(
                "Node {node} lacks {missing} of its copies of stored objects, and is fetching them."
            ));
        } else if self.checking {
            warnings.push(format!(
                "Node {node} has not yet checked that it has its copies of stored objects."
            ));
        }
        if self.unsaved > 0 {
            warnings.push(format!(
                "Node {node} has finished recordings that are not among the stored objects yet, and have no second copy."
            ));
        }
        if *unreadable > 0 {
            warnings.push(format!(
                "Node {node} could not check {unreadable} of its copies of stored objects. `stoa cluster storage` says why; correct that, and run `stoa cluster scrub`."
            ));
        }
        if *damaged_in_bucket > 0 {
            warnings.push(format!(
                "Node {node} found {damaged_in_bucket} stored objects damaged in their S3 bucket. Its log names them; restore or delete them, and run `stoa cluster scrub`."
            ));
        }
        if *not_in_bucket > 0 {
            warnings.push(format!(
                "Node {node} found {not_in_bucket} stored objects missing from their S3 bucket. Restore or delete them, and run `stoa cluster scrub`."
            ));
        }
        warnings
    }
}

impl CollectionStatus {
    pub(crate) const fn empty(collection: Collection, copies: usize) -> Self {
        Self {
            collection,
            copies,
            objects: 0,
            bytes: 0,
            in_bucket: 0,
            sharing_a_region: 0,
            under_replicated: 0,
            unavailable: 0,
            lost: 0,
        }
    }
}
