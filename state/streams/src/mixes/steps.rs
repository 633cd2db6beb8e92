//! Commands for rooms, egresses and ingresses that take effect together or not at all.

use alloc::vec::Vec;

use proto::{
    egress,
    error::NodeError,
    id::{EgressId, IngressId, RoomName},
    ingress, room,
};
use state_machine::{
    Domain as _, State, Transaction, egress::Egresses, ingress::Ingresses, rooms::Rooms, snapshot,
};

/// A command for one part of a mix.
#[derive(Clone)]
pub(super) enum Step {
    Room(RoomName, room::command::RoomAction),
    Egress(EgressId, egress::command::EgressAction),
    Ingress(IngressId, ingress::IngressAction),
}

/// Applies all steps in their order, if a copy of the state accepts them all.
pub(super) fn apply_all(tx: &mut Transaction<'_>, steps: Vec<Step>) -> Result<(), NodeError> {
    rehearse(tx, &steps)?;

    for step in steps {
        match step {
            Step::Room(room, action) => Rooms::apply(tx, room::RoomCommand { room, action })?,
            Step::Egress(egress, action) => {
                Egresses::apply(tx, egress::EgressCommand { egress, action })?;
            }
            Step::Ingress(ingress, action) => {
                Ingresses::apply(tx, ingress::IngressCommand { ingress, action })?;
            }
        }
    }
    Ok(())
}

fn rehearse(tx: &Transaction<'_>, steps: &[Step]) -> Result<(), NodeError> {
    let at = snapshot::now(tx);
    let mut copy = tx.state().clone();
    let State { rooms, egresses, ingresses, .. } = &mut copy;

    for step in steps.iter().cloned() {
        match step {
            Step::Room(room, action) => {
                rooms.apply_at_level(at, tx.level, &room::RoomCommand { room, action })?;
            }
            Step::Egress(egress, action) => {
                let command = egress::EgressCommand { egress, action };
                egresses.apply_at_level(at, tx.level, rooms, &command)?;
            }
            Step::Ingress(ingress, action) => {
                ingresses.apply(at, &ingress::IngressCommand { ingress, action })?;
            }
        }
    }
    Ok(())
}
