//! Memtables over the rows on disk, the view that merges them, and the write batch of one round.

use std::{cell::RefCell, panic::resume_unwind, sync::Arc};

use proto::store::{Batch, Direction, ScanControl, View, scan_with};

use super::{
    StoreError, Unreadable,
    cache::{Cache, Key},
    memtable_rows::Memtable,
    rows::Rows,
    totals::{POSITION_KEY, RowTotals},
};

/// `active` hides `frozen` hides `rows`.
pub(super) struct Memtables {
    pub(super) rows: Arc<dyn Rows>,
    /// Of all that is visible.
    pub(super) totals: RowTotals,
    active: Memtable,
    frozen: Option<Arc<Memtable>>,
}

impl Memtables {
    pub(super) fn new(rows: Arc<dyn Rows>, totals: RowTotals) -> Self {
        Self { rows, totals, active: Memtable::default(), frozen: None }
    }

    /// Merges changes; returns the memtables' size.
    ///
    /// Bloom filter and cache are updated while readers are excluded, so they always agree with the
    /// memtables.
    pub(super) fn merge(&mut self, changes: &Memtable, cache: &Cache) -> usize {
        for (key, value) in changes.iter_unsorted() {
            // A row that was there was expected before.
            let was_there = cache.refresh(key, value);
            if value.is_some() && !was_there {
                self.rows.expect(key);
            }
        }

        // A loop of its own: without locks between them, the CPU's cache misses overlap.
        for (key, value) in changes.iter_unsorted() {
            self.active.put(key, value);
        }
        self.active.sort();
        self.bytes()
    }

    pub(super) fn bytes(&self) -> usize {
        let frozen = self.frozen.as_ref().map_or(0, |frozen| frozen.bytes());
        self.active.bytes().saturating_add(frozen)
    }

    /// Sets the active table aside for flushing.
    pub(super) fn freeze(&mut self) -> Option<Arc<Memtable>> {
        if self.active.is_empty() {
            return None;
        }
        let frozen = Arc::new(std::mem::take(&mut self.active));
        self.frozen = Some(Arc::clone(&frozen));
        Some(frozen)
    }

    /// The frozen table is on disk.
    pub(super) fn thaw(&mut self) {
        self.frozen = None;
    }
}

/// One state: the tables cannot change while it is held.
pub(super) struct MemtablesView<'a> {
    pub(super) tables: &'a Memtables,
    pub(super) cache: &'a Cache,
}

/// A view cannot return errors: the code that opened it catches this.
fn readable<T>(outcome: Result<T, StoreError>) -> T {
    match outcome {
        Ok(value) => value,
        Err(error) => {
            // No finding: the node stops.
            tracing::error!(%error, "row store is unreadable; stopping the node");
            resume_unwind(Box::new(Unreadable(error)))
        }
    }
}

/// Only what is on disk.
pub(super) struct RowsView<'a>(pub(super) &'a dyn Rows);

impl View for RowsView<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        readable(self.0.get(key))
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        readable(self.0.scan((from, to), direction, visit));
    }
}

impl MemtablesView<'_> {
    fn find(&self, key: Key<'_>) -> Option<Vec<u8>> {
        let Memtables { active, frozen, rows, .. } = self.tables;
        // Each step is a CPU cache miss, so the one most likely to decide comes first.
        let is_likely_absent = self.cache.is_likely_absent(key);
        if is_likely_absent && rows.is_absent(key) {
            return None;
        }
        if let Some(value) = self.cache.get(key) {
            self.cache.learn(key, value.is_none());
            return value;
        }
        if !is_likely_absent && rows.is_absent(key) {
            self.cache.learn(key, true);
            return None;
        }
        let change = active.change(key);
        let change = change.or_else(|| frozen.as_ref().and_then(|frozen| frozen.change(key)));
        let value = match change {
            Some(change) => change.map(<[u8]>::to_vec),
            None => readable(rows.get(key.bytes)),
        };
        self.cache.learn(key, value.is_none());
        self.cache.put(key, value.as_deref());
        value
    }

    /// Takes the row that is about to change out of `totals`, if there is one. It runs for every
    /// change, so it copies nothing from memory and leaves the cache as it is.
    fn subtract(&self, key: Key<'_>, totals: &mut RowTotals) {
        let Memtables { active, frozen, rows, .. } = self.tables;
        let mut remove =
            |old: Option<&[u8]>| old.into_iter().for_each(|old| totals.remove(key.bytes, old));
        let is_likely_absent = self.cache.is_likely_absent(key);
        if (is_likely_absent && rows.is_absent(key))
            || self.cache.peek(key, &mut remove)
            || (!is_likely_absent && rows.is_absent(key))
        {
            return;
        }

        let change = active.change(key);
        match change.or_else(|| frozen.as_ref().and_then(|frozen| frozen.change(key))) {
            Some(old) => remove(old),
            None => remove(readable(rows.get(key.bytes)).as_deref()),
        }
    }
}

