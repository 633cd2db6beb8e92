//! Audio mixing: the loudest sources, each synchronised to its sender's clock, summed and limited.

mod audio_source;
mod limiter;

use std::collections::BTreeMap;

use proto::id::TrackKey;
use serde::{Deserialize, Serialize};

use self::{audio_source::AudioSource, limiter::Limiter};

/// Samples a second, in and out.
pub const RATE_HZ: u32 = 48_000;
/// Most sources heard at once; more is noise.
const MIXED_SOURCES_MAX: usize = 16;

/// A stereo sample: left and right, each -1.0..=1.0.
pub type Sample = [f32; 2];

/// The channels on which a track is heard.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub enum Channel {
    /// Each of its own channels stays where it is.
    #[default]
    Both,
    /// The left one alone.
    Left,
    /// The right one alone.
    Right,
}

impl Channel {
    fn place(self, [left, right]: Sample) -> Sample {
        match self {
            Self::Both => [left, right],
            Self::Left => [(left + right) / 2.0, 0.0],
            Self::Right => [0.0, (left + right) / 2.0],
        }
    }
}

/// All sources and their sum.
#[derive(Debug, Default)]
pub struct AudioMix {
    sources: BTreeMap<TrackKey, AudioSource>,
    /// The tracks that are not heard on both channels.
    channels: BTreeMap<TrackKey, Channel>,
    limiter: Limiter,
}

impl AudioMix {
    /// Takes decoded audio of a track that is to be heard from `at` on, in samples of the mix's
    /// timeline.
    pub fn push(&mut self, track: TrackKey, at: i64, samples: &[Sample]) {
        self.sources.entry(track).or_default().push(at, samples);
    }

    /// Has a track heard on a channel, also after it was muted.
    pub fn set_channel(&mut self, track: TrackKey, channel: Channel) {
        self.channels.insert(track, channel);
    }

    /// Forgets the channels of tracks that have faded out and are not `is_published` any more.
    pub fn retain_channels(&mut self, is_published: impl Fn(TrackKey) -> bool) {
        self.channels.retain(|track, _| self.sources.contains_key(track) || is_published(*track));
    }

    /// A track ended or was muted: it fades within the next block.
    pub fn end(&mut self, track: TrackKey) {
        if let Some(source) = self.sources.get_mut(&track) {
            source.end();
        }
    }

    /// How loud a track was in the latest block, 0..=100: 100 is full scale, each 10 less is 6 dB
    /// less.
    #[must_use]
    pub fn loudness(&self, track: TrackKey) -> u32 {
        self.sources.get(&track).map_or(0, AudioSource::loudness)
    }

    /// Fills `out` with what is heard from `at` on. Blocks must follow one another.
    pub fn mix(&mut self, at: i64, out: &mut [Sample]) {
        out.fill([0.0; 2]);
        let mut loudness = Vec::with_capacity(self.sources.len());
        for source in self.sources.values_mut() {
            source.pull(at, out.len());
            loudness.push(source.loudness());
        }
        loudness.sort_unstable_by(|one, other| other.cmp(one));
        let least = loudness.get(MIXED_SOURCES_MAX).copied();
        for (track, source) in &mut self.sources {
            let channel = self.channels.get(track).copied().unwrap_or_default();
            source.add(least.is_none_or(|least| source.loudness() > least), channel, out);
        }
        self.sources.retain(|_, source| !source.is_over());
        self.limiter.limit(out);
    }
}
