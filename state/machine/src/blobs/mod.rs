//! Where the bytes of the media library and of recordings are: a row for each blob, and for each
//! incomplete upload.
//!
//! A blob's row is committed before its first byte is written, so bytes without a row are not in
//! use. Other domains `retain` and `release` blobs; one without references expires.
//!
//! Codemap: `model` rows, commands and events; `rows` tables and queries.

mod model;
mod rows;
#[cfg(test)]
mod tests;

use alloc::{format, string::String, vec, vec::Vec};
use core::time::Duration;

use proto::{
    error::{ErrorCode, NodeError},
    id::NodeId,
    store::View,
};

use self::rows::{EXPIRIES, TOMBSTONES, TRASH, UPLOADS};
pub use self::{
    model::{Blob, BlobCommand, BlobEvent, Place, Upload, Usage},
    rows::{BLOBS, get, is_deleted, list, trash, upload, uploads, usage},
};
use crate::{Domain, Growth, Tick, Transaction, losses};

/// What the ids of recordings and screenshots begin with.
pub const RECORDING_PREFIX: &str = "RC_";
/// Most incomplete uploads.
pub const UPLOADS_MAX: u64 = 4_096;
/// Most nodes that a row lists; the earliest make room.
pub const NODES_MAX: usize = 8;
/// Rows that one [`BlobCommand::Expire`] deletes.
const EXPIRE_MAX: usize = 200;
/// How long a deleted blob is told apart from one that this log never had.
const TOMBSTONE_FOR: Duration = Duration::from_hours(7 * 24);

/// The domain of blobs.
pub struct Blobs;

impl Domain for Blobs {
    const TAG: u8 = 14;
    const TRACE_NAME: &'static str = "state::blobs::Blobs";
    type Command = BlobCommand;
    type Output = ();
    type Reject = NodeError;
    type Event = BlobEvent;

    fn apply(tx: &mut Transaction<'_>, command: BlobCommand) -> Result<(), NodeError> {
        match command {
            BlobCommand::Create { id, bytes, sha256, place, unused_for } => {
                let (is_stored, expires_at) = (false, Some(tx.at + unused_for));
                let blob = Blob { id, bytes, sha256, place, is_stored, references: 0, expires_at };
                if get(tx, &blob.id).is_none() && !is_deleted(tx, &blob.id) {
                    rows::insert(tx, &blob);
                }
            }
            BlobCommand::Store { id, nodes } => store(tx, &id, nodes)?,
            BlobCommand::Abandon { id } => {
                if let Some(blob) = get(tx, &id).filter(|blob| blob.references == 0) {
                    delete(tx, &blob);
                }
            }
            BlobCommand::Copied { id, to, lost } => record_copy(tx, &id, to, &lost)?,
            BlobCommand::Purged { ids } => {
                ids.iter().for_each(|id| TRASH.remove(tx, id.as_bytes()));
            }
            BlobCommand::Expire => expire(tx),
            BlobCommand::BeginUpload(upload) => begin_upload(tx, &upload)?,
            BlobCommand::ChangeUpload { at, upload } => change_upload(tx, at, &upload)?,
            BlobCommand::EndUpload { asset } => end_upload(tx, asset),
        }
        Ok(())
    }

    fn due(tick: &Tick<'_>) -> Vec<BlobCommand> {
        if EXPIRIES.has_due(tick.rows, tick.now) { vec![BlobCommand::Expire] } else { vec![] }
    }
}

impl Growth for BlobCommand {
    fn adds_data(&self) -> bool {
        // A blob holds the bytes of an asset or a recording that was accepted before.
        false
    }
}

/// Checks that `retain` would succeed, and writes nothing.
///
/// # Errors
/// There is no such blob, or it is not stored yet.
pub fn require(rows: &dyn View, id: &str) -> Result<Blob, NodeError> {
    get(rows, id).filter(|blob| blob.is_stored).ok_or_else(|| gone(id))
}

/// Counts a reference to a stored blob.
///
/// # Errors
/// As [`require`].
pub fn retain(tx: &mut Transaction<'_>, id: &str) -> Result<(), NodeError> {
    let blob = require(tx, id)?;
    rows::update(tx, &blob, |blob| {
        blob.references = blob.references.saturating_add(1);
        blob.expires_at = None;
    });
    Ok(())
}

/// Drops a reference. After the last one the blob is deleted by a later command, so the same
/// transaction may retain it again.
pub fn release(tx: &mut Transaction<'_>, id: &str) {
    let Some(blob) = get(tx, id).filter(|blob| blob.references > 0) else { return };
    let now = tx.at;
    rows::update(tx, &blob, |blob| {
        blob.references -= 1;
        blob.expires_at = (blob.references == 0).then_some(now);
    });
}

