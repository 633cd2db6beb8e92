//! The sum over all rows, by which a store, a snapshot or a backup proves to be whole. Pure.
//!
//! It is the sum of the rows' hashes, so it does not depend on their order, and a change costs only
//! the hashes of its old and its new row. It is stored at the end of the row that has the applied
//! index. Earlier programs ignore it there, and drop it when they apply the next entry.

use proto::store::space;
use xxhash_rust::xxh3::{xxh3_64, xxh3_64_with_seed};

use super::{FORMAT_KEY, StoreError, segments::is_in_segments};

/// The row that says how far the log is applied.
pub(crate) const POSITION_KEY: &[u8] = &[space::CLUSTER, b'a'];
/// The end of a position that has totals. One without them ends in a varint, and so below `0x80`.
const MARK: [u8; 4] = *b"sum\xff";
const TOTALS_BYTES: usize = 4 * size_of::<u64>();

/// The hashes and the sizes of some rows, added up.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RowSum {
    hash: u64,
    /// Of keys and values.
    pub(crate) bytes: u64,
}

impl RowSum {
    fn of(key: &[u8], value: &[u8]) -> Self {
        let bytes = (key.len() + value.len()) as u64;
        Self { hash: xxh3_64_with_seed(value, xxh3_64(key)), bytes }
    }
}

/// The sums of all rows. There are two, because sled is checked before a node serves, and the far
/// larger segments while it does.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct RowTotals {
    pub(crate) sled: RowSum,
    pub(crate) segments: RowSum,
}

impl RowTotals {
    /// The sum that nodes compare.
    pub(crate) const fn hash(self) -> u64 {
        self.sled.hash.wrapping_add(self.segments.hash)
    }

    /// The size of all keys and values.
    pub(crate) const fn bytes(self) -> u64 {
        self.sled.bytes.saturating_add(self.segments.bytes)
    }

    pub(super) fn add(&mut self, key: &[u8], value: &[u8]) {
        self.combine(key, value, u64::wrapping_add);
    }

    pub(super) fn remove(&mut self, key: &[u8], value: &[u8]) {
        self.combine(key, value, u64::wrapping_sub);
    }

    fn combine(&mut self, key: &[u8], value: &[u8], operation: impl Fn(u64, u64) -> u64) {
        // The one holds the sum, and the other differs between a store and its export.
        if key == POSITION_KEY || key == FORMAT_KEY {
            return;
        }
        let sum = if is_in_segments(key) { &mut self.segments } else { &mut self.sled };
        let row = RowSum::of(key, value);
        *sum =
            RowSum { hash: operation(sum.hash, row.hash), bytes: operation(sum.bytes, row.bytes) };
    }

    /// The value of the position's row with these totals, in the place of any that it has.
    pub(super) fn attach_to(self, position: &[u8]) -> Vec<u8> {
        let Self { sled, segments } = self;
        let numbers = [sled.hash, sled.bytes, segments.hash, segments.bytes].map(u64::to_le_bytes);
        [Self::detach(position).0, numbers.as_flattened(), &MARK].concat()
    }

    /// Splits the value of the position's row into the position and its totals.
    pub(super) fn detach(value: &[u8]) -> (&[u8], Option<Self>) {
        let parts = value.strip_suffix(&MARK).and_then(<[u8]>::split_last_chunk::<TOTALS_BYTES>);
        let Some((position, totals)) = parts else { return (value, None) };
        let &[a, b, c, d] = totals.as_chunks().0 else { return (value, None) };

        let sum = |hash, bytes| RowSum {
            hash: u64::from_le_bytes(hash),
            bytes: u64::from_le_bytes(bytes),
        };
        (position, Some(Self { sled: sum(a, b), segments: sum(c, d) }))
    }
}

/// Adds up a whole set of rows, and compares the result with what their position says.
#[derive(Default)]
pub(crate) struct TotalsCheck {
    seen: RowTotals,
    stated: Option<RowTotals>,
}

impl TotalsCheck {
    pub(crate) fn row(&mut self, key: &[u8], value: &[u8]) {
        if key == POSITION_KEY {
            self.stated = RowTotals::detach(value).1;
        }
        self.seen.add(key, value);
    }

    /// The totals of the rows. Those of an earlier program state none, and pass.
    pub(crate) fn finish(self) -> Result<RowTotals, StoreError> {
        if self.stated.is_some_and(|stated| stated != self.seen) {
            return Err(StoreError::WrongSum);
        }
        Ok(self.seen)
    }
}

#[cfg(test)]
mod tests {
    use super::{POSITION_KEY, RowTotals, TotalsCheck};

    fn totals_of(rows: &[(&[u8], &[u8])]) -> RowTotals {
        let mut totals = RowTotals::default();
        rows.iter().for_each(|(key, value)| totals.add(key, value));
        totals
    }

    #[test]
    fn the_sum_ignores_order_and_history_but_not_which_key_has_which_value() {
        let rows = totals_of(&[(b"ra", b"1"), (b"rb", b"2")]);
        let mut changed = totals_of(&[(b"rb", b"2"), (b"ra", b"old")]);
        changed.remove(b"ra", b"old");
        changed.add(b"ra", b"1");
        assert_eq!(changed, rows);
        assert_ne!(totals_of(&[(b"ra", b"2"), (b"rb", b"1")]), rows);
        assert_ne!(totals_of(&[(b"r", b"a1"), (b"rb", b"2")]), rows);
    }

    #[test]
    fn the_sum_is_the_same_in_every_release() {
        let totals = totals_of(&[(b"ra", b"1"), (b"is1", &[7; 300])]);
        assert_eq!((totals.hash(), totals.bytes()), (8_810_414_340_179_866_185, 306));
    }

    #[test]
    fn a_missing_row_fails_the_check_unless_an_earlier_program_wrote_the_position() {
        let totals = totals_of(&[(b"ra", b"1"), (b"rb", b"2")]);
        let position = totals.attach_to(&RowTotals::default().attach_to(&[1, 2]));
        assert_eq!(RowTotals::detach(&position), (&[1, 2][..], Some(totals)));

        for (position, is_accepted) in [(position, false), (vec![1, 2], true)] {
            let mut check = TotalsCheck::default();
            check.row(POSITION_KEY, &position);
            check.row(b"ra", b"1");
            assert_eq!(check.finish().is_ok(), is_accepted);
        }
    }
}
