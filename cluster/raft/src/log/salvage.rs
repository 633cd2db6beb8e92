//! Saving what is still needed from a damaged log, and putting a new log in its place.

use std::{
    fs::{self, File},
    io::{self, Write},
    path::{Path, PathBuf},
};

use bytes::Bytes;
use proto::cluster::ClusterId;

use super::{
    Entry, EntryId, Options, SUSPECT_FILE, Vote,
    record::{self, Kind, Record, RecordAt},
    segment::{self, Head, SIZE_STEP},
};
use crate::file::{remove_dir_if_there, rename_durably, sync_dir};

/// A whole new log that is about to replace the segments beside it.
const REPLACEMENT_FILE: &str = "replacement";

/// What can be read of a log, behind an entry that the rows or a snapshot have.
#[derive(Debug, Default)]
pub(crate) struct Salvage {
    /// The highest vote that was found. A later one may be lost.
    pub(crate) vote: Option<Vote>,
    pub(crate) cluster: Option<ClusterId>,
    /// All entries behind the base; `None` if some may be lost.
    pub(crate) tail: Option<Vec<Entry>>,
}

/// Reads around the damage in the log in `dir`.
pub(crate) fn salvage(dir: &Path, options: Options, base: Option<EntryId>) -> io::Result<Salvage> {
    let mut walk = Walk { base, found: Salvage::default(), last: None, at_base: None };
    let numbers = segment::list(dir)?;
    for (place, number) in numbers.iter().enumerate() {
        let bytes = fs::read(segment::path(dir, *number))?;
        let is_cut_short = segment::is_cut_short(bytes.len(), options.segment_bytes);
        walk.segment(&bytes, place + 1 == numbers.len(), is_cut_short);
    }

    let Walk { mut found, last, at_base, .. } = walk;
    let is_of_these_rows = at_base.is_none_or(|id| Some(id) == base);
    if !is_of_these_rows || next_index(last) < next_index(base) {
        found.tail = None;
    }
    Ok(found)
}

struct Walk {
    base: Option<EntryId>,
    found: Salvage,
    last: Option<EntryId>,
    /// The entry that was seen at the index of the base.
    at_base: Option<EntryId>,
}

impl Walk {
    fn segment(&mut self, bytes: &[u8], is_last: bool, is_cut_short: bool) {
        let mut position = 0;
        loop {
            let at = record::decode(bytes.get(position..).unwrap_or_default());
            if let RecordAt::Record(record) = at {
                self.record(&record);
                position += record.bytes();
                continue;
            }

            let is_damage = at == RecordAt::Damage;
            let is_torn_tail = is_last
                && record::proof_behind(bytes, position).is_none()
                && !(is_damage && is_cut_short);
            if is_torn_tail {
                return;
            }

            let next = record::next_behind(bytes, position).map(|(at, _)| at);
            if is_damage || next.is_some() {
                self.found.tail = None;
            }
            let Some(next) = next else { return };
            position = next;
        }
    }

    fn record(&mut self, record: &Record<'_>) {
        match record.kind {
            Kind::Head => match postcard::from_bytes::<Head>(record.payload) {
                Ok(head) => {
                    self.vote(head.vote);
                    self.continue_behind(head.last);
                }
                Err(_) => self.found.tail = None,
            },
            Kind::Vote => self.vote(Some(Vote::from_id(record.id))),
            Kind::Cluster => self.found.cluster = record.cluster(),
            Kind::Committed => {}
            Kind::Truncate => {
                self.last = postcard::from_bytes(record.payload).ok().flatten();
                let since = record.id.index;
                self.at_base = self.at_base.filter(|id| id.index < since);
                self.found
                    .tail
                    .iter_mut()
                    .for_each(|tail| tail.retain(|kept| kept.id.index < since));
                self.continue_behind(self.last);
            }
            // A snapshot was installed if the purge reaches beyond the last entry.
            Kind::Purge if record.id.index >= next_index(self.last) => {
                self.continue_behind(Some(record.id));
            }
            Kind::Purge => {}
            Kind::Blank | Kind::Normal | Kind::Membership => self.entry(record),
        }
    }

    fn entry(&mut self, record: &Record<'_>) {
        let (id, wanted_from) = (record.id, next_index(self.base));
        if id.index <= wanted_from {
            self.found.tail = Some(Vec::new());
        } else if id.index != next_index(self.last) {
            self.found.tail = None;
        }
        if id.index + 1 == wanted_from {
            self.at_base = Some(id);
        }
        self.last = Some(id);

        if let (Some(tail), Some(kind)) = (&mut self.found.tail, segment::entry_kind(record.kind))
            && id.index >= wanted_from
        {
            tail.push(Entry { id, kind, payload: Bytes::copy_from_slice(record.payload) });
        }
    }

    /// The log says that it ends at `last` here.
    fn continue_behind(&mut self, last: Option<EntryId>) {
        if next_index(last) <= next_index(self.base) {
            self.found.tail = Some(Vec::new());
        } else if last != self.last {
            self.found.tail = None;
        }
        self.last = last;
    }

    fn vote(&mut self, vote: Option<Vote>) {
        self.found.vote = self.found.vote.max(vote);
    }
}

fn next_index(last: Option<EntryId>) -> u64 {
    last.map_or(0, |last| last.index.saturating_add(1))
}

/// Writes a log that begins behind `base`. It replaces the one in `dir` when that is next opened.
pub(crate) fn write_replacement(
    dir: &Path,
    base: Option<EntryId>,
    Salvage { vote, cluster, tail }: Salvage,
) -> io::Result<()> {
    let tail = tail.unwrap_or_default();
    // A node that has an entry has accepted its leader.
    let last = tail.last().map(|entry| entry.id).or(base);
    let accepted = last.map(|last| Vote { term: last.term, node: last.node, committed: true });
    let head = Head { vote: vote.max(accepted), committed: base, purged: base, last: base };

    let mut bytes = segment::first_records(&head, cluster)?;
    for Entry { id, kind, payload } in &tail {
        let synced = u32::try_from(bytes.len()).map_err(io::Error::other)?;
        Record { kind: segment::record_kind(*kind), id: *id, synced, payload }.encode(&mut bytes);
    }
    bytes.resize(bytes.len().next_multiple_of(SIZE_STEP), 0);

    remove_dir_if_there(&quarantine_path(dir))?;
    let path = dir.join(REPLACEMENT_FILE);
    let temporary = path.with_extension("tmp");
    let mut file = File::create(&temporary)?;
    file.write_all(&bytes)?;
    file.sync_all()?;
    rename_durably(&temporary, &path)
}

/// Moves the segments aside if there is a replacement. A crash in between is resumed here.
pub(super) fn adopt_replacement(dir: &Path) -> io::Result<()> {
    let replacement = dir.join(REPLACEMENT_FILE);
    if !replacement.try_exists()? {
        return Ok(());
    }

    let aside = quarantine_path(dir);
    fs::create_dir_all(&aside)?;
    for file in fs::read_dir(dir)? {
        let file = file?;
        let is_segment =
            file.path().extension().is_some_and(|end| end == "log" || end == "summary");
        if is_segment || file.file_name() == SUSPECT_FILE {
            fs::rename(file.path(), aside.join(file.file_name()))?;
        }
    }
    sync_dir(dir)?;
    rename_durably(&replacement, &segment::path(dir, 0))
}

/// Where the last log that was replaced is kept for inspection.
pub(crate) fn quarantine_path(dir: &Path) -> PathBuf {
    dir.with_file_name("damaged-log")
}
