//! The segments of one moment, read from end to end.

use std::sync::Arc;

use proto::store::{Direction, ScanControl};

use super::{
    Shared,
    cursor::{Cursor, MergingCursor},
    file::Segment,
};
use crate::store::StoreError;

/// Segments that stay readable while flushes and merges go on.
pub(in crate::store) struct SegmentList {
    pub(super) shared: Arc<Shared>,
    pub(super) segments: Arc<[Arc<Segment>]>,
}

impl SegmentList {
    /// Shows every row, and returns whether `visit` has stopped that. It checks every block of
    /// rows, also those that are hidden.
    pub(in crate::store) fn scan_all(
        &self,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) -> Result<ScanControl, StoreError> {
        let cursors = self.segments.iter().map(|segment| Cursor::seek(segment, &[], Direction::Up));
        let mut changes = MergingCursor::new(cursors.collect::<Result<_, _>>()?);
        while let Some((key, value)) = changes.change() {
            if value.is_some_and(|value| visit(key, value) == ScanControl::Stop) {
                return Ok(ScanControl::Stop);
            }
            changes.advance()?;
        }
        Ok(ScanControl::Continue)
    }

    /// Checks all that [`Self::scan_all`] does not, and has that read the disk and not its cache.
    pub(in crate::store) fn verify_files(&self) -> Result<(), StoreError> {
        let Shared { dir, store_id, .. } = &*self.shared;
        for segment in self.segments.iter() {
            let verified = segment.verify_file(dir, *store_id);
            // A merge deletes its input after it has replaced it.
            if self.shared.segments().iter().any(|current| Arc::ptr_eq(current, segment)) {
                verified?;
            }
        }
        Ok(())
    }
}
