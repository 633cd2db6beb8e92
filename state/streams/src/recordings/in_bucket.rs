//! The files in the bucket of `live.store` that retention is to delete.
//!
//! A row is the proof that this cluster uploaded the file while a retention was set. Nothing else
//! in the bucket is deleted by age.

use alloc::{string::String, vec::Vec};

use proto::{level::Rule, store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, application_sweep::Sweep};

use super::{CatalogEntry, FileKind, Recordings, rows::kind_byte};

/// By name.
const BY_NAME: Table<BucketFile> = Table::of::<Recordings>(6);
/// By kind, the time it was finished, and name.
const BY_AGE: Table<BucketFile> = Table::of::<Recordings>(7);

/// An uploaded file that is deleted by age.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct BucketFile {
    pub name: String,
    /// Its size. An object of another size has only taken its name.
    pub bytes: u64,
    /// When it was last written to. Retention counts from here.
    pub finished_at: LogTime,
}

impl BucketFile {
    fn age_key(&self) -> Vec<u8> {
        let kind = [kind_byte(FileKind::of(&self.name))];
        [&kind[..], &self.finished_at.0.to_be_bytes(), self.name.as_bytes()].concat()
    }
}

/// At most `limit` such files of a kind that were finished before a time, oldest first.
#[must_use]
pub fn expired_in_bucket(
    rows: &dyn View,
    kind: FileKind,
    before: LogTime,
    limit: usize,
) -> Vec<BucketFile> {
    let mut oldest = BY_AGE.list(rows, &[kind_byte(kind)], limit);
    oldest.retain(|file| file.finished_at < before);
    oldest
}

/// Notes an uploaded file, in place of an earlier one of its name.
pub(super) fn note(tx: &mut Transaction<'_>, entry: &CatalogEntry) {
    let name = entry.file.name.clone();
    if let Some(earlier) = BY_NAME.get(tx, name.as_bytes()) {
        forget(tx, &earlier);
    }

    let file = BucketFile { name, bytes: entry.file.bytes, finished_at: entry.finished_at };
    BY_NAME.put(tx, file.name.as_bytes(), &file);
    BY_AGE.put(tx, &file.age_key(), &file);
}

/// Removes a file's rows, unless another file has its name by now.
pub(super) fn forget(tx: &mut Transaction<'_>, file: &BucketFile) {
    if BY_NAME.get(tx, file.name.as_bytes()).as_ref() == Some(file) {
        BY_NAME.remove(tx, file.name.as_bytes());
        BY_AGE.remove(tx, &file.age_key());
    }
}

pub(super) fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    if tx.level.has(Rule::BucketRetention) {
        sweep.remove_owned(tx, &BY_NAME, |file| &file.name, |tx, _, file| forget(tx, &file));
    }
}
