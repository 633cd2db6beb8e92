//! A track, divided into segments.

use std::ops::Range;

use crate::Track;

/// A segment ends here even without a key frame, because it is made in memory.
const SEGMENT_BYTES_MAX: u64 = 48 << 20;
const SEGMENT_SAMPLES_MAX: usize = 1 << 14;
/// A key frame this much before a boundary counts as on it: timescales round differently.
const EARLY_MS: u64 = 2;
/// What a sample adds to the `moof` box at most, with the usual encryption data.
const SAMPLE_OVERHEAD_BYTES: u64 = 32;

/// A track and its segments.
#[derive(Clone, Debug)]
pub struct Stream {
    pub track: Track,
    pub(crate) segments: Vec<Segment>,
    target_ms: u64,
}

/// A run of samples.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Segment {
    /// When it begins, in the track's ticks.
    pub start: u64,
    /// In the track's ticks.
    pub duration: u64,
    /// About its size.
    pub bytes: u64,
    pub(crate) samples: Range<usize>,
}

impl Stream {
    /// Cuts at the first key frame from each multiple of `target_ms` on. So files with the same key
    /// frames get the same segments, without knowing of each other.
    #[must_use]
    pub fn cut(track: Track, target_ms: u32) -> Self {
        let target_ms = u64::from(target_ms.max(1));
        let ticks = |ms: u64| {
            let ticks = u128::from(ms) * u128::from(track.timescale) / 1_000;
            i64::try_from(ticks).unwrap_or(i64::MAX)
        };
        let next_boundary = |shown: i64| {
            let ms = track.ms(shown.max(0).unsigned_abs()) + EARLY_MS;
            let boundary = ((ms / target_ms + 1) * target_ms).max(ms + target_ms / 2);
            ticks(boundary.saturating_sub(EARLY_MS))
        };
        let segment = |samples: Range<usize>, bytes| {
            let start = track.time_of(samples.start);
            Segment { start, duration: track.time_of(samples.end) - start, bytes, samples }
        };
        // A remainder of a few frames joins the last segment.
        let last_cut = track.end - ticks(target_ms / 8);
        let (mut segments, mut first, mut bytes, mut boundary) = (Vec::new(), 0, 0, 0);
        for (position, sample) in track.samples.iter().enumerate() {
            let size = u64::from(sample.bytes) + SAMPLE_OVERHEAD_BYTES;
            let is_due = sample.is_key && sample.shown() >= boundary && sample.time <= last_cut;
            let is_full =
                bytes + size > SEGMENT_BYTES_MAX || position - first >= SEGMENT_SAMPLES_MAX;
            if position > first && (is_due || is_full) {
                segments.push(segment(first..position, bytes));
                (first, bytes) = (position, 0);
            }
            if position == first {
                boundary = next_boundary(sample.shown());
            }
            bytes += size;
        }
        let last = segment(first..track.samples.len(), bytes);
        segments.push(Segment { duration: last.duration + track.overhang, ..last });
        Self { track, segments, target_ms }
    }

    /// Its segments with their numbers, which begin at 1.
    pub fn segments(&self) -> impl Iterator<Item = (u32, &Segment)> {
        (1..).zip(&self.segments)
    }

    /// The segment with this number.
    #[must_use]
    pub fn segment(&self, number: u32) -> Option<&Segment> {
        self.segments.get(usize::try_from(number.checked_sub(1)?).ok()?)
    }

    /// The duration of its longest segment, in milliseconds.
    #[must_use]
    pub fn longest_segment_ms(&self) -> u64 {
        self.segments.iter().map(|segment| self.segment_ms(segment)).max().unwrap_or(0)
    }

    /// A difference of rounded times, so that a playlist does not add up errors.
    pub(crate) fn segment_ms(&self, segment: &Segment) -> u64 {
        self.track.ms(segment.start + segment.duration) - self.track.ms(segment.start)
    }

    /// The memory that it holds.
    #[must_use]
    pub fn memory_bytes(&self) -> usize {
        size_of_val(&*self.track.samples)
            + size_of_val(&*self.segments)
            + self.track.entry.body.len()
    }

    /// Whether every segment begins with a key frame.
    pub(crate) fn is_independent(&self) -> bool {
        let first = |segment: &Segment| self.track.samples.get(segment.samples.start);
        self.segments.iter().filter_map(first).all(|sample| sample.is_key)
    }

    /// Bits a second over the whole track.
    pub(crate) fn average_bitrate(&self) -> u64 {
        let bytes = self.segments.iter().map(|segment| segment.bytes).sum();
        self.bitrate(bytes, self.segments.iter().map(|segment| segment.duration).sum())
    }

    /// Bits a second of the largest segment that is not unusually short (RFC 8216 section 4.1).
    pub(crate) fn peak_bitrate(&self) -> u64 {
        let usual = self
            .segments
            .iter()
            .filter(|segment| self.track.ms(segment.duration) * 2 >= self.target_ms);
        let rates = usual.map(|segment| self.bitrate(segment.bytes, segment.duration));
        rates.fold(self.average_bitrate(), u64::max)
    }

    fn bitrate(&self, bytes: u64, ticks: u64) -> u64 {
        (bytes * 8_000).div_ceil(self.track.ms(ticks).max(1))
    }
}
