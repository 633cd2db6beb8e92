//! Parts: the files of recorders, which their writer or their mirror delivers.

use alloc::string::String;
use core::time::Duration;

use proto::{error::NodeError, id::NodeId};
use state_machine::Transaction;

use super::{
    CatalogEntry, NewFile, Outcome, Part, PartHeader, PartState, SavedVersion, Upload, delete,
    egress_files, free_name, insert, is_lost, rows,
};

/// How long a part is remembered after its writer delivered it, for a mirror that is late.
const CLOSED_FOR: Duration = Duration::from_hours(7 * 24);
/// How long a part waits for its writer to come back. A later delivery is a file of its own.
const ABANDONED_FOR: Duration = Duration::from_hours(365 * 24);
/// A version that is longer by less is the same recording to a viewer: a mirror lags a fragment.
const MINOR_EXTENSION_MS: u32 = 5_000;

pub(super) fn open(tx: &mut Transaction<'_>, header: PartHeader) -> Result<Outcome, NodeError> {
    let saved = match rows::part(tx, header.id) {
        Some(known) if known.state == PartState::Closed => return Ok(Outcome::Unchanged),
        Some(known) => known.saved,
        None => rows::check_room_for_part(tx).map(|()| None)?,
    };
    write(tx, header, PartState::Open, saved);
    Ok(Outcome::Done)
}

pub(super) fn abandon(tx: &mut Transaction<'_>, id: u64) -> Outcome {
    let Some(part) = rows::part(tx, id).filter(|part| part.state == PartState::Open) else {
        return Outcome::Unchanged;
    };
    write(tx, part.header, PartState::Abandoned, part.saved);
    Outcome::Done
}

pub(super) fn discard(tx: &mut Transaction<'_>, id: u64) -> Outcome {
    let Some(Part { header, saved, .. }) = rows::part(tx, id) else { return Outcome::Unchanged };
    if let Some(saved) = saved {
        super::remove(tx, id, &saved.name);
    }
    let saved = deleted_version(header.name.clone(), header.writer);
    write(tx, header, PartState::Closed, Some(saved));
    Outcome::Done
}

/// Lists a version of a part, unless one that is as long came first and is not lost.
pub(super) fn add(tx: &mut Transaction<'_>, new: &NewFile) -> Outcome {
    let file = &new.entry.file;
    let (header, state, earlier) = match rows::part(tx, new.entry.id) {
        Some(Part { header, state, saved, .. }) => (header, state, saved),
        None => (header_of(&new.entry, new.node), PartState::Open, None),
    };
    let is_closed = state == PartState::Closed || new.node == header.writer;
    let state = if is_closed { PartState::Closed } else { PartState::Abandoned };

    let replaces_lost =
        earlier.as_ref().is_some_and(|saved| is_lost(tx, &saved.name, new.entry.id));

    let (saved, outcome) = match earlier {
        None => {
            let name = free_name(tx, &file.name, &new.entry);
            insert(tx, new, &name, new.entry.upload);
            (version_of(new, name.clone()), Outcome::Listed(name))
        }
        Some(earlier) if earlier.is_deleted && !is_much_longer(new, &earlier) => {
            (earlier, Outcome::Deleted)
        }
        Some(earlier) if file.bytes > earlier.bytes || replaces_lost => {
            let saved = extend(tx, new, &earlier);
            let outcome = Outcome::Extended(saved.name.clone());
            (saved, outcome)
        }
        Some(earlier) => {
            // A node that repeats itself has not heard the first answer.
            let is_repeated = earlier.node == new.node && earlier.bytes == file.bytes;
            let outcome = if is_repeated {
                Outcome::Listed(earlier.name.clone())
            } else {
                Outcome::Unchanged
            };
            let is_cut = earlier.is_cut && (new.is_cut || file.bytes < earlier.bytes);
            (SavedVersion { is_cut, ..earlier }, outcome)
        }
    };
    write(tx, header, state, Some(saved));
    outcome
}

/// Puts a longer version in place of an earlier one, whose name back ends know.
fn extend(tx: &mut Transaction<'_>, new: &NewFile, earlier: &SavedVersion) -> SavedVersion {
    let id = new.entry.id;
    let listed = rows::get(tx, &earlier.name).filter(|entry| entry.id == id);
    if let Some(listed) = &listed {
        delete(tx, listed);
    }
    let name = free_name(tx, &earlier.name, &new.entry);
    let is_uploaded = earlier.is_uploaded && !earlier.is_deleted && name == earlier.name;

    // An upload under way keeps its node, so that the shorter version cannot arrive last.
    let (node, overwrites) = match (listed.map(|listed| listed.upload), new.entry.upload) {
        (Some(Upload::Pending { node: Some(node), overwrites }), _) => (Some(node), overwrites),
        (_, Upload::Pending { node, .. }) => (node, is_uploaded),
        (_, Upload::Done) => (None, is_uploaded),
    };
    insert(tx, new, &name, Upload::Pending { node, overwrites });

    let node = if is_much_longer(new, earlier) { new.node } else { earlier.node };
    SavedVersion { node, is_uploaded, ..version_of(new, name) }
}

/// Remembers a deletion on request, for a writer that comes back and for an upload under way.
pub(super) fn note_deleted(tx: &mut Transaction<'_>, entry: &CatalogEntry) {
    if rows::part(tx, entry.id).is_some() {
        change_saved(tx, entry.id, |saved| saved.is_deleted = true);
    } else if let Upload::Pending { node: Some(node), .. } = entry.upload {
        let saved = deleted_version(entry.file.name.clone(), node);
        write(tx, header_of(entry, node), PartState::Closed, Some(saved));
    }
}

/// Changes the saved version of a part, if there is one.
pub(super) fn change_saved(
    tx: &mut Transaction<'_>,
    id: u64,
    change: impl FnOnce(&mut SavedVersion),
) {
    let Some(mut part) = rows::part(tx, id) else { return };
    if let Some(saved) = &mut part.saved {
        change(saved);
        rows::put_part(tx, &part);
    }
}

fn write(
    tx: &mut Transaction<'_>,
    header: PartHeader,
    state: PartState,
    saved: Option<SavedVersion>,
) {
    let forget_at = match state {
        PartState::Open => None,
        PartState::Abandoned => Some(tx.at + ABANDONED_FOR),
        PartState::Closed => Some(tx.at + CLOSED_FOR),
    };
    let part = Part { header, state, saved, forget_at };
    rows::put_part(tx, &part);
    egress_files::note_gap(tx, &part);
}

const fn is_much_longer(new: &NewFile, earlier: &SavedVersion) -> bool {
    new.entry.file.duration_ms.saturating_sub(earlier.duration_ms) > MINOR_EXTENSION_MS
}

fn header_of(entry: &CatalogEntry, writer: NodeId) -> PartHeader {
    PartHeader {
        id: entry.id,
        name: entry.file.name.clone(),
        source: entry.file.source.clone(),
        began_at: entry.file.began_at,
        writer,
        mirror: None,
    }
}

const fn version_of(new: &NewFile, name: String) -> SavedVersion {
    SavedVersion {
        name,
        bytes: new.entry.file.bytes,
        duration_ms: new.entry.file.duration_ms,
        is_cut: new.is_cut,
        node: new.node,
        is_uploaded: false,
        is_deleted: false,
    }
}

/// A deleted version that no other is longer than.
const fn deleted_version(name: String, node: NodeId) -> SavedVersion {
    SavedVersion {
        name,
        bytes: u64::MAX,
        duration_ms: u32::MAX,
        is_cut: false,
        node,
        is_uploaded: false,
        is_deleted: true,
    }
}
