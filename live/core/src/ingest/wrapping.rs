//! Timestamp unwrapping.

/// Unwraps `BITS`-bit timestamps: each result is the one nearest to the previous, and never
/// negative.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct TimestampUnwrapper<const BITS: u32> {
    latest: Option<u64>,
}

impl<const BITS: u32> TimestampUnwrapper<BITS> {
    const RANGE: u64 = 1 << BITS;

    /// The next number.
    pub(crate) fn extend(&mut self, number: u64) -> u64 {
        let next = self.latest.map_or(number, |latest| {
            let ahead = number.wrapping_sub(latest) % Self::RANGE;
            let next = latest.saturating_add(ahead);
            let is_back = ahead > Self::RANGE / 2;
            next.checked_sub(Self::RANGE).filter(|_| is_back).unwrap_or(next)
        });
        self.latest = Some(next);
        next
    }
}
