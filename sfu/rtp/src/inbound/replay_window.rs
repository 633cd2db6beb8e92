//! Replay window: a bitmap of recently received sequence numbers.

/// Window size. At 1000 packets a second it is eight seconds, so a retransmission is accepted as
/// long as it is useful.
pub(super) const WINDOW: u64 = 8_192;

const WORDS: usize = 128;

/// Status of a sequence number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum PacketStatus {
    /// Newer than all received.
    Ahead,
    /// Within the window, and not received.
    Missing,
    /// Already received.
    Duplicate,
    /// Older than the window.
    Old,
}

/// A bit for each of the latest [`WINDOW`] numbers.
#[derive(Debug)]
pub(super) struct ReplayWindow {
    /// One after the highest that came.
    next: u64,
    /// Below this all is too old.
    floor: u64,
    words: Box<[u64; WORDS]>,
}

impl ReplayWindow {
    /// A window in which nothing came, and `number` is expected; below `floor` nothing is taken.
    pub(super) fn starting_at(number: u64, floor: u64) -> Self {
        Self { next: number, floor, words: Box::new([0; WORDS]) }
    }

    /// One after the highest number that came.
    pub(super) const fn next(&self) -> u64 {
        self.next
    }

    /// Where the bit of a number lies.
    const fn place(number: u64) -> (usize, u64) {
        let [.., high, low] = (number >> 6).to_be_bytes();
        (u16::from_be_bytes([high, low]) as usize % WORDS, 1 << (number % 64))
    }

    pub(super) fn status(&self, number: u64) -> PacketStatus {
        let Some(age) = self.next.checked_sub(number).filter(|age| *age > 0) else {
            return PacketStatus::Ahead;
        };
        let (word, bit) = Self::place(number);
        if age > WINDOW || number < self.floor {
            PacketStatus::Old
        } else if self.words.get(word).is_some_and(|word| word & bit != 0) {
            PacketStatus::Duplicate
        } else {
            PacketStatus::Missing
        }
    }

    /// Expects `next`, if it lies ahead; what came before is still known.
    pub(super) fn advance(&mut self, next: u64) {
        for skipped in self.next.max(next.saturating_sub(WINDOW))..next {
            self.set(skipped, false);
        }
        self.next = self.next.max(next);
    }

    /// Remembers that a number came.
    pub(super) fn note(&mut self, number: u64) {
        self.advance(number + 1);
        self.set(number, true);
    }

    fn set(&mut self, number: u64, came: bool) {
        let (word, bit) = Self::place(number);
        if let Some(word) = self.words.get_mut(word) {
            *word = if came { *word | bit } else { *word & !bit };
        }
    }
}
