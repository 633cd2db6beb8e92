//! The rows of one generation on disk: those of messages in segments, and all others in sled.

use std::{
    fs, io,
    path::Path,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
};

use proto::store::{Direction, ScanControl};

use super::{Change, Rows, SledRows, Verifier};
use crate::{
    file::remove_dir_if_there,
    store::{
        KEY_END, StoreError,
        bloom::BloomFilter,
        cache::Key,
        segments::{SegmentList, SegmentStats, Segments, is_in_segments, split_range},
        totals::{POSITION_KEY, RowSum, RowTotals},
    },
};

/// The folder of the segments, inside that of sled.
const SEGMENTS_DIR: &str = "segments";

/// Rows on disk. The fields are dropped in their order, so that sled's lock on the folder is held
/// until no thread uses the folder.
pub(in crate::store) struct DiskRows {
    filter: Arc<BloomFilter>,
    _segment_reader: Option<SegmentReader>,
    segments: Segments,
    sled: SledRows,
}

impl DiskRows {
    /// Begins the rows of a generation whose sled is empty.
    pub(in crate::store) fn create(sled: SledRows) -> Result<Self, StoreError> {
        let dir = sled.dir().join(SEGMENTS_DIR);
        fs::create_dir(&dir)?;

        let segments = Segments::open(&dir, sled.store_id()?, 0)?;
        Ok(Self { filter: Arc::new(BloomFilter::new(true)), _segment_reader: None, segments, sled })
    }

    /// Opens the segments that belong to the rows in `sled`, and returns the totals of both.
    ///
    /// When sled meets a wrong checksum in its log, it skips what follows and reads on. So all of
    /// its rows are compared with their sum here.
    pub(in crate::store) fn open(sled: SledRows) -> Result<(Self, RowTotals), StoreError> {
        let stated = stated_totals(&sled)?;
        let filter = Arc::new(BloomFilter::new(false));
        let mut totals = RowTotals::default();
        sled.scan_all(&mut |key, value| {
            filter.add(Key::new(key));
            totals.add(key, value);
        })?;
        if stated.is_some_and(|stated| stated.sled != totals.sled) {
            return Err(StoreError::WrongSum);
        }

        let dir = sled.dir().join(SEGMENTS_DIR);
        let segments = Segments::open(&dir, sled.store_id()?, sled.last_flush()?)?;
        // A table may begin with millions of removals. They are passed now, while nobody waits.
        for part in split_range(&[], KEY_END).into_iter().filter(|part| is_in_segments(part.0)) {
            segments.scan(part, Direction::Up, &mut |_, _| ScanControl::Stop)?;
        }

        // Segments have checksums, so they can be added up while the node serves. But sled says
        // which of them count, and may have lost just that.
        let flushed = sled.totals_of_last_flush()?.map(|totals| totals.segments);
        let known = stated.map(|stated| stated.segments).filter(|sum| Some(*sum) == flushed);
        let reader = known.map(|sum| SegmentReader::start(&segments, &filter, sum)).transpose()?;
        totals.segments = match known {
            Some(sum) => sum,
            None => {
                let bytes = segments.stats().bytes;
                if bytes > 0 {
                    tracing::info!(bytes, "adding up the stored messages once before serving");
                }
                read_segments(&segments.list(), &filter, || false)?.unwrap_or_default()
            }
        };
        if stated.is_some_and(|stated| stated != totals) {
            return Err(StoreError::WrongSum);
        }
        Ok((Self { filter, _segment_reader: reader, segments, sled }, totals))
    }

    fn copy(&self, path: &Path, cache_bytes: u64) -> Result<Self, StoreError> {
        remove_dir_if_there(path)?;
        let sled = SledRows::open(path, cache_bytes).map_err(StoreError::of_copy)?;
        let copied = self.sled.copy_into(&sled)?;
        let stated = stated_totals(&self.sled)?;
        if stated.is_some_and(|stated| stated.sled != copied.sled) {
            return Err(StoreError::WrongSum);
        }

        let segments = self.segments.link_into(&path.join(SEGMENTS_DIR))?;
        // The filter is shared, because it also has the keys that wait in the memtable.
        let filter = Arc::clone(&self.filter);
        let unread = stated.filter(|_| !filter.is_complete());
        let reader = unread.map(|stated| SegmentReader::start(&segments, &filter, stated.segments));
        Ok(Self { filter, _segment_reader: reader.transpose()?, segments, sled })
    }
}

impl Rows for DiskRows {
    fn get(&self, key: &[u8]) -> Result<Option<Vec<u8>>, StoreError> {
        if is_in_segments(key) { self.segments.get(key) } else { self.sled.get(key) }
    }

    fn expect(&self, key: Key<'_>) {
        self.filter.add(key);
    }

    fn is_absent(&self, key: Key<'_>) -> bool {
        self.filter.is_absent(key)
    }

