//! The tables of recordings, and their queries.

use alloc::{format, string::String, vec, vec::Vec};

use proto::{
    error::{ErrorCode, NodeError},
    id::{EgressId, StreamName},
    store::View,
    time::LogTime,
};
use state_machine::{Table, Transaction};

use super::{
    CatalogEntry, FILES_MAX, FileKind, OPEN_PARTS_MAX, Part, PartHeader, PartState, Recordings,
    STREAM_SCREENSHOTS_MAX, Upload,
};

/// By kind and name, so that time shift does not read past screenshots.
const FILES: Table<CatalogEntry> = Table::of::<Recordings>(0);
/// By kind, whether it is uploaded, the time it was finished, and name.
const AGES: Table<(LogTime, String)> = Table::of::<Recordings>(1);
/// The files of each kind, the screenshots of each stream, and the open parts.
const COUNTS: Table<u64> = Table::of::<Recordings>(2);
/// By id.
pub(super) const PARTS: Table<Part> = Table::of::<Recordings>(3);
/// By name and id.
const OPEN_PARTS: Table<PartHeader> = Table::of::<Recordings>(4);
/// By time and id: the parts that are not open.
const PART_EXPIRIES: Table<(LogTime, u64)> = Table::of::<Recordings>(5);

/// The key of the number of open parts in `COUNTS`.
const OPEN_COUNT: &[u8] = b"o";

/// The file with this name.
#[must_use]
pub fn get(rows: &dyn View, name: &str) -> Option<CatalogEntry> {
    FILES.get(rows, &name_key(FileKind::of(name), name))
}

/// At most `limit` files of a kind whose names begin with `prefix` and come after `after`.
#[must_use]
pub fn list(
    rows: &dyn View,
    kind: FileKind,
    prefix: &str,
    after: &str,
    limit: usize,
) -> Vec<CatalogEntry> {
    // A scan must not begin behind its end.
    if after > prefix && !after.starts_with(prefix) {
        return Vec::new();
    }
    let mut from = name_key(kind, after);
    from.push(0);
    FILES.page(rows, &name_key(kind, prefix), &from, limit)
}

/// The names of the screenshots that an egress has taken of its stream.
#[must_use]
pub fn screenshots_of(rows: &dyn View, stream: &StreamName, egress: &EgressId) -> Vec<String> {
    let prefix = name_key(FileKind::Screenshot, &format!("{}_", stream.as_str()));
    let files = FILES.list(rows, &prefix, usize::MAX).into_iter().map(|entry| entry.file);
    files.filter(|file| file.source.egress.as_ref() == Some(egress)).map(|file| file.name).collect()
}

/// At most `limit` files of a kind that are not in the bucket, oldest first, from behind `after`.
#[must_use]
pub fn pending_uploads(
    rows: &dyn View,
    kind: FileKind,
    after: Option<&CatalogEntry>,
    limit: usize,
) -> Vec<CatalogEntry> {
    let mut from = after.map(age_key).unwrap_or_default();
    from.push(0);
    let ages = AGES.page(rows, &age_prefix(kind, false), &from, limit);
    ages.iter().filter_map(|(_, name)| get(rows, name)).collect()
}

/// The names of at most `limit` files of a kind that were finished before a time.
#[must_use]
pub fn expired(
    rows: &dyn View,
    kind: FileKind,
    before: LogTime,
    only_uploaded: bool,
    limit: usize,
) -> Vec<String> {
    let mut ages = AGES.list(rows, &age_prefix(kind, true), limit);
    if !only_uploaded {
        ages.extend(AGES.list(rows, &age_prefix(kind, false), limit));
    }
    ages.into_iter().filter(|(at, _)| *at < before).map(|(_, name)| name).take(limit).collect()
}

/// A part, open or not.
#[must_use]
pub fn part(rows: &dyn View, id: u64) -> Option<Part> {
    PARTS.get(rows, &id.to_be_bytes())
}

/// The open parts whose names begin with `prefix`; at most [`OPEN_PARTS_MAX`].
#[must_use]
pub fn open_parts(rows: &dyn View, prefix: &str) -> Vec<PartHeader> {
    OPEN_PARTS.list(rows, prefix.as_bytes(), usize::MAX)
}

/// Checks that the catalog has room for another file with this name.
///
/// # Errors
/// `FileQuotaExceeded`.
pub fn check_room(rows: &dyn View, name: &str) -> Result<(), NodeError> {
    counters(name).iter().try_for_each(|(key, limit)| check_count(rows, key, *limit, "files"))
}

/// Checks that another part may be opened.
///
/// # Errors
/// `FileQuotaExceeded`.
pub fn check_room_for_part(rows: &dyn View) -> Result<(), NodeError> {
    check_count(rows, OPEN_COUNT, OPEN_PARTS_MAX, "growing files")?;
    check_count(rows, &[kind_byte(FileKind::Recording)], FILES_MAX, "files")
}

