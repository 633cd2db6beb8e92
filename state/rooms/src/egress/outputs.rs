//! Egress output files. They are finished and uploaded some time after the egress ends.

use alloc::vec::Vec;

use proto::{
    egress::{
        Egress, Event, File, PendingOutput, Thumbnails, event::EventKind, outputs::FILES_MAX,
    },
    id::{EgressId, NodeId},
    time::LogTime,
};

use super::Egresses;

/// What an egress that ends waits for.
pub(super) fn waits(egress: &Egress) -> Option<PendingOutput> {
    let holder = egress.holder.filter(|_| egress.spec.recording.is_some());
    let is_moving = egress.outputs.files.iter().any(|file| file.is_uploading);
    holder
        .map(|holder| PendingOutput::Files(holder.node))
        .or_else(|| is_moving.then_some(PendingOutput::Store))
}

impl Egresses {
    /// Records a file from any node: one that an earlier holder finishes late also belongs to this
    /// egress.
    pub(super) fn file(&mut self, id: &EgressId, was: &str, file: &File) -> Vec<Event> {
        self.edit_files(self.at, id, |files| {
            match files.iter_mut().find(|known| known.name == was) {
                Some(known) => known.clone_from(file),
                None => files.push(file.clone()),
            }
        })
    }

    /// Changes the file list of an egress. One that has ended is finalized if it waits for no other
    /// file.
    pub fn edit_files(
        &mut self,
        at: LogTime,
        id: &EgressId,
        edit: impl FnOnce(&mut Vec<File>),
    ) -> Vec<Event> {
        self.at = self.at.max(at);
        let events = self.change(id, |egress| {
            let files = &mut egress.outputs.files;
            edit(files);
            files.drain(..files.len().saturating_sub(FILES_MAX));
        });
        self.settled(id, events)
    }

    /// A node makes no more files of it.
    pub(super) fn filed(
        &mut self,
        id: &EgressId,
        node: NodeId,
        thumbnails: Thumbnails,
    ) -> Vec<Event> {
        let events = self.change(id, |egress| {
            egress.outputs.thumbnails = egress.outputs.thumbnails.and(thumbnails);
            if egress.outputs.waits == Some(PendingOutput::Files(node)) {
                egress.outputs.waits = Some(PendingOutput::Store);
            }
        });
        self.settled(id, events)
    }

    /// An ended egress waits no longer.
    pub(super) fn settle(&mut self, id: &EgressId) -> Vec<Event> {
        let mut events = self.change(id, |egress| egress.outputs.waits = None);
        events.iter_mut().for_each(|event| event.kind = EventKind::Finalized);
        events
    }

    /// `events` if the egress still waits for something; otherwise that it does not.
    fn settled(&mut self, id: &EgressId, events: Vec<Event>) -> Vec<Event> {
        let is_settled = self.egresses.get(id).is_some_and(|egress| {
            let is_moving = egress.outputs.files.iter().any(|file| file.is_uploading);
            egress.outputs.waits == Some(PendingOutput::Store) && !is_moving
        });
        if is_settled { self.settle(id) } else { events }
    }
}
