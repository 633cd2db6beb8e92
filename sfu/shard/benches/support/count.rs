//! Allocation counting for the media thread, and live bytes of all threads. Counting runs in a
//! separate window, so that it does not affect the measured CPU time.

use std::{
    cell::Cell,
    sync::atomic::{AtomicI64, AtomicU64, Ordering::Relaxed},
};

use tracking_allocator::{AllocationGroupId, AllocationRegistry, AllocationTracker};

use super::MEDIA_THREADS;

static ALLOCATIONS: AtomicU64 = AtomicU64::new(0);

/// Bytes that were allocated and not freed since counting began.
static HELD: AtomicI64 = AtomicI64::new(0);

thread_local! {
    /// Whether this thread is the one that is measured, once that was asked.
    static MEASURED: Cell<Option<bool>> = const { Cell::new(None) };
}

struct Tracker;

impl AllocationTracker for Tracker {
    fn allocated(&self, _: usize, size: usize, _: usize, _: AllocationGroupId) {
        HELD.fetch_add(size.cast_signed() as i64, Relaxed);
        if is_measured() {
            ALLOCATIONS.fetch_add(1, Relaxed);
        }
    }

    fn deallocated(
        &self,
        _: usize,
        size: usize,
        _: usize,
        _: AllocationGroupId,
        _: AllocationGroupId,
    ) {
        HELD.fetch_sub(size.cast_signed() as i64, Relaxed);
    }
}

fn is_measured() -> bool {
    MEASURED.with(|measured| {
        measured.get().unwrap_or_else(|| {
            let thread = std::thread::current();
            let is = thread.name().is_some_and(|name| MEDIA_THREADS.contains(&name));
            measured.set(Some(is));
            is
        })
    })
}

/// Counts from now on; the media thread is running.
pub(crate) fn begin() {
    // Refused when there is one already: it is this one.
    let _ = AllocationRegistry::set_global_tracker(Tracker);
    ALLOCATIONS.store(0, Relaxed);
    AllocationRegistry::enable_tracking();
}

/// KiB held now of what was allocated since counting began.
pub(crate) fn held_kib() -> u64 {
    u64::try_from(HELD.load(Relaxed)).unwrap_or(0) / 1024
}

/// Stops counting; how many there were.
pub(crate) fn end() -> u64 {
    AllocationRegistry::disable_tracking();
    ALLOCATIONS.load(Relaxed)
}
