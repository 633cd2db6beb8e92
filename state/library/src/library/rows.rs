//! The tables of assets and files, their indexes, and queries.

use alloc::{string::String, vec::Vec};

use proto::{store::View, time::LogTime};
use serde::{Deserialize, Serialize};
use state_machine::{Table, Transaction, key};

use super::{Asset, FILES_MAX, File, Library, Publication, Review, Stage, Usage, categories};

/// Changes that the journal keeps. A reader that is further behind reads all assets again.
const JOURNAL_MAX: u64 = 16_384;
/// Most API keys that a usage report lists.
const KEYS_MAX: usize = 4_096;
/// Most assets of a stream that one search by time looks at.
pub(super) const RECORDED_MAX: usize = 1_024;

/// One row.
const TOTALS: Table<Totals> = Table::of::<Library>(0);
/// By id.
pub(super) const ASSETS: Table<Asset> = Table::of::<Library>(1);
/// By asset and id.
const FILES: Table<File> = Table::of::<Library>(2);
/// The asset's id, by the file's.
const FILE_ASSETS: Table<String> = Table::of::<Library>(3);
/// By time and asset.
const DEADLINES: Table<Deadline> = Table::of::<Library>(4);
/// Ids of the assets in [`Stage::Preparing`], by creation time and id.
const PREPARING: Table<String> = Table::of::<Library>(5);
/// Ids of the recordings in [`Stage::Uploading`], by stream and id.
const RECORDINGS: Table<String> = Table::of::<Library>(6);
/// Ids of changed assets, by revision.
const JOURNAL: Table<String> = Table::of::<Library>(7);
/// By library and API key.
const USAGE: Table<Usage> = Table::of::<Library>(8);
// 9 is in `categories`, 10 and 11 are in `events`, 12 to 15 in `statistics`.
/// By asset, for those that are held or were reviewed.
const REVIEWS: Table<Review> = Table::of::<Library>(16);
/// By asset, for those whose publication is not the default.
const PUBLICATIONS: Table<Publication> = Table::of::<Library>(17);
/// The first start of [`Publication::recorded`] and the asset's id, by stream, last start and id.
const RECORDED: Table<(String, String)> = Table::of::<Library>(18);
// 20 is in `event_queue`, 21, 22, 26 and 29 are in `time_shift`, 23 to 25 in `viewers`, 27 and 28
// in `retired_ids`.

#[derive(Default, Serialize, Deserialize)]
struct Totals {
    assets: u64,
    revision: u64,
}

/// When an asset is deleted.
#[derive(Serialize, Deserialize)]
pub(super) struct Deadline {
    pub(super) at: LogTime,
    pub(super) asset: String,
}

/// An asset, even if its deadline has passed.
#[must_use]
pub fn asset(rows: &dyn View, id: &str) -> Option<Asset> {
    ASSETS.get(rows, id.as_bytes()).map(|asset| completed(rows, asset))
}

/// The assets of all libraries, by id, after the id `after`.
#[must_use]
pub fn assets(rows: &dyn View, after: &str, limit: usize) -> Vec<Asset> {
    let page = ASSETS.page(rows, &[], &[after.as_bytes(), &[0]].concat(), limit);
    page.into_iter().map(|asset| completed(rows, asset)).collect()
}

/// An asset with the parts that have rows of their own.
fn completed(rows: &dyn View, asset: Asset) -> Asset {
    let review = REVIEWS.get(rows, asset.id.as_bytes()).unwrap_or_default();
    let publication = PUBLICATIONS.get(rows, asset.id.as_bytes()).unwrap_or_default();
    Asset { review, publication, ..asset }
}

/// Whether [`asset`] reads this row.
pub(super) fn is_asset_row(row: &[u8]) -> bool {
    [ASSETS.prefix(), REVIEWS.prefix(), PUBLICATIONS.prefix()].iter().any(|it| row.starts_with(it))
}

