//! The search index on disk: opening, verifying, committing to and merging a tantivy folder.
//!
//! The index is derived from the chat's rows (decision 15 in `docs/decisions`), so nothing is
//! repaired here. On any error the indexer deletes the folder and builds the index again.
//!
//! A *segment* is a set of immutable files with one document for each of its messages. A *commit*
//! replaces `meta.json` atomically, with a *label* of ours ([`commit_label`]). Removing a message
//! only marks its document in a `.del` file: the terms stay on disk until a merge rewrites the
//! segment, which is called *erasing*.
//!
//! ```text
//! file            holds                                    checked by
//! meta.json       the segments, and the commit's label     a checksum that we add
//! SEGMENT.*       terms and columns; .del: removal marks   tantivy's checksum, a fingerprint
//! fingerprints    a hash of each segment file's end        comparison with the list in memory
//! .managed.json   the files that tantivy may delete        must list every file of the commit
//! ```
//!
//! tantivy's checksum lies inside its file, so only the fingerprint notices a sound file under the
//! wrong name. A file without a fingerprint, as after a crash, is accepted and gets one.
//!
//! # Invariants
//! - The files have every change from before the label's `complete_before`. After a restart the
//!   indexer catches up from that time.
//! - A file is verified before its content is rewritten. Otherwise its damage would get a valid
//!   checksum, and pass every later check.
//! - No work outlasts a call: nothing merges in the background, so between calls the folder is
//!   still.
//!
//! # Example
//! Segment A has the messages 1 to 3, and message 2 is edited. [`IndexFiles::commit`] writes
//! segment B with the new text, and marks the old document in A's `.del` file. Searches miss the
//! old text from then on. Later [`IndexFiles::erase`] rewrites A as C, with 1 and 3, and deletes
//! the files of A.

use std::{
    collections::BTreeSet,
    fs, io,
    path::{Path, PathBuf},
    sync::Arc,
};

use proto::time::LogTime;
use tantivy::{
    IndexSettings, IndexWriter, SegmentMeta,
    index::SegmentId,
    indexer::{IndexWriterOptions, LogMergePolicy, MergePolicy, NoMergePolicy},
};

use crate::{
    fingerprints::Fingerprints,
    meta_checksum::{self, ChecksumDirectory, META_FILE},
    new_segment::{self, EmptyDocument},
    schema::{self, IdHasher},
    snapshot::{Segment, Snapshot},
    update::{RemovalQuery, Update},
};

/// The version of the terms and the schema. Raising it makes nodes rebuild their indexes.
const FORMAT: u32 = 1;
/// How many segments of about one size it takes to start a merge.
const MERGE_SEGMENTS_MIN: usize = 8;
/// A segment with more messages is not merged with others, so that erasing a message rewrites
/// little.
const MERGE_MESSAGES_MAX: usize = 64_000;
/// Segments with at most this many messages all count as one size.
const SMALL_SEGMENT_MESSAGES: u32 = 500;

/// The open folder of the index. Only the indexer's thread uses it.
pub(crate) struct IndexFiles {
    dir: PathBuf,
    index: tantivy::Index,
    fingerprints: Fingerprints,
    /// Turns ids into the numbers that documents hold. Its salt lasts as long as the folder.
    pub(crate) hasher: IdHasher,
    /// The files have every change from before this time. 0 until the first commit.
    pub(crate) complete_before: LogTime,
}

impl IndexFiles {
    /// Opens and verifies the index in `dir`. Makes an empty one with `new_salt` if there is no
    /// folder, no commit, or another version of folding. Damage and another [`FORMAT`] are errors.
    pub(crate) fn open(dir: &Path, new_salt: u64) -> tantivy::Result<Self> {
        if !dir.try_exists()? {
            return Self::create(dir, IdHasher { salt: new_salt });
        }

        let index = tantivy::Index::open(ChecksumDirectory::open(dir)?)?;
        let label = index.load_metas()?.payload;
        let Some(label) = label.filter(|label| has_current_folding(label)) else {
            // The node stopped before the first commit, or an upgrade changed the folding. Neither
            // counts as a failure.
            fs::remove_dir_all(dir)?;
            return Self::create(dir, IdHasher { salt: new_salt });
        };

        meta_checksum::check(dir)?;
        let (hasher, complete_before) =
            parse_label(&label).ok_or_else(|| io::Error::other("it has another format"))?;

        let mut fingerprints = Fingerprints::load(dir)?;
        check_segments(dir, &index, &fingerprints)?;
        fingerprints.record(dir, segment_files(dir, &index)?)?;
        Ok(Self { dir: dir.to_owned(), index, fingerprints, hasher, complete_before })
    }

