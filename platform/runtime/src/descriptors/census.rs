//! How many descriptors are open.
//!
//! The lowest free number says too little, since closed connections leave gaps, and counting takes
//! long. So each admitted socket is added to the last count, and none is subtracted. The count is
//! repeated only when that estimate would refuse a request.

use std::{
    fs, io,
    os::fd::AsFd as _,
    sync::atomic::{AtomicU64, Ordering},
};

use parking_lot::Mutex;
use tokio::time::Instant;

const OPEN_DESCRIPTORS: &str = "/proc/self/fd";
/// The pause after a count, as a multiple of the time that it took.
const PAUSE_FACTOR: u32 = 10;
/// High enough that the first request has them counted.
const NEVER_COUNTED: u64 = u64::MAX / 2;

static ESTIMATE: AtomicU64 = AtomicU64::new(NEVER_COUNTED);
static NEXT_COUNT_AT: Mutex<Option<Instant>> = Mutex::new(None);

pub(crate) fn note_opened() {
    ESTIMATE.fetch_add(1, Ordering::Relaxed);
}

/// The lowest free number also shows what the process has opened for itself since the last count.
pub(crate) fn estimate() -> u64 {
    ESTIMATE.load(Ordering::Relaxed).max(lowest_free())
}

/// The estimate after a new count, unless there was one just now.
pub(crate) fn recount() -> u64 {
    let mut next_count_at = NEXT_COUNT_AT.lock();
    let began_at = Instant::now();
    if next_count_at.is_none_or(|at| at <= began_at) {
        // Without procfs, only the lowest free number is left.
        ESTIMATE.store(count().unwrap_or(0), Ordering::Relaxed);
        *next_count_at = Some(began_at + began_at.elapsed() * PAUSE_FACTOR);
    }
    drop(next_count_at);
    estimate()
}

fn count() -> io::Result<u64> {
    // From Linux 6.2 on, the folder's size is the number of its entries.
    match fs::metadata(OPEN_DESCRIPTORS)?.len() {
        0 => Ok(fs::read_dir(OPEN_DESCRIPTORS)?.count() as u64),
        entries => Ok(entries),
    }
}

/// The number that the next file would get. Rust sees to it that standard input is open.
fn lowest_free() -> u64 {
    io::stdin()
        .as_fd()
        .try_clone_to_owned()
        .map_or(u64::MAX, |probe| crate::descriptors::number(&probe))
}

#[cfg(test)]
mod tests {
    use std::fs::File;

    use super::{lowest_free, recount};

    #[test]
    fn the_files_above_a_gap_are_counted() {
        let mut files: Vec<File> = (0..150).map(|_| File::open("/dev/null").unwrap()).collect();
        // Other tests of this process open descriptors meanwhile, and would fill a narrow gap.
        drop(files.drain(..50));

        assert!(lowest_free() < 100);
        assert!((100..200).contains(&recount()));
    }
}
