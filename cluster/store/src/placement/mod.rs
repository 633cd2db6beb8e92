//! Where the copies of an object belong, and what a node does about it. Pure.

use std::{
    collections::{BTreeMap, BTreeSet},
    sync::Arc,
};

use proto::id::NodeId;
use state_cluster::objects::Object;
use state_machine::blobs::Place;

/// The region of each node that is known to have one.
pub(crate) type RegionMap = Arc<BTreeMap<NodeId, String>>;

/// The cluster as one node sees it, for one collection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ClusterView {
    /// The node that sees it so.
    pub(crate) own: NodeId,
    /// The configured number of copies.
    pub(crate) copies: usize,
    /// Voters and learners.
    pub(crate) members: BTreeSet<NodeId>,
    /// This node and those it has a link to, members or not.
    pub(crate) reachable: BTreeSet<NodeId>,
    /// Members whose copies are replaced: they have been away for long, or a new node has come.
    pub(crate) absent: BTreeSet<NodeId>,
    /// Members that are being removed.
    pub(crate) leaving: BTreeSet<NodeId>,
    /// The regions that are known, also of nodes that are down.
    pub(crate) regions: RegionMap,
}

/// What a node does about an object.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Repair {
    /// It is listed, but its copy is missing.
    Refetch,
    /// It has one of too few copies, and finds a node for another.
    Spread,
    /// It has a copy that is needed, but is not listed.
    Adopt,
    /// There are enough copies, and it takes removed and leaving nodes off the row.
    Relist,
    /// Its copy shares a region with another, and moves to a region that has none.
    Relocate,
    /// It has a copy that is not needed.
    Discard,
    /// It has a copy of what belongs in the bucket.
    MoveToBucket,
    /// No member is listed: it asks whether any node has a copy, and else records the loss.
    Search,
}

/// How safe an object is at the moment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Health {
    /// It has its copies, all in reach.
    Whole,
    /// It can be read, but has too few copies in reach.
    UnderReplicated,
    /// No listed member is in reach.
    Unavailable,
}

impl ClusterView {
    /// Whether a node is a member that is not being removed.
    pub(crate) fn stays(&self, node: NodeId) -> bool {
        self.members.contains(&node) && !self.leaving.contains(&node)
    }

    /// Whether a node's copy counts towards the wanted number.
    fn counts(&self, node: NodeId) -> bool {
        self.stays(node) && !self.absent.contains(&node)
    }

    /// The number of copies that the remaining members can have.
    pub(crate) fn wanted(&self) -> usize {
        let staying = self.members.difference(&self.leaving).count();
        self.copies.min(staying).max(1)
    }

    /// The listed nodes whose copies count.
    pub(crate) fn holders(&self, object: &Object) -> Vec<NodeId> {
        let listed = object.nodes().iter().copied().filter(|_| !object.is_lost);
        listed.filter(|node| self.counts(*node)).collect()
    }

    /// The listed nodes that leave the row when `new` is added to it. One that is away or being
    /// removed stays until the others are enough: its copy may still be needed.
    pub(crate) fn replaced_by(&self, object: &Object, new: NodeId) -> Vec<NodeId> {
        let mut holders = self.holders(object);
        if self.counts(new) && !holders.contains(&new) {
            holders.push(new);
        }

        let has_enough = self.has_enough(&holders);
        let is_replaced = |node: &NodeId| {
            *node != new && !holders.contains(node) && (has_enough || !self.members.contains(node))
        };
        object.nodes().iter().copied().filter(is_replaced).collect()
    }

    /// The other members in reach that may take a copy, those in regions without one first. All
    /// nodes order them alike for one `seed`, so that two holders choose the same one.
    pub(crate) fn targets(&self, seed: u8, except: &[NodeId]) -> Vec<NodeId> {
        let reachable = self.reachable.iter().copied();
        let eligible = reachable.filter(|node| self.stays(*node) && !except.contains(node));
        let mut targets = crate::peer_protocol::others(eligible, self.own, seed);
        self.prefer_other_regions(&mut targets, &[except, &[self.own]].concat());
        targets
    }

    /// Orders `targets` by the copies that their regions have among the `listed` nodes. One whose
    /// region is not known comes after the regions that have none.
    pub(crate) fn prefer_other_regions(&self, targets: &mut [NodeId], listed: &[NodeId]) {
        let holders: BTreeSet<NodeId> =
            listed.iter().copied().filter(|node| self.counts(*node)).collect();
        targets.sort_by_key(|target| {
            let region = self.regions.get(target);
            let is_there = |node: &&NodeId| region.is_some() && self.regions.get(node) == region;
            (holders.iter().filter(is_there).count(), region.is_none())
        });
    }

    /// Whether these nodes are in fewer regions than the copies of an object could be. A node whose
    /// region is not known is taken to be alone in it, so that no copy moves on a guess.
    pub(crate) fn shares_a_region(&self, listed: &[NodeId]) -> bool {
        let is_elsewhere = |node: &NodeId| self.stays(*node) && self.adds_a_region(*node, listed);
        let regions = listed.len() - self.duplicates(listed).count();
        regions < listed.len().min(self.wanted()) && self.members.iter().any(is_elsewhere)
    }

