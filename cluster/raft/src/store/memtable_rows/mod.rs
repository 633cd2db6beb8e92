//! Memtable rows: a hash index for point reads, and key order for scans.
//!
//! Most writes hit a row that has changed before and replace it in place. Only new keys are sorted,
//! a round at a time: searching a large table for each key's position took two fifths of the apply
//! time.

mod arena;
mod sorted_runs;
#[cfg(test)]
mod tests;

use std::{
    collections::{HashMap, hash_map::Entry},
    hash::BuildHasherDefault,
};

use proto::store::{Batch, Direction};

use self::{
    arena::{Arena, ArenaSlice},
    sorted_runs::SortedRuns,
};
use super::{
    cache::{IdentityHasher, Key},
    rows::Change,
};

/// Rows in one piece of memory: they are never moved, and forgotten piece by piece.
const PIECE_ROWS: usize = 1024;
/// What a row costs beside its bytes: itself, its hash and its place in the order.
const ROW_OVERHEAD: usize = 128;

/// A changed row; without a value it is removed.
struct Row {
    hash: u64,
    key: ArenaSlice,
    value: Option<ArenaSlice>,
}

/// Changed rows, each key once.
#[derive(Default)]
pub(super) struct Memtable {
    /// Where the row with a hash is. Of two keys with one hash the later is under the next number
    /// that is free.
    places: HashMap<u64, usize, BuildHasherDefault<IdentityHasher>>,
    pieces: Vec<Vec<Row>>,
    texts: Arena,
    order: SortedRuns,
}

impl Memtable {
    /// What became of a row, if it changed: removed, or its new value.
    pub(super) fn change(&self, key: Key<'_>) -> Option<Option<&[u8]>> {
        let mut hash = key.hash;
        loop {
            let row = row(&self.pieces, *self.places.get(&hash)?)?;
            if self.texts.bytes_of(row.key) == key.bytes {
                return Some(row.value.map(|value| self.texts.bytes_of(value)));
            }
            hash = hash.wrapping_add(1);
        }
    }

    /// Takes a later change in.
    pub(super) fn put(&mut self, key: Key<'_>, value: Option<&[u8]>) {
        let Self { places, pieces, texts, order } = self;
        let mut hash = key.hash;
        loop {
            let place = match places.entry(hash) {
                Entry::Vacant(free) => {
                    free.insert(order.expected());
                    order.expect();
                    let value = value.map(|value| texts.add(value));
                    return push(pieces, Row { hash: key.hash, key: texts.add(key.bytes), value });
                }
                Entry::Occupied(taken) => *taken.get(),
            };
            let is_it = |row: &&mut Row| texts.bytes_of(row.key) == key.bytes;
            if let Some(row) = row_mut(pieces, place).filter(is_it) {
                row.value = match (row.value, value) {
                    (Some(before), Some(value)) => Some(texts.replace(before, value)),
                    (_, value) => value.map(|value| texts.add(value)),
                };
                return;
            }
            hash = hash.wrapping_add(1);
        }
    }

    /// Takes later changes in.
    pub(super) fn take(&mut self, batch: Batch) {
        for (key, value) in batch {
            self.put(Key::new(&key), value.as_deref());
        }
    }

    /// Every change in insertion order.
    pub(super) fn iter_unsorted(&self) -> impl Iterator<Item = (Key<'_>, Option<&[u8]>)> {
        self.pieces.iter().flatten().map(|row| {
            let key = Key { bytes: self.texts.bytes_of(row.key), hash: row.hash };
            (key, row.value.map(|value| self.texts.bytes_of(value)))
        })
    }

    /// Forgets all changes, and keeps memory for others.
    pub(super) fn clear(&mut self) {
        self.places.clear();
        self.pieces.truncate(1);
        self.pieces.first_mut().into_iter().for_each(Vec::clear);
        self.texts.clear();
        self.order = SortedRuns::default();
    }

    /// Whether every key is in its place for [`Self::range`].
    pub(super) const fn is_sorted(&self) -> bool {
        self.order.is_complete()
    }

    /// Puts new keys in order.
    pub(super) fn sort(&mut self) {
        let new = self.order.missing();
        let keys = new
            .filter_map(|place| Some((self.texts.bytes_of(row(&self.pieces, place)?.key), place)));
        let keys = keys.collect();
        self.order.insert(keys);
    }

    /// Every change with `from <= key < to`. They must be in order.
    pub(super) fn range(
        &self,
        from: &[u8],
        to: Option<&[u8]>,
        direction: Direction,
    ) -> impl Iterator<Item = Change<'_>> {
        let places = self.order.range(from, to, direction);
        places.filter_map(|place| {
            let row = row(&self.pieces, place)?;
            let value = row.value.map(|value| self.texts.bytes_of(value));
            Some((self.texts.bytes_of(row.key), value))
        })
    }

    /// Every change in key order. They must be in order.
    pub(super) fn iter(&self) -> impl Iterator<Item = Change<'_>> {
        self.range(&[], None, Direction::Up)
    }

    /// How many rows changed.
    pub(super) const fn len(&self) -> usize {
        self.order.expected()
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.len() == 0
    }

    /// What they take in memory.
    pub(super) const fn bytes(&self) -> usize {
        self.texts.bytes().saturating_add(self.len().saturating_mul(ROW_OVERHEAD))
    }

    /// How many pieces of memory there are to forget.
    pub(super) const fn pieces(&self) -> usize {
        self.texts.pieces()
    }

    /// What the rows are made of, to be forgotten piece by piece.
    pub(super) fn into_pieces(self) -> impl Iterator<Item = Vec<u8>> {
        self.texts.into_pieces()
    }
}

fn row(pieces: &[Vec<Row>], place: usize) -> Option<&Row> {
    pieces.get(place / PIECE_ROWS)?.get(place % PIECE_ROWS)
}

fn row_mut(pieces: &mut [Vec<Row>], place: usize) -> Option<&mut Row> {
    pieces.get_mut(place / PIECE_ROWS)?.get_mut(place % PIECE_ROWS)
}

fn push(pieces: &mut Vec<Vec<Row>>, row: Row) {
    match pieces.last_mut().filter(|piece| piece.len() < PIECE_ROWS) {
        Some(piece) => piece.push(row),
        None => {
            // A round is small, a table is not.
            let mut piece = Vec::with_capacity(if pieces.is_empty() { 0 } else { PIECE_ROWS });
            piece.push(row);
            pieces.push(piece);
        }
    }
}
