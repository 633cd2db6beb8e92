//! The rows of files and blobs, read as objects.

use alloc::{vec, vec::Vec};

use proto::store::View;
use state_machine::{
    blobs::{self, Blob, Place},
    chat_files,
    chat_files::{File, Variant},
};

use super::{Collection, LOSSES, Object, ObjectId, Part, Record, is_lost};

/// Some objects, in the order of their ids.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Page {
    /// Those that are complete. There may be none although another page follows.
    pub objects: Vec<Object>,
    /// The id after which the next page begins; `None` at the end.
    pub next: Option<ObjectId>,
}

/// What the rows say of an id.
#[must_use]
pub fn record(rows: &dyn View, id: &ObjectId) -> Record {
    let (row, is_deleted) = match id.file() {
        Some(file) => (
            chat_files::get(rows, file).map(|file| of_file(rows, &file)),
            chat_files::tombstone(rows, file).is_some(),
        ),
        None => (
            blobs::get(rows, id.as_str()).map(|blob| of_blob(rows, &blob)),
            blobs::is_deleted(rows, id.as_str()),
        ),
    };

    match row {
        Some(Some(object)) => Record::Stored(object),
        Some(None) => Record::Writing,
        None if is_deleted => Record::Deleted,
        None => Record::Unknown,
    }
}

/// The objects among the next `limit` rows of a collection.
#[must_use]
pub fn page(
    rows: &dyn View,
    collection: Collection,
    after: Option<&ObjectId>,
    limit: usize,
) -> Page {
    if collection == Collection::Files {
        let page = chat_files::by_id(rows, after.and_then(ObjectId::file), limit);
        let next = page.last().filter(|_| page.len() == limit).map(|last| last.id.into());
        let objects = page.iter().filter_map(|file| of_file(rows, file)).collect();
        return Page { objects, next };
    }

    let after = after.map_or("", ObjectId::as_str);
    let page = blobs::list(rows, collection.id_prefix(), after, limit);
    let next = page.last().filter(|_| page.len() == limit).and_then(|last| last.id.parse().ok());
    Page { objects: page.iter().filter_map(|blob| of_blob(rows, blob)).collect(), next }
}

/// At most `limit` deleted objects of a collection that may still be in its bucket.
#[must_use]
pub fn trash(rows: &dyn View, collection: Collection, limit: usize) -> Vec<ObjectId> {
    match collection {
        Collection::Files => chat_files::trash(rows, limit).into_iter().map(Into::into).collect(),
        Collection::Library => {
            blobs::trash(rows, limit).iter().filter_map(|id| id.parse().ok()).collect()
        }
        Collection::Recordings => Vec::new(),
    }
}

/// Whether the cluster has ever had an object of a collection, or of one that shares its rows.
#[must_use]
pub fn is_used(rows: &dyn View, collection: Collection) -> bool {
    match collection {
        Collection::Files => chat_files::is_used(rows),
        Collection::Library | Collection::Recordings => blobs::usage(rows).is_some(),
    }
}

/// What the keys begin with of all rows that [`page`] reads.
#[must_use]
pub const fn row_prefixes() -> [[u8; 3]; 3] {
    [chat_files::FILES.prefix(), blobs::BLOBS.prefix(), LOSSES.prefix()]
}

fn of_file(rows: &dyn View, file: &File) -> Option<Object> {
    let stored = file.stored()?;
    let id = ObjectId::from(file.id);
    let is_in_bucket = stored.nodes.is_empty();

    Some(Object {
        parts: stored.parts.iter().map(Part::from).collect(),
        place: if is_in_bucket { Place::Bucket } else { Place::Disks(stored.nodes.clone()) },
        is_in_use: true,
        is_lost: is_lost(rows, id.as_str()),
        id,
    })
}

fn of_blob(rows: &dyn View, blob: &Blob) -> Option<Object> {
    Some(Object {
        id: blob.id.parse().ok().filter(|_| blob.is_stored)?,
        parts: vec![Part { variant: Variant::Original, bytes: blob.bytes, sha256: blob.sha256 }],
        place: blob.place.clone(),
        is_in_use: blob.references > 0,
        is_lost: is_lost(rows, &blob.id),
    })
}

impl From<&chat_files::Part> for Part {
    fn from(part: &chat_files::Part) -> Self {
        Self { variant: part.variant, bytes: part.bytes, sha256: part.sha256 }
    }
}
