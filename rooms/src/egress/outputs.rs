//! Egress output files. They are finished and uploaded some time after the egress ends.

use alloc::vec::Vec;

use proto::{
    egress::{
        Egress, Event, File, PendingOutput, Thumbnails, event::EventKind, outputs::FILES_MAX,
    },
    id::{EgressId, NodeId},
};

use super::Egresses;

/// What an egress that ends waits for.
pub(super) fn waits(mix: &Egress) -> Option<PendingOutput> {
    let holder = mix.holder.filter(|_| mix.spec.recording.is_some());
    let is_moving = mix.outputs.files.iter().any(|file| file.is_uploading);
    holder
        .map(|holder| PendingOutput::Files(holder.node))
        .or_else(|| is_moving.then_some(PendingOutput::Store))
}

impl Egresses {
    /// Records a file from any node: one that an earlier holder finishes late also belongs to this
    /// egress.
    pub(super) fn file(&mut self, id: &EgressId, was: &str, file: &File) -> Vec<Event> {
        let events = self.change(id, |mix| {
            let files = &mut mix.outputs.files;
            match files.iter_mut().find(|known| known.name == was) {
                Some(known) => known.clone_from(file),
                None => files.push(file.clone()),
            }
            files.drain(..files.len().saturating_sub(FILES_MAX));
        });
        self.settled(id, events)
    }

    /// A node makes no more files of it.
    pub(super) fn filed(&mut self, id: &EgressId, node: NodeId, shots: Thumbnails) -> Vec<Event> {
        let events = self.change(id, |mix| {
            mix.outputs.thumbnails = mix.outputs.thumbnails.and(shots);
            if mix.outputs.waits == Some(PendingOutput::Files(node)) {
                mix.outputs.waits = Some(PendingOutput::Store);
            }
        });
        self.settled(id, events)
    }

    /// An ended egress waits no longer.
    pub(super) fn settle(&mut self, id: &EgressId) -> Vec<Event> {
        let mut events = self.change(id, |mix| mix.outputs.waits = None);
        events.iter_mut().for_each(|event| event.kind = EventKind::Finalized);
        events
    }

    /// `events` if the egress still waits for something; otherwise that it does not.
    fn settled(&mut self, id: &EgressId, events: Vec<Event>) -> Vec<Event> {
        let is_settled = self.egresses.get(id).is_some_and(|mix| {
            let is_moving = mix.outputs.files.iter().any(|file| file.is_uploading);
            mix.outputs.waits == Some(PendingOutput::Store) && !is_moving
        });
        if is_settled { self.settle(id) } else { events }
    }
}
