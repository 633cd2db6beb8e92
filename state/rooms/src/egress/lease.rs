//! Egress lease: assignment of each egress to a node.

use alloc::{
    collections::{BTreeMap, BTreeSet},
    vec::Vec,
};

use proto::{
    egress::{Egress, EgressCommand, EgressEvent, command::EgressAction},
    id::{EgressId, NodeId},
    lease::Lease,
};

use super::{Egresses, interrupted, set_state};
use crate::Rooms;

impl Egresses {
    /// The claims for the egresses that no live node holds. `reachable` are the nodes that live,
    /// the leader among them.
    ///
    /// An egress goes to the node that carries most of its room's tracks, or to the least busy one
    /// while there are none. It stays there until that node fails or releases it: a move would
    /// break its pushes and cut its recording, and any node can receive the tracks of the others.
    #[must_use]
    pub fn assignments(
        &self,
        rooms: &Rooms,
        leader: NodeId,
        reachable: &BTreeSet<NodeId>,
    ) -> Vec<EgressCommand> {
        let is_held =
            |egress: &Egress| egress.holder.is_some_and(|it| reachable.contains(&it.node));
        let unheld = self.egresses.values().filter(|egress| egress.runs() && !is_held(egress));

        let mut loads = None;
        let mut claims = Vec::new();
        for egress in unheld {
            let loads = loads.get_or_insert_with(|| self.loads(rooms, leader, reachable));
            let least_busy = loads.iter().min_by_key(|(node, load)| (**load, **node != leader));
            let least_busy = least_busy.map_or(leader, |(node, _)| *node);
            let node = rooms.home(&egress.room, reachable).unwrap_or(least_busy);
            loads.entry(node).and_modify(|load| *load += 1);

            let instead_of = egress.holder.map(|holder| holder.epoch);
            let action = EgressAction::Claim { node, instead_of };
            claims.push(EgressCommand { egress: egress.id.clone(), action });
        }
        claims
    }

    /// How many egresses the leader and each node with participants hold. Another node may be
    /// draining, or still catching up.
    fn loads(
        &self,
        rooms: &Rooms,
        leader: NodeId,
        reachable: &BTreeSet<NodeId>,
    ) -> BTreeMap<NodeId, usize> {
        let serving = rooms.hosting_nodes().into_iter().filter(|node| reachable.contains(node));
        let mut loads: BTreeMap<NodeId, usize> =
            serving.chain([leader]).map(|node| (node, 0)).collect();
        for holder in self.egresses.values().filter_map(|egress| egress.holder) {
            loads.entry(holder.node).and_modify(|load| *load += 1);
        }
        loads
    }

    pub(super) fn claim(
        &mut self,
        id: &EgressId,
        node: NodeId,
        instead_of: Option<u64>,
    ) -> Vec<EgressEvent> {
        let holder = |egress: &Egress| egress.holder.map(|holder| holder.epoch);
        if !self
            .egresses
            .get(id)
            .is_some_and(|egress| egress.runs() && holder(egress) == instead_of)
        {
            return Vec::new();
        }
        self.epoch = self.epoch.saturating_add(1);
        let (epoch, since) = (self.epoch, self.at);
        self.change(id, |egress| {
            egress.holder = Some(Lease { node, epoch, since });
            // What one node lacks another may have.
            egress.missing.clear();
            set_state(egress, interrupted(egress.state), since);
        })
    }

    pub(super) fn release(&mut self, id: &EgressId, epoch: u64) -> Vec<EgressEvent> {
        let at = self.at;
        self.change(id, |egress| {
            if egress.holder.is_some_and(|holder| holder.epoch == epoch) {
                egress.holder = None;
                set_state(egress, interrupted(egress.state), at);
            }
        })
    }
}
