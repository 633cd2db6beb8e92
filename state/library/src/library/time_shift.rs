//! Which recorded files of a stream its viewers do not get by time shift.
//!
//! An asset *withholds* the files that it was made of while its viewers get less than was recorded.
//! **Once it is deleted or has expired, it withholds them for good**, by a row that outlasts it.
//! A deletion on request also *closes* them: not even a back end downloads them.

use alloc::{collections::BTreeSet, string::String, vec::Vec};

use proto::{level::Rule, store::View, utc::Utc};
use serde::{Deserialize, Serialize};
use serde_json::Value;
use state_machine::{Table, Transaction, application_sweep::Sweep, key};

use super::{Asset, File, Library, RecordedSpan, RecordedStart, ReviewState, Stage, rows};

/// Most deleted assets whose files stay withheld. The oldest is then forgotten.
const DELETED_MAX: u64 = super::ASSETS_MAX;
/// No file lasts longer, and the files of one asset begin no further apart.
const DAY_MS: u64 = 24 * 60 * 60 * 1_000;

/// By stream, last start and first start.
const DELETED: Table<Deleted> = Table::of::<Library>(21);
/// By number.
const DELETED_IN_ORDER: Table<Deleted> = Table::of::<Library>(22);
/// The closed files among those of [`DELETED`], by the same key. A span would also hold the files
/// of the stream's other recordings.
const CLOSED: Table<BTreeSet<RecordedStart>> = Table::of::<Library>(26);
/// The files that an asset was made of, by its id.
const NOTED: Table<BTreeSet<RecordedStart>> = Table::of::<Library>(29);

/// What an asset withheld when it was deleted.
#[derive(Serialize, Deserialize)]
struct Deleted {
    number: u64,
    stream: String,
    span: RecordedSpan,
}

impl Deleted {
    fn key(&self) -> Vec<u8> {
        key(&[&self.stream, &self.span.last, &self.span.first])
    }
}

impl RecordedSpan {
    /// All files that can be part of an asset, which is created when its first file ends.
    #[must_use]
    pub fn around(created_ms: u64, changed_ms: u64) -> Self {
        Self::between(created_ms.saturating_sub(DAY_MS), changed_ms.min(created_ms + DAY_MS))
    }

    /// Whether a file can be in both.
    #[must_use]
    pub fn overlaps(&self, other: &Self) -> bool {
        self.first <= other.last && other.first <= self.last
    }

    fn between(first_ms: u64, last_ms: u64) -> Self {
        let [first, last] = [first_ms, last_ms].map(|ms| Utc::from_unix_ms(ms).compact());
        Self { first, last }
    }
}

/// The withheld files of a stream that overlap `wanted`. `unnoted` are the ids of its assets that
/// do not note their files, as before feature level 6.
#[must_use]
pub fn withheld_files(
    view: &dyn View,
    stream: &str,
    wanted: &RecordedSpan,
    unnoted: &[&str],
) -> Vec<RecordedSpan> {
    let mut assets = rows::recorded(view, stream, &wanted.first, &wanted.last);
    assets.extend(unnoted.iter().filter_map(|id| rows::asset(view, id)));

    let of_assets = assets.iter().filter_map(|it| withheld_by(it, &rows::files(view, &it.id)));
    let of_assets = of_assets.filter(|span| span.overlaps(wanted));
    of_assets.chain(deleted_files(view, stream, wanted)).collect()
}

/// The files of a stream that overlap `wanted`, and whose assets were deleted or have expired.
#[must_use]
pub fn deleted_files(view: &dyn View, stream: &str, wanted: &RecordedSpan) -> Vec<RecordedSpan> {
    let from = key(&[stream, &wanted.first]);
    let deleted = DELETED.page(view, &key(&[stream]), &from, rows::RECORDED_MAX);
    deleted.into_iter().map(|deleted| deleted.span).filter(|span| span.overlaps(wanted)).collect()
}

/// Whether nobody may download a file of a stream.
#[must_use]
pub fn is_closed(view: &dyn View, stream: &str, file: &RecordedStart) -> bool {
    let from = key(&[stream, &file.start]);
    let closed = CLOSED.page(view, &key(&[stream]), &from, rows::RECORDED_MAX);
    closed.iter().flatten().filter(|closed| closed.start == file.start).any(|closed| {
        closed.egress.is_none() || file.egress.is_none() || closed.egress == file.egress
    })
}

/// Notes files that the asset `id` is made of.
pub(super) fn note_files(tx: &mut Transaction<'_>, id: &str, files: Vec<RecordedStart>) {
    if files.is_empty() {
        return;
    }
    let mut noted = NOTED.get(tx, id.as_bytes()).unwrap_or_default();
    let room = (super::FILES_MAX as usize).saturating_sub(noted.len());
    noted.extend(files.into_iter().take(room));
    NOTED.put(tx, id.as_bytes(), &noted);
}