fn gone(id: &str) -> NodeError {
    NodeError::new(ErrorCode::FileNotFound, format!("the stored file {id} does not exist any more"))
}

fn store(tx: &mut Transaction<'_>, id: &str, mut nodes: Vec<NodeId>) -> Result<(), NodeError> {
    let blob = get(tx, id).ok_or_else(|| gone(id))?;
    if blob.is_stored {
        return Ok(());
    }
    nodes.truncate(NODES_MAX);
    tx.emit::<Blobs>(vec![BlobEvent::Stored(id.into())]);
    rows::update(tx, &blob, |blob| {
        blob.is_stored = true;
        if let Place::Disks(listed) = &mut blob.place {
            *listed = nodes;
        }
    });
    Ok(())
}

fn record_copy(
    tx: &mut Transaction<'_>,
    id: &str,
    to: NodeId,
    lost: &[NodeId],
) -> Result<(), NodeError> {
    let blob = require(tx, id)?;
    rows::update(tx, &blob, |blob| {
        if let Place::Disks(nodes) = &mut blob.place {
            nodes.retain(|node| *node != to && !lost.contains(node));
            nodes.push(to);
            nodes.drain(..nodes.len().saturating_sub(NODES_MAX));
        }
    });
    tx.emit::<Blobs>(vec![BlobEvent::Copied]);
    Ok(())
}

/// Replaces the nodes that a blob's row lists.
pub fn set_nodes(tx: &mut Transaction<'_>, id: &str, nodes: Vec<NodeId>) {
    let Some(blob) = get(tx, id) else { return };
    rows::update(tx, &blob, |blob| blob.place = Place::Disks(nodes));
}

fn delete(tx: &mut Transaction<'_>, blob: &Blob) {
    rows::remove(tx, blob);
    losses::forget(tx, &blob.id);
    if blob.place == Place::Bucket {
        TRASH.put(tx, blob.id.as_bytes(), &blob.id);
    }
    let until = tx.at + TOMBSTONE_FOR;
    TOMBSTONES.put(tx, blob.id.as_bytes(), &true);
    EXPIRIES.put(tx, &rows::expiry_key(until, &blob.id), &(until, blob.id.clone()));
    tx.emit::<Blobs>(vec![BlobEvent::Gone(blob.id.clone())]);
}

fn expire(tx: &mut Transaction<'_>) {
    for (at, id) in EXPIRIES.due(tx, tx.at, EXPIRE_MAX) {
        match get(tx, &id) {
            Some(blob) => delete(tx, &blob),
            None => {
                TOMBSTONES.remove(tx, id.as_bytes());
                EXPIRIES.remove(tx, &rows::expiry_key(at, &id));
            }
        }
    }
}

fn begin_upload(tx: &mut Transaction<'_>, new: &Upload) -> Result<(), NodeError> {
    if upload(tx, &new.asset).is_some() {
        return Ok(());
    }
    if usage(tx).is_some_and(|usage| usage.uploads >= UPLOADS_MAX) {
        let message = format!("{UPLOADS_MAX} uploads are incomplete; complete or delete one");
        return Err(NodeError::new(ErrorCode::FileQuotaExceeded, message));
    }
    rows::count(tx, |usage| usage.uploads += 1);
    UPLOADS.put(tx, new.asset.as_bytes(), new);
    tx.emit::<Blobs>(vec![BlobEvent::Upload(new.asset.clone())]);
    Ok(())
}

fn change_upload(tx: &mut Transaction<'_>, at: NodeId, new: &Upload) -> Result<(), NodeError> {
    let old = upload(tx, &new.asset).ok_or(ErrorCode::FileNotFound)?;
    if old.node != at && old != *new {
        return Err(NodeError::new(ErrorCode::UploadLocked, "another node has taken over"));
    }
    UPLOADS.put(tx, new.asset.as_bytes(), new);
    tx.emit::<Blobs>(vec![BlobEvent::Upload(new.asset.clone())]);
    Ok(())
}

fn end_upload(tx: &mut Transaction<'_>, asset: String) {
    if upload(tx, &asset).is_some() {
        rows::count(tx, |usage| usage.uploads = usage.uploads.saturating_sub(1));
        UPLOADS.remove(tx, asset.as_bytes());
        tx.emit::<Blobs>(vec![BlobEvent::Upload(asset)]);
    }
}