    fn scan(
        &self,
        (from, to): (&[u8], &[u8]),
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) -> Result<(), StoreError> {
        let mut parts = split_range(from, to);
        if direction == Direction::Down {
            parts.reverse();
        }

        let mut control = ScanControl::Continue;
        for part in parts {
            let mut visit_part = |key: &[u8], value: &[u8]| {
                control = visit(key, value);
                control
            };
            if is_in_segments(part.0) {
                self.segments.scan(part, direction, &mut visit_part)?;
            } else {
                self.sled.scan(part, direction, &mut visit_part)?;
            }

            if control == ScanControl::Stop {
                break;
            }
        }
        Ok(())
    }

    fn check(&self) -> Result<(), StoreError> {
        self.segments.check()
    }

    fn append(&self, changes: &mut Vec<Change<'_>>) -> Result<(), StoreError> {
        self.segments.append(changes.extract_if(.., |(key, _)| is_in_segments(key)))
    }

    fn seal(&self) -> Result<u64, StoreError> {
        self.segments.seal()
    }

    fn write(&self, changes: &[Change<'_>]) -> Result<(), StoreError> {
        self.sled.write(changes)
    }

    fn sync(&self) -> Result<(), StoreError> {
        self.sled.set_last_flush(self.segments.seal()?)?;
        self.sled.sync()?;
        self.segments.commit();
        Ok(())
    }

    fn merge_if_due(&self, live_bytes: u64) {
        self.segments.merge_if_due(live_bytes);
    }

    fn merge_segments(&self) -> Result<(), StoreError> {
        self.segments.merge_all()
    }

    fn segment_verifier(&self) -> Result<Verifier, StoreError> {
        let list = self.segments.list();
        let stated = stated_totals(&self.sled)?;
        Ok(Box::new(move || {
            list.verify_files()?;
            let sum = sum_of(&list, |_| ScanControl::Continue)?;
            let is_wrong = stated.is_some_and(|stated| Some(stated.segments) != sum);
            if is_wrong { Err(StoreError::WrongSum) } else { Ok(()) }
        }))
    }

    fn copy_to(&self, path: &Path, cache_bytes: u64) -> Result<Arc<dyn Rows>, StoreError> {
        let copy = self.copy(path, cache_bytes)?;
        copy.sync().map_err(StoreError::of_copy)?;
        Ok(Arc::new(copy))
    }

    fn disk_bytes(&self) -> u64 {
        self.sled.disk_bytes().saturating_add(self.segments.stats().bytes)
    }

    fn segment_stats(&self) -> SegmentStats {
        self.segments.stats()
    }

    fn discard(&self) {
        self.sled.discard();
    }
}

/// The totals that are stored with the position; `None` if an earlier program wrote it.
fn stated_totals(sled: &SledRows) -> Result<Option<RowTotals>, StoreError> {
    Ok(sled.get(POSITION_KEY)?.and_then(|position| RowTotals::detach(&position).1))
}

/// Adds up the rows in segments, and shows their keys to `on_key`. `None` if that stopped it.
fn sum_of(
    list: &SegmentList,
    mut on_key: impl FnMut(&[u8]) -> ScanControl,
) -> Result<Option<RowSum>, StoreError> {
    let mut totals = RowTotals::default();
    let control = list.scan_all(&mut |key, value| {
        totals.add(key, value);
        on_key(key)
    })?;
    Ok((control == ScanControl::Continue).then_some(totals.segments))
}

/// Completes a filter with the keys in segments, and adds up their rows. `None` if it was stopped.
fn read_segments(
    list: &SegmentList,
    filter: &BloomFilter,
    is_stopped: impl Fn() -> bool,
) -> Result<Option<RowSum>, StoreError> {
    let sum = sum_of(list, |key| {
        filter.add(Key::new(key));
        if is_stopped() { ScanControl::Stop } else { ScanControl::Continue }
    })?;
    Ok(sum.inspect(|_| filter.complete()))
}

/// The thread that reads the segments after a start, for the filter and to compare their sum.
struct SegmentReader {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl SegmentReader {
    fn start(segments: &Segments, filter: &Arc<BloomFilter>, stated: RowSum) -> io::Result<Self> {
        let stop = Arc::new(AtomicBool::new(false));
        let is_stopped = Arc::clone(&stop);
        let filter = Arc::clone(filter);
        let list = segments.list();
        let report = segments.failure_reporter();

        // The node is rebuilt now, and not when a backup meets the damage.
        let read =
            move || match read_segments(&list, &filter, || is_stopped.load(Ordering::Acquire)) {
                Ok(Some(sum)) if sum != stated => report(StoreError::WrongSum),
                Ok(_) => {}
                Err(error) => report(error),
            };
        let thread = thread::Builder::new().name("filter".into()).spawn(read)?;
        Ok(Self { stop, thread: Some(thread) })
    }
}

impl Drop for SegmentReader {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        // It holds the files; if it panicked, the filter stays incomplete and nothing else is lost.
        let _panicked = self.thread.take().map(JoinHandle::join);
    }
}
