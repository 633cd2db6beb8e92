//! Notices that a collection's disk hangs. It may be another one than that of the log.

use std::{collections::BTreeMap, sync::Arc, time::Duration};

use parking_lot::Mutex;
use tokio::time::Instant;

/// No working disk takes so long to read a piece, or to create or rename a file.
const OVERDUE_AFTER: Duration = Duration::from_secs(10);

/// The short operations that a disk has not finished. Bounded by the threads that wait for them.
#[derive(Clone, Debug, Default)]
pub(crate) struct DiskWatch(Arc<Mutex<InFlight>>);

#[derive(Debug, Default)]
struct InFlight {
    next: u64,
    began_at: BTreeMap<u64, Instant>,
}

/// An operation that is in flight until this is dropped.
pub(crate) struct DiskOperation {
    watch: DiskWatch,
    number: u64,
}

impl DiskWatch {
    pub(crate) fn begin(&self) -> DiskOperation {
        let mut in_flight = self.0.lock();
        let number = in_flight.next;
        in_flight.next += 1;
        in_flight.began_at.insert(number, Instant::now());
        DiskOperation { watch: self.clone(), number }
    }

    pub(crate) fn is_idle(&self) -> bool {
        self.0.lock().began_at.is_empty()
    }

    /// The number of operations that should have ended long ago.
    pub(crate) fn overdue(&self) -> usize {
        let in_flight = self.0.lock();
        in_flight.began_at.values().take_while(|at| at.elapsed() >= OVERDUE_AFTER).count()
    }
}

impl Drop for DiskOperation {
    fn drop(&mut self) {
        self.watch.0.lock().began_at.remove(&self.number);
    }
}

#[cfg(test)]
mod tests {
    use super::{DiskWatch, OVERDUE_AFTER};

    #[tokio::test(start_paused = true)]
    async fn an_operation_is_overdue_until_it_ends() {
        let watch = DiskWatch::default();
        let hanging = watch.begin();
        tokio::time::advance(OVERDUE_AFTER).await;

        let _recent = watch.begin();
        assert_eq!(watch.overdue(), 1);
        drop(hanging);
        assert_eq!(watch.overdue(), 0);
    }
}
