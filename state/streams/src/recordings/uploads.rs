//! The way of a file from the catalog to the bucket of `live.store`.

use alloc::{format, string::String, vec};

use proto::{id::NodeId, store::View};
use state_machine::Transaction;

use super::{
    CatalogEntry, FileVersion, Outcome, RecordingEvent, Recordings, Upload, delete, egress_files,
    free_name, in_bucket, parts, rows,
};

pub(super) fn claim(
    tx: &mut Transaction<'_>,
    file: &FileVersion,
    node: NodeId,
    instead_of: Option<NodeId>,
) -> Outcome {
    let Some(entry) = current(tx, file) else { return Outcome::Unchanged };
    match entry.upload {
        Upload::Pending { node: holder, overwrites } if holder == instead_of => {
            set_upload(tx, entry, Upload::Pending { node: Some(node), overwrites });
            Outcome::Done
        }
        Upload::Pending { .. } | Upload::Done => Outcome::Unchanged,
    }
}

pub(super) fn rename(tx: &mut Transaction<'_>, file: &FileVersion, to: &str) -> Outcome {
    let Some(entry) = current(tx, file).filter(|entry| entry.upload != Upload::Done) else {
        return Outcome::Unchanged;
    };
    rows::remove(tx, &entry);
    let name = free_name(tx, to, &entry);
    let mut renamed = entry.clone();
    renamed.file.name.clone_from(&name);
    rows::insert(tx, &renamed);
    if let Upload::Pending { node: Some(node), .. } = entry.upload {
        tx.emit::<Recordings>(vec![RecordingEvent::UploadDue(node)]);
    }

    parts::change_saved(tx, entry.id, |saved| saved.name.clone_from(&name));
    egress_files::change(tx, &entry, |listed| {
        if let Some(prefix) = listed.location.strip_suffix(&file.name) {
            listed.location = format!("{prefix}{name}");
        }
        listed.name.clone_from(&name);
    });
    Outcome::Listed(name)
}

pub(super) fn finish(
    tx: &mut Transaction<'_>,
    file: &FileVersion,
    location: String,
    keep: bool,
) -> Outcome {
    tx.emit::<Recordings>(vec![RecordingEvent::Uploaded]);
    let Some(entry) = rows::get(tx, &file.name).filter(|entry| entry.id == file.id) else {
        // The entry is also gone when another node has uploaded it, and then the object must stay.
        let saved = rows::part(tx, file.id).and_then(|part| part.saved);
        let is_deleted = saved.is_some_and(|saved| saved.is_deleted);
        return if is_deleted { Outcome::Deleted } else { Outcome::Unchanged };
    };
    let Upload::Pending { node, .. } = entry.upload else { return Outcome::Unchanged };

    parts::change_saved(tx, entry.id, |saved| saved.is_uploaded = true);
    if entry.blob != file.blob {
        // A longer version has come during the upload.
        set_upload(tx, entry, Upload::Pending { node, overwrites: true });
        return Outcome::Unchanged;
    }

    egress_files::change(tx, &entry, |listed| {
        listed.location = location;
        listed.is_uploading = false;
    });
    if keep {
        set_upload(tx, entry, Upload::Done);
    } else {
        delete(tx, &entry);
    }
    Outcome::Done
}

/// As [`finish`], and notes the file for retention.
pub(super) fn finish_to_expire(
    tx: &mut Transaction<'_>,
    file: &FileVersion,
    location: String,
    keep: bool,
) -> Outcome {
    let entry = current(tx, file);
    let outcome = finish(tx, file, location, keep);
    if let Some(entry) = entry.filter(|_| outcome == Outcome::Done) {
        in_bucket::note(tx, &entry);
    }
    outcome
}

fn current(rows: &dyn View, file: &FileVersion) -> Option<CatalogEntry> {
    rows::get(rows, &file.name).filter(|entry| entry.blob == file.blob)
}

fn set_upload(tx: &mut Transaction<'_>, entry: CatalogEntry, upload: Upload) {
    rows::remove(tx, &entry);
    rows::insert(tx, &CatalogEntry { upload, ..entry });
}
