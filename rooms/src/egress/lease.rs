//! Egress lease: assignment of each egress to a node.

use alloc::{collections::BTreeSet, vec::Vec};
use core::time::Duration;

use proto::{
    egress::{Command, Egress, EgressLease, Event, command::Action},
    id::{EgressId, NodeId},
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
    ) -> Vec<Command> {
        let wanted = |mix: &Egress| {
            let home = rooms.home(&mix.room, reachable);
            let node = match mix.holder {
                Some(holder) if reachable.contains(&holder.node) => {
                    // The holder hosts no tracks, and another node does.
                    let is_settled = now.since(holder.since) >= REASSIGN_AFTER;
                    let is_idle = is_settled && !rooms.hosts_tracks(&mix.room, holder.node);
                    home.filter(|home| is_idle && *home != holder.node)?
                }
                Some(_) | None => home.unwrap_or(leader),
            };
            let instead_of = mix.holder.map(|holder| holder.epoch);
            Some(Command { egress: mix.id.clone(), action: Action::Claim { node, instead_of } })
        };
        self.egresses.values().filter(|mix| mix.runs()).filter_map(wanted).collect()
    }

    pub(super) fn claim(
        &mut self,
        id: &EgressId,
        node: NodeId,
        instead_of: Option<u64>,
    ) -> Vec<Event> {
        let holder = |mix: &Egress| mix.holder.map(|holder| holder.epoch);
        if !self.egresses.get(id).is_some_and(|mix| mix.runs() && holder(mix) == instead_of) {
            return Vec::new();
        }
        self.epoch = self.epoch.saturating_add(1);
        let (epoch, since) = (self.epoch, self.at);
        self.change(id, |mix| {
            mix.holder = Some(EgressLease { node, epoch, since });
            // What one node lacks another may have.
            mix.missing.clear();
            set_state(mix, interrupted(mix.state), since);
        })
    }

    pub(super) fn release(&mut self, id: &EgressId, epoch: u64) -> Vec<Event> {
        let at = self.at;
        self.change(id, |mix| {
            if mix.holder.is_some_and(|holder| holder.epoch == epoch) {
                mix.holder = None;
                set_state(mix, interrupted(mix.state), at);
            }
        })
    }
}