/// A file of any asset.
#[must_use]
pub fn file(rows: &dyn View, id: &str) -> Option<File> {
    FILES.get(rows, &key(&[&FILE_ASSETS.get(rows, id.as_bytes())?, id]))
}

/// The files of an asset, oldest first.
#[must_use]
pub fn files(rows: &dyn View, asset: &str) -> Vec<File> {
    let mut files = FILES.list(rows, &key(&[asset]), FILES_MAX as usize);
    files.sort_by_key(|file| file.position);
    files
}

/// The files of all assets, after one of them.
pub(super) fn all_files(rows: &dyn View, after: Option<&File>, limit: usize) -> Vec<File> {
    let from = after.map(|file| [key(&[&file.asset, &file.spec.id]), [0].into()].concat());
    FILES.page(rows, &[], &from.unwrap_or_default(), limit)
}

/// The assets in [`Stage::Preparing`], oldest first.
#[must_use]
pub fn preparing(rows: &dyn View, limit: usize) -> Vec<Asset> {
    PREPARING.list(rows, &[], limit).iter().filter_map(|id| asset(rows, id)).collect()
}

/// The recordings that wait for more pieces: those of one stream, or of all.
#[must_use]
pub fn recordings(rows: &dyn View, stream: Option<&str>, limit: usize) -> Vec<Asset> {
    let ids = RECORDINGS.list(rows, &key(stream.as_slice()), limit);
    ids.iter().filter_map(|id| asset(rows, id)).collect()
}

/// The assets that were made of a stream's files with starts from `first` to `last`, oldest first.
#[must_use]
pub(super) fn recorded(rows: &dyn View, stream: &str, first: &str, last: &str) -> Vec<Asset> {
    let later = RECORDED.page(rows, &key(&[stream]), &key(&[stream, first]), RECORDED_MAX);
    let within = later.iter().filter(|(start, _)| start.as_str() <= last);
    within.filter_map(|(_, id)| asset(rows, id)).collect()
}

/// The number of changes of assets so far.
#[must_use]
pub fn revision(rows: &dyn View) -> u64 {
    totals(rows).revision
}

/// The ids of the assets that changed after a [`revision`]. `None`: it is too long ago, or not of
/// this log.
#[must_use]
pub fn journal(rows: &dyn View, after: u64) -> Option<Vec<String>> {
    let missed = revision(rows).checked_sub(after).filter(|missed| *missed <= JOURNAL_MAX)?;
    Some(JOURNAL.page(rows, &[], &(after + 1).to_be_bytes(), usize::try_from(missed).ok()?))
}

/// What each API key has in a library.
#[must_use]
pub fn usage(rows: &dyn View, library: &str) -> Vec<Usage> {
    USAGE.list(rows, &key(&[library]), KEYS_MAX)
}

/// The bytes of all libraries.
#[must_use]
pub fn total_bytes(rows: &dyn View) -> u64 {
    USAGE.list(rows, &[], usize::MAX).iter().map(|usage| usage.bytes).sum()
}

pub(super) fn count(rows: &dyn View) -> u64 {
    totals(rows).assets
}

pub(super) fn next_deadline(rows: &dyn View) -> Option<Deadline> {
    DEADLINES.list(rows, &[], 1).pop()
}

pub(super) fn put_file(tx: &mut Transaction<'_>, file: &File) {
    FILES.put(tx, &key(&[&file.asset, &file.spec.id]), file);
    FILE_ASSETS.put(tx, file.spec.id.as_bytes(), &file.asset);
}

pub(super) fn remove_file(tx: &mut Transaction<'_>, file: &File) {
    FILES.remove(tx, &key(&[&file.asset, &file.spec.id]));
    FILE_ASSETS.remove(tx, file.spec.id.as_bytes());
}