    /// Checks, for a scrub, that the folder is undamaged and holds the last commit, with this
    /// number of `messages`.
    pub(crate) fn verify(&self, messages: u64) -> tantivy::Result<()> {
        meta_checksum::check(&self.dir)?;
        // The open index would not notice that a file which it has mapped is gone.
        let index = tantivy::Index::open_in_dir(&self.dir)?;
        check_segments(&self.dir, &index, &self.fingerprints)?;
        self.fingerprints.check_list(&self.dir)?;

        // An older `meta.json` has a valid checksum too, so its label and count are compared.
        let has_same_label = match index.load_metas()?.payload {
            Some(label) => label == commit_label(self.hasher, self.complete_before),
            None => self.complete_before == LogTime(0),
        };
        let is_same = has_same_label
            && Snapshot::open(&self.dir, &index, self.hasher, &[])?.messages() == messages;
        if is_same { Ok(()) } else { Err(meta_checksum::damaged().into()) }
    }

    fn create(dir: &Path, hasher: IdHasher) -> tantivy::Result<Self> {
        fs::create_dir(dir)?;
        let settings =
            IndexSettings { docstore_compress_dedicated_thread: false, ..IndexSettings::default() };
        let directory = ChecksumDirectory::open(dir)?;
        let index = tantivy::Index::create(directory, schema::schema(), settings)?;
        let fingerprints = Fingerprints::default();
        Ok(Self { dir: dir.to_owned(), index, fingerprints, hasher, complete_before: LogTime(0) })
    }

    /// The last commit as searches read it. Unchanged segments among `reusable` are not opened
    /// again.
    pub(crate) fn snapshot(&self, reusable: &[Arc<Segment>]) -> tantivy::Result<Snapshot> {
        Snapshot::open(&self.dir, &self.index, self.hasher, reusable)
    }

    /// Makes an update durable together with `complete_before`, then runs the merges that are due.
    pub(crate) fn commit(
        &mut self,
        update: Update,
        complete_before: LogTime,
    ) -> tantivy::Result<()> {
        let mut writer = self.open_writer()?;
        // A crash may have left a file of deletions with the name that this commit will use.
        writer.garbage_collect_files().wait()?;

        let added = new_segment::write_all(&self.index, self.hasher.salt, update.added)?;
        if !update.removed.is_empty() {
            // tantivy copies a segment's earlier marks into its next `.del` file.
            self.check_before_rewrite(&|name| name.ends_with(".del"))?;
            let removed = Arc::new(update.removed);
            // An edit removes and adds the same message, and its new document must stay.
            let spared = added.iter().map(SegmentMeta::id).collect();
            writer.delete_query(Box::new(RemovalQuery { removed, spared }))?;
        }
        for segment in added {
            writer.add_segment(segment)?;
        }

        let mut commit = writer.prepare_commit()?;
        commit.set_payload(&commit_label(self.hasher, complete_before));
        commit.commit()?;
        self.complete_before = complete_before;

        let merges = merge_policy().compute_merge_candidates(&self.segments()?);
        for merge in merges {
            self.merge(&mut writer, &merge.0)?;
        }
        self.close_writer(writer)
    }

    /// The segments that still have the terms of removed documents.
    pub(crate) fn segments_to_erase(&self) -> tantivy::Result<Vec<SegmentId>> {
        let segments = self.segments()?.into_iter();
        Ok(segments.filter(SegmentMeta::has_deletes).map(|segment| segment.id()).collect())
    }

    /// Writes a segment again without its removed documents, unless a merge has done so.
    pub(crate) fn erase(&mut self, segment: SegmentId) -> tantivy::Result<()> {
        let mut writer = self.open_writer()?;
        if self.segments_to_erase()?.contains(&segment) {
            self.merge(&mut writer, &[segment])?;
        }
        self.close_writer(writer)
    }

    /// Rewrites `segments` as one, without their removed documents, and waits for the result.
    fn merge(
        &self,
        writer: &mut IndexWriter<EmptyDocument>,
        segments: &[SegmentId],
    ) -> tantivy::Result<()> {
        let ids: Vec<String> = segments.iter().map(SegmentId::uuid_string).collect();
        self.check_before_rewrite(&|name| ids.iter().any(|id| name.starts_with(id)))?;
        writer.merge(segments).wait().map(drop)
    }

    /// Verifies tantivy's checksums of the segment files whose names `is_rewritten` selects.
    fn check_before_rewrite(&self, is_rewritten: &dyn Fn(&str) -> bool) -> tantivy::Result<()> {
        for name in BTreeSet::from_iter(self.index.load_metas()?.list_segment_files()) {
            if is_rewritten(&name.to_string_lossy())
                && self.dir.join(&name).exists()
                && !self.index.directory().validate_checksum(&name)?
            {
                return Err(io::Error::other(format!("{} is damaged", name.display())).into());
            }
        }
        Ok(())
    }

