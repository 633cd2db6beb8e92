//! Blocks of a segment: sorted rows whose keys leave out what they share with the key before.
//!
//! A row is `shared | suffix length | value length + 1 | suffix | value`. The three numbers are
//! LEB128, and a third number of 0 is a removal. A CRC-32 of all rows ends the block.

use std::ops::Range;

use crate::store::{StoreError, rows::Change};

/// The size of the checksum that [`add_checksum`] appends.
pub(super) const CHECKSUM_BYTES: usize = 4;

/// A block that is being filled.
#[derive(Default)]
pub(super) struct BlockBuilder {
    bytes: Vec<u8>,
    last_key: Vec<u8>,
}

impl BlockBuilder {
    /// Adds a row whose key is above the last one.
    pub(super) fn push(&mut self, (key, value): Change<'_>) {
        let pairs = self.last_key.iter().zip(key);
        let shared = if self.is_empty() { 0 } else { pairs.take_while(|(a, b)| a == b).count() };
        let suffix = key.split_at(shared).1;

        put_number(&mut self.bytes, shared);
        put_number(&mut self.bytes, suffix.len());
        put_number(&mut self.bytes, value.map_or(0, |value| value.len() + 1));
        self.bytes.extend_from_slice(suffix);
        self.bytes.extend_from_slice(value.unwrap_or_default());

        self.last_key.truncate(shared);
        self.last_key.extend_from_slice(suffix);
    }

    /// Returns the block's bytes, and begins the next block.
    pub(super) fn finish(&mut self) -> Vec<u8> {
        let next = Vec::with_capacity(self.bytes.len());
        let mut bytes = std::mem::replace(&mut self.bytes, next);
        add_checksum(&mut bytes);
        bytes
    }

    /// The key that was added last, to this block or to an earlier one.
    pub(super) fn last_key(&self) -> &[u8] {
        &self.last_key
    }

    pub(super) const fn bytes(&self) -> usize {
        self.bytes.len()
    }

    pub(super) const fn is_empty(&self) -> bool {
        self.bytes.is_empty()
    }
}

/// A block that was read and checked.
#[derive(Default)]
pub(super) struct Block {
    bytes: Vec<u8>,
    /// The whole keys, one after the other.
    keys: Vec<u8>,
    rows: Vec<RowPlace>,
}

/// Where a row's key is in [`Block::keys`], and its value in [`Block::bytes`].
struct RowPlace {
    key: Range<usize>,
    value: Option<Range<usize>>,
}

impl Block {
    pub(super) fn decode(bytes: Vec<u8>) -> Result<Self, StoreError> {
        let end = checked(&bytes)?.len();
        let keys = Vec::with_capacity(end);
        let mut block = Self { bytes, keys, rows: Vec::with_capacity(64) };

        let mut at = 0;
        while at < end {
            at = block.decode_row(at, end).ok_or(StoreError::Segment("a row is truncated"))?;
        }
        Ok(block)
    }

    /// Notes the row that begins at `at`, and returns where the next one does.
    fn decode_row(&mut self, at: usize, end: usize) -> Option<usize> {
        let mut rest = self.bytes.get(at..end)?;
        let EncodedRow { shared, suffix, value } = EncodedRow::take(&mut rest)?;
        let next = end - rest.len();

        let before = self.rows.last().map_or(0..0, |row| row.key.clone());
        if shared > before.len() {
            return None;
        }

        let key_start = self.keys.len();
        self.keys.extend_from_within(before.start..before.start + shared);
        self.keys.extend_from_slice(suffix);
        let value = value.map(|value| next - value.len()..next);
        self.rows.push(RowPlace { key: key_start..self.keys.len(), value });
        Some(next)
    }

    pub(super) fn row(&self, number: usize) -> Option<Change<'_>> {
        let place = self.rows.get(number)?;
        let value = place.value.clone().and_then(|value| self.bytes.get(value));
        Some((self.keys.get(place.key.clone())?, value))
    }

    /// The number of the first row at or above `key`.
    pub(super) fn seek(&self, key: &[u8]) -> Option<usize> {
        let number = self.rows.partition_point(|row| self.keys.get(row.key.clone()) < Some(key));
        (number < self.len()).then_some(number)
    }

    pub(super) const fn len(&self) -> usize {
        self.rows.len()
    }
}