/// Writes an asset whose earlier row, if any, was [`remove`]d.
pub(super) fn insert(tx: &mut Transaction<'_>, asset: &Asset) {
    ASSETS.put(tx, asset.id.as_bytes(), asset);
    if asset.review.state().is_some() {
        REVIEWS.put(tx, asset.id.as_bytes(), &asset.review);
    }
    if asset.publication != Publication::default() {
        PUBLICATIONS.put(tx, asset.id.as_bytes(), &asset.publication);
    }
    if let Some(span) = &asset.publication.recorded {
        let key = key(&[&asset.spec.stream, &span.last, &asset.id]);
        RECORDED.put(tx, &key, &(span.first.clone(), asset.id.clone()));
    }
    if let Some(at) = asset.deadline() {
        DEADLINES.put(tx, &timed_key(at, asset), &Deadline { at, asset: asset.id.clone() });
    }
    if let Some((index, key)) = stage_index(asset) {
        index.put(tx, &key, &asset.id);
    }
    account(tx, asset, u64::saturating_add);
}

/// Removes an asset from all tables, but leaves its files.
pub(super) fn remove(tx: &mut Transaction<'_>, asset: &Asset) {
    ASSETS.remove(tx, asset.id.as_bytes());
    if asset.review.state().is_some() {
        REVIEWS.remove(tx, asset.id.as_bytes());
    }
    if asset.publication != Publication::default() {
        PUBLICATIONS.remove(tx, asset.id.as_bytes());
    }
    if let Some(span) = &asset.publication.recorded {
        RECORDED.remove(tx, &key(&[&asset.spec.stream, &span.last, &asset.id]));
    }
    if let Some(at) = asset.deadline() {
        DEADLINES.remove(tx, &timed_key(at, asset));
    }
    if let Some((index, key)) = stage_index(asset) {
        index.remove(tx, &key);
    }
    account(tx, asset, u64::saturating_sub);
}

/// Enters a change of an asset into the journal.
pub(super) fn note_change(tx: &mut Transaction<'_>, asset: &Asset) {
    let mut totals = totals(tx);
    totals.revision += 1;
    JOURNAL.put(tx, &totals.revision.to_be_bytes(), &asset.id);
    if let Some(oldest) = totals.revision.checked_sub(JOURNAL_MAX) {
        JOURNAL.remove(tx, &oldest.to_be_bytes());
    }
    TOTALS.put(tx, &[], &totals);
}

fn totals(rows: &dyn View) -> Totals {
    TOTALS.get(rows, &[]).unwrap_or_default()
}

fn timed_key(at: LogTime, asset: &Asset) -> Vec<u8> {
    [&at.0.to_be_bytes(), asset.id.as_bytes()].concat()
}

fn stage_index(asset: &Asset) -> Option<(Table<String>, Vec<u8>)> {
    match asset.stage {
        Stage::Uploading if !asset.spec.stream.is_empty() => {
            Some((RECORDINGS, key(&[&asset.spec.stream, &asset.id])))
        }
        Stage::Preparing => Some((PREPARING, timed_key(asset.created_at, asset))),
        Stage::Uploading | Stage::Ready | Stage::Failed => None,
    }
}

/// Adds an asset to every sum that it is part of, or subtracts it.
fn account(tx: &mut Transaction<'_>, asset: &Asset, adjust: fn(u64, u64) -> u64) {
    let (spec, totals) = (&asset.spec, totals(tx));
    TOTALS.put(tx, &[], &Totals { assets: adjust(totals.assets, 1), ..totals });
    if let Some(category) = &spec.details.category {
        categories::count(tx, &spec.library, category, adjust);
    }
    let key = key(&[&spec.library, &spec.key]);
    let before = USAGE.get(tx, &key).unwrap_or_default();
    let usage = Usage {
        key: spec.key.clone(),
        assets: adjust(before.assets, 1),
        bytes: adjust(before.bytes, asset.bytes),
        duration_ms: adjust(before.duration_ms, asset.duration_ms),
    };
    if usage.assets == 0 { USAGE.remove(tx, &key) } else { USAGE.put(tx, &key, &usage) }
}
