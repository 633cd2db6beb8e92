//! Write-ahead log recovery: replays the segments on open.

use std::{collections::VecDeque, fs, path::Path, sync::Arc};

use platform_runtime::background;

use super::{
    LogError, Options, Vote,
    index::{Index, SegmentIndex},
    record::{self, Kind, Record, RecordAt},
    segment::{self, HEAD_BYTES_MAX, Head, Segment},
    summary::{self, SegmentSummary},
    wal_writer::Writer,
};
use crate::file::sync_dir;

/// The newest segments are read whole: they have the entries that a node is likely to need.
const SEGMENTS_READ: usize = 2;

/// Replays the segments in order, cuts a torn tail, and leaves the last segment ready for writing.
pub(super) fn recover(dir: &Path, options: Options) -> Result<(Index, Writer), LogError> {
    let at = |source| LogError::Io { path: dir.to_owned(), source };
    let mut numbers = segment::list(dir).map_err(at)?;
    remove_incomplete_segment(dir, &mut numbers)?;
    let mut replay = Replay::default();
    let mut open = None;
    for (place, number) in numbers.iter().enumerate() {
        let is_old = place + SEGMENTS_READ < numbers.len();
        if is_old && replay.summary(dir, *number).is_some() {
            continue;
        }
        let is_last = place + 1 == numbers.len();
        let segment = replay.segment(dir, *number, is_last, options)?;
        open = is_last.then_some(segment);
    }
    let Replay { mut index, head, gone } = replay;
    let segment = match open {
        Some(segment) => segment,
        None => {
            let size = segment::size_for(dir, options.segment_bytes, 0);
            let first_records = segment::first_records(&Head::default(), None).map_err(at)?;
            let segment = Segment::create(dir, 0, size, &first_records).map_err(at)?;
            index.segments.push_back(listed(&segment));
            segment
        }
    };
    index.vote = head.vote;
    index.committed = head.committed;
    index.purged = head.purged;
    index.last = head.last;
    check_dense(&index, &segment)?;
    for segment in gone {
        fs::remove_file(&segment.path).map_err(at)?;
    }
    summary::remove_stale(dir, &segment.path).map_err(at)?;
    let durable = segment.position;
    let cluster = index.cluster;
    Ok((index, Writer { dir: dir.to_owned(), options, segment, durable, head, cluster }))
}

pub(super) fn listed(segment: &Segment) -> SegmentIndex {
    SegmentIndex {
        path: segment.path.clone(),
        file: segment.file.clone(),
        first: 0,
        offsets: VecDeque::new(),
        bytes: segment.position as u64,
    }
}

/// A segment whose first record was not finished holds nothing: the node died while it was made.
fn remove_incomplete_segment(dir: &Path, numbers: &mut Vec<u64>) -> Result<(), LogError> {
    let Some(last) = numbers.last().copied() else { return Ok(()) };
    let path = segment::path(dir, last);
    if segment::read_head(&path).is_some() {
        return Ok(());
    }

    // Only what was read without an error may be taken for unfinished.
    let at = |source| LogError::Io { path: path.clone(), source };
    let (_, bytes) = segment::read_whole(&path).map_err(at)?;
    let has_head = matches!(
        record::decode(&bytes), RecordAt::Record(record) if record.kind == Kind::Head
    );
    if has_head {
        return Ok(());
    }
    if record::proof_behind(&bytes, 0).is_some() {
        return Err(LogError::Damaged { path, offset: 0 });
    }
    fs::remove_file(&path).map_err(at)?;
    sync_dir(dir).map_err(at)?;
    numbers.pop();
    Ok(())
}

/// What is live must be everything between the last removed and the last entry.
fn check_dense(index: &Index, segment: &Segment) -> Result<(), LogError> {
    let gap = || LogError::Gap { path: segment.path.clone(), offset: segment.position };
    let next = |id: Option<super::EntryId>| id.map_or(0, |id| id.index.saturating_add(1));
    match index.disk_range() {
        None if next(index.purged) == next(index.last) => Ok(()),
        Some((first, end)) if first == next(index.purged) && end == next(index.last) => Ok(()),
        None | Some(_) => Err(gap()),
    }
}

#[derive(Default)]
struct Replay {
    index: Index,
    head: Head,
    gone: Vec<SegmentIndex>,
}