    fn segments(&self) -> tantivy::Result<Vec<SegmentMeta>> {
        self.index.searchable_segment_metas()
    }

    /// Opens a writer for one call, so that an idle index has none of its threads and buffers.
    fn open_writer(&self) -> tantivy::Result<IndexWriter<EmptyDocument>> {
        let options = IndexWriterOptions::builder().num_worker_threads(1).num_merge_threads(1);
        let writer = self.index.writer_with_options(options.build())?;
        // tantivy's own merges would run in the background, on files that were not verified.
        writer.set_merge_policy(Box::new(NoMergePolicy));
        Ok(writer)
    }

    /// Deletes the files that the last commit does not use, and fingerprints its new ones.
    fn close_writer(&mut self, writer: IndexWriter<EmptyDocument>) -> tantivy::Result<()> {
        let collected = writer.garbage_collect_files().wait()?;
        // A file that stays may hold removed text.
        if let Some(file) = collected.failed_to_delete_files.first() {
            return Err(io::Error::other(format!("{} cannot be deleted", file.display())).into());
        }
        writer.wait_merging_threads()?;
        Ok(self.fingerprints.record(&self.dir, segment_files(&self.dir, &self.index)?)?)
    }
}

/// The names of the files that the last commit uses.
fn segment_files(dir: &Path, index: &tantivy::Index) -> tantivy::Result<Vec<String>> {
    // tantivy lists every file that a segment might have.
    let possible = index.load_metas()?.list_segment_files().into_iter();
    let present = possible.filter(|name| dir.join(name).exists());
    Ok(present.map(|name| name.to_string_lossy().into_owned()).collect())
}

/// Fails unless each segment file is in `.managed.json`, and matches its checksum and fingerprint.
fn check_segments(
    dir: &Path,
    index: &tantivy::Index,
    fingerprints: &Fingerprints,
) -> tantivy::Result<()> {
    let names = segment_files(dir, index)?;
    // tantivy neither checks nor deletes a file that its list lacks, so removed text would stay.
    let managed = index.directory().list_managed_files();
    let mut needed = names.iter().map(String::as_str).chain([META_FILE]);
    if !needed.all(|name| managed.contains(Path::new(name))) {
        return Err(io::Error::other(".managed.json is damaged").into());
    }

    // The damaged files come unordered, and `min` names the same one on every run.
    if let Some(file) = index.validate_checksum()?.into_iter().min() {
        return Err(io::Error::other(format!("{} is damaged", file.display())).into());
    }
    Ok(fingerprints.check(dir, &names)?)
}

fn merge_policy() -> LogMergePolicy {
    let mut policy = LogMergePolicy::default();
    policy.set_min_num_segments(MERGE_SEGMENTS_MIN);
    policy.set_level_log_size(MERGE_SEGMENTS_MIN.ilog2().into());
    policy.set_min_layer_size(SMALL_SEGMENT_MESSAGES);
    policy.set_max_docs_before_merge(MERGE_MESSAGES_MAX);
    policy
}

/// The payload of a commit: `SALT COMPLETE_BEFORE format FORMAT.PROBE folding RULES.UNICODE`. The
/// probe is the hash of a fixed id, which differs if another build hashes in another way.
fn commit_label(hasher: IdHasher, complete_before: LogTime) -> String {
    let format = format!("format {FORMAT}.{}", hasher.probe());
    format!("{} {} {format} {}", hasher.salt, complete_before.0, folding_label())
}

/// The version of folding: the normalisation of text, such as of its case, before terms are made.
fn folding_label() -> String {
    let (rules, unicode) = proto::folding::VERSION;
    format!("folding {rules}.{unicode}")
}

fn has_current_folding(label: &str) -> bool {
    label.ends_with(&folding_label())
}

/// The hasher and `complete_before` of a label; `None` unless this program would write the same
/// label.
fn parse_label(text: &str) -> Option<(IdHasher, LogTime)> {
    let mut numbers = text.split(' ').map(str::parse::<u64>);
    let hasher = IdHasher { salt: numbers.next()?.ok()? };
    let complete_before = LogTime(numbers.next()?.ok()?);
    (text == commit_label(hasher, complete_before)).then_some((hasher, complete_before))
}

/// The size of the files in a folder.
pub(crate) fn folder_bytes(dir: &Path) -> io::Result<u64> {
    fs::read_dir(dir)?.map(|file| Ok(file?.metadata()?.len())).sum()
}