impl View for MemtablesView<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        self.find(Key::new(key))
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        let Memtables { active, frozen, rows, .. } = self.tables;
        let rows = RowsView(&**rows);
        match frozen {
            Some(frozen) => {
                let base = MemtableOverlay { base: &rows, changes: frozen };
                MemtableOverlay { base: &base, changes: active }.scan(from, to, direction, visit);
            }
            None => {
                MemtableOverlay { base: &rows, changes: active }.scan(from, to, direction, visit);
            }
        }
    }
}

/// Rows with changes on top of them, for scans.
struct MemtableOverlay<'a, V> {
    base: &'a V,
    changes: &'a Memtable,
}

impl<V: View> View for MemtableOverlay<'_, V> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        match self.changes.change(Key::new(key)) {
            Some(change) => change.map(<[u8]>::to_vec),
            None => self.base.get(key),
        }
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        let changes = self.changes.range(from, Some(to), direction);
        scan_with(self.base, (from, to), direction, changes, visit);
    }
}

/// A round of changes that is being made: shows what there will be when it is committed.
pub(crate) struct WriteBatch<'a> {
    below: MemtablesView<'a>,
    /// Sorted lazily on a scan, which few commands do.
    changes: RefCell<Memtable>,
}

impl<'a> WriteBatch<'a> {
    /// Begins with `spare`, which holds nothing but memory.
    pub(super) fn new(below: MemtablesView<'a>, spare: Memtable) -> Self {
        Self { below, changes: RefCell::new(spare) }
    }

    /// Takes changes in.
    pub(crate) fn take(&mut self, batch: Batch) {
        self.changes.get_mut().take(batch);
    }

    /// The changes, and the totals after them, which they also store with the position.
    pub(super) fn finish(self) -> (Memtable, RowTotals) {
        let position = self.get(POSITION_KEY);
        let mut changes = self.changes.into_inner();
        let mut totals = self.below.tables.totals;
        for (key, value) in changes.iter_unsorted() {
            self.below.subtract(key, &mut totals);
            value.into_iter().for_each(|value| totals.add(key.bytes, value));
        }

        if let Some(position) = position {
            changes.put(Key::new(POSITION_KEY), Some(&totals.attach_to(&position)));
        }
        (changes, totals)
    }
}

impl View for WriteBatch<'_> {
    fn get(&self, key: &[u8]) -> Option<Vec<u8>> {
        let key = Key::new(key);
        match self.changes.borrow().change(key) {
            Some(change) => change.map(<[u8]>::to_vec),
            None => self.below.find(key),
        }
    }

    fn scan(
        &self,
        from: &[u8],
        to: &[u8],
        direction: Direction,
        visit: &mut dyn FnMut(&[u8], &[u8]) -> ScanControl,
    ) {
        // The visitor may scan too; all keys are sorted by then.
        let is_in_order = self.changes.borrow().is_sorted();
        if !is_in_order {
            self.changes.borrow_mut().sort();
        }
        MemtableOverlay { base: &self.below, changes: &self.changes.borrow() }
            .scan(from, to, direction, visit);
    }
}
