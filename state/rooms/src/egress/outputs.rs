//! Egress output files. They are finished and uploaded some time after the egress ends.

use alloc::{boxed::Box, format, string::String, vec::Vec};
use core::time::Duration;

use proto::{
    egress::{
        Egress, EgressEvent, EgressState, EndReason, ExportFault, File, PendingOutput, Selection,
        Thumbnails,
        event::EventKind,
        export::{Exported, Exports},
        outputs::{EDGE_MAX, FILES_MAX, PAUSE_MAX},
    },
    id::{EgressId, NodeId},
    time::LogTime,
};

use super::Egresses;

/// What an egress that ends waits for.
pub(super) fn waits(egress: &Egress) -> Option<PendingOutput> {
    let spec = &egress.spec;
    let makes_files = spec.recording.is_some() || spec.exports.images.is_some();
    match egress.holder.filter(|_| makes_files) {
        Some(holder) => Some(PendingOutput::Files(holder.node)),
        None if is_moving(egress) => Some(PendingOutput::Store),
        None => spec.exports.needs_recording().then_some(PendingOutput::Export),
    }
}

/// Whether a file is still on its way. The pieces of an export are not uploaded, so it waits only
/// for those that are being written, which are listed as gaps.
fn is_moving(egress: &Egress) -> bool {
    let are_pieces = egress.spec.exports.needs_recording();
    egress.outputs.files.iter().any(|file| file.is_uploading && (file.is_gap() || !are_pieces))
}

/// Lists what was made of the pieces in their place. A piece that came meanwhile stays.
fn replace_pieces(egress: &mut Egress, exported: &Exported) {
    let is_exported = |file: &File| {
        exported.pieces.iter().any(|piece| piece.name == file.name && piece.bytes == file.bytes)
    };
    let files = &mut egress.outputs.files;
    files.retain(|file| !is_exported(file));
    files.splice(..0, exported.files.iter().cloned());

    // A single track sends nothing while it is muted, which it may be at either end.
    let is_track = matches!(egress.spec.selection, Some(Selection::Track(_)));
    let edge_max = if is_track { Duration::MAX } else { EDGE_MAX };
    let mut note_pause = |from: LogTime, to: LogTime, max: Duration| {
        let pause = to.since(from);
        if pause > max {
            files.push(File::gap(from.0, from, format!("{} s are left out", pause.as_secs())));
        }
    };
    let mut covered = egress.created_at;
    for (index, piece) in exported.pieces.iter().enumerate() {
        note_pause(covered, piece.began_at, if index == 0 { edge_max } else { PAUSE_MAX });
        covered = piece.began_at + Duration::from_millis(piece.duration_ms.into());
    }
    note_pause(covered, egress.since, edge_max);

    if let Some(segments) = &mut egress.spec.exports.segments {
        segments.count = exported.segments;
    }
}

impl Egresses {
    /// Gives an egress the paths that it has claimed, and notes the files that it replaces.
    pub fn set_paths(
        &mut self,
        id: &EgressId,
        exports: &Exports,
        replaced: &[String],
    ) -> Vec<EgressEvent> {
        self.change(id, |egress| {
            Exports::clone_from(&mut egress.spec.exports, exports);
            egress.outputs.files.extend(replaced.iter().map(|key| File::replaced(key)));
        })
    }

    /// Records a file from any node: one that an earlier holder finishes late also belongs to this
    /// egress.
    pub(super) fn file(&mut self, id: &EgressId, was: &str, file: &File) -> Vec<EgressEvent> {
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
    ) -> Vec<EgressEvent> {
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
    ) -> Vec<EgressEvent> {
        let events = self.change(id, |egress| {
            egress.outputs.thumbnails = egress.outputs.thumbnails.and(thumbnails);
            if egress.outputs.waits == Some(PendingOutput::Files(node)) {
                egress.outputs.waits = Some(PendingOutput::Store);
            }
        });
        self.settled(id, events)
    }

    /// Takes the result of an export, if the egress waits for it.
    pub(super) fn exported(
        &mut self,
        id: &EgressId,
        result: &Result<Box<Exported>, ExportFault>,
    ) -> Vec<EgressEvent> {
        let waits = self.egresses.get(id).and_then(|egress| egress.outputs.waits);
        if waits != Some(PendingOutput::Export) {
            return Vec::new();
        }
        self.finalize(id, |egress| match result {
            Ok(exported) => replace_pieces(egress, exported),
            // The failure of the worker is the cause.
            Err(_) if egress.state == EgressState::Ended(EndReason::Failed) => {}
            Err(fault) => egress.state = EgressState::Ended(EndReason::NotExported(*fault)),
        })
    }

    /// An ended egress waits no longer for what it waits for.
    pub(super) fn settle(&mut self, id: &EgressId) -> Vec<EgressEvent> {
        let Some(egress) = self.egresses.get(id) else { return Vec::new() };
        if egress.outputs.waits == Some(PendingOutput::Export) {
            return self.exported(id, &Err(ExportFault::TimedOut));
        }
        if egress.awaits_export() {
            return self.change(id, |egress| egress.outputs.waits = Some(PendingOutput::Export));
        }
        self.finalize(id, |_| {})
    }

    fn finalize(&mut self, id: &EgressId, change: impl FnOnce(&mut Egress)) -> Vec<EgressEvent> {
        let mut events = self.change(id, |egress| {
            change(egress);
            egress.outputs.waits = None;
        });
        events.iter_mut().for_each(|event| event.kind = EventKind::Finalized);
        events
    }

    /// `events` if the egress still waits for something; otherwise that it does not.
    fn settled(&mut self, id: &EgressId, events: Vec<EgressEvent>) -> Vec<EgressEvent> {
        let is_settled = self.egresses.get(id).is_some_and(|egress| {
            egress.outputs.waits == Some(PendingOutput::Store) && !is_moving(egress)
        });
        if is_settled { self.settle(id) } else { events }
    }
}
