//! The rows of one generation on disk: those of messages in segments, and all others in sled.

use std::{
    fs, io,
    sync::{
        Arc,
        atomic::{AtomicBool, Ordering},
    },
    thread::{self, JoinHandle},
};

use proto::store::{Direction, ScanControl};

use super::{Change, Rows, SledRows};
use crate::store::{
    KEY_END, StoreError,
    bloom::BloomFilter,
    cache::Key,
    segments::{SegmentStats, Segments, is_in_segments, split_range},
};

/// The folder of the segments, inside that of sled.
const SEGMENTS_DIR: &str = "segments";

/// Rows on disk. The fields are dropped in their order, so that sled's lock on the folder is held
/// until no thread uses the folder.
pub(in crate::store) struct DiskRows {
    filter: Arc<BloomFilter>,
    _filter_reader: Option<FilterReader>,
    segments: Segments,
    sled: SledRows,
}

impl DiskRows {
    /// Begins the rows of a generation whose sled is empty.
    pub(in crate::store) fn create(sled: SledRows) -> Result<Self, StoreError> {
        let dir = sled.dir().join(SEGMENTS_DIR);
        fs::create_dir(&dir)?;

        let filter = Arc::new(BloomFilter::new(true));
        Ok(Self { filter, _filter_reader: None, segments: Segments::open(&dir, 0)?, sled })
    }

    /// Opens the segments that belong to the rows in `sled`.
    pub(in crate::store) fn open(sled: SledRows) -> Result<Self, StoreError> {
        let segments = Segments::open(&sled.dir().join(SEGMENTS_DIR), sled.last_flush()?)?;
        // A table may begin with millions of removals. They are passed now, while nobody waits.
        for part in split_range(&[], KEY_END).into_iter().filter(|part| is_in_segments(part.0)) {
            segments.scan(part, Direction::Up, &mut |_, _| ScanControl::Stop)?;
        }

        let filter = Arc::new(BloomFilter::new(false));
        let reader = FilterReader::start(&sled, &segments, Arc::clone(&filter))?;
        Ok(Self { filter, _filter_reader: Some(reader), segments, sled })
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

/// The thread that shows a filter what was on disk before.
struct FilterReader {
    stop: Arc<AtomicBool>,
    thread: Option<JoinHandle<()>>,
}

impl FilterReader {
    fn start(sled: &SledRows, segments: &Segments, filter: Arc<BloomFilter>) -> io::Result<Self> {
        let stop = Arc::new(AtomicBool::new(false));
        let is_stopped = Arc::clone(&stop);
        let keys_in_sled = sled.keys();
        let keys_in_segments = segments.keys();
        let report = segments.failure_reporter();

        let read = move || {
            let is_stopped = || is_stopped.load(Ordering::Acquire);
            let mut add = |key: &[u8]| {
                filter.add(Key::new(key));
                if is_stopped() { ScanControl::Stop } else { ScanControl::Continue }
            };

            match keys_in_sled(&mut add).and_then(|()| keys_in_segments(&mut add)) {
                Ok(()) if is_stopped() => {}
                Ok(()) => filter.complete(),
                // The node is rebuilt now, and not when a backup meets the damage.
                Err(error) if error.is_damaged_segment() => report(error),
                // A later read of such a row hits the same error.
                Err(error) => tracing::warn!(%error, "the stored rows could not all be read"),
            }
        };
        let thread = thread::Builder::new().name("filter".into()).spawn(read)?;
        Ok(Self { stop, thread: Some(thread) })
    }
}

impl Drop for FilterReader {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Release);
        // It holds the files; if it panicked, the filter stays incomplete and nothing else is lost.
        let _panicked = self.thread.take().map(JoinHandle::join);
    }
}
