//! Sample-accurate audio timestamps and durations, despite rounding by the sender.

use crate::{
    aac,
    media::{AudioCodec, AudioConfig},
};

/// Opus always counts 48 000 samples a second (RFC 7845 section 4).
const OPUS_HZ: u32 = 48_000;

/// Samples a second of a track's time.
pub(super) const fn clock_hz(config: &AudioConfig) -> u32 {
    match config.codec {
        AudioCodec::Aac => config.rate_hz,
        AudioCodec::Opus => OPUS_HZ,
    }
}

/// Assigns contiguous timestamps to packets. Times that come rounded to milliseconds are
/// distinguished from packets that are missing, and a sender's clock that runs a little wrong is
/// followed by a few samples a packet.
#[derive(Clone, Copy, Debug)]
pub(super) struct AudioTiming {
    length: Length,
    /// Differences up to this many ticks are rounding.
    rounding: u64,
    next: Option<u64>,
}

#[derive(Clone, Copy, Debug)]
enum Length {
    /// Every packet has this many samples.
    Fixed(u64),
    /// The packet says it (RFC 6716 section 3.1).
    Opus,
}

impl AudioTiming {
    pub(super) fn new(config: &AudioConfig) -> Self {
        let length = match config.codec {
            AudioCodec::Aac => Length::Fixed(aac_samples(&config.record, config.rate_hz)),
            AudioCodec::Opus => Length::Opus,
        };
        Self { length, rounding: u64::from(clock_hz(config)) / 500, next: None }
    }

    /// What comes next does not go on from what was before.
    pub(super) const fn restart(&mut self) {
        self.next = None;
    }

    /// The tick at which the latest packet ends.
    pub(super) const fn next(&self) -> Option<u64> {
        self.next
    }

    /// Ticks a packet lasts.
    pub(super) fn length(&self, packet: &[u8]) -> u64 {
        match self.length {
            Length::Fixed(samples) => samples,
            Length::Opus => opus_samples(packet),
        }
    }

    /// When a packet that says `at` begins, and how long it lasts, in ticks.
    pub(super) fn place(&mut self, at: u64, packet: &[u8]) -> (u64, u64) {
        let length = self.length(packet);
        let next = self.next.unwrap_or(at);
        let (begins, lasts) = if at >= next + (length * 3 / 4).max(self.rounding) {
            // Packets are missing before it.
            (at, length)
        } else if at > next + self.rounding {
            (next, length + (length / 64).min(at - next))
        } else if next > at + self.rounding {
            (next, length - (length / 64).min(next - at))
        } else {
            (next, length)
        };
        self.next = Some(begins + lasts);
        (begins, lasts)
    }
}

/// Samples in a packet of AAC, in ticks of `rate_hz`.
fn aac_samples(record: &[u8], rate_hz: u32) -> u64 {
    let mut bits = Bits::new(record);
    let mut object = bits.object_type();
    let coded_hz = bits.sample_rate();
    bits.take(4);
    if object == 5 || object == 29 {
        // Spectral band replication: the doubled rate, then what is coded below it.
        bits.sample_rate();
        object = bits.object_type();
    }
    let is_short = object <= 4 && bits.take(1) == 1;
    let samples = if is_short { 960 } else { 1_024 };
    // The track may count the doubled rate.
    let doubled = coded_hz.is_some_and(|hz| hz.saturating_mul(2) == rate_hz);
    if doubled { samples * 2 } else { samples }
}

/// Samples in a packet of Opus at 48 000 Hz (RFC 6716 section 3.1); at most 120 ms.
pub(crate) fn opus_samples(packet: &[u8]) -> u64 {
    let Some(toc) = packet.first() else { return 960 };
    let config = toc >> 3;
    let frame = match (config, config % 4) {
        (16.., size) => 120 << size,
        (12..16, size) => 480 << (size % 2),
        (_, 3) => 2_880,
        (_, size) => 480 << size,
    };
    let frames = match toc & 3 {
        0 => 1,
        1 | 2 => 2,
        _ => packet.get(1).map_or(1, |count| u64::from(count & 0x3F)).max(1),
    };
    (frame * frames).min(5_760)
}