/// Closes the files of an asset that was deleted on request.
///
/// Nothing opens them again, so nothing is closed in doubt: neither files that the asset does not
/// note, nor those of an asset that expires, whose files may have a longer retention by now.
pub(super) fn close_files(tx: &mut Transaction<'_>, asset: &Asset) {
    if let Some(span) = asset.publication.recorded.as_ref().filter(|span| !span.last.is_empty())
        && tx.level.has(Rule::DeletionEndsTimeShift)
    {
        let mut files = NOTED.get(tx, asset.id.as_bytes()).unwrap_or_default();
        // Of the files from before level 7, the first and the last are known, and the others until
        // the pieces are joined.
        let pieces = piece_starts(asset, &descriptions(&rows::files(tx, &asset.id)));
        let pieces = pieces.into_iter().map(|ms| Utc::from_unix_ms(ms).compact());
        let between = pieces.filter(|start| (&span.first..=&span.last).contains(&start));
        for start in between.chain([span.first.clone(), span.last.clone()]) {
            if !files.iter().any(|file| file.start == start) {
                files.insert(RecordedStart { start, egress: None });
            }
        }

        let row = key(&[&asset.spec.stream, &span.last, &span.first]);
        files.extend(CLOSED.get(tx, &row).unwrap_or_default());
        CLOSED.put(tx, &row, &files);
    }
}

/// Withholds the files of an asset that is being deleted.
pub(super) fn follow_deletion(tx: &mut Transaction<'_>, asset: &Asset, files: &[File]) {
    let span = if tx.level.has(Rule::DeletionEndsTimeShift) {
        NOTED.remove(tx, asset.id.as_bytes());
        made_of(asset, &descriptions(files))
    } else {
        withheld_by(asset, files).filter(|_| tx.level.has(Rule::Publications))
    };
    let Some(span) = span else { return };
    let number = DELETED_IN_ORDER.last(tx, &[], None).map_or(0, |newest| newest.number + 1);
    if let Some(oldest) = number.checked_sub(DELETED_MAX).map(u64::to_be_bytes)
        && let Some(forgotten) = DELETED_IN_ORDER.get(tx, &oldest)
    {
        forget(tx, &oldest, forgotten);
    }

    let deleted = Deleted { number, stream: asset.spec.stream.clone(), span };
    DELETED.put(tx, &deleted.key(), &deleted);
    DELETED_IN_ORDER.put(tx, &number.to_be_bytes(), &deleted);
}

pub(super) fn sweep(tx: &mut Transaction<'_>, sweep: &mut Sweep<'_>) {
    sweep.remove_owned(tx, &DELETED_IN_ORDER, |deleted| deleted.stream.as_str(), forget);
}

#[expect(clippy::needless_pass_by_value, reason = "a sweep hands over its rows")]
fn forget(tx: &mut Transaction<'_>, number: &[u8], deleted: Deleted) {
    DELETED.remove(tx, &deleted.key());
    DELETED_IN_ORDER.remove(tx, number);
    if tx.level.has(Rule::DeletionEndsTimeShift) {
        CLOSED.remove(tx, &deleted.key());
    }
}

fn withheld_by(asset: &Asset, files: &[File]) -> Option<RecordedSpan> {
    let files = descriptions(files);
    // A recording that goes on cannot have been reviewed yet, and its viewers have just seen it.
    let awaits_review =
        asset.stage == Stage::Uploading && asset.review.state() == Some(ReviewState::Held);

    let is_protected = (asset.review.is_withheld() && !awaits_review)
        || asset.publication.is_withheld
        || asset.publication.replacements > 0
        || asset.encryption.is_some()
        || files.iter().any(hides_original);
    is_protected.then(|| made_of(asset, &files))?
}

/// The recorded files of an asset. `None`: it is a clip, or of no stream.
fn made_of(asset: &Asset, files: &[Value]) -> Option<RecordedSpan> {
    let noted = &asset.publication.recorded;
    let is_clip = noted.as_ref().is_some_and(|span| span.last.is_empty());
    if is_clip || asset.spec.stream.is_empty() {
        return None;
    }
    noted.clone().or_else(|| inferred(asset, files))
}

fn descriptions(files: &[File]) -> Vec<Value> {
    files.iter().map(|file| serde_json::from_str(&file.spec.json).unwrap_or_default()).collect()
}

/// Whether a file is a played transcode, or a streamed rendition with marks.
fn hides_original(file: &Value) -> bool {
    let is = |flag| file.get(flag) == Some(&Value::Bool(true));
    match text(file, "role") {
        "transcode" => is("pinned"),
        "rendition" => (is("watermarked") || is("erased")) && text(file, "timeline") != "own",
        _ => false,
    }
}

/// The files of an asset that notes none. `None`: it is a clip.
fn inferred(asset: &Asset, files: &[Value]) -> Option<RecordedSpan> {
    let is_joined = !files.iter().any(|file| text(file, "role") == "original");
    if is_joined || asset.publication.replacements > 0 {
        return Some(RecordedSpan::around(asset.created_at.0, asset.changed_at.0));
    }

    let starts = piece_starts(asset, files);
    Some(RecordedSpan::between(*starts.iter().min()?, *starts.iter().max()?))
}

/// When the pieces of a recording began, in milliseconds. Until they are joined, each is an
/// original with a place `at`, named `STREAM_SECONDS.mp4` after its start.
fn piece_starts(asset: &Asset, files: &[Value]) -> Vec<u64> {
    let originals = files.iter().filter(|file| text(file, "role") == "original");
    let pieces = originals.filter(|original| original.get("at").is_some_and(Value::is_number));
    let starts = pieces.filter_map(|piece| {
        let name = text(piece, "name").strip_prefix(asset.spec.stream.as_str())?;
        let seconds: u32 = name.strip_prefix('_')?.strip_suffix(".mp4")?.parse().ok()?;
        Some(u64::from(seconds) * 1_000)
    });
    starts.collect()
}

fn text<'a>(file: &'a Value, field: &str) -> &'a str {
    file.get(field).and_then(Value::as_str).unwrap_or_default()
}
