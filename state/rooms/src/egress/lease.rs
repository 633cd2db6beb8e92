//! Egress lease: assignment of each egress to a node.

use alloc::{collections::BTreeSet, vec::Vec};
use core::time::Duration;

use proto::{
    egress::{Egress, EgressCommand, EgressEvent, command::EgressAction},
    id::{EgressId, NodeId},
    lease::Lease,
    time::LogTime,
};

use super::{Egresses, interrupted, set_state};
use crate::Rooms;

/// An egress stays on its node at least this long, even if all publishers are on other nodes: each
/// move interrupts it.
const REASSIGN_AFTER: Duration = Duration::from_secs(10);

impl Egresses {
    /// The assignments that differ from the current leases: an egress goes to the node that carries
    /// most of the room's tracks, or to the leader while there are none. `reachable` are the nodes
    /// that live, the leader among them.
    #[must_use]
    pub fn assignments(
        &self,
        rooms: &Rooms,
        leader: NodeId,
        reachable: &BTreeSet<NodeId>,
        now: LogTime,
    ) -> Vec<EgressCommand> {
        let wanted = |egress: &Egress| {
            let home = rooms.home(&egress.room, reachable);
            let node = match egress.holder {
                Some(holder) if reachable.contains(&holder.node) => {
                    // The holder hosts no tracks, and another node does.
                    let is_settled = now.since(holder.since) >= REASSIGN_AFTER;
                    let is_idle = is_settled && !rooms.hosts_tracks(&egress.room, holder.node);
                    home.filter(|home| is_idle && *home != holder.node)?
                }
                Some(_) | None => home.unwrap_or(leader),
            };
            let instead_of = egress.holder.map(|holder| holder.epoch);
            Some(EgressCommand {
                egress: egress.id.clone(),
                action: EgressAction::Claim { node, instead_of },
            })
        };
        self.egresses.values().filter(|egress| egress.runs()).filter_map(wanted).collect()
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
