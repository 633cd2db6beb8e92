//! Audio mixing: the loudest sources, each synchronised to its sender's clock, summed and limited.

mod audio_source;
mod limiter;

use std::collections::BTreeMap;

use proto::id::TrackKey;

use self::{audio_source::AudioSource, limiter::Limiter};

/// Samples a second, in and out.
pub const RATE_HZ: u32 = 48_000;
/// Most sources heard at once; more is noise.
const MIXED_SOURCES_MAX: usize = 16;

/// A stereo sample: left and right, each -1.0..=1.0.
pub type Sample = [f32; 2];

/// All sources and their sum.
#[derive(Debug, Default)]
pub struct AudioMix {
    sources: BTreeMap<TrackKey, AudioSource>,
    limiter: Limiter,
}

impl AudioMix {
    /// Takes decoded audio of a track that is to be heard from `at` on, in samples of the mix's
    /// timeline.
    pub fn push(&mut self, track: TrackKey, at: i64, samples: &[Sample]) {
        self.sources.entry(track).or_default().push(at, samples);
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
        for source in self.sources.values_mut() {
            source.add(least.is_none_or(|least| source.loudness() > least), out);
        }
        self.sources.retain(|_, source| !source.is_over());
        self.limiter.limit(out);
    }
}