/// What changes whenever a file is added or removed: the counts, and the newest files.
#[must_use]
pub fn fingerprint(rows: &dyn View) -> Vec<u64> {
    let of_kind = |kind| {
        let newest = |is_uploaded| AGES.last(rows, &age_prefix(kind, is_uploaded), None);
        let newest = newest(false).max(newest(true)).map_or(0, |(at, _)| at.0);
        [COUNTS.get(rows, &[kind_byte(kind)]).unwrap_or(0), newest]
    };
    FileKind::ALL.map(of_kind).concat()
}

pub(super) fn insert(tx: &mut Transaction<'_>, entry: &CatalogEntry) {
    let name = &entry.file.name;
    FILES.put(tx, &name_key(FileKind::of(name), name), entry);
    AGES.put(tx, &age_key(entry), &(entry.finished_at, name.clone()));
    for (key, _) in counters(name) {
        count(tx, &key, 1);
    }
}

pub(super) fn remove(tx: &mut Transaction<'_>, entry: &CatalogEntry) {
    let name = &entry.file.name;
    FILES.remove(tx, &name_key(FileKind::of(name), name));
    AGES.remove(tx, &age_key(entry));
    for (key, _) in counters(name) {
        count(tx, &key, -1);
    }
}

/// Writes a part in place of its earlier row.
pub(super) fn put_part(tx: &mut Transaction<'_>, new: &Part) {
    let id = new.header.id;
    remove_part(tx, id);

    PARTS.put(tx, &id.to_be_bytes(), new);
    if new.state == PartState::Open {
        OPEN_PARTS.put(tx, &open_key(&new.header), &new.header);
        count(tx, OPEN_COUNT, 1);
    }
    if let Some(at) = new.forget_at {
        PART_EXPIRIES.put(tx, &expiry_key(at, id), &(at, id));
    }
}

pub(super) fn remove_part(tx: &mut Transaction<'_>, id: u64) {
    let Some(old) = part(tx, id) else { return };

    PARTS.remove(tx, &id.to_be_bytes());
    if old.state == PartState::Open {
        OPEN_PARTS.remove(tx, &open_key(&old.header));
        count(tx, OPEN_COUNT, -1);
    }
    if let Some(at) = old.forget_at {
        PART_EXPIRIES.remove(tx, &expiry_key(at, id));
    }
}

/// At most `limit` parts whose rows are to be deleted.
pub(super) fn outdated_parts(rows: &dyn View, now: LogTime, limit: usize) -> Vec<u64> {
    PART_EXPIRIES.due(rows, now, limit).into_iter().map(|(_, id)| id).collect()
}

/// The keys in `COUNTS` under which a file counts, each with its limit.
fn counters(name: &str) -> Vec<(Vec<u8>, u64)> {
    let kind = FileKind::of(name);
    let mut counters = vec![(vec![kind_byte(kind)], FILES_MAX)];
    // A screenshot is called `STREAM_TIME.jpg`.
    if kind == FileKind::Screenshot
        && let Some((stream, _)) = name.rsplit_once('_')
    {
        counters.push((name_key(kind, &format!("{stream}_")), STREAM_SCREENSHOTS_MAX));
    }
    counters
}

fn check_count(rows: &dyn View, key: &[u8], limit: u64, what: &str) -> Result<(), NodeError> {
    if COUNTS.get(rows, key).unwrap_or(0) < limit {
        return Ok(());
    }
    let message = format!("the catalog of recordings has {limit} {what} of this kind");
    Err(NodeError::new(ErrorCode::FileQuotaExceeded, message))
}

fn count(tx: &mut Transaction<'_>, key: &[u8], change: i64) {
    let count = COUNTS.get(tx, key).unwrap_or(0).saturating_add_signed(change);
    COUNTS.put_or_remove(tx, key, &count);
}

pub(super) const fn kind_byte(kind: FileKind) -> u8 {
    match kind {
        FileKind::Recording => b'r',
        FileKind::Screenshot => b's',
    }
}

fn name_key(kind: FileKind, name: &str) -> Vec<u8> {
    [&[kind_byte(kind)], name.as_bytes()].concat()
}

fn age_prefix(kind: FileKind, is_uploaded: bool) -> [u8; 2] {
    [kind_byte(kind), u8::from(is_uploaded)]
}

fn age_key(entry: &CatalogEntry) -> Vec<u8> {
    let name = &entry.file.name;
    let prefix = age_prefix(FileKind::of(name), entry.upload == Upload::Done);
    [&prefix[..], &entry.finished_at.0.to_be_bytes(), name.as_bytes()].concat()
}

fn open_key(header: &PartHeader) -> Vec<u8> {
    [header.name.as_bytes(), &[0], &header.id.to_be_bytes()].concat()
}

fn expiry_key(at: LogTime, id: u64) -> Vec<u8> {
    [at.0.to_be_bytes(), id.to_be_bytes()].concat()
}
