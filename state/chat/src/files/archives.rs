//! The ZIP files of exports. The store keeps them as it keeps any file. But they are in no list,
//! cause no callback, take nobody's quota, and last exactly as long as their export.

use alloc::{boxed::Box, string::String, vec};
use core::time::Duration;

use proto::id::NodeId;
use state_machine::Transaction;

use super::{
    EXPIRIES, File, FileEvent, FileId, Files, Lifetimes, Stage, Stored, TOMBSTONE_FOR, Tombstone,
    Upload, destroy, rows,
};

/// Announces one, before a node writes its first byte.
pub fn begin(tx: &mut Transaction<'_>, id: FileId, name: String, node: NodeId, uses_bucket: bool) {
    let file = File {
        id,
        owner: None,
        name,
        created_at: tx.at,
        charged_bytes: 0,
        // The export holds it.
        references: 1,
        expires_at: None,
        lifetimes: Lifetimes { unused: Duration::ZERO, unreferenced: Duration::ZERO },
        uses_bucket,
        stage: Stage::Uploading(Upload { node, length: None, metadata: String::new() }),
    };
    rows::write(tx, &file);
}

/// Records where its bytes are. Returns whether it still exists.
pub fn store(tx: &mut Transaction<'_>, id: FileId, stored: Box<Stored>) -> bool {
    let Some(file) = rows::get(tx, id) else { return false };
    rows::update(tx, &file, |file| {
        file.charged_bytes = stored.uploaded_bytes;
        file.stage = Stage::Stored(stored);
    });
    tx.emit::<Files>(vec![FileEvent::Stored(id)]);
    true
}

/// Deletes one, whoever holds it. Its person may be erased later, so its tombstone stays for good:
/// a node deletes its copy however long it was away.
pub fn delete(tx: &mut Transaction<'_>, id: FileId) {
    let Some(file) = rows::get(tx, id) else { return };
    destroy(tx, &file, Tombstone::Deleted);

    let expiry = rows::expiry_key(tx.at + TOMBSTONE_FOR, id);
    EXPIRIES.remove(tx, &expiry);
}
