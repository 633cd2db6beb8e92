//! The bit rate, frame rate and key frame interval of what a publisher sends.
//!
//! Rates go by the time of arrival, and not by timestamps, so they show an uplink that is too slow.

use std::time::Duration;

use proto::{media::MediaKind, time::Instant};
use serde::{Deserialize, Serialize};

use crate::media::{Frame, Time};

/// Rates are of so many whole seconds: enough for several key frames.
pub(crate) const WINDOW_SECONDS: usize = 10;

/// What has arrived lately. Nodes exchange it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct Rates {
    /// Bits a second, without those of the protocol.
    pub video_bps: u64,
    /// The same for audio.
    pub audio_bps: u64,
    /// Video frames a second.
    pub frame_rate: f64,
    /// Between the latest two key frames, or since the latest if that is longer.
    pub key_frame_interval: Option<Duration>,
    /// Since the latest frame of any kind.
    pub silent_for: Duration,
}

/// Measures the frames of one publisher.
#[derive(Debug, Default)]
pub struct RateMeter {
    /// When the first frame and the latest arrived.
    arrivals: Option<(Instant, Instant)>,
    /// A ring of the window and the second that has begun.
    seconds: [Second; WINDOW_SECONDS + 1],
    key_frame_at: Option<Time>,
    key_frame_interval_us: u64,
}

#[derive(Clone, Copy, Debug, Default)]
struct Second {
    /// Counted from the first frame.
    number: u64,
    video_bytes: u64,
    audio_bytes: u64,
    video_frames: u64,
}

impl RateMeter {
    /// Counts a frame that has arrived.
    pub fn record(&mut self, now: Instant, frame: &Frame) {
        let began_at = self.arrivals.map_or(now, |(first, _)| first);
        self.arrivals = Some((began_at, now));

        let number = now.since(began_at).as_secs();
        let place = usize::try_from(number).unwrap_or(0) % self.seconds.len();
        let Some(second) = self.seconds.get_mut(place) else { return };
        if second.number != number {
            *second = Second { number, ..Second::default() };
        }

        if frame.kind == MediaKind::Audio {
            second.audio_bytes += frame.data.len() as u64;
            return;
        }
        second.video_bytes += frame.data.len() as u64;
        second.video_frames += 1;

        let since_key_frame_us = self.key_frame_at.map_or(0, |at| frame.dts.since(at));
        if frame.keyframe || since_key_frame_us > self.key_frame_interval_us {
            self.key_frame_interval_us = since_key_frame_us;
        }
        if frame.keyframe {
            self.key_frame_at = Some(frame.dts);
        }
    }

    /// The rates of the last ten seconds, or of the whole seconds that there have been.
    #[must_use]
    pub fn rates(&self, now: Instant) -> Rates {
        let Some((began_at, heard_at)) = self.arrivals else { return Rates::default() };
        let current = now.since(began_at).as_secs();
        let window = current.saturating_sub(WINDOW_SECONDS as u64)..current;
        let length_s = window.end - window.start;
        let sum = |count: fn(&Second) -> u64| -> u64 {
            self.seconds.iter().filter(|second| window.contains(&second.number)).map(count).sum()
        };

        let interval_us = Some(self.key_frame_interval_us).filter(|interval| *interval > 0);
        Rates {
            video_bps: sum(|second| second.video_bytes) * 8 / length_s.max(1),
            audio_bps: sum(|second| second.audio_bytes) * 8 / length_s.max(1),
            frame_rate: ratio(sum(|second| second.video_frames), length_s),
            key_frame_interval: interval_us.map(Duration::from_micros),
            silent_for: now.since(heard_at),
        }
    }
}

/// One count divided by another; 0 if that is 0.
pub(crate) fn ratio(part: u64, whole: u64) -> f64 {
    let float = |count| f64::from(u32::try_from(count).unwrap_or(u32::MAX));
    if whole == 0 { 0.0 } else { float(part) / float(whole) }
}

#[cfg(test)]
mod tests {
    use std::ops::Range;

    use super::*;

    const fn at_ms(ms: u64) -> Instant {
        Instant(ms * 1_000)
    }

    /// 25 frames a second of 1000 bytes, each with 100 bytes of audio.
    fn send(meter: &mut RateMeter, time_ms: Range<u64>, key_frame_ms: u64) {
        for ms in time_ms.step_by(40) {
            let at = Time::from_ms(ms);
            for (kind, bytes) in [(MediaKind::Video, 1_000), (MediaKind::Audio, 100)] {
                let keyframe = kind == MediaKind::Audio || ms.is_multiple_of(key_frame_ms);
                let frame = Frame { kind, dts: at, pts: at, keyframe, data: vec![0; bytes].into() };
                meter.record(at_ms(ms), &frame);
            }
        }
    }

    #[test]
    fn rates_are_right_from_the_first_second_on_and_fall_when_nothing_arrives() {
        let mut meter = RateMeter::default();
        send(&mut meter, 0..1_500, 2_000);
        let early = meter.rates(at_ms(1_500));
        assert_eq!((early.video_bps, early.audio_bps, early.frame_rate), (200_000, 20_000, 25.0));

        send(&mut meter, 1_520..30_000, 2_000);
        assert_eq!(meter.rates(at_ms(30_000)).video_bps, 200_000);
        let stalled = meter.rates(at_ms(35_000));
        assert_eq!((stalled.frame_rate, stalled.silent_for.as_secs()), (12.5, 5));
        assert_eq!(meter.rates(at_ms(41_000)).video_bps, 0);
    }

    #[test]
    fn the_key_frame_interval_grows_while_no_key_frame_comes() {
        let mut meter = RateMeter::default();
        let interval_s =
            |meter: &RateMeter| meter.rates(at_ms(0)).key_frame_interval.unwrap().as_secs();
        send(&mut meter, 0..5_000, 2_000);
        assert_eq!(interval_s(&meter), 2);
        send(&mut meter, 5_000..13_040, 60_000);
        assert_eq!(interval_s(&meter), 9);
        send(&mut meter, 13_040..16_000, 1_000);
        assert_eq!(interval_s(&meter), 1);
    }
}
