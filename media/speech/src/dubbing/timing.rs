//! When a sentence begins, and how fast it is said. Pure.
//!
//! A sentence begins at its cue, and has the time until the next one's. If that is too short, it
//! takes these means, each only as far as the earlier ones do not suffice:
//!
//! 1. It begins up to [`EARLY_MS_MAX`] early, if the voice is free.
//! 2. It is said up to [`BRISK`] times as fast.
//! 3. It delays the next sentence by up to [`DELAY_MS_MAX`].
//! 4. It is said up to [`FASTEST`] times as fast.
//! 5. It makes the next sentence late. Sentences never overlap, and no word is dropped.

/// A sentence that begins later than this after its cue counts as late.
pub(crate) const LATE_MS: u32 = 300;
const EARLY_MS_MAX: u32 = 200;
const DELAY_MS_MAX: u32 = 200;
/// The least silence between two sentences.
const BREATH_MS: u32 = 100;
/// A speed that still sounds unhurried.
const BRISK: f64 = 1.25;
/// A speed that is still understood.
const FASTEST: f64 = 1.5;

/// What follows a sentence.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Next {
    /// Another, whose cue begins at this millisecond.
    Sentence(u32),
    /// The end of the video, at this millisecond.
    End(u32),
}

/// How a sentence is said.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Placement {
    pub(crate) start_ms: u32,
    /// From 1 to [`FASTEST`].
    pub(crate) speed: f64,
}

/// Places a sentence that lasts `length_ms` at the voice's own pace. The one before it ends at
/// `spoken_ms`, which is 0 for the first.
pub(crate) fn place(cue_ms: u32, length_ms: u32, spoken_ms: u32, next: Next) -> Placement {
    let (next_ms, delay_ms) = match next {
        Next::Sentence(start_ms) => (start_ms, DELAY_MS_MAX),
        Next::End(end_ms) => (end_ms, 0),
    };
    let due_ms = next_ms.saturating_sub(BREATH_MS);
    let free_ms = if spoken_ms == 0 { 0 } else { spoken_ms.saturating_add(BREATH_MS) };

    let excess_ms = cue_ms.saturating_add(length_ms).saturating_sub(due_ms);
    let start_ms = cue_ms.saturating_sub(excess_ms.min(EARLY_MS_MAX)).max(free_ms);

    let speed_until =
        |end_ms: u32| f64::from(length_ms) / f64::from(end_ms.saturating_sub(start_ms).max(1));
    let brisk = speed_until(due_ms).clamp(1.0, BRISK);
    let hurried = speed_until(due_ms.saturating_add(delay_ms)).min(FASTEST);
    Placement { start_ms, speed: brisk.max(hurried) }
}

#[cfg(test)]
mod tests {
    use super::{Next, place};

    #[test]
    fn a_sentence_takes_the_mildest_means_that_fit_it_before_the_next() {
        let placed = |length_ms| {
            let placement = place(1_000, length_ms, 0, Next::Sentence(4_900));
            format!("{} x{:.2}", placement.start_ms, placement.speed)
        };

        assert_eq!(
            [2_000, 3_900, 4_400, 5_200, 5_880, 9_000].map(placed),
            ["1000 x1.00", "900 x1.00", "800 x1.10", "800 x1.25", "800 x1.40", "800 x1.50"]
        );
    }

    #[test]
    fn a_sentence_waits_for_the_one_before_and_hurries_to_catch_up() {
        let placement = place(1_000, 2_400, 1_900, Next::Sentence(4_100));
        assert_eq!(format!("{} x{:.2}", placement.start_ms, placement.speed), "2000 x1.20");
    }

    #[test]
    fn the_end_of_the_video_allows_no_delay() {
        assert_eq!(format!("{:.2}", place(0, 2_800, 0, Next::End(2_100)).speed), "1.40");
    }
}
