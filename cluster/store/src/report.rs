//! What nodes and operators are told of the store, as JSON and as sentences. Pure.

use std::collections::{BTreeMap, BTreeSet};

use proto::time::LogTime;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use state_cluster::objects::{Collection, ObjectId};

use crate::Failure;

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
