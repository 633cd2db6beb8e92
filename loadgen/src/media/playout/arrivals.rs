//! Packet arrival tracking by sequence number; duplicates count once.

use crate::media::stats::DeliveryCount;

/// A packet that is so many behind the newest is no longer waited for.
const WINDOW: u64 = 2_048;
const BITS: u64 = 64;

/// The packets of one source.
#[derive(Debug)]
pub(crate) struct Arrivals {
    first: u64,
    newest: Option<u64>,
    came: Vec<u64>,
}

impl Default for Arrivals {
    fn default() -> Self {
        let words = usize::try_from(WINDOW / BITS).unwrap_or(0);
        Self { first: 0, newest: None, came: vec![0; words] }
    }
}

impl Arrivals {
    /// Takes a packet by its extended number; how many more are due by it, and whether it was
    /// missing.
    pub(crate) fn on_packet(&mut self, seq: u64) -> DeliveryCount {
        let Some(newest) = self.newest else {
            (self.first, self.newest) = (seq, Some(seq));
            self.mark(seq, true);
            return DeliveryCount { due: 1, there: 1 };
        };
        if seq < self.first || seq + WINDOW <= newest {
            return DeliveryCount::default();
        }
        if seq <= newest {
            return DeliveryCount { due: 0, there: u64::from(self.mark(seq, true)) };
        }
        let from = (newest + 1).max(seq.saturating_sub(WINDOW - 1));
        (from..seq).for_each(|skipped| _ = self.mark(skipped, false));
        self.mark(seq, true);
        self.newest = Some(seq);
        DeliveryCount { due: seq - newest, there: 1 }
    }

    /// Notes whether a packet is there; `true` if that changed.
    fn mark(&mut self, seq: u64, is_there: bool) -> bool {
        let word = usize::try_from(seq % WINDOW / BITS).unwrap_or(0);
        let Some(word) = self.came.get_mut(word) else { return false };
        let bit = 1 << (seq % BITS);
        let was_there = *word & bit != 0;
        *word = if is_there { *word | bit } else { *word & !bit };
        was_there != is_there
    }
}
