//! A track and its samples.

use super::entry::Entry;

/// One video or audio track of a file. It has at least one sample, and begins with a key frame.
#[derive(Clone, Debug)]
pub struct Track {
    /// ISO 639-2, or `und`.
    pub language: String,
    /// Ticks a second; not 0.
    pub timescale: u32,
    pub(crate) entry: Entry,
    /// The transformation of `tkhd`, which rotates video.
    pub(crate) matrix: [u8; 36],
    /// In decoding order.
    pub(crate) samples: Vec<Sample>,
    /// When the last sample ends, in ticks.
    pub(crate) end: i64,
    /// The ticks by which its presentation goes on after that: reordered frames that are far apart
    /// are decoded long before they are shown.
    pub(crate) overhang: u64,
}

/// What a track holds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Media {
    /// Video, in pixels as stored.
    Video {
        /// Before rotation.
        width: u32,
        /// Before rotation.
        height: u32,
    },
    /// Audio.
    Audio {
        /// In Hz.
        sample_rate: u32,
        /// Their number.
        channels: u16,
    },
}

/// A frame of video or audio.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Sample {
    /// Its position in the file.
    pub(crate) offset: u64,
    /// When it is decoded, in ticks; never before the previous one.
    pub(crate) time: i64,
    pub(crate) bytes: u32,
    /// Presentation time minus decoding time.
    pub(crate) delay: i32,
    pub(crate) is_key: bool,
}

impl Sample {
    /// When it is presented, in ticks.
    pub(crate) fn shown(&self) -> i64 {
        self.time + i64::from(self.delay)
    }
}

impl Track {
    /// Whether it is video.
    #[must_use]
    pub const fn is_video(&self) -> bool {
        matches!(self.entry.media, Media::Video { .. })
    }

    /// What it holds.
    #[must_use]
    pub const fn media(&self) -> Media {
        self.entry.media
    }

    /// Its codec as RFC 6381 names it, such as `avc1.64001f`.
    #[must_use]
    pub fn codec(&self) -> &str {
        &self.entry.codec
    }

    /// When its presentation ends, in milliseconds.
    #[must_use]
    pub fn end_ms(&self) -> u64 {
        self.ms(self.end.unsigned_abs() + self.overhang)
    }

    /// How long each sample lasts in the order of decoding, in milliseconds.
    pub fn sample_durations_ms(&self) -> impl Iterator<Item = u64> {
        let ends = self.samples.iter().skip(1).map(|next| next.time).chain([self.end]);
        self.samples.iter().zip(ends).map(|(sample, end)| self.ms(end.abs_diff(sample.time)))
    }

    /// Samples in 1000 seconds, on average.
    pub(crate) fn millihertz(&self) -> u64 {
        let ticks = self.samples.first().map_or(0, |first| self.end.abs_diff(first.time));
        let ticks = ticks + self.overhang;
        let scaled = self.samples.len() as u128 * u128::from(self.timescale) * 1_000;
        let ticks = u128::from(ticks.max(1));
        u64::try_from((scaled + ticks / 2) / ticks).unwrap_or(u64::MAX)
    }

    /// Ticks in milliseconds, rounded.
    #[must_use]
    pub fn ms(&self, ticks: u64) -> u64 {
        let timescale = u64::from(self.timescale);
        ticks / timescale * 1_000 + (ticks % timescale * 1_000 + timescale / 2) / timescale
    }

    /// When the sample at this position is decoded; behind the last one, the end.
    pub(crate) fn time_of(&self, position: usize) -> u64 {
        self.samples.get(position).map_or(self.end, |sample| sample.time).unsigned_abs()
    }
}
