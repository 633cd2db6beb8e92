//! The row of each file, with the indexes and sums that follow from it.

use alloc::vec::Vec;

use proto::{im::UserId, store::View, time::LogTime};

use super::{File, FileId, TAG, Tombstone, Usage};
use crate::{Table, Transaction, key};

/// By id.
pub const FILES: Table<File> = Table::with_tag(TAG, 0);
/// By [`Position`].
const NEWEST: Table<FileId> = Table::with_tag(TAG, 1);
/// By owner and [`Position`].
const OWNED: Table<FileId> = Table::with_tag(TAG, 2);
/// By owner. The sum of all has the empty key, and stays once it is written.
const USAGE: Table<Usage> = Table::with_tag(TAG, 3);
/// By time and id: files, and the rows of `TOMBSTONES`.
pub const EXPIRIES: Table<(LogTime, FileId)> = Table::with_tag(TAG, 4);
/// By id: files that have gone lately.
pub const TOMBSTONES: Table<Tombstone> = Table::with_tag(TAG, 5);
/// By id: deleted files that may still be in S3.
pub const TRASH: Table<FileId> = Table::with_tag(TAG, 6);

/// A file's place in listings, which have the newest first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Position {
    /// As [`File::created_at`].
    pub created_at: LogTime,
    /// As [`File::id`].
    pub id: FileId,
}

impl Position {
    /// That of a file.
    #[must_use]
    pub const fn of(file: &File) -> Self {
        Self { created_at: file.created_at, id: file.id }
    }

    fn key(self) -> Vec<u8> {
        [&(!self.created_at.0).to_be_bytes()[..], &self.id.0].concat()
    }
}

/// A file or an upload.
#[must_use]
pub fn get(rows: &dyn View, id: FileId) -> Option<File> {
    FILES.get(rows, &id.0)
}

/// At most `limit` files of one owner or of all, the newest first.
#[must_use]
pub fn list(
    rows: &dyn View,
    owner: Option<&UserId>,
    after: Option<Position>,
    limit: usize,
) -> Vec<File> {
    let (table, prefix) = owner.map_or((&NEWEST, Vec::new()), |owner| (&OWNED, owner_key(owner)));
    let from = after.map(|after| [&prefix[..], &after.key(), &[0]].concat()).unwrap_or_default();
    let ids = table.page(rows, &prefix, &from, limit);
    ids.into_iter().filter_map(|id| get(rows, id)).collect()
}

/// Whether [`list`] has a file. It has all but the archives of exports.
pub fn is_listed(rows: &dyn View, file: &File) -> bool {
    NEWEST.get(rows, &Position::of(file).key()).is_some()
}

/// At most `limit` files and uploads, by id.
#[must_use]
pub fn by_id(rows: &dyn View, after: Option<FileId>, limit: usize) -> Vec<File> {
    let from = after.map(|after| [&after.0[..], &[0]].concat());
    FILES.page(rows, &[], &from.unwrap_or_default(), limit)
}

/// What one owner keeps, or all together.
#[must_use]
pub fn usage(rows: &dyn View, owner: Option<&UserId>) -> Usage {
    USAGE.get(rows, &owner.map(owner_key).unwrap_or_default()).unwrap_or_default()
}

/// Whether the cluster has ever had a file.
#[must_use]
pub fn is_used(rows: &dyn View) -> bool {
    USAGE.get(rows, &[]).is_some()
}

/// What became of a file, if it has gone within the last week.
#[must_use]
pub fn tombstone(rows: &dyn View, id: FileId) -> Option<Tombstone> {
    TOMBSTONES.get(rows, &id.0)
}

/// At most `limit` deleted files that may still be in S3.
#[must_use]
pub fn trash(rows: &dyn View, limit: usize) -> Vec<FileId> {
    TRASH.list(rows, &[], limit)
}

/// Writes a new file, and lists it.
pub fn insert(tx: &mut Transaction<'_>, file: &File) {
    for (table, key) in listings(file) {
        table.put(tx, &key, &file.id);
    }
    write(tx, file);
}

/// Changes a file, but not its id, owner or time of creation.
pub fn update(tx: &mut Transaction<'_>, old: &File, change: impl FnOnce(&mut File)) -> File {
    let mut new = old.clone();
    change(&mut new);
    retract(tx, old);
    write(tx, &new);
    new
}

/// Counts a further holder of a file, which then does not expire.
pub fn add_reference(tx: &mut Transaction<'_>, file: &File) {
    update(tx, file, |file| {
        file.references = file.references.saturating_add(1);
        // An upload must still be completed in time.
        file.expires_at = file.expires_at.filter(|_| file.upload().is_some());
    });
}

/// Counts a holder less. After the last one, the file expires.
pub fn remove_reference(tx: &mut Transaction<'_>, id: FileId) {
    let Some(file) = get(tx, id) else { return };
    let now = tx.at;
    update(tx, &file, |file| {
        file.references = file.references.saturating_sub(1);
        if file.references == 0 {
            file.expires_at.get_or_insert(now + file.lifetimes.unreferenced);
        }
    });
}

/// Removes a file from the rows, the lists and the sums.
pub fn remove(tx: &mut Transaction<'_>, file: &File) {
    for (table, key) in listings(file) {
        table.remove(tx, &key);
    }
    retract(tx, file);
    FILES.remove(tx, &file.id.0);
}

/// The key in [`EXPIRIES`] of a file that expires at `at`.
#[must_use]
pub fn expiry_key(at: LogTime, id: FileId) -> Vec<u8> {
    [&at.0.to_be_bytes()[..], &id.0].concat()
}

/// Writes a file that has no row, and enters it in no listing.
pub fn write(tx: &mut Transaction<'_>, file: &File) {
    FILES.put(tx, &file.id.0, file);
    if let Some(at) = file.expires_at {
        EXPIRIES.put(tx, &expiry_key(at, file.id), &(at, file.id));
    }
    count(tx, file, u64::saturating_add);
}

fn retract(tx: &mut Transaction<'_>, file: &File) {
    if let Some(at) = file.expires_at {
        EXPIRIES.remove(tx, &expiry_key(at, file.id));
    }
    count(tx, file, u64::saturating_sub);
}

fn count(tx: &mut Transaction<'_>, file: &File, operation: fn(u64, u64) -> u64) {
    for key in file.owner.iter().map(owner_key).chain([Vec::new()]) {
        let old = USAGE.get(tx, &key).unwrap_or_default();
        let new = Usage {
            bytes: operation(old.bytes, file.charged_bytes),
            files: operation(old.files, 1),
            uploads: operation(old.uploads, file.upload().is_some().into()),
        };
        if new.files == 0 && !key.is_empty() {
            USAGE.remove(tx, &key);
        } else {
            USAGE.put(tx, &key, &new);
        }
    }
}

fn listings(file: &File) -> impl Iterator<Item = (Table<FileId>, Vec<u8>)> {
    let position = Position::of(file).key();
    let owned = file.owner.as_ref().map(|owner| [owner_key(owner), position.clone()].concat());
    owned.map(|key| (OWNED, key)).into_iter().chain([(NEWEST, position)])
}

fn owner_key(owner: &UserId) -> Vec<u8> {
    key(&[owner.as_str()])
}
