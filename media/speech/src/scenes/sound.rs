//! What is kept of the audio of a video: its level, its pauses, and where it is noise. Pure.

use std::{f64::consts::TAU, ops::Range};

use crate::scenes::number::{SECOND, percentile, runs, time_of};

pub(crate) const SAMPLE_RATE: u32 = 16_000;
const WINDOW_MS: u32 = 100;
/// The bytes of a window, in one channel of 16 bits.
pub(crate) const WINDOW_BYTES: usize = (SAMPLE_RATE * WINDOW_MS / SECOND * 2) as usize;
const WINDOWS_PER_SECOND: usize = (SECOND / WINDOW_MS) as usize;
/// The samples of a window whose spectrum is taken; a power of two.
const SPECTRUM_SAMPLES: usize = 512;
/// From 300 to 3300 Hz, where a crowd is. Flatness is taken in bands, so that a slope is no peak.
const BINS: Range<usize> = 10..106;
const BAND_BINS: usize = 24;
/// The spectrum of noise has a flatness of about 0.56; those of voices and music are below 0.3.
const NOISE_FLATNESS_MIN: f64 = 0.4;
/// The level of a second is that of its syllables, and not of the gaps between them or of a bang.
const LEVEL_PERCENTILE: usize = 60;
/// A pause is so much quieter than the loud windows of its ten seconds, or else silent.
const PAUSE_DEPTH_DB: f64 = 14.0;
const SILENCE_DB: f64 = -60.0;
const PAUSE_WINDOWS_MIN: usize = 3;

/// The audio of a video. It takes 90 bytes a second.
#[derive(Clone, Debug, Default)]
pub(crate) struct Sound {
    /// Of each window, in dB below full scale.
    levels: Vec<f64>,
    is_noise: Vec<bool>,
}

impl Sound {
    /// Takes the next [`WINDOW_BYTES`].
    pub(crate) fn push(&mut self, window: &[u8]) {
        let sample = |bytes: &[u8; 2]| f64::from(i16::from_le_bytes(*bytes)) / 32_768.0;
        let samples: Vec<_> = window.as_chunks().0.iter().map(sample).collect();
        let energy: f64 = samples.iter().map(|sample| sample * sample).sum();
        let level = 10.0 * (energy / samples.len().max(1) as f64 + 1e-10).log10();

        self.levels.push(level);
        self.is_noise.push(level > SILENCE_DB && flatness(&samples) >= NOISE_FLATNESS_MIN);
    }

    /// The level of each second, in dB below full scale.
    pub(crate) fn loudness(&self) -> Vec<f64> {
        let seconds = self.levels.chunks(WINDOWS_PER_SECOND);
        seconds.filter_map(|levels| percentile(levels, LEVEL_PERCENTILE)).collect()
    }

    /// The share of each second that is noise, as cheering and applause are.
    pub(crate) fn noisiness(&self) -> Vec<f64> {
        let share = |windows: &[bool]| {
            windows.iter().filter(|is_noise| **is_noise).count() as f64 / windows.len() as f64
        };
        self.is_noise.chunks(WINDOWS_PER_SECOND).map(share).collect()
    }

    /// In milliseconds, in the order of time.
    pub(crate) fn pauses(&self) -> Vec<Range<u32>> {
        let mut is_quiet = Vec::with_capacity(self.levels.len());
        for levels in self.levels.chunks(10 * WINDOWS_PER_SECOND) {
            let loud = percentile(levels, 85).unwrap_or(SILENCE_DB);
            let limit = SILENCE_DB.max(loud - PAUSE_DEPTH_DB);
            is_quiet.extend(levels.iter().map(|level| *level < limit));
        }

        let quiet = runs(&is_quiet, |is_quiet| *is_quiet).into_iter();
        quiet
            .filter(|run| run.len() >= PAUSE_WINDOWS_MIN)
            .map(|run| time_of(run.start, WINDOW_MS)..time_of(run.end, WINDOW_MS))
            .collect()
    }
}

/// Spectral flatness: the geometric mean of the powers over their arithmetic mean, from 0 to 1.
fn flatness(samples: &[f64]) -> f64 {
    let hann = |index: usize| 0.5 - 0.5 * (TAU * index as f64 / SPECTRUM_SAMPLES as f64).cos();
    let windowed = samples.iter().take(SPECTRUM_SAMPLES).enumerate();
    let spectrum = fourier(windowed.map(|(index, sample)| [sample * hann(index), 0.0]).collect());
    let bins = spectrum.get(BINS).unwrap_or_default();
    let powers: Vec<_> = bins.iter().map(|[re, im]| re * re + im * im + 1e-12).collect();

    let of_band = |band: &[f64; BAND_BINS]| {
        let logarithm = band.iter().map(|power| power.ln()).sum::<f64>() / BAND_BINS as f64;
        // Weighted by its power: a tone stays a tone, although the other bands hold only hiss.
        logarithm.exp() * BAND_BINS as f64
    };
    powers.as_chunks().0.iter().map(of_band).sum::<f64>() / powers.iter().sum::<f64>()
}

/// The discrete Fourier transform of [`SPECTRUM_SAMPLES`] complex values, by Cooley and Tukey.
fn fourier(values: Vec<[f64; 2]>) -> Vec<[f64; 2]> {
    let shift = usize::BITS - SPECTRUM_SAMPLES.ilog2();
    let reversed = |index: usize| values.get(index.reverse_bits() >> shift).copied();
    let mut bins: Vec<_> =
        (0..SPECTRUM_SAMPLES).map(|at| reversed(at).unwrap_or([0.0; 2])).collect();

    for size in (1..=SPECTRUM_SAMPLES.ilog2()).map(|power| 1_usize << power) {
        let (sin, cos) = (-TAU / size as f64).sin_cos();
        for block in bins.chunks_exact_mut(size) {
            let (evens, odds) = block.split_at_mut(size / 2);
            let mut turn = [1.0, 0.0];
            for (even, odd) in evens.iter_mut().zip(odds) {
                let [re, im] = product(*odd, turn);
                *odd = [even[0] - re, even[1] - im];
                *even = [even[0] + re, even[1] + im];
                turn = product(turn, [cos, sin]);
            }
        }
    }
    bins
}

fn product([a, b]: [f64; 2], [c, d]: [f64; 2]) -> [f64; 2] {
    [a * c - b * d, a * d + b * c]
}
