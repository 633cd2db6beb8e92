//! Which parts of a conversation's history are stored.

/// Sequence numbers from `low` to `high`, both included.
#[derive(Clone, Copy, PartialEq, Eq, prost::Message)]
pub struct SeqRange {
    /// The first.
    #[prost(uint64, tag = "1")]
    pub low: u64,
    /// The last.
    #[prost(uint64, tag = "2")]
    pub high: u64,
}

/// Ranges that are ascending, and neither overlap nor touch.
#[derive(Clone, PartialEq, Eq, prost::Message)]
pub struct SeqRanges {
    #[prost(message, repeated, tag = "1")]
    ranges: Vec<SeqRange>,
}

impl SeqRanges {
    /// The ranges, the oldest first.
    #[must_use]
    pub fn as_slice(&self) -> &[SeqRange] {
        &self.ranges
    }

    /// Whether `seq` is in a range.
    #[must_use]
    pub fn contains(&self, seq: u64) -> bool {
        self.range_of(seq).is_some()
    }

    /// The range that `seq` is in.
    #[must_use]
    pub fn range_of(&self, seq: u64) -> Option<SeqRange> {
        self.ranges.iter().copied().find(|range| (range.low..=range.high).contains(&seq))
    }

    /// Adds `low..=high`, which may be empty.
    pub fn insert(&mut self, low: u64, high: u64) {
        if low > high {
            return;
        }

        let mut merged = SeqRange { low, high };
        self.ranges.retain(|range| {
            let is_apart = range.high.saturating_add(1) < low || high.saturating_add(1) < range.low;
            if !is_apart {
                merged.low = merged.low.min(range.low);
                merged.high = merged.high.max(range.high);
            }
            is_apart
        });

        let place = self.ranges.partition_point(|range| range.low < merged.low);
        self.ranges.insert(place, merged);
    }

    /// Removes everything below `first`.
    pub fn remove_before(&mut self, first: u64) {
        self.ranges.retain(|range| range.high >= first);
        if let Some(oldest) = self.ranges.first_mut() {
            oldest.low = oldest.low.max(first);
        }
    }

    /// The newest part of `low..=high` that is in no range.
    #[must_use]
    pub fn newest_gap(&self, low: u64, high: u64) -> Option<SeqRange> {
        let mut gap = SeqRange { low, high };
        for range in self.ranges.iter().rev().filter(|range| range.low <= high) {
            if range.high < gap.high {
                gap.low = low.max(range.high + 1);
                break;
            }
            gap.high = range.low.saturating_sub(1);
        }

        (gap.low.max(1) <= gap.high).then_some(gap)
    }
}