/// Reads the first 16 bytes of a record bit by bit; zeros follow.
struct Bits {
    rest: u128,
}

impl Bits {
    fn new(record: &[u8]) -> Self {
        let mut head = [0; 16];
        for (to, from) in head.iter_mut().zip(record) {
            *to = *from;
        }
        Self { rest: u128::from_be_bytes(head) }
    }

    /// The next `count` bits, 1..=32.
    fn take(&mut self, count: u32) -> u32 {
        let value = self.rest >> (128 - count);
        self.rest <<= count;
        u32::try_from(value).unwrap_or(u32::MAX)
    }

    fn object_type(&mut self) -> u32 {
        match self.take(5) {
            31 => 32 + self.take(6),
            object => object,
        }
    }

    fn sample_rate(&mut self) -> Option<u32> {
        match self.take(4) {
            15 => Some(self.take(24)),
            index => aac::RATES.get(usize::try_from(index).unwrap_or(usize::MAX)).copied(),
        }
    }
}

#[cfg(test)]
mod tests {
    use bytes::Bytes;

    use super::{AudioTiming, aac_samples, opus_samples};
    use crate::media::{AudioCodec, AudioConfig};

    #[test]
    fn a_record_says_how_many_samples_a_packet_has() {
        assert_eq!(aac_samples(&[0x11, 0x90], 48_000), 1_024, "AAC-LC, 48 kHz, stereo");
        assert_eq!(aac_samples(&[0x11, 0x94], 48_000), 960, "the same with short frames");
        assert_eq!(
            aac_samples(&[0x2B, 0x11, 0x88, 0x00], 48_000),
            2_048,
            "HE-AAC of 24 kHz, played at 48"
        );
    }

    #[test]
    fn a_packet_of_opus_says_how_long_it_is() {
        assert_eq!(opus_samples(&[0xFC, 0]), 960, "CELT, 20 ms, one frame");
        assert_eq!(opus_samples(&[0x18, 0]), 2_880, "SILK, 60 ms");
        assert_eq!(opus_samples(&[0x61, 0]), 960, "hybrid, two frames of 10 ms");
        assert_eq!(opus_samples(&[0xE3, 0x3F]), 5_760, "never more than 120 ms");
    }

    fn clock() -> AudioTiming {
        AudioTiming::new(&AudioConfig {
            codec: AudioCodec::Aac,
            record: Bytes::from_static(&[0x12, 0x10]),
            rate_hz: 44_100,
            channels: 2,
        })
    }

    #[test]
    fn times_rounded_to_milliseconds_make_no_gaps_in_ten_hours() {
        let mut clock = clock();
        for packet in 0..1_550_000_u64 {
            let ms = packet * 1_024 * 1_000 / 44_100;
            let placed = clock.place((ms * 44_100 + 500) / 1_000, &[]);
            assert_eq!(placed, (packet * 1_024, 1_024));
        }
    }

    #[test]
    fn a_missing_packet_leaves_its_place_free() {
        let mut clock = clock();
        assert_eq!(clock.place(0, &[]), (0, 1_024));
        assert_eq!(clock.place(2_048, &[]), (2_048, 1_024));
    }

    #[test]
    fn a_clock_that_runs_wrong_is_followed_without_a_jump() {
        let mut clock = clock();
        let mut ends = 0;
        for packet in 0..100_000_u64 {
            // 300 ppm fast, then slow.
            let drift =
                if packet < 50_000 { packet } else { 100_000 - packet } * 1_024 * 3 / 10_000;
            let at = packet * 1_024 + drift;
            let (begins, lasts) = clock.place(at, &[]);
            assert!(
                packet == 0 || begins == ends,
                "packet {packet} begins at {begins}, not {ends}"
            );
            assert!(begins.abs_diff(at) <= 110, "packet {packet} is {} off", begins.abs_diff(at));
            ends = begins + lasts;
        }
    }
}
