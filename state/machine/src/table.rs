//! Typed tables over the ordered rows.

use alloc::vec::Vec;
use core::marker::PhantomData;

use proto::{
    store::{Direction, ScanControl, View, after_prefix, space},
    time::LogTime,
};
use serde::{Serialize, de::DeserializeOwned};

use crate::{Domain, Transaction};

/// The rows that [`Table::visit_page`] shows, so that one command does not hold up others.
pub const VISITED_ROWS_MAX: usize = 256;

/// Rows of one type, ordered by key. The type's encoding is stored: a changed type is a new table,
/// at a new level.
pub struct Table<V> {
    prefix: [u8; 3],
    value: PhantomData<fn() -> V>,
}

/// A key made of texts. The key of the first ones is a prefix of it, and of no other texts' keys.
#[must_use]
pub fn key(parts: &[&str]) -> Vec<u8> {
    // UTF-8 never has this byte.
    parts.iter().flat_map(|part| part.bytes().chain([0xff])).collect()
}

impl<V: Serialize + DeserializeOwned> Table<V> {
    /// A domain's table of this number.
    #[must_use]
    pub const fn of<D: Domain>(number: u8) -> Self {
        Self::with_tag(D::TAG, number)
    }

    /// The same by the domain's tag, for a table that the domain's own dependencies read.
    pub(crate) const fn with_tag(tag: u8, number: u8) -> Self {
        Self { prefix: [space::DOMAINS, tag, number], value: PhantomData }
    }

    /// What the keys of all its rows begin with.
    pub const fn prefix(&self) -> [u8; 3] {
        self.prefix
    }

    /// The value of a key.
    #[must_use]
    pub fn get(&self, rows: &dyn View, key: &[u8]) -> Option<V> {
        rows.get(&[&self.prefix, key].concat()).map(|row| decode(&row))
    }

    /// At most `limit` values whose keys begin with `prefix`.
    #[must_use]
    pub fn list(&self, rows: &dyn View, prefix: &[u8], limit: usize) -> Vec<V> {
        self.page(rows, prefix, prefix, limit)
    }

    /// As [`Self::list`], from the key `from` on.
    #[must_use]
    pub fn page(&self, rows: &dyn View, prefix: &[u8], from: &[u8], limit: usize) -> Vec<V> {
        let to = after_prefix(&[&self.prefix, prefix].concat());
        let from = [&self.prefix, from.max(prefix)].concat();
        let mut values = Vec::new();
        // A caller's cursor may lie behind the prefix.
        if from >= to {
            return values;
        }
        rows.scan(&from, &to, Direction::Up, &mut |_, row| {
            if values.len() == limit {
                return ScanControl::Stop;
            }
            values.push(decode(row));
            ScanControl::Continue
        });
        values
    }

    /// The last value whose key begins with `prefix`. With `before`, the rest of its key is below
    /// that.
    #[must_use]
    pub fn last(&self, rows: &dyn View, prefix: &[u8], before: Option<&[u8]>) -> Option<V> {
        let from = [&self.prefix, prefix].concat();
        let to =
            before.map_or_else(|| after_prefix(&from), |rest| [from.as_slice(), rest].concat());

        let mut value = None;
        rows.scan(&from, &to, Direction::Down, &mut |_, row| {
            value = Some(decode(row));
            ScanControl::Stop
        });
        value
    }

    /// Shows [`VISITED_ROWS_MAX`] rows with their keys, from the key `from` on, and returns the key
    /// of the next row.
    pub fn visit_page(
        &self,
        tx: &mut Transaction<'_>,
        from: &[u8],
        mut visit: impl FnMut(&mut Transaction<'_>, &[u8], V),
    ) -> Option<Vec<u8>> {
        let mut rows = Vec::new();
        let mut next = None;
        let from = [&self.prefix, from].concat();
        tx.scan(&from, &after_prefix(&self.prefix), Direction::Up, &mut |key, row| {
            let key = key.get(self.prefix.len()..).unwrap_or_default().to_vec();
            if rows.len() == VISITED_ROWS_MAX {
                next = Some(key);
                return ScanControl::Stop;
            }
            rows.push((key, decode(row)));
            ScanControl::Continue
        });

        rows.into_iter().for_each(|(key, row)| visit(tx, &key, row));
        next
    }

    /// Writes a row.
    pub fn put(&self, tx: &mut Transaction<'_>, key: &[u8], value: &V) {
        tx.set_row(&self.prefix, key, Some(encode(value)));
    }

    /// Writes a row, or removes it if the value is its type's default: zero, or empty.
    pub fn put_or_remove(&self, tx: &mut Transaction<'_>, key: &[u8], value: &V)
    where
        V: Default + PartialEq,
    {
        tx.set_row(&self.prefix, key, (*value != V::default()).then(|| encode(value)));
    }

    /// Removes a row.
    pub fn remove(&self, tx: &mut Transaction<'_>, key: &[u8]) {
        tx.set_row(&self.prefix, key, None);
    }
}

impl Table<u32> {
    /// Changes a count, which stops at zero and has no row then.
    pub fn add(&self, tx: &mut Transaction<'_>, key: &[u8], change: i32) {
        let count = self.get(tx, key).unwrap_or(0).saturating_add_signed(change);
        self.put_or_remove(tx, key, &count);
    }
}

/// An index of deadlines. Its keys begin with the time, big-endian, so the earliest comes first.
impl<T: Serialize + DeserializeOwned> Table<(LogTime, T)> {
    /// At most `limit` rows whose time has come.
    #[must_use]
    pub fn due(&self, rows: &dyn View, now: LogTime, limit: usize) -> Vec<(LogTime, T)> {
        self.list(rows, &[], limit).into_iter().filter(|(at, _)| *at <= now).collect()
    }

    /// Whether the time of any row has come.
    #[must_use]
    pub fn has_due(&self, rows: &dyn View, now: LogTime) -> bool {
        !self.due(rows, now, 1).is_empty()
    }
}

/// The bytes of a row's value.
#[expect(clippy::expect_used, reason = "a replica that cannot write its state must stop")]
pub fn encode(value: &impl Serialize) -> Vec<u8> {
    postcard::to_vec(value).expect("rows are serialisable")
}

#[expect(clippy::panic, reason = "a replica whose rows are damaged must not go on")]
pub(crate) fn decode<V: DeserializeOwned>(row: &[u8]) -> V {
    match postcard::take_from_bytes(row) {
        Ok((value, [])) => value,
        Ok(_) | Err(_) => panic!("a row of {} is damaged", core::any::type_name::<V>()),
    }
}
