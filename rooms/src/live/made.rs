//! Egress output files. They are finished and uploaded some time after the egress ends.

use alloc::vec::Vec;

use proto::{
    id::{MixId, NodeId},
    live::{Event, File, Mix, Shots, Waits, event::What, made::FILES_MAX},
};

use super::Mixes;

/// What an egress that ends waits for.
pub(super) fn waits(mix: &Mix) -> Option<Waits> {
    let holder = mix.holder.filter(|_| mix.spec.recording.is_some());
    let is_moving = mix.made.files.iter().any(|file| file.is_moving);
    holder.map(|holder| Waits::Files(holder.node)).or_else(|| is_moving.then_some(Waits::Store))
}

impl Mixes {
    /// Records a file from any node: one that an earlier holder finishes late also belongs to this
    /// egress.
    pub(super) fn file(&mut self, id: &MixId, was: &str, file: &File) -> Vec<Event> {
        let events = self.change(id, |mix| {
            let files = &mut mix.made.files;
            match files.iter_mut().find(|known| known.name == was) {
                Some(known) => known.clone_from(file),
                None => files.push(file.clone()),
            }
            files.drain(..files.len().saturating_sub(FILES_MAX));
        });
        self.settled(id, events)
    }

    /// A node makes no more files of it.
    pub(super) fn filed(&mut self, id: &MixId, node: NodeId, shots: Shots) -> Vec<Event> {
        let events = self.change(id, |mix| {
            mix.made.shots = mix.made.shots.and(shots);
            if mix.made.waits == Some(Waits::Files(node)) {
                mix.made.waits = Some(Waits::Store);
            }
        });
        self.settled(id, events)
    }

    /// An ended egress waits no longer.
    pub(super) fn settle(&mut self, id: &MixId) -> Vec<Event> {
        let mut events = self.change(id, |mix| mix.made.waits = None);
        events.iter_mut().for_each(|event| event.what = What::Settled);
        events
    }

    /// `events` if the egress still waits for something; otherwise that it does not.
    fn settled(&mut self, id: &MixId, events: Vec<Event>) -> Vec<Event> {
        let is_settled = self.mixes.get(id).is_some_and(|mix| {
            let is_moving = mix.made.files.iter().any(|file| file.is_moving);
            mix.made.waits == Some(Waits::Store) && !is_moving
        });
        if is_settled { self.settle(id) } else { events }
    }
}
