//! The outages that a recording leaves out, by which its media time maps to the time of day.
//!
//! The `moof` behind an outage states its length, and the `mfra` repeats all of them. Both do so in
//! a `free` box (ISO/IEC 14496-12 8.1.2), which other readers skip.

use super::write_box;

/// What the body of such a box begins with. Numbers of 64 bits follow.
const TAG: &[u8; 4] = b"gaps";
/// The bytes of such a box before its numbers.
const HEAD_BYTES: usize = 12;
/// Most gaps of a file: one a second for a day.
const GAPS_MAX: usize = 86_400;

/// The length of the box in a `moof`.
pub(super) const FRAGMENT_BOX_BYTES: usize = HEAD_BYTES + 8;
/// The greatest length of the box in an `mfra`.
pub(super) const INDEX_BOX_BYTES_MAX: usize = HEAD_BYTES + 16 * GAPS_MAX;

/// The gaps of one file.
#[derive(Clone, Debug)]
pub(crate) struct Gaps {
    /// The offset of each fragment behind a gap, and the milliseconds of all gaps up to there.
    totals: Vec<[u64; 2]>,
}

impl Gaps {
    pub(crate) const NONE: Self = Self { totals: Vec::new() };

    /// Reads what [`Self::write`] has written. Any other bytes mean that there are none.
    pub(super) fn read(bytes: &[u8]) -> Self {
        let numbers: Vec<u64> = read_numbers(bytes).collect();
        Self { totals: numbers.as_chunks::<2>().0.to_vec() }
    }

    /// Notes what is left out before the file's next fragment, which begins at the byte `at`.
    pub(crate) fn push(&mut self, at: u64, gap_ms: u64) {
        if gap_ms > 0 && self.totals.len() < GAPS_MAX {
            let total_ms = self.total_ms().saturating_add(gap_ms);
            self.totals.push([at, total_ms]);
        }
    }

    /// All that is left out before the fragment at the byte `at`.
    pub(crate) fn before_ms(&self, at: u64) -> u64 {
        let earlier = self.totals.partition_point(|[offset, _]| *offset <= at);
        let latest = earlier.checked_sub(1).and_then(|place| self.totals.get(place));
        latest.map_or(0, |[_, total_ms]| *total_ms)
    }

    pub(crate) fn total_ms(&self) -> u64 {
        self.before_ms(u64::MAX)
    }

    pub(super) fn write(&self, out: &mut Vec<u8>) {
        if !self.totals.is_empty() {
            write_numbers(out, self.totals.as_flattened());
        }
    }
}

/// Appends a box about gaps.
pub(super) fn write_numbers(out: &mut Vec<u8>, numbers: &[u64]) {
    write_box(out, *b"free", |out| {
        out.extend_from_slice(TAG);
        out.extend(numbers.iter().flat_map(|number| number.to_be_bytes()));
    });
}

/// The numbers in a whole box, if it is one about gaps.
pub(super) fn read_numbers(bytes: &[u8]) -> impl Iterator<Item = u64> {
    let body = bytes.get(4..).and_then(|named| named.strip_prefix(b"free")?.strip_prefix(TAG));
    body.unwrap_or_default().as_chunks::<8>().0.iter().copied().map(u64::from_be_bytes)
}