impl Replay {
    /// Replays a full segment by its summary. `None`, and no change, unless there is one that fits
    /// the segment and both of its neighbours.
    fn summary(&mut self, dir: &Path, number: u64) -> Option<()> {
        let path = segment::path(dir, number);
        let summary = SegmentSummary::read(&path)?;
        let file = Arc::new(background::open(&path).ok()?);

        let follows = segment::read_head(&path)? == self.head || self.index.segments.is_empty();
        let next = segment::read_head(&segment::path(dir, number.checked_add(1)?))?;
        if !follows || next != summary.end || file.metadata().ok()?.len() < summary.bytes {
            return None;
        }

        let first = summary.first();
        let SegmentSummary { offsets, bytes, end } = summary;
        self.index.disk_truncate(first);
        self.index.segments.push_back(SegmentIndex { path, file, first, offsets, bytes });
        if let Some(purged) = end.purged {
            self.gone.extend(self.index.disk_forget(purged.index));
        }
        self.head = end;
        Some(())
    }

    fn segment(
        &mut self,
        dir: &Path,
        number: u64,
        is_last: bool,
        options: Options,
    ) -> Result<Segment, LogError> {
        let path = segment::path(dir, number);
        let at = |source| LogError::Io { path: path.clone(), source };
        let (file, mut bytes) = segment::read_whole(&path).map_err(at)?;
        let is_cut_short = segment::is_cut_short(bytes.len(), options.segment_bytes);
        if is_cut_short {
            // A copy that leaves out the zeros at the end has lost nothing.
            bytes.resize(bytes.len().saturating_add(HEAD_BYTES_MAX), 0);
        }
        let size = if is_cut_short {
            segment::size_for(dir, options.segment_bytes, bytes.len())
        } else {
            bytes.len()
        };
        let mut segment = Segment { number, path: path.clone(), file, position: 0, size };
        let is_first = self.index.segments.is_empty();
        self.index.segments.push_back(listed(&segment));
        let damage = self.records(&bytes, is_first, &mut segment)?;
        let durable_behind = record::proof_behind(&bytes, segment.position).is_some();
        if durable_behind || (damage && (is_cut_short || !is_last)) {
            return Err(LogError::Damaged { path, offset: segment.position });
        }
        if is_last && (damage || is_cut_short) {
            segment.cut().map_err(at)?;
        }
        if is_last {
            segment.uncache_tail();
        }
        if let Some(listed) = self.index.segments.back_mut() {
            listed.bytes = segment.position as u64;
        }
        Ok(segment)
    }

    /// Replays records from the start; returns whether damage ended them.
    fn records(
        &mut self,
        bytes: &[u8],
        is_first: bool,
        segment: &mut Segment,
    ) -> Result<bool, LogError> {
        while segment.position < bytes.len() {
            match bytes.get(segment.position..).map_or(RecordAt::Empty, record::decode) {
                RecordAt::Empty => return Ok(false),
                RecordAt::Damage => return Ok(true),
                RecordAt::Record(record) => {
                    let begins = segment.position == 0;
                    if begins != (record.kind == Kind::Head)
                        || !self.record(&record, is_first, segment.position)
                    {
                        let offset = segment.position;
                        return Err(LogError::Gap { path: segment.path.clone(), offset });
                    }
                    segment.position = segment.position.saturating_add(record.bytes());
                }
            }
        }
        Ok(false)
    }

    /// Replays one record; false when it does not fit what came before.
    fn record(&mut self, record: &Record<'_>, is_first: bool, offset: usize) -> bool {
        let head = &mut self.head;
        match record.kind {
            Kind::Head => {
                let Ok(stored) = postcard::from_bytes::<Head>(record.payload) else { return false };
                if !is_first {
                    return stored == *head;
                }
                *head = stored;
            }
            Kind::Vote => head.vote = Some(Vote::from_id(record.id)),
            Kind::Cluster => {
                let earlier = std::mem::replace(&mut self.index.cluster, record.cluster());
                return earlier.is_none() || earlier == self.index.cluster;
            }
            Kind::Committed => head.committed = Some(record.id),
            Kind::Blank | Kind::Normal | Kind::Membership => {
                let next = head.last.map_or(0, |last| last.index.saturating_add(1));
                let Ok(offset) = u32::try_from(offset) else { return false };
                if record.id.index != next {
                    return false;
                }
                head.last = Some(record.id);
                self.index.wrote(record.id.index, offset);
            }
            Kind::Truncate => {
                let Ok(last) = postcard::from_bytes(record.payload) else { return false };
                head.last = last;
                self.index.disk_truncate(record.id.index);
            }
            Kind::Purge => {
                head.purge(record.id);
                // The node died between noting the purge and unlinking the files.
                self.gone.extend(self.index.disk_forget(record.id.index));
            }
        }
        self.index.purged = self.head.purged;
        self.index.last = self.head.last;
        true
    }
}
