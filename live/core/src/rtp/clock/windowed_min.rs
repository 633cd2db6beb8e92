//! Windowed minimum over the last ten seconds.

/// How much of the past is forgotten at once, in microseconds.
const PART_US: i64 = 1_250_000;

/// The least of the values of the last ten seconds; the last known ones while nothing comes.
#[derive(Clone, Debug, Default)]
pub(super) struct WindowedMin {
    /// The least of each part of the time.
    parts: [Option<i64>; 8],
    /// Number of the newest part.
    newest: i64,
}

impl WindowedMin {
    /// Adds a value and returns the least.
    pub(super) fn add(&mut self, at: i64, value: i64) -> i64 {
        let part = (at / PART_US).max(self.newest);
        // What lies between was silent, and what lay there before is too old.
        for passed in (self.newest + 1..=part).rev().take(self.parts.len()) {
            *self.part(passed) = None;
        }
        self.newest = part;
        let least = self.part(part);
        *least = Some(least.map_or(value, |least| least.min(value)));
        self.get().unwrap_or(value)
    }

    pub(super) fn get(&self) -> Option<i64> {
        self.parts.iter().flatten().min().copied()
    }

    /// Whether something came in every part of the ten seconds.
    pub(super) fn is_whole(&self) -> bool {
        self.parts.iter().all(Option::is_some)
    }

    #[expect(
        clippy::indexing_slicing,
        clippy::cast_possible_truncation,
        reason = "a remainder by 8 is below 8"
    )]
    const fn part(&mut self, number: i64) -> &mut Option<i64> {
        &mut self.parts[number.rem_euclid(8).unsigned_abs() as usize]
    }
}
