//! The tables of blobs and uploads.

use alloc::{string::String, vec::Vec};

use proto::{store::View, time::LogTime};

use super::{Blob, Blobs, Upload, Usage};
use crate::{Table, Transaction};

/// By id.
pub const BLOBS: Table<Blob> = Table::of::<Blobs>(0);
/// Under the empty key. It stays once it is written.
const USAGE: Table<Usage> = Table::of::<Blobs>(1);
/// By time and id: blobs without references, and the rows of `TOMBSTONES`.
pub(super) const EXPIRIES: Table<(LogTime, String)> = Table::of::<Blobs>(2);
/// By id: blobs that were deleted lately.
pub(super) const TOMBSTONES: Table<bool> = Table::of::<Blobs>(3);
/// By id: deleted blobs that may still be in S3.
pub(super) const TRASH: Table<String> = Table::of::<Blobs>(4);
/// By asset.
pub(super) const UPLOADS: Table<Upload> = Table::of::<Blobs>(5);

/// A blob, stored or not.
#[must_use]
pub fn get(rows: &dyn View, id: &str) -> Option<Blob> {
    BLOBS.get(rows, id.as_bytes())
}

/// At most `limit` blobs whose ids begin with `prefix` and come after `after`.
#[must_use]
pub fn list(rows: &dyn View, prefix: &str, after: &str, limit: usize) -> Vec<Blob> {
    BLOBS.page(rows, prefix.as_bytes(), &[after.as_bytes(), &[0]].concat(), limit)
}

/// What all blobs take; `None` if the cluster has never had a blob or an upload.
#[must_use]
pub fn usage(rows: &dyn View) -> Option<Usage> {
    USAGE.get(rows, &[])
}

/// Whether a blob was deleted within the last week.
#[must_use]
pub fn is_deleted(rows: &dyn View, id: &str) -> bool {
    TOMBSTONES.get(rows, id.as_bytes()).is_some()
}

/// At most `limit` deleted blobs that may still be in S3.
#[must_use]
pub fn trash(rows: &dyn View, limit: usize) -> Vec<String> {
    TRASH.list(rows, &[], limit)
}

/// The incomplete upload of an asset.
#[must_use]
pub fn upload(rows: &dyn View, asset: &str) -> Option<Upload> {
    UPLOADS.get(rows, asset.as_bytes())
}

/// Every incomplete upload; at most [`super::UPLOADS_MAX`].
#[must_use]
pub fn uploads(rows: &dyn View) -> Vec<Upload> {
    UPLOADS.list(rows, &[], usize::MAX)
}

pub(super) fn insert(tx: &mut Transaction<'_>, blob: &Blob) {
    write(tx, blob);
    count(tx, |usage| {
        usage.blobs += 1;
        usage.bytes = usage.bytes.saturating_add(blob.bytes);
    });
}

/// Changes a blob, but not its id or size.
pub(super) fn update(tx: &mut Transaction<'_>, old: &Blob, change: impl FnOnce(&mut Blob)) {
    let mut new = old.clone();
    change(&mut new);
    forget_expiry(tx, old);
    write(tx, &new);
}

pub(super) fn remove(tx: &mut Transaction<'_>, blob: &Blob) {
    forget_expiry(tx, blob);
    BLOBS.remove(tx, blob.id.as_bytes());
    count(tx, |usage| {
        usage.blobs = usage.blobs.saturating_sub(1);
        usage.bytes = usage.bytes.saturating_sub(blob.bytes);
    });
}

pub(super) fn count(tx: &mut Transaction<'_>, change: impl FnOnce(&mut Usage)) {
    let mut usage = usage(tx).unwrap_or_default();
    change(&mut usage);
    USAGE.put(tx, &[], &usage);
}

pub(super) fn expiry_key(at: LogTime, id: &str) -> Vec<u8> {
    [&at.0.to_be_bytes()[..], id.as_bytes()].concat()
}

fn write(tx: &mut Transaction<'_>, blob: &Blob) {
    BLOBS.put(tx, blob.id.as_bytes(), blob);
    if let Some(at) = blob.expires_at {
        EXPIRIES.put(tx, &expiry_key(at, &blob.id), &(at, blob.id.clone()));
    }
}

fn forget_expiry(tx: &mut Transaction<'_>, blob: &Blob) {
    if let Some(at) = blob.expires_at {
        EXPIRIES.remove(tx, &expiry_key(at, &blob.id));
    }
}