    /// The nodes that this node's copy may move to. None while a holder is out of reach: its region
    /// may have changed, and its copy is about to be replaced anyway.
    pub(crate) fn relocation_targets(&self, object: &Object) -> Vec<NodeId> {
        let holders = self.holders(object);
        if !holders.iter().all(|holder| self.reachable.contains(holder)) {
            return Vec::new();
        }

        let mut targets = self.targets(object.id.shard(), object.nodes());
        targets.retain(|target| self.adds_a_region(*target, &holders));
        targets
    }

    fn adds_a_region(&self, node: NodeId, holders: &[NodeId]) -> bool {
        let region = self.regions.get(&node);
        region.is_some() && holders.iter().all(|holder| self.regions.get(holder) != region)
    }

    /// The nodes whose region is that of an earlier one.
    fn duplicates(&self, nodes: &[NodeId]) -> impl Iterator<Item = NodeId> {
        let mut seen = BTreeSet::new();
        let is_duplicate =
            move |node: &NodeId| self.regions.get(node).is_some_and(|region| !seen.insert(region));
        nodes.iter().copied().filter(is_duplicate)
    }

    /// Only one holder moves its copy at a time, and every move gains a region, so moves end.
    fn is_to_relocate(&self, object: &Object) -> bool {
        let holders = self.holders(object);
        self.duplicates(&holders).last() == Some(self.own) && self.shares_a_region(&holders)
    }

    /// The other nodes to ask for an object: the listed ones first. After a restore or a removal,
    /// others may have it.
    pub(crate) fn sources(&self, object: &Object) -> Vec<NodeId> {
        let reachable = self.reachable.iter().copied();
        let mut nodes = crate::peer_protocol::others(reachable, self.own, object.id.shard());
        nodes.sort_by_key(|node| !object.nodes().contains(node));
        nodes
    }

    /// What brings an object closer to its number of copies.
    pub(crate) fn plan(&self, object: &Object, has_copy: bool) -> Option<Repair> {
        if !self.members.contains(&self.own) {
            return None;
        }
        if object.place == Place::Bucket {
            return has_copy.then_some(Repair::MoveToBucket);
        }

        let holders = self.holders(object).len();
        let is_listed = !object.is_lost && object.nodes().contains(&self.own);
        let members_listed =
            object.nodes().iter().filter(|node| self.members.contains(node)).count();

        match (is_listed, has_copy) {
            (true, false) => Some(Repair::Refetch),
            (true, true) if holders < self.wanted() => Some(Repair::Spread),
            (true, true) => {
                let has_leaving = object.nodes().iter().any(|node| self.leaving.contains(node));
                let is_handed_over = has_leaving && self.has_enough(object.nodes());
                if is_handed_over || members_listed < object.nodes().len() {
                    return Some(Repair::Relist);
                }
                self.is_to_relocate(object).then_some(Repair::Relocate)
            }
            // A leaving node keeps what it has handed over, in case the removal is given up.
            (false, true) if !self.stays(self.own) => (holders == 0).then_some(Repair::Adopt),
            (false, true) if holders < self.copies => Some(Repair::Adopt),
            (false, true) => Some(Repair::Discard),
            (false, false) => (!object.is_lost && members_listed == 0).then_some(Repair::Search),
        }
    }

    /// How safe an object on these nodes is.
    pub(crate) fn health(&self, listed: &[NodeId]) -> Health {
        let is_in_reach =
            |node: &&NodeId| self.members.contains(node) && self.reachable.contains(node);
        match listed.iter().filter(is_in_reach).count() {
            0 => Health::Unavailable,
            copies if copies < self.copies.min(self.members.len()) => Health::UnderReplicated,
            _ => Health::Whole,
        }
    }

    /// Whether an object on these nodes has too few copies, one in reach to copy from, and a member
    /// in reach that `has_room` for another.
    pub(crate) fn can_gain_a_copy(
        &self,
        listed: &[NodeId],
        has_room: impl Fn(NodeId) -> bool,
    ) -> bool {
        let holders = listed.iter().filter(|node| self.counts(**node)).count();
        let is_target =
            |node: &NodeId| self.stays(*node) && !listed.contains(node) && has_room(*node);

        holders < self.wanted()
            && self.health(listed) != Health::Unavailable
            && self.reachable.iter().any(is_target)
    }

    /// Whether an object on these nodes has its copies without the leaving ones, and can be read.
    pub(crate) fn has_enough(&self, listed: &[NodeId]) -> bool {
        let holders: Vec<&NodeId> = listed.iter().filter(|node| self.counts(**node)).collect();
        holders.len() >= self.wanted() && holders.iter().any(|node| self.reachable.contains(node))
    }
}

#[cfg(test)]
mod tests;