/// A row as a block has it.
struct EncodedRow<'a> {
    /// How many bytes its key shares with the key before.
    shared: usize,
    suffix: &'a [u8],
    value: Option<&'a [u8]>,
}

impl<'a> EncodedRow<'a> {
    fn take(rest: &mut &'a [u8]) -> Option<Self> {
        let shared = take_number(rest)?;
        let suffix_bytes = take_number(rest)?;
        let value_bytes = take_number(rest)?.checked_sub(1);

        let suffix = rest.split_off(..suffix_bytes)?;
        let value = rest.split_off(..value_bytes.unwrap_or(0))?;
        Some(Self { shared, suffix, value: value_bytes.map(|_| value) })
    }
}

/// The row that [`find`] has found.
pub(super) struct Found<'a> {
    /// It has the very key, and not a later one.
    pub(super) is_exact: bool,
    /// `None` for a removal.
    pub(super) value: Option<&'a [u8]>,
}

/// The first row at or above `key` in the bytes of a block. For one lookup this is cheaper than
/// [`Block::decode`], because it puts no key together and stops at the row.
pub(super) fn find<'a>(block: &'a [u8], key: &[u8]) -> Result<Option<Found<'a>>, StoreError> {
    let mut rest = checked(block)?;
    // How many bytes the row before, which is below `key`, shares with it.
    let mut matched = 0;

    while !rest.is_empty() {
        let row = EncodedRow::take(&mut rest).ok_or(StoreError::Segment("a row is truncated"))?;
        // It has the same byte that puts the row before below `key`.
        if row.shared > matched {
            continue;
        }

        let wanted = key.split_at(row.shared).1;
        if row.suffix >= wanted {
            return Ok(Some(Found { is_exact: row.suffix == wanted, value: row.value }));
        }
        matched = row.shared + row.suffix.iter().zip(wanted).take_while(|(a, b)| a == b).count();
    }
    Ok(None)
}

pub(super) fn add_checksum(bytes: &mut Vec<u8>) {
    let checksum = crc32fast::hash(bytes);
    bytes.extend_from_slice(&checksum.to_le_bytes());
}

/// The bytes before the checksum, if it is right.
pub(super) fn checked(bytes: &[u8]) -> Result<&[u8], StoreError> {
    match bytes.split_last_chunk::<CHECKSUM_BYTES>() {
        Some((content, checksum)) if crc32fast::hash(content).to_le_bytes() == *checksum => {
            Ok(content)
        }
        _ => Err(StoreError::Segment("a checksum is wrong")),
    }
}

fn put_number(bytes: &mut Vec<u8>, mut number: usize) {
    loop {
        let [low, ..] = (number & 0x7f).to_le_bytes();
        number >>= 7;
        if number == 0 {
            return bytes.push(low);
        }
        bytes.push(low | 0x80);
    }
}

fn take_number(rest: &mut &[u8]) -> Option<usize> {
    let mut number = 0;
    for shift in (0..usize::BITS).step_by(7) {
        let byte = *rest.split_off_first()?;
        number |= usize::from(byte & 0x7f) << shift;
        if byte < 0x80 {
            return Some(number);
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::{Block, BlockBuilder, find};

    proptest! {
        /// So few letters make keys that share much, and that are the beginning of others.
        #[test]
        fn a_lookup_finds_the_row_that_the_decoded_block_has(
            rows in prop::collection::btree_map("[ab]{1,6}", prop::option::of("[xy]{0,3}"), 0..40),
            key in "[abc]{0,7}",
        ) {
            let mut builder = BlockBuilder::default();
            for (key, value) in &rows {
                builder.push((key.as_bytes(), value.as_deref().map(str::as_bytes)));
            }
            let bytes = builder.finish();
            let block = Block::decode(bytes.clone()).unwrap();

            let expected = block.seek(key.as_bytes()).and_then(|row| block.row(row));
            let expected = expected.map(|(found, value)| (found == key.as_bytes(), value));
            let found = find(&bytes, key.as_bytes()).unwrap();
            prop_assert_eq!(found.map(|row| (row.is_exact, row.value)), expected);
        }
    }
}
