//! Audio playout model of a stock browser: one packet per 20 ms, after libwebrtc's NetEq.
//!
//! Missing audio is concealed. An empty buffer stalls playout and adds delay; audio is
//! time-stretched when it is later than necessary or ahead of the video.

use core::time::Duration;
use std::collections::{BTreeSet, VecDeque};

use proto::time::Instant;

use super::{BEGINNING, playout::AUDIO_US};

/// Packets whose delays set the target delay, and the percentage that should be in time.
const WAYS: usize = 100;
const IN_TIME: usize = 95;
/// One step of so many may be left out or repeated.
const STRETCHED: u32 = 8;
/// Differences that nothing is done about.
const CLOSE: Duration = Duration::from_millis(20);

/// An audio jitter buffer.
#[derive(Debug, Default)]
pub struct AudioPlayout {
    waiting: BTreeSet<u32>,
    ways: VecDeque<Duration>,
    /// The next packet to be played; `None`: nothing came yet.
    next: Option<u32>,
    step_at: Instant,
    steps: u32,
    /// Steps in a row that were concealed.
    gap: u32,
    /// Steps that count, and those of them that were concealed.
    counted: (u64, u64),
}

impl AudioPlayout {
    /// Takes a packet.
    pub fn on_piece(&mut self, now: Instant, number: u32) {
        if self.waiting.contains(&number) {
            return;
        }
        self.ways.push_back(way(now, number));
        if self.ways.len() > WAYS {
            self.ways.pop_front();
        }
        if self.next.is_some_and(|next| number < next) {
            return;
        }
        self.waiting.insert(number);
        if self.next.is_none() {
            self.next = Some(number);
            self.step_at = now + CLOSE;
        }
    }

    /// How long after its capture audio should be played.
    fn wanted(&self, video_delay: Duration) -> Duration {
        let mut ways: Vec<Duration> = self.ways.iter().copied().collect();
        ways.sort_unstable();
        let way = ways.get(ways.len() * IN_TIME / 100).copied().unwrap_or_default();
        way.max(video_delay)
    }

    /// Plays what is due, given the video's capture-to-render delay.
    pub fn tick(&mut self, now: Instant, video_delay: Duration) {
        let Some(next) = self.next.filter(|_| now >= self.step_at) else { return };
        self.step_at = self.step_at + Duration::from_micros(AUDIO_US);
        self.steps += 1;
        let (late, wanted) = (way(now, next), self.wanted(video_delay));
        let may_stretch = self.steps.is_multiple_of(STRETCHED) && self.gap == 0;
        if may_stretch && late + CLOSE < wanted {
            return self.count(now, false);
        }
        // What follows a gap is played once the gap has lasted as long as what is missing.
        let first = self.waiting.first().copied();
        let Some(first) = first.filter(|first| first.saturating_sub(next) <= self.gap) else {
            self.gap += 1;
            return self.count(now, true);
        };
        let is_late = may_stretch && late > wanted + CLOSE * 2;
        let end = first + 1 + u32::from(is_late && self.waiting.contains(&(first + 1)));
        self.waiting = self.waiting.split_off(&end);
        (self.next, self.gap) = (Some(end), 0);
        self.count(now, false);
    }

    fn count(&mut self, now: Instant, is_concealed: bool) {
        if now >= Instant(0) + BEGINNING {
            self.counted.0 += 1;
            self.counted.1 += u64::from(is_concealed);
        }
    }

    /// The thousandths of the time in which nothing was there to be played.
    #[must_use]
    pub fn concealed(&self) -> u64 {
        let (steps, concealed) = self.counted;
        (concealed * 1000).checked_div(steps).unwrap_or(1000)
    }
}

/// The time since a packet was recorded.
fn way(now: Instant, number: u32) -> Duration {
    now.since(Instant(u64::from(number) * AUDIO_US))
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Plays twenty seconds of packets that take so many milliseconds; `None`: lost.
    fn play(took: impl Fn(u32) -> Option<u64>) -> u64 {
        let mut audio = AudioPlayout::default();
        let mut coming: Vec<(Instant, u32)> = (0..1_000)
            .filter_map(|number| {
                let recorded = Instant(u64::from(number) * AUDIO_US);
                Some((recorded + Duration::from_millis(took(number)?), number))
            })
            .collect();
        coming.sort_unstable();
        let mut coming = coming.into_iter().peekable();
        for ms in 0..20_000 {
            let now = Instant(ms * 1_000);
            while let Some((_, number)) = coming.next_if(|(at, _)| *at <= now) {
                audio.on_piece(now, number);
            }
            audio.tick(now, Duration::ZERO);
        }
        audio.concealed()
    }

    #[test]
    fn what_is_lost_is_concealed_and_what_is_late_is_waited_for() {
        assert_eq!(play(|_| Some(50)), 0);
        let lost = play(|number| (!number.is_multiple_of(10)).then_some(50));
        assert!((95..=105).contains(&lost), "{lost}");
        // It learns to wait for what comes late again and again.
        let late = play(|number| Some(if number.is_multiple_of(5) { 250 } else { 50 }));
        assert!(late < 10, "{late}");
    }
}
